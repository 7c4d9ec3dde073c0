/* old_notes.c - see old_notes.h. */
#include "old_notes.h"

#include "internal.h"
#include "kit/retention.h"

#include <internal/libc.h>

#include <stdlib.h>
#include <string.h>

#define NOTES_BATCH_BYTES (4u << 20)
#define NOTES_URGENT_BYTES (MK_AUTHORED_TOTAL - MK_AUTHORED_QUOTA)
#define NOTES_OTHERS_NS (2 * MK_S) /* for the hosts outside the quorum to archive a batch too */
#define NOTES_REPEAT_NS (30 * MK_S)
#define NOTES_SEARCH_NS (60 * MK_S) /* a membership may end without a change to the list */

/* --- choosing --------------------------------------------------------------------------------- */

static int old_notes_by_key(const void *x, const void *y)
{
    return memcmp(x, y, sizeof(struct mk_peer));
}

static void old_notes_sort(struct mk_buf *peers)
{
    mk_sort(peers->p, peers->n / sizeof(struct mk_peer), sizeof(struct mk_peer), old_notes_by_key);
}

static bool old_notes_has(const struct mk_buf *sorted, const struct mk_peer *peer)
{
    return sorted->n > 0 && bsearch(peer, sorted->p, sorted->n / sizeof *peer, sizeof *peer,
                                    old_notes_by_key) != NULL;
}

void society_old_notes_choose(struct society_notes_batch *ret, const struct mk_authored *versions,
                              const struct membership_list *l, uint64_t now_s)
{
    const uint64_t used = mk_authored_used(versions);
    struct mk_buf members = {0}, freed = {0};
    uint64_t bytes = 0;

    for (const struct membership_record *x = l->v; x < l->v + l->n; x++) {
        if (membership_record_admits(x, now_s))
            mk_buf_put(&members, &x->peer.v, sizeof x->peer.v);
        else if (x->peer.some && x->details.removal.free_space)
            mk_buf_put(&freed, &x->peer.v, sizeof x->peer.v);
    }
    old_notes_sort(&members);
    old_notes_sort(&freed);
    ret->n = 0;
    for (size_t i = 0; ret->n < MK_COUNT(ret->v) && bytes < NOTES_BATCH_BYTES; i++) {
        const struct mk_authored_version *v = mk_authored_ended_at(versions, i);
        const bool crowded = society_needs_archiving(used - bytes, MK_AUTHORED_TOTAL);

        if (v == NULL || (!crowded && freed.n == 0))
            break;
        /* The list drops finished jobs, so a key that it lacks counts as a former member's. */
        if (v->author.some && !old_notes_has(&members, &v->author.v) &&
            (crowded || old_notes_has(&freed, &v->author.v))) {
            ret->v[ret->n++] = v;
            bytes += mk_authored_cost_of(v);
        }
    }
    mk_buf_done(&members);
    mk_buf_done(&freed);
}

/* --- archiving -------------------------------------------------------------------------------- */

/* Without the dates, which a version gets a moment later. */
static struct mk_id old_notes_hash(const struct mk_authored_version *v)
{
    const struct mk_bytes parts[] = {MK_BYTES(&v->id, sizeof v->id), v->key, v->value};

    return mk_hash_many(parts, MK_COUNT(parts));
}

/* Writes those versions that the last batch did not have. */
static int old_notes_archive(struct society_node *s, const struct society_local *l,
                             const struct society_notes_batch *batch, struct mk_fault *reterr)
{
    struct society_old_notes *o = &s->keeper.notes;
    struct mk_id hashes[MK_AUTHORED_ARCHIVED_MAX];
    struct society_notes_batch fresh = {.n = 0};
    struct mk_arena a = {0};
    int rv = 0;

    for (size_t i = 0; i < batch->n; i++) {
        size_t at = 0;

        hashes[i] = old_notes_hash(batch->v[i]);
        while (at < o->n && !mk_id_eq(&o->archived[at], &hashes[i]))
            at++;
        if (at == o->n)
            fresh.v[fresh.n++] = batch->v[i];
    }
    if (fresh.n > 0)
        rv = society_archive_notes(l, fresh.v, fresh.n, reterr);
    if (rv != 0)
        return rv;
    /* A batch that keeps growing must not postpone its report for ever. */
    if (fresh.n > 0) {
        const uint64_t due_ns =
            mk_now(l->loop) +
            (membership_list_hosts(&s->view.list, &a).n > 1 ? NOTES_OTHERS_NS : 0);

        o->report_ns = fresh.n == batch->n ? due_ns : mk_min(o->report_ns, due_ns);
    }
    memcpy(o->archived, hashes, batch->n * sizeof *hashes);
    o->n = batch->n;
    mk_arena_done(&a);
    return 0;
}

static int old_notes_report(struct society_node *s, const struct society_notes_batch *batch,
                            struct mk_fault *reterr)
{
    uint64_t ids[MK_AUTHORED_ARCHIVED_MAX];
    struct mk_buf command = {0};
    int rv;

    for (size_t i = 0; i < batch->n; i++)
        ids[i] = batch->v[i]->id;
    mk_buf_put(&command, MK_AUTHORED_ARCHIVED_PREFIX.p, MK_AUTHORED_ARCHIVED_PREFIX.n);
    mk_encode(&command, &mk_authored_archived_type,
              &(struct mk_authored_archived){{ids, batch->n}});
    rv = society_send_bytes(s, SOCIETY_ROLE_MEMORY, mk_buf_bytes(&command), reterr);
    mk_buf_done(&command);
    if (rv == 0) {
        s->keeper.notes.report_ns = mk_now(s->o.loop) + NOTES_REPEAT_NS;
        s->due = true; /* the next batch need not wait for the timer */
    }
    return rv;
}

/* While writes are about to be refused, a deletion should make room before the next tick. */
static void old_notes_changed_cb(void *arg)
{
    struct society_node *s = arg;
    const struct mk_authored *versions;
    struct mk_hosted memory;

    if (!mk_hosted_state(s->o.node, &memory, &s->keeper.memory) || memory.replaying ||
        mk_surface_index(memory.surfaces, 0) == s->keeper.notes.map)
        return;
    versions = mk_collections_versions(mk_machine_innermost(memory.machine));
    s->due |= versions != NULL && mk_authored_used(versions) > NOTES_URGENT_BYTES;
}

void society_old_notes_open(struct society_node *s)
{
    s->keeper.notes.watch = mk_hosted_watch(s->o.node, &s->keeper.memory, old_notes_changed_cb, s);
}

void society_old_notes_close(struct society_node *s)
{
    mk_hosted_unwatch(s->keeper.notes.watch);
}

static bool old_notes_is_due(struct society_node *s, const struct mk_hosted *memory)
{
    struct society_old_notes *o = &s->keeper.notes;
    const uint64_t map = mk_surface_index(memory->surfaces, 0);

    if (o->n == 0 && map == o->map && s->view.version == o->list &&
        mk_now(s->o.loop) < o->search_ns)
        return false;
    o->map = map;
    o->list = s->view.version;
    o->search_ns = mk_now(s->o.loop) + NOTES_SEARCH_NS;
    return true;
}

int society_old_notes_work(struct society_node *s, struct mk_fault *reterr)
{
    struct society_local l = {s->o.loop, s->o.folder};
    struct society_notes_batch batch;
    const struct mk_machine *machine;
    struct mk_hosted memory;
    struct mk_fault why;
    int rv;

    if (!s->view.from_log || !mk_hosted_state(s->o.node, &memory, &s->keeper.memory) ||
        !mk_hosted_state(s->o.node, &l.names, &s->keeper.names) || memory.replaying)
        return 0;
    machine = mk_machine_innermost(memory.machine);
    if (mk_collections_versions(machine) == NULL || !old_notes_is_due(s, &memory))
        return 0;
    society_old_notes_choose(&batch, mk_collections_versions(machine), &s->view.list,
                             society_now_s(s->o.loop));
    rv = old_notes_archive(s, &l, &batch, &why);
    if (rv == 0 && batch.n > 0 && mk_now(s->o.loop) >= s->keeper.notes.report_ns &&
        society_has_duties(s))
        rv = old_notes_report(s, &batch, &why);
    if (rv == 0)
        return 0;
    s->keeper.notes.search_ns = 0;
    return mk_fault_from(reterr, rv, &why, "former members' old notes are not archived yet: %s",
                         why.text);
}
