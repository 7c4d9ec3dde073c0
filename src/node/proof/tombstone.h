/* tombstone.h - what remains of a retired deployment: its certified marker, and the rosters that
 * lead to it (spec/committees.md, "Tombstones"). Pure. */
#ifndef NODE_PROOF_TOMBSTONE_H
#define NODE_PROOF_TOMBSTONE_H

#include "reader/wire.h"
#include "state/carry.h"

#define MK_TOMBSTONE_CHAIN_MAX 256u /* of one answer */

MK_OPTION_DECLARE(mk_last_entries, mk_snap_items)
#define MK_LAST_HEAD_TABLE(F, S)                                       \
    F(S, mk_certificate, certificate) /* of the marker's commit */     \
    F(S, mk_id, before)               /* the hash that it continues */ \
    F(S, mk_last_entries, entries)    /* of a map that no successor has */
MK_STRUCT_DECLARE(mk_last_head, MK_LAST_HEAD_TABLE)
MK_SEQ_DECLARE(mk_last_heads, mk_last_head) /* one for each surface */
#define MK_TOMBSTONE_TABLE(F, S)       \
    F(S, mk_roster, first)             \
    F(S, mk_carry_changes, changes)    \
    F(S, mk_retirement_marker, marker) \
    F(S, mk_last_heads, heads)
MK_STRUCT_DECLARE(mk_tombstone, MK_TOMBSTONE_TABLE)
MK_SEQ_DECLARE(mk_tombstones, mk_tombstone)

/** The roster of that epoch, or the last one; lent from t. */
const struct mk_roster *mk_tombstone_roster(const struct mk_tombstone *t, uint64_t epoch);
/** The deployment that the marker names, or NULL; lent from t. */
const struct mk_id *mk_tombstone_successor(const struct mk_tombstone *t);
/** Has the committee that began as t->first certified the marker? It may raise *io_trust. */
bool mk_tombstone_is_certified(const struct mk_tombstone *t, struct mk_trust *io_trust);
/** Is that the first roster of its successor? A marker names only the deployment, so the members
 * must be those of t's last roster, or of an earlier one whose majority has stayed. */
bool mk_tombstone_leads_to(const struct mk_tombstone *t, const struct mk_roster *first);
/** The newest of `all`, which begin with that of the roster's deployment, that a reader who knows
 * this roster can verify. NULL: none. Lent from all. */
const struct mk_tombstone *mk_tombstones_follow(struct mk_tombstones all,
                                                const struct mk_roster *known,
                                                struct mk_trust *io_trust);

#endif
