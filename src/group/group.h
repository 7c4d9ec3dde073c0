/* group.h - one member's part of a replicated component: a deterministic machine
 * on a roster, over consensus, the store and links (spec/committees.md).
 *
 *   opened --> blank --------(Founding)---> founded <--> following / leading
 *                 \--> lost disk --(seat)--> joining --(caught up, promoted)--^
 *                 \--> outside ---(roster)----^   (no vote in any of these)
 *   damaged --(a majority of the others answers)--> lost disk
 *   any state --> failed (its disk failed; it stops and says so)
 *
 * What is acknowledged (step one) is durable on a majority and applied here.
 * What is certified (step two) carries signatures of a majority of processes. */
#ifndef GROUP_GROUP_H
#define GROUP_GROUP_H

#include "net/path.h"
#include "group/core/code.h"
#include "group/core/wire.h"
#include "state/sessions.h"
#include "store/store.h"
#include "tickets/wallet.h"

#include <internal/why.h>
#include "witness/witness.h"
#include <internal/log_end.h>
#include <mosaik/cause.h>
#include <mosaik/machine.h>
#include <mosaik/outcome.h>
#include <mosaik/retention.h>
#include <mosaik/ticket.h>
#include <mosaik/trust.h>

struct mk_applied;
struct mk_group;

#define MK_EXECUTING_MAX 4096u     /* commands of one client conversation in flight */
#define MK_PROPOSED_MAX (8u << 20) /* bytes proposed and not yet applied; above it, "full" */

struct mk_group_options {
    struct mk_id deployment; /* organism_id or module_id */
    struct mk_id stable_id;
    const struct mk_roster *roster;       /* the first roster; copied */
    const struct mk_founding *founding;   /* what the founder founds with: operators; copied. Its
                                           * raft_ids are ignored. Every member has the same one. */
    struct mk_trust trust;                /* that the files name */
    const struct mk_key *key;             /* borrowed */
    struct mk_machine *machine;           /* taken */
    const struct mk_acl_composition *acl; /* copied */
    struct mk_id own_issuer;              /* zero without */
    struct mk_issuers *issuers;           /* borrowed; may be NULL */
    struct mk_standing *standing;         /* borrowed; NULL: no organism's cards are followed */
    struct mk_witness *witness;           /* borrowed; NULL: no quotes are verified */
    const struct mk_bytes *tickets;       /* what we show to other members; copied */
    size_t n_tickets;
    const struct mk_wallet *wallet; /* borrowed; shown instead of those; NULL: they are */
    bool found;                     /* started with --found */
    bool join;                      /* may be of no roster yet: a later one will name it */
    struct mk_net *inner; /* members speak there alone; borrowed; NULL: on the net of all others */
    const struct mk_retention *retain;  /* to keep more than declared; copied; NULL: no more */
    unsigned election_ms, heartbeat_ms; /* 0: the defaults */
    unsigned lease_ms;                  /* reads under a lease: see consensus.h; 0: none */
    uint64_t snapshot_entries;          /* take one every so many entries; 0: default */
    uint32_t quiet_ms;                  /* without anything to do, before it is quiet; 0: default */
    uint32_t switch_ms;                 /* the delay of a switch to Simplex; 0: default */
    unsigned uncured;                   /* tests: see consensus.h */
    /** Tests: called after each entry that was applied; nothing may be called back. NULL: nobody */
    void (*applied)(void *arg, uint64_t index);
    void *applied_arg;
    /** A command that cites evidence has made commits; nothing may be called back. May be NULL. */
    void (*cited)(void *arg, const struct mk_applied *a);
    void *cited_arg;
    /** No driver reacts to changes here. So among many busy groups, a follower for which no
     * command, read or certificate waits may apply commits up to 20 ms late. */
    bool gathers;
    struct mk_code code; /* that the machine runs; may be empty */
};

/** Opens a member on its store (its records are already recovered). The net must be open; protocols
 * are served at once. Never without a store. MK_ENOTSUP: what is stored was written by another
 * machine, both named (written.h); MK_EINVALID, MK_EEXISTS. */
int mk_group_open(struct mk_env *e, struct mk_net *net, struct mk_store *store,
                  struct mk_group **ret, const struct mk_group_options *o, struct mk_fault *reterr);
/** Cancels what is in flight (MK_ECANCELED) and closes conversations. */
void mk_group_close(struct mk_group *g);
/** May that peer join the members' private network? A member that knows too little of its committee
 * (blank, outside, joining, without a leader) takes everybody: membership is checked when the peer
 * speaks. */
bool mk_group_expects(const struct mk_group *g, const struct mk_peer *peer);

/** An earlier build wrote the log and named no machine in it: it was taken for this machine's, and
 * says so from now on. */
bool mk_group_adopted(const struct mk_group *g);
/** Has the member taken part in founding its committee since it was opened? */
bool mk_group_began_log(const struct mk_group *g);
/** A line for each change to the stored layouts that affects only clients; lent. */
const char *mk_group_layout_warnings(struct mk_group *g);

enum mk_group_state {
    MK_GROUP_BLANK,
    MK_GROUP_DAMAGED,   /* what it stored has changed: it waits for a majority of the others */
    MK_GROUP_LOST_DISK, /* of the roster, its seat has another Raft id */
    MK_GROUP_OUTSIDE,   /* of no roster yet, or not any more */
    MK_GROUP_JOINING,   /* it has its seat and no vote yet */
    MK_GROUP_FOLLOWING,
    MK_GROUP_LEADING,
    MK_GROUP_FAILED
};
const char *mk_group_state_name(enum mk_group_state s);

struct mk_group_status {
    enum mk_group_state state;
    uint64_t term, vote, commit, applied, last, epoch, snapshot;
    uint64_t timeout_ms;   /* the election timeout in use; 0 without a log */
    unsigned failed_terms; /* in a row, that ended without a commit */
    uint64_t generation; /* the epoch in which a removal last began its Raft afresh; 0: none did */
    bool removable;      /* it has failed, but takes part in a removal, which would bring it back */
    bool has_leader;
    bool quiet; /* nothing to do: it sends nothing (quiet.c) */
    struct mk_peer leader;
    unsigned links;        /* members we have a conversation with */
    unsigned refused;      /* members refused by a clause */
    uint64_t time_ms;      /* machine time */
    uint64_t certified_ms; /* machine time of the newest certificate */
    uint64_t commits, certificates, executed, answered;
    uint64_t signatures; /* heads that this member signed since it opened */
    uint64_t leased;     /* queries answered under a lease */
    unsigned readers, clients;
    bool is_migrating; /* its state is below the floor, so it serves nobody */
    uint64_t forgot;   /* how often a member had lost what it acknowledged to us, as the leader */
    uint64_t damages;  /* stored bytes that were found to be others than written, since the start */
    uint64_t mended;   /* how often it was filled again from the others for that */
    char damage[160];  /* the last: file and place */
    char why[256]; /* what it waits for, in words: "no majority: 2 members refused by clause 1" */
    enum mk_why why_cause; /* not in a glance */
};
void mk_group_status(const struct mk_group *g, struct mk_group_status *ret);
/** The same, but for why, links and certificates: costs nothing, changes nothing. */
void mk_group_glance(const struct mk_group *g, struct mk_group_status *ret);
/** A member whose results differ from this one's. Lent until the loop is entered again. */
struct mk_group_difference {
    struct mk_peer peer;
    uint64_t index;    /* of the first mark at which that was seen */
    const char *place; /* "entry 7 (rule add)" */
    const struct mk_code *code;
};
/** The i-th of the roster; false: there are no more. */
bool mk_group_difference(const struct mk_group *g, unsigned i, struct mk_group_difference *ret);
/** One that was found since the last call; false: none. */
bool mk_group_difference_news(struct mk_group *g, struct mk_group_difference *ret);
/** Snapshots since the start; bytes of chunks. */
struct mk_group_snap_stats {
    uint64_t taken, installed;
    uint64_t given_bytes, fetched_bytes;
    uint64_t kept_bytes; /* fetched before a link was lost or the process ended, and used */
};
void mk_group_snap_stats(const struct mk_group *g, struct mk_group_snap_stats *ret);
struct mk_serve_stats;
/** What its readers were served (serve.h). */
void mk_group_serve_stats(const struct mk_group *g, struct mk_serve_stats *ret);
/** Per member: linked, match index (leader only), refused. Returns false past the end. */
bool mk_group_member(const struct mk_group *g, unsigned i, struct mk_peer *ret_peer,
                     bool *ret_linked, uint64_t *ret_match, char ret_detail[MK_REASON_MAX]);

struct mk_group_path {
    uint32_t rtt_us; /* smoothed */
    struct mk_path way;
    const struct mk_peer *spare; /* as mk_link_spare_relay() */
};
/** The way to the i-th member, as mk_group_member() counts; false: this one, or not linked. */
bool mk_group_path(const struct mk_group *g, unsigned i, struct mk_group_path *ret);

/** The most urgent thing that the operator must put right; false: there is none. */
bool mk_group_warning(const struct mk_group *g, char ret[MK_REASON_MAX]);
/** The cause of that. */
enum mk_why mk_group_warning_cause(const struct mk_group *g);
/** Which members have signed different answers to a query, in the last day and the present roster;
 * lent, or NULL. outvoted: so many agreed that one of those is honest. */
const char *mk_group_dissent(const struct mk_group *g, bool outvoted, uint64_t *ret_age_ms);
/** Does an ACL keep this member and the i-th apart? i is as mk_group_member() counts. */
bool mk_group_is_refused(const struct mk_group *g, unsigned i);
/** The same as mk_group_warning() for a log: the event's name; NULL if there is none, or it was
 * given in the last ten minutes. */
const char *mk_group_warning_news(struct mk_group *g, char ret[MK_REASON_MAX]);

struct mk_group_link {
    struct mk_peer peer;
    bool up;
    const char *why; /* it went; lent until the loop is entered again */
};
/** The next member that came or went since the last report; false if there is none. */
bool mk_group_link_news(struct mk_group *g, struct mk_group_link *ret);

/* --- health ---------------------------------------------------------------------------------- */

enum mk_conduct {
    MK_CONDUCT_FINE,
    MK_CONDUCT_SLOW,      /* its votes or signatures arrive late, or it is catching up */
    MK_CONDUCT_SILENT,    /* it has no link, or sends neither votes nor signatures */
    MK_CONDUCT_UNSIGNING, /* it keeps up with the log, but its signatures are missing or invalid */
    MK_CONDUCT_FLOODING,
};
const char *mk_conduct_name(enum mk_conduct c);

struct mk_member_health {
    struct mk_peer peer;
    enum mk_conduct conduct;
    uint64_t late_ms;          /* its usual delay, or how long a signature has been missing */
    uint64_t sync_ms;          /* of its disk, as it reports */
    bool is_invalid;           /* of one that does not sign: it has sent an invalid signature */
    bool is_awaited;           /* its verdict follows within seconds of the last probe */
    char flood[MK_REASON_MAX]; /* how it floods, whatever its conduct; empty: it does not */
};

struct mk_group_health {
    bool is_stalled; /* certified writes or fresh reads do not complete */
    uint64_t waited_ms;
    bool is_probing;                                /* a probe is under way */
    struct mk_member_health members[MK_ROSTER_MAX]; /* the roster; only Simplex judges them */
    size_t n;
};
/** What this member alone has observed (spec/trust.md, "Stalls"). An idle one has nothing to
 * observe, so call mk_group_probe() first. It may ask for a clock reading. */
void mk_group_health(struct mk_group *g, struct mk_group_health *ret);
/** Where a minority may lie, begins a fresh certified read of all surfaces, which changes no data.
 * It does nothing within a second of the last one, or without a quorum. */
void mk_group_probe(struct mk_group *g);
/** Logs a barrier over all surfaces if it can, also after a retirement. Nothing waits for it. */
void mk_group_barrier(struct mk_group *g);

/* --- the course of one write --------------------------------------------------------------- */

#define MK_TRACED_MAX 4u /* senders at once */
enum mk_trace_step {
    MK_TRACE_LOGGED, /* in this member's log */
    MK_TRACE_DURABLE,
    MK_TRACE_COMMITTED, /* known to be */
    MK_TRACE_APPLIED,
    MK_TRACE_CERTIFIED, /* a certificate was assembled here, since somebody here waited for it */
    MK_TRACE_STEPS
};
struct mk_trace {
    uint64_t index;                 /* of the log entry; 0: no command yet */
    uint64_t at_us[MK_TRACE_STEPS]; /* by this node's clock, unix; 0: not that far, or forgotten */
};
/** Notes the commands of a sender for half a minute. Of more than MK_TRACED_MAX senders the one who
 * asked longest ago is forgotten. */
void mk_group_trace(struct mk_group *g, const struct mk_peer *sender);
/** The last command of that sender since then; false: none, or nobody asked. */
bool mk_group_traced(const struct mk_group *g, const struct mk_peer *sender, struct mk_trace *ret);
const char *mk_trace_step_name(enum mk_trace_step s);

/* --- membership ------------------------------------------------------------------------------ */

struct mk_proposal; /* wire.h: the next roster, signed by the operator or by a majority */

/** Proposes the next roster; a follower passes it on. 0: on its way (done when the roster of its
 * epoch is the present one); MK_EREFUSED, MK_EMALFORMED with the rule; MK_ENOTLEADER: later. */
int mk_group_propose(struct mk_group *g, const struct mk_proposal *p, struct mk_fault *reterr);
/** Is it authorised, and does it continue the present roster? */
[[nodiscard]] bool mk_group_proposal_valid(const struct mk_group *g, const struct mk_proposal *p);
/** Leadership goes to a peer that votes (NULL: a suitable one); a follower passes it on. 0: on its
 * way; MK_ENOTLEADER; MK_ENOTFOUND: no such voter. */
int mk_group_transfer(struct mk_group *g, const struct mk_peer *to);
/** The newest roster applied here; lent until the loop is entered again. */
/** The trust that the log has come to, else the stored one, else the file's. */
const struct mk_trust *mk_group_trust(const struct mk_group *g);
/** The epoch from which a roster change has raised that trust's quorum; 0 if none has. */
uint64_t mk_group_raised(const struct mk_group *g);
const struct mk_acl_composition *mk_group_acl(const struct mk_group *g); /* lent */
struct mk_sighting;
/** mk_host_sealed() of mosaik/distrust.h. */
bool mk_group_sealed(struct mk_group *g, struct mk_sighting *s, struct mk_bytes fact);
/** Might the present state rest on an input that will be skipped, or on a skip that is not
 * decided? It is then shown to no client or driver. The watches hear when that ends. */
bool mk_group_withholds(const struct mk_group *g);
/** How many members of the present roster sign a certificate. */
size_t mk_group_quorum(const struct mk_group *g);
const struct mk_roster *mk_group_roster(const struct mk_group *g);
/** The certified change that led to an epoch; NULL: none, or not known here. Lent as above. */
const struct mk_roster_change *mk_group_change(const struct mk_group *g, uint64_t epoch);
/** Every peer of the roster votes, nobody else does, and the roster is certified. */
bool mk_group_settled(const struct mk_group *g);

#define MK_COURSE_MAX 48u /* steps that are remembered */
enum mk_course_step {
    MK_COURSE_SHOWN,     /* the roster of that epoch is known here, ahead of our log */
    MK_COURSE_PROPOSED,  /* it was applied: the epoch has begun */
    MK_COURSE_SIGNED,    /* this member signed the change to it */
    MK_COURSE_CERTIFIED, /* applied, with the signatures of both majorities */
    MK_COURSE_LEARNER,   /* of a Raft id, in a committed configuration */
    MK_COURSE_VOTER,
    MK_COURSE_REMOVED,
    MK_COURSE_STEPS
};
struct mk_course {
    uint64_t unix_ms; /* by this node's clock */
    enum mk_course_step step;
    uint64_t epoch;
    uint64_t raft_id; /* the last three; 0 else */
    bool peer_known;
    struct mk_peer peer; /* whose that is */
};
/** The i-th step of changes of the roster and of seats since this member opened, oldest first;
 * false past the last. */
bool mk_group_course(const struct mk_group *g, unsigned i, struct mk_course *ret);
const char *mk_course_step_name(enum mk_course_step s);

#define MK_REFUSALS_MAX 8u /* clauses that are told apart */
struct mk_refusal {
    unsigned clause;  /* index in the ACL */
    uint64_t count;   /* since the start: peers, clients and readers it refused */
    char reason[256]; /* the last one's */
};
/** The i-th clause that refused somebody; false past the last. */
bool mk_group_refusal(const struct mk_group *g, unsigned i, struct mk_refusal *ret);
/** When the first admission that is held now ends; unix ms, UINT64_MAX: none does. */
uint64_t mk_group_expires_ms(const struct mk_group *g);
/** Revocations came: every admitted peer (members, clients, readers) is judged again at the end of
 * this turn, and closed with the clause that refuses it. */
void mk_group_rejudge(struct mk_group *g);

struct mk_wire_tickets;
/** The process on that link shows these tickets from now on (copied): what it holds here is judged
 * by them at the end of this turn. */
void mk_group_retake(struct mk_group *g, const struct mk_link *from,
                     const struct mk_wire_tickets *tickets);

/** The i-th member's place, as mk_group_member() counts: "voter", "learner", "leaving" (it votes
 * and is not of the roster), "joining" (of the roster, no vote yet) or "none". */
const char *mk_group_place(const struct mk_group *g, unsigned i);
/** May this peer ask for another leader? The operator that the Founding names, and members. */
bool mk_group_obeys(const struct mk_group *g, const struct mk_peer *peer);

/** Is it the operator that the Founding names? */
bool mk_group_is_operator(const struct mk_group *g, const struct mk_peer *peer);
/** Does this member hold a log in which it is a voter? Then the term of its last entry. */
bool mk_group_has_log(const struct mk_group *g, uint64_t *ret_last_term);
/** Goes on from this member's log after a majority lost theirs (recover.c). 0: on its way;
 * MK_ENOMAJORITY: a member is not linked; MK_EREFUSED with the rule. */
int mk_group_recover(struct mk_group *g, struct mk_fault *reterr);
/** The same under a trust, by the signatures of a quorum. The survivor recovers if Raft needs it;
 * any other member signs again, though it lost its data. With an `end`, which only Simplex takes,
 * the signatures cover that too, and the member resumes from no other block. */
int mk_group_recover_by(struct mk_group *g, const struct mk_recovery *r,
                        const struct mk_log_end *end, const struct mk_peer_signatures *signatures,
                        struct mk_fault *reterr);
/** What this member knows of one recovery. */
struct mk_recovery_progress {
    bool is_open;           /* its log; otherwise all the rest is zero */
    bool is_unsupported;    /* its ordering cannot tell the rest */
    bool has_quorum;        /* enough members can sign */
    bool has_begun;         /* this very recovery */
    bool has_rival;         /* a member has begun another one of the same disks */
    uint64_t epoch;         /* in which its log ends */
    struct mk_log_end end;  /* of its log, or of its copy of a survivor's */
    struct mk_log_end base; /* if has_begun: from where, without `last` */
};
struct mk_recovery_progress mk_group_recovery_progress(const struct mk_group *g,
                                                       const struct mk_recovery *r,
                                                       const struct mk_log_end *end);
/** The Raft id of this member's disk, and whether it lost data and signs nothing yet. */
uint64_t mk_group_disk(const struct mk_group *g, bool *ret_silent);
struct mk_removal_request;
struct mk_removal_progress;
/** What mk_node_remove() asks; the signature is this member's over mk_removal_request_message().
 * ret is lent from the arena. MK_EREFUSED with the rule. */
int mk_group_remove(struct mk_group *g, struct mk_removal_progress *ret,
                    const struct mk_removal_request *request, const struct mk_signature *signature,
                    struct mk_arena *arena, struct mk_fault *reterr);
/** Stores the commit index now (rollback.c); the lsn at which it is durable. */
uint64_t mk_group_store_commit(struct mk_group *g);

/** Something of the status changed (role, leader, commit, certificate). */
struct mk_group_watch {
    void (*changed)(struct mk_group_watch *w);
    struct mk_list node;
};
void mk_group_watch(struct mk_group *g, struct mk_group_watch *w);
void mk_group_unwatch(struct mk_group_watch *w);

/* --- for drivers in this process (a feed, an almanac): no network hop --------------------- */

/** Unix time that runs by the monotonic clock and is slewed towards the wall clock (time.c). */
struct mk_slewed {
    uint64_t base_ms, mono_ns; /* both clocks at the start */
    uint64_t slew_ns;          /* when it was last slewed */
    int64_t offset_ms;         /* by how much, in all */
    uint64_t step_ns;          /* a forward step is taken then, if it lasts; 0: there is none */
    bool confirmed;            /* no step is taken any more */
};
void mk_slewed_start(struct mk_slewed *c, struct mk_env *e);
uint64_t mk_slewed_now_ms(struct mk_slewed *c, struct mk_env *e);
/** The clock behind this member's Advance. */
struct mk_slewed *mk_group_clock(struct mk_group *g);

/** A command in flight; memory of the caller until cb. */
struct mk_submit {
    /** status 0 with the outcome; MK_EREFUSED, MK_ESTALE, MK_ERETIRED with outcome->rule;
     * MK_ENOTLEADER (not applied); MK_ETIMEDOUT, MK_ECANCELED, MK_EUNKNOWN (not known). outcome
     * lent, NULL for the last four, unless its rule is MK_SESSION_NEVER_APPLIED. */
    void (*cb)(struct mk_submit *s, int status, const struct mk_outcome *outcome);
    void *impl;
    struct mk_write_command last; /* private: a retry through the same memory has the same end */
};
/** Commits a command in this member's name (sender = our peer), forwarding to the leader if need
 * be. session, number as in committees.md; the caller retries with the same pair after an unknown
 * outcome. MK_EFULL, MK_ELIMIT, MK_ENOMAJORITY return at once. */
int mk_group_submit(struct mk_group *g, struct mk_submit *s, uint64_t session, uint64_t number,
                    struct mk_bytes command);

/** Read access to surfaces and certificates of this member. Lent until the loop is entered again.
 */
const struct mk_surfaces *mk_group_surfaces(const struct mk_group *g);
int mk_group_certificate(const struct mk_group *g, const struct mk_id *surface,
                         const struct mk_certificate **ret);
/** For how long, in ms, the oldest commit of its i-th surface that came here in this run has waited
 * for a certificate; 0: none does. Assembles what can be; where one is overdue by a second the
 * members are asked to sign again, as for a reader. */
uint64_t mk_group_uncertified_ms(struct mk_group *g, unsigned surface);
/** Proof of misbehaviour seen by this member: see certificate.h. */
bool mk_group_conflict(const struct mk_group *g, const struct mk_certificate **a,
                       const struct mk_certificate **b, struct mk_peers *ret_guilty);
/** The protocol that the group works at (base/protocol.h): all replicated data uses it. */
uint16_t mk_group_level(const struct mk_group *g);
/** The newest protocol that the i-th member knows, as mk_group_member() counts; 0: not known, it
 * never was linked. */
uint16_t mk_group_newest(const struct mk_group *g, unsigned i);
/** The i-th member refused us, or we refused it, for its version, or because it has forgotten what
 * it acknowledged: what was said, in ret. */
bool mk_group_estranged(const struct mk_group *g, unsigned i, char ret[MK_REASON_MAX]);
/** For what, of one of them: MK_CLOSE_OTHER_VERSION, MK_CLOSE_FORGOT; 0: there is none. */
unsigned mk_group_has_estranged(const struct mk_group *g);
/** Commits a Check: each member takes the hash of its state at that entry. 0: on its way;
 * MK_ENOTSUP: the group works at an earlier protocol, reterr says whom it waits for;
 * MK_ENOTLEADER. */
[[nodiscard]] int mk_group_check(struct mk_group *g, uint64_t nonce, struct mk_fault *reterr);
struct mk_group_check {
    uint64_t index, nonce; /* the entry, and the number it was asked for under */
    struct mk_id hash;
};
/** The last one that was applied here since the start; false: none was. */
bool mk_group_checked(const struct mk_group *g, struct mk_group_check *ret);
/** Why the member has failed; lent. */
const char *mk_group_failure(const struct mk_group *g, enum mk_cause *ret_cause);
/** The module for whose lack it has failed; or zero. */
struct mk_id mk_group_lacked_module(const struct mk_group *g);
/** Has the upgrade to the next revision failed with this program? The cause is static. */
bool mk_group_failed_upgrade(const struct mk_group *g, uint16_t *ret_revision,
                             const char **ret_cause);

/** A state hash over machine, sessions, time and surfaces at `applied` (tests, on demand). */
struct mk_id mk_group_state_hash(struct mk_group *g);
/** Takes a snapshot soon, whether or not one is due. */
void mk_group_snapshot(struct mk_group *g);

/** Proposes the retirement; a follower passes it on. 0: on its way; MK_ENOTLEADER; as
 * mk_retire_check(). */
int mk_group_retire(struct mk_group *g, const struct mk_retire *r, struct mk_fault *reterr);
/** Its gate; lent until it closes. */
const struct mk_gate *mk_group_gate(const struct mk_group *g);
/** As mk_state_marker() and mk_state_over(). */
struct mk_bytes mk_group_marker(const struct mk_group *g, bool *ret_over);
/** The marker's AtTick has come: this member answers as one whose state is over. */
void mk_group_tick_reached(struct mk_group *g);
/** Has the members sign their heads again with the present time, as a reader would. */
void mk_group_renew_heads(struct mk_group *g);

struct mk_journal;
/** Records the entries that are applied from now on in j, which is borrowed. NULL ends that. */
void mk_group_record(struct mk_group *g, struct mk_journal *j);
/** The free disk space that a journal must leave. */
uint64_t mk_group_journal_reserve(struct mk_group *g);

/* --- pieces shared with replay: apply a committed log without a group ----------------------- */
struct mk_state; /* see state.h: machine + surfaces + sessions + time, from the log alone */

#endif /* GROUP_GROUP_H */
