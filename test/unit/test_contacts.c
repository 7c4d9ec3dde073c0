/* test_contacts.c - contacts with names: their syntax, their lists, and that they change no id. */
#include <coalition/file.h>
#include <internal/contacts.h>
#include <mosaik/text.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define REST "11111111111111111111111111111111111111111111111111111111111111"
#define A "aa" REST "@a.example:7700"
#define B "bb" REST "@b.example:7700"
#define C "cc" REST "@c.example:7700"

static struct coa_contact contact(const char *text)
{
    struct coa_contact c;

    assert_int_equal(coa_contact_parse(&c, mk_str_of(text), NULL), 0);
    return c;
}

static void test_a_name_is_not_part_of_the_address(void **state)
{
    const struct coa_contact c = contact("north=" A);
    struct mk_arena a = {0};

    (void)state;
    assert_true(mk_str_is(c.name, "north"));
    assert_string_equal(c.address.p, A);
    assert_string_equal(coa_contact_text(&c, &a), "north=" A);
    assert_int_equal(contact(A).name.n, 0);
    mk_arena_done(&a);
}

static void test_harmful_names_are_refused(void **state)
{
    static const char *const bad[] = {
        "=" A,         "North=" A,    "-rf=" A,
        "a b=" A,      "a\033[2J=" A, "<b>=" A,
        "a=b=" A,      "deadbeef=" A, "a23456789012345678901234567890123z=" A,
        "n\303\266=" A};
    struct coa_contact c;

    (void)state;
    for (size_t i = 0; i < MK_COUNT(bad); i++)
        assert_int_equal(coa_contact_parse(&c, mk_str_of(bad[i]), NULL), MK_EMALFORMED);
}

/* A newcomer chooses its contact, which becomes a line of each member's file `hosts`. */
static void test_no_contact_has_a_blank_or_a_control_character(void **state)
{
    static const char *const places[] = {"a.example:7700",          "192.0.2.1:7700",
                                         "[2001:db8::1]:7700",      "[fe80::1%eth0]:7700",
                                         "wss://a.example",         "wss://a.example:8443/x/y",
                                         "wss://[2001:db8::1]:80/x"};
    struct mk_arena a = {0};
    struct mk_buf text = {0};
    struct coa_contact c;

    (void)state;
    for (size_t i = 0; i < MK_COUNT(places); i++) {
        const char *good = mk_arena_printf(&a, "north=aa" REST "@%s", places[i]);

        contact(good);
        for (size_t at = 0; at <= strlen(good); at++) {
            for (unsigned byte = 0; byte <= UINT8_MAX; byte = byte == ' ' ? 0x7f : byte + 1) {
                mk_buf_clear(&text);
                mk_buf_put(&text, good, at);
                mk_buf_put_u8(&text, (uint8_t)byte);
                mk_buf_put_str(&text, good + at);
                assert_int_equal(coa_contact_parse(&c, mk_buf_str(&text), NULL), MK_EMALFORMED);
            }
        }
    }
    mk_buf_done(&text);
    mk_arena_done(&a);
}

static void test_a_name_passes_to_the_newer_host(void **state)
{
    const struct coa_contact newer[] = {contact("east=" C), contact("aa" REST "@moved.example:1")};
    const struct coa_contact older[] = {contact("north=" A), contact("east=" B)};
    struct mk_arena a = {0};
    const struct coa_contacts all =
        coa_contacts_merge((struct coa_contacts){newer, 2}, (struct coa_contacts){older, 2}, &a);

    (void)state;
    assert_int_equal(all.n, 3);
    assert_string_equal(coa_contact_text(&all.v[0], &a), "east=" C);
    assert_string_equal(coa_contact_text(&all.v[1], &a), "north=aa" REST "@moved.example:1");
    assert_string_equal(coa_contact_text(&all.v[2], &a), B);
    mk_arena_done(&a);
}

static int parse(struct coa_coalition_file *ret, const char *committee, struct mk_fault *reterr)
{
    struct mk_buf text = {0};
    int rv;

    mk_buf_printf(&text,
                  "schema_version = 1\ninstance_name = \"x\"\n"
                  "atlas = { instance = \"default\", acl = [], committee = [%s] }\n",
                  committee);
    rv = coa_coalition_file_parse(ret, "x.toml", mk_buf_bytes(&text), NULL, reterr);
    mk_buf_done(&text);
    return rv;
}

static struct mk_id anchors(const char *committee)
{
    struct coa_coalition_file f;
    struct coa_coalition_ids ids;
    struct mk_id digest;

    assert_int_equal(parse(&f, committee, NULL), 0);
    coa_coalition_derive(&f.config, &ids, NULL);
    digest = coa_file_anchors_digest(&f, &ids, NULL);
    coa_coalition_file_done(&f);
    return digest;
}

static void test_names_change_no_digest(void **state)
{
    const struct mk_id plain = anchors("'" A "', '" B "', '" C "'");
    const struct mk_id named = anchors("'south=" A "', 'north=" B "', '" C "'");

    (void)state;
    assert_true(mk_id_eq(&plain, &named));
}

static void test_two_hosts_cannot_have_one_name(void **state)
{
    struct coa_coalition_file f;
    struct mk_fault why;

    (void)state;
    assert_int_equal(parse(&f, "'north=" A "', 'north=" B "', '" C "'", &why), MK_EMALFORMED);
    assert_non_null(strstr(why.text, "two hosts are named north"));
    coa_coalition_file_done(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_name_is_not_part_of_the_address),
        cmocka_unit_test(test_harmful_names_are_refused),
        cmocka_unit_test(test_no_contact_has_a_blank_or_a_control_character),
        cmocka_unit_test(test_a_name_passes_to_the_newer_host),
        cmocka_unit_test(test_names_change_no_digest),
        cmocka_unit_test(test_two_hosts_cannot_have_one_name),
    };

    return cmocka_run_group_tests_name("contacts", tests, NULL, NULL);
}
