/* Values as they stand in files: each row of the table in coalition/service.h, what is refused and
 * with which place, and that whatever is printed reads back to the same bytes. */
#include <coalition/amount.h>
#include <mosaik/text.h>
#include <coalition/service.h>

#include "../fuzz/targets.h"
#include "unit.h"

#include <stdlib.h>

/* --- a type with everything ------------------------------------------------------------------ */

#define FORM_ROLE_TABLE(F, S) F(S, Voice, 0) F(S, MarketMaker, 3)
MK_CHOICE_DECLARE(form_role, FORM_ROLE_TABLE)
MK_CHOICE_DEFINE(form_role, FORM_ROLE_TABLE)
#define FORM_MEDIAN_TABLE(F, S) F(S, mk_u16, k) F(S, mk_u16, floor_bps)
MK_STRUCT_DECLARE(form_median, FORM_MEDIAN_TABLE)
MK_STRUCT_DEFINE(form_median, "Median", FORM_MEDIAN_TABLE)
#define FORM_LEADER_TABLE(F, S) F(S, mk_id, ranks)
MK_STRUCT_DECLARE(form_leader, FORM_LEADER_TABLE)
MK_STRUCT_DEFINE(form_leader, "Leader", FORM_LEADER_TABLE)
#define FORM_POLICY_TABLE(F, S)                    \
    F(S, FirstPrice, 0, mk_unit, first_price)      \
    F(S, WeightedMedian, 1, form_median, a_median) \
    F(S, Leader, 2, form_leader, leader)           \
    F(S, OtherMedian, 3, form_median, other_median)
MK_ENUM_DECLARE(form_policy, FORM_POLICY_TABLE)
MK_ENUM_DEFINE(form_policy, "Policy", FORM_POLICY_TABLE)
#define FORM_MEMBER_TABLE(F, S) \
    F(S, mk_id, stable_id)      \
    F(S, form_role, role)       \
    F(S, mk_opt_b48, image)
MK_STRUCT_DECLARE(form_member, FORM_MEMBER_TABLE)
MK_STRUCT_DEFINE(form_member, "Member", FORM_MEMBER_TABLE)
MK_SEQ_DECLARE(form_members, form_member)
MK_SEQ_DEFINE(form_members, form_member, 8, MK_SEQ_KEYED)
MK_SEQ_DECLARE(form_weights, mk_u32)
MK_SEQ_DEFINE(form_weights, mk_u32, 8, MK_SEQ_SORTED)
MK_OPTION_DECLARE(form_opt_policy, form_policy)
MK_OPTION_DEFINE(form_opt_policy, form_policy)
#define FORM_FRAME_TABLE(F, S) F(S, form_members, members) F(S, coa_ms, window) F(S, mk_u16, quorum)
MK_STRUCT_DECLARE(form_frame, FORM_FRAME_TABLE)
MK_STRUCT_DEFINE(form_frame, "Frame", FORM_FRAME_TABLE)

#define FORM_ALL_TABLE(F, S)      \
    F(S, form_frame, frame)       \
    F(S, coa_text_id, mission)    \
    F(S, mk_name, label)          \
    F(S, form_role, kind)         \
    F(S, mk_u32, delay_ms)        \
    F(S, mk_u32, life_s)          \
    F(S, mk_u16, share_bps)       \
    F(S, coa_microusd, price)     \
    F(S, mk_u128, wei)            \
    F(S, mk_i64, drift)           \
    F(S, mk_i8, small)            \
    F(S, mk_bool, open)           \
    F(S, mk_f64, factor)          \
    F(S, mk_text, notes)          \
    F(S, mk_blob, key)            \
    F(S, mk_member_id, address)   \
    F(S, form_policy, policy)     \
    F(S, form_opt_policy, second) \
    F(S, coa_clock, clock)        \
    F(S, form_weights, weights)   \
    F(S, mk_opt_id, stance)
MK_STRUCT_DECLARE(form_all, FORM_ALL_TABLE)
MK_STRUCT_DEFINE(form_all, "All", FORM_ALL_TABLE)

static const struct form_all defaults = {
    .frame = {.window = 10000, .quorum = 3},
    .kind = form_role_MarketMaker,
    .share_bps = 200,
    .policy = {.tag = form_policy_WeightedMedian, .u.a_median = {3, 10}},
    .second = {true, {.tag = form_policy_FirstPrice}},
};

static int all_check(const void *value, struct mk_fault *reterr)
{
    const struct form_all *a = value;

    for (size_t i = 0; i < a->frame.members.n; i++)
        if (a->frame.members.v[i].role == form_role_Voice && a->frame.members.v[i].image.some)
            return mk_fault(reterr, MK_EMALFORMED, "frame.members.%zu.image: a voice shows none",
                            i);
    return a->frame.quorum > 0 ? 0 : mk_fault(reterr, MK_EMALFORMED, "nobody would speak");
}

/* `leader_of = X` for `second = { leader = X }` */
static int all_shorten(struct coa_tree *table, struct mk_fault *reterr)
{
    struct coa_tree *old = coa_tree_at(table, "colour");

    coa_tree_move(table, "leader_of", "second.leader");
    coa_tree_move(table, "members.*.kind", "role");
    coa_tree_put(table, "members.*.role", 0);
    while (coa_tree_append(table, "weight", table, "weights"))
        continue;
    return old == NULL ? 0 : coa_tree_fail(old, reterr, "there are no colours any more");
}

static const struct coa_form all_form = {
    .type = &form_all_type,
    .defaults = &defaults,
    .needs = "life_s",
    .shorten = all_shorten,
    .check = all_check,
};

#define ID_A "b1c75a6ba0b4eb03f6ff6ca9c9bd0c7fb2b1b5e3f0a4b21be0c29a51a7e2bb01"
#define ID_B "0fc75a6ba0b4eb03f6ff6ca9c9bd0c7fb2b1b5e3f0a4b21be0c29a51a7e2bb01"
#define LEAST "mission = \"to tell\"\nlabel = \"a\"\nlife_s = 1\n"

static void read_text(struct form_all *ret, const char *text, struct mk_arena *a)
{
    struct mk_fault fault = {{0}};

    if (coa_read(ret, &all_form, "f", mk_str_of(text), a, &fault) != 0)
        fail_msg("%s", fault.text);
}

static void refused(const char *text, const char *message)
{
    struct mk_arena a = {0};
    struct mk_fault fault = {{0}};
    struct form_all all;

    assert_int_equal(coa_read(&all, &all_form, "f", mk_str_of(text), &a, &fault), MK_EMALFORMED);
    assert_string_equal(fault.text, message);
    mk_arena_done(&a);
}

/* --- what files may say ---------------------------------------------------------------------- */

static void test_defaults(void **state)
{
    struct mk_id mission = mk_hash(MK_BYTES("to tell", 7));
    struct mk_arena a = {0};
    struct form_all all;

    (void)state;
    read_text(&all, LEAST, &a);
    assert_true(mk_id_eq(&all.mission, &mission));
    assert_int_equal(all.life_s, 1);
    assert_int_equal(all.kind, form_role_MarketMaker);
    assert_int_equal(all.frame.window, 10000);
    assert_int_equal(all.policy.u.a_median.floor_bps, 10);
    assert_true(all.second.some);
    assert_false(all.stance.some);
    mk_arena_done(&a);
}

static void test_short_forms(void **state)
{
    struct mk_arena a = {0};
    struct form_all all;

    (void)state;
    read_text(
        &all,
        "mission = \"" ID_A "\"\nlabel = \"a\"\nlife = \"1d1h\"\ndelay = \"1m500ms\"\n"
        "share = 0.55\nprice = \"1.09\"\nwei = \"340282366920938463463374607431768211455\"\n"
        "drift = -5\nsmall = -128\nopen = true\nfactor = 0.5\nkey = \"00ff\"\nkind = \"voice\"\n"
        "policy = { weighted-median = { floor = 0.5 } }\nleader_of = \"" ID_B "\"\n"
        "clock = { almanac = \"" ID_A "\", cadence = \"1s\" }\nweights = [9, 2]\nweight = 4\n"
        "window = \"1h\"\nmembers = [{ stable_id = \"" ID_A "\" },\n"
        "  { stable_id = \"" ID_B "\", kind = 3 }]\n",
        &a);
    unit_assert_id(all.mission, ID_A);
    assert_int_equal(all.life_s, 90000);
    assert_int_equal(all.delay_ms, 60500);
    assert_int_equal(all.share_bps, 5500);
    assert_int_equal(all.price, 1090000);
    assert_true(all.wei == ~(mk_u128_d)0);
    assert_int_equal(all.drift, -5);
    assert_int_equal(all.small, -128);
    assert_int_equal(all.kind, form_role_Voice);
    assert_int_equal(all.policy.u.a_median.k, 3);
    assert_int_equal(all.policy.u.a_median.floor_bps, 5000);
    assert_int_equal(all.second.v.tag, form_policy_Leader);
    unit_assert_id(all.second.v.u.leader.ranks, ID_B);
    assert_int_equal(all.clock.u.tick.cadence_ms, 1000);
    assert_int_equal(all.weights.n, 3);
    assert_int_equal(all.weights.v[1], 4);
    assert_int_equal(all.frame.window, 3600000);
    assert_int_equal(all.frame.members.n, 2);
    unit_assert_id(all.frame.members.v[0].stable_id, ID_B);
    assert_int_equal(all.frame.members.v[0].role, form_role_MarketMaker);
    assert_int_equal(all.frame.members.v[1].role, form_role_Voice);
    mk_arena_done(&a);
}

static void test_json(void **state)
{
    struct mk_arena a = {0};
    struct form_all all;

    (void)state;
    read_text(&all,
              "\xef\xbb\xbf {\"mission\": \"x\", \"label\":\"\\u00e9\", \"life_s\": 7,\n"
              " \"wei\": 340282366920938463463374607431768211455, \"factor\": 2.5e1, \"drift\": "
              "-9223372036854775808,\n \"second\": null, \"weights\": [1, 2]}\n",
              &a);
    assert_true(all.wei == ~(mk_u128_d)0);
    assert_true(all.drift == INT64_MIN);
    assert_true(all.factor > 24.9 && all.factor < 25.1);
    assert_string_equal(all.label.p, "\xc3\xa9");
    assert_false(all.second.some);
    assert_int_equal(all.weights.n, 2);
    refused("{\"mission\": \"x\",\n  \"label\": 3}",
            "f:2:12: label is an integer; it must be a string");
    refused("{\"mission\": \"x\",\n  \"label\" 3}",
            "f:2:11: not valid JSON: ':' expected near '3'");
    mk_arena_done(&a);
}

#define FORM_MONEY_TABLE(F, S) \
    F(S, coa_microusd, hour)   \
    F(S, coa_small_amount, act)
MK_STRUCT_DECLARE(form_money, FORM_MONEY_TABLE)
MK_STRUCT_DEFINE(form_money, "Money", FORM_MONEY_TABLE)

static void test_amounts(void **state)
{
    static const struct {
        const char *text;
        struct form_money is;
        const char *refusal;
    } cases[] = {
        {"hour = 1000\nact = 1", {1000, 1}},
        {"hour = 0\nact = '2.5'", {0, 2500000}},
        {"hour = '50'", {50000000}},
        {"hour = '0.000003'", {3}},
        {"hour = 3", .refusal = "write \"3.00\" for dollars, or \"0.000003\" for that many micro"},
        {"{\"hour\": 999}", .refusal = "\"999.00\" for dollars, or \"0.000999\""},
        {"hour = 0.1", .refusal = "write \"0.10\", in quotes, for dollars, or 100000 for micro"},
        {"hour = 0.0005", .refusal = "dollars in quotes, like \"0.0005\""},
        {"hour = nan", .refusal = "hour"},
        {"act = '50'", .refusal = "write 50 for micro-dollars, or \"50.00\" for dollars"},
    };
    const struct coa_form form = {&form_money_type};
    struct mk_arena a = {0};
    struct form_money m, again;
    struct mk_fault fault;

    (void)state;
    for (size_t i = 0; i < MK_COUNT(cases); i++) {
        const int rv = coa_read(&m, &form, "f", mk_str_of(cases[i].text), &a, &fault);
        struct mk_buf text = {0};

        if (cases[i].refusal != NULL) {
            assert_true(rv == MK_EMALFORMED && strstr(fault.text, cases[i].refusal) != NULL);
            continue;
        }
        assert_int_equal(rv, 0);
        assert_memory_equal(&m, &cases[i].is, sizeof m);
        coa_print_toml(&text, &form, &m);
        assert_int_equal(coa_read(&again, &form, "f", mk_arena_keep(&a, &text), &a, NULL), 0);
        assert_memory_equal(&m, &again, sizeof m);
    }
    assert_int_equal(
        coa_read_json(&m, &form_money_type, "data", MK_STR("{\"hour\":3,\"act\":0}"), &a, NULL), 0);
    assert_int_equal(m.hour, 3);
    mk_arena_done(&a);
}

static void test_refused(void **state)
{
    (void)state;
    refused("mission = \"x\"\nlabel = \"a\"\n", "f:1:1: the file has no life_s; it must be stated");
    refused("label = \"a\"\nlife_s = 1\n", "f:1:1: the file has no mission; it must be stated");
    refused("mission = \"x\"\nlife_s = 1\n", "f:1:1: the file has no label; it must be stated");
    refused(LEAST "life = \"1d\"\n", "f:4:1: life conflicts with life_s; state one of them");
    refused(LEAST "delay_ms = 4294967296\n",
            "f:4:12: delay_ms is 4294967296; it must be 0 to 4294967295");
    refused(LEAST "small = -129\n", "f:4:9: small is -129; it must be -128 to 127");
    refused(
        LEAST "delay = \"10 minutes\"\n",
        "f:4:9: delay is \"10 minutes\"; it must be a time like \"10m\" or \"1h30m\" (ms, s, m, "
        "h, d)");
    refused(LEAST "price = \"0.0000001\"\n",
            "f:4:9: price is \"0.0000001\"; it must be dollars like \"0.09\", with at most six "
            "decimals");
    refused(LEAST "kind = \"judge\"\n",
            "f:4:8: kind is \"judge\"; it must be one of: voice, market-maker");
    refused(LEAST "kind = 1\n", "f:4:8: kind must be one of: voice, market-maker");
    refused(
        LEAST "policy = { k = 1 }\n",
        "f:4:10: policy must be one of: first-price, weighted-median, leader, other-median; its "
        "keys fit several, so name one");
    refused(LEAST "policy = \"second-price\"\n",
            "f:4:10: policy is \"second-price\"; it must be one of: first-price, weighted-median, "
            "leader, other-median");
    refused(LEAST "weights = [1,\n 3, 1]\n",
            "f:5:5: this item appears twice in weights; items are distinct");
    refused(LEAST "members = [{ role = 0 }]\n",
            "f:4:12: an item has no stable_id; it must be stated");
    refused(LEAST "stance = \"0x" ID_A "\"\n",
            "f:4:10: stance starts with 0x; an id is written as 64 hex digits alone");
    refused(LEAST "colour = 3\n", "f:4:10: there are no colours any more");
    refused(LEAST "quorum = 0\n", "f:1:1: the file: nobody would speak");
    refused(LEAST "members = [\n{ stable_id = \"" ID_A "\", image = \"" ID_A
                  "00000000000000000000000000000000\" },\n{ stable_id = \"" ID_B "\" }]\n",
            "f:5:91: a voice shows none");
}

/** As the contents of services that build on these do. */
static int fleet_shorten(struct coa_tree *table, struct mk_fault *reterr)
{
    return coa_oracle_shorten(table, reterr);
}

static int fleet_check(const void *value, struct mk_fault *reterr)
{
    const struct coa_oracle_content *c = value;
    int rv = coa_price_feed_rule(&(struct coa_price_feed_content){c->pairs}, reterr);

    return rv == 0 ? coa_oracle_rule(value, reterr) : rv;
}

static void test_pairs(void **state)
{
    static const struct coa_form fleet = {
        .type = &coa_oracle_content_type, .shorten = fleet_shorten, .check = fleet_check};
    static const char text[] = "pairs = [{ base = \"GBP\", quote = \"USD\", scale = 8 },\n"
                               "  { base = \"EUR\", quote = \"USD\", scale = 5 }]\n"
                               "sources = [{ stable_id = \"" ID_A "\", operator = \"" ID_B "\" }]";
    struct coa_oracle_content c;
    struct mk_arena a = {0};

    (void)state;
    assert_int_equal(coa_read(&c, &fleet, "f", mk_str_of(text), &a, NULL), 0);
    assert_string_equal(c.pairs.v[0].base.p, "EUR");
    assert_int_equal(c.quorum, 1);
    mk_arena_done(&a);
}

/* --- there and back -------------------------------------------------------------------------- */

void fuzz_broken(const char *what, const char *file, int line)
{
    fail_msg("%s:%d: %s", file, line, what);
    abort();
}

static void there_and_back(const struct coa_form *f, struct fuzz_random *r)
{
    struct mk_arena a = {0};
    struct mk_buf bytes = {0}, text = {0}, again = {0};
    struct mk_fault fault = {{0}};
    void *value = mk_alloc(f->type->size);

    fuzz_make_datum(f->type, r, &bytes);
    assert_int_equal(mk_decode(value, f->type, mk_buf_bytes(&bytes), &a, NULL), 0);
    coa_print_toml(&text, f, value);
    if (coa_read(value, f, "f", (struct mk_str){(const char *)text.p, text.n}, &a, &fault) != 0)
        fail_msg("%s\n%.*s", fault.text, (int)text.n, (const char *)text.p);
    mk_encode(&again, f->type, value);
    if (!mk_bytes_eq(mk_buf_bytes(&bytes), mk_buf_bytes(&again)))
        fail_msg("another value:\n%.*s", (int)text.n, (const char *)text.p);
    mk_buf_done(&bytes);
    mk_buf_done(&text);
    mk_buf_done(&again);
    mk_arena_done(&a);
    mk_free(value);
}

static void test_there_and_back(void **state)
{
    struct coa_form all = {.type = &form_all_type, .defaults = &defaults};

    (void)state;
    for (unsigned seed = 0; seed < 2000; seed += unit_stride()) {
        struct fuzz_random r = {seed};

        there_and_back(&all, &r);
    }
}

/* --- surfaces and types by their texts ------------------------------------------------------- */

/** What is built of a type's layout has its layout again, and the same size and places as C gives
 * it: so its values are those of the compiled type. */
static void same_shape(const struct mk_type *t)
{
    struct mk_arena a = {0};
    struct mk_buf layout = {0}, again = {0};
    const struct mk_type *built = NULL;
    struct mk_fault fault = {{0}};

    mk_layout(&layout, t);
    if (mk_type_of_layout(NULL, &built, (struct mk_str){(const char *)layout.p, layout.n}, &a,
                          &fault) != 0)
        fail_msg("%s: %.*s", fault.text, (int)layout.n, (const char *)layout.p);
    mk_layout(&again, built);
    assert_true(mk_bytes_eq(mk_buf_bytes(&layout), mk_buf_bytes(&again)));
    assert_int_equal(built->size, t->size);
    for (size_t i = 0; i < t->n_fields && t->kind != MK_KIND_U8; i++)
        assert_int_equal(built->fields[i].offset, t->fields[i].offset);
    mk_buf_done(&layout);
    mk_buf_done(&again);
    mk_arena_done(&a);
}

static void test_types_of_layouts(void **state)
{
    static const char *const refused_layouts[] = {
        "",
        "u7",
        "A",
        "A{",
        "A{a:u8",
        "A{a:u8,}",
        "A{a:B{b:u8}}",
        "[0]u8",
        "[131073]u8",
        "*?A{a:[2000]u8}",
        "u8>u8>u8",
        "(A=0)",
        "A(B=00)",
        "A(B=0{a:[16]u8},C=0{a:bytes})",
        "A{a:*(B=2,C=1,D=2)}",
        ("A{a:[131072]u8,b:[131072]u8,c:[131072]u8,d:[131072]u8,"
         "e:[131072]u8,f:[131072]u8,g:[131072]u8,h:[131072]u8,i:u8}")};
    const struct mk_type *key, *value;
    struct mk_arena a = {0};

    (void)state;
    same_shape(&form_all_type);
    same_shape(&form_members_type);
    same_shape(&form_policy_type);
    same_shape(&mk_deployment_type);
    same_shape(&mk_acl_composition_type);
    for (size_t i = 0; i < sizeof refused_layouts / sizeof refused_layouts[0]; i++)
        assert_int_equal(mk_type_of_layout(&key, &value, mk_str_of(refused_layouts[i]), &a, NULL),
                         MK_EMALFORMED);
    assert_int_equal(mk_type_of_layout(&key, &value, MK_STR("u64>Sum{of:*id}"), &a, NULL), 0);
    assert_ptr_equal(key, &mk_u64_type);
    assert_string_equal(value->name, "Sum");
    assert_int_equal(mk_type_of_layout(&key, &value, MK_STR("str"), &a, NULL), 0);
    assert_null(key);
    assert_int_equal(mk_type_of_layout(&key, &value, MK_STR("A(B=2,C=0,D=1)"), &a, NULL), 0);
    mk_arena_done(&a);
}

/* A stranger may have written both the layout and the text. */
static void test_lists_that_take_too_much_memory(void **state)
{
    const struct mk_type *t;
    struct mk_arena a = {0};
    struct mk_buf text = {0};
    struct mk_fault fault;
    struct mk_ids list;

    (void)state;
    assert_int_equal(mk_type_of_layout(NULL, &t, MK_STR("*[131072]u8"), &a, NULL), 0);
    for (unsigned i = 0; i < 4096; i++)
        mk_buf_put_str(&text, i == 0 ? "[0" : ",0");
    mk_buf_put_str(&text, "]");
    assert_int_equal(coa_read_json(&list, t, "f", mk_buf_str(&text), &a, &fault), MK_EMALFORMED);
    assert_non_null(strstr(fault.text, "over 256 MiB of memory"));
    assert_true(a.used < 16u << 20);
    mk_buf_done(&text);
    mk_arena_done(&a);
}

static void test_surfaces(void **state)
{
    const struct coa_surface texts = {MK_STR_INIT("map"), MK_STR_INIT("sums"),
                                      MK_STR_INIT("id>Sum{amount:u64}")};
    const struct coa_surface other = {MK_STR_INIT("heap"), MK_STR_INIT("sums"), MK_STR_INIT("id")};
    struct mk_arena a = {0}, b = {0};
    struct mk_surface_spec spec, *copy;
    struct mk_id id = mk_hash(MK_BYTES("x", 1)), is, must = coa_surface_id_of(&texts, &id);

    (void)state;
    assert_int_equal(coa_surface_spec(&spec, &other, &a, NULL), MK_EMALFORMED);
    assert_int_equal(coa_surface_spec(&spec, &texts, &a, NULL), 0);
    copy = mk_surfaces_copy(&spec, 1, &b);
    mk_arena_done(&a);
    is = mk_surface_id(copy, &id);
    assert_true(mk_id_eq(&is, &must));
    mk_arena_done(&b);
}

static void test_types_by_name(void **state)
{
    struct mk_arena a = {0};
    const struct mk_type *t = NULL;

    (void)state;
    assert_int_equal(coa_type_of(&t, coa_services, MK_STR("AtlasCard"), &a, NULL), 0);
    assert_string_equal(t->name, "MemberCard");
    assert_int_equal(coa_type_of(&t, coa_services, MK_STR("PriceTick"), &a, NULL), 0);
    assert_int_equal(coa_type_of(&t, NULL, MK_STR("bytes"), &a, NULL), 0);
    assert_ptr_equal(t, &mk_blob_type);
    assert_int_equal(coa_type_of(&t, coa_services, MK_STR("Sum{a:u8}"), &a, NULL), 0);
    assert_int_equal(coa_type_of(&t, coa_services, MK_STR("Sums"), &a, NULL), MK_EMALFORMED);
    assert_int_equal(coa_type_of(&t, coa_services, MK_STR("u8>u8"), &a, NULL), MK_EMALFORMED);
    mk_arena_done(&a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_defaults),
        cmocka_unit_test(test_short_forms),
        cmocka_unit_test(test_json),
        cmocka_unit_test(test_refused),
        cmocka_unit_test(test_amounts),
        cmocka_unit_test(test_there_and_back),
        cmocka_unit_test(test_types_of_layouts),
        cmocka_unit_test(test_lists_that_take_too_much_memory),
        cmocka_unit_test(test_surfaces),
        cmocka_unit_test(test_types_by_name),
        cmocka_unit_test(test_pairs),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
