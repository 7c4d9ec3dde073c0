/* losses.c - the state that a rotation leaves behind, and how much of it there is. */
#include "rotation/internal.h"

#include <internal/asker.h>
#include <internal/code_key.h>
#include <mosaik/text.h>

#define LOSSES_ASK_MS 2000u

/* The Chronicle is continued, or else archived. */
bool rotation_loses(const struct rotation_move *m)
{
    const struct coa_component *c = m->ends && !m->carries ? &m->change.before->component : NULL;

    return c != NULL && !(c->is_module && c->kind == COA_CHRONICLE);
}

static bool losses_is_named(const struct rotation *r, const struct coa_part *p)
{
    for (const char *const *name = r->o->retire; name != NULL && *name != NULL; name++) {
        if (mk_str_is(p->ref.role, *name) || strcmp(MK_HEX(&p->ref.stable_id), *name) == 0)
            return true;
    }
    return false;
}

/* Clients would find nothing in its place. A new Atlas shows the earlier cards. */
static bool losses_is_emptied(const struct rotation_move *m)
{
    const struct coa_component *old =
        m->starts && !m->carries && m->change.before != NULL ? &m->change.before->component : NULL;

    return old != NULL &&
           !(old->is_module && (old->kind == COA_CHRONICLE || old->kind == COA_ATLAS));
}

static bool losses_carries_any(const struct rotation *r)
{
    bool carries = false;

    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++)
        carries |= m->carries;
    return carries;
}

static int losses_refuse_emptying(struct rotation *r, const struct rotation_move *m)
{
    const char *name = m->change.before->ref.role.p;
    const char *obstacle =
        m->change.before->component.is_module ? NULL : rotation_carry_obstacle(r, &m->change);

    if (r->proposal != NULL || r->keeps == ROTATION_KEEPS_NONE ||
        rotation_phase(r) != ROTATION_PHASE_NEW)
        return mk_fault(
            r->fault, MK_EREFUSED,
            "the rotation in %s was begun to leave the data of %s behind, so it does not "
            "go on with this command; to keep the data, %s",
            r->o->folder, name,
            r->proposal != NULL ? "repeat the command with --withdraw"
                                : "abandon it (docs/reference/manual-consent.md)");
    if (obstacle != NULL)
        return mk_fault(r->fault, MK_EREFUSED,
                        "the data of %s cannot be kept, so nothing was changed: %s", name,
                        obstacle);
    return mk_fault(
        r->fault, MK_EREFUSED,
        "the records of %s cannot be kept under a new fingerprint, so nothing was "
        "changed; %s",
        name,
        losses_carries_any(r)
            ? "rotate the organisms by themselves first, which keeps the fingerprint"
            : "undo the edit that changes it (docs/reference/rotations.md), or start the new "
              "coalition beside this one");
}

int rotation_check_losses(struct rotation *r)
{
    bool empties = false;

    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        const bool is_dropped = rotation_loses(m) && m->change.after == NULL &&
                                r->after.path != NULL && !losses_is_named(r, m->change.before);

        empties |= losses_is_emptied(m);
        if (losses_is_emptied(m) && !r->o->empties)
            return losses_refuse_emptying(r, m);
        if (is_dropped)
            return mk_fault(r->fault, MK_EREFUSED,
                            "%s lacks the module %s, so nothing was changed; put it back, or end "
                            "it with --retire %s",
                            rotation_file_to_edit(r), m->change.before->ref.role.p,
                            m->change.before->ref.role.p);
    }
    if (r->o->empties && !empties && losses_carries_any(r))
        return mk_fault(r->fault, MK_EINVALID,
                        "the rotation in %s keeps the data; go on without --empty", r->o->folder);
    return 0;
}

static bool losses_code_of(struct coa_code *ret, const struct coa_part *p)
{
    return p->component.organism != NULL && coa_code_of(ret, p->component.organism->config.content);
}

bool rotation_reverts_code(const struct rotation_move *m)
{
    struct coa_code old, new;

    return m->starts && rotation_loses(m) && losses_code_of(&old, m->change.before) &&
           losses_code_of(&new, m->change.after) && mk_id_eq(&old.module.hash, &new.module.hash);
}

static void losses_count(struct rotation_loss *io, const struct mk_component_status *c)
{
    io->measured = c->has_surfaces;
    for (size_t i = 0; i < c->n_surfaces; i++) {
        io->commits += c->surfaces[i].index;
        io->has_entries |= c->surfaces[i].has_entries;
        io->entries += c->surfaces[i].entries;
    }
}

static struct rotation_loss losses_describe(const struct rotation_move *m,
                                            const struct mk_survey *survey, size_t committee)
{
    const struct coa_part *p = m->change.before;
    struct rotation_loss loss = {p->ref.role.p, p->component.reference.deployment, m->starts,
                                 .keeps_own_cards = m->starts && p->component.is_module &&
                                                    p->component.kind == COA_ATLAS};
    struct mk_health health;

    mk_survey_health(survey, &health, committee, &p->component.reference,
                     /* any_deployment= */ false);
    if (health.best >= 0)
        losses_count(&loss,
                     mk_peer_component_at(mk_survey_status(survey, committee, (size_t)health.best),
                                          (size_t)health.members[health.best].component));
    return loss;
}

/* It asks under a fresh key, so that a dry run does not displace a rotation that is running. */
int rotation_measure_losses(struct rotation *r, rotation_loss_cb *cb)
{
    const struct coa_contacts *peers = &r->before.file.peers;
    struct mk_network *net = NULL;
    const struct mk_key *asker = NULL;
    struct mk_survey *survey;
    size_t n = 0;
    const int rv = mk_network_open(r->o->loop, &net, &(struct mk_network_options){0}, r->fault);

    if (rv != 0)
        return rv;
    for (size_t i = 0; i < peers->n; i++)
        mk_network_hint(net, peers->v[i].address, NULL);
    survey = mk_survey_new(net);
    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        if (rotation_loses(m))
            mk_survey_add(survey, &m->change.before->component.reference);
    }
    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        const struct mk_key *key;
        struct rotation_loss loss;

        if (!rotation_loses(m))
            continue;
        /* Where readers are gated, a stranger gets no count of entries. */
        key = rotation_key(r, &m->change.before->component.reference.operator_);
        if (key == NULL && r->o->keys.n > 0)
            key = &r->o->keys.v[0];
        if (key != NULL)
            mk_network_ask_as(net, key);
        if (n == 0 || key != asker)
            mk_survey_ask(survey, (uint32_t)mk_min(r->o->timeout_ms, LOSSES_ASK_MS));
        asker = key;
        loss = losses_describe(m, survey, n++);
        cb(r->o->arg, &loss);
    }
    mk_survey_free(survey);
    mk_network_close(net);
    return 0;
}
