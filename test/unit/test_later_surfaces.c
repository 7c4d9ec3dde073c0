/* A surface whose revision is not in force must not influence a change of the roster. Otherwise a
 * newer build replays an older build's log to another state. */
#include "base/protocol.h"
#include "collections/certificate.h"
#include "collections/request.h"
#include "state/state.h"

#include <mosaik/key.h>

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static const struct mk_surface_spec specs[] = {
    {MK_SURFACE_MAP, "first", &mk_u8_type, &mk_u8_type, 2},
    {MK_SURFACE_MAP, "later", &mk_u8_type, &mk_u8_type, 2, .since = 1},
};

static struct mk_key leaver, joiner;
static const struct mk_roster first = {.epoch = 1, .peers = {&leaver.peer, 1}};

static bool apply(struct mk_state *s, struct mk_logged e)
{
    struct mk_buf entry = {0};
    struct mk_applied applied;

    mk_buf_put_u8(&entry, e.tag == mk_logged_Revise ? 0 : MK_ENTRY_MARK);
    mk_encode(&entry, &mk_logged_type, &e);
    mk_state_apply(s, mk_state_index(s) + 1, mk_buf_bytes(&entry), &applied);
    mk_buf_done(&entry);
    return !applied.refused;
}

static struct mk_peer_signature sign(const struct mk_key *key, const struct mk_buf *message)
{
    struct mk_peer_signature x = {key->peer};

    mk_sign(key, mk_buf_bytes(message), &x.signature);
    return x;
}

/* A build that knows so many surfaces, after the proposal that replaces the only member. */
static struct mk_state *proposed(unsigned surfaces)
{
    static const uint64_t raft_id = 1;
    struct mk_state *s = mk_state_new(&(struct mk_state_options){
        .roster = &first, .machine = mk_collections_machine_new("maps", 1, specs, surfaces)});
    struct mk_peer_signature signature;
    struct mk_proposal p = {{MK_ZERO_ID, 2, mk_roster_id(&first), {&joiner.peer, 1}},
                            {&signature, 1}};
    struct mk_buf message = {0};

    apply(s, (struct mk_logged){.tag = mk_logged_Genesis,
                                .u.genesis = {.roster = first, .raft_ids = {&raft_id, 1}}});
    for (uint16_t level = 2; level <= MK_PROTOCOL_REVISIONS; level++)
        apply(s, (struct mk_logged){.tag = mk_logged_Level, .u.level = {level}});
    mk_proposal_message(&message, &p.roster);
    signature = sign(&leaver, &message);
    mk_buf_done(&message);
    assert_true(apply(s, (struct mk_logged){.tag = mk_logged_Propose, .u.propose = p}));
    return s;
}

static bool certify(struct mk_state *s, struct mk_roster_change c)
{
    struct mk_peer_signature old, new;
    struct mk_buf message = {0};

    mk_roster_change_message(&message, &c);
    old = sign(&leaver, &message);
    new = sign(&joiner, &message);
    mk_buf_done(&message);
    c.old = (struct mk_peer_signatures){&old, 1};
    c.new = (struct mk_peer_signatures){&new, 1};
    return apply(s, (struct mk_logged){.tag = mk_logged_Changed, .u.changed = c});
}

static void assert_same_and_free(struct mk_state *a, struct mk_state *b)
{
    const struct mk_id x = mk_state_hash(a), y = mk_state_hash(b);

    assert_true(mk_id_eq(&x, &y));
    mk_state_free(a);
    mk_state_free(b);
}

static void test_both_builds_sign_the_same_change(void **state)
{
    (void)state;
    assert_same_and_free(proposed(1), proposed(2));
}

static void test_a_snapshot_before_the_revision_changes_nothing(void **state)
{
    const struct mk_logged revise = {.tag = mk_logged_Revise, .u.revise = {MK_STR("maps"), 1}};
    struct mk_state *replayed = proposed(2), *restored = proposed(2);
    struct mk_buf snapshot = {0};

    (void)state;
    mk_state_snapshot(replayed, &snapshot);
    assert_int_equal(mk_state_restore(restored, mk_buf_bytes(&snapshot), NULL), 0);
    mk_buf_done(&snapshot);
    assert_true(apply(replayed, revise) && apply(restored, revise));
    assert_same_and_free(replayed, restored);
}

static void test_a_released_change_may_list_an_empty_later_surface(void **state)
{
    struct mk_state *s = proposed(2);
    struct mk_roster_change c = *mk_state_draft(s);
    const bool later_last = mk_id_cmp(&mk_state_surface(s, 0)->id, &mk_state_surface(s, 1)->id) < 0;
    struct mk_head heads[2], *later = &heads[later_last], *live = &heads[!later_last];

    (void)state;
    *later = *live = c.heads.v[0];
    later->surface = mk_state_surface(s, 1)->id;
    c.heads = (struct mk_heads){later, 1};
    assert_false(certify(s, c));
    c.heads = (struct mk_heads){heads, 2};
    later->index = 1;
    assert_false(certify(s, c));
    later->index = 0;
    assert_true(certify(s, c));
    mk_state_free(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_both_builds_sign_the_same_change),
        cmocka_unit_test(test_a_snapshot_before_the_revision_changes_nothing),
        cmocka_unit_test(test_a_released_change_may_list_an_empty_later_surface),
    };
    int failed;

    mk_key_from_seed(&leaver, (uint8_t[32]){1});
    mk_key_from_seed(&joiner, (uint8_t[32]){2});
    failed = cmocka_run_group_tests(tests, NULL, NULL);
    mk_key_done(&leaver);
    mk_key_done(&joiner);
    return failed;
}
