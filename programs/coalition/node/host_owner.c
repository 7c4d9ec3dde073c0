/* host_owner.c - see host_owner.h. */
#include "host_owner.h"
#include "host.h"
#include "host/host_change.h"
#include "node_address.h"
#include "target.h"

#include <internal/asker.h>
#include <internal/pause.h>
#include <internal/peer_status.h>
#include <mosaik/loop.h>
#include <mosaik/text.h>
#include <mosaik/world.h>

#include <stdio.h>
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

static bool owner_is_open_for(const struct mk_proposal_view *v,
                              const struct mk_proposal_header *own)
{
    const struct mk_proposal_header *h = &v->record.header;
    size_t same = 0;

    for (size_t i = 0; i < h->committees.n; i++) {
        for (size_t k = 0; k < own->committees.n; k++) /* a body may follow their order */
            same += mk_id_eq(&h->committees.v[i].deployment, &own->committees.v[k].deployment) &&
                    (i == k || h->body.n == 0);
    }
    return !v->ended && mk_str_eq(h->kind, own->kind) && mk_bytes_eq(h->body, own->body) &&
           same == own->committees.n && same == h->committees.n;
}

static int owner_agree(struct host_owner *o, struct mk_proposal_view *ret,
                       struct mk_proposal_record r, struct mk_fault *reterr)
{
    mk_proposal_decide(&r, &o->key, /* agrees= */ true, mk_wall_ms(o->site.loop), &o->arena);
    return mk_proposals_hand(&o->client, ret, &r, (struct mk_bytes){0}, (struct mk_bytes){0},
                             &o->arena, reterr);
}

/* Two owners may have proposed the same at once. Agreeing to both lets either reach a quorum. */
int host_owner_consent(struct host_owner *o, struct mk_proposal_view *ret,
                       const struct proposal_kind *kind, struct mk_proposal_committees committees,
                       struct mk_bytes body)
{
    const struct mk_proposal_header h = {.kind = mk_str_of(kind->name),
                                         .expires_ms = mk_wall_ms(o->site.loop) +
                                                       HOST_CHANGE_DAYS * MK_PROPOSAL_DAY_MS,
                                         .committees = committees,
                                         .body = body};
    struct mk_proposal_views all = {0};
    struct mk_fault why = {{0}};
    bool found = false;
    int rv = mk_proposals_list(&o->client, &all, &o->arena, &why);

    for (size_t i = 0; rv == 0 && i < all.n; i++) {
        struct mk_proposal_view v;

        if (!owner_is_open_for(&all.v[i], &h))
            continue;
        rv = owner_agree(o, &v, all.v[i].record, &why);
        if (rv == 0 && (!found || v.missing < ret->missing))
            *ret = v;
        found = true;
    }
    if (rv == 0 && !found)
        rv = owner_agree(o, ret, mk_proposal_sign(&h, &o->key), &why);
    return host_owner_complain(o, rv, &why);
}

void host_owner_print_consent(const struct mk_proposal_view *v)
{
    if (v->missing > 0)
        printf("You agree to %.*s.\nWithin %u days, %u more of the owners must run:\n"
               "  coalition host agree NODE %s\n",
               (int)v->summary.n, v->summary.p, HOST_CHANGE_DAYS, v->missing, MK_HEX(&v->hash));
    else
        printf("You agree to %.*s, and so does a quorum. To wait for the change, run:\n"
               "  coalition host agree NODE %s\n",
               (int)v->summary.n, v->summary.p, MK_HEX(&v->hash));
}
