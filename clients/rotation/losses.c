/* losses.c - the state that a rotation leaves behind, and how much of it there is. */
#include "rotation/internal.h"
#include "web/json.h"

#include <internal/code_key.h>

#define LOSSES_ASK_MS 2000u

/* The Chronicle is continued, or else archived. */
bool rotation_loses(const struct rotation_move *m)
{
    const struct coa_component *c = m->ends && !m->carries ? &m->change.before->component : NULL;

    return c != NULL && !(c->is_module && c->kind == COA_CHRONICLE);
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

/* A node of release 0.4.0 or older does not count a map's entries. */
static void losses_count(struct rotation_loss *io, const json_t *component)
{
    const json_t *surfaces = json_object_get(component, "surfaces");

    io->measured = surfaces != NULL;
    for (size_t i = 0; i < json_array_size(surfaces); i++) {
        const json_t *s = json_array_get(surfaces, i);

        io->commits += web_get_number(s, "index");
        io->has_entries |= web_has(s, "entries");
        io->entries += web_get_number(s, "entries");
    }
}

static struct rotation_loss losses_describe(struct rotation *r, const struct rotation_move *m,
                                            const struct mk_survey *survey, size_t committee)
{
    const struct coa_part *p = m->change.before;
    struct rotation_loss loss = {p->ref.role.p, p->component.reference.deployment, m->starts,
                                 .keeps_own_cards = m->starts && p->component.is_module &&
                                                    p->component.kind == COA_ATLAS};
    const struct mk_status_answer *a;
    struct mk_health health;
    json_t *node;

    if (m->starts && !p->component.is_module) {
        loss.obstacle = rotation_carry_obstacle(r, &m->change);
        loss.can_be_kept = loss.obstacle == NULL;
    }
    mk_survey_health(survey, &health, committee, &p->component.reference,
                     /* any_deployment= */ false);
    if (health.best < 0)
        return loss;
    a = mk_survey_member(survey, committee, (size_t)health.best);
    node = web_parse(mk_buf_bytes(&a->json), NULL);
    losses_count(&loss, json_array_get(json_object_get(node, "components"),
                                       (size_t)health.members[health.best].component));
    json_decref(node);
    return loss;
}

/* It asks under a fresh key, so that a dry run does not displace a rotation that is running. */
int rotation_measure_losses(struct rotation *r, rotation_loss_cb *cb)
{
    const struct coa_contacts *peers = &r->before.file.peers;
    struct mk_network *net = NULL;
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
    mk_survey_ask(survey, (uint32_t)mk_min(r->o->timeout_ms, LOSSES_ASK_MS));
    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        if (rotation_loses(m)) {
            const struct rotation_loss loss = losses_describe(r, m, survey, n++);

            cb(r->o->arg, &loss);
        }
    }
    mk_survey_free(survey);
    mk_network_close(net);
    return 0;
}
