/* removal_doubt.c - an order's point that follows a run which is neither completed nor skipped.
 *
 * The old log takes no more votes, since a liar may have stopped it. So the signature under the
 * change is the vote: it names a state in which those runs are skipped. It cannot be withdrawn, so
 * a member first tells the others which runs it has abandoned, and signs once a quorum of those
 * that stay has named the same. That is stored before it signs.
 *
 * If another member has signed without naming any, it has completed the runs. This member then
 * tries larger limits, as it does for a run that it has completed before. */
#include "base/planted.h"
#include "group/raft/frozen/ballot.h"
#include "group/core/core.h"
#include "group/raft/frozen/removal_int.h"
#include "group/skips/doubts.h"

#define RDOUBT_TELL_NS (250 * MK_MS)

static struct mk_id rdoubt_hash(const struct mk_state *s)
{
    struct mk_buf pc = {0};
    const struct mk_doubt *x;
    struct mk_id hash;

    for (size_t i = 0; (x = mk_state_doubt(s, i)) != NULL; i++)
        mk_encode(&pc, &mk_run_place_type, &x->place);
    hash = mk_hash(mk_buf_bytes(&pc));
    mk_buf_done(&pc);
    return hash;
}

static bool rdoubt_has_chosen(const struct mk_removal *r, const struct mk_id *hash)
{
    struct mk_bytes stored;

    return mk_store_get(r->g->disk, &stored, FACT_ORDER_SKIPS) == 0 &&
           mk_bytes_eq(stored, MK_ID_BYTES(hash));
}

static bool rdoubt_may_choose(const struct mk_removal *r)
{
    const struct mk_group *g = r->g;
    const struct mk_doubt *x = mk_state_doubt(g->st, 0);

    return x != NULL && !mk_state_must_rewind(g->st) && !g->doubts.blocked &&
           mk_id_is_zero(&r->rebuild.target.state) && !g->rejoin.sign_wait &&
           x->place.index > g->doubts.unseated_at &&
           (x->place.index > g->completed.index || MK_PLANTED(FORGOTTEN_RUN));
}

/* Returns how many members have named that hash, this one included. */
static size_t rdoubt_count(const struct mk_removal *r, const struct mk_id *hash,
                           bool *ret_completed)
{
    size_t n = 1;

    *ret_completed = false;
    for (unsigned i = 0; i < r->n_parties; i++) {
        const struct mk_party *p = r->parties[i];

        if (!mk_roster_has(mk_state_roster(r->g->st), &p->peer) ||
            !mk_agree_heeds(r, &mk_removal_pending(r)->wish, &p->peer))
            continue;
        if (mk_id_eq(&p->abandoned, hash))
            n++;
        else
            *ret_completed |= p->stance.vouch.some || !mk_id_is_zero(&p->abandoned);
    }
    return n;
}

uint64_t mk_rebuild_tell(struct mk_removal *r)
{
    const struct mk_removal_message m = {mk_removal_message_Abandoned,
                                         .u.abandoned = r->rebuild.abandoned};
    const uint64_t now = mk_now(r->g->env);

    if (!r->rebuild.tells)
        return UINT64_MAX;
    if (now >= r->rebuild.tell_ns) {
        r->rebuild.tell_ns = now + RDOUBT_TELL_NS;
        for (unsigned i = 0; i < r->n_parties; i++)
            mk_talk_send(r->parties[i], &m);
    }
    return r->rebuild.tell_ns;
}

static void rdoubt_try_again(struct mk_removal *r)
{
    const struct mk_log_point target = r->rebuild.target;
    const struct mk_doubt *x = mk_state_doubt(r->g->st, 0);

    if (x != NULL)
        mk_doubts_next_attempt(r->g, x);
    r->rebuild.abandoned = MK_ZERO_ID;
    r->rebuild.tell_ns = 0;
    mk_rebuild_tell(r);
    mk_rebuild_begin(r, &target);
}

static void rdoubt_choose(struct mk_removal *r, const struct mk_id *hash)
{
    struct mk_group *g = r->g;

    if (mk_store_put(g->disk, &r->lsn, FACT_ORDER_SKIPS, MK_ID_BYTES(hash)) != 0) {
        mk_life_give_up(g, mk_store_status(g->store), "the disk failed");
        return;
    }
    mk_state_skip_doubts(g->st);
    r->rebuild.step = MK_REBUILD_REACHED;
}

uint64_t mk_rebuild_doubt_turn(struct mk_removal *r)
{
    struct mk_group *g = r->g;
    const struct mk_id hash = rdoubt_hash(g->st);
    const struct mk_doubt *x = mk_state_doubt(g->st, 0);
    const bool may = rdoubt_may_choose(r);
    bool completed;
    const size_t same = rdoubt_count(r, &hash, &completed);
    const uint64_t now = mk_now(g->env);

    MK_ASSERT_RULE(!may || mk_state_doubt(g->st, 0)->place.index > g->completed.index);
    r->rebuild.tells = may;
    r->rebuild.abandoned = may ? hash : MK_ZERO_ID;
    if (may && (rdoubt_has_chosen(r, &hash) || same >= mk_group_quorum(g)))
        rdoubt_choose(r, &hash);
    else if (x == NULL ||
             ((completed || !may) && now >= r->rebuild.doubt_ns + mk_doubts_pause_ns(g, x)))
        rdoubt_try_again(r);
    else
        return now + RDOUBT_TELL_NS;
    return now;
}
