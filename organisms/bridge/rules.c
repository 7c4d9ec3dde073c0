/* rules.c - a stall's keys, its card and its price (bridge.h). */
#include "bridge/bridge.h"

#define RULES_BUSY_BPS 8000u
#define RULES_IDLE_BPS 3333u
#define RULES_HOUR_S 3600u

const struct bridge_stall *bridge_stall_of(const struct bridge_content *c,
                                           const struct mk_id *provider)
{
    for (size_t i = 0; i < c->stalls.n; i++)
        if (mk_id_eq(&c->stalls.v[i].provider, provider))
            return &c->stalls.v[i];
    return NULL;
}

bool bridge_has_backend(const struct bridge_content *c, struct mk_str kind)
{
    for (size_t i = 0; i < c->backends.n; i++)
        if (mk_str_eq(c->backends.v[i], kind))
            return true;
    return false;
}

void bridge_keys_of(struct bridge_keys *ret, const struct mk_id *secret,
                    const struct bridge_stall *stall)
{
    struct mk_buf name = {0};
    struct mk_id seed;

    mk_buf_put(&name, stall->region.p, stall->region.n);
    mk_buf_put_str(&name, stall->tdx ? "+tdx" : "");
    seed = compute_secret(secret, "operator", mk_buf_bytes(&name));
    mk_key_from_seed(&ret->operator_, seed.b);
    ret->provider = compute_provider_id(&ret->operator_.peer);
    ret->reply_secret = compute_secret(secret, "reply", mk_buf_bytes(&name));
    mk_x25519(ret->reply.b, ret->reply_secret.b, NULL);
    mk_wipe(&seed, sizeof seed);
    mk_buf_done(&name);
}

const struct bridge_offer *bridge_offer_next(const struct bridge_offer *offers, size_t n,
                                             uint64_t least)
{
    const struct bridge_offer *largest = NULL;

    for (size_t i = 0; i < n; i++) {
        if (offers[i].size.millicores >= least)
            return &offers[i];
        if (largest == NULL || offers[i].size.millicores > largest->size.millicores)
            largest = &offers[i];
    }
    return largest;
}

void bridge_card_fill(struct compute_card *io, struct bridge_size granted,
                      const struct bridge_offer *offer)
{
    io->capabilities.max_cpu_millicores = granted.millicores;
    io->capabilities.max_ram_mib = granted.ram_mib;
    io->declared_rates = (struct compute_rates){0};
    if (offer == NULL)
        return;
    io->capabilities.max_cpu_millicores += offer->size.millicores;
    io->capabilities.max_ram_mib += offer->size.ram_mib;
    io->declared_rates = (struct compute_rates){&offer->rate, 1};
}

static uint64_t rules_scale_up(uint64_t x, uint64_t times, uint64_t per)
{
    return (uint64_t)(((mk_u128_d)x * times + per - 1) / per);
}

uint64_t bridge_price_next(const struct bridge_rates *r, uint64_t price, uint64_t cost,
                           uint64_t busy_bps, bool lost)
{
    const uint64_t least = rules_scale_up(cost, COMPUTE_BPS + r->margin_bps, COMPUTE_BPS);

    if (busy_bps >= RULES_BUSY_BPS)
        price += rules_scale_up(price, r->step_bps, COMPUTE_BPS);
    else if (busy_bps < RULES_IDLE_BPS && lost)
        price -= price * r->step_bps / COMPUTE_BPS;
    return mk_min(mk_max(price, least), r->ceiling);
}

bool bridge_cost_within(uint64_t *ret, uint64_t seconds, uint64_t hour, uint64_t spent,
                        uint64_t cap)
{
    *ret = rules_scale_up(hour, seconds, RULES_HOUR_S);
    return spent <= cap && *ret <= cap - spent;
}
