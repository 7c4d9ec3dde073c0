/* test_calls.c - the neutral form of every service, and the limits on a stranger's layouts. */
#include "unit.h"

#include "example.h"
#include "span/span.h"

#include <coalition/bind.h>
#include <internal/calls.h>
#include <mosaik/text.h>

#include <string.h>

#define PEER "13aad82f1b006d9fa6cce864a1ebd63f2b82a001a8e36c6f0763f0b107ae5824"
#define HEAD "schema_version = 1\nkind = 'organism'\nname = 'a'\n"
#define LONG_NAME "a123456789012345678901234567890123456789012345678901234567890123"

static struct mk_arena arena;

static size_t count_variants(const struct mk_type *t)
{
    if (t == NULL)
        return 0;
    return t->kind == MK_KIND_ENUM ? t->n_fields : 1;
}

static void compare_calls(const struct coa_organism_file *typed, const struct coa_organism_file *f)
{
    const struct coa_calls ours = coa_organism_calls(typed, &arena);
    const struct coa_calls theirs = coa_organism_calls(f, &arena);
    const struct coa_service *s = typed->service;

    assert_int_equal(ours.n, count_variants(s->own_command != NULL ? s->own_command : s->command) +
                                 count_variants(s->query));
    assert_int_equal(ours.n, theirs.n);
    for (size_t i = 0; i < ours.n; i++) {
        const struct mk_id a = coa_call_pin(&ours.v[i], &MK_ZERO_ID);
        const struct mk_id b = coa_call_pin(&theirs.v[i], &MK_ZERO_ID);

        assert_true(mk_id_eq(&a, &b));
    }
}

static void compare_with_neutral(const struct coa_example *e)
{
    struct coa_service_loader none = COA_SERVICE_LOADER(NULL, NULL);
    struct coa_organism_ids ids;
    struct coa_organism_file f;
    struct mk_buf text = {0};
    struct mk_fault fault;

    mk_buf_put_str(&text, e->text);
    coa_neutral_put(&text, &e->organism, COA_FILE_MAX);
    if (coa_organism_file_read(&f, "f", mk_arena_keep_bytes(&arena, &text), &none.loader, &fault) !=
        0)
        fail_msg("%s", fault.text);
    coa_organism_file_ids(&f, &ids);
    assert_true(f.service == NULL && mk_id_eq(&ids.organism_id, &e->start.deployment));
    assert_int_equal(f.surfaces.n, e->surfaces.n);
    for (size_t i = 0; i < f.surfaces.n; i++)
        assert_true(mk_str_eq(f.surfaces.v[i].layout, e->surfaces.v[i].layout));
    compare_calls(&e->organism, &f);
    coa_organism_file_done(&f);
}

static void test_every_service_reads_alike_without_its_code(void **state)
{
    unsigned compared = 0;

    (void)state;
    for (const struct coa_service *const *s = coa_services; *s != NULL; s++) {
        struct coa_example e;

        if ((*s)->type == NULL || (*s)->derive != NULL)
            continue;
        if (coa_example_open(&e, *s, NULL, NULL) == 0 && e.organism.content != NULL) {
            compare_with_neutral(&e);
            compared++;
        }
        coa_example_done(&e);
    }
    assert_true(compared > 20);
}

/* Published files and mandates hold these hashes. The type is known here, but its keys are not. */
static void test_a_file_of_a_later_release_is_read_and_hashes_never_change(void **state)
{
    static const char text[] =
        "\xef\xbb\xbf" HEAD "content = { type = 'oracle', later = [1, 0.5, true] }\r\n"
        "# neutral-form: {\"content\":\"07\",\"later\":1,\"check\":\""
        "bb57e5b721a675be13c7b18148d7253152521751510ca560de997b1f6790359a\",\"calls\":["
        "{\"kind\":\"later\",\"name\":\"A\"},"
        "{\"kind\":\"command\",\"name\":\"B\",\"tag\":1,\"arguments\":\"B{x:u8}\"}]}\r\n";
    struct coa_organism_file f;
    struct mk_id pin;

    (void)state;
    assert_int_equal(coa_organism_file_parse(&f, "f", mk_str_bytes(MK_STR(text)), NULL), 0);
    assert_true(f.service == NULL && f.content_type.p == NULL && f.warnings.n == 1);
    pin = coa_call_pin(coa_organism_calls(&f, &arena).v, &MK_ZERO_ID);
    assert_string_equal(MK_HEX(&pin),
                        "c0d1274493b6a7c57123c98d5c7283bc075defa02bb4b32877aec70cd4a6c25f");
    coa_organism_file_done(&f);
}

static void test_a_composite_gets_its_command_wrapped(void **state)
{
    static const struct coa_service s = {
        .command = &span_command_type, .evidenced = true, .own_command = &mk_u64_type};
    struct mk_buf expected = {0};
    struct mk_bytes sent;

    (void)state;
    span_own_put(&expected, &mk_u64_type, &(uint64_t){300});
    assert_int_equal(
        coa_call_encode(coa_service_calls(&s, &arena).v, &sent, MK_STR("300"), &arena, NULL), 0);
    assert_true(mk_bytes_eq(sent, mk_arena_keep_bytes(&arena, &expected)));
}

static struct coa_calls published(const char *name, const char *layout)
{
    json_t *list = json_pack("[{s:s,s:s,s:s,s:s}]", "kind", "query", "name", name, "arguments",
                             layout, "answer", layout);
    const struct coa_calls calls = coa_calls_parse(list, &arena);

    json_decref(list);
    return calls;
}

static void test_misleading_and_costly_layouts_are_left_out(void **state)
{
    static const char *const layouts[] = {
        "A{x:u8,x:u8}", "A(X=0,Y=0)", "A(X=0,X=1)", "*[9000]u8", "u8>u8", "A{", ""};

    (void)state;
    assert_int_equal(published(LONG_NAME, "A{" LONG_NAME ":u8}").n, 1);
    assert_int_equal(published(LONG_NAME "4", "u8").n, 0);
    assert_int_equal(published("A", "A{" LONG_NAME "4:u8}").n, 0);
    assert_int_equal(published("A\n[may]", "u8").n, 0);
    for (size_t i = 0; i < MK_COUNT(layouts); i++)
        assert_int_equal(published("A", layouts[i]).n, 0);
}

static void test_an_answer_that_does_not_fit_or_would_be_huge_is_hex(void **state)
{
    const struct coa_call *c = published("A", "*A{" LONG_NAME ":{" LONG_NAME ":u8}}").v;
    const struct mk_bytes items = {mk_arena_take(&arena, 65000), 65000};

    (void)state;
    assert_true(mk_str_starts(coa_call_answer(c, MK_BYTES("\1\1", 2), &arena), "[{"));
    assert_string_equal(coa_call_answer(c, MK_BYTES("\2\1", 2), &arena).p, "{\"hex\":\"0201\"}");
    assert_true(mk_str_starts(
        coa_call_answer(c, mk_encode_in(&arena, &mk_blob_type, &items), &arena), "{\"hex\""));
}

static int load_unreadable(struct coa_loader *l, const char *path, struct mk_buf *ret,
                           struct mk_fault *reterr)
{
    (void)l;
    (void)path;
    (void)reterr;
    mk_buf_put_str(ret, HEAD "trust = 'majority'\nlater = 1\n");
    return 0;
}

static void test_a_disabled_member_is_not_bound_with_less_trust(void **state)
{
    static const char text[] = "schema_version = 1\ninstance_name = 'c'\n[[organism]]\nrole = 'a'\n"
                               "config = 'a'\nstable_id = '" PEER "'\noperator = '" PEER "'\n";
    struct coa_coalition_file f;
    struct mk_reference r;

    (void)state;
    assert_int_equal(coa_coalition_file_parse(&f, "c", mk_str_bytes(MK_STR(text)),
                                              &(struct coa_loader){load_unreadable}, NULL),
                     0);
    coa_organism_binding(&f, 0, &r, &arena);
    assert_true(f.warnings.n == 1 && !r.operator_.some && !r.has_version0);
    coa_coalition_file_done(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_service_reads_alike_without_its_code),
        cmocka_unit_test(test_a_file_of_a_later_release_is_read_and_hashes_never_change),
        cmocka_unit_test(test_a_composite_gets_its_command_wrapped),
        cmocka_unit_test(test_misleading_and_costly_layouts_are_left_out),
        cmocka_unit_test(test_an_answer_that_does_not_fit_or_would_be_huge_is_hex),
        cmocka_unit_test(test_a_disabled_member_is_not_bound_with_less_trust),
    };
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);

    mk_arena_done(&arena);
    return failed;
}
