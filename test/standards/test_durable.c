/* The program's files against a power cut: what is synced, and whether the name exists by then. */
#include "../unit/unit.h"

#include "../../programs/coalition/durable.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static struct mk_buf synced;
static int folder_error;

/* Stands in the place of the C library's. */
int fsync(int fd)
{
    struct stat st = {0}, here = {0};
    bool folder = fstat(fd, &st) == 0 && stat(".", &here) == 0 && st.st_ino == here.st_ino;

    mk_buf_printf(&synced, "%s %s;", folder ? "folder" : "file",
                  access("x", F_OK) ? "before" : "after");
    errno = folder_error;
    return folder && folder_error != 0 ? -1 : 0;
}

int fdatasync(int fd)
{
    return fsync(fd);
}

static void assert_synced(const char *order)
{
    mk_buf_put_u8(&synced, 0);
    assert_string_equal((char *)synced.p, order);
    mk_buf_done(&synced);
}

static void test_content_then_name(void **state)
{
    const struct mk_bytes text = MK_BYTES("text", 4);
    char folder[] = "/tmp/durable-XXXXXX"; /* in a checkout, git's rule would go elsewhere */

    (void)state;
    assert_true(mkdtemp(folder) != NULL && chdir(folder) == 0);
    assert_int_equal(write_secret("x", text, NULL), 0);
    assert_int_equal(write_secret("x", text, NULL), MK_EEXISTS);
    assert_synced("file before;folder after;file after;"); /* the last is the rule for git */
    assert_int_equal(unlink(".gitignore"), 0);
    assert_true(unlink("x") == 0 && symlink("nowhere", "x") == 0);
    assert_int_equal(write_secret("x", text, NULL), MK_EEXISTS);
    assert_true(unlink("x") == 0 && mkdir_durably("x/", 0700) == 0 && rmdir("x") == 0);
    assert_synced("folder after;");
    folder_error = EIO;
    assert_int_equal(write_file("./x", text, 0644, NULL), MK_EIO);
    assert_synced("file before;folder after;");
    assert_true(unlink("x") == 0 && chdir("..") == 0);
    assert_int_equal(rmdir(folder), 0); /* no temporary file is left */
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_content_then_name)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
