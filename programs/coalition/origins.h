/* origins.h - the option --origin, and `origins` of a node file. */
#ifndef PROGRAMS_ORIGINS_H
#define PROGRAMS_ORIGINS_H

#include "options.h"

#include <internal/origins.h>

#define ORIGIN_WORDS_MAX 16u

struct origin_words {
    struct mk_str v[ORIGIN_WORDS_MAX];
    unsigned n;
};

/** url is borrowed, and may end with a slash. Calls wrong_usage() if it is no origin. */
void origins_add(struct origin_words *io, const char *url);
void origins_take(const struct cli_option *o, const char *value);

/* clang-format off */
#define ORIGIN_OPTION(words, let) \
    {"origin", 0, "URL", let " web pages of this origin connect; may be repeated", \
     .take = origins_take, .to = (words)}
/* clang-format on */

/** Those of the node file, if it exists, and then the words; in a. */
struct mk_origins origins_load(const char *config, const struct origin_words *words,
                               struct mk_arena *a);
/** Sets them in the text of a node file. Returns an exit status. */
int origins_put(struct mk_buf *io, struct mk_origins all);

#endif
