/* test_status_health.c - which of the members' findings `status` and `doctor` believe. */
#include "json_values.h"
#include "operate/status_health.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* Each letter is a member: it reports a (p)roblem or a (w)arning, or nothing (-). */
static void expect(const char *members, enum mk_trust_rule rule, const char *verdict,
                   bool confirmed)
{
    json_t *reports = json_array(), *merged;
    struct health h = {0};

    for (const char *m = members; *m != '\0'; m++) {
        json_t *f = json_pack("{s:s, s:s, s:s, s:s}", "kind", "no-ticks", "verdict",
                              *m == 'p' ? "problem" : "warning", "what", "w", "next", "run this");
        json_t *report = *m == '-' ? json_object() : json_pack("{s:[O, O]}", "health", f, f);

        json_array_append_new(reports, report);
        h.reports.v[h.n++] = report;
        json_decref(f);
    }
    h.reports.n = h.n;
    merged = status_health_of(&h, &(struct mk_trust){.rule = rule});
    assert_int_equal(json_array_size(merged), 1);
    assert_string_equal(text_at(json_array_get(merged, 0), "verdict"), verdict);
    assert_int_equal(flag_at(json_array_get(merged, 0), "confirmed"), confirmed);
    if (!confirmed)
        assert_string_not_equal(text_at(json_array_get(merged, 0), "next"), "run this");
    json_decref(merged);
    json_decref(reports);
}

static void test_one_member_neither_raises_nor_hides_a_problem(void **state)
{
    (void)state;
    expect("p---", MK_TRUST_MAJORITY, "warning", false);
    expect("pw--", MK_TRUST_MAJORITY, "warning", true);
    expect("-pp-", MK_TRUST_MAJORITY, "problem", true);
    expect("wppp", MK_TRUST_MAJORITY, "problem", true);
    expect("pp-----", MK_TRUST_MAJORITY, "warning", false);
}

static void test_one_member_is_believed_where_all_are_trusted(void **state)
{
    (void)state;
    expect("--p", MK_TRUST_ALL, "problem", true);
}

/* Each letter is a member's advice, or (-) a member without a finding. Given. */
static json_t *merge_advice(const char *members)
{
    json_t *reports = json_array(), *merged;
    struct health h = {0};

    for (const char *m = members; *m != '\0'; m++) {
        json_t *report =
            *m == '-' ? json_object()
                      : json_pack("{s:[{s:s, s:s, s:s, s:s#}]}", "health", "kind", "no-ticks",
                                  "verdict", "problem", "what", "w", "next", m, 1);

        json_array_append_new(reports, report);
        h.verdict.members[h.n].peer.b[0] = (uint8_t)(h.n + 1);
        h.reports.v[h.n++] = report;
    }
    h.reports.n = h.n;
    merged = status_health_of(&h, &(struct mk_trust){.rule = MK_TRUST_MAJORITY});
    json_decref(reports);
    return merged;
}

static void expect_text(const char *members, const char *key, const char *text)
{
    json_t *merged = merge_advice(members);

    assert_string_equal(text_at(json_array_get(merged, 0), key), text);
    json_decref(merged);
}

static void test_one_members_advice_is_shown_as_its_own(void **state)
{
    (void)state;
    expect_text("xa--", "next", "0100000000000000 advises, but too few others do: x");
    expect_text("xaa-", "next", "a");
}

static void test_a_minority_report_names_the_member_that_it_quotes(void **state)
{
    (void)state;
    expect_text("axx----", "what", "only 0200000000000000 with a minority reports: w");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_one_member_neither_raises_nor_hides_a_problem),
        cmocka_unit_test(test_one_member_is_believed_where_all_are_trusted),
        cmocka_unit_test(test_one_members_advice_is_shown_as_its_own),
        cmocka_unit_test(test_a_minority_report_names_the_member_that_it_quotes),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
