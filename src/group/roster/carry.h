/* carry.h - a member founds a deployment with the state of its predecessor, which runs in the same
 * process (state/carry.h; spec/committees.md, "Carrying the state"). */
#ifndef GROUP_CARRY_H
#define GROUP_CARRY_H

#include "group/group.h"
#include "group/parts/parts.h"
#include "state/carry.h"

struct mk_member;

/* --- for the node ----------------------------------------------------------------------------- */

/** g continues the deployment `from`, which `old` runs here (NULL: none does). From now on g is
 * never founded empty. Does nothing if g has a log or another predecessor. Either group may be
 * closed first. */
void mk_group_carry_from(struct mk_group *g, const struct mk_id *from, struct mk_group *old);
/** Has g applied a marker that carries its state? Then *ret is the successor. */
bool mk_group_carries_to(const struct mk_group *g, struct mk_id *ret);
/** Lent until the loop is entered again. */
struct mk_carry_steps mk_group_ancestry(const struct mk_group *g);

struct mk_carry_status {
    struct mk_id from;
    bool before_marker; /* the old deployment still works here */
    bool ready;         /* and this member could take its state over */
    bool lacks_disk;    /* its last attempt to store that state found the disk full */
    char why[256];      /* what it waits for */
};
/** false: g has a log, or continues nothing. */
bool mk_group_carry_status(const struct mk_group *g, struct mk_carry_status *ret);

/* --- for the other parts of a member ---------------------------------------------------------- */

void mk_carry_open(struct mk_group *g);  /* reads what is stored */
void mk_carry_stop(struct mk_group *g);  /* the member opens again, or closes */
void mk_carry_close(struct mk_group *g); /* after that, if it closes */
void mk_carry_turn(struct mk_group *g);
uint64_t mk_carry_deadline(const struct mk_group *g);
/** Is g blank, and waiting for its predecessor's state? Then it takes part in no other founding. */
bool mk_carry_waits(const struct mk_group *g);
/** Did the committee begin with a carried state? Known once the member has its Founding. */
bool mk_carry_has_founded(const struct mk_group *g);
/** Sends a blank member the certificate, if there is one. */
void mk_carry_give(struct mk_group *g, struct mk_member *m);
void mk_carry_received(struct mk_member *m, const struct mk_carried *c);
/** g's state is about to be replaced or freed, so its successors must stop reading it. */
void mk_carry_release(struct mk_group *g);
/** g's log comes from a backup, and may have been carried since. */
void mk_carry_restored(struct mk_group *g);

#endif
