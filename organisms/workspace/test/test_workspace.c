/* test_workspace.c - the workspace's rules on twins, and overlap against a plain matcher. */
#include "twins.h"
#include "workspace/workspace.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <fnmatch.h>
#include <mosaik/text.h>
#include <string.h>

#define ALICE (&t->members[0])
#define BOB (&t->stranger)

static struct twins *t;
static struct mk_arena arena;

static int open_twins(void **state)
{
    (void)state;
    t = twins_open(&workspace_service,
                   "schema_version = 1\nkind = \"organism\"\nname = \"w\"\n[content]\n"
                   "type = \"workspace\"\nkeep = \"2h\"\nmail_kib = 16\nartifacts_mib = 3\n"
                   "quota_mib = 1\n");
    twins_advance(t, 1000);
    return 0;
}

static int close_twins(void **state)
{
    (void)state;
    mk_arena_done(&arena);
    return twins_close(t) ? 0 : -1;
}

static int send_as(const struct mk_key *sender, struct workspace_command c)
{
    return twins_send(t, sender, &workspace_command_type, &c);
}

static size_t count(unsigned surface)
{
    return mk_map_count(twins_surfaces(t), surface);
}

static uint64_t commits(unsigned surface)
{
    return mk_surface_index(twins_surfaces(t), surface);
}

/* --- names ------------------------------------------------------------------------------------ */

static struct mk_str normal(const char *name)
{
    struct mk_str spelled = MK_STR("refused");

    workspace_name_normal(&spelled, mk_str_of(name), &arena);
    return mk_arena_str(&arena, spelled);
}

static bool overlap(const char *x, const char *y)
{
    const bool one_way = workspace_names_conflict(normal(x), normal(y));

    assert_int_equal(one_way, workspace_names_conflict(normal(y), normal(x)));
    return one_way;
}

static void test_spellings_of_one_name_are_one(void **state)
{
    static const char *const cases[][2] = {{"./src//api/./x.c", "src/api/x.c"},
                                           {"src\\a\\..\\b.c", "src/b.c"},
                                           {" src/ ", "src/**"},
                                           {".", "**"},
                                           {"a/..", "**"},
                                           {"src/**/", "src/**"},
                                           {"/etc/x", "refused"},
                                           {"~/x", "refused"},
                                           {"./~/x", "refused"},
                                           {"./ x", "refused"},
                                           {"C:\\x", "refused"},
                                           {"../x", "refused"},
                                           {"**/../x", "refused"},
                                           {"", "refused"},
                                           {"a\nb", "refused"},
                                           {"{a/b,c}", "refused"},
                                           {"src/[^/]*.c", "refused"},
                                           {"[id]/[[...slug]]/a[/b", "[id]/[[...slug]]/a[/b"}};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(cases); i++)
        assert_string_equal(normal(cases[i][0]).p, cases[i][1]);
}

static void test_globs_overlap_where_a_path_matches_both(void **state)
{
    static const char *const yes[][2] = {{"src/**", "./src/api/x.c"},
                                         {"src", "src/x.c"},
                                         {"src/v1.2", "src/v1.2/x.c"},
                                         {"**/*.c", "src"},
                                         {"src/a*.c", "src/*b.c"},
                                         {"README.md", "readme.MD"},
                                         {"app/[id]/a.ts", "app/[id]/a.ts"},
                                         {"x.{c,h}", "x.h"},
                                         {"[a-c].c", "[B].c"},
                                         {"[!a].c", "b.c"},
                                         {"app/*/a.ts", "app/[id]/a.ts"},
                                         {"?.c", "\xc3\xa4.c"},
                                         {"src/**.c", "src/a/b.c"},
                                         {"a/**/b.c", "a/b.c"}};
    static const char *const no[][2] = {{"src/**", "src2/x.c"},   {"src/a.c", "src/a.h"},
                                        {"**/*.c", "**/*.h"},     {"**/*.c", "docs/a.md"},
                                        {"src/*.c", "src/a/b.c"}, {"src/a*", "src/b*"},
                                        {"deploy", "database"},   {"app/[id]/a.ts", "app/new/a.ts"},
                                        {"[id].ts", "[slug].ts"}, {"app/[[...all]]", "app/new"}};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(yes); i++)
        assert_true(overlap(yes[i][0], yes[i][1]));
    for (size_t i = 0; i < MK_COUNT(no); i++)
        assert_false(overlap(no[i][0], no[i][1]));
}

static void test_a_file_is_neither_a_glob_nor_a_folder(void **state)
{
    static const char *const yes[][2] = {{"src", "SRC/a/x.c"},       {"**/*.c", "a.c"},
                                         {"a/**/b.c", "a/x/y/b.c"},  {"v1.2", "v1.2/x"},
                                         {"[id]/a.ts", "[id]/a.ts"}, {"[ab].c", "b.c"},
                                         {"Makefile", "Makefile"}};
    static const char *const no[][2] = {{"**/*.c", "Makefile"}, {"a.c", "*.c"},
                                        {"a.c", "[ab].c"},      {"[id]/a.ts", "new/a.ts"},
                                        {"src/a.c", "src"},     {"*.c", "src/a.c"}};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(yes); i++)
        assert_true(workspace_name_covers(normal(yes[i][0]), mk_str_of(yes[i][1])));
    for (size_t i = 0; i < MK_COUNT(no); i++)
        assert_false(workspace_name_covers(normal(no[i][0]), mk_str_of(no[i][1])));
    assert_true(workspace_name_covers(normal("**/*.c"),
                                      mk_str_of(mk_arena_printf(&arena, "%250s/a.c", "x"))));
}

static bool matches(const char *glob, const char *path)
{
    const char *g = glob + strcspn(glob, "/"), *p = path + strcspn(path, "/");

    if (strncmp(glob, "**/", 3) == 0)
        return matches(g + 1, path) || (*p != '\0' && matches(glob, p + 1));
    if (strcmp(glob, "**") == 0)
        return true;
    if (fnmatch(mk_arena_str(&arena, (struct mk_str){glob, (size_t)(g - glob)}).p,
                mk_arena_str(&arena, (struct mk_str){path, (size_t)(p - path)}).p, 0) != 0)
        return false;
    return *g == '\0' || *p == '\0' ? *g == *p : matches(g + 1, p + 1);
}

static const char *draw(uint32_t *seed, const char *const *segments, size_t n)
{
    const char *name = NULL;

    do {
        *seed = *seed * 1664525u + 1013904223u;
        name = mk_arena_printf(&arena, "%s%s%s", name != NULL ? name : "", name != NULL ? "/" : "",
                               segments[(*seed >> 16) % n]);
    } while (*seed >> 31 && strlen(name) < 30);
    return name;
}

static void test_no_common_path_is_missed(void **state)
{
    static const char *const segments[] = {"a",   "b",  "a.c", "ab.c",   "*",    "**",
                                           "*.c", "a*", "?.c", "[ab].c", "*b*.c"};
    unsigned common = 0, apart = 0;
    uint32_t seed = 1;

    (void)state;
    for (unsigned i = 0; i < 100000; i++) {
        const char *x = draw(&seed, segments, MK_COUNT(segments));
        const char *y = draw(&seed, segments, MK_COUNT(segments)), *path = draw(&seed, segments, 4);
        const bool both = matches(x, path) && matches(y, path), said = overlap(x, y);

        if (both && !said)
            fail_msg("%s and %s both match %s", x, y, path);
        common += both;
        apart += !said;
        mk_arena_done(&arena);
    }
    assert_true(common > 1000 && apart > 10000);
}

/* --- holds ------------------------------------------------------------------------------------ */

static int take(const struct mk_key *sender, const char *one, const char *two, uint64_t ms)
{
    const struct mk_str names[] = {mk_str_of(one), mk_str_of(two)};
    struct workspace_command c = {workspace_command_Take, .u.take = {{names, 2}, t->now_ms + ms}};

    if (ms == 0)
        c = (struct workspace_command){workspace_command_Release, .u.release = {{names, 2}}};
    return send_as(sender, c);
}

static uint64_t fence_of(const char *name)
{
    const struct mk_str text = mk_str_of(name);
    struct workspace_hold hold;
    struct mk_bytes value;

    assert_int_equal(mk_map_get(twins_surfaces(t), WORKSPACE_HOLDS,
                                mk_encode_in(&arena, &workspace_name_type, &text), &value),
                     0);
    assert_int_equal(mk_decode(&hold, &workspace_hold_type, value, NULL, NULL), 0);
    return hold.fence;
}

static void test_holds_are_all_or_none_and_end_only_by_holder_or_time(void **state)
{
    uint64_t fence;

    (void)state;
    assert_int_equal(take(ALICE, "src/**", "a.c", 60000), 0);
    fence = fence_of("a.c");
    assert_int_equal(take(BOB, "b.c", "./src/api/x.c", 60000), MK_ESTALE);
    assert_int_equal(take(BOB, "**", "src/**", 0), 0);
    assert_int_equal(take(BOB, "b.c", "c.c", WORKSPACE_HOLD_MS + 60000), MK_EREFUSED);
    assert_int_equal(count(WORKSPACE_HOLDS), 2);
    assert_int_equal(take(ALICE, "a.c", "a.c", 120000), 0);
    assert_int_equal(fence_of("a.c"), fence);
    twins_advance(t, 61000);
    assert_int_equal(commits(WORKSPACE_LAPSES), 1);
    assert_int_equal(take(BOB, "b.c", "src/api/x.c", 60000), 0);
    assert_int_equal(take(ALICE, "./a.c", "z.c", 0), 0);
    assert_int_equal(take(BOB, "a.c", "a.c", 60000), 0);
    assert_true(fence_of("a.c") > fence);
    assert_int_equal(commits(WORKSPACE_LAPSES), 1);
}

/* --- mail ------------------------------------------------------------------------------------- */

static struct workspace_command letter(const struct mk_key *author, uint64_t seq)
{
    struct workspace_command c = {workspace_command_Post,
                                  .u.post = {author->peer, .sent_ms = t->now_ms, .act = {seq}}};

    mk_sign_value(&workspace_letter_type, &c.u.post, WORKSPACE_LETTER_TAG,
                  &t->example.start.deployment, author);
    return c;
}

static void test_a_letter_is_neither_forged_nor_replayed(void **state)
{
    const struct workspace_command first = letter(ALICE, 1);
    struct workspace_command altered = first, abroad = first;

    (void)state;
    altered.u.post.act.body = MK_BYTES("x", 1);
    mk_sign_value(&workspace_letter_type, &abroad.u.post, WORKSPACE_LETTER_TAG, &MK_ZERO_ID, ALICE);
    assert_int_equal(send_as(BOB, first), MK_EREFUSED);
    assert_int_equal(send_as(ALICE, altered), MK_EREFUSED);
    assert_int_equal(send_as(ALICE, abroad), MK_EREFUSED);
    assert_int_equal(send_as(ALICE, first), 0);
    for (unsigned i = 0; i < 8; i++) {
        send_as(ALICE, first);
        twins_advance(t, COA_HOUR_MS / 2);
    }
    assert_int_equal(send_as(ALICE, first), MK_EREFUSED);
    assert_int_equal(commits(WORKSPACE_MAIL), 1);
}

static void test_a_flood_of_mail_stops_its_author_alone(void **state)
{
    uint64_t seq = 0;

    (void)state;
    while (send_as(BOB, letter(BOB, ++seq)) == 0)
        assert_true(seq < 64);
    assert_int_equal(send_as(ALICE, letter(ALICE, 1)), 0);
    twins_advance(t, 3 * COA_HOUR_MS + 1000);
    assert_int_equal(send_as(BOB, letter(BOB, seq)), 0);
}

/* --- artifacts -------------------------------------------------------------------------------- */

static const uint8_t file[WORKSPACE_CHUNK + 5] = "the file";

static int begin(const struct mk_key *owner, struct mk_id id, uint32_t bytes)
{
    return send_as(owner,
                   (struct workspace_command){workspace_command_Begin, .u.begin = {id, bytes}});
}

static int put(const struct mk_key *owner, struct mk_id id, uint32_t index, const uint8_t *from)
{
    const struct mk_bytes data = {from, workspace_chunk_bytes(sizeof file, index)};

    return send_as(owner,
                   (struct workspace_command){workspace_command_Put, .u.put = {id, index, data}});
}

static int finish(const struct mk_key *owner, struct mk_id id)
{
    return send_as(owner, (struct workspace_command){workspace_command_Finish, .u.finish = {id}});
}

static void test_nobody_spoils_blocks_or_removes_anothers_artifact(void **state)
{
    const struct mk_id id = mk_hash(MK_BYTES(file, sizeof file));
    const struct workspace_query last = {workspace_query_Chunk, .u.chunk = {{id, ALICE->peer}, 1}};
    struct mk_buf answer = {0};

    (void)state;
    assert_int_equal(begin(BOB, id, sizeof file), 0);
    assert_int_equal(put(BOB, id, 0, file + 1), 0);
    assert_int_equal(put(BOB, id, 1, file), 0);
    assert_int_equal(begin(ALICE, id, sizeof file), 0);
    assert_int_equal(put(ALICE, id, 1, file + WORKSPACE_CHUNK), 0);
    assert_int_equal(put(ALICE, id, 2, file), MK_EREFUSED);
    assert_int_equal(finish(ALICE, id), MK_EREFUSED);
    assert_int_equal(put(ALICE, id, 0, file), 0);
    assert_int_equal(finish(ALICE, id), 0);
    assert_int_equal(finish(BOB, id), 0);
    assert_int_equal(count(WORKSPACE_ARTIFACTS), 1);
    assert_int_equal(
        send_as(BOB, (struct workspace_command){workspace_command_Drop, .u.drop = {id}}), 0);
    assert_int_equal(put(ALICE, id, 1, file), 0);
    assert_int_equal(twins_query(t, mk_encode_in(&arena, &workspace_query_type, &last), &answer),
                     0);
    assert_true(mk_bytes_eq(mk_buf_bytes(&answer), MK_BYTES(file + WORKSPACE_CHUNK, 5)));
    mk_buf_done(&answer);
    twins_advance(t, 2 * COA_HOUR_MS - 10000);
    assert_true(count(WORKSPACE_ARTIFACTS) == 1 && count(WORKSPACE_CHUNKS) == 2);
    twins_advance(t, 11000);
    assert_int_equal(count(WORKSPACE_ARTIFACTS) + count(WORKSPACE_CHUNKS), 0);
}

static void test_a_key_has_a_quota_which_an_abandoned_upload_frees(void **state)
{
    (void)state;
    assert_int_equal(begin(BOB, MK_ZERO_ID, WORKSPACE_ARTIFACT_MAX + 1), MK_EREFUSED);
    assert_int_equal(begin(BOB, MK_ZERO_ID, 1u << 20), 0);
    assert_int_equal(begin(BOB, MK_UNIVERSE, 1), MK_EREFUSED);
    assert_int_equal(begin(ALICE, MK_UNIVERSE, 1u << 20), 0);
    twins_advance(t, WORKSPACE_UPLOAD_MS + 1000);
    assert_int_equal(begin(BOB, MK_UNIVERSE, 1u << 20), 0);
}

static void test_only_the_operator_evicts(void **state)
{
    const struct workspace_command evict = {workspace_command_Evict, .u.evict = {BOB->peer}};
    const struct workspace_command end = {workspace_command_EndHolds, .u.end_holds = {ALICE->peer}};

    (void)state;
    assert_int_equal(take(BOB, "a", "b", 60000) | take(ALICE, "c", "c", 60000), 0);
    assert_int_equal(begin(BOB, MK_ZERO_ID, 1) | begin(ALICE, MK_ZERO_ID, 1), 0);
    assert_int_equal(send_as(ALICE, evict), MK_EREFUSED);
    assert_int_equal(send_as(&t->operator_, evict), 0);
    assert_true(count(WORKSPACE_HOLDS) == 1 && count(WORKSPACE_ARTIFACTS) == 1);
    assert_int_equal(commits(WORKSPACE_LAPSES), 2);
    assert_int_equal(send_as(BOB, end), MK_EREFUSED);
    assert_int_equal(send_as(&t->operator_, end), 0);
    assert_true(count(WORKSPACE_HOLDS) == 0 && count(WORKSPACE_ARTIFACTS) == 1);
}

static void test_retained_artifacts_go_only_when_the_operator_says(void **state)
{
    const struct workspace_copy copy = {mk_hash(MK_BYTES("", 0)), BOB->peer};
    const struct workspace_command retain = {workspace_command_Retain};
    struct workspace_command forget = {workspace_command_Forget, .u.forget = {copy}};
    struct workspace_artifact kept;
    struct mk_bytes value;

    (void)state;
    assert_true(twins_close(t));
    t = twins_open_unrevised(
        &workspace_service,
        "schema_version = 1\nkind = 'organism'\nname = 'w'\n[content]\ntype = 'workspace'");
    twins_advance(t, 1000);
    assert_true(begin(BOB, copy.artifact, 0) == 0 && finish(BOB, copy.artifact) == 0);
    assert_int_equal(send_as(&t->operator_, retain), MK_EREFUSED);
    twins_revise(t);
    twins_advance(t, 20 * COA_DAY_MS); /* within the grace period */
    assert_int_equal(send_as(BOB, retain), MK_EREFUSED);
    assert_int_equal(send_as(&t->operator_, retain), 0);
    assert_int_equal(begin(ALICE, MK_ZERO_ID, 1), 0); /* an abandoned upload still ends */
    for (unsigned day = 0; day < 100; day++)
        twins_advance(t, COA_DAY_MS);
    assert_int_equal(send_as(&t->operator_, forget), 0); /* with another until_ms */
    assert_int_equal(mk_map_get(twins_surfaces(t), WORKSPACE_ARTIFACTS,
                                mk_encode_in(&arena, &workspace_copy_type, &copy), &value),
                     0);
    assert_int_equal(mk_decode(&kept, &workspace_artifact_type, value, NULL, NULL), 0);
    forget.u.forget.until_ms = kept.until_ms;
    assert_int_equal(send_as(BOB, forget), MK_EREFUSED);
    assert_int_equal(send_as(&t->operator_, forget), 0);
    assert_int_equal(count(WORKSPACE_ARTIFACTS), 0);
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, open_twins, close_twins)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_spellings_of_one_name_are_one),
        CASE(test_globs_overlap_where_a_path_matches_both),
        CASE(test_a_file_is_neither_a_glob_nor_a_folder),
        CASE(test_no_common_path_is_missed),
        CASE(test_holds_are_all_or_none_and_end_only_by_holder_or_time),
        CASE(test_a_letter_is_neither_forged_nor_replayed),
        CASE(test_a_flood_of_mail_stops_its_author_alone),
        CASE(test_nobody_spoils_blocks_or_removes_anothers_artifact),
        CASE(test_a_key_has_a_quota_which_an_abandoned_upload_frees),
        CASE(test_only_the_operator_evicts),
        CASE(test_retained_artifacts_go_only_when_the_operator_says),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
