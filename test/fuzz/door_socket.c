/* door_socket.c - what a process sends on the socket of a HOME: its lines, and the door's side of
 * its session. Both run on a pair of sockets, and the first byte says how the rest is cut. */
#include "door_bed.h"

#include "gateway/daemon/share.h"

#include <mosaik/loop.h>

#include <sys/socket.h>
#include <unistd.h>

#define GREETED 1u /* a bit of the first byte; the others are the size of a piece */
#define PIECES_MAX 16u

static void socket_drain(int fd, struct mk_buf *out)
{
    uint8_t chunk[4096];
    ssize_t n;

    while ((n = recv(fd, chunk, sizeof chunk, 0)) > 0)
        mk_buf_put(out, chunk, (size_t)n);
}

/* Sends all, and then the end. Returns when the other side has closed, with what that sent. */
static void socket_talk(int fd, struct mk_buf *out, struct mk_bytes all, uint8_t how,
                        const struct mk_list *open)
{
    struct mk_env *loop = fuzz_the_door()->loop;

    for (unsigned pieces = 0; !mk_list_empty(open); pieces++) {
        const size_t size = pieces < PIECES_MAX ? mk_min(all.n, how / 2 + 1u) : all.n;
        const ssize_t sent = size > 0 ? send(fd, all.p, size, MSG_NOSIGNAL) : 0;

        if (sent > 0)
            all = MK_BYTES(all.p + sent, all.n - (size_t)sent);
        if (size == 0)
            shutdown(fd, SHUT_WR);
        mk_loop_turn(loop, 0);
        socket_drain(fd, out);
    }
    close(fd);
}

/* The values of the whole lines, where null stands for one that is no JSON; given. */
static json_t *socket_lines(struct mk_bytes all)
{
    struct mk_str rest = mk_bytes_str(all), line = mk_str_cut(&rest, '\n');
    json_t *values = json_array();

    for (; rest.p != NULL; line = mk_str_cut(&rest, '\n')) {
        json_t *value = door_parse(mk_str_bytes(line));

        json_array_append_new(values, value != NULL ? value : json_null());
    }
    return values;
}

static size_t socket_count(const json_t *lines, const char *key)
{
    size_t n = 0;

    for (size_t i = 0; i < json_array_size(lines); i++)
        n += json_object_get(json_array_get(lines, i), key) != NULL;
    return n;
}

/* --- lines ------------------------------------------------------------------------------------ */

struct listener {
    struct door_channel channel;
    struct mk_list node;
    json_t *heard;
};

static void socket_heard(struct door_channel *c, json_t *message)
{
    json_array_append(mk_container_of(c, struct listener, channel)->heard,
                      message != NULL ? message : json_null());
    door_channel_send(c, "echo", json_incref(message));
}

static void socket_ended(struct door_channel *c)
{
    door_channel_close(c);
    mk_list_del(&mk_container_of(c, struct listener, channel)->node);
}

/* Each whole line is one message however the bytes are cut, and no message becomes two lines. */
bool fuzz_door_channel(const uint8_t *p, size_t n)
{
    struct mk_reader in = {p, n};
    const uint8_t how = mk_read_u8(&in);
    struct listener l = {{socket_heard, socket_ended, .paced = true}, .heard = json_array()};
    json_t *lines = socket_lines(MK_BYTES(in.p, in.n)), *echoes;
    const size_t count = json_array_size(lines);
    struct mk_buf sent = {0};
    struct mk_list open;
    int ends[2];

    FUZZ_CHECK(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends) == 0);
    mk_list_init(&open);
    mk_list_add_tail(&open, &l.node);
    door_channel_open(&l.channel, fuzz_the_door()->loop, ends[0]);
    socket_talk(ends[1], &sent, MK_BYTES(in.p, in.n), how, &open);
    echoes = socket_lines(mk_buf_bytes(&sent));
    FUZZ_CHECK(json_equal(l.heard, lines) && json_array_size(echoes) == count);
    json_decref(echoes);
    json_decref(lines);
    json_decref(l.heard);
    mk_buf_done(&sent);
    return count > 0;
}

/* --- a session -------------------------------------------------------------------------------- */

static void socket_judge(const json_t *asked, const json_t *told, bool greeted)
{
    const size_t refusals = socket_count(told, "refused"), answers = socket_count(told, "answer");

    FUZZ_CHECK(json_array_size(told) ==
               refusals + answers + socket_count(told, "mcp") + socket_count(told, "bye"));
    FUZZ_CHECK(answers <= socket_count(asked, "call"));
    FUZZ_CHECK(socket_count(told, "bye") <= mk_min(socket_count(asked, "end"), 1));
    if (!greeted)
        FUZZ_CHECK(refusals == json_array_size(asked) && refusals == json_array_size(told));
}

/* Before its greeting a client is refused everything, also the end of a program's door. After it,
 * each line that it gets is one message, a call has one answer at most, and it leaves nothing.
 *
 * `hello`, `status` and `listen` are kept from the door, since they use the files and the addresses
 * that they name, or those of a HOME. */
bool fuzz_door_session(const uint8_t *p, size_t n)
{
    struct mk_reader in = {p, n};
    const uint8_t how = mk_read_u8(&in);
    struct door_share share = {fuzz_the_door(), DOOR_OWNER_PROGRAM, .fd = -1};
    json_t *asked = socket_lines(MK_BYTES(in.p, in.n)), *told;
    const bool any = json_array_size(asked) > 0;
    struct mk_buf sent = {0};
    int ends[2];

    if (socket_count(asked, "hello") + socket_count(asked, "status") +
            socket_count(asked, "listen") >
        0) {
        json_decref(asked);
        return false;
    }
    FUZZ_CHECK(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends) == 0);
    mk_list_init(&share.sessions);
    door_session_open(&share, ends[0], getpid());
    mk_list_each_of (struct door_session, s, &share.sessions, node) {
        s->kind = (how & GREETED) != 0 ? "fuzz" : NULL;
        s->timeout_ms = DOOR_TIMEOUT_MS;
    }
    socket_talk(ends[1], &sent, MK_BYTES(in.p, in.n), how, &share.sessions);
    fuzz_door_check_idle();
    told = socket_lines(mk_buf_bytes(&sent));
    socket_judge(asked, told, (how & GREETED) != 0);
    FUZZ_CHECK(share.farewell == NULL);
    json_decref(told);
    json_decref(asked);
    mk_buf_done(&sent);
    return any;
}

void fuzz_make_door_session(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const lines[] = {
        "{'call':{'id':1,'tool':'overview','arguments':{},'word':'w'}}",
        "{'call':{'id':2,'tool':'read','arguments':{'surface':'board:traces','limit':#}}}",
        "{'call':{'id':'a','tool':'tasks','arguments':{},'raw':true}}",
        "{'call':{'id':#,'tool':'post_task','arguments':{'body':'a\\n'},'confirmed':true}}",
        "{'call':{'id':#,'tool':'page_view','arguments':{'after':'1'},'raw':true}}",
        "{'call':{'id':#,'tool':'page_task','arguments':{'task':'t-0123abcd'},'raw':true}}",
        "{'call':{'id':#,'tool':'wait','arguments':{}}}",
        "{'cancel':2}",
        "{'mcp':null}",
        "{'end':{}}",
        "{'stop':{}}",
        "{'yield':{}}\r",
    };

    mk_buf_put_u8(out, (uint8_t)(fuzz_u64(r) | (fuzz_below(r, 2) == 0 ? GREETED : 0)));
    for (uint64_t left = 1 + fuzz_below(r, 5); left > 0; left--) {
        if (fuzz_below(r, 3) == 0) {
            mk_buf_put_str(out, "{\"mcp\":");
            fuzz_put_mcp(r, out);
            mk_buf_put_u8(out, '}');
        } else {
            fuzz_put_json(r, out, lines[fuzz_below(r, MK_COUNT(lines))]);
        }
        mk_buf_put_u8(out, '\n');
    }
}
