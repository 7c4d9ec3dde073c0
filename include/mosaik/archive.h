/* archive.h - a reader's verified copy of one surface, from which it can prove any page to a third
 * party without asking the committee again.
 *
 * For a stream it holds the newest MK_ARCHIVE_ITEMS_MAX items within MK_ARCHIVE_BYTES_MAX. For a
 * collection it holds the present state and the last MK_ARCHIVE_STATES_MAX states that were asked
 * for. When the bond moves to another deployment it begins empty.
 *
 * Results are lent from the archive and the arena until the loop is entered again. */
#ifndef MOSAIK_ARCHIVE_H
#define MOSAIK_ARCHIVE_H

#include <mosaik/evidence.h>
#include <mosaik/range.h>

#ifdef __cplusplus
extern "C" {
#endif

#define MK_ARCHIVE_ITEMS_MAX 65536u
#define MK_ARCHIVE_BYTES_MAX (16u << 20)
#define MK_ARCHIVE_STATES_MAX 64u
#define MK_ANSWER_ITEMS_MAX 1024u /* items or entries of one proof */

/* --- proofs of pages -------------------------------------------------------------------------- */

/* An Exhibit (evidence.h) whose certified head may be a whole archive away. */
MK_SEQ_DECLARE(mk_page_links, mk_chain_link)
#define MK_PAGE_EXHIBIT_TABLE(F, S)                       \
    F(S, mk_evidence_pointer, pointer)                    \
    F(S, mk_id, stable_id)                                \
    F(S, mk_opt_deployment, record)                       \
    F(S, mk_roster_changes, chain)                        \
    F(S, mk_u64, index)                                   \
    F(S, mk_id, before)                                   \
    F(S, mk_bool, marker)                                 \
    F(S, mk_blob, payload) /* of the page's first item */ \
    F(S, mk_page_links, between)                          \
    F(S, mk_certificate, certificate)
MK_STRUCT_DECLARE(mk_page_exhibit, MK_PAGE_EXHIBIT_TABLE)

MK_SEQ_DECLARE(mk_page_payloads, mk_blob)
#define MK_ANSWER_ITEMS_TABLE(F, S) \
    F(S, mk_page_exhibit, first)    \
    F(S, mk_page_payloads, payloads) /* of the items after it */
MK_STRUCT_DECLARE(mk_answer_items, MK_ANSWER_ITEMS_TABLE)

#define MK_PAGE_ENTRY_TABLE(F, S)                              \
    F(S, mk_blob, key)       /* as stored: see collection.h */ \
    F(S, mk_opt_blob, value) /* none: absent */                \
    F(S, mk_map_proof, proof)
MK_STRUCT_DECLARE(mk_page_entry, MK_PAGE_ENTRY_TABLE)
MK_SEQ_DECLARE(mk_page_entries, mk_page_entry)
#define MK_ANSWER_ENTRIES_TABLE(F, S) \
    F(S, mk_id, stable_id)            \
    F(S, mk_opt_deployment, record)   \
    F(S, mk_roster_changes, chain)    \
    F(S, mk_certificate, certificate) \
    F(S, mk_page_entries, entries) /* empty: only the head is proven, of a stream too */
MK_STRUCT_DECLARE(mk_answer_entries, MK_ANSWER_ENTRIES_TABLE)

/* A page of an ordered map. The answer shows `count` of its entries, from `first` on. */
#define MK_ANSWER_RANGE_TABLE(F, S)                            \
    F(S, mk_opt_deployment, record)                            \
    F(S, mk_roster_changes, chain)                             \
    F(S, mk_certificate, certificate)                          \
    F(S, mk_range, range)                                      \
    F(S, mk_range_proof, page)                                 \
    F(S, mk_u32, first) /* an index into the page's entries */ \
    F(S, mk_u32, count)
MK_STRUCT_DECLARE(mk_answer_range, MK_ANSWER_RANGE_TABLE)

#define MK_ANSWER_PROOF_TABLE(F, S)              \
    F(S, Items, 0, mk_answer_items, items)       \
    F(S, Entries, 1, mk_answer_entries, entries) \
    F(S, Range, 2, mk_answer_range, range)
MK_ENUM_DECLARE(mk_answer_proof, MK_ANSWER_PROOF_TABLE)

/** The certificate of any variant; lent from p. */
const struct mk_certificate *mk_answer_certificate(const struct mk_answer_proof *p);
/** The hash of the i-th item of a page; 0 is `first`. Its links must reach that far. */
struct mk_id mk_answer_commit(const struct mk_answer_items *p, size_t i);
/** Verifies a proof offline, as mk_proof_check() of proof.h does. *ret_members is the size of the
 * roster that signed. MK_EREFUSED: it is for another surface or deployment; MK_ESIGNATURE. */
MK_NODISCARD int mk_answer_check(unsigned *ret_members, const struct mk_answer_proof *p,
                                 const struct mk_reference *anchor,
                                 const struct mk_surface_spec *spec, struct mk_fault *reterr);

/* --- the archive ------------------------------------------------------------------------------ */

struct mk_archive;

/** Follows a surface; spec is borrowed. changed() is called at the end of each turn that brought a
 * certificate or a failure. Given: mk_archive_close(), before the bond closes. */
struct mk_archive *mk_archive_open(struct mk_bond *b, const struct mk_surface_spec *spec,
                                   void (*changed)(void *arg), void *arg);
void mk_archive_close(struct mk_archive *a); /* NULL is fine */

struct mk_archive_status {
    const struct mk_certificate *newest; /* NULL: nothing is verified yet */
    uint64_t heard_ns;                   /* mk_now() when it came */
    uint64_t first, last;                /* the items of a stream; none if first > last */
    int error; /* why it follows no further: MK_ERETIRED, MK_EREFUSED, ...; it stays readable */
    struct mk_fault fault;
};
/** Lent until it closes, and kept up to date. */
const struct mk_archive_status *mk_archive_status(const struct mk_archive *a);
/** The size of the roster that signed one of its certificates. */
unsigned mk_archive_members(const struct mk_archive *a, const struct mk_certificate *c);

/** An item of a stream; either result may be NULL. false: it is not held. The payload of an
 * erased item (erasure.h) is empty. */
bool mk_archive_item(const struct mk_archive *a, uint64_t index, struct mk_bytes *ret_payload,
                     struct mk_id *ret_commit);
/** The pointer that cites an item that is held. Its clock is the item's `seq`, else its index. */
struct mk_evidence_pointer mk_archive_pointer(const struct mk_archive *a, uint64_t index);
/** Proves the items first to last, which are held and not erased, by the oldest certificate that
 * covers them. */
void mk_archive_prove_items(const struct mk_archive *a, struct mk_answer_proof *ret, uint64_t first,
                            uint64_t last, struct mk_arena *arena);

/** The surface at one certified head. */
struct mk_archive_state;
/** The present state, if index is that of the newest head, or one that was asked for earlier; NULL:
 * it is not held. The state of a stream has no entries. */
struct mk_archive_state *mk_archive_state(struct mk_archive *a, uint64_t index);
const struct mk_head *mk_archive_head(const struct mk_archive_state *s);
/** One entry, and all of them: as mk_map_read() and mk_map_each() of map.h. */
int mk_archive_get(const struct mk_archive_state *s, struct mk_bytes key, struct mk_bytes *ret);
bool mk_archive_each(const struct mk_archive_state *s, struct mk_id *cursor,
                     struct mk_bytes *ret_key, struct mk_bytes *ret_value);
/** Calls changed() for each entry that differs between two states; p is NULL on the side that lacks
 * it. The cost follows the number of changes, unless a snapshot came in between. With `from` NULL
 * it visits all entries, faster than mk_archive_each(). */
void mk_archive_diff(const struct mk_archive_state *from, const struct mk_archive_state *to,
                     void (*changed)(void *arg, struct mk_bytes key, struct mk_bytes was,
                                     struct mk_bytes is),
                     void *arg);
/** Proves the presence or absence of n keys. */
void mk_archive_prove_entries(const struct mk_archive *a, struct mk_archive_state *s,
                              struct mk_answer_proof *ret, const struct mk_bytes *keys, size_t n,
                              struct mk_arena *arena);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_ARCHIVE_H */
