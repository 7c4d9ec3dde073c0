/* lost_files.h - the note that a node leaves in its directory when it stops because its log was
 * deleted, moved or replaced (docs/explanation/storage.md#deleted-files). It is not installed. */
#ifndef INTERNAL_LOST_FILES_H
#define INTERNAL_LOST_FILES_H

/* Its first line says what was lost, for people. The next start removes it. */
#define MK_LOST_NOTE "log.lost"
#define MK_LOST_NOTE_MAX 4096u

#endif
