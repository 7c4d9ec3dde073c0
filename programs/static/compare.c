/* compare.c - memcmp() and bcmp() that take eight bytes at a time, where musl's take one. */
#include <stddef.h>
#include <stdint.h>

int memcmp(const void *left, const void *right, size_t n);
int bcmp(const void *left, const void *right, size_t n);

static uint64_t compare_load(const unsigned char *p)
{
    uint64_t word;

    __builtin_memcpy(&word, p, sizeof word);
    return word;
}

int memcmp(const void *left, const void *right, size_t n)
{
    const unsigned char *a = left, *b = right;
    size_t i = 0;

    while (n - i >= sizeof(uint64_t) && compare_load(a + i) == compare_load(b + i))
        i += sizeof(uint64_t);
    while (i < n && a[i] == b[i])
        i++;
    return i < n ? a[i] - b[i] : 0;
}

int bcmp(const void *left, const void *right, size_t n)
{
    return memcmp(left, right, n);
}
