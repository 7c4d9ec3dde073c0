/* examined.c - see examined.h. */
#include "examined.h"
#include "host_names.h"
#include "target.h"

#include <internal/following.h>

#include <string.h>

struct opening {
    struct examined *e;
    struct reach reach;
    uint32_t fetch_ms;
    uint64_t fetch_deadline; /* of all files together */
    int status;              /* of the first file that did not open */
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
    if (e->node.dir != NULL)
        agent_learn_node(a, e->node.dir);
    if (o->fetch_ms > 0) /* it takes a quarter of the time that it is given */
        agent_fetch_all(a,
                        (uint32_t)mk_min(o->fetch_ms, UINT64_C(4) * left_until(o->fetch_deadline)));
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
        if (!r->has_version0 || mk_id_eq(&known->deployment, &r->deployment)) {
            e->v[i].of_release |= c.of_release;
            return;
        }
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
    const char *file = mk_files_join(&e->node.generations.arena, x->folder, c->file);
    struct component *v = NULL;
    struct agent *a;
    size_t n;

    if (old == NULL && !generations_runs(&e->node.generations, c))
        return;
    if (old != NULL && generations_lacks_code(program_io(), file)) {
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

/** Does a file of the node file add anything? One that cannot be read is opened for its error. */
static bool examined_lacks(const struct examined *e, const char *file)
{
    for (const struct present_component *c = e->node.v; c < e->node.v + e->node.n; c++) {
        bool listed = !c->reference.has_version0;

        for (size_t i = 0; i < e->n; i++)
            listed |= mk_id_eq(&e->v[i].component.reference.deployment, &c->deployment);
        if (!listed && strcmp(c->file, file) == 0)
            return true;
    }
    return e->node.file == NULL && !present_has_read(&e->node, file);
}

/* A node file may name several files, and a component that the coalition no longer lists. */
static void examined_add_node(struct opening *o, const char *path)
{
    struct present *p = &o->e->node;

    host_names_learn(p->hosts);
    if (target_kind_of(path) == TARGET_SOCIETY)
        examined_add_file(o, path);
    else if (p->file != NULL)
        examined_add_file(o, present_view(p));
    for (size_t i = 0; i < p->generations.node.n_components; i++) {
        const char *file = mk_files_beside(&p->generations.arena, p->generations.config,
                                           p->generations.node.components[i].file);

        for (size_t k = 0; k < p->n; k++)
            file = strcmp(p->v[k].stated, file) == 0 ? p->v[k].file : file;
        if (examined_lacks(o->e, file))
            examined_add_file(o, file);
    }
    for (size_t i = 0; o->e->n_agents > 0 && i < p->later.n; i++)
        mk_network_hint(o->e->agents->net, p->later.v[i].address, NULL);
}

static void examined_drop_ended(struct examined *e)
{
    size_t n = 0;

    for (size_t i = 0; i < e->n; i++) {
        const struct mk_reference *r = &e->v[i].component.reference;

        if (!present_has_ended(&e->node, &r->stable_id, r->has_version0 ? &r->deployment : NULL))
            e->v[n++] = e->v[i];
    }
    e->n = n;
}

int examined_open(struct examined *ret, const char *path, const struct reach *r, uint32_t fetch_ms)
{
    struct opening o = {ret, r != NULL ? *r : (struct reach){0}, fetch_ms,
                        deadline_in(fetch_ms / 4)};
    struct generations *g = &ret->node.generations;
    size_t most;

    *ret = (struct examined){0};
    (void)present_read(&ret->node, path, NULL); /* a file that does not open is reported below */
    most = 1 + g->node.n_components;
    for (size_t k = 0; k < g->n; k++)
        most += g->v[k].manifest.components.n;
    ret->agents = mk_alloc(most * sizeof *ret->agents);
    ret->files = mk_arena_take(&g->arena, most * sizeof *ret->files);
    if (g->config != NULL)
        examined_add_node(&o, path);
    else
        examined_add_file(&o, path);
    for (size_t k = 0; k < g->n; k++) {
        for (size_t i = 0; i < g->v[k].manifest.components.n; i++) {
            const struct rotation_component *c = &g->v[k].manifest.components.v[i];

            if (!present_has_ended(&ret->node, &c->stable_id, &c->deployment))
                examined_add_released(&o, &g->v[k], c);
        }
    }
    examined_drop_ended(ret);
    return o.status;
}

void examined_close(struct examined *e)
{
    while (e->n_agents > 0) /* the first one owns the loop */
        agent_close(&e->agents[--e->n_agents]);
    mk_free(e->agents);
    mk_free(e->v);
    present_done(&e->node);
}

int examined_find(struct examined *e, const char *name, struct examined_committee *ret)
{
    const struct examined_committee *found = NULL;

    for (size_t i = 0; e->n_agents > 1 && i < e->n; i++) {
        if (found == NULL && agent_is_named(&e->v[i].component, name))
            found = &e->v[i];
    }
    if (found != NULL) {
        *ret = *found;
        return 0;
    }
    if (e->n_agents == 0)
        return complain_because(STATUS_CHECK, MK_CAUSE_NOT_FOUND,
                                "%s: no such component; this node runs none", name);
    *ret = (struct examined_committee){&e->agents[e->n_agents - 1]};
    return agent_find(ret->agent, name, &ret->component);
}

bool examined_may_be_old(const struct examined *e)
{
    return e->node.generations.config == NULL && e->node.generations.n == 0;
}

struct mk_survey *examined_survey(const struct examined *e, uint32_t timeout_ms, bool probes)
{
    struct mk_survey *s = e->n_agents > 0 ? mk_survey_new(e->agents->net) : NULL;

    if (s != NULL && examined_may_be_old(e))
        mk_survey_follow(s, MK_FOLLOW_IF_GONE);
    for (size_t i = 0; i < e->n; i++)
        mk_survey_add(s, &e->v[i].component.reference);
    if (s != NULL && probes)
        health_probe(s, timeout_ms);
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
