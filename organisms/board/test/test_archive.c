/* test_archive.c - who may move tasks into the archive and back, and hosts' old records. */
#include "test_archive.h"

#include "board/state.h"

#include "kit/numbers.h"

static struct bed bed;
static const struct mk_key *author, *hosts;
static uint64_t nonce;

static int setup(void **state)
{
    (void)state;
    bed = bed_open(SMALL_BOARD);
    author = &bed.t->stranger;
    hosts = bed.t->members;
    nonce = 0;
    bed_begin_archive(&bed);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    return !bed_close(&bed);
}

#define accepted(by, ...) assert_int_equal(bed_send(&bed, by, COMMAND(__VA_ARGS__)), 0)
#define refused(start, status) assert_true((status) != 0 && bed_refused_with(&bed, start))
#define REOPEN(id) COMMAND(Conclude, conclude, id, .cause = {true, {board_cause_Redo}})

static struct mk_id id_of(uint64_t n)
{
    return society_posted_id("task|", &bed.t->example.start.deployment, &author->peer, n);
}

static struct mk_id import(enum board_stage_tag stage, struct board_fields fields)
{
    const struct board_import_item item = {
        .u.task = {{++nonce, .text = TEXT("work"), .fields = fields}, {MK_STR("bd")}, {stage}}};

    accepted(author, Import, import, {&item, 1});
    return id_of(nonce);
}
#define done(...) import(board_stage_Done, (struct board_fields){__VA_ARGS__})

static bool is_on_board(struct mk_id id)
{
    return bed_get(&bed, BOARD_TASKS, &id) != NULL;
}

/* Ends enough tasks that all earlier ones are sealed. */
static void push_out(void)
{
    for (unsigned i = 0; i < KEPT + 2; i++)
        done(0);
}

static void archive_all(void)
{
    push_out();
    bed_settle(&bed);
}

/* --- leaving ---------------------------------------------------------------------------------- */

static void test_tasks_leave_only_once_a_quorum_has_the_segment(void **state)
{
    const struct mk_id task = done(0);

    (void)state;
    push_out();
    refused("operator", bed_store_as(&bed, author));
    refused("operator", bed_store_as(&bed, &bed.t->operator_));
    for (unsigned i = 0; i < 2; i++)
        assert_int_equal(bed_store_as(&bed, &hosts[2]), 0);
    assert_true(is_on_board(task));
    assert_int_equal(bed_store_as(&bed, &hosts[0]), 0);
    assert_false(is_on_board(task));
    assert_true(mk_bytes_eq(bed_task(&bed, &task).text.v, TEXT("work")));
    assert_int_equal(bed_archive(&bed)->receipts.n, 0);
}

static void test_a_task_that_changes_after_it_is_sealed_stays(void **state)
{
    const struct mk_id noted = done(0), other = done(0);

    (void)state;
    push_out();
    accepted(author, Update, update, noted, .note = TEXT("late"));
    bed_settle(&bed);
    assert_true(is_on_board(noted) && !is_on_board(other));
    archive_all();
    assert_false(is_on_board(noted));
    assert_true(mk_bytes_eq(bed_task(&bed, &noted).timeline.v[1].text, TEXT("late")));
}

static void test_forget_removes_nothing(void **state)
{
    const struct mk_id task = done(0);

    (void)state;
    refused("archive", bed_send(&bed, &bed.t->operator_, COMMAND(Forget, forget, {&task, 1})));
    assert_true(bed_close(&bed));
    bed = bed_open(SMALL_BOARD); /* its hosts have not begun the archive yet */
    refused("archive", bed_send(&bed, &bed.t->members[0], COMMAND(Forget, forget, {&task, 1})));
}

static void test_a_blocker_of_an_open_task_stays_longer(void **state)
{
    const struct mk_id blocker = done(0), other = done(0);

    (void)state;
    import(board_stage_Open, (struct board_fields){.after = {&blocker, 1}});
    archive_all();
    assert_true(is_on_board(blocker) && !is_on_board(other));
}

static void test_an_archived_id_is_not_posted_again(void **state)
{
    const struct board_command post = COMMAND(Post, post, 9999, TEXT("once"));
    const struct mk_id task = id_of(9999);

    (void)state;
    assert_int_equal(bed_send(&bed, author, post), 0);
    accepted(author, Cancel, cancel, task);
    archive_all();
    refused(BOARD_ARCHIVED, bed_send(&bed, author, post));
    assert_int_equal(bed_restore(&bed, &task), 0);
    assert_int_equal(bed_send(&bed, author, post), 0);
    refused("nonce", bed_send(&bed, author, COMMAND(Post, post, 9999, TEXT("another"))));
    assert_int_equal(bed_task(&bed, &task).card.stage.tag, board_stage_Cancelled);
}

/* --- coming back ------------------------------------------------------------------------------ */

static void test_only_the_present_record_is_restored(void **state)
{
    const struct mk_id task = done(0), other = done(0);
    struct mk_bytes record, first;
    struct board_archived forged;

    (void)state;
    archive_all();
    first = bed_record(&bed, &task);
    assert_int_equal(board_archived_decode(&forged, first, &bed.t->arena, NULL), 0);
    forged.text.v = TEXT("fake");
    record = mk_encode_in(&bed.t->arena, &board_archived_type, &forged);
    refused("record", bed_send_parts(&bed, author, board_command_Restore, &task, record));
    refused("record", bed_send_parts(&bed, author, board_command_Restore, &other, first));
    assert_int_equal(bed_restore(&bed, &task), 0);
    accepted(author, Update, update, task, .note = TEXT("later"));
    assert_int_equal(bed_send_parts(&bed, author, board_command_Restore, &task, first), 0);
    archive_all();
    refused("record", bed_send_parts(&bed, author, board_command_Restore, &task, first));
    assert_int_equal(bed_task(&bed, &task).timeline.n, 2);
}

static void test_a_large_record_comes_back_in_parts(void **state)
{
    static uint8_t note[BOARD_TEXT_MAX];
    const struct mk_id task = done(0);
    struct mk_bytes record;
    uint8_t *junk;

    (void)state;
    for (note[0] = 0; note[0] < 8; note[0]++)
        accepted(author, Update, update, task, .note = MK_BYTES(note, sizeof note));
    done(0);
    bed_settle(&bed);
    record = bed_record(&bed, &task);
    junk = mk_arena_take(&bed.t->arena, record.n);
    assert_int_equal(board_part_count(record.n), 3);
    refused("part", bed_send(&bed, author,
                             (struct board_command){board_command_Restore,
                                                    .u.restore = board_part_of(&task, record, 2)}));
    for (uint32_t i = 0; i < 3; i++) { /* another key's parts do not disturb */
        bed_send(&bed, &hosts[0],
                 (struct board_command){board_command_Restore,
                                        .u.restore =
                                            board_part_of(&task, MK_BYTES(junk, record.n), i / 2)});
        assert_int_equal(
            bed_send(&bed, author,
                     (struct board_command){board_command_Restore,
                                            .u.restore = board_part_of(&task, record, i)}),
            0);
    }
    assert_true(is_on_board(task));
    assert_int_equal(bed_task(&bed, &task).timeline.v[8].text.p[0], 7);
    assert_int_equal(bed_archive(&bed)->staged.n, 2);
    twins_advance(bed.t, COA_HOUR_MS);
    assert_int_equal(bed_archive(&bed)->staged.n, 0);
}

static void test_a_returning_task_closes_no_cycle(void **state)
{
    const struct mk_id first = done(0), harmless = done(0);
    const struct mk_id both[] = {first, harmless};
    const struct mk_id second = done(.after = {both, 2}, .parent = {true, first});
    const struct board_import_item links = {
        board_import_item_Update,
        .u.update = {{first, .set = BOARD_SET_PARENT | BOARD_SET_AFTER,
                      .fields = {.parent = {true, second}, .after = {&second, 1}}}}};
    struct board_archived back;

    (void)state;
    archive_all();
    assert_int_equal(bed_restore(&bed, &first), 0);
    accepted(author, Import, import, {&links, 1});
    assert_int_equal(bed_restore(&bed, &second), 0);
    back = bed_task(&bed, &second);
    assert_true(back.card.after.n == 1 && mk_id_eq(back.card.after.v, &harmless));
    assert_true(!back.detail.parent.some && bed_task(&bed, &first).detail.children == 0);
    assert_int_equal(back.timeline.v[back.timeline.n - 1].kind.u.edited.from.after.n, 2);
}

/* --- old archives ----------------------------------------------------------------------------- */

/* The record of a cancelled task that the board has forgotten. */
static struct board_archived old_record(struct mk_id id, struct mk_bytes text)
{
    return (struct board_archived){
        {id, BOARD_NAME_BYTES, .author = author->peer, .stage = {board_stage_Cancelled}},
        {.author = author->peer, .state = {board_state_Parked}},
        {id, .version = 1},
        .text = {true, text}};
}

static int offer(const struct mk_key *by, const struct board_archived *v, size_t n)
{
    struct mk_buf all = {0};
    struct mk_bytes segment;
    struct mk_id hash;

    for (size_t i = 0; i < n; i++)
        board_segment_put(&all, &v[i]);
    segment = mk_arena_keep_bytes(&bed.t->arena, &all);
    hash = mk_hash(segment);
    return bed_send_parts(&bed, by, board_command_Adopt, &hash, segment);
}

static void adopt(unsigned host, struct board_archived r)
{
    assert_int_equal(offer(&hosts[host], &r, 1), 0);
    bed_settle(&bed);
}

static const struct mk_peer *stated_by(struct mk_id id)
{
    const struct board_place place = bed_place(&bed, &id, sizeof id);

    assert_true(place.size > 0);
    return board_segment_stated_by(bed_get(&bed, BOARD_SEGMENTS, &place.segment), place.position);
}

static void assert_counts(uint32_t cancelled, uint32_t stated)
{
    const struct board_archive_tally all = bed_tally(&bed, &everybody);
    const struct board_archive_tally own = bed_tally(&bed, &author->peer);

    assert_true(all.cancelled == cancelled && all.stated == stated);
    assert_true(own.cancelled == cancelled && own.stated == stated);
}

static void test_one_host_only_states_and_a_quorum_certifies(void **state)
{
    const struct mk_id parent = done(0), task = id_of(9999);
    struct board_archived truth = old_record(task, TEXT("true"));

    (void)state;
    truth.detail.parent = (struct mk_opt_id){true, parent};
    refused("operator", offer(author, &truth, 1));
    adopt(2, old_record(task, TEXT("invented")));
    adopt(2, old_record(task, TEXT("invented")));
    assert_true(mk_peer_eq(stated_by(task), &hosts[2].peer));
    refused("task: too few hosts", bed_restore(&bed, &task));
    refused("after", bed_send(&bed, author, COMMAND(Plan, plan, 7777, .after = {&task, 1})));
    adopt(0, truth);
    assert_counts(2, 2);
    assert_int_equal(bed_task(&bed, &parent).detail.children, 0);
    adopt(1, truth);
    adopt(2, truth);
    assert_null(stated_by(task));
    assert_counts(1, 0);
    assert_int_equal(bed_task(&bed, &parent).detail.children, 1);
    assert_int_equal(bed_restore(&bed, &task), 0);
    assert_int_equal(bed_send(&bed, author, REOPEN(task)), 0);
    assert_true(mk_bytes_eq(bed_task(&bed, &task).text.v, TEXT("true")));
    assert_int_equal(bed_task(&bed, &parent).detail.open_children, 1);
}

static void test_hosts_that_offer_at_once_make_one_segment(void **state)
{
    const struct board_archived r = old_record(id_of(9999), TEXT("true"));

    (void)state;
    for (unsigned i = 0; i < 4; i++)
        assert_int_equal(offer(&hosts[i % 2], &r, 1), 0);
    refused("full", offer(&hosts[0], &r, 1));
    bed_settle(&bed);
    assert_null(stated_by(r.card.id));
    assert_int_equal(bed_tally(&bed, &everybody).segments, 1);
}

static void test_a_statement_displaces_no_task_and_takes_no_name(void **state)
{
    const struct mk_id archived = done(0);
    struct mk_id present, similar = archived;

    (void)state;
    archive_all();
    present = done(0);
    similar.b[BOARD_NAME_BYTES] ^= 1;
    adopt(2, old_record(archived, TEXT("invented")));
    adopt(2, old_record(present, TEXT("invented")));
    adopt(2, old_record(id_of(nonce + 1), TEXT("invented")));
    assert_counts(1, 1);
    assert_true(is_on_board(done(0)));
    assert_counts(0, 0);
    adopt(2, old_record(similar, TEXT("invented")));
    assert_memory_equal(bed_place(&bed, &archived, BOARD_NAME_BYTES).task.b, &archived,
                        sizeof archived);
    assert_int_equal(bed_place(&bed, &similar, sizeof similar).name_bytes, BOARD_NAME_BYTES + 1);
    assert_true(mk_bytes_eq(bed_task(&bed, &archived).text.v, TEXT("work")));
    assert_true(mk_bytes_eq(bed_task(&bed, &present).text.v, TEXT("work")));
}

static void test_malformed_offers_are_refused(void **state)
{
    struct board_archived v[] = {old_record(id_of(1), TEXT("a")), old_record(id_of(1), TEXT("b"))};
    const struct mk_id other_hash = id_of(2);
    struct mk_buf segment = {0};

    (void)state;
    board_segment_put(&segment, &v[0]);
    refused("record", bed_send_parts(&bed, &hosts[0], board_command_Adopt, &other_hash,
                                     mk_arena_keep_bytes(&bed.t->arena, &segment)));
    refused("record", offer(&hosts[0], v, 2));
    v[0].card.stage.tag = board_stage_Open;
    refused("record", offer(&hosts[0], v, 1));
    v[1].detail.author = MK_STR("\033[2J");
    refused("record", offer(&hosts[0], &v[1], 1));
}

/* Ids can be chosen so that they share a bucket, and a new task's may begin like an archived one.
 */
static void test_a_crowded_bucket_keeps_every_task_and_name(void **state)
{
    static struct board_archived v[3 * BOARD_PAGE_ENTRIES];
    struct mk_id next = id_of(1), id = next;

    (void)state;
    for (unsigned i = 0; i < MK_COUNT(v); i++) {
        id.b[BOARD_NAME_BYTES - 1] = (uint8_t)(next.b[BOARD_NAME_BYTES - 1] + MK_COUNT(v) - 1 - i);
        id.b[BOARD_NAME_BYTES] = next.b[BOARD_NAME_BYTES] ^ 1;
        v[i] = old_record(id, TEXT("old"));
        v[i].detail.source = (struct board_opt_source){true, {MK_STR("bd")}};
    }
    for (unsigned host = 0; host < 2; host++)
        assert_int_equal(offer(&hosts[host], v, MK_COUNT(v)), 0);
    bed_settle(&bed);
    next = done(0);
    assert_int_equal(bed_task(&bed, &next).card.name_bytes, BOARD_NAME_BYTES + 1);
    for (unsigned i = 0; i < MK_COUNT(v); i += 40)
        assert_int_equal(bed_restore(&bed, &v[i].card.id), 0);
    for (unsigned i = 0; i < MK_COUNT(v); i++)
        assert_int_equal(bed_place(&bed, &v[i].card.id, BOARD_NAME_BYTES).size > 0, i % 40 != 0);
}

/* A host chooses the ids that it offers, and one command looks up hundreds of them. */
static void test_a_lookup_keeps_no_copy_of_its_bucket(void **state)
{
    static struct board_archived v[3 * BOARD_PAGE_ENTRIES];
    struct mk_id id = id_of(1);
    struct mk_arena arena = {0};

    (void)state;
    for (unsigned i = 0; i < MK_COUNT(v); i++) {
        id.b[BOARD_NAME_BYTES] = (uint8_t)i;
        v[i] = old_record(id, TEXT("old"));
    }
    assert_int_equal(offer(&hosts[0], v, MK_COUNT(v)), 0);
    bed_settle(&bed);
    const struct board_place place = bed_place(&bed, &id, sizeof id);

    assert_non_null(board_place_of_record(twins_surfaces(bed.t), &id, &place.hash, &arena));
    assert_in_range(arena.used, sizeof place, 2 * sizeof place);
    mk_arena_done(&arena);
}

static void test_an_earlier_transfer_applies_to_adopted_records(void **state)
{
    const struct mk_id task = id_of(9999);

    (void)state;
    accepted(&bed.t->operator_, Transfer, transfer, author->peer, hosts[0].peer);
    accepted(&bed.t->operator_, Transfer, transfer, author->peer, hosts[0].peer);
    assert_int_equal(mk_map_count(twins_surfaces(bed.t), BOARD_TRANSFERS), 1);
    adopt(0, old_record(task, TEXT("old")));
    adopt(1, old_record(task, TEXT("old")));
    assert_int_equal(bed_tally(&bed, &hosts[0].peer).cancelled, 1);
    assert_int_equal(bed_restore(&bed, &task), 0);
    assert_int_equal(bed_tally(&bed, &hosts[0].peer).cancelled, 0);
    refused("author", bed_send(&bed, author, REOPEN(task)));
    assert_int_equal(bed_send(&bed, &hosts[0], REOPEN(task)), 0);
}

static void test_a_host_states_only_so_many_records_of_a_bucket(void **state)
{
    static struct board_archived v[BOARD_PAGE_ENTRIES + 1];
    struct mk_id id = id_of(1);

    (void)state;
    twins_distrust(bed.t);
    for (unsigned i = 0; i < MK_COUNT(v); i++) {
        id.b[BOARD_NAME_BYTES] = (uint8_t)i;
        v[i] = old_record(id, TEXT("old"));
    }
    refused("full", offer(&hosts[2], v, MK_COUNT(v)));
    assert_int_equal(offer(&hosts[2], v + 1, MK_COUNT(v) - 1), 0);
    bed_settle(&bed);
    refused("full", offer(&hosts[2], v, 1));
    adopt(2, old_record(id_of(2), TEXT("in another bucket")));
    adopt(0, v[0]);
    adopt(2, v[0]); /* a confirmation takes no room */
    assert_null(stated_by(v[0].card.id));
}

static void test_a_host_states_only_so_many_bytes(void **state)
{
    const struct board_adopter nearly = {hosts[2].peer, BOARD_ADOPTED_BYTES_MAX - 100000};
    const struct board_archived r = old_record(id_of(2), TEXT("old"));

    (void)state;
    twins_distrust(bed.t);
    coa_table_put(&board_machine_of(mk_state_machine(bed.t->plain))->archive.adopters, &nearly);
    coa_table_put(&board_machine_of(mk_state_machine(bed.t->restored))->archive.adopters, &nearly);
    adopt(2, old_record(id_of(1), TEXT("old")));
    refused("full: a host adds 4 GiB", offer(&hosts[2], &r, 1));
    adopt(0, r);
}

/* Parts of one byte stand for a host's earlier ones, which would make each snapshot large. */
static void test_a_host_displaces_only_its_own_parts(void **state)
{
    static const uint8_t whole[BOARD_PART_BYTES + 1];
    const size_t many = 2 * (size_t)board_part_count(BOARD_SEGMENT_MAX);
    const struct board_staged honest[] = {{author->peer}, {hosts[0].peer}};

    (void)state;
    twins_distrust(bed.t);
    for (size_t k = 0; k < 2; k++) {
        struct board_machine *b =
            board_machine_of(mk_state_machine(k == 0 ? bed.t->plain : bed.t->restored));

        for (size_t i = 0; i < many; i++) {
            struct board_staged row =
                i < MK_COUNT(honest) ? honest[i] : (struct board_staged){hosts[2].peer, id_of(i)};

            row.at_ms = b->progress.now_ms;
            row.bytes = TEXT("x");
            coa_table_put(&b->archive.staged, &row);
        }
    }
    assert_int_equal(
        bed_send(&bed, &hosts[2],
                 (struct board_command){
                     board_command_Adopt,
                     .u.adopt = board_part_of(&MK_ZERO_ID, MK_BYTES(whole, sizeof whole), 0)}),
        0);
    for (size_t i = 0; i < MK_COUNT(honest); i++)
        assert_non_null(coa_table_find(&bed_archive(&bed)->staged, &honest[i]));
    assert_true(bed_archive(&bed)->staged.n < many * 2 / 3);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_tasks_leave_only_once_a_quorum_has_the_segment),
        TEST(test_a_task_that_changes_after_it_is_sealed_stays),
        TEST(test_forget_removes_nothing),
        TEST(test_a_blocker_of_an_open_task_stays_longer),
        TEST(test_an_archived_id_is_not_posted_again),
        TEST(test_only_the_present_record_is_restored),
        TEST(test_a_large_record_comes_back_in_parts),
        TEST(test_a_returning_task_closes_no_cycle),
        TEST(test_one_host_only_states_and_a_quorum_certifies),
        TEST(test_hosts_that_offer_at_once_make_one_segment),
        TEST(test_a_statement_displaces_no_task_and_takes_no_name),
        TEST(test_malformed_offers_are_refused),
        TEST(test_a_crowded_bucket_keeps_every_task_and_name),
        TEST(test_a_lookup_keeps_no_copy_of_its_bucket),
        TEST(test_an_earlier_transfer_applies_to_adopted_records),
        TEST(test_a_host_states_only_so_many_records_of_a_bucket),
        TEST(test_a_host_states_only_so_many_bytes),
        TEST(test_a_host_displaces_only_its_own_parts),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
