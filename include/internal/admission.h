/* admission.h - admitting by a member list in place of tickets. It is not installed. */
#ifndef INTERNAL_ADMISSION_H
#define INTERNAL_ADMISSION_H

#include <mosaik/issuers.h>
#include <mosaik/registrar.h>

enum mk_admission_answer {
    MK_ADMISSION_BY_TICKET, /* the peer's tickets decide, as without a list */
    MK_ADMISSION_GRANTED,
    MK_ADMISSION_DENIED,
    MK_ADMISSION_LATER, /* the peer should ask again */
};

/** A list in a log. Gates consult a society's first for every clause that recognises the issuer
 * `root`, and a member's own for the clause Listed. */
struct mk_admitter {
    struct mk_id root;
    /** It may lower *io_until_ms, and gives a reason for DENIED and LATER. */
    enum mk_admission_answer (*ask)(struct mk_admitter *x, uint64_t *io_until_ms,
                                    const struct mk_id *stable_id, const struct mk_bearer *bearer,
                                    enum mk_scope scope, struct mk_fault *reterr);
};
/** x is borrowed until this is called with NULL. */
void mk_issuer_book_admit_by(struct mk_issuer_book *b, struct mk_admitter *x);

/** Takes applications for that root on a node that is not its signer. r must grant only notes.
 * Close it with mk_issuer_signer_close(). */
struct mk_issuer_signer *mk_registrar_serve(struct mk_network *n, const struct mk_id *root,
                                            struct mk_registrar *r);
/** As mk_issuer_apply(), to one peer that need not be a signer. x->cb always follows. */
void mk_issuer_apply_at(struct mk_network *n, struct mk_application *x, const struct mk_id *root,
                        const struct mk_peer *peer, struct mk_bytes application,
                        uint32_t timeout_ms);
/** The claims of a grant's i-th ticket, as they are signed; lent from a. */
struct mk_bytes mk_grant_claims(const struct mk_grant *g, size_t i, const struct mk_id *root,
                                const struct mk_peer *bearer, struct mk_arena *a);
/** Verifies a share of mk_ticket_sign(). */
[[nodiscard]] bool mk_ticket_share_is_valid(const struct mk_peer_signature *share,
                                            const struct mk_id *root, uint64_t epoch,
                                            struct mk_bytes claims);

#endif
