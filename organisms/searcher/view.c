/* view.c - simulations. atelier's own executor runs them, so the orders stand as they will in the
 * block. Behind them come the reads: each pool's reserves, and last the contract's balance. */
#include "searcher/bot.h"

#include <string.h>

#define ASIDE_MS (3600u * 1000)
#define INTRODUCTIONS_MAX 128u /* new pools in one view; nodes cap the gas of a simulation */
#define PROBES 2u              /* of the executor, before the reads */

void searcher_set_aside(struct searcher_bot *b, struct searcher_watched *w, const char *why)
{
    const struct evm_address address = searcher_address(w->pool.address);
    char text[EVM_ADDRESS_TEXT];

    w->aside_until_ms = searcher_now_ms(b) + ASIDE_MS;
    w->strikes = 0;
    searcher_trouble(b, "%s is set aside for an hour (%s)", evm_address_text(&address, text), why);
}

/** What the i-th call returned; NULL if it failed. */
static const json_t *view_returned(const struct atelier_run *run, size_t i)
{
    const json_t *result = json_array_get(run->calls, i);

    return evm_json_succeeded(result) ? json_object_get(result, "returnData") : NULL;
}

evm_wei searcher_held_after(const struct atelier_run *run)
{
    evm_wei held = 0;

    searcher_get_number(&held, view_returned(run, json_array_size(run->calls) - 1), 0);
    return held;
}

static void view_executed(struct atelier_executor *x, const struct mk_fault *fault)
{
    struct searcher_bot *b = mk_container_of(x, struct searcher_bot, executor);

    lattice_wake(&b->base);
    if (fault == NULL && evm_word_eq(&x->run.built.parent, &b->round.observation.parent)) {
        b->simulated(b, &x->run);
        return;
    }
    if (fault != NULL)
        searcher_trouble(b, "rpc: %s", fault->text);
    b->round.viewing = b->round.viewed = false;
    b->head.slot = 0;
}

/** reads is taken. */
static void view_execute(struct searcher_bot *b, struct atelier_list list, json_t *reads)
{
    struct atelier_executor *x = &b->executor;

    json_array_append_new(reads, searcher_balance_call(&b->terms.wrapped, &b->terms.contract));
    json_decref(x->reads);
    x->reads = reads;
    x->done = view_executed;
    x->loop = b->base.loop;
    x->content = &b->atelier;
    x->rpc_url = b->rpc_url;
    list.slot = b->round.slot;
    list.fixed = true;
    list.orders = b->round.orders;
    atelier_executor_start(x, &list);
}

/* --- the view --------------------------------------------------------------------------------- */

static bool view_read_tokens(const struct searcher_bot *b, struct searcher_watched *w,
                             const struct atelier_run *run, size_t at)
{
    struct evm_address first, second;

    if (!searcher_get_address(&first, view_returned(run, at), 0) ||
        !searcher_get_address(&second, view_returned(run, at + 1), 0))
        return false;
    w->coin_first = evm_address_eq(&first, &b->terms.wrapped);
    memcpy(w->pool.token, w->coin_first ? second.b : first.b, sizeof w->pool.token);
    return w->coin_first || evm_address_eq(&second, &b->terms.wrapped);
}

static void view_read_pools(struct searcher_bot *b, const struct atelier_run *run)
{
    struct searcher_pool *pools =
        mk_arena_take(&b->round.arena, b->settings.pools.n * sizeof *pools);
    size_t at = lattice_bit_count(run->built.kept) + PROBES;

    b->round.view.pools = pools;
    for (size_t i = 0; i < b->settings.pools.n; i++) {
        struct searcher_watched *w = &b->watched[i];
        const json_t *reserves;

        if (!w->asked)
            continue;
        reserves = view_returned(run, at++);
        if (!w->known) {
            w->known = view_read_tokens(b, w, run, at);
            at += 2;
        }
        if (w->known && searcher_get_number(&w->pool.coin, reserves, !w->coin_first) &&
            searcher_get_number(&w->pool.amount, reserves, w->coin_first))
            pools[b->round.view.n_pools++] = w->pool;
        else
            searcher_set_aside(b, w, "it is no Uniswap V2 pool of the wrapped coin");
    }
}

static void view_read_touched(struct searcher_round *r, struct searcher_order *o,
                              const json_t *logs)
{
    uint16_t *pools = mk_arena_take(&r->arena, r->view.n_pools * sizeof *pools);
    bool touched[SEARCHER_POOLS_MAX] = {false};
    struct evm_address by;

    o->pools = pools;
    for (size_t i = 0; i < json_array_size(logs); i++) {
        if (evm_json_get_exact(&by, sizeof by,
                               json_object_get(json_array_get(logs, i), "address")) != 0)
            continue;
        for (uint16_t k = 0; k < r->view.n_pools; k++) {
            if (!touched[k] && memcmp(r->view.pools[k].address, by.b, sizeof by.b) == 0) {
                touched[k] = true;
                pools[o->n_pools++] = k;
            }
        }
    }
}

static void view_read_orders(struct searcher_bot *b, const struct atelier_run *run)
{
    struct searcher_round *r = &b->round;
    struct searcher_order *orders = mk_arena_take(&r->arena, r->orders.n * sizeof *orders);
    struct atelier_entry *kept = mk_arena_take(&r->arena, r->orders.n * sizeof *kept);
    size_t n = 0;

    for (size_t i = 0; i < r->orders.n; i++) {
        if (!lattice_bit(run->built.kept, i))
            continue;
        kept[n] = r->orders.v[i];
        r->nonce += evm_address_eq(&kept[n].sender, &b->account.address);
        memcpy(orders[n].hash, kept[n].hash.b, sizeof orders[n].hash);
        view_read_touched(r, &orders[n], json_object_get(json_array_get(run->calls, n), "logs"));
        n++;
    }
    r->orders = (struct atelier_entries){kept, n};
    r->view.orders = orders;
    r->view.n_orders = n;
}

static void view_simulated(struct searcher_bot *b, const struct atelier_run *run)
{
    b->round.view = (struct searcher_view){
        .number = run->built.number, .base_fee = run->base_fee, .reserve = b->offer.reserve};
    b->round.held = searcher_held_after(run);
    view_read_pools(b, run);
    view_read_orders(b, run);
    searcher_round_viewed(b);
}

static json_t *view_reads(struct searcher_bot *b)
{
    const uint64_t now_ms = searcher_now_ms(b);
    json_t *reads = json_array();
    unsigned introduced = 0;

    for (size_t i = 0; i < b->settings.pools.n; i++) {
        struct searcher_watched *w = &b->watched[i];
        const struct evm_address pool = searcher_address(w->pool.address);

        w->asked = w->aside_until_ms <= now_ms && (w->known || introduced++ < INTRODUCTIONS_MAX);
        if (w->asked)
            json_array_append_new(reads, searcher_read_call(&pool, "getReserves()", NULL));
        if (w->asked && !w->known) {
            json_array_append_new(reads, searcher_read_call(&pool, "token0()", NULL));
            json_array_append_new(reads, searcher_read_call(&pool, "token1()", NULL));
        }
    }
    return reads;
}

void searcher_view_begin(struct searcher_bot *b, const struct lattice_item *pool,
                         const struct lattice_item *routed)
{
    struct searcher_round *r = &b->round;
    struct unseal_pool copy = {0};
    struct offer_routed legs = {0};

    r->viewing = true;
    r->viewed = r->asking = false;
    r->nonce = b->head.nonce;
    r->observation = (struct searcher_observation){r->slot, b->head.block.hash};
    if (pool != NULL) {
        r->observation.pool = (struct mk_opt_evidence_pointer){true, pool->exhibit.pointer};
        mk_datum_copy(&copy, &unseal_pool_type, pool->value, &r->arena);
    }
    r->orders = atelier_list_orders(copy.orders, b->atelier.chain_id, &r->arena);
    if (routed != NULL)
        mk_datum_copy(&legs, &offer_routed_type, routed->value, &r->arena);
    if (b->atelier.routed)
        r->orders = atelier_list_with_legs(r->orders, legs.legs, &b->atelier, &r->arena);
    b->simulated = view_simulated;
    view_execute(b, (struct atelier_list){0}, view_reads(b));
}

/* --- a bundle behind it ----------------------------------------------------------------------- */

struct atelier_list searcher_bundle_list(const struct searcher_bot *b,
                                         const struct offer_bundle *bundle, struct mk_arena *a)
{
    struct atelier_entry *entries = mk_arena_take(a, bundle->txs.n * sizeof *entries);

    /* An invalid one stays empty, and the executor leaves its bundle out. */
    for (size_t i = 0; i < bundle->txs.n; i++)
        (void)atelier_entry_decode(&entries[i], bundle->txs.v[i], b->atelier.chain_id);
    return (struct atelier_list){.bundle = {entries, bundle->txs.n}, .winner.bundle = *bundle};
}

void searcher_simulate(struct searcher_bot *b, const struct offer_bundle *bundle,
                       void (*done)(struct searcher_bot *b, const struct atelier_run *run))
{
    b->simulated = done;
    view_execute(b, searcher_bundle_list(b, bundle, &b->round.arena), json_array());
}

bool searcher_bundle_ran(struct searcher_revert *ret, const struct atelier_run *run)
{
    if (lattice_bit(run->built.kept, run->list.orders.n))
        return true;
    *ret = (struct searcher_revert){0};
    for (unsigned why = 0; why < ATELIER_WHYS; why++) {
        if (run->left_out[why] > 0)
            mk_fault(&ret->reason, 0, "atelier would leave it out (%s)",
                     atelier_why_type.fields[why].name);
    }
    for (size_t i = lattice_bit_count(run->built.kept); i + 1 < json_array_size(run->calls); i++) {
        if (!evm_json_succeeded(json_array_get(run->calls, i))) {
            *ret = searcher_revert_of(json_array_get(run->calls, i));
            break;
        }
    }
    return false;
}
