/* cmd_chain.c - describing a validator's chain, adding a fork to it, and freeing a guard that the
 * far future has locked. */
#include "signer/commands/commands.h"

#include <inttypes.h>
#include <mosaik/clock.h>

#define CHAIN_GENESIS_AHEAD_S (UINT64_C(366) * 24 * 3600)

static int chain_ask(struct signer_session *s, struct signer_chain_view *ret,
                     struct mk_fault *reterr)
{
    static const uint8_t query[] = {signer_query_Chain};
    struct mk_arena *a = &s->tool->arena;
    struct mk_outcome outcome;
    int rv = mk_query_wait(s->bond, &outcome, MK_BYTES(query, sizeof query), MK_READ_LINEAR,
                           signer_session_left_ms(s), a, reterr);

    if (rv == 0)
        rv = mk_decode(ret, &signer_chain_view_type, outcome.answer, a, reterr);
    if (rv == 0 && ret->chain.some && signer_chain_check(&ret->chain.v) != NULL)
        return mk_fault(reterr, MK_EPROTOCOL, "a member answered with an invalid chain");
    if (rv != MK_EMALFORMED && rv != MK_EREFUSED)
        return rv;
    *ret = (struct signer_chain_view){0}; /* the member's build lacks the query */
    return 0;
}

int signer_session_horizon(struct signer_session *s, struct signer_moment *ret)
{
    struct signer_chain_view v;
    struct mk_fault fault;
    int rv = chain_ask(s, &v, &fault);

    if (rv == 0)
        *ret = signer_chain_horizon(
            v.chain.some ? &v.chain.v
                         : signer_chain_builtin(&s->key.content.chain.v, SIGNER_REVISION_NEWEST),
            mk_bond_time(s->bond).ms);
    return coa_tool_fail(s->tool, rv, &fault);
}

/* A new committee has no time and revision 0 for a moment. */
static int chain_begin(struct coa_tool *t, struct signer_session **ret,
                       struct signer_chain_view *ret_view, bool to_order)
{
    struct mk_fault fault;
    int status = signer_session_open(t, ret, coa_tool_word(t, "ORGANISM", 0));

    if (status == 0 && (*ret)->key.type != SIGNER_ETH2)
        return coa_tool_error(t, MK_EINVALID, "%s: only a signer of eth2-validator.v1 has a chain",
                              (*ret)->path);
    if (status == 0 && to_order)
        status = signer_session_need_operator(*ret);
    while (status == 0 && (status = signer_session_await(*ret, NULL, "the committee")) == 0) {
        status = coa_tool_fail(t, chain_ask(*ret, ret_view, &fault), &fault);
        if (status != 0 || !to_order || (*ret)->view.time_ms > 0)
            break;
        if (!signer_session_again(*ret))
            return coa_tool_error(t, MK_EREFUSED,
                                  "%s has no time yet; start its members, and try again",
                                  (*ret)->path);
    }
    return status;
}

/* --- signer chain ----------------------------------------------------------------------------- */

static int chain_read_file(struct signer_session *s, struct signer_opt_chain *ret, const char *path)
{
    struct mk_fault fault;
    struct mk_bytes json;
    int rv, status = coa_tool_read(s->tool, path, false, &json);

    if (status != 0)
        return status;
    rv = signer_chain_parse(&ret->v, json, &s->key.content.chain.v, &s->tool->arena, &fault);
    if (rv == 0 && ret->v.genesis_s > mk_bond_time(s->bond).ms / 1000 + CHAIN_GENESIS_AHEAD_S)
        rv = mk_fault(&fault, MK_EMALFORMED,
                      "genesis_time: it is more than a year ahead; give seconds since 1970, not "
                      "milliseconds");
    ret->some = rv == 0;
    return rv == 0 ? 0 : coa_tool_error_from(s->tool, rv, &fault, "%s: %s", path, fault.text);
}

static int chain_read_fork(struct coa_tool *t, struct signer_chain *io, const char *word)
{
    struct mk_str rest = mk_str_of(word), name = mk_str_cut(&rest, ':');
    struct mk_str hex = rest.p != NULL ? mk_str_cut(&rest, ':') : rest;
    struct signer_fork fork = {name};
    struct mk_bytes version;

    if (rest.p == NULL || web_unhex(&version, hex, &t->arena) != 0 ||
        mk_decode(&fork.version, &signer_b4_type, version, NULL, NULL) != 0 ||
        mk_str_u64(&fork.epoch, rest, UINT64_MAX) != 0)
        return coa_tool_misuse(t, "--fork takes NAME:VERSION:EPOCH, as gloas:0x07000000:505600");
    signer_chain_put_fork(io, fork, &t->arena);
    return 0;
}

static void chain_say(struct coa_tool *t, const struct signer_chain *c)
{
    if (t->json) {
        coa_tool_say(t, &signer_chain_type, c);
        return;
    }
    coa_tool_print(t,
                   "genesis_s %" PRIu64 ", seconds_per_slot %" PRIu64 ", slots_per_epoch %" PRIu64,
                   c->genesis_s, c->seconds_per_slot, c->slots_per_epoch);
    for (const struct signer_fork *f = c->forks.v; f < c->forks.v + c->forks.n; f++)
        coa_tool_print(t, "%-10.*s 0x%s %s", (int)f->name.n, f->name.p,
                       web_hex(MK_ID_BYTES(&f->version), &t->arena),
                       f->epoch == SIGNER_UNDATED
                           ? "no epoch yet"
                           : mk_arena_printf(&t->arena, "from epoch %" PRIu64, f->epoch));
}

int signer_cmd_chain(struct coa_tool *t)
{
    const char *path = coa_tool_word(t, "--file", 0), *word, *rule;
    bool to_order = path != NULL || coa_tool_word(t, "--fork", 0) != NULL;
    struct signer_chain_view v = {0};
    struct signer_session *s;
    int status = chain_begin(t, &s, &v, to_order);

    if (status == 0 && path != NULL)
        status = chain_read_file(s, &v.chain, path);
    if (status != 0)
        return status;
    if (!v.chain.some)
        return coa_tool_error(t, MK_EREFUSED,
                              "%s: its chain is not described; give --file with a chain file",
                              s->path);
    for (unsigned i = 0; status == 0 && (word = coa_tool_word(t, "--fork", i)) != NULL; i++)
        status = chain_read_fork(t, &v.chain.v, word);
    if (status == 0 && (rule = signer_chain_check(&v.chain.v)) != NULL)
        return coa_tool_error(t, MK_EINVALID, "%s", rule);
    if (status == 0 && to_order)
        status = signer_session_order(
            s, (struct signer_order){signer_order_Chain, .u.chain = v.chain.v}, NULL);
    if (status == 0)
        chain_say(t, &v.chain.v);
    return status;
}

int signer_session_copy_chain(struct signer_session *from, struct signer_session *to)
{
    struct signer_chain_view old, next;
    struct mk_fault fault;
    int status;

    if (signer_session_census(from).retired > 0) /* it answers no query */
        return 0;
    if ((status = signer_session_await(from, NULL, "the old committee")) != 0)
        return status;
    if (chain_ask(from, &old, &fault) != 0 || chain_ask(to, &next, &fault) != 0)
        return coa_tool_fail(to->tool, MK_EUNREACHABLE, &fault);
    if (old.revision == 0 || !old.chain.some ||
        (next.chain.some && signer_fork_at(&next.chain.v, SIGNER_UNDATED)->epoch >=
                                signer_fork_at(&old.chain.v, SIGNER_UNDATED)->epoch))
        return 0;
    return signer_session_order(
        to, (struct signer_order){signer_order_Chain, .u.chain = old.chain.v}, NULL);
}

/* --- signer guard free ------------------------------------------------------------------------ */

static bool chain_is_far(const struct signer_history *h)
{
    return h->far.slot.some || h->far.target.some;
}

/* Of many keys, those are freed whose history reaches beyond the horizon. If none does, the lock
 * may be one that only the committee knows, so all are freed that the file lists. */
static int chain_free_keys(struct signer_session *s, const struct signer_histories *h,
                           struct signer_moment horizon)
{
    const struct mk_b48 *surrounded = NULL;
    struct signer_guard near = {0};
    bool any_far = false;
    int status = 0;

    for (size_t i = 0; i < h->keys.n; i++)
        any_far |= chain_is_far(&h->v[i]);
    for (size_t i = 0; status == 0 && i < h->keys.n; i++) {
        const struct signer_history *v = &h->v[i];
        struct signer_order order = {signer_order_FreeKey, .u.free_key = {h->keys.sorted[i], *v}};

        if (any_far ? !chain_is_far(v) : !h->listed[i])
            continue;
        if (i == h->own)
            order = (struct signer_order){signer_order_Free, .u.free = *v};
        coa_tool_note(s->tool, "freeing 0x%s", MK_HEX(&h->keys.sorted[i]));
        signer_session_extend(s);
        status = signer_session_order(s, order, NULL);
        signer_guard_raise(&near, &v->near);
        if (v->first.epoch <= horizon.epoch && v->far.target.v > horizon.epoch)
            surrounded = &h->keys.sorted[i];
    }
    if (status == 0 && surrounded != NULL)
        return coa_tool_error(s->tool, MK_EREFUSED, "0x%s: blocks are freed; " SIGNER_SURROUND_RULE,
                              MK_HEX(surrounded));
    if (status == 0)
        coa_tool_say(s->tool, &signer_maxima_type, &near.highest);
    return status;
}

int signer_cmd_guard_free(struct coa_tool *t)
{
    struct signer_order order = {.tag = signer_order_Free};
    const char *path = coa_tool_word(t, "JSON", 0);
    struct signer_chain_view v = {0};
    struct signer_histories histories;
    struct signer_moment horizon = {0};
    struct signer_input file = {0};
    struct signer_session *s = NULL;
    struct mk_fault fault;
    int status = coa_tool_fail(t, signer_input_open(&file, path, &fault), &fault);

    if (status == 0)
        status = chain_begin(t, &s, &v, true);
    if (status == 0) {
        horizon = signer_chain_horizon(v.chain.some ? &v.chain.v : NULL, s->view.time_ms);
        status = signer_read_histories(s, &histories, &file, horizon);
    }
    signer_input_close(&file);
    if (status != 0)
        return status;
    if (s->n_validators > 0)
        return chain_free_keys(s, &histories, horizon);
    order.u.free = histories.v[histories.own];
    status = signer_session_order(s, order, NULL);
    if (status == 0)
        status = coa_tool_fail(t, chain_ask(s, &v, &fault), &fault);
    if (status != 0)
        return status;
    if (v.freed.v.first.epoch <= horizon.epoch && v.freed.v.far.target.v > horizon.epoch)
        return coa_tool_error(t, MK_EREFUSED, "blocks are freed; " SIGNER_SURROUND_RULE);
    coa_tool_say(t, &signer_maxima_type, &v.highest);
    return 0;
}
