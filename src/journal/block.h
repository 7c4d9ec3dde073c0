/* block.h - the unit of a journal: some records, and the certificates that end their hash chains
 * (spec/journal.md, "Blocks"). Pure. */
#ifndef JOURNAL_BLOCK_H
#define JOURNAL_BLOCK_H

#include <mosaik/machine.h>
#include <mosaik/records.h>

#define MK_BLOCK_MAX (256u << 20) /* bytes */

/* A point in one deployment's history. `count` is the number of receipts and commits so far. An
 * unsigned command without a commit adds neither, so its `entry` of the log orders it; else 0. */
#define MK_BLOCK_POINT_TABLE(F, S) \
    F(S, mk_u64, count)            \
    F(S, mk_u64, entry)
MK_STRUCT_DECLARE(mk_block_point, MK_BLOCK_POINT_TABLE)

#define MK_BLOCK_CHAIN_TABLE(F, S)       \
    F(S, mk_id, surface)                 \
    F(S, mk_id, digest) /* its schema */ \
    F(S, mk_u64, index)                  \
    F(S, mk_id, commit)                  \
    F(S, mk_id, closed) /* the digest of its commits once it is closed; else zero */
MK_STRUCT_DECLARE(mk_block_chain, MK_BLOCK_CHAIN_TABLE)
MK_SEQ_DECLARE(mk_block_chains, mk_block_chain)
MK_SEQ_DECLARE(mk_block_certificates, mk_certificate)

/* The fields up to `after_entry` describe the point before the first record. */
#define MK_BLOCK_HEAD_TABLE(F, S)                                            \
    F(S, mk_id, deployment)                                                  \
    F(S, mk_u64, receipts)                                                   \
    F(S, mk_id, receipt) /* the commit hash of the last of them */           \
    F(S, mk_block_chains, chains)                                            \
    F(S, mk_u64, after_entry)                                                \
    F(S, mk_block_point, end)                                                \
    F(S, mk_u64, entry) /* the last one of the log that its host recorded */ \
    F(S, mk_block_certificates, certificates)
MK_STRUCT_DECLARE(mk_block_head, MK_BLOCK_HEAD_TABLE)

struct mk_journal_block {
    struct mk_block_head head;
    struct mk_bytes records;
};

/** Where all hash chains stand. */
struct mk_chain_ends {
    uint64_t receipts;
    struct mk_id receipt;
    unsigned n;
    struct mk_block_chain v[MK_SURFACES_MAX];
};

enum mk_block_record_kind {
    MK_RECORD_NO_COMMAND, /* the commits of a timer, a source, an upgrade or a retirement */
    MK_RECORD_SIGNED,
    MK_RECORD_BARRIER, /* a signed read or cancellation, which has a receipt too */
    MK_RECORD_UNSIGNED,
};

struct mk_block_record {
    enum mk_block_record_kind kind;
    uint64_t time_ms; /* machine time, as the host saw it */
    struct mk_peer sender;
    uint64_t session, number;
    uint64_t end_ms; /* of a signed command */
    uint64_t entry;  /* of an unsigned one */
    struct mk_bytes command, outcome;
    size_t n_commits;
    struct mk_bytes commits; /* for mk_block_record_next_commit() */
    bool is_vouched;         /* its commits have a receipt of their own (mk_spans_receipt()) */
};

struct mk_block_record_commit {
    unsigned chain; /* an index into the head's */
    bool is_marker;
    struct mk_bytes payload;
    bool is_closed; /* it was made while its surface was closed */
};

int mk_block_point_cmp(struct mk_block_point a, struct mk_block_point b);

void mk_block_put(struct mk_buf *out, const struct mk_journal_block *b);
size_t mk_block_size(const struct mk_journal_block *b);
/** Decodes the head, and verifies nothing. Lent from bytes and the arena. MK_EMALFORMED. */
[[nodiscard]] int mk_block_open(struct mk_journal_block *ret, struct mk_bytes bytes,
                                struct mk_arena *arena);
struct mk_block_point mk_block_start(const struct mk_block_head *h);
void mk_block_before(struct mk_chain_ends *ret, const struct mk_block_head *h);
/** By its certificates. */
void mk_block_after(struct mk_chain_ends *ret, const struct mk_block_head *h);
/** The latest time of its certificates; 0: it has none. */
uint64_t mk_block_time_ms(const struct mk_block_head *h);

/** NULL: it has no chain of that surface. */
const struct mk_block_chain *mk_chain_find(const struct mk_chain_ends *e,
                                           const struct mk_id *surface);
uint64_t mk_chain_index(const struct mk_chain_ends *e, const struct mk_id *surface);
/** The same on every host, whatever the order of the chains. */
struct mk_id mk_chain_ends_hash(const struct mk_chain_ends *e);

void mk_block_record_put(struct mk_buf *out, const struct mk_block_record *r);
void mk_block_record_put_commit(struct mk_buf *out, const struct mk_block_record_commit *c);
/** Lent from the input. False: it is at its end, or in->failed is set. */
bool mk_block_record_next(struct mk_reader *in, struct mk_block_record *ret);
bool mk_block_record_next_commit(struct mk_reader *in, struct mk_block_record_commit *ret);
/** The point after a record. */
struct mk_block_point mk_block_record_end(struct mk_block_point before,
                                          const struct mk_block_record *r);

/** Calls visit() for each key that a map's commit names, or with NULL if it clears the map. */
void mk_commit_each_key(struct mk_bytes payload,
                        void (*visit)(void *arg, const struct mk_bytes *key), void *arg);

/** A varint length, and the bytes. */
void mk_put_sized(struct mk_buf *out, struct mk_bytes b);
struct mk_bytes mk_read_sized(struct mk_reader *in);

#endif
