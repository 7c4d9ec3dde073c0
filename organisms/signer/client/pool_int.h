/* pool_int.h - what the files of the pool share.
 *
 *   pool.c        the signers and their keys       pool_duties.c  a duty's way, and its commit
 *   pool_batch.c  calling members for partials     combine.c      partials to verified signatures
 *
 *   QUEUED -> COMMITTING -> CLEARED -> ASKING -> READY -> COMBINING -> its end
 *   (these two only for blocks and votes)  ^--- after a wrong partial ---'            */
#ifndef ORGANISMS_SIGNER_POOL_INT_H
#define ORGANISMS_SIGNER_POOL_INT_H

#include "signer/pool.h"
#include "signer/wire.h"
#include "table.h"

#include <mosaik/map.h>
#include <mosaik/values.h>
#include <mosaik/world.h>

#define POOL_RETRY_MS 200u
#define POOL_COMMITTED 2u /* the priorities that have duties to commit */

/** A duty's partials, and what comes of them. */
struct signer_combining {
    struct mk_id root;
    struct mk_bytes commitments; /* of its key */
    uint16_t holders;            /* whose partials to take: as many as there are commitments */
    struct mk_bytes partials[THRESHOLD_SLOTS];
    uint16_t wrong; /* the result: whose partials are; none: the signature is verified */
    uint8_t signature[SIGNER_SIGNATURE_MAX];
};
/** Pure. seed: fresh random bytes. */
void signer_combine(struct signer_combining *v, size_t n, const uint8_t seed[32]);

#define POOL_KEY_TABLE(F, S)                                       \
    F(S, mk_b48, key)                                              \
    F(S, mk_u32, signer)                                           \
    F(S, mk_u32, second) /* signer that holds it; else the same */ \
    F(S, mk_u16, page)                                             \
    F(S, mk_u8, index)                                             \
    F(S, mk_u8, busy) /* a bit for a block, and one for a vote, that is past QUEUED */
MK_STRUCT_DECLARE(signer_pool_key, POOL_KEY_TABLE)

#define POOL_PAGE_TABLE(F, S) \
    F(S, mk_u16, number)      \
    F(S, signer_page, page)
MK_STRUCT_DECLARE(signer_pool_page, POOL_PAGE_TABLE)

enum pool_stage {
    POOL_QUEUED,
    POOL_COMMITTING,
    POOL_CLEARED,
    POOL_ASKING,
    POOL_READY,
    POOL_COMBINING,
    POOL_ENDED
};

struct pool_duty {
    struct mk_list node; /* in the queue of its stage, if that has one */
    struct signer_pool_call *call;
    struct pool_signer *signer;
    struct signer_pool_key *row;
    struct signer_key_duty duty;
    enum signer_priority priority;
    enum pool_stage stage;
    uint8_t busy;   /* its bit in the row's, while it has set that */
    unsigned users; /* its caller, a commit, a batch, a worker */
    struct mk_timer deadline;
    struct pool_batch *batch; /* from ASKING to COMBINING */
    size_t place;             /* in that */
    uint16_t wrong;           /* holders whose partials were */
};

struct pool_commit {
    struct mk_exec exec;
    struct pool_signer *signer;
    struct pool_duty *duties[SIGNER_COMMIT_DUTIES];
    size_t n; /* 0: none is under way */
    struct mk_timer pause;
    bool paused;
};

struct pool_signer {
    struct signer_pool *pool;
    struct signer_client *client;
    uint32_t number;
    enum { POOL_LOADING, POOL_PLAIN /* it has no table, or does not give it */, POOL_LOADED } state;
    struct mk_exec probe;
    bool probing, retired;
    struct mk_timer timer;
    struct mk_map *map;     /* while it is followed */
    struct coa_table pages; /* as that had them */
    struct mk_list queued[POOL_COMMITTED], cleared[SIGNER_PRIORITIES], malformed, batches;
    struct pool_commit commits[POOL_COMMITTED];
    unsigned n_batches[SIGNER_PRIORITIES];
    uint16_t avoided;    /* holders that were last slow, away or wrong */
    struct mk_fault why; /* what went wrong last */
};

struct signer_pool {
    struct mk_env *loop;
    struct pool_signer **signers;
    size_t n;
    struct coa_table keys;
    struct mk_task step;
    struct mk_list ready[SIGNER_PRIORITIES];
    struct pool_job *job; /* that a worker has */
};

/* --- pool.c ----------------------------------------------------------------------------------- */

void signer_pool_wake(struct signer_pool *p);
/** Lent until the loop is entered again; NULL: there is none. */
const struct signer_page *signer_pool_page_of(const struct pool_signer *s, uint16_t number);
/** Asks soon whether the table has changed. */
void signer_pool_doubt(struct pool_signer *s);

/* --- pool_duties.c ---------------------------------------------------------------------------- */

void signer_pool_duties_init(struct pool_signer *s);
void signer_pool_duties_step(struct pool_signer *s);
void signer_pool_duties_done(struct pool_signer *s);
/** Changes its stage, and appends it to a queue unless that is NULL. */
void signer_pool_move(struct pool_duty *d, enum pool_stage stage, struct mk_list *queue);
/** Calls its caller back, unless it has ended. */
void signer_pool_end(struct pool_duty *d, int status, struct mk_str why);
void signer_pool_release(struct pool_duty *d);

/* --- pool_batch.c ----------------------------------------------------------------------------- */

void signer_pool_batches_step(struct pool_signer *s);
void signer_pool_batches_done(struct pool_signer *s);
void signer_pool_combine_step(struct signer_pool *p);
void signer_pool_combine_done(struct signer_pool *p);

#endif
