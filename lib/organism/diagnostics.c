/* diagnostics.c - see diagnostics.h. */
#include "organism/diagnostics.h"
#include "organism/run.h"

#include <internal/fiber.h>
#include <internal/json.h>
#include <mosaik/display.h>
#include <mosaik/roster.h>
#include <mosaik/text.h>

#include <stdio.h>
#include <string.h>

struct diagnostics_failure {
    uint64_t entry, time_ms;
    struct mk_fault reason;
};

static void (*diagnostics_show)(const struct organism_line *line);

void organism_diagnostics_done(struct organism_diagnostics *d)
{
    mk_free(d->fuel.v);
    mk_buf_done(&d->failures);
}

void organism_fuel_note(struct organism_fuel *io, const char *rule, uint64_t used)
{
    size_t i = 0;

    while (i < io->n && strncmp(io->v[i].rule, rule, MK_NAME_MAX) != 0)
        i++;
    if (i == io->n) {
        io->v = mk_realloc(io->v, ++io->n * sizeof *io->v);
        memset(&io->v[i], 0, sizeof *io->v);
        (void)snprintf(io->v[i].rule, sizeof io->v[i].rule, "%s", rule);
    }
    io->v[i].most = mk_max(io->v[i].most, used);
}

/* --- output ----------------------------------------------------------------------------------- */

void organism_show_output(void (*show)(const struct organism_line *line))
{
    diagnostics_show = show;
}

void organism_run_print(struct organism_run *r, struct mk_bytes text)
{
    if (diagnostics_show == NULL || text.n == 0)
        return;
    if (r->output == NULL)
        r->output = mk_arena_take(&r->arena, ORGANISM_OUTPUT_BYTES);
    if (r->n_printed < ORGANISM_OUTPUT_BYTES)
        memcpy(r->output + r->n_printed, text.p,
               mk_min(text.n, ORGANISM_OUTPUT_BYTES - r->n_printed));
    r->n_printed += text.n;
}

static void diagnostics_show_line(struct organism_line *io, const char *rule, struct mk_str text)
{
    struct mk_buf safe = {0};

    if (io->number > ORGANISM_OUTPUT_LINES)
        return;
    if (io->number++ == ORGANISM_OUTPUT_LINES)
        text = MK_STR("(further lines are omitted)");
    mk_display_put(&safe, mk_str_of(rule), MK_DISPLAY_BRACES);
    mk_buf_put_str(&safe, ": ");
    mk_display_put(&safe, text, MK_DISPLAY_BRACES);
    io->text = mk_buf_text(&safe);
    diagnostics_show(io);
    mk_buf_done(&safe);
}

static void diagnostics_show_run(const struct organism_run *r, const struct mk_apply *a,
                                 const char *rule)
{
    struct organism_diagnostics *d = &r->machine->diagnostics;
    struct mk_str rest = {r->output, mk_min(r->n_printed, ORGANISM_OUTPUT_BYTES)};
    struct organism_line line = {0};

    if (a != NULL)
        line = (struct organism_line){&mk_apply_roster(a)->deployment, mk_apply_index(a),
                                      d->entry == mk_apply_index(a) ? d->n_lines : 0};
    while (rest.n > 0)
        diagnostics_show_line(&line, rule, mk_str_cut(&rest, '\n'));
    if (r->n_printed > ORGANISM_OUTPUT_BYTES)
        diagnostics_show_line(&line, rule, MK_STR("(further output is omitted)"));
    if (a != NULL) {
        d->entry = line.entry;
        d->n_lines = line.number;
    }
}

void organism_diagnostics_ran(const struct organism_run *r, const struct mk_apply *a,
                              const char *rule)
{
    r->machine->diagnostics.fuel.ran_out |= r->out_of_fuel;
    if (r->fuel_used > 0)
        organism_fuel_note(&r->machine->diagnostics.fuel, rule, r->fuel_used);
    if (r->n_printed > 0 && !mk_fiber_is_cancelled())
        diagnostics_show_run(r, a, rule);
}

/* --- failures --------------------------------------------------------------------------------- */

/* A repeated failure replaces its earlier record, so that it does not displace the others. */
void organism_diagnostics_failed(const struct organism_run *r, const struct mk_apply *a,
                                 const char *reason)
{
    struct diagnostics_failure f = {a != NULL ? mk_apply_index(a) : 0, r->machine->time_ms};
    struct mk_buf *all = &r->machine->diagnostics.failures;
    struct diagnostics_failure *v = (void *)all->p;
    const size_t n = all->n / sizeof f;
    size_t old = 0;

    if (mk_fiber_is_cancelled()) /* the member has ended the run, through no fault of the rule */
        return;
    mk_fault(&f.reason, 0, "%s", reason);
    while (old < n && strcmp(v[old].reason.text, f.reason.text) != 0)
        old++;
    if (old == ORGANISM_FAILURES_KEPT)
        old = 0;
    if (old < n) {
        memmove(v + old, v + old + 1, (n - old - 1) * sizeof f);
        all->n -= sizeof f;
    }
    mk_buf_put(all, &f, sizeof f);
}

void organism_diagnostics_put_failures(const struct mk_machine *m, struct mk_buf *json)
{
    const struct mk_buf *all = &organism_machine_of(m)->diagnostics.failures;
    const struct diagnostics_failure *v = (const void *)all->p;
    json_t *list = json_array();

    for (size_t i = 0; i < all->n / sizeof *v; i++)
        json_array_append_new(list, json_pack("{s:I, s:I, s:o}", "entry", (json_int_t)v[i].entry,
                                              "time_ms", (json_int_t)v[i].time_ms, "reason",
                                              json_text(mk_str_of(v[i].reason.text))));
    mk_json_write(json, list);
}
