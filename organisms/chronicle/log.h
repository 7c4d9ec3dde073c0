/* log.h - one segment of the log, as the machine and an auditor both hold it; its checkpoints; its
 * archive on a disk. An index counts entries from 0 within the segment, and a number its bundles.
 */
#ifndef CHRONICLE_LOG_H
#define CHRONICLE_LOG_H

#include "chronicle/nonces.h"
#include "tlog/tlog.h"

#include <mosaik/blocks.h>

#define CHRONICLE_FILE_MAX (8u << 20) /* more than the largest bundle or manifest */
#define CHRONICLE_KEEP (4u << 20)     /* bytes of the newest entries that an auditor holds */
#define CHRONICLE_CACHED 3u           /* bundles that were read back */

struct chronicle_bundle;

/** Where a log reads its dropped bundles back from; the base of its owner's struct. */
struct chronicle_pager {
    /** Appends a full bundle to the empty out. The log checks it. */
    int (*read)(struct chronicle_pager *p, struct mk_buf *out, uint64_t number,
                struct mk_fault *reterr);
    int status; /* of the last failure, as are the next two; only the owner clears it */
    uint64_t failed;
    struct mk_fault fault;
    /* private */
    struct chronicle_bundle *cache[CHRONICLE_CACHED]; /* the last one used is first */
};
/** Frees the cache. */
void chronicle_pager_done(struct chronicle_pager *p);

struct chronicle_log {
    struct mk_id module;
    struct coa_continuation before; /* zero in the first segment */
    uint64_t size, dropped;         /* entries; bundles that have left memory */
    uint64_t bytes, resident_bytes; /* of all bundles; of those in memory */
    struct chronicle_nonces nonces;
    struct chronicle_pager *pager; /* borrowed; may be NULL */
    /* private */
    struct tlog_tree roots; /* its leaves are the roots of the full bundles */
    struct mk_buf summaries, bundles;
};

struct chronicle_log chronicle_log_new(const struct mk_id *module,
                                       const struct coa_opt_continuation *continues);
/** Frees the entries; the log is empty again. */
void chronicle_log_done(struct chronicle_log *l);
/** Appends pc(entry), which only has to decode. MK_EMALFORMED. */
[[nodiscard]] int chronicle_log_append(struct chronicle_log *l, struct mk_bytes entry);
/** Appends the entries of bundles up to the first that does not decode. MK_EMALFORMED. */
[[nodiscard]] int chronicle_log_append_all(struct chronicle_log *l, struct mk_bytes bundles);
/** The same for all that a source has left; also fails as its `read`. */
[[nodiscard]] int chronicle_log_append_from(struct chronicle_log *l, struct mk_source *in,
                                            struct mk_fault *reterr);

/** Could the oldest bundle in memory go, and `keep` bytes and the last entry stay? Then drop it. */
bool chronicle_log_can_drop(const struct chronicle_log *l, uint64_t keep);
void chronicle_log_drop(struct chronicle_log *l);
/** The root of a full bundle; lent until the next append. Are these bytes that bundle? */
const struct mk_b32 *chronicle_log_bundle_root(const struct chronicle_log *l, uint64_t number);
bool chronicle_log_is_bundle(const struct chronicle_log *l, uint64_t number, struct mk_bytes bytes);
/** Reads the bundle of an index back if it was dropped. Fails as the pager does, or MK_ECORRUPT.
 * The functions below do the same by themselves. Where they cannot, they give zeros or no bytes,
 * and the pager's status says so. */
[[nodiscard]] int chronicle_log_load(const struct chronicle_log *l, uint64_t index,
                                     struct mk_fault *reterr);

/** An entry; lent until the log changes, or CHRONICLE_CACHED other bundles were used. */
struct mk_bytes chronicle_log_bytes(const struct chronicle_log *l, uint64_t index);
struct chronicle_entry chronicle_log_entry(const struct chronicle_log *l, uint64_t index);
/** The seq and the `previous` that the entry at an index must have. */
uint64_t chronicle_log_seq(const struct chronicle_log *l, uint64_t index);
struct mk_id chronicle_log_previous(const struct chronicle_log *l, uint64_t index);
/** chronicle_nonces_find() of the log's nonces. */
uint64_t chronicle_log_find(const struct chronicle_log *l, const struct chronicle_entry *e);
/** Skips the full bundles, from an index on, that have no entry of a kind up to Advisory. */
uint64_t chronicle_log_next_notice(const struct chronicle_log *l, uint64_t index);
/** The Merkle root of the first `size` entries. */
struct mk_b32 chronicle_log_root(const struct chronicle_log *l, uint64_t size);
/** Last seq, root and digest after `size` entries: what is anchored, and what a successor pins. */
struct coa_continuation chronicle_log_state(const struct chronicle_log *l, uint64_t size);
/** Did the log pass through that state, or have that root at that size? */
bool chronicle_log_has_state(const struct chronicle_log *l, const struct coa_continuation *state);
bool chronicle_log_has_root(const struct chronicle_log *l, uint64_t size,
                            const struct mk_b32 *root);
/** A hash tile or an entry bundle that the log has; lent as an entry is. */
struct mk_bytes chronicle_log_tile(const struct chronicle_log *l, struct tlog_tile tile);

/** A log as bytes: the nonces and what stays of the dropped bundles, then the bundles in memory.
 * The first part is read into an empty log, and the second is appended to it. */
void chronicle_log_put_past(struct mk_buf *out, const struct chronicle_log *l);
void chronicle_log_share_resident(struct mk_blocks *out, const struct chronicle_log *l);
void chronicle_log_read_past(struct chronicle_log *l, struct mk_reader *in);

/* --- entry.c --------------------------------------------------------------------------------- */

/** Appends what a draft's author signs: only what follows the tag and the module, or all of it. */
void chronicle_draft_record(struct mk_buf *out, const struct chronicle_draft *d);
void chronicle_draft_message(struct mk_buf *out, const struct chronicle_draft *d,
                             const struct mk_id *module);
/** The answer to the query "size", lent from a; the number in it, or 0. */
int chronicle_size_wait(struct mk_bond *b, struct mk_bytes *ret, uint32_t timeout_ms,
                        struct mk_arena *a, struct mk_fault *reterr);
uint64_t chronicle_size_parse(struct mk_bytes answer);
/** Did the draft's author sign it with that size? */
bool chronicle_fresh_is_signed(const struct chronicle_fresh *f, const struct mk_id *module);
/** chronicle_fresh_command() with the key of a network handle. */
struct chronicle_command chronicle_fresh_command_as(const struct chronicle_draft *d,
                                                    struct mk_bytes size,
                                                    const struct mk_id *module,
                                                    const struct mk_network *author);
/** The decoded payload, lent from a; NULL if it has no type or is not of it. */
const void *chronicle_entry_value(const struct chronicle_entry *e, struct mk_arena *a);
/** Appends "MemberAdded" as "member-added". */
void chronicle_kind_print(struct mk_buf *out, uint32_t tag);

/* --- checkpoint.c ----------------------------------------------------------------------------- */

#define CHRONICLE_ORIGIN "mosaik.chronicle/"
#define CHRONICLE_KEY_NAME_MAX (sizeof CHRONICLE_ORIGIN + 2 * MK_ID_HEX)

/** A member's verifier key; it borrows name and peer. */
struct tlog_key chronicle_cosigner(char name[CHRONICLE_KEY_NAME_MAX], const struct mk_id *module,
                                   const struct mk_peer *peer);
/** Appends the checkpoint of `size` entries. Without cosignatures it is the text to sign. */
void chronicle_checkpoint_put(struct mk_buf *out, const struct chronicle_log *l, uint64_t size,
                              const struct chronicle_cosignature *v, size_t n);
struct chronicle_committee; /* audit.h */
/** 0 if the changes lead on from `first`, and a majority of a roster cosigned the note while it was
 * in office. MK_ESIGNATURE otherwise; MK_EINVALID: `first` has no peers. */
[[nodiscard]] int chronicle_checkpoint_check(struct mk_str note, const struct mk_roster *first,
                                             const struct chronicle_committee *known,
                                             struct mk_proof_chain changes,
                                             struct mk_fault *reterr);
/** The roster after n changes. */
const struct mk_roster *chronicle_roster_after(const struct mk_roster *first,
                                               struct mk_proof_chain changes, size_t n);

/* --- archive.c -------------------------------------------------------------------------------- */

/** A batch is files that the loop collects and another thread writes. folder may be NULL. Writing
 * frees the batch, and fails as mk_files_write(). */
void chronicle_batch_add(struct mk_buf *batch, const char *folder, const char *path,
                         struct mk_bytes content);
[[nodiscard]] int chronicle_batch_write(struct mk_buf *batch, struct mk_env *loop, unsigned flags,
                                        struct mk_fault *reterr);

/** A folder that is brought up to date in batches: _plan copies files out of the log, and _write,
 * which any thread may call, puts them on the disk. The checkpoint is written last. */
struct chronicle_archive {
    struct mk_env *loop;
    const char *folder; /* borrowed */
    unsigned flags;     /* of mosaik/files.h */
    uint64_t size;      /* of its checkpoint */
    /* private */
    uint64_t written, planned; /* entries whose tiles are on the disk, and are in the batch */
    struct mk_b32 written_root, planned_root;
    bool last; /* the batch has the checkpoint */
    struct mk_buf batch;
};
/** Reads how far the folder goes. MK_ECORRUPT, or an error of mk_files_read(). */
int chronicle_archive_open(struct chronicle_archive *a, struct mk_fault *reterr);
/** Plans the next batch towards a checkpoint of that size. MK_ESTALE: the archive is longer;
 * MK_ECONFLICT: it has another history; or an error of chronicle_log_load(). */
int chronicle_archive_plan(struct chronicle_archive *a, const struct chronicle_log *l,
                           uint64_t size, struct mk_bytes checkpoint, struct mk_bytes manifest,
                           struct mk_fault *reterr);
/** Writes the batch and frees it. */
[[nodiscard]] int chronicle_archive_write(struct chronicle_archive *a, struct mk_fault *reterr);

#endif /* CHRONICLE_LOG_H */
