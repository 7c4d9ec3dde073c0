/* types.c - the tables of workspace.h. */
#include "workspace/workspace.h"

MK_STRUCT_DEFINE(workspace_content, "Workspace", WORKSPACE_CONTENT_TABLE)
MK_TEXT_DEFINE(workspace_name, WORKSPACE_NAME_MAX, 0)
MK_SEQ_DEFINE(workspace_names, workspace_name, WORKSPACE_NAMES_MAX, MK_SEQ_NONEMPTY)
MK_SEQ_DEFINE(workspace_attachments, mk_id, WORKSPACE_ATTACHMENTS_MAX, 0)
MK_BLOB_DEFINE(workspace_data, WORKSPACE_CHUNK)
MK_STRUCT_DEFINE(workspace_hold, "WorkspaceHold", WORKSPACE_HOLD_TABLE)
MK_STRUCT_DEFINE(workspace_lapse, "WorkspaceLapse", WORKSPACE_LAPSE_TABLE)
MK_STRUCT_DEFINE(workspace_letter, "WorkspaceLetter", WORKSPACE_LETTER_TABLE)
MK_STRUCT_DEFINE(workspace_copy, "WorkspaceCopy", WORKSPACE_COPY_TABLE)
MK_STRUCT_DEFINE(workspace_artifact, "WorkspaceArtifact", WORKSPACE_ARTIFACT_TABLE)
MK_STRUCT_DEFINE(workspace_place, "WorkspacePlace", WORKSPACE_PLACE_TABLE)
MK_STRUCT_DEFINE(workspace_take, "WorkspaceTake", WORKSPACE_TAKE_TABLE)
MK_STRUCT_DEFINE(workspace_release, "WorkspaceRelease", WORKSPACE_RELEASE_TABLE)
MK_STRUCT_DEFINE(workspace_begin, "WorkspaceBegin", WORKSPACE_BEGIN_TABLE)
MK_STRUCT_DEFINE(workspace_put, "WorkspacePut", WORKSPACE_PUT_TABLE)
MK_STRUCT_DEFINE(workspace_which, "WorkspaceWhich", WORKSPACE_WHICH_TABLE)
MK_STRUCT_DEFINE(workspace_whose, "WorkspaceWhose", WORKSPACE_WHOSE_TABLE)
MK_STRUCT_DEFINE(workspace_forget, "WorkspaceForget", WORKSPACE_FORGET_TABLE)
MK_STRUCT_DEFINE(workspace_change, "WorkspaceChange", WORKSPACE_CHANGE_TABLE)
MK_STRUCT_DEFINE(workspace_import, "WorkspaceImport", WORKSPACE_IMPORT_TABLE)
MK_STRUCT_DEFINE(workspace_import_entries, "WorkspaceImportEntries", WORKSPACE_ENTRIES_TABLE)
MK_ENUM_DEFINE(workspace_command, "WorkspaceCommand", WORKSPACE_COMMAND_TABLE)
MK_ENUM_DEFINE(workspace_query, "WorkspaceQuery", WORKSPACE_QUERY_TABLE)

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
};

uint32_t workspace_chunks(uint32_t bytes)
{
    return bytes / WORKSPACE_CHUNK + (bytes % WORKSPACE_CHUNK != 0);
}

uint32_t workspace_chunk_bytes(uint32_t bytes, uint32_t index)
{
    return (uint32_t)mk_min(WORKSPACE_CHUNK, mk_sub_sat(bytes, (uint64_t)index * WORKSPACE_CHUNK));
}
