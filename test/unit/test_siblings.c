/* Several processes with one key at one node. Each case runs with the node as the lesser peer,
 * which judges links, and as the greater. */
#include "net_bed.h"

#include "net/siblings.h"

#define PROCESSES (MK_NET_PEER_LINKS_MAX + 1)

struct process {
    struct mk_net *net;
    struct mk_net_watch watch;
    struct mk_dial dial;
    unsigned n_up, n_down;
    char detail[MK_REASON_MAX];
};

static struct {
    struct bed *bed;
    struct bed_peer *node;
    struct mk_key key;
    uint8_t key_byte;
    struct process v[PROCESSES];
    struct mk_dial dials[2]; /* of the bed's peers */
} t;

static void process_up(struct mk_net_watch *w, struct mk_link *l)
{
    (void)l;
    mk_container_of(w, struct process, watch)->n_up++;
}

static void process_down(struct mk_net_watch *w, const struct mk_peer *peer, unsigned close,
                         const char *detail)
{
    struct process *p = mk_container_of(w, struct process, watch);

    (void)peer;
    (void)close;
    p->n_down++;
    (void)snprintf(p->detail, sizeof p->detail, "%s", detail);
}

/* It does not listen, and dials the node. */
static struct process *start(unsigned i)
{
    const struct mk_net_options o = {.key = &t.key, .network = MK_UNIVERSE, .vouched = true};
    struct mk_env *e = bed_stranger_env(t.bed, BED_PEERS + i);
    struct process *p = &t.v[i];

    mk_env_vouch(e, &t.key.peer);
    assert_int_equal(mk_net_open(e, &p->net, &o), 0);
    p->watch = (struct mk_net_watch){.up = process_up, .down = process_down};
    mk_net_watch(p->net, &p->watch);
    mk_net_dial(p->net, &p->dial, &t.node->key.peer, t.node->address);
    bed_run(t.bed, 100);
    return p;
}

static bool is_linked(void *process)
{
    return mk_net_link(((struct process *)process)->net, &t.node->key.peer) != NULL;
}

static unsigned links(void)
{
    unsigned n = 0;

    for (struct mk_link *l = NULL; (l = mk_net_next_link_to(t.node->net, &t.key.peer, l)) != NULL;)
        n++;
    return n;
}

static uint64_t dials(const struct process *p)
{
    struct mk_net_stats stats;

    mk_net_stats(p->net, &stats);
    return stats.dials;
}

static int begin(void **state)
{
    uint8_t seed[32];

    memset(&t, 0, sizeof t);
    t.key_byte = *(uint8_t *)*state;
    t.bed = bed_new(BED_VOUCHED);
    t.node = bed_open_as(t.bed, 0, 3 - t.key_byte, MK_UNIVERSE);
    memset(seed, t.key_byte, sizeof seed);
    mk_key_from_seed(&t.key, seed);
    return 0;
}

static int end(void **state)
{
    (void)state;
    for (unsigned i = 0; i < PROCESSES; i++)
        mk_net_close(t.v[i].net);
    bed_free(t.bed);
    return 0;
}

/* --- side by side ----------------------------------------------------------------------------- */

static void test_each_process_keeps_its_link(void **state)
{
    struct bed_peer *listener = bed_open_as(t.bed, 1, t.key_byte, MK_UNIVERSE);

    (void)state;
    mk_net_dial(listener->net, &t.dials[0], &t.node->key.peer, t.node->address);
    for (unsigned i = 0; i < 3; i++)
        start(i);
    bed_run(t.bed, 600000);
    assert_int_equal(links(), 4);
    assert_int_equal(t.node->n_up, 4);
    assert_int_equal(t.node->n_down, 0);
}

static void test_one_too_many_waits_for_a_place(void **state)
{
    struct process *last = NULL;

    (void)state;
    for (unsigned i = 0; i < PROCESSES; i++)
        last = start(i);
    mk_net_yield_up_to(last->net, 30000);
    bed_run(t.bed, 600000);
    assert_int_equal(t.node->n_up, MK_NET_PEER_LINKS_MAX);
    assert_int_equal(t.node->n_down, 0);
    assert_in_range(dials(last), 20, 35);
    assert_int_equal(last->dial.last_close, MK_CLOSE_KEY_IN_USE);
    assert_non_null(strstr(last->dial.last_detail, "16 tabs or programs"));
    mk_net_close(t.v[0].net);
    t.v[0].net = NULL;
    bed_run(t.bed, 31000);
    assert_true(is_linked(last));
}

static void test_a_silent_link_gives_way(void **state)
{
    (void)state;
    for (unsigned i = 0; i < MK_NET_PEER_LINKS_MAX; i++)
        start(i);
    world_pause(t.bed->w, BED_PEERS + 5);
    start(MK_NET_PEER_LINKS_MAX);
    bed_run(t.bed, 10000);
    assert_true(is_linked(&t.v[MK_NET_PEER_LINKS_MAX]));
    assert_int_equal(t.node->n_down, 1);
    assert_int_equal(t.node->down_close, MK_CLOSE_LOST);
    world_resume(t.bed->w, BED_PEERS + 5);
}

static void ignore(struct mk_conv *c, struct mk_bytes m)
{
    mk_conv_consumed(c, m.n);
}

static const struct mk_conv_cbs quiet_cbs = {.message = ignore};

static unsigned count(struct mk_service *s, struct mk_conv *c, struct mk_bytes first,
                      char detail[MK_REASON_MAX])
{
    (void)s;
    (void)first;
    detail[0] = '\0';
    c->cbs = &quiet_cbs;
    t.bed->n_messages++;
    return 0;
}

static void test_conversations_are_counted_over_all_links(void **state)
{
    static struct mk_service service;
    struct mk_conv *c;

    (void)state;
    service = (struct mk_service){.proto = "count", .accept = count};
    assert_int_equal(mk_net_serve(t.node->net, &service), 0);
    for (unsigned i = 0; i < 2; i++) {
        struct mk_link *l = mk_net_link(start(i)->net, &t.node->key.peer);

        for (unsigned k = 0; k < MK_NET_CONVS_MAX * 3 / 4; k++)
            assert_int_equal(mk_conv_open(l, &c, "count", MK_BYTES("x", 1), &quiet_cbs, NULL), 0);
    }
    bed_run(t.bed, 2000);
    assert_int_equal(t.bed->n_messages, MK_NET_CONVS_MAX);
}

/* --- which process is asked ------------------------------------------------------------------- */

static bool echoes(void)
{
    struct bed_conv *c = bed_talk(t.node, mk_net_link(t.node->net, &t.key.peer), "echo", "x");

    bed_run(t.bed, 1000);
    return c->got.n == 1;
}

static void test_the_process_that_listens_is_dialed_and_asked(void **state)
{
    const struct bed_peer *listener = bed_open_as(t.bed, 1, t.key_byte, MK_UNIVERSE);
    const struct process *script = start(0);

    (void)state;
    mk_net_dial(t.node->net, &t.dials[0], &t.key.peer, listener->address);
    bed_run(t.bed, 1000);
    assert_true(echoes());
    assert_int_equal(script->n_down, 0);
}

static void test_a_retry_reaches_the_listener_that_serves(void **state)
{
    struct bed_peer *idle = bed_open_as(t.bed, 1, t.key_byte, MK_UNIVERSE);
    struct bed_peer *server = bed_open_as(t.bed, 2, t.key_byte, MK_UNIVERSE);

    (void)state;
    mk_net_unserve(&idle->echo);
    mk_net_dial(idle->net, &t.dials[0], &t.node->key.peer, t.node->address);
    bed_run(t.bed, 100);
    mk_net_dial(server->net, &t.dials[1], &t.node->key.peer, t.node->address);
    bed_run(t.bed, 100);
    assert_false(echoes());
    assert_true(echoes());
}

/* --- one link only ---------------------------------------------------------------------------- */

static void monitor(struct mk_net_watch *w, struct mk_link *l)
{
    (void)w;
    mk_link_monitor(l);
}

static void test_a_member_has_one_link_and_its_copy_is_refused(void **state)
{
    static struct mk_net_watch watch;
    struct process *original = start(0), *copy = start(1);

    (void)state;
    mk_link_monitor(mk_net_link(t.node->net, &t.key.peer));
    assert_int_equal(links(), 1);
    watch = (struct mk_net_watch){.up = monitor};
    mk_net_watch(t.node->net, &watch);
    bed_run(t.bed, 60000);
    assert_int_equal(links(), 1);
    assert_true(is_linked(original));
    assert_int_equal(copy->dial.last_close, MK_CLOSE_KEY_IN_USE);
}

static void test_a_refused_copy_backs_off_until_it_is_needed(void **state)
{
    static struct mk_net_watch watch = {.up = monitor};
    struct process *copy;
    struct mk_net_stats before, after;

    (void)state;
    mk_net_watch(t.node->net, &watch);
    (void)start(0);
    copy = start(1);
    mk_net_yield_up_to(copy->net, 30000);
    bed_run(t.bed, 600000);
    mk_net_stats(copy->net, &before);
    assert_in_range(before.dials, 20, 45);
    mk_net_stop_yielding(copy->net);
    bed_run(t.bed, 5000);
    mk_net_stats(copy->net, &after);
    assert_true(after.dials > before.dials);
}

static uint8_t key_bytes[] = {1, 2};
#define BOTH_WAYS(f)                                   \
    {#f " with key 1", f, begin, end, &key_bytes[0]},  \
    {                                                  \
        #f " with key 2", f, begin, end, &key_bytes[1] \
    }

int main(void)
{
    const struct CMUnitTest tests[] = {
        BOTH_WAYS(test_each_process_keeps_its_link),
        BOTH_WAYS(test_one_too_many_waits_for_a_place),
        BOTH_WAYS(test_a_silent_link_gives_way),
        BOTH_WAYS(test_conversations_are_counted_over_all_links),
        BOTH_WAYS(test_the_process_that_listens_is_dialed_and_asked),
        BOTH_WAYS(test_a_retry_reaches_the_listener_that_serves),
        BOTH_WAYS(test_a_member_has_one_link_and_its_copy_is_refused),
        BOTH_WAYS(test_a_refused_copy_backs_off_until_it_is_needed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
