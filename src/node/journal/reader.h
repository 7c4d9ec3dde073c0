/* reader.h - what the files of a journal's reader share (mosaik/journal.h): its steps (reader.c),
 * whom it asks (hosts.c), what it makes of an answer (take.c), and the present (present.c). */
#ifndef NODE_JOURNAL_READER_H
#define NODE_JOURNAL_READER_H

#include "node/journal/lineage.h"
#include "node/network.h"

/** What one member has said about the place that the reader is at. */
struct mk_journal_host {
    struct mk_peer peer;
    enum { MK_HOST_UNASKED, MK_HOST_HAS_GAP, MK_HOST_IS_BEHIND, MK_HOST_FAILED } state;
    uint64_t lacks; /* HAS_GAP, IS_BEHIND */
    int status;     /* FAILED; MK_ESIGNATURE lasts */
    struct mk_fault why;
    bool is_unready; /* FAILED, but it may answer soon */

    /* These two last until a page says that there is no more. */
    struct mk_journal_place end; /* the present, as it first gave it; deployment 0: unknown */
    bool is_exhausted;           /* the reader has all that it had then */
};

/** The newest version of one surface. */
struct mk_journal_target {
    struct mk_exec exec;
    struct mk_journal_reader *of;
    struct mk_surface_spec spec;
    struct mk_id surface;
    uint64_t index;
    struct mk_opt_id commit; /* only a barrier names it */
    bool is_asked;
};

struct mk_journal_reader {
    struct mk_env *env;
    struct mk_arena arena;

    /* Its source is a bond, a node's fellow members, or a folder. */
    struct mk_bond_part part;
    struct mk_bond *bond;
    struct mk_net *net;
    struct mk_reference anchor;
    struct mk_journals folder;
    struct mk_bytes folder_lineage;
    int (*read_folder)(struct mk_journal_reader *r, const struct mk_journal_question *q);
    void (*close_folder)(struct mk_journal_reader *r);
    /** Is shown each verified block; may be NULL. */
    void (*took)(void *arg, const struct mk_journal_block *b, bool follows_gap);
    void *took_arg;

    struct mk_opt_id surface;
    struct mk_opt_blob key;
    struct mk_opt_peer only;
    bool is_complete;

    struct mk_journal_check check;
    struct mk_id lineage; /* its hash */
    struct mk_arena lineage_mem;
    struct mk_journal_place place; /* up to which it has searched; not before the cursor */
    struct mk_peer searcher;       /* the host whose word that is */
    unsigned idle_pages;           /* in a row, without a block */
    bool had_gap;
    bool awaits_successor; /* a marker has announced one, and the bond has not moved yet */
    struct mk_fault warning;

    /* present.c */
    struct mk_journal_target *targets;
    size_t n_targets;
    struct mk_id target_deployment;
    uint64_t target_receipts, unread_receipts;
    int target_status;
    struct mk_fault target_fault;

    /* hosts.c */
    struct mk_journal_host hosts[MK_ROSTER_MAX];
    unsigned n_hosts, current;
    uint64_t opened_ns, silent_ns;
    struct mk_conv *conv;
    struct mk_buf incoming;

    /* The last answer, and what of it the caller has not had yet. */
    struct mk_buf answer, records;
    struct mk_arena answer_mem;
    size_t n_given;
    struct mk_journal_page page;

    struct mk_journal_reading *user;
    struct mk_journal_step step;
    bool has_page;
    bool has_begun;   /* it has had a page */
    bool accepts_gap; /* no host has a smaller one */
    bool is_unbound;  /* the bond has closed */
    bool has_sought_successor;
    bool knows_present;
    uint64_t deadline_ns;
    struct mk_timer timer;
};

/* --- reader.c --------------------------------------------------------------------------------- */

/** Without a source yet. Errors as mk_journal_open(). */
int mk_reader_of_journal(struct mk_env *e, struct mk_journal_reader **ret,
                         const struct mk_id *stable_id, const struct mk_journal_request *request,
                         struct mk_fault *reterr);
void mk_journal_wake(struct mk_journal_reader *r);

/* --- hosts.c ---------------------------------------------------------------------------------- */

/** Keeps what is known of those that stay. */
void mk_journal_list_hosts(struct mk_journal_reader *r, struct mk_peers peers);
/** Forgets what they have said about the last place. */
void mk_journal_begin_round(struct mk_journal_reader *r);
/** Forgets where their journals end. */
void mk_journal_forget_ends(struct mk_journal_reader *r);
/** The present host has no more. Is that enough to end, or must another be asked? */
bool mk_journal_may_end(struct mk_journal_reader *r);
/** Asks the next host, or concludes from what all have said. Returns an error of the read; else a
 * page is ready, or *ret_ns says when to call again. */
int mk_journal_ask_on(struct mk_journal_reader *r, uint64_t *ret_ns, struct mk_fault *reterr);
void mk_journal_hang_up(struct mk_journal_reader *r);
/** Of the present host. MK_ESIGNATURE: it has lied. */
void mk_journal_fail_host(struct mk_journal_reader *r, int status, const char *why);

/* --- take.c ----------------------------------------------------------------------------------- */

/** Verifies r->incoming. It makes a page, or notes why the present host has none. */
void mk_journal_take(struct mk_journal_reader *r);
/** Makes the last page for now. */
void mk_journal_take_end(struct mk_journal_reader *r, uint64_t behind);

/* --- present.c -------------------------------------------------------------------------------- */

/** Asks the committee until r->knows_present. Returns an error of the read. */
int mk_journal_find_present(struct mk_journal_reader *r, struct mk_fault *reterr);
void mk_journal_abandon_present(struct mk_journal_reader *r);
/** The cursor has moved. */
void mk_journal_note_progress(struct mk_journal_reader *r);
/** How many commands and changes of that present have not been read. */
uint64_t mk_journal_shortfall(const struct mk_journal_reader *r);

#endif
