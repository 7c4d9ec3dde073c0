/* machine.c - Almanac's rules: rounds that close in order, and look-ups between ticks and times.
 *
 * Only the round after the last tick can close, so no election or restart can skip or
 * repeat a number. An observation counts by its signature; who sends it does not matter. */
#include "almanac/internal.h"

#include <mosaik/distrust.h>
#include <mosaik/cap.h>
#include <mosaik/roster.h>

#include <inttypes.h>

struct almanac {
    struct mk_machine machine;
    uint64_t first_seq;
    struct almanac_rounds rounds;
    /* A ring of uint64_t that grows to ALMANAC_RETAINED: the times of the newest ticks. A time
     * depends on all ticks before it, so the retained stream cannot supply it. */
    struct mk_buf times;
    size_t oldest; /* its place in the ring */
};
#define ALMANAC_OF(m) mk_container_of(m, struct almanac, machine)

MK_SEQ_DECLARE(almanac_open, almanac_observations)
MK_SEQ_DECLARE(almanac_steps, mk_u64)
#define ALMANAC_STATE_TABLE(F, S) \
    F(S, mk_u64, seq)             \
    F(S, mk_u64, due_ms)          \
    F(S, almanac_open, open)      \
    F(S, almanac_steps, steps) /* each retained time less the one before */
MK_STRUCT_DECLARE(almanac_state, ALMANAC_STATE_TABLE)
MK_SEQ_DEFINE(almanac_open, almanac_observations, ALMANAC_OPEN_MAX, 0)
MK_SEQ_DEFINE(almanac_steps, mk_u64, ALMANAC_RETAINED, 0)
MK_STRUCT_DEFINE(almanac_state, "AlmanacState", ALMANAC_STATE_TABLE)

/* --- the times of ticks ----------------------------------------------------------------------- */

static size_t machine_kept(const struct almanac *m)
{
    return m->times.n / sizeof(uint64_t);
}

/** The time of the i-th oldest tick that is kept. */
static uint64_t *machine_time(const struct almanac *m, size_t i)
{
    return (uint64_t *)(void *)m->times.p + (m->oldest + i) % ALMANAC_RETAINED;
}

static uint64_t machine_last_time(const struct almanac *m)
{
    return machine_kept(m) > 0 ? *machine_time(m, machine_kept(m) - 1) : 0;
}

static void machine_keep_time(struct almanac *m, uint64_t ms)
{
    if (machine_kept(m) < ALMANAC_RETAINED) {
        mk_buf_put(&m->times, &ms, sizeof ms);
        return;
    }
    *machine_time(m, 0) = ms;
    m->oldest = (m->oldest + 1) % ALMANAC_RETAINED;
}

/* --- rounds ----------------------------------------------------------------------------------- */

static const struct almanac_observation *machine_find(struct almanac_observations list,
                                                      const struct mk_peer *peer)
{
    for (size_t i = 0; i < list.n; i++) {
        if (mk_peer_eq(&list.v[i].peer, peer))
            return &list.v[i];
    }
    return NULL;
}

static struct almanac_observations machine_seen(const struct almanac_rounds *r, uint64_t seq)
{
    const struct almanac_round *round = &r->open[seq % ALMANAC_OPEN_MAX];

    return (struct almanac_observations){round->seen, round->n};
}

const struct almanac_rounds *almanac_rounds_of(const struct mk_machine *m)
{
    return &ALMANAC_OF(m)->rounds;
}

bool almanac_has_observed(const struct almanac_rounds *r, uint64_t seq, const struct mk_peer *peer)
{
    return machine_find(machine_seen(r, seq), peer) != NULL;
}

static int machine_check(struct mk_apply *a, uint64_t seq, const struct almanac_observation *o)
{
    if (!mk_roster_has(mk_apply_roster(a), &o->peer))
        return mk_refuse(a, "peer: an observer is not in the committee");
    if (almanac_observation_verify(o, mk_apply_deployment(a), seq) != 0)
        return mk_refuse(a, "signature: not the observer's over this tick and this module");
    return 0;
}

/** Adds checked observations to a round. A member's first one stays, and those of peers that have
 * left the roster go. */
static void machine_add(struct almanac_rounds *r, struct mk_apply *a, uint64_t seq,
                        struct almanac_observations added)
{
    const struct mk_peers *roster = &mk_apply_roster(a)->peers;
    struct almanac_round round = {0};

    for (size_t i = 0; i < roster->n; i++) {
        const struct almanac_observation *o = machine_find(machine_seen(r, seq), &roster->v[i]);

        if (o != NULL || (o = machine_find(added, &roster->v[i])) != NULL)
            round.seen[round.n++] = *o;
    }
    r->open[seq % ALMANAC_OPEN_MAX] = round;
    if (seq == r->end)
        r->end++;
}

static void machine_close(struct almanac *m, struct mk_apply *a)
{
    const struct almanac_tick tick = {m->rounds.next, machine_seen(&m->rounds, m->rounds.next)};

    mk_apply_append(a, ALMANAC_TICKS, &tick);
    machine_keep_time(m, almanac_bracket_of(&tick, machine_last_time(m)).time_ms);
    m->rounds.open[m->rounds.next++ % ALMANAC_OPEN_MAX].n = 0;
}

static void machine_close_observed(struct almanac *m, struct mk_apply *a)
{
    while (machine_seen(&m->rounds, m->rounds.next).n > mk_apply_roster(a)->peers.n / 2)
        machine_close(m, a);
}

/** Readings of rounds that have closed meanwhile are passed over. */
static int machine_observe(struct almanac *m, struct mk_apply *a, const struct almanac_report *p)
{
    struct almanac_rounds *r = &m->rounds;
    const uint64_t first = p->seq > r->next ? p->seq : r->next, end = p->seq + p->readings.n;

    if (p->seq > r->end || end <= r->next || end - r->next > ALMANAC_OPEN_MAX)
        return mk_refuse(a, "seq: the next tick is %" PRIu64, r->next);
    for (uint64_t seq = first; seq < end; seq++) {
        if (machine_check(a, seq, &p->readings.v[seq - p->seq]) != 0)
            return MK_EREFUSED;
    }
    if (end > r->end)
        r->due_ms = p->due_ms;
    for (uint64_t seq = first; seq < end; seq++)
        machine_add(r, a, seq, (struct almanac_observations){&p->readings.v[seq - p->seq], 1});
    machine_close_observed(m, a);
    return 0;
}

static int machine_tick(struct almanac *m, struct mk_apply *a, const struct almanac_tick *t)
{
    if (t->seq != m->rounds.next || t->seq == UINT64_MAX)
        return mk_refuse(a, "seq: the next tick is %" PRIu64, m->rounds.next);
    for (size_t i = 0; i < t->observed_at.n; i++) {
        if (machine_check(a, t->seq, &t->observed_at.v[i]) != 0)
            return MK_EREFUSED;
    }
    machine_add(&m->rounds, a, t->seq, t->observed_at);
    if (!mk_apply_tolerates_liars(a)) /* or one member would set the pace, and the time */
        machine_close(m, a);
    machine_close_observed(m, a);
    return 0;
}

static int machine_apply(struct mk_machine *machine, struct mk_apply *a, struct mk_bytes command)
{
    const struct almanac_command *c = mk_apply_command(a, &almanac_command_type, command);

    if (c == NULL)
        return MK_EREFUSED;
    if (c->tag == almanac_command_Tick)
        return machine_tick(ALMANAC_OF(machine), a, &c->u.tick);
    return machine_observe(ALMANAC_OF(machine), a, &c->u.observe);
}

/* --- queries ---------------------------------------------------------------------------------- */

static int machine_bracket(const struct almanac *m, const struct mk_surfaces *s, uint64_t seq,
                           struct mk_buf *answer, struct mk_fault *reterr)
{
    const uint64_t oldest = m->rounds.next - machine_kept(m);
    struct mk_arena arena = {0};
    struct almanac_tick tick;
    struct mk_bytes item;
    int rv;

    if (seq < m->first_seq || seq >= m->rounds.next)
        return mk_fault(reterr, MK_ENOTFOUND,
                        "there is no tick %" PRIu64 "; the ticks so far are %" PRIu64
                        " to %" PRIu64,
                        seq, m->first_seq, m->rounds.next - 1);
    if (seq < oldest || mk_stream_get(s, ALMANAC_TICKS, seq - m->first_seq + 1, &item) != 0)
        return mk_fault(reterr, MK_ENOTFOUND, "tick %" PRIu64 " is no longer retained", seq);
    rv = mk_decode(&tick, &almanac_tick_type, item, &arena, reterr);
    if (rv == 0) {
        struct almanac_bracket b = almanac_bracket_of(&tick, *machine_time(m, seq - oldest));

        mk_encode(answer, &almanac_bracket_type, &b);
    }
    mk_arena_done(&arena);
    return rv;
}

static int machine_look_up(const struct almanac *m, const struct mk_surfaces *s, uint64_t unix_ms,
                           struct mk_buf *answer, struct mk_fault *reterr)
{
    const uint64_t oldest = m->rounds.next - machine_kept(m);
    size_t low = 0, high = machine_kept(m);

    if (unix_ms > machine_last_time(m))
        return mk_fault(reterr, MK_ENOTFOUND,
                        "there is no tick that late yet; the newest has the time %" PRIu64,
                        machine_last_time(m));
    /* A tick that was dropped could be the answer. */
    if (oldest > m->first_seq && unix_ms <= *machine_time(m, 0))
        return mk_fault(reterr, MK_ENOTFOUND,
                        "ticks that early are no longer retained; ask for a time after %" PRIu64,
                        *machine_time(m, 0));
    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (*machine_time(m, middle) < unix_ms)
            low = middle + 1;
        else
            high = middle;
    }
    return machine_bracket(m, s, oldest + low, answer, reterr);
}

static int machine_query(struct mk_machine *machine, const struct mk_surfaces *s,
                         struct mk_bytes query, struct mk_buf *answer, struct mk_fault *reterr)
{
    const struct almanac *m = ALMANAC_OF(machine);
    struct almanac_query q;
    int rv = mk_decode(&q, &almanac_query_type, query, NULL, reterr);

    if (rv != 0)
        return rv;
    if (machine_kept(m) == 0)
        return mk_fault(reterr, MK_ENOTFOUND, "there is no tick yet");
    switch ((enum almanac_query_tag)q.tag) {
    case almanac_query_Bracket:
        return machine_bracket(m, s, q.u.bracket.seq, answer, reterr);
    case almanac_query_AtOrAfter:
        return machine_look_up(m, s, q.u.at_or_after.unix_ms, answer, reterr);
    case almanac_query_Latest:
        break;
    }
    return machine_bracket(m, s, m->rounds.next - 1, answer, reterr);
}

/* --- life cycle ------------------------------------------------------------------------------- */

static void machine_snapshot(const struct mk_machine *machine, struct mk_buf *out)
{
    const struct almanac *m = ALMANAC_OF(machine);
    uint64_t *steps = mk_alloc(m->times.n + sizeof *steps);
    const struct almanac_rounds *r = &m->rounds;
    struct almanac_observations open[ALMANAC_OPEN_MAX];
    const struct almanac_state state = {
        r->next, r->due_ms, {open, r->end - r->next}, {steps, machine_kept(m)}};

    for (size_t i = 0; i < state.open.n; i++)
        open[i] = machine_seen(r, r->next + i);
    for (size_t i = 0; i < state.steps.n; i++)
        steps[i] = *machine_time(m, i) - (i > 0 ? *machine_time(m, i - 1) : 0);
    mk_encode(out, &almanac_state_type, &state);
    mk_free(steps);
}

static int machine_restore(struct mk_machine *machine, struct mk_bytes snapshot,
                           struct mk_fault *reterr)
{
    struct almanac *m = ALMANAC_OF(machine);
    struct mk_arena arena = {0};
    struct almanac_state state;
    int rv = mk_decode(&state, &almanac_state_type, snapshot, &arena, reterr);

    if (rv == 0 && (state.seq < m->first_seq || state.steps.n > state.seq - m->first_seq))
        rv = mk_fault(reterr, MK_EMALFORMED, "almanac: the snapshot has more times than ticks");
    if (rv == 0) {
        m->rounds = (struct almanac_rounds){state.seq, state.seq + state.open.n, state.due_ms};
        for (size_t i = 0; i < state.open.n; i++) {
            struct almanac_round *round = &m->rounds.open[(state.seq + i) % ALMANAC_OPEN_MAX];

            for (; round->n < state.open.v[i].n; round->n++)
                round->seen[round->n] = state.open.v[i].v[round->n];
        }
        mk_buf_clear(&m->times);
        m->oldest = 0;
        for (size_t i = 0; i < state.steps.n; i++)
            machine_keep_time(m, machine_last_time(m) + state.steps.v[i]);
    }
    mk_arena_done(&arena);
    return rv;
}

static void machine_caps(const struct mk_machine *machine, const struct mk_surfaces *s,
                         struct mk_caps *io)
{
    (void)s;
    mk_caps_put(io, (struct mk_cap){"retained_ticks", machine_kept(ALMANAC_OF(machine)),
                                    ALMANAC_RETAINED, .rolls = true});
}

static void machine_free(struct mk_machine *machine)
{
    mk_buf_done(&ALMANAC_OF(machine)->times);
    mk_free(ALMANAC_OF(machine));
}

int almanac_machine_new(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct mk_machine_ops ops = {
        .name = "almanac",
        .version = 1,
        .surfaces = almanac_surfaces,
        .n_surfaces = 1,
        .apply = machine_apply,
        .query = machine_query,
        .snapshot = machine_snapshot,
        .restore = machine_restore,
        .free = machine_free,
        .caps = machine_caps,
    };
    const struct coa_almanac_content *content = s->content;
    struct almanac *m = mk_alloc(sizeof *m);

    (void)reterr;
    m->machine.ops = &ops;
    m->first_seq = m->rounds.end = m->rounds.next = content->first_seq;
    *ret = &m->machine;
    return 0;
}
