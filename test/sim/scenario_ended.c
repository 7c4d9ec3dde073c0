/* What a member does when it learns that its epoch has ended, case by case. scenario_epochs.c mixes
 * the cases at random. */
#include "epochs_bed.h"

#include "collections/certificate.h"
#include "group/group_int.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define LISTENS_MS 6500u

static bool says(struct epochs *t, unsigned i, const char *part)
{
    struct mk_group_status s;

    cluster_status(t->c, i, &s);
    return strstr(s.why, part) != NULL;
}

static uint64_t signatures(struct epochs *t, unsigned i)
{
    return cluster_group(t->c, i)->heads.n_signed;
}

static void finish(struct epochs *t)
{
    epochs_until_recovered(t, t->rosters[t->epoch]);
    assert_int_equal(cluster_set(t->c, "last", "1", 10000), 0);
    assert_true(cluster_until_equal(t->c, 10000));
    cluster_check_durable(t->c);
    epochs_close(t);
}

/* Member 0 founded alone, and is down. The others dial it as seldom as they ever do. */
static void lose_founder(struct epochs *t, uint64_t seed, unsigned roster, enum mk_trust_rule takes)
{
    epochs_open(t, (struct cluster_options){.seed = seed, .n = 1, .spares = 3});
    epochs_change(t, roster, takes);
    assert_int_equal(cluster_set(t->c, "later", "1", 10000), 0);
    world_crash(t->c->w, 0);
    world_run(t->c->w, 20000);
}

static void test_a_restored_founder_listens_and_rejoins(void **state)
{
    (void)state;
    for (unsigned seed = 1; seed <= 6; seed++) {
        struct epochs t;

        lose_founder(&t, seed, 0xf, seed % 2 == 0 ? MK_TRUST_MAJORITY : MK_TRUST_ALL);
        epochs_restore(&t, 0, 1, /* marked= */ true);
        assert_true(says(&t, 0, "listens for 7 s"));
        assert_int_not_equal(cluster_command(t.c, 0, "set lost 1", 100), 0);
        epochs_until_informed(&t, MEMBER(0));
        assert_true(cluster_warns(t.c, 0, "set aside in diverged/"));
        epochs_until_recovered(&t, 0xf);
        assert_true(epochs_check_history(&t) > 0);
        finish(&t);
    }
}

static void test_without_later_members_it_goes_on_and_listens_once(void **state)
{
    struct epochs t;

    (void)state;
    epochs_open(&t, (struct cluster_options){.seed = 1, .n = 1});
    world_crash(t.c->w, 0);
    epochs_restore(&t, 0, 1, /* marked= */ true);
    world_run(t.c->w, LISTENS_MS - 500);
    world_crash(t.c->w, 0); /* the wait begins again */
    world_restart(t.c->w, 0);
    world_run(t.c->w, LISTENS_MS - 500);
    assert_true(says(&t, 0, "listens") && signatures(&t, 0) == 0);
    assert_int_equal(cluster_set(t.c, "k", "1", 1000), 0);
    world_crash(t.c->w, 0);
    world_restart(t.c->w, 0);
    assert_int_equal(cluster_set(t.c, "k", "2", 1000), 0);
    assert_int_equal(epochs_set_aside(&t, 0), 0);
    finish(&t);
}

static void test_a_removed_founder_says_so_and_never_founds_again(void **state)
{
    struct epochs t;

    (void)state;
    lose_founder(&t, 2, 0xe, MK_TRUST_ALL);
    epochs_restore(&t, 0, 1, /* marked= */ true);
    epochs_until_recovered(&t, MEMBER(0));
    assert_true(cluster_warns(t.c, 0, "it is not on the roster"));
    world_isolate(t.c->w, 0);
    world_crash(t.c->w, 0);
    world_restart(t.c->w, 0);
    assert_int_not_equal(cluster_command(t.c, 0, "set lost 1", 20000), 0);
    assert_true(says(&t, 0, "not on the roster of epoch 2") && signatures(&t, 0) == 0);
    world_heal(t.c->w);
    epochs_change(&t, 0xf, MK_TRUST_ALL);
    finish(&t);
}

/* The founder's disk goes back unnoticed, and it acknowledges a write while it is cut off. */
static void diverge(struct epochs *t)
{
    lose_founder(t, 3, 0xf, MK_TRUST_MAJORITY);
    t->may_fork = true;
    world_isolate(t->c->w, 0);
    epochs_restore(t, 0, 1, /* marked= */ false);
    assert_int_equal(cluster_command(t->c, 0, "set only-here 1", 5000), 0);
}

static bool holds_bytes(const struct mk_buf *file, const char *text)
{
    for (size_t at = 0; at + strlen(text) <= file->n; at++)
        if (memcmp(file->p + at, text, strlen(text)) == 0)
            return true;
    return false;
}

static void test_a_diverged_log_is_kept(void **state)
{
    struct mk_buf file = {0};
    struct epochs t;
    char path[96];

    (void)state;
    diverge(&t);
    world_heal(t.c->w);
    epochs_until_recovered(&t, 0xf);
    assert_string_equal(cluster_value(t.c, 0, "only-here"), "");
    world_crash(t.c->w, 0);
    (void)snprintf(path, sizeof path, "diverged/%.16s-1/log/000001.seg", MK_HEX(&t.c->deployment));
    assert_int_equal(world_disk_read(t.c->w, 0, path, &file), 0);
    assert_true(holds_bytes(&file, "set only-here 1"));
    mk_buf_done(&file);
    world_restart(t.c->w, 0);
    finish(&t);
}

/* It must neither delete the log nor forget, in a restart, that the epoch has ended. */
static void test_without_room_for_the_log_it_stops(void **state)
{
    struct epochs t;

    (void)state;
    diverge(&t);
    t.may_fail = true;
    world_disk_fail(t.c->w, 0, "diverged/", MK_ENOSPACE, 100);
    world_heal(t.c->w);
    assert_true(cluster_until_state(t.c, 0, MK_GROUP_FAILED, 20000));
    assert_true(says(&t, 0, "free some disk space"));
    world_run(t.c->w, 100);
    world_isolate(t.c->w, 0);
    world_crash(t.c->w, 0);
    world_disk_fail(t.c->w, 0, NULL, 0, 0);
    world_restart(t.c->w, 0);
    assert_int_not_equal(cluster_command(t.c, 0, "set lost 1", 5000), 0);
    assert_true(signatures(&t, 0) == 0 && epochs_set_aside(&t, 0) > 0);
    world_heal(t.c->w);
    finish(&t);
}

/* Members 0 to 2 went back together and go on. Only one of them ever meets a later member. */
static void test_one_of_an_old_quorum_tells_the_others(void **state)
{
    (void)state;
    for (unsigned told = 0; told < 6; told++) {
        const enum mk_trust_rule trust = told < 3 ? MK_TRUST_ALL : MK_TRUST_MAJORITY;
        struct epochs t;

        epochs_open(&t,
                    (struct cluster_options){.seed = told, .spares = 3, .n = 3, .trust = trust});
        epochs_change(&t, 0x38, MK_TRUST_ALL);
        t.may_fork = true;
        EACH_MEMBER (i, 0x7)
            world_crash(t.c->w, i);
        world_run(t.c->w, 6000);
        world_partition(t.c->w, 0x7);
        EACH_MEMBER (i, 0x7)
            epochs_restore(&t, i, 1, /* marked= */ false);
        assert_int_equal(cluster_command(t.c, 0, "set lost 1", 10000), 0);
        world_run(t.c->w, 1000);
        world_mend(t.c->w, told % 3, 3);
        world_mend(t.c->w, 3, told % 3);
        epochs_until_recovered(&t, 0x7);
        EACH_MEMBER (i, 0x7)
            assert_true(epochs_set_aside(&t, i) > 0);
        world_heal(t.c->w);
        finish(&t);
    }
}

/* --- members that are shown a change, and nothing else ---------------------------------------- */

static void ignore_message(struct mk_conv *c, struct mk_bytes m)
{
    mk_conv_consumed(c, m.n);
}

static void note_close(struct mk_conv *c, unsigned close, const char *detail)
{
    (void)detail;
    *(unsigned *)c->owner = close;
}

/* The process `by` claims a later epoch, and shows that change if there is one. Returns the code
 * with which the member ends the conversation. */
static unsigned show(struct epochs *t, unsigned by, unsigned to, const struct mk_roster_change *c)
{
    static const struct mk_conv_cbs cbs = {.message = ignore_message, .closed = note_close};
    struct mk_link *link = mk_net_link(cluster_process(t->c, by)->net, &t->c->peers[to]);
    struct mk_roster_message m = {.tag = mk_roster_message_Known, .u.known = {t->c->deployment, 2}};
    unsigned close = UINT32_MAX;
    struct mk_conv *conv;

    assert_non_null(link);
    assert_int_equal(
        mk_conv_open_datum(link, &conv, "roster", &mk_roster_message_type, &m, &cbs, &close), 0);
    if (c != NULL) {
        m = (struct mk_roster_message){.tag = mk_roster_message_Change, .u.change = *c};
        assert_int_equal(mk_conv_send_datum(conv, &mk_roster_message_type, &m), 0);
    }
    for (unsigned ms = 0; close == UINT32_MAX && ms < 6000; ms += 100)
        world_run(t->c->w, 100);
    assert_int_not_equal(close, UINT32_MAX);
    return close;
}

struct made_change {
    struct mk_roster_change change;
    struct mk_peer_signature old[CLUSTER_MEMBERS_MAX], new[CLUSTER_MEMBERS_MAX];
    struct mk_head head;
};

/* A change to the first three members, far in the future, that those of the bits have signed. */
static void make_change(struct made_change *ret, struct epochs *t, unsigned signers)
{
    struct mk_roster_change *c = &ret->change;
    struct mk_buf message = {0};

    mk_state_head(cluster_group(t->c, 0)->st, 0, &ret->head);
    ret->head.index += 1000;
    ret->head.time_ms += 1000000;
    *c = (struct mk_roster_change){
        {t->c->deployment, 2, mk_roster_id(&t->c->roster), {t->c->peers, 3}},
        {&ret->head, 1},
        {ret->old, 0},
        {ret->new, 0}};
    mk_roster_change_message(&message, c);
    EACH_MEMBER (i, signers) {
        struct mk_peer_signature s = {t->c->peers[i]};

        mk_sign(&t->c->keys[i], mk_buf_bytes(&message), &s.signature);
        ret->old[c->old.n++] = s;
        if (i < 3)
            ret->new[c->new.n++] = s;
    }
    mk_buf_done(&message);
}

static void test_a_false_claim_stops_nobody(void **state)
{
    (void)state;
    for (unsigned n = 1; n <= 4; n += 3) {
        const enum mk_trust_rule trust = n == 1 ? MK_TRUST_ALL : MK_TRUST_MAJORITY;
        struct made_change x;
        struct epochs t;

        epochs_open(&t, (struct cluster_options){.seed = n, .n = n, .spares = 2, .trust = trust});
        world_kill(t.c->w, 0);
        epochs_restore(&t, 0, 1, /* marked= */ true);
        world_run(t.c->w, 1000);
        assert_int_equal(show(&t, n, 0, NULL), MK_CLOSE_IDLE);
        make_change(&x, &t, 0x6); /* a majority of the new roster, but not of the old */
        assert_int_equal(show(&t, n, 0, &x.change), MK_CLOSE_CONFLICT);
        make_change(&x, &t, n == 1 ? 0x3 : 0x7);
        x.change.old.n = mk_min(x.change.old.n, n);
        x.old[0].signature.b[0] ^= 1;
        assert_int_equal(show(&t, n, 0, &x.change), MK_CLOSE_CONFLICT);
        world_run(t.c->w, 1000);
        assert_false(says(&t, 0, "listens"));
        assert_int_equal(epochs_set_aside(&t, 0), 0);
        assert_int_equal(cluster_set(t.c, "k", "1", 10000), 0);
        assert_true(cluster_until_certified(t.c, 10000));
        finish(&t);
    }
}

/* Nothing shows that their logs have diverged, so they only stop, also after a restart. */
static void test_a_quorum_that_is_shown_a_change_stops(void **state)
{
    struct mk_fault fault;
    struct made_change x;
    struct epochs t;

    (void)state;
    epochs_open(&t, (struct cluster_options){.seed = 5, .n = 4, .spares = 1});
    assert_true(cluster_until_equal(t.c, 5000));
    make_change(&x, &t, 0x7);
    show(&t, 4, cluster_follower(t.c), &x.change);
    assert_int_equal(mk_group_recover(cluster_group(t.c, 0), &fault), MK_EREFUSED);
    assert_non_null(strstr(fault.text, "ends before the certified change"));
    for (unsigned life = 0; life < 2; life++) {
        uint64_t before[4];

        EACH_MEMBER (i, 0xf)
            before[i] = signatures(&t, i);
        EACH_MEMBER (i, 0xf)
            assert_int_not_equal(cluster_command(t.c, i, "set lost 1", 3000), 0);
        EACH_MEMBER (i, 0xf) {
            assert_true(signatures(&t, i) <= before[i]);
            assert_true(says(&t, i, i < 3 ? "its epoch has ended" : "not on the roster"));
            assert_int_equal(epochs_set_aside(&t, i), 0);
            assert_string_equal(cluster_value(t.c, i, "lost"), "");
            world_crash(t.c->w, i);
            world_restart(t.c->w, i);
        }
    }
    epochs_close(&t);
}

static const char *large_command(void)
{
    static char text[60000] = "fill ";

    memset(text + strlen("fill "), 'x', sizeof text - sizeof "fill ");
    return text;
}

/* Member 0 has missed some writes and the change, and is given the log over a slow path. */
static void test_a_member_signs_nothing_on_its_way_to_the_change(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 2; seed++) {
        const enum mk_trust_rule trust = seed == 0 ? MK_TRUST_ALL : MK_TRUST_MAJORITY;
        const struct mk_group *g;
        struct epochs t;
        uint64_t sealed, signed_before, applied;

        epochs_open(&t,
                    (struct cluster_options){.seed = seed, .n = 4, .spares = 1, .trust = trust});
        world_kill(t.c->w, 0);
        assert_true(cluster_until_ready(t.c, 10000));
        for (unsigned k = 0; k < 24; k++) {
            assert_int_equal(cluster_command(t.c, 1, large_command(), 5000), 0);
            assert_int_equal(cluster_set(t.c, "k", k % 2 == 0 ? "0" : "1", 5000), 0);
            world_run(t.c->w, 200);
        }
        epochs_change(&t, 0x1f, MK_TRUST_ALL);
        world_link(t.c->w, WORLD_ALL, 0, (struct world_link){100, 400, 0, 1000000});
        world_restart(t.c->w, 0);
        g = cluster_group(t.c, 0);
        while (mk_rosters_epoch(g) == 1)
            assert_true(world_step(t.c->w));
        sealed = g->seals.own.index;
        signed_before = signatures(&t, 0);
        applied = mk_state_index(g->st);
        while (mk_group_roster(g)->epoch == 1) {
            assert_true(signatures(&t, 0) == signed_before && g->seals.own.index == sealed);
            assert_true(world_time(t.c->w) < 600000 && world_step(t.c->w));
        }
        assert_true(mk_state_index(g->st) > applied + 48);
        finish(&t);
    }
}

/* The committee may need its vote. */
static void test_a_member_that_is_only_behind_keeps_its_log(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 4; seed++) {
        const enum mk_trust_rule trust = seed % 2 == 0 ? MK_TRUST_ALL : MK_TRUST_MAJORITY;
        struct epochs t;
        unsigned away;
        uint64_t id;

        epochs_open(&t,
                    (struct cluster_options){.seed = seed, .n = 4, .spares = 1, .trust = trust});
        away = (unsigned)cluster_leader(t.c);
        id = cluster_group(t.c, away)->found.raft_id;
        world_pause(t.c->w, away); /* it wakes as the leader of an ended epoch */
        t.c->rogues = MEMBER(away);
        world_run(t.c->w, 3000);
        assert_true(cluster_write_many(t.c, 5));
        assert_true(cluster_until_ready(t.c, 30000));
        assert_int_equal(cluster_propose(t.c, 0x1f), 0);
        t.rosters[++t.epoch] = 0x1f;
        epochs_until_recovered(&t, 0x1f & ~MEMBER(away));
        t.c->rogues = 0;
        world_resume(t.c->w, away);
        epochs_until_recovered(&t, 0x1f);
        assert_true(cluster_group(t.c, away)->found.raft_id == id);
        assert_int_equal(epochs_set_aside(&t, away), 0);
        finish(&t);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_restored_founder_listens_and_rejoins),
        cmocka_unit_test(test_without_later_members_it_goes_on_and_listens_once),
        cmocka_unit_test(test_a_removed_founder_says_so_and_never_founds_again),
        cmocka_unit_test(test_a_diverged_log_is_kept),
        cmocka_unit_test(test_without_room_for_the_log_it_stops),
        cmocka_unit_test(test_one_of_an_old_quorum_tells_the_others),
        cmocka_unit_test(test_a_false_claim_stops_nobody),
        cmocka_unit_test(test_a_quorum_that_is_shown_a_change_stops),
        cmocka_unit_test(test_a_member_signs_nothing_on_its_way_to_the_change),
        cmocka_unit_test(test_a_member_that_is_only_behind_keeps_its_log),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
