/* freed.c - see freed.h.
 *
 * The successor's state has every predecessor's roster changes and certificate, so it leads clients
 * on from an old file, and refills members. A host that has not started the successor yet takes its
 * seat with the old members' help even if the successor has no leader. So the grace begins only
 * when all have been seen there, or after a week.
 *
 *   runs --close--> freed, with its log --delete--> freed
 *
 * Both steps are usually taken in one turn. Between them the group stays in the store, where
 * `replay`, `fork` and backups find it, but no member opens it again. */
#include "node/host/freed.h"

#include "group/certificates/conflicts.h"
#include "group/core/core.h"
#include "group/core/older.h"
#include "group/core/restraints.h"
#include "group/files/disk.h"
#include "group/files/files.h"
#include "group/roster/carry.h"
#include "group/upkeep/purge.h"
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
/* A marker's time may be long past, and its sender still waits for the confirmation. */
#define FREED_MARKED_MS 10000u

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

/* --- the conditions --------------------------------------------------------------------------- */

static bool freed_number(struct mk_node *n, uint64_t *ret, const struct mk_id *deployment,
                         const char *key)
{
    return mk_decode(ret, &mk_u64_type, mk_history_fact(n->store, deployment, key), NULL, NULL) ==
           0;
}

/* Starts the period at the first call. */
static bool freed_has_lasted(const struct mk_host *old, const char *key, uint64_t ms)
{
    const uint64_t now_ms = mk_wall_ms(old->of->env);
    uint64_t since_ms = now_ms;

    if (freed_number(old->of, &since_ms, &old->deployment, key))
        return mk_sub_sat(now_ms, since_ms) >= ms;
    mk_fact_put(old->group, key, &mk_u64_type, &now_ms);
    return ms == 0;
}

static bool freed_is_working(const struct mk_host *next)
{
    const struct mk_group *g = next->group;
    struct mk_group_status status;

    mk_group_status(g, &status);
    return mk_host_founded(next) && status.has_leader && mk_group_may(g, MK_RELY) &&
           mk_store_damage(g->disk)[0] == '\0' && !mk_store_is_blocked(g->store);
}

/* A snapshot is referenced only once its file is durable. All groups share one log, so that
 * reference becomes durable no later than the old group's removal. */
static bool freed_has_snapshot(const struct mk_host *next)
{
    struct mk_store_state stored;

    mk_store_state(next->group->disk, &stored);
    return stored.snapshot_index > 0 && mk_store_damage(next->group->disk)[0] == '\0';
}

/* The successor copies stored files from the old folder. */
static bool freed_holds_state(const struct mk_host *next)
{
    struct mk_filestore_status files = {0};

    if (mk_group_filestore(next->group) != NULL)
        mk_filestore_status(mk_group_filestore(next->group), &files);
    return freed_has_snapshot(next) && files.missing == 0;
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

/* The old committee must have signed, or any committee could claim to be its successor. */
static bool freed_is_certified(const struct mk_host *old, const struct mk_host *next)
{
    const struct mk_carry_step *step = freed_step(next, &old->deployment);

    return step != NULL && step->carried.some &&
           mk_id_eq(&step->carried.v.carry.from, &old->deployment) &&
           mk_carried_check(&step->carried.v, &mk_group_roster(old->group)->peers,
                            mk_group_trust(old->group)->rule, NULL) == 0;
}

/* The evidence of a conflict exists nowhere else. */
static bool freed_is_needless(const struct mk_host *old, const struct mk_host *next)
{
    return next != old && mk_group_conflicts(old->group) == 0 && freed_is_working(next) &&
           (freed_all_have_moved(next->group) ||
            freed_has_lasted(old, FACT_WAITS, MK_FREED_ABSENT_MS));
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

/* Why the log of a freed deployment goes now; NULL: it stays. Erased data must leave the disk even
 * while the successor has no leader. Otherwise the log outlasts the successor's troubles. */
static const char *freed_why_log_goes(const struct mk_host *next, const struct mk_id *deployment,
                                      uint64_t keep_ms)
{
    const struct mk_carry_steps steps = mk_group_ancestry(next->group);
    struct mk_node *n = next->of;
    struct mk_purge_status erasure;
    uint64_t erased_at = 0, since_ms = 0;

    mk_purge_status(next->group, &erasure);
    if (!freed_has_snapshot(next))
        return NULL;
    (void)freed_number(n, &erased_at, deployment, FACT_KEPT);
    (void)freed_number(n, &since_ms, deployment, FACT_NEEDLESS);
    if (mk_store_damage(mk_store_find(n->store, deployment))[0] != '\0')
        return "it is damaged";
    if (erasure.entry != 0 && erasure.entry != erased_at)
        return "its successor has erased data that it may hold";
    if (!freed_is_working(next) || !freed_holds_state(next))
        return NULL;
    if (!mk_id_eq(&steps.v[steps.n - 1].from, deployment))
        return "a later rotation has retired its successor";
    if (freed_is_in_the_way(next))
        return "the next rotation needs its disk space";
    return mk_sub_sat(mk_wall_ms(n->env), since_ms) >= keep_ms ? "its time is over" : NULL;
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
static void freed_close(struct mk_host *old, const struct mk_tombstone *t, const char *why,
                        struct mk_arena *arena)
{
    const struct mk_id stable_id = old->stable_id;
    const struct mk_bytes first = mk_encode_in(arena, &mk_roster_type, &old->roster);
    const struct mk_bytes tombstone =
        t != NULL ? mk_encode_in(arena, &mk_tombstone_type, t) : MK_BYTES(NULL, 0);
    const struct mk_bytes sessions = mk_tombstone_sessions(old, arena);
    struct mk_store_group *disk = old->group->disk;
    struct mk_node *n = old->of;

    MK_ASSERT(mk_group_conflicts(old->group) == 0); /* that evidence exists nowhere else */
    mk_node_log(n, old, "freed", /* warning= */ false, "%s", why);
    mk_history_serve_freed(n);
    mk_host_close(old);
    mk_store_put(disk, NULL, FACT_FREED, MK_ID_BYTES(&stable_id));
    mk_store_put(disk, NULL, MK_FACT_FIRST_ROSTER, first);
    mk_store_put(disk, NULL, MK_FACT_TOMBSTONE, tombstone);
    mk_store_put(disk, NULL, MK_FACT_SESSIONS, sessions);
    mk_store_forget(disk);
    mk_node_offer(n);
    mk_env_return_memory(n->env);
}

/* One turn's records are one frame, so no crash leaves the group empty without the facts. */
static void freed_delete_log(struct mk_node *n, const struct mk_id *deployment,
                             struct mk_arena *arena)
{
    static const char *const keys[] = {FACT_FREED, MK_FACT_FIRST_ROSTER, MK_FACT_TOMBSTONE,
                                       MK_FACT_SESSIONS};
    struct mk_store_group *disk = mk_store_find(n->store, deployment);
    struct mk_bytes facts[MK_COUNT(keys)];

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
            mk_store_put(disk, NULL, keys[i], facts[i]);
    }
    mk_store_wait_cancel(&n->purge);
    n->purge.cb = freed_purged;
    mk_store_purge(n->store, &n->purge);
}

static void freed_delete(struct mk_host *old, const struct mk_tombstone *t, const char *why,
                         struct mk_arena *arena)
{
    const struct mk_id deployment = old->deployment;
    struct mk_node *n = old->of;

    freed_close(old, t, why, arena);
    freed_delete_log(n, &deployment, arena);
}

/* A closed member cannot finish an erasure, so its log is kept only if none is under way. */
static void freed_end_carried(struct mk_host *old, const struct mk_host *next,
                              const struct mk_tombstone *t, struct mk_freeing when,
                              struct mk_arena *arena)
{
    struct mk_purge_status erasure;
    struct mk_store_state stored;

    /* The old committee has handed its state to `next`, which has it on this disk. */
    MK_ASSERT(freed_is_certified(old, next) && freed_holds_state(next));
    mk_purge_status(old->group, &erasure);
    mk_store_state(old->group->disk, &stored);
    if (when.keep_ms == 0 || old->group->snap_take.bytes > when.keep_bytes || erasure.pending ||
        stored.last_index == 0) {
        freed_delete(old, t, MK_PHRASE_FREED, arena);
        return;
    }
    mk_fact_put(old->group, FACT_KEPT, &mk_u64_type, &erasure.entry);
    (void)mk_group_store_commit(old->group);
    freed_close(old, t, "this retired copy was closed; its log stays on disk for now", arena);
}

/* Only a committee with a leader can still certify its marker. */
static void freed_try_carried(struct mk_host *old, struct mk_freeing when, struct mk_arena *arena)
{
    const struct mk_host *next =
        freed_successor(old->of, MK_ID_BYTES(&old->stable_id), &old->deployment);
    const struct mk_tombstone *t;
    struct mk_group_status status;

    if (when.grace_ms == 0 && mk_older_was_met(old->group))
        when.grace_ms = MK_FREED_OLDER_MS;
    if (next == NULL || !freed_is_needless(old, next) || !freed_holds_state(next) ||
        !freed_has_lasted(old, FACT_NEEDLESS, when.grace_ms) || !freed_is_certified(old, next))
        return;
    t = mk_tombstone_keep(old, arena);
    mk_group_status(old->group, &status);
    if ((status.readers == 0 && (t != NULL || !status.has_leader)) ||
        freed_has_lasted(old, FACT_NEEDLESS, MK_FREED_READERS_MS))
        freed_end_carried(old, next, t, when, arena);
}

static void freed_try_log(struct mk_node *n, const struct mk_id *deployment, uint64_t keep_ms,
                          struct mk_arena *arena)
{
    const struct mk_host *next =
        freed_successor(n, mk_history_fact(n->store, deployment, FACT_FREED), deployment);
    const char *why = next != NULL ? freed_why_log_goes(next, deployment, keep_ms) : NULL;

    if (why == NULL)
        return;
    /* A descendant of its state is on this disk. Its certificate was checked at the closing. */
    MK_ASSERT(freed_step(next, deployment) != NULL && freed_has_snapshot(next));
    mk_node_log(n, next, "freed", /* warning= */ false,
                "the log of the retired deployment %.16s was deleted, since %s", MK_HEX(deployment),
                why);
    freed_delete_log(n, deployment, arena);
}

/* The files go last, so a call after a crash finishes that. */
bool mk_node_free_carried(struct mk_node *n, const struct mk_id *deployment, struct mk_freeing when)
{
    struct mk_host *old = mk_node_host_of(n, deployment);
    struct mk_arena arena = {0};

    if (old != NULL)
        freed_try_carried(old, when, &arena);
    if (freed_has_log(n->store, deployment))
        freed_try_log(n, deployment, when.keep_ms, &arena);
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

    if (next != NULL && freed_has_lasted(old, FACT_MARKED, FREED_MARKED_MS) &&
        at->tag == mk_retirement_instant_AtTimestamp &&
        mk_sub_sat(mk_wall_ms(old->of->env), at->u.at_timestamp.unix_ms) >= MK_FREED_RETIRED_MS &&
        freed_is_needless(old, next) && mk_tombstone_add_entries(&t, old, arena))
        freed_delete(old, &t, MK_PHRASE_FREED, arena);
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

bool mk_node_free_abandoned(struct mk_node *n, const struct mk_id *deployment)
{
    struct mk_host *h = mk_node_host_of(n, deployment);
    struct mk_arena arena = {0};
    const struct mk_tombstone *kept = h != NULL ? mk_tombstone_keep(h, &arena) : NULL;
    struct mk_id successor;
    bool over = false;

    if (kept != NULL && mk_group_marker(h->group, &over).n > 0 && over &&
        !mk_group_carries_to(h->group, &successor) && mk_group_conflicts(h->group) == 0) {
        struct mk_tombstone full = *kept;

        freed_delete(h, mk_tombstone_add_entries(&full, h, &arena) ? &full : kept,
                     "this copy was deleted, since its rotation was abandoned", &arena);
        if (mk_store_has_deleted(n->store, deployment))
            freed_delete_files(n, deployment);
    }
    mk_arena_done(&arena);
    return mk_node_has_freed(n, deployment);
}
