/* seals.c - sealing one log, where a minority may lie (spec/trust.md, "Seals").
 *
 *   marked entry applied --> a point --its index is durable--> our seal, sent to all
 *   a quorum of equal seals --> verified --> stored --durable--> heads up to there are signed
 *
 * Each point has the hash of the whole log before it, so only the newest one that has a quorum is
 * verified. Two kinds are sealed each for itself: one with a state hash, which a snapshot needs,
 * and the first Seat of a new peer, which frees that peer to sign. While a change of the roster is
 * under way there are no other points, and the old roster seals.
 *
 * A seal waits for the disk under Simplex too. A recovery continues from what the disks have, so
 * after a crash we could otherwise seal another log at the same index (test/model/recovery.pml).
 *
 * Nobody acknowledges a seal. A member that comes up is sent the newest ones again. One that is
 * behind keeps the last few of each member until it has applied their entries.
 *
 * Failure modes: without a quorum points pile up to a limit, and the leader proposes no commands.
 * A seal on another log is not counted. */
#include "group/certificates/seals.h"

#include "base/planted.h"
#include "collections/signatures.h"
#include "group/certificates/conflicts.h"
#include "group/certificates/results.h"
#include "group/certificates/signers.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/restraints.h"
#include "group/core/wake.h"
#include "state/runs.h"

#include <string.h>

#define FACT_SEAL "seal" /* pc(LogPoint): the highest that we may have sealed */

#define POINTS_MAX 1024u /* above it the older half is thinned out */
#define EARLY_MAX 64u    /* seals of one member for entries that are not applied here yet */
#define STALL_ENTRIES 16384u
#define STALL_BYTES (64u << 20)
#define STALL_NS (20 * MK_S)

enum seals_own { OWN_DUE, OWN_STORING, OWN_SENT, OWN_SKIPPED };

struct mk_open_point {
    struct mk_sealed_copy got; /* the point, and the seals that have come */
    unsigned verified;         /* bits, by place in got.v */
    struct mk_roster roster;   /* whose seals count */
    bool first_seat;           /* of a new peer */
    bool frees;                /* and that peer is this member, with its present Raft id */
    bool sealed;
    enum seals_own own;
    struct mk_signature signature; /* ours */
    uint64_t own_lsn, sealed_lsn;  /* of the facts; sealed_lsn 0: none is on its way */
    uint64_t bytes;                /* of all entries that were applied until then */
};

struct mk_heard {
    struct mk_log_seal *early; /* a ring of EARLY_MAX, which grows with its use */
    uint64_t n_early;
    struct mk_sealed_copy offered[2]; /* without and with a state hash; not verified */
    bool spoke;
};

static bool seals_has_state(const struct mk_log_point *p)
{
    return !mk_id_is_zero(&p->state);
}

/* A later sealed point does not stand for it. */
static bool seals_is_special(const struct mk_open_point *p)
{
    return p->first_seat || seals_has_state(&p->got.point);
}

/* --- what is stored --------------------------------------------------------------------------- */

static void seals_note_durable(struct mk_group *g, const struct mk_log_point *p)
{
    g->seals.durable = p->index;
    g->seals.durable_epoch = p->epoch;
}

/* A snapshot that bypassed a run may be sealed beyond all that this member has applied itself. If
 * it ends an epoch, no later point is sealed until the change is signed, which needs these seals.
 */
static void seals_note_snapshot(struct mk_group *g, uint64_t durable_index)
{
    struct mk_sealed_copy s;

    if (g->simplex == NULL || !mk_fact_get_sealed(g, &s, FACT_SNAPSHOT_SEALS) ||
        s.point.index <= g->seals.sealed.point.index || s.point.index > durable_index)
        return;
    g->seals.sealed = s;
    seals_note_durable(g, &s.point);
}

void mk_seals_open(struct mk_group *g)
{
    struct mk_arena none = {0};
    struct mk_bytes pc;

    /* A malformed fact counts as a missing one. */
    if (mk_store_get(g->disk, &pc, FACT_SEAL) == 0)
        (void)mk_decode(&g->seals.own, &mk_log_point_type, pc, &none, NULL);
    if (mk_fact_get_sealed(g, &g->seals.sealed, FACT_SEALED))
        seals_note_durable(g, &g->seals.sealed.point);
    seals_note_snapshot(g, /* durable_index= */ UINT64_MAX);
}

uint64_t mk_seals_floor(const struct mk_group *g)
{
    return mk_max(g->seals.own.index, g->seals.sealed.point.index);
}

bool mk_seals_cover(const struct mk_group *g, uint64_t index)
{
    /* What is stored counts once the log was applied up to it again, and had that hash. */
    bool sealed = index <= g->seals.durable && g->seals.durable <= mk_state_index(g->st);

    return mk_group_may(g, MK_SEAL) && (sealed || MK_PLANTED(UNSEALED_HEADS));
}

bool mk_seals_stalled(const struct mk_group *g)
{
    const struct mk_seals_part *s = &g->seals;

    return s->waits_ns != 0 && (mk_state_index(g->st) > s->sealed.point.index + STALL_ENTRIES ||
                                s->bytes - s->sealed_bytes > STALL_BYTES ||
                                s->n >= POINTS_MAX / 2 || mk_now(g->env) > s->waits_ns + STALL_NS);
}

uint64_t mk_seals_waited_ns(const struct mk_group *g)
{
    return g->seals.waits_ns != 0 ? mk_sub_sat(mk_now(g->env), g->seals.waits_ns) : 0;
}

bool mk_seals_has_open(const struct mk_group *g, const struct mk_peer *peer)
{
    for (unsigned i = 0; i < g->seals.n; i++) {
        const struct mk_open_point *p = g->seals.v[i];

        for (size_t k = 0; p->got.point.index > g->seals.sealed.point.index && k < p->got.n; k++)
            if (mk_peer_eq(&p->got.v[k].peer, peer))
                return true;
    }
    return false;
}

/* --- points ----------------------------------------------------------------------------------- */

static void seals_drop_if(struct mk_group *g,
                          bool (*drop)(const struct mk_group *g, unsigned place))
{
    unsigned kept = 0;

    for (unsigned i = 0; i < g->seals.n; i++) {
        if (drop == NULL || drop(g, i))
            mk_free(g->seals.v[i]);
        else
            g->seals.v[kept++] = g->seals.v[i];
    }
    g->seals.n = kept;
}

static bool seals_is_old(const struct mk_group *g, unsigned place)
{
    const struct mk_open_point *p = g->seals.v[place];

    return place < POINTS_MAX / 2 && p->sealed_lsn == 0 &&
           !(seals_is_special(p) && p->got.point.index >= mk_state_change_index(g->st));
}

/* The newest point stays, and so do first Seats until the change is certified: a member that comes
 * up needs our seals on them. */
static bool seals_is_done(const struct mk_group *g, unsigned place)
{
    const struct mk_open_point *p = g->seals.v[place];
    uint64_t index = p->got.point.index;

    if (place + 1 == g->seals.n || p->own == OWN_STORING || p->sealed_lsn != 0 ||
        index >= mk_state_change_index(g->st) || index > g->seals.sealed.point.index)
        return false;
    return p->sealed || index != g->snap_check.index;
}

static struct mk_open_point *seals_open_point(struct mk_group *g, const struct mk_log_point *point)
{
    struct mk_open_point *p = mk_alloc(sizeof *p);

    if (g->seals.n >= POINTS_MAX)
        seals_drop_if(g, seals_is_old);
    if (g->seals.n == g->seals.room) {
        g->seals.room = g->seals.room > 0 ? 2 * g->seals.room : 8;
        g->seals.v = mk_realloc(g->seals.v, g->seals.room * sizeof(struct mk_open_point *));
    }
    g->seals.v[g->seals.n++] = p;
    p->got.point = *point;
    p->bytes = g->seals.bytes;
    return p;
}

static struct mk_open_point *seals_find(const struct mk_group *g, uint64_t index)
{
    for (unsigned i = g->seals.n; i > 0 && g->seals.v[i - 1]->got.point.index >= index; i--)
        if (g->seals.v[i - 1]->got.point.index == index)
            return g->seals.v[i - 1];
    return NULL;
}

static void seals_count(struct mk_open_point *p, const struct mk_peer *peer,
                        const struct mk_signature *s, bool verified)
{
    if (p->sealed || !mk_roster_has(&p->roster, peer))
        return;
    for (size_t i = 0; i < p->got.n; i++)
        if (mk_peer_eq(&p->got.v[i].peer, peer))
            return;
    p->verified |= (unsigned)verified << p->got.n;
    p->got.v[p->got.n++] = (struct mk_peer_signature){*peer, *s};
}

/* A member has sealed another log at an index that we have applied. */
static void seals_differs(struct mk_group *g, struct mk_member *m, const struct mk_log_seal *theirs,
                          const struct mk_log_point *ours)
{
    if (theirs->point.epoch != ours->epoch)
        return;
    mk_warning_doubt(g, m, "has sealed another log than this member's at entry %llu",
                     (unsigned long long)ours->index);
    mk_conflicts_suspect(g);
}

static void seals_meet(struct mk_group *g, struct mk_member *m, struct mk_open_point *p,
                       const struct mk_log_seal *s)
{
    if (mk_log_point_eq(&s->point, &p->got.point))
        seals_count(p, &m->peer, &s->signature, false);
    else
        seals_differs(g, m, s, &p->got.point);
}

/* --- sealed ----------------------------------------------------------------------------------- */

/* p->got holds a quorum of good seals. */
static void seals_reached(struct mk_group *g, struct mk_open_point *p)
{
    struct mk_member_message msg = {.tag = mk_member_message_Sealed,
                                    .u.sealed = mk_sealed_of(&p->got)};
    bool stalled = mk_seals_stalled(g);

    p->sealed = true;
    if (p->frees)
        mk_rejoin_end(g);
    if (!p->first_seat && p->got.point.index > g->seals.sealed.point.index) {
        g->seals.sealed = p->got;
        g->seals.sealed_bytes = p->bytes;
        g->seals.waits_ns = g->seals.marked > p->got.point.index ? mk_now(g->env) : 0;
        p->sealed_lsn = mk_fact_put(g, FACT_SEALED, &mk_sealed_type, &msg.u.sealed);
    }
    if (seals_has_state(&p->got.point)) {
        MK_GROUP_REPORT(g, MK_EVENT_SEALED, .sealed = &msg.u.sealed);
        mk_member_send_all(g, &msg);
    }
    if (stalled)
        mk_group_changed(g);
}

static bool seals_is_wanted(const struct mk_group *g, const struct mk_open_point *p)
{
    if (p->sealed || g->seals.paused)
        return false;
    if (p->first_seat)
        return p->frees && g->rejoin.sign_wait;
    return p->got.point.index > g->seals.sealed.point.index ||
           p->got.point.index == g->snap_check.index;
}

static const struct mk_trust *seals_trust_of(const struct mk_group *g,
                                             const struct mk_open_point *p)
{
    return mk_trusted_at(g, p->roster.epoch);
}

/* Verifies no more seals than the quorum needs, and forgets bad ones. */
static void seals_try(struct mk_group *g, struct mk_open_point *p)
{
    size_t quorum = mk_trust_quorum(seals_trust_of(g, p), &p->roster);
    struct mk_sealed_copy good;

    if (p->got.n < quorum || !seals_is_wanted(g, p))
        return;
    good = (struct mk_sealed_copy){.point = p->got.point};
    for (size_t i = 0; i < p->got.n; i++)
        if ((p->verified >> i & 1) != 0)
            mk_signatures_insert(good.v, &good.n, &p->got.v[i].peer, &p->got.v[i].signature);
    for (size_t i = 0; i < p->got.n && good.n < quorum; i++)
        if ((p->verified >> i & 1) == 0 &&
            mk_log_point_verify(&good.point, &p->got.v[i].peer, &p->got.v[i].signature) == 0)
            mk_signatures_insert(good.v, &good.n, &p->got.v[i].peer, &p->got.v[i].signature);
    p->got = good;
    p->verified = (1u << good.n) - 1;
    if (good.n >= quorum)
        seals_reached(g, p);
}

static void seals_adopt(struct mk_group *g, struct mk_open_point *p, const struct mk_sealed *s)
{
    if (!mk_log_point_eq(&s->point, &p->got.point) || !seals_is_wanted(g, p) ||
        mk_sealed_check(s, &p->roster, seals_trust_of(g, p), NULL) != 0)
        return;
    mk_sealed_copy(&p->got, s);
    seals_reached(g, p);
}

/* --- applying --------------------------------------------------------------------------------- */

static void seals_take_early(struct mk_group *g, struct mk_member *m, struct mk_open_point *p)
{
    const struct mk_heard *h = m->heard;
    struct mk_sealed offered = mk_sealed_of(&h->offered[seals_has_state(&p->got.point)]);

    for (unsigned i = 0; i < mk_min(h->n_early, EARLY_MAX); i++)
        if (h->early[i].point.index == p->got.point.index)
            seals_meet(g, m, p, &h->early[i]);
    seals_adopt(g, p, &offered);
}

static bool seals_contradicts(const struct mk_log_point *stored, const struct mk_log_point *now)
{
    return stored->index == now->index && !mk_log_point_eq(stored, now) &&
           !MK_PLANTED(FORGOTTEN_SEAL);
}

/* The point of the entry that was applied last; false: it has none. */
static bool seals_point_of(struct mk_group *g, const struct mk_applied *a, struct mk_log_point *ret)
{
    const struct mk_roster_change *draft = mk_state_draft(g->st);

    if (a->epoch)
        return mk_change_end(draft, ret);
    if ((draft != NULL ? !a->first_seat : !a->marked) || (a->check && mk_state_in_doubt(g->st)))
        return false;
    mk_state_point(g->st, a->check, ret);
    return true;
}

void mk_seals_applied(struct mk_group *g, const struct mk_applied *a, size_t bytes)
{
    const struct mk_roster *before = mk_state_roster_before(g->st);
    struct mk_open_point *p;
    struct mk_log_point point;

    g->seals.bytes += bytes;
    g->seals.command = mk_state_index(g->st);
    if (a->marked)
        g->seals.marked = mk_state_index(g->st);
    if (g->seals.marked <= g->seals.sealed.point.index)
        g->seals.sealed_bytes = g->seals.bytes;
    else if (g->seals.waits_ns == 0)
        g->seals.waits_ns = mk_now(g->env);
    if (!seals_point_of(g, a, &point))
        return;
    if (seals_contradicts(&g->seals.own, &point) ||
        seals_contradicts(&g->seals.sealed.point, &point)) {
        mk_group_fail(g, MK_ECONFLICT, "the stored log does not give what this member has sealed");
        return;
    }
    mk_signers_expect_seal(g, &point);
    p = seals_open_point(g, &point);
    p->roster = before != NULL ? *before : *mk_state_roster(g->st);
    p->first_seat = a->first_seat;
    p->frees = a->first_seat && mk_peer_eq(&a->sender, mk_net_self(g->net)) &&
               mk_state_seat(g->st, &a->sender) == g->found.raft_id;
    if (seals_has_state(&point))
        MK_GROUP_REPORT(g, MK_EVENT_CHECKPOINT);
    if (point.index == g->seals.sealed.point.index) {
        struct mk_sealed stored = mk_sealed_of(&g->seals.sealed);

        seals_adopt(g, p, &stored);
    }
    for (unsigned i = 0; i < g->members.n; i++)
        if (g->members.v[i]->heard != NULL)
            seals_take_early(g, g->members.v[i], p);
}

static void seals_drop_all(struct mk_group *g)
{
    seals_drop_if(g, NULL);
    mk_withheld_clear(g);
    g->seals.marked = g->seals.waits_ns = g->seals.command = 0;
    mk_sightings_void(g);
}

void mk_seals_rewound(struct mk_group *g)
{
    seals_drop_all(g);
    seals_note_snapshot(g, mk_order_index(g, MK_ORDER_SNAPSHOT));
}

void mk_seals_installed(struct mk_group *g, const struct mk_sealed *s)
{
    struct mk_open_point *p;

    seals_drop_all(g);
    mk_fact_put(g, FACT_SNAPSHOT_SEALS, &mk_sealed_type, s);
    mk_testimony_crosses(g, s->signatures.n > 0 ? MK_CROSSING_SNAPSHOT : MK_CROSSING_ORDER, s);
    p = seals_open_point(g, &s->point);
    p->own = OWN_SKIPPED;
    mk_sealed_copy(&p->got, s);
    seals_reached(g, p);
}

void mk_seals_erase(struct mk_group *g)
{
    mk_store_set(g->disk, NULL, FACT_SEAL, MK_BYTES(NULL, 0));
    mk_store_set(g->disk, NULL, FACT_SEALED, MK_BYTES(NULL, 0));
    mk_store_set(g->disk, NULL, FACT_SNAPSHOT_SEALS, MK_BYTES(NULL, 0));
}

/* --- our own seals ---------------------------------------------------------------------------- */

/* A state hash is a result, so it waits like a head. No results are agreed during a change. */
static bool seals_awaits_results(const struct mk_group *g, const struct mk_log_point *p)
{
    return seals_has_state(p) && p->index < mk_state_change_index(g->st) &&
           !mk_results_agreed(g, p->index);
}

/* A member that catches up seals only the newest points: the others have long passed the rest. */
static void seals_store_own(struct mk_group *g)
{
    for (unsigned i = g->seals.n; i > 0; i--) {
        struct mk_open_point *p = g->seals.v[i - 1];

        if (p->own != OWN_DUE || seals_awaits_results(g, &p->got.point))
            continue;
        if (!mk_roster_has(&p->roster, mk_net_self(g->net)) ||
            (g->seals.n - i >= EARLY_MAX && !seals_is_special(p)) ||
            (p->first_seat && !mk_rejoin_may_seat(g, &p->got.point))) {
            p->own = OWN_SKIPPED;
            continue;
        }
        if (p->got.point.index > g->seals.own.index) {
            g->seals.own = p->got.point;
            g->seals.own_lsn = mk_fact_put(g, FACT_SEAL, &mk_log_point_type, &g->seals.own);
        }
        p->own = OWN_STORING;
        p->own_lsn = g->seals.own_lsn;
    }
}

static void seals_send(struct mk_group *g, struct mk_member *to, struct mk_buf *seals)
{
    const struct mk_log_seal *v = (const struct mk_log_seal *)(const void *)seals->p;
    size_t n = seals->n / sizeof *v;

    for (size_t at = 0; at < n; at += MK_WIRE_SEALS_MAX) {
        struct mk_member_message msg = {.tag = mk_member_message_Seals,
                                        .u.seals = {v + at, mk_min(n - at, MK_WIRE_SEALS_MAX)}};

        if (to != NULL)
            mk_member_send(to, &msg);
        else
            mk_member_send_all(g, &msg);
    }
    mk_buf_done(seals);
}

static void seals_put_own(struct mk_buf *out, const struct mk_open_point *p)
{
    struct mk_log_seal s = {p->got.point, p->signature};

    mk_buf_put(out, &s, sizeof s);
}

static void seals_sign(struct mk_group *g)
{
    struct mk_buf seals = {0};

    for (unsigned i = 0; i < g->seals.n; i++) {
        struct mk_open_point *p = g->seals.v[i];

        if (p->own != OWN_STORING || p->own_lsn > mk_store_durable(g->store))
            continue;
        /* The pause ends with the next epoch, when points of the last one may still be open. */
        if (mk_removal_has_ended(g, p->got.point.epoch)) {
            p->own = OWN_SKIPPED;
            continue;
        }
        MK_ASSERT_RULE(!g->rejoin.sign_wait && !g->seals.paused);
        MK_ASSERT_RULE(p->got.point.index <= g->seals.own.index);
        p->own = OWN_SENT;
        mk_log_point_sign(g->key, &p->got.point, &p->signature);
        seals_count(p, mk_net_self(g->net), &p->signature, true);
        seals_put_own(&seals, p);
    }
    seals_send(g, NULL, &seals);
}

static void seals_durable(struct mk_store_wait *w, int status)
{
    struct mk_group *g = mk_container_of(w, struct mk_group, seals.wait);

    if (status != 0)
        mk_group_fail(g, status, "the disk failed");
    mk_group_wake(g);
}

/* Notes what has become durable, and waits for the first fact that has not. */
static void seals_await(struct mk_group *g)
{
    uint64_t durable = mk_store_durable(g->store), next = UINT64_MAX;

    if (g->seals.own_lsn > durable)
        next = g->seals.own_lsn;
    for (unsigned i = 0; i < g->seals.n; i++) {
        struct mk_open_point *p = g->seals.v[i];

        if (p->own == OWN_STORING && p->own_lsn > durable)
            next = mk_min(next, p->own_lsn);
        if (p->sealed_lsn > durable) {
            next = mk_min(next, p->sealed_lsn);
        } else if (p->sealed_lsn != 0) {
            p->sealed_lsn = 0;
            seals_note_durable(g, &p->got.point);
        }
    }
    mk_store_wait_cancel(&g->seals.wait);
    g->seals.wait.cb = seals_durable;
    if (next != UINT64_MAX)
        mk_store_wait(g->store, &g->seals.wait, next);
}

void mk_seals_turn(struct mk_group *g)
{
    if (g->seals.n == 0 || g->life.state == MK_GROUP_FAILED)
        return;
    if (mk_group_may(g, MK_SEAL)) {
        seals_store_own(g);
        seals_sign(g);
    }
    for (unsigned i = g->seals.n; i > 0; i--)
        seals_try(g, g->seals.v[i - 1]);
    seals_await(g);
    seals_drop_if(g, seals_is_done);
    mk_sightings_turn(g);
}

void mk_seals_pause(struct mk_group *g, bool paused)
{
    g->seals.paused = paused;
    mk_group_wake(g);
}

/* --- the others ------------------------------------------------------------------------------- */

static void seals_offer(struct mk_member *m, const struct mk_sealed_copy *s)
{
    struct mk_member_message msg = {.tag = mk_member_message_Sealed, .u.sealed = mk_sealed_of(s)};

    if (s->point.index != 0)
        mk_member_send(m, &msg);
}

void mk_seals_greet(struct mk_member *m)
{
    if (m->heard != NULL)
        m->heard->spoke = false;
    mk_seals_repeat(m);
}

void mk_seals_repeat(struct mk_member *m)
{
    struct mk_group *g = m->g;
    struct mk_sealed_copy snapshot;
    struct mk_buf seals = {0};

    if (!g->order.is_open)
        return;
    if (mk_fact_get_sealed(g, &snapshot, FACT_SNAPSHOT_SEALS))
        seals_offer(m, &snapshot);
    seals_offer(m, &g->seals.sealed);
    for (unsigned i = 0; i < g->seals.n; i++)
        if (g->seals.v[i]->own == OWN_SENT &&
            (g->seals.n - i <= EARLY_MAX / 2 || seals_is_special(g->seals.v[i])))
            seals_put_own(&seals, g->seals.v[i]);
    seals_send(g, m, &seals);
}

static struct mk_heard *seals_hear(struct mk_member *m)
{
    if (m->heard == NULL)
        m->heard = mk_alloc(sizeof *m->heard);
    m->heard->spoke = true;
    mk_group_wake(m->g);
    return m->heard;
}

bool mk_seals_heard(const struct mk_member *m)
{
    return m->up && m->heard != NULL && m->heard->spoke;
}

static void seals_keep_early(struct mk_heard *h, const struct mk_log_seal *s)
{
    if (h->n_early < EARLY_MAX)
        h->early = mk_realloc(h->early, (h->n_early + 1) * sizeof *h->early);
    h->early[h->n_early++ % EARLY_MAX] = *s;
}

void mk_seals_received(struct mk_group *g, struct mk_member *m, const struct mk_log_seals *seals)
{
    struct mk_heard *h = seals_hear(m);

    for (size_t i = 0; i < seals->n; i++) {
        const struct mk_log_seal *s = &seals->v[i];
        struct mk_open_point *p = seals_find(g, s->point.index);

        if (p != NULL)
            seals_meet(g, m, p, s);
        else if (s->point.index > mk_state_index(g->st))
            seals_keep_early(h, s);
    }
}

void mk_seals_offered(struct mk_group *g, struct mk_member *m, const struct mk_sealed *s)
{
    struct mk_open_point *p = seals_find(g, s->point.index);

    mk_sealed_copy(&seals_hear(m)->offered[seals_has_state(&s->point)], s);
    if (p != NULL)
        seals_adopt(g, p, s);
}

void mk_seals_forget(struct mk_group *g)
{
    mk_store_wait_cancel(&g->seals.wait);
    seals_drop_all(g);
    mk_free(g->seals.v);
    memset(&g->seals, 0, sizeof g->seals);
}

void mk_seals_forget_member(struct mk_member *m)
{
    if (m->heard != NULL)
        mk_free(m->heard->early);
    mk_free(m->heard);
    m->heard = NULL;
}

void mk_seals_close(struct mk_group *g)
{
    mk_seals_forget(g);
    for (unsigned i = 0; i < g->members.n; i++)
        mk_seals_forget_member(g->members.v[i]);
}
