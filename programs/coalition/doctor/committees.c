/* committees.c - judges each committee by what its members have told network.c. */
#include "doctor.h"
#include "examined.h"
#include "operate/status_conflict.h"
#include "operate/status_health.h"
#include "operate/status_ordering.h"
#include "operate/status_programs.h"
#include "operate/status_results.h"
#include "operate/status_upgrade.h"

#include <internal/following.h>

#include <string.h>

static void committees_check_waits(struct doctor *d, const json_t *component)
{
    const json_t *driver = json_object_get(component, "driver");

    if (number_of(driver, "waiting_bytes") > 0)
        doctor_note(
            d, DOCTOR_CAPS, DOCTOR_PROBLEM,
            "delete data with a command, or raise the limit that a member's log names; a source's "
            "own later deletions wait too; see docs/reference/size.md",
            "%s: %lld of its timers and %lld of its sources wait for room; the first needs %lld "
            "bytes",
            text_at(component, "component"), number_of(driver, "waiting_timers"),
            number_of(driver, "waiting_sources"), number_of(driver, "waiting_bytes"));
}

static void committees_check_component(struct doctor *d, const json_t *component)
{
    const char *name = text_at(component, "component");
    const json_t *x;
    size_t i;

    if (flag_at(component, "ended"))
        return;
    doctor_check_gaps(d, component);
    committees_check_waits(d, component);
    if (text_at(component, "refuses_growth")[0] != '\0')
        doctor_note(d, DOCTOR_CAPS, DOCTOR_PROBLEM, "see docs/how-to/sizing.md", "%s is %s", name,
                    text_at(component, "refuses_growth"));
    json_array_foreach(json_object_get(component, "caps"), i, x)
    {
        const long long used = number_of(x, "used"), allowed = number_of(x, "allowed");

        if (strcmp(text_at(x, "verdict"), "ok") != 0)
            doctor_note(d, DOCTOR_CAPS,
                        used >= allowed && !flag_at(x, "rolls") ? DOCTOR_PROBLEM : DOCTOR_WARNING,
                        text_at(x, "remedy"), "%s uses %lld of %lld %s", name, used, allowed,
                        text_at(x, "name"));
    }
    json_array_foreach(json_object_get(component, "revisions"), i, x)
    {
        const json_t *failed = json_object_get(x, "failed");

        if (failed != NULL)
            doctor_note(d, DOCTOR_VERSIONS, DOCTOR_PROBLEM, UPGRADE_FAILED_ADVICE,
                        "%s stays at revision %lld, because its upgrade to %lld %s", name,
                        number_of(x, "in_force"), number_of(failed, "revision"),
                        upgrade_cause_text(failed));
        else if (number_of(x, "in_force") < number_of(x, "known"))
            doctor_note(d, DOCTOR_VERSIONS, DOCTOR_WARNING, "upgrade and start every member",
                        "%s still runs revision %lld instead of %lld", name,
                        number_of(x, "in_force"), number_of(x, "known"));
    }
}

/* The problems that committees_check_component() would find. */
static size_t committees_count_problems(const struct doctor *d, const json_t *component)
{
    json_t *found = json_array();
    struct doctor trial = *d;
    size_t n = 0;

    trial.arena = (struct mk_arena){0};
    for (size_t i = 0; i < DOCTOR_CHECKS; i++)
        trial.findings[i] = found;
    committees_check_component(&trial, component);
    for (size_t i = 0; i < json_array_size(found); i++)
        n += strcmp(text_at(json_array_get(found, i), "verdict"), "problem") == 0;
    mk_arena_done(&trial.arena);
    json_decref(found);
    return n;
}

/* On Simplex the leading member may lie, so it is passed over if most members see no problem. */
static const json_t *committees_credible_report(const struct doctor *d, const struct health *h)
{
    const json_t *best = h->best->component;
    unsigned clear = 0;

    if (!mk_reports_say_simplex(&h->reports) || committees_count_problems(d, best) == 0)
        return best;
    for (unsigned i = 0; i < h->n; i++)
        if (h->verdict.members[i].votes && committees_count_problems(d, h->reports.v[i]) == 0 &&
            2 * ++clear > h->n)
            return h->reports.v[i];
    return best;
}

/* Takes results, which may be NULL. true: it is not. */
static bool committees_check_results(struct doctor *d, const char *name, json_t *results)
{
    struct mk_buf text = {0};

    if (results == NULL)
        return false;
    status_results_text(&text, results, "; ");
    doctor_note(d, DOCTOR_COMMITTEES, DOCTOR_PROBLEM, STATUS_RESULTS_ADVICE, "%s: %.*s", name,
                (int)text.n, (const char *)text.p);
    mk_buf_done(&text);
    json_decref(results);
    return true;
}

static void committees_check_health(struct doctor *d, const char *name, const json_t *findings)
{
    const json_t *f;
    size_t i;

    json_array_foreach(findings, i, f)
    {
        doctor_note(d, DOCTOR_COMMITTEES,
                    strcmp(text_at(f, "verdict"), "problem") == 0 ? DOCTOR_PROBLEM : DOCTOR_WARNING,
                    text_at(f, "next"), "%s: %s", name, text_at(f, "what"));
    }
}

/* What a node runs, although no file that can be read here describes it. */
void doctor_check_unlisted(struct doctor *d, const struct doctor_round *r,
                           struct mk_peer_status *node)
{
    const struct mk_component_status *c;

    for (size_t i = 0; (c = mk_peer_component_at(node, i)) != NULL; i++) {
        const struct health_member own = {
            .node = node->json, .component = c->json, .status = node, .said = c};
        const json_t *driver = json_object_get(c->json, "driver");
        const char *why = health_own_problem(c);

        if (json_object_get(r->deployments, MK_HEX(&c->deployment)) != NULL || c->has_ended)
            continue;
        if (!committees_check_results(d, c->label, status_results_at(node->json, c->json)) &&
            why != NULL)
            doctor_note(d, DOCTOR_COMMITTEES, DOCTOR_PROBLEM, "see `coalition status --node @`",
                        "%s: %s", c->label, why);
        /* It notes what it finds. */
        (void)doctor_check_undecided(d, c->label, c->undecided_blocks, &own, 1);
        doctor_check_skipped(d, c->label, c->json, &own, 1);
        committees_check_component(d, c->json);
        committees_check_health(d, c->label, json_object_get(c->json, "health"));
        if (text_at(driver, "error")[0] != '\0')
            doctor_note(d, DOCTOR_COMMITTEES, DOCTOR_PROBLEM, STATUS_DRIVER_ADVICE,
                        "%s: the driver fails: %s", c->label, shown_at(driver, "error"));
    }
}

/* A society has a fork of its own, which the advice about its silent hosts names. */
static const char *committees_committee_advice(const struct doctor *d, const struct health *h)
{
    unsigned answered = 0;

    for (unsigned i = 0; i < h->n; i++)
        answered += h->members[i].component != NULL;
    return 2 * answered <= h->n && answered > 0 && d->membership.charter == NULL
               ? "see `coalition status @`; " HEALTH_FORK_ADVICE
               : "see `coalition status @`";
}

static void committees_check_relay(struct doctor *d, const char *name, const struct health *h)
{
    const struct mk_peer *relay = health_sole_relay(h);

    if (relay != NULL)
        doctor_note(
            d, DOCTOR_COMMITTEES, DOCTOR_WARNING,
            d->membership.charter != NULL
                ? "each host's owner names two relays with `coalition society address DIR --via`"
                : HEALTH_RELAY_ADVICE,
            "%s: without the relay %.16s too few members are linked to each other", name,
            MK_HEX(relay));
}

static void committees_check_ordering(struct doctor *d, struct doctor_round *r, const char *name,
                                      const struct health *h, const struct mk_trust *trust)
{
    json_t *ordering = status_ordering_of(h, trust, d->path), *f;
    size_t i;

    json_array_foreach(json_object_get(ordering, "faults"), i, f)
    {
        doctor_note(d, DOCTOR_COMMITTEES,
                    strcmp(text_at(f, "kind"), "conflict") == 0 ? DOCTOR_PROBLEM : DOCTOR_WARNING,
                    text_at(f, "next"), "%s: %s", name, text_at(f, "what"));
    }
    if (number_of(ordering, "view") > 0)
        json_array_append_new(r->orderings,
                              json_sprintf("%s is ordered by Simplex; %.16s leads view %lld", name,
                                           shown_at(ordering, "view_leader"),
                                           number_of(ordering, "view")));
    json_decref(ordering);
}

/* Its predecessor still does the work, and is checked by itself. */
static bool committees_awaits_state(const struct health *h)
{
    bool awaits = false;

    for (unsigned i = 0; i < h->n; i++)
        awaits |= h->members[i].said->carry.before_marker;
    return awaits && h->verdict.with_log == 0;
}

/* A node that missed a rotation still names the deployment that the others have deleted. */
static bool committees_is_freed(const struct health *h, const struct mk_id *deployment)
{
    unsigned n = 0;

    for (unsigned i = 0; i < h->n; i++)
        n += mk_peer_has_freed(h->members[i].status, deployment);
    return 2 * n > h->n;
}

bool doctor_check_committee(struct doctor *d, struct doctor_round *r, const struct health *h,
                            const struct examined_committee *c)
{
    const struct mk_health *v = &h->verdict;
    const char *name = mk_arena_str(&d->arena, c->component.reference.label).p;
    const bool is_freed = committees_is_freed(h, &c->component.reference.deployment);
    const bool retired = health_is_retired(h) || is_freed;
    json_t *conflict = status_conflict_of(h, &c->component.reference.trust);
    const bool differ = committees_check_results(d, name, status_results_of(h));
    const bool undecided =
        doctor_check_undecided(d, name, !v->majority || v->writes_blocked, h->members, h->n);

    if (conflict != NULL)
        doctor_note(
            d, DOCTOR_COMMITTEES, DOCTOR_PROBLEM,
            "fetch the evidence with `coalition conflicts @ --key FILE -o DIR`; once the cause is "
            "removed, each owner ends this alarm with `coalition conflicts NODE --node NODE --key "
            "NODE/node.key --set-aside`",
            flag_at(conflict, "fork") ? "%s has signed two histories"
                                      : "%s has evidence of conflicting signatures, but of no fork",
            name);
    if (retired && c->has_successor)
        json_object_set_new(r->replaced,
                            mk_arena_printf(&d->arena, "%s@%.16s", name,
                                            MK_HEX(&c->component.reference.deployment)),
                            json_true());
    else if (is_freed && d->config != NULL)
        doctor_note(d, DOCTOR_COMMITTEES, DOCTOR_PROBLEM,
                    "if this host was removed, stop it with `coalition host stop @`; otherwise see "
                    "`coalition host agree @`",
                    "a rotation has replaced %s, and this node lacks the successor", name);
    else if (retired)
        doctor_note(d, DOCTOR_COMMITTEES, DOCTOR_WARNING,
                    d->config != NULL ? "ask its operator for the present file" : MK_ADVICE_FOLLOW,
                    "%s is retired", name);
    else if (h->n > 0 && v->why[0] != '\0' && !differ && !undecided && !committees_awaits_state(h))
        doctor_note(d, DOCTOR_COMMITTEES,
                    v->majority && !v->edited && !v->writes_blocked ? DOCTOR_WARNING
                                                                    : DOCTOR_PROBLEM,
                    committees_committee_advice(d, h), "%s: %s", name, v->why);
    if (h->best != NULL && !retired) {
        json_t *findings = status_health_of(h, &c->component.reference.trust);

        status_programs_add(findings, h, !c->component.is_module);
        committees_check_health(d, name, findings);
        json_decref(findings);
        committees_check_ordering(d, r, name, h, &c->component.reference.trust);
        committees_check_relay(d, name, h);
        doctor_check_skipped(d, name, h->best->component, h->members, h->n);
        committees_check_component(d, committees_credible_report(d, h));
    }
    json_decref(conflict);
    return !retired;
}
