/* Committee membership, decided from the log alone (spec/committees.md, "Lost disks", "Rosters in
 * time").
 *
 *   Seat      a roster peer's Raft id: a new one after a lost disk, the first one of a peer
 *             that a new roster brought in
 *   Propose   the next roster. From this entry on the epoch is the next one; the heads as
 *             it left them, of the old epoch, are the old epoch's last
 *   Changed   the same with the signatures of both majorities: readers follow it. Only then
 *             may another roster be proposed, so at most one change is under way
 *
 * Seats say whose id is whose; which ids vote is the Raft configuration, which the leader
 * brings in line with the seats one step at a time (reseat.c).
 *
 * Who may propose: the operator that the Founding names, or a majority of the present
 * roster; under a trust only its quorum. The signatures are in the entry, so every replica judges
 * alike. The message that they are over says whether the committee takes a trust with the roster.
 */
#include "state/state_int.h"
#include "base/planted.h"
#include "base/protocol.h"
#include "collections/certificate.h"

#include <internal/checked.h>
#include <internal/cleanup.h>
#include <mosaik/cause.h>

#include <string.h>

#define SEAT_TAG "mosaik.seat.v1"

/* --- copies that live as long as the state ------------------------------------------- */

static void roster_copy(struct mk_state *s, struct mk_roster *ret, const struct mk_roster *r)
{
    *ret = *r;
    ret->peers.v = mk_arena_copy(&s->rosters, r->peers.v, r->peers.n * sizeof(struct mk_peer));
}

int mk_roster_slot(const struct mk_roster *r, const struct mk_peer *peer)
{
    for (size_t i = 0; i < r->peers.n; i++)
        if (mk_peer_eq(&r->peers.v[i], peer))
            return (int)i;
    return -1;
}

void mk_rosters_init(struct mk_state *s, const struct mk_roster *first)
{
    roster_copy(s, &s->first, first);
    s->roster = s->first;
}

void mk_rosters_done(struct mk_state *s)
{
    mk_free(s->changes);
    s->changes = NULL;
    s->n_changes = 0;
}

void mk_rosters_reset(struct mk_state *s)
{
    mk_rosters_done(s);
    s->roster = s->first;
    s->changing = false;
    mk_statements_done(&s->statements);
    memset(s->seats, 0, sizeof s->seats);
    memset(s->last_ms, 0, sizeof s->last_ms);
    s->membership_index = 0;
}

void mk_rosters_founded(struct mk_state *s)
{
    for (size_t i = 0; i < s->founding.raft_ids.n; i++)
        s->seats[i] = s->founding.raft_ids.v[i];
    s->membership_index = s->index;
}

/* --- seats ----------------------------------------------------------------------------- */

static bool roster_seat_fits(const struct mk_state *s, const uint64_t *seats,
                             const struct mk_seat *x)
{
    int slot = mk_roster_slot(&s->roster, &x->peer);

    if (!s->founded || slot < 0 || x->raft_id == 0 || seats[slot] != x->before)
        return false;
    for (size_t i = 0; i < s->roster.peers.n; i++)
        if (seats[i] == x->raft_id)
            return false;
    return true;
}

int mk_seat_check(const struct mk_state *s, const struct mk_seat *x)
{
    return roster_seat_fits(s, s->seats, x) ? 0 : MK_EREFUSED;
}

bool mk_seats_take(uint64_t *seats, const struct mk_state *s, enum mk_logged_tag kind,
                   const struct mk_seat *x)
{
    const bool allowed = kind == mk_logged_SignedSeat
                             ? mk_state_tolerates_liars(s)
                             : !mk_state_tolerates_liars(s) || MK_PLANTED(UNSIGNED_SEAT);

    if (!allowed || !roster_seat_fits(s, seats, x))
        return false;
    seats[mk_roster_slot(&s->roster, &x->peer)] = x->raft_id;
    return true;
}

static void roster_seat(struct mk_state *s, enum mk_logged_tag kind, const struct mk_seat *x,
                        struct mk_applied *ret)
{
    if (!mk_seats_take(s->seats, s, kind, x)) {
        ret->refused = true;
        return;
    }
    s->membership_index = s->index;
    ret->membership = true;
    ret->sender = x->peer;
    ret->first_seat = s->changing && x->before == 0 && mk_roster_slot(&s->before, &x->peer) < 0;
}

void mk_apply_seat(struct mk_state *s, const struct mk_seat *x, struct mk_applied *ret)
{
    roster_seat(s, mk_logged_Seat, x, ret);
}

void mk_seat_message(struct mk_buf *out, const struct mk_id *deployment, uint64_t raft_id)
{
    mk_buf_put_str(out, SEAT_TAG);
    mk_buf_put(out, deployment->b, sizeof deployment->b);
    mk_buf_put_u64le(out, raft_id);
}

bool mk_seat_is_signed(const struct mk_signed_seat *x, const struct mk_id *deployment)
{
    MK_AUTO_BUF(m);

    mk_seat_message(&m, deployment, x->seat.raft_id);
    return mk_verify(&x->seat.peer, mk_buf_bytes(&m), &x->signature) == 0;
}

void mk_apply_signed_seat(struct mk_state *s, const struct mk_signed_seat *x,
                          struct mk_applied *ret)
{
    if (mk_seat_is_signed(x, &s->deployment))
        roster_seat(s, mk_logged_SignedSeat, &x->seat, ret);
    else
        ret->refused = true;
}

/* --- proposals ---------------------------------------------------------------------------- */

void mk_proposal_message(struct mk_buf *out, const struct mk_roster *r)
{
    mk_trust_proposal_message(out, r, MK_TRUST_ALL);
}

/* Signers are distinct: the type says so. */
bool mk_state_authorises(const struct mk_state *s, struct mk_bytes message,
                         const struct mk_peer_signatures *signatures)
{
    const struct mk_opt_peer owner = mk_state_operator(s);
    size_t members = 0;

    for (size_t i = 0; i < signatures->n; i++) {
        const struct mk_peer_signature *x = &signatures->v[i];

        if (mk_verify(&x->peer, message, &x->signature) != 0)
            continue;
        if (owner.some && mk_peer_eq(&owner.v, &x->peer) && !mk_state_tolerates_liars(s))
            return true;
        members += mk_roster_slot(&s->roster, &x->peer) >= 0;
    }
    return members >= mk_trust_quorum(&s->trust, &s->roster);
}

int mk_state_unauthorised(const struct mk_state *s, const char *what, struct mk_fault *reterr)
{
    if (!mk_state_tolerates_liars(s))
        return mk_fault(reterr, MK_EREFUSED,
                        "%s: signed neither by the operator nor by a majority of the members",
                        what);
    return mk_fault(reterr, MK_EREFUSED,
                    "%s: under this trust %zu of the %zu members must sign, and the operator's key "
                    "does not count; collect their signatures with --message",
                    what, mk_trust_quorum(&s->trust, &s->roster), s->roster.peers.n);
}

/* Below its level, an entry that takes a trust is as unauthorised as it is for an earlier build. */
static bool roster_is_authorised(const struct mk_state *s, const struct mk_proposal *p,
                                 enum mk_trust_rule *ret_takes)
{
    const unsigned last = s->level >= MK_PROTOCOL_TRUST ? MK_TRUST_TWO_THIRDS : MK_TRUST_ALL;
    struct mk_buf m = {0};
    bool authorised = false;

    for (unsigned rule = MK_TRUST_ALL; rule <= last && !authorised; rule++) {
        mk_buf_clear(&m);
        mk_trust_proposal_message(&m, &p->roster, rule);
        authorised = mk_state_authorises(s, mk_buf_bytes(&m), &p->signatures);
        *ret_takes = rule;
    }
    mk_buf_done(&m);
    return authorised;
}

uint64_t mk_state_raised(const struct mk_state *s)
{
    return s->raised;
}

bool mk_state_would_raise(const struct mk_state *s, enum mk_trust_rule takes)
{
    return takes == MK_TRUST_TWO_THIRDS && s->trust.rule == MK_TRUST_MAJORITY &&
           mk_state_tolerates_liars(s);
}

static int roster_check_trust(const struct mk_state *s, const struct mk_roster *next,
                              enum mk_trust_rule takes, struct mk_fault *reterr)
{
    if (takes != MK_TRUST_ALL && mk_state_tolerates_liars(s) && !mk_state_would_raise(s, takes))
        return mk_fault(reterr, MK_EREFUSED,
                        "roster: the committee has its trust since epoch %llu, and that is final",
                        (unsigned long long)s->trust.since);
    if (takes != MK_TRUST_ALL && s->surfaces.n > MK_TRUST_SURFACES_MAX)
        return mk_fault(reterr, MK_EREFUSED, "roster: a trust allows at most %u surfaces",
                        MK_TRUST_SURFACES_MAX);
    if ((takes != MK_TRUST_ALL || mk_state_tolerates_liars(s)) &&
        next->peers.n < MK_TRUST_MEMBERS_MIN)
        return mk_fault(reterr, MK_EREFUSED,
                        "roster: under this trust it has at least %u members; add one in the same "
                        "change",
                        MK_TRUST_MEMBERS_MIN);
    return 0;
}

static int roster_check_proposal(const struct mk_state *s, const struct mk_proposal *p,
                                 enum mk_trust_rule *ret_takes, struct mk_fault *reterr)
{
    struct mk_id previous = mk_roster_id(&s->roster);
    bool authorised, is_same;
    int rv;

    if (!s->founded)
        return mk_fault(reterr, MK_EREFUSED, "roster: the group is not founded yet");
    if (mk_state_carries(s, NULL)) /* readers take the successor from the newest roster only */
        return mk_fault(reterr, MK_EREFUSED,
                        "roster: this deployment has handed its state to a successor; change that "
                        "one's roster, with the new file");
    if (s->n_changes + 2 >= MK_READER_EPOCHS_MAX)
        return mk_fault(reterr, MK_EREFUSED, "roster: no reader follows so many epochs");
    if (s->changing)
        return mk_fault(reterr, MK_EREFUSED,
                        "roster: the change to epoch %llu is not certified yet",
                        (unsigned long long)s->roster.epoch);
    if (!mk_id_eq(&p->roster.deployment, &s->deployment))
        return mk_fault(reterr, MK_EREFUSED, "roster: of another deployment");
    if (p->roster.epoch != s->roster.epoch + 1)
        return mk_fault(reterr, MK_EREFUSED, "roster: of epoch %llu, the next one is %llu",
                        (unsigned long long)p->roster.epoch,
                        (unsigned long long)s->roster.epoch + 1);
    if (!mk_id_eq(&p->roster.previous, &previous))
        return mk_fault(reterr, MK_EREFUSED, "roster: it does not continue the present one");
    rv = mk_validate(&mk_roster_type, &p->roster, reterr);
    if (rv != 0)
        return rv;
    authorised = roster_is_authorised(s, p, ret_takes);
    is_same = p->roster.peers.n == s->roster.peers.n &&
              memcmp(p->roster.peers.v, s->roster.peers.v,
                     p->roster.peers.n * sizeof(struct mk_peer)) == 0;
    if (is_same && (!authorised || *ret_takes == MK_TRUST_ALL))
        return mk_fault_for(reterr, MK_EREFUSED, MK_CAUSE_SAME_ROSTER,
                            "roster: it is the present one");
    if (!authorised)
        return mk_state_unauthorised(s, "roster", reterr);
    /* A new epoch for the same peers. Signed without a rule, that would be a cancellation. */
    if (is_same && *ret_takes == MK_TRUST_MAJORITY && mk_state_log_is_untrusted(s))
        return 0;
    return roster_check_trust(s, &p->roster, *ret_takes, reterr);
}

int mk_proposal_check(const struct mk_state *s, const struct mk_proposal *p,
                      struct mk_fault *reterr)
{
    enum mk_trust_rule takes;

    return roster_check_proposal(s, p, &takes, reterr);
}

enum mk_trust_rule mk_proposal_takes(const struct mk_state *s, const struct mk_proposal *p)
{
    enum mk_trust_rule takes = MK_TRUST_ALL;

    return roster_is_authorised(s, p, &takes) ? takes : MK_TRUST_ALL;
}

static int roster_by_surface(const struct mk_head *a, const struct mk_head *b)
{
    return mk_id_cmp(&a->surface, &b->surface);
}

/* The present head of each surface that is in force, sorted. */
static void roster_ending_heads(struct mk_state *s, struct mk_heads *ret)
{
    struct mk_head v[MK_SURFACES_MAX];

    ret->n = 0;
    for (unsigned i = 0; i < mk_state_n_signed(s); i++) {
        struct mk_head h;
        size_t at = ret->n;

        if (mk_state_is_dormant(s, i))
            continue;
        ret->n++;
        mk_state_head(s, i, &h);
        for (; at > 0 && roster_by_surface(&v[at - 1], &h) > 0; at--)
            v[at] = v[at - 1];
        v[at] = h;
    }
    ret->v = mk_arena_copy(&s->rosters, v, ret->n * sizeof *v);
}

/* The draft says so among its heads, which stay sorted. */
void mk_rosters_add_head(struct mk_state *s, struct mk_head head)
{
    struct mk_heads *heads = &s->draft.heads;
    struct mk_head *v = mk_arena_take(&s->rosters, (heads->n + 1) * sizeof *v);
    size_t at = 0;

    for (size_t i = 0; i < heads->n; i++) {
        const bool before = roster_by_surface(&heads->v[i], &head) < 0;

        v[before ? i : i + 1] = heads->v[i];
        at += before;
    }
    v[at] = head;
    *heads = (struct mk_heads){v, heads->n + 1};
}

static void roster_note_raise(struct mk_state *s, const struct mk_roster_change *c)
{
    if (!mk_change_raises(c))
        return;
    s->trust.rule = MK_TRUST_TWO_THIRDS;
    s->raised = c->roster.epoch;
}

static void roster_take_trust(struct mk_state *s, enum mk_trust_rule rule)
{
    if (mk_state_would_raise(s, rule)) {
        MK_ASSERT(s->level >= MK_PROTOCOL_RAISE && s->raised == 0);
        mk_rosters_add_head(s, mk_raise_head(&s->before));
        roster_note_raise(s, &s->draft);
    } else {
        mk_rosters_add_head(s, mk_trust_head(&s->before, rule));
        s->trust = (struct mk_trust){(uint8_t)rule, s->roster.epoch};
    }
}

/* A member that stays keeps its seat and its clock. */
static void roster_move_over(struct mk_state *s, const struct mk_roster *old,
                             const struct mk_roster *new)
{
    uint64_t seats[MK_ROSTER_MAX] = {0}, last_ms[MK_ROSTER_MAX] = {0};

    for (size_t i = 0; i < new->peers.n; i++) {
        int slot = mk_roster_slot(old, &new->peers.v[i]);

        if (slot < 0)
            continue;
        seats[i] = s->seats[slot];
        last_ms[i] = s->last_ms[slot];
    }
    memcpy(s->seats, seats, sizeof seats);
    memcpy(s->last_ms, last_ms, sizeof last_ms);
}

void mk_rosters_begin(struct mk_state *s, const struct mk_roster *next, enum mk_trust_rule takes)
{
    memset(&s->draft, 0, sizeof s->draft);
    roster_ending_heads(s, &s->draft.heads);
    roster_copy(s, &s->draft.roster, next);
    s->before = s->roster;
    roster_move_over(s, &s->before, &s->draft.roster);
    s->roster = s->draft.roster;
    if (takes != MK_TRUST_ALL)
        roster_take_trust(s, takes);
    s->changing = true;
    s->tally.n_ballots = 0;
    mk_statements_done(&s->statements);
    s->membership_index = s->index;
    for (unsigned i = 0; i < mk_state_n_signed(s); i++)
        if (!mk_state_is_dormant(s, i))
            mk_state_surface(s, i)->head_index = UINT64_MAX; /* each gets a head of the new epoch */
}

void mk_apply_propose(struct mk_state *s, const struct mk_proposal *p, struct mk_applied *ret)
{
    enum mk_trust_rule takes = MK_TRUST_ALL;

    /* The leader raises the level once it has accepted a raise, so only this check needs it. */
    if (!mk_state_is_settled_for(s, s->index) || roster_check_proposal(s, p, &takes, NULL) != 0 ||
        (mk_state_would_raise(s, takes) && s->level < MK_PROTOCOL_RAISE)) {
        ret->refused = true;
        return;
    }
    mk_rosters_begin(s, &p->roster, takes);
    ret->membership = ret->epoch = true;
}

/* --- certified ------------------------------------------------------------------------------- */

/* The same statement, signatures apart? */
static bool roster_same_statement(const struct mk_roster_change *a,
                                  const struct mk_roster_change *b)
{
    struct mk_buf x = {0}, y = {0};
    bool same;

    mk_roster_change_message(&x, a);
    mk_roster_change_message(&y, b);
    same = mk_bytes_eq(mk_buf_bytes(&x), mk_buf_bytes(&y));
    mk_buf_done(&x);
    mk_buf_done(&y);
    return same;
}

/* Release 0.3.0 also listed the empty heads of dormant surfaces, and its logs must replay. */
static bool roster_is_draft(const struct mk_state *s, const struct mk_roster_change *c)
{
    const struct mk_heads *ours = &s->draft.heads;
    struct mk_head v[MK_HEADS_MAX];
    struct mk_roster_change theirs = *c;
    size_t n = 0;

    MK_ASSERT(c->heads.n <= MK_HEADS_MAX);
    for (size_t i = 0; i < c->heads.n; i++) {
        const struct mk_head *h = &c->heads.v[i];

        if (h->index != 0 || (n < ours->n && roster_by_surface(h, &ours->v[n]) == 0))
            v[n++] = *h;
    }
    theirs.heads = (struct mk_heads){v, n};
    return roster_same_statement(&theirs, &s->draft);
}

/* Bytes of a change, decoded into what lives as long as the state. */
static int roster_take_change(struct mk_state *s, struct mk_bytes pc, struct mk_roster_change *ret)
{
    const void *copy = mk_arena_copy(&s->rosters, pc.p, pc.n);

    return mk_decode(ret, &mk_roster_change_type, MK_BYTES(copy, pc.n), &s->rosters, NULL);
}

static void roster_keep_change(struct mk_state *s, const struct mk_roster_change *c)
{
    struct mk_buf pc = {0};
    int rv;

    mk_encode(&pc, &mk_roster_change_type, c);
    s->changes = mk_realloc(s->changes, (s->n_changes + 1) * sizeof *s->changes);
    rv = roster_take_change(s, mk_buf_bytes(&pc), &s->changes[s->n_changes]);
    MK_ASSERT(rv == 0);
    s->n_changes++;
    mk_buf_done(&pc);
}

void mk_apply_changed(struct mk_state *s, const struct mk_roster_change *c, struct mk_applied *ret)
{
    struct mk_trust trust = s->trust;

    if (!s->changing || !roster_is_draft(s, c) ||
        mk_trust_check_change(&trust, c, &s->before, NULL) != 0) {
        ret->refused = true;
        return;
    }
    roster_keep_change(s, c);
    s->changing = false;
    ret->certified_change = true;
}

const struct mk_roster_change *mk_state_draft(const struct mk_state *s)
{
    return s->changing ? &s->draft : NULL;
}

const struct mk_roster *mk_state_roster_before(const struct mk_state *s)
{
    return s->changing ? &s->before : NULL;
}

const struct mk_roster_change *mk_state_change(const struct mk_state *s, uint64_t epoch)
{
    if (epoch <= s->first.epoch || epoch - s->first.epoch > s->n_changes)
        return NULL;
    return &s->changes[epoch - s->first.epoch - 1];
}

uint64_t mk_state_seat(const struct mk_state *s, const struct mk_peer *peer)
{
    int slot = mk_roster_slot(&s->roster, peer);

    return slot < 0 ? 0 : s->seats[slot];
}

uint64_t mk_state_membership_index(const struct mk_state *s)
{
    return s->membership_index;
}

/* --- in snapshots ----------------------------------------------------------------------------- */

static void roster_put_item(struct mk_buf *out, struct mk_bytes b)
{
    mk_buf_put_u64le(out, b.n);
    mk_buf_put(out, b.p, b.n);
}

static struct mk_bytes roster_get_item(struct mk_reader *in)
{
    return mk_read_stated(in, mk_read_u64le(in));
}

void mk_rosters_snapshot(const struct mk_state *s, struct mk_buf *out)
{
    struct mk_buf pc = {0};

    mk_buf_put_u64le(out, s->membership_index);
    mk_buf_put_u64le(out, s->n_changes);
    for (size_t i = 0; i < s->n_changes; i++) {
        mk_buf_clear(&pc);
        mk_encode(&pc, &mk_roster_change_type, &s->changes[i]);
        roster_put_item(out, mk_buf_bytes(&pc));
    }
    mk_buf_clear(&pc);
    if (s->changing)
        mk_points_put_draft(s, &pc);
    roster_put_item(out, mk_buf_bytes(&pc));
    mk_buf_done(&pc);
    mk_buf_put_u64le(out, s->roster.peers.n);
    for (size_t i = 0; i < s->roster.peers.n; i++) {
        mk_buf_put_u64le(out, s->seats[i]);
        mk_buf_put_u64le(out, s->last_ms[i]);
    }
}

static int roster_restore_changes(struct mk_state *s, struct mk_reader *in)
{
    uint64_t n = mk_read_u64le(in);
    struct mk_trust trust = s->trust;

    for (uint64_t i = 0; i < n; i++) {
        struct mk_bytes pc = roster_get_item(in);
        struct mk_roster_change c;

        if (in->failed || roster_take_change(s, pc, &c) != 0 ||
            mk_trust_check_change(&trust, &c, &s->roster, NULL) != 0)
            return MK_EMALFORMED;
        roster_keep_change(s, &c);
        s->roster = c.roster;
        roster_note_raise(s, &c);
    }
    return 0;
}

int mk_rosters_restore(struct mk_state *s, struct mk_reader *in)
{
    struct mk_bytes draft;
    uint64_t index;

    mk_rosters_reset(s);
    index = mk_read_u64le(in);
    if (in->failed || roster_restore_changes(s, in) != 0)
        return MK_EMALFORMED;
    draft = roster_get_item(in);
    if (in->failed || (draft.n > 0 && roster_take_change(s, draft, &s->draft) != 0))
        return MK_EMALFORMED;
    if (draft.n > 0) {
        s->before = s->roster;
        s->roster = s->draft.roster;
        s->changing = true;
        roster_note_raise(s, &s->draft);
    }
    if (mk_read_u64le(in) != s->roster.peers.n)
        return MK_EMALFORMED;
    for (size_t i = 0; i < s->roster.peers.n; i++) {
        s->seats[i] = mk_read_u64le(in);
        s->last_ms[i] = mk_read_u64le(in);
    }
    s->membership_index = index;
    return in->failed ? MK_EMALFORMED : 0;
}

void mk_rosters_skip(struct mk_reader *in)
{
    (void)mk_read_u64le(in);
    for (uint64_t n = mk_read_u64le(in); n > 0 && !in->failed; n--)
        (void)roster_get_item(in);
    (void)roster_get_item(in);
    for (uint64_t n = mk_read_u64le(in); n > 0 && !in->failed; n--)
        (void)mk_read_bytes(in, 2 * sizeof(uint64_t));
}
