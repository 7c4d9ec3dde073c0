/* samples.c - steps as lines of text: those that an author gives to `check organism`, and those
 * with which it says how to repeat a failure.
 *
 *     [SENDER] {"Add": {"amount": 2}}
 *     [SENDER] observe ROLE SURFACE {"key": "a", "value": 2}
 *     [SENDER] gap ROLE SURFACE {"first": 1, "last": 5}
 *     wait 2h
 *     revision 1
 */
#include "organism/script.h"

#include <mosaik/text.h>

#include <inttypes.h>
#include <string.h>

#define DEFAULT_SENDER "alice"

/* --- a step's input as one value -------------------------------------------------------------- */

static const struct mk_type *samples_struct(struct mk_arena *a, struct mk_field *fields, size_t n)
{
    const size_t align = _Alignof(max_align_t);
    struct mk_type t = {MK_KIND_STRUCT, "Input", .n_fields = n};

    for (size_t i = 0; i < n; i++) {
        fields[i].offset = t.size;
        t.size += (fields[i].type->size + align - 1) / align * align;
    }
    t.fields = mk_arena_copy(a, fields, n * sizeof *fields);
    return mk_arena_copy(a, &t, sizeof t);
}

const struct mk_type *organism_step_type(const struct organism *o, const struct organism_step *step,
                                         struct mk_arena *a)
{
    const struct coa_handler *h = organism_handler(o, step->kind, step->index);

    if (step->kind == ORGANISM_GAP)
        return samples_struct(
            a, (struct mk_field[]){{"first", &mk_u64_type}, {"last", &mk_u64_type}}, 2);
    if (step->kind == ORGANISM_SOURCE) {
        const struct mk_surface_spec *s = &o->author->sources[step->index].surface;
        struct mk_field fields[] = {{"key", s->key}, {"value", s->value}};

        return s->key != NULL ? samples_struct(a, fields, 2) : samples_struct(a, fields + 1, 1);
    }
    return h != NULL ? organism_type_or_empty(h->input) : NULL;
}

void *organism_step_input(const struct mk_type *t, const struct organism_step *step,
                          struct mk_arena *a)
{
    char *input;

    if (step->kind != ORGANISM_SOURCE)
        return mk_decode_in(a, t, step->value);
    input = mk_arena_take(a, t->size);
    for (size_t i = 0; i < t->n_fields; i++)
        if (mk_decode(input + t->fields[i].offset, t->fields[i].type,
                      i + 1 < t->n_fields ? step->key : step->value, a, NULL) != 0)
            return NULL;
    return input;
}

void organism_step_set_input(struct organism_step *step, const struct mk_type *t, const void *input,
                             struct mk_arena *a)
{
    const char *fields = input;

    if (step->kind != ORGANISM_SOURCE) {
        step->value = mk_encode_in(a, t, input);
        return;
    }
    if (t->n_fields == 2)
        step->key = mk_encode_in(a, t->fields[0].type, fields);
    step->value = mk_encode_in(a, t->fields[t->n_fields - 1].type,
                               fields + t->fields[t->n_fields - 1].offset);
}

/* --- reading ---------------------------------------------------------------------------------- */

/* One enum of the commands and then the queries, numbered from 0. */
static struct mk_type samples_call_type(struct organism_script *s)
{
    const struct mk_type *parts[] = {organism_type_or_empty(s->organism->service.command),
                                     organism_type_or_empty(s->organism->service.query)};
    struct mk_field *v =
        mk_arena_take(&s->arena, (parts[0]->n_fields + parts[1]->n_fields) * sizeof *v);
    uint32_t n = 0;

    for (size_t p = 0; p < MK_COUNT(parts); p++) {
        for (size_t i = 0; i < parts[p]->n_fields; i++, n++) {
            v[n] = parts[p]->fields[i];
            v[n].tag = n;
        }
    }
    return (struct mk_type){MK_KIND_ENUM, "Sample", mk_max(parts[0]->size, parts[1]->size),
                            .fields = v, .n_fields = n};
}

struct samples_reader {
    struct organism_script *script;
    struct mk_type calls;
    struct mk_arena scratch; /* of one line */
    struct mk_fault why;
};

static void *samples_read_json(struct samples_reader *r, const struct mk_type *t,
                               struct mk_str text)
{
    void *value = mk_arena_take(&r->scratch, t->size);
    struct mk_buf plain = {0};
    const bool expanded = organism_repeats_expand(&plain, text);

    text = mk_arena_keep(&r->scratch, &plain);
    if (expanded)
        return coa_read_json(value, t, "", text, &r->scratch, &r->why) == 0 ? value : NULL;
    mk_fault(&r->why, 0, "write a repetition as \"ab\"*3+\"c\" or [0]*3, of at most 4 MiB");
    return NULL;
}

static int samples_read_wait(struct samples_reader *r, struct organism_step *step,
                             struct mk_str text)
{
    struct mk_buf quoted = {0};

    mk_print_json_str(&quoted, mk_str_trim(text));
    step->kind = ORGANISM_TIMER;
    return coa_read_json(&step->ms, &coa_ms_type, "", mk_arena_keep(&r->scratch, &quoted),
                         &r->scratch, &r->why);
}

static int samples_read_call(struct samples_reader *r, struct organism_step *step,
                             struct mk_str text)
{
    const struct organism *o = r->script->organism;
    const unsigned n_commands = o->author->n_commands;
    const uint32_t *value = samples_read_json(r, &r->calls, text);

    if (value == NULL)
        return MK_EMALFORMED;
    step->kind = *value < n_commands ? ORGANISM_COMMAND : ORGANISM_QUERY;
    step->index = *value < n_commands ? *value : *value - n_commands;
    return organism_encode_input(o, &step->value, step->kind, step->index,
                                 (const char *)value + r->calls.fields[*value].offset,
                                 &r->script->arena, &r->why);
}

static int samples_read_source(struct samples_reader *r, struct organism_step *step,
                               enum organism_kind kind, struct mk_str text)
{
    const struct coa_organism *o = r->script->organism->author;

    step->kind = kind;
    for (step->index = 0; step->index < o->n_sources; step->index++) {
        const struct coa_observed *s = &o->sources[step->index];
        const struct mk_type *t;
        const void *input;

        if (!mk_str_skip(&text, mk_arena_printf(&r->scratch, "%s %s ", s->role, s->surface.name)))
            continue;
        t = organism_step_type(r->script->organism, step, &r->scratch);
        input = samples_read_json(r, t, text);
        if (input == NULL || mk_validate(t, input, &r->why) != 0)
            return MK_EMALFORMED;
        organism_step_set_input(step, t, input, &r->script->arena);
        return 0;
    }
    return mk_fault(&r->why, MK_EMALFORMED, "expected the role and the surface of a source");
}

static int samples_read_revision(struct samples_reader *r, struct mk_str text)
{
    struct organism_script *s = r->script;
    uint64_t revision;

    if (mk_str_u64(&revision, mk_str_trim(text), s->organism->author->revision) != 0 ||
        revision < s->revision)
        return mk_fault(&r->why, MK_EMALFORMED, "expected a revision from %u to %u", s->revision,
                        s->organism->author->revision);
    s->names_revisions = true;
    while (s->revision < revision)
        organism_steps_add(&s->lines, (struct organism_step){ORGANISM_UPGRADE, ++s->revision});
    return 0;
}

static bool samples_is_json(struct mk_str text)
{
    return mk_str_starts(text, "{") || mk_str_starts(text, "\"");
}

/* A sender may have the name of a keyword. */
static bool samples_skip_keyword(struct mk_str *line, const char *keyword)
{
    struct mk_str rest = *line;

    if (!mk_str_skip(&rest, keyword) || samples_is_json(mk_str_trim(rest)))
        return false;
    *line = mk_str_trim(rest);
    return true;
}

static int samples_read_input(struct samples_reader *r, struct organism_step *step,
                              struct mk_str line)
{
    struct mk_str rest = line;

    if (!samples_is_json(line) && memchr(line.p, ' ', line.n) != NULL &&
        !samples_skip_keyword(&rest, "observe ") && !samples_skip_keyword(&rest, "gap "))
        step->sender = mk_arena_str(&r->script->arena, mk_str_cut(&line, ' ')).p;
    if (samples_skip_keyword(&line, "observe "))
        return samples_read_source(r, step, ORGANISM_SOURCE, line);
    if (samples_skip_keyword(&line, "gap "))
        return samples_read_source(r, step, ORGANISM_GAP, line);
    return samples_read_call(r, step, line);
}

static int samples_read_line(struct samples_reader *r, struct mk_str line)
{
    struct organism_step step = {.sender = DEFAULT_SENDER};
    int rv;

    if (samples_skip_keyword(&line, "revision "))
        return samples_read_revision(r, line);
    rv = mk_str_skip(&line, "wait ") ? samples_read_wait(r, &step, line)
                                     : samples_read_input(r, &step, line);
    mk_arena_done(&r->scratch);
    if (rv == 0) {
        organism_steps_add(&r->script->lines, step);
        organism_steps_add(&r->script->samples, step);
    }
    return rv;
}

int organism_script_read(struct organism_script *s, const char *file, struct mk_str text,
                         struct mk_fault *reterr)
{
    struct samples_reader r = {s, samples_call_type(s)};

    text = mk_bytes_str(mk_without_bom(mk_str_bytes(text)));
    if (!mk_utf8_valid(text.p, text.n) || (text.n > 0 && memchr(text.p, 0, text.n) != NULL))
        return mk_fault(reterr, MK_EMALFORMED, "%s: save it as UTF-8", file);
    for (size_t number = 1; text.p != NULL; number++) {
        const struct mk_str line = mk_str_trim(mk_str_cut(&text, '\n'));

        if (line.n == 0 || line.p[0] == '#')
            continue;
        if (organism_steps_count(&s->samples) == ORGANISM_SAMPLES_MAX)
            return mk_fault(reterr, MK_ELIMIT, "%s has over %u samples; split it", file,
                            ORGANISM_SAMPLES_MAX);
        if (samples_read_line(&r, line) != 0)
            return mk_fault(reterr, MK_EMALFORMED, "%s:%zu: %s", file, number,
                            r.why.text + strspn(r.why.text, ":0123456789 "));
    }
    return 0;
}

/* --- printing --------------------------------------------------------------------------------- */

static void samples_print_input(struct mk_buf *out, const struct organism *o,
                                const struct organism_step *step)
{
    const struct coa_handler *h = organism_handler(o, step->kind, step->index);
    struct mk_arena arena = {0};
    const struct mk_type *t = organism_step_type(o, step, &arena);
    const void *input = organism_step_input(t, step, &arena);
    struct mk_buf json = {0};

    if (strcmp(step->sender, DEFAULT_SENDER) != 0)
        mk_buf_printf(out, "%s ", step->sender);
    if (h == NULL)
        mk_buf_printf(out, "%s %s %s ", step->kind == ORGANISM_GAP ? "gap" : "observe",
                      o->author->sources[step->index].role,
                      o->author->sources[step->index].surface.name);
    else
        mk_buf_printf(out, h->input != NULL ? "{\"%s\":" : "\"%s\"", h->name);
    if (input != NULL && (h == NULL || h->input != NULL)) {
        mk_print_json(&json, t, input);
        organism_repeats_shorten(out, mk_buf_str(&json));
        mk_buf_put_str(out, h != NULL ? "}" : "");
    }
    mk_buf_done(&json);
    mk_arena_done(&arena);
}

void organism_sample_print(struct mk_buf *out, const struct organism *o,
                           const struct organism_step *step)
{
    if (step->kind == ORGANISM_START || step->kind == ORGANISM_UPGRADE)
        mk_buf_printf(out, "revision %u", step->index);
    else if (step->kind == ORGANISM_TIMER)
        mk_buf_printf(out, "wait %" PRIu64 "ms", step->ms);
    else
        samples_print_input(out, o, step);
}
