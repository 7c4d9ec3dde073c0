/* cmd_page.c - `coalition page`: a link that signs in to a node's page. It is made from the node's
 * key, so the node need not run and never has to print a secret. */
#include "host.h"
#include "node_address.h"
#include "target.h"

#include <mosaik/url.h>
#include <mosaik/page.h>
#include <mosaik/text.h>

#include <stdio.h>
#include <string.h>
#include <time.h>

#define HOURS_DEFAULT 12u
#define HOURS_MAX (366u * 24)

/** Where a browser on this machine finds a node with that `http`; NULL: the file does not say. */
static const char *page_url(struct mk_arena *arena, const char *http)
{
    const char *colon = http != NULL ? strrchr(http, ':') : NULL;
    const char *port = colon != NULL ? colon + 1 : http;
    struct mk_str host = {http, colon != NULL ? (size_t)(colon - http) : 0};

    if (port == NULL || strcmp(port, "0") == 0)
        return NULL;
    if (host.n == 0 || mk_str_is(host, "0.0.0.0"))
        host = MK_STR("127.0.0.1");
    else if (mk_str_is(host, "[::]"))
        host = MK_STR("[::1]");
    return mk_arena_printf(arena, "http://%.*s:%s", (int)host.n, host.p, port);
}

static void page_print(struct mk_arena *arena, const struct mk_key *key, const char *url,
                       uint64_t hours, bool json)
{
    uint64_t expires_s = (uint64_t)time(NULL) + hours * 3600;
    char token[MK_PAGE_TOKEN_TEXT];
    const char *link = NULL;

    mk_page_token(key, expires_s, token);
    if (url != NULL && url[0] != '\0')
        link = mk_arena_printf(arena, "%s%s#token=%s", url, url[strlen(url) - 1] == '/' ? "" : "/",
                               token);
    if (json)
        print_json(json_pack("{s:s, s:s?, s:I}", "token", token, "link", link, "expires_ms",
                             (json_int_t)expires_s * 1000));
    else
        puts(link != NULL ? link : token);
}

/* Scripts rely on the bare token, and `host start --http` may serve a page all the same. */
static void page_explain_token(const char *node, const char *config)
{
    complain(
        STATUS_DONE,
        "%s serves no page, so this is only a token; add `http = \"127.0.0.1:8080\"` at the top of "
        "%s and restart the node, or give its address with --url%s",
        node, config,
        target_kind_of(node) == TARGET_SOCIETY
            ? ". To see the society's tasks, run `coalition agent page` with an agent directory"
            : "");
}

int cmd_page(int argc, char **argv)
{
    uint64_t hours = HOURS_DEFAULT;
    const char *url = NULL, *node, *config;
    const struct cli_option options[] = {
        {"hours", 0, "N", "How many hours the token is valid (default: 12)", .number = &hours,
         .min = 1, .max = HOURS_MAX, .unit_ms = HOUR_MS},
        {"url", 'u', "URL", "Where your browser reaches the node (default: the file's `http`)",
         .text = &url},
        {0},
    };
    const struct syntax syntax = {
        .usage = "[NODE]",
        .options = options,
        .json = JSON_ONE,
        .most = 1,
    };
    struct coa_node_file file = {0};
    struct mk_fault fault = {{0}};
    struct mk_arena arena = {0};
    struct mk_key key;
    struct words w;
    int rv;

    parse_command(&w, &syntax, argc, argv);
    node = w.n > 0 ? w.v[0] : HOST_DIR;
    config = node_config_at(&arena, node);
    if (url != NULL && mk_url_refusal(mk_str_of(url)) != NULL)
        rv = mk_fault(&fault, MK_EINVALID, "--url: %s", mk_url_refusal(mk_str_of(url)));
    else if (config == NULL)
        rv = mk_fault(&fault, MK_EINVALID,
                      "%s: there is no node file that you can read; name one, or use sudo", node);
    else
        rv = node_load(&arena, config, &file, &key, &fault);
    if (rv == 0) {
        if (url == NULL && file.http.p == NULL && !w.json)
            page_explain_token(node, config);
        page_print(&arena, &key, url != NULL ? url : page_url(&arena, file.http.p), hours, w.json);
        mk_key_done(&key);
    }
    coa_node_file_done(&file);
    mk_arena_done(&arena);
    return complain_of(rv, &fault);
}
