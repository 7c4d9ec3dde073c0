/* service.c - the vote's rules for the frame: an input is a case (vote.h). */
#include "vote/vote.h"

#include "span/map.h"
#include "span/observer.h"

MK_STRUCT_DEFINE(vote, "Vote", VOTE_TABLE)
MK_OPTION_DEFINE(vote_label, mk_u32)
MK_STRUCT_DEFINE(vote_verdict, "Verdict", VOTE_VERDICT_TABLE)
MK_STRUCT_DEFINE(vote_dissent, "Dissent", VOTE_DISSENT_TABLE)

#define BALLOT_TABLE(F, S)              \
    F(S, mk_id, input)                  \
    F(S, mk_evidence_pointer, evidence) \
    F(S, mk_u32, label)
MK_STRUCT_DECLARE(vote_ballot, BALLOT_TABLE)
MK_STRUCT_DEFINE(vote_ballot, "VoteBallot", BALLOT_TABLE)

const struct mk_surface_spec vote_surfaces[VOTE_SURFACES] = {
    {MK_SURFACE_MAP, "labels", &mk_id_type, &vote_verdict_type},
    {MK_SURFACE_STREAM, "dissents", NULL, &vote_dissent_type},
};

static const struct mk_metric metrics[] = {
    {"vote_undecided_total", "", "Inputs that got no label.", true},
    SPAN_METRICS,
    {0},
};

struct vote_machine {
    struct society_machine base;
    unsigned needs, quorum;
    struct coa_table heard, ballots; /* of open cases, by input and member */
    struct society_map labels;
    uint64_t undecided;
};

struct vote_label vote_decide(const uint32_t *labels, size_t n, unsigned voices, unsigned needs)
{
    struct vote_label winner = {0};

    if (needs == 0)
        needs = voices / 2 + 1;
    for (size_t i = 0; i < n; i++) {
        unsigned votes = 0;

        for (size_t k = 0; k < n; k++)
            votes += labels[k] == labels[i];
        if (votes < needs)
            continue;
        if (winner.some && winner.v != labels[i])
            return (struct vote_label){0};
        winner = (struct vote_label){true, labels[i]};
    }
    return winner;
}

static int vote_key(struct mk_machine *m, struct span *s, struct mk_apply *a,
                    const struct span_datum *d, struct mk_buf *ret_key)
{
    const struct voice_opinion *opinion =
        society_hear(&SOCIETY_OF(m, vote_machine)->heard, VOICE_OPINIONS, d);

    (void)s;
    if (opinion == NULL)
        return MK_ENOTFOUND;
    mk_buf_put(ret_key, &opinion->input, sizeof opinion->input);
    return mk_apply_get(a, VOTE_LABELS, &opinion->input) != NULL ? MK_ESTALE : 0;
}

static void vote_fold(struct mk_machine *m, struct span_case *c, const struct span_datum *d)
{
    const struct voice_opinion *opinion = d->value;

    (void)c;
    coa_table_put(&SOCIETY_OF(m, vote_machine)->ballots,
                  &(struct vote_ballot){opinion->input, d->commit->pointer, opinion->label});
}

/* A case's verdict as it stands, and the arrays behind it. */
struct vote_count {
    struct mk_id input;
    struct vote_verdict verdict;
    struct mk_evidence_pointer votes[SPAN_DEPLOYMENTS_MAX];
    uint32_t labels[SPAN_DEPLOYMENTS_MAX];
};

static void vote_count(const struct vote_machine *v, struct vote_count *ret, const struct span *s,
                       const struct span_case *c)
{
    struct vote_verdict verdict = {0};
    struct span_voice voice;

    (void)mk_decode(&ret->input, &mk_id_type, c->key, NULL, NULL); /* no ballot has the zero id */
    for (size_t at = 0; span_next_voice(s, &at, &voice); verdict.voices++) {
        const struct vote_ballot *ballot =
            coa_table_find(&v->ballots, &(struct vote_ballot){ret->input, {voice.member}});

        if (voice.forked || ballot == NULL)
            continue;
        ret->votes[verdict.spoke] = ballot->evidence;
        ret->labels[verdict.spoke++] = ballot->label;
    }
    verdict.votes = (struct voice_cites){ret->votes, verdict.spoke};
    if (verdict.spoke > 0 && verdict.spoke >= v->quorum)
        verdict.label = vote_decide(ret->labels, verdict.spoke, verdict.voices, v->needs);
    ret->verdict = verdict;
}

/* After a pause between inputs every voice counts as silent, also one that is about to break a tie.
 */
static bool vote_undecided(const struct mk_machine *m, const struct span *s,
                           const struct span_case *c)
{
    struct vote_count count;

    vote_count(SOCIETY_OF(m, vote_machine), &count, s, c);
    return !count.verdict.label.some && count.verdict.spoke < count.verdict.voices;
}

static void vote_seal(struct mk_machine *m, struct span *s, struct mk_apply *a, struct span_case *c)
{
    struct vote_machine *v = SOCIETY_OF(m, vote_machine);
    struct vote_count n;

    vote_count(v, &n, s, c);
    n.verdict.seq = society_next_seq(a, VOTE_LABELS);
    v->undecided += !n.verdict.label.some;
    society_map_set(&v->labels, a, &n.input, &n.verdict);
    for (size_t i = 0; i < n.verdict.spoke; i++)
        if (!n.verdict.label.some || n.labels[i] != n.verdict.label.v)
            society_publish(
                a, VOTE_DISSENTS,
                &(struct vote_dissent){0, n.input, n.votes[i].member, n.labels[i], n.votes[i]});
    coa_table_remove_range(&v->ballots, coa_table_range(&v->ballots, &n.input, sizeof n.input));
}

static void vote_metrics(const struct mk_machine *m, const struct mk_surfaces *s,
                         struct mk_metrics *out)
{
    (void)s;
    mk_metric_put(out, &metrics[0], NULL, SOCIETY_OF(m, vote_machine)->undecided);
}

static void vote_caps(const struct mk_machine *m, const struct mk_surfaces *s, struct mk_caps *io)
{
    (void)m;
    mk_caps_put(io, society_rolling_cap("labels", mk_map_count(s, VOTE_LABELS), SOCIETY_KEYS_MAX));
}

static int vote_open(struct mk_machine **ret, const struct coa_start *start,
                     struct mk_fault *reterr)
{
    static const struct mk_machine_ops ops = {SOCIETY_OPS("vote", vote_surfaces),
                                              .query = society_query_length, .caps = vote_caps};
    static const struct span_rules rules = {
        .cited[SPAN_VOICE] = {{&voice_surfaces[VOICE_OPINIONS], "seq"}},
        .early = true,
        .majority = true,
        .key = vote_key,
        .fold = vote_fold,
        .seal = vote_seal,
        .undecided = vote_undecided,
        .metrics = vote_metrics};
    struct vote content = *(const struct vote *)start->content;
    struct vote_machine *v = mk_alloc(sizeof *v);

    *v = (struct vote_machine){
        {{&ops}, &mk_u64_type, &v->undecided}, content.needs, content.frame.quorum};
    society_machine_heard(&v->base, &v->heard);
    society_machine_table(&v->base, &v->ballots, &vote_ballot_type,
                          COA_KEY_SIZE(vote_ballot, evidence.member));
    society_machine_map(&v->base, &v->labels, VOTE_LABELS);
    if (content.frame.quorum < content.needs) /* a case must not end before a label can win */
        content.frame.quorum = content.needs;
    return society_observe(ret, &v->base, &rules, &content.frame, reterr);
}

static int vote_check(const void *content, struct mk_fault *reterr)
{
    const struct vote *v = content;

    if (v->frame.enrol == span_enrolment_Fixed && v->needs > v->frame.members.n)
        return mk_fault(reterr, MK_EMALFORMED,
                        "needs: needs is more than the participants in members");
    return society_check_window(content, reterr);
}

const struct coa_service vote_service = {
    .type = "vote",
    .about =
        "Labels each input as a majority of its participants does, and names those that dissent.",
    .content = SOCIETY_FORM(vote, vote_check, .frame = SOCIETY_FRAME(10 * COA_SECOND_MS, 0)),
    COA_SURFACES(vote_surfaces),
    .machine = vote_open,
    .metrics = metrics,
    SOCIETY_OBSERVER,
};
