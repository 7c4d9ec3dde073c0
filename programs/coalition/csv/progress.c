/* progress.c - see progress.h. */
#include "progress.h"

#include "program.h"

#include <internal/os.h>

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define PROGRESS_TITLE "coalition import 1\n"
#define PROGRESS_COPY 4096u /* bytes; a disk writes the two copies apart */
#define PROGRESS_REFUSALS_AT ((off_t)2 * PROGRESS_COPY)

MK_STRUCT_DEFINE(csv_record, "ImportRecord", CSV_RECORD_TABLE)

static int progress_complain(const struct csv_progress *p)
{
    return complain_because(STATUS_CHECK, MK_CAUSE_STORAGE,
                            "%s: %s; an import needs this file, and --progress names another",
                            p->path, strerror(errno));
}

/* A copy is the title, the length of the record, the record, and its hash. */
static bool progress_read_copy(int fd, unsigned nth, struct csv_record *ret)
{
    const size_t at = sizeof PROGRESS_TITLE - 1;
    uint8_t copy[PROGRESS_COPY];
    struct mk_bytes record;
    struct mk_id hash;

    if (pread(fd, copy, sizeof copy, (off_t)nth * PROGRESS_COPY) != (ssize_t)sizeof copy ||
        memcmp(copy, PROGRESS_TITLE, at) != 0)
        return false;
    record = MK_BYTES(copy + at + 2, copy[at] | (copy[at + 1] & 7u) << 8);
    hash = mk_hash(record);
    return memcmp(record.p + record.n, hash.b, sizeof hash.b) == 0 &&
           mk_decode(ret, &csv_record_type, record, NULL, NULL) == 0;
}

static int progress_read(struct csv_progress *p, bool is_empty)
{
    struct csv_record copy;

    for (unsigned i = 0; i < 2; i++) {
        if (progress_read_copy(p->fd, i, &copy) && copy.generation > p->record.generation)
            p->record = copy;
    }
    if (is_empty || p->record.generation > 0)
        return 0;
    return complain_because(STATUS_CHECK, MK_CAUSE_STORAGE,
                            "%s is damaged, or is no import's progress file; find out which rows "
                            "were applied, and go on with --from-line and another --progress",
                            p->path);
}

int csv_progress_open(struct csv_progress *p)
{
    const int fd = open(p->path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    struct stat st = {0};
    int status;

    if (fd < 0)
        return progress_complain(p);
    p->fd = fd;
    status = flock(fd, LOCK_EX | LOCK_NB) == 0 && fstat(fd, &st) == 0 ? 0 : errno;
    /* Without a name, it was removed by an import that held the lock a moment ago. */
    if (status == EWOULDBLOCK || (status == 0 && st.st_nlink == 0))
        status = complain_because(STATUS_CHECK, MK_CAUSE_EXISTS,
                                  "another import is using %s; wait for it to end", p->path);
    else if (status != 0 || durable_sync_parent(p->path) != 0)
        status = progress_complain(p);
    else
        status = progress_read(p, st.st_size == 0);
    if (status != 0) {
        (void)close(fd);
        p->fd = -1;
    }
    return status;
}

static bool progress_write(int fd, struct mk_bytes bytes, off_t at)
{
    errno = ENOSPC; /* the cause of a short write */
    return pwrite(fd, bytes.p, bytes.n, at) == (ssize_t)bytes.n && mk_os_sync_data(fd) == 0;
}

int csv_progress_save(struct csv_progress *p)
{
    struct csv_record *r = &p->record;
    struct mk_buf record = {0}, copy = {0};
    struct mk_id hash;
    int status;

    if (p->refusals.n > 0 && !progress_write(p->fd, mk_buf_bytes(&p->refusals),
                                             PROGRESS_REFUSALS_AT + (off_t)r->refusal_bytes))
        return progress_complain(p);
    r->refusal_bytes += p->refusals.n;
    mk_buf_clear(&p->refusals);
    r->generation++;
    mk_encode(&record, &csv_record_type, r);
    hash = mk_hash(mk_buf_bytes(&record));
    mk_buf_put_str(&copy, PROGRESS_TITLE);
    mk_buf_put(&copy, (uint8_t[]){(uint8_t)record.n, (uint8_t)(record.n >> 8)}, 2);
    mk_buf_put(&copy, record.p, record.n);
    mk_buf_put(&copy, hash.b, sizeof hash.b);
    while (copy.n < PROGRESS_COPY)
        mk_buf_put_u8(&copy, 0);
    status = progress_write(p->fd, mk_buf_bytes(&copy), (off_t)(~r->generation & 1) * PROGRESS_COPY)
                 ? 0
                 : progress_complain(p);
    mk_buf_done(&record);
    mk_buf_done(&copy);
    return status;
}

int csv_progress_show_refusals(const struct csv_progress *p)
{
    char piece[PROGRESS_COPY];

    for (uint64_t done = 0; done < p->record.refusal_bytes;) {
        const size_t wanted = (size_t)mk_min(sizeof piece, p->record.refusal_bytes - done);
        ssize_t n;

        errno = EIO;
        n = pread(p->fd, piece, wanted, PROGRESS_REFUSALS_AT + (off_t)done);
        if (n <= 0)
            return progress_complain(p);
        (void)fwrite(piece, 1, (size_t)n, stderr);
        done += (uint64_t)n;
    }
    return 0;
}

void csv_progress_close(struct csv_progress *p)
{
    if (p->fd >= 0 && p->record.generation == 0)
        (void)unlink(p->path);
    if (p->fd >= 0)
        (void)close(p->fd);
    mk_buf_done(&p->refusals);
}
