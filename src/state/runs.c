/* runs.c - see runs.h and internal/apply.h. */
#include "state/runs.h"

#include "base/protocol.h"
#include "state/state_int.h"

#include <internal/cleanup.h>
#include <internal/code_hooks.h>

#include <stdio.h>
#include <string.h>

#define RUNS_FORESEEN_MAX 4096u
#define RUNS_FACTOR_MAX 100u

/* A ballot, or an entry that may change a seat, and so which ballots count. */
struct runs_foreseen {
    uint64_t index;
    enum mk_logged_tag kind;
    union {
        struct mk_skip_ballot ballot;
        struct mk_seat seat; /* of a Seat or a SignedSeat */
        struct mk_signed_claim statement;
    };
    /* A statement's signature is for one epoch, which may not have begun when it is shown. */
    uint64_t checked_in; /* 0: none yet */
    bool is_signed;
};

/* What the foreseen entries make of the state's seats and tally. */
struct runs_ahead {
    uint64_t seats[MK_ROSTER_MAX];
    uint64_t since[MK_ROSTER_MAX]; /* of each member's next Seat statement */
    struct mk_tally tally;
};

/* --- notes ------------------------------------------------------------------------------------ */

static struct mk_run_id runs_id_of(const struct mk_run_place *p)
{
    return (struct mk_run_id){p->index, p->skips, p->number, 0, p->log};
}

static struct mk_run_note *runs_find_note(const struct mk_state *s, struct mk_run_id id)
{
    struct mk_run_note *v = (struct mk_run_note *)(void *)s->runs.notes.p;

    for (size_t i = 0; i < s->runs.notes.n / sizeof *v; i++) {
        id.attempt = v[i].id.attempt;
        if (memcmp(&v[i].id, &id, sizeof id) == 0)
            return &v[i];
    }
    return NULL;
}

/* Of little use are the notes of runs that are over, and those of runs that were only tried while
 * an earlier one was in doubt. A member that forgot an early retry might never get past it. */
static unsigned runs_worth(const struct mk_state *s, const struct mk_run_note *note)
{
    const struct mk_doubt *first = mk_state_doubt(s, 0);

    if (first != NULL && note == mk_state_note(s, &first->place))
        return 3;
    if (note->id.index <= s->runs.completed ||
        (note->abandoned && note->id.skips < mk_state_n_skips(s)))
        return 0;
    return note->id.attempt == 0 && note->decided_at == 0 && note->false_hint == 0 ? 1 : 2;
}

/* The oldest of the worthless ones, or else the latest in the log of those with the least worth. */
static void runs_drop_note(struct mk_state *s)
{
    struct mk_run_note *v = (struct mk_run_note *)(void *)s->runs.notes.p;
    const size_t n = s->runs.notes.n / sizeof *v;
    size_t least = 0;

    for (size_t i = 1; i < n; i++) {
        const unsigned worth = runs_worth(s, &v[i]), lowest = runs_worth(s, &v[least]);

        if (worth < lowest || (worth == lowest && worth > 0 && v[i].id.index > v[least].id.index))
            least = i;
    }
    memmove(v + 1, v, least * sizeof *v);
    mk_buf_drop_front(&s->runs.notes, sizeof *v);
}

static struct mk_run_note *runs_note(struct mk_state *s, struct mk_run_id id)
{
    const struct mk_run_note fresh = {id};

    if (runs_find_note(s, id) == NULL) {
        if (s->runs.notes.n == MK_RUN_NOTES_MAX * sizeof fresh)
            runs_drop_note(s);
        mk_buf_put(&s->runs.notes, &fresh, sizeof fresh);
    }
    return runs_find_note(s, id);
}

const struct mk_run_note *mk_state_note_at(const struct mk_state *s, size_t i)
{
    const struct mk_run_note *v = (const struct mk_run_note *)(const void *)s->runs.notes.p;

    return i < s->runs.notes.n / sizeof *v ? &v[i] : NULL;
}

const struct mk_run_note *mk_state_note(const struct mk_state *s, const struct mk_run_place *p)
{
    return runs_find_note(s, runs_id_of(p));
}

void mk_state_add_note(struct mk_state *s, const struct mk_run_note *note)
{
    *runs_note(s, note->id) = *note;
}

void mk_state_retry(struct mk_state *s, const struct mk_doubt *d)
{
    struct mk_run_note *note = runs_note(s, runs_id_of(&d->place));

    note->id.attempt = d->attempt + 1;
    note->abandoned = note->retries_now = false;
    if (d->foreseen != 0)
        note->false_hint = d->foreseen;
}

void mk_state_forget_notes(struct mk_state *s)
{
    mk_buf_done(&s->runs.notes);
}

void mk_state_recall(struct mk_state *s, uint64_t completed, uint64_t recorded)
{
    s->runs.completed = completed;
    s->runs.recorded = recorded;
}

const char *mk_run_cause_name(enum mk_run_cause c)
{
    static const char *const names[] = {"time", "memory", "stack", "crash", "halt"};

    return (size_t)c < MK_COUNT(names) ? names[c] : "unknown";
}

/* --- looking ahead ---------------------------------------------------------------------------- */

static struct runs_foreseen *runs_foreseen(const struct mk_state *s, size_t *ret_n)
{
    *ret_n = s->runs.foreseen.n / sizeof(struct runs_foreseen);
    return (struct runs_foreseen *)(void *)s->runs.foreseen.p;
}

bool mk_state_foresees(struct mk_bytes entry)
{
    return entry.n >= 2 &&
           (entry.p[1] == mk_logged_Ballot || entry.p[1] == mk_logged_Seat ||
            entry.p[1] == mk_logged_SignedSeat || entry.p[1] == mk_logged_Statement);
}

/* false: it cannot change the tally, in this epoch or a later one. */
static bool runs_read_ahead(const struct mk_state *s, struct runs_foreseen *ret,
                            struct mk_bytes entry)
{
    MK_AUTO_ARENA(arena);
    struct mk_logged e;

    if (mk_decode(&e, &mk_logged_type, MK_BYTES(entry.p + 1, entry.n - 1), &arena, NULL) != 0)
        return false;
    ret->kind = (enum mk_logged_tag)e.tag;
    if (e.tag == mk_logged_Ballot) {
        ret->ballot = e.u.ballot;
        return mk_skip_ballot_is_signed(&e.u.ballot, &s->deployment);
    }
    if (e.tag == mk_logged_Statement) {
        if (e.u.statement.claim.tag != mk_claim_Seat)
            return false;
        ret->statement = e.u.statement;
        return true;
    }
    ret->seat = e.tag == mk_logged_Seat ? e.u.seat : e.u.signed_seat.seat;
    return !mk_state_log_is_untrusted(s) &&
           (e.tag == mk_logged_Seat || mk_seat_is_signed(&e.u.signed_seat, &s->deployment));
}

bool mk_state_foresee(struct mk_state *s, uint64_t index, struct mk_bytes entry)
{
    struct runs_foreseen next = {index};

    if (!mk_state_foresees(entry) || index <= s->index || !runs_read_ahead(s, &next, entry))
        return true;
    s->runs.foreseen_cut = s->runs.foreseen.n == RUNS_FORESEEN_MAX * sizeof next;
    if (!s->runs.foreseen_cut)
        mk_buf_put(&s->runs.foreseen, &next, sizeof next);
    return !s->runs.foreseen_cut;
}

void mk_state_forget_foreseen(struct mk_state *s)
{
    mk_buf_done(&s->runs.foreseen);
    s->runs.foreseen_cut = false;
}

static void runs_statement_ahead(struct runs_ahead *a, const struct mk_state *s,
                                 struct runs_foreseen *x)
{
    const int slot = mk_roster_slot(&s->roster, &x->statement.member);

    if (!mk_state_log_is_untrusted(s) || slot < 0 || x->statement.applied < a->since[slot] ||
        !mk_claim_changes_seat(&x->statement.claim, a->seats[slot]))
        return;
    if (x->checked_in != s->roster.epoch) {
        x->checked_in = s->roster.epoch;
        x->is_signed = mk_statement_is_valid(s, &x->statement, /* since= */ 0);
    }
    if (!x->is_signed)
        return;
    a->seats[slot] = x->statement.claim.u.seat;
    a->since[slot] = x->index;
}

/* Returns the skip that the entry decides, or NULL. Only the present epoch can skip the present
 * run, so its rules judge every entry. */
static const struct mk_skip *runs_count_ahead(struct runs_ahead *a, const struct mk_state *s,
                                              struct runs_foreseen *x)
{
    if (x->kind == mk_logged_Ballot)
        return mk_tally_count(&a->tally, s, a->seats, x->index, &x->ballot)
                   ? mk_tally_decided(&a->tally, x->index)
                   : NULL;
    if (x->kind == mk_logged_Statement)
        runs_statement_ahead(a, s, x);
    else if (!mk_state_log_is_untrusted(s))
        (void)mk_seats_take(a->seats, s, x->kind, &x->seat); /* a refused one changes nothing */
    return NULL;
}

static bool runs_foresees_ballot_on(const struct mk_state *s, uint64_t index)
{
    size_t n;
    const struct runs_foreseen *v = runs_foreseen(s, &n);

    for (size_t i = 0; i < n; i++)
        if (v[i].kind == mk_logged_Ballot && v[i].ballot.place.index == index)
            return true;
    return false;
}

/* In an untrusted log, a faulty member can hide a skip behind many ballots or Seats. */
static bool runs_skip_may_be_hidden(const struct mk_state *s)
{
    return mk_state_log_is_untrusted(s) && s->runs.foreseen_cut;
}

/* The index at which the foreseen ballots skip the present run; 0: they do not. */
static uint64_t runs_look_ahead(struct mk_state *s, const struct mk_run_id *id)
{
    size_t n;
    struct runs_foreseen *v = runs_foreseen(s, &n);
    struct runs_ahead ahead = {};
    uint64_t index = 0;

    if (!runs_foresees_ballot_on(s, id->index))
        return 0;
    for (size_t i = 0; i < s->roster.peers.n; i++) {
        ahead.seats[i] = s->seats[i];
        ahead.since[i] = mk_statements_since(s, i, mk_claim_Seat);
    }
    ahead.tally = mk_tally_copy(&s->tally);
    for (size_t i = 0; i < n; i++) {
        const struct mk_skip *skip = runs_count_ahead(&ahead, s, &v[i]);

        if (skip != NULL && skip->place.skips == id->skips) {
            const struct mk_run_id skipped = runs_id_of(&skip->place);

            index = memcmp(&skipped, id, sizeof *id) == 0 ? v[i].index : 0;
            break;
        }
    }
    mk_tally_done(&ahead.tally);
    return index;
}

/* --- doubts ----------------------------------------------------------------------------------- */

static struct mk_doubt *runs_doubts(const struct mk_state *s, size_t *ret_n)
{
    *ret_n = s->runs.doubts.n / sizeof(struct mk_doubt);
    return (struct mk_doubt *)(void *)s->runs.doubts.p;
}

const struct mk_doubt *mk_state_doubt(const struct mk_state *s, size_t i)
{
    size_t n;
    const struct mk_doubt *v = runs_doubts(s, &n);

    return i < n ? &v[i] : NULL;
}

bool mk_state_must_rewind(const struct mk_state *s)
{
    return s->runs.wrong_from != 0;
}

bool mk_state_in_doubt(const struct mk_state *s)
{
    return s->runs.doubts.n > 0 || mk_state_must_rewind(s);
}

uint64_t mk_state_doubt_index(const struct mk_state *s)
{
    const struct mk_doubt *first = mk_state_doubt(s, 0);

    return mk_min(first != NULL ? first->place.index : UINT64_MAX,
                  mk_state_must_rewind(s) ? s->runs.wrong_from : UINT64_MAX);
}

static void runs_go_wrong(struct mk_state *s, uint64_t from)
{
    if (s->runs.wrong_from == 0 || from < s->runs.wrong_from)
        s->runs.wrong_from = from;
}

static void runs_add_doubt(struct mk_apply *a, uint64_t foreseen)
{
    struct mk_state *s = a->s;
    const struct mk_run_id *id = &s->runs.id;
    struct mk_doubt d = {
        {s->roster.epoch, id->skips, id->index, id->number, id->log, .time_ms = s->time_ms},
        id->attempt,
        foreseen,
        a->session,
        a->number};

    _Static_assert(sizeof d.place.rule.b == sizeof s->rule, "a ballot holds the whole name");
    memcpy(d.place.rule.b, s->rule, strlen(s->rule));
    if (a->sender != NULL)
        d.place.sender = (struct mk_opt_peer){true, *a->sender};
    mk_buf_put(&s->runs.doubts, &d, sizeof d);
}

/* The rule's name is left out: a build that lacks the rule must be able to pass it. */
static bool runs_is_same(const struct mk_run_place *a, const struct mk_run_place *b)
{
    const struct mk_run_id x = runs_id_of(a), y = runs_id_of(b);

    return memcmp(&x, &y, sizeof x) == 0;
}

/* A doubt before the skipped run stays: the quorum has completed that run, and so must we. */
void mk_runs_decided(struct mk_state *s, const struct mk_skip *skip)
{
    const struct mk_doubt *first = mk_state_doubt(s, 0);
    const struct mk_run_place *p = &skip->place;

    if (first != NULL && runs_is_same(&first->place, p)) {
        mk_buf_drop_front(&s->runs.doubts, sizeof *first);
        return;
    }
    runs_note(s, runs_id_of(p))->decided_at = skip->decided_at;
    runs_go_wrong(s, p->index);
    if (first != NULL && (first->place.index > p->index ||
                          (first->place.index == p->index && first->place.number > p->number)))
        mk_buf_clear(&s->runs.doubts);
}

void mk_state_skip_doubts(struct mk_state *s)
{
    const struct mk_doubt *x;

    MK_ASSERT(!mk_state_must_rewind(s));
    for (size_t i = 0; (x = mk_state_doubt(s, i)) != NULL; i++)
        mk_tally_skip(&s->tally, &x->place, s->index + 1);
    mk_buf_clear(&s->runs.doubts);
}

static void runs_check_hint(struct mk_state *s)
{
    size_t n;
    struct mk_doubt *first = runs_doubts(s, &n);
    struct mk_run_note *note;

    if (n == 0 || first->foreseen == 0 || first->foreseen > s->index)
        return;
    note = runs_note(s, runs_id_of(&first->place));
    note->false_hint = first->foreseen;
    note->decided_at = first->foreseen = 0;
    if (note->abandoned)
        return;
    runs_go_wrong(s, first->place.index);
    mk_buf_clear(&s->runs.doubts);
}

/* --- entries ---------------------------------------------------------------------------------- */

void mk_runs_begin_entry(struct mk_state *s, struct mk_bytes entry)
{
    size_t n, past = 0;
    const struct runs_foreseen *v = runs_foreseen(s, &n);

    while (past < n && v[past].index <= s->index)
        past++;
    if (past > 0)
        mk_buf_drop_front(&s->runs.foreseen, past * sizeof *v);
    s->runs.entry = entry;
    s->runs.n_entered = 0;
    s->runs.skipped = false;
}

void mk_runs_end_entry(struct mk_state *s)
{
    MK_ASSERT(!s->runs.running);
    s->runs.entry = MK_BYTES(NULL, 0);
    runs_check_hint(s);
    s->halted |= s->runs.halts && !mk_state_in_doubt(s);
}

void mk_runs_restored(struct mk_state *s)
{
    mk_buf_done(&s->runs.doubts);
    s->runs.wrong_from = s->runs.ran_at = s->runs.expensive_at = 0;
    s->runs.halts = false;
}

void mk_runs_done(struct mk_state *s)
{
    mk_buf_done(&s->runs.notes);
    mk_buf_done(&s->runs.foreseen);
    mk_buf_done(&s->runs.doubts);
}

void mk_state_stand_alone(struct mk_state *s)
{
    s->runs.alone = true;
}

uint64_t mk_state_ran_at(const struct mk_state *s)
{
    return s->runs.ran_at;
}

uint64_t mk_state_expensive_at(const struct mk_state *s)
{
    return s->runs.expensive_at;
}

/* --- runs ------------------------------------------------------------------------------------- */

static void runs_name_next(struct mk_state *s)
{
    struct mk_local_runs *r = &s->runs;
    struct mk_id log = r->n_entered > 0 ? r->id.log : MK_ZERO_ID;

    if (r->n_entered == 0 && mk_state_tolerates_liars(s)) {
        const struct mk_id entry = mk_hash(r->entry);

        log = mk_log_hash(&s->log, s->index, &entry);
    }
    r->id =
        (struct mk_run_id){s->index, mk_state_n_skips(s) + r->doubts.n / sizeof(struct mk_doubt),
                           r->n_entered++, 0, log};
}

/* Does a completion up to that index cover the present run? Not if it came before a skip that the
 * run depends on. */
static bool runs_is_covered(const struct mk_state *s, uint64_t index)
{
    size_t n;
    const struct mk_doubt *v = runs_doubts(s, &n);

    for (size_t i = 0; i < n; i++)
        if (v[i].foreseen == 0 || v[i].foreseen > index)
            return false;
    return s->index <= index;
}

static unsigned runs_factor(const struct mk_state *s)
{
    if (runs_is_covered(s, s->runs.recorded))
        return runs_skip_may_be_hidden(s) ? RUNS_FACTOR_MAX : 0;
    if (runs_is_covered(s, s->runs.completed) || s->runs.id.attempt > 1)
        return RUNS_FACTOR_MAX;
    return s->runs.id.attempt == 1 ? 10 : 1;
}

static bool runs_are_too_many(const struct mk_state *s)
{
    size_t n, undecided = 0;
    const struct mk_doubt *v = runs_doubts(s, &n);

    for (size_t i = 0; i < n; i++)
        undecided += v[i].foreseen == 0;
    return undecided >= MK_DOUBTS_MAX;
}

static bool runs_may_start(struct mk_apply *a)
{
    struct mk_state *s = a->s;
    const struct mk_run_note *note = runs_find_note(s, s->runs.id);
    uint64_t foreseen;

    if (runs_are_too_many(s))
        runs_go_wrong(s, s->index);
    if (mk_state_must_rewind(s))
        return false;
    foreseen =
        note != NULL && note->decided_at != 0 ? note->decided_at : runs_look_ahead(s, &s->runs.id);
    if (note != NULL) {
        s->runs.id.attempt = note->id.attempt;
        foreseen = foreseen != note->false_hint ? foreseen : 0;
    }
    if (foreseen == 0 && (note == NULL || !note->abandoned))
        return true;
    runs_add_doubt(a, foreseen);
    return false;
}

bool mk_run_enter(struct mk_apply *a, const char *rule, struct mk_attempt *ret)
{
    struct mk_state *s = a->s;
    const bool votes = !s->runs.alone && s->level >= MK_PROTOCOL_SKIPS;

    MK_ASSERT(!s->runs.running && mk_state_skips_inputs(s));
    mk_apply_name_rule(a, rule);
    if (mk_fiber_should_yield())
        mk_fiber_yield();
    runs_name_next(s);
    s->runs.skipped = mk_fiber_is_cancelled() || (votes && !runs_may_start(a));
    s->runs.running = !s->runs.skipped;
    *ret = (struct mk_attempt){s->runs.id, votes ? runs_factor(s) : s->runs.alone};
    return s->runs.running;
}

void mk_run_leave(struct mk_apply *a, bool expensive)
{
    struct mk_state *s = a->s;

    MK_ASSERT(s->runs.running);
    s->runs.running = false;
    if (s->level < MK_PROTOCOL_SKIPS)
        return;
    s->runs.ran_at = s->index;
    if (expensive || s->runs.id.attempt > 0)
        s->runs.expensive_at = s->index;
}

static bool runs_abandon(struct mk_apply *a, enum mk_run_cause cause, uint64_t limit_ms,
                         const char *why, struct mk_id lacked)
{
    struct mk_state *s = a->s;
    struct mk_run_note *note;

    MK_ASSERT(s->runs.running);
    s->runs.running = false;
    s->runs.skipped = true;
    if (s->runs.alone || mk_fiber_is_cancelled())
        return true;
    if (s->level < MK_PROTOCOL_SKIPS) {
        mk_apply_halt_for(a,
                          cause == MK_RUN_HALT && strcmp(s->rule, "upgrade") == 0
                              ? MK_CAUSE_RULE_FAILED
                              : MK_CAUSE_NONE,
                          why);
        return false;
    }
    note = runs_note(s, s->runs.id);
    note->abandoned = true;
    note->is_fuel = cause == MK_RUN_FUEL;
    note->cause = note->is_fuel ? MK_RUN_TIME : cause;
    note->limit_ms = limit_ms;
    note->lacked = lacked;
    (void)snprintf(note->why, sizeof note->why, "%s", why);
    for (size_t n = strlen(note->why); !mk_utf8_valid(note->why, n);)
        note->why[--n] = '\0';
    runs_add_doubt(a, 0);
    return true;
}

bool mk_run_abandon(struct mk_apply *a, enum mk_run_cause cause, uint64_t limit_ms, const char *why)
{
    return runs_abandon(a, cause, limit_ms, why, MK_ZERO_ID);
}

bool mk_run_abandon_upgrade(struct mk_apply *a, const struct mk_fault *why)
{
    return runs_abandon(a, MK_RUN_HALT, 0, why->text, mk_fault_lacked_module(why));
}

bool mk_run_was_skipped(const struct mk_apply *a)
{
    return a->s->runs.skipped;
}

bool mk_apply_counts_losses(const struct mk_apply *a)
{
    return a->s->level >= MK_PROTOCOL_LOSSES;
}
