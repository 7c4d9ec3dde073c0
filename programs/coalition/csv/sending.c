/* sending.c - see sending.h.
 *
 * Each round saves which rows may be applied from now on, sends them, and waits for all. The
 * committee keeps the outcomes of one window, so no round goes further than that beyond the saved
 * outcomes. A row without an outcome is simply sent again, by this process or the next. */
#include "sending.h"

#include <internal/series.h>
#include <mosaik/member.h>
#include <mosaik/world.h>

#include <inttypes.h>
#include <signal.h>

#define SENDING_BYTES_MAX (1u << 20) /* of the commands of a round, but for its last */
#define SENDING_SAY_MS 2000u
#define SENDING_REOPEN_MS 100u
#define SENDING_RESUME "run the same command again to resume"

struct sending_row {
    struct mk_exec exec;
    struct mk_series_place place;
    struct sending *sending;
    uint64_t line;
    struct mk_buf command;
    int status;
    struct mk_fault fault;
};

struct sending {
    struct csv_import *import;
    struct csv_record *record;
    struct sending_row window[MK_SERIES_WINDOW];
    uint64_t loaded; /* rows that were read from the spool */
    size_t bytes;    /* of those without an outcome */
    unsigned waiting;
    struct mk_fault halt; /* a refusal that the next rows would get too */
};

static volatile sig_atomic_t sending_is_interrupted;

static void sending_on_signal(int number)
{
    (void)number;
    sending_is_interrupted = 1;
}

/* The first signal lets the round end, so that no row is left in doubt. A second one kills. */
static void sending_catch(int number)
{
    const struct sigaction once = {.sa_handler = sending_on_signal,
                                   .sa_flags = (int)(SA_RESETHAND | SA_RESTART)};
    struct sigaction before;

    if (sigaction(number, NULL, &before) == 0 && before.sa_handler == SIG_DFL)
        (void)sigaction(number, &once, NULL);
}

static struct sending_row *sending_row_at(struct sending *s, uint64_t row)
{
    return &s->window[row % MK_SERIES_WINDOW];
}

static void sending_answered_cb(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                                const struct mk_fault *fault)
{
    struct sending_row *row = mk_container_of(x, struct sending_row, exec);

    (void)outcome;
    row->status = status;
    if (status != 0)
        row->fault = *fault;
    row->sending->waiting--;
}

static void sending_start(struct sending *s, struct sending_row *row, uint64_t index)
{
    row->exec.cb = sending_answered_cb;
    row->sending = s;
    row->place = (struct mk_series_place){.series = s->record->series, .index = index};
    row->status = mk_execute_in_series(s->import->bond, &row->exec, &row->place,
                                       mk_buf_bytes(&row->command), s->import->timeout_ms);
    if (row->status == 0)
        s->waiting++;
    else
        (void)mk_fault(&row->fault, row->status, "%s", mk_strerror(row->status));
}

static bool sending_is_answered(void *arg)
{
    return ((struct sending *)arg)->waiting == 0;
}

static void sending_wait(struct sending *s)
{
    while (s->waiting > 0)
        (void)mk_loop_run_until(s->import->agent->loop, sending_is_answered, s, SENDING_SAY_MS);
}

/* A committee enters the protocol of series when it is first asked for one. */
static int sending_open(struct sending *s)
{
    const uint64_t deadline = deadline_in(s->import->timeout_ms);
    struct agent *a = s->import->agent;
    struct sending_row opening = {0};

    for (;;) {
        mk_entropy(a->loop, &s->record->series, sizeof s->record->series);
        sending_start(s, &opening, 0);
        sending_wait(s);
        if (opening.status == MK_EEXISTS)
            break;
        if (opening.status != MK_EUNKNOWN &&
            (!opening.place.is_settled ||
             mk_cause_denies_access(mk_cause_of(opening.status, &opening.fault))))
            return complain_for(opening.status, &opening.fault, "%s; this run has sent no row",
                                opening.fault.text);
        if (left_until(deadline) <= SENDING_REOPEN_MS)
            return complain_because(STATUS_CHECK, MK_CAUSE_UNSUPPORTED,
                                    "the committee cannot apply rows in order yet, so none was "
                                    "sent; start all of its members");
        agent_pause(a, SENDING_REOPEN_MS);
    }
    s->record->first = s->record->settled;
    return 0;
}

static int sending_load(struct sending *s)
{
    struct csv_record *r = s->record;

    while (s->loaded < s->import->rows.n && s->loaded < r->settled + MK_SERIES_WINDOW &&
           (s->loaded < r->sent ||
            (s->bytes < SENDING_BYTES_MAX && s->halt.text[0] == '\0' && !sending_is_interrupted))) {
        struct sending_row *row = sending_row_at(s, s->loaded);

        if (!csv_rows_next(&s->import->rows, &row->line, &row->command))
            return complain_because(
                STATUS_CHECK, MK_CAUSE_STORAGE,
                "the temporary copy of the rows is unreadable; " SENDING_RESUME);
        if (s->loaded++ >= r->settled)
            s->bytes += row->command.n;
        if (s->loaded > r->sent) {
            r->sent = s->loaded;
            r->sent_line = row->line;
        }
    }
    return 0;
}

static void sending_note_refusal(struct sending *s, const struct sending_row *row)
{
    const enum mk_cause cause = mk_cause_of(row->status, &row->fault);
    struct mk_buf *out = &s->import->progress.refusals;
    const size_t start = out->n;

    mk_buf_printf(out, "%s: line %" PRIu64 " was refused: ", s->import->path, row->line);
    for (const char *p = row->fault.text; *p != '\0'; p++) /* a rule's words stay on this line */
        mk_buf_put_u8(out, (unsigned char)*p < ' ' ? ' ' : (uint8_t)*p);
    mk_buf_put_u8(out, '\n');
    (void)fwrite(out->p + start, 1, out->n - start, stderr);
    s->record->refused++;
    if (cause == MK_CAUSE_PAUSED || cause == MK_CAUSE_NO_ROOM || cause == MK_CAUSE_STARTING ||
        cause == MK_CAUSE_UNKNOWN_COMMAND || mk_cause_denies_access(cause))
        s->halt = row->fault;
}

struct mk_id csv_committee_of(const struct mk_bond *bond)
{
    const struct mk_roster *roster;
    struct mk_bond_status status;
    struct mk_hasher h;

    mk_bond_status(bond, &status);
    roster = mk_bond_roster(bond, status.epoch);
    mk_hasher_init(&h);
    mk_hasher_put(&h, status.deployment.b, sizeof status.deployment.b);
    for (size_t i = 0; roster != NULL && i < roster->peers.n; i++)
        mk_hasher_put(&h, roster->peers.v[i].b, sizeof roster->peers.v[i].b);
    return mk_hasher_end(&h);
}

/* False: no row got an outcome. */
static bool sending_run_round(struct sending *s)
{
    struct csv_record *r = s->record;
    const uint64_t before = r->settled;

    for (uint64_t i = r->settled; i < r->sent; i++)
        sending_start(s, sending_row_at(s, i), i - r->first + 1);
    sending_wait(s);
    for (; r->settled < r->sent && sending_row_at(s, r->settled)->place.is_settled; r->settled++) {
        struct sending_row *row = sending_row_at(s, r->settled);

        if (row->status != 0)
            sending_note_refusal(s, row);
        r->settled_line = row->line;
        s->bytes -= row->command.n;
        mk_buf_done(&row->command);
    }
    r->committee = csv_committee_of(s->import->bond); /* a rotation may have come between */
    return r->settled > before;
}

static int sending_complain_of_doubt(struct sending *s)
{
    const struct csv_record *r = s->record;
    const struct sending_row *row = sending_row_at(s, r->settled);

    complain_at_stage(WRITE_SENT);
    if (row->status != MK_EUNKNOWN)
        return complain_for(row->status, &row->fault,
                            "%s; the rows in lines %" PRIu64 " to %" PRIu64
                            " of %s may have been applied; " SENDING_RESUME
                            ", within an hour, and none is applied twice",
                            row->fault.text, row->line, r->sent_line, s->import->path);
    return complain_for(
        row->status, &row->fault,
        "it is unknown whether the rows in lines %" PRIu64 " to %" PRIu64
        " of %s were applied (%s). Earlier rows are done, and later ones were not sent. Rows run "
        "in order, so look up the first that is missing, remove %s, and add --from-line with its "
        "line",
        row->line, r->sent_line, s->import->path, row->fault.text, s->import->progress.path);
}

static int sending_complain_of_stop(const struct sending *s)
{
    const bool is_halted = s->halt.text[0] != '\0';

    complain_at_stage(WRITE_APPLIED);
    return complain_because(
        is_halted ? STATUS_CHECK : STATUS_TIMEOUT,
        is_halted ? mk_cause_of(MK_EREFUSED, &s->halt) : MK_CAUSE_CANCELED,
        "%s after %" PRIu64 " of %" PRIu64 " rows%s; " SENDING_RESUME " after line %" PRIu64,
        is_halted ? "stopped" : "interrupted", s->record->settled, s->import->rows.n,
        is_halted ? ", since the next would be refused likewise" : "", s->record->settled_line);
}

static int sending_run(struct sending *s)
{
    struct csv_import *m = s->import;
    struct csv_record *r = s->record;
    uint64_t say_at = deadline_in(SENDING_SAY_MS);
    /* With no row in doubt, the last series is not needed, so it may have been forgotten. */
    int status = r->sent > r->settled ? 0 : sending_open(s);

    sending_catch(SIGINT);
    sending_catch(SIGTERM);
    while (status == 0) {
        status = sending_load(s);
        if (status == 0)
            status = csv_progress_save(&m->progress);
        if (status != 0 || r->settled == r->sent)
            break;
        if (!sending_run_round(s))
            return sending_complain_of_doubt(s);
        if (left_until(say_at) <= 1) {
            (void)fprintf(stderr, "%s: %" PRIu64 " of %" PRIu64 " rows\n", m->path, r->settled,
                          m->rows.n);
            say_at = deadline_in(SENDING_SAY_MS);
        }
    }
    return status != 0 || r->settled == m->rows.n ? status : sending_complain_of_stop(s);
}

int csv_send(struct csv_import *m)
{
    struct sending *s = mk_alloc(sizeof *s);
    int status;

    s->import = m;
    s->record = &m->progress.record;
    status = sending_run(s);
    for (size_t i = 0; i < MK_SERIES_WINDOW; i++)
        mk_buf_done(&s->window[i].command);
    mk_free(s);
    return status;
}
