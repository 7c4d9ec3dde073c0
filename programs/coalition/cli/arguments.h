/* arguments.h - splits a command line into options and positional arguments, in the order typed.
 *
 * The syntax is GNU's: `--name VALUE`, `--name=VALUE`, any unambiguous prefix of a name, `-n
 * VALUE`,
 * `-nVALUE`, clusters such as `-vj`, and `--` to end the options. A negative number is an argument.
 * The scanner prints nothing, allocates nothing, and can continue after a mistake. */
#ifndef PROGRAMS_ARGUMENTS_H
#define PROGRAMS_ARGUMENTS_H

#include "../options.h"

/** Is it --json, or its other spelling --json=errors? */
bool argument_is_json(const char *typed);

enum argument_kind {
    ARGUMENT_END,
    ARGUMENT_POSITIONAL,
    ARGUMENT_OPTION,
    ARGUMENT_HELP, /* -h */
    ARGUMENT_JSON, /* every command takes it; `option` is its --json, if it has one */
    ARGUMENT_UNKNOWN,
    ARGUMENT_AMBIGUOUS,
    ARGUMENT_MISSING_VALUE,
    ARGUMENT_UNWANTED_VALUE,
};

struct argument {
    enum argument_kind kind;
    const char *typed;               /* the element of argv in which it begins */
    const struct cli_option *option; /* NULL unless one was recognised */
    const char *value;               /* the option's, lent from argv; NULL: none */
};

/** Set the first two members, which are borrowed, and zero the rest. */
struct arguments {
    const struct cli_option *options;
    char **next;         /* ends with NULL */
    const char *cluster; /* the letters of next[-1] that are still to be read, or NULL */
    bool options_ended;
};

struct argument arguments_next(struct arguments *a);
/** False for the {0} that ends a table. */
bool option_exists(const struct cli_option *o);
/** The option with exactly this name or, if name is NULL, with this letter. NULL: there is none. */
const struct cli_option *option_find(const struct cli_option *table, const char *name, char letter);
/** The option's name, "output" for a nameless -o with a value, or NULL. */
const char *option_long_name(const struct cli_option *o);

#endif
