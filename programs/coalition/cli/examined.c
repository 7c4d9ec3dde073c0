/* examined.c - see examined.h. */
#include "examined.h"
#include "target.h"

#include <string.h>

struct opening {
    struct examined *e;
    struct reach reach;
    uint32_t fetch_ms;
    int status; /* of the first file that did not open */
};

static void examined_share_hints(struct agent *first, struct agent *a)
{
    for (size_t i = 0; i < a->file.peers.n; i++)
        mk_network_hint(first->net, a->file.peers.v[i].address, NULL);
}

/* NULL: it does not open. */
static struct agent *examined_agent(struct opening *o, const char *file)
{
    struct examined *e = o->e;
    struct agent *a = &e->agents[e->n_agents];
    int status;

    for (size_t i = 0; i < e->n_agents; i++) {
        if (strcmp(e->files[i], file) == 0)
            return &e->agents[i];
    }
    status = agent_open(a, file, &o->reach);
    if (status != 0) {
        agent_close(a);
        o->status = o->status != 0 ? o->status : status;
        return NULL;
    }
    if (o->fetch_ms > 0)
        agent_fetch_all(a, o->fetch_ms);
    if (e->n_agents > 0)
        examined_share_hints(e->agents, a);
    /* Two networks under one key would displace each other's links. */
    o->reach = (struct reach){.loop = e->agents->loop};
    e->files[e->n_agents++] = file;
    return a;
}

static void examined_add(struct examined *e, struct examined_committee c)
{
    const struct mk_reference *r = &c.component.reference;

    for (size_t i = 0; i < e->n; i++) {
        struct mk_reference *known = &e->v[i].component.reference;

        if (!mk_id_eq(&known->stable_id, &r->stable_id))
            continue;
        if (!known->has_version0 && r->has_version0 && !c.of_release) {
            e->v[i] = c;
            return;
        }
        if (!r->has_version0 || mk_id_eq(&known->deployment, &r->deployment))
            return;
        c.component.reference.label = known->label; /* its role, which its own file lacks */
    }
    e->v = mk_realloc(e->v, (e->n + 1) * sizeof *e->v);
    e->v[e->n++] = c;
}

static void examined_add_file(struct opening *o, const char *file)
{
    const size_t known = o->e->n_agents;
    struct agent *a = examined_agent(o, file);
    struct component *v = NULL;
    const size_t n = o->e->n_agents > known ? agent_components(a, &v) : 0;

    for (size_t i = 0; i < n; i++)
        examined_add(o->e, (struct examined_committee){a, v[i]});
}

/* Marks the committees that c replaces, and returns the last of them; NULL: there is none. */
static const struct examined_committee *examined_succeed(struct examined *e,
                                                         const struct rotation_component *c)
{
    const struct examined_committee *found = NULL;

    for (size_t i = 0; c->replaces.some && i < e->n; i++) {
        const struct mk_reference *r = &e->v[i].component.reference;

        if (mk_id_eq(&r->stable_id, &c->replaces.v) && !mk_id_eq(&r->deployment, &c->deployment)) {
            e->v[i].has_successor = true;
            found = &e->v[i];
        }
    }
    return found;
}

/* The manifest says enough to ask the members of a committee whose file cannot be read. */
static void examined_add_successor(struct examined *e, const struct examined_committee *old,
                                   const struct rotation_component *c)
{
    struct examined_committee next = {old->agent, old->component, .of_release = true};
    struct mk_reference *r = &next.component.reference;

    r->stable_id = c->stable_id;
    r->content_hash.some = false;
    r->has_version0 = true;
    r->deployment = c->deployment;
    r->roster = (struct mk_roster){.deployment = c->deployment, .epoch = 1, .peers = c->peers};
    examined_add(e, next);
}

static void examined_add_released(struct opening *o, const struct generation *x,
                                  const struct rotation_component *c)
{
    struct examined *e = o->e;
    const struct examined_committee *old = examined_succeed(e, c);
    const char *file = mk_files_join(&e->generations.arena, x->folder, c->file);
    struct component *v = NULL;
    struct agent *a;
    size_t n;

    if (old == NULL && !generations_runs(&e->generations, c))
        return;
    if (old != NULL && generations_lacks_code(file)) {
        examined_add_successor(e, old, c);
        return;
    }
    a = examined_agent(o, file);
    n = a != NULL ? agent_components(a, &v) : 0;
    for (size_t i = 0; i < n; i++) {
        if (mk_id_eq(&v[i].reference.deployment, &c->deployment))
            examined_add(e, (struct examined_committee){a, v[i], .of_release = true});
    }
}

static void examined_add_stated(struct opening *o, const char *path)
{
    struct generations *g = &o->e->generations;
    const char *stated = target_stated_file(path);

    if (g->config == NULL || (g->n == 0 && stated != path))
        examined_add_file(o, path);
    else if (stated != path)
        examined_add_file(o, stated);
    for (size_t i = 0; g->config != NULL && stated == path && i < g->node.n_components; i++)
        examined_add_file(o, mk_files_beside(&g->arena, g->config, g->node.components[i].file));
}

int examined_open(struct examined *ret, const char *path, const struct reach *r, uint32_t fetch_ms)
{
    struct opening o = {ret, r != NULL ? *r : (struct reach){0}, fetch_ms};
    struct generations *g = &ret->generations;
    size_t most;

    *ret = (struct examined){0};
    generations_read(g, path);
    most = 1 + g->node.n_components;
    for (size_t k = 0; k < g->n; k++)
        most += g->v[k].manifest.components.n;
    ret->agents = mk_alloc(most * sizeof *ret->agents);
    ret->files = mk_arena_take(&g->arena, most * sizeof *ret->files);
    examined_add_stated(&o, path);
    for (size_t k = 0; k < g->n; k++) {
        for (size_t i = 0; i < g->v[k].manifest.components.n; i++)
            examined_add_released(&o, &g->v[k], &g->v[k].manifest.components.v[i]);
    }
    for (size_t i = 0; i < ret->n; i++) {
        const struct mk_reference *of = &ret->v[i].component.reference;

        ret->v[i].ended = generations_has_ended(g, &of->stable_id, &of->deployment);
    }
    return o.status;
}

void examined_close(struct examined *e)
{
    while (e->n_agents > 0) /* the first one owns the loop */
        agent_close(&e->agents[--e->n_agents]);
    mk_free(e->agents);
    mk_free(e->v);
    generations_done(&e->generations);
}

int examined_find(struct examined *e, const char *name, struct examined_committee *ret)
{
    const struct examined_committee *found = NULL;

    for (size_t i = 0; e->n_agents > 1 && i < e->n; i++) {
        if (agent_is_named(&e->v[i].component, name) && (found == NULL || found->ended))
            found = &e->v[i];
    }
    if (found != NULL) {
        *ret = *found;
        return 0;
    }
    if (e->n_agents == 0)
        return complain(STATUS_CHECK, "%s: no such component; this node runs none", name);
    *ret = (struct examined_committee){&e->agents[e->n_agents - 1]};
    return agent_find(ret->agent, name, &ret->component);
}

struct mk_survey *examined_survey(const struct examined *e, uint32_t timeout_ms)
{
    struct mk_survey *s = e->n_agents > 0 ? mk_survey_new(e->agents->net) : NULL;

    for (size_t i = 0; i < e->n; i++)
        mk_survey_add(s, &e->v[i].component.reference);
    if (s != NULL)
        mk_survey_ask(s, timeout_ms);
    return s;
}

/* Without an operator, who might have signed a newer one, a file says what deployment it is. */
void examined_health(struct health *ret, const struct examined *e, const struct mk_survey *s,
                     size_t i)
{
    const struct examined_committee *c = &e->v[i];
    const struct mk_reference *r = &c->component.reference;
    const bool exact = c->of_release || c->has_successor || !r->operator_.some;

    health_read(ret, s, i, r, !r->has_version0 || !exact);
}
