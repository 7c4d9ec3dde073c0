/* tool.h - the commands that a service adds to `coalition`, and what a running command is given.
 *
 *     static int command_vote(struct coa_tool *t)
 *     {
 *         struct tally_vote vote = {mk_str_of(coa_tool_word(t, "OPTION", 0))};
 *         struct mk_bond *bond;
 *         int status = coa_tool_bond(t, coa_tool_word(t, "ORGANISM", 0), NULL, &bond);
 *
 *         return status != 0 ? status : coa_tool_execute(t, bond, &tally_vote_type, &vote, NULL);
 *     }
 *     const struct coa_command tally_commands[] = {
 *         {"tally vote", "ORGANISM OPTION", "Vote for an option.", NULL, command_vote}, {0}};
 *
 * Each function here that returns int returns an exit status: 0, or another one after it has told
 * the user why. Results are lent until the command returns; bonds are closed then. */
#ifndef COALITION_TOOL_H
#define COALITION_TOOL_H

#include <coalition/file.h>
#include <mosaik/values.h>

#ifdef __cplusplus
extern "C" {
#endif

struct coa_tool;

/** A command. Its parser and its help are made from these texts. In `usage`:
 *
 *     FILE  --body B  -o DIR  --once  -H/--hint TEXT    a word; options with and without a value
 *     RECORD...  --hint TEXT...                         may be repeated
 *     [--floor L]  [--days N | --seconds N]             may be left out; at most one of them
 *     (--key FILE | --signature HEX)                    exactly one of them
 *
 * Words come before options. Every command takes --help and --json. Unless it is
 * `offline` it takes --key, --ticket, --attest, --through and --timeout; its usage names one of
 * them only to demand or repeat it, and names [--max-age S] and [--trace] where they apply.
 * If its first word is COALITION, ORGANISM or FILE, it also takes --expect, which coa_tool_bond()
 * and coa_tool_coalition() check; an offline command names [--expect HEX] for that. */
struct coa_command {
    const char *name;               /* one word or more: "enrol", "signer request" */
    const char *usage;              /* "ORGANISM --body B [--floor L]" */
    const char *about;              /* what it does; lists show the first line */
    const char *keys;               /* of --json: "request, result"; NULL: it prints no facts */
    int (*run)(struct coa_tool *t); /* an exit status */
    const char *const *options;     /* help, "--body: What to sign"; ends with NULL, or is NULL */
    bool offline;                   /* it binds nothing */
};

/** One invocation of a command. Its runner (the program or a test) embeds it in a larger struct. */
struct coa_tool {
    const struct coa_tool_ops *ops;
    const char *name;      /* "coalition tally" */
    bool json;             /* --json */
    uint64_t max_age_ms;   /* --max-age; 0: any age */
    struct mk_arena arena; /* the command may allocate from it */
    struct mk_env *loop;   /* of the command and its bonds: for timers, entropy, HTTP */
    bool interrupted;      /* see coa_tool_catch_interrupt() */
                           /* Set by coa_tool_bond(), else NULL. */
    const struct coa_coalition_file *coalition;
    const struct coa_organism_file *organism; /* the component's own file, where it is at hand */
    struct mk_network *network; /* of the file that was opened last, also by coa_tool_coalition() */
    /** Set it before printing a result after which the command ends, and may fail. With --json, an
     * error then goes into that object, and not on a line of its own. */
    bool reports;
};
/** A file for coa_tool_spawn(). */
struct coa_tool_file {
    const char *name;
    struct mk_bytes content;
};
/** What the functions below call. */
struct coa_tool_ops {
    const char *(*word)(const struct coa_tool *t, const char *name, unsigned i);
    int (*read)(struct coa_tool *t, const char *path, bool secret, struct mk_bytes *ret);
    int (*write)(struct coa_tool *t, const char *path, bool secret, struct mk_bytes content);
    int (*key)(struct coa_tool *t, const char *path, const struct mk_key **ret);
    int (*bond)(struct coa_tool *t, const char *file, const char *component, struct mk_bond **ret);
    uint32_t (*left_ms)(const struct coa_tool *t);
    void (*print)(struct coa_tool *t, struct mk_bytes line);
    int (*fail)(struct coa_tool *t, int err, const struct mk_fault *fault);
    int (*coalition)(struct coa_tool *t, const char *file);
    int (*spawn)(struct coa_tool *t, const char *const *argv, const struct coa_tool_file *files,
                 size_t n_files);
    void (*note)(struct coa_tool *t, const char *text); /* NULL: `fail` prints notes */
};

/* --- arguments and files ---------------------------------------------------------------------- */

/** The i-th "FILE", or value of "--body" ("" where an option has none); NULL past the last. */
const char *coa_tool_word(const struct coa_tool *t, const char *name, unsigned i);
/** The first of them, or `otherwise`; whether there is any; how many there are. */
const char *coa_tool_word_or(const struct coa_tool *t, const char *name, const char *otherwise);
bool coa_tool_has(const struct coa_tool *t, const char *name);
unsigned coa_tool_count(const struct coa_tool *t, const char *name);
/** The i-th word as a value of a type, by the rules of files (service.h): a number, "10m" for a
 * coa_ms, a choice's name, hex, a text. *io keeps its value where the word was not given. */
int coa_tool_value(struct coa_tool *t, const char *name, unsigned i, const struct mk_type *type,
                   void *io);
/** The same for each of a list of arguments, which ends with a zero. */
struct coa_tool_option {
    const char *name;
    const struct mk_type *type;
    void *value;
};
int coa_tool_values(struct coa_tool *t, const struct coa_tool_option *options);
/** The bytes of a word that is given, or standard input if it is "-". */
int coa_tool_text(struct coa_tool *t, const char *name, struct mk_bytes *ret);
/** A whole file of up to 16 MiB; "-" is standard input. A secret one must have mode 0600, and its
 * bytes are wiped at the end. */
MK_NODISCARD int coa_tool_read(struct coa_tool *t, const char *path, bool secret,
                               struct mk_bytes *ret);
/** Writes a file atomically. A secret one gets mode 0600 and never overwrites a file. */
MK_NODISCARD int coa_tool_write(struct coa_tool *t, const char *path, bool secret,
                                struct mk_bytes content);
/** Sets t->coalition from a file as coa_tool_bond() does, but binds nothing. */
int coa_tool_coalition(struct coa_tool *t, const char *file);
/** Runs a program of PATH on the user's terminal and returns its exit status. Its working directory
 * is private, holds these files with mode 0600, and is removed afterwards. argv ends with NULL. */
int coa_tool_spawn(struct coa_tool *t, const char *const *argv, const struct coa_tool_file *files,
                   size_t n_files);
/** The key of the i-th --key. Bonds use the first. */
int coa_tool_key(struct coa_tool *t, unsigned i, const struct mk_key **ret);

/* --- the network ------------------------------------------------------------------------------ */

/** Makes SIGINT and SIGTERM set t->interrupted instead of ending the program. Call it once. */
void coa_tool_catch_interrupt(struct coa_tool *t);
/** Runs the loop for so long. False: the command was interrupted. */
bool coa_tool_pause(struct coa_tool *t, uint32_t ms);
/** Binds a component of a coalition file, by role, name or stable id, and waits until the bond is
 * ready. component NULL: the organism of an organism file. */
int coa_tool_bond(struct coa_tool *t, const char *file, const char *component,
                  struct mk_bond **ret);
/** What is left of --timeout, which covers all waits together; at least 1. */
uint32_t coa_tool_left_ms(const struct coa_tool *t);
/** Sends pc(*command) and waits for its certificate. ret may be NULL. */
int coa_tool_execute(struct coa_tool *t, struct mk_bond *bond, const struct mk_type *type,
                     const void *command, struct mk_outcome *ret);
/** Sends pc(*query) as a linearizable query, and decodes the answer. */
int coa_tool_query(struct coa_tool *t, struct mk_bond *bond, const struct mk_type *type,
                   const void *query, const struct mk_type *answer_type, void *ret);

/** For coa_tool_tail(). */
struct coa_tool_tail {
    const struct mk_surface_spec *stream;
    /** Prints a decoded item, which is lent. An MK_E code with reterr ends the command. */
    int (*show)(struct coa_tool *t, const void *arg, uint64_t index, const void *item,
                struct mk_fault *reterr);
    const void *arg;
    uint64_t count;      /* UINT64_MAX: it goes on, and waits, for ever */
    uint32_t cadence_ms; /* otherwise it waits for each item this much longer than --timeout */
};
/** Shows a stream's certified items as they come; with --oldest, from the oldest retained. */
int coa_tool_tail(struct coa_tool *t, struct mk_bond *bond, const struct coa_tool_tail *tail);

/* --- output ----------------------------------------------------------------------------------- */

/** Prints a struct on one line: `name value, name value`; with --json the object. */
void coa_tool_say(struct coa_tool *t, const struct mk_type *type, const void *value);
/** Prints a line of the command's own making, which is a JSON object if t->json. */
void coa_tool_print(struct coa_tool *t, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/** The same of a buffer, which is taken. A last line end in it is not doubled. */
void coa_tool_print_buf(struct coa_tool *t, struct mk_buf *text);
/** Prints the fault's text and returns the status that fits err: 2 for MK_EINVALID, MK_EMALFORMED
 * and MK_ELIMIT, 3 where nobody answered in time, else 1. For err 0 it says nothing and returns
 * 0. */
int coa_tool_fail(struct coa_tool *t, int err, const struct mk_fault *fault);
/** The same with a text. */
int coa_tool_error(struct coa_tool *t, int err, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/** The same with a text that quotes `inner`, whose cause it keeps (mosaik/cause.h). */
int coa_tool_error_from(struct coa_tool *t, int err, const struct mk_fault *inner, const char *fmt,
                        ...) __attribute__((format(printf, 4, 5)));
/** Progress or a warning, on standard error. */
void coa_tool_note(struct coa_tool *t, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/** Reports a wrong argument and points to --help; returns 2. */
int coa_tool_misuse(struct coa_tool *t, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

#ifdef __cplusplus
}
#endif

#endif /* COALITION_TOOL_H */
