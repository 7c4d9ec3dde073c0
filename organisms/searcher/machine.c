/* machine.c - the rules of a searcher's books. Who won and at what price comes from the lattice's
 * certified commits; what happened on the chain is the bot's word. */
#include "searcher/machine.h"
#include "offer/offer.h"
#include "searcher/lines.h"
#include "span/observer.h"
#include "tally/tally.h"
#include "unseal/unseal.h"

#include <mosaik/collection.h>
#include <mosaik/distrust.h>
#include <mosaik/roster.h>

#include <inttypes.h>

#define SLOT_GAIN_TABLE(F, S) \
    F(S, mk_u64, slot)        \
    F(S, mk_i128, gain)
MK_STRUCT_DECLARE(searcher_slot_gain, SLOT_GAIN_TABLE)
MK_STRUCT_DEFINE(searcher_slot_gain, "SearcherSlotGain", SLOT_GAIN_TABLE)
MK_STRUCT_DEFINE(searcher_stake, "SearcherStake", SEARCHER_STAKE_TABLE)

#define MACHINE_OF(m) mk_container_of(m, struct searcher_machine, base)

static struct society_at machine_at(const struct searcher_machine *m, uint64_t slot)
{
    return (struct society_at){mk_member_id_of(&m->content.lattice), slot};
}

void searcher_put_outcome_key(struct mk_buf *out, const struct searcher_machine *m, uint64_t slot)
{
    const struct society_at at = machine_at(m, slot);

    mk_encode(out, &society_at_type, &at);
}

bool searcher_report_find(struct searcher_report *ret, const struct searcher_machine *m,
                          const struct mk_surfaces *s, uint64_t slot)
{
    struct mk_buf key = {0};
    struct mk_bytes value;
    int rv;

    searcher_put_outcome_key(&key, m, slot);
    rv = mk_map_get(s, SEARCHER_OUTCOMES, mk_buf_bytes(&key), &value);
    mk_buf_done(&key);
    return rv == 0 && mk_decode(ret, &searcher_report_type, value, NULL, NULL) == 0;
}

bool searcher_is_shuffled(const struct searcher_machine *m, const struct mk_surfaces *s,
                          uint64_t slot)
{
    struct searcher_intent intent;
    struct mk_bytes item;

    return lattice_is_revised(&m->base) && lattice_find(s, SEARCHER_INTENTS, slot, &item) != 0 &&
           mk_decode(&intent, &searcher_intent_type, item, NULL, NULL) == 0 &&
           intent.version == SEARCHER_SHUFFLED;
}

static bool machine_is_maker(const struct searcher_machine *m)
{
    return m->content.kind.tag == searcher_kind_MarketMaker;
}

/* --- observations and intents ----------------------------------------------------------------- */

bool searcher_rewinds(const struct searcher_machine *m, const struct mk_roster *roster,
                      uint64_t slot)
{
    return m->observer.some && roster != NULL && !mk_roster_has(roster, &m->observer.v) &&
           mk_sub_sat(m->last.observation.slot, slot) > SEARCHER_REORG_SLOTS;
}

bool searcher_observation_is_new(const struct searcher_machine *m, const struct mk_roster *roster,
                                 const struct searcher_observation *o)
{
    const struct searcher_observation *last = &m->last.observation;

    if (o->slot != last->slot)
        return o->slot > last->slot || searcher_rewinds(m, roster, o->slot);
    return !evm_word_eq(&o->parent, &last->parent) || (o->pool.some && !last->pool.some);
}

bool searcher_loss_reached(const struct searcher_machine *m, uint64_t slot)
{
    evm_wei won = 0, lost = 0;

    for (size_t i = 0; i < m->gains.n; i++) {
        const struct searcher_slot_gain *g = coa_table_at(&m->gains, i);

        if (mk_sub_sat(slot, g->slot) > m->content.loss_slots)
            continue;
        if (g->gain > 0)
            won += (evm_wei)g->gain;
        else
            lost -= (evm_wei)g->gain;
    }
    return lost > won && lost - won > m->content.loss;
}

static void machine_forget(struct searcher_machine *m, uint64_t present)
{
    const struct searcher_slot_gain *g;

    while ((g = coa_table_oldest(&m->gains)) != NULL &&
           mk_sub_sat(present, g->slot) > m->content.loss_slots)
        coa_table_remove(&m->gains, g);
    for (size_t i = m->stakes.n; i-- > 0;) {
        const struct searcher_stake *s = coa_table_at(&m->stakes, i);

        if (s->final && mk_sub_sat(present, s->slot) > SEARCHER_REORG_SLOTS)
            coa_table_remove(&m->stakes, s);
    }
}

/** Removes the rows of this slot and later ones. Each begins with its slot. */
static void machine_drop_from(struct coa_table *t, uint64_t slot)
{
    for (size_t i = t->n; i-- > 0;) {
        const uint64_t *row = coa_table_at(t, i);

        if (*row >= slot)
            coa_table_remove(t, row);
    }
}

/** Drops all that would keep the bot from bidding in this slot and later ones. */
static void machine_rewind(struct searcher_machine *m, struct mk_apply *a, uint64_t slot)
{
    struct mk_id cursor = {{0}};
    struct mk_bytes key, value;
    struct society_at at;

    while (mk_map_next(mk_apply_surfaces(a), SEARCHER_OUTCOMES, &cursor, &key, &value)) {
        if (mk_decode(&at, &society_at_type, key, NULL, NULL) == 0 && at.slot >= slot)
            society_map_set(&m->outcomes, a, &at, NULL);
    }
    machine_drop_from(&m->stakes, slot);
    machine_drop_from(&m->gains, slot);
    if (m->last.intent.slot >= slot)
        m->last.intent = (struct searcher_intent){0};
}

/** Decodes the first cited commit, which must be of this slot. Each begins with its slot. */
static int machine_cited(struct searcher_machine *m, struct mk_apply *a, void *ret,
                         const struct mk_evidence_surface *surface, uint64_t slot)
{
    const int rv = lattice_cited(&m->base, a, ret, 0, surface, surface->spec->name);

    if (rv == 0 && *(const uint64_t *)ret != slot)
        return mk_refuse(a, "%s: of another slot", surface->spec->name);
    return rv;
}

static int machine_observe(struct searcher_machine *m, struct mk_apply *a,
                           const struct searcher_observation *o)
{
    struct unseal_pool pool;

    if (!searcher_observation_is_new(m, mk_apply_roster(a), o))
        return mk_refuse(a, "slot: not above %" PRIu64, m->last.observation.slot);
    if (o->pool.some && machine_cited(m, a, &pool, &unseal_evidence, o->slot) != 0)
        return MK_EREFUSED;
    if (searcher_rewinds(m, mk_apply_roster(a), o->slot))
        machine_rewind(m, a, o->slot);
    if (m->base.state.machine.revision >= 2 && mk_apply_tolerates_liars(a))
        m->observer = (struct mk_opt_peer){true, *mk_apply_sender(a)};
    m->last.slots += o->slot > m->last.observation.slot;
    m->last.observation = *o;
    mk_apply_append(a, SEARCHER_OBSERVATIONS, o);
    machine_forget(m, o->slot);
    return 0;
}

static int machine_check_observed(struct mk_apply *a, uint64_t slot)
{
    struct mk_bytes item;

    if (lattice_find(mk_apply_surfaces(a), SEARCHER_OBSERVATIONS, slot, &item) == 0)
        return mk_refuse(a, "slot: %" PRIu64 " has no observation", slot);
    return 0;
}

static int machine_intend(struct searcher_machine *m, struct mk_apply *a,
                          const struct searcher_intent *i)
{
    const struct searcher_intent *last = &m->last.intent;
    const bool withdraws = mk_id_is_zero(&i->bundle);
    struct searcher_report report;

    if (i->slot < last->slot)
        return mk_refuse(a, "slot: not above %" PRIu64, last->slot);
    if (i->slot == last->slot && i->version <= last->version)
        return mk_refuse(a, "version: not above %" PRIu64, last->version);
    if (machine_check_observed(a, i->slot) != 0)
        return MK_EREFUSED;
    if (searcher_report_find(&report, m, mk_apply_surfaces(a), i->slot))
        return mk_refuse(a, "slot: it has its report");
    if (!withdraws && searcher_loss_reached(m, i->slot))
        return mk_refuse(a, "loss: limit reached");
    if (withdraws)
        coa_table_remove(&m->stakes, &i->slot);
    else
        coa_table_put(&m->stakes, &(struct searcher_stake){i->slot, i->bid});
    coa_table_trim(&m->stakes, SEARCHER_STAKES_MAX);
    m->last.intent = *i;
    mk_apply_append(a, SEARCHER_INTENTS, i);
    return 0;
}

/* --- the budget ------------------------------------------------------------------------------- */

static void machine_publish_budget(const struct searcher_machine *m, struct mk_apply *a)
{
    const struct mk_bytes value =
        mk_encode_in(mk_apply_arena(a), &searcher_budget_type, &m->last.budget);
    struct mk_written written;

    mk_collection_apply(a, SEARCHER_BUDGET, &(struct mk_op){mk_op_Write, .u.write = {value}},
                        &written, NULL);
}

static struct searcher_budget machine_income(const struct searcher_machine *m,
                                             const struct searcher_report *r)
{
    const bool earns = r->final && r->gain > 0 && r->result.tag == searcher_result_Landed;

    return searcher_split(earns ? (evm_wei)r->gain : 0, m->content.experiment_bps);
}

/** What has been spent cannot be taken back, so a part stops at 0. */
static void machine_rebook(evm_wei *part, evm_wei before, evm_wei now)
{
    *part = (*part > before ? *part - before : 0) + now;
}

static int machine_spend(struct searcher_machine *m, struct mk_apply *a,
                         const struct searcher_spend *s)
{
    evm_wei *part = s->experiment ? &m->last.budget.experiment : &m->last.budget.operating;

    if (s->amount > *part)
        return mk_refuse(a, "budget: %s wei, %s needed", SEARCHER_WEI(*part),
                         SEARCHER_WEI(s->amount));
    *part -= s->amount;
    m->last.budget.request = s->request;
    machine_publish_budget(m, a);
    return 0;
}

/* --- reports ---------------------------------------------------------------------------------- */

/** Completes a slot's first report from the auction's outcome. */
static int machine_open_report(struct searcher_machine *m, struct mk_apply *a,
                               struct searcher_report *r)
{
    const struct searcher_stake *stake = coa_table_find(&m->stakes, &r->slot);
    const bool shadow = r->result.tag == searcher_result_Shadow;
    struct offer_outcome outcome = {0};

    if (r->outcome.some && machine_cited(m, a, &outcome, &offer_evidence, r->slot) != 0)
        return MK_EREFUSED;
    r->offered = outcome.winner.some ? outcome.winner.v.offered : 0;
    r->price = outcome.winner.some ? outcome.winner.v.price : 0;
    r->final = true;
    if (stake == NULL && (shadow || machine_is_maker(m)))
        return machine_check_observed(a, r->slot);
    if (stake == NULL)
        return mk_refuse(a, "slot: %" PRIu64 " has no intent", r->slot);
    if (searcher_is_shuffled(m, mk_apply_surfaces(a), r->slot)) {
        if (r->outcome.some || shadow || r->result.tag == searcher_result_Outbid)
            return mk_refuse(a, "result: a shuffled trade is in no auction");
    } else if (!outcome.winner.some || !mk_id_eq(&outcome.winner.v.bid, &stake->bid)) {
        r->result.tag = outcome.winner.some ? searcher_result_Outbid : searcher_result_Failed;
        r->gain = 0;
    } else if (shadow || r->result.tag == searcher_result_Outbid) {
        return mk_refuse(a, "result: this bid won");
    }
    r->final = r->result.tag != searcher_result_Landed || r->refund.some;
    return 0;
}

/** A report of Landed becomes final by tally's refund, or becomes Reorged. */
static int machine_amend_report(struct mk_apply *a, struct searcher_report *r,
                                const struct searcher_report *old)
{
    const bool reorged = r->result.tag == searcher_result_Reorged;
    const struct mk_opt_evidence_pointer refund = r->refund;

    if (old->result.tag != searcher_result_Landed || (old->final && !reorged))
        return mk_refuse(a, "report: it is final");
    if (!reorged && !refund.some)
        return mk_refuse(a, "report: it is known, and only a refund makes it final");
    *r = *old;
    r->final = true;
    if (reorged) {
        r->result.tag = searcher_result_Reorged;
        r->gain = 0;
    } else {
        r->refund = refund;
    }
    return 0;
}

static void machine_book(struct searcher_machine *m, struct mk_apply *a,
                         const struct searcher_report *r, const struct searcher_report *old)
{
    const struct searcher_budget before = machine_income(m, old), now = machine_income(m, r);
    struct searcher_stake *stake = coa_table_find(&m->stakes, &r->slot);
    const struct society_at at = machine_at(m, r->slot);

    society_map_set(&m->outcomes, a, &at, r);
    m->last.unreported = 0;
    m->last.landed += r->result.tag == searcher_result_Landed;
    m->last.landed -= old->slot != 0; /* only a report of Landed is ever amended */
    m->last.gain += r->gain - old->gain;
    if (stake != NULL && r->result.tag == searcher_result_Landed) {
        stake->landed = true;
        stake->final = r->final;
    } else {
        coa_table_remove(&m->stakes, &r->slot);
    }
    if (r->result.tag != searcher_result_Shadow && r->gain != old->gain)
        coa_table_put(&m->gains, &(struct searcher_slot_gain){r->slot, r->gain});
    machine_rebook(&m->last.budget.operating, before.operating, now.operating);
    machine_rebook(&m->last.budget.experiment, before.experiment, now.experiment);
    machine_publish_budget(m, a);
}

static int machine_report(struct searcher_machine *m, struct mk_apply *a, struct searcher_report r)
{
    const uint64_t landing = r.slot + searcher_is_shuffled(m, mk_apply_surfaces(a), r.slot);
    struct searcher_report old = {0};
    struct tally_refund refund;
    int rv;

    if (r.gain >= SEARCHER_GAIN_LIMIT || r.gain <= -SEARCHER_GAIN_LIMIT)
        return mk_refuse(a, "gain: 2^96 wei or more");
    if (r.refund.some &&
        lattice_cited(&m->base, a, &refund, r.outcome.some, &tally_evidence, "refunds") != 0)
        return MK_EREFUSED;
    if (r.refund.some && refund.slot != landing &&
        mk_sub_sat(refund.slot, landing) < SEARCHER_REFUND_SLOTS)
        return mk_refuse(a, "refunds: of another slot");
    if (searcher_report_find(&old, m, mk_apply_surfaces(a), r.slot))
        rv = machine_amend_report(a, &r, &old);
    else
        rv = machine_open_report(m, a, &r);
    if (rv == 0)
        machine_book(m, a, &r, &old);
    return rv;
}

/* --- experiments, quotes and fills ------------------------------------------------------------ */

static int machine_judge(struct searcher_machine *m, struct mk_apply *a,
                         struct searcher_experiment e)
{
    struct searcher_observation last;
    size_t n;

    if (lattice_cited(&m->base, a, &last, 0, &searcher_evidence, "last") != 0)
        return MK_EREFUSED;
    e.candidate = mk_apply_evidence(a, &n)->deployment;
    if (mk_id_eq(&e.candidate, &m->base.deployment))
        return mk_refuse(a, "candidate: it is this searcher");
    if (e.from <= m->last.experiment.to)
        return mk_refuse(a, "from: slots up to %" PRIu64 " are judged", m->last.experiment.to);
    if (e.to < e.from || e.to > last.slot || e.slots > e.to - e.from + 1)
        return mk_refuse(a, "slots: the candidate has not observed so many");
    e.verdict.tag = searcher_verdict(&e, m->content.least, m->content.margin_bps);
    society_publish(a, SEARCHER_EXPERIMENTS, &e);
    m->last.experiment = e;
    return 0;
}

static int machine_quote(struct searcher_machine *m, struct mk_apply *a,
                         const struct searcher_quote *q)
{
    if (!machine_is_maker(m))
        return mk_refuse(a, "kind: only a market maker quotes");
    if (q->seq != m->last.quote.seq + 1)
        return mk_refuse(a, "seq: the next one is %" PRIu64, m->last.quote.seq + 1);
    if (searcher_loss_reached(m, m->last.observation.slot))
        return mk_refuse(a, "loss: limit reached");
    m->last.first_nonce = q->seq == 1 ? q->nonce : mk_min(q->nonce, m->last.first_nonce);
    m->last.quote = *q;
    mk_apply_append(a, SEARCHER_QUOTES, q);
    return 0;
}

static int machine_fill(struct searcher_machine *m, struct mk_apply *a,
                        const struct searcher_filled *f)
{
    const struct mk_id key = searcher_fill_key(f);

    if (!machine_is_maker(m))
        return mk_refuse(a, "kind: only a market maker has fills");
    if (mk_apply_get(a, m->fills.surface, &key) != NULL)
        return mk_refuse(a, "fill: it is known");
    if (m->last.unreported == 0)
        m->last.unreported = f->fill.number;
    m->last.fill = f->fill;
    society_map_set(&m->fills, a, &key, &f->fill);
    return 0;
}

/* --- the machine ------------------------------------------------------------------------------ */

static int machine_apply(struct lattice_machine *base, struct mk_apply *a, const void *command)
{
    struct searcher_machine *m = MACHINE_OF(base);
    const struct searcher_command *c = command;

    if (mk_apply_sender(a) == NULL || !mk_roster_has(mk_apply_roster(a), mk_apply_sender(a)))
        return mk_refuse(a, "sender: only its roster speaks for a searcher");
    switch ((enum searcher_command_tag)c->tag) {
    case searcher_command_Observe:
        return machine_observe(m, a, &c->u.observe);
    case searcher_command_Intend:
        return machine_intend(m, a, &c->u.intend);
    case searcher_command_Report:
        return machine_report(m, a, c->u.report);
    case searcher_command_Spend:
        return machine_spend(m, a, &c->u.spend);
    case searcher_command_Judge:
        return machine_judge(m, a, c->u.judge);
    case searcher_command_Quote:
        return machine_quote(m, a, &c->u.quote);
    case searcher_command_Fill:
        return machine_fill(m, a, &c->u.fill);
    }
    return mk_refuse(a, "command: unknown");
}

static void machine_summarize(const struct lattice_machine *base, struct mk_buf *answer)
{
    mk_encode(answer, &searcher_summary_type, &MACHINE_OF(base)->last);
}

static void machine_caps(const struct lattice_machine *base, const struct mk_surfaces *s,
                         struct mk_caps *io)
{
    const struct searcher_machine *m = MACHINE_OF(base);

    (void)s;
    mk_caps_put(io, society_rolling_cap("open_bids", m->stakes.n, SEARCHER_STAKES_MAX));
    mk_caps_put(io, society_rolling_cap("outcomes", m->outcomes.keys.n, SOCIETY_KEYS_MAX));
    if (machine_is_maker(m))
        mk_caps_put(io, society_rolling_cap("fills", m->fills.keys.n, SOCIETY_KEYS_MAX));
}

int searcher_machine_new(struct mk_machine **ret, const struct coa_start *s,
                         struct mk_fault *reterr)
{
    static const struct lattice_rules rules = {.name = "searcher",
                                               .version = 1,
                                               .surfaces = searcher_surfaces,
                                               .n_surfaces = SEARCHER_SURFACES,
                                               .command = &searcher_command_type,
                                               .apply = machine_apply,
                                               .caps = machine_caps,
                                               .siblings = &searcher_evidence,
                                               .summarize = machine_summarize,
                                               .revision = 2,
                                               .baseline = 2,
                                               .last_unrevised = searcher_command_Fill};
    struct searcher_machine *m = lattice_machine_new(sizeof *m, &rules, s);
    struct society_machine *state = &m->base.state;

    (void)reterr;
    mk_datum_copy(&m->content, &searcher_content_type, s->content, &state->arena);
    state->scalars_type = &searcher_summary_type;
    state->scalars = &m->last;
    society_machine_table(state, &m->stakes, &searcher_stake_type, sizeof(uint64_t));
    society_machine_table(state, &m->gains, &searcher_slot_gain_type, sizeof(uint64_t));
    society_machine_map(state, &m->outcomes, SEARCHER_OUTCOMES);
    society_machine_map(state, &m->fills, SEARCHER_FILLS);
    society_machine_since(state, 2, &mk_opt_peer_type, &m->observer);
    lattice_machine_reads(&m->base, &m->content.unseal, &unseal_evidence);
    lattice_machine_reads(&m->base, &m->content.offer, &offer_evidence);
    lattice_machine_reads(&m->base, &m->content.tally, &tally_evidence);
    *ret = lattice_machine_ready(&m->base);
    return 0;
}
