/* ledger_snapshots.c - LEDGER_SNAPSHOT_ENTRIES sets how often the ledger's members cut their logs.
 */
#include "group/group.h"

#include <mosaik/text.h>

#include <stdlib.h>

/* NOLINTNEXTLINE(bugprone-reserved-identifier): the linker chooses these names */
__typeof__(mk_group_open) __real_mk_group_open, __wrap_mk_group_open;

int __wrap_mk_group_open(struct mk_env *e, struct mk_net *net, struct mk_store *store,
                         struct mk_group **ret, const struct mk_group_options *o,
                         struct mk_fault *reterr)
{
    const char *setting = getenv("LEDGER_SNAPSHOT_ENTRIES");
    struct mk_group_options options = *o;
    uint64_t entries;

    if (setting != NULL && mk_str_u64(&entries, mk_str_of(setting), UINT32_MAX) == 0)
        options.snapshot_entries = (uint32_t)entries;
    return __real_mk_group_open(e, net, store, ret, &options, reterr);
}
