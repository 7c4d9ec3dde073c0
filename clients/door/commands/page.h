/* page.h - the owners' page: the work of a society in a browser.
 *
 *   page.c       `agent page`: a client of the HOME's door, which serves loopback
 *   page_data.c  what the page shows, as two tools of that door which MCP lacks
 *   page/        what runs in the browser
 *
 * The server is not in the door, so the page keeps its address when the door is replaced. */
#ifndef DOOR_PAGE_H
#define DOOR_PAGE_H

#include "door/internal.h"

/** Of {state?, tag?, after?, mail?}: counts, a page of tasks, members, holds, and the letters up to
 * the index `mail`. Without a state it gives the first few tasks of each. */
extern const struct door_tool door_page_view;
/** Of {task}: its texts, files and dependencies, and the call that proves its result. */
extern const struct door_tool door_page_task;

/** Returns an exit status. */
int door_page_serve(struct coa_tool *t, const struct door_options *o);

#endif
