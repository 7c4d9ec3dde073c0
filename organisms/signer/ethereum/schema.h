/* schema.h - hash tree roots of SSZ values that come as the beacon API's JSON, by tables of their
 * fields; and the tables of what a validator signs as a bare root. */
#ifndef ORGANISMS_SIGNER_SCHEMA_H
#define ORGANISMS_SIGNER_SCHEMA_H

#include "chains/ssz.h"
#include "web/reader.h"

#define SCHEMA_PROGRESSIVE 0u /* as a limit: EIP-7916's list, or EIP-7495's container */

/** A field of a container. A table of them ends with a NULL name. */
struct signer_schema {
    const char *name;
    enum {
        SCHEMA_U64,
        SCHEMA_U256,
        SCHEMA_BOOL,
        SCHEMA_BYTES,       /* exactly `size` */
        SCHEMA_SHORT_BYTES, /* up to `size`, within one chunk: a bit vector of any preset */
        SCHEMA_BYTE_LIST,   /* `size` is the limit, as of the next */
        SCHEMA_BIT_LIST,
        SCHEMA_LIST, /* progressive; `of` is one item */
        SCHEMA_CONTAINER,
        SCHEMA_PROGRESSIVE_CONTAINER, /* whose fields are all active */
    } kind;
    size_t size;
    const struct signer_schema *of;
};

/** The root of the field f of o. A failure latches in j. */
struct mk_id signer_schema_field(struct web_reader *j, const struct signer_schema *f,
                                 const json_t *o);
/** The root of o as a container of these fields. */
struct mk_id signer_schema_container(struct web_reader *j, const struct signer_schema *fields,
                                     bool progressive, const json_t *o);

extern const struct signer_schema signer_schema_exit[], signer_schema_sync_selection[],
    signer_schema_contribution[], signer_schema_registration[], signer_schema_deposit[],
    signer_schema_vote[], signer_schema_payload_vote[], signer_schema_preferences[],
    signer_schema_builder_auth[], signer_schema_bid[], signer_schema_envelope[];

#endif
