/* segment_cache.c - see segment_cache.h. */
#include "gateway/directory/segment_cache.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define SEGMENT_FOLDER "%s/state/segments"
#define SEGMENT_LARGE (5u << 18) /* bytes; a little more than a segment of several tasks */
#define SEGMENT_OLDER_FILES 4u

bool door_segment_is_large(size_t size)
{
    return size > SEGMENT_LARGE;
}

static int segment_open(const struct door *d, uint32_t segment, size_t size, bool recent, int flags)
{
    char path[PATH_MAX];

    if (door_segment_is_large(size))
        snprintf(path, sizeof path, SEGMENT_FOLDER "/large", d->home.path);
    else
        snprintf(path, sizeof path, SEGMENT_FOLDER "/%s-%u", d->home.path,
                 recent ? "recent" : "older",
                 segment % (recent ? DOOR_CACHED_SEGMENTS : SEGMENT_OLDER_FILES));
    return open(path, flags | O_CLOEXEC | O_NOFOLLOW, 0600); /* tidy: ok, a cache needs no sync */
}

static bool segment_read(int fd, struct mk_buf *out, const struct door_segment_piece *p)
{
    struct stat s;
    bool found = fd >= 0 && fstat(fd, &s) == 0 && s.st_size == (off_t)p->segment_size &&
                 pread(fd, mk_buf_grow(out, p->size), p->size, p->offset) == (ssize_t)p->size;

    if (found) {
        const struct mk_id hash = mk_hash(mk_buf_bytes(out));

        found = mk_id_eq(&hash, &p->hash);
    }
    if (fd >= 0)
        close(fd);
    if (!found)
        mk_buf_clear(out);
    return found;
}

bool door_segment_cache_read(const struct door *d, struct mk_buf *out,
                             const struct door_segment_piece *p)
{
    return d->home.path != NULL &&
           (segment_read(segment_open(d, p->segment, p->segment_size, true, O_RDONLY), out, p) ||
            segment_read(segment_open(d, p->segment, p->segment_size, false, O_RDONLY), out, p));
}

void door_segment_cache_write(const struct door *d, uint32_t segment, uint32_t segments,
                              struct mk_bytes content)
{
    char folder[PATH_MAX];
    int fd;

    if (d->home.path == NULL)
        return;
    snprintf(folder, sizeof folder, SEGMENT_FOLDER, d->home.path);
    mkdir(folder, 0700);
    fd = segment_open(d, segment, content.n, segments - segment <= DOOR_CACHED_SEGMENTS,
                      O_WRONLY | O_CREAT | O_TRUNC);
    if (fd < 0)
        return;
    /* On a full disk, the journal needs the room more. */
    if (write(fd, content.p, content.n) != (ssize_t)content.n)
        (void)!ftruncate(fd, 0);
    close(fd);
}
