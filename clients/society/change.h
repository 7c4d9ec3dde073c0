/* change.h - how commands read and change the member list, from a host's or an agent's directory.
 * Functions return an exit status. */
#ifndef SOCIETY_CHANGE_H
#define SOCIETY_CHANGE_H

#include "records.h"

#include <coalition/service.h>

bool society_is_host(struct coa_tool *t, const char *folder);
/** The list as a host's directory has it, with its pending commands; it is empty if there is none.
 * ret_skipped is as in society_records_read(). End it with membership_list_done(). */
int society_list_stored(struct coa_tool *t, struct membership_list *ret, const struct membership *m,
                        struct mk_fault *ret_skipped);
/** The same, but it asks the hosts where they may know better. */
int society_list(struct coa_tool *t, struct membership_list *ret, const struct membership *m);
/** Only asks the hosts. It returns an error code, and prints nothing. */
int society_list_fetch(struct coa_tool *t, struct membership_list *ret, const struct membership *m,
                       uint32_t timeout_ms, struct mk_fault *reterr);
/** A list that has this host's committed vote, which `before` lacks. It stays empty if none can be
 * had. It prints nothing. */
void society_list_after_vote(struct coa_tool *t, struct membership_list *ret,
                             const struct membership *m, const struct membership_list *before,
                             uint32_t timeout_ms);
/** Renews an agent's tickets, files and roster if the hosts answer. It prints nothing. */
void society_renew(struct coa_tool *t, const struct membership *m, uint32_t timeout_ms);
/** Reads the directory's key, and returns an error code. End it with mk_key_done(). */
int society_own_key(struct coa_tool *t, struct mk_key *ret, const struct membership *m,
                    struct mk_fault *reterr);
/** The record of the directory's key, or NULL. */
const struct membership_record *society_own_record(struct coa_tool *t, const struct membership *m,
                                                   const struct membership_list *l);

enum society_outcome {
    SOCIETY_COMMITTED, /* a quorum of the hosts has applied it */
    SOCIETY_QUEUED,    /* this host is stopped, and submits it when it starts */
    SOCIETY_IN_FILES,  /* it is in the founder's members/ */
};
/** Signs the action with the directory's key and has it applied. ret may be NULL. */
int society_change(struct coa_tool *t, const struct membership *m, const struct membership_list *l,
                   const struct membership_action *action, enum society_outcome *ret);

#endif
