/* command.c - encodes and signs the commands of rules.h. */
#include "membership/rules.h"

#include <mosaik/text.h>
#include <mosaik/values.h>

MK_STRUCT_DEFINE(membership_invite, "MemberInvite", MEMBERSHIP_INVITE_TABLE)
MK_STRUCT_DEFINE(membership_accept, "MemberAccept", MEMBERSHIP_ACCEPT_TABLE)
MK_STRUCT_DEFINE(membership_end, "MemberEnd", MEMBERSHIP_END_TABLE)
MK_STRUCT_DEFINE(membership_extend, "MemberExtend", MEMBERSHIP_EXTEND_TABLE)
MK_STRUCT_DEFINE(membership_move, "MemberMove", MEMBERSHIP_MOVE_TABLE)
MK_STRUCT_DEFINE(membership_vote, "MemberVote", MEMBERSHIP_VOTE_TABLE)
MK_STRUCT_DEFINE(membership_configure, "MemberConfigure", MEMBERSHIP_CONFIGURE_TABLE)
MK_STRUCT_DEFINE(membership_invite_as, "MemberInviteAs", MEMBERSHIP_INVITE_AS_TABLE)
MK_STRUCT_DEFINE(membership_set_role, "MemberSetRole", MEMBERSHIP_SET_ROLE_TABLE)
MK_STRUCT_DEFINE(membership_remove, "MemberRemove", MEMBERSHIP_REMOVE_TABLE)
MK_STRUCT_DEFINE(membership_approve, "MemberApprove", MEMBERSHIP_APPROVE_TABLE)
MK_ENUM_DEFINE(membership_action, "MemberAction", MEMBERSHIP_ACTION_TABLE)
MK_STRUCT_DEFINE(membership_command, "MemberCommand", MEMBERSHIP_COMMAND_TABLE)

void membership_command_sign(struct membership_command *io, const struct mk_id *workspace,
                             const struct mk_key *key)
{
    io->author = key->peer;
    mk_sign_value(&membership_command_type, io, MEMBERSHIP_COMMAND_TAG, workspace, key);
}

void membership_invite_bind(struct membership_invite *io, const struct mk_b32 *secret)
{
    struct mk_key key;

    mk_key_from_seed(&key, secret->b);
    io->id = mk_hash(MK_BYTES(secret->b, sizeof secret->b));
    io->verifier = key.peer;
    mk_key_done(&key);
}

void membership_accept_sign(struct membership_accept *io, const struct mk_id *workspace,
                            const struct mk_b32 *secret)
{
    struct mk_key key;

    mk_key_from_seed(&key, secret->b);
    io->id = mk_hash(MK_BYTES(secret->b, sizeof secret->b));
    mk_sign_value(&membership_accept_type, io, MEMBERSHIP_ACCEPT_TAG, workspace, &key);
    mk_key_done(&key);
}

bool membership_record_signed_by(const struct membership_record *x, const struct mk_peer *old_key,
                                 const struct mk_id *workspace)
{
    const struct membership_accept accept = {x->id, x->invitation, x->peer.v,
                                             .proof = x->details.accept_proof};
    const struct membership_invite *invite = NULL;
    struct membership_command c = {0};
    struct mk_arena a = {0};
    bool valid;

    if (x->peer.some &&
        mk_decode(&c, &membership_command_type, x->details.signed_invite, &a, NULL) == 0)
        invite = c.action.tag == membership_action_Invite     ? &c.action.u.invite
                 : c.action.tag == membership_action_InviteAs ? &c.action.u.invite_as.invite
                                                              : NULL;
    valid = invite != NULL && invite->rekey && mk_id_eq(&invite->id, &x->id) &&
            membership_names_match(invite->name, x->name) &&
            mk_verify_value(&membership_command_type, &c, MEMBERSHIP_COMMAND_TAG, workspace,
                            old_key) == 0 &&
            mk_verify_value(&membership_accept_type, &accept, MEMBERSHIP_ACCEPT_TAG, workspace,
                            &invite->verifier) == 0;
    mk_arena_done(&a);
    return valid;
}

struct mk_id membership_job_id(const struct mk_id *invitation, const struct mk_peer *key)
{
    return mk_hash_value(MEMBERSHIP_ACCEPT_TAG, invitation, &mk_peer_type, key);
}

struct mk_str membership_job_name(struct mk_str invitation, const struct mk_peer *key,
                                  struct mk_arena *a)
{
    return mk_str_of(mk_arena_printf(a, "%.*s-%.6s", (int)invitation.n, invitation.p, MK_HEX(key)));
}
