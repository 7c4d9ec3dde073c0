/* How long writes and reads take beside members that tell the lies of lies.h. Time is simulated, so
 * the bounds are strict. They count in the timeout that the committee had before the first lie. */
#include "lies.h"

#include "../sim/promise.h"
#include "../sim/readers.h"
#include "group/core/distance.h"
#include "group/simplex/driver_int.h"
#include "reader/client_int.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define SOON_MS 10000u
#define PINGS_MS 25000u                  /* until late answers have changed the links' estimates */
#define ENTRIES_PER_MS 4u                /* that a slow machine verifies and applies */
#define LIES_SIMULATED (LIE(alters) - 1) /* values.c is not linked here */
#define ALL_BUT(lies) (LIES_SIMULATED & ~(LIE(stays) | LIE(overloads) | (lies)))

static const unsigned mixes[] = {
    LIE(leads) | LIE(abstains) | LIE(censors),
    LIE(raises),
    LIE(delays),
    LIE(equivocates),
    LIE(withholds),
    LIE(late),
    LIE(floods),
    LIE(mute),
    LIE(mute) | LIE(stalls) | LIE(slow_pings),
    LIE(censors) | LIE(stalls) | LIE(delays),
    LIE(censors) | LIE(stalls) | LIE(redirects),
    LIE(slow_disk) | LIE(slow_pings) | LIE(delays),
    ALL_BUT(LIE(mute) | LIE(floods) | LIE(delays) | LIE(redirects)),
};

struct setting {
    unsigned n, liars; /* the latter as bits */
    uint32_t one_way_ms;
    unsigned timeouts; /* that a write or a read may take */
};

static struct {
    struct mk_env *liars[CLUSTER_MEMBERS_MAX];
    unsigned lies, told;
} bed;

unsigned lies_of(struct mk_env *e)
{
    for (size_t i = 0; i < MK_COUNT(bed.liars); i++)
        if (bed.liars[i] == e)
            return bed.lies;
    return 0;
}

void lies_note(unsigned told)
{
    bed.told |= told;
}

static void spend_time(void *process, uint64_t index)
{
    const struct process *p = process;

    if (index % ENTRIES_PER_MS == 0 && lies_of(p->env) == 0)
        (void)world_compute(p->c->w, 1);
}

static struct cluster *begin(struct setting s, uint64_t seed)
{
    struct cluster *c;

    memset(&bed, 0, sizeof bed);
    ordering_reset();
    c = cluster_new(&(struct cluster_options){
        .seed = seed, .n = s.n, .trust = s.n > 4 ? MK_TRUST_TWO_THIRDS : MK_TRUST_MAJORITY});
    if (s.one_way_ms > 0)
        world_link(c->w, WORLD_ALL, WORLD_ALL,
                   (struct world_link){s.one_way_ms * 1000, s.one_way_ms * 1010});
    assert_true(cluster_until_ready(c, SOON_MS));
    world_run(c->w, SOON_MS);
    world_on_step(c->w, NULL, NULL); /* its requests for certificates would keep the views moving */
    for (unsigned i = 0; i < s.n; i++)
        bed.liars[i] = (s.liars >> i & 1) != 0 ? cluster_group(c, i)->env : NULL;
    return c;
}

/* A new client begins with that member. Returns the longer of its write and its read, in ms. */
static uint64_t write_and_read(struct reader *r, unsigned first)
{
    struct world *w = r->c->w;
    const uint64_t began = world_time(w);
    char command[32];
    uint64_t written;
    struct call x;

    mk_client_close(r->client);
    assert_int_equal(mk_client_open(r->env, r->net, &r->client, &r->component, r->memory, NULL), 0);
    assert_true(mk_chooser_prefer(&r->client->chooser, &r->c->peers[first]));
    (void)snprintf(command, sizeof command, "set k %llu", (unsigned long long)began);
    assert_int_equal(reader_execute(r, &x, command, MK_WANT_CERTIFIED), 0);
    written = world_time(w);
    assert_int_equal(reader_get(r, &x, "k", 0), 0);
    assert_string_equal(x.text, command + strlen("set k "));
    return mk_max(written - began, world_time(w) - written);
}

/* Returns the longest wait, in tenths of a timeout. */
static uint64_t play(struct setting s, unsigned lies)
{
    struct cluster *c = begin(s, lies + s.liars);
    struct reader *r = reader_new(c, READER_NODE);
    const uint64_t timeout_ms = mk_sx_timeout_ns(cluster_group(c, 0)->simplex) / MK_MS;
    const unsigned liar = (unsigned)__builtin_ctz(s.liars);
    uint64_t longest = 0;

    world_run(c->w, 1000);
    bed.lies = lies;
    for (unsigned i = 0; i < s.n && lies == LIE(overloads); i++)
        cluster_group(c, i)->options.applied = spend_time;
    if ((lies & LIE(slow_pings)) != 0)
        world_run(c->w, PINGS_MS);
    for (unsigned i = 0; i < 3 * s.n; i++) {
        longest = mk_max(longest, write_and_read(r, (liar + i) % s.n));
        for (unsigned k = 0; k < s.n; k++) { /* the timers that wait for the farthest member */
            if (bed.liars[k] == NULL)
                assert_in_range(mk_members_patience_ns(cluster_group(c, k), 0, 1), 0, MK_S);
        }
    }
    assert_int_equal(bed.told, lies);
    bed.lies = 0;
    reader_free(r);
    cluster_free(c);
    return (10 * longest + timeout_ms - 1) / timeout_ms;
}

static void play_all(struct setting s)
{
    uint64_t longest = 0;

    printf("# timeouts of the slowest call, for each mix of lies:");
    for (size_t i = 0; i < MK_COUNT(mixes); i++) {
        /* Three members do not tolerate conflicting votes. */
        const uint64_t tenths = play(s, s.n > 3 ? mixes[i] : mixes[i] & ~LIE(equivocates));

        printf(" %.1f", (double)tenths / 10);
        longest = mk_max(longest, tenths);
    }
    printf("\n");
    assert_in_range(longest, 1, 10 * s.timeouts);
}

static void one_of_four(void **state)
{
    (void)state;
    for (unsigned liar = 0; liar < 4; liar++)
        play_all((struct setting){4, 1u << liar, .timeouts = PROMISED_TIMEOUTS(1)});
}

/* Here a write takes more than one timeout without any liar. */
static void one_of_four_far_apart(void **state)
{
    (void)state;
    play_all((struct setting){4, 0x2, .one_way_ms = 40, .timeouts = PROMISED_TIMEOUTS(1) + 1});
}

static void one_of_three_or_five(void **state)
{
    (void)state;
    play_all((struct setting){3, 0x1, .timeouts = PROMISED_TIMEOUTS(1)});
    play_all((struct setting){5, 0x4, .timeouts = PROMISED_TIMEOUTS(1)});
}

/* Ordering is faster than execution, so honest writes would wait behind a growing backlog. */
static void more_writes_than_can_be_verified(void **state)
{
    const uint64_t tenths = play((struct setting){4, 0x2}, LIE(overloads));

    (void)state;
    printf("# %.1f timeouts\n", (double)tenths / 10);
    assert_in_range(tenths, 1, 100);
}

/* They follow each other, as leaders and in a client's choice. */
static void two_of_seven(void **state)
{
    (void)state;
    play_all((struct setting){7, 0xc, .timeouts = PROMISED_TIMEOUTS(2)});
}

static struct reader *begin_stalling(unsigned liars)
{
    struct reader *r = reader_new(begin((struct setting){4, liars}, 1), READER_NODE);
    struct call x;

    assert_int_equal(reader_execute(r, &x, "set k v", MK_WANT_CERTIFIED), 0);
    bed.lies = LIE(mute) | LIE(stalls);
    world_run(r->c->w, 1000);
    return r;
}

static void end_stalling(struct reader *r)
{
    struct cluster *c = r->c;

    bed.lies = 0;
    reader_free(r);
    cluster_free(c);
}

/* While it waits for a renewed head, a look-up leaves honest members, and so comes to the liar. */
static void stale_answers_excuse_no_liar(void **state)
{
    struct reader *r = begin_stalling(0x1);
    struct call x;

    (void)state;
    for (unsigned i = 0; i < 8; i++) {
        assert_int_equal(reader_get(r, &x, "k", 1000), 0);
        world_run(r->c->w, 1100);
    }
    end_stalling(r);
}

/* All are silent at first, as on a slow line, so the reader believes whoever claims a transfer. */
static void an_excuse_lasts_for_one_lookup(void **state)
{
    (void)state;
    for (unsigned liar = 0; liar < 4; liar++) {
        struct reader *r = begin_stalling(0xf);
        struct call x;

        assert_int_equal(reader_get_within(r, &x, "k", 0, 5000), MK_ETIMEDOUT);
        for (unsigned i = 0; i < 4; i++)
            bed.liars[i] = i == liar ? bed.liars[i] : NULL;
        if (reader_get_within(r, &x, "k", 0, 5000) != 0)
            assert_int_equal(reader_get(r, &x, "k", 0), 0);
        end_stalling(r);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(stale_answers_excuse_no_liar),
        cmocka_unit_test(an_excuse_lasts_for_one_lookup),
        cmocka_unit_test(more_writes_than_can_be_verified),
        cmocka_unit_test(one_of_four),
        cmocka_unit_test(one_of_four_far_apart),
        cmocka_unit_test(one_of_three_or_five),
        cmocka_unit_test(two_of_seven),
    };

    world_use_simplex(true);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
