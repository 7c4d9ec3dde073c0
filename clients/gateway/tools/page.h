/* page.h - what the tools of the owner's page share. Every list that is cut comes with its total.
 *
 *   page_data.c    `page_view`: the backlog, questions, results to review, members and reservations
 *   page_filter.c  its filters
 *   page_task.c    `page_task`: one task with its history and proof
 *   page_notes.c   `page_notes`: the shared notes
 *   page_mail.c    messages, and `page_read`, which marks them as read
 *
 * All results are given. */
#ifndef DOOR_TOOLS_PAGE_H
#define DOOR_TOOLS_PAGE_H

#include "gateway/tools/tasks/tasks.h"
#include "membership/membership.h"

#define DOOR_PAGE_LIST_MAX 100u

/** {items, total}; items is taken. */
json_t *door_page_list(json_t *items, size_t total);
/** "bob", or "bob/LABEL". */
json_t *door_page_worker(struct door *d, const struct mk_peer *peer, struct mk_str label);
/** {task, state, title} */
json_t *door_page_mention(const struct door_board *v, const struct board_card *card);
/** It mentions the blockers whose bits are set in `after`. NULL: the call must wait. */
json_t *door_page_row(const struct door_board *v, const struct board_card *card, unsigned after);
/** Adds the arguments `assignee`, `unassigned`, `priority` and `repository`; lent for the step. */
void door_page_read_filter(struct door_call *c, struct board_filter *io);
/** As door_board_list() for ready tasks, but epics with open subtasks, which no agent gets, come
 * last. Of the counts it sets only `total`. */
bool door_page_list_ready(struct door_board *v, struct board_page *ret,
                          const struct board_filter *f);
/** Sets `tags` and `repositories` to the most frequent ones of unfinished tasks. */
void door_page_put_choices(const struct door_board *v, json_t *io);
/** A surface of the workspace. NULL: there is none, or its copy is not here. */
struct door_surface *door_page_peek(struct door_call *c, unsigned surface, bool *io_coming);
/** A file that is no longer kept has only its id. artifacts may be NULL. */
json_t *door_page_files_of(const struct door_surface *artifacts, const struct mk_id *ids, size_t n);
struct membership_hosts door_page_hosts(const struct door *d);
/** This agent's role in its society. */
membership_role_d door_page_role(struct door *d);
/** Sets `mail` and `unread`. */
void door_page_put_mail(struct door_call *c, json_t *io, const struct door_surface *mail,
                        const struct door_surface *artifacts);
/** The name of a host, or else of a member; given. */
json_t *door_page_host_name(struct door *d, const struct mk_peer *peer);

#endif
