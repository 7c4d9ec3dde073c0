/* A journal on a host with little memory has a gap, which is filled, rather than a large buffer. */
#include "journal_liar.h"

#include "group/group_int.h"
#include "journal/recorder.h"
#include "node/journal/keeper.h"
#include "os/heap.h"

#include <internal/apply.h>

#define ITEM_BYTES (64u << 10)
#define COMMANDS 100u
#define FREE_BYTES (8u << 20)
#define GAP_BYTES (64u << 20)
#define LIMIT_BYTES (FREE_BYTES / 4)
#define LARGE_RUN_ITEMS 192u
#define LAGGARD 0u

static const struct mk_surface_spec items = {MK_SURFACE_STREAM, "items", .value = &mk_blob_type};
static unsigned items_per_run;
static uint64_t run_memory;   /* by which the last run has grown the heap */
static uint64_t most_pending; /* of the laggard's commits and receipts, without a block */
static unsigned runs;         /* on the laggard, since it has returned */
static unsigned abandons[2];  /* the numbers of those that it cannot finish; 0: none */

static unsigned refusals; /* of a large block, since the laggard has returned */
static size_t largest_block = SIZE_MAX;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
void *__real_realloc(void *p, size_t n);
void *__wrap_realloc(void *p, size_t n);

void *__wrap_realloc(void *p, size_t n)
{
    refusals += n > largest_block;
    return n > largest_block ? NULL : __real_realloc(p, n);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static int bulky_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    static const uint8_t zeros[ITEM_BYTES];
    struct mk_arena arena = {0};
    struct mk_attempt attempt;
    struct mk_bytes item;

    (void)m, (void)command;
    if (!mk_run_enter(a, "append", &attempt))
        return MK_EREFUSED;
    runs++;
    if (runs == abandons[0] || runs == abandons[1]) {
        (void)mk_run_abandon(a, MK_RUN_MEMORY, 1000, "memory is short");
        return MK_EREFUSED;
    }
    mk_run_leave(a, /* expensive= */ false);
    item = mk_encode_in(&arena, &mk_blob_type, &MK_BYTES(zeros, sizeof zeros));
    run_memory = mk_os_heap(/* counts_large= */ false).used;
    for (unsigned i = 0; i < items_per_run; i++)
        mk_stream_append(a, 0, item);
    run_memory = mk_sub_sat(mk_os_heap(/* counts_large= */ false).used, run_memory);
    mk_arena_done(&arena);
    return 0;
}

static void bulky_free(struct mk_machine *m)
{
    mk_free(m);
}

static struct mk_machine *bulky_new(void)
{
    static const struct mk_machine_ops ops = {
        "bulky", 1, &items, 1, bulky_apply, .free = bulky_free, .skips_inputs = true};
    struct mk_machine *m = mk_alloc(sizeof *m);

    m->ops = &ops;
    return m;
}

/* Much more is free in gaps of the heap, which are of no use to a journal. */
static void set_free_memory(unsigned node, uint64_t bytes)
{
    world_headroom(bed.w, node,
                   (struct mk_headroom){0, mk_add_sat(bytes, GAP_BYTES), UINT64_MAX, UINT64_MAX,
                                        .memory_in_gaps = GAP_BYTES});
}

static bool note_pending(void *arg)
{
    const struct mk_group *g = bed_group(LAGGARD);
    const struct mk_segment_index *open;

    (void)arg;
    if (g == NULL || g->recorder == NULL)
        return false;
    open = mk_journal_open_index(kept_by(LAGGARD, 0)->journal);
    most_pending = mk_max(most_pending, mk_recorder_end(g->recorder).count -
                                            (open != NULL ? open->segment.end.point.count : 0));
    return false;
}

/* The commands are short, so the others still have them in their logs when the laggard returns. */
static void leave_behind(uint64_t free_bytes, unsigned commands, unsigned items_each)
{
    abandons[0] = abandons[1] = 0;
    bed_open((struct bed_options){1, true, .keepers = BED_ALL_HOSTS, .machine = bulky_new});
    items_per_run = 1;
    bed_write(2);
    world_run(bed.w, 2000);
    world_isolate(bed.w, LAGGARD);
    items_per_run = items_each;
    bed_write(commands);
    set_free_memory(LAGGARD, free_bytes);
}

static void replay(void)
{
    world_heal(bed.w);
    most_pending = runs = 0;
    (void)world_run_until(bed.w, note_pending, NULL, BED_MS);
}

static void replay_with(uint64_t free_bytes)
{
    leave_behind(free_bytes, COMMANDS, 1);
    replay();
}

static struct bed_history read_from(const struct mk_peer *host)
{
    const struct mk_journal_request request = {
        .surfaces = &items, .n_surfaces = 1, .complete = true, .host = host};
    struct mk_journal_reader *r;

    bed_assert(mk_journal_open(bed.clients[0].bond, &r, &request, &bed.fault) == 0);
    return bed_drain(r, 0);
}

static void test_a_replay_holds_a_share_of_the_memory_and_fetches_the_rest(void **state)
{
    (void)state;
    replay_with(FREE_BYTES);
    bed_assert(most_pending / 2 * ITEM_BYTES <= LIMIT_BYTES + 4 * ITEM_BYTES);
    bed_assert(read_from(&bed.peers[LAGGARD]).is_complete);
}

static void test_one_large_run_is_not_held_whole(void **state)
{
    (void)state;
    leave_behind(FREE_BYTES, 1, LARGE_RUN_ITEMS);
    replay();
    bed_assert(runs == 1 && run_memory <= LARGE_RUN_ITEMS * ITEM_BYTES + FREE_BYTES);
    set_free_memory(LAGGARD, UINT64_MAX);
    world_run(bed.w, BED_MS);
    bed_assert(read_from(&bed.peers[LAGGARD]).is_complete);
}

static bool has_replayed(void *commands)
{
    return runs == *(const unsigned *)commands;
}

/* The figure of free memory is a moment old, so the allocator may refuse what it promises. */
static void test_a_refused_allocation_leaves_a_gap(void **state)
{
    static const unsigned cases[][2] = {{COMMANDS, 1}, {1, LARGE_RUN_ITEMS}};

    for (size_t i = 0; i < MK_COUNT(cases); i++) {
        unsigned commands = cases[i][0];

        leave_behind(UINT64_MAX, commands, cases[i][1]);
        world_run(bed.w, 2000);
        world_heal(bed.w);
        refusals = runs = 0;
        largest_block = LIMIT_BYTES;
        (void)world_run_until(bed.w, has_replayed, &commands, BED_MS);
        largest_block = SIZE_MAX;
        bed_assert(runs == commands && refusals > 0);
        world_run(bed.w, BED_MS);
        bed_assert(read_from(&bed.peers[LAGGARD]).is_complete);
        (void)bed_close(state);
    }
}

/* The others have finished that run, so the laggard rewinds. The second failure is in that replay,
 * before the entry at which its journal has gone on. */
static void test_a_state_in_doubt_does_not_pass_for_another_history(void **state)
{
    static const unsigned cases[][2] = {{5}, {COMMANDS - 5}, {COMMANDS - 5, COMMANDS + 10}};

    for (size_t i = 0; i < MK_COUNT(cases); i++) {
        leave_behind(FREE_BYTES, COMMANDS, 1);
        memcpy(abandons, cases[i], sizeof abandons);
        replay();
        bed_assert(runs > COMMANDS + cases[i][0]);
        bed_assert(most_pending / 2 * ITEM_BYTES <= LIMIT_BYTES + 4 * ITEM_BYTES);
        bed_assert(read_from(&bed.peers[LAGGARD]).is_complete);
        bed_assert(mk_recorder_divergences(bed_group(LAGGARD)->recorder) == 0);
        (void)bed_close(state);
    }
}

static void test_a_host_serves_no_block_that_it_cannot_hold(void **state)
{
    (void)state;
    replay_with(UINT64_MAX);
    bed_assert(most_pending / 2 * ITEM_BYTES > 2 * (uint64_t)LIMIT_BYTES);
    bed_assert(read_from(&bed.peers[LAGGARD]).is_complete);
    set_free_memory(LAGGARD, FREE_BYTES);
    bed_assert(read_from(&bed.peers[LAGGARD]).missing > 0);
    bed_assert(read_from(NULL).is_complete);
}

/* A liar can send such a page to any host that fills a gap. */
static void test_a_reader_leaves_a_host_whose_page_it_cannot_hold(void **state)
{
    (void)state;
    replay_with(UINT64_MAX);
    set_free_memory(BED_FIRST_CLIENT, FREE_BYTES);
    bed_assert(read_from(&bed.peers[LAGGARD]).status == MK_ELIMIT);
    bed_assert(read_from(NULL).is_complete);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        BED_TEST(test_a_replay_holds_a_share_of_the_memory_and_fetches_the_rest),
        BED_TEST(test_one_large_run_is_not_held_whole),
        BED_TEST(test_a_refused_allocation_leaves_a_gap),
        BED_TEST(test_a_state_in_doubt_does_not_pass_for_another_history),
        BED_TEST(test_a_host_serves_no_block_that_it_cannot_hold),
        BED_TEST(test_a_reader_leaves_a_host_whose_page_it_cannot_hold),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
