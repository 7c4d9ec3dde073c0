/* host_remove.c - `coalition host remove NODE HOST`: proposes to remove a host from the committees
 * that it shares with the owner's node. In a society, it votes to end the host's membership. */
#include "confirm.h"
#include "host.h"
#include "change_text.h"
#include "host_owner.h"
#include "operate/owners.h"
#include "quorum_consent.h"
#include "health.h"
#include "service_commands.h"
#include "society/society.h"
#include "target.h"

#include <mosaik/text.h>
#include <mosaik/world.h>

#include <stdio.h>
#include <string.h>

/** What only a society's hosts can vote for. */
struct remove_vote {
    const char *reason; /* may be NULL */
    uint32_t timeout_ms;
    bool with_agents, keep_agents, no_hold_tasks, free_space;
};

struct removing {
    struct words words;
    struct remove_vote vote;
    const char *components[HOST_LIST_MAX];
    unsigned n_components;
    bool yes;
    struct host_owner owner;
    json_t *labels;
    struct mk_peer leaves;
    struct mk_proposal_committee committees[MK_PROPOSAL_COMMITTEES_MAX];
    size_t n;
};

static bool remove_is_chosen(const struct removing *r, const struct mk_component_status *component)
{
    bool named = r->n_components == 0;

    for (unsigned i = 0; i < r->n_components; i++)
        named |= strcmp(r->components[i], component->label) == 0;
    return named && !component->has_ended;
}

static int remove_find_host(struct removing *r)
{
    const struct mk_peer_status *node = r->owner.site.status;
    const struct mk_component_status *c;
    struct mk_buf peers = {0};
    int status;

    for (size_t i = 0; (c = mk_peer_component_at(node, i)) != NULL; i++) {
        if (remove_is_chosen(r, c))
            mk_buf_put(&peers, c->roster.v, c->roster.n * sizeof *c->roster.v);
    }
    status = host_change_find(
        &r->leaves, r->words.v[1], proposal_site_present(&r->owner.site)->hosts,
        (struct mk_peers){(const void *)peers.p, peers.n / sizeof(struct mk_peer)});
    mk_buf_done(&peers);
    return status;
}

static int remove_add_committee(struct removing *r, const struct mk_component_status *component)
{
    const size_t least = component->trust.in_force.rule != MK_TRUST_ALL ? MK_TRUST_MEMBERS_MIN : 1;
    struct mk_proposal_committee c = {component->deployment, component->epoch};

    if (!mk_component_lists(component, &r->leaves) || mk_id_is_zero(&c.deployment))
        return 0;
    if (component->roster.n <= least)
        return complain(STATUS_CHECK,
                        "%s needs at least %zu members; a new host can take this one's place with "
                        "`coalition host join --replaces`",
                        component->label, least);
    if (r->n == MK_PROPOSAL_COMMITTEES_MAX)
        return complain(STATUS_USAGE, "a proposal names at most %u committees; use --component",
                        MK_PROPOSAL_COMMITTEES_MAX);
    r->committees[r->n++] = c;
    json_array_append_new(r->labels, json_string(component->label));
    return 0;
}

static int remove_check_named(const struct removing *r, const char *name)
{
    for (size_t i = 0; i < json_array_size(r->labels); i++) {
        if (strcmp(json_string_value(json_array_get(r->labels, i)), name) == 0)
            return 0;
    }
    return complain(STATUS_USAGE,
                    "--component %s: your node shares no such committee with that host; `coalition "
                    "status` lists them",
                    name);
}

static int remove_plan(struct removing *r)
{
    int status = host_owner_read_status(&r->owner);
    const struct mk_peer_status *node = r->owner.site.status;
    const struct mk_component_status *c;

    if (status == 0)
        status = remove_find_host(r);
    for (size_t i = 0; status == 0 && (c = mk_peer_component_at(node, i)) != NULL; i++) {
        if (remove_is_chosen(r, c))
            status = remove_add_committee(r, c);
    }
    for (unsigned i = 0; status == 0 && i < r->n_components; i++)
        status = remove_check_named(r, r->components[i]);
    return status;
}

static int remove_confirm(struct removing *r, const struct mk_proposal_header *h)
{
    struct mk_buf effects = {0};
    struct mk_fault why = {{0}};
    int status;

    host_change_put_effects(&r->owner.site, &effects, h);
    if (host_change_put_services(&r->owner.site, &effects, h, &why) != 0) {
        mk_buf_done(&effects);
        return complain_from(STATUS_CHECK, &why, "%s", why.text);
    }
    fprintf(stderr, "%s", mk_buf_text(&effects));
    mk_buf_done(&effects);
    status = confirm(r->yes, "This proposes and agrees to remove %s from %zu of your committees.",
                     r->words.v[1], r->n);
    return status != 0 ? status : quorum_consent_for_change(&r->owner, h, r->words.json);
}

static int remove_propose(struct removing *r)
{
    struct host_owner *o = &r->owner;
    const struct mk_proposal_record record =
        host_change_propose(&(struct host_change){.leaves = {true, r->leaves}},
                            (struct mk_proposal_committees){r->committees, r->n}, &o->key,
                            mk_wall_ms(o->site.loop), &o->arena);
    const int status = remove_confirm(r, &record.header);
    struct mk_proposal_view v;
    struct mk_fault why = {{0}};
    int rv;

    if (status != 0)
        return status;
    rv = mk_proposals_hand(&o->client, &v, &record, (struct mk_bytes){0}, (struct mk_bytes){0},
                           &o->arena, &why);
    if (rv != 0)
        return host_owner_complain(o, rv, &why);
    if (r->words.json)
        print_json(json_pack("{s:o, s:O, s:I}", "hash", json_id(&v.hash), "components", r->labels,
                             "needed", (json_int_t)v.missing + 1));
    else
        printf("You propose to %.*s.\nWithin %u days, %u more of the owners must run:\n"
               "  coalition host agree NODE %s\n",
               (int)v.summary.n, v.summary.p, HOST_CHANGE_DAYS, v.missing, MK_HEX(&v.hash));
    return 0;
}

/* --- in a society ----------------------------------------------------------------------------- */

static bool remove_has_vote_options(const struct remove_vote *v)
{
    return v->reason != NULL || timeout_was_given() || v->with_agents || v->keep_agents ||
           v->no_hold_tasks || v->free_space;
}

/* A key has always named a member of the committees, also in a society. */
static bool remove_is_vote(const struct removing *r)
{
    const enum target_kind kind = target_kind_of(r->words.v[0]);

    if (r->words.n == 1)
        return true;
    return (kind == TARGET_SOCIETY || kind == TARGET_AGENT) &&
           (!host_change_may_be_key(r->words.v[1]) || remove_has_vote_options(&r->vote));
}

/* The rosters of a society follow its list of members, so the host is taken off that list. */
static int remove_vote(struct removing *r)
{
    const struct remove_vote *v = &r->vote;
    struct mk_arena *a = &r->owner.arena;
    const char *const words[] = {
        v->reason != NULL ? mk_arena_printf(a, "--reason=%s", v->reason) : NULL,
        timeout_was_given() ? mk_arena_printf(a, "--timeout=%u", (v->timeout_ms + 999) / 1000)
                            : NULL,
        v->with_agents ? "--with-agents" : NULL,
        v->keep_agents ? "--keep-agents" : NULL,
        v->no_hold_tasks ? "--no-hold-tasks" : NULL,
        v->free_space ? "--free-space" : NULL,
        r->yes ? "--yes" : NULL,
        "--",
        r->words.n > 1 ? r->words.v[0] : NULL,
        r->words.v[r->words.n - 1]};
    int status;

    if (r->words.n == 1)
        (void)host_default_society();
    if (r->n_components > 0 || r->words.json)
        wrong_usage("--component and --json do not apply to a society's host");
    status = service_commands_forward(&society_host_remove, words, MK_COUNT(words));
    mk_arena_done(a);
    return status;
}

int cmd_host_remove(int argc, char **argv)
{
    struct removing r = {0};
    const struct cli_option options[] = {
        {"component", 'c', "C",
         "Only from this committee; may be repeated (default: all that your node shares with it)",
         .text = r.components, .count = &r.n_components, .max = HOST_LIST_MAX},
        {"reason", 0, "TEXT", "In a society: the reason, which the removed host sees",
         .text = &r.vote.reason, .yields = true},
        {"with-agents", 0, NULL,
         "In a society: also remove its agents and invitees, and theirs, except admins and hosts",
         .given = &r.vote.with_agents, .yields = true},
        {"keep-agents", 0, NULL,
         "In a society: keep them without asking; a script does so by default",
         .given = &r.vote.keep_agents, .yields = true},
        {"no-hold-tasks", 0, NULL,
         "In a society: keep handing out the removed members' tasks, which are otherwise held "
         "back",
         .given = &r.vote.no_hold_tasks, .yields = true},
        {"free-space", 0, NULL,
         "In a society: move the removed members' replaced and deleted notes to the hosts' "
         "archives",
         .given = &r.vote.free_space, .yields = true},
        {"timeout", 0, "S", "In a society: how long to wait for the hosts (default: 10s)",
         .ms = &r.vote.timeout_ms, .yields = true},
        OPTION_YES(&r.yes),
        {0},
    };
    const struct syntax syntax = {
        .usage = "[NODE] HOST", .options = options, .json = JSON_ONE, .least = 1, .most = 2};
    int status;

    parse_command(&r.words, &syntax, argc, argv);
    if (remove_is_vote(&r))
        return remove_vote(&r);
    if (remove_has_vote_options(&r.vote))
        wrong_usage("%s is not a society's directory, so only --component and --yes apply",
                    r.words.v[0]);
    r.labels = json_array();
    status = host_owner_open(&r.owner, r.words.v[0]);
    if (status == 0)
        status = remove_plan(&r);
    if (status == 0)
        status = remove_propose(&r);
    json_decref(r.labels);
    host_owner_close(&r.owner);
    return status;
}
