/* restore_start.c - `restore --start`: starts the node afterwards.
 *
 * After a total loss, the owners learn whose backup is the newest only once all nodes run without
 * their logs. So with --accept-loss it first stops such a node, and sets its empty data aside. */
#include "cli/commands.h"
#include "node/host.h"
#include "node/host_owner.h"
#include "restore.h"
#include "target.h"

#include "supervisor/supervisor.h"

#include <mosaik/world.h>

/* option may be NULL. */
static int restore_run_host(struct restore *r, const char *verb, const char *option)
{
    const char *const words[] = {"host", verb, option, "--", r->folder};

    flush_output();
    return commands_forward(words, MK_COUNT(words));
}

static bool restore_is_empty(const struct mk_peer_status *node)
{
    const struct mk_component_status *c;

    for (size_t i = 0; (c = mk_peer_component_at(node, i)) != NULL; i++) {
        if (!c->lacks_log || c->last > 0 || c->state == MK_REPORTED_FAILED ||
            c->state == MK_REPORTED_DAMAGED || mk_peer_code_problem(node, &c->deployment) != NULL)
            return false;
    }
    return mk_peer_component_at(node, 0) != NULL;
}

int restore_stop_empty_node(struct restore *r)
{
    struct host_owner o;
    const char *aside;
    bool is_empty;
    int status;

    if (supervisor_holder(r->folder, SUPERVISOR_RUNS) <= 0)
        return 0;
    status = host_owner_open(&o, r->folder);
    if (status == 0)
        status = host_owner_read_status(&o);
    is_empty = status == 0 && restore_is_empty(o.site.status);
    aside = mk_arena_printf(&r->arena, "%s.empty.%llu", r->node.dir,
                            is_empty ? (unsigned long long)mk_wall_ms(o.site.loop) / 1000 : 0);
    host_owner_close(&o);
    if (is_empty)
        status = restore_run_host(r, "stop", NULL);
    if (is_empty && status == 0)
        status = restore_move(r->node.dir, aside);
    if (is_empty && status == 0)
        r->aside = aside;
    return status;
}

/* The owner of a newer backup needs this node running. */
void restore_resume_empty_node(struct restore *r)
{
    if (r->aside != NULL && restore_move(r->aside, r->node.dir) == 0 &&
        restore_run_host(r, "start", r->no_unit ? "--no-systemd" : NULL) == 0)
        complain(STATUS_DONE, "nothing was restored, and the node runs again without its logs");
}

int restore_start_node(struct restore *r)
{
    const int status = restore_run_host(r, "start", r->no_unit ? "--no-systemd" : NULL);

    if (r->aside != NULL)
        complain(STATUS_DONE, "the node had no entries; its data is now %s, which you may delete",
                 r->aside);
    if (status == 0 && restore_went_back(r))
        complain(
            STATUS_DONE, "%s",
            target_fill("next, propose the recovery with `coalition host recover @`", r->folder));
    return status;
}
