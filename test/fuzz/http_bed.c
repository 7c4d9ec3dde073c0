/* http_bed.c - see http_bed.h. */
#include "http_bed.h"

#include <string.h>
#include <strings.h>

static void client_received(struct mk_sock *s, const uint8_t *p, size_t n)
{
    mk_buf_put(&((struct fuzz_client *)s->owner)->answers, p, n);
}

static void client_writable(struct mk_sock *s)
{
    (void)s;
}

static void client_ended(struct mk_sock *s, int status)
{
    (void)s;
    (void)status;
}

static void client_connected(struct mk_connect *connect, struct mk_sock *s, int status)
{
    static const struct mk_sock_cbs cbs = {client_received, client_writable, client_ended};
    struct fuzz_client *c = mk_container_of(connect, struct fuzz_client, connect);

    FUZZ_CHECK(status == 0);
    s->cbs = &cbs;
    s->owner = c;
    c->sock = s;
}

void fuzz_client_send(struct fuzz_client *c, struct world *w, const char *address,
                      struct mk_bytes requests)
{
    c->connect = (struct mk_connect){client_connected};
    c->sock = NULL;
    c->requests = requests;
    world_hash_bytes(w, false);
    FUZZ_CHECK(mk_connect(world_node(w, 1), &c->connect, address) == 0);
    world_run(w, FUZZ_ROUND_MS);
    FUZZ_CHECK(c->sock != NULL);
    if (requests.n > 0)
        (void)mk_sock_write(c->sock, requests.p, requests.n);
}

/* The answers come in the order of the requests; the last may be a stream that goes on. */
unsigned fuzz_client_finish(struct fuzz_client *c, size_t body_max)
{
    struct mk_bytes requests = c->requests, answers = mk_buf_bytes(&c->answers);
    unsigned judged = 0;

    for (bool whole = true; whole && requests.n > 0 && answers.n > 0;) {
        struct mk_http_parser *request = mk_http_parser_new(MK_HTTP_REQUEST, body_max);
        struct mk_http_parser *answer;

        whole = mk_http_parse(request, &requests, NULL) == 0 && request->complete;
        answer = mk_http_parser_new(
            mk_str_is(request->message.method, "HEAD") ? MK_HTTP_ANSWER_TO_HEAD : MK_HTTP_ANSWER,
            SIZE_MAX);
        if (whole)
            FUZZ_CHECK(mk_http_parse(answer, &answers, NULL) == 0);
        if (answer->has_head) {
            c->judge(c, &request->message, &answer->message);
            judged++;
        }
        whole = answer->complete;
        mk_http_parser_free(answer);
        mk_http_parser_free(request);
    }
    mk_sock_close(c->sock);
    mk_buf_done(&c->answers);
    return judged;
}

bool fuzz_host_is_local(struct mk_str host, struct mk_arena *a)
{
    const char *text = mk_arena_str(a, host).p;
    size_t n = 0;

    if (strncasecmp(text, "localhost", strlen("localhost")) == 0)
        n = strlen("localhost");
    else if (mk_str_starts(host, "[::1]"))
        n = strlen("[::1]");
    else if (mk_str_starts(host, "127."))
        n = strspn(text, "0123456789.");
    if (n > 0 && text[n] == ':')
        n += 1 + strspn(text + n + 1, "0123456789");
    return n > 0 && n == host.n;
}
