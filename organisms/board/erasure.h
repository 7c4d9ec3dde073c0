/* erasure.h - the texts of a task that the command Erase can name, and the map `erasures`
 * (spec/society.md "Erasure", docs/explanation/erasure.md). */
#ifndef ORGANISMS_BOARD_ERASURE_H
#define ORGANISMS_BOARD_ERASURE_H

#include "board/archive.h"

#define BOARD_ERASED "[erased]"
#define BOARD_ERASED_OF_OTHERS 50u /* texts that one key may erase in a day */
/* Records of erasures beyond the notes' half of a timeline. Any member can cause them, so they must
 * not take the room of results. */
#define BOARD_ERASURES_PAST_NOTES 16u
#define BOARD_ERASE_COMMANDS 1000u /* of one key in a day, since each makes all hosts compact */

/** A value of `erasures`, by task. Its first three numbers count all changes of this map. */
#define BOARD_ERASURE_TABLE(F, S)                                                        \
    F(S, mk_u64, number)   /* of the task's last Erase */                                \
    F(S, mk_u64, changed)  /* the same, or of the last replacement of a segment since */ \
    F(S, mk_u64, text)     /* of the last that erased a version of its text */           \
    F(S, mk_u64, seq)      /* the newest trace at that time */                           \
    F(S, mk_u8, events)    /* a bit for each board_event whose bodies were affected */   \
    F(S, mk_u32, segments) /* that still have a record of the task */                    \
    F(S, mk_peer, by)                                                                    \
    F(S, mk_u64, at_ms)
MK_STRUCT_DECLARE(board_erasure, BOARD_ERASURE_TABLE)

/** The answer to Erase. */
#define BOARD_ERASED_TABLE(F, S)                \
    F(S, mk_u64, number) /* as in `erasures` */ \
    F(S, mk_u32, erased) /* texts */            \
    F(S, mk_u32, denied) /* texts that the sender may not erase */
MK_STRUCT_DECLARE(board_erased, BOARD_ERASED_TABLE)

/** Released readers know no other kinds of entry, so an erasure is a Note. No other has version 0.
 */
static inline bool board_record_is_erasure(const struct board_record *r)
{
    return r->kind.tag == board_kind_Note && r->version == 0;
}
bool board_timeline_has_erasure(struct board_timeline timeline);
/** Are these bytes of a segment a record that was overwritten? */
bool board_record_is_blank(struct mk_bytes record);

/** One text of a task. */
struct board_slot {
    enum board_slot_kind_tag kind;
    uint64_t index;
    struct mk_bytes text;
    struct mk_peer by;        /* who wrote it */
    bool of_task;             /* a version of its text, a tag or a source: also the author's */
    bool divisible;           /* a part of it can be erased */
    unsigned events;          /* a bit for each board_event whose trace may repeat it */
    struct mk_bytes repeated; /* what such a trace has */
};
struct board_slots {
    const struct board_slot *v;
    size_t n;
};
/** A task's texts, ordered by kind and index, without those that are empty or erased. The task need
 * not have ended. Lent from it and the arena. */
struct board_slots board_slots_of(const struct board_archived *task, struct mk_arena *arena);
/** The slot of a trace's body. False: it has none, or only repeats one of these. */
bool board_slot_of_trace(struct board_slot *ret, const struct board_trace *trace,
                         struct board_slots of_task);
bool board_trace_repeats(const struct board_trace *trace, const struct board_slot *slot);
/** Such as "the text" or "entry 3 (a note)". task is NULL for a trace. Lent from the arena. */
const char *board_slot_name(const struct board_slot *slot, const struct board_archived *task,
                            struct mk_arena *arena);

/** What is left of a text after these cuts, or with none BOARD_ERASED; lent from the arena. False:
 * they overlap, are out of order or pass its end. */
bool board_slot_cut(struct mk_bytes *ret, const struct board_slot *slot, struct board_cuts cuts,
                    struct mk_arena *arena);
/** Puts that into a task, and into the reasons and hashes of its card. The task then borrows from
 * `left` and the arena. Its timeline must be an array that the caller may change. */
void board_slot_replace(struct board_archived *io, const struct board_slot *slot,
                        struct mk_bytes left, struct mk_arena *arena);

#endif /* ORGANISMS_BOARD_ERASURE_H */
