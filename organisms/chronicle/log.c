/* log.c - a segment, as bundles of 256 entries.
 *
 * The newest bundles are in memory. Of each full one the log keeps the Merkle root and the digest,
 * so a bundle that was dropped can be read back from anywhere and is checked when it comes. */
#include "chronicle/log.h"

#include <internal/assert.h>

#include <inttypes.h>
#include <string.h>

struct chronicle_bundle {
    uint64_t number;
    unsigned n;
    bool notices;
    struct mk_block *block;           /* a snapshot shares it once the bundle is full */
    uint32_t ends[TLOG_WIDTH];        /* of each entry in the block */
    struct mk_id digests[TLOG_WIDTH]; /* after each entry */
    struct mk_b32 leaves[TLOG_WIDTH];
};

/** What stays of a full bundle besides its root. */
struct log_summary {
    struct mk_id digest;
    bool notices;
};

/* --- bundles ---------------------------------------------------------------------------------- */

static const struct log_summary *log_summary(const struct chronicle_log *l, uint64_t number)
{
    return (const struct log_summary *)l->summaries.p + number;
}

const struct mk_b32 *chronicle_log_bundle_root(const struct chronicle_log *l, uint64_t number)
{
    return (const struct mk_b32 *)l->roots.levels[0].p + number;
}

static const struct mk_id *log_digest_before(const struct chronicle_log *l, uint64_t number)
{
    return number > 0 ? &log_summary(l, number - 1)->digest : &l->before.digest;
}

static struct chronicle_bundle *log_resident(const struct chronicle_log *l, uint64_t number)
{
    return ((struct chronicle_bundle **)l->bundles.p)[number - l->dropped];
}

static struct chronicle_bundle *log_bundle_new(uint64_t number)
{
    struct chronicle_bundle *b = mk_alloc(sizeof *b);

    b->number = number;
    b->block = mk_block_new();
    return b;
}

static void log_bundle_free(struct chronicle_bundle *b)
{
    if (b != NULL)
        mk_block_release(b->block);
    mk_free(b);
}

/** Hashes the next entry of a bundle, which ends at `end` of its bytes. */
static void log_bundle_note(const struct chronicle_log *l, struct chronicle_bundle *b,
                            struct mk_bytes entry, size_t end)
{
    struct mk_hasher h;

    mk_hasher_init(&h);
    mk_hasher_put(&h, b->n > 0 ? &b->digests[b->n - 1] : log_digest_before(l, b->number),
                  sizeof(struct mk_id));
    mk_hasher_put(&h, entry.p, entry.n);
    b->digests[b->n] = mk_hasher_end(&h);
    b->leaves[b->n] = tlog_leaf_hash(entry);
    b->ends[b->n++] = (uint32_t)end;
}

/** Notes the entries of `bytes` in an empty bundle. Are they those that the log had there? */
static bool log_bundle_fill(const struct chronicle_log *l, struct chronicle_bundle *b,
                            struct mk_bytes bytes)
{
    struct mk_reader r = {bytes.p, bytes.n, false};
    struct mk_b32 root;

    while (r.n > 0 && b->n < TLOG_WIDTH) {
        struct mk_bytes entry = tlog_bundle_next(&r);

        if (r.failed)
            return false;
        log_bundle_note(l, b, entry, bytes.n - r.n);
    }
    root = tlog_perfect_hash(b->leaves, TLOG_WIDTH);
    return r.n == 0 && b->n == TLOG_WIDTH &&
           tlog_hash_eq(&root, chronicle_log_bundle_root(l, b->number));
}

bool chronicle_log_is_bundle(const struct chronicle_log *l, uint64_t number, struct mk_bytes bytes)
{
    struct chronicle_bundle *b = log_bundle_new(number);
    bool is = log_bundle_fill(l, b, bytes);

    log_bundle_free(b);
    return is;
}

/* --- reading dropped bundles back ------------------------------------------------------------- */

static struct chronicle_bundle *log_read_back(const struct chronicle_log *l, uint64_t number)
{
    struct chronicle_pager *p = l->pager;
    struct chronicle_bundle *b = log_bundle_new(number);
    struct mk_fault why;
    int rv = p->read(p, &b->block->bytes, number, &why);

    if (rv == 0 && !log_bundle_fill(l, b, mk_buf_bytes(&b->block->bytes)))
        rv = mk_fault(&why, MK_ECORRUPT, "they are not those that the log had");
    if (rv == 0)
        return b;
    log_bundle_free(b);
    p->failed = number;
    p->status =
        mk_fault_from(&p->fault, rv, &why, "the entries from %" PRIu64 " on cannot be read: %s",
                      chronicle_log_seq(l, number * TLOG_WIDTH), why.text);
    return NULL;
}

/** NULL: it was dropped, and cannot be read back. */
static const struct chronicle_bundle *log_bundle(const struct chronicle_log *l, uint64_t number)
{
    struct chronicle_bundle **cache, *b;
    size_t at = 0;

    if (number >= l->dropped)
        return log_resident(l, number);
    if (l->pager == NULL)
        return NULL;
    cache = l->pager->cache;
    while (at + 1 < CHRONICLE_CACHED && cache[at] != NULL && cache[at]->number != number)
        at++;
    b = cache[at];
    if (b == NULL || b->number != number) {
        b = log_read_back(l, number);
        if (b == NULL)
            return NULL;
        log_bundle_free(cache[at]);
    }
    for (; at > 0; at--)
        cache[at] = cache[at - 1];
    return cache[0] = b;
}

int chronicle_log_load(const struct chronicle_log *l, uint64_t index, struct mk_fault *reterr)
{
    if (index >= l->size || log_bundle(l, index / TLOG_WIDTH) != NULL)
        return 0;
    if (l->pager == NULL)
        return mk_fault(reterr, MK_ENOTFOUND, "entry %" PRIu64 " is in a member's files only",
                        chronicle_log_seq(l, index));
    return mk_fault_from(reterr, l->pager->status, &l->pager->fault, "%s", l->pager->fault.text);
}

void chronicle_pager_done(struct chronicle_pager *p)
{
    for (size_t i = 0; i < CHRONICLE_CACHED; i++) {
        log_bundle_free(p->cache[i]);
        p->cache[i] = NULL;
    }
}

/* --- growing and dropping --------------------------------------------------------------------- */

struct chronicle_log chronicle_log_new(const struct mk_id *module,
                                       const struct coa_opt_continuation *continues)
{
    struct chronicle_log l = {.module = *module, .nonces.span = CHRONICLE_NONCE_SPAN};

    if (continues->some)
        l.before = continues->v;
    return l;
}

void chronicle_log_done(struct chronicle_log *l)
{
    for (uint64_t number = l->dropped; number * TLOG_WIDTH < l->size; number++)
        log_bundle_free(log_resident(l, number));
    if (l->pager != NULL)
        chronicle_pager_done(l->pager);
    chronicle_nonces_done(&l->nonces);
    tlog_tree_done(&l->roots);
    mk_buf_done(&l->bundles);
    mk_buf_done(&l->summaries);
    l->size = l->dropped = l->bytes = l->resident_bytes = 0;
}

static void log_summarise(struct chronicle_log *l, struct mk_b32 root, struct log_summary summary)
{
    tlog_tree_append(&l->roots, root);
    mk_buf_put(&l->summaries, &summary, sizeof summary);
}

int chronicle_log_append(struct chronicle_log *l, struct mk_bytes entry)
{
    struct chronicle_bundle *b;
    struct chronicle_entry e;
    struct mk_buf *bytes;
    size_t start;

    if (mk_decode(&e, &chronicle_entry_type, entry, NULL, NULL) != 0)
        return MK_EMALFORMED;
    if (l->size % TLOG_WIDTH == 0) {
        b = log_bundle_new(l->size / TLOG_WIDTH);
        /* Neighbouring bundles tend to be alike, and growing one copies it. */
        if (b->number > l->dropped)
            mk_buf_reserve(&b->block->bytes, log_resident(l, b->number - 1)->block->bytes.n);
        mk_buf_put(&l->bundles, &b, sizeof(struct chronicle_bundle *));
    }
    b = log_resident(l, l->size / TLOG_WIDTH);
    bytes = &b->block->bytes;
    start = bytes->n;
    tlog_bundle_put(bytes, entry);
    log_bundle_note(l, b, entry, bytes->n);
    b->notices |= e.kind.tag <= chronicle_kind_Advisory;
    l->bytes += bytes->n - start;
    l->resident_bytes += bytes->n - start;
    if (l->nonces.size == l->size++) /* a snapshot brings the nonces before the entries */
        chronicle_nonces_add(&l->nonces, &e);
    if (b->n == TLOG_WIDTH) {
        bytes->p = mk_realloc(bytes->p, bytes->cap = bytes->n);
        log_summarise(l, tlog_perfect_hash(b->leaves, TLOG_WIDTH),
                      (struct log_summary){b->digests[TLOG_WIDTH - 1], b->notices});
    }
    return 0;
}

static int log_parse_entry(void *log, struct mk_reader *in, struct mk_fault *reterr)
{
    struct mk_bytes entry = tlog_bundle_next(in);

    (void)reterr;
    return in->failed ? MK_EMALFORMED : chronicle_log_append(log, entry);
}

int chronicle_log_append_from(struct chronicle_log *l, struct mk_source *in,
                              struct mk_fault *reterr)
{
    int rv = 0;

    while (in->left > 0 && rv == 0)
        rv = mk_source_parse(in, log_parse_entry, l, reterr);
    return rv;
}

int chronicle_log_append_all(struct chronicle_log *l, struct mk_bytes bundles)
{
    struct mk_source in = mk_source_of(bundles);

    return chronicle_log_append_from(l, &in, NULL);
}

bool chronicle_log_can_drop(const struct chronicle_log *l, uint64_t keep)
{
    return (l->dropped + 1) * TLOG_WIDTH < l->size &&
           l->resident_bytes - log_resident(l, l->dropped)->block->bytes.n >= keep;
}

void chronicle_log_drop(struct chronicle_log *l)
{
    struct chronicle_bundle *b = log_resident(l, l->dropped);

    l->dropped++;
    l->resident_bytes -= b->block->bytes.n;
    log_bundle_free(b);
    mk_buf_drop_front(&l->bundles, sizeof(struct chronicle_bundle *));
}

/* --- entries and hashes ----------------------------------------------------------------------- */

static struct mk_bytes log_range(const struct chronicle_log *l, uint64_t first, unsigned n)
{
    const struct chronicle_bundle *b = log_bundle(l, first / TLOG_WIDTH);
    size_t at = first % TLOG_WIDTH, start = b != NULL && at > 0 ? b->ends[at - 1] : 0;

    return b != NULL ? MK_BYTES(b->block->bytes.p + start, b->ends[at + n - 1] - start)
                     : MK_BYTES("", 0);
}

struct mk_bytes chronicle_log_bytes(const struct chronicle_log *l, uint64_t index)
{
    struct mk_bytes framed = log_range(l, index, 1);

    return framed.n > 0 ? tlog_bundle_next(&(struct mk_reader){framed.p, framed.n, false}) : framed;
}

struct chronicle_entry chronicle_log_entry(const struct chronicle_log *l, uint64_t index)
{
    struct chronicle_entry e = {0};

    MK_MUST(mk_decode(&e, &chronicle_entry_type, chronicle_log_bytes(l, index), NULL, NULL));
    return e;
}

uint64_t chronicle_log_seq(const struct chronicle_log *l, uint64_t index)
{
    return l->before.size + index + 1;
}

struct mk_id chronicle_log_previous(const struct chronicle_log *l, uint64_t index)
{
    return index > 0 ? mk_hash(chronicle_log_bytes(l, index - 1)) : MK_ZERO_ID;
}

uint64_t chronicle_log_find(const struct chronicle_log *l, const struct chronicle_entry *e)
{
    return chronicle_nonces_find(&l->nonces, e);
}

uint64_t chronicle_log_next_notice(const struct chronicle_log *l, uint64_t index)
{
    while (index / TLOG_WIDTH < l->roots.size && !log_summary(l, index / TLOG_WIDTH)->notices)
        index = (index / TLOG_WIDTH + 1) * TLOG_WIDTH;
    return index;
}

struct mk_bytes chronicle_log_tile(const struct chronicle_log *l, struct tlog_tile tile)
{
    const struct chronicle_bundle *b;

    if (tile.level == TLOG_ENTRIES)
        return log_range(l, tile.index * TLOG_WIDTH, tile.width);
    if (tile.level > 0)
        return tlog_tree_tile(&l->roots,
                              (struct tlog_tile){tile.level - 1, tile.index, tile.width});
    b = log_bundle(l, tile.index);
    return b != NULL ? MK_BYTES(b->leaves, tile.width * sizeof *b->leaves) : MK_BYTES("", 0);
}

struct log_tiles {
    struct tlog_tiles tiles;
    const struct chronicle_log *log;
};

static const struct mk_b32 *log_read_tile(struct tlog_tiles *t, struct tlog_tile tile)
{
    struct mk_bytes b = chronicle_log_tile(mk_container_of(t, struct log_tiles, tiles)->log, tile);

    return b.n > 0 ? (const struct mk_b32 *)b.p : NULL;
}

struct mk_b32 chronicle_log_root(const struct chronicle_log *l, uint64_t size)
{
    struct log_tiles source = {{log_read_tile}, l};
    struct mk_b32 root = {{0}};

    tlog_root(&source.tiles, &root, size);
    return root;
}

static struct mk_id log_digest(const struct chronicle_log *l, uint64_t size)
{
    const struct chronicle_bundle *b;

    if (size % TLOG_WIDTH == 0)
        return *log_digest_before(l, size / TLOG_WIDTH);
    b = log_bundle(l, size / TLOG_WIDTH);
    return b != NULL ? b->digests[size % TLOG_WIDTH - 1] : MK_ZERO_ID;
}

struct coa_continuation chronicle_log_state(const struct chronicle_log *l, uint64_t size)
{
    return (struct coa_continuation){l->module, l->before.size + size, chronicle_log_root(l, size),
                                     log_digest(l, size)};
}

bool chronicle_log_has_state(const struct chronicle_log *l, const struct coa_continuation *state)
{
    uint64_t size = state->size - l->before.size;
    struct mk_id digest;

    if (!chronicle_log_has_root(l, size, &state->root))
        return false;
    digest = log_digest(l, size);
    return mk_id_eq(&digest, &state->digest);
}

bool chronicle_log_has_root(const struct chronicle_log *l, uint64_t size, const struct mk_b32 *root)
{
    struct mk_b32 own;

    if (size > l->size)
        return false;
    own = chronicle_log_root(l, size);
    return tlog_hash_eq(&own, root);
}

/* --- as bytes --------------------------------------------------------------------------------- */

void chronicle_log_put_past(struct mk_buf *out, const struct chronicle_log *l)
{
    mk_put_varint(out, l->bytes - l->resident_bytes);
    mk_put_varint(out, l->dropped);
    for (uint64_t i = 0; i < l->dropped; i++) {
        mk_buf_put(out, chronicle_log_bundle_root(l, i), sizeof(struct mk_b32));
        mk_buf_put(out, &log_summary(l, i)->digest, sizeof(struct mk_id));
        mk_buf_put_u8(out, log_summary(l, i)->notices);
    }
    chronicle_nonces_put(out, &l->nonces);
}

void chronicle_log_read_past(struct chronicle_log *l, struct mk_reader *in)
{
    l->bytes = mk_read_varint(in);
    for (uint64_t n = mk_read_varint(in); l->dropped < n && !in->failed; l->dropped++) {
        struct log_summary summary = {{{0}}};
        struct mk_b32 root = {{0}};
        uint8_t notices;

        chronicle_read_exactly(in, &root, sizeof root);
        chronicle_read_exactly(in, &summary.digest, sizeof summary.digest);
        notices = mk_read_u8(in);
        in->failed |= notices > 1;
        summary.notices = notices == 1;
        log_summarise(l, root, summary);
    }
    l->size = l->dropped * TLOG_WIDTH;
    chronicle_nonces_read(&l->nonces, in);
    in->failed |= l->nonces.size < l->size;
}

void chronicle_log_share_resident(struct mk_blocks *out, const struct chronicle_log *l)
{
    uint64_t full = l->size / TLOG_WIDTH;
    struct mk_buf copy = {0};

    for (uint64_t number = l->dropped; number < full; number++)
        mk_blocks_add(out, log_resident(l, number)->block);
    if (l->size % TLOG_WIDTH != 0) { /* this one still grows */
        struct mk_bytes last = log_range(l, full * TLOG_WIDTH, l->size % TLOG_WIDTH);

        mk_buf_put(&copy, last.p, last.n);
        mk_blocks_take(out, &copy);
    }
}
