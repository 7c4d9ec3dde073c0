/* text.h - refs, and how the words of others are shown to a model. All of it is pure. Functions
 * that return json_t give a new reference. */
#ifndef DOOR_TEXT_H
#define DOOR_TEXT_H

#include "web/json.h"

#define DOOR_PAGE_BYTES 12000u
#define DOOR_CHECK_BYTES 4u

/* --- JSON ------------------------------------------------------------------------------------- */

/** A string of the bytes in base64url. */
json_t *door_base64url(struct mk_bytes b);
/** As web_parse(), but any value, whose strings may hold zero bytes. NULL: it is none. */
json_t *door_parse(struct mk_bytes text);
/** Appends the canonical form of RFC 8785. */
void door_canonical(struct mk_buf *out, const json_t *v);
/** Bytes of the compact form. */
size_t door_size(const json_t *v);

/* --- refs: component:surface#index~check, and @cursor within a collection --------------------- */

struct door_ref {
    struct mk_str surface; /* "component:surface" */
    uint64_t index;
    uint8_t check[DOOR_CHECK_BYTES];
    struct mk_id cursor; /* zero: none */
};
/** "component:surface", both escaped; lent from a. */
const char *door_surface_name(struct mk_str component, struct mk_str surface, struct mk_arena *a);
json_t *door_ref(const char *surface, uint64_t index, const struct mk_id *commit);
bool door_ref_parse(struct door_ref *ret, struct mk_str text);
bool door_ref_names(const struct door_ref *r, const struct mk_id *commit);

/* --- showing ---------------------------------------------------------------------------------- */

/** Characters of valid UTF-8. */
size_t door_characters(struct mk_str s);
/** A copy in which invisible characters are written \u{...}, and strings are cut at `most`
 * characters with a pointer to ref. */
json_t *door_shown(json_t *value, size_t most, const char *ref);
/** {items, next, more}: as many of the items as fit, at least one, with `untrusted` shown. */
json_t *door_page(json_t *items, size_t limit);

#endif
