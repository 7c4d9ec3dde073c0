/* json_out.h - what the documents of report.h need besides jansson. */
#ifndef COALITION_JSON_OUT_H
#define COALITION_JSON_OUT_H

#include <jansson.h>
#include <mosaik/id.h>

json_t *coa_json_hex(const void *p, size_t n);
#define coa_json_id(id) coa_json_hex((id)->b, sizeof(id)->b)
/** Appends the value's text; flags are those of json_dumps(). */
void coa_json_dump(struct mk_buf *out, const json_t *value, size_t flags);

#endif
