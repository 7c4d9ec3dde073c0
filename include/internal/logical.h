/* logical.h - decimals, dates, times and UUIDs (spec/identity.md, "Logical types").
 *
 * Each is a struct of one field, whose name says what the number or the bytes mean. So whatever
 * covers a layout also covers that meaning, and a client that knows none of this shows the name. In
 * JSON and TOML, such a struct is one text. */
#ifndef INTERNAL_LOGICAL_H
#define INTERNAL_LOGICAL_H

#include <mosaik/datum.h>

#define MK_DECIMAL_FIELD "decimal__times_1e" /* and the number of places */

enum mk_logical {
    MK_LOGICAL_NONE,
    MK_LOGICAL_DECIMAL,
    MK_LOGICAL_DATE,
    MK_LOGICAL_DATETIME,
    MK_LOGICAL_UUID
};

/** MK_LOGICAL_NONE for any other type. */
enum mk_logical mk_logical_of(const struct mk_type *t);

/** Is it a struct that JSON shows as an object of its fields? */
static inline bool mk_is_plain_struct(const struct mk_type *t)
{
    return t->kind == MK_KIND_STRUCT && mk_logical_of(t) == MK_LOGICAL_NONE;
}

/** Of a decimal. */
unsigned mk_logical_places(const struct mk_type *t);

/** Appends the text in quotes. False, and nothing is appended: t is no logical type, or the value
 * is outside the years 1 to 9999. */
bool mk_logical_print(struct mk_buf *out, const struct mk_type *t, const void *value);

/** Reads a text without its quotes. False: it is not exactly a value of t; nothing is rounded. */
MK_NODISCARD bool mk_logical_parse(void *ret, const struct mk_type *t, struct mk_str text);

/** Appends a valid text of a logical type, in quotes. */
void mk_logical_put_example(struct mk_buf *out, const struct mk_type *t);

/** Appends what a logical type takes, such as: a date in quotes, like "2027-01-05". */
void mk_logical_describe(struct mk_buf *out, const struct mk_type *t);

/** Appends a layout for people to read: its logical types are decimal(PLACES), date, datetime and
 * uuid. The result is no layout. */
void mk_logical_put_short(struct mk_buf *out, struct mk_str layout);

#endif
