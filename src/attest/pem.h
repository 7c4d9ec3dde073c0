/* pem.h - the blocks of a PEM text (RFC 7468): strictly in a quote, laxly in a file. */
#ifndef ATTEST_PEM_H
#define ATTEST_PEM_H

#include <mosaik/bytes.h>
#include <mosaik/error.h>

enum pem_kind { PEM_CERTIFICATE, PEM_CRL };

struct pem_block {
    enum pem_kind kind;
    struct mk_bytes der; /* lent from the buffer it was decoded into */
};

/** Does text hold a block? */
bool mk_pem_is(struct mk_bytes text);
/** Decodes the blocks of text, at most max, in order; their bytes go into `into`, which must
 * be empty and stay. Lines of base64 of any length, ended by LF or CRLF; between the blocks
 * and behind them nothing but ends of lines and zeros. MK_EMALFORMED, MK_ELIMIT. */
[[nodiscard]] int mk_pem_read(struct pem_block *ret, size_t max, size_t *ret_n,
                              struct mk_bytes text, struct mk_buf *into, struct mk_fault *reterr);
/** The same for an operator's file: text around the blocks and white space in them are ignored, and
 * it may be percent-encoded, as in the headers of Intel's service. */
[[nodiscard]] int mk_pem_read_lax(struct pem_block *ret, size_t max, size_t *ret_n,
                                  struct mk_bytes text, struct mk_buf *into,
                                  struct mk_fault *reterr);

#endif /* ATTEST_PEM_H */
