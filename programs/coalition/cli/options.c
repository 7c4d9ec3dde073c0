/* options.c - see options.h. glibc's argp splits the line and lays out the help. */
#include "program.h"
#include "tilde.h"

#include <mosaik/text.h>

#include <argp.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define KEY_FIRST 256 /* argp's keys for options without a letter */

struct parsing {
    const struct syntax *syntax;
    struct words *words;
    struct cli_option *options; /* the command's, and --json */
    struct argp_option *table;  /* the same for argp */
    size_t n_options;
    const struct cli_option *repeatable; /* the option just before, if it may be repeated */
    char **argv;                         /* as it was typed */
    int argc;
};

static const char *command_name;
static struct mk_arena kept; /* until the program ends */

void wrong_usage(const char *fmt, ...)
{
    char text[800];
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    exit(complain(STATUS_USAGE, "%s: %s; see `%s --help`", command_name, text, command_name));
}

/* --- values ---------------------------------------------------------------------------------- */

int parse_u64(uint64_t *ret, const char *text, uint64_t max)
{
    return mk_str_u64(ret, mk_str_of(text), max);
}

int parse_timeout(uint32_t *ret_ms, const char *text)
{
    size_t n = strlen(text);
    uint64_t v, unit = 1000;

    if (n > 2 && strcmp(text + n - 2, "ms") == 0) {
        unit = 1;
        n -= 2;
    } else if (n > 1 && text[n - 1] == 's') {
        n--;
    }
    if (mk_str_u64(&v, (struct mk_str){text, n}, 3600000 / unit) != 0 || v == 0)
        return MK_EMALFORMED;
    *ret_ms = (uint32_t)(v * unit);
    return 0;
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
        wrong_usage("--%s may be given at most %u times", o->name, *o->count);
    if (o->number != NULL && (parse_u64(o->number, value, o->max) != 0 || *o->number < o->min))
        wrong_usage("--%s is \"%s\"; it must be a number from %" PRIu64 " to %" PRIu64, o->name,
                    value, o->min, o->max);
    if (o->ms != NULL && parse_timeout(o->ms, value) != 0)
        wrong_usage("--%s is \"%s\"; it must be a time such as 10, 10s or 500ms, up to an hour",
                    o->name, value);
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
    usage = mk_arena_keep(&kept, &forms).p;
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
    wrong_usage("no command \"%s\"; expected %s", word, mk_arena_keep(&kept, &list).p);
}

static void options_check(const struct parsing *p)
{
    const struct syntax *s = p->syntax;

    if (s->verbs != NULL && p->words->n > 0)
        options_check_verb(p->words->v[0], s->verbs);
    expect_words(p->words, s->least, s->most, s->usage);
    for (const struct cli_option *o = p->options; o < p->options + p->n_options; o++)
        if (o->required && *o->text == NULL)
            wrong_usage("--%s is missing", o->name);
}

/* --- argp ------------------------------------------------------------------------------------ */

static void options_make_tables(struct parsing *p)
{
    const struct cli_option *own = p->syntax->options;
    const struct cli_option json = {"json", 'j', NULL, p->syntax->json, .given = &p->words->json};
    size_t n = 0;

    while (own != NULL && (own[n].name != NULL || own[n].letter != 0))
        n++;
    p->n_options = n + (json.help != NULL);
    p->options = mk_arena_take(&kept, (n + 1) * sizeof *p->options);
    p->table = mk_arena_take(&kept, (n + 2) * sizeof *p->table);
    for (size_t i = 0; i < p->n_options; i++) {
        const struct cli_option *o = i < n ? &own[i] : &json;
        int key = o->letter != 0 ? o->letter : KEY_FIRST + (int)i;
        int flags =
            (o->hidden ? OPTION_HIDDEN : 0) | (o->is_value != NULL ? OPTION_ARG_OPTIONAL : 0);

        p->options[i] = *o;
        p->table[i] = (struct argp_option){o->name, key, o->value, flags, o->help};
    }
}

static const struct cli_option *options_by_key(const struct parsing *p, int key)
{
    for (size_t i = 0; i < p->n_options; i++)
        if (p->table[i].key == key)
            return &p->options[i];
    return NULL;
}

/* Explains why getopt refused the last word that it looked at. */
static void options_refuse(const struct parsing *p, const struct argp_state *state)
{
    const char *word = state->argv[state->next > 1 ? state->next - 1 : 1];

    if (word[0] != '-' && state->next < state->argc)
        word = state->argv[state->next]; /* in the middle of a cluster of letters */
    if (strncmp(word, "--", 2) != 0)
        wrong_usage("%s: there is no such option, or its value is missing", word);
    for (const struct cli_option *o = p->options; o < p->options + p->n_options; o++)
        if (o->name != NULL &&
            mk_str_is((struct mk_str){word + 2, strcspn(word + 2, "=")}, o->name))
            wrong_usage("--%s %s", o->name, o->value != NULL ? "needs a value" : "takes no value");
    wrong_usage("%s: there is no such option", word);
}

/* The line as argp is to see it. `-h` is --help and `-o json` is --json, in commands that have no
 * other use for the letter. No option begins with a digit, so -5 and -.5 are arguments, and lose
 * their sign here. Values and arguments are taken from the line as it was typed. */
static char **options_rewrite(const struct parsing *p)
{
    static char help[] = "--help", json[] = "--json";
    char **v = mk_arena_copy(&kept, p->argv, ((size_t)p->argc + 1) * sizeof *v);

    for (int i = 1; i < p->argc && strcmp(v[i], "--") != 0; i++) {
        bool last = i + 1 == p->argc;

        if (strcmp(v[i], "-h") == 0 && v[i - 1][0] != '-' &&
            (options_by_key(p, 'h') == NULL || last))
            v[i] = help;
        else if (strcmp(v[i], "-o") == 0 && !last && strcmp(v[i + 1], "json") == 0 &&
                 options_by_key(p, 'o') == NULL)
            v[i] = v[i + 1] = json;
        else if (v[i][0] == '-' && isdigit((unsigned char)v[i][v[i][1] == '.' ? 2 : 1]))
            v[i]++;
    }
    return v;
}

static error_t options_step(int key, char *arg, struct argp_state *state)
{
    struct parsing *p = state->input;
    const struct cli_option *o = options_by_key(p, key);

    if (key == ARGP_KEY_ERROR)
        options_refuse(p, state);
    if (o == NULL && key != ARGP_KEY_ARG)
        return ARGP_ERR_UNKNOWN;
    if (arg == state->argv[state->next - 1])
        arg = p->argv[state->next - 1];
    if (o != NULL) {
        if (arg == NULL && o->is_value != NULL && state->next < p->argc &&
            o->is_value(p->argv[state->next]))
            arg = p->argv[state->next++];
        option_store(o, arg);
        p->repeatable = o->count != NULL && arg != NULL ? o : NULL;
    } else if (p->syntax->is_complete != NULL && p->syntax->is_complete(p->words)) {
        p->words->rest = p->argv + state->next - 1;
        state->next = p->argc;
    } else if (p->repeatable != NULL && p->words->n >= p->syntax->most) {
        option_store(p->repeatable, arg);
    } else {
        p->repeatable = NULL;
        p->words->v[p->words->n++] = arg;
    }
    return 0;
}

/* argp reports a mistake in two lines of its own, and prints no help once it is silenced. So the
 * help has a run of its own. */
void parse_command(struct words *ret, const struct syntax *s, int argc, char **argv)
{
    struct parsing p = {.syntax = s, .words = ret, .argv = argv, .argc = argc};
    struct argp argp = {NULL, options_step, s->usage, s->about};
    char **v;

    command_name = argv[0];
    *ret = (struct words){.v = mk_arena_take(&kept, ((size_t)argc + WORDS_MAX) * sizeof *ret->v)};
    options_make_tables(&p);
    argp.options = p.table;
    v = options_rewrite(&p);
    for (int i = 1; i < argc && strcmp(v[i], "--") != 0; i++)
        if (strcmp(v[i], "--help") == 0 || strcmp(v[i], "--usage") == 0 || strcmp(v[i], "-?") == 0)
            argp_parse(&argp, 2, (char *[]){v[0], v[i], NULL}, 0, NULL, &p);
    if (argp_parse(&argp, argc, v, ARGP_IN_ORDER | ARGP_NO_ERRS | ARGP_NO_HELP, NULL, &p) != 0)
        wrong_usage("wrong usage");
    options_check(&p);
    tilde_expand_words(s->usage, ret->v, ret->n);
}
