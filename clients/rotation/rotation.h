/* rotation.h - takes a running coalition or organism from one file to the next: the work of
 * `coalition rotate` and `coalition retire`. docs/how-to/rotation.md is the operator's manual.
 *
 * Every step can be repeated without harm, and a journal in the folder says which are done. So
 * after any failure the same call goes on where the last one ended. All calls block. */
#ifndef ROTATION_ROTATION_H
#define ROTATION_ROTATION_H

#include <mosaik/node.h>

#ifdef __cplusplus
extern "C" {
#endif

#define ROTATION_DAY_MS UINT64_C(86400000)

/* Files in the folder. A rotation has begun once either exists. */
#define ROTATION_JOURNAL "journal.json"
#define ROTATION_PROPOSAL "proposal.json"

struct coa_loader;

enum rotation_step {
    ROTATION_CHECK,
    ROTATION_ANNOUNCE,
    ROTATION_SEAL,
    ROTATION_PREPARE,
    ROTATION_TICKETS,
    ROTATION_DEPLOY,
    ROTATION_PUBLISH,
    ROTATION_DRAIN,
    ROTATION_RETIRE,
    ROTATION_RECORD,
    ROTATION_STEPS
};
/** "check", "announce", and so on; static. */
const char *rotation_step_name(enum rotation_step step);

struct rotation_keys {
    const struct mk_key *v;
    size_t n;
};

/** All borrowed. */
struct rotation_options {
    struct mk_env *loop;
    struct mk_network *network; /* under the first key; the tickets that it shows are replaced */
    const char *before;         /* a coalition file or an organism file */
    const char *after;          /* of the same kind, completed in place; NULL: `before` ends */
    const char *coalition;      /* with organism files: where to announce it; may be NULL */
    const char *folder;         /* the journal, and what the hosts need (release.h) */

    struct rotation_keys keys;        /* of operators: what they operate is rotated */
    struct rotation_keys issuer_keys; /* of signers; none: running signers are asked */
    const char *const *reissue;       /* files of old tickets; ends with NULL, or is NULL */
    const char *const *retire;        /* names of departing members that end too; likewise */
    const char *notes;                /* for the announcement; may be NULL */

    const uint64_t *window_ms; /* from publication to retirement; NULL: as before, or else a day, or
                                * 0 if every state is kept */
    uint64_t grace_ms;         /* for which a retired deployment still answers look-ups */
    uint32_t timeout_ms;       /* of each wait */
    enum rotation_step until;  /* the last step to take */
    bool empties;              /* what is deployed again starts empty; else that is refused */
    bool dry_run;              /* report the steps; touch neither disk nor network */
    bool force;                /* retire although clients are still connected */
    bool supersede;            /* seal again, although the log is sealed for another successor */

    /** event: "planned", "skipped" (done earlier), "started", "note", "paused" or "finished". */
    void (*report)(void *arg, const char *event, enum rotation_step step, const char *text);
    /** Copies the folder to the hosts; 0 or an error. NULL: the operator is asked to. */
    int (*deliver)(void *arg, struct mk_fault *reterr);
    void *arg;

    bool propose;             /* the owners are asked first, and their nodes follow by themselves */
    bool is_draft;            /* `after` was generated, with the present committees */
    const char *drafted_from; /* the user's file of which `after` is an edited copy; or NULL */
    bool lists_only;          /* members are listed or dropped, but none is deployed */
    bool news_is_optional;    /* it goes on if `coalition` refuses the announcement */
    bool any_old_operator;    /* the caller checks who operates the old deployments */
    struct coa_loader *loader; /* of all files, for a dry run; NULL: the disk */
    bool detach;           /* with `propose`: the nodes take the steps from `deploy` to `retire` */
    bool grace_is_default; /* it becomes 0 if the successors have all that the old copies have */
    bool keeps_no_log;     /* the operator has asked for a grace of 0 */
    bool accepts_loss;     /* a withdrawal may drop what the new deployments have acknowledged */
    struct mk_opt_peer former_operator; /* whom `before` named until a draft edited it */
};

/** From rotation_run(): the members have the proposal, but too few owners have agreed yet. It was
 * reported as the event "proposed", whose text is its hash. */
#define ROTATION_PROPOSED 1

/** Takes the steps that are left. MK_ETIMEDOUT, MK_EUNREACHABLE, MK_ENOMAJORITY: it waits for what
 * reterr names, so call it again. MK_EINVALID, MK_EMALFORMED: the files or keys do not fit.
 * MK_EREFUSED: the rotation would do harm, or a committee refused it. */
int rotation_run(const struct rotation_options *o, struct mk_fault *reterr);
/** After ROTATION_PROPOSED: waits for a quorum, and reports its progress. The network may have any
 * key, which leaves the operator's free meanwhile. MK_ETIMEDOUT; MK_EREFUSED: it has ended. */
int rotation_await_consent(const struct rotation_options *o, uint64_t wait_ms,
                           struct mk_fault *reterr);
/** Ends the folder's proposal on every node; if it has none, the first key's oldest open one for
 * the same change. Fails as rotation_run(); MK_EREFUSED also if it would drop writes. */
int rotation_withdraw(const struct rotation_options *o, struct mk_fault *reterr);

/** A deployment whose state a rotation does not carry over. Lent for the call. */
struct rotation_loss {
    const char *name;
    struct mk_id deployment;
    bool replaced;        /* by one that starts empty; otherwise it only ends */
    bool keeps_own_cards; /* an Atlas: the cards that the caller's keys can sign do move */
    bool measured;        /* a member answered, so the rest is known */
    bool has_entries;     /* it has a map, and its nodes count the entries */
    uint64_t commits, entries;
};
typedef void rotation_loss_cb(void *arg, const struct rotation_loss *loss);
/** Calls cb with o->arg for each of them, unless they are retired already. It changes nothing, and
 * asks the members for up to 2 s, also in a dry run. Fails as rotation_run() does for its files. */
int rotation_list_losses(const struct rotation_options *o, rotation_loss_cb *cb,
                         struct mk_fault *reterr);

/** mk_node_retire() at whichever member of the deployment leads. *ret_changed: it had no marker.
 * Of o it uses loop, network and timeout_ms. */
int rotation_commit_marker(const struct rotation_options *o, bool *ret_changed,
                           const struct mk_reference *of, const struct mk_retirement_marker *marker,
                           const struct mk_signers *by, struct mk_fault *reterr);
struct mk_handover;
/** The same for mk_node_hand_over(). */
int rotation_commit_handover(const struct rotation_options *o, const struct mk_reference *of,
                             const struct mk_handover *h, struct mk_fault *reterr);
/** Records a committed marker of a component of `before` in its Chronicle and on its Atlas card,
 * once. Besides the above it uses keys and report. MK_ENOTFOUND: it is no member or module. */
int rotation_record_marker(const struct rotation_options *o, const struct mk_id *stable_id,
                           const struct mk_retirement_marker *marker, struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* ROTATION_ROTATION_H */
