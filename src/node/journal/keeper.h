/* keeper.h - the journals of one node (internal/journaling.h): which it keeps (keeper.c), serving
 * them (serve.c), dropping (drop.c), and fetching what they lack from other members (fill.c). */
#ifndef NODE_JOURNAL_KEEPER_H
#define NODE_JOURNAL_KEEPER_H

#include "node/journal/lineage.h"
#include "node/node.h"

#include <internal/journaling.h>

#define MK_DROPPED_FILE "dropped"   /* says that the owner does not want the earlier history */
#define MK_ORGANISM_FILE "organism" /* its name, by which the owner drops it after it has ended */

/** One deployment's folder. */
struct mk_kept_journal {
    struct mk_list node;
    struct mk_id deployment;
    struct mk_journal *journal;
    bool was_dropped;
    bool is_withheld; /* its machine has erased something, so it is neither written nor served */
    /* The rest is for one whose member runs. */
    struct mk_journal_readers readers;
    bool is_chosen; /* as in mk_journal_options */
    struct mk_buf lineage;
    uint64_t lineage_epoch; /* of the newest roster in it */
    bool lineage_has_first, is_lineage_stored;
    int logged_error;
    unsigned logged_divergences, fill_tries;
    size_t n_gaps;
    uint64_t fill_ns; /* before which no gap is fetched */
};

struct mk_keeper {
    struct mk_node *node;
    struct mk_list kept;
    struct mk_timer timer;
    struct mk_service service;
    struct mk_list sessions;
    struct mk_fill *fill; /* NULL: nothing is being fetched */
    char logged_damage[sizeof(struct mk_journal_path)];
};

/* --- keeper.c --------------------------------------------------------------------------------- */

void mk_keeper_close(struct mk_node *n); /* after its members */
/** Opens it if it is not; NULL: it cannot be read. */
struct mk_kept_journal *mk_keeper_journal(struct mk_keeper *k, const struct mk_id *deployment);
/** That of a member that records; otherwise NULL. */
struct mk_kept_journal *mk_keeper_of_host(const struct mk_host *h);
/** With those of its predecessors, lent from the arena. False: they are not known yet. */
bool mk_keeper_line(const struct mk_host *h, struct mk_journals *ret, struct mk_arena *arena);
/** Has that member's state machine ever erased anything (mosaik/erasure.h)? */
bool mk_keeper_sees_erasure(const struct mk_host *h);
/** Commands hold what they write, so with one closed surface no record is public. */
bool mk_keeper_has_closed(const struct mk_host *h);
struct json_t;
void mk_keeper_put_status(struct json_t *io, const struct mk_host *h);

/* --- serve.c ---------------------------------------------------------------------------------- */

void mk_keeper_serve(struct mk_keeper *k);
void mk_keeper_unserve(struct mk_keeper *k);
/** Their readers ask again. */
void mk_keeper_end_reads(struct mk_keeper *k);

/* --- drop.c ----------------------------------------------------------------------------------- */

/** Has the owner dropped the beginning of that line? */
bool mk_keeper_was_dropped(struct mk_keeper *k, struct mk_journals line);
/** Deletes the segments that end before that time, and adds them to io. organism is a name, or has
 * p NULL for all. Blocks. MK_EIO. */
[[nodiscard]] int mk_keeper_drop(struct mk_keeper *k, struct mk_journal_dropped *io,
                                 struct mk_str organism, uint64_t before_ms);
/** As a service's accept, with the same `organism`. It blocks while it deletes. */
unsigned mk_keeper_accept_drop(struct mk_keeper *k, struct mk_conv *c, struct mk_str organism,
                               const struct mk_journal_drop_request *r, char detail[MK_REASON_MAX]);

/* --- fill.c ----------------------------------------------------------------------------------- */

/** Begins to fetch a gap of that member's journal, if one is due. */
void mk_fill_consider(const struct mk_host *h);
void mk_fill_cancel(struct mk_keeper *k);

#endif
