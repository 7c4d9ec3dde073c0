/* command_decide.c - `searcher decide` and `searcher backtest`: a policy without a bot. */
#include "lattice/commands.h"
#include "searcher/calls.h"
#include "searcher/commands.h"
#include "searcher/lines.h"
#include "searcher/os.h"
#include "searcher/swaps.h"

#include <mosaik/files.h>
#include <mosaik/process.h>
#include <mosaik/text.h>

#include <inttypes.h>

#define ANSWER_PATIENCE_MS (600u * 1000)
#define FILE_MAX (64u << 20)
#define REPLAYED_LEFT_MS 1800u

/** After the first error it asks nothing more. */
struct asker {
    struct coa_tool *tool;
    struct mk_env *loop;
    const char *command; /* NULL: the reference */
    struct mk_process process;
    struct mk_buf answer;
    struct searcher_answer parsed;
    struct mk_arena arena; /* of the last view and its answer */
    bool answered, ended;
    int error;
    struct mk_fault fault;
};

static void decide_answered(struct mk_process *p, struct mk_str line, int status)
{
    struct asker *a = mk_container_of(p, struct asker, process);

    (void)status;
    mk_buf_put(&a->answer, line.p, line.n);
    a->answered = true;
}

static void decide_ended(struct mk_process *p, int status)
{
    (void)status;
    mk_container_of(p, struct asker, process)->ended = true;
}

static bool decide_is_over(void *asker)
{
    return ((struct asker *)asker)->answered || ((struct asker *)asker)->ended;
}

static int decide_open(struct asker *a, struct coa_tool *t)
{
    struct mk_str policy = mk_str_of(coa_tool_word_or(t, "--policy", SEARCHER_REFERENCE));

    *a = (struct asker){t, t->loop, .process = {decide_answered, decide_ended}};
    if (mk_str_is(policy, SEARCHER_REFERENCE))
        return 0;
    if (!mk_str_skip(&policy, SEARCHER_EXEC))
        return coa_tool_misuse(t, "--policy: expected two-pools or exec:COMMAND");
    a->command = policy.p;
    return coa_tool_fail(
        t, mk_process_open(a->loop, &a->process, a->command, '\n', SEARCHER_LINE_MAX, &a->fault),
        &a->fault);
}

/** where: the place to name in a complaint. */
static int decide_close(struct asker *a, const char *where)
{
    mk_process_close(&a->process);
    mk_buf_done(&a->answer);
    mk_arena_done(&a->arena);
    return a->error == 0
               ? 0
               : coa_tool_error_from(a->tool, a->error, &a->fault, "%s: %s", where, a->fault.text);
}

static void decide_ask_process(struct asker *a, struct mk_str line)
{
    a->answered = false;
    if (!a->ended && mk_process_write(&a->process, line) == 0)
        mk_loop_run_until(a->loop, decide_is_over, a, ANSWER_PATIENCE_MS);
    if (!a->answered)
        a->error = mk_fault(
            &a->fault, MK_EIO,
            "the policy gave no answer; it must print and flush one line for each that it reads");
}

/** The view is lent until the next one is parsed. */
static struct searcher_view decide_parse(struct asker *a, struct mk_str line)
{
    struct searcher_view view = {0};

    mk_arena_done(&a->arena);
    if (a->error == 0)
        a->error = searcher_view_parse(&view, line, &a->arena, &a->fault);
    return view;
}

/** Leaves the answer to a view, which has that line, in a->answer and a->parsed. */
static void decide_ask(struct asker *a, struct searcher_view view, struct mk_str line)
{
    struct mk_fault why;

    mk_buf_clear(&a->answer);
    if (a->error == 0 && a->command != NULL)
        decide_ask_process(a, line);
    else if (a->error == 0)
        searcher_policy_ask(&(struct searcher_policy){searcher_two_pools}, &a->answer, &view);
    if (a->error == 0 &&
        searcher_answer_parse(&a->parsed, view.slot, mk_buf_str(&a->answer), &a->arena, &why) != 0)
        a->error = mk_fault_from(&a->fault, MK_EPROTOCOL, &why, "policy: %.300s", why.text);
}

/* --- decide ----------------------------------------------------------------------------------- */

struct filter {
    struct mk_input input;
    struct mk_buf line;
    uint64_t number;
    bool ended;
};

static void decide_line_came(struct mk_input *in, struct mk_str line, int status)
{
    struct filter *f = mk_container_of(in, struct filter, input);

    (void)status;
    line = web_trim(mk_str_bytes(line));
    mk_buf_put(&f->line, line.p, line.n);
    f->number++;
    mk_input_pause(in, line.n > 0);
}

static void decide_input_ended(struct mk_input *in, int status)
{
    (void)status;
    mk_container_of(in, struct filter, input)->ended = true;
}

int searcher_command_decide(struct coa_tool *t)
{
    struct filter f = {{decide_line_came, decide_input_ended}};
    struct asker a;
    const int status = decide_open(&a, t);

    if (status != 0)
        return status;
    a.error = mk_input_open(a.loop, &f.input,
                            &(struct mk_input_spec){MK_INPUT_FD, .line_max = SEARCHER_LINE_MAX},
                            &a.fault);
    while (a.error == 0 && !f.ended) {
        mk_loop_turn(a.loop, ANSWER_PATIENCE_MS);
        if (f.line.n == 0)
            continue;
        decide_ask(&a, decide_parse(&a, mk_buf_str(&f.line)), mk_buf_str(&f.line));
        if (a.error == 0)
            coa_tool_print(t, "%.*s", (int)a.answer.n, (const char *)a.answer.p);
        mk_buf_clear(&f.line);
        mk_input_pause(&f.input, false);
    }
    mk_input_close(&f.input);
    mk_buf_done(&f.line);
    return decide_close(&a, mk_arena_printf(&t->arena, "line %" PRIu64, f.number));
}

/* --- backtest --------------------------------------------------------------------------------- */

struct backtest {
    struct asker asker;
    struct searcher_replay replay;
    evm_wei base_fee;
    evm_wei pay; /* the policy's highest bid for the present token */
    uint16_t share_bps;
    uint64_t views, bids;
    /* Of kept views: what the last slot's last bid keeps, and the sum for the slots before. */
    uint64_t slot;
    mk_i128_d keeps, kept;
};
#define BACKTEST_OF(r) mk_container_of(r, struct backtest, replay)

/** Returns what the policy bids. */
static evm_wei decide_count(struct backtest *b, struct searcher_view view)
{
    struct mk_buf line = {0};

    searcher_view_put(&line, &view);
    decide_ask(&b->asker, view, mk_buf_str(&line));
    mk_buf_done(&line);
    b->views++;
    b->bids += b->asker.parsed.pay > 0;
    return b->asker.parsed.pay;
}

static void decide_past_state(struct searcher_replay *r, uint64_t block,
                              const struct searcher_pool *pools, size_t n)
{
    struct backtest *b = BACKTEST_OF(r);
    const struct searcher_view view = {
        block,
        block,
        .base_fee = b->base_fee,
        .left_ms = REPLAYED_LEFT_MS,
        .pools = pools,
        .n_pools = n,
        .terms = {.wrapped = r->wrapped, .gas = SEARCHER_DEFAULT_GAS, .share_bps = b->share_bps}};
    const evm_wei pay = decide_count(b, view);

    b->pay = pay > b->pay ? pay : b->pay;
}

static json_t *decide_trade_json(const struct searcher_trade *t)
{
    if (t->buy == NULL)
        return json_null();
    return json_pack(
        "{sososososo}", "buy", evm_json_data(MK_BYTES(t->buy->address, sizeof t->buy->address)),
        "sell", evm_json_data(MK_BYTES(t->sell->address, sizeof t->sell->address)), "t",
        evm_json_decimal(t->t), "x", evm_json_decimal(t->x), "y", evm_json_decimal(t->y));
}

static void decide_past_token(struct searcher_replay *r, const struct searcher_hindsight *h)
{
    char token[EVM_ADDRESS_TEXT];
    const evm_wei gross = h->best.y - h->best.x;
    struct backtest *b = BACKTEST_OF(r);
    struct coa_tool *t = b->asker.tool;

    if (b->asker.error != 0)
        return;
    if (t->json)
        web_print(t, json_pack("{sIsosIsososososo}", "block", (json_int_t)h->block, "token",
                               evm_json_address(&h->token), "pools", (json_int_t)h->n_pools, "best",
                               evm_json_decimal(gross), "after_swap",
                               gross > 0 ? json_integer((json_int_t)h->after_swap) : json_null(),
                               "trade", decide_trade_json(&h->best), "at_end",
                               evm_json_decimal(h->at_end), "pay", evm_json_decimal(b->pay)));
    else if (gross == 0)
        coa_tool_print(t, "block %" PRIu64 ", token %s: no trade; the policy bids %s", h->block,
                       evm_address_text(&h->token, token), SEARCHER_WEI(b->pay));
    else
        coa_tool_print(t,
                       "block %" PRIu64
                       ", token %s: %s wei behind swap %zu, %s at the end; the policy bids %s",
                       h->block, evm_address_text(&h->token, token), SEARCHER_WEI(gross),
                       h->after_swap, SEARCHER_WEI(h->at_end), SEARCHER_WEI(b->pay));
    b->pay = 0;
}

static void decide_past_view(struct backtest *b, struct mk_str line)
{
    const struct mk_id id = mk_hash(mk_str_bytes(line));
    struct asker *a = &b->asker;
    struct coa_tool *t = a->tool;
    struct searcher_view view = decide_parse(a, line);
    bool known;

    if (coa_tool_has(t, "--share"))
        view.terms.share_bps = b->share_bps;
    if (coa_tool_has(t, "--base-fee"))
        view.base_fee = b->base_fee;
    decide_count(b, view);
    if (a->error != 0)
        return;
    b->kept += view.slot != b->slot ? b->keeps : 0;
    b->slot = view.slot;
    b->keeps = 0;
    known = searcher_bid_keeps(&b->keeps, &a->parsed, view.base_fee);
    if (t->json)
        coa_tool_print(t, "{\"slot\":%" PRIu64 ",\"view\":\"%s\",\"answer\":%s}", view.slot,
                       MK_HEX(&id), mk_buf_text(&a->answer));
    else if (a->parsed.pay > 0)
        coa_tool_print(t, "slot %" PRIu64 ", view %.8s: the policy bids %s coins and keeps %s",
                       view.slot, MK_HEX(&id), searcher_tool_coins(t, (mk_i128_d)a->parsed.pay),
                       known ? searcher_tool_coins(t, b->keeps) : "an unknown amount");
}

static void decide_past_views(struct backtest *b, struct mk_str rest)
{
    while (rest.p != NULL) {
        const struct mk_str line = mk_str_trim(mk_str_cut(&rest, '\n'));

        if (line.n > 0)
            decide_past_view(b, line);
    }
}

static void decide_past_file(struct backtest *b, struct mk_bytes text)
{
    struct mk_arena arena = {0};
    struct web_reader j;

    web_reader_open(&j, text, &arena);
    if (web_has(j.root, "swaps"))
        searcher_replay_block(&b->replay, &j);
    else if (!j.failed)
        decide_past_views(b, web_trim(text));
    if (web_reader_close(&j, &b->asker.fault) != 0)
        b->asker.error = MK_EMALFORMED;
    mk_arena_done(&arena);
}

int searcher_command_backtest(struct coa_tool *t)
{
    struct backtest b = {.replay = {searcher_setting_address(MK_STR(SEARCHER_MAINNET_WETH)),
                                    decide_past_state, decide_past_token},
                         .share_bps = SEARCHER_DEFAULT_SHARE_BPS};
    const char *path = coa_tool_word(t, "DIR", 0);
    const char *const *files = searcher_os_json_files(&t->arena, path);
    int status = lattice_tool_address(t, "--wrapped", &b.replay.wrapped);

    if (status == 0 && *files == NULL)
        status = coa_tool_misuse(t, "%s has neither kept views nor block_*.json", path);
    if (status == 0)
        status = coa_tool_value(t, "--base-fee", 0, &mk_u128_type, &b.base_fee);
    if (status == 0)
        status = searcher_tool_share(t, &b.share_bps);
    if (status == 0)
        status = decide_open(&b.asker, t);
    for (; status == 0 && b.asker.error == 0 && *files != NULL; files++) {
        struct mk_buf text = {0};
        struct mk_fault fault;

        path = *files;
        if (mk_files_read(b.asker.loop, &text, path, 0, FILE_MAX, &fault) == 0)
            decide_past_file(&b, mk_buf_bytes(&text));
        else
            status = coa_tool_fail(t, MK_EINVALID, &fault);
        mk_buf_done(&text);
    }
    if (status == 0 && b.asker.error == 0 && !t->json)
        coa_tool_print(t, "the policy bid in %" PRIu64 " of %" PRIu64 " views", b.bids, b.views);
    if (status == 0 && b.asker.error == 0 && !t->json && b.slot != 0)
        coa_tool_print(t,
                       "its two-pool trades keep %s coins if they all win\n"
                       "kept views have the settings of their time; --share tries another",
                       searcher_tool_coins(t, b.kept + b.keeps));
    return decide_close(&b.asker, path) | status;
}
