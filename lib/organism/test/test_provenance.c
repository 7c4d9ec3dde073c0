/* Proofs of which module wrote a result. The state is a real one, and the test signs its heads. */
#include "code_bed.h"
#include "collections/surface.h"
#include "organism/provenance.h"
#include "organism/testing.h"
#include "proof_bed.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define CODE 0u /* the machine's surfaces */
#define NOTES (BED_NOTES + 1u)
#define VALUES (BED_VALUES + 1u)

static struct proof_bed signers;
static struct mk_reference anchor;
static struct coa_test *t;
static struct mk_fault why;
static struct code_origin origin;

static struct mk_surface *surface(unsigned i)
{
    return &mk_solo_surfaces(t->solo)->v[i];
}

static void run(const char *script)
{
    assert_int_equal(
        coa_test_execute(t, NULL, "alice", BED_DO, &(struct bed_do){mk_str_of(script)}, &why), 0);
}

static void upgrade(void)
{
    const struct coa_code_module module = bed_module('B');
    const struct mk_peer member = coa_test_peer("member");
    struct mk_buf command = {0};
    struct mk_bytes answer;

    organism_code_put_approval(&command, &module);
    assert_int_equal(mk_solo_execute(t->solo, &answer, &member, mk_buf_bytes(&command), &why), 0);
    assert_int_equal(coa_test_advance(t, 1, &why), 0);
    mk_buf_done(&command);
}

static int set_up(void **state)
{
    const struct mk_id id = mk_hash(mk_str_bytes(MK_STR("solo")));

    (void)state;
    proof_bed_open(&signers);
    anchor = signers.by_roster;
    anchor.stable_id = anchor.deployment = anchor.roster.deployment = id;
    t = organism_test_new(organism_of(bed_service("AB")), NULL);
    return coa_test_advance(t, COA_TEST_START_MS, &why);
}

static int tear_down(void **state)
{
    (void)state;
    coa_test_close(t);
    proof_bed_close(&signers);
    bed_done();
    return 0;
}

/* --- the parts of a proof, as of now ---------------------------------------------------------- */

static struct mk_proof certified(unsigned i)
{
    struct mk_proof p = {anchor.stable_id, (uint8_t)surface(i)->spec->kind,
                         mk_str_of(surface(i)->spec->name)};

    mk_surface_head(surface(i), &p.certificate.head, &anchor.deployment, 1, t->machine->time_ms);
    proof_bed_certify(&signers, &p, 0, 2);
    return p;
}

static struct mk_bytes look_up(unsigned map, struct mk_bytes key)
{
    struct mk_proof p = certified(map);
    struct mk_buf layout = {0}, bytes = {0};

    mk_layout(&layout, surface(map)->spec->key);
    mk_buf_put_u8(&layout, '>');
    mk_layout(&layout, surface(map)->spec->value);
    p.layout = mk_bytes_str(mk_arena_keep_bytes(&signers.arena, &layout));
    p.key = key;
    p.stored.some = mk_trie_get(&surface(map)->map, key, &p.stored.v) == 0;
    mk_trie_prove(&surface(map)->map, &p.path, key, &signers.arena);
    mk_proof_encode(&bytes, &p);
    return mk_arena_keep_bytes(&signers.arena, &bytes);
}

static struct coa_code_opt_lookup value(uint8_t key)
{
    return (struct coa_code_opt_lookup){true, look_up(VALUES, MK_BYTES(&key, 1))};
}

static struct mk_bytes period(const char *key)
{
    return look_up(CODE, coa_code_key(key, &signers.arena));
}

static struct coa_code_opt_commit commit(unsigned i, uint64_t index)
{
    const size_t n = surface(i)->index - index + 1;
    struct mk_excerpt_link *links = mk_arena_take(&signers.arena, n * sizeof *links);
    struct mk_excerpt_proof p = {.certificate = certified(i).certificate, .links = {links, n}};
    struct mk_bytes *item = mk_arena_take(&signers.arena, sizeof *item);
    struct mk_commit c;

    assert_int_equal(mk_surface_hash_at(surface(i), index - 1, &p.before), 0);
    for (size_t k = 0; k < n; k++) {
        assert_int_equal(mk_surface_commit_at(surface(i), index + k, &c), 0);
        links[k].payload = mk_hash(c.payload);
        if (k == 0)
            *item = mk_arena_bytes(&signers.arena, c.payload);
    }
    return (struct coa_code_opt_commit){true,
                                        {anchor.deployment,
                                         index,
                                         {item, 1},
                                         mk_encode_in(&signers.arena, &mk_excerpt_proof_type, &p)}};
}

static int verify(unsigned i, struct coa_code_proof p)
{
    p.surface = mk_str_of(surface(i)->spec->name);
    return organism_code_proof_verify(&origin, &p, surface(i)->spec, &anchor, NULL, &signers.arena,
                                      &why);
}

static void expect(unsigned i, struct coa_code_proof p, char module, bool exact)
{
    if (verify(i, p) != 0)
        fail_msg("%s", why.text);
    assert_int_equal(origin.period.module.file.hash.b[0], module);
    assert_int_equal(origin.exact, exact);
}

/* --- tests ------------------------------------------------------------------------------------ */

static void each_item_has_one_module(void **state)
{
    (void)state;
    expect(NOTES, (struct coa_code_proof){.commit = commit(NOTES, 1), period("current")}, 'A',
           true);
    upgrade(); /* which writes item 2 */
    expect(NOTES, (struct coa_code_proof){.commit = commit(NOTES, 1), period("module/0")}, 'A',
           true);
    expect(NOTES, (struct coa_code_proof){.commit = commit(NOTES, 2), period("module/1")}, 'B',
           true);
    assert_int_equal(
        verify(NOTES, (struct coa_code_proof){.commit = commit(NOTES, 1), period("current")}),
        MK_EREFUSED);
    assert_int_equal(
        verify(NOTES, (struct coa_code_proof){.commit = commit(NOTES, 2), period("module/0")}),
        MK_EREFUSED);
    assert_int_equal(
        verify(NOTES, (struct coa_code_proof){.commit = commit(NOTES, 2), period("module/2")}),
        MK_EREFUSED);
}

static void a_code_map_from_before_the_result_is_stale(void **state)
{
    const struct mk_bytes old = period("current");

    (void)state;
    upgrade();
    run("s1,5");
    assert_int_equal(verify(NOTES, (struct coa_code_proof){.commit = commit(NOTES, 2), old}),
                     MK_ESTALE);
    assert_int_equal(verify(VALUES, (struct coa_code_proof){.value = value(1), .period = old}),
                     MK_ESTALE);
    assert_int_equal(
        verify(VALUES, (struct coa_code_proof){.value = value(1), commit(VALUES, 1), old}),
        MK_ESTALE);
}

static void a_value_needs_its_commit_after_an_upgrade(void **state)
{
    (void)state;
    run("s1,5 s2,5");
    expect(VALUES, (struct coa_code_proof){.value = value(1), .period = period("current")}, 'A',
           true);
    upgrade();
    expect(VALUES, (struct coa_code_proof){.value = value(1), .period = period("module/0")}, 'A',
           true);
    run("s2,6");
    expect(VALUES, (struct coa_code_proof){.value = value(1), .period = period("current")}, 'B',
           false);
    expect(VALUES,
           (struct coa_code_proof){.value = value(1), commit(VALUES, 1), period("module/0")}, 'A',
           true);
    expect(VALUES, (struct coa_code_proof){.value = value(2), commit(VALUES, 3), period("current")},
           'B', true);
    /* Another key's commit, an earlier value's, none, and an absent key. */
    assert_int_equal(
        verify(VALUES,
               (struct coa_code_proof){.value = value(2), commit(VALUES, 1), period("module/0")}),
        MK_EREFUSED);
    assert_int_equal(
        verify(VALUES,
               (struct coa_code_proof){.value = value(2), commit(VALUES, 2), period("module/0")}),
        MK_EREFUSED);
    assert_int_equal(
        verify(VALUES, (struct coa_code_proof){.value = value(2), .period = period("module/0")}),
        MK_EREFUSED);
    assert_int_equal(
        verify(VALUES, (struct coa_code_proof){.value = value(3), .period = period("current")}),
        MK_EREFUSED);
    assert_int_equal(verify(VALUES, (struct coa_code_proof){.period = period("current")}),
                     MK_EMALFORMED);
}

static void a_commit_after_the_look_up_did_not_write_its_value(void **state)
{
    struct coa_code_opt_lookup early;

    (void)state;
    run("s1,5");
    early = value(1);
    upgrade();
    run("s1,6 s1,5");
    assert_int_equal(
        verify(VALUES,
               (struct coa_code_proof){.value = early, commit(VALUES, 3), period("current")}),
        MK_EREFUSED);
}

static void both_look_ups_need_a_certificate(void **state)
{
    const struct mk_key honest = signers.members[0];
    struct coa_code_proof good, forged;

    (void)state;
    run("s1,5");
    good = (struct coa_code_proof){.value = value(1), .period = period("current")};
    signers.members[0] = signers.operator_;
    signers.members[0].peer = honest.peer;
    forged = (struct coa_code_proof){.value = value(1), .period = period("current")};
    expect(VALUES, good, 'A', true);
    assert_int_equal(
        verify(VALUES, (struct coa_code_proof){.value = forged.value, .period = good.period}),
        MK_ESIGNATURE);
    assert_int_equal(
        verify(VALUES, (struct coa_code_proof){.value = good.value, .period = forged.period}),
        MK_ESIGNATURE);
}

static void no_altered_byte_is_accepted(void **state)
{
    struct mk_buf bytes = {0};
    struct coa_code_proof p;

    (void)state;
    run("s1,5");
    upgrade();
    p = (struct coa_code_proof){MK_STR("values"), value(1), commit(VALUES, 1), period("module/0")};
    expect(VALUES, p, 'A', true);
    mk_buf_put_str(&bytes, CODE_PROOF_MAGIC);
    mk_encode(&bytes, &coa_code_proof_type, &p);
    for (size_t i = 0; i < bytes.n; i++) {
        struct mk_arena a = {0};

        bytes.p[i] ^= 1;
        if (organism_code_proof_decode(&p, mk_buf_bytes(&bytes), &a, NULL) == 0 &&
            organism_code_proof_verify(&origin, &p, surface(VALUES)->spec, &anchor, NULL, &a,
                                       NULL) == 0)
            fail_msg("byte %zu of %zu", i, bytes.n);
        bytes.p[i] ^= 1;
        mk_arena_done(&a);
    }
    mk_buf_done(&bytes);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(each_item_has_one_module),
        TEST(a_code_map_from_before_the_result_is_stale),
        TEST(a_value_needs_its_commit_after_an_upgrade),
        TEST(a_commit_after_the_look_up_did_not_write_its_value),
        TEST(both_look_ups_need_a_certificate),
        TEST(no_altered_byte_is_accepted),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
