/* update.h - what `import --update` does to one task that is on the board already. Pure. */
#ifndef IMPORT_UPDATE_H
#define IMPORT_UPDATE_H

#include "import/merge.h"
#include "import/plan.h"

/** A record as a first import would post it. All is borrowed. */
struct import_mapped {
    const struct import_node *node;
    const struct board_import_task *task;
    struct mk_str text; /* whole */
    json_t *origin;     /* that `task` has in its extra */
};

/** What else the task needs, as notes. */
struct import_outcome {
    bool revised;               /* there is an item */
    bool text, result, rest;    /* the item has the start of these */
    bool notes_text, notes_end; /* as in struct import_merge */
};

/** Merges, and adds to the plan's report. If the outcome is `revised`, *ret is an item that is lent
 * from x and a. */
struct import_outcome import_update(struct import_plan *p, struct board_import_item *ret,
                                    const struct import_mapped *x, struct mk_arena *a);

#endif
