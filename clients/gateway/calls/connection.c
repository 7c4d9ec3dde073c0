/* connection.c - see connection.h. */
#include "gateway/calls/connection.h"

#include "gateway/calls/call.h"
#include "gateway/calls/moves.h"
#include "gateway/data/git_urls.h"
#include "gateway/directory/cursors.h"
#include "gateway/directory/repositories.h"

#include <string.h>

#define CONNECTION_ROOTS_MAX 32u
#define CONNECTION_ROOTS_MS 1500u /* for the client's answer */

static void connection_set(struct mk_buf *path, const char *value)
{
    mk_buf_clear(path);
    mk_buf_put_str(path, value != NULL ? value : "");
}

int door_connection_open(struct door_connection *k, struct door *d, const char *name,
                         const char *folder, uint64_t id, struct mk_fault *reterr)
{
    struct door_connection opened = {d, d->workers.connections, id, .named = name != NULL,
                                     .fixed = name != NULL};
    const int rv = door_worker_resolve(d, opened.worker, name, folder, reterr);

    if (rv != 0)
        return rv;
    *k = opened;
    d->workers.connections = k;
    memcpy(k->first_worker, k->worker, sizeof k->worker);
    connection_set(&k->start, folder);
    connection_set(&k->folder, folder);
    if (id != 0)
        door_worker_note(d, k->worker, 1);
    return 0;
}

static void connection_leave_worker(const struct door_connection *k)
{
    if (k->id != 0)
        door_worker_note(k->door, k->worker, -1);
}

void door_connection_close(struct door_connection *k)
{
    struct door_connection **link;

    if (k->door == NULL)
        return;
    for (link = &k->door->workers.connections; *link != k;)
        link = &(*link)->next;
    *link = k->next;
    connection_leave_worker(k);
    mk_buf_done(&k->start);
    mk_buf_done(&k->folder);
    json_decref(k->roots);
    json_decref(k->earlier_roots);
    json_decref(k->worktrees);
    json_decref(k->mail);
    *k = (struct door_connection){0};
}

uint64_t door_connection_id(struct mk_env *loop)
{
    uint64_t id;

    mk_entropy(loop, &id, sizeof id);
    return id >> 11 | 1; /* JSON keeps 53 bits */
}

bool door_connection_is_open(const struct door *d, const json_t *record)
{
    const struct door_connection *k = d->workers.connections;

    while (k != NULL && (k->id == 0 || k->id != web_get_number(record, "connection")))
        k = k->next;
    return k != NULL;
}

void door_connection_share_news(struct door_connection *k, const char *worker)
{
    const struct door *d = k->door;

    if (k->has_called && worker[0] != '\0' && !door_cursors_exist(d->loop, d->home.path, worker))
        door_cursors_catch_up(d->loop, d->home.path, worker, k->worker);
}

/* --- choosing among roots --------------------------------------------------------------------- */

/* A checkout that is missing has empty paths. */
static struct door_checkout connection_checkout(const struct door *d, const char *folder,
                                                struct mk_arena *a)
{
    struct door_checkout checkout = {"", "", "", ""};

    door_checkout_find(d->loop, &checkout, folder, a);
    return checkout;
}

struct connection_survey {
    struct door_checkout start, present;
    struct door_checkout first; /* of the roots that are opted in */
    json_t *first_root;
    bool several;               /* repositories are opted in */
    bool has_present;           /* among those */
    bool has_start, has_others; /* repositories, opted in or not */
};

static uint64_t connection_survey(struct door_connection *k, struct connection_survey *io,
                                  uint64_t patience_ms, struct mk_arena *a)
{
    for (size_t i = 0; i < json_array_size(k->roots); i++) {
        json_t *root = json_array_get(k->roots, i), *repository;
        const struct door_checkout checkout = connection_checkout(k->door, web_str(root).p, a);
        uint64_t wait_ms;
        bool opted_in;

        if (checkout.root[0] == '\0')
            continue;
        wait_ms = door_repositories_get(
            k->door, &repository,
            &(struct door_repository_query){&checkout, .patience_ms = patience_ms,
                                            .wake = door_connections_wake});
        if (wait_ms > 0)
            return wait_ms;
        opted_in = web_has(repository, "tag");
        json_decref(repository);
        *(strcmp(checkout.common, io->start.common) == 0 ? &io->has_start : &io->has_others) = true;
        if (opted_in && io->first_root == NULL) {
            io->first = checkout;
            io->first_root = root;
        }
        io->several |= opted_in && strcmp(checkout.common, io->first.common) != 0;
        io->has_present |= opted_in && strcmp(checkout.root, io->present.root) == 0;
    }
    return 0;
}

static bool connection_is_new_root(const struct door_connection *k, json_t *root)
{
    for (size_t i = 0; i < json_array_size(k->earlier_roots); i++) {
        if (json_equal(json_array_get(k->earlier_roots, i), root))
            return false;
    }
    return k->earlier_roots != NULL;
}

/* A client stays where it is while that is a root, unless it has put a new worktree first. NULL:
 * the roots do not tell which repository it works in, and a guess could leave files unprotected. */
static const char *connection_choose(struct door_connection *k, const struct connection_survey *s)
{
    if (s->first_root == NULL)
        return s->has_others && !s->has_start ? NULL : mk_buf_text(&k->start);
    if (!s->has_present)
        return s->several && strcmp(s->first.common, s->present.common) != 0
                   ? NULL
                   : web_str(s->first_root).p;
    return strcmp(s->first.common, s->present.common) == 0 &&
                   connection_is_new_root(k, s->first_root)
               ? web_str(s->first_root).p
               : mk_buf_text(&k->folder);
}

/* Reservations stay behind in another repository, where they may still be committed. */
static void connection_move(struct door_connection *k, const struct door_checkout *from,
                            const char *folder, struct mk_arena *a)
{
    const char *place = folder[0] != '\0' ? folder : mk_buf_text(&k->start);
    struct door *d = k->door;
    char worker[DOOR_WORKER_BYTES];

    connection_set(&k->folder, folder);
    if (k->fixed || door_worker_resolve(d, worker, NULL, place, NULL) != 0 ||
        strcmp(worker, k->worker) == 0)
        return;
    door_connection_share_news(k, worker);
    door_moves_follow(d, k->id, worker,
                      from->common[0] == '\0' ||
                          strcmp(from->common, connection_checkout(d, place, a).common) == 0);
    connection_leave_worker(k);
    memcpy(k->worker, worker, sizeof worker);
    door_worker_note(d, worker, 1);
}

static uint64_t connection_follow_roots(struct door_connection *k, uint64_t patience_ms)
{
    struct mk_arena a = {0};
    struct connection_survey s = {connection_checkout(k->door, mk_buf_text(&k->start), &a),
                                  connection_checkout(k->door, mk_buf_text(&k->folder), &a)};
    const uint64_t wait_ms = connection_survey(k, &s, patience_ms, &a);
    const char *chosen = wait_ms == 0 ? connection_choose(k, &s) : mk_buf_text(&k->folder);
    const char *folder = mk_arena_printf(&a, "%s", chosen != NULL ? chosen : "");

    if (strcmp(folder, mk_buf_text(&k->folder)) != 0)
        connection_move(k, &s.present, folder, &a);
    mk_arena_done(&a);
    return wait_ms;
}

uint64_t door_connection_settle(struct door_connection *k, uint64_t patience_ms)
{
    const uint64_t owed_ms = (mk_now(k->door->loop) - k->roots_asked_ns) / MK_MS;

    if (k->roots_asked_ns != 0 && owed_ms < CONNECTION_ROOTS_MS)
        return CONNECTION_ROOTS_MS - owed_ms;
    return k->roots != NULL ? connection_follow_roots(k, patience_ms) : 0;
}

/* The commit check may come before the client's next call, so the move does not wait for that. */
void door_connections_wake(struct door *d)
{
    for (struct door_connection *k = d->workers.connections; k != NULL; k = k->next)
        door_connection_settle(k, UINT32_MAX);
    door_wake(d);
}

void door_connection_expect_roots(struct door_connection *k)
{
    k->roots_asked_ns = mk_now(k->door->loop);
}

void door_connection_set_roots(struct door_connection *k, const json_t *roots)
{
    struct mk_arena a = {0};

    k->roots_asked_ns = 0;
    if (json_is_array(roots)) {
        json_decref(k->earlier_roots);
        k->earlier_roots = k->roots;
        k->roots = json_array();
    }
    for (size_t i = 0; i < mk_min(json_array_size(roots), CONNECTION_ROOTS_MAX); i++) {
        const char *path = door_file_uri_path(&a, web_get_str(json_array_get(roots, i), "uri"));

        if (path != NULL)
            json_array_append_new(k->roots, json_string_nocheck(path));
    }
    mk_arena_done(&a);
    door_connections_wake(k->door);
}
