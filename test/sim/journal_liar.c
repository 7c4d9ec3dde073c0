/* journal_liar.c - see journal_liar.h. */
#include "journal_liar.h"

#include "collections/certificate.h"
#include "node/journal/reader.h"

struct told told;

/* --- taking a journal apart ------------------------------------------------------------------- */

static void *copy_into(size_t room, const void *p, size_t n)
{
    void *copy = mk_arena_take(&bed.arena, room);

    return n > 0 ? memcpy(copy, p, n) : copy;
}

static struct block block_of(struct mk_block_head h)
{
    struct block b = {h};

    b.head.chains.v = b.chains =
        copy_into(8 * sizeof *b.chains, h.chains.v, h.chains.n * sizeof *b.chains);
    b.head.certificates.v = b.certificates = copy_into(8 * sizeof *b.certificates, h.certificates.v,
                                                       h.certificates.n * sizeof *b.certificates);
    b.v = mk_arena_take(&bed.arena, RECORDS_MAX * sizeof *b.v);
    return b;
}

static void load_block(struct mk_bytes bytes)
{
    struct block *b = &told.v[told.n++];
    struct mk_journal_block opened;
    struct mk_reader in;

    assert_true(told.n < BLOCKS_MAX);
    assert_int_equal(mk_block_open(&opened, mk_arena_bytes(&bed.arena, bytes), &bed.arena), 0);
    *b = block_of(opened.head);
    in = (struct mk_reader){opened.records.p, opened.records.n};
    while (mk_block_record_next(&in, &b->v[b->n]))
        assert_true(++b->n < RECORDS_MAX / 2);
}

struct mk_kept_journal *kept_by(unsigned host, unsigned deployment)
{
    return mk_keeper_journal(bed.nodes[host]->keeper, &bed.references[deployment].deployment);
}

void load_truth(void)
{
    struct mk_env *e = world_node(bed.w, LIAR);
    const struct mk_buf *lineage = &kept_by(LIAR, bed.deployment)->lineage;
    struct mk_buf frame = {0};

    memset(&told, 0, sizeof told);
    assert_int_equal(mk_decode(&told.lineage, &mk_journal_lineage_type,
                               mk_arena_bytes(&bed.arena, mk_buf_bytes(lineage)), &bed.arena, NULL),
                     0);
    for (unsigned d = 0; d <= bed.deployment; d++) {
        const struct mk_journal *j = kept_by(LIAR, d)->journal;
        size_t n;
        const struct mk_segment *s = mk_journal_segments(j, &n);
        const struct mk_journal_path path =
            mk_segment_path(mk_journal_folder_of(j), s->start.point, "seg");
        struct mk_file *f;

        assert_int_equal(n, 1);
        assert_int_equal(mk_file_open(e, &f, path.text, MK_OPEN_READ), 0);
        for (uint64_t offset = 0; mk_journal_get_frame(e, f, &frame, &offset, s->size) == 0;)
            load_block(mk_buf_bytes(&frame));
        mk_file_close(f);
    }
    mk_buf_done(&frame);
}

static struct mk_bytes encoded(const struct block *b)
{
    struct mk_buf records = {0}, out = {0};

    for (size_t i = 0; i < b->n; i++)
        mk_block_record_put(&records, &b->v[i]);
    mk_block_put(&out, &(struct mk_journal_block){b->head, {records.p, records.n - b->cut}});
    mk_buf_done(&records);
    return mk_arena_keep_bytes(&bed.arena, &out);
}

unsigned deployment_of(const struct block *b)
{
    return b->head.deployment.b[1];
}

/* --- telling ---------------------------------------------------------------------------------- */

void write_folder(void)
{
    struct mk_env *e = bed_copy_disk(BED_HOSTS);

    for (unsigned d = 0; d <= bed.deployment; d++) {
        const struct mk_journal_path folder = mk_journal_folder(&bed.references[d].deployment);
        struct mk_journal *j;

        assert_int_equal(mk_journal_load(e, &j, &folder, /* read_only= */ false), 0);
        for (const struct block *b = told.v; b < told.v + told.n; b++) {
            struct mk_journal_block opened;

            assert_int_equal(mk_block_open(&opened, encoded(b), &bed.arena), 0);
            if (deployment_of(b) == d)
                assert_int_equal(mk_journal_append(j, &opened, 0), 0);
        }
        assert_int_equal(mk_journal_store_file(
                             j, MK_LINEAGE_FILE,
                             mk_encode_in(&bed.arena, &mk_journal_lineage_type, &told.lineage)),
                         0);
        mk_journal_free(j);
    }
}

static bool is_new(const struct block *b, const struct mk_journal_question *q)
{
    const uint64_t deployment = mk_short_id(&b->head.deployment);

    return deployment != q->after.deployment
               ? deployment > q->after.deployment
               : mk_block_point_cmp(b->head.end, q->after.point) + q->inclusive > 0;
}

static void liar_message_cb(struct mk_conv *c, struct mk_bytes m)
{
    mk_conv_consumed(c, m.n);
}

/* NOLINTNEXTLINE(readability-non-const-parameter): the callback's signature */
static unsigned liar_accept_cb(struct mk_service *s, struct mk_conv *c, struct mk_bytes first,
                               char detail[MK_REASON_MAX])
{
    static const struct mk_conv_cbs cbs = {.message = liar_message_cb};
    struct mk_journal_opening opening;
    struct mk_journal_answer a = {0};
    struct mk_buf page = {0};
    size_t i = 0;

    (void)s, (void)detail;
    if (told.n == 0)
        return MK_CLOSE_NOT_FOUND;
    assert_int_equal(mk_decode(&opening, &mk_journal_opening_type, first, NULL, NULL), 0);
    if (!told.omits_lineage)
        a.lineage = mk_encode_in(&bed.arena, &mk_journal_lineage_type, &told.lineage);
    if (told.names_end)
        a.present = told.v[told.n - 1].head.end;
    if (told.is_endless)
        a.next = (struct mk_journal_place){mk_short_id(&told.lineage.deployment),
                                           {opening.u.read.after.point.count + 1000}};
    mk_buf_put_u8(&page, 1);
    mk_put_sized(&page, mk_encode_in(&bed.arena, &mk_journal_answer_type, &a));
    while (i < told.n && (told.is_endless || !is_new(&told.v[i], &opening.u.read)))
        i++;
    for (; i < told.n; i++)
        mk_put_sized(&page, encoded(&told.v[i]));
    c->cbs = &cbs;
    assert_int_equal(mk_conv_send(c, mk_arena_keep_bytes(&bed.arena, &page)), 0);
    return 0;
}

void begin_lying(void)
{
    told.n = 0;
    bed.nodes[LIAR]->keeper->service.accept = liar_accept_cb;
}

struct bed_history read_liar(struct mk_journal_request request)
{
    request.host = &bed.peers[LIAR];
    return bed_read(request);
}

struct mk_journal_reader *reader_beginning_at_liar(struct mk_journal_request request)
{
    struct mk_journal_reader *r = bed_reader(request);

    mk_journal_list_hosts(r, mk_group_roster(bed_group(LIAR))->peers);
    r->current = LIAR;
    return r;
}

/* --- forging ---------------------------------------------------------------------------------- */

struct spot find(unsigned deployment, size_t n_commits)
{
    for (struct block *b = told.v; b < told.v + told.n; b++) {
        for (struct mk_block_record *r = b->v; r < b->v + b->n; r++) {
            if (deployment_of(b) == deployment && r->kind == MK_RECORD_SIGNED &&
                r->n_commits == n_commits && (n_commits > 0 || (r->outcome.p[0] != 0 && b->n > 1)))
                return (struct spot){b, r};
        }
    }
    fail_msg("the history has no such command");
    return (struct spot){told.v, told.v->v};
}

struct block *first_of_successor(void)
{
    struct block *b = told.v;

    while (deployment_of(b) == 0)
        b++;
    return b;
}

void flip_last(struct mk_bytes b)
{
    ((uint8_t *)b.p)[b.n - 1] ^= 1;
}

void insert_record(struct block *b, struct mk_block_record *at, struct mk_block_record r)
{
    memmove(at + 1, at, (size_t)(b->v + b->n++ - at) * sizeof r);
    *at = r;
}

void insert_block(struct block *at, struct block b)
{
    memmove(at + 1, at, (size_t)(told.v + told.n++ - at) * sizeof b);
    *at = b;
}

void remove_blocks(struct block *from, struct block *to)
{
    memmove(from, to, (size_t)(told.v + told.n - to) * sizeof *to);
    told.n -= (size_t)(to - from);
}

struct block empty_at(const struct block *b)
{
    struct block empty = block_of(b->head);

    empty.head.certificates.n = 0;
    empty.head.end = mk_block_start(&b->head);
    return empty;
}

struct block empty_successor_at(const struct block *b)
{
    struct block empty = empty_at(b);

    empty.head.deployment = bed.references[1].deployment;
    empty.head.receipts = empty.head.after_entry = 0;
    empty.head.end = mk_block_start(&empty.head);
    return empty;
}

struct mk_block_record changes_of(const struct mk_block_record *r)
{
    return (struct mk_block_record){.n_commits = r->n_commits, .commits = r->commits};
}

size_t first_commit_size(const struct mk_block_record *r)
{
    struct mk_reader in = {r->commits.p, r->commits.n};

    assert_true(mk_block_record_next_commit(&in, &(struct mk_block_record_commit){0}));
    return r->commits.n - in.n;
}

void sign_as_first_roster(struct mk_certificate *io)
{
    const struct mk_peers peers = bed.references[0].roster.peers;
    struct mk_peer_signature *v = mk_arena_take(&bed.arena, peers.n * sizeof *v);

    io->head.epoch = 1;
    for (size_t i = 0; i < peers.n; i++) {
        v[i].peer = peers.v[i];
        mk_head_sign(&bed.keys[i], &io->head, &v[i].signature);
    }
    io->signatures = (struct mk_peer_signatures){v, peers.n};
}
