/* serve_reader.c - what one reader of a surface is sent, message by message.
 *
 *   START --welcome--> SNAPSHOT --items--> FOLLOWS --commits, certificates--> ...
 *     |  \-------------------------------> FOLLOWS                             |
 *     ^--------------- the retained history no longer reaches back ------------'
 *
 * Commits go out up to the newest certified head only, then its certificate; so what a
 * reader was sent can be proven at the end of each burst. Each step sends one message or
 * none: when the conversation has no credit the step is simply tried again later, since
 * cursors move only after a message was taken. */
#include "base/assert.h"
#include "group/readers/serve.h"
#include "group/readers/serve_int.h"
#include "reader/stored.h"
#include "state/retirement.h"

#include <stdio.h>

#define MESSAGE_BYTES (64u << 10) /* payload put into one message, unless one item is larger */
#define MESSAGE_ITEMS 512u

static struct mk_surface *reader_surface_of(const struct mk_serve_reader *r)
{
    struct mk_surfaces *surfaces = r->serve->host->surfaces(r->serve->host);

    return surfaces == NULL ? NULL : &surfaces->v[r->surface];
}

/* Does it follow the surface, or only send requests? */
static bool reader_follows(const struct mk_serve_reader *r)
{
    return r->from.tag != mk_from_Lookups && r->from.tag != mk_from_Ranges;
}

/* Bytes sent; 0 when there is no credit now. */
static size_t reader_send_encoded(struct mk_serve_reader *r, const struct mk_buf *b)
{
    const int rv = mk_conv_send(r->conv, mk_buf_bytes(b));

    if (rv == 0)
        return b->n;
    MK_ASSERT(rv != MK_ELIMIT); /* messages are cut below it */
    r->blocked = true;
    return 0;
}

static size_t reader_send_message(struct mk_serve_reader *r, const struct mk_surface_message *m)
{
    struct mk_buf *b = &r->serve->scratch;

    mk_buf_clear(b);
    mk_encode(b, &mk_surface_message_type, m);
    return reader_send_encoded(r, b);
}

static void reader_snap_done(struct mk_serve_reader *r)
{
    mk_trie_done(&r->snap);
    mk_free(r->snap_at);
    r->snap_at = NULL;
}

void mk_serve_reader_free(struct mk_serve_reader *r)
{
    struct mk_serve *s = r->serve;

    mk_list_del(&r->node);
    s->n_readers--;
    for (unsigned i = 0; i < r->n_asked; i++)
        mk_free(r->asked[i].key);
    mk_free(r->asked);
    reader_snap_done(r);
    mk_arena_done(&r->tickets_mem);
    if (r->held == NULL && --r->served->n_readers == 0)
        mk_serve_end(s, r->surface);
    if (r->held == NULL)
        s->host->interest(s->host, r->surface, -1);
    mk_free(r);
}

void mk_serve_reader_restart(struct mk_serve_reader *r)
{
    reader_snap_done(r);
    if (r->state == MK_READER_FOLLOWS && reader_follows(r)) {
        r->from.tag = mk_from_After;
        r->from.u.after.index = r->next - 1;
    }
    r->state = MK_READER_START;
    r->any_sent = false;
}

/* --- certificates ---------------------------------------------------------------------- */

static bool reader_certificate_is_new(const struct mk_serve_reader *r, const struct mk_head *head)
{
    return !r->any_sent || head->index != r->sent_index || head->time_ms != r->sent_ms ||
           (r->from.tag == mk_from_Ranges && head->epoch != r->sent_epoch);
}

/* The chain of rosters comes before the first certificate that needs it. */
static size_t reader_send_roster_change(struct mk_serve_reader *r, uint64_t epoch)
{
    struct mk_surface_message m = {.tag = mk_surface_message_RosterChange};
    const struct mk_roster_change *change = r->serve->host->change(r->serve->host, r->epoch + 1);
    size_t sent = 1;

    if (change == NULL) {
        r->epoch = epoch; /* before our own first: the reader has to find another member */
        return sent;
    }
    m.u.roster_change = *change;
    sent = reader_send_message(r, &m);
    if (sent > 0)
        r->epoch++;
    return sent;
}

static size_t reader_send_certificate(struct mk_serve_reader *r)
{
    struct mk_served *v = r->served;
    const struct mk_head *head = &v->certificate.head;
    size_t sent;

    if (!reader_certificate_is_new(r, head))
        return 0;
    if (v->encoded.certificate.n == 0)
        mk_encode(&v->encoded.certificate, &mk_surface_message_type,
                  &(struct mk_surface_message){.tag = mk_surface_message_Certificate,
                                               .u.certificate = v->certificate});
    sent = reader_send_encoded(r, &v->encoded.certificate);
    if (sent > 0) {
        r->any_sent = true;
        r->sent_index = head->index;
        r->sent_ms = head->time_ms;
        r->sent_epoch = head->epoch;
    }
    return sent;
}

/* From its certificates a reader that is ahead can tell whether this member is only behind, or the
 * committee went back to older data. */
static size_t reader_show_position(struct mk_serve_reader *r)
{
    const uint64_t epoch = r->served->certificate.head.epoch;

    return r->epoch < epoch ? reader_send_roster_change(r, epoch) : reader_send_certificate(r);
}

/* --- where to begin -------------------------------------------------------------------- */

static void reader_begin_at(struct mk_welcome *w, const struct mk_surface *s, uint64_t next)
{
    struct mk_id before;

    if (next < w->oldest)
        next = w->oldest;
    w->next = next;
    if (mk_surface_hash_at(s, next - 1, &before) == 0)
        w->before = before;
}

static bool reader_at_marker(const struct mk_serve_reader *r, const struct mk_surface *s)
{
    return s->retired && r->served->certificate.head.index == s->index;
}

/* false: what the reader has is ahead of our newest certificate. */
static bool reader_plan_welcome(const struct mk_serve_reader *r, const struct mk_surface *s,
                                struct mk_welcome *w)
{
    const struct mk_head *head = &r->served->certificate.head;

    *w = (struct mk_welcome){.index = head->index,
                             .oldest = mk_serve_oldest(r, s),
                             .epoch = r->serve->host->epoch(r->serve->host),
                             .follows = true};
    switch ((enum mk_from_tag)r->from.tag) {
    case mk_from_After:
        if (r->from.u.after.index > head->index)
            return false;
        w->follows = r->from.u.after.index + 1 >= w->oldest;
        if (w->follows || !mk_surface_keyed(s->spec->kind)) {
            reader_begin_at(w, s, r->from.u.after.index + 1);
            return true;
        }
        break; /* a map's reader that is too far behind */
    case mk_from_Oldest:
        reader_begin_at(w, s, w->oldest);
        return true;
    case mk_from_Newest:
        reader_begin_at(w, s, head->index + (reader_at_marker(r, s) ? 0 : 1));
        return true;
    case mk_from_Snapshot:
        w->follows = false;
        break;
    case mk_from_Lookups:
    case mk_from_Ranges:
    case mk_from_Held:
        break;
    }
    w->next = head->index + 1;
    w->before = head->commit;
    /* The marker leaves the map as it is: the snapshot is that of the commit before it too. */
    if (reader_at_marker(r, s))
        reader_begin_at(w, s, head->index);
    return true;
}

static size_t reader_step_start(struct mk_serve_reader *r, const struct mk_surface *s)
{
    struct mk_surface_message m = {.tag = mk_surface_message_Welcome};
    struct mk_served *v = r->served;
    size_t sent;

    if (!v->certified || v->certificate.head.index < s->erasures.past)
        return 0;
    if (!reader_plan_welcome(r, s, &m.u.welcome))
        return reader_show_position(r);
    sent = reader_send_message(r, &m);
    if (sent == 0)
        return 0;
    r->next = m.u.welcome.next;
    r->state = MK_READER_FOLLOWS;
    if (mk_from_is_probe(&r->from)) /* a reader of look-ups is sent no commits */
        r->from =
            (struct mk_from){mk_welcome_is_far(&m.u.welcome) ? mk_from_Lookups : mk_from_After,
                             .u.after.index = r->next - 1};
    if (mk_surface_keyed(s->spec->kind) && !m.u.welcome.follows) {
        r->state = MK_READER_SNAPSHOT;
        mk_trie_fork(&r->snap, &v->map);
        r->snap_at = mk_alloc(sizeof *r->snap_at);
        mk_trie_walk_begin(r->snap_at, &r->snap);
        r->serve->stats.snapshots_sent++;
        m = (struct mk_surface_message){
            .tag = mk_surface_message_SnapBegin,
            .u.snap_begin = {r->next - 1, m.u.welcome.before, r->snap.count}};
        if (reader_send_message(r, &m) == 0)
            mk_serve_reader_restart(r); /* it says welcome again, once there is credit */
    }
    return sent;
}

/* --- a map's snapshot -------------------------------------------------------------------- */

static size_t reader_step_snapshot(struct mk_serve_reader *r)
{
    struct mk_snap_item items[MESSAGE_ITEMS];
    struct mk_surface_message m = {.tag = mk_surface_message_SnapItems};
    struct mk_trie_walk at = *r->snap_at;
    size_t n = 0, bytes = 0, sent;

    while (n < MESSAGE_ITEMS && bytes < MESSAGE_BYTES &&
           mk_trie_walk_next(&at, &items[n].key, &items[n].value)) {
        bytes += items[n].key.n + items[n].value.n;
        n++;
    }
    if (n == 0) {
        m.tag = mk_surface_message_SnapEnd;
    } else {
        m.u.snap_items.v = items;
        m.u.snap_items.n = n;
    }
    sent = reader_send_message(r, &m);
    if (sent == 0)
        return 0;
    *r->snap_at = at;
    if (n == 0) {
        reader_snap_done(r);
        r->state = MK_READER_FOLLOWS;
    }
    return sent;
}

/* --- commits --------------------------------------------------------------------------------- */

static void reader_encode_commits(struct mk_encoded *e, const struct mk_surface *s, uint64_t first,
                                  uint64_t last)
{
    struct mk_record records[MESSAGE_ITEMS];
    struct mk_surface_message m = {.tag = mk_surface_message_Records};
    size_t n = 0, bytes = 0;
    struct mk_commit c;

    while (n < MESSAGE_ITEMS && bytes < MESSAGE_BYTES && first + n <= last) {
        int rv = mk_surface_commit_at(s, first + n, &c);

        MK_ASSERT(rv == 0);
        if (c.erased != NULL)
            break;
        records[n].marker = !mk_id_eq(&c.digest, &s->schema);
        records[n].payload = c.payload;
        bytes += c.payload.n;
        n++;
    }
    m.u.records = (struct mk_records){.first = first, .records = {records, n}};
    mk_buf_clear(&e->records);
    mk_encode(&e->records, &mk_surface_message_type, &m);
    e->first = first;
    e->n = n;
}

static size_t reader_send_erased(struct mk_serve_reader *r, const struct mk_commit *c)
{
    const size_t sent =
        reader_send_message(r, &(struct mk_surface_message){mk_surface_message_Erased,
                                                            .u.erased = {c->index, *c->erased}});

    r->next += sent > 0;
    return sent;
}

static size_t reader_send_erasure_news(struct mk_serve_reader *r, const struct mk_surface *s)
{
    struct mk_arena arena = {0};
    struct mk_surface_message m;
    const size_t sent = mk_serve_erasure_news(r, s, &m, &arena) ? reader_send_message(r, &m) : 0;

    if (sent > 0)
        mk_serve_erasure_sent(r, &m);
    mk_arena_done(&arena);
    return sent;
}

static size_t reader_send_commits(struct mk_serve_reader *r, const struct mk_surface *s,
                                  uint64_t last)
{
    struct mk_encoded *e = &r->served->encoded;
    struct mk_commit next;
    size_t sent;

    if (mk_surface_commit_at(s, r->next, &next) == 0 && next.erased != NULL)
        return reader_send_erased(r, &next);
    if (e->n == 0 || e->first != r->next)
        reader_encode_commits(e, s, r->next, last);
    sent = reader_send_encoded(r, &e->records);
    if (sent > 0) {
        r->next += e->n;
        r->serve->stats.commits_sent += e->n;
    }
    return sent;
}

static size_t reader_step_follow(struct mk_serve_reader *r, const struct mk_surface *s)
{
    struct mk_served *v = r->served;
    const struct mk_head *head = &v->certificate.head;
    size_t sent;

    if (!v->certified || !reader_follows(r))
        return 0;
    if (r->epoch < head->epoch)
        return reader_send_roster_change(r, head->epoch);
    if (r->next < mk_serve_oldest(r, s)) {
        r->serve->stats.fell_behind++;
        mk_serve_reader_restart(r);
        return reader_step_start(r, s);
    }
    if (mk_serve_awaits_erasure(r, s))
        return 0;
    sent = reader_send_erasure_news(r, s);
    if (sent > 0 || r->blocked)
        return sent;
    if (r->next <= head->index)
        return reader_send_commits(r, s, head->index);
    return reader_send_certificate(r);
}

/* --- look-ups -------------------------------------------------------------------------------- */

/** The marker, where it is the answer to every look-up; else empty. */
static struct mk_bytes reader_final_marker(const struct mk_serve_reader *r,
                                           const struct mk_surface *s)
{
    struct mk_serve_host *host = r->serve->host;
    struct mk_commit c;

    if (!s->retired || r->held != NULL || (host->lingers != NULL && host->lingers(host)) ||
        mk_surface_commit_at(s, s->index, &c) != 0)
        return MK_BYTES(NULL, 0);
    return c.payload;
}

static void reader_prove_range(const struct mk_served *v, struct mk_range_proof *ret,
                               struct mk_bytes request, struct mk_arena *arena)
{
    struct mk_range_lookup ask;
    int rv = mk_decode(&ask, &mk_range_lookup_type, request, arena, NULL);

    if (rv == 0)
        rv = mk_trie_range_prove(&v->map, ret, &ask.range, arena);
    MK_ASSERT(rv == 0); /* the request and the surface's kind were checked when they came */
}

static size_t reader_step_lookup(struct mk_serve_reader *r, const struct mk_surface *s)
{
    struct mk_surface_message m = {.tag = mk_surface_message_Found};
    struct mk_served *v = r->served;
    struct mk_asked *a = r->asked;
    struct mk_arena arena = {0};
    struct mk_bytes key, marker;
    size_t sent;

    if (r->n_asked == 0 || !v->certified)
        return 0;
    if (r->epoch < v->certificate.head.epoch)
        return reader_send_roster_change(r, v->certificate.head.epoch);
    key = MK_BYTES(a->key, a->n_key);
    marker = reader_final_marker(r, s);
    if (marker.n > 0) {
        if (!reader_at_marker(r, s))
            return 0; /* its certificate comes */
        m.tag = mk_surface_message_Gone;
        m.u.gone = (struct mk_gone){.id = a->id, .marker = marker, .certificate = v->certificate};
        mk_surface_hash_at(s, s->index - 1, &m.u.gone.before);
    } else if (r->from.tag == mk_from_Ranges) {
        if (reader_certificate_is_new(r, &v->certificate.head))
            return reader_send_certificate(r);
        m.tag = mk_surface_message_FoundRange;
        m.u.found_range.id = a->id;
        reader_prove_range(v, &m.u.found_range.proof, key, &arena);
    } else {
        m.u.found.id = a->id;
        m.u.found.value.some = mk_trie_get(&v->map, key, &m.u.found.value.v) == 0;
        m.u.found.certificate = v->certificate;
        mk_trie_prove(&v->map, &m.u.found.proof, key, &arena);
    }
    sent = reader_send_message(r, &m);
    mk_arena_done(&arena);
    if (sent == 0)
        return 0;
    r->serve->stats.lookups_answered++;
    if (r->held != NULL)
        mk_held_note_use(r);
    mk_free(a->key);
    r->n_asked--;
    for (unsigned i = 0; i < r->n_asked; i++)
        r->asked[i] = r->asked[i + 1];
    return sent;
}

static void reader_end(struct mk_serve_reader *r, unsigned close, const char *detail)
{
    mk_conv_close(r->conv, close, detail);
    mk_serve_reader_free(r);
}

/* ret->key is lent from bytes. For a range it is the whole request. */
static int reader_decode_request(const struct mk_serve_reader *r, struct mk_lookup *ret,
                                 struct mk_bytes bytes, struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct mk_range_lookup ranged = {0};
    int rv;

    if (r->from.tag == mk_from_Ranges) {
        rv = mk_decode(&ranged, &mk_range_lookup_type, bytes, &arena, reterr);
        *ret = (struct mk_lookup){ranged.id, bytes};
    } else {
        rv = mk_decode(ret, &mk_lookup_type, bytes, &arena, reterr);
    }
    mk_arena_done(&arena);
    return rv;
}

static void reader_message_cb(struct mk_conv *c, struct mk_bytes bytes)
{
    struct mk_serve_reader *r = c->owner;
    const struct mk_surface *s = reader_surface_of(r);
    struct mk_fault fault = {{0}};
    struct mk_lookup ask;

    if (reader_decode_request(r, &ask, bytes, &fault) != 0) {
        reader_end(r, MK_CLOSE_MALFORMED, fault.text);
        return;
    }
    if (s != NULL && !mk_surface_keyed(s->spec->kind)) {
        reader_end(r, MK_CLOSE_MALFORMED, "a stream has no keys");
        return;
    }
    if ((r->from.tag != mk_from_Ranges && ask.key.n > MK_KEY_MAX) ||
        r->n_asked >= MK_SERVE_LOOKUPS_MAX) {
        reader_end(r, MK_CLOSE_TOO_LONG, "a key over its limit, or too many look-ups at once");
        return;
    }
    if (r->asked == NULL)
        r->asked = mk_alloc(MK_SERVE_LOOKUPS_MAX * sizeof *r->asked);
    r->asked[r->n_asked++] =
        (struct mk_asked){.id = ask.id, .key = mk_memdup(ask.key.p, ask.key.n), .n_key = ask.key.n};
    mk_conv_consumed(c, bytes.n);
    mk_serve_wake(r->serve);
}

static void reader_writable_cb(struct mk_conv *c)
{
    struct mk_serve_reader *r = c->owner;

    r->blocked = false;
    mk_serve_wake(r->serve);
}

static void reader_closed_cb(struct mk_conv *c, unsigned close, const char *detail)
{
    (void)close;
    (void)detail;
    mk_serve_reader_free(c->owner);
}

const struct mk_conv_cbs mk_serve_reader_cbs = {
    .message = reader_message_cb, .writable = reader_writable_cb, .closed = reader_closed_cb};

/* --- a turn ---------------------------------------------------------------------------------- */

static size_t reader_step(struct mk_serve_reader *r)
{
    const struct mk_surface *s = reader_surface_of(r);
    size_t sent;

    if (s == NULL)
        return 0; /* a snapshot is being installed */
    if (r->state == MK_READER_START)
        return reader_step_start(r, s);
    sent = reader_step_lookup(r, s);
    if (sent > 0 || r->blocked)
        return sent;
    switch (r->state) {
    case MK_READER_START:
        break;
    case MK_READER_SNAPSHOT:
        return reader_step_snapshot(r);
    case MK_READER_FOLLOWS:
        return reader_step_follow(r, s);
    }
    return 0;
}

size_t mk_serve_reader_turn(struct mk_serve_reader *r, size_t budget)
{
    const struct mk_surface *s = reader_surface_of(r);
    char detail[MK_REASON_MAX];
    size_t total = 0;

    if (s != NULL && s->closed.is) { /* it has come before the revision that closed it */
        reader_end(r, mk_serve_refuse_closed(r->conv, s, detail), detail);
        return 0;
    }
    while (total < budget && !r->blocked) {
        size_t sent = reader_step(r);

        if (sent == 0)
            break;
        total += sent;
    }
    return total;
}
