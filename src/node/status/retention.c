/* retention.c - asking a component's members how much of a surface they keep (mosaik/retention.h):
 * each is asked for its status, which lists each surface with its promised retention. */
#include "node/network.h"
#include "node/node.h"

#include <internal/peer_status.h>
#include <string.h>

static const struct mk_reported_surface *retention_find_surface(const struct mk_peer_status *status,
                                                                const struct mk_id *surface)
{
    const struct mk_component_status *c;

    for (size_t i = 0; (c = mk_peer_component_at(status, i)) != NULL; i++) {
        for (size_t k = 0; k < c->n_surfaces; k++) {
            if (mk_id_eq(&c->surfaces[k].id, surface))
                return &c->surfaces[k];
        }
    }
    return NULL;
}

static bool retention_read_answer(const struct mk_status_answer *a, const struct mk_id *surface,
                                  struct mk_retained *ret)
{
    struct mk_peer_status *status = mk_peer_status_decode(mk_buf_bytes(&a->json));
    const struct mk_reported_surface *s = retention_find_surface(status, surface);
    const bool found = s != NULL && s->has_retention;

    if (found)
        *ret = (struct mk_retained){ret->peer, s->promised, s->oldest, s->index, s->is_cut};
    mk_peer_status_free(status);
    return found;
}

int mk_retention_wait(struct mk_bond *b, const struct mk_surface_spec *spec, uint32_t timeout_ms,
                      struct mk_retained *ret, size_t *ret_n, struct mk_fault *reterr)
{
    struct mk_status_answer answers[MK_ROSTER_MAX];
    struct mk_peer peers[MK_ROSTER_MAX];
    struct mk_id surface;
    size_t n, found = 0, answered = 0;
    int rv = mk_bond_wait(b, timeout_ms, reterr);

    if (rv != 0)
        return rv;
    surface = mk_surface_id(spec, &b->reference.stable_id);
    n = b->n_members;
    memcpy(peers, b->members, n * sizeof *peers);
    mk_network_ask(b->network, "status", MK_BYTES(NULL, 0), peers, answers, n, timeout_ms);
    for (size_t i = 0; i < n; i++) {
        struct mk_retained r = {.peer = peers[i]};

        answered += answers[i].status == 0;
        if (answers[i].status == 0 && retention_read_answer(&answers[i], &surface, &r)) {
            size_t at = found++;

            for (; at > 0 && ret[at - 1].oldest > r.oldest; at--)
                ret[at] = ret[at - 1];
            ret[at] = r;
        }
        if (answers[i].status != 0 && answered == 0 && reterr != NULL)
            *reterr = answers[i].fault;
        mk_buf_done(&answers[i].json);
    }
    *ret_n = found;
    if (answered == 0)
        return MK_EUNREACHABLE;
    return found > 0 ? 0 : mk_fault(reterr, MK_ENOTFOUND, "no member reports on %s", spec->name);
}
