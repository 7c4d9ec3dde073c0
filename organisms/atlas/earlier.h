/* earlier.h - cards that were signed for the Atlas which this one replaces: the surface `earlier`,
 * from revision 2 (spec/services.md, "Atlas").
 *
 * A card is signed for one Atlas, and every rotation deploys a new one. So each member that ran the
 * old Atlas reports the cards of its own copy to the new one. A card is stored once so many members
 * have reported it that one of them is honest. The coalition's operator takes no part in this. */
#ifndef ORGANISMS_ATLAS_EARLIER_H
#define ORGANISMS_ATLAS_EARLIER_H

#include "atlas/atlas.h"

struct mk_node;

#define ATLAS_EARLIER_TABLE(F, S)                                  \
    F(S, atlas_opt_earlier_card, card) /* the last that counted */ \
    F(S, atlas_votes, votes)           /* for newer ones */
MK_OPTION_DECLARE(atlas_opt_earlier_card, atlas_earlier_card)
MK_STRUCT_DECLARE(atlas_earlier, ATLAS_EARLIER_TABLE)

/** Follows `earlier`. It does not sync while the committee works by an older revision. */
[[nodiscard]] int atlas_read_earlier(struct mk_bond *b, struct mk_map **ret,
                                     const struct mk_map_cbs *cbs, void *owner);
/** The earlier card in a followed map, which may be NULL. None also if its signature does not
 * verify. Lent from arena and the map. */
struct atlas_opt_earlier_card atlas_earlier_of(const struct mk_map *earlier,
                                               const struct mk_member_id *member,
                                               struct mk_arena *arena);
/** The same by a proof; blocks. An error: the committee does not serve `earlier`. */
int atlas_earlier_wait(struct mk_bond *b, struct atlas_opt_earlier_card *ret,
                       const struct mk_member_id *member, uint32_t timeout_ms,
                       struct mk_arena *arena);

#define ATLAS_CARRIER_BATCH 32u

/** A node's reports that are under way. All zero is a valid one; it must outlive the node. */
struct atlas_carrier {
    struct atlas_carrier_slot {
        struct mk_exec exec;
        bool busy;
    } slots[ATLAS_CARRIER_BATCH];
};
/** Reports the next cards that the Atlas `to` lacks, if the node is a member of both. Call it
 * regularly. It does nothing if `from` has retired in favour of another Atlas. */
void atlas_carry(struct atlas_carrier *c, struct mk_node *node, const struct mk_id *from,
                 const struct mk_id *to);
/** Does `to` run here, and need no further report of the cards of `from`? */
bool atlas_has_carried(struct mk_node *node, const struct mk_id *from, const struct mk_id *to);

#endif
