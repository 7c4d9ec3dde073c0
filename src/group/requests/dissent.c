/* dissent.c - a client's report that members have signed different answers to one query.
 *
 * The client is not trusted, so only signatures count. They are no proof of a lie: a native query
 * may read a clock or a file. So the owner is warned, and no member is dropped. */
#include "group/core/core.h"
#include "group/core/wake.h"
#include "group/requests/polled.h"

#include <inttypes.h>
#include <stdio.h>

#define DISSENT_PAUSE_NS MK_S /* of one conversation; a report costs a verification a member */
#define DISSENT_SHOWN_NS (86400 * MK_S) /* so that a daily `doctor` sees it */

static bool dissent_is_signed(const struct mk_exec_conv *x, const struct mk_exec_dissent *report)
{
    struct mk_vouch_subject subject = {x->g->deployment, *mk_link_peer(x->conv->link),
                                       report->query};

    for (size_t i = 0; i < report->answers.n; i++) {
        const struct mk_signed_answer *a = &report->answers.v[i];
        struct mk_head head;

        subject.outcome = a->outcome;
        head = mk_vouch_head(&subject, report->epoch, report->entry, a->time_ms);
        if (!mk_roster_has(mk_state_roster(x->g->st), &a->member) ||
            mk_head_verify(&head, &a->member, &a->signature) != 0)
            return false;
        for (size_t k = 0; k < i; k++) {
            if (mk_peer_eq(&report->answers.v[k].member, &a->member))
                return false;
        }
    }
    return true;
}

static size_t dissent_count_like(const struct mk_signed_answers *all,
                                 const struct mk_signed_answer *a)
{
    size_t n = 0;

    for (size_t i = 0; i < all->n; i++)
        n += mk_id_eq(&all->v[i].outcome, &a->outcome);
    return n;
}

void mk_dissent_received(struct mk_exec_conv *x, const struct mk_exec_dissent *report)
{
    struct mk_group *g = x->g;
    const struct mk_signed_answers *all = &report->answers;
    const struct mk_signed_answer *most = all->v, *least = all->v;
    struct mk_dissent_notice *notice;
    bool is_outvoted;
    size_t alike;

    if (all->n < 2 || report->epoch != g->reseat.roster.epoch || mk_now(g->env) < x->dissent_ns)
        return;
    x->dissent_ns = mk_now(g->env) + DISSENT_PAUSE_NS;
    for (const struct mk_signed_answer *a = all->v; a < all->v + all->n; a++) {
        if (dissent_count_like(all, a) > dissent_count_like(all, most))
            most = a;
    }
    while (least < all->v + all->n && mk_id_eq(&least->outcome, &most->outcome))
        least++;
    if (least == all->v + all->n || !dissent_is_signed(x, report))
        return;
    alike = dissent_count_like(all, most);
    is_outvoted =
        alike >= mk_max(2, mk_trust_to_forge(mk_state_trust(g->st), mk_state_roster(g->st)));
    notice = is_outvoted ? &g->notices.outvoted : &g->notices.split;
    *notice = (struct mk_dissent_notice){.ns = mk_now(g->env),
                                         .epoch = report->epoch,
                                         .member = least->member,
                                         .other = most->member,
                                         .is_pair = all->n == 2};
    if (is_outvoted)
        (void)snprintf(
            notice->text, sizeof notice->text,
            "member %.16s has signed another answer to a query than %zu other members, at "
            "entry %" PRIu64,
            MK_HEX(&least->member), alike, report->entry);
    else
        (void)snprintf(notice->text, sizeof notice->text,
                       "member %.16s and member %.16s have signed different answers to a query, at "
                       "entry %" PRIu64,
                       MK_HEX(&least->member), MK_HEX(&most->member), report->entry);
    mk_group_changed(g);
}

static bool dissent_is_shown(const struct mk_group *g, const struct mk_dissent_notice *notice)
{
    return notice->text[0] != '\0' && notice->epoch == g->reseat.roster.epoch &&
           mk_now(g->env) < notice->ns + DISSENT_SHOWN_NS;
}

/* A member that merely differs from an outvoted one is not suspected. */
static bool dissent_is_explained(const struct mk_group *g, const struct mk_dissent_notice *split)
{
    const struct mk_dissent_notice *outvoted = &g->notices.outvoted;

    return split->is_pair && dissent_is_shown(g, outvoted) &&
           (mk_peer_eq(&split->member, &outvoted->member) ||
            mk_peer_eq(&split->other, &outvoted->member));
}

const char *mk_group_dissent(const struct mk_group *g, bool outvoted, uint64_t *ret_age_ms)
{
    const struct mk_dissent_notice *notice = outvoted ? &g->notices.outvoted : &g->notices.split;

    *ret_age_ms = mk_sub_sat(mk_now(g->env), notice->ns) / MK_MS;
    return dissent_is_shown(g, notice) && !dissent_is_explained(g, notice) ? notice->text : NULL;
}
