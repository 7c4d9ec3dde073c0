/* posts.c - the commands that add tasks: Post, Plan, Create and Import (state.h). */
#include "board/state.h"

#include "kit/numbers.h"

#include <internal/apply.h>

static struct mk_id posts_id(const struct mk_apply *a, uint64_t nonce)
{
    return society_posted_id("task|", mk_apply_deployment(a), mk_apply_sender(a), nonce);
}

/* Each of the three commands as the most general one. */
static struct board_create posts_general(const struct board_command *c)
{
    const struct board_post *post = &c->u.post;
    const struct board_plan *plan = &c->u.plan;

    if (c->tag == board_command_Post)
        return (struct board_create){post->nonce, .text = post->body,
                                     .fields = {BOARD_PRIORITY_DEFAULT}, .cites = post->cites};
    if (c->tag == board_command_Plan)
        return (struct board_create){plan->nonce, .text = plan->body,
                                     .fields = {BOARD_PRIORITY_DEFAULT, .review = plan->review,
                                                .after = plan->after, .tags = plan->tags},
                                     .cites = plan->cites, .attachments = plan->attachments};
    return c->u.create;
}

/* The part that cards and traces show. */
static struct board_plan posts_plan(struct mk_apply *a, const struct board_create *c)
{
    const struct board_fields *f = &c->fields;

    return (struct board_plan){c->nonce,      board_excerpt(c->text, mk_apply_arena(a)),
                               c->cites,      f->after,
                               f->tags,       f->review || f->reviewer.some,
                               c->attachments};
}

/* A client may send a Plan, be upgraded, and repeat it as a Create. So those have one digest. */
static struct mk_id posts_digest(struct mk_apply *a, const struct board_create *c)
{
    const struct board_fields *f = &c->fields;
    const struct board_plan plan = posts_plan(a, c);

    if (c->text.n > BOARD_BODY_MAX || f->priority != BOARD_PRIORITY_DEFAULT || f->parent.some ||
        f->assignee.some || f->reviewer.some)
        return mk_hash_value("create|", NULL, &board_create_type, c);
    return mk_hash(mk_encode_in(mk_apply_arena(a), &board_plan_type, &plan));
}

static int posts_check(const struct board_machine *b, struct mk_apply *a, const struct mk_id *id,
                       const struct board_create *c, bool imported, struct mk_fault *reterr)
{
    if (board_check_label(c->worker, reterr) != 0 ||
        (c->text.n > BOARD_BODY_MAX && !imported &&
         board_timeline_check_room(b, 0, BOARD_FOR_NOTES, reterr) != 0))
        return MK_EREFUSED;
    return board_check_fields(
        b, a, id,
        &(struct board_edit){BOARD_SET_PARENT | BOARD_SET_ASSIGNEE | BOARD_SET_REVIEWER,
                             .to = c->fields},
        imported, reterr);
}

static struct board_entry *posts_add(struct board_machine *b, struct mk_apply *a,
                                     const struct mk_id *id, const struct board_create *c,
                                     struct board_opt_source source)
{
    const struct board_plan plan = posts_plan(a, c);
    const struct board_entry posted = {
        *id, {.author = *mk_apply_sender(a), .at_ms = b->progress.now_ms}, .body = plan.body};
    struct board_entry *e;

    board_index_overrule(b, a, id);
    if (board_is_revised(b))
        coa_table_put(&b->origins,
                      &(struct board_origin){*id, posts_digest(a, c), b->totals.traced});
    e = coa_table_put(&b->unfinished, &posted);
    board_trace(b, a, e,
                (struct board_trace){.author = e->task.author,
                                     .event.tag = board_event_Posted,
                                     .body = plan.body,
                                     .cites = plan.cites});
    e->posted = e->task.seq;
    if (board_is_revised(b))
        board_card_open(b, a, e, &plan);
    if (board_has_details(b))
        board_detail_open(b, a, id, c, source);
    board_open_or_block(b, e);
    board_start_expiry(b, e);
    board_card_refresh_dependants(b, a, id); /* of a forgotten task that had this id */
    return e;
}

/* Of a task from before revision 1 only the body is known, and only until it has ended for good. */
static bool posts_is_retry(const struct board_machine *b, struct mk_apply *a,
                           const struct board_entry *e, const struct board_create *c)
{
    const struct board_origin *origin = coa_table_find(&b->origins, &e->id);
    const struct mk_id digest = posts_digest(a, c);

    if (origin != NULL)
        return mk_id_eq(&origin->digest, &digest);
    return board_has_ended(b, &e->id) || mk_bytes_eq(e->body, c->text);
}

int board_add_task(struct board_machine *b, struct mk_apply *a, struct mk_id *ret_id,
                   const struct board_command *command)
{
    const struct board_create c = posts_general(command);
    const struct board_entry *e;
    struct mk_fault why;

    *ret_id = posts_id(a, c.nonce);
    e = board_find(b, ret_id);
    if (e != NULL && board_is_revised(b) && !posts_is_retry(b, a, e, &c))
        return mk_refuse(a, "nonce: this key has used %llu for another task; choose a new one",
                         (unsigned long long)c.nonce);
    if (e != NULL)
        return 0;
    if (board_is_archived(b, mk_apply_surfaces(a), NULL, ret_id))
        return mk_refuse_for(a, MK_CAUSE_ARCHIVED,
                             BOARD_ARCHIVED " (%s); this key has posted it with nonce %llu",
                             MK_HEX(ret_id), (unsigned long long)c.nonce);
    if (posts_check(b, a, ret_id, &c, /* imported= */ false, &why) != 0)
        return mk_refuse_with(a, &why);
    if (board_check_room(b, a, 1) != 0 || board_check_retained_room(b, a) != 0)
        return MK_EREFUSED;
    posts_add(b, a, ret_id, &c, (struct board_opt_source){0});
    return 0;
}

/* --- importing -------------------------------------------------------------------------------- */

/* The importer stands in as the worker, or as the one who cancels. It frees e. */
static void posts_end_imported(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                               const struct board_import_task *x)
{
    const struct board_conclude whole = {e->id, x->create.worker, .version = 1, .text = x->result};

    if (x->stage.tag != board_stage_Cancelled) {
        board_finish_unclaimed(b, a, e, &whole);
        return;
    }
    b->concluding = &whole;
    board_cancel(b, a, e, board_reason_of(x->result, mk_apply_arena(a)));
    b->concluding = NULL;
}

/* Returns as board_update(). */
static int posts_import_task(struct board_machine *b, struct mk_apply *a,
                             const struct board_import_task *x, struct mk_fault *reterr)
{
    const struct mk_id id = posts_id(a, x->create.nonce);
    const bool ended = x->stage.tag == board_stage_Done || x->stage.tag == board_stage_Cancelled;
    struct board_entry *e;

    if (board_is_known(b, a, &id))
        return MK_EEXISTS;
    if (!ended && (x->stage.tag != board_stage_Open || x->result.n > 0))
        return mk_fault(reterr, MK_EREFUSED,
                        "stage: an imported task is done, cancelled, or open without a result");
    if (posts_check(b, a, &id, &x->create, /* imported= */ true, reterr) != 0)
        return MK_EREFUSED;
    e = posts_add(b, a, &id, &x->create, (struct board_opt_source){true, x->source});
    if (x->extra.n > 0)
        board_timeline_add(b, a, &id,
                           (struct board_record){.by = e->task.author,
                                                 .worker = x->create.worker,
                                                 .kind.tag = board_kind_Imported,
                                                 .text = x->extra});
    if (ended)
        posts_end_imported(b, a, e, x);
    else
        board_publish(b, a, e);
    return 0;
}

static int posts_check_import_room(const struct board_machine *b, struct mk_apply *a,
                                   struct board_import_items items)
{
    size_t added = 0, open = 0;
    struct mk_fault why;

    for (size_t i = 0; i < items.n; i++) {
        const struct board_import_task *x = &items.v[i].u.task;
        struct mk_id id;

        if (items.v[i].tag == board_import_item_Revise)
            open += board_revision_reopens(b, &items.v[i].u.revise);
        if (items.v[i].tag != board_import_item_Task)
            continue;
        id = posts_id(a, x->create.nonce);
        if (!board_is_known(b, a, &id)) {
            added++;
            open += x->stage.tag == board_stage_Open;
        }
    }
    if (added == 0)
        return open > 0 ? board_check_room(b, a, open) : 0;
    if (board_timeline_check_room(b, 0, BOARD_FOR_NOTES, &why) != 0)
        return mk_refuse_with(a, &why);
    return open > 0 && board_check_room(b, a, open) != 0 ? MK_EREFUSED
                                                         : board_check_retained_room(b, a);
}

/* A refusal is replicated state, and its text has the names of these types. */
MK_ENUM_DECLARE(board_import_item_v3, BOARD_IMPORT_ITEM_V3_TABLE)
MK_ENUM_DEFINE(board_import_item_v3, "BoardImportItem", BOARD_IMPORT_ITEM_V3_TABLE)
MK_SEQ_DECLARE(board_import_items_v3, board_import_item_v3)
MK_SEQ_DEFINE(board_import_items_v3, board_import_item_v3, BOARD_IMPORT_MAX, 0)
#define POSTS_IMPORT_V3_TABLE(F, S) F(S, board_import_items_v3, items)
MK_STRUCT_DECLARE(board_import_v3, POSTS_IMPORT_V3_TABLE)
MK_STRUCT_DEFINE(board_import_v3, "BoardImport", POSTS_IMPORT_V3_TABLE)
#define POSTS_COMMAND_V3_TABLE(F, S) F(S, Import, 23, board_import_v3, import)
MK_ENUM_DECLARE(board_import_command_v3, POSTS_COMMAND_V3_TABLE)
MK_ENUM_DEFINE(board_import_command_v3, "BoardCommand", POSTS_COMMAND_V3_TABLE)

int board_check_early_import(struct mk_apply *a, struct mk_bytes command)
{
    const struct mk_type *type = &board_import_command_v3_type;

    if (command.n == 0 || command.p[0] != board_command_Import ||
        mk_decode_in(mk_apply_arena(a), type, command) != NULL)
        return 0;
    return mk_apply_command(a, type, command) != NULL ? 0 : MK_EREFUSED;
}

static int posts_import_item(struct board_machine *b, struct mk_apply *a,
                             const struct board_import_item *x, struct mk_fault *reterr)
{
    if (x->tag == board_import_item_Task)
        return posts_import_task(b, a, &x->u.task, reterr);
    if (x->tag == board_import_item_Revise)
        return board_revise(b, a, &x->u.revise, reterr);
    return board_update(b, a, &x->u.update.update,
                        (struct board_opt_source){true, x->u.update.source}, reterr);
}

int board_import(struct board_machine *b, struct mk_apply *a, struct board_import_items items)
{
    struct board_import_result results[BOARD_IMPORT_MAX];

    if (posts_check_import_room(b, a, items) != 0)
        return MK_EREFUSED;
    for (size_t i = 0; i < items.n; i++) {
        struct mk_fault why;
        const int rv = posts_import_item(b, a, &items.v[i], &why);

        results[i] = (struct board_import_result){rv == 0 ? board_import_result_Added
                                                          : board_import_result_Present};
        if (rv == MK_EREFUSED)
            results[i] = (struct board_import_result){
                board_import_result_Refused,
                .u.refused.reason = mk_arena_str(mk_apply_arena(a), mk_str_of(why.text))};
    }
    mk_apply_answer(a, &board_import_results_type,
                    &(struct board_import_results){results, items.n});
    return 0;
}
