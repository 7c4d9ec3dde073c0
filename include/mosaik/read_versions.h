/* read_versions.h - the moment of a read transaction (read_transaction.h): the version that each
 * collection of a component had at one entry of its log. */
#ifndef MOSAIK_READ_VERSIONS_H
#define MOSAIK_READ_VERSIONS_H

#include <mosaik/datum.h>

#ifdef __cplusplus
extern "C" {
#endif

#define MK_READ_VERSION_TABLE(F, S)        \
    F(S, mk_id, surface)  /* surface id */ \
    F(S, mk_u64, version) /* its commits so far */
MK_STRUCT_DECLARE(mk_read_version, MK_READ_VERSION_TABLE)
/** In the order of the component's surfaces. Streams are left out. */
MK_SEQ_DECLARE(mk_read_versions, mk_read_version)

#define MK_READ_WAIT_MAX_MS 60000u

/** What a read transaction waits for before it begins. The first of these is enough. */
struct mk_read_change {
    struct mk_read_versions versions; /* a collection has a later version than this list gives it */
    /** Unless it is 0: any surface, also a stream or a closed one, has changed after this entry. */
    uint64_t after_entry;
    uint32_t wait_ms; /* that long has passed; at most MK_READ_WAIT_MAX_MS */
};

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_READ_VERSIONS_H */
