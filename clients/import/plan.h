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
    bool is_implied; /* no dependency names it */
};

/** One record. */
struct import_node {
    json_t *record;
    const char *name; /* its id in the source */
    size_t position;
    uint64_t created_ms;
    enum backlog_damage damage;

    /* By import_match(). */
    const struct import_known *present; /* NULL: it is new */
    bool is_own_export;                 /* of that very task */
    const char *why_left;               /* not NULL: the record must not change that task */
    bool may_be_namesake; /* of a skipped record, which would be that task's real one */
    uint64_t nonce;
    struct mk_id id;
    enum board_stage_tag stage; /* on the board; for an update, in the source */

    /* By drafts.c. */
    struct import_node *twin; /* the next of its kind with the same title and creation time */
    const struct import_known *replaces; /* its task under an earlier id, if that task stays */

    /* By import_order(). */
    struct import_link *links; /* one for each dependency, and then the implied ones */
    size_t n_links;
    struct import_node *parent, *after[BOARD_AFTER_MAX];
    size_t n_after;
    size_t n_unread; /* its links to ids that a skipped record has or may have */
    size_t rank;     /* in the order of posting, from 1 */
    struct import_node *open_child, *open_sibling; /* the list of its unfinished children */
    bool has_done_child;
    bool awaits_failure; /* as in struct import_situation */
    bool links_outside;  /* a blocker or parent of it is not in the source */
    bool awaits_skipped; /* a blocker or parent of it may be a record that was skipped */
    bool may_lack_links; /* because of its own damage or another record's */
    struct import_node *next;
};

struct import_plan {
    struct backlog *backlog; /* it gets the counts of what cannot be mapped, and loses its fields */
    const struct import_snapshot *board;
    const struct import_knowledge *known;
    const char *source;                            /* NULL: recognize it */
    void (*progress)(const struct import_plan *p); /* after each record; may be NULL */
    bool update;                                   /* `known` must then be for an update */
    bool ignore_unknown_assignees;                 /* they do not postpone a task */
    const char *repository; /* the tag of new tasks that name none; may be NULL */

    struct import_node *nodes, *first; /* oldest first; and as a list in the order of posting */
    size_t n_nodes;
    json_t *moves;       /* by import_index_moves() */
    struct mk_buf items; /* of struct mk_bytes, each an encoded board_import_item */
    size_t tasks, notes, links, present;
    size_t open; /* of `tasks`, the unfinished ones */
    size_t updated;
    /* For the report (docs/how-to/import.md). */
    json_t *postponed;      /* {why: {count, first}} */
    json_t *export_only;    /* {field: count} */
    json_t *changes;        /* {field: count} */
    json_t *left;           /* a list of {id, task, field, why} */
    json_t *close_commands; /* a list of lines for a shell */
    struct mk_arena arena;
};

/** Fills a plan whose first eight members are set; they are borrowed.
 * MK_EFULL: the open tasks are more than the board
 * takes. MK_EINVALID: an update cannot tell which source it is. Call import_plan_done() anyway. */
int import_plan_make(struct import_plan *p, struct mk_fault *reterr);
void import_plan_done(struct import_plan *p);
/** Are there no items from that one on? */
bool import_plan_has_ended(const struct import_plan *p, size_t next);
/** The items from *io_next on that fit in one command; none at the end. Lent from p and a. */
struct board_import import_plan_batch(const struct import_plan *p, size_t *io_next,
                                      struct mk_arena *a);

/** Its steps: which records are on the board already; and the links and order of posting. */
int import_match(struct import_plan *p, struct mk_fault *reterr);
void import_order(struct import_plan *p);
/** Prepares for the next two, once each node's `present` is set. */
void import_index_moves(struct import_plan *p);
/** The record that one of known->movable may have been promoted or demoted to, or NULL. */
struct import_node *import_successor(const struct import_plan *p, const struct import_known *t);
/** Gives and counts the item that cancels such a task; lent from p. False: the task stays,
 * which is reported, and its successor may have got `replaces`. */
bool import_retire(struct import_plan *p, struct board_import_item *ret,
                   const struct import_known *t);

#endif
