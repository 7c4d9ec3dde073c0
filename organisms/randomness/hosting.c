/* hosting.c - the sources in a change of hosts (kit/hosting.h). Only a node's own settings say
 * which it supplies. */
#include "hosting.h"
#include "randomness/randomness.h"

static int hosting_before(struct mk_buf *out, const struct coa_host_change *c,
                          struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct coa_start s = {0};

    (void)reterr;
    if (c->file != NULL && c->leaves.n > 0 &&
        coa_module_start(&s, &c->file->config, COA_RANDOMNESS, &arena, NULL) == 0 &&
        ((const struct coa_randomness_content *)s.content)->sources.n > 0)
        mk_buf_put_str(out, "if the host that leaves supplies a source, copy its setting `supply` "
                            "to another host; otherwise that source's rounds are skipped.");
    mk_arena_done(&arena);
    return 0;
}

const struct coa_hosting randomness_hosting = {&randomness_service, .before = hosting_before};
