/* commands.c - running a bot, looking at it, and moving its money; and what the commands share. */
#include "searcher/commands.h"
#include "lattice/commands.h"
#include "searcher/calls.h"
#include "searcher/os.h"
#include "web/json.h"

#include <mosaik/files.h>

#include <inttypes.h>

#define BLOCK_PATIENCE_MS (180u * 1000)
#define NODE_WORDS_MAX 12u

int searcher_tool_lattice(struct coa_tool *t, const struct coa_lattice_file **ret)
{
    const char *path = coa_tool_word(t, "FILE", 0);
    const int status = coa_tool_coalition(t, path);

    if (status != 0)
        return status;
    *ret = t->coalition->lattice;
    return searcher_lattice_is_whole(*ret)
               ? 0
               : coa_tool_misuse(t, "%s is no lattice file, as `coalition lattice new` writes one",
                                 path);
}

int searcher_tool_at_home(struct coa_tool *t,
                          int (*run)(struct coa_tool *t, struct searcher_home *h))
{
    struct searcher_home home = {0};
    struct mk_fault fault;
    int status = coa_tool_fail(
        t, searcher_home_read(t->loop, &home, coa_tool_word(t, "NODE", 0), &fault), &fault);

    if (status == 0)
        status = run(t, &home);
    searcher_home_done(&home);
    return status;
}

int searcher_tool_operator(struct coa_tool *t, struct mk_key *ret, const struct searcher_home *h)
{
    const struct mk_opt_peer owner = h->organism.notes.operator;
    const char *path = coa_tool_word(t, "--operator", 0);
    struct mk_fault fault;

    if (path == NULL)
        path = mk_files_join(&t->arena, h->folder,
                             h->settings.operator_key.n > 0 ? h->settings.operator_key
                                                            : MK_STR("operator.key"));
    if (searcher_key_read(t->loop, ret, path, &fault) != 0)
        return coa_tool_misuse(t, "%s; --operator names the operator's key", fault.text);
    if (!mk_peer_eq(&ret->peer, &owner.v))
        return coa_tool_misuse(t, "%s is not the key of this searcher's operator", path);
    return 0;
}

int searcher_tool_check_node(struct coa_tool *t, const char *url, const struct searcher_content *c)
{
    struct mk_fault fault;
    json_t *result = NULL;
    int rv = evm_chain_wait(t->loop, url, c->chain_id, coa_tool_left_ms(t), &fault);

    if (rv != 0 || c->kind.tag == searcher_kind_MarketMaker)
        return coa_tool_fail(t, rv, &fault);
    rv = evm_rpc_wait(t->loop, &result, url, "eth_simulateV1",
                      json_pack("[{s[{s[]}]}s]", "blockStateCalls", "calls", "latest"),
                      coa_tool_left_ms(t), &fault);
    json_decref(result);
    return rv == 0 ? 0
                   : coa_tool_error_from(t, rv, &fault,
                                         "a searcher needs a node that serves eth_simulateV1 (%s)",
                                         fault.text);
}

int searcher_tool_send(struct evm_txmgr *sender, struct evm_send_options o, const char *account,
                       struct mk_buf *data)
{
    struct coa_tool *t = sender->tool;
    struct evm_account from;
    struct mk_fault fault;
    int rv = evm_account_load(t->loop, &from, account, &fault);

    o.account = &from;
    o.data = mk_buf_bytes(data);
    o.timeout_ms = BLOCK_PATIENCE_MS;
    if (rv == 0)
        rv = evm_txmgr_wait(t->loop, sender, &(struct evm_request){o, account}, &fault);
    mk_wipe(&from, sizeof from);
    mk_buf_done(data);
    return coa_tool_fail(t, rv, &fault);
}

/* --- run and gateway -------------------------------------------------------------------------- */

/** Checks the node's i-th searcher, and its chain's node. */
static int commands_check_component(struct coa_tool *t, const char *node_file, size_t i)
{
    struct searcher_home h;
    struct mk_fault fault;
    int status = 0;

    if (searcher_home_read_at(t->loop, &h, node_file, i, &fault) != 0)
        status =
            coa_tool_misuse(t, "%s; run other components with `coalition host start`", fault.text);
    else if (h.organism.notes.committee.n > 1)
        status =
            coa_tool_misuse(t, "%s has other members; run it with `coalition host start`", h.path);
    else
        status =
            searcher_tool_check_node(t, mk_arena_str(&t->arena, h.settings.rpc_url).p, h.content);
    searcher_home_done(&h);
    return status;
}

static int commands_run(struct coa_tool *t, struct searcher_home *h)
{
    static const char *const passed_on[] = {"--http", "--log"};
    const struct searcher_overrides overrides = {coa_tool_word(t, "--policy", 0),
                                                 coa_tool_word(t, "--listen", 0)};
    const char *argv[NODE_WORDS_MAX] = {"coalition", "host", "start", "--unsupervised", h->path};
    const char **word = &argv[5];
    struct mk_str policy = mk_str_of(overrides.policy != NULL ? overrides.policy : "");
    struct mk_fault fault;
    int status = 0;

    if (h->node.n_components > 1 &&
        (overrides.gateway != NULL || mk_str_skip(&policy, SEARCHER_FD)))
        return coa_tool_misuse(t,
                               "%s has several lattices, which cannot share a socket; give each "
                               "the setting `gateway`, or policy = \"exec:COMMAND\"",
                               h->path);
    for (size_t i = 0; status == 0 && i < h->node.n_components; i++)
        status = commands_check_component(t, h->path, i);
    if (status != 0)
        return status;
    *word++ = "--found";
    for (size_t i = 0; i < MK_COUNT(passed_on); i++) {
        if (coa_tool_has(t, passed_on[i])) {
            *word++ = passed_on[i];
            *word++ = coa_tool_word(t, passed_on[i], 0);
        }
    }
    return coa_tool_fail(t, searcher_os_become(argv, overrides, &fault), &fault);
}

int searcher_command_run(struct coa_tool *t)
{
    return searcher_tool_at_home(t, commands_run);
}

int searcher_command_practice(struct coa_tool *t)
{
    struct mk_fault fault;

    return coa_tool_fail(t, searcher_os_practise(&fault), &fault);
}

/* --- show ------------------------------------------------------------------------------------- */

int searcher_tool_summary(struct coa_tool *t, struct mk_bond *bond, struct searcher_summary *ret)
{
    return coa_tool_query(t, bond, &mk_u8_type, &(uint8_t){0}, &searcher_summary_type, ret);
}

const char *searcher_tool_coins(struct coa_tool *t, mk_i128_d wei)
{
    char text[EVM_AMOUNT_TEXT];

    return mk_arena_printf(&t->arena, "%s%s", wei < 0 ? "-" : "",
                           evm_ether_text(wei < 0 ? -(evm_wei)wei : (evm_wei)wei, text));
}

static void commands_print_summary(struct coa_tool *t, const struct searcher_summary *s)
{
    const struct searcher_experiment *e = &s->experiment;
    char one[EVM_AMOUNT_TEXT], other[EVM_AMOUNT_TEXT];

    coa_tool_print(t, "observed    %" PRIu64 " slots, last %" PRIu64, s->slots,
                   s->observation.slot);
    if (s->intent.slot != 0)
        coa_tool_print(t, "last bid    slot %" PRIu64, s->intent.slot);
    if (s->quote.seq != 0)
        coa_tool_print(t, "quotes      %" PRIu64, s->quote.seq);
    if (s->fill.number != 0)
        coa_tool_print(t, "last fill   block %" PRIu64, s->fill.number);
    coa_tool_print(t, "gain        %s coins after gas; slots that landed: %" PRIu64,
                   searcher_tool_coins(t, s->gain), s->landed);
    coa_tool_print(t, "budget      %s coins to operate, %s for experiments",
                   evm_ether_text(s->budget.operating, one),
                   evm_ether_text(s->budget.experiment, other));
    if (e->seq != 0)
        coa_tool_print(t, "experiment  %s: own %s coins, candidate %s, in %u slots",
                       agent_verdict_type.fields[e->verdict.tag].name, evm_ether_text(e->own, one),
                       evm_ether_text(e->other, other), e->slots);
}

int searcher_command_show(struct coa_tool *t)
{
    const char *file = coa_tool_word(t, "FILE", 0);
    struct searcher_summary summary = {0};
    struct mk_bond *bond = NULL;
    struct searcher_home home;
    int status;

    if (searcher_home_read(t->loop, &home, file, NULL) == 0)
        file = mk_arena_str(&t->arena, mk_str_of(home.coalition_path)).p;
    searcher_home_done(&home);
    status = coa_tool_coalition(t, file);
    if (status != 0)
        return status;
    status = coa_tool_bond(t, file, t->coalition->alone != NULL ? NULL : "searcher", &bond);
    if (status != 0)
        coa_tool_note(t, "a bot shows its accounts only while `coalition searcher run` runs");
    if (status == 0)
        status = searcher_tool_summary(t, bond, &summary);
    if (status == 0 && t->json)
        coa_tool_say(t, &searcher_summary_type, &summary);
    else if (status == 0)
        commands_print_summary(t, &summary);
    return status;
}

/* --- withdraw and fill ------------------------------------------------------------------------ */

static int commands_ask_balance(struct coa_tool *t, mk_u128_d *ret,
                                const struct evm_send_options *o, const struct evm_address *token)
{
    struct mk_fault fault;
    json_t *result = NULL;
    int rv = evm_rpc_wait(t->loop, &result, o->url, "eth_call",
                          json_pack("[os]", searcher_balance_call(token, o->to), "latest"),
                          coa_tool_left_ms(t), &fault);

    if (rv == 0 && !searcher_get_number(ret, result, 0))
        rv = mk_fault(&fault, MK_EINVALID, "--token: expected the address of a token");
    json_decref(result);
    return coa_tool_fail(t, rv, &fault);
}

static int commands_withdraw(struct coa_tool *t, struct searcher_home *h)
{
    const struct evm_address contract = searcher_setting_address(h->settings.contract);
    const struct evm_send_options o = {mk_arena_str(&t->arena, h->settings.rpc_url).p,
                                       .chain_id = h->content->chain_id, .to = &contract};
    struct evm_address token = searcher_setting_address(h->settings.wrapped);
    char text[EVM_AMOUNT_TEXT];
    struct evm_txmgr sender = {.tool = t};
    struct mk_buf data = {0};
    mk_u128_d amount = 0;
    int status = lattice_tool_address(t, "--token", &token);

    if (status == 0)
        status = commands_ask_balance(t, &amount, &o, &token);
    if (status == 0)
        status = coa_tool_value(t, "--amount", 0, &mk_u128_type, &amount);
    if (status != 0)
        return status;
    if (amount == 0)
        return coa_tool_error(t, MK_ENOTFOUND, "there is nothing to withdraw");
    coa_tool_note(t, "this takes a block");
    evm_abi_call(&data, "take(address,uint256)",
                 (struct evm_abi[]){evm_abi_address(&token), evm_abi_uint(amount)}, 2);
    status = searcher_tool_send(&sender, o,
                                mk_files_join(&t->arena, h->folder, h->settings.account), &data);
    if (status == 0)
        coa_tool_print(
            t,
            t->json
                ? "{\"amount\":\"%s\",\"tx\":\"0x%s\"}"
                : "moved %s of the token's least units (wei) to the account in transaction 0x%s",
            evm_wei_text(amount, text), web_hex(MK_ID_BYTES(&sender.receipt.hash), &t->arena));
    return evm_txmgr_end_command(&sender, status);
}

int searcher_command_withdraw(struct coa_tool *t)
{
    return searcher_tool_at_home(t, commands_withdraw);
}

int searcher_command_fill(struct coa_tool *t)
{
    struct searcher_quote q = {0};
    struct mk_buf data = {0};
    struct mk_fault fault;
    int status =
        coa_tool_fail(t,
                      coa_read_json(&q, &searcher_quote_type, "QUOTE",
                                    mk_str_of(coa_tool_word(t, "QUOTE", 0)), &t->arena, &fault),
                      &fault);
    mk_u128_d amount = q.most;

    if (status == 0)
        status = coa_tool_value(t, "--amount", 0, &mk_u128_type, &amount);
    if (status != 0)
        return status;
    if (amount == 0 || amount > q.most)
        return coa_tool_misuse(t, "--amount: it must be from 1 to the quote's `most`");
    searcher_put_fill(&data, &q, amount);
    if (t->json)
        web_print(t, json_pack("{soso}", "data", evm_json_data(mk_buf_bytes(&data)), "cost",
                               evm_json_decimal(searcher_quote_cost(&q, amount))));
    else
        coa_tool_print(t, "0x%s", web_hex(mk_buf_bytes(&data), &t->arena));
    mk_buf_done(&data);
    return 0;
}
