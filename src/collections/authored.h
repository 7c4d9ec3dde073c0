/* authored.h - the versions of a map's entries (internal/authored.h).
 *
 * Changes are found by comparing the map with a fork from before the command, so every kind of
 * write, transaction and lease is covered. A version counts against its author for as long as it
 * is kept, and only that author's own writes or a quorum's archives remove it early. */
#ifndef COLLECTIONS_AUTHORED_H
#define COLLECTIONS_AUTHORED_H

#include "collections/order.h"
#include "collections/stage.h"

#include <internal/authored.h>
#include <mosaik/cap.h>

/** All zero is empty. */
struct mk_authored {
    struct mk_order by_id;     /* all versions */
    struct mk_order current;   /* by key; their values are only in the map */
    struct mk_order by_end;    /* the earlier ones */
    struct mk_order evictable; /* the same by author, first those that the author ended */
    struct mk_order current_bytes, all_bytes; /* by author */
    struct mk_order archived;                 /* a member's key, then an id that it reported */
    struct mk_order admins;              /* a member's key or zeros, then a key that it lists */
    struct mk_order erasures, of_others; /* by sender: its commands and others' versions today */
    struct mk_order days;                /* by sender: when that day ends; 0: not dated yet */
    uint64_t bytes, last_id, time_ms, all_erasures;
    bool shares_total; /* revision 3: an author may exceed the quota while there is room */
    bool archives;     /* revision 4 */
};

void mk_authored_done(struct mk_authored *t);
/** May the writer commit this stage? MK_EREFUSED with the rule in st->fault. */
int mk_authored_admit(const struct mk_authored *t, const struct mk_trie *before,
                      struct mk_stage *st, const struct mk_peer *writer);
/** Records what differs. writer may be NULL. */
void mk_authored_record(struct mk_authored *t, const struct mk_trie *before,
                        const struct mk_trie *after, const struct mk_peer *writer);
/** Dates new changes, and removes expired versions. */
void mk_authored_advance(struct mk_authored *t, uint64_t time_ms);
uint64_t mk_authored_waits_for(const struct mk_authored *t);
/** Replaces a member's report, and removes the versions that `quorum` of the roster have reported.
 */
void mk_authored_note_archived(struct mk_authored *t, const struct mk_peer *member,
                               struct mk_authored_ids ids, const struct mk_peers *roster,
                               size_t quorum);
const struct mk_authored_version *mk_authored_version_of(const struct mk_authored *t, uint64_t id);
/** Replaces the value of an ended version by a note of who erased it. */
void mk_authored_erase_version(struct mk_authored *t, uint64_t id, const struct mk_peer *by,
                               bool key);
struct mk_cap mk_authored_cap(const struct mk_authored *t);
/** Appends pc(mk_authored_page). */
void mk_authored_answer(const struct mk_authored *t, const struct mk_trie *map,
                        const struct mk_authored_query *q, struct mk_buf *out);

void mk_authored_snapshot(const struct mk_authored *t, struct mk_buf *out);
/** t is empty. False: the snapshot is malformed. */
[[nodiscard]] bool mk_authored_restore(struct mk_authored *t, struct mk_reader *in);
/** The members' reports, which follow the versions from revision 4 on. */
void mk_authored_snapshot_archived(const struct mk_authored *t, struct mk_buf *out);
bool mk_authored_restore_archived(struct mk_authored *t, struct mk_reader *in);

/* --- authored_erasers.c: who may erase -------------------------------------------------------- */

/** Replaces a member's list. roster is NULL without majority trust; the list is then the only one.
 */
void mk_authored_list_admins(struct mk_authored *t, const struct mk_peer *member,
                             struct mk_authored_admins admins, const struct mk_peers *roster);
bool mk_authored_is_admin(const struct mk_authored *t, const struct mk_peer *key,
                          const struct mk_peers *roster, size_t quorum);
bool mk_authored_may_erase_again(const struct mk_authored *t, const struct mk_peer *key);
/** How many more versions of others an admin may erase today. */
uint64_t mk_authored_allowance(const struct mk_authored *t, const struct mk_peer *key);
void mk_authored_count_erasure(struct mk_authored *t, const struct mk_peer *key,
                               uint64_t of_others);
/** Dates new days at t->time_ms, and ends old ones. */
void mk_authored_advance_days(struct mk_authored *t);
uint64_t mk_authored_days_due(const struct mk_authored *t);
void mk_authored_snapshot_erasers(const struct mk_authored *t, struct mk_buf *out);
bool mk_authored_restore_erasers(struct mk_authored *t, struct mk_reader *in);

#endif
