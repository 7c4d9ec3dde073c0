/* table.h - a machine's private table of datum rows, ordered both by key and by age.
 *
 * A row's key is the first key_size bytes of its struct, so the struct begins with ids, peers or
 * other byte arrays. The table owns a deep copy of each row. Rows are lent until they are replaced
 * or removed; the caller may change their fixed-size fields in place, but not the key. */
#ifndef ORGANISMS_TABLE_H
#define ORGANISMS_TABLE_H

#include <mosaik/datum.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The key_size of a struct whose key ends with this field. */
#define COA_KEY_SIZE(name, field) (offsetof(struct name, field) + sizeof(((struct name *)0)->field))

/** Empty when type and key_size are set and the rest is zero. */
struct coa_table {
    const struct mk_type *type;
    size_t key_size;
    size_t n;
    struct coa_row **by_key, *oldest, *newest; /* private */
    size_t room;
};

struct mk_holders;

/** Places in the order of keys: first <= i < end. */
struct coa_range {
    size_t first, end;
};

/** The row with this key, or NULL. */
void *coa_table_find(const struct coa_table *t, const void *key);
/** The rows whose keys begin with these `size` bytes. */
struct coa_range coa_table_range(const struct coa_table *t, const void *prefix, size_t size);
/** The row at place i in the order of keys. */
void *coa_table_at(const struct coa_table *t, size_t i);
/** The row that was put longest ago, or NULL. */
void *coa_table_oldest(const struct coa_table *t);
/** The row that was put next after this one, or NULL. */
void *coa_table_newer(const void *row);
/** The `holders` of a cap (mosaik/cap.h) that counts the rows of a table whose keys begin with the
 * peer who holds them. */
void coa_table_holders(const void *table, struct mk_holders *io);

/** Copies a row that mk_validate() accepts; it replaces one with its key and becomes the newest. */
void *coa_table_put(struct coa_table *t, const void *row);
/** The row with the key of `row`, which is put first if there is none. */
void *coa_table_ensure(struct coa_table *t, const void *row);
/** Removes the row with this key, if there is one. key may point to that row. */
void coa_table_remove(struct coa_table *t, const void *key);
void coa_table_remove_range(struct coa_table *t, struct coa_range range);
/** Removes the oldest rows until at most `limit` are left. */
void coa_table_trim(struct coa_table *t, size_t limit);
/** The same among the rows of a range. */
void coa_table_trim_range(struct coa_table *t, struct coa_range range, size_t limit);
/** Frees all rows. The table stays usable. */
void coa_table_clear(struct coa_table *t);

/** Appends all rows, oldest first. */
void coa_table_save(const struct coa_table *t, struct mk_buf *out);
/** Replaces the rows by those that were saved. Sets in->failed if they are malformed. */
void coa_table_load(struct coa_table *t, struct mk_reader *in);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_TABLE_H */
