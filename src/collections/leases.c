/* leases.c - the table of leases, the keys under them, and its snapshot.
 *
 * Everything is kept in ordered sets, so that all members walk it alike. A lease holds no more keys
 * than one commit can remove: its end cannot be refused. */
#include "collections/leases.h"

#include "base/assert.h"

#include <inttypes.h>
#include <string.h>

_Static_assert(MK_LEASE_BYTES_MAX / MK_LEASE_KEY_COST <= MK_MAP_CHANGES_MAX &&
                   MK_LEASE_BYTES_MAX <= MK_PAYLOAD_MAX,
               "one commit removes the keys of a lease");

/* No snapshot has more: the caps, and the operator's reserve of a sixteenth (mosaik/cap.h). */
#define LEASES_LIMIT (MK_LEASES_SHARED + MK_LEASES_SHARED / 16)
#define LEASES_BYTES_LIMIT (MK_LEASES_BYTES_SHARED + MK_LEASES_BYTES_SHARED / 16)

/* --- records ---------------------------------------------------------------------------------- */

/* Two numbers as a key that sorts like them. */
static struct mk_bytes leases_sort_key(uint8_t room[16], uint64_t at, uint64_t id)
{
    for (unsigned i = 0; i < 8; i++) {
        room[i] = (uint8_t)(at >> 8 * (7 - i));
        room[8 + i] = (uint8_t)(id >> 8 * (7 - i));
    }
    return MK_BYTES(room, 16);
}

static void *leases_noted(const struct mk_order *o, struct mk_bytes key)
{
    uint64_t note;

    return mk_order_find(o, key, &note) == 0 ? (void *)(uintptr_t)note : NULL;
}

static void *leases_at(const struct mk_order *o, size_t rank)
{
    return rank < mk_order_count(o) ? leases_noted(o, mk_order_at(o, rank)) : NULL;
}

struct mk_lease_record *mk_leases_find(const struct mk_leases *t, uint64_t id)
{
    uint8_t room[16];

    return leases_noted(&t->by_id, leases_sort_key(room, id, 0));
}

struct mk_lease_record *mk_leases_after(const struct mk_leases *t, uint64_t id)
{
    uint8_t room[16];

    return leases_at(&t->by_id, mk_order_rank(&t->by_id, leases_sort_key(room, id, 1)));
}

struct mk_lease_record *mk_leases_first(const struct mk_leases *t, bool running)
{
    return leases_at(running ? &t->running : &t->renewed, 0);
}

size_t mk_leases_held(const struct mk_leases *t, const struct mk_peer *holder)
{
    const struct mk_lease_holding *h = leases_noted(&t->holdings, MK_ID_BYTES(holder));

    return h != NULL ? h->leases : 0;
}

const struct mk_lease_holding *mk_leases_holding_at(const struct mk_leases *t, size_t rank)
{
    return leases_at(&t->holdings, rank);
}

static struct mk_lease_holding *leases_hold(struct mk_leases *t, const struct mk_peer *holder)
{
    struct mk_lease_holding *h = leases_noted(&t->holdings, MK_ID_BYTES(holder));

    if (h == NULL) {
        h = mk_alloc(sizeof *h);
        h->holder = *holder;
        mk_order_put(&t->holdings, MK_ID_BYTES(holder), (uintptr_t)h);
    }
    h->leases++;
    return h;
}

static void leases_unhold(struct mk_leases *t, const struct mk_lease_record *l)
{
    l->holding->bytes -= l->bytes;
    if (--l->holding->leases > 0)
        return;
    mk_order_remove(&t->holdings, MK_ID_BYTES(&l->holding->holder));
    mk_free(l->holding);
}

int mk_leases_missing(uint64_t id, struct mk_fault *reterr)
{
    return mk_fault(reterr, MK_ENOTFOUND,
                    "lease %" PRIu64 " has expired, was revoked, or was never granted", id);
}

struct mk_lease_record *mk_leases_add(struct mk_leases *t, uint64_t id,
                                      const struct mk_peer *holder, uint32_t ttl_ms)
{
    struct mk_lease_record *l = mk_alloc(sizeof *l);
    uint8_t room[16];

    *l = (struct mk_lease_record){.id = id, .holding = leases_hold(t, holder), .ttl_ms = ttl_ms};
    mk_order_put(&t->by_id, leases_sort_key(room, id, 0), (uintptr_t)l);
    return l;
}

static void leases_unschedule(struct mk_leases *t, const struct mk_lease_record *l)
{
    uint8_t room[16];

    mk_order_remove(l->running ? &t->running : &t->renewed, leases_sort_key(room, l->at, l->id));
}

void mk_leases_schedule(struct mk_leases *t, struct mk_lease_record *l, bool running, uint64_t at)
{
    uint8_t room[16];

    leases_unschedule(t, l);
    l->running = running;
    l->at = at;
    mk_order_put(running ? &t->running : &t->renewed, leases_sort_key(room, at, l->id),
                 (uintptr_t)l);
}

static void leases_drop(struct mk_leases *t, struct mk_lease_record *l)
{
    uint8_t room[16];

    for (size_t i = 0; i < mk_order_count(&l->keys); i++)
        mk_order_remove(&t->owners, mk_order_at(&l->keys, i));
    t->bytes -= l->bytes;
    leases_unhold(t, l);
    leases_unschedule(t, l);
    mk_order_remove(&t->by_id, leases_sort_key(room, l->id, 0));
    mk_order_done(&l->keys);
    mk_free(l);
    if (mk_order_count(&t->by_id) == 0) /* as a member that restores the empty snapshot has it */
        *t = (struct mk_leases){.bytes = 0};
}

void mk_leases_done(struct mk_leases *t)
{
    while (mk_order_count(&t->by_id) > 0)
        leases_drop(t, leases_at(&t->by_id, 0));
}

/* --- keys ------------------------------------------------------------------------------------- */

/* A place is the number of a surface, and a key of it. */
#define PLACE_MAX (1 + MK_KEY_MAX)

static struct mk_bytes leases_place(uint8_t room[PLACE_MAX], size_t surface, struct mk_bytes key)
{
    MK_ASSERT(key.n <= MK_KEY_MAX);
    room[0] = (uint8_t)surface;
    if (key.n > 0)
        memcpy(room + 1, key.p, key.n);
    return MK_BYTES(room, 1 + key.n);
}

static struct mk_bytes leases_key(struct mk_bytes place)
{
    return MK_BYTES(place.p + 1, place.n - 1);
}

static size_t leases_cost(struct mk_bytes key)
{
    return key.n + MK_LEASE_KEY_COST;
}

static void leases_attach(struct mk_leases *t, struct mk_lease_record *l, struct mk_bytes place)
{
    mk_order_put(&l->keys, place, 0);
    mk_order_put(&t->owners, place, (uintptr_t)l);
    l->bytes += leases_cost(leases_key(place));
    l->holding->bytes += leases_cost(leases_key(place));
    t->bytes += leases_cost(leases_key(place));
}

/* place may be lent from t->owners. */
static void leases_detach(struct mk_leases *t, struct mk_bytes place)
{
    struct mk_lease_record *l = leases_noted(&t->owners, place);

    if (l == NULL)
        return;
    l->bytes -= leases_cost(leases_key(place));
    l->holding->bytes -= leases_cost(leases_key(place));
    t->bytes -= leases_cost(leases_key(place));
    mk_order_remove(&l->keys, place);
    mk_order_remove(&t->owners, place);
}

uint64_t mk_leases_of(const struct mk_leases *t, unsigned surface, struct mk_bytes key)
{
    uint8_t room[PLACE_MAX];
    const struct mk_lease_record *l = leases_noted(&t->owners, leases_place(room, surface, key));

    return l != NULL ? l->id : 0;
}

/* What the same stages take from under a lease is not credited: the check errs on the safe side. */
int mk_leases_fit(struct mk_leases *t, const struct mk_surfaces *s, const struct mk_stage *stages,
                  size_t n, struct mk_lease_quota *quota, struct mk_fault *reterr)
{
    struct mk_lease_record *growing[MK_TXN_MAX];
    size_t n_growing = 0, more = 0, own = 0;
    int rv = 0;

    for (const struct mk_stage *st = stages; st < stages + n; st++) {
        for (size_t i = 0; i < st->n; i++) {
            const struct mk_touched *k = &st->v[i];
            struct mk_lease_record *l;

            if (k->lease == 0 || k->lease == mk_leases_of(t, (unsigned)(st->s - s->v), k->key))
                continue;
            l = mk_leases_find(t, k->lease);
            if (l->staged == 0) /* each step names one lease at most */
                growing[n_growing++] = l;
            l->staged += leases_cost(k->key);
            more += leases_cost(k->key);
            own = mk_max(own, l->holding->bytes); /* the largest holder is stopped first */
        }
    }
    if (more > 0)
        rv = quota->admit(quota, own, more);
    for (size_t i = 0; i < n_growing; i++) {
        if (growing[i]->bytes + growing[i]->staged > MK_LEASE_BYTES_MAX)
            rv =
                mk_fault(reterr, MK_EREFUSED,
                         "the keys under lease %" PRIu64 " would be over %u KiB; take a second one",
                         growing[i]->id, MK_LEASE_BYTES_MAX >> 10);
        growing[i]->staged = 0;
    }
    return rv;
}

static void leases_detach_surface(struct mk_leases *t, uint8_t surface)
{
    size_t rank = mk_order_rank(&t->owners, MK_BYTES(&surface, 1));

    while (rank < mk_order_count(&t->owners) && mk_order_at(&t->owners, rank).p[0] == surface)
        leases_detach(t, mk_order_at(&t->owners, rank));
}

void mk_leases_follow(struct mk_leases *t, unsigned surface, const struct mk_stage *st)
{
    uint8_t room[PLACE_MAX];

    if (mk_order_count(&t->by_id) == 0)
        return;
    if (st->cleared != NULL)
        leases_detach_surface(t, (uint8_t)surface);
    for (size_t i = 0; i < st->n; i++) {
        struct mk_bytes place = leases_place(room, surface, st->v[i].key);

        leases_detach(t, place);
        if (st->v[i].lease != 0)
            leases_attach(t, mk_leases_find(t, st->v[i].lease), place);
    }
}

/* --- ending ----------------------------------------------------------------------------------- */

static struct mk_lease_record *leases_due(const struct mk_leases *t, uint64_t time_ms)
{
    struct mk_lease_record *l = mk_leases_first(t, /* running= */ true);

    return l != NULL && l->at <= time_ms ? l : NULL;
}

/* As many as are sure to fit one commit of each surface. */
static uint64_t leases_expire_batch(struct mk_leases *t, struct mk_surfaces *s, uint64_t time_ms)
{
    struct mk_stage *stages = mk_alloc(s->n * sizeof *stages);
    struct mk_lease_record *l;
    uint64_t changed = 0;
    size_t bytes = 0;

    for (unsigned i = 0; i < s->n; i++)
        stages[i].s = &s->v[i];
    while ((l = leases_due(t, time_ms)) != NULL && bytes + l->bytes <= MK_LEASE_BYTES_MAX) {
        for (size_t i = 0; i < mk_order_count(&l->keys); i++) {
            struct mk_bytes place = mk_order_at(&l->keys, i);

            if (!s->v[place.p[0]].retired)
                mk_stage_remove(&stages[place.p[0]], leases_key(place));
        }
        bytes += l->bytes;
        leases_drop(t, l);
    }
    for (unsigned i = 0; i < s->n; i++) {
        int rv = mk_stage_prepare(&stages[i]);

        MK_ASSERT(rv == 0);
        changed |= mk_stage_commits(&stages[i]) << i;
        mk_stage_commit(&stages[i]);
        mk_stage_done(&stages[i]);
    }
    mk_free(stages);
    return changed;
}

uint64_t mk_leases_expire(struct mk_leases *t, struct mk_surfaces *s, uint64_t time_ms)
{
    uint64_t changed = 0;

    while (leases_due(t, time_ms) != NULL)
        changed |= leases_expire_batch(t, s, time_ms);
    return changed;
}

uint64_t mk_leases_revoke(struct mk_leases *t, struct mk_surfaces *s, struct mk_lease_record *l)
{
    mk_leases_schedule(t, l, /* running= */ true, 0);
    return mk_leases_expire(t, s, 0);
}

/* --- snapshot: the readings, then the records by id ------------------------------------------- */

static void leases_put_reading(struct mk_buf *out, struct mk_lease_reading r)
{
    mk_put_varint(out, r.ms);
    mk_put_varint(out, r.seen);
}

static void leases_put_record(struct mk_buf *out, const struct mk_lease_record *l)
{
    mk_put_varint(out, l->id);
    mk_buf_put(out, l->holding->holder.b, sizeof l->holding->holder.b);
    mk_buf_put_u32le(out, l->ttl_ms);
    mk_buf_put_u8(out, l->running);
    mk_put_varint(out, l->at);
    mk_put_varint(out, mk_order_count(&l->keys));
    for (size_t i = 0; i < mk_order_count(&l->keys); i++) {
        struct mk_bytes place = mk_order_at(&l->keys, i);

        mk_put_varint(out, place.n);
        mk_buf_put(out, place.p, place.n);
    }
}

void mk_leases_snapshot(const struct mk_leases *t, struct mk_buf *out)
{
    if (mk_order_count(&t->by_id) == 0)
        return;
    leases_put_reading(out, t->now);
    for (unsigned i = 0; i < MK_ROSTER_MAX; i++)
        leases_put_reading(out, t->readings[i]);
    for (size_t i = 0; i < mk_order_count(&t->by_id); i++)
        leases_put_record(out, leases_at(&t->by_id, i));
}

static void leases_read_reading(struct mk_reader *r, struct mk_lease_reading *ret)
{
    ret->ms = mk_read_varint(r);
    ret->seen = mk_read_varint(r);
}

static bool leases_read_keys(struct mk_leases *t, struct mk_lease_record *l, unsigned n_surfaces,
                             struct mk_reader *r)
{
    struct mk_bytes last = {NULL, 0};

    for (uint64_t n = mk_read_varint(r); n > 0; n--) {
        uint64_t size = mk_read_varint(r);
        struct mk_bytes place = mk_read_bytes(r, size <= PLACE_MAX ? (size_t)size : 0);

        if (r->failed || mk_bytes_cmp(place, last) <= 0 || place.p[0] >= n_surfaces ||
            leases_noted(&t->owners, place) != NULL)
            return false;
        leases_attach(t, l, place);
        if (l->bytes > MK_LEASE_BYTES_MAX || t->bytes > LEASES_BYTES_LIMIT)
            return false;
        last = place;
    }
    return !r->failed;
}

static bool leases_read_record(struct mk_leases *t, unsigned n_surfaces, struct mk_reader *r)
{
    struct mk_peer holder;
    uint64_t id = mk_read_varint(r);
    struct mk_bytes peer = mk_read_bytes(r, sizeof holder.b);
    uint32_t ttl_ms = mk_read_u32le(r);
    uint8_t running = mk_read_u8(r);
    uint64_t at = mk_read_varint(r);
    struct mk_lease_record *l;

    if (r->failed || id == 0 || mk_leases_after(t, id - 1) != NULL || running > 1 ||
        mk_order_count(&t->by_id) == LEASES_LIMIT)
        return false;
    memcpy(holder.b, peer.p, sizeof holder.b);
    l = mk_leases_add(t, id, &holder, ttl_ms);
    mk_leases_schedule(t, l, running == 1, at);
    return leases_read_keys(t, l, n_surfaces, r);
}

int mk_leases_restore(struct mk_leases *t, unsigned n_surfaces, struct mk_bytes snapshot,
                      struct mk_fault *reterr)
{
    struct mk_reader r = {.p = snapshot.p, .n = snapshot.n};

    mk_leases_done(t);
    if (snapshot.n == 0)
        return 0;
    leases_read_reading(&r, &t->now);
    for (unsigned i = 0; i < MK_ROSTER_MAX; i++)
        leases_read_reading(&r, &t->readings[i]);
    do {
        if (!leases_read_record(t, n_surfaces, &r))
            return mk_fault(reterr, MK_EMALFORMED, "snapshot: bad leases");
    } while (r.n > 0);
    return 0;
}
