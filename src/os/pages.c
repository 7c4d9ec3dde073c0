/* pages.c - see internal/pages.h. A written page is one that no longer belongs to the file. */
#include <internal/os.h>
#include <internal/pages.h>

#ifdef __linux__
#include <fcntl.h>
#include <pthread.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>

/* From <linux/fs.h>, which older systems lack. */
struct pages_scan {
    uint64_t size, flags, start, end, walk_end, vec, vec_len, max_pages;
    uint64_t category_inverted, category_mask, category_anyof_mask, return_mask;
};
#define PAGES_SCAN _IOWR('f', 16, struct pages_scan)
#define PAGES_FILE 4u
#define PAGES_PRESENT 8u
#define PAGES_SWAPPED 16u

/* A child of fork() inherits a descriptor that describes its parent, and may have closed it. So
 * each process opens its own, and leaves that one alone. */
static int pages_descriptor(void)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    static pid_t owner;
    static int fd;
    const pid_t self = getpid();
    int result;

    pthread_mutex_lock(&lock);
    if (owner != self) {
        owner = self;
        /* tidy: ok, this layer owns /proc */
        fd = mk_os_is_linux() ? open("/proc/self/pagemap", O_RDONLY | O_CLOEXEC) : -1;
    }
    result = fd;
    pthread_mutex_unlock(&lock);
    return result;
}

int mk_os_written_pages(struct mk_os_pages *out, size_t max, const void *start, size_t n)
{
    struct pages_scan scan = {.size = sizeof scan,
                              .start = (uintptr_t)start,
                              .end = (uintptr_t)start + n,
                              .vec = (uintptr_t)out,
                              .vec_len = max,
                              .category_inverted = PAGES_FILE,
                              .category_mask = PAGES_FILE,
                              .category_anyof_mask = PAGES_PRESENT | PAGES_SWAPPED,
                              .return_mask = PAGES_FILE};
    const int fd = pages_descriptor();
    const long found = fd < 0 ? -1 : syscall(SYS_ioctl, fd, PAGES_SCAN, &scan);

    return found >= 0 && scan.walk_end == scan.end ? (int)found : -1;
}
#else
int mk_os_written_pages(struct mk_os_pages *out, size_t max, const void *start, size_t n)
{
    (void)out;
    (void)max;
    (void)start;
    (void)n;
    return -1;
}
#endif
