/* shares.c - each member's share of the log and of its link (spec/simplex.md, "Shares").
 *
 * Leaders draw from all queues in turn, which is fair while the log is contended. But an idle
 * committee would store all that one member sends. So four accounts are kept for each member.
 * Each is charged for bytes that served nobody, and is paid off at a fixed rate.
 *
 *   account   charged for                       while it is over its limit
 *   relayed   waste that the member has sent    its inputs enter blocks at a low rate
 *   led       waste in its blocks               its turns are skipped
 *   link      what the log does not explain     its link is read at that fixed rate
 *   fetched   old blocks and snapshots          it is served at that fixed rate
 *
 * Clients can make an honest member relay waste, so the first only slows it. A liar can send waste
 * to one honest leader alone, so the second allows more than the first lets all members send. */
#include "group/core/core.h"
#include "group/core/wake.h"
#include "group/simplex/driver_int.h"

#include <stdio.h>

#define SHARES_ENTRY_BYTES 256u  /* what the smallest entry or message costs, in memory and time */
#define SHARES_USUAL_BYTES 1024u /* of an input that is no command */
#define SHARES_LIMITED_PER_S (128u << 10)
#define SHARES_LIMITED_BLOCK_BYTES (16u << 10)
/* What a link may carry for each entry and its mark: the input, its block, a repeat of both; votes,
 * certificates and a seal; a signature for each surface. */
#define SHARES_LINK_COPIES 4u
#define SHARES_LINK_MARK_BYTES (8u << 10)
#define SHARES_LINK_SURFACE_BYTES 512u

struct shares_terms {
    uint64_t limit, per_s; /* in bytes */
};

static const struct shares_terms shares_relayed = {8u << 20, 32u << 10};
static const struct shares_terms shares_link = {16u << 20, 256u << 10};

static struct shares_terms shares_led(const struct mk_sx *x)
{
    const uint64_t n = x->g->reseat.roster.peers.n;

    return (struct shares_terms){n * (shares_relayed.limit + 2 * MK_SX_QUEUE_BYTES),
                                 n * (SHARES_LIMITED_PER_S + shares_relayed.per_s)};
}

/* A member on a slow link may begin a snapshot several times, and fetch a long log twice. */
static struct shares_terms shares_fetched(const struct mk_sx *x)
{
    const uint64_t log_bytes = x->log.n > 0 ? x->log.v[x->log.n - 1].bytes - x->log.v[0].bytes : 0;

    return (struct shares_terms){(64u << 20) + 8 * (x->g->snap_take.bytes + log_bytes), 1u << 20};
}

/* --- accounts --------------------------------------------------------------------------------- */

static uint64_t shares_ns(struct shares_terms t, uint64_t bytes)
{
    return bytes * (MK_S / t.per_s);
}

/* The margins keep a member that goes on at the lower rate over its limit, and let one that has
 * stopped return within about a minute. */
static void shares_charge(const struct mk_sx *x, struct mk_sx_account *a, struct shares_terms t,
                          uint64_t bytes)
{
    const uint64_t now = mk_now(x->g->env), limit_ns = shares_ns(t, t.limit);

    if (a->paid_ns <= now)
        a->bytes = 0;
    a->bytes += bytes;
    a->paid_ns = mk_min(mk_max(a->paid_ns, now) + shares_ns(t, bytes), now + limit_ns * 9 / 8);
    if (a->paid_ns <= now + limit_ns && a->over_ns <= now)
        return;
    if (a->over_ns <= now)
        mk_group_changed(x->g);
    a->over_ns = mk_sub_sat(a->paid_ns, limit_ns * 7 / 8);
}

static bool shares_is_over(const struct mk_sx *x, const struct mk_sx_account *a)
{
    return mk_now(x->g->env) < a->over_ns;
}

/* A slot that has passed to another peer begins anew. Reconnecting changes nothing. */
static struct mk_sx_share *shares_of(struct mk_sx *x, unsigned slot)
{
    const struct mk_peer *peer = &x->g->members.v[slot]->peer;

    if (!mk_peer_eq(&x->shares[slot].peer, peer))
        x->shares[slot] = (struct mk_sx_share){*peer};
    return &x->shares[slot];
}

/* --- the log ---------------------------------------------------------------------------------- */

static bool shares_has_served(const struct mk_applied *command)
{
    struct mk_reader outcome = {command->outcome.p, command->outcome.n, false};

    return command->receipt != 0 && !command->repeated &&
           (command->changed != 0 || mk_read_u8(&outcome) == 0 /* its status */);
}

/* A small command that is refused with a receipt is ordinary work, as in a race for one key. */
static uint64_t shares_waste_of_write(struct mk_bytes input, const struct mk_applied *a)
{
    struct mk_arena arena = {0};
    struct mk_logged e;
    uint64_t waste = 0;
    unsigned served = 0;

    for (unsigned i = 0; i < a->n_commands; i++)
        served += shares_has_served(&a->commands[i]);
    if (served == a->n_commands)
        return 0;
    if (mk_decode(&e, &mk_logged_type, input, &arena, NULL) == 0) {
        MK_ASSERT(e.tag == mk_logged_Write && e.u.write.commands.n == a->n_commands);
        for (unsigned i = 0; i < a->n_commands; i++) {
            const size_t n = e.u.write.commands.v[i].command.n;

            if (a->commands[i].receipt == 0)
                waste += n + SHARES_ENTRY_BYTES;
            else if (!shares_has_served(&a->commands[i]))
                waste += mk_sub_sat(n, SHARES_USUAL_BYTES);
        }
    }
    mk_arena_done(&arena);
    return waste;
}

/* No member has a reason to send a thousand readings or statements in a second. */
static uint64_t shares_waste_of(struct mk_bytes input, const struct mk_applied *a)
{
    if (a->refused || input.n == 0)
        return input.n + SHARES_ENTRY_BYTES;
    if (a->n_commands > 0)
        return shares_waste_of_write(input, a);
    return mk_sub_sat(input.n, SHARES_USUAL_BYTES) + SHARES_ENTRY_BYTES / 8;
}

void mk_sx_shares_charge(struct mk_sx *x, unsigned slot, size_t bytes)
{
    shares_charge(x, &shares_of(x, slot)->relayed, shares_relayed, bytes);
}

void mk_sx_shares_applied(struct mk_sx *x, const struct mk_applied *a)
{
    const struct mk_sx_entry *e = mk_sx_log_at(x, mk_state_index(x->g->st));
    uint64_t waste;

    if (e == NULL || (e->senders | e->leader) == 0)
        return;
    waste = shares_waste_of(MK_BYTES(e->blob->p + 1, e->blob->n - 1), a);
    for (unsigned i = 0; waste > 0 && i < x->g->members.n; i++) {
        if ((e->senders >> i & 1) != 0)
            mk_sx_shares_charge(x, i, waste);
        if ((e->leader >> i & 1) != 0)
            shares_charge(x, &shares_of(x, i)->led, shares_led(x), waste);
    }
}

/* A member that fetches old blocks would see hours of an honest leader's allowance at once. */
static uint32_t shares_leader_of_tip(const struct mk_sx *x)
{
    const struct mk_sx_instance *in = x->current;
    const size_t n = in->roster.peers.n;
    const struct mk_member *m;

    if (in->core == NULL || in->tip.view == 0 || mk_sx_status(x).view > in->tip.view + 2 * n)
        return 0;
    m = mk_members_find(x->g, &in->peers[(in->tip.view - 1) % n]);
    return m != NULL ? 1u << m->i : 0;
}

void mk_sx_shares_logged(struct mk_sx *x, uint32_t senders)
{
    struct mk_sx_entry *e = &x->log.v[x->log.n - 1];
    const uint64_t now = mk_now(x->g->env), cost = e->blob->n + SHARES_ENTRY_BYTES;
    uint64_t explained = SHARES_LINK_COPIES * cost;

    e->senders = senders;
    e->leader = shares_leader_of_tip(x);
    if ((e->blob->p[0] & MK_ENTRY_MARK) != 0)
        explained +=
            SHARES_LINK_MARK_BYTES + SHARES_LINK_SURFACE_BYTES * mk_state_n_signed(x->g->st);
    for (unsigned i = 0; i < x->g->members.n; i++) {
        struct mk_sx_share *s = &x->shares[i];

        s->link.paid_ns = mk_sub_sat(s->link.paid_ns, shares_ns(shares_link, explained));
        s->link.over_ns = mk_sub_sat(s->link.over_ns, shares_ns(shares_link, explained));
        if ((senders >> i & 1) != 0 && shares_is_over(x, &s->relayed))
            s->next_ns = mk_max(s->next_ns, now) + cost * (MK_S / SHARES_LIMITED_PER_S);
    }
}

bool mk_sx_shares_hold(const struct mk_sx *x, unsigned slot)
{
    return mk_now(x->g->env) < x->shares[slot].next_ns;
}

bool mk_sx_shares_allow_more(const struct mk_sx *x, unsigned slot, size_t inputs, size_t bytes)
{
    return !shares_is_over(x, &x->shares[slot].relayed) ||
           bytes + inputs * SHARES_ENTRY_BYTES < SHARES_LIMITED_BLOCK_BYTES;
}

bool mk_sx_shares_bar_leader(const struct mk_member *m)
{
    return m->i != m->g->members.self &&
           shares_is_over(m->g->simplex, &m->g->simplex->shares[m->i].led);
}

/* --- the link --------------------------------------------------------------------------------- */

/* Its log then explains nothing of what the others send. */
static bool shares_is_behind(const struct mk_sx *x)
{
    const struct mk_simplex_status s = mk_sx_status(x);

    return x->current == NULL || x->current->core == NULL || x->transfer.fetched.n > 0 ||
           s.finalized.view > s.committed.view + 2 * x->current->roster.peers.n ||
           mk_rosters_epoch(x->g) > x->current->roster.epoch;
}

void mk_sx_shares_received(struct mk_member *m, size_t bytes)
{
    struct mk_sx *x = m->g->simplex;
    struct mk_sx_share *s = shares_of(x, m->i);
    const uint64_t now = mk_now(m->g->env), cost = mk_max(bytes, SHARES_ENTRY_BYTES);

    if (shares_is_over(x, &s->link) || !shares_is_behind(x))
        shares_charge(x, &s->link, shares_link, cost);
    if (!shares_is_over(x, &s->link))
        return;
    m->unread_ns = mk_max(m->unread_ns, now) + shares_ns(shares_link, cost);
    m->unread_ns = mk_min(m->unread_ns, now + shares_ns(shares_link, shares_link.limit));
}

void mk_sx_shares_served(struct mk_member *m, size_t bytes)
{
    struct mk_sx *x = m->g->simplex;
    struct mk_sx_account *a = &shares_of(x, m->i)->fetched;

    shares_charge(x, a, shares_fetched(x), bytes);
    if (shares_is_over(x, a))
        m->unserved_ns = mk_now(m->g->env) + shares_ns(shares_fetched(x), bytes);
}

void mk_sx_shares_turn(struct mk_sx *x)
{
    for (unsigned i = 0; i < x->g->members.n; i++)
        if (x->peers[i].queue.n > 0 && mk_sx_shares_hold(x, i))
            mk_sx_wake_at(x, x->shares[i].next_ns);
}

/* --- for the owners --------------------------------------------------------------------------- */

bool mk_sx_floods(const struct mk_sx *x, unsigned slot, char why[MK_REASON_MAX])
{
    const struct mk_sx_share *s = &x->shares[slot];
    const struct {
        const struct mk_sx_account *account;
        const char *verb, *rest;
    } findings[] = {
        {&s->led, "proposed",
         "inputs that had no effect, so its turns are skipped: if this lasts, replace it"},
        {&s->link, "sent",
         "messages that the log does not explain, so its link is slowed: if this lasts, replace "
         "it"},
        {&s->fetched, "fetched",
         "blocks and snapshots, which is far more than there are, so it is served slowly: ask its "
         "owner whether it keeps restarting, or replace it"},
        {&s->relayed, "relayed",
         "inputs that had no effect, so its inputs are slowed: ask its owner to check its clients, "
         "or replace it"},
    };

    if (!mk_peer_eq(&s->peer, &x->g->members.v[slot]->peer))
        return false;
    for (size_t i = 0; i < MK_COUNT(findings); i++) {
        if (!shares_is_over(x, findings[i].account))
            continue;
        (void)snprintf(why, MK_REASON_MAX, "has %s %llu MiB of %s", findings[i].verb,
                       (unsigned long long)(findings[i].account->bytes >> 20), findings[i].rest);
        return true;
    }
    return false;
}
