/* internal.h - what the files of a rotation share. README.md says which file does what.
 *
 * Functions that take a struct rotation return 0 or an error, whose text is in its `fault`. What
 * they return is lent from its arena. */
#ifndef ROTATION_INTERNAL_H
#define ROTATION_INTERNAL_H

#include "web/json.h"
#include "rotation/phases.h"
#include "rotation/placeholder.h"
#include "rotation/proposal.h"
#include "disk.h"
#include "rotation/rotation.h"

#include <coalition/changes.h>
#include <coalition/service.h>
#include <mosaik/files.h>
#include <mosaik/health.h>
#include <mosaik/ticket.h>
#include <mosaik/wallet.h>
#include <mosaik/world.h>

#include <inttypes.h>
#include <string.h>

#define ROTATION_ISSUER "ticket_issuer"

/** A file and what follows from it. */
struct rotation_side {
    const char *path;
    struct coa_coalition_file file;
    struct coa_coalition_ids ids;
    struct mk_reference issuer; /* without has_version0 if the file states no signers */
};

/** A part of the files, and what the rotation does to it. */
struct rotation_move {
    struct coa_change change;
    bool starts;      /* `after` is deployed */
    bool ends;        /* `before` is retired */
    bool carries;     /* and `after` starts from its state */
    bool founds;      /* `after` is only listed, but this node's owner has agreed to run it */
    bool has_run;     /* and it has a log on other hosts, so this node must not found it */
    bool keeps_hosts; /* changes of the hosts of `before` also apply to `after` */
    bool joins;       /* this node runs `after` without being on its first roster */
};

/** Whose state a plan carries; each level adds to the one before. A journal or a proposal has only
 * the hash of its plan, so the readers of one try the levels, and none may change its meaning. */
enum rotation_keeping {
    ROTATION_KEEPS_NONE,
    ROTATION_KEEPS_SAME,    /* that of an organism with the same content and surfaces */
    ROTATION_KEEPS_REVISED, /* with the surfaces of another revision, or as a WebAssembly module */
    ROTATION_KEEPS_CHANGED, /* with other settings in its [content] */
};

#define ROTATION_JOURNAL_TABLE(F, S)                                        \
    F(S, mk_id, plan)                                                       \
    F(S, mk_u8, steps_done)                                                 \
    F(S, mk_opt_id, fingerprint) /* of the new file, once it is complete */ \
    F(S, mk_u64, started_ms)                                                \
    F(S, mk_u64, published_ms)                                              \
    F(S, mk_u64, window_ms)
MK_STRUCT_DECLARE(rotation_journal, ROTATION_JOURNAL_TABLE)

struct rotation {
    const struct rotation_options *o;
    struct mk_fault *fault;
    struct mk_arena arena;
    struct coa_disk_loader files;

    struct rotation_side before, after, coalition; /* path NULL: there is none */
    /* The coalition whose modules hear of it, before and after. Either may be empty. */
    const struct rotation_side *old_home, *new_home;

    /* The plan. */
    struct rotation_move *moves, *moves_end;
    enum rotation_keeping keeps;
    bool republishes;              /* the coalition's fingerprint changes, or the coalition ends */
    bool renames;                  /* its name is spent */
    bool starts, ends, newsworthy; /* of any move */
    const char *summary;
    struct mk_id successor; /* the new fingerprint without `continues` */
    struct mk_id plan;

    struct rotation_journal journal;
    enum rotation_step step;
    struct mk_bytes tickets[MK_WALLET_MAX]; /* the caller's */
    size_t n_tickets;
    struct mk_bond *bond; /* of rotation_bind() */
    struct mk_id bound;
    struct rotation_proposal *proposal;   /* NULL: it has none, or none yet */
    struct mk_peer absent[MK_ROSTER_MAX]; /* members that have let a survey time out */
    size_t n_absent;
    struct coa_contacts relays;     /* that the hosts have reported */
    struct rotation_bundle *bundle; /* has the files; NULL: they are on the disk */
    bool is_detached, is_abandoned;
    struct mk_buf *presigned; /* takes a struct mk_bytes for each entry, instead of a Chronicle */
};

/* --- files.c ---------------------------------------------------------------------------------- */

/** "90s", "36h", "7d"; rounded up. */
const char *rotation_duration(struct mk_arena *a, uint64_t ms);
[[nodiscard]] int rotation_read(struct mk_env *e, struct mk_bytes *ret, const char *path,
                                struct mk_arena *a, struct mk_fault *reterr);
[[nodiscard]] int rotation_read_json(struct mk_env *e, void *ret, const struct mk_type *type,
                                     const char *path, struct mk_arena *a, struct mk_fault *reterr);
/** The path of a file in the rotation's folder. */
const char *rotation_path(struct rotation *r, const char *name);
[[nodiscard]] int rotation_write(struct rotation *r, const char *name, struct mk_bytes content);
[[nodiscard]] int rotation_write_json(struct rotation *r, const char *name,
                                      const struct mk_type *type, const void *value);
struct coa_loader *rotation_loader(struct rotation *r);
/** Every contact of the files, with its name. */
struct coa_contacts rotation_hosts(struct rotation *r);
/** Reads side->path, again if it was read before. */
[[nodiscard]] int rotation_load(struct rotation *r, struct rotation_side *side);
/** Puts `continues` (may be NULL) and the spent names into the new file, and plans again. */
int rotation_complete_file(struct rotation *r, const struct coa_continuation *continues);
/** The same of the file's text alone. */
int rotation_complete_text(struct rotation *r, struct mk_buf *text,
                           const struct coa_continuation *continues);

/* --- plan.c ----------------------------------------------------------------------------------- */

int rotation_plan(struct rotation *r);
/** The caller's key of that peer, or NULL. */
const struct mk_key *rotation_key(const struct rotation *r, const struct mk_opt_peer *peer);
/** The key that may retire a part, or NULL. */
const struct mk_key *rotation_authority(const struct rotation *r, const struct coa_part *p);
/** Do the files name the caller as the part's operator? */
bool rotation_operates(const struct rotation *r, const struct coa_part *p);
/** The file of an organism that the move adds to the list without deploying it, if its first roster
 * has that host; otherwise NULL. Whether the host founds it is not part of the plan. */
const struct coa_organism_file *rotation_addition(const struct rotation *r,
                                                  const struct rotation_move *m,
                                                  const struct mk_peer *host);
bool rotation_ships(const struct rotation_side *side, enum coa_module_kind kind);
/** Does that coalition's issuer admit to the component? */
bool rotation_gates(const struct rotation_side *side, const struct mk_reference *component);
/** Is it a member that stays as it is, and so goes on requiring tickets of the old root? */
bool rotation_keeps_old_root(const struct rotation *r, const struct rotation_move *m);
/** Are there new signers that run as nodes? */
bool rotation_starts_signers(const struct rotation *r);
/** What a step does in this rotation; NULL: it has nothing to do. */
const char *rotation_describe(struct rotation *r, enum rotation_step step);

/* --- choices.c -------------------------------------------------------------------------------- */

[[nodiscard]] int rotation_check_choices(struct rotation *r);
struct coa_chooser;
/** p may be NULL. False: its own file is not at hand. */
bool rotation_chooser_of(struct coa_chooser *ret, const struct coa_part *p);

/* --- losses.c --------------------------------------------------------------------------------- */

/** Does the move end a deployment whose state is not carried over? */
bool rotation_loses(const struct rotation_move *m);
/** Does it start an organism again, empty, with the WebAssembly module that it first had? */
bool rotation_reverts_code(const struct rotation_move *m);
#define ROTATION_REVERTS_CODE "goes back to its FIRST WebAssembly module, and loses any upgrades"
#define ROTATION_REVERTS_ADVICE                                                                  \
    "To keep the module in force, the operator composes the new file from it: `coalition code` " \
    "shows its HASH, and each host has it as NODE/code/HASH.wasm"
int rotation_measure_losses(struct rotation *r, rotation_loss_cb *cb);
/** MK_EREFUSED if the plan leaves data behind, and the options do not ask for that. */
[[nodiscard]] int rotation_check_losses(struct rotation *r);

/* --- writers.c -------------------------------------------------------------------------------- */

/** MK_EREFUSED if the new file of m would change its writers or readers as a side effect. */
[[nodiscard]] int rotation_check_writers(struct rotation *r, const struct rotation_move *m);

/* --- committees.c ----------------------------------------------------------------------------- */

/** What the members of a committee say of themselves. */
struct rotation_view {
    const struct mk_reference *of;
    const struct mk_survey *survey;
    struct mk_health health;
    struct mk_str best, silent; /* addresses: who knows most; one that did not answer. Or empty */
    const char *silent_why;     /* why that one gave no status */
    bool marked;                /* it has a retirement marker */
    uint64_t readers, clients;  /* connected, at all members together */
    uint64_t clocks_ms[MK_ROSTER_MAX]; /* the wall clocks of those that answered, ascending */
    unsigned n_clocks;
    unsigned n_answered;    /* nodes, whether or not they run it */
    unsigned n_marked;      /* members that have the marker */
    unsigned n_outdated;    /* nodes that answered, and run the last release */
    struct mk_str outdated; /* the address of one */
    uint32_t left_ms;
};
/** This host's wall clock, unless most of that committee's members have another time. */
uint64_t rotation_time_ms(struct rotation *r, const struct mk_reference *of);
/** Asks until `judge` returns something else than MK_ETIMEDOUT, or the time is up. */
typedef int rotation_judge(struct rotation *r, const struct rotation_view *v, void *arg);
int rotation_await(struct rotation *r, const struct mk_reference *of, rotation_judge *judge,
                   void *arg);
/** For a judge that concludes something from what the members do not report: MK_ETIMEDOUT unless
 * most of their nodes have answered. */
int rotation_need_answers(struct rotation *r, const struct rotation_view *v);
void rotation_pause(struct rotation *r, uint32_t ms);
/** Tells the network the peers and issuers of all files. */
int rotation_introduce(struct rotation *r);
/** Points r->bond at exactly this deployment, with a ticket if it needs one. */
int rotation_bind(struct rotation *r, const struct mk_reference *to);
int rotation_bind_module(struct rotation *r, const struct rotation_side *of,
                         enum coa_module_kind kind);
void rotation_unbind(struct rotation *r);
/** Exchanges Deployments and revocations with the present members; fails if none answers. */
int rotation_gossip(struct rotation *r, const struct mk_reference *with);
/** The certified marker of a retired part. */
int rotation_find_marker(struct rotation *r, struct mk_evidence_pointer *ret,
                         const struct coa_part *of);

/* --- carry.c ---------------------------------------------------------------------------------- */

/** Why the state of an organism that is deployed again is not kept at the level r->keeps, and what
 * to do about it; NULL: it is. Static. */
const char *rotation_carry_obstacle(struct rotation *r, const struct coa_change *c);
/** Does a native organism become a WebAssembly module? */
bool rotation_becomes_module(const struct coa_change *c);
/** The table [content] of an organism of that side; given. NULL: it has none. */
struct json_t *rotation_content_of(struct rotation *r, const struct rotation_side *side,
                                   const struct coa_part *p);
/** The file of a WebAssembly organism that the move starts on that host; otherwise NULL. One that
 * keeps both its data and its module needs no consent, and also gives NULL. */
const struct coa_organism_file *rotation_new_code(const struct rotation_move *m,
                                                  const struct mk_peer *host);
/** Sets m->carries. */
int rotation_plan_carry(struct rotation *r, struct rotation_move *m);
/** Tells the operator what to expect. */
void rotation_describe_carry(struct rotation *r, const struct rotation_move *m);
/** Do the old committee's protocol, roster and trust allow it? */
[[nodiscard]] int rotation_check_carry(struct rotation *r, const struct rotation_move *m);
/** Could a quorum of the old members start that successor now? 0, also after the marker;
 * MK_ETIMEDOUT with what a member lacks. */
int rotation_successor_is_ready(const struct rotation_view *old, const struct mk_id *successor,
                                struct mk_fault *reterr);
/** Wait for that, and after the marker for the successor to work. */
int rotation_await_ready(struct rotation *r, const struct rotation_move *m);
int rotation_await_carried(struct rotation *r, const struct rotation_move *m);

/* --- markers.c -------------------------------------------------------------------------------- */

/** The marker that ends m's old deployment. One that keeps the state follows from the files alone;
 * any other takes effect at effective_ms. */
struct mk_retirement_marker rotation_marker(const struct rotation_move *m, uint64_t effective_ms);
/** How long the old deployments stay after their markers. */
uint64_t rotation_grace_ms(const struct rotation *r);
/** Has it committed, unless there is a marker already. */
int rotation_mark(struct rotation *r, const struct rotation_move *m);
int rotation_is_marked(struct rotation *r, bool *ret, const struct mk_reference *of);
/** MK_EREFUSED if the old deployment's marker names a successor that is not this move's. */
[[nodiscard]] int rotation_check_winner(struct rotation *r, const struct rotation_move *m);

/* --- rosters.c -------------------------------------------------------------------------------- */

/** Fails if the new committee is a copy of the old one's first roster that is out of date. */
[[nodiscard]] int rotation_check_committee(struct rotation *r, const struct rotation_view *old,
                                           const struct mk_reference *new);

/** An old committee as it is now. */
struct rotation_predecessor {
    bool is_known;           /* otherwise the rest is zero */
    struct mk_roster roster; /* only its epoch and peers; none if this node has freed its copy */
    struct mk_trust trust;
    bool is_marked;
    struct mk_opt_id successor;       /* that the marker names */
    struct mk_opt_peer operator_;     /* if the members were asked */
    struct mk_opt_peer next_operator; /* in the successor's file, if the handover was traced */
};
/** Reads the certificate of the handover of m's state; blocks for up to two seconds. */
struct rotation_predecessor rotation_trace_predecessor(struct rotation *r,
                                                       const struct rotation_move *m);
/** A rotation_judge that fills one, if a majority runs the committee. Always 0. */
int rotation_read_predecessor(struct rotation *r, const struct rotation_view *v, void *arg);
/** Asks the members of m's old committee once. */
struct rotation_predecessor rotation_ask_predecessor(struct rotation *r,
                                                     const struct rotation_move *m);
/** The contacts of those hosts of m, from `known` or from the network. MK_ETIMEDOUT. */
int rotation_find_contacts(struct rotation *r, struct coa_contacts *ret,
                           const struct rotation_move *m, struct mk_peers hosts,
                           struct coa_contacts known);
bool rotation_has_peers(const struct mk_roster *roster, struct mk_peers peers);

/* --- rebase.c --------------------------------------------------------------------------------- */

/** Does m carry its state to other hosts or another trust than the old committee has now? */
bool rotation_needs_rebase(const struct rotation_move *m, const struct rotation_predecessor *old);
/** Puts a `committee` and a trust rule into the new file of m. It plans again, so m becomes
 * invalid; the moves keep their places. */
int rotation_rebase(struct rotation *r, const struct rotation_move *m, const char *committee,
                    uint8_t rule);
/** For the operator of a proposal: does that wherever it is needed. */
int rotation_rebase_files(struct rotation *r);
bool rotation_was_rebased(struct rotation *r);

/* --- detach.c --------------------------------------------------------------------------------- */

/** MK_EINVALID, MK_EREFUSED: the nodes cannot carry this rotation out alone. */
[[nodiscard]] int rotation_check_detach(struct rotation *r);
/** Signs the mandate, and hands it to the members. */
int rotation_detach(struct rotation *r);
bool rotation_was_detached(struct rotation *r);

/* --- consent.c -------------------------------------------------------------------------------- */

/** Would that host run other rules than before? */
bool rotation_needs_own_consent(const struct rotation *r, const struct mk_peer *host);

/* --- terms.c ---------------------------------------------------------------------------------- */

/** A hash of what starts and ends, which stays the same when the seal completes the new file. */
struct mk_id rotation_outcome(struct rotation *r);
/** rotation_plan(), with the states kept that the terms keep. The caller compares the outcome. */
int rotation_plan_by_terms(struct rotation *r, const struct rotation_terms *t);
bool rotation_is_same_but_for_committees(struct rotation *a, struct rotation *b);
struct mk_proposal_committees rotation_ending(struct rotation *r);

/** A proposal, planned by somebody who has none of its keys. It must stay in place. */
struct rotation_proposed {
    struct rotation_options o; /* the caller may set loop, network, folder and timeout_ms */
    struct rotation_terms terms;
    struct rotation_bundle files;
    struct rotation r;
    struct mk_arena arena;
};
/** own (may be NULL) stands in for the proposer's old files. It refuses terms whose plan is not the
 * one that they and the header state. With own, the caller must check who operates the old
 * deployments. Always end with _close. */
int rotation_proposed_open(struct rotation_proposed *p, const struct mk_proposal_header *h,
                           struct mk_bytes terms, const struct rotation_texts *own,
                           struct mk_fault *reterr);
void rotation_proposed_close(struct rotation_proposed *p);

/* --- objections.c ----------------------------------------------------------------------------- */

struct rotation_roster;
/** Have both the same first roster and trust? */
bool rotation_same_committee(const struct mk_reference *a, const struct mk_reference *b);
/** MK_EREFUSED if this owner must not agree. present has one item for each move that ends. */
int rotation_find_objection(struct rotation *r, const struct rotation_owner *owner,
                            const struct rotation_roster *present);

/* --- propose.c, propose_folder.c -------------------------------------------------------------- */

/** Sets r->proposal if the folder has one. */
[[nodiscard]] int rotation_read_proposal(struct rotation *r);
/** Makes it if need be, and hands it to the members. 0: a quorum agrees; ROTATION_PROPOSED. */
int rotation_propose(struct rotation *r);
int rotation_wait_for_owners(struct rotation *r, uint64_t wait_ms);
/** Do most members report that state of the proposal? MK_PROPOSAL_COMPLETE includes the states that
 * follow it. */
bool rotation_most_members_say(struct rotation *r, enum mk_proposal_state state);
/** The stage of the release in the folder. */
[[nodiscard]] int rotation_read_stage(struct rotation *r, struct rotation_update *ret);
/** Sends the stage of the folder's release. due may be NULL. */
int rotation_send_stage(struct rotation *r, const struct rotation_due *due, bool complete);
/** MK_EREFUSED if the proposal has ended since the last run, perhaps through another folder. */
[[nodiscard]] int rotation_check_resumed(struct rotation *r);
/** Asks the members to sign the marker, and waits until they have committed it. */
int rotation_request_marker(struct rotation *r, const struct rotation_move *m);
/** After a timeout, reports what each member waits for. Returns MK_ETIMEDOUT with the same fault,
 * or MK_EREFUSED if most members have ended the proposal without the change. */
int rotation_note_members(struct rotation *r);
/** Names the hosts whose seats in the new committees are empty for lack of consent. */
void rotation_note_absent_owners(struct rotation *r);

/* --- withdraw.c ------------------------------------------------------------------------------- */

int rotation_cancel_proposal(struct rotation *r);

/* --- tickets.c -------------------------------------------------------------------------------- */

/** Are the caller's issuer keys a majority of that side's signers? */
bool rotation_signs_offline(const struct rotation *r, const struct rotation_side *side);
/** Has the network show what the component's ACL asks of the operator. */
int rotation_show_ticket(struct rotation *r, const struct mk_reference *to);
/** Can the tickets that are to be issued again be read? */
[[nodiscard]] int rotation_check_tickets(struct rotation *r);
int rotation_issue_tickets(struct rotation *r);

/* --- package.c -------------------------------------------------------------------------------- */

/** Signs a component's next Deployment into the folder, once. ret is empty if one is in use. */
int rotation_sign_record(struct rotation *r, struct mk_bytes *ret, const struct mk_reference *of);
const char *rotation_record_name(struct rotation *r, const struct mk_id *deployment);
/** The name of its file in the folder; for NULL, the coalition's. */
const char *rotation_file_of(struct rotation *r, const struct coa_organism_file *organism);
/** Writes the release and has it copied to the hosts. */
int rotation_deliver(struct rotation *r, enum rotation_stage_tag stage);
[[nodiscard]] int rotation_write_handshake(struct rotation *r);

/* --- story.c: each does nothing where the coalition ships no Chronicle ------------------------ */

[[nodiscard]] int rotation_check_seal(struct rotation *r);
int rotation_tell_announcement(struct rotation *r);
int rotation_tell_withdrawal(struct rotation *r);
int rotation_seal(struct rotation *r);
/** Does the seal put `continues` into the new file? */
bool rotation_continues_log(struct rotation *r);
/** That value, once it is there. */
struct coa_opt_continuation rotation_seal_of(struct rotation *r);
struct chronicle_log;
/** Does a member's own log have that checkpoint, and end there with the seal for this successor? */
[[nodiscard]] int rotation_verify_seal(struct rotation *r, const struct chronicle_log *log,
                                       const struct coa_continuation *seal);
int rotation_archive(struct rotation *r);
int rotation_tell_publication(struct rotation *r);
/** That a member's content has changed, or that a part has retired. */
int rotation_tell_cutover(struct rotation *r, const struct rotation_side *home,
                          const struct rotation_move *m);

/* --- cards.c: each does nothing where the coalition ships no Atlas ---------------------------- */

struct coa_atlas_member rotation_catalogue_entry(const struct coa_part *member);
/** Brings the cards that the caller can sign from the old Atlas to the new one. */
int rotation_carry_cards(struct rotation *r);
/** Shows a departing member as Retiring or Retired in the old Atlas. */
int rotation_mark_card(struct rotation *r, const struct coa_change *c, bool retired);
/** Puts a member's new content hash, ticket root and measurements on its card. */
int rotation_amend_card(struct rotation *r, const struct coa_change *c);

/* --- steps.c, run.c --------------------------------------------------------------------------- */

/** Reads the files; o->network may be NULL. Always end with rotation_close(), which returns rv. */
int rotation_open(struct rotation *r, const struct rotation_options *o);
int rotation_close(struct rotation *r, int rv, struct mk_fault *reterr);
/** Takes r->step. */
int rotation_take_step(struct rotation *r);
void rotation_note(struct rotation *r, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/** Puts "WHAT: " before the fault's text, unless rv is 0. Returns rv. */
int rotation_blame(struct rotation *r, int rv, const char *what);

static inline enum rotation_phase rotation_phase(const struct rotation *r)
{
    return rotation_phase_after(r->journal.steps_done);
}

/** The file that advice about the new one names. A draft would overwrite an edit of its copy. */
static inline const char *rotation_file_to_edit(const struct rotation *r)
{
    return r->o->drafted_from != NULL ? r->o->drafted_from : r->after.path;
}

#endif
