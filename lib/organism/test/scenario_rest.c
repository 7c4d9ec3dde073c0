/* An idle organism logs nothing, and its rules still see the present (docs/spec/committees.md,
 * "Rest"). A rule's time is compared with the true time at which its input was sent. */
#include "readers.h"

#include "group/core/core.h"
#include "group/core/order.h"
#include "group/simplex/driver_int.h"
#include "state/readings.h"

#include <coalition/organism.h>

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define HOUR_MS UINT64_C(3600000)
#define REST_MS (HOUR_MS / 6)
#define SETTLE_MS UINT64_C(15000) /* after which a committee rests */
#define OLDEST_MS 1100u           /* a second, and the time that a reading takes */
#define PATIENCE_MS 30000u
#define TRIP_MS 80u
#define TRUE_CLOCK READER_NODE
#define FOR_EACH_TRUST(trust) \
    for (enum mk_trust_rule trust = MK_TRUST_ALL; (trust) <= MK_TRUST_MAJORITY; (trust)++)

/* Tags, as the texts that the bed sends. */
#define STAMP "\1"
#define ARM "\2"
#define NOTHING "\3"

static struct bed {
    struct cluster *c;
    struct reader *client;
    const struct coa_service *services[2]; /* by revision */
    unsigned upgraded;                     /* bits: they know revision 1 at their next start */
    unsigned liars;                        /* they order commands at any time */
    unsigned clockless;                    /* they log no reading */
    uint64_t seen_ms, fired_ms, upgrade_ms;
} bed;

/* --- the organism ----------------------------------------------------------------------------- */

/* A member that replays its log runs older commands again, so the newest time counts. */
static int stamp(struct coa_context *c, const void *input)
{
    (void)input;
    bed.seen_ms = mk_max(bed.seen_ms, c->time_ms);
    return 0;
}

static int arm(struct coa_context *c, const void *input)
{
    coa_set_timer(c, MK_STR("end"), c->time_ms + REST_MS);
    return stamp(c, input);
}

static int do_nothing(struct coa_context *c, const void *input)
{
    (void)c;
    (void)input;
    return 0;
}

static int tell_time(struct coa_context *c, const void *input)
{
    (void)stamp(c, input);
    return coa_answer(c, &(uint64_t){0});
}

static int fire(struct coa_context *c, const void *input)
{
    (void)input;
    bed.fired_ms = c->time_ms;
    return 0;
}

static int upgrade(struct coa_context *c, const void *input)
{
    (void)input;
    bed.upgrade_ms = c->time_ms;
    return 0;
}

static int define(void **state)
{
    static const struct coa_handler commands[] = {{"Unused", .rule = stamp},
                                                  {"Stamp", .rule = stamp},
                                                  {"Arm", .rule = arm},
                                                  {"Nothing", .rule = do_nothing}};
    static const struct coa_handler queries[] = {{"Unused", NULL, &mk_u64_type, .rule = tell_time},
                                                 {"Time", NULL, &mk_u64_type, .rule = tell_time}};
    static struct coa_organism organisms[2];

    (void)state;
    for (uint16_t revision = 0; revision < 2; revision++) {
        organisms[revision] = (struct coa_organism){.type = "auction",
                                                    .revision = revision,
                                                    COA_SURFACES(cluster_surfaces),
                                                    COA_COMMANDS(commands),
                                                    COA_QUERIES(queries),
                                                    .timer = fire,
                                                    .upgrade = upgrade};
        assert_int_equal(coa_organism_define(&bed.services[revision], &organisms[revision], NULL),
                         0);
    }
    return 0;
}

static struct mk_machine *machine_new(void)
{
    const struct coa_service *s =
        bed.services[bed.c != NULL && (bed.upgraded >> bed.c->booting & 1)];
    struct mk_machine *m = NULL;

    assert_int_equal(s->machine(&m, &(struct coa_start){.service = s}, NULL), 0);
    return m;
}

/* --- faulty members --------------------------------------------------------------------------- */

static bool is_among(const struct mk_group *g, unsigned members)
{
    for (unsigned i = 0; members >> i != 0; i++)
        if ((members >> i & 1) != 0 && cluster_group(bed.c, i) == g)
            return true;
    return false;
}

/* The linker wraps these functions. */
bool real_request(struct mk_group *g) __asm__("__real_mk_present_request");
bool lying_request(struct mk_group *g) __asm__("__wrap_mk_present_request");
void real_turn(struct mk_group *g) __asm__("__real_mk_time_turn");
void clockless_turn(struct mk_group *g) __asm__("__wrap_mk_time_turn");

bool lying_request(struct mk_group *g)
{
    return !is_among(g, bed.liars) && real_request(g);
}

void clockless_turn(struct mk_group *g)
{
    if (is_among(g, bed.clockless))
        g->time.deferred_ns = mk_now(g->env) + MK_S;
    real_turn(g);
}

/* --- the bed ---------------------------------------------------------------------------------- */

static void ignore_entry(void *process, uint64_t index)
{
    (void)process;
    (void)index;
}

static uint64_t now_ms(void)
{
    return world_wall_ms(bed.c->w, TRUE_CLOCK);
}

static uint64_t applied(void)
{
    return mk_state_index(cluster_group(bed.c, 0)->st);
}

static void begin_with(struct cluster_options o)
{
    bed = (struct bed){.services = {bed.services[0], bed.services[1]}};
    o.n = o.trust == MK_TRUST_ALL ? 3 : 4;
    o.machine = machine_new;
    o.applied = ignore_entry;
    bed.c = cluster_new(&o);
    world_link(bed.c->w, WORLD_ALL, WORLD_ALL,
               (struct world_link){TRIP_MS * 500, TRIP_MS * 500 + 100});
    assert_true(cluster_until_ready(bed.c, PATIENCE_MS));
    bed.client = reader_new(bed.c, READER_NODE);
    world_run(bed.c->w, 2 * SETTLE_MS);
}

static void begin(uint64_t seed, enum mk_trust_rule trust)
{
    begin_with((struct cluster_options){.seed = seed, .trust = trust});
}

static void end(void)
{
    bed.liars = bed.clockless = 0;
    reader_free(bed.client);
    cluster_free(bed.c);
    bed.c = NULL;
}

static void expect_present(uint64_t sent_ms)
{
    assert_in_range(bed.seen_ms, sent_ms - OLDEST_MS, now_ms());
}

/* As that member's driver. Returns how long it took. */
static uint64_t stamp_through(unsigned member)
{
    const uint64_t sent_ms = now_ms();

    assert_int_equal(cluster_command(bed.c, member, STAMP, PATIENCE_MS), 0);
    expect_present(sent_ms);
    return now_ms() - sent_ms;
}

static void expect_rest(void)
{
    uint64_t before;

    world_run(bed.c->w, SETTLE_MS);
    before = applied();
    world_run(bed.c->w, REST_MS / 3);
    assert_int_equal(applied(), before);
}

/* --- tests ------------------------------------------------------------------------------------ */

static void test_the_first_command_sees_the_present_through_any_member(void **state)
{
    (void)state;
    FOR_EACH_TRUST(trust)
    {
        begin(1, trust);
        world_run(bed.c->w, 2 * HOUR_MS);
        for (unsigned i = 0; i < bed.c->n; i++) {
            /* After hours, a signed write also waits until machine time is near its end. */
            const unsigned half_trips = i == 0 && trust == MK_TRUST_MAJORITY ? 6 : 3;
            const uint64_t first_ms = stamp_through(i);
            uint64_t awake_ms;

            world_run(bed.c->w, 3500);
            awake_ms = stamp_through(i);
            print_message("# trust %d, member %u: %u ms after a rest, %u ms awake\n", trust, i,
                          (unsigned)first_ms, (unsigned)awake_ms);
            assert_in_range(first_ms, 0, awake_ms + half_trips * TRIP_MS / 2);
            expect_rest();
        }
        end();
    }
}

static void test_a_client_and_its_queries_see_the_present(void **state)
{
    (void)state;
    FOR_EACH_TRUST(trust)
    {
        struct call x;
        uint64_t sent_ms;

        begin(2, trust);
        world_run(bed.c->w, HOUR_MS);
        for (int is_linear = 0; is_linear < 2; is_linear++) {
            sent_ms = now_ms();
            assert_int_equal(reader_query(bed.client, &x, STAMP, is_linear), 0);
            expect_present(sent_ms);
            expect_rest();
        }
        sent_ms = now_ms();
        assert_int_equal(reader_execute(bed.client, &x, STAMP, MK_WANT_CERTIFIED), 0);
        expect_present(sent_ms);
        end();
    }
}

static void test_any_pause_between_commands(void **state)
{
    (void)state;
    FOR_EACH_TRUST(trust)
    {
        begin(3, trust);
        for (unsigned pause_ms = 0; pause_ms < SETTLE_MS; pause_ms += 370) {
            world_run(bed.c->w, pause_ms);
            assert_in_range(stamp_through(pause_ms / 370 % bed.c->n), 0, 1000);
        }
        end();
    }
}

static void test_a_timer_ends_the_rest_on_time(void **state)
{
    (void)state;
    FOR_EACH_TRUST(trust)
    {
        uint64_t due_ms;

        begin(4, trust);
        assert_int_equal(cluster_command(bed.c, 1, ARM, PATIENCE_MS), 0);
        due_ms = bed.seen_ms + REST_MS;
        expect_rest();
        world_run(bed.c->w, due_ms - now_ms() - 10);
        assert_int_equal(bed.fired_ms, 0);
        world_run(bed.c->w, UINT64_C(5) * TRIP_MS);
        assert_in_range(bed.fired_ms, due_ms, now_ms());
        expect_rest();
        end();
    }
}

static void test_a_command_during_or_after_an_outage(void **state)
{
    (void)state;
    FOR_EACH_TRUST(trust)
    {
        begin(5, trust);
        for (unsigned survivors = 0; survivors < 2; survivors++) {
            (void)stamp_through(0);
            for (unsigned i = survivors; i < bed.c->n; i++)
                world_kill(bed.c->w, i);
            world_run(bed.c->w, survivors > 0 ? 8000 : HOUR_MS);
            for (unsigned i = survivors; i < bed.c->n; i++)
                world_restart(bed.c->w, i);
            world_run(bed.c->w, 1);
            (void)stamp_through(0);
        }
        expect_rest();
        end();
    }
}

/* Other commands keep coming, so no member's need for the time ever lapses. */
static void test_a_command_that_waits_out_a_partition(void **state)
{
    (void)state;
    FOR_EACH_TRUST(trust)
    {
        uint64_t healed_ms;

        begin(18, trust);
        for (unsigned k = 0; k < 80; k++) {
            for (unsigned i = 0; k == 8 && i < bed.c->n; i++)
                world_isolate(bed.c->w, i);
            (void)cluster_command(bed.c, k % bed.c->n, NOTHING, 500);
        }
        assert_int_equal(cluster_command(bed.c, 0, STAMP, 100), MK_ETIMEDOUT);
        world_heal(bed.c->w);
        healed_ms = now_ms();
        world_run(bed.c->w, PATIENCE_MS);
        expect_present(healed_ms);
        end();
    }
}

static void test_a_member_is_down_or_has_no_clock(void **state)
{
    (void)state;
    FOR_EACH_TRUST(trust)
    {
        begin(6, trust);
        for (unsigned i = 0; i < bed.c->n; i++) {
            bed.clockless = 1u << i;
            assert_in_range(stamp_through(i), 0, 1000);
            bed.clockless = 0;
            world_run(bed.c->w, REST_MS);
        }
        world_kill(bed.c->w, 2);
        world_run(bed.c->w, REST_MS);
        (void)stamp_through(1);
        expect_rest();
        end();
    }
}

static void test_one_wrong_clock_changes_nothing(void **state)
{
    static const int64_t errors_ms[] = {-(int64_t)HOUR_MS, -20000, -3000, 3000, HOUR_MS};

    (void)state;
    FOR_EACH_TRUST(trust)
    {
        for (size_t k = 0; k < MK_COUNT(errors_ms); k++) {
            unsigned wrong;

            begin(7 + k, trust);
            wrong = (unsigned)cluster_leader(bed.c);
            world_clock_jump(bed.c->w, wrong, errors_ms[k]);
            for (unsigned i = 0; i < bed.c->n; i++) {
                world_run(bed.c->w, i == 0 ? 2 * REST_MS : REST_MS / 5);
                if (i != wrong || trust == MK_TRUST_ALL) /* a signed write needs a good clock */
                    (void)stamp_through(i);
            }
            expect_rest();
            end();
        }
    }
}

static void test_commands_pass_when_time_cannot_move(void **state)
{
    (void)state;
    FOR_EACH_TRUST(trust)
    {
        struct call x;

        begin(12, trust);
        (void)stamp_through(0);
        world_run(bed.c->w, 2 * SETTLE_MS);
        bed.clockless = 0x6;
        assert_int_equal(cluster_command(bed.c, 0, STAMP, 4000), 0);
        world_run(bed.c->w, 2 * SETTLE_MS);
        assert_int_equal(reader_query(bed.client, &x, STAMP, false), 0);
        end();
    }
}

static void forge_readings(struct mk_group *g)
{
    for (unsigned i = 0; i < bed.c->n; i++) {
        struct mk_logged e = {mk_logged_Advance,
                              .u.advance = mk_reading_sign(g->st, g->key, now_ms())};
        struct mk_blob *entry;

        e.u.advance.peer = bed.c->peers[i];
        entry = mk_input_encode(&e);
        assert_true(mk_sx_queue_own(g->simplex, MK_BYTES(entry->p + 1, entry->n - 1)));
        mk_blob_unref(entry);
    }
}

/* Two honest members and the liar would be a quorum. */
static void wake_only_two(unsigned liar)
{
    struct mk_group *g = cluster_group(bed.c, liar);

    for (unsigned second = 0; second < 20; second++) {
        for (unsigned k = 1; k <= 2; k++)
            mk_member_send(mk_members_find(g, &bed.c->peers[(liar + k) % bed.c->n]),
                           &(struct mk_member_message){mk_member_message_Wake});
        world_run(bed.c->w, 1000);
    }
}

/* The rest is short, so the command's own end does not make anybody wait for the time. */
static void test_a_lying_leader_cannot_run_a_rule_in_the_past(void **state)
{
    enum { PLAIN, FORGES, WAKES_TWO, LIES };

    (void)state;
    for (unsigned lie = PLAIN; lie < LIES; lie++) {
        begin(13 + lie, MK_TRUST_MAJORITY);
        for (unsigned round = 0; round < 4; round++) {
            unsigned liar;

            (void)stamp_through(0);
            world_run(bed.c->w, 2 * SETTLE_MS);
            liar = mk_sx_status(cluster_group(bed.c, 0)->simplex).leader;
            if (lie == WAKES_TWO) /* each of their two readings takes at most one view */
                liar = (liar + round) % bed.c->n;
            bed.liars = bed.clockless = 1u << liar;
            if (lie == FORGES)
                forge_readings(cluster_group(bed.c, liar));
            if (lie == WAKES_TWO)
                wake_only_two(liar);
            (void)stamp_through(liar);
            bed.liars = bed.clockless = 0;
        }
        end();
    }
}

static void test_an_upgrade_sees_the_present(void **state)
{
    (void)state;
    FOR_EACH_TRUST(trust)
    {
        uint64_t last_ms = 0;

        begin(17, trust);
        for (unsigned i = 0; i < bed.c->n; i++) {
            world_kill(bed.c->w, i);
            bed.upgraded |= 1u << i;
            last_ms = now_ms();
            world_restart(bed.c->w, i);
            world_run(bed.c->w, 4 * SETTLE_MS);
        }
        assert_in_range(bed.upgrade_ms, last_ms - 1500, now_ms());
        expect_rest();
        end();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_first_command_sees_the_present_through_any_member),
        cmocka_unit_test(test_a_client_and_its_queries_see_the_present),
        cmocka_unit_test(test_any_pause_between_commands),
        cmocka_unit_test(test_a_timer_ends_the_rest_on_time),
        cmocka_unit_test(test_a_command_during_or_after_an_outage),
        cmocka_unit_test(test_a_command_that_waits_out_a_partition),
        cmocka_unit_test(test_a_member_is_down_or_has_no_clock),
        cmocka_unit_test(test_one_wrong_clock_changes_nothing),
        cmocka_unit_test(test_commands_pass_when_time_cannot_move),
        cmocka_unit_test(test_a_lying_leader_cannot_run_a_rule_in_the_past),
        cmocka_unit_test(test_an_upgrade_sees_the_present),
    };

    return cmocka_run_group_tests(tests, define, NULL);
}
