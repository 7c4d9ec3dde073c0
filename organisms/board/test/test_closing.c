/* test_closing.c - the command Close. board_workload.c checks the invariants after it. */
#include "bed.h"

#include "board/archive.h"

#define TEXT(s) MK_BYTES(s, sizeof(s) - 1)

const char bed_content[] = "schema_version = 1\nkind = 'organism'\nname = 'b'\n[content]\ntype = "
                           "'board'\nlease = '3s'\nattempts = 1";

static uint64_t posts;

static struct mk_id post(struct board_fields fields)
{
    expect("", author, Create, create, ++posts, .text = TEXT("text"), .fields = fields);
    return last.id;
}
#define POST(...) post((struct board_fields){__VA_ARGS__})

static const void *get(unsigned surface, const void *key)
{
    const struct mk_surface_spec *spec = &board_surfaces_v5[surface];
    struct mk_bytes value;

    assert_int_equal(
        mk_map_get(twins_surfaces(t), surface, mk_encode_in(&t->arena, spec->key, key), &value), 0);
    return mk_decode_in(&t->arena, spec->value, mk_arena_bytes(&t->arena, value));
}

static void operate(struct board_command c)
{
    assert_int_equal(twins_send(t, &t->operator_, &board_command_type, &c), 0);
}

static void test_a_closed_task_is_an_ordinary_done_one(void **state)
{
    const struct mk_id first = POST(0), task = POST(.after = {&first, 1}, .review = true);
    const struct mk_id dependant = POST(.after = {&task, 1}), hash = mk_hash(TEXT("merged"));
    const struct board_trace *trace;
    const struct board_card *card;
    struct mk_bytes item;

    (void)state;
    expect("", author, Close, close, task, .text = TEXT("merged"));
    assert_int_equal(last.task.state.tag, board_state_Done);
    assert_true(mk_id_eq(&last.task.state.u.done.result, &hash));
    assert_int_equal(mk_stream_get(twins_surfaces(t), BOARD_TRACES, last.task.seq, &item), 0);
    trace = mk_decode_in(&t->arena, &board_trace_type, item);
    assert_true(trace->event.tag == board_event_Done && mk_bytes_eq(trace->body, TEXT("merged")));
    card = get(BOARD_FINISHED, &task);
    assert_true(card->waiting == 0 && mk_peer_eq(&card->worker.v, &author->peer));
    expect("", ann, Claim, claim, dependant);
    expect("", author, Close, close, first);
}

static void test_only_authors_reviewers_editors_and_admins_close(void **state)
{
    const struct mk_id tasks[] = {POST(0), POST(0), POST(.reviewer = {true, ann->peer})};

    (void)state;
    expect("author", ann, Close, close, tasks[0]);
    expect("", ann, Close, close, tasks[2]);
    operate((struct board_command){board_command_SetRoles, .u.set_roles = {{&ann->peer, 1}}});
    expect("", ann, Close, close, tasks[0]);
    expect("author", bob, Close, close, tasks[1]);
    operate((struct board_command){board_command_Appoint, .u.appoint = {{&bob->peer, 1}}});
    expect("", bob, Close, close, tasks[1]);
}

static void test_running_claims_reviews_and_cancellations_are_respected(void **state)
{
    const struct mk_id held = POST(0), reviewed = POST(.review = true), cancelled = POST(0);
    const struct mk_id failed = POST(0), stuck = POST(.after = {&failed, 1});

    (void)state;
    expect("", ann, Claim, claim, held);
    expect("held", author, Close, close, held);
    expect("", ann, Claim, claim, reviewed);
    expect("", ann, Done, done, reviewed, 1);
    expect("review", author, Close, close, reviewed);
    expect("", author, Cancel, cancel, cancelled);
    expect("parked", author, Close, close, cancelled);
    expect("task", author, Close, close, MK_ZERO_ID);
    expect("", bob, Claim, claim, failed);
    expect("", bob, Fail, fail, failed, 1);
    expect("", author, Close, close, failed);
    expect("", bob, Claim, claim, stuck);
    seconds(4);
    expect("", author, Close, close, held);
    expect("done", ann, Done, done, held, 1);
}

static void test_a_repeat_changes_nothing(void **state)
{
    const struct mk_id task = POST(0);

    (void)state;
    expect("", author, Close, close, task, .nonce = 7, .text = TEXT("first"));
    expect("", author, Close, close, task, .nonce = 8, .text = TEXT("second"));
    assert_int_equal(t->outcome.commits.n, 0);
    expect("", author, Conclude, conclude, task, .cause = {true, {board_cause_Redo}});
    expect("", author, Close, close, task, .nonce = 7, .text = TEXT("first"));
    assert_int_equal(last.task.state.tag, board_state_Open);
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_a_closed_task_is_an_ordinary_done_one),
        CASE(test_only_authors_reviewers_editors_and_admins_close),
        CASE(test_running_claims_reviews_and_cancellations_are_respected),
        CASE(test_a_repeat_changes_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
