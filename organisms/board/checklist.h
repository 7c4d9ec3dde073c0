/* checklist.h - the Markdown checklist items in a task's text, such as "- [ ] write the test".
 * Lines in fenced code blocks are not items. The board's rules depend on this grammar. */
#ifndef ORGANISMS_BOARD_CHECKLIST_H
#define ORGANISMS_BOARD_CHECKLIST_H

#include "board/board.h"

/** The offset of the character between the brackets of an item, counted from 1; 0: there is no such
 * item. */
size_t board_checklist_find(struct mk_bytes text, uint64_t item);
struct board_checklist {
    size_t checked, total;
};
struct board_checklist board_checklist_count(struct mk_bytes text);
/** Do the texts differ at most in which items are checked? */
bool board_checklist_only_differs(struct mk_bytes before, struct mk_bytes after);

#endif
