/* wire.h - what members and the issuer of a society say to each other, as the bytes of
 * mosaik/registrar.h. docs/spec/agents.md has the rules. */
#ifndef MEMBERSHIP_WIRE_H
#define MEMBERSHIP_WIRE_H

#include <mosaik/registrar.h>

#define MEMBERSHIP_NAME_MAX 32u
#define MEMBERSHIP_HOSTS_MAX 7u

/** Letters and digits of ASCII, then also `-`, `_` and `.`. So a name is safe as a file's, and may
 * be shown to a model as it is. */
[[nodiscard]] bool membership_name_is_valid(struct mk_str name);
/** Are they the same name, in any case of letters? */
bool membership_names_match(struct mk_str x, struct mk_str y);

#define MEMBERSHIP_FILE_TABLE(F, S) \
    F(S, mk_name, name)             \
    F(S, mk_text, text)
MK_STRUCT_DECLARE(membership_file, MEMBERSHIP_FILE_TABLE)
MK_SEQ_DECLARE(membership_files, membership_file)

/** A member's signature for a roster. */
#define MEMBERSHIP_CONSENT_TABLE(F, S) \
    F(S, mk_id, roster)                \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(membership_consent, MEMBERSHIP_CONSENT_TABLE)
MK_SEQ_DECLARE(membership_consents, membership_consent)

#define MEMBERSHIP_JOIN_TABLE(F, S)                             \
    F(S, mk_b32, secret)                                        \
    F(S, mk_id, invitation) /* the hash of all of it */         \
    F(S, mk_text, address)  /* of a host; empty for an agent */ \
    F(S, mk_bool, trial)    /* only says whether it would work */
MK_STRUCT_DECLARE(membership_join, MEMBERSHIP_JOIN_TABLE)

/** It says what the member has, so that the answer holds only what is new. */
#define MEMBERSHIP_RENEW_TABLE(F, S)                            \
    F(S, mk_u64, iat) /* of its tickets; 0: some are missing */ \
    F(S, mk_u64, exp)                                           \
    F(S, mk_u64, until_s)               /* as it last heard */  \
    F(S, mk_id, files)                  /* their digest */      \
    F(S, membership_consents, consents) /* always empty */
MK_STRUCT_DECLARE(membership_renew, MEMBERSHIP_RENEW_TABLE)

#define MEMBERSHIP_WRAPPED_TABLE(F, S) F(S, mk_blob, bytes) /* pc(MemberAsk) of ask.h */
MK_STRUCT_DECLARE(membership_wrapped, MEMBERSHIP_WRAPPED_TABLE)

/** Sync has the issuer act on its files at once. */
#define MEMBERSHIP_REQUEST_TABLE(F, S)      \
    F(S, Join, 0, membership_join, join)    \
    F(S, Renew, 1, membership_renew, renew) \
    F(S, Leave, 2, mk_unit, leave)          \
    F(S, Sync, 3, mk_unit, sync)            \
    F(S, Ask, 4, membership_wrapped, ask)
MK_ENUM_DECLARE(membership_request, MEMBERSHIP_REQUEST_TABLE)

/* From Used on they answer a Join alone. */
#define MEMBERSHIP_STANDING_TABLE(F, S)                    \
    F(S, Member, 0)                                        \
    F(S, Unknown, 1)                                       \
    F(S, Removed, 2)                                       \
    F(S, Left, 3)                                          \
    F(S, Ended, 4)     /* the membership's time is over */ \
    F(S, Used, 5)      /* by another key */                \
    F(S, Expired, 6)   /* the invitation's time is over */ \
    F(S, Withdrawn, 7) /* also by a newer invitation */    \
    F(S, Altered, 8)                                       \
    F(S, Twice, 9) /* that key is a member by another invitation */
MK_CHOICE_DECLARE(membership_standing, MEMBERSHIP_STANDING_TABLE)

#define MEMBERSHIP_HOST_TABLE(F, S)                           \
    F(S, mk_name, name)                                       \
    F(S, mk_peer, peer)                                       \
    F(S, mk_text, address)                                    \
    F(S, mk_bool, wanted) /* nobody has voted to remove it */ \
    F(S, mk_bool, seated)
MK_STRUCT_DECLARE(membership_host, MEMBERSHIP_HOST_TABLE)
MK_SEQ_DECLARE(membership_hosts, membership_host)

#define MEMBERSHIP_STATUS_TABLE(F, S)                                \
    F(S, membership_standing, standing)                              \
    F(S, mk_u64, since_s) /* of that standing, in unix seconds */    \
    F(S, mk_text, reason) /* given for a removal */                  \
    F(S, mk_u64, until_s) /* the membership's end; 0: it has none */ \
    F(S, membership_hosts, hosts)
MK_STRUCT_DECLARE(membership_status, MEMBERSHIP_STATUS_TABLE)

#define MEMBERSHIP_PROPOSAL_TABLE(F, S) \
    F(S, mk_roster, present)            \
    F(S, mk_roster, next)
MK_STRUCT_DECLARE(membership_proposal, MEMBERSHIP_PROPOSAL_TABLE)
MK_SEQ_DECLARE(membership_proposals, membership_proposal)

#define MEMBERSHIP_ANSWER_TABLE(F, S)                                       \
    F(S, membership_status, status)                                         \
    F(S, membership_files, files)         /* none: they are as they were */ \
    F(S, membership_proposals, proposals) /* always empty */
MK_STRUCT_DECLARE(membership_answer, MEMBERSHIP_ANSWER_TABLE)

#endif
