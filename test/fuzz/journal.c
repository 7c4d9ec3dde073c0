/* journal.c - a journal's blocks, files, pages, questions and cursors. The committee signs only
 * one history, so whatever is accepted as certified must be a part of it. */
#include "targets.h"

#include "../unit/proof_bed.h"
#include "collections/certificate.h"
#include "collections/surface.h"
#include "env/cipher.h"
#include "node/journal/reader.h"
#include "state/writes.h"
#include "world.h"

#include <mosaik/values.h>

#include <string.h>

#define BLOCKS 4u
#define COMMANDS 2u /* in each block */
#define MEMBERS 3u
#define PAGES_MAX 64u

/* Command i sets the key i to i. */
static struct {
    struct proof_bed bed;
    struct mk_reference anchor;
    struct mk_committee committee;
    struct mk_journal_block blocks[BLOCKS];
    struct mk_bytes changes[BLOCKS * COMMANDS];
} truth;

static const uint8_t numbers[BLOCKS * COMMANDS] = {0, 1, 2, 3, 4, 5, 6, 7};

static void chain_extend(struct mk_block_chain *io, const struct mk_id *hash)
{
    io->index++;
    io->commit = mk_commit_hash(&io->commit, io->index, &io->digest, hash);
}

static struct mk_certificate chain_certify(const struct mk_block_chain *c)
{
    struct mk_peer_signature *v = mk_arena_take(&truth.bed.arena, MEMBERS * sizeof *v);
    const struct mk_head head = {truth.anchor.deployment, 1, c->surface, c->index, c->commit,
                                 .time_ms = PROOF_TIME_MS};

    for (unsigned i = 0; i < MEMBERS; i++) {
        v[i].peer = truth.bed.peers[i];
        mk_head_sign(&truth.bed.members[i], &head, &v[i].signature);
    }
    return (struct mk_certificate){head, {v, MEMBERS}};
}

static void truth_put_command(struct mk_buf *out, struct mk_block_chain *io_map,
                              struct mk_block_chain *io_receipts)
{
    struct mk_arena *arena = &truth.bed.arena;
    const size_t i = (size_t)io_map->index;
    const struct mk_bytes number = MK_BYTES(&numbers[i], 1);
    struct mk_block_record r = {MK_RECORD_SIGNED, .number = i, .command = number, .n_commits = 1};
    struct mk_buf commits = {0};
    struct mk_id hash;

    truth.changes[i] =
        mk_encode_in(arena, &mk_map_op_type,
                     &(struct mk_map_op){mk_map_op_Insert, .u.insert = {number, number}});
    hash = mk_hash(truth.changes[i]);
    chain_extend(io_map, &hash);
    r.outcome = mk_encode_in(
        arena, &mk_outcome_type,
        &(struct mk_outcome){
            .commits = {&(struct mk_commit_ref){io_map->surface, io_map->index, io_map->commit},
                        1}});
    hash = mk_receipt_hash(
        &(struct mk_receipt){.number = i, .command = mk_hash(number), mk_hash(r.outcome)});
    chain_extend(io_receipts, &hash);
    mk_block_record_put_commit(&commits,
                               &(struct mk_block_record_commit){.payload = truth.changes[i]});
    r.commits = mk_arena_keep_bytes(arena, &commits);
    mk_block_record_put(out, &r);
}

static void truth_prepare(void)
{
    struct mk_arena *arena = &truth.bed.arena;
    struct mk_block_chain map, receipts;

    if (truth.anchor.has_version0)
        return;
    proof_bed_open(&truth.bed);
    truth.anchor = truth.bed.by_roster;
    truth.anchor.trust = (struct mk_trust){MK_TRUST_MAJORITY, 1};
    truth.committee = (struct mk_committee){truth.anchor.roster, .trust = truth.anchor.trust};
    map = (struct mk_block_chain){mk_surface_id(&proof_squares, &truth.anchor.stable_id),
                                  mk_surface_schema(&proof_squares)};
    receipts =
        (struct mk_block_chain){mk_receipts_id(&truth.anchor.stable_id), mk_receipt_schema()};
    for (struct mk_journal_block *b = truth.blocks; b < truth.blocks + BLOCKS; b++) {
        struct mk_certificate *certificates = mk_arena_take(arena, 2 * sizeof *certificates);
        struct mk_buf records = {0};

        b->head = (struct mk_block_head){truth.anchor.deployment,
                                         receipts.index,
                                         receipts.commit,
                                         {mk_arena_copy(arena, &map, sizeof map), 1},
                                         .certificates = {certificates, 2}};
        for (unsigned i = 0; i < COMMANDS; i++)
            truth_put_command(&records, &map, &receipts);
        certificates[0] = chain_certify(&receipts);
        certificates[1] = chain_certify(&map);
        b->head.end.count = map.index + receipts.index;
        b->records = mk_arena_keep_bytes(arena, &records);
    }
}

static void check_records(const struct mk_journal_record *v, size_t n)
{
    for (const struct mk_journal_record *r = v; n > 0 && r < v + n; r++) {
        FUZZ_CHECK(r->origin != MK_JOURNAL_TRUSTED && r->time_ms == PROOF_TIME_MS);
        FUZZ_CHECK(mk_cursor_parse(&(struct mk_cursor){{0}}, mk_str_of(r->cursor)));
        if (r->origin == MK_JOURNAL_CERTIFIED)
            FUZZ_CHECK(r->number < MK_COUNT(numbers) &&
                       mk_bytes_eq(r->command, MK_BYTES(&numbers[r->number], 1)));
        for (const struct mk_journal_change *c = r->changes; c < r->changes + r->n_changes; c++) {
            FUZZ_CHECK(c->index - 1 < MK_COUNT(truth.changes) &&
                       mk_bytes_eq(c->payload, truth.changes[c->index - 1]));
            FUZZ_CHECK(!c->is_attributed || c->index - 1 == r->number);
        }
    }
}

/* Each with its length. */
static void put_blocks(struct mk_buf *out, size_t from, size_t to)
{
    for (size_t i = from; i < to; i++) {
        struct mk_buf block = {0};

        mk_block_put(&block, &truth.blocks[i]);
        mk_put_sized(out, mk_buf_bytes(&block));
        mk_buf_done(&block);
    }
}

/* --- blocks ----------------------------------------------------------------------------------- */

bool fuzz_journal_block(const uint8_t *p, size_t n)
{
    struct mk_journal_check c = {.committees = {&truth.committee, 1}};
    struct mk_reader in = {p, n};
    struct mk_arena arena = {0};
    struct mk_buf records = {0};
    struct mk_journal_block b;
    bool good = true;

    truth_prepare();
    c.receipts = mk_receipts_id(&truth.anchor.stable_id);
    while (good && in.n > 0) {
        const struct mk_cursor was = c.at;
        const size_t had = records.n;

        good = mk_block_open(&b, mk_read_sized(&in), &arena) == 0 &&
               mk_check_block(&c, &records, &b, &arena, NULL) == 0;
        FUZZ_CHECK(good || (records.n == had && memcmp(was.hash, c.at.hash, sizeof was.hash) == 0));
    }
    check_records((const void *)records.p, records.n / sizeof(struct mk_journal_record));
    mk_check_done(&c);
    mk_buf_done(&records);
    mk_arena_done(&arena);
    return good;
}

void fuzz_make_journal_block(struct fuzz_random *r, struct mk_buf *out)
{
    const size_t first = (size_t)fuzz_below(r, BLOCKS - 1);

    truth_prepare();
    put_blocks(out, first, first + 1 + (size_t)fuzz_below(r, 2));
}

/* --- pages ------------------------------------------------------------------------------------ */

bool fuzz_journal_page(const uint8_t *p, size_t n)
{
    struct world *w = world_new(1);
    struct mk_journal_reader *r = NULL;
    bool good;

    truth_prepare();
    FUZZ_CHECK(mk_reader_of_journal(world_node(w, 0), &r, &truth.anchor.stable_id,
                                    &(struct mk_journal_request){0}, NULL) == 0);
    r->anchor = truth.anchor;
    r->n_hosts = 1;
    r->accepts_gap = true;
    mk_buf_put(&r->incoming, p, n);
    mk_journal_take(r);
    good = r->hosts->state != MK_HOST_FAILED;
    check_records((const void *)r->records.p, r->records.n / sizeof(struct mk_journal_record));
    mk_journal_close(r);
    world_free(w);
    return good;
}

/* A change to the same members, which come after the whole history. */
static struct mk_roster_change make_change(struct mk_arena *arena)
{
    const struct mk_certificate *last = truth.blocks[BLOCKS - 1].head.certificates.v;
    const bool swaps = mk_id_cmp(&last[0].head.surface, &last[1].head.surface) > 0;
    const struct mk_head heads[] = {last[swaps].head, last[!swaps].head};
    const struct mk_roster *first = &truth.anchor.roster;
    struct mk_peer_signature *v = mk_arena_take(arena, MEMBERS * sizeof *v);
    struct mk_roster_change c = {{first->deployment, 2, mk_roster_id(first), first->peers},
                                 {mk_arena_copy(arena, heads, sizeof heads), 2},
                                 {v, MEMBERS},
                                 {v, MEMBERS}};
    struct mk_buf message = {0};

    mk_roster_change_message(&message, &c);
    for (unsigned i = 0; i < MEMBERS; i++) {
        v[i].peer = truth.bed.peers[i];
        mk_sign(&truth.bed.members[i], mk_buf_bytes(&message), &v[i].signature);
    }
    mk_buf_done(&message);
    return c;
}

void fuzz_make_journal_page(struct fuzz_random *r, struct mk_buf *out)
{
    struct mk_journal_answer a = {0};
    struct mk_arena arena = {0};
    struct mk_roster_change change;

    truth_prepare();
    change = make_change(&arena);
    a.lineage = mk_encode_in(&arena, &mk_journal_lineage_type,
                             &(struct mk_journal_lineage){truth.anchor.deployment,
                                                          .changes = {&change, fuzz_below(r, 2)}});
    mk_put_sized(out, mk_encode_in(&arena, &mk_journal_answer_type, &a));
    put_blocks(out, (size_t)fuzz_below(r, 2), 2);
    mk_arena_done(&arena);
}

/* --- files ------------------------------------------------------------------------------------ */

static struct mk_journal *store_truth(struct mk_env *e)
{
    const struct mk_journal_path folder = mk_journal_folder(&truth.anchor.deployment);
    struct mk_journal *j;

    FUZZ_CHECK(mk_journal_load(e, &j, &folder, /* read_only= */ false) == 0);
    for (unsigned i = 0; i < BLOCKS; i++) {
        FUZZ_CHECK(mk_journal_append(j, &truth.blocks[i], 0) == 0);
        if (i == 1)
            mk_journal_end_segment(j);
    }
    mk_journal_flush(j);
    return j;
}

static struct mk_journal_path first_file(const char *ending)
{
    const struct mk_journal_path folder = mk_journal_folder(&truth.anchor.deployment);

    return mk_segment_path(&folder, (struct mk_block_point){0}, ending);
}

/* The input has the frames' contents, each with its length, so that their checksums are right. */
static void store_frames(struct mk_env *e, const char *ending, struct mk_bytes contents)
{
    struct mk_reader in = {contents.p, contents.n};
    struct mk_buf file = {0};

    while (in.n > 0 && !in.failed)
        mk_journal_put_frame(e, &file, mk_read_sized(&in));
    FUZZ_CHECK(mk_file_store_raw(e, first_file(ending).text, mk_buf_bytes(&file)) == 0);
    mk_buf_done(&file);
}

static void load_frames(struct mk_env *e, const char *ending, struct mk_buf *out)
{
    struct mk_buf frame = {0};
    struct mk_file *f;

    FUZZ_CHECK(mk_file_open(e, &f, first_file(ending).text, MK_OPEN_READ) == 0);
    for (uint64_t offset = 0; mk_journal_get_frame(e, f, &frame, &offset, UINT32_MAX) == 0;)
        mk_put_sized(out, mk_buf_bytes(&frame));
    mk_file_close(f);
    mk_buf_done(&frame);
}

static bool is_answered(void *reading)
{
    return ((const struct mk_journal_reader *)reading)->user == NULL;
}

static struct {
    struct mk_journal_reading reading;
    bool more;
    int status;
} asker;

static void asker_cb(struct mk_journal_reading *x, int status, const struct mk_journal_page *page,
                     const struct mk_fault *fault)
{
    (void)x, (void)fault;
    asker.status = status;
    asker.more = status == 0 && page->more;
    if (status == 0)
        check_records(page->records, page->n);
}

static bool read_folder(struct world *w, const struct mk_journal_request *request)
{
    struct mk_journal_reader *r;
    unsigned pages = 0;

    if (mk_journal_open_folder(world_node(w, 0), &r, &truth.anchor, request, NULL) != 0)
        return false;
    asker.reading.cb = asker_cb;
    do {
        FUZZ_CHECK(mk_journal_read(r, &asker.reading, &(struct mk_journal_step){0}) == 0);
        FUZZ_CHECK(world_run_until(w, is_answered, r, 1000) && ++pages < PAGES_MAX);
    } while (asker.more);
    mk_journal_close(r);
    return asker.status == 0;
}

/* The first of two segments with its length, and then its index. */
bool fuzz_journal_segment(const uint8_t *p, size_t n)
{
    const struct mk_bytes key = MK_BYTES(&numbers[1], 1);
    struct world *w = world_new(1);
    struct mk_env *e = world_node(w, 0);
    struct mk_reader in = {p, n};
    bool good;

    truth_prepare();
    mk_journal_free(store_truth(e));
    store_frames(e, "seg", mk_read_sized(&in));
    store_frames(e, "idx", MK_BYTES(in.p, in.n));
    good = read_folder(w, &(struct mk_journal_request){.complete = true});
    good &= read_folder(w, &(struct mk_journal_request){.surface = &proof_squares, &key});
    world_free(w);
    return good;
}

void fuzz_make_journal_segment(struct fuzz_random *r, struct mk_buf *out)
{
    struct world *w = world_new(1);
    struct mk_buf segment = {0};

    truth_prepare();
    mk_journal_free(store_truth(world_node(w, 0)));
    load_frames(world_node(w, 0), "seg", &segment);
    mk_put_sized(out, mk_buf_bytes(&segment));
    if (fuzz_below(r, 4) > 0)
        load_frames(world_node(w, 0), "idx", out);
    mk_buf_done(&segment);
    world_free(w);
}

/* --- questions and cursors -------------------------------------------------------------------- */

bool fuzz_journal_question(const uint8_t *p, size_t n)
{
    struct mk_journal_opening opening;
    struct mk_page_plan *plan;
    struct mk_buf page = {0};
    struct mk_journal *j;
    struct world *w;

    if (mk_decode(&opening, &mk_journal_opening_type, MK_BYTES(p, n), NULL, NULL) != 0 ||
        opening.tag != mk_journal_opening_Read)
        return false;
    truth_prepare();
    w = world_new(1);
    j = store_truth(world_node(w, 0));
    plan = mk_page_plan_new(world_node(w, 0), (struct mk_journals){&truth.anchor.deployment, &j, 1},
                            &opening.u.read);
    if (plan != NULL) {
        mk_page_plan_read(plan, &page, &(struct mk_journal_answer){0});
        FUZZ_CHECK(mk_page_plan_damage(plan) == NULL);
    }
    mk_page_plan_free(plan);
    mk_journal_free(j);
    world_free(w);
    n = page.n;
    mk_buf_done(&page);
    return n > 0;
}

void fuzz_make_journal_question(struct fuzz_random *r, struct mk_buf *out)
{
    struct mk_journal_opening opening = {mk_journal_opening_Read};
    struct mk_journal_question *q = &opening.u.read;

    truth_prepare();
    q->after.deployment = mk_short_id(&truth.anchor.deployment);
    q->after.point.count = fuzz_below(r, 20);
    q->inclusive = fuzz_below(r, 2) == 0;
    q->surface = (struct mk_opt_id){fuzz_below(r, 2) == 0, truth.blocks->head.chains.v->surface};
    q->key = (struct mk_opt_blob){fuzz_below(r, 2) == 0, {&numbers[fuzz_below(r, 8)], 1}};
    mk_encode(out, &mk_journal_opening_type, &opening);
}

bool fuzz_journal_cursor(const uint8_t *p, size_t n)
{
    char text[MK_JOURNAL_CURSOR_MAX];
    struct mk_cursor c, again;

    if (!mk_cursor_parse(&c, mk_bytes_str(MK_BYTES(p, n))))
        return false;
    mk_cursor_print(text, &c);
    FUZZ_CHECK(mk_cursor_parse(&again, mk_str_of(text)));
    FUZZ_CHECK(again.place.deployment == c.place.deployment &&
               mk_block_point_cmp(again.place.point, c.place.point) == 0 &&
               memcmp(again.hash, c.hash, sizeof c.hash) == 0);
    return true;
}

void fuzz_make_journal_cursor(struct fuzz_random *r, struct mk_buf *out)
{
    struct mk_cursor c = {{fuzz_u64(r) | 1}};
    char text[MK_JOURNAL_CURSOR_MAX];

    c.place.point.count = fuzz_odd_number(r);
    c.place.point.entry = fuzz_odd_number(r);
    c.hash[0] = (uint8_t)fuzz_u64(r);
    mk_cursor_print(text, &c);
    mk_buf_put_str(out, text);
}
