/* withdrawing.c - `compute withdraw`: ends open requests, named one by one or by their requester.
 */
#include "compute/commands.h"

struct withdrawing {
    struct compute_client client;
    struct mk_id module_id;
    struct mk_peer requester;
    struct mk_buf ids;
    struct compute_withdrawn sum;
};

static void withdrawing_collect(void *arg, const struct mk_type *type, const void *value)
{
    const struct compute_request *request = value;
    struct withdrawing *w = arg;
    struct mk_id id;

    (void)type;
    if (!mk_peer_eq(&request->requester_key, &w->requester))
        return;
    id = compute_request_id(request, &w->module_id);
    mk_buf_put(&w->ids, &id, sizeof id);
}

static int withdrawing_choose(struct coa_tool *t, struct withdrawing *w)
{
    struct mk_id id;
    int status = 0;

    if (coa_tool_word(t, "ID", 0) == NULL) {
        w->requester = w->client.key->peer;
        status = coa_tool_value(t, "--requester", 0, &mk_peer_type, &w->requester);
        return status != 0
                   ? status
                   : compute_tool_each(t, w->client.bond, COMPUTE_REQUESTS, withdrawing_collect, w);
    }
    for (unsigned i = 0; status == 0 && coa_tool_word(t, "ID", i) != NULL; i++) {
        status = coa_tool_value(t, "ID", i, &mk_id_type, &id);
        if (status == 0)
            mk_buf_put(&w->ids, &id, sizeof id);
    }
    return status;
}

static int withdrawing_send(struct coa_tool *t, struct withdrawing *w,
                            struct compute_request_ids ids)
{
    struct compute_command command = {compute_command_Withdraw, .u.withdraw.requests = ids};
    struct compute_withdrawn counts;
    struct mk_outcome outcome;
    struct mk_fault fault;
    int status;

    compute_command_sign(&command, &w->module_id, w->client.key);
    status = coa_tool_execute(t, w->client.bond, &compute_command_type, &command, &outcome);
    if (status == 0)
        status = coa_tool_fail(
            t, mk_decode(&counts, &compute_withdrawn_type, outcome.answer, NULL, &fault), &fault);
    if (status != 0)
        return status;
    w->sum.withdrawn += counts.withdrawn;
    w->sum.expired += counts.expired;
    w->sum.granted += counts.granted;
    w->sum.unknown += counts.unknown;
    return 0;
}

int compute_tool_withdraw(struct coa_tool *t)
{
    const bool named = coa_tool_word(t, "ID", 0) != NULL;
    struct withdrawing w = {{0}};
    int status;

    if (named + coa_tool_has(t, "--all") + coa_tool_has(t, "--requester") != 1)
        return coa_tool_misuse(t, "give the ids of requests, or --all, or --requester");
    status = compute_tool_client(t, &w.client, NULL);
    if (status != 0)
        return status;
    w.module_id = compute_module_id(&w.client);
    status = withdrawing_choose(t, &w);
    for (size_t at = 0, n = w.ids.n / sizeof(struct mk_id); status == 0 && at < n;
         at += COMPUTE_WITHDRAW_MAX)
        status =
            withdrawing_send(t, &w,
                             (struct compute_request_ids){(const struct mk_id *)w.ids.p + at,
                                                          mk_min(n - at, COMPUTE_WITHDRAW_MAX)});
    mk_buf_done(&w.ids);
    if (status != 0)
        return status;
    t->reports = true;
    coa_tool_say(t, &compute_withdrawn_type, &w.sum);
    if (named && w.sum.granted > 0)
        return coa_tool_error(
            t, MK_EREFUSED,
            "a request that was granted cannot be withdrawn; `kill 1` in its shell ends it");
    if (named && w.sum.unknown > 0)
        return coa_tool_error(t, MK_ENOTFOUND, "the module knows no request of that id");
    return 0;
}
