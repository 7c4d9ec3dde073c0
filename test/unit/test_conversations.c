/* Conversations on a link between peers that keep the rules, in three worlds. */
#include "link_bed.h"

static void test_echo(void **state)
{
    struct bed_peer *a, *b;
    struct mk_dial d;
    struct bed *bed = setup_pair(state, &a, &b, &d);
    struct mk_link *l = mk_net_link(a->net, &b->key.peer);
    struct bed_conv *c = bed_talk(a, l, "echo", "hello");

    assert_int_equal(mk_conv_send(c->c, MK_BYTES(", world", 7)), 0);
    await_bytes(bed, c, 12);
    assert_memory_equal(c->got.p, "hello, world", 12);
    assert_int_equal(c->n_got, 2);
    assert_int_equal(b->n_convs, 1);
    assert_true(mk_link_rtt_us(l) > 0);
    assert_true(mk_peer_eq(mk_link_peer(l), &b->key.peer));
    assert_ptr_equal(mk_net_next_link(a->net, NULL), l);
    assert_null(mk_net_next_link(a->net, l));
    mk_conv_close(c->c, MK_CLOSE_NONE, "done");
    assert_true(bed_until(bed, conv_is_over, &b->convs[0], 5000));
    assert_int_equal(b->convs[0].close, MK_CLOSE_NONE);
    assert_string_equal(b->convs[0].detail, "done");
    bed_free(bed);
}

static void test_many_conversations(void **state)
{
    struct bed_peer *a, *b;
    struct mk_dial d;
    struct bed *bed = setup_pair(state, &a, &b, &d);
    struct mk_link *l = mk_net_link(a->net, &b->key.peer);

    for (unsigned i = 0; i < 100; i++) {
        struct bed_conv *c = bed_talk(a, l, "echo", "");

        for (unsigned j = 0; j < 10; j++)
            assert_int_equal(mk_conv_send(c->c, MK_BYTES(&i, sizeof i)), 0);
    }
    for (unsigned i = 0; i < 100; i++) {
        await_bytes(bed, &a->convs[i], 10 * sizeof i);
        assert_memory_equal(a->convs[i].got.p, &i, sizeof i);
        assert_int_equal(a->convs[i].n_got, 11); /* the empty first one came back, too */
    }
    /* Ends in the middle of the table; the others go on. */
    for (unsigned i = 0; i < 100; i += 3)
        mk_conv_close(a->convs[i].c, MK_CLOSE_NONE, NULL);
    for (unsigned i = 1; i < 100; i += 3)
        assert_int_equal(mk_conv_send(a->convs[i].c, MK_BYTES("x", 1)), 0);
    for (unsigned i = 1; i < 100; i += 3)
        await_bytes(bed, &a->convs[i], 10 * sizeof i + 1);
    bed_free(bed);
}

static void test_large_messages(void **state)
{
    struct bed_peer *a, *b;
    struct mk_dial d;
    struct bed *bed = setup_pair(state, &a, &b, &d);
    struct mk_link *l = mk_net_link(a->net, &b->key.peer);
    struct mk_buf m = {0};
    struct bed_conv *c[6];

    for (uint32_t i = 0; i < MK_NET_MESSAGE_MAX / 4; i++)
        mk_buf_put_u32le(&m, i * 2654435761u);
    for (unsigned i = 0; i < 6; i++)
        c[i] = bed_talk(a, l, "echo", "");
    for (unsigned i = 0; i < 6; i++) /* more at once than may be in pieces at once */
        assert_int_equal(mk_conv_send(c[i]->c, mk_buf_bytes(&m)), 0);
    assert_int_equal(mk_conv_send(c[0]->c, mk_buf_bytes(&m)), MK_EFULL);
    for (unsigned i = 0; i < 6; i++) {
        await_bytes(bed, c[i], m.n);
        assert_memory_equal(c[i]->got.p, m.p, m.n);
        assert_int_equal(c[i]->last_n, m.n);
    }
    assert_true(c[0]->n_writable > 0);
    mk_buf_put_u8(&m, 0);
    assert_int_equal(mk_conv_send(c[0]->c, mk_buf_bytes(&m)), MK_ELIMIT);
    assert_int_equal(
        mk_conv_sendv(c[0]->c, (struct mk_bytes[]){MK_BYTES(m.p, m.n - 1), MK_BYTES("x", 1)}, 2),
        MK_ELIMIT);
    /* Sizes around those of a frame, from pieces. */
    mk_buf_clear(&c[1]->got);
    for (size_t n = 0; n < 40; n++) {
        struct mk_bytes parts[] = {MK_BYTES(m.p, n), MK_BYTES(m.p + n, MK_FRAME_BODY_MAX - 20)};

        assert_int_equal(mk_conv_sendv(c[1]->c, parts, 2), 0);
        await_bytes(bed, c[1], n + MK_FRAME_BODY_MAX - 20);
        assert_memory_equal(c[1]->got.p, m.p, n + MK_FRAME_BODY_MAX - 20);
        mk_buf_clear(&c[1]->got);
    }
    mk_buf_done(&m);
    bed_free(bed);
}

static void test_first_message_in_pieces(void **state)
{
    struct bed_peer *a, *b;
    struct mk_dial d;
    struct bed *bed = setup_pair(state, &a, &b, &d);
    struct mk_link *l = mk_net_link(a->net, &b->key.peer);
    char *text = mk_alloc(MK_NET_MESSAGE_MAX + 2);
    struct bed_conv *c;

    memset(text, 'f', MK_NET_MESSAGE_MAX);
    c = bed_talk(a, l, "echo", text);
    await_bytes(bed, c, MK_NET_MESSAGE_MAX);
    assert_int_equal(c->n_got, 1);
    text[MK_NET_MESSAGE_MAX] = 'f';
    assert_int_equal(
        mk_conv_open(l, &c->c, "echo", MK_BYTES(text, MK_NET_MESSAGE_MAX + 1), NULL, NULL),
        MK_ELIMIT);
    assert_int_equal(mk_conv_open(l, &c->c, "", MK_BYTES("", 0), NULL, NULL), MK_EINVALID);
    mk_free(text);
    bed_free(bed);
}

static void test_slow_reader_stops_itself_alone(void **state)
{
    struct bed_peer *a, *b;
    struct mk_dial d;
    struct bed *bed = setup_pair(state, &a, &b, &d);
    struct mk_link *l = mk_net_link(a->net, &b->key.peer);
    static uint8_t block[MK_NET_MESSAGE_MAX];
    struct bed_conv *slow, *quick;
    size_t n;

    b->greedy = true;
    slow = bed_talk(a, l, "sink", "");
    assert_int_equal(mk_conv_room(slow->c), MK_NET_WINDOW);
    n = fill(slow);
    assert_true(n > MK_NET_WINDOW - 10000);
    await_bytes(bed, &b->convs[0], n);
    n += fill(slow); /* what the window has above its name */
    assert_true(n <= MK_NET_WINDOW + 65536);
    assert_int_equal(mk_conv_send(slow->c, MK_BYTES(block, sizeof block)), MK_EFULL);
    b->greedy = false;
    quick = bed_talk(a, l, "echo", "");
    for (unsigned i = 0; i < 50; i++) {
        assert_int_equal(mk_conv_send(quick->c, MK_BYTES(block, 100000)), 0);
        await_bytes(bed, quick, (size_t)100000 * (i + 1));
    }
    assert_int_equal(slow->n_writable, 0);
    await_bytes(bed, &b->convs[0], n);
    mk_conv_consumed(b->convs[0].c, n);
    mk_conv_consumed(b->convs[0].c, 1); /* more than was delivered counts for nothing */
    while (slow->n_writable == 0)
        bed_run(bed, 1);
    assert_int_equal(slow->n_writable, 1);
    assert_int_equal(mk_conv_send(slow->c, MK_BYTES(block, sizeof block)), 0);
    await_bytes(bed, &b->convs[0], n + sizeof block);
    bed_free(bed);
}

static void test_small_messages_pass_large_ones(void **state)
{
    struct bed_peer *a, *b;
    struct mk_dial d;
    struct bed *bed = setup_pair(state, &a, &b, &d);
    struct mk_link *l = mk_net_link(a->net, &b->key.peer);
    static uint8_t block[MK_NET_MESSAGE_MAX];
    struct bed_conv *large = bed_talk(a, l, "sink", ""), *small = bed_talk(a, l, "sink", "");

    assert_int_equal(mk_conv_send(large->c, MK_BYTES(block, sizeof block)), 0);
    assert_int_equal(mk_conv_send(small->c, MK_BYTES("quick", 5)), 0);
    await_bytes(bed, &b->convs[0], sizeof block);
    assert_int_equal(b->convs[1].last_at, 1);
    assert_int_equal(b->convs[0].last_at, 2);
    bed_free(bed);
}

/* All that is said in one turn travels together: one record, one write. */
static void test_a_turn_is_one_record(void **state)
{
    struct bed_peer *a, *b;
    struct mk_dial d;
    struct bed *bed = setup_pair(state, &a, &b, &d);
    struct mk_link *l = mk_net_link(a->net, &b->key.peer);
    struct mk_net_stats before, after;
    uint8_t message[100] = {0};
    uint64_t expect = 64 * (MK_FRAME_HEADER + sizeof message);

    for (unsigned i = 0; i < 64; i++)
        bed_talk(a, l, "sink", "");
    bed_run(bed, 50);
    mk_net_stats(a->net, &before);
    for (unsigned i = 0; i < 64; i++)
        assert_int_equal(mk_conv_send(a->convs[i].c, MK_BYTES(message, sizeof message)), 0);
    await_bytes(bed, &b->convs[63], sizeof message);
    mk_net_stats(a->net, &after);
    if (bed->kind != BED_VOUCHED)
        expect += 5 + 1 + 16; /* a TLS record's header, type and tag */
    assert_int_equal(after.bytes_out - before.bytes_out, expect);
    assert_int_equal(after.messages_out - before.messages_out, 64);
    bed_free(bed);
}

static void test_refusals_of_conversations(void **state)
{
    struct bed_peer *a, *b;
    struct mk_dial d;
    struct bed *bed = setup_pair(state, &a, &b, &d);
    struct mk_link *l = mk_net_link(a->net, &b->key.peer);
    struct bed_conv *none = bed_talk(a, l, "none", "x"), *shop = bed_talk(a, l, "shop", "x");
    struct bed_conv *echo = bed_talk(a, l, "echo", "still here");

    assert_true(bed_until(bed, conv_is_over, none, 5000));
    assert_true(bed_until(bed, conv_is_over, shop, 5000));
    assert_int_equal(none->close, MK_CLOSE_NO_PROTOCOL);
    assert_string_equal(none->detail, "no such protocol here");
    assert_int_equal(shop->close, MK_CLOSE_REFUSED);
    assert_string_equal(shop->detail, "no clause fits");
    await_bytes(bed, echo, 10);
    bed_free(bed);
}

static void test_close_comes_after_what_was_queued(void **state)
{
    struct bed_peer *a, *b;
    struct mk_dial d;
    struct bed *bed = setup_pair(state, &a, &b, &d);
    struct mk_link *l = mk_net_link(a->net, &b->key.peer);
    struct bed_conv *c = bed_talk(a, l, "sink", "");
    size_t n = fill(c);

    mk_conv_close(c->c, MK_CLOSE_EXPIRED, "the ticket ended");
    assert_true(bed_until(bed, conv_is_over, &b->convs[0], 5000));
    assert_int_equal(b->convs[0].got.n, n);
    assert_int_equal(b->convs[0].close, MK_CLOSE_EXPIRED);
    assert_string_equal(b->convs[0].detail, "the ticket ended");
    assert_false(c->over);
    bed_free(bed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_WORLDS(test_echo),
        IN_WORLDS(test_many_conversations),
        IN_WORLDS(test_large_messages),
        IN_WORLDS(test_first_message_in_pieces),
        IN_WORLDS(test_slow_reader_stops_itself_alone),
        IN_WORLDS(test_small_messages_pass_large_ones),
        IN_WORLDS(test_a_turn_is_one_record),
        IN_WORLDS(test_refusals_of_conversations),
        IN_WORLDS(test_close_comes_after_what_was_queued),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
