/* letters.c - the time to try a stall's reply key on a full broadcast. */
#include "measure.h"

#include "compute/access.h"

#include <mosaik/crypto.h>

#include <stdio.h>

#define LETTERS 60u
#define RUNS 21u

int main(void)
{
    const struct mk_id secret = {{1}};
    struct compute_letter letter = {0};
    struct mk_arena arena = {0};
    struct mk_buf items = {0};
    struct mk_id reply;
    double ms[RUNS];

    mk_x25519(reply.b, secret.b, NULL);
    for (uint8_t i = 0; i < LETTERS; i++)
        compute_letter_seal(&items, &letter, reply.b, (const uint8_t[32]){0, i});
    for (unsigned run = 0; run < RUNS; run++) {
        const double began = measure_us();

        for (size_t at = 0; at < items.n; at += COMPUTE_ITEM_SIZE)
            if (compute_letter_open_with(&letter, MK_BYTES(items.p + at, COMPUTE_ITEM_SIZE),
                                         secret.b, reply.b, &arena) != 0)
                measure_fail("opening a letter");
        ms[run] = (measure_us() - began) / 1000;
    }
    printf("ms=%f\n", measure_percentile(ms, RUNS, 0.5));
    mk_arena_done(&arena);
    mk_buf_done(&items);
    return 0;
}
