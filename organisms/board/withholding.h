/* withholding.h - which tasks are not handed out although no blocker of their own remains.
 *
 * A task is withheld if it or an ancestor is postponed, or if an ancestor is cancelled or blocked.
 * The board and its readers share this code, and each supplies the tasks in its own way. The
 * command ClaimNext decides by it, so a change needs a new revision. */
#ifndef ORGANISMS_BOARD_WITHHOLDING_H
#define ORGANISMS_BOARD_WITHHOLDING_H

#include "board/board.h"

/* --- tags, which match in any case of their ASCII letters ------------------------------------- */

#define BOARD_DEFERRED "deferred" /* alone, or followed by ":YYYY-MM-DD" */
#define BOARD_REPOSITORY "repo:"  /* followed by a name, and perhaps by "@" and 8 hex digits */

/** Reads "YYYY-MM-DD" as the unix time at which that day begins in UTC. False: no such day. */
[[nodiscard]] bool board_parse_day(uint64_t *ret_ms, struct mk_str text);
/** Is it `deferred`, or does it begin with `deferred:`? */
bool board_tag_postpones(struct mk_str tag);
/** Is one of the tags that a caller asks for such a tag, and among the task's? */
bool board_postponed_is_wanted(struct board_tags of_task, struct board_tags asked);
/** Does it begin with `deferred:`, and go on with something other than a day? */
bool board_tag_has_bad_date(struct mk_str tag);
/** The time until which these tags postpone a task. 0: they do not. UINT64_MAX: without a date, or
 * with a malformed one. */
uint64_t board_postponed_until(struct board_tags tags);
bool board_names_repository(struct board_tags tags);
struct board_repository {
    struct mk_str name; /* the tag without its commit; empty if it names no repository */
    uint32_t commit;    /* how the hash of the first commit begins; 0: the tag does not say */
};
struct board_repository board_repository_of(struct mk_str tag);
/** Do both tags name one repository? Their commits decide if both have one, since a fork may have
 * another name. */
bool board_same_repository(struct mk_str x, struct mk_str y);
/** False if the tags name repositories, but not that of this tag. An empty tag excludes nothing. */
bool board_is_for_repository(struct board_tags tags, struct mk_str tag);

/* --- the rule --------------------------------------------------------------------------------- */

enum board_stop { BOARD_STOP_POSTPONED, BOARD_STOP_BLOCKED, BOARD_STOP_CANCELLED };

/** Of all reasons the one that lasts longest, and of those the nearest. */
struct board_withholding {
    uint64_t until_ms; /* the task is withheld before that time; UINT64_MAX: until a change */
    enum board_stop stop;
    struct mk_opt_id ancestor; /* none: the task's own tag */
};

/** What the rule reads of a task. All zero is a task that is unknown, or archived as done. */
struct board_relative {
    struct mk_opt_id parent;
    uint64_t postponed_ms;
    bool cancelled;
    size_t n_blockers; /* the unfinished ones of a task that is Blocked */
    struct mk_id blockers[BOARD_AFTER_MAX];
};
/** card is NULL for a done task, and detail before revision 3. */
struct board_relative board_relative_of(const struct board_card *card,
                                        const struct board_detail *detail);

/** The tasks that have been read, with what each passes on to its descendants. So each is read
 * once, however deep or wide the tree is. Set the first three fields, and leave the rest zero. */
struct board_family {
    /** Fills in *io, which is zero. It returns 0, or an error that then stays in `status`. */
    int (*read)(const void *arg, struct board_relative *io, const struct mk_id *task);
    const void *arg;
    struct mk_arena *arena; /* borrowed */
    int status;             /* unless 0, the answers may lack reasons */
    size_t n;               /* tasks that have been read */
    struct board_family_node *root;
};
/** Supplies a task of the backlog as `read` would give it, unless it has been read already. */
void board_family_add(struct board_family *f, const struct board_card *card,
                      const struct mk_opt_id *parent);
/** Why the subtasks of that task are withheld; until_ms is 0 if they are not. */
struct board_withholding board_family_stop(struct board_family *f, const struct mk_id *parent);
/** The same for a task with that board_postponed_until() and that parent. */
struct board_withholding board_withholding_of(struct board_family *f, uint64_t postponed_ms,
                                              const struct mk_opt_id *parent);
/** Is that task or an ancestor cancelled or blocked, whether or not any of them is postponed? */
bool board_family_is_stopped(struct board_family *f, const struct mk_id *parent);
/** Is the task a subtask of that one, however indirectly? */
bool board_family_descends(struct board_family *f, const struct mk_id *task,
                           const struct mk_id *ancestor);
/** Has it read that task, and found something else? With NULL: has it read that task? */
bool board_family_is_outdated(const struct board_family *f, const struct mk_id *task,
                              const struct board_relative *present);

#endif /* ORGANISMS_BOARD_WITHHOLDING_H */
