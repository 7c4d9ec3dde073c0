/* health.c - see mosaik/health.h.
 *
 * "Healthy" means that one more member may be stopped. The Raft configuration cannot tell that: it
 * lists a stopped member as a voter. So each member must answer for itself, and the leader must
 * hear it too. A driver that keeps data beside the log says whether it has all of it.
 *
 * On Simplex no member knows more than a quorum, so a report that a quorum contradicts counts only
 * against its sender. */
#include <internal/following.h>
#include <internal/peer_status.h>
#include <internal/reports.h>
#include <internal/restarts.h>
#include <internal/skips.h>
#include <mosaik/health.h>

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
    struct mk_str address; /* begins with the peer id */
    struct mk_peer peer;
    const struct mk_peer_status *node;   /* NULL: no answer */
    const struct mk_component_status *c; /* in node; mk_no_component: the node does not run it */
    const struct mk_reports *all;        /* of its committee */
    bool is_contradicted;
    bool is_left_out; /* its program lacks the protocol or the revision that is in force */
};

static bool health_leads(const struct health_member *m)
{
    return m->c->state == MK_REPORTED_LEADING && !m->is_contradicted;
}

/* A member that could not start, or complete a write, for lack of space. */
static bool health_failed_for_space(const struct health_member *m)
{
    return m->c->state == MK_REPORTED_FAILED && m->c->why.cause == MK_WHY_DISK_FULL;
}

/* Its log is whole, so a recovery would be the wrong remedy. */
static bool health_is_downgraded(const struct health_member *m)
{
    return m->c->state == MK_REPORTED_FAILED && m->c->why.cause == MK_WHY_UNKNOWN_REVISION;
}

static bool health_knows_more(const struct health_member *a, const struct health_member *b)
{
    const uint64_t x[] = {a->c->epoch, a->c->term, a->c->applied, a->c->last};
    const uint64_t y[] = {b->c->epoch, b->c->term, b->c->applied, b->c->last};

    if (a->is_contradicted != b->is_contradicted)
        return b->is_contradicted;
    if (a->is_left_out != b->is_left_out)
        return b->is_left_out;
    if (a->c->is_blocked_by_disk != b->c->is_blocked_by_disk)
        return b->c->is_blocked_by_disk;
    if (health_leads(a) != health_leads(b))
        return health_leads(a);
    for (size_t i = 0; i < MK_COUNT(x); i++)
        if (x[i] != y[i])
            return x[i] > y[i];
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

static bool health_is_contradicted(const struct health_member *m)
{
    static const char *const keys[] = {
        "epoch", "roster",  "roster_id", "previous_roster_id", "first_roster",
        "trust", "retired", "settled",   "refuses_growth",     "component"};
    bool found = health_leads(m) && mk_reports_say_simplex(m->all) &&
                 (!mk_opt_peer_is(&m->c->leader, &m->peer) ||
                  mk_reports_contradict(m->all, m->c->json, "leader"));

    for (size_t i = 0; i < MK_COUNT(keys); i++)
        found = found || mk_reports_contradict(m->all, m->c->json, keys[i]);
    return found;
}

/* A leader needs links to a majority, itself included; its followers need none among themselves.
 * On Simplex it needs a quorum, and one end's word is not enough to deny a link. */
static bool health_can_spare(const struct mk_health *h, const struct health_member *members,
                             const struct health_member *gone)
{
    const bool is_simplex = mk_reports_say_simplex(members->all);
    const uint64_t needed = is_simplex ? members[h->best].c->trust.quorum : h->n / 2 + 1;

    for (const struct health_member *a = members; a < members + h->n; a++) {
        unsigned votes = 1;

        for (const struct health_member *b = members; b < members + h->n; b++) {
            const int ends = mk_component_links_without(a->c, &b->peer, &gone->peer) +
                             mk_component_links_without(b->c, &a->peer, &gone->peer);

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
    const struct mk_opt_peer *leader = &members[h->best].c->leader;
    bool is_member = false;

    for (unsigned i = 0; i < h->n; i++) {
        if (members[i].node == NULL && mk_opt_peer_is(leader, &members[i].peer)) {
            health_say(h, "no leader answers");
            return;
        }
        if (members[i].is_contradicted && mk_opt_peer_is(leader, &members[i].peer))
            return; /* health_judge_member() names it */
        is_member |= mk_opt_peer_is(leader, &members[i].peer);
    }
    if (leader->some && !is_member)
        health_say(h, "its leader %.16s is not a member", MK_HEX(&leader->v));
    else
        health_say(h, "it has no leader");
}

static void health_judge_member(struct mk_health *h, const struct health_member *m,
                                const struct health_member *best)
{
    const char *peer = m->address.p;
    const struct mk_reported_link *seen = mk_reports_say_simplex(m->all)
                                              ? mk_component_link(m->c, &best->peer)
                                              : mk_component_link(best->c, &m->peer);
    const char *lacks = m->c->not_caught_up;
    const struct mk_code_problem *code = mk_peer_code_problem(m->node, &best->c->deployment);

    if (m->node == NULL && m->is_left_out)
        health_say(h, "%.16s does not answer, and was left out of an upgrade: upgrade it", peer);
    else if (m->node == NULL)
        health_say(h, "%.16s does not answer", peer);
    else if (code != NULL && code->has_member)
        health_say(h, "%.16s %s%s%s", peer, code->text,
                   code->lasts ? " (`coalition host agree`)" : "",
                   h->majority && health_leads(best) ? "; the others go on without it" : "");
    else if (m->c == &mk_no_component && code != NULL)
        health_say(h, "%.16s %s", peer, code->text);
    else if (m->c == &mk_no_component)
        health_say(h, "%.16s does not run it: ask its owner to check `coalition status NODE`",
                   peer);
    else if (m->c->is_blocked_by_disk || health_failed_for_space(m))
        return; /* health_check_disk() has named the cause */
    else if (health_is_downgraded(m))
        health_say(h, "%.16s runs code that is older than its data: upgrade it", peer);
    else if (m->is_left_out)
        health_say(h, "%.16s was left out of an upgrade: upgrade it", peer);
    else if (!mk_component_votes(m->c))
        health_say(h, "%.16s has no vote (%s)", peer, m->c->state_name);
    else if (m->is_contradicted)
        health_say(h, "the report of %.16s differs from that of a quorum", peer);
    else if (health_leads(best) &&
             (seen == NULL || !seen->is_linked || !mk_opt_peer_is(&m->c->leader, &best->peer)))
        health_say(h, "%.16s is not in touch with the leader", peer);
    else if (lacks[0] != '\0')
        health_say(h, "%.16s has not caught up (%.120s)", peer, lacks);
}

static void health_check_disk(struct mk_health *h, const struct health_member *m)
{
    if (health_failed_for_space(m))
        health_say(h, "the disk of %.16s is full: free some space on it, and restart that node",
                   m->address.p);
    else if (m->c->is_disk_full)
        health_say(h, "the disk of %.16s is full: free some space on it", m->address.p);
    else if (m->c->lacks_room[0] != '\0' && mk_reports_deny(m->all, "lacks_room"))
        health_say(h, "%.16s says: %.255s", m->address.p, m->c->lacks_room);
    else if (m->c->lacks_room[0] != '\0')
        health_say(h, "%.255s", m->c->lacks_room);
}

/* All members report a lost file, so the first that has a problem speaks for them. */
static void health_check_files(struct mk_health *h, const struct health_member *members)
{
    for (unsigned i = 0; i < h->n; i++) {
        if (members[i].c->files_problem != NULL) {
            health_say(h, "%.16s %s", members[i].address.p, members[i].c->files_problem->text);
            return;
        }
    }
}

static bool health_edited(const struct mk_component_status *c, const struct mk_reference *r)
{
    return c->has_first_roster && r->has_version0 && mk_id_eq(&c->deployment, &r->deployment) &&
           !mk_peers_are_same(c->first_roster, r->roster.peers);
}

static bool health_lacks_trust(const struct mk_component_status *c, const struct mk_reference *r)
{
    return r->trust.rule != MK_TRUST_ALL &&
           (c->trust.in_files.rule != r->trust.rule || c->trust.in_files.since != r->trust.since);
}

/* A clock is wrong unless most of the members that report theirs agree with it. */
static void health_check_clock(struct mk_health *h, const struct health_member *members,
                               const struct health_member *m)
{
    const uint64_t ms = m->c->clock_ms;
    unsigned known = 0, differ = 0;
    uint64_t other_ms = 0;

    for (unsigned i = 0; i < h->n && ms != 0; i++) {
        const uint64_t theirs = members[i].c->clock_ms;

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
        const uint64_t ms = m->c->clock_ms;
        const uint64_t limit_ms = mk_max(ms, m->c->time_ms) + MK_WRITE_LIFE_MS;
        unsigned answered = 0, faster = 0, ahead = 0;

        for (const struct health_member *o = members; o < members + h->n; o++) {
            const uint64_t theirs = o->c->clock_ms;

            if (o->c != &mk_no_component && theirs == 0)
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
    return m->c->stall.is_reported ? "" : m->c->writes_blocked.text;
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
        if (members[i].c->results_differ.some || members[i].c->has_undecided)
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
    const struct mk_component_status *reports[MK_ROSTER_MAX];
    struct mk_peer peers[MK_ROSTER_MAX];
    struct mk_buf text = {0};

    for (unsigned i = 0; i < h->n; i++) {
        reports[i] = members[i].c;
        peers[i] = members[i].peer;
    }
    h->writes_blocked = mk_stall_verdict(&text, reports, h->n, peers, r->label);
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
        const struct mk_opt_peer *other = &members[i].c->results_differ;

        if (other->some && mk_reports_deny(members->all, "results_differ")) {
            health_say(h, "%.16s reports differing results, which a quorum does not see",
                       members[i].address.p);
        } else if (other->some) {
            health_say(h, "the results of %.16s and %.16s differ", members[i].address.p,
                       MK_HEX(&other->v));
            return;
        }
    }
}

/* Members that run a slow rule answer nothing, so they look as if they were down. */
static void health_explain_minority(struct mk_health *h, const struct health_member *members)
{
    for (unsigned i = 0; i < h->n; i++) {
        const char *cause = members[i].c->writes_blocked.text;

        if (members[i].c->has_undecided && cause[0] != '\0') {
            health_say(h, "writes are blocked: %.255s", cause);
            return;
        }
    }
    /* A majority may lack a quorum of two thirds. Under Raft it elects a leader, which says so. */
    for (unsigned i = 0; i < h->n; i++) {
        const struct mk_reported_reason *reason = mk_reports_say_simplex(members->all)
                                                      ? &members[i].c->why
                                                      : &members[i].c->writes_blocked;

        if (reason->cause == MK_WHY_BELOW_QUORUM) {
            health_say(h, "no majority of the size that it needs: %.200s", reason->text);
            return;
        }
    }
    health_say(h, "no majority");
}

/* Such a member signs nothing, so the committee cannot spare another. */
static void health_check_runs(struct mk_health *h, const struct health_member *members)
{
    for (unsigned i = 0; i < h->n && h->majority && !h->writes_blocked; i++) {
        struct mk_buf text = {0};

        if (!members[i].c->is_undecided_own)
            continue;
        mk_run_text(&text, json_object_get(members[i].c->json, "undecided"));
        health_say(h, "%.16s did not finish %s", members[i].address.p, mk_buf_text(&text));
        mk_buf_done(&text);
    }
}

static void health_judge(struct mk_health *h, const struct health_member *members,
                         const struct mk_reference *r)
{
    const struct health_member *best = &members[h->best];
    const bool is_simplex = mk_reports_say_simplex(best->all);

    h->epoch = best->c->epoch;
    h->commit =
        is_simplex && h->majority ? mk_reports_median(best->all, "commit") : best->c->commit;
    h->retired = best->c->is_retired;
    for (unsigned i = 0; i < h->n && h->retired; i++) {
        if (members[i].c->is_summary)
            return; /* it lacks what the checks below read */
    }
    h->edited = health_edited(best->c, r);
    if (h->edited)
        health_say(h, "the members have another first roster than the file: restore `committee`, "
                      "and put the addresses of later members into `peers`");
    if (health_lacks_trust(best->c, r))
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
    else if (!is_simplex && (best->c->applied == 0 || best->c->failed_terms > 0))
        health_say(h, "its leader has not committed in this term yet");
    else if (!best->c->is_settled)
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
        health_say(h, "too few have a log: `%s` shows what can be done",
                   best->c->trust.in_force.rule != MK_TRUST_ALL ? "coalition host recover NODE"
                                                                : "committee --recover");
}

/* The deployment of r's stable id that members run, for a reference that may be out of date. A
 * retired one may be the predecessor of r's, so it counts only if r names none. */
static bool health_find_deployment(struct mk_id *ret, const struct mk_survey *s, size_t committee,
                                   const struct mk_reference *r)
{
    struct mk_buf live = {0}, marked = {0};
    const struct mk_id *found = NULL;
    struct mk_ids running, retired;

    for (size_t i = 0; mk_survey_member(s, committee, i) != NULL; i++) {
        const struct mk_peer_status *node = mk_survey_status(s, committee, i);
        const struct mk_component_status *c;

        for (size_t k = 0; (c = mk_peer_component_at(node, k)) != NULL; k++) {
            if (mk_id_eq(&c->stable_id, &r->stable_id))
                mk_buf_put(c->is_marked ? &marked : &live, &c->deployment, sizeof c->deployment);
        }
    }
    running = (struct mk_ids){(const void *)live.p, live.n / sizeof *ret};
    retired = (struct mk_ids){(const void *)marked.p, marked.n / sizeof *ret};
    for (size_t i = 0; found == NULL && i < running.n; i++) {
        if (!mk_id_among(&running.v[i], retired.v, retired.n))
            found = &running.v[i];
    }
    if (found == NULL && !r->has_version0 && retired.n > 0)
        found = retired.v;
    if (found != NULL)
        *ret = *found;
    mk_buf_done(&live);
    mk_buf_done(&marked);
    return found != NULL;
}

static struct health_member health_read(struct mk_health_member *ret, struct mk_str address,
                                        const struct mk_peer_status *node,
                                        const struct mk_id *deployment)
{
    const struct mk_component_status *c = mk_peer_component(node, deployment);
    struct health_member m = {address, .node = node, .c = c != NULL ? c : &mk_no_component};

    /* An address without a peer leaves it zero. */
    (void)mk_peer_unhex(&m.peer, (struct mk_str){address.p, 64});
    ret->peer = m.peer;
    ret->component = c != NULL ? (int)(c - node->components) : -1;
    ret->applied = m.c->applied;
    return m;
}

/* The others may refuse such a member before it hears of the new rules. It then says that it votes.
 */
static bool health_is_left_out(const struct mk_health *h, const struct health_member *members,
                               const struct health_member *m)
{
    const uint64_t known = mk_reported_revision_of(m->c).known;
    unsigned ahead = 0;

    if (m->node == NULL) { /* one that does hear of them stops */
        for (unsigned i = 0; i < h->n; i++) {
            const struct mk_reported_link *seen = mk_component_link(members[i].c, &m->peer);

            ahead += seen != NULL && seen->protocol != 0 && seen->protocol < members[i].c->protocol;
        }
        return 2 * ahead > h->n;
    }
    if (m->c == &mk_no_component || m->c->has_ended)
        return false;
    if (m->node->newest_protocol != 0 &&
        m->node->newest_protocol < mk_reports_median(m->all, "protocol"))
        return true;
    for (unsigned i = 0; i < h->n; i++)
        ahead += mk_reported_revision_of(members[i].c).in_force > known;
    return 2 * ahead > h->n && mk_component_votes(m->c) &&
           mk_peer_code(m->node, &m->c->deployment) == NULL;
}

static void health_choose_best(struct mk_health *h, struct health_member *members)
{
    for (unsigned i = 0; i < h->n; i++) {
        struct health_member *m = &members[i];

        if (m->c == &mk_no_component)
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
    struct mk_id deployment;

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
    if (!any_deployment || !health_find_deployment(&deployment, s, committee, r))
        deployment = r->deployment;
    for (; (a = mk_survey_member(s, committee, ret->n)) != NULL; ret->n++) {
        struct health_member *m = &members[ret->n];

        *m = health_read(&ret->members[ret->n], a->address, mk_survey_status(s, committee, ret->n),
                         &deployment);
        m->all = &reports;
        reports.v[reports.n++] = m->c->json;
        ret->with_log += m->c->has_log;
        ret->lost += m->c->lacks_log && m->c->state != MK_REPORTED_BLANK &&
                     !health_failed_for_space(m) && !health_is_downgraded(m) &&
                     mk_peer_code_problem(m->node, &deployment) == NULL;
    }
    for (unsigned i = 0; i < ret->n; i++) {
        struct health_member *m = &members[i];

        m->is_left_out = health_is_left_out(ret, members, m);
        ret->members[i].votes = mk_component_votes(m->c) && !m->is_left_out;
        ret->voting += ret->members[i].votes;
        connected += ret->members[i].votes && !m->c->is_blocked_by_disk &&
                     m->c->why.cause != MK_WHY_NO_MAJORITY;
    }
    health_choose_best(ret, members);
    ret->majority = connected > ret->n / 2;
    if (ret->best >= 0) /* it may be two thirds */
        ret->majority &= connected >= members[ret->best].c->trust.quorum;
    if (ret->best >= 0)
        health_judge(ret, members, r);
    else
        health_say(ret, "no member answered");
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
