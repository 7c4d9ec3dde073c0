/* merge.h - merges a task on the board with its record, three ways (version.h). Pure.
 *
 * A field that changed only in the source is applied, and one that changed on both sides is left.
 * Tags and blockers are merged one by one. The base advances only where the board then agrees with
 * the source, so what is left is found again by the next update. */
#ifndef IMPORT_MERGE_H
#define IMPORT_MERGE_H

#include "import/version.h"

struct import_merge {
    /* Borrowed. */
    const struct import_state *board;
    struct import_version source;
    struct mk_str text;     /* the source's */
    struct board_tags tags; /* the same */
    bool may_triage, may_edit_text, is_held;

    /* The outcome; lent from the above and the arena. */
    struct import_version base;
    uint16_t set; /* BOARD_SET_... */
    struct board_fields fields;
    struct mk_str new_text;
    struct board_stage stage;
    bool takes_whole_text;      /* new_text is the source's */
    bool notes_text, notes_end; /* these could not be applied, and deserve a note */
    json_t *changes;            /* a list of the fields' names */
    json_t *left;               /* a list of {field, why} */
};

/** Fills in the outcome. Call import_merge_done() afterwards. */
void import_merge(struct import_merge *m, struct mk_arena *a);
void import_merge_done(struct import_merge *m);

#endif
