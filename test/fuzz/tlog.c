/* tlog.c - the texts of transparency logs: proofs with their checkpoints, keys, paths, anchors. */
#include "targets.h"

#include "chronicle/anchor.h"

static const struct mk_peer cosigner;
static const struct tlog_key key = {
    MK_STR_INIT("log"), TLOG_COSIGNATURE, {cosigner.b, sizeof cosigner}};

static bool tlog_takes_proof(struct mk_str text, struct mk_arena *a)
{
    struct tlog_checkpoint checkpoint;
    struct mk_buf again = {0};
    struct tlog_proof proof;
    struct tlog_note note;

    if (tlog_proof_parse(&proof, text, a, NULL) != 0 ||
        tlog_note_parse(&note, proof.checkpoint, NULL) != 0 ||
        tlog_checkpoint_parse(&checkpoint, note.text, NULL) != 0)
        return false;
    tlog_proof_put(&again, &proof);
    FUZZ_CHECK(mk_bytes_eq(mk_buf_bytes(&again), MK_BYTES(text.p, text.n)));
    FUZZ_CHECK(tlog_note_verify(&note, &key) != 0);
    FUZZ_CHECK(!tlog_includes(&(struct tlog_subtree){0, checkpoint.size, {{1}}}, proof.index,
                              &(struct mk_b32){{2}}, &proof.path));
    mk_buf_done(&again);
    return true;
}

bool fuzz_tlog(const uint8_t *p, size_t n)
{
    struct mk_str text = {(const char *)p, n};
    struct mk_buf anchors = {0};
    struct mk_arena a = {0};
    struct tlog_key parsed;
    struct tlog_tile tile;
    bool taken = tlog_takes_proof(text, &a) || tlog_key_parse(&parsed, text, &a, NULL) == 0 ||
                 tlog_tile_parse(&tile, text) == 0 ||
                 chronicle_anchors_parse(&anchors, "anchors", MK_BYTES(p, n), NULL) == 0;

    mk_buf_done(&anchors);
    mk_arena_done(&a);
    return taken;
}

void fuzz_make_tlog(struct fuzz_random *r, struct mk_buf *out)
{
    uint64_t number = fuzz_odd_number(r), which = fuzz_below(r, 6);
    char path[TLOG_TILE_PATH_MAX];

    if (which == 0) {
        tlog_key_put(out, &key);
    } else if (which == 1) {
        struct tlog_tile tile = {(int)fuzz_below(r, TLOG_LEVELS) - 1, number,
                                 1 + number % TLOG_WIDTH};

        mk_buf_put_str(out, tlog_tile_path(tile, path));
    } else if (which == 2) {
        chronicle_anchor_put(out, &(struct coa_continuation){.size = number});
    } else {
        tlog_proof_put(
            out, &(struct tlog_proof){MK_BYTES("extra", number % 5), number, {.n = number % 7}});
        tlog_checkpoint_put(out, &(struct tlog_checkpoint){key.name, fuzz_odd_number(r)});
        mk_buf_put_u8(out, '\n');
        tlog_cosignature_put(out, &key, number, &(struct mk_signature){{0}});
    }
}
