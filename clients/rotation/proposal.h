/* proposal.h - a rotation as a proposal (spec/proposals.md, "Rotations").
 *
 * Owners agree to the terms: the old and the new files, and the options that affect them. The
 * operator then sends stages. A stage has no files, so each node writes its own release from the
 * terms. It adds only what cannot be known in advance, and the node verifies each such part.
 * With --detach, a mandate takes the place of all stages. */
#ifndef ROTATION_PROPOSAL_H
#define ROTATION_PROPOSAL_H

#include "rotation/release.h"
#include "rotation/texts.h"

#include <coalition/bind.h>
#include <coalition/modules.h>
#include <internal/contacts.h>
#include <internal/peer_status.h>
#include <internal/proposals.h>

#define ROTATION_KIND "rotation"
#define ROTATION_WINDOW_MAX_MS (90 * MK_PROPOSAL_DAY_MS) /* half of a proposal's life */

MK_SEQ_DECLARE(rotation_names, mk_name)
MK_SEQ_DECLARE(rotation_peers, mk_peer)
#define ROTATION_TERMS_TABLE(F, S)                                          \
    F(S, rotation_texts, before)                                            \
    F(S, rotation_texts, after)   /* empty: `before` ends */                \
    F(S, rotation_names, retire)  /* departing members that end too */      \
    F(S, rotation_peers, offline) /* signers of tickets that run no node */ \
    F(S, mk_bool, keeps_state)    /* wherever that is possible */           \
    F(S, mk_bool, lists_only)     /* no member is deployed */               \
    F(S, mk_u64, started_ms)                                                \
    F(S, mk_u64, window_ms)                                                 \
    F(S, mk_u64, grace_ms)                                                  \
    F(S, mk_id, outcome) /* a hash of the plan, which every reader of the files must arrive at */
MK_STRUCT_DECLARE(rotation_terms, ROTATION_TERMS_TABLE)

/** Asks the members to sign a marker. */
#define ROTATION_DUE_TABLE(F, S) \
    F(S, mk_id, deployment)      \
    F(S, mk_u64, effective_ms)
MK_STRUCT_DECLARE(rotation_due, ROTATION_DUE_TABLE)
MK_OPTION_DECLARE(rotation_opt_due, rotation_due)

MK_SEQ_DECLARE(rotation_blobs, mk_blob)
#define ROTATION_UPDATE_TABLE(F, S)                        \
    F(S, rotation_stage, stage)                            \
    F(S, coa_opt_continuation, seal)                       \
    F(S, rotation_blobs, records) /* signed Deployments */ \
    F(S, rotation_blobs, tickets) /* of the new members */ \
    F(S, rotation_opt_due, due)
MK_STRUCT_DECLARE(rotation_update, ROTATION_UPDATE_TABLE)

/** The only update of a detached rotation. Any host can read it before the owners have agreed, so
 * it has nothing that acts on an old deployment or its readers. */
#define ROTATION_MANDATE_TABLE(F, S) \
    F(S, rotation_update, update)    \
    F(S, rotation_blobs, entries) /* signed drafts for the new Chronicle */
MK_STRUCT_DECLARE(rotation_mandate, ROTATION_MANDATE_TABLE)

/* How the notes of some states begin. */
#define ROTATION_NOTE_DECIDED "a quorum has agreed; waits for the operator"
#define ROTATION_NOTE_ABSENT "the rotation has begun without this node"
#define ROTATION_NOTE_COMPLETE "the rotation is complete"
#define ROTATION_NOTE_RETIRING "retiring "
#define ROTATION_NOTE_NEEDS_OWNER "a quorum has agreed, but this node needs its owner's consent"
/* How the note ends while the node does not run an added organism that names it as a host. */
#define ROTATION_NOTE_NOT_RUN "runs here only if the owner agrees to run it"

/* The operator and the owners are told the same about a new Atlas. */
#define ROTATION_CARDS_FATE \
    "its cards stay readable as earlier cards until their operators sign them again"

/** What an owner knows without the proposer; all borrowed. */
struct rotation_owner {
    struct mk_env *loop;
    struct coa_loader *loader;
    const char *const *files; /* the present ones of what the proposal ends; ends with NULL */
    struct coa_contacts hosts;
    const struct mk_reference *running; /* what the node runs, as its files state it */
    size_t n_running;
    const struct mk_peer_status *status; /* of the owner's node; may be NULL */
    uint64_t newest_ms; /* when the rotation began that brought those files, or 0 */
    bool has_followed;  /* the rotation is complete on this node, by the decision of a quorum */
    const struct mk_peer *self;
    /** Appends a description of the WebAssembly module with which the node would start that
     * organism. After an error the owner cannot agree. */
    int (*explain_code)(void *arg, struct mk_buf *out, const struct coa_organism_file *f,
                        struct mk_fault *reterr);
    /** Would the node found this added organism, which names it as a host? 0: yes, and the owner is
     * told so; `code` gets the description of its module. MK_EEXISTS: it runs it or has run it.
     * MK_ENOTFOUND: it lacks the code, and only lists it. After another error the owner cannot
     * agree. */
    int (*offer_founding)(void *arg, struct mk_buf *code, const struct coa_component *added,
                          struct mk_fault *reterr);
    void *arg;
};
/** Appends what agreeing does, from the owner's own files and the proposed ones. It asks the old
 * committees for their members, which takes a few seconds at most. MK_EMALFORMED, MK_EINVALID,
 * MK_EREFUSED: nobody should agree. */
int rotation_explain(const struct rotation_owner *owner, struct mk_buf *out,
                     const struct mk_proposal_header *h, struct mk_bytes terms,
                     struct mk_fault *reterr);

/** A node that has the proposal; all borrowed. */
struct rotation_follower {
    struct mk_env *loop;
    struct mk_node *node;
    const char *folder; /* the release to write */
    /** Records the owner's consent to the module that explain_code() has described. */
    int (*allow_code)(void *arg, const struct coa_organism_file *f, struct mk_fault *reterr);
    /** Has the owner agreed to a description in which offer_founding() accepted that organism? */
    bool (*may_found)(void *arg, const struct mk_reference *added);
    /** Does the node run any deployment of that organism, or has it run one? */
    bool (*has_hosted)(void *arg, const struct mk_reference *added);
    /** Has the node that deployment from its node file, or from another release that is not
     * abandoned? */
    bool (*has_elsewhere)(void *arg, const struct mk_id *deployment);
    void *arg;
    struct coa_contacts hosts;
    const char *archive; /* the folder for a copy of the old Chronicle */
    struct mk_proposals *proposals;
};
/** If the owner or a quorum has consented, it writes the release as far as the update (may be
 * empty) is valid, and signs what is due. It may run the loop for seconds. Call it regularly until
 * it returns 0, or MK_ECONFLICT because another rotation has won or the operator has changed.
 * reterr says what was done, what it waits for (MK_ETIMEDOUT), or what is wrong. *ret_state is
 * always set, to the state of a proposal that stays open. */
int rotation_follow(const struct rotation_follower *f, enum mk_proposal_state *ret_state,
                    const struct mk_proposal_record *proposal, struct mk_bytes terms,
                    struct mk_bytes update, struct mk_fault *reterr);
/** The same after a withdrawal or MK_ECONFLICT, until the proposal expires: it retires and drops
 * what the rotation has started. MK_ENOTFOUND: there is nothing to do. */
int rotation_abandon(const struct rotation_follower *f, const struct mk_proposal_record *proposal,
                     struct mk_fault *reterr);

#endif
