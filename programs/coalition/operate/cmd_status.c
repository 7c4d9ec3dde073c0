/* cmd_status.c - `coalition status [FILE] [--node NODE]`: what nodes say of themselves. */
#include "examined.h"
#include "host_names.h"
#include "node_address.h"
#include "owners.h"
#include "project.h"
#include "status_conflict.h"
#include "status_health.h"
#include "status_programs.h"
#include "status_ordering.h"
#include "status_print.h"
#include "status_proposals.h"
#include "status_results.h"
#include "target.h"

#include <internal/code_status.h>
#include <internal/json.h>
#include <internal/restarts.h>
#include <mosaik/node.h>

#include <stdio.h>
#include <string.h>

#define ADVICE_MS_MAX 1000u /* of the timeout, kept for finding out why nobody answered */

struct status_input {
    const char *file, *node, *key;
    uint32_t timeout_ms;
    uint64_t deadline; /* of all steps together */
    bool json, verbose;
    enum status_detail detail;
    const char
        *directory; /* of `node`, if it was given as FILE: its committees decide the status */
};

static bool status_lacks_code; /* set by status_take_complaint() */

static void status_take_complaint(const char *event, const char *text, enum mk_cause cause)
{
    (void)text;
    status_lacks_code |= strcmp(event, "error") == 0 && cause == MK_CAUSE_UNKNOWN_CONTENT;
}

/* Can only the node's own program read its organism's file? That program is not run, because the
 * directory may have come from somebody else. */
static bool status_needs_program(const char *path)
{
    struct mk_arena arena = {0};
    struct examined e;

    if (target_kind_of(path) == TARGET_NODE &&
        project_of_node(&arena, file_in_folder(path, "node.toml")) != NULL) {
        complain_through(status_take_complaint);
        (void)examined_open(&e, path, NULL, 0);
        examined_close(&e);
        complain_through(NULL);
    }
    mk_arena_done(&arena);
    return status_lacks_code;
}

static void status_parse(struct status_input *in, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"node", 'n', "NODE", "Ask only this node", .text = &in->node},
        {"key", 'k', "FILE", "Ask with the operator's key or a node's, to see who the clients are",
         .text = &in->key},
        {"verbose", 'v', NULL,
         "Print every detail, with full ids, missed turns, and each member's view of the roster",
         .given = &in->verbose},
        OPTION_TIMEOUT(in, "all answers"),
        {0},
    };
    const struct syntax syntax = {
        .usage = "[FILE]",
        .options = options,
        .json = JSON_ONE,
        .most = 1,
    };
    struct words w;

    parse_command(&w, &syntax, argc, argv);
    in->file = w.v[0];
    in->json = w.json;
    in->deadline = deadline_in(in->timeout_ms);
    in->detail = in->verbose ? STATUS_VERBOSE : in->node == NULL ? STATUS_BRIEF : STATUS_USUAL;
    if (in->file == NULL && in->node == NULL)
        in->file = target_default_agent(".");
    if (in->file != NULL && in->node == NULL &&
        (status_needs_program(in->file) || target_kind_of(target_file(in->file)) == TARGET_NODE)) {
        in->node = in->directory = in->file; /* no single readable file describes what it runs */
        in->file = NULL;
    }
    if (in->file == NULL && in->node != NULL)
        (void)target_file(in->node); /* it learns the names of a node's directory */
    if (in->file == NULL && in->node == NULL)
        wrong_usage("expected a coalition file or --node");
}

static void status_ask(struct mk_network *net, struct mk_status_answer *v, size_t n,
                       uint32_t timeout_ms, json_t *nodes)
{
    mk_node_ask_all(net, v, n, timeout_ms);
    for (size_t i = 0; i < n; i++) {
        json_array_append_new(nodes, health_node(&v[i]));
        mk_buf_done(&v[i].json);
    }
}

/* --- what the coalition spans -------------------------------------------------------------- */

/** What the nodes that answered say of one component. */
struct seen {
    long long nodes; /* of its members, whatever they run */
    long long answered, commit, behind, certified_ms, uncertified_ms;
    const char *leader, *why;
    const char *other;                  /* another deployment of it, that members run */
    json_t *caps;                       /* as the member that is furthest has them; lent */
    const struct mk_code_problem *code; /* why a node does not run its WebAssembly module */
    const char *code_peer;              /* that node */
};

/** How far any of them shows a certificate of that surface. */
static long long status_certified_to(const json_t *nodes, const char *stable_id,
                                     const char *surface)
{
    const json_t *node, *c, *x;
    size_t i, k, m;
    long long to = 0;

    json_array_foreach(nodes, i, node)
    {
        json_array_foreach(json_object_get(node, "components"), k, c)
        {
            if (strcmp(text_at(c, "stable_id"), stable_id) != 0)
                continue;
            json_array_foreach(json_object_get(c, "surfaces"), m, x)
            {
                if (strcmp(text_at(x, "surface"), surface) == 0 &&
                    number_of(x, "certified_index") > to)
                    to = number_of(x, "certified_index");
            }
        }
    }
    return to;
}

static void status_look_at(struct seen *s, const json_t *nodes, const json_t *c)
{
    long long commit = number_of(c, "commit");
    const json_t *surface;
    size_t i;

    if (commit >= s->commit)
        s->caps = json_object_get(c, "caps");
    s->behind = s->answered == 0 || commit < s->behind ? commit : s->behind;
    s->commit = commit > s->commit ? commit : s->commit;
    s->answered++;
    if (json_is_string(json_object_get(c, "leader")))
        s->leader = text_at(c, "leader");
    if (text_at(c, "why")[0] != '\0')
        s->why = text_at(c, "why");
    json_array_foreach(json_object_get(c, "surfaces"), i, surface)
    {
        long long waits = number_of(surface, "uncertified_ms");

        if (number_of(surface, "certified_time_ms") > s->certified_ms)
            s->certified_ms = number_of(surface, "certified_time_ms");
        if (waits > s->uncertified_ms &&
            number_of(surface, "index") >
                status_certified_to(nodes, text_at(c, "stable_id"), text_at(surface, "surface")))
            s->uncertified_ms = waits;
    }
}

/* What a single member says is still printed under its node. */
static void status_prefer_quorum(struct seen *s, const struct health *h)
{
    s->commit = (long long)h->verdict.commit;
    s->behind = s->behind > 0 ? s->behind : 0;
    s->leader = json_string_value(json_object_get(h->best->component, "leader"));
    s->caps = json_object_get(h->best->component, "caps");
    if (mk_reports_deny(&h->reports, "why"))
        s->why = NULL;
}

static struct seen status_survey(const json_t *nodes, const struct health *h,
                                 const struct mk_reference *r)
{
    struct seen s = {0};
    const struct mk_component_status *c;

    for (const struct health_member *m = h->members; m < h->members + h->n; m++) {
        s.nodes += json_object_get(m->node, "error") == NULL;
        if (s.code == NULL) {
            s.code = mk_peer_code_problem(m->status, &r->deployment);
            s.code_peer = m->address.p;
        }
        for (size_t i = 0; (c = mk_peer_component_at(m->status, i)) != NULL; i++) {
            if (c == m->said)
                status_look_at(&s, nodes, c->json);
            else if (mk_id_eq(&c->stable_id, &r->stable_id))
                s.other = text_at(c->json, "deployment");
        }
    }
    if (mk_reports_say_simplex(&h->reports) && h->verdict.majority)
        status_prefer_quorum(&s, h);
    return s;
}

static json_t *status_reason_not_run(const struct seen *s)
{
    const char *verb = s->nodes == 1 ? "is" : "are";

    if (s->code == NULL)
        return json_sprintf("%lld of its hosts %s up, and none runs it", s->nodes, verb);
    return json_sprintf("%lld of its hosts %s up, and none runs it: %.16s %s", s->nodes, verb,
                        s->code_peer, s->code->text);
}

static json_t *status_reason_of(const struct health *h, const struct seen *s)
{
    const char *why = h->n == 0         ? "the file names none of its members"
                      : s->answered > 0 ? h->verdict.why
                      : s->other != NULL
                          ? "its members run another deployment of it than the file's"
                          : "no member answered";
    const char *more = s->other != NULL && s->answered == 0 ? s->other : s->why;
    const char *between = s->answered > 0 ? "; " : ": ";

    if (h->n == 0 && h->verdict.retired)
        return json_string(h->verdict.why);
    if (s->nodes > 0 && s->answered == 0 && s->other == NULL)
        return status_reason_not_run(s);
    return json_sprintf("%s%s%s", why, why[0] != '\0' && more != NULL ? between : "",
                        more != NULL ? more : "");
}

static bool status_reports_stall(const struct health *h)
{
    for (unsigned i = 0; i < h->n; i++)
        if (h->members[i].said->stall.is_reported)
            return true;
    return false;
}

static json_t *status_spanned_one(const struct component *c, const struct health *h,
                                  const json_t *nodes)
{
    struct seen s = status_survey(nodes, h, &c->reference);
    json_t *o = json_object();

    json_object_set_new(o, "component", json_text(c->reference.label));
    json_object_set_new(o, "stable_id", json_id(&c->reference.stable_id));
    json_object_set_new(o, "module", json_boolean(c->is_module));
    json_object_set_new(o, "members", json_integer(h->n));
    json_object_set_new(o, "voting", json_integer(h->verdict.voting));
    json_object_set_new(
        o, "available",
        json_boolean(h->verdict.majority && !h->verdict.edited && !h->verdict.writes_blocked));
    json_object_set_new(o, "stalled",
                        json_boolean(h->verdict.writes_blocked && status_reports_stall(h)));
    json_object_set_new(o, "answered", json_integer(s.answered));
    json_object_set_new(o, "leader", s.leader != NULL ? json_string(s.leader) : json_null());
    json_object_set_new(o, "commit", s.answered > 0 ? json_integer(s.commit) : json_null());
    json_object_set_new(o, "lag", s.answered > 0 ? json_integer(s.commit - s.behind) : json_null());
    json_object_set_new(o, "certified_ms",
                        s.certified_ms > 0 ? json_integer(s.certified_ms) : json_null());
    json_object_set_new(o, "lag_ms", s.answered > 0 ? json_integer(s.uncertified_ms) : json_null());
    if (h->best != NULL && json_object_get(h->best->component, "trust") != NULL)
        json_object_set(o, "trust", json_object_get(h->best->component, "trust"));
    json_object_set_new(o, "why", status_reason_of(h, &s));
    json_object_set_new(o, "conflict", status_conflict_of(h, &c->reference.trust));
    json_object_set_new(o, "results_differ", status_results_of(h));
    json_object_set_new(o, "health", status_health_of(h, &c->reference.trust));
    status_programs_add(json_object_get(o, "health"), h, !c->is_module);
    if (h->verdict.retired)
        json_object_set_new(o, "retired", json_true());
    else if (s.caps != NULL)
        json_object_set(o, "caps", s.caps);
    return o;
}

/* A node that is on several committees is listed once. */
static void status_list_node(json_t *nodes, const struct health_member *m)
{
    const json_t *node;
    size_t i;

    json_array_foreach(nodes, i, node)
    {
        if (mk_str_is(m->address, text_at(node, "address")))
            return;
    }
    json_array_append(nodes, m->node);
}

/* The other members of a node's retired committee may leave, so its health does not count. */
static void status_put_generation(json_t *o, const struct examined *e,
                                  const struct examined_committee *c, const struct health *h)
{
    const bool of_node = e->node.generations.config != NULL || e->node.generations.n > 0;

    if (h->best != NULL)
        json_object_set(o, "deployment", json_object_get(h->best->component, "deployment"));
    else if (c->has_successor || c->of_release)
        json_object_set_new(o, "deployment", json_id(&c->component.reference.deployment));
    if (!flag_at(o, "retired") && health_is_retired(h))
        json_object_set_new(o, "retiring", json_true());
    if (of_node && health_is_retired(h))
        json_object_set_new(o, "needed", json_false());
}

/* The key is only for status_print_spanned(), and never in the output of --json. */
static void status_put_advice(json_t *o, const struct examined *e, const struct health *h)
{
    struct mk_arena arena = {0};
    const char *advice = status_missed_successor(h, &e->node, &arena);

    if (advice != NULL)
        json_object_set_new(o, "advice", mk_json_string(advice));
    mk_arena_done(&arena);
}

/* Like the advice, it is only for status_print_spanned(). */
static void status_put_revision(json_t *o, const struct health *h)
{
    if (h->best != NULL)
        mk_json_u64(o, "revision", mk_reported_revision_of(h->best->said).in_force);
}

/** Asks the present members of every component, and appends them to nodes. */
static json_t *status_spanned_of(const struct status_input *in, const struct examined *e,
                                 uint32_t timeout_ms, json_t *nodes)
{
    struct mk_survey *survey = examined_survey(e, timeout_ms, /* probes= */ true);
    json_t *list = json_array();

    for (size_t i = 0; i < e->n; i++) {
        struct health h;
        json_t *o;

        examined_health(&h, e, survey, i);
        for (unsigned k = 0; k < h.n; k++)
            status_list_node(nodes, &h.members[k]);
        o = status_spanned_one(&e->v[i].component, &h, nodes);
        json_object_update_new(o, status_ordering_of(&h, &e->v[i].component.reference.trust,
                                                     in->file != NULL ? in->file : in->directory));
        status_put_generation(o, e, &e->v[i], &h);
        if (!in->json && !e->v[i].has_successor)
            status_put_advice(o, e, &h);
        if (!in->json)
            status_put_revision(o, &h);
        json_array_append_new(list, o);
        health_done(&h);
    }
    mk_survey_free(survey);
    return list;
}

static void status_print_progress(const json_t *s)
{
    if (flag_at(s, "retired") && number_of(s, "members") > 0)
        printf(", retired");
    else if (flag_at(s, "retiring"))
        printf(", retired (it still answers lookups)");
    if (number_of(s, "answered") > 0)
        printf(", commit %lld, the last of them %lld entries behind", number_of(s, "commit"),
               number_of(s, "lag"));
    if (number_of(s, "lag_ms") > 0)
        printf(", a commit of %.1f s ago is not certified", (double)number_of(s, "lag_ms") / 1000);
    else if (number_of(s, "answered") > 0 && !flag_at(s, "stalled"))
        printf(", nothing waits for a certificate");
    print_named("%s%s\n", text_at(s, "why")[0] != '\0' ? "; " : "", text_at(s, "why"));
}

static bool status_is_well(const json_t *s)
{
    return flag_at(s, "available") && text_at(s, "why")[0] == '\0' && !flag_at(s, "retired") &&
           !flag_at(s, "retiring");
}

static void status_print_spanned(const struct status_input *in, const json_t *s, const json_t *all)
{
    const bool is_brief = in->detail == STATUS_BRIEF;
    char name[STATUS_NAME_MAX];

    printf("%s %-12s %lld of %lld members answered", flag_at(s, "module") ? "module  " : "organism",
           status_name_among(s, all, name), number_of(s, "answered"), number_of(s, "members"));
    if (is_brief && status_is_well(s))
        printf(number_of(s, "revision") > 0 ? " and vote; commit %lld; revision %lld is in force\n"
                                            : " and vote; commit %lld\n",
               number_of(s, "commit"), number_of(s, "revision"));
    else
        status_print_progress(s);
    if (json_object_get(s, "advice") != NULL)
        printf("  %s\n", text_at(s, "advice"));
    owners_print_trust("  ", s);
    if (is_brief)
        status_print_faults("  ", s);
    else
        status_print_ordering("  ", s);
    status_print_health("  ", s, in->file != NULL ? in->file : in->directory);
    status_print_tight_caps(s);
}

static bool status_none_answered(const json_t *nodes)
{
    for (size_t i = 0; i < json_array_size(nodes); i++)
        if (json_object_get(json_array_get(nodes, i), "error") == NULL)
            return false;
    return true;
}

/** Without --key, a node's own directory has the key. A status, after a complaint. */
static int status_take_key(const struct status_input *in, struct mk_network *net)
{
    if (in->node != NULL)
        node_ask_as_owner(net, in->node);
    return node_ask_with_key(net, in->key);
}

/** One node, named as a member of the file. */
static int status_ask_member(const struct status_input *in, json_t *nodes)
{
    struct mk_status_answer one = {0};
    struct agent a;
    int rv = agent_open(&a, in->file, NULL);

    if (rv == 0)
        rv = node_address(&a, in->file, in->node, &a.arena, &one.address);
    if (rv == 0)
        rv = status_take_key(in, a.net);
    if (rv == 0)
        status_ask(a.net, &one, 1, in->timeout_ms, nodes);
    agent_close(&a);
    return rv;
}

/** Every member of what the file or directory spans. */
static int status_ask_all(const struct status_input *in, const char *path, json_t *nodes,
                          json_t **ret_spanned, const char **ret_advice)
{
    struct examined e;
    int rv = examined_open(&e, path, NULL, left_until(in->deadline));
    const bool advises = rv == 0 && ret_advice != NULL && e.n_agents > 0 && !in->json;
    const uint32_t left_ms = left_until(in->deadline);
    const uint32_t advice_ms =
        advises && e.agents->file.peers.n > 0 ? (uint32_t)mk_min(left_ms / 10, ADVICE_MS_MAX) : 0;

    if (rv == 0 && e.n_agents > 0)
        rv = node_ask_with_key(e.agents->net, in->key);
    if (rv == 0)
        *ret_spanned = status_spanned_of(in, &e, left_ms - advice_ms, nodes);
    if (rv == 0 && advises && status_none_answered(nodes))
        *ret_advice = agent_silence_advice_within(e.agents, advice_ms);
    examined_close(&e);
    return rv;
}

/** The committees of a node that answered. Their other members are not listed. */
static int status_ask_committees(const struct status_input *in, json_t **ret_spanned)
{
    json_t *others = json_array();
    int rv = status_ask_all(in, in->directory, others, ret_spanned, NULL);

    json_decref(others);
    return rv;
}

static int status_ask_one(const struct status_input *in, json_t *nodes)
{
    struct mk_status_answer answer = {0};
    struct mk_arena arena = {0};
    struct mk_fault fault = {{0}};
    struct mk_network *net = NULL;
    struct mk_env *loop = NULL;
    int rv, status = node_address(NULL, NULL, in->node, &arena, &answer.address);

    if (status != 0) {
        mk_arena_done(&arena);
        return status;
    }
    rv = mk_loop_open(&loop, NULL, &fault);
    if (rv == 0)
        rv = mk_network_open(loop, &net, &(struct mk_network_options){0}, &fault);
    status = rv == 0 ? status_take_key(in, net) : complain_of(rv, &fault);
    if (status == 0)
        status_ask(net, &answer, 1, in->timeout_ms, nodes);
    mk_network_close(net);
    mk_loop_free(loop);
    mk_arena_done(&arena);
    return status;
}

/** Prints them, unless the output is JSON. Returns an exit status. */
static int status_conflicts(const struct status_input *in, const json_t *spanned,
                            const json_t *nodes)
{
    const json_t *all =
        spanned != NULL ? spanned : json_object_get(json_array_get(nodes, 0), "components");
    bool found = false, is_fork = false;

    for (size_t i = 0; i < json_array_size(all); i++) {
        const json_t *c = json_array_get(all, i);
        json_t *conflict =
            spanned != NULL ? json_incref(json_object_get(c, "conflict")) : status_conflict_at(c);

        found = found || conflict != NULL;
        is_fork = is_fork || flag_at(conflict, "fork");
        if (!in->json)
            status_print_conflict(text_at(c, "component"), conflict);
        json_decref(conflict);
    }
    if (!found)
        return STATUS_DONE;
    return complain(
        STATUS_CHECK, "%s; fetch the evidence with `coalition conflicts`, and see the runbook",
        is_fork ? "two histories were signed" : "a member signed conflicting statements");
}

/** Likewise for members whose results differ. */
static bool status_results_differ(const struct status_input *in, const json_t *spanned,
                                  const json_t *nodes)
{
    const json_t *node = json_array_get(nodes, 0);
    const json_t *all = spanned != NULL ? spanned : json_object_get(node, "components");
    bool found = false;

    for (size_t i = 0; i < json_array_size(all); i++) {
        const json_t *c = json_array_get(all, i);
        json_t *results = spanned != NULL ? json_incref(json_object_get(c, "results_differ"))
                                          : status_results_at(node, c);
        struct mk_buf text = {0};

        found = found || results != NULL;
        if (results != NULL && !in->json) {
            status_results_text(&text, results, "\n  member ");
            print_named("in %s %.*s\n", text_at(c, "component"), (int)text.n, (const char *)text.p);
        }
        mk_buf_done(&text);
        json_decref(results);
    }
    return found;
}

static bool status_spans(const json_t *spanned, const char *deployment)
{
    for (size_t i = 0; i < json_array_size(spanned); i++) {
        if (strcmp(text_at(json_array_get(spanned, i), "deployment"), deployment) == 0)
            return true;
    }
    return false;
}

/** The answer of the node whose directory was given as FILE; NULL: there is none. */
static const json_t *status_own_node(const struct status_input *in, const json_t *nodes)
{
    const json_t *own = in->directory != NULL ? json_array_get(nodes, 0) : NULL;
    struct generations g;

    if (in->node != NULL)
        return own;
    generations_read(&g, in->file);
    for (size_t i = 0; g.peer.some && i < json_array_size(nodes); i++) {
        if (strcmp(text_at(json_array_get(nodes, i), "peer"), MK_HEX(&g.peer.v)) == 0)
            own = json_array_get(nodes, i);
    }
    generations_done(&g);
    return own;
}

/** A node may run what no readable file describes, such as a release that was deleted. */
static int status_own_verdict(const json_t *spanned, const struct mk_peer_status *own)
{
    const struct mk_component_status *c;

    for (size_t i = 0; (c = mk_peer_component_at(own, i)) != NULL; i++) {
        const char *why = health_own_problem(c);

        if (why != NULL && !status_spans(spanned, MK_HEX(&c->deployment)))
            return complain(STATUS_CHECK, "%s is not available: %s", c->label, why);
    }
    return STATUS_DONE;
}

/** Nodes answered: can clients use every committee that the file names? */
static int status_verdict(const struct status_input *in, const json_t *spanned,
                          const struct mk_peer_status *own)
{
    const json_t *s, *failed = NULL;
    long long answered = 0;
    size_t i;

    json_array_foreach(spanned, i, s)
    {
        answered += number_of(s, "answered");
        if (failed == NULL && number_of(s, "members") > 0 && !flag_at(s, "available") &&
            !json_is_false(json_object_get(s, "needed")))
            failed = s;
    }
    if (failed == NULL)
        return status_own_verdict(spanned, own);
    if (answered == 0)
        return complain(STATUS_CHECK, "no node that answered runs a component of %s",
                        in->file != NULL ? in->file : in->directory);
    return complain(STATUS_CHECK, "%s is not available: %s%s", text_at(failed, "component"),
                    text_at(failed, "why"),
                    2 * number_of(failed, "answered") <= number_of(failed, "members")
                        ? "; " HEALTH_FORK_ADVICE
                        : "");
}

/* Where a single node was asked for, it comes first. */
static void status_print_all(const struct status_input *in, const json_t *spanned,
                             const json_t *nodes, const struct mk_peer_status *own)
{
    /* Without the committees' lines, only a node's details show their warnings. */
    const enum status_detail detail =
        in->detail == STATUS_BRIEF && spanned == NULL ? STATUS_USUAL : in->detail;
    struct present node;

    /* It lists whatever it can read. */
    (void)present_read(&node, in->file != NULL ? in->file : in->node, NULL);
    for (size_t i = 0; in->node == NULL && i < json_array_size(spanned); i++)
        status_print_spanned(in, json_array_get(spanned, i), spanned);
    for (size_t i = 0; i < json_array_size(nodes); i++)
        status_print_node(json_array_get(nodes, i), detail, &node);
    for (size_t i = 0; in->node != NULL && i < json_array_size(spanned); i++)
        status_print_spanned(in, json_array_get(spanned, i), spanned);
    status_print_proposals(own, node.dir);
    if (detail == STATUS_BRIEF)
        puts("Add --verbose for the details.");
    present_done(&node);
}

int cmd_status(int argc, char **argv)
{
    struct status_input in = {.timeout_ms = TIMEOUT_MS_DEFAULT};
    json_t *nodes = json_array(), *spanned = NULL;
    const char *advice = "check that the node runs and is reachable";
    struct mk_peer_status *own;
    int rv;

    status_parse(&in, argc, argv);
    if (in.node == NULL)
        rv = status_ask_all(&in, in.file, nodes, &spanned, &advice);
    else
        rv = in.file != NULL ? status_ask_member(&in, nodes) : status_ask_one(&in, nodes);
    if (rv == 0 && in.directory != NULL && !status_lacks_code && !status_none_answered(nodes))
        rv = status_ask_committees(&in, &spanned);
    own = rv == 0 ? mk_peer_status_of(status_own_node(&in, nodes)) : NULL;
    if (rv == 0 && in.json)
        print_report(json_pack("{s:O, s:O*}", "nodes", nodes, "spanned", spanned));
    else if (rv == 0)
        status_print_all(&in, spanned, nodes, own);
    if (rv == 0 && status_none_answered(nodes))
        rv = complain(STATUS_TIMEOUT, "no node answered; %s", advice);
    if (rv == 0)
        rv = status_conflicts(&in, spanned, nodes);
    if (rv == 0 && status_results_differ(&in, spanned, nodes))
        rv = complain(STATUS_CHECK, "the members' results differ; " STATUS_RESULTS_ADVICE);
    else if (rv == 0)
        rv = status_verdict(&in, spanned, own);
    mk_peer_status_free(own);
    json_decref(nodes);
    json_decref(spanned);
    return rv;
}
