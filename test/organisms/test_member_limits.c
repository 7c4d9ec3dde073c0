/* test_member_limits.c - how much one member's commands can take of a service under majority trust,
 * and the warning for services that cannot verify them. */
#include "unit.h"

#include "board/board.h"
#include "bridge/bridge.h"
#include "feed/feed.h"
#include "state/headroom.h"
#include "state/state.h"
#include "twins.h"
#include "workspace/workspace.h"

#include <mosaik/text.h>

#define HEAD "schema_version = 1\nkind = 'organism'\nname = 'test'\n[content]\n"
#define HONEST (&t->members[0])
#define LIAR (&t->members[2])
#define REFUSED(call, text)                                         \
    do {                                                            \
        assert_int_not_equal(call, 0);                              \
        assert_memory_equal(t->outcome.rule.p, text, strlen(text)); \
    } while (0)

static struct twins *t;

static const struct coa_service *service(const char *type)
{
    return coa_service_of(coa_services, mk_str_of(type));
}

static void found(const char *type, const char *text)
{
    t = twins_open(service(type), text);
    twins_advance(t, 1000);
}

static int tear_down(void **state)
{
    (void)state;
    return !twins_close(t);
}

static void vote(enum mk_headroom_vote room)
{
    for (unsigned i = 0; i < 2; i++) {
        struct mk_buf command = {0};

        mk_headroom_vote_put(&command, room);
        assert_int_equal(twins_execute(t, &t->members[i], mk_arena_keep_bytes(&t->arena, &command)),
                         0);
    }
}

static int post(uint64_t nonce)
{
    return twins_send(
        t, LIAR, &board_command_type,
        &(struct board_command){board_command_Post, .u.post = {nonce, MK_BYTES("x", 1)}});
}

static void test_the_headroom_votes_stop_a_member(void **state)
{
    (void)state;
    found("board", NULL);
    vote(MK_HEADROOM_SHORT_OF_DISK);
    assert_int_equal(post(1), 0);
    twins_distrust(t);
    REFUSED(post(2), "full: member");
    vote(MK_HEADROOM_ENOUGH);
    assert_int_equal(post(2), 0);
}

/* --- workspace -------------------------------------------------------------------------------- */

static void retain(void)
{
    assert_int_equal(twins_send(t, &t->operator_, &workspace_command_type,
                                &(struct workspace_command){workspace_command_Retain}),
                     0);
}

static void test_a_founder_imports_members_only_into_a_society(void **state)
{
    const struct membership_record own = {.name = MK_STR("founder"), .founder = true};
    const struct workspace_command import = {workspace_command_ImportMembers,
                                             .u.import_members = {{&own, 1}}};

    (void)state;
    t = twins_open_alone(service("workspace"), NULL);
    twins_distrust(t);
    t->now_ms = 0;
    REFUSED(twins_send(t, &t->members[0], &workspace_command_type, &import), "members:");
    retain();
    assert_int_equal(twins_send(t, &t->members[0], &workspace_command_type, &import), 0);
}

static void test_only_a_quorum_adopts_beyond_the_quota(void **state)
{
    struct workspace_command adopt = {workspace_command_Adopt};

    (void)state;
    found("workspace", HEAD "type = 'workspace'\nquota_mib = 1");
    retain();
    twins_distrust(t);
    adopt.u.adopt = (struct workspace_adopt){{{{1}}, 2U << 20}, t->stranger.peer};
    REFUSED(twins_send(t, LIAR, &workspace_command_type, &adopt), "full: a key keeps 1 MiB");
    assert_int_equal(mk_map_count(twins_surfaces(t), WORKSPACE_ARTIFACTS), 0);
    assert_int_equal(twins_send(t, HONEST, &workspace_command_type, &adopt), 0);
    assert_int_equal(mk_map_count(twins_surfaces(t), WORKSPACE_ARTIFACTS), 1);
}

/* --- feed ------------------------------------------------------------------------------------- */

static int tell(const struct mk_key *by, uint64_t number)
{
    const struct feed_log log = {0};
    struct feed_command c = {feed_command_Logs, .u.logs = {.number = number, .logs = {&log, 1}}};

    memcpy(c.u.logs.hash.b, &number, sizeof number);
    return twins_send(t, by, &feed_command_type, &c);
}

static void test_false_blocks_are_retracted_after_a_removal(void **state)
{
    const uint64_t lies = FEED_DEPTH_BLOCKS + 6;
    struct feed_block last;
    struct mk_bytes item;

    (void)state;
    found("feed", HEAD "type = 'feed'\nurl = 'http://127.0.0.1:1'\nlogs = { chain_id = 1 }");
    twins_distrust(t);
    assert_int_equal(tell(HONEST, 1), 0);
    for (uint64_t i = lies; i > 0; i--)
        assert_int_equal(tell(LIAR, UINT64_MAX - i), 0);
    REFUSED(tell(HONEST, 2), "block: more than 64 back");
    twins_remove(t);
    REFUSED(tell(HONEST, 1), "block: known");
    assert_int_equal(tell(HONEST, 2), 0);
    assert_int_equal(mk_stream_get(twins_surfaces(t), 0, 2 * lies + 2, &item), 0);
    assert_int_equal(mk_decode(&last, &feed_block_type, item, &t->arena, NULL), 0);
    assert_true(last.number == 2 && last.previous == 1 && !last.removed);
}

/* --- bridge ----------------------------------------------------------------------------------- */

/* On one replica, since restoring the other after each command would take hours. */
static uint64_t receipts_after(struct bridge_command c)
{
    struct mk_arena a = {0};
    const struct mk_logged logged = {
        mk_logged_Execute,
        .u.execute = {LIAR->peer, 1, ++t->number, mk_encode_in(&a, &bridge_command_type, &c)}};
    struct mk_applied applied;
    struct mk_buf entry = {0};

    mk_buf_put_u8(&entry, 0);
    mk_encode(&entry, &mk_logged_type, &logged);
    mk_state_apply(t->plain, ++t->index, mk_arena_keep_bytes(&a, &entry), &applied);
    mk_arena_done(&a);
    return mk_map_count(twins_surfaces(t), BRIDGE_RECEIPTS);
}

static void test_a_bridge_keeps_no_more_receipts_than_there_can_be_grants(void **state)
{
    static const uint8_t item[COMPUTE_ITEM_SIZE];
    const uint64_t most = COMPUTE_JOBS_MAX;
    struct bridge_command answer = {bridge_command_Answer, .u.answer.item = {item, sizeof item}};

    (void)state;
    found("bridge", NULL);
    for (uint64_t i = 0; i <= most; i++) {
        memcpy(answer.u.answer.grant.b, &i, sizeof i);
        assert_int_equal(receipts_after(answer), mk_min(i + 1, most));
    }
    assert_int_equal(
        receipts_after((struct bridge_command){bridge_command_Drop, .u.drop = {{&MK_ZERO_ID, 1}}}),
        most - 1);
    assert_int_equal(receipts_after(answer), most);
}

/* --- the warning ------------------------------------------------------------------------------ */

static bool warns(const char *type, const char *first_line)
{
    struct coa_example plain, changed;
    bool warned = false;

    assert_int_equal(coa_example_open(&plain, service(type), NULL, NULL), 0);
    assert_int_equal(
        coa_example_open(&changed, service(type),
                         mk_arena_printf(&plain.arena, "%s\n%s", first_line, plain.text), NULL),
        0);
    for (size_t i = 0; i < changed.organism.warnings.n; i++)
        warned |= strstr(changed.organism.warnings.v[i].p, "does not cover") != NULL;
    coa_example_done(&changed);
    coa_example_done(&plain);
    return warned;
}

static void test_a_trust_that_does_not_cover_the_content_gets_a_warning(void **state)
{
    static const char *const types[] = {"feed", "price-feed", "searcher", "bridge",
                                        "broker-worker"};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(types); i++) {
        assert_true(warns(types[i], "trust = 'majority'"));
        assert_false(warns(types[i], ""));
    }
    assert_false(warns("board", "trust = 'majority'"));
}

#define ON_TWINS(test) cmocka_unit_test_teardown(test, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_TWINS(test_the_headroom_votes_stop_a_member),
        ON_TWINS(test_a_founder_imports_members_only_into_a_society),
        ON_TWINS(test_only_a_quorum_adopts_beyond_the_quota),
        ON_TWINS(test_false_blocks_are_retracted_after_a_removal),
        ON_TWINS(test_a_bridge_keeps_no_more_receipts_than_there_can_be_grants),
        cmocka_unit_test(test_a_trust_that_does_not_cover_the_content_gets_a_warning),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
