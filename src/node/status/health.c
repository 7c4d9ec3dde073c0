/* health.c - see mosaik/health.h.
 *
 * "Healthy" means that one more member may be stopped. The Raft configuration cannot tell that: it
 * lists a stopped member as a voter. So each member must answer for itself, and the leader must
 * hear it too. A driver that keeps data beside the log says whether it has all of it.
 *
 * On Simplex no member knows more than a quorum, so a report that a quorum contradicts counts only
 * against its sender. */
#include <internal/following.h>
#include <internal/code.h>
#include <internal/code_status.h>
#include <internal/reports.h>
#include <internal/skips.h>
#include <internal/stored_files.h>
#include <mosaik/health.h>

#include "group/upkeep/warning.h"
#include "node/status/stall.h"
#include "state/writes.h"

#include <inttypes.h>
#include <internal/json.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* Less than the five minutes that stop signed commands, and more than a survey takes. */
#define HEALTH_SKEW_MS 120000u

struct health_member {
    struct mk_str address;        /* begins with the peer id */
    json_t *node;                 /* its status; NULL: no answer */
    const json_t *component;      /* in node; NULL: the node does not run it */
    const struct mk_reports *all; /* of its committee */
    bool is_contradicted;
};

static const char *health_text(const json_t *o, const char *key)
{
    const char *s = json_string_value(json_object_get(o, key));

    return s != NULL ? s : "";
}

static uint64_t health_number(const json_t *o, const char *key)
{
    return (uint64_t)json_integer_value(json_object_get(o, key));
}

/* The index of the item whose key holds these 64 hex digits; -1: none. */
static int health_find(const json_t *list, const char *key, const char *hex)
{
    for (size_t i = 0; i < json_array_size(list); i++)
        if (strncmp(health_text(json_array_get(list, i), key), hex, 64) == 0)
            return (int)i;
    return -1;
}

static bool health_leads(const struct health_member *m)
{
    return strcmp(health_text(m->component, "state"), "leading") == 0 && !m->is_contradicted;
}

static bool health_votes(const struct health_member *m)
{
    const char *state = health_text(m->component, "state");

    return strcmp(state, "leading") == 0 || strcmp(state, "following") == 0;
}

static bool health_is_blocked(const struct health_member *m)
{
    return strcmp(health_text(m->component, "disk"), "blocked") == 0;
}

/* Up to release 0.4.0 a full disk stops a member. */
static bool health_failed_for_space(const struct health_member *m)
{
    return strcmp(health_text(m->component, "state"), "failed") == 0 &&
           strstr(health_text(m->component, "why"), mk_strerror(MK_ENOSPACE)) != NULL;
}

/* Its log is whole, so a recovery would be the wrong remedy. */
static bool health_is_downgraded(const struct health_member *m)
{
    return strcmp(health_text(m->component, "state"), "failed") == 0 &&
           strstr(health_text(m->component, "why"), MK_PHRASE_KNOWS_REVISIONS) != NULL;
}

static bool health_knows_more(const struct health_member *a, const struct health_member *b)
{
    static const char *const keys[] = {"epoch", "term", "applied", "last"};

    if (a->is_contradicted != b->is_contradicted)
        return b->is_contradicted;
    if (health_is_blocked(a) != health_is_blocked(b))
        return health_is_blocked(b);
    if (health_leads(a) != health_leads(b))
        return health_leads(a);
    for (size_t i = 0; i < MK_COUNT(keys); i++)
        if (health_number(a->component, keys[i]) != health_number(b->component, keys[i]))
            return health_number(a->component, keys[i]) > health_number(b->component, keys[i]);
    return false;
}

static void health_say(struct mk_health *h, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

static void health_say(struct mk_health *h, const char *fmt, ...)
{
    size_t n = strlen(h->why);
    va_list ap;

    if (n > 0 && n + 2 < sizeof h->why)
        n += (size_t)snprintf(h->why + n, sizeof h->why - n, "; ");
    va_start(ap, fmt);
    vsnprintf(h->why + n, sizeof h->why - n, fmt, ap);
    va_end(ap);
}

/* What `from` says of its link to `to`; NULL: nothing. */
static const json_t *health_link(const struct health_member *from, const struct health_member *to)
{
    const json_t *known = json_object_get(from->component, "members");

    return json_array_get(known, (size_t)health_find(known, "peer", to->address.p));
}

static bool health_is(const struct health_member *m, const char *hex)
{
    return strncmp(hex, m->address.p, 64) == 0;
}

static bool health_is_contradicted(const struct health_member *m)
{
    static const char *const keys[] = {
        "epoch", "roster",  "roster_id", "previous_roster_id", "first_roster",
        "trust", "retired", "settled",   "refuses_growth",     "component"};
    bool found = health_leads(m) && mk_reports_say_simplex(m->all) &&
                 (!health_is(m, health_text(m->component, "leader")) ||
                  mk_reports_contradict(m->all, m->component, "leader"));

    for (size_t i = 0; i < MK_COUNT(keys); i++)
        found = found || mk_reports_contradict(m->all, m->component, keys[i]);
    return found;
}

static bool health_linked_without(const struct health_member *from, const struct health_member *to,
                                  const struct health_member *gone)
{
    const json_t *link = health_link(from, to);

    return json_is_true(json_object_get(link, "linked")) &&
           (!health_is(gone, health_text(link, "relay")) ||
            json_is_string(json_object_get(link, "spare_relay")));
}

/* A leader needs links to a majority, itself included; its followers need none among themselves.
 * On Simplex it needs a quorum, and one end's word is not enough to deny a link. */
static bool health_can_spare(const struct mk_health *h, const struct health_member *members,
                             const struct health_member *gone)
{
    const bool is_simplex = mk_reports_say_simplex(members->all);
    const uint64_t needed =
        is_simplex ? health_number(json_object_get(members[h->best].component, "trust"), "quorum")
                   : h->n / 2 + 1;

    for (const struct health_member *a = members; a < members + h->n; a++) {
        unsigned votes = 1;

        for (const struct health_member *b = members; b < members + h->n; b++) {
            const int ends = health_linked_without(a, b, gone) + health_linked_without(b, a, gone);

            votes += b != a && b != gone && ends >= (is_simplex ? 1 : 2);
        }
        if (a != gone && votes >= needed)
            return true;
    }
    return false;
}

static void health_judge_links(struct mk_health *h, const struct health_member *members)
{
    for (unsigned i = 0; i < h->n; i++)
        if (!health_can_spare(h, members, &members[i]))
            health_say(h,
                       "without %.16s too few members are linked to each other: give another one "
                       "an address that the rest can dial, or add a relay",
                       members[i].address.p);
}

static void health_judge_leaderless(struct mk_health *h, const struct health_member *members)
{
    const char *leader = health_text(members[h->best].component, "leader");
    bool is_member = false;

    for (unsigned i = 0; i < h->n; i++) {
        if (members[i].node == NULL && health_is(&members[i], leader)) {
            health_say(h, "no leader answers");
            return;
        }
        if (members[i].is_contradicted && health_is(&members[i], leader))
            return; /* health_judge_member() names it */
        is_member |= health_is(&members[i], leader);
    }
    if (leader[0] != '\0' && !is_member)
        health_say(h, "its leader %.16s is not a member", leader);
    else
        health_say(h, "it has no leader");
}

static void health_judge_member(struct mk_health *h, const struct health_member *m,
                                const struct health_member *best)
{
    const char *peer = m->address.p;
    const json_t *seen =
        mk_reports_say_simplex(m->all) ? health_link(m, best) : health_link(best, m);
    const char *lacks = health_text(json_object_get(m->component, "driver"), "not_caught_up");
    const struct mk_code_problem *code =
        mk_code_problem_of(mk_code_entry_of(m->node, health_text(best->component, "deployment")));

    if (m->node == NULL)
        health_say(h, "%.16s does not answer", peer);
    else if (code != NULL && code->has_member)
        health_say(h, "%.16s %s%s%s", peer, code->text,
                   code->lasts ? " (`coalition host agree`)" : "",
                   h->majority && health_leads(best) ? "; the others go on without it" : "");
    else if (m->component == NULL && code != NULL)
        health_say(h, "%.16s %s", peer, code->text);
    else if (m->component == NULL)
        health_say(h, "%.16s does not run it: ask its owner to check `coalition status NODE`",
                   peer);
    else if (health_is_blocked(m) || health_failed_for_space(m))
        return; /* health_check_disk() has named the cause */
    else if (health_is_downgraded(m))
        health_say(h, "%.16s runs code that is older than its data: upgrade it", peer);
    else if (!health_votes(m))
        health_say(h, "%.16s has no vote (%s)", peer, health_text(m->component, "state"));
    else if (m->is_contradicted)
        health_say(h, "the report of %.16s differs from that of a quorum", peer);
    else if (health_leads(best) && (!json_is_true(json_object_get(seen, "linked")) ||
                                    !health_is(best, health_text(m->component, "leader"))))
        health_say(h, "%.16s is not in touch with the leader", peer);
    else if (lacks[0] != '\0')
        health_say(h, "%.16s has not caught up (%.120s)", peer, lacks);
}

static void health_check_disk(struct mk_health *h, const struct health_member *m)
{
    if (health_failed_for_space(m))
        health_say(h, "the disk of %.16s is full: free some space on it, and restart that node",
                   m->address.p);
    else if (health_text(m->component, "disk")[0] != '\0')
        health_say(h, "the disk of %.16s is full: free some space on it", m->address.p);
    else if (health_text(m->component, "lacks_room")[0] != '\0' &&
             mk_reports_deny(m->all, "lacks_room"))
        health_say(h, "%.16s says: %.255s", m->address.p, health_text(m->component, "lacks_room"));
    else if (health_text(m->component, "lacks_room")[0] != '\0')
        health_say(h, "%.255s", health_text(m->component, "lacks_room"));
}

/* All members report a lost file, so the first that has a problem speaks for them. */
static void health_check_files(struct mk_health *h, const struct health_member *members)
{
    struct mk_files_problem problem;

    for (unsigned i = 0; i < h->n; i++) {
        if (mk_files_problem_of(&problem, members[i].component)) {
            health_say(h, "%.16s %s", members[i].address.p, problem.text);
            return;
        }
    }
}

/* A node of an earlier build does not name its first roster. */
static bool health_edited(const json_t *component, const struct mk_reference *r)
{
    const json_t *first = json_object_get(component, "first_roster");
    json_t *file;
    bool equal;

    if (first == NULL || !r->has_version0 ||
        strcmp(health_text(component, "deployment"), MK_HEX(&r->deployment)) != 0)
        return false;
    file = json_array();
    for (size_t i = 0; i < r->roster.peers.n; i++)
        json_array_append_new(file, json_string(MK_HEX(&r->roster.peers.v[i])));
    equal = json_equal(first, file);
    json_decref(file);
    return !equal;
}

static bool health_lacks_trust(const json_t *component, const struct mk_reference *r)
{
    const json_t *trust = json_object_get(component, "trust");

    return r->trust.rule != MK_TRUST_ALL &&
           (strcmp(health_text(trust, "rule"), mk_trust_name(&r->trust)) != 0 ||
            health_number(trust, "since") != r->trust.since);
}

/* A clock is wrong unless most of the members that report theirs agree with it. */
static void health_check_clock(struct mk_health *h, const struct health_member *members,
                               const struct health_member *m)
{
    const uint64_t ms = health_number(m->component, "clock_ms");
    unsigned known = 0, differ = 0;
    uint64_t other_ms = 0;

    for (unsigned i = 0; i < h->n && ms != 0; i++) {
        const uint64_t theirs = health_number(members[i].component, "clock_ms");

        known += theirs != 0;
        if (theirs != 0 && mk_max(ms, theirs) - mk_min(ms, theirs) > HEALTH_SKEW_MS) {
            differ++;
            other_ms = theirs;
        }
    }
    if (differ > 0 && 2 * differ >= known)
        health_say(h, "the clock of %.16s is %" PRIu64 " s %s other members", m->address.p,
                   (mk_max(ms, other_ms) - mk_min(ms, other_ms)) / 1000,
                   ms < other_ms ? "behind" : "ahead of");
}

/* An idle committee has not logged its clocks lately, so no member reports the lag yet. Machine
 * time cannot pass the slowest clock that a majority of the roster needs. Returns that clock's
 * member if most of those who answered are too far ahead of it to take a write; otherwise NULL. */
static const struct health_member *health_blocking_clock(const struct mk_health *h,
                                                         const struct health_member *members)
{
    for (const struct health_member *m = members; m < members + h->n; m++) {
        const uint64_t ms = health_number(m->component, "clock_ms");
        const uint64_t limit_ms =
            mk_max(ms, health_number(m->component, "time_ms")) + MK_WRITE_LIFE_MS;
        unsigned answered = 0, faster = 0, ahead = 0;

        for (const struct health_member *o = members; o < members + h->n; o++) {
            const uint64_t theirs = health_number(o->component, "clock_ms");

            if (o->component != NULL && theirs == 0) /* an older build does not say */
                return NULL;
            answered += theirs != 0;
            faster += theirs > ms;
            ahead += theirs > limit_ms;
        }
        if (ms != 0 && 2 * faster <= h->n && 2 * ahead > answered)
            return m;
    }
    return NULL;
}

/* A stall has its own verdict. */
static const char *health_refusal(const struct health_member *m)
{
    return json_object_get(m->component, "stall") == NULL
               ? health_text(m->component, "writes_blocked")
               : "";
}

/* Where a minority may lie, one member's claim counts only if something else is wrong too. */
static bool health_believes_blocked(const struct mk_health *h, const struct health_member *members,
                                    const struct mk_reference *r)
{
    struct mk_health other = *h;
    size_t claims = 0;

    if (mk_reports_deny(members->all, "writes_blocked"))
        return false;
    for (unsigned i = 0; i < h->n; i++) {
        const json_t *c = members[i].component;

        if (json_object_get(c, "results_differ") != NULL || json_object_get(c, "undecided") != NULL)
            return true;
        claims += health_refusal(&members[i])[0] != '\0';
        health_check_clock(&other, members, &members[i]);
    }
    return r->trust.rule == MK_TRUST_ALL || other.why[0] != '\0' ||
           claims >= mk_stall_witnesses(h->n);
}

static void health_check_stall(struct mk_health *h, const struct health_member *members,
                               const struct mk_reference *r)
{
    struct mk_peer peers[MK_ROSTER_MAX];
    struct mk_buf text = {0};

    for (unsigned i = 0; i < h->n; i++)
        peers[i] = h->members[i].peer;
    h->writes_blocked = mk_stall_verdict(&text, members->all->v, h->n, peers, r->label);
    if (h->writes_blocked)
        health_say(h, "writes are blocked: %s", mk_buf_text(&text));
    mk_buf_done(&text);
}

static void health_check_writes(struct mk_health *h, const struct health_member *members,
                                const struct mk_reference *r)
{
    const struct health_member *slow =
        r->trust.rule != MK_TRUST_ALL && h->majority ? health_blocking_clock(h, members) : NULL;
    const bool believed = h->majority && health_believes_blocked(h, members, r);

    h->writes_blocked = slow != NULL;
    if (slow != NULL)
        health_say(
            h,
            "writes are blocked: set the clock of member %.16s, and start any member that is down",
            slow->address.p);
    for (unsigned i = 0; i < h->n && believed && !h->writes_blocked; i++) {
        const char *cause = health_refusal(&members[i]);

        h->writes_blocked = cause[0] != '\0';
        if (h->writes_blocked)
            health_say(h, "writes are blocked: %.255s", cause);
    }
    if (h->majority && !h->writes_blocked)
        health_check_stall(h, members, r);
    for (unsigned i = 0; i < h->n && r->trust.rule != MK_TRUST_ALL; i++)
        health_check_clock(h, members, &members[i]);
}

/* Where that blocks writes, the reason has said so. */
static void health_check_results(struct mk_health *h, const struct health_member *members)
{
    for (unsigned i = 0; i < h->n && !h->writes_blocked; i++) {
        const json_t *other =
            json_array_get(json_object_get(members[i].component, "results_differ"), 0);

        if (other != NULL && mk_reports_deny(members->all, "results_differ")) {
            health_say(h, "%.16s reports differing results, which a quorum does not see",
                       members[i].address.p);
        } else if (other != NULL) {
            health_say(h, "the results of %.16s and %.16s differ", members[i].address.p,
                       health_text(other, "peer"));
            return;
        }
    }
}

/* Members that run a slow rule answer nothing, so they look as if they were down. */
static void health_explain_minority(struct mk_health *h, const struct health_member *members)
{
    for (unsigned i = 0; i < h->n; i++) {
        const char *cause = health_text(members[i].component, "writes_blocked");

        if (json_object_get(members[i].component, "undecided") != NULL && cause[0] != '\0') {
            health_say(h, "writes are blocked: %.255s", cause);
            return;
        }
    }
    /* A majority may lack a quorum of two thirds. Under Raft it elects a leader, which says so. */
    for (unsigned i = 0; i < h->n; i++) {
        const char *cause = health_text(
            members[i].component, mk_reports_say_simplex(members->all) ? "why" : "writes_blocked");

        if (strstr(cause, MK_PHRASE_QUORUM_IS) != NULL) {
            health_say(h, "no majority of the size that it needs: %.200s", cause);
            return;
        }
    }
    health_say(h, "no majority");
}

/* Such a member signs nothing, so the committee cannot spare another. */
static void health_check_runs(struct mk_health *h, const struct health_member *members)
{
    for (unsigned i = 0; i < h->n && h->majority && !h->writes_blocked; i++) {
        const json_t *run = json_object_get(members[i].component, "undecided");
        struct mk_buf text = {0};

        if (!json_is_true(json_object_get(run, "own")))
            continue;
        mk_run_text(&text, run);
        health_say(h, "%.16s did not finish %s", members[i].address.p, mk_buf_text(&text));
        mk_buf_done(&text);
    }
}

static void health_judge(struct mk_health *h, const struct health_member *members,
                         const struct mk_reference *r)
{
    const struct health_member *best = &members[h->best];
    const bool is_simplex = mk_reports_say_simplex(best->all);

    h->epoch = health_number(best->component, "epoch");
    h->commit = is_simplex && h->majority ? mk_reports_median(best->all, "commit")
                                          : health_number(best->component, "commit");
    h->retired =
        json_is_true(json_object_get(json_object_get(best->component, "retired"), "in_effect"));
    for (unsigned i = 0; i < h->n && h->retired; i++) {
        if (json_is_true(json_object_get(members[i].component, "summary")))
            return; /* it lacks what the checks below read */
    }
    h->edited = health_edited(best->component, r);
    if (h->edited)
        health_say(h, "the members have another first roster than the file: restore `committee`, "
                      "and put the addresses of later members into `peers`");
    if (health_lacks_trust(best->component, r))
        health_say(h, "the members have another trust than the file: `committee --trust` raises "
                      "it, and prints the lines for the file");
    for (unsigned i = 0; i < h->n; i++)
        health_check_disk(h, &members[i]);
    if (!h->majority)
        health_explain_minority(h, members);
    else if (!health_leads(best))
        health_judge_leaderless(h, members);
    else if (is_simplex && (mk_reports_median(best->all, "applied") == 0 ||
                            mk_reports_median(best->all, "failed_terms") > 0))
        health_say(h, "its last views have not committed anything");
    else if (!is_simplex && (health_number(best->component, "applied") == 0 ||
                             health_number(best->component, "failed_terms") > 0))
        health_say(h, "its leader has not committed in this term yet");
    else if (!json_is_true(json_object_get(best->component, "settled")))
        health_say(h, "a member is being added or removed");
    for (unsigned i = 0; i < h->n; i++)
        health_judge_member(h, &members[i], best);
    health_check_writes(h, members, r);
    health_check_results(h, members);
    health_check_runs(h, members);
    health_check_files(h, members);
    if (h->why[0] == '\0' && h->n > 2)
        health_judge_links(h, members);
    if (!health_leads(best) && h->n - h->lost <= h->n / 2)
        health_say(h, "too few have a log: `committee --recover` shows what can be done");
}

/* The deployment of r's stable id that members run, for a reference that may be out of date. A
 * retired one may be the predecessor of r's, so it counts only if r names none. */
static bool health_find_deployment(char ret[MK_ID_HEX], const struct mk_survey *s, size_t committee,
                                   const struct mk_reference *r)
{
    const struct mk_status_answer *a;
    json_t *retired = json_object(), *live = json_object(), *c;
    const char *found = NULL, *deployment;
    size_t k;

    for (size_t i = 0; (a = mk_survey_member(s, committee, i)) != NULL; i++) {
        json_t *node =
            a->status == 0 ? json_loadb((const char *)a->json.p, a->json.n, 0, NULL) : NULL;

        json_array_foreach(json_object_get(node, "components"), k, c)
        {
            if (strcmp(health_text(c, "stable_id"), MK_HEX(&r->stable_id)) == 0)
                json_object_set_new(json_is_object(json_object_get(c, "retired")) ? retired : live,
                                    health_text(c, "deployment"), json_true());
        }
        json_decref(node);
    }
    json_object_foreach(live, deployment, c)
    {
        if (found == NULL && json_object_get(retired, deployment) == NULL)
            found = deployment;
    }
    if (found == NULL && !r->has_version0)
        found = json_object_iter_key(json_object_iter(retired));
    if (found != NULL)
        snprintf(ret, MK_ID_HEX, "%s", found);
    json_decref(retired);
    json_decref(live);
    return found != NULL;
}

static struct health_member health_read(struct mk_health_member *ret,
                                        const struct mk_status_answer *a, const char *hex)
{
    struct health_member m = {a->address};
    const json_t *components;

    if (a->status == 0)
        m.node = json_loadb((const char *)a->json.p, a->json.n, 0, NULL);
    components = json_object_get(m.node, "components");
    ret->component = health_find(components, "deployment", hex);
    m.component = json_array_get(components, (size_t)ret->component);
    (void)mk_peer_unhex(&ret->peer, (struct mk_str){a->address.p, 64});
    ret->votes = health_votes(&m);
    ret->applied = health_number(m.component, "applied");
    return m;
}

static void health_choose_best(struct mk_health *h, struct health_member *members)
{
    for (unsigned i = 0; i < h->n; i++) {
        struct health_member *m = &members[i];

        if (m->component == NULL)
            continue;
        m->is_contradicted = health_is_contradicted(m);
        h->members[i].leads = health_leads(m);
        if (h->best < 0 || health_knows_more(m, &members[h->best]))
            h->best = (int)i;
    }
}

void mk_survey_health(const struct mk_survey *s, struct mk_health *ret, size_t committee,
                      const struct mk_reference *r, bool any_deployment)
{
    struct health_member members[MK_ROSTER_MAX];
    const struct mk_status_answer *a;
    struct mk_reports reports = {0};
    unsigned connected = 0;
    struct mk_reference successor = *r;
    char hex[MK_ID_HEX];

    if (mk_survey_ended(s, committee) != NULL) {
        *ret = (struct mk_health){.best = -1, .retired = true};
        health_say(ret, "%s", mk_survey_ended(s, committee));
        return;
    }
    if (mk_survey_moved(s, committee, &successor))
        r = &successor;
    if (any_deployment && r->has_version0) { /* after a rotation, nodes run several */
        mk_survey_health(s, ret, committee, r, /* any_deployment= */ false);
        if (ret->best >= 0)
            return;
    }
    *ret = (struct mk_health){.best = -1};
    if (!any_deployment || !health_find_deployment(hex, s, committee, r))
        mk_id_hex(&r->deployment, hex);
    for (; (a = mk_survey_member(s, committee, ret->n)) != NULL; ret->n++) {
        struct health_member *m = &members[ret->n];

        *m = health_read(&ret->members[ret->n], a, hex);
        m->all = &reports;
        reports.v[reports.n++] = m->component;
        ret->with_log += json_is_true(json_object_get(m->component, "has_log"));
        ret->lost += json_is_false(json_object_get(m->component, "has_log")) &&
                     strcmp(health_text(m->component, "state"), "blank") != 0 &&
                     !health_failed_for_space(m) && !health_is_downgraded(m) &&
                     !mk_code_stops_member(m->node, m->component);
        ret->voting += health_votes(m);
        connected += health_votes(m) && !health_is_blocked(m) &&
                     strstr(health_text(m->component, "why"), MK_PHRASE_NO_MAJORITY) == NULL;
    }
    health_choose_best(ret, members);
    ret->majority = connected > ret->n / 2;
    if (ret->best >= 0) /* it may be two thirds */
        ret->majority &=
            connected >=
            health_number(json_object_get(members[ret->best].component, "trust"), "quorum");
    if (ret->best >= 0)
        health_judge(ret, members, r);
    else
        health_say(ret, "no member answered");
    for (unsigned i = 0; i < ret->n; i++)
        json_decref(members[i].node);
}

bool mk_health_caught_up(struct mk_health *h, uint64_t entry)
{
    for (const struct mk_health_member *m = h->members; m < h->members + h->n; m++) {
        if (m->applied < entry) {
            health_say(h, "%.16s is %" PRIu64 " entries behind", MK_HEX(&m->peer),
                       entry - m->applied);
            return false;
        }
    }
    return true;
}

static const char *health_bool(bool b)
{
    return b ? "true" : "false";
}

void mk_health_json(struct mk_buf *out, const struct mk_health *h)
{
    mk_buf_printf(
        out, "{\"healthy\":%s,\"available\":%s,\"retired\":%s,", health_bool(h->why[0] == '\0'),
        health_bool(h->majority && !h->edited && !h->writes_blocked), health_bool(h->retired));
    mk_buf_printf(out, "\"epoch\":%" PRIu64 ",\"commit\":%" PRIu64 ",\"members\":[", h->epoch,
                  h->commit);
    for (const struct mk_health_member *m = h->members; m < h->members + h->n; m++)
        mk_buf_printf(out, "%s{\"peer\":\"%s\",\"votes\":%s,\"leads\":%s,\"applied\":%" PRIu64 "}",
                      m > h->members ? "," : "", MK_HEX(&m->peer), health_bool(m->votes),
                      health_bool(m->leads), m->applied);
    mk_buf_put_str(out, "],\"problems\":");
    mk_print_json_str(out, mk_str_of(h->why));
    mk_buf_put_u8(out, '}');
}
