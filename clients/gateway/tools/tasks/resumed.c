/* resumed.c - when a task stopped being withheld (withheld.h).
 *
 * A worker's position in the news is only a trace, and the cards do not say what was withheld at
 * that trace. So this looks for later events that can have ended a reason: an edit, a date that has
 * passed, a blocker that is done, and an epic that was reopened or closed. It may find one that
 * ended none, and the task is then reported as ready once more. */
#include "gateway/tools/tasks/withheld.h"

#include <string.h>

#define RESUMED_TABLE(F, S) \
    F(S, mk_id, epic)       \
    F(S, mk_u64, seq) /* the newest such event of it and its ancestors */
MK_STRUCT_DECLARE(door_resumed_epic, RESUMED_TABLE)
MK_STRUCT_DEFINE(door_resumed_epic, "DoorResumedEpic", RESUMED_TABLE)

static bool resumed_by_edit(const struct door_board *v, const struct board_record *r, bool of_epic)
{
    const struct board_edit *edit = &r->kind.u.edited;

    if (r->kind.tag != board_kind_Edited ||
        (mk_peer_eq(&r->by, &v->call->door->key.peer) && door_is_own_worker(v->call, r->worker)))
        return false;
    if (board_postponed_until(edit->from.tags) > r->at_ms &&
        board_postponed_until(edit->to.tags) <= r->at_ms)
        return true;
    if ((edit->changed & BOARD_SET_PARENT) != 0 && edit->from.parent.some &&
        board_family_stop(v->copy.family, &edit->from.parent.v).until_ms > r->at_ms)
        return true;
    return of_epic && (edit->changed & BOARD_SET_AFTER) != 0 && edit->from.after.n > 0;
}

static uint64_t resumed_by_edits(const struct door_resumed *r, const struct board_detail *d,
                                 bool of_epic)
{
    for (uint32_t i = d->updated > r->after && d->version > 1 ? d->records : 0; i > 0; i--) {
        const struct board_record *record = door_task_record(r->view, &d->id, i - 1);

        if (record == NULL || record->seq <= r->after)
            break;
        if (resumed_by_edit(r->view, record, of_epic))
            return record->seq;
    }
    return 0;
}

static uint64_t resumed_by_blockers(const struct door_resumed *r, const struct board_card *epic)
{
    const struct board_copy *copy = &r->view->copy;
    uint64_t seq = 0;

    for (size_t i = 0; i < epic->after.n; i++) {
        const struct mk_id *id = &epic->after.v[i];
        const struct board_card *blocker;

        if ((epic->waiting & 1u << i) == 0 &&
            board_copy_find(copy, &blocker, id, sizeof *id) == 0 && blocker->seq > r->after &&
            !board_family_descends(copy->family, id, &epic->id))
            seq = mk_max(seq, blocker->seq);
    }
    return seq;
}

static uint64_t resumed_of_epic(const struct door_resumed *r, const struct mk_id *id)
{
    const struct board_detail detail = board_copy_detail(&r->view->copy, id);
    const struct board_card *card;
    uint64_t seq;

    if (detail.version == 0 || board_copy_find(&r->view->copy, &card, id, sizeof *id) != 0)
        return 0;
    seq = mk_max(resumed_by_edits(r, &detail, /* of_epic= */ true), resumed_by_blockers(r, card));
    if (card->last.some && card->last.v.cause.tag == board_cause_Redo)
        seq = mk_max(seq, card->last.v.seq);
    /* The board moves a card's `seq` when its date passes. */
    if (board_postponed_until(card->tags) > detail.created_ms ||
        (card->stage.tag == board_stage_Done && card->after.n > 0))
        seq = mk_max(seq, card->seq);
    return seq;
}

/* It climbs to the first ancestor that it knows, and notes each on the way back. */
static uint64_t resumed_of_ancestors(struct door_resumed *r, struct mk_opt_id at)
{
    const struct door_resumed_epic *known = NULL;
    struct mk_buf path = {0};
    uint64_t seq;

    r->epics.type = &door_resumed_epic_type;
    r->epics.key_size = sizeof at.v;
    while (at.some && (known = coa_table_find(&r->epics, &at.v)) == NULL) {
        coa_table_put(&r->epics, &(struct door_resumed_epic){at.v});
        mk_buf_put(&path, &at.v, sizeof at.v);
        at = board_copy_detail(&r->view->copy, &at.v).parent;
    }
    for (seq = known != NULL ? known->seq : 0; path.n > 0;) {
        struct door_resumed_epic *epic;

        path.n -= sizeof at.v;
        epic = coa_table_find(&r->epics, path.p + path.n);
        seq = epic->seq = mk_max(seq, resumed_of_epic(r, &epic->epic));
    }
    mk_buf_done(&path);
    return seq;
}

uint64_t door_resumed_seq(struct door_resumed *r, size_t i)
{
    const struct door_board *v = r->view;
    const struct board_card *card = &v->copy.cards[i];
    const struct board_brief *brief = &v->copy.briefs[i];
    uint64_t seq;

    if (brief->stage != board_stage_Open || brief->posted > r->after ||
        board_withholding_of(v->copy.family, brief->postponed_ms, &brief->parent).until_ms >
            v->copy.now_ms)
        return 0;
    seq = resumed_of_ancestors(r, brief->parent);
    if (brief->changed > r->after) {
        const struct board_detail detail = board_copy_detail(&v->copy, &card->id);

        seq = mk_max(seq, resumed_by_edits(r, &detail, /* of_epic= */ false));
    }
    return seq > r->after ? seq : 0;
}

void door_resumed_done(struct door_resumed *r)
{
    coa_table_clear(&r->epics);
}
