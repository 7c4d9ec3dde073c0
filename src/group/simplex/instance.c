/* instance.c - gives the pure core its events, and carries out its effects.
 *
 * The previous epoch's instance runs beside the current one until a snapshot covers its end. A
 * member that has missed its last blocks can so fetch them, and the new roster may need its vote.
 */
#include "group/certificates/conflicts.h"
#include "group/core/core.h"
#include "group/requests/pacing.h"
#include "group/roster/diverged.h"
#include "group/simplex/driver_int.h"

_Static_assert(MK_ROSTER_MAX + MK_MEMBERS_MAX <= MK_SIMPLEX_PEERS_MAX, "each slot can observe");

/* The core's number for a member: its place on the roster, or else one of an observer. */
static unsigned instance_number(const struct mk_sx_instance *in, const struct mk_member *m)
{
    for (unsigned i = 0; i < in->roster.peers.n; i++)
        if (mk_peer_eq(&in->peers[i], &m->peer))
            return i;
    return MK_ROSTER_MAX + m->i;
}

/* NULL: it has no slot. */
static struct mk_member *instance_member(const struct mk_sx_instance *in, unsigned number)
{
    const struct mk_group *g = in->x->g;

    return number < MK_ROSTER_MAX ? mk_members_find(g, &in->peers[number])
                                  : g->members.v[number - MK_ROSTER_MAX];
}

static bool instance_runs(const struct mk_sx_instance *in)
{
    return in != NULL && in->core != NULL;
}

/* --- effects ---------------------------------------------------------------------------------- */

static void instance_sign(void *arg, struct mk_signature *ret, const struct mk_id *digest)
{
    const struct mk_sx_instance *in = arg;

    mk_sign(in->x->g->key, MK_BYTES(digest->b, sizeof digest->b), ret);
}

static bool instance_verify(void *arg, unsigned member, const struct mk_id *digest,
                            const struct mk_signature *signature)
{
    const struct mk_sx_instance *in = arg;

    return mk_verify(&in->peers[member], MK_BYTES(digest->b, sizeof digest->b), signature) == 0;
}

static uint64_t instance_store(void *arg, const struct mk_simplex_record *r)
{
    const struct mk_sx_instance *in = arg;

    if (r->fact.tag == mk_simplex_fact_Cert)
        mk_sx_evidence_keep(in, &r->fact.u.cert);
    return mk_sx_journal_add(in->x, r);
}

static void instance_send(void *arg, unsigned peer, const struct mk_simplex_message *msg)
{
    const struct mk_sx_instance *in = arg;
    struct mk_member *m = instance_member(in, peer);

    in->x->has_sent = true;
    if (m != NULL && !mk_sx_send(m, &(struct mk_sx_message){mk_sx_message_Core, .u.core = *msg})) {
        in->x->peers[m->i].needs_repair = true;
        mk_sx_wake_at(in->x, mk_now(m->g->env) + MK_SX_POLL_NS);
    }
}

static struct mk_bytes instance_propose(void *arg, const struct mk_bytes *pending, size_t n_pending)
{
    const struct mk_sx_instance *in = arg;

    mk_buf_clear(&in->x->payload);
    if (in->end == 0 && !mk_sx_batching_holds(in->x))
        mk_sx_queues_draw(in->x, pending, n_pending);
    return mk_buf_bytes(&in->x->payload);
}

static bool instance_accept(void *arg, struct mk_bytes payload)
{
    const struct mk_sx_instance *in = arg;

    return in->end == 0 && mk_sx_payload_is_valid(payload) && mk_sx_queues_accept(in->x, payload) &&
           mk_sx_pace_vote(in->x);
}

static void instance_commit(void *arg, const struct mk_simplex_ref *ref,
                            const struct mk_simplex_block *b)
{
    const struct mk_sx_instance *in = arg;

    if (in->end == 0)
        mk_sx_block_append(in->x, ref, b);
}

static bool instance_load(void *arg, struct mk_simplex_block *ret, const struct mk_simplex_ref *ref)
{
    const struct mk_sx_instance *in = arg;
    struct mk_buf payload = {0};
    struct mk_sx_header h;
    const uint64_t index = mk_sx_log_find(in->x, &h, in->roster.epoch, ref->view);

    if (index == 0 || ref->view == 0 || !mk_simplex_ref_eq(&h.block, ref))
        return mk_sx_journal_block(in, ret, ref);
    mk_buf_put(&payload, h.invalid.p, h.invalid.n);
    mk_sx_block_collect(in->x, &payload, index + 1);
    *ret = (struct mk_simplex_block){ref->view, h.parent,
                                     mk_arena_bytes(&in->x->loaded, mk_buf_bytes(&payload))};
    mk_buf_done(&payload);
    return true;
}

static void instance_missing(void *arg, unsigned member)
{
    const struct mk_sx_instance *in = arg;

    (void)member; /* it may lie, so all are asked */
    if (in->end == 0)
        in->x->transfer.stuck_at = mk_sx_last(in->x);
}

static void instance_evidence(void *arg, unsigned member, const struct mk_simplex_vote *a,
                              const struct mk_simplex_vote *b)
{
    const struct mk_sx_instance *in = arg;

    MK_ASSERT(mk_simplex_conflict(&a->says, &b->says));
    mk_sx_evidence_accuse(in, member, a, b);
}

static const struct mk_simplex_ops instance_ops = {
    .sign = instance_sign,
    .verify = instance_verify,
    .store = instance_store,
    .send = instance_send,
    .propose = instance_propose,
    .accept = instance_accept,
    .commit = instance_commit,
    .load = instance_load,
    .missing = instance_missing,
    .evidence = instance_evidence,
};

/* --- events ----------------------------------------------------------------------------------- */

void mk_sx_instances_receive(struct mk_member *m, const struct mk_simplex_message *msg)
{
    struct mk_sx *x = m->g->simplex;
    struct mk_sx_instance *in = x->previous != NULL && mk_id_eq(&msg->instance, &x->previous->id)
                                    ? x->previous
                                    : x->current;
    struct mk_simplex_message without_block;

    if (msg->body.tag == mk_simplex_body_Proposal && mk_sx_shares_bar_leader(m)) {
        without_block = *msg;
        without_block.body.tag = mk_simplex_body_None;
        msg = &without_block;
    }
    if (in != NULL && in == x->current && mk_id_eq(&msg->instance, &in->id))
        mk_sx_conduct_note_votes(m, &msg->votes);
    if (msg->body.tag == mk_simplex_body_Fetch && /* the answer may be large */
        (!mk_sx_has_room(m) || mk_now(m->g->env) < m->unserved_ns))
        x->peers[m->i].needs_repair = true;
    else if (instance_runs(in) &&
             mk_simplex_receive(in->core, instance_number(in, m), msg) == MK_EMALFORMED)
        mk_warning_doubt(m->g, m, "sends invalid votes or blocks: if this lasts, replace it");
    mk_arena_done(&x->loaded);
}

void mk_sx_instances_link(struct mk_member *m, bool up)
{
    struct mk_sx *x = m->g->simplex;

    if (instance_runs(x->previous))
        mk_simplex_link(x->previous->core, instance_number(x->previous, m), up);
    if (instance_runs(x->current))
        mk_simplex_link(x->current->core, instance_number(x->current, m), up);
}

void mk_sx_instances_durable(struct mk_sx *x, uint64_t sequence)
{
    if (instance_runs(x->previous))
        mk_simplex_durable(x->previous->core, sequence);
    if (instance_runs(x->current))
        mk_simplex_durable(x->current->core, sequence);
}

struct mk_simplex_status mk_sx_status(const struct mk_sx *x)
{
    struct mk_simplex_status s = {0};

    if (instance_runs(x->current))
        mk_simplex_status(x->current->core, &s);
    return s;
}

/* --- the turn --------------------------------------------------------------------------------- */

/* A core takes the records that it is given for durable, and sends their votes at once. */
static void instance_start(struct mk_sx_instance *in)
{
    struct mk_group *g;

    if (in == NULL || in->core != NULL || !mk_sx_journal_is_durable(in))
        return;
    g = in->x->g;
    in->core = mk_simplex_new(
        &(struct mk_simplex_config){.instance = in->id,
                                    .chain = in->chain,
                                    .n = (unsigned)in->roster.peers.n,
                                    .quorum = mk_sx_quorum(in),
                                    .self = instance_number(in, g->members.v[g->members.self]),
                                    .base = in->tip,
                                    .ops = &instance_ops,
                                    .arg = in});
    if (mk_sx_journal_replay(in) != 0)
        mk_group_fail(g, MK_ECORRUPT,
                      "its stored votes are inconsistent: start it with an empty directory");
    for (unsigned i = 0; i < g->members.n; i++)
        in->x->peers[i].needs_repair = true;
}

static void instance_repair_links(struct mk_sx *x)
{
    for (unsigned i = 0; i < x->g->members.n; i++) {
        struct mk_member *m = x->g->members.v[i];

        if (!x->peers[i].needs_repair || !m->up)
            continue;
        x->peers[i].needs_repair = !mk_sx_has_room(m);
        if (x->peers[i].needs_repair)
            mk_sx_wake_at(x, mk_now(x->g->env) + MK_SX_POLL_NS);
        else
            mk_sx_instances_link(m, true);
    }
}

/* Members pause only briefly between slow queries, so a write cannot wait for a doubled timeout. */
static uint64_t instance_find_blocked(const struct mk_sx_instance *in, bool *ret_may_change)
{
    uint64_t blocked = 0;

    *ret_may_change = false;
    for (unsigned i = 0; i < in->roster.peers.n; i++) {
        const struct mk_member *m = instance_member(in, i);

        if (m != NULL && mk_sx_shares_bar_leader(m))
            blocked |= UINT64_C(1) << i;
        if (m == NULL || m->querying_ns == 0)
            continue;
        *ret_may_change = true;
        blocked |= (uint64_t)mk_pacing_is_blocked(m) << i;
    }
    return blocked;
}

static void instance_turn(struct mk_sx *x, struct mk_sx_instance *in)
{
    struct mk_simplex_turn t = {mk_now(x->g->env), mk_sx_timeout_ns(x) + x->pace.gap_ns};
    bool polls;

    if (!instance_runs(in) || x->g->life.state == MK_GROUP_FAILED)
        return;
    if (in->end != 0)
        mk_simplex_retire(in->core);
    else if (x->seat.is_admitted && mk_sx_restart_allows_votes(x) &&
             mk_roster_has(&in->roster, mk_net_self(x->g->net)))
        mk_simplex_admit(in->core);
    t.hold_from = in->end == 0 ? mk_sx_restart_hold_from(x) : 0;
    t.waiting = in->end == 0 && !mk_sx_batching_holds(x) && mk_sx_queues_wait(x);
    t.blocked = instance_find_blocked(in, &polls);
    mk_sx_wake_at(x, mk_simplex_turn(in->core, &t));
    if (polls && !mk_sx_status(x).idle)
        mk_sx_wake_at(x, t.now + MK_SX_POLL_NS);
}

/* No entry is ever replaced, so a log that has passed that point with another hash is false. */
static bool instance_misses_end(const struct mk_sx_instance *in, const struct mk_roster_change *c)
{
    struct mk_log_point end;
    struct mk_id hash;

    if (!mk_change_end(c, &end) || mk_sx_last(in->x) < end.index)
        return false;
    if (in->x->log.snapshot > end.index)
        return !mk_ended_is_applied(in->x->g, c);
    hash = mk_sx_log_hash(in->x, end.index);
    return !mk_id_eq(&hash, &end.log);
}

/* Former members keep their keys, and can finalize anything in their epoch. Its certified end says
 * which history counts. Without one, only the owners can choose. */
static void instance_check_history(struct mk_sx_instance *in)
{
    struct mk_group *g = in->x->g;
    const struct mk_roster_change *end = mk_ended_change(g, in->roster.epoch + 1);

    if (mk_sx_status(in->x).forked && !in->has_forked) {
        in->has_forked = true;
        mk_sx_evidence_ask_all(in->x);
    }
    if (end != NULL && (in->has_forked || instance_misses_end(in, end)))
        mk_diverged_note(g, "a former roster has finalized entries that the committee never had");
    else if (in->has_forked)
        mk_conflicts_stop(g, "too many members have signed conflicting votes, and the log has "
                             "forked: keep all data directories, and compare them");
}

void mk_sx_instances_turn(struct mk_sx *x)
{
    struct mk_store_state disk;

    x->has_sent = false;
    mk_store_state(x->g->disk, &disk);
    if (x->previous != NULL && x->previous->end <= disk.snapshot_index) {
        mk_sx_instance_free(&x->previous);
        mk_sx_journal_rewrite(x); /* without its void blocks, before a purge begins */
    }
    instance_start(x->previous);
    instance_start(x->current);
    instance_repair_links(x);
    instance_turn(x, x->previous);
    instance_turn(x, x->current);
    mk_arena_done(&x->loaded);
    mk_buf_done(&x->payload);
    if (x->current != NULL)
        instance_check_history(x->current);
}
