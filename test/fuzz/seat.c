/* seat.c - a lattice's seat file: what is accepted is written and read back as the same seat. */
#include "targets.h"

#include "lattice/lattice.h"

#include <string.h>

bool fuzz_seat(const uint8_t *p, size_t n)
{
    struct lattice_seat seat, again;
    struct mk_buf text = {0};

    if (lattice_seat_parse(&seat, MK_BYTES(p, n), "offer", NULL) != 0)
        return false;
    lattice_seat_format(&text, &seat, "offer");
    FUZZ_CHECK(lattice_seat_parse(&again, mk_buf_bytes(&text), "offer", NULL) == 0);
    FUZZ_CHECK(memcmp(&seat, &again, sizeof seat) == 0);
    mk_buf_done(&text);
    return true;
}

void fuzz_make_seat(struct fuzz_random *r, struct mk_buf *out)
{
    struct lattice_seat seat = {1 + (unsigned)(fuzz_u64(r) % MK_ROSTER_MAX)};

    for (size_t i = 0; i < sizeof seat.secret; i++)
        seat.secret[i] = (uint8_t)fuzz_u64(r);
    lattice_seat_format(out, &seat, "offer");
}
