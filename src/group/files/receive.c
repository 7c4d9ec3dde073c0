/* receive.c - takes uploads from clients.
 *
 * Only the uploader that an entry names may send a file, and each has a start of its own on the
 * disk. So the state's quotas bound the disk, and nobody can spoil another's upload. While this
 * member can get the file from another, the client only waits. */
#include "group/files/parts.h"
#include "net/siblings.h"
#include "group/files/wire.h"

#include <stdio.h>

struct receive_upload {
    struct mk_file_client client;
    struct mk_file_id id;
    bool elsewhere;
    struct mk_file_writer *writer;
    bool sending;                /* the client was told to */
    uint64_t received, credited; /* before that, `received` is what the fetch had last */
};

static void receive_end(struct receive_upload *u, unsigned close, const char *detail)
{
    mk_file_writer_cancel(u->writer);
    mk_file_client_done(&u->client, close, detail);
    mk_free(u);
}

static void receive_drop(struct mk_file_client *c)
{
    receive_end(mk_container_of(c, struct receive_upload, client), MK_CLOSE_BUSY, "");
}

/* A client that gives no credit misses replies, and times out. */
static void receive_reply(struct receive_upload *u, enum mk_file_reply_tag tag, uint64_t offset)
{
    u->client.active_ns = mk_now(u->client.store->env);
    (void)mk_conv_send_datum(u->client.conv, &mk_file_reply_type,
                             &(struct mk_file_reply){tag, .u.send = offset});
}

static void receive_done(void *owner, int status)
{
    struct receive_upload *u = owner;

    u->writer = NULL;
    if (status == 0)
        receive_reply(u, mk_file_reply_Stored, 0);
    else if (status == MK_ECORRUPT)
        receive_reply(u, mk_file_reply_WrongHash, 0);
    else if (status == MK_ENOSPACE)
        receive_reply(u, mk_file_reply_DiskFull, 0);
    receive_end(u, MK_CLOSE_NOT_READY, status == MK_EIO ? "this member cannot write the file" : "");
}

static void receive_ready(void *owner, uint64_t offset)
{
    struct receive_upload *u = owner;
    char detail[MK_REASON_MAX] = "";
    const unsigned close = mk_file_client_check(u->client.store, u->client.conv, &u->client.bearer,
                                                MK_SCOPE_WRITE, detail);

    if (close != 0) {
        receive_end(u, close, detail);
        return;
    }
    receive_reply(u, u->sending ? mk_file_reply_Progress : mk_file_reply_Send, offset);
    if (u->sending)
        mk_conv_consumed(u->client.conv, offset - u->credited);
    else
        u->received = offset;
    u->sending = true;
    u->credited = offset;
}

static void receive_message(struct mk_conv *c, struct mk_bytes m)
{
    struct receive_upload *u = c->owner;

    if (!u->sending || m.n == 0 || m.n != mk_min(u->id.size - u->received, MK_FILE_MESSAGE)) {
        receive_end(u, MK_CLOSE_MALFORMED, "");
        return;
    }
    u->received += m.n;
    mk_file_writer_put(u->writer, m);
}

static void receive_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    struct receive_upload *u = c->owner;

    u->client.conv = NULL;
    receive_end(u, close, detail);
}

static unsigned receive_unexpected(char detail[MK_REASON_MAX])
{
    snprintf(detail, MK_REASON_MAX, "the state expects no such file from this key");
    return MK_CLOSE_NOT_FOUND;
}

unsigned mk_file_receive_accept(struct mk_filestore *s, struct mk_conv *c,
                                const struct mk_bearer *b, const struct mk_file_put *put,
                                char detail[MK_REASON_MAX])
{
    static const struct mk_conv_cbs cbs = {.message = receive_message, .closed = receive_closed};
    const unsigned close = mk_file_client_check(s, c, b, MK_SCOPE_WRITE, detail);
    struct mk_file_entry *f = mk_file_find(s, &put->file);
    struct receive_upload *u;

    if (close != 0)
        return close;
    if (!mk_file_expects(f, &b->peer))
        return receive_unexpected(detail);
    mk_list_each_of (struct receive_upload, old, &s->uploads, client.node) {
        if (!mk_file_id_eq(&old->id, &put->file) || !mk_peer_eq(&old->client.bearer.peer, &b->peer))
            continue;
        if (mk_link_is_sibling(old->client.conv->link, c->link)) {
            snprintf(detail, MK_REASON_MAX, "another process with this key uploads the same file");
            return MK_CLOSE_BUSY;
        }
        receive_end(old, MK_CLOSE_DUPLICATE, "this key has begun the same upload again");
    }
    if (!mk_file_clients_admit(&s->uploads, &b->peer, receive_drop))
        return MK_CLOSE_BUSY;
    if (put->elsewhere && !f->present) {
        f->recheck = true;
        mk_file_fetch_renew(s, f, MK_FILE_SOURCES);
        mk_file_hurry(s, f);
    }
    u = mk_alloc(sizeof *u);
    mk_file_client_init(&u->client, s, c, b);
    mk_list_add_tail(&s->uploads, &u->client.node);
    u->id = put->file;
    u->elsewhere = put->elsewhere;
    c->cbs = &cbs;
    c->owner = u;
    return 0;
}

static void receive_begin(struct receive_upload *u, const struct mk_file_entry *f)
{
    static const struct mk_file_writer_cbs cbs = {receive_ready, receive_done};
    struct mk_filestore *s = u->client.store;
    const uint64_t fetched = mk_file_fetch_progress(s, f);
    int rv;

    if (fetched > u->received) {
        u->received = fetched;
        receive_reply(u, mk_file_reply_Progress, fetched);
    }
    if (fetched > 0 ||
        (u->elsewhere && (f->queue == MK_FILES_WANTED || f->queue == MK_FILES_FETCHING)))
        return;
    rv = mk_file_writer_open(s, &u->writer, &u->id, &u->client.bearer.peer, &cbs, u);
    if (rv == MK_EINUSE)
        mk_filestore_due(s, mk_now(s->env) + 10 * MK_MS);
    else if (rv != 0)
        receive_done(u, rv);
}

void mk_file_receive_turn(struct mk_filestore *s)
{
    mk_list_each_of (struct receive_upload, u, &s->uploads, client.node) {
        const struct mk_file_entry *f = mk_file_find(s, &u->id);
        const uint64_t idle_ns = u->client.active_ns + MK_FILE_CLIENT_IDLE_NS;
        char detail[MK_REASON_MAX] = "";

        mk_filestore_due(s, idle_ns);
        if (!mk_file_expects(f, &u->client.bearer.peer)) {
            receive_end(u, receive_unexpected(detail), detail);
        } else if (f->present) {
            receive_reply(u, mk_file_reply_Stored, 0);
            receive_end(u, MK_CLOSE_NONE, "");
        } else if (mk_now(s->env) >= idle_ns) {
            receive_end(u, MK_CLOSE_SLOW, "");
        } else if (u->writer == NULL) {
            receive_begin(u, f);
        }
    }
}

void mk_file_receive_close(struct mk_filestore *s)
{
    mk_list_each_of (struct receive_upload, u, &s->uploads, client.node)
        receive_end(u, MK_CLOSE_SHUTDOWN, "");
}
