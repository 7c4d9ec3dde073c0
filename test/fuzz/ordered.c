/* ordered.c - sort keys, and the verifier of range proofs: whatever it accepts is the true page. */
#include "targets.h"

#include "../unit/test_ordered.h"

#include <mosaik/values.h>

#define ORDERED_QUESTION_TABLE(F, S) \
    F(S, mk_range, range)            \
    F(S, mk_range_proof, proof)
MK_STRUCT_DECLARE(ordered_question, ORDERED_QUESTION_TABLE)
MK_STRUCT_DEFINE(ordered_question, "Question", ORDERED_QUESTION_TABLE)

static struct bed *ordered_bed(void)
{
    static struct bed bed;

    if (bed.n == 0)
        bed_open(&bed, 1, 60);
    return &bed;
}

bool fuzz_range_proof(const uint8_t *p, size_t n)
{
    struct bed *b = ordered_bed();
    const struct mk_id root = mk_trie_root(&b->map);
    struct mk_arena arena = {0};
    const struct ordered_question *q = mk_decode_in(&arena, &ordered_question_type, MK_BYTES(p, n));
    bool more = false;
    const bool accepted = q != NULL && mk_range_proof_check(&more, &root, &mk_blob_type, &q->range,
                                                            &q->proof, NULL) == 0;

    FUZZ_CHECK(!accepted || bed_is_page(b, &q->range, &q->proof.entries, more));
    mk_arena_done(&arena);
    return accepted;
}

void fuzz_make_range_proof(struct fuzz_random *r, struct mk_buf *out)
{
    struct bed *b = ordered_bed();
    struct mk_arena arena = {0};
    struct ordered_question q;

    b->random = fuzz_below(r, UINT32_MAX);
    q.range = bed_random_range(b, &arena);
    mk_trie_range_prove(&b->map, &q.proof, &q.range, &arena);
    mk_encode(out, &ordered_question_type, &q);
    mk_arena_done(&arena);
}

/* A key has a sort key if it decodes and is short enough, and never otherwise. */
bool fuzz_sort_key(const uint8_t *p, size_t n)
{
    const struct mk_str layout = MK_STR("K{a:str,b:?i64,c:*u16,d:bytes,e:bool,f:f32}");
    const struct mk_type *t = NULL;
    struct mk_arena arena = {0};
    struct mk_sort_key k;
    int rv = mk_type_of_layout(NULL, &t, layout, &arena, NULL);

    FUZZ_CHECK(rv == 0);
    mk_sort_key_prefix(&k, t, MK_BYTES(p, n), n % 2 == 0, NULL);
    rv = mk_sort_key_of(&k, t, MK_BYTES(p, n), NULL);
    FUZZ_CHECK(rv == MK_ELIMIT || (rv == 0) == (mk_decode_in(&arena, t, MK_BYTES(p, n)) != NULL));
    mk_arena_done(&arena);
    return rv == 0;
}

void fuzz_make_sort_key(struct fuzz_random *r, struct mk_buf *out)
{
    mk_buf_put(out, "\002ab\001", 4);
    mk_put_varint(out, fuzz_below(r, UINT32_MAX));
    mk_buf_put_u8(out, 1);
    mk_put_varint(out, fuzz_below(r, UINT16_MAX));
    mk_buf_put(out, "\002\000\377\001abcd", 8);
}
