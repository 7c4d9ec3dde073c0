/* test_chains.c - altered proofs and updates, unusual tries, and the search in V3's observations.
 */
#include "unit.h"

#include "chains/beacon.h"
#include "chains/pool.h"
#include "chains/proof.h"
#include "fuzz/targets.h"

#include <mosaik/crypto.h>
#include <stdio.h>

#define SYNC_CASE "electra/light_client_sync/"
#define FIRST_UPDATE \
    "update_0xed3633b21718e0ad4f0eafca7349e20d78c2bd1128e9fb52ce63e60732635ade_sf.ssz"
#define FIRST_SLOT 41u

static uint8_t file[1u << 16];

/* Reads a file of vectors into `file`, or skips the test. */
static struct mk_bytes load(const char *name)
{
    char path[4096];
    size_t n;
    FILE *f;

    snprintf(path, sizeof path, "%s/open/light_client/%s", getenv("MK_VECTORS"), name);
    f = fopen(path, "rb");
    if (f == NULL) {
        print_message("# skipped: needs vectors/open/light_client\n");
        skip();
    }
    n = fread(file, 1, sizeof file, f);
    fclose(f);
    return MK_BYTES(file, n);
}

static struct evm_word word_at(const json_t *object, const char *key)
{
    struct evm_word word;

    assert_int_equal(evm_json_get_word(&word, json_object_get(object, key)), 0);
    return word;
}

static void refuse_alterations(struct evm_word root, struct mk_bytes key, const json_t *list)
{
    size_t n = json_array_size(list), stride = getenv("TEST_LONG") != NULL ? 1 : 29;
    struct mk_bytes nodes[16], others[16], value;
    struct mk_buf bytes[16] = {{0}};

    for (size_t i = 0; i < n; i++) {
        assert_int_equal(evm_json_get_data(&bytes[i], json_array_get(list, i)), 0);
        nodes[i] = mk_buf_bytes(&bytes[i]);
    }
    assert_null(chains_trie_get(&value, &root, key, nodes, n));
    for (size_t i = 0; i < n; i++) {
        for (size_t at = (bytes[i].n - 1) % stride; at < bytes[i].n; at += stride) {
            bytes[i].p[at] ^= 1;
            assert_non_null(chains_trie_get(&value, &root, key, nodes, n));
            bytes[i].p[at] ^= 1;
        }
        for (size_t k = 0; k < n - 1; k++) /* node i left out */
            others[k] = nodes[k + (k >= i)];
        assert_non_null(chains_trie_get(&value, &root, key, others, n - 1));
        for (size_t k = 0; k < n + 1; k++) /* node i twice */
            others[k] = nodes[k - (k > i)];
        assert_non_null(chains_trie_get(&value, &root, key, others, n + 1));
    }
    for (size_t i = 0; i < n; i++)
        mk_buf_done(&bytes[i]);
}

/* Returns the number of the account's storage proofs. */
static size_t refuse_altered_account(const char *name, const char *member)
{
    struct evm_word state_root, storage_root;
    struct evm_address account;
    json_t *all, *result, *item;
    size_t i;

    all = web_parse(load(name), NULL);
    assert_non_null(all);
    result = json_object_get(all, member);
    state_root = word_at(json_object_get(all, "block"), "stateRoot");
    assert_int_equal(
        evm_json_get_exact(&account, sizeof account, json_object_get(result, "address")), 0);
    assert_null(chains_proof_account(&storage_root, &state_root, &account, result));
    refuse_alterations(state_root, MK_ID_BYTES(&account), json_object_get(result, "accountProof"));
    json_array_foreach(json_object_get(result, "storageProof"), i, item)
    {
        struct evm_word slot = word_at(item, "key");

        refuse_alterations(storage_root, MK_ID_BYTES(&slot), json_object_get(item, "proof"));
    }
    account.b[0] ^= 1;
    assert_non_null(chains_proof_account(&storage_root, &state_root, &account, result));
    json_decref(all);
    return i;
}

static void test_altered_proofs_are_refused(void **state)
{
    (void)state;
    assert_int_equal(refuse_altered_account("proofs/mainnet.json", "proof"), 1);
    assert_int_equal(refuse_altered_account("proofs/pools.json", "pair"), 2);
    assert_int_equal(refuse_altered_account("proofs/pools.json", "pool"), 7);
}

static int process(struct chains_store *s, const struct chains_network *n,
                   const struct evm_word *checkpoint, enum chains_message kind, struct mk_bytes ssz)
{
    struct chains_update m;
    int rv = chains_message_of_ssz(&m, n, kind, ssz, NULL);

    if (rv != 0)
        return rv;
    return kind == CHAINS_BOOTSTRAP ? chains_store_init(s, n, checkpoint, &m, NULL)
                                    : chains_store_update(s, &m, FIRST_SLOT, NULL);
}

static void test_each_altered_byte_of_a_message_is_refused(void **state)
{
    static struct chains_store store, before;
    struct mk_bytes meta = load(SYNC_CASE "case.json");
    struct chains_network n;
    struct evm_word checkpoint;
    json_t *j;

    (void)state;
    assert_int_equal(chains_network_parse(&n, meta, NULL), 0);
    j = web_parse(meta, NULL);
    assert_non_null(j);
    checkpoint = word_at(j, "trusted_block_root");
    json_decref(j);
    for (enum chains_message kind = CHAINS_BOOTSTRAP; kind <= CHAINS_UPDATE; kind++) {
        struct mk_bytes ssz =
            load(kind == CHAINS_BOOTSTRAP ? SYNC_CASE "bootstrap.ssz" : SYNC_CASE FIRST_UPDATE);

        memcpy(&before, &store, sizeof store);
        for (size_t at = 0; at < ssz.n; at += unit_stride()) {
            file[at] ^= 1u << at % 8;
            assert_int_not_equal(process(&store, &n, &checkpoint, kind, ssz), 0);
            file[at] ^= 1u << at % 8;
            assert_int_not_equal(process(&store, &n, &checkpoint, kind, MK_BYTES(file, at)), 0);
        }
        assert_memory_equal(&before, &store, sizeof store);
        assert_int_equal(process(&store, &n, &checkpoint, kind, ssz), 0);
    }
}

/* An extension over 62 nibbles embeds a branch, which embeds the leaf. */
static void test_embedded_nodes_may_be_listed_or_not(void **state)
{
    const struct mk_bytes key = MK_BYTES("key", 3), stored = MK_BYTES("value", 5);
    struct mk_bytes nodes[2], value;
    struct mk_buf node = {0};
    uint8_t path[33] = {0}, rest;
    struct evm_word root;
    size_t branch;

    (void)state;
    mk_keccak256(path + 1, key);
    rest = 0x30 | (path[32] & 0x0f);
    evm_rlp_put(&node, MK_BYTES(path, 32));
    branch = node.n;
    for (int i = 0; i < 17; i++) {
        size_t leaf = node.n;

        evm_rlp_put(&node, MK_BYTES(&rest, i == path[32] >> 4));
        if (i == path[32] >> 4) {
            evm_rlp_put(&node, stored);
            evm_rlp_wrap(&node, leaf);
        }
    }
    evm_rlp_wrap(&node, branch);
    nodes[1].n = node.n - branch;
    evm_rlp_wrap(&node, 0);
    nodes[0] = mk_buf_bytes(&node);
    nodes[1].p = node.p + node.n - nodes[1].n;
    mk_keccak256(root.b, nodes[0]);
    for (size_t n = 1; n <= 2; n++) {
        assert_null(chains_trie_get(&value, &root, key, nodes, n));
        assert_true(mk_bytes_eq(value, stored));
    }
    assert_null(chains_trie_get(&value, &root, MK_BYTES("other", 5), nodes, 1));
    assert_int_equal(value.n, 0);
    mk_buf_done(&node);
}

/* A V3 pool that has written `written` observations, one each STEP seconds from `start` on. After
 * the k-th, its tick was -k. */
#define STEP 12
struct history {
    int64_t size, written, start;
};

static int64_t history_cumulative(int64_t elapsed)
{
    int64_t k = elapsed / STEP;

    return -k * (k - 1) / 2 * STEP - k * (elapsed % STEP);
}

static void pack(struct evm_word *w, unsigned offset, unsigned size, int64_t value)
{
    for (unsigned i = 0; i < size; i++)
        w->b[31 - offset - i] = (uint8_t)((uint64_t)value >> 8 * i);
}

static struct evm_word history_slot(const struct history *h, int64_t slot)
{
    int64_t last = h->written - 1, k = last - (last + h->size - (slot - 8)) % h->size;
    struct evm_word w = evm_word_of(1);

    if (slot == 0) {
        pack(&w, 20, 3, -last);
        pack(&w, 23, 2, last % h->size);
        pack(&w, 25, 2, h->size);
    } else if (k >= 0) {
        pack(&w, 0, 4, h->start + k * STEP);
        pack(&w, 4, 7, history_cumulative(k * STEP));
        pack(&w, 31, 1, true);
    }
    return w;
}

static void test_any_window_is_found_in_six_round_trips(void **state)
{
    static const int64_t sizes[] = {1, 2, 16, 17, 723, 4097, 65535};
    struct fuzz_random r = {1};

    (void)state;
    for (unsigned i = 0; i < 2100; i++) {
        struct history h = {sizes[i % 7], .start = UINT32_MAX - 100}; /* the pool's clock wraps */
        struct chains_storage s = {0};
        int64_t now, ago, remembered, got;
        const char *rule = NULL;

        h.written = 1 + (int64_t)fuzz_below(&r, 3 * (uint64_t)h.size);
        now = (h.written - 1) * STEP + (int64_t)fuzz_below(&r, STEP);
        remembered = now - (h.written > h.size ? h.written - h.size : 0) * STEP;
        ago = i % 5 < 2 ? remembered + i % 5 : (int64_t)fuzz_below(&r, (uint64_t)remembered + 1);
        for (unsigned trips = 0; trips <= 6; trips++) {
            for (; s.known < s.n; s.known++)
                s.values[s.known] = history_slot(&h, s.slots[s.known]);
            rule = chains_tick_cumulative(&got, &s, (uint64_t)(h.start + now), (uint32_t)ago);
        }
        assert_string_equal(rule != NULL ? rule : "",
                            ago > remembered ? CHAINS_WINDOW_TOO_OLD : "");
        if (rule == NULL)
            assert_int_equal(got, history_cumulative(now - ago));
    }
}

static void test_the_builtin_mainnet_is_the_recorded_one(void **state)
{
    struct chains_network builtin, recorded;
    struct chains_update bootstrap;
    json_t *j;

    (void)state;
    assert_int_equal(chains_network_parse(&builtin, MK_BYTES(NULL, 0), NULL), 0);
    assert_int_equal(chains_network_parse(&recorded, load("mainnet/case.json"), NULL), 0);
    assert_memory_equal(&builtin.genesis_validators_root, &recorded.genesis_validators_root, 32);
    for (unsigned fork = CHAINS_CAPELLA; fork <= CHAINS_FULU; fork++) {
        assert_int_equal(builtin.forks[fork].epoch, recorded.forks[fork].epoch);
        assert_memory_equal(builtin.forks[fork].version, recorded.forks[fork].version, 4);
    }
    j = web_parse(load("mainnet/bootstrap.json"), NULL);
    assert_non_null(j);
    assert_int_equal(chains_message_of_json(&bootstrap, &builtin, CHAINS_BOOTSTRAP, j, NULL), 0);
    assert_int_equal(builtin.genesis_time + bootstrap.attested.slot * builtin.seconds_per_slot,
                     bootstrap.attested.block.time_s);
    json_decref(j);
}

static struct chains_network network_of(const char *text)
{
    struct chains_network n;

    assert_int_equal(chains_network_parse(&n, mk_str_bytes(mk_str_of(text)), NULL), 0);
    return n;
}

static void test_mainnet_forks_to_gloas_on_26_january_2027(void **)
{
    const struct chains_network n = network_of("");
    const uint64_t slot = (1800974423 - n.genesis_time) / n.seconds_per_slot; /* 14:40:23 UTC */
    json_t *empty = json_pack("{sss{}}", "version", "gloas", "data");
    struct chains_update u;

    assert_int_equal(chains_fork_at(&n, slot - 1), CHAINS_FULU);
    assert_int_equal(chains_fork_at(&n, slot), CHAINS_GLOAS);
    assert_memory_equal(n.forks[CHAINS_GLOAS].version, "\7\0\0\0", 4);
    assert_int_equal(chains_message_of_json(&u, &n, CHAINS_BOOTSTRAP, empty, NULL), MK_EMALFORMED);
    json_decref(empty);
}

#define CHAIN_FILE(root, forks) \
    "{\"preset\":\"mainnet\",\"genesis_validators_root\":\"0x" root "\",\"forks\":[" forks "]}"
#define SEPOLIA "d8ea171f3c94aea21ebc42a1ed61052acf3f9209c00e4efbaaddac09ed9b8078"
#define PRIVATE "00000000000000000000000000000000000000000000000000000000000000aa"
#define FULU "{\"name\":\"fulu\",\"version\":\"0x90000075\",\"epoch\":272640}"

static void test_a_file_of_a_public_network_gains_its_later_forks(void **)
{
    struct chains_network n = network_of(CHAIN_FILE(SEPOLIA, FULU));

    assert_int_equal(n.genesis_time, 1655733600);
    assert_int_equal(chains_fork_at(&n, 353024 * 32 - 1), CHAINS_FULU);
    assert_int_equal(chains_fork_at(&n, 353024 * 32), CHAINS_GLOAS);
    assert_memory_equal(n.forks[CHAINS_GLOAS].version, "\x90\0\0\x76", 4);
    n = network_of(CHAIN_FILE(SEPOLIA, FULU
                              ",{\"name\":\"gloas\",\"version\":\"0x90000076\",\"epoch\":400000}"));
    assert_int_equal(n.forks[CHAINS_GLOAS].epoch, 400000);
    n = network_of(CHAIN_FILE(PRIVATE, FULU));
    assert_false(n.forks[CHAINS_GLOAS].scheduled);
}

static void test_a_nodes_schedule_is_compared(void **)
{
#define NEVER "\"18446744073709551615\""
    static const struct {
        const char *file, *spec, *warning;
    } cases[] = {
        {"", "\"GLOAS_FORK_EPOCH\":\"505600\",\"GLOAS_FORK_VERSION\":\"0x07000000\""},
        {"", "\"HEZE_FORK_EPOCH\":" NEVER ",\"FULU_FORK_EPOCH\":\"411392\""},
        {"", "\"HEZE_FORK_EPOCH\":\"soon\",\"RUN THIS_FORK_EPOCH\":\"1\",\"_FORK_EPOCH\":\"1\""},
        {"", "\"AAAAAAAAAAAAAAAAAAAAAAAAA_FORK_EPOCH\":\"1\""},
        {"",
         "\"LATER_FORK_EPOCH\":\"700000\",\"HEZE_FORK_EPOCH\":\"600000\",\"I_FORK_EPOCH\":"
         "\"800000\"",
         "heze for epoch 600000 (2028-03-21T04:00:23Z), which this release cannot follow"},
        {"", "\"HEZE_FORK_EPOCH\":\"18446744073709551614\"", "(9999-12-31T23:59:59Z)"},
        {"", "\"GLOAS_FORK_EPOCH\":\"505856\"", "gloas for epoch 505856"},
        {"", "\"GLOAS_FORK_EPOCH\":\"505600\",\"GLOAS_FORK_VERSION\":\"0x07000001\"", "chain file"},
        {"", "\"GLOAS_FORK_EPOCH\":" NEVER, "expects at epoch 505600 (2027-01-26T14:40:23Z)"},
        {CHAIN_FILE(PRIVATE, FULU), "\"DENEB_FORK_EPOCH\":\"0\",\"GLOAS_FORK_EPOCH\":" NEVER},
        {CHAIN_FILE(PRIVATE, FULU), "\"GLOAS_FORK_EPOCH\":\"300000\"", "chain file"},
    };

    for (size_t i = 0; i < MK_COUNT(cases); i++) {
        const struct chains_network n = network_of(cases[i].file);
        struct mk_fault how = {{0}};
        char text[256];
        json_t *spec;

        snprintf(text, sizeof text, "{%s}", cases[i].spec);
        assert_non_null(spec = json_loads(text, 0, NULL));
        if (chains_network_differs(&n, spec, &how) != (cases[i].warning != NULL) ||
            (cases[i].warning != NULL && strstr(how.text, cases[i].warning) == NULL))
            fail_msg("%s: %s", text, how.text);
        json_decref(spec);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_altered_proofs_are_refused),
        cmocka_unit_test(test_each_altered_byte_of_a_message_is_refused),
        cmocka_unit_test(test_embedded_nodes_may_be_listed_or_not),
        cmocka_unit_test(test_any_window_is_found_in_six_round_trips),
        cmocka_unit_test(test_the_builtin_mainnet_is_the_recorded_one),
        cmocka_unit_test(test_mainnet_forks_to_gloas_on_26_january_2027),
        cmocka_unit_test(test_a_file_of_a_public_network_gains_its_later_forks),
        cmocka_unit_test(test_a_nodes_schedule_is_compared),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
