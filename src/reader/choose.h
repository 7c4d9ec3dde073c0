/* choose.h - which member a client uses now: any of the roster that has a link, was not
 * caught lying, and did not fail a moment ago. Beginning at a random one, so that many
 * clients spread; what each member said last is kept, for the text of a failure. */
#ifndef READER_CHOOSE_H
#define READER_CHOOSE_H

#include "base/signal.h"
#include "reader/client.h"

#include <mosaik/wallet.h>

#define MK_CHOICES_MAX (4u * MK_ROSTER_MAX) /* members of all epochs that were met */

struct mk_choice {
    struct mk_peer peer;
    bool lied;         /* what it served does not add up: not asked again */
    uint64_t retry_ns; /* not before */
    unsigned fails;    /* in a row */
    unsigned close;    /* how the last attempt ended; MK_CLOSE_NONE: well, or not tried */
    char detail[MK_REASON_MAX];
    struct mk_cause_tag cause; /* of detail */
};

struct mk_chooser {
    struct mk_env *env;
    struct mk_net *net;
    const struct mk_reader_memory *memory; /* whose newest roster counts */
    struct mk_client_report *report;       /* may be NULL */
    const struct mk_component *component;  /* whose ACL a member must satisfy for us */
    struct mk_choice *v; /* [MK_CHOICES_MAX]; apart, so that its owner stays small */
    bool settled;        /* v is as mk_chooser_served() left it for: */
    struct mk_peer serving;
    const struct mk_peers *through; /* instead of the roster's peers; NULL: those */
    unsigned n;
    unsigned turn;
    uint64_t began_ns;
    struct mk_witness_watch evidence;
    struct mk_watch epochs;
    struct mk_task *task;     /* of the client: it looks again when evidence or roster changed */
    uint64_t renewals;        /* of the component's wallet, when it was looked at last */
    unsigned dropped_rosters; /* what the report returned last */
};

void mk_chooser_init(struct mk_chooser *c, struct mk_env *e, struct mk_net *net,
                     struct mk_reader_memory *memory, const struct mk_component *component,
                     struct mk_client_report *report, struct mk_task *task);
/** Chooses among the component's replicas, when it names any. */
void mk_chooser_through(struct mk_chooser *c, struct mk_peers *replicas);
/** Tells the owner that the state goes to a successor; see mk_client_report.carried. */
bool mk_chooser_carried(const struct mk_chooser *c);
void mk_chooser_done(struct mk_chooser *c);
/** Members that refused are retried at once; those that lied are not. */
void mk_chooser_forgive(struct mk_chooser *c);
/** The same for those that lacked the key in the ACL's map, to which any command may have added
 * it. Call it for a new request while no other is open, so that each is refused only once. */
void mk_chooser_forgive_unenrolled(struct mk_chooser *c);
/** Is the member that we use still one, and does it show us what the ACL wants of it
 * (VerifyPeerTdx)? If not, detail says why. */
bool mk_chooser_still(struct mk_chooser *c, const struct mk_peer *peer, char detail[MK_REASON_MAX]);
/** The link of a member to be used now; NULL: none. */
struct mk_link *mk_chooser_pick(struct mk_chooser *c);
/** The same for a read that no majority confirms. A member with an older program may have been left
 * out of an upgrade, and would serve its last state for ever, so the others come first. */
struct mk_link *mk_chooser_pick_upgraded(struct mk_chooser *c);
/** The link of that member, if it could be used now; else NULL. */
struct mk_link *mk_chooser_link(struct mk_chooser *c, const struct mk_peer *peer);
/** Is there a member besides `peer` that could be tried now? */
bool mk_chooser_has_other(struct mk_chooser *c, const struct mk_peer *peer);
/** Is that member linked, and not being left alone? */
bool mk_chooser_can_ask(struct mk_chooser *c, const struct mk_peer *peer);
/** Is it linked, and left alone only because the client left it after its last answer? */
bool mk_chooser_has_just_left(struct mk_chooser *c, const struct mk_peer *peer);
/** As mk_chooser_has_other(), and `peer` may lie. Its reasons for a delay then do not count. */
bool mk_chooser_distrusts(struct mk_chooser *c, const struct mk_peer *peer);
/** How often a wait has doubled once so many members were too slow. It does so only after as many
 * as may lie, so that liars do not lengthen it for each other. */
unsigned mk_chooser_doublings(const struct mk_chooser *c, unsigned misses, unsigned most);
/** mk_link_patience_ns() of the farthest of the nearest majority, or of `peer` if that is more and
 * it is not distrusted. */
uint64_t mk_chooser_patience_ns(struct mk_chooser *c, const struct mk_peer *peer, uint32_t least_ms,
                                unsigned trips);
/** Picks `peer` from now on, if it could be picked now; false: it could not. */
bool mk_chooser_prefer(struct mk_chooser *c, const struct mk_peer *peer);
/** When one that failed may be tried again, ns; UINT64_MAX: only a new link helps. */
uint64_t mk_chooser_retry_ns(struct mk_chooser *c);
/** The same of one member. */
uint64_t mk_chooser_retry_of_ns(struct mk_chooser *c, const struct mk_peer *peer);
/** It failed: refused, closed, silent (lied false: tried again later), or lied. Reported. */
void mk_chooser_failed(struct mk_chooser *c, const struct mk_peer *peer, unsigned close,
                       const struct mk_fault *why, bool lied);
/** It served something that adds up. */
void mk_chooser_served(struct mk_chooser *c, const struct mk_peer *peer);
/** What keeps us from any member: "no majority: 2 members refused ...; <peer> and 1 other: <text>;
 * ...". Returns MK_EREFUSED when all refused, or a majority and no other can be reached;
 * MK_ENOTFOUND when none has the surface; MK_EUNREACHABLE else. If refusals leave no majority, the
 * fault has their cause. */
int mk_chooser_why(struct mk_chooser *c, struct mk_fault *ret);
/** The report's advice, or an empty text. */
struct mk_fault mk_chooser_advice(const struct mk_chooser *c);
/** Puts that advice before the text of io. */
void mk_chooser_advise(const struct mk_chooser *c, struct mk_fault *io);
/** Every member of the roster lied, refused us, or has no such surface; or a majority refused us,
 * and the others cannot be reached: no use in waiting. */
bool mk_chooser_hopeless(struct mk_chooser *c);

/** Has a member said that it lacks what was asked for, and is no linked one left to ask? */
bool mk_chooser_found_nowhere(struct mk_chooser *c);

/** What c shows, as it stands in a hello. Lent from c and room. */
struct mk_wire_tickets mk_component_tickets(const struct mk_component *c,
                                            struct mk_bytes room[MK_TICKETS_MAX]);
/** Deep copy of a component; tickets and peers into arena. */
void mk_component_copy(struct mk_component *ret, const struct mk_component *c,
                       struct mk_arena *arena);

#endif
