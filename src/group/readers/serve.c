/* serve.c - the surfaces that readers are served from, who is admitted, whose turn it is.
 *
 * The map moves on with every command, while a certificate comes a round trip after its
 * head: so at each mark the map is forked (at no cost, see trie.c), and the fork whose head was
 * certified replaces the one before. Marks that are passed by a newer certificate are dropped; of
 * more than MK_SERVE_MARKS_MAX the oldest goes, its certificate is then of no use here and the next
 * one is. A stream needs no fork, and a map that nobody reads is not forked: forks make every
 * change copy its path.
 *
 * Turns: whatever may let a reader go on asks for one turn of the serve. A turn has a
 * budget of bytes; where it is used up the rest goes on in the loop's next turn, and the
 * readers rotate, so that a thousand readers who all take a snapshot neither stop
 * consensus nor each other. */
#include "group/readers/serve.h"

#include "base/assert.h"
#include "group/readers/held.h"
#include "group/readers/serve_int.h"
#include "tickets/copy.h"

#include <internal/cause.h>

#include <stdio.h>
#include <string.h>

/* Their messages are encrypted and sent while still in the cache, before the next are made. */
#define TURN_READERS 16u
#define TURN_BYTES (2u << 20)          /* sent in one turn of the loop, to all readers */
#define READER_TURN_BYTES (256u << 10) /* to one */
/* A reader verifies its first proofs while the next are made. */
#define LOOKUPS_TURN_BYTES (12u << 10)

static void serve_turn(struct mk_serve *s)
{
    size_t left = TURN_BYTES;
    unsigned served = 0;

    for (unsigned i = s->n_readers; i > 0 && left > 0 && served < TURN_READERS; i--) {
        struct mk_list *at = mk_list_pop(&s->readers);
        struct mk_serve_reader *r;
        size_t sent, share;

        if (at == NULL)
            break;
        mk_list_add_tail(&s->readers, at);
        r = mk_container_of(at, struct mk_serve_reader, node);
        share = r->from.tag == mk_from_Lookups ? LOOKUPS_TURN_BYTES : READER_TURN_BYTES;
        sent = mk_serve_reader_turn(r, left < share ? left : share);
        if (sent >= share)
            mk_timer_start(s->env, &s->again, mk_now(s->env));
        left -= sent < left ? sent : left;
        served += sent > 0;
    }
    if (left == 0 || served == TURN_READERS)
        mk_timer_start(s->env, &s->again, mk_now(s->env));
}

static void serve_task_cb(struct mk_task *t)
{
    serve_turn(mk_container_of(t, struct mk_serve, task));
}

static void serve_again_cb(struct mk_timer *t)
{
    /* A timer that is started from here would fire before anything is sent. */
    mk_serve_wake(mk_container_of(t, struct mk_serve, again));
}

void mk_serve_wake(struct mk_serve *s)
{
    if (s->n_readers > 0)
        mk_later(s->env, &s->task);
}

/* --- admission ------------------------------------------------------------------------ */

uint64_t mk_serve_expires_ms(const struct mk_serve *s)
{
    uint64_t first = UINT64_MAX;

    mk_list_each_of (const struct mk_serve_reader, r, &s->readers, node) {
        if (r->expires_ms < first)
            first = r->expires_ms;
    }
    return first;
}

static void serve_arm_expiry(struct mk_serve *s)
{
    uint64_t first = mk_serve_expires_ms(s), wall = mk_wall_ms(s->env), wait;

    mk_timer_stop(&s->expiry);
    if (first == UINT64_MAX)
        return;
    wait = first > wall ? first - wall : 0;
    if (wait > 3600000)
        wait = 3600000; /* the wall clock may jump: look at least once an hour */
    mk_timer_start(s->env, &s->expiry, mk_now(s->env) + (wait + 1) * MK_MS);
}

/* Readers whose admission ends by until_ms. */
static void serve_judge_again(struct mk_serve *s, uint64_t until_ms)
{
    mk_list_each_of (struct mk_serve_reader, r, &s->readers, node) {
        struct mk_verdict verdict;

        if (r->expires_ms > until_ms)
            continue;
        s->host->judge(s->host, &verdict, &r->bearer);
        r->expires_ms = verdict.expires_ms;
        if (!verdict.admitted) {
            mk_conv_set_cause(r->conv, mk_verdict_tag(&verdict));
            mk_conv_close(r->conv, MK_CLOSE_EXPIRED, verdict.reason);
            mk_serve_reader_free(r);
        }
    }
    serve_arm_expiry(s);
}

static void serve_expiry_cb(struct mk_timer *t)
{
    struct mk_serve *s = mk_container_of(t, struct mk_serve, expiry);

    serve_judge_again(s, mk_wall_ms(s->env));
}

void mk_serve_rejudge(struct mk_serve *s, const struct mk_peer *peer)
{
    mk_list_each_of (struct mk_serve_reader, r, &s->readers, node) {
        if (peer == NULL || mk_peer_eq(&r->bearer.peer, peer))
            r->expires_ms = 0;
    }
    serve_arm_expiry(s);
}

static void serve_keep_bearer(struct mk_serve_reader *r, const struct mk_peer *peer,
                              const struct mk_wire_tickets *tickets)
{
    struct mk_bytes *v;

    mk_arena_done(&r->tickets_mem);
    v = mk_tickets_copy(tickets->v, tickets->n, &r->tickets_mem);
    r->bearer = (struct mk_bearer){*peer, v, tickets->n, r->bearer.surface};
}

void mk_serve_retake(struct mk_serve *s, const struct mk_link *from,
                     const struct mk_wire_tickets *tickets)
{
    mk_list_each_of (struct mk_serve_reader, r, &s->readers, node) {
        if (r->conv != NULL && r->conv->link == from)
            serve_keep_bearer(r, mk_link_peer(from), tickets);
    }
    mk_serve_rejudge(s, mk_link_peer(from));
}

static bool serve_can_read(enum mk_surface_kind kind, enum mk_from_tag from)
{
    switch (from) {
    case mk_from_After:
        return true;
    case mk_from_Oldest:
    case mk_from_Newest:
        return !mk_surface_keyed(kind);
    case mk_from_Snapshot:
    case mk_from_Lookups:
        return mk_surface_keyed(kind);
    case mk_from_Ranges:
        return kind == MK_SURFACE_ORDERED;
    case mk_from_Held:
        break;
    }
    return false;
}

/* A reader of a transaction is otherwise one of look-ups or ranges. */
static struct mk_from serve_plain_from(const struct mk_from *from)
{
    if (from->tag != mk_from_Held)
        return *from;
    return (struct mk_from){.tag = from->u.held.of_ranges ? mk_from_Ranges : mk_from_Lookups};
}

unsigned mk_serve_refuse_closed(struct mk_conv *c, const struct mk_surface *s,
                                char detail[MK_REASON_MAX])
{
    mk_conv_set_cause(c, MK_TAG_OF(PRIVATE));
    if (s->spec->closed == MK_CLOSED_OWN_KEY)
        snprintf(detail, MK_REASON_MAX,
                 "%.64s is closed; ask for your own entries with the query own_%.64s",
                 s->spec->name, s->spec->name);
    else
        snprintf(detail, MK_REASON_MAX, "%.128s is closed; read it through the organism's queries",
                 s->spec->name);
    return MK_CLOSE_REFUSED;
}

/* Which surface, and can it be read as asked? */
static unsigned serve_check_hello(struct mk_serve *s, struct mk_conv *c,
                                  const struct mk_surface_hello *hello, unsigned *ret_surface,
                                  char detail[MK_REASON_MAX])
{
    struct mk_surfaces *surfaces = s->host->surfaces(s->host);
    struct mk_surface *found;

    if (surfaces == NULL) {
        snprintf(detail, MK_REASON_MAX, "this member is not founded, or is installing a snapshot");
        return MK_CLOSE_NOT_READY;
    }
    found = mk_surfaces_find(surfaces, &hello->surface);
    if (found == NULL) {
        snprintf(detail, MK_REASON_MAX, "surface %.16s is not one of this component",
                 MK_HEX(&hello->surface));
        return MK_CLOSE_NOT_FOUND;
    }
    if (found >= surfaces->v + mk_surfaces_live(surfaces)) {
        snprintf(detail, MK_REASON_MAX,
                 "%s comes with revision %u, once every member of the committee is upgraded",
                 found->spec->name, found->spec->since);
        return MK_CLOSE_NOT_READY;
    }
    if (found->closed.is)
        return mk_serve_refuse_closed(c, found, detail);
    if (!serve_can_read(found->spec->kind, serve_plain_from(&hello->from).tag)) {
        snprintf(detail, MK_REASON_MAX, "%s is a %s and cannot be read like that",
                 found->spec->name, mk_surface_kind_name(found->spec->kind));
        return MK_CLOSE_MALFORMED;
    }
    *ret_surface = (unsigned)(found - surfaces->v);
    return 0;
}

/* A bearer that may read something is told later why there is no such surface. */
static const char *serve_name_of(struct mk_serve *s, const struct mk_id *surface)
{
    struct mk_surfaces *surfaces = s->host->surfaces(s->host);
    const struct mk_surface *found = surfaces != NULL ? mk_surfaces_find(surfaces, surface) : NULL;

    return found != NULL ? found->spec->name : MK_SOME_SURFACE;
}

static void serve_attach(struct mk_serve *s, struct mk_serve_reader *r)
{
    if (s->v == NULL)
        s->v = mk_alloc(MK_SURFACES_MAX * sizeof *s->v);
    r->served = &s->v[r->surface];
    if (r->served->n_readers++ == 0)
        mk_serve_begin(s, r->surface);
    s->host->interest(s->host, r->surface, +1);
}

unsigned mk_serve_accept(struct mk_serve *s, struct mk_conv *c,
                         const struct mk_surface_hello *hello, char detail[MK_REASON_MAX])
{
    const struct mk_peer *peer = mk_link_peer(c->link);
    struct mk_bearer bearer = {*peer, hello->tickets.v, hello->tickets.n,
                               serve_name_of(s, &hello->surface)};
    struct mk_serve_reader *r;
    struct mk_verdict verdict;
    unsigned surface = 0, close;

    s->host->judge(s->host, &verdict, &bearer);
    if (!verdict.admitted) {
        snprintf(detail, MK_REASON_MAX, "%.250s", verdict.reason);
        mk_conv_set_cause(c, mk_verdict_tag(&verdict));
        return verdict.pending ? MK_CLOSE_NOT_READY : MK_CLOSE_REFUSED;
    }
    if (s->n_readers >= MK_SERVE_READERS_MAX) {
        snprintf(detail, MK_REASON_MAX,
                 "%u readers are served already; try another member or a replica", s->n_readers);
        return MK_CLOSE_BUSY;
    }
    close = serve_check_hello(s, c, hello, &surface, detail);
    if (close != 0)
        return close;
    r = mk_alloc(sizeof *r);
    r->surface = surface;
    if (hello->from.tag == mk_from_Held)
        close = mk_held_attach(s, r, &hello->from.u.held.transaction, detail);
    if (close != 0) {
        mk_free(r);
        return close;
    }
    r->serve = s;
    r->conv = c;
    r->from = serve_plain_from(&hello->from);
    r->epoch = hello->epoch;
    r->expires_ms = verdict.expires_ms;
    r->bearer.surface = bearer.surface; /* of a spec, which outlives the readers */
    serve_keep_bearer(r, peer, &hello->tickets);
    c->cbs = &mk_serve_reader_cbs;
    c->owner = r;
    mk_list_add_tail(&s->readers, &r->node);
    s->n_readers++;
    serve_arm_expiry(s);
    if (r->held == NULL)
        serve_attach(s, r);
    mk_serve_wake(s);
    return 0;
}

/* --- what the group tells --------------------------------------------------------------- */

static struct mk_mark *serve_mark_at(struct mk_served *v, unsigned i)
{
    MK_ASSERT(i < v->n_marks);
    return &v->marks[(v->first + i) % MK_SERVE_MARKS_MAX];
}

static void serve_drop_mark(struct mk_served *v)
{
    mk_trie_done(&serve_mark_at(v, 0)->map);
    v->first = (v->first + 1) % MK_SERVE_MARKS_MAX;
    v->n_marks--;
}

void mk_serve_marked(struct mk_serve *s, unsigned surface)
{
    struct mk_surfaces *surfaces = s->host->surfaces(s->host);
    struct mk_served *v;
    struct mk_surface *now;

    MK_ASSERT(surfaces != NULL && surface <= surfaces->n);
    if (s->v == NULL || surface == surfaces->n) /* the receipts have no readers */
        return;
    v = &s->v[surface];
    now = &surfaces->v[surface];
    if (v->n_readers == 0 || !mk_surface_keyed(now->spec->kind))
        return;
    if (v->n_marks > 0 && serve_mark_at(v, v->n_marks - 1)->index == now->index)
        return; /* a renewal: the state is the same */
    if (v->marks == NULL)
        v->marks = mk_alloc(MK_SERVE_MARKS_MAX * sizeof *v->marks);
    if (v->n_marks == MK_SERVE_MARKS_MAX)
        serve_drop_mark(v);
    v->n_marks++;
    *serve_mark_at(v, v->n_marks - 1) =
        (struct mk_mark){.index = now->index, .commit = now->commit};
    mk_trie_fork(&serve_mark_at(v, v->n_marks - 1)->map, &now->map);
}

/* The map of this head becomes the certified one; false when no fork of it is left. */
static bool serve_promote(struct mk_served *v, const struct mk_surface *now,
                          const struct mk_head *head)
{
    if (v->certified && v->certificate.head.index == head->index)
        return true; /* renewed */
    while (v->n_marks > 0 && serve_mark_at(v, 0)->index < head->index)
        serve_drop_mark(v);
    if (v->n_marks > 0 && serve_mark_at(v, 0)->index == head->index) {
        mk_trie_done(&v->map);
        v->map = serve_mark_at(v, 0)->map;
        serve_mark_at(v, 0)->map = (struct mk_trie){0};
        serve_drop_mark(v);
        return true;
    }
    if (now->index != head->index)
        return false;
    mk_trie_done(&v->map);
    mk_trie_fork(&v->map, &now->map);
    return true;
}

static void serve_forget_encoded(struct mk_served *v)
{
    mk_buf_done(&v->encoded.certificate);
    mk_buf_done(&v->encoded.records);
    v->encoded.n = 0;
}

void mk_served_set_certificate(struct mk_served *v, const struct mk_certificate *c)
{
    serve_forget_encoded(v);
    v->certified = true;
    v->certificate.head = c->head;
    for (size_t i = 0; i < c->signatures.n; i++)
        v->signatures[i] = c->signatures.v[i];
    v->certificate.signatures = (struct mk_peer_signatures){v->signatures, c->signatures.n};
}

void mk_serve_certified(struct mk_serve *s, unsigned surface, const struct mk_certificate *c)
{
    struct mk_surfaces *surfaces = s->host->surfaces(s->host);
    struct mk_served *v;
    struct mk_surface *now;
    struct mk_id here;

    if (surfaces == NULL || s->v == NULL)
        return;
    v = &s->v[surface];
    if (v->n_readers == 0)
        return;
    MK_ASSERT(surface < surfaces->n);
    MK_ASSERT(c->signatures.n <= MK_ROSTER_MAX);
    now = &surfaces->v[surface];
    /* What we have not applied, or have otherwise, we cannot serve. */
    if (mk_surface_hash_at(now, c->head.index, &here) != 0 || !mk_id_eq(&here, &c->head.commit))
        return;
    if (mk_surface_keyed(now->spec->kind) && !serve_promote(v, now, &c->head))
        return;
    mk_served_set_certificate(v, c);
    mk_serve_wake(s);
}

void mk_served_done(struct mk_served *v)
{
    while (v->n_marks > 0)
        serve_drop_mark(v);
    mk_free(v->marks);
    serve_forget_encoded(v);
    mk_trie_done(&v->map);
    *v = (struct mk_served){.n_readers = v->n_readers};
}

/* Where nothing was written since the newest certificate, it serves at once; else the next
 * one will, whose mark is seen here. */
void mk_serve_begin(struct mk_serve *s, unsigned surface)
{
    const struct mk_certificate *c = s->host->certificate(s->host, surface);

    if (c != NULL)
        mk_serve_certified(s, surface, c);
}

void mk_serve_end(struct mk_serve *s, unsigned surface)
{
    mk_served_done(&s->v[surface]);
}

void mk_serve_replaced(struct mk_serve *s)
{
    mk_held_drop_all(s);
    for (unsigned i = 0; i < MK_SURFACES_MAX && s->v != NULL; i++)
        mk_served_done(&s->v[i]);
    mk_list_each_of (struct mk_serve_reader, r, &s->readers, node)
        mk_serve_reader_restart(r);
}

void mk_serve_dismiss(struct mk_serve *s, const char *detail)
{
    mk_list_each_of (struct mk_serve_reader, r, &s->readers, node) {
        mk_conv_close(r->conv, MK_CLOSE_NOT_READY, detail);
        mk_serve_reader_free(r);
    }
    mk_held_drop_all(s);
}

/* --- open and close ------------------------------------------------------------------------ */

int mk_serve_open(struct mk_env *e, struct mk_serve **ret, struct mk_serve_host *host)
{
    struct mk_serve *s = mk_alloc(sizeof *s);

    s->env = e;
    s->host = host;
    s->task.cb = serve_task_cb;
    s->again.cb = serve_again_cb;
    s->expiry.cb = serve_expiry_cb;
    mk_list_init(&s->readers);
    mk_list_init(&s->held.all);
    *ret = s;
    return 0;
}

void mk_serve_close(struct mk_serve *s)
{
    if (s == NULL)
        return;
    mk_list_each_of (struct mk_serve_reader, r, &s->readers, node) {
        mk_conv_close(r->conv, MK_CLOSE_SHUTDOWN, "this member is shutting down");
        mk_serve_reader_free(r);
    }
    mk_held_drop_all(s);
    mk_later_cancel(&s->task);
    mk_timer_stop(&s->again);
    mk_timer_stop(&s->expiry);
    for (unsigned i = 0; i < MK_SURFACES_MAX && s->v != NULL; i++)
        mk_served_done(&s->v[i]);
    mk_buf_done(&s->scratch);
    mk_free(s->v);
    mk_free(s);
}

unsigned mk_serve_readers(const struct mk_serve *s)
{
    return s->n_readers;
}

void mk_serve_stats(const struct mk_serve *s, struct mk_serve_stats *ret)
{
    *ret = s->stats;
    ret->readers = s->n_readers;
    ret->transactions = mk_held_count(s);
    ret->transaction_bytes = mk_held_memory(s);
    for (unsigned i = 0; s->v != NULL && i < MK_SURFACES_MAX; i++)
        ret->readers_of[i] = s->v[i].n_readers;
}
