/* board.c - sequences of board commands that refer to each other's tasks, with its invariants. */
#include "targets.h"

#include "board/test/board_workload.h"

#define CHOICES_MAX 2048u

bool fuzz_board_work(const uint8_t *p, size_t n)
{
    unsigned accepted[BOARD_COMMANDS] = {0};

    board_run_workload(MK_BYTES(p, mk_min(n, CHOICES_MAX)), accepted);
    return true;
}

void fuzz_make_board_work(struct fuzz_random *r, struct mk_buf *out)
{
    while (out->n < CHOICES_MAX / 2)
        mk_buf_put_u8(out, (uint8_t)fuzz_u64(r));
}
