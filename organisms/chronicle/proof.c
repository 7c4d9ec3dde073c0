/* proof.c - the .tlog-proof of one entry. Its `extra` has the entry and the changes of the roster,
 * so the coalition file is all that a judge needs. */
#include "chronicle/copy.h"

#include <inttypes.h>

#define CHRONICLE_EXTRA_TABLE(F, S) \
    F(S, mk_blob, entry)            \
    F(S, mk_proof_chain, changes)
MK_STRUCT_DECLARE(chronicle_extra, CHRONICLE_EXTRA_TABLE)
MK_STRUCT_DEFINE(chronicle_extra, "ChronicleProofExtra", CHRONICLE_EXTRA_TABLE)

/** Of each level a proof needs at most one full tile and the partial one. */
struct proof_tiles {
    struct tlog_tiles tiles;
    const struct chronicle_source *source;
    struct mk_fault *reterr;
    int status;
    struct mk_buf full[TLOG_LEVELS], partial[TLOG_LEVELS];
};

static const struct mk_b32 *proof_read_tile(struct tlog_tiles *tiles, struct tlog_tile tile)
{
    struct proof_tiles *p = mk_container_of(tiles, struct proof_tiles, tiles);
    struct mk_buf *kept = tile.width == TLOG_WIDTH ? &p->full[tile.level] : &p->partial[tile.level];
    char path[TLOG_TILE_PATH_MAX];

    if (kept->n == 0)
        p->status = chronicle_tile_read(p->source, kept, tile, p->reterr);
    if (p->status == 0 && kept->n != tile.width * sizeof(struct mk_b32))
        p->status = mk_fault(p->reterr, MK_EMALFORMED, "%s: %s has the wrong length",
                             p->source->name, tlog_tile_path(tile, path));
    return p->status == 0 ? (const struct mk_b32 *)kept->p : NULL;
}

int chronicle_path_read(const struct chronicle_source *s, struct tlog_path *ret, uint64_t index,
                        uint64_t size, struct mk_fault *reterr)
{
    struct proof_tiles p = {{proof_read_tile}, s, reterr};

    tlog_prove(&p.tiles, ret, index, size);
    for (int level = 0; level < TLOG_LEVELS; level++) {
        mk_buf_done(&p.full[level]);
        mk_buf_done(&p.partial[level]);
    }
    return p.status;
}

static int proof_put(struct mk_buf *out, const struct chronicle_source *s,
                     const struct chronicle_head *h, uint64_t index, struct mk_fault *reterr)
{
    struct tlog_proof proof = {.index = index, .checkpoint = h->note};
    struct chronicle_extra extra = {.changes = h->manifest.changes};
    struct mk_buf bundle = {0}, encoded = {0};
    int rv = chronicle_tile_read(
        s, &bundle, tlog_tile_of(TLOG_ENTRIES, index / TLOG_WIDTH, h->checkpoint.size), reterr);
    struct mk_reader entries = {bundle.p, bundle.n, false};

    if (rv == 0)
        rv = chronicle_path_read(s, &proof.path, index, h->checkpoint.size, reterr);
    if (rv == 0) {
        for (unsigned i = 0; i <= index % TLOG_WIDTH; i++)
            extra.entry = tlog_bundle_next(&entries);
        mk_encode(&encoded, &chronicle_extra_type, &extra);
        proof.extra = mk_buf_bytes(&encoded);
        tlog_proof_put(out, &proof);
    }
    mk_buf_done(&bundle);
    mk_buf_done(&encoded);
    return rv;
}

static uint64_t proof_first_seq(const struct chronicle_trust *t)
{
    return t->content.continues.some ? t->content.continues.v.size + 1 : 1;
}

int chronicle_prove(const struct chronicle_trust *t, const struct chronicle_source *s,
                    struct mk_buf *out, uint64_t seq, struct mk_fault *reterr)
{
    uint64_t first = proof_first_seq(t);
    struct chronicle_proven proven;
    struct chronicle_head h;
    struct mk_arena a = {0};
    size_t start = out->n;
    int rv = chronicle_head_read(s, &h, &a, reterr);

    if (rv == 0 && (seq < first || seq - first >= h.checkpoint.size))
        rv = mk_fault(reterr, MK_ENOTFOUND,
                      "no entry %" PRIu64 ": %s has %" PRIu64 " entries from seq %" PRIu64 " on",
                      seq, s->name, h.checkpoint.size, first);
    if (rv == 0)
        rv = proof_put(out, s, &h, seq - first, reterr);
    if (rv == 0)
        rv =
            chronicle_proof_check(t, &proven, MK_BYTES(out->p + start, out->n - start), &a, reterr);
    if (rv != 0)
        out->n = start;
    mk_arena_done(&a);
    return rv;
}

int chronicle_proof_check(const struct chronicle_trust *t, struct chronicle_proven *ret,
                          struct mk_bytes file, struct mk_arena *a, struct mk_fault *reterr)
{
    struct chronicle_extra extra;
    struct chronicle_entry entry;
    struct tlog_checkpoint c;
    struct tlog_proof p;
    struct mk_b32 leaf;
    int rv;

    if (tlog_proof_parse(&p, tlog_text_clean(file, a), a, reterr) != 0 ||
        tlog_checkpoint_parse(&c, p.checkpoint, reterr) != 0)
        return MK_EMALFORMED;
    if (mk_decode(&extra, &chronicle_extra_type, p.extra, a, NULL) != 0 ||
        mk_decode(&entry, &chronicle_entry_type, extra.entry, a, NULL) != 0)
        return mk_fault(reterr, MK_EMALFORMED, "the proof's `extra` holds no Chronicle entry");
    leaf = tlog_leaf_hash(extra.entry);
    rv = chronicle_checkpoint_check(p.checkpoint, &t->first, &t->committee, extra.changes, reterr);
    if (rv == 0 &&
        (entry.seq != proof_first_seq(t) + p.index ||
         !tlog_includes(&(struct tlog_subtree){0, c.size, c.root}, p.index, &leaf, &p.path)))
        rv = mk_fault(reterr, MK_ESIGNATURE, "the proof does not put this entry in the checkpoint");
    if (rv == 0)
        rv = chronicle_entry_check(&entry, &t->module, reterr);
    if (rv == 0)
        *ret = (struct chronicle_proven){entry, c.size, c.root};
    return rv;
}
