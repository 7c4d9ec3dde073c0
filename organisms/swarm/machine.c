/* machine.c - the swarm's rules for the frame: a question is a case until it closes (swarm.h). */
#include "swarm/swarm.h"

#include "reputation/reputation.h"
#include "span/observer.h"
#include "span/questions.h"

MK_CHOICE_DEFINE(swarm_rule, SWARM_RULE_TABLE)
MK_STRUCT_DEFINE(swarm, "Swarm", SWARM_TABLE)
MK_STRUCT_DEFINE(swarm_forecast, "SwarmForecast", SWARM_FORECAST_TABLE)

#define WEIGHT_TABLE(F, S)     \
    F(S, mk_member_id, member) \
    F(S, mk_u16, weight)
MK_STRUCT_DECLARE(swarm_weight, WEIGHT_TABLE)
MK_STRUCT_DEFINE(swarm_weight, "SwarmWeight", WEIGHT_TABLE)

const struct mk_surface_spec swarm_surfaces[SWARM_SURFACES] = {
    {.kind = MK_SURFACE_STREAM, .name = "swarm", .value = &swarm_forecast_type},
};

const struct mk_metric swarm_metrics[] = {
    {"swarm_weight", "member", "A member's weight, by the last ranks.", false},
    SPAN_METRICS,
    {0},
};

struct swarm_machine {
    struct society_machine base;
    unsigned rule, quorum;
    struct society_questions questions;
    struct coa_table weights;
    struct mk_opt_evidence_pointer ranks;
};

static struct swarm_machine *machine_of(const struct mk_machine *m)
{
    return SOCIETY_OF(m, swarm_machine);
}

static void machine_hear_ranks(struct swarm_machine *w, const struct span_datum *d)
{
    const struct reputation_entries *e = &((const struct reputation_ranks *)d->value)->entries;
    uint64_t weights[REPUTATION_SUBJECTS_MAX];

    for (size_t i = 0; i < e->n; i++)
        weights[i] = e->v[i].rank > 0 ? e->v[i].score_bps : 0;
    swarm_weigh(weights, e->n);
    coa_table_clear(&w->weights);
    for (size_t i = 0; i < e->n; i++)
        coa_table_put(&w->weights, &(struct swarm_weight){e->v[i].member, (uint16_t)weights[i]});
    w->ranks = (struct mk_opt_evidence_pointer){true, d->commit->pointer};
}

static int machine_key(struct mk_machine *m, struct span *s, struct mk_apply *a,
                       const struct span_datum *d, struct mk_buf *ret_key)
{
    struct swarm_machine *w = machine_of(m);
    const struct society_question *q;
    int rv;

    (void)ret_key;
    if (d->role == SPAN_RANKS && d->value != NULL) {
        machine_hear_ranks(w, d);
        return MK_ENOTFOUND;
    }
    rv = society_questions_hear(&w->questions, &q, s, a, d);
    if (d->role == SPAN_JUDGE && rv == 0 && !span_open(s, MK_ID_BYTES(&q->id), q->closes_ms)) {
        society_questions_end(&w->questions, &q->id);
        return MK_ELIMIT;
    }
    /* Answers always come after the case, so they do not count as late. */
    return d->role == SPAN_VOICE && rv == MK_ESTALE ? MK_ESTALE : MK_ENOTFOUND;
}

static void machine_publish(const struct swarm_machine *w, const struct span *s, struct mk_apply *a,
                            const struct society_question *q)
{
    struct coa_range all = coa_table_range(&w->questions.statements, &q->id, sizeof q->id);
    struct swarm_forecast out = {.question = q->id, .ranks = w->ranks};
    struct voice_probabilities forecasts[SPAN_DEPLOYMENTS_MAX];
    struct mk_evidence_pointer of[SPAN_DEPLOYMENTS_MAX];
    uint64_t weights[SPAN_DEPLOYMENTS_MAX];
    uint16_t p[VOICE_OUTCOMES_MAX];
    size_t n = 0;

    for (size_t i = all.first; i < all.end; i++) {
        const struct society_statement *said = coa_table_at(&w->questions.statements, i);
        const struct swarm_weight *weight = coa_table_find(&w->weights, &said->pointer.member);

        if (said->p.n != q->outcomes || span_member_find(s, &said->pointer.member) == NULL)
            continue;
        forecasts[n] = said->p;
        weights[n] = weight != NULL ? weight->weight : 0;
        of[n++] = said->pointer;
    }
    if (n > 0 && n >= w->quorum) {
        swarm_combine(p, w->rule, forecasts, weights, n);
        out.p = (struct voice_probabilities){p, q->outcomes};
        out.of = (struct voice_cites){of, n};
    }
    society_publish(a, SWARM_FORECASTS, &out);
}

static void machine_seal(struct mk_machine *m, struct span *s, struct mk_apply *a,
                         struct span_case *c)
{
    struct swarm_machine *w = machine_of(m);
    const struct society_question *q =
        c->key.n == sizeof q->id ? coa_table_find(&w->questions.open, c->key.p) : NULL;

    if (q == NULL)
        return;
    machine_publish(w, s, a, q);
    society_questions_end(&w->questions, &q->id);
}

static void machine_metrics(const struct mk_machine *m, const struct mk_surfaces *s,
                            struct mk_metrics *out)
{
    const struct coa_table *weights = &machine_of(m)->weights;

    (void)s;
    for (size_t i = 0; i < weights->n; i++) {
        const struct swarm_weight *row = coa_table_at(weights, i);

        mk_metric_put(out, &swarm_metrics[0], (const char *[]){MK_HEX(&row->member)}, row->weight);
    }
}

static void machine_forget(struct mk_machine *m, size_t number, const struct mk_member_id *member)
{
    society_questions_forget(&machine_of(m)->questions, number, member);
}

static void machine_caps(const struct mk_machine *m, const struct mk_surfaces *s,
                         struct mk_caps *io)
{
    (void)s;
    society_questions_caps(&machine_of(m)->questions, io);
}

int swarm_machine_open(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct mk_machine_ops ops = {SOCIETY_OPS("swarm", swarm_surfaces),
                                              .caps = machine_caps};
    static const struct span_rules rules = {
        .cited = {[SPAN_VOICE] = {{&voice_surfaces[VOICE_FORECASTS], "seq"}},
                  [SPAN_JUDGE] = {{&voice_surfaces[VOICE_QUESTIONS], "seq"}},
                  [SPAN_RANKS] = {{&reputation_surfaces[REPUTATION_RANKS], "seq"}}},
        .key = machine_key,
        .seal = machine_seal,
        .metrics = machine_metrics,
        .forget_member = machine_forget};
    const struct swarm *c = s->content;
    struct swarm_machine *w = mk_alloc(sizeof *w);

    w->base = (struct society_machine){{&ops}, &mk_opt_evidence_pointer_type, &w->ranks};
    w->rule = c->rule;
    w->quorum = c->frame.quorum;
    society_questions_init(&w->base, &w->questions);
    society_machine_table(&w->base, &w->weights, &swarm_weight_type, sizeof(struct mk_member_id));
    return society_observe(ret, &w->base, &rules, &c->frame, reterr);
}
