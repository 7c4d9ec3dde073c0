/* journal_settings.h - the option --journal, and the keys of a node file that it stands for. An int
 * is a status, after a complaint. */
#ifndef PROGRAMS_JOURNAL_SETTINGS_H
#define PROGRAMS_JOURNAL_SETTINGS_H

#include "program.h"

#include <internal/journaling.h>
#include <internal/peer_status.h>

/* clang-format off */
#define JOURNAL_OPTION(variable) \
    {"journal", 0, NULL, "Keep each organism's commands and changes on disk, for `history`", \
     .given = (variable), .yields = true}
/* clang-format on */

/** Those of that node file, in a; none if it is missing. */
struct coa_journal_settings journal_load(const char *config, struct mk_arena *a);
/** Sets them in a node file's text. A key that has its value already is left as it is. */
int journal_put(struct mk_buf *io, const struct coa_journal_settings *s);
/** Sets `journal` in a node file, and adds the reader unless that is NULL. It restarts nothing. */
int journal_turn_on(const char *config, const struct mk_peer *reader);
/** Adds a reader that is not among them; the list is lent from a. */
void journal_add_reader(struct mk_journal_readers *io, const struct mk_peer *peer,
                        struct mk_arena *a);
/** Refuses the node file of a society. */
[[nodiscard]] int journal_check_allowed(const char *config);

/** Prints a line that begins with `lead`, and any warning; nothing if no journal is kept. */
void journal_print(const char *lead, struct mk_reported_journal j);

#endif
