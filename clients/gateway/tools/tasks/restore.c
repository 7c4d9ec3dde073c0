/* restore.c - brings archived tasks back onto the board for a command, and repeats it (archived.h).
 *
 * The command is always sent first. So there is one path, whether the task was archived long ago or
 * just after the call had read it, and the mandate has allowed the action before any Restore. */
#include "gateway/tools/tasks/archived.h"

#include <mosaik/cause.h>

#define ROUNDS_MAX 3u /* a restored task stays on the board for thousands of others */

struct restore_state {
    struct mk_buf command;
    struct mk_buf tasks; /* the ids of those that remain */
    uint32_t part;       /* the next of the last of them */
    unsigned rounds;
    bool running;
    bool sent; /* the call's last command was a Restore */
};

static void restore_state_done(void *arg)
{
    struct restore_state *s = arg;

    mk_buf_done(&s->command);
    mk_buf_done(&s->tasks);
}

DOOR_CALL_STATE(restore_state, restore_state_done)

void door_restore_keep(struct door_call *c, struct mk_bytes command)
{
    mk_buf_clear(&restore_state(c)->command);
    mk_buf_put(&restore_state(c)->command, command.p, command.n);
}

bool door_restore_add(struct door_call *c, const struct mk_id *task)
{
    struct restore_state *s = restore_state(c);

    if (s->rounds == ROUNDS_MAX || s->command.n == 0)
        return false;
    if (!mk_id_among(task, (const void *)s->tasks.p, s->tasks.n / sizeof *task))
        mk_buf_put(&s->tasks, task, sizeof *task);
    s->running = true;
    return true;
}

bool door_restore_is_running(struct door_call *c)
{
    return restore_state(c)->running;
}

/* 0: a part was sent. MK_ENOTFOUND: the task needs no more, since it has left the archive. */
static int restore_send_part(struct door_board *v, struct restore_state *s,
                             const struct mk_id *task)
{
    struct door_call *c = v->call;
    const struct door_archived *x;
    struct board_place place;
    int rv = door_archived_locate(v, &place, task, sizeof *task);

    if (rv == 0)
        rv = door_archived_load(v, &x, &place);
    if (rv != 0 || s->part >= board_part_count(x->bytes.n))
        return rv != 0 ? rv : MK_ENOTFOUND;
    door_send(c, v->traces->component, &board_command_type,
              &(struct board_command){board_command_Restore,
                                      .u.restore = board_part_of(task, x->bytes, s->part++)});
    door_archived_progress(c);
    s->sent = true;
    return 0;
}

void door_restore_step(struct door_board *v)
{
    struct door_call *c = v->call;
    struct restore_state *s = restore_state(c);

    if (s->sent && c->status != 0) {
        door_fail_by(c, v->traces->component, c->status, &c->fault);
        return;
    }
    for (; s->tasks.n > 0; s->tasks.n -= sizeof(struct mk_id), s->part = 0) {
        const struct mk_id *last = (const void *)(s->tasks.p + s->tasks.n - sizeof *last);

        if (restore_send_part(v, s, last) != MK_ENOTFOUND)
            return;
    }
    s->running = s->sent = false;
    s->rounds++;
    door_send_bytes(c, v->traces->component, mk_buf_bytes(&s->command));
    door_archived_progress(c);
    door_board_await_command(c);
}

bool door_restore_for_action(struct door_board *v)
{
    struct door_call *c = v->call;

    if (!door_restore_is_running(c) && c->record != NULL && c->sent &&
        mk_cause_of(c->status, &c->fault) == MK_CAUSE_ARCHIVED) {
        const struct mk_id task = web_get_id(c->record, "task");

        door_restore_add(c, &task);
    }
    if (!door_restore_is_running(c))
        return true;
    door_restore_step(v);
    return false;
}
