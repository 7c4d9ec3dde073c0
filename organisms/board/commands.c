/* commands.c - `coalition board ...`. */
#include "board/state.h"

#include "society/options.h"
#include "typed.h"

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

/* Returns an MK_E code, since a refusal need not be the command's end. */
static int command_execute(struct coa_tool *t, struct mk_bond *bond, const struct board_command *c,
                           struct board_entry *ret, struct mk_fault *reterr)
{
    const struct typed_call call = {&board_command_type, c, &board_entry_type, ret, &t->arena};
    int rv = coa_typed_execute(bond, call, coa_tool_left_ms(t), reterr);

    if (rv == 0 && c->tag == board_command_Claim && ret->task.state.tag != board_state_Held)
        return mk_fault(reterr, MK_EREFUSED, "parked: the task's last attempt has lapsed");
    return rv;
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

static int command_send(struct coa_tool *t, enum board_command_tag tag)
{
    struct board_command *c = mk_arena_take(&t->arena, sizeof *c);
    struct mk_bond *bond = NULL;
    struct board_entry e;
    struct mk_fault fault;
    int status = society_read_options(t, board_command_type.fields[tag].type, &c->u, NULL);

    c->tag = tag;
    if (status == 0)
        status = society_bind(t, "board", &bond);
    if (status == 0)
        status = coa_tool_fail(t, command_execute(t, bond, c, &e, &fault), &fault);
    if (status == 0 && (tag == board_command_Fail || tag == board_command_Cancel))
        return command_explain(t, bond, &e);
    return status != 0 ? status : command_deliver(t, &e, NULL);
}

static int command_post(struct coa_tool *t)
{
    int status = command_send(t, board_command_Post);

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
    return command_send(t, board_command_Release);
}

static int command_done(struct coa_tool *t)
{
    return command_send(t, board_command_Done);
}

static int command_fail(struct coa_tool *t)
{
    return command_send(t, board_command_Fail);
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

static int command_claim(struct coa_tool *t)
{
    struct mk_id named = {{0}};
    struct mk_ids tasks = {&named, 1};
    const struct mk_key *key = NULL;
    struct mk_bond *bond = NULL;
    struct board_entry e;
    struct mk_fault fault;
    int rv = mk_fault(&fault, MK_EREFUSED, "no task is open");
    int status = coa_tool_value(t, "--task", 0, &mk_id_type, &named);

    if (status == 0)
        status = coa_tool_key(t, 0, &key);
    if (status == 0)
        status = society_bind(t, "board", &bond);
    if (status == 0 && !coa_tool_has(t, "--task"))
        status = coa_tool_query(t, bond, &board_query_type,
                                &(struct board_query){board_query_Next, .u.next = {key->peer}},
                                &mk_ids_type, &tasks);
    if (status != 0)
        return status;
    for (size_t i = 0; i < tasks.n && rv == MK_EREFUSED; i++)
        rv = command_execute(t, bond,
                             &(struct board_command){board_command_Claim, .u.claim = {tasks.v[i]}},
                             &e, &fault);
    return rv != 0 ? coa_tool_fail(t, rv, &fault) : command_deliver(t, &e, NULL);
}

static int command_show(struct coa_tool *t)
{
    struct board_query q = {board_query_Show};
    struct mk_bond *bond = NULL;
    struct board_entry e;
    int status = coa_tool_value(t, "--task", 0, &mk_id_type, &q.u.show.task);

    if (status == 0)
        status = society_bind(t, "board", &bond);
    if (status == 0)
        status = coa_tool_query(t, bond, &board_query_type, &q, &board_entry_type, &e);
    if (status != 0)
        return status;
    if (board_result_is_gone(&e))
        return coa_tool_error(t, MK_ENOTFOUND,
                              "the task is done, but newer results have displaced its result; a "
                              "board keeps as many as its `results_mib` allows");
    return command_explain(t, bond, &e);
}

static const char *const options[] = {
    "--body: The task, up to 16 KiB",
    "--result: The result, up to 16 KiB",
    "--file: Read it from this file; - is standard input",
    "--nonce: The same post again, with this key and nonce, changes nothing (default: random)",
    "--reason: Why, up to 1 KiB",
    "--author: Cancel all unfinished tasks of this peer",
    "--cites: A JSON list of evidence pointers",
    "--task: The task's id",
    "--amount: What the mark adds to the task's strength",
    "--fence: The fence that `board claim` printed; the holder must give it",
    "-o: Also write the body to this file",
    NULL};

const struct coa_command board_commands[] = {
    {"board post", "COALITION [ROLE] (--body TEXT | --file FILE) [--nonce N] [--cites JSON]",
     "Post a task.", RESULT_KEYS, command_post, options},
    {"board mark", "COALITION [ROLE] --task ID --amount N [--cites JSON]",
     "Draw agents to a task.\nStronger tasks are taken first, and strength fades.", RESULT_KEYS,
     command_mark, options},
    {"board claim", "COALITION [ROLE] [--task ID] [-o FILE] --key FILE",
     "Take a task for one lease.\nWithout --task it takes the strongest, and of equal ones the "
     "nearest to the key.",
     RESULT_KEYS, command_claim, options},
    {"board renew", "COALITION [ROLE] --task ID --fence N --key FILE",
     "Start the lease of a held task again.", RESULT_KEYS, command_renew, options},
    {"board release", "COALITION [ROLE] --task ID [--fence N] --key FILE",
     "Give a held task back.\nWith its author's key this opens a parked task, and needs no fence.",
     RESULT_KEYS, command_release, options},
    {"board done",
     "COALITION [ROLE] --task ID --fence N [--result TEXT | --file FILE] [--cites JSON] --key FILE",
     "Finish a held task.", RESULT_KEYS, command_done, options},
    {"board fail", "COALITION [ROLE] --task ID --fence N [--reason TEXT] --key FILE",
     "Give up a held task.\nThat counts as one of its attempts.", RESULT_KEYS ", outcome",
     command_fail, options},
    {"board cancel", "COALITION [ROLE] (--task ID | --author PEER) [--reason TEXT] --key FILE",
     "End tasks for good.\nIt takes their author's key or the operator's.",
     RESULT_KEYS ", outcome; with --author: cancelled", command_cancel, options},
    {"board show", "COALITION [ROLE] --task ID [-o FILE]",
     "Print a task's state and its body, or its result once it is done.", RESULT_KEYS ", outcome",
     command_show, options},
    {0},
};
