/* issuance.h - a running ticket issuer: its signers, and what others ask of them (spec/services.md,
 * "Ticket issuer"; docs/how-to/tickets.md).
 *
 * The signers share no log. A client asks all of them and combines the signatures of a majority.
 * Each signer decides alone, by the issuer's ACL and its own policy.
 *
 * An issuer is named by its root. Its roster must be in the network's book (issuers.h), and the
 * signers are found through hints or discovery. */
#ifndef MOSAIK_ISSUANCE_H
#define MOSAIK_ISSUANCE_H

#include <mosaik/issuers.h>
#include <mosaik/network.h>

#ifdef __cplusplus
extern "C" {
#endif

#define MK_ISSUED_MAX 8192u      /* unexpired tickets that a signer has on record */
#define MK_ISSUED_BEARER_MAX 64u /* of one bearer */

/* --- asking ----------------------------------------------------------------------------------- */
/* These calls block. Each fails with MK_ENOTFOUND where the roster is not known, with MK_EREFUSED
 * and a signer's reason where so many refuse that no majority is left, with MK_EUNREACHABLE
 * where no majority is reached (nobody was asked then), and with MK_ENOMAJORITY where too few agree
 * in time. */

struct mk_ticket_request {
    struct mk_id root;
    struct mk_id aud;       /* the stable id of the component */
    struct mk_opt_peer sub; /* none: this agent. Only the issuer's operator may name another */
    bool read, write;
    uint64_t life_s;
    const char *surfaces; /* in place of `read`: as in struct mk_claims; may be NULL */
};
/** Appends pc(Ticket) to out. The ACL judges this agent by the tickets and the quote that it shows.
 * MK_EINVALID: there is no scope, or the life is 0 or over MK_TICKET_DAYS_MAX. */
int mk_issuer_request_wait(struct mk_network *n, struct mk_buf *out,
                           const struct mk_ticket_request *r, uint32_t timeout_ms,
                           struct mk_fault *reterr);

/** The claims of pc(Ticket), which is not verified. False: it is not an issuer's ticket. */
bool mk_ticket_claims(struct mk_claims *ret, struct mk_bytes ticket);
/** When to replace a ticket, in unix seconds: after two thirds of its life. */
uint64_t mk_ticket_renewal_s(const struct mk_claims *c);

/** Adds tickets to the revocation list, and waits until a majority of the signers has that list.
 * The network's key must be the operator's. Appends pc(SignedRevocations) to out. */
int mk_issuer_revoke_wait(struct mk_network *n, struct mk_buf *out, const struct mk_id *root,
                          const struct mk_jtis *jtis, uint32_t timeout_ms, struct mk_fault *reterr);

/** What a signer records of a ticket before it signs. A list of surfaces is not recorded. */
#define MK_ISSUED_TABLE(F, S)            \
    F(S, mk_b16, jti)                    \
    F(S, mk_peer, sub)                   \
    F(S, mk_id, aud)                     \
    F(S, mk_bool, read)                  \
    F(S, mk_bool, write)                 \
    F(S, mk_u64, iat) /* unix seconds */ \
    F(S, mk_u64, exp)                    \
    F(S, mk_bool, revoked)
MK_STRUCT_DECLARE(mk_issued, MK_ISSUED_TABLE)
MK_SEQ_DECLARE(mk_issued_list, mk_issued)

/** The unexpired tickets that any signer of a majority has on record, oldest first; lent from
 * arena. Two majorities overlap, so none that running signers issued is missing. The network's key
 * must be the operator's. */
int mk_issuer_list_wait(struct mk_network *n, struct mk_issued_list *ret, const struct mk_id *root,
                        uint32_t timeout_ms, struct mk_arena *arena, struct mk_fault *reterr);

/* --- signing ---------------------------------------------------------------------------------- */

MK_SEQ_DECLARE(mk_denied_peers, mk_peer)
MK_SEQ_DECLARE(mk_transferable_peers, mk_peer)
/** One signer's rules beside the ACL. The operator is exempt from the first four. */
#define MK_ISSUER_POLICY_TABLE(F, S)                                                       \
    F(S, mk_u64, max_life_s)                                                               \
    F(S, mk_bool, read_only)                                                               \
    F(S, mk_ids, audiences)     /* stable ids; empty: any */                               \
    F(S, mk_denied_peers, deny) /* peers that get no ticket */                             \
    F(S, mk_u32, renew_list_ms) /* the age at which the revocation list is signed again */ \
    F(S, mk_transferable_peers, transferable) /* peers whose tickets may pass to a successor */
MK_STRUCT_DECLARE(mk_issuer_policy, MK_ISSUER_POLICY_TABLE)
extern const struct mk_issuer_policy MK_ISSUER_POLICY_DEFAULT;

/** Copied. */
struct mk_issuer_options {
    struct mk_id root;
    struct mk_acl_composition acl; /* who may ask for tickets */
    struct mk_opt_peer operator_;  /* who may revoke, list, and ask for others */
    struct mk_issuer_policy policy;
    struct mk_bytes record; /* pc(Deployment) to spread; may be empty */
    /** A line for the log; may be NULL. */
    void (*log)(void *arg, bool warning, const char *text);
    void *log_arg;
};

struct mk_issuer_signer;

/** Makes the network's key a running signer. Its records go into the loop's directory.
 * MK_ENOTFOUND: the roster is not known; MK_EINVALID: the key is not on it, or the policy is out of
 * range; MK_EEXISTS: this network has a signer of that root. */
int mk_issuer_signer_open(struct mk_network *n, struct mk_issuer_signer **ret,
                          const struct mk_issuer_options *o, struct mk_fault *reterr);
/** Close it before the network. */
void mk_issuer_signer_close(struct mk_issuer_signer *s);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_ISSUANCE_H */
