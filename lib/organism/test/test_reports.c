/* test_reports.c - which commands a host's key can send to a listed organism (reports.h). */
#include "twins.h"
#include "unit.h"

#include "organism/reports.h"
#include "state/access.h"
#include "state/state_int.h"

#include <internal/cleanup.h>
#include <internal/description.h>

#include <string.h>

#define FILE_TEXT \
    "schema_version = 1\nkind = \"organism\"\nname = \"s\"\n[content]\ntype = \"sensor\"\n"

enum { WIPE, REPORT, LATER };

static struct mk_fault fault;

static int reports_accept(struct coa_context *, const void *)
{
    return 0;
}

static int reports_drive(struct coa_io *, const void *, const void *, struct mk_fault *)
{
    return 0;
}

static const struct mk_surface_spec surfaces[] = {
    {MK_SURFACE_MAP, "map", &mk_u64_type, &mk_u64_type}};
static const struct coa_handler commands[] = {{"Wipe", .rule = reports_accept},
                                              {"Report", .rule = reports_accept},
                                              {"Later", .rule = reports_accept}};
static const struct coa_report reports[] = {{"Report"}, {"Later", 1}, {}};
static const struct coa_organism sensor = {"sensor",
                                           .revision = 1,
                                           COA_SURFACES(surfaces),
                                           COA_COMMANDS(commands),
                                           .driver = reports_drive,
                                           .reports = reports};

static const struct coa_service *reports_define(const struct coa_organism *o)
{
    const struct coa_service *s;

    assert_int_equal(coa_organism_define(&s, o, &fault), 0);
    return s;
}

/* Twins have no ACL, and one of them is made anew after each entry. */
static bool reports_send(struct twins *t, const struct mk_key *sender, uint8_t command)
{
    const struct mk_acl_clause listed = {mk_acl_clause_Listed,
                                         .u.listed.peers = {&t->operator_.peer, 1}};
    struct mk_state *both[] = {t->plain, t->restored};

    for (size_t i = 0; i < MK_COUNT(both); i++) {
        mk_access_done(&both[i]->access);
        mk_access_init(&both[i]->access, &(struct mk_acl_composition){{&listed, 1}});
    }
    return twins_execute(t, sender, MK_BYTES(&command, 1)) == 0;
}

static void test_present_hosts_send_only_the_reports_in_force(void **)
{
    const struct coa_service *s = reports_define(&sensor);
    struct twins *t = twins_open_unrevised(s, FILE_TEXT);

    twins_advance(t, 1000);
    assert_true(reports_send(t, &t->operator_, WIPE));
    assert_true(reports_send(t, &t->members[2], REPORT));
    assert_false(reports_send(t, &t->members[2], WIPE));
    assert_false(reports_send(t, &t->members[2], LATER));
    assert_false(reports_send(t, &t->stranger, REPORT));
    twins_remove(t);
    assert_true(reports_send(t, &t->stranger, REPORT));
    assert_false(reports_send(t, &t->members[2], REPORT));
    twins_revise(t);
    assert_true(reports_send(t, &t->members[0], LATER));
    assert_false(reports_send(t, &t->members[0], WIPE));
    assert_true(twins_close(t));
    coa_organism_undefine(s);
}

static void reports_describe(struct mk_buf *out, const struct coa_report *list, uint16_t revision)
{
    struct coa_organism o = sensor;
    const struct coa_service *s;
    struct twins *t;

    o.reports = list;
    s = reports_define(&o);
    t = twins_open(s, FILE_TEXT);
    assert_true(mk_description_of(out, mk_state_machine(t->plain), revision));
    assert_true(twins_close(t));
    coa_organism_undefine(s);
}

/** Could a program with the reports `is` continue a log that `was` wrote at revision 0? */
static bool reports_may_follow(const struct coa_report *was, const struct coa_report *is)
{
    MK_AUTO_BUF(stored);
    MK_AUTO_BUF(program);
    MK_AUTO_BUF(warnings);

    reports_describe(&stored, was, 0);
    reports_describe(&program, is, 1);
    return mk_description_compare(mk_buf_str(&stored), mk_buf_str(&program), &warnings, &fault) ==
           0;
}

static void test_only_a_revision_adds_a_report(void **)
{
    assert_true(reports_may_follow(reports, reports));
    assert_true(reports_may_follow(NULL, &reports[1]));
    assert_false(reports_may_follow(NULL, reports));
    assert_non_null(strstr(fault.text, "give the report since = 1"));
    assert_false(reports_may_follow(reports, NULL));
}

static int reports_found(const struct coa_report *list, const char *writer)
{
    const struct mk_peer host = coa_test_peer("host"), first = coa_test_peer(writer);
    const struct mk_acl_clause listed = {mk_acl_clause_Listed, .u.listed.peers = {&first, 1}};
    struct coa_organism o = sensor;
    const struct coa_service *s;
    int rv;

    o.reports = list;
    s = reports_define(&o);
    rv = organism_check_driver_admitted(s, &(struct mk_acl_composition){{&listed, 1}},
                                        (struct mk_peers){&host, 1}, &fault);
    coa_organism_undefine(s);
    return rv;
}

static void test_a_driver_needs_reports_or_a_listed_host(void **)
{
    assert_int_equal(reports_found(NULL, "operator"), MK_EINVALID);
    assert_int_equal(reports_found(NULL, "host"), 0);
    assert_int_equal(reports_found((struct coa_report[]){{}}, "operator"), 0);
}

static void test_wrong_reports_are_explained(void **)
{
    const struct {
        const char *says;
        struct coa_report list[3];
    } wrong[] = {{"with a driver"},
                 {"not a command", {{"Reprot"}}},
                 {"has since = 2", {{"Report", 2}}},
                 {"given twice", {{"Report"}, {"Report", 1}}}};

    for (size_t i = 0; i < MK_COUNT(wrong); i++) {
        struct coa_organism o = sensor;
        const struct coa_service *s;

        o.reports = wrong[i].list;
        o.driver = i > 0 ? o.driver : NULL;
        assert_int_equal(coa_organism_define(&s, &o, &fault), MK_EINVALID);
        assert_non_null(strstr(fault.text, wrong[i].says));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_present_hosts_send_only_the_reports_in_force),
        cmocka_unit_test(test_only_a_revision_adds_a_report),
        cmocka_unit_test(test_a_driver_needs_reports_or_a_listed_host),
        cmocka_unit_test(test_wrong_reports_are_explained),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
