/* hosts.h - votes on hosts and admins (votes.c) and on names (approve.c), and which hosts answer
 * (hosts.c). Functions of a coa_tool return an exit status. */
#ifndef SOCIETY_HOSTS_H
#define SOCIETY_HOSTS_H

#include "host_files.h"
#include "change.h"
#include "web/json.h"

#include <internal/tolerance.h>

struct society_node;

/** The command `society admin`. */
int society_admin(struct coa_tool *t);
/** Casts this host's vote about a member, and prints how the motion stands. */
int society_vote(struct coa_tool *t, const struct membership *m, const struct membership_list *l,
                 const struct membership_record *x, membership_motion_d motion);
/** Appends the motions that are undecided, with the command that agrees to each. It omits those for
 * which `voter` (may be NULL) has voted. */
void society_put_motions(struct mk_buf *out, const struct membership_list *l, const char *folder,
                         const struct mk_peer *voter);
/** Tells a running host's owner of new motions. */
void society_tell_motions(struct society_node *s);

/** The command `society approve`. */
int society_approve(struct coa_tool *t);
/** As society_put_motions(), for the invitations that need votes to take a name. */
void society_put_approvals(struct mk_buf *out, const struct membership_list *l, const char *folder,
                           const struct mk_peer *voter, uint64_t now_s);
/** The same as rows, given; NULL if there are none. */
json_t *society_approval_rows(const struct membership_list *l, uint64_t now_s);
/** Tells whoever has just invited that name if the hosts must agree. Returns the code by which they
 * do, lent from t, or NULL. */
const char *society_note_awaited(struct coa_tool *t, const struct membership *m,
                                 struct mk_str name);

struct society_availability {
    size_t voters, answering; /* of those */
    size_t replicas;
    struct mk_tolerance tolerance;
};
/** Asks the hosts for their status, and adds `votes` and `answers` to their rows, which are the
 * first of `rows`. */
struct society_availability society_hosts_survey(struct coa_tool *t, json_t *rows,
                                                 const struct membership *m,
                                                 const struct membership_hosts *hosts);
/** As society_host_files_ask(), after dialing the hosts. */
struct society_statuses society_hosts_statuses(struct coa_tool *t, const struct membership *m,
                                               const struct membership_hosts *hosts);
/** How many more voting hosts may fail. Negative: too few answer. */
int society_may_fail(const struct society_availability *x);
void society_print_availability(struct coa_tool *t, const struct society_availability *x);

#endif
