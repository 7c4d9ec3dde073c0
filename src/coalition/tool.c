/* tool.c - what a service's command calls (coalition/tool.h), on top of its runner's operations. */
#include "coalition/form.h"

#include <coalition/clock.h>
#include <mosaik/display.h>
#include <mosaik/feed.h>

#include <stdio.h>
#include <string.h>

/* --- arguments and files ---------------------------------------------------------------------- */

const char *coa_tool_word(const struct coa_tool *t, const char *name, unsigned i)
{
    return t->ops->word(t, name, i);
}

const char *coa_tool_word_or(const struct coa_tool *t, const char *name, const char *otherwise)
{
    return coa_tool_has(t, name) ? coa_tool_word(t, name, 0) : otherwise;
}

bool coa_tool_has(const struct coa_tool *t, const char *name)
{
    return coa_tool_word(t, name, 0) != NULL;
}

unsigned coa_tool_count(const struct coa_tool *t, const char *name)
{
    unsigned n = 0;

    while (coa_tool_word(t, name, n) != NULL)
        n++;
    return n;
}

/* The word is read as the only key of a table, so that rules and messages are those of files. */
int coa_tool_value(struct coa_tool *t, const char *name, unsigned i, const struct mk_type *type,
                   void *io)
{
    const char *word = coa_tool_word(t, name, i);
    const struct mk_field field = {.name = name, .type = type};
    const struct mk_type holder = {
        .kind = MK_KIND_STRUCT, .name = name, .size = type->size, .fields = &field, .n_fields = 1};
    struct mk_fault fault = {{0}};
    struct reader r = {.file = "", .arena = &t->arena, .reterr = &fault};
    struct coa_tree value = {.kind = TOML_TEXT, .key = mk_str_of(name)};
    struct coa_tree table = {.kind = TOML_TABLE, .children = &value, .n = 1};
    int rv;

    if (word == NULL)
        return 0;
    value.text = mk_str_of(word);
    rv = coa_form_read(&r, &table, &(struct coa_form){.type = &holder}, name, io);
    mk_buf_done(&r.warnings);
    return rv == 0 ? 0 : coa_tool_misuse(t, "%s", fault.text + strspn(fault.text, ":0 "));
}

int coa_tool_values(struct coa_tool *t, const struct coa_tool_option *options)
{
    int status = 0;

    for (; options->name != NULL && status == 0; options++)
        status = coa_tool_value(t, options->name, 0, options->type, options->value);
    return status;
}

int coa_tool_text(struct coa_tool *t, const char *name, struct mk_bytes *ret)
{
    const char *word = coa_tool_word(t, name, 0);

    *ret = MK_BYTES(word, strlen(word));
    return strcmp(word, "-") == 0 ? coa_tool_read(t, word, /* secret= */ false, ret) : 0;
}

int coa_tool_read(struct coa_tool *t, const char *path, bool secret, struct mk_bytes *ret)
{
    return t->ops->read(t, path, secret, ret);
}

int coa_tool_write(struct coa_tool *t, const char *path, bool secret, struct mk_bytes content)
{
    return t->ops->write(t, path, secret, content);
}

int coa_tool_coalition(struct coa_tool *t, const char *file)
{
    return t->ops->coalition(t, file);
}

int coa_tool_key(struct coa_tool *t, unsigned i, const struct mk_key **ret)
{
    const char *path = coa_tool_word(t, "--key", i);

    return path != NULL ? t->ops->key(t, path, ret) : coa_tool_misuse(t, "--key FILE is missing");
}

/* --- the network ------------------------------------------------------------------------------ */

static void tool_interrupt(void *t, int signo)
{
    (void)signo;
    ((struct coa_tool *)t)->interrupted = true;
}

void coa_tool_catch_interrupt(struct coa_tool *t)
{
    mk_loop_on_signal(t->loop, tool_interrupt, t);
}

static bool tool_is_interrupted(void *t)
{
    return ((struct coa_tool *)t)->interrupted;
}

bool coa_tool_pause(struct coa_tool *t, uint32_t ms)
{
    return !mk_loop_run_until(t->loop, tool_is_interrupted, t, ms);
}

int coa_tool_bond(struct coa_tool *t, const char *file, const char *component, struct mk_bond **ret)
{
    return t->ops->bond(t, file, component, ret);
}

uint32_t coa_tool_left_ms(const struct coa_tool *t)
{
    return t->ops->left_ms(t);
}

void coa_tool_note_clock(struct coa_tool *t, const struct mk_bond *bond)
{
    struct mk_fault warning;

    if (mk_bond_clock_warning(bond, &warning))
        coa_tool_note(t, "%s", warning.text);
}

int coa_tool_time(struct coa_tool *t, struct mk_bond *bond, const struct mk_surface_spec *spec,
                  uint64_t *ret_ms)
{
    struct mk_fault fault = {{0}};
    struct mk_time now;
    int rv = mk_bond_time_wait(bond, &now, spec, coa_tool_left_ms(t), &fault);

    coa_tool_note_clock(t, bond);
    if (rv == 0)
        *ret_ms = now.ms;
    return coa_tool_fail(t, rv, &fault);
}

int coa_tool_execute(struct coa_tool *t, struct mk_bond *bond, const struct mk_type *type,
                     const void *command, struct mk_outcome *ret)
{
    struct mk_fault fault = {{0}};
    struct mk_buf bytes = {0};
    int rv = mk_validate(type, command, &fault);

    if (rv == 0) {
        mk_encode(&bytes, type, command);
        rv = mk_execute_wait(bond, ret, mk_buf_bytes(&bytes), MK_STEP_CERTIFIED,
                             coa_tool_left_ms(t), &t->arena, &fault);
    }
    mk_buf_done(&bytes);
    return coa_tool_fail(t, rv, &fault);
}

int coa_tool_query(struct coa_tool *t, struct mk_bond *bond, const struct mk_type *type,
                   const void *query, const struct mk_type *answer_type, void *ret)
{
    struct mk_fault fault = {{0}};
    struct mk_outcome outcome;
    int rv = mk_query_wait(bond, &outcome, mk_encode_in(&t->arena, type, query), MK_READ_LINEAR,
                           coa_tool_left_ms(t), &t->arena, &fault);

    if (rv == 0)
        rv = mk_decode(ret, answer_type, outcome.answer, &t->arena, &fault);
    return coa_tool_fail(t, rv, &fault);
}

int coa_tool_tail(struct coa_tool *t, struct mk_bond *bond, const struct coa_tool_tail *tail)
{
    const struct mk_feed_options from = {coa_tool_has(t, "--oldest") ? MK_FEED_OLDEST
                                                                     : MK_FEED_NEWEST};
    const uint32_t wait_ms =
        tail->count == UINT64_MAX ? UINT32_MAX : coa_tool_left_ms(t) + tail->cadence_ms;
    void *value = mk_arena_take(&t->arena, tail->stream->value->size);
    struct mk_fault fault = {{0}};
    struct mk_feed *feed = NULL;
    int rv = mk_feed_open(bond, &feed, tail->stream, &from, NULL, NULL);

    for (uint64_t i = 0; rv == 0 && i < tail->count; i++) {
        struct mk_arena arena = {0};
        struct mk_bytes item;
        uint64_t index;

        do
            rv = mk_feed_next_wait(feed, &item, &index, wait_ms, &arena, &fault);
        while (rv == MK_ETIMEDOUT && tail->count == UINT64_MAX);
        if (rv == 0 && mk_feed_lost(feed) > 0)
            coa_tool_note(t, "lost: %llu items before %llu", (unsigned long long)mk_feed_lost(feed),
                          (unsigned long long)index);
        if (rv == 0)
            rv = mk_decode(value, tail->stream->value, item, &arena, &fault);
        if (rv == 0)
            rv = tail->show(t, tail->arg, index, value, &fault);
        mk_arena_done(&arena);
    }
    mk_feed_close(feed);
    return coa_tool_fail(t, rv, &fault);
}

/* --- output ----------------------------------------------------------------------------------- */

/** As JSON; hex loses its quotes. */
static void tool_put_field(struct mk_buf *line, const struct mk_field *f, const uint8_t *value)
{
    enum mk_kind kind = f->type->kind;
    size_t quote = kind == MK_KIND_ID || kind == MK_KIND_PEER || kind == MK_KIND_ARRAY;
    struct mk_buf json = {0};

    mk_print_json(&json, f->type, value + f->offset);
    mk_buf_printf(line, "%s%s ", line->n > 0 ? ", " : "", f->name);
    mk_buf_put(line, json.p + quote, json.n - 2 * quote);
    mk_buf_done(&json);
}

void coa_tool_say(struct coa_tool *t, const struct mk_type *type, const void *value)
{
    struct mk_buf line = {0}, shown = {0};

    if (t->json || type->kind != MK_KIND_STRUCT) {
        mk_print_json(&line, type, value);
    } else {
        for (size_t i = 0; i < type->n_fields; i++)
            tool_put_field(&line, &type->fields[i], value);
    }
    mk_display_put(&shown, mk_buf_str(&line), MK_DISPLAY_JSON);
    mk_buf_done(&line);
    coa_tool_print_buf(t, &shown);
}

void coa_tool_print_buf(struct coa_tool *t, struct mk_buf *text)
{
    if (text->n > 0 && text->p[text->n - 1] == '\n')
        text->n--;
    t->ops->print(t, mk_buf_bytes(text));
    mk_buf_done(text);
}

void coa_tool_print(struct coa_tool *t, const char *fmt, ...)
{
    va_list ap;
    char *line;
    size_t n;

    va_start(ap, fmt);
    n = (size_t)vsnprintf(NULL, 0, fmt, ap);
    va_end(ap);
    line = mk_alloc(n + 1);
    va_start(ap, fmt);
    vsnprintf(line, n + 1, fmt, ap);
    va_end(ap);
    t->ops->print(t, MK_BYTES(line, n));
    mk_free(line);
}

int coa_tool_fail(struct coa_tool *t, int err, const struct mk_fault *fault)
{
    return err != 0 ? t->ops->fail(t, err, fault) : 0;
}

int coa_tool_error(struct coa_tool *t, int err, const char *fmt, ...)
{
    char text[MK_FAULT_MAX];
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    return coa_tool_error_from(t, err, NULL, "%s", text);
}

int coa_tool_error_from(struct coa_tool *t, int err, const struct mk_fault *inner, const char *fmt,
                        ...)
{
    char text[MK_FAULT_MAX];
    struct mk_fault fault;
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    return coa_tool_fail(t, mk_fault_from(&fault, err, inner, "%s", text), &fault);
}

void coa_tool_note(struct coa_tool *t, const char *fmt, ...)
{
    char text[MK_FAULT_MAX];
    struct mk_fault line;
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    mk_fault(&line, 0, "%s", text);
    if (t->ops->note != NULL)
        t->ops->note(t, line.text);
    else
        coa_tool_fail(t, MK_EREFUSED, &line);
}

int coa_tool_misuse(struct coa_tool *t, const char *fmt, ...)
{
    char rule[MK_FAULT_MAX * 3 / 4];
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(rule, sizeof rule, fmt, ap);
    va_end(ap);
    return coa_tool_error(t, MK_EINVALID, "%s: %s; see `%s --help`", t->name, rule, t->name);
}

int coa_tool_spawn(struct coa_tool *t, const char *const *argv, const struct coa_tool_file *files,
                   size_t n_files)
{
    return t->ops->spawn(t, argv, files, n_files);
}
