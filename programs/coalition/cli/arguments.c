/* arguments.c - see arguments.h. */
#include "arguments.h"

#include <ctype.h>
#include <string.h>

bool argument_is_json(const char *typed)
{
    return strcmp(typed, "--json") == 0 || strcmp(typed, "--json=errors") == 0;
}

bool option_exists(const struct cli_option *o)
{
    return o->name != NULL || o->letter != 0;
}

const struct cli_option *option_find(const struct cli_option *table, const char *name, char letter)
{
    for (const struct cli_option *o = table; option_exists(o); o++) {
        if (name != NULL ? o->name != NULL && strcmp(o->name, name) == 0
                         : letter != 0 && o->letter == letter)
            return o;
    }
    return NULL;
}

const char *option_long_name(const struct cli_option *o)
{
    return o->name == NULL && o->letter == 'o' && o->value != NULL ? "output" : o->name;
}

/** Returns how many options the name may stand for, and sets *ret to one of them. */
static unsigned arguments_match(const struct arguments *a, const struct cli_option **ret,
                                struct mk_str name)
{
    const struct cli_option *output = option_find(a->options, NULL, 'o'), *yielding = NULL;
    unsigned n = 0;

    for (const struct cli_option *o = a->options; option_exists(o); o++) {
        if (o->name == NULL || strncmp(o->name, name.p, name.n) != 0)
            continue;
        if (o->name[name.n] == '\0') {
            *ret = o;
            return 1;
        }
        if (o->yields) {
            yielding = o;
        } else {
            *ret = o;
            n++;
        }
    }
    if (n == 0 && yielding != NULL) {
        *ret = yielding;
        return 1;
    }
    /* The alias is tried last, so that `--o` remains an abbreviation of `--only`. */
    if (n > 0 || output == NULL || output->value == NULL || strncmp("output", name.p, name.n) != 0)
        return n;
    *ret = output;
    return 1;
}

/** Completes an option whose value, if it has any, is attached or is the next element. */
static struct argument arguments_option(struct arguments *a, const struct cli_option *o,
                                        const char *attached)
{
    struct argument found = {ARGUMENT_OPTION, a->next[-1], o, attached};

    if (o->value == NULL && attached != NULL)
        found.kind = ARGUMENT_UNWANTED_VALUE;
    else if (o->value == NULL && o == option_find(a->options, "json", 0))
        found.kind = ARGUMENT_JSON;
    if (o->value == NULL || attached != NULL)
        return found;
    if (*a->next != NULL && (o->is_value == NULL || o->is_value(*a->next)))
        found.value = *a->next++;
    else if (o->is_value == NULL)
        found.kind = ARGUMENT_MISSING_VALUE;
    return found;
}

static struct argument arguments_long(struct arguments *a, const char *typed)
{
    const struct mk_str name = {typed + 2, strcspn(typed + 2, "=")};
    const struct cli_option *o = NULL;
    const unsigned n = name.n > 0 ? arguments_match(a, &o, name) : 0;
    const struct cli_option *json = option_find(a->options, "json", 0);

    if (argument_is_json(typed) && (json == NULL || json->value == NULL))
        return (struct argument){ARGUMENT_JSON, typed, json};
    if (n != 1)
        return (struct argument){n == 0 ? ARGUMENT_UNKNOWN : ARGUMENT_AMBIGUOUS, typed};
    return arguments_option(a, o, name.p[name.n] == '=' ? name.p + name.n + 1 : NULL);
}

static struct argument arguments_short(struct arguments *a, const char *letters)
{
    const struct cli_option *o = option_find(a->options, NULL, letters[0]);
    const struct cli_option *json = option_find(a->options, "json", 0);
    const char *typed = a->next[-1], *rest = letters[1] != '\0' ? letters + 1 : NULL;

    a->cluster = o != NULL && o->value == NULL ? rest : NULL;
    if (strcmp(letters, "h") == 0 && (o == NULL || (o->value != NULL && *a->next == NULL)))
        return (struct argument){ARGUMENT_HELP, typed};
    if (o != NULL)
        return arguments_option(a, o, o->value != NULL ? rest : NULL);
    if (json == NULL || strcmp(typed, "-o") != 0 || *a->next == NULL ||
        strcmp(*a->next, "json") != 0)
        return (struct argument){ARGUMENT_UNKNOWN, typed};
    a->next++;
    return (struct argument){ARGUMENT_JSON, typed, json};
}

struct argument arguments_next(struct arguments *a)
{
    const char *typed;

    if (a->cluster != NULL)
        return arguments_short(a, a->cluster);
    if (!a->options_ended && *a->next != NULL && strcmp(*a->next, "--") == 0) {
        a->options_ended = true;
        a->next++;
    }
    if (*a->next == NULL)
        return (struct argument){ARGUMENT_END};
    typed = *a->next++;
    if (a->options_ended || typed[0] != '-' || typed[1] == '\0' ||
        isdigit((unsigned char)typed[typed[1] == '.' ? 2 : 1]))
        return (struct argument){ARGUMENT_POSITIONAL, typed};
    return typed[1] == '-' ? arguments_long(a, typed) : arguments_short(a, typed + 1);
}
