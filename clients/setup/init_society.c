/* init_society.c - the steps of `society init` that give it a running host and an agent. */
#include "setup/init.h"

#include "place.h"
#include "setup/step.h"
#include "society/internal.h"
#include "supervisor/supervisor.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define INIT_NAME_MAX 24u
#define INIT_LOOPBACK "127.0.0.1:"
/* Below the ports that systems give to outgoing connections. */
#define INIT_PORT_FIRST 20000u
#define INIT_PORTS 10000u
#define INIT_PORT_TRIES 100u

const char *setup_init_name(struct mk_arena *a, const char *text, const char *otherwise)
{
    char *name = mk_arena_take(a, INIT_NAME_MAX + 1);
    size_t n = 0;

    for (; *text != '\0' && n < INIT_NAME_MAX; text++) {
        const char lower = (char)tolower((unsigned char)*text);

        if (membership_name_is_valid((struct mk_str){&lower, 1}))
            name[n++] = lower;
        else if (n > 0 && name[n - 1] != '-')
            name[n++] = '-';
    }
    n -= n > 0 && name[n - 1] == '-';
    name[n] = '\0';
    return n > 0 ? name : otherwise;
}

static bool init_society_has(struct setup_init *x, const char *folder, const char *name)
{
    return door_path_exists(mk_files_join(&x->tool->arena, folder, mk_str_of(name)));
}

/* A path beside the given one that nothing has. */
static const char *init_society_beside(struct setup_init *x, const char *path)
{
    uint32_t suffix;

    mk_entropy(x->tool->loop, &suffix, sizeof suffix);
    return mk_arena_printf(&x->tool->arena, "%s.unfinished-%08x", path, (unsigned)suffix);
}

static int init_society_rename(struct setup_init *x, const char *from, const char *to)
{
    if (rename(from, to) != 0)
        return coa_tool_error(x->tool, MK_EIO, "cannot rename %s to %s: %s", from, to,
                              strerror(errno));
    (void)mk_files_sync_name(to); /* not every file system can */
    return 0;
}

/* --- the address ------------------------------------------------------------------------------ */

static bool init_society_port_is_taken(uint64_t port)
{
    const struct sockaddr_in at = {.sin_family = AF_INET,
                                   .sin_port = htons((uint16_t)port),
                                   .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const int fd = socket(AF_INET, SOCK_STREAM, 0), on = 1; /* tidy: ok, it only tries a port */
    bool taken;

    if (fd < 0)
        return false; /* the host will say what is wrong */
    (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    taken = bind(fd, (const struct sockaddr *)&at, sizeof at) != 0 && errno == EADDRINUSE;
    close(fd);
    return taken;
}

/* Random, because the host of another checkout may be off at this moment. */
static const char *init_society_free_address(struct setup_init *x)
{
    unsigned tries = 0, port;

    do {
        mk_entropy(x->tool->loop, &port, sizeof port);
        port = INIT_PORT_FIRST + port % INIT_PORTS;
    } while (init_society_port_is_taken(port) && ++tries < INIT_PORT_TRIES);
    return mk_arena_printf(&x->tool->arena, INIT_LOOPBACK "%u", port);
}

/* Lent from the tool's arena. */
static int init_society_place(struct setup_init *x, struct society_place *ret)
{
    struct mk_arena *a = &x->tool->arena;
    const char *path = mk_files_join(a, x->host, MK_STR("node.toml"));
    struct coa_node_file node = {0};
    struct mk_fault fault;
    struct mk_bytes text;
    int rv = coa_disk_read(x->tool->loop, &text, path, COA_FILE_MAX, a, &fault);

    if (rv == 0)
        rv = coa_node_file_parse(&node, path, text, &fault);
    *ret =
        (struct society_place){mk_arena_str(a, node.advertise).p, mk_arena_str(a, node.listen).p};
    coa_node_file_done(&node);
    return coa_tool_fail(x->tool, rv, &fault);
}

/* NULL: the host stays where it is. A name alone keeps the port, which members already dial. */
static const char *init_society_new_address(struct setup_init *x, const struct society_place *now)
{
    const char *at = coa_tool_word(x->tool, "--at", 0), *port = strrchr(now->listen, ':');
    struct mk_str listen = mk_str_of(now->listen);
    uint64_t number;

    if (at != NULL && port != NULL && at[0] != '\0' &&
        (strchr(at, ':') == NULL || at[strlen(at) - 1] == ']'))
        return mk_arena_printf(&x->tool->arena, "%s%s", at, port);
    if (at == NULL && strcmp(now->at, now->listen) == 0 && mk_str_skip(&listen, INIT_LOOPBACK) &&
        mk_str_u64(&number, listen, UINT16_MAX) == 0 && !society_is_running(x->tool, x->host) &&
        supervisor_holder(x->host, SUPERVISOR_READY) == 0 && init_society_port_is_taken(number))
        return init_society_free_address(x);
    return at;
}

static int init_society_move(struct setup_init *x)
{
    struct society_place before, after;
    struct coa_place valid;
    struct mk_fault fault;
    int status = init_society_place(x, &before);
    const char *at = status == 0 ? init_society_new_address(x, &before) : NULL;

    if (at == NULL || strcmp(at, before.at) == 0)
        return status;
    if (coa_place_parse(&valid, at, NULL, &x->tool->arena, &fault) != 0)
        return coa_tool_misuse(x->tool, "%s", fault.text);
    status = setup_step_run(x->tool, society_stop, SETUP_WORDS("DIR", x->host));
    if (status == 0)
        status = setup_step_run(x->tool, society_address, SETUP_WORDS("DIR", x->host, "--at", at));
    if (status == 0)
        status = init_society_place(x, &after);
    if (status == 0)
        setup_init_changed(x, "Moved the host to %s", after.at);
    return status;
}

/* --- the host --------------------------------------------------------------------------------- */

/* The directory gets its name only when it is whole. */
static int init_society_found(struct setup_init *x)
{
    const char *draft = init_society_beside(x, x->host);
    const char *name = web_get_text(x->record, "society");
    int status;

    if (door_path_exists(x->host))
        return 0;
    if (door_path_exists(x->agent))
        return coa_tool_error(x->tool, MK_ENOTFOUND,
                              "%s is missing; use `coalition restore`, or run `coalition society "
                              "init --undo` to start anew",
                              x->host);
    status = setup_step_run(
        x->tool, society_new,
        SETUP_WORDS("NAME", name, "--at", init_society_free_address(x), "-o", draft));
    if (status == 0)
        status = init_society_rename(x, draft, x->host);
    if (status == 0)
        setup_init_changed(x, "Created the society %s", name);
    return status;
}

static int init_society_start(struct setup_init *x)
{
    const bool supervised = supervisor_holder(x->host, SUPERVISOR_RUNS) != 0;
    int status;

    if (!supervised && society_is_running(x->tool, x->host))
        return 0; /* its owner runs it without a supervisor */
    status = setup_step_run(x->tool, society_start,
                            SETUP_WORDS("DIR", x->host, "--no-systemd",
                                        setup_init_option(x, "--no-systemd"), "--timeout",
                                        coa_tool_word(x->tool, "--timeout", 0)));
    if (status == 0 && !supervised)
        setup_init_changed(x, "Started the host in the background; `coalition host stop` "
                              "stops it");
    return status;
}

/* --- the agent -------------------------------------------------------------------------------- */

static int init_society_join(struct setup_init *x)
{
    struct coa_tool *t = x->tool;
    const char *name = web_get_text(x->record, "name");
    const int status =
        setup_step_run(t, society_join,
                       SETUP_WORDS("INVITATION", x->host, "--name", name, "-o", x->agent,
                                   "--new-key", coa_tool_word(t, "--new-key", 0), "--timeout",
                                   coa_tool_word(t, "--timeout", 0)));

    if (status == 0)
        setup_init_changed(x, "Added the agent %s", name);
    return status;
}

static int init_society_add_agent(struct setup_init *x)
{
    const bool is_new = !init_society_has(x, x->agent, "agent.toml");
    int status = 0;

    if (init_society_has(x, x->agent, MEMBERSHIP_STATE))
        return 0;
    if (is_new && door_path_exists(x->agent)) /* an earlier attempt broke off */
        status = init_society_rename(x, x->agent, init_society_beside(x, x->agent));
    return status != 0 ? status : init_society_join(x);
}

int setup_init_society(struct setup_init *x)
{
    int status = init_society_found(x);

    if (status == 0)
        status = init_society_move(x);
    if (status == 0)
        status = init_society_start(x);
    if (status == 0)
        status = init_society_add_agent(x);
    return status != 0 ? status : society_follow_own_host(x->tool, x->agent, x->host);
}

int setup_init_describe(struct setup_init *x, json_t *io_facts)
{
    struct society_place place;
    struct membership m = {0};
    int status = init_society_place(x, &place);

    if (status == 0)
        status = society_read(x->tool, &m, x->agent);
    if (status == 0) {
        const struct mk_str society = m.charter->coalition.config.instance_name;

        json_object_update_new(
            io_facts, json_pack("{s:s%,s:s,s:s%,s:s}", "society", society.p, society.n,
                                "fingerprint", MK_HEX(&m.charter->ids.coalition_id), "name",
                                m.state.name.p, m.state.name.n, "listen", place.listen));
    }
    membership_done(&m);
    return status;
}
