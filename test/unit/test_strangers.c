/* test_strangers.c - a peer that breaks the rules or limits of a link is refused with the
 * reason. */
#include "net/bulk.h"
#include "strangers_bed.h"

/* A rogue whose link to p is up. */
static struct rogue *setup_rogue(void **state, struct bed_peer **p)
{
    struct bed *bed = setup_one(state, p);
    struct rogue *r = rogue_new(bed, ROGUE_NODE, GREATEST, /* raw= */ false);

    rogue_link(r, *p);
    return r;
}

static void put_data(struct rogue *r, uint32_t conv, size_t n, bool more)
{
    mk_frame_put_header(&r->out, MK_FRAME_DATA | (more ? MK_FRAME_MORE : 0), conv, n);
    memset(mk_buf_grow(&r->out, n), 'd', n);
}

static void break_unknown_type(struct rogue *r)
{
    put_raw_header(r, 77, 0, 0);
}
static void break_huge_length(struct rogue *r)
{
    put_raw_header(r, MK_FRAME_DATA, 0xffffff, 1);
}
static void break_length_by_one(struct rogue *r)
{
    put_raw_header(r, MK_FRAME_GOAWAY, MK_FRAME_BODY_MAX + 1, 0);
}
static void break_second_hello(struct rogue *r)
{
    mk_frame_put_hello(&r->out, mk_protocols, &MK_UNIVERSE, r->instance);
}
static void break_second_ready(struct rogue *r)
{
    mk_frame_put_header(&r->out, MK_FRAME_READY, 0, 0);
}
static void break_unknown_conv(struct rogue *r)
{
    put_data(r, 1, 10, false);
}
static void break_their_conv(struct rogue *r)
{
    put_open(r, 2, "echo", 0, false); /* even numbers belong to the side that was dialed */
}
static void break_conv_again(struct rogue *r)
{
    put_open(r, 5, "echo", 0, false);
    put_open(r, 3, "echo", 0, false);
}
static void break_conv_zero(struct rogue *r)
{
    put_open(r, 0, "echo", 0, false);
}
static void break_empty_proto(struct rogue *r)
{
    put_open(r, 1, "", 10, false);
}
static void break_credit_zero(struct rogue *r)
{
    put_open(r, 1, "sink", 0, false);
    mk_frame_put_header(&r->out, MK_FRAME_CREDIT, 1, 4);
    mk_buf_put_u32le(&r->out, 0);
}
static void break_credit_above(struct rogue *r)
{
    put_open(r, 1, "sink", 0, false);
    mk_frame_put_credit(&r->out, 1, MK_NET_WINDOW_MAX);
}
static void break_pong(struct rogue *r)
{
    mk_frame_put_token(&r->out, MK_FRAME_PONG, 1);
}
static void break_text(struct rogue *r)
{
    mk_frame_put_header(&r->out, MK_FRAME_GOAWAY, 0, 4);
    mk_buf_put(&r->out, "\x01\x00\xc3(", 4);
}
static void break_more_of_nothing(struct rogue *r)
{
    put_open(r, 1, "sink", 0, true);
}
static void break_message_limit(struct rogue *r)
{
    put_open(r, 1, "sink", 0, false);
    for (unsigned i = 0; i < 65; i++)
        put_data(r, 1, MK_FRAME_BODY_MAX, true);
}
static void break_first_message_limit(struct rogue *r)
{
    put_open(r, 1, "sink", 1, true);
    for (unsigned i = 0; i < 64; i++)
        put_data(r, 1, MK_FRAME_BODY_MAX, true);
}
static void break_pieces_limit(struct rogue *r)
{
    for (uint32_t i = 0; i < 5; i++)
        put_open(r, 1 + 2 * i, "sink", 100, true);
}
/* Never given back, since its reader is greedy. */
static void break_credit(struct rogue *r)
{
    put_open(r, 1, "sink", 0, false);
    for (unsigned i = 0; i < 69; i++) /* 68 times 16 KiB is the whole credit */
        put_data(r, 1, MK_FRAME_BODY_MAX, false);
}

static const struct broken_rule {
    const char *name;
    void (*put)(struct rogue *r);
    unsigned close;
} broken_rules[] = {
    {"unknown type", break_unknown_type, MK_CLOSE_BAD_FRAME},
    {"huge length", break_huge_length, MK_CLOSE_TOO_LONG},
    {"length over the limit by one", break_length_by_one, MK_CLOSE_TOO_LONG},
    {"second hello", break_second_hello, MK_CLOSE_BAD_FRAME},
    {"second ready", break_second_ready, MK_CLOSE_BAD_FRAME},
    {"unknown conversation", break_unknown_conv, MK_CLOSE_BAD_FRAME},
    {"number of the other side", break_their_conv, MK_CLOSE_BAD_FRAME},
    {"number used before", break_conv_again, MK_CLOSE_BAD_FRAME},
    {"conversation 0", break_conv_zero, MK_CLOSE_BAD_FRAME},
    {"no protocol's name", break_empty_proto, MK_CLOSE_BAD_FRAME},
    {"credit of nothing", break_credit_zero, MK_CLOSE_BAD_FRAME},
    {"credit above the window", break_credit_above, MK_CLOSE_BAD_FRAME},
    {"pong unasked", break_pong, MK_CLOSE_BAD_FRAME},
    {"text not UTF-8", break_text, MK_CLOSE_BAD_FRAME},
    {"empty piece", break_more_of_nothing, MK_CLOSE_BAD_FRAME},
    {"message over its limit", break_message_limit, MK_CLOSE_TOO_LONG},
    {"first message over its limit", break_first_message_limit, MK_CLOSE_TOO_LONG},
    {"five messages in pieces", break_pieces_limit, MK_CLOSE_TOO_LONG},
    {"no credit", break_credit, MK_CLOSE_NO_CREDIT},
};

static void test_broken_rules(void **state)
{
    for (size_t i = 0; i < sizeof broken_rules / sizeof broken_rules[0]; i++) {
        struct bed_peer *p;
        struct rogue *r = setup_rogue(state, &p);
        struct mk_net_stats s;

        p->greedy = true;
        broken_rules[i].put(r);
        rogue_send(r);
        rogue_expect(r, broken_rules[i].close);
        assert_int_equal(p->n_down, 1);
        assert_int_equal(p->down_close, broken_rules[i].close);
        mk_net_stats(p->net, &s);
        assert_int_equal(s.links, 0);
        assert_int_equal(s.unfinished_bytes, 0);
        for (unsigned c = 0; c < p->n_convs; c++)
            assert_true(p->convs[c].over);
        teardown(r);
    }
}

struct count {
    struct rogue *r;
    enum mk_frame_type type;
    unsigned n;
};

static bool has_frames(void *arg)
{
    struct count *c = arg;

    return c->r->n_frames[c->type] >= c->n;
}

static unsigned keep_accept(struct mk_service *s, struct mk_conv *c, struct mk_bytes first,
                            char detail[MK_REASON_MAX])
{
    static const struct mk_conv_cbs cbs = {0};

    (void)s;
    (void)first;
    (void)detail;
    c->cbs = &cbs;
    mk_conv_close(c, MK_CLOSE_NONE, NULL); /* accepted, said nothing, gone */
    return 0;
}

static void test_conversations_have_a_limit(void **state)
{
    struct bed_peer *p;
    struct rogue *r = setup_rogue(state, &p);
    struct count c = {r, MK_FRAME_CLOSE, 1};

    /* First messages that never end keep their conversations, at most four; so the
     * limit is reached with those that are being closed in one turn. */
    struct mk_service keep = {.proto = "keep", .accept = keep_accept};

    assert_int_equal(mk_net_serve(p->net, &keep), 0);
    for (uint32_t i = 0; i < MK_NET_CONVS_MAX + 1; i++)
        put_open(r, 1 + 2 * i, "keep", 0, false);
    rogue_send(r);
    c.n = MK_NET_CONVS_MAX + 1;
    assert_true(bed_until(r->bed, has_frames, &c, 5000));
    assert_false(r->ended);
    mk_net_unserve(&keep);
    teardown(r);
}

static void test_unread_answers_end_the_link(void **state)
{
    struct bed_peer *p;
    struct rogue *r = setup_rogue(state, &p);
    uint32_t conv = 1;

    mk_sock_pause(r->sock, true);
    while (p->n_down == 0) { /* each refused; nobody reads the refusals */
        for (unsigned i = 0; i < 5000; i++, conv += 2)
            put_open(r, conv, "none", 0, false);
        rogue_send(r);
        bed_run(r->bed, 1);
        assert_true(conv < 4000000);
    }
    assert_int_equal(p->down_close, MK_CLOSE_SLOW);
    teardown(r);
}

static void test_pings_are_answered_once_a_turn(void **state)
{
    struct bed_peer *p;
    struct rogue *r = setup_rogue(state, &p);
    struct count c = {r, MK_FRAME_PONG, 1};

    for (uint64_t i = 0; i < 1000; i++)
        mk_frame_put_token(&r->out, MK_FRAME_PING, i);
    rogue_send(r);
    assert_true(bed_until(r->bed, has_frames, &c, 5000));
    bed_run(r->bed, 50);
    assert_true(r->n_frames[MK_FRAME_PONG] < 20);
    teardown(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_WORLDS(test_broken_rules),
        IN_WORLDS(test_conversations_have_a_limit),
        IN_WORLDS(test_unread_answers_end_the_link),
        IN_WORLDS(test_pings_are_answered_once_a_turn),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
