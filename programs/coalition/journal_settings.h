/* journal_settings.h - the options --journal and --no-journal, and the keys of a node file that
 * they stand for. An int is a status, after a complaint. */
#ifndef PROGRAMS_JOURNAL_SETTINGS_H
#define PROGRAMS_JOURNAL_SETTINGS_H

#include "program.h"

#include <internal/journaling.h>
#include <internal/peer_status.h>

struct node_journals;

struct journal_words {
    bool on, off;
};

/* clang-format off */
#define JOURNAL_OPTIONS(words) \
    {"journal", 0, NULL, "Keep a journal of every organism, also of included services", \
     .given = &(words)->on, .yields = true}, \
    {"no-journal", 0, NULL, "Keep no journal, so that streams permanently lose their oldest items", \
     .given = &(words)->off, .yields = true}
/* clang-format on */

/** wrong_usage() if they contradict each other. */
void journal_check_words(struct journal_words words);
/** Those of that node file with the words applied, in a; the file may be missing. It fails as
 * journal_check_convertible(). */
[[nodiscard]] int journal_load(struct coa_journal_settings *ret, const char *config,
                               struct journal_words words, struct mk_arena *a);
/** Refuses settings that would lose the node-wide readers of release 0.7.0 if they were written. */
[[nodiscard]] int journal_check_convertible(const struct node_journals *j, const char *config);
/** Makes that choice for every organism, also for later ones. */
void journal_choose_for_all(struct coa_journal_settings *io, bool keeps);
/** Sets them in a node file's text. A key that has its value already is left as it is. */
int journal_put(struct mk_buf *io, const struct coa_journal_settings *s);
/** Applies the words to a node file. --journal also makes `reader` one of `organism`, unless that
 * is NULL. It restarts nothing. */
int journal_apply_words(const char *config, struct journal_words words, const char *organism,
                        const struct mk_peer *reader);

/** Prints a line that begins with `lead`, and any warning; nothing if no journal is kept. */
void journal_print(const char *lead, struct mk_reported_journal j);

#endif
