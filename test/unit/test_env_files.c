/* test_env_files.c - the files and directories of an env, both real and simulated. */
#include "env_fixture.h"

#include <internal/os.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

static void files_read_and_write(void **state)
{
    struct fixture *f = *state;
    struct mk_file *x;
    uint8_t buf[16] = {0};
    uint64_t size;
    size_t n;

    assert_int_equal(mk_file_open(f->a, &x, "a", MK_OPEN_READ), MK_ENOTFOUND);
    assert_int_equal(mk_file_open(f->a, &x, "a", MK_OPEN_WRITE), MK_ENOTFOUND);
    assert_int_equal(mk_file_open(f->a, &x, "d/a", MK_OPEN_CREATE), MK_ENOTFOUND);
    assert_int_equal(mk_file_open(f->a, &x, "../a", MK_OPEN_CREATE), MK_EINVALID);
    assert_int_equal(mk_file_open(f->a, &x, "/a", MK_OPEN_CREATE), MK_EINVALID);
    assert_int_equal(mk_file_open(f->a, &x, "", MK_OPEN_READ), MK_EINVALID);
    assert_int_equal(mk_file_open(f->a, &x, "a", MK_OPEN_CREATE), 0);
    assert_int_equal(mk_file_write(x, "hello", 5, 3), 0);
    assert_int_equal(mk_file_size(x, &size), 0);
    assert_int_equal(size, 8);
    assert_int_equal(mk_file_read(x, buf, sizeof(buf), 0, &n), 0);
    assert_int_equal(n, 8);
    assert_memory_equal(buf, "\0\0\0hello", 8);
    assert_int_equal(mk_file_truncate(x, 5), 0);
    assert_int_equal(mk_file_read(x, buf, 2, 4, &n), 0);
    assert_int_equal(n, 1);
    assert_int_equal(mk_file_read(x, buf, 2, 5, &n), 0);
    assert_int_equal(n, 0);
    assert_int_equal(mk_file_sync(x), 0);
    mk_file_close(x);
    mk_file_close(NULL);
    assert_int_equal(mk_file_open(f->a, &x, "a", MK_OPEN_CREATE), MK_EEXISTS);
    assert_int_equal(mk_file_open(f->a, &x, "a", MK_OPEN_READ), 0);
    assert_int_equal(mk_file_write(x, "x", 1, 0), MK_EIO);
    mk_file_close(x);
}

static void collect_cb(void *arg, const char *name)
{
    char *out = arg; /* 64 bytes */
    size_t n = strlen(out);

    snprintf(out + n, 64 - n, "%s ", name);
}

static void directories(void **state)
{
    struct fixture *f = *state;
    struct mk_file *x;
    char names[64] = "";

    assert_int_equal(mk_mkdir(f->a, "d"), 0);
    assert_int_equal(mk_mkdir(f->a, "d"), 0);
    assert_int_equal(mk_mkdir(f->a, "e/f"), MK_ENOTFOUND);
    for (const char *p = "zma"; *p != 0; p++) {
        char path[8] = {'d', '/', *p, 0};

        assert_int_equal(mk_file_open(f->a, &x, path, MK_OPEN_CREATE), 0);
        mk_file_close(x);
    }
    assert_int_equal(mk_rename(f->a, "d/m", "d/b"), 0);
    assert_int_equal(mk_rename(f->a, "d/m", "d/c"), MK_ENOTFOUND);
    assert_int_equal(mk_rename(f->a, "d/z", "d/a"), 0);
    assert_int_equal(mk_dir_list(f->a, "d", collect_cb, names), 0);
    assert_string_equal(names, "a b ");
    names[0] = 0;
    assert_int_equal(mk_dir_list(f->a, "", collect_cb, names), 0);
    assert_string_equal(names, "d ");
    assert_int_equal(mk_dir_list(f->a, "none", collect_cb, names), MK_ENOTFOUND);
    assert_int_equal(mk_unlink(f->a, "d"), MK_EEXISTS);
    assert_int_equal(mk_unlink(f->a, "d/a"), 0);
    assert_int_equal(mk_unlink(f->a, "d/a"), MK_ENOTFOUND);
    assert_int_equal(mk_dir_sync(f->a, "d"), 0);
    assert_int_equal(mk_dir_sync(f->a, ""), 0);
    assert_int_equal(mk_dir_sync(f->a, "none"), MK_ENOTFOUND);
    assert_int_equal(mk_mkdir(f->a, "d/b"), MK_EEXISTS);
}

static void load_and_store(void **state)
{
    struct fixture *f = *state;
    struct mk_buf b = {0};
    char names[64] = "";

    assert_int_equal(mk_file_load(f->a, "x", 10, &b), MK_ENOTFOUND);
    assert_int_equal(mk_file_store(f->a, "x", MK_BYTES("one", 3)), 0);
    assert_int_equal(mk_file_store(f->a, "x", MK_BYTES("three", 5)), 0);
    mk_buf_put(&b, "<", 1);
    assert_int_equal(mk_file_load(f->a, "x", 4, &b), MK_ELIMIT);
    assert_int_equal(b.n, 1);
    assert_int_equal(mk_file_load(f->a, "x", 5, &b), 0);
    assert_int_equal(b.n, 6);
    assert_memory_equal(b.p, "<three", 6);
    assert_int_equal(mk_file_store(f->a, "x", MK_BYTES(NULL, 0)), 0);
    assert_int_equal(mk_file_load(f->a, "x", 5, &b), 0);
    assert_int_equal(b.n, 6);
    assert_int_equal(mk_dir_list(f->a, "", collect_cb, names), 0);
    assert_string_equal(names, "x ");
    assert_int_equal(mk_file_store(f->a, "none/x", MK_BYTES("a", 1)), MK_ENOTFOUND);
    mk_buf_done(&b);
}

struct synced {
    struct mk_write_sync w;
    struct mk_file *f;
    size_t n;
    unsigned left;
    int status;
    bool done;
};

static const uint8_t synced_bytes[100000] = {'0', '1'};

static void synced_cb(struct mk_write_sync *w, int status)
{
    struct synced *s = mk_container_of(w, struct synced, w);

    s->status = status;
    if (status != 0 || --s->left == 0)
        s->done = true;
    else /* the next may start from inside the callback */
        mk_write_sync(s->f, &s->w, synced_bytes, s->n, w->off + s->n);
}

static bool synced_all(void *arg)
{
    struct synced *s = arg;

    return s[0].done && s[1].done && s[2].done;
}

static void last_cb(struct mk_write_sync *w, int status)
{
    struct synced *s = mk_container_of(w, struct synced, w);

    mk_file_close(s->f);
    s->status = status;
    s->done = true;
}

/* An owner that closes during a write still gets the callback, or it could never finish. */
static void real_free_ends_writes(void **state)
{
    struct fixture *f = *state;
    struct synced s[2] = {{.n = 10}, {.n = sizeof synced_bytes}};

    for (unsigned i = 0; i < 2; i++) {
        char path[2] = {(char)('a' + i), 0};

        assert_int_equal(mk_file_open(f->a, &s[i].f, path, MK_OPEN_CREATE), 0);
        s[i].w.cb = last_cb;
        s[i].status = MK_EIO;
        mk_write_sync(s[i].f, &s[i].w, synced_bytes, s[i].n, 0);
    }
    mk_loop_free(f->a);
    f->a = f->b = NULL;
    assert_true(s[0].done && s[1].done);
    assert_true(s[0].status == 0 && s[1].status == 0);
}

/* Three files at once, twenty writes each, one of them of large ones. */
static void write_sync(void **state)
{
    struct fixture *f = *state;
    struct synced s[3] = {0};
    uint64_t size;

    for (unsigned i = 0; i < 3; i++) {
        char path[2] = {(char)('a' + i), 0};

        assert_int_equal(mk_file_open(f->a, &s[i].f, path, MK_OPEN_CREATE), 0);
        s[i].w.cb = synced_cb;
        s[i].left = 20;
        s[i].n = i == 1 ? sizeof synced_bytes : 10;
        mk_write_sync(s[i].f, &s[i].w, synced_bytes, s[i].n, 0);
        assert_false(s[i].done);
    }
    assert_true(fixture_run_until(f, synced_all, s));
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(s[i].status, 0);
        assert_int_equal(mk_file_size(s[i].f, &size), 0);
        assert_int_equal(size, 20 * s[i].n);
        mk_file_close(s[i].f);
    }
}

static bool synced_one(void *arg)
{
    return ((struct synced *)arg)->done;
}

static void bulk_write(struct fixture *f, struct mk_file *file, const uint8_t *p, size_t n,
                       uint64_t off)
{
    struct synced s = {.f = file, .left = 1, .w = {.cb = synced_cb}};

    mk_write_sync(file, &s.w, p, n, off);
    assert_true(fixture_run_until(f, synced_one, &s));
    assert_int_equal(s.status, 0);
}

/* Large pieces at even places, at odd ones, over what is there already, with odd ends: what was
 * written is read, through this file, another one, and one that is no bulk. */
static void bulk_files(void **state)
{
    struct fixture *f = *state;
    const size_t n = (1u << 20) + 4096 * 3 + 77;
    uint8_t *bytes = mk_alloc(n), *got = mk_alloc(n + 100);
    struct mk_file *file, *second;
    size_t n_got = 0;

    for (size_t i = 0; i < n; i++)
        bytes[i] = (uint8_t)(i * 7 + i / 4096);
    assert_int_equal(mk_file_open(f->a, &file, "bulk", MK_OPEN_CREATE), 0);
    mk_file_bulk(file);
    bulk_write(f, file, bytes, 600001, 0);
    bulk_write(f, file, bytes + 600001, n - 600001, 600001);
    bulk_write(f, file, bytes + 131072, 131072, 131072);
    assert_int_equal(mk_file_read(file, got, n + 100, 0, &n_got), 0);
    assert_int_equal(n_got, n);
    assert_memory_equal(got, bytes, n);
    assert_int_equal(mk_rename(f->a, "bulk", "other"), 0);
    for (unsigned bulk = 0; bulk < 2; bulk++) {
        assert_int_equal(mk_file_open(f->a, &second, "other", MK_OPEN_READ), 0);
        if (bulk)
            mk_file_bulk(second);
        memset(got, 0, n);
        assert_int_equal(mk_file_read(second, got, n, 8192, &n_got), 0);
        assert_int_equal(n_got, n - 8192);
        assert_memory_equal(got, bytes + 8192, n_got);
        assert_int_equal(mk_file_read(second, got, n, 5, &n_got), 0);
        assert_memory_equal(got, bytes + 5, n - 5);
        mk_file_close(second);
    }
    mk_file_close(file);
    mk_free(bytes);
    mk_free(got);
}

static void write_sync_fails(void **state)
{
    struct fixture *f = *state;
    struct synced s[3] = {{.left = 1, .w = {.cb = synced_cb}}, {.done = true}, {.done = true}};

    assert_int_equal(mk_file_store(f->a, "ro", MK_BYTES("x", 1)), 0);
    assert_int_equal(mk_file_open(f->a, &s[0].f, "ro", MK_OPEN_READ), 0);
    mk_write_sync(s[0].f, &s[0].w, "y", 1, 0);
    assert_true(fixture_run_until(f, synced_all, s));
    assert_int_equal(s[0].status, MK_EIO);
    mk_file_close(s[0].f);
}

static void real_lock(void **state)
{
    struct fixture *f = *state;
    struct mk_env *other;

    assert_int_equal(mk_dir_lock(f->a), 0);
    assert_int_equal(mk_loop_open(&other, f->dir, NULL), 0);
    assert_int_equal(mk_dir_lock(other), MK_EINUSE);
    mk_loop_free(other);
}

static struct stat large_file(int dir, const char *name, off_t mib)
{
    const int fd = openat(dir, name, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    struct stat st;

    assert_int_equal(ftruncate(fd, mib << 20), 0);
    assert_int_equal(fstat(fd, &st), 0);
    close(fd);
    return st;
}

static unsigned descriptors_of(const struct stat *file)
{
    unsigned n = 0;
    struct stat st;

    /* By path, since ThreadSanitizer reports an fstat() of a descriptor that a thread closes. */
    for (int fd = 0; fd < 256; fd++) {
        char path[32];

        snprintf(path, sizeof path, "/dev/fd/%d", fd);
        n += stat(path, &st) == 0 && st.st_dev == file->st_dev && st.st_ino == file->st_ino;
    }
    return n;
}

static void await_released(struct fixture *f, const struct stat *file)
{
    for (unsigned i = 0; i < 6000 && descriptors_of(file) > 0; i++)
        mk_loop_turn(f->a, 10);
    assert_int_equal(descriptors_of(file), 0);
}

/* A thread frees a large file in steps, but never one that has a reader or another name. */
static void real_unlink_of_large_files(void **state)
{
    struct fixture *f = *state;
    const int dir = open(f->dir, O_RDONLY | O_CLOEXEC);
    const struct stat opened = large_file(dir, "opened", 20),
                      linked = large_file(dir, "linked", 20);
    const struct stat unused = large_file(dir, "unused", 60);
    const int reader = openat(dir, "opened", O_RDONLY | O_CLOEXEC);
    const bool can_tell = mk_os_check_only_opener(reader) == 0;
    struct stat st;

    assert_int_equal(linkat(dir, "linked", dir, "backup", 0), 0);
    assert_int_equal(mk_unlink(f->a, "opened"), 0);
    assert_int_equal(mk_unlink(f->a, "linked"), 0);
    assert_int_equal(mk_unlink(f->a, "unused"), 0);
    assert_int_equal(mk_unlink(f->a, "unused"), MK_ENOTFOUND);
    await_released(f, &unused);
    await_released(f, &linked);
    assert_int_equal(fstatat(dir, "backup", &st, 0), 0);
    assert_int_equal(st.st_size, linked.st_size);
    assert_int_equal(fstat(reader, &st), 0);
    assert_int_equal(st.st_size, opened.st_size);
    if (can_tell) /* so the reader's close() is not the one that frees it */
        assert_int_equal(descriptors_of(&opened), 2);
    close(reader);
    await_released(f, &opened);
    close(dir);
}

static void real_no_disk(void **state)
{
    struct mk_env *e;
    struct mk_file *x;
    struct mk_fault fault;

    (void)state;
    assert_int_equal(mk_loop_open(&e, NULL, &fault), 0);
    assert_int_equal(mk_file_open(e, &x, "a", MK_OPEN_CREATE), MK_ENOTSUP);
    assert_int_equal(mk_dir_sync(e, ""), MK_ENOTSUP);
    assert_int_equal(mk_dir_lock(e), MK_ENOTSUP);
    mk_loop_free(e);
    assert_int_equal(mk_loop_open(&e, "/proc/none/x", &fault), MK_ENOTFOUND);
    assert_non_null(strstr(fault.text, "/proc/none/x"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        BOTH(files_read_and_write),
        BOTH(directories),
        BOTH(load_and_store),
        BOTH(write_sync),
        BOTH(bulk_files),
        BOTH(write_sync_fails),
        REAL(real_lock),
        REAL(real_free_ends_writes),
        REAL(real_unlink_of_large_files),
        REAL(real_no_disk),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
