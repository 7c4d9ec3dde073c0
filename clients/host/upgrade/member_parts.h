/* member_parts.h - what the files behind upgrade_member.h share.
 *
 * Nothing here is stored. Each round compares the open proposals, the code map and the allowed
 * chain, and takes the next step, so a restart needs no recovery. */
#ifndef HOST_UPGRADE_MEMBER_PARTS_H
#define HOST_UPGRADE_MEMBER_PARTS_H

#include "host/code/code_fetch.h"
#include "host/upgrade/upgrade.h"
#include "host/upgrade/upgrade_member.h"

#include <internal/reopen.h>

/* The note of MK_PROPOSAL_READY begins with one of these. */
#define UPGRADE_NOTE_READY "this node is ready"
#define UPGRADE_NOTE_APPROVED "this node has approved it"

/** An open proposal. */
struct upgrade_offer {
    struct upgrade_offer *next; /* oldest first */
    struct mk_id hash;
    struct upgrade_terms terms;
    struct mk_peer proposer;
    uint64_t expires_ms;
    uint64_t decided; /* the number of the owner's decision; 0: there is none */
    bool agreed;
    uint32_t missing;
    bool seen;               /* in this round */
    bool verified;           /* the module is here, and may follow the one that it replaces */
    struct mk_fault invalid; /* why the module can never run; empty: it may */

    /* upgrade_suspend.c, if it replaces a withdrawn module */
    uint64_t survey_ns;      /* when the other nodes are asked next */
    unsigned surveys_left;   /* that may fail before the member stops; 0: no quorum is ready */
    struct mk_fault awaited; /* the names of those that were not ready */
};

/** A member that runs a module, or a read replica, which needs it for its layouts. */
struct upgrade_member {
    struct upgrade_member *next;
    struct mk_id deployment;
    struct code_subject subject;
    bool is_apart; /* it is retired, and has a record of its own */

    /* As it was opened last. */
    const char *label;
    struct mk_opt_id from; /* the deployment whose state it takes over */
    bool is_replica;
    bool suspended; /* since then, by upgrade_suspend() */
    const struct coa_code_module *chain;
    struct mk_ids running; /* the hashes of `chain` */
    const struct mk_str *addresses;
    size_t n_addresses;
    struct mk_arena arena;

    struct upgrade_history history;
    struct mk_arena history_arena;
    uint64_t prove_ns; /* when a stopped member next reads the committee's code map */
    struct mk_id told; /* the missed module that the log has named */

    /* upgrade_offers.c */
    struct upgrade_offer *offers;
    struct code_fetch fetch;
    struct code_places places;
    struct mk_id incomplete; /* a module of the history that must be fetched again */
    unsigned fetches;        /* so that the modules take turns */

    /* upgrade_suspend.c */
    size_t n_begun; /* modules of `running`; unlike the history, a replay does not lower it */

    /* upgrade_chain.c */
    struct mk_buf prepared; /* struct wasm_module *, held until the member is open again */
    struct wasm_module *preparing;
    struct wasm_preparation *preparation;
    uint64_t turn_ns;  /* when it may close; 0: it does not wait for that */
    uint64_t retry_ns; /* after an error */
    struct mk_fault error;
    struct mk_exec exec;
    bool submitting, withdrawing;
    uint64_t submitted_ns;
    bool withdrawn; /* the log has a withdrawal, so the member's state was current since */
};

/** One member's round. */
struct upgrade_round {
    const struct upgrade_node *node;
    const struct proposal_site *site;
    struct upgrade_member *member;
    bool shares_chain; /* with another deployment of the node, as during a rotation */
    size_t n_shared;   /* how many modules of its chain such a deployment has had in force */
    bool current;      /* `map` is the member's own */
    struct code_map map;
    bool stopped; /* it lacks the module `lacked`, which has begun, or is undecided without it */
    struct mk_id lacked;
    const struct upgrade_offer *ready; /* its next step needs a running committee; or NULL */
    bool busy;                         /* the next round should come soon */
    struct mk_arena arena;
};

void upgrade_log(const struct upgrade_member *m, bool warning, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* --- upgrade_offers.c ------------------------------------------------------------------------- */

/** Ends the proposals that are settled, and fetches and verifies the modules of the others. */
void upgrade_offers_work(struct upgrade_round *r, bool retired);

/* --- upgrade_chain.c -------------------------------------------------------------------------- */

/** Compiles, records, reopens and approves, or undoes that. It may run the loop. */
void upgrade_chain_work(struct upgrade_round *r);
/** Instead of that, for a member that has not replayed its log, which may take a quorum. */
void upgrade_chain_await_log(struct upgrade_round *r);
/** Reopens a member that has no state yet with the chain that is allowed now. An upgrade during a
 * rotation changes that chain, and the successor needs it to read the state that it takes over. */
void upgrade_chain_follow_record(struct upgrade_round *r);
/** Does a suspended member's chain still have a next module that its owner has refused? The history
 * must not grow until that is dropped, or the module would count as allowed and in force. */
bool upgrade_chain_must_drop(const struct upgrade_member *m);
/** Forgets what was under way, since the member has closed. */
void upgrade_chain_reset(struct upgrade_member *m);

/* --- upgrade_suspend.c ------------------------------------------------------------------------ */

/** Keeps commands from m's withdrawn modules. Returns the one for which it must also stop, lent
 * from m; NULL: none. `all` is the node's list. */
const struct mk_id *upgrade_apply_withdrawals(struct mk_node *n, const struct upgrade_node *node,
                                              const struct upgrade_member *all,
                                              struct upgrade_member *m);
/** Stops the member for that module. It does not run the loop. */
void upgrade_suspend(struct mk_node *n, struct upgrade_member *m, const struct mk_id *module);
/** Stops the member, or opens it again, as its owner wants now. It may run the loop. */
void upgrade_suspend_work(struct upgrade_round *r, const struct upgrade_member *all);

#endif
