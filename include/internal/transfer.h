/* transfer.h - passing an issuer's tickets to the key of a successor (spec/services.md,
 * "Transfers"). It is not installed.
 *
 * The signers allow it for a key, the origin. Its tickets then have one holder at a time:
 *
 *   1. The holder signs an offer that names the next holder.
 *   2. That key presents the offer, and gets a certificate from a quorum of the signers.
 *   3. It presents the certificate and a ticket. The signers revoke the former holder, and then
 *      sign the same ticket for the new one.
 *
 * Each step may be repeated. Offers, certificates and tickets hold no secret. */
#ifndef INTERNAL_TRANSFER_H
#define INTERNAL_TRANSFER_H

#include <mosaik/issuance.h>

/** Appends an offer of this network's tickets to the key `to`. certificate: that of the present
 * holder, or empty for the origin. MK_EMALFORMED. */
int mk_transfer_offer(struct mk_network *n, struct mk_buf *out, const struct mk_id *root,
                      struct mk_bytes certificate, const struct mk_peer *to,
                      struct mk_fault *reterr);

/** What is asked of the signers. The bytes are copied. */
struct mk_transfer_request {
    struct mk_id root;
    struct mk_bytes offer; /* asks for a certificate. If it is empty, the rest asks for a ticket */
    struct mk_bytes certificate; /* empty: this key is the origin, which can only check */
    struct mk_bytes ticket;      /* of the origin, or the last one that was renewed */
    bool renew;                  /* its lifetime begins now; otherwise it keeps its expiry and id */
    bool check;                  /* only asks whether a successor would get it */
    uint32_t timeout_ms;
    void (*cb)(void *arg); /* when the result is known */
    void *arg;
};

struct mk_transfer_call;

/** *ret is given; free it before the network closes. MK_ENOTFOUND: the issuer's roster is not
 * known; MK_EMALFORMED. */
int mk_transfer_ask(struct mk_network *n, struct mk_transfer_call **ret,
                    const struct mk_transfer_request *r, struct mk_fault *reterr);
bool mk_transfer_is_done(const struct mk_transfer_call *c);
/** Once it is done: appends the certificate or the ticket, or nothing after a check. The errors are
 * those of mk_issuer_request_wait(). */
int mk_transfer_result(const struct mk_transfer_call *c, struct mk_buf *out,
                       struct mk_fault *reterr);
/** c may be NULL. No callback comes after it. */
void mk_transfer_free(struct mk_transfer_call *c);

#endif
