/* cmd_interchange.c - a validator's slashing guard, to and from EIP-3076 files. */
#include "signer/commands.h"

#include <inttypes.h>

#define INTERCHANGE_AGAIN_MS 200u

static int interchange_open(struct coa_tool *t, struct signer_session **ret)
{
    int status = signer_session_open(t, ret, coa_tool_word(t, "ORGANISM", 0));

    if (status == 0 && (*ret)->key.type != SIGNER_ETH2)
        return coa_tool_error(t, MK_EINVALID, "%s: only a signer of eth2-validator.v1 has a guard",
                              (*ret)->path);
    return status;
}

/* A restored member heeds only an order that comes after its start, so it may take several. */
static int interchange_order(struct signer_session *s, struct signer_order order, const char *path)
{
    struct signer_census census = signer_session_census(s);

    if (order.u.guard.target.v < census.held_at_epoch)
        return coa_tool_error(s->tool, MK_EREFUSED,
                              "%s is older than the backup, which has a vote for epoch %" PRIu64
                              "; export the history again from the stopped validator client",
                              path, census.held_at_epoch);
    do {
        int status = signer_session_order(s, order, NULL);

        if (status != 0 || census.held == 0)
            return status;
        coa_tool_pause(s->tool, INTERCHANGE_AGAIN_MS);
        census = signer_session_census(s);
        if (census.held == 0)
            return 0;
    } while (coa_tool_left_ms(s->tool) > INTERCHANGE_AGAIN_MS);
    return coa_tool_error(s->tool, MK_ETIMEDOUT,
                          "%u restored members have not caught up; run the command again",
                          census.held);
}

int signer_cmd_interchange_import(struct coa_tool *t)
{
    struct signer_order order = {.tag = signer_order_Guard};
    const char *path = coa_tool_word(t, "JSON", 0);
    struct signer_moment horizon = {0};
    struct signer_session *s;
    struct mk_fault fault;
    struct mk_bytes json;
    int rv, status = interchange_open(t, &s);

    if (status == 0)
        status = coa_tool_read(t, path, false, &json);
    if (status != 0)
        return status;
    rv = signer_interchange_parse(&order.u.guard, json, &s->key.content.chain.v, s->key.content.key,
                                  &fault);
    if (rv != 0)
        return coa_tool_error(t, rv, "%s: %s", path, fault.text);
    status = signer_session_await(s, NULL, "the committee");
    if (status == 0)
        status = signer_session_horizon(s, &horizon);
    if (status == 0 && signer_maxima_beyond(&order.u.guard, horizon))
        return coa_tool_error(t, MK_EREFUSED, "%s: " SIGNER_FAR_IMPORT_RULE, path);
    if (status == 0)
        status = interchange_order(s, order, path);
    if (status == 0)
        coa_tool_say(t, &signer_maxima_type, &order.u.guard);
    return status;
}

int signer_cmd_interchange_export(struct coa_tool *t)
{
    struct signer_census legacy;
    struct signer_session *s;
    struct mk_buf json = {0};
    int status = interchange_open(t, &s);

    if (status == 0)
        status = signer_session_legacy(s, &legacy);
    if (status != 0)
        return status;
    signer_interchange_print(&json, &legacy.guard.highest, &s->key.content.chain.v,
                             s->key.content.key);
    status = coa_tool_write(t, coa_tool_word(t, "JSON", 0), false, mk_buf_bytes(&json));
    if (status == 0)
        coa_tool_say(t, &signer_maxima_type, &legacy.guard.highest);
    mk_buf_done(&json);
    return status;
}
