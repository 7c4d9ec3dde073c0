/* node_address.c - see node_address.h. */
#include "node_address.h"
#include "host_names.h"
#include "target.h"

#include <internal/asker.h>
#include <internal/cleanup.h>
#include <internal/reach.h>
#include <mosaik/node.h>
#include <mosaik/text.h>

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define CONFIG "node.toml"

/* --- a node file ----------------------------------------------------------------------------- */

const char *node_config_at(struct mk_arena *arena, const char *word)
{
    const char *path = mk_arena_printf(arena, "%s/" CONFIG, word);

    if (path_exists(path))
        return path;
    return path_exists(word) ? mk_arena_str(arena, mk_str_of(word)).p : NULL;
}

int node_load(struct mk_arena *arena, const char *config, struct coa_node_file *ret,
              struct mk_key *ret_key, struct mk_fault *fault)
{
    int rv = load_node(ret, config, fault);

    return rv != 0 ? rv : load_key(ret_key, mk_files_beside(arena, config, ret->key), fault);
}

void node_ask_as_owner(struct mk_network *net, const char *path)
{
    MK_AUTO_ARENA(arena);
    MK_AUTO(coa_node_file_done) struct coa_node_file f = {0};
    MK_AUTO(mk_key_done) struct mk_key key = {0};
    const char *config = node_config_at(&arena, path);
    struct mk_fault ignored;
    int rv = MK_ENOTFOUND;

    if (target_kind_of(path) == TARGET_UP)
        rv = load_key(&key, mk_files_join(&arena, path, MK_STR("operator.key")), &ignored);
    else if (config != NULL)
        rv = node_load(&arena, config, &f, &key, &ignored);
    if (rv == 0)
        mk_network_ask_as(net, &key);
}

int node_ask_with_key(struct mk_network *net, const char *file)
{
    MK_AUTO(mk_key_done) struct mk_key key = {0};
    struct mk_fault why = {{0}};

    if (file == NULL)
        return 0;
    if (load_key(&key, file, &why) != 0)
        return complain_from(STATUS_USAGE, &why, "%s", why.text);
    mk_network_ask_as(net, &key);
    return 0;
}

const char *node_local_address(struct mk_arena *arena, const char *listen)
{
    struct mk_str port = mk_str_of(listen);

    if (mk_str_skip(&port, "0.0.0.0:"))
        return mk_arena_printf(arena, "127.0.0.1:%s", port.p);
    return mk_str_skip(&port, "[::]:") ? mk_arena_printf(arena, "[::1]:%s", port.p) : listen;
}

static int address_of_file(struct mk_arena *arena, const char *config, struct mk_str *ret,
                           struct mk_fault *fault)
{
    struct coa_node_file f = {0};
    struct mk_key key;
    int rv = node_load(arena, config, &f, &key, fault);

    if (rv == 0) {
        *ret = mk_str_of(mk_arena_printf(arena, "%s@%s", MK_HEX(&key.peer),
                                         f.advertise.p == NULL ? f.listen.p
                                         : mk_str_is(f.advertise, MK_ADDRESS_RELAYED)
                                             ? node_local_address(arena, f.listen.p)
                                             : f.advertise.p));
        mk_key_done(&key);
    }
    coa_node_file_done(&f);
    return rv;
}

/* --- a peer's beginning ---------------------------------------------------------------------- */

static bool address_is_hex(const char *s)
{
    return s[strspn(s, "0123456789abcdef")] == '\0';
}

/** How many members begin so; *ret: the last of them. */
static unsigned address_count_matches(struct agent *a, const char *word, struct mk_str *ret)
{
    struct mk_status_answer *v;
    size_t n = agent_members(a, &v), len = strlen(word);
    unsigned found = 0;

    for (size_t i = 0; i < n; i++) {
        if (len > 64 || v[i].address.n < len || memcmp(v[i].address.p, word, len) != 0)
            continue;
        *ret = v[i].address;
        found++;
    }
    return found;
}

int node_address(struct agent *a, const char *file, const char *word, struct mk_arena *arena,
                 struct mk_str *ret)
{
    struct coa_contact contact;
    struct mk_fault fault = {{0}};
    const char *config;
    unsigned n = 0;
    int rv;

    if (strchr(word, '@') != NULL) {
        if (coa_contact_parse(&contact, mk_str_of(word), &fault) != 0)
            return complain_from(STATUS_USAGE, &fault, "--node: %s: %s", word, fault.text);
        *ret = mk_arena_str(arena, contact.address);
        return 0;
    }
    config = node_config_at(arena, word);
    if (config == NULL && a != NULL)
        config = node_config_at(arena, mk_files_beside(arena, target_file(file), mk_str_of(word)));
    if (config != NULL) {
        rv = address_of_file(arena, config, ret, &fault);
        return complain_of(rv, &fault);
    }
    if (host_named(word) != NULL) {
        *ret = mk_arena_str(arena, host_named(word)->address);
        return 0;
    }
    if (a != NULL && strlen(word) >= PEER_PREFIX_MIN && address_is_hex(word))
        n = address_count_matches(a, word, ret);
    if (n == 1)
        return 0;
    if (n > 1)
        return complain(STATUS_USAGE, "--node: %s: %u members match; give more digits", word, n);
    return complain(
        STATUS_USAGE,
        "--node: %s: no such node; expected <64 hex digits>@host:port, a node file or "
        "a folder with a " CONFIG "%s",
        word,
        a != NULL ? ", a host's name, a member's folder beside the coalition file, or the first 8 "
                    "digits or more of a member's peer id"
                  : " (with a coalition file also a member's folder beside it, or the "
                    "beginning of its peer id)");
}
