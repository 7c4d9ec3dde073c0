/* fields.h - little-endian fields at offsets that an untrusted file states. */
#ifndef ORGANISMS_IMAGE_FIELDS_H
#define ORGANISMS_IMAGE_FIELDS_H

#include <mosaik/bytes.h>

/** Do n bytes at that offset lie within the file? */
static inline bool fields_fit(struct mk_bytes file, uint64_t at, uint64_t n)
{
    return at <= file.n && n <= file.n - at;
}

/** The number of `width` bytes at that offset; 0 if it lies outside of the file. */
static inline uint64_t fields_get(struct mk_bytes file, uint64_t at, unsigned width)
{
    uint64_t v = 0;

    if (!fields_fit(file, at, width))
        return 0;
    while (width-- > 0)
        v = v << 8 | file.p[at + width];
    return v;
}

static inline void fields_set(uint8_t *p, unsigned width, uint64_t v)
{
    for (unsigned i = 0; i < width; i++)
        p[i] = (uint8_t)(v >> 8 * i);
}

#endif
