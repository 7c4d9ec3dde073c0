/* host_quorum.c - `coalition host quorum NODE two-thirds`: proposes to raise the quorum of the
 * committees that the owner's node runs. */
#include "confirm.h"
#include "host.h"
#include "change_text.h"
#include "operate/owners.h"
#include "quorum_consent.h"
#include "health.h"
#include "target.h"

#include <mosaik/text.h>

#include <stdio.h>
#include <string.h>

struct raising {
    struct words words;
    const char *components[HOST_LIST_MAX];
    unsigned n_components;
    bool yes, found[HOST_LIST_MAX];
    struct host_owner owner;
    json_t *labels;
    struct owners_effects effects;
    struct mk_proposal_committee committees[MK_PROPOSAL_COMMITTEES_MAX];
    size_t n, n_trusting; /* the latter have trust = "all" */
};

static bool raise_is_chosen(struct raising *r, const struct mk_component_status *component)
{
    bool named = r->n_components == 0;

    if (component->has_ended)
        return false;
    for (unsigned i = 0; i < r->n_components; i++) {
        if (strcmp(r->components[i], component->label) == 0)
            named = r->found[i] = true;
    }
    return named;
}

static int raise_add_committee(struct raising *r, const struct mk_component_status *component)
{
    const struct mk_tolerance now = owners_tolerance(component);
    const struct mk_tolerance next = mk_tolerance_of(MK_TRUST_TWO_THIRDS, now.members);
    struct mk_proposal_committee c = {component->deployment, component->epoch};
    int status;

    if (now.rule == MK_TRUST_ALL) {
        r->n_trusting++;
        return complain(r->n_components > 0 ? STATUS_CHECK : STATUS_DONE,
                        "%s%s lacks trust = \"majority\"; %s",
                        r->n_components > 0 ? "" : "warning: ", component->label,
                        target_kind_of(r->words.v[0]) == TARGET_SOCIETY
                            ? "a society takes it with its third host, and `coalition society "
                              "quorum` lets you agree in advance"
                            : "with three members, `coalition committee --trust --quorum "
                              "two-thirds` gives it both");
    }
    if (now.rule != MK_TRUST_MAJORITY || mk_id_is_zero(&c.deployment))
        return 0;
    status = owners_can_take(component, MK_TRUST_TWO_THIRDS);
    if (status != 0)
        return status;
    if (r->n == MK_PROPOSAL_COMMITTEES_MAX)
        return complain(STATUS_USAGE, "a proposal names at most %u committees; use --component",
                        MK_PROPOSAL_COMMITTEES_MAX);
    r->committees[r->n++] = c;
    json_array_append_new(r->labels, json_string(component->label));
    owners_effects_add(&r->effects, component->label, &now, &next);
    return 0;
}

static int raise_plan(struct raising *r)
{
    int status = host_owner_read_status(&r->owner);
    const struct mk_peer_status *node = r->owner.site.status;
    const struct mk_component_status *c;

    for (size_t i = 0; status == 0 && (c = mk_peer_component_at(node, i)) != NULL; i++) {
        if (raise_is_chosen(r, c))
            status = raise_add_committee(r, c);
    }
    for (unsigned i = 0; status == 0 && i < r->n_components; i++) {
        if (!r->found[i])
            status = complain(STATUS_USAGE,
                              "--component %s: your node runs no such committee; `coalition "
                              "status` lists them",
                              r->components[i]);
    }
    if (status == 0 && r->n == 0 && (r->n_trusting > 0 || mk_peer_component_at(node, 0) == NULL))
        return complain(STATUS_CHECK, "your node runs no committee whose quorum can be raised");
    return status;
}

static int raise_propose(struct raising *r)
{
    struct mk_proposal_view v = {0};
    int status = 0;

    if (r->n > 0)
        status = confirm(r->yes, "This proposes and agrees to raise the quorum, permanently.");
    if (status == 0 && r->n > 0)
        status = host_owner_consent(&r->owner, &v, &quorum_kind,
                                    (struct mk_proposal_committees){r->committees, r->n},
                                    (struct mk_bytes){});
    if (status != 0)
        return status;
    if (r->words.json)
        print_json(json_pack("{s:o?, s:O, s:I}", "hash", r->n > 0 ? json_id(&v.hash) : NULL,
                             "components", r->labels, "missing", (json_int_t)v.missing));
    else if (r->n == 0)
        puts("Two thirds sign already.");
    else
        host_owner_print_consent(&v);
    return 0;
}

int cmd_host_quorum(int argc, char **argv)
{
    struct raising r = {0};
    const struct cli_option options[] = {
        {"component", 'c', "C",
         "Only of this committee; may be repeated (default: all that your node runs)",
         .text = r.components, .count = &r.n_components, .max = HOST_LIST_MAX},
        OPTION_YES(&r.yes),
        {0},
    };
    const struct syntax syntax = {
        .usage = "NODE QUORUM", .options = options, .json = JSON_ONE, .least = 2, .most = 2};
    struct mk_buf effects = {0};
    int status;

    parse_command(&r.words, &syntax, argc, argv);
    if (strcmp(r.words.v[1], "two-thirds") != 0)
        wrong_usage("QUORUM must be two-thirds; a quorum is never lowered");
    r.labels = json_array();
    status = host_owner_open(&r.owner, r.words.v[0]);
    if (status == 0)
        status = raise_plan(&r);
    owners_effects_finish(&r.effects, &effects);
    if (status == 0 && !r.words.json)
        printf("%s", mk_buf_text(&effects));
    if (status == 0)
        status = raise_propose(&r);
    mk_buf_done(&effects);
    json_decref(r.labels);
    host_owner_close(&r.owner);
    return status;
}
