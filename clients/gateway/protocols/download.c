/* download.c - an artifact over HTTP, for the file parts of A2A (reply.h).
 *
 * Nothing is sent before `fetch` has checked the hash of the whole file. It then goes out as fast
 * as the client takes it. */
#include "gateway/protocols/reply.h"
#include "gateway/protocols/rpc.h"
#include "gateway/tools/table.h"
#include "gateway/tools/workspace.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#define PIECE_BYTES (64u << 10)
#define UNSENT_MAX (1u << 20)
#define PACE_MS 5u
#define OPEN_FLAGS (O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)

struct download {
    struct mk_list node;
    struct mk_env *loop;
    struct door_reply reply;
    struct door_request fetch;
    struct mk_timer timer;
    int fd;
};

static void download_free(struct download *l)
{
    door_cancel(&l->fetch);
    mk_timer_stop(&l->timer);
    mk_list_del(&l->node);
    if (l->fd >= 0)
        close(l->fd);
    mk_arena_done(&l->reply.arena);
    mk_free(l);
}

static void download_send(struct mk_timer *t)
{
    struct download *l = mk_container_of(t, struct download, timer);
    uint8_t piece[PIECE_BYTES];

    for (size_t sent = 0; sent < UNSENT_MAX && mk_http_unsent(l->reply.asked) < UNSENT_MAX;) {
        const ssize_t n = read(l->fd, piece, sizeof piece);

        mk_http_part(l->reply.asked, MK_BYTES(piece, n > 0 ? (size_t)n : 0));
        if (n <= 0) {
            download_free(l);
            return;
        }
        sent += (size_t)n;
    }
    mk_timer_start(l->loop, t, mk_now(l->loop) + PACE_MS * MK_MS);
}

static unsigned download_status(const json_t *error)
{
    if (web_is(error, "code", "not_found") || web_is(error, "code", "argument"))
        return 404;
    return web_is(error, "code", "mandate") || web_is(error, "code", "consent") ? 403 : 503;
}

static void download_begin(struct download *l, const json_t *fetched)
{
    json_t *error = json_object_get(fetched, "error");
    const char *path = web_get_text(fetched, "path");

    if (error == NULL)
        l->fd = open(path, OPEN_FLAGS); /* tidy: ok, HOME/inbox is outside the loop's disk */
    if (l->fd < 0) {
        door_reply_refuse(&l->reply, download_status(error),
                          error != NULL ? web_get_text(error, "what")
                                        : "The file is gone; try again");
        download_free(l);
        return;
    }
    l->reply.goes_on = true;
    door_reply_field(
        &l->reply, "Content-Disposition",
        mk_arena_printf(&l->reply.arena, "attachment; filename=\"%s\"", strrchr(path, '/') + 1));
    door_reply_send(&l->reply, 200, DOOR_FILE_TYPE, (struct mk_bytes){0});
    download_send(&l->timer);
}

static void download_fetched(struct door_request *r, const struct door_answer *a)
{
    download_begin(mk_container_of(r, struct download, fetch), a->value);
}

static struct download *download_new(struct mk_env *loop, struct mk_list *downloads,
                                     struct door_reply *io_reply)
{
    struct download *l = mk_alloc(sizeof *l);

    *l = (struct download){.loop = loop,
                           .reply = *io_reply,
                           .fetch = {.done = download_fetched, .public_only = true},
                           .timer.cb = download_send,
                           .fd = -1};
    *io_reply = (struct door_reply){0};
    mk_list_add_tail(downloads, &l->node);
    return l;
}

void door_download_fetched(struct mk_env *loop, struct mk_list *downloads,
                           struct door_reply *io_reply, const json_t *fetched)
{
    download_begin(download_new(loop, downloads, io_reply), fetched);
}

void door_download(struct door *d, struct mk_list *downloads, struct door_reply *io_reply,
                   struct mk_str hash)
{
    struct download *l;
    json_t *arguments;
    struct mk_id id;
    unsigned n = 0;

    mk_list_each(at, downloads)
    {
        n++;
    }
    if (mk_id_unhex(&id, hash) != 0) {
        door_reply_refuse(io_reply, 404, "An artifact is named by 64 hex digits");
    } else if (n >= DOOR_DOWNLOADS_MAX) {
        door_reply_refuse(io_reply, 503, "Too many downloads at a time: wait for one to end");
    } else {
        l = download_new(d->loop, downloads, io_reply);
        arguments = json_pack("{s:s}", "artifact", MK_HEX(&id));
        door_call(d, &l->fetch, door_fetch.name, arguments);
        json_decref(arguments);
    }
}

void door_downloads_end(struct mk_list *downloads, const struct mk_http_asked *a)
{
    mk_list_each_of (struct download, l, downloads, node) {
        if (a == NULL || l->reply.asked == a)
            download_free(l);
    }
}
