/* block.c - see block.h. Records are encoded by hand, because a host writes one for each command.
 */
#include "journal/block.h"

#include <internal/libc.h>

#include <string.h>

#define BLOCK_CLOSED 2u  /* in the place of a commit's marker byte */
#define BLOCK_VOUCHED 4u /* added to a record's kind */

MK_STRUCT_DEFINE(mk_block_point, "JournalPoint", MK_BLOCK_POINT_TABLE)
MK_STRUCT_DEFINE(mk_block_chain, "JournalChain", MK_BLOCK_CHAIN_TABLE)
MK_SEQ_DEFINE(mk_block_chains, mk_block_chain, MK_SURFACES_MAX, 0)
MK_SEQ_DEFINE(mk_block_certificates, mk_certificate, MK_SURFACES_MAX + 1, 0)
MK_STRUCT_DEFINE(mk_block_head, "JournalHead", MK_BLOCK_HEAD_TABLE)

int mk_block_point_cmp(struct mk_block_point a, struct mk_block_point b)
{
    if (a.count != b.count)
        return a.count < b.count ? -1 : 1;
    return (a.entry > b.entry) - (a.entry < b.entry);
}

void mk_put_sized(struct mk_buf *out, struct mk_bytes b)
{
    mk_put_varint(out, b.n);
    mk_buf_put(out, b.p, b.n);
}

struct mk_bytes mk_read_sized(struct mk_reader *in)
{
    const uint64_t n = mk_read_varint(in);

    return mk_read_bytes(in, (size_t)mk_min(n, SIZE_MAX));
}

/* --- heads ------------------------------------------------------------------------------------ */

size_t mk_block_size(const struct mk_journal_block *b)
{
    const uint64_t head = mk_encoded_len(&mk_block_head_type, &b->head);

    return mk_encoded_len(&mk_u64_type, &head) + head + b->records.n;
}

void mk_block_put(struct mk_buf *out, const struct mk_journal_block *b)
{
    mk_put_varint(out, mk_encoded_len(&mk_block_head_type, &b->head));
    mk_encode(out, &mk_block_head_type, &b->head);
    mk_buf_put(out, b->records.p, b->records.n);
}

int mk_block_open(struct mk_journal_block *ret, struct mk_bytes bytes, struct mk_arena *arena)
{
    struct mk_reader in = {bytes.p, bytes.n};
    const struct mk_bytes head = mk_read_sized(&in);

    if (in.failed || mk_decode(&ret->head, &mk_block_head_type, head, arena, NULL) != 0)
        return MK_EMALFORMED;
    ret->records = MK_BYTES(in.p, in.n);
    return 0;
}

struct mk_block_point mk_block_start(const struct mk_block_head *h)
{
    struct mk_block_point start = {h->receipts, h->after_entry};

    for (size_t i = 0; i < h->chains.n; i++)
        start.count = mk_add_sat(start.count, h->chains.v[i].index);
    return start;
}

void mk_block_before(struct mk_chain_ends *ret, const struct mk_block_head *h)
{
    ret->receipts = h->receipts;
    ret->receipt = h->receipt;
    ret->n = (unsigned)h->chains.n;
    for (unsigned i = 0; i < ret->n; i++)
        ret->v[i] = h->chains.v[i];
}

void mk_block_after(struct mk_chain_ends *ret, const struct mk_block_head *h)
{
    mk_block_before(ret, h);
    for (size_t i = 0; i < h->certificates.n; i++) {
        const struct mk_head *head = &h->certificates.v[i].head;
        const struct mk_block_chain *chain = mk_chain_find(ret, &head->surface);

        if (chain != NULL) {
            ret->v[chain - ret->v].index = head->index;
            ret->v[chain - ret->v].commit = head->commit;
        } else {
            ret->receipts = head->index;
            ret->receipt = head->commit;
        }
    }
}

uint64_t mk_block_time_ms(const struct mk_block_head *h)
{
    uint64_t latest = 0;

    for (size_t i = 0; i < h->certificates.n; i++)
        latest = mk_max(latest, h->certificates.v[i].head.time_ms);
    return latest;
}

/* --- chains ----------------------------------------------------------------------------------- */

const struct mk_block_chain *mk_chain_find(const struct mk_chain_ends *e,
                                           const struct mk_id *surface)
{
    for (unsigned i = 0; i < e->n; i++) {
        if (mk_id_eq(&e->v[i].surface, surface))
            return &e->v[i];
    }
    return NULL;
}

uint64_t mk_chain_index(const struct mk_chain_ends *e, const struct mk_id *surface)
{
    const struct mk_block_chain *chain = mk_chain_find(e, surface);

    return chain != NULL ? chain->index : 0;
}

static int block_compare_chains(const void *a, const void *b)
{
    return mk_id_cmp(&(*(const struct mk_block_chain *const *)a)->surface,
                     &(*(const struct mk_block_chain *const *)b)->surface);
}

struct mk_id mk_chain_ends_hash(const struct mk_chain_ends *e)
{
    const struct mk_block_chain *sorted[MK_SURFACES_MAX];
    struct mk_hasher h;
    size_t n = 0;

    for (unsigned i = 0; i < e->n; i++) {
        if (e->v[i].index > 0)
            sorted[n++] = &e->v[i];
    }
    mk_sort(sorted, n, sizeof(const struct mk_block_chain *), block_compare_chains);
    mk_hasher_init(&h);
    mk_hasher_put_u64le(&h, e->receipts);
    mk_hasher_put(&h, e->receipts > 0 ? e->receipt.b : MK_ZERO_ID.b, sizeof e->receipt.b);
    for (size_t i = 0; i < n; i++) {
        mk_hasher_put(&h, sorted[i]->surface.b, sizeof sorted[i]->surface.b);
        mk_hasher_put_u64le(&h, sorted[i]->index);
        mk_hasher_put(&h, sorted[i]->commit.b, sizeof sorted[i]->commit.b);
    }
    return mk_hasher_end(&h);
}

/* --- records ---------------------------------------------------------------------------------- */

void mk_block_record_put(struct mk_buf *out, const struct mk_block_record *r)
{
    mk_buf_put_u8(out, (uint8_t)(r->kind | (r->is_vouched ? BLOCK_VOUCHED : 0)));
    mk_put_varint(out, r->time_ms);
    if (r->kind != MK_RECORD_NO_COMMAND) {
        mk_buf_put(out, r->sender.b, sizeof r->sender.b);
        mk_put_varint(out, r->session);
        mk_put_varint(out, r->number);
        mk_put_varint(out, r->kind == MK_RECORD_UNSIGNED ? r->entry : r->end_ms);
        mk_put_sized(out, r->command);
        mk_put_sized(out, r->outcome);
    }
    mk_put_varint(out, r->n_commits);
    mk_buf_put(out, r->commits.p, r->commits.n);
}

void mk_block_record_put_commit(struct mk_buf *out, const struct mk_block_record_commit *c)
{
    mk_buf_put_u8(out, (uint8_t)c->chain);
    mk_buf_put_u8(out, c->is_closed ? BLOCK_CLOSED : c->is_marker);
    mk_put_sized(out, c->payload);
}

bool mk_block_record_next_commit(struct mk_reader *in, struct mk_block_record_commit *ret)
{
    uint8_t marker;

    if (in->n == 0 || in->failed)
        return false;
    ret->chain = mk_read_u8(in);
    marker = mk_read_u8(in);
    ret->is_marker = marker == 1;
    ret->is_closed = marker == BLOCK_CLOSED;
    ret->payload = mk_read_sized(in);
    in->failed |= marker > BLOCK_CLOSED;
    return !in->failed;
}

static void block_read_command(struct mk_reader *in, struct mk_block_record *io)
{
    const struct mk_bytes sender = mk_read_bytes(in, sizeof io->sender.b);

    if (!in->failed)
        memcpy(io->sender.b, sender.p, sender.n);
    io->session = mk_read_varint(in);
    io->number = mk_read_varint(in);
    *(io->kind == MK_RECORD_UNSIGNED ? &io->entry : &io->end_ms) = mk_read_varint(in);
    io->command = mk_read_sized(in);
    io->outcome = mk_read_sized(in);
}

bool mk_block_record_next(struct mk_reader *in, struct mk_block_record *ret)
{
    struct mk_block_record_commit commit;
    uint64_t n_commits;
    uint8_t first, kind;

    if (in->n == 0 || in->failed)
        return false;
    first = mk_read_u8(in);
    kind = first & (uint8_t)~BLOCK_VOUCHED;
    in->failed |= kind > (first != kind ? MK_RECORD_SIGNED : MK_RECORD_UNSIGNED);
    *ret = (struct mk_block_record){(enum mk_block_record_kind)kind, mk_read_varint(in),
                                    .is_vouched = first != kind};
    if (kind != MK_RECORD_NO_COMMAND)
        block_read_command(in, ret);
    n_commits = mk_read_varint(in);
    ret->commits = MK_BYTES(in->p, in->n);
    while (ret->n_commits < n_commits && mk_block_record_next_commit(in, &commit))
        ret->n_commits++;
    in->failed |= ret->n_commits < n_commits;
    ret->commits.n -= in->n;
    return !in->failed;
}

struct mk_block_point mk_block_record_end(struct mk_block_point before,
                                          const struct mk_block_record *r)
{
    const uint64_t added = r->n_commits + r->is_vouched +
                           (r->kind == MK_RECORD_SIGNED || r->kind == MK_RECORD_BARRIER);

    return (struct mk_block_point){mk_add_sat(before.count, added), added == 0 ? r->entry : 0};
}

void mk_commit_each_key(struct mk_bytes payload,
                        void (*visit)(void *arg, const struct mk_bytes *key), void *arg)
{
    struct mk_arena arena = {0};
    struct mk_map_op op;

    if (mk_decode(&op, &mk_map_op_type, payload, &arena, NULL) == 0) {
        switch ((enum mk_map_op_tag)op.tag) {
        case mk_map_op_Insert:
            visit(arg, &op.u.insert.key);
            break;
        case mk_map_op_Remove:
            visit(arg, &op.u.remove.key);
            break;
        case mk_map_op_CompareSet:
            visit(arg, &op.u.compare_set.key);
            break;
        case mk_map_op_Clear:
            visit(arg, NULL);
            break;
        case mk_map_op_Many:
            for (size_t i = 0; i < op.u.many.changes.n; i++)
                visit(arg, &op.u.many.changes.v[i].key);
            break;
        }
    }
    mk_arena_done(&arena);
}
