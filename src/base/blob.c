/* blob.c - see blob.h. */
#include "base/blob.h"

#include "base/assert.h"

#include <internal/checked.h>
#include <mosaik/bytes.h>
#include <string.h>

struct mk_blob *mk_blob_take(size_t n)
{
    struct mk_blob *b;

    MK_ASSERT(n <= UINT32_MAX);
    b = mk_realloc(NULL, mk_size_for(sizeof *b, n, 1)); /* not zeroed: the caller fills it */
    b->refs = 1;
    b->n = (uint32_t)n;
    return b;
}

struct mk_blob *mk_blob_new(const void *p, size_t n)
{
    struct mk_blob *b = mk_blob_take(n);

    if (n > 0)
        memcpy(b->p, p, n);
    return b;
}

struct mk_blob *mk_blob_ref(struct mk_blob *b)
{
    MK_ASSERT(b->refs > 0 && b->refs < UINT32_MAX);
    b->refs++;
    return b;
}

void mk_blob_unref(struct mk_blob *b)
{
    if (b == NULL)
        return;
    MK_ASSERT(b->refs > 0);
    if (--b->refs == 0)
        mk_free(b);
}
