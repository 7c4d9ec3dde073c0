/* The code map and the state limit, on one replica. */
#include "code_bed.h"
#include "collections/surface.h"
#include "organism/state_limit.h"
#include "organism/testing.h"

#include <coalition/crypto.h>
#include <internal/code_hooks.h>

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define NOTE_BYTES 66u /* as the state limit counts one */

static struct coa_test *t;
static struct mk_fault why;

static struct coa_test *open_chain(const char *chain)
{
    struct coa_test *opened = organism_test_new(organism_of(bed_service(chain)), NULL);

    assert_int_equal(coa_test_advance(opened, COA_TEST_START_MS, &why), 0);
    return opened;
}

static int close_all(void **state)
{
    (void)state;
    coa_test_close(t);
    t = NULL;
    bed_done();
    return 0;
}

static const struct mk_surfaces *surfaces(void)
{
    return mk_solo_surfaces(t->solo);
}

static const char *history(void)
{
    return bed_history(&t->machine->base, surfaces());
}

static struct code_map read_map(void)
{
    struct code_map map;

    assert_true(organism_code_read(&map, &t->machine->base, surfaces(), &t->reading.arena));
    return map;
}

static int approve_as(const char *sender, const struct coa_code_module *module)
{
    const struct mk_peer peer = coa_test_peer(sender);
    struct mk_buf command = {0};
    struct mk_bytes answer;
    int rv;

    organism_code_put_approval(&command, module);
    rv = mk_solo_execute(t->solo, &answer, &peer, mk_buf_bytes(&command), &why);
    mk_buf_done(&command);
    return rv;
}

static int approve(char letter)
{
    const struct coa_code_module module = bed_module(letter);

    return approve_as("member", &module);
}

static int begin(char letter)
{
    assert_int_equal(approve(letter), 0);
    return coa_test_advance(t, 1, &why);
}

static int run(const char *script)
{
    return coa_test_execute(t, NULL, "alice", BED_DO, &(struct bed_do){mk_str_of(script)}, &why);
}

static uint64_t size(void)
{
    return organism_state_size(t->machine, surfaces());
}

static bool has_value(uint8_t key)
{
    return coa_get(coa_test_state(t), BED_VALUES, &key, NULL);
}

/* --- modules ---------------------------------------------------------------------------------- */

static void a_module_runs_each_upgrade_that_it_adds(void **state)
{
    (void)state;
    t = open_chain("ABC");
    assert_int_equal(begin('B'), 0);
    assert_int_equal(begin('C'), 0);
    assert_int_equal(coa_test_execute(t, NULL, "alice", BED_NOTE, NULL, &why), 0);
    assert_string_equal(history(), "ABC");
    assert_string_equal(bed_notes(surfaces()), "A0 B1 C2 C3 C3");
    assert_true(bed_notes_match_map(&t->machine->base, surfaces()));
    assert_int_equal(read_map().approvals.n, 0);
}

static void a_first_module_of_a_later_revision_gives_the_native_surfaces(void **state)
{
    const struct mk_surfaces *coded, *native;
    struct coa_test *twin;

    (void)state;
    t = open_chain("C");
    assert_string_equal(bed_notes(surfaces()), "C0 C1 C2 C3");
    assert_int_equal(coa_test_open(&twin, bed_definition("C"), NULL, 3, &why), 0);
    coded = surfaces();
    native = mk_solo_surfaces(twin->solo);
    assert_int_equal(mk_surfaces_live(coded), mk_surfaces_live(native) + 1);
    for (unsigned i = 0; i < native->n; i++)
        assert_memory_equal(&coded->v[i + 1].commit, &native->v[i].commit, sizeof(struct mk_id));
    coa_test_close(twin);
}

static void a_failure_in_a_later_upgrade_undoes_the_earlier_one(void **state)
{
    (void)state;
    t = open_chain("AF");
    assert_int_equal(begin('F'), MK_EINVALID);
    assert_non_null(strstr(why.text, "a bug"));
    assert_int_equal(coa_test_execute(t, NULL, "alice", BED_NOTE, NULL, &why), 0);
    assert_string_equal(bed_notes(surfaces()), "A0 A0");
    assert_int_equal(mk_surfaces_live(surfaces()), BED_LATER + 1);
    assert_int_equal(read_map().approvals.n, 0);
    assert_true(read_map().failure.some);
    assert_int_equal(read_map().failure.v.module.file.hash.b[0], 'F');
}

static void only_the_next_module_of_the_chain_can_begin(void **state)
{
    (void)state;
    t = open_chain("ABC");
    assert_int_equal(begin('C'), 0); /* B would run the upgrade to revision 1 */
    assert_int_equal(begin('R'), 0);
    assert_string_equal(bed_notes(surfaces()), "A0");
    assert_true(read_map().failure.some);
    assert_int_equal(begin('B'), 0);
    assert_string_equal(history(), "AB");
    assert_false(read_map().failure.some);
}

static void bad_approvals_are_refused(void **state)
{
    struct coa_code_module module = bed_module('B');

    (void)state;
    t = open_chain("AB");
    assert_int_equal(approve_as("operator", &module), MK_EREFUSED);
    module.file.size = MK_FILE_MAX + 1;
    assert_int_equal(approve_as("member", &module), MK_EREFUSED);
    assert_int_equal(approve('B'), 0);
    assert_int_equal(approve_as("member", NULL), 0);
    assert_int_equal(coa_test_advance(t, 1, &why), 0);
    assert_string_equal(history(), "A");
    assert_int_equal(begin('B'), 0);
    assert_int_equal(approve('B'), 0);
    assert_int_equal(approve('R'), MK_EREFUSED);
    assert_int_equal(approve('A'), MK_EREFUSED);
    assert_int_equal(read_map().approvals.n, 0);
}

static void the_history_has_a_limit(void **state)
{
    struct coa_code_module *chain = mk_alloc(CODE_MODULES_MAX * sizeof *chain), next;
    struct coa_organism *o = bed_definition("B");
    const struct coa_service *s;

    (void)state;
    for (uint16_t i = 0; i < CODE_MODULES_MAX; i++)
        chain[i] = (struct coa_code_module){i, {{{1}}, 1}, .state_limit = BED_LIMIT};
    o->revision = CODE_MODULES_MAX - 1;
    o->upgrade = NULL;
    assert_int_equal(organism_code_define(&s, o, chain, CODE_MODULES_MAX, &why), 0);
    t = organism_test_new(organism_of(s), NULL);
    t->owned = s;
    assert_int_equal(coa_test_advance(t, COA_TEST_START_MS, &why), 0);
    for (unsigned i = 1; i < CODE_MODULES_MAX; i++)
        assert_int_equal(coa_test_upgrade(t, &why), 0);
    assert_int_equal(read_map().n_periods, CODE_MODULES_MAX);
    next = (struct coa_code_module){CODE_MODULES_MAX, {{{1}}, 1}};
    assert_int_equal(approve_as("member", &next), MK_EREFUSED);
    assert_non_null(strstr(why.text, "full: "));
    mk_free(chain);
}

static void a_snapshot_opens_only_with_its_module(void **state)
{
    static const char *const chains[] = {"AB", "ABC", "B", "A", "AR", "AC"};
    struct mk_buf snapshot = {0};

    (void)state;
    t = open_chain("AB");
    assert_int_equal(begin('B'), 0);
    assert_int_equal(run("s1,10 t2,5000 a0,7"), 0);
    mk_solo_snapshot(t->solo, &snapshot);
    for (size_t i = 0; i < MK_COUNT(chains); i++) {
        struct coa_test *other = open_chain(chains[i]);
        const int rv = mk_solo_restore(other->solo, mk_buf_bytes(&snapshot), &why);
        const struct mk_id ours = coa_test_hash(t), theirs = coa_test_hash(other);
        struct mk_id lacked = {0};

        if (strchr(chains[i], 'B') != NULL) {
            assert_int_equal(rv, 0);
            assert_true(mk_id_eq(&ours, &theirs));
            assert_int_equal(organism_state_size(other->machine, mk_solo_surfaces(other->solo)),
                             size());
        } else {
            assert_int_equal(rv, MK_ENOTSUP);
            lacked = mk_fault_lacked_module(&why);
            assert_false(mk_id_is_zero(&lacked));
            assert_int_equal(lacked.b[0], 'B');
        }
        coa_test_close(other);
    }
    mk_buf_done(&snapshot);
}

static void wrong_chains_and_surfaces_are_refused(void **state)
{
    const struct coa_code_module chain[] = {bed_module('R'), bed_module('B')};
    struct coa_organism *o = bed_definition("B");
    struct mk_surface_spec *values = (struct mk_surface_spec *)&o->specs[BED_VALUES];
    const struct coa_service *s;

    (void)state;
    assert_int_equal(organism_code_define(&s, o, chain, 2, &why), MK_EINVALID);
    assert_int_equal(organism_code_define(&s, bed_definition("C"), chain, 1, &why), MK_EINVALID);
    values->name = CODE_MAP_NAME;
    assert_int_equal(organism_code_define(&s, o, chain, 1, &why), MK_EINVALID);
    assert_non_null(strstr(why.text, "reserved"));
}

/* --- the state limit -------------------------------------------------------------------------- */

static void expect_full(const char *script)
{
    const uint64_t before = size();

    assert_int_equal(run(script), MK_EREFUSED);
    assert_non_null(strstr(why.text, "full: the state would exceed"));
    assert_int_equal(size(), before);
}

static void the_limit_is_exact(void **state)
{
    (void)state;
    t = open_chain("A");
    assert_int_equal(size(), NOTE_BYTES);
    expect_full("s1,3732");
    assert_int_equal(run("s1,3731"), 0);
    assert_int_equal(size(), BED_LIMIT);
    expect_full("t1,9000");
    expect_full("a0,0");
    assert_int_equal(run("s2,8000 d2,0 t1,1 c1,0"), 0);
    assert_int_equal(run("d1,0 t1,9000 t1,8000 s2,3530"), 0);
    assert_int_equal(size(), BED_LIMIT);
    assert_int_equal(run("c1,0 a0,135"), 0);
    assert_int_equal(size(), BED_LIMIT);
}

static void a_stream_counts_what_it_retains(void **state)
{
    (void)state;
    t = open_chain("A");
    assert_int_equal(run("a0,900 a0,900 a0,900 a0,900"), 0);
    expect_full("a0,1000");
    for (unsigned i = 0; i < 3 * BED_TAPE_KEPT; i++)
        assert_int_equal(run("a0,900"), 0);
    assert_int_equal(run("a0,8000 a0,8000 a0,1 a0,1 a0,1 a0,1"), 0);
    assert_int_equal(size(), NOTE_BYTES + BED_TAPE_KEPT * 66);
}

static void a_timer_over_the_limit_runs_again_later(void **state)
{
    (void)state;
    t = open_chain("A");
    assert_int_equal(run("s1,3000 t2,10"), 0);
    assert_int_equal(coa_test_advance(t, 10, &why), 0);
    assert_false(has_value(2));
    assert_int_equal(run("d1,0"), 0);
    assert_int_equal(coa_test_advance(t, COA_MINUTE_MS, &why), 0);
    assert_true(has_value(2));
}

static void sources_and_upgrades_have_the_limit_too(void **state)
{
    const uint16_t large = BED_LIMIT, small = 10;

    t = open_chain("AS");
    assert_int_equal(begin('S'), 0);
    assert_int_equal(coa_test_observe(t, 0, &MK_ZERO_ID, NULL, &large, &why), MK_EREFUSED);
    assert_int_equal(coa_test_observe(t, 0, &MK_ZERO_ID, NULL, &small, &why), 0);
    close_all(state);
    t = open_chain("AL");
    assert_int_equal(run("s1,2000"), 0);
    assert_int_equal(begin('L'), MK_EINVALID);
    assert_non_null(strstr(why.text, "limit of 1000 bytes"));
    assert_string_equal(history(), "A");
}

static void a_state_over_a_lowered_limit_can_shrink(void **state)
{
    (void)state;
    t = open_chain("AL");
    ((struct coa_organism *)t->organism->author)->upgrade = NULL;
    assert_int_equal(run("s1,1500 s2,1500 t0,500"), 0);
    assert_int_equal(begin('L'), 0);
    assert_string_equal(history(), "AL");
    expect_full("s1,1501");
    assert_int_equal(run("s1,1499"), 0);
    assert_int_equal(run("d2,0 a0,100"), 0);
    assert_int_equal(coa_test_advance(t, 500, &why), 0);
    assert_int_equal(organism_timers_time(&t->machine->timers, MK_BYTES("0", 1)),
                     t->machine->time_ms + 1000);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_teardown(name, close_all)
    const struct CMUnitTest tests[] = {
        TEST(a_module_runs_each_upgrade_that_it_adds),
        TEST(a_first_module_of_a_later_revision_gives_the_native_surfaces),
        TEST(a_failure_in_a_later_upgrade_undoes_the_earlier_one),
        TEST(only_the_next_module_of_the_chain_can_begin),
        TEST(bad_approvals_are_refused),
        TEST(the_history_has_a_limit),
        TEST(a_snapshot_opens_only_with_its_module),
        TEST(wrong_chains_and_surfaces_are_refused),
        TEST(the_limit_is_exact),
        TEST(a_stream_counts_what_it_retains),
        TEST(a_timer_over_the_limit_runs_again_later),
        TEST(sources_and_upgrades_have_the_limit_too),
        TEST(a_state_over_a_lowered_limit_can_shrink),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
