/* test_fetched_config.c - a config that a member hands out counts only if it derives the bound
 * deployment.
 */
#include "unit.h"

#include "node/node.h"
#include "sim_committee.h"

#include <coalition/members.h>

#define HEAD "schema_version = 1\nkind = 'organism'\n"
#define SURFACE "[[surface]]\nkind = 'map'\nname = 'notes'\nlayout = 'str>str'\n"
#define PEER "13aad82f1b006d9fa6cce864a1ebd63f2b82a001a8e36c6f0763f0b107ae5824"

extern const struct coa_service collections_service;

static int checked(struct coa_organism_file *ret, const struct mk_bond *b, const char *text)
{
    struct mk_fault fault;

    return coa_config_check(ret, b, mk_str_bytes(mk_str_of(text)), coa_services, &fault);
}

static void test_another_config_is_refused_and_anchors_are_dropped(void **state)
{
    struct world *w = world_new(1);
    struct sim_committee *c = sim_committee_open(
        w, &(struct sim_committee_options){&collections_service, HEAD "name = 'a'\n" SURFACE});
    struct mk_reference reference = c->reference;
    struct coa_organism_file f;
    struct mk_bond *b;

    (void)state;
    assert_int_equal(
        coa_organism_file_parse(&f, "a", mk_str_bytes(MK_STR(HEAD "name = 'a'\n")), NULL), 0);
    reference.deployed_content = coa_organism_content_hash(&f.config);
    reference.has_version0 = true;
    coa_organism_file_done(&f);
    assert_int_equal(mk_bond_open(mk_host_network(sim_committee_host(c, 0)), &b, &reference, NULL),
                     0);
    assert_int_equal(checked(&f, b, HEAD "name = 'b'\n" SURFACE), MK_EIDENTITY);
    assert_int_equal(checked(&f, b, HEAD "name = 'a'\nacl = [{ require = 'readers' }]\n"),
                     MK_EIDENTITY);
    assert_int_equal(checked(&f, b, HEAD "name = 'a'\ncontent.hex = '00'\n"), MK_EIDENTITY);
    assert_int_equal(checked(&f, b, "name ="), MK_EMALFORMED);
    assert_int_equal(checked(&f, b,
                             HEAD "name = 'a'\noperator = '" PEER "'\ncommittee = ['" PEER
                                  "@127.0.0.1:1']\n" SURFACE),
                     0);
    assert_true(f.surfaces.n == 1 && !f.notes.operator.some && f.notes.committee.n == 0);
    coa_organism_file_done(&f);
    mk_bond_close(b);
    world_free(w);
    sim_committee_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_another_config_is_refused_and_anchors_are_dropped),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
