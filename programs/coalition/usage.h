/* usage.h - the usage text of a service's command (coalition/tool.h) as a grammar, and a command
 * line matched against it. */
#ifndef PROGRAMS_USAGE_H
#define PROGRAMS_USAGE_H

#include <mosaik/bytes.h>
#include <mosaik/error.h>

#define USAGE_ITEMS_MAX 128u

/** A word, an option, or one of the marks [ ] ( ) |. */
struct usage_item {
    char mark;         /* 0: a word or an option */
    unsigned depth;    /* brackets around it; a bracket is outside of itself */
    const char *name;  /* "FILE", "--body", "-o" */
    char letter;       /* of an option's short form, or 0 */
    const char *value; /* what an option takes, "B"; NULL: nothing */
    bool repeats;
    const char **given; /* what the command line has for it */
    unsigned n_given;
};

struct usage {
    struct usage_item v[USAGE_ITEMS_MAX];
    unsigned n;
    struct mk_arena *arena;
};

/** Appends the items of a text to u. MK_EMALFORMED with the rule. */
[[nodiscard]] int usage_parse(struct usage *u, const char *text, struct mk_fault *reterr);
bool usage_is_option(const struct usage_item *item);
/** The place of the first item of that name, or -1. */
int usage_find(const struct usage *u, const char *name);
/** Records an option; value is borrowed. Of one that does not repeat the last value counts. */
void usage_give(struct usage *u, struct usage_item *item, const char *value);
/** Are words that follow this option further values of it, when n words stood before it? They are
 * if it repeats, no word repeats, and no required word is still missing. */
bool usage_takes_more(const struct usage *u, const struct usage_item *option, unsigned n);
/** Deals the words (borrowed) out to their items and judges the whole line. MK_EINVALID with what
 * is missing or too much. */
int usage_match(struct usage *u, const char **words, unsigned n, struct mk_fault *reterr);

#endif
