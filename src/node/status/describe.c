/* describe.c - the protocol "config", and the questions of mosaik/describe.h.
 *
 * A retirement is asked for by "status", which members of every release answer. */
#include <internal/peer_status.h>
#include <mosaik/describe.h>

#include "node/node.h"
#include "node/status.h"

#include <internal/descent.h>
#include <mosaik/distance.h>
#include <mosaik/roster.h>

#include <stdio.h>
#include <string.h>

#define DESCRIBE_ASK_MS 2000u
#define DESCRIBE_TRIPS 4u

/* --- the member ------------------------------------------------------------------------------- */

void mk_node_describe(struct mk_node *n, const struct mk_id *deployment, struct mk_bytes config)
{
    struct mk_host *h = mk_node_host_of(n, deployment);

    if (h != NULL)
        h->config = mk_arena_bytes(&h->arena, config);
}

static void describe_on_message(struct mk_conv *c, struct mk_bytes m)
{
    (void)m;
    mk_conv_close(c, MK_CLOSE_MALFORMED, "config takes no messages");
}

static unsigned describe_accept(struct mk_service *s, struct mk_conv *c, struct mk_bytes first,
                                char detail[MK_REASON_MAX])
{
    static const struct mk_conv_cbs cbs = {.message = describe_on_message};
    const struct mk_host *h;
    struct mk_id deployment;

    if (mk_decode(&deployment, &mk_id_type, first, NULL, NULL) != 0) {
        snprintf(detail, MK_REASON_MAX, "config is opened with a deployment id");
        return MK_CLOSE_MALFORMED;
    }
    h = mk_node_host_of(mk_container_of(s, struct mk_node, describe), &deployment);
    if (h == NULL || h->config.n == 0) {
        snprintf(detail, MK_REASON_MAX, "it gives out no config of this deployment");
        return MK_CLOSE_OTHER_DEPLOYMENT;
    }
    c->cbs = &cbs;
    if (mk_conv_send(c, h->config) == 0)
        return 0;
    snprintf(detail, MK_REASON_MAX, "the config is larger than a message");
    return MK_CLOSE_TOO_LONG;
}

int mk_describe_serve(struct mk_node *n)
{
    n->describe = (struct mk_service){.proto = "config", .accept = describe_accept};
    return mk_net_serve(n->network->net, &n->describe);
}

/* --- the asker -------------------------------------------------------------------------------- */

void mk_member_ask_cancel(struct mk_member_ask *x)
{
    struct mk_conv *c = x->conv;

    x->conv = NULL;
    mk_timer_stop(&x->timer);
    if (c != NULL)
        mk_conv_close(c, MK_CLOSE_NONE, NULL);
}

static void describe_fail(struct mk_member_ask *x, int status, const char *why)
{
    struct mk_fault fault;

    mk_fault(&fault, status, "%s", why);
    mk_member_ask_cancel(x);
    x->cb(x, status, (struct mk_bytes){0}, &fault);
}

MK_STRUCT_DEFINE(mk_member_standing, "MemberStanding", MK_MEMBER_STANDING_TABLE)

static void describe_read_status(struct mk_member_standing *io, struct mk_bytes status,
                                 const struct mk_id *deployment)
{
    struct mk_peer_status *node = mk_peer_status_decode(status);
    const struct mk_component_status *c = mk_peer_component(node, deployment);

    if (c != NULL) {
        io->retired = c->is_marked;
        io->epoch = c->epoch;
        io->present_operator = c->operator_;
    }
    io->retired |= mk_peer_has_freed(node, deployment);
    mk_peer_status_free(node);
}

static void describe_on_answer(struct mk_conv *c, struct mk_bytes m)
{
    struct mk_member_ask *x = c->owner;
    struct mk_member_standing standing = {*mk_link_peer(c->link)};
    struct mk_buf copy = {0};

    if (x->what != MK_ASK_CONFIG)
        describe_read_status(&standing, m, &x->deployment);
    if (x->what == MK_ASK_RETIRED && !standing.retired) {
        describe_fail(x, MK_ENOTFOUND, "it knows no marker");
        return;
    }
    if (x->what == MK_ASK_STANDING)
        mk_encode(&copy, &mk_member_standing_type, &standing);
    if (x->what == MK_ASK_CONFIG)
        mk_buf_put(&copy, m.p, m.n);
    mk_member_ask_cancel(x);
    x->cb(x, 0, mk_buf_bytes(&copy), NULL);
    mk_buf_done(&copy);
}

static void describe_on_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    struct mk_member_ask *x = c->owner;

    x->conv = NULL;
    describe_fail(x, MK_EREFUSED,
                  close == MK_CLOSE_OTHER_DEPLOYMENT ? "a member does not give it out"
                                                     : mk_close_explain(close, detail).text);
}

static void describe_on_timeout(struct mk_timer *t)
{
    describe_fail(mk_container_of(t, struct mk_member_ask, timer), MK_ETIMEDOUT,
                  "a member did not answer");
}

int mk_bond_ask(struct mk_bond *b, struct mk_member_ask *x, enum mk_ask_for what)
{
    static const struct mk_conv_cbs cbs = {.message = describe_on_answer,
                                           .closed = describe_on_closed};
    struct mk_env *e = b->network->env;
    struct mk_link *link = NULL;
    struct mk_conv *conv;

    if (x->conv != NULL)
        return MK_EFULL;
    for (size_t i = 0; link == NULL && i < b->n_members; i++)
        link = mk_net_link(b->network->net, &b->members[x->turn++ % b->n_members]);
    if (link == NULL)
        return MK_EUNREACHABLE;
    x->what = what;
    x->deployment = b->component.deployment;
    if (mk_conv_open(link, &conv, what == MK_ASK_CONFIG ? "config" : "status",
                     what == MK_ASK_CONFIG ? MK_ID_BYTES(&x->deployment) : (struct mk_bytes){0},
                     &cbs, x) != 0)
        return MK_EFULL;
    x->conv = conv;
    x->timer.cb = describe_on_timeout;
    mk_timer_start(e, &x->timer,
                   mk_now(e) + mk_bond_patience_ms(b, DESCRIBE_ASK_MS, DESCRIBE_TRIPS) * MK_MS);
    return 0;
}

/* Hosts of an ended epoch may still run, and name the operator of their time. */
struct mk_opt_peer mk_bond_named_operator(struct mk_bond *b, bool *ret_is_appointed,
                                          const struct mk_member_standing *v, size_t n)
{
    const struct mk_roster *r = b->bound ? mk_bond_newest_roster(b) : NULL;

    if (r == NULL || !mk_trust_tolerates_liars(&b->component.trust, r->epoch))
        return (struct mk_opt_peer){0};
    for (size_t i = 0; i < n; i++) {
        size_t alike = 0;

        if (v[i].epoch > r->epoch)
            mk_succession_doubt(b);
        for (size_t k = 0; v[i].present_operator.some && k < n; k++)
            alike += v[k].epoch == r->epoch && mk_roster_has(r, &v[k].peer) &&
                     v[k].present_operator.some &&
                     mk_peer_eq(&v[k].present_operator.v, &v[i].present_operator.v);
        if (alike < mk_trust_quorum(&b->component.trust, r))
            continue;
        *ret_is_appointed =
            b->reference.operator_.some && !mk_peer_eq(&v[i].present_operator.v, &b->operator_);
        return v[i].present_operator;
    }
    return (struct mk_opt_peer){0};
}

int mk_bond_record(struct mk_bond *b, struct mk_deployment *ret)
{
    struct mk_deployment d;

    if (!b->bound || b->superseded ||
        mk_discovery_deployment(b->network->discovery, &d, &b->reference.stable_id,
                                &b->operator_) != 0 ||
        d.version != b->version || !mk_id_eq(&d.deployment, &b->component.deployment))
        return MK_ENOTFOUND;
    *ret = d;
    return 0;
}
