/* clients.c - who may fetch or upload, and how many at once. */
#include "group/files/parts.h"
#include "group/core/admission.h"
#include "tickets/copy.h"

#include <internal/cause.h>

#include <stdio.h>

#define CLIENTS_MAX 128u     /* each may hold a window of bytes */
#define CLIENTS_PEER_MAX 16u /* above what a member opens */
#define CLIENTS_YIELD_NS (2 * MK_S)

/* A ticket that lists surfaces admits to the files if it lists every map that names any. */
static void clients_check_maps(const struct mk_filestore *s, struct mk_verdict *io,
                               struct mk_bearer b)
{
    const struct mk_surfaces *all = mk_state_surfaces(s->g->st);

    for (unsigned i = 0; i < all->n; i++) {
        if ((s->hooks->surfaces >> i & 1) == 0)
            continue;
        b.surface = all->v[i].spec->name;
        mk_admission_verdict(s->g, io, &b, MK_SCOPE_READ);
        if (!io->admitted)
            return;
    }
}

unsigned mk_file_client_check(struct mk_filestore *s, struct mk_conv *c, const struct mk_bearer *b,
                              enum mk_scope scope, char detail[MK_REASON_MAX])
{
    struct mk_verdict v;

    if (scope == MK_SCOPE_READ && mk_file_is_member(s, &b->peer))
        return 0;
    mk_admission_verdict(s->g, &v, b, scope);
    if (scope == MK_SCOPE_READ && !v.admitted && !v.pending)
        clients_check_maps(s, &v, *b);
    if (v.admitted)
        return 0;
    mk_admission_note(s->g, &v);
    snprintf(detail, MK_REASON_MAX, "%s", v.reason);
    mk_conv_set_cause(c, mk_verdict_tag(&v));
    return v.pending ? MK_CLOSE_NOT_READY : MK_CLOSE_REFUSED;
}

bool mk_file_clients_admit(struct mk_list *all, const struct mk_peer *peer,
                           void (*drop)(struct mk_file_client *c))
{
    struct mk_file_client *idlest = NULL;
    unsigned n = 0, own = 0;

    mk_list_each_of (struct mk_file_client, c, all, node) {
        n++;
        own += mk_peer_eq(&c->bearer.peer, peer);
        if (idlest == NULL || c->active_ns < idlest->active_ns)
            idlest = c;
    }
    if (own >= CLIENTS_PEER_MAX)
        return false;
    if (n < CLIENTS_MAX || idlest == NULL || mk_file_is_member(idlest->store, peer))
        return true;
    if (mk_now(idlest->store->env) < idlest->active_ns + CLIENTS_YIELD_NS)
        return false;
    drop(idlest);
    return true;
}

void mk_file_client_init(struct mk_file_client *c, struct mk_filestore *s, struct mk_conv *conv,
                         const struct mk_bearer *b)
{
    *c = (struct mk_file_client){.store = s, .conv = conv, .active_ns = mk_now(s->env)};
    c->bearer = (struct mk_bearer){b->peer, mk_tickets_copy(b->tickets, b->n_tickets, &c->mem),
                                   b->n_tickets};
    mk_filestore_wake(s);
}

void mk_file_client_done(struct mk_file_client *c, unsigned close, const char *detail)
{
    if (c->conv != NULL)
        mk_conv_close(c->conv, close, detail);
    mk_list_del(&c->node);
    mk_arena_done(&c->mem);
}
