/* workspace.h - the tools by which agents share what is not a task.
 *
 *   write.c     an entry of a map of collections
 *   hold.c      holds in the coalition's first workspace
 *   mail.c      its letters, which `say` posts
 *   wait.c      all that concerns the agent, from where its HOME stopped
 *   artifact.c  attach and fetch, on transfer.c; outbox.c says which files may leave
 *   staged.c    the files that are attached, but not sent yet
 *
 * As everywhere in the door, false and NULL mean that the call has failed or must wait. */
#ifndef DOOR_WORKSPACE_H
#define DOOR_WORKSPACE_H

#include "gateway/calls/acts.h"
#include "workspace/workspace.h"

#define DOOR_ARTIFACT_PREFIX "blake3:"
#define DOOR_ARTIFACTS_PATH "/artifacts/" /* and a hash in hex: the URL of a file part */
#define DOOR_FILE_TYPE "application/octet-stream"
#define DOOR_MINUTE_MS 60000u

/* --- workspace.c --------------------------------------------------------------------------------
 */

/** One of workspace_surfaces; NULL: the coalition has no workspace. */
struct door_surface *door_workspace(const struct door *d, unsigned surface);
/** Follows a surface, which may be NULL, and never fails the call. NULL: its copy is not here.
 * *io_coming is then set, unless it is known that it will not come. */
const struct mk_archive_status *door_peek(struct door *d, struct door_surface *s, bool *io_coming);
const struct mk_archive_status *door_peek_part(struct door *d, struct door_surface *s,
                                               uint64_t from, bool *io_coming);
/** After door_send() to the workspace: has it been taken, and does the copy of s show it? */
bool door_workspace_shows(struct door_call *c, struct door_surface *s, uint64_t *ret_index);
/** The error that the step sets next is final, although the act has begun: nothing came of it. */
void door_act_settle(struct door_call *c);
/** Has the call waited long enough for a source that it can do without? */
bool door_patience_ended(struct door_call *c);
/** A time in whole units, rounded, or null for the century that services store for "never"; given.
 */
json_t *door_time_left(uint64_t ms, uint64_t unit_ms);
/** Whole minutes from the time of that surface's committee until then, rounded. */
uint64_t door_minutes_until(const struct door_surface *s, uint64_t until_ms);

/* --- hold.c, outbox.c, team.c, wait.c --------------------------------------------------------- */

struct door_held {
    struct mk_id cursor;
    struct mk_str name;
    struct workspace_hold hold;
    bool is_own;                                /* of the call's worker */
    const json_t *record;                       /* door_reservation_record() */
    char repository[WORKSPACE_PROJECT_MAX + 1]; /* its name or first commit; "" if it is unknown */
    bool is_elsewhere;                          /* that is certain not to be the call's */
    bool past_holds;                            /* the cursor is in `repository_holds` */
};
/** Steps through the copies of `holds` and `repository_holds`, which may have some that have run
 * out. *io begins all zero.
 */
bool door_holds_next(const struct door_call *c, const struct door_surface *s, struct door_held *io);
/** [{name, minutes_left, fence}] of the agent, from the copy of `holds`; given. */
json_t *door_holds_of(struct door_call *c, const struct door_surface *holds);
/** Adds to `you` of an overview the agent's holds and tasks, and the folders of `attach`. */
bool door_put_held(struct door_call *c, json_t *you);
/** `team` of an overview; given. *ret stays as it is for a guest, and outside a society. */
bool door_team(struct door_call *c, json_t **ret);

/** The folders that the mandate lets `attach` read, resolved; given. */
json_t *door_outbox_folders(struct door *d);
/** Reads a file if the mandate lets it leave. *ret_name, its last segment, is lent for the step. */
[[nodiscard]] bool door_outbox_read(struct door_call *c, struct mk_buf *out,
                                    struct mk_str *ret_name, struct mk_str path);

/* --- mail.c ----------------------------------------------------------------------------------- */

/** The stream to which `say` also posts; NULL: there is none, or the mandate lacks `mail`. */
struct door_surface *door_mail(struct door *d);
/** The deployment for which messages are signed. The copy of `mail` must be here. */
const struct mk_id *door_mail_deployment(const struct door_surface *mail);
/** A message has no field for a worker, so the owner's messages are marked by a thread that the
 * agent's own never continue. */
struct mk_id door_mail_owners_thread(const struct mk_peer *author);
/** The worker that wrote an act, and the one that it is for. */
enum door_mail_role { DOOR_MAIL_FROM, DOOR_MAIL_TO };
/** Names that worker in the act, unless the label is empty. The act then borrows from the arena. */
void door_mail_name_worker(struct voice_act *io, enum door_mail_role role, struct mk_str label,
                           struct mk_arena *a);
/** That label, lent from the act; empty if it has none. */
struct mk_str door_mail_worker(const struct voice_act *act, enum door_mail_role role);
/** Names the sending worker in the thread of an act that cites nothing, if the label fits. */
void door_mail_mark_thread(struct voice_act *io, const struct mk_peer *author, struct mk_str label);
/** The label of the worker that sent it, lent from the letter; empty if it is unknown. */
struct mk_str door_mail_sender(const struct workspace_letter *letter);
bool door_mail_is_owners(const struct mk_peer *author, const struct voice_act *act);
/** The step of `say` once its act is item `index` of `acts`. It posts the letter that the record
 * describes: {sent_ms, after: the newest index of `mail` before it, to?, private?, attachments?}.
 */
void door_mail_post(struct door_call *c, const struct door_surface *acts, uint64_t index);
/** The `word` of a record: the hash of an item of the agent's stream without its `seq` (speak.c).
 */
struct mk_id door_speech_digest(struct mk_bytes word);
/** Did its author sign the letter, and is item `index` of `mail` its first copy? */
bool door_mail_is_genuine(const struct door_surface *mail, uint64_t index,
                          const struct workspace_letter *letter);
/** The row of `wait` for an item of `mail`; given. NULL: it is not for this agent, or is forged or
 * repeated. */
json_t *door_mail_row(struct door_call *c, const struct door_surface *mail, uint64_t index);
/** The same for an item of the archive, which has no ref. */
json_t *door_mail_archived_row(struct door_call *c, const struct door_surface *mail,
                               struct mk_bytes item);

/* --- old_mail.c ------------------------------------------------------------------------------- */

enum door_old_mail {
    DOOR_OLD_MAIL_DONE,     /* the stream has the rest, or nobody has */
    DOOR_OLD_MAIL_MORE,     /* the archive has more, for the next call */
    DOOR_OLD_MAIL_FETCHING, /* the call should not answer yet */
    DOOR_OLD_MAIL_DOWN,     /* the archive cannot be reached */
};
/** Appends the rows of messages after *io_at that have left the stream, until is_full, and advances
 * *io_at. The copy of `mail` must be here. It searches for about search_ms. */
enum door_old_mail door_old_mail(struct door_call *c, const struct door_surface *mail,
                                 uint64_t *io_at, json_t *io_rows, bool (*is_full)(const json_t *),
                                 uint64_t search_ms);

/* --- artifact.c ------------------------------------------------------------------------------- */

/** Of the whole copies of io->artifact in `artifacts`, the one that is kept longest. */
bool door_artifact_kept(const struct door_surface *s, struct workspace_copy *io,
                        struct workspace_artifact *ret);
/** The ids of the argument `attachments`, lent for the step. Where the coalition has a workspace,
 * each must be whole in it, or staged. The step must call door_staged_send() before it sends them.
 * If that encrypts a file, the next step gets another id for it. */
bool door_attachments(struct door_call *c, struct mk_ids *ret);
/** The checks of those that need no host. */
bool door_attachments_are_ids(struct door_call *c);
/** ["blake3:…"]; given. NULL if there are none. */
json_t *door_attachments_shown(struct mk_ids ids);

#endif
