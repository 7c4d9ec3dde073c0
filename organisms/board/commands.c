/* commands.c - `coalition board ...`. */
#include "board/browse.h"
#include "board/state.h"

#include "kit/field_options.h"
#include "typed.h"

#include <mosaik/cause.h>

#define COMMAND_RETRIES 3u /* while a task moves between the board and its archive */

#define RESULT_KEYS "task, state, fence, strength, body"
#define RESULT_TABLE(F, S)   \
    F(S, mk_id, task)        \
    F(S, board_state, state) \
    F(S, mk_u32, fence)      \
    F(S, mk_u64, strength)   \
    F(S, board_opt_text, body) /* none: empty, or not UTF-8 */
MK_OPTION_DECLARE(board_opt_text, mk_text)
MK_OPTION_DEFINE(board_opt_text, mk_text)
MK_STRUCT_DECLARE(board_result, RESULT_TABLE)
MK_STRUCT_DEFINE(board_result, "BoardResult", RESULT_TABLE)
#define EXPLAINED_TABLE(F, S) \
    RESULT_TABLE(F, S)        \
    F(S, board_outcome, outcome)
MK_STRUCT_DECLARE(board_explained, EXPLAINED_TABLE)
MK_STRUCT_DEFINE(board_explained, "BoardExplained", EXPLAINED_TABLE)
#define CANCELLED_TABLE(F, S) F(S, mk_u32, cancelled)
MK_STRUCT_DECLARE(board_cancelled, CANCELLED_TABLE)
MK_STRUCT_DEFINE(board_cancelled, "BoardCancelled", CANCELLED_TABLE)

/* outcome may be NULL. */
static int command_deliver(struct coa_tool *t, const struct board_entry *e,
                           const struct board_outcome *outcome)
{
    const char *path = coa_tool_word(t, "-o", 0);
    const struct board_opt_text body = {e->body.n > 0 && mk_utf8_valid(e->body.p, e->body.n),
                                        {(const char *)e->body.p, e->body.n}};
    struct board_explained result = {e->id, e->task.state, e->task.fence, e->task.strength, body};

    if (outcome != NULL)
        result.outcome = *outcome;
    coa_tool_say(t, outcome != NULL ? &board_explained_type : &board_result_type, &result);
    if (!body.some && e->body.n > 0 && path == NULL)
        coa_tool_note(t, "body: %zu bytes, not UTF-8; use -o FILE", e->body.n);
    return path != NULL ? coa_tool_write(t, path, /* secret= */ false, e->body) : 0;
}

/* The task that a refusal calls archived. False: it is another outcome. */
static bool command_names_archived(struct mk_id *ret, int status, const struct mk_fault *fault)
{
    struct mk_str text;

    if (mk_cause_of(status, fault) != MK_CAUSE_ARCHIVED)
        return false;
    text = mk_str_of(fault->text);
    (void)mk_str_cut(&text, '(');
    return mk_id_unhex(ret, mk_str_cut(&text, ')')) == 0;
}

static int command_restore(struct coa_tool *t, struct mk_bond *bond, const struct mk_id *task,
                           struct mk_fault *reterr)
{
    struct board_command c = {board_command_Restore};
    const struct typed_call call = {&board_command_type, &c};
    struct board_archived record;
    struct mk_bytes bytes;
    int rv = board_browse_archived(t, bond, &record, &bytes, task, reterr);

    for (uint32_t i = 0; rv == 0 && i < board_part_count(bytes.n); i++) {
        c.u.restore = board_part_of(task, bytes, i);
        rv = coa_typed_execute(bond, call, coa_tool_left_ms(t), reterr);
    }
    return rv;
}

/* Returns an MK_E code, since a refusal need not be the command's end. */
static int command_execute(struct coa_tool *t, struct mk_bond *bond, const struct board_command *c,
                           struct board_entry *ret, struct mk_fault *reterr)
{
    const struct typed_call call = {&board_command_type, c, &board_entry_type, ret, &t->arena};
    int rv = coa_typed_execute(bond, call, coa_tool_left_ms(t), reterr);
    struct mk_id task;

    for (unsigned i = 0; i < COMMAND_RETRIES && command_names_archived(&task, rv, reterr); i++) {
        rv = command_restore(t, bond, &task, reterr);
        if (rv == 0)
            rv = coa_typed_execute(bond, call, coa_tool_left_ms(t), reterr);
    }
    if (rv == 0 && (c->tag == board_command_Claim || c->tag == board_command_Take) &&
        ret->task.state.tag != board_state_Held)
        return mk_fault(reterr, MK_EREFUSED, "parked: the task's last attempt has lapsed");
    return rv;
}

/* The query Show, or what it gave before the task was archived. *ret_last is set only then, and
 * only for a cancelled task. */
static int command_look_up(struct coa_tool *t, struct mk_bond *bond, struct board_entry *ret,
                           struct board_opt_outcome *ret_last, const struct mk_id *task)
{
    const struct board_query q = {board_query_Show, .u.show = {*task}};
    const struct typed_call call = {&board_query_type, &q, &board_entry_type, ret, &t->arena};
    struct mk_fault fault = {{0}};
    int rv = coa_typed_query(bond, call, coa_tool_left_ms(t), &fault);
    struct board_archived r;
    struct mk_bytes bytes;
    struct mk_id id;

    for (unsigned i = 0; i < COMMAND_RETRIES && command_names_archived(&id, rv, &fault); i++) {
        rv = board_browse_archived(t, bond, &r, &bytes, task, &fault);
        if (rv == 0 && bytes.n == 0) {
            rv = coa_typed_query(bond, call, coa_tool_left_ms(t), &fault);
        } else if (rv == 0) {
            *ret = (struct board_entry){*task, r.task, r.card.posted,
                                        board_excerpt(board_archived_result(&r), &t->arena)};
            if (r.card.stage.tag == board_stage_Cancelled)
                *ret_last = r.card.last;
        }
    }
    return coa_tool_fail(t, rv, &fault);
}

/* Delivers a task with its last outcome. A member of the first release refuses that query. */
static int command_explain(struct coa_tool *t, struct mk_bond *bond, const struct board_entry *e)
{
    const struct board_query q = {board_query_Outcome, .u.outcome = {e->id}};
    struct board_opt_outcome outcome = {0};
    const struct typed_call why = {&board_query_type, &q, &board_opt_outcome_type, &outcome,
                                   &t->arena};

    if (e->task.state.tag != board_state_Done &&
        coa_typed_query(bond, why, coa_tool_left_ms(t), NULL) != 0)
        outcome.some = false;
    return command_deliver(t, e, outcome.some ? &outcome.v : NULL);
}

static int command_tags(struct coa_tool *t, struct board_tags *ret)
{
    const unsigned n = coa_tool_count(t, "--tag");
    struct mk_str *tags = mk_arena_take(&t->arena, (n + 1) * sizeof *tags);

    for (unsigned i = 0; i < n; i++)
        tags[i] = mk_str_of(coa_tool_word(t, "--tag", i));
    *ret = (struct board_tags){tags, n};
    if (mk_validate(&board_tags_type, ret, NULL) == 0)
        return 0;
    return coa_tool_misuse(t, "--tag: up to %u, each of up to %u bytes of UTF-8", BOARD_TAGS_MAX,
                           BOARD_TAG_MAX);
}

static int command_attachments(struct coa_tool *t, struct board_attachments *ret)
{
    const unsigned n = coa_tool_count(t, "--attachment");
    struct mk_id *ids = mk_arena_take(&t->arena, (n + 1) * sizeof *ids);

    *ret = (struct board_attachments){ids, n};
    for (unsigned i = 0; i < n; i++) {
        struct mk_str text = mk_str_of(coa_tool_word(t, "--attachment", i));

        if (i == BOARD_ATTACHMENTS_MAX || !mk_str_skip(&text, "blake3:") ||
            mk_id_unhex(&ids[i], text) != 0)
            return coa_tool_misuse(t, "--attachment: up to %u, each blake3: and 64 hex digits",
                                   BOARD_ATTACHMENTS_MAX);
    }
    return 0;
}

static int command_plan(struct coa_tool *t, struct mk_bond *bond, struct board_plan *io)
{
    const unsigned n = coa_tool_count(t, "--after");
    struct mk_id *ids = mk_arena_take(&t->arena, (n + 1) * sizeof *ids);
    int status = n <= BOARD_AFTER_MAX
                     ? command_tags(t, &io->tags)
                     : coa_tool_misuse(t, "--after: up to %u tasks", BOARD_AFTER_MAX);

    io->after = (struct board_after){ids, n};
    for (unsigned i = 0; i < n && status == 0; i++)
        status = board_browse_task(t, bond, "--after", i, &ids[i]);
    return status != 0 ? status : command_attachments(t, &io->attachments);
}

/* The fields that society_read_options() cannot read. */
static int command_complete(struct coa_tool *t, struct mk_bond *bond, struct board_command *io)
{
    struct board_entry e = {0};
    int status;

    if (io->tag == board_command_Post || io->tag == board_command_Plan)
        return io->tag == board_command_Plan ? command_plan(t, bond, &io->u.plan) : 0;
    status = board_browse_task(t, bond, "--task", 0, &io->u.claim.task); /* all others begin so */
    if (status == 0 && io->tag == board_command_Submit)
        status = command_attachments(t, &io->u.submit.attachments);
    if (status != 0 || io->tag < board_command_Accept || coa_tool_has(t, "--fence"))
        return status;
    status = command_look_up(t, bond, &e, &(struct board_opt_outcome){0}, &io->u.accept.task);
    io->u.accept.fence = e.task.fence;
    return status;
}

static int command_send(struct coa_tool *t, enum board_command_tag tag)
{
    struct board_command *c = mk_arena_take(&t->arena, sizeof *c);
    struct mk_bond *bond = NULL;
    struct board_entry e;
    struct mk_fault fault;
    int status = society_read_options(t, board_command_type.fields[tag].type, &c->u,
                                      "task after tags attachments");

    c->tag = tag;
    if (status == 0)
        status = society_bind(t, "board", &bond);
    if (status == 0)
        status = command_complete(t, bond, c);
    if (status == 0)
        status = coa_tool_fail(t, command_execute(t, bond, c, &e, &fault), &fault);
    if (status == 0 && (tag == board_command_Fail || tag == board_command_Cancel))
        return command_explain(t, bond, &e);
    return status != 0 ? status : command_deliver(t, &e, NULL);
}

/* Where it can, each command sends what a board at revision 0 knows. */
static int command_post(struct coa_tool *t)
{
    const bool plans = coa_tool_has(t, "--after") || coa_tool_has(t, "--tag") ||
                       coa_tool_has(t, "--review") || coa_tool_has(t, "--attachment");
    int status = command_send(t, plans ? board_command_Plan : board_command_Post);

    if (status == 0 && !t->json && !coa_tool_has(t, "--key"))
        coa_tool_note(t, "warning: without --key the task belongs to a key that is not kept, so "
                         "only the operator can cancel it");
    return status;
}

static int command_mark(struct coa_tool *t)
{
    return command_send(t, board_command_Mark);
}

static int command_renew(struct coa_tool *t)
{
    return command_send(t, board_command_Renew);
}

static int command_release(struct coa_tool *t)
{
    return command_send(t, coa_tool_has(t, "--reason") ? board_command_GiveBack
                                                       : board_command_Release);
}

static int command_done(struct coa_tool *t)
{
    return command_send(t, coa_tool_has(t, "--attachment") ? board_command_Submit
                                                           : board_command_Done);
}

static int command_fail(struct coa_tool *t)
{
    return command_send(t, board_command_Fail);
}

static int command_accept(struct coa_tool *t)
{
    return command_send(t, board_command_Accept);
}

static int command_redo(struct coa_tool *t)
{
    return command_send(t, board_command_Redo);
}

static int command_cancel_all(struct coa_tool *t)
{
    struct board_command c = {board_command_CancelAll};
    struct board_cancelled all = {0};
    struct mk_bond *bond = NULL;
    uint32_t n = BOARD_BATCH_MAX;
    const struct typed_call call = {&board_command_type, &c, &mk_u32_type, &n};
    struct mk_fault fault;
    int status = society_read_options(t, &board_cancel_all_type, &c.u, NULL);

    if (status == 0)
        status = society_bind(t, "board", &bond);
    for (; status == 0 && n == BOARD_BATCH_MAX; all.cancelled += n)
        status =
            coa_tool_fail(t, coa_typed_execute(bond, call, coa_tool_left_ms(t), &fault), &fault);
    if (status == 0)
        coa_tool_say(t, &board_cancelled_type, &all);
    return status;
}

static int command_cancel(struct coa_tool *t)
{
    return coa_tool_has(t, "--author") ? command_cancel_all(t)
                                       : command_send(t, board_command_Cancel);
}

static int command_suggest(struct coa_tool *t, struct mk_bond *bond, struct mk_ids *ret)
{
    struct board_query q = {board_query_Pick};
    const struct mk_key *key = NULL;
    int status = coa_tool_key(t, 0, &key);

    if (status == 0)
        status = command_tags(t, &q.u.pick.tags);
    if (status != 0)
        return status;
    q.u.pick.peer = key->peer;
    if (q.u.pick.tags.n == 0)
        q = (struct board_query){board_query_Next, .u.next = {key->peer}};
    return coa_tool_query(t, bond, &board_query_type, &q, &mk_ids_type, ret);
}

static int command_claim(struct coa_tool *t)
{
    struct board_command c = {coa_tool_has(t, "--for") ? board_command_Take : board_command_Claim};
    struct mk_id named = {{0}};
    struct mk_ids tasks = {&named, 1};
    struct mk_bond *bond = NULL;
    struct board_entry e;
    struct mk_fault fault;
    int rv = mk_fault(&fault, MK_EREFUSED, "no task is open");
    int status = coa_tool_value(t, "--for", 0, &coa_ms_type, &c.u.take.ms);

    if (status == 0)
        status = society_bind(t, "board", &bond);
    if (status == 0)
        status = coa_tool_has(t, "--task") ? board_browse_task(t, bond, "--task", 0, &named)
                                           : command_suggest(t, bond, &tasks);
    if (status != 0)
        return status;
    for (size_t i = 0; i < tasks.n && rv == MK_EREFUSED; i++) {
        c.u.take.task = tasks.v[i];
        rv = command_execute(t, bond, &c, &e, &fault);
    }
    return rv != 0 ? coa_tool_fail(t, rv, &fault) : command_deliver(t, &e, NULL);
}

/* A result that waits for its review takes the place of the body, as a final one does. */
static void command_put_submitted(struct coa_tool *t, struct mk_bond *bond, struct board_entry *io)
{
    const struct board_query q = {board_query_Texts, .u.texts = {io->id}};
    struct board_texts texts;
    const struct typed_call call = {&board_query_type, &q, &board_texts_type, &texts, &t->arena};

    if (io->task.state.tag == board_state_Held &&
        coa_typed_query(bond, call, coa_tool_left_ms(t), NULL) == 0 && texts.result.n > 0)
        io->body = texts.result;
}

static int command_show(struct coa_tool *t)
{
    struct board_opt_outcome last = {0};
    struct mk_bond *bond = NULL;
    struct board_entry e = {0};
    struct mk_id task = {{0}};
    int status = society_bind(t, "board", &bond);

    if (status == 0)
        status = board_browse_task(t, bond, "--task", 0, &task);
    if (status == 0)
        status = command_look_up(t, bond, &e, &last, &task);
    if (status != 0)
        return status;
    if (board_result_is_gone(&e))
        return coa_tool_error(t, MK_ENOTFOUND,
                              "the task is done, but newer results have displaced its result; a "
                              "board keeps as many as its `results_mib` allows");
    command_put_submitted(t, bond, &e);
    return last.some ? command_deliver(t, &e, &last.v) : command_explain(t, bond, &e);
}

static const char *const options[] = {
    "--body: The task, up to 16 KiB",
    "--result: The result, up to 16 KiB",
    "--file: Read the text from this file; - is standard input",
    "--nonce: An idempotency key: posting again with the same --key and nonce changes nothing "
    "(default: random)",
    "--reason: The reason, up to 1 KiB",
    "--author: Cancel all unfinished tasks of this peer",
    "--cites: A JSON list of evidence pointers",
    "--task: The task's id, or its short id",
    "--after: A task that must be done first",
    "--tag: A tag by which workers select tasks",
    "--review: Make the result wait for `board accept` or `board redo`",
    "--attachment: The id of an artifact",
    "--for: How long the claim lasts without renewal; claiming your own task again extends it",
    "--amount: What the mark adds to the task's strength",
    "--fence: The fencing token that `board claim` printed; required from the claim's holder",
    "-o: Also write the body to this file",
    NULL};

static const char *const list_options[] = {
    "--state: open (default), ready, blocked, withheld, held, review, done, failed, cancelled, "
    "all; with --key also mine, posted",
    "--tag: Only tasks with this tag", "--limit: Tasks on a page (default: 100)",
    "--after: Continue where the previous page ended", NULL};

const struct coa_command board_commands[] = {
    {"board post",
     "COALITION [ROLE] (--body TEXT | --file FILE) [--after ID...] [--tag TAG...] "
     "[--review] [--attachment ID...] [--nonce N] [--cites JSON]",
     "Post a task.", RESULT_KEYS, command_post, options},
    {"board mark", "COALITION [ROLE] --task ID --amount N [--cites JSON]",
     "Raise a task's strength, so that agents take it sooner.\n"
     "Stronger tasks are taken first, and strength decays over time.",
     RESULT_KEYS, command_mark, options},
    {"board claim",
     "COALITION [ROLE] [--task ID] [--tag TAG...] [--for DURATION] [-o FILE] --key FILE",
     "Claim a task for a limited time.\n"
     "Without --task, this claims the strongest task. Ties go to the task whose id is nearest to "
     "your key.",
     RESULT_KEYS, command_claim, options},
    {"board renew", "COALITION [ROLE] --task ID --fence N --key FILE",
     "Renew your claim on a task.", RESULT_KEYS, command_renew, options},
    {"board release", "COALITION [ROLE] --task ID [--fence N] [--reason TEXT] --key FILE",
     "Release a claimed task for others to take.\n"
     "With the author's key, this reopens a parked task and needs no --fence.",
     RESULT_KEYS, command_release, options},
    {"board done",
     "COALITION [ROLE] --task ID --fence N [--result TEXT | --file FILE] "
     "[--attachment ID...] [--cites JSON] --key FILE",
     "Finish a claimed task.", RESULT_KEYS, command_done, options},
    {"board fail", "COALITION [ROLE] --task ID --fence N [--reason TEXT] --key FILE",
     "Report that a claimed task failed.\n"
     "This uses one of the task's attempts.",
     RESULT_KEYS ", outcome", command_fail, options},
    {"board accept", "COALITION [ROLE] --task ID [--fence N] [--reason TEXT] --key FILE",
     "Accept the result of a task that you posted.", RESULT_KEYS, command_accept, options},
    {"board redo", "COALITION [ROLE] --task ID [--fence N] [--reason TEXT] --key FILE",
     "Reject a task's result, and reopen the task.", RESULT_KEYS, command_redo, options},
    {"board cancel", "COALITION [ROLE] (--task ID | --author PEER) [--reason TEXT] --key FILE",
     "Cancel tasks permanently.\n"
     "This needs the key of their author or of the operator.",
     RESULT_KEYS ", outcome; with --author: cancelled", command_cancel, options},
    {"board show", "COALITION [ROLE] --task ID [-o FILE]",
     "Print a task's state, and its text or result.", RESULT_KEYS ", outcome", command_show,
     options},
    {"board list", "COALITION [ROLE] [--state STATE] [--tag TAG] [--limit N] [--after NEXT]",
     "List tasks by state, from the certified maps.\n"
     "Archived tasks come last, newest first.",
     "total, tasks, next", board_browse_list, list_options},
    {0},
};
