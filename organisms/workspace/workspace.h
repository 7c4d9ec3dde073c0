/* workspace.h - what agents of different owners share while they work: holds on names, mail and
 * artifacts. Each entry belongs to the key that made it. README.md in this folder is the manual. */
#ifndef ORGANISMS_WORKSPACE_H
#define ORGANISMS_WORKSPACE_H

#include "membership/rules.h"
#include "voice/voice.h"

#include <coalition/service.h>

#define WORKSPACE_NAME_MAX 200u /* bytes of a held name, or of an artifact's file name */
#define WORKSPACE_NAMES_MAX 16u /* of one command */
#define WORKSPACE_HOLDS_MAX 1024u
#define WORKSPACE_HOLDS_OF_KEY 128u
#define WORKSPACE_HOLD_MS (9 * COA_HOUR_MS) /* the furthest that a hold may end */

#define WORKSPACE_ATTACHMENTS_MAX 8u
#define WORKSPACE_LETTER_MAX (32u << 10)
#define WORKSPACE_LETTER_TAG "workspace.letter"

#define WORKSPACE_ARTIFACT_MAX (64u << 20)
#define WORKSPACE_ARTIFACTS_MAX 4096u
#define WORKSPACE_RETAINED_MAX 262144u /* in its place, from revision 4 and Retain on */
#define WORKSPACE_UNFINISHED_OF_KEY 256u
#define WORKSPACE_CHUNK (60u << 10) /* it fits the answer to a query */
#define WORKSPACE_UPLOAD_MS COA_HOUR_MS

#define WORKSPACE_CONTENT_TABLE(F, S)             \
    F(S, coa_ms, keep) /* mail, artifacts */      \
    F(S, mk_u32, mail_kib)                        \
    F(S, mk_u32, artifacts_mib) /* of all keys */ \
    F(S, mk_u32, quota_mib)     /* of one key */
MK_STRUCT_DECLARE(workspace_content, WORKSPACE_CONTENT_TABLE)

/* --- surfaces --------------------------------------------------------------------------------- */

MK_TEXT_DECLARE(workspace_name)
MK_SEQ_DECLARE(workspace_names, workspace_name)
MK_SEQ_DECLARE(workspace_attachments, mk_id)
MK_BLOB_DECLARE(workspace_data)

#define WORKSPACE_HOLD_TABLE(F, S) \
    F(S, mk_peer, holder)          \
    F(S, mk_u64, until_ms)         \
    F(S, mk_u64, fence) /* greater than that of every earlier hold; a renewal keeps it */
MK_STRUCT_DECLARE(workspace_hold, WORKSPACE_HOLD_TABLE)
#define WORKSPACE_LAPSE_TABLE(F, S) \
    F(S, workspace_name, name)      \
    F(S, workspace_hold, hold)
MK_STRUCT_DECLARE(workspace_lapse, WORKSPACE_LAPSE_TABLE)

#define WORKSPACE_REPOSITORIES_SINCE 4u
#define WORKSPACE_PROJECT_MAX 64u /* bytes of a repository's name */
#define WORKSPACE_ROOTS_MAX 4u
MK_TEXT_DECLARE(workspace_project)
MK_SEQ_DECLARE(workspace_roots, mk_u32)
/** A git repository. It is unknown if both are empty. */
#define WORKSPACE_REPOSITORY_TABLE(F, S)                    \
    F(S, workspace_project, name) /* that its team chose */ \
    F(S, workspace_roots, roots)  /* how the hashes of its first commits begin */
MK_STRUCT_DECLARE(workspace_repository, WORKSPACE_REPOSITORY_TABLE)
#define WORKSPACE_HOLD_KEY_TABLE(F, S) \
    F(S, workspace_name, name)         \
    F(S, mk_u64, fence)
MK_STRUCT_DECLARE(workspace_hold_key, WORKSPACE_HOLD_KEY_TABLE)
MK_SEQ_DECLARE(workspace_hold_keys, workspace_hold_key)
#define WORKSPACE_REPOSITORY_HOLD_TABLE(F, S) \
    F(S, workspace_hold, hold)                \
    F(S, workspace_repository, repository)
MK_STRUCT_DECLARE(workspace_repository_hold, WORKSPACE_REPOSITORY_HOLD_TABLE)

bool workspace_repository_is_known(const struct workspace_repository *r);
/** Are they certain to be two? Names decide if both have one. Otherwise both need roots, and none
 * in common. */
bool workspace_repositories_differ(const struct workspace_repository *x,
                                   const struct workspace_repository *y);

/** Signed by its author with WORKSPACE_LETTER_TAG, for one deployment (mk_sign_value()). */
#define WORKSPACE_LETTER_TABLE(F, S)                             \
    F(S, mk_peer, author)                                        \
    F(S, mk_opt_peer, to)                                        \
    F(S, mk_u64, sent_ms)                                        \
    F(S, voice_act, act) /* as the author's own stream has it */ \
    F(S, workspace_attachments, attachments)                     \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(workspace_letter, WORKSPACE_LETTER_TABLE)

/** Each owner has a copy of its own, so nobody can occupy another's, and only an admin can remove
 * it. */
#define WORKSPACE_COPY_TABLE(F, S)                  \
    F(S, mk_id, artifact) /* BLAKE3 of the bytes */ \
    F(S, mk_peer, owner)
MK_STRUCT_DECLARE(workspace_copy, WORKSPACE_COPY_TABLE)
#define WORKSPACE_ARTIFACT_TABLE(F, S) \
    F(S, mk_u32, bytes)                \
    F(S, workspace_name, name)         \
    F(S, mk_u64, until_ms)             \
    F(S, mk_bool, whole) /* a quorum of the members has bytes with that hash */
MK_STRUCT_DECLARE(workspace_artifact, WORKSPACE_ARTIFACT_TABLE)
#define WORKSPACE_PLACE_TABLE(F, S) \
    F(S, workspace_copy, copy)      \
    F(S, mk_u32, index)
MK_STRUCT_DECLARE(workspace_place, WORKSPACE_PLACE_TABLE)

/* From this revision on, the bytes of artifacts and of old mail are in the members' file stores. */
#define WORKSPACE_FILES_SINCE 4u

/** An artifact that a quorum has as a file, with the copy that was attached last. */
#define WORKSPACE_FILE_TABLE(F, S) \
    F(S, mk_u32, bytes)            \
    F(S, mk_peer, owner)           \
    F(S, workspace_name, name)
MK_STRUCT_DECLARE(workspace_file, WORKSPACE_FILE_TABLE)

#define WORKSPACE_SPAN_TABLE(F, S) F(S, mk_u64, first) /* a key of `mail_archive` */
MK_STRUCT_DECLARE(workspace_span, WORKSPACE_SPAN_TABLE)
#define WORKSPACE_REWRITE_TABLE(F, S) \
    F(S, mk_u64, first)               \
    F(S, mk_u32, count) /* of the segment's `erasing`, from the start */
MK_STRUCT_DECLARE(workspace_rewrite, WORKSPACE_REWRITE_TABLE)
/** Where a member gets the bytes of a pending file, unless another member has it already. */
#define WORKSPACE_SOURCE_TABLE(F, S)    \
    F(S, Upload, 0, mk_unit, upload)    \
    F(S, Chunks, 1, mk_unit, chunks)    \
    F(S, Mail, 2, workspace_span, mail) \
    F(S, Rewrite, 3, workspace_rewrite, rewrite)
MK_ENUM_DECLARE(workspace_source, WORKSPACE_SOURCE_TABLE)
MK_SEQ_DECLARE(workspace_holders, mk_peer)
/** A file that no quorum has yet. The key's owner is zero for mail. */
#define WORKSPACE_PENDING_TABLE(F, S)                             \
    F(S, mk_u32, bytes)                                           \
    F(S, mk_u64, serial) /* differs from every earlier entry's */ \
    F(S, workspace_source, source)                                \
    F(S, workspace_holders, holders)
MK_STRUCT_DECLARE(workspace_pending, WORKSPACE_PENDING_TABLE)

/** A message that is to leave a stored segment, if it has that author. */
#define WORKSPACE_TARGET_TABLE(F, S) \
    F(S, mk_u64, index)              \
    F(S, mk_peer, author)            \
    F(S, mk_opt_peer, stated_by) /* the sender, if the machine could not verify the author */
MK_STRUCT_DECLARE(workspace_target, WORKSPACE_TARGET_TABLE)
#define WORKSPACE_ERASING_MAX 256u
MK_SEQ_DECLARE(workspace_targets, workspace_target)

/** A run of items of `mail`, by the index of its first. The file is pc(workspace_mail_items). */
#define WORKSPACE_SEGMENT_TABLE(F, S)                          \
    F(S, mk_u64, last)                                         \
    F(S, mk_id, file)                                          \
    F(S, mk_u32, bytes)                                        \
    F(S, mk_u64, closed_ms) /* every item was posted before */ \
    F(S, mk_bool, stored)   /* a quorum has the file */        \
    F(S, workspace_targets, erasing)                           \
    F(S, mk_bool, replacing) /* a file without some of these is pending */
MK_STRUCT_DECLARE(workspace_segment, WORKSPACE_SEGMENT_TABLE)
MK_SEQ_DECLARE(workspace_mail_items, mk_blob)

#define WORKSPACE_ERASED_DAILY 1000u    /* by one key */
#define WORKSPACE_ERASED_OF_OTHERS 50u  /* of these */
#define WORKSPACE_ERASED_BY_ADMINS 200u /* of others, by all keys */
/** While the stream has the message, the machine reads all but `index` from there. */
#define WORKSPACE_ERASE_TABLE(F, S)                                    \
    F(S, mk_u64, index)                                                \
    F(S, mk_peer, author)                                              \
    F(S, mk_u64, seq) /* of the same act in the author's own stream */ \
    F(S, mk_id, act)  /* its hash */
MK_STRUCT_DECLARE(workspace_erase, WORKSPACE_ERASE_TABLE)
MK_SEQ_DECLARE(workspace_erases, workspace_erase)
#define WORKSPACE_ERASED_TABLE(F, S) \
    F(S, workspace_erase, message)   \
    F(S, mk_peer, by)                \
    F(S, mk_u64, at_ms)
MK_STRUCT_DECLARE(workspace_erased, WORKSPACE_ERASED_TABLE)
/** The hosts announce erasures of notes here, so that a gateway need not follow the notes. */
#define WORKSPACE_NOTES_ERASED_TABLE(F, S) F(S, mk_u64, count) /* so far */
MK_STRUCT_DECLARE(workspace_notes_erased, WORKSPACE_NOTES_ERASED_TABLE)
#define WORKSPACE_ERASES_ARTIFACTS_SINCE 5u
#define WORKSPACE_ARTIFACT_ERASED_TABLE(F, S)      \
    F(S, mk_id, artifact)                          \
    F(S, mk_peer, by)                              \
    F(S, mk_u64, at_ms)                            \
    F(S, mk_bool, by_admin)                        \
    F(S, mk_u32, remaining) /* copies of others */ \
    F(S, mk_bool, gone)     /* none remains, and the sender is an admin or had all of the bytes */
MK_STRUCT_DECLARE(workspace_artifact_erased, WORKSPACE_ARTIFACT_ERASED_TABLE)
#define WORKSPACE_ERASURE_TABLE(F, S)                      \
    F(S, Message, 0, workspace_erased, message)            \
    F(S, Notes, 1, workspace_notes_erased, notes)          \
    F(S, Artifact, 2, workspace_artifact_erased, artifact, \
      .since = WORKSPACE_ERASES_ARTIFACTS_SINCE)
MK_ENUM_DECLARE(workspace_erasure, WORKSPACE_ERASURE_TABLE)

#define WORKSPACE_HOST_ARCHIVES_SINCE 7u
#define WORKSPACE_ARCHIVE_QUOTA (UINT64_C(4) << 30) /* bytes that one host adds alone */
#define WORKSPACE_ARCHIVE_FORMER_MAX 64u
/** A file of a host's archive, as it was offered. */
#define WORKSPACE_ARCHIVE_KEY_TABLE(F, S)                                                   \
    F(S, workspace_name, name) /* "notes/" or "traces/", and its name without the suffix */ \
    F(S, mk_id, file)                                                                       \
    F(S, mk_u32, bytes)
MK_STRUCT_DECLARE(workspace_archive_key, WORKSPACE_ARCHIVE_KEY_TABLE)
MK_SEQ_DECLARE(workspace_archive_hosts, mk_peer)
#define WORKSPACE_ARCHIVE_TABLE(F, S)                                            \
    F(S, mk_id, file)                                                            \
    F(S, mk_u32, bytes)                                                          \
    F(S, mk_bool, stored)                /* a quorum has the file */             \
    F(S, workspace_archive_hosts, hosts) /* that have offered it; never empty */ \
    F(S, mk_ids, former)                 /* the files that it has replaced, newest first */
MK_STRUCT_DECLARE(workspace_archive, WORKSPACE_ARCHIVE_TABLE)
bool workspace_archive_name_is_valid(struct mk_str name);
/** Has a quorum replaced that content? */
bool workspace_archive_was(const struct workspace_archive_key *key,
                           const struct workspace_archive *x, const struct mk_id *file);

enum {
    WORKSPACE_HOLDS,
    WORKSPACE_LAPSES,
    WORKSPACE_MAIL,
    WORKSPACE_ARTIFACTS,
    WORKSPACE_CHUNKS,
    WORKSPACE_MEMBERS,
    WORKSPACE_MEMBER_DETAILS,
    WORKSPACE_FILES,
    WORKSPACE_PENDING,
    WORKSPACE_MAIL_ARCHIVE,
    WORKSPACE_REPOSITORY_HOLDS,
    WORKSPACE_ERASURES,
    WORKSPACE_HOST_ARCHIVES,
    WORKSPACE_SURFACES
};
extern const struct mk_surface_spec workspace_surfaces[WORKSPACE_SURFACES];

/* --- commands and queries --------------------------------------------------------------------- */

/* The sender states the end, since the machine's time stands still while its committee is idle. */
#define WORKSPACE_TAKE_TABLE(F, S) \
    F(S, workspace_names, names)   \
    F(S, mk_u64, until_ms)
MK_STRUCT_DECLARE(workspace_take, WORKSPACE_TAKE_TABLE)
#define WORKSPACE_RELEASE_TABLE(F, S) F(S, workspace_names, names) /* "**": all of the sender's */
MK_STRUCT_DECLARE(workspace_release, WORKSPACE_RELEASE_TABLE)
#define WORKSPACE_TAKE_IN_TABLE(F, S)      \
    F(S, workspace_take, take)             \
    F(S, workspace_repository, repository) \
    F(S, mk_bool, only_here) /* holds in other repositories are no conflict */
MK_STRUCT_DECLARE(workspace_take_in, WORKSPACE_TAKE_IN_TABLE)
#define WORKSPACE_REVOKES_SINCE \
    6u /* Revoke: a ReleaseEach by which an admin ends anybody's holds */
#define WORKSPACE_RELEASE_EACH_TABLE(F, S) F(S, workspace_hold_keys, holds)
MK_STRUCT_DECLARE(workspace_release_each, WORKSPACE_RELEASE_EACH_TABLE)
#define WORKSPACE_BEGIN_TABLE(F, S) \
    F(S, mk_id, artifact)           \
    F(S, mk_u32, bytes)             \
    F(S, workspace_name, name)
MK_STRUCT_DECLARE(workspace_begin, WORKSPACE_BEGIN_TABLE)
#define WORKSPACE_PUT_TABLE(F, S) \
    F(S, mk_id, artifact)         \
    F(S, mk_u32, index)           \
    F(S, workspace_data, data)
MK_STRUCT_DECLARE(workspace_put, WORKSPACE_PUT_TABLE)
#define WORKSPACE_WHICH_TABLE(F, S) F(S, mk_id, artifact)
MK_STRUCT_DECLARE(workspace_which, WORKSPACE_WHICH_TABLE)
#define WORKSPACE_WHOSE_TABLE(F, S) F(S, mk_peer, key)
MK_STRUCT_DECLARE(workspace_whose, WORKSPACE_WHOSE_TABLE)
/** The operator removes a copy that it has archived, unless that was attached again since. */
#define WORKSPACE_FORGET_TABLE(F, S) \
    F(S, workspace_copy, copy)       \
    F(S, mk_u64, until_ms) /* as the operator saw it */
MK_STRUCT_DECLARE(workspace_forget, WORKSPACE_FORGET_TABLE)

/** A host submits a member's signed command, with the time of its own clock. */
#define WORKSPACE_CHANGE_TABLE(F, S)  \
    F(S, membership_command, command) \
    F(S, mk_u64, now_s)
MK_STRUCT_DECLARE(workspace_change, WORKSPACE_CHANGE_TABLE)
#define WORKSPACE_IMPORT_TABLE(F, S) F(S, membership_records, records)
MK_STRUCT_DECLARE(workspace_import, WORKSPACE_IMPORT_TABLE)
#define WORKSPACE_MEMBERS_SINCE 2u /* the revision of these two, and of the map `members` */
#define WORKSPACE_ENTRIES_TABLE(F, S) F(S, membership_entries, entries)
MK_STRUCT_DECLARE(workspace_import_entries, WORKSPACE_ENTRIES_TABLE)

/** A member has the file of that entry of `pending` durably. */
#define WORKSPACE_REPORT_TABLE(F, S) \
    F(S, workspace_copy, copy)       \
    F(S, mk_u64, serial)
MK_STRUCT_DECLARE(workspace_report, WORKSPACE_REPORT_TABLE)
#define WORKSPACE_REPORTS_MAX 64u
MK_SEQ_DECLARE(workspace_reports, workspace_report)
#define WORKSPACE_HAVE_TABLE(F, S) F(S, workspace_reports, reports)
MK_STRUCT_DECLARE(workspace_have, WORKSPACE_HAVE_TABLE)
/** A member declares a file that an earlier release moved to its archive. The copy is the member's
 * own until a quorum has named the same owner. */
#define WORKSPACE_ADOPT_TABLE(F, S) \
    F(S, workspace_begin, file)     \
    F(S, mk_peer, owner)
MK_STRUCT_DECLARE(workspace_adopt, WORKSPACE_ADOPT_TABLE)

/** A member has computed the file that replaces the segment's file `old`. */
#define WORKSPACE_REWRITTEN_TABLE(F, S) \
    F(S, workspace_rewrite, job)        \
    F(S, mk_id, old)                    \
    F(S, mk_id, file)                   \
    F(S, mk_u32, bytes)                 \
    F(S, workspace_erases, removed) /* the messages that it lacks and `old` has */
MK_STRUCT_DECLARE(workspace_rewritten, WORKSPACE_REWRITTEN_TABLE)

/** A member has `file` durably, and wants the entry that names `old` to name it. They are the same
 * while the entry is not stored. */
#define WORKSPACE_ARCHIVE_STORED_TABLE(F, S) \
    F(S, workspace_archive_key, key)         \
    F(S, mk_id, old)                         \
    F(S, mk_id, file)                        \
    F(S, mk_u32, bytes)
MK_STRUCT_DECLARE(workspace_archive_stored, WORKSPACE_ARCHIVE_STORED_TABLE)

/** Each may be repeated. The answer is a u64: the version of `holds` or `artifacts` that shows the
 * outcome, or the letter's index in `mail`. MK_ESTALE: another key holds one of the names. */
#define WORKSPACE_COMMAND_TABLE(F, S)                                                           \
    F(S, Take, 0, workspace_take, take)                                                         \
    F(S, Release, 1, workspace_release, release)                                                \
    F(S, Post, 2, workspace_letter, post)                                                       \
    F(S, Begin, 3, workspace_begin, begin)                                                      \
    F(S, Put, 4, workspace_put, put)                                                            \
    F(S, Finish, 5, workspace_which, finish)                                                    \
    F(S, Drop, 6, workspace_which, drop)                                                        \
    F(S, Evict, 7, workspace_whose, evict)                                                      \
    F(S, EndHolds, 8, workspace_whose, end_holds)                                               \
    F(S, Retain, 9, mk_unit, retain) /* this and the next came with revision 1 */               \
    F(S, Forget, 10, workspace_forget, forget)                                                  \
    F(S, ImportMembers, 11, workspace_import, import_members)                                   \
    F(S, ChangeMembers, 12, workspace_change, change_members)                                   \
    F(S, ImportEntries, 13, workspace_import_entries, import_entries,                           \
      .since = MEMBERSHIP_DETAILS_SINCE)                                                        \
    F(S, Declare, 14, workspace_begin, declare, .since = WORKSPACE_FILES_SINCE)                 \
    F(S, Have, 15, workspace_have, have, .since = WORKSPACE_FILES_SINCE)                        \
    F(S, Adopt, 16, workspace_adopt, adopt, .since = WORKSPACE_FILES_SINCE)                     \
    F(S, TakeIn, 17, workspace_take_in, take_in, .since = WORKSPACE_REPOSITORIES_SINCE)         \
    F(S, ReleaseEach, 18, workspace_release_each, release_each,                                 \
      .since = WORKSPACE_REPOSITORIES_SINCE)                                                    \
    F(S, Erase, 19, workspace_erase, erase, .since = WORKSPACE_FILES_SINCE)                     \
    F(S, Rewritten, 20, workspace_rewritten, rewritten, .since = WORKSPACE_FILES_SINCE)         \
    F(S, NotesErased, 21, workspace_notes_erased, notes_erased, .since = WORKSPACE_FILES_SINCE) \
    F(S, EraseArtifact, 22, workspace_which, erase_artifact,                                    \
      .since = WORKSPACE_ERASES_ARTIFACTS_SINCE)                                                \
    F(S, Revoke, 23, workspace_release_each, revoke, .since = WORKSPACE_REVOKES_SINCE)          \
    F(S, OfferArchive, 24, workspace_archive_key, offer_archive,                                \
      .since = WORKSPACE_HOST_ARCHIVES_SINCE)                                                   \
    F(S, StoreArchive, 25, workspace_archive_stored, store_archive,                             \
      .since = WORKSPACE_HOST_ARCHIVES_SINCE)
MK_ENUM_DECLARE(workspace_command, WORKSPACE_COMMAND_TABLE)

#define WORKSPACE_QUERY_TABLE(F, S)                                               \
    F(S, Stored, 0, workspace_copy, stored) /* a byte for each chunk; 1: it is */ \
    F(S, Chunk, 1, workspace_place, chunk)  /* its bytes as they are */           \
    F(S, Retains, 2, mk_unit, retains)      /* a bool: Retain is in force */
MK_ENUM_DECLARE(workspace_query, WORKSPACE_QUERY_TABLE)

/** The number of chunks of an artifact of that size, and the size of one of them. */
uint32_t workspace_chunks(uint32_t bytes);
uint32_t workspace_chunk_bytes(uint32_t bytes, uint32_t index);

/** The command that erases this item of `mail`. */
struct workspace_erase workspace_erase_of(const struct workspace_letter *letter, uint64_t index,
                                          struct mk_arena *arena);
/** Is that item of a segment one of these? */
bool workspace_targets_match(struct workspace_targets targets, uint64_t index,
                             struct mk_bytes item);
/** The count of the last NotesErased. m is a workspace, and may be wrapped. */
uint64_t workspace_notes_erased_of(const struct mk_machine *m);
/** Is it the machine's notice of an erasure? Its author erased, and it has no signature. */
bool workspace_letter_is_notice(const struct workspace_letter *letter);

/** Whether an attachment in a host's old archive may come back (removals.c). */
enum workspace_adoption {
    WORKSPACE_ADOPTABLE,
    WORKSPACE_REMOVED,      /* its owner has dropped it, or was evicted */
    WORKSPACE_MAYBE_REMOVED /* there were more removals than the workspace remembers */
};
/** m is a workspace, and may be wrapped. */
enum workspace_adoption workspace_adoption_of(const struct mk_machine *m,
                                              const struct workspace_copy *copy);

/* --- names (names.c) -------------------------------------------------------------------------- */

/** The one spelling of a path or glob; lent from a. Returns NULL, or the rule that it breaks. */
const char *workspace_name_normal(struct mk_str *ret, struct mk_str name, struct mk_arena *a);
/** Can two names in that spelling mean the same file? In doubt they can. */
bool workspace_names_overlap(struct mk_str x, struct mk_str y);
/** The same by the rule of revision 2: "[id]" stands for itself or one of its characters, not for
 * any. */
bool workspace_names_conflict(struct mk_str x, struct mk_str y);
/** Does a name include this file? The path may have any length, and nothing in it is a wildcard. */
bool workspace_name_covers(struct mk_str name, struct mk_str path);

extern const struct coa_service workspace_service;

#endif
