/* nonces.h - which author has used which nonce, in bounded memory.
 *
 * Entries are remembered in generations of `span`, and the oldest generation is forgotten when a
 * ninth begins. The operator's entries are never forgotten. Of other authors a filter remembers
 * that something was, so that the machine can keep a stranger from replaying it. */
#ifndef CHRONICLE_NONCES_H
#define CHRONICLE_NONCES_H

#include "chronicle/chronicle.h"

#define CHRONICLE_NOWHERE UINT64_MAX
#define CHRONICLE_GENERATIONS 8u
/* Seven generations are more entries than fit into CHRONICLE_LOG_MAX, which is as far as the
 * verifiers of the first release read. They take any repeated nonce for a forgery. */
#define CHRONICLE_NONCE_SPAN (1u << 19)

struct chronicle_nonces {
    uint32_t span; /* a multiple of 8 */
    struct mk_opt_peer operator_;
    uint64_t size; /* entries that were added */
    /* private */
    struct mk_buf generations[CHRONICLE_GENERATIONS];
    struct mk_buf kept, kept_indexes; /* the operator's, from forgotten generations */
    struct mk_buf forgotten;          /* a bit for each of `span` classes of authors */
};

/** H(author || u64le nonce). */
struct mk_id chronicle_nonce_hash(const struct mk_peer *author, uint64_t nonce);

/** Forgets all entries; span and operator stay. */
void chronicle_nonces_done(struct chronicle_nonces *n);
/** Adds the entry with the next index. */
void chronicle_nonces_add(struct chronicle_nonces *n, const struct chronicle_entry *e);
/** The index of the first remembered entry with e's author and nonce, or CHRONICLE_NOWHERE. */
uint64_t chronicle_nonces_find(const struct chronicle_nonces *n, const struct chronicle_entry *e);
/** The index of the oldest entry from which on all are remembered. */
uint64_t chronicle_nonces_first(const struct chronicle_nonces *n);
/** False: every entry of this author is remembered. */
bool chronicle_nonces_may_lack(const struct chronicle_nonces *n, const struct mk_peer *author);

/** As bytes, and back into an empty one of the same span; in->failed if they are malformed. */
void chronicle_nonces_put(struct mk_buf *out, const struct chronicle_nonces *n);
void chronicle_nonces_read(struct chronicle_nonces *n, struct mk_reader *in);
/** Copies the next n bytes, unless the reader fails. */
void chronicle_read_exactly(struct mk_reader *in, void *ret, size_t n);

#endif /* CHRONICLE_NONCES_H */
