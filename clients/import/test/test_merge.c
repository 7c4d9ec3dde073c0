/* test_merge.c - properties of the three-way merge, on seeded random versions. */
#include "unit.h"

#include "import/merge.h"
#include "import/plan.h"
#include "import/texts.h"

#define ROUNDS 3000u
#define ITEMS 6u /* tags or blockers to choose from */

/* One side of a task. The masks have a bit for each item. */
struct side {
    unsigned title, body, priority, parent, postponed, stage, tags, after;
};

static uint64_t seed = 77;

static unsigned below(unsigned n)
{
    seed = seed * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)(seed >> 33) % n;
}

static unsigned vary(unsigned value, unsigned n)
{
    return below(3) == 0 ? below(n) : value;
}

static struct side varied(struct side s)
{
    return (struct side){vary(s.title, 3),          vary(s.body, 3),           vary(s.priority, 5),
                         vary(s.parent, 3),         vary(s.postponed, 3),      vary(s.stage, 3),
                         vary(s.tags, 1u << ITEMS), vary(s.after, 1u << ITEMS)};
}

static struct mk_str text_of(struct side s, struct mk_arena *a)
{
    return mk_str_of(mk_arena_printf(a, "Title %u\n\nBody %u", s.title, s.body));
}

static struct board_fields fields_of(struct side s, struct mk_arena *a)
{
    struct mk_str *tags = mk_arena_take(a, BOARD_TAGS_MAX * sizeof *tags);
    struct mk_id *after = mk_arena_take(a, ITEMS * sizeof *after);
    struct board_fields f = {(uint8_t)s.priority,
                             {s.parent > 0, {{(uint8_t)s.parent}}},
                             .after = {after},
                             .tags = {tags}};

    if (s.postponed > 0)
        tags[f.tags.n++] = mk_str_of(s.postponed == 1 ? "deferred" : "deferred:2099-01-01");
    for (unsigned i = 0; i < ITEMS; i++) {
        if ((s.tags & 1u << i) != 0)
            tags[f.tags.n++] = mk_str_of(mk_arena_printf(a, "%u", i));
        if ((s.after & 1u << i) != 0)
            after[f.after.n++] = (struct mk_id){{(uint8_t)i}};
    }
    return f;
}

static struct import_version version_of(struct side s, struct mk_arena *a)
{
    static const enum board_stage_tag stages[] = {board_stage_Open, board_stage_Done,
                                                  board_stage_Cancelled};
    const struct board_fields f = fields_of(s, a);

    return import_version_of(text_of(s, a), stages[s.stage], &f, a);
}

/* What the board has once it has applied the merge. */
static struct import_state applied(const struct import_merge *m, struct mk_arena *a)
{
    struct import_state s = *m->board;

    s.base = m->base;
    if ((m->set & BOARD_SET_TEXT) != 0)
        s.text = m->new_text;
    if ((m->set & BOARD_SET_PRIORITY) != 0)
        s.fields.priority = m->fields.priority;
    if ((m->set & BOARD_SET_PARENT) != 0)
        s.fields.parent = m->fields.parent;
    if ((m->set & BOARD_SET_TAGS) != 0)
        s.fields.tags = m->fields.tags;
    if ((m->set & BOARD_SET_AFTER) != 0)
        s.fields.after = m->fields.after;
    s.now = import_version_of(s.text, m->stage.tag, &s.fields, a);
    return s;
}

static unsigned expected(unsigned base, unsigned board, unsigned source)
{
    return board == base ? source : board;
}

static unsigned expected_set(unsigned base, unsigned board, unsigned source)
{
    return (board | (source & ~base)) & ~(base & ~source);
}

static void check_outcome(const struct import_state *s, struct side base, struct side board,
                          struct side source, bool is_held, struct mk_arena *a)
{
    const unsigned stage = is_held ? 0 : expected(base.stage, board.stage, source.stage);
    const bool edits_text = board.stage == 0 || stage == 0;
    const struct import_version want = version_of(
        (struct side){edits_text ? expected(base.title, board.title, source.title) : board.title,
                      edits_text ? expected(base.body, board.body, source.body) : board.body,
                      expected(base.priority, board.priority, source.priority),
                      expected(base.parent, board.parent, source.parent),
                      (stage == 0) == (source.stage == 0)
                          ? expected(base.postponed, board.postponed, source.postponed)
                          : board.postponed,
                      stage},
        a);
    unsigned tags = 0, after = 0;

    assert_true(s->now.title == want.title && s->now.body == want.body);
    assert_int_equal(s->now.stage.tag, want.stage.tag);
    assert_int_equal(s->now.priority, want.priority);
    assert_int_equal(s->now.parent.v.b[0], want.parent.v.b[0]);
    assert_int_equal(s->now.postponed_until_ms, want.postponed_until_ms);
    for (size_t i = 0; i < s->fields.tags.n; i++)
        tags += s->fields.tags.v[i].n == 1 ? 1u << (s->fields.tags.v[i].p[0] - '0') : 0;
    for (size_t i = 0; i < s->fields.after.n; i++)
        after += 1u << s->fields.after.v[i].b[0];
    assert_int_equal(tags, expected_set(base.tags, board.tags, source.tags));
    assert_int_equal(after, expected_set(base.after, board.after, source.after));
}

static void test_each_side_keeps_its_changes_and_a_repeat_changes_nothing(void **state)
{
    (void)state;
    for (unsigned round = 0; round < ROUNDS; round++) {
        struct mk_arena a = {0};
        const struct side base = varied(varied((struct side){0}));
        const struct side board = varied(base), source = varied(base);
        const struct import_state before = {version_of(base, &a), version_of(board, &a),
                                            fields_of(board, &a), text_of(board, &a)};
        struct import_merge first = {&before,
                                     version_of(source, &a),
                                     text_of(source, &a),
                                     fields_of(source, &a).tags,
                                     true,
                                     true,
                                     board.stage == 0 && below(4) == 0};
        struct import_merge second = first, unauthorized = first;
        struct import_state after;

        import_merge(&first, &a);
        after = applied(&first, &a);
        check_outcome(&after, base, board, source, first.is_held, &a);
        second.board = &after;
        import_merge(&second, &a);
        assert_int_equal(json_array_size(second.changes), 0);
        assert_true(json_equal(first.left, second.left) || first.stage.tag != before.now.stage.tag);
        unauthorized.may_triage = unauthorized.may_edit_text = false;
        import_merge(&unauthorized, &a);
        assert_true(unauthorized.set == 0 && unauthorized.stage.tag == before.now.stage.tag);
        import_merge_done(&first);
        import_merge_done(&second);
        import_merge_done(&unauthorized);
        mk_arena_done(&a);
    }
}

/* Each node is overwritten after its turn, so a lookup that scans the nodes crashes. */
static void a_successor_is_found_without_visiting_other_records(void **state)
{
    struct import_node nodes[64] = {{0}};
    const struct import_knowledge known = {.movable.n = sizeof(struct import_known)};
    struct import_plan p = {.known = &known, .nodes = nodes, .n_nodes = 64};
    struct import_known draft = {.name = "DRAFT-1", .created_ms = 1};

    (void)state;
    for (size_t i = 0; i < p.n_nodes; i++)
        nodes[i] = (struct import_node){json_pack("{s:o}", "title", json_sprintf("%zu", i)),
                                        "task-1", i, 1};
    import_index_moves(&p);
    for (size_t i = 0; i < p.n_nodes; i++) {
        memcpy(draft.title, import_key(web_get_str(nodes[i].record, "title"), &p.arena),
               sizeof draft.title);
        assert_ptr_equal(import_successor(&p, &draft), &nodes[i]);
        json_decref(nodes[i].record);
        memset(&nodes[i], 0xff, sizeof nodes[i]);
    }
    import_plan_done(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_successor_is_found_without_visiting_other_records),
        cmocka_unit_test(test_each_side_keeps_its_changes_and_a_repeat_changes_nothing)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
