/* upgrade_target.h - the organism that `coalition upgrade` is about, and the keys with which it
 * acts: one host's, those of all members of `up`, or the operator's. Functions return a status,
 * after a complaint. */
#ifndef PROGRAMS_UPGRADE_TARGET_H
#define PROGRAMS_UPGRADE_TARGET_H

#include "agent.h"
#include "node/host_owner.h"
#include "upgrade/upgrade.h"

struct upgrade_target {
    const char *name; /* the organism's */
    struct mk_id deployment;

    struct host_owner *owners; /* who agree at once; none for the operator */
    size_t n_owners;
    struct agent agent; /* the operator's */
    bool has_agent;
    struct component component; /* of the agent */

    /** To a member that answers. `owner` is its owner, or NULL. */
    struct mk_proposals_client client;
    struct host_owner *owner;
    const struct mk_key *key; /* the proposer's */
    struct mk_env *loop;      /* the client's */
    struct mk_proposal_views proposals;

    struct mk_arena arena;
};

/** component and type, that of the new module, may be NULL. Always end with _close(). */
int upgrade_target_open(struct upgrade_target *ret, const char *path, const struct reach *reach,
                        const char *component, const char *type);
void upgrade_target_close(struct upgrade_target *t);

/** From the node's directory, or else certified by the committee. It is not empty. */
int upgrade_target_history(struct upgrade_target *t, struct upgrade_history *ret,
                           uint32_t timeout_ms);
/** A module of the history, from the node's directory or from the members. The result is given. */
int upgrade_target_module(struct upgrade_target *t, struct wasm_module **ret,
                          const struct mk_id *hash, uint32_t timeout_ms);
/** Makes the module that returns from `present` to the one of the history whose hash begins with
 * these digits; NULL: to the one before. The result is given. */
int upgrade_target_rollback(struct upgrade_target *t, struct wasm_module **ret,
                            struct mk_ids history, const struct wasm_module *present,
                            const char *digits, uint32_t timeout_ms);
/** One of the command's keys; NULL: it does not have that one. */
const struct mk_key *upgrade_target_key(const struct upgrade_target *t, const struct mk_peer *peer);
/** A host's name, or the start of its key; lent from t. */
const char *upgrade_target_host(struct upgrade_target *t, const struct mk_peer *peer);
/** Runs the loop for a moment, between two requests. */
void upgrade_target_pause(struct upgrade_target *t);

#endif
