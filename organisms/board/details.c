/* details.c - the maps `details`, `texts` and `admins` of revision 3 (state.h).
 *
 * A card's layout is fixed, so whatever a task has gained since is in its detail. */
#include "board/state.h"

struct board_detail *board_detail_of(const struct board_machine *b, const struct mk_id *task)
{
    return coa_table_find(&b->details, task);
}

/* --- who may do what -------------------------------------------------------------------------- */

bool board_sender_is_admin(const struct board_machine *b, const struct mk_apply *a)
{
    struct mk_bytes value;

    /* Where silence accepts nothing, somebody must be able to answer for an author who has left. */
    if (b->keeping.retention.retains && board_sent_by_operator(b, a))
        return true;
    return board_has_details(b) && mk_map_get(mk_apply_surfaces(a), BOARD_ADMINS,
                                              MK_ID_BYTES(mk_apply_sender(a)), &value) == 0;
}

bool board_may_manage(const struct board_machine *b, const struct mk_apply *a,
                      const struct board_entry *e)
{
    const struct board_detail *detail = board_detail_of(b, &e->id);
    const struct mk_peer *sender = mk_apply_sender(a);
    const bool works_on_it =
        e->task.state.tag == board_state_Held && mk_peer_eq(&e->task.state.u.held.by, sender);

    return mk_peer_eq(&e->task.author, sender) || board_sender_is_admin(b, a) ||
           (detail != NULL && detail->reviewer.some && mk_peer_eq(&detail->reviewer.v, sender) &&
            !works_on_it);
}

void board_appoint(struct mk_apply *a, struct board_admins admins)
{
    bool changed;

    mk_map_clear(a, BOARD_ADMINS, &changed);
    for (size_t i = 0; i < admins.n; i++)
        mk_apply_set(a, BOARD_ADMINS, &admins.v[i], &(bool){true});
}

/* --- texts ------------------------------------------------------------------------------------ */

struct mk_bytes board_text_of(const struct mk_surfaces *s, const struct mk_id *task)
{
    struct mk_bytes value, text = {0};

    /* A malformed value counts as a missing one. */
    if (mk_map_get(s, BOARD_TEXTS, MK_ID_BYTES(task), &value) == 0)
        (void)mk_decode(&text, &board_long_text_type, value, NULL, NULL);
    return text;
}

/* The caps on tasks and bodies cover a text's first BOARD_BODY_MAX bytes. */
void board_text_set(struct board_machine *b, struct mk_apply *a, const struct mk_id *task,
                    const struct mk_bytes *text)
{
    if (!board_has_details(b))
        return;
    b->keeping.history_bytes -=
        mk_sub_sat(board_text_of(mk_apply_surfaces(a), task).n, BOARD_BODY_MAX);
    b->keeping.history_bytes += text != NULL ? mk_sub_sat(text->n, BOARD_BODY_MAX) : 0;
    mk_apply_set(a, BOARD_TEXTS, task, text);
}

/* --- details ---------------------------------------------------------------------------------- */

static bool details_is_open(uint32_t stage)
{
    return stage != board_stage_Done && stage != board_stage_Cancelled;
}

void board_detail_count(struct board_machine *b, struct mk_apply *a, struct mk_opt_id parent,
                        int children, int open)
{
    struct board_detail *detail;

    if (!parent.some || (children == 0 && open == 0))
        return;
    detail = board_detail_of(b, &parent.v);
    if (detail == NULL) {
        board_children_add(a, &parent.v, (struct board_children){children, open});
        return;
    }
    detail->children += (uint32_t)children;
    detail->open_children += (uint32_t)open;
    board_detail_publish(b, a, &detail->id);
}

void board_detail_set_parent(struct board_machine *b, struct mk_apply *a,
                             struct board_detail *detail, struct mk_opt_id parent)
{
    const struct board_card *card = board_card_of(b, &detail->id);
    const int open = card != NULL && details_is_open(card->stage.tag);

    board_detail_count(b, a, detail->parent, -1, -open);
    detail->parent = parent;
    board_detail_count(b, a, parent, 1, open);
}

void board_detail_open(struct board_machine *b, struct mk_apply *a, const struct mk_id *task,
                       const struct board_create *c, struct board_opt_source source)
{
    /* Adopted records may name it, if it was forgotten and is now imported again. */
    const struct board_children known = board_children_take(b, a, task);
    const struct board_detail detail = {.id = *task,
                                        .children = (uint32_t)known.children,
                                        .open_children = (uint32_t)known.open_children,
                                        .priority = c->fields.priority,
                                        .assignee = c->fields.assignee,
                                        .reviewer = c->fields.reviewer,
                                        .version = 1,
                                        .text_version = 1,
                                        .created_ms = b->progress.now_ms,
                                        .updated_ms = b->progress.now_ms,
                                        .author = c->worker,
                                        .source = source};

    board_detail_set_parent(b, a, coa_table_put(&b->details, &detail), c->fields.parent);
    board_links_replace(b, task, (struct board_after){0}, c->fields.after);
    board_text_set(b, a, task, &c->text);
    coa_table_put(&b->recent, task);
}

void board_detail_take(struct board_machine *b, const struct board_entry *e,
                       struct board_opt_label worker)
{
    const struct board_card *card = board_card_of(b, &e->id);
    struct board_detail detail = *board_detail_of(b, &e->id);

    if (card->worker.some && card->fence != e->task.fence)
        detail.former = detail.worker;
    detail.worker = worker;
    detail.worked_version = detail.version;
    coa_table_put(&b->details, &detail);
}

void board_detail_follow(struct board_machine *b, struct mk_apply *a, const struct board_card *card,
                         enum board_stage_tag stage)
{
    struct board_detail *detail = board_detail_of(b, &card->id);
    const bool has_result = stage == board_stage_Submitted || stage == board_stage_Done;
    const int opened = (int)details_is_open(stage) - (int)details_is_open(card->stage.tag);

    if (detail == NULL)
        return;
    if (card->worker.some && !has_result && stage != board_stage_Held) {
        detail->former = detail->worker;
        detail->worker = (struct board_opt_label){0};
    }
    if (!has_result)
        detail->result = 0;
    if (opened < 0) {
        coa_table_put(&b->ended, &card->id);
        board_queue_add(b, a, &card->id);
    }
    if (opened > 0) {
        coa_table_remove(&b->ended, &card->id);
        board_queue_remove(b, &card->id);
    }
    board_detail_count(b, a, detail->parent, 0, opened);
}

void board_detail_publish(struct board_machine *b, struct mk_apply *a, const struct mk_id *task)
{
    if (board_has_details(b))
        mk_apply_set(a, BOARD_DETAILS, task, board_detail_of(b, task));
    board_offers_update(b, task);
}

/* The id of a forgotten task may be posted again, and must not inherit children then. */
static void details_leave_family(struct board_machine *b, struct mk_apply *a,
                                 struct board_detail *detail)
{
    const struct mk_id *task = &detail->id;
    uint32_t children = detail->children;

    for (size_t i = 0; children > 0 && i < b->details.n; i++) {
        struct board_detail *child = coa_table_at(&b->details, i);

        if (child->parent.some && mk_id_eq(&child->parent.v, task)) {
            child->parent.some = false;
            board_detail_publish(b, a, &child->id);
            children--;
        }
    }
    board_detail_set_parent(b, a, detail, (struct mk_opt_id){0});
}

void board_detail_forget(struct board_machine *b, struct mk_apply *a, const struct mk_id *task)
{
    struct board_detail *detail = board_detail_of(b, task);

    if (!board_archives(b))
        details_leave_family(b, a, detail);
    board_links_replace(b, task, board_card_copy(b, a, task)->after, (struct board_after){0});
    board_timeline_forget(b, a, detail);
    board_text_set(b, a, task, NULL);
    coa_table_remove(&b->recent, task);
    coa_table_remove(&b->ended, task);
    coa_table_remove(&b->details, task);
    board_detail_publish(b, a, task);
}

static void details_adopt(struct board_machine *b, struct mk_apply *a, const struct board_entry *e)
{
    const struct board_card *card = board_card_copy(b, a, &e->id);
    const struct board_kept *kept = coa_table_find(&b->bodies, &e->id);
    const struct mk_bytes text = kept != NULL ? kept->bytes : e->body;
    const struct mk_id hash = mk_hash(text);

    coa_table_put(&b->details,
                  &(struct board_detail){e->id, BOARD_PRIORITY_DEFAULT, .version = 1,
                                         .text_version = 1, .worked_version = e->task.fence > 0});
    board_links_replace(b, &e->id, (struct board_after){0}, card->after);
    if (mk_id_eq(&hash, &card->text))
        board_text_set(b, a, &e->id, &text);
    if (!details_is_open(card->stage.tag))
        coa_table_put(&b->ended, &e->id);
    board_timeline_adopt(b, a, card);
    board_detail_publish(b, a, &e->id);
}

void board_details_adopt(struct board_machine *b, struct mk_apply *a)
{
    const struct coa_table *tables[] = {&b->unfinished, &b->parked, &b->cancelled, &b->done};

    for (size_t i = 0; i < MK_COUNT(tables); i++)
        for (const struct board_entry *e = coa_table_oldest(tables[i]); e != NULL;
             e = coa_table_newer(e))
            details_adopt(b, a, e);
}
