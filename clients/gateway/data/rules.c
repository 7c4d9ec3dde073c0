/* rules.c - see rules.h. docs/tutorials/life.md gives the reasons for these rules. */
#include "gateway/data/rules.h"

#include "agent/life.h"
#include "reputation/reputation.h"

#include <string.h>

#define MEMBER_DIGITS (2 * sizeof(struct mk_member_id))
#define NO_MEAN (-1)

static json_int_t rules_integer_at(const json_t *list, size_t i)
{
    return json_integer_value(json_array_get(list, i));
}

/* --- a window --------------------------------------------------------------------------------- */

/* How the agent stands at the end of a window. */
struct standing {
    json_int_t mean; /* of its last scores; NO_MEAN: it never had one */
    bool low;        /* its grace is over, and the mean is below the floor */
    bool broke;      /* its purse does not cover one more window */
    bool alone;      /* its partner has fallen silent */
};

/* Counts the windows in a row in which something holds. */
static uint64_t rules_streak(json_t *state, const char *key, bool holds)
{
    uint64_t n = holds ? web_get_number(state, key) + 1 : 0;

    web_set_number(state, key, n);
    return n;
}

/* Keeps the last `over` scores as the state's `cards`, and returns their mean. Once the agent has
 * had a score, a window without one counts as 0. */
static json_int_t rules_note_score(json_t *state, const json_t *seen, uint64_t over)
{
    json_t *cards = json_object_get(state, "cards");
    json_int_t sum = 0;

    if (!json_is_array(cards) && !web_has(seen, "score"))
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

/* `partner` is the age of the partner's last word. An agent misses only a partner it has met. */
static bool rules_is_alone(json_t *state, const json_t *seen, uint64_t fresh)
{
    if (!web_has(seen, "partner"))
        return json_is_true(json_object_get(state, "met"));
    json_object_set_new(state, "met", json_true());
    return web_get_number(seen, "partner") > fresh;
}

/* Adds what was seen in this window to the state. */
static struct standing rules_assess(json_t *state, const json_t *life, const json_t *seen)
{
    bool judged = rules_streak(state, "age", true) > web_get_number(life, "grace");
    struct standing s = {rules_note_score(state, seen, web_get_number(life, "over"))};

    s.low = judged && s.mean < (json_int_t)web_get_number(life, "floor");
    s.broke =
        web_has(seen, "purse") && web_get_number(seen, "purse") < web_get_number(seen, "burn");
    s.alone = rules_is_alone(state, seen, web_get_number(life, "fresh"));
    rules_streak(state, "low", s.low);
    rules_streak(state, "broke", s.broke);
    rules_streak(state, "alone", s.alone);
    if (web_has(seen, "report"))
        rules_streak(state, "unread", web_is(seen, "report", "Abandoned"));
    return s;
}

/* The first streak that has lasted too long, or NULL. */
static const char *rules_reason_to_retire(const json_t *life, const json_t *state)
{
    uint64_t patience = web_get_number(life, "patience");

    if (web_get_number(state, "unread") >= web_get_number(life, "unread"))
        return "unread";
    if (web_get_number(state, "broke") >= patience)
        return "broke";
    if (web_get_number(state, "alone") >= patience)
        return "alone";
    return web_get_number(state, "low") >= patience ? "low" : NULL;
}

static json_t *rules_window(json_t *arguments)
{
    json_t *life = json_object_get(arguments, "life"), *seen = json_object_get(arguments, "seen");
    json_t *state = json_deep_copy(json_object_get(arguments, "state")), *may = json_array();
    struct standing s = rules_assess(state, life, seen);
    const char *retire = rules_reason_to_retire(life, state);

    if (retire == NULL && !s.alone)
        json_array_append_new(may, json_string("speak"));
    if (retire == NULL && !s.broke && s.mean >= (json_int_t)web_get_number(life, "author"))
        json_array_append_new(may, json_string("experiment"));
    if (retire == NULL && !s.broke && !s.low)
        json_array_append_new(may, json_string("top up"));
    return json_pack("{s:o,s:s?,s:o?,s:o}", "may", may, "retire", retire, "mean",
                     s.mean != NO_MEAN ? json_integer(s.mean) : NULL, "state", state);
}

/* --- the successor ---------------------------------------------------------------------------- */

/* Neither the agent itself nor one that is gone succeeds it. id is a member id, or the stable id
 * that begins with one. */
static bool rules_may_succeed(const json_t *arguments, const char *id)
{
    json_t *gone = json_object_get(arguments, "gone");

    for (size_t i = 0; i < json_array_size(gone); i++) {
        if (strncmp(id, web_str(json_array_get(gone, i)).p, MEMBER_DIGITS) == 0)
            return false;
    }
    return strncmp(id, web_get_text(arguments, "me"), MEMBER_DIGITS) != 0;
}

/* The best-ranked member that has a key and may succeed; the lower id wins a tie. Or NULL. */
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

/* The first of the agent's choices that names somebody. */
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

struct mk_id door_rule_digest(const json_t *value)
{
    struct mk_buf text = {0};
    struct mk_id digest;

    door_canonical(&text, value != NULL ? value : json_null());
    digest = mk_hash(mk_buf_bytes(&text));
    mk_buf_done(&text);
    return digest;
}

json_t *door_rule(const char *name, json_t *arguments)
{
    if (strcmp(name, "digest") == 0) {
        const struct mk_id digest = door_rule_digest(json_object_get(arguments, "value"));

        return web_json_hex(MK_ID_BYTES(&digest));
    }
    if (strcmp(name, "window") == 0)
        return rules_window(arguments);
    if (strcmp(name, "successor") == 0)
        return rules_successor(arguments);
    if (strcmp(name, "scores") == 0)
        return rules_scores(arguments);
    return strcmp(name, "verdict") == 0 ? rules_verdict(arguments) : NULL;
}
