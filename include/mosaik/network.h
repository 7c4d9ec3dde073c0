/* network.h - an agent's handle on the universe, and the components it binds.
 *
 *     struct mk_network *net;
 *     mk_network_open(loop, &net, &(struct mk_network_options){.hints = hints, .n_hints = 1}, &f);
 *     struct mk_bond *atlas;
 *     mk_bond_open(net, &atlas, &reference, &f);     // returns at once
 *     mk_bond_wait(atlas, 10000, &f);                // or watch it from callbacks
 *     ... mk_map_open(), mk_feed_open(), mk_execute() on the bond ...
 *
 * An agent needs one network handle, however many components it binds; a member that two coalitions
 * share is bound once. Every call belongs to the loop's thread. Functions named _wait, and those
 * that say "blocks", run the loop until they are done or their deadline has passed; they must not
 * be called from a callback. */
#ifndef MOSAIK_NETWORK_H
#define MOSAIK_NETWORK_H

#include <mosaik/key.h>
#include <mosaik/loop.h>
#include <mosaik/outcome.h>
#include <mosaik/trust.h>
#include <mosaik/witness.h>

#ifdef __cplusplus
extern "C" {
#endif

struct mk_network;
struct mk_bond;
struct mk_issuer_book;

#define MK_NETWORK_TAGS_MAX 32u

struct mk_network_options {
    const struct mk_key *key;     /* borrowed; NULL: a fresh one, forgotten at the end */
    const struct mk_id *universe; /* NULL: MK_UNIVERSE */
    const char *listen;           /* "host:port"; NULL: a pure integrator, dials only */
    const char *advertise;        /* where others reach us; NULL: what listen says */
    const struct mk_str *hints;   /* "<peer hex>@host:port": cold-start contacts; copied */
    size_t n_hints;
    /** Shown wherever we bind, and in our entry; copied. Replace them with mk_network_renew(). */
    const struct mk_bytes *tickets;
    size_t n_tickets;
    /** Asks and answers on the local network by multicast DNS (_coalition._tcp): an interface's
     * name, or "*" for all that are up; NULL: neither. Answers are treated only as hints. */
    const char *lan;
    const struct mk_str *tags; /* words that our entry shows: "gpu", "eu-west"; copied */
    size_t n_tags;             /* at most MK_NETWORK_TAGS_MAX */
    const struct mk_witness_options *witness; /* quotes (witness.h); NULL: none shown or judged */
    bool vouched;                             /* simulated world only */
};
/** Opens a network handle on e; options are copied unless marked borrowed. 0; MK_EINVALID,
 * MK_EMALFORMED (an address, a hint, a tag), MK_EIO (cannot listen), MK_ELIMIT, with the reason. */
int mk_network_open(struct mk_env *e, struct mk_network **ret, const struct mk_network_options *o,
                    struct mk_fault *reterr);
/** Closes the bonds too; each call in flight gets MK_ECANCELED. */
void mk_network_close(struct mk_network *n);
/** Our peer id; lent until the network closes. */
const struct mk_peer *mk_network_peer(const struct mk_network *n);
/** The handle's witness; lent. NULL if it was opened without one. */
const struct mk_witness *mk_network_witness(const struct mk_network *n);
uint16_t mk_network_port(const struct mk_network *n); /* 0 if it does not listen */
/** Appends one JSON object, for people and monitors: links, bonds and why one is not ready,
 * producers with their subscribers and lags, consumers, whom a clause refused, tickets. Its keys
 * are in docs/reference/cli.md. A handle that listens answers `coalition status --node` with it,
 * but tells only the holder of its own key who its peers are. */
void mk_network_status(struct mk_network *n, struct mk_buf *json);
/** Adds a cold-start contact, "<peer hex>@host:port"; copied. MK_EMALFORMED with the rule. */
int mk_network_hint(struct mk_network *n, struct mk_str hint, struct mk_fault *reterr);

/* --- what peers say of themselves ---------------------------------------------------------- */
/* Each peer has a signed entry, spread by gossip: addresses, tags, surfaces, deployments, tickets.
 * A tag is the id of a word (identity.md, "Ids of texts"): mk_id_of_text(). Tags are the peer's own
 * claims; require a ticket where they must be true. An agent that does not listen has an entry only
 * if it has tags. */

/** Replaces the tags in our entry (copied). MK_ELIMIT. */
int mk_network_tag(struct mk_network *n, const struct mk_str *tags, size_t n_tags);
/** Does the peer's fresh entry, as far as it is known here, show this tag? */
bool mk_network_tagged(struct mk_network *n, const struct mk_peer *peer, const struct mk_id *tag);
/** Explains in one line why the last dial to the peer failed; "" if there is a link. `status`
 * prints this for an unreachable node. */
void mk_network_why_not(struct mk_network *n, const struct mk_peer *peer, char ret[MK_FAULT_MAX]);
/** The number of other peers whose fresh entry is known. */
size_t mk_network_peers(struct mk_network *n);
/** Adds an entry (pc(PeerEntry)) that was obtained outside gossip, and re-evaluates tag rules.
 * Returns 0 if it is new. MK_EEXISTS: it or a newer one is known; MK_EREFUSED: it is expired or
 * from the future, or there is no room; MK_EINVALID: it is from another universe; MK_EMALFORMED,
 * MK_ELIMIT, MK_ESIGNATURE. */
int mk_network_feed(struct mk_network *n, struct mk_bytes entry, struct mk_fault *reterr);
/** Our own entry, for another peer's mk_network_feed(); lent until the loop is entered again.
 * MK_ENOTFOUND: there is none. */
int mk_network_entry(struct mk_network *n, struct mk_bytes *ret);
/** Synchronises with one peer, "<peer hex>@host:port": on success both hold the entries,
 * Deployments and lists of both. Blocks. MK_EUNREACHABLE: nobody answered, another peer did, or it
 * is in another universe; MK_EREFUSED: it would not talk; reterr says which. */
int mk_network_sync_wait(struct mk_network *n, struct mk_str peer, uint32_t timeout_ms,
                         struct mk_fault *reterr);

/** The issuers this agent knows: their rosters are added from a trusted source (a file:
 * coa_know_issuers() in <coalition/bind.h>), their lists of revoked tickets come by discovery.
 * Gates of this agent's components and producers judge by it. Lent until the network closes. */
struct mk_issuer_book *mk_network_issuers(struct mk_network *n);
/** Takes a list of revocations (pc(SignedRevocations), <mosaik/issuers.h>) and spreads it. 0, also
 * when it is known; MK_EREFUSED (issuer unknown), MK_ESIGNATURE,
 * MK_EMALFORMED, MK_ELIMIT. */
int mk_network_revoke(struct mk_network *n, struct mk_bytes list, struct mk_fault *reterr);
/** The newest list of an issuer's root that has come here; lent until the loop is entered again.
 * MK_ENOTFOUND: none has. */
int mk_network_revocations(struct mk_network *n, struct mk_bytes *ret, const struct mk_id *root);

/** Replaces all our tickets with these (each pc(Ticket); copied) and sends them to linked peers at
 * once, so that admission continues without a gap. An admission that the new tickets do not satisfy
 * ends. On failure nothing changes. MK_EREFUSED: one names another peer as its bearer;
 * MK_EMALFORMED; MK_ELIMIT (MK_TICKETS_MAX, MK_TICKET_MAX). */
int mk_network_renew(struct mk_network *n, const struct mk_bytes *tickets, size_t n_tickets,
                     struct mk_fault *reterr);

/* --- what a configuration knows of a component ------------------------------------------ */

/** A reference as a file or a compiled-in config has it (committees.md, "Binding a
 * reference"). Its deployment comes from `version0`, or from the highest signed
 * Deployment of `operator_`; with neither it cannot be bound. Copied. */
struct mk_reference {
    struct mk_str label; /* role or kind, for messages */
    struct mk_id stable_id;
    struct mk_opt_id content_hash; /* a pin: other content is refused and named */
    bool has_version0;             /* the component's own file was at hand: */
    struct mk_id deployment;       /*   organism_id or module_id */
    struct mk_id deployed_content; /*   its content hash */
    struct mk_roster roster;       /*   its first roster */
    struct mk_opt_peer operator_;
    const struct mk_str *addresses; /* "<peer hex>@host:port" of committee members, or none */
    size_t n_addresses;
    const struct mk_str *through; /* "<peer hex>@host:port" of read replicas: surfaces are read
                                   * through them instead of through members; or none */
    size_t n_through;
    const struct mk_acl_composition *acl; /* as the file has it: members must show us what its
                                           * VerifyPeerTdx says; NULL: not known */
    /** As the file has it. No Deployment lowers it, and none replaces a version 0 under it. */
    struct mk_trust trust;
    /** Keys that are known to have succeeded the first roster, such as a society's present hosts;
     * or none. The bond then uses only a chain of rosters that half of them have signed. */
    struct mk_peers hosts;
    /** The path of the file that it was read from, or empty. A loop without a directory remembers
     * later rosters separately for each folder of such files. */
    struct mk_str origin;
    /** A proof may also be of an earlier or later deployment that has the same state. References
     * from files have it. A state machine must not set it without a new revision. */
    bool spans_rotations;
    struct mk_bytes ancestry; /* a handshake's signed chain from the earlier ones, or empty */
};

/* --- bonds ---------------------------------------------------------------------------------- */

enum mk_bond_state {
    MK_BOND_RESOLVING,  /* no deployment known yet */
    MK_BOND_CONNECTING, /* no member reached yet */
    MK_BOND_READY,      /* a member is linked that has not reported another deployment */
    MK_BOND_FAILED,     /* cannot be bound: see the status's text */
};
struct mk_bond_status {
    enum mk_bond_state state;
    struct mk_id stable_id, deployment, content_hash;
    uint64_t version;      /* of the Deployment; 0: from a file */
    uint64_t epoch;        /* newest known */
    uint64_t certified_ms; /* machine time of the newest certificate seen here; 0: none yet */
    unsigned members, linked;
    char text[400];        /* what it waits for, or why it failed: which member said what */
    struct mk_trust trust; /* from the reference, a Deployment or the chain of rosters */
};
/** Copies r. The bond starts from the newest roster that was verified before. That is stored in the
 * loop's directory or, if it has none, in ~/.local/state/coalition/rosters.
 * MK_EINVALID: r names neither a config nor an operator, roster.deployment differs from its
 * deployment (with has_version0), or an address of `through` is malformed. */
int mk_bond_open(struct mk_network *n, struct mk_bond **ret, const struct mk_reference *r,
                 struct mk_fault *reterr);
/** Calls in flight get MK_ECANCELED. Objects opened on the bond end with MK_ECANCELED and must
 * still be closed. NULL is fine. */
void mk_bond_close(struct mk_bond *b);
/** Copies the current status; nothing in it is lent. */
void mk_bond_status(const struct mk_bond *b, struct mk_bond_status *ret);
/** Appends the status and the notes of mk_bond_said() as one JSON object: one of `bonds` of
 * mk_network_status(). */
void mk_bond_describe(const struct mk_bond *b, struct mk_buf *json);
/** Blocks until READY (0), FAILED (its error), or MK_EUNREACHABLE: at the deadline, or as soon as
 * every member that can be reached has said that it runs another deployment (each call asks them
 * again). reterr says which applies: nobody answered; another deployment (expected, actual);
 * retired, with the replacement; refused by clause n; no majority. */
int mk_bond_wait(struct mk_bond *b, uint32_t timeout_ms, struct mk_fault *reterr);

/** The i-th note about members that refused, lied or fell silent, newest first; lent until the loop
 * is entered again. false past the last. */
bool mk_bond_said(const struct mk_bond *b, unsigned i, struct mk_str *ret);

struct mk_bond_watch {
    void (*changed)(struct mk_bond_watch *w, struct mk_bond *b);
    struct mk_bond_watch *next; /* private */
};
/** Calls w->changed in a later turn when the status changes. w is borrowed until mk_bond_unwatch();
 * several may watch. */
void mk_bond_watch(struct mk_bond *b, struct mk_bond_watch *w);
void mk_bond_unwatch(struct mk_bond *b, struct mk_bond_watch *w);

/* --- execute and query ----------------------------------------------------------------------- */

struct mk_surface_spec;

enum mk_step {
    MK_STEP_COMMITTED, /* unproven */
    /** Proven: its commits. Where a minority may lie (trust.h) also the command and its whole
     * outcome, even the machine's refusal. */
    MK_STEP_CERTIFIED,
    /** The earlier of the two that can be relied on: committed if every member is honest. */
    MK_STEP_RELIABLE,
};

/** One command or query in flight; it lives in the caller's memory until cb. */
struct mk_exec {
    /** Called exactly once. 0: outcome, lent; MK_EREFUSED: fault names the rule or the clause;
     * MK_ESTALE: the sender's knowledge is out of date, and fault names the rule; MK_ETIMEDOUT,
     * MK_ECANCELED, MK_EUNKNOWN: the outcome is unknown, perhaps before the time is up.
     * MK_EUNREACHABLE, MK_ENOMAJORITY: not executed as far as is known; fault says which member
     * said what. */
    void (*cb)(struct mk_exec *x, int status, const struct mk_outcome *outcome,
               const struct mk_fault *fault);
    void *impl;
};
/** Sends a command (copied, up to MK_COMMAND_MAX); x is borrowed until its cb. timeout_ms counts
 * from now. 0; or, with no callback and nothing sent: MK_EUNREACHABLE (not bound yet:
 * mk_bond_wait), MK_ELIMIT, MK_EFULL (too many in flight), MK_ECLOSED. */
int mk_execute(struct mk_bond *b, struct mk_exec *x, struct mk_bytes command, enum mk_step step,
               uint32_t timeout_ms);
/** A read by the machine's query(). As above. Where a minority may lie, so many members answer that
 * one is honest, unless the read is MK_READ_WEAK. mosaik/query.h also says who vouches for it. */
int mk_query(struct mk_bond *b, struct mk_exec *x, struct mk_bytes query, enum mk_read read,
             uint32_t timeout_ms);
/** Blocks. ret (may be NULL) is copied into arena. */
int mk_execute_wait(struct mk_bond *b, struct mk_outcome *ret, struct mk_bytes command,
                    enum mk_step step, uint32_t timeout_ms, struct mk_arena *arena,
                    struct mk_fault *reterr);
/** May a minority of its members lie, by the reference or the Deployment? Commands are signed then.
 */
bool mk_bond_tolerates_liars(const struct mk_bond *b);
/** The quickest read whose answer can be relied on: MK_READ_WEAK if every member is honest, and
 * else MK_READ_LINEAR. */
enum mk_read mk_bond_quick_read(const struct mk_bond *b);
/** Begins a linearizable read that no single member can falsify: a certified no-op in the log, open
 * to every reader. The outcome's one commit is the surface's last; look-ups that begin afterwards
 * are proven at that version or a later one. As mk_execute(); MK_ENOTSUP unless
 * mk_bond_tolerates_liars(). */
int mk_barrier(struct mk_bond *b, struct mk_exec *x, const struct mk_surface_spec *spec,
               uint32_t timeout_ms);
int mk_barrier_wait(struct mk_bond *b, uint64_t *ret_version, const struct mk_surface_spec *spec,
                    uint32_t timeout_ms, struct mk_fault *reterr);
/** As mk_execute_wait(). */
int mk_query_wait(struct mk_bond *b, struct mk_outcome *ret, struct mk_bytes query,
                  enum mk_read read, uint32_t timeout_ms, struct mk_arena *arena,
                  struct mk_fault *reterr);

/* --- tracing one write ----------------------------------------------------------------------- */

/** Asks the members of the bond's roster to trace the next commands that this agent sends to the
 * component. Blocks until each has answered or timeout_ms have passed; one that did not answer is
 * reported by mk_bond_trace_end(). */
void mk_bond_trace_begin(struct mk_bond *b, uint32_t timeout_ms);
/** Call it after the answer. Appends the trace of the last command to json as a list of objects,
 * one per member: `peer`, `index` (of the log entry, 0: not seen), `leads`, `steps`: {`logged`,
 * `durable`, `committed`, `applied`, `certified`} in microseconds of that member's own clock, those
 * that it reached; or `peer` and `error`. Blocks as above. */
void mk_bond_trace_end(struct mk_bond *b, uint32_t timeout_ms, struct mk_buf *json);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_NETWORK_H */
