/* checked.h - arithmetic on numbers that come from outside.
 *
 * In the WebAssembly clients size_t has 32 bits, so a 64-bit length must be checked before it
 * becomes one. This needs C23, as cleanup.h does. */
#ifndef INTERNAL_CHECKED_H
#define INTERNAL_CHECKED_H

#include <internal/assert.h>
#include <mosaik/datum.h>

#include <stdckdint.h>

/** a * b, or UINT64_MAX if that overflows. */
static inline uint64_t mk_mul_sat(uint64_t a, uint64_t b)
{
    uint64_t product;

    return ckd_mul(&product, a, b) ? UINT64_MAX : product;
}

/** The bytes of a header and n items, for an allocation. Like one that fails, an overflow ends the
 * process, so a stranger's n still needs a limit. */
static inline size_t mk_size_for(size_t header, uint64_t n, size_t item)
{
    size_t size;
    const bool overflows = ckd_mul(&size, n, item) || ckd_add(&size, size, header);

    MK_ASSERT(!overflows);
    return size;
}

/** mk_read_bytes() for a length that the input has stated. */
static inline struct mk_bytes mk_read_stated(struct mk_reader *r, uint64_t n)
{
    r->failed |= n > r->n;
    return mk_read_bytes(r, r->failed ? 0 : (size_t)n);
}

#endif
