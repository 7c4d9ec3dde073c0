/* epoch_forger.c - linked into the program with --wrap. With FORGE=epoch, it proposes for a future
 * epoch, and accepts such a proposal as if every member had agreed. */
#include <internal/proposals.h>

#include <stdlib.h>
#include <string.h>

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker's names */
__typeof__(mk_proposal_sign) __real_mk_proposal_sign, __wrap_mk_proposal_sign;
__typeof__(mk_proposal_count) __real_mk_proposal_count, __wrap_mk_proposal_count;
/* NOLINTEND(bugprone-reserved-identifier) */

static bool epoch_is_forged(void)
{
    const char *mode = getenv("FORGE");

    return mode != NULL && strcmp(mode, "epoch") == 0;
}

struct mk_proposal_record __wrap_mk_proposal_sign(const struct mk_proposal_header *h,
                                                  const struct mk_key *proposer)
{
    static struct mk_proposal_committee next; /* the record borrows it */
    struct mk_proposal_header forged = *h;

    if (epoch_is_forged()) {
        next = h->committees.v[0];
        next.epoch += 2; /* the switch to Simplex may still take one */
        forged.committees = (struct mk_proposal_committees){&next, 1};
    }
    return __real_mk_proposal_sign(&forged, proposer);
}

size_t __wrap_mk_proposal_count(const struct mk_proposal_record *r, const struct mk_roster *roster)
{
    return epoch_is_forged() ? roster->peers.n : __real_mk_proposal_count(r, roster);
}
