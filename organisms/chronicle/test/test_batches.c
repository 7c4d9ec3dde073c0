/* test_batches.c - many entries under one signature: the rules on twins, and what a reader can be
 * made to believe. */
#include "twins.h"
#include "unit.h"

#include "chronicle/envelope.h"
#include "chronicle/member.h"
#include "state/state.h"

#include <mosaik/crypto.h>

#define SPAN 64u

extern const struct coa_service chronicle_service;

static const uint8_t zeros[CHRONICLE_PAYLOAD_MAX];
static struct chronicle_item items[CHRONICLE_BATCH_MAX + 1];

static int small_machine(struct mk_machine **ret, const struct coa_start *s,
                         struct mk_fault *reterr)
{
    const struct chronicle_limits limits = {1, 512u << 10, SPAN, 1u << 20};

    return chronicle_machine_new_within(ret, s, &limits, reterr);
}

static struct twins *small_twins(bool revised)
{
    static struct coa_service small;

    small = chronicle_service;
    small.machine = small_machine;
    return revised ? twins_open(&small, NULL) : twins_open_unrevised(&small, NULL);
}

static const struct chronicle_log *log_of(const struct twins *t)
{
    return &mk_container_of(mk_state_machine(t->restored), struct chronicle_machine, machine)->log;
}

/** Fills `items`: the nonces from `nonce` on, and payloads of different lengths. */
static void items_from(uint64_t nonce)
{
    for (size_t i = 0; i < MK_COUNT(items); i++)
        items[i] = (struct chronicle_item){{chronicle_kind_Other, .u.other = {MK_STR("t")}},
                                           {{1}},
                                           .payload = {zeros, i},
                                           .author_nonce = nonce + i};
}

static struct chronicle_command batch_of(const struct twins *t, size_t n, uint64_t size)
{
    return chronicle_batch_command(items, n, size, &log_of(t)->module, &t->stranger);
}

static struct chronicle_command single_of(const struct twins *t, uint64_t nonce)
{
    struct chronicle_command c = {
        .u.append = {{chronicle_kind_Other, .u.other = {MK_STR("t")}}, .author_nonce = nonce}};

    chronicle_draft_sign(&c.u.append, &log_of(t)->module, &t->stranger);
    return c;
}

/** rule NULL: it is accepted. Otherwise nothing is appended. */
static void assert_judged(struct twins *t, struct chronicle_command c, const char *rule)
{
    const uint64_t size = log_of(t)->size;

    assert_int_equal(twins_send(t, &t->members[0], &chronicle_command_type, &c) == 0, rule == NULL);
    if (rule != NULL) {
        assert_non_null(memmem(t->outcome.rule.p, t->outcome.rule.n, rule, strlen(rule)));
        assert_int_equal(log_of(t)->size, size);
    }
}

/** Checks an entry as the first release does, with no short cut for envelopes. */
static void assert_sound(const struct chronicle_log *l, uint64_t index)
{
    const struct chronicle_entry e = chronicle_log_entry(l, index);
    const struct chronicle_draft d = {e.kind, e.coalition, .payload = e.payload,
                                      .author_nonce = e.author_nonce};
    const struct mk_id previous = chronicle_log_previous(l, index);
    struct mk_buf message = {0};

    chronicle_draft_message(&message, &d, &l->module);
    assert_int_equal(mk_verify(&e.author, mk_buf_bytes(&message), &e.author_signature), 0);
    assert_int_equal(e.seq, index + 1);
    assert_true(mk_id_eq(&e.previous, &previous));
    assert_int_equal(chronicle_log_find(l, &e), index);
    mk_buf_done(&message);
}

static void test_each_item_is_a_sound_entry_that_names_its_author(void **state)
{
    static const size_t counts[] = {1, 2, 3, 5, 6, 65, CHRONICLE_BATCH_MAX};
    struct twins *t = small_twins(true);

    (void)state;
    for (size_t k = 0; k < MK_COUNT(counts); k++) {
        const uint64_t first = log_of(t)->size;
        uint64_t seq;

        items_from(first);
        assert_judged(t, batch_of(t, counts[k], 0), NULL);
        assert_int_equal(mk_decode(&seq, &mk_u64_type, t->outcome.answer, NULL, NULL), 0);
        assert_int_equal(seq, first + 1);
        assert_int_equal(log_of(t)->size, first + counts[k]);
        assert_int_equal(twins_surfaces(t)->v[0].index, log_of(t)->size);
        for (size_t i = 0; i < counts[k]; i++) {
            struct chronicle_entry e = chronicle_log_entry(log_of(t), first + i);

            assert_sound(log_of(t), first + i);
            assert_int_equal(chronicle_entry_check(&e, &log_of(t)->module, NULL), 0);
            assert_true(chronicle_entry_unbatch(&e, &log_of(t)->module));
            assert_true(mk_peer_eq(&e.author, &t->stranger.peer));
            assert_true(mk_str_is(e.kind.u.other.tag, "t") && e.payload.n == i);
            assert_int_equal(e.author_nonce, first + i);
        }
    }
    assert_true(twins_close(t));
}

static void test_a_batch_is_refused_whole(void **state)
{
    struct twins *t = small_twins(true);
    struct chronicle_command c;

    (void)state;
    assert_judged(t, single_of(t, 2), NULL);
    items_from(0);
    assert_judged(t, batch_of(t, 3, 0), "used it in entry 1");
    items_from(10);
    assert_judged(t, batch_of(t, 0, 0), "there is none");
    assert_judged(t, batch_of(t, 3, 2), "replay:");
    c = batch_of(t, 3, 0);
    c.u.append_batch.size = 1;
    assert_judged(t, c, "signature:");
    c = batch_of(t, 3, 0);
    c.u.append_batch.items.n = 2;
    assert_judged(t, c, "signature:");
    c = batch_of(t, 3, 0);
    items[2].payload.n++;
    assert_judged(t, c, "signature:");
    assert_judged(t, chronicle_batch_command(items, 3, 0, &MK_ZERO_ID, &t->stranger), "signature:");
    items[2].author_nonce = 10;
    assert_judged(t, batch_of(t, 3, 0), "the same author_nonce");
    items[1].payload.n = CHRONICLE_ITEM_MAX + 1;
    assert_judged(t, batch_of(t, 2, 0), "payload:");
    items[0].kind.u.other.tag = MK_STR("agent-heartbeat");
    assert_judged(t, batch_of(t, 1, 0), "kind:");
    items[0].kind.tag = chronicle_kind_Advisory;
    assert_judged(t, batch_of(t, 1, 0), "kind:");
    items_from(10);
    assert_judged(t, batch_of(t, 3, 1), NULL);
    assert_judged(t, batch_of(t, 3, 1), "used it in entry 2");
    assert_judged(t, single_of(t, 12), "used it in entry 4");
    assert_true(twins_close(t));
}

static void test_the_largest_batches_fit_and_share_the_cap(void **state)
{
    static char tag[MK_NAME_MAX];
    struct twins *t = small_twins(true);

    (void)state;
    memset(tag, 'x', sizeof tag);
    items_from(UINT64_MAX - CHRONICLE_BATCH_MAX);
    items[0].kind.u.other.tag = (struct mk_str){tag, sizeof tag};
    items[0].payload.n = CHRONICLE_ITEM_MAX;
    assert_int_equal(chronicle_batch_fit(items, MK_COUNT(items)), CHRONICLE_BATCH_MAX);
    assert_judged(t, batch_of(t, CHRONICLE_BATCH_MAX, 0), NULL);
    assert_sound(log_of(t), 0);
    items_from(0);
    for (size_t i = 0; i < MK_COUNT(items); i++)
        items[i].payload.n = CHRONICLE_ITEM_MAX;
    assert_int_equal(chronicle_batch_fit(items, MK_COUNT(items)), 36);
    assert_judged(t, batch_of(t, 36, 0), NULL);
    assert_judged(t, chronicle_batch_command(items + 36, 36, 0, &log_of(t)->module, &t->stranger),
                  "full:");
    assert_true(twins_close(t));
}

static void test_a_batch_counts_for_its_authors_share(void **state)
{
    struct twins *t = small_twins(true);
    struct chronicle_command c;

    (void)state;
    do {
        items_from(log_of(t)->size);
        for (size_t i = 0; i < 8; i++)
            items[i].payload.n = CHRONICLE_ITEM_MAX;
        c = batch_of(t, 8, 0);
    } while (twins_send(t, &t->members[0], &chronicle_command_type, &c) == 0);
    assert_judged(t, batch_of(t, 1, 0), "its share");
    assert_judged(t, chronicle_batch_command(items, 1, 0, &log_of(t)->module, &t->members[1]),
                  NULL);
    assert_judged(t, single_of(t, UINT64_MAX), "its share");
    assert_true(twins_close(t));
}

static void test_nobody_replays_a_batch_whose_nonces_are_forgotten(void **state)
{
    struct twins *t = small_twins(true);

    (void)state;
    while (chronicle_nonces_first(&log_of(t)->nonces) == 0) {
        items_from(log_of(t)->size);
        assert_judged(t, batch_of(t, SPAN, log_of(t)->size), NULL);
    }
    items_from(0);
    assert_judged(t, batch_of(t, SPAN, 0), "replay:");
    assert_judged(t, batch_of(t, 1, SPAN - 1), "replay:");
    assert_judged(t, batch_of(t, 1, SPAN), NULL);
    assert_true(twins_close(t));
}

static struct chronicle_draft envelope_of(struct twins *t, size_t n, size_t index)
{
    const struct chronicle_command c = batch_of(t, n, 0);
    struct chronicle_tree tree;

    chronicle_tree_build(&tree, c.u.append_batch.items);
    return chronicle_envelope_of(&c.u.append_batch, &tree, index, &log_of(t)->module,
                                 &t->example.arena);
}

static void test_revision_0_keeps_its_rules(void **state)
{
    struct twins *t = small_twins(false);

    (void)state;
    items_from(0);
    assert_judged(t, batch_of(t, 2, 0), "unknown variant");
    assert_judged(t, (struct chronicle_command){.u.append = envelope_of(t, 3, 0)}, NULL);
    assert_judged(t, single_of(t, 0), NULL);
    twins_revise(t);
    assert_judged(t, (struct chronicle_command){.u.append = envelope_of(t, 3, 1)}, "author:");
    items_from(1);
    assert_judged(t, batch_of(t, 2, 0), NULL);
    assert_true(twins_close(t));
}

/* Writers take the rule `author_nonce` to mean that their entry is there. Revision 0 lets anybody
 * take an envelope's nonce; later that needs a collision of 64 bits. */
static void test_a_strangers_envelope_does_not_pass_for_the_authors(void **state)
{
    struct twins *t = small_twins(false);
    struct chronicle_command c = {0};
    struct mk_buf message = {0};

    (void)state;
    items_from(7);
    c.u.append = envelope_of(t, 1, 0);
    c.u.append.payload.n = 0;
    chronicle_draft_message(&message, &c.u.append, &log_of(t)->module);
    c.u.append.author_signature = chronicle_envelope_signature(mk_buf_bytes(&message));
    mk_buf_done(&message);
    assert_judged(t, c, NULL);
    twins_revise(t);
    assert_judged(t, batch_of(t, 2, 0), "envelope: entry 1 ");
    assert_judged(t, single_of(t, 7), NULL);
    assert_sound(log_of(t), 1);
    assert_judged(t, batch_of(t, 2, 0), "author_nonce: this author used it in entry 2");
    assert_true(twins_close(t));
}

/* A majority can sign any envelope, but none that it has changed opens. */
static void test_no_changed_envelope_names_the_author(void **state)
{
    struct twins *t = small_twins(true);
    const struct mk_id *module = &t->example.start.deployment;
    struct chronicle_entry sound, e;
    uint8_t *payload;

    (void)state;
    items_from(0);
    assert_judged(t, batch_of(t, 7, 0), NULL);
    sound = chronicle_log_entry(log_of(t), 5);
    sound.payload.p = payload = mk_arena_copy(&t->example.arena, sound.payload.p, sound.payload.n);
    for (size_t bit = 0; bit < 8 * sound.payload.n; bit++) {
        payload[bit / 8] ^= 1u << bit % 8;
        e = sound;
        assert_false(chronicle_entry_unbatch(&e, module));
        assert_true(mk_peer_eq(&e.author, &chronicle_envelope_author));
        payload[bit / 8] ^= 1u << bit % 8;
    }
    for (e = sound; e.payload.n-- > 0;)
        assert_false(chronicle_entry_unbatch(&e, module));
    e = sound;
    e.author_nonce++; /* which would hide a replay */
    assert_false(chronicle_entry_unbatch(&e, module));
    assert_int_equal(chronicle_entry_check(&e, module, NULL), MK_ESIGNATURE);
    e = sound;
    e.coalition.b[0]++;
    assert_false(chronicle_entry_unbatch(&e, module));
    assert_false(chronicle_entry_unbatch(&sound, &MK_ZERO_ID));
    assert_true(chronicle_entry_unbatch(&sound, module));
    assert_true(twins_close(t));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_item_is_a_sound_entry_that_names_its_author),
        cmocka_unit_test(test_a_batch_is_refused_whole),
        cmocka_unit_test(test_the_largest_batches_fit_and_share_the_cap),
        cmocka_unit_test(test_a_batch_counts_for_its_authors_share),
        cmocka_unit_test(test_nobody_replays_a_batch_whose_nonces_are_forgotten),
        cmocka_unit_test(test_revision_0_keeps_its_rules),
        cmocka_unit_test(test_a_strangers_envelope_does_not_pass_for_the_authors),
        cmocka_unit_test(test_no_changed_envelope_names_the_author),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
