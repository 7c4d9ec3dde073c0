/* book.h - the part of the issuer book (mosaik/issuers.h) that only the library uses. */
#ifndef TICKETS_BOOK_H
#define TICKETS_BOOK_H

#include <internal/admission.h>

/** What gates consult before the tickets of that root, or NULL. view may be NULL. */
struct mk_admitter *mk_issuers_admitter(struct mk_issuers *view, const struct mk_id *root);

/** The entry of a revocation list that revokes every ticket of that bearer. */
struct mk_b16 mk_revocation_of_bearer(const struct mk_peer *bearer);
/** 0, or MK_EREFUSED: the ticket is revoked, or that cannot be ruled out. */
[[nodiscard]] int mk_issuers_check_revoked(struct mk_issuers *view, const struct mk_claims *c,
                                           uint64_t now_ms, struct mk_fault *reterr);

/** cb is called when a root gets its first roster, before any of its tickets can be verified. */
void mk_issuer_book_watch(struct mk_issuer_book *b, void (*cb)(void *arg, const struct mk_id *root),
                          void *arg);
/** For a stored list of a known root that the book did not accept; empty if it was unreadable. An
 * intact list of an earlier roster or trust stays in force. Otherwise the root counts as damaged,
 * and all its tickets are refused until a list is accepted. */
void mk_issuer_book_salvage(struct mk_issuer_book *b, const struct mk_id *root,
                            struct mk_bytes stored);
bool mk_issuer_book_is_damaged(const struct mk_issuer_book *b, const struct mk_id *root);

#endif
