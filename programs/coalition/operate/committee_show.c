/* committee_show.c - asks a committee's members for their status, and prints it. The command
 * observes under a fresh key. */
#include "committee.h"
#include "host_names.h"
#include "status_ordering.h"
#include "status_proposals.h"

#include <stdio.h>
#include <string.h>

#define LOOK_TRIPS 16u
#define FIRST_LOOK_MS 10000u /* for any member to answer: a far one takes several round trips */

void committee_view_done(struct committee_view *v)
{
    health_done(&v->health);
    json_decref(v->course);
    *v = (struct committee_view){
        .survey = v->survey, .look_ms = v->look_ms, .recovery = v->recovery};
}

static void committee_add_course(json_t *all, const json_t *status, const json_t *component)
{
    json_t *step;
    size_t i;

    json_array_foreach(json_object_get(component, "course"), i, step)
    {
        json_object_set(step, "peer", json_object_get(status, "peer"));
        json_array_append(all, step);
    }
}

/* A member that does not answer at first may only be far: the time of LOOK_TRIPS over the longest
 * link between members. */
static uint64_t committee_trips_ms(const struct committee_view *v)
{
    uint64_t rtt_us = 0;

    for (size_t i = 0; i < v->component->n_links; i++)
        rtt_us = mk_max(rtt_us, (uint32_t)v->component->links[i].rtt_us);
    return LOOK_TRIPS * rtt_us / 1000;
}

bool committee_survey(const struct component *c, struct committee_view *v, uint32_t timeout_ms)
{
    committee_view_done(v);
    mk_survey_ask(v->survey, (uint32_t)mk_min(timeout_ms, v->look_ms));
    health_read(&v->health, v->survey, 0, &c->reference, /* any_deployment= */ false);
    if (v->health.best == NULL)
        return false;
    v->component = v->health.best->said;
    v->address = v->health.best->route;
    v->look_ms = (uint32_t)mk_max(v->look_ms, mk_min(committee_trips_ms(v), COMMITTEE_WAIT_MS));
    v->course = json_array();
    for (unsigned i = 0; i < v->health.n; i++)
        committee_add_course(v->course, v->health.members[i].node, v->health.members[i].component);
    return true;
}

/* Members that are only starting get the whole time-out, where one was asked for. */
int committee_reach(const struct committee_input *in, struct agent *a, const struct component *c,
                    struct committee_view *v, uint64_t deadline)
{
    uint64_t until = in->wait || in->timeout_given ? deadline : deadline_in(FIRST_LOOK_MS);

    while (!committee_survey(c, v, left_until(until))) {
        if (v->health.verdict.retired)
            return complain(STATUS_CHECK, "%s is %s", in->component, v->health.verdict.why);
        if (left_until(until) <= 1)
            return complain(STATUS_TIMEOUT, "no member of %s answers; %s", in->component,
                            agent_silence_advice(a));
        agent_pause(a, COMMITTEE_AGAIN_MS);
    }
    if (v->look_ms > COMMITTEE_LOOK_MS && v->health.verdict.voting < v->health.n &&
        !committee_survey(c, v, left_until(deadline)))
        return complain(STATUS_TIMEOUT, "no member of %s answers any more", in->component);
    return 0;
}

/** It has a marker, though it may still answer look-ups. */
static bool committee_is_retired(const struct committee_view *v)
{
    return v->component != NULL && v->component->is_marked;
}

/* Looks on until the committee is healthy, or the deadline has passed. Members answer at different
 * moments while writes go on, so they are held to one fixed entry: what the leader had committed
 * when all else was well. Unless patient, it waits for nothing but that entry. */
static bool committee_healthy(struct agent *a, const struct component *c, struct committee_view *v,
                              bool patient, uint64_t deadline)
{
    uint64_t entry = 0;

    for (;;) {
        bool well = v->health.verdict.why[0] == '\0';

        if (!well)
            entry = 0;
        else if (entry == 0)
            entry = v->health.verdict.commit;
        if (well && mk_health_caught_up(&v->health.verdict, entry))
            return true;
        if ((!well && !patient) || left_until(deadline) <= 1)
            return false;
        agent_pause(a, COMMITTEE_AGAIN_MS);
        committee_survey(c, v, v->look_ms);
    }
}

/* Do members with that kind of fault use up all that the committee can spare? */
static bool committee_has_no_reserve(const json_t *ordering, const char *kind)
{
    const json_t *faults = json_object_get(ordering, "faults");
    const struct mk_tolerance t = owners_shown_tolerance(ordering);
    size_t n = 0;

    for (size_t i = 0; i < json_array_size(faults); i++)
        n += strcmp(text_at(json_array_get(faults, i), "kind"), kind) == 0;
    return number_of(ordering, "view") > 0 && n > 0 && n >= t.members - t.quorum;
}

/* Stopping any other member would stop the writes. */
static bool committee_relies_on_all(const json_t *ordering)
{
    return committee_has_no_reserve(ordering, "conflict") ||
           committee_has_no_reserve(ordering, "not_signing");
}

static void committee_print_view(const struct committee_input *in, const struct committee_view *v,
                                 json_t *ordering, const char *lines)
{
    const struct health *h = &v->health;
    const json_t *c = v->component->json, *m;
    size_t i;

    if (in->json) {
        json_t *o = json_pack("{s:s, s:I, s:b, s:O, s:O, s:s, s:O}", "component",
                              text_at(c, "component"), "epoch", (json_int_t)number_of(c, "epoch"),
                              "settled", flag_at(c, "settled"), "leader",
                              json_object_get(c, "leader"), "roster", json_object_get(c, "roster"),
                              "why", text_at(c, "why"), "members", json_object_get(c, "members"));

        for (i = 0; i < json_array_size(json_object_get(c, "members")); i++)
            health_put_name(json_array_get(json_object_get(c, "members"), i));
        json_object_set_new(
            o, "healthy",
            json_boolean(h->verdict.why[0] == '\0' && !committee_relies_on_all(ordering)));
        json_object_set_new(o, "retired", json_boolean(committee_is_retired(v)));
        if (v->recovery != NULL)
            json_object_set(o, "recovery", v->recovery);
        json_object_update(o, ordering);
        if (lines[0] != '\0')
            json_object_set_new(o, "file_lines", json_string(lines));
        json_object_set_new(o, "voting", json_integer(h->verdict.voting));
        json_object_set_new(o, "problems", json_string(h->verdict.why));
        if (in->trace)
            json_object_set(o, "trace", v->course);
        print_report(o);
        return;
    }
    printf("%s: epoch %lld, ", text_at(c, "component"), number_of(c, "epoch"));
    if (committee_is_retired(v))
        printf("retired; %u of %u members vote\n", h->verdict.voting, h->n);
    else if (h->verdict.why[0] == '\0')
        printf("every member votes\n");
    else
        print_named("not healthy: %u of %u members vote; %s\n", h->verdict.voting, h->n,
                    h->verdict.why);
    if (text_at(c, "why")[0] != '\0')
        print_named("  %.16s says: %s\n", h->best->address.p, text_at(c, "why"));
    json_array_foreach(json_object_get(c, "members"), i, m) committee_print_member(h, m);
    if (h->n <= 2)
        printf("  a committee of %u cannot spare a member: it stops while one is away\n", h->n);
    else if (committee_relies_on_all(ordering) ||
             committee_has_no_reserve(ordering, "missed_turns") ||
             committee_has_no_reserve(ordering, "floods"))
        printf("  it has a faulty member, so writes may stop while any other is away\n");
    else if (committee_has_no_reserve(ordering, "silent"))
        printf("  it has a silent member, so writes may stop while any other is away\n");
    else if (h->verdict.why[0] == '\0' && !committee_is_retired(v))
        printf("  it can spare any one member\n");
    if (in->trace)
        committee_print_course(v->course);
    if (v->component->trust.in_force.rule != MK_TRUST_ALL)
        owners_print_trust("  ", c);
    status_print_ordering("  ", ordering);
    if (lines[0] != '\0')
        printf("put these lines beside its `committee` in every file, the writers' first:\n%s",
               lines);
}

static int committee_complain_retired(const struct committee_input *in,
                                      const struct committee_view *v, struct mk_arena *a)
{
    const char *advice = in->node != NULL ? status_missed_successor(&v->health, in->node, a) : NULL;

    if (advice != NULL)
        return complain(STATUS_CHECK, "%s is retired, and %s", in->component, advice);
    return complain(STATUS_CHECK,
                    "%s is retired: give the file that replaced %s, or choose another --component",
                    in->component, in->file);
}

/* A change that is done has succeeded, even if another member is away. */
int committee_report(const struct committee_input *in, struct agent *a, const struct component *c,
                     struct committee_view *v, uint64_t deadline)
{
    struct mk_buf lines = {0};
    json_t *ordering;
    bool relies_on_all;
    bool changed = in->transfer || committee_changes_roster(in);
    bool acted = changed || in->recover;
    bool patient = acted || (in->wait && !committee_is_retired(v));
    bool healthy =
        committee_healthy(a, c, v, patient, in->wait ? deadline : deadline_in(v->look_ms));

    if (v->component == NULL)
        return complain(STATUS_TIMEOUT,
                        "no member answers any more; check the nodes with `coalition status`");
    ordering = status_ordering_of(&v->health, &c->reference.trust, in->file);
    json_object_set(ordering, "trust", json_object_get(v->component->json, "trust"));
    committee_print_view(in, v, ordering,
                         owners_missing_lines(&lines, v->component, &c->reference));
    if (health_sole_relay(&v->health) != NULL)
        complain(STATUS_DONE,
                 "warning: without the relay %.16s too few members are linked to each "
                 "other; " HEALTH_RELAY_ADVICE,
                 MK_HEX(health_sole_relay(&v->health)));
    relies_on_all = committee_relies_on_all(ordering);
    json_decref(ordering);
    mk_buf_done(&lines);
    if (committee_is_retired(v) && !acted && in->has_successor)
        return STATUS_DONE;
    if (committee_is_retired(v) && !acted)
        return committee_complain_retired(in, v, &a->arena);
    if (healthy && relies_on_all && !acted)
        return complain(STATUS_CHECK,
                        "%s has a dishonest member: replace it before you stop another",
                        in->component);
    if (healthy || (changed && !in->wait))
        return STATUS_DONE;
    if (in->wait)
        return complain(STATUS_TIMEOUT, "%s is not healthy within %u ms: stop no further member",
                        in->component, in->timeout_ms);
    return complain(STATUS_CHECK, "%s is not healthy: stop no further member", in->component);
}
