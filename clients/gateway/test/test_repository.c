/* test_repository.c - remotes' addresses, roots' URIs, and values of coalition.project. */
#include "gateway/data/git_urls.h"
#include "gateway/directory/repository.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void check_all(const char *(*convert)(struct mk_arena *, struct mk_str),
                      const char *const (*cases)[2], size_t n)
{
    struct mk_arena a = {0};

    for (size_t i = 0; i < n; i++) {
        const char *got = convert(&a, mk_str_of(cases[i][0]));

        assert_string_equal(got != NULL ? got : "", cases[i][1]);
    }
    mk_arena_done(&a);
}

static void test_a_remote_shows_no_secret_and_no_local_path(void **state)
{
    static const char *const cases[][2] = {
        {"https://git.example/team/app.git/", "https://git.example/team/app"},
        {"https://me:secret@git.example:8443/app", "https://git.example:8443/app"},
        {"https://me@mail.example:secret@git.example/app", "https://git.example/app"},
        {"https://git.example/app.git?token=secret#x", "https://git.example/app"},
        {"git@git.example:team/app.git", "ssh://git.example/team/app"},
        {"git+ssh://git@git.example:22/~me/app", "ssh://git.example:22/~me/app"},
        {"https://me:12/secret@git.example/app", ""},
        {"https://me:sec#ret@git.example/app", ""},
        {"https://git.example/app?user=me@secret/x", ""},
        {"me:secret@git.example:app", ""},
        {"https://secret@git.example", ""},
        {"https://git.example/app;token=secret", ""},
        {"ext::ssh -i secret git.example", ""},
        {"codecommit::region://app", ""},
        {"/home/me/app", ""},
        {"../a:b", ""},
        {"file:///home/me/app", ""},
        {"C:/me/app", ""},
        {"ssh://LocalHost/home/me/app", ""},
        {"127.0.0.1:/home/me/app", ""},
        {"", ""}};

    (void)state;
    check_all(door_remote_public, cases, MK_COUNT(cases));
}

static void test_a_root_is_a_local_file(void **state)
{
    static const char *const cases[][2] = {{"file:///a%20b/%C3%a9", "/a b/\xc3\xa9"},
                                           {"file://localhost/a", "/a"},
                                           {"file:/100%/%4", "/100%/%4"},
                                           {"file://host/a", ""},
                                           {"file://localhost.example/a", ""},
                                           {"file:///a%00b", ""},
                                           {"https://host/a", ""}};

    (void)state;
    check_all(door_file_uri_path, cases, MK_COUNT(cases));
}

static const char *describe(struct mk_arena *a, struct mk_str project)
{
    json_t *roots = json_pack("[s]", "0000000200000000000000000000000000000000");
    struct mk_buf text = {0};

    web_put(&text, door_repository_of(project, roots));
    json_decref(roots);
    return mk_arena_keep(a, &text).p;
}

#define TEN "0123456789"
#define FIFTY TEN TEN TEN TEN TEN

static void test_a_value_gives_a_tag_and_an_identity(void **state)
{
    static const char *const cases[][2] = {
        {"", "{\"roots\":[2]}"},
        {"Web@00000001", "{\"tag\":\"repo:web@00000001\",\"roots\":[1,2]}"},
        {"web@", "{\"tag\":\"repo:web@00000002\",\"roots\":[2]}"},
        {"Me@home", "{\"tag\":\"repo:me@home\",\"name\":\"me@home\",\"roots\":[2]}"},
        {FIFTY "x@00000002", "{\"tag\":\"repo:" FIFTY "@00000002\",\"roots\":[2]}"},
        {FIFTY "12345678\xc3\xa9",
         "{\"tag\":\"repo:" FIFTY "12345678\",\"name\":\"" FIFTY "12345678\",\"roots\":[2]}"}};

    (void)state;
    check_all(describe, cases, MK_COUNT(cases));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_remote_shows_no_secret_and_no_local_path),
        cmocka_unit_test(test_a_root_is_a_local_file),
        cmocka_unit_test(test_a_value_gives_a_tag_and_an_identity)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
