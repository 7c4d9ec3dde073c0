/* reload.h - reading one group's entries again while the store stays open. */
#ifndef STORE_RELOAD_H
#define STORE_RELOAD_H

#include "store/store.h"

/** The lsn of the last record that was appended. */
uint64_t mk_store_appended(const struct mk_store *s);

/** Holds the group's entries in memory again, as mk_store_open() does. Everything that the group
 * has appended must be durable; other groups may go on writing. It blocks while it reads the log.
 * MK_ECORRUPT: the disk has other entries than were appended; the errors of mk_store_open(). */
[[nodiscard]] int mk_store_reload(struct mk_store_group *g, struct mk_fault *reterr);

#endif
