/* purse.c - the note `spent`: what was spent, and where each grant's machine was asked for.
 *
 * A purchase is durable before its request leaves. So a crash neither passes a cap nor pays twice,
 * and the next start repeats the very same request. */
#include "bridge/os.h"
#include "bridge/shop.h"

#include <inttypes.h>

#define PURSE_NOTE "spent"
#define PURSE_RETRY_MS 5000u

MK_STRUCT_DEFINE(bridge_purchase, "BridgePurchase", BRIDGE_PURCHASE_TABLE)
MK_SEQ_DEFINE(bridge_purchases, bridge_purchase, BRIDGE_MACHINES_MAX, 0)
MK_STRUCT_DEFINE(bridge_spent, "BridgeSpent", BRIDGE_SPENT_TABLE)

int bridge_purse_open(struct bridge_shop *s, struct mk_fault *reterr)
{
    struct bridge_purse *p = &s->purse;
    struct mk_arena arena = {0};
    struct mk_buf note = {0};
    int rv = mk_host_noted(s->host, PURSE_NOTE, &note);

    if (rv == 0)
        rv = mk_decode(&p->spent, &bridge_spent_type, mk_buf_bytes(&note), &arena, NULL);
    for (size_t i = 0; rv == 0 && i < p->spent.purchases.n; i++)
        p->purchases[i] = p->spent.purchases.v[i];
    p->spent.purchases.v = p->purchases;
    mk_arena_done(&arena);
    mk_buf_done(&note);
    if (rv == 0 || rv == MK_ENOTFOUND)
        return 0;
    return mk_fault(reterr, MK_EIO,
                    "the note `" PURSE_NOTE
                    "`: %s; restore it, or remove it and let the caps count from zero",
                    mk_strerror(rv));
}

bool bridge_purse_affords(const struct bridge_shop *s, uint64_t *ret_cost,
                          const struct bridge_place *p, uint64_t ms)
{
    const struct bridge_cap *cap = &s->fleet.settings.cap.v;
    const struct bridge_spent *spent = &s->purse.spent;
    const uint64_t seconds = compute_units(ms, SOCIETY_SECOND_MS);

    *ret_cost = 0;
    return p->type == NULL ||
           (bridge_cost_within(ret_cost, seconds, p->type->hour, spent->today, cap->day) &&
            bridge_cost_within(ret_cost, seconds, p->type->hour, spent->this_month, cap->month));
}

void bridge_purse_spend(struct bridge_shop *s, struct bridge_purchase *io)
{
    struct bridge_spent *spent = &s->purse.spent;

    io->day = spent->day;
    spent->today += io->cost;
    spent->this_month += io->cost;
    spent->total += io->cost;
    if (io->cost > 0)
        bridge_event(s, "spend", NULL, "%" PRIu64 " micro-dollars are set aside", io->cost);
}

static bool purse_same_month(uint32_t day, uint32_t other)
{
    return bridge_date_month(day * SOCIETY_DAY_MS) == bridge_date_month(other * SOCIETY_DAY_MS);
}

void bridge_purse_refund(struct bridge_shop *s, struct bridge_purchase *io)
{
    struct bridge_spent *spent = &s->purse.spent;

    if (io->day == spent->day)
        spent->today -= io->cost;
    if (purse_same_month(io->day, spent->day))
        spent->this_month -= io->cost;
    spent->total -= io->cost;
    if (io->cost > 0)
        bridge_event(s, "spend", NULL, "%" PRIu64 " micro-dollars are free again", io->cost);
    io->cost = 0;
    io->site = 0;
    bridge_purse_put(s, io);
}

struct bridge_purchase *bridge_purse_find(struct bridge_shop *s, const struct mk_id *grant)
{
    for (size_t i = 0; i < s->purse.spent.purchases.n; i++)
        if (mk_id_eq(&s->purse.purchases[i].grant, grant))
            return &s->purse.purchases[i];
    return NULL;
}

uint64_t bridge_purse_put(struct bridge_shop *s, const struct bridge_purchase *p)
{
    struct bridge_purchase *kept = bridge_purse_find(s, &p->grant);

    if (kept == NULL && s->purse.spent.purchases.n == BRIDGE_MACHINES_MAX)
        return UINT64_MAX;
    if (kept == NULL)
        kept = &s->purse.purchases[s->purse.spent.purchases.n++];
    *kept = *p;
    bridge_wake(s, 0);
    return ++s->purse.version;
}

void bridge_purse_forget(struct bridge_shop *s, const struct mk_id *grant)
{
    struct bridge_purchase *kept = bridge_purse_find(s, grant);

    if (kept == NULL)
        return;
    *kept = s->purse.purchases[--s->purse.spent.purchases.n];
    s->purse.version++;
}

static void purse_written(struct mk_note *n, int status)
{
    struct bridge_shop *s = mk_container_of(n, struct bridge_shop, purse.note);
    struct bridge_purse *p = &s->purse;

    if (status == 0)
        p->durable = p->writing;
    else if (p->retry_ms == 0)
        bridge_event(s, "spend", NULL,
                     "`" PURSE_NOTE "` cannot be written, so nothing is bought: %s",
                     mk_strerror(status));
    p->retry_ms = status == 0 ? 0 : bridge_ms(s) + PURSE_RETRY_MS;
    p->writing = 0;
    bridge_wake(s, 0);
}

static void purse_begin_day(struct bridge_shop *s, uint32_t day)
{
    struct bridge_spent *spent = &s->purse.spent;

    if (!purse_same_month(day, spent->day))
        spent->this_month = 0;
    spent->today = 0;
    spent->day = day;
    /* A crash just after a final log leaves a purchase that no job will claim. */
    for (size_t i = spent->purchases.n; i-- > 0;)
        if (spent->purchases.v[i].valid_to / SOCIETY_DAY_MS + 1 < day)
            bridge_purse_forget(s, &spent->purchases.v[i].grant);
}

void bridge_purse_turn(struct bridge_shop *s)
{
    const uint32_t day = (uint32_t)(s->module_ms / SOCIETY_DAY_MS);
    struct bridge_purse *p = &s->purse;
    struct mk_buf note = {0};

    if (day > p->spent.day)
        purse_begin_day(s, day);
    if (p->writing != 0 || p->durable == p->version || bridge_ms(s) < p->retry_ms)
        return;
    p->writing = p->version;
    p->note.cb = purse_written;
    mk_encode(&note, &bridge_spent_type, &p->spent);
    mk_host_note(s->host, &p->note, PURSE_NOTE, mk_buf_bytes(&note));
    mk_buf_done(&note);
}
