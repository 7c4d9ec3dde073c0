/* pages.h - one task in pages, since MCP clients cut long answers.
 *
 * The first page has the start of the text and of the result, and the newest entries of each list.
 * Later pages continue each of them in turn. A program gets everything on the first. */
#ifndef DOOR_TOOLS_TASKS_PAGES_H
#define DOOR_TOOLS_TASKS_PAGES_H

#include "gateway/tools/tasks/tasks.h"

/** An entry of a list; row is NULL for one that is not shown. */
struct door_task_entry {
    json_t *row;     /* given */
    json_t *holder;  /* the object in row that gets the text, */
    const char *key; /* under this key */
    struct mk_bytes text;
};

/** A list of which the entries first <= i < end exist, oldest first. */
struct door_task_list {
    const char *name;
    uint64_t first, end;
    struct door_task_entry (*entry)(const struct door_board *v, const struct board_card *card,
                                    uint64_t i);
    bool has_older; /* entries may exist before `first`, and a later page fetches them */
};
enum { DOOR_TASK_HISTORY, DOOR_TASK_MESSAGES, DOOR_TASK_LISTS };
bool door_task_lists(const struct door_board *v, struct door_task_list ret[DOOR_TASK_LISTS],
                     const struct board_card *card, bool first_page);

/** Is this the `next` of a task's page, rather than of a list? */
bool door_task_is_cursor(struct mk_str after);
/** The page after that cursor, or the first: {history?, messages?, more?, next?, untrusted: {text?,
 * result?}}; given. NULL: the call has failed or waits. */
json_t *door_task_page(const struct door_board *v, const struct board_card *card,
                       const struct door_task_texts *texts, struct mk_str after);

#endif
