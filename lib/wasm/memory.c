/* memory.c - see memory.h. */
#include "wasm/memory.h"

#include "wasm/wasmtime.h"

#include <internal/guard.h>
#include <internal/os.h>
#include <internal/pages.h>

#include <errno.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

/* There is a guard on both sides, as in the engine's own memories. */
#define MEMORY_SPAN (WASM_RESERVED_BYTES + 2 * WASM_GUARD_BYTES)
#define MEMORY_SMALL_BYTES (128u << 10)
/* A page that was written once is copied at every later reset. So they are discarded if they are
 * many, and from time to time. */
#define MEMORY_KEPT_BYTES (4u << 20)
#define MEMORY_KEPT_RANGES 256u
#define MEMORY_LISTED_RESETS 4096u
#define MEMORY_KEPT_RESETS 256u
#define MEMORY_CHECK_BYTES (4u << 20)
#define MEMORY_ASSURED_BYTES (64u << 20)

static _Thread_local struct wasm_memory *memory_in_use;

static void *memory_reserve(void *at, size_t n)
{
    return mmap(at, n, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | (at != NULL ? MAP_FIXED : 0), -1,
                0);
}

/* False: the system has no such files, or no room. Nothing is then accessible. */
static bool memory_map_image(struct wasm_memory *m, const struct wasm_outline *o)
{
    const int fd = mk_os_is_linux() ? mk_os_memory_file("guest") : -1;
    void *image = MAP_FAILED;

    if (fd >= 0 && ftruncate(fd, (off_t)m->initial) == 0)
        image = mmap(NULL, m->initial, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (image != MAP_FAILED) {
        wasm_outline_load_data(o, image);
        m->is_mapped = mprotect(image, m->initial, PROT_READ) == 0 &&
                       mmap(m->base, m->initial, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_FIXED,
                            fd, 0) != MAP_FAILED;
    }
    if (m->is_mapped)
        m->image = image;
    else if (image != MAP_FAILED)
        munmap(image, m->initial);
    if (fd >= 0)
        close(fd);
    return m->is_mapped;
}

/* One instruction can fill the whole memory, and the system must not end the node for that. */
static uint64_t memory_room(size_t limit)
{
    return limit <= MEMORY_ASSURED_BYTES ? limit : mk_guard_host_memory() / 2;
}

bool wasm_memory_open(struct wasm_memory *m, const struct wasm_outline *o, size_t limit)
{
    uint8_t *span;
    uint64_t room;

    if (m->base != NULL)
        return true;
    room = memory_room(limit);
    span = o->memory_min <= room ? memory_reserve(NULL, MEMORY_SPAN) : MAP_FAILED;
    if (span == MAP_FAILED)
        return false;
    *m = (struct wasm_memory){span + WASM_GUARD_BYTES, o->memory_min, o->memory_min, limit, room};
    m->page_bytes = (size_t)sysconf(_SC_PAGESIZE);
    if (m->initial == 0 || (m->initial > MEMORY_SMALL_BYTES && memory_map_image(m, o)))
        return true;
    if (mprotect(m->base, m->initial, PROT_READ | PROT_WRITE) != 0) {
        wasm_memory_close(m);
        return false;
    }
    wasm_outline_load_data(o, m->base);
    if (m->initial <= MEMORY_SMALL_BYTES)
        m->image = mk_memdup(m->base, m->initial);
    return true;
}

/* All growth counts, since a control group does not see the pages that are still untouched. */
static bool memory_may_grow(const struct wasm_memory *m, size_t size)
{
    const size_t grown = size - m->initial;

    return size <= m->room &&
           (grown / MEMORY_CHECK_BYTES == (m->size - m->initial) / MEMORY_CHECK_BYTES ||
            mk_guard_has_room(grown));
}

bool wasm_memory_grow(struct wasm_memory *m, size_t size)
{
    if (size > m->limit || size < m->size)
        return false;
    if (!memory_may_grow(m, size) || (size > m->size && mprotect(m->base + m->size, size - m->size,
                                                                 PROT_READ | PROT_WRITE) != 0)) {
        m->is_short = true;
        return false;
    }
    m->size = size;
    return true;
}

void wasm_memory_use(struct wasm_memory *m)
{
    memory_in_use = m;
}

static bool memory_list_page(struct wasm_memory *m, size_t offset)
{
    if (m->n_listed == WASM_LISTED_PAGES_MAX ||
        mprotect(m->base + offset, m->page_bytes, PROT_READ | PROT_WRITE) != 0)
        return false;
    m->listed[m->n_listed++] = offset;
    return true;
}

bool wasm_memory_allow_write(const void *address)
{
    struct wasm_memory *m = memory_in_use;
    const int before = errno;
    size_t offset;

    if (m == NULL || !m->is_listed)
        return false;
    offset = (uintptr_t)address - (uintptr_t)m->base;
    if (offset >= m->initial)
        return false;
    if (!memory_list_page(m, offset - offset % m->page_bytes)) {
        m->is_listed = false;
        m->resets_left = MEMORY_KEPT_RESETS;
        m->is_short |= mprotect(m->base, m->initial, PROT_READ | PROT_WRITE) != 0;
    }
    errno = before;
    return !m->is_short;
}

static bool memory_restore_written(struct wasm_memory *m)
{
    struct mk_os_pages written[MEMORY_KEPT_RANGES];
    const int n = mk_os_written_pages(written, MK_COUNT(written), m->base, m->initial);
    uint64_t bytes = 0;

    for (int i = 0; i < n; i++)
        bytes += written[i].end - written[i].start;
    if (n < 0 || bytes > MEMORY_KEPT_BYTES)
        return false;
    for (int i = 0; i < n; i++) {
        const size_t offset = written[i].start - (uintptr_t)m->base;

        memcpy(m->base + offset, m->image + offset, written[i].end - written[i].start);
    }
    return true;
}

/* Only Linux maps an image, and there discarded pages have the file's content again. */
static bool memory_discard(struct wasm_memory *m)
{
    return madvise(m->base, m->initial, MADV_DONTNEED) == 0;
}

static bool memory_start_list(struct wasm_memory *m)
{
    m->is_listed = true;
    m->n_listed = 0;
    m->resets_left = MEMORY_LISTED_RESETS;
    return (!m->is_mapped || memory_discard(m)) && mprotect(m->base, m->initial, PROT_READ) == 0;
}

static bool memory_restore(struct wasm_memory *m)
{
    if (m->is_listed) {
        for (size_t i = 0; i < m->n_listed; i++)
            memcpy(m->base + m->listed[i], m->image + m->listed[i], m->page_bytes);
    } else if (!m->is_mapped) {
        memcpy(m->base, m->image, m->initial);
    } else if (!memory_restore_written(m) && !memory_discard(m)) {
        return false;
    }
    return m->resets_left-- > 0 || memory_start_list(m);
}

void wasm_memory_reset(struct wasm_memory *m)
{
    if (m->image == NULL || m->is_short || !memory_restore(m) ||
        (m->size > m->initial &&
         memory_reserve(m->base + m->initial, m->size - m->initial) == MAP_FAILED))
        wasm_memory_close(m);
    m->size = m->initial;
}

void wasm_memory_close(struct wasm_memory *m)
{
    if (m->base != NULL)
        munmap(m->base - WASM_GUARD_BYTES, MEMORY_SPAN);
    if (m->is_mapped)
        munmap(m->image, m->initial);
    else
        mk_free(m->image);
    *m = (struct wasm_memory){0};
}
