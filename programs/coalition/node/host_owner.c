/* host_owner.c - see host_owner.h. */
#include "host_owner.h"
#include "host.h"
#include "node_address.h"
#include "target.h"

#include <internal/asker.h>
#include <internal/pause.h>
#include <internal/peer_status.h>
#include <mosaik/loop.h>
#include <mosaik/text.h>

#include <string.h>

#define OWNER_ASK_MS 5000u
#define OWNER_PAUSE_MS 100u

/* The advertised address may be a NAT's or a proxy's, which this machine need not reach. */
static const char *owner_address(const struct coa_node_file *f, struct mk_arena *a)
{
    const char *port = strrchr(f->listen.p, ':');

    if (port == NULL || (strcmp(port, ":0") == 0 && f->advertise.p != NULL))
        return f->advertise.p != NULL ? f->advertise.p : f->listen.p;
    return node_local_address(a, f->listen.p);
}

static int owner_load(struct host_owner *o)
{
    struct coa_node_file f = {0};
    struct mk_fault why = {{0}};
    const int rv = node_load(&o->arena, o->site.config, &f, &o->key, &why);
    int status = 0;

    if (rv == 0)
        o->client.address = mk_str_of(mk_arena_printf(&o->arena, "%s@%s", MK_HEX(&o->key.peer),
                                                      owner_address(&f, &o->arena)));
    else if (f.sealing != NULL)
        status =
            complain(STATUS_USAGE,
                     "%s: a node with a sealed key cannot decide on proposals; the other "
                     "owners, or the operator with `coalition committee`, must make the change",
                     o->dir);
    else
        status = complain_from(STATUS_USAGE, &why, "%s", why.text);
    coa_node_file_done(&f);
    return status;
}

int host_owner_open(struct host_owner *ret, const char *dir)
{
    struct mk_fault why = {{0}};
    int rv;

    *ret = (struct host_owner){.dir = dir,
                               .site = {program_io(), file_in_folder(dir, HOST_CONFIG),
                                        &ret->key.peer, .files = &ret->files},
                               .client = {.as = &ret->key, .timeout_ms = OWNER_ASK_MS}};
    if (target_kind_of(ret->site.config) != TARGET_FILE)
        return target_refuse(dir, "a node file");
    rv = owner_load(ret);
    if (rv != 0)
        return rv;
    rv = mk_loop_open(&ret->site.loop, NULL, &why);
    if (rv == 0)
        rv = mk_network_open(ret->site.loop, &ret->client.network, &(struct mk_network_options){0},
                             &why);
    if (rv == 0)
        mk_network_ask_as(ret->client.network, &ret->key);
    return complain_of(rv, &why);
}

void host_owner_close(struct host_owner *o)
{
    mk_network_close(o->client.network);
    mk_loop_free(o->site.loop);
    mk_peer_status_free(o->site.status);
    present_done(&o->files.present);
    mk_key_done(&o->key);
    mk_arena_done(&o->arena);
}

/* A proposal names the successor that a component has started, and not both. */
static void owner_end_predecessors(struct host_owner *o)
{
    const struct present *p = proposal_site_present(&o->site);
    struct mk_peer_status *s = o->site.status;

    for (size_t i = 0; s != NULL && i < s->n_components; i++)
        s->components[i].has_ended |=
            present_is_predecessor(p, MK_HEX(&s->components[i].deployment));
}

int host_owner_read_status(struct host_owner *o)
{
    const struct mk_proposals_client *c = &o->client;
    struct mk_fault why = {{0}};
    int rv;

    mk_peer_status_free(o->site.status);
    rv = mk_peer_status_ask(c->network, &o->site.status, c->address, c->timeout_ms, &why);
    owner_end_predecessors(o);
    return host_owner_complain(o, rv, &why);
}

int host_owner_complain(const struct host_owner *o, int error, const struct mk_fault *why)
{
    if (error != MK_EUNREACHABLE)
        return complain_of(error, why);
    return complain_from(STATUS_TIMEOUT, why, "your node does not answer (%s); start it with `%s`",
                         why->text, host_start_command(o->dir));
}

void host_owner_pause(struct host_owner *o)
{
    mk_loop_pause(o->site.loop, OWNER_PAUSE_MS);
}
