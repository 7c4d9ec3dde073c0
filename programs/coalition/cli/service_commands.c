/* service_commands.c - see service_commands.h.
 *
 * Options may come before a verb (`atlas --json list`), so the line is parsed with the options of
 * every command that its first words leave possible, and is then checked against the one that it
 * names. */
#include "service_commands.h"
#include "project.h"
#include "arguments.h"
#include "commands.h"
#include "confirm.h"
#include "target_words.h"
#include "tilde.h"
#include "known_services.h"

#include <internal/assert.h>
#include <internal/cleanup.h>
#include <mosaik/text.h>

#include <stdio.h>
#include <string.h>

struct given {
    const struct cli_option *option;
    const char *value;
    unsigned n_before; /* words before it, with the family's */
};

struct parser {
    struct mk_arena arena;
    const struct coa_command **candidates;  /* ends with NULL */
    struct mk_buf options;                  /* struct cli_option */
    const char **words;                     /* the family's is the first */
    const struct cli_option *reach_options; /* those of every command that connects */
    struct words parsed;                    /* grows while options are noted */
    struct given *given;
    unsigned n_words, n_given;
    struct service_call call;
};

/* --- names ----------------------------------------------------------------------------------- */

/** Every command once, though several services may list it; ends with NULL. */
static const struct coa_command **commands_all(struct mk_arena *a)
{
    const struct coa_command **all;
    struct mk_buf b = {0};

    for (const struct coa_service *const *s = coa_known_services(); *s != NULL; s++) {
        for (const struct coa_command *c = (*s)->commands; c != NULL && c->name != NULL; c++) {
            bool known = false;

            all = (void *)b.p;
            for (size_t i = 0; i < b.n / sizeof c; i++)
                known |= strcmp(all[i]->name, c->name) == 0;
            if (!known)
                mk_buf_put(&b, &c, sizeof c);
        }
    }
    mk_buf_put(&b, &(void *){NULL}, sizeof *all);
    all = mk_arena_copy(a, b.p, b.n);
    mk_buf_done(&b);
    return all;
}

/** A name without its first n words. */
static const char *commands_name_after(const char *name, unsigned n)
{
    for (; n > 0; n--) {
        name += strcspn(name, " ");
        name += *name == ' ';
    }
    return name;
}

static struct mk_str commands_name_first(const char *name)
{
    return (struct mk_str){name, strcspn(name, " ")};
}

static unsigned commands_name_match(const char *name, const char *const *words, unsigned n)
{
    unsigned i = 0;

    for (; i < n && *name != '\0' && mk_str_is(commands_name_first(name), words[i]); i++)
        name = commands_name_after(name, 1);
    return i;
}

/** Keeps the commands whose names match most of the words, and returns how many words those are. */
static unsigned commands_narrow(const struct coa_command **v, const char *const *words, unsigned n)
{
    unsigned best = 0, kept = 0;

    for (unsigned i = 0; v[i] != NULL; i++) {
        unsigned m = commands_name_match(v[i]->name, words, n);

        if (m > best) {
            best = m;
            kept = 0;
        }
        if (m == best)
            v[kept++] = v[i];
    }
    v[kept] = NULL;
    return best;
}

/* --- options --------------------------------------------------------------------------------- */

/* An option is only noted until the words have named the command. */
static void option_note(const struct cli_option *o, const char *value)
{
    struct parser *p = o->to;

    p->given[p->n_given++] = (struct given){o, value, 1 + p->parsed.n};
}

/** Adds an option unless it is there; the table keeps a zeroed entry at its end. */
static void option_add(struct parser *p, struct cli_option o)
{
    struct cli_option *table = (void *)p->options.p;
    size_t n = p->options.n / sizeof o - 1;

    if (option_find(table, o.name, o.letter) != NULL)
        return;
    if (option_find(table, NULL, o.letter) != NULL)
        o.letter = 0;
    table[n] = (struct cli_option){
        o.name,  o.letter,           o.value,           o.help, .take = option_note,
        .to = p, .hidden = o.hidden, .yields = o.yields};
    mk_buf_put(&p->options, &(struct cli_option){0}, sizeof o);
}

static struct cli_option option_of(const struct parser *p, const struct coa_command *c,
                                   const struct usage_item *item)
{
    struct cli_option o = {item->name[1] == '-' ? item->name + 2 : NULL, item->letter, item->value};
    const struct cli_option *common = option_find(p->reach_options, o.name, 0);
    size_t n = strlen(item->name);

    if (common != NULL && !c->offline) {
        o = *common;
        if (o.letter == 'k' && item->depth == 0)
            o.help = "Connect with this key";
    }
    if (strcmp(item->name, "--yes") == 0)
        o.help = CONFIRM_HELP;
    if (strcmp(item->name, "--expect") == 0) {
        o.help = HELP_EXPECT;
        o.yields = true;
    }
    for (const char *const *line = c->options; line != NULL && *line != NULL; line++) {
        if (strncmp(*line, item->name, n) == 0 && strncmp(*line + n, ": ", 2) == 0)
            o.help = *line + n + 2;
    }
    return o;
}

/* A command that is offline, or checks the pin itself, names the option in its usage. */
static bool parser_implies_pin(const struct coa_command *c, const struct usage *u)
{
    return !c->offline && usage_find(u, "--expect") < 0 && target_pinned_word(u) != NULL;
}

static int parser_usage(struct parser *p, const struct coa_command *c)
{
    struct mk_fault fault = {{0}};
    int rv;

    p->call.usage = (struct usage){.arena = &p->arena};
    rv = usage_parse(&p->call.usage, c->usage, &fault);
    if (rv == 0 && confirm_applies(c->name))
        rv = usage_parse(&p->call.usage, "[--yes]", &fault);
    p->call.pin_is_implied = rv == 0 && parser_implies_pin(c, &p->call.usage);
    if (p->call.pin_is_implied)
        rv = usage_parse(&p->call.usage, "[--expect HEX]", &fault);
    if (rv == 0)
        return 0;
    return complain_from(STATUS_CHECK, &fault, "the usage text of `%s` is wrong: %s", c->name,
                         fault.text);
}

static int parser_options(struct parser *p)
{
    const struct usage *u = &p->call.usage;
    struct cli_option json = {"json", 'j', NULL, "Print JSON objects, one per line"};
    bool reaches = false, facts = false;

    mk_buf_put(&p->options, &(struct cli_option){0}, sizeof(struct cli_option));
    for (const struct coa_command **c = p->candidates; *c != NULL; c++) {
        if (parser_usage(p, *c) != 0)
            return STATUS_CHECK;
        for (unsigned i = 0; i < u->n; i++) {
            if (usage_is_option(&u->v[i]))
                option_add(p, option_of(p, *c, &u->v[i]));
        }
        reaches |= !(*c)->offline;
        facts |= (*c)->keys != NULL;
    }
    for (unsigned i = 0; reaches && p->reach_options[i].name != NULL; i++) {
        struct cli_option o = p->reach_options[i];

        /* These two are accepted everywhere, so that one set of flags fits a family. */
        o.hidden = strcmp(o.name, "max-age") == 0 || strcmp(o.name, "trace") == 0;
        option_add(p, o);
    }
    json.hidden = !facts;
    option_add(p, json);
    return 0;
}

/* --- the command line ------------------------------------------------------------------------ */

/** Sets the command that the words name, and returns how many words its name has. */
static unsigned parser_choose(struct parser *p)
{
    const struct coa_command **v = p->candidates;
    unsigned n = commands_narrow(v, p->words, p->n_words);
    struct mk_buf verbs = {0};
    const char *text;

    for (unsigned i = 0; v[i] != NULL; i++) {
        p->call.command = v[i];
        if (*commands_name_after(v[i]->name, n) == '\0')
            return n;
    }
    for (unsigned i = 0; v[i] != NULL; i++)
        mk_buf_printf(&verbs, "%s%s",
                      i == 0             ? ""
                      : v[i + 1] != NULL ? ", "
                                         : " or ",
                      commands_name_after(v[i]->name, n));
    text = mk_arena_keep(&p->arena, &verbs).p;
    if (n < p->n_words)
        wrong_verb(p->words[n], text);
    wrong_usage("expected %s", text);
}

/** These options are read as plain numbers by their commands, so a duration is converted here. */
static const char *parser_value(const struct usage_item *item, const char *value)
{
    static const struct cli_option durations[] = {
        {"timeout", 0, "S", .unit_ms = SECOND_MS}, {"max-age", 0, "S", .unit_ms = SECOND_MS},
        {"linger", 0, "S", .unit_ms = SECOND_MS},  {"deadline", 0, "S", .unit_ms = SECOND_MS},
        {"days", 0, "N", .unit_ms = COA_DAY_MS},   {0}};
    const struct cli_option *o = option_find(durations, item->name + strspn(item->name, "-"), 0);

    if (value == NULL)
        return "";
    if (o != NULL && mk_str_is(mk_str_of(item->value), o->value))
        return option_in_units(o->name, value, o->unit_ms);
    return tilde_expand(item->value, value);
}

static void parser_give(struct usage *u, int at, const char *value)
{
    if (at >= 0)
        usage_give(u, &u->v[at], parser_value(&u->v[at], value));
}

/** Returns the option's place in the usage, or -1. */
static int parser_take(struct parser *p, const struct given *g)
{
    struct service_call *call = &p->call;
    const struct cli_option *common = option_find(p->reach_options, g->option->name, 0);
    const char *name = g->option->name != NULL
                           ? mk_arena_printf(&p->arena, "--%s", g->option->name)
                           : mk_arena_printf(&p->arena, "-%c", g->option->letter);
    int at = usage_find(&call->usage, name);

    parser_give(&call->usage, at, g->value);
    parser_give(&call->common, usage_find(&call->common, name), g->value);
    if (common != NULL && !call->command->offline)
        option_store(common, g->value);
    else if (strcmp(name, "--json") == 0)
        call->json = call->command->keys != NULL; /* any other has only errors as JSON */
    else if (at < 0)
        wrong_usage("%s: `%s` has no such option", name, call->command->name);
    return at;
}

/** Takes every option, and moves the further values of `--docs A B C` from the words to it. */
static void parser_take_all(struct parser *p, unsigned n_name)
{
    const struct usage *u = &p->call.usage;
    unsigned kept = p->n_given > 0 ? p->given[0].n_before : p->n_words;

    for (unsigned i = 0; i < p->n_given; i++) {
        const struct given *g = &p->given[i];
        unsigned end = i + 1 < p->n_given ? g[1].n_before : p->n_words;
        int at = parser_take(p, g);
        bool more = at >= 0 && kept >= n_name && usage_takes_more(u, &u->v[at], kept - n_name);

        for (unsigned k = g->n_before; k < end; k++) {
            if (more)
                parser_take(p, &(struct given){g->option, p->words[k]});
            else
                p->words[kept++] = p->words[k];
        }
    }
    p->n_words = kept;
}

static void parser_end(struct parser *p)
{
    struct service_call *call = &p->call;
    unsigned n = parser_choose(p);
    struct mk_fault fault = {{0}};

    parser_usage(p, call->command); /* parser_options() found it sound */
    if (!call->command->offline) {
        MK_MUST(usage_parse(&call->usage, "[--key FILE]", NULL));
        call->common.arena = &p->arena;
        MK_MUST(usage_parse(&call->common,
                            "--ticket FILE... --attest FILE --through ADDR... --timeout S", NULL));
    }
    parser_take_all(p, n);
    call->reach.trace &= usage_find(&call->usage, "--trace") >= 0;
    if (target_match(call, p->words + n, p->n_words - n, &fault) != 0)
        wrong_usage("%s: expected %s", fault.text,
                    *call->command->usage != '\0' ? call->command->usage : "no argument");
}

/** A line for each command that is still possible. */
static const char *parser_forms(struct parser *p)
{
    struct mk_buf lines = {0};

    for (const struct coa_command **v = p->candidates; *v != NULL; v++) {
        const char *verb = commands_name_after((*v)->name, 1);

        mk_buf_printf(&lines, "%s%s%s\n", verb, *verb != '\0' ? " " : "", (*v)->usage);
    }
    return mk_arena_keep(&p->arena, &lines).p;
}

static void parser_run(struct parser *p, int argc, char **argv)
{
    const struct syntax syntax = {
        .usage = parser_forms(p), .options = (void *)p->options.p, .most = WORDS_ANY};

    parse_options(&p->parsed, &syntax, argc, argv);
    for (unsigned i = 0; i < p->parsed.n; i++)
        p->words[p->n_words++] = p->parsed.v[i];
    parser_end(p);
}

/* A command whose usage ends in [ARGUMENT...] has options that only it knows. It gets its words as
 * they were typed, unless they begin with a call for help. False: this is no such line. */
static bool parser_pass_through(struct parser *p, unsigned n_name, int argc, char **argv)
{
    const struct coa_command *c = p->candidates[0];
    const char *tail = strrchr(c->usage, ' ');
    const unsigned n = (unsigned)argc - n_name;
    const char **words;

    if (p->candidates[1] != NULL || *commands_name_after(c->name, n_name) != '\0' || tail == NULL ||
        strcmp(tail, " [ARGUMENT...]") != 0 || n == 0 || strcmp(argv[n_name], "--help") == 0 ||
        strcmp(argv[n_name], "-h") == 0)
        return false;
    p->call.command = c;
    words = mk_arena_copy(&p->arena, argv + n_name, n * sizeof *words);
    for (unsigned i = 0; i < n && strcmp(words[i], "--") != 0; i++) {
        if (argument_is_json(words[i]) || strcmp(words[i], "-j") == 0) {
            complain_as_json();
            words[i] = "--json";
        }
    }
    return parser_usage(p, c) == 0 && target_match(&p->call, words, n, NULL) == 0;
}

/** only may be NULL: all commands of the services are then candidates. */
static int commands_parse_and_run(const struct coa_command *only, int argc, char **argv)
{
    struct parser p = {.call.reach.timeout_ms = TIMEOUT_MS_DEFAULT};
    struct reach *r = &p.call.reach;
    const struct cli_option reach_options[] = {
        OPTIONS_IDENTITY(r), OPTION_THROUGH(r), OPTION_TIMEOUT(r, "the committee"),
        OPTION_AGE(r),       OPTION_TRACE(r),   {0}};
    const struct coa_command *candidates[] = {only, NULL};
    size_t letters = 0; /* each may be an option */
    unsigned n_name;
    int status;

    for (int i = 0; i < argc; i++)
        letters += argv[i][0] == '-' ? strlen(argv[i]) : 1;
    p.reach_options = reach_options;
    p.given = mk_arena_take(&p.arena, letters * sizeof *p.given);
    p.words = mk_arena_take(&p.arena, (size_t)argc * sizeof *p.words);
    p.words[p.n_words++] = argv[0];
    p.candidates = only != NULL ? candidates : commands_all(&p.arena);
    n_name = commands_narrow(p.candidates, (const char *const *)argv, (unsigned)argc);
    argv[0] = mk_arena_printf(&p.arena, "coalition %s", argv[0]);
    status = parser_options(&p);
    if (status == 0) {
        if (!parser_pass_through(&p, n_name, argc, argv))
            parser_run(&p, argc, argv);
        p.call.family = mk_arena_printf(&p.arena, "coalition %s", p.call.command->name);
        if (commands_purpose() == PURPOSE_RUN) {
            project_switch_by_node(p.call.command->name);
            status = service_tool_run(&p.call);
        }
    }
    mk_buf_done(&p.options);
    mk_arena_done(&p.arena);
    return status;
}

int service_commands_run(int argc, char **argv)
{
    return commands_parse_and_run(NULL, argc, argv);
}

int service_commands_forward(const struct coa_command *c, const char *const *words, size_t n)
{
    MK_AUTO_ARENA(arena);
    char **argv = mk_arena_take(&arena, (strlen(c->name) + n + 1) * sizeof *argv);
    int argc = 0;

    for (struct mk_str rest = mk_str_of(c->name); rest.n > 0;) {
        const struct mk_str word = mk_str_cut(&rest, ' ');

        argv[argc++] = mk_arena_printf(&arena, "%.*s", (int)word.n, word.p);
    }
    for (size_t i = 0; i < n; i++) {
        if (words[i] != NULL)
            argv[argc++] = mk_arena_printf(&arena, "%s", words[i]);
    }
    return commands_parse_and_run(c, argc, argv);
}
