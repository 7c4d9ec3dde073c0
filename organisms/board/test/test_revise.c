/* test_revise.c - the item Revise of an Import. */
#include "bed.h"

#include "base/protocol.h"
#include "board/archive.h"
#include "state/state.h"

#define TEXT(s) MK_BYTES(s, sizeof(s) - 1)

const char bed_content[] = "schema_version = 1\nkind = 'organism'\nname = 'b'\n[content]\ntype = "
                           "'board'\nlease = '3s'\nopen = 3";

static uint64_t nonces;

static const void *get(unsigned surface, const void *key)
{
    const struct mk_surface_spec *spec = &board_surfaces_v5[surface];
    struct mk_bytes value;

    assert_int_equal(
        mk_map_get(twins_surfaces(t), surface, mk_encode_in(&t->arena, spec->key, key), &value), 0);
    return mk_decode_in(&t->arena, spec->value, mk_arena_bytes(&t->arena, value));
}

static const struct board_detail *detail_of(const struct mk_id *task)
{
    return get(BOARD_DETAILS, task);
}

static const struct board_record *record_of(const struct mk_id *task, uint32_t index)
{
    return get(BOARD_TIMELINE, &(struct board_note_key){*task, index});
}

/* "added", "present", the first word of the item's refusal, or "all" if the command is refused. */
static const char *send_item(const struct mk_key *by, struct board_import_item item)
{
    const struct board_command command = {board_command_Import, .u.import = {{&item, 1}}};
    const struct board_import_results *results;
    struct mk_str reason;

    if (twins_send(t, by, &board_command_type, &command) != 0)
        return "all";
    results = mk_decode_in(&t->arena, &board_import_results_type, t->outcome.answer);
    if (results->v[0].tag != board_import_result_Refused)
        return results->v[0].tag == board_import_result_Added ? "added" : "present";
    reason = results->v[0].u.refused.reason;
    return mk_arena_str(&t->arena, mk_str_cut(&reason, ':')).p;
}

static struct mk_id import(enum board_stage_tag stage)
{
    const struct board_import_item item = {board_import_item_Task,
                                           .u.task = {{++nonces, .text = TEXT("old")},
                                                      {MK_STR("a-1"), .status = MK_STR("open")},
                                                      {stage},
                                                      .extra = TEXT("first")}};
    const struct board_trace *trace;
    struct mk_bytes bytes;

    assert_string_equal(send_item(author, item), "added");
    assert_int_equal(mk_stream_get(twins_surfaces(t), BOARD_TRACES,
                                   mk_surface_index(twins_surfaces(t), BOARD_TRACES), &bytes),
                     0);
    trace = mk_decode_in(&t->arena, &board_trace_type, bytes);
    return trace->task;
}

static struct board_import_item revision(const struct mk_id *task, enum board_stage_tag stage,
                                         uint16_t set)
{
    return (struct board_import_item){
        board_import_item_Revise,
        .u.revise = {{*task, .nonce = ++nonces, .set = set, .text = TEXT("new"), .fields = {1}},
                     detail_of(task)->records,
                     {stage},
                     TEXT("why"),
                     {MK_STR("other"), .status = MK_STR("changed")},
                     TEXT("the second")}};
}

static void test_a_task_goes_from_each_stage_to_each(void **state)
{
    static const enum board_stage_tag stages[] = {board_stage_Open, board_stage_Done,
                                                  board_stage_Cancelled};

    (void)state;
    for (size_t i = 0; i < 9; i++) {
        const enum board_stage_tag from = stages[i / 3], to = stages[i % 3];
        const bool edits_text = from != to || to == board_stage_Open;
        const struct mk_id task = import(from);
        const struct board_import_item item =
            revision(&task, to, BOARD_SET_PRIORITY | (edits_text ? BOARD_SET_TEXT : 0));
        const struct board_card *card;

        assert_string_equal(send_item(author, item), "added");
        assert_string_equal(send_item(author, item), "present");
        card = get(to == board_stage_Done ? BOARD_FINISHED : BOARD_BACKLOG, &task);
        assert_int_equal(card->stage.tag, to);
        assert_true(mk_str_is(card->title, edits_text ? "new" : "old"));
        assert_int_equal(detail_of(&task)->priority, 1);
        assert_true(mk_str_is(detail_of(&task)->source.v.id, "a-1"));
        assert_true(mk_str_is(detail_of(&task)->source.v.status, "changed"));
        assert_true(mk_bytes_eq(record_of(&task, 0)->text, TEXT("the second")));
        assert_true(
            mk_bytes_eq(record_of(&task, detail_of(&task)->records - 1)->text, TEXT("first")));
        if (to == board_stage_Open)
            expect("", author, Close, close, task);
    }
}

static void test_an_editor_revises_all_but_the_text(void **state)
{
    const struct mk_id task = import(board_stage_Open);
    const struct board_command roles = {board_command_SetRoles,
                                        .u.set_roles = {{&ann->peer, 1}, {0}}};

    (void)state;
    assert_string_equal(send_item(ann, revision(&task, board_stage_Open, 0)), "author");
    assert_int_equal(twins_send(t, &t->operator_, &board_command_type, &roles), 0);
    assert_string_equal(send_item(ann, revision(&task, board_stage_Done, BOARD_SET_TEXT)),
                        "author");
    assert_true(mk_bytes_eq(record_of(&task, 0)->text, TEXT("first")));
    assert_string_equal(send_item(ann, revision(&task, board_stage_Done, BOARD_SET_PRIORITY)),
                        "added");
    assert_true(mk_peer_eq(&record_of(&task, detail_of(&task)->records - 1)->by, &ann->peer));
}

static void test_other_work_is_respected(void **state)
{
    const struct mk_id task = import(board_stage_Open);
    const struct board_import_item outdated = revision(&task, board_stage_Open, BOARD_SET_TEXT);

    (void)state;
    expect("", ann, Take, take, task, HOUR_MS);
    assert_string_equal(send_item(author, outdated), "version");
    assert_string_equal(send_item(author, revision(&task, board_stage_Done, 0)), "held");
    assert_string_equal(send_item(author, revision(&task, board_stage_Cancelled, 0)), "held");
    assert_string_equal(send_item(author, revision(&task, board_stage_Failed, 0)), "stage");
    assert_true(mk_bytes_eq(record_of(&task, 0)->text, TEXT("first")));
    expect("", ann, Release, release, task, last.task.fence);
    expect("", ann, Claim, claim, task);
    seconds(4);
    assert_string_equal(send_item(author, revision(&task, board_stage_Cancelled, 0)), "added");
    expect("", author, Create, create, ++nonces, .text = TEXT("posted"));
    assert_string_equal(send_item(author, revision(&last.id, board_stage_Done, 0)), "task");
}

static void test_reopening_needs_room(void **state)
{
    const struct mk_id task = import(board_stage_Done);

    (void)state;
    for (unsigned i = 0; i < 3; i++)
        import(board_stage_Open);
    assert_string_equal(send_item(author, revision(&task, board_stage_Open, 0)), "all");
}

static void test_revision_4_refuses_the_whole_import(void **state)
{
    struct mk_logged e = {mk_logged_Level, .u.level = {mk_state_level(t->plain)}};
    struct board_import_item item;
    struct mk_id task;

    (void)state;
    while (e.u.level.protocol++ < MK_PROTOCOL_NEWEST)
        twins_apply(t, &e);
    for (uint16_t number = 1; number < 5; number++)
        twins_apply(t,
                    &(struct mk_logged){mk_logged_Revise, .u.revise = {MK_STR("board"), number}});
    task = import(board_stage_Open);
    item = revision(&task, board_stage_Done, 0);
    expect("command", author, Close, close, task);
    expect("command", author, Import, import, {&item, 1});
    twins_revise(t);
    assert_string_equal(send_item(author, item), "added");
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_a_task_goes_from_each_stage_to_each),
        CASE(test_an_editor_revises_all_but_the_text),
        CASE(test_other_work_is_respected),
        CASE(test_reopening_needs_room),
        cmocka_unit_test_setup_teardown(test_revision_4_refuses_the_whole_import, setup_unrevised,
                                        teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
