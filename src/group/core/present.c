/* present.c - see present.h.
 *
 *   resting --a Wake, or a request here--> awake: a reading each second --10 s without--> resting
 *
 * A member that needs the time sends Wake to all, and repeats it while the need lasts. During such
 * a period every honest member is awake, so machine time keeps up by itself. Only the beginning of
 * a period needs care, and there the member holds rules back until machine time has caught up.
 *
 * Nobody else's word can begin or extend a period. Otherwise a liar could wake only some members,
 * which would then take a time that stands still for the present. */
#include "group/core/present.h"

#include "group/core/clocks.h"
#include "group/core/consent.h"
#include "group/core/core.h"
#include "group/core/distance.h"
#include "group/core/order.h"
#include "group/core/wake.h"
#include "state/readings.h"
#include "state/retirement.h"
#include "state/revision.h"

#include <internal/code_hooks.h>

#define PRESENT_TICK_MS 1000u
#define PRESENT_FRESH_TRIPS 3u /* an awake committee's time is older than that before each step */
#define PRESENT_AWAKE_NS (10 * MK_S)
#define PRESENT_REPEAT_NS (2 * MK_S)
#define PRESENT_LAPSE_NS (7 * MK_S) /* after the last Wake; well before anybody rests again */
#define PRESENT_OUTAGE_NS (5 * MK_S)
#define PRESENT_GATHER_MS 200u
#define PRESENT_GATHER_TRIPS 2u
#define PRESENT_PATIENCE_MS 2000u /* longer than time.c puts off a reading */
#define PRESENT_PATIENCE_TRIPS 8u

/* A new committee's rules refuse commands themselves, and a retired one's time has stopped. */
bool mk_present_applies(const struct mk_group *g)
{
    return mk_state_own_machine(g->st)->ops->query_hooks != NULL && mk_state_time_ms(g->st) != 0 &&
           !mk_state_retired(g->st);
}

/* --- forecasts -------------------------------------------------------------------------------- */

struct mk_forecast mk_forecast_begin(const struct mk_group *g)
{
    const struct mk_peers *peers = &mk_state_roster(g->st)->peers;
    struct mk_forecast f = {0};

    for (size_t i = 0; i < peers->n; i++)
        f.ms[i] = mk_state_last_ms(g->st, &peers->v[i]);
    return f;
}

bool mk_forecast_add(const struct mk_group *g, struct mk_forecast *io, struct mk_bytes input)
{
    struct mk_logged e;
    int slot;

    if (input.n == 0 || input.p[0] != mk_logged_Advance ||
        mk_decode(&e, &mk_logged_type, input, NULL, NULL) != 0)
        return false;
    slot = mk_reading_signer(g->st, &e.u.advance);
    if (slot < 0 || (io->added >> slot & 1) != 0 || e.u.advance.unix_ms <= io->ms[slot])
        return false;
    io->ms[slot] = e.u.advance.unix_ms;
    io->added |= UINT64_C(1) << slot;
    return true;
}

static uint64_t present_time_of(const struct mk_group *g, const struct mk_forecast *f)
{
    return mk_max(mk_state_time_ms(g->st),
                  mk_readings_median(f->ms, mk_state_roster(g->st)->peers.n));
}

/* How far the linked members whose readings are older than `since_ms` could still move it. */
static uint64_t present_highest_time(const struct mk_group *g, struct mk_forecast f,
                                     uint64_t since_ms)
{
    const struct mk_peers *peers = &mk_state_roster(g->st)->peers;

    for (size_t i = 0; i < peers->n; i++) {
        const struct mk_member *m = mk_members_find(g, &peers->v[i]);

        if (f.ms[i] < since_ms && m != NULL && (m->up || m->i == g->members.self))
            f.ms[i] = UINT64_MAX;
    }
    return present_time_of(g, &f);
}

/* --- judging ---------------------------------------------------------------------------------- */

/* This member's clock may be slow, so the readings must also agree among themselves. A clock that
 * is behind machine time proves nothing until that has moved. */
static bool present_is_fresh(struct mk_group *g, const struct mk_forecast *f, uint64_t margin_ms)
{
    const uint64_t ms = present_time_of(g, f), limit_ms = mk_add_sat(ms, margin_ms);

    return mk_time_reading_ms(g) <= limit_ms &&
           present_highest_time(g, *f, mk_sub_sat(ms, margin_ms)) <= limit_ms &&
           (mk_time_own_ms(g) + MK_FUTURE_MS >= ms || ms > g->present.from_ms + margin_ms);
}

/* Clocks may differ or be missing. Once all have had time to answer, no better time will come than
 * that of the known readings. During an outage nobody could answer. */
static bool present_suffices(struct mk_group *g, const struct mk_forecast *ordered,
                             const struct mk_forecast *known)
{
    const uint64_t margin_ms =
        mk_members_majority_patience_ns(g, PRESENT_TICK_MS, PRESENT_FRESH_TRIPS) / MK_MS;

    return present_is_fresh(g, ordered, margin_ms) ||
           (g->present.was_ready && mk_now(g->env) >= g->present.patience_ns &&
            present_time_of(g, known) <= mk_add_sat(present_time_of(g, ordered), margin_ms));
}

/* Readings that are only ordered may yet be lost, so only the applied ones end the checks. */
bool mk_present_suffices(struct mk_group *g, const struct mk_forecast *ordered,
                         const struct mk_forecast *known)
{
    const struct mk_forecast applied = mk_forecast_begin(g);

    g->present.is_current |= present_suffices(g, &applied, known);
    return g->present.is_current || present_suffices(g, ordered, known);
}

/* --- waking ----------------------------------------------------------------------------------- */

void mk_present_wake(struct mk_group *g)
{
    const uint64_t now = mk_now(g->env);

    if (!mk_present_applies(g))
        return;
    if (now >= g->present.awake_ns) {
        g->present.gather_ns =
            now + mk_members_majority_patience_ns(g, PRESENT_GATHER_MS, PRESENT_GATHER_TRIPS);
        mk_time_want(g);
    }
    g->present.awake_ns = now + PRESENT_AWAKE_NS;
}

static void present_wake_all(struct mk_group *g)
{
    g->present.repeat_ns = mk_now(g->env) + PRESENT_REPEAT_NS;
    g->present.lapse_ns = mk_now(g->env) + PRESENT_LAPSE_NS;
    mk_present_wake(g);
    for (unsigned i = 0; i < g->members.n; i++) {
        struct mk_member *m = g->members.v[i];

        if (i != g->members.self && m->up)
            (void)mk_member_send(m, &(struct mk_member_message){mk_member_message_Wake});
    }
}

static void present_begin_period(struct mk_group *g)
{
    g->present.is_current = false;
    g->present.from_ms = mk_state_time_ms(g->st);
    g->present.patience_ns =
        mk_now(g->env) + mk_members_patience_ns(g, PRESENT_PATIENCE_MS, PRESENT_PATIENCE_TRIPS);
    present_wake_all(g);
    mk_group_wake(g);
}

/* No reading was logged during an outage, so the period begins anew. Once time has caught up, a
 * short one does not count: slow queries cause those, and each wait would let the next one in. */
static void present_observe(struct mk_group *g)
{
    const uint64_t now = mk_now(g->env);
    const bool is_ready = mk_order_is(g, MK_ORDER_READY) && !mk_consent_holds_time(g);

    if (g->present.was_ready && !is_ready)
        g->present.lost_ns = now;
    if (g->present.is_current
            ? !g->present.was_ready && now >= g->present.lost_ns + PRESENT_OUTAGE_NS
            : is_ready && !g->present.was_ready) {
        g->present.lapse_ns = g->present.repeat_ns = 0;
        g->present.is_current = false;
        g->present.lost_ns = now; /* or a time that is still fresh would begin periods for ever */
    }
    g->present.was_ready = is_ready;
}

/* Under Raft, followers cannot refuse a liar's entry, and would take a delay for censorship. */
static bool present_can_hold(const struct mk_group *g)
{
    return !mk_state_tolerates_liars(g->st) || mk_order_is(g, MK_ORDER_LEADERLESS);
}

bool mk_present_request(struct mk_group *g)
{
    if (!mk_present_applies(g) || !g->order.is_open)
        return false;
    present_observe(g);
    if (mk_now(g->env) >= g->present.lapse_ns)
        present_begin_period(g);
    else if (mk_now(g->env) >= g->present.repeat_ns)
        present_wake_all(g);
    /* While time waits for consent, only approvals are ordered, and they must pass. */
    return !g->present.is_current && present_can_hold(g) && !mk_consent_holds_time(g);
}

/* A member that is cut off answers a weak query from what it has. */
bool mk_present_holds_query(struct mk_group *g)
{
    struct mk_forecast applied;

    if (!mk_present_request(g) || !g->present.was_ready)
        return false;
    applied = mk_forecast_begin(g);
    /* Only the ordering knows which readings wait, so a query must not end its checks. */
    return !present_suffices(g, &applied, &applied);
}

bool mk_present_gathers(const struct mk_group *g)
{
    return mk_now(g->env) < g->present.gather_ns;
}

uint64_t mk_present_waits_for(const struct mk_group *g)
{
    return mk_now(g->env) < g->present.awake_ns && mk_present_applies(g)
               ? mk_add_sat(mk_state_time_ms(g->st), PRESENT_TICK_MS)
               : UINT64_MAX;
}

/* --- the turn --------------------------------------------------------------------------------- */

/* Could a rule run without this member's request? A Revise runs the rule `upgrade`. */
static bool present_must_stay_awake(const struct mk_group *g)
{
    const struct mk_machine *own = mk_state_own_machine(g->st);

    return !present_can_hold(g) ||
           (own->revision < own->ops->revision && mk_machine_code_hooks(own) == NULL);
}

void mk_present_turn(struct mk_group *g)
{
    if (!mk_present_applies(g))
        return;
    present_observe(g);
    if (present_must_stay_awake(g))
        (void)mk_present_request(g);
}

uint64_t mk_present_deadline(const struct mk_group *g)
{
    const uint64_t now = mk_now(g->env);
    uint64_t at = UINT64_MAX;

    if (!mk_present_applies(g))
        return at;
    if (present_must_stay_awake(g))
        at = g->present.repeat_ns;
    if (now < g->present.gather_ns)
        at = mk_min(at, g->present.gather_ns);
    if (now < g->present.patience_ns && !g->present.is_current)
        at = mk_min(at, g->present.patience_ns);
    return at;
}
