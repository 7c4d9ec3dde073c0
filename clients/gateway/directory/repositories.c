/* repositories.c - see repositories.h. */
#include "gateway/directory/repositories.h"

#include "gateway/directory/git.h"
#include "gateway/directory/repository.h"
#include "gateway/directory/state.h"

#include <mosaik/crypto.h>

#include <string.h>
#include <sys/stat.h>

#define REPOSITORIES_FILE MK_STR("repositories.json")
#define REPOSITORIES_STORED_MAX 256u
#define REPOSITORIES_FRESH_NS (60 * MK_S) /* an older answer is used while git is asked again */
#define REPOSITORIES_IDLE_NS (3600 * MK_S)

struct repositories_probe {
    struct door_git git;
    struct repositories_entry *entry;
    json_t *facts;      /* of the last answer; or NULL */
    struct mk_id stamp; /* of the repository, when git was last asked */
    uint64_t asked_ns;
    bool outdated; /* callers wait for the next answer */
};

struct repositories_entry {
    struct mk_list node;
    struct door_repositories *all;
    char key[MK_ID_HEX];
    uint64_t used_ns;
    struct repositories_probe setting, history;
};

struct door_repositories {
    struct door *door;
    struct mk_list entries;
    json_t *stored; /* by key, the least recently changed first: {tip: [hash], root: [hash]} */
    struct mk_task task;
    void (*wake)(struct door *d);
};

static const char *repositories_path(const struct door *d, struct mk_arena *a)
{
    return mk_files_join(a, d->home.path, REPOSITORIES_FILE);
}

/* If this fails, the next gateway walks the history again. */
static void repositories_store(struct repositories_entry *e, json_t *facts)
{
    json_t *stored = e->all->stored, *earlier = json_object_get(stored, e->key);
    struct mk_arena a = {0};

    if (json_object_del(facts, "same") == 0)
        json_object_set(facts, "root", json_object_get(earlier, "root"));
    if (!web_has(facts, "tip") || !web_has(facts, "root") || json_equal(facts, earlier))
        return;
    json_object_del(stored, e->key);
    if (json_object_size(stored) >= REPOSITORIES_STORED_MAX)
        json_object_del(stored, json_object_iter_key(json_object_iter(stored)));
    json_object_set(stored, e->key, facts);
    /* It is a cache of what git says. */
    (void)door_state_save(e->all->door->loop, repositories_path(e->all->door, &a), stored, NULL);
    mk_arena_done(&a);
}

static void repositories_answered(struct door_git *g)
{
    struct repositories_probe *p = mk_container_of(g, struct repositories_probe, git);

    if (p == &p->entry->history)
        repositories_store(p->entry, g->facts);
    json_decref(p->facts);
    p->facts = json_incref(g->facts);
    p->outdated = false;
    mk_later(p->entry->all->door->loop, &p->entry->all->task);
}

static void repositories_wake(struct mk_task *t)
{
    struct door_repositories *all = mk_container_of(t, struct door_repositories, task);

    all->wake(all->door);
}

static void repositories_forget(struct repositories_entry *e)
{
    door_git_close(&e->setting.git);
    door_git_close(&e->history.git);
    json_decref(e->setting.facts);
    json_decref(e->history.facts);
    mk_list_del(&e->node);
    mk_free(e);
}

static struct door_repositories *repositories_of(struct door *d, struct mk_arena *a)
{
    struct door_repositories *all = d->workers.repositories;

    if (all != NULL)
        return all;
    all = d->workers.repositories = mk_alloc(sizeof *all);
    *all =
        (struct door_repositories){d, .stored = door_state_load(d->loop, repositories_path(d, a)),
                                   .task.cb = repositories_wake};
    mk_list_init(&all->entries);
    return all;
}

static struct repositories_entry *repositories_find(struct door_repositories *all,
                                                    const char *common)
{
    const struct mk_id id = mk_hash(mk_str_bytes(mk_str_of(common)));
    const uint64_t now_ns = mk_now(all->door->loop);
    struct repositories_entry *found = NULL;

    mk_list_each_of (struct repositories_entry, e, &all->entries, node) {
        if (strcmp(e->key, MK_HEX(&id)) == 0)
            found = e;
        else if (now_ns - e->used_ns > REPOSITORIES_IDLE_NS)
            repositories_forget(e);
    }
    if (found == NULL) {
        found = mk_alloc(sizeof *found);
        found->all = all;
        found->setting = found->history =
            (struct repositories_probe){{repositories_answered}, found};
        mk_id_hex(&id, found->key);
        mk_list_add_tail(&all->entries, &found->node);
    }
    found->used_ns = now_ns;
    return found;
}

/* Changes with the repository's configuration, and when another repository takes its place.
 * *ret_may_opt_in: git is worth asking for coalition.project. */
static struct mk_id repositories_stamp(struct mk_env *loop, bool *ret_may_opt_in,
                                       const char *common, struct mk_arena *a)
{
    const char *path = mk_arena_printf(a, "%s/config", common);
    struct mk_buf config = {0};
    struct stat st = {0};
    struct mk_id stamp;

    /* An unreadable file counts as an empty one. */
    (void)mk_files_read(loop, &config, path, 0, COA_FILE_MAX, NULL);
    (void)stat(path, &st);
    mk_buf_printf(&config, "\n%llu %lld", (unsigned long long)st.st_ino, (long long)st.st_mtime);
    stamp = mk_hash(mk_buf_bytes(&config));
    for (size_t i = 0; i < config.n; i++)
        config.p[i] |= config.p[i] >= 'A' && config.p[i] <= 'Z' ? 'a' - 'A' : 0;
    *ret_may_opt_in = strstr(mk_buf_text(&config), "[coalition") != NULL ||
                      strstr(mk_buf_text(&config), "[include") != NULL;
    mk_buf_done(&config);
    return stamp;
}

/* Returns how long to wait for the probe. */
static uint64_t repositories_probe(struct repositories_probe *p, const struct mk_id *stamp,
                                   const struct door_repository_query *q)
{
    const struct repositories_entry *e = p->entry;
    struct mk_env *loop = e->all->door->loop;
    const json_t *stored = json_object_get(e->all->stored, e->key);
    const bool of_history = p == &e->history;
    const bool outdated =
        !mk_id_eq(stamp, &p->stamp) ||
        (of_history && !p->git.running && !web_has(p->facts, "root") && p->asked_ns < q->asked_ns);

    if (outdated || (!p->git.running && mk_now(loop) - p->asked_ns > REPOSITORIES_FRESH_NS)) {
        door_git_ask(&p->git, loop, of_history ? DOOR_GIT_HISTORY : DOOR_GIT_SETTING,
                     q->checkout->root,
                     web_has(stored, "root") ? door_git_fact(stored, "tip").p : NULL);
        p->stamp = *stamp;
        p->asked_ns = mk_now(loop);
        p->outdated = outdated;
    }
    return p->git.running && p->outdated
               ? mk_sub_sat(q->patience_ms, (mk_now(loop) - p->asked_ns) / MK_MS)
               : 0;
}

uint64_t door_repositories_get(struct door *d, json_t **ret, const struct door_repository_query *q)
{
    struct mk_arena a = {0};
    struct repositories_entry *e = repositories_find(repositories_of(d, &a), q->checkout->common);
    bool may_opt_in;
    const struct mk_id stamp = repositories_stamp(d->loop, &may_opt_in, q->checkout->common, &a);
    uint64_t wait_ms = may_opt_in ? repositories_probe(&e->setting, &stamp, q) : 0;
    const struct mk_str project = door_git_fact(may_opt_in ? e->setting.facts : NULL, "project");
    const bool needs_roots = (q->identity && (may_opt_in || door_git_is_harmless())) ||
                             door_project_lacks_commit(project);

    e->all->wake = q->wake;
    if (needs_roots) {
        const uint64_t history_ms = repositories_probe(&e->history, &stamp, q);

        wait_ms = mk_max(wait_ms, history_ms);
    }
    if (wait_ms == 0)
        *ret = door_repository_of(project, needs_roots && !e->history.outdated
                                               ? json_object_get(e->history.facts, "root")
                                               : NULL);
    mk_arena_done(&a);
    return wait_ms;
}

void door_repositories_free(struct door_repositories *all)
{
    if (all == NULL)
        return;
    mk_list_each_of (struct repositories_entry, e, &all->entries, node)
        repositories_forget(e);
    mk_later_cancel(&all->task);
    json_decref(all->stored);
    mk_free(all);
}
