/* consistency.c - see mosaik/consistency.h. The network handle keeps the acknowledged versions of
 * each deployment (reader/acks.h), so that they hold for all of its bonds, later ones too. */
#include <mosaik/consistency.h>

#include "node/network.h"
#include "reader/newest.h"

#include <mosaik/distance.h>

#define NEWEST_MS 2500u /* enough to leave one member that is cut off */
#define NEWEST_TRIPS 8u

struct mk_deployment_acks {
    struct mk_deployment_acks *next;
    struct mk_id deployment;
    struct mk_acks acks;
};

struct mk_acks *mk_network_acks(struct mk_network *n, const struct mk_id *deployment)
{
    struct mk_deployment_acks *d = n->acks;

    while (d != NULL && !mk_id_eq(&d->deployment, deployment))
        d = d->next;
    if (d == NULL) {
        d = mk_alloc(sizeof *d);
        *d = (struct mk_deployment_acks){.next = n->acks, .deployment = *deployment};
        n->acks = d;
    }
    return &d->acks;
}

void mk_network_acks_end(struct mk_network *n)
{
    while (n->acks != NULL) {
        struct mk_deployment_acks *d = n->acks;

        n->acks = d->next;
        mk_acks_done(&d->acks);
        mk_free(d);
    }
}

void mk_bond_expect(struct mk_bond *b, const struct mk_id *surface, uint64_t version)
{
    if (b->bound)
        mk_acks_record(b->component.acks, b->network->env, surface, version, 0);
}

uint64_t mk_bond_expected(const struct mk_bond *b, const struct mk_head *head)
{
    const struct mk_ack ack = mk_acks_newest(b->component.acks, &head->surface);

    return mk_ack_allows(&ack, b->network->env, head) ? 0 : ack.index;
}

static void consistency_put_query(struct mk_buf *out, const struct mk_bond *b,
                                  const struct mk_surface_spec *spec)
{
    const struct mk_id surface = mk_surface_id(spec, &b->reference.stable_id);

    mk_buf_put_str(out, MK_QUERY_NEWEST);
    mk_buf_put(out, surface.b, sizeof surface.b);
}

int mk_bond_ask_newest(struct mk_bond *b, struct mk_exec *x, const struct mk_surface_spec *spec,
                       uint32_t timeout_ms)
{
    struct mk_buf query = {0};
    int rv;

    if (b->reference.n_through > 0)
        return MK_ENOTSUP;
    if (mk_bond_tolerates_liars(b))
        return mk_barrier(b, x, spec, timeout_ms);
    consistency_put_query(&query, b, spec);
    rv = mk_query(b, x, mk_buf_bytes(&query), MK_READ_LINEAR, timeout_ms);
    mk_buf_done(&query);
    return rv;
}

/* Either answer names the surface's last commit, which the client records like that of a write. */
bool mk_bond_expect_newest(struct mk_bond *b, const struct mk_surface_spec *spec,
                           uint32_t timeout_ms)
{
    const uint32_t ms =
        (uint32_t)mk_min(timeout_ms / 2, mk_bond_patience_ms(b, NEWEST_MS, NEWEST_TRIPS));
    struct mk_outcome outcome = {0};
    struct mk_arena arena = {0};
    struct mk_buf query = {0};
    uint64_t version;
    int rv;

    if (b->reference.n_through > 0)
        return false;
    if (mk_bond_tolerates_liars(b))
        return mk_barrier_wait(b, &version, spec, ms, NULL) == 0;
    consistency_put_query(&query, b, spec);
    rv = mk_query_wait(b, &outcome, mk_buf_bytes(&query), MK_READ_LINEAR, ms, &arena, NULL);
    mk_buf_done(&query);
    mk_arena_done(&arena);
    return rv == 0 && outcome.commits.n == 1;
}
