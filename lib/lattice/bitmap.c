/* bitmap.c - the bitmaps of lattice.h. */
#include "lattice/lattice.h"

bool lattice_bit(struct mk_bytes bitmap, size_t i)
{
    return i / 8 < bitmap.n && (bitmap.p[i / 8] >> (i % 8) & 1) != 0;
}

void lattice_bit_set(uint8_t *bitmap, size_t i)
{
    bitmap[i / 8] |= (uint8_t)(1u << (i % 8));
}

size_t lattice_bit_count(struct mk_bytes bitmap)
{
    size_t n = 0;

    for (size_t i = 0; i < bitmap.n; i++)
        n += (size_t)__builtin_popcount(bitmap.p[i]);
    return n;
}

bool lattice_bitmap_fits(struct mk_bytes bitmap, size_t bits)
{
    return bitmap.n == LATTICE_BITMAP_LEN(bits) &&
           (bits % 8 == 0 || bitmap.p[bits / 8] >> (bits % 8) == 0);
}
