/* form.c - the short form of a source, and the rules that its type cannot state. */
#include "sources/form.h"

#include "sources/source.h"
#include "sources/venue.h"

#include <mosaik/url.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define KEY_MAX 96
#define TOKEN_DECIMALS_MAX 36u

void sources_default(struct coa_tree *table, const char *stem, const char *unit, int64_t value)
{
    char key[KEY_MAX];

    snprintf(key, sizeof key, "%s_%s", stem, unit);
    if (coa_tree_at(table, stem) == NULL)
        coa_tree_put(table, key, value);
}

void sources_move_keys(struct coa_tree *table, const char *keys, const char *below)
{
    while (*keys != '\0') {
        size_t n = strcspn(keys, " ");
        char path[KEY_MAX];

        snprintf(path, sizeof path, "%s.%.*s", below, (int)n, keys);
        coa_tree_move(table, strrchr(path, '.') + 1, path);
        keys += n + (keys[n] == ' ');
    }
}

static void form_shorten_pool(struct coa_tree *t)
{
    const struct coa_tree *nodes = coa_tree_at(t, "nodes");

    if (nodes != NULL)
        coa_tree_put(t, "quorum", (int64_t)coa_tree_count(nodes) / 2 + 1);
    coa_tree_spread(t, "decimals", (const char *const[]){"decimals0", "decimals1"}, 2);
    coa_tree_variant(coa_tree_at(t, "protocol"));
    if (coa_tree_at(t, "protocol.uniswap-v3") != NULL)
        sources_move_keys(t, "window_s window", "protocol.uniswap-v3");
    if (coa_tree_at(t, "protocol.curve-dy") != NULL)
        sources_move_keys(t, "i j", "protocol.curve-dy");
    sources_move_keys(t, "nodes quorum", "read.archive");
    sources_move_keys(t, "beacon execution checkpoint finalized", "read.light");
    sources_move_keys(t, "chain_id pool protocol decimals0 decimals1 read", "from.amm");
}

int sources_from_shorten(struct coa_tree *t, struct mk_fault *reterr)
{
    if (coa_tree_at(t, "venue") != NULL) {
        sources_move_keys(t, "venue symbol url pins", "from.cex");
    } else if (coa_tree_at(t, "pool") != NULL) {
        form_shorten_pool(t);
    } else if (coa_tree_at(t, "oracle") != NULL) {
        coa_tree_move(t, "oracle", "stable_id");
        for (size_t i = 0; i < mk_measurements_type.n_fields; i++)
            sources_move_keys(t, mk_measurements_type.fields[i].name, "measurements");
        sources_move_keys(t, "stable_id operator measurements", "from.peer");
    } else if (coa_tree_at(t, "url") != NULL) {
        sources_default(t, "interval", "ms", SOURCES_HTTP_INTERVAL_MIN_MS);
        sources_move_keys(t, "url pins pointer time_pointer interval_ms interval credential",
                          "from.http");
    } else {
        sources_move_keys(t, "command file", "from");
    }
    if (coa_tree_at(t, "from") == NULL)
        return coa_tree_fail(t, reterr,
                             "a source needs one of venue, pool, oracle, url, command, file");
    return 0;
}

int sources_settings_shorten(struct coa_tree *table, struct mk_fault *reterr)
{
    (void)reterr;
    coa_tree_entries(table, "resolve");
    coa_tree_entries(table, "client_cert");
    coa_tree_entries(table, "headers");
    coa_tree_entries(table, "headers.*.value");
    return 0;
}

/* --- rules --- */

static bool form_is_loopback(struct mk_str host)
{
    for (size_t i = 0; i < host.n; i++)
        if (!isdigit((unsigned char)host.p[i]) && host.p[i] != '.')
            return mk_str_is(host, "[::1]");
    return host.n > 4 && memcmp(host.p, "127.", 4) == 0;
}

static const char *form_endpoint_rule(const struct sources_endpoint *e)
{
    struct sources_url url = sources_url_split(e->url);

    if (url.host.n == 0 ||
        !(url.tls || mk_str_is(url.scheme, "http") || mk_str_is(url.scheme, "ws")))
        return "a url begins with https:// or wss:// and a host";
    if (memchr(url.host.p, '@', url.host.n) != NULL || memchr(url.port.p, '@', url.port.n) != NULL)
        return "a url is public and holds no password; use `credential`";
    if (mk_url_refusal(e->url) != NULL)
        return mk_url_refusal(e->url);
    if (url.tls)
        return e->pins.n > 0 ? NULL
                             : "this url needs `pins`, the SHA-256 of a public key in the server's "
                               "certificate chain";
    if (!form_is_loopback(url.host) || e->pins.n > 0)
        return "a url without TLS must name a loopback address such as 127.0.0.1, and has no pins";
    return NULL;
}

static const char *form_endpoints_rule(const struct sources_endpoints *list)
{
    const char *rule = NULL;

    for (size_t i = 0; i < list->n && rule == NULL; i++) {
        rule = form_endpoint_rule(&list->v[i]);
        for (size_t k = 0; k < i; k++)
            if (mk_str_eq(list->v[k].url, list->v[i].url))
                return "a node's url is listed twice";
    }
    return rule;
}

static const char *form_pool_rule(const struct sources_amm *p)
{
    const struct sources_archive *archive = &p->read.u.archive;
    const char *rule;

    if (p->decimals0 > TOKEN_DECIMALS_MAX || p->decimals1 > TOKEN_DECIMALS_MAX)
        return "a token has at most 36 decimals";
    if (p->read.tag == sources_read_Archive) {
        if (archive->quorum == 0 || archive->quorum > archive->nodes.n)
            return "quorum must be between 1 and the number of nodes";
        return form_endpoints_rule(&archive->nodes);
    }
    if (p->protocol.tag != sources_protocol_UniswapV2 &&
        p->protocol.tag != sources_protocol_UniswapV3)
        return "the light client cannot read Curve pools; use `nodes`";
    rule = form_endpoints_rule(&p->read.u.light.beacon);
    return rule != NULL ? rule : form_endpoints_rule(&p->read.u.light.execution);
}

static const char *form_cex_rule(const struct sources_cex *c)
{
    for (size_t i = 0; c->venue.tag == sources_venue_Binance && i < c->symbol.n; i++) {
        unsigned char letter = (unsigned char)c->symbol.p[i];

        if (letter < 0x80 && !isupper(letter) && !isdigit(letter) && letter != '_')
            return "a Binance symbol has no small letters or separators, like ETHUSDC";
    }
    return form_endpoint_rule(&c->endpoint);
}

static bool form_is_pointer(struct mk_str text)
{
    return text.n == 0 || text.p[0] == '/';
}

const char *sources_from_rule(const struct sources_from *from)
{
    const struct sources_http *http = &from->u.http;

    switch ((enum sources_from_tag)from->tag) {
    case sources_from_Cex:
        return form_cex_rule(&from->u.cex);
    case sources_from_Amm:
        return form_pool_rule(&from->u.amm);
    case sources_from_Http:
        if (http->interval_ms < SOURCES_HTTP_INTERVAL_MIN_MS)
            return "the interval of a url is at least 1 s";
        if (!form_is_pointer(http->pointer) ||
            (http->time_pointer.some && !form_is_pointer(http->time_pointer.v)))
            return "a JSON pointer begins with a slash, like \"/data/price\"";
        return form_endpoint_rule(&http->endpoint);
    case sources_from_Command:
        return from->u.command.command.n > 0 ? NULL : "the command is empty";
    case sources_from_File:
        return from->u.file.path.n > 0 ? NULL : "the file's path is empty";
    case sources_from_Peer:
        break;
    }
    return NULL;
}

void sources_from_describe(struct mk_buf *out, const struct sources_from *from)
{
    switch ((enum sources_from_tag)from->tag) {
    case sources_from_Cex:
        mk_buf_printf(out, "%s %.*s", sources_venue_name(from->u.cex.venue.tag),
                      (int)from->u.cex.symbol.n, from->u.cex.symbol.p);
        break;
    case sources_from_Amm:
        mk_buf_printf(out, "pool 0x%s on chain %" PRIu64, MK_HEX(&from->u.amm.pool),
                      from->u.amm.chain_id);
        break;
    case sources_from_Peer:
        mk_buf_printf(out, "oracle %s", MK_HEX(&from->u.peer.stable_id));
        break;
    case sources_from_Http:
        mk_buf_put_str(out, "url at ");
        mk_print_json_str(out, sources_url_split(from->u.http.endpoint.url).host);
        break;
    case sources_from_Command:
        mk_buf_put_str(out, "command ");
        mk_print_json_str(out, from->u.command.command);
        break;
    case sources_from_File:
        mk_buf_put_str(out, "file ");
        mk_print_json_str(out, from->u.file.path);
        break;
    }
}
