/* joining.c - see joining.h. */
#include "organism/joining.h"

#include "organism/machine.h"

#include <internal/growth.h>

#include <string.h>

static const char *const joining_commands[] = {
    "UseInvitation",      "Join",           "UseLink", "AcceptLink", "ConfirmRecoveryKey",
    "ApproveRecoveryKey", "UseRecoveryKey", "Recover", NULL};
static const char *const joining_queries[] = {"MyOffers", "MyAccount", NULL};

bool organism_may_only_join(const struct mk_surface_spec *map, struct mk_bytes value)
{
    const struct mk_type *t = map->value;

    return strcmp(map->name, "account_keys") == 0 && t->kind == MK_KIND_STRUCT && t->n_fields > 0 &&
           strcmp(t->fields[0].name, "device_of") == 0 &&
           t->fields[0].type->kind == MK_KIND_OPTION && value.n > 0 && value.p[0] == 0;
}

bool organism_is_joining(const struct mk_machine *m, bool is_query, struct mk_bytes call)
{
    const struct organism *o = organism_machine_of(m)->organism;
    struct mk_reader in = {call.p, call.n};
    const uint64_t tag = mk_read_varint(&in) - (is_query ? 0 : o->first_tag);
    const struct coa_handler *h =
        organism_handler(o, is_query ? ORGANISM_QUERY : ORGANISM_COMMAND,
                         tag >= MK_FULL_ANSWER_TAG ? tag - MK_FULL_ANSWER_TAG : tag);

    if (in.failed || h == NULL)
        return false;
    for (const char *const *name = is_query ? joining_queries : joining_commands; *name != NULL;
         name++) {
        if (strcmp(h->name, *name) == 0)
            return true;
    }
    return false;
}
