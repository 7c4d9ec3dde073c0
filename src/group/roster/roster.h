/* roster.h - founding a committee, and following its changes. */
#ifndef GROUP_ROSTER_ROSTER_H
#define GROUP_ROSTER_ROSTER_H

#include "group/core/order.h"
#include "group/parts/parts.h"

/* --- slots.c ---------------------------------------------------------------------------------- */

void mk_members_open(struct mk_group *g);
/** The slots are those of the roster, of the configuration, and ours. */
void mk_members_roster(struct mk_group *g);
/** A slot for a peer, the one it has or a new one; NULL: there is none left. */
struct mk_member *mk_members_slot(struct mk_group *g, const struct mk_peer *peer);

/* --- reseat.c --------------------------------------------------------------------------------- */

void mk_reseat_init(struct mk_group *g);
void mk_reseat_open(struct mk_group *g); /* what is durable of rosters */
/** The state's roster or seats changed, or it was replaced as a whole. */
void mk_reseat_applied(struct mk_group *g);
/** An entry that others wait for was applied: they are notified once it is durable. */
void mk_reseat_say(struct mk_group *g);
void mk_reseat_greet(struct mk_group *g, struct mk_member *m);
void mk_reseat_received(struct mk_group *g, struct mk_member *m, uint64_t index);
/** A later epoch, from anybody: checked, and its peers may be linked with. 0; MK_ESIGNATURE,
 * MK_EMALFORMED: not the next one, or not signed by both majorities; MK_ELIMIT. */
int mk_reseat_learn(struct mk_group *g, const struct mk_roster_change *c, struct mk_fault *reterr);
/** The log is dropped: the next start knows this roster, and no other peers. */
void mk_reseat_reset(struct mk_group *g, const struct mk_roster *r);
void mk_reseat_close(struct mk_group *g);
/** A change was certified: sends it to the peers that lack it. */
void mk_reseat_certified(struct mk_group *g);

/* --- lineage.c -------------------------------------------------------------------------------- */

/** Somebody shows what it knows; takes c when it is 0. */
unsigned mk_lineage_accept(struct mk_group *g, struct mk_conv *c, const struct mk_roster_known *k,
                           char detail[MK_REASON_MAX]);
void mk_lineage_link(struct mk_member *m); /* its link came up or went */
/** A link came up, of a peer without a slot. */
void mk_lineage_meet(struct mk_group *g, struct mk_link *l);
/** Shows a member what we know of rosters, when it is time; part of its turn. */
void mk_lineage_offer(struct mk_member *m);
uint64_t mk_lineage_due(const struct mk_member *m); /* when that is; UINT64_MAX: not */
void mk_lineage_turn(struct mk_group *g);
uint64_t mk_lineage_deadline(const struct mk_group *g);
void mk_lineage_init(struct mk_group *g);
void mk_lineage_close(struct mk_group *g);

/* --- epoch.c ---------------------------------------------------------------------------------- */

void mk_epoch_turn(struct mk_group *g);
void mk_epoch_greet(struct mk_group *g, struct mk_member *m);
void mk_epoch_received(struct mk_group *g, struct mk_member *m,
                       const struct mk_change_signature *s);

/* --- found.c ---------------------------------------------------------------------------------- */

void mk_found_open(struct mk_group *g);
void mk_found_turn(struct mk_group *g);
void mk_found_received(struct mk_group *g, struct mk_member *m, const struct mk_founding *f);
/** The state has its Founding: the member fails unless it is the stored one. */
void mk_found_compare(struct mk_group *g);
/** For carry.c. _join keeps the Founding and starts with an empty log. _inherit stores it with the
 * Raft id that it lists for this member, and _tell tells the others once consensus runs. */
bool mk_found_as_planned(const struct mk_group *g, const struct mk_founding *f);
void mk_found_join(struct mk_group *g, const struct mk_founding *f);
void mk_found_inherit(struct mk_group *g, const struct mk_founding *f, uint64_t raft_id);
void mk_found_tell(struct mk_group *g);
void mk_found_close(struct mk_group *g);
void mk_found_withdraw(struct mk_group *g); /* the Raft id is named to nobody from now on */
void mk_found_forget(struct mk_group *g);   /* what was read from the disk does not count */
/** Nothing is stored any more: draws another Raft id. */
void mk_found_anew(struct mk_group *g);

/* --- replace.c -------------------------------------------------------------------------------- */

/** Takes filling. */
int mk_snap_replace_state(struct mk_group *g, struct mk_filling *filling,
                          const struct mk_order_snapshot *meta, struct mk_fault *reterr);
int mk_snap_recover(struct mk_group *g, const struct mk_order_snapshot *meta,
                    struct mk_fault *reterr);
/** Stops every snapshot and copy that shares the present state. */
void mk_snap_forget_state(struct mk_group *g);
/** As mk_snap_fill(), but drops the present state's data first, so that both are never in memory.
 * The caller must take *ret in this turn. On an error the member has stopped, with an empty state.
 */
int mk_snap_fill_instead(struct mk_group *g, uint64_t index, struct mk_filling **ret);

#endif
