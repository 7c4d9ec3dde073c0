/* member.c - the checks of an agent's own files and gateway, and of anybody's membership. */
#include "doctor.h"
#include "gateway/daemon/share.h"
#include "gateway/directory/mandate.h"
#include "gateway/directory/queue_files.h"
#include "present.h"
#include "society/contacts.h"

#include <internal/cause.h>
#include <mosaik/text.h>
#include <mosaik/version.h>

#include <string.h>

#define ADVICE_RESTART "run `coalition agent stop @`; the next call starts a new gateway"

static uint64_t member_now_s(const struct doctor *d)
{
    return mk_wall_ms(d->loop) / 1000;
}

/* --- an agent --------------------------------------------------------------------------------- */

static void member_check_mandate(struct doctor *d)
{
    const char *path = doctor_path(d, "mandate.toml");
    struct mk_fault fault = {{0}};
    json_t *mandate = NULL;
    char date[MK_DATE_TEXT];
    struct mk_bytes text;
    uint64_t until_s;

    if (load_kept(&d->arena, path, &text, &fault) == 0)
        mandate = door_mandate_read(path, text, &fault);
    until_s = (uint64_t)number_of(mandate, "until") / 1000;
    if (mandate == NULL)
        complain_of(MK_EINVALID, &fault);
    else if (until_s != 0 && until_s <= member_now_s(d))
        doctor_note(d, DOCTOR_FILES, DOCTOR_PROBLEM, "change `until` in @/mandate.toml",
                    "the mandate ended at %s", mk_date_text(until_s, date));
    json_decref(mandate);
}

static void member_report_gateway(struct doctor *d, const json_t *status)
{
    const json_t *trouble;
    size_t i;

    doctor_note(d, DOCTOR_PROCESS, DOCTOR_OK, NULL, "the gateway is running as process %lld",
                number_of(status, "pid"));
    json_array_foreach(json_object_get(status, "troubles"), i, trouble)
    {
        const char *text = json_is_string(trouble) ? json_string_value(trouble) : "";
        const char *name =
            json_string_value(json_array_get(json_object_get(status, "trouble_causes"), i));
        const enum mk_cause cause = name != NULL ? mk_cause_named(mk_str_of(name)) : MK_CAUSE_NONE;

        if (cause == MK_CAUSE_ROLLBACK)
            doctor_note(d, DOCTOR_PROCESS, DOCTOR_PROBLEM, "coalition agent resync @", "%s", text);
        else
            doctor_note(d, DOCTOR_PROCESS, DOCTOR_WARNING, "see @/door.log", "%s", text);
    }
    if (strcmp(text_at(status, "release"), MK_RELEASE) != 0)
        doctor_note(d, DOCTOR_VERSIONS, DOCTOR_WARNING, ADVICE_RESTART,
                    "the gateway is of release %s, and this program of " MK_RELEASE,
                    text_at(status, "release"));
}

static void member_check_gateway(struct doctor *d)
{
    struct mk_fault fault = {{0}};
    struct door_link link = {0};
    const int rv = door_link_connect(&link, d->loop, d->path, &fault);

    if (rv == 0)
        door_link_ask(&link, "status", json_object(), d->timeout_ms);
    d->running = rv == 0 && door_link_is_up(&link);
    if (json_object_get(link.reply, "status") != NULL)
        member_report_gateway(d, json_object_get(link.reply, "status"));
    else if (d->running && link.reply == NULL)
        doctor_note(d, DOCTOR_PROCESS, DOCTOR_PROBLEM,
                    "end that process; the next call starts a new gateway",
                    "the gateway, process %d, does not answer", link.pid);
    else if (json_object_get(link.reply, "refused") != NULL)
        doctor_note(d, DOCTOR_PROCESS, DOCTOR_PROBLEM, NULL, "%s",
                    text_at(json_object_get(link.reply, "refused"), "what"));
    else if (rv == 0 || rv == MK_ENOTFOUND)
        doctor_note(d, DOCTOR_PROCESS, DOCTOR_OK, NULL,
                    "no gateway is running; one starts with the next call");
    else
        doctor_note(d, DOCTOR_PROCESS, DOCTOR_PROBLEM, NULL, "%s", fault.text);
    door_link_close(&link);
}

static void member_check_queue(struct doctor *d)
{
    json_t *entries = door_queue_load(d->loop, d->path, NULL);
    const struct door_queue_counts counts = door_queue_count(entries);
    char date[MK_DATE_TEXT];

    json_decref(entries);
    if (counts.undelivered > 0)
        doctor_note(d, DOCTOR_FILES, DOCTOR_WARNING, "coalition agent queue @",
                    "queued changes that could not be delivered: %zu", counts.undelivered);
    if (counts.open == 0)
        return;
    mk_date_text(counts.oldest_ms / 1000, date);
    if (!d->running)
        doctor_note(d, DOCTOR_FILES, DOCTOR_WARNING, "coalition agent do @ overview",
                    "queued changes that wait for a gateway to start: %zu, since %s", counts.open,
                    date);
    else if (mk_wall_ms(d->loop) > counts.oldest_ms + DOOR_DAY_MS)
        doctor_note(d, DOCTOR_FILES, DOCTOR_WARNING, "coalition agent queue @",
                    "queued changes that wait for the hosts: %zu, since %s", counts.open, date);
}

void doctor_check_agent(struct doctor *d)
{
    struct coa_organism_file description;
    struct mk_fault fault = {{0}};
    struct mk_key key;

    if (complain_of(load_key(&key, doctor_path(d, "peer.key"), &fault), &fault) == 0)
        mk_key_done(&key);
    if (load_organism(&description, doctor_path(d, "agent.toml")) == 0)
        coa_organism_file_done(&description);
    member_check_mandate(d);
    member_check_gateway(d);
    member_check_queue(d);
    if (!target_has(d->path, MEMBERSHIP_COALITION))
        doctor_note(d, DOCTOR_REACHABILITY, DOCTOR_SKIPPED,
                    "run `coalition agent join INVITATION -o @`, or `coalition doctor FILE`",
                    "this agent has no coalition.toml");
}

/* --- a society's hosts ------------------------------------------------------------------------ */

static void member_check_contacts(struct doctor *d)
{
    const struct membership *m = &d->membership;
    const struct membership_host *h = society_unknown_host(m->charter, &m->state.status.hosts);

    if (h != NULL)
        doctor_note(d, DOCTOR_REACHABILITY, DOCTOR_WARNING,
                    "run `coalition society members @`, which stores all addresses",
                    "this agent has no address for the host %.*s", (int)h->name.n, h->name.p);
}

/* The list is that of the last renewal, so a stopped host reports only on itself. */
static void member_check_seats(struct doctor *d)
{
    const struct membership *m = &d->membership;
    const struct membership_hosts *hosts = &m->state.status.hosts;

    for (size_t i = 0; i < hosts->n; i++) {
        const struct membership_host *h = &hosts->v[i];
        const char *name = mk_arena_str(&d->arena, h->name).p;
        const char *next =
            "start the founder's host and two others, which get their seats together";

        if (h->seated || !h->wanted || (!d->running && !mk_str_eq(h->name, m->state.name)))
            continue;
        if (membership_charter_tolerates_liars(m->charter))
            next = mk_arena_printf(&d->arena,
                                   "it must run, and the owners of most voting hosts must agree "
                                   "with `coalition society add-host DIR --name %s`; `coalition "
                                   "society members DIR` shows them the votes",
                                   name);
        if (hosts->n < MK_TRUST_MEMBERS_MIN)
            doctor_note(d, DOCTOR_COMMITTEES, DOCTOR_OK, NULL,
                        "the second host, %s, gets a vote together with a third", name);
        else
            doctor_note(d, DOCTOR_COMMITTEES, DOCTOR_WARNING, next,
                        "the host %s is waiting for its seat", name);
    }
}

/* --- tickets ---------------------------------------------------------------------------------- */

/* An agent that was removed while its gateway was stopped does not know it yet. */
static void member_refresh_standing(struct doctor *d)
{
    struct membership *m = &d->membership;
    const struct membership_request request = {
        membership_request_Renew,
        .u.renew = {m->iat, m->exp, m->state.status.until_s, m->charter->digest}};
    struct membership_call call = {0};
    struct mk_key key;

    if (d->kind != TARGET_AGENT || d->running ||
        (!d->founder_answers && m->issuer.roster.epoch <= 1) ||
        m->state.status.standing == membership_standing_Left ||
        load_key(&key, doctor_path(d, "peer.key"), NULL) != 0)
        return;
    if (membership_call_wait(&call, m, &key, &request, d->timeout_ms) == 0)
        mk_datum_copy(&m->state.status, &membership_status_type, &call.answer.status, &m->arena);
    membership_call_done(&call);
    mk_key_done(&key);
}

/* This is the only evidence about the clock while no host answers. */
static void member_check_issue_time(struct doctor *d, uint64_t issued_s)
{
    char date[MK_DATE_TEXT];

    if (issued_s > member_now_s(d) + DOCTOR_SKEW_S)
        doctor_note(d, DOCTOR_CLOCK, DOCTOR_PROBLEM, "check this machine's clock with `date -u`",
                    "a ticket was issued at %s, which is in the future",
                    mk_date_text(issued_s, date));
}

static void member_check_membership(struct doctor *d)
{
    const struct membership *m = &d->membership;
    const struct membership_status *s = &m->state.status;
    char text[MK_FAULT_MAX], date[MK_DATE_TEXT];

    member_refresh_standing(d);
    member_check_issue_time(d, m->iat);
    if (s->standing != membership_standing_Member) {
        doctor_note(d, DOCTOR_TICKETS, DOCTOR_PROBLEM, NULL, "%s", membership_explain(m, text));
        return;
    }
    if (d->kind == TARGET_AGENT)
        member_check_contacts(d);
    else
        member_check_seats(d);
    if (membership_notice(m, text) != NULL)
        doctor_note(d, DOCTOR_TICKETS,
                    s->until_s <= member_now_s(d) ? DOCTOR_PROBLEM : DOCTOR_WARNING,
                    mk_arena_printf(&d->arena,
                                    "ask an admin to run `coalition society invite DIR --name "
                                    "%.*s --extend`",
                                    (int)m->state.name.n, m->state.name.p),
                    "the membership lasts only until %s", mk_date_text(s->until_s, date));
    if (m->exp > member_now_s(d))
        doctor_note(d, DOCTOR_TICKETS, DOCTOR_OK, NULL, "valid until %s, and renewed automatically",
                    mk_date_text(m->exp, date));
    else
        doctor_note(d, DOCTOR_TICKETS, DOCTOR_WARNING,
                    d->kind == TARGET_AGENT
                        ? "any call renews them while most hosts run, such as `coalition "
                          "agent do @ tasks`"
                        : "a running host renews them while most hosts run",
                    "the tickets are missing or have expired");
}

static void member_check_ticket(struct doctor *d, const char *path)
{
    static const char next[] = "get a new one with `coalition tickets request`, or from its issuer";
    const uint64_t now_s = member_now_s(d);
    struct mk_fault fault = {{0}};
    char date[MK_DATE_TEXT];
    struct mk_bytes bytes;
    struct mk_ticket ticket;
    struct mk_claims c;

    if (load_kept(&d->arena, path, &bytes, &fault) != 0) {
        doctor_note(d, DOCTOR_TICKETS, DOCTOR_PROBLEM, next, "%s", fault.text);
    } else if (mk_decode(&ticket, &mk_ticket_type, bytes, &d->arena, &fault) != 0) {
        doctor_note(d, DOCTOR_TICKETS, DOCTOR_PROBLEM, next, "%s is not a ticket", path);
    } else if (!mk_ticket_claims(&c, bytes)) {
        doctor_note(d, DOCTOR_TICKETS, DOCTOR_SKIPPED, NULL, "%s is of an external issuer", path);
    } else if (c.exp <= now_s) {
        doctor_note(d, DOCTOR_TICKETS, DOCTOR_PROBLEM, next, "%s expired at %s", path,
                    mk_date_text(c.exp, date));
    } else {
        const bool soon = c.exp - now_s < (c.exp - c.iat) / 10;

        member_check_issue_time(d, c.iat);
        doctor_note(d, DOCTOR_TICKETS, soon ? DOCTOR_WARNING : DOCTOR_OK, soon ? next : NULL,
                    "%s is valid until %s", path, mk_date_text(c.exp, date));
    }
}

/* Nobody renews a ticket for a committee that a rotation has retired. */
static bool member_is_ticket_obsolete(struct doctor *d, const struct generations *g,
                                      const char *path)
{
    struct mk_bytes bytes;
    struct mk_claims c;

    return load_kept(&d->arena, path, &bytes, NULL) == 0 && mk_ticket_claims(&c, bytes) &&
           generations_has_ended(g, &c.aud, NULL);
}

static void member_check_released_tickets(struct doctor *d, const struct generations *g,
                                          const struct generation *x)
{
    for (size_t i = 0; g->peer.some && i < x->manifest.components.n; i++) {
        const struct rotation_component *c = &x->manifest.components.v[i];
        const char *path = rotation_ticket_path(&d->arena, x->folder, &g->peer.v, &c->stable_id);

        if (path_exists(path) && !generations_has_ended(g, &c->stable_id, &c->deployment))
            member_check_ticket(d, path);
    }
}

static void member_check_node_tickets(struct doctor *d)
{
    struct generations g;

    generations_read(&g, d->config);
    for (size_t i = 0; i < d->node.n_tickets; i++) {
        const char *path = mk_files_beside(&d->arena, d->config, d->node.tickets[i]);

        if (!member_is_ticket_obsolete(d, &g, path))
            member_check_ticket(d, path);
    }
    for (size_t i = 0; i < g.n; i++)
        member_check_released_tickets(d, &g, &g.v[i]);
    generations_done(&g);
}

void doctor_check_tickets(struct doctor *d)
{
    struct reach own = {0};

    if (d->membership.charter != NULL)
        member_check_membership(d);
    else
        target_lend_credentials(&own, d->path, /* reads= */ true);
    for (unsigned i = 0; i < own.n_tickets; i++)
        member_check_ticket(d, own.tickets[i]);
    if (d->config != NULL)
        member_check_node_tickets(d);
}
