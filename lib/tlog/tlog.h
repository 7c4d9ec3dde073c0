/* tlog.h - the formats of transparency logs: RFC 6962 Merkle trees, and C2SP's tlog-tiles,
 * signed-note, tlog-checkpoint, tlog-cosignature and tlog-proof. Pure. Leaves count from 0. */
#ifndef TLOG_TLOG_H
#define TLOG_TLOG_H

#include <mosaik/datum.h>

#ifdef __cplusplus
extern "C" {
#endif

/* --- hashes and proofs ------------------------------------------------------------------------ */

#define TLOG_PATH_MAX 65u /* hashes of a proof in a tree of fewer than 2^64 leaves */

/** The hashes of a proof, from the leaves upwards. */
struct tlog_path {
    struct mk_b32 v[TLOG_PATH_MAX];
    size_t n;
};
/** The leaves start to end - 1 and their Merkle root. A whole tree starts at 0. Any other start is
 * a multiple of the number of leaves, rounded up to a power of two. */
struct tlog_subtree {
    uint64_t start, end;
    struct mk_b32 root;
};

/** The root of no leaves, the hash of an entry, and the hash of an inner node. */
struct mk_b32 tlog_empty_hash(void);
struct mk_b32 tlog_leaf_hash(struct mk_bytes entry);
struct mk_b32 tlog_node_hash(const struct mk_b32 *left, const struct mk_b32 *right);
/** The root above n hashes of one level; n is a power of two. */
struct mk_b32 tlog_perfect_hash(const struct mk_b32 *v, size_t n);
/** The leaves in the left child of a tree of n >= 2: the largest power of two below n. */
uint64_t tlog_split(uint64_t n);
/** Bytewise. */
bool tlog_hash_eq(const struct mk_b32 *a, const struct mk_b32 *b);

/** Does the path prove that the tree has this leaf hash at this index? */
bool tlog_includes(const struct tlog_subtree *tree, uint64_t index, const struct mk_b32 *leaf,
                   const struct tlog_path *path);
/** Does it prove that the whole tree contains `part`, such as an earlier state of the log? */
bool tlog_extends(const struct tlog_subtree *tree, const struct tlog_subtree *part,
                  const struct tlog_path *path);

/* --- tiles ------------------------------------------------------------------------------------ */

#define TLOG_HEIGHT 8u                 /* tree levels in a tile */
#define TLOG_WIDTH (1u << TLOG_HEIGHT) /* hashes or entries of a full tile */
#define TLOG_LEVELS 8                  /* of tiles */
#define TLOG_ENTRIES (-1)              /* the level of entry bundles */
#define TLOG_TILE_PATH_MAX 64u

struct tlog_tile {
    int level;
    uint64_t index;
    unsigned width; /* 0: the tree has no such tile */
};
/** How many hashes or entries a tree of that size has in the tiles of a level. */
uint64_t tlog_level_size(int level, uint64_t size);
/** The tile as wide as a tree of that size has it. */
struct tlog_tile tlog_tile_of(int level, uint64_t index, uint64_t size);
/** "tile/0/x001/234.p/7"; returns out. Parsing accepts this form alone, else MK_EMALFORMED. */
const char *tlog_tile_path(struct tlog_tile tile, char out[TLOG_TILE_PATH_MAX]);
MK_NODISCARD int tlog_tile_parse(struct tlog_tile *ret, struct mk_str path);
/** Appends an entry of less than 64 KiB to a bundle; takes the next one (lent) from it. */
void tlog_bundle_put(struct mk_buf *out, struct mk_bytes entry);
struct mk_bytes tlog_bundle_next(struct mk_reader *bundle);

/** Where hash tiles come from; the base of its owner's struct. */
struct tlog_tiles {
    /** The tile's hashes, lent until the next call; NULL: they cannot be had. */
    const struct mk_b32 *(*read)(struct tlog_tiles *t, struct tlog_tile tile);
};
/** The inclusion proof of a leaf (index < size). It asks for at most two different tiles of each
 * level, several times. MK_ENOTFOUND: a tile could not be had. */
int tlog_prove(struct tlog_tiles *t, struct tlog_path *ret, uint64_t index, uint64_t size);
/** The root of the first `size` leaves. It fails alike. */
int tlog_root(struct tlog_tiles *t, struct mk_b32 *ret, uint64_t size);

/** A tree in memory, as the hashes of its tiles. All zero is empty. */
struct tlog_tree {
    uint64_t size;
    struct mk_buf levels[TLOG_LEVELS];
};
/** Adds a leaf hash; frees the tree. */
void tlog_tree_append(struct tlog_tree *t, struct mk_b32 leaf);
void tlog_tree_done(struct tlog_tree *t);
/** The root of its first `size` leaves. */
struct mk_b32 tlog_tree_root(const struct tlog_tree *t, uint64_t size);
/** The content of a hash tile that it has; lent until the next append. */
struct mk_bytes tlog_tree_tile(const struct tlog_tree *t, struct tlog_tile tile);

/* --- texts ------------------------------------------------------------------------------------ */

/** Takes the text up to the next separator, and the separator, off *io. Without one it takes all.
 */
struct mk_str tlog_cut(struct mk_str *io, char separator);
/** Decimal without a sign or leading zeros; a hash in base64. MK_EMALFORMED. */
MK_NODISCARD int tlog_number_parse(uint64_t *ret, struct mk_str text);
MK_NODISCARD int tlog_hash_parse(struct mk_b32 *ret, struct mk_str text);
/** One byte or more in base64; lent from a. MK_EMALFORMED. */
MK_NODISCARD int tlog_bytes_parse(struct mk_bytes *ret, struct mk_str text, struct mk_arena *a);
/** A text file without what editors add: no byte order mark, no CR, and one newline at its end.
 * Lent from a. */
struct mk_str tlog_text_clean(struct mk_bytes file, struct mk_arena *a);

/* --- signed notes and checkpoints ------------------------------------------------------------- */

#define TLOG_NOTE_MAX (1u << 20)
#define TLOG_SIGNATURES_MAX 100u

enum tlog_key_type { TLOG_ED25519 = 1, TLOG_ECDSA = 2, TLOG_COSIGNATURE = 4 };
/** A verifier key; borrowed. */
struct tlog_key {
    struct mk_str name; /* empty: any name will do */
    enum tlog_key_type type;
    struct mk_bytes key; /* 32 bytes, or the SubjectPublicKeyInfo of an ECDSA key */
};
/** Reads "NAME+ID+BASE64", or the bare base64 of an ECDSA key. Lent from text and a. MK_EMALFORMED.
 */
MK_NODISCARD int tlog_key_parse(struct tlog_key *ret, struct mk_str text, struct mk_arena *a,
                                struct mk_fault *reterr);
/** Appends "NAME+ID+BASE64". */
void tlog_key_put(struct mk_buf *out, const struct tlog_key *k);

struct tlog_note {
    struct mk_str text, signatures; /* whole lines; lent from the input */
};
/** Checks the form and no signature. MK_EMALFORMED, MK_ELIMIT. */
MK_NODISCARD int tlog_note_parse(struct tlog_note *ret, struct mk_str in, struct mk_fault *reterr);
/** 0; MK_ENOTFOUND: no line is of this key; MK_ESIGNATURE: one is, and is invalid. */
MK_NODISCARD int tlog_note_verify(const struct tlog_note *n, const struct tlog_key *k);

/** Appends what a cosigner signs; appends its signature line. */
void tlog_cosignature_message(struct mk_buf *out, uint64_t unix_s, struct mk_bytes text);
void tlog_cosignature_put(struct mk_buf *out, const struct tlog_key *k, uint64_t unix_s,
                          const struct mk_signature *signature);

struct tlog_checkpoint {
    struct mk_str origin;
    uint64_t size;
    struct mk_b32 root;
};
/** Reads a note's text (lent) and ignores extension lines. MK_EMALFORMED. */
MK_NODISCARD int tlog_checkpoint_parse(struct tlog_checkpoint *ret, struct mk_str text,
                                       struct mk_fault *reterr);
/** Appends its three lines. */
void tlog_checkpoint_put(struct mk_buf *out, const struct tlog_checkpoint *c);

/** A .tlog-proof file. */
struct tlog_proof {
    struct mk_bytes extra; /* the application's, and not authenticated; may be empty */
    uint64_t index;
    struct tlog_path path;
    struct mk_str checkpoint; /* with its signatures */
};
/** Checks the form of all but the checkpoint. Lent from text and a. MK_EMALFORMED. */
MK_NODISCARD int tlog_proof_parse(struct tlog_proof *ret, struct mk_str text, struct mk_arena *a,
                                  struct mk_fault *reterr);
/** Appends the file. */
void tlog_proof_put(struct mk_buf *out, const struct tlog_proof *p);

#ifdef __cplusplus
}
#endif

#endif /* TLOG_TLOG_H */
