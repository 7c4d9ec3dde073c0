/* invitation.h - an invitation, and its text, which is made to survive mail and chat. Pure. */
#ifndef SOCIETY_INVITATION_H
#define SOCIETY_INVITATION_H

#include "membership/list.h"

#define SOCIETY_LINE_CONTACTS_MAX 32u
#define SOCIETY_NEVER_S (UINT64_C(1) << 37) /* an `expires_s` that leaves the end to `until_s` */

/** The long form. It has a mandate that is too long for the member list, or was stored by 0.3.0. */
#define SOCIETY_INVITATION_TABLE(F, S)                               \
    F(S, mk_name, name)                                              \
    F(S, mk_bool, host)     /* it offers a seat */                   \
    F(S, mk_u64, expires_s) /* of the invitation, in unix seconds */ \
    F(S, mk_u64, until_s)   /* of the membership; 0: never */        \
    F(S, mk_b32, secret)                                             \
    F(S, mk_text, mandate) /* proposed; empty for a host */          \
    F(S, membership_files, files)
MK_STRUCT_DECLARE(society_invitation, SOCIETY_INVITATION_TABLE)

#define SOCIETY_CONTACT_TABLE(F, S) \
    F(S, mk_peer, peer)             \
    F(S, mk_text, address) /* what follows the `@` */
MK_STRUCT_DECLARE(society_contact, SOCIETY_CONTACT_TABLE)
MK_SEQ_DECLARE(society_contacts, society_contact)

/** The one-line form. The hosts supply the rest (lookup.h). */
#define SOCIETY_LINE_TABLE(F, S)                                                    \
    F(S, mk_b32, secret)                                                            \
    F(S, mk_id, society) /* the hash of the fingerprint and the deployments */      \
    F(S, mk_id, mandate) /* its hash */                                             \
    F(S, mk_id, root)    /* of the tickets */                                       \
    F(S, mk_name, name)                                                             \
    F(S, mk_bool, host)                                                             \
    F(S, mk_u64, expires_s)                                                         \
    F(S, mk_bool, majority)          /* the trust */                                \
    F(S, mk_opt_id, roster)          /* the newest that the inviter has verified */ \
    F(S, society_contacts, contacts) /* at least one */
MK_STRUCT_DECLARE(society_line, SOCIETY_LINE_TABLE)

#define SOCIETY_FORM_TABLE(F, S)             \
    F(S, Long, 1, society_invitation, whole) \
    F(S, Line, 2, society_line, line)
MK_ENUM_DECLARE(society_form, SOCIETY_FORM_TABLE)

/** What the hosts remember, to notice a change of any part. */
struct mk_id society_invitation_digest(const struct society_form *x);
/** Appends the text from BEGIN to END. Wipe out afterwards. */
void society_invitation_put(struct mk_buf *out, const struct society_form *x);
/** Finds it in a text. Lent from a. MK_EMALFORMED; reterr quotes nothing of the text. */
[[nodiscard]] int society_invitation_read(struct society_form *ret, struct mk_bytes text,
                                          struct mk_arena *a, struct mk_fault *reterr);

#endif
