/* skips.c - see skips.h.
 *
 * Each member has one ballot in the tally, so a liar can neither grow it nor displace another's
 * vote. A member's ballots only count in rising order, so a leader gains nothing by logging one
 * again. Each names the number of skips before its run, so runs are skipped in the order of the
 * log, and a vote that assumed another outcome of an earlier run never counts. */
#include "state/skips.h"

#include "base/planted.h"
#include "base/protocol.h"
#include "state/ordering.h"
#include "state/state_int.h"

#include <string.h>

MK_STRUCT_DEFINE(mk_skip, "Skip", MK_SKIP_TABLE)
MK_SEQ_DEFINE(mk_skips, mk_skip, MK_SKIPS_KEPT, 0)
MK_SEQ_DEFINE(mk_skip_ballots, mk_skip_ballot, MK_ROSTER_MAX, 0)
MK_STRUCT_DEFINE(mk_skip_tally, "SkipTally", MK_SKIP_TALLY_TABLE)

/* --- ballots ---------------------------------------------------------------------------------- */

static void skips_message(struct mk_buf *out, struct mk_skip_ballot b,
                          const struct mk_id *deployment)
{
    memset(&b.signature, 0, sizeof b.signature);
    mk_buf_put_str(out, "mosaik.skip.v1");
    mk_buf_put(out, deployment->b, sizeof deployment->b);
    mk_encode(out, &mk_skip_ballot_type, &b);
}

void mk_skip_ballot_sign(struct mk_skip_ballot *b, const struct mk_key *key,
                         const struct mk_id *deployment)
{
    struct mk_buf m = {0};

    b->member = key->peer;
    skips_message(&m, *b, deployment);
    mk_sign(key, mk_buf_bytes(&m), &b->signature);
    mk_buf_done(&m);
}

bool mk_skip_ballot_is_signed(const struct mk_skip_ballot *b, const struct mk_id *deployment)
{
    struct mk_buf m = {0};
    bool good;

    skips_message(&m, *b, deployment);
    good = mk_verify(&b->member, mk_buf_bytes(&m), &b->signature) == 0;
    mk_buf_done(&m);
    return good || MK_PLANTED(UNSIGNED_BALLOT);
}

int mk_skip_ballot_cmp(const struct mk_skip_ballot *a, const struct mk_skip_ballot *b)
{
    const uint64_t pairs[][2] = {
        {a->place.epoch, b->place.epoch}, {a->place.skips, b->place.skips},
        {a->place.index, b->place.index}, {a->place.number, b->place.number},
        {a->attempt, b->attempt},         {a->withdrawn, b->withdrawn}};

    for (size_t i = 0; i < MK_COUNT(pairs); i++)
        if (pairs[i][0] != pairs[i][1])
            return pairs[i][0] < pairs[i][1] ? -1 : 1;
    return 0;
}

bool mk_run_place_eq(const struct mk_run_place *a, const struct mk_run_place *b)
{
    return a->epoch == b->epoch && a->skips == b->skips && a->index == b->index &&
           a->number == b->number && mk_id_eq(&a->log, &b->log) &&
           memcmp(a->rule.b, b->rule.b, sizeof a->rule.b) == 0 &&
           a->sender.some == b->sender.some &&
           (!a->sender.some || mk_peer_eq(&a->sender.v, &b->sender.v)) && a->time_ms == b->time_ms;
}

void mk_run_place_rule(const struct mk_run_place *p, char ret[MK_RULE_NAME_MAX])
{
    size_t n = 0;

    for (; n + 1 < MK_RULE_NAME_MAX && p->rule.b[n] != 0; n++)
        ret[n] = (char)(p->rule.b[n] > ' ' && p->rule.b[n] <= '~' ? p->rule.b[n] : '?');
    ret[n] = '\0';
}

/* --- the tally -------------------------------------------------------------------------------- */

static void skips_allocate(struct mk_tally *t)
{
    if (t->recent != NULL)
        return;
    t->recent = mk_alloc(MK_SKIPS_KEPT * sizeof *t->recent);
    t->ballots = mk_alloc(MK_ROSTER_MAX * sizeof *t->ballots);
}

struct mk_tally mk_tally_copy(const struct mk_tally *t)
{
    struct mk_tally copy = *t;

    if (t->recent != NULL) {
        copy.recent = mk_memdup(t->recent, MK_SKIPS_KEPT * sizeof *t->recent);
        copy.ballots = mk_memdup(t->ballots, MK_ROSTER_MAX * sizeof *t->ballots);
    }
    return copy;
}

void mk_tally_done(struct mk_tally *t)
{
    mk_free(t->recent);
    mk_free(t->ballots);
    *t = (struct mk_tally){0};
}

static uint64_t skips_count(const struct mk_tally *t)
{
    return t->n_recent > 0 ? t->recent[t->n_recent - 1].place.skips + 1 : 0;
}

static size_t skips_slot(const struct mk_tally *t, const struct mk_peer *member)
{
    size_t i = 0;

    while (i < t->n_ballots && !mk_peer_eq(&t->ballots[i].member, member))
        i++;
    return i;
}

/* The vote of a disk that was lost does not bind the member's next disk. */
static bool skips_is_seated(const struct mk_state *s, const uint64_t *seats,
                            const struct mk_skip_ballot *b)
{
    const int slot = mk_roster_slot(&s->roster, &b->member);

    return slot >= 0 && b->raft_id != 0 && b->raft_id == seats[slot];
}

static unsigned skips_votes(const struct mk_tally *t, const struct mk_state *s,
                            const uint64_t *seats, const struct mk_run_place *place)
{
    unsigned n = 0;

    for (size_t i = 0; i < t->n_ballots; i++)
        n += !t->ballots[i].withdrawn && skips_is_seated(s, seats, &t->ballots[i]) &&
             mk_run_place_eq(&t->ballots[i].place, place);
    return n;
}

void mk_tally_skip(struct mk_tally *t, const struct mk_run_place *place, uint64_t index)
{
    skips_allocate(t);
    if (t->n_recent == MK_SKIPS_KEPT)
        memmove(t->recent, t->recent + 1, --t->n_recent * sizeof *t->recent);
    t->recent[t->n_recent++] = (struct mk_skip){*place, index};
    t->n_ballots = 0;
}

static bool skips_follows_last(const struct mk_tally *t, const struct mk_run_place *p)
{
    const struct mk_run_place *last = t->n_recent > 0 ? &t->recent[t->n_recent - 1].place : NULL;

    return p->skips == skips_count(t) && (last == NULL || p->index > last->index ||
                                          (p->index == last->index && p->number > last->number));
}

bool mk_tally_count(struct mk_tally *t, const struct mk_state *s, const uint64_t *seats,
                    uint64_t index, const struct mk_skip_ballot *b)
{
    const size_t slot = skips_slot(t, &b->member);

    if (!skips_is_seated(s, seats, b) || b->place.epoch != s->roster.epoch ||
        b->place.index >= index || !skips_follows_last(t, &b->place) || slot == MK_ROSTER_MAX)
        return false;
    if (slot < t->n_ballots && t->ballots[slot].raft_id == b->raft_id &&
        mk_skip_ballot_cmp(b, &t->ballots[slot]) <= 0 && !MK_PLANTED(REPLAYED_BALLOT))
        return false;
    skips_allocate(t);
    t->ballots[slot] = *b;
    t->n_ballots = mk_max(t->n_ballots, slot + 1);
    if (!b->withdrawn && skips_votes(t, s, seats, &b->place) + MK_PLANTED(FEW_VOTES) >=
                             mk_trust_quorum(&s->trust, &s->roster))
        mk_tally_skip(t, &b->place, index);
    return true;
}

const struct mk_skip *mk_tally_decided(const struct mk_tally *t, uint64_t index)
{
    const struct mk_skip *last = t->n_recent > 0 ? &t->recent[t->n_recent - 1] : NULL;

    return last != NULL && last->decided_at == index ? last : NULL;
}

bool mk_tally_voids(const struct mk_tally *t, uint64_t index)
{
    for (size_t i = 0; i < t->n_recent; i++)
        if (t->recent[i].place.index <= index && index < t->recent[i].decided_at)
            return true;
    return false;
}

bool mk_tally_is_empty(const struct mk_tally *t)
{
    return t->n_recent == 0 && t->n_ballots == 0;
}

void mk_tally_snapshot(const struct mk_tally *t, struct mk_buf *out)
{
    const struct mk_skip_tally all = {{t->recent, t->n_recent}, {t->ballots, t->n_ballots}};

    mk_buf_put_u64le(out, mk_encoded_len(&mk_skip_tally_type, &all));
    mk_encode(out, &mk_skip_tally_type, &all);
}

bool mk_tally_restore(struct mk_tally *t, struct mk_bytes pc)
{
    struct mk_arena arena = {0};
    struct mk_skip_tally all;
    const bool good = mk_decode(&all, &mk_skip_tally_type, pc, &arena, NULL) == 0;

    MK_ASSERT(mk_tally_is_empty(t));
    skips_allocate(t);
    for (; good && t->n_recent < all.recent.n; t->n_recent++)
        t->recent[t->n_recent] = all.recent.v[t->n_recent];
    for (; good && t->n_ballots < all.ballots.n; t->n_ballots++)
        t->ballots[t->n_ballots] = all.ballots.v[t->n_ballots];
    mk_arena_done(&arena);
    return !mk_tally_is_empty(t);
}

/* --- entries ---------------------------------------------------------------------------------- */

bool mk_state_skips_inputs(const struct mk_state *s)
{
    return mk_machine_innermost(s->machine)->ops->skips_inputs;
}

bool mk_state_takes_ballots(const struct mk_state *s)
{
    return s->level >= MK_PROTOCOL_SKIPS && mk_state_skips_inputs(s);
}

void mk_apply_ballot(struct mk_state *s, const struct mk_skip_ballot *b, struct mk_applied *ret)
{
    ret->refused = !mk_state_takes_ballots(s) || !mk_skip_ballot_is_signed(b, &s->deployment) ||
                   !mk_tally_count(&s->tally, s, s->seats, s->index, b);
    if (mk_tally_decided(&s->tally, s->index) == NULL)
        return;
    mk_runs_decided(s, mk_tally_decided(&s->tally, s->index));
    mk_statements_void(s, mk_claim_Settled); /* later runs may now end otherwise */
}

bool mk_state_needs_settled(const struct mk_state *s)
{
    return mk_state_takes_ballots(s) && mk_state_tolerates_liars(s) &&
           !MK_PLANTED(UNSETTLED_CHANGE);
}

/* A quorum has sealed a state hash just before this entry, so it has no doubt up to there. */
void mk_apply_settled(struct mk_state *s, const struct mk_sealed *x, struct mk_applied *ret)
{
    ret->refused = !mk_state_needs_settled(s) || x->point.index + 1 != s->index ||
                   !mk_id_eq(&x->point.log, &s->log) || mk_id_is_zero(&x->point.state) ||
                   mk_sealed_check(x, &s->roster, &s->trust, NULL) != 0;
    if (!ret->refused)
        s->tally.settled_at = s->index;
}

bool mk_state_is_settled_for(const struct mk_state *s, uint64_t index)
{
    return !mk_state_needs_settled(s) || s->tally.settled_at + 1 == index;
}

static bool skips_ends_epoch(const struct mk_state *s, const struct mk_logged *e)
{
    if (e->tag == mk_logged_Statement)
        return mk_state_log_is_untrusted(s) && mk_reconfigure_awaits(s, &e->u.statement);
    if (e->tag == mk_logged_Reconfigure)
        return mk_switch_is_valid(s, &e->u.reconfigure, s->index + 1);
    return e->tag == mk_logged_Propose && !mk_state_log_is_untrusted(s) &&
           mk_state_is_settled_for(s, s->index + 1) &&
           mk_proposal_check(s, &e->u.propose, NULL) == 0;
}

bool mk_state_would_change(const struct mk_state *s, struct mk_bytes entry)
{
    struct mk_arena arena = {0};
    struct mk_logged e;
    const bool changes =
        entry.n > 1 &&
        mk_decode(&e, &mk_logged_type, MK_BYTES(entry.p + 1, entry.n - 1), &arena, NULL) == 0 &&
        skips_ends_epoch(s, &e);

    mk_arena_done(&arena);
    return changes;
}

/* --- reading ---------------------------------------------------------------------------------- */

uint64_t mk_state_n_skips(const struct mk_state *s)
{
    return skips_count(&s->tally);
}

struct mk_skips mk_state_skips(const struct mk_state *s)
{
    return (struct mk_skips){s->tally.recent, s->tally.n_recent};
}

const struct mk_skip_ballot *mk_state_ballot(const struct mk_state *s, const struct mk_peer *member)
{
    const size_t slot = skips_slot(&s->tally, member);

    return slot < s->tally.n_ballots && skips_is_seated(s, s->seats, &s->tally.ballots[slot])
               ? &s->tally.ballots[slot]
               : NULL;
}

bool mk_state_outdates(const struct mk_state *s, const struct mk_skip_ballot *b)
{
    const struct mk_skip_ballot *last = mk_state_ballot(s, &b->member);

    if (b->place.epoch != s->roster.epoch)
        return b->place.epoch < s->roster.epoch;
    return b->place.skips < skips_count(&s->tally) ||
           (last != NULL && mk_skip_ballot_cmp(b, last) < 0);
}

unsigned mk_state_votes(const struct mk_state *s, const struct mk_run_place *place)
{
    return skips_votes(&s->tally, s, s->seats, place);
}
