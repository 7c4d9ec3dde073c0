/* state.h - what the files of the workspace's machine share. Holds and artifacts are in their
 * maps; the tables account for them and for the mail. */
#ifndef ORGANISMS_WORKSPACE_STATE_H
#define ORGANISMS_WORKSPACE_STATE_H

#include "kit/endorse.h"
#include "span/publish.h"
#include "kit/retention.h"
#include "workspace/workspace.h"

#include <internal/assert.h>
#include <internal/filestore.h>
#include <mosaik/cap.h>

/* With the reserve, a replica can still copy the map `chunks`. */
#define WORKSPACE_ARTIFACTS_MIB_MAX 960u

#define WORKSPACE_POSTED_TABLE(F, S) \
    F(S, mk_id, digest)              \
    F(S, mk_peer, author)            \
    F(S, mk_u64, index)              \
    F(S, mk_u64, until_ms)           \
    F(S, mk_u32, cost)
MK_STRUCT_DECLARE(workspace_posted, WORKSPACE_POSTED_TABLE)
#define WORKSPACE_AUTHOR_TABLE(F, S) \
    F(S, mk_peer, author)            \
    F(S, mk_u64, cost)
MK_STRUCT_DECLARE(workspace_author, WORKSPACE_AUTHOR_TABLE)
#define WORKSPACE_TOTALS_TABLE(F, S) \
    F(S, mk_u64, mail_bytes)         \
    F(S, mk_u64, artifact_bytes)     \
    F(S, mk_u64, due_ms) /* nothing ends before */
MK_STRUCT_DECLARE(workspace_totals, WORKSPACE_TOTALS_TABLE)

/** What one key has attached. */
#define WORKSPACE_USAGE_TABLE(F, S) \
    F(S, mk_peer, owner)            \
    F(S, mk_u64, count)             \
    F(S, mk_u64, unfinished)        \
    F(S, mk_u64, bytes)             \
    F(S, mk_u64, chunk_bytes)
MK_STRUCT_DECLARE(workspace_usage, WORKSPACE_USAGE_TABLE)
#define WORKSPACE_DEADLINE_TABLE(F, S) \
    F(S, workspace_copy, copy)         \
    F(S, mk_u64, until_ms)
MK_STRUCT_DECLARE(workspace_deadline, WORKSPACE_DEADLINE_TABLE)
/** A host's adopted copy, and the key that the host has named, which may drop it. */
#define WORKSPACE_ADOPTED_TABLE(F, S) \
    F(S, workspace_copy, copy)        \
    F(S, mk_peer, named)
MK_STRUCT_DECLARE(workspace_adopted, WORKSPACE_ADOPTED_TABLE)
/** An artifact that a key has removed. A zero id stands for all artifacts, or for all keys. */
#define WORKSPACE_REMOVAL_TABLE(F, S) \
    F(S, mk_peer, owner)              \
    F(S, mk_id, artifact)             \
    F(S, mk_bool, merged) /* it replaces the rows of single removals */
MK_STRUCT_DECLARE(workspace_removal, WORKSPACE_REMOVAL_TABLE)
#define WORKSPACE_REMOVALS_MAX 16384u
/** The latest date among an author's messages whose digests were dropped early. */
#define WORKSPACE_FLOOR_TABLE(F, S) \
    F(S, mk_peer, author)           \
    F(S, mk_u64, sent_ms)
MK_STRUCT_DECLARE(workspace_floor, WORKSPACE_FLOOR_TABLE)
/** What a key has erased in its present day. */
#define WORKSPACE_ALLOWANCE_TABLE(F, S) \
    F(S, mk_peer, key)                  \
    F(S, mk_u32, commands)              \
    F(S, mk_u32, of_others)             \
    F(S, mk_u64, until_ms) /* 0: not dated yet */
MK_STRUCT_DECLARE(workspace_allowance, WORKSPACE_ALLOWANCE_TABLE)
#define WORKSPACE_STORAGE_TABLE(F, S)                                        \
    F(S, mk_u64, serial)                                                     \
    F(S, mk_u64, chunk_bytes)                                                \
    F(S, mk_u64, freed_bytes) /* of chunks, since it asked for a snapshot */ \
    F(S, mk_bool, archives_mail)                                             \
    F(S, mk_u64, archived)  /* the last index of `mail` that may go */       \
    F(S, mk_u64, closed)    /* the last that is in a segment */              \
    F(S, mk_u64, counted)   /* the last that counts against the cap */       \
    F(S, mk_u64, open_cost) /* of those after `closed` */                    \
    F(S, mk_u64, notes_erased)
MK_STRUCT_DECLARE(workspace_storage, WORKSPACE_STORAGE_TABLE)

struct workspace_machine {
    struct society_machine base;
    struct workspace_content terms;
    struct workspace_totals totals;
    struct coa_table posted, authors;
    struct society_retention retention; /* revision 1 */
    struct coa_table endorsements;      /* revision 2 */
    struct coa_table readers;           /* revision 3: of mk_peer */

    /* Revision 4. */
    struct workspace_storage storage;
    struct coa_table usage, floors, adopted, removals, allowances;
    struct coa_table unfinished, expiring; /* deadlines of copies, the earliest first */
    struct coa_table spares;               /* the copies of a file that `files` does not name */

    struct coa_table archivers; /* revision 7: what each host has added to `host_archives` */

    struct mk_filestore *store; /* for queries; not part of the state, and may be NULL */
};

static inline struct workspace_machine *workspace_machine_of(const struct mk_machine *m)
{
    return mk_container_of(m, struct workspace_machine, base.machine);
}

static inline bool workspace_has_files(const struct workspace_machine *w)
{
    return w->base.machine.revision >= WORKSPACE_FILES_SINCE;
}

#define WORKSPACE_LIMITS_HOSTS_SINCE 5u
/** Do the rules against a lying host apply? */
bool workspace_limits_hosts(const struct workspace_machine *w, const struct mk_apply *a);

/** Decodes a map's value, which is lent from s and arena. NULL: there is none. */
const void *workspace_get(const struct mk_surfaces *s, unsigned surface, const void *key,
                          struct mk_arena *arena);
/** All entries of one of its maps, decoded into the command's arena, so they outlast mutations. */
struct workspace_entries {
    struct workspace_entry {
        const void *key, *value;
    } *v;
    size_t n;
};
struct workspace_entries workspace_entries_of(struct mk_apply *a, unsigned surface);
/** Schedules an expiry pass for that time, if it is in the future. */
void workspace_wake_at(struct workspace_machine *w, const struct mk_apply *a, uint64_t ms);

struct mk_cap workspace_holds_cap(const struct workspace_machine *w, const struct mk_surfaces *s);
int workspace_take(struct workspace_machine *w, struct mk_apply *a,
                   const struct workspace_take_in *c);
int workspace_release(const struct workspace_machine *w, struct mk_apply *a,
                      const struct workspace_release *c);
int workspace_revoke(const struct workspace_machine *w, struct mk_apply *a,
                     const struct workspace_release_each *c);
int workspace_release_each(const struct workspace_machine *w, struct mk_apply *a,
                           const struct workspace_release_each *c);
/** Ends those that are due, and all of the key `evicted`, which may be NULL. */
void workspace_expire_holds(struct workspace_machine *w, struct mk_apply *a,
                            const struct mk_peer *evicted);

struct mk_cap workspace_mail_cap(const struct workspace_machine *w);
int workspace_post(struct workspace_machine *w, struct mk_apply *a,
                   const struct workspace_letter *letter);
/** Appends an item that no rule of a post applies to. */
void workspace_append_notice(struct workspace_machine *w, struct mk_apply *a,
                             const struct workspace_letter *notice);
void workspace_expire_mail(struct workspace_machine *w, struct mk_apply *a);

/** What a message counts against the cap besides its bytes, which bounds their number. */
#define WORKSPACE_MAIL_OVERHEAD 256u

/** Brings the archive's bookkeeping up to date with `mail`, and closes the segments that are full.
 * It does nothing before revision 4 and Retain. */
void workspace_archive_mail(struct workspace_machine *w, struct mk_apply *a);
/** A quorum has the segment that begins with this index. */
void workspace_segment_stored(struct workspace_machine *w, struct mk_apply *a, uint64_t first);
/** Appends a segment's file. False: the stream no longer has all its items. */
bool workspace_segment_encode(struct mk_buf *out, const struct mk_surfaces *s, uint64_t first,
                              uint64_t last);

/** Computes a segment's file from the stream, and makes it pending. */
void workspace_segment_close(struct workspace_machine *w, struct mk_apply *a, uint64_t first,
                             struct workspace_segment *io);

int workspace_erase(struct workspace_machine *w, struct mk_apply *a, struct workspace_erase x);
int workspace_erase_artifact(struct workspace_machine *w, struct mk_apply *a,
                             const struct mk_id *artifact);
int workspace_announce_notes(struct workspace_machine *w, struct mk_apply *a,
                             struct workspace_notes_erased c, struct mk_bytes command);
void workspace_expire_allowances(struct workspace_machine *w, struct mk_apply *a);
/** What stands for an erased message in a segment. It has the index, so no two files are equal. */
void workspace_segment_put_erased(struct mk_buf *out, uint64_t index);
/** Appends a segment's file without these messages, and to `removed` (may be NULL) a
 * workspace_erase for each that it had. False: it is no segment. */
[[nodiscard]] bool workspace_segment_rewrite(struct mk_buf *out, struct mk_buf *removed,
                                             struct mk_bytes file, uint64_t first,
                                             struct workspace_targets targets);
int workspace_rewritten(struct workspace_machine *w, struct mk_apply *a,
                        const struct workspace_rewritten *c, struct mk_bytes command);
/** A quorum has the rewritten file. */
void workspace_segment_replace(struct mk_apply *a, struct workspace_rewrite job,
                               const struct mk_id *file, uint32_t bytes);

int workspace_offer_archive(struct workspace_machine *w, struct mk_apply *a,
                            const struct workspace_archive_key *key, struct mk_bytes command);
int workspace_store_archive(struct workspace_machine *w, struct mk_apply *a,
                            const struct workspace_archive_stored *c, struct mk_bytes command);

/** Where a copy's bytes are, or are expected. */
enum workspace_medium { WORKSPACE_IN_CHUNKS, WORKSPACE_IN_UPLOAD, WORKSPACE_IN_FILE };
enum workspace_medium workspace_medium_of(struct mk_apply *a, const struct workspace_copy *copy,
                                          const struct workspace_artifact *artifact);
/** Adds, changes or removes (now is NULL) a copy, with all that follows from it. */
void workspace_set_copy(struct workspace_machine *w, struct mk_apply *a,
                        const struct workspace_copy *copy, const struct workspace_artifact *now,
                        enum workspace_medium medium);
/** Sets until_ms as if the copy were attached now. */
void workspace_renew(struct workspace_machine *w, struct mk_apply *a,
                     struct workspace_artifact *io);
/** Enters the copies that exist when revision 4 begins. */
void workspace_revise_copies(struct workspace_machine *w, struct mk_apply *a);
void workspace_expire_copies(struct workspace_machine *w, struct mk_apply *a);

/** Records that a copy must not be adopted. artifact is NULL for all of that owner's. */
void workspace_note_removal(struct workspace_machine *w, const struct mk_peer *owner,
                            const struct mk_id *artifact);

void workspace_add_pending(struct workspace_machine *w, struct mk_apply *a,
                           const struct workspace_copy *copy, uint32_t bytes,
                           struct workspace_source source);
/** The number of a file's holders that are on the roster. */
size_t workspace_count_holders(const struct workspace_pending *p, const struct mk_roster *roster);
int workspace_have(struct workspace_machine *w, struct mk_apply *a, const struct workspace_have *c);
extern const struct mk_file_hooks workspace_file_hooks;

struct mk_cap workspace_artifacts_cap(const struct workspace_machine *w,
                                      const struct mk_surfaces *s);
struct mk_cap workspace_bytes_cap(const struct workspace_machine *w);
int workspace_begin(struct workspace_machine *w, struct mk_apply *a,
                    const struct workspace_begin *c);
int workspace_declare(struct workspace_machine *w, struct mk_apply *a,
                      const struct workspace_begin *c);
int workspace_adopt(struct workspace_machine *w, struct mk_apply *a,
                    const struct workspace_adopt *c, struct mk_bytes command);
int workspace_put(struct mk_apply *a, const struct workspace_put *c);
int workspace_finish(struct workspace_machine *w, struct mk_apply *a, const struct mk_id *artifact);
int workspace_drop(struct workspace_machine *w, struct mk_apply *a, const struct mk_id *artifact);
int workspace_retain(struct workspace_machine *w, struct mk_apply *a);
int workspace_forget(struct workspace_machine *w, struct mk_apply *a,
                     const struct workspace_forget *c);
void workspace_evict_artifacts(struct workspace_machine *w, struct mk_apply *a,
                               const struct mk_peer *key);
void workspace_expire_artifacts(struct workspace_machine *w, struct mk_apply *a,
                                const struct mk_peer *evicted);
/** Lent until the next mutation. */
bool workspace_chunk(const struct mk_surfaces *s, struct mk_bytes *ret,
                     const struct workspace_place *place, struct mk_arena *arena);
int workspace_query(struct mk_machine *m, const struct mk_surfaces *s, struct mk_bytes query,
                    struct mk_buf *answer, struct mk_fault *reterr);

/** Is the sender an admin or an admin's own agent, or outside a society the operator? */
bool workspace_sent_by_admin(const struct workspace_machine *w, const struct mk_apply *a);
/** Does the member list let the sender evict that key? If not, reterr says why, unless there is no
 * list. */
bool workspace_admin_may_evict(const struct workspace_machine *w, const struct mk_apply *a,
                               const struct mk_peer *key, struct mk_fault *reterr);
int workspace_import_members(struct workspace_machine *w, struct mk_apply *a,
                             struct membership_records records);
/** Brings `readers` up to date with the member list, and ends the reservations of new ones. */
void workspace_note_readers(struct workspace_machine *w, struct mk_apply *a);
/** Notes in the member list that revision 3 has begun. */
void workspace_revise_members(const struct workspace_machine *w, struct mk_apply *a);
int workspace_change_members(struct workspace_machine *w, struct mk_apply *a,
                             const struct workspace_change *c);

int workspace_machine_open(struct mk_machine **ret, const struct coa_start *s,
                           struct mk_fault *reterr);
int workspace_driver_open(struct mk_driver **ret, const struct coa_start *s,
                          struct mk_fault *reterr);

#endif
