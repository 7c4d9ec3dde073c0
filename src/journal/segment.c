/* segment.c - see segment.h.
 *
 * An index is a head and SEGMENT_BUCKETS lists of terms, so a search reads two small frames of it.
 * It never changes, which is why no database is needed. */
#include "journal/segment.h"

#include "env/cipher.h"

#include <internal/libc.h>
#include <mosaik/text.h>

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define SEGMENT_CHECKSUM 16u
#define SEGMENT_BUCKETS 256u
#define SEGMENT_STOP_BYTES (256u << 10)
#define SEGMENT_STOPS_MAX 65536u
#define SEGMENT_PLACE mk_str_bytes(MK_STR("mosaik.journal.v1"))

MK_STRUCT_DEFINE(mk_segment_edge, "SegmentEdge", MK_SEGMENT_EDGE_TABLE)
MK_STRUCT_DEFINE(mk_segment, "Segment", MK_SEGMENT_TABLE)
MK_STRUCT_DEFINE(mk_segment_stop, "SegmentStop", MK_SEGMENT_STOP_TABLE)
MK_SEQ_DECLARE(mk_segment_stops, mk_segment_stop)
MK_SEQ_DEFINE(mk_segment_stops, mk_segment_stop, SEGMENT_STOPS_MAX, 0)
#define MK_SEGMENT_HEAD_TABLE(F, S) \
    F(S, mk_segment, segment)       \
    F(S, mk_segment_stops, stops)   \
    F(S, mk_blob, buckets) /* u32le offsets, from the end of this frame */
MK_STRUCT_DECLARE(mk_segment_head, MK_SEGMENT_HEAD_TABLE)
MK_STRUCT_DEFINE(mk_segment_head, "SegmentHead", MK_SEGMENT_HEAD_TABLE)

/* --- names ------------------------------------------------------------------------------------ */

struct mk_journal_path mk_journal_folder(const struct mk_id *deployment)
{
    struct mk_journal_path p;

    (void)snprintf(p.text, sizeof p.text, MK_JOURNAL_FOLDER "/%s", MK_HEX(deployment));
    return p;
}

static void segment_note_folder(void *arg, const char *name)
{
    struct mk_id deployment;

    if (mk_unhex(deployment.b, sizeof deployment.b, name, strlen(name)) == 0)
        mk_buf_put(arg, &deployment, sizeof deployment);
}

void mk_journal_list_folders(struct mk_env *e, struct mk_buf *out)
{
    (void)mk_dir_list(e, MK_JOURNAL_FOLDER, segment_note_folder, out);
}

struct mk_journal_path mk_journal_file(const struct mk_journal_path *folder, const char *name)
{
    struct mk_journal_path p;

    (void)snprintf(p.text, sizeof p.text, "%.90s/%.60s", folder->text, name);
    return p;
}

struct mk_journal_path mk_segment_path(const struct mk_journal_path *folder,
                                       struct mk_block_point start, const char *ending)
{
    char name[60];

    (void)snprintf(name, sizeof name, "%020" PRIu64 "-%" PRIu64 ".%.12s", start.count, start.entry,
                   ending);
    return mk_journal_file(folder, name);
}

bool mk_segment_parse_name(struct mk_block_point *ret, const char *name)
{
    struct mk_str rest = mk_str_of(name), count = mk_str_cut(&rest, '-');
    const struct mk_str entry = rest.n > 0 ? mk_str_cut(&rest, '.') : rest;

    while (count.n > 1 && count.p[0] == '0')
        count = (struct mk_str){count.p + 1, count.n - 1};
    return rest.n > 0 && mk_str_is(rest, "seg") &&
           mk_str_u64(&ret->count, count, UINT64_MAX) == 0 &&
           mk_str_u64(&ret->entry, entry, UINT64_MAX) == 0;
}

/* --- frames ----------------------------------------------------------------------------------- */

static void segment_put_checksum(struct mk_buf *io, size_t n)
{
    const struct mk_id checksum = mk_hash(MK_BYTES(io->p + io->n - n, n));

    mk_buf_put(io, checksum.b, SEGMENT_CHECKSUM);
}

void mk_journal_put_frame(struct mk_env *e, struct mk_buf *out, struct mk_bytes content)
{
    const bool encrypts = mk_env_encrypts(e);

    mk_buf_put_u32le(out, (uint32_t)(content.n + (encrypts ? MK_BOX_MORE : SEGMENT_CHECKSUM)));
    mk_box_put(e, out, SEGMENT_PLACE, content);
    if (!encrypts)
        segment_put_checksum(out, content.n);
}

void mk_journal_put_block(struct mk_env *e, struct mk_buf *out, const struct mk_journal_block *b)
{
    const size_t n = mk_block_size(b);
    struct mk_buf plain = {0};

    if (mk_env_encrypts(e)) {
        mk_block_put(&plain, b);
        mk_journal_put_frame(e, out, mk_buf_bytes(&plain));
        mk_buf_done(&plain);
        return;
    }
    mk_buf_put_u32le(out, (uint32_t)(n + SEGMENT_CHECKSUM));
    mk_block_put(out, b);
    segment_put_checksum(out, n);
}

static int segment_read(struct mk_file *f, struct mk_buf *out, size_t n, uint64_t offset)
{
    size_t got;
    int rv;

    mk_buf_clear(out);
    rv = mk_file_read(f, mk_buf_grow(out, n), n, offset, &got);
    return rv == 0 && got != n ? MK_ECORRUPT : rv;
}

static int segment_open_frame(const struct mk_env *e, struct mk_buf *io)
{
    struct mk_buf box = *io;
    struct mk_id checksum;
    int rv;

    if (!mk_env_encrypts(e)) {
        io->n -= SEGMENT_CHECKSUM;
        checksum = mk_hash(mk_buf_bytes(io));
        return memcmp(checksum.b, io->p + io->n, SEGMENT_CHECKSUM) == 0 ? 0 : MK_ECORRUPT;
    }
    *io = (struct mk_buf){0};
    rv = mk_box_open(e, io, SEGMENT_PLACE, mk_buf_bytes(&box));
    mk_buf_done(&box);
    return rv;
}

uint64_t mk_journal_frame_size(struct mk_file *f, uint64_t offset)
{
    struct mk_buf length = {0};
    const uint64_t size =
        segment_read(f, &length, sizeof(uint32_t), offset) == 0
            ? sizeof(uint32_t) + mk_read_u32le(&(struct mk_reader){length.p, length.n})
            : 0;

    mk_buf_done(&length);
    return size;
}

int mk_journal_get_frame(struct mk_env *e, struct mk_file *f, struct mk_buf *out,
                         uint64_t *io_offset, uint64_t size)
{
    const uint64_t body = *io_offset + sizeof(uint32_t);
    int rv = segment_read(f, out, sizeof(uint32_t), *io_offset);
    const uint32_t n = rv == 0 ? mk_read_u32le(&(struct mk_reader){out->p, out->n}) : 0;

    if (rv != 0)
        return rv;
    if (n < SEGMENT_CHECKSUM || n > MK_BLOCK_MAX + MK_BOX_MORE || body + n > size)
        return MK_ECORRUPT;
    rv = segment_read(f, out, n, body);
    if (rv == 0)
        rv = segment_open_frame(e, out);
    if (rv == 0)
        *io_offset = body + n;
    return rv;
}

/* --- terms ------------------------------------------------------------------------------------ */

enum segment_term_kind { SEGMENT_ANY, SEGMENT_KEY, SEGMENT_CLEAR };

static uint32_t segment_term(const struct mk_id *surface, enum segment_term_kind kind,
                             struct mk_bytes key)
{
    uint8_t text[sizeof surface->b + 1 + MK_KEY_MAX];
    const size_t n = mk_min(key.n, MK_KEY_MAX); /* only a stream's item can give a longer one */
    struct mk_id hash;

    memcpy(text, surface->b, sizeof surface->b);
    text[sizeof surface->b] = (uint8_t)kind;
    if (n > 0)
        memcpy(text + sizeof surface->b + 1, key.p, n);
    hash = mk_hash(MK_BYTES(text, sizeof surface->b + 1 + n));
    return mk_read_u32le(&(struct mk_reader){hash.b, sizeof hash.b});
}

struct mk_search mk_search_of(const struct mk_id *surface, const struct mk_bytes *key)
{
    if (key == NULL)
        return (struct mk_search){{segment_term(surface, SEGMENT_ANY, MK_BYTES("", 0))}, 1};
    return (struct mk_search){{segment_term(surface, SEGMENT_KEY, *key),
                               segment_term(surface, SEGMENT_CLEAR, MK_BYTES("", 0))},
                              2};
}

struct segment_adding {
    struct mk_segment_index *index;
    const struct mk_id *surface;
};

static void segment_add_term(const struct segment_adding *a, enum segment_term_kind kind,
                             struct mk_bytes key)
{
    const struct mk_segment_term t = {segment_term(a->surface, kind, key),
                                      (uint32_t)a->index->segment.last};

    mk_buf_put(&a->index->terms, &t, sizeof t);
}

static void segment_add_key(void *arg, const struct mk_bytes *key)
{
    segment_add_term(arg, key != NULL ? SEGMENT_KEY : SEGMENT_CLEAR,
                     key != NULL ? *key : MK_BYTES("", 0));
}

/* A stream's item that happens to decode as a map's change only adds a useless term. */
static void segment_add_terms(struct mk_segment_index *x, const struct mk_journal_block *b)
{
    struct mk_reader records = {b->records.p, b->records.n};
    struct mk_block_record_commit commit;
    struct mk_block_record r;
    uint64_t changed = 0;

    while (mk_block_record_next(&records, &r)) {
        struct mk_reader commits = {r.commits.p, r.commits.n};

        while (mk_block_record_next_commit(&commits, &commit) && commit.chain < b->head.chains.n) {
            struct segment_adding a = {x, &b->head.chains.v[commit.chain].surface};

            if ((changed >> commit.chain & 1) == 0)
                segment_add_term(&a, SEGMENT_ANY, MK_BYTES("", 0));
            changed |= UINT64_C(1) << commit.chain;
            mk_commit_each_key(commit.payload, segment_add_key, &a);
        }
    }
}

/* --- indexes ---------------------------------------------------------------------------------- */

void mk_segment_index_done(struct mk_segment_index *x)
{
    mk_buf_done(&x->stops);
    mk_buf_done(&x->terms);
    *x = (struct mk_segment_index){0};
}

void mk_segment_index_add(struct mk_segment_index *x, const struct mk_journal_block *b,
                          uint64_t bytes)
{
    const struct mk_segment_stop stop = {mk_block_start(&b->head), x->segment.size};
    const struct mk_segment_stop *stops = (const void *)x->stops.p;
    const size_t n_stops = x->stops.n / sizeof stop;
    struct mk_segment *s = &x->segment;
    struct mk_chain_ends ends;

    if (s->size == 0) {
        mk_block_before(&ends, &b->head);
        s->start = (struct mk_segment_edge){stop.start, ends.receipts, mk_chain_ends_hash(&ends)};
    }
    if (s->start.time_ms == 0)
        s->start.time_ms = mk_block_time_ms(&b->head);
    mk_block_after(&ends, &b->head);
    s->end = (struct mk_segment_edge){b->head.end, ends.receipts, mk_chain_ends_hash(&ends),
                                      mk_max(s->end.time_ms, mk_block_time_ms(&b->head))};
    s->last = s->size;
    s->size += bytes;
    if (n_stops == 0 || stop.offset >= stops[n_stops - 1].offset + SEGMENT_STOP_BYTES)
        mk_buf_put(&x->stops, &stop, sizeof stop);
    segment_add_terms(x, b);
}

void mk_segment_index_put(struct mk_env *e, struct mk_buf *out, const struct mk_segment_index *x)
{
    const struct mk_segment_term *terms = (const void *)x->terms.p;
    struct mk_buf *buckets = mk_alloc(SEGMENT_BUCKETS * sizeof *buckets);
    struct mk_buf frames = {0}, offsets = {0}, head = {0};

    for (size_t i = 0; i < x->terms.n / sizeof *terms; i++) {
        mk_buf_put_u32le(&buckets[terms[i].term % SEGMENT_BUCKETS], terms[i].term);
        mk_buf_put_u32le(&buckets[terms[i].term % SEGMENT_BUCKETS], terms[i].offset);
    }
    for (size_t i = 0; i < SEGMENT_BUCKETS; i++) {
        mk_buf_put_u32le(&offsets, (uint32_t)frames.n);
        mk_journal_put_frame(e, &frames, mk_buf_bytes(&buckets[i]));
        mk_buf_done(&buckets[i]);
    }
    mk_encode(&head, &mk_segment_head_type,
              &(struct mk_segment_head){
                  x->segment,
                  {(const void *)x->stops.p, x->stops.n / sizeof(struct mk_segment_stop)},
                  mk_buf_bytes(&offsets)});
    mk_journal_put_frame(e, out, mk_buf_bytes(&head));
    mk_buf_put(out, frames.p, frames.n);
    mk_buf_done(&head);
    mk_buf_done(&offsets);
    mk_buf_done(&frames);
    mk_free(buckets);
}

static int segment_compare_offsets(const void *a, const void *b)
{
    const struct mk_segment_term *x = a, *y = b;

    return (x->offset > y->offset) - (x->offset < y->offset);
}

static int segment_load_terms(struct mk_env *e, struct mk_file *f, struct mk_buf *out,
                              uint64_t offset, uint64_t size, uint32_t term)
{
    struct mk_buf bucket = {0};
    const int rv = mk_journal_get_frame(e, f, &bucket, &offset, size);
    struct mk_reader in = {bucket.p, rv == 0 ? bucket.n : 0};

    while (in.n >= sizeof(struct mk_segment_term)) {
        struct mk_segment_term t;

        t.term = mk_read_u32le(&in);
        t.offset = mk_read_u32le(&in);
        if (t.term == term)
            mk_buf_put(out, &t, sizeof t);
    }
    mk_buf_done(&bucket);
    return rv;
}

static int segment_load_from(struct mk_env *e, struct mk_file *f, struct mk_segment_index *ret,
                             const struct mk_search *search)
{
    struct mk_arena arena = {0};
    struct mk_segment_head head;
    struct mk_buf frame = {0};
    uint64_t size, offset = 0;
    int rv = mk_file_size(f, &size);

    if (rv == 0)
        rv = mk_journal_get_frame(e, f, &frame, &offset, size);
    if (rv == 0 &&
        (mk_decode(&head, &mk_segment_head_type, mk_buf_bytes(&frame), &arena, NULL) != 0 ||
         head.buckets.n != SEGMENT_BUCKETS * sizeof(uint32_t)))
        rv = MK_ECORRUPT;
    if (rv == 0) {
        ret->segment = head.segment;
        mk_buf_put(&ret->stops, head.stops.v, head.stops.n * sizeof *head.stops.v);
    }
    for (unsigned i = 0; rv == 0 && i < search->n; i++) {
        struct mk_reader at = {head.buckets.p +
                                   search->terms[i] % SEGMENT_BUCKETS * sizeof(uint32_t),
                               sizeof(uint32_t)};

        rv = segment_load_terms(e, f, &ret->terms, offset + mk_read_u32le(&at), size,
                                search->terms[i]);
    }
    mk_buf_done(&frame);
    mk_arena_done(&arena);
    return rv;
}

int mk_segment_index_load(struct mk_env *e, struct mk_segment_index *ret, const char *path,
                          const struct mk_search *search)
{
    struct mk_file *f;
    int rv = mk_file_open(e, &f, path, MK_OPEN_READ);

    *ret = (struct mk_segment_index){0};
    if (rv != 0)
        return rv;
    rv = segment_load_from(e, f, ret, search);
    mk_file_close(f);
    if (rv != 0)
        mk_segment_index_done(ret);
    else if (ret->terms.n > 0)
        mk_sort(ret->terms.p, ret->terms.n / sizeof(struct mk_segment_term),
                sizeof(struct mk_segment_term), segment_compare_offsets);
    return rv;
}

void mk_segment_index_select(struct mk_segment_index *ret, const struct mk_segment_index *x,
                             const struct mk_search *search)
{
    const struct mk_segment_term *terms = (const void *)x->terms.p;

    *ret = (struct mk_segment_index){x->segment};
    mk_buf_put(&ret->stops, x->stops.p, x->stops.n);
    for (size_t i = 0; search->n > 0 && i < x->terms.n / sizeof *terms; i++) {
        if (terms[i].term == search->terms[0] || terms[i].term == search->terms[search->n - 1])
            mk_buf_put(&ret->terms, &terms[i], sizeof *terms);
    }
}

int mk_segment_scan(struct mk_env *e, struct mk_segment_index *ret, const char *path)
{
    struct mk_buf frame = {0};
    uint64_t size, offset = 0;
    struct mk_file *f;
    int rv = mk_file_open(e, &f, path, MK_OPEN_READ);

    *ret = (struct mk_segment_index){0};
    if (rv != 0)
        return rv;
    rv = mk_file_size(f, &size);
    while (rv == 0 && (rv = mk_journal_get_frame(e, f, &frame, &offset, size)) == 0) {
        struct mk_arena arena = {0};
        struct mk_journal_block b;

        if (offset > UINT32_MAX || mk_block_open(&b, mk_buf_bytes(&frame), &arena) != 0)
            rv = MK_ECORRUPT;
        else
            mk_segment_index_add(ret, &b, offset - ret->segment.size);
        mk_arena_done(&arena);
    }
    mk_buf_done(&frame);
    mk_file_close(f);
    return rv == MK_ECORRUPT ? 0 : rv;
}
