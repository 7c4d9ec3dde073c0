/* text.h - refs, and how the words of others are shown to a model. All of it is pure. Functions
 * that return json_t give a new reference. */
#ifndef DOOR_TEXT_H
#define DOOR_TEXT_H

#include "web/json.h"

#define DOOR_PAGE_BYTES 12000u
#define DOOR_CHECK_BYTES 4u
#define DOOR_INDEX_END UINT64_C(1000000000000000000) /* no ref has so high an index */

/* --- JSON ------------------------------------------------------------------------------------- */

/** A string of the bytes in base64, and in base64url. */
json_t *door_base64(struct mk_bytes b);
json_t *door_base64url(struct mk_bytes b);
/** As web_parse(), but any value, whose strings may hold zero bytes. NULL: it is none. */
[[nodiscard]] json_t *door_parse(struct mk_bytes text);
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
    struct mk_str place; /* the cursor in an ordered map: the hex of a sort key, after "@k" */
};
/** "component:surface", both escaped; lent from a. */
const char *door_surface_name(struct mk_str component, struct mk_str surface, struct mk_arena *a);
json_t *door_ref(const char *surface, uint64_t index, const struct mk_id *commit);
[[nodiscard]] bool door_ref_parse(struct door_ref *ret, struct mk_str text);
bool door_ref_names(const struct door_ref *r, const struct mk_id *commit);

/* --- showing ---------------------------------------------------------------------------------- */

/** Characters of valid UTF-8. */
size_t door_characters(struct mk_str s);
/** A copy in which invisible characters are written \u{...}, and strings are cut at `most`
 * characters with a pointer to ref. CR LF stays. The backslash of a literal \u{ is written \u{5c},
 * so the text can be restored. */
json_t *door_shown(json_t *value, size_t most, const char *ref);

/** How a page shows long strings. */
struct door_layout {
    bool whole;         /* its one item fills the page, and has `next_offset` if more follows */
    size_t offset;      /* with whole: the character at which they begin */
    bool first_release; /* escaped as in answers that were saved then */
};
/** {items, next, more}: as many of the items as fit, at least one, with `untrusted` shown. */
json_t *door_page(json_t *items, size_t limit);
json_t *door_page_in(json_t *items, size_t limit, const struct door_layout *layout);

/** A call's arguments for the person who allows it: a line each, quoted, escaped and shortened. */
void door_put_arguments(struct mk_buf *out, json_t *arguments);

#endif
