/* voice.c - the types of agents' streams, and the rules of one item (voice.h). */
#include "voice/voice.h"

#include <string.h>

#define PROMPTS_MAX (UINT16_MAX + 1u)

MK_SEQ_DEFINE(voice_cites, mk_evidence_pointer, VOICE_CITES_MAX, 0)
MK_SEQ_DEFINE(voice_probabilities, mk_u16, VOICE_OUTCOMES_MAX, 0)
MK_OPTION_DEFINE(voice_opt_member, mk_member_id)
MK_STRUCT_DEFINE(voice_ask, "Ask", VOICE_ASK_TABLE)
MK_STRUCT_DEFINE(voice_outcome, "QuestionOutcome", VOICE_OUTCOME_TABLE)
MK_ENUM_DEFINE(voice_event, "QuestionEvent", VOICE_EVENT_TABLE)
MK_STRUCT_DEFINE(voice_question, "Question", VOICE_QUESTION_TABLE)
MK_STRUCT_DEFINE(voice_forecast, "Forecast", VOICE_FORECAST_TABLE)
MK_STRUCT_DEFINE(voice_opinion, "Opinion", VOICE_OPINION_TABLE)
MK_STRUCT_DEFINE(voice_rating, "Rating", VOICE_RATING_TABLE)
MK_STRUCT_DEFINE(voice_game, "Game", VOICE_GAME_TABLE)
MK_STRUCT_DEFINE(voice_said, "Said", VOICE_SAID_TABLE)
MK_SEQ_DEFINE(voice_says, voice_said, PROMPTS_MAX, 0)
MK_STRUCT_DEFINE(voice_declined, "Declined", VOICE_DECLINED_TABLE)
MK_SEQ_DEFINE(voice_declines, voice_declined, PROMPTS_MAX, 0)
MK_STRUCT_DEFINE(voice_answer, "Answer", VOICE_ANSWER_TABLE)
MK_ENUM_DEFINE(voice_kind, "ActKind", VOICE_KIND_TABLE)
MK_STRUCT_DEFINE(voice_act, "Act", VOICE_ACT_TABLE)
MK_STRUCT_DEFINE(voice_available, "Available", VOICE_AVAILABLE_TABLE)

const struct mk_surface_spec voice_surfaces[VOICE_STREAMS] = {
    {.kind = MK_SURFACE_STREAM, .name = "questions", .value = &voice_question_type},
    {.kind = MK_SURFACE_STREAM, .name = "forecasts", .value = &voice_forecast_type},
    {.kind = MK_SURFACE_STREAM, .name = "opinions", .value = &voice_opinion_type},
    {.kind = MK_SURFACE_STREAM, .name = "ratings", .value = &voice_rating_type},
    {.kind = MK_SURFACE_STREAM, .name = "games", .value = &voice_game_type},
    {.kind = MK_SURFACE_STREAM, .name = "answers", .value = &voice_answer_type},
    {.kind = MK_SURFACE_STREAM, .name = "acts", .value = &voice_act_type},
    {.kind = MK_SURFACE_STREAM, .name = "shards", .value = &voice_available_type},
};

enum voice_stream voice_stream_of(struct mk_str name)
{
    enum voice_stream stream = VOICE_QUESTIONS;

    while (stream < VOICE_STREAMS && !mk_str_is(name, voice_surfaces[stream].name))
        stream++;
    return stream;
}

struct voice_cites voice_cites_of(const struct mk_type *type, const void *item)
{
    struct voice_cites cites = {0};

    for (size_t i = 0; i < type->n_fields; i++)
        if (type->fields[i].type == &voice_cites_type)
            memcpy(&cites, (const char *)item + type->fields[i].offset, sizeof cites);
    return cites;
}

/* Each of these returns the rule that is broken, or NULL. */

static const char *voice_question_rule(const struct voice_question *q)
{
    const struct voice_event *e = &q->event;

    if (e->tag == voice_event_Ask &&
        (e->u.ask.outcomes < 2 || e->u.ask.outcomes > VOICE_OUTCOMES_MAX))
        return "outcomes: a question has 2 to 16";
    if (e->tag == voice_event_Answer && e->u.answer.outcome >= VOICE_OUTCOMES_MAX)
        return "outcome: outcomes are numbered from 0 to at most 15";
    return NULL;
}

static const char *voice_forecast_rule(const struct voice_forecast *f)
{
    uint64_t sum = 0;

    if (f->p.n < 2 || f->p.n > VOICE_OUTCOMES_MAX)
        return "p: give one probability for each of the 2 to 16 outcomes";
    for (size_t i = 0; i < f->p.n; i++)
        sum += f->p.v[i];
    return sum != VOICE_BPS ? "p: probabilities are basis points and must sum to 10000" : NULL;
}

static const char *voice_rating_rule(const struct voice_rating *r)
{
    return r->value_bps > VOICE_BPS ? "value_bps: a rating is 0 to 10000" : NULL;
}

static const char *voice_game_rule(const struct voice_game *g)
{
    if (memcmp(&g->a, &g->b, sizeof g->a) == 0)
        return "b: a game has two different players";
    return g->a_bps > VOICE_BPS ? "a_bps: a result is 0 to 10000" : NULL;
}

static const char *voice_answer_rule(const struct voice_answer *a)
{
    size_t said = 0, declined = 0;
    int last = -1;

    while (said < a->says.n || declined < a->declines.n) {
        bool says = declined == a->declines.n ||
                    (said < a->says.n && a->says.v[said].prompt < a->declines.v[declined].prompt);
        int prompt = says ? a->says.v[said++].prompt : a->declines.v[declined++].prompt;

        if (prompt <= last)
            return "prompt: prompts ascend in says and in declines, and none stands twice";
        last = prompt;
    }
    return NULL;
}

static const char *voice_act_rule(const struct voice_act *a)
{
    if (a->hops > VOICE_HOPS_MAX)
        return "hops: work is handed on at most 8 times";
    if (a->kind.tag == voice_kind_Handoff && !a->to.some)
        return "to: a Handoff names a member; a Delegate may leave that open";
    if (a->kind.tag == voice_kind_Reconcile && a->cites.n < 2)
        return "cites: a Reconcile cites the Retract and the act that it took back";
    if (a->kind.tag >= voice_kind_Accept && a->cites.n == 0)
        return "cites: Accept, Done and Retract cite the act that they answer";
    return NULL;
}

static const char *voice_rule(enum voice_stream stream, const void *item)
{
    switch (stream) {
    case VOICE_QUESTIONS:
        return voice_question_rule(item);
    case VOICE_FORECASTS:
        return voice_forecast_rule(item);
    case VOICE_RATINGS:
        return voice_rating_rule(item);
    case VOICE_GAMES:
        return voice_game_rule(item);
    case VOICE_ANSWERS:
        return voice_answer_rule(item);
    case VOICE_ACTS:
        return voice_act_rule(item);
    case VOICE_OPINIONS:
    case VOICE_SHARDS:
    case VOICE_STREAMS:
        break;
    }
    return NULL;
}

int voice_check(enum voice_stream stream, const void *item, struct mk_fault *reterr)
{
    const char *rule = voice_rule(stream, item);

    if (mk_encoded_len(voice_surfaces[stream].value, item) > MK_EVIDENCE_PAYLOAD_MAX)
        rule = "size: an item above 64 KiB cannot be observed";
    return rule != NULL ? mk_fault(reterr, MK_EMALFORMED, "%s", rule) : 0;
}

int voice_decode(void *ret, enum voice_stream stream, struct mk_bytes item, struct mk_arena *arena,
                 struct mk_fault *reterr)
{
    int rv = mk_decode(ret, voice_surfaces[stream].value, item, arena, reterr);

    return rv != 0 ? rv : voice_check(stream, ret, reterr);
}
