/* member.h - the door of an agent that has joined a society. It renews its tickets, and says why
 * when the membership is over. Without HOME/membership.json all of this does nothing. */
#ifndef DOOR_MEMBER_H
#define DOOR_MEMBER_H

#include <mosaik/error.h>

#include <stdbool.h>

struct door;
struct door_call;
struct door_tool;
struct membership;

int door_member_open(struct door *d, struct mk_fault *reterr);
void door_member_close(struct door *d);
/** Its files and hosts, as the issuer last gave them; lent for the step. NULL: it has joined no
 * society. */
const struct membership *door_membership(const struct door *d);
/** The chore that renews. */
extern const struct door_tool door_member_chore;

/** Before another's committee is asked: waits for the issuer if the tickets have run out, and fails
 * if the agent is no member. */
bool door_need_membership(struct door_call *c);
/** Only the waiting: false while the issuer is being asked for tickets that are valid now. */
bool door_member_has_renewed(struct door_call *c);
/** Has the issuer just said whether the agent is a member? The call fails if it is silent. */
bool door_member_has_confirmed(struct door_call *c);
/** What to say of an ACL's refusal if the tickets have expired; else NULL. */
const char *door_member_expiry(const struct door *d);
/** Adds to the call's error which connection to a host failed, and why. Returns false. */
bool door_member_explain_outage(struct door_call *c);
/** Why the agent is no member, in `why`; NULL: it is one, or has joined nothing. */
const char *door_member_obstacle(const struct door *d, char why[MK_FAULT_MAX]);
/** Fails a call that a host has refused with MK_CAUSE_READ_ONLY. False: it is in no society. */
bool door_member_fail_as_reader(struct door_call *c);
/** Notes that an ACL has refused the call. */
void door_member_note_refusal(struct door_call *c);
/** Of a call that has a result: false while it waits to hear the issuer's reason for that refusal.
 * It then replaces the result, or takes it back if new tickets have come. */
bool door_member_may_answer(struct door_call *c);

#endif
