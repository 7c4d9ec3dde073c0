/* health.c - see health.h. */
#include "health.h"
#include "host_names.h"
#include "options.h"

#include <internal/cause.h>
#include <internal/probes.h>
#include <string.h>

void health_put_name(json_t *o)
{
    const char *name = host_name_of(text_at(o, "peer"));

    if (name != NULL)
        json_object_set_new(o, "host_name", json_string(name));
    else
        json_object_del(o, "host_name");
}

json_t *health_node(const struct mk_status_answer *a)
{
    json_t *o = a->status == 0 ? json_loadb((const char *)a->json.p, a->json.n, 0, NULL) : NULL;
    const enum mk_cause cause = mk_fault_cause(&a->fault);

    if (o == NULL)
        o = json_pack("{s:s%, s:s, s:s*}", "peer", a->address.p, (size_t)mk_min(a->address.n, 64),
                      "error", a->status != 0 ? a->fault.text : "the answer is not JSON",
                      "error_cause", cause != MK_CAUSE_NONE ? mk_cause_name(cause) : NULL);
    json_object_set_new(o, "address", json_text(a->address));
    /* The link has authenticated the address's peer. The node's own claim might be another's id. */
    json_object_set_new(o, "peer", json_stringn(a->address.p, mk_min(a->address.n, MK_ID_HEX - 1)));
    health_put_name(o);
    return o;
}

void health_probe(struct mk_survey *s, uint32_t timeout_ms)
{
    mk_survey_probe(s, timeout_was_given() ? timeout_ms : MK_PROBE_WAIT_MS);
}

void health_read(struct health *ret, const struct mk_survey *s, size_t committee,
                 const struct mk_reference *r, bool any_deployment)
{
    mk_survey_health(s, &ret->verdict, committee, r, any_deployment);
    ret->is_undecided = mk_survey_is_undecided(s, committee);
    ret->reports.n = ret->n = ret->verdict.n;
    for (unsigned i = 0; i < ret->n; i++) {
        const struct mk_status_answer *a = mk_survey_member(s, committee, i);
        int at = ret->verdict.members[i].component;
        struct health_member *m = &ret->members[i];

        *m = (struct health_member){a->address, mk_survey_route(s, committee, i), health_node(a)};
        if (a->status == 0 && memcmp(m->route.p, a->address.p, 64) != 0)
            json_object_set_new(m->node, "through", json_stringn(m->route.p, 64));
        else if (a->status == 0 && !mk_str_eq(m->route, a->address))
            json_object_set_new(m->node, "answered_at", json_text(m->route));
        m->status = mk_peer_status_share(mk_survey_status(s, committee, i));
        m->said = at >= 0 ? mk_peer_component_at(m->status, (size_t)at) : &mk_no_component;
        m->component = m->said->json;
        ret->reports.v[i] = m->component;
    }
    ret->best = ret->verdict.best >= 0 ? &ret->members[ret->verdict.best] : NULL;
}

bool health_is_retired(const struct health *h)
{
    if (mk_reports_deny(&h->reports, "retired") && mk_reports_deny(&h->reports, "ended"))
        return false;
    for (unsigned i = 0; i < h->n; i++) {
        if (h->members[i].said->has_ended)
            return true;
    }
    return h->verdict.retired;
}

static bool health_links_without(const struct health *h, unsigned from, unsigned to,
                                 const struct mk_peer *relay)
{
    return mk_component_links_without(h->members[from].said, &h->verdict.members[to].peer, relay);
}

/* As in the library's verdict on a member, a leader needs links to a quorum. */
static bool health_can_spare_relay(const struct health *h, const struct mk_peer *relay)
{
    const bool is_simplex = mk_reports_say_simplex(&h->reports);
    const uint64_t needed = is_simplex ? h->best->said->trust.quorum : h->n / 2 + 1;

    for (unsigned a = 0; a < h->n; a++) {
        unsigned votes = 1;

        for (unsigned b = 0; b < h->n; b++)
            votes += b != a &&
                     health_links_without(h, a, b, relay) + health_links_without(h, b, a, relay) >=
                         (is_simplex ? 1 : 2);
        if (votes >= needed)
            return true;
    }
    return false;
}

const struct mk_peer *health_sole_relay(const struct health *h)
{
    for (unsigned i = 0; h->best != NULL && h->verdict.why[0] == '\0' && i < h->n; i++) {
        const struct mk_component_status *c = h->members[i].said;

        for (size_t k = 0; k < c->n_links; k++) {
            const struct mk_opt_peer *relay = &c->links[k].relay;

            if (relay->some &&
                !mk_peer_among(&relay->v, h->best->said->roster.v, h->best->said->roster.n) &&
                !health_can_spare_relay(h, &relay->v))
                return &relay->v;
        }
    }
    return NULL;
}

const char *health_own_problem(const struct mk_component_status *c)
{
    if (c->has_ended)
        return NULL;
    if (c->state == MK_REPORTED_FAILED || c->is_blocked_by_disk ||
        c->why.cause == MK_WHY_NO_MAJORITY)
        return c->why.text;
    return c->stall.is_reported ? c->writes_blocked.text : NULL;
}

void health_done(struct health *h)
{
    for (unsigned i = 0; i < h->n; i++) {
        json_decref(h->members[i].node);
        mk_peer_status_free(h->members[i].status);
    }
    *h = (struct health){.n = 0};
}
