/* bond_status.c - what a bond's owner learns of it: its state, why it is not ready, and waiting
 * until it is. */
#include "node/client/settled.h"
#include "node/network.h"
#include "node/client/carried.h"
#include "node/client/ended.h"
#include "node/request.h"

#include <internal/bond_hosts.h>
#include <internal/bond_records.h>
#include <internal/cause.h>
#include <internal/following.h>
#include <mosaik/distance.h>

#include <stdio.h>

#define BOND_RECORDS_MS 3000u /* for a linked peer to send the Deployments that it knows */

/** Are we linked to nodes that run components, while no known peer offers this one? */
static bool bond_only_others_run(const struct mk_bond *b)
{
    struct mk_network *n = b->network;
    struct mk_link *l = NULL;
    struct mk_peer_entry e;

    if (mk_discovery_count(n->discovery, &b->component.deployment) > 0)
        return false;
    while ((l = mk_net_next_link(n->net, l)) != NULL)
        if (mk_discovery_entry(n->discovery, &e, mk_link_peer(l)) == 0 && e.deployments.n > 0)
            return true;
    return false;
}

/** Has a proxy kept the member at that place from us, for the same reason as an earlier one? */
static bool bond_repeats_proxy(const struct mk_bond *b, size_t at)
{
    struct mk_discovery *d = b->network->discovery;
    const struct mk_id failure = mk_discovery_proxy_failure(d, &b->members[at]);

    for (size_t i = 0; i < at && !mk_id_is_zero(&failure); i++) {
        const struct mk_id earlier = mk_discovery_proxy_failure(d, &b->members[i]);

        if (mk_id_eq(&earlier, &failure))
            return true;
    }
    return false;
}

/** Each member that has no link, and how its last dial ended. */
static void bond_explain_dials(const struct mk_bond *b, char *out, size_t cap)
{
    char detail[MK_REASON_MAX];
    size_t used;
    unsigned close;

    used = (size_t)snprintf(out, cap, "%s", mk_bond_advice(b).text);
    if (used == 0 && bond_only_others_run(b))
        used = (size_t)snprintf(out, cap,
                                "other peers answer, but do not run this deployment (%.16s): its "
                                "members are down, or the file differs from theirs",
                                MK_HEX(&b->component.deployment));
    for (size_t i = 0; i < b->n_members && used < cap - 1; i++) {
        const struct mk_peer *p = &b->members[i];
        struct mk_fault why;

        if (mk_net_link(b->network->net, p) != NULL)
            continue;
        mk_discovery_diagnose(b->network->discovery, p, &close, detail);
        why = mk_close_explain(close, detail);
        if (bond_repeats_proxy(b, i))
            mk_fault(&why, 0, "likewise");
        used += (size_t)snprintf(out + used, cap - used, "%s%.16s: %s",
                                 used > 0 && out[used - 1] != ' ' ? "; " : "", MK_HEX(p), why.text);
    }
}

static struct mk_fault bond_last_said(const struct mk_bond *b)
{
    return mk_fault_tagged(b->said[0], b->said_cause);
}

void mk_bond_fault(const struct mk_bond *b, struct mk_fault *ret)
{
    *ret = (struct mk_fault){""};
    if (b->state == MK_BOND_READY)
        return;
    if (b->state == MK_BOND_FAILED || (!b->bound && b->why.text[0] != '\0')) {
        *ret = b->why;
    } else if (!b->bound) {
        mk_fault(ret, 0,
                 "no Deployment of this stable id, signed by the operator that the file names, is "
                 "known yet");
    } else if (mk_bond_ended_text(b) != NULL) {
        mk_fault_for(ret, 0, MK_CAUSE_RETIRED, "%s", mk_bond_ended_text(b));
    } else if (b->said[0][0] != '\0' && (!b->said_link_ended || mk_bond_linked(b) > 0)) {
        *ret = bond_last_said(b);
        mk_fault_from(ret, 0, ret, "%s%s", mk_bond_advice(b).text, ret->text);
    } else {
        bond_explain_dials(b, ret->text, sizeof ret->text);
    }
}

void mk_bond_why_unserved(const struct mk_bond *b, struct mk_fault *ret)
{
    mk_bond_fault(b, ret);
    if (ret->text[0] == '\0')
        *ret = bond_last_said(b);
}

void mk_bond_status(const struct mk_bond *b, struct mk_bond_status *ret)
{
    *ret = (struct mk_bond_status){.state = b->state, .stable_id = b->reference.stable_id};
    if (b->bound) {
        ret->deployment = b->component.deployment;
        ret->content_hash = b->content_hash;
        ret->version = b->version;
        ret->trust = *mk_reader_trust(b->memory);
        ret->epoch = mk_reader_epoch(b->memory);
        ret->members = (unsigned)b->n_members;
        ret->linked = mk_bond_linked(b);
        ret->certified_ms = mk_reader_newest_ms(b->memory);
    }
    if (b->state != MK_BOND_READY) {
        struct mk_fault why;

        mk_bond_fault(b, &why);
        (void)snprintf(ret->text, sizeof ret->text, "%s", why.text);
    }
}

bool mk_bond_said(const struct mk_bond *b, unsigned i, struct mk_str *ret)
{
    if (i >= MK_BOND_SAID_MAX || b->said[i][0] == '\0')
        return false;
    *ret = mk_str_of(b->said[i]);
    return true;
}

void mk_bond_watch(struct mk_bond *b, struct mk_bond_watch *w)
{
    w->next = b->watches;
    b->watches = w;
}

void mk_bond_unwatch(struct mk_bond *b, struct mk_bond_watch *w)
{
    for (struct mk_bond_watch **p = &b->watches; *p != NULL; p = &(*p)->next) {
        if (*p == w) {
            *p = w->next;
            return;
        }
    }
}

/* Is it being dialed for the first time, or has it taken the connection and not finished the
 * handshake? A paused or overloaded member does that, and it may be the one that is wanted. */
static bool bond_may_yet_answer(const struct mk_bond *b, const struct mk_peer *member)
{
    char detail[MK_REASON_MAX];
    unsigned close;

    mk_discovery_diagnose(b->network->discovery, member, &close, detail);
    return close == MK_CLOSE_BAD_HANDSHAKE || mk_net_first_dial(b->network->net, member);
}

/** All members that can be reached have said so, and no other may yet answer. */
static bool bond_is_elsewhere(const struct mk_bond *b)
{
    if (!b->bound || !b->probe.elsewhere || b->probe.asking)
        return false;
    if (b->probe.n_asked < mk_bond_linked(b)) /* one was linked after its turn */
        return false;
    for (size_t i = 0; i < b->n_members; i++) {
        if (bond_may_yet_answer(b, &b->members[i]))
            return false;
    }
    return true;
}

/* The operator's Deployment may yet move a bond that rebinds. */
bool mk_bond_has_ended(const struct mk_bond *b)
{
    bool has =
        b->state == MK_BOND_CONNECTING && mk_bond_ended_text(b) != NULL && !b->component.rebinds;

    for (size_t i = 0; has && i < b->n_members; i++)
        has = !bond_may_yet_answer(b, &b->members[i]);
    return has;
}

/* A member is linked: it is asked whether it runs this deployment. */
static bool bond_settled(void *arg)
{
    struct mk_bond *b = arg;

    if (mk_carried_is_asking(b) && b->state != MK_BOND_READY && b->state != MK_BOND_FAILED)
        return false;
    if (bond_is_elsewhere(b) || mk_bond_has_ended(b))
        return true;
    if (b->state == MK_BOND_READY && !b->probe.known && mk_bond_through_linked(b) == 0)
        mk_bond_probe_begin(b);
    return b->state == MK_BOND_FAILED ||
           (b->state == MK_BOND_READY && (b->probe.known || mk_bond_through_linked(b) > 0));
}

static bool bond_has_records(void *arg)
{
    const struct mk_bond *b = arg;
    bool has = b->version > 0 || !b->component.rebinds || b->state == MK_BOND_FAILED;

    for (size_t i = 0; !has && i < b->n_members; i++)
        has = mk_discovery_synced(b->network->discovery, &b->members[i]);
    for (size_t i = 0; !has && i < b->component.n_through; i++)
        has = mk_discovery_synced(b->network->discovery, &b->component.through[i]);
    return has;
}

static uint32_t bond_records_due_ms(struct mk_bond *b)
{
    struct mk_env *e = b->network->env;

    if (b->records_due_ns == 0)
        b->records_due_ns = mk_clock(e) + mk_bond_patience_ms(b, BOND_RECORDS_MS, 3) * MK_MS;
    return mk_request_left(e, b->records_due_ns);
}

bool mk_bond_awaits_records(struct mk_bond *b)
{
    if (b->state != MK_BOND_READY)
        return false;
    if (bond_has_records(b))
        b->records_due_ns = 1; /* a link that is dialed again brings no second wait */
    return bond_records_due_ms(b) > 0;
}

bool mk_bond_is_settled(struct mk_bond *b)
{
    return bond_settled(b) && (bond_has_records(b) || bond_records_due_ms(b) == 0);
}

/* An old file binds a replaced deployment until gossip brings the present one. A look-up would get
 * its last values, and the move would cancel a command. A peer may be too busy to gossip, so this
 * takes at most half of the caller's time. */
static void bond_wait_for_records(struct mk_bond *b, uint64_t deadline_ns)
{
    struct mk_env *e = b->network->env;
    const uint32_t due_ms = bond_records_due_ms(b), half_ms = mk_request_left(e, deadline_ns) / 2;

    mk_loop_run_until(e, bond_has_records, b, due_ms < half_ms ? due_ms : half_ms);
    mk_bond_advance(b);
    mk_loop_run_until(e, bond_settled, b, mk_request_left(e, deadline_ns) + 1);
}

int mk_bond_wait(struct mk_bond *b, uint32_t timeout_ms, struct mk_fault *reterr)
{
    uint64_t deadline_ns = mk_clock(b->network->env) + timeout_ms * MK_MS;

    if (b->probe.elsewhere)
        mk_bond_probe_begin(b); /* that was then */
    if (mk_loop_run_until(b->network->env, bond_settled, b, timeout_ms) && !bond_has_records(b))
        bond_wait_for_records(b, deadline_ns);
    return mk_bond_check_ready(b, timeout_ms, reterr);
}

static int bond_why_not_ready(const struct mk_bond *b, uint32_t timeout_ms, struct mk_fault *reterr)
{
    const struct mk_str label = b->reference.label;
    struct mk_fault why;

    mk_bond_fault(b, &why);
    if (b->state == MK_BOND_FAILED)
        return mk_fault_from(reterr, b->error, &why, "%s", why.text);
    if (mk_bond_ended_text(b) != NULL)
        return mk_fault(reterr, MK_ERETIRED, "%.*s: %s", (int)label.n, label.p, why.text);
    if (bond_is_elsewhere(b))
        return mk_fault_from(reterr, MK_EUNREACHABLE, &why,
                             "%.*s: not run by any member that can be reached: %s", (int)label.n,
                             label.p, why.text);
    return mk_fault_from(reterr, MK_EUNREACHABLE, &why, "%.*s: not reachable within %u ms: %s",
                         (int)label.n, label.p, timeout_ms, why.text);
}

int mk_bond_check_ready(struct mk_bond *b, uint32_t timeout_ms, struct mk_fault *reterr)
{
    int rv;

    if (b->state == MK_BOND_READY)
        return 0;
    rv = bond_why_not_ready(b, timeout_ms, reterr);
    mk_fault_set_effect(reterr, MK_EFFECT_NONE); /* waiting sends no command */
    return rv;
}
