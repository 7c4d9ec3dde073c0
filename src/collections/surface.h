/* surface.h - a component's surfaces as every replica holds them: commits with
 * their chained hashes, a map's state, the retained history that followers read.
 * Pure: no I/O. The group applies to it; snapshots carry it whole. */
#ifndef COLLECTIONS_SURFACE_H
#define COLLECTIONS_SURFACE_H

#include "collections/erasures.h"
#include "collections/view.h"
#include <mosaik/machine.h>
#include <mosaik/retention.h>

#define MK_PAYLOAD_MAX (2 * MK_VALUE_MAX + MK_KEY_MAX + 16u) /* bytes of a commit: a CompareSet */

/** One commit. */
struct mk_commit {
    uint64_t index;
    struct mk_id hash;       /* commit hash */
    struct mk_id digest;     /* schema digest folded (a marker's differs) */
    struct mk_bytes payload; /* lent: stream item, or pc(MapOp) */
    /* Not NULL: the payload is erased and empty. This was its hash (lent), and that its size. */
    const struct mk_id *erased;
    size_t size;
};

struct mk_surface;
struct mk_commit_sink {
    /** Before the commit, so the surface still has the previous index and hash. */
    void (*commit)(struct mk_commit_sink *sink, const struct mk_surface *s, struct mk_bytes payload,
                   bool is_marker);
};

/** No reader gets a closed surface's data, or a hash that would confirm a guess of it. */
struct mk_closed {
    bool is;
    uint64_t after;      /* the last commit from when it was open */
    struct mk_id digest; /* a secret, which the later commits have in the place of the schema */
};

struct mk_surface {
    const struct mk_surface_spec *spec;
    struct mk_id id;
    struct mk_id schema;
    uint64_t index;      /* last commit, 0 for none */
    struct mk_id commit; /* its hash; the first previous when index is 0 */
    struct mk_trie map;  /* what is keyed, whatever its shape */
    struct mk_view view; /* of map, with what its shape needs beside it */
    bool retired;
    struct mk_closed closed;
    uint64_t versions_from; /* see mk_key_version(); 0 after a restore, which has it applied */
    struct mk_versions *versions; /* their hash, as far as it was computed; private */
    /* History: a ring of commits, oldest first; private. */
    struct mk_history *history;
    struct mk_erasures erasures;
    /* For heads: index and machine time at the last head that was signed here. */
    uint64_t head_index;
    uint64_t head_time_ms;
    struct mk_commit_sink *sink; /* NULL: no journal is kept */
};

struct mk_surfaces {
    struct mk_id deployment;
    unsigned n;
    struct mk_surface *v;
    bool versioned; /* the versions of keys are replicated state, and in snapshots */
    bool lean;      /* see mk_surfaces_make_lean() */
    bool trims;     /* see mk_surfaces_allow_trimming() */
    bool carried;   /* their commit chains began in an earlier deployment */
    /* How many of the last ones belong to a revision that is not in force. They are empty, and are
     * in no snapshot and no hash, since members of an earlier build do not have them. */
    unsigned dormant;
    uint64_t erased_at; /* the last log entry that erased something; 0: none has */
};

static inline unsigned mk_surfaces_live(const struct mk_surfaces *s)
{
    return s->n - s->dormant;
}

/** Members need not agree on when a key changed before versions were replicated: one may have it
 * from the log, another from a snapshot without versions. All count it as changed at the
 * index that its surface had then. */
static inline uint64_t mk_key_version(uint64_t in_trie, uint64_t versions_from)
{
    return in_trie > versions_from ? in_trie : versions_from;
}

/** commit hash = H("commit|" || V || "|" || previous || u64le index || schema_digest ||
 * H(payload)). */
struct mk_id mk_commit_hash(const struct mk_id *previous, uint64_t index,
                            const struct mk_id *digest, const struct mk_id *payload_hash);
/** The first previous: hash_many(surface id, deployment id). */
struct mk_id mk_commit_first(const struct mk_id *surface, const struct mk_id *deployment);

void mk_surfaces_init(struct mk_surfaces *s, const struct mk_surface_spec *specs, unsigned n,
                      const struct mk_id *stable_id, const struct mk_id *deployment);
void mk_surfaces_done(struct mk_surfaces *s);
/** More is to be kept than declared (retention.h). clock: machine time, borrowed. */
void mk_surfaces_retain(struct mk_surfaces *s, const struct mk_retention *more,
                        const uint64_t *clock);
/** Lowers what the collections declare to MK_LEAN_COMMITS and MK_LEAN_BYTES. Streams stay as they
 * are. The arguments are those of mk_surfaces_retain(). */
void mk_surfaces_make_lean(struct mk_surfaces *s, const struct mk_retention *more,
                           const uint64_t *clock);
/** About the size of their snapshot. */
uint64_t mk_surfaces_bytes(const struct mk_surfaces *s);
/** Machine time goes on from was_ms to now_ms: see mk_history_age(). Nothing that is hashed, or
 * that a machine sees, changes. */
void mk_surfaces_age(struct mk_surfaces *s, uint64_t was_ms, uint64_t now_ms);
/** All but peer. */
void mk_surface_retained(const struct mk_surfaces *s, unsigned surface, struct mk_retained *ret);
/** By surface id; NULL when it is none of ours. */
struct mk_surface *mk_surfaces_find(struct mk_surfaces *s, const struct mk_id *id);

/** Applies a decoded MapOp to a trie, here or at a reader: MK_EREFUSED for a CompareSet that does
 * not match, else *ret_changed says whether the state moved. */
int mk_map_apply(struct mk_trie *t, const struct mk_map_op *op, bool *ret_changed);

/** Can the surface store this key? An ordered map returns the errors of mk_sort_key_of(). */
[[nodiscard]] int mk_surface_check_key(const struct mk_surface *s, struct mk_bytes key,
                                       struct mk_fault *reterr);

/** One commit on a stream or, with the op already applied to the map, on a map. */
void mk_surface_commit(struct mk_surface *s, const struct mk_id *digest, struct mk_bytes payload);
/** Applies a decoded MapOp: changes the map and commits pc(op). MK_EREFUSED for a CompareSet
 * that does not match, MK_ERETIRED after the marker; *ret_changed false and no commit where nothing
 * changed. */
int mk_surface_map_op(struct mk_surface *s, const struct mk_map_op *op, bool *ret_changed);

/** The current head of a surface. */
void mk_surface_head(struct mk_surface *s, struct mk_head *ret, const struct mk_id *deployment,
                     uint64_t epoch, uint64_t time_ms);

/** Retained history: the commit of an index; MK_ENOTFOUND when it is gone or not there yet. Of a
 * closed surface it gives only a marker, so what it gives may be shown to any reader. */
int mk_surface_commit_at(const struct mk_surface *s, uint64_t index, struct mk_commit *ret);
/** The same for any commit. Nothing of it may leave the member, and its `digest` is the schema. */
int mk_surface_private_commit_at(const struct mk_surface *s, uint64_t index, struct mk_commit *ret);
/** The digest of a commit at that index, unless it is a marker. */
static inline const struct mk_id *mk_surface_digest_at(const struct mk_surface *s, uint64_t index)
{
    return s->closed.is && index > s->closed.after ? &s->closed.digest : &s->schema;
}
/** The commit hash at an index, from the one before the oldest retained commit on; MK_ENOTFOUND. */
int mk_surface_hash_at(const struct mk_surface *s, uint64_t index, struct mk_id *ret);
/** Index of the oldest retained commit; index + 1 when none is. */
uint64_t mk_surface_oldest(const struct mk_surface *s);

/* surface_erase.c */
struct mk_id mk_commit_payload_hash(const struct mk_commit *c);
/** One commit whose payload, of that hash and size, is erased. */
void mk_surface_commit_erased(struct mk_surface *s, const struct mk_id *payload_hash, size_t size);
/** Erases the payload of a commit if it is retained, and lists nothing. */
void mk_surface_erase_payload(struct mk_surface *s, uint64_t index);
/** Erases a stream's item, and lists it for the heads above `at`. */
void mk_surface_erase_item(struct mk_surface *s, uint64_t index, uint64_t at);
/** Erases a collection's changes up to that index, but for an Insert at the index itself. */
void mk_surface_erase_past(struct mk_surface *s, uint64_t index);
/** Adds which commits of the declared window are erased; nothing if none is. */
void mk_surface_hash_erased(const struct mk_surface *s, struct mk_hasher *io);
/** After a restore. No hash covers the commits before the window, so those up to the last one that
 * came as erased, although the state does not say so, are dropped. A collection's that came whole,
 * although the state says that they are erased, lose their payloads. */
void mk_surface_drop_unaccounted(struct mk_surface *s);
/** erased_at and all lists of erasures, and back into restored surfaces. false: malformed. */
void mk_surfaces_snapshot_erasures(const struct mk_surfaces *s, struct mk_buf *out);
bool mk_surfaces_restore_erasures(struct mk_surfaces *s, struct mk_bytes bytes);

/** The digest of the retirement marker's schema. */
struct mk_id mk_marker_digest(void);

/** Deterministic bytes of all surfaces (maps in the order of H(key), histories), and back into
 * initialised empty ones. Strict; MK_EMALFORMED. */
void mk_surfaces_snapshot(struct mk_surfaces *s, struct mk_buf *out);
[[nodiscard]] int mk_surfaces_restore(struct mk_surfaces *s, struct mk_bytes snapshot,
                                      struct mk_fault *reterr);

/** The same in pieces. Freezing costs O(surfaces + retained commits), whatever the maps hold; the
 * surfaces may change at once, and the frozen ones be read on another thread. */
struct mk_surfaces_frozen;
struct mk_surfaces_frozen *mk_surfaces_freeze(struct mk_surfaces *s);
/** The same, as they were before a retirement marker, and with no head signed yet. */
struct mk_surfaces_frozen *mk_surfaces_freeze_unmarked(struct mk_surfaces *s);
/** Appends the next bytes to out until it holds `full` at least. false: that was the last. */
[[nodiscard]] bool mk_surfaces_frozen_read(struct mk_surfaces_frozen *f, struct mk_buf *out,
                                           size_t full);
/** Before s is freed. NULL is fine. */
void mk_surfaces_thaw(struct mk_surfaces_frozen *f);

/** s (initialised, empty) from the same bytes as they come, in pieces of any size. Surfaces of
 * later revisions that the bytes lack become dormant. */
struct mk_surfaces_filler;
struct mk_surfaces_filler *mk_surfaces_fill(struct mk_surfaces *s);
/** 0; MK_EMALFORMED: s is what it is then, to be freed. */
int mk_surfaces_fill_put(struct mk_surfaces_filler *f, struct mk_bytes piece,
                         struct mk_fault *reterr);
bool mk_surfaces_fill_is_whole(const struct mk_surfaces_filler *f);
/** That was all: MK_EMALFORMED: no, it was not. Frees f, reterr or not. */
int mk_surfaces_fill_end(struct mk_surfaces_filler *f, struct mk_fault *reterr);
void mk_surfaces_fill_free(struct mk_surfaces_filler *f); /* given up; NULL is fine */
/** H over all surfaces' (index, commit, state root): replicas must agree at every log index. */
struct mk_id mk_surfaces_hash(struct mk_surfaces *s);
/** H over that and all else of them that a machine can read: the keys' versions, how many
 * commits it sees, and which are erased. Walks every key of versioned surfaces, unless that was
 * done (versions.h). */
struct mk_id mk_surfaces_hash_whole(struct mk_surfaces *s);

#endif
