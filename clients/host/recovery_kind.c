/* recovery_kind.c - see recovery_kind.h. Each committee recovers by itself, so one that cannot does
 * not hold up the others. */
#include "host/recovery_kind.h"

#include <mosaik/text.h>

bool recovery_can_survive(const struct mk_component_status *c)
{
    return c->has_log && !c->is_silent;
}

struct mk_log_end recovery_log_end(const struct mk_component_status *c)
{
    return (struct mk_log_end){c->last, c->remains.view, c->remains.block};
}

static int recovery_summarise(const struct proposal_site *s, struct mk_buf *out,
                              const struct mk_proposal_header *h, struct mk_fault *reterr)
{
    struct mk_recovery_parts parts;
    struct mk_arena a = {0};
    const int rv = mk_recovery_parts_read(&parts, h, &a, reterr);

    mk_arena_done(&a);
    mk_buf_put_str(out, "accept the loss of data, and recover ");
    proposal_site_put_committees(s, out, h);
    return rv;
}

static void recovery_work(const struct proposal_site *s, const struct mk_proposal_view *v)
{
    const struct mk_proposal_committees *all = &v->record.header.committees;
    const char *waits = NULL, *failure = NULL;
    struct mk_arena a = {0};

    for (size_t i = 0; i < all->n; i++) {
        const char *label = proposal_site_label(s, &all->v[i].deployment);
        struct mk_fault why = {{0}};
        const int rv =
            label != NULL ? mk_gather_recovery(s->node, &v->record, i, &why) : MK_EEXISTS;

        if (rv == MK_ECONFLICT)
            failure = mk_arena_printf(&a, "%s: %s", label, why.text);
        else if (rv == MK_ESTALE && failure == NULL)
            failure = mk_arena_printf(
                &a, "%s: %s; `coalition host recover NODE` shows what is left", label, why.text);
        else if (rv != MK_ESTALE && rv != MK_EEXISTS && waits == NULL)
            waits = mk_arena_printf(&a, "%s: %s", label,
                                    rv == 0 ? "the members have signed, and it is under way"
                                            : why.text);
    }
    if (waits != NULL)
        mk_proposals_note(s->proposals, &v->hash,
                          failure != NULL   ? failure
                          : v->missing == 0 ? waits
                                            : "");
    else if (failure != NULL)
        mk_proposals_fail(s->proposals, &v->hash, failure);
    else
        mk_proposals_end(s->proposals, &v->hash, "every committee is recovered");
    mk_arena_done(&a);
}

const struct proposal_kind recovery_kind = {
    .name = MK_RECOVERY_KIND, .summarise = recovery_summarise, .work = recovery_work};
