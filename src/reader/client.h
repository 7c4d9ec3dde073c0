/* client.h - the two client sides of a group, for those who are in no committee:
 * executing commands and following surfaces. Each checks what it is given:
 * nothing counts that no certificate of the roster covers.
 *
 * A client is given the deployment's first roster (from a file or a Deployment)
 * and finds members through links that somebody keeps (discovery, mk_net_dial). It
 * uses any member that has a link, leaves one that refuses, lies or gives no useful answer
 * (naming it), and goes on with another. */
#ifndef READER_CLIENT_H
#define READER_CLIENT_H

#include "collections/certificate.h"
#include "collections/trie.h"
#include "reader/acks.h"
#include "reader/wire.h"
#include "net/net.h"
#include "state/entry.h"
#include "tickets/wallet.h"
#include "witness/witness.h"

#include <mosaik/trust.h>

/** What both sides need to know of the component. Copied by the opens below. */
struct mk_component {
    struct mk_id deployment;
    struct mk_id stable_id;
    struct mk_roster roster;        /* the first, or the newest known */
    const struct mk_bytes *tickets; /* ours, to be shown */
    size_t n_tickets;
    const struct mk_wallet *wallet; /* borrowed; shown instead of those; NULL: they are shown */
    const struct mk_peer
        *through; /* surfaces are read through these, not through members: replicas */
    size_t n_through;
    const struct mk_acl_composition *acl; /* what it says of those who serve; NULL: not known */
    struct mk_witness *witness;           /* borrowed; NULL: we verify no quotes */
    bool rebinds; /* the owner moves on to a later Deployment of this stable id by itself */
    struct mk_trust trust; /* from a file, a Deployment or the chain; never a member's word */
    struct mk_acks *acks;  /* borrowed; NULL: reads wait only for certified writes */
};

/** What happened to a member, for people: "<peer>: dropped: snapshot does not add up ...". */
struct mk_client_report {
    void (*said)(struct mk_client_report *r, const struct mk_peer *peer, unsigned close,
                 const struct mk_fault *why);
    /** A text, possibly empty, to put before the reason for a failure; may be NULL. */
    struct mk_fault (*advice)(struct mk_client_report *r);
    /** A member says that the state goes to a successor. True: the owner will move there, so calls
     * and followers wait instead of ending. May be NULL. */
    bool (*carried)(struct mk_client_report *r);
    /** Lets the owner drop stored rosters that its user has deleted, and returns how often it has
     * done so. Members that contradicted those rosters are then tried again. May be NULL. */
    unsigned (*dropped_rosters)(struct mk_client_report *r);
};

/* --- execute and query -------------------------------------------------------------------- */

struct mk_client;
int mk_client_open(
    struct mk_env *e, struct mk_net *net, struct mk_client **ret, const struct mk_component *c,
    struct mk_reader_memory *memory /* borrowed, shared by readers of this deployment */,
    struct mk_client_report *report /* borrowed, may be NULL */);
void mk_client_close(struct mk_client *c);
/** Goes on at a deployment that has inherited the present one's state. Open calls and look-ups are
 * sent there. Commands keep their sessions and numbers, so none is applied twice. Not from a
 * callback of c. */
void mk_client_inherit(struct mk_client *c, const struct mk_component *component,
                       struct mk_reader_memory *memory);
/** The owner will not move to the successor after all, so reads end with MK_ERETIRED. */
void mk_client_stay(struct mk_client *c);
/** Is a call or a look-up open? */
bool mk_client_is_busy(const struct mk_client *c);
/** The committee has taken a trust since: commands are signed from now on. */
void mk_client_trust(struct mk_client *c, const struct mk_trust *trust);

enum mk_want { MK_WANT_COMMITTED /* unproven */, MK_WANT_CERTIFIED };

struct mk_call {
    /** Exactly once, from the loop (MK_ECANCELED: from mk_client_close()).
     *   0              outcome, lent; proven when certified was asked for and there are commits.
     *                  Where a minority may lie it always is, and so is a refusal by the machine.
     *   MK_EREFUSED    fault has the machine's rule, or the clause that refused us.
     *   MK_ETIMEDOUT   not known; fault says what the member that has it waits for, or why others
     *                  refuse it (refusals.c).
     *   MK_EUNKNOWN    not known: the group has forgotten the session, or the proof.
     *   MK_EUNREACHABLE, MK_ENOMAJORITY  not executed as far as is known; fault says which member
     *                  said what.
     *   MK_ECONFLICT   two certificates exclude each other: see the reader's memory.
     * Others are the machine's. outcome is NULL unless the status is 0. mk_effect_of() says whether
     * the command may be applied. */
    void (*cb)(struct mk_call *c, int status, const struct mk_outcome *outcome,
               const struct mk_fault *fault);
    void *impl;
};
/** Retries under one (session, number) until an answer or the deadline: no second commit. command
 * is copied. MK_ELIMIT: longer than MK_COMMAND_MAX; MK_EFULL: MK_CALLS_MAX in flight. */
#define MK_CALLS_MAX 4096u
int mk_client_execute(struct mk_client *c, struct mk_call *call, struct mk_bytes command,
                      enum mk_want want, uint32_t timeout_ms);
/** What proves a command's outcome. All zero is empty; the rest is lent from its arena. */
struct mk_kept_receipt {
    bool is_set;
    struct mk_certificate certificate;
    struct mk_id before; /* the commit hash that the receipt continues */
    struct mk_receipt receipt;
    struct mk_bytes command;
    struct mk_outcome outcome;
    struct mk_ids later; /* the hashes of the receipts up to the certificate */
    struct mk_arena arena;
};
/** Directly after a certified command has started: it ends with the cb of `instead`. By then *out,
 * which is borrowed, is set if the last outcome had a receipt. Its arena is given. */
void mk_client_keep_receipt(struct mk_call *call, struct mk_call *instead,
                            struct mk_kept_receipt *out);
/** Only where a minority may lie, else MK_ENOTSUP. A certified no-op whose outcome has one commit:
 * the surface's last. Look-ups that begin afterwards are of that index or a later one. */
int mk_client_barrier(struct mk_client *c, struct mk_call *call, const struct mk_id *surface,
                      uint32_t timeout_ms);
int mk_client_query(struct mk_client *c, struct mk_call *call, struct mk_bytes query,
                    enum mk_read read, uint32_t timeout_ms);

/* --- following a surface -------------------------------------------------------------------- */

struct mk_follow;
struct mk_erasures;

/** In the order of one delivery: certified, gap, snapshot, erased, commit...; the state of the
 * follow (map, certificate) is already that of the certificate in all of them. A callback may close
 * or pause the follow. */
struct mk_follow_cbs {
    /** A newer certificate was accepted, and what it covers was held against it. Before any of that
     * is shown, so that the owner can first keep the reader's memory durably. May be NULL. */
    void (*certified)(struct mk_follow *f, const struct mk_certificate *c);
    /** Commits from..to are lost to the follower (the retained history did not reach back): told,
     * never hidden. Streams only: a map's gap is closed by a fresh snapshot. May be NULL. */
    void (*gap)(struct mk_follow *f, uint64_t from, uint64_t to);
    /** Map only: a verified snapshot is in place, at this index. May be NULL. */
    void (*snapshot)(struct mk_follow *f, uint64_t index);
    /** Certified commits in order (never one that no certificate covers). For a map, pc(MapOp); for
     * a stream, the item; a marker is pc(RetirementMarker). Lent. */
    void (*commit)(struct mk_follow *f, uint64_t index, struct mk_bytes payload, bool marker);
    /** It cannot go on: MK_ERETIRED (after the marker's commit), MK_ECONFLICT (the proof is in the
     * reader's memory), MK_ENOTFOUND when no member has such a surface, MK_EREFUSED or
     * MK_EUNREACHABLE when every member refused or lied. Nothing follows; the owner ends it with
     * mk_follow_close(), here or later, or, of those last two, tries mk_follow_again() later. */
    void (*failed)(struct mk_follow *f, int status, const struct mk_fault *fault);
    /** Commits that the owner may hold were erased: see mk_follow_erasures() of a stream, and
     * mk_follow_past_erased() of a map, where this comes after the commits. May be NULL. */
    void (*erased)(struct mk_follow *f);
};

struct mk_follow_options {
    struct mk_id surface;
    enum mk_surface_kind kind;
    struct mk_id schema;   /* digest of the surface's types */
    enum mk_from_tag from; /* After, Newest, and Snapshot of maps or Oldest of streams */
    struct mk_from_after after;
    /** With After, for an owner that needs every commit. Each member is asked before a gap is
     * accepted, and a map's changes continue after a gap as a stream does. A backlog of any size is
     * verified: see mk_follow_omitted(). */
    bool thorough;
    const struct mk_type *order; /* mk_surface_order() of the surface; copied */
};
int mk_follow_open(struct mk_env *e, struct mk_net *net, struct mk_follow **ret,
                   const struct mk_component *c, struct mk_reader_memory *memory,
                   const struct mk_follow_options *o, const struct mk_follow_cbs *cbs, void *owner,
                   struct mk_client_report *report);
void mk_follow_close(struct mk_follow *f);
/** After failed() with MK_EREFUSED or MK_EUNREACHABLE, and not from there: the members that refused
 * are asked again, and it resumes from its last position. */
void mk_follow_again(struct mk_follow *f);
/** Has it dropped a member whose history lacks the commit that the follower has? */
bool mk_follow_was_contradicted(const struct mk_follow *f);
void *mk_follow_owner(const struct mk_follow *f);
/** While a commit is delivered: its hash, and the one that it continues. */
const struct mk_id *mk_follow_hash(const struct mk_follow *f);
const struct mk_id *mk_follow_before(const struct mk_follow *f);
/** While a commit is delivered to a thorough follower: is the payload's hash in its place? That
 * happens beyond MK_CHAIN_KEPT_MAX bytes under one certificate. */
bool mk_follow_omitted(const struct mk_follow *f);
/** While a stream's commit is delivered to any follower: is it erased? Then it is omitted too. */
bool mk_follow_is_erased(const struct mk_follow *f);
/** While a commit is delivered: the hash of its payload, omitted or not. */
struct mk_id mk_follow_payload_hash(const struct mk_follow *f, struct mk_bytes payload);
/** A stream's erasures, of which the first *ret_n are certified; lent. NULL: they are not known. */
const struct mk_erasures *mk_follow_erasures(const struct mk_follow *f, size_t *ret_n);
/** The map's states below this index hold erased values, as its member says; 0: none do. */
uint64_t mk_follow_past_erased(const struct mk_follow *f);
/** Behind which commit the next one will be delivered; false: nothing is verified yet. */
bool mk_follow_position(const struct mk_follow *f, uint64_t *ret_index, struct mk_id *ret_commit);
/** Pauses delivery: credit is not given back, the member's queue for us stays bounded. */
void mk_follow_pause(struct mk_follow *f, bool paused);
/** The follower's own verified map; lent until the loop is entered again. */
const struct mk_trie *mk_follow_map(const struct mk_follow *f);
/** The newest certificate that it has reached; NULL before the first. */
const struct mk_certificate *mk_follow_certificate(const struct mk_follow *f);
/** Does a member serve it, and has it all that the member had? After a pause of this process, the
 * first call makes it ask its member again. */
bool mk_follow_is_current(struct mk_follow *f);
/** For how much longer a pause of this process may be why it is not current; 0: it is not why. */
uint32_t mk_follow_resuming_ms(const struct mk_follow *f);

/** One map in a read transaction (poll.h). */
struct mk_held_ref {
    struct mk_id id;       /* of the transaction; zero: none */
    struct mk_peer holder; /* a member that has offered it */
    uint64_t version;
};

/** One key, with a proof of presence or absence against a certificate at most max_age_ms old
 * (0: of any age). */
struct mk_get {
    /** 0 (present, value lent), MK_ENOTFOUND (proven absent), MK_ESTALE, MK_ETIMEDOUT, ... */
    void (*cb)(struct mk_get *g, int status, struct mk_bytes value, const struct mk_certificate *c,
               const struct mk_fault *fault);
    void *impl;
    const struct mk_map_proof *path; /* lent during a cb that has a certificate */
    const struct mk_type *order;     /* set by the caller: mk_surface_order() of the surface */
    struct mk_held_ref held;         /* likewise: the version to read, instead of a fresh one */
    /* Of a range, in the place of `path`: */
    const struct mk_range *range;
    const struct mk_range_proof *page;
    bool more;
};
int mk_client_get(struct mk_client *c, struct mk_get *g, const struct mk_id *surface,
                  struct mk_bytes key, uint64_t max_age_ms, uint32_t timeout_ms);
/** The first page of a range of an ordered map, in the same way. cb has no value, and an empty page
 * is 0 too. range is copied. */
int mk_client_get_range(struct mk_client *c, struct mk_get *g, const struct mk_id *surface,
                        const struct mk_range *range, uint64_t max_age_ms, uint32_t timeout_ms);
/** Ends one that is under way; no cb follows. */
void mk_client_cancel_get(struct mk_get *g);

#endif /* READER_CLIENT_H */
