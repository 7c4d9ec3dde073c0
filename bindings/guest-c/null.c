/* null.c - detects writes through a null pointer.
 *
 * Address 0 is ordinary memory in WebAssembly. The module checks it itself, so that hosts of every
 * release reach the same result. The area lies below the stack (build/c.c). */
#include "guest.h"

#include <string.h>

#define NULL_BYTES 512u /* 4 KiB would add 3 % to a short command */
#define NULL_BYTE 0xf5u /* in no UTF-8 text; a pointer made of it is out of bounds */
#define NULL_WORD (UINT64_MAX / 0xff * NULL_BYTE)

static uint64_t *volatile null_area; /* the compiler must not know its value */

void coa_guest_mark_null(void)
{
    memset(null_area, NULL_BYTE, NULL_BYTES);
}

void coa_guest_check_null(void)
{
    const uint64_t *v = null_area;
    uint64_t changed = 0;

    for (size_t i = 0; i < NULL_BYTES / sizeof *v; i += 4)
        changed |= ((v[i] ^ NULL_WORD) | (v[i + 1] ^ NULL_WORD)) |
                   ((v[i + 2] ^ NULL_WORD) | (v[i + 3] ^ NULL_WORD));
    if (changed != 0)
        coa_guest_abort("it wrote through a null pointer, or overflowed its stack");
}
