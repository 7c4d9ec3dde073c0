/* status.c - what the operator sees of a bot: troubles, `coalition status` and metrics. */
#include "searcher/bot.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define STATUS_BOT_OF(d) mk_container_of(d, struct searcher_bot, base.driver)

static const char *const end_names[SEARCHER_ENDS] = {"no_view",    "late",    "no_trade",
                                                     "simulation", "refused", "bid"};
static const char *const result_names[SEARCHER_RESULTS] = {"landed", "outbid",  "left_out",
                                                           "failed", "reorged", "shadow"};

enum {
    METRIC_SLOTS,
    METRIC_DECIDE,
    METRIC_OUTCOMES,
    METRIC_GAIN,
    METRIC_BUDGET,
    METRIC_ASIDE,
    METRIC_MACHINES
};
const struct mk_metric searcher_metrics[] = {
    {"searcher_slots_total", "end", "Slots, by how they ended for this bot.", true},
    {"searcher_decide_seconds", NULL, "Time from a view to its first answer.", false},
    {"searcher_outcomes_total", "result", "Final reports.", true},
    {"searcher_gain_wei_total", NULL, "Final gains above 0.", true},
    {"searcher_budget_wei", "part", "What is left to spend.", false},
    {"searcher_pools_aside", NULL, "Pools that are left out of views for now.", false},
    {"searcher_machines", NULL, "Rented machines.", false},
    {0},
};

bool searcher_trouble(struct searcher_bot *b, const char *fmt, ...)
{
    const uint64_t slot =
        lattice_slot_at(&b->base.clock, searcher_now_ms(b), b->base.clock.slot_ms);
    char text[MK_FAULT_MAX];
    struct mk_id hash;
    va_list args;

    va_start(args, fmt);
    vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    for (size_t n = strlen(text); !mk_utf8_valid(text, n);)
        text[--n] = '\0';
    mk_fault(&b->trouble, 0, "%s", text);
    if (slot != b->trouble_slot)
        b->n_logged = 0;
    b->trouble_slot = slot;
    hash = mk_id_of_text(mk_str_of(text));
    for (unsigned i = 0; i < b->n_logged; i++) {
        if (mk_id_eq(&b->logged[i], &hash))
            return false;
    }
    if (b->n_logged < SEARCHER_TROUBLES_MAX) {
        b->logged[b->n_logged++] = hash;
        mk_host_log(b->base.host, "slot %" PRIu64 ": %s", slot, b->trouble.text);
    }
    return false;
}

static unsigned status_pools_aside(const struct searcher_bot *b)
{
    const uint64_t now_ms = searcher_now_ms(b);
    unsigned n = 0;

    for (size_t i = 0; i < b->settings.pools.n; i++)
        n += b->watched[i].aside_until_ms > now_ms;
    return n;
}

static unsigned status_machines(const struct searcher_bot *b)
{
    unsigned n = 0;

    for (unsigned i = 0; i < SEARCHER_MACHINES_MAX; i++)
        n += b->remote[i].command != NULL;
    return n;
}

void searcher_status(const struct mk_driver *d, struct mk_buf *json)
{
    const struct searcher_bot *b = STATUS_BOT_OF(d);
    uint64_t remote_answers = 0;

    for (unsigned i = 0; i < SEARCHER_MACHINES_MAX; i++)
        remote_answers += b->remote[i].answers;
    mk_buf_printf(json, "\"slot\":%" PRIu64 ",\"head\":%" PRIu64 ",\"skew_ms\":%" PRId64,
                  b->round.slot, b->head.block.number, b->skew_ms);
    for (unsigned i = 0; i < SEARCHER_ENDS; i++)
        mk_buf_printf(json, ",\"%s\":%" PRIu64, end_names[i], b->ends[i]);
    mk_buf_printf(json, ",\"pools_aside\":%u,\"machines\":%u,\"remote_answers\":%" PRIu64,
                  status_pools_aside(b), status_machines(b), remote_answers);
    mk_buf_put_str(json, ",\"trouble\":");
    mk_print_json_str(json, mk_str_of(b->trouble_slot + 2 >= b->round.slot ? b->trouble.text : ""));
}

void searcher_put_metrics(const struct mk_driver *d, struct mk_metrics *m)
{
    const struct searcher_bot *b = STATUS_BOT_OF(d);
    const struct searcher_budget *budget = &b->machine->last.budget;

    for (unsigned i = 0; i < SEARCHER_ENDS; i++)
        mk_metric_put(m, &searcher_metrics[METRIC_SLOTS], &end_names[i], b->ends[i]);
    for (unsigned i = 0; i < SEARCHER_RESULTS; i++)
        mk_metric_put(m, &searcher_metrics[METRIC_OUTCOMES], &result_names[i], b->results[i]);
    mk_metric_took(m, &searcher_metrics[METRIC_DECIDE], NULL, &b->decided);
    mk_metric_put(m, &searcher_metrics[METRIC_GAIN], NULL, b->gained);
    mk_metric_put(m, &searcher_metrics[METRIC_BUDGET], (const char *[]){"operating"},
                  budget->operating);
    mk_metric_put(m, &searcher_metrics[METRIC_BUDGET], (const char *[]){"experiment"},
                  budget->experiment);
    mk_metric_put(m, &searcher_metrics[METRIC_ASIDE], NULL, status_pools_aside(b));
    mk_metric_put(m, &searcher_metrics[METRIC_MACHINES], NULL, status_machines(b));
}
