/* probe.c - does any member that a bond is linked to run its deployment?
 *
 * A link says only that the peer is there. A caller that waits for a bond wants to know that the
 * component is: so a member is greeted as before a command ("exec"), and behind that under a name
 * that nobody serves. Both are answered in their order: when the second is refused and the first is
 * not, the deployment is run there, whether or not we are admitted. A member that does not run it
 * refuses the first by name, and the next one is asked. When all that are linked said so, the bond
 * is not ready, and they are asked again every second: the component may be on its way.
 *
 * Where members may lie, one that does not answer soon is passed over. */
#include "reader/client_int.h"
#include "node/client/carried.h"
#include "node/network.h"

#include <internal/cause.h>

#include <stdio.h>
#include <string.h>

#define AGAIN_MS 1000u
#define PROBE_SILENT_MS 150u     /* and as much again for each member that was passed over */
#define PROBE_SILENT_MAX_NS MK_S /* whatever its link claims */
#define NOBODYS "any?"           /* no service has this name */

static void probe_ask_next(struct mk_bond *b);

static void probe_no_message(struct mk_conv *c, struct mk_bytes m)
{
    mk_conv_consumed(c, m.n);
}

static void probe_ended(struct mk_bond *b, bool elsewhere)
{
    struct mk_bond_probe *p = &b->probe;
    bool news = elsewhere && !p->elsewhere;

    mk_timer_stop(&p->again);
    p->asking = false;
    p->known = !elsewhere;
    p->elsewhere = elsewhere;
    if (elsewhere)
        mk_timer_start(b->network->env, &p->again, mk_now(b->network->env) + AGAIN_MS * MK_MS);
    if (elsewhere)
        mk_carried_doubt(b);
    if (news && p->close != MK_CLOSE_NONE)
        mk_bond_note(b, &p->peer, p->close, &p->why);
    mk_bond_advance(b);
}

static void probe_greeting_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    struct mk_bond_probe *p = c->owner;

    p->greeting = NULL;
    p->close = close;
    p->why = mk_conv_close_fault(c, detail);
    if (mk_fault_cause(&p->why) == MK_CAUSE_EARLIER_EPOCH)
        mk_container_of(p, struct mk_bond, probe)->contradicted = true;
}

/* Only the tombstone of a carried state speaks first. A bond that can move is not ready there. */
static void probe_greeting_answered(struct mk_conv *c, struct mk_bytes m)
{
    struct mk_bond_probe *p = c->owner;

    mk_conv_consumed(c, m.n);
    if (!mk_carried_expect(mk_container_of(p, struct mk_bond, probe)))
        return;
    p->greeting = NULL;
    p->close = MK_CLOSE_OTHER_DEPLOYMENT;
    p->why = (struct mk_fault){MK_CARRY_RULE};
    mk_conv_close(c, MK_CLOSE_NONE, NULL);
}

static void probe_behind_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    struct mk_bond_probe *p = c->owner;
    struct mk_bond *b = mk_container_of(p, struct mk_bond, probe);

    (void)close;
    (void)detail;
    p->behind = NULL;
    if (p->greeting == NULL && p->close == MK_CLOSE_OTHER_DEPLOYMENT) {
        probe_ask_next(b);
        return;
    }
    if (p->greeting != NULL)
        mk_conv_close(p->greeting, MK_CLOSE_NONE, NULL);
    p->greeting = NULL;
    probe_ended(b, /* elsewhere= */ false);
}

static void probe_close(struct mk_bond_probe *p)
{
    if (p->greeting != NULL)
        mk_conv_close(p->greeting, MK_CLOSE_NONE, NULL);
    if (p->behind != NULL)
        mk_conv_close(p->behind, MK_CLOSE_NONE, NULL);
    p->greeting = p->behind = NULL;
}

static void probe_limit_wait(struct mk_bond *b, const struct mk_link *link)
{
    struct mk_env *e = b->network->env;
    const uint64_t ns = mk_min(mk_link_patience_ns(link, PROBE_SILENT_MS, 2), PROBE_SILENT_MAX_NS);

    if (b->component.trust.rule != MK_TRUST_ALL)
        mk_timer_start(e, &b->probe.again, mk_now(e) + ns * (1 + b->probe.n_silent));
}

static int probe_greet(struct mk_bond *b, struct mk_link *link)
{
    static const struct mk_conv_cbs greeting = {.message = probe_greeting_answered,
                                                .closed = probe_greeting_closed};
    static const struct mk_conv_cbs behind = {.message = probe_no_message,
                                              .closed = probe_behind_closed};
    struct mk_bond_probe *p = &b->probe;
    struct mk_bytes shown[MK_TICKETS_MAX];
    struct mk_exec_hello hello = {.deployment = b->component.deployment,
                                  .stable_id = b->component.stable_id,
                                  .tickets = mk_component_tickets(&b->component, shown),
                                  .epoch = mk_reader_epoch(b->memory)};
    int rv;

    p->peer = *mk_link_peer(link);
    p->close = MK_CLOSE_NONE;
    rv = mk_conv_open_datum(link, &p->greeting, "exec", &mk_exec_hello_type, &hello, &greeting, p);
    if (rv == 0)
        rv = mk_conv_open(link, &p->behind, NOBODYS, MK_BYTES("?", 1), &behind, p);
    return rv;
}

/* The next member that is linked; behind the last, all that answered run something else. */
static void probe_ask_next(struct mk_bond *b)
{
    struct mk_bond_probe *p = &b->probe;

    while (p->next < b->n_members) {
        struct mk_link *link = mk_net_link(b->network->net, &b->members[p->next++]);

        if (link == NULL)
            continue;
        p->n_asked++;
        probe_limit_wait(b, link);
        if (probe_greet(b, link) == 0)
            return;
        mk_bond_probe_end(b); /* the link is full, or going: nothing is known */
        probe_ended(b, /* elsewhere= */ false);
        return;
    }
    probe_ended(b, /* elsewhere= */ p->n_asked > 2 * p->n_silent);
}

void mk_bond_probe_begin(struct mk_bond *b)
{
    struct mk_bond_probe *p = &b->probe;

    if (p->asking || !b->bound)
        return;
    mk_timer_stop(&p->again);
    if (mk_bond_linked(b) == 0) { /* a new link is probed when somebody waits */
        p->known = p->elsewhere = false;
        return;
    }
    p->asking = true;
    p->next = p->n_asked = p->n_silent = 0;
    p->close = MK_CLOSE_NONE;
    probe_ask_next(b);
}

static void probe_again_cb(struct mk_timer *t)
{
    struct mk_bond_probe *p = mk_container_of(t, struct mk_bond_probe, again);
    struct mk_bond *b = mk_container_of(p, struct mk_bond, probe);

    if (!p->asking) {
        mk_bond_probe_begin(b);
    } else if (mk_bond_linked(b) < 2) {
        probe_limit_wait(b, NULL);
    } else {
        p->n_silent++;
        probe_close(p);
        probe_ask_next(b);
    }
}

void mk_bond_probe_init(struct mk_bond *b)
{
    b->probe.again.cb = probe_again_cb;
}

void mk_bond_probe_end(struct mk_bond *b)
{
    struct mk_bond_probe *p = &b->probe;

    probe_close(p);
    mk_timer_stop(&p->again);
    p->asking = p->known = p->elsewhere = false;
}
