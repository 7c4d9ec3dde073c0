/* test_lying_observer.c - the state machines of observers, the Atlas, the price oracle and the
 * lattice, with one member of four who sends what its driver never would.
 *
 * Each test runs twice. At the revision of release 0.5.0 the lie must still succeed, since released
 * logs replay by those rules. The state is restored from its snapshot after each entry. */
#include "span/test/bed.h"
#include "span/test/count.h"

#include "atlas/internal.h"
#include "collections/certificate.h"
#include "example.h"
#include "intents/internal.h"
#include "offer/internal.h"
#include "price-oracle/internal.h"
#include "span/state.h"
#include "state/state_int.h"
#include "state/statements.h"
#include "state/writes.h"
#include "zipnet/internal.h"

#include <stdlib.h>

#define MEMBERS 4u
#define LIAR 0u
#define CLIENT MEMBERS

static struct {
    bool released;
    struct coa_example example;
    struct mk_key keys[MEMBERS + 1];
    struct mk_peer peers[MEMBERS];
    struct mk_roster roster;
    struct mk_state *s;
    struct bed scratch; /* its arena is the test's */
    struct bed_member source, fabric;
    struct mk_key signers[3]; /* of the source; the last has no card */
} t;
static struct mk_arena *const arena = &t.scratch.arena;

static int at_newest(void **state)
{
    (void)state;
    memset(&t, 0, sizeof t);
    return 0;
}

static int at_released(void **state)
{
    at_newest(state);
    t.released = true;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    mk_state_free(t.s);
    if (t.example.start.content != NULL)
        coa_example_done(&t.example);
    mk_arena_done(arena);
    return 0;
}

/* Returns the status of a Write's command. */
static int apply(struct mk_logged e)
{
    struct mk_outcome outcome = {0};
    struct mk_applied applied;
    struct mk_buf b = {0};

    mk_buf_put_u8(&b, 0);
    mk_encode(&b, &mk_logged_type, &e);
    mk_state_apply(t.s, t.s->index + 1, mk_buf_bytes(&b), &applied);
    assert_false(applied.refused);
    if (e.tag == mk_logged_Write) {
        assert_true(applied.commands[0].receipt != 0);
        assert_int_equal(
            mk_decode(&outcome, &mk_outcome_type, applied.commands[0].outcome, arena, NULL), 0);
    }
    mk_buf_clear(&b);
    mk_state_snapshot(t.s, &b);
    assert_int_equal(mk_state_restore(t.s, mk_buf_bytes(&b), NULL), 0);
    mk_buf_done(&b);
    return -(int)outcome.status;
}

static int key_order(const void *a, const void *b)
{
    return mk_peer_cmp(&((const struct mk_key *)a)->peer, &((const struct mk_key *)b)->peer);
}

static void make_keys(struct mk_key *ret, size_t n, uint8_t seed)
{
    for (size_t i = 0; i < n; i++)
        mk_key_from_seed(&ret[i], (const uint8_t[32]){seed, (uint8_t)i});
    qsort(ret, n, sizeof *ret, key_order);
}

/* Release 0.6.0 has protocol 7 and lacks these revisions, so they cannot be baselines. */
static const struct {
    const char *machine; /* the end of its name */
    uint16_t revision;
} later_revisions[] = {{"signer", 3},    {"zipnet", 2},    {"atlas", 4},
                       {"board", 7},     {"board", 8},     {"market", 2},
                       {"workspace", 6}, {"workspace", 7}, {"+span", SPAN_REVISION_DESCENT}};

static void state_if_later(const struct mk_machine *m)
{
    const struct mk_known_revision next = {mk_hash(mk_str_bytes(mk_str_of(m->ops->name))),
                                           (uint16_t)(m->revision + 1)};
    const struct mk_claim knows = {mk_claim_Knows, .u.knows = {mk_state_level(t.s), {&next, 1}}};

    for (size_t k = 0; k < MK_COUNT(later_revisions); k++) {
        const char *end = strstr(m->ops->name, later_revisions[k].machine);

        if (end == NULL || strcmp(end, later_revisions[k].machine) != 0 ||
            next.revision != later_revisions[k].revision)
            continue;
        assert_true(m->ops->baseline < next.revision);
        for (unsigned i = 0; i < MEMBERS; i++)
            apply(mk_statement_sign(t.s, &t.keys[i], knows));
    }
}

/* No member states which revisions it knows, except for the later ones. */
static void found_machine(struct mk_machine *m, uint16_t released)
{
    static const uint64_t seats[MEMBERS] = {10, 11, 12, 13};
    const struct mk_id id = t.example.start.deployment;
    struct mk_admit_share shares[2];

    make_keys(t.keys, MEMBERS + 1, 'm');
    for (unsigned i = 0; i < MEMBERS; i++)
        t.peers[i] = t.keys[i].peer;
    t.roster = (struct mk_roster){id, 1, .peers = {t.peers, MEMBERS}};
    t.s = mk_state_new(&(struct mk_state_options){id,
                                                  t.example.start.stable_id,
                                                  &t.roster,
                                                  {MK_TRUST_MAJORITY, 1},
                                                  m,
                                                  .untrusted_log = true});
    apply((struct mk_logged){mk_logged_Genesis, .u.genesis = {id, t.roster, {seats, MEMBERS}}});
    for (; m != NULL; m = m->inner)
        while (m->revision < mk_min(m->ops->revision, t.released ? released : UINT16_MAX)) {
            state_if_later(m);
            apply((struct mk_logged){mk_logged_Revise, .u.revise = {mk_str_of(m->ops->name),
                                                                    (uint16_t)(m->revision + 1)}});
        }
    for (unsigned i = 0; i < 2; i++)
        shares[i] = mk_admit_sign(&t.keys[i], &id, &t.keys[CLIENT].peer, BED_START_MS);
    apply((struct mk_logged){mk_logged_Admit, .u.admit = {t.keys[CLIENT].peer, {shares, 2}}});
}

static void found(const char *type, const char *text, uint16_t released)
{
    const struct coa_service *service = coa_service_of(coa_services, mk_str_of(type));
    struct mk_machine *m = NULL;

    assert_int_equal(coa_example_open(&t.example, service, text, NULL), 0);
    assert_int_equal(service->machine(&m, &t.example.start, NULL), 0);
    found_machine(m, released);
}

/* Frees the command. */
static int say_buffer(unsigned by, struct mk_buf *command)
{
    const struct mk_write_command c = {t.s->index, 1, MK_WRITE_LIFE_MS,
                                       mk_arena_keep_bytes(arena, command)};
    struct mk_logged e = {mk_logged_Write, .u.write.commands = {&c, 1}};

    mk_write_sign(&e.u.write, &t.keys[by], &t.roster.deployment);
    return apply(e);
}

static int say(unsigned by, const struct mk_type *type, const void *command)
{
    struct mk_buf b = {0};

    mk_encode(&b, type, command);
    return say_buffer(by, &b);
}

#define assert_newly_refused(call) assert_int_equal(call, t.released ? 0 : MK_EREFUSED)

/* --- price oracle ----------------------------------------------------------------------------- */

static void found_oracle(void)
{
    found("price-oracle",
          "schema_version = 1\nkind = 'organism'\nname = 'test'\nacl = []\n[content]\n"
          "type = 'price-oracle'\ncadence = '1s'\n[[content.pairs]]\nbase = 'A'\nquote = 'B'\n"
          "scale = 2\nmin_sources = 1\nfresh_sources = 2\nsources = [{file='0'}, {file='1'}]\n",
          1);
}

static void quote(unsigned by, uint64_t round, size_t sources)
{
    const struct price_oracle_quote q[] = {{0, 100}, {1, 100}};
    struct price_oracle_observation o = {round, .quotes = {q, sources}};

    mk_sign_value(&price_oracle_observation_type, &o, PRICE_ORACLE_OBSERVATION_TAG,
                  &t.roster.deployment, &t.keys[by]);
    say(by, &price_oracle_command_type,
        &(struct price_oracle_command){price_oracle_command_Observe, .u.observe = {o}});
}

static void close_round(unsigned by, uint64_t round)
{
    say(by, &price_oracle_command_type,
        &(struct price_oracle_command){price_oracle_command_Close, .u.close = {round}});
}

static uint64_t ticks(void)
{
    return mk_surface_index(mk_state_surfaces(t.s), 0);
}

static void test_an_early_end_suppresses_no_price(void **state)
{
    (void)state;
    found_oracle();
    quote(LIAR, 1, 0);
    for (uint64_t round = 1; round <= 2; round++) {
        quote(1, round, 2);
        quote(2, round, 2);
        if (round == 1)
            close_round(LIAR, round);
        quote(LIAR, round + 1, 0);
        quote(3, round, 2);
        assert_int_equal(ticks(), t.released ? 0 : round);
    }
}

static void test_rounds_end_without_a_silent_member(void **state)
{
    (void)state;
    found_oracle();
    for (unsigned i = 1; i < MEMBERS; i++)
        quote(i, 1, 2);
    close_round(1, 1);
    assert_int_equal(ticks(), 1);
    for (unsigned i = 1; i < MEMBERS; i++)
        quote(i, 2, 2);
    for (unsigned i = 1; i < MEMBERS; i++) {
        quote(i, 3, i == 1 ? 1 : 2); /* the second source then depends on the silent member */
        assert_int_equal(ticks(), 2);
    }
    quote(1, 4, 2);
    assert_int_equal(ticks(), t.released ? 3 : 2);
    quote(2, 4, 2);
    assert_int_equal(ticks(), 3);
}

/* --- Atlas ------------------------------------------------------------------------------------ */

static const struct mk_id *atlas_subject(void)
{
    return &((const struct coa_atlas_content *)t.example.start.content)->members.v[0].stable_id;
}

static struct atlas_report report_naming(uint8_t operator_)
{
    return (struct atlas_report){*atlas_subject(), .version = 1, .signer = {true, {{operator_}}}};
}

/* As the author signs it while the operator `stored` is reported; 0: none is. */
static int report(unsigned by, unsigned author, uint8_t operator_, uint8_t stored)
{
    const struct atlas_report r = report_naming(operator_), replaced = report_naming(stored);
    struct atlas_command c = {atlas_command_Report, .u.report = {r, t.peers[author]}};
    struct mk_buf message = {0};

    mk_buf_put_str(&message, ATLAS_REPORT_TAG);
    mk_encode(&message, &mk_id_type, &t.roster.deployment);
    mk_encode(&message, &atlas_report_type, &r);
    if (stored != 0 && !t.released)
        mk_encode(&message, &atlas_report_type, &replaced);
    mk_sign(&t.keys[author], mk_arena_keep_bytes(arena, &message), &c.u.report.signature);
    return say(by, &atlas_command_type, &c);
}

static uint8_t reported_operator(void)
{
    const struct mk_member_id key = mk_member_id_of(atlas_subject());
    struct atlas_observed o;
    struct mk_bytes v;

    assert_int_equal(mk_map_get(mk_state_surfaces(t.s), ATLAS_OBSERVED, MK_ID_BYTES(&key), &v), 0);
    assert_int_equal(mk_decode(&o, &atlas_observed_type, v, arena, NULL), 0);
    return o.report.v.signer.v.b[0];
}

/* The last member hears of neither. */
static void hand_over_twice(void)
{
    found("atlas", NULL, 2);
    for (uint8_t operator_ = 1; operator_ <= 3; operator_++) {
        for (unsigned i = 0; i < MEMBERS - 1; i++)
            assert_int_equal(report(CLIENT, i, operator_, (uint8_t)(operator_ - 1)), 0);
        assert_int_equal(reported_operator(), operator_);
    }
}

static int appoint(unsigned by, uint8_t next, uint64_t number)
{
    struct atlas_command c = {
        atlas_command_Appoint,
        .u.appoint = {{*atlas_subject(), t.keys[next].peer, number}, t.keys[by].peer}};
    struct mk_buf message = {0};

    mk_buf_put_str(&message, ATLAS_APPOINT_TAG);
    mk_buf_put(&message, &t.roster.deployment, sizeof t.roster.deployment);
    mk_encode(&message, &atlas_appoint_type, &c.u.appoint.vote);
    assert_int_equal(say(by, &atlas_command_type, &c), MK_EREFUSED); /* unsigned */
    mk_sign(&t.keys[by], mk_buf_bytes(&message), &c.u.appoint.signature);
    mk_buf_done(&message);
    return say(CLIENT, &atlas_command_type, &c);
}

static int publish_card(unsigned operator_)
{
    const struct coa_atlas_member *m =
        ((const struct coa_atlas_content *)t.example.start.content)->members.v;
    struct atlas_command c = {atlas_command_Publish,
                              .u.publish = {mk_member_id_of(&m->stable_id), m->stable_id, m->kind,
                                            m->role, .version = t.s->index}};

    atlas_card_sign(&c.u.publish, &t.roster.deployment, &t.keys[operator_]);
    return say(CLIENT, &atlas_command_type, &c);
}

static void test_a_card_follows_the_operator_that_a_quorum_reports(void **state)
{
    (void)state;
    found("atlas", NULL, 0);
    for (unsigned i = 0; i < 3; i++)
        assert_int_equal(appoint(i, CLIENT, 1), 0);
    assert_int_equal(publish_card(CLIENT), 0);
    assert_int_equal(appoint(CLIENT, LIAR, 2), MK_EREFUSED);
    assert_int_equal(appoint(LIAR, LIAR, 2), 0);
    for (unsigned i = 0; i < 4; i++) /* two peers, twice each */
        assert_int_equal(appoint(1 + i % 2, 1, 2), 0);
    assert_int_equal(publish_card(LIAR), MK_EREFUSED);
    assert_int_equal(publish_card(1), MK_EREFUSED);
    assert_int_equal(appoint(3, 1, 2), 0);
    assert_int_equal(mk_map_count(mk_state_surfaces(t.s), ATLAS_CARDS), 0);
    assert_int_equal(publish_card(CLIENT), MK_EREFUSED);
    assert_int_equal(publish_card(1), 0);
    assert_int_equal(appoint(LIAR, CLIENT, 1), MK_EREFUSED);
}

static void test_replayed_reports_restore_no_operator(void **state)
{
    (void)state;
    hand_over_twice();
    assert_int_equal(report(LIAR, LIAR, 1, 3), 0);
    assert_newly_refused(report(LIAR, 1, 1, 0));
    assert_newly_refused(report(CLIENT, 2, 1, 0));
    assert_int_equal(reported_operator(), t.released ? 1 : 3);
}

static void test_an_outdated_member_and_a_liar_restore_no_operator(void **state)
{
    (void)state;
    hand_over_twice();
    assert_int_equal(report(LIAR, LIAR, 1, 3), 0);
    assert_int_equal(report(3, 3, 1, 3), 0);
    assert_int_equal(reported_operator(), t.released ? 1 : 3);
}

/* --- the lattice ------------------------------------------------------------------------------ */

static struct lattice_turn turn_of(unsigned by, const char *organism)
{
    struct lattice_turn turn = {1};

    lattice_record_sign((struct lattice_signer){&t.keys[by]}, organism, &t.roster.deployment,
                        &lattice_turn_type, &turn);
    return turn;
}

static int bid(unsigned by, const struct mk_key *searcher)
{
    struct offer_command c = {offer_command_Bid, .u.bid = {.slot = 1, .version = 1}};

    lattice_record_sign((struct lattice_signer){searcher}, "offer", &t.roster.deployment,
                        &offer_bid_type, &c.u.bid);
    return say(by, &offer_command_type, &c);
}

static int join(unsigned by, const struct mk_key *client)
{
    struct zipnet_command c = {zipnet_command_Join};

    mk_x25519(c.u.join.dh.b, client->peer.b, NULL);
    lattice_record_sign((struct lattice_signer){client}, "zipnet", &t.roster.deployment,
                        &zipnet_join_type, &c.u.join);
    return say(by, &zipnet_command_type, &c);
}

static void assert_a_member_has_one_key(int (*take_place)(unsigned by, const struct mk_key *key))
{
    struct mk_key invented[2];

    make_keys(invented, 2, 'i');
    assert_int_equal(take_place(LIAR, &t.keys[LIAR]), 0);
    assert_newly_refused(take_place(LIAR, &invented[0]));
    assert_int_equal(take_place(CLIENT, &invented[1]), 0);
}

static void test_a_member_invents_no_bidders(void **state)
{
    (void)state;
    found("offer", NULL, 2);
    for (unsigned i = 1; i < MEMBERS; i++)
        say(i, &offer_command_type,
            &(struct offer_command){offer_command_Turn, .u.turn = turn_of(i, "offer")});
    assert_a_member_has_one_key(bid);
}

static void test_a_member_invents_no_clients(void **state)
{
    (void)state;
    found("zipnet", NULL, 0);
    assert_a_member_has_one_key(join);
}

/* --- the observer framework ------------------------------------------------------------------- */

static struct span *frame(void)
{
    return span_of(t.s->machine);
}

static int say_to_frame(unsigned by, struct span_command c, const struct mk_exhibit *e)
{
    struct mk_buf b = {0};

    span_command_put(&b, &c, e);
    return say_buffer(by, &b);
}

static void observe(unsigned by, struct mk_exhibit e)
{
    const struct span_command c = {span_command_Observe, .u.observe.pointers = {&e.pointer, 1}};

    assert_int_equal(say_to_frame(by, c, &e), 0);
}

static void found_frame(void)
{
    static const struct mk_surface_spec cards = {
        .kind = MK_SURFACE_STREAM, .name = "attested", .value = &span_attested_type};
    struct mk_peer peers[MK_COUNT(t.signers)];
    struct span_member listed[2];
    struct span_command enrol;

    t.source = bed_member(0, (struct mk_evidence_surface){&count_numbers});
    t.fabric = bed_member(1, (struct mk_evidence_surface){&cards, "seq"});
    listed[0] = bed_listed(&t.source, SPAN_JUDGE);
    listed[1] = bed_listed(&t.fabric, SPAN_FABRIC);
    found_machine(
        count_new(&(struct span_frame){{listed, 2}, span_enrolment_Open, 1, .attested_bps = 1},
                  false),
        SPAN_REVISION_RUNS);
    make_keys(t.signers, MK_COUNT(peers), 's');
    for (size_t i = 0; i < MK_COUNT(peers); i++)
        peers[i] = t.signers[i].peer;
    enrol = bed_enrolment(&t.source, SPAN_JUDGE);
    enrol.u.enrol.record.roster.peers = (struct mk_peers){peers, MK_COUNT(peers)};
    mk_deployment_sign(&enrol.u.enrol.record, &t.source.operator_);
    assert_int_equal(say_to_frame(1, enrol, NULL), 0);
    assert_int_equal(say_to_frame(1, bed_enrolment(&t.fabric, SPAN_FABRIC), NULL), 0);
    for (unsigned i = 0; i < 2; i++)
        observe(1, bed_commit(&t.scratch, &t.fabric,
                              &(struct span_attested){i, peers[i], 1, UINT64_MAX}));
}

static struct mk_exhibit next_commit(void)
{
    return bed_commit(&t.scratch, &t.source, &(uint64_t){1});
}

static struct mk_exhibit certified(struct mk_exhibit e, bool attested)
{
    struct mk_peer_signature *v = mk_arena_take(arena, 2 * sizeof *v);

    for (unsigned i = 0; i < 2; i++) {
        v[i].peer = t.signers[i + !attested].peer;
        mk_head_sign(&t.signers[i + !attested], &e.certificate.head, &v[i].signature);
    }
    e.certificate.signatures = (struct mk_peer_signatures){v, 2};
    return e;
}

static void test_one_certificate_drops_no_commit(void **state)
{
    struct mk_exhibit e;

    (void)state;
    found_frame();
    e = next_commit();
    observe(LIAR, certified(e, false));
    observe(LIAR, certified(e, false));
    observe(1, certified(e, true));
    assert_int_equal(frame()->n_cases, !t.released);
    e = next_commit();
    observe(1, certified(e, false));
    assert_int_equal(frame()->progress.counts.unattested, t.released ? 2 : 0);
    observe(2, certified(e, false));
    assert_int_equal(frame()->progress.counts.unattested, t.released ? 2 : 1);
}

/* Returns whether the checkpoint that e continues then has attested signers. */
static bool prove_checkpoint(unsigned by, struct mk_exhibit e)
{
    const struct mk_id link = mk_hash(e.payload);
    const struct span_checkpoint *c;
    struct mk_buf b = {0};

    span_run_put(&b, &(struct span_run){e.pointer.member, 0, t.source.deployment, e.index - 1,
                                        e.before, .links = {&link, 1},
                                        .head = {true, {.certificate = e.certificate}}});
    assert_int_equal(say_buffer(by, &b), 0);
    c = span_checkpoint_at(frame(), frame()->seats, 0, e.index - 1);
    return c != NULL && mk_peer_eq(c->signers.v, &t.signers[0].peer);
}

static void test_one_certificate_spoils_no_checkpoint(void **state)
{
    struct mk_exhibit e;

    (void)state;
    found_frame();
    t.source.index = SPAN_CHECKPOINT_STEP;
    e = next_commit();
    assert_true(prove_checkpoint(1, certified(e, true)));
    assert_int_equal(prove_checkpoint(LIAR, certified(e, false)), !t.released);
    assert_false(prove_checkpoint(2, certified(e, false)));
}

static size_t no_room(const struct mk_machine *m)
{
    (void)m;
    return 0;
}

static void test_one_member_overfills_no_machine(void **state)
{
    struct mk_exhibit e;

    (void)state;
    found_frame();
    frame()->rules.backlog_room = no_room;
    e = certified(next_commit(), true);
    observe(LIAR, e);
    assert_int_equal(frame()->n_cases, t.released);
    observe(1, e);
    assert_int_equal(frame()->n_cases, 1);
}

static int enrol_voice(unsigned by, const struct mk_key *operator_)
{
    struct bed_member voice = bed_member((unsigned)t.s->index, t.source.surface);

    voice.operator_ = *operator_;
    return say_to_frame(by, bed_enrolment(&voice, SPAN_VOICE), NULL);
}

static void test_a_member_invents_no_operators(void **state)
{
    (void)state;
    found_frame();
    assert_a_member_has_one_key(enrol_voice);
}

static void test_other_hosts_of_a_source_take_a_quorum(void **state)
{
    struct span_command c = {span_command_AcceptDeployment}, other = c;

    (void)state;
    found_frame();
    bed_redeploy(&t.source);
    other.u.accept_deployment.record = bed_enrolment(&t.source, SPAN_JUDGE).u.enrol.record;
    bed_redeploy(&t.source);
    c.u.accept_deployment.record = bed_enrolment(&t.source, SPAN_JUDGE).u.enrol.record;
    assert_int_equal(say_to_frame(CLIENT, c, NULL), MK_EREFUSED);
    assert_int_equal(say_to_frame(3, other, NULL), 0);
    for (unsigned i = 0; i < 4; i++) /* two peers, twice each */
        assert_int_equal(say_to_frame(i % 2, c, NULL), 0);
    assert_int_equal(frame()->seats[0].record.version, 1);
    assert_int_equal(say_to_frame(2, c, NULL), 0);
    assert_int_equal(frame()->seats[0].record.version, 3);
}

/* --- intents ---------------------------------------------------------------------------------- */

static int say_to_router(unsigned by, const struct intents_command *c)
{
    struct mk_buf b = {0};

    span_own_put(&b, &intents_command_type, c);
    return say_buffer(by, &b);
}

static void test_copying_an_intent_gives_no_right_to_withdraw_it(void **state)
{
    struct mk_member_id target;
    const struct intents_command publish = {intents_command_Publish,
                                            .u.publish = {.targets = {&target, 1}}};
    struct intents_command withdraw = {intents_command_Withdraw};

    (void)state;
    found("intents", NULL, 1);
    target = mk_member_id_of(((const struct intents *)t.example.start.content)->lattices.v);
    withdraw.u.withdraw.id = intents_id(&t.roster.deployment, &publish.u.publish);
    assert_int_equal(say_to_router(CLIENT, &publish), 0);
    assert_int_equal(say_to_router(CLIENT, &publish), 0);
    assert_int_equal(say_to_router(CLIENT, &withdraw), 0);

    assert_int_equal(say_to_router(LIAR, &publish), 0);
    assert_int_equal(say_to_router(CLIENT, &publish), 0);
    assert_newly_refused(say_to_router(LIAR, &withdraw));
}

/* --- revisions -------------------------------------------------------------------------------- */

static void test_an_intent_keeps_its_sender_across_revision_2(void **state)
{
    struct mk_member_id target;
    const struct intents_command publish = {intents_command_Publish,
                                            .u.publish = {.targets = {&target, 1}}};
    struct intents_command withdraw = {intents_command_Withdraw};

    (void)state;
    found("intents", NULL, 1);
    target = mk_member_id_of(((const struct intents *)t.example.start.content)->lattices.v);
    withdraw.u.withdraw.id = intents_id(&t.roster.deployment, &publish.u.publish);
    assert_int_equal(say_to_router(CLIENT, &publish), 0);
    apply((struct mk_logged){
        mk_logged_Revise,
        .u.revise = {mk_str_of(mk_machine_innermost(t.s->machine)->ops->name), 2}});
    assert_int_equal(say_to_router(CLIENT, &withdraw), 0);
}

static void test_no_member_withholds_a_built_in_revision(void **state)
{
    for (const struct coa_service *const *s = coa_services; *s != NULL; s++) {
        if ((*s)->machine == NULL)
            continue;
        print_message("# %s\n", (*s)->type);
        at_newest(state);
        found((*s)->type, NULL, 0);
        tear_down(state);
    }
}

int main(void)
{
#define BOTH(f)                                 \
    {#f " (0.5.0)", f, at_released, tear_down}, \
    {                                           \
        #f, f, at_newest, tear_down             \
    }
    const struct CMUnitTest tests[] = {
        BOTH(test_an_early_end_suppresses_no_price),
        BOTH(test_rounds_end_without_a_silent_member),
        BOTH(test_replayed_reports_restore_no_operator),
        BOTH(test_an_outdated_member_and_a_liar_restore_no_operator),
        BOTH(test_a_member_invents_no_bidders),
        BOTH(test_a_member_invents_no_clients),
        BOTH(test_one_certificate_drops_no_commit),
        BOTH(test_one_certificate_spoils_no_checkpoint),
        BOTH(test_one_member_overfills_no_machine),
        BOTH(test_a_member_invents_no_operators),
        BOTH(test_copying_an_intent_gives_no_right_to_withdraw_it),
        cmocka_unit_test_setup_teardown(test_an_intent_keeps_its_sender_across_revision_2,
                                        at_released, tear_down),
        cmocka_unit_test_setup_teardown(test_a_card_follows_the_operator_that_a_quorum_reports,
                                        at_newest, tear_down),
        cmocka_unit_test_setup_teardown(test_other_hosts_of_a_source_take_a_quorum, at_newest,
                                        tear_down),
        cmocka_unit_test(test_no_member_withholds_a_built_in_revision),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
