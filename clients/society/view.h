/* view.h - a running host's member list: where it comes from (view.c), how it is changed (submit.c)
 * and whom it admits (gate.c). */
#ifndef SOCIETY_VIEW_H
#define SOCIETY_VIEW_H

#include "records.h"

#include <internal/admission.h>
#include <internal/hosted.h>
#include <mosaik/world.h>

#define SOCIETY_SUBMISSIONS_MAX 32u

struct society_node;

/** A command on its way through the log. A refusal is kept briefly, for the asker's next try. */
struct society_submission {
    struct mk_exec exec;
    struct society_node *node;
    struct mk_id digest;
    struct mk_opt_peer joins, leaves;
    bool pending;
    uint64_t refused_until_ns;
    struct mk_fault refusal;
};

struct society_view {
    struct membership_list list; /* replaced whenever the loop runs; empty while none is known */
    bool in_files;               /* this is the founder, and the list is still in members/ */
    bool replicated;             /* the log has it, or the founder is importing it */
    bool from_log;               /* it is what this host has applied, not the stored copy */
    bool by_quorum;              /* the founder no longer decides alone (membership/ask.h) */
    bool unsaved;                /* the stored copy is older */
    bool holding;                /* admits no agent until pending/ is submitted */
    uint64_t version;            /* of the map, or the time of members/ */
    struct mk_id rosters;        /* the hash of those from which `seated` was taken */
    unsigned settled_ticks;
    unsigned deferrals;      /* in a row, because machine time was behind */
    struct mk_fault skipped; /* why a file of members/ was left out; else empty */

    struct mk_admitter admitter;
    struct mk_hosted_watch *watch;
    struct mk_timer recheck;
    struct society_submission submissions[SOCIETY_SUBMISSIONS_MAX];
    struct membership_call flush; /* of the oldest pending command */
    struct mk_buf flush_path;
};

int society_view_open(struct society_node *s, struct mk_fault *reterr);
void society_view_close(struct society_node *s);
/** Brings the list up to date. It is cheap if nothing has changed. */
int society_view_refresh(struct society_node *s, struct mk_fault *reterr);
/** Once a second: refreshes, imports, revokes and submits what is pending. */
int society_view_tick(struct society_node *s, struct mk_fault *reterr);
/** The record of a key, or NULL. The operator's key stands for the founder. */
const struct membership_record *society_view_record(const struct society_node *s,
                                                    const struct mk_peer *peer);

/** 0: the command has taken effect here. MK_EFULL: it is under way, so call again. MK_EREFUSED with
 * the rule, and for an Accept with *ret_refusal (lent from the list). */
int society_view_submit(struct society_node *s, struct membership_status *ret_refusal,
                        const struct membership_submit *x, struct mk_fault *reterr);
/** The founder's: takes the next step of moving members/ into the log. */
int society_view_import(struct society_node *s, struct mk_fault *reterr);
/** Sends the oldest command of pending/ to the hosts. */
[[nodiscard]] int society_view_flush(struct society_node *s, struct mk_fault *reterr);
/** The founder's: copies its `ticket_life` into the log. */
int society_view_configure(struct society_node *s, struct mk_fault *reterr);
/** The founder's: keeps the revocation list, for verifiers that have no member list. */
int society_view_revoke(struct society_node *s, struct mk_fault *reterr);

enum mk_admission_answer society_gate_ask(struct mk_admitter *x, uint64_t *io_until_ms,
                                          const struct mk_id *stable_id,
                                          const struct mk_bearer *bearer, enum mk_scope scope,
                                          struct mk_fault *reterr);

#endif
