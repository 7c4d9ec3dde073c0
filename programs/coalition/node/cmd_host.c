/* cmd_host.c - `coalition host init`, `coalition host configure`: a machine's key and node file.
 *
 * Under sudo both become the owner of the node's folder first. So what they write belongs to the
 * unit's user, and a file that this user cannot read is reported now, not when the unit starts. */
#include "host.h"
#include "target.h"

#include <mosaik/text.h>

#include <errno.h>
#include <grp.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define HTTP_PORT "9464"

struct input {
    struct host_plan plan;
    struct words words;
    bool found, force;
    const char *config, *key; /* paths */
    struct mk_arena arena;
};

static int host_become_owner(const char *dir)
{
    struct stat st;

    if (stat(dir, &st) != 0)
        return complain(STATUS_USAGE, "%s: %s; %s", dir, strerror(errno),
                        strcmp(dir, HOST_DIR) == 0
                            ? "install the service, or name a folder with --dir"
                            : "create the folder that --dir names");
    if (geteuid() == 0 && st.st_uid != 0 &&
        (setgroups(0, NULL) != 0 || setgid(st.st_gid) != 0 || setuid(st.st_uid) != 0))
        return complain(STATUS_CHECK, "%s: cannot become its owner: %s", dir, strerror(errno));
    if (access(dir, W_OK | X_OK) != 0)
        return complain(STATUS_USAGE, "%s: %s; run this with sudo", dir, strerror(errno));
    return 0;
}

/* Links stay unresolved: those of a Kubernetes volume point into a folder that each update renames.
 */
static const char *host_absolute(struct input *in, const char *path)
{
    char here[PATH_MAX];

    if (path[0] == '/')
        return path;
    if (getcwd(here, sizeof here) == NULL)
        wrong_usage("%s: the current folder is gone; give an absolute path", path);
    return mk_arena_printf(&in->arena, "%s/%s", here, path);
}

static int host_load_peer(const struct input *in, bool create, struct mk_peer *ret)
{
    bool absent = access(in->key, F_OK) != 0 && errno == ENOENT;
    struct mk_fault fault = {{0}};
    struct mk_key key;
    int rv;

    if (absent && !create)
        return complain(STATUS_USAGE, "%s: there is no key; run `coalition host init` first",
                        in->key);
    rv = absent ? make_key(&key, in->key, &fault) : load_key(&key, in->key, &fault);
    if (rv != 0)
        return complain_of(rv, &fault);
    *ret = key.peer;
    mk_key_done(&key);
    return 0;
}

static int host_init(struct input *in, const struct mk_peer *peer)
{
    const char *address = in->words.v[1], *colon = strrchr(address, ':');
    bool has_port = colon != NULL && strchr(colon, ']') == NULL;
    char hex[MK_ID_HEX];
    const char *text = mk_arena_printf(&in->arena, "%s@%s%s", mk_peer_hex(peer, hex), address,
                                       has_port ? "" : ":" HOST_PEER_PORT);
    struct mk_fault fault = {{0}};
    struct coa_contact contact;

    if (coa_contact_parse(&contact, mk_str_of(text), &fault) != 0)
        return complain(STATUS_USAGE, "%s: %s", address, fault.text);
    if (in->words.json)
        print_json(json_pack("{s:s, s:s}", "peer", hex, "contact", text));
    else
        puts(text);
    return STATUS_DONE;
}

static int host_write_config(const struct input *in, struct mk_bytes text)
{
    struct mk_buf old = {0};
    bool differs =
        read_file(in->config, &old, NULL) != MK_ENOTFOUND && !mk_bytes_eq(mk_buf_bytes(&old), text);

    mk_buf_done(&old);
    if (differs && !in->force)
        return complain(STATUS_CHECK, "%s exists and differs; --force replaces it", in->config);
    return save_file(in->config, text, 0644);
}

static int host_make_folder(const char *path)
{
    if (mkdir_durably(path, 0700) != 0 && errno != EEXIST)
        return complain(STATUS_CHECK, "%s: %s", path, strerror(errno));
    return 0;
}

const char *host_found_mark(struct mk_arena *arena, const char *dir)
{
    return mk_arena_printf(arena, "%s/found-once", dir);
}

static int host_mark_founding(struct input *in)
{
    const char *state = mk_arena_printf(&in->arena, "%s/" HOST_STATE, in->plan.dir);
    const char *mark = host_found_mark(&in->arena, state);

    if (host_make_folder(state) != 0)
        return STATUS_CHECK;
    return save_file(mark, MK_BYTES("", 0), 0600);
}

static void host_report(const struct input *in, json_t *names)
{
    if (in->words.json) {
        print_json(json_pack("{s:o, s:O, s:b}", "file", json_text(mk_str_of(in->config)),
                             "components", names, "found", in->found));
        return;
    }
    printf("%s:", in->config);
    for (size_t i = 0; i < json_array_size(names); i++)
        printf("%s %s", i > 0 ? "," : "", json_string_value(json_array_get(names, i)));
    printf("%s%s\n", in->found ? "; the next start founds what is new" : "",
           in->plan.n_joins > 0 ? "; start the node with --join" : "");
}

static int host_configure(struct input *in, const struct mk_peer *peer)
{
    json_t *names = json_array();
    struct mk_buf text = {0};
    int status;

    for (unsigned i = 1; i < in->words.n; i++)
        in->words.v[i] = host_absolute(in, target_file(in->words.v[i]));
    in->plan.files = in->words.v + 1;
    in->plan.n_files = in->words.n - 1;
    status = host_node_file(&in->plan, peer, &text, names);
    if (status == 0)
        status = host_write_config(in, mk_buf_bytes(&text));
    if (status == 0)
        status = host_make_folder(mk_arena_printf(&in->arena, "%s/" HOST_RELEASES, in->plan.dir));
    if (status == 0 && in->found)
        status = host_mark_founding(in);
    if (status == 0)
        host_report(in, names);
    json_decref(names);
    mk_buf_done(&text);
    return status;
}

static void host_parse(struct input *in, int argc, char **argv)
{
    struct host_plan *p = &in->plan;
    const struct cli_option options[] = {
        {"dir", 'd', "DIR", "The node's directory (default: " HOST_DIR ")", .text = &p->dir},
        {"key", 'k', "FILE", "The node's key (default: node.key in DIR)", .text = &p->key},
        {"found", 0, NULL, "configure: the committees are new, and the next start creates them",
         .given = &in->found},
        {"join", 0, "C",
         "configure: also run this component, whose first roster lacks the host; may be repeated",
         .text = p->joins, .count = &p->n_joins, .max = HOST_LIST_MAX},
        {"role", 0, "ROLE",
         "configure: run beside zipnet's committee as aggregator or cover (default: the role that "
         "the files give this key)",
         .text = &p->role},
        {"source", 0, "NAME=SOURCE", "configure: a feed's input, file:PATH or exec:COMMAND",
         .text = p->sources, .count = &p->n_sources, .max = HOST_LIST_MAX},
        {"listen", 0, "HOST:PORT",
         "configure: listen here (default: all addresses, at the contact's port)",
         .text = &p->listen},
        {"http", 0, "[HOST:]PORT",
         "configure: serve the web page and metrics here (default: " HTTP_PORT " on loopback)",
         .text = &p->http},
        {"force", 0, NULL, "configure: replace a node.toml that differs", .given = &in->force},
        {0},
    };
    const struct syntax syntax = {
        .usage = "init HOST[:PORT]\nconfigure FILE...",
        .options = options,
        .json = JSON_ONE,
        .verbs = (const char *const[]){"init", "configure", NULL},
        .least = 2,
        .most = 1 + HOST_LIST_MAX,
    };

    parse_command(&in->words, &syntax, argc, argv);
    for (unsigned i = 0; i < p->n_sources; i++)
        if (strchr(p->sources[i], '=') == NULL)
            wrong_usage("--source %s: expected NAME=SOURCE", p->sources[i]);
}

int cmd_host(int argc, char **argv)
{
    struct input in = {.plan = {.dir = HOST_DIR, .http = "127.0.0.1:" HTTP_PORT}};
    struct mk_peer peer;
    bool init;
    int status;

    host_parse(&in, argc, argv);
    init = strcmp(in.words.v[0], "init") == 0;
    if (init)
        expect_words(&in.words, 2, 2, "init HOST[:PORT]");
    if (init && in.found)
        wrong_usage("--found goes with `configure`");
    in.plan.key = in.plan.key != NULL ? host_absolute(&in, in.plan.key) : "node.key";
    in.config = mk_arena_printf(&in.arena, "%s/node.toml", in.plan.dir);
    in.key = mk_files_beside(&in.arena, in.config, mk_str_of(in.plan.key));
    status = host_become_owner(in.plan.dir);
    if (status == 0)
        status = host_load_peer(&in, /* create= */ init, &peer);
    if (status == 0)
        status = init ? host_init(&in, &peer) : host_configure(&in, &peer);
    mk_arena_done(&in.arena);
    return status;
}
