/* restart.c - a new instance after the loss of too many disks (docs/spec/simplex.md, "Recovery").
 *
 *   each member verifies the owners' signatures, and reports the end of its log --> the survivor
 *   begins a generation at its last block --> the others check that and begin it too --> their
 *   votes finalize that block anew --> a new disk fetches the log up to it, and is admitted
 *
 * The generation is part of the instance's id, so a lost vote can neither count nor conflict in it.
 * Blocks keep their hashes. A later member therefore needs only the id to verify the whole log. */
#include "group/core/core.h"
#include "group/core/wake.h"
#include "group/recovery/loss.h"
#include "group/simplex/driver_int.h"

#define FACT_RESTART "recovery" /* pc(RecoveryRecord) */

static struct mk_id restart_hash(const struct mk_type *type, const void *value)
{
    struct mk_buf pc = {0};
    struct mk_id id;

    mk_encode(&pc, type, value);
    id = mk_hash(mk_buf_bytes(&pc));
    mk_buf_done(&pc);
    return id;
}

static bool restart_is_same(const struct mk_sx_generation *a, const struct mk_sx_generation *b)
{
    return a->epoch == b->epoch && mk_id_eq(&a->recovery, &b->recovery) &&
           mk_simplex_ref_eq(&a->base, &b->base);
}

static bool restart_are_same(const struct mk_sx_generations *a, const struct mk_sx_generations *b)
{
    return restart_is_same(&a->earlier, &b->earlier) && restart_is_same(&a->last, &b->last);
}

static struct mk_sx_generations restart_after(const struct mk_sx_generations *all,
                                              const struct mk_sx_generation *next)
{
    return (struct mk_sx_generations){all->last.epoch < next->epoch ? all->last : all->earlier,
                                      *next};
}

/* --- the record ------------------------------------------------------------------------------- */

static bool restart_is_pending(const struct mk_sx_restart *r)
{
    return !mk_id_is_zero(&r->recovery) && !r->has_begun;
}

/* The store keeps its order, so the record is durable before any vote under a new id is. */
static void restart_store(struct mk_sx *x)
{
    x->restart.lsn = mk_fact_put(x->g, FACT_RESTART, &mk_sx_restart_type, &x->restart.record);
    if (x->previous != NULL)
        mk_sx_instance_name(x->previous);
    if (x->current != NULL)
        mk_sx_instance_name(x->current);
    mk_group_wake(x->g);
}

int mk_sx_restart_open(struct mk_sx *x, struct mk_fault *reterr)
{
    struct mk_bytes pc;

    if (mk_store_get(x->g->disk, &pc, FACT_RESTART) == 0 &&
        mk_decode(&x->restart.record, &mk_sx_restart_type, pc, NULL, NULL) != 0)
        return mk_fault(reterr, MK_ECORRUPT,
                        "its record of a recovery is malformed: start it with an empty directory");
    return 0;
}

static bool restart_is_needless(const struct mk_sx *x)
{
    unsigned n = 0;

    if (x->current == NULL)
        return false;
    for (size_t i = 0; i < x->current->roster.peers.n; i++)
        n += mk_sx_can_sign(mk_members_find(x->g, &x->current->peers[i]));
    return n >= mk_sx_quorum(x->current);
}

/* Anybody can repeat the signatures, so one set of disks begins only one generation. */
int mk_sx_recover(struct mk_group *g, const struct mk_recovery *r, struct mk_fault *reterr)
{
    struct mk_sx_restart *own = &g->simplex->restart.record;
    const struct mk_id id = restart_hash(&mk_recovery_type, r);
    const struct mk_id disks =
        restart_hash(&mk_recovery_type, &(struct mk_recovery){.raft_ids = r->raft_ids});
    int rv;

    if (g->life.state == MK_GROUP_FAILED)
        return mk_fault(reterr, MK_EREFUSED, "recovery: %s", g->life.failure);
    if (!g->order.is_open)
        return mk_fault(reterr, MK_ENOMAJORITY, "recovery: this member is still starting");
    rv = mk_peer_eq(&r->survivor, mk_net_self(g->net)) ? mk_loss_check_survivor(g, reterr)
                                                       : mk_loss_check_links(g, reterr);
    if (rv != 0 || restart_is_needless(g->simplex) || mk_id_eq(&id, &own->recovery) ||
        (own->has_begun && mk_id_eq(&disks, &own->disks)))
        return rv;
    *own = (struct mk_sx_restart){own->generations, id, disks, r->survivor};
    restart_store(g->simplex);
    return 0;
}

bool mk_sx_restart_relies_on(const struct mk_sx *x, const struct mk_member *m)
{
    return !x->seat.is_admitted && m != NULL && mk_peer_eq(&m->peer, &x->restart.record.survivor);
}

/* --- reports ---------------------------------------------------------------------------------- */

/* Zeros if it has sent none. */
static const struct mk_sx_report *restart_report_of(const struct mk_sx *x, const struct mk_peer *p)
{
    static const struct mk_sx_report none;
    const struct mk_member *m = mk_members_find(x->g, p);

    return m != NULL ? &x->peers[m->i].report : &none;
}

/* false: it must wait for the disk. */
static bool restart_report(struct mk_sx *x)
{
    struct mk_group *g = x->g;
    struct mk_sx_report now = {x->restart.record}, *told = &x->peers[g->members.self].report;
    const bool is_pending = restart_is_pending(&now.record);
    bool is_new;

    if (!is_pending && now.record.generations.last.epoch == 0)
        return true;
    if (x->restart.lsn > mk_store_durable(g->store) ||
        (is_pending && x->journal.durable < mk_sx_last(x))) {
        mk_sx_wake_at(x, mk_now(g->env) + MK_SX_POLL_NS);
        return false;
    }
    if (is_pending && x->current != NULL)
        now = (struct mk_sx_report){now.record, x->seat.is_admitted, x->current->roster.epoch,
                                    x->current->tip};
    is_new = x->restart.lsn != 0 || told->has_log != now.has_log || told->epoch != now.epoch ||
             told->tip.view != now.tip.view;
    x->restart.lsn = 0;
    *told = now;
    for (unsigned i = 0; i < g->members.n; i++)
        if (is_new || x->peers[i].lacks_report)
            mk_sx_send_once(g->members.v[i], &x->peers[i].lacks_report,
                            &(struct mk_sx_message){mk_sx_message_Report, .u.report = now});
    return true;
}

/* --- beginning a generation ------------------------------------------------------------------- */

/* No member may have a later block. One that kept its disk must have this very block, so the
 * survivor can neither shorten nor invent a log while another one exists. */
static bool restart_agrees(const struct mk_sx_report *r, const struct mk_sx_generations *next)
{
    const struct mk_sx_generations theirs = restart_after(&r->record.generations, &next->last);

    if (r->record.has_begun)
        return restart_are_same(&r->record.generations, next);
    return mk_id_eq(&r->record.recovery, &next->last.recovery) && restart_are_same(&theirs, next) &&
           r->epoch == next->last.epoch &&
           (mk_simplex_ref_eq(&r->tip, &next->last.base) ||
            (!r->has_log && r->tip.view < next->last.base.view));
}

/* All must agree, and too few may be left to continue the old instance. Otherwise, so many must
 * have begun that an honest one has seen both. */
static bool restart_may_begin(const struct mk_sx *x, const struct mk_sx_generations *next)
{
    const struct mk_peers *all = &mk_rosters_newest(x->g)->peers;
    const struct mk_sx_instance *in = x->current;
    size_t agreed = 0, begun = 0, left = 0;

    if (!restart_agrees(&x->peers[x->g->members.self].report, next))
        return false;
    for (const struct mk_peer *p = all->v; p < all->v + all->n; p++) {
        const struct mk_sx_report *r = restart_report_of(x, p);
        const bool agrees = restart_agrees(r, next), votes = mk_roster_has(&in->roster, p);

        agreed += agrees;
        begun += votes && agrees && r->record.has_begun;
        left += votes && (r->has_log || mk_peer_eq(p, &x->restart.record.survivor));
    }
    return (agreed == all->n && left < mk_sx_quorum(in)) ||
           begun > mk_max(in->roster.peers.n - mk_sx_quorum(in), 1);
}

/* The core votes only in later views, so this vote conflicts with none of its own. */
static bool restart_begin(struct mk_sx *x, struct mk_sx_generations next)
{
    struct mk_sx_restart *own = &x->restart.record;
    const struct mk_simplex_statement says = {mk_simplex_kind_Finalize, next.last.base};
    struct mk_id id;

    if (!restart_may_begin(x, &next))
        return false;
    MK_ASSERT(next.last.epoch == x->current->roster.epoch &&
              x->current->tip.view <= next.last.base.view);
    own->generations = next;
    mk_sx_instance_name(x->current);
    id = mk_simplex_digest(&x->current->id, &says);
    mk_sign(x->g->key, MK_ID_BYTES(&id), &own->vote);
    own->has_begun = true;
    restart_store(x);
    mk_loss_forget_heads(x->g);
    return true;
}

static bool restart_try_to_begin(struct mk_sx *x)
{
    const struct mk_sx_restart *own = &x->restart.record;
    const struct mk_sx_generation here = {x->current->roster.epoch, own->recovery, x->current->tip};

    if (mk_peer_eq(&own->survivor, mk_net_self(x->g->net)))
        return restart_begin(x, restart_after(&own->generations, &here));
    /* While the survivor is down, the others that have begun show its choice. */
    for (unsigned i = 0; i < x->g->members.n; i++) {
        const struct mk_sx_restart *r = &x->peers[i].report.record;

        if (r->has_begun && !restart_is_pending(&restart_report_of(x, &own->survivor)->record) &&
            restart_begin(x, r->generations))
            return true;
    }
    return false;
}

static void restart_certify_base(struct mk_sx *x)
{
    const struct mk_sx_instance *in = x->current;
    struct mk_signature v[MK_ROSTER_MAX];
    struct mk_simplex_cert c = {
        .says = {mk_simplex_kind_Finalize, x->restart.record.generations.last.base},
        .signatures.v = v};
    const struct mk_id digest = mk_simplex_digest(&in->id, &c.says);

    for (size_t i = 0; i < in->roster.peers.n && c.signatures.n < mk_sx_quorum(in); i++) {
        const struct mk_sx_restart *r = &restart_report_of(x, &in->peers[i])->record;

        if (!r->has_begun || mk_verify(&in->peers[i], MK_ID_BYTES(&digest), &r->vote) != 0)
            continue;
        c.signers |= (uint16_t)(1u << i);
        v[c.signatures.n++] = r->vote;
    }
    /* A certificate may come from any peer, so it is passed on as an observer's. */
    if (c.signatures.n == mk_sx_quorum(in) &&
        mk_simplex_receive(in->core, MK_ROSTER_MAX + (x->g->members.self + 1) % MK_MEMBERS_MAX,
                           &(struct mk_simplex_message){in->id, {&c, 1}}) == 0)
        mk_group_wake(x->g);
}

/* The recovery names this disk, so no earlier one has voted in its generation. */
static void restart_finish(struct mk_sx *x)
{
    const struct mk_sx_generation *last = &x->restart.record.generations.last;
    const struct mk_sx_instance *in = x->current;

    if (in->core == NULL || in->roster.epoch != last->epoch)
        return;
    if (mk_sx_status(x).finalized.view < last->base.view)
        restart_certify_base(x);
    else if (!x->seat.is_admitted && in->tip.view >= last->base.view && mk_sx_seat_admit(x) != 0)
        mk_group_fail(x->g, MK_EIO, "the disk failed");
}

/* --- following a generation without a vote ---------------------------------------------------- */

static bool restart_has_quorum(const struct mk_sx *x, const struct mk_roster *roster,
                               const struct mk_sx_generations *all)
{
    size_t n = 0;

    for (size_t i = 0; i < roster->peers.n; i++)
        n += restart_are_same(&restart_report_of(x, &roster->peers.v[i])->record.generations, all);
    return n >= mk_trust_quorum(mk_trusted_at(x->g, roster->epoch), roster);
}

/* A voter has taken part in every recovery of its epoch, so no report moves it. Any other member
 * needs the id only to verify certificates, which a false one does not help to forge. */
static bool restart_may_follow(const struct mk_sx *x, const struct mk_member *m)
{
    const struct mk_sx_restart *own = &x->restart.record, *theirs = &x->peers[m->i].report.record;
    const struct mk_sx_instance *in = x->current;

    if (restart_are_same(&theirs->generations, &own->generations))
        return false;
    if (restart_is_pending(own) && !x->seat.is_admitted &&
        restart_is_pending(&restart_report_of(x, &own->survivor)->record))
        return mk_sx_restart_relies_on(x, m);
    if ((x->seat.is_admitted || own->has_begun) && in != NULL &&
        mk_roster_has(&in->roster, mk_net_self(x->g->net)) &&
        in->roster.epoch >= theirs->generations.last.epoch)
        return false;
    return theirs->generations.last.epoch != 0 &&
           restart_has_quorum(x, mk_rosters_newest(x->g), &theirs->generations);
}

void mk_sx_restart_turn(struct mk_sx *x)
{
    struct mk_sx_restart *own = &x->restart.record;

    if (!restart_report(x) ||
        (x->current != NULL && restart_is_pending(own) && restart_try_to_begin(x)))
        return;
    if (x->current != NULL && own->has_begun)
        restart_finish(x);
    for (unsigned i = 0; i < x->g->members.n; i++) {
        if (!restart_may_follow(x, x->g->members.v[i]))
            continue;
        if (own->has_begun)
            *own = (struct mk_sx_restart){0};
        own->generations = x->peers[i].report.record.generations;
        restart_store(x);
        return;
    }
}
