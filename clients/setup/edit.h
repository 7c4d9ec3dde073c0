/* edit.h - changes one value in another program's settings, and keeps every other byte. No I/O.
 *
 * Libraries parse the text (jansson, toml++), but neither can write it back with its comments. So
 * the text is spliced, parsed again, and compared with the same change made to the parsed tree. An
 * edit that would alter anything else is refused. Settings hold API keys, so no error quotes them.
 */
#ifndef SETUP_EDIT_H
#define SETUP_EDIT_H

#include "web/json.h"

/** A path has at least one step. A step into an array is a decimal index; its size appends. */
#define SETUP_PATH(...) ((const char *const[]){__VA_ARGS__, NULL})

struct setup_format {
    const char *name;
    /** An object; given. NULL: the text is invalid at *ret_line. */
    json_t *(*parse)(struct mk_str text, uint64_t *ret_line);
    /** Only for setup_edit(), which has checked the text and the path. */
    void (*splice)(struct mk_buf *text, const char *const *path, json_t *value);
};
/** JSON with comments and trailing commas; TOML. Both may be empty or have a byte order mark. */
extern const struct setup_format setup_jsonc, setup_toml;

/** Lent from root; NULL: there is none. */
json_t *setup_lookup(json_t *root, const char *const *path);
/** Sets a value (borrowed), and creates its parents. NULL removes it, and the parents that this
 * leaves empty. False: the text is invalid or has another structure there, and is unchanged. */
bool setup_edit(const struct setup_format *format, struct mk_buf *text, const char *const *path,
                json_t *value);

/* --- for the formats -------------------------------------------------------------------------- */

/** The value inside one object for each step of path, which may be empty; given. */
json_t *setup_nest(const char *const *path, json_t *value);
/** Replaces the bytes from..to. Each "\n" of `with` becomes the line ending that the text uses. */
void setup_replace(struct mk_buf *text, size_t from, size_t to, const char *with);
size_t setup_bom_size(struct mk_str text);

#endif
