/* link.c - a client finds the door of a HOME, or starts it (share.h).
 *
 * Clients that come together may each start one. The lock of HOME/state lets one through, and the
 * others end without a word. */
#include "credentials/core_files.h"
#include "gateway/daemon/share.h"

#include <internal/os.h>
#include <mosaik/loop.h>
#include <mosaik/version.h>

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define PAUSE_MAX_MS 500u /* between two tries */

#define LINK_OF(c) mk_container_of(c, struct door_link, channel)

static void link_message(struct door_channel *c, json_t *message)
{
    struct door_link *l = LINK_OF(c);
    json_t *mcp = json_object_get(message, "mcp");

    if (l->answer != NULL && web_has(message, "answer")) {
        l->answer(l, json_object_get(message, "answer"));
    } else if (l->downloaded != NULL && web_has(message, "downloaded")) {
        l->downloaded(l, web_get_number(message, "downloaded"));
    } else if (mcp == NULL) {
        json_decref(l->reply);
        l->reply = json_incref(message);
    } else if (l->mcp != NULL) {
        l->mcp(l, mcp);
    }
}

bool door_link_is_up(const struct door_link *l)
{
    return l->channel.loop != NULL;
}

void door_link_close(struct door_link *l)
{
    door_channel_close(&l->channel);
    json_decref(l->reply);
    l->reply = NULL;
    l->pid = 0;
}

int door_link_connect(struct door_link *l, struct mk_env *loop, const char *home,
                      struct mk_fault *reterr)
{
    int fd;

    door_link_close(l);
    fd = door_socket_connect(home);
    if (fd < 0 && (errno == EPERM || errno == EAFNOSUPPORT))
        return mk_fault(reterr, MK_EIO,
                        "%s/" DOOR_SOCKET ": %s. A sandbox probably forbids sockets here; use the "
                        "MCP tools (`coalition agent setup`), or run this outside the sandbox",
                        home, strerror(errno));
    if (fd < 0)
        return mk_fault(reterr, errno == EACCES ? MK_EIO : MK_ENOTFOUND, "%s/" DOOR_SOCKET ": %s",
                        home, strerror(errno));
    door_socket_peer(fd, &l->pid);
    l->channel = (struct door_channel){link_message, door_channel_close};
    door_channel_open(&l->channel, loop, fd);
    return 0;
}

static bool link_has_reply(void *arg)
{
    const struct door_link *l = arg;

    return l->reply != NULL || !door_link_is_up(l);
}

void door_link_ask(struct door_link *l, const char *key, json_t *value, uint32_t timeout_ms)
{
    json_decref(l->reply);
    l->reply = NULL;
    door_channel_send(&l->channel, key, value);
    if (door_link_is_up(l))
        mk_loop_run_until(l->channel.loop, link_has_reply, l, timeout_ms);
}

static bool link_is_down(void *l)
{
    return !door_link_is_up(l);
}

bool door_link_leave(struct door_link *l)
{
    if (!door_link_is_up(l))
        return true;
    shutdown(l->channel.fd, SHUT_WR);
    return mk_loop_run_until(l->channel.loop, link_is_down, l, DOOR_PATIENCE_MS);
}

int door_link_refusal(const struct door_link *l, struct coa_tool *t)
{
    json_t *refused = json_object_get(l->reply, "refused");

    if (refused == NULL)
        return 0;
    return coa_tool_error(t, (int)json_integer_value(json_object_get(refused, "code")), "%s",
                          web_get_text(refused, "what"));
}

/* --- starting --------------------------------------------------------------------------------- */

static const char *link_program(struct mk_arena *a)
{
    const char *path = mk_os_program(mk_arena_take(a, PATH_MAX));

    return path != NULL ? path : "coalition";
}

static void link_put(struct mk_buf *argv, const char *word)
{
    mk_buf_put(argv, (const void *)&word, sizeof word);
}

static void link_put_all(struct mk_buf *argv, const char *option, const char *const *values)
{
    for (; *values != NULL; values++) {
        link_put(argv, option);
        link_put(argv, *values);
    }
}

static const char *const *link_command(const char *program, const json_t *setup, struct mk_arena *a)
{
    const struct door_options o = door_setup_options(setup, a);
    const char *const words[] = {program,
                                 "agent",
                                 "run",
                                 o.home,
                                 "--background",
                                 mk_arena_printf(a, "--linger=%u", DOOR_LINGER_S),
                                 mk_arena_printf(a, "--timeout=%u", (o.timeout_ms + 999) / 1000)};
    struct mk_buf argv = {0};
    const char *const *kept;

    mk_buf_put(&argv, (const void *)words, sizeof words);
    link_put_all(&argv, "--file", (const char *[]){o.file, NULL});
    link_put_all(&argv, "--expect", (const char *[]){o.expect, NULL});
    link_put_all(&argv, "--attest", (const char *[]){o.attest, NULL});
    link_put_all(&argv, "--with", o.with);
    link_put_all(&argv, "--ticket", o.tickets);
    link_put_all(&argv, "--through", o.through);
    link_put(&argv, NULL);
    kept = mk_arena_copy(a, argv.p, argv.n);
    mk_buf_done(&argv);
    return kept;
}

/* The command has our standard error until it runs, so it reports its own mistakes. */
int door_link_spawn(const char *program, const json_t *setup)
{
    struct mk_arena arena = {0};
    const char *const *argv =
        link_command(program != NULL ? program : link_program(&arena), setup, &arena);
    pid_t child;
    const int error =
        mk_os_spawn(&child, argv, (int[]){MK_OS_DEV_NULL, MK_OS_DEV_NULL, STDERR_FILENO});
    int status = error == 0 ? mk_os_wait(child) : 0;

    mk_arena_done(&arena);
    errno = error;
    return error != 0 ? -1 : WIFEXITED(status) ? WEXITSTATUS(status) : 0;
}

/* --- joining ---------------------------------------------------------------------------------- */

static json_t *link_hello(json_t *setup)
{
    char build[MK_BUILD_ID_TEXT];
    json_t *hello = json_pack("{s:i,s:s,s:I}", "protocol", DOOR_PROTOCOL, "build",
                              mk_build_id(build), "network", (json_int_t)door_network_view());

    json_object_update(hello, setup);
    return hello;
}

/* Returns an exit status, or -1 where there is no door yet, or no longer. */
static int link_greet(struct door_link *l, struct coa_tool *t, const char *home, json_t *setup)
{
    struct mk_fault fault;
    int rv = door_link_connect(l, t->loop, home, &fault);
    json_t *welcome;

    if (rv != 0)
        return rv == MK_ENOTFOUND ? -1 : coa_tool_fail(t, rv, &fault);
    door_link_ask(l, "hello", link_hello(setup), DOOR_PATIENCE_MS);
    welcome = json_object_get(l->reply, "welcome");
    if (json_is_true(json_object_get(welcome, "secrets"))) /* questions to a broker pass here */
        broker_forbid_core_files();
    if (web_has(welcome, "note"))
        coa_tool_note(t, "%s: using the running gateway, though %s; `coalition agent stop` ends it",
                      home, web_get_text(welcome, "note"));
    if (l->reply == NULL && door_link_is_up(l))
        return coa_tool_error(
            t, MK_ETIMEDOUT,
            "%s: its gateway, process %d, does not answer; end that process and try again", home,
            l->pid);
    return welcome != NULL || web_has(l->reply, "refused") ? door_link_refusal(l, t) : -1;
}

int door_link_join(struct door_link *l, struct coa_tool *t, json_t *hello)
{
    const char *home = door_setup_unpack(json_object_get(hello, "home"), &t->arena);
    int status = link_greet(l, t, home, hello);

    for (uint32_t pause_ms = 5, waited_ms = 0; status < 0; waited_ms += pause_ms) {
        if (waited_ms > DOOR_PATIENCE_MS || t->interrupted) {
            status = coa_tool_error(t, MK_EINUSE,
                                    "%s: " DOOR_UNSHARED
                                    ". If a sandbox hides its socket, use the MCP tools instead",
                                    home);
            break;
        }
        status = door_link_spawn(NULL, hello);
        if (status < 0)
            status = coa_tool_error(t, MK_EIO, "cannot start the gateway: %s", strerror(errno));
        if (status == 0)
            status = link_greet(l, t, home, hello);
        pause_ms = pause_ms < PAUSE_MAX_MS / 2 ? 2 * pause_ms : PAUSE_MAX_MS;
        if (status < 0)
            coa_tool_pause(t, pause_ms);
    }
    if (status != 0)
        door_link_close(l);
    return status;
}
