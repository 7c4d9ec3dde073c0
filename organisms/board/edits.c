/* edits.c - the command Update: edits and notes (state.h). */
#include "board/aside.h"
#include "board/checklist.h"
#include "board/listing.h"
#include "board/state.h"

#include <string.h>

/* The text and the choice of a review are the author's, so an editor changes neither. */
#define EDITOR_FIELDS \
    (BOARD_SET_PRIORITY | BOARD_SET_TAGS | BOARD_SET_PARENT | BOARD_SET_AFTER | BOARD_SET_ASSIGNEE)

#define FIELD(bit, name, type) {BOARD_SET_##bit, offsetof(struct board_fields, name), &type##_type}
static const struct {
    uint16_t bit;
    size_t offset;
    const struct mk_type *type;
} fields[] = {FIELD(PRIORITY, priority, mk_u8),       FIELD(PARENT, parent, mk_opt_id),
              FIELD(ASSIGNEE, assignee, mk_opt_peer), FIELD(REVIEWER, reviewer, mk_opt_peer),
              FIELD(REVIEW, review, mk_bool),         FIELD(AFTER, after, board_after),
              FIELD(TAGS, tags, board_tags)};

static struct board_after edits_union(struct board_after x, struct board_after y,
                                      struct mk_arena *arena)
{
    struct mk_id *ids = mk_arena_take(arena, (x.n + y.n + 1) * sizeof *ids);
    struct board_after all = {ids, 0};

    for (size_t i = 0; i < x.n + y.n; i++)
        if (i < x.n || !board_after_has(all, &y.v[i - x.n]))
            ids[all.n++] = i < x.n ? x.v[i] : y.v[i - x.n];
    return all;
}

/* What the update would change; lent from the command's arena. */
static int edits_plan(const struct board_machine *b, struct mk_apply *a, struct board_edit *ret,
                      const struct board_update *u, struct mk_fault *reterr)
{
    const struct board_card *card = board_card_copy(b, a, &u->task);
    const struct board_detail *d = board_detail_of(b, &u->task);
    const struct board_fields from = {d->priority,  d->parent,   d->assignee, d->reviewer,
                                      card->review, card->after, card->tags};
    struct mk_arena *arena = mk_apply_arena(a);

    *ret = (struct board_edit){0, from, from};
    for (size_t i = 0; i < MK_COUNT(fields); i++)
        if ((u->set & fields[i].bit) != 0)
            memcpy((char *)&ret->to + fields[i].offset, (const char *)&u->fields + fields[i].offset,
                   fields[i].type->size);
    if ((u->set & BOARD_ADD_AFTER) != 0)
        ret->to.after = edits_union(from.after, u->fields.after, arena);
    if (ret->to.after.n > BOARD_AFTER_MAX)
        return mk_fault(reterr, MK_EREFUSED, "after: a task waits for at most %u others",
                        BOARD_AFTER_MAX);
    ret->to.review |= ret->to.reviewer.some;
    for (size_t i = 0; i < MK_COUNT(fields); i++)
        if (!mk_bytes_eq(
                mk_encode_in(arena, fields[i].type, (const char *)&from + fields[i].offset),
                mk_encode_in(arena, fields[i].type, (const char *)&ret->to + fields[i].offset)))
            ret->changed |= fields[i].bit;
    if ((u->set & BOARD_SET_TEXT) != 0 &&
        !mk_bytes_eq(u->text, board_text_of(mk_apply_surfaces(a), &u->task)))
        ret->changed |= BOARD_SET_TEXT;
    if ((u->set & BOARD_HAND_OVER) != 0) /* it is recorded even if the assignee stays */
        ret->changed |= BOARD_SET_ASSIGNEE;
    if (board_sets_aside(b) && board_kept_until(from.tags) != 0) /* it lifts the time limit */
        ret->changed |= u->set & BOARD_SET_ASSIGNEE;
    if (board_awaits_workers(b) &&
        !mk_str_eq(board_awaited_worker(from.tags), board_awaited_worker(u->fields.tags)))
        ret->changed |= u->set & BOARD_SET_ASSIGNEE;
    return 0;
}

/* --- checks ----------------------------------------------------------------------------------- */

int board_check_label(struct mk_str worker, struct mk_fault *reterr)
{
    if (board_label_is_valid(worker))
        return 0;
    return mk_fault(reterr, MK_EREFUSED,
                    "worker: a label has only ASCII letters, digits, '.', '_' and '-'");
}

static bool edits_is_reader(const struct board_machine *b, const struct mk_apply *a,
                            const struct mk_opt_peer *peer)
{
    return peer->some && board_has_role(b, a, &peer->v, board_role_Reader);
}

int board_check_fields(const struct board_machine *b, struct mk_apply *a, const struct mk_id *task,
                       const struct board_edit *edit, bool imported, struct mk_fault *reterr)
{
    if (edit->to.priority > BOARD_PRIORITY_MAX)
        return mk_fault(reterr, MK_EREFUSED, "priority: 0, the most urgent, to %u",
                        BOARD_PRIORITY_MAX);
    if (((edit->changed & BOARD_SET_ASSIGNEE) != 0 && edits_is_reader(b, a, &edit->to.assignee)) ||
        ((edit->changed & BOARD_SET_REVIEWER) != 0 && edits_is_reader(b, a, &edit->to.reviewer)))
        return mk_fault(reterr, MK_EREFUSED,
                        "role: a reader cannot work on or review a task; name another member");
    return board_links_check(b, a, task, edit, imported, reterr);
}

static bool edits_has_note(const struct board_update *u)
{
    return u->note.n > 0 || u->attachments.n > 0;
}

static bool edits_keeps_blockers(const struct board_edit *edit)
{
    for (size_t i = 0; i < edit->from.after.n; i++)
        if (!board_after_has(edit->to.after, &edit->from.after.v[i]))
            return false;
    return true;
}

static bool edits_adds_open_blocker(const struct board_machine *b, const struct board_edit *edit)
{
    for (size_t i = 0; i < edit->to.after.n; i++)
        if (!board_after_has(edit->from.after, &edit->to.after.v[i]) &&
            board_card_of(b, &edit->to.after.v[i]) != NULL)
            return true;
    return false;
}

static bool edits_is_by_holder(const struct board_machine *b, const struct mk_apply *a,
                               const struct board_update *u)
{
    return board_is_holder(b, a, board_find(b, &u->task)) &&
           board_label_matches(&board_detail_of(b, &u->task)->worker, u->worker);
}

static bool edits_holder_checks_items(const struct board_machine *b, const struct mk_apply *a,
                                      const struct board_update *u)
{
    return board_has_roles(b) && (u->set & BOARD_SET_TEXT) != 0 && edits_is_by_holder(b, a, u) &&
           board_checklist_only_differs(board_text_of(mk_apply_surfaces(a), &u->task), u->text);
}

static bool edits_names_other_worker(const struct board_machine *b, const struct board_update *u)
{
    const struct mk_str label = board_awaited_worker(u->fields.tags);

    return board_awaits_workers(b) && label.n > 0 && !mk_str_eq(label, u->worker);
}

static int edits_check_sender(const struct board_machine *b, const struct mk_apply *a,
                              const struct board_update *u, const struct board_edit *edit,
                              struct mk_fault *reterr)
{
    const bool holds = edits_is_by_holder(b, a, u);
    const bool edits = board_has_role(b, a, mk_apply_sender(a), board_role_Editor);
    unsigned allowed = edits ? EDITOR_FIELDS : 0;

    if ((u->set & BOARD_HAND_OVER) != 0 && !holds)
        return mk_fault(reterr, MK_EREFUSED, "held: only the holder of a task hands it over");
    if ((u->set & BOARD_HAND_OVER) != 0 &&
        (!edit->to.assignee.some ||
         (mk_peer_eq(&edit->to.assignee.v, mk_apply_sender(a)) && !edits_names_other_worker(b, u))))
        return mk_fault(reterr, MK_EREFUSED, "assignee: name another member to hand the task to");
    if (holds && edits_keeps_blockers(edit))
        allowed |= BOARD_SET_AFTER;
    if (holds && board_has_roles(b))
        allowed |= BOARD_SET_ASSIGNEE;
    if (edits_holder_checks_items(b, a, u))
        allowed |= BOARD_SET_TEXT;
    if ((edit->changed & ~allowed) == 0 || board_may_manage(b, a, board_find(b, &u->task)))
        return 0;
    if (edits)
        return mk_fault(reterr, MK_EREFUSED,
                        "author: an editor cannot change the text or the review of another's task; "
                        "add a note instead, or take the task to check its checklist");
    return mk_fault(reterr, MK_EREFUSED,
                    "author: only a task's author, its reviewer and admins may edit it; its "
                    "worker may add blockers%s, and anybody a note",
                    board_sets_aside(b)
                        ? ", check its checklist, hand it over, `keep` it or ask a `question`"
                    : board_has_roles(b) ? ", check its checklist and hand it over"
                                         : "");
}

static int edits_check(const struct board_machine *b, struct mk_apply *a,
                       const struct board_update *u, const struct board_edit *edit, bool imported,
                       struct mk_fault *reterr)
{
    const struct board_detail *detail = board_detail_of(b, &u->task);
    const bool retexts = (edit->changed & BOARD_SET_TEXT) != 0;

    if (edits_check_sender(b, a, u, edit, reterr) != 0)
        return MK_EREFUSED;
    if (u->if_version != 0 && u->if_version != detail->version)
        return mk_fault(reterr, MK_EREFUSED,
                        "version: the task is at version %u, not %u; read it again",
                        detail->version, u->if_version);
    if (retexts && board_has_ended(b, &u->task))
        return mk_fault(reterr, MK_EREFUSED,
                        "done: this task has ended; reopen it before changing its text");
    if (imported && retexts && board_has_erasure(mk_apply_surfaces(a), &u->task))
        return mk_fault(reterr, MK_EREFUSED,
                        "erased: a text of this task was erased, so no import changes its text");
    if (board_timeline_check_room(b, detail->records,
                                  edits_has_note(u) || retexts ? BOARD_FOR_NOTES : BOARD_FOR_WORK,
                                  reterr) != 0)
        return MK_EREFUSED;
    return board_check_fields(b, a, &u->task, edit, imported, reterr);
}

/* --- changes ---------------------------------------------------------------------------------- */

/* Readers find a result at the task's `seq`, so this trace does not move that. */
void board_trace_update(struct board_machine *b, struct mk_apply *a, const struct mk_id *task,
                        const struct mk_peer *by)
{
    struct board_entry copy = *board_find(b, task);

    board_trace(b, a, &copy, (struct board_trace){.author = *by, .event.tag = board_event_Marked});
    board_detail_of(b, task)->updated = copy.task.seq;
}

static void edits_set_text(struct board_machine *b, struct mk_apply *a, struct board_card *io,
                           struct mk_bytes text)
{
    struct board_entry e = *board_find(b, &io->id);
    struct board_detail *detail = board_detail_of(b, &io->id);
    const bool parked = e.task.state.tag == board_state_Parked;

    e.body = board_excerpt(text, mk_apply_arena(a));
    if (parked) /* it becomes the newest of a table that expires in order */
        board_stamp(b, &e.task);
    coa_table_put(parked ? &b->parked : &b->unfinished, &e);
    io->title = board_title_of(e.body, mk_arena_take(mk_apply_arena(a), BOARD_TITLE_MAX));
    io->text = mk_hash(e.body);
    detail->text_version = detail->version;
    board_text_set(b, a, &io->id, &text);
}

static void edits_apply(struct board_machine *b, struct mk_apply *a, const struct board_update *u,
                        const struct board_edit *edit)
{
    struct board_card *card = board_card_copy(b, a, &u->task);
    struct board_detail *detail = board_detail_of(b, &u->task);
    struct board_record record = {.by = *mk_apply_sender(a),
                                  .worker = u->worker,
                                  .nonce = u->nonce,
                                  .kind = {board_kind_Edited, .u.edited = *edit}};

    detail->version++;
    detail->priority = edit->to.priority;
    detail->assignee = edit->to.assignee;
    detail->reviewer = edit->to.reviewer;
    card->review = edit->to.review;
    card->tags = edit->to.tags;
    card->after = edit->to.after;
    if ((edit->changed & BOARD_SET_PARENT) != 0)
        board_detail_set_parent(b, a, detail, edit->to.parent);
    if ((edit->changed & BOARD_SET_TEXT) != 0) {
        /* A holder that knew the text still does, so its result must not count as outdated. */
        if (detail->text_version <= mk_max(detail->worked_version, 1) &&
            edits_holder_checks_items(b, a, u))
            detail->worked_version = detail->version;
        record.text =
            mk_arena_bytes(mk_apply_arena(a), board_text_of(mk_apply_surfaces(a), &u->task));
        edits_set_text(b, a, card, u->text);
    }
    board_links_replace(b, &u->task, edit->from.after, edit->to.after);
    board_timeline_add(b, a, &u->task, record);
    board_card_replace(b, a, card);
}

/* A holder that may not postpone a task, and says why it wants to, is asking a question. */
static const struct board_update *edits_as_question(const struct board_machine *b,
                                                    struct mk_apply *a, struct board_edit *io,
                                                    const struct board_update *u)
{
    struct board_update question = *u;

    if (!board_sets_aside(b) || u->set != BOARD_SET_TAGS || u->note.n == 0 ||
        !board_edit_only_postpones(io) || !edits_is_by_holder(b, a, u) ||
        edits_check_sender(b, a, u, io, NULL) == 0)
        return u;
    question.set = BOARD_ASK;
    question.fields.tags.n = 0;
    board_name_worker(&question.fields.tags, u->worker, mk_apply_arena(a));
    io->to = io->from;
    io->changed = 0;
    return mk_arena_copy(mk_apply_arena(a), &question, sizeof question);
}

int board_update(struct board_machine *b, struct mk_apply *a, const struct board_update *u,
                 struct board_opt_source source, struct mk_fault *reterr)
{
    const struct board_detail *detail = board_detail_of(b, &u->task);
    struct board_edit edit;

    if (detail == NULL)
        return board_explain_absence(b, mk_apply_surfaces(a), &u->task, reterr);
    if (u->set >= 2 * (board_sets_aside(b)  ? BOARD_PROGRESS
                       : board_has_roles(b) ? BOARD_HAND_OVER
                                            : BOARD_ADD_AFTER))
        return mk_fault(reterr, MK_EREFUSED, "set: this board does not know all of these fields");
    if ((u->set & BOARD_PROGRESS) != 0)
        return board_aside_progress(b, a, u, edits_is_by_holder(b, a, u), reterr);
    if (board_timeline_has_nonce(a, detail, u->nonce))
        return MK_EEXISTS;
    if (board_check_label(u->worker, reterr) != 0 || edits_plan(b, a, &edit, u, reterr) != 0)
        return MK_EREFUSED;
    u = edits_as_question(b, a, &edit, u);
    if (edits_check(b, a, u, &edit, source.some, reterr) != 0 ||
        board_aside_plan(b, a, &edit, u, edits_is_by_holder(b, a, u), reterr) != 0)
        return MK_EREFUSED;
    if (edit.changed == 0 && !edits_has_note(u))
        return MK_EEXISTS;
    if ((u->set & (BOARD_ASK | BOARD_KEEP)) != 0) { /* first, since it ends any keeping */
        board_set_aside(b, a, board_find(b, &u->task), board_cause_GivenBack);
        board_publish(b, a, board_find(b, &u->task));
    }
    board_trace_update(b, a, &u->task, mk_apply_sender(a));
    if (edit.changed != 0)
        edits_apply(b, a, u, &edit);
    if (edits_has_note(u))
        board_timeline_add(b, a, &u->task,
                           (struct board_record){.by = *mk_apply_sender(a),
                                                 .worker = u->worker,
                                                 .nonce = u->nonce,
                                                 .text = u->note,
                                                 .cites = u->cites,
                                                 .attachments = u->attachments,
                                                 .source = source});
    if ((u->set & BOARD_HAND_OVER) != 0)
        board_take_back(b, a, board_find(b, &u->task), MK_STR("handed to another member"));
    else if (edits_is_by_holder(b, a, u) && edits_adds_open_blocker(b, &edit))
        board_set_aside(b, a, board_find(b, &u->task), board_cause_GivenBack);
    board_publish(b, a, board_find(b, &u->task));
    return 0;
}

void board_edit_unchecked(struct board_machine *b, struct mk_apply *a, const struct board_update *u)
{
    struct board_edit edit;

    if (edits_plan(b, a, &edit, u, NULL) != 0)
        return;
    board_trace_update(b, a, &u->task, mk_apply_sender(a));
    edits_apply(b, a, u, &edit);
    board_publish(b, a, board_find(b, &u->task));
}

/* The first admin other than this peer and the operator, which is not an agent. */
static struct mk_opt_peer edits_successor(const struct mk_apply *a, const struct mk_peer *peer)
{
    struct mk_id cursor = MK_ZERO_ID;
    struct mk_bytes key, value;
    struct mk_peer admin;

    while (mk_map_next(mk_apply_surfaces(a), BOARD_ADMINS, &cursor, &key, &value))
        if (mk_decode(&admin, &mk_peer_type, key, NULL, NULL) == 0 && !mk_peer_eq(&admin, peer) &&
            !mk_apply_is_operator(a, &admin))
            return (struct mk_opt_peer){true, admin};
    return (struct mk_opt_peer){0};
}

uint32_t board_unassign(struct board_machine *b, struct mk_apply *a, const struct mk_peer *peer,
                        uint32_t limit)
{
    uint32_t n = 0;

    for (size_t i = 0; i < b->details.n && n < limit; i++) {
        const struct board_detail *d = coa_table_at(&b->details, i);
        const struct board_card *card = board_card_of(b, &d->id);
        struct board_update u = {d->id};
        struct board_edit edit;

        if (d->assignee.some && mk_peer_eq(&d->assignee.v, peer))
            u.set |= BOARD_SET_ASSIGNEE;
        /* Otherwise its result would wait for somebody who has left. */
        if (card != NULL && card->review && mk_peer_eq(&card->author, peer) &&
            mk_peer_eq(board_reviewer_of(card, d), peer))
            u.fields.reviewer = edits_successor(a, peer);
        if (u.fields.reviewer.some || (d->reviewer.some && mk_peer_eq(&d->reviewer.v, peer)))
            u.set |= BOARD_SET_REVIEWER;
        if (u.set == 0 || board_has_ended(b, &u.task) || edits_plan(b, a, &edit, &u, NULL) != 0)
            continue;
        board_aside_plan(b, a, &edit, &u, /* by_holder= */ false, NULL);
        board_trace_update(b, a, &u.task, mk_apply_sender(a));
        edits_apply(b, a, &u, &edit);
        n++;
    }
    return n;
}
