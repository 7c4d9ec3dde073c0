/* The portability layer. It runs twice, the second time with COALITION_PORTABLE=1. */
#include <internal/libc.h>
#include <internal/os.h>
#include <internal/output.h>

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#define PATIENCE_MS 60000

static char folder[] = "/tmp/coalition-os-XXXXXX";

static int shell(const char *script)
{
    pid_t child;

    assert_int_equal(mk_os_spawn(&child, (const char *[]){"sh", "-ec", script, folder, NULL}, NULL),
                     0);
    return mk_os_wait(child);
}

/* Each number stands for another word over the alphabet. */
static const char *word(char out[16], unsigned number, const char *alphabet)
{
    size_t n = 0;

    for (; number > 0; number = (number - 1) / strlen(alphabet))
        out[n++] = alphabet[(number - 1) % strlen(alphabet)];
    out[n] = '\0';
    return out;
}

static void versions_are_ordered_as_by_glibc(void **state)
{
    char a[16], b[16];

    (void)state;
    for (unsigned i = 0; i < 781 * 781; i++) { /* all pairs of up to four characters */
        const int ours = mk_compare_versions(word(a, i / 781, ".019a"), word(b, i % 781, ".019a"));
        const int theirs = strverscmp(a, b);

        if ((ours < 0) != (theirs < 0) || (ours > 0) != (theirs > 0))
            fail_msg("%s and %s: %d, not %d", a, b, ours, theirs);
    }
}

static void zones_are_read_as_by_glibc(void **state)
{
    char text[16];

    (void)state;
    for (unsigned i = 0; i < 137257; i++) { /* all of up to six characters */
        struct tm tm = {0};
        long offset = 0;
        const char *ours = mk_parse_zone(&offset, word(text, i, " +-:17Z"));
        const char *theirs = strptime(text, "%z", &tm);

        if (theirs != NULL && theirs[-1] == ':')
            theirs--; /* glibc swallows a colon that no minutes follow */
        if (ours != theirs || offset != tm.tm_gmtoff)
            fail_msg("\"%s\": %ld, not %ld", text, offset, tm.tm_gmtoff);
    }
}

static int by_thousands(const void *a, const void *b)
{
    return *(const int *)a / 1000 - *(const int *)b / 1000;
}

/* The last three digits are an element's place before the sort. */
static void equal_elements_keep_their_order(void **state)
{
    int v[600], before[600];
    uint32_t seed = 1;

    (void)state;
    for (int n = 0; n < 600; n++) {
        for (int i = 0; i < n; i++) {
            seed = seed * 1664525 + 1013904223;
            v[i] = before[i] = (int)(seed >> 29) * 1000 + i;
        }
        mk_sort(v, (size_t)n, sizeof *v, by_thousands);
        for (int i = 0; i < n; i++)
            assert_true(v[i] == before[v[i] % 1000] && (i == 0 || v[i - 1] < v[i]));
    }
}

static bool opens(const char *name)
{
    char real[PATH_MAX], path[2 * PATH_MAX];
    int fd;

    assert_non_null(realpath(folder, real));
    (void)snprintf(path, sizeof path, "%s/%s", real, name);
    fd = mk_os_open_without_links(path, O_RDONLY);
    return fd >= 0 && close(fd) == 0;
}

static void no_link_in_a_path_is_followed(void **state)
{
    (void)state;
    assert_int_equal(shell("mkdir -p a/b; : >a/b/f; ln -s a up; ln -s f a/b/last"), 0);
    assert_true(opens("a/b/f"));
    assert_false(opens("up/b/f"));
    assert_false(opens("a/b/last"));
}

static void a_new_name_replaces_nothing(void **state)
{
    (void)state;
    assert_int_equal(shell("echo 1 >key; echo 2 >draft"), 0);
    assert_int_equal(mk_os_rename_new(AT_FDCWD, "draft", "key"), -1);
    assert_int_equal(errno, EEXIST);
    assert_int_equal(mk_os_rename_new(AT_FDCWD, "draft", "other"), 0);
    assert_int_equal(shell("grep -q 1 key; grep -q 2 other; test ! -e draft"), 0);
}

static void a_copy_is_whole(void **state)
{
    int from, to;

    (void)state;
    assert_int_equal(shell("seq 50000 >large"), 0);
    from = open("large", O_RDONLY);
    to = open("copy", O_WRONLY | O_CREAT, 0600);
    while (mk_os_copy(to, from, 100000) > 0)
        continue;
    assert_int_equal(mk_os_sync_data(to) | close(to) | close(from), 0);
    assert_int_equal(shell("cmp large copy"), 0);
}

static void a_child_gets_sigpipe_and_no_socket(void **state)
{
    const int fd = mk_os_socket(AF_UNIX, SOCK_STREAM, MK_OS_NONBLOCKING);

    (void)state;
    assert_int_equal(fcntl(fd, F_GETFD), FD_CLOEXEC);
    assert_true(fcntl(fd, F_GETFL) & O_NONBLOCK);
    close(fd);
    (void)signal(SIGPIPE, SIG_IGN);
    assert_int_equal(shell("kill -PIPE $$"), SIGPIPE);
    assert_int_equal(mk_os_spawn_detached((const char *[]){"/no/such/program", NULL}), ENOENT);
}

/* Each child holds the socket until it dies. The second must not keep the first alive. */
static void tied_children_die_with_their_parent(void **state)
{
    int ends[2];
    pid_t parent;
    char byte;

    (void)state;
    assert_int_equal(mk_os_socketpair(ends), 0);
    parent = fork();
    if (parent == 0) {
        close(ends[0]);
        for (int i = 0; i < 2; i++) {
            if (mk_os_fork_tied(SIGKILL) == 0 && dup2(ends[1], STDOUT_FILENO) >= 0)
                execlp("sh", "sh", "-c", "echo; read never <&1", (char *)NULL);
        }
        _exit((int)mk_os_read(ends[1], &byte, 1));
    }
    close(ends[1]);
    for (int i = 0; i < 2; i++)
        assert_int_equal(mk_os_read(ends[0], &byte, 1), 1);
    kill(parent, SIGKILL);
    assert_int_equal(mk_os_wait(parent), SIGKILL);
    assert_int_equal(poll(&(struct pollfd){ends[0], POLLIN}, 1, PATIENCE_MS), 1);
    assert_int_equal(mk_os_read(ends[0], &byte, 1), 0);
    close(ends[0]);
}

static bool line_matches;

/* It must not exit: TSan's _exit() flushes stdout, which would call it again. */
static bool compare_line(struct mk_os_filter *f, const char *p, size_t n)
{
    static unsigned writes;

    (void)f;
    line_matches = ++writes == 1 && n == 4 && memcmp(p, "1bc\n", n) == 0;
    return true;
}

/* In a child, because a filter cannot be removed. */
static void a_filter_gets_all_output_in_order(void **state)
{
    static struct mk_os_filter filter = {STDOUT_FILENO, compare_line};
    pid_t child = fork();

    (void)state;
    if (child == 0) {
        mk_os_filter_output(&filter, _IOLBF);
        mk_os_printf("%d", 1);
        putchar('b');
        puts("c");
        _exit(line_matches ? 0 : 1);
    }
    assert_int_equal(mk_os_wait(child), 0);
}

static int enter(void **state)
{
    (void)state;
    return mkdtemp(folder) != NULL ? chdir(folder) : -1;
}

static int leave(void **state)
{
    (void)state;
    return shell("rm -r \"$0\"");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(versions_are_ordered_as_by_glibc),
        cmocka_unit_test(zones_are_read_as_by_glibc),
        cmocka_unit_test(equal_elements_keep_their_order),
        cmocka_unit_test(no_link_in_a_path_is_followed),
        cmocka_unit_test(a_new_name_replaces_nothing),
        cmocka_unit_test(a_filter_gets_all_output_in_order),
        cmocka_unit_test(a_copy_is_whole),
        cmocka_unit_test(a_child_gets_sigpipe_and_no_socket),
        cmocka_unit_test(tied_children_die_with_their_parent),
    };

    return cmocka_run_group_tests(tests, enter, leave);
}
