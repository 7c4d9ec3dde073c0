/* collection.h - Map, Vec, Set, Cell, Once and PriorityQueue: six shapes of one replicated
 * keyed store.
 *
 * A collection is a surface of a component (machine.h). Its state is keyed, with the trie,
 * the roots, the history, the snapshots, the proofs and the readers of a Map; a shape is
 * only how keys and values are used:
 *
 *     shape   key in the store             value in the store
 *     map     pc(K)                        pc(V)
 *     set     H(pc(T))                     pc(T)
 *     cell    (empty)                      pc(T)
 *     once    (empty)                      pc(T), never another one
 *     vec     a label that sorts like      pc(T)
 *             the place (identity of the
 *             element, not its index)
 *     queue   pc(K)                        varint priority, then pc(V)
 *
 * A write is a struct mk_op: what the writer means ("push back", "compare and exchange").
 * The machine turns it into what changes in the store, and that is the commit (MapOp in
 * spec/committees.md); so a reader needs to know nothing of pushing or exchanging, and one
 * write is one commit, applied atomically.
 *
 *     struct mk_op op = {.tag = mk_op_PushBack, .u.push_back = {.items = {&item, 1}}};
 *     struct mk_written w;
 *     mk_collection_write_wait(bond, &jobs_spec, &op, MK_STEP_CERTIFIED, 5000, &w, &fault);
 *     mk_collection_wait(reader, w.version, 5000, &fault);    // the reader has it
 *
 * Here T, K, V are encoded by the caller (mk_encode); the store does not look inside. A command
 * names its surface and states the kind and types that the writer expects. A mismatch is refused,
 * since nobody could decode such a write. A reader with a different spec derives a different
 * surface id, and gets the error that no such surface exists. */
#ifndef MOSAIK_COLLECTION_H
#define MOSAIK_COLLECTION_H

#include <mosaik/machine.h>
#include <mosaik/network.h>

#ifdef __cplusplus
extern "C" {
#endif

/* --- writes -------------------------------------------------------------------------- */

MK_BLOB_DECLARE(mk_op_key)   /* pc(K), up to MK_KEY_MAX */
MK_BLOB_DECLARE(mk_op_value) /* pc(V) or pc(T), up to MK_VALUE_MAX */
MK_OPTION_DECLARE(mk_opt_op_value, mk_op_value)
MK_SEQ_DECLARE(mk_op_keys, mk_op_key)
MK_SEQ_DECLARE(mk_op_values, mk_op_value)
#define MK_OP_ENTRY_TABLE(F, S) \
    F(S, mk_op_key, key)        \
    F(S, mk_op_value, value)
MK_STRUCT_DECLARE(mk_op_entry, MK_OP_ENTRY_TABLE)
MK_SEQ_DECLARE(mk_op_entries, mk_op_entry)
#define MK_OP_RANKED_TABLE(F, S)                     \
    F(S, mk_u64, priority) /* the lowest is first */ \
    F(S, mk_op_key, key)                             \
    F(S, mk_op_value, value)
MK_STRUCT_DECLARE(mk_op_ranked, MK_OP_RANKED_TABLE)
MK_SEQ_DECLARE(mk_op_ranked_list, mk_op_ranked)
#define MK_OP_BOUND_AT_TABLE(F, S) F(S, mk_u64, priority)
MK_STRUCT_DECLARE(mk_op_bound_at, MK_OP_BOUND_AT_TABLE)
#define MK_OP_BOUND_TABLE(F, S)                 \
    F(S, Included, 0, mk_op_bound_at, included) \
    F(S, Excluded, 1, mk_op_bound_at, excluded) \
    F(S, Unbounded, 2, mk_unit, unbounded)
MK_ENUM_DECLARE(mk_op_bound, MK_OP_BOUND_TABLE)

#define MK_OP_EXTEND_TABLE(F, S) F(S, mk_op_entries, entries) /* distinct keys; one commit */
MK_STRUCT_DECLARE(mk_op_extend, MK_OP_EXTEND_TABLE)
#define MK_OP_REMOVE_TABLE(F, S) F(S, mk_op_keys, keys) /* absent ones are skipped */
MK_STRUCT_DECLARE(mk_op_remove, MK_OP_REMOVE_TABLE)
#define MK_OP_EXCHANGE_TABLE(F, S)                                \
    F(S, mk_op_key, key)               /* empty for a cell */     \
    F(S, mk_opt_op_value, expected)    /* none: must be absent */ \
    F(S, mk_opt_op_value, replacement) /* none: removes it */
MK_STRUCT_DECLARE(mk_op_exchange, MK_OP_EXCHANGE_TABLE)
#define MK_OP_ITEMS_TABLE(F, S) F(S, mk_op_values, items)
MK_STRUCT_DECLARE(mk_op_items, MK_OP_ITEMS_TABLE)
#define MK_OP_WRITE_TABLE(F, S) F(S, mk_op_value, value)
MK_STRUCT_DECLARE(mk_op_write, MK_OP_WRITE_TABLE)
#define MK_OP_INSERT_AT_TABLE(F, S)                      \
    F(S, mk_u64, index) /* from 0; the length appends */ \
    F(S, mk_op_value, item)
MK_STRUCT_DECLARE(mk_op_insert_at, MK_OP_INSERT_AT_TABLE)
#define MK_OP_AT_TABLE(F, S) F(S, mk_u64, index) /* from 0 */
MK_STRUCT_DECLARE(mk_op_at, MK_OP_AT_TABLE)
#define MK_OP_SWAP_TABLE(F, S)           \
    F(S, mk_u64, a) /* indices from 0 */ \
    F(S, mk_u64, b)
MK_STRUCT_DECLARE(mk_op_swap, MK_OP_SWAP_TABLE)
#define MK_OP_ENQUEUE_TABLE(F, S) F(S, mk_op_ranked_list, entries) /* distinct keys */
MK_STRUCT_DECLARE(mk_op_enqueue, MK_OP_ENQUEUE_TABLE)
#define MK_OP_PRIORITY_TABLE(F, S) \
    F(S, mk_op_key, key)           \
    F(S, mk_u64, priority) /* the new one */
MK_STRUCT_DECLARE(mk_op_priority, MK_OP_PRIORITY_TABLE)
#define MK_OP_RANGE_TABLE(F, S)                         \
    F(S, mk_op_bound, start) /* priorities from here */ \
    F(S, mk_op_bound, end)   /* to here */
MK_STRUCT_DECLARE(mk_op_range, MK_OP_RANGE_TABLE)

/* Each op is annotated with the shapes that accept it. An op that would change nothing is answered
 * `unchanged` and makes no commit: removing an absent key, an index past the end, a second write to
 * a once. An Exchange that does not match is refused. */
#define MK_OP_TABLE(F, S)                                                                          \
    F(S, Clear, 0, mk_unit, clear)              /* all but once */                                 \
    F(S, Extend, 1, mk_op_extend, extend)       /* map: sets each key */                           \
    F(S, Remove, 2, mk_op_remove, remove)       /* map, queue: keys; set: elements' pc(T) */       \
    F(S, Exchange, 3, mk_op_exchange, exchange) /* map, queue (value; the priority stays), cell */ \
    F(S, Add, 4, mk_op_items, add)              /* set */                                          \
    F(S, Write, 5, mk_op_write, write)          /* cell, once */                                   \
    F(S, PushBack, 6, mk_op_items, push_back)   /* vec: in the order of the items */               \
    F(S, PushFront, 7, mk_op_items,                                                                \
      push_front) /* vec: one after the other, so the last is first */                             \
    F(S, InsertAt, 8, mk_op_insert_at, insert_at) /* vec: index > length is refused */             \
    F(S, PopBack, 9, mk_unit, pop_back)           /* vec */                                        \
    F(S, PopFront, 10, mk_unit, pop_front)        /* vec */                                        \
    F(S, RemoveAt, 11, mk_op_at, remove_at)       /* vec */                                        \
    F(S, Swap, 12, mk_op_swap, swap)              /* vec */                                        \
    F(S, Truncate, 13, mk_op_at, truncate)        /* vec: to index elements */                     \
    F(S, Enqueue, 14, mk_op_enqueue, enqueue)     /* queue: an existing key gets both anew */      \
    F(S, Reprioritise, 15, mk_op_priority, reprioritise) /* queue: the value stays */              \
    F(S, Update, 16, mk_op_entry, update) /* queue: the priority stays; a key that is there */     \
    F(S, RemoveRange, 17, mk_op_range, remove_range) /* queue: priorities in it */                 \
    F(S, SetAt, 18, mk_op_insert_at, set_at)         /* vec: another value at an index */          \
    F(S, Append, 19, mk_op_items, append)            /* stream: each item is a commit of its own */
MK_ENUM_DECLARE(mk_op, MK_OP_TABLE)
#define MK_OP_APPEND_MAX 128u /* items of one Append */

/* The result of a write: the surface's version afterwards (the index of its last commit), and
 * whether the state changed. */
#define MK_WRITTEN_TABLE(F, S)                                     \
    F(S, mk_u64, version)  /* index of the last commit after it */ \
    F(S, mk_bool, changed) /* false: the write had no effect */
MK_STRUCT_DECLARE(mk_written, MK_WRITTEN_TABLE)

/** Does a surface of that kind accept this op? */
bool mk_op_fits(enum mk_surface_kind kind, const struct mk_op *op);

/** In a machine's apply: applies op to one of its surfaces (machine.h). Keys and values are copied.
 *   0             *ret holds the result.
 *   MK_EREFUSED   not done; reterr has the rule: not an op of this shape, an Exchange that does not
 *                 match, an index past the end of a vec, a change of more bytes than one commit
 *                 takes. Nothing changed, so `return mk_refuse(a, "%s", fault.text)` is right.
 *   MK_ERETIRED */
int mk_collection_apply(struct mk_apply *a, unsigned surface, const struct mk_op *op,
                        struct mk_written *ret, struct mk_fault *reterr);

/* --- reading, alike in a machine and at a reader ------------------------------------------ */

struct mk_view; /* a collection's state at one version */

/** A view of the machine's own surface, for apply and query; lent until the next mutation. The
 * surface must not be a stream. */
const struct mk_view *mk_surfaces_view(const struct mk_surfaces *s, unsigned surface);

/** Its shape, and how many entries it has. */
enum mk_surface_kind mk_view_kind(const struct mk_view *v);
size_t mk_view_count(const struct mk_view *v);
/** Gets the value of a key (map, queue), the value under the empty key (cell, once), or the element
 * itself (set). Lent. MK_ENOTFOUND if it is absent. */
int mk_view_get(const struct mk_view *v, struct mk_bytes key, struct mk_bytes *ret_value);
/** Iterates over the entries of any shape in the order of H(key). Start with *cursor zero; returns
 * false at the end. A set's key is the element, and a vec's is the label. */
bool mk_view_next(const struct mk_view *v, struct mk_id *cursor, struct mk_bytes *ret_key,
                  struct mk_bytes *ret_value);
/** vec: the element at an index. MK_ENOTFOUND past the end. */
int mk_vec_at(const struct mk_view *v, uint64_t index, struct mk_bytes *ret_value);
/** vec: the first index of a value, by linear search. MK_ENOTFOUND. */
int mk_vec_index_of(const struct mk_view *v, struct mk_bytes value, uint64_t *ret_index);
/** queue: the entry at a rank, 0 the lowest priority, count - 1 the highest; ties are ordered by
 * key. ret_priority, ret_key, ret_value may be NULL. MK_ENOTFOUND past the end. */
int mk_queue_at(const struct mk_view *v, uint64_t rank, uint64_t *ret_priority,
                struct mk_bytes *ret_key, struct mk_bytes *ret_value);
/** queue: the priority of a key. MK_ENOTFOUND. */
int mk_queue_priority(const struct mk_view *v, struct mk_bytes key, uint64_t *ret_priority);

/* --- the ready-made machine ---------------------------------------------------------------- */

/* The command of a machine that is nothing but collections; its answer is a Written. */
#define MK_COLLECTION_COMMAND_TABLE(F, S) \
    F(S, mk_name, surface) /* its name */ \
    F(S, mk_op, op)                       \
    F(S, mk_id,                           \
      spec) /* mk_surface_id() of the spec that the writer expects, under stable id ZERO */
MK_STRUCT_DECLARE(mk_collection_command, MK_COLLECTION_COMMAND_TABLE)

/** A machine whose surfaces are collections and whose commands are the writes above, for
 * mk_node_add(). specs are copied, name is borrowed for its life; specs, name and version are as in
 * machine.h. Given. */
struct mk_machine *mk_collections_machine_new(const char *name, uint32_t version,
                                              const struct mk_surface_spec *specs, unsigned n);

/* --- writing from outside ------------------------------------------------------------------- */

/** Writes and blocks (network.h). Returns 0 and *ret, MK_EREFUSED with the rule, or an error of
 * mk_execute_wait(). */
MK_NODISCARD int mk_collection_write_wait(struct mk_bond *b, const struct mk_surface_spec *spec,
                                          const struct mk_op *op, enum mk_step step,
                                          uint32_t timeout_ms, struct mk_written *ret,
                                          struct mk_fault *reterr);
/** Appends the command for a write, to be passed to mk_execute(). */
void mk_collection_command_put(struct mk_buf *out, const struct mk_surface_spec *spec,
                               const struct mk_op *op);
/** Decodes the answer of an outcome. MK_EMALFORMED: it is not from a collections machine. */
MK_NODISCARD int mk_written_read(struct mk_written *ret, struct mk_bytes answer,
                                 struct mk_fault *reterr);

/* --- following from outside ------------------------------------------------------------------ */
/* As for a map (map.h): a snapshot, then changes in order. Each certified head is checked against
 * the reader's own trie. */

struct mk_collection;

struct mk_collection_cbs {
    /** Called when the first verified state arrives, and again after a gap or a new deployment. May
     * be NULL. */
    void (*synced)(struct mk_collection *c);
    /** The local copy has reached `version`. May be NULL. */
    void (*updated)(struct mk_collection *c, uint64_t version);
    /** It ended, as in map.h. Close it. May be NULL. */
    void (*ended)(struct mk_collection *c, int status, const struct mk_fault *fault);
};
/** spec borrowed; any shape. cbs may be NULL. */
int mk_collection_open(struct mk_bond *b, struct mk_collection **ret,
                       const struct mk_surface_spec *spec, const struct mk_collection_cbs *cbs,
                       void *owner);
/** Closes and frees it. May be called from a callback; no callback follows. */
void mk_collection_close(struct mk_collection *c);
/** The owner that was passed to mk_collection_open(). */
void *mk_collection_owner(const struct mk_collection *c);
bool mk_collection_online(const struct mk_collection *c); /* synced, and not ended */
/** Index of the last certified commit; machine time of its certificate, unix ms. */
uint64_t mk_collection_version(const struct mk_collection *c);
uint64_t mk_collection_time_ms(const struct mk_collection *c);
/** Lent until the loop is entered again; NULL while it is not online. */
const struct mk_view *mk_collection_view(const struct mk_collection *c);
/** Blocks until it is online and its version is at least `version` (0: any). MK_ETIMEDOUT, or why
 * it ended. */
int mk_collection_wait(struct mk_collection *c, uint64_t version, uint32_t timeout_ms,
                       struct mk_fault *reterr);

/** Looks up one entry without following, with a proof of presence or absence (map.h,
 * mk_map_lookup_wait).
 *
 *  key  of a map or queue: pc(K); of a set: the element's pc(T); of a cell or once: empty; of a
 * vec: a label, which is an element's identity.
 *
 * Blocks. 0 and the value, copied into arena; MK_ENOTFOUND: proven absent; MK_EINVALID: a stream.
 */
int mk_collection_lookup_wait(struct mk_bond *b, const struct mk_surface_spec *spec,
                              struct mk_bytes key, uint64_t max_age_ms, uint32_t timeout_ms,
                              struct mk_bytes *ret, struct mk_arena *arena,
                              struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_COLLECTION_H */
