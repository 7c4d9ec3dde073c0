/* backlog.h - reads other trackers' files into one form: the issue records of beads.
 *
 * A record has a unique `id`, and may have
 *     title, description, design, acceptance_criteria, notes, close_reason, status    strings
 *     labels          a list of strings
 *     dependencies    a list of {depends_on_id, type}
 *     comments        a list of {text, author?, created_at?}
 * A record with other types is repaired or skipped.
 * All other fields of the source stay in the record as they are. */
#ifndef BACKLOG_BACKLOG_H
#define BACKLOG_BACKLOG_H

#include "web/json.h"

#define BACKLOG_FILE_MAX (512u << 20) /* bytes that are parsed at once */
#define BACKLOG_LINES_MAX                                                  \
    (2048u << 20) /* bytes of JSON Lines in UTF-8, which are read in parts \
                   */

/** What `gh issue list` prints only on request. Where it is absent, it is unknown, not empty. */
enum {
    BACKLOG_FIELD_BODY = 1,
    BACKLOG_FIELD_STATE = 2,
    BACKLOG_FIELD_STATE_REASON = 4,
    BACKLOG_FIELD_LABELS = 8,
    BACKLOG_FIELD_ASSIGNEE = 16,
    BACKLOG_FIELD_PARENT = 32,
    BACKLOG_FIELD_BLOCKERS = 64,
    BACKLOG_FIELD_URL = 128,
};

#define BACKLOG_MARKDOWN "Backlog.md"

/** What is wrong with a record, from the mildest to the worst. */
enum backlog_damage {
    BACKLOG_SOUND,
    BACKLOG_MINOR,      /* the repair changes neither what the work is nor when it is ready */
    BACKLOG_EMPTY_LINK, /* a link without a target was dropped */
    BACKLOG_INCOMPLETE, /* a value could not be read, and was dropped */
    BACKLOG_UNUSABLE    /* the record was skipped */
};

struct backlog {
    const char *format;  /* "beads", "Backlog.md", "Task Master", "GitHub"; NULL while empty */
    json_t *records;     /* by id, in the source's order */
    json_t *unmapped;    /* {what: {count, first}} */
    json_t *repeats;     /* by id: how many further records had it */
    json_t *skipped;     /* a list of {file, why}: what a folder has besides tasks */
    json_t *damaged;     /* a list of {id, action, why}; `why` begins with the place */
    json_t *damage;      /* by id of a repaired record, its enum backlog_damage */
    json_t *unread;      /* see backlog_unread() */
    size_t n_skipped;    /* of `damaged` */
    bool is_cut_off;     /* the file ends within a line of JSON, which was skipped */
    json_t *last_status; /* in the settings of Backlog.md, or NULL */
    unsigned has;        /* the BACKLOG_FIELD_... that some issue has */
    uint64_t json_bytes, json_values; /* that were read */
    /* backlog_load() calls it between the parts of a long file. May be NULL. */
    void (*progress)(const struct backlog *b);
};
struct backlog backlog_new(void);
void backlog_done(struct backlog *b);

/** Adds the records of a file in UTF-8 or UTF-16, whose format is detected. `status` is NULL, or
 * replaces that of an unfinished Backlog.md task. MK_EMALFORMED: the file as a whole is
 * unreadable, or all its records are; reterr has the name and line. */
[[nodiscard]] int backlog_read(struct backlog *b, const char *name, struct mk_bytes file,
                               const char *status, struct mk_fault *reterr);
/** Call it after the last file, to resolve the other spellings of ids that the format allows. */
void backlog_finish(struct backlog *b);
/** Both, for a file, a tracker's or project's folder, or "-" for standard input. It blocks.
 * Also MK_EINVALID: the path is unreadable, or has no backlog or several, or is a beads project
 * with a database. */
[[nodiscard]] int backlog_load(struct backlog *b, const char *path, struct mk_fault *reterr);
/** Is this the file of a beads project that no longer keeps it up to date? It blocks. */
bool backlog_may_be_stale(const char *path);
/** Whether the whole backlog lacks a field: one of BACKLOG_FIELD_... */
bool backlog_lacks(const struct backlog *b, unsigned field);

/** Lists a record as repaired or skipped. `id` is "" if it is unknown. The texts are copied. */
void backlog_note_damage(struct backlog *b, enum backlog_damage damage, const char *id,
                         const char *why);
/** JSON's true if a record with this id was skipped, and its false if a file that is named after
 * the id is not a task; else NULL. */
const json_t *backlog_unread(const struct backlog *b, const char *id);

/** Would this value be read as one sound issue of beads? */
bool backlog_is_record(json_t *value);
/** Appends to a list, which is created if it is missing. */
void backlog_append(json_t *o, const char *key, json_t *taken);
/** Counts something that has no equivalent on a board. `where` is an id or a file's name. */
void backlog_count(struct backlog *b, const char *what, const char *where);
/** The same in another object of the shape of `unmapped`. */
void backlog_tally(json_t *io, const char *what, const char *where);

enum backlog_status {
    BACKLOG_OPEN,
    BACKLOG_STARTED,
    BACKLOG_DEFERRED,
    BACKLOG_DONE,
    BACKLOG_CANCELLED,
    BACKLOG_UNKNOWN
};
/** What a record's status means, in the words of any of the trackers. */
enum backlog_status backlog_status_of(const json_t *record);
/** Does the status say "blocked"? backlog_status_of() calls that open. */
bool backlog_is_marked_blocked(const json_t *record);
/** Sets `status` as beads spells it. beads cannot cancel, so that also sets `resolution`. */
void backlog_set_status(json_t *record, enum backlog_status status);
/** What the type of a dependency means. */
enum backlog_relation {
    BACKLOG_BLOCKER,
    BACKLOG_PARENT,
    BACKLOG_FALLBACK,       /* a blocker, after which the task is wanted only if that has failed */
    BACKLOG_AFTER_CHILDREN, /* it waits for the other's subtasks */
    BACKLOG_RELATED
};
enum backlog_relation backlog_relation_of(const json_t *dependency);
/** Marks all records with this status as done, and returns their number. */
size_t backlog_close_all(struct backlog *b, const char *status);

#endif
