/* test_issuer_transfer.c - tickets pass from key to key at three signers in the simulated world:
 * only where the signers allow it, to one holder at a time, and under the operator's control. */
#include "unit.h"
#include "world.h"

#include "issuance/signer.h"
#include "issuance/transfer.h"
#include "tickets/book.h"
#include "tickets/quorum.h"
#include "tickets/times.h"

#include <internal/transfer.h>
#include <mosaik/cause.h>
#include <mosaik/text.h>

#define SIGNERS 3u
/* ANN may pass her tickets on, and BOB may not. */
enum { OPERATOR = SIGNERS, ANN, SECOND, THIRD, BOB, NODES };
#define LIFE_S 3600u
#define ASK_MS 120000u
#define GOSSIP_MS 5000u

static const struct mk_id ROOT = {{'r'}}, SERVED = {{'a'}};

static struct {
    struct world *w;
    struct mk_key keys[NODES];
    struct mk_peer peers[NODES];
    char addresses[SIGNERS][MK_ADDRESS_MAX];
    struct mk_roster roster;
    struct party {
        struct mk_network *network;
        struct mk_issuer_signer *signer;
    } parties[NODES];
    struct mk_issuer_options options; /* of the signers' next start */
    struct mk_acl_clause clause;
    struct mk_trust trust;
    struct mk_arena arena;
} t;

static void *boot(struct mk_env *e, unsigned i, void *arg)
{
    struct mk_network_options net = {.key = &t.keys[i], .vouched = true};
    struct party *p = &t.parties[i];

    (void)arg;
    mk_env_vouch(e, &t.peers[i]);
    net.listen = i < SIGNERS ? strchr(t.addresses[i], '@') + 1 : NULL;
    assert_int_equal(mk_network_open(e, &p->network, &net, NULL), 0);
    mk_issuer_book_add(p->network->issuers, &ROOT, &t.roster, NULL);
    mk_issuer_book_trust(p->network->issuers, &ROOT, &t.trust, NULL);
    for (unsigned k = 0; k < SIGNERS; k++)
        mk_network_hint(p->network, mk_str_of(t.addresses[k]), NULL);
    p->signer = NULL;
    if (i < SIGNERS)
        assert_int_equal(mk_issuer_signer_open(p->network, &p->signer, &t.options, NULL), 0);
    return p;
}

static void destroy(void *party)
{
    struct party *p = party;

    if (p->signer != NULL)
        mk_issuer_signer_close(p->signer);
    mk_network_close(p->network);
}

static int by_peer(const void *a, const void *b)
{
    return mk_peer_cmp(&((const struct mk_key *)a)->peer, &((const struct mk_key *)b)->peer);
}

static int set_up(void **state)
{
    static const struct world_program program = {boot, destroy};
    const struct mk_trust *trust = *state;
    char hex[MK_ID_HEX];

    t.w = world_new(1);
    t.trust = trust != NULL ? *trust : (struct mk_trust){0};
    for (unsigned i = 0; i < NODES; i++)
        mk_key_from_seed(&t.keys[i], (uint8_t[32]){(uint8_t)i});
    qsort(t.keys, SIGNERS, sizeof *t.keys, by_peer);
    for (unsigned i = 0; i < NODES; i++)
        t.peers[i] = t.keys[i].peer;
    for (unsigned i = 0; i < SIGNERS; i++)
        snprintf(t.addresses[i], MK_ADDRESS_MAX, "%s@n%u:7000", mk_peer_hex(&t.peers[i], hex), i);
    t.roster = (struct mk_roster){.deployment = ROOT, .epoch = 1, .peers = {t.peers, SIGNERS}};
    t.clause = (struct mk_acl_clause){mk_acl_clause_PeerList, .u.peer_list = {{&t.peers[ANN], 1}}};
    t.options = (struct mk_issuer_options){
        ROOT, {{&t.clause, 1}}, {true, t.peers[OPERATOR]}, MK_ISSUER_POLICY_DEFAULT};
    t.options.policy.transferable = (struct mk_transferable_peers){&t.peers[ANN], 1};
    for (unsigned i = 0; i < NODES; i++)
        world_boot(t.w, i, &program, NULL);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    world_free(t.w);
    mk_arena_done(&t.arena);
    return 0;
}

static uint64_t now_ms(void)
{
    return mk_wall_ms(world_node(t.w, OPERATOR));
}

static void cut_power(void)
{
    for (unsigned i = 0; i < SIGNERS; i++)
        world_crash(t.w, i);
    for (unsigned i = 0; i < SIGNERS; i++)
        world_restart(t.w, i);
}

/** refusal: a part of the reason; NULL: a quorum agreed. */
static void expect(int status, const struct mk_fault *fault, const char *refusal)
{
    if (refusal == NULL ? status != 0 : status == 0 || strstr(fault->text, refusal) == NULL)
        fail_msg("expected %s, got \"%s\"", refusal != NULL ? refusal : "consent", fault->text);
}

/** A ticket that the first n signers' key files sign. */
static struct mk_bytes ticket_by(unsigned n, unsigned bearer)
{
    const uint64_t now_s = now_ms() / 1000;
    const struct mk_claims c = {ROOT,  t.peers[bearer], SERVED,           true, false, now_s,
                                now_s, now_s + LIFE_S,  {(uint8_t)bearer}};
    struct mk_peer_signature shares[SIGNERS];
    struct mk_buf claims = {0}, ticket = {0};

    mk_claims_format(&c, &claims);
    for (unsigned i = 0; i < n; i++) {
        shares[i].peer = t.peers[i];
        mk_ticket_sign(&t.keys[i], &ROOT, 1, mk_buf_bytes(&claims), &shares[i].signature);
    }
    mk_ticket_build(&ticket, &ROOT, 1, mk_buf_bytes(&claims), shares, n, NULL);
    mk_buf_done(&claims);
    return mk_str_bytes(mk_arena_keep(&t.arena, &ticket));
}

static struct mk_claims claims_of(struct mk_bytes ticket)
{
    struct mk_claims c;

    assert_true(mk_ticket_claims(&c, ticket));
    return c;
}

/** As a service sees it, which hears of revocations by gossip. */
static bool admits(struct mk_bytes ticket, unsigned bearer)
{
    struct mk_claims c;

    world_run(t.w, GOSSIP_MS);
    return mk_ticket_check(&c, ticket, mk_issuer_book_issuers(t.parties[OPERATOR].network->issuers),
                           &ROOT, &SERVED, &t.peers[bearer], MK_SCOPE_READ, now_ms(), NULL) == 0;
}

static bool is_done(void *call)
{
    return mk_transfer_is_done(call);
}

static struct mk_transfer_call *begin(unsigned who, struct mk_transfer_request r)
{
    struct mk_transfer_call *call = NULL;

    r.root = ROOT;
    r.timeout_ms = ASK_MS;
    assert_int_equal(mk_transfer_ask(t.parties[who].network, &call, &r, NULL), 0);
    return call;
}

static struct mk_bytes ask(unsigned who, struct mk_transfer_request r, const char *refusal)
{
    struct mk_transfer_call *call = begin(who, r);
    struct mk_fault fault = {{0}};
    struct mk_buf out = {0};
    int rv;

    assert_true(world_run_until(t.w, is_done, call, 2ull * ASK_MS));
    rv = mk_transfer_result(call, &out, &fault);
    mk_transfer_free(call);
    expect(rv, &fault, refusal);
    if (refusal != NULL && strcmp(refusal, "not listed") == 0)
        assert_int_equal(mk_cause_of(rv, &fault), MK_CAUSE_NOT_LISTED);
    return mk_str_bytes(mk_arena_keep(&t.arena, &out));
}

#define ASK(who, refusal, ...) ask(who, (struct mk_transfer_request){__VA_ARGS__}, refusal)
#define NONE MK_BYTES(NULL, 0)

static struct mk_bytes offer(unsigned from, struct mk_bytes certificate, unsigned to)
{
    struct mk_buf out = {0};

    assert_int_equal(
        mk_transfer_offer(t.parties[from].network, &out, &ROOT, certificate, &t.peers[to], NULL),
        0);
    return mk_str_bytes(mk_arena_keep(&t.arena, &out));
}

static struct mk_bytes pass(unsigned from, struct mk_bytes certificate, unsigned to)
{
    return ASK(to, NULL, .offer = offer(from, certificate, to));
}

/** Publishes a list, signed with key files, that has only these entries. */
static void replace_list(const struct mk_b16 *entries, size_t n)
{
    const struct mk_issuer_extend x = {.version = now_ms(), .added = {entries, n}};
    struct mk_peer_signature shares[SIGNERS];
    struct mk_buf list = {0}, whole = {0};

    mk_issuer_next_list(&list, &(struct mk_ticket_revocations){ROOT}, 1, &x);
    for (unsigned i = 0; i < SIGNERS; i++) {
        shares[i].peer = t.peers[i];
        mk_revocations_sign(&t.keys[i], &ROOT, 1, mk_buf_bytes(&list), &shares[i].signature);
    }
    mk_revocations_build(&whole, mk_buf_bytes(&list), shares, SIGNERS, NULL);
    for (unsigned i = 0; i <= OPERATOR; i++)
        assert_int_equal(mk_network_revoke(t.parties[i].network, mk_buf_bytes(&whole), NULL), 0);
    mk_buf_done(&list);
    mk_buf_done(&whole);
}

static void poll_signers(unsigned who, struct mk_issuer_request r, const char *refusal)
{
    struct mk_poll poll = {0};
    struct mk_wait result;

    mk_poll_start(&poll, t.parties[who].network, &ROOT, &t.roster, &r, ASK_MS);
    assert_true(world_run_until(t.w, mk_wait_done, &poll.result, 2ull * ASK_MS));
    result = poll.result;
    mk_poll_done(&poll);
    expect(result.status, &result.fault, refusal);
}

static void test_a_ticket_has_one_holder_at_a_time(void **state)
{
    const struct mk_bytes first = ticket_by(SIGNERS, ANN), to_second = pass(ANN, NONE, SECOND);
    const struct mk_bytes second = ASK(SECOND, NULL, .certificate = to_second, .ticket = first);
    struct mk_bytes third, to_third;

    (void)state;
    for (unsigned i = 0, revoked = 0; i < SIGNERS; i++) { /* before the new one was signed */
        const struct mk_b16 entry = mk_revocation_of_bearer(&t.peers[ANN]);

        revoked += mk_issuer_list_has(&t.parties[i].signer->list, &entry);
        assert_true(i + 1 < SIGNERS || revoked > SIGNERS / 2);
    }
    assert_true(admits(second, SECOND) && !admits(first, ANN) && !admits(second, BOB));
    cut_power();
    ASK(BOB, "passed to another", .offer = offer(ANN, NONE, BOB));
    ASK(ANN, "passed to another", .ticket = first, .check = true);
    ASK(SECOND, NULL, .certificate = to_second, .ticket = first, .check = true);
    to_third = pass(SECOND, to_second, THIRD);
    cut_power();
    ASK(BOB, "passed to another", .offer = offer(SECOND, to_second, BOB));
    ASK(SECOND, "passed to another", .certificate = to_second, .ticket = first, .renew = true);
    third = ASK(THIRD, NULL, .certificate = to_third, .ticket = first);
    assert_true(admits(third, THIRD) && !admits(second, SECOND));
    assert_int_equal(claims_of(third).exp, claims_of(first).exp);
}

static void test_a_stranger_gets_nothing(void **state)
{
    const struct mk_bytes first = ticket_by(SIGNERS, ANN), offered = offer(ANN, NONE, SECOND);
    struct mk_issuer_request forged = {mk_issuer_request_Accept};
    struct mk_transfer_certificate unsigned_;
    struct mk_bytes certificate;

    (void)state;
    ASK(BOB, "transferable", .ticket = ticket_by(SIGNERS, BOB), .check = true);
    ASK(SECOND, "transferable", .offer = offer(BOB, NONE, SECOND));
    ASK(BOB, "for another key", .offer = offered);
    assert_int_equal(mk_decode(&forged.u.accept, &mk_issuer_accept_type, offered, &t.arena, NULL),
                     0);
    forged.u.accept.transfer.to = t.peers[BOB];
    poll_signers(BOB, forged, "not the holder's");
    forged.u.accept.transfer.from = t.peers[THIRD];
    poll_signers(BOB, forged, "not from the holder");
    ASK(ANN, "must name the key", .ticket = first);
    certificate = ASK(SECOND, NULL, .offer = offered);
    ASK(BOB, "must name the key", .certificate = certificate, .ticket = first);
    assert_int_equal(
        mk_decode(&unsigned_, &mk_transfer_certificate_type, certificate, &t.arena, NULL), 0);
    unsigned_.transfer.to = t.peers[BOB];
    certificate = mk_encode_in(&t.arena, &mk_transfer_certificate_type, &unsigned_);
    ASK(BOB, "no quorum", .certificate = certificate, .ticket = first);
    ASK(THIRD, "no quorum", .offer = offer(BOB, certificate, THIRD));
    certificate = ASK(SECOND, NULL, .offer = offered);
    ASK(SECOND, "issued to another", .certificate = certificate, .ticket = ticket_by(SIGNERS, BOB));
    ASK(SECOND, "issued to another", .certificate = certificate,
        .ticket = ticket_by(SIGNERS, SECOND));
    ASK(SECOND, "has not signed", .certificate = certificate, .ticket = ticket_by(1, ANN));
}

static void note_stored(struct mk_note *note, int status)
{
    (void)note;
    assert_int_equal(status, 0);
}

/* A signer that took a damaged record for none would let the first holder pass her tickets twice.
 */
static void test_a_damaged_record_passes_no_tickets(void **state)
{
    struct mk_note notes[SIGNERS];
    char name[MK_NOTE_NAME_MAX];

    (void)state;
    pass(ANN, NONE, SECOND);
    snprintf(name, sizeof name, "holder-%s", MK_HEX(&t.peers[ANN]));
    for (unsigned i = 0; i < SIGNERS; i++) {
        notes[i] = (struct mk_note){.cb = note_stored};
        mk_notes_put(t.parties[i].signer->ledger.notes, &notes[i], name, MK_BYTES("junk", 4));
    }
    world_run(t.w, GOSSIP_MS);
    cut_power();
    ASK(BOB, "cannot read its record", .offer = offer(ANN, NONE, BOB));
}

static void test_only_an_issuers_ticket_is_reissued(void **state)
{
    const struct mk_transfer_request r = {.root = ROOT,
                                          .certificate = pass(ANN, NONE, SECOND),
                                          .ticket = MK_BYTES("junk", 4),
                                          .timeout_ms = ASK_MS};
    struct mk_transfer_call *call = NULL;
    struct mk_fault fault = {{0}};

    (void)state;
    expect(mk_transfer_ask(t.parties[SECOND].network, &call, &r, &fault), &fault,
           "not an issuer's ticket");
}

static void test_an_offer_continues_the_previous_transfer(void **state)
{
    const struct mk_bytes offered = offer(SECOND, pass(ANN, NONE, SECOND), THIRD);
    struct mk_issuer_request honest = {mk_issuer_request_Accept}, forged;

    (void)state;
    assert_int_equal(mk_decode(&honest.u.accept, &mk_issuer_accept_type, offered, &t.arena, NULL),
                     0);
    forged = honest;
    forged.u.accept.transfer.number++;
    poll_signers(THIRD, forged, "not from the holder");
    forged = honest;
    forged.u.accept.previous.v.transfer.origin = t.peers[BOB];
    poll_signers(THIRD, forged, "not from the holder");
}

static void test_a_revoked_key_neither_offers_nor_applies(void **state)
{
    const struct mk_b16 entry = mk_revocation_of_bearer(&t.peers[ANN]);
    const struct mk_bytes ticket = ticket_by(SIGNERS, ANN);
    struct mk_issuer_request issue = {mk_issuer_request_Issue};
    struct mk_claims c = claims_of(ticket);
    struct mk_buf claims = {0};

    (void)state;
    memcpy(c.jti, mk_issuer_jti(&c.sub, &issue.u.issue.nonce).b, sizeof c.jti);
    mk_claims_format(&c, &claims);
    issue.u.issue.claims = mk_arena_keep_bytes(&t.arena, &claims);
    ASK(ANN, NULL, .ticket = ticket, .check = true);
    replace_list(&entry, 1);
    poll_signers(ANN, issue, "this key was revoked");
    ASK(ANN, "passed to another", .ticket = ticket, .check = true);
    ASK(SECOND, "passed to another", .offer = offer(ANN, NONE, SECOND));
}

static void test_only_a_signer_renews_the_list_and_only_to_the_present(void **state)
{
    struct mk_issuer_signer *signer = t.parties[0].signer;
    struct mk_issuer_extend x;
    struct mk_buf list = {0};
    struct mk_fault why;

    (void)state;
    replace_list(NULL, 0);
    world_run(t.w, GOSSIP_MS);
    mk_signer_refresh_list(signer);
    x = (struct mk_issuer_extend){signer->signed_list, signer->list.version + 1};
    expect(mk_signer_judge_extend(signer, &list, &t.peers[1], &x, &why), &why, NULL);
    expect(mk_signer_judge_extend(signer, &list, &t.peers[BOB], &x, &why), &why, "operator");
    x.version--;
    expect(mk_signer_judge_extend(signer, &list, &t.peers[OPERATOR], &x, &why), &why, "version:");
    x.version = now_ms() + 2ull * MK_TICKET_SKEW_MS;
    expect(mk_signer_judge_extend(signer, &list, &t.peers[OPERATOR], &x, &why), &why, "version:");
    mk_buf_done(&list);
}

static void test_a_host_that_is_no_signer_takes_only_applications(void **state)
{
    (void)state;
    for (unsigned i = 0; i < SIGNERS; i++) {
        mk_issuer_signer_close(t.parties[i].signer);
        t.parties[i].signer = mk_registrar_serve(t.parties[i].network, &ROOT, NULL);
    }
    ASK(SECOND, "only applications", .offer = offer(ANN, NONE, SECOND));
}

static void test_the_operator_keeps_control(void **state)
{
    const struct mk_bytes first = ticket_by(SIGNERS, ANN), certificate = pass(ANN, NONE, SECOND);
    const struct mk_issuer_policy policy = t.options.policy;
    struct mk_issued_list records;
    struct mk_bytes renewed, third, to_third;

    (void)state;
    world_run(t.w, LIFE_S * 1000ull);
    ASK(SECOND, "expired", .certificate = certificate, .ticket = first);
    t.options.policy.max_life_s = LIFE_S - 1;
    cut_power();
    ASK(SECOND, "max_life", .certificate = certificate, .ticket = first, .renew = true);
    t.options.policy = policy;
    t.options.policy.deny = (struct mk_denied_peers){&t.peers[ANN], 1};
    cut_power();
    ASK(SECOND, "deny", .certificate = certificate, .ticket = first, .renew = true);
    t.options.policy = policy;
    t.clause.u.peer_list.peers.v = &t.peers[SECOND];
    cut_power();
    ASK(SECOND, "not listed", .certificate = certificate, .ticket = first, .renew = true);
    t.clause = (struct mk_acl_clause){mk_acl_clause_AttestationFloor};
    cut_power();
    ASK(SECOND, "more than `peers`", .certificate = certificate, .ticket = first, .renew = true);
    t.clause = (struct mk_acl_clause){mk_acl_clause_PeerList, .u.peer_list = {{&t.peers[ANN], 1}}};
    cut_power();
    renewed = ASK(SECOND, NULL, .certificate = certificate, .ticket = first, .renew = true);
    to_third = pass(SECOND, certificate, THIRD);
    third = ASK(THIRD, NULL, .certificate = to_third, .ticket = renewed);
    assert_true(admits(third, THIRD));
    /* What `tickets revoke --sub ANN` finds and revokes. */
    assert_int_equal(mk_ledger_read(&t.parties[0].signer->ledger, &records,
                                    mk_ledger_shard_of(&t.peers[ANN]), now_ms() / 1000, NULL),
                     0);
    assert_true(records.n == 1 && mk_peer_eq(&records.v[0].sub, &t.peers[ANN]));
    replace_list(&records.v[0].jti, 1);
    assert_false(admits(third, THIRD));
    ASK(THIRD, "it was revoked", .certificate = to_third, .ticket = renewed);
    ASK(THIRD, "was revoked; until", .certificate = to_third, .ticket = first, .renew = true);
}

static void test_signers_that_missed_a_transfer_catch_up(void **state)
{
    const struct mk_bytes first = ticket_by(SIGNERS, ANN);
    struct mk_bytes certificate;

    (void)state;
    world_crash(t.w, 0);
    certificate = pass(ANN, NONE, SECOND);
    world_restart(t.w, 0);
    world_crash(t.w, 1);
    ASK(BOB, "passed to another", .offer = offer(ANN, NONE, BOB));
    assert_true(admits(ASK(SECOND, NULL, .certificate = certificate, .ticket = first), SECOND));
    world_restart(t.w, 1);
    world_crash(t.w, 2);
    certificate = pass(SECOND, certificate, THIRD);
    assert_true(admits(ASK(THIRD, NULL, .certificate = certificate, .ticket = first), THIRD));
}

static void test_a_holder_cannot_leave_its_predecessor_unrevoked(void **state)
{
    const struct mk_bytes first = ticket_by(SIGNERS, ANN);
    const struct mk_bytes certificate = pass(SECOND, pass(ANN, NONE, SECOND), THIRD);

    (void)state;
    assert_true(admits(ASK(THIRD, NULL, .certificate = certificate, .ticket = first), THIRD));
    assert_false(admits(first, ANN));
}

static void test_a_list_that_lacks_the_former_holder_is_corrected(void **state)
{
    const struct mk_bytes first = ticket_by(SIGNERS, ANN), other = ticket_by(SIGNERS, BOB);
    const struct mk_b16 entry = mk_revocation_of_bearer(&t.peers[THIRD]), bobs = {{BOB}};
    struct mk_issuer_request r = {mk_issuer_request_Extend, .u.extend.added = {&entry, 1}};

    (void)state;
    ASK(SECOND, NULL, .certificate = pass(ANN, NONE, SECOND), .ticket = first);
    replace_list(&bobs, 1);
    world_run(t.w, ASK_MS);
    assert_true(!admits(first, ANN) && !admits(other, BOB));
    /* A signer can add nobody else, and not under a version that supersedes the operator's. */
    mk_signer_refresh_list(t.parties[0].signer);
    r.u.extend.base = t.parties[0].signer->signed_list;
    r.u.extend.version = t.parties[0].signer->list.version + 1;
    poll_signers(0, r, "operator");
    r.u.extend.added.v = (struct mk_b16[]){mk_revocation_of_bearer(&t.peers[ANN])};
    poll_signers(SECOND, r, "operator");
    r.u.extend.version++;
    poll_signers(0, r, "operator");
}

static void test_transfers_leave_half_of_the_list_to_the_operator(void **state)
{
    static struct mk_b16 jtis[MK_REVOCATIONS_BYTES_MAX / 2 / sizeof(struct mk_b16)];

    (void)state;
    for (size_t i = 0; i < MK_COUNT(jtis); i++)
        jtis[i] = (struct mk_b16){{(uint8_t)(i >> 8), (uint8_t)i, 1}};
    replace_list(jtis, MK_COUNT(jtis));
    ASK(ANN, "half full", .ticket = ticket_by(SIGNERS, ANN), .check = true);
    ASK(SECOND, "half full", .offer = offer(ANN, NONE, SECOND));
}

/* Each request is cut off after 0, 1, 2, 4 ... ms, and must then work. */
static void test_a_power_cut_at_any_moment_leaves_one_holder(void **state)
{
    for (uint32_t ms = 0; ms < 2000; ms = ms > 0 ? 2 * ms : 1) {
        const struct mk_bytes first = ticket_by(SIGNERS, ANN);
        const struct mk_transfer_request accept = {.offer = offer(ANN, NONE, SECOND)};
        struct mk_transfer_request reissue = {.ticket = first};
        struct mk_transfer_call *call;

        world_run(t.w, GOSSIP_MS);
        call = begin(SECOND, accept);
        world_run(t.w, ms);
        mk_transfer_free(call);
        cut_power();
        reissue.certificate = ask(SECOND, accept, NULL);
        call = begin(SECOND, reissue);
        world_run(t.w, ms);
        mk_transfer_free(call);
        cut_power();
        ASK(BOB, "passed to another", .offer = offer(ANN, NONE, BOB));
        assert_true(admits(ask(SECOND, reissue, NULL), SECOND) && !admits(first, ANN));
        tear_down(state);
        set_up(state);
    }
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void)
{
    static struct mk_trust majority = {MK_TRUST_MAJORITY, 1};
    const struct CMUnitTest tests[] = {
        CASE(test_a_ticket_has_one_holder_at_a_time),
        cmocka_unit_test_prestate_setup_teardown(test_a_ticket_has_one_holder_at_a_time, set_up,
                                                 tear_down, &majority),
        CASE(test_a_stranger_gets_nothing),
        CASE(test_a_damaged_record_passes_no_tickets),
        CASE(test_only_an_issuers_ticket_is_reissued),
        CASE(test_an_offer_continues_the_previous_transfer),
        CASE(test_a_revoked_key_neither_offers_nor_applies),
        CASE(test_only_a_signer_renews_the_list_and_only_to_the_present),
        CASE(test_a_host_that_is_no_signer_takes_only_applications),
        CASE(test_the_operator_keeps_control),
        CASE(test_signers_that_missed_a_transfer_catch_up),
        CASE(test_a_holder_cannot_leave_its_predecessor_unrevoked),
        CASE(test_a_list_that_lacks_the_former_holder_is_corrected),
        CASE(test_transfers_leave_half_of_the_list_to_the_operator),
        CASE(test_a_power_cut_at_any_moment_leaves_one_holder),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
