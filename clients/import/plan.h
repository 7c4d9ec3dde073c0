/* plan.h - the commands that bring a backlog onto a board. Pure.
 *
 * A plan holds only what the board lacks, and each item takes effect at most once. So an import
 * needs no state of its own: after an interruption, the next plan has the remainder. */
#ifndef IMPORT_PLAN_H
#define IMPORT_PLAN_H

#include "import/known.h"

struct import_link {
    struct import_node *to; /* NULL: the board gets no link for this dependency */
    bool is_parent;
};

/** One record. */
struct import_node {
    json_t *record;
    const char *name; /* its id in the source */
    size_t position;
    uint64_t created_ms;

    /* By import_match(). */
    const struct import_known *present; /* NULL: it is new */
    bool is_own_export;                 /* of that very task */
    uint64_t nonce;
    struct mk_id id;
    enum board_stage_tag stage;

    /* By import_order(). */
    struct import_link *links; /* one for each dependency */
    size_t n_links;
    struct import_node *parent, *after[BOARD_AFTER_MAX];
    size_t n_after, n_own; /* after n_own come the parent's blockers */
    size_t rank;           /* in the order of posting, from 1 */
    bool waits_for_later;  /* for a task of a higher rank, directly or not */
    struct import_node *next;
};

struct import_plan {
    struct backlog *backlog; /* it gets the counts of what cannot be mapped, and loses its fields */
    const struct import_snapshot *board;
    const struct import_knowledge *known;
    const char *source;                            /* NULL: recognize it */
    void (*progress)(const struct import_plan *p); /* after each record; may be NULL */

    struct import_node *nodes, *first; /* oldest first; and as a list in the order of posting */
    size_t n_nodes;
    struct mk_buf items; /* of struct mk_bytes, each an encoded board_import_item */
    size_t tasks, notes, links, present;
    size_t open; /* of `tasks`, the unfinished ones */
    struct mk_arena arena;
};

/** Fills a plan whose first five members are set; they are borrowed. MK_ELIMIT: one record is
 * larger than a task with all its notes can be. MK_EFULL: the open tasks are more than the board
 * takes. Call import_plan_done() in either case. */
int import_plan_make(struct import_plan *p, struct mk_fault *reterr);
void import_plan_done(struct import_plan *p);
/** Are there no items from that one on? */
bool import_plan_has_ended(const struct import_plan *p, size_t next);
/** The items from *io_next on that fit in one command; none at the end. Lent from p and a. */
struct board_import import_plan_batch(const struct import_plan *p, size_t *io_next,
                                      struct mk_arena *a);

/** Its steps: which records are on the board already; and the links and order of posting. */
void import_match(struct import_plan *p);
void import_order(struct import_plan *p);

#endif
