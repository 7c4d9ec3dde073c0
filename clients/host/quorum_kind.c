/* quorum_kind.c - see quorum_kind.h.
 *
 * The body is empty, since there is one quorum to raise to. A raise is never undone, so old consent
 * can do no harm, and a proposal is done wherever two thirds sign. */
#include "host/quorum_kind.h"

#include <internal/gather.h>
#include <mosaik/text.h>

static int quorum_summarise(const struct proposal_site *s, struct mk_buf *text,
                            const struct mk_proposal_header *h, struct mk_fault *reterr)
{
    if (h->body.n > 0 || h->content.size > 0)
        return mk_fault(reterr, MK_EMALFORMED, "a raise of the quorum has no body or content");
    mk_buf_put_str(text, "raise the quorum to two thirds in ");
    proposal_site_put_committees(s, text, h);
    return 0;
}

static void quorum_advance(const struct proposal_site *s, const struct mk_proposal_view *v)
{
    const struct mk_proposal_committees *all = &v->record.header.committees;
    struct mk_buf note = {0};
    size_t done = 0, open = 0;

    for (const struct mk_proposal_committee *c = all->v; c < all->v + all->n; c++) {
        const char *label = proposal_site_label(s, &c->deployment);
        struct mk_fault why = {{0}};
        const struct mk_roster *roster;
        int rv;

        if (!mk_seating_roster(s->node, &roster, &c->deployment))
            continue;
        rv = mk_gather_raise(s->node, &c->deployment, &v->record, &why);
        done += rv == MK_EEXISTS;
        if (rv != MK_EEXISTS && open++ == 0 && mk_proposal_agreed_by(&v->record, s->self))
            mk_buf_printf(&note, "%s: %s", label != NULL ? label : "a committee",
                          rv == 0 ? "the members have signed, and the change is under way"
                                  : why.text);
    }
    if (open > 0)
        mk_proposals_note(s->proposals, &v->hash, mk_buf_text(&note));
    else if (done > 0)
        proposal_site_finish(s, v, NULL);
    else
        mk_proposals_fail(s->proposals, &v->hash, "its committees are retired");
    mk_buf_done(&note);
}

/* The raise also applies to the successor of a committee that has retired since. */
static void quorum_work(const struct proposal_site *s, const struct mk_proposal_view *v)
{
    const size_t n_releases = proposal_site_present(s)->generations.n;
    struct mk_proposal_committees all = v->record.header.committees;
    struct mk_arena a = {0};
    struct mk_proposal_committee *newest = mk_arena_copy(&a, all.v, all.n * sizeof *all.v);
    struct mk_proposal_view now = *v;

    for (struct mk_proposal_committee *c = newest; c < newest + all.n; c++) {
        const struct mk_id *next;

        for (size_t k = 0;
             k < n_releases && (next = proposal_site_successor(s, &c->deployment, &a)) != NULL; k++)
            c->deployment = *next;
    }
    now.record.header.committees.v = newest;
    quorum_advance(s, &now);
    mk_arena_done(&a);
}

const struct proposal_kind quorum_kind = {.name = "quorum",
                                          .summarise = quorum_summarise,

                                          .work = quorum_work};
