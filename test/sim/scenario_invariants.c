/* The simulator's checks see into both drivers: each case spoils one part in a copy of the process.
 */
#include "switch_bed.h"

#include "group/core/wake.h"
#include "group/member/member.h"
#include "group/roster/switched.h"
#include "group/simplex/driver_int.h"

#include <signal.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

/* true in the child, whose errors go to the pipe. */
static bool is_copy(pid_t *ret, int ends[2])
{
    assert_int_equal(pipe(ends), 0);
    *ret = fork();
    assert_true(*ret >= 0);
    if (*ret == 0 &&
        (dup2(ends[1], STDERR_FILENO) < 0 || setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0}) != 0))
        _exit(1);
    return *ret == 0;
}

static void assert_stopped_by(pid_t copy, int ends[2], const char *words)
{
    char said[512] = "";
    int status;

    close(ends[1]);
    assert_true(read(ends[0], said, sizeof said - 1) >= 0);
    assert_int_equal(waitpid(copy, &status, 0), copy);
    close(ends[0]);
    if (!WIFSIGNALED(status) || WTERMSIG(status) != SIGABRT || strstr(said, words) == NULL)
        fail_msg("expected an assertion about %s, and got: %s", words, said);
}

#define FIRES(words, ...)                     \
    do {                                      \
        int ends[2];                          \
        pid_t copy;                           \
                                              \
        if (is_copy(&copy, ends)) {           \
            __VA_ARGS__;                      \
            _exit(0);                         \
        }                                     \
        assert_stopped_by(copy, ends, words); \
    } while (0)
#define SEES(words, change) FIRES(words, change, mk_group_check_invariants(g))

static void in_simplex(void **state)
{
    struct cluster *c =
        cluster_new(&(struct cluster_options){.seed = 1, .n = 4, .trust = MK_TRUST_MAJORITY});
    struct mk_group *g;
    struct mk_sx *x;

    (void)state;
    assert_true(cluster_until_ready(c, SOON_MS) && cluster_write_many(c, 3));
    world_run(c->w, 1000);
    g = cluster_group(c, 1);
    x = g->simplex;
    mk_group_check_invariants(g);
    SEES("tip.view", x->log.v[x->log.n - 1].view++);
    SEES("journal.durable", x->journal.durable++);
    SEES("kept->sequence", x->journal.sequence = x->journal.written = x->journal.synced = 0);
    SEES("by_hash.n", x->peers[2].queue.n++);
    SEES("s.committed", x->current->tip.hash.b[0]++);
    SEES("s.voting", x->seat.is_admitted = false);
    SEES("reads.goal", x->reads.goal = mk_sx_last(x) + 1);
    SEES("stuck_at", x->transfer.stuck_at = mk_sx_last(x) + 1);
    FIRES("q->bytes", x->peers[2].queue.bytes++, mk_group_wake(g), world_run(c->w, 1));
    cluster_free(c);
}

static void in_raft(void **state)
{
    struct cluster *c = switch_on_raft((struct cluster_options){.seed = 1});
    struct mk_group *g = switch_leader(c);

    (void)state;
    mk_group_check_invariants(g);
    SEES("disk.term", (void)mk_store_set_term(g->disk, NULL, 1000, 0));
    SEES("drive.leader", g->drive.leader++);
    SEES("n_tracked", g->censorship.n_tracked++);
    SEES("mk_switch_may_pass", g->handoff.phase = MK_SWITCH_STORED);
    FIRES("next_roster", g->order.next_roster = &c->roster, mk_group_wake(g), world_run(c->w, 1));
    cluster_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(in_simplex), cmocka_unit_test(in_raft)};

    world_use_simplex(true);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
