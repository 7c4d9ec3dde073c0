/* claim.c - the commands ClaimNext and StartNext, and the map `claims` (claim.h, state.h).
 *
 * The map keeps only the newest outcomes. A command says how many traces there were when its nonce
 * was new, and is refused if an outcome from that time may have been dropped. So a nonce never gets
 * two tasks. Misses have a limit of their own, or idle workers would displace the grants. */
#include "board/claim.h"
#include "board/state.h"

#include <internal/stream_commit.h>
#include <internal/apply.h>

#define CLAIM_RECORDS_BYTES (8u << 10)
#define CLAIM_CONTEXT_BYTES (16u << 10)

MK_STRUCT_DEFINE(board_counts, "BoardCounts", BOARD_COUNTS_TABLE)
MK_STRUCT_DEFINE(board_ready, "BoardReady", BOARD_READY_TABLE)
MK_STRUCT_DEFINE(board_claim_key, "BoardClaimKey", BOARD_CLAIM_KEY_TABLE)
MK_STRUCT_DEFINE(board_grant, "BoardGrant", BOARD_GRANT_TABLE)
MK_ENUM_DEFINE(board_receipt, "BoardReceipt", BOARD_RECEIPT_TABLE)
MK_SEQ_DEFINE(board_claim_records, board_record, BOARD_CLAIM_RECORDS_MAX, 0)
MK_STRUCT_DEFINE(board_briefing, "BoardBriefing", BOARD_BRIEFING_TABLE)
MK_OPTION_DEFINE(board_opt_briefing, board_briefing)
MK_OPTION_DEFINE(board_opt_entry, board_entry)
MK_STRUCT_DEFINE(board_claimed, "BoardClaimed", BOARD_CLAIMED_TABLE)
MK_STRUCT_DEFINE(board_map_entry, "BoardMapEntry", BOARD_MAP_ENTRY_TABLE)
MK_SEQ_DEFINE(board_map_entries, board_map_entry, BOARD_CONTEXT_ENTRIES_MAX, 0)
MK_STRUCT_DEFINE(board_context, "BoardContext", BOARD_CONTEXT_TABLE)
MK_OPTION_DEFINE(board_opt_context, board_context)
MK_STRUCT_DEFINE(board_started, "BoardStarted", BOARD_STARTED_TABLE)
MK_STRUCT_DEFINE(board_nonce, "BoardNonce", BOARD_NONCE_TABLE)

static uint64_t claim_traces(const struct mk_apply *a)
{
    return mk_surface_index(mk_apply_surfaces(a), BOARD_TRACES);
}

/* --- outcomes --------------------------------------------------------------------------------- */

static void claim_store(struct board_machine *b, struct mk_apply *a,
                        const struct board_nonce *nonce, const struct board_receipt *receipt)
{
    const bool granted = receipt->tag == board_receipt_Granted;
    struct coa_table *t = granted ? &b->claims.grants : &b->claims.misses;
    const struct board_nonce *oldest;

    mk_apply_set(a, BOARD_CLAIMS, &nonce->key, receipt);
    coa_table_put(t, nonce);
    if (t->n <= (granted ? BOARD_GRANTS_MAX : BOARD_MISSES_MAX))
        return;
    oldest = coa_table_oldest(t);
    if (granted)
        b->claims.known_from = oldest->traces + 1;
    mk_apply_set(a, BOARD_CLAIMS, &oldest->key, NULL);
    coa_table_remove(t, oldest);
}

static struct board_claim_records claim_newest_records(struct mk_apply *a,
                                                       const struct board_detail *detail)
{
    struct board_record *v = mk_arena_take(mk_apply_arena(a), BOARD_CLAIM_RECORDS_MAX * sizeof *v);
    size_t n = 0, bytes = 0;

    while (n < mk_min(detail->records, BOARD_CLAIM_RECORDS_MAX)) {
        const struct board_note_key key = {detail->id, detail->records - 1 - (uint32_t)n};
        const struct board_record *record = mk_apply_get(a, BOARD_TIMELINE, &key);

        bytes += mk_encoded_len(&board_record_type, record);
        if (bytes > CLAIM_RECORDS_BYTES)
            break;
        v[n++] = *record;
    }
    return (struct board_claim_records){v, n};
}

static bool claim_has_short_name(const struct board_machine *b, struct mk_apply *a,
                                 const struct mk_id *task)
{
    const struct board_card *card = board_card_copy(b, a, task);

    return card != NULL && card->name_bytes == BOARD_NAME_BYTES;
}

static struct board_briefing claim_briefing(const struct board_machine *b, struct mk_apply *a,
                                            const struct board_entry *e)
{
    struct board_briefing x = {*board_card_of(b, &e->id), *board_detail_of(b, &e->id)};
    const struct board_card *parent =
        x.detail.parent.some ? board_card_copy(b, a, &x.detail.parent.v) : NULL;

    if (parent != NULL)
        x.parent_title = parent->title;
    x.posting.some =
        mk_stream_commit(mk_apply_surfaces(a), BOARD_TRACES, e->posted, &x.posting.v) == 0;
    x.short_names = !x.detail.parent.some || claim_has_short_name(b, a, &x.detail.parent.v);
    for (size_t i = 0; i < x.card.after.n; i++)
        x.short_names &= claim_has_short_name(b, a, &x.card.after.v[i]);
    x.records = claim_newest_records(a, &x.detail);
    return x;
}

struct claim_entries {
    struct mk_apply *apply;
    struct board_map_entry *v;
    size_t n, bytes;
};

/* An entry that does not fit is left out, and the worker looks it up. */
static void claim_add_entry(struct claim_entries *io, uint8_t surface, const void *key)
{
    struct mk_arena *arena = mk_apply_arena(io->apply);
    struct board_map_entry e = {surface, mk_encode_in(arena, board_surfaces_v3[surface].key, key)};

    e.value.some = mk_map_get(mk_apply_surfaces(io->apply), surface, e.key, &e.value.v) == 0;
    if (!e.value.some)
        e.value.v = MK_BYTES(NULL, 0);
    if (io->bytes + e.key.n + e.value.v.n > CLAIM_CONTEXT_BYTES)
        return;
    io->bytes += e.key.n + e.value.v.n;
    e.value.v = mk_arena_bytes(arena, e.value.v);
    io->v[io->n++] = e;
}

static void claim_add_relative(struct claim_entries *io, const struct mk_id *task)
{
    const struct board_detail *detail = mk_apply_get(io->apply, BOARD_DETAILS, task);

    claim_add_entry(io, BOARD_BACKLOG, task);
    claim_add_entry(io, BOARD_FINISHED, task);
    claim_add_entry(io, BOARD_DETAILS, task);
    if (detail != NULL && detail->result > 0)
        claim_add_entry(io, BOARD_TIMELINE, &(struct board_note_key){*task, detail->result - 1});
}

static struct board_context claim_context(struct mk_apply *a, const struct board_briefing *x)
{
    struct mk_arena *arena = mk_apply_arena(a);
    struct claim_entries all = {a, mk_arena_take(arena, sizeof *all.v * BOARD_CONTEXT_ENTRIES_MAX)};
    const struct board_trace *first = NULL;
    struct mk_bytes item;

    for (size_t i = 0; i < x->card.after.n; i++)
        claim_add_relative(&all, &x->card.after.v[i]);
    if (x->detail.parent.some) {
        claim_add_relative(&all, &x->detail.parent.v);
        claim_add_entry(&all, BOARD_TEXTS, &x->detail.parent.v);
    }
    if (mk_stream_get(mk_apply_surfaces(a), BOARD_TRACES, x->card.posted, &item) == 0)
        first = mk_decode_in(arena, &board_trace_type, item);
    return (struct board_context){{all.v, all.n}, first != NULL && first->cites.n > 0};
}

static void claim_describe(const struct board_machine *b, struct mk_apply *a,
                           struct board_claimed *io, const struct board_claim_next *c)
{
    const struct board_entry *e = io->receipt.tag == board_receipt_Granted
                                      ? coa_table_find(&b->unfinished, &io->receipt.u.granted.task)
                                      : NULL;

    if (e != NULL)
        io->entry = (struct board_opt_entry){true, *e};
    if (e != NULL && c->worker.some)
        io->briefing = (struct board_opt_briefing){true, claim_briefing(b, a, e)};
}

struct mk_id board_started_digest(const struct board_started *x, struct mk_arena *arena)
{
    const struct mk_bytes parts[] = {
        mk_encode_in(arena, &board_opt_entry_type, &x->claimed.entry),
        mk_encode_in(arena, &board_opt_briefing_type, &x->claimed.briefing),
        mk_encode_in(arena, &board_opt_context_type, &x->context)};

    /* Without a context it is the hash that ClaimNext has always stored. */
    return mk_hash_many(parts, MK_COUNT(parts) - !x->context.some);
}

/* --- the command ------------------------------------------------------------------------------ */

static int claim_check(const struct board_machine *b, struct mk_apply *a,
                       const struct board_claim_next *c)
{
    struct mk_fault why;

    if (c->from < b->claims.known_from)
        return mk_refuse(a, "from: the board no longer knows whether this nonce got a task");
    if (c->from > claim_traces(a))
        return mk_refuse(a, "from: the board does not have that many traces");
    if (c->worker.some && board_check_label(c->worker.v, &why) != 0)
        return mk_refuse_with(a, &why);
    return c->ms != 0 ? board_check_duration(b, a, c->ms) : 0;
}

/* Renewing one's own lapsed claim leaves no trace. That must not move `known_from` past the newest
 * trace, where it would refuse every command. */
static bool claim_may_renew(const struct board_machine *b, const struct mk_apply *a)
{
    const struct board_nonce *oldest = coa_table_oldest(&b->claims.grants);

    return b->claims.grants.n < BOARD_GRANTS_MAX || oldest->traces < claim_traces(a);
}

/* Only the first attempt can be refused: parking a task changes nothing that the checks read. */
static int claim_best(struct board_machine *b, struct mk_apply *a, struct board_receipt *ret,
                      const struct board_claim_next *c)
{
    const struct mk_surfaces *s = mk_apply_surfaces(a);
    const uint64_t ms = c->ms != 0 ? c->ms : b->terms.lease;

    for (unsigned parked = 0; parked < BOARD_BATCH_MAX; parked++) {
        const struct board_card *card =
            board_offers_best(b, s, mk_apply_sender(a), c->worker, &c->match);
        const struct board_entry *e;
        struct mk_id id;

        if (card == NULL) {
            *ret = (struct board_receipt){
                board_receipt_Missed,
                .u.missed = board_offers_count(b, s, mk_apply_sender(a), &c->match).counts};
            return 0;
        }
        id = card->id;
        if ((c->ms != 0 && claim_may_renew(b, a) ? board_take_task : board_claim_task)(
                b, a, board_find(b, &id), ms, c->worker) != 0)
            return MK_EREFUSED;
        e = board_find(b, &id);
        board_publish(b, a, e);
        if (e->task.state.tag == board_state_Held) {
            *ret = (struct board_receipt){board_receipt_Granted, .u.granted = {id, e->task.fence}};
            return 0;
        }
    }
    *ret = (struct board_receipt){board_receipt_Missed, .u.missed = {.ready = true}};
    return 0;
}

int board_claim_next(struct board_machine *b, struct mk_apply *a, const struct board_claim_next *c,
                     bool with_context)
{
    const struct board_nonce nonce = {{*mk_apply_sender(a), c->nonce}, claim_traces(a)};
    const struct board_receipt *earlier = mk_apply_get(a, BOARD_CLAIMS, &nonce.key);
    struct board_started answer = {0};
    struct board_claimed *claimed = &answer.claimed;

    if (earlier != NULL)
        claimed->receipt = *earlier;
    else if (claim_check(b, a, c) != 0 || claim_best(b, a, &claimed->receipt, c) != 0)
        return MK_EREFUSED;
    claim_describe(b, a, claimed, c);
    if (with_context && claimed->briefing.some)
        answer.context = (struct board_opt_context){true, claim_context(a, &claimed->briefing.v)};
    if (earlier == NULL && claimed->entry.some)
        claimed->receipt.u.granted.digest = board_started_digest(&answer, mk_apply_arena(a));
    if (earlier == NULL)
        claim_store(b, a, &nonce, &claimed->receipt);
    if (with_context)
        mk_apply_answer(a, &board_started_type, &answer);
    else
        mk_apply_answer(a, &board_claimed_type, claimed);
    return 0;
}

void board_claim_ready(const struct board_machine *b, const struct mk_surfaces *s,
                       const struct board_wanted *q, struct board_opt_label worker,
                       struct mk_buf *answer)
{
    struct board_ready ready = {.counts.ready = true};

    if (board_offers_best(b, s, &q->peer, worker, &q->match) == NULL)
        ready = board_offers_count(b, s, &q->peer, &q->match);
    ready.traces = mk_surface_index(s, BOARD_TRACES);
    ready.paused = board_pause_ms(b, &q->peer) > 0;
    mk_encode(answer, &board_ready_type, &ready);
}

/* --- snapshots -------------------------------------------------------------------------------- */

void board_claims_reset(struct board_machine *b)
{
    coa_table_clear(&b->claims.grants);
    coa_table_clear(&b->claims.misses);
    b->claims = (struct board_claims){{&board_nonce_type, sizeof(struct board_claim_key)},
                                      {&board_nonce_type, sizeof(struct board_claim_key)}};
    board_offers_clear(b);
}

void board_claims_save(const struct board_machine *b, struct mk_buf *out)
{
    if (!board_has_archive(b))
        return;
    coa_table_save(&b->claims.grants, out);
    coa_table_save(&b->claims.misses, out);
    mk_put_varint(out, b->claims.known_from);
}

void board_claims_load(struct board_machine *b, struct mk_reader *in)
{
    board_claims_reset(b);
    if (!board_has_archive(b))
        return;
    coa_table_load(&b->claims.grants, in);
    coa_table_load(&b->claims.misses, in);
    b->claims.known_from = mk_read_varint(in);
}
