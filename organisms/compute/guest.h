/* guest.h - workloads that pin all registers, and so run in a measured TDX guest (GUESTS.md).
 *
 *     provider --challenge--> guest without a workload --probe--> provider --Attest--> module
 *     provider --assignment--> guest --its host key--> provider --receipt--> requester
 *     requester --ssh, certified by its own key--> guest --a quote of the binding--> requester
 *
 * The provider only carries messages: it has neither the host key nor the key that certifies
 * logins. Pure. */
#ifndef ORGANISMS_COMPUTE_GUEST_H
#define ORGANISMS_COMPUTE_GUEST_H

#include "compute/access.h"

#ifdef __cplusplus
extern "C" {
#endif

/** In the workload's archive: the keys whose requests it serves, one peer id a line. */
#define COMPUTE_REQUESTERS_FILE "/etc/coalition/requesters"

/* --- what `coalition-run guest` gets, encoded ------------------------------------------------- */

#define COMPUTE_PROBE_ORDER_TABLE(F, S) \
    F(S, mk_id, module_id)              \
    F(S, mk_peer, provider)             \
    F(S, mk_id, nonce) /* of the provider's attestation */
MK_STRUCT_DECLARE(compute_probe_order, COMPUTE_PROBE_ORDER_TABLE)

/** The arguments of compute_grant_check(). */
#define COMPUTE_ASSIGNMENT_TABLE(F, S) \
    F(S, compute_grant, grant)         \
    F(S, compute_submit, submit)       \
    F(S, mk_id, module_id)             \
    F(S, mk_u32, unit_ms)
MK_STRUCT_DECLARE(compute_assignment, COMPUTE_ASSIGNMENT_TABLE)

/** The requester signed the request, the grant matches it, and its content pins just what this
 * guest measures. Gives the workload, lent from x. MK_EREFUSED, which names a register that
 * differs. */
MK_NODISCARD int compute_assignment_check(struct compute_workload *ret,
                                          const struct compute_assignment *x,
                                          const struct mk_measurements *own,
                                          struct mk_fault *reterr);

/* --- what it prints, as a line of JSON -------------------------------------------------------- */

#define COMPUTE_PROBE_TABLE(F, S) \
    F(S, compute_quote, quote)    \
    F(S, compute_boot, boot)
MK_STRUCT_DECLARE(compute_probe, COMPUTE_PROBE_TABLE)

/** A guest whose workload runs. */
#define COMPUTE_GUEST_TABLE(F, S) \
    F(S, mk_b32, host_key)        \
    F(S, mk_measurements, measurements)
MK_STRUCT_DECLARE(compute_guest, COMPUTE_GUEST_TABLE)

/* --- from the provider to the requester ------------------------------------------------------- */

#define COMPUTE_GUEST_RECEIPT_TAG "bridge.guest-receipt.v1"
#define COMPUTE_GUEST_RECEIPT_TABLE(F, S)                           \
    F(S, mk_id, grant)                                              \
    F(S, compute_text, host)                                        \
    F(S, mk_u16, port)                                              \
    F(S, compute_guest, guest)    /* with mr_td, rtmr1 and rtmr2 */ \
    F(S, mk_signature, signature) /* the card's operator's */
MK_STRUCT_DECLARE(compute_guest_receipt, COMPUTE_GUEST_RECEIPT_TABLE)

/** As compute_receipt_issue(), compute_receipt_open() and compute_receipt_check(). The last also
 * refuses measurements other than the pins. */
int compute_guest_receipt_issue(struct mk_buf *out, const struct compute_issuer *by,
                                const struct mk_id *grant, const struct compute_guest *guest,
                                const struct mk_b32 *reply);
MK_NODISCARD int compute_guest_receipt_open(struct compute_guest_receipt *ret, struct mk_bytes item,
                                            const uint8_t secret[32], struct mk_arena *a);
MK_NODISCARD int
compute_guest_receipt_check(const struct compute_guest_receipt *r, const struct mk_id *grant,
                            const struct mk_peer *operator_, const struct mk_id *module_id,
                            const struct mk_measurements *pins, struct mk_fault *reterr);

/** What a guest's quote vouches for: compute_machine_binding(), and the only key that certifies
 * its logins. */
struct mk_id compute_guest_binding(const struct mk_id *machine, const struct mk_peer *requester);
/** compute_ssh_certificate(), signed by that key. nonce is random. */
void compute_ssh_certificate_by(struct mk_buf *out, const struct compute_login *l,
                                const struct mk_key *ca, const struct mk_id *nonce);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_COMPUTE_GUEST_H */
