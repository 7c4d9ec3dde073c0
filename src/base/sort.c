/* sort.c - a stable merge sort (internal/libc.h). */
#include <internal/libc.h>
#include <mosaik/bytes.h>

#include <string.h>

#define SMALL_BYTES 1024u /* such arrays need no allocation */

struct sorting {
    char *scratch;
    size_t size;
    int (*compare)(const void *, const void *);
};

/* Whatever is left of the second run is in its place already. */
static void sort_merge(const struct sorting *s, char *first, const char *second, const char *end)
{
    const char *a = first, *b = second;
    size_t n = 0;

    for (; a < second; n += s->size) {
        const char **next = b < end && s->compare(a, b) > 0 ? &b : &a;

        memcpy(s->scratch + n, *next, s->size);
        *next += s->size;
    }
    memcpy(first, s->scratch, n);
}

/* NOLINTNEXTLINE(misc-no-recursion): each level halves n */
static void sort_range(const struct sorting *s, char *v, size_t n)
{
    if (n < 2)
        return;
    sort_range(s, v, n / 2);
    sort_range(s, v + n / 2 * s->size, n - n / 2);
    sort_merge(s, v, v + n / 2 * s->size, v + n * s->size);
}

void mk_sort(void *v, size_t n, size_t size, int (*compare)(const void *, const void *))
{
    char small[SMALL_BYTES];
    char *large = n * size > sizeof small ? mk_realloc(NULL, n * size) : NULL;

    sort_range(&(struct sorting){large != NULL ? large : small, size, compare}, v, n);
    mk_free(large);
}
