/* test_files.c - files that must not be replaced or believed. */
#include "signers.h"

#include "broker/model.h"
#include "image/boot.h"
#include "operate/backup_manifest.h"
#include "searcher/home.h"

#include <mosaik/deployment.h>
#include <mosaik/files.h>
#include <mosaik/loop.h>

#include <sys/stat.h>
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

static void test_a_pipe_is_not_taken_for_an_empty_file(void **state)
{
    struct scratch s = files_open();
    const struct boot_input input = {.workload = s.path, .manifest = MK_BYTES("{}", 2)};
    struct broker_file model;
    int disk;

    (void)state;
    assert_int_equal(mkfifo(s.path, 0600), 0);
    assert_refused(broker_file_hash(&model, s.path, &fault), fault, "no regular file");
    assert_refused(boot_input_make(&disk, &input, &fault), fault, "only regular files");
    files_close(&s);
}

static void test_a_guest_gets_no_name_with_a_control_character(void **state)
{
    struct scratch s = files_open();
    const struct boot_input input = {s.folder, .manifest = MK_BYTES("{}", 2)};
    const char *plain = s.path;
    int disk;

    (void)state;
    assert_int_equal(mk_files_write(s.loop, plain, 0, MK_BYTES("x", 1), NULL), 0);
    assert_int_equal(boot_input_make(&disk, &input, &fault), 0);
    close(disk);
    s.path = mk_arena_printf(&signers_arena, "%s\n", plain);
    assert_int_equal(rename(plain, s.path), 0);
    assert_refused(boot_input_make(&disk, &input, &fault), fault, "no control characters");
    files_close(&s);
}

/* A manifest that is valid except, perhaps, for the path in this field. */
static int files_parse_manifest(const char *field, const char *path)
{
    json_t *manifest =
        json_pack("{sssss{ss}}", "format", BACKUP_FORMAT, "node", "a", "files", "a", "");
    json_t *parsed = NULL;
    char text[256];
    size_t n;
    int rv;

    if (strcmp(field, "files") == 0)
        json_object_set_new(manifest, field, json_pack("{ss}", path, ""));
    else
        json_object_set_new(manifest, field,
                            json_pack(strcmp(field, "node") == 0 ? "s" : "[s]", path));
    n = json_dumpb(manifest, text, sizeof text, 0);
    rv = backup_manifest_parse(&parsed, "manifest.json", MK_BYTES(text, n), &fault);
    json_decref(manifest);
    json_decref(parsed);
    return rv;
}

static void test_the_paths_of_a_backup_stay_in_its_folder(void **state)
{
    const char *const fields[] = {"node",    "files",       "stores",
                                  "folders", "executables", "keys_left_out"};
    const char *const paths[] = {"", "/a", "a//b", ".", "..", "../a", "a/../../b"};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(fields); i++) {
        assert_int_equal(files_parse_manifest(fields[i], "a/..b"), 0);
        for (size_t k = 0; k < MK_COUNT(paths); k++)
            assert_refused(files_parse_manifest(fields[i], paths[k]), fault, "outside the backup");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_link_is_neither_followed_nor_replaced),
        cmocka_unit_test(test_a_searcher_refuses_an_altered_deployment),
        cmocka_unit_test(test_a_pipe_is_not_taken_for_an_empty_file),
        cmocka_unit_test(test_a_guest_gets_no_name_with_a_control_character),
        cmocka_unit_test(test_the_paths_of_a_backup_stay_in_its_folder),
    };

    return cmocka_run_group_tests(tests, signers_set_up, signers_tear_down);
}
