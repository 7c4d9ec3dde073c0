/* range.h - ordered maps: sort keys, ranges, and proofs that a range is complete
 * (spec/identity.md, "Ordered maps").
 *
 * An ordered map (MK_SURFACE_ORDERED) is written, looked up and followed like a map, with pc(K) and
 * pc(V). It also keeps its entries in the order of their keys:
 *
 *     numbers               by value; floats by IEEE 754 totalOrder; false before true
 *     text, bytes, ids      byte by byte, so a text comes before those that start with it
 *     structs, sequences    field by field, or item by item
 *     options, enums        none first; by the variant's number, then by its payload
 *
 * A key's *sort key* is a string of bytes that memcmp() puts in that order. It is derived from
 * pc(K) and K's layout, and no sort key starts with another. A *prefix* is what all sort keys with
 * the same leading fields, or with the same start of a text, start with.
 *
 *     struct mk_range range = {.limit = 10};
 *     struct mk_range_cursor cursor = {0};
 *
 *     mk_sort_key_prefix(&prefix, spec->key, mk_encode_in(a, &mk_text_type, &owner), false, NULL);
 *     mk_range_narrow(&range, MK_RANGE_PREFIX, &prefix, a);
 *     while (mk_view_range_next(view, &range, &cursor, &key, &value))
 *         ...
 *
 * Functions with a struct mk_id as their cursor (mk_map_next(), mk_view_next()) also list an
 * ordered map, in the order of its keys. That cursor holds a position, so between two calls only
 * the entry that was returned last may be removed, and none added. struct mk_range_cursor has no
 * such limit. */
#ifndef MOSAIK_RANGE_H
#define MOSAIK_RANGE_H

#include <mosaik/machine.h>

#ifdef __cplusplus
extern "C" {
#endif

/* --- sort keys -------------------------------------------------------------------------------- */

/** Bytes of a sort key. A number takes its width, and a text its length plus 2, with each zero byte
 * counted twice. An ordered map refuses a key that needs more. */
#define MK_SORT_KEY_MAX 512u

/** A sort key, or a prefix. */
struct mk_sort_key {
    size_t n;
    uint8_t b[MK_SORT_KEY_MAX];
};

/** May t be the key type of an ordered map? MK_EINVALID: a revision has added a field or a variant
 * to it, so a reader with the earlier type could not sort its keys. */
MK_NODISCARD int mk_sort_key_type_check(const struct mk_type *t, struct mk_fault *reterr);
/** The sort key of pc(K). MK_EMALFORMED: key is not a value of t. MK_ELIMIT: it is too long. Only
 * t's layout counts, not the limits that a compiled type adds to it. */
int mk_sort_key_of(struct mk_sort_key *ret, const struct mk_type *t, struct mk_bytes key,
                   struct mk_fault *reterr);
/** The prefix of the keys whose leading fields are these. `fields` holds their encodings one after
 * the other; it may be empty, or a whole key. With `partial`, the last one may be a text or bytes
 * that the key's field only starts with; `partial` does not affect a field of another type. Errors
 * as mk_sort_key_of(). */
int mk_sort_key_prefix(struct mk_sort_key *ret, const struct mk_type *t, struct mk_bytes fields,
                       bool partial, struct mk_fault *reterr);
/** The same from JSON: a whole key, or for a struct an object with its leading fields, as in
 * {"owner": "alice"}. MK_EMALFORMED or MK_ELIMIT, with a text for the user. */
MK_NODISCARD int mk_sort_key_of_json(struct mk_sort_key *ret, const struct mk_type *t,
                                     struct mk_str json, bool partial, struct mk_fault *reterr);

/* --- ranges ----------------------------------------------------------------------------------- */

MK_BLOB_DECLARE(mk_range_bound) /* any bytes, up to MK_SORT_KEY_MAX */
MK_OPTION_DECLARE(mk_opt_range_bound, mk_range_bound)
/** The entries with from <= sort key < to. All zero is the whole map, in ascending order. */
#define MK_RANGE_TABLE(F, S)                                \
    F(S, mk_range_bound, from)                              \
    F(S, mk_opt_range_bound, to) /* none: no upper bound */ \
    F(S, mk_bool, reverse)       /* the highest first */    \
    F(S, mk_u32, limit)          /* entries; 0: no limit */
MK_STRUCT_DECLARE(mk_range, MK_RANGE_TABLE)

/** Which keys to keep, given a sort key or a prefix. */
enum mk_range_cut {
    MK_RANGE_PREFIX,  /* those that start with it */
    MK_RANGE_FROM,    /* those, and all higher ones */
    MK_RANGE_AFTER,   /* only the higher ones */
    MK_RANGE_THROUGH, /* those that start with it, and all lower ones */
    MK_RANGE_BEFORE,  /* only the lower ones */
};
/** Removes all other keys from the range. New bounds are lent from the arena. The next page after a
 * key is MK_RANGE_AFTER, or MK_RANGE_BEFORE in reverse. */
void mk_range_narrow(struct mk_range *io, enum mk_range_cut cut, const struct mk_sort_key *key,
                     struct mk_arena *arena);
/** Is the key between the bounds? */
bool mk_range_contains(const struct mk_range *r, const struct mk_sort_key *key);

/* --- reading a copy --------------------------------------------------------------------------- */

struct mk_view; /* collection.h */

/** All zero at the start. The map may change between two steps. */
struct mk_range_cursor {
    uint64_t count;          /* of the entries returned so far */
    struct mk_sort_key last; /* of the last of them */
};
/** The next entry of a range, lent until the map changes. Returns false at the end, at the limit,
 * and for a view that is not of an ordered map. */
bool mk_view_range_next(const struct mk_view *v, const struct mk_range *r,
                        struct mk_range_cursor *cursor, struct mk_bytes *ret_key,
                        struct mk_bytes *ret_value);
/** The same for one of a machine's own surfaces. */
bool mk_map_range_next(const struct mk_surfaces *s, unsigned surface, const struct mk_range *r,
                       struct mk_range_cursor *cursor, struct mk_bytes *ret_key,
                       struct mk_bytes *ret_value);

/* --- proofs ----------------------------------------------------------------------------------- */

/* A proof holds one page of a range. The page ends with the range, at its limit, at
 * MK_RANGE_ENTRIES_MAX entries, or with the entry that brings its keys and values to
 * MK_RANGE_BYTES. So one state has exactly one valid proof for a range. Its encoding takes at most
 * MK_RANGE_PROOF_MAX bytes. */
#define MK_RANGE_ENTRIES_MAX 4096u
#define MK_RANGE_BYTES (256u << 10)
#define MK_RANGE_PROOF_MAX (720u << 10)

#define MK_RANGE_ENTRY_TABLE(F, S) \
    F(S, mk_map_op_key, key)       \
    F(S, mk_map_op_value, value)
MK_STRUCT_DECLARE(mk_range_entry, MK_RANGE_ENTRY_TABLE)
MK_SEQ_DECLARE(mk_range_entries, mk_range_entry)

#define MK_RANGE_SIBLING_TABLE(F, S)                              \
    F(S, mk_u16, bit) /* of the sort key, at which it branches */ \
    F(S, mk_id, hash)
MK_STRUCT_DECLARE(mk_range_sibling, MK_RANGE_SIBLING_TABLE)
MK_SEQ_DECLARE(mk_range_siblings, mk_range_sibling)
/** The entry next to a page, and the subtrees that lie beyond it. The proof reveals its key. */
#define MK_RANGE_EDGE_TABLE(F, S)                  \
    F(S, mk_map_op_key, key)                       \
    F(S, mk_id, value)              /* H(pc(V)) */ \
    F(S, mk_range_siblings, beyond) /* from the root down */
MK_STRUCT_DECLARE(mk_range_edge, MK_RANGE_EDGE_TABLE)
MK_OPTION_DECLARE(mk_opt_range_edge, mk_range_edge)

#define MK_RANGE_PROOF_TABLE(F, S)                                     \
    F(S, mk_range_entries, entries) /* in the range's direction */     \
    F(S, mk_opt_range_edge, lower)  /* none: the map has none lower */ \
    F(S, mk_opt_range_edge, higher) /* none: the map has none higher */
MK_STRUCT_DECLARE(mk_range_proof, MK_RANGE_PROOF_TABLE)

/** Proves the first page of a range. *ret is lent from the arena and from the map, until that
 * changes. MK_EINVALID: the view is not of an ordered map. */
int mk_range_prove(const struct mk_view *v, struct mk_range_proof *ret, const struct mk_range *r,
                   struct mk_arena *arena);
/** Verifies that proof->entries are the first page of the range, in the ordered map with this state
 * root and key type. Pure. *ret_more: the range has further entries, whatever its limit is.
 * MK_ESIGNATURE: the proof is not valid; reterr says why. */
MK_NODISCARD int mk_range_proof_check(bool *ret_more, const struct mk_id *root,
                                      const struct mk_type *key, const struct mk_range *r,
                                      const struct mk_range_proof *proof, struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_RANGE_H */
