/* seals.h - what the files of a member ask of each other where a minority may lie (spec/trust.md,
 * "Seals", "Sealed snapshots", "Lost data"). Under trust = "all" all of it does nothing. */
#ifndef GROUP_SEALS_H
#define GROUP_SEALS_H

#include "group/parts/parts.h"

/* Facts, each a pc(Sealed). */
#define FACT_SEALED "sealed"                 /* the highest sealed point of this log */
#define FACT_SNAPSHOT_SEALS "snapshot-seals" /* of the stored snapshot */

/* --- seals.c -------------------------------------------------------------------------------- */

void mk_seals_open(struct mk_group *g);   /* reads what is stored */
void mk_seals_forget(struct mk_group *g); /* what was read does not count: the store is damaged */
void mk_seals_forget_member(struct mk_member *m); /* its slot is given up */
void mk_seals_close(struct mk_group *g);
/** No entry up to this index may be replaced. */
uint64_t mk_seals_floor(const struct mk_group *g);
/** An entry of that size was applied. */
void mk_seals_applied(struct mk_group *g, const struct mk_applied *a, size_t bytes);
/** The state is that of a snapshot with these seals, which were verified. */
void mk_seals_installed(struct mk_group *g, const struct mk_sealed *s);
void mk_seals_rewound(struct mk_group *g); /* the state was taken back */
void mk_seals_turn(struct mk_group *g);
void mk_seals_greet(struct mk_member *m);
void mk_seals_repeat(struct mk_member *m); /* it is sent the newest seals again */
void mk_seals_received(struct mk_group *g, struct mk_member *m, const struct mk_log_seals *seals);
void mk_seals_offered(struct mk_group *g, struct mk_member *m, const struct mk_sealed *s);
/** Has it sent a seal or a sealed point since it was last greeted? Then it has a log. */
bool mk_seals_heard(const struct mk_member *m);
/** May this member sign what follows from its log up to index? */
bool mk_seals_cover(const struct mk_group *g, uint64_t index);
/** Sealing is so far behind that no commands are proposed. */
bool mk_seals_stalled(const struct mk_group *g);
/** For how long a mark has waited for its seals; 0 if none waits. */
uint64_t mk_seals_waited_ns(const struct mk_group *g);
/** Has the peer sealed a point that is still open here? */
bool mk_seals_has_open(const struct mk_group *g, const struct mk_peer *peer);
/** While paused, the member takes no seal, and signs no seal, head or roster change. Not stored. */
void mk_seals_pause(struct mk_group *g, bool paused);
/** Takes the seals of a log that is dropped from the store. The member must open again. */
void mk_seals_erase(struct mk_group *g);

/* --- sightings.c ---------------------------------------------------------------------------- */

void mk_sightings_turn(struct mk_group *g);
/** The applied state was replaced: what drivers have seen counts no more. */
void mk_sightings_void(struct mk_group *g);

/* --- rejoin.c ------------------------------------------------------------------------------- */

/** It has caught up with what it may have signed before its disk was lost. */
void mk_rejoin_end(struct mk_group *g);
/** Reads whether this member still waits. */
void mk_rejoin_open(struct mk_group *g);
/** It came with an empty disk, so it waits. */
void mk_rejoin_begin(struct mk_group *g);
void mk_rejoin_turn(struct mk_group *g);
uint64_t mk_rejoin_deadline(const struct mk_group *g);
/** May this member have signed a change to that epoch? */
bool mk_rejoin_has_vouched(const struct mk_group *g, uint64_t epoch);
/** A removal began that epoch: the old roster seals no Seat after its end. */
void mk_rejoin_ordered(struct mk_group *g, uint64_t epoch);
void mk_rejoin_close(struct mk_group *g);
void mk_rejoin_greet(struct mk_member *m);
/** Tells the others that this member has begun or ceased to wait. */
void mk_rejoin_announce(struct mk_group *g);
/** Do enough members sign for the committee to take that trust with that roster? 0; MK_EREFUSED. */
[[nodiscard]] int mk_rejoin_check_signers(struct mk_group *g, const struct mk_roster *next,
                                          enum mk_trust_rule takes, struct mk_fault *reterr);
void mk_rejoin_asked(struct mk_member *m, const struct mk_position *p);
void mk_rejoin_answered(struct mk_member *m, const struct mk_position *p);
void mk_rejoin_sign_seat(struct mk_group *g, struct mk_member *to);
/** May this member seal that first Seat of a new peer? Not once it has signed the change. */
bool mk_rejoin_may_seat(const struct mk_group *g, const struct mk_log_point *p);
/** May it sign the change now? If not, a turn comes when that may be different. */
bool mk_rejoin_may_vouch(struct mk_group *g, const struct mk_roster_change *draft);

#endif
