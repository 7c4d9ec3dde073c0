/* test_aside.c - the rule of aside.h against a plain model, over seeded sequences of commands. */
#include "test_archive.h"

#include "board/aside.h"
#include "board/listing.h"
#include "board/state.h"

#define SEEDS 40u
#define STEPS 150u
#define WORKERS 3
#define NOBODY (-1)
#define HOUR_MS (COA_DAY_MS / 24)
#define LEASE_MS 2000u

enum act { TAKE, ASK, ANSWER, KEEP, REPORT, GIVE_BACK, RETAG, ASSIGN, WAIT, ACTS };

static struct bed bed;
static struct mk_id task;
static uint64_t nonce;
static unsigned expiries;
static struct model {
    int holder, asker, assignee;
    uint64_t lease_ms, kept_ms;
} m;

#define send(by, ...) (bed_send(&bed, by, COMMAND(__VA_ARGS__)) == 0)
#define update(by, ...) send(by, Update, update, task, .nonce = ++nonce, __VA_ARGS__)

static const struct board_machine *board(void)
{
    return board_machine_of(mk_state_machine(bed.t->plain));
}

static const struct mk_key *worker(int i)
{
    return &bed.t->members[i];
}

static void model_keep(int w, uint64_t from_ms)
{
    const uint64_t until_ms = (from_ms + 25 * HOUR_MS - 1) / HOUR_MS * HOUR_MS;

    if ((m.assignee == NOBODY || m.kept_ms != 0) && until_ms > bed.t->now_ms) {
        m.assignee = w;
        m.kept_ms = until_ms;
    }
}

static void model_stop_keeping(void)
{
    m.assignee = m.kept_ms != 0 ? NOBODY : m.assignee;
    m.kept_ms = 0;
}

static void model_let_go(void)
{
    model_stop_keeping();
    m.holder = NOBODY;
    m.lease_ms = 0;
}

static void model_resume(void)
{
    if (m.asker != NOBODY && m.holder == NOBODY && m.assignee == NOBODY)
        model_keep(m.asker, bed.t->now_ms);
    m.asker = NOBODY;
}

static bool model_allows(enum act act, int w)
{
    if (act == TAKE)
        return m.holder == w || m.lease_ms <= bed.t->now_ms;
    if (act == ANSWER)
        return m.asker != NOBODY;
    if (act == KEEP && m.assignee != NOBODY && m.assignee != w)
        return false;
    return act >= RETAG || m.holder == w;
}

static void model_apply(enum act act, int w)
{
    if (act == ASK || act == KEEP || act == GIVE_BACK || (act == TAKE && m.assignee != w))
        model_let_go();
    if (act == TAKE) {
        m.holder = w;
        m.lease_ms = bed.t->now_ms + LEASE_MS;
    } else if (act == ASK) {
        m.asker = w;
    } else if (act == ANSWER || act == RETAG) {
        model_resume();
    } else if (act == KEEP || act == REPORT) {
        model_keep(w, act == KEEP ? bed.t->now_ms : m.lease_ms);
    } else if (act == ASSIGN) {
        m.assignee = w == 0 ? w : NOBODY;
        m.kept_ms = 0;
    } else if (m.kept_ms != 0 && m.kept_ms <= bed.t->now_ms) {
        model_stop_keeping();
        expiries++;
    }
}

static bool play(enum act act, int w, unsigned hours)
{
    const struct mk_str tag = MK_STR("api");

    switch (act) {
    case TAKE:
        return send(worker(w), Start, start, task, .ms = LEASE_MS);
    case ASK:
    case ANSWER:
        return update(worker(w), .set = act == ASK ? BOARD_ASK : BOARD_ANSWER, .note = TEXT("x"));
    case KEEP:
        return update(worker(w), .set = BOARD_KEEP);
    case REPORT:
        return update(worker(w), .set = BOARD_PROGRESS | BOARD_KEEP, .note = TEXT("git: branch=a"));
    case GIVE_BACK:
        return send(worker(w), Conclude, conclude, task,
                    .fence = board_card_of(board(), &task)->fence,
                    .cause = {true, {board_cause_GivenBack}});
    case RETAG:
        return update(&bed.t->stranger, .set = BOARD_SET_TAGS, .fields.tags = {&tag, hours % 2});
    case ASSIGN:
        return update(&bed.t->stranger, .set = BOARD_SET_ASSIGNEE,
                      .fields.assignee = {w == 0, worker(0)->peer});
    case WAIT:
    case ACTS:
        break;
    }
    for (unsigned i = 0; i < 4; i++) /* a lease ends only while the board runs */
        twins_advance(bed.t, 1000);
    twins_advance(bed.t, (1 + hours) * HOUR_MS);
    return true;
}

/* The older task of the same priority is chosen unless this one is ready and for that worker. */
static bool agrees(void)
{
    const struct board_card *card = bed_get(&bed, BOARD_BACKLOG, &task);
    const struct board_detail *detail = bed_get(&bed, BOARD_DETAILS, &task);
    bool same = board_has_question(card->tags) == (m.asker != NOBODY) &&
                board_kept_until(card->tags) == m.kept_ms;

    for (int w = 0; w < WORKERS; w++) {
        const struct mk_peer *peer = &worker(w)->peer;
        const bool is_for = m.assignee == NOBODY || m.assignee == w;
        const bool ready = is_for && m.asker == NOBODY && m.lease_ms <= bed.t->now_ms;
        const struct board_card *only =
            board_offers_best(board(), twins_surfaces(bed.t), peer, (struct board_opt_label){0},
                              &(struct board_match){.repository = MK_STR("repo:a")});
        const struct board_card *first =
            board_offers_best(board(), twins_surfaces(bed.t), peer, (struct board_opt_label){0},
                              &(struct board_match){0});

        same &= board_is_offered(detail, peer) == is_for && (only != NULL) == ready;
        same &= m.kept_ms == 0 || mk_id_eq(&first->id, &task) == ready;
    }
    return same;
}

static void begin(void)
{
    const struct mk_str other = MK_STR("repo:b");

    bed = bed_open(SMALL_BOARD "\nattempts = 16");
    assert_true(send(&bed.t->stranger, Create, create, ++nonce, .text = TEXT("older"),
                     .fields.tags = {&other, 1}));
    assert_true(send(&bed.t->stranger, Create, create, ++nonce, .text = TEXT("work")));
    task =
        society_posted_id("task|", &bed.t->example.start.deployment, &bed.t->stranger.peer, nonce);
    m = (struct model){NOBODY, NOBODY, NOBODY};
}

static void test_the_rule_agrees_with_the_model(void **state)
{
    unsigned accepted[ACTS] = {0};

    (void)state;
    for (uint32_t seed = 1; seed <= SEEDS; seed++) {
        begin();
        for (uint32_t step = 0; step < STEPS; step++) {
            const uint32_t place[] = {seed, step};
            const struct mk_id dice = mk_hash(MK_BYTES(place, sizeof place));
            const enum act act = m.holder == NOBODY && dice.b[0] % 4 == 0 ? TAKE : dice.b[1] % ACTS;
            const int w = m.holder != NOBODY && dice.b[2] % 2 == 0 ? m.holder : dice.b[3] % WORKERS;
            const bool allowed = model_allows(act, w);

            if (play(act, w, dice.b[4] % 40) != allowed)
                fail_msg("seed %u, step %u: act %u should be allowed: %d", seed, step, act,
                         allowed);
            if (allowed)
                model_apply(act, w);
            if (!agrees())
                fail_msg("seed %u, step %u: another state after act %u", seed, step, act);
            accepted[act] += allowed;
        }
        assert_true(bed_close(&bed));
    }
    for (unsigned act = 0; act < ACTS; act++)
        assert_true(accepted[act] > SEEDS);
    assert_true(expiries > SEEDS);
}

static void test_a_worker_gains_no_other_right(void **state)
{
    const struct mk_str tags[] = {MK_STR("api"), MK_STR(BOARD_DEFERRED)};

    (void)state;
    begin();
    assert_true(play(TAKE, 0, 0) && play(REPORT, 0, 0));
    assert_false(
        update(worker(1), .set = BOARD_SET_ASSIGNEE, .fields.assignee = {true, worker(0)->peer}));
    assert_true(play(GIVE_BACK, 0, 0) && play(TAKE, 0, 0));
    assert_false(update(worker(0), .set = BOARD_ASK));
    assert_false(
        update(worker(0), .set = BOARD_SET_TAGS, .fields.tags = {tags, 2}, .note = TEXT("?")));
    assert_false(
        update(worker(1), .set = BOARD_SET_TAGS, .fields.tags = {tags + 1, 1}, .note = TEXT("?")));
    assert_true(
        update(worker(0), .set = BOARD_SET_TAGS, .fields.tags = {tags + 1, 1}, .note = TEXT("?")));
    assert_false(update(worker(1), .set = BOARD_ANSWER | BOARD_SET_TAGS, .fields.tags = {tags, 1},
                        .note = TEXT("!")));
    assert_true(play(ANSWER, 1, 0));
    assert_true(bed_close(&bed));
}

static void test_a_jump_of_time_does_not_shorten_the_day(void **state)
{
    (void)state;
    begin();
    assert_true(play(TAKE, 0, 0) && play(ASK, 0, 0) && play(ANSWER, 1, 0));
    for (unsigned claimed = 0; claimed < 2; claimed++) {
        twins_advance(bed.t, 3 * COA_DAY_MS);
        assert_true(board_kept_until(board_card_of(board(), &task)->tags) >=
                    bed.t->now_ms + COA_DAY_MS);
        assert_true(play(WAIT, 0, 0) && play(TAKE, 0, 0));
    }
    assert_true(bed_close(&bed));
}

static void test_a_result_ends_the_question(void **state)
{
    const struct board_card *done;

    (void)state;
    begin();
    assert_true(play(TAKE, 0, 0) && play(ASK, 0, 0) && play(TAKE, 0, 0));
    assert_true(send(worker(0), Conclude, conclude, task, .fence = 2));
    done = bed_get(&bed, BOARD_FINISHED, &task);
    assert_false(board_has_question(done->tags));
    assert_true(bed_close(&bed));
}

/* --- workers of one key ----------------------------------------------------------------------- */

#define FOR_WORKER(label) .fields.tags = {&MK_STR(BOARD_FOR_WORKER label), 1}

static bool gets_it_first(const char *label)
{
    const struct board_card *first = board_offers_best(
        board(), twins_surfaces(bed.t), &worker(0)->peer,
        (struct board_opt_label){true, mk_str_of(label)}, &(struct board_match){0});

    return first != NULL && mk_id_eq(&first->id, &task);
}

static void take_as(const char *label)
{
    assert_true(send(worker(0), Start, start, task, mk_str_of(label), LEASE_MS));
}

static void give_back_as(const char *label)
{
    assert_true(send(worker(0), Conclude, conclude, task, mk_str_of(label),
                     .fence = board_card_of(board(), &task)->fence,
                     .cause = {true, {board_cause_GivenBack}}));
}

static void test_a_task_waits_for_its_worker_until_that_gives_it_up(void **state)
{
    static const uint16_t ways[] = {BOARD_KEEP, BOARD_ASK, BOARD_PROGRESS | BOARD_KEEP};

    (void)state;
    for (size_t i = 0; i < 2 * MK_COUNT(ways); i++) {
        const bool assigned = i % 2 != 0;

        begin();
        assert_true(!assigned || play(ASSIGN, 0, 0));
        take_as("web");
        assert_true(update(worker(0), .worker = MK_STR("web"), .set = ways[i / 2],
                           FOR_WORKER("web"), .note = TEXT("x")));
        assert_true(ways[i / 2] != BOARD_ASK || play(ANSWER, 1, 0));
        assert_true(play(WAIT, 0, 0) && play(RETAG, 0, 1));
        assert_true(gets_it_first("web") && !gets_it_first("api") && !gets_it_first(""));
        take_as("api");
        assert_true(update(worker(0), .worker = MK_STR("api"), .set = BOARD_PROGRESS | BOARD_KEEP,
                           FOR_WORKER("api")));
        give_back_as("api");
        assert_true(board_detail_of(board(), &task)->assignee.some);
        assert_true(gets_it_first("web") && !gets_it_first("api"));
        take_as("web");
        give_back_as("web");
        assert_int_equal(board_card_of(board(), &task)->tags.n, 1);
        assert_int_equal(board_detail_of(board(), &task)->assignee.some, assigned);
        assert_true(bed_close(&bed));
    }
}

static void test_a_kept_task_goes_to_no_other_worker_for_a_day(void **state)
{
    const struct board_match match = {.tags = {&MK_STR("own"), 1}};
    const struct board_opt_label api = {true, MK_STR("api")};
    uint64_t until_ms;

    (void)state;
    assert_true(update(&bed.t->stranger, .set = BOARD_SET_TAGS, .fields.tags = match.tags));
    take_as("web");
    assert_true(update(worker(0), .worker = MK_STR("web"), .set = BOARD_KEEP, FOR_WORKER("web")));
    until_ms = board_kept_until(board_card_of(board(), &task)->tags);
    while (board_offers_best(board(), twins_surfaces(bed.t), &worker(0)->peer, api, &match) ==
           NULL) {
        assert_true(bed.t->now_ms < until_ms + 2 * HOUR_MS);
        assert_true(update(worker(1), .note = TEXT("x")));
        twins_advance(bed.t, BOARD_STEP_MS);
        twins_advance(bed.t, HOUR_MS);
    }
    assert_true(bed.t->now_ms >= until_ms);
    assert_true(bed_close(&bed));
}

static void test_naming_a_worker_needs_the_right_to_assign(void **state)
{
    const struct mk_opt_peer to = {true, worker(0)->peer};

    (void)state;
    assert_true(update(&bed.t->stranger, .set = BOARD_SET_ASSIGNEE, .fields.assignee = to,
                       FOR_WORKER("web")));
    assert_false(
        update(worker(1), .set = BOARD_SET_ASSIGNEE, .fields.assignee = to, FOR_WORKER("api")));
    assert_true(update(worker(1), .note = TEXT("x"), FOR_WORKER("api")));
    assert_true(gets_it_first("web") && !gets_it_first("api"));
    assert_true(play(ASSIGN, 0, 0) && gets_it_first("api"));
    assert_true(bed_close(&bed));
}

static int setup_begun(void **state)
{
    (void)state;
    begin();
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_rule_agrees_with_the_model),
        cmocka_unit_test(test_a_task_waits_for_its_worker_until_that_gives_it_up),
        cmocka_unit_test_setup(test_a_kept_task_goes_to_no_other_worker_for_a_day, setup_begun),
        cmocka_unit_test_setup(test_naming_a_worker_needs_the_right_to_assign, setup_begun),
        cmocka_unit_test(test_a_worker_gains_no_other_right),
        cmocka_unit_test(test_a_result_ends_the_question),
        cmocka_unit_test(test_a_jump_of_time_does_not_shorten_the_day)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
