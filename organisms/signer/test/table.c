/* table.c - a validator's table of keys: dealing its pages, and signing through the pool. */
#include "bed.h"

#include "node/node.h"
#include "signer/client/pool_int.h"

#define VALIDATOR                                                               \
    "scheme = 1\nthreshold = 3\ntype_tag = \"eth2-validator.v1\"\nchain = \"01" \
    "00000000000000000000000000000000000000000000000000000000000000\"\n"
#define MAJORITY "trust = \"majority\"\n"
#define CALLS_MAX 80u
#define CHEATER 2u

static struct signer_pool *pool;
static struct signer_pool_call calls[CALLS_MAX];
static unsigned commands; /* that node 1 has applied */

static int grow(uint32_t keys)
{
    return bed_order((struct signer_order){signer_order_Grow, .u.grow = {keys}});
}

static void start(uint64_t seed, const char *trust, uint32_t keys)
{
    bed_open_with(seed, trust, VALIDATOR, 4);
    bed_create();
    BED_AWAIT(signer_has_table(bed_machine(1)));
    pool = signer_pool_new(world_node(bed.w, 0));
    signer_pool_add(pool, bed.client);
    assert_int_equal(grow(keys), 0);
    BED_AWAIT(signer_pool_key(pool, keys) != NULL && !signer_pool_is_loading(pool) &&
              bed_has_epoch(1));
}

static int stop(void **state)
{
    (void)state;
    signer_pool_free(pool);
    pool = NULL;
    memset(calls, 0, sizeof calls);
    return 0;
}

static struct signer_duty vote(uint64_t target, uint8_t head)
{
    return (struct signer_duty){
        .chain = {{1}},
        .duty = {signer_object_Vote, .u.vote = {32 * target, .block = {{head}},
                                                .source = target - 1, .target = target}}};
}

static struct signer_duty other(uint8_t domain)
{
    return (struct signer_duty){.chain = {{1}},
                                .duty = {signer_object_Other, .u.other = {{{domain}}, {{7}}}}};
}

static void ask(size_t call, size_t key, struct signer_duty duty)
{
    calls[call] = (struct signer_pool_call){
        {.body = mk_encode_in(&bed.arena, &signer_duty_type, &duty), .timeout_ms = 30000},
        *signer_pool_key(pool, key)};
    signer_pool_start(pool, &calls[call]);
}

static size_t signed_among(size_t first, size_t n)
{
    size_t count = 0;

    for (size_t i = first; i < first + n; i++)
        count += calls[i].call.status == 0;
    return count;
}

static bool all_ended(size_t n)
{
    while (n > 0 && calls[n - 1].impl == NULL)
        n--;
    return n == 0;
}

/* Asks the first n keys at once, and returns how many sign. */
static size_t ask_all(size_t n, struct signer_duty duty)
{
    struct mk_id root = signer_duty_root(&duty);
    struct mk_point key;

    for (size_t i = 0; i < n; i++)
        ask(i, i, duty);
    BED_AWAIT(all_ended(n));
    for (size_t i = 0; i < n; i++) {
        const struct signer_call *c = &calls[i].call;

        assert_int_equal(mk_point_decode(&mk_bls_g1, &key, calls[i].key.b), 0);
        if (c->status != 0)
            bed.fault = c->fault;
        else
            assert_int_equal(threshold_bls_verify(&threshold_bls_ethereum, &key, MK_ID_BYTES(&root),
                                                  MK_BYTES(c->signature, c->signature_len)),
                             0);
    }
    return signed_among(0, n);
}

/* --- signing ---------------------------------------------------------------------------------- */

static void count_commands(struct signer_machine *m, unsigned node)
{
    (void)m;
    commands += node == 1;
}

static void test_votes_are_one_command_and_selection_proofs_none(void **state)
{
    (void)state;
    start(1, "", SIGNER_PAGE_KEYS + 2);
    bed.meddle = count_commands;
    commands = 0;
    assert_int_equal(ask_all(35, other(SIGNER_DOMAIN_SELECTION)), 35);
    assert_int_equal(commands, 0);
    assert_int_equal(ask_all(35, vote(5, 1)), 35);
    assert_int_equal(commands, 1);
    assert_int_equal(ask_all(35, vote(5, 2)), 0);
    BED_REFUSED(1, "guard");
    assert_int_equal(ask_all(3, other(SIGNER_DOMAIN_EXIT)), 0);
    BED_REFUSED(1, "allow");
    assert_int_equal(ask_all(3, other(SIGNER_DOMAIN_VOTE)), 0);
    BED_REFUSED(1, "domain");
    BED_REFUSED(grow(SIGNER_VALIDATORS_MAX), "full");

    for (size_t i = 0; i < 3; i++) /* of one key, each waits for the one before */
        ask(i, 0, vote(6 + i, 1));
    BED_AWAIT(all_ended(3));
    assert_int_equal(signed_among(0, 3), 3);
}

static void test_a_wrong_or_silent_holder_is_passed_over(void **state)
{
    (void)state;
    start(1, "", 0);
    bed_driver(1)->share.b[0] ^= 1;
    assert_int_equal(ask_all(1, vote(5, 1)), 1);
    world_pause(bed.w, 2);
    assert_int_equal(ask_all(1, other(SIGNER_DOMAIN_SELECTION)), 0);
    bed_driver(1)->share.b[0] ^= 1;
    assert_int_equal(ask_all(1, other(SIGNER_DOMAIN_SELECTION)), 1);
}

/* Both signatures are wrong, and their sum is right. */
static void test_errors_that_cancel_do_not_pass_a_batch(void **state)
{
    const struct threshold_bls *bls = &threshold_bls_ethereum;
    struct mk_point hashed, keys[2], signatures[2];

    (void)state;
    mk_point_of_hash(bls->signatures, &hashed, BED_TEXT("x"), bls->dst);
    for (uint8_t i = 0; i < 2; i++) {
        mk_point_mul(bls->keys, &keys[i], &(struct mk_scalar){{5 + 2 * i}}, NULL);
        mk_point_mul(bls->signatures, &signatures[i], &(struct mk_scalar){{5 + 2 * i}}, &hashed);
    }
    assert_true(threshold_bls_verify_all(bls, &hashed, keys, signatures, 2, MK_ZERO_ID.b));
    mk_point_mul(bls->signatures, &signatures[0], &(struct mk_scalar){{6}}, &hashed);
    signatures[1] = signatures[0];
    assert_false(threshold_bls_verify_all(bls, &hashed, keys, signatures, 2, MK_ZERO_ID.b));
}

/* As a lying leader, or a recovery from an old log, would have it. */
static void forget_guards(struct signer_machine *m)
{
    m->state.guard = (struct signer_guard){0};
    for (size_t i = 0; i < m->validators.n; i++)
        ((struct signer_validator *)coa_table_at(&m->validators, i))->guard = m->state.guard;
}

static bool all_serve(void)
{
    for (unsigned node = 1; node <= bed.n; node++)
        if (!bed_driver(node)->signs || bed_driver(node)->holder == 0)
            return false;
    return true;
}

/* The power fails everywhere at some step of a batch, or right after its first signature. */
static void crash_in_a_batch(uint64_t seed)
{
    const size_t n = 5;

    start(seed, seed % 2 == 0 ? "" : MAJORITY, n - 1);
    for (unsigned node = 1; node <= bed.n; node++)
        world_disk_speed(bed.w, node, 20000, 30000);
    for (uint64_t target = 2; target < 8; target++) {
        for (size_t i = 0; i < n; i++)
            ask(n + i, i, vote(target, 1));
        for (uint64_t steps = target % 2 == 0 ? UINT64_MAX : world_chaos(bed.w, 150);
             steps > 0 && signed_among(n, n) == 0; steps--)
            if (!world_step(bed.w) || (all_ended(2 * n) && signed_among(n, n) == 0))
                fail_msg("seed %u, epoch %u: %s", (unsigned)seed, (unsigned)target,
                         calls[n].call.fault.text);
        for (size_t i = 0; i < n; i++)
            signer_pool_cancel(&calls[n + i]);
        for (unsigned node = 1; node <= bed.n; node++) {
            world_crash(bed.w, node);
            bed_boot_from(node, node, NULL);
        }
        BED_AWAIT(all_serve());
        for (unsigned node = 1; seed % 2 == 0 && node <= bed.n; node++)
            forget_guards(bed_machine(node));
        for (size_t i = 0; i < n; i++)
            ask(i, i, vote(target, 2));
        BED_AWAIT(all_ended(n));
        for (size_t i = 0; i < n; i++)
            if (calls[i].call.status == 0 && calls[n + i].call.status == 0)
                fail_msg("seed %u: key %zu voted twice for %u", (unsigned)seed, i,
                         (unsigned)target);
    }
    assert_int_equal(ask_all(n, vote(9, 1)), n);
    stop(NULL);
}

static void test_no_key_votes_twice_after_a_crash_in_a_batch(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < bed_size(2, 200); seed++)
        crash_in_a_batch(seed);
}

/* Of two keys, one is the file's, whose guard is a note. */
static void test_no_partial_leaves_before_its_guard_is_on_the_disk(void **state)
{
    static const char *const places[] = {"guards/", "notes/"};

    (void)state;
    for (size_t own = 0; own < 2; own++) {
        size_t key;

        start(1, "", 1);
        key = mk_bytes_eq(MK_ID_BYTES(signer_pool_key(pool, 0)), bed.key.content.key) != own;
        for (unsigned node = 1; node <= 2; node++)
            world_disk_fail(bed.w, node, places[own], MK_EIO, 1000);
        ask(0, key, vote(5, 1));
        BED_AWAIT(all_ended(1));
        assert_int_equal(calls[0].call.status, MK_ETIMEDOUT);
        for (unsigned node = 1; node <= 2; node++)
            world_disk_fail(bed.w, node, places[own], MK_EIO, 0);
        assert_int_equal(ask_all(2, vote(5, 1)), 2);
        stop(NULL);
    }
}

/* Nothing is committed for such a duty, so each member's own verdict is all that guards it. */
static void test_a_caller_whom_the_acl_refuses_gets_no_partial(void **state)
{
    static const struct mk_acl_clause clause = {.tag = mk_acl_clause_RecogniseIssuer};
    static const struct mk_acl_composition acl = {{&clause, 1}};

    (void)state;
    start(1, "", 1);
    for (unsigned node = 1; node <= bed.n; node++)
        ((struct mk_gate *)mk_group_gate(bed_driver(node)->host->group))->acl = &acl;
    assert_int_equal(ask_all(2, other(SIGNER_DOMAIN_RANDAO)), 0);
    assert_int_equal(calls[0].call.status, MK_EREFUSED);
    BED_REFUSED(1, "clause");
}

static void test_a_floor_above_the_holders_gets_no_partial(void **state)
{
    (void)state;
    start(1, "", 0);
    ask(0, 0, other(SIGNER_DOMAIN_RANDAO));
    calls[0].call.floor = signer_level_TdxLocal;
    BED_AWAIT(all_ended(1));
    bed.fault = calls[0].call.fault;
    BED_REFUSED(calls[0].call.status, "floor");
}

static void test_own_guards_come_back_from_both_files(void **state)
{
    struct signer_guard guard = {.highest.target = {true, 1}};
    struct signer_driver *d;

    (void)state;
    start(1, "", 0);
    d = bed_driver(1);
    for (unsigned rows = 2000; rows >= 1000; rows -= 1000, guard.highest.target.v++) {
        for (unsigned i = 0; i < rows; i++)
            signer_guards_put(d, &(struct mk_b48){{(uint8_t)i, (uint8_t)(i >> 8)}}, &guard);
        signer_wake(d);
        BED_AWAIT(d->guards.durable == d->guards.version);
    }
    world_crash(bed.w, 1);
    bed_boot_from(1, 1, NULL);
    BED_AWAIT(bed_driver(1) != NULL);
    d = bed_driver(1);
    assert_int_equal(d->guards.all.n, 2000);
    assert_int_equal(signer_guards_get(d, &(struct mk_b48){{0, 1}}).highest.target.v, 2);
    assert_int_equal(signer_guards_get(d, &(struct mk_b48){{0, 7}}).highest.target.v, 1);
}

/* --- ceremonies ------------------------------------------------------------------------------- */

static void test_a_refresh_renews_every_page_and_refills_a_lost_disk(void **state)
{
    (void)state;
    start(1, MAJORITY, 2);
    bed.restless = true;
    assert_int_equal(grow(2), 0);
    BED_AWAIT(signer_pool_key(pool, 4) != NULL);
    assert_int_equal(ask_all(5, vote(5, 1)), 5);
    world_kill(bed.w, 2);
    world_lose_disk(bed.w, 2);
    bed_boot_from(2, 2, NULL);
    assert_int_equal(bed_order((struct signer_order){signer_order_Reshare}), 0);
    BED_AWAIT(bed_machine(1)->paging.page == 2);
    world_crash(bed.w, 3);
    bed_boot_from(3, 3, NULL);
    BED_AWAIT(bed_has_epoch(2));
    world_kill(bed.w, 4);
    assert_int_equal(ask_all(5, vote(5, 2)), 0);
    assert_int_equal(ask_all(5, vote(6, 1)), 5);
    assert_int_equal(calls[4].call.epoch, 2);
}

static enum { WRONG_PROOF, WRONG_SHARE, FALSE_COMPLAINT, CHEATS } cheat;

static bool cheat_with_a_page(struct signer_word *w, unsigned holder, unsigned node)
{
    struct signer_deals *deals = &w->u.page_deal.deals;
    struct threshold_deal *last;

    (void)node;
    if (holder == CHEATER && cheat == FALSE_COMPLAINT && w->tag == signer_word_PageKeep)
        *w = (struct signer_word){signer_word_Complain, .u.complain = {w->u.page_keep.attempt, 3}};
    if (holder != CHEATER || cheat == FALSE_COMPLAINT || w->tag != signer_word_PageDeal)
        return holder == CHEATER;
    last = (struct threshold_deal *)&deals->v[deals->n - 1];
    if (cheat == WRONG_PROOF)
        last->proof = deals->v[0].proof;
    else
        last->shares = bed_flipped(last->shares, 40);
    return true;
}

static void test_a_cheat_with_a_page_names_its_author(void **state)
{
    static const char *const rules[] = {"possession", "share", "complaint"};

    (void)state;
    for (cheat = 0; cheat < CHEATS; cheat++) {
        start(1, "", 0);
        bed.tamper = cheat_with_a_page;
        bed.restless = true;
        assert_int_equal(grow(2), 0);
        bed_expect_fault(CHEATER, rules[cheat]);
        assert_int_equal(bed_machine(1)->validators.n, 0);
        stop(NULL);
    }
}

const struct CMUnitTest table_tests[] = {
    cmocka_unit_test_teardown(test_votes_are_one_command_and_selection_proofs_none, stop),
    cmocka_unit_test_teardown(test_a_wrong_or_silent_holder_is_passed_over, stop),
    cmocka_unit_test(test_errors_that_cancel_do_not_pass_a_batch),
    cmocka_unit_test_teardown(test_no_key_votes_twice_after_a_crash_in_a_batch, stop),
    cmocka_unit_test_teardown(test_no_partial_leaves_before_its_guard_is_on_the_disk, stop),
    cmocka_unit_test_teardown(test_a_caller_whom_the_acl_refuses_gets_no_partial, stop),
    cmocka_unit_test_teardown(test_a_floor_above_the_holders_gets_no_partial, stop),
    cmocka_unit_test_teardown(test_own_guards_come_back_from_both_files, stop),
    cmocka_unit_test_teardown(test_a_refresh_renews_every_page_and_refills_a_lost_disk, stop),
    cmocka_unit_test_teardown(test_a_cheat_with_a_page_names_its_author, stop),
    {0},
};
