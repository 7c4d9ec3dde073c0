/* upgrade_suspend.c - stops a member while its owner withdraws consent (member_parts.h).
 *
 * The member stops before it applies an entry. Abandoning the runs instead would make it vote to
 * skip inputs that are valid.
 *
 * Only the log can replace a module, and only that module can apply the log up to there. So the
 * member runs it again once its owner and a quorum have agreed to a replacement. Commands and
 * timers wait then. But queries run, so the nodes of such a quorum must be ready to replace the
 * module at once. */
#include "host/code/withdrawn.h"
#include "host/upgrade/member_parts.h"

#include <internal/code_hooks.h>
#include <mosaik/text.h>
#include <mosaik/world.h>

#define SUSPEND_SURVEY_MS 3000u
#define SUSPEND_SURVEYS 3u /* that fail in a row stop the member again; a node may just be busy */

/* --- whether a replacement can finish --------------------------------------------------------- */

struct suspend_survey {
    struct upgrade_round *round;
    struct mk_buf awaited;
};

static bool suspend_counts_cb(void *arg, const struct mk_peer *member,
                              const struct mk_proposal_view *v)
{
    struct suspend_survey *s = arg;

    if (v != NULL && (v->state == MK_PROPOSAL_READY || v->state == MK_PROPOSAL_DONE))
        return true;
    mk_buf_printf(&s->awaited, "%s%s", s->awaited.n > 0 ? ", " : "",
                  proposal_site_name(s->round->site, member, &s->round->arena));
    return false;
}

static void suspend_survey(struct upgrade_round *r, struct upgrade_offer *o)
{
    struct suspend_survey s = {r};
    const struct mk_proposal_survey survey = {o->hash, SUSPEND_SURVEY_MS, suspend_counts_cb, &s};
    const uint64_t began = mk_now(r->site->loop);
    uint64_t now;

    r->busy = true;
    if (began < o->survey_ns)
        return;
    if (mk_proposals_survey(r->site->proposals, &survey))
        o->surveys_left = SUSPEND_SURVEYS;
    else if (o->surveys_left > 0)
        o->surveys_left--;
    mk_fault(&o->awaited, 0, "%s", mk_buf_text(&s.awaited));
    mk_buf_done(&s.awaited);
    now = mk_now(r->site->loop);
    o->survey_ns = now + mk_max(now - began, MK_S); /* leaves time for the node's other work */
}

static void suspend_survey_all(struct upgrade_round *r)
{
    const struct upgrade_member *m = r->member;

    for (struct upgrade_offer *o = m->offers; o != NULL; o = o->next) {
        const bool is_ready = m->suspended ? o == r->ready : mk_now(r->site->loop) >= m->retry_ns;

        if (is_ready && o->agreed && o->verified && o->missing == 0 &&
            code_is_withdrawn(r->node->io, r->node->config, &o->terms.replaces))
            suspend_survey(r, o);
        else
            o->surveys_left = 0;
    }
}

/* --- stopping and resuming -------------------------------------------------------------------- */

static bool suspend_is_being_replaced(const struct upgrade_member *m, const struct mk_id *module)
{
    for (const struct upgrade_offer *o = m->offers; o != NULL; o = o->next) {
        if (o->agreed && o->surveys_left > 0 && mk_id_eq(&o->terms.replaces, module))
            return true;
    }
    return false;
}

/* A retired deployment keeps its last module, so its successors count too. They come before it. */
static bool suspend_was_replaced(const struct upgrade_member *all, const struct upgrade_member *m,
                                 const struct mk_id *module)
{
    for (const struct upgrade_member *x = all; x != m; x = x->next) {
        if (mk_id_eq(&x->subject.stable_id, &m->subject.stable_id) &&
            mk_id_among(module, x->running.v, mk_sub_sat(x->n_begun, 1)))
            return true;
    }
    return false;
}

/* A successor that keeps the state has no history until that arrives. An empty one begins with the
 * first module again. */
static size_t suspend_count_begun(const struct upgrade_node *node, const struct upgrade_member *m)
{
    struct mk_ids history = m->history.modules;
    struct mk_arena a = {0};
    size_t n;

    if (history.n == 0 && m->from.some)
        history = upgrade_history_read(node->io, node->config, &m->from.v, &a).modules;
    n = upgrade_common(history, m->running);
    mk_arena_done(&a);
    return n;
}

const struct mk_id *upgrade_apply_withdrawals(struct mk_node *n, const struct upgrade_node *node,
                                              const struct upgrade_member *all,
                                              struct upgrade_member *m)
{
    const struct mk_id *stops = NULL;
    uint32_t consents_from = 0;

    m->n_begun = mk_min(mk_max(m->n_begun, suspend_count_begun(node, m)), m->running.n);
    for (size_t i = mk_sub_sat(m->n_begun, 1); !m->is_replica && i < m->running.n; i++) {
        const struct mk_id *module = &m->running.v[i];

        if (!code_is_withdrawn(node->io, node->config, module) ||
            suspend_was_replaced(all, m, module))
            continue;
        consents_from = m->chain[i].revision + 1u;
        if (stops == NULL && !suspend_is_being_replaced(m, module))
            stops = module;
    }
    mk_node_consent_from(n, &m->deployment, consents_from);
    return stops;
}

void upgrade_suspend(struct mk_node *n, struct upgrade_member *m, const struct mk_id *module)
{
    struct mk_fault why;

    mk_fault_lacks_code(&why, "it", module,
                        "from which its owner has withdrawn consent; see `coalition host agree`");
    mk_node_stop_member(n, &m->deployment, &why);
    m->suspended = true;
}

static void suspend_resume(struct upgrade_round *r)
{
    const struct upgrade_node *node = r->node;
    struct mk_fault why = {{0}};

    upgrade_log(r->member, /* warning= */ false,
                "its member opens again, with its owner's consent");
    if (node->reopen(node->arg, &r->member->deployment, &why) != 0)
        node->failed(node->arg, why.text);
    upgrade_chain_reset(r->member);
    r->busy = true;
}

void upgrade_suspend_work(struct upgrade_round *r, const struct upgrade_member *all)
{
    struct upgrade_member *m = r->member;
    const struct mk_id *module;

    suspend_survey_all(r);
    module = upgrade_apply_withdrawals(r->site->node, r->node, all, m);
    if (module != NULL && !m->suspended) {
        mk_node_step_down(r->site->node, &m->deployment);
        upgrade_suspend(r->site->node, m, module);
    } else if (module == NULL && m->suspended && m->preparation == NULL) {
        suspend_resume(r);
    }
}
