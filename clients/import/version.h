/* version.h - the fields that `import --update` compares, as of one moment and one side. Pure.
 *
 * The *base* is the version of the source that the board last agreed with. An update stores it in
 * the origin (snapshot.h). Until then it is the task as it was posted, which the timeline tells. */
#ifndef IMPORT_VERSION_H
#define IMPORT_VERSION_H

#include "import/snapshot.h"

MK_SEQ_DECLARE(import_hashes, mk_u64) /* up to BOARD_TAGS_MAX */

/** Texts and tags are hashes, so that erasing them leaves nothing here. */
#define IMPORT_VERSION_TABLE(F, S)                                \
    F(S, mk_u64, title)      /* the text's first line */          \
    F(S, mk_u64, body)       /* and the rest */                   \
    F(S, board_stage, stage) /* Open, Done or Cancelled */        \
    F(S, mk_u64, postponed_until_ms)                              \
    F(S, mk_u8, priority)                                         \
    F(S, mk_opt_id, parent)                                       \
    F(S, mk_opt_peer, assignee)                                   \
    F(S, board_after, after)                                      \
    F(S, import_hashes, tags) /* except `deferred` and `repo:` */ \
    F(S, mk_u64, updated_ms)  /* in the source; 0: unknown */
MK_STRUCT_DECLARE(import_version, IMPORT_VERSION_TABLE)

/** What an update needs to know of a task on the board. */
struct import_state {
    struct import_version base, now;
    struct board_fields fields;
    struct mk_str text; /* with its continuations; empty where no merge can need it */
    uint32_t records;
    uint64_t claimed_until_ms; /* UINT64_MAX: a result awaits review */
    bool archived;
    const char *lengths; /* of its origin, as JSON */
    const char *shown;   /* import_shown_key() of what it shows of its source */
    struct mk_str extra; /* empty unless it was asked for */
};

uint64_t import_hash(struct mk_str text);
/** The lists are lent from f and a. */
struct import_version import_version_of(struct mk_str text, enum board_stage_tag stage,
                                        const struct board_fields *f, struct mk_arena *a);
/** As an origin has it; given. */
json_t *import_version_json(const struct import_version *v);
/** A key of what members see of a task's source; lent from a. */
const char *import_shown_key(const struct board_source *source, struct mk_bytes extra,
                             struct mk_arena *a);
/** Of a task that has an origin; lent from a. `pending` are late blockers that it does not have. */
const struct import_state *import_state_of(const struct import_task *t, struct mk_ids pending,
                                           bool with_extra, struct mk_arena *a);

#endif
