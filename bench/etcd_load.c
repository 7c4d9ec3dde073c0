/* etcd_load.c - runs a workload (workload.h) against etcd: Put, Range and Watch over gRPC, without
 * TLS.
 *
 *     etcd_load MODE [HOST:]PORT,... ARGUMENT...
 *
 * One thread holds one HTTP/2 connection to each port, and writes take turns among them. Several
 * clients have a connection each, to the ports in turn. All frames
 * of a turn leave in one system call, so that the client takes little CPU from the servers. */
#include "loopback.h"
#include "workload.h"

#include <mosaik/bytes.h>

#include <nghttp2/nghttp2.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PORTS_MAX 5u
#define GRPC_PREFIX 5u /* a flag for compression, and the length */
#define PROTOBUF_BYTES 2u
#define HEADER(name, value) \
    {(uint8_t *)name, (uint8_t *)value, sizeof name - 1, sizeof value - 1, NGHTTP2_NV_FLAG_NONE}

/* Fields of etcdserverpb's PutRequest, RangeRequest, WatchRequest and WatchCreateRequest. */
enum {
    FIELD_KEY = 1,
    PUT_VALUE = 2,
    RANGE_END = 2,
    RANGE_SERIALIZABLE = 7,
    WATCH_CREATE = 1,
    WATCH_RANGE_END = 2
};

struct call {
    struct mk_buf body;
    size_t sent;
    bool succeeded;
    bool watches;        /* the stream stays open, and each message on it is an answer */
    struct mk_buf heard; /* the start of a watcher's next message */
};

static struct workload workload;
static struct call calls[WORKLOAD_SLOTS];
static nghttp2_session *sessions[WORKLOAD_CLIENTS_MAX];
static struct pollfd sockets[WORKLOAD_CLIENTS_MAX];
static unsigned n_connections, n_clients;
static bool serializable; /* KV_SERIALIZABLE: one node answers a range without asking the others */

static void etcd_put_field(struct mk_buf *out, unsigned field, const void *bytes, size_t n)
{
    uint8_t head[] = {(uint8_t)(field << 3 | PROTOBUF_BYTES), (n & 0x7f) | (n > 0x7f ? 0x80 : 0),
                      (uint8_t)(n >> 7)};

    mk_buf_put(out, head, n > 0x7f ? 3 : 2);
    mk_buf_put(out, bytes, n);
}

static ssize_t etcd_body_cb(nghttp2_session *s, int32_t stream, uint8_t *out, size_t room,
                            uint32_t *flags, nghttp2_data_source *source, void *arg)
{
    struct call *c = source->ptr;
    size_t n = c->body.n - c->sent < room ? c->body.n - c->sent : room;

    (void)s, (void)stream, (void)arg;
    if (n == 0 && c->watches)
        return NGHTTP2_ERR_DEFERRED;
    memcpy(out, c->body.p + c->sent, n);
    c->sent += n;
    if (c->sent == c->body.n && !c->watches)
        *flags |= NGHTTP2_DATA_FLAG_EOF;
    return (ssize_t)n;
}

static struct call *etcd_begin(unsigned slot)
{
    struct call *c = &calls[slot];

    c->body.n = c->sent = 0;
    c->succeeded = false;
    mk_buf_put(&c->body, (uint8_t[GRPC_PREFIX]){0}, GRPC_PREFIX);
    return c;
}

static bool etcd_submit(struct call *c, const char *path)
{
    const nghttp2_nv headers[] = {
        HEADER(":method", "POST"),
        HEADER(":scheme", "http"),
        HEADER(":authority", "localhost"),
        {(uint8_t *)":path", (uint8_t *)path, strlen(":path"), strlen(path), NGHTTP2_NV_FLAG_NONE},
        HEADER("te", "trailers"),
        HEADER("content-type", "application/grpc")};
    const uint64_t turn = n_clients > 1 ? (uint64_t)(c - calls) : workload.sequence;
    nghttp2_data_provider body = {.source.ptr = c, .read_callback = etcd_body_cb};

    c->body.p[3] = (uint8_t)((c->body.n - GRPC_PREFIX) >> 8);
    c->body.p[4] = (uint8_t)(c->body.n - GRPC_PREFIX);
    return nghttp2_submit_request(sessions[turn % n_connections], NULL, headers,
                                  sizeof headers / sizeof *headers, &body, c) > 0;
}

static bool etcd_write(unsigned slot, const char *key, const uint8_t *value, size_t value_bytes)
{
    struct call *c = etcd_begin(slot);

    etcd_put_field(&c->body, FIELD_KEY, key, WORKLOAD_KEY_BYTES);
    etcd_put_field(&c->body, PUT_VALUE, value, value_bytes);
    return etcd_submit(c, "/etcdserverpb.KV/Put");
}

/* A Range is linearizable unless it says otherwise. */
static bool etcd_read(unsigned slot, const char *key)
{
    struct call *c = etcd_begin(slot);

    etcd_put_field(&c->body, FIELD_KEY, key, WORKLOAD_KEY_BYTES);
    return etcd_submit(c, "/etcdserverpb.KV/Range");
}

static bool etcd_range(unsigned slot, const char *prefix)
{
    struct call *c = etcd_begin(slot);
    char end[WORKLOAD_PREFIX_BYTES];

    memcpy(end, prefix, sizeof end);
    end[sizeof end - 1]++;
    etcd_put_field(&c->body, FIELD_KEY, prefix, WORKLOAD_PREFIX_BYTES);
    etcd_put_field(&c->body, RANGE_END, end, sizeof end);
    if (serializable)
        mk_buf_put(&c->body, (uint8_t[]){RANGE_SERIALIZABLE << 3, true}, 2);
    return etcd_submit(c, "/etcdserverpb.KV/Range");
}

/* Slot 0 is the writer's. All keys lie between "k" and "l". */
static bool etcd_watch(unsigned watcher)
{
    struct call *c = etcd_begin(watcher + 1);
    struct mk_buf range = {0};

    c->watches = true;
    etcd_put_field(&range, FIELD_KEY, "k", 1);
    etcd_put_field(&range, WATCH_RANGE_END, "l", 1);
    etcd_put_field(&c->body, WATCH_CREATE, range.p, range.n);
    mk_buf_done(&range);
    return etcd_submit(c, "/etcdserverpb.Watch/Watch");
}

/* With one write at a time, a watcher's message is its confirmation or exactly one change. */
static int etcd_data_cb(nghttp2_session *s, uint8_t flags, int32_t stream, const uint8_t *data,
                        size_t n, void *arg)
{
    struct call *c = nghttp2_session_get_stream_user_data(s, stream);

    (void)flags, (void)arg;
    if (c == NULL || !c->watches)
        return 0;
    mk_buf_put(&c->heard, data, n);
    if (c->heard.n >= GRPC_PREFIX &&
        c->heard.n >= GRPC_PREFIX + c->heard.p[3] * 256u + c->heard.p[4]) {
        c->heard.n = 0;
        workload_answered(&workload, 0, NULL);
    }
    return 0;
}

static int etcd_header_cb(nghttp2_session *s, const nghttp2_frame *frame, const uint8_t *name,
                          size_t name_n, const uint8_t *value, size_t value_n, uint8_t flags,
                          void *arg)
{
    struct call *c = nghttp2_session_get_stream_user_data(s, frame->hd.stream_id);

    (void)name_n, (void)flags, (void)arg;
    if (c != NULL && strcmp((const char *)name, "grpc-status") == 0)
        c->succeeded = value_n == 1 && value[0] == '0';
    return 0;
}

static int etcd_closed_cb(nghttp2_session *s, int32_t stream, uint32_t error, void *arg)
{
    struct call *c = nghttp2_session_get_stream_user_data(s, stream);

    (void)error, (void)arg;
    workload_answered(&workload, (unsigned)(c - calls), c->succeeded ? NULL : "etcd refused");
    return 0;
}

static void etcd_send(nghttp2_session *s, int fd)
{
    static struct mk_buf out;
    const uint8_t *frame;
    ssize_t n;

    for (out.n = 0; (n = nghttp2_session_mem_send(s, &frame)) > 0;)
        mk_buf_put(&out, frame, (size_t)n);
    if (n < 0 || (out.n > 0 && write(fd, out.p, out.n) != (ssize_t)out.n))
        measure_fail("sending to etcd");
}

static void etcd_receive(nghttp2_session *s, int fd)
{
    static uint8_t in[1 << 16];
    ssize_t n = read(fd, in, sizeof in);

    if (n <= 0 || nghttp2_session_mem_recv(s, in, (size_t)n) != n)
        measure_fail("receiving from etcd");
}

static void etcd_turn(unsigned ms)
{
    for (unsigned i = 0; i < n_connections; i++)
        etcd_send(sessions[i], sockets[i].fd);
    if (poll(sockets, n_connections, (int)ms) <= 0)
        return;
    for (unsigned i = 0; i < n_connections; i++)
        if (sockets[i].revents != 0)
            etcd_receive(sessions[i], sockets[i].fd);
}

static void etcd_connect(const char *host, uint16_t port)
{
    nghttp2_session **s = &sessions[n_connections];
    nghttp2_session_callbacks *callbacks;

    sockets[n_connections++] =
        (struct pollfd){.fd = loopback_connect_to(host, port), .events = POLLIN};
    if (nghttp2_session_callbacks_new(&callbacks) != 0)
        measure_fail("nghttp2");
    nghttp2_session_callbacks_set_on_header_callback(callbacks, etcd_header_cb);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, etcd_data_cb);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, etcd_closed_cb);
    if (nghttp2_session_client_new(s, callbacks, NULL) != 0 ||
        nghttp2_submit_settings(*s, NGHTTP2_FLAG_NONE, NULL, 0) != 0 ||
        nghttp2_session_set_local_window_size(*s, NGHTTP2_FLAG_NONE, 0, 1 << 30) != 0)
        measure_fail("nghttp2");
    nghttp2_session_callbacks_del(callbacks);
}

int main(int argc, char **argv)
{
    const char *hosts[PORTS_MAX];
    uint16_t ports[PORTS_MAX];
    unsigned n = 0;

    if (argc < 3) {
        fprintf(stderr, "usage: etcd_load MODE [HOST:]PORT,... ARGUMENT...\n");
        return 2;
    }
    for (char *rest = argv[2]; n == 0 || (rest != NULL && n < PORTS_MAX); n++) {
        char *server = strsep(&rest, ",");

        hosts[n] = strchr(server, ':') != NULL ? strsep(&server, ":") : "127.0.0.1";
        ports[n] = (uint16_t)strtoul(server, NULL, 10);
    }
    n_clients = workload_clients();
    serializable = getenv("KV_SERIALIZABLE") != NULL;
    for (unsigned i = 0; i < (n_clients > 1 ? n_clients : n); i++)
        etcd_connect(hosts[i % n], ports[i % n]);
    workload = (struct workload){.write = etcd_write,
                                 .read = etcd_read,
                                 .range = etcd_range,
                                 .watch = etcd_watch,
                                 .turn = etcd_turn,
                                 .keys = workload_keys()};
    return workload_run(&workload, argv[1], argc - 3, argv + 3);
}
