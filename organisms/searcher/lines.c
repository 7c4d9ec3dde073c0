/* lines.c - see lines.h. */
#include "searcher/lines.h"
#include "evm/rpc.h"

#include <inttypes.h>

enum { POOL_ADDRESS, POOL_TOKEN, POOL_COIN, POOL_AMOUNT, POOL_FEE };

/* --- writing ---------------------------------------------------------------------------------- */

static void lines_put_pool(struct mk_buf *out, const struct searcher_pool *p)
{
    char address[EVM_ADDRESS_TEXT], token[EVM_ADDRESS_TEXT];

    mk_hex(address, p->address, sizeof p->address);
    mk_hex(token, p->token, sizeof p->token);
    mk_buf_printf(out, "[\"0x%s\",\"0x%s\",\"%s\",\"%s\",%u]", address, token,
                  SEARCHER_WEI(p->coin), SEARCHER_WEI(p->amount), p->fee_bps);
}

static void lines_put_order(struct mk_buf *out, const struct searcher_order *o)
{
    mk_buf_put_str(out, "[\"0x");
    mk_buf_put_hex(out, o->hash, sizeof o->hash);
    mk_buf_put_str(out, "\",[");
    for (size_t i = 0; i < o->n_pools; i++)
        mk_buf_printf(out, i > 0 ? ",%u" : "%u", o->pools[i]);
    mk_buf_put_str(out, "]]");
}

void searcher_view_put(struct mk_buf *out, const struct searcher_view *v)
{
    mk_buf_printf(out, "{\"slot\":%" PRIu64 ",\"number\":%" PRIu64 ",\"time\":%" PRIu64, v->slot,
                  v->number, v->time);
    mk_buf_printf(out, ",\"base_fee\":\"%s\",\"reserve\":\"%s\",\"left_ms\":%u,\"pools\":[",
                  SEARCHER_WEI(v->base_fee), SEARCHER_WEI(v->reserve), v->left_ms);
    for (size_t i = 0; i < v->n_pools; i++) {
        mk_buf_put_str(out, i > 0 ? "," : "");
        lines_put_pool(out, &v->pools[i]);
    }
    mk_buf_put_str(out, "],\"orders\":[");
    for (size_t i = 0; i < v->n_orders; i++) {
        mk_buf_put_str(out, i > 0 ? "," : "");
        lines_put_order(out, &v->orders[i]);
    }
    mk_buf_put_str(out, "],\"terms\":");
    mk_print_json(out, &searcher_terms_type, &v->terms);
    mk_buf_put_str(out, ",\"desk\":");
    mk_print_json(out, &searcher_opt_desk_type, &v->desk);
    mk_buf_put_str(out, ",\"reports\":");
    mk_print_json(out, &searcher_reports_type, &v->reports);
    mk_buf_put_str(out, "}");
}

static json_t *lines_calls(const struct searcher_answer *answer)
{
    json_t *list = json_array();

    for (size_t i = 0; i < answer->n_calls && i < SEARCHER_CALLS_MAX; i++) {
        const struct searcher_call *c = &answer->calls[i];

        json_array_append_new(list, json_pack("{sososI}", "to",
                                              evm_json_data(MK_BYTES(c->to, sizeof c->to)), "data",
                                              evm_json_data(c->data), "gas", (json_int_t)c->gas));
    }
    return list;
}

static json_t *lines_quotes(const struct searcher_answer *answer)
{
    json_t *list = json_array();

    for (size_t i = 0; i < answer->n_quotes && i < SEARCHER_QUOTES_MAX; i++) {
        const struct searcher_quote *q = &answer->quotes[i];

        json_array_append_new(list, json_pack("{sosososo}", "gives", evm_json_address(&q->gives),
                                              "takes", evm_json_address(&q->takes), "most",
                                              evm_json_decimal(q->most), "price",
                                              evm_json_decimal(q->price)));
    }
    return list;
}

void searcher_answer_put(struct mk_buf *out, uint64_t slot, const struct searcher_answer *answer)
{
    if (answer->n_calls > 0)
        evm_json_put(out, json_pack("{sIsoso}", "slot", (json_int_t)slot, "pay",
                                    evm_json_decimal(answer->pay), "calls", lines_calls(answer)));
    else if (answer->n_quotes > 0)
        evm_json_put(out,
                     json_pack("{sIso}", "slot", (json_int_t)slot, "quotes", lines_quotes(answer)));
    else
        mk_buf_put_str(out, "{}");
}

void searcher_policy_ask(struct searcher_policy *p, struct mk_buf *out,
                         const struct searcher_view *v)
{
    struct searcher_answer answer = {0};

    for (size_t i = 0; p->report != NULL && i < v->reports.n; i++)
        p->report(p, &v->reports.v[i]);
    if (p->decide(p, v, &answer) != 0)
        answer = (struct searcher_answer){0};
    searcher_answer_put(out, v->slot, &answer);
}

/* --- reading ---------------------------------------------------------------------------------- */

static mk_u128_d lines_amount(struct web_reader *j, const json_t *value, const char *name)
{
    mk_u128_d amount = 0;

    if (json_is_integer(value) && json_integer_value(value) >= 0)
        return (mk_u128_d)json_integer_value(value);
    if (evm_json_get_decimal(&amount, value) != 0)
        web_reader_fail(j, name, "expected a whole number as decimal text");
    return amount;
}

mk_u128_d searcher_json_amount(struct web_reader *j, const json_t *o, const char *key)
{
    return lines_amount(j, json_object_get(o, key), key);
}

static uint64_t lines_below(struct web_reader *j, const json_t *value, const char *name,
                            uint64_t limit)
{
    const mk_u128_d number = lines_amount(j, value, name);

    if (number >= limit)
        web_reader_fail(j, name, "the number is too large");
    return (uint64_t)number;
}

/** A list that may be left out. NULL if it is, or if it is bad. */
static const json_t *lines_list(struct web_reader *j, const char *key, size_t most)
{
    const json_t *list = web_has(j->root, key) ? web_read_list(j, j->root, key) : NULL;

    if (json_array_size(list) > most)
        web_reader_fail(j, key, "there are too many");
    return j->failed ? NULL : list;
}

static void lines_read_datum(struct web_reader *j, void *io, const struct mk_type *type,
                             const char *key)
{
    struct mk_buf text = {0};

    if (j->failed || !web_has(j->root, key))
        return;
    evm_json_put(&text, json_incref(json_object_get(j->root, key)));
    j->failed =
        coa_read_json(io, type, key, mk_arena_keep(j->arena, &text), j->arena, &j->fault) != 0;
}

static void lines_read_pools(struct web_reader *j, struct searcher_view *v)
{
    const json_t *list = lines_list(j, "pools", SEARCHER_POOLS_MAX);
    struct searcher_pool *p = mk_arena_take(j->arena, json_array_size(list) * sizeof *p);

    for (v->pools = p; v->n_pools < json_array_size(list); v->n_pools++, p++) {
        const json_t *row = json_array_get(list, v->n_pools);

        if (evm_json_get_exact(p->address, sizeof p->address, json_array_get(row, POOL_ADDRESS)) !=
                0 ||
            evm_json_get_exact(p->token, sizeof p->token, json_array_get(row, POOL_TOKEN)) != 0)
            web_reader_fail(j, "pools", "expected [address, token, coin, amount, fee_bps]");
        p->coin = lines_amount(j, json_array_get(row, POOL_COIN), "coin");
        p->amount = lines_amount(j, json_array_get(row, POOL_AMOUNT), "amount");
        p->fee_bps =
            (uint16_t)lines_below(j, json_array_get(row, POOL_FEE), "fee_bps", SEARCHER_BPS);
    }
}

static void lines_read_orders(struct web_reader *j, struct searcher_view *v)
{
    const json_t *list = lines_list(j, "orders", LATTICE_LIST_MAX);
    struct searcher_order *o = mk_arena_take(j->arena, json_array_size(list) * sizeof *o);

    for (v->orders = o; v->n_orders < json_array_size(list); v->n_orders++, o++) {
        const json_t *row = json_array_get(list, v->n_orders), *touched = json_array_get(row, 1);
        uint16_t *pools = mk_arena_take(j->arena, json_array_size(touched) * sizeof *pools);

        if (evm_json_get_exact(o->hash, sizeof o->hash, json_array_get(row, 0)) != 0 ||
            !json_is_array(touched))
            web_reader_fail(j, "orders", "expected [hash, [pool numbers]]");
        for (o->pools = pools; o->n_pools < json_array_size(touched); o->n_pools++)
            pools[o->n_pools] =
                (uint16_t)lines_below(j, json_array_get(touched, o->n_pools), "orders", v->n_pools);
    }
}

static void lines_open(struct web_reader *j, struct mk_str line, struct mk_arena *a)
{
    web_reader_open(j, mk_str_bytes(line), a);
    if (!json_is_object(j->root))
        web_reader_fail(j, "line", "expected one JSON object");
}

int searcher_view_parse(struct searcher_view *ret, struct mk_str line, struct mk_arena *a,
                        struct mk_fault *reterr)
{
    struct searcher_view v = {
        .terms = {.gas = SEARCHER_DEFAULT_GAS, .share_bps = SEARCHER_DEFAULT_SHARE_BPS}};
    struct web_reader j;

    lines_open(&j, line, a);
    v.slot = lines_below(&j, json_object_get(j.root, "slot"), "slot", INT64_MAX);
    v.number = lines_below(&j, json_object_get(j.root, "number"), "number", INT64_MAX);
    v.time = lines_below(&j, json_object_get(j.root, "time"), "time", INT64_MAX);
    v.base_fee = searcher_json_amount(&j, j.root, "base_fee");
    v.reserve = searcher_json_amount(&j, j.root, "reserve");
    v.left_ms =
        (uint32_t)lines_below(&j, json_object_get(j.root, "left_ms"), "left_ms", UINT32_MAX);
    lines_read_pools(&j, &v);
    lines_read_orders(&j, &v);
    lines_read_datum(&j, &v.terms, &searcher_terms_type, "terms");
    lines_read_datum(&j, &v.desk, &searcher_opt_desk_type, "desk");
    lines_read_datum(&j, &v.reports, &searcher_reports_type, "reports");
    if (!j.failed)
        *ret = v;
    return web_reader_close(&j, reterr);
}

static void lines_read_calls(struct web_reader *j, struct searcher_answer *io)
{
    const json_t *list = lines_list(j, "calls", SEARCHER_CALLS_MAX);

    for (; io->n_calls < json_array_size(list); io->n_calls++) {
        const json_t *o = json_array_get(list, io->n_calls);
        struct searcher_call *c = &io->calls[io->n_calls];

        web_read_fixed(j, c->to, sizeof c->to, o, "to");
        c->data = web_read_hex(j, o, "data");
        c->gas = (uint32_t)lines_below(j, json_object_get(o, "gas"), "gas", UINT32_MAX + 1ull);
    }
    if (io->n_calls > 0)
        io->pay = searcher_json_amount(j, j->root, "pay");
}

static void lines_read_quotes(struct web_reader *j, struct searcher_answer *io)
{
    const json_t *list = lines_list(j, "quotes", SEARCHER_QUOTES_MAX);

    for (; io->n_quotes < json_array_size(list); io->n_quotes++) {
        const json_t *o = json_array_get(list, io->n_quotes);
        struct searcher_quote *q = &io->quotes[io->n_quotes];

        web_read_fixed(j, &q->gives, sizeof q->gives, o, "gives");
        web_read_fixed(j, &q->takes, sizeof q->takes, o, "takes");
        q->most = searcher_json_amount(j, o, "most");
        q->price = searcher_json_amount(j, o, "price");
        if (q->most == 0 || q->price == 0)
            web_reader_fail(j, "quotes", "most and price must be above 0");
    }
}

int searcher_answer_parse(struct searcher_answer *ret, uint64_t slot, struct mk_str line,
                          struct mk_arena *a, struct mk_fault *reterr)
{
    struct searcher_answer answer = {0};
    struct web_reader j;
    uint64_t named = slot;

    lines_open(&j, line, a);
    if (json_object_size(j.root) > 0)
        named = web_read_number(&j, j.root, "slot");
    lines_read_calls(&j, &answer);
    lines_read_quotes(&j, &answer);
    if (web_reader_close(&j, reterr) != 0)
        return MK_EMALFORMED;
    if (named != slot)
        return mk_fault(reterr, MK_ESTALE, "its answer is for slot %" PRIu64, named);
    *ret = answer;
    return 0;
}
