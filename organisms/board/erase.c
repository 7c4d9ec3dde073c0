/* erase.c - the command Erase: which texts it names, and who may erase them (erasing.h). */
#include "board/state.h"

#include <mosaik/erasure.h>
#include <internal/apply.h>

#include <inttypes.h>

MK_STRUCT_DEFINE(board_erase_use, "BoardEraseUse", BOARD_ERASE_USE_TABLE)

#define ERASE_NAMED_MAX 8u /* texts that an entry of the history names */
#define ERASE_ALL_EVENTS UINT8_MAX

/* --- the state -------------------------------------------------------------------------------- */

#define ERASING_TABLES(x) {&(x)->uses, &(x)->leftovers, &(x)->rewrites, &(x)->proposals}

void board_erasing_init(struct board_erasing *ret)
{
    *ret = (struct board_erasing){
        .uses = {&board_erase_use_type, COA_KEY_SIZE(board_erase_use, number)},
        .leftovers = {&board_leftover_type, COA_KEY_SIZE(board_leftover, key)},
        .rewrites = {&board_rewrite_type, COA_KEY_SIZE(board_rewrite, key)},
        .proposals = {&board_proposal_type, COA_KEY_SIZE(board_proposal, member)}};
}

void board_erasing_clear(struct board_erasing *x)
{
    struct coa_table *tables[] = ERASING_TABLES(x);

    for (size_t i = 0; i < MK_COUNT(tables); i++)
        coa_table_clear(tables[i]);
    x->changes = 0;
}

void board_erasing_save(const struct board_erasing *x, struct mk_buf *out)
{
    const struct coa_table *tables[] = ERASING_TABLES(x);

    for (size_t i = 0; i < MK_COUNT(tables); i++)
        coa_table_save(tables[i], out);
    mk_put_varint(out, x->changes);
}

void board_erasing_load(struct board_erasing *x, struct mk_reader *in)
{
    struct coa_table *tables[] = ERASING_TABLES(x);

    for (size_t i = 0; i < MK_COUNT(tables); i++)
        coa_table_load(tables[i], in);
    x->changes = mk_read_varint(in);
}

const struct board_erasing *board_erasing_of(const struct mk_machine *m)
{
    const struct board_machine *b = board_machine_of(mk_machine_innermost(m));

    return board_has_archive(b) ? &b->erasing : NULL;
}

bool board_has_erasure(const struct mk_surfaces *s, const struct mk_id *task)
{
    return mk_map_get(s, BOARD_ERASURES, MK_ID_BYTES(task), &(struct mk_bytes){0}) == 0;
}

/* --- the daily limits ------------------------------------------------------------------------- */

uint64_t board_erasing_due(const struct board_machine *b)
{
    const struct board_erase_use *oldest = coa_table_oldest(&b->erasing.uses);

    return oldest != NULL ? oldest->at_ms + COA_DAY_MS : UINT64_MAX;
}

/* After an idle day, an erasure would otherwise stop counting as soon as time has caught up. */
void board_erasing_advance(struct board_machine *b, struct mk_apply *a, uint64_t before,
                           bool jumped)
{
    struct coa_table *uses = &b->erasing.uses;

    for (size_t i = 0; jumped && i < uses->n; i++) {
        struct board_erase_use *use = coa_table_at(uses, i);
        struct board_erasure *erasure;

        if (before - use->at_ms >= BOARD_STEP_MS)
            continue;
        erasure = mk_apply_get(a, BOARD_ERASURES, &use->task);
        use->at_ms = erasure->at_ms = b->progress.now_ms;
        mk_apply_set(a, BOARD_ERASURES, &use->task, erasure);
    }
    while (board_erasing_due(b) <= b->progress.now_ms)
        coa_table_remove(uses, coa_table_oldest(uses));
}

/* One command, while it is worked out. */
struct erase_plan {
    struct board_machine *board;
    struct mk_apply *apply;
    const struct board_erase *command;
    struct board_key_changes key_changes;
    bool on_board, by_admin;
    struct board_archived task; /* if it is on the board */
    struct mk_buf slots;        /* those that are erased */
    uint32_t denied;
    uint32_t of_others;
    bool of_others_task; /* all that belongs to the task itself counts once */
};

/* Timelines name the key that acted, which may have been replaced since. */
static bool erase_is_sender(const struct erase_plan *p, const struct mk_peer *key)
{
    const struct mk_peer *sender = mk_apply_sender(p->apply);

    for (size_t i = 0; i < p->key_changes.n && !mk_peer_eq(key, sender); i++)
        if (mk_peer_eq(&p->key_changes.v[i].from, key))
            key = &p->key_changes.v[i].to;
    return mk_peer_eq(key, sender);
}

static int erase_check_limits(const struct erase_plan *p)
{
    const struct coa_table *uses = &p->board->erasing.uses;
    uint64_t commands = 0, of_others = 0;

    for (size_t i = 0; i < uses->n;) {
        const struct board_erase_use *first = coa_table_at(uses, i);
        const struct coa_range range = coa_table_range(uses, &first->peer, sizeof first->peer);

        for (i = erase_is_sender(p, &first->peer) ? i : range.end; i < range.end; i++) {
            of_others += ((const struct board_erase_use *)coa_table_at(uses, i))->of_others;
            commands++;
        }
    }
    if (of_others + p->of_others > BOARD_ERASED_OF_OTHERS)
        return mk_refuse(p->apply,
                         "limit: a key may erase %u texts of others in 24 hours; this one has "
                         "erased %" PRIu64 " and asks for %u more. Ask their writers or another "
                         "admin, or wait",
                         BOARD_ERASED_OF_OTHERS, of_others, p->of_others);
    if (commands >= BOARD_ERASE_COMMANDS)
        return mk_refuse(p->apply, "limit: a key may erase %u times in 24 hours; wait",
                         BOARD_ERASE_COMMANDS);
    return 0;
}

/* --- choosing the texts ----------------------------------------------------------------------- */

/* A task that is neither here nor archived may be in the hosts' old archives. Any erasure then
 * removes all of it from there, also what others wrote. */
static bool erase_takes_whole_task(const struct erase_plan *p)
{
    return !p->on_board && board_archives(p->board);
}

static bool erase_permits(struct erase_plan *p, const struct board_slot *slot)
{
    if ((erase_is_sender(p, &slot->by) && !erase_takes_whole_task(p)) ||
        (slot->of_task && p->on_board && erase_is_sender(p, &p->task.card.author)))
        return true;
    p->denied += !p->by_admin;
    p->of_others += p->by_admin && !(slot->of_task && p->of_others_task);
    p->of_others_task |= slot->of_task;
    return p->by_admin;
}

static int erase_compare(const struct board_cut *cut, const struct board_slot *slot)
{
    if (cut->kind.tag != slot->kind)
        return cut->kind.tag < slot->kind ? -1 : 1;
    return (cut->index > slot->index) - (cut->index < slot->index);
}

/* Takes a slot's cuts from the front of *io, and applies them to the plan's copy of the task. */
static int erase_consider(struct erase_plan *p, struct board_cuts *io,
                          const struct board_slot *slot)
{
    struct mk_arena *arena = mk_apply_arena(p->apply);
    struct board_cuts own = {io->v, 0};
    struct mk_bytes left;

    for (; io->n > 0 && erase_compare(io->v, slot) == 0; io->v++, io->n--)
        own.n++;
    if ((own.n == 0 && !p->command->everything) || !erase_permits(p, slot))
        return 0;
    if (!board_slot_cut(&left, slot, own, arena))
        return mk_refuse(p->apply, "cuts: they overlap, or pass the end of their text");
    board_slot_replace(&p->task, slot, left, arena);
    mk_buf_put(&p->slots, slot, sizeof *slot);
    return 0;
}

/* The task's retained traces that have a body; lent from the command's arena. */
static const struct board_trace *erase_traces(const struct erase_plan *p, size_t *ret_n)
{
    const struct mk_surfaces *s = mk_apply_surfaces(p->apply);
    const uint64_t last = mk_surface_index(s, BOARD_TRACES);
    struct mk_arena *arena = mk_apply_arena(p->apply);
    const struct board_trace *traces;
    struct mk_buf found = {0};
    uint64_t first = last + 1;
    struct mk_bytes item;

    while (first > 1 && (mk_stream_get(s, BOARD_TRACES, first - 1, &item) == 0 ||
                         mk_stream_is_erased(s, BOARD_TRACES, first - 1)))
        first--;
    for (uint64_t i = first; i <= last; i++) {
        struct mk_arena scratch = {0};
        struct board_trace trace;

        if (mk_stream_get(s, BOARD_TRACES, i, &item) == 0 &&
            mk_decode(&trace, &board_trace_type, item, &scratch, NULL) == 0 && trace.body.n > 0 &&
            mk_id_eq(&trace.task, &p->command->task)) {
            trace.body = mk_arena_bytes(arena, trace.body);
            trace.cites = (struct voice_cites){0};
            mk_buf_put(&found, &trace, sizeof trace);
        }
        mk_arena_done(&scratch);
    }
    *ret_n = found.n / sizeof *traces;
    traces = mk_arena_copy(arena, found.p, found.n);
    mk_buf_done(&found);
    return traces;
}

static int erase_choose(struct erase_plan *p, const struct board_trace *traces, size_t n_traces)
{
    const struct board_slots slots =
        p->on_board ? board_slots_of(&p->task, mk_apply_arena(p->apply)) : (struct board_slots){0};
    struct board_cuts rest = p->command->cuts;
    struct board_slot slot;
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < slots.n; i++)
        rv = erase_consider(p, &rest, &slots.v[i]);
    for (size_t i = 0; rv == 0 && i < n_traces; i++) {
        if (!board_slot_of_trace(&slot, &traces[i], slots))
            continue;
        if (traces[i].event.tag == board_event_Claimed) /* its sender did not write the body */
            slot.by = (struct mk_peer){{0}};
        rv = erase_consider(p, &rest, &slot);
    }
    if (rv == 0 && rest.n > 0)
        return mk_refuse(p->apply, "cuts: one is out of order, or the task has no such text");
    return rv;
}

/* Hosts' statements cannot be restored, so they can only be erased as a whole. */
static bool erase_takes_statements(struct erase_plan *p)
{
    const struct mk_id *task = &p->command->task;
    const struct board_places bucket =
        board_bucket_of(mk_apply_surfaces(p->apply), task, mk_apply_arena(p->apply));
    bool stated = false;

    for (size_t i = 0; i < bucket.n; i++)
        stated |=
            bucket.v[i].standing.tag == board_standing_Stated && mk_id_eq(&bucket.v[i].task, task);
    return stated && p->command->everything &&
           erase_permits(p, &(struct board_slot){.of_task = true});
}

/* --- the effects ------------------------------------------------------------------------------ */

static struct mk_bytes erase_describe(const struct erase_plan *p, struct board_slots erased)
{
    struct mk_arena *arena = mk_apply_arena(p->apply);
    struct mk_buf text = {0};

    for (size_t i = 0; i < mk_min(erased.n, ERASE_NAMED_MAX); i++)
        mk_buf_printf(&text, "%s%s", i == 0 ? "Erased all or part of: " : ", ",
                      board_slot_name(&erased.v[i], &p->task, arena));
    if (erased.n > ERASE_NAMED_MAX)
        mk_buf_printf(&text, " and %zu more", erased.n - ERASE_NAMED_MAX);
    mk_buf_put_u8(&text, '.');
    return mk_arena_keep_bytes(arena, &text);
}

/* The new version makes an edit fail that was written from the old text. A full history must not
 * prevent an erasure, which then shows only in the map `erasures`. */
static void erase_change_task(struct erase_plan *p, struct board_slots erased)
{
    struct board_machine *b = p->board;
    const struct mk_id *id = &p->command->task;

    p->task.detail.version++;
    board_task_store_texts(b, p->apply, &p->task);
    board_trace_update(b, p->apply, id, mk_apply_sender(p->apply));
    if (p->task.detail.records < BOARD_RECORDS_MAX / 2 + BOARD_ERASURES_PAST_NOTES)
        board_timeline_add_erasure(b, p->apply, id,
                                   (struct board_record){.by = *mk_apply_sender(p->apply),
                                                         .worker = p->command->worker,
                                                         .text = erase_describe(p, erased)});
    board_publish(b, p->apply, board_find(b, id));
}

static uint64_t erase_record(struct erase_plan *p, struct board_slots erased, bool statements)
{
    struct board_erasing *x = &p->board->erasing;
    const struct mk_id *id = &p->command->task;
    const struct board_erasure *earlier = mk_apply_get(p->apply, BOARD_ERASURES, id);
    struct board_erasure e = earlier != NULL ? *earlier : (struct board_erasure){0};

    e.segments = board_rewrites_begin(p->board, p->apply, id);
    e.number = e.changed = ++x->changes;
    e.seq = mk_surface_index(mk_apply_surfaces(p->apply), BOARD_TRACES);
    e.by = *mk_apply_sender(p->apply);
    e.at_ms = p->board->progress.now_ms;
    for (size_t i = 0; i < erased.n; i++) {
        e.events |= (uint8_t)erased.v[i].events;
        if ((erased.v[i].events & 1u << board_event_Posted) != 0)
            e.text = e.number;
    }
    if (statements || (p->command->everything && p->denied == 0))
        e.events = ERASE_ALL_EVENTS;
    mk_apply_set(p->apply, BOARD_ERASURES, id, &e);
    coa_table_put(&x->uses, &(struct board_erase_use){e.by, board_number_key(e.number), *id,
                                                      p->of_others, e.at_ms});
    return e.number;
}

static int erase_run(struct erase_plan *p)
{
    size_t n_traces;
    const struct board_trace *traces = erase_traces(p, &n_traces);
    const bool statements = !p->on_board && erase_takes_statements(p);
    struct board_slots erased;

    if (erase_choose(p, traces, n_traces) != 0)
        return MK_EREFUSED;
    erased = (struct board_slots){(const void *)p->slots.p, p->slots.n / sizeof *erased.v};
    if (p->denied > 0 && erase_takes_whole_task(p))
        return mk_refuse(p->apply, "author: the task has left the board without a certified "
                                   "record, so only an admin may erase it");
    if (erased.n == 0 && !statements)
        return mk_refuse(p->apply, "%s",
                         p->denied > 0 ? "author: only a text's writer and admins may erase it"
                                       : "nothing: no such text is left to erase");
    if (erase_check_limits(p) != 0)
        return MK_EREFUSED;
    if (p->on_board)
        erase_change_task(p, erased);
    else /* only a later item certifies the erasure of a trace */
        board_trace(p->board, p->apply, &(struct board_entry){p->command->task},
                    (struct board_trace){.author = *mk_apply_sender(p->apply),
                                         .event.tag = board_event_Marked});
    if (statements)
        board_index_overrule(p->board, p->apply, &p->command->task);
    for (size_t i = 0; i < n_traces; i++)
        for (size_t k = 0; k < erased.n; k++)
            if (board_trace_repeats(&traces[i], &erased.v[k]))
                mk_stream_erase(p->apply, BOARD_TRACES, traces[i].seq);
    board_erase_past(p->apply, &p->command->task, erased);
    mk_apply_answer(p->apply, &board_erased_type,
                    &(struct board_erased){erase_record(p, erased, statements),
                                           (uint32_t)erased.n + statements, p->denied});
    return 0;
}

int board_erase(struct board_machine *b, struct mk_apply *a, const struct board_erase *x)
{
    const struct board_detail *detail = board_detail_of(b, &x->task);
    struct erase_plan p = {b,
                           a,
                           x,
                           board_key_changes_of(mk_apply_surfaces(a), mk_apply_arena(a)),
                           detail != NULL,
                           board_sender_is_admin(b, a)};
    struct mk_fault why;
    int rv;

    if (!mk_can_erase(a))
        return mk_refuse(a, "revision: erasing needs all hosts to be newer than 0.4.0");
    if (board_check_label(x->worker, &why) != 0)
        return mk_refuse_with(a, &why);
    if (detail == NULL && board_is_archived(b, mk_apply_surfaces(a), NULL, &x->task)) {
        board_explain_absence(b, mk_apply_surfaces(a), &x->task, &why);
        return mk_refuse_with(a, &why);
    }
    if (detail != NULL && x->version != detail->version)
        return mk_refuse(a, "version: the task is at version %u, not %u; read it again",
                         detail->version, x->version);
    if (p.on_board)
        p.task = board_task_gather(b, a, &x->task);
    /* An import replaces the first entry without a new version. */
    for (size_t i = mk_max(x->records, 1); i < p.task.timeline.n; i++)
        if (p.task.timeline.v[i].kind.tag == board_kind_Imported)
            return mk_refuse(a, "version: an import has updated the task; read it again");
    rv = erase_run(&p);
    mk_buf_done(&p.slots);
    return rv;
}
