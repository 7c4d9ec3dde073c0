/* scans.c - see the header.
 *
 * mk_scan is not used, because many callers read only a first page. Here those share a transaction
 * while the map is unchanged, and cannot displace the callers who have gone on to a second page. */
#include "gateway/calls/scans.h"
#include "gateway/calls/surfaces.h"
#include "gateway/calls/transactions.h"

#include <mosaik/crypto.h>

#define SCANS_HOLDS_MAX 16u /* these two of each pool */
#define SCANS_CURSORS_MAX 512u
#define SCANS_SHARED_NS (10 * MK_S) /* an older transaction may end before a new scan does */
#define SCANS_BEGIN_MS 2500u        /* pages are served without a majority too */
#define SCANS_PAUSE_NS (10 * MK_S)  /* after a transaction could not begin */

enum scans_pool { SCANS_UNFOLLOWED, SCANS_FOLLOWED, SCANS_POOLS };

struct scans_hold {
    const struct door_component *component;
    struct mk_read_transaction *transaction;
    uint64_t began_ns;
    bool has_ended;
    unsigned users;                /* calls and cursors */
    unsigned cursors[SCANS_POOLS]; /* of each pool */
};

struct scans_cursor {
    struct mk_list node;
    enum scans_pool pool;
    struct mk_id name;       /* of scans_name() */
    struct scans_hold *hold; /* NULL: it is of a copy */
    uint64_t until_ns;
};

struct door_scans {
    struct mk_env *loop;
    struct {
        struct mk_list all; /* the oldest first */
        unsigned cursors, holds;
    } pools[SCANS_POOLS];
    struct mk_timer expiry;
};

struct scans_state {
    struct scans_hold *hold; /* in which the call reads */
    uint32_t begin_ms;       /* that it allows a transaction to begin */
    bool has_looked, has_begun;
};

static void scans_release(struct scans_hold *h)
{
    if (h == NULL || --h->users > 0)
        return;
    mk_read_end(h->transaction);
    mk_free(h);
}

static struct scans_hold *scans_share(struct scans_hold *h)
{
    if (h != NULL)
        h->users++;
    return h;
}

static void scans_state_done(void *arg)
{
    scans_release(((struct scans_state *)arg)->hold);
}

DOOR_CALL_STATE(scans_state, scans_state_done)

/* --- the cursors ------------------------------------------------------------------------------ */

static struct mk_id scans_name(const struct door_surface *s, const struct door_cursor *k)
{
    const struct mk_bytes parts[] = {MK_ID_BYTES(&s->id), MK_BYTES(&k->version, sizeof k->version),
                                     MK_BYTES(k->place.b, k->place.n)};

    return mk_tagged("door-cursor", parts, MK_COUNT(parts));
}

static void scans_forget(struct door_scans *all, struct scans_cursor *k)
{
    all->pools[k->pool].cursors--;
    if (k->hold != NULL && --k->hold->cursors[k->pool] == 0)
        all->pools[k->pool].holds--;
    scans_release(k->hold);
    mk_list_del(&k->node);
    mk_free(k);
}

/* Forgets the cursors that are too old or too many. */
static void scans_trim(struct door_scans *all, uint64_t now_ns)
{
    uint64_t due_ns = UINT64_MAX;

    for (unsigned pool = 0; pool < SCANS_POOLS; pool++) {
        mk_list_each_of (struct scans_cursor, k, &all->pools[pool].all, node) {
            if (now_ns < k->until_ns && all->pools[pool].cursors <= SCANS_CURSORS_MAX &&
                all->pools[pool].holds <= SCANS_HOLDS_MAX) {
                due_ns = mk_min(due_ns, k->until_ns);
                break;
            }
            scans_forget(all, k);
        }
    }
    if (due_ns == UINT64_MAX)
        mk_timer_stop(&all->expiry);
    else
        mk_timer_start(all->loop, &all->expiry, due_ns);
}

static void scans_expiry_cb(struct mk_timer *t)
{
    struct door_scans *all = mk_container_of(t, struct door_scans, expiry);

    scans_trim(all, mk_now(all->loop));
}

static struct door_scans *scans_of(struct door *d)
{
    if (d->scans != NULL)
        return d->scans;
    d->scans = mk_alloc(sizeof *d->scans);
    d->scans->loop = d->loop;
    d->scans->expiry.cb = scans_expiry_cb;
    for (unsigned pool = 0; pool < SCANS_POOLS; pool++)
        mk_list_init(&d->scans->pools[pool].all);
    return d->scans;
}

/* Remembers a copy of it. */
static void scans_remember(struct door_scans *all, const struct scans_cursor *like)
{
    struct scans_cursor *k = mk_alloc(sizeof *k);

    *k = *like;
    k->until_ns = mk_now(all->loop) + DOOR_TRANSACTION_IDLE_NS;
    all->pools[k->pool].cursors++;
    if (scans_share(k->hold) != NULL && k->hold->cursors[k->pool]++ == 0)
        all->pools[k->pool].holds++;
    mk_list_add_tail(&all->pools[k->pool].all, &k->node);
    scans_trim(all, mk_now(all->loop));
}

/* Callers at the same place have one each. NULL: it was not given out, or is forgotten. */
static struct scans_cursor *scans_recall(struct door *d, const struct door_surface *s,
                                         const struct door_cursor *after)
{
    const struct mk_id name = scans_name(s, after);

    for (unsigned pool = SCANS_POOLS; after->place.n > 0 && pool-- > 0;) {
        mk_list_each_of (struct scans_cursor, k, &scans_of(d)->pools[pool].all, node) {
            if (mk_id_eq(&k->name, &name))
                return k;
        }
    }
    return NULL;
}

void door_scans_close(struct door *d)
{
    if (d->scans != NULL)
        scans_trim(d->scans, UINT64_MAX);
    mk_free(d->scans);
    d->scans = NULL;
}

/* --- their transactions ----------------------------------------------------------------------- */

static bool scans_has_version(const struct scans_hold *h, const struct door_surface *s,
                              uint64_t version)
{
    uint64_t held;

    return h != NULL && !h->has_ended && mk_read_version_of(h->transaction, &held, &s->spec) == 0 &&
           held == version;
}

static struct scans_hold *scans_find_hold(struct door_scans *all, const struct door_surface *s,
                                          uint64_t version)
{
    for (unsigned pool = 0; pool < SCANS_POOLS; pool++) {
        mk_list_each_of (const struct scans_cursor, k, &all->pools[pool].all, node) {
            if (k->hold != NULL && k->hold->component == s->component &&
                mk_now(all->loop) < k->hold->began_ns + SCANS_SHARED_NS &&
                scans_has_version(k->hold, s, version))
                return k->hold;
        }
    }
    return NULL;
}

/* False: wait. Otherwise the call has a hold, unless none is possible. */
static bool scans_begin(struct door_call *c, struct door_component *k)
{
    const uint64_t now_ns = mk_now(c->door->loop);
    struct scans_state *own = scans_state(c);
    struct door_begun *begun;

    if (c->offline || now_ns < k->scans_paused_until_ns)
        return true;
    if (own->begin_ms == 0)
        own->begin_ms =
            (uint32_t)mk_min(mk_sub_sat(c->limit_ms, c->elapsed_ms) / 2 + 1, SCANS_BEGIN_MS);
    begun = door_transaction_begin(c, k, &(struct mk_read_request){own->begin_ms});
    if (begun == NULL)
        return false;
    own->has_begun = true;
    /* A call that had little time left says nothing about the members. */
    if (begun->status != 0 && own->begin_ms >= mk_min(c->timeout_ms / 4, SCANS_BEGIN_MS))
        k->scans_paused_until_ns = now_ns + SCANS_PAUSE_NS;
    if (begun->status != 0)
        return true;
    own->hold = mk_alloc(sizeof *own->hold);
    *own->hold = (struct scans_hold){k, begun->transaction, now_ns, .users = 1};
    begun->transaction = NULL;
    return true;
}

/* --- pages ------------------------------------------------------------------------------------ */

bool door_scan_need_page(struct door_call *c, struct door_range *ret, struct door_surface *s,
                         const struct mk_range *range, const struct door_cursor *after)
{
    struct scans_state *own = scans_state(c);

    if (!own->has_looked) {
        const struct scans_cursor *k = scans_recall(c->door, s, after);

        own->hold = k != NULL ? scans_share(k->hold) : NULL;
        own->has_looked = true;
    }
    if (own->hold != NULL && !own->hold->has_ended) {
        if (door_need_range_in(c, ret, s, range, own->hold->transaction, &own->hold->has_ended))
            return true;
        if (!own->hold->has_ended)
            return false;
    }
    scans_release(own->hold);
    own->hold = NULL;
    return door_need_range(c, ret, s, range, 0);
}

struct mk_archive_state *door_scan_state(struct door_call *c, struct door_surface *s,
                                         const struct door_cursor *after)
{
    struct mk_archive_state *state = scans_recall(c->door, s, after) != NULL
                                         ? mk_archive_state(s->archive, after->version)
                                         : NULL;

    return state != NULL && !mk_archive_state_is_partial(state) ? state : door_present(s);
}

/* False: wait. */
static bool scans_need_hold(struct door_call *c, struct door_surface *s, uint64_t version)
{
    struct scans_state *own = scans_state(c);

    if (own->hold == NULL)
        own->hold = scans_share(scans_find_hold(scans_of(c->door), s, version));
    if (own->hold != NULL || own->has_begun)
        return true;
    if (!scans_begin(c, s->component))
        return false;
    if (own->hold == NULL || scans_has_version(own->hold, s, version))
        return true;
    mk_later(c->door->loop, &c->task); /* the map has changed since the page was read */
    return false;
}

bool door_scan_advance(struct door_call *c, struct door_surface *s, const struct door_cursor *after,
                       const struct door_cursor *next)
{
    const bool is_ordered = s->spec.kind == MK_SURFACE_ORDERED;
    struct door_scans *all = scans_of(c->door);
    struct scans_cursor *used;

    if (next != NULL && is_ordered && !scans_need_hold(c, s, next->version))
        return false;
    used = scans_recall(c->door, s, after);
    if (used != NULL)
        scans_forget(all, used);
    if (next == NULL || (is_ordered && scans_state(c)->hold == NULL))
        return true;
    scans_remember(
        all, &(struct scans_cursor){.pool = after->place.n > 0 ? SCANS_FOLLOWED : SCANS_UNFOLLOWED,
                                    .name = scans_name(s, next),
                                    .hold = scans_state(c)->hold});
    return true;
}

void door_scan_poll(struct door_call *c, struct door_surface *s, const struct door_cursor *after)
{
    door_scan_advance(c, s, after, NULL);
    scans_release(scans_state(c)->hold);
    scans_state(c)->hold = NULL;
    door_range_poll(c);
}
