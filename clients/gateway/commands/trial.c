/* trial.c - `check trial`: scores a reported experiment again, from the certified forecasts of the
 * agent and of its shadow and from the judge's answers.
 *
 * An adopted trial ends the deployment that reported it. The first act of each renewed deployment
 * names the one before, so the report is searched along that chain. Earlier deployments and shadows
 * are believed if the key that certifies the present one has certified them. */
#include "gateway/calls/call.h"
#include "gateway/calls/surfaces.h"
#include "gateway/commands/commands.h"
#include "gateway/commands/trial_record.h"
#include "gateway/data/folder.h"
#include "gateway/tools/table.h"
#include "reputation/reputation.h"

#include <string.h>

#define RENEWALS_MAX 4096u

struct audit {
    struct door *door;
    struct coa_tool *tool;
    struct mk_peer agent;
    struct mk_fault fault;
};

static bool trial_has_loaded(void *archive)
{
    const struct mk_archive_status *held = mk_archive_status(archive);

    return held->error != 0 || (held->newest != NULL && held->last >= held->newest->head.index);
}

/* Waits for the whole of a component's stream. */
static int trial_load(struct audit *a, struct door_surface **ret, const struct door_component *k,
                      enum voice_stream stream)
{
    struct door_surface *s = door_surface_like(&a->door->catalog, k, &voice_surfaces[stream]);
    const struct mk_archive_status *held = s != NULL ? door_follow(a->door, s) : NULL;

    *ret = s;
    if (held == NULL)
        return mk_fault(&a->fault, MK_ENOTFOUND, "%s has no stream `%s` that can be read", k->name,
                        voice_surfaces[stream].name);
    mk_loop_run_until(a->door->loop, trial_has_loaded, s->archive, a->door->timeout_ms);
    if (held->newest != NULL)
        return 0;
    if (held->error != 0)
        return mk_fault_from(&a->fault, held->error, &held->fault, "%s: %s", s->name,
                             held->fault.text);
    return mk_fault(&a->fault, MK_EUNREACHABLE, "%s: nobody serves it", s->name);
}

/* Binds the component anew, to this very deployment. */
static void trial_pin(struct audit *a, struct door_component *k, struct mk_id deployment)
{
    struct mk_reference *r = &k->reference;

    for (struct door_surface *s = a->door->catalog.surfaces; s != NULL; s = s->next) {
        if (s->component == k)
            door_unfollow(s);
    }
    mk_bond_close(k->bond);
    k->bond = NULL;
    r->has_version0 = true;
    r->operator_.some = r->content_hash.some = false;
    r->trust = (struct mk_trust){0};
    r->deployment = deployment;
    r->roster = (struct mk_roster){deployment, 1, .peers = {&a->agent, 1}};
}

static bool trial_decode(struct audit *a, void *ret, const struct door_surface *s, uint64_t index)
{
    struct mk_bytes item;

    return mk_archive_item(s->archive, index, &item, NULL) &&
           voice_decode(ret, voice_stream_of(mk_str_of(s->spec.name)), item, &a->tool->arena,
                        NULL) == 0;
}

static int trial_find_act(struct audit *a, struct voice_act *ret, struct door_component *k,
                          const struct door_ref *ref)
{
    for (unsigned i = 0; i < RENEWALS_MAX; i++) {
        struct door_surface *s;
        struct mk_id commit;
        int rv = trial_load(a, &s, k, VOICE_ACTS);

        if (rv != 0)
            return rv;
        a->agent = mk_archive_status(s->archive)->newest->signatures.v[0].peer;
        if (mk_archive_item(s->archive, ref->index, NULL, &commit) &&
            door_ref_names(ref, &commit) && trial_decode(a, ret, s, ref->index))
            return 0;
        if (!trial_decode(a, ret, s, 1) ||
            !mk_bytes_eq(ret->body, MK_BYTES(AGENT_RENEWED, strlen(AGENT_RENEWED))))
            break;
        trial_pin(a, k, ret->thread);
    }
    return mk_fault(&a->fault, MK_ENOTFOUND, "no deployment of %s has this action", k->name);
}

/* Adds the index of the deciding item for each question, up to the cited item: a voice's last
 * forecast, or a judge's first answer. */
static int trial_index(struct audit *a, json_t *io, const struct door_surface *s, bool answers,
                       const struct mk_evidence_pointer *cited)
{
    struct mk_id commit;
    char hex[MK_ID_HEX];

    for (uint64_t i = mk_archive_status(s->archive)->first;
         mk_archive_item(s->archive, i, NULL, &commit); i++) {
        struct voice_forecast f;
        struct voice_question q;

        if (!answers && trial_decode(a, &f, s, i))
            web_set_number(io, mk_id_hex(&f.question, hex), i);
        else if (answers && trial_decode(a, &q, s, i) && q.event.tag != voice_event_Ask &&
                 json_object_get(io, mk_id_hex(&q.question, hex)) == NULL)
            web_set_number(io, hex, i);
        if (mk_id_eq(&commit, &cited->commit))
            return 0;
    }
    return mk_fault(&a->fault, MK_ENOTFOUND, "%s does not contain what the report cites", s->name);
}

enum { JUDGE, OWN, CANDIDATE, CITED }; /* in the order of a report's citations */

/* The last `least` questions that were answered and that both had forecast. */
static struct agent_tally trial_tally(struct audit *a, struct door_surface *const s[CITED],
                                      json_t *const index[CITED], unsigned least)
{
    const struct mk_archive_status *held = mk_archive_status(s[JUDGE]->archive);
    struct agent_tally tally = {0};
    char id[MK_ID_HEX];

    for (uint64_t i = held->last; i >= held->first && tally.questions < least; i--) {
        struct voice_forecast own, candidate;
        struct voice_question q;

        if (trial_decode(a, &q, s[JUDGE], i) && q.event.tag == voice_event_Answer &&
            web_get_number(index[JUDGE], mk_id_hex(&q.question, id)) == i &&
            trial_decode(a, &own, s[OWN], web_get_number(index[OWN], id)) &&
            trial_decode(a, &candidate, s[CANDIDATE], web_get_number(index[CANDIDATE], id)) &&
            own.p.n == candidate.p.n && q.event.u.answer.outcome < own.p.n)
            agent_tally_add(&tally, reputation_brier(&own.p, q.event.u.answer.outcome),
                            reputation_brier(&candidate.p, q.event.u.answer.outcome));
    }
    return tally;
}

static int trial_recount(struct audit *a, struct agent_tally *ret, struct door_component *agent,
                         const struct voice_act *act, unsigned least)
{
    const struct door_surface *asked = door_surface_of(&a->door->catalog, &act->cites.v[0].surface);
    struct door_component *k[CITED] = {NULL, agent};
    struct door_surface *s[CITED] = {0};
    json_t *index[CITED] = {0};
    int rv = 0;

    if (asked == NULL || !door_is_judge_of(agent, asked))
        return mk_fault(&a->fault, MK_EREFUSED, "it cites no question of the agent's judges here");
    k[JUDGE] = asked->component;
    k[CANDIDATE] = door_catalog_add_shadow(&a->door->catalog, agent);
    trial_pin(a, k[CANDIDATE], act->thread);
    for (unsigned i = 0; rv == 0 && i < CITED; i++) {
        index[i] = json_object();
        rv = trial_load(a, &s[i], k[i], i == JUDGE ? VOICE_QUESTIONS : VOICE_FORECASTS);
        if (rv == 0)
            rv = trial_index(a, index[i], s[i], i == JUDGE, &act->cites.v[i]);
    }
    if (rv == 0)
        *ret = trial_tally(a, s, index, least);
    for (unsigned i = 0; i < CITED; i++)
        json_decref(index[i]);
    return rv;
}

static int trial_compare(struct audit *a, const struct agent_trial *said, struct agent_trial found)
{
    struct mk_buf text = {0};
    int rv = 0;

    found.candidate = said->candidate;
    found.spent = said->spent;
    for (size_t i = 0; i < agent_trial_type.n_fields; i++) {
        const struct mk_field *f = &agent_trial_type.fields[i];
        struct mk_buf reported = {0}, computed = {0};

        mk_print_json(&reported, f->type, (const char *)said + f->offset);
        mk_print_json(&computed, f->type, (const char *)&found + f->offset);
        if (!mk_bytes_eq(mk_buf_bytes(&reported), mk_buf_bytes(&computed)))
            mk_buf_printf(&text, "%s%s is %s, not %s", text.n > 0 ? "; " : "", f->name,
                          mk_buf_text(&computed), mk_buf_text(&reported));
        mk_buf_done(&reported);
        mk_buf_done(&computed);
    }
    if (text.n > 0)
        rv = mk_fault(&a->fault, MK_EREFUSED, "the report is wrong: %s", mk_buf_text(&text));
    mk_buf_done(&text);
    return rv;
}

static int trial_audit(struct audit *a, struct agent_trial *ret, struct door_component *agent,
                       const struct door_ref *ref, const struct agent_bar *bar)
{
    struct agent_tally tally = {0};
    struct voice_act act = {0};
    int rv = trial_find_act(a, &act, agent, ref);

    if (rv != 0)
        return rv;
    if (!door_trial_report(ret, &act))
        return mk_fault(&a->fault, MK_EREFUSED, "this action is not the report of a trial");
    if (act.cites.n < CITED)
        return mk_fault(&a->fault, MK_EREFUSED,
                        "this action is not the report of a trial in the agent's process; for one "
                        "on a granted machine, give its record from HOME/trials in place of REF");
    rv = trial_recount(a, &tally, agent, &act, bar->least);
    return rv == 0 ? trial_compare(a, ret, agent_tally_judge(&tally, bar)) : rv;
}

static int trial_check_record(struct audit *a, const char *path, const struct agent_bar *bar)
{
    struct door_trial_record found = {0};
    struct mk_bytes text;
    json_t *record;
    int rv = coa_tool_read(a->tool, path, false, &text);

    if (rv != 0)
        return rv;
    record = web_parse(text, &a->fault);
    rv = record != NULL ? door_trial_record_check(&a->door->catalog, &found, record, &a->fault)
                        : MK_EMALFORMED;
    json_decref(record);
    if (rv == 0)
        rv = trial_compare(a, &found.report, agent_tally_judge(&found.tally, bar));
    if (rv != 0)
        return coa_tool_error_from(a->tool, rv, &a->fault, "%s: %s", path, a->fault.text);
    if (found.has_claimed_scores)
        coa_tool_note(a->tool, "not verified: each case's score, which the agent's policy gave");
    coa_tool_say(a->tool, &agent_trial_type, &found.report);
    return 0;
}

int door_check_trial(struct door *d, struct coa_tool *t)
{
    struct agent_bar bar = agent_life_defaults.bar;
    const char *word = coa_tool_word(t, "REF", 0);
    struct audit a = {d, t};
    struct agent_trial trial;
    struct door_surface *s;
    struct door_ref ref;
    const struct coa_tool_option options[] = {{"--least", &mk_u16_type, &bar.least},
                                              {"--margin", &mk_u16_type, &bar.margin},
                                              {"--strength", &mk_u32_type, &bar.strength},
                                              {0}};
    int status = coa_tool_values(t, options);

    if (status != 0)
        return status;
    if (door_path_exists(word))
        return trial_check_record(&a, word, &bar);
    if (!door_ref_parse(&ref, mk_str_of(word)))
        return coa_tool_misuse(t, "REF is like prophet:acts#1~3f9a12bc, or a file of HOME/trials");
    s = door_surface_named(&d->catalog, ref.surface);
    if (s == NULL || s->component->organism == NULL ||
        s->component->organism->service != &agent_service)
        return coa_tool_misuse(t, "REF names no agent of that file; add --with its agent.toml");
    status = coa_tool_fail(t, trial_audit(&a, &trial, s->component, &ref, &bar), &a.fault);
    if (status == 0)
        coa_tool_say(t, &agent_trial_type, &trial);
    return status;
}
