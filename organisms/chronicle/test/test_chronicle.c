/* test_chronicle.c - the machine's rules on twins, and whole members in the simulated world. */
#include "sim_committee.h"
#include "twins.h"
#include "unit.h"

#include "chronicle/audit.h"
#include "chronicle/member.h"
#include "node/node.h"

#include <mosaik/files.h>

#define EVERY 3u
#define EACH_FAULT 4u /* entries */

extern const struct coa_service chronicle_service;
static const char coalition[] = "schema_version = 1\ninstance_name = 'x'\n[chronicle]\n"
                                "instance = 'x'\nacl = []\nanchor = 'file'\nanchor_every = 3\n";

static struct chronicle_command entry_of(const struct coa_example *x, const struct mk_key *author,
                                         uint64_t nonce)
{
    struct chronicle_command c = {
        .u.append = {{chronicle_kind_Other, .u.other = {MK_STR("t")}}, .author_nonce = nonce}};

    chronicle_draft_sign(&c.u.append, &x->start.deployment, author);
    return c;
}

/* --- rules ------------------------------------------------------------------------------------ */

/** rule NULL: it is accepted. */
static void assert_judged(struct twins *t, struct chronicle_command c, const char *rule)
{
    assert_int_equal(twins_send(t, &t->stranger, &chronicle_command_type, &c) == 0, rule == NULL);
    if (rule != NULL)
        assert_non_null(memmem(t->outcome.rule.p, t->outcome.rule.n, rule, strlen(rule)));
}

static void test_any_author_appends_what_it_signed_once(void **state)
{
    struct twins *t = twins_open(&chronicle_service, coalition);
    struct chronicle_command c = entry_of(&t->example, &t->stranger, 100);
    const struct mk_id *module = &t->example.start.deployment;

    (void)state;
    for (unsigned i = 0; i < 40; i++)
        assert_judged(t, entry_of(&t->example, &t->members[i % 2], i / 2), NULL);
    for (unsigned i = 0; i < 40; i++) {
        char rule[32];

        snprintf(rule, sizeof rule, "in entry %u", i + 1);
        assert_judged(t, entry_of(&t->example, &t->members[i % 2], i / 2), rule);
    }
    chronicle_draft_sign(&c.u.append, &MK_UNIVERSE, &t->stranger);
    assert_judged(t, c, "author_signature");
    c.u.append.kind.tag = chronicle_kind_CoalitionRetired;
    chronicle_draft_sign(&c.u.append, module, &t->stranger);
    assert_judged(t, c, "payload");
    c.u.append.payload = MK_BYTES("\0", 1);
    chronicle_draft_sign(&c.u.append, module, &t->stranger);
    assert_judged(t, c, NULL);
    assert_int_equal(mk_surface_index(twins_surfaces(t), 0), 41);
    assert_true(twins_close(t));
}

static struct chronicle_command cosignature_of(const struct twins *t, const struct mk_key *key)
{
    struct chronicle_command c = {chronicle_command_Cosign, .u.cosign = {key->peer, 0, 7}};
    struct mk_buf message = {0};

    mk_buf_put_str(&message, "cosignature/v1\ntime 7\n");
    chronicle_checkpoint_put(&message, &(struct chronicle_log){t->example.start.deployment}, 0,
                             NULL, 0);
    mk_sign(key, mk_buf_bytes(&message), &c.u.cosign.signature);
    mk_buf_done(&message);
    return c;
}

static void test_only_a_majority_publishes_a_checkpoint(void **state)
{
    struct twins *t = twins_open(&chronicle_service, coalition);
    struct chronicle_command wrong = cosignature_of(t, &t->members[1]);
    struct mk_buf query = {0}, answer = {0};

    (void)state;
    mk_encode(&query, &chronicle_query_type, &(struct chronicle_query){MK_STR("checkpoint")});
    assert_judged(t, cosignature_of(t, &t->members[0]), NULL);
    assert_judged(t, cosignature_of(t, &t->members[0]), NULL);
    assert_judged(t, cosignature_of(t, &t->stranger), "signature");
    wrong.u.cosign.unix_s++;
    assert_judged(t, wrong, "signature");
    wrong.u.cosign.size++;
    assert_judged(t, wrong, "size");
    assert_true(twins_query(t, mk_buf_bytes(&query), &answer) == 0 && answer.n == 0);
    assert_judged(t, cosignature_of(t, &t->members[1]), NULL);
    assert_true(twins_query(t, mk_buf_bytes(&query), &answer) == 0 && answer.n > 0);
    mk_buf_done(&query);
    mk_buf_done(&answer);
    assert_true(twins_close(t));
}

static void test_a_member_s_operator_speaks_for_that_member_alone(void **state)
{
    const struct coa_organism_ref member = {.stable_id = {{1}}};
    const struct coa_notes notes = {{true, {{2}}}};
    const struct coa_coalition_file f = {.config.organisms = {&member, 1}, .organisms = &notes};
    uint8_t payload[sizeof(struct mk_id) + 2] = {1};
    struct chronicle_entry e = {.kind.tag = chronicle_kind_MemberRotated,
                                .payload = {payload, sizeof payload},
                                .author = {{2}}};

    (void)state;
    assert_true(chronicle_is_authoritative(&e, &f));
    e.kind.tag = chronicle_kind_MemberRemoved;
    assert_false(chronicle_is_authoritative(&e, &f));
    e.kind.tag = chronicle_kind_MemberRotated;
    payload[0]++;
    assert_false(chronicle_is_authoritative(&e, &f));
}

/* --- the simulated world ---------------------------------------------------------------------- */

static struct sim_committee *committee_open(uint64_t seed)
{
    return sim_committee_open(
        world_new(seed), &(struct sim_committee_options){&chronicle_service, coalition,
                                                         "archive = 'kept'\npath = 'anchored'"});
}

static void committee_close(struct sim_committee *c)
{
    world_free(c->w);
    sim_committee_free(c);
}

static int committee_append(struct sim_committee *c, uint64_t nonce)
{
    struct chronicle_command command = entry_of(&c->example, &c->client, nonce);

    return sim_committee_send(c, &chronicle_command_type, &command);
}

/** Each member's archive has so many entries, and agrees with its anchors and the next archive. */
static void assert_archives_hold(struct sim_committee *c, uint64_t size)
{
    struct chronicle_trust trust;
    struct mk_arena a = {0};
    const char *folder;
    char hex[MK_ID_HEX];

    assert_int_equal(chronicle_trust_open(&trust, &c->example.coalition, MK_BYTES("", 0), &a, NULL),
                     0);
    trust.first = c->reference.roster;
    folder = mk_files_join(&a, "kept", mk_str_of(mk_id_hex(&trust.module, hex)));
    for (unsigned i = 0; i < c->members; i++) {
        struct chronicle_source own = chronicle_source_at(world_node(c->w, i), folder, 0);
        const struct chronicle_witness witnesses[] = {
            {CHRONICLE_ANCHORS, chronicle_source_at(own.loop, "anchored", 0)},
            {CHRONICLE_ARCHIVE,
             chronicle_source_at(world_node(c->w, (i + 1) % c->members), folder, 0)}};
        struct chronicle_report r;
        struct mk_fault fault;

        if (chronicle_verify(&trust, &own, &r, witnesses, 2, &a, &fault) != 0)
            fail_msg("%s", fault.text);
        assert_int_equal(r.findings.n, 0);
        assert_int_equal(r.size, size);
        assert_int_equal(r.anchors, size / EVERY);
    }
    mk_arena_done(&a);
}

static void live_through_faults(uint64_t seed)
{
    struct sim_committee *c = committee_open(seed);
    int status[SIM_FAULTS * EACH_FAULT];
    unsigned sent = 0;

    for (unsigned fault = 0; fault < SIM_FAULTS; fault++) {
        for (unsigned i = 0; i < EACH_FAULT; i++, sent++) {
            struct chronicle_command command = entry_of(&c->example, &c->client, sent);

            sim_committee_post(c, &chronicle_command_type, &command, &status[sent]);
            world_run(c->w, world_chaos(c->w, i == 0 ? 1200 : 4));
        }
        sim_committee_strike(c, fault);
        world_run(c->w, 3000);
        sim_committee_recover(c);
    }
    for (unsigned i = 0; i < sent; i++) { /* what was acknowledged is there, so it is refused */
        int again = committee_append(c, i);

        assert_true(again == MK_EREFUSED || (again == 0 && status[i] != 0));
    }
    world_run(c->w, 10000);
    assert_archives_hold(c, 1 + sent); /* the first is the publication */
    committee_close(c);
}

static void test_kills_and_partitions_lose_no_entry_and_no_anchor(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= (getenv("TEST_LONG") != NULL ? 100u : 3u); seed++)
        live_through_faults(seed);
}

static void test_failed_writes_are_reported_and_made_up_for(void **state)
{
    struct sim_committee *c = committee_open(1);
    struct mk_buf json = {0};

    (void)state;
    world_disk_fail(c->w, 0, "anchored", MK_ENOSPACE, UINT16_MAX);
    world_disk_fail(c->w, 1, "tile/0", MK_EIO, 3);
    for (unsigned i = 0; i < 10; i++)
        assert_int_equal(committee_append(c, i), 0);
    world_run(c->w, 3000);
    mk_node_status(sim_committee_host(c, 0)->of, &json);
    mk_buf_put_u8(&json, 0);
    assert_non_null(strstr((char *)json.p, "\"anchored\":0,\"anchoring_error\":"));
    world_disk_fail(c->w, 0, NULL, 0, 0);
    world_run(c->w, 10000);
    assert_archives_hold(c, 1 + 10);
    mk_buf_done(&json);
    committee_close(c);
}

static void test_an_entry_after_a_quiet_time_is_not_backdated(void **state)
{
    struct sim_committee *c = committee_open(1);
    struct chronicle_entry e;
    struct mk_bytes item;

    (void)state;
    world_run(c->w, 60000);
    assert_int_equal(committee_append(c, 0), 0);
    assert_int_equal(mk_stream_get(sim_committee_surfaces(c), 0, 2, &item), 0);
    assert_int_equal(mk_decode(&e, &chronicle_entry_type, item, NULL, NULL), 0);
    assert_in_range(mk_wall_ms(world_node(c->w, 0)) - e.unix_ms, 0, 6000);
    committee_close(c);
}

/* Replay verifies every signature again, which takes seconds; the links must live meanwhile. */
static void test_a_long_log_is_replayed_over_several_turns(void **state)
{
    enum { LOGGED = 3000, IN_FLIGHT = 250 };
    const struct chronicle_command cheap = {chronicle_command_Cosign, .u.cosign.size = 1};
    struct sim_committee *c = committee_open(1);
    struct mk_group_status seen = {0};
    int status;

    (void)state;
    for (unsigned i = 1; i <= LOGGED; i++) {
        sim_committee_post(c, &chronicle_command_type, &cheap, &status);
        if (i % IN_FLIGHT == 0)
            sim_committee_recover(c);
    }
    sim_committee_strike(c, SIM_KILL_ALL);
    for (unsigned i = 0; i < c->members; i++)
        world_restart(c->w, i);
    while (seen.applied < IN_FLIGHT && world_step(c->w))
        mk_group_glance(sim_committee_host(c, 0)->group, &seen);
    assert_in_range(seen.applied, IN_FLIGHT, LOGGED - 1);
    assert_int_equal(committee_append(c, 0), 0);
    sim_committee_recover(c);
    committee_close(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_any_author_appends_what_it_signed_once),
        cmocka_unit_test(test_only_a_majority_publishes_a_checkpoint),
        cmocka_unit_test(test_a_member_s_operator_speaks_for_that_member_alone),
        cmocka_unit_test(test_kills_and_partitions_lose_no_entry_and_no_anchor),
        cmocka_unit_test(test_failed_writes_are_reported_and_made_up_for),
        cmocka_unit_test(test_an_entry_after_a_quiet_time_is_not_backdated),
        cmocka_unit_test(test_a_long_log_is_replayed_over_several_turns),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
