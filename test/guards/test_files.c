/* test_files.c - files that must not be replaced or believed. */
#include "signers.h"

#include "searcher/home.h"

#include <mosaik/deployment.h>
#include <mosaik/files.h>
#include <mosaik/loop.h>

#include <unistd.h>

struct scratch {
    char folder[32];
    const char *path;
    struct mk_env *loop;
};

static struct mk_fault fault;

static struct scratch files_open(void)
{
    struct scratch s = {"guards-XXXXXX"};

    assert_non_null(mkdtemp(s.folder));
    s.path = mk_files_join(&signers_arena, s.folder, MK_STR("file"));
    assert_int_equal(mk_loop_open(&s.loop, NULL, NULL), 0);
    return s;
}

static void files_close(struct scratch *s)
{
    mk_loop_free(s->loop);
    assert_int_equal(unlink(s->path), 0);
    assert_int_equal(rmdir(s->folder), 0);
}

static void test_a_link_is_neither_followed_nor_replaced(void **state)
{
    struct scratch s = files_open();

    (void)state;
    assert_int_equal(symlink("target", s.path), 0);
    assert_refused(mk_files_write(s.loop, s.path, 0, MK_BYTES("x", 1), &fault), fault,
                   "not a regular file");
    files_close(&s);
}

static int files_reread(const struct scratch *s, const struct mk_deployment *d)
{
    const struct mk_bytes bytes = mk_encode_in(&signers_arena, &mk_deployment_type, d);
    struct mk_deployment read;

    assert_int_equal(mk_files_write(s->loop, s->path, 0, bytes, NULL), 0);
    return searcher_record_read(s->loop, &read, s->path, &signers_arena, &fault);
}

static void test_a_searcher_refuses_an_altered_deployment(void **state)
{
    const struct mk_roster roster = signers_roster(1);
    struct mk_deployment d = {.deployment = roster.deployment, .version = 1, .roster = roster};
    struct scratch s = files_open();

    (void)state;
    mk_deployment_sign(&d, &signers_keys[0]);
    assert_int_equal(files_reread(&s, &d), 0);
    d.version++;
    assert_refused(files_reread(&s, &d), fault, "no signed Deployment");
    files_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_link_is_neither_followed_nor_replaced),
        cmocka_unit_test(test_a_searcher_refuses_an_altered_deployment),
    };

    return cmocka_run_group_tests(tests, signers_set_up, signers_tear_down);
}
