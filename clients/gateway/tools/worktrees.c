/* worktrees.c - see worktrees.h. */
#include "gateway/tools/worktrees.h"

#include "gateway/calls/connection.h"
#include "gateway/calls/moves.h"
#include "gateway/calls/site.h"
#include "gateway/directory/commit_hook.h"
#include "gateway/tools/workspace.h"

#define WORKTREES_MAIL_MAX 256u /* messages that a connection remembers */
#define WORKTREES_BYTES 1500u   /* of `other_worktrees`, which is full after passing this */

static bool worktrees_was_named(struct door_call *c, struct mk_str label)
{
    const struct door_connection *k = door_site_connection(c);

    return k != NULL && label.n > 0 && !door_site_is_pinned(c) &&
           json_object_getn(k->worktrees, label.p, label.n) != NULL;
}

/* `value` is taken. */
static void worktrees_add(json_t *you, struct mk_str label, const char *list, json_t *value)
{
    json_t *all, *row;

    if (!web_has(you, "other_worktrees"))
        json_object_set_new(you, "other_worktrees", json_object());
    all = json_object_get(you, "other_worktrees");
    if (json_object_getn(all, label.p, label.n) == NULL)
        json_object_setn_new(all, label.p, label.n, json_object());
    row = json_object_getn(all, label.p, label.n);
    if (!web_has(row, list))
        json_object_set_new(row, list, json_array());
    if (door_size(all) < WORKTREES_BYTES)
        json_array_append(json_object_get(row, list), value);
    else
        web_set_number(row, "more", web_get_number(row, "more") + 1);
    json_decref(value);
}

void door_worktrees_put_tasks(const struct door_board *v, json_t *io_you)
{
    struct door_call *c = v->call;

    for (size_t i = 0; i < v->copy.n; i++) {
        const struct board_card *card = &v->copy.cards[i];
        struct mk_str label;

        if (!board_is_worker(card, &c->door->key.peer) || door_task_is_mine(v, card))
            continue;
        label = door_moves_claimant(c->door, &card->id, card->fence,
                                    board_copy_detail(&v->copy, &card->id).worker.v);
        if (worktrees_was_named(c, label))
            worktrees_add(io_you, label, "tasks", door_task_name(card));
    }
}

void door_worktrees_put_holds(struct door_call *c, json_t *io_you, const struct door_surface *holds)
{
    for (struct door_held h = {0}; door_holds_next(c, holds, &h);) {
        const struct mk_str label = web_str(door_record_worker(h.record));

        if (!h.is_own && h.hold.until_ms > door_time_ms(holds) && worktrees_was_named(c, label))
            worktrees_add(io_you, label, "holds", json_stringn(h.name.p, h.name.n));
    }
}

void door_worktrees_mark_mail(struct door_call *c, json_t *io_rows)
{
    struct door_connection *k = c->request != NULL ? c->request->connection : NULL;

    for (size_t i = 0; k != NULL && i < json_array_size(io_rows); i++) {
        json_t *row = json_array_get(io_rows, i);
        const char *ref = web_get_text(row, "ref");

        if (!web_is(row, "news", "mail") || ref[0] == '\0')
            continue;
        if (k->mail == NULL)
            k->mail = json_object();
        if (!web_has(k->mail, ref))
            json_object_set_new(k->mail, ref, json_string(door_worker(c)));
        else if (!web_is(k->mail, ref, door_worker(c)))
            json_object_set(row, "already_delivered_to", json_object_get(k->mail, ref));
        if (json_object_size(k->mail) > WORKTREES_MAIL_MAX)
            json_object_del(k->mail, json_object_iter_key(json_object_iter(k->mail)));
    }
}

static bool worktrees_has_other_client(const struct door_connection *k)
{
    for (const struct door_connection *o = k->door->workers.connections; o != NULL; o = o->next) {
        if (o->id != 0 && o->id != k->id && o->has_called && o->worktrees == NULL &&
            mk_str_is(mk_str_of(o->worker), k->worker))
            return true;
    }
    return false;
}

static const char *worktrees_sharing_advice(const struct door_call *c)
{
    const struct door_connection *k = door_site_connection(c);

    if (k == NULL || k->id == 0 || c->worker_named)
        return NULL;
    if (c->worker[0] == '\0')
        return "Your worktree is unknown, so your owner's other windows can get the same tasks and "
               "files, and your own reservations can block your commits. Release your files, take "
               "and reserve again with your checkout's path as `worktree`, and pass that to every "
               "tool that has it.";
    if (worktrees_has_other_client(k))
        return "Another window works in this worktree, and can get the same tasks and files. Work "
               "in "
               "your own and pass its path as `worktree`, or ask your owner to give each window a "
               "--worker name.";
    return NULL;
}

void door_worktrees_warn_if_shared(struct door_call *c)
{
    const char *advice = worktrees_sharing_advice(c), *other = web_get_text(c->result, "warning");
    json_t *repositories =
        advice != NULL ? door_hook_repositories(c->door->loop, c->door->home.path) : NULL;

    if (json_array_size(repositories) > 0)
        json_object_set_new(c->result, "warning",
                            json_sprintf("%s%s%s", other, other[0] != '\0' ? " " : "", advice));
    json_decref(repositories);
}
