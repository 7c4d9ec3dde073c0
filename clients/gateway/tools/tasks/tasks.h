/* tasks.h - the coalition's first board, as the door's tools see it. All of it is certified.
 *
 *   heads.c    how far the surfaces have come
 *   view.c     the copies
 *   cited.c    citations of tasks
 *   find.c     which task a name means
 *   short_ids.c  the same for a short id, without the copies
 *   hints.c    asking a host which tasks to look up
 *   cards.c    the decoded backlog
 *   held_back.c  tasks that a removal holds back
 *   withheld.h postponed tasks, and the subtasks of stopped epics
 *   show.c     rows, and the tool `tasks`
 *   texts.c    a task's text and result
 *   titles.c   longer titles than the cards have
 *   history.c  its timeline, and the messages that cite it
 *   pages.c    both in pages
 *   context.h  the work that it builds on
 *   search.c   `query`
 *   archived.h tasks in the archive
 *   news.c     what `wait` reports
 *   action.c   what post.c, update.c, take*.c, finish.c and review.c share
 *
 * A call first asks a member how far the surfaces have come, and waits for the copies to get there.
 * So it sees what others did before it began. None of this uses the call's own door_query(). As
 * everywhere in the door, false means that the call has failed or must wait.
 *
 * A full view copies `backlog` and `details`, and `finished` when a list needs it. A light view
 * copies no map: copy.n is 0, and copy.get looks entries up. Both look up `texts` and `timeline`,
 * and hold only the recent traces. An entry that is still on its way raises `pending`. Helpers that
 * cannot wait, such as board_copy_detail(), then give a default, so check it before you answer. A
 * card that door_board_card() or door_board_find() gives always comes with its detail. */
#ifndef DOOR_TASKS_H
#define DOOR_TASKS_H

#include "board/archive.h"
#include "board/listing.h"
#include "gateway/calls/acts.h"
#include "gateway/calls/lookups.h"

/** The board as one step sees it. */
struct board_context;

struct door_board {
    struct door_call *call;
    struct door_surface *traces;
    const struct board_content *terms;
    uint64_t seq;                        /* the copies have all that happened up to this trace */
    struct board_copy copy;              /* lent for the step; it points to this view */
    bool quiet;                          /* of door_board_peek() */
    bool skips_ready;                    /* door_board_news() then leaves out "ready" */
    struct mk_ids held_back;             /* sorted; lent for the step */
    struct door_archived *archived;      /* the archived tasks that the step has loaded */
    const struct board_context *context; /* that came with a claim, or NULL; lent for the step */
    bool light;
    unsigned pending; /* look-ups of this step that have no answer yet */
    /* The maps that the step has read, and the versions that it waits for. */
    struct door_surface *maps[BOARD_SURFACES_V5];
    uint64_t least[BOARD_SURFACES_V5];
};

/** The stream `traces` of the board; NULL: the coalition has none. */
struct door_surface *door_board_traces(const struct door *d);
bool door_board_view(struct door_board *ret, struct door_call *c);
/** The same, but it never fails the call: for tools that have more to tell than the board. */
bool door_board_peek(struct door_board *ret, struct door_call *c);
/** The light forms of both, for calls about single tasks.
 * The task of the argument `task` is looked up while the board is asked. */
bool door_board_light_view(struct door_board *ret, struct door_call *c);
bool door_board_light_peek(struct door_board *ret, struct door_call *c);
/** Makes a light view a full one. */
bool door_board_widen(struct door_board *v);
/** Fetches the traces from that one on, if that costs little. False: they are on their way. */
bool door_board_recall(const struct door_board *v, uint64_t seq);
/** Fetches them whatever it costs, as far as they are retained. */
bool door_board_need_traces(const struct door_board *v, uint64_t from);
/** The ref of a trace, also of one that is not held; given. NULL: the board no longer retains it,
 * or `pending` was raised. */
json_t *door_board_trace_ref(const struct door_board *v, uint64_t seq);

/** Does the loaded copy of a surface have all that this door knew of the board when the call began,
 * such as its own acts? It asks nobody, and is true of other components' surfaces. */
bool door_board_has_caught_up(struct door_call *c, const struct door_surface *s);

/** Did a query answer for this view, and have its copies come as far as that said? A view stops
 * waiting for them after a while. */
bool door_board_is_current(const struct door_board *v);

/** Sets v->held_back: the tasks of removed members that are held back, unless an admin's
 * or editor's agent has edited them since. Opening a view calls it. */
bool door_board_find_held_back(struct door_board *v);
bool door_task_is_held_back(const struct door_board *v, const struct board_card *card);
/** For ClaimNext: sets `removed` and `releasers`, lent for the step. False: they are too many. */
bool door_board_match_held_back(struct door_call *c, struct board_match *io);
/** For board_copy_pick(): a copy in which those tasks are not ready. */
struct board_copy door_board_without_held_back(const struct door_board *v);

/** Tasks by state, with true counts. */
bool door_board_list(struct door_board *v, struct board_page *ret, const struct board_filter *f);
/** The task of a short id, a whole id, an imported id or a ref. `argument` is its name, for
 * messages. */
bool door_board_find(struct door_board *v, const struct board_card **ret, const char *argument,
                     json_t *text);

/** The same by what board_name_parse() gives. */
bool door_board_card(struct door_board *v, const struct board_card **ret, const char *argument,
                     const struct mk_id *id, unsigned bytes);
/** A card with its detail. They fail no call for MK_ENOTFOUND. MK_ESTALE: it has failed or waits.
 * Unless `thorough`, one host's claim that no task has the short id is enough. */
int door_board_card_by_id(struct door_board *v, const struct board_card **ret,
                          const struct mk_id *id);
int door_board_card_by_name(struct door_board *v, const struct board_card **ret,
                            const struct mk_id *prefix, unsigned bytes, bool thorough);
/** A call asks the board again only once for a task that it cannot find. This allows it once more.
 */
void door_board_forget_miss(struct door_call *c);

/** As board_stage_at(), but a withheld task is Blocked. It may raise `pending`. */
enum board_stage_tag door_task_stage(const struct door_board *v, const struct board_card *card);
/** Its short id, given; and one of board_stage_names, or "withheld". */
json_t *door_task_name(const struct board_card *card);
const char *door_task_state(const struct door_board *v, const struct board_card *card);
/** {task, state, by, worker?, waits_for?, stuck?, minutes_left?, last?, attempts_left?,
 * untrusted: {title, tags?}}; given. */
json_t *door_task_row(const struct door_board *v, const struct board_card *card);
/** The card's title, or up to 80 characters of the text if that has few; lent for the step. False:
 * the text is on its way, and *ret is the card's. It does not raise `pending`. */
bool door_task_long_title(struct door_board *v, struct mk_str *ret, const struct board_card *card);
/** The rows of what the agent holds or has handed in for review; given. */
json_t *door_tasks_held(const struct door_board *v);
/** Appends the rows of what concerns the agent and came after the trace *io_seq, oldest first, and
 * moves *io_seq past them. Each has `news`: "ready", "submitted" (a result to review), "done",
 * "returned" (an attempt came to nothing), "failed", "stuck", "accepted", "redo", "cancelled",
 * "lost", "assigned", "changed" or "note". Start at 0 for all that is kept, or at v->seq. It
 * stops soon after `limit` rows. False: wait. */
bool door_board_news(struct door_board *v, json_t *io_rows, uint64_t *io_seq, size_t limit);
/** door_board_news() without "ready", for counting. It copies no map if the hosts give hints. */
bool door_board_news_to_count(struct door_call *c, json_t *io_rows, uint64_t after, size_t limit);

/** door_cites(), which also takes task ids, and adds those of DOOR_REFERENCES. */
bool door_cites_with_tasks(struct door_call *c, struct voice_cites *ret,
                           const struct door_found *first);
/** The names of the tasks whose held traces these cite, or NULL; given. It never waits. */
json_t *door_tasks_cited(struct door_call *c, struct voice_cites cites);
/** Has door_tasks_cited() lacked a trace in this step that is worth waiting for? */
bool door_tasks_cited_are_coming(struct door_call *c);

/* --- among the files above -------------------------------------------------------------------- */

/** One of board_surfaces_v5, followed or not. */
struct door_surface *door_board_surface(const struct door_board *v, unsigned surface);
/** Copies one of board_surfaces_v5, until the copy is current. Of `traces` it needs only the head.
 * NULL: it has failed or waits. */
struct door_surface *door_board_need(const struct door_board *v, unsigned surface);
/** The whole id that a name most likely stands for. False: none is known yet. */
bool door_board_guess(const struct door_board *v, struct mk_id *ret, struct mk_str name);
/** The id of a task in a list or a recent call that begins with these bytes. */
bool door_board_has_seen(const struct door *d, struct mk_id *ret, const struct mk_id *prefix,
                         unsigned bytes);
/** Sends the look-ups that showing a task will need. */
void door_task_prefetch(const struct door_board *v, const struct board_card *card);
/** The revision that a member last named, or 0; and noting one that another query has given. */
uint16_t door_board_last_revision(const struct door *d);
void door_board_note_revision(struct door *d, uint16_t revision);
/** Starts to fetch the messages that the first page of a task searches. */
void door_task_prefetch_messages(struct door *d);
/** door_board_list() of a filter with a query. */
bool door_board_search(struct door_board *v, struct board_page *ret, const struct board_filter *f);
/** The member or task that an argument names; none for "", "none" or no argument. */
bool door_board_member_argument(const struct door_board *v, struct mk_opt_peer *ret,
                                const char *name);
bool door_board_task_argument(struct door_board *v, struct mk_opt_id *ret, const char *name);
/** The next view of this call sees all that has happened by now. */
void door_board_ask_again(struct door_call *c);
/** The next view rests on a later query than this one, which another call may have sent already. */
void door_board_ask_newer(const struct door_board *v);
/** The next view sees the command that the call has just sent. */
void door_board_await_command(struct door_call *c);
/** If the board is far away and the copies are live, the next view takes them as they are, which
 * saves two round trips. Only for choosing a command that the board refuses if it is outdated. */
void door_board_skip_query(struct door_call *c);
/** Call this before reporting anything from such a view. False: the query is sent after all. */
bool door_board_confirm(struct door_call *c);
/** A trace that is held; lent for the step. An erased one is an empty mark of the zero task. */
bool door_board_trace(const struct door_board *v, struct board_trace *ret, uint64_t seq);
/** Have all copies of the board reached the heads that a host last named, and none gone beyond? */
bool door_board_is_settled(struct door *d);
/** Stores those heads beside the copies. */
void door_board_keep_heads(struct door *d);
/** Stores what `tasks` would show of a task that the call has taken, for reading it offline. The
 * arguments are those that door_task_details() and door_task_page() gave; borrowed. */
void door_task_keep_taken(struct door_board *v, const struct board_card *card, json_t *details,
                          json_t *page);
/** Frees what the door keeps of the board, after its network has closed. */
void door_board_close(struct door *d);

/** A task's text and result, as far as they are kept. */
struct door_task_texts {
    struct mk_opt_blob body, result;
};
/** From the traces, else by door_query() and checked against the card. Long ones come from the
 * maps. */
bool door_task_texts(const struct door_board *v, struct door_task_texts *ret,
                     const struct board_card *card);
/** Is this board_excerpt() certain to be the whole text? */
bool door_task_text_is_whole(const struct mk_opt_blob *text);
/** What a worker needs beside the text; given. NULL: the call has failed or waits. ref is the
 * task's if the caller has it, else NULL; borrowed. */
json_t *door_task_details(const struct door_board *v, const struct board_card *card, json_t *ref);
/** Others' bytes: escaped for a model, exact for a program; given. */
json_t *door_task_words(const struct door_board *v, struct mk_bytes words);
/** The same, but for a model cut after `most` characters. NULL if there are none. */
json_t *door_task_excerpt(const struct door_board *v, const struct board_card *card,
                          struct mk_bytes words, size_t most);
/** Parts of answers; given. Each is NULL where there is nothing to show. */
json_t *door_task_name_of(const struct door_board *v, const struct mk_id *task);
json_t *door_task_member(const struct door_board *v, const struct mk_opt_peer *peer);
json_t *door_task_tags(const struct door_board *v, struct board_tags tags);
json_t *door_task_date(uint64_t ms);
json_t *door_task_source(const struct door_board *v, const struct board_opt_source *source);
/** "bob" or "bob/LABEL"; and the names of a set of BOARD_SET_...; given. */
json_t *door_task_actor(const struct door_board *v, const struct board_record *r);
json_t *door_task_changed(unsigned fields);
/** An entry of the timeline; lent for the step. NULL: the copy does not have it yet. */
const struct board_record *door_task_record(const struct door_board *v, const struct mk_id *task,
                                            uint64_t index);
/** The label of the calling worker; and whether that is the card's worker. */
struct mk_str door_task_label(const struct door_board *v);
bool door_task_is_mine(const struct door_board *v, const struct board_card *card);
/** The label for a command about this card: that of its claim, if the calling worker holds it. */
struct mk_str door_task_label_for(const struct door_board *v, const struct board_card *card);
/** board_label_matches() for the calling worker, to which the card's claim may have moved. */
bool door_task_label_is_own(const struct door_board *v, const struct board_card *card,
                            const struct board_opt_label *claim);
/** Did its last attempt end without a result? */
bool door_task_was_returned(const struct board_card *card);
/** By the tags of board_cause. */
extern const char *const door_task_causes[];

#endif
