/* etcd_load.c - runs a workload (workload.h) against etcd: KV.Put over gRPC, without TLS.
 *
 *     etcd_load MODE [HOST:]PORT,... ARGUMENT...
 *
 * One thread holds one HTTP/2 connection to each port, and writes take turns among them. All frames
 * of a turn leave in one system call, so that the client takes little CPU from the servers. */
#include "loopback.h"
#include "workload.h"

#include <mosaik/bytes.h>

#include <nghttp2/nghttp2.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#define CONNECTIONS_MAX 5u
#define GRPC_PREFIX 5u /* a flag for compression, and the length */
#define PROTOBUF_BYTES 2u
#define HEADER(name, value)                                                                        \
    {                                                                                              \
        (uint8_t *)name, (uint8_t *)value, sizeof name - 1, sizeof value - 1, NGHTTP2_NV_FLAG_NONE \
    }

enum { PUT_KEY = 1, PUT_VALUE = 2 }; /* fields of etcdserverpb.PutRequest */

struct call {
    struct mk_buf body;
    size_t sent;
    bool succeeded;
};

static struct workload workload;
static struct call calls[WORKLOAD_SLOTS];
static nghttp2_session *sessions[CONNECTIONS_MAX];
static struct pollfd sockets[CONNECTIONS_MAX];
static unsigned n_connections;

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
    memcpy(out, c->body.p + c->sent, n);
    c->sent += n;
    if (c->sent == c->body.n)
        *flags |= NGHTTP2_DATA_FLAG_EOF;
    return (ssize_t)n;
}

static bool etcd_write(unsigned slot, const char *key, const uint8_t *value, size_t value_bytes)
{
    static const nghttp2_nv headers[] = {
        HEADER(":method", "POST"),         HEADER(":scheme", "http"),
        HEADER(":authority", "localhost"), HEADER(":path", "/etcdserverpb.KV/Put"),
        HEADER("te", "trailers"),          HEADER("content-type", "application/grpc")};
    struct call *c = &calls[slot];
    nghttp2_data_provider body = {.source.ptr = c, .read_callback = etcd_body_cb};

    c->body.n = c->sent = 0;
    c->succeeded = false;
    mk_buf_put(&c->body, (uint8_t[GRPC_PREFIX]){0}, GRPC_PREFIX);
    etcd_put_field(&c->body, PUT_KEY, key, WORKLOAD_KEY_BYTES);
    etcd_put_field(&c->body, PUT_VALUE, value, value_bytes);
    c->body.p[3] = (uint8_t)((c->body.n - GRPC_PREFIX) >> 8);
    c->body.p[4] = (uint8_t)(c->body.n - GRPC_PREFIX);
    return nghttp2_submit_request(sessions[workload.sequence % n_connections], NULL, headers,
                                  sizeof headers / sizeof *headers, &body, c) > 0;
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
    workload_answered(&workload, (unsigned)(c - calls), c->succeeded ? NULL : "etcd refused a put");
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

static void etcd_connect(char *server)
{
    const char *host = strchr(server, ':') != NULL ? strsep(&server, ":") : "127.0.0.1";
    uint16_t port = (uint16_t)strtoul(server, NULL, 10);
    nghttp2_session **s = &sessions[n_connections];
    nghttp2_session_callbacks *callbacks;

    sockets[n_connections++] =
        (struct pollfd){.fd = loopback_connect_to(host, port), .events = POLLIN};
    if (nghttp2_session_callbacks_new(&callbacks) != 0)
        measure_fail("nghttp2");
    nghttp2_session_callbacks_set_on_header_callback(callbacks, etcd_header_cb);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, etcd_closed_cb);
    if (nghttp2_session_client_new(s, callbacks, NULL) != 0 ||
        nghttp2_submit_settings(*s, NGHTTP2_FLAG_NONE, NULL, 0) != 0 ||
        nghttp2_session_set_local_window_size(*s, NGHTTP2_FLAG_NONE, 0, 1 << 30) != 0)
        measure_fail("nghttp2");
    nghttp2_session_callbacks_del(callbacks);
}

int main(int argc, char **argv)
{
    if (argc < 3) {
        fprintf(stderr, "usage: etcd_load MODE [HOST:]PORT,... ARGUMENT...\n");
        return 2;
    }
    for (char *ports = argv[2]; ports != NULL && n_connections < CONNECTIONS_MAX;)
        etcd_connect(strsep(&ports, ","));
    workload = (struct workload){.write = etcd_write, .turn = etcd_turn, .keys = WORKLOAD_KEYS};
    return workload_run(&workload, argv[1], argc - 3, argv + 3);
}
