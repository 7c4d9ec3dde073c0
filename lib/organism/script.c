/* script.c - see script.h. The generated inputs are spread over several committees, so that the
 * cost of a snapshot at every step does not grow with their number. */
#include "organism/script.h"

#include <inttypes.h>

#define COMMITTEE_STEPS 200u

/* --- generated steps -------------------------------------------------------------------------- */

static struct organism_step script_random_wait(struct organism_script *s)
{
    static const uint64_t waits[] = {COA_SECOND_MS, 7 * COA_SECOND_MS, COA_MINUTE_MS,
                                     COA_HOUR_MS,   COA_DAY_MS,        40 * COA_DAY_MS};

    return (struct organism_step){ORGANISM_TIMER,
                                  .ms = waits[organism_random(&s->random, MK_COUNT(waits))]};
}

static struct organism_step script_random_gap(struct organism_script *s, struct organism_step step)
{
    const uint64_t first = 1 + organism_random(&s->random, 100000);

    step.kind = ORGANISM_GAP;
    step.value = organism_gap_input(first, first + organism_random(&s->random, 1000), &s->arena);
    return step;
}

static struct organism_step script_random_step(struct organism_script *s, unsigned revision)
{
    const struct coa_organism *o = s->organism->author;
    const struct organism_step *samples = (const void *)s->samples.p;
    const unsigned n_calls = o->n_commands + o->n_queries, n_rules = n_calls + o->n_sources;
    const uint64_t choice = organism_random(&s->random, 10);
    struct organism_step step = {.sender = organism_random_sender(&s->random)};
    const struct mk_type *key = NULL, *value;

    if (choice == 0 || n_rules == 0)
        return script_random_wait(s);
    if (choice < 4 && organism_steps_count(&s->samples) > 0)
        return samples[organism_random(&s->random, organism_steps_count(&s->samples))];
    step.index = (unsigned)organism_random(&s->random, n_rules);
    if (step.index >= n_calls) {
        step.kind = ORGANISM_SOURCE;
        step.index -= n_calls;
        if (o->gap != NULL && organism_random(&s->random, 4) == 0)
            return script_random_gap(s, step);
        key = o->sources[step.index].surface.key;
        value = o->sources[step.index].surface.value;
        revision = MK_REVISION_ANY; /* its type has the revisions of the observed organism */
    } else {
        step.kind = step.index < o->n_commands ? ORGANISM_COMMAND : ORGANISM_QUERY;
        step.index -= step.kind == ORGANISM_QUERY ? o->n_commands : 0;
        value = organism_handler(s->organism, step.kind, step.index)->input;
    }
    step.key = organism_generate(&s->random, key, revision, &s->arena);
    step.value = organism_generate(&s->random, value, revision, &s->arena);
    return step;
}

static void script_add_start(struct organism_script *s)
{
    struct organism_step start = ORGANISM_STEP_START;

    start.index = s->first_revision;
    organism_steps_add(&s->steps, start);
}

/* A committee whose n steps are divided evenly among its revisions. */
static void script_add_committee(struct organism_script *s, uint64_t n)
{
    const unsigned n_revisions = s->organism->author->revision + 1u - s->first_revision;
    uint64_t done = 0;

    script_add_start(s);
    for (unsigned i = 0; i < n_revisions; i++) {
        const unsigned revision = s->first_revision + i;

        if (i > 0)
            organism_steps_add(&s->steps, (struct organism_step){ORGANISM_UPGRADE, revision});
        for (; done < n * (i + 1) / n_revisions; done++)
            organism_steps_add(&s->steps, script_random_step(s, revision));
    }
}

size_t organism_script_make(struct organism_script *s, const struct organism_step **ret,
                            uint64_t count)
{
    if (s->names_revisions)
        script_add_start(s);
    else if (s->lines.n > 0 || count == 0)
        script_add_committee(s, 0);
    mk_buf_put(&s->steps, s->lines.p, s->lines.n);
    for (; count > 0; count = mk_sub_sat(count, COMMITTEE_STEPS)) {
        script_add_committee(s, mk_min(count, COMMITTEE_STEPS));
        organism_steps_add(&s->steps,
                           (struct organism_step){ORGANISM_TIMER, .ms = 4000 * COA_DAY_MS});
    }
    *ret = (const void *)s->steps.p;
    return organism_steps_count(&s->steps);
}

void organism_script_done(struct organism_script *s)
{
    mk_buf_done(&s->samples);
    mk_buf_done(&s->lines);
    mk_buf_done(&s->steps);
    mk_arena_done(&s->arena);
}

/* --- one step --------------------------------------------------------------------------------- */

static void script_print_value(struct mk_buf *out, const struct mk_type *t, struct mk_bytes encoded)
{
    struct mk_arena arena = {0};
    const void *value = mk_decode_in(&arena, t, encoded);

    if (value != NULL)
        mk_print_json(out, t, value);
    else
        mk_buf_put_hex(out, encoded.p, encoded.n);
    mk_arena_done(&arena);
}

static void script_print_input(struct mk_buf *out, const struct mk_type *t, struct mk_bytes encoded)
{
    struct mk_buf whole = {0};

    script_print_value(&whole, t, encoded);
    organism_repeats_shorten(out, mk_buf_str(&whole));
    mk_buf_done(&whole);
}

static void script_print_commit(struct mk_buf *out, const struct mk_surface_spec *s,
                                const struct organism_step *step)
{
    mk_buf_printf(out, "observed commit of %s ", s->name);
    if (s->key != NULL) {
        script_print_input(out, s->key, step->key);
        mk_buf_put_str(out, " = ");
    }
    script_print_input(out, s->value, step->value);
}

static void script_print_gap(struct mk_buf *out, const struct mk_surface_spec *s,
                             const struct organism_step *step)
{
    struct mk_reader in = {step->value.p, step->value.n};

    mk_buf_printf(out, "gap in %s from %" PRIu64, s->name, mk_read_varint(&in));
    mk_buf_printf(out, " to %" PRIu64, mk_read_varint(&in));
}

void organism_step_print(struct mk_buf *out, const struct organism *o,
                         const struct organism_step *step)
{
    const struct coa_handler *h = organism_handler(o, step->kind, step->index);

    switch (step->kind) {
    case ORGANISM_COMMAND:
    case ORGANISM_QUERY:
        mk_buf_printf(out, "%s {\"%s\":", step->kind == ORGANISM_QUERY ? "query" : "command",
                      h->name);
        script_print_input(out, organism_type_or_empty(h->input), step->value);
        mk_buf_put_u8(out, '}');
        if (step->kind == ORGANISM_COMMAND)
            mk_buf_printf(out, " from %s", step->sender);
        break;
    case ORGANISM_SOURCE:
        script_print_commit(out, &o->author->sources[step->index].surface, step);
        break;
    case ORGANISM_GAP:
        script_print_gap(out, &o->author->sources[step->index].surface, step);
        break;
    case ORGANISM_START:
        mk_buf_put_str(out, "the start of a new committee");
        break;
    case ORGANISM_TIMER:
        mk_buf_printf(out, "the timers of the next %" PRIu64 " ms", step->ms);
        break;
    case ORGANISM_UPGRADE:
        mk_buf_printf(out, "the upgrade to revision %u", step->index);
        break;
    }
}

static int script_call(struct coa_test *t, struct mk_buf *out, const struct organism_step *step,
                       struct mk_fault *reterr)
{
    const struct coa_handler *h = organism_handler(t->organism, step->kind, step->index);
    const struct mk_peer sender = coa_test_peer(step->sender);
    struct mk_bytes answer = {0};
    struct mk_buf input = {0};
    int rv;

    mk_buf_put(&input, step->key.p, step->key.n);
    mk_buf_put(&input, step->value.p, step->value.n);
    rv = organism_test_call(t, &answer, step->kind, step->index, &sender, mk_buf_bytes(&input),
                            reterr);
    if (rv == 0 && h != NULL && h->answer != NULL)
        script_print_value(out, h->answer, answer);
    mk_buf_done(&input);
    return rv;
}

/* A WebAssembly module begins at its own revision, so this one may be in force already. */
static int script_reach_revision(struct coa_test *t, unsigned revision, struct mk_fault *reterr)
{
    int rv = 0;

    for (unsigned at = t->machine->base.revision; at < revision && rv == 0; at++)
        rv = coa_test_upgrade(t, reterr);
    return rv;
}

int organism_step_run(struct coa_test *t, struct mk_buf *out, const struct organism_step *step)
{
    struct mk_fault why = {{0}};
    int rv = 0;

    if (step->kind == ORGANISM_START || step->kind == ORGANISM_TIMER)
        rv = coa_test_advance(t, step->ms, &why);
    else if (step->kind != ORGANISM_UPGRADE)
        rv = script_call(t, out, step, &why);
    if (rv == 0 && (step->kind == ORGANISM_START || step->kind == ORGANISM_UPGRADE))
        rv = script_reach_revision(t, step->index, &why);
    if (rv != 0)
        mk_buf_put_str(out, why.text);
    return rv;
}
