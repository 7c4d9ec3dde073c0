/* pacing.c - see pacing.h. */
#include "group/requests/pacing.h"

#include "group/core/core.h"
#include "group/core/order.h"
#include "state/revision.h"

#include <string.h>

#define PACING_SLOW_NS (100 * MK_MS)
#define PACING_SHARE 4u
#define PACING_PAUSE_MAX_NS MK_S
#define PACING_CULPRIT_NS (2 * MK_S) /* a client that was put off asks again within a second */
#define PACING_SUSPECT_NS (60 * MK_S)
#define PACING_TELL_NS (100 * MK_MS)
#define PACING_SILENT_MS 300u /* over two PACING_TELL_NS and a query that is not slow */
#define PACING_GRACE_MS 4000u /* past its deadline, a silent member is dead and not blocked */
#define PACING_RISKY_MS 8000u /* past its deadline; a client waits 6 s for a lost member */
#define PACING_QUICK_SLOTS 1024u

const struct mk_query_hooks *mk_pacing_hooks(const struct mk_group *g)
{
    return mk_state_own_machine(g->st)->ops->query_hooks;
}

static uint64_t pacing_deadline_ns(const struct mk_group *g)
{
    return mk_pacing_hooks(g)->deadline_ms(mk_state_own_machine(g->st)) * MK_MS;
}

/* --- queries that have been quick ------------------------------------------------------------- */

/* Never 0, which marks an empty slot. */
static uint64_t pacing_fingerprint(uint64_t prefix, struct mk_bytes bytes)
{
    struct mk_hasher h;
    struct mk_id hash;
    uint64_t n;

    mk_hasher_init(&h);
    mk_hasher_put_u64le(&h, prefix);
    mk_hasher_put(&h, bytes.p, bytes.n);
    hash = mk_hasher_end(&h);
    memcpy(&n, hash.b, sizeof n);
    return n | UINT64_C(1) << 63;
}

struct mk_paced mk_pacing_describe(const struct mk_peer *sender, struct mk_bytes query)
{
    const uint64_t rule = mk_read_varint(&(struct mk_reader){query.p, query.n});

    return (struct mk_paced){UINT64_C(1) << rule % 64,
                             pacing_fingerprint(rule, MK_BYTES(sender->b, sizeof sender->b)),
                             pacing_fingerprint(UINT64_MAX, query), *sender};
}

static bool pacing_is_quick(const struct mk_group *g, uint64_t fingerprint)
{
    const uint64_t *quick = g->pacing.quick;

    return quick != NULL && quick[fingerprint % PACING_QUICK_SLOTS] == fingerprint;
}

bool mk_pacing_knows_arguments(const struct mk_group *g, const struct mk_paced *q)
{
    return pacing_is_quick(g, q->by_arguments);
}

bool mk_pacing_was_quick(const struct mk_group *g, const struct mk_paced *q)
{
    return pacing_is_quick(g, q->by_sender) || mk_pacing_knows_arguments(g, q);
}

static void pacing_remember(struct mk_group *g, const struct mk_paced *q, bool was_quick)
{
    if (g->pacing.quick == NULL)
        g->pacing.quick = mk_alloc(PACING_QUICK_SLOTS * sizeof *g->pacing.quick);
    g->pacing.quick[q->by_sender % PACING_QUICK_SLOTS] = was_quick ? q->by_sender : 0;
    g->pacing.quick[q->by_arguments % PACING_QUICK_SLOTS] = was_quick ? q->by_arguments : 0;
}

/* --- the other members ------------------------------------------------------------------------ */

static uint64_t pacing_pause_ns(uint64_t took_ns)
{
    return mk_min(took_ns / PACING_SHARE, PACING_PAUSE_MAX_NS);
}

/* For how long it has been blocked by a query; 0: it is not. */
static uint64_t pacing_blocked_ns(const struct mk_member *m)
{
    const struct mk_link *link = m->conv != NULL ? m->conv->link : NULL;
    const uint64_t silent_ns = mk_now(m->g->env) - m->querying_ns;

    if (m->querying_ns == 0 ||
        silent_ns < PACING_SILENT_MS * MK_MS + mk_link_patience_ns(link, 0, 1) ||
        silent_ns > pacing_deadline_ns(m->g) + PACING_GRACE_MS * MK_MS)
        return 0;
    return silent_ns;
}

bool mk_pacing_is_blocked(const struct mk_member *m)
{
    return pacing_blocked_ns(m) > 0;
}

/* A member that wakes may close its links to those that are still blocked. Simplex needs the links
 * of a whole quorum, so a further query would then hold writes for a second deadline. */
static bool pacing_outlasts_link(const struct mk_member *m)
{
    return mk_order_is(m->g, MK_ORDER_LEADERLESS);
}

/* The other members that are blocked, or in the pause after that. */
static unsigned pacing_count_blocked(const struct mk_group *g, unsigned *ret_down)
{
    unsigned blocked = 0;

    *ret_down = 0;
    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        if (i == g->members.self || !m->in_roster)
            continue;
        if (!m->up && !(mk_now(g->env) < m->pausing_ns && pacing_outlasts_link(m)))
            ++*ret_down;
        else if (mk_now(g->env) < m->pausing_ns || pacing_blocked_ns(m) > 0)
            blocked++;
    }
    return blocked;
}

void mk_pacing_received(struct mk_member *m, bool querying)
{
    const uint64_t now = mk_now(m->g->env);

    if (mk_pacing_hooks(m->g) == NULL)
        return;
    m->pausing_ns = mk_max(m->pausing_ns, now + pacing_pause_ns(pacing_blocked_ns(m)));
    m->querying_ns = querying ? now : 0;
}

/* The link of a blocked member is often replaced just as it wakes, and its pause still counts. */
void mk_pacing_member_down(struct mk_member *m)
{
    if (m->querying_ns == 0)
        return;
    m->g->pacing.risky_ns = mk_now(m->g->env) + pacing_deadline_ns(m->g) + PACING_RISKY_MS * MK_MS;
    if (mk_pacing_is_blocked(m) && pacing_outlasts_link(m))
        m->pausing_ns = m->querying_ns + pacing_deadline_ns(m->g);
    mk_pacing_received(m, /* querying= */ false);
}

/* A client of release 0.4 leaves a silent member before that counts as blocked. */
bool mk_pacing_is_risky(const struct mk_group *g, const struct mk_paced *q)
{
    const uint64_t now = mk_now(g->env);
    bool risky = now < g->pacing.risky_ns;

    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        risky |= m->up && m->querying_ns != 0 && now > m->querying_ns + 2 * PACING_TELL_NS;
    }
    return risky && !mk_pacing_knows_arguments(g, q);
}

static void pacing_tell(struct mk_group *g, bool querying)
{
    const struct mk_member_message msg = {mk_member_message_Querying, .u.querying = querying};

    g->pacing.told_ns = querying ? mk_now(g->env) : 0;
    for (unsigned i = 0; i < g->members.n; i++) {
        struct mk_member *m = g->members.v[i];

        if (m->up && m->conv != NULL)
            mk_member_send(m, &msg);
    }
}

static void pacing_idle_cb(struct mk_timer *t)
{
    pacing_tell(mk_container_of(t, struct mk_group, pacing.idle), /* querying= */ false);
}

/* --- this member ------------------------------------------------------------------------------ */

uint64_t mk_pacing_next_ns(const struct mk_group *g)
{
    const struct mk_roster *roster = mk_state_roster(g->st);
    unsigned down;
    const unsigned blocked = pacing_count_blocked(g, &down);

    if (blocked > 0 &&
        blocked + down + mk_trust_quorum(mk_state_trust(g->st), roster) > roster->peers.n)
        return mk_max(g->pacing.pause_ns, mk_now(g->env) + PACING_TELL_NS);
    return g->pacing.pause_ns;
}

/* The random part keeps members from ending their rests, and so being blocked, all at once. */
static void pacing_add_debt(struct mk_group *g, uint64_t began_ns, uint64_t took_ns)
{
    uint8_t random;

    mk_entropy(g->env, &random, sizeof random);
    g->pacing.rest_ns =
        mk_max(g->pacing.rest_ns, began_ns) + PACING_SHARE * took_ns + took_ns / 256 * random;
}

static bool pacing_may_repeat(const struct mk_group *g, const struct mk_paced *q)
{
    return q->is_repeat && g->pacing.repeatable == q->by_arguments;
}

uint64_t mk_pacing_rest_ns(struct mk_group *g, const struct mk_paced *q)
{
    const struct mk_pacing_part *p = &g->pacing;
    const uint64_t now = mk_now(g->env);
    uint64_t until_ns;
    unsigned down;

    if (now > p->rest_ns + PACING_SUSPECT_NS)
        g->pacing.suspect = g->pacing.closed = 0;
    if ((p->suspect & q->rule) == 0 || pacing_may_repeat(g, q) ||
        ((p->closed & q->rule) == 0 && mk_pacing_was_quick(g, q)))
        return 0;
    until_ns = p->rest_ns + (mk_peer_eq(&q->sender, &p->culprit) ? p->culprit_ns : 0);
    if (pacing_count_blocked(g, &down) > 0)
        until_ns = mk_max(until_ns, now + MK_S);
    return mk_sub_sat(until_ns, now);
}

void mk_pacing_begin(struct mk_group *g)
{
    const uint64_t now = mk_now(g->env);

    if (g->pacing.told_ns == 0 || now >= g->pacing.told_ns + PACING_TELL_NS)
        pacing_tell(g, /* querying= */ true);
    g->pacing.idle.cb = pacing_idle_cb;
    mk_timer_start(g->env, &g->pacing.idle, now + PACING_TELL_NS);
}

void mk_pacing_suspend(struct mk_group *g)
{
    mk_timer_start(g->env, &g->pacing.idle, mk_clock(g->env) + PACING_TELL_NS);
}

bool mk_pacing_end(struct mk_group *g, const struct mk_paced *q, uint64_t began_ns)
{
    const uint64_t ended_ns = mk_clock(g->env), took_ns = ended_ns - began_ns;
    const bool is_slow = took_ns >= PACING_SLOW_NS;

    if (pacing_pause_ns(took_ns) >= MK_MS) /* the loop waits for no less */
        g->pacing.pause_ns = ended_ns + pacing_pause_ns(took_ns);
    pacing_remember(g, q, !is_slow);
    if (!is_slow)
        return false;
    if (began_ns < g->pacing.rest_ns && !pacing_may_repeat(g, q))
        g->pacing.closed |= g->pacing.suspect & q->rule;
    g->pacing.repeatable = q->is_repeat ? 0 : q->by_arguments;
    g->pacing.suspect |= q->rule;
    g->pacing.culprit = q->sender;
    g->pacing.culprit_ns = mk_min(took_ns, PACING_CULPRIT_NS);
    pacing_add_debt(g, began_ns, took_ns);
    return true;
}

void mk_pacing_close(struct mk_group *g)
{
    mk_timer_stop(&g->pacing.idle);
    mk_free(g->pacing.quick);
    g->pacing.quick = NULL;
}
