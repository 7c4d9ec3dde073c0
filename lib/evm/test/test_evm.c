/* test_evm.c - the encodings against what anvil signs, and JSON-RPC against a node that misbehaves.
 */
#include "unit.h"
#include "world.h"

#include "evm/block.h"
#include "evm/errors.h"
#include "evm/mev_boost.h"
#include "evm/rpc.h"
#include "web/json.h"

/* From anvil's eth_signTransaction, one of each type; the last two have an access list. */
static const char *const signed_by_anvil[] = {
    "f86e81800982c3509411111111111111111111111111111111111111118940000000000000000083c0ffee82f4f5"
    "a054268a6066e23408eacc13828199b51ddbb2ada2dd26e42c9213aa3ef89a53f1a04621204c58f8d923e91344ce"
    "834292d21f3af9e77eafdf2fa5e4a1795d127ee3",
    "01f8a9827a6981800982c3509411111111111111111111111111111111111111118940000000000000000083c0ff"
    "eef838f7942222222222222222222222222222222222222222e1a033333333333333333333333333333333333333"
    "3333333333333333333333333380a058ba3451a56124e225b639ae1e8af5bedc121f06a33b8c88fd218dafddd151"
    "a2a07cb35be131c0bfb51ecd37d6503df5f6ac5e0246c689b875f92c1a870880f9f9",
    "02f8aa827a698180020982c3509411111111111111111111111111111111111111118940000000000000000083c0"
    "ffeef838f7942222222222222222222222222222222222222222e1a0333333333333333333333333333333333333"
    "333333333333333333333333333380a0899cbb2a264efdf2b1539e9e98b5c87d93f231461844f91e9aee0b1c34e6"
    "04bca05dac3d8e1ac0efbab974d49b0934feb027c852c75b1d366c10a56a118e4f74c7",
};
static const char anvil_sender[] = "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266";

static void test_transactions_of_another_signer_decode(void **state)
{
    char text[EVM_ADDRESS_TEXT];
    struct evm_address sender;
    struct evm_tx tx;

    (void)state;
    for (unsigned type = 0; type < 3; type++) {
        struct mk_buf raw = unit_unhex(signed_by_anvil[type]);

        assert_int_equal(evm_tx_decode(&tx, &sender, mk_buf_bytes(&raw), NULL), 0);
        assert_string_equal(evm_address_text(&sender, text), anvil_sender);
        assert_true(tx.type == type && tx.chain_id == 31337 && tx.nonce == 128 && tx.gas == 50000);
        assert_true(tx.value == (evm_wei)1 << 70 && tx.max_fee == 9 && tx.to.b[0] == 0x11);
        assert_true(tx.max_priority_fee == (type == EVM_TX_DYNAMIC_FEE ? 2 : 9));
        unit_assert_hex(tx.data.p, tx.data.n, "c0ffee");
        mk_buf_put_u8(&raw, 0);
        for (size_t n = 0; n <= raw.n; n++)
            assert_int_equal(evm_tx_decode(&tx, &sender, MK_BYTES(raw.p, n), NULL),
                             n == raw.n - 1 ? 0 : MK_EMALFORMED);
        mk_buf_done(&raw);
    }
}

static void test_rlp_has_one_form(void **state)
{
    static const char *const bad[] = {
        "8105", "b80180", "00", "820001", "c0", "83010203", "bfffffffffffffffff"};

    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        struct mk_buf b = unit_unhex(bad[i]);
        struct mk_reader r = {b.p, b.n, false};

        evm_rlp_number(&r, 2);
        assert_true(r.failed);
        mk_buf_done(&b);
    }
}

static void test_abi_offsets_count_from_their_tuple(void **state)
{
    const struct evm_abi pair[] = {evm_abi_uint(7), evm_abi_int(-1)};
    const struct evm_abi texts[] = {evm_abi_bytes(MK_BYTES("", 0)),
                                    evm_abi_bytes(MK_BYTES("ab", 2))};
    const struct evm_abi args[] = {evm_abi_tuple(pair, 2), evm_abi_array(texts, 2), texts[1]};
    const uint64_t from_third[] = {4 * 32, 10 * 32, 2, 2 * 32, 3 * 32, 0, 2};
    struct mk_buf out = {0};
    struct mk_bytes last;
    uint64_t word;

    (void)state;
    evm_abi_encode(&out, args, 3);
    assert_true(out.n == 12 * 32 && out.p[31] == 7 && out.p[32] == 0xff && out.p[63] == 0xff);
    for (size_t i = 0; i < sizeof from_third / sizeof word; i++) {
        assert_int_equal(evm_abi_get_u64(&word, mk_buf_bytes(&out), 2 + i), 0);
        assert_int_equal(word, from_third[i]);
    }
    assert_int_equal(evm_abi_get_dynamic(&last, mk_buf_bytes(&out), 3, 1), 0);
    unit_assert_hex(last.p, last.n, "6162");
    assert_int_equal(evm_abi_get_dynamic(&last, mk_buf_bytes(&out), 3, 32), MK_EMALFORMED);
    mk_buf_done(&out);
}

/* --- a scripted node -------------------------------------------------------------------------- */

#define RESULT(json) "{\"id\":1,\"result\":" json "}"
#define ERROR(text) "{\"error\":{\"message\":\"" text "\"}}"
#define HASH "\"0x1111111111111111111111111111111111111111111111111111111111111111\""
#define RECEIPT(status)            \
    RESULT("{\"status\":\"" status \
           "\",\"blockNumber\":\"0x2\",\"gasUsed\":\"0x3\",\"blockHash\":" HASH "}")
enum { STEP_CHAIN, STEP_NONCE, STEP_PRICE, STEP_BLOCK, STEP_GAS, STEP_SEND, STEP_RECEIPT };

static struct {
    unsigned odd_step;
    bool sent;
    const char *odd_answer;
    int status;
} node;

static void node_asked(struct mk_http_server *s, struct mk_http_asked *a,
                       const struct mk_http_message *m)
{
    const char *methods[] = {"eth_chainId",    "eth_getTransactionCount", "eth_gasPrice",
                             "eth_getBlockBy", "eth_estimateGas",         "eth_sendRawTransaction"};
    const char *answers[] = {
        RESULT("\"0x5\""),    node.sent ? RESULT("\"0x1\"") : RESULT("\"0x0\""),
        RESULT("\"0x9\""),    RESULT("{\"number\":\"0x2\",\"hash\":" HASH "}"),
        RESULT("\"0x5208\""), RESULT("\"0x\""),
        RECEIPT("0x1")};
    json_t *call = json_loadb((const char *)m->body.p, m->body.n, 0, NULL);
    const struct mk_str method = mk_str_of(json_string_value(json_object_get(call, "method")));
    unsigned step = 0;
    const char *text;

    (void)s;
    while (step < STEP_RECEIPT && !mk_str_starts(method, methods[step]))
        step++;
    json_decref(call);
    text = step == node.odd_step ? node.odd_answer : answers[step];
    node.sent = node.sent || step == STEP_SEND;
    mk_http_answer(a, &(struct mk_http_message){.body = MK_BYTES(text, strlen(text))}, false);
}

static void node_sent(struct evm_send *s, int status, const struct mk_fault *fault)
{
    assert_null(strstr(fault->text, "api-key"));
    assert_true(status != MK_ETIMEDOUT || strstr(fault->text, MK_HEX(&s->receipt.hash)) != NULL);
    node.status = status;
}

static int send_with(unsigned odd_step, const char *odd_answer)
{
    static const struct evm_account account = {{1}};
    struct mk_http_server server = {node_asked};
    struct evm_send send = {node_sent};
    struct world *w = world_new(1);

    node.sent = false;
    node.odd_step = odd_step;
    node.odd_answer = odd_answer;
    node.status = MK_EUNKNOWN;
    assert_int_equal(mk_http_listen(world_node(w, 1), &server, "n1:80", NULL), 0);
    evm_send_start(world_node(w, 0), &send,
                   &(struct evm_send_options){"http://n1/api-key", &account, 5, &account.address,
                                              .timeout_ms = 5000});
    world_run(w, 6000);
    mk_http_close(&server);
    world_free(w);
    return node.status;
}

static void test_a_send_says_what_went_wrong(void **state)
{
    (void)state;
    assert_int_equal(send_with(STEP_RECEIPT, RECEIPT("0x1")), 0);
    assert_int_equal(send_with(STEP_RECEIPT, RECEIPT("0x0")), MK_EREFUSED);
    assert_int_equal(send_with(STEP_RECEIPT, RESULT("null")), MK_ETIMEDOUT);
    assert_int_equal(send_with(STEP_CHAIN, RESULT("\"0x1\"")), MK_EIDENTITY);
    assert_int_equal(send_with(STEP_NONCE, RESULT("\"0x10000000000000000\"")), MK_EPROTOCOL);
    for (unsigned step = 0; step < STEP_RECEIPT; step++) {
        assert_int_equal(send_with(step, "<html>"), step == STEP_SEND ? 0 : MK_EPROTOCOL);
        assert_int_equal(send_with(step, ERROR("no")), MK_EREFUSED);
    }
}

/* The first block of a chain of Amsterdam, as geth 1.17.10 gave it. */
static void test_a_header_of_amsterdam_is_verified_but_not_built(void **state)
{
    static const char trie[] = "0x56e81f171bcc55a6ff8345e692c0f86e5b48e01b996cadc001622fb5e363b421";
    static const char list[] = "0x1dcc4de8dec75d7aab85b567b6ccd41ad312451b948a7413f0a142fd40d49347";
    static const uint8_t zeros[256];
    json_t *zero = evm_json_data(MK_BYTES(zeros, 32)), *header;
    json_t *block = json_pack(
        "{ss ss ss ss ss ss ss ss ss ss ss ss ss ss ss ss ss ss sO sO so so so ss}", "stateRoot",
        trie, "transactionsRoot", trie, "receiptsRoot", trie, "withdrawalsRoot", trie, "sha3Uncles",
        list, "blockAccessListHash", list, "baseFeePerGas", "0x3b9aca00", "blobGasUsed", "0x0",
        "difficulty", "0x0", "excessBlobGas", "0x0", "extraData", "0x", "gasLimit", "0x1c9c380",
        "gasUsed", "0x0", "nonce", "0x0000000000000000", "number", "0x0", "slotNumber", "0x0",
        "timestamp", "0x7", "requestsHash",
        "0xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855", "parentHash", zero,
        "mixHash", zero, "parentBeaconBlockRoot", zero, "miner", evm_json_data(MK_BYTES(zeros, 20)),
        "logsBloom", evm_json_data(MK_BYTES(zeros, sizeof zeros)), "hash",
        "0x5b915241e79e6aa84250827b9b49a8b56f19ba09dadf735059da7635ebbf4675");
    struct evm_word hash;

    (void)state;
    assert_int_equal(evm_json_get_exact(&hash, sizeof hash, json_object_get(block, "hash")), 0);
    header = evm_header_verified(block, &hash);
    assert_true(json_equal(header, block));
    assert_int_equal(evm_header_encode(&(struct mk_bytes){0}, block, NULL), MK_EMALFORMED);
    hash.b[0] ^= 1;
    assert_null(evm_header_verified(block, &hash));
    json_decref(header);
    json_decref(block);
}

static void test_an_error_after_sending_does_not_end_the_wait(void **state)
{
    (void)state;
    assert_int_equal(send_with(STEP_SEND, ERROR("already known")), 0);
    assert_int_equal(send_with(STEP_RECEIPT, "<html>"), MK_ETIMEDOUT);
    assert_int_equal(send_with(STEP_RECEIPT, RESULT("{}")), MK_ETIMEDOUT);
    assert_int_equal(send_with(STEP_RECEIPT, ERROR("transaction indexing is in progress")),
                     MK_ETIMEDOUT);
}

static void test_a_node_that_lacks_the_state_is_lagging(void **state)
{
    static const char *const messages[] = {
        "block 21 is not executed", "No state available for block 0x15",
        "missing trie node 1f (path ) state 0x1f is not available, not found",
        "historical state 1f is not available"};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(messages); i++) {
        json_t *error = json_pack("{s:s}", "message", messages[i]);

        assert_int_equal(evm_error_of(error), EVM_ERROR_LAG);
        json_decref(error);
    }
}

static void test_a_contract_cannot_pass_for_a_lack_of_funds(void **state)
{
    static const struct {
        const char *message;
        enum evm_topic topic;
        bool is_about;
    } rows[] = {
        {"Insufficient funds for gas * price + value", EVM_TOPIC_FUNDS, true},
        {"execution reverted: insufficient funds", EVM_TOPIC_FUNDS, false},
        {"execution reverted: OLD", EVM_TOPIC_OLD, true},
        {"the block is too old", EVM_TOPIC_OLD, false},
        {"Nonce too high", EVM_TOPIC_NONCE, true},
        {"only 5 calls at once", EVM_TOPIC_NONCE, false},
    };

    (void)state;
    for (size_t i = 0; i < MK_COUNT(rows); i++) {
        json_t *error = json_pack("{s:s}", "message", rows[i].message);

        assert_int_equal(evm_error_is_about(error, rows[i].topic), rows[i].is_about);
        json_decref(error);
    }
}

static bool list_of_zeros_is_read(size_t n)
{
    struct mk_buf text = {0};
    json_t *list;
    bool whole;

    for (size_t i = 0; i < n; i++)
        mk_buf_put(&text, i == 0 ? "[0" : ",0", 2);
    mk_buf_put(&text, "]", 1);
    list = relay_json_of(&(struct mk_http_message){.body = mk_buf_bytes(&text)});
    whole = json_array_size(list) == n;
    json_decref(list);
    mk_buf_done(&text);
    return whole;
}

static void test_a_body_of_too_many_values_is_refused(void **state)
{
    (void)state;
    assert_true(list_of_zeros_is_read(WEB_VALUES_MAX));
    assert_false(list_of_zeros_is_read(WEB_VALUES_MAX + 1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_header_of_amsterdam_is_verified_but_not_built),
        cmocka_unit_test(test_transactions_of_another_signer_decode),
        cmocka_unit_test(test_rlp_has_one_form),
        cmocka_unit_test(test_abi_offsets_count_from_their_tuple),
        cmocka_unit_test(test_a_send_says_what_went_wrong),
        cmocka_unit_test(test_an_error_after_sending_does_not_end_the_wait),
        cmocka_unit_test(test_a_node_that_lacks_the_state_is_lagging),
        cmocka_unit_test(test_a_contract_cannot_pass_for_a_lack_of_funds),
        cmocka_unit_test(test_a_body_of_too_many_values_is_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
