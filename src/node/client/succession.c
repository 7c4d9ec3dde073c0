/* succession.c - a bond finds the present roster when the members that it knows are gone.
 *
 * A client normally learns of a new roster from the member that serves it. That fails once all the
 * members it knows were replaced. So while a bond has no link to a majority, or after a member
 * turned it away, it asks other peers for the roster changes after its epoch (protocol "rosters").
 * It need not trust them: majorities of the old and the new roster signed each change.
 *
 * Three scouts go round three sets of peers, so that dead or false entries in discovery cannot
 * keep the bond from the peers that it is linked to already. Each stranger at a member's address
 * (strangers.h) has a scout of its own, so a silent one holds up no other.
 *
 * While later hosts have yet to confirm the chain (collections/hosts.h), each scout collects its
 * peer's changes apart. A false chain would never be confirmed, but would keep the true one out. */
#include "collections/hosts.h"
#include "discovery/confine.h"
#include "group/core/wire.h"
#include "node/client/carried.h"
#include "node/client/ended.h"
#include "node/client/strangers.h"
#include "node/network.h"

#include <internal/bond_hosts.h>
#include <internal/descent.h>

#include <string.h>

#define PAUSE_MIN_MS 100u /* between rounds; it doubles */
#define PAUSE_MAX_MS 2000u
#define SCOUT_LIFE_MS 5000u      /* to link, ask and get the answer, ... */
#define SCOUT_LIFE_MAX_MS 15000u /* ... and at most, where peers are far */
#define SCOUT_TRIPS 5u
#define DOUBT_ROUNDS 6u

enum scout_set {
    SCOUT_LINKED,      /* any linked peer: an entry has no room for all deployments of a big node */
    SCOUT_LINKED_HOST, /* linked peers whose entries name the deployment */
    SCOUT_HOST,        /* peers whose entries name it, and that have to be dialed */
    SCOUT_SETS
};
#define SCOUTS (SCOUT_SETS + MK_STRANGERS_MAX)

struct scout {
    struct mk_bond *bond;
    struct mk_peer peer; /* the present one, or the last */
    bool asks_stranger;
    struct mk_conv *conv;
    uint64_t until_ns;              /* 0: idle */
    struct mk_reader_memory *trial; /* the peer's chain until it is confirmed; else NULL */
};

struct mk_succession {
    struct mk_bond *bond;
    struct scout scouts[SCOUTS];
    struct mk_timer round;
    uint32_t pause_ms;
    unsigned doubts;        /* rounds to make even though a majority is linked */
    struct mk_watch epochs; /* on the bond's memory, whoever teaches it */
    struct mk_task moved;
};

static bool succession_same_hosts(const struct mk_reader_hosts *a, const struct mk_reader_hosts *b)
{
    return a->n == b->n && memcmp(a->v, b->v, a->n * sizeof *a->v) == 0;
}

/* --- asking one peer ------------------------------------------------------------------------ */

static void succession_scout_end(struct scout *s)
{
    if (s->conv != NULL)
        mk_conv_close(s->conv, MK_CLOSE_NONE, NULL);
    if (s->until_ns != 0 && !s->asks_stranger)
        mk_discovery_unwant(s->bond->network->discovery, &s->peer);
    mk_reader_memory_free(s->trial);
    s->trial = NULL;
    s->conv = NULL;
    s->until_ns = 0;
}

static void succession_scout_begin_trial(struct scout *s)
{
    const struct mk_bond *b = s->bond;

    s->trial = mk_reader_memory_new(&b->component.roster);
    mk_reader_raise_trust(s->trial, &b->reference.trust);
    mk_reader_require_hosts(s->trial, mk_reader_required_hosts(b->memory));
}

static int succession_scout_learn(struct scout *s, const struct mk_roster_change *change,
                                  struct mk_fault *reterr)
{
    struct mk_bond *b = s->bond;
    int rv = mk_reader_learn(s->trial != NULL ? s->trial : b->memory, change, reterr);

    if (rv != 0 || s->trial == NULL || !mk_reader_is_confirmed(s->trial))
        return rv;
    mk_reader_drop_unconfirmed(b->memory, &b->reference.trust); /* a replica's, perhaps */
    for (uint64_t e = b->component.roster.epoch + 1; rv == 0 && e <= mk_reader_epoch(s->trial); e++)
        rv = mk_reader_learn(b->memory, mk_reader_change(s->trial, e), reterr);
    mk_reader_memory_free(s->trial);
    s->trial = NULL;
    return rv;
}

static void succession_scout_message(struct mk_conv *c, struct mk_bytes m)
{
    struct scout *s = c->owner;
    struct mk_roster_change change;
    struct mk_arena arena = {0};
    struct mk_fault fault = {{0}};

    if (mk_decode(&change, &mk_roster_change_type, m, &arena, &fault) != 0 ||
        succession_scout_learn(s, &change, &fault) != 0) {
        mk_bond_note(s->bond, &s->peer, MK_CLOSE_NONE, &fault);
        succession_scout_end(s);
    }
    mk_arena_done(&arena);
}

static void succession_scout_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    struct scout *s = c->owner;

    (void)detail;
    s->conv = NULL;
    if (close == MK_CLOSE_OTHER_DEPLOYMENT &&
        (mk_bond_linked(s->bond) == 0 || s->bond->probe.elsewhere))
        mk_bond_ended_ask(s->bond, mk_stranger_link(s->bond, &s->peer));
    succession_scout_end(s);
    if (s->asks_stranger) /* it may have joined only a successor */
        mk_carried_doubt(s->bond);
}

static void succession_scout_ask(struct scout *s)
{
    static const struct mk_conv_cbs cbs = {.message = succession_scout_message,
                                           .closed = succession_scout_closed};
    const struct mk_roster *r = mk_bond_newest_roster(s->bond);
    struct mk_link *link = s->asks_stranger ? mk_stranger_link(s->bond, &s->peer)
                                            : mk_net_link(s->bond->network->net, &s->peer);

    if (s->conv != NULL || link == NULL)
        return;
    if (!mk_reader_is_confirmed(s->bond->memory)) {
        succession_scout_begin_trial(s);
        r = &s->bond->component.roster;
    }
    if (mk_conv_open_datum(link, &s->conv, "rosters", &mk_roster_known_type,
                           &(struct mk_roster_known){r->deployment, r->epoch, mk_roster_id(r)},
                           &cbs, s) != 0)
        succession_scout_end(s);
}

/* --- choosing the next peer ----------------------------------------------------------------- */

struct scout_choice {
    const struct scout *scout;
    bool linked; /* what the peer must be */
    bool found, wraps;
    struct mk_peer peer;
};

/* Keeps the peer that follows the scout's last one, in the circular order of peer ids. */
static void succession_scout_consider(void *arg, const struct mk_peer *peer,
                                      const struct mk_str *addresses, size_t n_addresses)
{
    struct scout_choice *c = arg;
    bool wraps = mk_peer_cmp(peer, &c->scout->peer) <= 0;

    (void)addresses;
    (void)n_addresses;
    if ((mk_net_link(c->scout->bond->network->net, peer) != NULL) != c->linked)
        return;
    if (c->found && (wraps != c->wraps ? wraps : mk_peer_cmp(peer, &c->peer) > 0))
        return;
    c->found = true;
    c->wraps = wraps;
    c->peer = *peer;
}

/* A peer that has to be dialed is taken to be as far as the farthest that is linked. */
static uint64_t succession_scout_life_ns(struct mk_net *net)
{
    uint64_t ns = SCOUT_LIFE_MS * MK_MS;

    for (struct mk_link *l = NULL; (l = mk_net_next_link(net, l)) != NULL;)
        ns = mk_max(ns, mk_link_patience_ns(l, 0, SCOUT_TRIPS));
    return mk_min(ns, SCOUT_LIFE_MAX_MS * MK_MS);
}

static void succession_scout_begin(struct scout *s, enum scout_set set)
{
    struct mk_network *n = s->bond->network;
    struct scout_choice c = {.scout = s, .linked = set != SCOUT_HOST};

    if (set == SCOUT_LINKED) {
        for (struct mk_link *l = NULL; (l = mk_net_next_link(n->net, l)) != NULL;)
            succession_scout_consider(&c, mk_link_peer(l), NULL, 0);
    } else if (c.linked || !mk_discovery_is_confined(n->discovery)) {
        mk_discovery_find(n->discovery, &s->bond->component.deployment, succession_scout_consider,
                          &c);
    }
    if (!c.found)
        return;
    s->peer = c.peer;
    s->until_ns = mk_now(n->env) + succession_scout_life_ns(n->net);
    mk_discovery_want(n->discovery, &s->peer, NULL);
}

static void succession_scout_begin_stranger(struct scout *s, const struct mk_peer *peer)
{
    struct mk_network *n = s->bond->network;

    if (peer == NULL)
        return;
    s->peer = *peer;
    s->until_ns = mk_now(n->env) + succession_scout_life_ns(n->net);
}

/* --- rounds ----------------------------------------------------------------------------------- */

static bool succession_needed(const struct mk_bond *b)
{
    return b->state != MK_BOND_FAILED &&
           (b->succession->doubts > 0 || b->probe.elsewhere || !mk_reader_is_confirmed(b->memory) ||
            mk_bond_linked(b) < mk_roster_majority(mk_bond_newest_roster(b)));
}

static void succession_round(struct mk_timer *t)
{
    struct mk_succession *x = mk_container_of(t, struct mk_succession, round);
    uint64_t now = mk_now(x->bond->network->env);
    bool needed = succession_needed(x->bond);

    if (needed)
        mk_strangers_dial(x->bond);
    for (unsigned i = 0; i < SCOUTS; i++) {
        if (now < x->scouts[i].until_ns)
            continue;
        succession_scout_end(&x->scouts[i]);
        if (needed && x->scouts[i].asks_stranger)
            succession_scout_begin_stranger(&x->scouts[i],
                                            mk_stranger_peer(x->bond, i - SCOUT_SETS));
        else if (needed)
            succession_scout_begin(&x->scouts[i], (enum scout_set)i);
    }
    mk_bond_drop_deleted_rosters(x->bond);
    x->doubts -= x->doubts > 0;
    x->pause_ms = 2 * x->pause_ms < PAUSE_MAX_MS ? 2 * x->pause_ms : PAUSE_MAX_MS;
    mk_succession_advance(x->bond);
}

void mk_succession_advance(struct mk_bond *b)
{
    struct mk_succession *x = b->succession;
    bool busy = succession_needed(b) || (b->recalled && !mk_reader_has_present_head(b->memory));

    for (unsigned i = 0; i < SCOUTS; i++) {
        if (x->scouts[i].until_ns != 0)
            succession_scout_ask(&x->scouts[i]);
        busy = busy || x->scouts[i].until_ns != 0;
    }
    if (b->strangers != NULL && !succession_needed(b))
        mk_strangers_undial(b);
    if (!busy)
        x->pause_ms = PAUSE_MIN_MS;
    else if (!x->round.armed)
        mk_timer_start(b->network->env, &x->round, mk_now(b->network->env) + x->pause_ms * MK_MS);
}

void mk_succession_doubt(struct mk_bond *b)
{
    if (b->succession == NULL)
        return;
    b->succession->doubts = DOUBT_ROUNDS;
    mk_succession_advance(b);
}

bool mk_bond_seek_hosts(struct mk_bond *b, const struct mk_trust *trust, const struct mk_roster *r)
{
    const struct mk_roster *then = b->bound ? mk_reader_roster(b->memory, r->epoch) : NULL;

    if (!b->bound)
        return false;
    if (mk_trust_keeps_hosts(&b->component.trust, mk_bond_newest_roster(b), trust, r) ||
        (then != NULL && mk_trust_keeps_hosts(&b->component.trust, then, trust, r)))
        return true;
    mk_succession_doubt(b);
    return false;
}

/* --- acting on what was learned --------------------------------------------------------------- */

/* Parts that are no copies hold certificates, whose rosters they look up later. */
static void succession_end_dependent_parts(struct mk_bond *b)
{
    struct mk_fault why;

    mk_fault(&why, MK_ECONFLICT,
             "%.*s: its later hosts have not confirmed what was read; try again",
             (int)b->reference.label.n, b->reference.label.p);
    mk_list_each_of (struct mk_bond_part, part, &b->parts, node) {
        if (part->is_copy)
            continue;
        mk_list_del(&part->node);
        part->end(part, MK_ECONFLICT, &why);
    }
}

static void succession_apply_hosts(struct mk_bond *b)
{
    const uint64_t epoch = mk_reader_epoch(b->memory);

    if (succession_same_hosts(&b->hosts, mk_reader_required_hosts(b->memory)))
        return;
    for (unsigned i = 0; i < SCOUTS; i++)
        succession_scout_end(&b->succession->scouts[i]);
    mk_reader_require_hosts(b->memory, &b->hosts);
    mk_reader_drop_unconfirmed(b->memory, &b->reference.trust);
    b->stored_epoch = 0;
    if (mk_reader_epoch(b->memory) < epoch)
        succession_end_dependent_parts(b);
}

static void succession_restart_copies(struct mk_bond *b)
{
    if (b->retractions == mk_reader_retractions(b->memory))
        return;
    b->retractions = mk_reader_retractions(b->memory);
    mk_list_each_of (struct mk_bond_part, part, &b->parts, node) {
        if (part->is_copy)
            part->rebind(part);
    }
}

/* What is open on a bond may have lent data to the caller, so it changes only in a task. */
void mk_network_require_hosts(struct mk_network *n, const struct mk_id *deployment,
                              struct mk_peers hosts)
{
    const struct mk_reader_hosts next = mk_reader_hosts_of(hosts);

    mk_list_each_of (struct mk_bond, b, &n->bonds, node) {
        if (!b->bound || !mk_id_eq(&b->component.deployment, deployment) ||
            succession_same_hosts(&b->hosts, &next))
            continue;
        b->hosts = next;
        if (mk_list_empty(&b->parts))
            succession_apply_hosts(b);
        mk_later(n->env, &b->succession->moved);
    }
}

static void succession_moved(struct mk_task *t)
{
    struct mk_succession *x = mk_container_of(t, struct mk_succession, moved);
    struct mk_bond *b = x->bond;

    x->pause_ms = PAUSE_MIN_MS;
    mk_timer_stop(&x->round);
    mk_bond_probe_end(b); /* it was about the former members */
    succession_apply_hosts(b);
    mk_bond_remember(b, /* now= */ true);
    succession_restart_copies(b);
    mk_bond_advance(b);
}

static void succession_learned(struct mk_watch *w, const struct mk_bytes *item)
{
    struct mk_succession *x = mk_container_of(w, struct mk_succession, epochs);

    (void)item;
    mk_later(x->bond->network->env, &x->moved);
}

void mk_succession_open(struct mk_bond *b)
{
    struct mk_succession *x = mk_alloc(sizeof *x);

    x->bond = b;
    x->pause_ms = PAUSE_MIN_MS;
    x->round.cb = succession_round;
    x->moved.cb = succession_moved;
    x->epochs.cb = succession_learned;
    mk_reader_watch(b->memory, &x->epochs);
    for (unsigned i = 0; i < SCOUTS; i++)
        x->scouts[i] = (struct scout){b, .asks_stranger = i >= SCOUT_SETS};
    b->succession = x;
}

void mk_succession_close(struct mk_bond *b)
{
    struct mk_succession *x = b->succession;

    for (unsigned i = 0; i < SCOUTS; i++)
        succession_scout_end(&x->scouts[i]);
    mk_watch_stop(&x->epochs);
    mk_timer_stop(&x->round);
    mk_later_cancel(&x->moved);
    mk_free(x);
    b->succession = NULL;
}
