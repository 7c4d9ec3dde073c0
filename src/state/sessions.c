/* Happy path: look (NEW), apply, keep. A retry: look (REPEATED), answer.
 *
 * Three limits decide what is forgotten, all from the log: an hour of machine time,
 * the number of sessions, the bytes of their answers. A client that comes back after that with a
 * number above 1 gets `unknown`, which is the truth: its command may or may not be committed. */
#include "state/sessions.h"
#include "base/assert.h"
#include "base/planted.h"

#include <internal/checked.h>
#include <internal/levels.h>
#include <mosaik/cap.h>
#include <string.h>

#define SESSION_COST 128u /* bytes counted for a session besides its answer */
#define SESSIONS_TIME_STEP_MS 10000u

struct tombstone {
    struct mk_peer peer;
    uint64_t id, number;
};

void mk_sessions_init(struct mk_sessions *s, uint64_t seed)
{
    memset(s, 0, sizeof *s);
    s->table.seed = s->peers.seed = seed;
    mk_list_init(&s->order);
}

static void sessions_count_bytes(struct mk_sessions *s, struct mk_session *x, size_t less,
                                 size_t more)
{
    s->bytes = s->bytes - less + more;
    x->owner->bytes = x->owner->bytes - less + more;
}

static void session_free(struct mk_sessions *s, struct mk_session *x)
{
    sessions_count_bytes(s, x, SESSION_COST + x->n, 0);
    mk_list_del(&x->of_peer);
    if (--x->owner->n == 0) {
        mk_table_del(&s->peers, &x->owner->node);
        mk_free(x->owner);
    }
    mk_list_del(&x->order);
    mk_table_del(&s->table, &x->node);
    mk_free(x->outcome);
    mk_free(x);
}

static void session_forget(struct mk_sessions *s, struct mk_session *x)
{
    const struct tombstone t = {x->peer, x->id, x->number};

    if (s->n_forgotten < MK_TOMBSTONES_MAX)
        mk_buf_grow(&s->tombstones, sizeof t);
    memcpy(s->tombstones.p + s->n_forgotten++ % MK_TOMBSTONES_MAX * sizeof t, &t, sizeof t);
    s->forgotten_end_ms = mk_max(s->forgotten_end_ms, x->end_ms);
    session_free(s, x);
}

static struct mk_session *sessions_oldest(const struct mk_sessions *s)
{
    if (mk_list_empty(&s->order))
        return NULL;
    return mk_container_of(s->order.next, struct mk_session, order);
}

static void sessions_free_all(struct mk_sessions *s)
{
    while (!mk_list_empty(&s->order))
        session_free(s, sessions_oldest(s));
    mk_table_done(&s->table);
    mk_table_done(&s->peers);
    mk_buf_done(&s->tombstones);
}

void mk_sessions_done(struct mk_sessions *s)
{
    if (s->order.next == NULL)
        return;
    sessions_free_all(s);
    if (s->evicted != NULL)
        sessions_free_all(s->evicted);
    mk_free(s->evicted);
    s->evicted = NULL;
}

static struct mk_sessions *sessions_evicted(struct mk_sessions *s)
{
    if (s->evicted == NULL) {
        s->evicted = mk_alloc(sizeof *s->evicted);
        mk_sessions_init(s->evicted, s->table.seed);
    }
    return s->evicted;
}

static size_t sessions_count_evicted(const struct mk_sessions *s)
{
    return s->evicted != NULL ? s->evicted->table.n : 0;
}

static struct mk_session *sessions_find(const struct mk_sessions *s, const struct mk_peer *peer,
                                        uint64_t session, uint64_t hash)
{
    for (struct mk_table_node *n = mk_table_first(&s->table, hash); n; n = mk_table_next(n)) {
        struct mk_session *x = mk_container_of(n, struct mk_session, node);

        if (x->id == session && mk_peer_eq(&x->peer, peer))
            return x;
    }
    return NULL;
}

struct mk_session *mk_sessions_find(const struct mk_sessions *s, const struct mk_peer *peer,
                                    uint64_t session)
{
    return sessions_find(s, peer, session, mk_table_hash(&s->table, peer, session, 0));
}

enum mk_session_verdict mk_sessions_look(const struct mk_sessions *s, const struct mk_peer *peer,
                                         uint64_t session, uint64_t number,
                                         struct mk_bytes *ret_outcome)
{
    struct mk_session *x = mk_sessions_find(s, peer, session);

    if (x == NULL && s->evicted != NULL && mk_sessions_find(s->evicted, peer, session) != NULL)
        return MK_SESSION_UNKNOWN;
    if (x == NULL)
        return number <= 1 ? MK_SESSION_NEW : MK_SESSION_UNKNOWN;
    if (number > x->number)
        return MK_SESSION_NEW;
    if (number < x->number)
        return MK_SESSION_UNKNOWN;
    *ret_outcome = MK_BYTES(x->outcome, x->n);
    return MK_SESSION_REPEATED;
}

bool mk_sessions_never_applied(const struct mk_sessions *s, const struct mk_peer *peer,
                               uint64_t session, uint64_t number)
{
    const struct tombstone *v = (const void *)s->tombstones.p;
    bool proven = false;

    if (mk_sessions_find(s, peer, session) != NULL)
        return false;
    for (size_t i = 0; i < s->tombstones.n / sizeof *v; i++) {
        if (v[i].id != session || !mk_peer_eq(&v[i].peer, peer))
            continue;
        if (v[i].number >= number)
            return false;
        proven = true;
    }
    return proven;
}

static void sessions_set_outcome(struct mk_sessions *s, struct mk_session *x,
                                 struct mk_bytes outcome)
{
    MK_ASSERT(outcome.n <= UINT32_MAX);
    sessions_count_bytes(s, x, x->n, outcome.n);
    if (outcome.n > x->cap || outcome.n * 4 < x->cap) {
        mk_free(x->outcome);
        x->outcome = mk_alloc(outcome.n + 1);
        x->cap = (uint32_t)outcome.n;
    }
    if (outcome.n > 0)
        memcpy(x->outcome, outcome.p, outcome.n);
    x->n = (uint32_t)outcome.n;
}

void mk_sessions_replace(struct mk_sessions *s, struct mk_bytes needle, struct mk_bytes outcome)
{
    mk_list_each_of (struct mk_session, x, &s->order, order) {
        /* messages: data, the bytes that are to be erased */
        if (x->n >= needle.n && memmem(x->outcome, x->n, needle.p, needle.n) != NULL)
            sessions_set_outcome(s, x, outcome);
    }
}

static struct mk_session_peer *sessions_find_owner(const struct mk_sessions *s,
                                                   const struct mk_peer *peer)
{
    uint64_t hash = mk_table_hash(&s->peers, peer, 0, 0);

    for (struct mk_table_node *n = mk_table_first(&s->peers, hash); n; n = mk_table_next(n)) {
        struct mk_session_peer *p = mk_container_of(n, struct mk_session_peer, node);

        if (mk_peer_eq(&p->peer, peer))
            return p;
    }
    return NULL;
}

static struct mk_session_peer *sessions_owner_of(struct mk_sessions *s, const struct mk_peer *peer)
{
    struct mk_session_peer *p = sessions_find_owner(s, peer);

    if (p != NULL)
        return p;
    p = mk_alloc(sizeof *p);
    p->peer = *peer;
    mk_list_init(&p->order);
    mk_table_add(&s->peers, &p->node, mk_table_hash(&s->peers, peer, 0, 0));
    return p;
}

static struct mk_session *session_new(struct mk_sessions *s, const struct mk_peer *peer,
                                      uint64_t session, uint64_t hash)
{
    struct mk_session *x = mk_alloc(sizeof *x);

    x->peer = *peer;
    x->id = session;
    x->owner = sessions_owner_of(s, peer);
    x->owner->n++;
    mk_list_init(&x->order);
    mk_list_init(&x->of_peer);
    mk_table_add(&s->table, &x->node, hash);
    sessions_count_bytes(s, x, 0, SESSION_COST);
    return x;
}

struct mk_session *mk_sessions_keep(struct mk_sessions *s, const struct mk_peer *peer,
                                    uint64_t session, uint64_t number, uint64_t now_ms,
                                    struct mk_bytes outcome)
{
    uint64_t hash = mk_table_hash(&s->table, peer, session, 0);
    struct mk_session *x = sessions_find(s, peer, session, hash);

    if (x == NULL)
        x = session_new(s, peer, session, hash);
    x->number = number;
    x->used_ms = now_ms;
    mk_list_del(&x->order);
    mk_list_add_tail(&s->order, &x->order);
    mk_list_del(&x->of_peer);
    mk_list_add_tail(&x->owner->order, &x->of_peer);
    sessions_set_outcome(s, x, outcome);
    return x;
}

void mk_session_bind(struct mk_session *x, uint64_t end_ms, const struct mk_id *command)
{
    x->end_ms = mk_max(x->end_ms, end_ms);
    x->command = *command;
}

static bool sessions_fits(struct mk_cap cap, uint64_t own, size_t parts)
{
    if (parts == 1)
        return cap.used < cap.allowed + mk_cap_reserve(&cap);
    return mk_cap_has_share(&cap, own, 1) || (parts > 1 && own < mk_cap_reserve(&cap) / parts);
}

static bool sessions_has_room(const struct mk_sessions *s, const struct mk_peer *peer,
                              uint64_t session, size_t parts)
{
    const struct mk_session_peer *p = sessions_find_owner(s, peer);
    const struct mk_cap count = {.used = s->table.n, .allowed = MK_SESSIONS_MAX};
    const struct mk_cap bytes = {.used = s->bytes, .allowed = MK_SESSIONS_BYTES_MAX};

    return sessions_fits(bytes, p != NULL ? p->bytes : 0, parts) &&
           (sessions_fits(count, p != NULL ? p->n : 0, parts) ||
            mk_sessions_find(s, peer, session) != NULL);
}

bool mk_sessions_make_room(struct mk_sessions *s, const struct mk_peer *peer, uint64_t session,
                           uint64_t now_ms, size_t parts)
{
    while (!sessions_has_room(s, peer, session, parts)) {
        struct mk_session *x = sessions_oldest(s);

        if (x->end_ms > now_ms && !MK_PLANTED(EARLY_EVICTION))
            return false;
        session_forget(s, x);
    }
    return true;
}

bool mk_sessions_limit_peer(struct mk_sessions *s, const struct mk_peer *peer, size_t most,
                            uint64_t now_ms)
{
    const struct mk_session_peer *p;

    while ((p = sessions_find_owner(s, peer)) != NULL && p->n >= most) {
        struct mk_session *x = mk_container_of(p->order.next, struct mk_session, of_peer);

        if (x->end_ms > now_ms)
            return false;
        session_free(s, x);
    }
    return true;
}

static struct mk_session *sessions_last_used(const struct mk_sessions *s)
{
    return mk_container_of(s->order.prev, struct mk_session, order);
}

/* More than it would have if all peers had as many. */
static bool sessions_is_greedy(const struct mk_sessions *s, const struct mk_session_peer *p)
{
    return p->n > MK_SESSIONS_MAX / s->peers.n || p->bytes > MK_SESSIONS_BYTES_MAX / s->peers.n;
}

/* Sessions are not evicted in the order of their use, but each table must be in that order. */
static void sessions_note_evicted(struct mk_sessions *s, const struct mk_session *x)
{
    struct mk_sessions *to = sessions_evicted(s);
    const uint64_t last_ms = to->table.n > 0 ? sessions_last_used(to)->used_ms : 0;

    mk_sessions_keep(to, &x->peer, x->id, x->number, mk_max(x->used_ms, last_ms),
                     MK_BYTES(NULL, 0));
}

void mk_sessions_trim(struct mk_sessions *s, unsigned level)
{
    const bool fair = level >= MK_PROTOCOL_SESSIONS;

    while (s->table.n > MK_SESSIONS_MAX || s->bytes > MK_SESSIONS_BYTES_MAX) {
        struct mk_session *newest = sessions_last_used(s), *x = sessions_oldest(s);

        if (fair && newest->owner->n > 1 && sessions_is_greedy(s, newest->owner))
            x = mk_container_of(newest->owner->order.next, struct mk_session, of_peer);
        if (x == newest)
            return;
        if (level >= MK_PROTOCOL_EVICTIONS && x->number <= 1 &&
            mk_sub_sat(newest->used_ms, x->used_ms) < MK_SESSION_RETRIED_MS)
            sessions_note_evicted(s, x);
        session_forget(s, x);
    }
}

bool mk_sessions_accepts(const struct mk_sessions *s, const struct mk_peer *peer, uint64_t session)
{
    return sessions_count_evicted(s) == 0 || mk_sessions_find(s, peer, session) != NULL ||
           sessions_has_room(s->evicted, peer, session, /* parts= */ 0);
}

/* In small steps, since a session ages only from the step after its use. */
uint64_t mk_sessions_waits_for(const struct mk_sessions *s, uint64_t now_ms)
{
    return sessions_count_evicted(s) > 0 ? mk_add_sat(now_ms, SESSIONS_TIME_STEP_MS) : UINT64_MAX;
}

static void sessions_age(struct mk_sessions *s, uint64_t was_ms, uint64_t used_ms)
{
    for (struct mk_list *at = s->order.prev; at != &s->order; at = at->prev) {
        struct mk_session *x = mk_container_of(at, struct mk_session, order);

        if (x->used_ms != was_ms)
            return;
        x->used_ms = used_ms;
    }
}

void mk_sessions_age(struct mk_sessions *s, uint64_t was_ms, uint64_t used_ms)
{
    sessions_age(s, was_ms, used_ms);
    if (s->evicted != NULL)
        sessions_age(s->evicted, was_ms, used_ms);
}

static bool sessions_has_expired(const struct mk_sessions *s, uint64_t now_ms, uint64_t life_ms)
{
    return s->table.n > 0 && mk_sub_sat(now_ms, sessions_oldest(s)->used_ms) >= life_ms;
}

void mk_sessions_expire(struct mk_sessions *s, uint64_t now_ms)
{
    while (sessions_has_expired(s, now_ms, MK_SESSION_LIFE_MS))
        session_forget(s, sessions_oldest(s));
    while (s->evicted != NULL && sessions_has_expired(s->evicted, now_ms, MK_SESSION_RETRIED_MS))
        session_free(s->evicted, sessions_oldest(s->evicted));
}

static void sessions_put(const struct mk_sessions *s, struct mk_buf *out)
{
    mk_list_each_of (const struct mk_session, x, &s->order, order) {
        mk_buf_put(out, x->peer.b, sizeof x->peer.b);
        mk_buf_put_u64le(out, x->id);
        mk_buf_put_u64le(out, x->number);
        mk_buf_put_u64le(out, x->used_ms);
        mk_buf_put_u64le(out, x->n);
        mk_buf_put(out, x->outcome, x->n);
    }
}

/* Only an evicted session has an empty outcome. */
void mk_sessions_snapshot(const struct mk_sessions *s, struct mk_buf *out)
{
    mk_buf_put_u64le(out, s->table.n + sessions_count_evicted(s));
    sessions_put(s, out);
    if (s->evicted != NULL)
        sessions_put(s->evicted, out);
}

bool mk_sessions_restore(struct mk_sessions *s, struct mk_reader *in)
{
    uint64_t n = mk_read_u64le(in);

    for (uint64_t i = 0; i < n && !in->failed; i++) {
        struct mk_bytes peer = mk_read_bytes(in, sizeof(struct mk_peer));
        uint64_t id = mk_read_u64le(in), number = mk_read_u64le(in), used = mk_read_u64le(in);
        struct mk_bytes outcome = mk_read_stated(in, mk_read_u64le(in));
        struct mk_peer p;

        if (in->failed)
            break;
        memcpy(p.b, peer.p, sizeof p.b);
        if (!MK_PLANTED(LOST_SESSIONS))
            mk_sessions_keep(outcome.n > 0 ? s : sessions_evicted(s), &p, id, number, used,
                             outcome);
    }
    return !in->failed;
}

void mk_sessions_snapshot_ends(const struct mk_sessions *s, struct mk_buf *out)
{
    mk_buf_put_u64le(out, s->forgotten_end_ms);
    mk_list_each_of (const struct mk_session, x, &s->order, order) {
        mk_buf_put_u64le(out, x->end_ms);
        mk_buf_put(out, x->command.b, sizeof x->command.b);
    }
}

bool mk_sessions_restore_ends(struct mk_sessions *s, struct mk_reader *in)
{
    s->forgotten_end_ms = mk_read_u64le(in);
    mk_list_each_of (struct mk_session, x, &s->order, order) {
        struct mk_bytes command;

        x->end_ms = mk_read_u64le(in);
        command = mk_read_bytes(in, sizeof x->command.b);
        if (in->failed)
            return false;
        memcpy(x->command.b, command.p, command.n);
    }
    return !in->failed;
}
