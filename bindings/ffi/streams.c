/* streams.c - feeds, producers, consumers (ffi.h). A consumer's items wait in a queue until
 * they are taken; above ITEMS_MAX of them it is paused, and the producer keeps its place. */
#include "ffi/private.h"

#include <internal/carry.h>
#include <internal/cause.h>
#include <mosaik/bytes.h>

#include <stdio.h>
#include <string.h>

#define ITEMS_MAX 1024u

/* --- cursors --------------------------------------------------------------------------------- */
/* A cursor is a text: its source, then its position, in hex and decimal, separated by colons.
 *
 *   feed:<surface>:<deployment>:<index>:<commit>
 *   stream:<surface>:<producer>:<run>:<number>
 */

#define CURSOR_PARTS 4u

/** The parts after the word. MK_EMALFORMED: another word, or too many; missing ones are empty. */
static int stream_cursor_parts(const char *text, const char *word,
                               struct mk_str parts[CURSOR_PARTS])
{
    struct mk_str rest = mk_str_of(text), first = mk_str_cut(&rest, ':');

    for (unsigned i = 0; i < CURSOR_PARTS; i++)
        parts[i] = mk_str_cut(&rest, ':');
    return mk_str_is(first, word) && rest.p == NULL ? 0 : MK_EMALFORMED;
}

static int stream_feed_cursor_parse(struct mk_feed_cursor *ret, const char *text, char *err)
{
    struct mk_str p[CURSOR_PARTS];

    if (stream_cursor_parts(text, "feed", p) != 0 || mk_id_unhex(&ret->surface, p[0]) != 0 ||
        mk_id_unhex(&ret->deployment, p[1]) != 0 ||
        mk_str_u64(&ret->index, p[2], UINT64_MAX) != 0 || mk_id_unhex(&ret->commit, p[3]) != 0)
        return mk_fault(mkf_fault(err), MK_EMALFORMED, "after: this is not a cursor of a feed");
    return 0;
}

/* --- feeds ----------------------------------------------------------------------------------- */

int mkf_feed_open(struct mk_bond *b, struct mk_feed **ret, const struct mkf_surface *s, int from,
                  const char *after, char *err)
{
    return mkf_feed_follow(b, ret, s, from, after, NULL, NULL, err);
}

int mkf_feed_follow(struct mk_bond *b, struct mk_feed **ret, const struct mkf_surface *s, int from,
                    const char *after, const struct mk_feed_cbs *cbs, void *owner, char *err)
{
    struct mk_feed_options o = {.from = from == 0 ? MK_FEED_OLDEST : MK_FEED_NEWEST};
    int rv;

    if (mkf_spec(s)->kind != MK_SURFACE_STREAM)
        return mk_fault(mkf_fault(err), MK_EINVALID, "a %s is followed as a collection",
                        mk_surface_kind_name(mkf_spec(s)->kind));
    if (after != NULL) {
        o.from = MK_FEED_AFTER;
        rv = stream_feed_cursor_parse(&o.after, after, err);
        if (rv != 0)
            return rv;
    }
    rv = mk_feed_open(b, ret, mkf_spec(s), &o, cbs, owner);
    if (rv == MK_EINVALID)
        mk_fault(mkf_fault(err), rv, "after: the cursor is for another surface");
    return rv;
}

void mkf_feed_close(struct mk_feed *f)
{
    mk_feed_close(f);
}

int mkf_feed_next(struct mkf_agent *a, struct mk_feed *f, uint32_t timeout_ms, uint64_t *ret_index,
                  uint64_t *ret_lost, bool *ret_anew, struct mkf_bytes *ret, char *err)
{
    struct mk_feed_cursor before, here;
    bool had = mk_feed_cursor(f, &before);
    struct mk_arena arena = {0};
    struct mk_bytes item;
    int rv = mk_feed_next_wait(f, &item, ret_index, timeout_ms, &arena, mkf_fault(err));

    if (rv == 0) {
        mkf_lend(a, item, ret);
        *ret_lost = mk_feed_lost(f);
        *ret_anew = had && mk_feed_cursor(f, &here) &&
                    !mk_id_eq(&before.deployment, &here.deployment) &&
                    !mk_feed_continues(f, &before.deployment);
    }
    mk_arena_done(&arena);
    return rv;
}

void mkf_feed_cursor_put(struct mk_buf *out, const struct mk_feed *f)
{
    struct mk_feed_cursor c;

    if (mk_feed_cursor(f, &c))
        mk_buf_printf(out, "feed:%s:%s:%llu:%s", MK_HEX(&c.surface), MK_HEX(&c.deployment),
                      (unsigned long long)c.index, MK_HEX(&c.commit));
}

void mkf_feed_cursor(struct mkf_agent *a, const struct mk_feed *f, struct mkf_bytes *ret)
{
    mk_buf_clear(&a->lent);
    mkf_feed_cursor_put(&a->lent, f);
    *ret = mkf_bytes(mk_buf_bytes(&a->lent));
}

/* --- producers ------------------------------------------------------------------------------- */

static int stream_take_limits(struct mk_producer_options *o, const struct mkf_limits *l, char *err)
{
    bool drop = strcmp(l->slow, "drop") == 0;

    if (!drop && strcmp(l->slow, "close") != 0)
        return mk_fault(mkf_fault(err), MK_EINVALID, "slow: expected \"close\" or \"drop\"");
    if (l->retain_bytes != 0 && l->retain_bytes < MK_STREAM_ITEM_MAX)
        return mk_fault(mkf_fault(err), MK_EINVALID,
                        "retain_bytes: it must hold at least one item of the largest size, %u",
                        MK_STREAM_ITEM_MAX);
    o->retain_items = l->retain_items;
    o->retain_bytes = l->retain_bytes;
    o->retain_ms = l->retain_ms;
    o->subscribers_max = l->subscribers_max;
    o->online_at = l->online_at;
    o->slow = drop ? MK_SLOW_DROP : MK_SLOW_CLOSE;
    return 0;
}

int mkf_producer_open(struct mkf_agent *a, struct mk_producer **ret, const char *surface,
                      const char *stable_id, const struct mkf_limits *limits, const uint8_t *acl,
                      size_t acl_n, char *err)
{
    struct mk_producer_options o = {.acl = NULL};
    struct mk_acl_composition composition;
    struct mk_arena arena = {0};
    int rv = mkf_parse_id(&o.surface, "the surface", surface, err);

    if (rv == 0)
        rv = mkf_parse_id(&o.stable_id, "the stable id", stable_id, err);
    if (rv == 0)
        rv = stream_take_limits(&o, limits, err);
    if (rv == 0)
        rv = mkf_acl(&composition, acl, acl_n, &arena, err);
    o.acl = &composition;
    if (rv == 0)
        rv = mk_producer_open(a->net, ret, &o);
    if (rv == MK_EEXISTS)
        mk_fault(mkf_fault(err), rv, "this agent has a producer of that surface");
    mk_arena_done(&arena);
    return rv;
}

void mkf_producer_close(struct mk_producer *p)
{
    mk_producer_close(p);
}

int mkf_producer_send(struct mk_producer *p, const uint8_t *item, size_t n, uint64_t *ret_number)
{
    if (n > MK_STREAM_ITEM_MAX)
        return MK_ELIMIT;
    *ret_number = mk_producer_send(p, MK_BYTES(item, n));
    return 0;
}

unsigned mkf_producer_subscribers(const struct mk_producer *p)
{
    struct mk_producer_stats s;

    mk_producer_stats(p, &s);
    return s.subscribers;
}

bool mkf_producer_online(const struct mk_producer *p)
{
    return mk_producer_is_online(p);
}

struct within {
    const struct mk_producer *producer;
    uint64_t n;
};

static bool stream_is_within(void *arg)
{
    const struct within *w = arg;
    struct mk_producer_stats s;

    mk_producer_stats(w->producer, &s);
    return s.lag_items_max <= w->n;
}

static void stream_wake(struct mk_producer_when *w, struct mk_producer *p, bool holds)
{
    (void)w;
    (void)p;
    (void)holds; /* the loop has turned, and looks */
}

int mkf_producer_wait_within(struct mkf_agent *a, struct mk_producer *p, uint64_t n,
                             uint32_t timeout_ms, char *err)
{
    struct mk_producer_when w = {.kind = MK_WHEN_WITHIN, .n = n, .cb = stream_wake};
    struct within within = {p, n};
    struct mk_producer_stats s;

    mk_producer_when(p, &w);
    mk_loop_run_until(a->loop, stream_is_within, &within, timeout_ms);
    mk_producer_when_stop(&w);
    if (stream_is_within(&within))
        return 0;
    mk_producer_stats(p, &s);
    return mk_fault(mkf_fault(err), MK_ETIMEDOUT, "after %u ms a subscriber is %llu items behind",
                    timeout_ms, (unsigned long long)s.lag_items_max);
}

/* --- consumers ------------------------------------------------------------------------------- */

struct item {
    struct item *next;
    uint64_t run, number, lost;
    bool anew;
    size_t n;
    uint8_t p[];
};

struct mkf_consumer {
    struct mkf_agent *agent;
    struct mk_consumer *consumer;
    struct mk_peer producer;
    struct mk_id surface;
    struct mk_stream_cursor cursor; /* of the last item taken; before the first, of the beginning */
    struct item *first, **end;
    unsigned n;
    uint64_t lost; /* not told yet */
    bool anew;     /* the same */
    bool refused;
    uint64_t refusals; /* counted so far */
    struct mk_fault why;
    mkf_event *event; /* NULL: items wait in the queue */
    void *arg;
};

struct mk_consumer *mkf_consumer_of(struct mkf_consumer *c)
{
    return c->consumer;
}

static void stream_cursor_put(struct mk_buf *out, const struct mkf_consumer *c)
{
    if (c->cursor.run != 0)
        mk_buf_printf(out, "stream:%s:%s:%llu:%llu", MK_HEX(&c->surface), MK_HEX(&c->producer),
                      (unsigned long long)c->cursor.run, (unsigned long long)c->cursor.last);
}

static void stream_deliver(struct mkf_consumer *c, uint64_t seq, struct mk_bytes bytes)
{
    const struct mkf_bytes none = {0};
    struct mk_buf cursor = {0};

    mk_consumer_cursor(c->consumer, &c->cursor);
    c->cursor.last = seq;
    stream_cursor_put(&cursor, c);
    if (c->lost > 0)
        c->event(c->arg, MKF_LOST, c->lost, none, none);
    c->lost = 0;
    if (!c->event(c->arg, MKF_ITEM, seq, mkf_bytes(mk_buf_bytes(&cursor)), mkf_bytes(bytes)))
        mk_consumer_pause(c->consumer, true);
    mk_buf_done(&cursor);
}

static void stream_enqueue(struct mkf_consumer *c, uint64_t seq, struct mk_bytes bytes)
{
    struct item *i = mk_alloc(sizeof *i + bytes.n);
    struct mk_stream_cursor at;

    mk_consumer_cursor(c->consumer, &at);
    i->run = at.run;
    i->number = seq;
    i->lost = c->lost;
    i->anew = c->anew;
    c->lost = 0;
    c->anew = false;
    i->n = bytes.n;
    memcpy(i->p, bytes.p, bytes.n);
    *c->end = i;
    c->end = &i->next;
    if (++c->n == ITEMS_MAX)
        mk_consumer_pause(c->consumer, true);
}

static void stream_on_item(struct mk_consumer *consumer, uint64_t seq, struct mk_bytes bytes)
{
    struct mkf_consumer *c = mk_consumer_owner(consumer);

    if (c->event != NULL)
        stream_deliver(c, seq, bytes);
    else
        stream_enqueue(c, seq, bytes);
}

static void stream_on_lost(struct mk_consumer *consumer, uint64_t first, uint64_t last)
{
    struct mkf_consumer *c = mk_consumer_owner(consumer);

    c->lost += last - first + 1;
}

static void stream_on_restarted(struct mk_consumer *consumer)
{
    struct mkf_consumer *c = mk_consumer_owner(consumer);

    c->anew = true;
}

static void stream_on_state(struct mk_consumer *consumer, bool subscribed, unsigned close,
                            const char *detail)
{
    struct mkf_consumer *c = mk_consumer_owner(consumer);
    struct mk_consumer_stats stats;

    (void)close;
    (void)detail;
    if (subscribed && c->cursor.run == 0)
        mk_consumer_cursor(consumer, &c->cursor);
    /* A clause that still awaits a quote or a score is named too, but is not counted. */
    mk_consumer_stats(consumer, &stats);
    mk_consumer_fault(consumer, &c->why);
    c->refused = stats.refusals > c->refusals && mk_cause_denies_access(mk_fault_cause(&c->why));
    c->refusals = stats.refusals;
    if (c->refused && c->event != NULL) {
        c->event(c->arg, MK_EREFUSED, 0, (struct mkf_bytes){0},
                 mkf_bytes(MK_BYTES(c->why.text, strlen(c->why.text))));
        c->event = NULL; /* nothing follows an error */
    }
}

void mkf_consumer_follow(struct mkf_consumer *c, mkf_event *event, void *arg)
{
    c->event = event;
    c->arg = arg;
}

void mkf_consumer_resume(struct mkf_consumer *c)
{
    if (c->event != NULL)
        mk_consumer_pause(c->consumer, false);
}

static int stream_cursor_parse(struct mk_consumer_options *o, const char *text, char *err)
{
    struct mk_str p[CURSOR_PARTS];
    struct mk_peer producer;
    struct mk_id surface;

    if (stream_cursor_parts(text, "stream", p) != 0 || mk_id_unhex(&surface, p[0]) != 0 ||
        mk_peer_unhex(&producer, p[1]) != 0 || mk_str_u64(&o->run, p[2], UINT64_MAX) != 0 ||
        mk_str_u64(&o->after, p[3], UINT64_MAX) != 0 || o->run == 0)
        return mk_fault(mkf_fault(err), MK_EMALFORMED, "after: this is not a cursor of a consumer");
    if (!mk_id_eq(&surface, &o->surface) || !mk_peer_eq(&producer, &o->producer))
        return mk_fault(mkf_fault(err), MK_EINVALID, "after: the cursor is for another stream");
    return 0;
}

void mkf_consumer_cursor(const struct mkf_consumer *c, struct mkf_bytes *ret)
{
    struct mk_buf *b = &c->agent->lent;

    mk_buf_clear(b);
    stream_cursor_put(b, c);
    *ret = mkf_bytes(mk_buf_bytes(b));
}

int mkf_consumer_open(struct mkf_agent *a, struct mkf_consumer **ret, const char *surface,
                      const char *stable_id, const char *peer, const char *address,
                      bool from_newest, const char *after, const uint8_t *acl, size_t acl_n,
                      char *err)
{
    static const struct mk_consumer_cbs cbs = {.item = stream_on_item,
                                               .lost = stream_on_lost,
                                               .state = stream_on_state,
                                               .restarted = stream_on_restarted};
    struct mk_consumer_options o = {.address = address, .from_newest = from_newest};
    struct mk_acl_composition composition;
    struct mk_arena arena = {0};
    struct mkf_consumer *c;
    int rv = mkf_parse_id(&o.surface, "the surface", surface, err);

    if (rv == 0)
        rv = mkf_parse_id(&o.stable_id, "the stable id", stable_id, err);
    if (rv == 0 && mk_peer_unhex(&o.producer, mk_str_of(peer)) != 0)
        rv = mk_fault(mkf_fault(err), MK_EINVALID, "the peer is not 64 hex digits");
    if (rv == 0 && after != NULL)
        rv = stream_cursor_parse(&o, after, err);
    if (rv == 0)
        rv = mkf_acl(&composition, acl, acl_n, &arena, err);
    if (rv != 0)
        goto out;
    o.acl = &composition;
    c = mk_alloc(sizeof *c);
    c->agent = a;
    c->producer = o.producer;
    c->surface = o.surface;
    c->cursor = (struct mk_stream_cursor){o.run, o.after};
    c->end = &c->first;
    rv = mk_consumer_open(a->net, &c->consumer, &o, &cbs, c);
    if (rv == 0)
        *ret = c;
    else
        mk_free(c);
out:
    mk_arena_done(&arena);
    return rv;
}

static struct item *stream_take(struct mkf_consumer *c)
{
    struct item *i = c->first;

    if (i == NULL)
        return NULL;
    c->first = i->next;
    if (c->first == NULL)
        c->end = &c->first;
    if (c->n-- == ITEMS_MAX)
        mk_consumer_pause(c->consumer, false);
    return i;
}

void mkf_consumer_close(struct mkf_consumer *c)
{
    struct item *i;

    while ((i = stream_take(c)) != NULL)
        mk_free(i);
    mk_consumer_close(c->consumer);
    mk_free(c);
}

static bool stream_has_item(void *arg)
{
    const struct mkf_consumer *c = arg;

    return c->first != NULL || c->refused;
}

int mkf_consumer_next(struct mkf_consumer *c, uint32_t timeout_ms, uint64_t *ret_number,
                      uint64_t *ret_lost, bool *ret_anew, struct mkf_bytes *ret, char *err)
{
    char room[MK_FAULT_MAX];
    struct item *i;

    if (c->first == NULL) {
        c->refused = false; /* of an earlier attempt; it tries again by itself */
        mk_loop_run_until(c->agent->loop, stream_has_item, c, timeout_ms);
    }
    i = stream_take(c);
    if (i == NULL && c->refused)
        return mk_fault_from(mkf_fault(err), MK_EREFUSED, &c->why, "%s", c->why.text);
    if (i == NULL) {
        mk_network_why_not(c->agent->net, &c->producer, room);
        return mk_fault(mkf_fault(err), MK_ETIMEDOUT, "no item within %u ms%s%s", timeout_ms,
                        room[0] != '\0' || c->why.text[0] != '\0' ? ": " : "",
                        room[0] != '\0' ? room : c->why.text);
    }
    *ret_number = i->number;
    *ret_lost = i->lost;
    *ret_anew = i->anew;
    c->cursor = (struct mk_stream_cursor){i->run, i->number};
    mkf_lend(c->agent, MK_BYTES(i->p, i->n), ret);
    mk_free(i);
    return 0;
}
