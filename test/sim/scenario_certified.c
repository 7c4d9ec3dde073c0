/* scenario_certified.c - certified writes share batches, proofs and messages, and a client still
 * believes only what is proven. */
#include "readers.h"
#include "raft_only.h"

#include "group/group_int.h"
#include "group/certificates/seals.h"
#include "net/net_int.h"
#include "reader/client_int.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define CALLS 60u

/* Counts the answers that a client gets, and may change them. */
static struct {
    const struct mk_conv_cbs *client;
    struct mk_conv_cbs cbs;
    unsigned steps[MK_EXEC_STEP_SHARED + 1];
    void (*change)(struct mk_exec_answer *a, struct mk_commit_ref *commit);
} tap;

static struct call calls[CALLS];

static void tap_message(struct mk_conv *conv, struct mk_bytes bytes)
{
    struct mk_arena arena = {0};
    struct mk_commit_ref commit;
    struct mk_exec_answer a;

    assert_int_equal(mk_decode(&a, &mk_exec_answer_type, bytes, &arena, NULL), 0);
    tap.steps[a.step]++;
    if (tap.change != NULL && a.outcome.commits.n == 1) {
        commit = a.outcome.commits.v[0];
        a.outcome.commits.v = &commit;
        tap.change(&a, &commit);
    }
    tap.client->message(conv, mk_encode_in(&arena, &mk_exec_answer_type, &a));
    mk_arena_done(&arena);
}

/* A tapped client of the leader of four, in one room. */
static struct reader *begin(enum mk_trust_rule trust)
{
    struct cluster *c = cluster_new(&(struct cluster_options){.seed = 1, .n = 4, .trust = trust});
    struct reader *r;

    world_link(c->w, WORLD_ALL, WORLD_ALL, (struct world_link){100, 100});
    for (unsigned i = 0; i < c->n; i++)
        world_disk_speed(c->w, i, 900, 900);
    assert_true(cluster_until_ready(c, 10000));
    r = reader_new(c, READER_NODE);
    assert_int_equal(reader_execute(r, calls, "set a 1", MK_WANT_CERTIFIED), 0);
    world_run(c->w, 1500);
    assert_int_equal(reader_execute(r, calls, "set a 2", MK_WANT_CERTIFIED), 0);
    assert_true(cluster_group(c, 0)->simplex != NULL || /* any member serves as well */
                mk_peer_eq(&r->client->peer, &c->peers[cluster_leader(c)]));
    memset(&tap, 0, sizeof tap);
    tap.client = r->client->conv->cbs;
    tap.cbs = *tap.client;
    tap.cbs.message = tap_message;
    r->client->conv->cbs = &tap.cbs;
    r->n_said = 0;
    return r;
}

static void end(struct reader *r)
{
    struct cluster *c = r->c;

    reader_free(r);
    cluster_free(c);
}

static struct mk_group *leader_of(struct reader *r)
{
    return cluster_group(r->c, (unsigned)cluster_leader(r->c));
}

static void start(struct reader *r, unsigned i, enum mk_want want)
{
    char command[32];

    snprintf(command, sizeof command, "set k%u v", i);
    reader_start(r, &calls[i], command, want, 5000);
}

static void finish_from(struct reader *r, unsigned first)
{
    for (unsigned i = first; i < CALLS; i++)
        assert_int_equal(reader_finish(r, &calls[i]), 0);
}

static void write_from(struct reader *r, unsigned first)
{
    for (unsigned i = first; i < CALLS; i++)
        start(r, i, MK_WANT_CERTIFIED);
    finish_from(r, first);
}

/* --- proofs ---------------------------------------------------------------------------------- */

static void test_a_batch_needs_one_proof_for_each_surface(void **state)
{
    struct reader *r = begin(MK_TRUST_ALL);

    (void)state;
    start(r, 0, MK_WANT_CERTIFIED);
    reader_start(r, &calls[1], "tick 1", MK_WANT_CERTIFIED, 5000);
    reader_start(r, &calls[2], "tick 2", MK_WANT_CERTIFIED, 5000);
    write_from(r, 3);
    finish_from(r, 0);
    assert_int_equal(tap.steps[1], 0);
    assert_in_range(tap.steps[2], 2, 4); /* the network may split the commands */
    assert_int_equal(tap.steps[2] + tap.steps[MK_EXEC_STEP_SHARED], CALLS);
    assert_int_equal(r->n_said, 0);
    end(r);
}

static void test_the_proof_of_an_expired_call_is_shared(void **state)
{
    struct reader *r = begin(MK_TRUST_ALL);

    (void)state;
    reader_start(r, calls, "set a 3", MK_WANT_CERTIFIED, 1);
    write_from(r, 1);
    assert_int_equal(calls[0].status, MK_ETIMEDOUT);
    assert_int_equal(r->n_said, 0);
    end(r);
}

static void change_hash(struct mk_exec_answer *a, struct mk_commit_ref *commit)
{
    commit->commit.b[0] ^= a->step == MK_EXEC_STEP_SHARED;
}

static void change_index(struct mk_exec_answer *a, struct mk_commit_ref *commit)
{
    commit->index += a->step == MK_EXEC_STEP_SHARED;
}

static void change_surface(struct mk_exec_answer *a, struct mk_commit_ref *commit)
{
    commit->surface.b[0] ^= a->step == MK_EXEC_STEP_SHARED;
}

/* For no call, so that the client goes on reading. */
static void change_certificate(struct mk_exec_answer *a, struct mk_commit_ref *commit)
{
    static struct mk_commit_proof proof;

    (void)commit;
    if (a->step != 2)
        return;
    proof = a->proofs.v[0];
    proof.certificate.head.state.b[0] ^= 1;
    a->proofs.v = &proof;
    a->id = 0;
}

static void test_an_uncovered_answer_sends_the_client_elsewhere(void **state)
{
    void (*const changes[])(struct mk_exec_answer *, struct mk_commit_ref *) = {
        change_hash, change_index, change_surface, change_certificate};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(changes); i++) {
        struct reader *r = begin(MK_TRUST_ALL);

        tap.change = changes[i];
        write_from(r, 0);
        assert_int_equal(tap.steps[MK_EXEC_STEP_SHARED], 1);
        assert_non_null(strstr(r->said[0], "does not cover"));
        end(r);
    }
}

/* --- batches --------------------------------------------------------------------------------- */

/* Each is a Write of its own, as if from another client. */
static void start_alone(struct reader *r, unsigned i, enum mk_want want)
{
    start(r, i, want);
    mk_later_cancel(&r->client->task);
    r->client->task.cb(&r->client->task);
}

/* Of the leader, in twelve milliseconds with so many writes in each. */
static uint64_t count_batches(unsigned writes, enum mk_want want)
{
    struct reader *r = begin(MK_TRUST_MAJORITY);
    const struct mk_group *g = leader_of(r);
    uint64_t n = 0;

    for (unsigned ms = 0; ms < 12; ms++) {
        const uint64_t last = mk_consensus_last(g->drive.raft);

        for (unsigned i = 0; i < writes; i++)
            start_alone(r, CALLS - 1 - ms * writes - i, want);
        world_run(r->c->w, 1);
        n += mk_consensus_last(g->drive.raft) > last;
    }
    finish_from(r, CALLS - 12 * writes);
    end(r);
    return n;
}

static void test_only_certified_writes_wait_for_the_batch_before(void **state)
{
    (void)state;
    assert_in_range(count_batches(5, MK_WANT_CERTIFIED), 2, 5);
    assert_in_range(count_batches(5, MK_WANT_COMMITTED), 10, 12);
    assert_in_range(count_batches(1, MK_WANT_CERTIFIED), 6, 12); /* too few to gain by it */
}

static void test_writes_commit_and_say_so_while_no_certificate_comes(void **state)
{
    struct reader *r = begin(MK_TRUST_MAJORITY);

    (void)state;
    for (unsigned i = 0; i < r->c->n; i++)
        mk_seals_pause(cluster_group(r->c, i), mk_peer_eq(&r->client->peer, &r->c->peers[i]));
    start(r, 0, MK_WANT_CERTIFIED);
    world_run(r->c->w, 3);
    for (unsigned i = 1; i <= 20; i++)
        start_alone(r, i, MK_WANT_CERTIFIED);
    world_run(r->c->w, 45);
    assert_string_equal(cluster_value(r->c, (unsigned)cluster_leader(r->c), "k20"), "v");
    world_run(r->c->w, 200);
    assert_int_equal(tap.steps[1], 21);
    assert_int_equal(calls[0].n, 0);
    end(r);
}

static void test_a_client_that_moves_leaves_no_interest_behind(void **state)
{
    struct reader *r = begin(MK_TRUST_ALL);
    const unsigned follower = cluster_follower(r->c);

    (void)state;
    r->client->leader = r->c->peers[follower];
    r->client->moving = true;
    mk_client_move(r->client);
    r->client->moved_ns = 0;
    assert_int_equal(reader_execute(r, calls, "set a 3", MK_WANT_CERTIFIED), 0);
    assert_int_not_equal(r->client->moved_ns, 0);
    world_run(r->c->w, 100);
    assert_false(cluster_group(r->c, follower)->marks.interest_told);
    end(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_batch_needs_one_proof_for_each_surface),
        cmocka_unit_test(test_the_proof_of_an_expired_call_is_shared),
        cmocka_unit_test(test_an_uncovered_answer_sends_the_client_elsewhere),
        RAFT_ONLY(test_only_certified_writes_wait_for_the_batch_before),
        cmocka_unit_test(test_writes_commit_and_say_so_while_no_certificate_comes),
        cmocka_unit_test(test_a_client_that_moves_leaves_no_interest_behind),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
