/* held.c - see held.h. */
#include "group/readers/held.h"

#include "base/assert.h"
#include "group/readers/serve_int.h"

#include <mosaik/read_versions.h>

#include <stdio.h>

#define HELD_UNKEPT_MAX 32u
#define HELD_KEEPERS_MAX 32u
#define HELD_UNCERTIFIED_NS (10 * MK_S) /* by then the signatures have left the members' rings */

struct held_keeper {
    struct mk_peer peer;
    unsigned n;
};

struct held_map {
    unsigned surface;
    uint64_t version;
    struct mk_served served;
};

struct mk_held {
    struct mk_list node; /* by entry */
    struct mk_id id;
    struct mk_buf outcome;
    struct mk_held_moment moment;
    uint64_t offered_ns, used_ns;
    struct held_keeper keepers[HELD_KEEPERS_MAX];
    unsigned n_keepers;
    bool has_unlisted_keeper; /* so only time ends it */
    unsigned n_maps;
    struct held_map maps[];
};

static bool held_is_kept(const struct mk_held *t)
{
    return t->n_keepers > 0 || t->has_unlisted_keeper;
}

/* Readers verify by the roster that they know, so a new one is offered only its certificates. */
static bool held_map_is_certified(const struct mk_held *t, const struct held_map *m)
{
    return m->served.certified && m->served.certificate.head.epoch >= t->moment.epoch;
}

static bool held_is_certified(const struct mk_held *t)
{
    for (unsigned i = 0; i < t->n_maps; i++) {
        if (!held_map_is_certified(t, &t->maps[i]))
            return false;
    }
    return true;
}

static struct mk_held *held_find(const struct mk_serve *s, const struct mk_id *id)
{
    mk_list_each_of (struct mk_held, t, &s->held.all, node) {
        if (mk_id_eq(&t->id, id))
            return t;
    }
    return NULL;
}

static void held_drop(struct mk_serve *s, struct mk_held *t)
{
    mk_list_each_of (struct mk_serve_reader, r, &s->readers, node) {
        if (r->held != t)
            continue;
        mk_conv_close(r->conv, MK_CLOSE_NOT_FOUND, MK_HELD_GONE);
        mk_serve_reader_free(r);
    }
    for (unsigned i = 0; i < t->n_maps; i++)
        mk_served_done(&t->maps[i].served);
    mk_list_del(&t->node);
    s->held.n--;
    mk_buf_done(&t->outcome);
    mk_free(t);
}

/* --- beginning -------------------------------------------------------------------------------- */

static bool held_includes(const struct mk_surface *s)
{
    return mk_surface_keyed(s->spec->kind) && !s->closed.is;
}

static void held_certify(struct mk_serve *s, struct held_map *m)
{
    struct mk_peer_signature room[MK_ROSTER_MAX];
    struct mk_certificate c;
    struct mk_id root;

    if (!s->host->certificate_at(s->host, m->surface, m->version, &c, room))
        return;
    root = mk_trie_root(&m->served.map);
    if (!mk_id_eq(&root, &c.head.state))
        return; /* this member has diverged, which heads.c deals with */
    mk_served_set_certificate(&m->served, &c);
    mk_serve_wake(s);
}

/* false: a map has changed since the last mark, so no certificate will be of its version. */
static bool held_put_outcome(struct mk_buf *out, size_t *ret_n, const struct mk_surfaces *surfaces)
{
    struct mk_read_version v[MK_SURFACES_MAX];
    struct mk_buf versions = {0};
    size_t n = 0;

    for (unsigned i = 0; i < mk_surfaces_live(surfaces); i++) {
        const struct mk_surface *map = &surfaces->v[i];

        if (!held_includes(map))
            continue;
        if (map->index != map->head_index)
            return false;
        v[n++] = (struct mk_read_version){map->id, map->index};
    }
    mk_encode(&versions, &mk_read_versions_type, &(struct mk_read_versions){v, n});
    mk_encode(out, &mk_outcome_type, &(struct mk_outcome){.answer = mk_buf_bytes(&versions)});
    mk_buf_done(&versions);
    *ret_n = n;
    return true;
}

static void held_limit_unkept(struct mk_serve *s)
{
    struct mk_held *oldest = NULL;
    unsigned n = 0;

    mk_list_each_of (struct mk_held, t, &s->held.all, node) {
        if (!held_is_kept(t) && n++ == 0)
            oldest = t;
    }
    if (n >= HELD_UNKEPT_MAX)
        held_drop(s, oldest);
}

static struct mk_held *held_new(struct mk_serve *s, const struct mk_surfaces *surfaces,
                                size_t n_maps)
{
    struct mk_held *t = mk_alloc(sizeof *t + n_maps * sizeof *t->maps);

    held_limit_unkept(s);
    for (unsigned i = 0; i < mk_surfaces_live(surfaces); i++) {
        struct held_map *m = &t->maps[t->n_maps];

        if (!held_includes(&surfaces->v[i]))
            continue;
        m->surface = i;
        m->version = surfaces->v[i].index;
        mk_trie_fork(&m->served.map, &surfaces->v[i].map);
        t->n_maps++;
    }
    MK_ASSERT(t->n_maps == n_maps);
    mk_list_init(&t->node);
    s->held.n++;
    return t;
}

void mk_held_fork(struct mk_serve *s, const struct mk_held_moment *now)
{
    const struct mk_surfaces *surfaces = s->host->surfaces(s->host);
    struct mk_buf outcome = {0};
    struct mk_held *t;
    struct mk_id id;
    size_t n_maps;

    if (surfaces == NULL || !held_put_outcome(&outcome, &n_maps, surfaces))
        return;
    id = mk_hash(mk_buf_bytes(&outcome));
    t = held_find(s, &id);
    if (t == NULL) {
        t = held_new(s, surfaces, n_maps);
        t->id = id;
        t->outcome = outcome;
    } else {
        mk_buf_done(&outcome);
    }
    MK_ASSERT(now->entry >= t->moment.entry);
    t->moment = *now;
    t->offered_ns = t->used_ns = mk_now(s->env);
    mk_list_del(&t->node);
    mk_list_add_tail(&s->held.all, &t->node);
    for (unsigned i = 0; i < t->n_maps; i++)
        held_certify(s, &t->maps[i]);
}

bool mk_held_next(const struct mk_serve *s, struct mk_held_moment *ret,
                  struct mk_bytes *ret_outcome, uint64_t after_entry)
{
    mk_list_each_of (const struct mk_held, t, &s->held.all, node) {
        if (t->moment.entry <= after_entry || !held_is_certified(t))
            continue;
        *ret = t->moment;
        *ret_outcome = mk_buf_bytes(&t->outcome);
        return true;
    }
    return false;
}

/* --- keeping ---------------------------------------------------------------------------------- */

static unsigned held_count_begun_by(const struct mk_serve *s, const struct mk_held *like)
{
    unsigned n = 0;

    mk_list_each_of (const struct mk_held, t, &s->held.all, node)
        n += held_is_kept(t) && mk_peer_eq(&t->keepers[0].peer, &like->keepers[0].peer);
    return n;
}

/* The client that has most loses the one that it has not used for the longest time. */
static void held_make_room(struct mk_serve *s)
{
    struct mk_held *victim = NULL;
    unsigned n = 0, most = 0;

    mk_list_each_of (const struct mk_held, t, &s->held.all, node)
        n += held_is_kept(t);
    if (n < MK_HELD_KEPT_MAX)
        return;
    mk_list_each_of (struct mk_held, t, &s->held.all, node) {
        const unsigned has = held_is_kept(t) ? held_count_begun_by(s, t) : 0;

        if (has > most || (has == most && victim != NULL && t->used_ns < victim->used_ns)) {
            victim = t;
            most = has;
        }
    }
    MK_ASSERT(victim != NULL);
    held_drop(s, victim);
}

static struct held_keeper *held_keeper_of(struct mk_held *t, const struct mk_peer *client)
{
    for (unsigned i = 0; i < t->n_keepers; i++) {
        if (mk_peer_eq(&t->keepers[i].peer, client))
            return &t->keepers[i];
    }
    return NULL;
}

bool mk_held_keep(struct mk_serve *s, const struct mk_id *id, const struct mk_peer *client,
                  bool is_again)
{
    struct mk_held *t = held_find(s, id);
    struct held_keeper *k;

    if (t == NULL)
        return false;
    if (!held_is_kept(t))
        held_make_room(s);
    t->used_ns = mk_now(s->env);
    k = held_keeper_of(t, client);
    if (k != NULL)
        k->n += !is_again;
    else if (t->n_keepers < HELD_KEEPERS_MAX)
        t->keepers[t->n_keepers++] = (struct held_keeper){*client, 1};
    else
        t->has_unlisted_keeper = true;
    return true;
}

void mk_held_release(struct mk_serve *s, const struct mk_id *id, const struct mk_peer *client)
{
    struct mk_held *t = held_find(s, id);
    struct held_keeper *k = t != NULL ? held_keeper_of(t, client) : NULL;

    if (k != NULL && --k->n == 0)
        *k = t->keepers[--t->n_keepers];
}

/* --- reading ---------------------------------------------------------------------------------- */

unsigned mk_held_attach(struct mk_serve *s, struct mk_serve_reader *io, const struct mk_id *id,
                        char detail[MK_REASON_MAX])
{
    struct mk_held *t = held_find(s, id);

    for (unsigned i = 0; t != NULL && i < t->n_maps; i++) {
        if (t->maps[i].surface != io->surface)
            continue;
        io->held = t;
        io->served = &t->maps[i].served;
        return 0;
    }
    (void)snprintf(detail, MK_REASON_MAX, MK_HELD_GONE);
    return MK_CLOSE_NOT_FOUND;
}

void mk_held_note_use(const struct mk_serve_reader *r)
{
    r->held->used_ns = mk_now(r->serve->env);
}

/* --- ending ----------------------------------------------------------------------------------- */

static bool held_has_erased_values(const struct mk_held *t, const struct mk_surfaces *surfaces)
{
    for (unsigned i = 0; i < t->n_maps; i++) {
        if (t->maps[i].version < surfaces->v[t->maps[i].surface].erasures.past)
            return true;
    }
    return false;
}

static uint64_t held_end_ns(const struct mk_held *t)
{
    const uint64_t life_ns = held_is_certified(t) ? MK_HELD_LIFE_MS * MK_MS : HELD_UNCERTIFIED_NS;

    return mk_min(t->used_ns + MK_HELD_IDLE_MS * MK_MS, t->offered_ns + life_ns);
}

/* Signatures are verified at once, and marks come soon, only while somebody waits for them. */
static void held_set_interest(struct mk_serve *s, const struct mk_surfaces *surfaces)
{
    uint64_t wanted = 0;

    for (unsigned i = 0; surfaces != NULL && i < mk_surfaces_live(surfaces); i++)
        wanted |= (uint64_t)mk_surface_keyed(surfaces->v[i].spec->kind) << i;
    for (unsigned i = 0; wanted != s->held.interest; i++) {
        const uint64_t bit = UINT64_C(1) << i;

        if (((wanted ^ s->held.interest) & bit) == 0)
            continue;
        s->held.interest ^= bit;
        s->host->interest(s->host, i, (wanted & bit) != 0 ? +1 : -1);
    }
}

static void held_timer_cb(struct mk_timer *timer)
{
    struct mk_serve *s = mk_container_of(timer, struct mk_serve, held.timer);

    mk_held_turn(s, s->held.wanted_from);
}

void mk_held_turn(struct mk_serve *s, uint64_t wanted_from)
{
    const struct mk_surfaces *surfaces;
    bool waits = wanted_from != UINT64_MAX;
    uint64_t due_ns = UINT64_MAX;

    if (s->held.n == 0 && s->held.interest == 0 && !waits)
        return;
    surfaces = s->host->surfaces(s->host);
    s->held.wanted_from = wanted_from;
    mk_list_each_of (struct mk_held, t, &s->held.all, node) {
        if (surfaces == NULL || (!held_is_kept(t) && t->moment.entry < wanted_from) ||
            mk_now(s->env) >= held_end_ns(t) || held_has_erased_values(t, surfaces)) {
            held_drop(s, t);
            continue;
        }
        for (unsigned i = 0; i < t->n_maps; i++) {
            if (!held_map_is_certified(t, &t->maps[i]))
                held_certify(s, &t->maps[i]);
        }
        waits = waits || !held_is_certified(t);
        due_ns = mk_min(due_ns, held_end_ns(t));
    }
    held_set_interest(s, waits ? surfaces : NULL);
    s->held.timer.cb = held_timer_cb;
    if (due_ns == UINT64_MAX)
        mk_timer_stop(&s->held.timer);
    else
        mk_timer_start(s->env, &s->held.timer, due_ns);
}

void mk_held_drop_all(struct mk_serve *s)
{
    mk_list_each_of (struct mk_held, t, &s->held.all, node)
        held_drop(s, t);
    held_set_interest(s, NULL);
    mk_timer_stop(&s->held.timer);
}

/* --- memory ----------------------------------------------------------------------------------- */

unsigned mk_held_count(const struct mk_serve *s)
{
    return s->held.n;
}

uint64_t mk_held_memory(const struct mk_serve *s)
{
    const struct mk_surfaces *surfaces = s->held.n > 0 ? s->host->surfaces(s->host) : NULL;
    const struct mk_trie_pool *counted[MK_SURFACES_MAX] = {0};
    uint64_t bytes = 0;

    if (surfaces == NULL)
        return 0;
    /* Forks share a pool until their map is cleared. */
    mk_list_each_of (const struct mk_held, t, &s->held.all, node) {
        for (const struct held_map *m = t->maps; m < t->maps + t->n_maps; m++) {
            if (m->served.map.pool == counted[m->surface])
                continue;
            counted[m->surface] = m->served.map.pool;
            bytes += mk_trie_forks_memory(&m->served.map, &surfaces->v[m->surface].map);
        }
    }
    return bytes;
}

bool mk_held_fit(struct mk_serve *s, uint64_t bytes)
{
    const unsigned before = s->held.n;

    while (mk_held_memory(s) > bytes)
        held_drop(s, mk_container_of(s->held.all.next, struct mk_held, node));
    return s->held.n < before;
}
