/* registrar.h - an issuer of one signer that lets a program decide who gets tickets.
 *
 * An applicant sends bytes, which mean what the program says: an invitation's secret, a request for
 * renewal. The program's registrar grants tickets for the applicant's own key, or none, and adds a
 * note. Such tickets are on the signer's record like any other (issuance.h). */
#ifndef MOSAIK_REGISTRAR_H
#define MOSAIK_REGISTRAR_H

#include <mosaik/issuance.h>

#ifdef __cplusplus
extern "C" {
#endif

/* --- applying --------------------------------------------------------------------------------- */

MK_SEQ_DECLARE(mk_granted_tickets, mk_blob)
#define MK_GRANTED_TABLE(F, S)                          \
    F(S, mk_granted_tickets, tickets) /* pc(Ticket)s */ \
    F(S, mk_blob, note)
MK_STRUCT_DECLARE(mk_granted, MK_GRANTED_TABLE)

/** Memory of the caller, in place until cb or mk_application_cancel(). */
struct mk_application {
    /** 0 and what was granted, lent; or an error of the calls in issuance.h. */
    void (*cb)(struct mk_application *x, int status, const struct mk_granted *granted,
               const struct mk_fault *fault);
    void *impl;
};
/** Sends bytes (copied) to the signer of that root, which may run on this network. 0 and later cb;
 * MK_ENOTFOUND: the roster is not known; MK_EINVALID: it has several signers. */
int mk_issuer_apply(struct mk_network *n, struct mk_application *x, const struct mk_id *root,
                    struct mk_bytes application, uint32_t timeout_ms, struct mk_fault *reterr);
/** No cb follows. Safe on a zeroed or finished one. Call it before the network closes. */
void mk_application_cancel(struct mk_application *x);

/* --- deciding --------------------------------------------------------------------------------- */

/** Equal grants give equal tickets, so an applicant that asks again adds nothing to the record. */
struct mk_grant {
    struct mk_grant_ticket {
        struct mk_id aud;
        bool read, write;
    } tickets[MK_TICKETS_MAX];
    size_t n_tickets;
    uint64_t iat, exp; /* unix seconds */
    struct mk_id salt; /* tells these tickets from those of another grant */
    struct mk_bytes note;
};

struct mk_registrar {
    /** Fills *ret, which is all zero, from arena. An error goes to the applicant with its text. The
     * issuer's ACL and the signer's policy do not apply, except for `deny`. */
    int (*decide)(struct mk_registrar *r, struct mk_grant *ret, const struct mk_peer *applicant,
                  struct mk_bytes application, struct mk_arena *arena, struct mk_fault *reterr);
};
/** r is borrowed until the signer closes. MK_EINVALID: the issuer has several signers. */
int mk_issuer_signer_delegate(struct mk_issuer_signer *s, struct mk_registrar *r,
                              struct mk_fault *reterr);
/** Of a signer with a registrar: revokes all unexpired tickets of these peers, at once on this
 * node. After an error it has still revoked what it could. MK_ELIMIT: the list is full; errors of
 * the disk: its records cannot be read, or the list cannot be stored. */
int mk_issuer_signer_revoke(struct mk_issuer_signer *s, const struct mk_peer *bearers, size_t n,
                            struct mk_fault *reterr);
/** The same, and it also lists the peers themselves. That revokes all their tickets, whatever the
 * signer's records and clock say, until mk_issuer_signer_unbar(). Name all barred peers each time:
 * a stored list that is damaged is rebuilt from them. */
int mk_issuer_signer_bar(struct mk_issuer_signer *s, const struct mk_peer *bearers, size_t n,
                         struct mk_fault *reterr);
/** Takes a peer off the list, so that new tickets admit it. Its revoked tickets stay there. */
int mk_issuer_signer_unbar(struct mk_issuer_signer *s, const struct mk_peer *bearer,
                           struct mk_fault *reterr);
/** Does the newest list that this network has of that issuer bar the peer? */
bool mk_issuer_has_barred(struct mk_network *n, const struct mk_id *root,
                          const struct mk_peer *bearer);
/** Appends a struct mk_issued for each unexpired ticket on record, as far as that is readable. */
int mk_issuer_signer_records(struct mk_issuer_signer *s, struct mk_buf *out,
                             struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_REGISTRAR_H */
