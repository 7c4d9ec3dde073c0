/* download.c - fetches a file of code from any of several peers (internal/code_transfer.h).
 *
 * One peer at a time sends the whole file, so wrong bytes show who sent them. An attempt has a
 * limit on its silence and on its length. Both double for a peer whenever it exceeds one, so a peer
 * that sends slowly on purpose cannot keep the others out, and a slow link still succeeds. */
#include "node/code/wire.h"
#include "node/network.h"

#include <mosaik/member.h>

#include <stdio.h>

#define DOWNLOAD_POLL_NS (100 * MK_MS)
#define DOWNLOAD_RETRY_NS (500 * MK_MS)
#define DOWNLOAD_RETRY_LIAR_NS (60 * MK_S)
#define DOWNLOAD_SILENCE_NS (5 * MK_S)
#define DOWNLOAD_ATTEMPT_NS (20 * MK_S)
#define DOWNLOAD_DOUBLINGS_MAX 6u
#define DOWNLOAD_SILENCE_MAX_NS (40 * MK_S)

struct download_source {
    struct mk_peer peer;
    uint64_t retry_ns;
    uint64_t furthest;  /* that it has ever sent */
    unsigned doublings; /* of its limits */
    char report[96];    /* empty until it is asked or dialed */
};

struct download {
    struct mk_code_fetch *x;
    struct mk_code_sources from;
    struct download_source sources[MK_CODE_SOURCES_MAX];
    size_t n, turn;
    struct download_source *asked; /* NULL: no attempt is under way */
    struct mk_conv *conv;
    struct mk_buf file;
    struct mk_timer timer;
    uint64_t timeout_ns, progress_ns, began_ns, heard_ns;
};

struct mk_env *mk_code_sources_loop(const struct mk_code_sources *from)
{
    return from->network->env;
}

static uint64_t download_now(const struct download *d)
{
    return mk_now(d->from.network->env);
}

static void download_hang_up(struct download *d)
{
    if (d->conv != NULL)
        mk_conv_close(d->conv, MK_CLOSE_NONE, NULL);
    d->conv = NULL;
}

void mk_code_fetch_cancel(struct mk_code_fetch *x)
{
    struct download *d = x->impl;

    if (d == NULL)
        return;
    x->impl = NULL;
    download_hang_up(d);
    mk_timer_stop(&d->timer);
    for (size_t i = 0; i < d->n; i++)
        mk_discovery_unwant(d->from.network->discovery, &d->sources[i].peer);
    mk_buf_done(&d->file);
    mk_free(d);
}

static void download_end(struct download *d, int status, const struct mk_fault *fault)
{
    struct mk_code_fetch *x = d->x;
    struct mk_buf file = d->file;

    d->file = (struct mk_buf){0};
    mk_code_fetch_cancel(x);
    x->cb(x, status, MK_BYTES(file.p, status == 0 ? file.n : 0), fault);
    mk_buf_done(&file);
}

static void download_leave(struct download *d, uint64_t pause_ns, const char *report)
{
    download_hang_up(d);
    snprintf(d->asked->report, sizeof d->asked->report, "%s", report);
    d->asked->retry_ns = download_now(d) + pause_ns;
    d->asked = NULL;
    d->x->done = d->x->size = 0;
    mk_buf_done(&d->file);
}

static void download_ask(struct download *d);

static void download_take(struct download *d, const struct mk_code_piece *piece)
{
    struct mk_code_fetch *x = d->x;
    struct mk_id hash;

    x->size = piece->size;
    x->done += piece->bytes.n;
    mk_buf_put(&d->file, piece->bytes.p, piece->bytes.n);
    d->heard_ns = download_now(d);
    if (x->done > d->asked->furthest)
        d->progress_ns = d->heard_ns;
    d->asked->furthest = mk_max(d->asked->furthest, x->done);
    if (x->done < x->size) {
        download_ask(d);
        return;
    }
    hash = mk_hash(mk_buf_bytes(&d->file));
    if (mk_id_eq(&hash, &x->hash))
        download_end(d, 0, &(struct mk_fault){{0}});
    else
        download_leave(d, DOWNLOAD_RETRY_LIAR_NS, "sent wrong bytes");
}

static void download_on_message(struct mk_conv *c, struct mk_bytes m)
{
    struct download *d = c->owner;
    const struct mk_code_fetch *x = d->x;
    struct mk_arena arena = {0};
    struct mk_code_piece piece;

    if (mk_decode(&piece, &mk_code_piece_type, m, &arena, NULL) != 0 || piece.size <= x->done ||
        (x->done > 0 && piece.size != x->size) ||
        piece.bytes.n != mk_min(piece.size - x->done, MK_CODE_PIECE))
        download_leave(d, DOWNLOAD_RETRY_LIAR_NS, "sent a malformed answer");
    else if (piece.size > mk_min(x->most, MK_FILE_MAX))
        download_leave(d, DOWNLOAD_RETRY_LIAR_NS, "offers a file that is too large");
    else
        download_take(d, &piece);
    mk_arena_done(&arena);
}

/* The peer's own text is left out, since reports are shown to people. */
static void download_on_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    struct download *d = c->owner;

    (void)detail;
    d->conv = NULL;
    download_leave(d, DOWNLOAD_RETRY_NS,
                   close == MK_CLOSE_NOT_FOUND     ? "does not have it"
                   : close == MK_CLOSE_REFUSED     ? "does not give it to this key"
                   : close == MK_CLOSE_NO_PROTOCOL ? "serves no code"
                   : close == MK_CLOSE_BUSY        ? "is busy"
                                                   : mk_close_text(close));
}

static void download_ask(struct download *d)
{
    static const struct mk_conv_cbs cbs = {download_on_message, NULL, download_on_closed};
    struct mk_network *n = d->from.network;
    struct mk_link *link = mk_net_link(n->net, &d->asked->peer);
    struct mk_code_request r = {
        .deployment = d->from.deployment, .hash = d->x->hash, .offset = d->x->done};
    struct mk_buf message = {0};

    r.tickets.v = mk_network_tickets(n, &r.tickets.n);
    if (d->from.as != NULL) {
        r.caller = (struct mk_proposal_caller){true, {d->from.as->peer}};
        mk_code_caller_message(&message, mk_network_peer(n), &d->asked->peer);
        mk_sign(d->from.as, mk_buf_bytes(&message), &r.caller.v.signature);
        mk_buf_done(&message);
    }
    download_hang_up(d);
    if (link == NULL || mk_conv_open_datum(link, &d->conv, MK_CODE_PROTOCOL, &mk_code_request_type,
                                           &r, &cbs, d) != 0)
        download_leave(d, DOWNLOAD_RETRY_NS, "cannot be asked now");
}

static void download_choose(struct download *d)
{
    struct mk_network *n = d->from.network;

    for (size_t i = 0; i < d->n && d->asked == NULL; i++) {
        struct download_source *s = &d->sources[d->turn++ % d->n];

        if (download_now(d) < s->retry_ns)
            continue;
        if (mk_net_link(n->net, &s->peer) == NULL) {
            snprintf(s->report, sizeof s->report, "is not reachable");
            continue;
        }
        d->asked = s;
        d->began_ns = d->heard_ns = download_now(d);
        download_ask(d);
    }
}

static void download_give_up(struct download *d)
{
    struct mk_buf text = {0};
    struct mk_fault why;
    struct mk_peer peer;
    const char *report;

    for (size_t i = 0; (report = mk_code_fetch_report(d->x, &peer, i)) != NULL; i++)
        mk_buf_printf(&text, "%s%.8s %s", i > 0 ? "; " : "", MK_HEX(&peer), report);
    mk_fault(&why, 0, "%s", mk_buf_text(&text));
    mk_buf_done(&text);
    download_end(d, MK_ETIMEDOUT, &why);
}

static void download_on_timer(struct mk_timer *t)
{
    struct download *d = mk_container_of(t, struct download, timer);
    struct download_source *s = d->asked;
    const uint64_t now = download_now(d);

    if (s != NULL &&
        (now - d->heard_ns > mk_min(DOWNLOAD_SILENCE_NS << s->doublings, DOWNLOAD_SILENCE_MAX_NS) ||
         now - d->began_ns > DOWNLOAD_ATTEMPT_NS << s->doublings)) {
        if (s->doublings < DOWNLOAD_DOUBLINGS_MAX) {
            s->doublings++;
            s->furthest = 0; /* its longer attempt begins again, and that counts as progress */
        }
        download_leave(d, DOWNLOAD_RETRY_NS, "is too slow");
    }
    if (d->timeout_ns > 0 && now - d->progress_ns > d->timeout_ns) {
        download_give_up(d);
        return;
    }
    download_choose(d);
    mk_timer_start(d->from.network->env, t, now + DOWNLOAD_POLL_NS);
}

static void download_add(struct download *d, struct mk_str text)
{
    char host_port[MK_HOST_PORT_MAX];
    struct mk_peer peer;
    const bool dialed = mk_net_parse_address(&peer, host_port, text, NULL) == 0;

    if (d->n == MK_CODE_SOURCES_MAX || (!dialed && mk_peer_unhex(&peer, text) != 0) ||
        mk_peer_eq(&peer, mk_network_peer(d->from.network)))
        return;
    for (size_t i = 0; i < d->n; i++) {
        if (mk_peer_eq(&d->sources[i].peer, &peer))
            return;
    }
    mk_discovery_want(d->from.network->discovery, &peer, dialed ? host_port : NULL);
    d->sources[d->n++].peer = peer;
}

int mk_code_fetch(struct mk_code_fetch *x, const struct mk_code_sources *from, uint32_t timeout_ms)
{
    struct download *d = mk_alloc(sizeof *d);

    d->from = (struct mk_code_sources){from->network, from->as, from->deployment};
    for (size_t i = 0; i < from->n_peers; i++)
        download_add(d, from->peers[i]);
    if (d->n == 0) {
        mk_free(d);
        return MK_EINVALID;
    }
    d->x = x;
    d->timeout_ns = timeout_ms * MK_MS;
    d->progress_ns = download_now(d);
    d->timer.cb = download_on_timer;
    x->impl = d;
    x->done = x->size = 0;
    mk_timer_start(from->network->env, &d->timer, d->progress_ns);
    return 0;
}

const char *mk_code_fetch_report(const struct mk_code_fetch *x, struct mk_peer *ret, size_t i)
{
    const struct download *d = x->impl;
    const struct download_source *s;

    if (d == NULL || i >= d->n)
        return NULL;
    s = &d->sources[i];
    *ret = s->peer;
    return s == d->asked && x->done > 0 ? "is sending it"
           : s->report[0] != '\0'       ? s->report
                                        : "has not answered yet";
}
