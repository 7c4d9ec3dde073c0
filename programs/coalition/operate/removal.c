/* removal.c - see removal.h.
 *
 * It speaks to one member, under a fresh key, and believes no other: the liar may lead. The member
 * keeps all that matters, so the command repeats its request until the change is done, also across
 * a restart of the node, and may itself be run again at any time. */
#include "removal.h"
#include "owners.h"
#include "prompt.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define REMOVAL_AGAIN_MS 100u
#define ANSWER_MS 10000u

struct asking {
    const struct removal *r;
    struct mk_str address; /* of the owner's member */
    struct mk_removal_request request;
    struct mk_peer leaving[MK_ROSTER_MAX];
    struct mk_removal_progress progress;
    struct mk_arena arena;
    struct mk_fault told; /* the last note */
    uint64_t deadline;
    bool is_simplex;
};

/* The order goes to standard error too where standard output is JSON. */
static FILE *removal_out(const struct removal *r)
{
    return r->json ? stderr : stdout;
}

static void removal_tell(struct asking *a, const char *note)
{
    if (note[0] == '\0' || strcmp(note, a->told.text) == 0)
        return;
    mk_fault(&a->told, 0, "%s", note);
    fprintf(removal_out(a->r), "%s\n", note);
    fflush(removal_out(a->r));
}

/* Asks until the member answers or refuses. */
static int removal_ask(struct asking *a, enum mk_removal_action action)
{
    const struct removal *r = a->r;
    struct mk_fault fault = {{0}};
    int rv;

    a->request.action = (uint8_t)action;
    mk_arena_done(&a->arena);
    while ((rv = mk_node_remove(r->agent->net, &a->progress, a->address, &a->request, r->key,
                                ANSWER_MS, &a->arena, &fault)) != 0) {
        if (rv != MK_EUNREACHABLE && rv != MK_ETIMEDOUT && rv != MK_ECLOSED)
            return complain_of(rv, &fault);
        if (left_until(a->deadline) <= 1)
            return complain_from(
                STATUS_TIMEOUT, &fault,
                "your member does not answer (%s); start its node, and run the same "
                "command again",
                fault.text);
        removal_tell(a, "your member does not answer; asking again");
        agent_pause(r->agent, REMOVAL_AGAIN_MS);
    }
    removal_tell(a, mk_arena_str(&a->arena, a->progress.note).p);
    return 0;
}

static void removal_try_address(struct asking *a, struct mk_str address)
{
    if (address.n > MK_ID_HEX &&
        strncasecmp(address.p, MK_HEX(&a->r->key->peer), MK_ID_HEX - 1) == 0)
        a->address = mk_arena_str(&a->r->agent->arena, address);
}

/* A member that joined later is not in the file. Others may name a wrong address for it, but the
 * link proves who answers. */
static int removal_find_member(struct asking *a)
{
    const struct mk_reference *reference = a->r->reference;
    struct mk_survey *survey;
    struct health health;

    for (size_t i = 0; i < reference->n_addresses; i++)
        removal_try_address(a, reference->addresses[i]);
    if (a->address.n > 0)
        return 0;
    survey = mk_survey_new(a->r->agent->net);
    mk_survey_add(survey, reference);
    mk_survey_ask(survey, ANSWER_MS);
    health_read(&health, survey, 0, reference, /* any_deployment= */ false);
    for (unsigned i = 0; i < health.n; i++)
        removal_try_address(a, health.members[i].address);
    health_done(&health);
    mk_survey_free(survey);
    if (a->address.n > 0)
        return 0;
    return complain(STATUS_CHECK,
                    "no member with the key %.16s is known; give the key of your own member, and "
                    "see that its node runs",
                    MK_HEX(&a->r->key->peer));
}

static int removal_find_leaving(struct asking *a, unsigned k)
{
    const struct mk_peers *roster = &a->progress.roster.peers;
    struct mk_str word = {a->r->leaving[k], strcspn(a->r->leaving[k], "@")};
    unsigned found = 0;

    if (mk_peer_unhex(&a->leaving[k], word) == 0)
        return 0;
    for (size_t i = 0; i < roster->n; i++) {
        if (strncasecmp(MK_HEX(&roster->v[i]), word.p, word.n) != 0)
            continue;
        a->leaving[k] = roster->v[i];
        found++;
    }
    if (found == 1)
        return 0;
    return complain(STATUS_USAGE,
                    "%s matches %u members of epoch %llu; give the whole id, which `coalition "
                    "status -v` prints",
                    a->r->leaving[k], found, (unsigned long long)a->progress.roster.epoch);
}

/* The owner's member says which quorum and ordering are in force. */
static void removal_describe_effects(struct asking *a)
{
    struct mk_peer_status *node;
    const struct mk_component_status *c;

    (void)mk_peer_status_ask(a->r->agent->net, &node, a->address, ANSWER_MS, NULL);
    c = mk_peer_component(node, &a->request.deployment);
    if (c != NULL) {
        const enum mk_trust_rule rule = c->trust.in_force.rule;
        const struct mk_tolerance now = mk_tolerance_of(rule, a->progress.roster.peers.n);
        const struct mk_tolerance next = mk_tolerance_of(rule, a->progress.next.n);

        owners_warn(&now, &next);
        a->is_simplex = c->is_simplex;
    }
    if (a->is_simplex)
        complain(STATUS_DONE,
                 "note: on Simplex, --force only collects signatures for an ordinary change: no "
                 "member pauses while the owners confirm, and no entry is dropped");
    mk_peer_status_free(node);
}

static void removal_print_order(struct asking *a)
{
    const struct mk_removal_progress *p = &a->progress;
    const struct mk_peers *now = &p->roster.peers;
    FILE *out = removal_out(a->r);

    fprintf(out, "order %s\n  ends epoch %llu after entry %llu: every certified write stays\n",
            MK_HEX(&p->order), (unsigned long long)p->roster.epoch, (unsigned long long)p->entry);
    for (size_t i = 0; i < p->next.n; i++)
        fprintf(out, "  %s  %s\n", mk_roster_has(&p->roster, &p->next.v[i]) ? "stays " : "joins ",
                MK_HEX(&p->next.v[i]));
    for (size_t i = 0; i < now->n; i++)
        if (!mk_peer_among(&now->v[i], p->next.v, p->next.n))
            fprintf(out, "  leaves  %s\n", MK_HEX(&now->v[i]));
    for (size_t i = 0; i < a->request.leaving.n; i++)
        if (mk_peer_among(&a->leaving[i], p->next.v, p->next.n))
            fprintf(out, "  this completes an earlier change; a second order removes %.16s\n",
                    MK_HEX(&a->leaving[i]));
    fflush(out);
    removal_describe_effects(a);
}

static bool removal_is_agreed(const struct asking *a)
{
    if (a->r->order != NULL)
        return strcasecmp(a->r->order, MK_HEX(&a->progress.order)) == 0;
    if (a->r->yes)
        return true;
    if (a->is_simplex)
        return coa_prompt_ask(stdin, "Compare the order with the other owners. Once you confirm, "
                                     "your signature stays valid for this epoch.\nConfirm?");
    return coa_prompt_ask(stdin, "Compare the order with the other owners. Once you confirm, your "
                                 "member signs nothing more until the change is done.\nConfirm?");
}

/* A script that read no answer keeps the request up, so that the order stays the same for --order.
 */
static int removal_decline(struct asking *a)
{
    int status;

    if (a->r->order != NULL)
        return complain(STATUS_CHECK, "that is not the order of --order; compare it with the other "
                                      "owners, and run the command again");
    if (feof(stdin))
        return complain(STATUS_CHECK,
                        "not confirmed; within %u minutes, run the command again with --order %s",
                        MK_REMOVAL_ASK_MS / 60000, MK_HEX(&a->progress.order));
    status = removal_ask(a, MK_REMOVAL_WITHDRAW);
    return status != 0 ? status : complain(STATUS_CHECK, "not confirmed; the request is withdrawn");
}

static int removal_give_up(struct asking *a)
{
    struct mk_fault why = a->told;

    if (a->progress.step == MK_REMOVAL_GATHERING && removal_ask(a, MK_REMOVAL_WITHDRAW) == 0)
        return complain_from(
            STATUS_TIMEOUT, &why,
            "%s; the request is withdrawn: agree on a time with the other owners, and "
            "run the same command together",
            why.text);
    return complain_from(STATUS_TIMEOUT, &why,
                         "not done within %u ms: %s; run the same command again", a->r->timeout_ms,
                         why.text);
}

static void removal_print_done(const struct asking *a)
{
    const struct mk_roster *roster = &a->progress.roster;
    json_t *peers = json_array();

    if (!a->r->json)
        printf("done: the roster of epoch %llu is\n", (unsigned long long)roster->epoch);
    for (size_t i = 0; i < roster->peers.n; i++) {
        json_array_append_new(peers, json_string(MK_HEX(&roster->peers.v[i])));
        if (!a->r->json)
            printf("  %s\n", MK_HEX(&roster->peers.v[i]));
    }
    if (a->r->json)
        print_report(json_pack("{s:I, s:O}", "epoch", (json_int_t)roster->epoch, "roster", peers));
    json_decref(peers);
}

static int removal_follow(struct asking *a)
{
    uint8_t furthest = MK_REMOVAL_IDLE;
    int status;

    while ((status = removal_ask(a, MK_REMOVAL_ASK)) == 0 && a->progress.step != MK_REMOVAL_DONE) {
        if (a->progress.step == MK_REMOVAL_PROPOSED) {
            removal_print_order(a);
            if (!removal_is_agreed(a))
                return removal_decline(a);
            a->request.confirmed = a->progress.order;
        }
        if (a->progress.step > furthest || (a->progress.step == MK_REMOVAL_PROPOSED && !a->r->yes))
            a->deadline = deadline_in(a->r->timeout_ms);
        if (a->progress.step > furthest)
            furthest = a->progress.step;
        if (left_until(a->deadline) <= 1)
            return removal_give_up(a);
        agent_pause(a->r->agent, REMOVAL_AGAIN_MS);
    }
    if (status == 0)
        removal_print_done(a);
    return status;
}

int removal_run(const struct removal *r)
{
    struct asking a = {.r = r,
                       .request = {.deployment = r->reference->deployment, .joining = r->joining},
                       .deadline = deadline_in(r->timeout_ms)};
    int status = removal_find_member(&a);

    if (status == 0)
        status = removal_ask(&a, MK_REMOVAL_LOOK);
    for (unsigned k = 0; status == 0 && k < r->n_leaving; k++)
        status = removal_find_leaving(&a, k);
    a.request.leaving = (struct mk_removal_peers){a.leaving, r->n_leaving};
    a.request.epoch = a.progress.roster.epoch;
    if (status == 0)
        status = removal_follow(&a);
    mk_arena_done(&a.arena);
    return status;
}
