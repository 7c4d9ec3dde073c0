/* finish_kind.c - see finish_kind.h.
 *
 * The proposal names the rules, and those never go back. So old consent can begin nothing else. */
#include "host/finish_kind.h"

#include <internal/cleanup.h>
#include <internal/gather.h>
#include <mosaik/text.h>

MK_STRUCT_DEFINE(finish_goal, "FinishGoal", FINISH_GOAL_TABLE)
MK_SEQ_DEFINE(finish_goals, finish_goal, MK_PROPOSAL_COMMITTEES_MAX, 0)

int finish_kind_read(struct finish_goals *ret, const struct mk_proposal_header *h,
                     struct mk_arena *a, struct mk_fault *reterr)
{
    struct finish_goals goals = {};

    MK_TRY(mk_decode(&goals, &finish_goals_type, h->body, a, reterr));
    if (goals.n != h->committees.n || h->content.size > 0)
        return mk_fault(reterr, MK_EMALFORMED,
                        "finishing an upgrade takes one goal for each committee, and no content");
    *ret = goals;
    return 0;
}

static int finish_summarise(const struct proposal_site *s, struct mk_buf *text,
                            const struct mk_proposal_header *h, struct mk_fault *reterr)
{
    MK_AUTO_ARENA(arena);
    struct finish_goals goals;

    MK_TRY(finish_kind_read(&goals, h, &arena, reterr));
    mk_buf_put_str(text, "finish the upgrade without every host in ");
    proposal_site_put_committees(s, text, h);
    return 0;
}

static void finish_work(const struct proposal_site *s, const struct mk_proposal_view *v)
{
    const struct mk_proposal_committees *all = &v->record.header.committees;
    MK_AUTO_ARENA(arena);
    const char *waits = NULL, *failure = NULL;
    struct finish_goals goals = {};
    struct mk_fault why = {};
    size_t done = 0;

    if (finish_kind_read(&goals, &v->record.header, &arena, &why) != 0)
        failure = why.text;
    for (size_t i = 0; i < goals.n; i++) {
        const struct mk_id *deployment = &all->v[i].deployment;
        const char *label = proposal_site_label(s, deployment), *text;
        const int rv = mk_gather_finish(s->node, deployment, goals.v[i].protocol,
                                        goals.v[i].revision, &v->record, &why);

        done += rv == MK_EEXISTS;
        if (rv == MK_EEXISTS || rv == MK_ENOTFOUND || rv == MK_ERETIRED)
            continue;
        text = mk_arena_printf(&arena, "%s: %s", label != NULL ? label : "a committee",
                               rv == 0 ? "it begins once a quorum of the hosts that agree runs the "
                                         "proposer's program"
                                       : why.text);
        if (rv == MK_EREFUSED)
            failure = text;
        else if (waits == NULL)
            waits = text;
    }
    if (waits != NULL)
        mk_proposals_note(s->proposals, &v->hash,
                          mk_proposal_agreed_by(&v->record, s->self) ? waits : "");
    else if (failure != NULL || done == 0)
        mk_proposals_fail(s->proposals, &v->hash,
                          failure != NULL ? failure : "its committees are retired");
    else
        proposal_site_finish(s, v, NULL);
}

const struct proposal_kind finish_kind = {
    .name = "finish", .summarise = finish_summarise, .work = finish_work};
