/* upkeep.c - see upkeep.h. It compares contents instead of waiting for the kernel's word, which
 * network mounts do not give. */
#include "gateway/daemon/upkeep.h"
#include "gateway/calls/approvals.h"
#include "gateway/calls/key_changes.h"
#include "gateway/calls/log.h"
#include "gateway/calls/member.h"
#include "gateway/calls/tickets.h"
#include "gateway/daemon/share.h"
#include "gateway/directory/home.h"
#include "gateway/tools/offline.h"
#include "gateway/tools/erase_posts.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/erase.h"

#include <mosaik/files.h>

#include <string.h>

/* A chore is a tool's step that runs without a caller, a record or a deadline, for as long as a
 * door with a HOME is open. Once it has a result it is begun again at the next second, so it paces
 * itself with door_before() and door_every(). No chore keeps a door from ending. */
static const struct door_tool *const chores[] = {&door_member_chore,       &door_keys_chore,
                                                 &door_copies_chore,       &door_erasures_chore,
                                                 &door_erased_posts_chore, NULL};

static void upkeep_forget_gone(struct door *d)
{
    const char *path;
    json_t *why;
    void *next;

    json_object_foreach_safe(d->upkeep.troubles, next, path, why)
    {
        if (!door_path_exists(path))
            json_object_del(d->upkeep.troubles, path);
    }
}

static struct mk_id upkeep_hash(struct door *d, const char *path)
{
    struct mk_buf text = {0};
    struct mk_id hash;

    /* An unreadable file counts as an empty one. */
    (void)mk_files_read(d->loop, &text, path, 0, COA_FILE_MAX, NULL);
    hash = mk_hash(mk_buf_bytes(&text));
    mk_buf_done(&text);
    return hash;
}

/* HOME/with/NAME.toml is --with NAME=FILE. */
static void upkeep_add(struct door *d, const char *path, struct mk_arena *a)
{
    const char *name = strrchr(path, '/') + 1, *end = strrchr(name, '.');
    struct mk_id hash = upkeep_hash(d, path);
    struct mk_fault fault;
    int rv;

    if (end == NULL || strcmp(end, ".toml") != 0 || web_is(d->upkeep.added, path, MK_HEX(&hash)))
        return;
    json_object_set_new_nocheck(d->upkeep.added, path, json_string(MK_HEX(&hash)));
    rv = door_add(d, mk_arena_printf(a, "%.*s=%s", (int)(end - name), name, path), &fault);
    door_log_trouble(d, path, rv != 0 ? fault.text : NULL);
}

static void upkeep_list_tools(struct door *d)
{
    struct door_upkeep *u = &d->upkeep;
    struct mk_id mandate = upkeep_hash(d, d->home.mandate_path);
    unsigned surfaces = 0;
    struct mk_fault fault;
    json_t *tools, *read;

    for (const struct door_surface *s = d->catalog.surfaces; s != NULL; s = s->next)
        surfaces++;
    if (surfaces == u->surfaces && mk_id_eq(&mandate, &u->offered))
        return;
    read = door_mandate(d, &fault);
    door_log_trouble(d, d->home.mandate_path, read == NULL ? fault.text : NULL);
    tools = json_pack("[o,o]", door_offered(d), door_mandate_calls(read));
    json_decref(read);
    if (!json_equal(tools, u->tools)) {
        u->tools_version++;
        door_sessions_tell(d, MCP_TOOLS_CHANGED);
    }
    if (surfaces != u->surfaces) {
        u->surfaces_version++;
        door_sessions_tell(d, MCP_RESOURCES_CHANGED);
    }
    json_decref(u->tools);
    u->tools = tools;
    u->offered = mandate;
    u->surfaces = surfaces;
}

void door_upkeep_look(struct door *d)
{
    json_t *others = door_home_list(d, "with");
    struct mk_arena arena = {0};
    struct mk_fault fault;
    int rv = door_tickets_renew(d, &fault);

    door_log_trouble(d, mk_files_join(&arena, d->home.path, MK_STR("tickets")),
                     rv != 0 ? fault.text : NULL);
    for (size_t i = 0; i < json_array_size(others); i++)
        upkeep_add(d, json_string_value(json_array_get(others, i)), &arena);
    upkeep_list_tools(d);
    upkeep_forget_gone(d);
    json_decref(others);
    mk_arena_done(&arena);
}

static void upkeep_begin_chore(struct door *d, const struct door_tool *chore)
{
    mk_list_each_of (const struct door_call, c, &d->calls, node) {
        if (c->tool == chore)
            return;
    }
    door_call_new(d, chore)->limit_ms = UINT64_MAX;
}

static void upkeep_tick(struct mk_timer *t)
{
    struct door *d = mk_container_of(t, struct door, upkeep.timer);

    door_upkeep_look(d);
    door_journal_flush(&d->home.acts_file);
    door_journal_flush(&d->home.purse_file);
    door_broker_flush(d);
    door_approvals_tick(d);
    for (const struct door_tool *const *chore = chores; *chore != NULL; chore++)
        upkeep_begin_chore(d, *chore);
    mk_timer_start(d->loop, t, mk_now(d->loop) + MK_S);
}

void door_upkeep_start(struct door *d)
{
    d->upkeep.timer.cb = upkeep_tick;
    upkeep_tick(&d->upkeep.timer);
}

void door_upkeep_done(struct door_upkeep *u)
{
    mk_timer_stop(&u->timer);
    json_decref(u->named_tickets);
    json_decref(u->tools);
    json_decref(u->added);
    json_decref(u->troubles);
}
