/* host_recover.c - `coalition host recover NODE`: proposes one recovery of all the node's
 * committees that have lost too many disks. */
#include "agent.h"
#include "change_text.h"
#include "confirm.h"
#include "host.h"
#include "host_owner.h"
#include "prompt.h"
#include "recovery_text.h"

#include <internal/levels.h>
#include <internal/output.h>
#include <mosaik/display.h>
#include <mosaik/text.h>
#include <mosaik/world.h>

#include <stdio.h>
#include <string.h>

#define RESUME_TIMEOUT_MS 30000u
#define RESUME_COPY_MS 15000u /* a restored survivor first listens for 7 s */
#define RESUME_ASK_MS 3000u
#define RESUME_RESTORE "`coalition restore BACKUP NODE --accept-loss --start`"
#define RESUME_MANUAL "docs/reference/manual-consent.md"

struct resuming {
    struct words words;
    const char *components[HOST_LIST_MAX], *survivor;
    unsigned n_components;
    bool yes;
    uint32_t timeout_ms;
    struct host_owner owner;
    struct recovery_survey survey;
    struct mk_proposal_committee asked[MK_PROPOSAL_COMMITTEES_MAX];
    size_t n_asked;
    /* The plan, from the last answers. */
    struct mk_proposal_committee committees[MK_PROPOSAL_COMMITTEES_MAX];
    struct mk_recovery_part parts[MK_PROPOSAL_COMMITTEES_MAX];
    size_t n;
    bool is_copied; /* the owner's node has each survivor's log */
};

static const char *resume_name(struct resuming *r, const struct health *h, unsigned i)
{
    return proposal_site_name(&r->owner.site, &h->verdict.members[i].peer, &r->owner.arena);
}

static int resume_choose_committees(struct resuming *r)
{
    const struct present *p = proposal_site_present(&r->owner.site);
    bool found[HOST_LIST_MAX] = {0};

    for (const struct present_component *c = p->v; c < p->v + p->n; c++) {
        const struct mk_component_status *own =
            mk_peer_component(r->owner.site.status, &c->deployment);
        bool is_named = r->n_components == 0;

        for (unsigned i = 0; i < r->n_components; i++) {
            if (strcmp(r->components[i], c->name) == 0)
                is_named = found[i] = true;
        }
        if (!is_named || c->replica || c->reference.roster.peers.n == 0 ||
            (own != NULL && own->has_ended))
            continue;
        if (r->n_asked == MK_PROPOSAL_COMMITTEES_MAX)
            return complain(STATUS_USAGE, "a proposal names at most %u committees; use --component",
                            MK_PROPOSAL_COMMITTEES_MAX);
        r->asked[r->n_asked++].deployment = c->deployment;
    }
    for (unsigned i = 0; i < r->n_components; i++) {
        if (!found[i])
            return complain(STATUS_USAGE,
                            "--component %s: your node runs no such committee; `coalition status` "
                            "lists them",
                            r->components[i]);
    }
    return 0;
}

/* --- one committee ---------------------------------------------------------------------------- */

static bool resume_is_needless(const struct health *h)
{
    uint64_t survivors = 0;

    for (unsigned i = 0; i < h->n; i++)
        survivors += recovery_can_survive(h->members[i].said);
    return health_is_retired(h) ||
           (survivors > h->n / 2 && survivors >= h->best->said->trust.quorum);
}

static int resume_check_members(struct resuming *r, const struct health *h,
                                const struct mk_component_status *own, struct mk_fault *reterr)
{
    for (unsigned i = 0; i < h->n; i++) {
        const struct health_member *m = &h->members[i];
        const struct mk_reported_link *link = mk_component_link(own, &h->verdict.members[i].peer);
        const bool is_linked = link != NULL && link->is_linked && link->protocol > 0;

        if (m->component == NULL)
            return mk_fault(reterr, MK_EUNREACHABLE,
                            "%s does not answer, and may still have its data; every host must run "
                            "with its own key. If one never will, see `coalition fork --help`",
                            resume_name(r, h, i));
        if (mk_peer_code_problem(m->status, &m->said->deployment) != NULL)
            return mk_fault(reterr, MK_EUNREACHABLE,
                            "%s has stopped for consent or code, and may still have its data; "
                            "`coalition status` says what it needs",
                            resume_name(r, h, i));
        if (!is_linked && !mk_peer_eq(&h->verdict.members[i].peer, r->owner.site.self))
            return mk_fault(reterr, MK_EUNREACHABLE,
                            "your node has no link to %s; `coalition doctor NODE` says why",
                            resume_name(r, h, i));
    }
    return 0;
}

/** What the hosts of the owner's files report, whether or not they are in the survey's roster. */
struct resume_backups {
    struct mk_peer newest;
    uint64_t newest_ms;  /* 0: none reports a backup */
    bool has_later_host; /* one runs the committee, and is not in that roster */
};

static struct resume_backups resume_ask_backups(struct resuming *r, const struct health *h,
                                                const struct mk_id *deployment)
{
    const struct coa_contacts hosts = proposal_site_present(&r->owner.site)->hosts;
    struct mk_status_answer *v = mk_arena_take(&r->owner.arena, (hosts.n + 1) * sizeof *v);
    struct resume_backups found = {0};

    for (size_t i = 0; i < hosts.n; i++)
        v[i].address = hosts.v[i].address;
    mk_node_ask_all(r->survey.network, v, hosts.n, RESUME_ASK_MS);
    for (size_t i = 0; i < hosts.n; i++) {
        json_t *said = health_node(&v[i]);
        struct mk_peer_status *status = v[i].status == 0 ? mk_peer_status_of(said) : NULL;
        const struct mk_component_status *c = mk_peer_component(status, deployment);
        bool is_listed = false;

        for (unsigned k = 0; k < h->n; k++)
            is_listed |= mk_peer_eq(&h->verdict.members[k].peer, &hosts.v[i].peer);
        found.has_later_host |= c != NULL && !is_listed;
        if (c != NULL && c->remains.backup_ms > found.newest_ms) {
            found.newest = hosts.v[i].peer;
            found.newest_ms = c->remains.backup_ms;
        }
        mk_peer_status_free(status);
        json_decref(said);
        mk_buf_done(&v[i].json);
    }
    return found;
}

/* Nodes without a log know only the first roster, so a silent member may have left long ago. The
 * roster in the backup decides that, when `restore --accept-loss` checks it. */
static int resume_advise_restore(struct resuming *r, const struct health *h,
                                 const struct mk_id *deployment, struct mk_fault *reterr)
{
    const struct resume_backups b = resume_ask_backups(r, h, deployment);
    const char *silent = NULL, *who = "the owner of the newest backup";
    char date[MK_DATE_TEXT];

    for (unsigned i = 0; i < h->n && !b.has_later_host; i++) {
        if (h->members[i].component == NULL)
            silent = resume_name(r, h, i);
    }
    if (b.newest_ms > 0)
        who = mk_arena_printf(&r->owner.arena, "%s reports the newest backup, of %s; its owner",
                              proposal_site_name(&r->owner.site, &b.newest, &r->owner.arena),
                              mk_date_text(b.newest_ms / 1000, date));
    if (silent != NULL)
        return mk_fault(reterr, MK_EUNREACHABLE,
                        "%s does not answer; start it, unless it left before the backups. So far, "
                        "%s runs " RESUME_RESTORE,
                        silent, who);
    return mk_fault(reterr, MK_ENOTFOUND,
                    "no host has its data yet; %s runs " RESUME_RESTORE ", and then this command",
                    who);
}

/* A member that has failed drops its links, which would otherwise be blamed on the network. */
static int resume_check_failures(struct resuming *r, const struct health *h,
                                 struct mk_fault *reterr)
{
    for (unsigned i = 0; i < h->n; i++) {
        const struct mk_component_status *c = h->members[i].said;

        if (c->state == MK_REPORTED_FAILED && c->why.cause == MK_WHY_UNKNOWN_REVISION)
            return mk_fault(reterr, MK_ECONFLICT,
                            "the program of %s is older than the data; every host needs the "
                            "newest one: `coalition host start NODE --program FILE`",
                            resume_name(r, h, i));
    }
    return 0;
}

static bool resume_has_data(const struct health *h)
{
    for (unsigned i = 0; i < h->n; i++) {
        if (recovery_can_survive(h->members[i].said))
            return true;
    }
    return false;
}

static bool resume_is_newer(const struct mk_component_status *a,
                            const struct mk_component_status *b)
{
    return a->last != b->last ? a->last > b->last : a->remains.view > b->remains.view;
}

static int resume_choose_survivor(struct resuming *r, unsigned *ret, const struct health *h,
                                  const struct mk_peer *named, struct mk_fault *reterr)
{
    unsigned best = h->n;

    for (unsigned i = 0; i < h->n; i++) {
        if (recovery_can_survive(h->members[i].said) &&
            (named == NULL || mk_peer_eq(named, &h->verdict.members[i].peer)) &&
            (best == h->n || resume_is_newer(h->members[i].said, h->members[best].said)))
            best = i;
    }
    if (best == h->n)
        return mk_fault(reterr, MK_ENOTFOUND, "%s has lost its data; name another --survivor",
                        r->survivor);
    if (!h->members[best].said->is_simplex)
        return mk_fault(reterr, MK_ENOTSUP,
                        "it is on Raft, so it is recovered with `coalition committee --recover`, "
                        "as in " RESUME_MANUAL ". --component proposes the others alone");
    *ret = best;
    return 0;
}

static int resume_plan_committee(struct resuming *r, const struct health *h,
                                 const struct mk_id *deployment, const struct mk_peer *named,
                                 struct mk_fault *reterr)
{
    const struct mk_log_end own =
        recovery_log_end(proposal_site_component(&r->owner.site, deployment));
    uint64_t *disks = mk_arena_take(&r->owner.arena, MK_ROSTER_MAX * sizeof *disks);
    const struct mk_component_status *survivor;
    unsigned best = 0;
    int rv;

    if (resume_is_needless(h))
        return 0;
    rv = resume_check_failures(r, h, reterr);
    if (rv == 0 && !resume_has_data(h))
        rv = resume_advise_restore(r, h, deployment, reterr);
    if (rv == 0)
        rv =
            resume_check_members(r, h, proposal_site_component(&r->owner.site, deployment), reterr);
    if (rv == 0)
        rv = resume_choose_survivor(r, &best, h, named, reterr);
    if (rv != 0)
        return rv;
    for (unsigned i = 0; i < h->n; i++)
        disks[i] = h->members[i].said->disk_id;
    survivor = h->members[best].said;
    r->committees[r->n] = (struct mk_proposal_committee){*deployment, survivor->epoch};
    r->parts[r->n] = (struct mk_recovery_part){
        h->verdict.members[best].peer, {disks, h->n}, recovery_log_end(survivor)};
    r->is_copied &= mk_log_end_eq(&own, &r->parts[r->n].end) && survivor->applied == survivor->last;
    r->n++;
    return 0;
}

/* --- all of them ------------------------------------------------------------------------------ */

static int resume_plan_once(struct resuming *r, const struct mk_peer *named, const char **ret_label,
                            struct mk_fault *reterr)
{
    const struct proposal_site *s = &r->owner.site;
    int rv = recovery_survey_ask(&r->survey, s,
                                 (struct mk_proposal_committees){r->asked, r->n_asked}, reterr);

    r->n = 0;
    r->is_copied = true;
    for (size_t i = 0; rv == 0 && i < r->n_asked; i++) {
        const char *label;
        struct health h;

        recovery_survey_read(&r->survey, &h, s, &r->asked[i].deployment);
        label = proposal_site_label(s, &r->asked[i].deployment); /* lent until the loop runs */
        *ret_label = mk_arena_printf(&r->owner.arena, "%s", label != NULL ? label : "a committee");
        rv = resume_plan_committee(r, &h, &r->asked[i].deployment, named, reterr);
        health_done(&h);
    }
    return rv;
}

static int resume_find_named(struct resuming *r, struct mk_peer *ret)
{
    const struct coa_contacts hosts = proposal_site_present(&r->owner.site)->hosts;
    struct mk_peer *peers = mk_arena_take(&r->owner.arena, (hosts.n + 1) * sizeof *peers);

    for (size_t i = 0; i < hosts.n; i++)
        peers[i] = hosts.v[i].peer;
    return host_change_find(ret, r->survivor, hosts, (struct mk_peers){peers, hosts.n});
}

/* Hosts that were just started may not answer yet, or may still copy the survivor's log. */
static int resume_plan(struct resuming *r)
{
    const uint64_t deadline = deadline_in(r->timeout_ms);
    const uint64_t copied = deadline_in((uint32_t)mk_min(r->timeout_ms, RESUME_COPY_MS));
    struct mk_fault why = {{0}};
    const char *label = "the node";
    struct mk_peer named;
    int rv = 0, status = r->survivor != NULL ? resume_find_named(r, &named) : 0;

    while (status == 0) {
        rv = resume_plan_once(r, r->survivor != NULL ? &named : NULL, &label, &why);
        if (rv == 0 ? r->is_copied || left_until(copied) <= 1
                    : rv != MK_EUNREACHABLE || left_until(deadline) <= 1)
            break;
        host_owner_pause(&r->owner);
        status = host_owner_read_status(&r->owner);
    }
    if (status != 0 || rv == 0)
        return status;
    return complain(rv == MK_EUNREACHABLE ? STATUS_TIMEOUT : STATUS_CHECK, "%s: %s", label,
                    why.text);
}

/* Two owners who run this command then agree to one proposal. */
static int resume_find_or_sign(struct resuming *r, struct mk_proposal_record *ret,
                               const struct mk_proposal_header *h, struct mk_fault *reterr)
{
    struct mk_arena *a = &r->owner.arena;
    const struct mk_bytes committees =
        mk_encode_in(a, &mk_proposal_committees_type, &h->committees);
    struct mk_proposal_views all = {0};
    const int rv = mk_proposals_list(&r->owner.client, &all, a, reterr);

    *ret = mk_proposal_sign(h, &r->owner.key);
    for (size_t i = all.n; i-- > 0;) {
        const struct mk_proposal_header *open = &all.v[i].record.header;

        if (!all.v[i].ended && mk_str_eq(open->kind, h->kind) && mk_bytes_eq(open->body, h->body) &&
            mk_bytes_eq(mk_encode_in(a, &mk_proposal_committees_type, &open->committees),
                        committees))
            *ret = all.v[i].record;
    }
    return rv;
}

static int resume_show(struct resuming *r, struct mk_str *ret, const struct mk_proposal_header *h)
{
    struct mk_fault why = {{0}};
    struct mk_buf text = {0};
    const int rv = recovery_put_text(&r->survey, &text, &r->owner.site, h, &why);

    *ret = mk_display_text(&r->owner.arena, mk_buf_str(&text));
    mk_buf_done(&text);
    if (rv != 0)
        return complain_from(STATUS_CHECK, &why, "%s", why.text);
    if (!r->words.json)
        printf("%.*s", (int)ret->n, ret->p);
    flush_output();
    if (r->yes || (!r->words.json && mk_os_is_interactive() &&
                   coa_prompt_ask(stdin, "Propose this, and agree to it?")))
        return 0;
    return complain(STATUS_CHECK,
                    "nothing was proposed; to propose and accept this loss, add --yes");
}

static void resume_report(struct resuming *r, const struct mk_proposal_view *v, struct mk_str text)
{
    json_t *parts = json_array();

    for (size_t i = 0; i < r->n; i++)
        json_array_append_new(
            parts,
            json_pack("{s:s?, s:s, s:I}", "component",
                      proposal_site_label(&r->owner.site, &r->committees[i].deployment), "survivor",
                      MK_HEX(&r->parts[i].survivor), "last", (json_int_t)r->parts[i].end.last));
    if (r->words.json)
        print_report(json_pack("{s:o?, s:O, s:o, s:I}", "hash", r->n > 0 ? json_id(&v->hash) : NULL,
                               "components", parts, "description", json_text(text), "missing",
                               (json_int_t)v->missing));
    else if (r->n == 0)
        puts("In every committee a quorum has its data, so none needs a recovery.");
    else if (v->missing > 0)
        printf("You agree. Within %u days, %u more of the owners must run:\n"
               "  coalition host agree NODE %s\n",
               RECOVERY_DAYS, v->missing, MK_HEX(&v->hash));
    else
        printf("You agree, and so does a quorum. To wait for the recovery, run:\n"
               "  coalition host agree NODE %s\n",
               MK_HEX(&v->hash));
    json_decref(parts);
}

static int resume_propose(struct resuming *r, struct mk_proposal_view *ret, struct mk_str *ret_text)
{
    struct host_owner *o = &r->owner;
    const struct mk_proposal_header h = {
        .kind = MK_STR(MK_RECOVERY_KIND),
        .expires_ms = mk_wall_ms(o->site.loop) + RECOVERY_DAYS * MK_PROPOSAL_DAY_MS,
        .committees = {r->committees, r->n},
        .body = mk_encode_in(&o->arena, &mk_recovery_parts_type,
                             &(struct mk_recovery_parts){r->parts, r->n})};
    struct mk_proposal_record record;
    struct mk_fault why = {{0}};
    int rv, status;

    if (h.body.n > MK_PROPOSAL_BODY_MAX)
        return complain(STATUS_USAGE, "one proposal cannot hold %zu committees; use --component",
                        r->n);
    status = resume_show(r, ret_text, &h);
    if (status != 0)
        return status;
    rv = resume_find_or_sign(r, &record, &h, &why);
    if (rv == 0) {
        mk_proposal_decide(&record, &o->key, /* agrees= */ true, mk_wall_ms(o->site.loop),
                           &o->arena);
        rv = mk_proposals_hand(&o->client, ret, &record, (struct mk_bytes){0}, (struct mk_bytes){0},
                               &o->arena, &why);
    }
    return host_owner_complain(o, rv, &why);
}

int cmd_host_recover(int argc, char **argv)
{
    struct resuming r = {.timeout_ms = RESUME_TIMEOUT_MS};
    const struct cli_option options[] = {
        {"component", 'c', "C",
         "Only this committee; may be repeated (default: each of your node's that needs it)",
         .text = r.components, .count = &r.n_components, .max = HOST_LIST_MAX},
        {"survivor", 0, "HOST", "Keep this host's data (default: the newest that a host reports)",
         .text = &r.survivor},
        {"yes", 0, NULL, "Propose it and accept the loss without being asked", .given = &r.yes},
        {"timeout", 't', "S", "How long to wait for the other hosts (default: 30s)",
         .ms = &r.timeout_ms},
        {0},
    };
    const struct syntax syntax = {
        .usage = "NODE", .options = options, .json = JSON_ONE, .least = 1, .most = 1};
    struct mk_proposal_view v = {0};
    struct mk_str text = MK_STR("");
    int status;

    parse_command(&r.words, &syntax, argc, argv);
    status = host_owner_open(&r.owner, r.words.v[0]);
    if (status == 0)
        status = host_owner_read_status(&r.owner);
    if (status == 0)
        status = resume_choose_committees(&r);
    if (status == 0)
        status = resume_plan(&r);
    if (status == 0 && r.n > 0)
        status = resume_propose(&r, &v, &text);
    if (status == 0)
        resume_report(&r, &v, text);
    recovery_survey_done(&r.survey);
    host_owner_close(&r.owner);
    return status;
}
