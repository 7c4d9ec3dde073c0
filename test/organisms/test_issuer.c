/* test_issuer.c - three running signers in the simulated world: what they refuse, what they
 * remember after a power cut, and a revocation list that stays fresh for days. With YEAR_LONG=1
 * they serve for a whole year (docs/development/testing.md, "The year"). */
#include "unit.h"
#include "world.h"

#include "issuance/signer.h"
#include "tickets/quorum.h"

#include <mosaik/deployment.h>

#include <inttypes.h>

#define SIGNERS 3u
enum { OPERATOR = SIGNERS, ANN, DENIED, NODES };
#define HOUR_MS 3600000u
#define LIFE_S 600u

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
    struct mk_poll poll; /* the last one */
    uint64_t max_life_s; /* of the signers' next start */
} t;

static void *boot(struct mk_env *e, unsigned i, void *arg)
{
    struct mk_issuer_options o = {.root = ROOT,
                                  .operator_ = {true, t.peers[OPERATOR]},
                                  .policy = {t.max_life_s,
                                             true,
                                             {&SERVED, 1},
                                             {&t.peers[DENIED], 1},
                                             MK_ISSUER_POLICY_DEFAULT.renew_list_ms}};
    struct mk_network_options net = {.key = &t.keys[i], .vouched = true};
    struct party *p = &t.parties[i];

    (void)arg;
    mk_env_vouch(e, &t.peers[i]);
    net.listen = i < SIGNERS ? strchr(t.addresses[i], '@') + 1 : NULL;
    assert_int_equal(mk_network_open(e, &p->network, &net, NULL), 0);
    if (i == DENIED) /* it knows only the operator */
        mk_issuer_book_await(p->network->issuers,
                             &(struct mk_issuer_source){ROOT, t.peers[OPERATOR]}, NULL);
    else
        mk_issuer_book_add(p->network->issuers, &ROOT, &t.roster, NULL);
    for (unsigned k = 0; k < SIGNERS; k++)
        mk_network_hint(p->network, mk_str_of(t.addresses[k]), NULL);
    assert_int_equal(mk_issuer_signer_open(p->network, &p->signer, &o, NULL) == 0, i < SIGNERS);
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
    char hex[MK_ID_HEX];

    (void)state;
    t.w = world_new(1);
    t.max_life_s = LIFE_S;
    for (uint8_t i = 0; i < NODES; i++)
        mk_key_from_seed(&t.keys[i], (uint8_t[32]){i});
    qsort(t.keys, SIGNERS, sizeof *t.keys, by_peer);
    for (unsigned i = 0; i < NODES; i++)
        t.peers[i] = t.keys[i].peer;
    for (unsigned i = 0; i < SIGNERS; i++)
        snprintf(t.addresses[i], MK_ADDRESS_MAX, "%s@n%u:7000", mk_peer_hex(&t.peers[i], hex), i);
    t.roster = (struct mk_roster){.deployment = ROOT, .epoch = 1, .peers = {t.peers, SIGNERS}};
    for (unsigned i = 0; i < NODES; i++)
        world_boot(t.w, i, &program, NULL);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    mk_poll_done(&t.poll);
    world_free(t.w);
    return 0;
}

static uint64_t now_ms(void)
{
    return mk_wall_ms(world_node(t.w, ANN));
}

static void ask(unsigned who, struct mk_issuer_request r, uint32_t timeout_ms)
{
    mk_poll_done(&t.poll);
    if (r.tag == mk_issuer_request_Issue)
        mk_quorum_message(&t.poll.message, MK_TICKET_TAG, &ROOT, t.roster.epoch, r.u.issue.claims);
    mk_poll_start(&t.poll, t.parties[who].network, &ROOT, &t.roster, &r, timeout_ms);
    assert_true(world_run_until(t.w, mk_wait_done, &t.poll.result, 2 * timeout_ms));
}

/** refusal: a part of the reason; NULL: a majority agreed. */
static void expect(const char *refusal)
{
    const struct mk_wait *r = &t.poll.result;

    if (refusal == NULL ? r->status != 0 : strstr(r->fault.text, refusal) == NULL)
        fail_msg("expected %s, got \"%s\"", refusal != NULL ? refusal : "consent", r->fault.text);
}

static struct mk_claims claims_of(unsigned who, uint8_t nonce)
{
    struct mk_claims c = {ROOT, t.peers[who], SERVED, .read = true, .iat = now_ms() / 1000};
    struct mk_b16 jti = mk_issuer_jti(&c.sub, &(struct mk_b16){{nonce}});

    c.nbf = c.iat;
    c.exp = c.iat + LIFE_S;
    memcpy(c.jti, jti.b, sizeof c.jti);
    return c;
}

static void issue(unsigned who, struct mk_claims c, uint8_t nonce, const char *refusal)
{
    struct mk_buf text = {0};

    mk_claims_format(&c, &text);
    ask(who, (struct mk_issuer_request){.u.issue = {mk_buf_bytes(&text), {{nonce}}}}, 100000);
    mk_buf_done(&text);
    expect(refusal);
}

static void cut_power(void)
{
    for (unsigned i = 0; i < SIGNERS; i++)
        world_crash(t.w, i);
    for (unsigned i = 0; i < SIGNERS; i++)
        world_restart(t.w, i);
}

#define REFUSED_WITH(change, refusal)           \
    do {                                        \
        struct mk_claims c = claims_of(ANN, 0); \
                                                \
        change;                                 \
        issue(ANN, c, 0, refusal);              \
    } while (0)

static void test_each_rule_refuses_by_name(void **state)
{
    (void)state;
    REFUSED_WITH(c.write = true, "read_only");
    REFUSED_WITH(c.exp++, "max_life");
    REFUSED_WITH(c.aud = ROOT, "audiences");
    REFUSED_WITH(c.iss = SERVED, "iss");
    REFUSED_WITH(c.jti[0]++, "jti");
    REFUSED_WITH((c.iat += 999, c.nbf += 999, c.exp += 999), "iat");
    issue(ANN, claims_of(DENIED, 0), 0, "sub");
    issue(DENIED, claims_of(DENIED, 0), 0, "deny");
    issue(OPERATOR, claims_of(DENIED, 0), 0, NULL);
    issue(ANN, claims_of(ANN, 0), 0, NULL);
    REFUSED_WITH(c.exp -= LIFE_S / 2, "another ticket");
    ask(ANN, (struct mk_issuer_request){mk_issuer_request_Records}, 1000);
    expect("operator");
    ask(ANN, (struct mk_issuer_request){mk_issuer_request_Apply}, 1000);
    expect("no applications");
}

static void test_a_false_signature_is_no_consent(void **state)
{
    (void)state;
    issue(ANN, claims_of(ANN, 0), 0, NULL);
    for (unsigned i = 0; i < 2; i++) {
        t.parties[i].network->key = t.keys[DENIED];
        t.parties[i].network->key.peer = t.peers[i];
    }
    issue(ANN, claims_of(ANN, 1), 1, "its signature does not verify");
}

static void test_nothing_is_signed_without_a_durable_record(void **state)
{
    (void)state;
    world_isolate(t.w, 2);
    world_disk_fail(t.w, 0, "issued", MK_ENOSPACE, 1);
    issue(0, claims_of(0, 0), 0, "cannot");
    for (uint8_t i = 0; i < MK_ISSUED_BEARER_MAX; i++)
        issue(ANN, claims_of(ANN, i), i, NULL);
    cut_power();
    world_heal(t.w);
    issue(ANN, claims_of(ANN, 99), 99, "unexpired tickets");
    world_run(t.w, LIFE_S * 1000);
    issue(ANN, claims_of(ANN, 99), 99, NULL);
}

/** Asks for a list that names one ticket more than `base`, which may be empty. */
static struct mk_issuer_extend extend(unsigned who, struct mk_bytes base, const struct mk_b16 *jti,
                                      const char *refusal)
{
    struct mk_issuer_extend x = {.base = base,
                                 .version = mk_max(now_ms(), t.parties[0].signer->list.version + 1),
                                 .added = {jti, 1}};

    ask(who, (struct mk_issuer_request){mk_issuer_request_Extend, .u.extend = x}, 1000);
    expect(refusal);
    return x;
}

static void revoke_ticket(const struct mk_b16 *jti)
{
    struct mk_issuer_signer *s = t.parties[0].signer;
    struct mk_peer_signature shares[MK_ROSTER_MAX];
    struct mk_buf list = {0}, whole = {0};
    struct mk_issuer_extend x;

    mk_signer_refresh_list(s);
    x = extend(OPERATOR, s->signed_list, jti, NULL);
    mk_issuer_next_list(&list, &(struct mk_ticket_revocations){ROOT, .jti = s->list.jti}, 1, &x);
    mk_revocations_build(&whole, mk_buf_bytes(&list), shares, mk_poll_shares(&t.poll, shares),
                         NULL);
    extend(OPERATOR, s->signed_list, jti, "under way");
    assert_int_equal(mk_network_revoke(t.parties[0].network, mk_buf_bytes(&whole), NULL), 0);
    mk_buf_done(&list);
    mk_buf_done(&whole);
    world_run(t.w, 5000);
}

static void test_a_list_too_long_to_distribute_is_not_signed(void **state)
{
    static struct mk_b16 jtis[MK_REVOCATIONS_BYTES_MAX / sizeof(struct mk_b16)];
    const struct mk_issuer_extend x = {.version = now_ms(), .added = {jtis, MK_COUNT(jtis)}};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(jtis); i++)
        jtis[i] = (struct mk_b16){{(uint8_t)(i >> 8), (uint8_t)i}};
    ask(OPERATOR, (struct mk_issuer_request){mk_issuer_request_Extend, .u.extend = x}, 10000);
    expect("list is full");
    revoke_ticket(&jtis[1]);
}

static bool is_revoked(void *jti)
{
    struct mk_issuers *view = mk_issuer_book_issuers(t.parties[ANN].network->issuers);

    return view->revoked(view, &ROOT, jti, now_ms());
}

static bool is_fresh(void *unused)
{
    (void)unused;
    return mk_issuer_book_is_fresh(t.parties[ANN].network->issuers, &ROOT, now_ms());
}

static void test_a_list_from_a_fast_clock_can_be_extended(void **state)
{
    struct mk_b16 first = {{7}}, second = {{8}};

    (void)state;
    for (unsigned i = 0; i < NODES; i++)
        world_clock_jump(t.w, i, 2 * HOUR_MS);
    revoke_ticket(&first);
    for (unsigned i = 0; i < NODES; i++)
        world_clock_jump(t.w, i, -2 * (int64_t)HOUR_MS);
    revoke_ticket(&second);
    assert_true(is_revoked(&first) && is_revoked(&second));
}

static void test_signers_that_lost_their_list_start_no_new_one(void **state)
{
    (void)state;
    revoke_ticket(&(struct mk_b16){{7}});
    mk_poll_done(&t.poll);
    for (unsigned i = 0; i < NODES; i++) {
        world_kill(t.w, i);
        world_disk_fail_on(t.w, i, WORLD_READS, "revocations", MK_EIO, 1000);
    }
    for (unsigned i = 0; i < NODES; i++)
        world_restart(t.w, i);
    world_run(t.w, 5000);
    extend(OPERATOR, (struct mk_bytes){0}, &(struct mk_b16){{8}}, "cannot read");
}

static void test_a_revocation_outlasts_days_and_an_outage(void **state)
{
    struct mk_b16 jti = {{7}};

    (void)state;
    extend(ANN, (struct mk_bytes){0}, &jti, "operator");
    extend(0, (struct mk_bytes){0}, &jti, "operator");
    revoke_ticket(&jti);
    extend(OPERATOR, (struct mk_bytes){0}, &jti, "newer revocation list");
    mk_poll_done(&t.poll);
    for (unsigned i = 2; i < NODES; i++) {
        if (i != ANN)
            world_kill(t.w, i);
    }
    for (unsigned hour = 0; hour < (getenv("TEST_LONG") != NULL ? 7 * 24 : 26); hour++) {
        world_run(t.w, HOUR_MS);
        assert_true(is_revoked(&jti) && is_fresh(NULL));
    }
    world_kill(t.w, 0);
    world_kill(t.w, 1);
    for (unsigned i = 0; i < NODES; i++)
        world_clock_jump(t.w, i, 48 * HOUR_MS);
    assert_true(is_revoked(&jti) && !is_fresh(NULL));
    world_restart(t.w, 1);
    world_restart(t.w, 2);
    assert_true(world_run_until(t.w, is_fresh, NULL, 120000));
    assert_true(is_revoked(&jti));
}

/* A renewal that a signer keeps back must not supersede a later revocation. */
static void test_under_trust_a_signer_gets_no_renewal_with_a_late_date(void **state)
{
    struct mk_issuer_request r = {mk_issuer_request_Extend};
    struct mk_b16 jti = {{7}};

    (void)state;
    for (unsigned i = 0; i < SIGNERS; i++)
        assert_int_equal(mk_issuer_book_trust(t.parties[i].network->issuers, &ROOT,
                                              &(struct mk_trust){MK_TRUST_MAJORITY, 1}, NULL),
                         0);
    revoke_ticket(&jti);
    world_run(t.w, HOUR_MS);
    mk_signer_refresh_list(t.parties[0].signer);
    r.u.extend = (struct mk_issuer_extend){t.parties[0].signer->signed_list, now_ms() + 20000};
    ask(0, r, 1000);
    expect("dated back");
    r.u.extend.version = now_ms() - mk_signer_backdate_ms(t.parties[0].signer);
    ask(0, r, 1000);
    expect(NULL);
}

static void deploy(unsigned by)
{
    struct mk_deployment d = {
        .stable_id = ROOT, .deployment = ROOT, .version = 1, .roster = t.roster};
    struct mk_buf record = {0};

    mk_deployment_sign(&d, &t.keys[by]);
    mk_encode(&record, &mk_deployment_type, &d);
    assert_int_equal(
        mk_discovery_publish(t.parties[0].network->discovery, mk_buf_bytes(&record), NULL), 0);
    mk_buf_done(&record);
    world_run(t.w, 5000);
}

static void test_a_deployment_brings_the_roster_and_earlier_lists(void **state)
{
    const struct mk_issuer_book *book = t.parties[DENIED].network->issuers;

    (void)state;
    revoke_ticket(&(struct mk_b16){{7}});
    deploy(ANN);
    assert_false(mk_issuer_book_knows(book, &ROOT));
    deploy(OPERATOR);
    assert_true(mk_issuer_book_is_fresh(book, &ROOT, now_ms()));
}

/* --- a year ----------------------------------------------------------------------------------- */

#define DAY_MS (24 * HOUR_MS)
#define YEAR_QUARTER 91u
#define YEAR_USES 16u /* tickets a day */
#define YEAR_LIFE_S (7 * DAY_MS / 1000)

/* On the signer that stays all year. */
struct quarter {
    uint64_t records, disk, events;
};

/** ANN's node starts again under a key that nobody has seen. */
static void year_new_bearer(unsigned number)
{
    mk_poll_done(&t.poll);
    world_kill(t.w, ANN);
    mk_key_from_seed(&t.keys[ANN], (uint8_t[32]){ANN, 1, (uint8_t)number, (uint8_t)(number >> 8)});
    t.peers[ANN] = t.keys[ANN].peer;
    world_restart(t.w, ANN);
}

static struct mk_b16 year_issue(uint8_t nonce, int64_t wrong_s, const char *refusal)
{
    struct mk_claims c = claims_of(ANN, nonce);
    struct mk_b16 jti;

    c.nbf = c.iat += (uint64_t)wrong_s;
    c.exp = c.iat + YEAR_LIFE_S;
    issue(ANN, c, nonce, refusal);
    memcpy(jti.b, c.jti, sizeof jti.b);
    return jti;
}

/** Its unexpired records by its own clock, as `status` counts them. */
static uint64_t year_records(unsigned i)
{
    const uint64_t now_s = mk_wall_ms(world_node(t.w, i)) / 1000;
    struct mk_issued_list list;
    uint64_t n = 0;

    for (unsigned shard = 0; shard < MK_LEDGER_SHARDS; shard++) {
        assert_int_equal(mk_ledger_read(&t.parties[i].signer->ledger, &list, shard, now_s, NULL),
                         0);
        n += list.n;
    }
    return n;
}

static void year_careless(void)
{
    for (uint8_t i = 0; i < 2 * MK_ISSUED_BEARER_MAX; i++) {
        year_issue(i, i % 2 == 0 ? 7200 : -3650 * 86400, "iat");
        year_issue(i, 0, i < MK_ISSUED_BEARER_MAX ? NULL : "unexpired tickets");
    }
}

/* While its clock is years ahead, a signer is asked how full it is. It must forget nothing. */
static void year_glance_ahead(unsigned i)
{
    const int64_t years_ms = 3650 * (int64_t)DAY_MS;
    const uint64_t before = year_records(i);

    world_clock_jump(t.w, i, years_ms);
    assert_int_equal(year_records(i), 0);
    world_clock_jump(t.w, i, -years_ms);
    assert_true(before > 0 && year_records(i) == before);
}

static void year_mishaps(unsigned today)
{
    const unsigned day = today % YEAR_QUARTER, quarter = today / YEAR_QUARTER;
    const int64_t wrong_ms = (quarter % 2 == 0 ? 2 : -2) * (int64_t)HOUR_MS;

    if (day == 2) {
        year_new_bearer(1000 + today);
        year_careless();
    }
    if (day == 3)
        year_glance_ahead(quarter % SIGNERS);
    if (day == 4 || day == 7)
        world_clock_jump(t.w, 1 + quarter % 2, day == 4 ? wrong_ms : -wrong_ms);
    if (day % 30 == 8) {
        world_kill(t.w, 1 + today / 30 % 2);
        world_lose_disk(t.w, 1 + today / 30 % 2);
        world_restart(t.w, 1 + today / 30 % 2);
    }
    if (day == 10)
        cut_power();
}

/* The list lasts a day, so the signers wake up twice. */
static void year_sleep_until(uint64_t at_ms)
{
    while (world_time(t.w) < at_ms) {
        for (unsigned i = 0; i < NODES; i++)
            world_pause(t.w, i);
        world_run(t.w, mk_min(at_ms - world_time(t.w), DAY_MS / 2));
        for (unsigned i = 0; i < NODES; i++)
            world_resume(t.w, i);
        world_run(t.w, 90000);
    }
}

static void test_a_year(void **state)
{
    const bool whole = getenv("YEAR_LONG") != NULL;
    struct quarter quarters[5] = {{0}};
    struct mk_b16 revoked = {{0}};

    (void)state;
    t.max_life_s = YEAR_LIFE_S;
    cut_power();
    for (unsigned day = 0; day < (whole ? 365 : 12); day++) {
        struct quarter *q = &quarters[day / YEAR_QUARTER];
        struct mk_b16 last;

        year_mishaps(day);
        year_new_bearer(day);
        q->events -= world_events(t.w);
        for (uint8_t i = 0; i < YEAR_USES; i++)
            last = year_issue(i, 0, NULL);
        q->events += world_events(t.w);
        if (day % 7 == 0) {
            revoked = last;
            revoke_ticket(&revoked);
            year_issue(YEAR_USES, 0, "was revoked");
        }
        year_sleep_until((day + 1) * (uint64_t)DAY_MS);
        assert_true(world_run_until(t.w, is_revoked, &revoked, 120000));
        q->records = mk_max(q->records, year_records(0));
        q->disk = mk_max(q->disk, world_disk_used(t.w, 0, ""));
    }
    if (!whole)
        return;
    printf("# issuer: %" PRIu64 " to %" PRIu64 " records, disk %" PRIu64 " to %" PRIu64
           " KiB, %" PRIu64 " to %" PRIu64 " events a quarter, a list of %zu bytes\n",
           quarters[1].records, quarters[3].records, quarters[1].disk >> 10, quarters[3].disk >> 10,
           quarters[1].events, quarters[3].events, t.parties[0].signer->signed_list.n);
    assert_true(quarters[3].records <= quarters[1].records + quarters[1].records / 50);
    assert_true(quarters[3].disk <= quarters[1].disk + quarters[1].disk / 4);
    assert_true(quarters[3].events <= quarters[1].events + quarters[1].events / 5);
    assert_true(10 * t.parties[0].signer->signed_list.n < MK_REVOCATIONS_BYTES_MAX);
}

static int grant_one(struct mk_registrar *r, struct mk_grant *ret, const struct mk_peer *applicant,
                     struct mk_bytes application, struct mk_arena *arena, struct mk_fault *reterr)
{
    (void)r, (void)applicant, (void)application, (void)arena, (void)reterr;
    *ret = (struct mk_grant){{{SERVED, true}}, 1, now_ms() / 1000, now_ms() / 1000 + LIFE_S};
    return 0;
}

static void granted_cb(struct mk_application *x, int status, const struct mk_granted *granted,
                       const struct mk_fault *fault)
{
    (void)x, (void)fault;
    t.poll.result.done = status == 0 && granted->tickets.n == 1;
}

static void test_a_sole_signer_grants_and_revokes_by_its_registrar(void **state)
{
    const struct mk_issuer_options o = {.root = {{'s'}}, .policy = MK_ISSUER_POLICY_DEFAULT};
    const struct mk_roster sole = {o.root, 1, .peers = {t.peers, 1}};
    struct mk_network *host = t.parties[0].network, *ann = t.parties[ANN].network;
    struct mk_registrar registrar = {grant_one};
    struct mk_application x = {granted_cb};
    struct mk_issuer_signer *signer;

    (void)state;
    mk_issuer_book_add(host->issuers, &o.root, &sole, NULL);
    mk_issuer_book_add(ann->issuers, &o.root, &sole, NULL);
    assert_int_equal(mk_issuer_signer_open(host, &signer, &o, NULL), 0);
    assert_int_equal(mk_issuer_signer_delegate(signer, &registrar, NULL), 0);
    assert_int_equal(mk_issuer_apply(ann, &x, &ROOT, MK_BYTES("", 0), 9000, NULL), MK_EINVALID);
    assert_int_equal(mk_issuer_apply(ann, &x, &o.root, MK_BYTES("", 0), 9000, NULL), 0);
    assert_true(world_run_until(t.w, mk_wait_done, &t.poll.result, 10000));
    assert_int_equal(mk_issuer_signer_revoke(signer, &t.peers[ANN], 1, NULL), 0);
    mk_signer_refresh_list(signer);
    assert_int_equal(signer->list.jti.n, 1);
    mk_issuer_signer_close(signer);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_deployment_brings_the_roster_and_earlier_lists,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_each_rule_refuses_by_name, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_false_signature_is_no_consent, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_nothing_is_signed_without_a_durable_record, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_a_revocation_outlasts_days_and_an_outage, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_under_trust_a_signer_gets_no_renewal_with_a_late_date,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_list_from_a_fast_clock_can_be_extended, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_signers_that_lost_their_list_start_no_new_one, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_a_list_too_long_to_distribute_is_not_signed, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_a_sole_signer_grants_and_revokes_by_its_registrar,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_year, set_up, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
