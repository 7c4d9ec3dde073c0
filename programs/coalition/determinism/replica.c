/* replica.c - one replica of `check organism` (replica.h).
 *
 * A variable outside of the state survives a restored snapshot in the same process. So the
 * restoring replica takes the committees, and then each one's steps, in reverse order: the variable
 * then holds what a later step left there. */
#include "replica.h"
#include "audit/check.h"

#include "organism/guest.h"

#include <string.h>
#include <unistd.h>

struct replica_plan {
    const struct organism *organism;
    const void *content;
    const struct organism_step *steps;
    size_t n_steps;
};

/* --- the file of steps ------------------------------------------------------------------------ */

/* Both ends run the same library, so a step travels as it is in memory. Its sender, with a
 * terminator, and its key and value follow it. */
int replica_write_steps(const struct organism_step *steps, size_t n)
{
    const int fd = launch_temporary_file();
    struct mk_buf out = {0};
    bool written = fd >= 0;

    for (size_t i = 0; i < n && written; i++) {
        mk_buf_clear(&out);
        organism_steps_add(&out, steps[i]);
        mk_buf_put_str(&out, steps[i].sender != NULL ? steps[i].sender : "");
        mk_buf_put_u8(&out, 0);
        mk_buf_put(&out, steps[i].key.p, steps[i].key.n);
        mk_buf_put(&out, steps[i].value.p, steps[i].value.n);
        written = write(fd, out.p, out.n) == (ssize_t)out.n;
    }
    mk_buf_done(&out);
    if (!written && fd >= 0)
        close(fd);
    return written ? fd : -1;
}

/* The steps borrow from the file. */
static void replica_read_steps(struct mk_buf *steps, struct mk_bytes file)
{
    struct mk_reader in = {file.p, file.n};
    struct organism_step step;

    while (in.n > sizeof step && !in.failed) {
        memcpy(&step, mk_read_bytes(&in, sizeof step).p, sizeof step);
        step.sender = (const char *)mk_read_bytes(&in, strnlen((const char *)in.p, in.n) + 1).p;
        step.key = mk_read_bytes(&in, step.key.n);
        step.value = mk_read_bytes(&in, step.value.n);
        if (!in.failed)
            organism_steps_add(steps, step);
    }
}

/* --- running them ----------------------------------------------------------------------------- */

static void replica_write(const struct replica_record *r)
{
    if (write(STDIN_FILENO, r, sizeof *r) != (ssize_t)sizeof *r)
        _exit(STATUS_CHECK); /* nobody listens any more */
}

static void replica_write_note(enum replica_note note, const char *text, uint64_t fuel)
{
    struct replica_record r;

    memset(&r, 0, sizeof r);
    r.note = note;
    r.fuel = fuel;
    memcpy(r.text.text, text, strnlen(text, MK_FAULT_MAX - 1));
    replica_write(&r);
}

static void replica_write_output(const struct organism_line *line)
{
    struct mk_buf text = {0};

    mk_buf_printf(&text, "  output of %s\n", line->text);
    for (size_t at = 0; at < text.n; at += MK_FAULT_MAX - 1)
        replica_write_note(REPLICA_OUTPUT, mk_buf_text(&text) + at, 0);
    mk_buf_done(&text);
}

static void replica_write_fuel(struct organism_fuel *io)
{
    for (size_t i = 0; i < io->n; i++)
        replica_write_note(REPLICA_FUEL, io->v[i].rule, io->v[i].most);
    io->n = 0;
    io->ran_out = false;
}

static void replica_step(const struct replica_plan *plan, struct coa_test *t, size_t step)
{
    const struct organism_guest *guest = plan->organism->guest;
    struct replica_record r;
    struct mk_buf text = {0};

    memset(&r, 0, sizeof r);
    r.step = step;
    r.unix_s = unix_now();
    replica_write(&r);
    meter_enter(plan->organism, &plan->steps[step], &r);
    r.status = organism_step_run(t, &text, &plan->steps[step]);
    r.cpu_ms = meter_leave();
    r.out_of_fuel = t->machine->diagnostics.fuel.ran_out;
    replica_write_fuel(&t->machine->diagnostics.fuel);
    r.done = true;
    r.state = coa_test_hash(t);
    r.surfaces = mk_solo_surfaces_hash(t->solo, guest != NULL ? 1 : 0); /* the code map */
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

static int replica_run_forwards(const struct replica_plan *plan)
{
    struct mk_fault fault = {{0}};
    struct mk_buf saved = {0};
    struct coa_test *t = NULL;
    int rv = 0;

    for (size_t i = 0; i < plan->n_steps && rv == 0; i++) {
        const struct organism_step *step = &plan->steps[i];

        if (t == NULL || step->kind == ORGANISM_START || step->rewinds) {
            coa_test_close(t);
            t = organism_test_new(plan->organism, plan->content);
        }
        if (step->rewinds)
            rv = mk_solo_restore(t->solo, mk_buf_bytes(&saved), &fault);
        if (rv == 0)
            replica_step(plan, t, i);
        if (rv == 0 && step->saves) {
            mk_buf_clear(&saved);
            mk_solo_snapshot(t->solo, &saved);
        }
    }
    coa_test_close(t);
    mk_buf_done(&saved);
    return complain_of(rv, &fault);
}

int replica_run(const struct organism *o, const void *content, int steps_fd, bool restores,
                bool timed)
{
    struct mk_buf file = {0}, steps = {0};
    struct replica_plan plan;
    int status;

    launch_read_file(&file, steps_fd);
    replica_read_steps(&steps, mk_buf_bytes(&file));
    plan = (struct replica_plan){o, content, organism_steps(&steps), organism_steps_count(&steps)};
    organism_show_output(replica_write_output);
    meter_start(timed);
    status = restores ? replica_run_backwards(&plan) : replica_run_forwards(&plan);
    mk_buf_done(&steps);
    mk_buf_done(&file);
    return status;
}
