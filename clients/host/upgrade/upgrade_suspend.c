/* upgrade_suspend.c - stops a member while its owner withdraws consent (member_parts.h).
 *
 * The member stops before it applies an entry. Abandoning the runs instead would make it vote to
 * skip inputs that are valid.
 *
 * Only the log can replace a module, and only that module can apply the log up to there. So the
 * member runs it again once its owner and a quorum have agreed to a replacement. */
#include "host/code/withdrawn.h"
#include "host/upgrade/member_parts.h"

#include <mosaik/text.h>

static bool suspend_is_being_replaced(const struct upgrade_member *m, const struct mk_id *module)
{
    for (const struct upgrade_offer *o = m->offers; o != NULL; o = o->next) {
        if (o->agreed && o->verified && o->missing == 0 && mk_id_eq(&o->terms.replaces, module))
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

const struct mk_id *upgrade_withdrawn_module(const struct upgrade_node *node,
                                             const struct upgrade_member *all,
                                             struct upgrade_member *m)
{
    m->n_begun = mk_min(mk_max(m->n_begun, suspend_count_begun(node, m)), m->running.n);
    for (size_t i = mk_sub_sat(m->n_begun, 1); !m->is_replica && i < m->running.n; i++) {
        const struct mk_id *module = &m->running.v[i];

        if (code_is_withdrawn(node->io, node->config, module) &&
            !suspend_is_being_replaced(m, module) && !suspend_was_replaced(all, m, module))
            return module;
    }
    return NULL;
}

void upgrade_suspend(struct mk_node *n, struct upgrade_member *m, const struct mk_id *module)
{
    struct mk_fault why;

    mk_fault(&why, 0,
             "it " CODE_PHRASE_LACKS
             "%s, from which its owner has withdrawn consent; see `coalition host agree`",
             MK_HEX(module));
    mk_node_stop_member(n, &m->deployment, why.text);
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
    const struct mk_id *module = upgrade_withdrawn_module(r->node, all, m);

    if (module != NULL && !m->suspended) {
        mk_node_step_down(r->site->node, &m->deployment);
        upgrade_suspend(r->site->node, m, module);
    } else if (module == NULL && m->suspended && m->preparation == NULL) {
        suspend_resume(r);
    }
}
