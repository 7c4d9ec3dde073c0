/* trial.c - an experiment: sums this bot's and its candidate's `outcomes` over the same slots, and
 * has the machine judge them once `least` slots had a bid, or `trial_slots` have passed. */
#include "searcher/bot.h"

#include <mosaik/map.h>

#include <inttypes.h>

#define LAG_SLOTS 2u /* until both have reported a slot */

struct searcher_trial {
    struct searcher_bot *bot;
    struct mk_bond *bond;
    struct mk_map *outcomes;
    struct lattice_input *observations;
    uint64_t from, next; /* the slots that are summed; both 0 before the candidate is heard */
    mk_i128_d own, other;
    uint32_t slots;
    struct lattice_proposal judge;
};

static void trial_add(struct searcher_trial *t, uint64_t slot)
{
    struct searcher_report own = {0}, other = {0};
    struct mk_buf key = {0};
    struct mk_bytes value;

    searcher_report_find(&own, t->bot->machine, mk_host_surfaces(t->bot->base.host), slot);
    searcher_put_outcome_key(&key, t->bot->machine, slot);
    /* A malformed report counts as a missing one. */
    if (mk_map_read(t->outcomes, mk_buf_bytes(&key), &value) == 0)
        (void)mk_decode(&other, &searcher_report_type, value, NULL, NULL);
    mk_buf_done(&key);
    t->slots += own.slot == slot || other.slot == slot;
    t->own += own.gain;
    t->other += other.gain % SEARCHER_GAIN_LIMIT;
}

static void trial_begin(struct searcher_trial *t, uint64_t slot)
{
    t->from = t->next = slot;
    t->own = t->other = t->slots = 0;
}

static bool trial_is_complete(const struct searcher_trial *t)
{
    return t->slots >= t->bot->machine->content.least ||
           t->next - t->from >= t->bot->settings.trial_slots;
}

static void trial_judge(struct searcher_trial *t, const struct lattice_item *last)
{
    const struct searcher_experiment e = {.from = t->from,
                                          .to = t->next - 1,
                                          .own = t->own > 0 ? (evm_wei)t->own : 0,
                                          .other = t->other > 0 ? (evm_wei)t->other : 0,
                                          .slots = t->slots,
                                          .last = last->exhibit.pointer};

    lattice_propose(&t->bot->base, &t->judge,
                    &(struct searcher_command){searcher_command_Judge, .u.judge = e},
                    &last->exhibit, 1);
    trial_begin(t, t->next);
}

static void trial_announce(struct searcher_trial *t)
{
    const struct searcher_experiment *e = &t->bot->machine->last.experiment;

    searcher_log_refusal(t->bot, &t->judge, "Judge");
    if (t->judge.commit.index != 0)
        mk_host_log(t->bot->base.host, "experiment %" PRIu64 " over %u slots with a bid: %s",
                    e->seq, e->slots, agent_verdict_type.fields[e->verdict.tag].name);
    t->judge.commit.index = 0;
}

void searcher_trial_step(struct searcher_trial *t)
{
    const struct searcher_bot *b = t->bot;
    const struct lattice_item *last = lattice_input_newest(t->observations);
    const uint64_t lag = LAG_SLOTS + (b->maker != NULL ? b->tally.confirmations : 0);

    trial_announce(t);
    if (last == NULL || !mk_map_synced(t->outcomes) || t->judge.sending)
        return;
    if (t->from == 0)
        trial_begin(t, b->round.slot + 1);
    while (!trial_is_complete(t) && t->next + lag <= last->slot &&
           t->next + lag <= b->machine->last.observation.slot)
        trial_add(t, t->next++);
    if (trial_is_complete(t))
        trial_judge(t, last);
}

int searcher_trial_open(struct searcher_bot *b, struct mk_fault *reterr)
{
    struct searcher_trial *t = b->trial = mk_arena_take(&b->base.arena, sizeof *t);
    const struct coa_organism_file *file = &b->candidate.organism;
    struct mk_network *network = mk_host_network(b->base.host);
    struct lattice_source source;
    int rv = searcher_home_read(b->base.loop, &b->candidate,
                                searcher_path(b, b->settings.candidate), reterr);

    t->bot = b;
    if (rv != 0)
        return rv;
    source = searcher_source_of(file);
    for (size_t i = 0; i < file->notes.committee.n; i++)
        mk_network_hint(network, file->notes.committee.v[i].address, NULL);
    t->observations = lattice_follow(&b->base, &source, &searcher_evidence, 1);
    rv = lattice_source_bond(network, &t->bond, &source, "candidate", reterr);
    return rv != 0 ? rv
                   : mk_map_open(t->bond, &t->outcomes, &searcher_surfaces[SEARCHER_OUTCOMES], NULL,
                                 NULL);
}

void searcher_trial_close(struct searcher_trial *t)
{
    mk_map_close(t->outcomes);
    mk_bond_close(t->bond);
}
