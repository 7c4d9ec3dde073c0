/* questions.c - see questions.h. */
#include "span/questions.h"

#include "span/observer.h"

MK_STRUCT_DEFINE(society_question, "SocietyQuestion", SOCIETY_QUESTION_TABLE)
MK_STRUCT_DEFINE(society_statement, "SocietyStatement", SOCIETY_STATEMENT_TABLE)

#define WAITING_TABLE(F, S)    \
    F(S, mk_member_id, member) \
    F(S, mk_id, question)      \
    F(S, society_statement, statement)
MK_STRUCT_DECLARE(society_waiting, WAITING_TABLE)
MK_STRUCT_DEFINE(society_waiting, "SocietyWaiting", WAITING_TABLE)

/* Machine time lags the judge's clock, so a punctual answer can seem this much too early. */
#define ANSWER_AHEAD_MS 2500u
#define UNREVISED_WAITING_MAX 256u

void society_questions_init(struct society_machine *m, struct society_questions *q)
{
    society_machine_table(m, &q->open, &society_question_type, sizeof(struct mk_id));
    society_machine_table(m, &q->statements, &society_statement_type,
                          COA_KEY_SIZE(society_statement, pointer.member));
    society_machine_table(m, &q->waiting, &society_waiting_type,
                          COA_KEY_SIZE(society_waiting, question));
    society_machine_table(m, &q->over, &mk_id_type, sizeof(struct mk_id));
    society_machine_heard(m, &q->heard);
}

const struct society_statement *society_questions_said(const struct society_questions *q,
                                                       const struct mk_id *question,
                                                       const struct span_member *member)
{
    return coa_table_find(&q->statements, &(struct society_statement){
                                              *question, {mk_member_id_of(&member->stable_id)}});
}

bool society_question_asked(const struct society_question *question, size_t number)
{
    return (question->voices.b[number / 8] >> number % 8 & 1) != 0;
}

void society_questions_end(struct society_questions *q, const struct mk_id *question)
{
    coa_table_put(&q->over, question);
    coa_table_trim(&q->over, SOCIETY_KEYS_MAX);
    coa_table_remove_range(&q->statements,
                           coa_table_range(&q->statements, question, sizeof *question));
    coa_table_remove(&q->open, question);
}

void society_questions_forget(struct society_questions *q, size_t number,
                              const struct mk_member_id *member)
{
    for (size_t i = 0; i < q->open.n; i++) {
        struct society_question *question = coa_table_at(&q->open, i);

        question->voices.b[number / 8] &= (uint8_t)~(1u << number % 8);
        coa_table_remove(&q->statements, &(struct society_statement){question->id, {*member}});
    }
    society_forget(&q->waiting, member);
}

void society_questions_caps(const struct society_questions *q, struct mk_caps *io)
{
    mk_caps_put(io, society_rolling_cap("open_questions", q->open.n, SOCIETY_QUESTIONS_MAX));
    mk_caps_put(io, society_rolling_cap("past_questions", q->over.n, SOCIETY_KEYS_MAX));
    mk_caps_put(io, society_rolling_cap("waiting_statements", q->waiting.n, SOCIETY_KEYS_MAX));
}

/* After an outage a voice's backlog may be observed before what it refers to. Its room holds four
 * minutes of that, and nothing holds judges and markets back meanwhile. */
void society_trim_waiting(struct coa_table *waiting, const struct span *s,
                          const struct mk_member_id *member)
{
    coa_table_trim_range(waiting, coa_table_range(waiting, member, sizeof *member),
                         span_revision(s) > 0 ? SOCIETY_WAITING_MAX : UNREVISED_WAITING_MAX);
    coa_table_trim(waiting, SOCIETY_KEYS_MAX);
}

bool society_questions_decided(const struct society_questions *q, uint8_t *ret,
                               const struct span *s, const struct mk_id *question)
{
    unsigned votes[SOCIETY_VOID + 1] = {0}, judges = 0;

    *ret = 0;
    for (size_t i = 0; i < span_member_count(s); i++) {
        const struct span_member *judge = span_member_at(s, i);
        const struct society_statement *answer;

        if (judge == NULL || judge->role != SPAN_JUDGE)
            continue;
        judges++;
        answer = society_questions_said(q, question, judge);
        if (answer == NULL)
            continue;
        votes[answer->outcome]++;
        if (votes[answer->outcome] > votes[*ret])
            *ret = answer->outcome;
    }
    return 2 * votes[*ret] > judges;
}

static bool questions_answer_fits(const struct society_question *question,
                                  const struct society_statement *answer)
{
    return answer->outcome == SOCIETY_VOID ||
           (answer->outcome < question->outcomes &&
            mk_add_sat(answer->observed_ms, ANSWER_AHEAD_MS) >= question->closes_ms);
}

/* A voice's last forecast counts, and a judge's first answer. */
static int questions_record(struct society_questions *q, const struct society_question *question,
                            const struct society_statement *said)
{
    if (said->p.n > 0 && said->observed_ms >= question->closes_ms)
        return MK_ESTALE;
    if (said->p.n == question->outcomes)
        coa_table_put(&q->statements, said);
    else if (said->p.n == 0 && questions_answer_fits(question, said))
        coa_table_ensure(&q->statements, said);
    else
        return MK_ENOTFOUND;
    return 0;
}

static int questions_state(struct society_questions *q, const struct society_question **ret,
                           const struct span *s, const struct society_statement *said)
{
    const struct society_waiting w = {said->pointer.member, said->question, *said};

    *ret = coa_table_find(&q->open, &said->question);
    if (*ret != NULL)
        return questions_record(q, *ret, said);
    if (coa_table_find(&q->over, &said->question) != NULL)
        return MK_ESTALE;
    coa_table_put(&q->waiting, &w);
    society_trim_waiting(&q->waiting, s, &w.member);
    return MK_ENOTFOUND;
}

static int questions_ask(struct society_questions *q, const struct society_question **ret,
                         struct span *s, const struct mk_id *id, const struct voice_ask *ask)
{
    struct society_question question = {*id, ask->outcomes, ask->closes_ms};

    if (coa_table_find(&q->open, id) != NULL || coa_table_find(&q->over, id) != NULL)
        return MK_ENOTFOUND;
    if (q->open.n >= SOCIETY_QUESTIONS_MAX) {
        const struct society_question *oldest = coa_table_oldest(&q->open);

        span_drop(s, MK_ID_BYTES(&oldest->id)); /* a swarm's case would keep its place */
        society_questions_end(q, &oldest->id);
    }
    for (size_t i = 0; i < span_member_count(s); i++) {
        const struct span_member *m = span_member_at(s, i);
        const struct society_waiting *w;

        if (m == NULL)
            continue;
        if (m->role == SPAN_VOICE)
            question.voices.b[i / 8] |= (uint8_t)(1u << i % 8);
        w = coa_table_find(&q->waiting,
                           &(struct society_waiting){mk_member_id_of(&m->stable_id), *id});
        if (w != NULL) {
            questions_record(q, &question, &w->statement);
            coa_table_remove(&q->waiting, w);
        }
    }
    *ret = coa_table_put(&q->open, &question);
    return 0;
}

int society_questions_hear(struct society_questions *q, const struct society_question **ret,
                           struct span *s, const struct mk_apply *a, const struct span_datum *d)
{
    struct society_statement said = {.pointer = d->commit->pointer,
                                     .observed_ms = mk_apply_time_ms(a)};
    const struct voice_forecast *forecast =
        d->role == SPAN_VOICE ? society_hear(&q->heard, VOICE_FORECASTS, d) : NULL;
    const struct voice_question *judged =
        d->role == SPAN_JUDGE ? society_hear(&q->heard, VOICE_QUESTIONS, d) : NULL;

    if (forecast != NULL) {
        said.question = forecast->question;
        said.p = forecast->p;
        return questions_state(q, ret, s, &said);
    }
    if (judged == NULL)
        return MK_ENOTFOUND;
    if (judged->event.tag == voice_event_Ask)
        return questions_ask(q, ret, s, &judged->question, &judged->event.u.ask);
    said.question = judged->question;
    said.outcome =
        judged->event.tag == voice_event_Answer ? judged->event.u.answer.outcome : SOCIETY_VOID;
    return questions_state(q, ret, s, &said);
}
