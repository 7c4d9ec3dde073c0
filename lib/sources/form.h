/* form.h - how sources and their settings stand in files. */
#ifndef ORGANISMS_SOURCES_FORM_H
#define ORGANISMS_SOURCES_FORM_H

#include "sources/sources.h"
#include <coalition/service.h>

#define SOURCES_HTTP_INTERVAL_MIN_MS 1000u

/** Moves the keys of a source's short form below the key `from` of its table. */
int sources_from_shorten(struct coa_tree *table, struct mk_fault *reterr);
/** NULL, or the rule that it breaks. */
const char *sources_from_rule(const struct sources_from *from);
/** Appends a short description without URL paths, which may hold API keys. */
void sources_from_describe(struct mk_buf *out, const struct sources_from *from);
/** Moves each of the blank-separated keys into the table at the path `below`. */
void sources_move_keys(struct coa_tree *table, const char *keys, const char *below);
/** Puts a default for `STEM_UNIT`, unless the table has that key or `STEM`. */
void sources_default(struct coa_tree *table, const char *stem, const char *unit, int64_t value);

int sources_settings_shorten(struct coa_tree *table, struct mk_fault *reterr);

#endif /* ORGANISMS_SOURCES_FORM_H */
