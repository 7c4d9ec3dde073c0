/* schema.h - the builder API's objects as tables of fields, for roots.c and ssz.c. */
#ifndef ORGANISMS_RELAY_SCHEMA_H
#define ORGANISMS_RELAY_SCHEMA_H

#include "relay/roots.h"

enum relay_field_kind {
    FIELD_U64,
    FIELD_U256,
    FIELD_BYTES,     /* `size` of them; 0: a bitvector of `limit` bits */
    FIELD_BYTE_LIST, /* these three have at most `limit` x `times` items */
    FIELD_BIT_LIST,
    FIELD_LIST,
    FIELD_VECTOR,    /* of `size` items */
    FIELD_CONTAINER, /* `of` are its fields, up to one without a name */
};
struct relay_field {
    const char *name;
    enum relay_field_kind kind;
    size_t size;
    const struct relay_field *of;
    const char *limit, *times; /* names of constants */
};

extern const struct relay_field relay_objects[]; /* by enum relay_object */
extern const struct relay_field relay_body_fields[RELAY_BODY_FIELDS + 1];

/** Latches an error about the named field, unless the condition holds. */
void relay_expect(struct relay_hasher *h, bool holds, const char *name, const char *what);
/** `limit` x `times` on this chain. */
uint64_t relay_field_limit(struct relay_hasher *h, const struct relay_field *f);

#endif /* ORGANISMS_RELAY_SCHEMA_H */
