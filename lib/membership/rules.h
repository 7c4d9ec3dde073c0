/* rules.h - the commands that change a society's member list, and who may send them. Pure.
 *
 * Its author signs a command, and any host puts it into the log. Repeating one changes nothing, so
 * the author sends it to all hosts, and no host gains anything by replaying it. */
#ifndef MEMBERSHIP_RULES_H
#define MEMBERSHIP_RULES_H

#include "membership/list.h"

#define MEMBERSHIP_COMMAND_TAG "workspace.members"
#define MEMBERSHIP_ACCEPT_TAG "workspace.accept"
#define MEMBERSHIP_SPONSORED_MAX 256u /* records under one sponsor, including ended ones */
#define MEMBERSHIP_REUSABLE_NAME_MAX                            \
    (MEMBERSHIP_NAME_MAX - 7) /* each key adds "-" and 6 digits \
                               */

/** By an admin, or by a member for its own agents. The fields are those of the record. */
#define MEMBERSHIP_INVITE_TABLE(F, S)                                               \
    F(S, mk_id, id)                                                                 \
    F(S, mk_peer, verifier)                                                         \
    F(S, mk_id, invitation)                                                         \
    F(S, mk_name, name)                                                             \
    F(S, mk_bool, host)                                                             \
    F(S, mk_bool, own)                                                              \
    F(S, mk_bool, rekey) /* the key that joins replaces that of the agent `name` */ \
    F(S, mk_u64, expires_s)                                                         \
    F(S, mk_u64, until_s)                                                           \
    F(S, mk_u16, allowance)                                                         \
    F(S, mk_u32, uses) /* counts only with lease_s */                               \
    F(S, mk_u32, lease_s)                                                           \
    F(S, membership_mandate, mandate)
MK_STRUCT_DECLARE(membership_invite, MEMBERSHIP_INVITE_TABLE)

/** By the new key, or by an admin's host to which that key showed the secret. */
#define MEMBERSHIP_ACCEPT_TABLE(F, S)                 \
    F(S, mk_id, id)                                   \
    F(S, mk_id, invitation)                           \
    F(S, mk_peer, key)                                \
    F(S, membership_address, address) /* of a host */ \
    F(S, mk_signature, proof)         /* by the invitation's key */
MK_STRUCT_DECLARE(membership_accept, MEMBERSHIP_ACCEPT_TABLE)

/** By an admin, the sponsor or the member itself. Hosts and admins are removed by vote. */
#define MEMBERSHIP_END_TABLE(F, S)                    \
    F(S, mk_id, id)                                   \
    F(S, mk_bool, left) /* the member asked for it */ \
    F(S, membership_reason, reason)
MK_STRUCT_DECLARE(membership_end, MEMBERSHIP_END_TABLE)

/** By an admin or the sponsor. A key with a lease may also extend itself by that lease. */
#define MEMBERSHIP_EXTEND_TABLE(F, S) \
    F(S, mk_id, id)                   \
    F(S, mk_u64, until_s)             \
    F(S, mk_u16, allowance)
MK_STRUCT_DECLARE(membership_extend, MEMBERSHIP_EXTEND_TABLE)

/** By a host, for itself. */
#define MEMBERSHIP_MOVE_TABLE(F, S)   \
    F(S, membership_address, address) \
    F(S, membership_addresses, routes)
MK_STRUCT_DECLARE(membership_move, MEMBERSHIP_MOVE_TABLE)

/** By a seated host. It also retracts that host's vote for the opposite motion. */
#define MEMBERSHIP_VOTE_TABLE(F, S) \
    F(S, mk_id, id)                 \
    F(S, membership_motion, motion)
MK_STRUCT_DECLARE(membership_vote, MEMBERSHIP_VOTE_TABLE)

/** By the founder, so that all hosts derive the same tickets. */
#define MEMBERSHIP_CONFIGURE_TABLE(F, S) F(S, mk_u32, ticket_life_s)
MK_STRUCT_DECLARE(membership_configure, MEMBERSHIP_CONFIGURE_TABLE)

/** Invite, for a member with that role. */
#define MEMBERSHIP_INVITE_AS_TABLE(F, S) \
    F(S, membership_invite, invite)      \
    F(S, membership_role, role)
MK_STRUCT_DECLARE(membership_invite_as, MEMBERSHIP_INVITE_AS_TABLE)

#define MEMBERSHIP_SET_ROLE_TABLE(F, S) \
    F(S, mk_id, id)                     \
    F(S, membership_role, role)
MK_STRUCT_DECLARE(membership_set_role, MEMBERSHIP_SET_ROLE_TABLE)

/** An End, or a vote to remove a host or an admin, with what else the removal asks for. */
#define MEMBERSHIP_REMOVE_TABLE(F, S) \
    F(S, mk_id, id)                   \
    F(S, membership_reason, reason)   \
    F(S, membership_removal, flags)   \
    F(S, mk_bool, admin_only) /* a vote to take only the admin role */
MK_STRUCT_DECLARE(membership_remove, MEMBERSHIP_REMOVE_TABLE)

/** By a seated host: its vote that an open invitation may take another key's name (names.h). */
#define MEMBERSHIP_APPROVE_TABLE(F, S) F(S, mk_id, digest) /* membership_invitation_digest() */
MK_STRUCT_DECLARE(membership_approve, MEMBERSHIP_APPROVE_TABLE)

#define MEMBERSHIP_ACTION_TABLE(F, S)                                                     \
    F(S, Invite, 0, membership_invite, invite)                                            \
    F(S, Accept, 1, membership_accept, accept)                                            \
    F(S, End, 2, membership_end, end)                                                     \
    F(S, Extend, 3, membership_extend, extend)                                            \
    F(S, Move, 4, membership_move, move)                                                  \
    F(S, Vote, 5, membership_vote, vote)                                                  \
    F(S, Configure, 6, membership_configure, configure)                                   \
    F(S, InviteAs, 7, membership_invite_as, invite_as, .since = MEMBERSHIP_DETAILS_SINCE) \
    F(S, SetRole, 8, membership_set_role, set_role, .since = MEMBERSHIP_DETAILS_SINCE)    \
    F(S, Remove, 9, membership_remove, remove, .since = MEMBERSHIP_DETAILS_SINCE)         \
    F(S, Approve, 10, membership_approve, approve, .since = MEMBERSHIP_DETAILS_SINCE)
MK_ENUM_DECLARE(membership_action, MEMBERSHIP_ACTION_TABLE)

/** In a job's Accept, `serial` is the number of uses that its invitation had left. */
#define MEMBERSHIP_COMMAND_TABLE(F, S)                                                  \
    F(S, mk_peer, author)                                                               \
    F(S, mk_u64, serial) /* from Extend on, except InviteAs: above the author's last */ \
    F(S, membership_action, action)                                                     \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(membership_command, MEMBERSHIP_COMMAND_TABLE)

/** Sets the author and the signature. workspace is the id of the society's workspace. */
void membership_command_sign(struct membership_command *io, const struct mk_id *workspace,
                             const struct mk_key *key);
/** Sets `id` and `verifier` from the invitation's secret. */
void membership_invite_bind(struct membership_invite *io, const struct mk_b32 *secret);
/** Sets `id`, and `proof` over the other fields. */
void membership_accept_sign(struct membership_accept *io, const struct mk_id *workspace,
                            const struct mk_b32 *secret);

/** Did that key sign the invitation by which x's key joined? This verifies the signatures in x's
 * details, so it needs no trust in the hosts. They are kept if the handover is OldKey. */
bool membership_record_signed_by(const struct membership_record *x, const struct mk_peer *old_key,
                                 const struct mk_id *workspace);

/** The id and the name (lent from a) of the record that a key gets by a reusable invitation. */
struct mk_id membership_job_id(const struct mk_id *invitation, const struct mk_peer *key);
struct mk_str membership_job_name(struct mk_str invitation, const struct mk_peer *key,
                                  struct mk_arena *a);

struct membership_context {
    struct mk_id workspace;
    uint64_t now_s;
    uint64_t agreed_s; /* a time that no single host can advance; it may lag */
    uint16_t revision; /* of the workspace */
};

/** What a command does. Lent from the list, the command and the arena. */
struct membership_effect {
    struct membership_records changed; /* none: it has taken effect before */
    struct mk_opt_id dropped;          /* an obsolete record that makes room */
    struct membership_status refusal;  /* why an Accept was refused; otherwise all zero */
};
/** Changes nothing. MK_EREFUSED with the rule; *ret is written in either case. */
int membership_decide(const struct membership_list *l, struct membership_effect *ret,
                      const struct membership_command *c, const struct membership_context *context,
                      struct mk_arena *a, struct mk_fault *reterr);
/** For a list that is kept outside the log. */
void membership_list_apply(struct membership_list *l, const struct membership_effect *e);

/** With three or more hosts the founder never decided on hosts alone, so its import cannot either.
 * Makes the roster the approved hosts and the admins, and turns what the list says otherwise into
 * the founder's votes. False: a peer of the roster has no host's record, or the list is too long.
 */
bool membership_import_finish(struct membership_list *l, const struct mk_roster *roster,
                              const struct mk_peer *founder);

#endif
