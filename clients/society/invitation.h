/* invitation.h - an invitation, and its text, which is made to survive mail and chat. Pure. */
#ifndef SOCIETY_INVITATION_H
#define SOCIETY_INVITATION_H

#include "membership/wire.h"

#define SOCIETY_INVITATION_TABLE(F, S)                               \
    F(S, mk_name, name)                                              \
    F(S, mk_bool, host)     /* it offers a seat */                   \
    F(S, mk_u64, expires_s) /* of the invitation, in unix seconds */ \
    F(S, mk_u64, until_s)   /* of the membership; 0: never */        \
    F(S, mk_b32, secret)                                             \
    F(S, mk_text, mandate) /* proposed; empty for a host */          \
    F(S, membership_files, files)
MK_STRUCT_DECLARE(society_invitation, SOCIETY_INVITATION_TABLE)

/** What the issuer remembers, to notice a change of any part. */
struct mk_id society_invitation_digest(const struct society_invitation *x);
/** Appends the lines from BEGIN to END. Wipe out afterwards. */
void society_invitation_put(struct mk_buf *out, const struct society_invitation *x);
/** Finds them in a text. Lent from a. MK_EMALFORMED; reterr quotes nothing of the text. */
int society_invitation_read(struct society_invitation *ret, struct mk_bytes text,
                            struct mk_arena *a, struct mk_fault *reterr);

#endif
