/* aggregator.c - the driver of a replica that adds up the clients' envelopes. It holds no secret.
 *
 * It subscribes to each joined client and keeps that client's newest envelope, which may come
 * before the round does. It commits the sum when all have sent, or from fold_ms on when enough
 * have. */
#include "zipnet/internal.h"

#include <mosaik/stream.h>

struct sender {
    struct aggregator *aggregator;
    struct mk_peer peer;
    struct mk_b32 dh;
    struct mk_consumer *consumer;
    struct mk_id round; /* of its newest envelope */
    struct mk_buf sum;
};

struct aggregator {
    struct lattice_driver base;
    const struct zipnet_content *content;
    struct mk_id stable_id;
    struct mk_producer *folds; /* NULL: this node is no aggregator */
    struct sender *senders[ZIPNET_CLIENTS_MAX];
    size_t n_senders;
    uint64_t clients_index; /* the version of `clients` that senders reflect */
    uint64_t folded_slot;
    struct lattice_proposal aggregate;
};
#define AGGREGATOR_OF(d) mk_container_of(d, struct aggregator, base)

/* --- senders ---------------------------------------------------------------------------------- */

static void aggregator_envelope(struct mk_consumer *c, uint64_t seq, struct mk_bytes item)
{
    struct sender *s = mk_consumer_owner(c);
    struct zipnet_envelope e;

    (void)seq;
    if (mk_decode(&e, &zipnet_envelope_type, item, NULL, NULL) != 0 ||
        e.sum.n != zipnet_sum_len(s->aggregator->content) || mk_id_eq(&e.round, &s->round))
        return;
    s->round = e.round;
    mk_buf_clear(&s->sum);
    mk_buf_put(&s->sum, e.sum.p, e.sum.n);
    lattice_wake(&s->aggregator->base);
}

static void aggregator_add(struct aggregator *g, const struct mk_peer *peer,
                           const struct mk_b32 *dh)
{
    static const struct mk_consumer_cbs cbs = {.item = aggregator_envelope};
    struct mk_consumer_options o = {.producer = *peer, .stable_id = g->stable_id};
    struct sender *s;

    for (size_t i = 0; i < g->n_senders; i++) {
        if (mk_peer_eq(&g->senders[i]->peer, peer))
            return;
    }
    s = g->senders[g->n_senders++] = mk_alloc(sizeof *s);
    *s = (struct sender){g, *peer, *dh};
    o.surface = mk_surface_id(&zipnet_envelopes, &g->stable_id);
    mk_consumer_open(mk_host_network(g->base.host), &s->consumer, &o, &cbs, s);
}

static void aggregator_drop(struct aggregator *g, size_t i)
{
    mk_consumer_close(g->senders[i]->consumer);
    mk_buf_done(&g->senders[i]->sum);
    mk_free(g->senders[i]);
    g->senders[i] = g->senders[--g->n_senders];
}

static void aggregator_follow_clients(struct aggregator *g, const struct mk_surfaces *s)
{
    struct mk_id cursor = {{0}};
    struct zipnet_joined client;
    struct mk_peer peer;

    if (g->clients_index == mk_surface_index(s, ZIPNET_CLIENTS))
        return;
    g->clients_index = mk_surface_index(s, ZIPNET_CLIENTS);
    for (size_t i = g->n_senders; i-- > 0;) {
        if (!zipnet_clients_get(s, &g->senders[i]->peer, &client) ||
            zipnet_key_order(&client.dh, &g->senders[i]->dh) != 0)
            aggregator_drop(g, i);
    }
    while (g->n_senders < ZIPNET_CLIENTS_MAX && zipnet_clients_next(s, &cursor, &peer, &client))
        aggregator_add(g, &peer, &client.dh);
}

/* --- folding ---------------------------------------------------------------------------------- */

/** Marks who has sent an envelope of this round, and adds those to sum unless it is NULL. */
static void aggregator_gather(const struct aggregator *g, const struct zipnet_round *round,
                              const struct mk_id *id, uint8_t *present, uint8_t *sum)
{
    for (size_t i = 0; i < g->n_senders; i++) {
        const struct sender *s = g->senders[i];
        const size_t place = zipnet_key_index(round->clients, &s->dh);

        if (place == round->clients.n || !mk_id_eq(&s->round, id))
            continue;
        lattice_bit_set(present, place);
        if (sum != NULL)
            zipnet_xor(sum, mk_buf_bytes(&s->sum));
    }
}

static void aggregator_fold(struct aggregator *g, const struct zipnet_round *round,
                            struct mk_arena *a)
{
    struct lattice_driver *d = &g->base;
    const struct mk_id id = zipnet_frame_of(g->content, &d->machine->deployment, round).round;
    uint8_t bits[LATTICE_BITMAP_LEN(ZIPNET_CLIENTS_MAX)] = {0}, *sum;
    const struct mk_bytes present = {bits, LATTICE_BITMAP_LEN(round->clients.n)};
    const size_t len = zipnet_sum_len(g->content);

    aggregator_gather(g, round, &id, bits, NULL);
    if (zipnet_present_check(g->content, round->clients.n, present, NULL) != 0)
        return;
    if (lattice_bit_count(present) < round->clients.n &&
        !lattice_reached(d, lattice_time_ms(&d->clock, round->slot, g->content->fold_ms)))
        return;
    if (!lattice_due(d, &g->aggregate, round->slot, 0))
        return;
    sum = mk_arena_take(a, len);
    aggregator_gather(g, round, &id, bits, sum);
    lattice_propose_signed(d, &g->aggregate, &zipnet_aggregate_type,
                           &(struct zipnet_aggregate){round->slot, id, present, {sum, len}});
    mk_producer_send_datum(g->folds, &zipnet_fold_type,
                           &(struct zipnet_fold){round->slot, id, present});
    g->folded_slot = round->slot;
}

static void aggregator_step(struct lattice_driver *d)
{
    struct aggregator *g = AGGREGATOR_OF(d);
    const struct mk_surfaces *s = mk_host_surfaces(d->host);
    struct mk_arena arena = {0};
    struct zipnet_round round;

    if (s == NULL || g->folds == NULL)
        return;
    aggregator_follow_clients(g, s);
    round = zipnet_round_of(s, &arena);
    /* The bond itself retries a command for longer than a round lasts. */
    if (round.slot > g->folded_slot)
        aggregator_fold(g, &round, &arena);
    mk_arena_done(&arena);
}

/* --- life cycle ------------------------------------------------------------------------------- */

static int aggregator_start(struct lattice_driver *d, struct mk_fault *reterr)
{
    struct aggregator *g = AGGREGATOR_OF(d);
    const struct mk_producer_options o = {.surface = mk_surface_id(&zipnet_folds, &g->stable_id),
                                          .stable_id = g->stable_id,
                                          .retain_items = 1,
                                          .slow = MK_SLOW_DROP};

    if (!zipnet_is_aggregator(g->content, mk_host_peer(d->host)))
        mk_host_log(d->host,
                    "this node is none of the content's `aggregators`, so it folds nothing");
    else if (mk_producer_open(mk_host_network(d->host), &g->folds, &o) != 0)
        return mk_fault(reterr, MK_EEXISTS, "this node aggregates for that zipnet already");
    return 0;
}

static void aggregator_stop(struct lattice_driver *d)
{
    struct aggregator *g = AGGREGATOR_OF(d);

    while (g->n_senders > 0)
        aggregator_drop(g, 0);
    if (g->folds != NULL)
        mk_producer_close(g->folds);
}

struct mk_driver *zipnet_aggregator_new(const struct coa_start *s)
{
    static const struct lattice_driver_ops ops = {aggregator_start, aggregator_step,
                                                  aggregator_stop};
    const struct zipnet *m = lattice_machine_of(s->machine);
    struct aggregator *g = lattice_driver_new(sizeof *g, &ops, s, &m->content.clock, MK_STR(""));

    g->content = &m->content;
    g->stable_id = s->stable_id;
    return &g->base.driver;
}
