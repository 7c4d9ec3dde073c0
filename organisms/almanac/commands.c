/* commands.c - `coalition almanac tail|get`. */
#include "almanac/internal.h"

#include <mosaik/feed.h>

static int command_bond(struct coa_tool *t, struct mk_bond **ret)
{
    return coa_tool_bond(t, coa_tool_word(t, "COALITION", 0), "almanac", ret);
}

static int command_print_next(struct coa_tool *t, struct mk_feed *feed,
                              const struct coa_start *module, uint32_t timeout_ms,
                              struct mk_fault *reterr)
{
    const struct coa_almanac_content *content = module->content;
    /* A cadence longer than the timeout is no failure. */
    const uint32_t wait_ms =
        timeout_ms == UINT32_MAX ? timeout_ms : timeout_ms + content->cadence_ms;
    struct mk_arena arena = {0};
    struct almanac_tick tick;
    struct mk_buf line = {0};
    struct mk_bytes item;
    uint64_t index;
    int rv = mk_feed_next_wait(feed, &item, &index, wait_ms, &arena, reterr);

    if (rv == 0)
        rv = mk_decode(&tick, &almanac_tick_type, item, &arena, reterr);
    if (rv == 0)
        rv = almanac_tick_check(&tick, index, content->first_seq, &module->deployment, reterr);
    if (rv == 0 && t->json) {
        coa_tool_say(t, &almanac_tick_type, &tick);
    } else if (rv == 0) {
        almanac_tick_print(&line, &tick);
        coa_tool_print(t, "%.*s", (int)line.n, (const char *)line.p);
    }
    mk_buf_done(&line);
    mk_arena_done(&arena);
    return rv;
}

static int command_tail(struct coa_tool *t)
{
    const bool oldest = coa_tool_word(t, "--oldest", 0) != NULL;
    const struct mk_feed_options from = {oldest ? MK_FEED_OLDEST : MK_FEED_NEWEST};
    struct mk_fault fault = {{0}};
    uint64_t count = UINT64_MAX;
    struct mk_bond *bond = NULL;
    struct coa_start module = {0};
    struct mk_feed *feed = NULL;
    uint32_t patience_ms;
    int rv, status = coa_tool_value(t, "--count", 0, &mk_u64_type, &count);

    if (status == 0)
        status = command_bond(t, &bond);
    if (status != 0)
        return status;
    patience_ms = count == UINT64_MAX ? UINT32_MAX : coa_tool_left_ms(t);
    rv = coa_module_start(&module, &t->coalition->config, COA_ALMANAC, &t->arena, &fault);
    if (rv == 0)
        rv = mk_feed_open(bond, &feed, &almanac_surfaces[ALMANAC_TICKS], &from, NULL, NULL);
    if (rv != 0)
        return coa_tool_fail(t, rv, &fault);
    for (uint64_t i = 0; i < count && rv == 0; i++)
        rv = command_print_next(t, feed, &module, patience_ms, &fault);
    mk_feed_close(feed);
    return coa_tool_fail(t, rv, &fault);
}

static int command_get(struct coa_tool *t)
{
    struct almanac_query q = {.tag = almanac_query_Latest};
    struct almanac_bracket bracket;
    struct mk_fault fault = {{0}};
    struct mk_bond *bond = NULL;
    int rv, status = 0;

    if (coa_tool_word(t, "--tick", 0) != NULL) {
        q.tag = almanac_query_Bracket;
        status = coa_tool_value(t, "--tick", 0, &mk_u64_type, &q.u.bracket.seq);
    } else if (coa_tool_word(t, "--at", 0) != NULL) {
        q.tag = almanac_query_AtOrAfter;
        status = coa_tool_value(t, "--at", 0, &mk_u64_type, &q.u.at_or_after.unix_ms);
    }
    if (status == 0)
        status = command_bond(t, &bond);
    if (status != 0)
        return status;
    rv = almanac_query_wait(bond, &bracket, &q, coa_tool_left_ms(t), &fault);
    if (rv == 0)
        coa_tool_say(t, &almanac_bracket_type, &bracket);
    return coa_tool_fail(t, rv, &fault);
}

static const char *const tail_help[] = {
    "--count: Stop after N ticks; fail if one is overdue by the timeout",
    "--oldest: Begin with the oldest tick that is retained",
    NULL,
};
static const char *const get_help[] = {
    "--tick: The tick with this number",
    "--at: The first tick at or after this time, in unix milliseconds",
    NULL,
};

const struct coa_command almanac_commands[] = {
    {"almanac tail", "COALITION [-n/--count N] [--oldest]", "Print certified ticks as they happen.",
     "seq, observed_at", command_tail, tail_help},
    {"almanac get", "COALITION [--tick SEQ | --at MS]",
     "Print when a tick happened, or find the tick of a time.\n"
     "Without an option it is the newest tick.",
     "seq, time_ms, min_ms, median_ms, max_ms", command_get, get_help},
    {0},
};
