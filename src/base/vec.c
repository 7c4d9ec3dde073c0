/* vec.c - the part of internal/vec.h that needs no type. A vector doubles, as a buffer does. */
#include <internal/vec.h>

#include <internal/checked.h>

#include <string.h>

#define VEC_FIRST 8u

void mk_vec_done(void *vec)
{
    MK_VEC(void) any;

    memcpy(&any, vec, sizeof any);
    mk_free(any.v);
    memset(vec, 0, sizeof any);
}

void *mk_vec_grow(void *v, size_t *io_cap, size_t size)
{
    *io_cap = *io_cap == 0 ? VEC_FIRST : mk_size_for(0, *io_cap, 2);
    return mk_realloc(v, mk_size_for(0, *io_cap, size));
}
