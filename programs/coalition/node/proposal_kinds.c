/* proposal_kinds.c - see proposal_kinds.h. */
#include "proposal_kinds.h"
#include "host_change.h"
#include "rotation/rosters.h"
#include "rotation_kind.h"
#include "upgrade/upgrade.h"

#include <internal/gather.h>
#include <mosaik/text.h>
#include <mosaik/world.h>

#define KINDS_FILES_NS (5 * MK_S) /* strangers must not make a node parse its files at will */

static const struct proposal_kind *const proposal_kinds[] = {
    &host_change_kind,
    &rotation_kind,
    &upgrade_kind,
};

const struct proposal_kind *proposal_kind_of(struct mk_str name)
{
    for (size_t i = 0; i < MK_COUNT(proposal_kinds); i++) {
        if (mk_str_is(name, proposal_kinds[i]->name))
            return proposal_kinds[i];
    }
    return NULL;
}

const struct present *proposal_site_present(const struct proposal_site *s)
{
    struct proposal_files *f = s->files;

    if (f->read_ns == 0 || mk_now(s->loop) >= f->read_ns + KINDS_FILES_NS) {
        present_done(&f->present);
        present_read(&f->present, s->config, NULL); /* it lists whatever it can read */
        f->read_ns = mk_max(mk_now(s->loop), 1);
    }
    return &f->present;
}

int proposal_site_check_epochs(const struct proposal_site *s, const struct mk_proposal_header *h,
                               struct mk_fault *reterr)
{
    const struct mk_roster *roster;

    for (size_t i = 0; i < h->committees.n; i++) {
        if (mk_seating_roster(s->node, &roster, &h->committees.v[i].deployment) &&
            roster->epoch < h->committees.v[i].epoch)
            return mk_fault(reterr, MK_ESTALE, "the node has not reached the proposal's epoch yet");
    }
    return 0;
}

const char *proposal_site_name(const struct proposal_site *s, const struct mk_peer *peer,
                               struct mk_arena *a)
{
    return rotation_host_name(proposal_site_present(s)->hosts, peer, a);
}
