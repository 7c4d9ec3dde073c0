/* test_history.c - a log that outgrows memory: the rules on twins, the files in the simulator. */
#include "sim_committee.h"
#include "small.h"
#include "twins.h"
#include "unit.h"

#include "chronicle/audit.h"
#include "chronicle/batch.h"
#include "chronicle/history.h"
#include "node/node.h"
#include "state/state.h"

#include <inttypes.h>
#include <mosaik/files.h>

#define EVERY 100u
#define IN_FLIGHT 64u

static const char coalition[] = "schema_version = 1\ninstance_name = 'x'\n[chronicle]\n"
                                "instance = 'x'\nacl = []\nanchor = 'file'\nanchor_every = 100\n";

static struct chronicle_command entry_of(const struct coa_example *x, const struct mk_key *author,
                                         uint64_t nonce, size_t bytes)
{
    static const uint8_t zeros[CHRONICLE_PAYLOAD_MAX];
    struct chronicle_command c = {.u.append = {{chronicle_kind_Other, .u.other = {MK_STR("t")}},
                                               .payload = {zeros, bytes},
                                               .author_nonce = nonce}};

    chronicle_draft_sign(&c.u.append, &x->start.deployment, author);
    return c;
}

static struct chronicle_command fresh_at(const struct coa_example *x, struct chronicle_command c,
                                         const struct mk_key *signer, uint64_t size)
{
    char text[24];
    int n = snprintf(text, sizeof text, "%" PRIu64, size);

    return chronicle_fresh_command(&c.u.append, MK_BYTES(text, (size_t)n), &x->start.deployment,
                                   signer);
}

static struct chronicle_machine *machine_of(struct mk_machine *m)
{
    return mk_container_of(m, struct chronicle_machine, machine);
}

/* --- rules ------------------------------------------------------------------------------------ */

static int tight_machine(struct mk_machine **ret, const struct coa_start *s,
                         struct mk_fault *reterr)
{
    const struct chronicle_limits limits = {1, 40u << 10, 8, 80u << 10};

    return chronicle_machine_new_within(ret, s, &limits, reterr);
}

static struct twins *tight_twins(void)
{
    static struct coa_service tight;

    tight = chronicle_service;
    tight.machine = tight_machine;
    return twins_open_unrevised(&tight, coalition);
}

static const struct chronicle_log *log_of(const struct twins *t)
{
    return &machine_of(mk_state_machine(t->restored))->log;
}

/** rule NULL: it is accepted. */
static void assert_judged(struct twins *t, const struct mk_key *sender, struct chronicle_command c,
                          const char *rule)
{
    assert_int_equal(twins_send(t, sender, &chronicle_command_type, &c) == 0, rule == NULL);
    if (rule != NULL)
        assert_non_null(memmem(t->outcome.rule.p, t->outcome.rule.n, rule, strlen(rule)));
}

static void append(struct twins *t, const struct mk_key *author, size_t bytes, const char *rule)
{
    struct chronicle_command c = entry_of(&t->example, author, log_of(t)->size, bytes);

    if (mk_state_machine(t->plain)->revision > 0 &&
        chronicle_nonces_may_lack(&log_of(t)->nonces, &author->peer))
        c = fresh_at(&t->example, c, author, log_of(t)->size);
    assert_judged(t, author, c, rule);
}

/** A stranger brings the report that `signer` has signed in the name of `member`. */
static void report_as(struct twins *t, const struct mk_key *member, const struct mk_key *signer,
                      uint64_t bundles, const char *rule)
{
    struct chronicle_command c = {chronicle_command_Stored, .u.stored = {member->peer, bundles}};
    const struct chronicle_log *l = log_of(t);
    struct mk_buf message = {0};

    mk_buf_put_str(&message, "chronicle.stored.v1");
    mk_buf_put(&message, l->module.b, sizeof l->module.b);
    mk_buf_put_u64le(&message, bundles);
    if (bundles > 0 && bundles <= l->size / TLOG_WIDTH)
        mk_buf_put(&message, chronicle_log_bundle_root(l, bundles - 1), sizeof(struct mk_b32));
    mk_sign(signer, mk_buf_bytes(&message), &c.u.stored.signature);
    mk_buf_done(&message);
    assert_judged(t, &t->stranger, c, rule);
}

static void report(struct twins *t, const struct mk_key *member, uint64_t bundles, const char *rule)
{
    report_as(t, member, member, bundles, rule);
}

static void cosign_all(struct twins *t)
{
    const struct chronicle_machine *m = machine_of(mk_state_machine(t->plain));

    for (unsigned i = 0; m->pending.epoch != 0; i = (i + 1) % TWINS_MEMBERS) {
        struct chronicle_command c = {chronicle_command_Cosign,
                                      .u.cosign = {t->members[i].peer, m->pending.size}};
        struct mk_buf message = {0};

        tlog_cosignature_message(&message, 0, MK_BYTES("", 0));
        chronicle_checkpoint_put(&message, &m->log, m->pending.size, NULL, 0);
        mk_sign(&t->members[i], mk_buf_bytes(&message), &c.u.cosign.signature);
        mk_buf_done(&message);
        assert_judged(t, &t->members[i], c, NULL);
    }
}

static void test_a_full_segment_goes_on_and_drops_what_is_stored(void **state)
{
    struct twins *t = tight_twins();

    (void)state;
    while (log_of(t)->bytes < 80u << 10) /* twice the backlog */
        append(t, &t->stranger, 1400, NULL);
    append(t, &t->operator_, 0, "segment is full");
    report(t, &t->members[0], 0, "");
    twins_revise(t);
    while (log_of(t)->size < 150)
        append(t, &t->stranger, 0, NULL);
    while (log_of(t)->size <= TLOG_WIDTH)
        append(t, &t->members[0], 0, NULL);
    report(t, &t->stranger, 1, "signature");
    report_as(t, &t->members[1], &t->members[0], 1, "signature");
    report(t, &t->members[0], 2, "fewer");
    report(t, &t->members[0], 1, NULL);
    report(t, &t->members[0], 0, NULL); /* an old one takes nothing back */
    cosign_all(t);
    assert_int_equal(log_of(t)->dropped, 0); /* it waits for a majority */
    report(t, &t->members[2], 1, NULL);
    assert_int_equal(log_of(t)->dropped, 1);
    assert_in_range(machine_of(mk_state_machine(t->restored))->window.counted, 100, 200);
    append(t, &t->stranger, 0, NULL);
    cosign_all(t);
    assert_true(twins_close(t));
}

/* The nonces reach further back than the entries, and members' files must not decide a rule. */
static void test_an_envelope_that_has_left_the_state_is_not_opened(void **state)
{
    struct twins *t = twins_open(chronicle_small_service(), coalition);
    const struct chronicle_command single = entry_of(&t->example, &t->members[0], 1, 0);
    const struct chronicle_item item = {single.u.append.kind, .author_nonce = 1};
    const struct chronicle_command batch =
        chronicle_batch_command(&item, 1, 0, &t->example.start.deployment, &t->members[0]);
    struct chronicle_item others[CHRONICLE_BATCH_MAX];

    (void)state;
    assert_judged(t, &t->stranger, batch, NULL);
    assert_judged(t, &t->stranger, batch, "author_nonce:");
    while (log_of(t)->size < TLOG_WIDTH + CHRONICLE_BATCH_MAX) {
        for (size_t i = 0; i < MK_COUNT(others); i++)
            others[i] = (struct chronicle_item){item.kind, .author_nonce = log_of(t)->size + i};
        assert_judged(t, &t->stranger,
                      chronicle_batch_command(others, MK_COUNT(others), 0,
                                              &t->example.start.deployment, &t->stranger),
                      NULL);
    }
    cosign_all(t);
    report(t, &t->members[0], 1, NULL);
    report(t, &t->members[1], 1, NULL);
    assert_int_equal(log_of(t)->dropped, 1);
    assert_judged(t, &t->stranger, batch, "envelope: entry 1 ");
    assert_judged(t, &t->stranger, single, "envelope: entry 1 ");
    assert_true(twins_close(t));
}

static void test_while_nothing_is_stored_no_author_takes_all_the_room(void **state)
{
    struct twins *t = tight_twins();

    (void)state;
    twins_revise(t);
    for (unsigned i = 0; i < 28; i++)
        append(t, &t->stranger, 1010, NULL);
    append(t, &t->stranger, 1000, "its share");
    append(t, &t->members[0], 7000, NULL);
    append(t, &t->members[1], 1000, "full");
    append(t, &t->operator_, 1000, NULL);
    assert_true(twins_close(t));
}

static void test_nobody_replays_an_entry_whose_nonce_is_forgotten(void **state)
{
    struct twins *t = tight_twins();
    const struct coa_example *x = &t->example;
    const struct chronicle_command old = entry_of(x, &t->stranger, 1, 0);

    (void)state;
    twins_revise(t);
    append(t, &t->operator_, 0, NULL);
    while (log_of(t)->size < 8 * CHRONICLE_GENERATIONS)
        append(t, &t->stranger, 0, NULL);
    assert_judged(t, &t->stranger, old, "in entry 2");
    assert_judged(t, &t->members[0], entry_of(x, &t->stranger, 1000, 0), NULL);
    assert_judged(t, &t->stranger, entry_of(x, &t->operator_, 0, 0), "in entry 1");
    assert_judged(t, &t->stranger, entry_of(x, &t->operator_, 1000, 0), NULL);
    assert_judged(t, &t->stranger, entry_of(x, &t->stranger, 8, 0), "in entry 9");
    assert_judged(t, &t->members[0], old, "replay");
    assert_judged(t, &t->stranger, old, "replay");
    assert_judged(t, &t->members[0], fresh_at(x, old, &t->members[0], 66), "signature");
    assert_judged(t, &t->members[0], fresh_at(x, old, &t->stranger, 7), "size:");
    assert_judged(t, &t->members[0], fresh_at(x, old, &t->stranger, 67), "size:");
    assert_judged(t, &t->members[0], fresh_at(x, old, &t->stranger, 66), NULL);
    while (chronicle_nonces_first(&log_of(t)->nonces) <= 66) {
        assert_judged(t, &t->members[0], fresh_at(x, old, &t->stranger, 66), "in entry 67");
        append(t, &t->operator_, 0, NULL);
    }
    assert_judged(t, &t->members[0], fresh_at(x, old, &t->stranger, 66), "size:");
    assert_true(twins_close(t));
}

/* --- the simulated world ---------------------------------------------------------------------- */

static struct sim_committee *committee_open(const struct coa_service *service, uint64_t seed)
{
    return sim_committee_open(
        world_new(seed),
        &(struct sim_committee_options){service, coalition, "archive = 'kept'\npath = 'anchored'"});
}

static void committee_close(struct sim_committee *c)
{
    world_free(c->w);
    sim_committee_free(c);
}

static struct chronicle_machine *member(struct sim_committee *c, unsigned i)
{
    return machine_of(sim_committee_host(c, i)->machine);
}

/** Appends the entries with the nonces `from` to `to` - 1. */
static void committee_fill(struct sim_committee *c, unsigned from, unsigned to, size_t bytes)
{
    int status[IN_FLIGHT] = {0};

    for (unsigned i = from; i < to; i++) {
        struct chronicle_command command = entry_of(&c->example, &c->client, i, bytes);

        if (i >= SMALL_SPAN * CHRONICLE_GENERATIONS)
            command = fresh_at(&c->example, command, &c->client, mk_max(from, i - i % IN_FLIGHT));
        if (i + 1 < to && (i + 1) % IN_FLIGHT != 0) {
            sim_committee_post(c, &chronicle_command_type, &command, &status[i % IN_FLIGHT]);
            continue;
        }
        assert_int_equal(sim_committee_send(c, &chronicle_command_type, &command), 0);
        for (unsigned k = 0; k < IN_FLIGHT; k++)
            assert_int_equal(status[k], 0);
    }
}

static int history_status(struct sim_committee *c, unsigned i)
{
    struct chronicle_log *l = &member(c, i)->log;
    struct chronicle_pager *own = l->pager;
    int rv = chronicle_history_check(&member(c, i)->machine, world_node(c->w, i), NULL);

    l->pager = own;
    return rv;
}

static uint64_t missing_bundles(struct sim_committee *c, unsigned i)
{
    const struct mk_driver *d = sim_committee_host(c, i)->driver;
    struct mk_caps caps = {.n = 0};

    d->ops->caps(d, &caps);
    return caps.v[0].used;
}

static struct chronicle_trust trust_of(struct sim_committee *c)
{
    struct chronicle_trust t;

    assert_int_equal(
        chronicle_trust_open(&t, &c->example.coalition, MK_BYTES("", 0), &c->example.arena, NULL),
        0);
    t.first = c->reference.roster;
    return t;
}

static struct chronicle_source archive_of(struct sim_committee *c, unsigned i)
{
    return chronicle_source_at(
        world_node(c->w, i),
        mk_files_join(&c->example.arena, "kept", mk_str_of(MK_HEX(&c->example.start.deployment))),
        0);
}

/** A member has all its files, and its archive agrees with its anchors and another's archive. */
static void assert_whole(struct sim_committee *c, unsigned i, uint64_t appended)
{
    const uint64_t size = 1 + appended; /* after the publication */
    const struct chronicle_trust trust = trust_of(c);
    const struct chronicle_source own = archive_of(c, i);
    const struct chronicle_witness witnesses[] = {
        {CHRONICLE_ANCHORS, chronicle_source_at(own.loop, "anchored", 0)},
        {CHRONICLE_ARCHIVE, archive_of(c, (i + 1) % c->members)}};
    struct chronicle_report r;
    struct mk_fault fault;

    assert_int_equal(history_status(c, i), 0);
    assert_int_equal(missing_bundles(c, i), 0);
    if (chronicle_verify(&trust, &own, &r, witnesses, 2, &c->example.arena, &fault) != 0)
        fail_msg("%s", fault.text);
    assert_string_equal(r.verdict.p, "ok");
    assert_int_equal(r.size, size);
    assert_int_equal(r.anchors, size / EVERY);
}

static void test_the_log_goes_on_through_faults_in_level_memory(void **state)
{
    enum { STEP = 300 };
    struct sim_committee *c = committee_open(chronicle_small_service(), 1);

    (void)state;
    for (unsigned fault = 0; fault < SIM_FAULTS; fault++) {
        committee_fill(c, fault * STEP, (fault + 1) * STEP, 0);
        world_run(c->w, world_chaos(c->w, 30));
        sim_committee_strike(c, fault);
        world_run(c->w, 3000);
        sim_committee_recover(c);
        world_run(c->w, 3000);
        assert_in_range(member(c, 0)->log.resident_bytes, 1, 64u << 10);
    }
    world_run(c->w, 60000);
    for (unsigned i = 0; i < c->members; i++)
        assert_whole(c, i, SIM_FAULTS * STEP);
    committee_close(c);
}

static void test_members_that_were_away_or_wiped_fetch_what_they_lack(void **state)
{
    enum { SIZE = 700 };
    struct sim_committee *c = committee_open(chronicle_small_service(), 2);

    (void)state;
    world_crash(c->w, 0);
    committee_fill(c, 0, SIZE, 2500); /* a bundle takes more than one round of pieces */
    world_run(c->w, 3000);
    assert_int_equal(member(c, 1)->log.dropped, 2);
    sim_committee_recover(c);
    for (unsigned i = 1; i <= c->members; i++) {
        world_run(c->w, 60000);
        assert_whole(c, i - 1, SIZE);
        world_crash(c->w, i % c->members);
        world_lose_disk(c->w, i % c->members);
        sim_committee_recover(c);
    }
    committee_close(c);
}

static void test_a_damaged_file_is_not_served_and_a_lost_one_is_reported(void **state)
{
    enum { SIZE = 900 };
    struct sim_committee *c = committee_open(chronicle_small_service(), 3);
    char first[CHRONICLE_HISTORY_PATH_MAX], second[CHRONICLE_HISTORY_PATH_MAX];
    struct mk_buf scratch = {0}, saved = {0};

    (void)state;
    committee_fill(c, 0, SIZE, 0);
    world_run(c->w, 10000);
    chronicle_history_path(&member(c, 0)->log, 0, first);
    chronicle_history_path(&member(c, 0)->log, 1, second);
    world_disk_rot(c->w, 0, second, 1000);
    chronicle_pager_done(member(c, 0)->log.pager);
    assert_int_equal(chronicle_machine_file(member(c, 0), MK_STR("tile/entries/001"), &scratch).n,
                     0);
    world_run(c->w, 10000);
    assert_whole(c, 0, SIZE);

    assert_int_equal(world_disk_read(c->w, 1, first, &saved), 0);
    for (unsigned i = 0; i < c->members; i++) {
        world_disk_remove(c->w, i, first);
        chronicle_pager_done(member(c, i)->log.pager);
        world_disk_remove(
            c->w, i,
            mk_files_join(&c->example.arena, archive_of(c, i).name, MK_STR("tile/entries/000")));
        assert_int_equal(chronicle_log_load(&member(c, i)->log, 0, NULL), MK_ENOTFOUND);
    }
    committee_fill(c, SIZE, SIZE + TLOG_WIDTH, 0);
    world_run(c->w, 10000);
    assert_int_equal(member(c, 0)->log.dropped, 4);
    assert_int_not_equal(missing_bundles(c, 0), 0);
    assert_int_equal(history_status(c, 0), MK_ENOTFOUND);
    assert_int_equal(mk_files_write(world_node(c->w, 1), first, 0, mk_buf_bytes(&saved), NULL), 0);
    world_run(c->w, 120000);
    for (unsigned i = 0; i < c->members; i++)
        assert_true(history_status(c, i) == 0 && missing_bundles(c, i) == 0);
    mk_buf_done(&saved);
    committee_close(c);
}

static void test_a_client_whose_nonces_are_forgotten_goes_on(void **state)
{
    enum { SIZE = SMALL_SPAN * CHRONICLE_GENERATIONS + 1 };
    struct sim_committee *c = committee_open(chronicle_small_service(), 5);
    const struct chronicle_command next = entry_of(&c->example, &c->client, SIZE, 0);
    const struct chronicle_item item = {next.u.append.kind, .author_nonce = SIZE + 1};
    uint64_t seq = 0;

    (void)state;
    committee_fill(c, 0, SIZE, 0);
    assert_int_equal(sim_committee_send(c, &chronicle_command_type, &next), MK_EREFUSED);
    assert_int_equal(chronicle_append_wait(c->bond, &seq, &next.u.append, 10000, NULL), 0);
    assert_int_equal(seq, SIZE + 2);
    assert_int_equal(chronicle_append_batch_wait(c->bond, &seq, &item, 1,
                                                 &c->example.start.deployment, &c->client, 10000,
                                                 NULL),
                     0);
    assert_int_equal(seq, SIZE + 3);
    committee_close(c);
}

static bool is_caught_up(struct sim_committee *c, unsigned i)
{
    const struct mk_driver *d = sim_committee_host(c, i)->driver;
    struct mk_buf json = {0};
    bool is;

    d->ops->status(d, &json);
    is = memmem(json.p, json.n, "not_caught_up", strlen("not_caught_up")) == NULL;
    mk_buf_done(&json);
    return is;
}

static void test_a_backlog_drains_and_a_refilled_member_says_what_it_lacks(void **state)
{
    enum { SIZE = 900 }; /* the last 132 entries are more than a snapshot's reader keeps */
    struct sim_committee *c = committee_open(chronicle_small_service(), 4);
    struct mk_group_status status;

    (void)state;
    for (unsigned i = 0; i < c->members; i++)
        world_disk_fail(c->w, i, "history", MK_ENOSPACE, UINT16_MAX);
    committee_fill(c, 0, SIZE, 6000);
    world_run(c->w, 3000);
    assert_int_equal(member(c, 0)->log.dropped, 0);
    for (unsigned i = 0; i < c->members; i++)
        world_disk_fail(c->w, i, NULL, 0, 0);
    world_run(c->w, 60000);
    assert_int_equal(member(c, 0)->log.dropped, SIZE / TLOG_WIDTH);
    for (unsigned i = 0; i < c->members; i++)
        mk_group_snapshot(sim_committee_host(c, i)->group);
    world_run(c->w, 3000);
    world_crash(c->w, 0);
    world_lose_disk(c->w, 0);
    world_disk_fail(c->w, 0, "history", MK_ENOSPACE, UINT16_MAX);
    sim_committee_recover(c);
    mk_group_glance(sim_committee_host(c, 0)->group, &status);
    assert_true(status.snapshot > 0 && member(c, 0)->log.size == 1 + SIZE);
    assert_true(!is_caught_up(c, 0) && is_caught_up(c, 1));
    world_disk_fail(c->w, 0, NULL, 0, 0);
    world_run(c->w, 60000);
    assert_true(is_caught_up(c, 0));
    assert_whole(c, 0, SIZE);
    committee_close(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_full_segment_goes_on_and_drops_what_is_stored),
        cmocka_unit_test(test_an_envelope_that_has_left_the_state_is_not_opened),
        cmocka_unit_test(test_while_nothing_is_stored_no_author_takes_all_the_room),
        cmocka_unit_test(test_nobody_replays_an_entry_whose_nonce_is_forgotten),
        cmocka_unit_test(test_the_log_goes_on_through_faults_in_level_memory),
        cmocka_unit_test(test_members_that_were_away_or_wiped_fetch_what_they_lack),
        cmocka_unit_test(test_a_damaged_file_is_not_served_and_a_lost_one_is_reported),
        cmocka_unit_test(test_a_client_whose_nonces_are_forgotten_goes_on),
        cmocka_unit_test(test_a_backlog_drains_and_a_refilled_member_says_what_it_lacks),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
