/* history.c - the map `history`: each task's reasons and rejected results, whole (state.h).
 *
 * Only revision 2 writes it; timeline.c takes over from there.
 *
 * A card holds only the last reason, and only its first KiB. Explain is refused when the history
 * has no room. The older commands never are: what they say fits a trace, and is then only there. */
#include "board/state.h"

#include <mosaik/text.h>

#include <string.h>

#define HISTORY_BYTES_MAX                                                  \
    ((uint64_t)32 << 20) /* each gateway that shows a history holds it all \
                          */
#define ELLIPSIS "…"

struct mk_cap board_cap_of_history(const struct board_machine *b)
{
    const uint64_t results = board_has_details(b) ? board_text_bytes_max(b) : 0;

    return (struct mk_cap){"history_bytes", b->keeping.history_bytes, HISTORY_BYTES_MAX + results,
                           .remedy =
                               "finish or cancel old tasks, so that they can leave the board"};
}

/* The number of a task's notes; *ret_bytes is their size. */
static uint32_t history_measure(const struct mk_surfaces *s, uint64_t *ret_bytes,
                                const struct mk_id *task)
{
    struct board_note_key key = {*task};
    struct mk_arena arena = {0};
    struct mk_bytes note;

    *ret_bytes = 0;
    while (mk_map_get(s, BOARD_HISTORY, mk_encode_in(&arena, &board_note_key_type, &key), &note) ==
           0) {
        *ret_bytes += note.n;
        key.index++;
    }
    mk_arena_done(&arena);
    return key.index;
}

uint64_t board_history_bytes(const struct board_machine *b, const struct mk_surfaces *s,
                             const struct mk_id *task)
{
    uint64_t bytes;

    if (board_has_details(b))
        return board_timeline_bytes(s, board_detail_of(b, task));
    history_measure(s, &bytes, task);
    return bytes;
}

static uint32_t history_count(const struct mk_apply *a, const struct mk_id *task)
{
    uint64_t bytes;

    return history_measure(mk_apply_surfaces(a), &bytes, task);
}

bool board_history_has_room(const struct board_machine *b, const struct mk_apply *a,
                            const struct mk_id *task)
{
    return board_has_history(b) && !board_has_details(b) &&
           b->keeping.history_bytes < HISTORY_BYTES_MAX && history_count(a, task) < BOARD_NOTES_MAX;
}

void board_history_add(struct board_machine *b, struct mk_apply *a, const struct mk_id *task,
                       const struct board_note *note)
{
    const uint32_t n = history_count(a, task);
    const struct board_note *last =
        n > 0 ? mk_apply_get(a, BOARD_HISTORY, &(struct board_note_key){*task, n - 1}) : NULL;
    const struct mk_bytes bytes = mk_encode_in(mk_apply_arena(a), &board_note_type, note);

    if (note->text.n == 0 && note->attachments.n == 0 && note->cites.n == 0)
        return;
    if (last != NULL && mk_bytes_eq(bytes, mk_encode_in(mk_apply_arena(a), &board_note_type, last)))
        return; /* a command was repeated */
    mk_apply_set(a, BOARD_HISTORY, &(struct board_note_key){*task, n}, note);
    b->keeping.history_bytes += bytes.n;
}

void board_history_save_result(struct board_machine *b, struct mk_apply *a,
                               const struct board_entry *e)
{
    const struct board_submit *s = coa_table_find(&b->submissions, &e->id);

    if (s != NULL && board_history_has_room(b, a, &e->id))
        board_history_add(b, a, &e->id,
                          &(struct board_note){.seq = board_card_of(b, &e->id)->result.v.seq,
                                               .by = e->task.state.u.held.by,
                                               .text = s->result,
                                               .cites = s->cites,
                                               .attachments = s->attachments});
}

void board_history_adopt(struct board_machine *b, struct mk_apply *a)
{
    for (size_t i = 0; i < b->cards.n; i++) {
        const struct board_card *card = coa_table_at(&b->cards, i);
        const struct board_outcome *last = &card->last.v;

        if (card->last.some)
            board_history_add(
                b, a, &card->id,
                &(struct board_note){
                    last->seq, {true, last->cause}, last->by, mk_str_bytes(last->reason)});
    }
}

void board_history_forget(struct board_machine *b, struct mk_apply *a, const struct mk_id *task)
{
    uint64_t bytes;

    for (uint32_t n = history_measure(mk_apply_surfaces(a), &bytes, task); n > 0; n--)
        mk_apply_set(a, BOARD_HISTORY, &(struct board_note_key){*task, n - 1}, NULL);
    b->keeping.history_bytes -= bytes;
}

/* --- the commands that give a reason ---------------------------------------------------------- */

struct mk_str board_reason_of(struct mk_bytes text, struct mk_arena *arena)
{
    size_t n = BOARD_REASON_MAX - strlen(ELLIPSIS);
    struct mk_buf excerpt = {0};

    if (text.n == 0 || !mk_utf8_valid(text.p, text.n))
        return MK_STR("");
    if (text.n <= BOARD_REASON_MAX)
        return (struct mk_str){(const char *)text.p, text.n};
    while (!mk_utf8_valid(text.p, n))
        n--;
    mk_buf_put(&excerpt, text.p, n);
    mk_buf_put_str(&excerpt, ELLIPSIS);
    return mk_arena_keep(arena, &excerpt);
}

static const struct {
    enum board_cause_tag cause;
    enum board_command_tag command;
} endings[] = {{board_cause_GivenBack, board_command_GiveBack},
               {board_cause_Failed, board_command_Fail},
               {board_cause_Cancelled, board_command_Cancel},
               {board_cause_Redo, board_command_Redo},
               {board_cause_Accepted, board_command_Accept}};

bool board_plain_command(struct board_command *ret, const struct board_explain *x,
                         struct mk_arena *arena)
{
    const struct mk_str reason = board_reason_of(mk_str_bytes(x->text), arena);

    for (size_t i = 0; i < MK_COUNT(endings); i++) {
        if (endings[i].cause != x->cause.tag)
            continue;
        *ret = (struct board_command){endings[i].command, .u.fail = {x->task, x->fence, reason}};
        if (ret->tag == board_command_Cancel)
            ret->u.cancel = (struct board_cancel){x->task, reason};
        return true;
    }
    return false;
}

bool board_note_of(struct board_note *ret, const struct board_command *c)
{
    const struct board_explain *x = &c->u.explain;

    if (c->tag == board_command_Explain) {
        *ret = (struct board_note){.cause = {true, x->cause},
                                   .text = mk_str_bytes(x->text),
                                   .cites = x->cites,
                                   .attachments = x->attachments};
        return true;
    }
    for (size_t i = 0; i < MK_COUNT(endings); i++) {
        if (endings[i].command != c->tag)
            continue;
        *ret = (struct board_note){.cause = {true, {endings[i].cause}},
                                   .text = mk_str_bytes(c->tag == board_command_Cancel
                                                            ? c->u.cancel.reason
                                                            : c->u.fail.reason)};
        return true;
    }
    return false;
}
