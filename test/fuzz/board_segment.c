/* board_segment.c - a segment of the board's archive, as a host serves or offers it. */
#include "targets.h"

#include "board/archive.h"

/* A segment that is accepted has one encoding, and each record's result lies within it. */
bool fuzz_segment(const uint8_t *p, size_t n)
{
    struct mk_reader rest = {p, n};
    struct mk_buf again = {0};
    struct mk_arena a = {0};
    struct mk_bytes record;
    bool valid = n > 0;

    while (valid && board_segment_next(&rest, &record)) {
        struct board_archived r;
        struct mk_bytes result;

        FUZZ_CHECK(record.n == 0 || (record.p > p && record.p + record.n <= p + n));
        valid = board_archived_decode(&r, record, &a, NULL) == 0;
        if (!valid)
            break;
        result = board_archived_result(&r);
        FUZZ_CHECK(result.n == 0 ||
                   (result.p > record.p && result.p + result.n <= record.p + record.n));
        board_segment_put(&again, &r);
    }
    valid &= !rest.failed;
    FUZZ_CHECK(!valid || mk_bytes_eq(mk_buf_bytes(&again), MK_BYTES(p, n)));
    mk_buf_done(&again);
    mk_arena_done(&a);
    return valid;
}

void fuzz_make_segment(struct fuzz_random *r, struct mk_buf *out)
{
    static const struct mk_peer author = {{1}};
    const struct board_record timeline[] = {
        {.text = MK_BYTES("note", 4)},
        {.kind = {board_kind_Result}, .text = MK_BYTES("result", 6)}};

    for (uint64_t left = 1 + fuzz_below(r, 3); left > 0; left--) {
        const struct mk_id id = {{(uint8_t)fuzz_u64(r)}};
        const bool done = fuzz_below(r, 2) == 0;
        const uint32_t records = (uint32_t)fuzz_below(r, MK_COUNT(timeline) + 1);

        board_segment_put(
            out, &(struct board_archived){
                     {id, BOARD_NAME_BYTES, .author = author,
                      .stage = {done ? board_stage_Done : board_stage_Cancelled},
                      .worker = {done, author}, .result = {done}},
                     {.author = author, .state = {done ? board_state_Done : board_state_Parked}},
                     {id, .records = records, .result = done ? records : 0},
                     .text = {true, MK_BYTES("work", 4)},
                     .timeline = {timeline, records}});
    }
}
