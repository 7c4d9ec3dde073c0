/* Which end a writer signs (spec/trust.md), whatever its clock says and whatever one member of four
 * answers. The liar is the first member that gets the chance. */
#include "group/parts/parts.h"
#include "readers.h"
#include "state/writes.h"

#include <mosaik/values.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define MINUTE_MS INT64_C(60000)
#define YEAR_MS (MINUTE_MS * 60 * 24 * 365)

enum lie {
    LIE_NONE,
    LIE_NO_PROOF,  /* it answers a Time request as a member of 0.5.0 does */
    LIE_OLD_PROOF, /* it claims to have proven a recent time */
    LIE_REFUSAL,   /* it logs the command, and says that its end is too far ahead */
};

static struct {
    struct cluster *cluster;
    struct reader *writer;
    enum lie lie;
    bool all_lie;
    const struct mk_link *liar;
    unsigned lies, signatures;
    uint64_t first_end_ms, last_end_ms;
} bed;

static bool is_liar(const struct mk_conv *conv, const struct mk_exec_answer *a)
{
    if (bed.liar == NULL && (bed.lie != LIE_REFUSAL || a->step == 1 || a->step == 2))
        bed.liar = conv->link;
    return bed.all_lie || bed.liar == conv->link;
}

/* False: the answer is withheld. */
static bool change(struct mk_exec_answer *a)
{
    if (bed.lie == LIE_REFUSAL && (a->step == 1 || a->step == 2)) {
        a->step = MK_EXEC_STEP_TURNED_AWAY;
        a->outcome = (struct mk_outcome){(uint32_t)-MK_EREFUSED, MK_STR(MK_WRITE_AHEAD)};
        bed.lies++;
    } else if (bed.lie != LIE_REFUSAL && a->step == MK_EXEC_STEP_TIME) {
        a->outcome =
            (struct mk_outcome){0, mk_str_of(bed.lie == LIE_OLD_PROOF ? MK_TIME_PROVEN : "")};
        bed.lies++;
    }
    return bed.lie == LIE_REFUSAL || a->step != MK_EXEC_STEP_PROOF || bed.signatures > 0;
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
int __real_mk_conv_sendv(struct mk_conv *conv, const struct mk_bytes *parts, size_t n);
int __wrap_mk_conv_sendv(struct mk_conv *conv, const struct mk_bytes *parts, size_t n);
void __real_mk_write_sign(struct mk_signed_write *w, const struct mk_key *key,
                          const struct mk_id *deployment);
void __wrap_mk_write_sign(struct mk_signed_write *w, const struct mk_key *key,
                          const struct mk_id *deployment);

int __wrap_mk_conv_sendv(struct mk_conv *conv, const struct mk_bytes *parts, size_t n)
{
    struct mk_arena arena = {0};
    struct mk_buf whole = {0};
    struct mk_exec_answer *a = NULL;
    int rv = 0;

    if (bed.lie != LIE_NONE && mk_peer_eq(mk_link_peer(conv->link), &bed.writer->key.peer)) {
        for (size_t i = 0; i < n; i++)
            mk_buf_put(&whole, parts[i].p, parts[i].n);
        a = mk_decode_in(&arena, &mk_exec_answer_type, mk_buf_bytes(&whole));
    }
    if (a == NULL || !is_liar(conv, a)) {
        rv = __real_mk_conv_sendv(conv, parts, n);
    } else if (change(a)) {
        const struct mk_bytes changed = mk_encode_in(&arena, &mk_exec_answer_type, a);

        rv = __real_mk_conv_sendv(conv, &changed, 1);
    }
    mk_buf_done(&whole);
    mk_arena_done(&arena);
    return rv;
}

void __wrap_mk_write_sign(struct mk_signed_write *w, const struct mk_key *key,
                          const struct mk_id *deployment)
{
    if (bed.writer != NULL && mk_peer_eq(&key->peer, &bed.writer->key.peer)) {
        bed.last_end_ms = w->commands.v[0].end_ms;
        if (bed.signatures++ == 0)
            bed.first_end_ms = bed.last_end_ms;
    }
    __real_mk_write_sign(w, key, deployment);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

/* The committee has rested, so its last certificate is old. */
static void begin(uint64_t seed, int64_t clock_ahead_ms, enum lie lie)
{
    memset(&bed, 0, sizeof bed);
    bed.cluster =
        cluster_new(&(struct cluster_options){.seed = seed, .n = 4, .trust = MK_TRUST_MAJORITY});
    assert_true(cluster_until_ready(bed.cluster, 10000));
    assert_int_equal(cluster_set(bed.cluster, "a", "1", 3000), 0);
    world_run(bed.cluster->w, 11 * MINUTE_MS);
    bed.writer = reader_new(bed.cluster, READER_NODE);
    bed.lie = lie;
    world_clock_jump(bed.cluster->w, READER_NODE, clock_ahead_ms);
}

static void end(void)
{
    bed.lie = LIE_NONE;
    reader_free(bed.writer);
    bed.writer = NULL;
    cluster_free(bed.cluster);
}

/* The command is applied once, and all of its signatures have one end, which is soon. */
static void add(const char *total)
{
    const int64_t began_ms = (int64_t)mk_wall_ms(cluster_group(bed.cluster, 0)->env);
    struct call x;

    bed.signatures = 0;
    assert_int_equal(reader_execute(bed.writer, &x, "add k", MK_WANT_CERTIFIED), 0);
    assert_string_equal(x.text, total);
    assert_int_equal(bed.last_end_ms, bed.first_end_ms);
    assert_in_range(bed.last_end_ms, began_ms + MINUTE_MS, began_ms + 6 * MINUTE_MS);
}

static void test_a_fast_clock_writes_by_the_committees_time(void **state)
{
    static const int64_t ahead_ms[] = {6 * MINUTE_MS, 60 * MINUTE_MS, 3 * YEAR_MS};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(ahead_ms); i++) {
        begin(1 + i, ahead_ms[i], LIE_NONE);
        add("1");
        world_run(bed.cluster->w, 2 * MINUTE_MS);
        add("2");
        world_run(bed.cluster->w, 8 * MINUTE_MS);
        add("3");
        assert_int_equal(bed.writer->n_said, 0);
        end();
    }
}

static void test_a_clock_is_set_between_two_writes(void **state)
{
    (void)state;
    begin(4, 0, LIE_NONE);
    add("1");
    world_clock_jump(bed.cluster->w, READER_NODE, YEAR_MS);
    add("2");
    world_clock_jump(bed.cluster->w, READER_NODE, -YEAR_MS);
    add("3");
    end();
}

static void test_a_fast_writer_that_reaches_one_member(void **state)
{
    (void)state;
    begin(5, YEAR_MS, LIE_NONE);
    for (unsigned i = 1; i < bed.cluster->n; i++) {
        world_cut(bed.cluster->w, READER_NODE, i);
        world_cut(bed.cluster->w, i, READER_NODE);
    }
    add("1");
    end();
}

static void test_a_liar_changes_no_end_and_applies_nothing_twice(void **state)
{
    (void)state;
    for (enum lie lie = LIE_NO_PROOF; lie <= LIE_REFUSAL; lie++) {
        for (int64_t ahead_ms = 0; ahead_ms <= YEAR_MS; ahead_ms += YEAR_MS) {
            begin(6 + lie, ahead_ms, lie);
            add("1");
            assert_true(bed.lies > 0);
            assert_true(lie != LIE_REFUSAL || bed.signatures > 1);
            add("2");
            end();
        }
    }
}

static void test_members_that_prove_no_time_leave_the_writer_its_clock(void **state)
{
    (void)state;
    begin(10, 0, LIE_NO_PROOF);
    bed.all_lie = true;
    add("1");
    assert_true(bed.lies > 1);
    assert_int_equal(bed.writer->n_said, 0);
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_fast_clock_writes_by_the_committees_time),
        cmocka_unit_test(test_a_clock_is_set_between_two_writes),
        cmocka_unit_test(test_a_fast_writer_that_reaches_one_member),
        cmocka_unit_test(test_a_liar_changes_no_end_and_applies_nothing_twice),
        cmocka_unit_test(test_members_that_prove_no_time_leave_the_writer_its_clock),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
