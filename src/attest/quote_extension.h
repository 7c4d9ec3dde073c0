/* quote_extension.h - body type 4 of version 5: the report of TDX 1.5, and then fields for
 * partitioned and migrated TDs. It parses as MK_BODY_TDX15, so that programs that know three types
 * keep working. The added fields stay in signed_part, and mk_quote_format() leaves them out. */
#ifndef ATTEST_QUOTE_EXTENSION_H
#define ATTEST_QUOTE_EXTENSION_H

#include <mosaik/attest.h>

#define QUOTE_BODY_EXTENDED 4u
#define QUOTE_EXTENSION_LEN 237u /* its first byte is the index of the VM within the TD */
#define QUOTE_EXTENSION_AT \
    (sizeof(struct mk_quote_header) + sizeof(struct mk_quote_body_head) + MK_TD_REPORT_15)

/** Of a parsed quote; NULL if it has none. */
static inline const uint8_t *quote_extension(const struct mk_quote *q)
{
    return q->signed_part.n > QUOTE_EXTENSION_AT ? q->signed_part.p + QUOTE_EXTENSION_AT : NULL;
}

#endif
