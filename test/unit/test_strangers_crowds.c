/* test_strangers_crowds.c - crowds of strangers cost bounded resources, and other peers still
 * get in. */
#include "strangers_bed.h"

#define WANTED 3 /* byte of a key whose peer id is above p's, as GREATEST's is */
#define LEAST 12 /* and of one below */

/* Said hello, has the lesser id, and never says READY. */
static void test_never_ready(void **state)
{
    struct bed_peer *p;
    struct bed *bed = setup_one(state, &p);
    static struct rogue *crowd[300];
    struct mk_net_stats s;
    unsigned n_busy = 0;

    for (unsigned i = 0; i < 300; i++) {
        struct rogue *r = crowd[i] = rogue_new(bed, ROGUE_NODE, LEAST, /* raw= */ false);

        rogue_dial(r, p->address);
        for (unsigned j = 0; j < 2000 && r->n_frames[MK_FRAME_HELLO] == 0; j++)
            bed_run(bed, 1);
        assert_int_equal(r->n_frames[MK_FRAME_HELLO], 1);
    }
    bed_run(bed, 10);
    for (unsigned i = 0; i < 300; i++)
        n_busy += crowd[i]->goaway == MK_CLOSE_BUSY ? 1 : 0;
    assert_int_equal(n_busy, 300 - 256);
    rogue_expect(crowd[0], MK_CLOSE_BAD_HANDSHAKE);
    assert_string_equal(crowd[0]->text, "no ready within 5000 ms");
    mk_net_stats(p->net, &s);
    assert_int_equal(s.refused_by[MK_CLOSE_BUSY], n_busy);
    assert_int_equal(p->n_up, 0);
    for (unsigned i = 0; i < 300; i++)
        rogue_free(crowd[i]);
    bed_free(bed);
}

/* The second number of statm, in pages of 4 KiB. */
static long rss_kib(void)
{
    FILE *f = fopen("/proc/self/statm", "r");
    char line[200];
    long pages = 0;

    assert_non_null(f);
    assert_non_null(fgets(line, sizeof line, f));
    fclose(f);
    for (const char *p = strchr(line, ' ') + 1; *p >= '0' && *p <= '9'; p++)
        pages = pages * 10 + (*p - '0');
    return pages * 4;
}

static bool echo_has(void *arg)
{
    struct bed_conv *c = arg;

    return c->got.n >= 100;
}

#define CROWD 500u
#define LOBBY 256u /* connections without a byte that one address may have */

static bool crowd_is_refused(void *arg)
{
    struct bed_peer *p = arg;
    struct mk_net_stats s;

    mk_net_stats(p->net, &s);
    return s.refused_by[MK_CLOSE_BUSY] >=
           CROWD - (p->bed->kind == BED_VOUCHED ? 2 * MK_NET_HANDSHAKES_MAX : LOBBY);
}

/* 500 connections at once that say nothing, half a hello, or garbage: a link between
 * two others goes on, memory and handshakes are bounded, and newcomers get in again. */
static void test_crowd(void **state)
{
    struct bed_peer *a;
    struct bed *bed = setup_one(state, &a);
    struct bed_peer *b = bed_open(bed, 1), *late = bed_open(bed, 2);
    struct mk_dial d, d2;
    struct bed_conv *c = bed_talk(a, bed_link(a, b, &d), "echo", "");
    static struct rogue *crowd[CROWD];
    long before = rss_kib();
    struct mk_net_stats s;
    struct up_down up = {late, 1, 0};

    for (unsigned i = 0; i < CROWD; i++) {
        crowd[i] = rogue_new(bed, ROGUE_NODE, GREATEST, /* raw= */ true);
        rogue_dial(crowd[i], b->address);
    }
    for (unsigned turn = 0; turn < 100; turn++) {
        mk_net_stats(b->net, &s);
        assert_in_range(s.handshakes, 0, MK_NET_HANDSHAKES_MAX);
        assert_int_equal(mk_conv_send(c->c, MK_BYTES("x", 1)), 0);
        bed_run(bed, 5);
        if (turn == 50)
            for (unsigned i = 0; i < CROWD; i += 2)
                if (crowd[i]->sock != NULL && !crowd[i]->ended)
                    rogue_send_raw(crowd[i], "\x16\x03\x01\x01", 4);
    }
    assert_true(bed_until(bed, echo_has, c, 5000));
    assert_true(rss_kib() - before < 64 * 1024);
    assert_true(bed_until(bed, crowd_is_refused, b, 10000));
    mk_net_stats(b->net, &s);
    assert_non_null(strstr(s.last_refusal, "BUSY: too many"));
    mk_net_dial(late->net, &d2, &b->key.peer, b->address);
    assert_true(bed_until(bed, peer_counts, &up, 30000));
    mk_net_stats(b->net, &s);
    assert_int_equal(s.links, 2);
    for (unsigned i = 0; i < CROWD; i++)
        rogue_free(crowd[i]);
    bed_free(bed);
}

/* A rogue that p dials too, in vain: so it is no stranger. */
static struct rogue *rogue_wanted(struct bed *bed, struct bed_peer *p, struct mk_dial *d)
{
    struct rogue *r = rogue_new(bed, ROGUE_NODE, WANTED, /* raw= */ false);

    mk_net_dial(p->net, d, &r->key.peer, bed->w != NULL ? "n3:1" : "127.0.0.1:1");
    return r;
}

#define SILENT 40u

/* So many that more are too many. */
static void flood(struct bed *bed, struct bed_peer *p)
{
    for (unsigned i = 0; i < MK_NET_LINKS_SOURCE_MAX; i++) {
        struct rogue *r = rogue_connected(bed, p, /* raw= */ true);

        rogue_send_raw(r, "\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff", 10);
        bed_run(bed, 2);
        rogue_free(r);
    }
}

/* More connections from one address in ten seconds than are tolerable, one after the other: then
 * few of its handshakes go on at once. A peer that authenticates gets in through them, flood or no
 * flood. */
static void test_flood_from_one_address(void **state)
{
    struct bed_peer *p;
    struct bed *bed = setup_one(state, &p);
    struct rogue *silent[SILENT], *r;
    struct mk_dial d = {0};
    struct mk_net_stats s;

    flood(bed, p);
    for (unsigned i = 0; i < SILENT; i++) { /* the beginning of a record, and no more */
        silent[i] = rogue_connected(bed, p, /* raw= */ true);
        rogue_send_raw(silent[i], "\x16", 1);
    }
    bed_run(bed, 50);
    mk_net_stats(p->net, &s);
    assert_in_range(s.handshakes, 1, 8);
    assert_in_range(s.refused_by[MK_CLOSE_BUSY], SILENT - 8, SILENT);
    assert_non_null(strstr(s.last_refusal, "too many connections from its address"));
    bed_run(bed, 120);
    r = rogue_new(bed, ROGUE_NODE, GREATEST, /* raw= */ false);
    rogue_link(r, p);
    rogue_free(r);
    bed_run(bed, 120);
    r = rogue_wanted(bed, p, &d);
    rogue_link(r, p);
    rogue_free(r);
    mk_net_undial(&d);
    for (unsigned i = 0; i < SILENT; i++)
        rogue_free(silent[i]);
    if (bed->w != NULL) {
        bed_run(bed, 10000);
        r = rogue_new(bed, ROGUE_NODE, GREATEST, /* raw= */ false);
        rogue_link(r, p);
        rogue_free(r);
    }
    bed_free(bed);
}

/* Connections that never say anything, as fast as they come: they take no handshake's place, the
 * oldest give way, and whoever speaks is served at once, from their address too. */
static void test_silent_crowd(void **state)
{
    struct bed_peer *p;
    struct bed *bed = setup_one(state, &p);
    static struct rogue *crowd[CROWD];
    struct mk_net_stats s;
    struct rogue *r;

    for (unsigned i = 0; i < CROWD; i++)
        crowd[i] = rogue_connected(bed, p, /* raw= */ true);
    bed_run(bed, 20);
    mk_net_stats(p->net, &s);
    assert_int_equal(s.handshakes, 0);
    assert_int_equal(s.refused_by[MK_CLOSE_BUSY], CROWD - LOBBY);
    assert_non_null(strstr(s.last_refusal, "too many silent connections from its address"));
    r = rogue_new(bed, ROGUE_NODE, GREATEST, /* raw= */ false);
    rogue_dial(r, p->address);
    for (unsigned i = 0; i < 1000 && p->n_up == 0; i++)
        bed_run(bed, 1);
    assert_int_equal(p->n_up, 1);
    assert_false(r->ended);
    assert_true(bed_until(bed, rogue_is_over, crowd[CROWD - 1], 7000));
    mk_net_stats(p->net, &s);
    assert_int_equal(s.refused_by[MK_CLOSE_BAD_HANDSHAKE] + s.refused_by[MK_CLOSE_BUSY], CROWD);
    for (unsigned i = 0; i < CROWD; i++)
        rogue_free(crowd[i]);
    teardown(r);
}

/* One address keeps every handshake's place, and another one comes. */
static void test_slow_crowd_elsewhere(void **state)
{
    struct bed_peer *p;
    struct bed *bed = setup_one(state, &p);
    static struct rogue *crowd[MK_NET_HANDSHAKES_MAX];
    struct mk_net_stats s;
    struct rogue *r;

    for (unsigned i = 0; i < MK_NET_HANDSHAKES_MAX; i++) {
        crowd[i] = rogue_connected(bed, p, /* raw= */ true);
        rogue_send_raw(crowd[i], "\x16", 1);
    }
    bed_run(bed, 150); /* less than any of them has by the rule for its own address */
    mk_net_stats(p->net, &s);
    assert_int_equal(s.handshakes, MK_NET_HANDSHAKES_MAX);
    r = rogue_new(bed, ROGUE_NODE + 1, GREATEST, /* raw= */ false);
    rogue_link(r, p);
    assert_int_equal(p->n_up, 1);
    mk_net_stats(p->net, &s);
    assert_int_equal(s.refused_by[MK_CLOSE_BUSY], 1);
    assert_non_null(strstr(s.last_refusal, "closed to make room for another address"));
    for (unsigned i = 0; i < MK_NET_HANDSHAKES_MAX; i++)
        rogue_free(crowd[i]);
    teardown(r);
}

/* Strangers that do say who they are, one after the other: their address waits too. */
static void test_strangers_of_one_address(void **state)
{
    struct bed_peer *p;
    struct bed *bed = setup_one(state, &p);
    struct mk_dial d = {0};
    struct rogue *r;

    for (unsigned i = 0; i < MK_NET_STRANGERS_SOURCE_MAX; i++) {
        r = rogue_new(bed, ROGUE_NODE, GREATEST, /* raw= */ false);
        rogue_link(r, p);
        rogue_free(r);
    }
    r = rogue_new(bed, ROGUE_NODE, GREATEST, /* raw= */ false);
    rogue_dial(r, p->address);
    rogue_expect(r, MK_CLOSE_BUSY);
    assert_string_equal(r->text, "too many connections from its address");
    rogue_free(r);
    r = rogue_wanted(bed, p, &d);
    rogue_link(r, p);
    rogue_free(r);
    mk_net_undial(&d);
    bed_run(bed, 10000);
    r = rogue_new(bed, ROGUE_NODE, GREATEST, /* raw= */ false);
    rogue_link(r, p);
    rogue_free(r);
    bed_free(bed);
}

/* 600 peers with keys of their own, none of which starts a conversation. */
static void test_crowd_with_keys(void **state)
{
    struct bed_peer *p;
    struct bed *bed;
    static struct rogue *crowd[600];
    struct mk_net_stats s;
    long before = 0;

    if (getenv("MK_VALGRIND") != NULL) /* a crowd is late there */
        skip();
    bed = setup_one(state, &p);
    for (unsigned i = 0; i < 600; i++) {
        struct rogue *r = mk_alloc(sizeof *r);
        uint8_t seed[32] = {(uint8_t)i, (uint8_t)(i >> 8)};

        crowd[i] = r;
        r->bed = bed;
        r->answers_pings = true; /* on a slow machine the first would time out otherwise */
        r->env = bed_stranger_env(bed, ROGUE_NODE);
        mk_key_from_seed(&r->key, seed);
        if (bed->w != NULL)
            mk_env_vouch(r->env, &r->key.peer);
        if (bed->kind != BED_VOUCHED)
            assert_int_equal(mk_tls_open(&r->tls, &r->key), 0);
        rogue_dial(r, p->address);
        for (unsigned j = 0; j < 2000 && r->n_frames[MK_FRAME_HELLO] == 0; j++)
            bed_run(bed, 1);
        assert_int_equal(r->n_frames[MK_FRAME_HELLO], 1);
        if (mk_peer_cmp(&r->key.peer, &p->key.peer) < 0) {
            mk_frame_put_header(&r->out, MK_FRAME_READY, 0, 0);
            rogue_send(r);
        }
        if (i == 100)
            before = rss_kib();
    }
    bed_run(bed, 100);
    mk_net_stats(p->net, &s);
    assert_int_equal(p->n_up, 600);
    assert_int_equal(s.links, 512);
    assert_int_equal(crowd[0]->goaway, MK_CLOSE_BUSY);
    assert_string_equal(crowd[0]->text, "too many peers without a conversation");
    assert_int_equal(crowd[599]->goaway, 0);
    assert_true(rss_kib() - before < 128 * 1024); /* both sides live here */
    for (unsigned i = 0; i < 600; i++)
        rogue_free(crowd[i]);
    bed_free(bed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SIMULATED(test_never_ready),
        IN_WORLDS(test_crowd),
        IN_WORLDS(test_flood_from_one_address),
        IN_TLS(test_silent_crowd),
        SIMULATED(test_slow_crowd_elsewhere),
        VOUCHED(test_strangers_of_one_address),
        IN_WORLDS(test_crowd_with_keys),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
