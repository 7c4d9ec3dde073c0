/* freed.c - see freed.h. It collects the facts for freeing.h, and carries out the verdict.
 *
 *   runs --close--> freed, with its log --delete--> freed
 *
 * Both steps are usually taken in one turn. Between them the group stays in the store, where
 * `replay`, `fork` and backups find it, but no member opens it again. */
#include "node/host/freed.h"

#include "group/certificates/conflicts.h"
#include "group/core/core.h"
#include "group/core/restraints.h"
#include "group/files/disk.h"
#include "group/files/files.h"
#include "group/roster/carry.h"
#include "group/upkeep/purge.h"
#include "node/host/freeing.h"
#include "node/host/history.h"
#include "node/host/tombstones.h"

#include <internal/json.h>
#include <mosaik/text.h>

#include <string.h>

#define FACT_NEEDLESS "needless-since" /* pc(u64): when the grace began, in Unix milliseconds */
#define FACT_WAITS "waits-since"       /* the same, for an absent member */
#define FACT_FREED "freed"             /* the stable id */
#define FACT_MARKED "marked-since"     /* when this node first had the certified marker */
/* The log has outlasted its member. pc(u64): the last entry that had erased something, or 0. */
#define FACT_KEPT "kept-log"

static const struct mk_carry_step *freed_step(const struct mk_host *h, const struct mk_id *from)
{
    const struct mk_carry_steps steps = mk_group_ancestry(h->group);

    for (size_t i = 0; i < steps.n; i++) {
        if (mk_id_eq(&steps.v[i].from, from))
            return &steps.v[i];
    }
    return NULL;
}

static struct mk_host *freed_successor(struct mk_node *n, struct mk_bytes stable_id,
                                       const struct mk_id *deployment)
{
    mk_list_each_of (struct mk_host, h, &n->hosts, node) {
        if (mk_bytes_eq(MK_ID_BYTES(&h->stable_id), stable_id) && !h->group->rosters.is_continued &&
            freed_step(h, deployment) != NULL)
            return h;
    }
    return NULL;
}

bool mk_store_has_freed(struct mk_store *s, const struct mk_id *deployment)
{
    return mk_history_fact(s, deployment, FACT_FREED).n > 0;
}

static bool freed_has_log(struct mk_store *s, const struct mk_id *deployment)
{
    return mk_store_has_freed(s, deployment) && mk_history_fact(s, deployment, FACT_KEPT).n > 0;
}

bool mk_store_has_deleted(struct mk_store *s, const struct mk_id *deployment)
{
    return mk_store_has_freed(s, deployment) && !freed_has_log(s, deployment);
}

void mk_store_forget_freed(struct mk_store *s)
{
    const struct mk_id *id;

    for (size_t cursor = 0; (id = mk_store_next(s, &cursor)) != NULL;) {
        if (mk_store_has_freed(s, id))
            mk_store_forget(mk_store_find(s, id));
    }
}

bool mk_node_has_freed(struct mk_node *n, const struct mk_id *deployment)
{
    return mk_store_has_freed(n->store, deployment);
}

bool mk_node_successor_of(struct mk_node *n, struct mk_id *ret, const struct mk_id *deployment)
{
    struct mk_arena arena = {0};
    const struct mk_tombstone *t = mk_tombstone_of(n, deployment, &arena);
    const bool has = t != NULL && mk_tombstone_successor(t) != NULL;

    if (has)
        *ret = *mk_tombstone_successor(t);
    mk_arena_done(&arena);
    return has;
}

struct mk_host *mk_node_host_or_successor(struct mk_node *n, const struct mk_id *deployment)
{
    struct mk_id id = *deployment;

    for (unsigned i = 0; i < MK_TOMBSTONE_CHAIN_MAX && mk_node_has_freed(n, &id); i++) {
        struct mk_host *h = freed_successor(n, mk_history_fact(n->store, &id, FACT_FREED), &id);

        if (h != NULL || !mk_node_successor_of(n, &id, &id))
            return h;
    }
    return mk_node_host_of(n, &id);
}

static void freed_put_list(json_t *status, const char *key, struct mk_store *s,
                           bool (*is_listed)(struct mk_store *s, const struct mk_id *deployment))
{
    json_t *all = json_array();
    const struct mk_id *id;

    for (size_t cursor = 0; (id = mk_store_next(s, &cursor)) != NULL;) {
        if (is_listed(s, id))
            json_array_append_new(all, json_id(id));
    }
    if (json_array_size(all) > 0)
        json_object_set(status, key, all);
    json_decref(all);
}

void mk_node_put_freed(json_t *status, struct mk_node *n)
{
    freed_put_list(status, "freed", n->store, mk_store_has_freed);
    freed_put_list(status, "kept_logs", n->store, freed_has_log);
}

/* --- the facts -------------------------------------------------------------------------------- */

static bool freed_number(struct mk_node *n, uint64_t *ret, const struct mk_id *deployment,
                         const char *key)
{
    return mk_decode(ret, &mk_u64_type, mk_history_fact(n->store, deployment, key), NULL, NULL) ==
           0;
}

/** 0 if that period has not begun. */
static uint64_t freed_elapsed_ms(struct mk_node *n, const struct mk_id *deployment, const char *key)
{
    uint64_t since_ms;

    return freed_number(n, &since_ms, deployment, key) ? mk_sub_sat(mk_wall_ms(n->env), since_ms)
                                                       : 0;
}

/** Begins that period, unless it has begun. */
static void freed_begin(const struct mk_host *old, const char *key)
{
    const uint64_t now_ms = mk_wall_ms(old->of->env);

    if (!freed_number(old->of, &(uint64_t){0}, &old->deployment, key))
        mk_fact_put(old->group, key, &mk_u64_type, &now_ms);
}

static bool freed_all_have_moved(const struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        if (i != g->members.self && m->in_roster && !(m->up && m->founded))
            return false;
    }
    return true;
}

/* A snapshot is referenced only once its file is durable. All groups share one log, so that
 * reference becomes durable no later than the old group's removal. The successor copies stored
 * files from the old folder. */
static struct mk_successor_facts freed_look_at(const struct mk_host *next)
{
    struct mk_filestore_status files = {0};
    struct mk_group_status status;
    struct mk_store_state stored;

    if (next == NULL)
        return (struct mk_successor_facts){0};
    mk_group_status(next->group, &status);
    mk_store_state(next->group->disk, &stored);
    if (mk_group_filestore(next->group) != NULL)
        mk_filestore_status(mk_group_filestore(next->group), &files);
    return (struct mk_successor_facts){.is_here = true,
                                       .is_founded = mk_host_founded(next),
                                       .has_leader = status.has_leader,
                                       .relies_on_state = mk_group_may(next->group, MK_RELY),
                                       .is_damaged = mk_store_damage(next->group->disk)[0] != '\0',
                                       .is_blocked = mk_store_is_blocked(next->group->store),
                                       .has_snapshot = stored.snapshot_index > 0,
                                       .has_files = files.missing == 0,
                                       .has_all_members = freed_all_have_moved(next->group)};
}

/** The facts that all kinds of members share. next may be NULL. */
static struct mk_freeing_facts freed_facts(enum mk_freeing_kind kind, const struct mk_host *old,
                                           const struct mk_host *next)
{
    return (struct mk_freeing_facts){
        kind,
        old->deployment,
        .next = freed_look_at(next != old ? next : NULL),
        .has_conflict = mk_group_conflicts(old->group) > 0,
        .absent_ms = freed_elapsed_ms(old->of, &old->deployment, FACT_WAITS),
        .needless_ms = freed_elapsed_ms(old->of, &old->deployment, FACT_NEEDLESS)};
}

static bool freed_is_certified(const struct mk_host *old, const struct mk_host *next)
{
    const struct mk_carry_step *step = freed_step(next, &old->deployment);

    return step != NULL && step->carried.some &&
           mk_id_eq(&step->carried.v.carry.from, &old->deployment) &&
           mk_carried_check(&step->carried.v, &mk_group_roster(old->group)->peers,
                            mk_group_trust(old->group)->rule, NULL) == 0;
}

/* A later rotation must not fail for want of the room that the log takes. */
static bool freed_is_in_the_way(const struct mk_host *next)
{
    struct mk_carry_status carry;

    mk_list_each_of (const struct mk_host, h, &next->of->hosts, node) {
        if (mk_group_carry_status(h->group, &carry) && carry.lacks_disk &&
            mk_id_eq(&carry.from, &next->deployment))
            return true;
    }
    return false;
}

static struct mk_freeing_facts
freed_log_facts(const struct mk_host *next, const struct mk_id *deployment, struct mk_freeing when)
{
    const struct mk_carry_steps steps = mk_group_ancestry(next->group);
    struct mk_node *n = next->of;
    struct mk_purge_status erasure;
    uint64_t erased_at = 0;

    MK_ASSERT(freed_step(next, deployment) != NULL); /* its state descends from that log's */
    mk_purge_status(next->group, &erasure);
    (void)freed_number(n, &erased_at, deployment, FACT_KEPT);
    return (struct mk_freeing_facts){
        MK_FREEING_KEPT_LOG,
        *deployment,
        when,
        freed_look_at(next),
        .needless_ms = freed_elapsed_ms(n, deployment, FACT_NEEDLESS),
        .kept = {.is_damaged = mk_store_damage(mk_store_find(n->store, deployment))[0] != '\0',
                 .may_hold_erased = erasure.entry != 0 && erasure.entry != erased_at,
                 .is_superseded = !mk_id_eq(&steps.v[steps.n - 1].from, deployment),
                 .is_in_the_way = freed_is_in_the_way(next)}};
}

/* --- deleting --------------------------------------------------------------------------------- */

static void freed_list_file(void *names, const char *name)
{
    mk_buf_put(names, name, strlen(name) + 1);
}

static void freed_delete_files(struct mk_node *n, const struct mk_id *deployment)
{
    const struct mk_file_path folder = mk_file_folder(deployment);
    struct mk_buf names = {0}, path = {0};

    MK_ASSERT(mk_store_has_deleted(n->store, deployment)); /* no state names them any more */
    MK_ASSERT(mk_node_host_of(n, deployment) == NULL);
    (void)mk_dir_list(n->env, folder.text, freed_list_file, &names);
    for (size_t at = 0; at < names.n; at += strlen((const char *)names.p + at) + 1) {
        mk_buf_clear(&path);
        mk_buf_printf(&path, "%s/%s", folder.text, (const char *)names.p + at);
        (void)mk_unlink(n->env, mk_buf_text(&path));
    }
    mk_buf_done(&names);
    mk_buf_done(&path);
}

/* After a failure, the log's files keep their size, and later entries use the room. */
static void freed_purged(struct mk_store_wait *w, int status)
{
    (void)w;
    (void)status;
}

/* Closes the member for good, and stores what answers its clients from now on. t may be NULL. */
static void freed_close(struct mk_host *old, const struct mk_freeing_facts *f,
                        const struct mk_tombstone *t, const char *why, struct mk_arena *arena)
{
    const struct mk_id stable_id = old->stable_id;
    const struct mk_bytes first = mk_encode_in(arena, &mk_roster_type, &old->roster);
    const struct mk_bytes tombstone =
        t != NULL ? mk_encode_in(arena, &mk_tombstone_type, t) : MK_BYTES(NULL, 0);
    const struct mk_bytes sessions = mk_tombstone_sessions(old, arena);
    struct mk_store_group *disk = old->group->disk;
    struct mk_node *n = old->of;

    MK_ASSERT(mk_freeing_obstacle(f) == MK_OBSTACLE_NONE);
    MK_ASSERT(f->kind != MK_FREEING_KEPT_LOG && mk_id_eq(&f->deployment, &old->deployment));
    MK_ASSERT(f->has_tombstone == (t != NULL));
    MK_ASSERT(mk_group_conflicts(old->group) == 0); /* that evidence exists nowhere else */
    mk_node_log(n, old, "freed", /* warning= */ false, "%s", why);
    mk_history_serve_freed(n);
    mk_host_close(old);
    mk_store_set(disk, NULL, FACT_FREED, MK_ID_BYTES(&stable_id));
    mk_store_set(disk, NULL, MK_FACT_FIRST_ROSTER, first);
    mk_store_set(disk, NULL, MK_FACT_TOMBSTONE, tombstone);
    mk_store_set(disk, NULL, MK_FACT_SESSIONS, sessions);
    mk_store_forget(disk);
    mk_node_offer(n);
    mk_env_return_memory(n->env);
}

/* One turn's records are one frame, so no crash leaves the group empty without the facts. */
static void freed_delete_log(struct mk_node *n, const struct mk_freeing_facts *f,
                             struct mk_arena *arena)
{
    static const char *const keys[] = {FACT_FREED, MK_FACT_FIRST_ROSTER, MK_FACT_TOMBSTONE,
                                       MK_FACT_SESSIONS};
    const struct mk_id *deployment = &f->deployment;
    struct mk_store_group *disk = mk_store_find(n->store, deployment);
    struct mk_bytes facts[MK_COUNT(keys)];

    MK_ASSERT(mk_freeing_obstacle(f) == MK_OBSTACLE_NONE && !mk_freeing_keeps_log(f));
    MK_ASSERT(mk_node_host_of(n, deployment) == NULL); /* no member reads or writes the log */
    /* None starts on the empty log either, and votes a second time. A dead store removes nothing.
     */
    MK_ASSERT(mk_node_has_freed(n, deployment) || mk_store_status(n->store) != 0);
    for (size_t i = 0; i < MK_COUNT(keys); i++) {
        facts[i] = mk_history_fact(n->store, deployment, keys[i]);
        if (facts[i].n > 0)
            facts[i].p = mk_arena_copy(arena, facts[i].p, facts[i].n);
    }
    if (mk_store_remove(disk, NULL) == 0) {
        for (size_t i = 0; i < MK_COUNT(keys); i++)
            mk_store_set(disk, NULL, keys[i], facts[i]);
    }
    mk_store_wait_cancel(&n->purge);
    n->purge.cb = freed_purged;
    mk_store_purge(n->store, &n->purge);
}

static void freed_delete(struct mk_host *old, const struct mk_freeing_facts *f,
                         const struct mk_tombstone *t, const char *why, struct mk_arena *arena)
{
    struct mk_node *n = old->of;

    freed_close(old, f, t, why, arena);
    freed_delete_log(n, f, arena);
}

static void freed_end_carried(struct mk_host *old, struct mk_freeing_facts *f,
                              const struct mk_tombstone *t, struct mk_arena *arena)
{
    struct mk_purge_status erasure;
    struct mk_store_state stored;

    mk_purge_status(old->group, &erasure);
    mk_store_state(old->group->disk, &stored);
    f->carried.is_erasing = erasure.pending;
    f->carried.has_entries = stored.last_index > 0;
    f->carried.snapshot_bytes = old->group->snap_take.bytes;
    if (!mk_freeing_keeps_log(f)) {
        freed_delete(old, f, t, MK_PHRASE_FREED, arena);
        return;
    }
    mk_fact_put(old->group, FACT_KEPT, &mk_u64_type, &erasure.entry);
    (void)mk_group_store_commit(old->group);
    freed_close(old, f, t, "this retired copy was closed; its log stays on disk for now", arena);
}

/* A fact that is costly to establish stays false until it is the first obstacle. */
static void freed_try_carried(struct mk_host *old, struct mk_freeing when, struct mk_arena *arena)
{
    const struct mk_host *next =
        freed_successor(old->of, MK_ID_BYTES(&old->stable_id), &old->deployment);
    struct mk_freeing_facts f = freed_facts(MK_FREEING_CARRIED, old, next);
    const struct mk_tombstone *t;
    struct mk_group_status status;
    enum mk_obstacle obstacle;

    mk_group_status(old->group, &status);
    f.when = when;
    f.carried.has_readers = status.readers > 0;
    f.carried.has_leader = status.has_leader;
    obstacle = mk_freeing_obstacle(&f);
    if (obstacle == MK_OBSTACLE_ABSENT_MEMBER)
        freed_begin(old, FACT_WAITS);
    if (obstacle == MK_OBSTACLE_GRACE || obstacle == MK_OBSTACLE_UNCERTIFIED)
        freed_begin(old, FACT_NEEDLESS);
    if (next == NULL || obstacle != MK_OBSTACLE_UNCERTIFIED)
        return;
    f.carried.is_certified = freed_is_certified(old, next);
    t = f.carried.is_certified ? mk_tombstone_keep(old, arena) : NULL;
    f.has_tombstone = t != NULL;
    if (mk_freeing_obstacle(&f) == MK_OBSTACLE_NONE)
        freed_end_carried(old, &f, t, arena);
}

static void freed_try_log(struct mk_node *n, const struct mk_id *deployment, struct mk_freeing when,
                          struct mk_arena *arena)
{
    const struct mk_host *next =
        freed_successor(n, mk_history_fact(n->store, deployment, FACT_FREED), deployment);
    struct mk_freeing_facts f = {MK_FREEING_KEPT_LOG, *deployment};

    if (next != NULL)
        f = freed_log_facts(next, deployment, when);
    if (mk_freeing_obstacle(&f) != MK_OBSTACLE_NONE)
        return;
    mk_node_log(n, next, "freed", /* warning= */ false,
                "the log of the retired deployment %.16s was deleted, since %s", MK_HEX(deployment),
                mk_freeing_reason(&f));
    freed_delete_log(n, &f, arena);
}

/* The files go last, so a call after a crash finishes that. */
bool mk_node_free_carried(struct mk_node *n, const struct mk_id *deployment, struct mk_freeing when)
{
    struct mk_host *old = mk_node_host_of(n, deployment);
    struct mk_arena arena = {0};

    if (old != NULL)
        freed_try_carried(old, when, &arena);
    if (freed_has_log(n->store, deployment))
        freed_try_log(n, deployment, when, &arena);
    mk_arena_done(&arena);
    if (!mk_store_has_deleted(n->store, deployment))
        return false;
    freed_delete_files(n, deployment);
    return true;
}

static void freed_try_retired(struct mk_host *old, struct mk_tombstone t, struct mk_arena *arena)
{
    const struct mk_retirement_instant *at = &t.marker.effective_at;
    const struct mk_id *successor = mk_tombstone_successor(&t);
    const struct mk_host *next =
        successor != NULL ? mk_node_host_or_successor(old->of, successor) : NULL;
    struct mk_freeing_facts f = freed_facts(MK_FREEING_RETIRED, old, next);
    enum mk_obstacle obstacle;

    f.has_tombstone = true;
    f.retired.marked_ms = freed_elapsed_ms(old->of, &old->deployment, FACT_MARKED);
    if (at->tag == mk_retirement_instant_AtTimestamp)
        f.retired.effective_ms = mk_sub_sat(mk_wall_ms(old->of->env), at->u.at_timestamp.unix_ms);
    obstacle = mk_freeing_obstacle(&f);
    if (obstacle == MK_OBSTACLE_NEW_MARKER)
        freed_begin(old, FACT_MARKED);
    if (obstacle == MK_OBSTACLE_ABSENT_MEMBER)
        freed_begin(old, FACT_WAITS);
    if (obstacle == MK_OBSTACLE_ONLY_COPY)
        f.retired.maps_fit = mk_tombstone_add_entries(&t, old, arena);
    if (mk_freeing_obstacle(&f) == MK_OBSTACLE_NONE)
        freed_delete(old, &f, &t, MK_PHRASE_FREED, arena);
}

bool mk_node_free_retired(struct mk_node *n, const struct mk_id *deployment)
{
    struct mk_host *old = mk_node_host_of(n, deployment);
    struct mk_arena arena = {0};
    const struct mk_tombstone *t = old != NULL ? mk_tombstone_keep(old, &arena) : NULL;

    if (t != NULL)
        freed_try_retired(old, *t, &arena);
    mk_arena_done(&arena);
    return mk_node_has_freed(n, deployment);
}

static void freed_try_abandoned(struct mk_host *h, struct mk_arena *arena)
{
    const struct mk_tombstone *kept = mk_tombstone_keep(h, arena);
    struct mk_freeing_facts f = freed_facts(MK_FREEING_ABANDONED, h, NULL);
    struct mk_node *n = h->of;
    struct mk_tombstone full;
    struct mk_id successor;
    bool over = false;

    f.has_tombstone = kept != NULL;
    f.abandoned.is_in_effect = mk_group_marker(h->group, &over).n > 0 && over;
    f.abandoned.hands_over = mk_group_carries_to(h->group, &successor);
    if (mk_freeing_obstacle(&f) != MK_OBSTACLE_NONE)
        return;
    MK_ASSERT(kept != NULL);
    full = *kept;
    freed_delete(h, &f, mk_tombstone_add_entries(&full, h, arena) ? &full : kept,
                 "this copy was deleted, since its rotation was abandoned", arena);
    if (mk_store_has_deleted(n->store, &f.deployment))
        freed_delete_files(n, &f.deployment);
}

bool mk_node_free_abandoned(struct mk_node *n, const struct mk_id *deployment)
{
    struct mk_host *h = mk_node_host_of(n, deployment);
    struct mk_arena arena = {0};

    if (h != NULL)
        freed_try_abandoned(h, &arena);
    mk_arena_done(&arena);
    return mk_node_has_freed(n, deployment);
}
