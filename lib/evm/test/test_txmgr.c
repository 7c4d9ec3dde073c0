/* test_txmgr.c - the transaction manager in simulated time, with power losses, against a model of
 * a chain that has one account. test/chain runs the real senders against anvil. */
#include "unit.h"
#include "world.h"

#include "evm/fees.h"
#include "evm/txmgr.h"

#include <mosaik/files.h>

#define BLOCKS_MAX 4096u
#define FINAL_DEPTH 8u
#define BLOCK_MS 12000u
#define GWEI(n) ((evm_wei)(n) * EVM_GWEI)
#define JOURNAL "/a.journal/5-0100000000000000000000000000000000000000"

/* A payment is known by its value; a cancellation has 0. */
struct block {
    struct evm_tx tx;
    uint64_t id, nonce;
    struct evm_word hash; /* of tx */
    bool has_tx;
};

static struct {
    struct block blocks[BLOCKS_MAX], pool;
    evm_wei base, least_tip, highest;
    struct evm_txmgr manager;
    struct world *world;
    struct mk_http_server server;
    uint64_t head, finalized, ids, dice, calls, crash_at, sends;
    int status;
    bool cheap_coin, faulty, hides_receipts, stale_receipts, over;
    struct mk_fault fault;
} bed;

static const struct evm_account account = {{1}, {{1}}};
static const struct evm_address payee = {{2}};

static unsigned roll(unsigned n)
{
    bed.dice = bed.dice * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)(bed.dice >> 33) % n;
}

static bool fault_one_in(unsigned n)
{
    return bed.faulty && roll(n) == 0;
}

/* --- the chain -------------------------------------------------------------------------------- */

static void mine(void)
{
    const uint64_t nonce = bed.blocks[bed.head].nonce;
    const bool takes = bed.pool.has_tx && bed.pool.tx.nonce == nonce &&
                       bed.pool.tx.max_fee >= bed.base &&
                       bed.pool.tx.max_priority_fee >= bed.least_tip;

    assert_true(bed.head + 1 < BLOCKS_MAX);
    bed.blocks[++bed.head] =
        (struct block){bed.pool.tx, ++bed.ids, nonce + takes, bed.pool.hash, takes};
    bed.pool.has_tx = bed.pool.has_tx && !takes;
    bed.finalized = mk_max(bed.finalized, mk_sub_sat(bed.head, FINAL_DEPTH));
}

static void reorganise(uint64_t depth)
{
    const uint64_t height = bed.head;

    bed.pool.has_tx = false;
    bed.head = mk_max(bed.finalized, mk_sub_sat(height, depth));
    while (bed.head < height)
        mine();
}

static unsigned paid(evm_wei value)
{
    unsigned n = 0;

    for (uint64_t i = 0; i <= bed.head; i++)
        n += bed.blocks[i].has_tx && bed.blocks[i].tx.value == value;
    return n;
}

static json_t *block_hash(uint64_t number)
{
    const struct evm_word hash = evm_word_of(bed.blocks[number].id + 1);

    return evm_json_data(MK_ID_BYTES(&hash));
}

/** Above head if there is no such block. */
static uint64_t block_named(const json_t *name, uint64_t head)
{
    struct evm_word hash;
    uint64_t number = 0;
    evm_wei id = 0;

    if (json_is_object(name))
        name = json_object_get(name, "blockHash");
    if (evm_json_get_exact(hash.b, sizeof hash.b, name) == 0 && evm_word_number(&id, &hash) == 0) {
        while (number <= head && bed.blocks[number].id + 1 != id)
            number++;
    } else if (evm_json_get_u64(&number, name) != 0) {
        number = strcmp(json_string_value(name), "finalized") == 0 ? bed.finalized : head;
    }
    return number;
}

static json_t *node_block(uint64_t number)
{
    const struct block *b = &bed.blocks[number];

    return json_pack("{sosososos[o*]}", "number", evm_json_quantity(number), "hash",
                     block_hash(number), "parentHash", block_hash(mk_sub_sat(number, 1)),
                     "baseFeePerGas", evm_json_quantity(bed.base), "transactions",
                     b->has_tx ? evm_json_data(MK_ID_BYTES(&b->hash)) : NULL);
}

static json_t *node_receipt(const json_t *wanted, uint64_t head)
{
    struct evm_word hash;

    assert_int_equal(evm_json_get_exact(hash.b, sizeof hash.b, wanted), 0);
    for (uint64_t i = 0; i <= head && !bed.hides_receipts; i++)
        if (bed.blocks[i].has_tx && evm_word_eq(&bed.blocks[i].hash, &hash))
            return json_pack("{sssssoso}", "status", "0x1", "gasUsed", "0x5208", "blockNumber",
                             evm_json_quantity(i), "blockHash",
                             block_hash(bed.stale_receipts ? 0 : i));
    return json_null();
}

/** Returns the error, or NULL. */
static const char *node_accept(const json_t *hex)
{
    struct block sent = {.has_tx = true};
    const struct evm_tx *old = &bed.pool.tx;
    struct mk_buf raw = {0};

    assert_int_equal(evm_json_get_data(&raw, hex), 0);
    assert_int_equal(evm_tx_decode(&sent.tx, NULL, mk_buf_bytes(&raw), NULL), 0);
    sent.hash = evm_tx_hash(mk_buf_bytes(&raw));
    mk_buf_done(&raw);
    bed.sends++;
    bed.highest = sent.tx.max_fee > bed.highest ? sent.tx.max_fee : bed.highest;
    if (sent.tx.nonce < bed.blocks[bed.head].nonce)
        return "nonce too low";
    if (bed.pool.has_tx && evm_word_eq(&sent.hash, &bed.pool.hash))
        return "already known";
    if (bed.pool.has_tx && old->nonce == sent.tx.nonce &&
        (sent.tx.max_fee < old->max_fee * 11 / 10 ||
         sent.tx.max_priority_fee < old->max_priority_fee * 11 / 10))
        return "replacement transaction underpriced";
    if (!fault_one_in(4))
        bed.pool = sent;
    return fault_one_in(6) ? "internal error" : NULL;
}

static uint64_t chain_id(void)
{
    return bed.cheap_coin ? 137 : 5;
}

static json_t *node_result(struct mk_str method, const json_t *params, const char **ret_error)
{
    const uint64_t head = mk_sub_sat(bed.head, fault_one_in(4) ? roll(4) : 0);
    const json_t *first = json_array_get(params, 0);
    uint64_t number;

    if (mk_str_is(method, "eth_chainId"))
        return evm_json_quantity(chain_id());
    if (mk_str_is(method, "eth_gasPrice"))
        return evm_json_quantity(bed.base + GWEI(1));
    if (mk_str_is(method, "eth_getTransactionReceipt"))
        return node_receipt(first, head);
    if (mk_str_is(method, "eth_sendRawTransaction")) {
        *ret_error = node_accept(first);
        return json_null();
    }
    if (mk_str_starts(method, "eth_getBlockBy")) {
        number = block_named(first, head);
        return number <= head ? node_block(number) : json_null();
    }
    number = block_named(json_array_get(params, 1), head);
    *ret_error = number > head ? "header not found" : NULL;
    return evm_json_quantity(mk_str_is(method, "eth_estimateGas") ? 21000
                                                                  : bed.blocks[number].nonce);
}

static void node_asked(struct mk_http_server *s, struct mk_http_asked *a,
                       const struct mk_http_message *m)
{
    json_t *call = json_loadb((const char *)m->body.p, m->body.n, 0, NULL);
    const char *error = NULL;
    json_t *result = node_result(mk_str_of(json_string_value(json_object_get(call, "method"))),
                                 json_object_get(call, "params"), &error);
    struct mk_http_message answer = {roll(2) == 0 ? 429 : 502};
    struct mk_buf body = {0};

    (void)s;
    bed.calls++;
    evm_json_put(&body, error != NULL ? json_pack("{s{ss}}", "error", "message", error)
                                      : json_pack("{sisO}", "id", 1, "result", result));
    if (!fault_one_in(8))
        answer = (struct mk_http_message){200, .body = mk_buf_bytes(&body)};
    mk_http_answer(a, &answer, false);
    mk_buf_done(&body);
    json_decref(result);
    json_decref(call);
}

/* --- the sender ------------------------------------------------------------------------------- */

static void sender_done(struct evm_txmgr *m, int status, const struct mk_fault *fault)
{
    (void)m;
    bed.over = true;
    bed.status = status;
    bed.fault = *fault;
}

static void *sender_boot(struct mk_env *e, unsigned node, void *arg)
{
    (void)e;
    (void)node;
    return arg;
}

static void sender_destroy(void *manager)
{
    evm_txmgr_close(manager);
}

static int bed_open(void **state)
{
    static const struct world_program sender = {sender_boot, sender_destroy};

    (void)state;
    memset(&bed, 0, sizeof bed);
    bed.world = world_new(1);
    bed.base = GWEI(2);
    bed.manager.done = sender_done;
    bed.server = (struct mk_http_server){node_asked};
    world_boot(bed.world, 0, &sender, &bed.manager);
    return mk_http_listen(world_node(bed.world, 1), &bed.server, "n1:80", NULL);
}

static int bed_close(void **state)
{
    (void)state;
    mk_http_close(&bed.server);
    world_free(bed.world);
    return 0;
}

static void write_file(const char *path, const char *text)
{
    assert_int_equal(
        mk_files_write(world_node(bed.world, 0), path, 0, mk_str_bytes(mk_str_of(text)), NULL), 0);
}

static void crash(void)
{
    world_crash(bed.world, 0);
    world_restart(bed.world, 0);
}

static void pass_blocks(unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        world_run(bed.world, BLOCK_MS);
        mine();
    }
}

static struct evm_request payment(evm_wei value)
{
    return (struct evm_request){
        {"http://n1", &account, chain_id(), &payee, value, .timeout_ms = 300000}, "/a"};
}

static bool sender_stops(void *arg)
{
    (void)arg;
    return bed.over || (bed.crash_at != 0 && bed.calls >= bed.crash_at);
}

/** MK_ECANCELED: the power failed while the node handled call number bed.crash_at. */
static int pay(struct evm_request r)
{
    bed.over = false;
    bed.calls = 0;
    evm_txmgr_send(world_node(bed.world, 0), &bed.manager, &r);
    while (!world_run_until(bed.world, sender_stops, NULL, BLOCK_MS)) {
        if (bed.faulty)
            bed.base = GWEI(fault_one_in(4) ? roll(200) : 2);
        if (fault_one_in(6))
            reorganise(1 + roll(3));
        mine();
    }
    if (bed.over)
        return bed.status;
    crash();
    return MK_ECANCELED;
}

/* --- cases ------------------------------------------------------------------------------------ */

static void test_a_crash_at_any_call_pays_once(void **state)
{
    int status = MK_ECANCELED;

    (void)state;
    for (unsigned call = 1; status != 0; call++) {
        bed.crash_at = call;
        status = pay(payment(call));
        pass_blocks(call % 2);
        bed.crash_at = 0;
        assert_int_equal(pay(payment(call)), 0);
        evm_txmgr_acknowledge(&bed.manager);
        assert_int_equal(paid(call), 1);
    }
    assert_int_equal(pay(payment(1)), 0); /* it was acknowledged, so this is another payment */
    assert_int_equal(paid(1), 2);
}

static void test_seeded_faults_neither_lose_nor_repeat_a_payment(void **state)
{
    for (unsigned seed = 0; seed < 200; seed++) {
        assert_int_equal(bed_open(state), 0);
        bed.dice = seed;
        bed.faulty = true;
        for (unsigned value = 1; value <= 3; value++) {
            do
                bed.crash_at = roll(2) == 0 ? roll(40) : 0;
            while (pay(payment(value)) != 0);
            evm_txmgr_acknowledge(&bed.manager);
        }
        reorganise(roll(FINAL_DEPTH));
        bed.faulty = false;
        bed.base = GWEI(2);
        pass_blocks(20);
        if (paid(1) != 1 || paid(2) != 1 || paid(3) != 1 || bed.highest > GWEI(100))
            fail_msg("seed %u: paid %u, %u and %u times", seed, paid(1), paid(2), paid(3));
        bed_close(state);
    }
}

static void test_nothing_is_sent_above_a_limit(void **state)
{
    struct evm_request cheap = payment(1);

    (void)state;
    cheap.max_fee = GWEI(21000);
    assert_int_equal(pay(cheap), MK_ELIMIT);
    bed.base = GWEI(200);
    assert_int_equal(pay(payment(1)), MK_ELIMIT);
    assert_non_null(strstr(bed.fault.text, "max_gas_price_gwei in /a.toml"));
    write_file("/a.toml", "max_gas_price_gwei = 250\nmax_fee_gwei = 1000\n");
    assert_int_equal(pay(payment(1)), MK_ELIMIT);
    write_file("/a.toml", "max_gas_prize_gwei = 250\n");
    assert_int_equal(pay(payment(1)), MK_EMALFORMED);
    assert_int_equal(bed.sends, 0);
    write_file("/a.toml", "\xef\xbb\xbfmax_gas_price_gwei = 250\r\n");
    assert_int_equal(pay(payment(1)), 0);
    assert_true(bed.highest == GWEI(250));
}

static void test_another_coin_needs_stated_limits(void **state)
{
    (void)state;
    bed.cheap_coin = true;
    assert_int_equal(pay(payment(1)), MK_EINVALID);
    assert_non_null(strstr(bed.fault.text, "max_fee_gwei in /a.toml"));
    bed.base = GWEI(5000);
    write_file("/a.toml", "max_gas_price_gwei = 100\n");
    assert_int_equal(pay(payment(2)), MK_ELIMIT);
    write_file("/a.toml", "max_gas_price_gwei = 20000\n");
    assert_int_equal(pay(payment(2)), MK_ELIMIT);
    assert_non_null(strstr(bed.fault.text, "max_fee_gwei in /a.toml"));
    assert_int_equal(bed.sends, 0);
    write_file("/a.toml", "max_gas_price_gwei = 20000\nmax_fee_gwei = 1000000000\n");
    assert_int_equal(pay(payment(2)), 0);
}

static void test_nothing_is_sent_without_a_journal(void **state)
{
    struct evm_request r = payment(1);

    (void)state;
    r.account_file = "/dev/fd/999"; /* a pipe; root could write to a read-only folder */
    assert_int_equal(pay(r), MK_EINVALID);
    assert_non_null(strstr(bed.fault.text, "set `journal`"));
    assert_int_equal(bed.sends, 0);
    write_file("/dev/fd/999.toml", "journal = \"/elsewhere\"\n");
    assert_int_equal(pay(r), 0);
    assert_int_equal(paid(1), 1);
}

static void test_a_stuck_transaction_is_raised_within_bounds(void **state)
{
    (void)state;
    bed.least_tip = GWEI(2);
    assert_int_equal(pay(payment(1)), 0);
    bed.least_tip = GWEI(4);
    assert_int_equal(pay(payment(2)), MK_ETIMEDOUT);
    assert_true(bed.manager.pending);
    pass_blocks(300); /* it expires after an hour */
    bed.least_tip = 0;
    assert_int_equal(pay(payment(3)), 0);
    assert_true(paid(2) == 0 && paid(0) == 1);
}

static void test_requests_of_one_name_share_a_nonce(void **state)
{
    struct evm_request r = payment(1);

    (void)state;
    r.name = "report";
    r.tx.timeout_ms = 1000;
    assert_int_equal(pay(r), MK_ETIMEDOUT);
    r.tx = payment(2).tx;
    assert_int_equal(pay(r), 0);
    assert_true(bed.manager.resumed && paid(1) == 0 && paid(2) == 1);
}

static void test_a_missing_receipt_is_not_a_lost_nonce(void **state)
{
    struct evm_request brief = payment(2);

    (void)state;
    bed.hides_receipts = true;
    assert_int_equal(pay(payment(1)), MK_ETIMEDOUT);
    crash();
    pass_blocks(300);
    assert_int_equal(pay(payment(1)), MK_EUNKNOWN);
    bed.hides_receipts = false;
    brief.tx.timeout_ms = 1000;
    assert_int_equal(pay(brief), MK_ETIMEDOUT);
    bed.pool.hash.b[0] ^= 1; /* another wallet replaces it */
    bed.pool.tx.value = 9;
    mine();
    assert_int_equal(pay(payment(2)), 0);
    assert_true(paid(1) == 1 && paid(2) == 1 && paid(9) == 1);
}

static void test_a_replaced_block_does_not_count(void **state)
{
    (void)state;
    assert_int_equal(pay(payment(1)), 0);
    evm_txmgr_acknowledge(&bed.manager);
    reorganise(1);
    assert_int_equal(pay(payment(1)), 0);
    assert_int_equal(paid(1), 1);
    bed.stale_receipts = true;
    assert_int_equal(pay(payment(2)), MK_ETIMEDOUT);
}

static void test_following_resends_and_ends_at_finality(void **state)
{
    const struct evm_request r = payment(1);

    (void)state;
    assert_int_equal(pay(r), 0);
    evm_txmgr_acknowledge(&bed.manager);
    crash();
    reorganise(1);
    assert_int_equal(paid(1), 0);
    evm_txmgr_follow(world_node(bed.world, 0), &bed.manager, &r);
    pass_blocks(3 * FINAL_DEPTH);
    bed.calls = 0;
    pass_blocks(3);
    assert_true(paid(1) == 1 && bed.calls == 0);
    write_file("/a.toml", "wait_until_final = true\n");
    assert_int_equal(pay(payment(2)), 0);
    assert_true(bed.manager.receipt.block <= bed.finalized);
}

static void test_a_restarted_chain_and_a_damaged_journal(void **state)
{
    (void)state;
    assert_int_equal(pay(payment(1)), 0);
    bed.head = 0;
    bed.blocks[0].id = ++bed.ids;
    assert_int_equal(pay(payment(2)), 0);
    write_file(JOURNAL, "damaged, and longer than the checksum at its end");
    assert_int_equal(pay(payment(3)), MK_ECORRUPT);
    write_file(JOURNAL, "");
    assert_int_equal(pay(payment(3)), MK_ECORRUPT);
    assert_int_equal(paid(1) + paid(3), 0);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, bed_open, bed_close)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_a_crash_at_any_call_pays_once),
        cmocka_unit_test(test_seeded_faults_neither_lose_nor_repeat_a_payment),
        CASE(test_nothing_is_sent_above_a_limit),
        CASE(test_another_coin_needs_stated_limits),
        CASE(test_nothing_is_sent_without_a_journal),
        CASE(test_a_stuck_transaction_is_raised_within_bounds),
        CASE(test_requests_of_one_name_share_a_nonce),
        CASE(test_a_missing_receipt_is_not_a_lost_nonce),
        CASE(test_a_replaced_block_does_not_count),
        CASE(test_following_resends_and_ends_at_finality),
        CASE(test_a_restarted_chain_and_a_damaged_journal),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
