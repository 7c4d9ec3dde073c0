/* os.c - what model.h needs of the operating system beside the loop. */
#include "broker/model.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

/* Weights may be larger than memory, so the file is mapped. Returns what went wrong, or NULL. */
static const char *os_hash(int fd, struct mk_id *ret)
{
    void *mapped = NULL;
    struct stat st;

    if (fstat(fd, &st) != 0 || !S_ISREG(st.st_mode))
        return "it is no regular file";
    if (st.st_size > 0)
        mapped = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
    if (mapped == MAP_FAILED)
        return strerror(errno);
    *ret = mk_hash(MK_BYTES(mapped, (size_t)st.st_size));
    if (mapped != NULL)
        munmap(mapped, (size_t)st.st_size);
    return NULL;
}

int broker_file_hash(struct broker_file *ret, const char *path, struct mk_fault *reterr)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK); /* tidy: ok, to map it */
    const char *why = fd >= 0 ? os_hash(fd, &ret->hash) : strerror(errno);
    const char *slash = strrchr(path, '/');

    if (fd >= 0)
        close(fd);
    ret->name = mk_str_of(slash != NULL ? slash + 1 : path);
    return why != NULL ? mk_fault(reterr, MK_EINVALID, "%s: %s", path, why) : 0;
}
