/* journal.h - an append-only file of JSON lines, and the little else that the door needs of the
 * operating system beside its loop. */
#ifndef DOOR_JOURNAL_H
#define DOOR_JOURNAL_H

#include "door/text.h"

#include <mosaik/files.h>

#include <stdio.h>

/** All zero is closed. */
struct door_journal {
    FILE *file;
    const char *path;
    size_t lines;
    bool failed; /* after a failed write the file's end is unknown, so nothing more is written */
};

/** Opens or makes the file (path is borrowed) and calls each() with every line, which is lent. A
 * last line that a crash tore is cut off. MK_EIO; MK_ECORRUPT: another line is no JSON object. */
int door_journal_open(struct door_journal *j, const char *path,
                      void (*each)(void *arg, json_t *line), void *arg, struct mk_fault *reterr);
/** The line is durable when this returns 0. MK_EIO. */
int door_journal_append(struct door_journal *j, const json_t *line, struct mk_fault *reterr);
/** Keeps the file as PATH.1, in place of an earlier one, and begins it again with the values of the
 * object `kept`. At any moment PATH is either the old file or the whole new one. */
void door_journal_rotate(struct door_journal *j, struct mk_env *loop, json_t *kept);
void door_journal_close(struct door_journal *j);

bool door_path_exists(const char *path);
/** Makes a folder for its owner alone; an empty one may be there. MK_EEXISTS, MK_EINVALID. */
int door_folder_make(const char *path, struct mk_fault *reterr);
/** The paths in a folder that are not hidden, as a list; given. Empty without the folder. */
json_t *door_folder_list(const char *path);

#endif
