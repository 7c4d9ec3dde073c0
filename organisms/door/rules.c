/* rules.c - see rules.h. */
#include "door/rules.h"

#include "agent/life.h"
#include "reputation/reputation.h"

#include <string.h>

#define MEMBER_DIGITS (2 * sizeof(struct mk_member_id))
#define NO_MEAN (-1)

static json_int_t rules_integer_at(const json_t *list, size_t i)
{
    return json_integer_value(json_array_get(list, i));
}

static bool rules_has(const json_t *object, const char *key)
{
    return json_is_integer(json_object_get(object, key));
}

/* --- a window --------------------------------------------------------------------------------- */

/* Counts the windows in a row in which something holds. */
static uint64_t rules_streak(json_t *state, const char *key, bool holds)
{
    uint64_t n = holds ? web_get_number(state, key) + 1 : 0;

    json_object_set_new(state, key, json_integer((json_int_t)n));
    return n;
}

/* Once there was a card, a missing one counts as 0. */
static json_int_t rules_mean_card(json_t *state, const json_t *seen, uint64_t over)
{
    json_t *cards = json_object_get(state, "cards");
    json_int_t sum = 0;

    if (!json_is_array(cards) && !rules_has(seen, "score"))
        return NO_MEAN;
    if (!json_is_array(cards))
        json_object_set_new(state, "cards", cards = json_array());
    while (json_array_size(cards) > 0 && json_array_size(cards) >= over)
        json_array_remove(cards, 0);
    json_array_append_new(cards, json_integer((json_int_t)web_get_number(seen, "score")));
    for (size_t i = 0; i < json_array_size(cards); i++)
        sum += rules_integer_at(cards, i);
    return sum / (json_int_t)json_array_size(cards);
}

static bool rules_is_alone(json_t *state, const json_t *seen, uint64_t fresh)
{
    if (!rules_has(seen, "partner"))
        return json_is_true(json_object_get(state, "met"));
    json_object_set_new(state, "met", json_true());
    return web_get_number(seen, "partner") > fresh;
}

static const char *rules_reason_to_retire(const json_t *life, const json_t *state)
{
    static const char *const limits[][2] = {
        {"unread", "unread"}, {"broke", "patience"}, {"alone", "patience"}, {"low", "patience"}};

    for (size_t i = 0; i < sizeof limits / sizeof limits[0]; i++) {
        if (web_get_number(state, limits[i][0]) >= web_get_number(life, limits[i][1]))
            return limits[i][0];
    }
    return NULL;
}

static json_t *rules_window(json_t *arguments)
{
    json_t *life = json_object_get(arguments, "life"), *seen = json_object_get(arguments, "seen");
    json_t *state = json_deep_copy(json_object_get(arguments, "state")), *may = json_array();
    json_int_t mean = rules_mean_card(state, seen, web_get_number(life, "over"));
    bool judged = rules_streak(state, "age", true) > web_get_number(life, "grace");
    bool low = judged && mean < (json_int_t)web_get_number(life, "floor");
    bool broke =
        rules_has(seen, "purse") && web_get_number(seen, "purse") < web_get_number(seen, "burn");
    bool alone = rules_is_alone(state, seen, web_get_number(life, "fresh"));
    const char *retire;

    rules_streak(state, "low", low);
    rules_streak(state, "broke", broke);
    rules_streak(state, "alone", alone);
    if (json_is_string(json_object_get(seen, "report")))
        rules_streak(state, "unread", web_is(seen, "report", "Abandoned"));
    retire = rules_reason_to_retire(life, state);
    if (retire == NULL && !alone)
        json_array_append_new(may, json_string("speak"));
    if (retire == NULL && !broke && mean >= (json_int_t)web_get_number(life, "author"))
        json_array_append_new(may, json_string("experiment"));
    if (retire == NULL && !broke && !low)
        json_array_append_new(may, json_string("top up"));
    return json_pack("{s:o,s:s?,s:o?,s:o}", "may", may, "retire", retire, "mean",
                     mean != NO_MEAN ? json_integer(mean) : NULL, "state", state);
}

/* --- the successor ---------------------------------------------------------------------------- */

/* id is a member id, or the stable id that begins with one. */
static bool rules_may_succeed(const json_t *arguments, const char *id)
{
    json_t *gone = json_object_get(arguments, "gone");

    for (size_t i = 0; i < json_array_size(gone); i++) {
        if (strncmp(id, web_str(json_array_get(gone, i)).p, MEMBER_DIGITS) == 0)
            return false;
    }
    return strncmp(id, web_get_text(arguments, "me"), MEMBER_DIGITS) != 0;
}

static json_t *rules_leader(const json_t *arguments)
{
    json_t *ranks = json_object_get(arguments, "ranks"), *best = NULL;

    for (size_t i = 0; i < json_array_size(ranks); i++) {
        json_t *entry = json_array_get(ranks, i);
        const char *member = web_get_text(entry, "member");
        uint64_t rank = web_get_number(entry, "rank"), to_beat = web_get_number(best, "rank");

        if (rank == 0 || web_get_text(entry, "key")[0] == '\0' ||
            !rules_may_succeed(arguments, member))
            continue;
        if (best == NULL || rank < to_beat ||
            (rank == to_beat && strcmp(member, web_get_text(best, "member")) < 0))
            best = entry;
    }
    return json_object_get(best, "member");
}

static json_t *rules_successor(json_t *arguments)
{
    json_t *choices = json_object_get(arguments, "successor");
    json_t *running = json_object_get(arguments, "running");

    for (size_t i = 0; i < json_array_size(choices); i++) {
        json_t *heir = json_array_get(choices, i);
        const char *key = "stable_id";

        if (mk_str_is(web_str(heir), "adopted")) {
            key = "deployment";
            heir = json_array_get(running, json_array_size(running) - 1);
        } else if (mk_str_is(web_str(heir), "leader")) {
            key = "member";
            heir = rules_leader(arguments);
        } else if (!rules_may_succeed(arguments, web_str(heir).p)) {
            heir = NULL;
        }
        if (heir != NULL)
            return json_pack("{s:s,s:O}", "reason", "Rotation", key, heir);
    }
    return json_pack("{s:s}", "reason", "Retired");
}

/* --- experiments ------------------------------------------------------------------------------ */

static json_t *rules_scores(json_t *arguments)
{
    json_t *forecasts = json_object_get(arguments, "forecasts"), *scores = json_array();
    uint64_t outcome = web_get_number(arguments, "outcome");

    for (size_t i = 0; i < json_array_size(forecasts); i++) {
        json_t *given = json_array_get(forecasts, i);
        uint16_t v[VOICE_OUTCOMES_MAX];
        struct voice_probabilities p = {v, json_array_size(given)};
        int32_t score = VOICE_BPS / 2; /* of silence, as in a reputation */

        if (p.n >= 2 && p.n <= VOICE_OUTCOMES_MAX && outcome < p.n) {
            for (size_t k = 0; k < p.n; k++)
                v[k] = (uint16_t)rules_integer_at(given, k);
            score = reputation_brier(&p, (unsigned)outcome);
        }
        json_array_append_new(scores, json_integer(score));
    }
    return scores;
}

static json_t *rules_verdict(json_t *arguments)
{
    json_t *own = json_object_get(arguments, "own");
    json_t *candidate = json_object_get(arguments, "candidate");
    const struct agent_bar bar = {(uint16_t)web_get_number(arguments, "least"),
                                  (uint16_t)web_get_number(arguments, "margin"),
                                  (uint32_t)web_get_number(arguments, "strength")};
    struct agent_tally tally = {0};
    struct agent_trial trial;

    for (size_t i = 0; i < json_array_size(own) && i < json_array_size(candidate); i++)
        agent_tally_add(&tally, (int32_t)rules_integer_at(own, i),
                        (int32_t)rules_integer_at(candidate, i));
    trial = agent_tally_judge(&tally, &bar);
    return web_json_of(&agent_trial_type, &trial);
}

json_t *door_rule(const char *name, json_t *arguments)
{
    static const struct {
        const char *name;
        json_t *(*apply)(json_t *arguments);
    } rules[] = {{"window", rules_window},
                 {"successor", rules_successor},
                 {"scores", rules_scores},
                 {"verdict", rules_verdict}};

    for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
        if (strcmp(rules[i].name, name) == 0)
            return rules[i].apply(arguments);
    }
    return NULL;
}
