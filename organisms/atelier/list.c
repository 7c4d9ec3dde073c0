/* list.c - the order of a block's transactions, and the division of its bid (internal.h). */
#include "atelier/internal.h"

#include <internal/libc.h>

#include <stdlib.h>
#include <string.h>

MK_STRUCT_DEFINE(atelier_entry, "AtelierEntry", ATELIER_ENTRY_TABLE)
MK_SEQ_DEFINE(atelier_entries, atelier_entry, LATTICE_LIST_MAX, 0)
MK_STRUCT_DEFINE(atelier_list, "AtelierList", ATELIER_LIST_TABLE)

size_t atelier_list_len(const struct atelier_list *l)
{
    return l->orders.n + l->bundle.n;
}

const struct atelier_entry *atelier_list_at(const struct atelier_list *l, size_t i)
{
    return i < l->orders.n ? &l->orders.v[i] : &l->bundle.v[i - l->orders.n];
}

static int list_by_priority(const void *x, const void *y)
{
    const struct atelier_entry *a = x, *b = y;

    if (a->priority != b->priority)
        return a->priority > b->priority ? -1 : 1;
    return memcmp(&a->hash, &b->hash, sizeof a->hash);
}

static bool list_precedes_by_nonce(const struct atelier_entry *a, const struct atelier_entry *b)
{
    return a->nonce != b->nonce ? a->nonce < b->nonce
                                : memcmp(&a->hash, &b->hash, sizeof a->hash) < 0;
}

void atelier_arrange(struct atelier_entry *v, size_t n)
{
    if (n > 1)
        mk_sort(v, n, sizeof *v, list_by_priority);
    for (size_t i = 0; i < n; i++) {
        for (size_t k = i + 1; k < n; k++) {
            if (evm_address_eq(&v[k].sender, &v[i].sender) &&
                list_precedes_by_nonce(&v[k], &v[i])) {
                const struct atelier_entry later = v[i];

                v[i] = v[k];
                v[k] = later;
            }
        }
    }
}

bool atelier_entry_decode(struct atelier_entry *ret, struct mk_bytes raw, uint64_t chain_id)
{
    struct evm_address sender;
    struct evm_tx tx;

    if (evm_tx_decode(&tx, &sender, raw, NULL) != 0 || tx.chain_id != chain_id)
        return false;
    *ret = (struct atelier_entry){evm_tx_hash(raw),    sender, sender, tx.nonce,
                                  tx.max_priority_fee, tx.gas, raw};
    return true;
}

struct atelier_entries atelier_list_orders(struct unseal_orders orders, uint64_t chain_id,
                                           struct mk_arena *a)
{
    struct atelier_entry *v = mk_arena_take(a, orders.n * sizeof *v);
    size_t n = 0;

    for (size_t i = 0; i < orders.n; i++) {
        if (!atelier_entry_decode(&v[n], orders.v[i].tx, chain_id))
            continue;
        if (orders.v[i].refund.some)
            v[n].refund = orders.v[i].refund.v;
        n++;
    }
    atelier_arrange(v, n);
    return (struct atelier_entries){v, n};
}

static bool list_has(const struct atelier_entry *v, size_t n, const struct evm_word *hash)
{
    while (n > 0 && !evm_word_eq(&v[n - 1].hash, hash))
        n--;
    return n > 0;
}

struct atelier_entries atelier_list_with_legs(struct atelier_entries orders,
                                              struct lattice_legs legs,
                                              const struct atelier_content *c, struct mk_arena *a)
{
    struct atelier_entry *v = mk_arena_take(a, (orders.n + legs.n) * sizeof *v);
    size_t n = 0, n_legs;

    for (size_t i = 0; i < legs.n; i++) {
        /* A router could otherwise name any user for the refund. */
        if (!atelier_entry_decode(&v[n], legs.v[i].tx, c->chain_id) ||
            !evm_address_eq(&v[n].sender, &legs.v[i].origin.user) || list_has(v, n, &v[n].hash))
            continue;
        if (c->escrow.some)
            v[n].refund = c->escrow.v;
        n++;
    }
    n_legs = n;
    for (size_t i = 0; i < orders.n; i++) {
        if (list_has(v, n_legs, &orders.v[i].hash))
            continue;
        v[n] = orders.v[i];
        /* tally knows legs by this address. */
        if (c->escrow.some && evm_address_eq(&v[n].refund, &c->escrow.v))
            v[n].refund = v[n].sender;
        n++;
    }
    atelier_arrange(v, n);
    return (struct atelier_entries){v, n};
}

bool atelier_list_satisfies(const struct atelier_list *l, struct mk_bytes kept)
{
    const struct lattice_hashes needed = l->winner.bundle.depends_on;

    for (size_t k = 0; k < needed.n; k++) {
        bool found = false;

        for (size_t i = 0; i < l->orders.n && !found; i++)
            found = lattice_bit(kept, i) && evm_word_eq(&l->orders.v[i].hash, &needed.v[k]);
        if (!found)
            return false;
    }
    return true;
}

void atelier_split(struct atelier_candidate *io, const struct atelier_content *c, evm_wei offered,
                   evm_wei price)
{
    io->flow = io->orders.n > 0 ? price * c->flow_bps / ATELIER_BPS : 0;
    io->builder = price * c->builder_bps / ATELIER_BPS;
    io->back = offered - price;
    io->value = price - io->flow - io->builder;
    io->earned = c->payer ? offered - io->value : offered;
}

struct atelier_candidate atelier_list_candidate(const struct atelier_list *l,
                                                const struct atelier_content *c,
                                                struct mk_bytes kept, struct mk_arena *a)
{
    struct atelier_order *orders = mk_arena_take(a, l->orders.n * sizeof *orders);
    struct atelier_candidate out = {l->slot, .time = lattice_time_ms(&c->clock, l->slot, 0) / 1000,
                                    .orders.v = orders, .pool = l->pool, .outcome = l->outcome};

    for (size_t i = 0; i < l->orders.n; i++) {
        if (lattice_bit(kept, i))
            orders[out.orders.n++] =
                (struct atelier_order){l->orders.v[i].hash, l->orders.v[i].refund};
    }
    if (lattice_bit(kept, l->orders.n)) {
        out.bid = (struct mk_opt_id){true, l->winner.bid};
        out.payee = l->winner.bundle.payee;
        atelier_split(&out, c, l->winner.offered, l->winner.price);
    }
    return out;
}
