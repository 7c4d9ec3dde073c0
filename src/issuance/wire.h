/* wire.h - the protocol between an issuer's signers and those who ask them.
 *
 * The opening of a conversation is a request, and one pc(Outcome) is the answer. The protocol's
 * name contains the root, so a node can sign for the old and the new issuer during a rotation. */
#ifndef ISSUANCE_WIRE_H
#define ISSUANCE_WIRE_H

#include "node/network.h"
#include "reader/wire.h"

#include <mosaik/issuance.h>

/** Answered with a signature. The jti must be mk_issuer_jti() of the bearer and the nonce. */
#define MK_ISSUER_ISSUE_TABLE(F, S) \
    F(S, mk_blob, claims)           \
    F(S, mk_b16, nonce)             \
    F(S, mk_wire_tickets, tickets)
MK_STRUCT_DECLARE(mk_issuer_issue, MK_ISSUER_ISSUE_TABLE)

/** Answered with a signature over the list that mk_issuer_next_list() makes of it. */
#define MK_ISSUER_EXTEND_TABLE(F, S)                                    \
    F(S, mk_blob, base) /* pc(SignedRevocations); empty: no list yet */ \
    F(S, mk_u64, version)                                               \
    F(S, mk_jtis, added)
MK_STRUCT_DECLARE(mk_issuer_extend, MK_ISSUER_EXTEND_TABLE)

/** The signer takes the list if it is news, and answers with its newest one, however old. */
#define MK_ISSUER_EXCHANGE_TABLE(F, S) F(S, mk_blob, list)
MK_STRUCT_DECLARE(mk_issuer_exchange, MK_ISSUER_EXCHANGE_TABLE)

/** Answered with pc(Granted). */
#define MK_ISSUER_APPLY_TABLE(F, S) F(S, mk_blob, application)
MK_STRUCT_DECLARE(mk_issuer_applied, MK_ISSUER_APPLY_TABLE)

/** The number-th change of the key that holds the tickets of `origin` (internal/transfer.h). */
#define MK_TRANSFER_TABLE(F, S) \
    F(S, mk_peer, origin)       \
    F(S, mk_u64, number)        \
    F(S, mk_peer, from)         \
    F(S, mk_peer, to)
MK_STRUCT_DECLARE(mk_transfer, MK_TRANSFER_TABLE)
MK_OPTION_DECLARE(mk_opt_transfer, mk_transfer)

#define MK_TRANSFER_CERTIFICATE_TABLE(F, S) \
    F(S, mk_transfer, transfer)             \
    F(S, mk_peer_signatures, signatures)
MK_STRUCT_DECLARE(mk_transfer_certificate, MK_TRANSFER_CERTIFICATE_TABLE)
MK_OPTION_DECLARE(mk_opt_transfer_certificate, mk_transfer_certificate)

/** An offer. Answered with a signature for the transfer's certificate. */
#define MK_ISSUER_ACCEPT_TABLE(F, S)              \
    F(S, mk_transfer, transfer)                   \
    F(S, mk_signature, signature) /* of `from` */ \
    F(S, mk_opt_transfer_certificate, previous)
MK_STRUCT_DECLARE(mk_issuer_accept, MK_ISSUER_ACCEPT_TABLE)

/** Answered with a signature over that ticket's claims for the asker; a check, with nothing. */
#define MK_ISSUER_REISSUE_TABLE(F, S)                              \
    F(S, mk_opt_transfer_certificate, certificate)                 \
    F(S, mk_blob, ticket)                                          \
    F(S, mk_u64, renewed_s) /* the new `iat`; 0: the times stay */ \
    F(S, mk_bool, check)
MK_STRUCT_DECLARE(mk_issuer_reissue, MK_ISSUER_REISSUE_TABLE)

/** Records is answered with pc(mk_issued_list). */
#define MK_ISSUER_REQUEST_TABLE(F, S)               \
    F(S, Issue, 0, mk_issuer_issue, issue)          \
    F(S, Extend, 1, mk_issuer_extend, extend)       \
    F(S, Exchange, 2, mk_issuer_exchange, exchange) \
    F(S, Records, 3, mk_unit, records)              \
    F(S, Apply, 4, mk_issuer_applied, apply)        \
    F(S, Accept, 5, mk_issuer_accept, accept)       \
    F(S, Reissue, 6, mk_issuer_reissue, reissue)
MK_ENUM_DECLARE(mk_issuer_request, MK_ISSUER_REQUEST_TABLE)

/** Returns out. */
const char *mk_issuer_protocol(const struct mk_id *root, char out[MK_NET_PROTO_MAX]);
/** The newest roster in the network's book; lent. NULL, with the reason, if there is none. */
const struct mk_roster *mk_issuer_roster(struct mk_network *n, const struct mk_id *root,
                                         struct mk_fault *reterr);
/** A jti depends on the bearer. Otherwise one could copy another's and have both revoked. */
struct mk_b16 mk_issuer_jti(const struct mk_peer *sub, const struct mk_b16 *nonce);

/** Verifies pc(SignedRevocations) of this root, of any age. No bytes give an empty list of version
 * 0. Lent from arena. */
[[nodiscard]] int mk_issuer_read_list(struct mk_network *n, struct mk_ticket_revocations *ret,
                                      const struct mk_id *root, struct mk_bytes list,
                                      struct mk_arena *arena, struct mk_fault *reterr);
/** Appends pc(TicketRevocations): the tickets of base and of x->added, sorted. */
void mk_issuer_next_list(struct mk_buf *out, const struct mk_ticket_revocations *base,
                         uint64_t epoch, const struct mk_issuer_extend *x);
bool mk_issuer_list_has(const struct mk_ticket_revocations *list, const struct mk_b16 *jti);

#endif
