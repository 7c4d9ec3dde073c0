/* proposal_kinds.c - see proposal_kinds.h. */
#include "host/proposal_kinds.h"
#include "host/access_kind.h"
#include "host/finish_kind.h"
#include "host/host_change.h"
#include "host/program/program.h"
#include "host/quorum_kind.h"
#include "host/recovery_kind.h"
#include "rotation/rosters.h"
#include "host/rotation_kind.h"
#include "host/upgrade/upgrade.h"

#include <internal/hosted.h>
#include <internal/gather.h>
#include <mosaik/text.h>
#include <mosaik/world.h>

#define KINDS_FILES_NS (5 * MK_S) /* strangers must not make a node parse its files at will */

static const struct proposal_kind *const proposal_kinds[] = {
    &host_change_kind, &access_kind,  &quorum_kind,  &recovery_kind,
    &rotation_kind,    &upgrade_kind, &program_kind, &finish_kind,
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
        (void)present_load(s->io, &f->present, s->config, NULL); /* it lists whatever it can read */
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

const char *proposal_site_label(const struct proposal_site *s, const struct mk_id *deployment)
{
    const struct present_component *c = present_find(proposal_site_present(s), deployment);

    return c != NULL ? c->name : NULL;
}

void proposal_site_put_committees(const struct proposal_site *s, struct mk_buf *text,
                                  const struct mk_proposal_header *h)
{
    size_t known = 0;

    for (size_t i = 0; i < h->committees.n; i++) {
        const char *label = proposal_site_label(s, &h->committees.v[i].deployment);

        if (label != NULL)
            mk_buf_printf(text, "%s%s", known++ > 0 ? ", " : "", label);
    }
    if (known < h->committees.n)
        mk_buf_printf(text, "%s%zu that this node does not run", known > 0 ? ", and " : "",
                      h->committees.n - known);
}

const struct mk_id *proposal_site_successor(const struct proposal_site *s, const struct mk_id *old,
                                            struct mk_arena *a)
{
    const struct generations *g = &proposal_site_present(s)->generations;
    struct mk_retirement_marker marker;
    const struct mk_opt_id *named = &marker.replacement.v.deployment;
    const bool is_marked = s->node != NULL && mk_hosted_marker(s->node, &marker, old) &&
                           marker.replacement.some && named->some;

    for (size_t k = 0; k < g->n; k++) {
        const struct rotation_release *m = &g->v[k].manifest;

        for (size_t i = 0; i < m->components.n; i++) {
            const struct mk_id *new = &m->components.v[i].deployment;

            if ((m->stage.tag == rotation_stage_Complete ||
                 (is_marked && mk_id_eq(&named->v, new))) &&
                rotation_release_has(m, mk_str_of(rotation_succession_name(a, old, new))))
                return new;
        }
    }
    return NULL;
}

void proposal_site_finish(const struct proposal_site *s, const struct mk_proposal_view *v,
                          const char *awaited)
{
    const struct mk_proposal_committees *all = &v->record.header.committees;
    struct mk_buf note = {0};
    int rv = 0;

    for (size_t i = 0; i < all->n && rv != MK_ETIMEDOUT; i++) {
        const char *label = proposal_site_label(s, &all->v[i].deployment);
        struct mk_fault why = {{0}};

        rv = mk_seating_check_service(s->node, &all->v[i].deployment, &why);
        if (rv == 0)
            continue;
        mk_buf_clear(&note);
        mk_buf_printf(&note, "the change is made, but %s %s: %s",
                      rv == MK_ETIMEDOUT ? "writes are blocked in" : "it waits for",
                      label != NULL ? label : "a committee", why.text);
    }
    if (note.n == 0 && awaited != NULL)
        mk_buf_printf(&note, "the change is made, but it waits for %s", awaited);
    if (note.n > 0)
        mk_proposals_report(s->proposals, &v->hash,
                            rv == MK_ETIMEDOUT ? MK_PROPOSAL_STALLED : MK_PROPOSAL_UNCERTIFIED,
                            mk_buf_text(&note));
    else
        mk_proposals_end(s->proposals, &v->hash, "done in every committee");
    mk_buf_done(&note);
}
