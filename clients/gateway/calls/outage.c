/* outage.c - whether the hosts are away, or have refused this agent (outage.h). */
#include "gateway/calls/outage.h"
#include "gateway/calls/member.h"
#include "gateway/calls/surfaces.h"
#include "gateway/directory/kept.h"

#include <internal/cause.h>
#include <internal/redial.h>

#define OUTAGE_SILENT_NS (12 * MK_S) /* members renew a followed head every 5 s */
#define OUTAGE_GRACE_MS 150u

struct door_hosts {
    bool away, lacked_majority; /* the second: at some time while they were away */
    uint64_t heard_ns;          /* 0: never */
    bool refused;
    uint64_t refused_ns;
    char refusal_name[sizeof "refused-" + MK_ID_HEX];
};

struct outage_state {
    uint64_t grace_ms; /* the age up to which the call waits for the hosts' return; 0: not begun */
};
DOOR_CALL_STATE(outage_state, NULL)

static bool outage_is_of_society(const struct door *d, const struct door_component *k)
{
    return d->member != NULL && k->hosted == NULL && k->added == NULL && k->organism != NULL;
}

static struct door_hosts *outage_hosts(struct door *d, const struct door_surface *s)
{
    struct door_component *k = s->component;
    struct door_component *first = outage_is_of_society(d, k) ? d->catalog.components : k;

    while (first != k && !outage_is_of_society(d, first))
        first = first->next;
    if (first->hosts == NULL) {
        struct door_hosts *h = first->hosts = mk_arena_take(&d->catalog.arena, sizeof *h);
        json_t *refusal;

        *h = (struct door_hosts){0};
        (void)snprintf(h->refusal_name, sizeof h->refusal_name, "refused-%s",
                       MK_HEX(&first->reference.stable_id));
        refusal = door_kept_read(d, h->refusal_name);
        h->refused = refusal != NULL;
        json_decref(refusal);
    }
    return first->hosts;
}

static struct mk_bond_status outage_bond(const struct door_surface *s)
{
    struct mk_bond_status bond = {.state = MK_BOND_RESOLVING};

    if (s->component->bond != NULL)
        mk_bond_status(s->component->bond, &bond);
    return bond;
}

static bool outage_has_majority(const struct door_surface *s)
{
    const struct mk_bond_status bond = outage_bond(s);

    return 2 * bond.linked > bond.members;
}

void door_note_presence(struct door *d, const struct door_surface *s)
{
    struct door_hosts *h = outage_hosts(d, s);

    if (h->away)
        door_wake(d);
    h->away = false;
    h->heard_ns = mk_now(d->loop);
}

void door_note_outage(struct door_call *c, const struct door_surface *s)
{
    struct door_hosts *h = outage_hosts(c->door, s);

    if (s->component->hosted != NULL)
        return;
    h->lacked_majority = !outage_has_majority(s);
    if (!h->away)
        door_wake(c->door);
    h->away = true;
}

bool door_hosts_are_away(struct door *d, const struct door_surface *s)
{
    struct door_hosts *h = outage_hosts(d, s);

    if (!h->away || s->component->bond == NULL)
        return h->away;
    if (!outage_has_majority(s))
        h->lacked_majority = true;
    else if (h->lacked_majority)
        door_note_presence(d, s);
    return h->away;
}

bool door_outage_is_confirmed(struct door_call *c, const struct door_surface *s)
{
    struct outage_state *own;

    if (!door_hosts_are_away(c->door, s))
        return false;
    own = outage_state(c);
    if (own->grace_ms == 0) {
        own->grace_ms = c->elapsed_ms + OUTAGE_GRACE_MS;
        if (door_follow_part(c->door, (struct door_surface *)s, DOOR_HEAD) != NULL)
            mk_bond_redial(s->component->bond);
    }
    return !door_before(c, mk_min(own->grace_ms, c->limit_ms));
}

bool door_hosts_are_silent(struct door *d, const struct door_surface *s)
{
    const struct door_hosts *h = outage_hosts(d, s);

    if (s->component->hosted != NULL || s->component->bond == NULL)
        return false;
    if (outage_bond(s).state != MK_BOND_READY)
        return true;
    if (door_downloading(d) > 0)
        return false;
    return h->heard_ns != 0 ? mk_now(d->loop) - h->heard_ns > OUTAGE_SILENT_NS
                            : !outage_has_majority(s);
}

bool door_hosts_seem_absent(struct door_call *c, const struct door_surface *s)
{
    if (s->component->hosted != NULL)
        return false;
    return door_hosts_are_silent(c->door, s) || !outage_has_majority(s) ||
           (c->elapsed_ms >= c->timeout_ms / 2 && outage_hosts(c->door, s)->heard_ns < c->began_ns);
}

/* --- refusals --------------------------------------------------------------------------------- */

/* Tickets that ran out during a night's sleep say nothing about the membership. */
void door_note_refusal(struct door *d, const struct door_surface *s)
{
    struct door_hosts *h = outage_hosts(d, s);

    if (door_member_expiry(d) != NULL)
        return;
    if (!h->refused)
        door_kept_write(d, h->refusal_name, json_true());
    h->refused = true;
    h->refused_ns = mk_now(d->loop);
}

bool door_copies_are_forbidden(struct door *d, const struct door_surface *s)
{
    char why[MK_FAULT_MAX];

    return door_member_obstacle(d, why) != NULL || s->component->rollback != NULL ||
           outage_hosts(d, s)->refused;
}

void door_outage_observe(struct door_surface *s)
{
    const struct mk_archive_status *status = mk_archive_status(s->archive);
    struct door_component *k = s->component;
    struct door_hosts *h = outage_hosts(k->door, s);

    if (mk_is_acl_refusal(status->error, &status->fault))
        door_note_refusal(k->door, s);
    if (status->error != 0 || status->newest == NULL)
        return;
    if (h->refused && status->heard_ns > h->refused_ns) {
        door_kept_remove(k->door, h->refusal_name);
        h->refused = false;
    }
    if (status->newest->head.time_ms > k->certified_ms) {
        k->certified_ms = status->newest->head.time_ms;
        door_note_presence(k->door, s);
    }
}
