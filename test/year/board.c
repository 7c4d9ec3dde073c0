/* board.c - the board's workload: tasks are posted, marked, claimed and done. */
#include "workload.h"

#include "board/board.h"

#define TASK_BYTES 200u

static int board_post_of(struct run *r, const struct mk_key *author, size_t bytes)
{
    return run_send(r, author,
                    &(struct board_command){board_command_Post,
                                            .u.post = {run_serial(r), run_filler(r, bytes)}});
}

static int board_post(struct run *r, const struct mk_key *author)
{
    return board_post_of(r, author, TASK_BYTES);
}

static const struct board_entry *board_must(struct run *r, const struct mk_key *sender,
                                            struct board_command c)
{
    run_must(r, run_send(r, sender, &c));
    return run_answer(r, &board_entry_type);
}

static const struct board_entry *board_post_and_claim(struct run *r, const struct mk_key *author,
                                                      const struct mk_key *worker)
{
    struct mk_id id;

    run_must(r, board_post(r, author));
    id = ((const struct board_entry *)run_answer(r, &board_entry_type))->id;
    board_must(r, author, (struct board_command){board_command_Mark, .u.mark = {id, 1}});
    return board_must(r, worker, (struct board_command){board_command_Claim, .u.claim = {id}});
}

static int board_finish_with(struct run *r, const struct mk_key *worker,
                             const struct mk_key *author, size_t bytes)
{
    const struct board_entry *e = board_post_and_claim(r, author, worker);

    return run_send(r, worker,
                    &(struct board_command){board_command_Done, .u.done = {e->id, e->task.fence,
                                                                           run_filler(r, bytes)}});
}

static void board_use(struct run *r, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        const struct board_entry *e;

        run_must(r, board_finish_with(r, run_writer(r, i + 1), run_writer(r, i), TASK_BYTES));
        e = run_answer(r, &board_entry_type);
        run_expect(r, e->task.state.tag == board_state_Done, "a task was not done");
    }
    run_pass(r, COA_MINUTE_MS);
}

/* Three tasks that nobody wants, and one whose worker dies. */
static void board_daily(struct run *r)
{
    for (unsigned i = 0; i < 3; i++)
        run_must(r, board_post(r, run_writer(r, i)));
    board_post_and_claim(r, run_writer(r, 0), run_stranger(r));
}

static void board_careless(struct run *r)
{
    run_flood(r, board_post);
}

/* --- to the caps ------------------------------------------------------------------------------ */

static int board_post_largest(struct run *r, const struct mk_key *author)
{
    return board_post_of(r, author, BOARD_BODY_MAX);
}

static int board_finish_largest(struct run *r, const struct mk_key *worker)
{
    return board_finish_with(r, worker, worker, BOARD_BODY_MAX);
}

static int board_cancel_largest(struct run *r, const struct mk_key *author)
{
    struct board_command cancel = {board_command_Cancel};

    run_must(r, board_post_largest(r, author));
    cancel.u.cancel.task = ((const struct board_entry *)run_answer(r, &board_entry_type))->id;
    return run_send(r, author, &cancel);
}

static int board_note_largest(struct run *r, const struct mk_key *author)
{
    struct board_update u = {0};

    run_must(r, board_post(r, author));
    u.task = ((const struct board_entry *)run_answer(r, &board_entry_type))->id;
    u.note = MK_BYTES(mk_arena_take(&r->scratch, BOARD_TEXT_MAX), BOARD_TEXT_MAX);
    return run_send(r, author, &(struct board_command){board_command_Update, .u.update = u});
}

static int board_fail(struct run *r, const struct mk_key *author)
{
    const struct mk_key *worker = run_stranger(r);
    const struct board_entry *e = board_post_and_claim(r, author, worker);

    return run_send(r, worker,
                    &(struct board_command){board_command_Fail, .u.fail = {e->id, e->task.fence}});
}

#define MARKED_TASKS 256u

/* Each key marks each of some tasks, which are posted at the first call. */
static int board_mark(struct run *r, const struct mk_key *peer)
{
    struct mk_id *tasks = r->own;

    if (tasks == NULL) {
        r->own = tasks = mk_arena_take(&r->c->example.arena, MARKED_TASKS * sizeof *tasks);
        for (unsigned i = 0; i < MARKED_TASKS; i++) {
            run_must(r, board_post(r, peer));
            tasks[i] = ((const struct board_entry *)run_answer(r, &board_entry_type))->id;
        }
    }
    return run_send(r, peer,
                    &(struct board_command){board_command_Mark,
                                            .u.mark = {tasks[run_serial(r) % MARKED_TASKS], 1}});
}

static const struct fill fills[] = {
    {"unfinished_tasks", board_post_largest, "open = 40", "open = 16384", .reserve = true},
    {"marks", board_mark, .large = "half_life = \"1d\"", .slow = true, .reserve = true},
    {"parked_tasks", board_fail, "attempts = 1\nopen = 40", "attempts = 1\nopen = 16384"},
    {"result_bytes", board_finish_largest, "results_mib = 1"},
    {"body_bytes", board_cancel_largest, "results_mib = 1", "open = 16384"},
    {"history_bytes", board_note_largest, .large = "open = 16384\nresults_mib = 1", .slow = true},
    {"done_tasks", .slow = true},
    {0},
};

const struct workload board_workload = {"board", board_use, board_careless, fills,
                                        .daily = board_daily};
