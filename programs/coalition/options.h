/* options.h - command lines, parsed by tables.
 *
 * A command lists its options, each with the variable that receives it. The same table gives
 * --help, and through that the man pages and completion. Wrong usage is reported in one line and
 * ends the program with status 2. */
#ifndef PROGRAMS_OPTIONS_H
#define PROGRAMS_OPTIONS_H

#include <mosaik/ticket.h>

#include <limits.h>
#include <stdbool.h>

/** One option. A table ends with {0}. Every destination that is not NULL is filled. */
struct cli_option {
    const char *name;  /* without dashes; NULL: it has only a letter */
    char letter;       /* 0: none */
    const char *value; /* the value's name in the help; NULL: it takes none */
    const char *help;  /* begins with "issue, request: " if only those verbs use it */

    bool *given;
    const char **text; /* lent from argv; with count, an array of max */
    unsigned *count;   /* the option may be repeated, up to max times */
    uint64_t *number;  /* from min to max */
    uint32_t *ms;      /* a duration: 500ms, 5m or a number of seconds; at most an hour */
    /** Any other kind of value. It is called before count is increased. */
    void (*take)(const struct cli_option *o, const char *value);
    void *to; /* for take */
    uint64_t min, max;
    uint64_t unit_ms; /* number counts these, and may also be written as a duration */

    bool required; /* of an option with text */
    bool hidden;   /* from the help */
    /** Makes the value optional: it follows "=", or is the next word if this accepts that. */
    bool (*is_value)(const char *word);
    bool takes_list; /* with count: the words that follow are further values, as from `*.host` */
    bool yields;     /* it came later, so an abbreviation means it only if it fits no other */
};

/** The positional arguments, and --json. Valid until the program ends. */
struct words {
    const char **v; /* NULL from n to WORDS_MAX */
    unsigned n;
    bool json;
    char **rest; /* see syntax.is_complete; ends with NULL, or is NULL */
};
#define WORDS_MAX 132u /* of a command that writes several keys */
#define WORDS_ANY UINT_MAX

struct syntax {
    const char *usage;                /* the arguments; one line for each form */
    const struct cli_option *options; /* may be NULL */
    const char *json;                 /* the help of --json; NULL: it has none */
    const char *const *verbs;         /* what the first argument may be; ends with NULL */
    unsigned least, most;             /* arguments */
    /** Once this holds, the next argument and all that follows it go to words.rest unparsed. */
    bool (*is_complete)(const struct words *w);
};
#define JSON_ONE "Print one JSON object"

/** Fills ret and the options' variables, in the order of argv. argv[0] names the command. --help
 * ends the program with 0. */
void parse_command(struct words *ret, const struct syntax *s, int argc, char **argv);
/** The same for a caller with further checks: it also returns under `help --check`. */
void parse_options(struct words *ret, const struct syntax *s, int argc, char **argv);
/** What parse_command() does with each option that it meets. */
void option_store(const struct cli_option *o, const char *value);
/** Did the command line have --timeout? */
bool timeout_was_given(void);
/** Reports a mistake in the command line that was parsed last, and exits with 2. */
void wrong_usage(const char *fmt, ...) __attribute__((noreturn, format(printf, 1, 2)));
/** wrong_usage() for a verb that does not exist, with a suggestion or else the expected verbs. */
void wrong_verb(const char *typed, const char *expected) __attribute__((noreturn));
/** wrong_usage() unless there are least to most arguments. */
void expect_words(const struct words *w, unsigned least, unsigned most, const char *usage);

/** The whole text as a decimal number: 0 or MK_EMALFORMED. */
[[nodiscard]] int parse_u64(uint64_t *ret, const char *text, uint64_t max);

#define SECOND_MS UINT64_C(1000)
#define HOUR_MS (3600 * SECOND_MS)
/** A duration as files write it ("500ms", "1h30m"), or a number of unit_ms. With unit_ms 0 the only
 * such number is 0. Returns 0 or MK_EMALFORMED. */
[[nodiscard]] int parse_duration(uint64_t *ret_ms, const char *text, uint64_t unit_ms);
/** The value of --name as a decimal number of unit_ms, or wrong_usage(). Seconds are rounded up;
 * larger units must be whole. */
const char *option_in_units(const char *name, const char *value, uint64_t unit_ms);

/* --- options of the commands that connect to a committee ------------------------------------- */

#define TIMEOUT_MS_DEFAULT 10000u
#define THROUGH_MAX 8u

struct reach {
    const char *key;    /* a path; NULL: a fresh key */
    const char *attest; /* a path; NULL: no quotes are shown or verified */
    const char *expect; /* a fingerprint of the file; NULL: the file is trusted */
    const char *tickets[MK_TICKETS_MAX];
    unsigned n_tickets;
    struct mk_str through[THROUGH_MAX]; /* replicas to read through */
    unsigned n_through;
    uint32_t timeout_ms, max_age_ms;
    bool trace;          /* of a command that writes */
    struct mk_env *loop; /* borrowed; NULL: the agent opens its own */
};

/** A `take` that appends to an array of struct mk_str. */
void option_take_str(const struct cli_option *o, const char *value);

#define HELP_FRESH_KEY                                                                          \
    "Connect with this key (default: a temporary key; to read through an agent directory, the " \
    "agent's)"

#define HELP_EXPECT                                                                       \
    "Exit with status 2 unless the handshake has this pin, which its operator gets from " \
    "`coalition handshake`"

/* clang-format off */
#define OPTIONS_IDENTITY(r) \
    {"key", 'k', "FILE", HELP_FRESH_KEY, .text = &(r)->key}, \
    OPTIONS_CREDENTIALS(r)
#define OPTIONS_CREDENTIALS(r) \
    {"ticket", 0, "FILE", "Present this ticket; may be repeated", \
     .text = (r)->tickets, .count = &(r)->n_tickets, .max = MK_TICKETS_MAX}, \
    {"attest", 0, "FILE", "Settings for presenting and verifying TDX quotes", .text = &(r)->attest}
#define OPTION_EXPECT(r) \
    {"expect", 0, "HEX", HELP_EXPECT, .text = &(r)->expect, .yields = true}
#define OPTION_THROUGH(r) \
    {"through", 0, "ADDR", "Read through this replica, <peer hex>@host:port; may be repeated", \
     .take = option_take_str, .to = (r)->through, .count = &(r)->n_through, .max = THROUGH_MAX}
#define OPTION_AGE(r) \
    {"max-age", 0, "S", "Refuse a certificate older than this", .ms = &(r)->max_age_ms}
#define OPTION_TRACE(r) \
    {"trace", 0, NULL, "Print when each member logged, synced, committed, applied and certified " \
     "the write", .given = &(r)->trace}
#define OPTION_TIMEOUT(r, what) \
    {"timeout", 't', "S", "How long to wait for " what " (default: 10s)", .ms = &(r)->timeout_ms}
/* clang-format on */

#endif
