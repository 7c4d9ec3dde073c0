/* Links through a relay, and the race of addresses, in the simulated world with real TLS. */
#include "net_bed.h"

#include "net/relay.h"

#include <string.h>

#define RTT_MS 80u
enum { ASKER, TARGET, RELAY, SPARE };

struct scene {
    struct bed *bed;
    struct bed_peer *p;
    struct mk_relay *relays[BED_PEERS];
    struct mk_dial to_relay[BED_PEERS][BED_PEERS], dial;
    enum mk_relay_verdict verdict;
    struct mk_relay_policy policy;
};

static void credentials(void *arg, struct mk_buf *out)
{
    (void)arg;
    mk_buf_put_str(out, "a ticket");
}

static enum mk_relay_verdict judge(void *arg, const struct mk_peer *asker,
                                   const struct mk_peer *target, struct mk_bytes shown,
                                   char why[MK_REASON_MAX])
{
    assert_false(mk_peer_eq(asker, target));
    assert_true(mk_bytes_eq(shown, mk_str_bytes(MK_STR("a ticket"))));
    snprintf(why, MK_REASON_MAX, "not on the list");
    return ((struct scene *)arg)->verdict;
}

static void use_relay(struct scene *s, unsigned i)
{
    s->relays[i] = mk_relay_open(s->p[i].net, &s->policy);
    for (unsigned end = ASKER; end <= TARGET; end++)
        bed_link(&s->p[end], &s->p[i], &s->to_relay[end][i]);
}

/* Both ends are behind a NAT, and linked to the relay. */
static struct scene *scene_new(uint64_t seed)
{
    struct scene *s = mk_alloc(sizeof *s);

    s->bed = bed_new_seed(BED_SIM_TLS, seed);
    s->p = s->bed->peers;
    s->verdict = MK_RELAY_GUEST;
    s->policy = (struct mk_relay_policy){judge, s, 1000000, 4};
    world_link(s->bed->w, WORLD_ALL, WORLD_ALL,
               (struct world_link){.min_us = RTT_MS * 500, .mean_us = RTT_MS * 500 + 100});
    for (unsigned i = 0; i < BED_PEERS; i++) {
        bed_open_as(s->bed, i, (uint8_t)(4 * seed + i + 1), MK_UNIVERSE);
        mk_net_use_relays(s->p[i].net, credentials, NULL);
    }
    world_nat(s->bed->w, ASKER, 1);
    world_nat(s->bed->w, TARGET, 2);
    use_relay(s, RELAY);
    return s;
}

static void scene_free(struct scene *s)
{
    for (unsigned i = 0; i < BED_PEERS; i++)
        mk_relay_close(s->relays[i]);
    bed_free(s->bed);
    mk_free(s);
}

static struct mk_link *link_at(struct scene *s, unsigned end)
{
    return mk_net_link(s->p[end].net, &s->p[1 - end].key.peer);
}

static bool is_linked(void *arg)
{
    return link_at(arg, ASKER) != NULL && link_at(arg, TARGET) != NULL;
}

static bool is_unlinked(void *arg)
{
    return link_at(arg, ASKER) == NULL && link_at(arg, TARGET) == NULL;
}

static bool is_direct(void *arg)
{
    return is_linked(arg) && mk_link_path(link_at(arg, ASKER)).kind == MK_PATH_DIRECT &&
           mk_link_path(link_at(arg, TARGET)).kind == MK_PATH_DIRECT;
}

static unsigned relay_of(struct scene *s)
{
    for (unsigned i = RELAY; is_linked(s) && i < BED_PEERS; i++) {
        struct mk_path a = mk_link_path(link_at(s, ASKER)), b = mk_link_path(link_at(s, TARGET));

        if (a.kind == MK_PATH_RELAYED && mk_peer_eq(&a.relay, &s->p[i].key.peer) &&
            b.kind == MK_PATH_RELAYED && mk_peer_eq(&b.relay, &a.relay))
            return i;
    }
    return 0;
}

static void dial(struct scene *s, const char *address)
{
    mk_net_dial(s->p[ASKER].net, &s->dial, &s->p[TARGET].key.peer, address);
    mk_dial_use_relays(&s->dial, true);
}

/* Sends so many bytes to the target; returns the ms until all have arrived. */
static uint64_t transfer_ms(struct scene *s, size_t n)
{
    struct bed_conv *c = bed_talk(&s->p[ASKER], link_at(s, ASKER), "sink", "");
    struct bed_conv *got = &s->p[TARGET].convs[s->p[TARGET].n_convs];
    uint64_t began = world_time(s->bed->w);
    uint8_t *bytes = mk_alloc(n);

    for (size_t i = 0; i < n; i++)
        bytes[i] = (uint8_t)(i * 2654435761u >> 13);
    for (size_t at = 0; got->got.n < n; bed_run(s->bed, 5)) {
        assert_false(c->over);
        assert_in_range(world_time(s->bed->w) - began, 0, 60000);
        while (at < n && mk_conv_send(c->c, MK_BYTES(bytes + at, mk_min(n - at, 100000))) == 0)
            at += mk_min(n - at, 100000);
    }
    assert_memory_equal(got->got.p, bytes, n);
    mk_free(bytes);
    return world_time(s->bed->w) - began;
}

static void test_two_nats(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 4; seed++) {
        struct scene *s = scene_new(seed);
        uint8_t ours[32], theirs[32], relays[32];

        dial(s, seed % 2 == 0 ? s->p[TARGET].address : NULL);
        assert_true(bed_until(s->bed, is_linked, s, 250 + 8 * RTT_MS));
        assert_int_equal(relay_of(s), RELAY);
        mk_link_exported(link_at(s, ASKER), ours);
        mk_link_exported(link_at(s, TARGET), theirs);
        mk_link_exported(mk_net_link(s->p[RELAY].net, &s->p[ASKER].key.peer), relays);
        assert_memory_equal(ours, theirs, 32); /* one TLS session, from end to end */
        assert_memory_not_equal(ours, relays, 32);
        bed_run(s->bed, 120000);
        assert_int_equal(s->p[ASKER].n_down, 0);
        mk_net_undial(&s->dial);
        bed_run(s->bed, 3000);
        assert_int_equal(mk_relay_stats(s->relays[RELAY]).circuits, 0);
        scene_free(s);
    }
}

static void test_the_rate_binds_guests_alone(void **state)
{
    (void)state;
    for (enum mk_relay_verdict v = MK_RELAY_GUEST; v <= MK_RELAY_MEMBER; v++) {
        struct scene *s = scene_new(5);

        s->verdict = v;
        dial(s, NULL);
        assert_true(bed_until(s->bed, is_linked, s, 2000));
        if (v == MK_RELAY_GUEST)
            assert_in_range(transfer_ms(s, 5000000), 4800, 5600);
        else
            assert_in_range(transfer_ms(s, 5000000), 0, 2000);
        scene_free(s);
    }
}

static void test_a_direct_link_replaces_it(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 4; seed++) {
        struct scene *s = scene_new(seed);

        dial(s, s->p[TARGET].address);
        bed_run(s->bed, 100000);
        assert_int_equal(relay_of(s), RELAY);
        world_nat(s->bed->w, TARGET, 0);
        assert_true(bed_until(s->bed, is_direct, s, 31000));
        bed_run(s->bed, 60000);
        assert_int_equal(s->p[ASKER].n_down, 1);
        assert_int_equal(mk_relay_stats(s->relays[RELAY]).circuits, 0);
        scene_free(s);
    }
}

/* The back-off has grown while the target was away. It is back, and calls through the relay. */
static void test_a_relayed_link_ends_the_back_off(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 4; seed++) {
        struct scene *s = scene_new(seed);
        struct mk_dial back;

        world_nat(s->bed->w, TARGET, 0);
        mk_net_dial(s->p[ASKER].net, &s->dial, &s->p[TARGET].key.peer, "n1:7999");
        bed_run(s->bed, 100000);
        assert_int_equal(mk_net_listen(s->p[TARGET].net, "n1:7999", NULL), 0);
        mk_net_dial(s->p[TARGET].net, &back, &s->p[ASKER].key.peer, NULL);
        mk_dial_use_relays(&back, true);
        assert_true(bed_until(s->bed, is_linked, s, 2000));
        assert_true(bed_until(s->bed, is_direct, s, 6 * RTT_MS));
        mk_net_undial(&back);
        scene_free(s);
    }
}

static void test_a_near_relay_does_not_beat_a_far_address(void **state)
{
    struct scene *s = scene_new(6);
    const struct world_link far = {.min_us = 400000, .mean_us = 400100};

    (void)state;
    world_nat(s->bed->w, TARGET, 0);
    world_link(s->bed->w, TARGET, WORLD_ALL, far);
    world_link(s->bed->w, WORLD_ALL, TARGET, far);
    bed_run(s->bed, 300000); /* the relay measures its round trip */
    dial(s, s->p[TARGET].address);
    assert_true(bed_until(s->bed, is_linked, s, 5000));
    assert_true(is_direct(s));
    scene_free(s);
}

/* The target refuses relayed links, which says nothing of the direct handshake under way. */
static void test_a_failed_relay_does_not_end_the_first_dial(void **state)
{
    struct scene *s = scene_new(11);
    const struct world_link far = {.min_us = 800000, .mean_us = 800100};

    (void)state;
    world_nat(s->bed->w, TARGET, 0);
    world_link(s->bed->w, ASKER, TARGET, far);
    world_link(s->bed->w, TARGET, ASKER, far);
    mk_net_hide(s->p[TARGET].net, true);
    mk_net_dial(s->p[ASKER].net, &s->dial, &s->p[TARGET].key.peer, s->p[TARGET].address);
    bed_run(s->bed, 1700); /* connected */
    mk_dial_use_relays(&s->dial, true);
    bed_run(s->bed, 1000);
    assert_true(mk_net_first_dial(s->p[ASKER].net, &s->p[TARGET].key.peer));
    assert_true(bed_until(s->bed, is_direct, s, 10000));
    scene_free(s);
}

static bool is_on_spare(void *arg)
{
    return relay_of(arg) == SPARE;
}

static void test_a_silent_relay_is_replaced(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 4; seed++) {
        struct scene *s = scene_new(seed);

        dial(s, NULL);
        assert_true(bed_until(s->bed, is_linked, s, 2000));
        transfer_ms(s, 10);
        use_relay(s, SPARE);
        world_pause(s->bed->w, RELAY);
        assert_true(bed_until(s->bed, is_on_spare, s, 6000));
        world_resume(s->bed->w, RELAY);
        transfer_ms(s, 10);
        scene_free(s);
    }
}

static void assert_refused(struct scene *s, const char *why)
{
    char said[MK_REASON_MAX];

    assert_false(bed_until(s->bed, is_linked, s, 12000));
    assert_true(mk_dial_waits(&s->dial, said));
    assert_non_null(strstr(said, why));
}

static void test_refusals(void **state)
{
    struct scene *s = scene_new(7);

    (void)state;
    s->verdict = MK_RELAY_REFUSED;
    dial(s, NULL);
    assert_refused(s, "refuses: not on the list");
    s->verdict = MK_RELAY_GUEST;
    s->policy.guests_max = 0;
    mk_relay_set_policy(s->relays[RELAY], &s->policy);
    assert_refused(s, "at most 0 guests");
    assert_int_equal(mk_relay_stats(s->relays[RELAY]).bytes, 0);
    s->policy.guests_max = 1;
    mk_relay_set_policy(s->relays[RELAY], &s->policy);
    assert_true(bed_until(s->bed, is_linked, s, 7000));
    s->verdict = MK_RELAY_REFUSED; /* as when a ticket expires */
    assert_true(bed_until(s->bed, is_unlinked, s, MK_RELAY_JUDGE_MS + 1000));
    scene_free(s);
}

/* The relay dials nobody; and a link that the relay opened does not make it the target's relay. */
static void test_only_to_a_peer_that_chose_the_relay(void **state)
{
    struct scene *s = scene_new(8);
    struct mk_net_stats stats;

    (void)state;
    mk_net_undial(&s->to_relay[TARGET][RELAY]);
    world_nat(s->bed->w, TARGET, 0);
    dial(s, NULL);
    assert_false(bed_until(s->bed, is_linked, s, 12000));
    mk_net_stats(s->p[RELAY].net, &stats);
    assert_int_equal(stats.dials, 0);
    bed_link(&s->p[RELAY], &s->p[TARGET], &s->to_relay[RELAY][TARGET]);
    assert_false(bed_until(s->bed, is_linked, s, 12000));
    scene_free(s);
}

static void test_addresses_are_raced(void **state)
{
    struct scene *s = scene_new(9);

    (void)state;
    world_nat(s->bed->w, TARGET, 0);
    world_pause(s->bed->w, SPARE); /* it accepts and says nothing */
    mk_net_dial(s->p[ASKER].net, &s->dial, &s->p[TARGET].key.peer, "n9:7000");
    mk_dial_add_address(&s->dial, s->p[SPARE].address);
    mk_dial_add_address(&s->dial, s->p[TARGET].address);
    mk_dial_add_address(&s->dial, "n01:7000"); /* the target again */
    assert_true(bed_until(s->bed, is_direct, s, 200 + 4 * RTT_MS));
    bed_run(s->bed, 20000);
    assert_int_equal(s->p[ASKER].n_down + s->p[TARGET].n_down, 0);
    world_resume(s->bed->w, SPARE);
    scene_free(s);
}

/* Both ends dial each other while paths break and NATs come and go. */
static void test_chaos_ends_in_one_link(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 12; seed += unit_stride()) {
        struct scene *s = scene_new(seed);
        struct world *w = s->bed->w;
        struct mk_dial back;
        unsigned downs;

        use_relay(s, SPARE);
        dial(s, s->p[TARGET].address);
        mk_net_dial(s->p[TARGET].net, &back, &s->p[ASKER].key.peer, s->p[ASKER].address);
        mk_dial_use_relays(&back, true);
        for (unsigned i = 0; i < 30; i++) {
            unsigned end = (unsigned)world_chaos(w, 2),
                     other = end + 1 + (unsigned)world_chaos(w, 2);

            bed_run(s->bed, (uint32_t)world_chaos(w, 1500));
            world_nat(w, end, (unsigned)world_chaos(w, 4));
            (world_chaos(w, 2) == 0 ? world_break : world_forget)(w, end, other);
        }
        bed_run(s->bed, 120000);
        downs = s->p[ASKER].n_down;
        transfer_ms(s, 1000);
        bed_run(s->bed, 60000);
        assert_int_equal(s->p[ASKER].n_down, downs);
        mk_net_undial(&back);
        scene_free(s);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_two_nats),
        cmocka_unit_test(test_the_rate_binds_guests_alone),
        cmocka_unit_test(test_a_direct_link_replaces_it),
        cmocka_unit_test(test_a_relayed_link_ends_the_back_off),
        cmocka_unit_test(test_a_near_relay_does_not_beat_a_far_address),
        cmocka_unit_test(test_a_failed_relay_does_not_end_the_first_dial),
        cmocka_unit_test(test_a_silent_relay_is_replaced),
        cmocka_unit_test(test_refusals),
        cmocka_unit_test(test_only_to_a_peer_that_chose_the_relay),
        cmocka_unit_test(test_addresses_are_raced),
        cmocka_unit_test(test_chaos_ends_in_one_link),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
