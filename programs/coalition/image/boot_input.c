/* boot_input.c - writes a guest's input disk (guest/guest.h). */
#include "boot.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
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
        ssize_t n = sendfile(d->fd, fd, &at, (size_t)(st.st_size - at));

        if (n <= 0)
            rv = n < 0 ? input_fail(d, path)
                       : mk_fault(d->reterr, MK_EINVALID, "%s: it shrank while it was read", path);
    }
    close(fd);
    return rv;
}

static int input_put_entry(struct disk *d, const FTSENT *e, size_t root_len)
{
    const char *name = e->fts_path + root_len + strspn(e->fts_path + root_len, "/");

    if (e->fts_info == FTS_DNR || e->fts_info == FTS_ERR || e->fts_info == FTS_NS)
        return mk_fault(d->reterr, MK_EINVALID, "%s: %s", e->fts_path, strerror(e->fts_errno));
    if (e->fts_info == FTS_D || e->fts_info == FTS_DP)
        return 0;
    if (e->fts_level == 0)
        return mk_fault(d->reterr, MK_EINVALID, "%s: --input takes a folder", e->fts_path);
    /* A link could hand the guest any file of this machine. */
    if (e->fts_info != FTS_F)
        return mk_fault(d->reterr, MK_EINVALID,
                        "%s: the input can have only regular files and folders; copy it instead",
                        e->fts_path);
    if (strcmp(name, GUEST_MANIFEST) == 0)
        return mk_fault(d->reterr, MK_EINVALID,
                        "%s: the guest gets the image's manifest under this name; rename it",
                        e->fts_path);
    if (!guest_path_is_valid(mk_str_of(name)))
        return mk_fault(d->reterr, MK_EINVALID,
                        "%s: a path in the input has at most %u bytes, and no control characters",
                        e->fts_path, GUEST_PATH_MAX);
    return input_put_file(d, GUEST_RECORD_FILE, e->fts_path, name);
}

static int input_put_folder(struct disk *d, const char *folder)
{
    char *const roots[] = {(char *)folder, NULL};
    FTS *walk = fts_open(roots, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR, NULL);
    int rv = 0;

    if (walk == NULL)
        return input_fail(d, folder);
    for (const FTSENT *e; rv == 0 && (e = fts_read(walk)) != NULL;)
        rv = input_put_entry(d, e, strlen(folder));
    fts_close(walk);
    return rv;
}

int boot_input_make(int *ret, const struct boot_input *in, struct mk_fault *reterr)
{
    struct disk d = {memfd_create("input", MFD_CLOEXEC), .reterr = reterr};
    int rv;

    if (d.fd < 0)
        return input_fail(&d, "the input disk");
    rv = input_put_header(&d, GUEST_RECORD_FILE, in->manifest.n, GUEST_MANIFEST);
    if (rv == 0)
        rv = input_put(&d, in->manifest.p, in->manifest.n);
    if (rv == 0 && in->folder != NULL)
        rv = input_put_folder(&d, in->folder);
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
