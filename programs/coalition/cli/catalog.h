/* catalog.h - every command of this build, with its group, summary, description and examples.
 *
 * The catalog joins the texts in ../help (whose README.md has the format), the table of commands.c
 * and the services' coa_command rows. Help, suggestions, completion, man pages and the reference
 * are all made from it. It is built on first use, and everything in it is lent until the program
 * ends. */
#ifndef PROGRAMS_CATALOG_H
#define PROGRAMS_CATALOG_H

#include "program.h"

#include <coalition/service.h>

/** Decides where a command is shown. It never changes what the command does. */
enum catalog_rank {
    CATALOG_UNRANKED,
    CATALOG_CORE,
    CATALOG_ADVANCED,
    CATALOG_SERVICE,
};

struct catalog_group {
    const char *id; /* its file's stem */
    const char *title;
    bool related;           /* a verb typed after one of its families may be meant for another */
    enum catalog_rank rank; /* of its top-level entries that state none */
};

struct catalog_option {
    const char *name; /* without dashes */
    enum catalog_rank rank;
    struct catalog_option *next;
};

/** A command, or a family: the words with which several commands begin. It may be both. */
struct catalog_entry {
    const char *name; /* "society new"; "" for the root */
    const char *summary;
    const char *text;     /* a line for each paragraph; indented lines are preformatted */
    const char *examples; /* a line for each */
    const char *synonyms; /* words for which it is suggested, separated by spaces */
    const struct catalog_group *group;
    const struct command *builtin;     /* its own, or that of its family; or NULL */
    const struct coa_command *service; /* or NULL */
    struct catalog_entry *parent, *children, *sibling;
    const char *featured;   /* of the root: the commands that it describes, separated by spaces */
    enum catalog_rank rank; /* its own, or else its family's or its group's */
    struct catalog_option *ranked_options;
};

const struct catalog_entry *catalog_root(void);
/** Explanations of placeholders such as HOME: entries with a name and a text, linked by sibling. */
const struct catalog_entry *catalog_placeholders(void);
/** NULL if the family has no such verb. */
const struct catalog_entry *catalog_child(const struct catalog_entry *family, struct mk_str verb);
/** The entry after e among all descendants of family, in the order of the help; NULL at the end.
 * Start with e = family. */
const struct catalog_entry *catalog_next(const struct catalog_entry *family,
                                         const struct catalog_entry *e);
/** The name of e without that of its ancestor. */
const char *catalog_name_in(const struct catalog_entry *ancestor, const struct catalog_entry *e);
/** As the help files and `help --json` spell it; NULL for CATALOG_UNRANKED. */
const char *catalog_rank_name(enum catalog_rank rank);
/** The rank of e's option with that long name, which most lack. e and name may be NULL. */
struct catalog_option catalog_option_of(const struct catalog_entry *e, const char *name);
/** Whether e has that rank, and the family in which the user is looking has another. Whoever has
 * typed the name of a service wants its verbs. */
bool catalog_is_apart(const struct catalog_entry *family, const struct catalog_entry *e,
                      enum catalog_rank rank);

#endif
