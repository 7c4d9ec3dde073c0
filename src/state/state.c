/* Happy path of a command: decode, look up its session, let the machine apply it,
 * encode the outcome once, keep it with the session; everyone who waits for the command is sent
 * those bytes.
 *
 * Marks: on a marked entry the surfaces that changed since the mark before, or whose
 * head is 5 s old in machine time, are due. That bookkeeping (index and time of each
 * surface's last head) is state like all else and travels in snapshots: a member that
 * restores one must name the same heads at the next mark. An empty surface has a head
 * too (index 0), so that absence can be proven from the first minute.
 *
 * Failure modes: a log that holds what no honest leader proposes (a second genesis, a
 * foreign roster, garbage). Such entries are refused, here and on every member alike. */
#include "state/ordering.h"
#include "state/state.h"
#include "base/planted.h"
#include "base/protocol.h"
#include "collections/certificate.h"
#include "collections/trim.h"
#include "state/readings.h"
#include "state/revision.h"
#include "state/capacity.h"
#include "state/closing.h"
#include "state/headroom.h"
#include "state/series.h"
#include "state/state_int.h"
#include "state/writes.h"

#include <internal/series.h>
#include <internal/apply.h>
#include <internal/code_hooks.h>

#include <string.h>

/* A reading this far above the median shows that more will follow. */
#define CATCHING_UP_MS 60000u

struct mk_state *mk_state_new(const struct mk_state_options *o)
{
    struct mk_state *s = mk_alloc(sizeof *s);
    const struct mk_machine_ops *ops = o->machine->ops;

    MK_ASSERT(ops->n_surfaces <= MK_SURFACES_MAX);
    s->deployment = o->deployment;
    s->stable_id = o->stable_id;
    s->machine = o->machine;
    /* A later epoch's trust comes with the roster change that begins it. */
    if (mk_trust_tolerates_liars(&o->trust, o->roster->epoch))
        s->trust = o->trust;
    s->level = s->trust.rule != MK_TRUST_ALL ? MK_PROTOCOL_TRUST : 1;
    if (mk_machine_code_hooks(o->machine) != NULL)
        s->level = MK_PROTOCOL_SKIPS;
    s->newest = o->newest != 0 ? o->newest : mk_protocols.newest;
    mk_rosters_init(s, o->roster);
    s->untrusted_log = o->untrusted_log;
    if (mk_state_log_is_untrusted(s)) /* or one member could withhold the rules of lower levels */
        s->level = MK_PROTOCOL_STATEMENTS;
    mk_sessions_init(&s->sessions, o->seed);
    mk_writes_init(s);
    mk_access_init(&s->access, o->acl);
    s->retain = o->retain;
    s->only_replays = o->only_replays;
    mk_surfaces_init(&s->surfaces, ops->surfaces, ops->n_surfaces, &s->stable_id, &s->deployment);
    s->surfaces.dormant = ops->n_surfaces - mk_revision_surfaces(s->machine);
    mk_surfaces_retain(&s->surfaces, &s->retain, &s->time_ms);
    return s;
}

void mk_state_free(struct mk_state *s)
{
    if (s == NULL)
        return;
    mk_state_cancel(s);
    mk_buf_done(&s->sliced.entry);
    mk_surfaces_done(&s->surfaces);
    mk_sessions_done(&s->sessions);
    mk_writes_done(s);
    mk_access_done(&s->access);
    mk_runs_done(s);
    mk_tally_done(&s->tally);
    mk_statements_done(&s->statements);
    s->machine->ops->free(s->machine);
    mk_buf_done(&s->corrections);
    mk_buf_done(&s->room_votes);
    mk_buf_done(&s->capacities);
    mk_buf_done(&s->outcome);
    mk_buf_done(&s->apply.refs);
    mk_buf_done(&s->apply.answer);
    mk_free(s->apply.cited);
    mk_buf_done(&s->founding_pc);
    mk_buf_done(&s->retirement.marker);
    mk_buf_done(&s->retirement.fixed);
    mk_arena_done(&s->ancestry.mem);
    mk_arena_done(&s->handovers_mem);
    mk_rosters_done(s);
    mk_arena_done(&s->rosters);
    mk_free(s);
}

/* --- genesis ------------------------------------------------------------------------ */

static bool state_roster_equal(const struct mk_roster *a, const struct mk_roster *b)
{
    return mk_id_eq(&a->deployment, &b->deployment) && a->epoch == b->epoch &&
           mk_id_eq(&a->previous, &b->previous) && a->peers.n == b->peers.n &&
           memcmp(a->peers.v, b->peers.v, a->peers.n * sizeof(struct mk_peer)) == 0;
}

int mk_state_found(struct mk_state *s, struct mk_bytes founding)
{
    struct mk_founding f;
    int rv;

    mk_buf_clear(&s->founding_pc);
    mk_buf_put(&s->founding_pc, founding.p, founding.n);
    rv = mk_decode(&f, &mk_founding_type, mk_buf_bytes(&s->founding_pc), &s->rosters, NULL);
    if (rv != 0)
        return rv;
    if (!mk_id_eq(&f.deployment, &s->deployment) || !state_roster_equal(&f.roster, &s->first) ||
        f.raft_ids.n != f.roster.peers.n)
        return MK_EINVALID;
    s->founding = f;
    s->founded = true;
    return 0;
}

static void state_apply_genesis(struct mk_state *s, const struct mk_founding *f,
                                struct mk_applied *ret)
{
    struct mk_buf pc = {0};

    mk_encode(&pc, &mk_founding_type, f);
    if (s->founded || mk_state_found(s, mk_buf_bytes(&pc)) != 0) {
        ret->refused = true;
    } else {
        if (mk_state_tolerates_liars(s) && s->newest >= MK_PROTOCOL_STATEMENTS &&
            mk_founding_is_tagged(f, MK_SEAT_SIMPLEX)) {
            s->untrusted_log = true;
            s->level = MK_PROTOCOL_STATEMENTS;
        }
        mk_rosters_founded(s);
        ret->membership = true;
        if (s->machine->ops->founded != NULL) {
            mk_apply_begin(&s->apply, s, s->index, NULL);
            s->machine->ops->founded(s->machine, &s->apply);
            mk_arena_done(&s->apply.arena);
        }
    }
    mk_buf_done(&pc);
}

/* --- time ----------------------------------------------------------------------------- */

/* What happened while machine time stood still ages from `now`. After a rest the first reading may
 * only move the median to another old one; then the same things age again with the next step. */
static void state_age(struct mk_state *s, uint64_t now, uint64_t reading)
{
    bool behind = reading > now && reading - now > CATCHING_UP_MS;

    if (s->level >= MK_PROTOCOL_SESSIONS)
        mk_sessions_age(&s->sessions, s->time_ms,
                        behind && s->level >= MK_PROTOCOL_CATCHING_UP ? now : now - 1);
    else if (s->time_ms == 0)
        mk_sessions_age(&s->sessions, 0, now);
    mk_surfaces_age(&s->surfaces, s->time_ms, behind ? now + 1 : now);
}

static void state_apply_advance(struct mk_state *s, const struct mk_advance *a,
                                struct mk_applied *ret)
{
    uint64_t now;

    if (!mk_reading_apply(s, a)) {
        ret->refused = true;
        return;
    }
    if (mk_state_over(s)) {
        /* Time has stopped, and the last heads are signed again: a restart loses their
         * certificates. */
        for (unsigned i = 0; i < mk_surfaces_live(&s->surfaces); i++)
            s->surfaces.v[i].head_index = UINT64_MAX;
        return;
    }
    now = mk_readings_median(s->last_ms, s->roster.peers.n);
    if (MK_PLANTED(TIME_BACK))
        now = a->unix_ms;
    if (now <= s->time_ms && !MK_PLANTED(TIME_BACK))
        return;
    MK_ASSERT_RULE(now >= s->time_ms);
    state_age(s, now, a->unix_ms);
    s->time_ms = now;
    ret->advanced = true;
    mk_sessions_expire(&s->sessions, now);
    mk_admissions_expire(&s->writes.admissions, now);
    if (s->machine->ops->advanced != NULL && !mk_state_retired(s)) {
        mk_closing_begin_advance(s, a);
        mk_apply_begin(&s->apply, s, s->index, NULL);
        s->machine->ops->advanced(s->machine, &s->apply);
        mk_closing_end_advance(s);
        mk_arena_done(&s->apply.arena);
        ret->changed = s->apply.changed;
    }
}

/* --- commands ----------------------------------------------------------------------------- */

static int state_refuse_retired(struct mk_apply *a)
{
    struct mk_fault fault;
    int rv = mk_state_retired_fault(a->s, &fault);

    mk_fault_set_cause(&fault, mk_cause_of(MK_ERETIRED, &fault));
    mk_refuse_with(a, &fault);
    return rv;
}

bool mk_state_bars(const struct mk_state *s, const struct mk_peer *sender)
{
    return mk_state_omits_writer(s, sender) && !mk_roster_has(&s->roster, sender);
}

void mk_state_run(struct mk_state *s, const struct mk_execute *x, struct mk_applied *ret)
{
    struct mk_apply *a = &s->apply;
    int rv;

    mk_apply_begin(a, s, s->index, &x->sender);
    a->session = x->session;
    a->number = x->number;
    if (mk_state_retired(s))
        rv = state_refuse_retired(a);
    else if (mk_state_bars(s, &x->sender))
        rv = mk_apply_refuse_omitted(a);
    else if (mk_series_is_opening(s, x))
        rv = MK_EEXISTS; /* no success, which a machine could count as the sender's activity */
    else if (mk_headroom_take_vote(s, &x->sender, x->command) ||
             mk_capacity_take(s, &x->sender, x->command))
        rv = 0;
    else
        rv = s->machine->ops->apply(s->machine, a, x->command);
    mk_arena_done(&a->arena);
    MK_ASSERT(rv == 0 || !a->mutated);
    mk_buf_clear(&s->outcome);
    if (rv == 0)
        mk_outcome_put(&s->outcome, 0, "", mk_buf_bytes(&a->refs), a->n_refs,
                       mk_buf_bytes(&a->answer));
    else if (a->refused)
        mk_state_put_refusal(s, rv, a->rule, a->cause);
    else
        mk_state_put_refusal(s, rv, mk_strerror(rv), MK_TAG_OF(NONE));
    ret->changed = a->changed;
    ret->cited = a->cited;
    ret->n_cited = a->n_cited;
}

static void state_turn_away(struct mk_state *s, struct mk_applied *ret, int status,
                            struct mk_cause_tag tag, const char *why)
{
    ret->refused = true;
    mk_buf_clear(&s->outcome);
    mk_outcome_put_tagged(&s->outcome, status, why, tag); /* no session or receipt keeps it */
}

static void state_run_unsigned(struct mk_state *s, const struct mk_execute *x,
                               struct mk_applied *ret)
{
    /* Nothing can run twice any more, and machine time may have stopped for good. */
    const bool retired = mk_state_retired(s);
    const char *why = NULL;
    const int out_of_turn = retired ? 0 : mk_series_check(s, x, &why);

    if (mk_state_tolerates_liars(s) && !MK_PLANTED(UNSIGNED_WRITE)) {
        state_turn_away(s, ret, MK_ENOTSUP, MK_TAG_OF(UNSIGNED), MK_WRITE_UNSIGNED);
        return;
    }
    if (out_of_turn != 0) {
        state_turn_away(s, ret, out_of_turn, MK_TAG_OF(NONE), why);
        return;
    }
    if (!retired && !mk_sessions_accepts(&s->sessions, &x->sender, x->session) &&
        !mk_roster_has(&s->roster, &x->sender)) {
        state_turn_away(s, ret, MK_EFULL, MK_TAG_OF(BUSY), MK_SESSIONS_FULL);
        return;
    }
    mk_state_run(s, x, ret);
    mk_sessions_keep(&s->sessions, &x->sender, x->session, x->number, s->time_ms,
                     mk_buf_bytes(&s->outcome));
    mk_series_advance(s, x, 0);
    mk_sessions_trim(&s->sessions, retired ? MK_PROTOCOL_SESSIONS : s->level);
    /* No receipt covers what this sender is told, so it gets the cause at any level. */
    if (s->outcome.p[0] != 0 && s->apply.refused) {
        const int err = -(int)s->outcome.p[0];

        mk_buf_clear(&s->outcome);
        mk_outcome_put_tagged(&s->outcome, err, s->apply.rule, s->apply.cause);
    }
}

static void state_apply_execute(struct mk_state *s, const struct mk_execute *x,
                                struct mk_applied *ret)
{
    struct mk_bytes first;

    ret->sender = x->sender;
    ret->session = x->session;
    ret->number = x->number;
    switch (mk_sessions_look(&s->sessions, &x->sender, x->session, x->number, &first)) {
    case MK_SESSION_NEW:
        state_run_unsigned(s, x, ret);
        break;
    case MK_SESSION_REPEATED:
        ret->repeated = true;
        mk_buf_clear(&s->outcome);
        mk_buf_put(&s->outcome, first.p, first.n);
        break;
    case MK_SESSION_UNKNOWN:
        if (mk_series_has(s, x) && !mk_state_retired(s))
            state_run_unsigned(s, x, ret);
        else if (mk_sessions_never_applied(&s->sessions, &x->sender, x->session, x->number))
            state_turn_away(s, ret, MK_EUNKNOWN, MK_TAG_OF(EXPIRED), MK_SESSION_NEVER_APPLIED);
        else
            state_turn_away(s, ret, MK_EUNKNOWN, MK_TAG_OF(NONE),
                            "this session's answer is not kept any more");
        break;
    }
    ret->outcome = mk_buf_bytes(&s->outcome);
}

/* --- entries --------------------------------------------------------------------------------- */

bool mk_state_is_dormant(const struct mk_state *s, unsigned surface)
{
    return surface >= mk_surfaces_live(&s->surfaces) && surface < s->surfaces.n;
}

static uint64_t state_due_heads(struct mk_state *s)
{
    uint64_t due = 0;

    for (unsigned i = 0; i < mk_state_n_signed(s); i++) {
        struct mk_surface *x = mk_state_surface(s, i);
        /* A proof of which code wrote a result needs a code map that is no older than that. */
        const uint64_t renew_ms = i == MK_CODE_SURFACE && mk_machine_code_hooks(s->machine) != NULL
                                      ? 1
                                      : MK_HEAD_RENEW_MS;

        if (mk_state_is_dormant(s, i))
            continue;
        if (x->index == x->head_index &&
            (s->time_ms < renew_ms || s->time_ms - renew_ms < x->head_time_ms))
            continue;
        x->head_index = x->index;
        x->head_time_ms = s->time_ms;
        due |= 1ull << i;
    }
    return due;
}

/* One step at a time; what is there already changes nothing. */
static void state_apply_level(struct mk_state *s, uint16_t protocol, struct mk_applied *ret)
{
    ret->refused = !s->founded || protocol != s->level + 1 || protocol > mk_state_common_level(s);
    if (ret->refused)
        return;
    s->level = protocol;
    mk_statements_note_upgrade(s);
    if (protocol == MK_PROTOCOL_TRIMMING)
        mk_surfaces_allow_trimming(&s->surfaces);
    if (protocol <= s->newest)
        return;
    mk_fault(&s->beyond, MK_ENOTSUP,
             "the group works at protocol %u; this build knows protocols up to %u: upgrade it",
             protocol, s->newest);
    ret->beyond = s->beyond.text;
}

static void state_apply_check(const struct mk_state *s, uint64_t nonce, struct mk_applied *ret)
{
    ret->refused = s->level < MK_PROTOCOL_CHECK;
    ret->check = !ret->refused;
    ret->nonce = nonce;
}

static void state_apply_logged(struct mk_state *s, const struct mk_logged *e,
                               struct mk_applied *ret)
{
    ret->kind = (enum mk_logged_tag)e->tag;
    switch (ret->kind) {
    case mk_logged_Genesis:
        state_apply_genesis(s, &e->u.genesis, ret);
        break;
    case mk_logged_Advance:
        state_apply_advance(s, &e->u.advance, ret);
        break;
    case mk_logged_Execute:
        state_apply_execute(s, &e->u.execute, ret);
        break;
    case mk_logged_Seat:
        mk_apply_seat(s, &e->u.seat, ret);
        break;
    case mk_logged_SignedSeat:
        mk_apply_signed_seat(s, &e->u.signed_seat, ret);
        break;
    case mk_logged_Propose:
        mk_apply_propose(s, &e->u.propose, ret);
        break;
    case mk_logged_Changed:
        mk_apply_changed(s, &e->u.changed, ret);
        break;
    case mk_logged_Level:
        state_apply_level(s, e->u.level.protocol, ret);
        break;
    case mk_logged_Retire:
        mk_apply_retire(s, &e->u.retire, ret);
        break;
    case mk_logged_Revise:
        mk_apply_revise(s, &e->u.revise, ret);
        break;
    case mk_logged_Write:
        mk_apply_write(s, &e->u.write, ret);
        break;
    case mk_logged_Admit:
        mk_apply_admit(s, &e->u.admit, ret);
        break;
    case mk_logged_Handover:
        mk_apply_handover(s, &e->u.handover, ret);
        break;
    case mk_logged_Access:
        mk_apply_access(s, &e->u.access, ret);
        break;
    case mk_logged_Carried:
        mk_apply_carried(s, &e->u.carried, ret);
        break;
    case mk_logged_Ballot:
        mk_apply_ballot(s, &e->u.ballot, ret);
        break;
    case mk_logged_Settled:
        mk_apply_settled(s, &e->u.settled, ret);
        break;
    case mk_logged_Check:
        state_apply_check(s, e->u.check.nonce, ret);
        break;
    case mk_logged_Statement:
        mk_apply_statement(s, &e->u.statement, ret);
        break;
    case mk_logged_Reconfigure:
        if (mk_state_log_is_untrusted(s))
            mk_apply_reconfigure(s, &e->u.reconfigure, ret);
        else
            mk_apply_switch(s, &e->u.reconfigure, ret);
        break;
    }
}

/* A new kind also needs a row in spec/entries.md, which says why it is safe in an untrusted log. */
static bool state_takes(const struct mk_state *s, enum mk_logged_tag kind)
{
    switch (kind) {
    case mk_logged_Execute:
    case mk_logged_Seat:
    case mk_logged_SignedSeat:
    case mk_logged_Propose:
    case mk_logged_Check:
    case mk_logged_Settled:
        return !mk_state_log_is_untrusted(s); /* they rely on a leader's checks */
    case mk_logged_Statement:
        return mk_state_log_is_untrusted(s);
    case mk_logged_Advance:
    case mk_logged_Level:
    case mk_logged_Retire:
    case mk_logged_Revise:
    case mk_logged_Write:
    case mk_logged_Admit:
    case mk_logged_Handover:
    case mk_logged_Carried:
    case mk_logged_Access:
        return !mk_state_is_paused(s);
    case mk_logged_Genesis:
    case mk_logged_Changed:
    case mk_logged_Ballot:
    case mk_logged_Reconfigure:
        break;
    }
    return true;
}

/* A lying first leader can put anything in the place of the Founding. */
static bool state_is_premature(const struct mk_state *s, const struct mk_logged *e)
{
    return !s->founded && e->tag != mk_logged_Genesis && mk_state_tolerates_liars(s);
}

/* A Write has a receipt for each command, and Carried takes surfaces over without commits. */
static void state_apply_vouched(struct mk_state *s, const struct mk_logged *e,
                                struct mk_applied *ret)
{
    const bool needs_receipt =
        e->tag != mk_logged_Write && e->tag != mk_logged_Carried && mk_state_tolerates_liars(s);
    struct mk_indexes before;

    if (needs_receipt)
        mk_writes_note_indexes(s, &before);
    state_apply_logged(s, e, ret);
    if (needs_receipt)
        mk_writes_vouch(s, &before, 0, /* of_command= */ false);
}

void mk_state_apply(struct mk_state *s, uint64_t index, struct mk_bytes entry,
                    struct mk_applied *ret)
{
    struct mk_arena arena = {0};
    struct mk_logged e;

    MK_ASSERT(index > s->index && mk_state_is_idle(s));
    s->index = index;
    s->rule[0] = '\0';
    memset(ret, 0, sizeof *ret);
    mk_runs_begin_entry(s, entry);
    if (entry.n < 1 ||
        mk_decode(&e, &mk_logged_type, MK_BYTES(entry.p + 1, entry.n - 1), &arena, NULL) != 0 ||
        state_is_premature(s, &e) || !state_takes(s, (enum mk_logged_tag)e.tag))
        ret->refused = true;
    else
        state_apply_vouched(s, &e, ret);
    mk_runs_end_entry(s);
    if (s->halted)
        ret->beyond = s->beyond.text;
    ret->marked = (entry.n >= 1 && (entry.p[0] & MK_ENTRY_MARK) != 0) ||
                  ((ret->check || ret->epoch) && mk_state_tolerates_liars(s));
    if (ret->marked)
        ret->heads = state_due_heads(s);
    if (mk_state_tolerates_liars(s)) {
        if (ret->epoch && s->trust.since == s->roster.epoch)
            s->log = mk_state_hash(s); /* it stands for the entries before, which have no chain */
        mk_points_chain(s, &entry);
        if (ret->epoch)
            mk_points_end_epoch(s);
    }
    mk_arena_done(&arena);
}

void mk_state_skip(struct mk_state *s, uint64_t index)
{
    MK_ASSERT(index > s->index && mk_state_is_idle(s));
    s->index = index;
    if (mk_state_tolerates_liars(s))
        mk_points_chain(s, NULL);
}

/* --- reading --------------------------------------------------------------------------------- */

enum mk_session_verdict mk_state_look(const struct mk_state *s, const struct mk_peer *sender,
                                      uint64_t session, uint64_t number,
                                      struct mk_bytes *ret_outcome)
{
    return mk_sessions_look(&s->sessions, sender, session, number, ret_outcome);
}

uint64_t mk_state_index(const struct mk_state *s)
{
    return s->index - s->sliced.is_partial;
}

uint64_t mk_state_time_ms(const struct mk_state *s)
{
    return s->time_ms;
}

uint16_t mk_state_level(const struct mk_state *s)
{
    return s->level;
}

uint64_t mk_state_last_ms(const struct mk_state *s, const struct mk_peer *peer)
{
    int slot = mk_roster_slot(&s->roster, peer);

    return slot < 0 ? 0 : s->last_ms[slot];
}

uint64_t mk_state_waits_for(const struct mk_state *s)
{
    uint64_t at = mk_min(mk_admissions_waits_for(&s->writes.admissions),
                         mk_sessions_waits_for(&s->sessions, s->time_ms));

    if (mk_state_retired(s))
        return mk_retirement_waits_for(s);
    return s->machine->ops->waits_for == NULL ? at
                                              : mk_min(at, s->machine->ops->waits_for(s->machine));
}

const struct mk_roster *mk_state_roster(const struct mk_state *s)
{
    return &s->roster;
}

const struct mk_trust *mk_state_trust(const struct mk_state *s)
{
    return &s->trust;
}

bool mk_state_tolerates_liars(const struct mk_state *s)
{
    return mk_trust_tolerates_liars(&s->trust, s->roster.epoch);
}

const struct mk_founding *mk_state_founding(const struct mk_state *s)
{
    return s->founded ? &s->founding : NULL;
}

struct mk_surfaces *mk_state_surfaces(struct mk_state *s)
{
    return &s->surfaces;
}

unsigned mk_state_n_signed(const struct mk_state *s)
{
    return s->surfaces.n + (mk_state_tolerates_liars(s) ? 1 : 0);
}

struct mk_surface *mk_state_surface(const struct mk_state *s, unsigned i)
{
    MK_ASSERT(i <= s->surfaces.n);
    return i < s->surfaces.n ? &s->surfaces.v[i] : s->writes.receipts.v;
}

struct mk_machine *mk_state_machine(struct mk_state *s)
{
    return s->machine;
}

int mk_state_query(struct mk_state *s, struct mk_bytes query, struct mk_buf *answer,
                   struct mk_fault *reterr)
{
    struct mk_fault why = {{0}};
    int rv;

    MK_ASSERT(mk_state_is_idle(s));
    if (mk_state_over(s))
        return mk_state_retired_fault(s, reterr);
    if (s->machine->ops->query == NULL)
        return mk_fault(reterr, MK_EREFUSED,
                        "this component answers no queries; read its surfaces");
    rv = s->machine->ops->query(s->machine, &s->surfaces, query, answer, &why);
    if (rv == MK_EREFUSED && mk_fault_cause(&why) == MK_CAUSE_NONE)
        mk_fault_set_cause(&why, MK_CAUSE_RULE);
    if (rv != 0 && reterr != NULL)
        *reterr = why;
    return rv;
}

void mk_state_head(struct mk_state *s, unsigned surface, struct mk_head *ret)
{
    MK_ASSERT(!mk_state_is_partial(s));
    mk_surface_head(mk_state_surface(s, surface), ret, &s->deployment, s->roster.epoch, s->time_ms);
}
