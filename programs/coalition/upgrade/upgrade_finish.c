/* upgrade_finish.c - `coalition upgrade NODE --finish`: proposes that the node's committees begin
 * the rules that it runs, without the hosts that hold them back (host/finish_kind.h). */
#include "confirm.h"
#include "host/finish_kind.h"
#include "host/host_change.h"
#include "node/host_owner.h"
#include "upgrade/upgrade.h"

#include <internal/cleanup.h>
#include <internal/levels.h>
#include <internal/libc.h>
#include <internal/restarts.h>
#include <mosaik/text.h>

#include <stdio.h>
#include <string.h>

static void finish_put_effects(const struct proposal_site *s, struct mk_buf *text,
                               struct mk_proposal_committees all, const struct finish_goal *goals)
{
    for (size_t i = 0; i < all.n; i++) {
        const struct mk_component_status *c = proposal_site_component(s, &all.v[i].deployment);
        const json_t *late = json_object_get(c->json, "held_back_by");
        MK_AUTO_ARENA(arena);

        if (c == &mk_no_component)
            continue;
        mk_buf_printf(text, "%s begins protocol %u", c->label, goals[i].protocol);
        if (goals[i].revision > 0)
            mk_buf_printf(text, " and revision %u", goals[i].revision);
        for (size_t k = 0, n = 0; k < json_array_size(late); k++) {
            const char *hex = json_string_value(json_array_get(late, k));
            struct mk_peer peer;

            if (hex != NULL && mk_peer_unhex(&peer, mk_str_of(hex)) == 0)
                mk_buf_printf(text, ", %s%s", n++ == 0 ? "without " : "",
                              proposal_site_name(s, &peer, &arena));
        }
        mk_buf_put_str(text, ".\n");
    }
    mk_buf_put_str(text, "A host that lacks these rules has no vote and gets no new data until its "
                         "owner upgrades it. "
                         "This cannot be undone.\n");
}

static int finish_describe(const struct proposal_site *s, struct mk_buf *text,
                           const struct mk_proposal_view *v, struct mk_bytes,
                           struct mk_fault *reterr)
{
    MK_AUTO_ARENA(arena);
    struct finish_goals goals;

    MK_TRY(finish_kind_read(&goals, &v->record.header, &arena, reterr));
    finish_put_effects(s, text, v->record.header.committees, goals.v);
    return 0;
}

const struct proposal_text finish_text = {&finish_kind, finish_describe};

static struct finish_goal finish_goal_of(const struct mk_peer_status *node,
                                         const struct mk_id *deployment)
{
    const bool is_module = mk_peer_code(node, deployment) != NULL;
    const uint64_t known = mk_reported_revision_of(mk_peer_component(node, deployment)).known;

    return (struct finish_goal){(uint16_t)node->newest_protocol, is_module ? 0 : (uint16_t)known};
}

static int finish_order(const void *a, const void *b)
{
    return mk_id_cmp(&((const struct mk_proposal_committee *)a)->deployment,
                     &((const struct mk_proposal_committee *)b)->deployment);
}

/* No host holds anything back. That is a success only if the node's newest rules are in force. */
static int finish_report_nothing(const struct mk_peer_status *node, const char *component,
                                 bool json)
{
    const struct mk_component_status *c;
    size_t n = 0;

    if (node->newest_protocol < MK_PROTOCOL_NEWEST)
        return complain(STATUS_CHECK, "your node runs an older program; upgrade it first");
    for (size_t i = 0; (c = mk_peer_component_at(node, i)) != NULL; i++) {
        if (c->has_ended || (component != NULL && strcmp(component, c->label) != 0))
            continue;
        if (c->protocol < node->newest_protocol ||
            (c->awaits_revision && mk_peer_code(node, &c->deployment) == NULL))
            return complain(STATUS_CHECK,
                            "%s has not begun what your node runs, but your node knows of no host "
                            "that holds it back; see `coalition status`",
                            c->label);
        n++;
    }
    if (n == 0)
        return complain(STATUS_CHECK, "your node does not run %s; see `coalition status`",
                        component != NULL ? component : "any committee");
    if (json)
        print_json(json_pack("{s:n, s:i}", "hash", "missing", 0));
    else
        puts("Nothing is left to finish: what your node runs is in force. `coalition doctor` names "
             "any host that was left out.");
    return 0;
}

static int finish_propose(struct host_owner *o, const char *component, bool yes, bool json)
{
    struct mk_proposal_committee committees[MK_PROPOSAL_COMMITTEES_MAX];
    struct finish_goal goals[MK_PROPOSAL_COMMITTEES_MAX];
    struct mk_proposal_committees all = {committees, 0};
    const struct mk_component_status *c;
    struct mk_proposal_view v = {};
    MK_AUTO_BUF(effects);

    MK_TRY(host_owner_read_status(o));
    for (size_t i = 0; (c = mk_peer_component_at(o->site.status, i)) != NULL; i++) {
        if (c->has_ended || json_object_get(c->json, "held_back_by") == NULL ||
            (component != NULL && strcmp(component, c->label) != 0))
            continue;
        if (all.n == MK_PROPOSAL_COMMITTEES_MAX)
            return complain(STATUS_USAGE, "a proposal names at most %u committees; use --component",
                            MK_PROPOSAL_COMMITTEES_MAX);
        committees[all.n++] = (struct mk_proposal_committee){c->deployment};
    }
    if (all.n == 0)
        return finish_report_nothing(o->site.status, component, json);
    mk_sort(committees, all.n, sizeof *committees, finish_order); /* so owners propose the same */
    for (size_t i = 0; i < all.n; i++)
        goals[i] = finish_goal_of(o->site.status, &committees[i].deployment);
    finish_put_effects(&o->site, &effects, all, goals);
    if (!json)
        printf("%s", mk_buf_text(&effects));
    MK_TRY(confirm(yes, "This proposes and agrees to go on without those hosts."));
    MK_TRY(host_owner_consent(
        o, &v, &finish_kind, all,
        mk_encode_in(&o->arena, &finish_goals_type, &(struct finish_goals){goals, all.n})));
    if (json)
        print_json(
            json_pack("{s:o, s:I}", "hash", json_id(&v.hash), "missing", (json_int_t)v.missing));
    else
        host_owner_print_consent(&v);
    return 0;
}

int upgrade_finish(const char *dir, const char *component, bool yes, bool json)
{
    struct host_owner o = {};
    int status = host_owner_open(&o, dir);

    if (status == 0)
        status = finish_propose(&o, component, yes, json);
    host_owner_close(&o);
    return status;
}
