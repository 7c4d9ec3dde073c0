/* session.c - reaching one deployment of a signer from a command (commands.h).
 *
 * A twin, its signer and the next generation have one stable id and run at the same time, so a
 * session binds by the file alone and not by the operator's newest Deployment. */
#include "signer/commands/commands.h"

#include <mosaik/distance.h>
#include <mosaik/world.h>
#include <string.h>

#define SESSION_POLL_MS 50u
#define SESSION_ASK_MS 3000u
#define SESSION_PROGRESS_NS (2 * MK_S)

struct mk_reference signer_session_reference(const struct signer_session *s)
{
    return signer_reference(&s->key, &s->file.notes, &s->file.config.acl, &s->tool->arena);
}

uint32_t signer_session_left_ms(const struct signer_session *s)
{
    uint64_t extra_ms = mk_sub_sat(s->extended_ns, mk_now(s->tool->loop)) / MK_MS;

    return (uint32_t)mk_max(extra_ms, coa_tool_left_ms(s->tool));
}

void signer_session_extend(struct signer_session *s)
{
    s->extended_ns = mk_max(s->extended_ns, mk_now(s->tool->loop) + s->step_ms * MK_MS);
}

uint32_t signer_session_ask_ms(const struct signer_session *s)
{
    uint32_t ms =
        s->bond == NULL ? SESSION_ASK_MS : mk_bond_patience_ms(s->bond, SESSION_ASK_MS, 4);

    return (uint32_t)mk_min(signer_session_left_ms(s), ms);
}

bool signer_session_again(struct signer_session *s)
{
    return signer_session_left_ms(s) > 2 * SESSION_POLL_MS &&
           coa_tool_pause(s->tool, SESSION_POLL_MS);
}

static int session_ask(struct signer_session *s, void *ret, uint8_t query,
                       const struct mk_type *type, struct mk_fault *reterr)
{
    struct mk_outcome outcome;
    int rv = mk_query_wait(s->bond, &outcome, MK_BYTES(&query, 1), MK_READ_LINEAR,
                           signer_session_ask_ms(s), &s->tool->arena, reterr);

    return rv != 0 ? rv : mk_decode(ret, type, outcome.answer, &s->tool->arena, reterr);
}

/* Before revision 1 a validator's signer refuses the query for its table. */
static int session_ask_view(struct signer_session *s, struct mk_fault *reterr)
{
    struct signer_table_view table;
    int rv = mk_bond_wait(s->bond, signer_session_ask_ms(s), reterr);

    if (rv != 0)
        return rv;
    rv = s->key.type == SIGNER_ETH2 && s->key.content.key.n > 0
             ? session_ask(s, &table, signer_query_Table, &signer_table_view_type, reterr)
             : MK_EREFUSED;
    if (rv == MK_EREFUSED || rv == MK_EMALFORMED)
        return session_ask(s, &s->view, signer_query_View, &signer_view_type, reterr);
    if (rv != 0)
        return rv;
    if (table.paging.page > s->paging.page)
        signer_session_extend(s);
    s->has_table = true;
    s->view = table.view;
    s->paging = table.paging;
    s->n_validators = table.keys;
    return 0;
}

static void session_progress(const struct signer_session *s, struct mk_fault *ret)
{
    const struct signer_attempt *a = &s->view.attempt;

    if (s->paging.page != 0 && s->paging.page > s->paging.pages)
        mk_fault(ret, 0,
                 "%u keys are to come; of page %u there are %u deals, and %u members keep it",
                 s->paging.wanted, s->paging.page, threshold_count(s->paging.dealt),
                 threshold_count(s->paging.kept));
    else if (s->paging.page != 0)
        mk_fault(ret, 0, "of page %u of %u there are %u deals, and %u members keep it",
                 s->paging.page, s->paging.pages, threshold_count(s->paging.dealt),
                 threshold_count(s->paging.kept));
    else if (a->running)
        mk_fault(ret, 0, "of %zu members, %u have joined and %u have confirmed; there are %u deals",
                 s->view.seats.n, threshold_count(a->joined), threshold_count(a->good),
                 threshold_count(a->dealt));
    else
        mk_fault(
            ret, 0,
            "no ceremony runs; one needs all %u members and none at fault (see `coalition status`)",
            s->key.content.committee_size);
}

int signer_session_await(struct signer_session *s, bool (*holds)(const struct signer_session *s),
                         const char *what)
{
    struct mk_reference reference = signer_session_reference(s);
    uint64_t tell_ns = mk_now(s->tool->loop) + SESSION_PROGRESS_NS;
    struct mk_fault state, told = {{0}};
    int rv = s->bond != NULL ? 0 : mk_bond_open(s->tool->network, &s->bond, &reference, &state);

    if (rv != 0)
        return coa_tool_fail(s->tool, rv, &state);
    do {
        rv = session_ask_view(s, &state);
        if (rv == MK_ERETIRED || rv == MK_EREFUSED || (rv == 0 && (holds == NULL || holds(s))))
            return coa_tool_fail(s->tool, rv, &state);
        if (rv == 0)
            session_progress(s, &state);
        if (holds != NULL && mk_now(s->tool->loop) >= tell_ns &&
            strcmp(state.text, told.text) != 0) {
            coa_tool_note(s->tool, "waiting for %s: %s", what, state.text);
            tell_ns = mk_now(s->tool->loop) + SESSION_PROGRESS_NS;
            told = state;
        }
    } while (signer_session_again(s));
    return coa_tool_error_from(s->tool, MK_ETIMEDOUT, &state,
                               "timed out waiting for %s; run the command again to go on: %s", what,
                               state.text);
}

int signer_session_begin(struct coa_tool *t, struct signer_session **ret)
{
    int status = signer_session_open(t, ret, coa_tool_word(t, "ORGANISM", 0));

    return status != 0 ? status : signer_session_await(*ret, NULL, "the committee");
}

bool signer_has_shares(const struct signer_session *s)
{
    return s->view.record.some;
}

const struct mk_key *signer_session_operator(const struct signer_session *s)
{
    const struct mk_key *key;

    for (unsigned i = 0; coa_tool_word(s->tool, "--key", i) != NULL; i++)
        if (coa_tool_key(s->tool, i, &key) == 0 &&
            mk_peer_eq(&key->peer, &s->file.notes.operator.v))
            return key;
    return NULL;
}

int signer_session_need_operator(const struct signer_session *s)
{
    if (signer_session_operator(s) != NULL)
        return 0;
    return coa_tool_error(s->tool, MK_EREFUSED,
                          "%s: this needs --key with the key of its `operator`", s->path);
}

int signer_session_order(struct signer_session *s, struct signer_order order,
                         struct mk_outcome *ret)
{
    struct signer_command c = {signer_command_Order, .u.order = {++s->view.orders, order}};
    struct mk_fault fault = {{0}};
    int rv, status = signer_session_need_operator(s);

    if (status != 0)
        return status;
    c.u.order.signature =
        signer_sign_numbered(signer_session_operator(s), SIGNER_TAG_ORDER, &s->key.deployment,
                             c.u.order.number, &signer_order_type, &order);
    rv = mk_validate(&signer_command_type, &c, &fault);
    if (rv == 0)
        rv = mk_execute_wait(s->bond, ret, mk_encode_in(&s->tool->arena, &signer_command_type, &c),
                             MK_STEP_CERTIFIED, signer_session_left_ms(s), &s->tool->arena, &fault);
    return coa_tool_fail(s->tool, rv, &fault);
}
