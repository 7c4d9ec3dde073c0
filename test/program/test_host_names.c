/* test_host_names.c - which names commands print for hosts. */
#include "health.h"
#include "host_names.h"

#include <mosaik/text.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define REST "111111111111111111111111111111111111111111111111"
#define NORTH "aaaaaaaaaaaaaaaa"
#define OTHER "bbbbbbbbbbbbbbbb"

static int learn(void **state)
{
    struct coa_contact north;
    const int rv = coa_contact_parse(&north, MK_STR("north=" NORTH REST "@a.example:1"), NULL);

    (void)state;
    if (rv == 0)
        host_names_learn((struct coa_contacts){&north, 1});
    return rv;
}

static void test_a_peer_cannot_claim_a_name(void **state)
{
    struct mk_status_answer answer = {.address = MK_STR(OTHER REST "@b.example:1")};
    json_t *node;

    (void)state;
    mk_buf_put_str(&answer.json, "{\"peer\": \"" NORTH REST "\", \"host_name\": \"north\"}");
    node = health_node(&answer);
    assert_string_equal(text_at(node, "peer"), OTHER REST);
    assert_null(json_object_get(node, "host_name"));
    json_decref(node);
    mk_buf_done(&answer.json);
}

static void test_only_short_ids_get_a_name_and_only_once(void **state)
{
    static const char named[] = "north (" NORTH "), " OTHER ", " NORTH REST ", logs/" NORTH;
    struct mk_buf once = {0}, twice = {0};

    (void)state;
    host_names_put(&once, NORTH ", " OTHER ", " NORTH REST ", logs/" NORTH);
    host_names_put(&twice, named);
    assert_string_equal(mk_buf_text(&once), named);
    assert_string_equal(mk_buf_text(&twice), named);
    mk_buf_done(&once);
    mk_buf_done(&twice);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_peer_cannot_claim_a_name),
        cmocka_unit_test(test_only_short_ids_get_a_name_and_only_once),
    };

    return cmocka_run_group_tests_name("host_names", tests, learn, NULL);
}
