/* price.c - follows the oracle's price of the coin, for quotes and for the cost of machines. */
#include "searcher/bot.h"

#define REOPEN_MS 1000u

struct searcher_price {
    struct searcher_bot *bot;
    struct mk_bond *bond;
    struct mk_surface_spec surface;
    struct mk_feed *feed;
    uint64_t reopen_ms;
    struct price_tick tick; /* the newest; zero before the first */
};

static void price_ticked(struct mk_feed *feed, uint64_t index, struct mk_bytes item)
{
    struct searcher_price *p = mk_feed_owner(feed);

    (void)index;
    if (mk_decode(&p->tick, &price_tick_type, item, NULL, NULL) != 0)
        p->tick.stale = true;
    p->tick.pair = (struct price_pair){0}; /* it points into the item */
    lattice_wake(&p->bot->base);
}

static void price_ended(struct mk_feed *feed, int status, const struct mk_fault *fault)
{
    struct searcher_price *p = mk_feed_owner(feed);

    searcher_trouble(p->bot, "oracle: %s", fault != NULL ? fault->text : mk_strerror(status));
    mk_feed_close(feed);
    p->feed = NULL;
    p->reopen_ms = searcher_now_ms(p->bot) + REOPEN_MS;
}

bool searcher_price_get(struct searcher_price *p, struct price_decimal *ret, uint64_t max_age_ms)
{
    if (p->tick.timestamp_ms == 0)
        return searcher_trouble(p->bot, "oracle: no tick of %s has come yet", p->surface.name);
    if (p->tick.stale || p->tick.price.mantissa <= 0 ||
        lattice_reached(&p->bot->base, p->tick.timestamp_ms + max_age_ms))
        return searcher_trouble(p->bot, "oracle: the price of %s is stale", p->surface.name);
    *ret = p->tick.price;
    return true;
}

void searcher_price_step(struct searcher_price *p)
{
    static const struct mk_feed_cbs cbs = {.item = price_ticked, .ended = price_ended};

    if (p->feed == NULL && lattice_reached(&p->bot->base, p->reopen_ms))
        mk_feed_open(p->bond, &p->feed, &p->surface, &(struct mk_feed_options){MK_FEED_NEWEST},
                     &cbs, p);
}

int searcher_price_open(struct searcher_bot *b, struct mk_fault *reterr)
{
    struct mk_arena *a = &b->base.arena;
    struct searcher_price *p = b->price = mk_arena_take(a, sizeof *p);
    struct mk_fault why;

    p->bot = b;
    p->surface = price_feed_surface(mk_arena_str(a, b->settings.pair).p);
    if (searcher_file_bond(b->base.loop, mk_host_network(b->base.host), &p->bond,
                           searcher_path(b, b->settings.oracle_file),
                           mk_arena_str(a, b->settings.oracle).p, &why) != 0)
        return mk_fault_from(
            reterr, MK_EINVALID, &why,
            "quotes and machines need a price; see the settings oracle_file and oracle (%.280s)",
            why.text);
    return 0;
}

void searcher_price_close(struct searcher_price *p)
{
    mk_feed_close(p->feed);
    mk_bond_close(p->bond);
}
