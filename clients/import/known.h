/* known.h - the tasks of a board that a backlog's records may be. Pure.
 *
 * It keeps a few hundred bytes of each task whose imported id or own id the backlog names, and
 * nothing of the others, except for `movable`. */
#ifndef IMPORT_KNOWN_H
#define IMPORT_KNOWN_H

#include "import/version.h"

#define IMPORT_KEY_TEXT 17u /* bytes of a key (snapshot.h), with its zero */

struct import_known {
    struct import_known *namesake; /* the next newer task with the same imported id */
    struct mk_id id;
    struct mk_peer author;
    enum board_stage_tag stage;
    enum import_rank rank;
    uint64_t posted, created_ms;
    bool uncertified; /* the board takes no note for it, and no link to it */
    /* From its origin; "" where that has none. */
    const char *source;
    char title[IMPORT_KEY_TEXT], digest[IMPORT_KEY_TEXT];
    char text[IMPORT_KEY_TEXT], result[IMPORT_KEY_TEXT], rest[IMPORT_KEY_TEXT];
    struct mk_ids late; /* blockers that the import has yet to add */
    uint8_t name_bytes;
    uint64_t postponed_until_ms;      /* as it was imported */
    uint64_t erased_ms;               /* when something in it was last erased; 0: never */
    const struct import_state *state; /* only for an update, and if it has an origin */
    const char *name;                 /* its imported id */
    struct mk_str assignee;           /* in the source */
    const char *parts;                /* the source ids of its notes, each between two line feeds */
    const char *replaces; /* in hex, the task for which it was postponed (drafts.c), or "" */
    bool has_work;        /* somebody took it or wrote a note on the board */
};

/** All zero is empty. */
struct import_knowledge {
    json_t *wanted;      /* the set of ids in hex that records have as `coalition.task` */
    json_t *by_id;       /* in hex, the index in `tasks` */
    json_t *by_name;     /* by imported id, the index of the oldest */
    struct mk_buf tasks; /* pointers to struct import_known */
    json_t *open;        /* by author in hex, the number of unfinished tasks */
    json_t *unlisted; /* by source, {count, first} of the unfinished tasks that the backlog lacks */
    /* For an update from Backlog.md (drafts.c). */
    struct mk_buf movable; /* of struct import_known: unfinished, or done only on the board */
    json_t *linked; /* the set of ids in hex that were made a blocker or parent on the board */
    bool for_update;
    struct mk_arena arena;
};

void import_knowledge_init(struct import_knowledge *ret, const struct backlog *b, bool for_update);
void import_knowledge_done(struct import_knowledge *k);
/** Takes note of a task whose origin has been read. */
void import_knowledge_add(struct import_knowledge *k, const struct backlog *b,
                          const struct import_task *t);
/** The task with that id in hex; and the oldest with that imported id. NULL: there is none. */
const struct import_known *import_known_by_id(const struct import_knowledge *k, const char *id);
const struct import_known *import_known_by_name(const struct import_knowledge *k, const char *name);

/** Is this the key of its "text", "result" or "rest"? */
bool import_known_has_key(const struct import_known *t, const char *name, const char *key);
/** Has it a note with that source id? t may be NULL. */
bool import_known_has_part(const struct import_known *t, const char *id);
/** The blockers that an origin lists under a key; lent from a. */
struct mk_ids import_origin_ids(const json_t *origin, const char *key, struct mk_arena *a);

#endif
