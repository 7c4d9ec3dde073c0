/* hosting.c - the anchor contract in a change of hosts (kit/hosting.h). Its writers are accounts of
 * the hosts, which the committee does not know. */
#include "hosting.h"

#include <mosaik/text.h>

extern const struct coa_service chronicle_service;

static int hosting_before(struct mk_buf *out, const struct coa_host_change *c,
                          struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct coa_start s = {0};

    (void)reterr;
    if (c->file != NULL &&
        coa_module_start(&s, &c->file->config, COA_CHRONICLE, &arena, NULL) == 0 &&
        mk_str_starts(((const struct coa_chronicle_content *)s.content)->anchor, "evm:"))
        mk_buf_put_str(out, "the anchor contract keeps its writers. Remove a former "
                            "host's account and add a new host's: its owner calls `setWriter`, or, "
                            "if it has a threshold, so many writers call `setWriters`.");
    mk_arena_done(&arena);
    return 0;
}

const struct coa_hosting chronicle_hosting = {&chronicle_service, .before = hosting_before};
