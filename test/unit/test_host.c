/* A node and a reader on one real loop, for the calls that block: pages of evidence, large
 * evidence, excerpts, a proposal, and a driver's notes on a real disk. */
#include "citer.h"
#include "probe.h"

#include "collections/certificate.h"
#include "net/net_int.h"
#include "node/node.h"
#include "state/state.h"

#include <mosaik/excerpt.h>

#include <ftw.h>
#include <stdlib.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define PATIENCE_MS 60000u

static const struct mk_evidence_surface items = {&probe_stream, NULL};

static struct site {
    char dir[32], address[100];
    struct mk_env *loop;
    struct mk_key key;
    struct mk_node *node;
    struct probe probe;
    struct mk_network *reader;
    struct mk_bond *bond;
    struct mk_arena arena;
} site;

static void site_start(void)
{
    struct mk_node_options o = {.key = &site.key, .listen = "127.0.0.1:0"};
    struct mk_reference r;
    struct mk_str address;
    char hex[MK_ID_HEX];

    assert_int_equal(mk_loop_open(&site.loop, site.dir, NULL), 0);
    assert_int_equal(mk_node_open(site.loop, &site.node, &o, NULL), 0);
    assert_int_equal(probe_add(&site.probe, site.node, "one", &site.key.peer), 0);
    assert_true(mk_loop_run_until(site.loop, probe_founded, &site.probe, PATIENCE_MS));
    snprintf(site.address, sizeof site.address, "%s@127.0.0.1:%u", mk_peer_hex(&site.key.peer, hex),
             mk_node_port(site.node));
    address = mk_str_of(site.address);
    r = probe_reference(&site.probe, &address);
    assert_int_equal(
        mk_network_open(site.loop, &site.reader, &(struct mk_network_options){0}, NULL), 0);
    assert_int_equal(mk_bond_open(site.reader, &site.bond, &r, NULL), 0);
}

static void site_stop(void)
{
    mk_network_close(site.reader);
    mk_node_close(site.node);
    mk_loop_free(site.loop);
}

static void site_open(void)
{
    site = (struct site){.dir = "test_host.XXXXXX"};
    assert_non_null(mkdtemp(site.dir));
    mk_key_from_seed(&site.key, (uint8_t[32]){1});
    site_start();
}

static int site_remove(const char *path, const struct stat *st, int kind, struct FTW *at)
{
    (void)st, (void)kind, (void)at;
    return remove(path);
}

static void site_close(void)
{
    site_stop();
    mk_arena_done(&site.arena);
    assert_int_equal(nftw(site.dir, site_remove, 8, FTW_DEPTH | FTW_PHYS), 0);
}

static int site_answer(void)
{
    assert_true(mk_loop_run_until(site.loop, probe_answered, &site.probe, PATIENCE_MS));
    return site.probe.status;
}

static void site_append(struct mk_bytes item, size_t n)
{
    probe_append(&site.probe, item, n);
    assert_int_equal(site_answer(), 0);
}

static int site_page(struct mk_exhibit *ret, uint64_t first, uint64_t last)
{
    return mk_evidence_page_wait(site.bond, &items, first, last, PATIENCE_MS, ret, &site.arena);
}

/** What a machine with that payload_max says to a command that cites e; "": it is taken. */
static const char *site_cite(const struct mk_exhibit *e, size_t payload_max)
{
    const struct mk_roster *roster = &site.probe.roster;
    struct mk_evidence_anchor anchor = {
        .stable_id = roster->deployment, .first = roster, .surfaces = &items, .n_surfaces = 1};
    struct mk_state *s = mk_state_new(&(struct mk_state_options){
        .roster = roster, .machine = citer_new_large(&anchor, payload_max)});
    struct mk_logged logged = {.tag = mk_logged_Execute, .u.execute = {.session = 1, .number = 1}};
    struct mk_buf command = {0}, entry = {0};
    struct mk_applied applied;
    struct mk_outcome outcome;

    citer_put(&command, e, 1);
    logged.u.execute.command = mk_buf_bytes(&command);
    mk_buf_put_u8(&entry, 0);
    mk_encode(&entry, &mk_logged_type, &logged);
    mk_state_apply(s, 1, mk_buf_bytes(&entry), &applied);
    assert_int_equal(mk_decode(&outcome, &mk_outcome_type, applied.outcome, &site.arena, NULL), 0);
    outcome.rule = mk_arena_str(&site.arena, outcome.rule);
    mk_state_free(s);
    mk_buf_done(&command);
    mk_buf_done(&entry);
    return outcome.rule.p;
}

static void test_one_exhibit_proves_a_page(void **state)
{
    struct mk_id b = mk_hash(MK_BYTES("\1b", 2));
    struct mk_exhibit e;

    (void)state;
    site_open();
    site_append(MK_BYTES("a", 1), 3);
    assert_int_equal(site_page(&e, 1, 3), 0);
    assert_string_equal(site_cite(&e, 0), "");
    probe_append(&site.probe, MK_BYTES("b", 1), 3); /* the page's end is still to come */
    assert_int_equal(site_page(&e, 3, 5), 0);
    assert_int_equal(site_answer(), 0);
    assert_true(mk_bytes_eq(e.payload, MK_BYTES("\1a", 2)));
    assert_int_equal(e.between.n, 3);
    assert_true(mk_id_eq(&e.between.v[0].payload, &b));
    assert_string_equal(site_cite(&e, 0), "");
    assert_int_equal(mk_evidence_page_wait(site.bond, &items, 6, 7, 20, &e, &site.arena),
                     MK_ETIMEDOUT);
    assert_int_equal(site_page(&e, 0, 1), MK_EINVALID);
    assert_int_equal(site_page(&e, 2, 1), MK_EINVALID);

    for (unsigned i = 0; i < 9; i++)
        site_append(MK_BYTES("c", 1), 128);
    assert_int_equal(site_page(&e, 134, 134 + MK_EVIDENCE_LINKS_MAX), 0);
    assert_string_equal(site_cite(&e, 0), "");
    assert_int_equal(site_page(&e, 133, 134), MK_ELIMIT);
    assert_int_equal(site_page(&e, 1, 2), MK_ENOTFOUND);
    site_close();
}

static struct {
    struct mk_excerpt_fetch request;
    struct mk_excerpt excerpt;
    int status;
} fetch;

static void fetch_cb(struct mk_excerpt_fetch *f, int status, const struct mk_excerpt *e,
                     const struct mk_fault *fault)
{
    struct mk_buf b = {0};

    (void)f, (void)fault;
    fetch.status = status;
    if (status != 0)
        return;
    mk_encode(&b, &mk_excerpt_type, e);
    assert_int_equal(mk_decode(&fetch.excerpt, &mk_excerpt_type,
                               mk_arena_bytes(&site.arena, mk_buf_bytes(&b)), &site.arena, NULL),
                     0);
    mk_buf_done(&b);
}

static bool fetch_ended(void *arg)
{
    (void)arg;
    return fetch.request.impl == NULL;
}

static int site_excerpt(const struct mk_id *deployment, uint64_t first, uint32_t timeout_ms)
{
    fetch.request.cb = fetch_cb;
    assert_int_equal(
        mk_excerpt_fetch(site.bond, &fetch.request, &probe_stream, deployment, first, timeout_ms),
        0);
    assert_true(mk_loop_run_until(site.loop, fetch_ended, NULL, 2 * PATIENCE_MS));
    return fetch.status;
}

static int site_judge(const struct mk_excerpt *e)
{
    struct mk_str address = mk_str_of(site.address);
    struct mk_reference anchor = probe_reference(&site.probe, &address);

    return mk_excerpt_check(e, &probe_stream, &anchor, NULL);
}

static void test_an_excerpt_reaches_the_oldest_retained_item(void **state)
{
    static const uint8_t large[100000];
    const struct mk_id any = {{0}}, other = {{1}};
    const struct mk_excerpt *e = &fetch.excerpt;

    (void)state;
    site_open();
    site_append(MK_BYTES("a", 1), 3);
    assert_int_equal(site_excerpt(&any, 4, 20), MK_ETIMEDOUT);
    probe_append(&site.probe, MK_BYTES("b", 1), 2);
    assert_int_equal(site_excerpt(&any, 4, PATIENCE_MS), 0);
    assert_int_equal(site_answer(), 0);
    assert_true(e->first == 4 && e->items.n == 2 && site_judge(e) == 0);
    assert_true(mk_bytes_eq(e->items.v[0], MK_BYTES("\1b", 2)));
    assert_int_equal(site_excerpt(&other, 100, PATIENCE_MS), 0);
    assert_true(e->first == 1 && e->items.n == 5 && site_judge(e) == 0);

    for (unsigned i = 0; i < 9; i++)
        site_append(MK_BYTES("c", 1), 128);
    assert_int_equal(site_excerpt(&any, 1157, PATIENCE_MS), 0); /* it is certified */
    assert_int_equal(site_excerpt(&any, 1, PATIENCE_MS), 0);
    assert_true(e->first == 58 && e->items.n == 1100 && site_judge(e) == 0);

    for (unsigned i = 0; i < 12; i++)
        site_append(MK_BYTES(large, sizeof large), 1);
    assert_int_equal(site_excerpt(&any, 1169, PATIENCE_MS), 0);
    assert_int_equal(site_excerpt(&any, 1158, PATIENCE_MS), 0);
    assert_true(e->first == 1158 && e->items.n == 10 && site_judge(e) == 0);
    site_close();
}

static void test_only_what_was_certified_passes_as_an_excerpt(void **state)
{
    struct mk_excerpt e;
    struct mk_buf b = {0};

    (void)state;
    site_open();
    site_append(MK_BYTES("a", 1), 1);
    site_append(MK_BYTES("b", 1), 1);
    site_append(MK_BYTES("c", 1), 1);
    assert_int_equal(site_excerpt(&MK_ZERO_ID, 3, PATIENCE_MS), 0);
    assert_int_equal(site_excerpt(&MK_ZERO_ID, 2, PATIENCE_MS), 0);
    for (uint64_t first = 0; first < 5; first++) { /* one item alone, at its index only */
        e = fetch.excerpt;
        e.first = first;
        e.items = (struct mk_excerpt_items){e.items.v + 1, 1};
        assert_int_equal(site_judge(&e), first == 3 ? 0 : MK_ESIGNATURE);
    }
    mk_encode(&b, &mk_excerpt_type, &fetch.excerpt);
    for (size_t i = 0; i < b.n; i++) {
        b.p[i] ^= (uint8_t)(1u << i % 8);
        if (mk_decode(&e, &mk_excerpt_type, mk_buf_bytes(&b), &site.arena, NULL) == 0)
            assert_int_not_equal(site_judge(&e), 0);
        b.p[i] ^= (uint8_t)(1u << i % 8);
    }
    mk_buf_done(&b);
    site_close();
}

static void note_first(struct mk_evidence_feed *g, const struct mk_exhibit *e)
{
    *(uint64_t *)mk_evidence_feed_owner(g) = e->index;
    mk_evidence_feed_close(g);
}

static bool is_set(void *index)
{
    return *(uint64_t *)index != 0;
}

static uint64_t first_handed_over(size_t payload_max)
{
    struct mk_evidence_feed_cbs cbs = {.evidence = note_first};
    struct mk_evidence_feed *g;
    uint64_t index = 0;

    assert_int_equal(mk_evidence_feed_open(site.bond, &g, &items, 0, NULL, &cbs, &index), 0);
    mk_evidence_feed_limit(g, payload_max);
    assert_true(mk_loop_run_until(site.loop, is_set, &index, PATIENCE_MS));
    return index;
}

static void test_large_evidence_is_for_machines_that_ask_for_it(void **state)
{
    static const uint8_t large[100000];
    struct mk_exhibit e;

    (void)state;
    site_open();
    site_append(MK_BYTES(large, sizeof large), 1);
    site_append(MK_BYTES("a", 1), 1);
    assert_int_equal(site_page(&e, 1, 1), 0);
    assert_non_null(strstr(site_cite(&e, 0), "not a command with its evidence"));
    assert_non_null(strstr(site_cite(&e, e.payload.n - 1), "larger than this machine takes"));
    assert_string_equal(site_cite(&e, e.payload.n), "");
    assert_int_equal(first_handed_over(0), 2);
    assert_int_equal(first_handed_over(e.payload.n), 1);
    site_close();
}

static void test_a_note_is_there_after_a_restart(void **state)
{
    struct mk_buf b = {0};

    (void)state;
    site_open();
    assert_int_equal(mk_host_noted(site.probe.host, "vote", &b), MK_ENOTFOUND);
    for (size_t n = 3; n > 0; n--) {
        probe_note(&site.probe, "vote", MK_BYTES("yes", n));
        assert_int_equal(site_answer(), 0);
    }
    probe_note(&site.probe, "other", MK_BYTES("under way", 9));
    site_stop();
    site_start();
    assert_int_equal(mk_host_noted(site.probe.host, "vote", &b), 0);
    assert_true(mk_bytes_eq(mk_buf_bytes(&b), MK_BYTES("y", 1)));
    mk_buf_done(&b);
    site_close();
}

static void test_a_roster_is_proposed_with_keys_alone(void **state)
{
    struct mk_peer newcomer = {{9}};
    struct mk_fault fault;
    struct mk_roster next;

    (void)state;
    site_open();
    site_append(MK_BYTES("a", 1), 1);
    next = (struct mk_roster){
        site.probe.roster.deployment, 2, mk_roster_id(&site.probe.roster), {&newcomer, 1}};
    for (size_t n_keys = 0; n_keys < 2; n_keys++) {
        assert_int_equal(mk_node_propose(site.reader, mk_str_of(site.address), &next, &site.key,
                                         n_keys, PATIENCE_MS, &fault),
                         MK_EREFUSED);
        assert_non_null(strstr(fault.text, n_keys == 0 ? "signed neither" : "start it first"));
    }
    site_close();
}

static bool site_dials(const struct mk_peer *peer)
{
    return mk_dial_wanted(mk_node_network(site.node)->net, peer);
}

static void test_the_hundredth_pair_of_newcomers_is_dialed(void **state)
{
    struct mk_peer pair[2];
    struct mk_roster next;
    unsigned dialed = 0;

    (void)state;
    site_open();
    site_append(MK_BYTES("a", 1), 1);
    next = (struct mk_roster){
        site.probe.roster.deployment, 2, mk_roster_id(&site.probe.roster), {pair, 2}};
    for (uint8_t i = 0; i < 100; i++) {
        pair[0] = (struct mk_peer){{1, i}};
        pair[1] = (struct mk_peer){{2, i}};
        assert_int_equal(mk_node_propose(site.reader, mk_str_of(site.address), &next, &site.key, 1,
                                         PATIENCE_MS, NULL),
                         MK_EREFUSED);
        assert_true(site_dials(&pair[0]) && site_dials(&pair[1]));
    }
    for (uint8_t i = 0; i < 100; i++)
        dialed += site_dials(&(struct mk_peer){{1, i}});
    assert_in_range(dialed, 1, MK_HOST_WANTED_MAX / 2);
    site_close();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_one_exhibit_proves_a_page),
        cmocka_unit_test(test_an_excerpt_reaches_the_oldest_retained_item),
        cmocka_unit_test(test_only_what_was_certified_passes_as_an_excerpt),
        cmocka_unit_test(test_large_evidence_is_for_machines_that_ask_for_it),
        cmocka_unit_test(test_a_note_is_there_after_a_restart),
        cmocka_unit_test(test_a_roster_is_proposed_with_keys_alone),
        cmocka_unit_test(test_the_hundredth_pair_of_newcomers_is_dialed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
