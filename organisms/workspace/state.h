/* state.h - what the files of the workspace's machine share. Holds and artifacts are in their maps
 * alone; the tables account for the mail. */
#ifndef ORGANISMS_WORKSPACE_STATE_H
#define ORGANISMS_WORKSPACE_STATE_H

#include "kit/endorse.h"
#include "span/publish.h"
#include "kit/retention.h"
#include "workspace/workspace.h"

#include <mosaik/cap.h>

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

struct workspace_machine {
    struct society_machine base;
    struct workspace_content terms;
    struct workspace_totals totals;
    struct coa_table posted, authors;
    struct society_retention retention; /* revision 1 */
    struct coa_table endorsements;      /* revision 2 */
    struct coa_table readers;           /* revision 3: of mk_peer */
};

static inline struct workspace_machine *workspace_machine_of(const struct mk_machine *m)
{
    return mk_container_of(m, struct workspace_machine, base.machine);
}

/** All entries of one of its maps, decoded into the command's arena, so they outlast mutations. */
struct workspace_entries {
    struct workspace_entry {
        const void *key, *value;
    } * v;
    size_t n;
};
struct workspace_entries workspace_entries_of(struct mk_apply *a, unsigned surface);
/** Schedules an expiry pass for that time, if it is in the future. */
void workspace_wake_at(struct workspace_machine *w, const struct mk_apply *a, uint64_t ms);

struct mk_cap workspace_holds_cap(const struct mk_surfaces *s);
int workspace_take(struct workspace_machine *w, struct mk_apply *a, const struct workspace_take *c);
int workspace_release(struct mk_apply *a, const struct workspace_release *c);
/** Ends those that are due, and all of the key `evicted`, which may be NULL. */
void workspace_expire_holds(struct workspace_machine *w, struct mk_apply *a,
                            const struct mk_peer *evicted);

struct mk_cap workspace_mail_cap(const struct workspace_machine *w);
int workspace_post(struct workspace_machine *w, struct mk_apply *a,
                   const struct workspace_letter *letter);
void workspace_expire_mail(struct workspace_machine *w, struct mk_apply *a);

struct mk_cap workspace_artifacts_cap(const struct workspace_machine *w,
                                      const struct mk_surfaces *s);
struct mk_cap workspace_bytes_cap(const struct workspace_machine *w);
int workspace_begin(struct workspace_machine *w, struct mk_apply *a,
                    const struct workspace_begin *c);
int workspace_put(struct mk_apply *a, const struct workspace_put *c);
int workspace_finish(struct workspace_machine *w, struct mk_apply *a, const struct mk_id *artifact);
int workspace_drop(struct workspace_machine *w, struct mk_apply *a, const struct mk_id *artifact);
int workspace_retain(struct workspace_machine *w, struct mk_apply *a);
int workspace_forget(struct workspace_machine *w, struct mk_apply *a,
                     const struct workspace_forget *c);
void workspace_expire_artifacts(struct workspace_machine *w, struct mk_apply *a,
                                const struct mk_peer *evicted);
int workspace_query(struct mk_machine *m, const struct mk_surfaces *s, struct mk_bytes query,
                    struct mk_buf *answer, struct mk_fault *reterr);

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

#endif
