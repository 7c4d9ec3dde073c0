/* test_edits.c - edits, timelines, reopening, workers, permissions, roles and imports. */
#include "unit.h"

#include "bed.h"
#include "base/protocol.h"
#include "board/checklist.h"
#include "board/listing.h"
#include "board/state.h"
#include "board_workload.h"
#include "state/admissions.h"
#include "state/state_int.h"
#include "state/writes.h"

#include <mosaik/text.h>

const char bed_content[] = "schema_version = 1\nkind = 'organism'\nname = 'b'\n[content]\n"
                           "type = 'board'\nclaims = 1";

#define TEXT(s) MK_BYTES(s, sizeof(s) - 1)
#define CAUSE(name) .cause = {true, {board_cause_##name}}

static char long_text[BOARD_TEXT_MAX];

static const void *get(unsigned surface, const void *key)
{
    const struct mk_surface_spec *spec = &board_surfaces_v3[surface];
    struct mk_bytes value;

    assert_int_equal(
        mk_map_get(twins_surfaces(t), surface, mk_encode_in(&t->arena, spec->key, key), &value), 0);
    return mk_decode_in(&t->arena, spec->value, mk_arena_bytes(&t->arena, value));
}

static const struct board_card *card(struct mk_id task)
{
    const struct board_task *state = get(BOARD_TASKS, &task);

    return get(state->state.tag == board_state_Done ? BOARD_FINISHED : BOARD_BACKLOG, &task);
}
#define assert_stage(task, name) assert_int_equal(card(task)->stage.tag, board_stage_##name)

static const struct board_detail *detail(struct mk_id task)
{
    return get(BOARD_DETAILS, &task);
}

static const struct board_record *record(struct mk_id task, uint32_t index)
{
    return get(BOARD_TIMELINE, &(struct board_note_key){task, index});
}

static struct mk_id create(struct board_fields fields)
{
    static uint64_t nonce;

    expect("", author, Create, create, ++nonce, .text = TEXT("work"), .fields = fields);
    return last.id;
}
#define post(...) create((struct board_fields){__VA_ARGS__})

static void finish(struct mk_id task)
{
    expect("", ann, Claim, claim, task);
    expect("", ann, Done, done, task, last.task.fence, TEXT("result"));
}

static int command(const struct mk_key *by, struct board_command c)
{
    return twins_send(t, by, &board_command_type, &c);
}

static struct mk_ids suggested(const struct mk_key *to)
{
    const struct board_query query = {board_query_Next, .u.next = {to->peer}};
    struct mk_buf out = {0};

    assert_int_equal(twins_query(t, mk_encode_in(&t->arena, &board_query_type, &query), &out), 0);
    return *(struct mk_ids *)mk_decode_in(&t->arena, &mk_ids_type,
                                          mk_str_bytes(mk_arena_keep(&t->arena, &out)));
}

static void test_an_edit_keeps_the_old_text_and_a_result_names_its_version(void **state)
{
    const struct mk_id task = post(0);

    (void)state;
    expect("", ann, Claim, claim, task);
    for (unsigned attempt = 0; attempt < 2; attempt++)
        expect("", author, Update, update, task, MK_STR(BOARD_OWNER_LABEL), 7, 1, BOARD_SET_TEXT,
               TEXT("other"), .note = TEXT("why"));
    expect("version", author, Update, update, task, .if_version = 1, BOARD_SET_TEXT);
    expect("priority", author, Update, update, task, .set = BOARD_SET_PRIORITY, .fields = {5});
    assert_true(detail(task)->version == 2 && detail(task)->records == 3);
    assert_true(mk_str_is(card(task)->title, "other") &&
                mk_bytes_eq(record(task, 1)->text, TEXT("work")));
    assert_true(mk_str_is(record(task, 2)->worker, BOARD_OWNER_LABEL));
    expect("version", ann, Conclude, conclude, task, .fence = 1, .version = 3);
    expect("", ann, Conclude, conclude, task, .fence = 1);
    assert_int_equal(record(task, detail(task)->result - 1)->version, 1);
    expect("done", author, Update, update, task, .set = BOARD_SET_TEXT);
    expect("", bob, Update, update, task, .nonce = 7, .note = TEXT("late"));
    assert_int_equal(detail(task)->records, 5);
    assert_int_equal(((const struct board_task *)get(BOARD_TASKS, &task))->seq,
                     card(task)->result.v.seq);
}

static void test_long_texts_are_whole_and_released_readers_get_their_start(void **state)
{
    const struct mk_bytes whole = MK_BYTES(long_text, sizeof long_text);
    struct mk_id task;

    (void)state;
    expect("", author, Create, create, 0, .text = whole);
    task = last.id;
    expect("nonce", author, Create, create, 0, .text = MK_BYTES(long_text, sizeof long_text - 2));
    expect("", ann, Claim, claim, task);
    assert_true(mk_utf8_valid(last.body.p, last.body.n) && last.body.p[last.body.n - 1] == ']');
    expect("", ann, Conclude, conclude, task, .fence = 1, .text = whole);
    expect("", author, Conclude, conclude, task, CAUSE(Redo), .text = whole);
    assert_true(mk_bytes_eq(board_text_of(twins_surfaces(t), &task), whole));
    assert_true(mk_bytes_eq(record(task, 1)->text, whole) &&
                mk_bytes_eq(record(task, 2)->text, whole));
}

static void test_a_worker_may_only_add_blockers_which_costs_no_attempt(void **state)
{
    const struct mk_id task = post(0), first = post(0);

    (void)state;
    expect("", ann, Claim, claim, task);
    for (unsigned bit = 1; bit <= BOARD_SET_TAGS; bit *= 2)
        expect("author", bit == BOARD_SET_AFTER || bit == BOARD_SET_ASSIGNEE ? bob : ann, Update,
               update, task, .set = (uint16_t)bit,
               .fields = {1, {true, first}, {true}, {true}, true, {&first, 1}, {&MK_STR("x"), 1}});
    expect("", ann, Update, update, task, .set = BOARD_ADD_AFTER, .fields.after = {&first, 1});
    assert_stage(task, Blocked);
    finish(first);
    for (uint32_t fence = 2; fence < 8; fence++) {
        expect("", ann, Claim, claim, task);
        expect("author", ann, Update, update, task, .set = BOARD_SET_AFTER);
        expect("", ann, Conclude, conclude, task, .fence = fence, CAUSE(GivenBack));
    }
    assert_int_equal(card(task)->lapsed, 0);
}

static void test_reviewers_and_admins_decide_but_no_reviewer_on_its_own_work(void **state)
{
    const struct mk_id own = post(.reviewer = {true, ann->peer}),
                       other = post(.reviewer = {true, bob->peer});
    const struct board_command appoint = {board_command_Appoint, .u.appoint = {{&bob->peer, 1}}};

    (void)state;
    finish(own);
    finish(other);
    expect("author", ann, Accept, accept, own, 1);
    expect("", bob, Accept, accept, other, 1);
    expect("author", ann, Conclude, conclude, other, CAUSE(Redo));
    expect("author", bob, Cancel, cancel, own);
    assert_int_equal(command(bob, appoint), MK_EREFUSED);
    assert_int_equal(command(&t->operator_, appoint), 0);
    expect("", bob, Redo, redo, own, 1);
    expect("", bob, Cancel, cancel, own);
    assert_int_equal(command(&t->operator_, (struct board_command){board_command_Appoint}), 0);
    expect("author", bob, Conclude, conclude, own, CAUSE(Redo));
}

static int set_roles(const struct mk_key *by, const struct mk_key *editor,
                     const struct mk_key *reader)
{
    return command(by,
                   (struct board_command){board_command_SetRoles,
                                          .u.set_roles = {{&editor->peer, 1}, {&reader->peer, 1}}});
}

static void test_an_editor_triages_but_neither_rewrites_nor_reviews(void **state)
{
    const struct mk_id task = post(.review = true), first = post(0), epic = post(0);
    const struct board_fields to = {1,     {true, epic}, {true, ann->peer}, {true, bob->peer},
                                    false, {&first, 1},  {&MK_STR("x"), 1}};
    const uint16_t authors = BOARD_SET_TEXT | BOARD_SET_REVIEWER | BOARD_SET_REVIEW;

    (void)state;
    finish(first);
    assert_int_equal(set_roles(bob, bob, &t->members[2]), MK_EREFUSED);
    expect("author", bob, Update, update, task, .set = BOARD_SET_PRIORITY, .fields = to);
    assert_int_equal(set_roles(&t->operator_, bob, &t->members[2]), 0);
    for (unsigned bit = 1; bit <= BOARD_SET_TAGS; bit *= 2)
        expect((bit & authors) != 0 ? "author" : "", bob, Update, update, task,
               .set = (uint16_t)bit, .fields = to);
    assert_int_equal(detail(task)->version, 6);
    finish(task);
    expect("author", bob, Accept, accept, task, 1);
    expect("author", bob, Conclude, conclude, task, .fence = 1, CAUSE(Accepted));
    expect("author", bob, Conclude, conclude, task, .fence = 1, CAUSE(Redo));
    expect("author", bob, CancelAll, cancel_all, author->peer);
    expect("", bob, Conclude, conclude, task, CAUSE(Cancelled));
    expect("", bob, Conclude, conclude, task, CAUSE(Redo));
    expect("author", bob, Conclude, conclude, first, CAUSE(Accepted), .text = TEXT("fine"));
    expect("", bob, Conclude, conclude, first, CAUSE(Redo));
    assert_stage(task, Blocked);
    assert_int_equal(command(&t->operator_, (struct board_command){board_command_SetRoles}), 0);
    expect("author", bob, Cancel, cancel, task);
}

static void test_a_reader_changes_nothing_and_is_given_no_work(void **state)
{
    const struct mk_opt_peer reader = {true, ann->peer};
    const struct mk_id task = post(.assignee = reader);

    (void)state;
    expect("", ann, Claim, claim, task);
    assert_int_equal(set_roles(&t->operator_, ann, ann), 0);
    assert_stage(task, Open);
    assert_false(detail(task)->assignee.some);
    for (uint32_t tag = 0; tag <= board_command_SetRoles; tag++) {
        const struct board_command c = {tag};

        if (!board_needs_operator(&c))
            assert_string_equal(send(ann, c), "role");
    }
    expect("role", author, Update, update, task, .set = BOARD_SET_ASSIGNEE,
           .fields.assignee = reader);
    expect("role", author, Update, update, task, .set = BOARD_SET_REVIEWER,
           .fields.reviewer = reader);
    expect("role", author, Create, create, 1000, .text = TEXT("work"), .fields.assignee = reader);
}

#define HAND_TO(key) \
    .set = BOARD_SET_ASSIGNEE | BOARD_HAND_OVER, .fields.assignee = {true, (key)->peer}

static void test_only_the_holder_hands_a_task_over(void **state)
{
    const struct mk_id task = post(0);

    (void)state;
    expect("", ann, Start, start, task, MK_STR("one"));
    expect("held", author, Update, update, task, HAND_TO(bob));
    expect("held", ann, Update, update, task, MK_STR("two"), HAND_TO(bob));
    expect("assignee", ann, Update, update, task, MK_STR("one"), HAND_TO(ann));
    expect("assignee", ann, Update, update, task, MK_STR("one"), .set = BOARD_HAND_OVER);
    for (unsigned attempt = 0; attempt < 2; attempt++)
        expect("", ann, Update, update, task, MK_STR("one"), 7, HAND_TO(bob));
    assert_stage(task, Open);
    assert_true(suggested(bob).n == 1 && suggested(ann).n == 0 && card(task)->lapsed == 0);
    expect("", ann, Claim, claim, task);
    expect("", ann, Update, update, task, HAND_TO(bob));
    assert_stage(task, Open);
}

#define RETEXT(words) .set = BOARD_SET_TEXT, .text = TEXT(words)

static void test_the_holder_checks_items_and_changes_no_other_text(void **state)
{
    const struct mk_id task = post(0);

    (void)state;
    expect("", author, Update, update, task, RETEXT("a[ ]\n- [ ] b\n2. [x]"));
    expect("", ann, Claim, claim, task);
    expect("author", bob, Update, update, task, RETEXT("a[ ]\n- [x] b\n2. [x]"));
    expect("author", ann, Update, update, task, RETEXT("a[x]\n- [ ] b\n2. [x]"));
    expect("author", ann, Update, update, task, RETEXT("a[ ]\n- [?] b\n2. [x]"));
    expect("author", ann, Update, update, task, RETEXT("a[ ]\n- [x] b\n2. [x] c"));
    expect("", ann, Update, update, task, RETEXT("a[ ]\n- [x] b\n2. [ ]"));
    assert_int_equal(detail(task)->worked_version, detail(task)->text_version);
    expect("", author, Update, update, task, RETEXT("- [ ] other"));
    expect("", ann, Update, update, task, RETEXT("- [x] other"));
    assert_true(detail(task)->worked_version < detail(task)->text_version);
}

static void test_checklist_items_are_list_entries_outside_code(void **state)
{
    const struct mk_bytes text =
        TEXT("-[ ] no\n- [x](no)\n```\n- [ ] no\n~~~\n```\n  * [X] one\r\n> 10) [ ]\r\n- [");

    (void)state;
    assert_memory_equal(text.p + board_checklist_find(text, 1), "X] one", 6);
    assert_memory_equal(text.p + board_checklist_find(text, 2), " ]\r", 3);
    assert_true(board_checklist_find(text, 0) == 0 && board_checklist_find(text, 3) == 0);
}

static void test_revision_3_keeps_its_rules(void **state)
{
    struct mk_logged e = {mk_logged_Level, .u.level = {mk_state_level(t->plain)}};
    struct mk_id task;

    (void)state;
    while (e.u.level.protocol++ < MK_PROTOCOL_NEWEST)
        twins_apply(t, &e);
    for (uint16_t revision = 1; revision <= 3; revision++)
        twins_apply(t,
                    &(struct mk_logged){mk_logged_Revise, .u.revise = {MK_STR("board"), revision}});
    task = post(0);
    expect("", author, Update, update, task, RETEXT("- [ ] a"));
    expect("", ann, Claim, claim, task);
    expect("author", ann, Update, update, task, RETEXT("- [x] a"));
    expect("author", ann, Update, update, task, .set = BOARD_SET_ASSIGNEE,
           .fields.assignee = {true, bob->peer});
    expect("set", ann, Update, update, task, HAND_TO(bob));
    assert_int_not_equal(set_roles(&t->operator_, ann, bob), 0);
    twins_revise(t);
    expect("", ann, Update, update, task, RETEXT("- [x] a"));
    assert_int_equal(detail(task)->version, 3);
}

/* Applies a signed command to the first replica, under majority trust. */
static bool is_accepted(const struct mk_key *sender, struct board_command c)
{
    const struct mk_write_command one = {.session = ++t->number,
                                         .number = 1,
                                         .end_ms = t->now_ms + 1000,
                                         .command =
                                             mk_encode_in(&t->arena, &board_command_type, &c)};
    struct mk_logged entry = {mk_logged_Write, .u.write = {{&one, 1}}};
    struct mk_applied applied;
    struct mk_outcome outcome;
    struct mk_buf bytes = {0};

    t->plain->trust = (struct mk_trust){MK_TRUST_MAJORITY, 1};
    mk_write_sign(&entry.u.write, sender, &t->roster.deployment);
    mk_buf_put_u8(&bytes, 0);
    mk_encode(&bytes, &mk_logged_type, &entry);
    mk_state_apply(t->plain, ++t->index, mk_arena_keep_bytes(&t->arena, &bytes), &applied);
    assert_false(applied.refused || applied.commands->refused);
    assert_int_equal(
        mk_decode(&outcome, &mk_outcome_type, applied.commands->outcome, &t->arena, NULL), 0);
    return outcome.status == 0;
}

static void host_sends(unsigned host, struct board_command c)
{
    assert_true(is_accepted(&t->members[host], c));
}

static void hosts_send(unsigned n, struct board_command c)
{
    for (unsigned host = 0; host < n; host++)
        host_sends(host, c);
}

static void test_a_late_endorsement_appoints_nobody_again(void **state)
{
    const struct board_command appoint = {board_command_Appoint, .u.appoint = {{&bob->peer, 1}}};

    (void)state;
    hosts_send(2, (struct board_command){board_command_Retain});
    hosts_send(3, appoint);
    hosts_send(2, (struct board_command){board_command_Appoint});
    host_sends(0, appoint);
    assert_int_equal(mk_map_count(twins_surfaces(t), BOARD_ADMINS), 0);
    host_sends(1, appoint);
    assert_int_equal(mk_map_count(twins_surfaces(t), BOARD_ADMINS), 1);
}

static void test_no_single_host_sets_roles_even_with_a_late_endorsement(void **state)
{
    const struct board_command set = {board_command_SetRoles, .u.set_roles = {{&bob->peer, 1}}};

    (void)state;
    hosts_send(2, (struct board_command){board_command_Retain});
    hosts_send(3, set);
    hosts_send(2, (struct board_command){board_command_SetRoles});
    host_sends(0, set);
    assert_int_equal(mk_map_count(twins_surfaces(t), BOARD_ROLES), 0);
    host_sends(1, set);
    assert_int_equal(mk_map_count(twins_surfaces(t), BOARD_ROLES), 1);
}

static void hosts_admit(const struct mk_peer *writer)
{
    const unsigned first = mk_peer_cmp(&t->members[0].peer, &t->members[1].peer) > 0;
    struct mk_admit_share shares[2];
    struct mk_applied applied = {0};

    for (unsigned i = 0; i < 2; i++)
        shares[i] =
            mk_admit_sign(&t->members[i ^ first], &t->roster.deployment, writer, t->now_ms + 1000);
    mk_apply_admit(t->plain, &(struct mk_admit){*writer, {shares, 2}}, &applied);
    assert_false(applied.refused);
}

static void test_the_operator_evicts_only_while_the_hosts_appoint_it(void **state)
{
    const struct board_command evict = {board_command_Evict, .u.evict = {bob->peer}};
    const struct board_command appoint = {board_command_Appoint,
                                          .u.appoint = {{&t->operator_.peer, 1}}};

    (void)state;
    hosts_send(2, (struct board_command){board_command_Retain});
    hosts_send(2, appoint);
    hosts_admit(&t->operator_.peer);
    assert_true(is_accepted(&t->operator_, evict));
    assert_false(is_accepted(&t->operator_, appoint));
    assert_false(is_accepted(&t->operator_, (struct board_command){board_command_Forget}));
    hosts_send(2, (struct board_command){board_command_Appoint});
    assert_false(is_accepted(&t->operator_, evict));
}

static void test_a_late_endorsement_ends_no_later_claim(void **state)
{
    const struct board_command evict = {board_command_Evict, .u.evict = {bob->peer}};
    const struct mk_id task = post(0);

    (void)state;
    hosts_send(2, (struct board_command){board_command_Retain});
    hosts_send(3, evict);
    host_sends(1, (struct board_command){board_command_Claim, .u.claim = {task}});
    host_sends(0, evict);
    assert_int_equal(board_machine_of(mk_state_machine(t->plain))->holds.n, 1);
    host_sends(2, evict);
    assert_int_equal(board_machine_of(mk_state_machine(t->plain))->holds.n, 0);
}

static void test_a_new_key_takes_over_all_tasks_of_the_old_one(void **state)
{
    const struct mk_id done = post(0), open = post(.assignee = {true, author->peer},
                                                   .reviewer = {true, author->peer});
    const struct board_command transfer = {board_command_Transfer,
                                           .u.transfer = {author->peer, bob->peer}};

    (void)state;
    finish(done);
    for (unsigned i = 0; i < BOARD_BATCH_MAX; i++)
        finish(post(0));
    assert_int_equal(command(bob, transfer), MK_EREFUSED);
    assert_int_equal(command(author, transfer), MK_EREFUSED);
    for (unsigned batch = 0; batch < 2; batch++)
        assert_int_equal(command(&t->operator_, transfer), 0);
    assert_int_equal(board_tally_of(twins_surfaces(t), &bob->peer).done, BOARD_BATCH_MAX + 1);
    assert_int_equal(board_tally_of(twins_surfaces(t), &author->peer).done, 0);
    assert_true(mk_peer_eq(&detail(open)->assignee.v, &bob->peer) &&
                mk_peer_eq(&detail(open)->reviewer.v, &bob->peer));
    expect("author", author, Cancel, cancel, open);
    expect("", bob, Cancel, cancel, open);
    expect("", bob, Conclude, conclude, done, CAUSE(Redo));
}

static void test_cycles_are_refused_with_their_path(void **state)
{
    const struct mk_id x = post(0), y = post(.after = {&x, 1}), z = post(.after = {&y, 1});

    (void)state;
    finish(x);
    expect("cycle", author, Update, update, x, .set = BOARD_ADD_AFTER, .fields.after = {&z, 1});
    assert_true(mk_str_is(
        t->outcome.rule,
        mk_arena_printf(&t->arena, "cycle: each would wait for the next: %s -> %s -> %s -> %s",
                        board_name(&x, 4).text, board_name(&z, 4).text, board_name(&y, 4).text,
                        board_name(&x, 4).text)));
    expect("cycle", author, Update, update, y, .set = BOARD_SET_PARENT, .fields.parent = {true, y});
    expect("cycle", author, Update, update, z, .set = BOARD_SET_PARENT, .fields.parent = {true, y});
    expect("", author, Update, update, y, .set = BOARD_SET_PARENT, .fields.parent = {true, z});
    expect("parent", author, Update, update, y, .set = BOARD_SET_PARENT, .fields.parent = {true});
}

static void test_reopening_blocks_dependants_once_nobody_works_on_them(void **state)
{
    const struct mk_id first = post(0), idle = post(.after = {&first, 1}),
                       taken = post(.after = {&first, 1});

    (void)state;
    finish(first);
    expect("", bob, Take, take, taken, 2000);
    expect("", author, Conclude, conclude, first, CAUSE(Redo));
    assert_stage(idle, Blocked);
    assert_stage(taken, Held);
    seconds(3);
    assert_stage(taken, Blocked);
    expect("", author, Cancel, cancel, first);
    expect("", author, Update, update, idle, .set = BOARD_SET_AFTER);
    assert_stage(idle, Open);
    assert_int_equal(card(taken)->stuck, 1);
    expect("", author, Conclude, conclude, first, CAUSE(Redo));
    finish(first);
    assert_stage(taken, Open);
}

static void test_suggestions_follow_priority_parent_and_assignee(void **state)
{
    const struct mk_id epic = post(0), child = post(4, .parent = {true, epic}),
                       bobs = post(1, .assignee = {true, bob->peer});

    (void)state;
    assert_true(suggested(ann).n == 1 && suggested(bob).n == 2 &&
                mk_id_eq(suggested(bob).v, &bobs));
    finish(child);
    expect("", &t->operator_, Evict, evict, bob->peer);
    assert_true(suggested(ann).n == 2 && mk_id_eq(suggested(ann).v, &epic));
}

static void test_workers_of_one_key_have_their_own_claims(void **state)
{
    const struct mk_id x = post(0), y = post(0), z = post(0);

    (void)state;
    expect("", ann, Claim, claim, x);
    expect("worker", ann, Start, start, x, MK_STR("a b"), HOUR_MS);
    expect("", ann, Start, start, x, MK_STR("one"), HOUR_MS);
    expect("held", ann, Start, start, x, MK_STR("two"), HOUR_MS);
    expect("held", ann, Conclude, conclude, x, MK_STR("two"), .fence = 1);
    expect("claims", ann, Start, start, y, MK_STR("two"), HOUR_MS);
    assert_int_equal(command(&t->operator_, (struct board_command){board_command_Retain}), 0);
    expect("", ann, Start, start, y, MK_STR("two"), HOUR_MS);
    expect("claims", ann, Start, start, z, MK_STR("two"), HOUR_MS);
    for (unsigned i = 2; i <= 16; i++)
        expect(i < 16 ? "" : "claims", ann, Start, start, post(0),
               mk_str_of(mk_arena_printf(&t->arena, "%u", i)));
    expect("held", bob, Extend, extend, x, 1, UINT64_MAX);
    expect("open", ann, Extend, extend, z, 0, UINT64_MAX);
    expect("", ann, Extend, extend, x, 1, UINT64_MAX);
    assert_int_equal(card(x)->until_ms - detail(x)->created_ms, 8 * HOUR_MS);
    expect("", author, Cancel, cancel, x);
    assert_true(mk_str_is(detail(x)->former.v, "one"));
}

static void test_a_note_after_an_idle_night_is_dated_in_the_morning(void **state)
{
    const struct mk_id task = post(0);

    (void)state;
    expect("", bob, Update, update, task, .note = TEXT("evening"));
    seconds(2);
    expect("", bob, Update, update, task, .note = TEXT("morning"));
    twins_advance(t, 12 * (uint64_t)HOUR_MS);
    assert_true(record(task, 1)->at_ms - record(task, 0)->at_ms >= 12 * (uint64_t)HOUR_MS);
    assert_int_equal(detail(task)->created_ms, record(task, 0)->at_ms);
}

static const struct board_import_result *import(const struct board_import_item *items, size_t n)
{
    assert_int_equal(
        command(author, (struct board_command){board_command_Import, .u.import = {{items, n}}}), 0);
    return ((struct board_import_results *)mk_decode_in(&t->arena, &board_import_results_type,
                                                        t->outcome.answer))
        ->v;
}

static void test_an_import_goes_on_after_a_bad_item_and_repeats_nothing(void **state)
{
    const struct mk_id task = post(0);
    const struct board_import_item items[] = {
        {.u.task.create = {1000, .fields.priority = 9}},
        {.u.task = {{1001, .fields = {.parent = {true, task}, .after = {&task, 1}}},
                    .stage.tag = board_stage_Done}},
        {board_import_item_Update,
         .u.update = {{task, .nonce = 1, .note = TEXT("old")}, {.created_ms = 5}}}};

    (void)state;
    for (uint32_t tag = board_import_result_Added; tag <= board_import_result_Present; tag++) {
        const struct board_import_result *r = import(items, MK_COUNT(items));

        assert_true(r[0].tag == board_import_result_Refused && r[1].tag == tag && r[2].tag == tag);
    }
    assert_true(detail(task)->children == 1 && detail(task)->open_children == 0);
    assert_true(detail(task)->records == 1 && record(task, 0)->source.v.created_ms == 5);
}

static void test_notes_cannot_crowd_out_a_result(void **state)
{
    const struct mk_id task = post(0);
    struct board_import_item items[BOARD_IMPORT_MAX];

    (void)state;
    for (size_t i = 0; i < MK_COUNT(items); i++)
        items[i] = (struct board_import_item){board_import_item_Update,
                                              .u.update.update = {task, .note = TEXT("x")}};
    while (detail(task)->records < BOARD_RECORDS_MAX / 2)
        import(items, MK_COUNT(items));
    expect("full", bob, Update, update, task, .note = TEXT("x"));
    finish(task);
    expect("", author, Conclude, conclude, task, CAUSE(Redo));
    assert_true(mk_bytes_eq(record(task, detail(task)->records - 2)->text, TEXT("result")));
}

static void test_a_task_that_was_done_before_the_upgrade_reopens_with_its_result(void **state)
{
    struct mk_id task;

    (void)state;
    expect("", author, Post, post, 1, TEXT("old"));
    task = last.id;
    finish(task);
    assert_int_equal(command(author, (struct board_command){board_command_Create}), MK_EREFUSED);
    twins_revise(t);
    expect("", author, Conclude, conclude, task, CAUSE(Redo));
    expect("", bob, Claim, claim, task);
    assert_true(mk_bytes_eq(last.body, TEXT("old")) &&
                mk_bytes_eq(record(task, 0)->text, TEXT("result")));
}

static void test_invariants_hold_under_seeded_work(void **state)
{
    unsigned accepted[BOARD_COMMANDS] = {0};

    (void)state;
    for (uint8_t seed = 0; seed < 12; seed++) {
        struct mk_id choices[160] = {{{seed}}};

        for (size_t i = 0; i < MK_COUNT(choices); i++)
            choices[i] = mk_hash(MK_ID_BYTES(&choices[i > 0 ? i - 1 : 0]));
        print_message("# seed %u\n", seed);
        board_run_workload(MK_BYTES(choices, sizeof choices), accepted);
    }
    for (unsigned tag = board_command_Retain; tag < BOARD_COMMANDS; tag++)
        assert_true(accepted[tag] >= 10 || tag == board_command_Extend ||
                    tag == board_command_Rewritten ||
                    (tag >= board_command_Restore && tag <= board_command_Adopt));
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_an_edit_keeps_the_old_text_and_a_result_names_its_version),
        CASE(test_long_texts_are_whole_and_released_readers_get_their_start),
        CASE(test_a_worker_may_only_add_blockers_which_costs_no_attempt),
        CASE(test_reviewers_and_admins_decide_but_no_reviewer_on_its_own_work),
        CASE(test_an_editor_triages_but_neither_rewrites_nor_reviews),
        CASE(test_a_reader_changes_nothing_and_is_given_no_work),
        CASE(test_only_the_holder_hands_a_task_over),
        CASE(test_the_holder_checks_items_and_changes_no_other_text),
        CASE(test_checklist_items_are_list_entries_outside_code),
        CASE(test_no_single_host_sets_roles_even_with_a_late_endorsement),
        cmocka_unit_test_setup_teardown(test_revision_3_keeps_its_rules, setup_unrevised, teardown),
        CASE(test_a_late_endorsement_appoints_nobody_again),
        CASE(test_the_operator_evicts_only_while_the_hosts_appoint_it),
        CASE(test_a_late_endorsement_ends_no_later_claim),
        CASE(test_a_new_key_takes_over_all_tasks_of_the_old_one),
        CASE(test_cycles_are_refused_with_their_path),
        CASE(test_reopening_blocks_dependants_once_nobody_works_on_them),
        CASE(test_suggestions_follow_priority_parent_and_assignee),
        CASE(test_workers_of_one_key_have_their_own_claims),
        CASE(test_a_note_after_an_idle_night_is_dated_in_the_morning),
        CASE(test_an_import_goes_on_after_a_bad_item_and_repeats_nothing),
        CASE(test_notes_cannot_crowd_out_a_result),
        cmocka_unit_test_setup_teardown(
            test_a_task_that_was_done_before_the_upgrade_reopens_with_its_result, setup_unrevised,
            teardown),
        cmocka_unit_test(test_invariants_hold_under_seeded_work),
    };

    for (size_t i = 0; i < sizeof long_text; i++)
        long_text[i] = "é"[i % 2];
    return cmocka_run_group_tests(tests, NULL, NULL);
}
