/* site.c - see site.h. */
#include "gateway/calls/site.h"

#include "gateway/calls/acts.h"
#include "gateway/calls/connection.h"
#include "gateway/data/git_urls.h"
#include "gateway/directory/git.h"
#include "gateway/directory/home.h"
#include "gateway/directory/repositories.h"

#include <string.h>

#define SITE_PATIENCE_MIN_MS 2000u /* for each answer of git */
#define SITE_PATIENCE_MAX_MS 10000u
#define SITE_BRANCH_MAX 255u

enum site_stage { SITE_KNOWN, SITE_WORKER, SITE_REPOSITORY, SITE_STATE };
enum site_need { SITE_NOTHING, SITE_TAG, SITE_IDENTITY, SITE_TAG_AND_STATE };

struct site_state {
    enum site_stage stage;
    struct door_call *call;
    struct mk_buf folder;
    bool pinned;
    bool waited;
    uint64_t began_ns, git_until_ms;
    struct door_git git;
};

static void site_state_done(void *arg)
{
    struct site_state *s = arg;

    door_git_close(&s->git);
    mk_buf_done(&s->folder);
}

DOOR_CALL_STATE(site_state, site_state_done)

static enum site_need site_need(const struct door_call *c)
{
    static const struct {
        const char *tool;
        enum site_need need;
    } needs[] = {{"post_task", SITE_TAG},     {"take_task", SITE_TAG},
                 {"update_task", SITE_TAG},   {"wait", SITE_TAG},
                 {"news", SITE_TAG},          {"hold", SITE_IDENTITY},
                 {"reserved", SITE_IDENTITY}, {"finish_task", SITE_TAG_AND_STATE}};

    for (size_t i = 0; i < MK_COUNT(needs); i++) {
        if (strcmp(needs[i].tool, c->tool->name) == 0)
            return needs[i].need;
    }
    return SITE_NOTHING;
}

static uint64_t site_patience_ms(const struct door_call *c)
{
    return mk_min(mk_max(c->timeout_ms / 2, SITE_PATIENCE_MIN_MS), SITE_PATIENCE_MAX_MS);
}

const struct door_connection *door_site_connection(const struct door_call *c)
{
    return c->request != NULL ? c->request->connection : NULL;
}

const char *door_site_folder(struct door_call *c)
{
    return mk_buf_text(&site_state(c)->folder);
}

bool door_site_is_pinned(struct door_call *c)
{
    return site_state(c)->pinned;
}

struct mk_str door_site_tag(const struct door_call *c)
{
    return web_get_str(json_object_get(c->arguments, DOOR_CHECKOUT), "tag");
}

/* --- the worker ------------------------------------------------------------------------------- */

static void site_set_worker(struct door_call *c, const char *label, bool named)
{
    c->worker_named = named;
    memcpy(c->worker, label, sizeof c->worker);
}

/* The call is then like one of a named worker, unless it names the client's own worktree. */
static bool site_pin(struct door_call *c, struct door_connection *k, struct mk_str path)
{
    struct site_state *s = site_state(c);
    struct door *d = c->door;
    struct door_checkout checkout;
    char label[DOOR_WORKER_BYTES];
    const char *folder =
        mk_files_join(&c->arena, mk_buf_text(k->folder.n > 0 ? &k->folder : &k->start), path);

    if (strlen(path.p) != path.n || !door_checkout_find(d->loop, &checkout, folder, &c->arena))
        return door_fail(c, "argument",
                         "worktree: that is no folder in a git worktree; pass the output of `git "
                         "rev-parse --show-toplevel`");
    mk_buf_put_str(&s->folder, folder);
    if (door_worker_resolve(d, label, NULL, folder, NULL) != 0 || strcmp(label, k->worker) == 0)
        return true;
    s->pinned = true;
    if (k->worktrees == NULL)
        k->worktrees = json_object();
    json_object_set_new(k->worktrees, label, json_true());
    door_connection_share_news(k, label);
    site_set_worker(c, label, true);
    door_worker_note(d, label, 0);
    return true;
}

/* Returns 0, or how long to wait. */
static uint64_t site_find_worker(struct door_call *c, struct site_state *s)
{
    const struct door_request *r = c->request;
    struct door_connection *k = r->connection;
    const uint64_t wait_ms = k != NULL ? door_connection_settle(k, site_patience_ms(c)) : 0;
    const struct mk_str path = web_get_str(c->arguments, DOOR_WORKTREE);

    if (wait_ms > 0)
        return wait_ms;
    s->stage = k != NULL ? SITE_REPOSITORY : SITE_KNOWN;
    if (k != NULL)
        site_set_worker(c, k->worker, k->named);
    if (k != NULL && path.n == 0)
        mk_buf_put_str(&s->folder, mk_buf_text(&k->folder));
    if (k == NULL && path.n > 0)
        return door_fail(c, "argument",
                         "worktree: only a client on the gateway's machine can name a path; over "
                         "HTTP, name a worker with /mcp?worker=NAME");
    if (path.n > 0 && !site_pin(c, k, path))
        return 0;
    json_object_del(c->arguments, DOOR_WORKTREE);
    if (k != NULL)
        k->has_called = true;
    if (c->tool->target != NULL)
        door_once_scope(c);
    return 0;
}

void door_site_begin(struct door_call *c, const json_t *given)
{
    const struct door_request *r = c->request;
    json_t *worktree = json_object_get(given, DOOR_WORKTREE);
    struct site_state *s = site_state(c);

    if (r->connection != NULL)
        site_set_worker(c, r->connection->worker, r->connection->named);
    else
        site_set_worker(c, r->worker, r->worker_named);
    if (c->result != NULL)
        return;
    if (worktree != NULL && !json_is_null(worktree) && !json_is_string(worktree)) {
        door_fail(c, "argument", "worktree: a path");
        return;
    }
    if (web_str(worktree).n > 0 && !mk_str_is(web_str(worktree), "null"))
        json_object_set(c->arguments, DOOR_WORKTREE, worktree);
    *s = (struct site_state){SITE_WORKER, c, .began_ns = mk_now(c->door->loop)};
    site_find_worker(c, s);
    mk_arena_done(&c->arena);
}

/* --- the repository --------------------------------------------------------------------------- */

static void site_git_ended(struct door_git *g)
{
    struct door_call *c = mk_container_of(g, struct site_state, git)->call;

    mk_later(c->door->loop, &c->task);
}

static bool site_may_describe(struct door_call *c)
{
    json_t *mandate = door_mandate(c->door, NULL);
    const bool may = !json_is_false(json_object_get(mandate, "git_results"));

    json_decref(mandate);
    return may;
}

static uint64_t site_find_repository(struct door_call *c, struct site_state *s)
{
    const enum site_need need = site_need(c);
    struct door_checkout checkout;
    json_t *repository;
    uint64_t wait_ms;

    s->stage = SITE_KNOWN;
    if (need == SITE_NOTHING || c->door->home.component == NULL ||
        !door_checkout_find(c->door->loop, &checkout, mk_buf_text(&s->folder), &c->arena))
        return 0;
    wait_ms = door_repositories_get(
        c->door, &repository,
        &(struct door_repository_query){&checkout, need == SITE_IDENTITY, s->began_ns,
                                        site_patience_ms(c), door_connections_wake});
    if (wait_ms > 0) {
        s->stage = SITE_REPOSITORY;
        return wait_ms;
    }
    if (json_object_size(repository) > 0)
        json_object_set(c->arguments, DOOR_CHECKOUT, repository);
    json_decref(repository);
    if (need == SITE_TAG_AND_STATE && door_site_tag(c).n > 0 && site_may_describe(c)) {
        s->stage = SITE_STATE;
        s->git.ended = site_git_ended;
        s->git_until_ms = c->elapsed_ms + site_patience_ms(c);
        door_git_ask(&s->git, c->door->loop, DOOR_GIT_STATE,
                     mk_arena_printf(&c->arena, "%s/%s", checkout.root, checkout.prefix),
                     mk_files_join(&c->arena, c->door->home.path, MK_STR("state/git")));
    }
    return 0;
}

/* What git has said by now. */
static uint64_t site_find_state(struct door_call *c, struct site_state *s)
{
    static const char *const keys[] = {"branch", "commit", "pushed", "uncommitted"};
    const char *remote;
    struct mk_buf line = {0};

    if (s->git.running && c->elapsed_ms < s->git_until_ms)
        return s->git_until_ms - c->elapsed_ms;
    remote = door_remote_public(&c->arena, door_git_fact(s->git.facts, "remote"));
    if (remote != NULL)
        mk_buf_printf(&line, " remote=%s", remote);
    for (size_t i = 0; i < MK_COUNT(keys); i++) {
        const struct mk_str value = door_git_fact(s->git.facts, keys[i]);

        if (value.n > 0 && value.n <= SITE_BRANCH_MAX)
            mk_buf_printf(&line, " %s=%s", keys[i], value.p);
    }
    if (line.n > 0)
        json_object_set_new(json_object_get(c->arguments, DOOR_CHECKOUT), "line",
                            json_sprintf("git:%s", mk_buf_text(&line)));
    mk_buf_done(&line);
    door_git_close(&s->git);
    s->stage = SITE_KNOWN;
    return 0;
}

/* The waits here are bounded, and the tool's own time begins after them. */
bool door_site_waits(struct door_call *c)
{
    struct site_state *s = site_state(c);
    uint64_t wait_ms = 0;

    while (s->stage != SITE_KNOWN && wait_ms == 0 && c->result == NULL)
        wait_ms = s->stage == SITE_WORKER       ? site_find_worker(c, s)
                  : s->stage == SITE_REPOSITORY ? site_find_repository(c, s)
                                                : site_find_state(c, s);
    if (wait_ms > 0) {
        s->waited = true;
        door_before(c, c->elapsed_ms + wait_ms);
    } else if (s->waited) {
        s->waited = false;
        c->began_ns += c->elapsed_ms * MK_MS;
        c->again_ms -= c->elapsed_ms;
        c->elapsed_ms = 0;
    }
    mk_arena_done(&c->arena);
    return wait_ms > 0;
}

/* --- records ---------------------------------------------------------------------------------- */

void door_site_record(struct door_call *c)
{
    const struct door_connection *k = door_site_connection(c);

    if (k != NULL && k->id != 0)
        web_set_number(c->record, "connection", k->id);
    if (door_site_is_pinned(c))
        json_object_set_new(c->record, "pinned", json_true());
    if (web_has(c->arguments, DOOR_CHECKOUT))
        json_object_set(c->record, DOOR_CHECKOUT, json_object_get(c->arguments, DOOR_CHECKOUT));
}

void door_site_resume(struct door_call *c)
{
    json_object_del(c->arguments, DOOR_CHECKOUT);
    if (web_has(c->record, DOOR_CHECKOUT))
        json_object_set(c->arguments, DOOR_CHECKOUT, json_object_get(c->record, DOOR_CHECKOUT));
}
