/* table.h - a machine's private table of datum rows, ordered both by key and by age.
 *
 * A row's key is the first key_size bytes of its struct, so the struct begins with ids, peers or
 * other byte arrays. The table owns a deep copy of each row. Rows are lent until they are replaced
 * or removed; the caller may change their fixed-size fields in place, but not the key. */
#ifndef ORGANISMS_SOCIETY_TABLE_H
#define ORGANISMS_SOCIETY_TABLE_H

#include <mosaik/datum.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The key_size of a struct whose key ends with this field. */
#define SOCIETY_KEY(name, field) (offsetof(struct name, field) + sizeof(((struct name *)0)->field))

/** Empty when type and key_size are set and the rest is zero. */
struct society_table {
    const struct mk_type *type;
    size_t key_size;
    size_t n;
    struct society_row **by_key, *oldest, *newest; /* private */
    size_t room;
};

/** Places in the order of keys: first <= i < end. */
struct society_range {
    size_t first, end;
};

/** The row with this key, or NULL. */
void *society_table_find(const struct society_table *t, const void *key);
/** The rows whose keys begin with these `size` bytes. */
struct society_range society_table_range(const struct society_table *t, const void *prefix,
                                         size_t size);
/** The row at place i in the order of keys. */
void *society_table_at(const struct society_table *t, size_t i);
/** The row that was put longest ago, or NULL. */
void *society_table_oldest(const struct society_table *t);
/** The row that was put next after this one, or NULL. */
void *society_table_newer(const void *row);

/** Copies a row that mk_validate() accepts; it replaces one with its key and becomes the newest. */
void *society_table_put(struct society_table *t, const void *row);
/** The row with the key of `row`, which is put first if there is none. */
void *society_table_ensure(struct society_table *t, const void *row);
/** Removes the row with this key, if there is one. key may point to that row. */
void society_table_remove(struct society_table *t, const void *key);
void society_table_remove_range(struct society_table *t, struct society_range range);
/** Removes the oldest rows until at most `limit` are left. */
void society_table_trim(struct society_table *t, size_t limit);
/** The same among the rows of a range. */
void society_table_trim_range(struct society_table *t, struct society_range range, size_t limit);
/** Frees all rows. The table stays usable. */
void society_table_clear(struct society_table *t);

/** Appends all rows, oldest first. */
void society_table_save(const struct society_table *t, struct mk_buf *out);
/** Replaces the rows by those that were saved. Sets in->failed if they are malformed. */
void society_table_load(struct society_table *t, struct mk_reader *in);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_SOCIETY_TABLE_H */
