/* belongings.h - asks a host for the open tasks and the notes of a member and its agents.
 *
 * A host's key cannot open a link to its own node, so this is not an ordinary read. The request is
 * signed with the directory's key, and names the fresh key of the link. One host answers, without a
 * proof: the answer only informs the person who removes the member. */
#ifndef SOCIETY_BELONGINGS_H
#define SOCIETY_BELONGINGS_H

#include "board/board.h"
#include "membership/membership.h"

#define SOCIETY_BELONGINGS_TAG "society.belongings"
#define SOCIETY_BELONGINGS_PREFIX 0x7fu /* no MemberRequest begins with it */
#define SOCIETY_OPEN_TASKS_MAX 20u

struct society_node;

#define SOCIETY_BELONGINGS_REQUEST_TABLE(F, S)                            \
    F(S, mk_id, record)                                                   \
    F(S, mk_bool, admin_only) /* leave out the member's own belongings */ \
    F(S, mk_peer, link)                                                   \
    F(S, mk_peer, author)                                                 \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(society_belongings_request, SOCIETY_BELONGINGS_REQUEST_TABLE)

#define SOCIETY_OPEN_TASK_TABLE(F, S) \
    F(S, mk_id, id)                   \
    F(S, mk_u8, name_bytes)           \
    F(S, mk_peer, author)             \
    F(S, board_title, title)
MK_STRUCT_DECLARE(society_open_task, SOCIETY_OPEN_TASK_TABLE)
MK_SEQ_DECLARE(society_open_tasks, society_open_task)

#define SOCIETY_BELONGINGS_TABLE(F, S)                       \
    F(S, mk_u32, n_tasks)                                    \
    F(S, society_open_tasks, tasks) /* the newest of them */ \
    F(S, mk_u64, current_bytes)     /* of notes */           \
    F(S, mk_u64, ended_bytes)       /* of their earlier versions */
MK_STRUCT_DECLARE(society_belongings, SOCIETY_BELONGINGS_TABLE)

/** It blocks for a few seconds at most. *ret is lent from a. MK_EUNREACHABLE: no host answered. */
int society_belongings_ask(struct society_belongings *ret, const struct membership *m,
                           const struct mk_key *key, struct society_belongings_request request,
                           struct mk_arena *a);
/** Has a present member signed the request for that link? */
bool society_belongings_may_ask(const struct society_belongings_request *r,
                                const struct mk_peer *link, const struct membership_list *l,
                                const struct mk_id *workspace, uint64_t now_s);
/** A host's answer to what follows the prefix; lent from a. MK_EREFUSED. */
int society_belongings_answer(const struct society_node *s, struct mk_bytes *ret,
                              const struct mk_peer *link, struct mk_bytes request,
                              struct mk_arena *a, struct mk_fault *reterr);

#endif
