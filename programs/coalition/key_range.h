/* key_range.h - the options that select a range of keys, for `get` and `check proof`. */
#ifndef PROGRAMS_KEY_RANGE_H
#define PROGRAMS_KEY_RANGE_H

#include "program.h"

#include <mosaik/range.h>

struct key_range {
    const char *prefix, *from, *to, *after;
    bool reverse;
    uint64_t limit;
};
/* clang-format off */
#define OPTIONS_KEY_RANGE(r) \
    {"prefix", 0, "TEXT", "Only keys that begin with TEXT, or with the fields of this JSON object", \
     .text = &(r)->prefix}, \
    {"from", 0, "KEY", "Only this key and higher ones", .text = &(r)->from}, \
    {"to", 0, "KEY", "Only keys lower than this one", .text = &(r)->to}, \
    {"reverse", 0, NULL, "The highest key first", .given = &(r)->reverse}, \
    {"limit", 0, "N", "At most N entries", .number = &(r)->limit, .min = 1, .max = UINT32_MAX}, \
    {"after", 0, "KEY", "The next page, after the one that ended with this key", \
     .text = &(r)->after}
/* clang-format on */

/** The first option given that only an ordered map takes, as "--from"; or NULL. */
const char *key_range_needs_order(const struct key_range *r);
bool key_range_is_given(const struct key_range *r);
/** The range in a map with that key type, lent from the arena. A status, after a complaint. */
[[nodiscard]] int key_range_parse(struct mk_range *ret, const struct key_range *r,
                                  const struct mk_type *key, struct mk_arena *arena);
/** Encodes a JSON object of a struct's leading fields, so pc(K) starts with *ret if it has them.
 * Lent from the arena. A status, after a complaint that names the option. */
[[nodiscard]] int key_range_parse_fields(struct mk_bytes *ret, const struct mk_type *key,
                                         const char *text, const char *option,
                                         struct mk_arena *arena);

#endif
