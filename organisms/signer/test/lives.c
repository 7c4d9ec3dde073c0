/* lives.c - no nonce or presignature serves twice, through crashes, old disks, copied nodes and a
 * leader that asks for one again. A life is one process of one member. */
#include "bed.h"

#include <stdlib.h>

#define LIVES_PER_WORLD 12u

/* A new job is bound to the nonces of the job before, if its body says so. */
static struct signer_job remembered[THRESHOLD_SLOTS];

static void bind_old_nonces(struct signer_machine *m, unsigned node)
{
    for (size_t i = 0; i < m->jobs.n; i++) {
        struct signer_job *job = coa_table_at(&m->jobs, i), old;
        struct mk_arena arena = {0};

        if (job->bound != 0 && job->bindings == 1 &&
            mk_decode(&old, &signer_job_type, job->request.body, &arena, NULL) == 0) {
            job->bound = old.bound;
            job->material = old.material;
            job->bindings++;
        } else if (job->bound != 0 && !mk_id_eq(&remembered[node].binding, &job->binding)) {
            remembered[node] = (struct signer_job){.bound = job->bound, .binding = job->binding};
            mk_datum_copy(&remembered[node].material, &mk_blob_type, &job->material, &bed.arena);
        }
        mk_arena_done(&arena);
    }
}

/* The lie travels in the body, so that a replayed log repeats it. */
static int sign_with_old_nonces(struct signer_job old)
{
    struct mk_buf body = {0};
    int status;

    mk_encode(&body, &signer_job_type, &old);
    status = bed_sign(mk_buf_bytes(&body));
    mk_buf_done(&body);
    return status;
}

static void start_lying(uint64_t seed, const char *content, unsigned n)
{
    memset(remembered, 0, sizeof remembered);
    bed_open(seed, content, n);
    bed.meddle = bind_old_nonces;
    bed_create();
    world_run(bed.w, 100);
}

static void ask_twice(const char *content, unsigned n)
{
    struct signer_job first;

    start_lying(1, content, n);
    assert_int_equal(bed_sign(BED_TEXT("x")), 0);
    first = remembered[1];
    BED_REFUSED(sign_with_old_nonces(first), "nonce:");
    for (unsigned i = 1; i <= n; i++) {
        world_kill(bed.w, i);
        world_restart(bed.w, i);
    }
    BED_AWAIT(bed_has_epoch(1));
    BED_REFUSED(sign_with_old_nonces(first), "nonce:");
    assert_int_equal(bed.partials, n);
    assert_int_equal(bed.reused, 0);
}

static void test_a_nonce_is_declined_the_second_time_also_after_a_crash(void **state)
{
    (void)state;
    ask_twice("scheme = 2\nthreshold = 2\n", 2);
    ask_twice(BED_ECDSA(3));
}

/* The planted bug is a stock that comes back, as it would from a disk. */
static void plant_reuse(void *stock, size_t size)
{
    const void *before = mk_arena_copy(&bed.arena, stock, size);

    assert_int_equal(bed_sign(BED_TEXT("x")), 0);
    memcpy(stock, before, size);
    sign_with_old_nonces(remembered[1]);
    assert_int_equal(bed.reused, 1);
}

static void test_a_planted_reuse_is_caught(void **state)
{
    struct signer_presigning *p;

    (void)state;
    start_lying(1, "scheme = 2\nthreshold = 2\n", 2);
    plant_reuse(bed_driver(1)->nonces, sizeof *bed_driver(1)->nonces);
    start_lying(1, BED_ECDSA(3));
    p = mk_container_of(bed_driver(1)->presignings.next, struct signer_presigning, node);
    plant_reuse(p->secrets, sizeof *p - offsetof(struct signer_presigning, secrets));
}

static void test_the_boot_of_a_copy_voids_all_nonces(void **state)
{
    (void)state;
    bed_start("scheme = 2\nthreshold = 2\n", 2);
    assert_int_equal(bed_say(1, (struct signer_word){signer_word_Boot, .u.boot = {{{1}}, {{9}}}}),
                     0);
    BED_AWAIT(strstr(bed_driver(1)->trouble.text, "another process") != NULL);
    assert_null(bed_driver(1)->nonces);
    assert_int_equal(bed_sign(BED_TEXT("x")), 0);
}

/* --- many lives ------------------------------------------------------------------------------- */

enum { KILL, POWER_CUT, OLD_DISK, COPY };

/* One member's disk is old or copied, once a world: more would break Raft's own assumptions. */
static void end_a_life(unsigned fate, unsigned victim, const struct bed_image *old)
{
    if (fate == COPY) {
        bed_boot_from(BED_COPY, victim, bed_save_disk(victim));
        world_run(bed.w, 1000);
        return;
    }
    (fate == KILL ? world_kill : world_crash)(bed.w, victim);
    world_run(bed.w, world_chaos(bed.w, 4) == 0 ? 2500 : 0);
    bed_boot_from(victim, victim, fate == OLD_DISK ? old : NULL);
}

static void live_in_one_world(uint64_t seed)
{
    static struct signer_call call;
    const struct bed_image *old;

    seed % 5 == 0 ? start_lying(seed, BED_ECDSA(4)) : start_lying(seed, BED_SCHNORR);
    old = bed_save_disk(2);
    for (unsigned life = bed.n + 1; life <= LIVES_PER_WORLD; life++) {
        call = (struct signer_call){bed.client, BED_TEXT("x"), 0, BED_PATIENCE_MS / 2};
        signer_call_start(&call);
        for (uint64_t steps = world_chaos(bed.w, 60); steps > 0; steps--)
            world_step(bed.w);
        if (life == LIVES_PER_WORLD)
            end_a_life(OLD_DISK + seed % 2, 2, old);
        else
            end_a_life(world_chaos(bed.w, OLD_DISK), 1 + world_chaos(bed.w, bed.n), NULL);
        BED_AWAIT(call.impl == NULL);
        if (call.status != 0 && life < LIVES_PER_WORLD)
            fail_msg("seed %u, life %u: %s", (unsigned)seed, life, call.fault.text);
        if (life == LIVES_PER_WORLD || world_chaos(bed.w, 3) == 0)
            sign_with_old_nonces(remembered[1]);
    }
    bed_sign(BED_TEXT("y"));
    if (bed.reused > 0 || bed.partials < LIVES_PER_WORLD || bed_machine(1)->tallies.n > 0)
        fail_msg("seed %u: %u of %u reused, or a fault", (unsigned)seed, bed.reused, bed.partials);
}

static void test_no_nonce_serves_twice_in_many_lives(void **state)
{
    (void)state;
    for (unsigned world = 0; world * LIVES_PER_WORLD < bed_size(24, 10000); world++)
        live_in_one_world(world);
}

const struct CMUnitTest life_tests[] = {
    cmocka_unit_test(test_a_nonce_is_declined_the_second_time_also_after_a_crash),
    cmocka_unit_test(test_a_planted_reuse_is_caught),
    cmocka_unit_test(test_the_boot_of_a_copy_voids_all_nonces),
    cmocka_unit_test(test_no_nonce_serves_twice_in_many_lives),
    {0},
};
