/* test_interchange.c - slashing protection files are read alike in pieces of any size. */
#include "unit.h"

#include "signer/ethereum/eth2.h"
#include "signer/ethereum/json_stream.h"
#include "web/json.h"

#include <string.h>

#define ZEROS "00000000000000000000000000000000"
#define METADATA \
    "'metadata':{'interchange_format_version':'5','genesis_validators_root':'0x" ZEROS ZEROS "'}"
#define WITH(entries) "{" METADATA ",'data':[" entries "]}"
#define BLOCKS(key, list) "{'pubkey':'" key "','signed_attestations':[],'signed_blocks':[" list "]}"

/* The key comes last and has two entries, and unknown members look like known ones. */
static const char unusual[] =
    "\xef\xbb\xbf{'data':[\r\n "
    "{'signed_blocks':[{'sl\\u006ft':7,'x':{'slot':'99'}},{'slot':'300'}],"
    "'note':['\\'}]\\\\ \xc3\xa9',-1.5e3,null,true,{},[[]]],"
    "'signed_attestations':[{'target_epoch':'4','source_epoch':'3'}],'pubkey':'0XAA'},"
    "{'pubkey':'0xbb','signed_blocks':[{'slot':'50'},{'slot':'bad'}]}," BLOCKS(
        "aa", "{'slot':'5'},{'slot':'200'}") "]," METADATA "}";

struct pieces {
    struct signer_json json;
    struct mk_bytes left;
    size_t size;
};

static int refill(struct signer_json *json, struct mk_fault *reterr)
{
    struct pieces *p = mk_container_of(json, struct pieces, json);

    (void)reterr;
    json->rest = MK_BYTES(p->left.p, mk_min(p->size, p->left.n));
    p->left = MK_BYTES(p->left.p + json->rest.n, p->left.n - json->rest.n);
    return 0;
}

static struct mk_buf quoted(const char *text)
{
    struct mk_buf b = {0};

    for (; *text != 0; text++)
        mk_buf_put_u8(&b, (uint8_t)(*text == '\'' ? '"' : *text));
    return b;
}

static int parse(struct signer_history *ret, struct mk_bytes text, size_t size,
                 struct mk_fault *reterr)
{
    struct pieces p = {{.refill = refill}, text, size};
    struct signer_interchange_counts counts;
    bool listed;

    return signer_histories_parse(ret, &listed, &counts, &p.json, &MK_ZERO_ID, MK_BYTES("\xaa", 1),
                                  1, (struct signer_moment){100, 100}, reterr);
}

static void test_any_pieces_and_no_prefix(void **state)
{
    struct mk_buf text = quoted(unusual);
    struct signer_history h;

    (void)state;
    for (size_t n = 1; n <= text.n; n++) {
        assert_int_equal(parse(&h, mk_buf_bytes(&text), n, NULL), 0);
        assert_true(h.near.slot.v == 7 && h.near.source.v == 3 && h.near.target.v == 4);
        assert_true(h.far.slot.v == 300 && h.first.slot == 200 && !h.far.target.some);
        assert_int_equal(parse(&h, MK_BYTES(text.p, n - 1), 7, NULL), MK_EMALFORMED);
    }
    mk_buf_done(&text);
}

static void test_syntax_is_that_of_jansson(void **state)
{
    static const char bytes[] = "\"\\{}[],: \n0e\xff";
    struct mk_buf text = quoted(unusual + 3);

    (void)state;
    for (size_t at = 0; at < text.n; at++) {
        const uint8_t was = text.p[at];

        for (const char *c = bytes; *c != 0; c++) {
            struct signer_json s = {mk_buf_bytes(&text)};
            json_t *tree;

            text.p[at] = (uint8_t)*c;
            tree = json_loadb((const char *)text.p, text.n, JSON_DECODE_ANY, NULL);
            signer_json_value(&s);
            assert_int_equal(signer_json_end(&s, NULL) == 0, tree != NULL);
            json_decref(tree);
        }
        text.p[at] = was;
    }
    mk_buf_done(&text);
}

static void test_refusals(void **state)
{
    static const char *const cases[][2] = {
        {WITH(BLOCKS("aa", "{'slot':'9','slot':'1'}")), "slot: it occurs twice"},
        {WITH(BLOCKS("aa','pubkey':'bb", "")), "pubkey: it occurs twice"},
        {WITH(BLOCKS("aa", "{'slot':-1}") "," BLOCKS("bb", "")), "slot: it must be a whole"},
        {WITH(BLOCKS("aa", "{'slot':'18446744073709551616'}")), "slot: it must be a whole"},
        {WITH(BLOCKS("aa", "5")), "slot: it is missing"},
        {WITH(BLOCKS("aa", "") "," BLOCKS("a", "")), "pubkey: it must be"},
        {WITH("{'pubkey':'aa','signed_blocks':[]}"), "signed_attestations: it is missing"},
        {WITH(BLOCKS("aa", "")) "\n{}", "line 2: more text"},
        {"{'data':[" BLOCKS("aa", "") "]}", "metadata: it is missing"},
        {"[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[", "nested"},
        {"\xff\xfe{", "UTF-16"},
    };

    (void)state;
    for (size_t i = 0; i < MK_COUNT(cases); i++) {
        struct mk_buf text = quoted(cases[i][0]);
        struct signer_history h;
        struct mk_fault fault;

        assert_int_equal(parse(&h, mk_buf_bytes(&text), 3, &fault), MK_EMALFORMED);
        if (strstr(fault.text, cases[i][1]) == NULL)
            fail_msg("%s: %s", cases[i][1], fault.text);
        mk_buf_done(&text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_any_pieces_and_no_prefix),
        cmocka_unit_test(test_syntax_is_that_of_jansson),
        cmocka_unit_test(test_refusals),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
