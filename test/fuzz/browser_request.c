/* browser_request.c - the requests of the WebAssembly client, one on each line, after a `connect`.
 * No member answers. Every event must be JSON, and no request may end twice. */
#include "targets.h"

#include "browser/client.h"
#include "browser/host.h"

#include <mosaik/text.h>

#include <string.h>

#define BROWSER_HANDSHAKE                                                                       \
    "schema_version = 1\nkind = 'organism'\nname = 'a'\ncontent.type = 'foreign'\ncommittee = " \
    "['d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a@127.0.0.1:1']\n"        \
    "# neutral-form: {\"content\":\"\",\"check\":"                                              \
    "\"14dc18d7f82ecf11386c1530563451230e5face3d8b2fe81e7d5250016d48dbd\",\"surfaces\":["       \
    "{\"kind\":\"ordered\",\"name\":\"m\",\"layout\":\"str>u8\"},"                              \
    "{\"kind\":\"set\",\"name\":\"o\",\"layout\":\"u64\"},"                                     \
    "{\"kind\":\"stream\",\"name\":\"s\",\"layout\":\"str\"}],"                                 \
    "\"calls\":[{\"kind\":\"command\",\"name\":\"T\",\"tag\":1,\"arguments\":\"T{n:u64}\"},"    \
    "{\"kind\":\"query\",\"name\":\"Q\",\"tag\":1}]}\n"

static struct {
    uint64_t now_ns;
    size_t requests, ends, refusals, sockets;
} page;

void browser_host_event(const void *json, size_t n)
{
    json_t *event = json_loadb(json, n, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, NULL);
    const char *code = json_string_value(json_object_get(json_object_get(event, "error"), "code"));

    FUZZ_CHECK(json_is_object(event));
    page.ends += code != NULL || json_object_get(event, "result") != NULL;
    page.refusals += code != NULL && strstr("malformed invalid notfound", code) != NULL;
    FUZZ_CHECK(page.ends <= page.requests);
    json_decref(event);
}

void browser_host_open(uint32_t socket, const void *url, size_t n)
{
    FUZZ_CHECK(socket > 0 && n > 2 && memcmp(url, "ws", 2) == 0);
    page.sockets++;
}

void browser_host_send(uint32_t socket, const void *p, size_t n)
{
    FUZZ_CHECK(socket > 0 && p != NULL && n > 0);
}

void browser_host_close(uint32_t socket)
{
    FUZZ_CHECK(socket > 0 && page.sockets > 0);
    page.sockets--;
}

uint64_t browser_host_clock_ns(void)
{
    return page.now_ns;
}

uint64_t browser_host_wall_ms(void)
{
    return 1800000000000 + page.now_ns / MK_MS;
}

void browser_host_entropy(void *out, size_t n)
{
    memset(out, 1, n);
}

static void browser_try(struct browser_client *c, struct mk_bytes request)
{
    page.requests++;
    browser_client_request(c, request);
    page.now_ns += 4 * MK_S;
    browser_client_turn(c);
}

bool fuzz_browser_request(const uint8_t *p, size_t n)
{
    struct mk_str rest = mk_bytes_str(MK_BYTES(p, n));
    struct browser_client c = {0};
    struct mk_buf connect = {0};

    memset(&page, 0, sizeof page);
    browser_client_init(&c);
    mk_json_write(&connect, json_pack("{s:s,s:i,s:s}", "op", "connect", "id", 1, "handshake",
                                      BROWSER_HANDSHAKE));
    browser_try(&c, mk_buf_bytes(&connect));
    FUZZ_CHECK(c.network != NULL && c.components->n_surfaces == 3);
    while (rest.n > 0)
        browser_try(&c, mk_str_bytes(mk_str_cut(&rest, '\n')));
    browser_client_done(&c);
    FUZZ_CHECK(page.sockets == 0 && mk_list_empty(&c.requests));
    mk_buf_done(&connect);
    return page.refusals == 0;
}

void fuzz_make_browser_request(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const requests[] = {
        "'describe'",
        "'call','role':'a','name':'t','arguments':{'n':'7'},'timeout_ms':5",
        "'get','role':'a','surface':'m','key':'k'",
        "'get','role':'a','surface':'o','key':'18446744073709551615'",
        "'range','role':'a','surface':'m','prefix':'k','after':'ka','reverse':true,'limit':3",
        "'watch','role':'a','surface':'m','prefix':'k'",
        "'watch','role':'a','surface':'m','key':'k'",
        "'watch','role':'a','surface':'s','from':'newest'",
        "'call','role':'a','name':'q','certified':true,'proof':true",
        "'call','role':'a','name':'q','one_member':true",
        "'read','role':'a','proof':true",
        "'get','role':'a','surface':'m','key':'k','transaction':1",
        "'range','role':'a','surface':'m','transaction':1",
        "'retry','of':1",
        "'cancel','of':1",
        "'close'",
        ("'connect','tickets':['00'],'stored':{'a':'00'},"
         "'handshake':'schema_version=1\\nkind=\\'organism\\'\\nname=\\'b\\'\\n"
         "content.type=\\'collections\\''"),
    };

    for (unsigned id = 1, n = 1 + (unsigned)fuzz_below(r, 6); id <= n; id++) {
        const size_t choices = MK_COUNT(requests) - (id < n); /* nothing follows `connect` */

        mk_buf_printf(out, "{\"id\":%u,\"op\":", id);
        for (const char *c = requests[fuzz_below(r, choices)]; *c != '\0'; c++)
            mk_buf_put_u8(out, *c == '\'' ? '"' : (uint8_t)*c);
        mk_buf_put_str(out, "}\n");
    }
}
