/* announce.c - a running host keeps its record in line with its node.toml; see contacts.h. */
#include "internal.h"

#include <internal/reach.h>
#include <mosaik/reach.h>

#define RETRY_NS (2 * MK_S)

static void announce_apply(struct society_node *s, const struct coa_node_file *f)
{
    struct society_announcer *x = &s->announcer;

    mk_arena_done(&x->arena);
    x->move = society_move_of(f, &s->o.key->peer, &x->arena);
    x->retry_ns = 0;
    if (x->move.address.n == 0)
        return;
    mk_network_advertise(s->renewer.net, f->addresses, f->n_addresses, NULL);
    for (size_t i = 0; i < f->peers.n; i++)
        mk_network_hint(s->renewer.net, f->peers.v[i].address, NULL);
    /* A host on loopback would refuse relayed links. Its gate protects it. */
    if (f->peers.n > 0 || mk_address_is_url(x->move.address))
        mk_network_expose(s->renewer.net);
}

static void announce_read(struct society_node *s, struct mk_arena *a)
{
    const char *path = mk_files_join(a, s->o.folder, MK_STR("node.toml"));
    struct coa_node_file f = {0};
    struct mk_fault fault;
    struct mk_bytes text;
    struct mk_id hash;

    if (coa_disk_read(s->o.loop, &text, path, COA_FILE_MAX, a, NULL) != 0)
        return;
    hash = mk_hash(text);
    if (mk_id_eq(&hash, &s->announcer.file))
        return;
    s->announcer.file = hash;
    if (coa_node_file_parse(&f, path, text, &fault) == 0)
        announce_apply(s, &f);
    else
        society_tell(s, "warning: the host keeps its address, but would not start again: %s",
                     fault.text);
    coa_node_file_done(&f);
}

/* A record has no routes until its first move. */
static bool announce_is_recorded(const struct membership_move *move,
                                 const struct membership_record *own, struct mk_arena *a)
{
    if (own->routes.n == 0)
        return move->routes.n == 1 && mk_str_eq(move->address, own->address);
    return mk_bytes_eq(mk_encode_in(a, &membership_addresses_type, &move->routes),
                       mk_encode_in(a, &membership_addresses_type, &own->routes));
}

static void announce_send(struct society_node *s, const struct membership_record *own)
{
    struct society_announcer *x = &s->announcer;
    struct membership_query q = {
        membership_query_Submit,
        .u.submit.command = {.serial = own->serial + 1,
                             .action = {membership_action_Move, .u.move = x->move}}};

    x->retry_ns = mk_now(s->o.loop) + RETRY_NS;
    membership_command_sign(&q.u.submit.command, &s->renewer.m.charter->workspace, s->o.key);
    membership_query_start(&x->call, &s->renewer.m, s->renewer.net, &q, SOCIETY_WRITE_MS);
}

void society_announce(struct society_node *s)
{
    struct society_announcer *x = &s->announcer;
    const struct membership_record *own = membership_list_of(&s->view.list, &s->o.key->peer);
    struct mk_arena a = {0};

    if (!x->call.pending)
        announce_read(s, &a);
    x->behind = own != NULL && own->ended == membership_standing_Member && x->move.address.n > 0 &&
                !announce_is_recorded(&x->move, own, &a);
    if (x->behind && !x->call.pending && mk_now(s->o.loop) >= x->retry_ns)
        announce_send(s, own);
    mk_arena_done(&a);
}

void society_announcer_done(struct society_announcer *x)
{
    membership_call_done(&x->call);
    mk_arena_done(&x->arena);
}
