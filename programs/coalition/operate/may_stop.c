/* may_stop.c - see may_stop.h. */
#include "may_stop.h"
#include "health.h"
#include "host_names.h"
#include "node_address.h"
#include "status_ordering.h"
#include "target.h"

#include <internal/following.h>
#include <mosaik/loop.h>
#include <mosaik/node.h>

#include <stdio.h>
#include <string.h>

#define MAY_STOP_LOOK_MS 3000u
#define MAY_STOP_BRIEF_MS 1500u /* the owner has decided already, and waits for the stop */
#define MAY_STOP_AGAIN_MS 250u

struct may_stop {
    struct mk_arena arena;
    struct mk_env *loop;
    struct mk_network *net;
    struct mk_str address;
    const char *node; /* as it was typed */
};

/** One of the node's committees, with the other members that can work without it. */
struct may_stop_count {
    const struct health *h;
    const struct mk_component_status *own;
    const struct mk_peer *peer;
    bool works[MK_ROSTER_MAX];
    size_t n_working, needed;
    json_t *absent; /* [{peer, host_name?, why}] */
};

static bool may_stop_has_fault(const json_t *faults, const struct mk_peer *peer, const char *kind)
{
    for (size_t i = 0; i < json_array_size(faults); i++) {
        if (strcmp(text_at(json_array_get(faults, i), "peer"), MK_HEX(peer)) == 0 &&
            strcmp(text_at(json_array_get(faults, i), "kind"), kind) == 0)
            return true;
    }
    return false;
}

/* NULL: it works. Its own word is not enough, so the others' reports of its conduct count too. */
static const char *may_stop_why_absent(const struct may_stop_count *c, unsigned i,
                                       const json_t *faults)
{
    const struct health_member *m = &c->h->members[i];
    const struct mk_peer *peer = &c->h->verdict.members[i].peer;

    if (m->status == NULL)
        return "does not answer";
    if (m->component == NULL)
        return "does not run it";
    if (m->said->is_blocked_by_disk || m->said->is_disk_full)
        return "has a full disk";
    if (!c->h->verdict.members[i].votes)
        return "has no vote";
    if (may_stop_has_fault(faults, peer, "conflict"))
        return "has signed conflicting statements";
    if (may_stop_has_fault(faults, peer, "not_signing") ||
        may_stop_has_fault(faults, peer, "silent") || m->said->is_undecided_own)
        return "does not sign";
    /* The node was asked before the others, so a member that keeps up has all of that. */
    if (m->said->not_caught_up[0] != '\0' || m->said->applied < c->own->commit)
        return "has not caught up";
    return NULL;
}

static void may_stop_count_members(struct may_stop_count *io, const char *node)
{
    json_t *ordering = status_ordering_of(io->h, &io->own->trust.in_files, node);

    for (unsigned i = 0; i < io->h->n; i++) {
        const struct mk_peer *peer = &io->h->verdict.members[i].peer;
        const char *why = may_stop_why_absent(io, i, json_object_get(ordering, "faults"));
        json_t *row;

        if (mk_peer_eq(peer, io->peer))
            continue;
        io->works[i] = why == NULL;
        io->n_working += why == NULL;
        if (why == NULL)
            continue;
        row = json_pack("{s:o,s:s}", "peer", json_id(peer), "why", why);
        health_put_name(row);
        json_array_append_new(io->absent, row);
    }
    json_decref(ordering);
}

static bool may_stop_has_link(const struct may_stop_count *c, unsigned from, unsigned to)
{
    return mk_component_links_without(c->h->members[from].said, &c->h->verdict.members[to].peer,
                                      c->peer);
}

/* One member that reaches enough others can lead them. */
static bool may_stop_stay_linked(const struct may_stop_count *c)
{
    for (unsigned a = 0; a < c->h->n; a++) {
        size_t votes = 1;

        for (unsigned b = 0; b < c->h->n; b++)
            votes +=
                b != a && c->works[b] && may_stop_has_link(c, a, b) && may_stop_has_link(c, b, a);
        if (c->works[a] && votes >= c->needed)
            return true;
    }
    return false;
}

/* Appends nothing if the node may stop. */
static void may_stop_explain(struct mk_buf *out, const struct may_stop_count *c)
{
    const json_t *row;
    size_t i;

    if (c->n_working >= c->needed) {
        if (!c->own->is_settled)
            mk_buf_put_str(out, "a member is being added or removed");
        else if (!may_stop_stay_linked(c))
            mk_buf_put_str(out, "too few of the others are linked without this host; they need a "
                                "relay, or an address that the rest can dial");
        return;
    }
    mk_buf_printf(out, "its quorum is %zu of %zu hosts, and %zu other%s", c->needed,
                  c->own->roster.n, c->n_working, c->n_working == 1 ? " works" : "s work");
    json_array_foreach(c->absent, i, row)
    {
        const char *name = json_string_value(json_object_get(row, "host_name"));

        mk_buf_printf(out, name != NULL ? "%s%s %s" : "%s%.16s %s", i == 0 ? ": " : ", ",
                      name != NULL ? name : text_at(row, "peer"), text_at(row, "why"));
    }
}

static json_t *may_stop_judge(const struct may_stop *s, const struct health *h,
                              const struct mk_component_status *own, const struct mk_peer *peer)
{
    struct may_stop_count c = {h, own, peer, .absent = json_array(),
                               .needed = mk_max(own->trust.quorum, own->roster.n / 2 + 1)};
    struct mk_buf why = {0};
    json_t *verdict;

    may_stop_count_members(&c, s->node);
    may_stop_explain(&why, &c);
    verdict = json_pack("{s:s,s:b,s:I,s:I,s:o,s:s}", "component", own->label, "may_stop",
                        why.n == 0, "needed", (json_int_t)c.needed, "others",
                        (json_int_t)c.n_working, "absent", c.absent, "why", mk_buf_text(&why));
    mk_buf_done(&why);
    return verdict;
}

/* A member that has no vote, or whose committee has ended, is missed by nobody. */
static bool may_stop_counts(const struct mk_component_status *c)
{
    return mk_component_votes(c) && !c->is_retired && !c->has_ended;
}

static struct mk_reference may_stop_reference(const struct may_stop *s,
                                              const struct mk_component_status *c)
{
    return (struct mk_reference){.label = mk_str_of(c->label),
                                 .stable_id = c->stable_id,
                                 .has_version0 = c->has_first_roster,
                                 .roster = {.epoch = 1, .peers = c->first_roster},
                                 .deployment = c->deployment,
                                 .trust = c->trust.in_files,
                                 .addresses = &s->address,
                                 .n_addresses = 1};
}

static json_t *may_stop_survey(const struct may_stop *s, const struct mk_peer_status *node,
                               uint32_t look_ms)
{
    struct mk_survey *survey = mk_survey_new(s->net);
    const struct mk_component_status *c;
    json_t *verdicts = json_array();
    size_t n = 0;

    for (size_t i = 0; (c = mk_peer_component_at(node, i)) != NULL; i++) {
        const struct mk_reference r = may_stop_reference(s, c);

        if (!may_stop_counts(c))
            continue;
        mk_survey_add(survey, &r);
        mk_survey_know_roster(survey, n++,
                              &(struct mk_roster){.epoch = c->epoch, .peers = c->roster});
    }
    mk_survey_ask(survey, look_ms);
    for (size_t i = 0; (c = mk_peer_component_at(node, i)) != NULL; i++) {
        const struct mk_reference r = may_stop_reference(s, c);
        struct health h;

        if (!may_stop_counts(c))
            continue;
        health_read(&h, survey, json_array_size(verdicts), &r, /* any_deployment= */ false);
        json_array_append_new(verdicts, may_stop_judge(s, &h, c, &node->peer));
        health_done(&h);
    }
    mk_survey_free(survey);
    return verdicts;
}

/** A verdict for each committee in which the node votes; given. NULL: it does not answer. */
static json_t *may_stop_ask(const struct may_stop *s, uint32_t look_ms)
{
    struct mk_status_answer answer = {.address = s->address};
    struct mk_peer_status *node;
    json_t *said, *verdicts;

    mk_node_ask_all(s->net, &answer, 1, look_ms);
    said = health_node(&answer);
    node = answer.status == 0 ? mk_peer_status_of(said) : NULL;
    verdicts = node != NULL ? may_stop_survey(s, node, look_ms) : NULL;
    mk_peer_status_free(node);
    json_decref(said);
    mk_buf_done(&answer.json);
    return verdicts;
}

static bool may_stop_is_allowed(const json_t *verdicts)
{
    for (size_t i = 0; i < json_array_size(verdicts); i++) {
        if (!flag_at(json_array_get(verdicts, i), "may_stop"))
            return false;
    }
    return verdicts != NULL;
}

static int may_stop_open(struct may_stop *s, const char *node)
{
    struct mk_fault fault = {{0}};
    const int status = node_address(NULL, NULL, node, &s->arena, &s->address);
    int rv;

    s->node = node;
    if (status != 0)
        return status;
    (void)target_file(node); /* it learns the hosts' names */
    rv = mk_loop_open(&s->loop, NULL, &fault);
    if (rv == 0)
        rv = mk_network_open(s->loop, &s->net, &(struct mk_network_options){0}, &fault);
    return complain_of(rv, &fault);
}

static void may_stop_close(struct may_stop *s)
{
    mk_network_close(s->net);
    mk_loop_free(s->loop);
    mk_arena_done(&s->arena);
}

static bool may_stop_never(void *unused)
{
    (void)unused;
    return false;
}

static void may_stop_print(const json_t *verdicts, bool json)
{
    const json_t *v;
    size_t i;

    if (json) {
        print_report(json_pack("{s:b,s:O}", "may_stop", may_stop_is_allowed(verdicts), "committees",
                               verdicts));
        return;
    }
    json_array_foreach(verdicts, i, v)
    {
        if (flag_at(v, "may_stop"))
            printf("%s continues without this host: its quorum is %lld, and %lld others work\n",
                   shown_at(v, "component"), number_of(v, "needed"), number_of(v, "others"));
        else
            printf("%s needs this host: %s\n", shown_at(v, "component"), text_at(v, "why"));
    }
    if (may_stop_is_allowed(verdicts))
        puts("This host may stop now, unless another owner stops theirs at the same time.");
}

int may_stop_command(const char *node, bool waits, uint32_t timeout_ms, bool json)
{
    const uint64_t deadline = deadline_in(timeout_ms);
    struct may_stop s = {0};
    json_t *verdicts = NULL;
    int status = may_stop_open(&s, node);

    for (bool has_said = false; status == 0; has_said = true) {
        json_decref(verdicts);
        verdicts = may_stop_ask(&s, (uint32_t)mk_min(timeout_ms, MAY_STOP_LOOK_MS));
        if (!waits || may_stop_is_allowed(verdicts) || left_until(deadline) <= 1)
            break;
        if (!has_said && !json)
            complain(STATUS_DONE, "waiting until the other hosts can continue without this one");
        mk_loop_run_until(s.loop, may_stop_never, NULL, MAY_STOP_AGAIN_MS);
    }
    if (verdicts != NULL)
        may_stop_print(verdicts, json);
    if (status == 0 && verdicts == NULL)
        status = complain(STATUS_TIMEOUT,
                          "the node does not answer, so nothing is known of its "
                          "committees; run `coalition doctor %s`",
                          node);
    else if (status == 0 && !may_stop_is_allowed(verdicts))
        status = complain(waits ? STATUS_TIMEOUT : STATUS_CHECK,
                          "writes would stop with this host; leave it running%s",
                          waits ? "" : ", or add --wait");
    json_decref(verdicts);
    may_stop_close(&s);
    return status;
}

/* Committees on the same hosts have the same reason, which is said once. */
static void may_stop_warn_of(const json_t *verdicts, size_t first, bool restarts)
{
    const char *why = text_at(json_array_get(verdicts, first), "why");
    struct mk_buf names = {0};
    const json_t *v;
    size_t i;

    json_array_foreach(verdicts, i, v)
    {
        if (strcmp(text_at(v, "why"), why) != 0)
            continue;
        if (i < first)
            return;
        mk_buf_printf(&names, "%s%s", names.n > 0 ? ", " : "", shown_at(v, "component"));
    }
    v = json_array_get(verdicts, first);
    complain(STATUS_DONE, "warning: writes to %s %s; %s", mk_buf_text(&names),
             number_of(v, "others") + 1 < number_of(v, "needed") ? "have stopped already"
             : restarts                                          ? "stop while this host restarts"
                                                                 : "stop with this host",
             why);
    mk_buf_done(&names);
}

static void may_stop_ignore(const char *event, const char *text, enum mk_cause cause)
{
    (void)event;
    (void)text;
    (void)cause;
}

/* Whatever is wrong with the directory must not get in the way of the stop. */
void may_stop_warn(const char *dir, bool restarts)
{
    struct may_stop s = {0};
    json_t *verdicts;

    complain_through(may_stop_ignore);
    verdicts = may_stop_open(&s, dir) == 0 ? may_stop_ask(&s, MAY_STOP_BRIEF_MS) : NULL;
    complain_through(NULL);
    for (size_t i = 0; i < json_array_size(verdicts); i++) {
        if (!flag_at(json_array_get(verdicts, i), "may_stop"))
            may_stop_warn_of(verdicts, i, restarts);
    }
    json_decref(verdicts);
    may_stop_close(&s);
}
