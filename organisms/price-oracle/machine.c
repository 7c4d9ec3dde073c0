/* machine.c - collects the members' signed observations and closes rounds.
 *
 * A round closes when all members have observed it. With a majority it closes on a Close, or when
 * one of its observers moves on, because the machine keeps only each member's last observation.
 *
 * From revision 1 a member whose clock was ahead may go back to the present round. And a sole
 * member may commit a round's prices in place of its quotes, which then never reach the log.
 *
 * A liar could complete a majority with an empty observation, and close the round before the last
 * honest quotes come. So from revision 2, where a minority may lie, a round stays open while those
 * could decide a source, until enough members have moved on that one is honest. The machine then
 * keeps two observations of each member. */
#include "price-oracle/internal.h"

#include <mosaik/distrust.h>
#include <mosaik/crypto.h>
#include <mosaik/roster.h>
#include <stdlib.h>

#define MACHINE_OF(m) mk_container_of(m, struct price_oracle_machine, machine)
#define OVERTAKEN_MS 10000u /* an observation so little below the last one was only delayed */

/* NULL unless the member in that seat is on the roster and has observed the round. */
static const struct price_oracle_quotes *machine_quotes(const struct price_oracle_machine *m,
                                                        size_t at, const struct mk_roster *roster,
                                                        uint64_t round)
{
    const struct price_oracle_seat *seat = &m->seats[at];

    if (seat->observation.round != round)
        seat = coa_table_find(&m->earlier, &seat->peer);
    if (seat == NULL || seat->observation.round != round || !mk_roster_has(roster, &seat->peer))
        return NULL;
    return &seat->observation.quotes;
}

size_t price_oracle_observers(const struct price_oracle_machine *m, const struct mk_roster *roster,
                              uint64_t round)
{
    size_t n = 0;

    for (size_t i = 0; i < m->n_seats; i++)
        n += machine_quotes(m, i, roster, round) != NULL;
    return n;
}

/* --- closing a round --- */

static int machine_quote_order(const void *source, const void *quote)
{
    return *(const uint16_t *)source - ((const struct price_oracle_quote *)quote)->source;
}

/* A median lies between honest quotes only if the liars are less than half of those who report. So
 * k liars take 2k + 1 reports: k is as many as cannot fork the committee, and at least one. */
static size_t machine_least_reports(const struct mk_apply *a)
{
    const struct mk_roster *r = mk_apply_roster(a);
    size_t liars =
        mk_min(mk_trust_to_fork(mk_apply_trust(a), r), mk_trust_to_forge(mk_apply_trust(a), r)) - 1;

    return mk_apply_tolerates_liars(a) ? 2 * mk_max(liars, 1) + 1 : 0;
}

/* Gives the members' prices of a source, and returns their number. */
static size_t machine_reports(const struct price_oracle_machine *m, mk_i128_d ret[MK_ROSTER_MAX],
                              const struct mk_roster *roster, uint64_t round, uint16_t source)
{
    size_t n = 0;

    for (size_t i = 0; i < m->n_seats; i++) {
        const struct price_oracle_quotes *quotes = machine_quotes(m, i, roster, round);
        const struct price_oracle_quote *q;

        if (quotes == NULL || quotes->n == 0)
            continue;
        q = bsearch(&source, quotes->v, quotes->n, sizeof *q, machine_quote_order);
        if (q != NULL)
            ret[n++] = q->price;
    }
    return n;
}

/* The committee's value of a source in the round that has just closed. */
static mk_i128_d machine_value(const struct price_oracle_machine *m, const struct mk_apply *a,
                               uint16_t source)
{
    const struct mk_roster *roster = mk_apply_roster(a);
    mk_i128_d seen[MK_ROSTER_MAX];
    const size_t n = machine_reports(m, seen, roster, m->progress.closed, source);

    if (n < machine_least_reports(a))
        return 0;
    return price_oracle_agree(seen, n, m->content.seen_by, roster->peers.n);
}

static void machine_append(struct price_oracle_machine *m, struct mk_apply *a, unsigned surface,
                           size_t first_source, struct price_oracle_result result)
{
    struct price_tick tick =
        price_oracle_tick_of(&m->content.pairs.v[surface], m->source_ids + first_source, &result);

    tick.timestamp_ms = m->progress.closed * m->content.cadence_ms;
    tick.seq = mk_surface_index(mk_apply_surfaces(a), surface) + 1;
    m->progress.stale += tick.stale;
    m->quoted[surface][tick.seq % PRICE_ORACLE_REMEMBERED] =
        (struct price_oracle_quoted){tick.seq, result.quoted};
    mk_apply_append(a, surface, &tick);
    price_oracle_report_tick(m, a, surface, &tick);
}

static void machine_publish(struct price_oracle_machine *m, struct mk_apply *a, unsigned surface,
                            size_t first_source)
{
    const struct price_oracle_pair *pair = &m->content.pairs.v[surface];
    mk_i128_d values[PRICE_ORACLE_PAIR_SOURCES_MAX] = {0};
    struct price_oracle_result result;

    for (size_t i = 0; i < pair->sources.n; i++)
        values[i] = machine_value(m, a, (uint16_t)(first_source + i));
    if (price_oracle_aggregate(&result, pair, values))
        machine_append(m, a, surface, first_source, result);
    else
        m->progress.skipped++;
}

static void machine_count_round(struct price_oracle_progress *p, uint64_t round, bool by_all)
{
    if (p->closed > 0)
        p->missed += round - p->closed - 1;
    if (by_all)
        p->by_all++;
    else
        p->by_majority++;
    p->closed = round;
}

static bool machine_distrusts(const struct price_oracle_machine *m, const struct mk_apply *a)
{
    return m->machine.revision >= 2 && mk_apply_tolerates_liars(a);
}

/* Must the round wait, since the `missing` members could still make a source count? */
static bool machine_awaits_quotes(const struct price_oracle_machine *m, const struct mk_apply *a,
                                  uint64_t round, size_t missing)
{
    const struct mk_roster *r = mk_apply_roster(a);
    const size_t needed =
        mk_max(machine_least_reports(a),
               m->content.seen_by > 0 ? m->content.seen_by : mk_roster_majority(r));
    mk_i128_d seen[MK_ROSTER_MAX];
    size_t moved_on = 0;

    for (size_t i = 0; i < m->n_seats; i++)
        moved_on += m->seats[i].observation.round > round && mk_roster_has(r, &m->seats[i].peer);
    if (missing == 0 || moved_on >= mk_trust_to_forge(mk_apply_trust(a), r))
        return false;
    for (size_t i = 0; i < m->catalog.n; i++) {
        const size_t n = machine_reports(m, seen, r, round, (uint16_t)i);

        if (round % m->catalog.v[i].pair->every == 0 && n < needed && n + missing >= needed)
            return true;
    }
    return false;
}

/* Closes the round unless it awaits quotes. False: it was closed already, or fewer than `needed`
 * members have observed it. */
static bool machine_close(struct price_oracle_machine *m, struct mk_apply *a, uint64_t round,
                          size_t needed)
{
    size_t observers = price_oracle_observers(m, mk_apply_roster(a), round), first_source = 0;

    if (round <= m->progress.closed || observers < needed)
        return false;
    if (machine_distrusts(m, a) &&
        machine_awaits_quotes(m, a, round, mk_apply_roster(a)->peers.n - observers))
        return true;
    machine_count_round(&m->progress, round, observers == mk_apply_roster(a)->peers.n);
    for (unsigned i = 0; i < m->content.pairs.n; i++) {
        if (round % m->content.pairs.v[i].every == 0)
            machine_publish(m, a, i, first_source);
        first_source += m->content.pairs.v[i].sources.n;
    }
    return true;
}

/* The first round after that one from which a member has moved on; 0: there is none. */
static uint64_t machine_next_left(const struct price_oracle_machine *m, uint64_t after)
{
    uint64_t next = 0;

    for (const struct price_oracle_seat *s = coa_table_oldest(&m->earlier); s != NULL;
         s = coa_table_newer(s))
        if (s->observation.round > after && (next == 0 || s->observation.round < next))
            next = s->observation.round;
    return next;
}

/* --- observations --- */

void price_oracle_put_unsigned(struct mk_buf *out, const struct price_oracle_observation *o)
{
    mk_encode(out, &price_oracle_observation_type, o);
    out->n -= sizeof o->signature;
}

static const char *machine_observation_rule(const struct price_oracle_machine *m,
                                            const struct price_oracle_observation *o)
{
    if (o->round > UINT64_MAX / m->content.cadence_ms)
        return "round: out of range";
    for (size_t i = 0; i < o->quotes.n; i++) {
        const struct price_oracle_quote *q = &o->quotes.v[i];

        if (q->source >= m->catalog.n)
            return "source: unknown";
        if (i > 0 && q->source <= q[-1].source)
            return "source: not ascending";
        if (o->round % m->catalog.v[q->source].pair->every != 0)
            return "source: not due in this round";
        if (q->price < 1 || q->price > SOURCES_PRICE_MAX)
            return "price: out of range";
        if (q->age_ms > m->catalog.v[q->source].source->max_age_ms)
            return "age: above the source's max_age_ms";
    }
    return NULL;
}

/* The sender's seat, else that of a peer who has left the roster, else the next free one. */
static size_t machine_seat_of(const struct price_oracle_machine *m, const struct mk_apply *a)
{
    size_t vacant = m->n_seats;

    for (size_t i = 0; i < m->n_seats; i++) {
        if (mk_peer_eq(&m->seats[i].peer, mk_apply_sender(a)))
            return i;
        if (!mk_roster_has(mk_apply_roster(a), &m->seats[i].peer))
            vacant = i;
    }
    return vacant;
}

static void machine_keep(struct price_oracle_machine *m, size_t at,
                         const struct price_oracle_seat *seat)
{
    const struct price_oracle_quotes *quotes = &seat->observation.quotes;

    mk_buf_clear(&m->quotes[at]);
    mk_buf_put(&m->quotes[at], quotes->v, quotes->n * sizeof *quotes->v);
    m->seats[at] = *seat;
    m->seats[at].observation.quotes.v = (const void *)m->quotes[at].p;
    m->n_seats += at == m->n_seats;
}

static int machine_stale(struct mk_apply *a, const char *rule)
{
    mk_refuse(a, "%s", rule);
    return MK_ESTALE;
}

static bool machine_goes_back(const struct price_oracle_machine *m, uint64_t last, uint64_t round)
{
    return m->machine.revision >= 1 && round < last &&
           (last - round) * m->content.cadence_ms > OVERTAKEN_MS;
}

static int machine_observe(struct price_oracle_machine *m, struct mk_apply *a,
                           const struct price_oracle_observation *o)
{
    const char *rule = machine_observation_rule(m, o);
    size_t at = machine_seat_of(m, a);
    bool seated = at < m->n_seats && mk_peer_eq(&m->seats[at].peer, mk_apply_sender(a));
    uint64_t last = seated ? m->seats[at].observation.round : 0;

    if (mk_verify_value(&price_oracle_observation_type, o, PRICE_ORACLE_OBSERVATION_TAG,
                        mk_apply_deployment(a), mk_apply_sender(a)) != 0)
        return mk_refuse(a, "signature: not the sender's for this deployment");
    if (o->round <= m->progress.closed)
        return machine_stale(a, "round: closed already");
    if (machine_goes_back(m, last, o->round))
        last = 0; /* that round is given up: closing it would shut out every member */
    if (o->round <= last)
        return machine_stale(a, "round: not above the sender's last");
    if (rule != NULL)
        return mk_refuse(a, "%s", rule);
    machine_close(m, a, last, mk_roster_majority(mk_apply_roster(a)));
    if (machine_distrusts(m, a) && last > m->progress.closed)
        coa_table_put(&m->earlier, &m->seats[at]);
    else if (at < m->n_seats)
        coa_table_remove(&m->earlier, &m->seats[at].peer);
    machine_keep(m, at, &(struct price_oracle_seat){*mk_apply_sender(a), *o});
    for (uint64_t left = machine_next_left(m, m->progress.closed); left != 0;
         left = machine_next_left(m, left))
        machine_close(m, a, left, mk_roster_majority(mk_apply_roster(a)));
    machine_close(m, a, o->round, mk_apply_roster(a)->peers.n);
    return 0;
}

/* --- a sole member's prices --- */

static const char *machine_price_rule(const struct price_oracle_machine *m, uint64_t round,
                                      const struct price_oracle_price *p)
{
    const struct price_oracle_pair *pair;

    if (p->pair >= m->content.pairs.n)
        return "pair: unknown";
    pair = &m->content.pairs.v[p->pair];
    if (round % pair->every != 0)
        return "pair: not due in this round";
    if (p->price < 1 || p->price > SOURCES_PRICE_MAX || p->confidence < 0 ||
        p->confidence > SOURCES_PRICE_MAX)
        return "price: out of range";
    if (p->quoted >> pair->sources.n != 0 || (p->counted & ~p->quoted) != 0 || p->counted == 0 ||
        (unsigned)__builtin_popcount(p->counted) < pair->min_sources)
        return "counted: not enough of the pair's sources that had a quote";
    return NULL;
}

static const char *machine_publish_rule(const struct price_oracle_machine *m,
                                        const struct mk_apply *a,
                                        const struct price_oracle_publish *c)
{
    const char *rule = NULL;
    mk_i128_d any = 1;

    if (mk_apply_roster(a)->peers.n != 1)
        return "publish: the committee has several members, who commit their quotes";
    if (machine_least_reports(a) > 1 || price_oracle_agree(&any, 1, m->content.seen_by, 1) == 0)
        return "publish: `seen_by` or `trust` asks for more than one member";
    if (c->round > UINT64_MAX / m->content.cadence_ms)
        return "round: out of range";
    for (size_t i = 0; rule == NULL && i < c->prices.n; i++)
        rule = i > 0 && c->prices.v[i].pair <= c->prices.v[i - 1].pair
                   ? "pair: not ascending"
                   : machine_price_rule(m, c->round, &c->prices.v[i]);
    return rule;
}

static int machine_take_prices(struct price_oracle_machine *m, struct mk_apply *a,
                               const struct price_oracle_publish *c)
{
    const char *rule = machine_publish_rule(m, a, c);
    size_t next = 0, first_source = 0;

    if (c->round <= m->progress.closed)
        return machine_stale(a, "round: closed already");
    if (rule != NULL)
        return mk_refuse(a, "%s", rule);
    m->n_seats = 0; /* or later snapshots would keep the last quotes of before */
    machine_count_round(&m->progress, c->round, /* by_all= */ true);
    for (unsigned i = 0; i < m->content.pairs.n; i++) {
        if (next < c->prices.n && c->prices.v[next].pair == i) {
            const struct price_oracle_price *p = &c->prices.v[next++];

            machine_append(m, a, i, first_source,
                           (struct price_oracle_result){p->price, p->confidence, p->counted,
                                                        p->stale, p->quoted});
        } else if (c->round % m->content.pairs.v[i].every == 0) {
            m->progress.skipped++;
        }
        first_source += m->content.pairs.v[i].sources.n;
    }
    return 0;
}

static int machine_apply(struct mk_machine *base, struct mk_apply *a, struct mk_bytes command)
{
    struct price_oracle_machine *m = MACHINE_OF(base);
    const struct price_oracle_command *c;

    if (mk_apply_sender(a) == NULL || !mk_roster_has(mk_apply_roster(a), mk_apply_sender(a)))
        return mk_refuse(a, "sender: not a member of the committee");
    c = mk_apply_command_until(
        a, &price_oracle_command_type,
        base->revision > 0 ? price_oracle_command_Publish : price_oracle_command_Vouch, command);
    if (c == NULL)
        return MK_EREFUSED;
    if (c->tag == price_oracle_command_Observe)
        return machine_observe(m, a, &c->u.observe.observation);
    if (c->tag == price_oracle_command_Publish)
        return machine_take_prices(m, a, &c->u.publish);
    if (c->tag == price_oracle_command_Vouch)
        return price_oracle_apply_vouch(m, a, &c->u.vouch);
    if (c->u.close.round <= m->progress.closed)
        return machine_stale(a, "round: closed already");
    if (!machine_close(m, a, c->u.close.round, mk_roster_majority(mk_apply_roster(a))))
        return mk_refuse(a, "round: no majority has observed it");
    return 0;
}

/* --- the rest of a machine --- */

static int machine_query(struct mk_machine *base, const struct mk_surfaces *s,
                         struct mk_bytes query, struct mk_buf *answer, struct mk_fault *reterr)
{
    const struct price_oracle_machine *m = MACHINE_OF(base);
    struct mk_str words = mk_bytes_str(query);
    uint64_t pair, seq;

    if (!mk_str_skip(&words, PRICE_ORACLE_QUOTED) ||
        mk_str_u64(&pair, mk_str_cut(&words, ' '), m->content.pairs.n - 1) != 0 ||
        mk_str_u64(&seq, words, UINT64_MAX) != 0)
        return price_feed_query_last(base, (unsigned)m->content.pairs.n, s, query, answer, reterr);
    if (m->quoted[pair][seq % PRICE_ORACLE_REMEMBERED].seq != seq)
        return mk_fault(reterr, MK_ENOTFOUND, "this member does not remember that tick's quotes");
    mk_encode(answer, &mk_u32_type, &m->quoted[pair][seq % PRICE_ORACLE_REMEMBERED].sources);
    return 0;
}

static void machine_snapshot(const struct mk_machine *base, struct mk_buf *out)
{
    const struct price_oracle_machine *m = MACHINE_OF(base);

    if (base->revision >= 2)
        coa_table_save(&m->earlier, out);
    mk_encode(out, &price_oracle_state_type,
              &(struct price_oracle_state){m->progress, {m->seats, m->n_seats}});
}

static bool machine_restore_earlier(struct price_oracle_machine *m, struct mk_reader *in)
{
    coa_table_clear(&m->earlier);
    if (m->machine.revision >= 2)
        coa_table_load(&m->earlier, in);
    for (const struct price_oracle_seat *s = coa_table_oldest(&m->earlier); s != NULL;
         s = coa_table_newer(s))
        if (machine_observation_rule(m, &s->observation) != NULL)
            return false;
    return !in->failed;
}

static int machine_restore(struct mk_machine *base, struct mk_bytes snapshot,
                           struct mk_fault *reterr)
{
    struct price_oracle_machine *m = MACHINE_OF(base);
    struct price_oracle_state state = {0};
    struct mk_arena arena = {0};
    struct mk_reader in = {snapshot.p, snapshot.n};
    int rv;

    if (!machine_restore_earlier(m, &in))
        return mk_fault(reterr, MK_EMALFORMED, "snapshot: the earlier observations are damaged");
    rv = mk_decode(&state, &price_oracle_state_type, MK_BYTES(in.p, in.n), &arena, reterr);
    m->progress = state.progress;
    m->n_seats = 0;
    for (size_t i = 0; rv == 0 && i < state.seats.n; i++) {
        const char *rule = machine_observation_rule(m, &state.seats.v[i].observation);

        for (size_t k = 0; k < i; k++)
            if (mk_peer_eq(&m->seats[k].peer, &state.seats.v[i].peer))
                rule = "a member appears twice";
        if (rule != NULL)
            rv = mk_fault(reterr, MK_EMALFORMED, "snapshot: %s", rule);
        else
            machine_keep(m, i, &state.seats.v[i]);
    }
    mk_arena_done(&arena);
    return rv;
}

static void machine_free(struct mk_machine *base)
{
    struct price_oracle_machine *m = MACHINE_OF(base);

    for (size_t i = 0; i < MK_ROSTER_MAX; i++)
        mk_buf_done(&m->quotes[i]);
    coa_table_clear(&m->earlier);
    mk_arena_done(&m->arena);
    mk_free(m);
}

int price_oracle_machine_new(struct mk_machine **ret, const struct coa_start *s,
                             struct mk_fault *reterr)
{
    struct price_oracle_machine *m = mk_alloc(sizeof *m);
    struct mk_surface_spec *surfaces = mk_arena_take(&m->arena, MK_SURFACES_MAX * sizeof *surfaces);

    (void)reterr;
    mk_datum_copy(&m->content, &price_oracle_content_type, s->content, &m->arena);
    m->earlier = (struct coa_table){&price_oracle_seat_type, sizeof(struct mk_peer)};
    m->stable_id = s->stable_id;
    m->quoted = mk_arena_take(&m->arena, m->content.pairs.n * sizeof *m->quoted);
    m->catalog = price_oracle_catalog_of(&m->content, &m->arena);
    m->source_ids = mk_arena_take(&m->arena, m->catalog.n * sizeof *m->source_ids);
    for (size_t i = 0; i < m->catalog.n; i++)
        m->source_ids[i] = price_oracle_source_id(m->catalog.v[i].source);
    m->ops = (struct mk_machine_ops){.name = "price-oracle",
                                     .version = 1,
                                     .surfaces = surfaces,
                                     .n_surfaces =
                                         price_oracle_surfaces(&m->content, surfaces, &m->arena),
                                     .apply = machine_apply,
                                     .query = machine_query,
                                     .snapshot = machine_snapshot,
                                     .restore = machine_restore,
                                     .free = machine_free,
                                     .revision = 2,
                                     .baseline = 2};
    m->machine.ops = &m->ops;
    *ret = &m->machine;
    return 0;
}
