/* loopback.c - blocking TCP and TLS on 127.0.0.1 for the baselines. */
#include "loopback.h"

#include "measure.h"
#include "workload.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>

static struct sockaddr_in loopback_address(uint16_t port)
{
    return (struct sockaddr_in){
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
}

/* Accepted sockets inherit TCP_NODELAY from the listener. */
static int loopback_socket(void)
{
    int fd = socket(AF_INET, SOCK_STREAM, 0), on = 1;

    if (fd < 0 || setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) != 0)
        measure_fail("socket");
    return fd;
}

int loopback_listen(uint16_t *ret_port)
{
    struct sockaddr_in a = loopback_address(0);
    socklen_t n = sizeof a;
    int fd = loopback_socket();

    if (bind(fd, (struct sockaddr *)&a, n) != 0 || listen(fd, 4) != 0 ||
        getsockname(fd, (struct sockaddr *)&a, &n) != 0)
        measure_fail("listen");
    *ret_port = ntohs(a.sin_port);
    return fd;
}

int loopback_connect(uint16_t port)
{
    return loopback_connect_to("127.0.0.1", port);
}

int loopback_connect_to(const char *host, uint16_t port)
{
    struct sockaddr_in a = loopback_address(port);
    int fd = loopback_socket();

    if (inet_pton(AF_INET, host, &a.sin_addr) != 1 ||
        connect(fd, (struct sockaddr *)&a, sizeof a) != 0)
        measure_fail("connect");
    return fd;
}

void loopback_flush(int fd, struct mk_buf *out)
{
    if (out->n > 0 && send(fd, out->p, out->n, 0) != (ssize_t)out->n)
        measure_fail("send");
    out->n = 0;
}

static void loopback_receive(struct loopback_client *c)
{
    static char bytes[1 << 16];
    const ssize_t n = recv(c->fd, bytes, sizeof bytes, 0);

    if (n <= 0)
        measure_fail("receiving from the server");
    mk_buf_put(&c->in, bytes, (size_t)n);
}

void loopback_turn(struct loopback_client *clients, unsigned n, unsigned ms,
                   size_t (*parse)(unsigned client, struct mk_bytes in))
{
    struct pollfd sockets[WORKLOAD_CLIENTS_MAX];

    for (unsigned i = 0; i < n; i++) {
        loopback_flush(clients[i].fd, &clients[i].out);
        sockets[i] = (struct pollfd){.fd = clients[i].fd, .events = POLLIN};
    }
    if (n == 0 || poll(sockets, n, (int)ms) <= 0)
        return;
    for (unsigned i = 0; i < n; i++) {
        struct mk_buf *in = &clients[i].in;
        size_t used;

        if (sockets[i].revents == 0)
            continue;
        loopback_receive(&clients[i]);
        used = parse(i, mk_buf_bytes(in));
        in->n -= used;
        memmove(in->p, in->p + used, in->n);
    }
}

SSL *loopback_tls(int fd, bool server)
{
    SSL_CTX *context = SSL_CTX_new(TLS_method());
    EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "ED25519");
    X509 *cert = X509_new();
    SSL *s;

    X509_gmtime_adj(X509_getm_notBefore(cert), 0);
    X509_gmtime_adj(X509_getm_notAfter(cert), 86400);
    X509_set_pubkey(cert, key);
    X509_sign(cert, key, NULL);
    SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
    SSL_CTX_set_num_tickets(context, 0);
    if (SSL_CTX_use_certificate(context, cert) != 1 || SSL_CTX_use_PrivateKey(context, key) != 1)
        measure_fail("certificate");
    s = SSL_new(context);
    SSL_set_fd(s, fd);
    if ((server ? SSL_accept(s) : SSL_connect(s)) != 1)
        measure_fail("TLS handshake");
    return s;
}
