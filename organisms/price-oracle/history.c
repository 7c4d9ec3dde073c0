/* history.c - a queue of ticks that drops what is older than an hour. */
#include "price-oracle/history.h"

#define WINDOW_MS 3600000u
#define ENTRIES_MAX 65536u

static void history_count(struct price_oracle_history *h, const struct price_oracle_past *p,
                          int sign)
{
    h->n += (size_t)sign;
    if (!p->priced)
        return;
    h->n_priced += (size_t)sign;
    h->price_sum += sign * p->tick.price.mantissa;
    h->confidence_sum += sign * p->tick.confidence.mantissa;
}

static void history_drop_first(struct price_oracle_history *h)
{
    struct price_oracle_past *p = h->first;

    history_count(h, p, -1);
    h->first = p->next;
    if (h->latest == p)
        h->latest = NULL;
    mk_buf_done(&p->exhibit);
    mk_free(p);
}

void price_oracle_history_clear(struct price_oracle_history *h)
{
    while (h->first != NULL)
        history_drop_first(h);
}

static struct price_oracle_past *history_entry(const struct mk_exhibit *e)
{
    struct price_oracle_past *p = mk_alloc(sizeof *p);
    struct price_tick *t = &p->tick;
    struct mk_exhibit bare = *e;

    p->link.digest = mk_schema_digest(e->marker ? &mk_retirement_marker_type : &price_tick_type);
    p->link.payload = mk_hash(e->payload);
    p->priced = !e->marker && mk_decode(t, &price_tick_type, e->payload, NULL, NULL) == 0 &&
                t->price.mantissa > 0 && t->price.mantissa <= SOURCES_PRICE_MAX &&
                t->confidence.mantissa >= 0 && t->confidence.mantissa <= SOURCES_PRICE_MAX;
    t->pair = (struct price_pair){0}; /* it points into e */
    p->n_links = e->between.n;
    bare.between.n = 0;
    mk_encode(&p->exhibit, &mk_exhibit_type, &bare);
    return p;
}

const struct price_oracle_past *price_oracle_history_add(struct price_oracle_history *h,
                                                         const struct mk_exhibit *e)
{
    struct price_oracle_past *p = history_entry(e);

    if (!mk_id_eq(&h->deployment, &e->certificate.head.deployment))
        price_oracle_history_clear(h);
    h->deployment = e->certificate.head.deployment;
    if (h->latest != NULL && h->latest->tick.seq + 1 == p->tick.seq)
        p->previous_ms = h->latest->tick.timestamp_ms;
    while (h->first != NULL &&
           (h->n == ENTRIES_MAX || h->first->tick.timestamp_ms + WINDOW_MS <= p->tick.timestamp_ms))
        history_drop_first(h);
    if (h->first == NULL)
        h->first = p;
    else
        h->last->next = p;
    h->last = p;
    history_count(h, p, 1);
    if (p->priced) {
        mk_i128_d n = h->n_priced;

        p->mean_price = (h->price_sum + n / 2) / n;
        p->mean_confidence = (h->confidence_sum + n - 1) / n;
        h->latest = p;
    }
    return p;
}

const struct price_oracle_past *price_oracle_history_at(const struct price_oracle_history *h,
                                                        uint64_t unix_s)
{
    const struct price_oracle_past *p = h->first;

    while (p != NULL && !(p->priced && p->tick.timestamp_ms / 1000 >= unix_s))
        p = p->next;
    if (p == NULL || p->tick.timestamp_ms / 1000 == unix_s)
        return p;
    return p->previous_ms > 0 && p->previous_ms / 1000 < unix_s ? p : NULL;
}

void price_oracle_history_prove(struct mk_buf *out, const struct price_oracle_past *p)
{
    struct mk_arena arena = {0};
    struct mk_chain_link *links = mk_arena_take(&arena, (p->n_links + 1) * sizeof *links);
    struct mk_exhibit e;

    if (mk_decode(&e, &mk_exhibit_type, mk_buf_bytes(&p->exhibit), &arena, NULL) == 0) {
        e.between.v = links;
        for (const struct price_oracle_past *q = p->next; q != NULL && e.between.n < p->n_links;
             q = q->next)
            links[e.between.n++] = q->link;
        mk_encode(out, &mk_exhibit_type, &e);
    }
    mk_arena_done(&arena);
}
