/* slots.c - lists the texts of a task, and replaces one wherever the task repeats it (erasure.h).
 *
 * The board and its clients both use this, so they agree on what a cut names. */
#include "board/erasure.h"

#include "board/checklist.h"
#include "board/listing.h"
#include "board/state.h"

#include <mosaik/text.h>

#include <inttypes.h>
#include <string.h>

MK_ENUM_DEFINE(board_slot_kind, "BoardSlotKind", BOARD_SLOT_KIND_TABLE)
MK_STRUCT_DEFINE(board_cut, "BoardCut", BOARD_CUT_TABLE)
MK_SEQ_DEFINE(board_cuts, board_cut, BOARD_CUTS_MAX, 0)
MK_STRUCT_DEFINE(board_erase, "BoardErase", BOARD_ERASE_TABLE)
MK_STRUCT_DEFINE(board_rewritten, "BoardRewritten", BOARD_REWRITTEN_TABLE)
MK_STRUCT_DEFINE(board_erasure, "BoardErasure", BOARD_ERASURE_TABLE)
MK_STRUCT_DEFINE(board_erased, "BoardErased", BOARD_ERASED_TABLE)

#define SLOTS_MARK MK_BYTES(BOARD_ERASED, sizeof BOARD_ERASED - 1)
#define SLOTS_OF_TEXT (1u << board_event_Posted | 1u << board_event_Claimed)
#define SLOTS_OF_RESULT (1u << board_event_Marked | 1u << board_event_Done)
#define SLOTS_OF_REASON \
    (1u << board_event_Lapsed | 1u << board_event_Released | 1u << board_event_Parked)
#define SLOTS_SOURCE_FIELDS 3u

bool board_timeline_has_erasure(struct board_timeline timeline)
{
    for (size_t i = 0; i < timeline.n; i++)
        if (board_record_is_erasure(&timeline.v[i]))
            return true;
    return false;
}

bool board_record_is_blank(struct mk_bytes record)
{
    for (size_t i = 0; i < record.n; i++)
        if (record.p[i] != 0)
            return false;
    return true;
}

static bool slots_has_earlier_text(const struct board_record *r)
{
    return r->kind.tag == board_kind_Edited && (r->kind.u.edited.changed & BOARD_SET_TEXT) != 0;
}

static struct mk_str *slots_source_field(struct board_source *s, uint64_t index)
{
    struct mk_str *all[SLOTS_SOURCE_FIELDS] = {&s->author, &s->assignee, &s->status};

    return all[index % SLOTS_SOURCE_FIELDS];
}

/* --- listing ---------------------------------------------------------------------------------- */

struct slots_list {
    const struct board_archived *task;
    struct mk_arena *arena;
    struct mk_buf all;
};

static void slots_add(struct slots_list *l, struct board_slot slot)
{
    if (slot.text.n == 0 || mk_bytes_eq(slot.text, SLOTS_MARK))
        return;
    if (slot.events != 0)
        slot.repeated = slot.events == SLOTS_OF_REASON
                            ? mk_str_bytes(board_reason_of(slot.text, l->arena))
                            : board_excerpt(slot.text, l->arena);
    mk_buf_put(&l->all, &slot, sizeof slot);
}

/* Who wrote the version of the text that entry `end` replaced, or the present one. A holder that
 * checks items has written nothing. After an erasure the versions no longer show that, so then
 * only the reviewer still counts as a writer. */
static struct mk_peer slots_writer(const struct board_archived *t, size_t end, struct mk_bytes text,
                                   bool after_erasure)
{
    for (size_t i = end; i-- > 0;) {
        const struct board_record *r = &t->timeline.v[i];

        if (!slots_has_earlier_text(r))
            continue;
        if (after_erasure ? t->detail.reviewer.some && mk_peer_eq(&t->detail.reviewer.v, &r->by)
                          : !board_checklist_only_differs(r->text, text))
            return r->by;
        break;
    }
    return t->card.author;
}

static void slots_add_texts(struct slots_list *l)
{
    const struct board_archived *t = l->task;
    const bool erased = board_timeline_has_erasure(t->timeline);

    /* A board without an archive may have dropped all but the title. */
    slots_add(l, (struct board_slot){board_slot_kind_Text,
                                     .text = t->text.some ? t->text.v : mk_str_bytes(t->card.title),
                                     .by = slots_writer(t, t->timeline.n, t->text.v, erased),
                                     .of_task = true, .divisible = t->text.some,
                                     .events = SLOTS_OF_TEXT});
    for (size_t i = 0; i < t->timeline.n; i++) {
        const struct board_record *r = &t->timeline.v[i];
        struct board_slot slot = {board_slot_kind_Entry, i, r->text, r->by, .divisible = true};

        slot.of_task = slots_has_earlier_text(r) || r->kind.tag == board_kind_Imported;
        if (slots_has_earlier_text(r))
            slot.by = slots_writer(t, i, r->text, erased);
        slot.events = slots_has_earlier_text(r)           ? SLOTS_OF_TEXT
                      : r->kind.tag == board_kind_Result  ? SLOTS_OF_RESULT
                      : r->kind.tag == board_kind_Outcome ? SLOTS_OF_REASON
                                                          : 0;
        if (!board_record_is_erasure(r))
            slots_add(l, slot);
    }
}

static void slots_add_new_tags(struct slots_list *l, size_t first, struct board_tags tags,
                               const struct mk_peer *by)
{
    for (size_t i = 0; i < tags.n; i++) {
        const struct board_slot *known = (const void *)l->all.p;
        const size_t n = l->all.n / sizeof *known;
        size_t k = first;

        while (k < n && !mk_bytes_eq(known[k].text, mk_str_bytes(tags.v[i])))
            k++;
        if (k == n)
            slots_add(l, (struct board_slot){board_slot_kind_Tag, n - first,
                                             mk_str_bytes(tags.v[i]), *by, .of_task = true});
    }
}

static void slots_add_tags(struct slots_list *l)
{
    const struct board_archived *t = l->task;
    const size_t first = l->all.n / sizeof(struct board_slot);

    for (size_t i = 0; i < t->timeline.n; i++) {
        const struct board_record *r = &t->timeline.v[i];

        if (r->kind.tag == board_kind_Edited) {
            slots_add_new_tags(l, first, r->kind.u.edited.from.tags, &t->card.author);
            slots_add_new_tags(l, first, r->kind.u.edited.to.tags, &r->by);
        }
    }
    slots_add_new_tags(l, first, t->card.tags, &t->card.author);
}

static void slots_add_sources(struct slots_list *l)
{
    const struct board_archived *t = l->task;

    for (uint64_t i = 0; i < (t->timeline.n + 1) * SLOTS_SOURCE_FIELDS; i++) {
        const struct board_record *r =
            i < SLOTS_SOURCE_FIELDS ? NULL : &t->timeline.v[i / SLOTS_SOURCE_FIELDS - 1];
        struct board_opt_source source = r != NULL ? r->source : t->detail.source;

        if (source.some)
            slots_add(l, (struct board_slot){board_slot_kind_Source, i,
                                             mk_str_bytes(*slots_source_field(&source.v, i)),
                                             r != NULL ? r->by : t->card.author, r == NULL});
    }
}

/* by is NULL for the advice of a Redo, whose writer the card does not name. */
static bool slots_entry_gives_reason(const struct board_record *r, const struct mk_peer *by,
                                     struct mk_str reason, struct mk_arena *arena)
{
    return r->kind.tag == board_kind_Outcome &&
           (by != NULL ? mk_peer_eq(&r->by, by)
                       : r->kind.u.outcome.cause.tag == board_cause_Redo) &&
           mk_str_eq(board_reason_of(r->text, arena), reason);
}

static bool slots_timeline_has_reason(const struct slots_list *l, const struct mk_peer *by,
                                      struct mk_str reason)
{
    for (size_t i = l->task->timeline.n; i-- > 0;)
        if (slots_entry_gives_reason(&l->task->timeline.v[i], by, reason, l->arena))
            return true;
    return false;
}

/* What the timeline lacks, since it was full, was dropped or did not exist yet. */
static void slots_add_unrecorded(struct slots_list *l)
{
    const struct board_card *card = &l->task->card;
    const struct board_outcome *last = &card->last.v;

    if (card->result.some && l->task->detail.result == 0)
        slots_add(l, (struct board_slot){board_slot_kind_Result, card->result.v.seq,
                                         l->task->result, card->worker.v, .divisible = true,
                                         .events = SLOTS_OF_RESULT});
    if (card->last.some && !slots_timeline_has_reason(l, &last->by, last->reason))
        slots_add(l,
                  (struct board_slot){board_slot_kind_Reason, last->seq, mk_str_bytes(last->reason),
                                      last->by, .events = SLOTS_OF_REASON});
    if (!slots_timeline_has_reason(l, NULL, card->redo))
        slots_add(l, (struct board_slot){board_slot_kind_Advice, 0, mk_str_bytes(card->redo),
                                         card->author, .events = SLOTS_OF_REASON});
}

struct board_slots board_slots_of(const struct board_archived *task, struct mk_arena *arena)
{
    struct slots_list l = {task, arena};
    struct board_slots slots;

    slots_add_texts(&l);
    slots_add_tags(&l);
    slots_add_sources(&l);
    slots_add_unrecorded(&l);
    slots = (struct board_slots){mk_arena_copy(arena, l.all.p, l.all.n), l.all.n / sizeof *slots.v};
    mk_buf_done(&l.all);
    return slots;
}

/* The writer counts, or a member could erase another's trace by repeating its text. */
bool board_trace_repeats(const struct board_trace *trace, const struct board_slot *slot)
{
    return (slot->events & 1u << trace->event.tag) != 0 &&
           (slot->of_task || mk_peer_eq(&slot->by, &trace->author)) &&
           mk_bytes_eq(trace->body, slot->repeated);
}

bool board_slot_of_trace(struct board_slot *ret, const struct board_trace *trace,
                         struct board_slots of_task)
{
    const unsigned event = 1u << trace->event.tag;

    if (trace->body.n == 0 || mk_bytes_eq(trace->body, SLOTS_MARK))
        return false;
    for (size_t i = 0; i < of_task.n; i++)
        if (board_trace_repeats(trace, &of_task.v[i]))
            return false;
    *ret = (struct board_slot){board_slot_kind_Trace,
                               trace->seq,
                               trace->body,
                               trace->author,
                               (event & SLOTS_OF_TEXT) != 0,
                               .events = event,
                               .repeated = trace->body};
    return true;
}

const char *board_slot_name(const struct board_slot *slot, const struct board_archived *task,
                            struct mk_arena *arena)
{
    static const char *const entries[] = {
        [board_kind_Note] = "a note",      [board_kind_Edited] = "an earlier text",
        [board_kind_Claimed] = "a claim",  [board_kind_Result] = "a result",
        [board_kind_Outcome] = "a reason", [board_kind_Imported] = "the imported record"};

    switch (slot->kind) {
    case board_slot_kind_Text:
        return "the text";
    case board_slot_kind_Entry:
        return mk_arena_printf(arena, "entry %" PRIu64 " (%s)", slot->index + 1,
                               entries[task->timeline.v[slot->index].kind.tag]);
    case board_slot_kind_Tag:
        return "a tag";
    case board_slot_kind_Source:
        return "an imported name or status";
    case board_slot_kind_Result:
        return "the result";
    case board_slot_kind_Reason:
    case board_slot_kind_Advice:
        return "a reason";
    case board_slot_kind_Trace:
        break;
    }
    return mk_arena_printf(arena, "trace %" PRIu64, slot->index);
}

/* --- replacing -------------------------------------------------------------------------------- */

/* A part that is shorter than the mark becomes asterisks, so that no text outgrows its limit. */
bool board_slot_cut(struct mk_bytes *ret, const struct board_slot *slot, struct board_cuts cuts,
                    struct mk_arena *arena)
{
    struct mk_buf left = {0};
    size_t end = 0;

    if (!slot->divisible || cuts.n == 0 || (cuts.n == 1 && cuts.v[0].length == 0)) {
        *ret = SLOTS_MARK;
        return true;
    }
    for (const struct board_cut *c = cuts.v; c < cuts.v + cuts.n; c++) {
        if (c->offset < end || c->length == 0 || (uint64_t)c->offset + c->length > slot->text.n) {
            mk_buf_done(&left);
            return false;
        }
        mk_buf_put(&left, slot->text.p + end, c->offset - end);
        if (c->length >= SLOTS_MARK.n)
            mk_buf_put_str(&left, BOARD_ERASED);
        else
            memset(mk_buf_grow(&left, c->length), '*', c->length);
        end = (size_t)c->offset + c->length;
    }
    mk_buf_put(&left, slot->text.p + end, slot->text.n - end);
    *ret = mk_arena_keep_bytes(arena, &left);
    return true;
}

static struct board_record *slots_entry(struct board_archived *t, uint64_t index)
{
    return (struct board_record *)&t->timeline.v[index];
}

static void slots_set_result_hash(struct board_archived *io, struct mk_bytes result,
                                  struct mk_arena *arena)
{
    io->card.result.v.hash = mk_hash(board_excerpt(result, arena));
    if (io->task.state.tag == board_state_Done)
        io->task.state.u.done.result = io->card.result.v.hash;
}

static void slots_replace_entry(struct board_archived *io, uint64_t index, struct mk_bytes left,
                                struct mk_arena *arena)
{
    struct board_record *r = slots_entry(io, index);
    struct board_outcome *last = &io->card.last.v;

    if (io->card.last.some && slots_entry_gives_reason(r, &last->by, last->reason, arena))
        last->reason = board_reason_of(left, arena);
    if (slots_entry_gives_reason(r, NULL, io->card.redo, arena))
        io->card.redo = board_reason_of(left, arena);
    if (index + 1 == io->detail.result)
        slots_set_result_hash(io, left, arena);
    r->text = left;
}

static void slots_remove_from(struct board_tags *io, struct mk_bytes tag, struct mk_arena *arena)
{
    struct mk_str *kept = mk_arena_take(arena, (io->n + 1) * sizeof *kept);
    size_t n = 0;

    for (size_t i = 0; i < io->n; i++)
        if (!mk_bytes_eq(mk_str_bytes(io->v[i]), tag))
            kept[n++] = io->v[i];
    *io = (struct board_tags){kept, n};
}

static void slots_remove_tag(struct board_archived *io, struct mk_bytes tag, struct mk_arena *arena)
{
    slots_remove_from(&io->card.tags, tag, arena);
    for (size_t i = 0; i < io->timeline.n; i++) {
        struct board_kind *kind = &slots_entry(io, i)->kind;

        if (kind->tag == board_kind_Edited) {
            slots_remove_from(&kind->u.edited.from.tags, tag, arena);
            slots_remove_from(&kind->u.edited.to.tags, tag, arena);
        }
    }
}

void board_slot_replace(struct board_archived *io, const struct board_slot *slot,
                        struct mk_bytes left, struct mk_arena *arena)
{
    const uint64_t source = slot->index / SLOTS_SOURCE_FIELDS;

    switch (slot->kind) {
    case board_slot_kind_Text:
        io->text = (struct board_opt_long_text){true, left};
        left = board_excerpt(left, arena);
        io->card.title = board_title_of(left, mk_arena_take(arena, BOARD_TITLE_MAX));
        io->card.text = mk_hash(left);
        break;
    case board_slot_kind_Entry:
        slots_replace_entry(io, slot->index, left, arena);
        break;
    case board_slot_kind_Tag:
        slots_remove_tag(io, slot->text, arena);
        break;
    case board_slot_kind_Source:
        *slots_source_field(source == 0 ? &io->detail.source.v
                                        : &slots_entry(io, source - 1)->source.v,
                            slot->index) = mk_bytes_str(left);
        break;
    case board_slot_kind_Result:
        io->result = left;
        slots_set_result_hash(io, left, arena);
        break;
    case board_slot_kind_Reason:
        io->card.last.v.reason = mk_bytes_str(left);
        break;
    case board_slot_kind_Advice:
        io->card.redo = mk_bytes_str(left);
        break;
    case board_slot_kind_Trace:
        break;
    }
}
