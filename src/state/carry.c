/* carry.c - see carry.h.
 *
 * The form of a marker is fixed, since its digest is in commit hashes. One that carries is told by
 * the field `coalition` of its replacement, which an organism does not have otherwise: eight fixed
 * bytes, and then a hash of the successor's roster and trust. Earlier releases see an ordinary
 * rotation. */
#include "state/carry.h"

#include "collections/certificate.h"
#include "state/adoption.h"
#include "state/image.h"
#include "state/ordering.h"
#include "state/state_int.h"

#include <internal/carry.h>

#include <string.h>

#define CARRY_TAG "mosaik.carry.v1"
#define CARRY_PREFIX "carry.v1"
#define CARRY_PREFIX_N (sizeof CARRY_PREFIX - 1)

MK_SEQ_DEFINE(mk_carry_earlier, mk_id, MK_CARRY_EARLIER_MAX, 0)
MK_STRUCT_DEFINE(mk_carry, "Carry", MK_CARRY_TABLE)
MK_STRUCT_DEFINE(mk_carried, "Carried", MK_CARRIED_TABLE)
MK_SEQ_DEFINE(mk_carry_changes, mk_roster_change, MK_READER_EPOCHS_MAX, 0)
MK_OPTION_DEFINE(mk_opt_carried, mk_carried)
MK_STRUCT_DEFINE(mk_carry_step, "CarryStep", MK_CARRY_STEP_TABLE)
MK_SEQ_DEFINE(mk_carry_steps, mk_carry_step, MK_CARRY_STEPS_MAX, MK_SEQ_NONEMPTY)

/* --- the certificate -------------------------------------------------------------------------- */

void mk_carry_message(struct mk_buf *out, const struct mk_carry *c)
{
    mk_buf_put_str(out, CARRY_TAG);
    mk_encode(out, &mk_carry_type, c);
}

static bool carry_same_peers(const struct mk_peers *a, const struct mk_peers *b)
{
    return a->n == b->n && memcmp(a->v, b->v, a->n * sizeof *a->v) == 0;
}

static bool carry_is_well_formed(const struct mk_carry *c)
{
    const struct mk_founding *f = &c->founding;

    return mk_id_eq(&f->deployment, &f->roster.deployment) && f->roster.epoch == 1 &&
           !mk_id_eq(&f->deployment, &c->from) && c->trust.rule <= MK_TRUST_TWO_THIRDS &&
           c->trust.since == (c->trust.rule != MK_TRUST_ALL ? 1 : 0);
}

/* Signers are distinct: the type says so. */
int mk_carried_check(const struct mk_carried *c, const struct mk_peers *peers, uint8_t rule,
                     struct mk_fault *reterr)
{
    const struct mk_roster *first = &c->carry.founding.roster;
    const struct mk_trust trust = {(uint8_t)mk_max(rule, c->carry.trust.rule), 1};
    struct mk_buf message = {0};
    size_t good = 0;

    if (!carry_is_well_formed(&c->carry) || !carry_same_peers(&first->peers, peers))
        return mk_fault(reterr, MK_ESIGNATURE, "carried state: it names another committee");
    mk_carry_message(&message, &c->carry);
    for (size_t i = 0; i < c->signatures.n; i++) {
        const struct mk_peer_signature *x = &c->signatures.v[i];

        good += mk_roster_has(first, &x->peer) &&
                mk_verify(&x->peer, mk_buf_bytes(&message), &x->signature) == 0;
    }
    mk_buf_done(&message);
    return mk_trust_check_count(&trust, first, good, "carried state", reterr);
}

int mk_carried_follows(const struct mk_carried *c, const struct mk_roster *last,
                       const struct mk_trust *trust, struct mk_fault *reterr)
{
    const struct mk_id roster = mk_roster_id(last);

    if (!mk_id_eq(&c->carry.from, &last->deployment) || !mk_id_eq(&c->carry.last_roster, &roster))
        return mk_fault(reterr, MK_ESIGNATURE, "carried state: it is not of the newest roster");
    return mk_carried_check(c, &last->peers, trust->rule, reterr);
}

/* --- the marker ------------------------------------------------------------------------------- */

static struct mk_id carry_tag(const struct mk_id *successor, const struct mk_peers *peers,
                              uint8_t rule)
{
    const struct mk_id roster = mk_roster_id(&(struct mk_roster){*successor, 1, .peers = *peers});
    const struct mk_bytes parts[] = {MK_BYTES(CARRY_TAG, sizeof CARRY_TAG - 1),
                                     MK_ID_BYTES(&roster), MK_BYTES(&rule, 1)};
    struct mk_id tag = mk_hash_many(parts, MK_COUNT(parts));

    memcpy(tag.b, CARRY_PREFIX, CARRY_PREFIX_N);
    return tag;
}

struct mk_retirement_marker mk_carry_marker(const struct mk_reference *next)
{
    const struct mk_component_ref ref = {
        .kind = MK_COMPONENT_ORGANISM,
        .role = next->label,
        .stable_id = next->stable_id,
        .content_hash = {true, next->deployed_content},
        .deployment = {true, next->deployment},
        .coalition = {true, carry_tag(&next->deployment, &next->roster.peers, next->trust.rule)},
        .operator = next->operator_};

    return (struct mk_retirement_marker){.effective_at.tag = mk_retirement_instant_AtSequence,
                                         .reason.tag = mk_retirement_reason_Rotation,
                                         .replacement = {true, ref}};
}

bool mk_carry_is_marker(const struct mk_retirement_marker *m)
{
    const struct mk_component_ref *next = &m->replacement.v;

    return m->replacement.some && next->deployment.some && next->content_hash.some &&
           next->coalition.some && memcmp(next->coalition.v.b, CARRY_PREFIX, CARRY_PREFIX_N) == 0;
}

/* A marker has no sequences, so it borrows from the bytes alone. */
static bool carry_decode_marker(struct mk_retirement_marker *ret, struct mk_bytes marker)
{
    struct mk_arena unused = {0};
    const int rv = mk_decode(ret, &mk_retirement_marker_type, marker, &unused, NULL);

    mk_arena_done(&unused);
    return rv == 0 && mk_carry_is_marker(ret);
}

bool mk_marker_carries(struct mk_bytes marker)
{
    struct mk_retirement_marker m;

    return carry_decode_marker(&m, marker);
}

static bool carry_was_used(const struct mk_state *s, const struct mk_id *deployment)
{
    for (size_t i = 0; i < s->ancestry.steps.n; i++) {
        if (mk_id_eq(&s->ancestry.steps.v[i].from, deployment))
            return true;
    }
    return mk_id_eq(&s->deployment, deployment);
}

static bool carry_is_settled(const struct mk_state *s)
{
    const struct mk_carry_steps *steps = &s->ancestry.steps;
    bool settled = !s->changing && (steps->n == 0 || steps->v[steps->n - 1].carried.some);

    for (size_t i = 0; i < s->roster.peers.n; i++)
        settled &= s->seats[i] != 0;
    return settled;
}

int mk_carry_check_marker(const struct mk_state *s, const struct mk_retirement_marker *m,
                          struct mk_fault *reterr)
{
    const struct mk_component_ref *next = &m->replacement.v;
    const struct mk_id tag = carry_tag(&next->deployment.v, &s->roster.peers, s->trust.rule);
    const char *why = NULL;

    if (s->level < MK_PROTOCOL_CARRY || !mk_carry_is_marker(m))
        return 0;
    if (!mk_id_eq(&next->stable_id, &s->stable_id))
        why = "the successor has another stable id";
    else if (m->effective_at.tag != mk_retirement_instant_AtSequence ||
             m->effective_at.u.at_sequence.seq != 0)
        why = "the marker must take effect at once, or readers would get outdated values";
    else if (carry_was_used(s, &next->deployment.v))
        why = "the successor is a deployment that this state has left before";
    else if (!mk_id_eq(&next->coalition.v, &tag))
        why = "the successor's `committee` and `trust` must be the present ones";
    else if (!carry_is_settled(s))
        why = "a change of the committee is under way; try again when it is complete";
    return why == NULL ? 0 : mk_fault(reterr, MK_EREFUSED, "retire: to keep the state, %s", why);
}

/* --- what the marker fixes -------------------------------------------------------------------- */

/* The old deployment goes on logging times, sessions and seats, so these are kept apart. */
struct carry_fixed {
    uint64_t level, time_ms, epoch;
    const struct mk_roster *roster;
    uint64_t seats[MK_ROSTER_MAX];
    struct mk_reader sessions;
};

uint64_t mk_carry_distinct_seat(uint64_t seat, size_t position)
{
    _Static_assert(MK_ROSTER_MAX <= 0xf, "a position fits the low four bits");
    return mk_seat_tagged((seat & ~UINT64_C(0xf)) | (position + 1), MK_SEAT_CARRIED);
}

void mk_carry_fix(struct mk_state *s, const struct mk_retirement_marker *m)
{
    struct mk_buf *out = &s->retirement.fixed;

    if (s->level < MK_PROTOCOL_CARRY || !mk_carry_is_marker(m))
        return;
    mk_buf_put_u64le(out, s->level);
    mk_buf_put_u64le(out, s->time_ms);
    mk_buf_put_u64le(out, s->roster.epoch);
    for (size_t i = 0; i < s->roster.peers.n; i++)
        mk_buf_put_u64le(out, mk_state_log_is_untrusted(s) ? mk_carry_distinct_seat(s->seats[i], i)
                                                           : s->seats[i]);
    mk_sessions_snapshot(&s->sessions, out);
    if (mk_state_tolerates_liars(s))
        mk_sessions_snapshot_ends(&s->sessions, out);
}

static bool carry_read_fixed(const struct mk_state *s, struct carry_fixed *ret)
{
    struct mk_reader in = {s->retirement.fixed.p, s->retirement.fixed.n, false};
    const struct mk_roster_change *change;

    ret->level = mk_read_u64le(&in);
    ret->time_ms = mk_read_u64le(&in);
    ret->epoch = mk_read_u64le(&in);
    change = mk_state_change(s, ret->epoch);
    if (in.failed || (change == NULL && ret->epoch != s->first.epoch))
        return false;
    ret->roster = change != NULL ? &change->roster : &s->first;
    for (size_t i = 0; i < ret->roster->peers.n; i++)
        ret->seats[i] = mk_read_u64le(&in);
    ret->sessions = in;
    return !in.failed && ret->level >= MK_PROTOCOL_CARRY && ret->level <= s->level;
}

bool mk_state_carries(const struct mk_state *s, struct mk_id *ret_successor)
{
    struct mk_retirement_marker m;

    if (s->retirement.fixed.n == 0 || !carry_decode_marker(&m, mk_state_marker(s)))
        return false;
    if (ret_successor != NULL)
        *ret_successor = m.replacement.v.deployment.v;
    return true;
}

uint64_t mk_carry_index(const struct mk_state *s)
{
    return s->retirement.index;
}

/* --- the successor's first state -------------------------------------------------------------- */

static struct mk_carry_steps carry_next_steps(const struct mk_state *s, uint64_t epoch,
                                              struct mk_arena *arena)
{
    const struct mk_carry_steps *had = &s->ancestry.steps;
    const size_t kept = mk_min(had->n, MK_CARRY_STEPS_MAX - 1);
    struct mk_carry_step *v = mk_arena_take(arena, (kept + 1) * sizeof *v);

    for (size_t i = 0; i < kept; i++)
        v[i] = had->v[had->n - kept + i];
    v[kept] = (struct mk_carry_step){s->deployment, {s->changes, epoch - s->first.epoch}};
    return (struct mk_carry_steps){v, kept + 1};
}

static struct mk_carry_earlier carry_earlier(const struct mk_state *s, struct mk_arena *arena)
{
    const struct mk_carry_steps *had = &s->ancestry.steps;
    const size_t n = mk_min(had->n, MK_CARRY_EARLIER_MAX);
    struct mk_id *v = mk_arena_take(arena, (n + 1) * sizeof *v);

    for (size_t i = 0; i < n; i++)
        v[i] = had->v[had->n - n + i].from;
    return (struct mk_carry_earlier){v, n};
}

/* `next` only borrows the machine and the surfaces. Admissions, receipts, hand-overs and clock
 * readings are bound to the old deployment, and start afresh. */
static struct mk_image *carry_image(struct mk_state *s, const struct mk_machine *machine,
                                    const struct mk_carry *c, struct carry_fixed *fixed,
                                    struct mk_arena *arena)
{
    struct mk_state *next = mk_arena_take(arena, sizeof *next);
    struct mk_image *image = NULL;

    *next = (struct mk_state){.deployment = c->founding.deployment,
                              .stable_id = s->stable_id,
                              .machine = s->machine,
                              .first = c->founding.roster,
                              .roster = c->founding.roster,
                              .trust = c->trust,
                              .log = mk_derive(&s->deployment, MK_STR(CARRY_TAG)),
                              .untrusted_log = s->untrusted_log,
                              .founded = true,
                              .founding = c->founding,
                              .index = s->retirement.index,
                              .level = (uint16_t)fixed->level,
                              .time_ms = fixed->time_ms,
                              .access = mk_access_carry(s, &c->founding.default_operator),
                              .ancestry.steps = carry_next_steps(s, fixed->epoch, arena),
                              .surfaces = s->surfaces};
    next->surfaces.v = mk_arena_copy(arena, s->surfaces.v, s->surfaces.n * sizeof *s->surfaces.v);
    for (unsigned i = 0; i < next->surfaces.n; i++)
        next->surfaces.v[i].head_index = next->surfaces.v[i].head_time_ms = 0;
    mk_encode(&next->founding_pc, &mk_founding_type, &c->founding);
    mk_rosters_founded(next);
    mk_sessions_init(&next->sessions, s->sessions.table.seed);
    mk_writes_init(next);
    if (mk_sessions_restore(&next->sessions, &fixed->sessions) &&
        (!mk_state_tolerates_liars(next) ||
         mk_sessions_restore_ends(&next->sessions, &fixed->sessions))) {
        struct mk_surfaces_frozen *frozen = mk_surfaces_freeze_unmarked(&s->surfaces);

        mk_adoption_add_code(next, frozen, machine, arena);
        image = mk_state_freeze_with(next, frozen);
    }
    mk_writes_done(next);
    mk_sessions_done(&next->sessions);
    mk_buf_done(&next->founding_pc);
    return image;
}

int mk_carry_freeze(struct mk_state *s, struct mk_image **ret, struct mk_carry *ret_carry,
                    const struct mk_machine *machine, const struct mk_founding *plan,
                    const struct mk_trust *trust, struct mk_arena *arena, struct mk_fault *reterr)
{
    const struct mk_id tag = carry_tag(&plan->deployment, &plan->roster.peers, trust->rule);
    struct mk_retirement_marker m;
    struct carry_fixed fixed;
    struct mk_carry c;

    if (!carry_decode_marker(&m, mk_state_marker(s)) || !carry_read_fixed(s, &fixed))
        return mk_fault(reterr, MK_EMALFORMED, "the old state has no marker that carries it");
    if (mk_adoption_check(s, machine, reterr) != 0)
        return MK_EINVALID;
    c = (struct mk_carry){.from = s->deployment,
                          .last_roster = mk_roster_id(fixed.roster),
                          .earlier = carry_earlier(s, arena),
                          .content_hash = m.replacement.v.content_hash.v,
                          .founding = *plan,
                          .trust = *trust};
    if (!mk_id_eq(&tag, &m.replacement.v.coalition.v) || !carry_is_well_formed(&c) ||
        !carry_same_peers(&plan->roster.peers, &fixed.roster->peers))
        return mk_fault(reterr, MK_EINVALID,
                        "the old deployment's marker names another deployment, `committee` or "
                        "`trust` than this node's file; get the release that the others run");
    c.founding.raft_ids = (struct mk_raft_ids){
        mk_arena_copy(arena, fixed.seats, sizeof fixed.seats), plan->roster.peers.n};
    *ret = carry_image(s, machine, &c, &fixed, arena);
    *ret_carry = c;
    return *ret != NULL ? 0 : mk_fault(reterr, MK_EMALFORMED, "the old state has bad sessions");
}

/* --- the successor ---------------------------------------------------------------------------- */

struct mk_carry_steps mk_state_ancestry(const struct mk_state *s)
{
    return s->ancestry.steps;
}

static bool carry_is_ours(const struct mk_state *s, const struct mk_carry_step *last,
                          const struct mk_carried *c)
{
    struct mk_buf founding = {0};
    bool same;

    mk_encode(&founding, &mk_founding_type, &c->carry.founding);
    same = mk_bytes_eq(mk_buf_bytes(&founding), mk_buf_bytes(&s->founding_pc));
    mk_buf_done(&founding);
    return same && mk_id_eq(&c->carry.from, &last->from) &&
           mk_carried_check(c, &s->first.peers,
                            mk_trust_tolerates_liars(&s->trust, 1) ? s->trust.rule : MK_TRUST_ALL,
                            NULL) == 0;
}

void mk_apply_carried(struct mk_state *s, const struct mk_carried *c, struct mk_applied *ret)
{
    struct mk_ancestry *a = &s->ancestry;
    struct mk_carry_step *v;

    ret->refused = a->steps.n == 0 || a->steps.v[a->steps.n - 1].carried.some ||
                   !carry_is_ours(s, &a->steps.v[a->steps.n - 1], c);
    if (ret->refused)
        return;
    v = mk_arena_copy(&a->mem, a->steps.v, a->steps.n * sizeof *v);
    v[a->steps.n - 1].carried.some = true;
    mk_datum_copy(&v[a->steps.n - 1].carried.v, &mk_carried_type, c, &a->mem);
    a->steps.v = v;
}

int mk_ancestry_restore(struct mk_state *s, struct mk_bytes pc)
{
    struct mk_ancestry *a = &s->ancestry;

    mk_arena_done(&a->mem);
    a->steps = (struct mk_carry_steps){0};
    if (pc.n == 0 ||
        mk_decode(&a->steps, &mk_carry_steps_type, mk_arena_bytes(&a->mem, pc), &a->mem, NULL) == 0)
        return 0;
    a->steps = (struct mk_carry_steps){0};
    return MK_EMALFORMED;
}
