/* blob.h - counted bytes that a log, a message and a state machine share. */
#ifndef BASE_BLOB_H
#define BASE_BLOB_H

#include <stddef.h>
#include <stdint.h>

struct mk_blob {
    uint32_t refs;
    uint32_t n;
    uint8_t p[];
};
struct mk_blob *mk_blob_new(const void *p, size_t n); /* copied; one reference, the caller's */
/** As mk_blob_new, of n bytes for the caller to fill. */
struct mk_blob *mk_blob_take(size_t n);
struct mk_blob *mk_blob_ref(struct mk_blob *b);
void mk_blob_unref(struct mk_blob *b); /* NULL is fine */

#endif
