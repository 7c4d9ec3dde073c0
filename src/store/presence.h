/* presence.h - notices that a running store's files were deleted, moved or replaced.
 *
 * Without a slot of its log, the store dies with MK_ENOTFOUND. It leaves a note, by which the next
 * mk_store_open() refuses whatever log does not reach as far as this one did. A lost snapshot is
 * damage of its group (mk_store_on_damage()). The log's two small files are written again. */
#ifndef STORE_PRESENCE_H
#define STORE_PRESENCE_H

#include "store/store.h"

struct mk_presence_cbs {
    /** Do others hold copies of all groups? Then the next opening sets the remains aside and begins
     * blank. Otherwise it fails, so that somebody can put the files back. */
    bool (*has_copies)(void *arg);
    void (*lost)(void *arg, const char *why); /* the store is dead; it must not be closed here */
    void (*rewritten)(void *arg, const char *path);
};

/** Looks at the files every two seconds, until the store is closed. cbs and arg are borrowed. */
void mk_presence_watch(struct mk_store *s, const struct mk_presence_cbs *cbs, void *arg);
/** Looks at once, for an owner that may close the store after a failure. If the log is lost, it
 * leaves the note and returns why, lent from s; else NULL. `lost` is called only from the loop. */
const char *mk_presence_settle(struct mk_store *s);

#endif
