/* commands.c - `coalition almanac tail|get`. */
#include "almanac/internal.h"

static int command_bond(struct coa_tool *t, struct mk_bond **ret)
{
    return coa_tool_bond(t, coa_tool_word(t, "COALITION", 0), "almanac", ret);
}

static int command_show_tick(struct coa_tool *t, const void *arg, uint64_t index, const void *tick,
                             struct mk_fault *reterr)
{
    const struct coa_start *module = arg;
    const struct coa_almanac_content *content = module->content;
    struct mk_buf line = {0};
    int rv = almanac_tick_check(tick, index, content->first_seq, &module->deployment, reterr);

    if (rv != 0)
        return rv;
    if (t->json)
        mk_print_json(&line, &almanac_tick_type, tick);
    else
        almanac_tick_print(&line, tick);
    coa_tool_print_buf(t, &line);
    return 0;
}

static int command_tail(struct coa_tool *t)
{
    struct coa_start module = {0};
    struct coa_tool_tail tail = {almanac_surfaces, command_show_tick, &module, UINT64_MAX};
    struct mk_bond *bond = NULL;
    struct mk_fault fault;
    int rv, status = coa_tool_value(t, "--count", 0, &mk_u64_type, &tail.count);

    if (status == 0)
        status = command_bond(t, &bond);
    if (status != 0)
        return status;
    rv = coa_module_start(&module, &t->coalition->config, COA_ALMANAC, &t->arena, &fault);
    if (rv != 0)
        return coa_tool_fail(t, rv, &fault);
    tail.cadence_ms = ((const struct coa_almanac_content *)module.content)->cadence_ms;
    return coa_tool_tail(t, bond, &tail);
}

static int command_get(struct coa_tool *t)
{
    struct almanac_query q = {.tag = almanac_query_Latest};
    struct almanac_bracket bracket;
    struct mk_fault fault = {{0}};
    struct mk_bond *bond = NULL;
    int rv, status = 0;

    if (coa_tool_has(t, "--tick")) {
        q.tag = almanac_query_Bracket;
        status = coa_tool_value(t, "--tick", 0, &mk_u64_type, &q.u.bracket.seq);
    } else if (coa_tool_has(t, "--at")) {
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
     "Without an option, this prints the newest tick.",
     "seq, time_ms, min_ms, median_ms, max_ms", command_get, get_help},
    {0},
};
