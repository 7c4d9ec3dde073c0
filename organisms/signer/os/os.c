/* os.c - see os.h. */
#include "signer/os/os.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#define OS_PIECE_BYTES (64u << 10)
#define OS_POLL_MS 100

bool signer_is_folder(const char *path)
{
    DIR *dir = opendir(path);

    return dir != NULL && closedir(dir) == 0;
}

static int os_by_name(const struct dirent **a, const struct dirent **b)
{
    return strcmp((*a)->d_name, (*b)->d_name);
}

int signer_list_folder(const char ***ret, size_t *ret_n, const char *path, struct mk_arena *a,
                       struct mk_fault *reterr)
{
    struct dirent **entries;
    int n = scandir(path, &entries, NULL, os_by_name);

    if (n < 0)
        return mk_fault(reterr, MK_EINVALID, "%s: %s", path, strerror(errno));
    *ret = mk_arena_take(a, ((size_t)n + 1) * sizeof **ret);
    *ret_n = (size_t)n;
    for (int i = 0; i < n; i++) {
        (*ret)[i] = mk_arena_str(a, mk_str_of(entries[i]->d_name)).p;
        free(entries[i]); /* tidy: ok, the C library made them */
    }
    free(entries); /* tidy: ok, the C library made it */
    return 0;
}

int signer_input_open(struct signer_input *ret, const char *path, struct mk_fault *reterr)
{
    const int flags = O_RDONLY | O_CLOEXEC | O_NONBLOCK; /* a pipe without a writer opens too */
    struct stat st;
    int fd;

    if (strcmp(path, "-") == 0)
        fd = fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0);
    else if (signer_is_folder(path))
        return mk_fault(reterr, MK_EINVALID, "%s is a folder; give a single file", path);
    else
        fd = open(path, flags); /* tidy: ok, it may be a pipe */
    if (fd < 0)
        return mk_fault(reterr, MK_EINVALID, "%s: %s", path, strerror(errno));
    *ret = (struct signer_input){path, fd};
    if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode))
        ret->size = (uint64_t)st.st_size;
    return 0;
}

int signer_input_read(const struct signer_input *in, struct mk_buf *out, struct mk_fault *reterr)
{
    ssize_t n = poll(&(struct pollfd){in->fd, POLLIN}, 1, OS_POLL_MS);

    mk_buf_clear(out);
    if (n == 0)
        return MK_ETIMEDOUT;
    mk_buf_reserve(out, OS_PIECE_BYTES);
    if (n > 0)
        n = read(in->fd, out->p, OS_PIECE_BYTES);
    if (n < 0 && (errno == EINTR || errno == EAGAIN))
        return MK_ETIMEDOUT;
    if (n < 0)
        return mk_fault(reterr, MK_EIO, "%s", strerror(errno));
    out->n = (size_t)n;
    return 0;
}

void signer_input_close(struct signer_input *in)
{
    if (in->path != NULL)
        close(in->fd);
    in->path = NULL;
}

void signer_use_all_descriptors(void)
{
    struct rlimit files;

    if (getrlimit(RLIMIT_NOFILE, &files) == 0)
        setrlimit(RLIMIT_NOFILE, &(struct rlimit){files.rlim_max, files.rlim_max});
}
