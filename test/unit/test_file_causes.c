/* test_file_causes.c - the causes of files that cannot be read, and of the services' older texts.
 */
#include "unit.h"

#include <coalition/file.h>
#include <internal/cause.h>

#define HEAD "schema_version = 1\nkind = \"organism\"\nname = \"a\"\n"
#define HEX16 "0123456789abcdef"
#define HEX64 HEX16 HEX16 HEX16 HEX16

static void test_an_unreadable_organism_has_a_cause(void **state)
{
    static const struct {
        const char *text;
        enum mk_cause cause;
    } rows[] = {
        {HEAD "[content]\ntype = \"weather\"\n", MK_CAUSE_UNKNOWN_CONTENT},
        {HEAD "[content]\ntype = \"weather\"\ncode = \"" HEX64 "\"\n", MK_CAUSE_NO_MODULE},
        {HEAD "\"unknown content type\" = 1\n", MK_CAUSE_UNKNOWN_FIELD},
    };

    (void)state;
    for (size_t i = 0; i < MK_COUNT(rows); i++) {
        const struct mk_bytes text = mk_str_bytes(mk_str_of(rows[i].text));
        struct coa_organism_file f;
        struct mk_fault why = {{0}};
        const int rv = coa_organism_file_read(&f, "a.toml", text, NULL, &why);

        assert_string_equal(mk_cause_name(mk_cause_of(rv, &why)), mk_cause_name(rows[i].cause));
    }
}

static void test_an_older_form_counts_only_for_its_source(void **state)
{
    static const struct {
        const char *text;
        enum mk_older_source source;
        enum mk_cause cause;
    } rows[] = {
        {"task: it is archived (" HEX64 "); this key has posted it with nonce 1", MK_OLDER_OUTCOME,
         MK_CAUSE_ARCHIVED},
        {"task: it is archived (" HEX64 "); a newer release can show it", MK_OLDER_IMPORT,
         MK_CAUSE_ARCHIVED},
        {"task: it is archived in the cellar", MK_OLDER_OUTCOME, MK_CAUSE_RULE},
        {"full: 9 of 9 done_tasks are in use; run the society's hosts, which archive old tasks",
         MK_OLDER_IMPORT, MK_CAUSE_BUSY},
        {"full: 9 of 9 done_tasks are in use; run the society's hosts, which archive old tasks",
         MK_OLDER_OUTCOME, MK_CAUSE_FULL},
        {"full: 9 of 9 open_tasks are in use; finish or cancel tasks", MK_OLDER_IMPORT,
         MK_CAUSE_FULL},
        {"a host needs no ticket; the hosts remove it", MK_OLDER_SOCIETY, MK_CAUSE_INVALID},
        {"a host needs no ticket; the hosts remove it", MK_OLDER_OUTCOME, MK_CAUSE_RULE},
        {"out of memory", MK_OLDER_RUNNER, MK_CAUSE_LIMIT},
        {"its supervisor was killed", MK_OLDER_RUNNER, MK_CAUSE_NONE},
    };

    (void)state;
    for (size_t i = 0; i < MK_COUNT(rows); i++)
        assert_string_equal(
            mk_cause_name(mk_cause_of_older(rows[i].source, mk_str_of(rows[i].text))),
            mk_cause_name(rows[i].cause));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_an_unreadable_organism_has_a_cause),
        cmocka_unit_test(test_an_older_form_counts_only_for_its_source),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
