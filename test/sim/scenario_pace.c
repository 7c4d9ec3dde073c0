/* Four members, of which one lies and another is slow: the pace of the ordering, each member's
 * shares, and the entries that a returning member needs. */
#include "readers.h"

#include "base/planted.h"
#include "group/core/core.h"
#include "group/core/wake.h"
#include "group/requests/exec.h"
#include "group/simplex/driver_int.h"
#include "group/snapshots/snapshots.h"
#include "reader/client_int.h"
#include "state/statements.h"
#include "state/writes.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define SLOW 2u
#define LIAR 3u
#define MIB (UINT64_C(1) << 20)
#define KIND(name) (UINT64_C(1) << mk_member_message_##name)

static struct bed {
    struct cluster *c;
    struct reader *r;
    unsigned liars;    /* as bits */
    uint64_t withheld; /* kinds of message, as bits */
    unsigned unaware;  /* members that are sent no inputs, as bits */
    uint64_t number;
    struct mk_conv *chunks; /* of the liar */
} bed;

static struct mk_sx *driver(unsigned member)
{
    return cluster_group(bed.c, member)->simplex;
}

/* --- the liar --------------------------------------------------------------------------------- */

static bool is_among(unsigned members, const struct mk_peer *peer)
{
    for (unsigned i = 0; members != 0 && i < 4; i++)
        if ((members >> i & 1) != 0 && mk_peer_eq(&bed.c->peers[i], peer))
            return true;
    return false;
}

static bool is_withheld(const struct mk_member *to, const struct mk_member_message *msg)
{
    if (!is_among(bed.liars, mk_net_self(to->g->net)))
        return false;
    if (msg->tag == mk_member_message_Simplex && msg->u.simplex.p[0] == mk_sx_message_Input)
        return is_among(bed.unaware, &to->peer);
    return (bed.withheld >> msg->tag & 1) != 0;
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
bool __real_mk_member_send(struct mk_member *m, const struct mk_member_message *msg);
bool __wrap_mk_member_send(struct mk_member *m, const struct mk_member_message *msg);
void __real_mk_member_send_late(struct mk_member *m, const struct mk_member_message *msg);
void __wrap_mk_member_send_late(struct mk_member *m, const struct mk_member_message *msg);
void __wrap_mk_member_send_all(struct mk_group *g, const struct mk_member_message *msg);
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

bool __wrap_mk_member_send(struct mk_member *m, const struct mk_member_message *msg)
{
    return is_withheld(m, msg) ? m->up : __real_mk_member_send(m, msg);
}

void __wrap_mk_member_send_late(struct mk_member *m, const struct mk_member_message *msg)
{
    if (!is_withheld(m, msg))
        __real_mk_member_send_late(m, msg);
}

void __wrap_mk_member_send_all(struct mk_group *g, const struct mk_member_message *msg)
{
    for (unsigned i = 0; i < g->members.n; i++)
        if (i != g->members.self)
            (void)__wrap_mk_member_send(g->members.v[i], msg);
}

static size_t queued(void)
{
    return driver(LIAR)->peers[driver(LIAR)->g->members.self].queue.n;
}

static void relay(const struct mk_logged *e)
{
    struct mk_buf pc = {0};

    mk_encode(&pc, &mk_logged_type, e);
    (void)mk_sx_queue_own(driver(LIAR), mk_buf_bytes(&pc));
    mk_buf_done(&pc);
}

/* A read whose command names no surface is refused with a receipt. */
static void relay_read(struct mk_bytes command, size_t n, bool is_signed)
{
    const struct mk_group *g = driver(LIAR)->g;
    struct mk_write_command v[MK_WRITE_COMMANDS_MAX];
    struct mk_logged e = {mk_logged_Write, .u.write = {{v, n}, true, g->key->peer}};

    for (size_t i = 0; i < n; i++)
        v[i] = (struct mk_write_command){++bed.number, 1, 0, command};
    if (is_signed)
        mk_write_sign(&e.u.write, g->key, &g->deployment);
    relay(&e);
}

static struct mk_bytes surface(void)
{
    return MK_ID_BYTES(&mk_state_surfaces(driver(LIAR)->g->st)->v[0].id);
}

static const uint8_t bulk[200 << 10];

static void does_nothing(void) {}

static void reads(void)
{
    if (queued() < 2)
        relay_read(surface(), 1, true);
}

static void reads_in_batches(void)
{
    for (size_t n = queued(); n < 16; n++)
        relay_read(surface(), MK_WRITE_COMMANDS_MAX, true);
}

static void relays_forgeries(void)
{
    if (queued() < 2)
        relay_read(MK_BYTES(bulk, sizeof bulk), 1, false);
}

static void relays_refused_commands(void)
{
    if (queued() < 2)
        relay_read(MK_BYTES(bulk, sizeof bulk), 1, true);
}

static void relays_crumbs(void)
{
    for (size_t n = queued(); n < 64; n++)
        relay(&(struct mk_logged){mk_logged_Check, .u.check = {++bed.number << 32}});
}

static void asks_for_snapshots(void)
{
    const struct mk_group *g = driver(LIAR)->g;

    if (world_time(bed.c->w) % 200 == 0 && !mk_state_claim(g->st, &g->key->peer, mk_claim_Check)) {
        const struct mk_logged e = mk_check_request(g->st, g->key, 0);

        relay(&e);
    }
    if (world_time(bed.c->w) % 40 == 0)
        relay(&(struct mk_logged){mk_logged_Check, .u.check = {++bed.number << 32}});
}

static void floods_its_links(void)
{
    const struct mk_group *g = driver(LIAR)->g;
    const struct mk_member_message msg = {mk_member_message_Raft,
                                          .u.raft = MK_BYTES(bulk, sizeof bulk)};

    for (unsigned i = 0; i < g->members.n; i++)
        if (i != g->members.self && mk_sx_has_room(g->members.v[i]))
            (void)mk_member_send(g->members.v[i], &msg);
}

static void discard_chunk(struct mk_conv *c, struct mk_bytes chunk)
{
    mk_conv_consumed(c, chunk.n);
}

static void ask_for_chunk(const struct mk_member *m, const struct mk_snap_want *want)
{
    static const struct mk_conv_cbs cbs = {.message = discard_chunk};

    if (bed.chunks == NULL)
        assert_int_equal(mk_conv_open(m->conv->link, &bed.chunks, "snapshot",
                                      MK_ID_BYTES(&bed.c->deployment), &cbs, NULL),
                         0);
    (void)mk_conv_send_datum(bed.chunks, &mk_snap_want_type, want); /* it asks again anyway */
}

static void fetches_for_ever(void)
{
    const struct mk_sx *x = driver(LIAR);
    struct mk_member *m = mk_members_find(x->g, &bed.c->peers[0]);
    struct mk_sx_message fetch = {mk_sx_message_Core, .u.core = {x->current->id}};
    const struct mk_snap_want want = {driver(0)->log.snapshot, 0};

    fetch.u.core.body.tag = mk_simplex_body_Fetch;
    fetch.u.core.body.u.fetch.block = x->current->tip;
    if (world_time(bed.c->w) % 10 == 0 && want.index == 0)
        (void)mk_sx_send(m, &fetch);
    else if (world_time(bed.c->w) % 10 == 0)
        ask_for_chunk(m, &want);
}

/* --- the committee ---------------------------------------------------------------------------- */

static struct world_link path(uint32_t mbit)
{
    return (struct world_link){2000, 2040, 0, mbit * UINT64_C(125000)};
}

static void begin(uint32_t slow_sync_us, uint32_t slow_mbit)
{
    struct call x;

    bed = (struct bed){cluster_new(&(struct cluster_options){
        .seed = 1, .n = 4, .trust = MK_TRUST_MAJORITY, .snapshot_entries = 65536})};
    world_link(bed.c->w, WORLD_ALL, WORLD_ALL, path(0));
    for (unsigned i = 0; i < 4; i++) {
        world_disk_speed(bed.c->w, i, 270, 300);
        world_link(bed.c->w, i, SLOW, path(slow_mbit));
    }
    world_disk_speed(bed.c->w, SLOW, slow_sync_us * 9 / 10, slow_sync_us);
    assert_true(cluster_until_ready(bed.c, 60000));
    world_run(bed.c->w, 10000);
    world_on_step(bed.c->w, NULL, NULL); /* it would have every certificate assembled */
    bed.r = reader_new(bed.c, READER_NODE);
    world_run(bed.c->w, 1000);
    assert_true(mk_chooser_prefer(&bed.r->client->chooser, &bed.c->peers[0]));
    assert_int_equal(reader_execute(bed.r, &x, "set k 0", MK_WANT_CERTIFIED), 0);
    bed.liars = 1u << LIAR;
}

static void end(void)
{
    bed.liars = 0;
    reader_free(bed.r);
    cluster_free(bed.c);
    (void)mk_plant(MK_PLANTED_NONE);
}

static void step(void (*lie)(void))
{
    struct mk_sx *x = driver(LIAR);

    memset(x->shares, 0, sizeof x->shares); /* it keeps to no limit of its own */
    x->pace.voted_ns = 0;
    if (bed.withheld != 0) /* or clients would get its own certificates */
        mk_exec_dismiss(x->g, "");
    lie();
    world_run(bed.c->w, 1);
}

static void lie_for(void (*lie)(void), uint64_t ms)
{
    for (const uint64_t until = world_time(bed.c->w) + ms; world_time(bed.c->w) < until;)
        step(lie);
}

/* Returns the longest that one certified write took, in ms. */
static uint64_t write_for(void (*lie)(void), uint64_t ms)
{
    const uint64_t until = world_time(bed.c->w) + ms;
    uint64_t longest = 0;

    while (world_time(bed.c->w) < until) {
        const uint64_t began = world_time(bed.c->w);
        char command[32];
        struct call x;

        (void)snprintf(command, sizeof command, "set k %llu", (unsigned long long)began);
        reader_start(bed.r, &x, command, MK_WANT_CERTIFIED, 10000);
        while (x.n == 0)
            step(lie);
        if (x.status != 0)
            return UINT64_MAX;
        longest = mk_max(longest, world_time(bed.c->w) - began);
    }
    return longest;
}

/* The members that `judge` names for a flood, as bits. */
static unsigned named_by(unsigned judge)
{
    const struct mk_sx *x = driver(judge);
    char why[MK_REASON_MAX];
    unsigned named = 0;

    for (unsigned i = 0; i < 4; i++)
        named |= (unsigned)mk_sx_floods(x, mk_members_find(x->g, &bed.c->peers[i])->i, why) << i;
    return named;
}

static uint64_t logged_in(void (*lie)(void), uint64_t ms)
{
    const uint64_t before = driver(0)->g->seals.bytes;

    lie_for(lie, ms);
    return driver(0)->g->seals.bytes - before;
}

/* --- pace ------------------------------------------------------------------------------------- */

static void a_slow_signer_sets_the_pace(void **state)
{
    static const uint64_t mixes[] = {KIND(Signatures), KIND(Result), KIND(Seals) | KIND(Sealed),
                                     KIND(Signatures) | KIND(Result) | KIND(Seals) | KIND(Sealed)};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(mixes); i++) {
        begin(200000, 0);
        bed.withheld = mixes[i];
        assert_in_range(write_for(reads, 6000), 1, 2000);
        end();
    }
}

static void without_the_pace_no_write_ends(void **state)
{
    (void)state;
    begin(200000, 0);
    assert_true(mk_plant(MK_PLANTED_UNPACED_ORDER));
    bed.withheld = KIND(Signatures);
    lie_for(reads, 500);
    assert_true(write_for(reads, 1) == UINT64_MAX);
    end();
}

/* More receipts follow the honest one than a proof has links. */
static void batches_do_not_displace_a_receipt(void **state)
{
    (void)state;
    begin(200000, 0);
    bed.withheld = KIND(Signatures);
    assert_in_range(write_for(reads_in_batches, 5000), 1, 2000);
    end();
}

/* Up to 4 MiB are under way, and each input crosses that line twice. */
static void a_signer_on_a_thin_line_sets_the_pace(void **state)
{
    (void)state;
    begin(300, 10);
    bed.withheld = KIND(Signatures);
    assert_in_range(write_for(relays_refused_commands, 20000), 1, 8000);
    end();
}

/* The signatures that they kept back never come, so only a later head can end the wait. */
static void commands_wait_while_nothing_is_signed(void **state)
{
    (void)state;
    begin(300, 0);
    bed.liars |= 1u << SLOW;
    bed.withheld = KIND(Signatures);
    lie_for(reads, 8000);
    assert_true(driver(0)->pace.is_full);
    assert_in_range(logged_in(reads, 20000), 1, 8 << 10);
    bed.withheld = 0;
    assert_in_range(write_for(does_nothing, 1), 1, 6000);
    assert_in_range(write_for(does_nothing, 1000), 1, 400);
    end();
}

static void a_slow_member_that_is_not_needed_slows_nobody(void **state)
{
    (void)state;
    begin(200000, 0);
    for (unsigned i = 0; i < 3000; i++) {
        step(reads);
        assert_int_equal(driver(0)->pace.gap_ns + driver(1)->pace.gap_ns, 0);
        assert_false(driver(SLOW)->pace.is_full);
    }
    end();
}

/* --- shares ----------------------------------------------------------------------------------- */

static void waste_is_slowed_and_named(void **state)
{
    void (*const floods[])(void) = {relays_forgeries, relays_refused_commands, relays_crumbs};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(floods); i++) {
        begin(300, 0);
        lie_for(floods[i], 10000);
        for (unsigned k = 0; k < LIAR; k++)
            assert_int_equal(named_by(k), 1u << LIAR);
        assert_in_range(logged_in(floods[i], 10000), 1, 10 * MIB);
        assert_in_range(write_for(floods[i], 2000), 1, 700);
        lie_for(does_nothing, 100000);
        assert_int_equal(named_by(0), 0);
        end();
    }
}

static void reconnecting_clears_no_account(void **state)
{
    struct mk_group *g;

    (void)state;
    begin(300, 0);
    lie_for(relays_forgeries, 3000);
    g = driver(LIAR)->g;
    mk_member_drop(mk_members_find(g, &bed.c->peers[0]), MK_CLOSE_NONE, "");
    lie_for(does_nothing, 1000);
    assert_true(mk_members_find(g, &bed.c->peers[0])->up);
    assert_int_equal(named_by(0), 1u << LIAR);
    end();
}

static void waste_sent_to_one_leader_frames_nobody(void **state)
{
    (void)state;
    begin(300, 0);
    bed.unaware = 1u << 1 | 1u << SLOW;
    for (unsigned i = 0; i < 20; i++) {
        lie_for(relays_forgeries, 3000);
        for (unsigned k = 0; k < LIAR; k++)
            assert_int_equal(named_by(k) & ~(1u << LIAR), 0);
    }
    assert_int_equal(named_by(0), 1u << LIAR);
    end();
}

static void a_leader_of_waste_loses_its_turns(void **state)
{
    (void)state;
    begin(300, 0);
    bed.unaware = 0xf;
    assert_in_range(write_for(relays_forgeries, 10000), 1, 700);
    for (unsigned k = 0; k < LIAR; k++)
        assert_int_equal(named_by(k), 1u << LIAR);
    assert_in_range(logged_in(relays_forgeries, 10000), 0, 10 * MIB);
    end();
}

static void a_flooded_link_is_read_slowly(void **state)
{
    const struct mk_sx_account *link;
    uint64_t before;

    (void)state;
    begin(300, 0);
    lie_for(floods_its_links, 2000);
    assert_int_equal(named_by(0), 1u << LIAR);
    link = &driver(0)->shares[mk_members_find(driver(0)->g, &bed.c->peers[LIAR])->i].link;
    before = link->bytes;
    lie_for(floods_its_links, 60000);
    assert_in_range(link->bytes - before, 1, 20 * MIB);
    assert_in_range(write_for(floods_its_links, 2000), 1, 1000);
    lie_for(does_nothing, 120000);
    assert_int_equal(named_by(0), 0);
    end();
}

static void endless_fetches_are_served_slowly(void **state)
{
    (void)state;
    for (unsigned has_snapshot = 0; has_snapshot < 2; has_snapshot++) {
        const struct mk_sx_account *fetched;
        uint64_t before;
        struct call x;

        begin(300, 0);
        relay_read(MK_BYTES(bulk, sizeof bulk), 1, true);
        assert_int_equal(reader_execute(bed.r, &x, "bulk 1", MK_WANT_CERTIFIED), 0);
        if (has_snapshot)
            mk_group_snapshot(driver(0)->g);
        world_run(bed.c->w, 5000);
        assert_int_equal(driver(0)->log.snapshot != 0, has_snapshot);
        lie_for(fetches_for_ever, 8000);
        assert_int_equal(named_by(0), 1u << LIAR);
        fetched = &driver(0)->shares[mk_members_find(driver(0)->g, &bed.c->peers[LIAR])->i].fetched;
        before = fetched->bytes;
        lie_for(fetches_for_ever, 5000);
        assert_in_range(fetched->bytes - before, 1, 6 * MIB);
        end();
    }
}

/* Reads change nothing, and yet are no waste. */
static void honest_load_exceeds_no_share(void **state)
{
    static char command[200 << 10] = "set k ";
    struct call x;

    (void)state;
    begin(300, 0);
    for (unsigned i = 0; i < 200; i++) {
        memset(command + strlen("set k "), i % 2 ? 'b' : 'a', sizeof command - sizeof "set k ");
        assert_int_equal(reader_execute(bed.r, &x, command, MK_WANT_CERTIFIED), 0);
    }
    assert_true(driver(0)->g->seals.bytes > 32 * MIB);
    lie_for(reads_in_batches, 500);
    for (unsigned k = 0; k < LIAR; k++)
        assert_int_equal(named_by(k), 0);
    end();
}

/* --- a returning member ----------------------------------------------------------------------- */

/* Returns whether it has caught up in that time. */
static bool returns_within(uint64_t ms)
{
    const uint64_t until = world_time(bed.c->w) + ms;
    struct call x;
    char command[32];

    world_kill(bed.c->w, SLOW);
    for (unsigned i = 0; i < 8; i++) {
        (void)snprintf(command, sizeof command, "bulk %u", i);
        assert_int_equal(reader_execute(bed.r, &x, command, MK_WANT_CERTIFIED), 0);
    }
    for (unsigned i = 0; i < 4; i++)
        if (i != SLOW)
            mk_snap_vacate(driver(i)->g);
    mk_group_snapshot(driver(0)->g);
    world_run(bed.c->w, 8000);
    for (unsigned i = 0; i < 4; i++)
        if (i != SLOW)
            driver(i)->g->options.trailing = 16;
    world_restart(bed.c->w, SLOW);
    while (world_time(bed.c->w) < until) {
        const uint64_t had = mk_state_index(driver(0)->g->st);

        lie_for(asks_for_snapshots, 1000);
        if (mk_state_index(driver(SLOW)->g->st) >= had)
            return true;
    }
    return false;
}

static void snapshots_do_not_outrun_a_returning_member(void **state)
{
    (void)state;
    begin(300, 2);
    assert_true(returns_within(60000));
    end();
    begin(300, 2);
    assert_true(mk_plant(MK_PLANTED_CUT_UNDER_FETCH));
    assert_false(returns_within(60000));
    end();
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_slow_signer_sets_the_pace),
        cmocka_unit_test(without_the_pace_no_write_ends),
        cmocka_unit_test(batches_do_not_displace_a_receipt),
        cmocka_unit_test(a_signer_on_a_thin_line_sets_the_pace),
        cmocka_unit_test(commands_wait_while_nothing_is_signed),
        cmocka_unit_test(a_slow_member_that_is_not_needed_slows_nobody),
        cmocka_unit_test(waste_is_slowed_and_named),
        cmocka_unit_test(reconnecting_clears_no_account),
        cmocka_unit_test(waste_sent_to_one_leader_frames_nobody),
        cmocka_unit_test(a_leader_of_waste_loses_its_turns),
        cmocka_unit_test(a_flooded_link_is_read_slowly),
        cmocka_unit_test(endless_fetches_are_served_slowly),
        cmocka_unit_test(honest_load_exceeds_no_share),
        cmocka_unit_test(snapshots_do_not_outrun_a_returning_member),
    };

    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    world_use_simplex(true);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
