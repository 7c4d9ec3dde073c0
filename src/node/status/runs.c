/* runs.c - see node/runs.h and internal/skips.h. */
#include "node/runs.h"

#include <string.h>

static json_t *runs_json(const struct mk_state *s, const struct mk_run_place *p)
{
    const struct mk_run_note *note = mk_state_note(s, p);
    char rule[MK_RULE_NAME_MAX];
    json_t *o = json_object();

    mk_run_place_rule(p, rule);
    mk_json_u64(o, "entry", p->index);
    mk_json_u64(o, "run", p->number);
    json_object_set_new(o, "rule", json_string(rule));
    json_object_set_new(o, "sender", p->sender.some ? json_id(&p->sender.v) : json_null());
    mk_json_u64(o, "time_ms", p->time_ms);
    if (note != NULL && note->why[0] != '\0') {
        json_object_set_new(o, "cause", json_string(mk_run_cause_name(note->cause)));
        json_object_set_new(o, "why", json_text(mk_str_of(note->why)));
    }
    return o;
}

json_t *mk_skipped_json(const struct mk_state *s, const struct mk_skip *skip)
{
    json_t *o = runs_json(s, &skip->place);

    mk_json_u64(o, "decided_at", skip->decided_at);
    return o;
}

json_t *mk_undecided_json(const struct mk_state *s, const struct mk_run_place *p)
{
    json_t *o = runs_json(s, p);

    mk_json_u64(o, "votes", mk_state_votes(s, p));
    mk_json_u64(o, "quorum", mk_trust_quorum(mk_state_trust(s), mk_state_roster(s)));
    return o;
}

static void runs_put_printable(struct mk_buf *out, const json_t *run, const char *key, size_t most)
{
    const char *text = json_string_value(json_object_get(run, key));

    for (size_t i = 0; text != NULL && i < most && text[i] != '\0'; i++)
        mk_buf_put_u8(out, (uint8_t)(text[i] >= ' ' && text[i] <= '~' ? text[i] : '?'));
}

const char *mk_run_advice(const json_t *run)
{
    const char *rule = json_string_value(json_object_get(run, "rule"));

    if (rule != NULL && strcmp(rule, "upgrade") == 0 &&
        !json_is_string(json_object_get(run, "sender")))
        return "unless that revision has begun since, correct its program or the data, and keep "
               "its number";
    return "the input had no effect; correct the rule in a new revision, or raise its limits";
}

void mk_run_text(struct mk_buf *out, const json_t *run)
{
    mk_buf_put_str(out, "rule ");
    runs_put_printable(out, run, "rule", MK_RULE_NAME_MAX);
    mk_buf_printf(out, " in entry %lld",
                  (long long)json_integer_value(json_object_get(run, "entry")));
    if (json_is_string(json_object_get(run, "sender"))) {
        mk_buf_put_str(out, ", sent by ");
        runs_put_printable(out, run, "sender", 16);
    }
    if (json_is_string(json_object_get(run, "why"))) {
        mk_buf_put_str(out, " (");
        runs_put_printable(out, run, "why", MK_RUN_WHY_MAX);
        mk_buf_put_u8(out, ')');
    }
}
