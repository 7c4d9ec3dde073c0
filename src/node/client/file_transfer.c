/* file_transfer.c - see file_transfer.h. */
#include "node/client/file_transfer.h"

#include "reader/choose.h"

#include <internal/cause.h>

#include <stdio.h>

#define TRANSFER_LOOK_NS (100 * MK_MS)
#define TRANSFER_RETRY_MS 25u
#define TRANSFER_RETRY_MAX_MS 1000u
#define TRANSFER_STALL_MS 2000u /* at least; otherwise a third of the timeout */

static struct mk_env *transfer_env(const struct mk_file_transfer *t)
{
    return t->bond->network->env;
}

static void transfer_close(struct mk_file_transfer *t)
{
    if (t->conv != NULL)
        mk_conv_close(t->conv, MK_CLOSE_NONE, "");
    t->conv = NULL;
}

void mk_file_transfer_done(struct mk_file_transfer *t)
{
    transfer_close(t);
    mk_timer_stop(&t->timer);
    mk_list_del(&t->part.node);
}

void mk_file_transfer_advanced(struct mk_file_transfer *t, bool overall)
{
    t->served = true;
    t->heard_ns = mk_now(transfer_env(t));
    if (overall)
        t->progress_ns = t->heard_ns;
}

void mk_file_transfer_leave(struct mk_file_transfer *t, int status, bool settled, const char *why)
{
    struct mk_transfer_member *m = t->member;

    m->status = status;
    m->settled = settled;
    m->retry_ms =
        (uint32_t)mk_min(mk_max(2ull * m->retry_ms, TRANSFER_RETRY_MS), TRANSFER_RETRY_MAX_MS);
    m->retry_ns = mk_now(transfer_env(t)) + m->retry_ms * MK_MS;
    snprintf(m->why, sizeof m->why, "%s", why);
    transfer_close(t);
    t->turn += status != MK_EREFUSED || settled || mk_now(transfer_env(t)) >= t->prefer_ns;
    mk_timer_start(transfer_env(t), &t->timer, 0);
}

size_t mk_file_transfer_count(const struct mk_file_transfer *t, int status)
{
    size_t n = 0;

    for (size_t i = 0; i < mk_bond_newest_roster(t->bond)->peers.n; i++)
        n += t->members[i].settled && t->members[i].status == status;
    return n;
}

/* --- the conversation ------------------------------------------------------------------------- */

static void transfer_message(struct mk_conv *c, struct mk_bytes m)
{
    struct mk_file_transfer *t = c->owner;

    mk_conv_consumed(c, m.n);
    t->ops->message(t, m);
}

static void transfer_writable(struct mk_conv *c)
{
    struct mk_file_transfer *t = c->owner;

    if (t->ops->writable != NULL)
        t->ops->writable(t);
}

/* A refusal in mid-transfer may be of tickets that have been renewed since. */
static void transfer_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    struct mk_file_transfer *t = c->owner;
    const char *why = detail != NULL && detail[0] != '\0' ? detail : mk_close_text(close);
    const struct mk_fault fault = mk_conv_close_fault(c, detail);

    t->conv = NULL;
    t->member->cause = mk_fault_cause(&fault);
    if (close == MK_CLOSE_NOT_FOUND)
        t->ops->not_found(t, why);
    else if (close == MK_CLOSE_REFUSED)
        mk_file_transfer_leave(t, MK_EREFUSED, !t->served, why);
    else if (close == MK_CLOSE_NO_PROTOCOL)
        mk_file_transfer_leave(t, MK_ENOTSUP, true, "it serves no files");
    else
        mk_file_transfer_leave(t, MK_EUNREACHABLE, false, why);
}

static bool transfer_ask(struct mk_file_transfer *t, struct mk_transfer_member *m)
{
    static const struct mk_conv_cbs cbs = {transfer_message, transfer_writable, transfer_closed};
    struct mk_bond *b = t->bond;
    struct mk_chooser chooser = {
        .env = transfer_env(t), .memory = b->memory, .component = &b->component};
    struct mk_link *link = mk_net_link(b->network->net, &m->peer);
    struct mk_bytes room[MK_TICKETS_MAX];
    char why[MK_REASON_MAX];
    struct mk_file_hello hello;

    if (m->settled || m->retry_ns > mk_now(transfer_env(t)) || link == NULL ||
        mk_link_is_silent(link))
        return false;
    if (!mk_chooser_still(&chooser, &m->peer, why)) {
        snprintf(m->why, sizeof m->why, "%.90s", why);
        return false;
    }
    t->member = m;
    t->served = false;
    t->heard_ns = mk_now(transfer_env(t));
    hello = (struct mk_file_hello){b->component.deployment,
                                   mk_component_tickets(&b->component, room), t->ops->request(t)};
    return mk_file_conv_open(link, &t->conv, &hello, &cbs, t) == 0;
}

/* --- choosing --------------------------------------------------------------------------------- */

/* A member whose place in the roster has changed is simply asked again. */
static size_t transfer_follow_roster(struct mk_file_transfer *t)
{
    const struct mk_peers *peers = &mk_bond_newest_roster(t->bond)->peers;

    for (size_t i = 0; i < peers->n; i++) {
        if (!mk_peer_eq(&t->members[i].peer, &peers->v[i]))
            t->members[i] = (struct mk_transfer_member){
                .peer = peers->v[i], .status = MK_EUNREACHABLE, .why = "no answer"};
    }
    return peers->n;
}

/* Has a majority answered for good, and can no other member be reached? */
static bool transfer_is_hopeless(const struct mk_file_transfer *t, size_t n)
{
    struct mk_net *net = t->bond->network->net;
    size_t settled = 0, failed = 0;

    for (const struct mk_transfer_member *m = t->members; m < t->members + n; m++) {
        const struct mk_link *link = mk_net_link(net, &m->peer);

        if (!m->settled &&
            (link != NULL ? !mk_link_is_silent(link) : mk_net_first_dial(net, &m->peer)))
            return false;
        settled += m->settled;
        failed += m->settled && m->status != 0;
    }
    return failed > 0 && settled > n / 2;
}

static void transfer_give_up(struct mk_file_transfer *t, size_t n)
{
    static const int most_telling[] = {MK_ENOSPACE, MK_ECORRUPT, MK_ENOTFOUND, MK_EREFUSED,
                                       MK_ENOTSUP};
    struct mk_buf text = {0};
    struct mk_fault fault;
    size_t best = MK_COUNT(most_telling);
    enum mk_cause denial = MK_CAUSE_NONE;
    int status;

    for (const struct mk_transfer_member *m = t->members; m < t->members + n; m++) {
        for (size_t i = 0; i < best; i++)
            best = m->status == most_telling[i] ? i : best;
        if (m->status == MK_EREFUSED && mk_cause_denies_access(m->cause))
            denial = m->cause;
        mk_buf_printf(&text, "%s%.16s: %s", text.n > 0 ? "; " : "", MK_HEX(&m->peer), m->why);
    }
    status = best < MK_COUNT(most_telling) ? most_telling[best] : MK_EUNREACHABLE;
    mk_fault_for(&fault, status, status == MK_EREFUSED ? denial : MK_CAUSE_NONE, "%s",
                 mk_buf_text(&text));
    mk_buf_done(&text);
    t->ops->end(t, status, &fault);
}

static bool transfer_has_stalled(const struct mk_file_transfer *t)
{
    const uint64_t patience_ns =
        mk_max(t->timeout_ns / 3, mk_link_patience_ns(t->conv->link, TRANSFER_STALL_MS, 8));

    return mk_link_is_silent(t->conv->link) || mk_now(transfer_env(t)) > t->heard_ns + patience_ns;
}

static void transfer_step(struct mk_timer *timer)
{
    struct mk_file_transfer *t = mk_container_of(timer, struct mk_file_transfer, timer);
    const uint64_t now = mk_now(transfer_env(t));
    size_t n = 0;

    if (t->conv != NULL && transfer_has_stalled(t))
        mk_file_transfer_leave(t, MK_EUNREACHABLE, false, "it stalled");
    if (t->bond->bound)
        n = t->conv == NULL ? transfer_follow_roster(t) : mk_bond_newest_roster(t->bond)->peers.n;
    if (now > t->progress_ns + t->timeout_ns || (t->conv == NULL && transfer_is_hopeless(t, n))) {
        transfer_give_up(t, n);
        return;
    }
    for (size_t i = 0; i < n && t->conv == NULL; i++) {
        struct mk_transfer_member *m = &t->members[t->turn % n];

        if (transfer_ask(t, m) ||
            (now < t->prefer_ns && !m->settled &&
             (m->status == MK_EREFUSED || mk_net_first_dial(t->bond->network->net, &m->peer))))
            break;
        t->turn++;
    }
    mk_timer_start(transfer_env(t), timer,
                   now + (t->conv != NULL ? TRANSFER_LOOK_NS : TRANSFER_RETRY_MS * MK_MS));
}

static void transfer_rebind(struct mk_bond_part *p)
{
    struct mk_file_transfer *t = mk_container_of(p, struct mk_file_transfer, part);

    transfer_close(t);
    for (size_t i = 0; i < MK_COUNT(t->members); i++)
        t->members[i] = (struct mk_transfer_member){0};
}

static void transfer_bond_ended(struct mk_bond_part *p, int status, const struct mk_fault *fault)
{
    struct mk_file_transfer *t = mk_container_of(p, struct mk_file_transfer, part);

    t->ops->end(t, status, fault);
}

void mk_file_transfer_start(struct mk_file_transfer *t, const struct mk_file_transfer_ops *ops,
                            struct mk_bond *b, uint32_t timeout_ms)
{
    *t = (struct mk_file_transfer){
        .ops = ops,
        .bond = b,
        .part = {.rebind = transfer_rebind, .end = transfer_bond_ended, .follows_state = true},
        .timer.cb = transfer_step,
        .timeout_ns = timeout_ms * MK_MS,
        .progress_ns = mk_now(b->network->env)};
    mk_list_add_tail(&b->parts, &t->part.node);
    mk_timer_start(b->network->env, &t->timer, 0);
}
