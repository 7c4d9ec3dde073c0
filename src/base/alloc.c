/* alloc.c - a failed allocation ends the process.
 *
 * What a stranger can make us hold is limited before it is allocated, so
 * running out means that this machine is too small or that we leak; neither
 * is cured by an error path that nobody exercises. One line says so. */
#include <mosaik/bytes.h>

#include "base/alloc.h"
#include "base/assert.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void alloc_failed(size_t n) __attribute__((noreturn));

static int alloc_failure_status;

void mk_alloc_exit_on_failure(int status)
{
    alloc_failure_status = status;
}

static void alloc_failed(size_t n)
{
    if (alloc_failure_status != 0)
        _Exit(alloc_failure_status);
    fprintf(stderr, "coalition: out of memory (%zu bytes requested)\n", n);
    abort();
}

void mk_assert_failed(const char *what, const char *file, int line)
{
    fprintf(stderr, "coalition: assertion failed: %s (%s:%d)\n", what, file, line);
    abort();
}

/* What is small comes from malloc: glibc's calloc (before 2.41) passes by the cache of blocks that
 * were freed just now, which nearly all of ours are. What is large may be fresh pages, which
 * are zero already and are not to be touched. */
#define SMALL 4096u

void *mk_alloc(size_t n)
{
    void *p = n > SMALL ? calloc(1, n) : malloc(n > 0 ? n : 1);

    if (p == NULL)
        alloc_failed(n);
    if (n <= SMALL) {
        /* Compilers would turn malloc and memset back into calloc. For a size with a known bound,
         * gcc emits `rep stos`, which is slow for small blocks. */
        void *volatile opaque = p;
        const volatile size_t size = n > 0 ? n : 1;

        memset(opaque, 0, size);
    }
    return p;
}

void *mk_try_realloc(void *p, size_t n)
{
    return realloc(p, n > 0 ? n : 1);
}

void *mk_realloc(void *p, size_t n)
{
    p = mk_try_realloc(p, n);
    if (p == NULL)
        alloc_failed(n);
    return p;
}

void *mk_memdup(const void *p, size_t n)
{
    return n > 0 ? memcpy(mk_realloc(NULL, n), p, n) : mk_alloc(0);
}

char *mk_strdup(const char *s)
{
    return mk_memdup(s, strlen(s) + 1);
}

void mk_free(void *p)
{
    free(p);
}
