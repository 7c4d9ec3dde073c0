/* types.c - the tables of workspace.h. */
#include "workspace/workspace.h"

MK_STRUCT_DEFINE(workspace_content, "Workspace", WORKSPACE_CONTENT_TABLE)
MK_TEXT_DEFINE(workspace_name, WORKSPACE_NAME_MAX, 0)
MK_SEQ_DEFINE(workspace_names, workspace_name, WORKSPACE_NAMES_MAX, MK_SEQ_NONEMPTY)
MK_SEQ_DEFINE(workspace_attachments, mk_id, WORKSPACE_ATTACHMENTS_MAX, 0)
MK_BLOB_DEFINE(workspace_data, WORKSPACE_CHUNK)
MK_STRUCT_DEFINE(workspace_hold, "WorkspaceHold", WORKSPACE_HOLD_TABLE)
MK_STRUCT_DEFINE(workspace_lapse, "WorkspaceLapse", WORKSPACE_LAPSE_TABLE)
MK_TEXT_DEFINE(workspace_project, WORKSPACE_PROJECT_MAX, 0)
MK_SEQ_DEFINE(workspace_roots, mk_u32, WORKSPACE_ROOTS_MAX, 0)
MK_STRUCT_DEFINE(workspace_repository, "WorkspaceRepository", WORKSPACE_REPOSITORY_TABLE)
MK_STRUCT_DEFINE(workspace_hold_key, "WorkspaceHoldKey", WORKSPACE_HOLD_KEY_TABLE)
MK_SEQ_DEFINE(workspace_hold_keys, workspace_hold_key, WORKSPACE_HOLDS_OF_KEY, 0)
MK_STRUCT_DEFINE(workspace_repository_hold, "WorkspaceRepositoryHold",
                 WORKSPACE_REPOSITORY_HOLD_TABLE)
MK_STRUCT_DEFINE(workspace_letter, "WorkspaceLetter", WORKSPACE_LETTER_TABLE)
MK_STRUCT_DEFINE(workspace_copy, "WorkspaceCopy", WORKSPACE_COPY_TABLE)
MK_STRUCT_DEFINE(workspace_artifact, "WorkspaceArtifact", WORKSPACE_ARTIFACT_TABLE)
MK_STRUCT_DEFINE(workspace_place, "WorkspacePlace", WORKSPACE_PLACE_TABLE)
MK_STRUCT_DEFINE(workspace_take, "WorkspaceTake", WORKSPACE_TAKE_TABLE)
MK_STRUCT_DEFINE(workspace_release, "WorkspaceRelease", WORKSPACE_RELEASE_TABLE)
MK_STRUCT_DEFINE(workspace_take_in, "WorkspaceTakeIn", WORKSPACE_TAKE_IN_TABLE)
MK_STRUCT_DEFINE(workspace_release_each, "WorkspaceReleaseEach", WORKSPACE_RELEASE_EACH_TABLE)
MK_STRUCT_DEFINE(workspace_begin, "WorkspaceBegin", WORKSPACE_BEGIN_TABLE)
MK_STRUCT_DEFINE(workspace_put, "WorkspacePut", WORKSPACE_PUT_TABLE)
MK_STRUCT_DEFINE(workspace_which, "WorkspaceWhich", WORKSPACE_WHICH_TABLE)
MK_STRUCT_DEFINE(workspace_whose, "WorkspaceWhose", WORKSPACE_WHOSE_TABLE)
MK_STRUCT_DEFINE(workspace_forget, "WorkspaceForget", WORKSPACE_FORGET_TABLE)
MK_STRUCT_DEFINE(workspace_change, "WorkspaceChange", WORKSPACE_CHANGE_TABLE)
MK_STRUCT_DEFINE(workspace_import, "WorkspaceImport", WORKSPACE_IMPORT_TABLE)
MK_STRUCT_DEFINE(workspace_import_entries, "WorkspaceImportEntries", WORKSPACE_ENTRIES_TABLE)
MK_STRUCT_DEFINE(workspace_file, "WorkspaceFile", WORKSPACE_FILE_TABLE)
MK_STRUCT_DEFINE(workspace_span, "WorkspaceSpan", WORKSPACE_SPAN_TABLE)
MK_ENUM_DEFINE(workspace_source, "WorkspaceSource", WORKSPACE_SOURCE_TABLE)
MK_SEQ_DEFINE(workspace_holders, mk_peer, MK_ROSTER_MAX, 0)
MK_STRUCT_DEFINE(workspace_pending, "WorkspacePending", WORKSPACE_PENDING_TABLE)
MK_STRUCT_DEFINE(workspace_segment, "WorkspaceSegment", WORKSPACE_SEGMENT_TABLE)
MK_SEQ_DEFINE(workspace_mail_items, mk_blob, 65536, 0)
MK_STRUCT_DEFINE(workspace_rewrite, "WorkspaceRewrite", WORKSPACE_REWRITE_TABLE)
MK_STRUCT_DEFINE(workspace_target, "WorkspaceTarget", WORKSPACE_TARGET_TABLE)
MK_SEQ_DEFINE(workspace_targets, workspace_target, WORKSPACE_ERASING_MAX, 0)
MK_STRUCT_DEFINE(workspace_erase, "WorkspaceErase", WORKSPACE_ERASE_TABLE)
MK_SEQ_DEFINE(workspace_erases, workspace_erase, WORKSPACE_ERASING_MAX, 0)
MK_STRUCT_DEFINE(workspace_erased, "WorkspaceErased", WORKSPACE_ERASED_TABLE)
MK_STRUCT_DEFINE(workspace_notes_erased, "WorkspaceNotesErased", WORKSPACE_NOTES_ERASED_TABLE)
MK_STRUCT_DEFINE(workspace_artifact_erased, "WorkspaceArtifactErased",
                 WORKSPACE_ARTIFACT_ERASED_TABLE)
MK_ENUM_DEFINE(workspace_erasure, "WorkspaceErasure", WORKSPACE_ERASURE_TABLE)
MK_STRUCT_DEFINE(workspace_rewritten, "WorkspaceRewritten", WORKSPACE_REWRITTEN_TABLE)
MK_STRUCT_DEFINE(workspace_report, "WorkspaceReport", WORKSPACE_REPORT_TABLE)
MK_SEQ_DEFINE(workspace_reports, workspace_report, WORKSPACE_REPORTS_MAX, 0)
MK_STRUCT_DEFINE(workspace_have, "WorkspaceHave", WORKSPACE_HAVE_TABLE)
MK_STRUCT_DEFINE(workspace_adopt, "WorkspaceAdopt", WORKSPACE_ADOPT_TABLE)
MK_STRUCT_DEFINE(workspace_archive_key, "WorkspaceArchiveKey", WORKSPACE_ARCHIVE_KEY_TABLE)
MK_SEQ_DEFINE(workspace_archive_hosts, mk_peer, MK_ROSTER_MAX + 1, MK_SEQ_NONEMPTY)
MK_STRUCT_DEFINE(workspace_archive, "WorkspaceArchive", WORKSPACE_ARCHIVE_TABLE)
MK_STRUCT_DEFINE(workspace_archive_stored, "WorkspaceArchiveStored", WORKSPACE_ARCHIVE_STORED_TABLE)
MK_ENUM_DEFINE(workspace_command, "WorkspaceCommand", WORKSPACE_COMMAND_TABLE)
MK_ENUM_DEFINE(workspace_query, "WorkspaceQuery", WORKSPACE_QUERY_TABLE)

#define RETAIN_BYTES (256u << 10) /* nobody needs the history of these maps */

const struct mk_surface_spec workspace_surfaces[WORKSPACE_SURFACES] = {
    [WORKSPACE_HOLDS] = {MK_SURFACE_MAP, "holds", &workspace_name_type, &workspace_hold_type},
    [WORKSPACE_LAPSES] = {MK_SURFACE_STREAM, "lapses", NULL, &workspace_lapse_type},
    [WORKSPACE_MAIL] = {MK_SURFACE_STREAM, "mail", NULL, &workspace_letter_type},
    [WORKSPACE_ARTIFACTS] = {MK_SURFACE_MAP, "artifacts", &workspace_copy_type,
                             &workspace_artifact_type},
    [WORKSPACE_CHUNKS] = {MK_SURFACE_MAP, "chunks", &workspace_place_type, &workspace_data_type},
    [WORKSPACE_MEMBERS] = {MK_SURFACE_MAP, "members", &mk_id_type, &membership_record_type,
                           .since = WORKSPACE_MEMBERS_SINCE},
    [WORKSPACE_MEMBER_DETAILS] = {MK_SURFACE_MAP, "member_details", &mk_id_type,
                                  &membership_details_type, .since = MEMBERSHIP_DETAILS_SINCE},
    [WORKSPACE_FILES] = {MK_SURFACE_MAP, "files", &mk_id_type, &workspace_file_type,
                         .retain_bytes = RETAIN_BYTES, .since = WORKSPACE_FILES_SINCE},
    [WORKSPACE_PENDING] = {MK_SURFACE_MAP, "pending", &workspace_copy_type, &workspace_pending_type,
                           .retain_bytes = RETAIN_BYTES, .since = WORKSPACE_FILES_SINCE},
    [WORKSPACE_MAIL_ARCHIVE] = {MK_SURFACE_MAP, "mail_archive", &mk_u64_type,
                                &workspace_segment_type, .retain_bytes = RETAIN_BYTES,
                                .since = WORKSPACE_FILES_SINCE},
    [WORKSPACE_REPOSITORY_HOLDS] = {MK_SURFACE_MAP, "repository_holds", &workspace_hold_key_type,
                                    &workspace_repository_hold_type, .retain_bytes = RETAIN_BYTES,
                                    .since = WORKSPACE_REPOSITORIES_SINCE},
    [WORKSPACE_ERASURES] = {MK_SURFACE_STREAM, "erasures", NULL, &workspace_erasure_type,
                            .since = WORKSPACE_FILES_SINCE},
    [WORKSPACE_HOST_ARCHIVES] = {MK_SURFACE_MAP, "host_archives", &workspace_archive_key_type,
                                 &workspace_archive_type, .retain_bytes = RETAIN_BYTES,
                                 .since = WORKSPACE_HOST_ARCHIVES_SINCE},
};

uint32_t workspace_chunks(uint32_t bytes)
{
    return bytes / WORKSPACE_CHUNK + (bytes % WORKSPACE_CHUNK != 0);
}

uint32_t workspace_chunk_bytes(uint32_t bytes, uint32_t index)
{
    return (uint32_t)mk_min(WORKSPACE_CHUNK, mk_sub_sat(bytes, (uint64_t)index * WORKSPACE_CHUNK));
}
