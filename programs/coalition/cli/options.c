/* options.c - see options.h.
 *
 * A line is scanned twice. The first pass only finds the verb and any request for help, so that
 * help wins over every mistake and an error can name the verb's own help. The second stores the
 * values. */
#include "arguments.h"
#include "help.h"
#include "suggest.h"
#include "tilde.h"
#include "project.h"

#include <mosaik/text.h>

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const struct catalog_entry *options_entry; /* of the line that was parsed last */
static struct mk_arena options_arena;             /* until the program ends */

void wrong_usage(const char *fmt, ...)
{
    const char *name =
        help_full_name(&options_arena, options_entry != NULL ? options_entry : commands_current());
    char text[800];
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    complain_exit(complain(STATUS_USAGE, "%s: %s; see `%s --help`", name, text, name));
}

void wrong_verb(const char *typed, const char *expected)
{
    const char *suggestion = suggest_command(&options_arena, options_entry, typed);

    if (*suggestion != '\0')
        wrong_usage("no command \"%s\"%s", typed, suggestion);
    wrong_usage("no command \"%s\"; expected %s", typed, expected);
}

/* --- values ---------------------------------------------------------------------------------- */

int parse_u64(uint64_t *ret, const char *text, uint64_t max)
{
    return mk_str_u64(ret, mk_str_of(text), max);
}

int parse_duration(uint64_t *ret_ms, const char *text, uint64_t unit_ms)
{
    uint64_t n = 0;

    if (parse_u64(&n, text, unit_ms != 0 ? UINT64_MAX / unit_ms : 0) == 0) {
        *ret_ms = n * unit_ms;
        return 0;
    }
    /* The reader of files has the syntax; it gets only characters that need no escape. */
    if (text[strspn(text, "0123456789mshd")] != '\0')
        return MK_EMALFORMED;
    return coa_read_json(ret_ms, &coa_ms_type, "duration",
                         mk_str_of(mk_arena_printf(&options_arena, "\"%s\"", text)), &options_arena,
                         NULL);
}

const char *option_in_units(const char *name, const char *value, uint64_t unit_ms)
{
    uint64_t ms = 0;

    if (parse_duration(&ms, value, unit_ms) != 0)
        wrong_usage("--%s is \"%s\"; it must be a number, or a time such as 90s, 10m, 1h or 7d",
                    name, value);
    if (unit_ms > SECOND_MS && ms % unit_ms != 0)
        wrong_usage("--%s is \"%s\"; it must be a whole number of %s", name, value, name);
    return mk_arena_printf(&options_arena, "%" PRIu64, ms / unit_ms + (ms % unit_ms != 0));
}

static void options_store_number(const struct cli_option *o, const char *value)
{
    const char *digits = o->unit_ms != 0 ? option_in_units(o->name, value, o->unit_ms) : value;

    if (parse_u64(o->number, digits, o->max) != 0 || *o->number < o->min)
        wrong_usage("--%s is \"%s\"; it must be a number from %" PRIu64 " to %" PRIu64 "%s",
                    o->name, value, o->min, o->max, o->unit_ms == SECOND_MS ? " (seconds)" : "");
}

static void options_store_ms(const struct cli_option *o, const char *value)
{
    uint64_t ms = 0;

    if (parse_duration(&ms, value, SECOND_MS) != 0 || ms == 0 || ms > HOUR_MS)
        wrong_usage("--%s is \"%s\"; it must be a time such as 500ms, 10s or 5m, up to an hour",
                    o->name, value);
    *o->ms = (uint32_t)ms;
}

void option_take_str(const struct cli_option *o, const char *value)
{
    ((struct mk_str *)o->to)[*o->count] = mk_str_of(value);
}

static bool timeout_given;

bool timeout_was_given(void)
{
    return timeout_given;
}

void option_store(const struct cli_option *o, const char *value)
{
    timeout_given = timeout_given || (o->name != NULL && strcmp(o->name, "timeout") == 0);
    value = tilde_expand(o->value, value);
    if (o->count != NULL && *o->count == o->max)
        wrong_usage("--%s may be given at most %u time%s", o->name, *o->count,
                    *o->count == 1 ? "" : "s");
    if (o->number != NULL)
        options_store_number(o, value);
    if (o->ms != NULL)
        options_store_ms(o, value);
    if (o->given != NULL)
        *o->given = true;
    if (o->text != NULL)
        o->text[o->count != NULL ? *o->count : 0] = value;
    if (o->take != NULL)
        o->take(o, value);
    if (o->count != NULL)
        ++*o->count;
}

/* --- checks of the whole line ---------------------------------------------------------------- */

void expect_words(const struct words *w, unsigned least, unsigned most, const char *usage)
{
    struct mk_buf forms = {0};

    if (w->n >= least && w->n <= most)
        return;
    for (const char *c = usage; *c != '\0'; c++) {
        if (*c == '\n')
            mk_buf_put_str(&forms, ", or ");
        else
            mk_buf_put_u8(&forms, (uint8_t)*c);
    }
    usage = mk_arena_keep(&options_arena, &forms).p;
    if (w->n < least)
        wrong_usage("an argument is missing: expected %s", usage);
    wrong_usage("too many arguments, from \"%s\" on: expected %s", w->v[most], usage);
}

static void options_check_verb(const char *word, const char *const *verbs)
{
    struct mk_buf list = {0};

    for (const char *const *v = verbs; *v != NULL; v++)
        if (strcmp(word, *v) == 0)
            return;
    for (const char *const *v = verbs; *v != NULL; v++)
        mk_buf_printf(&list, "%s%s", v == verbs ? "" : v[1] != NULL ? ", " : " or ", *v);
    wrong_verb(word, mk_arena_keep(&options_arena, &list).p);
}

static void options_check(const struct syntax *s, const struct words *w)
{
    if (s->verbs != NULL && w->n > 0)
        options_check_verb(w->v[0], s->verbs);
    expect_words(w, s->least, s->most, s->usage);
    for (const struct cli_option *o = s->options; option_exists(o); o++)
        if (o->required && *o->text == NULL)
            wrong_usage("--%s is missing", o->name);
}

/* --- parsing --------------------------------------------------------------------------------- */

/** "up"; empty for a service's command. */
static const char *options_builtin_name(void)
{
    const struct command *c = commands_current()->builtin;

    return c != NULL ? c->name : "";
}

/** The command's options, --program and --json. Common ones get their usual letter if it is free.
 */
static const struct cli_option *options_table(const struct syntax *s, struct words *w)
{
    static const struct cli_option usual[] = {{"json", 'j'}, {"key", 'k'},       {"timeout", 't'},
                                              {"yes", 'y'},  {"component", 'c'}, {0}};
    const struct cli_option *program = project_option(options_builtin_name());
    struct cli_option *table;
    size_t n = 0;

    while (s->options != NULL && option_exists(&s->options[n]))
        n++;
    table = mk_arena_take(&options_arena, (n + 3) * sizeof *table);
    for (size_t i = 0; i < n; i++)
        table[i] = s->options[i];
    if (program != NULL)
        table[n++] = *program;
    if (s->json != NULL)
        table[n] = (struct cli_option){"json", 0, NULL, s->json, .given = &w->json};
    for (struct cli_option *o = table; option_exists(o); o++) {
        const struct cli_option *common = option_find(usual, o->name, 0);

        if (common != NULL && o->letter == 0 && option_find(table, NULL, common->letter) == NULL)
            o->letter = common->letter;
    }
    return table;
}

/** The entry that argv[0] names. */
static const struct catalog_entry *options_family(const char *name)
{
    const struct catalog_entry *e = commands_current();

    while (e->parent != NULL && strcmp(e->name, name + strlen("coalition ")) != 0)
        e = e->parent;
    return e;
}

/** Sets `command`, and prints its help if the line asks for that. */
static void options_first_pass(const struct syntax *s, int argc, char **argv)
{
    struct arguments line = {s->options, argv + 1};
    bool expects_verb = true, help = false;
    struct words own = {
        .v = mk_arena_take(&options_arena, ((size_t)argc + WORDS_MAX) * sizeof *own.v)};
    const char *unknown = NULL;
    bool has_rest = false; /* what follows is another program's line */

    options_entry = options_family(argv[0]);
    for (struct argument a; (a = arguments_next(&line)).kind != ARGUMENT_END;) {
        help |= a.kind == ARGUMENT_HELP;
        if (a.kind == ARGUMENT_JSON && !has_rest)
            complain_as_json();
        if (a.kind == ARGUMENT_POSITIONAL && expects_verb) {
            const struct catalog_entry *verb = commands_verb(options_entry, a.typed);

            expects_verb = verb != NULL;
            unknown = verb == NULL && options_entry->children != NULL ? a.typed : NULL;
            if (verb != NULL) {
                line.next[-1] =
                    mk_arena_printf(&options_arena, "%s", catalog_name_in(options_entry, verb));
                options_entry = verb;
            }
        }
        if (a.kind == ARGUMENT_POSITIONAL && s->is_complete != NULL) {
            has_rest = has_rest || s->is_complete(&own);
            own.v[own.n++] = a.typed;
        }
    }
    /* Unlike -h, these count even where an option expects its value. */
    for (char **word = argv + 1; *word != NULL && strcmp(*word, "--") != 0; word++) {
        if (strcmp(*word, "--usage") == 0)
            commands_describe(PURPOSE_USAGE, options_entry);
        help |= strcmp(*word, "--help") == 0 || strcmp(*word, "-?") == 0;
    }
    if (help)
        commands_describe(PURPOSE_HELP, options_entry);
    /* In `society restore x --accept-loss` the mistake is the verb, not the option. */
    if (unknown == argv[1] && unknown != NULL && options_entry->builtin == NULL &&
        options_entry->service == NULL &&
        *suggest_command(&options_arena, options_entry, unknown) != '\0')
        wrong_verb(unknown, "");
}

static void options_report_mistake(const struct syntax *s, const struct argument *a)
{
    const char *name = a->option != NULL && a->option->name != NULL
                           ? mk_arena_printf(&options_arena, "--%s", a->option->name)
                           : a->typed;

    if (a->option != NULL)
        wrong_usage("%s %s", name,
                    a->kind == ARGUMENT_MISSING_VALUE ? "needs a value" : "takes no value");
    wrong_usage("%s: %s%s", name,
                a->kind == ARGUMENT_AMBIGUOUS ? "this abbreviation is ambiguous"
                                              : "there is no such option",
                suggest_option(&options_arena, s->options, a->typed));
}

static void options_second_pass(const struct syntax *s, struct words *w, char **argv)
{
    struct arguments line = {s->options, argv + 1};
    const struct cli_option *repeatable = NULL; /* the option just before, if it may be repeated */

    for (struct argument a; w->rest == NULL && (a = arguments_next(&line)).kind != ARGUMENT_END;) {
        if (a.kind == ARGUMENT_OPTION) {
            option_store(a.option, a.value);
            repeatable = a.option->count != NULL && a.value != NULL ? a.option : NULL;
        } else if (a.kind == ARGUMENT_JSON) {
            if (a.option != NULL)
                option_store(a.option, NULL);
            repeatable = NULL;
        } else if (a.kind != ARGUMENT_POSITIONAL) {
            options_report_mistake(s, &a);
        } else if (s->is_complete != NULL && s->is_complete(w)) {
            w->rest = line.next - 1;
        } else if (repeatable != NULL && (repeatable->takes_list || w->n >= s->most)) {
            option_store(repeatable, a.typed);
        } else {
            repeatable = NULL;
            w->v[w->n++] = a.typed;
        }
    }
}

void parse_options(struct words *ret, const struct syntax *s, int argc, char **argv)
{
    const enum purpose purpose = commands_purpose();
    struct syntax whole = *s;

    *ret = (struct words){
        .v = mk_arena_take(&options_arena, ((size_t)argc + WORDS_MAX) * sizeof *ret->v)};
    whole.options = options_table(s, ret);
    if (purpose != PURPOSE_RUN && purpose != PURPOSE_CHECK)
        help_print(purpose, commands_current(), &whole);
    options_first_pass(&whole, argc, argv);
    options_second_pass(&whole, ret, argv);
    options_check(&whole, ret);
    tilde_expand_words(s->usage, ret->v, ret->n);
}

void parse_command(struct words *ret, const struct syntax *s, int argc, char **argv)
{
    parse_options(ret, s, argc, argv);
    if (commands_purpose() == PURPOSE_CHECK)
        exit(STATUS_DONE);
    project_switch(options_builtin_name(), ret);
}
