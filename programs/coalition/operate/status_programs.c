/* status_programs.c - see status_programs.h. */
#include "status_programs.h"

#include <internal/reports.h>
#include <internal/restarts.h>
#include <mosaik/text.h>

#include <inttypes.h>
#include <string.h>

#define PROGRAMS_RECENT_MS 600000u

/* A module's revisions begin by approvals, which the check of its code reports. */
static bool programs_is_native(const struct health_member *m)
{
    return m->component != NULL && !m->said->has_ended &&
           mk_peer_code(m->status, &m->said->deployment) == NULL;
}

static void programs_add(json_t *findings, const char *kind, const char *verdict,
                         const struct mk_buf *what, const char *next, json_t *by)
{
    json_array_append_new(findings,
                          json_pack("{s:s, s:s, s:o, s:s, s:O, s:b}", "kind", kind, "verdict",
                                    verdict, "what", json_text(mk_buf_str(what)), "next", next,
                                    "reported_by", by, "confirmed", true));
}

static void programs_add_late(json_t *findings, const struct health *h, uint64_t newest)
{
    struct mk_buf what = {0};
    json_t *late = json_array();
    size_t n = 0;

    mk_buf_printf(&what, "revision %" PRIu64 " is missing from the program of", newest);
    for (unsigned i = 0; i < h->n; i++) {
        const struct mk_peer *peer = &h->verdict.members[i].peer;

        if (!programs_is_native(&h->members[i]) ||
            mk_reported_revision_of(h->members[i].said).known >= newest)
            continue;
        mk_buf_printf(&what, "%s %.16s", n++ > 0 ? "," : "", MK_HEX(peer));
        json_array_append_new(late, json_id(peer));
    }
    if (n > 0)
        programs_add(findings, "late_program", "warning", &what,
                     "its owner agrees to the upgrade with `coalition host agree NODE`; without a "
                     "proposal, it restarts the node with the new program",
                     late);
    json_decref(late);
    mk_buf_done(&what);
}

static bool programs_names(const struct health_member *by, const struct mk_peer *peer)
{
    const json_t *named = json_object_get(by->component, "held_back_by");

    for (size_t i = 0; i < json_array_size(named); i++) {
        const char *hex = json_string_value(json_array_get(named, i));

        if (hex != NULL && strcmp(hex, MK_HEX(peer)) == 0)
            return true;
    }
    return false;
}

/* The others' reports count, since a dishonest host would answer as an upgraded one. */
static void programs_add_held_back(json_t *findings, const struct health *h)
{
    struct mk_buf what = {0};
    json_t *by = json_array();
    uint32_t reporters = 0;

    for (unsigned i = 0; i < h->n; i++) {
        const struct mk_peer *peer = &h->verdict.members[i].peer;
        uint32_t naming = 0;
        unsigned n = 0;

        for (unsigned k = 0; k < h->n; k++) {
            if (programs_names(&h->members[k], peer)) {
                naming |= UINT32_C(1) << k;
                n++;
            }
        }
        if (2 * n < h->n)
            continue;
        reporters |= naming;
        mk_buf_printf(&what, "%s %.16s", what.n > 0 ? "," : "the upgrade is held back by",
                      MK_HEX(peer));
    }
    for (unsigned k = 0; k < h->n; k++)
        if ((reporters >> k & 1) != 0)
            json_array_append_new(by, json_id(&h->verdict.members[k].peer));
    if (what.n > 0)
        programs_add(
            findings, "held_back", "warning", &what,
            "its owner upgrades and starts it; to go on without it, the owners of a quorum "
            "of upgraded hosts run `coalition upgrade NODE --finish`",
            by);
    json_decref(by);
    mk_buf_done(&what);
}

/* The verdict denies a member the vote that it claims only if it lacks the rules in force. */
static bool programs_is_left_out(const struct health *h, unsigned i)
{
    const struct health_member *m = &h->members[i];
    const uint64_t in_force = mk_reports_median(&h->reports, "protocol");
    unsigned n = 0;

    if (h->verdict.members[i].votes || m->said->has_ended)
        return false;
    if (m->component != NULL)
        return mk_component_votes(m->said) ||
               (m->status->newest_protocol != 0 && m->status->newest_protocol < in_force);
    for (unsigned k = 0; k < h->n; k++) {
        const struct mk_reported_link *seen =
            mk_component_link(h->members[k].said, &h->verdict.members[i].peer);

        n += seen != NULL && seen->protocol != 0 && seen->protocol < in_force;
    }
    return 2 * n > h->n;
}

static void programs_add_left_out(json_t *findings, const struct health *h)
{
    struct mk_buf what = {0};
    json_t *left = json_array();

    for (unsigned i = 0; i < h->n; i++) {
        const struct mk_peer *peer = &h->verdict.members[i].peer;

        if (!programs_is_left_out(h, i))
            continue;
        mk_buf_printf(&what, "%s%.16s was left out of an upgrade, and has only old data",
                      what.n > 0 ? "; " : "", MK_HEX(peer));
        json_array_append_new(left, json_id(peer));
    }
    if (what.n > 0)
        programs_add(findings, "left_out", "problem", &what,
                     "its owner must upgrade it; it then catches up by itself", left);
    json_decref(left);
    mk_buf_done(&what);
}

/* A digest covers all scripts of a node, so only nodes with the same organisms are compared. */
static bool programs_differ(const struct health_member *x, const struct health_member *y)
{
    const char *a = mk_reported_source_of(x->status), *b = mk_reported_source_of(y->status);
    const struct mk_component_status *c;

    if (!programs_is_native(x) || !programs_is_native(y) || a[0] == '\0' || b[0] == '\0' ||
        strcmp(a, b) == 0 || x->status->n_components != y->status->n_components)
        return false;
    for (size_t i = 0; (c = mk_peer_component_at(x->status, i)) != NULL; i++) {
        const struct mk_component_status *other = mk_peer_component(y->status, &c->deployment);

        if (other == NULL ||
            mk_reported_revision_of(c).known != mk_reported_revision_of(other).known)
            return false;
    }
    return true;
}

static void programs_add_different(json_t *findings, const struct health *h)
{
    struct mk_buf what = {0};
    json_t *by = json_array();

    for (unsigned i = 0; i < h->n; i++) {
        const struct health_member *m = &h->members[i];
        bool differs = false;

        for (unsigned k = 0; k < h->n; k++)
            differs |= programs_differ(m, &h->members[k]);
        if (!differs)
            continue;
        mk_buf_printf(&what, "%s %.16s runs %s",
                      what.n > 0 ? "," : "the hosts have different programs of one revision:",
                      MK_HEX(&h->verdict.members[i].peer), mk_reported_source_of(m->status));
        json_array_append_new(by, json_id(&h->verdict.members[i].peer));
    }
    if (what.n > 0)
        programs_add(findings, "different_programs", "warning", &what,
                     "compare their source, and restart the odd one with the others' program "
                     "before a result differs",
                     by);
    json_decref(by);
    mk_buf_done(&what);
}

/* The count of failures never falls, so only a recent one says that users are affected. */
static void programs_add_failing(json_t *findings, const struct health *h)
{
    struct mk_buf what = {0};
    json_t *by = json_array();

    for (unsigned i = 0; i < h->n; i++) {
        const struct health_member *m = &h->members[i];

        if (m->said->rule_failed_ms > 0 &&
            mk_sub_sat(m->status->unix_ms, m->said->rule_failed_ms) < PROGRAMS_RECENT_MS)
            json_array_append_new(by, json_id(&h->verdict.members[i].peer));
    }
    mk_buf_put_str(&what, "a rule has failed in the last ten minutes, and refused its input");
    if (json_array_size(by) > h->n / 2)
        programs_add(findings, "failing_rule", "warning", &what,
                     "read the reason in a member's log, or with `coalition failures`, and correct "
                     "the rule",
                     by);
    json_decref(by);
    mk_buf_done(&what);
}

void status_programs_add(json_t *findings, const struct health *h, bool is_organism)
{
    uint64_t newest = 0;

    for (unsigned i = 0; i < h->n; i++) {
        if (programs_is_native(&h->members[i]))
            newest = mk_max(newest, mk_reported_revision_of(h->members[i].said).known);
    }
    programs_add_late(findings, h, newest);
    programs_add_held_back(findings, h);
    programs_add_left_out(findings, h);
    programs_add_failing(findings, h);
    if (is_organism)
        programs_add_different(findings, h);
}
