/* serve.c - sends pieces of files to members and clients. They take turns, a slice each, and the
 * ACL is checked again before each slice. */
#include "group/core/core.h"
#include "group/files/disk.h"
#include "group/files/parts.h"
#include "group/files/wire.h"

#include <stdio.h>

struct serve_download {
    struct mk_file_client client;
    struct mk_file_get rest;
    bool blocked; /* until the conversation is writable */
};

static void serve_end(struct serve_download *d, unsigned close, const char *detail)
{
    mk_file_client_done(&d->client, close, detail);
    mk_free(d);
}

static void serve_drop(struct mk_file_client *c)
{
    serve_end(mk_container_of(c, struct serve_download, client), MK_CLOSE_BUSY, "");
}

static void serve_message(struct mk_conv *c, struct mk_bytes m)
{
    (void)m;
    serve_end(c->owner, MK_CLOSE_MALFORMED, "");
}

static void serve_writable(struct mk_conv *c)
{
    struct serve_download *d = c->owner;

    d->blocked = false;
    mk_filestore_wake(d->client.store);
}

static void serve_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    struct serve_download *d = c->owner;

    d->client.conv = NULL;
    serve_end(d, close, detail);
}

/* Another member may be ahead of this one, so it also gets a file that is not named here. */
static unsigned serve_check(struct mk_filestore *s, struct mk_conv *c, const struct mk_bearer *b,
                            const struct mk_file_id *id, char detail[MK_REASON_MAX])
{
    const struct mk_file_entry *f = mk_file_find(s, id);
    const unsigned close = mk_file_client_check(s, c, b, MK_SCOPE_READ, detail);

    if (close != 0)
        return close;
    if (f != NULL && f->present &&
        (f->n_names > 0 || mk_file_is_member(s, &b->peer) ||
         mk_roster_has(mk_rosters_newest(s->g), &b->peer)))
        return 0;
    snprintf(detail, MK_REASON_MAX, "this member does not have the file");
    return MK_CLOSE_NOT_FOUND;
}

unsigned mk_file_serve_accept(struct mk_filestore *s, struct mk_conv *c, const struct mk_bearer *b,
                              const struct mk_file_get *get, char detail[MK_REASON_MAX])
{
    static const struct mk_conv_cbs cbs = {serve_message, serve_writable, serve_closed};
    const unsigned close =
        mk_file_get_is_valid(get) ? serve_check(s, c, b, &get->file, detail) : MK_CLOSE_MALFORMED;
    struct serve_download *d;

    if (close != 0)
        return close;
    if (!mk_file_clients_admit(&s->downloads, &b->peer, serve_drop))
        return MK_CLOSE_BUSY;
    d = mk_alloc(sizeof *d);
    mk_file_client_init(&d->client, s, c, b);
    mk_list_add_tail(&s->downloads, &d->client.node);
    d->rest = *get;
    c->cbs = &cbs;
    c->owner = d;
    return 0;
}

static void serve_send(struct serve_download *d, struct mk_bytes slice)
{
    for (size_t at = 0; at < slice.n && !d->blocked; at += MK_FILE_MESSAGE) {
        const struct mk_bytes m = {slice.p + at, mk_min(slice.n - at, MK_FILE_MESSAGE)};

        d->blocked = mk_conv_send(d->client.conv, m) != 0;
        if (!d->blocked) {
            d->rest.offset += m.n;
            d->rest.length -= m.n;
            d->client.active_ns = mk_now(d->client.store->env);
        }
    }
}

/* At least one message is tried, since only a refused one leads to `writable`. */
static size_t serve_slice_size(const struct serve_download *d)
{
    const size_t room = mk_conv_room(d->client.conv) / MK_FILE_MESSAGE * MK_FILE_MESSAGE;

    return mk_min(d->rest.length, mk_min(mk_max(room, MK_FILE_MESSAGE), MK_FILE_PIECE_MAX));
}

static void serve_slice(struct serve_download *d)
{
    struct mk_filestore *s = d->client.store;
    char detail[MK_REASON_MAX] = "";
    unsigned close = serve_check(s, d->client.conv, &d->client.bearer, &d->rest.file, detail);
    struct mk_buf slice = {0};

    if (close == 0) {
        const int rv =
            mk_filestore_read(s, &slice, &d->rest.file, d->rest.offset, serve_slice_size(d));

        close = rv == 0 ? 0 : rv == MK_EIO ? MK_CLOSE_BUSY : MK_CLOSE_NOT_FOUND;
        snprintf(detail, sizeof detail, "%s", rv != 0 ? "this member cannot read its copy" : "");
    }
    serve_send(d, mk_buf_bytes(&slice));
    mk_buf_done(&slice);
    if (close != 0 || d->rest.length == 0) {
        serve_end(d, close, detail);
        return;
    }
    mk_list_del(&d->client.node);
    mk_list_add_tail(&s->downloads, &d->client.node);
}

static struct serve_download *serve_next(struct mk_filestore *s)
{
    mk_list_each_of (struct serve_download, d, &s->downloads, client.node) {
        if (!d->blocked)
            return d;
    }
    return NULL;
}

void mk_file_serve_turn(struct mk_filestore *s)
{
    struct serve_download *next;

    while ((next = serve_next(s)) != NULL &&
           mk_filestore_spend(s, mk_max(serve_slice_size(next), MK_FILE_BLOCK)))
        serve_slice(next);
    mk_list_each_of (struct serve_download, d, &s->downloads, client.node) {
        if (mk_now(s->env) >= d->client.active_ns + MK_FILE_CLIENT_IDLE_NS)
            serve_end(d, MK_CLOSE_SLOW, "");
        else
            mk_filestore_due(s, d->client.active_ns + MK_FILE_CLIENT_IDLE_NS);
    }
}

void mk_file_serve_close(struct mk_filestore *s)
{
    mk_list_each_of (struct serve_download, d, &s->downloads, client.node)
        serve_end(d, MK_CLOSE_SHUTDOWN, "");
}
