/* signers.c - see signers.h.
 *
 * Seals, results and the heads of each surface have a ledger each. It lists this member's
 * statements in order. Another member's equal statement settles that one and all before it, since
 * an honest member may skip older ones. Anything else settles nothing, however well it is signed.
 *
 * Signatures are verified only for the status, and only each member's last. So a write costs a few
 * hashes here. A ledger holds what some linked member still owes, up to a limit. */
#include "group/certificates/signers.h"

#include "collections/certificate.h"
#include "collections/seal.h"
#include "group/certificates/heads.h"
#include "group/core/core.h"
#include "group/core/order.h"

#include <string.h>

#define SIGNERS_OWN_MAX 4096u          /* above it the older half goes */
#define SIGNERS_ABSENCE_NS (30 * MK_S) /* after which a member owes nothing */
#define SIGNERS_SAMPLES_LAST_NS (600 * MK_S)

enum { SIGNERS_SEALS, SIGNERS_RESULTS, SIGNERS_HEADS };

struct signers_own {
    uint64_t position; /* never falls within a ledger */
    struct mk_id hash;
    struct mk_debt debt;
};

struct signers_statement {
    uint64_t arrived_ns; /* 0: there is none */
    uint64_t position;
    struct mk_id hash;
    union {
        struct mk_log_seal seal;
        struct mk_head_signature head;
    };
};

struct signers_account {
    struct mk_debt owed, due;
    uint64_t highest; /* position that it has sent */
    uint64_t heard_ns, excused_ns;
    uint64_t linked_ns; /* when it last had a link */
    uint64_t back_ns;   /* when it last came back; UINT64_MAX: it has not yet */
    struct mk_peer peer;
    struct mk_lateness lateness;
    /* Of those that came before our own: the first, which a member that lags reaches in the end,
     * and the last. */
    struct signers_statement early[2];
    struct signers_statement matched;
    enum { SIGNERS_VALID, SIGNERS_UNVERIFIED, SIGNERS_INVALID } validity; /* of that one */
};

struct mk_ledger {
    struct mk_buf own;
    uint64_t histories;                               /* in which those were made */
    struct signers_account *accounts[MK_MEMBERS_MAX]; /* by slot; NULL: nothing is known */
};

/* --- delays ----------------------------------------------------------------------------------- */

void mk_lateness_add(struct mk_lateness *l, uint64_t delay_ns, uint64_t now)
{
    if (now >= l->newest_ns + SIGNERS_SAMPLES_LAST_NS)
        *l = (struct mk_lateness){0};
    l->us[l->n++ % MK_LATENESS_SAMPLES] = (uint32_t)mk_min(delay_ns / 1000, UINT32_MAX);
    l->newest_ns = now;
}

uint64_t mk_lateness_ns(const struct mk_lateness *l, uint64_t now)
{
    uint64_t us = 0;

    for (unsigned i = 0; i < MK_LATENESS_SAMPLES; i++) {
        unsigned reach = 0;

        for (unsigned k = 0; k < MK_LATENESS_SAMPLES; k++)
            reach += l->us[k] >= l->us[i];
        if (2 * reach > MK_LATENESS_SAMPLES)
            us = mk_max(us, l->us[i]);
    }
    return now < l->newest_ns + SIGNERS_SAMPLES_LAST_NS ? us * 1000 : 0;
}

/* --- ledgers ---------------------------------------------------------------------------------- */

static unsigned signers_n_ledgers(const struct mk_group *g)
{
    return g->signers.ledgers != NULL ? SIGNERS_HEADS + mk_state_surfaces(g->st)->n + 1 : 0;
}

static struct mk_ledger *signers_ledger(struct mk_group *g, unsigned kind)
{
    if (g->signers.ledgers == NULL)
        g->signers.ledgers =
            mk_alloc((SIGNERS_HEADS + mk_state_surfaces(g->st)->n + 1) * sizeof(struct mk_ledger));
    return &g->signers.ledgers[kind];
}

static struct signers_account *signers_account(struct mk_ledger *l, const struct mk_member *m)
{
    if (l->accounts[m->i] == NULL) {
        l->accounts[m->i] = mk_alloc(sizeof(struct signers_account));
        l->accounts[m->i]->peer = m->peer;
        l->accounts[m->i]->linked_ns = l->accounts[m->i]->back_ns = mk_now(m->g->env);
    }
    return l->accounts[m->i];
}

static struct signers_own *signers_all_own(const struct mk_ledger *l, size_t *ret_n)
{
    *ret_n = l->own.n / sizeof(struct signers_own);
    return (struct signers_own *)(void *)l->own.p;
}

/* How many of our statements have no higher position. */
static size_t signers_count_to(const struct mk_ledger *l, uint64_t position)
{
    size_t low = 0, high;
    const struct signers_own *v = signers_all_own(l, &high);

    while (low < high) {
        const size_t middle = low + (high - low) / 2;

        if (v[middle].position <= position)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* Settles the account up to s, if that is one of our statements. */
static bool signers_match(const struct mk_ledger *l, struct signers_account *a,
                          const struct signers_statement *s)
{
    const size_t next = signers_count_to(l, s->position);
    size_t n;
    const struct signers_own *v = signers_all_own(l, &n);

    if (next == 0 || !mk_id_eq(&v[next - 1].hash, &s->hash))
        return false;
    a->matched = *s;
    a->validity = SIGNERS_UNVERIFIED;
    if (a->owed.since_ns == 0 || v[next - 1].debt.index < a->owed.index)
        return true;
    if (a->owed.since_ns >= a->back_ns) /* an absence is no delay */
        mk_lateness_add(&a->lateness, mk_sub_sat(s->arrived_ns, a->owed.since_ns), s->arrived_ns);
    a->owed = next < n ? v[next].debt : (struct mk_debt){0};
    if (a->due.index <= v[next - 1].debt.index)
        a->due = a->owed.since_ns > a->excused_ns ? a->owed : (struct mk_debt){0};
    return true;
}

static void signers_charge(const struct mk_ledger *l, struct signers_account *a,
                           const struct signers_own *own)
{
    if (a->owed.since_ns == 0)
        a->owed = own->debt;
    if (a->due.since_ns == 0)
        a->due = own->debt;
    while (a->early[0].arrived_ns != 0 && a->early[0].position <= own->position) {
        if (!signers_match(l, a, &a->early[0]) && a->early[0].position == own->position &&
            a->early[1].arrived_ns == 0)
            return; /* it may be the same head in the next epoch */
        a->early[0] = a->early[1];
        a->early[1].arrived_ns = 0;
    }
    if (a->early[1].arrived_ns != 0 && a->early[1].position == own->position)
        (void)signers_match(l, a, &a->early[1]);
}

/* The newest stays, so that a repetition is known. */
static void signers_trim(struct mk_ledger *l, uint64_t owed_index)
{
    size_t n, old = 0;
    const struct signers_own *v = signers_all_own(l, &n);

    while (old + 1 < n && v[old].debt.index < owed_index)
        old++;
    if (n - old >= SIGNERS_OWN_MAX)
        old += SIGNERS_OWN_MAX / 2;
    if (old > 0)
        mk_buf_drop_front(&l->own, old * sizeof *v);
}

static void signers_clear_debts(struct mk_ledger *l)
{
    mk_buf_done(&l->own);
    for (unsigned i = 0; i < MK_MEMBERS_MAX; i++)
        if (l->accounts[i] != NULL)
            l->accounts[i]->owed = l->accounts[i]->due = (struct mk_debt){0};
}

/* The others have long passed what this member replays or catches up with. */
static void signers_expect(struct mk_group *g, unsigned kind, uint64_t position,
                           struct mk_bytes statement, uint64_t index)
{
    struct signers_own own = {position, .debt = {mk_max(mk_now(g->env), 1), index}};
    uint64_t owed_index = UINT64_MAX;
    const struct signers_own *v;
    struct mk_ledger *l;
    size_t n;

    if (g->simplex == NULL || index <= g->heads.caught_up || mk_state_draft(g->st) != NULL ||
        !mk_order_is(g, MK_ORDER_CAUGHT_UP))
        return;
    own.hash = mk_hash(statement);
    l = signers_ledger(g, kind);
    v = signers_all_own(l, &n);
    if (l->histories != g->sightings.histories || (n > 0 && v[n - 1].position > position))
        signers_clear_debts(l);
    else if (n > 0 && mk_id_eq(&v[n - 1].hash, &own.hash))
        return;
    l->histories = g->sightings.histories;
    mk_buf_put(&l->own, &own, sizeof own);
    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        if (i == g->members.self || !m->in_roster || !mk_member_is_live(m))
            continue;
        signers_charge(l, signers_account(l, m), &own);
        if (l->accounts[i]->owed.since_ns != 0)
            owed_index = mk_min(owed_index, l->accounts[i]->owed.index);
    }
    signers_trim(l, owed_index);
}

static void signers_receive(struct mk_member *m, unsigned kind, struct signers_statement *s,
                            struct mk_bytes statement)
{
    const uint64_t now = mk_max(mk_now(m->g->env), 1);
    struct signers_account *a;
    const struct signers_own *v;
    struct mk_ledger *l;
    size_t n;

    if (m->g->simplex == NULL)
        return;
    l = signers_ledger(m->g, kind);
    a = signers_account(l, m);
    v = signers_all_own(l, &n);
    s->arrived_ns = now;
    s->hash = mk_hash(statement);
    if (s->position > a->highest) {
        a->highest = s->position;
        a->heard_ns = now;
        /* It works through a backlog, and may lack the others' seals for those entries. */
        if (kind == SIGNERS_SEALS && a->owed.since_ns != 0 && s->position >= a->owed.index &&
            now > v[mk_sub_sat(signers_count_to(l, s->position), 1)].debt.since_ns +
                      MK_SIGNERS_BEHIND_NS)
            mk_signers_excuse(m);
    }
    if (!signers_match(l, a, s) && (n == 0 || s->position >= v[n - 1].position))
        a->early[a->early[0].arrived_ns != 0] = *s;
}

/* --- the three kinds -------------------------------------------------------------------------- */

_Static_assert(sizeof(struct mk_head) == 4 * sizeof(struct mk_id) + 3 * sizeof(uint64_t) &&
                   sizeof(struct mk_log_point) == 3 * sizeof(struct mk_id) + 2 * sizeof(uint64_t),
               "they have no padding, so they can be hashed as they are");

/* A head is also signed again when only its time has changed. */
static uint64_t signers_head_position(const struct mk_head *h)
{
    return mk_add_sat(h->index, h->time_ms);
}

static struct mk_bytes signers_result_bytes(const struct mk_result_report *r)
{
    return MK_BYTES(r, offsetof(struct mk_result_report, kind));
}

/* The seal of a state waits for a quorum's results, which a liar can keep from one member. */
void mk_signers_expect_seal(struct mk_group *g, const struct mk_log_point *p)
{
    if (mk_id_is_zero(&p->state))
        signers_expect(g, SIGNERS_SEALS, p->index, MK_BYTES(p, sizeof *p), p->index);
}

void mk_signers_expect_result(struct mk_group *g, const struct mk_result_report *r)
{
    signers_expect(g, SIGNERS_RESULTS, r->index, signers_result_bytes(r), r->index);
}

void mk_signers_expect_head(struct mk_group *g, unsigned surface, const struct mk_head *h,
                            uint64_t index)
{
    signers_expect(g, SIGNERS_HEADS + surface, signers_head_position(h), MK_BYTES(h, sizeof *h),
                   index);
}

void mk_signers_seals_received(struct mk_member *m, const struct mk_log_seals *seals)
{
    for (size_t i = 0; i < seals->n; i++) {
        struct signers_statement s = {.position = seals->v[i].point.index, .seal = seals->v[i]};

        signers_receive(m, SIGNERS_SEALS, &s, MK_BYTES(&s.seal.point, sizeof s.seal.point));
    }
}

void mk_signers_result_received(struct mk_member *m, const struct mk_result_report *r)
{
    signers_receive(m, SIGNERS_RESULTS, &(struct signers_statement){.position = r->index},
                    signers_result_bytes(r));
}

void mk_signers_heads_received(struct mk_member *m, const struct mk_head_signatures *signatures)
{
    for (size_t i = 0; m->g->simplex != NULL && i < signatures->n; i++) {
        const struct mk_head *h = &signatures->v[i].head;
        const int surface = mk_heads_surface(m->g, &h->surface);
        struct signers_statement s = {.position = signers_head_position(h),
                                      .head = signatures->v[i]};

        if (surface >= 0)
            signers_receive(m, SIGNERS_HEADS + (unsigned)surface, &s, MK_BYTES(h, sizeof *h));
    }
}

/* --- what follows ----------------------------------------------------------------------------- */

static struct mk_debt signers_older(struct mk_debt a, struct mk_debt b)
{
    return a.since_ns == 0 || (b.since_ns != 0 && b.since_ns < a.since_ns) ? b : a;
}

struct mk_signer mk_signers_of(const struct mk_member *m)
{
    struct mk_signer s = {0};

    for (unsigned kind = 0; kind < signers_n_ledgers(m->g); kind++) {
        const struct signers_account *a = m->g->signers.ledgers[kind].accounts[m->i];

        if (a == NULL)
            continue;
        s.owed = signers_older(s.owed, a->owed);
        s.due = signers_older(s.due, a->due);
        if (kind < SIGNERS_HEADS)
            s.due_alone = s.due;
        s.late_ns = mk_max(s.late_ns, mk_lateness_ns(&a->lateness, mk_now(m->g->env)));
        s.heard_ns = mk_max(s.heard_ns, a->heard_ns);
        s.excused_ns = mk_max(s.excused_ns, a->excused_ns);
    }
    return s;
}

static bool signers_verify(const struct mk_member *m, unsigned kind,
                           const struct signers_statement *s)
{
    if (kind == SIGNERS_SEALS)
        return mk_log_point_verify(&s->seal.point, &m->peer, &s->seal.signature) == 0;
    return kind == SIGNERS_RESULTS ||
           mk_head_verify(&s->head.head, &m->peer, &s->head.signature) == 0;
}

bool mk_signers_is_invalid(struct mk_member *m)
{
    for (unsigned kind = 0; kind < signers_n_ledgers(m->g); kind++) {
        struct signers_account *a = m->g->signers.ledgers[kind].accounts[m->i];

        if (a != NULL && a->validity == SIGNERS_UNVERIFIED)
            a->validity = signers_verify(m, kind, &a->matched) ? SIGNERS_VALID : SIGNERS_INVALID;
        if (a != NULL && a->validity == SIGNERS_INVALID)
            return true;
    }
    return false;
}

static bool signers_has_stated(const struct mk_member *m, uint64_t index, uint64_t for_ns)
{
    for (unsigned kind = 0; kind < SIGNERS_HEADS; kind++) {
        const struct signers_account *a = m->g->signers.ledgers[kind].accounts[m->i];

        if (a == NULL || a->highest < index ||
            mk_sub_sat(mk_now(m->g->env), mk_max(a->excused_ns, a->back_ns)) < for_ns)
            return false;
    }
    return true;
}

/* A liar may have sent its own to this member alone. So q honest ones must be among the senders. */
bool mk_signers_had_quorum(const struct mk_member *m, uint64_t index, uint64_t for_ns)
{
    const struct mk_group *g = m->g;

    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *other = g->members.v[i];

        if (other != m && i != g->members.self && other->in_roster &&
            !(mk_member_is_live(other) && signers_has_stated(other, index, for_ns)))
            return false;
    }
    return true;
}

void mk_signers_excuse(struct mk_member *m)
{
    for (unsigned kind = 0; kind < signers_n_ledgers(m->g); kind++) {
        struct signers_account *a = m->g->signers.ledgers[kind].accounts[m->i];

        if (a == NULL)
            continue;
        a->due = (struct mk_debt){0};
        a->excused_ns = mk_now(m->g->env);
    }
}

bool mk_signers_are_ahead(const struct mk_group *g)
{
    /* In their heads alone they can be ahead only while ours wait for seals or results. */
    const unsigned kinds = g->withheld.heads.n > 0 ? UINT32_MAX : SIGNERS_HEADS;

    for (unsigned kind = 0; kind < mk_min(kinds, signers_n_ledgers(g)); kind++) {
        size_t ahead = 0;

        for (unsigned i = 0; i < g->members.n; i++) {
            const struct signers_account *a = g->signers.ledgers[kind].accounts[i];

            ahead += a != NULL && g->members.v[i]->in_roster && a->early[0].arrived_ns != 0 &&
                     a->owed.since_ns != 0 &&
                     mk_now(g->env) > a->early[0].arrived_ns + MK_SIGNERS_BEHIND_NS;
        }
        if (ahead + mk_group_quorum(g) > g->reseat.roster.peers.n)
            return true;
    }
    return false;
}

static void signers_note_link(struct signers_account *a, const struct mk_member *m)
{
    const uint64_t now = mk_now(m->g->env);

    a->back_ns = mk_member_is_live(m) ? mk_min(a->back_ns, now) : UINT64_MAX;
    if (m->up)
        a->linked_ns = now;
}

void mk_signers_turn(struct mk_group *g)
{
    for (unsigned kind = 0; kind < signers_n_ledgers(g); kind++) {
        struct mk_ledger *l = &g->signers.ledgers[kind];

        if (l->own.n > 0 &&
            (l->histories != g->sightings.histories || mk_state_draft(g->st) != NULL))
            signers_clear_debts(l);
        for (unsigned i = 0; i < g->members.n; i++) {
            struct signers_account *a = l->accounts[i];

            if (a != NULL)
                signers_note_link(a, g->members.v[i]);
            /* Or a liar could clear its name by reconnecting. */
            if (a == NULL || (mk_peer_eq(&a->peer, &g->members.v[i]->peer) &&
                              mk_now(g->env) < a->linked_ns + SIGNERS_ABSENCE_NS))
                continue;
            mk_free(l->accounts[i]);
            l->accounts[i] = NULL;
        }
    }
}

void mk_signers_close(struct mk_group *g)
{
    for (unsigned kind = 0; kind < signers_n_ledgers(g); kind++) {
        mk_buf_done(&g->signers.ledgers[kind].own);
        for (unsigned i = 0; i < MK_MEMBERS_MAX; i++)
            mk_free(g->signers.ledgers[kind].accounts[i]);
    }
    mk_free(g->signers.ledgers);
}
