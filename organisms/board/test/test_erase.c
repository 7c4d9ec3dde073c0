/* test_erase.c - who may erase a text, and that no part of the board's state keeps it. */
#include "test_archive.h"

#include "board/erasing.h"
#include "kit/numbers.h"

#include <mosaik/erasure.h>

#define SECRET "sk-4f9a1c7e55"
#define WHOLE(Kind, index) ((struct board_cut){{board_slot_kind_##Kind}, index})
#define accepted(by, ...) assert_int_equal(bed_send(&bed, by, COMMAND(__VA_ARGS__)), 0)
#define refused(start, status) assert_true((status) != 0 && bed_refused_with(&bed, start))
#define assert_text(bytes, text) assert_true(mk_bytes_eq(bytes, TEXT(text)))

static struct bed bed;
static const struct mk_key *author, *worker, *admin, *hosts;
static uint64_t nonce;

static int setup(void **state)
{
    (void)state;
    bed = bed_open(SMALL_BOARD);
    author = &bed.t->stranger;
    hosts = bed.t->members;
    worker = &hosts[1];
    admin = &hosts[2];
    nonce = 0;
    bed_begin_archive(&bed);
    accepted(&bed.t->operator_, Appoint, appoint, {&admin->peer, 1});
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    return !bed_close(&bed);
}

static struct mk_id id_of(uint64_t n)
{
    return society_posted_id("task|", &bed.t->example.start.deployment, &author->peer, n);
}

static struct mk_id post(struct mk_bytes text, bool review)
{
    accepted(author, Create, create, ++nonce, .text = text, .fields.review = review);
    return id_of(nonce);
}

static struct mk_id import_done(struct mk_bytes text)
{
    const struct board_import_item item = {
        .u.task = {{++nonce, .text = text}, {MK_STR("bd")}, {board_stage_Done}}};

    accepted(author, Import, import, {&item, 1});
    return id_of(nonce);
}

static bool has_secret(struct mk_bytes bytes)
{
    return bytes.n > 0 && memmem(bytes.p, bytes.n, SECRET, strlen(SECRET)) != NULL;
}

/* A snapshot has the tables, the maps, the retained commits and the stored answers. */
static bool state_has_secret(void)
{
    struct mk_buf snapshot = {0};
    bool found;

    mk_state_snapshot(bed.t->plain, &snapshot);
    found = has_secret(mk_buf_bytes(&snapshot));
    mk_buf_done(&snapshot);
    return found;
}

static int erase_cuts(const struct mk_key *by, struct mk_id task, struct board_cuts cuts)
{
    const struct board_detail *detail = bed_get(&bed, BOARD_DETAILS, &task);

    return bed_send(&bed, by,
                    COMMAND(Erase, erase, task, .version = detail != NULL ? detail->version : 0,
                            .cuts = cuts, .everything = cuts.n == 0));
}

static int erase_one(const struct mk_key *by, struct mk_id task, struct board_cut cut)
{
    return erase_cuts(by, task, (struct board_cuts){&cut, 1});
}

static int erase_all(const struct mk_key *by, struct mk_id task)
{
    return erase_cuts(by, task, (struct board_cuts){0});
}

static int erase_secret(const struct mk_key *by, struct mk_id task)
{
    const struct board_archived whole = bed_task(&bed, &task);
    const struct board_slots slots = board_slots_of(&whole, &bed.t->arena);
    struct board_cut cuts[32];
    size_t n = 0;

    for (const struct board_slot *s = slots.v; s < slots.v + slots.n; s++) {
        const uint8_t *at = memmem(s->text.p, s->text.n, SECRET, strlen(SECRET));

        if (at != NULL)
            cuts[n++] = (struct board_cut){
                {s->kind}, s->index, (uint32_t)(at - s->text.p), sizeof SECRET - 1};
    }
    assert_true(n > 0);
    return erase_cuts(by, task, (struct board_cuts){cuts, n});
}

static struct board_erased answer(void)
{
    struct board_erased erased;

    assert_int_equal(mk_decode(&erased, &board_erased_type, bed.t->outcome.answer, NULL, NULL), 0);
    return erased;
}

static bool is_erased(uint64_t trace)
{
    return mk_stream_is_erased(twins_surfaces(bed.t), BOARD_TRACES, trace);
}

/* --- on the board ----------------------------------------------------------------------------- */

static void test_a_secret_leaves_every_copy_and_the_rest_stays(void **state)
{
    const struct mk_str tags[] = {MK_STR("api"), MK_STR(SECRET)};
    const struct mk_id other = post(TEXT("other"), false), task = post(TEXT("Use " SECRET), true);
    struct board_archived r;
    struct mk_id hash;

    (void)state;
    accepted(author, Update, update, task, .set = BOARD_SET_TEXT | BOARD_SET_TAGS,
             .text = TEXT("Try " SECRET " now\nmore"), .fields.tags = {tags, 2},
             .note = TEXT("a " SECRET " b"));
    accepted(worker, Claim, claim, task);
    accepted(worker, Fail, fail, task, 1, MK_STR("bad " SECRET));
    accepted(worker, Claim, claim, task);
    accepted(worker, Done, done, task, 2, TEXT("first " SECRET));
    accepted(author, Redo, redo, task, 2, MK_STR("not " SECRET));
    accepted(worker, Claim, claim, task);
    accepted(worker, Done, done, task, 3, TEXT("used " SECRET));
    assert_int_equal(erase_secret(author, task), 0);
    assert_true(answer().erased == 5 && answer().denied == 3 && state_has_secret());
    assert_int_equal(erase_secret(worker, task), 0);
    assert_false(state_has_secret());
    accepted(author, Accept, accept, task, 3);
    r = bed_task(&bed, &task);
    assert_text(r.text.v, "Try [erased] now\nmore");
    assert_text(board_archived_result(&r), "used [erased]");
    assert_true(mk_str_is(r.card.title, "Try [erased] now") && r.card.tags.n == 1);
    hash = mk_hash(r.text.v);
    assert_true(mk_id_eq(&hash, &r.card.text));
    hash = mk_hash(board_archived_result(&r));
    assert_true(mk_id_eq(&hash, &r.card.result.v.hash));
    r.timeline.v += r.timeline.n - 3;
    assert_true(board_record_is_erasure(&r.timeline.v[0]) && r.timeline.v[0].at_ms > 0);
    assert_true(mk_peer_eq(&r.timeline.v[0].by, &author->peer) &&
                mk_peer_eq(&r.timeline.v[1].by, &worker->peer));
    assert_true(is_erased(r.card.posted) && !is_erased(bed_task(&bed, &other).card.posted));
}

static void test_only_the_writer_and_admins_erase(void **state)
{
    const struct mk_id task = post(TEXT("- [ ] step"), false);

    (void)state;
    accepted(worker, Claim, claim, task);
    accepted(worker, Update, update, task, .set = BOARD_SET_TEXT, .text = TEXT("- [x] step"),
             .note = TEXT("mine"));
    refused("author", erase_one(worker, task, WHOLE(Text, 0))); /* a check mark is no writing */
    refused("author", erase_one(worker, task, WHOLE(Entry, 1)));
    refused("author", erase_one(author, task, WHOLE(Entry, 2)));
    accepted(&bed.t->operator_, SetRoles, set_roles, .editors = {&hosts[0].peer, 1});
    refused("author", erase_all(&hosts[0], task));
    assert_int_equal(erase_one(author, task, WHOLE(Entry, 1)), 0);
    refused("author", erase_one(worker, task, WHOLE(Text, 0)));
    assert_int_equal(erase_all(admin, task), 0);
    assert_int_equal(answer().erased, 2);
    refused("nothing", erase_all(admin, task));
    refused("cuts", erase_one(admin, task, WHOLE(Entry, 3))); /* the record of an erasure */
}

static void test_a_new_key_erases_what_the_old_one_wrote(void **state)
{
    const struct mk_id task = post(TEXT("work"), false);

    (void)state;
    accepted(worker, Update, update, task, .note = TEXT(SECRET));
    accepted(&bed.t->operator_, Transfer, transfer, worker->peer, hosts[0].peer);
    assert_int_equal(erase_secret(&hosts[0], task), 0);
    assert_false(state_has_secret());
}

static void test_repeating_a_text_gives_no_right_to_its_trace(void **state)
{
    const struct mk_id task = post(TEXT("work"), false);

    (void)state;
    accepted(&hosts[0], Claim, claim, task);
    accepted(&hosts[0], Fail, fail, task, 1, MK_STR("work"));
    accepted(worker, Claim, claim, task);
    accepted(worker, Fail, fail, task, 2, MK_STR("work"));
    assert_int_equal(erase_all(worker, task), 0);
    assert_true(!is_erased(1) && !is_erased(3) && is_erased(5));
}

static void test_an_admin_erases_few_texts_of_others_in_a_day(void **state)
{
    const struct mk_id task = post(TEXT("work"), false);

    (void)state;
    for (unsigned i = 0; i <= BOARD_ERASED_OF_OTHERS; i++)
        accepted(worker, Update, update, task, .note = TEXT("note"));
    refused("limit", erase_all(admin, task));
    for (unsigned i = 0; i < BOARD_ERASED_OF_OTHERS; i++)
        assert_int_equal(erase_one(admin, task, WHOLE(Entry, i)), 0);
    twins_advance(bed.t, 3 * (uint64_t)COA_DAY_MS); /* it had stood still */
    refused("limit", erase_one(admin, task, WHOLE(Text, 0)));
    accepted(admin, Update, update, task, .note = TEXT(SECRET));
    assert_int_equal(erase_secret(admin, task), 0);
    accepted(&bed.t->operator_, Transfer, transfer, admin->peer, hosts[0].peer);
    accepted(&bed.t->operator_, Appoint, appoint, {&hosts[0].peer, 1});
    refused("limit", erase_one(&hosts[0], task, WHOLE(Text, 0)));
    twins_advance(bed.t, 1000);
    twins_advance(bed.t, 1000);
    twins_advance(bed.t, COA_DAY_MS);
    assert_int_equal(erase_all(&hosts[0], task), 0);
}

static void test_erasures_leave_the_room_that_work_needs(void **state)
{
    const struct mk_id task = post(TEXT("work"), false);
    const struct board_detail *detail;

    (void)state;
    for (unsigned i = 0; i < BOARD_RECORDS_MAX / 2; i++)
        accepted(worker, Update, update, task, .note = TEXT("note"));
    for (unsigned i = 0; i <= BOARD_ERASURES_PAST_NOTES; i++)
        assert_int_equal(erase_one(worker, task, WHOLE(Entry, i)), 0);
    detail = bed_get(&bed, BOARD_DETAILS, &task);
    assert_int_equal(detail->records, BOARD_RECORDS_MAX / 2 + BOARD_ERASURES_PAST_NOTES);
}

static void test_bad_or_outdated_cuts_change_nothing(void **state)
{
    const struct mk_id task = post(TEXT("0123456789"), false);
    const struct board_cut overlap[] = {{.offset = 0, .length = 4}, {.offset = 3, .length = 2}};
    const struct board_import_item again = {
        board_import_item_Update,
        .u.update.update = {task, .set = BOARD_SET_TEXT, .text = TEXT("0123456789")}};

    (void)state;
    refused("cuts", erase_cuts(author, task, (struct board_cuts){overlap, 2}));
    refused("cuts", erase_one(author, task, (struct board_cut){.offset = UINT32_MAX, .length = 2}));
    refused("cuts", erase_one(author, task, WHOLE(Entry, 0)));
    refused("version", bed_send(&bed, author, COMMAND(Erase, erase, task, .everything = true)));
    assert_int_equal(erase_one(author, task, overlap[0]), 0);
    refused("version", bed_send(&bed, author,
                                COMMAND(Update, update, task, .if_version = 1,
                                        .set = BOARD_SET_TEXT, .text = TEXT("0123456789 more"))));
    accepted(author, Import, import, {&again, 1});
    assert_text(bed_task(&bed, &task).text.v, "****456789");
}

static void test_cuts_do_not_apply_to_a_record_that_an_import_has_replaced(void **state)
{
    struct board_import_item item = {.u.task = {{1, .text = TEXT("work")}, .extra = TEXT("old")}};

    (void)state;
    accepted(author, Import, import, {&item, 1});
    item = (struct board_import_item){
        board_import_item_Revise,
        .u.revise = {.update = {id_of(1), .nonce = 1}, .records = 1, .extra = TEXT("new")}};
    accepted(author, Import, import, {&item, 1});
    refused("version", bed_send(&bed, author,
                                COMMAND(Erase, erase, id_of(1), .version = 1,
                                        .cuts = {&WHOLE(Entry, 0), 1}, .records = 1)));
    accepted(author, Erase, erase, id_of(1), .version = 1, .cuts = {&WHOLE(Entry, 0), 1},
             .records = 2);
}

static void test_what_only_a_trace_has_is_erased_too(void **state)
{
    struct mk_id task;

    (void)state;
    assert_true(bed_close(&bed));
    bed = bed_open(SMALL_BOARD);
    author = &bed.t->stranger;
    task = import_done(TEXT(SECRET));
    accepted(&bed.t->operator_, Forget, forget, {&task, 1});
    refused("author", erase_one(&bed.t->members[0], task, WHOLE(Trace, 1)));
    assert_int_equal(erase_one(author, task, WHOLE(Trace, 1)), 0);
    assert_false(state_has_secret());
}

/* --- in the archive --------------------------------------------------------------------------- */

static void push_out(void)
{
    for (unsigned i = 0; i < KEPT + 2; i++)
        import_done(TEXT("work"));
}

static const struct board_rewrite *first_job(void)
{
    return coa_table_oldest(&board_erasing_of(mk_state_machine(bed.t->plain))->rewrites);
}

/* What a host reports about the first job, once it has written the file. */
static struct board_rewritten rewrite(void)
{
    const struct board_rewrite *job = first_job();
    const struct mk_bytes old = bed_file(&bed, bed_get(&bed, BOARD_SEGMENTS, &job->segment));
    struct board_rewritten report = {job->segment, job->job, .stored = true};
    struct mk_buf copy = {0};

    mk_buf_put(&copy, old.p, old.n);
    board_rewrite_apply(job, &copy);
    report.hash = mk_hash(mk_buf_bytes(&copy));
    coa_table_put(&bed.files, &(struct board_sealed){report.hash, .bytes = mk_buf_bytes(&copy)});
    mk_buf_done(&copy);
    return report;
}

static int report(const struct mk_key *by, struct board_rewritten r)
{
    return bed_send(&bed, by, (struct board_command){board_command_Rewritten, .u.rewritten = r});
}

static void settle(void)
{
    for (unsigned i = 0; first_job() != NULL; i++)
        assert_int_equal(report(&hosts[i % 2], rewrite()), 0);
    bed_settle(&bed);
}

static unsigned segments_with_secret(void)
{
    unsigned n = 0;

    for (uint32_t i = 0; i < bed_tally(&bed, &everybody).segments; i++)
        n += has_secret(bed_file(&bed, bed_get(&bed, BOARD_SEGMENTS, &i)));
    return n;
}

static void test_every_segment_that_had_the_task_is_replaced(void **state)
{
    const struct mk_id task = import_done(TEXT(SECRET)), neighbour = import_done(TEXT("stays"));

    (void)state;
    push_out();
    accepted(author, Update, update, task, .note = TEXT("sealed, so this record is skipped"));
    for (unsigned i = 0; i < 2; i++) {
        bed_settle(&bed);
        push_out();
        bed_settle(&bed);
        refused(BOARD_ARCHIVED, erase_all(author, task));
        assert_int_equal(bed_restore(&bed, &task), 0);
    }
    push_out();
    assert_int_equal(segments_with_secret(), 3);
    assert_int_equal(erase_secret(author, task), 0);
    assert_false(state_has_secret());
    assert_int_equal(((struct board_erasure *)bed_get(&bed, BOARD_ERASURES, &task))->segments, 3);
    settle();
    assert_int_equal(((struct board_erasure *)bed_get(&bed, BOARD_ERASURES, &task))->segments, 0);
    push_out();
    settle();
    assert_int_equal(segments_with_secret(), 0);
    assert_text(bed_task(&bed, &neighbour).text.v, "stays");
    assert_true(bed_get(&bed, BOARD_TASKS, &task) == NULL);
    assert_text(bed_task(&bed, &task).text.v, BOARD_ERASED);
    for (uint64_t i = 1; i <= nonce; i++)
        bed_task(&bed, (struct mk_id[]){id_of(i)}); /* it verifies each record */
}

static void test_only_a_quorum_with_the_same_named_file_replaces_a_segment(void **state)
{
    const struct mk_id task = import_done(TEXT(SECRET)), second = import_done(TEXT(SECRET));
    struct board_rewritten honest, forged;

    (void)state;
    push_out();
    bed_settle(&bed);
    assert_int_equal(bed_restore(&bed, &task) | bed_restore(&bed, &second), 0);
    assert_int_equal(erase_secret(author, task), 0);
    honest = forged = rewrite();
    forged.hash.b[0] ^= 1;
    refused("operator", report(author, honest));
    for (unsigned i = 0; i < 2; i++)
        assert_int_equal(report(&hosts[0], honest) | report(&hosts[2], forged), 0);
    assert_int_equal(report(&hosts[1], honest), 0); /* its file had no name yet */
    assert_non_null(first_job());
    assert_int_equal(erase_secret(author, second), 0);
    for (unsigned i = 0; i < 4; i++)
        assert_int_equal(report(&hosts[i % 2], honest), 0); /* that file still has the second */
    assert_non_null(first_job());
    settle();
    assert_int_equal(segments_with_secret(), 0);
}

static void offer(const struct mk_key *host, struct mk_id task)
{
    const struct board_archived r = {
        {task, BOARD_NAME_BYTES, .author = author->peer, .stage = {board_stage_Cancelled}},
        {.author = author->peer, .state = {board_state_Parked}},
        {task, .version = 1},
        .text = {true, TEXT(SECRET)}};
    struct mk_buf segment = {0};
    struct mk_id hash;

    board_segment_put(&segment, &r);
    hash = mk_hash(mk_buf_bytes(&segment));
    assert_int_equal(bed_send_parts(&bed, host, board_command_Adopt, &hash, mk_buf_bytes(&segment)),
                     0);
    mk_buf_done(&segment);
    settle();
}

static void test_an_old_archive_does_not_bring_a_text_back(void **state)
{
    const struct mk_id certified = id_of(1), stated = id_of(2);

    (void)state;
    offer(&hosts[0], certified);
    offer(&hosts[1], certified);
    offer(&hosts[0], stated);
    assert_int_equal(bed_restore(&bed, &certified), 0);
    assert_int_equal(erase_secret(author, certified), 0);
    refused("author", erase_all(author, stated));
    assert_int_equal(erase_all(admin, stated), 0);
    offer(&hosts[2], certified);
    offer(&hosts[2], stated);
    assert_true(segments_with_secret() == 0 && !state_has_secret());
    assert_int_equal(bed_place(&bed, &stated, sizeof stated).size, 0);
}

/* The hosts delete their old file of a task that has an erasure. */
static void test_a_trace_gives_no_right_to_a_task_in_an_old_archive(void **state)
{
    struct mk_id task;

    (void)state;
    assert_true(bed_close(&bed));
    bed = bed_open(SMALL_BOARD);
    author = &bed.t->stranger;
    hosts = bed.t->members;
    task = post(TEXT("work"), false);
    accepted(&hosts[1], Claim, claim, task);
    accepted(&hosts[1], Done, done, task, 1, TEXT(SECRET));
    accepted(&bed.t->operator_, Forget, forget, {&task, 1});
    bed_begin_archive(&bed);
    refused("author", erase_all(&hosts[1], task));
    offer(&hosts[0], task);
    assert_true(bed_place(&bed, &task, sizeof task).size > 0);
    accepted(&bed.t->operator_, Appoint, appoint, {&hosts[2].peer, 1});
    assert_int_equal(erase_all(&hosts[2], task), 0);
    settle();
    assert_true(segments_with_secret() == 0 && !state_has_secret());
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_a_secret_leaves_every_copy_and_the_rest_stays),
        TEST(test_only_the_writer_and_admins_erase),
        TEST(test_a_new_key_erases_what_the_old_one_wrote),
        TEST(test_repeating_a_text_gives_no_right_to_its_trace),
        TEST(test_an_admin_erases_few_texts_of_others_in_a_day),
        TEST(test_erasures_leave_the_room_that_work_needs),
        TEST(test_bad_or_outdated_cuts_change_nothing),
        TEST(test_cuts_do_not_apply_to_a_record_that_an_import_has_replaced),
        TEST(test_what_only_a_trace_has_is_erased_too),
        TEST(test_every_segment_that_had_the_task_is_replaced),
        TEST(test_only_a_quorum_with_the_same_named_file_replaces_a_segment),
        TEST(test_an_old_archive_does_not_bring_a_text_back),
        TEST(test_a_trace_gives_no_right_to_a_task_in_an_old_archive),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
