/* forking.c - see forking.h. */
#include "kit/forking.h"

#include <internal/fork.h>

#define FORKING_TRIES 3u /* a running host may compact its log while it is read */

int coa_copy_open(struct mk_env *from, struct coa_copy *ret, const struct coa_service *service,
                  const struct coa_start *start, const struct mk_roster *first,
                  const struct mk_trust *trust, struct mk_fault *reterr)
{
    struct mk_replay_options o = {start->stable_id, start->deployment, first, .trust = *trust,
                                  .acl = start->organism != NULL ? &start->organism->acl : NULL};
    struct mk_replay *replay = NULL;
    int rv = MK_EIO;

    for (unsigned tries = 0; rv != 0 && tries < FORKING_TRIES; tries++) {
        rv = service->machine(&o.machine, start, reterr);
        if (rv == 0)
            rv = mk_replay_open(from, &replay, &o, reterr);
    }
    if (rv == 0)
        *ret = (struct coa_copy){replay, o.machine};
    return rv;
}

int coa_copy_open_organism(struct mk_env *from, struct coa_copy *ret,
                           const struct coa_organism_file *file, struct mk_fault *reterr)
{
    struct coa_start start = {.member = true};
    struct mk_arena arena = {0};
    struct mk_roster first = {0};
    int rv;

    coa_organism_start(&start, file);
    coa_organism_first_roster(file, &start.deployment, &first, &arena);
    rv = coa_copy_open(from, ret, file->service, &start, &first, &file->notes.trust, reterr);
    mk_arena_done(&arena);
    return rv;
}

void coa_copy_close(struct coa_copy *c)
{
    mk_replay_close(c->replay);
    *c = (struct coa_copy){0};
}

int coa_copy_continue(struct coa_copy *c, struct mk_env *to, const struct coa_organism_file *next,
                      uint64_t emptied, struct mk_fault *reterr)
{
    struct mk_fork_options o = {.founding.default_operator = next->notes.operator,
                                .emptied = emptied,
                                .ret_files = &c->files};
    struct coa_organism_ids ids;
    struct mk_arena arena = {0};
    int rv;

    coa_organism_file_ids(next, &ids);
    o.stable_id = ids.stable_id;
    o.founding.deployment = ids.organism_id;
    coa_organism_first_roster(next, &ids.organism_id, &o.founding.roster, &arena);
    rv = mk_replay_fork(c->replay, to, &o, reterr);
    mk_arena_done(&arena);
    return rv;
}
