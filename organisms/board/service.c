/* service.c - the board as a service (coalition/service.h). Its driver only reports. */
#include "board/state.h"

#include "span/reporter.h"

#define RESULTS_MIB_MAX 1024u /* a whole map of results of the largest size */

enum { METRIC_TASKS, METRIC_LAPSED };
static const struct mk_metric metrics[] = {
    {"board_tasks", "state", "Tasks on the board.", false},
    {"board_lapsed_total", "", "Leases that ended and were taken over.", true},
    {0},
};

static int service_check(const void *content, struct mk_fault *reterr)
{
    const struct board_content *b = content;

    if (b->half_life == 0)
        return mk_fault(reterr, MK_EMALFORMED, "half_life: half_life must be above 0");
    if (b->lease < COA_SECOND_MS)
        return mk_fault(reterr, MK_EMALFORMED, "lease: lease must be at least \"1s\"");
    if (b->attempts == 0)
        return mk_fault(reterr, MK_EMALFORMED, "attempts: attempts must be at least 1");
    if (b->claims == 0)
        return mk_fault(reterr, MK_EMALFORMED, "claims: claims must be at least 1");
    if (b->open == 0 || b->open > BOARD_OPEN_MAX)
        return mk_fault(reterr, MK_EMALFORMED, "open: open must be 1 to %u", BOARD_OPEN_MAX);
    if (b->expire < COA_SECOND_MS)
        return mk_fault(reterr, MK_EMALFORMED, "expire: expire must be at least \"1s\"");
    if (b->results_mib == 0 || b->results_mib > RESULTS_MIB_MAX)
        return mk_fault(reterr, MK_EMALFORMED, "results_mib: results_mib must be 1 to %u",
                        RESULTS_MIB_MAX);
    if (b->review < COA_SECOND_MS)
        return mk_fault(reterr, MK_EMALFORMED, "review: review must be at least \"1s\"");
    return 0;
}

static void service_metrics(const struct mk_driver *d, struct mk_metrics *out)
{
    static const char *const states[] = {"open",      "held",    "done",  "parked",
                                         "cancelled", "blocked", "review"};
    const struct board_machine *b = board_machine_of(society_reported(d));
    const size_t counts[] = {board_unclaimed(b), b->holds.n,        b->done.n,       b->parked.n,
                             b->cancelled.n,     b->totals.blocked, b->submissions.n};

    for (size_t i = 0; i < MK_COUNT(counts); i++)
        mk_metric_put(out, &metrics[METRIC_TASKS], &states[i], counts[i]);
    mk_metric_put(out, &metrics[METRIC_LAPSED], NULL, b->progress.lapsed);
}

static void service_status(const struct mk_driver *d, struct mk_buf *json)
{
    const struct board_machine *b = board_machine_of(society_reported(d));

    mk_buf_printf(json,
                  "\"open\":%zu,\"held\":%zu,\"done\":%zu,\"parked\":%zu,\"cancelled\":%zu,"
                  "\"blocked\":%zu,\"review\":%zu",
                  board_unclaimed(b), b->holds.n, b->done.n, b->parked.n, b->cancelled.n,
                  (size_t)b->totals.blocked, b->submissions.n);
}

static int service_driver(struct mk_driver **ret, const struct coa_start *s,
                          struct mk_fault *reterr)
{
    (void)reterr;
    *ret = society_reporter_new(s, service_status, service_metrics);
    return 0;
}

static const struct board_content defaults = {.half_life = 10 * COA_MINUTE_MS,
                                              .lease = 30 * COA_SECOND_MS,
                                              .attempts = 3,
                                              .claims = 4,
                                              .open = 1000,
                                              .mark = 1000,
                                              .keep = 7 * COA_DAY_MS,
                                              .expire = 30 * COA_DAY_MS,
                                              .results_mib = 128,
                                              .review = COA_DAY_MS,
                                              .longest_claim = 8 * COA_HOUR_MS};

static const struct coa_needed_key needed_keys[] = {
    {"review", "accept a result that nobody has reviewed after one day", "\"36500d\""},
    {"keep", "delete ended tasks and their results after 7 days", "\"36500d\""},
    {},
};

const struct coa_service board_service = {
    .type = "board",
    .about = "Holds tasks that agents post, claim under a lease and finish.",
    .content = {.type = &board_content_type,
                .defaults = &defaults,
                .check = service_check,
                .n_added = 4},
    COA_SURFACES(board_surfaces_v5),
    .machine = board_machine_open,
    .driver = service_driver,
    .commands = board_commands,
    .metrics = metrics,
    .command = &board_command_type,
    .query = &board_query_type,
    .needed_keys = needed_keys,
};
