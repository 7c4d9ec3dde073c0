/* toml.h - a TOML or JSON file as a plain C tree with the place of every key and value.
 *
 * toml++ does the parsing, in one C++ file; what could exhaust its stack (nesting,
 * dotted keys) is bounded by coa_toml_scan() before it sees the bytes. */
#ifndef COALITION_TOML_H
#define COALITION_TOML_H

#include <mosaik/bytes.h>
#include <mosaik/error.h>

#define TOML_DOTS_MAX 16u    /* dots outside strings on a line */
#define TOML_NESTING_MAX 16u /* open brackets and braces */

enum toml_kind {
    TOML_TABLE,
    TOML_ARRAY,
    TOML_TEXT,
    TOML_INTEGER,
    TOML_FLOAT,
    TOML_BOOL,
    TOML_DATE,
    TOML_NULL, /* JSON alone */
};

struct toml_place {
    uint32_t line, column; /* from 1 */
};

struct toml_doc {
    const char *file; /* for messages */
    struct mk_arena *arena;
};

struct coa_tree {
    enum toml_kind kind;
    struct mk_str key; /* in a table; terminated */
    struct toml_place key_at;
    struct toml_place at;
    struct mk_str text; /* terminated; may hold zero bytes */
    int64_t integer;    /* of JSON also decimal digits in text, where it has more than 63 bits */
    double real;
    bool flag;
    struct coa_tree *children; /* table: in the order of their keys' places */
    size_t n;
    const struct toml_doc *doc;
    struct toml_place end; /* just behind a TOML value */
};

/** The tree; all of it from arena. MK_EMALFORMED with "file:line:column: ...". */
[[nodiscard]] int coa_toml_parse(struct coa_tree *ret, const char *file, struct mk_bytes bytes,
                                 struct mk_arena *arena, struct mk_fault *reterr);

/** The same of JSON. */
[[nodiscard]] int coa_json_parse(struct coa_tree *ret, const char *file, struct mk_bytes bytes,
                                 struct mk_arena *arena, struct mk_fault *reterr);

/* Parts of both: gives a tree its doc; a key's value, or NULL; a copy of child at the end; child
 * away. */
void coa_tree_adopt(struct coa_tree *t, const struct toml_doc *doc);
struct coa_tree *coa_tree_key(const struct coa_tree *table, struct mk_str key);
struct coa_tree *coa_tree_add(struct coa_tree *t, const struct coa_tree *child);
void coa_tree_drop(struct coa_tree *t, struct coa_tree *child);

/** Size, UTF-8, nesting and dots. As coa_toml_parse. */
int coa_toml_scan(const char *file, struct mk_bytes bytes, struct mk_fault *reterr);

/** Appends a valid TOML text without its comments, except those that begin a line with `kept`. The
 * other lines keep their numbers. */
void coa_toml_put_uncommented(struct mk_buf *out, struct mk_bytes bytes, const char *kept);

/** toml++ itself, for coa_toml_parse. Returns 0, or MK_EMALFORMED with place and description. */
[[nodiscard]] int coa_toml_parse_scanned(struct coa_tree *ret, struct mk_bytes bytes,
                                         struct mk_arena *arena, struct toml_place *ret_at,
                                         struct mk_fault *ret_description);

#endif
