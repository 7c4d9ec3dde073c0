/* share.c - the listener in HOME, and what becomes of a client whose setup differs (share.h). */
#include "gateway/daemon/share.h"
#include "gateway/calls/log.h"
#include "gateway/calls/tickets.h"
#include "gateway/daemon/upkeep.h"
#include "gateway/directory/home.h"
#include "gateway/tools/queue/queue.h"

#include <internal/pin.h>
#include <internal/os.h>
#include <mosaik/files.h>
#include <mosaik/loop.h>
#include <mosaik/version.h>

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define RETRY_MS 100u      /* without a descriptor for a client */
#define OVERDUE_MS 600000u /* that a duty keeps the door while its committee is silent */

/* --- the listener ----------------------------------------------------------------------------- */

static void share_listen(struct mk_timer *t)
{
    struct door_share *s = mk_container_of(t, struct door_share, retry);

    mk_fd_watch_start(s->door->loop, &s->poll, s->fd, true, false);
}

static void share_accept(struct mk_fd_watch *p)
{
    struct door_share *s = mk_container_of(p, struct door_share, poll);
    int pid, fd = mk_os_accept(s->fd, NULL, NULL);

    if (fd >= 0 && door_socket_peer(fd, &pid)) {
        door_session_open(s, fd, pid);
    } else if (fd >= 0) {
        door_log(s->door, "refused process %d, which is another user's", pid);
        close(fd);
    } else if (errno != EAGAIN) {
        mk_fd_watch_start(s->door->loop, p, s->fd, false, false);
        mk_timer_start(s->door->loop, &s->retry, mk_now(s->door->loop) + RETRY_MS * MK_MS);
    }
}

void door_share_open(struct door *d, const struct door_options *o)
{
    struct door_share *s = mk_arena_take(&d->catalog.arena, sizeof *s);

    *s = (struct door_share){d,
                             DOOR_OWNER_PROGRAM,
                             door_setup_of(o),
                             {share_accept},
                             {share_listen},
                             door_socket_listen(d->home.path),
                             .used_ns = mk_now(d->loop)};
    mk_list_init(&s->sessions);
    d->share = s;
    if (s->fd >= 0 && stat(door_home_file(d, DOOR_SOCKET), &s->socket) == 0)
        share_listen(&s->retry);
}

bool door_share_is_home(const struct door_share *s)
{
    struct mk_arena arena = {0};
    struct stat now;
    bool same = stat(mk_files_join(&arena, s->door->home.path, MK_STR(DOOR_SOCKET)), &now) == 0 &&
                now.st_dev == s->socket.st_dev && now.st_ino == s->socket.st_ino;

    mk_arena_done(&arena);
    return same;
}

void door_share_end(struct door_share *s, const char *farewell, const char *why)
{
    if (s->farewell == NULL)
        door_log(s->door, "ending: %s", why);
    s->farewell = farewell;
    mk_loop_stop(s->door->loop);
}

void door_share_close(struct door *d)
{
    struct door_share *s = d->share;

    if (s == NULL)
        return;
    if (door_share_is_home(s))
        unlink(door_home_file(d, DOOR_SOCKET));
    mk_timer_stop(&s->retry);
    mk_fd_watch_stop(&s->poll);
    if (s->fd >= 0)
        close(s->fd);
    mk_list_each_of (struct door_session, session, &s->sessions, node) {
        door_channel_send(&session->channel, "bye",
                          json_string(s->farewell != NULL ? s->farewell : "closed"));
        door_session_close(session);
    }
    json_decref(s->setup);
    d->share = NULL;
}

json_t *door_share_clients(const struct door_share *s)
{
    json_t *all = json_array();

    mk_list_each_of (const struct door_session, session, &s->sessions, node) {
        if (session->kind != NULL)
            json_array_append_new(
                all, json_pack("{s:s,s:i}", "kind", session->kind, "pid", session->pid));
    }
    return all;
}

bool door_share_is_connected(const struct door_share *s, const json_t *client)
{
    if (s->fd < 0 || json_integer_value(client) == getpid())
        return true;
    mk_list_each_of (const struct door_session, session, &s->sessions, node) {
        if (json_is_integer(client) ? session->pid == json_integer_value(client)
                                    : session->http != NULL || (session->kind != NULL &&
                                                                strcmp(session->kind, "mcp") == 0))
            return true;
    }
    return false;
}

json_t *door_share_duties(const struct door_share *s)
{
    const uint64_t now_ms = mk_wall_ms(s->door->loop);
    json_t *all = json_array();

    mk_list_each_of (const struct door_call, c, &s->door->calls, node) {
        const uint64_t due = web_get_number(c->record, "due");

        if (c->is_duty && c->result == NULL && !web_has(c->record, "client") &&
            now_ms < due + OVERDUE_MS)
            json_array_append_new(
                all, json_pack("{s:s,s:I}", "tool", c->tool->name, "until_ms", (json_int_t)due));
    }
    if (door_queue_count(door_queue_entries(s->door)).open > 0)
        json_array_append_new(all, json_pack("{s:s}", "tool", "queue"));
    return all;
}

/* list is taken. */
static bool share_is_empty(json_t *list)
{
    bool empty = json_array_size(list) == 0;

    json_decref(list);
    return empty;
}

void door_close_and_hand_over(struct door *d, const char *program)
{
    const struct door_share *s = d->share;
    json_t *setup = s != NULL && s->fd >= 0 && !share_is_empty(door_share_duties(s))
                        ? json_incref(s->setup)
                        : NULL;

    door_close(d);
    if (setup != NULL && program != NULL)
        door_link_spawn(program, setup);
    json_decref(setup);
}

/* --- who may join ----------------------------------------------------------------------------- */

/* A client that names no such option takes the door's. */
static bool share_differs(const struct door_share *s, const json_t *hello, const char *option)
{
    json_t *wanted = json_object_get(hello, option);

    return (json_is_string(wanted) || json_array_size(wanted) > 0) &&
           !json_equal(wanted, json_object_get(s->setup, option));
}

static bool share_is_same_file(const char *one, const char *other)
{
    struct stat a, b;

    return stat(one, &a) == 0 && stat(other, &b) == 0 && a.st_dev == b.st_dev &&
           a.st_ino == b.st_ino;
}

static void share_remember(struct door_share *s, const char *option, const char *text)
{
    json_t *list = json_object_get(s->setup, option), *packed = door_setup_pack(text);
    bool known = false;

    for (size_t i = 0; i < json_array_size(list); i++)
        known |= json_equal(json_array_get(list, i), packed);
    if (!known)
        json_array_append(list, packed);
    json_decref(packed);
}

static int share_add_tickets(struct door_share *s, const struct door_options *o,
                             struct mk_fault *reterr)
{
    json_t **named = &s->door->upkeep.named_tickets, *before = json_copy(*named);
    int rv = 0;

    for (const char *const *path = o->tickets; rv == 0 && *path != NULL; path++)
        rv = door_tickets_name(s->door, *path, reterr);
    if (rv == 0 && !json_equal(before, *named))
        rv = door_tickets_renew(s->door, reterr);
    for (const char *const *path = o->tickets; rv == 0 && *path != NULL; path++)
        share_remember(s, "tickets", *path);
    if (rv != 0) {
        json_object_clear(*named);
        json_object_update(*named, before);
    }
    json_decref(before);
    return rv;
}

static int share_add_others(struct door_share *s, const struct door_options *o,
                            struct mk_fault *reterr)
{
    int rv = 0;

    for (const char *const *with = o->with; rv == 0 && *with != NULL; with++) {
        rv = door_add(s->door, *with, reterr);
        if (rv == 0)
            share_remember(s, "with", *with);
    }
    return rv;
}

/* Why this door cannot serve the client at all; or NULL. */
static const char *share_conflict(const struct door_share *s, const json_t *hello,
                                  const char *expect, const struct door *wanted)
{
    if (!mk_id_eq(&wanted->catalog.fingerprint, &s->door->catalog.fingerprint))
        return "it runs for another coalition";
    if (expect != NULL && coa_file_expect(&s->door->catalog.file, mk_str_of(expect), "", NULL) != 0)
        return "it trusts other keys or calls than the expected ones";
    if (share_differs(s, hello, "attest") || share_differs(s, hello, "through"))
        return "it runs with another --attest or --through";
    return json_is_true(json_object_get(hello, "proxy")) ? "it does not use this proxy" : NULL;
}

/* Why a new door would serve the client better; or NULL. */
static const char *share_drawback(const struct door_share *s, const json_t *hello,
                                  const struct door *wanted)
{
    char build[MK_BUILD_ID_TEXT];

    /* A program has the build id of the library, not of `coalition`. */
    if (s->owner != DOOR_OWNER_PROGRAM && web_has(hello, "build") &&
        !web_is(hello, "build", mk_build_id(build)))
        return "it is of another build";
    if (web_has(hello, "network") && web_get_number(hello, "network") != door_network_view())
        return "it has another proxy or network namespace";
    return mk_id_eq(&wanted->files, &s->door->files) ? NULL : "it has read other files";
}

/* Files that changed in place are news for all clients, so the door then gives way at once. Else it
 * does so only while it is unused, or two clients would drive each other's door out for ever. */
static int share_judge(struct door_share *s, const char **ret_note, const json_t *hello,
                       const struct door_options *o, const struct door *wanted,
                       struct mk_fault *reterr)
{
    const struct door *d = s->door;
    const bool in_place = share_is_same_file(wanted->file, d->file);
    const bool changed = in_place && !mk_id_eq(&wanted->files, &d->files);
    const bool unused =
        share_is_empty(door_share_clients(s)) &&
        (in_place || mk_id_eq(&wanted->files, &d->files) || share_is_empty(door_share_duties(s)));
    const char *conflict = share_conflict(s, hello, o->expect, wanted);
    const char *drawback = share_drawback(s, hello, wanted);
    struct mk_fault fault;

    if (conflict == NULL && share_add_others(s, o, &fault) != 0)
        conflict = fault.text;
    if (s->owner == DOOR_OWNER_CLIENTS &&
        (changed || (unused && (conflict != NULL || drawback != NULL)))) {
        door_share_end(s, "replaced", conflict != NULL ? conflict : drawback);
        return MK_ECLOSED;
    }
    *ret_note = drawback;
    if (conflict != NULL)
        return mk_fault(
            reterr, MK_EINUSE,
            "this agent's gateway is in use (`coalition agent status` shows by whom), and "
            "%s",
            conflict);
    return share_add_tickets(s, o, reterr);
}

static int share_admit_stranger(struct door_share *s, struct mk_fault *reterr)
{
    if (s->owner != DOOR_OWNER_CLIENTS || !share_is_empty(door_share_clients(s)))
        return mk_fault(reterr, MK_EINUSE,
                        "this agent's gateway is in use, and of the release " MK_RELEASE
                        "; end its clients, or use that release");
    door_share_end(s, "replaced", "a client is of another release");
    return MK_ECLOSED;
}

/* The client's files are read as its own door would read them, so a mistake in them is reported
 * alike, and costs nobody the door. */
int door_share_admit(struct door_share *s, const char **ret_note, const json_t *hello,
                     struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct door_options o = door_setup_options(hello, &arena);
    struct door *wanted = NULL;
    int rv =
        web_get_number(hello, "protocol") != DOOR_PROTOCOL ? share_admit_stranger(s, reterr) : 0;

    o.home = s->door->home.path;
    o.offline = true;
    if (o.file == NULL && !door_path_exists(mk_files_join(&arena, o.home, MK_STR(DOOR_HOME_FILE))))
        o.file = s->door->file;
    if (rv == 0)
        rv = door_open(&wanted, &o, reterr);
    if (rv == 0)
        rv = share_judge(s, ret_note, hello, &o, wanted, reterr);
    if (rv == 0)
        door_upkeep_look(s->door);
    door_close(wanted);
    mk_arena_done(&arena);
    return rv;
}
