/* journal.h - an append-only file of JSON lines. */
#ifndef DOOR_JOURNAL_H
#define DOOR_JOURNAL_H

#include "gateway/data/text.h"

#define DOOR_JOURNAL_SPARE_LINES 10000u /* that no longer matter, before a journal is rotated */

#include <mosaik/files.h>

/** All zero is closed. */
struct door_journal {
    struct mk_env *loop;
    const char *path;
    int fd; /* open for appending, or -1 */
    size_t lines;
    struct mk_buf deferred; /* whole lines that could not be written yet */
    bool torn;              /* a failed write may have left bytes behind `end` */
    uint64_t end;
    bool renamed; /* a failed rotation may have left the file's name unsynced */
};

/** Opens or makes the file (path is borrowed) and calls each() with every line, which is lent. A
 * last line that a crash tore is cut off. Fails as mk_files_read(), or with MK_ECORRUPT: another
 * line is no JSON object. */
int door_journal_open(struct door_journal *j, struct mk_env *loop, const char *path,
                      void (*each)(void *arg, json_t *line), void *arg, struct mk_fault *reterr);
/** The line is durable when this returns 0. MK_EIO: it is not in the journal, and a later call may
 * succeed. */
[[nodiscard]] int door_journal_append(struct door_journal *j, const json_t *line,
                                      struct mk_fault *reterr);
/** Appends a line about something that has already happened. If that fails, the line stays in
 * memory, and is written before any later one. */
void door_journal_append_or_defer(struct door_journal *j, const json_t *line);
/** Tries to write the deferred lines. Closing does that too. */
void door_journal_flush(struct door_journal *j);
/** Keeps the file as PATH.1, in place of an earlier one, and begins it again with the values of the
 * object `kept`. At any moment PATH is either the old file or the whole new one. */
void door_journal_rotate(struct door_journal *j, json_t *kept);
/** Passes each line of the file and of PATH.1 to edit(), which returns whether it has changed it.
 * Each file is replaced as a whole, if anything has changed. */
int door_journal_edit(struct door_journal *j, bool (*edit)(const void *arg, json_t *io_line),
                      const void *arg, struct mk_fault *reterr);
void door_journal_close(struct door_journal *j);

#endif
