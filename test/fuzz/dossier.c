/* dossier.c - evidence files, and their judge: without the members' keys nobody is named. */
#include "targets.h"

#include "collections/dossier.h"

static const struct mk_peer dossier_peers[] = {{{1}}, {{2}}, {{3}}};
static const struct mk_roster dossier_roster = {.epoch = 1, .peers = {dossier_peers, 3}};

bool fuzz_dossier(const uint8_t *p, size_t n)
{
    struct mk_arena arena = {0};
    struct mk_conflict verdict;
    struct mk_dossier d;
    bool taken = mk_dossier_decode(&d, MK_BYTES(p, n), &arena, NULL) == 0;

    if (taken) {
        mk_dossier_judge(&d, &verdict, &dossier_roster, 1, NULL);
        FUZZ_CHECK(verdict.finding == MK_FINDING_NONE && verdict.n_signers == 0);
    }
    mk_arena_done(&arena);
    return taken;
}

void fuzz_make_dossier(struct fuzz_random *r, struct mk_buf *out)
{
    const struct mk_peer_signature signature = {dossier_peers[fuzz_below(r, 3)]};
    const struct mk_chain_link links[2] = {0};
    const struct mk_run run = {.index = fuzz_below(r, 3), .links = {links, fuzz_below(r, 3)}};
    const struct mk_sealed sealed = {{.epoch = 1, .index = fuzz_below(r, 4)}, {&signature, 1}};
    const struct mk_crossing crossing = {signature.peer, (uint8_t)fuzz_below(r, 3), sealed, sealed};
    const struct mk_statement v[] = {
        {.tag = mk_statement_Sealed, .u.sealed = sealed},
        {.tag = mk_statement_Certificate,
         .u.certificate = {{.epoch = 1, .index = fuzz_below(r, 4)}, {&signature, 1}}},
    };

    mk_dossier_encode(out,
                      &(struct mk_dossier){{v, 2}, .runs = {&run, 1}, .crossings = {&crossing, 1}});
}
