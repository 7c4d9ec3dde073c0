/* service.c - the workspace as a service (coalition/service.h). */
#include "workspace/state.h"

#define KEEP_MAX (365 * COA_DAY_MS)
/* With the operator's reserve this stays within the 16 MiB and 65,536 items of the stream. */
#define MAIL_KIB_MAX (12u << 10)

static int service_check(const void *content, struct mk_fault *reterr)
{
    const struct workspace_content *w = content;

    if (w->keep < COA_SECOND_MS || w->keep > KEEP_MAX)
        return mk_fault(reterr, MK_EMALFORMED, "keep: keep must be \"1s\" to \"365d\"");
    if (w->mail_kib == 0 || w->mail_kib > MAIL_KIB_MAX)
        return mk_fault(reterr, MK_EMALFORMED, "mail_kib: mail_kib must be 1 to %u", MAIL_KIB_MAX);
    if (w->artifacts_mib == 0 || w->artifacts_mib > WORKSPACE_ARTIFACTS_MIB_MAX)
        return mk_fault(reterr, MK_EMALFORMED, "artifacts_mib: artifacts_mib must be 1 to %u",
                        WORKSPACE_ARTIFACTS_MIB_MAX);
    return 0;
}

static int service_evict(struct coa_tool *t)
{
    struct workspace_command evict = {workspace_command_Evict};
    int status = coa_tool_value(t, "PEER", 0, &mk_peer_type, &evict.u.evict.key);
    struct mk_bond *bond;

    if (status == 0)
        status = coa_tool_bond(t, coa_tool_word(t, "ORGANISM", 0), NULL, &bond);
    return status != 0 ? status : coa_tool_execute(t, bond, &workspace_command_type, &evict, NULL);
}

static const char *const evict_help[] = {
    "--key: The operator's key, or in a society that of an admin's agent", NULL};
static const struct coa_command commands[] = {
    {"workspace evict", "ORGANISM PEER --key FILE",
     "Release a key's file reservations, and remove its artifacts.", NULL, service_evict,
     evict_help},
    {0}};

static const struct workspace_content defaults = {
    .keep = 7 * COA_DAY_MS, .mail_kib = MAIL_KIB_MAX, .artifacts_mib = 512, .quota_mib = 192};

static const struct coa_needed_key needed_keys[] = {
    {"keep", "delete attachments after 7 days", "\"365d\""},
    {},
};

const struct coa_service workspace_service = {
    .type = "workspace",
    .about =
        "Keeps a team's holds on files, its mail and its artifacts, each under its owner's key.",
    .content = {.type = &workspace_content_type, .defaults = &defaults, .check = service_check},
    COA_SURFACES(workspace_surfaces),
    .machine = workspace_machine_open,
    .driver = workspace_driver_open,
    .commands = commands,
    .command = &workspace_command_type,
    .query = &workspace_query_type,
    .needed_keys = needed_keys,
};
