/* host_address.c - `coalition host address NODE [URL]`: the wss:// address among those that a node
 * file advertises. A host has one, since a handshake lists no more. The command also changes the
 * node's relays (host_relays.h). */
#include "host.h"
#include "host/exposure.h"
#include "host_relays.h"
#include "target.h"

#include "toml_out.h"

#include <internal/reach.h>
#include <internal/toml.h>
#include <mosaik/reach.h>

#include <stdio.h>
#include <string.h>

#define ADDRESS_EXAMPLE "wss://host.example/path"

struct address_list {
    const char *v[MK_ADVERTISE_MAX];
    size_t n;
};

static bool address_is_url(const char *address)
{
    return mk_address_is_url(mk_str_of(address));
}

/** The index of the first wss:// address from `from` on, or all->n. */
static size_t address_find_url(const struct address_list *all, size_t from)
{
    while (from < all->n && !address_is_url(all->v[from]))
        from++;
    return mk_min(from, all->n);
}

/** What a node file advertises, which by default is `listen`; none if the text is invalid. */
static struct address_list address_read(struct mk_bytes text, struct mk_arena *a)
{
    struct address_list all = {.n = 0};
    struct mk_fault why = {{0}};
    struct coa_node_file f;

    if (coa_node_file_parse(&f, HOST_CONFIG, text, &why) != 0)
        return all;
    for (; all.n < f.n_addresses; all.n++)
        all.v[all.n] = mk_arena_str(a, f.addresses[all.n]).p;
    if (all.n == 0 && f.listen.p != NULL)
        all.v[all.n++] = mk_arena_str(a, f.listen).p;
    coa_node_file_done(&f);
    return all;
}

static const char *address_quoted(const char *address, struct mk_arena *a)
{
    struct mk_buf text = {0};

    coa_toml_put(&text, "\"%s\"", address);
    return mk_arena_keep(a, &text).p;
}

static size_t address_count_hashes(const struct mk_buf *text)
{
    size_t n = 0;

    for (size_t i = 0; i < text->n; i++)
        n += text->p[i] == '#';
    return n;
}

/** Writes `advertise` on one line, unless that would lose a comment within the list. */
static int address_tidy(struct mk_buf *io, const struct address_list *all, bool *ret_done)
{
    struct mk_buf value = {0}, text = {0};
    int status;

    for (size_t i = 0; i < all->n; i++)
        coa_toml_put(&value, "%s\"%s\"", i > 0 ? ", " : all->n > 1 ? "[" : "", all->v[i]);
    mk_buf_put_str(&value, all->n > 1 ? "]" : "");
    mk_buf_put(&text, io->p, io->n);
    status = host_set_key(&text, "advertise", mk_buf_text(&value));
    *ret_done = status == 0 && address_count_hashes(&text) == address_count_hashes(io);
    if (*ret_done) {
        mk_buf_clear(io);
        mk_buf_put(io, text.p, text.n);
    }
    mk_buf_done(&value);
    mk_buf_done(&text);
    return status;
}

/** Changes a list item by item, which leaves the comments between them. */
static int address_edit_items(struct mk_buf *io, const struct address_list *old, const char *url,
                              struct mk_arena *a)
{
    const size_t first = address_find_url(old, 0), at = mk_min(first, old->n - 1);
    const char *key = mk_arena_printf(a, "advertise.%zu", at);
    struct mk_fault why = {{0}};
    int rv = 0;

    for (size_t i = old->n; rv == 0 && i-- > first + (url != NULL);) {
        if (address_is_url(old->v[i]))
            rv = coa_text_remove_row(io, "advertise", i, &why);
    }
    if (rv != 0 || url == NULL)
        return complain_of(rv, &why);
    return host_set_key(io, key,
                        at == first ? address_quoted(url, a)
                                    : mk_arena_printf(a, "%s, %s", address_quoted(old->v[at], a),
                                                      address_quoted(url, a)));
}

/** Makes url the only wss:// address in the text of a node file; NULL: it is to have none. */
static int address_put(struct mk_buf *io, const char *url, struct mk_arena *a)
{
    const struct address_list old = address_read(mk_buf_bytes(io), a);
    const size_t first = address_find_url(&old, 0);
    struct address_list all = {.n = 0};
    bool done;
    int status;

    if (old.n == 0)
        return complain(STATUS_CHECK, "the node accepts no links; set `listen` in its node file");
    for (size_t i = 0; i < old.n; i++) {
        if (!address_is_url(old.v[i]))
            all.v[all.n++] = old.v[i];
        else if (i == first && url != NULL)
            all.v[all.n++] = url;
    }
    if (all.n == 0)
        return complain(STATUS_CHECK,
                        "nobody could reach the node without %s, since it has no plain address; "
                        "to replace it, give the new address without --remove",
                        old.v[0]);
    if (url != NULL && first == old.n && all.n == MK_ADVERTISE_MAX)
        return complain(STATUS_CHECK,
                        "a node advertises at most %u addresses; remove one from `advertise` in "
                        "its node file",
                        MK_ADVERTISE_MAX);
    if (url != NULL && first == old.n)
        all.v[all.n++] = url;
    status = address_tidy(io, &all, &done);
    return status != 0 || done ? status : address_edit_items(io, &old, url, a);
}

int host_keep_url(struct mk_buf *io, const char *config, struct mk_arena *a)
{
    struct mk_bytes text = {0};
    struct address_list old = {.n = 0};
    size_t at;

    if (load_kept(a, config, &text, NULL) == 0)
        old = address_read(text, a);
    /* The first address is the host's contact, which the public files decide. */
    at = address_find_url(&old, 1);
    return at < old.n ? address_put(io, old.v[at], a) : 0;
}

static void address_check(const char *url)
{
    struct mk_str rest = mk_str_of(url);
    const char *refusal = "it must begin with wss://";

    if (mk_str_skip(&rest, "https://"))
        wrong_usage("\"%s\" is not a WebSocket address; write wss://%s. To allow the pages of a "
                    "site, use `coalition host origins`",
                    url, rest.p);
    if (mk_str_skip(&rest, "ws://") || mk_str_skip(&rest, "http://"))
        wrong_usage("an https page cannot dial \"%s\", and other pages need no such address; put "
                    "an HTTPS reverse proxy before the node, and give its address, as in %s",
                    url, ADDRESS_EXAMPLE);
    if (address_is_url(url))
        refusal = mk_address_url_refusal(rest);
    if (refusal != NULL)
        wrong_usage("\"%s\" is not a valid address: %s; write it as " ADDRESS_EXAMPLE, url,
                    refusal);
}

static int address_check_listed(const struct address_list *all, const char *url)
{
    for (size_t i = 0; i < all->n; i++) {
        if (url != NULL ? strcmp(all->v[i], url) == 0 : address_is_url(all->v[i]))
            return 0;
    }
    return complain(STATUS_CHECK,
                    "the node does not advertise %s; `coalition host address NODE` shows its "
                    "addresses",
                    url != NULL ? url : "a wss:// address");
}

static void address_print(const struct address_list *all, struct coa_contacts relays, bool json)
{
    const size_t url = address_find_url(all, 0);
    json_t *rows = json_array(), *via = relays.n > 0 ? json_array() : NULL;

    for (size_t i = 0; i < all->n; i++) {
        json_array_append_new(rows, json_string(all->v[i]));
        if (!json)
            printf("%s\n", all->v[i]);
    }
    for (size_t i = 0; i < relays.n; i++) {
        json_array_append_new(via, json_text(relays.v[i].address));
        if (!json) /* scripts read the output as a list of addresses */
            complain(STATUS_DONE, "via %s", relays.v[i].address.p);
    }
    if (json)
        print_json(json_pack("{s:O, s:s?, s:O*}", "addresses", rows, "wss",
                             url < all->n ? all->v[url] : NULL, "via", via));
    json_decref(via);
    json_decref(rows);
}

struct address_wish {
    const char *url;
    bool removes;
    struct relay_words adds, drops;
};

static int address_change(struct mk_buf *io, const char *config, const struct address_wish *w,
                          struct mk_arena *a)
{
    const struct mk_bytes before = mk_arena_bytes(a, mk_buf_bytes(io));
    const struct address_list old = address_read(before, a);
    int status = w->removes ? address_check_listed(&old, w->url) : 0;
    struct mk_fault why;

    if (w->url != NULL && !w->removes)
        status = complain_of(exposure_check(program_io(), config, &why), &why);
    if (status == 0 && (w->url != NULL || w->removes))
        status = address_put(io, w->removes ? NULL : w->url, a);
    if (status == 0 && w->adds.n + w->drops.n > 0)
        status = host_relays_change(io, config, &w->adds, &w->drops, a);
    if (status != 0 || mk_bytes_eq(before, mk_buf_bytes(io)))
        return status;
    status = host_replace_file(config, mk_buf_bytes(io));
    if (status == 0)
        complain(STATUS_DONE,
                 "Once the node has restarted, write the handshake again with `coalition handshake "
                 "NODE -o DIR` on any host, and publish it. Its fingerprints stay the same.");
    return status;
}

int cmd_host_address(int argc, char **argv)
{
    struct address_wish wish = {0};
    const struct cli_option options[] = {
        {"remove", 0, NULL, "Remove the wss:// address", .given = &wish.removes},
        HOST_OPTION_VIA(&wish.adds, "Add this relay"),
        {"drop-via", 0, "RELAY", "Remove this relay, named by its contact or peer id",
         .text = wish.drops.v, .count = &wish.drops.n, .max = COA_RELAYS_MAX, .yields = true},
        {0},
    };
    const struct syntax syntax = {
        .usage = "NODE [URL]", .options = options, .json = JSON_ONE, .least = 1, .most = 2};
    struct mk_fault why = {{0}};
    struct coa_node_file file;
    struct address_list all;
    struct mk_arena a = {0};
    struct mk_buf text = {0};
    const char *config;
    struct words w;
    int status;

    parse_command(&w, &syntax, argc, argv);
    wish.url = w.n > 1 ? w.v[1] : NULL;
    if (wish.url != NULL)
        address_check(wish.url);
    config = file_in_folder(w.v[0], HOST_CONFIG);
    if (target_kind_of(config) != TARGET_FILE)
        return target_refuse(w.v[0], "a node file");
    if (load_node(&file, config, &why) != 0)
        return complain_from(STATUS_USAGE, &why, "%s", why.text);
    coa_node_file_done(&file);
    status = complain_of(read_file(config, &text, &why), &why);
    if (status == 0)
        status = address_change(&text, config, &wish, &a);
    all = address_read(mk_buf_bytes(&text), &a);
    if (status == 0)
        address_print(&all, host_relays_in_use(config, &a), w.json);
    if (status == 0 && !w.json && !wish.removes && wish.adds.n + wish.drops.n == 0 &&
        address_find_url(&all, 0) == all.n)
        complain(STATUS_DONE, "the node has no wss:// address, so https pages cannot reach it");
    mk_buf_done(&text);
    mk_arena_done(&a);
    return status;
}
