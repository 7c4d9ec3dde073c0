/* replica.c - one replica of `check organism` (replica.h).
 *
 * A variable outside of the state survives a restored snapshot in the same process. So the
 * restoring replica takes the committees, and then each one's steps, in reverse order: the variable
 * then holds what a later step left there. */
#include "replica.h"
#include "audit/check.h"

#include <string.h>
#include <unistd.h>

static void replica_write(const struct replica_record *r)
{
    if (write(STDIN_FILENO, r, sizeof *r) != (ssize_t)sizeof *r)
        _exit(STATUS_CHECK); /* nobody listens any more */
}

static void replica_step(const struct replica_plan *plan, struct coa_test *t, size_t step)
{
    struct replica_record r;
    struct mk_buf text = {0};

    memset(&r, 0, sizeof r);
    r.step = step;
    r.unix_s = unix_now();
    replica_write(&r);
    r.status = organism_step_run(t, &text, &plan->steps[step]);
    r.done = true;
    r.state = coa_test_hash(t);
    r.result = mk_hash(mk_buf_bytes(&text));
    mk_fault(&r.text, 0, "%s", mk_buf_text(&text));
    mk_buf_done(&text);
    replica_write(&r);
}

static int replica_run_restoring(const struct replica_plan *plan, size_t first, size_t end)
{
    struct mk_buf *before = mk_alloc((end - first) * sizeof *before);
    struct coa_test *t = organism_test_new(plan->organism, plan->content);
    struct mk_fault fault = {{0}};
    int rv = 0;

    for (size_t i = first; i < end; i++) {
        mk_solo_snapshot(t->solo, &before[i - first]);
        replica_step(plan, t, i);
    }
    coa_test_close(t);
    for (size_t i = end; i-- > first;) {
        t = organism_test_new(plan->organism, plan->content);
        if (rv == 0)
            rv = mk_solo_restore(t->solo, mk_buf_bytes(&before[i - first]), &fault);
        if (rv == 0)
            replica_step(plan, t, i);
        coa_test_close(t);
        mk_buf_done(&before[i - first]);
    }
    mk_free(before);
    return complain_of(rv, &fault);
}

static int replica_run_backwards(const struct replica_plan *plan)
{
    int status = STATUS_DONE;

    for (size_t end = plan->n_steps, i = end; status == STATUS_DONE && i-- > 0;) {
        if (plan->steps[i].kind == ORGANISM_START) {
            status = replica_run_restoring(plan, i, end);
            end = i;
        }
    }
    return status;
}

int replica_run(const struct replica_plan *plan, bool restores)
{
    struct coa_test *t = NULL;

    if (restores)
        return replica_run_backwards(plan);
    for (size_t i = 0; i < plan->n_steps; i++) {
        if (plan->steps[i].kind == ORGANISM_START) {
            coa_test_close(t);
            t = organism_test_new(plan->organism, plan->content);
        }
        replica_step(plan, t, i);
    }
    coa_test_close(t);
    return STATUS_DONE;
}
