/* archive.h - a host's folder `archive`: history that has left the society's committees, or may.
 *
 *   tasks/ID.json                     a task that left the board before its revision 5
 *   artifacts/HASH, HASH.json         an artifact of an earlier release; its name and owner
 *   notes/END-HASH.jsonl              replaced or deleted versions of notes, one a line
 *   mail/LAST.jsonl, traces/LAST.jsonl  a stream's items up to that index, one a line
 *   stated-notes/, stated-traces/     copies of other hosts' files (keep_shared.h)
 *   earlier-mail/N.jsonl              the mail of the societies that this one was forked from
 *
 * The functions copy from the node's own members. They block, and return once the file is durable.
 * docs/reference/timers.md is the manual. */
#ifndef SOCIETY_ARCHIVE_H
#define SOCIETY_ARCHIVE_H

#include "board/archive.h"
#include "board/listing.h"
#include "web/json.h"
#include "workspace/workspace.h"

#include <internal/authored.h>
#include <internal/hosted.h>

#define SOCIETY_ARCHIVE "archive"
#define SOCIETY_EARLIER_MAIL "earlier-mail"
#define SOCIETY_ARCHIVE_FILE_MAX (64u << 20)

/** A host's state; lent until the loop is entered again. */
struct society_local {
    struct mk_env *loop;
    const char *folder;
    struct mk_hosted board, workspace, names;
};

/** A map's value, and the answer to a query; lent from h and a. NULL: there is none. */
const void *society_local_get(const struct mk_hosted *h, unsigned surface, const void *key,
                              struct mk_arena *a);
const void *society_local_query(const struct mk_hosted *h, struct mk_bytes query,
                                const struct mk_type *answer, struct mk_arena *a);

/** These write the file `name` of the archive, unless it has that content. They take the content.
 */
[[nodiscard]] int society_archive_write(const struct society_local *l, const char *name,
                                        struct mk_buf *content, struct mk_fault *reterr);
[[nodiscard]] int society_archive_write_json(const struct society_local *l, const char *name,
                                             json_t *taken, struct mk_fault *reterr);
/** A member's name, or else its key; and a text, or else its bytes in hex. Both are given. */
json_t *society_archive_name(const struct society_local *l, const struct mk_peer *peer);
json_t *society_archive_text(struct mk_bytes b);

/** A record in the form of a file of `tasks`; given. Of l it uses only `names`. */
json_t *society_archive_record_json(const struct society_local *l, const struct board_archived *r);

/** Writes n > 0 ended versions to one file. Of l it uses only `names`. */
int society_archive_notes(const struct society_local *l, const struct mk_authored_version *const *v,
                          size_t n, struct mk_fault *reterr);

/** How far a stream is archived. It starts as all zero. */
struct society_stream_cursor {
    bool loaded;
    uint64_t written, measured; /* indexes */
    uint64_t bytes;             /* between the two */
    uint64_t version;           /* of `mail_archive`, when it last had nothing more to write */
};
/** Each writes a file whenever a quarter of what the stream retains is in none. */
int society_archive_mail(const struct society_local *l, struct society_stream_cursor *io,
                         struct mk_fault *reterr);
int society_archive_traces(const struct society_local *l, struct society_stream_cursor *io,
                           struct mk_fault *reterr);
struct mk_file_id;
struct mk_filestore;
/** Reads a whole file of a running member into an empty buffer, and verifies it. False: the file
 * has not arrived or is damaged, which the store reports; the buffer then stays empty. */
[[nodiscard]] bool society_archive_read_segment(struct mk_filestore *store, struct mk_buf *out,
                                                const struct mk_file_id *id);
/** Once the workspace retains mail, this writes the certified segments instead, a few at a time.
 */
int society_archive_mail_segments(const struct society_local *l, struct mk_filestore *store,
                                  struct society_stream_cursor *io, struct mk_fault *reterr);

/** A message as a line of the archive. An item that is no message appends nothing. */
void society_archive_put_message(const struct society_local *l, struct mk_buf *out,
                                 struct mk_bytes item, uint64_t index);
/** Finds the segment of mail that is the first to end after that index. Returns its first index; 0:
 * there is none. */
uint64_t society_archive_find_mail(const struct society_local *l, struct workspace_segment *ret,
                                   uint64_t after, struct mk_arena *a);
/** The last index of a file of `mail` or `traces`, by its name; 0: it has another name. */
uint64_t society_archive_last_index(const char *path);

/** The paths of the files in one of the archive's folders, sorted; the list ends with NULL and is
 * lent from a. NULL: the folder cannot be read, see errno. A missing one is empty. */
const char **society_archive_list(const char *folder, const char *part, const char *suffix,
                                  struct mk_arena *a);

/** The command `society archive` (archive_show.c). */
int society_archive_show(struct coa_tool *t);

#endif
