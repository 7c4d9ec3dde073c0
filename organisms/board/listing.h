/* listing.h - lists of tasks by state, and tasks by name, from a reader's copies of a board's maps.
 *
 * A list costs as much as the backlog and its own page. Only a tag among done tasks, and the name
 * of one that was done long ago, take a walk through `finished`. */
#ifndef ORGANISMS_BOARD_LISTING_H
#define ORGANISMS_BOARD_LISTING_H

#include "board/claim.h"
#include "board/withholding.h"

#define BOARD_PRIORITIES (BOARD_PRIORITY_MAX + 1)
#define BOARD_STAGES (board_stage_Cancelled + 1u)
#define BOARD_STAGE(name) (1u << board_stage_##name) /* in a set of stages */
#define BOARD_ANY_STAGE ((1u << BOARD_STAGES) - 1)
#define BOARD_UNFINISHED (BOARD_STAGE(Done) - 1)

/** "ready", "blocked", "held", "review", "done", "failed", "cancelled" */
extern const char *const board_stage_names[BOARD_STAGES];
#define BOARD_WITHHELD "withheld" /* the name of a task that is Blocked only by withholding.h */
/** Its stage; but a task whose lease has ended is Open, since anybody may take it. */
enum board_stage_tag board_stage_at(const struct board_card *card, uint64_t now_ms);
/** Copies into a card what it repeats of the map `tasks`. */
void board_card_follow(struct board_card *io, const struct board_task *task,
                       enum board_stage_tag stage);
/** Notes that a peer gave the task back. The card then borrows room. */
void board_card_return(struct board_card *io, const struct mk_peer *by,
                       struct mk_peer room[BOARD_RETURNED_MAX]);
/** A body's first line, which ends in "…" if it was cut; lent from room. Empty if not UTF-8. */
struct mk_str board_title_of(struct mk_bytes body, char room[BOARD_TITLE_MAX]);
/** For lists: `deferred` also stands for that tag with any date. An empty tag matches all. */
bool board_has_listed_tag(const struct board_card *card, struct mk_str tag);
/** Does the task have one of these tags in any case, or is there none to ask for? */
bool board_has_any_tag(const struct board_card *card, struct board_tags tags);
bool board_is_worker(const struct board_card *card, const struct mk_peer *peer);

/** A short id, "t-49673f4e". That of a task which is kept is nobody else's. */
struct board_name {
    char text[sizeof "t-" + MK_ID_HEX];
};
struct board_name board_name(const struct mk_id *id, unsigned bytes);
/** Reads a short id, or a whole one; *ret is zero after *ret_bytes. False: it is neither. */
[[nodiscard]] bool board_name_parse(struct mk_id *ret, unsigned *ret_bytes, struct mk_str text);

/** Where a task stands for one agent. What it has given back comes last, and of that what has
 * waited longest first. So it goes round those tasks, and does not spend all attempts of one. */
struct board_rank {
    uint64_t returned; /* 0, or 1 + the task's last seq, if the agent gave it back or failed it */
    struct board_order order;
};
bool board_precedes(const struct board_rank *x, const struct board_rank *y);

/** A task's place in the order of board_copy_pick(). The command ClaimNext decides by it too, so
 * changing these functions needs a new revision. */
struct board_choice {
    unsigned tier; /* its priority, or more if the peer should leave it to others */
    bool reviews;  /* the peer would review its own result */
    bool assigned;
    bool tried; /* by anybody, in vain */
    struct board_rank rank;
};
struct board_choice board_choice_of(const struct board_card *card,
                                    const struct board_detail *detail, const struct mk_peer *peer,
                                    uint64_t now_ms, uint64_t half_life);
unsigned board_tier(unsigned priority, bool returned, bool reviews);
bool board_was_tried(const struct board_card *card);
bool board_prefers(const struct board_choice *x, const struct board_choice *y);

/** What a pass over the whole backlog reads of each task. A card is twenty times as large. */
struct board_brief {
    uint64_t posted, until_ms;
    uint64_t changed; /* the trace of its last change, edit or note */
    uint8_t stage, priority;
    bool restricted;   /* its detail says to whom it is offered */
    bool has_children; /* that are open */
    struct mk_opt_id parent;
    uint64_t postponed_ms;
};
/** detail is NULL where the board has none. */
struct board_brief board_brief_of(const struct board_card *card, const struct board_detail *detail);

/** A reader's certified copies. */
struct board_copy {
    const struct board_card *cards; /* of `backlog`, in the order of board_sort_cards() */
    size_t n;
    uint64_t now_ms;
    /** Reads an entry of BOARD_FINISHED or BOARD_TALLIES. Returns 0 or MK_ENOTFOUND. Any other
     * error ends the function that asked, which returns it. NULL: both are empty. */
    int (*get)(void *arg, unsigned surface, struct mk_bytes key, struct mk_bytes *ret);
    void *arg;
    struct mk_arena *arena; /* lends all results */
    /* One for each card, or NULL. With them `get` also reads BOARD_BACKLOG and BOARD_DETAILS. */
    const struct board_brief *briefs;
    /* Of board_copy_family(), or NULL: then no task counts as withheld. */
    struct board_family *family;
    /* The tags that the caller asks for. Lists and picks do not count a task as postponed if
     * board_postponed_is_wanted(). ClaimNext knows no such exception. */
    struct board_tags asked;
    struct board_opt_label worker; /* that picks, as for board_choice_for_worker() */
};
/** Lent from c->arena. It reads with c->get, also the archive's index; c is borrowed. */
struct board_family *board_copy_family(const struct board_copy *c);
/** The `read` of that family, whose argument is the copy. */
int board_copy_relative(const void *copy, struct board_relative *io, const struct mk_id *task);
/** Why the task is withheld, whatever its stage. It is not if until_ms is 0. Check
 * c->family->status before relying on this or the next. */
struct board_withholding board_copy_withholding(const struct board_copy *c,
                                                const struct board_card *card);
/** Is it withheld from this caller, given c->asked? */
bool board_copy_withholds(const struct board_copy *c, const struct board_card *card);
/** The stage under which lists show the task. A withheld one is Blocked, unless the copy says not.
 */
enum board_stage_tag board_copy_stage(const struct board_copy *c, const struct board_card *card);
/** A task's detail. Where the copy has none, it has the defaults and version 0. */
struct board_detail board_copy_detail(const struct board_copy *c, const struct mk_id *id);
/** The named reviewer, or else the author. */
const struct mk_peer *board_reviewer_of(const struct board_card *card,
                                        const struct board_detail *detail);
/** For a board at revision 0: what an entry of `tasks` tells, and then the names of all such cards,
 * which this orders by id. A card counts as posted at its last trace. */
bool board_card_of_task(struct board_card *ret, struct mk_bytes key, struct mk_bytes value);
void board_name_cards(struct board_card *cards, size_t n);
struct board_card *board_named_card(struct board_card *cards, size_t n, const struct mk_id *id);
/** Oldest first. */
void board_sort_cards(struct board_card *cards, size_t n);
/** The task whose id, or short id, has these bytes. MK_ENOTFOUND. MK_ESTALE, here and below: the
 * copy of `finished` is behind that of `tallies`. */
int board_copy_find(const struct board_copy *c, const struct board_card **ret,
                    const struct mk_id *id, unsigned bytes);
/** The name of a task of the backlog; of any other, the one that it most likely had. */
struct board_name board_copy_name(const struct board_copy *c, const struct mk_id *id);
/** Steps through the done tasks of an author (NULL: of all), newest first. Start with *io NULL; it
 * is NULL again at the end. */
int board_copy_older(const struct board_copy *c, const struct board_card **io,
                     const struct mk_peer *author);
/** What that peer should take of the ready tasks that match its tags and repository and that
 * board_is_offered() to it, or NULL. Priority decides, but then come the tasks that the peer has
 * tried, and last those that it would review itself unless they are urgent. Among equals it prefers
 * what is assigned to the peer, what nobody has tried, the most strongly marked, and the oldest. It
 * passes over the tasks of `except`, and those that wait for another worker. With `spread`, for a
 * peer that has lost a claim to another, the nearest stands for the oldest, so that a crowd spreads
 * out. */
const struct board_card *board_copy_pick(const struct board_copy *c, const struct board_wanted *q,
                                         struct mk_ids except, bool spread, uint64_t half_life);
/** The counts of the query Ready. */
struct board_counts board_copy_count(const struct board_copy *c, const struct board_wanted *q,
                                     struct mk_ids held_back);

struct board_filter {
    unsigned stages;                       /* a set of BOARD_STAGE() */
    const struct mk_peer *author, *worker; /* NULL: anybody */
    struct mk_str tag;                     /* empty: any */
    struct mk_str after;                   /* `next` of the page before, or empty */
    size_t limit;                          /* at least 1 */
    const struct mk_id *parent;            /* NULL: any, as for the next two */
    const struct mk_peer *assignee;
    const char *label;   /* of `worker` */
    struct mk_str query; /* for door_board_list(); the functions here ignore it */
    /* Do claims under this other label count as the worker's too? NULL: none does. */
    bool (*shares_label)(const void *arg, const struct board_card *card, struct mk_str label);
    const void *shares_arg;
    bool whole_archive; /* as `query`: a search covers all archived tasks, not only the recent ones
                         */
    unsigned priority_below;            /* 0: any priority */
    uint64_t since_ms;                  /* the earliest `updated_ms` */
    bool omits_withheld, only_withheld; /* among the Blocked tasks */
                                        /* Any further condition; may be NULL. */
    bool (*passes)(const void *arg, const struct board_card *card, const struct board_detail *d);
    const void *passes_arg;
};
/** Does the filter ask for a parent, an assignee, a priority or a time; and has a task those? */
bool board_filter_reads_details(const struct board_filter *f);
bool board_filter_passes_detail(const struct board_filter *f, const struct board_card *card,
                                const struct board_detail *d);
/** Does the filter let the task through, but for its stages? */
bool board_filter_passes(const struct board_copy *c, const struct board_filter *f,
                         const struct board_card *card);
/** Does it ask for that stage? `withheld`: the task is Blocked only because it is withheld. */
bool board_filter_has_stage(const struct board_filter *f, unsigned stage, bool withheld);
/** Sets the stages, author and worker for a word: a stage's name, BOARD_WITHHELD, "open"
 * (unfinished), "all", and "mine" or "posted", which need `me`. False: it is none of them. */
bool board_filter_by_word(struct board_filter *io, struct mk_str word, const struct mk_peer *me);

struct board_page {
    const struct board_card **cards; /* by priority and age, then done tasks newest first */
    size_t n;
    size_t total;                /* on all pages */
    size_t counts[BOARD_STAGES]; /* of what the filter lets through but for its stages */
    bool counts_done; /* false: nobody asked for done tasks, and they would take a walk */
    const char *next; /* NULL: this is the last page */
    size_t withheld;  /* of the Blocked ones in `counts` */
    /* By door_board_list(): archived tasks that were too old to search, or that no host has. */
    size_t left_out, unavailable;
};
/** MK_EINVALID: `after` is no page's `next`. It also returns the status of c->family. */
int board_copy_list(const struct board_copy *c, struct board_page *ret,
                    const struct board_filter *f);

#endif /* ORGANISMS_BOARD_LISTING_H */
