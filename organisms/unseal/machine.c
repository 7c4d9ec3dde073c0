/* machine.c - unseal's rules: take a broadcast, collect its shares, commit the pool. */
#include "unseal/internal.h"

MK_STRUCT_DEFINE(unseal_taken, "UnsealTaken", UNSEAL_TAKEN_TABLE)

#define UNSEAL_OF(m) mk_container_of(m, struct unseal, base)

static void machine_finish(struct unseal *m, struct mk_apply *a, uint32_t cause,
                           struct unseal_orders orders)
{
    const struct unseal_pool pool = {
        m->base.slot, {cause}, m->taken.broadcast, m->taken.voided, orders};

    lattice_finish(&m->base, a, &pool);
    m->voided += pool.voided;
    m->taken = (struct unseal_taken){0};
    lattice_opening_clear(&m->opening);
}

static void machine_abandon(struct lattice_machine *base, struct mk_apply *a,
                            enum lattice_cause_tag cause)
{
    struct unseal *m = UNSEAL_OF(base);

    machine_finish(m, a, m->taken.broadcast.some ? cause : lattice_cause_NoInput,
                   (struct unseal_orders){0});
}

static int machine_take(struct unseal *m, struct mk_apply *a, const struct unseal_take *t)
{
    struct lattice_label label = {m->base.deployment, LATTICE_ORDER};
    struct zipnet_broadcast b;
    int rv = lattice_cited(&m->base, a, &b, 0, &zipnet_evidence, "broadcast");

    if (rv != 0)
        return rv;
    if (b.slot == m->base.slot && m->taken.broadcast.some)
        return mk_refuse(a, "broadcast: it is taken already");
    rv = lattice_enter(&m->base, a, b.slot);
    if (rv != 0)
        return rv;
    label.slot = b.slot;
    for (size_t i = 0; i < b.items.n && i < LATTICE_OPENING_MAX; i++) {
        if (b.items.v[i].n == m->payload && lattice_sealed_check(&label, b.items.v[i]))
            lattice_opening_add(&m->opening, &label, b.items.v[i]);
    }
    m->taken =
        (struct unseal_taken){{true, t->broadcast}, (uint16_t)(b.items.n - m->opening.sealed.n)};
    if (m->opening.sealed.n == 0)
        machine_finish(m, a, b.cause.tag, (struct unseal_orders){0});
    return 0;
}

bool unseal_orders_have(struct unseal_orders orders, struct mk_bytes tx)
{
    for (size_t i = 0; i < orders.n; i++) {
        if (mk_bytes_eq(orders.v[i].tx, tx))
            return true;
    }
    return false;
}

static void machine_open(struct unseal *m, struct mk_apply *a)
{
    struct unseal_order *v = mk_arena_take(mk_apply_arena(a), m->opening.sealed.n * sizeof *v);
    struct unseal_orders orders = {v, 0};

    for (size_t i = 0; i < m->opening.sealed.n; i++) {
        struct unseal_order order;

        if (lattice_unpad(&order, &unseal_order_type, lattice_opening_read(&m->opening, a, i),
                          NULL) == 0 &&
            !unseal_orders_have(orders, order.tx))
            v[orders.n++] = order;
        else
            m->taken.voided++;
    }
    machine_finish(m, a, lattice_cause_Done, orders);
}

static int machine_apply(struct lattice_machine *base, struct mk_apply *a, const void *command)
{
    const struct unseal_command *c = command;
    struct unseal *m = UNSEAL_OF(base);
    int rv;

    if (c->tag == unseal_command_Take)
        return machine_take(m, a, &c->u.take);
    rv = lattice_opening_take(&m->opening, a, &c->u.shares);
    if (rv == 0 && lattice_opening_complete(&m->opening))
        machine_open(m, a);
    return rv;
}

static void machine_describe(const struct lattice_machine *base, struct mk_buf *text, uint64_t slot,
                             const void *item)
{
    const struct unseal_pool *pool = item;

    (void)slot;
    if (pool == NULL)
        lattice_opening_describe(&UNSEAL_OF(base)->opening, text);
    else if (pool->cause.tag == lattice_cause_Done)
        mk_buf_printf(text, "orders %zu, void %u", pool->orders.n, pool->voided);
    else
        mk_buf_put_str(text, pool->broadcast.some ? "nothing was opened" : "no broadcast came");
}

int unseal_machine_new(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct lattice_rules rules = {.name = "unseal",
                                               .version = 1,
                                               .surfaces = unseal_surfaces,
                                               .n_surfaces = UNSEAL_SURFACES,
                                               .result = UNSEAL_POOL,
                                               .command = &unseal_command_type,
                                               .apply = machine_apply,
                                               .describe = machine_describe,
                                               .n_stages = 1,
                                               .abandon = machine_abandon};
    const struct unseal_content *c = s->content;
    struct unseal *m = lattice_machine_new(sizeof *m, &rules, s);

    (void)reterr;
    m->payload = c->payload;
    m->base.state.scalars_type = &unseal_taken_type;
    m->base.state.scalars = &m->taken;
    lattice_opening_init(&m->opening, &m->base, &c->key);
    lattice_machine_reads(&m->base, &c->zipnet, &zipnet_evidence);
    *ret = lattice_machine_ready(&m->base);
    return 0;
}
