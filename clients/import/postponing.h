/* postponing.h - between a tracker's ways to withhold a task and the board's tag, in both
 * directions. Pure.
 *
 * A time is as board_postponed_until() gives it: 0, the start of a day, or UINT64_MAX. */
#ifndef IMPORT_POSTPONING_H
#define IMPORT_POSTPONING_H

#include "backlog/backlog.h"

/** What a record's postponement depends on besides its fields. */
struct import_situation {
    bool is_beads;
    bool has_open_children;
    bool awaits_failure;       /* it is wanted only if an unfinished task fails */
    bool has_outside_assignee; /* who is no member, so the board cannot keep it for them */
    bool is_incomplete;        /* a part of the record is unreadable */
    bool awaits_skipped;       /* as in struct import_node */
};

/** Until when the record's task is to be postponed. *ret_why names the cause, for the report. */
uint64_t import_postponed_until(const json_t *record, const char **ret_why,
                                struct import_situation s);
/** Makes the record say that, in the fields of beads. */
void import_set_postponed(json_t *record, uint64_t until_ms);

/** The time that a tag states, and the latest of a list of tags. */
uint64_t import_tag_until(struct mk_str tag);
uint64_t import_tags_until(const json_t *tags);
/** The tag for a time that is not 0; lent from a. */
struct mk_str import_postponing_tag(uint64_t until_ms, struct mk_arena *a);

#endif
