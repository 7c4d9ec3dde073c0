/* boot_input.c - writes a guest's input disk (guest/guest.h). */
#include "boot.h"

#include <internal/libc.h>
#include <internal/os.h>
#include <mosaik/text.h>

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define INPUT_SECTOR 512

struct disk {
    int fd;
    unsigned n_records;
    struct mk_fault *reterr;
};

static int input_fail(struct disk *d, const char *what)
{
    return mk_fault(d->reterr, MK_EINVALID, "%s: %s", what, strerror(errno));
}

static int input_put(struct disk *d, const void *p, size_t n)
{
    return write(d->fd, p, n) == (ssize_t)n ? 0 : input_fail(d, "the input disk");
}

static int input_put_header(struct disk *d, enum guest_record_kind kind, uint64_t size,
                            const char *name)
{
    struct guest_record record = {kind, size};
    uint8_t header[GUEST_HEADER];

    if (kind != GUEST_RECORD_END && ++d->n_records > GUEST_RECORDS_MAX)
        return mk_fault(d->reterr, MK_EINVALID,
                        "the input has more than %u files; pack them into an archive",
                        GUEST_RECORDS_MAX);
    memcpy(record.path, name, strlen(name));
    guest_record_format(header, &record);
    return input_put(d, header, sizeof header);
}

static int input_put_file(struct disk *d, enum guest_record_kind kind, const char *path,
                          const char *name)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK), rv;
    struct stat st = {0};

    if (fd < 0)
        return input_fail(d, path);
    if (fstat(fd, &st) != 0 || !S_ISREG(st.st_mode))
        rv = mk_fault(d->reterr, MK_EINVALID, "%s: a guest takes only regular files", path);
    else
        rv = input_put_header(d, kind, (uint64_t)st.st_size, name);
    for (off_t at = 0; rv == 0 && at < st.st_size;) {
        ssize_t n = mk_os_copy(d->fd, fd, (size_t)(st.st_size - at));

        if (n <= 0)
            rv = n < 0 ? input_fail(d, path)
                       : mk_fault(d->reterr, MK_EINVALID, "%s: it shrank while it was read", path);
        at += n;
    }
    close(fd);
    return rv;
}

static int input_put_folder(struct disk *d, const char *folder, size_t root_len);

/* NOLINTNEXTLINE(misc-no-recursion): PATH_MAX bounds the depth */
static int input_put_entry(struct disk *d, const char *path, size_t root_len)
{
    const char *name = path + root_len + strspn(path + root_len, "/");
    struct stat st;

    if (lstat(path, &st) != 0)
        return input_fail(d, path);
    if (S_ISDIR(st.st_mode))
        return input_put_folder(d, path, root_len);
    /* A link could hand the guest any file of this machine. */
    if (!S_ISREG(st.st_mode))
        return mk_fault(d->reterr, MK_EINVALID,
                        "%s: the input can have only regular files and folders; copy it instead",
                        path);
    if (strcmp(name, GUEST_MANIFEST) == 0)
        return mk_fault(d->reterr, MK_EINVALID,
                        "%s: the guest gets the image's manifest under this name; rename it", path);
    if (!guest_path_is_valid(mk_str_of(name)))
        return mk_fault(d->reterr, MK_EINVALID,
                        "%s: a path in the input has at most %u bytes, and no control characters",
                        path, GUEST_PATH_MAX);
    return input_put_file(d, GUEST_RECORD_FILE, path, name);
}

/* NOLINTNEXTLINE(misc-no-recursion): the same */
static int input_put_folder(struct disk *d, const char *folder, size_t root_len)
{
    struct dirent **entries = NULL;
    const int n = scandir(folder, &entries, NULL, NULL);
    struct mk_arena a = {0};
    int rv = 0;

    if (n < 0 && errno == ENOTDIR)
        return mk_fault(d->reterr, MK_EINVALID, "%s: --input takes a folder", folder);
    if (n < 0)
        return input_fail(d, folder);
    for (int i = 0; i < n; i++) {
        const char *name = entries[i]->d_name, *slash = *mk_file_name(folder) != '\0' ? "/" : "";

        if (rv == 0 && strcmp(name, ".") != 0 && strcmp(name, "..") != 0)
            rv = input_put_entry(d, mk_arena_printf(&a, "%s%s%s", folder, slash, name), root_len);
        free(entries[i]);
    }
    free((void *)entries);
    mk_arena_done(&a);
    return rv;
}

int boot_input_make(int *ret, const struct boot_input *in, struct mk_fault *reterr)
{
    struct disk d = {mk_os_memory_file("input"), .reterr = reterr};
    int rv;

    if (d.fd < 0)
        return input_fail(&d, "the input disk");
    rv = input_put_header(&d, GUEST_RECORD_FILE, in->manifest.n, GUEST_MANIFEST);
    if (rv == 0)
        rv = input_put(&d, in->manifest.p, in->manifest.n);
    if (rv == 0 && in->folder != NULL)
        rv = input_put_folder(&d, in->folder, strlen(in->folder));
    if (rv == 0 && in->workload != NULL)
        rv = input_put_file(&d, GUEST_RECORD_WORKLOAD, in->workload, "");
    if (rv == 0 && in->emulator != NULL)
        rv = input_put_header(&d, GUEST_RECORD_EMULATOR, sizeof *in->emulator, "");
    if (rv == 0 && in->emulator != NULL)
        rv = input_put(&d, in->emulator, sizeof *in->emulator);
    if (rv == 0)
        rv = input_put_header(&d, GUEST_RECORD_END, 0, "");
    if (rv == 0 && ftruncate(d.fd, (lseek(d.fd, 0, SEEK_CUR) | (INPUT_SECTOR - 1)) + 1) != 0)
        rv = input_fail(&d, "the input disk");
    if (rv == 0)
        *ret = d.fd;
    else
        close(d.fd);
    return rv;
}
