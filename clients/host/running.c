/* running.c - see running.h. */
#include "host/running.h"
#include "host/code/node_code.h"
#include "host/deleting.h"
#include "host/exposure.h"
#include "host/handshakes.h"
#include "host/node_outline.h"
#include "host/releases.h"
#include "host/upgrade/upgrade_member.h"

#include <internal/following.h>
#include <internal/freed.h>
#include <internal/reopen.h>
#include <mosaik/cause.h>
#include <mosaik/handover.h>
#include <mosaik/member.h>
#include <mosaik/text.h>

/* --- starting components -------------------------------------------------------------------------
 */

static bool running_lacks_ticket(const struct running *r, const struct mk_component_options *o)
{
    size_t n;
    const struct mk_bytes *tickets = mk_network_tickets(mk_node_network(r->node), &n);
    struct mk_claims claims;

    if (o->replica || o->roster->peers.n == 1)
        return false;
    for (size_t i = 0; i < n; i++)
        if (mk_ticket_claims(&claims, tickets[i]) && mk_id_eq(&claims.aud, &o->stable_id))
            return false;
    for (size_t i = 0; i < o->acl->clauses.n; i++)
        if (o->acl->clauses.v[i].tag == mk_acl_clause_RecogniseOwnIssuer)
            return true;
    return false;
}

/* These are only warnings: the node's other components must run, and tickets can come later. */
static void running_warn_of_mismatches(struct running *r, const struct mk_component_options *o)
{
    struct mk_log_line line = {"mismatch", o->label, .warning = true};
    struct mk_deployment record;

    if (o->record.n > 0 &&
        mk_decode(&record, &mk_deployment_type, o->record, &r->arena, NULL) == 0 &&
        !mk_id_eq(&record.deployment, &o->deployment) &&
        mk_handover_next(&record, &o->stable_id) == NULL) {
        line.text = "its `deployment` was signed for another deployment than its file describes; "
                    "restore the file if it was edited, or sign a new one with `coalition deploy`";
        io_log(r->io, &line);
    }
    if (running_lacks_ticket(r, o)) {
        line.text =
            "none of the node's `tickets` is for this component, so the other members will refuse "
            "it; restore the file if it was edited, or get one with `coalition tickets issue`";
        io_log(r->io, &line);
    }
}

static int running_add_component(void *arg, struct mk_component_options *o, struct mk_fault *fault)
{
    /* A driver that never started cannot be stopped. The process ends after such a refusal, and
     * this reference tells leak checkers that the driver is not lost. */
    static struct mk_driver *volatile unstarted __attribute__((used, unused));
    struct running *r = arg;
    int rv;

    upgrade_members_note(r->upgrades, o, releases_predecessor(r->releases));
    running_warn_of_mismatches(r, o);
    successors_watch(&r->successors, o);
    o->found |= r->found && !o->join;
    o->join |= r->join && o->roster != NULL &&
               !mk_roster_has(o->roster, mk_network_peer(mk_node_network(r->node)));
    rv = r->adding != NULL ? r->adding(r->arg, o, fault) : 0;
    if (rv == 0)
        rv = mk_node_add(r->node, o, fault);
    if (rv == 0 && !o->replica && r->budgets.n > 0)
        mk_hosted_set_budget(r->node, &o->deployment, coa_budget_of(r->budgets, o->label));
    if (rv == 0)
        node_journal_keep(&r->journal, r->node, o);
    if (rv != 0)
        unstarted = o->driver;
    else
        upgrade_members_added(r->upgrades, r->node, &o->deployment);
    return rv;
}

/* Its new machine exists before the old member closes. */
static int running_replace_component(void *arg, struct mk_component_options *o,
                                     struct mk_fault *fault)
{
    struct running *r = arg;
    const int rv = mk_node_remove_member(r->node, &o->deployment, fault);

    if (rv != 0)
        o->machine->ops->free(o->machine);
    return rv != 0 ? rv : running_add_component(r, o, fault);
}

static int running_reopen_member(void *arg, const struct mk_id *deployment, struct mk_fault *fault)
{
    struct running *r = arg;
    struct component_use use = r->use;

    use.use = running_replace_component;
    use.unopened = NULL;
    return releases_use_again(r->releases, deployment, use, fault);
}

static void running_log_signer(void *arg, bool warning, const char *text)
{
    io_log(arg, &(struct mk_log_line){"tickets", MK_STR("ticket_issuer"), warning, text});
}

/* A network knows at most MK_ISSUER_ROOTS_MAX roots, and has one signer for each. */
static int running_add_signer(void *arg, struct mk_issuer_options *o, struct mk_fault *fault)
{
    struct running *r = arg;
    int rv;

    o->log = running_log_signer;
    o->log_arg = r->io;
    rv = mk_issuer_signer_open(mk_node_network(r->node), r->signers + r->n_signers, o, fault);
    r->n_signers += rv == 0;
    return rv;
}

static int running_start_entry(struct running *r, const struct coa_node_component *c,
                               struct mk_fault *fault)
{
    struct coa_node_file only = *r->file;

    only.components = c;
    only.n_components = 1;
    return each_component(r->io, r->config, &only, r->use, &r->arena, fault);
}

static bool running_may_start_released(void *arg, const struct coa_node_component *c)
{
    const struct running *r = arg;

    return node_code_is_ready(r->code, c, /* of_release= */ true);
}

static bool running_backs_proposer(void *arg, const struct mk_id *deployment,
                                   const struct mk_peer *peer)
{
    const struct running *r = arg;

    return node_proposals_back(r->proposals, deployment, peer);
}

/* A hand-written file cannot be read without its module. The other components still run. */
static int running_start_entries(struct running *r, struct mk_fault *fault)
{
    struct mk_bytes text;
    struct mk_fault unused; /* a node that another program sets up need not have a file */
    int rv = 0;

    if (io_load(r->io, &r->arena, r->config, &text, &unused) == 0) {
        r->budgets = coa_budgets_read(text, &r->arena);
        node_journal_open(&r->journal, r->io, r->node, r->config,
                          mk_files_beside(&r->arena, r->config, r->file->dir), text);
    }
    for (size_t i = 0; rv == 0 && i < r->file->n_components; i++) {
        if (node_code_is_ready(r->code, &r->file->components[i], /* of_release= */ false))
            rv = running_start_entry(r, &r->file->components[i], fault);
        if (rv != 0 && mk_cause_of(rv, fault) == MK_CAUSE_NO_MODULE &&
            ++r->n_unread < r->file->n_components) {
            io_log_warning(r->io, "code", "an organism does not run until you fix this and restart",
                           fault->text);
            *fault = (struct mk_fault){{0}};
            rv = 0;
        }
    }
    return rv;
}

const char *host_found_mark(struct mk_arena *arena, const char *dir)
{
    return mk_arena_printf(arena, "%s/found-once", dir);
}

static void running_failed_cb(void *arg, const char *why)
{
    const struct running *r = arg;

    r->failed(r->arg, why);
}

static bool running_has_all_members(void *arg)
{
    const struct running *r = arg;

    return r->n_unread == 0 && !node_code_delays_member(r->code);
}

int running_open(struct running *r, struct mk_fault *reterr)
{
    const char *mark =
        host_found_mark(&r->arena, mk_files_beside(&r->arena, r->config, r->file->dir));
    int rv;

    r->found_mark = io_has(r->io, mark) ? mark : NULL;
    r->found |= r->found_mark != NULL;
    r->join |= io_has(r->io, mk_files_beside(&r->arena, r->config, MK_STR(HOST_JOIN_FILE)));
    r->use = (struct component_use){.use = running_add_component,
                                    .arg = r,
                                    .net = mk_node_network(r->node),
                                    .drives = true,
                                    .sign = running_add_signer,
                                    .node = r->node,
                                    .loop = r->loop,
                                    .founds_at = r->found ? exposure_address(r->file) : NULL,
                                    .had_stored = mk_node_has_stored(r->node, NULL)};
    r->upgrades = upgrade_members_new(
        &(struct upgrade_node){r->io, r->config, r->agree_command, running_reopen_member,
                               running_failed_cb, running_has_all_members, r});
    r->code = node_code_open(
        &(struct node_code_options){r->io, r->loop, r->node, r->config, running_backs_proposer, r});
    rv = exposure_start(r->io, r->config, r->file, !r->use.had_stored && !r->found, reterr);
    if (rv == 0)
        rv = running_start_entries(r, reterr);
    if (rv == 0)
        rv = successors_use(r->io, r->config, r->file, &r->key->peer, r->use, &r->arena, reterr);
    return rv == 0 && node_code_is_hopeless(r->code, r->file->n_components, reterr) ? MK_ENOTSUP
                                                                                    : rv;
}

/* --- a round -------------------------------------------------------------------------------------
 */

/** Starts the organisms whose code has become ready. */
static void running_take_code(struct running *r)
{
    const struct coa_node_component *c;
    struct mk_fault fault;

    if (node_code_work(r->code))
        releases_resume(r->releases);
    while ((c = node_code_next_ready(r->code)) != NULL) {
        if (running_start_entry(r, c, &fault) != 0)
            node_code_fail(r->code, c, &fault);
    }
    if (node_code_is_hopeless(r->code, r->file->n_components, &fault))
        r->failed(r->arg, fault.text);
}

/** A release that cannot start leaves the node's other components running. */
static void running_take_releases(struct running *r)
{
    struct mk_fault fault;
    bool changed;

    if (successors_work(&r->successors, r->io, r->node, r->config))
        r->outline = MK_ZERO_ID;
    releases_scan(r->releases);
    changed = node_outline_refresh(r->io, &r->outline, r->node, r->config, r->page_agree_command,
                                   r->releases);
    if (releases_tickets(r->releases, r->file))
        node_tickets_reload(r->tickets, mk_node_network(r->node));
    if (releases_start(r->releases, r->use, &fault) != 0)
        io_log_warning(r->io, "release", "a deployment was not started; fix it and restart",
                       fault.text);
    if (changed) {
        node_outline_note_ended(r->io, r->node, r->config);
        mk_node_drop_handshakes(r->node);
        node_proposals_reread(r->proposals);
    }
    releases_carry_cards(r->releases, r->node);
    mk_node_keep_history(r->node);
    releases_free_retired(r->releases, r->node);
    handshakes_offer(r->io, r->node, r->config);
}

static void running_end_founding(struct running *r)
{
    const struct deleting_found_mark f = {.knows_all = r->n_unread == 0,
                                          .is_ready = r->found_mark != NULL &&
                                                      mk_node_ready(r->node, NULL)};

    if (deleting_check_found_mark(&f) == DELETING_SAFE) {
        mk_files_remove(r->io->files, r->found_mark, 0);
        if (!io_has(r->io, r->found_mark))
            r->found_mark = NULL;
    }
    if (releases_may_found(r->releases) && mk_node_ready(r->node, NULL))
        releases_mark_founded(r->releases);
}

void running_begin(struct running *r)
{
    r->releases = releases_new(r->io, r->config, r->file, &r->key->peer);
    releases_set_gate(r->releases, running_may_start_released, r);
    running_take_releases(r);
    r->proposals = node_proposals_open(r->io, r->loop, r->node, r->config, r->key, r->upgrades,
                                       r->code, &r->program);
}

bool running_is_due(const struct running *r)
{
    return node_proposals_are_due(r->proposals) || node_code_is_due(r->code) ||
           successors_are_due(&r->successors, r->node) ||
           mk_node_wants_handshake(r->node, &(struct mk_id){{0}});
}

void running_work(struct running *r)
{
    node_proposals_work(r->proposals);
    running_take_code(r);
    running_take_releases(r);
    node_tickets_follow(r->tickets, mk_node_network(r->node));
    node_journal_follow(&r->journal, r->node);
    running_end_founding(r);
}

void running_close(struct running *r)
{
    while (r->n_signers > 0)
        mk_issuer_signer_close(r->signers[--r->n_signers]);
    node_code_close(r->code);
    node_proposals_close(r->proposals);
    upgrade_members_free(r->upgrades);
}

void running_done(struct running *r)
{
    releases_free(r->releases);
    program_node_done(&r->program);
    node_journal_done(&r->journal);
    successors_done(&r->successors);
    mk_arena_done(&r->arena);
    *r = (struct running){0};
}
