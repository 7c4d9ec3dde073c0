/* requests.c - what is signed and what is not: limits, tickets, levels, duties, rounds. */
#include "bed.h"

#include "compute/card.h"
#include "node/node.h"

#include <mosaik/cause.h>

#define VALIDATOR                                                               \
    "scheme = 1\nthreshold = 3\ntype_tag = \"eth2-validator.v1\"\nchain = \"01" \
    "00000000000000000000000000000000000000000000000000000000000000\"\n"

static void test_a_bad_request_is_refused_by_its_rule(void **state)
{
    struct signer_request good, r;
    struct signer_command c;

    (void)state;
    bed_start(BED_SCHNORR);
    good = bed_request("x");
    BED_REFUSED(bed_send((struct signer_command){signer_command_Request, .u.request = good}),
                "signature:");
    c = bed_signed(good);
    c.u.request.body = BED_TEXT("y");
    BED_REFUSED(bed_send(c), "signature:");
    mk_sign_value(&signer_request_type, &c.u.request, SIGNER_TAG_REQUEST, &bed_machine(1)->twin,
                  &bed.keys[0]);
    BED_REFUSED(bed_send(c), "for this deployment");
    r = good;
    r.reply = (struct signer_opt_kex){true, {{1}}};
    BED_REFUSED(bed_send(bed_signed(r)), "reply:");
    r = good;
    r.deadline_ms = bed_machine(1)->state.time_ms;
    BED_REFUSED(bed_send(bed_signed(r)), "deadline: it has passed");
    r.deadline_ms += 601000;
    BED_REFUSED(bed_send(bed_signed(r)), "600 s");
    r = good;
    r.body = MK_BYTES(mk_arena_take(&bed.arena, SIGNER_BODY_MAX + 1), SIGNER_BODY_MAX + 1);
    BED_REFUSED(bed_send(bed_signed(r)), "body:");
    assert_int_equal(bed_sign(MK_BYTES(r.body.p, SIGNER_BODY_MAX)), 0);
    bed.operator_ = bed.keys[1];
    BED_REFUSED(bed_order((struct signer_order){signer_order_Reshare}), "signature:");
}

static void test_far_holders_make_a_key_and_sign(void **state)
{
    (void)state;
    bed_open(1, BED_ED25519);
    world_link(bed.w, WORLD_ALL, WORLD_ALL,
               (struct world_link){.min_us = 150000, .mean_us = 152000});
    bed_create();
    for (uint8_t i = 0; i < 3; i++) {
        uint64_t began = world_time(bed.w);

        assert_int_equal(bed_sign(MK_BYTES(&i, 1)), 0);
        assert_in_range(world_time(bed.w) - began, 600, 6000);
    }
}

static void test_a_requester_has_64_open_requests_and_they_time_out(void **state)
{
    struct signer_request r;

    (void)state;
    bed_start("scheme = 2\nthreshold = 3\n", 3);
    world_kill(bed.w, 3);
    r = bed_request("x");
    for (unsigned i = 0; i < SIGNER_REQUESTER_MAX; i++, r.deadline_ms++)
        assert_int_equal(bed_send(bed_signed(r)), 0);
    BED_REFUSED(bed_send(bed_signed(r)), "64 open");
    assert_int_equal(bed_sign(BED_TEXT("x")), MK_EFULL);
    assert_int_equal(bed_last_outcome().result.tag, signer_result_TimedOut);
}

static void test_a_repeated_request_has_one_outcome_and_one_envelope(void **state)
{
    struct signer_query deliver = {.tag = signer_query_Deliver};
    struct mk_bytes envelopes[2];
    struct signer_request r;

    (void)state;
    bed_start(BED_SCHNORR);
    r = bed_request("x");
    r.reply = (struct signer_opt_kex){true, {{9}}};
    deliver.u.deliver.request = signer_request_id(&r, &bed.key.deployment);
    assert_int_equal(bed_send(bed_signed(r)), 0);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(bed_send(bed_signed(r)), 0);
        assert_int_equal(bed_last_outcome().seq, 1);
        assert_int_equal(bed_query(deliver), 0);
        envelopes[i] = bed.answer;
    }
    assert_true(mk_bytes_eq(envelopes[0], envelopes[1]));
}

static void test_a_signer_of_markers_signs_nothing_else(void **state)
{
    struct mk_retirement_marker marker = {.reason = {mk_retirement_reason_Retired}};
    struct mk_buf body = {0}, message = {0};

    (void)state;
    bed_start("scheme = 3\nthreshold = 1\ntype_tag = \"coalition.retirement.v1\"\n", 1);
    mk_encode(&body, &mk_id_type, &MK_UNIVERSE);
    BED_REFUSED(bed_sign(mk_buf_bytes(&body)), "RetirementMarker");
    mk_encode(&body, &mk_retirement_marker_type, &marker);
    assert_int_equal(bed_sign(mk_buf_bytes(&body)), 0);
    mk_retire_message(&message, &MK_UNIVERSE, &marker);
    assert_int_equal(mk_verify((struct mk_peer *)bed.key.encoded, mk_buf_bytes(&message),
                               (struct mk_signature *)bed.call.signature),
                     0);
    mk_buf_done(&body);
    mk_buf_done(&message);
}

/* --- tickets ---------------------------------------------------------------------------------- */

static const struct mk_roster *issuer_roster(struct mk_issuers *i, const struct mk_id *root,
                                             uint64_t epoch)
{
    static const struct mk_roster roster = {.epoch = 1, .peers = {&bed.operator_.peer, 1}};

    (void)i, (void)root, (void)epoch;
    return &roster;
}

/* The ticket is revoked at the moment in which the third request is in the log. */
static bool issuer_revoked(struct mk_issuers *i, const struct mk_id *root, const uint8_t jti[16],
                           uint64_t now_ms)
{
    (void)i, (void)root, (void)jti, (void)now_ms;
    return bed_machine(1)->state.requests >= 3;
}

static void test_a_ticket_revoked_after_the_request_gets_no_partial(void **state)
{
    static struct mk_issuers issuers = {issuer_roster, issuer_revoked};
    static const struct mk_acl_clause clause = {mk_acl_clause_RecogniseIssuer,
                                                .u.recognise_issuer = {{{1}}}};
    static const struct mk_acl_composition acl = {{&clause, 1}};
    struct mk_buf json = {0}, ticket = {0};
    struct mk_peer_signature by;
    struct signer_request r;
    struct mk_claims claims;
    struct mk_gate *gate;

    (void)state;
    bed_start("scheme = 2\nthreshold = 1\n", 1);
    assert_int_equal(bed_sign(BED_TEXT("the link is admitted")), 0);
    gate = (struct mk_gate *)mk_group_gate(bed_driver(1)->host->group);
    gate->acl = &acl;
    gate->issuers = &issuers;
    r = bed_request("x");
    claims = (struct mk_claims){
        clause.u.recognise_issuer.root, r.requester, bed.key.stable_id, true, true,
        .exp = r.deadline_ms / 1000};
    claims.iat = claims.nbf = claims.exp - 100;
    mk_claims_format(&claims, &json);
    by.peer = bed.operator_.peer;
    mk_ticket_sign(&bed.operator_, &claims.iss, 1, mk_buf_bytes(&json), &by.signature);
    mk_ticket_build(&ticket, &claims.iss, 1, mk_buf_bytes(&json), &by, 1, NULL);
    r.tickets = (struct signer_tickets){&MK_BYTES(ticket.p, ticket.n), 1};
    for (unsigned revoked = 0; revoked < 2; revoked++, r.deadline_ms++) {
        assert_int_equal(bed_send(bed_signed(r)), 0);
        assert_int_equal(bed_last_outcome().result.tag,
                         revoked ? signer_result_Failed : signer_result_Signed);
    }
    assert_memory_equal(bed_last_outcome().result.u.failure.rule.p, "tickets:", 8);
    mk_buf_done(&json);
    mk_buf_done(&ticket);
}

/* --- providers -------------------------------------------------------------------------------- */

static int offer_card(const struct mk_peer *peer, const struct mk_key *operator_)
{
    struct signer_terms terms = {.level = signer_level_TdxRemote};
    struct signer_card card = signer_card_of(&bed.key, &terms, peer, bed_machine(1)->state.time_ms);

    card.operator = operator_->peer;
    mk_sign_value(&signer_card_type, &card, SIGNER_TAG_CARD, &bed.key.deployment, operator_);
    return bed_send((struct signer_command){signer_command_Card, .u.card = card});
}

static int vouch(unsigned judge, const struct mk_peer *peer, uint8_t level)
{
    struct signer_judge w = {signer_provider_id(peer), level,
                             bed_machine(1)->state.time_ms + 20000};

    return bed_say(judge, (struct signer_word){signer_word_Judge, .u.judge = w});
}

static size_t seats(void)
{
    struct signer_elected elected;

    assert_int_equal(bed_order((struct signer_order){signer_order_Elect}), 0);
    assert_int_equal(mk_decode(&elected, &signer_elected_type, bed.answer, &bed.arena, NULL), 0);
    return elected.seats.n;
}

static void test_a_seat_takes_a_majority_and_no_operator_gets_the_key(void **state)
{
    (void)state;
    bed_start("scheme = 2\nthreshold = 3\nlevel = \"tdx-remote\"\n", 3);
    BED_REFUSED(bed_sign(BED_TEXT("x")), "floor:");
    BED_REFUSED(vouch(1, &bed.keys[1].peer, signer_level_TdxRemote), "provider:");
    for (uint8_t i = 0; i < 7; i++) {
        assert_int_equal(offer_card(&(struct mk_peer){{i}}, &bed.operator_), 0);
        assert_int_equal(vouch(1, &(struct mk_peer){{i}}, signer_level_TdxRemote), 0);
    }
    BED_REFUSED(offer_card(&(struct mk_peer){{1}}, &bed.keys[0]), "operator:");
    assert_int_equal(seats(), 0);
    for (uint8_t i = 0; i < 7; i++)
        assert_int_equal(vouch(2, &(struct mk_peer){{i}}, signer_level_TdxRemote), 0);
    assert_int_equal(seats(), bed.key.k - 1);
    world_run(bed.w, 35000);
    assert_int_equal(seats(), 0);
}

static int send_card_of(struct mk_peer peer, struct signer_terms terms, uint64_t time_ms)
{
    struct signer_card card = signer_card_of(&bed.key, &terms, &peer, time_ms);
    struct mk_key operator_;

    mk_key_from_seed(&operator_, peer.b);
    card.operator = operator_.peer;
    mk_sign_value(&signer_card_type, &card, SIGNER_TAG_CARD, &bed.key.deployment, &operator_);
    return bed_send((struct signer_command){signer_command_Card, .u.card = card});
}

static int send_card(struct mk_peer peer, struct signer_terms terms)
{
    return send_card_of(peer, terms, bed_machine(1)->state.time_ms);
}

/* A provider tries again after the first refusal, and must not after the second. */
static void test_only_a_card_that_is_not_newer_is_stale(void **state)
{
    const struct mk_peer peer = {{1}};
    const struct signer_terms terms = {0};
    uint64_t now_ms;

    (void)state;
    bed_start(BED_SCHNORR);
    now_ms = bed_machine(1)->state.time_ms;
    assert_int_equal(send_card_of(peer, terms, now_ms), 0);
    assert_int_equal(mk_cause_of(send_card_of(peer, terms, now_ms), &bed.fault), MK_CAUSE_STALE);
    assert_int_equal(mk_cause_of(send_card_of(peer, terms, 2 * now_ms), &bed.fault), MK_CAUSE_RULE);
}

static void test_only_a_member_passes_a_seat_on(void **state)
{
    const struct mk_peer dear = {{4}};
    const struct signer_terms retirement = {.retired = true, .successor = {true, dear}};
    const struct mk_id id = signer_provider_id(&dear);
    struct signer_event event;

    (void)state;
    bed_start(BED_SCHNORR);
    for (uint8_t i = 1; i <= 4; i++) {
        assert_int_equal(send_card((struct mk_peer){{i}}, (struct signer_terms){.fee_wei = i}), 0);
        for (unsigned judge = 1; judge <= 2; judge++)
            assert_int_equal(vouch(judge, &(struct mk_peer){{i}}, signer_level_Software), 0);
    }
    BED_REFUSED(send_card(bed.keys[1].peer, retirement), "successor:");
    assert_int_equal(send_card(bed.keys[0].peer, retirement), 0); /* the requester has no seat */
    assert_int_equal(seats(), 3);
    world_run(bed.w, 20);
    bed_item(&event, SIGNER_EVENTS, 0);
    for (size_t i = 0; i < event.u.elected.seats.n; i++)
        assert_false(mk_id_eq(&event.u.elected.seats.v[i], &id));
}

static void test_a_level_without_a_quote_shows_in_the_stream(void **state)
{
    struct signer_judgement j;

    (void)state;
    bed_start(BED_SCHNORR);
    assert_int_equal(bed_sign(BED_TEXT("x")), 0);
    bed_driver(1)->vouch_ms = UINT64_MAX; /* it sees no quotes, and would correct us */
    assert_int_equal(vouch(1, &bed.keys[2].peer, signer_level_TdxRemote), 0);
    world_run(bed.w, 20);
    bed_item(&j, SIGNER_QUOTES, 0);
    assert_true(mk_peer_eq(&j.judge, &bed.keys[1].peer) && !j.shown.some);
    assert_int_equal(j.level, signer_level_TdxRemote);
    assert_int_equal(j.next_outcome, bed_last_outcome().seq + 1);
}

/* --- a validator ------------------------------------------------------------------------------ */

static int sign_duty(uint8_t chain, struct signer_object object)
{
    struct mk_buf body = {0};
    int status;

    mk_encode(&body, &signer_duty_type, &(struct signer_duty){.chain = {{chain}}, .duty = object});
    status = bed_sign(mk_buf_bytes(&body));
    mk_buf_done(&body);
    return status;
}

static int sign_vote(uint64_t source, uint64_t target, uint8_t block)
{
    return sign_duty(1, (struct signer_object){
                            signer_object_Vote,
                            .u.vote = {.block = {{block}}, .source = source, .target = target}});
}

static int sign_other(uint8_t chain, enum signer_domain domain)
{
    return sign_duty(chain, (struct signer_object){signer_object_Other,
                                                   .u.other = {signer_domain_bytes(domain)}});
}

static uint64_t vouched_until_ms(unsigned judge, const struct mk_peer *peer)
{
    const struct signer_voucher key = {signer_provider_id(peer), bed.keys[judge].peer};
    const struct signer_voucher *v = coa_table_find(&bed_machine(3)->vouchers, &key);

    assert_non_null(v);
    return v->until_ms;
}

/* A driver cannot tell whether an earlier voucher had a quote, so it renews each. */
static void test_an_earlier_voucher_is_renewed_when_its_peer_returns(void **state)
{
    const struct mk_peer *peer = &bed.keys[2].peer;
    struct signer_judge earlier;

    (void)state;
    bed_start(BED_BLS);
    earlier = (struct signer_judge){signer_provider_id(peer), signer_level_Software,
                                    bed_machine(1)->state.time_ms + SIGNER_VOUCH_MS};
    assert_int_equal(bed_say(1, (struct signer_word){signer_word_Judge, .u.judge = earlier}), 0);
    BED_AWAIT(bed_machine(1)->base.machine.revision > 0);
    world_crash(bed.w, 1);
    world_crash(bed.w, 2);
    bed_boot_from(1, 1, NULL);
    world_run(bed.w, 10000);
    earlier.until_ms = vouched_until_ms(1, peer);
    bed_boot_from(2, 2, NULL);
    BED_AWAIT(vouched_until_ms(1, peer) > earlier.until_ms);
}

static void test_nothing_slashable_is_signed(void **state)
{
    (void)state;
    bed_start(VALIDATOR, 4);
    assert_int_equal(sign_duty(1, (struct signer_object){signer_object_Block, .u.block = {9, 1}}),
                     0);
    BED_REFUSED(sign_duty(1, (struct signer_object){signer_object_Block, .u.block = {9, 2}}),
                "guard:");
    assert_int_equal(sign_vote(3, 4, 1), 0);
    assert_int_equal(sign_vote(3, 4, 1), 0);
    BED_REFUSED(sign_vote(3, 4, 2), "guard:");
    BED_REFUSED(sign_vote(2, 5, 1), "guard:");
    BED_REFUSED(sign_other(1, SIGNER_DOMAIN_VOTE), "domain:");
    BED_REFUSED(sign_other(2, SIGNER_DOMAIN_RANDAO), "chain:");
    BED_REFUSED(sign_other(1, SIGNER_DOMAIN_EXIT), "allow:");
    BED_REFUSED(sign_other(0, SIGNER_DOMAIN_DEPOSIT), "allow:");

    /* After a power cut, the log and one member's own guard are those from before the vote. */
    for (unsigned i = 1; i <= bed.n; i++) {
        world_crash(bed.w, i);
        world_restart(bed.w, i);
    }
    BED_AWAIT(bed_has_epoch(1));
    for (unsigned i = 1; i <= bed.n; i++)
        bed_machine(i)->state.guard = bed_driver(1)->guard = (struct signer_guard){0};
    BED_REFUSED(sign_vote(3, 4, 2), "guard:");
    assert_int_equal(bed_last_outcome().result.tag, signer_result_Failed);

    for (unsigned i = 1; i <= 2; i++)
        world_disk_fail(bed.w, i, "guard", MK_EIO, 1000);
    assert_int_equal(sign_vote(4, 5, 1), MK_ETIMEDOUT);
}

static int sign_block(uint64_t slot)
{
    return sign_duty(1, (struct signer_object){signer_object_Block, .u.block = {slot}});
}

static struct signer_order chain_from_now(void)
{
    static const struct signer_fork fork = {MK_STR_INIT("fulu")};

    return (struct signer_order){
        signer_order_Chain,
        .u.chain = {bed_machine(1)->state.time_ms / 1000, 12, 32, 64, {&fork, 1}}};
}

static void test_each_members_own_guard_is_freed(void **state)
{
    const struct signer_order free_ = {signer_order_Free, .u.free.first = {UINT64_MAX, UINT64_MAX}};

    (void)state;
    bed_start(VALIDATOR, 4);
    bed.restless = true;
    assert_int_equal(sign_block(1000000), 0);
    BED_REFUSED(bed_order(free_), "chain:");
    assert_int_equal(bed_order(chain_from_now()), 0);
    BED_REFUSED(sign_block(50), "guard:");
    assert_int_equal(bed_order(free_), 0);
    for (unsigned i = 1; i <= bed.n; i++) {
        world_crash(bed.w, i);
        world_restart(bed.w, i);
    }
    BED_AWAIT(bed_has_epoch(1));
    assert_int_equal(sign_block(50), 0);
    BED_REFUSED(sign_block(49), "guard:");
    BED_REFUSED(sign_block(96), "future:");
    assert_int_equal(sign_block(95), 0);
}

static void test_revision_0_knows_no_chain(void **state)
{
    (void)state;
    bed_start(VALIDATOR, 4);
    assert_int_equal(sign_other(1, SIGNER_DOMAIN_PAYLOAD_VOTE), 0);
    bed_undo_revisions();
    BED_REFUSED(bed_order(chain_from_now()), "unknown variant");
    BED_REFUSED(sign_other(1, SIGNER_DOMAIN_PAYLOAD_VOTE), "domain:");
}

/* --- outcomes --------------------------------------------------------------------------------- */

static void test_a_reader_gets_only_outcomes_at_its_floor(void **state)
{
    struct signer_outcomes outcomes;
    struct signer_outcome got;
    struct signer_request attested;
    uint64_t arrived;

    (void)state;
    bed_start(BED_SCHNORR);
    assert_int_equal(signer_outcomes_open(&outcomes, signer_client_bond(bed.client), 0), 0);
    attested = bed_request("beyond these members");
    attested.floor = 1;
    assert_int_equal(bed_send(bed_signed(attested)), 0);
    assert_int_not_equal(bed_last_outcome().result.tag, signer_result_Signed);
    assert_int_equal(bed_sign(BED_TEXT("x")), 0);
    arrived = world_time(bed.w) + 100; /* the simulated loop cannot block */
    BED_AWAIT(world_time(bed.w) > arrived);
    assert_int_equal(signer_outcomes_next_wait(&outcomes, &got, 0, &bed.arena, NULL), 0);
    assert_int_equal(outcomes.withheld, 1);
    assert_false(signer_admissible(&got, 1));
    assert_true(mk_id_eq(&got.request, &bed.call.request));
    signer_outcomes_close(&outcomes);
}

static struct signer_result result_at_floor(uint8_t floor)
{
    struct signer_request r = bed_request("x");

    r.floor = floor;
    assert_int_equal(bed_send(bed_signed(r)), 0);
    return bed_last_outcome().result;
}

static void test_an_outcome_has_the_lowest_level_of_its_signers(void **state)
{
    static const uint8_t levels[] = {[1] = 2, [2] = 1, [3] = 3};

    (void)state;
    bed_start(BED_SCHNORR);
    for (unsigned judge = 1; judge <= bed.n; judge++) {
        bed_driver(judge)->vouch_ms = UINT64_MAX; /* it sees no quotes, and would correct us */
        for (unsigned i = 1; i <= bed.n; i++) {
            if (i != judge)
                assert_int_equal(vouch(judge, &bed.keys[i].peer, levels[i]), 0);
        }
    }
    assert_int_equal(result_at_floor(2).u.success.level, levels[1]);
    assert_int_equal(result_at_floor(3).tag, signer_result_Failed);
    world_kill(bed.w, 3);
    assert_int_equal(bed_sign(BED_TEXT("x")), 0);
    assert_int_equal(bed_last_outcome().result.u.success.level, levels[2]);
}

/* --- a beacon --------------------------------------------------------------------------------- */

static void test_a_round_is_signed_at_its_time_and_not_before(void **state)
{
    uint64_t round, due_ms;
    uint8_t body[sizeof round];

    (void)state;
    bed_start("type_tag = \"beacon-round.v1\"\nrounds = { genesis_s = 0, period_s = 3 }\n" BED_BLS);
    round = mk_wall_ms(world_node(bed.w, 0)) / 3000 + 3;
    due_ms = (round - 1) * 3000;
    BED_REFUSED(bed_sign(signer_beacon_body(body, round)), "round:");
    BED_REFUSED(bed_say(1, (struct signer_word){signer_word_Reopen, .u.reopen = {round}}),
                "round:");
    BED_AWAIT(coa_table_find(&bed_machine(1)->rounds, &round) != NULL);
    assert_in_range(mk_wall_ms(world_node(bed.w, 1)), due_ms, due_ms + 20);
    assert_int_equal(bed_sign(signer_beacon_body(body, round)), 0);
}

const struct CMUnitTest request_tests[] = {
    cmocka_unit_test(test_a_bad_request_is_refused_by_its_rule),
    cmocka_unit_test(test_far_holders_make_a_key_and_sign),
    cmocka_unit_test(test_a_requester_has_64_open_requests_and_they_time_out),
    cmocka_unit_test(test_a_repeated_request_has_one_outcome_and_one_envelope),
    cmocka_unit_test(test_a_signer_of_markers_signs_nothing_else),
    cmocka_unit_test(test_a_ticket_revoked_after_the_request_gets_no_partial),
    cmocka_unit_test(test_a_seat_takes_a_majority_and_no_operator_gets_the_key),
    cmocka_unit_test(test_only_a_card_that_is_not_newer_is_stale),
    cmocka_unit_test(test_only_a_member_passes_a_seat_on),
    cmocka_unit_test(test_a_level_without_a_quote_shows_in_the_stream),
    cmocka_unit_test(test_an_earlier_voucher_is_renewed_when_its_peer_returns),
    cmocka_unit_test(test_nothing_slashable_is_signed),
    cmocka_unit_test(test_each_members_own_guard_is_freed),
    cmocka_unit_test(test_revision_0_knows_no_chain),
    cmocka_unit_test(test_a_reader_gets_only_outcomes_at_its_floor),
    cmocka_unit_test(test_an_outcome_has_the_lowest_level_of_its_signers),
    cmocka_unit_test(test_a_round_is_signed_at_its_time_and_not_before),
    {0},
};
