/* memory.c - keeps the memory image small, and the pages that a rule writes few.
 *
 * The host copies each page that a call writes, and discards it afterwards. The ordinary allocator
 * would fill gaps all over the image. So a rule takes small blocks from one scratch area, in order,
 * and uses the ordinary allocator only for large blocks or when that area is full. */
#include "interpreter.h"

#include <pycore_interp.h>

#define SCRATCH_SIZE (512u << 10)
#define BLOCK_MAX 2048u
#define UNIT 8u /* the alignment of a block, and the size of the header that has its capacity */

static PyMemAllocatorEx memory_ordinary;
static struct {
    size_t used;
    void *free[BLOCK_MAX / UNIT + 1]; /* a list for each capacity */
    _Alignas(UNIT) char bytes[SCRATCH_SIZE];
} memory_scratch;

static int memory_is_scratch(const void *p)
{
    return (uintptr_t)p - (uintptr_t)memory_scratch.bytes < SCRATCH_SIZE;
}

static size_t *memory_capacity(void *p)
{
    return (size_t *)((char *)p - UNIT);
}

static void *memory_malloc(void *context, size_t n)
{
    if (n == 0 || n > BLOCK_MAX)
        return memory_ordinary.malloc(context, n);
    size_t capacity = (n + UNIT - 1) / UNIT * UNIT;
    void *p = memory_scratch.free[capacity / UNIT];

    if (p != NULL) {
        memory_scratch.free[capacity / UNIT] = *(void **)p;
        return p;
    }
    if (memory_scratch.used + UNIT + capacity > SCRATCH_SIZE)
        return memory_ordinary.malloc(context, n);
    p = memory_scratch.bytes + memory_scratch.used + UNIT;
    *memory_capacity(p) = capacity;
    memory_scratch.used += UNIT + capacity;
    return p;
}

static void memory_free(void *context, void *p)
{
    if (!memory_is_scratch(p)) {
        memory_ordinary.free(context, p);
        return;
    }
    void **list = &memory_scratch.free[*memory_capacity(p) / UNIT];

    *(void **)p = *list;
    *list = p;
}

/** CPython has checked that the product fits. */
static void *memory_calloc(void *context, size_t count, size_t size)
{
    void *p = memory_malloc(context, count * size);

    return p != NULL ? memset(p, 0, count * size) : NULL;
}

static void *memory_realloc(void *context, void *p, size_t n)
{
    if (p == NULL)
        return memory_malloc(context, n);
    if (!memory_is_scratch(p))
        return memory_ordinary.realloc(context, p, n);
    if (n <= *memory_capacity(p))
        return p;
    void *larger = memory_malloc(context, n);

    if (larger != NULL) {
        memcpy(larger, p, *memory_capacity(p));
        memory_free(context, p);
    }
    return larger;
}

/** Erases a block, and puts it at the head of a list. */
static void *memory_erase(void **p, size_t n, void *list)
{
    if (p == NULL)
        Py_FatalError("out of memory; raise --memory-mib");
    explicit_bzero(p, n);
    *p = list;
    return p;
}

static void memory_release(void *list, void (*release)(void *))
{
    while (list != NULL) {
        void *next = *(void **)list;

        release(list);
        list = next;
    }
}

/** Takes each free block of the pools in use, and then each free pool. */
static void memory_erase_small_blocks(void)
{
    struct _obmalloc_state *state = PyInterpreterState_Get()->obmalloc;
    void *taken = NULL;

    for (size_t i = 0; i < NB_SMALL_SIZE_CLASSES; i++) {
        while (state->pools.used[2 * i] != state->pools.used[2 * i]->nextpool ||
               (i == NB_SMALL_SIZE_CLASSES - 1 && state->mgmt.usable_arenas != NULL))
            taken = memory_erase(PyObject_Malloc(INDEX2SIZE(i)), INDEX2SIZE(i), taken);
    }
    memory_release(taken, PyObject_Free);
}

static void memory_erase_large_blocks(void)
{
    uintptr_t end = (uintptr_t)sbrk(0);
    void *taken = NULL;

    for (size_t n = 64u << 10; n >= 256; n /= 2) {
        do
            taken = memory_erase(malloc(n), n, taken);
        while ((uintptr_t)taken + n <= end);
    }
    memory_release(taken, free);
}

void memory_prepare_image(void)
{
    /* Free memory still has the sources and syntax trees. The module leaves out runs of zeros. */
    memory_erase_small_blocks();
    memory_erase_large_blocks();
    /* Both domains have the same ordinary allocator. */
    PyMem_GetAllocator(PYMEM_DOMAIN_OBJ, &memory_ordinary);
    PyMemAllocatorEx allocator = {memory_ordinary.ctx, memory_malloc, memory_calloc, memory_realloc,
                                  memory_free};

    PyMem_SetAllocator(PYMEM_DOMAIN_OBJ, &allocator);
    PyMem_SetAllocator(PYMEM_DOMAIN_MEM, &allocator);
}
