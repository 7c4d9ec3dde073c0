/* queries.c - see queries.h. */
#include "queries.h"

#include <stdlib.h>
#include <string.h>

static struct workload *workload;
static enum mk_query_mode mode = MK_QUERY_BY_TRUST;
static struct mk_querying queryings[WORKLOAD_SLOTS];

void queries_init(struct workload *w)
{
    const char *name = getenv("KV_QUERY");

    workload = w;
    if (name == NULL)
        return;
    if (strcmp(name, "certified") == 0)
        mode = MK_QUERY_CERTIFIED;
    else if (strcmp(name, "one_member") == 0)
        mode = MK_QUERY_ONE_MEMBER;
    else
        measure_fail("KV_QUERY is neither certified nor one_member");
}

static void queries_answered_cb(struct mk_querying *q, int status,
                                const struct mk_query_result *result, const struct mk_fault *fault)
{
    (void)result;
    workload_answered(workload, (unsigned)(q - queryings), status == 0 ? NULL : fault->text);
}

bool queries_ask(unsigned slot, struct mk_bond *bond, struct mk_bytes query, uint32_t timeout_ms)
{
    const struct mk_query_request ask = {.query = query, .mode = mode, .timeout_ms = timeout_ms};

    queryings[slot].cb = queries_answered_cb;
    return mk_query_ask(bond, &queryings[slot], &ask) == 0;
}
