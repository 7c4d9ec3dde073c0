/* status_print.c - see status_print.h. */
#include "status_print.h"
#include "status_health.h"
#include "terminal.h"
#include "host_names.h"
#include "journal_settings.h"
#include "owners.h"
#include "status_driver.h"
#include "status_upgrade.h"

#include <internal/code_status.h>
#include <internal/skips.h>
#include <internal/stored_files.h>

#include <stdio.h>
#include <string.h>

#define NEAR_MS (72ll * 3600000) /* a ticket that ends within three days is reported */

/* It leaves out the lines that say that all is well. A line without this check is always shown. */
static bool status_is_brief;

static const char *status_why_separator(const json_t *c)
{
    return shown_at(c, "why")[0] != '\0' ? "; " : "";
}

static void status_print_refused(const json_t *refused)
{
    const json_t *r;
    size_t i;

    json_array_foreach(refused, i, r)
        print_named("    refused (%lld): %s\n", number_of(r, "count"), shown_at(r, "reason"));
}

static void status_print_bonds(const json_t *c)
{
    const json_t *bonds = json_object_get(c, "bonds"), *m;
    size_t i;

    printf("    %lld members, %lld clients, %lld readers bound\n", number_of(bonds, "members"),
           number_of(bonds, "clients"), number_of(bonds, "readers"));
    status_print_refused(json_object_get(bonds, "refused"));
    json_array_foreach(json_object_get(c, "members"), i, m)
    {
        /* Of a member that has been away since this one started, nothing is known. */
        if (number_of(m, "lag") > 0 && (flag_at(m, "linked") || number_of(m, "match") > 0))
            print_named("    member %.16s is %lld entries behind\n", shown_at(m, "peer"),
                        number_of(m, "lag"));
    }
}

static void status_print_paths(const json_t *c)
{
    const json_t *m;
    size_t i;

    if (number_of(c, "election_timeout_ms") > 0)
        printf("    election timeout %lld ms\n", number_of(c, "election_timeout_ms"));
    json_array_foreach(json_object_get(c, "members"), i, m)
    {
        if (!json_is_string(json_object_get(m, "path")))
            continue;
        print_named("    to %.16s, round trip %.1f ms, %s%s%.16s\n", shown_at(m, "peer"),
                    (double)number_of(m, "rtt_us") / 1000, shown_at(m, "path"),
                    text_at(m, "relay")[0] != '\0' ? " by " : "", text_at(m, "relay"));
    }
}

/** What is still there, and what is promised. */
static void status_print_retention(const json_t *s)
{
    const json_t *r = json_object_get(s, "retention");

    if (r == NULL)
        return;
    printf("      kept from commit %lld on; promised: the newest %lld", number_of(s, "oldest"),
           number_of(r, "commits"));
    if (number_of(r, "ms") > 0)
        printf(", and %lld s", number_of(r, "ms") / 1000);
    printf(", within %lld KiB%s\n", number_of(r, "bytes") / 1024,
           flag_at(r, "cut") ? " (which cut it short)" : "");
}

/** What the disk turned, and whether the others have given it again. */
static void status_print_damage(const json_t *c)
{
    if (number_of(c, "damages") > 0)
        printf("    damaged (%lld), filled again from the others (%lld): %s\n",
               number_of(c, "damages"), number_of(c, "mended"), shown_at(c, "damage"));
}

static void status_print_erasure(const json_t *c)
{
    const json_t *e = json_object_get(c, "erasure");
    const char *error = shown_at(e, "error");

    if (e == NULL)
        return;
    if (!flag_at(e, "pending") && !status_is_brief)
        printf("    erasure at entry %lld: removed from this disk\n", number_of(e, "entry"));
    if (flag_at(e, "pending"))
        printf("    erasure at entry %lld: still on this disk%s%s\n", number_of(e, "entry"),
               error[0] != '\0' ? "; the last attempt failed: " : "", error);
    if (flag_at(e, "set_aside"))
        printf("    the folder damaged or diverged may still hold erased data; delete it\n");
}

static void status_print_cap(const json_t *cap)
{
    const json_t *holder;
    size_t i;

    printf("%s %lld of %lld", shown_at(cap, "name"), number_of(cap, "used"),
           number_of(cap, "allowed"));
    if (flag_at(cap, "rolls"))
        printf(", then the oldest go");
    else if (strcmp(text_at(cap, "verdict"), "ok") != 0)
        printf(", %s: %s", shown_at(cap, "verdict"), shown_at(cap, "remedy"));
    printf("\n");
    json_array_foreach(json_object_get(cap, "holders"), i, holder)
    {
        printf("           %lld held by %s\n", number_of(holder, "held"), shown_at(holder, "key"));
    }
}

static void status_print_caps(const json_t *c)
{
    const json_t *cap;
    size_t i;

    json_array_foreach(json_object_get(c, "caps"), i, cap)
    {
        printf("    cap    ");
        status_print_cap(cap);
    }
}

void status_print_tight_caps(const json_t *spanned)
{
    const json_t *cap;
    size_t i;

    json_array_foreach(json_object_get(spanned, "caps"), i, cap)
    {
        if (strcmp(text_at(cap, "verdict"), "ok") == 0)
            continue;
        printf("  warning: ");
        status_print_cap(cap);
    }
}

/* Wrappers, whose names have a "+", are of interest only while an upgrade is pending. */
static void status_print_revisions(const json_t *c)
{
    const json_t *r;
    size_t i;

    json_array_foreach(json_object_get(c, "revisions"), i, r)
    {
        const json_t *failed = json_object_get(r, "failed");

        if (failed != NULL)
            printf("    warning: %s stays at revision %lld, because its upgrade to %lld %s; %s\n",
                   shown_at(r, "machine"), number_of(r, "in_force"), number_of(failed, "revision"),
                   upgrade_cause_text(failed), UPGRADE_FAILED_ADVICE);
        else if (number_of(r, "in_force") < number_of(r, "known"))
            printf("    %s works by revision %lld; %lld begins once every member is upgraded and "
                   "linked\n",
                   shown_at(r, "machine"), number_of(r, "in_force"), number_of(r, "known"));
        else if (strchr(text_at(r, "machine"), '+') == NULL && !status_is_brief)
            printf("    revision %lld is in force\n", number_of(r, "in_force"));
    }
}

const char *status_name_among(const json_t *c, const json_t *all, char out[STATUS_NAME_MAX])
{
    const char *name = shown_at(c, "component");
    unsigned n = 0;

    for (size_t i = 0; i < json_array_size(all); i++)
        n += strcmp(text_at(json_array_get(all, i), "component"), name) == 0;
    snprintf(out, STATUS_NAME_MAX, "%s%s%.16s", name, n > 1 ? "@" : "",
             n > 1 ? text_at(c, "deployment") : "");
    return out;
}

static void status_print_skips(const json_t *c)
{
    const json_t *recent = json_object_get(json_object_get(c, "skipped"), "recent");
    const json_t *undecided = json_object_get(c, "undecided");
    struct mk_buf text = {0};

    if (json_array_size(recent) > 0) {
        mk_run_text(&text, json_array_get(recent, json_array_size(recent) - 1));
        print_named("    warning: skipped %s; %lld in all; see `coalition doctor`\n",
                    mk_buf_text(&text), number_of(json_object_get(c, "skipped"), "total"));
    }
    if (flag_at(undecided, "own")) {
        mk_buf_clear(&text);
        mk_run_text(&text, undecided);
        print_named("    undecided: %s; %lld of %lld votes to skip it; see `coalition doctor`\n",
                    mk_buf_text(&text), number_of(undecided, "votes"),
                    number_of(undecided, "quorum"));
    }
    mk_buf_done(&text);
}

static void status_print_files(const json_t *c)
{
    const json_t *files = json_object_get(c, "files");
    struct mk_files_problem problem;

    if (number_of(files, "count") > 0 && !status_is_brief)
        printf("    %lld files, %lld bytes\n", number_of(files, "count"),
               number_of(files, "bytes"));
    if (mk_files_problem_of(&problem, c))
        printf("    warning: this member %s; %s\n", problem.text, problem.advice);
}

static void status_print_role(const json_t *c, const char *name)
{
    print_named("  %-16s %-10s term %lld, commit %lld, applied %lld, epoch %lld%s%s\n", name,
                shown_at(c, "state"), number_of(c, "term"), number_of(c, "commit"),
                number_of(c, "applied"), number_of(c, "epoch"), status_why_separator(c),
                shown_at(c, "why"));
}

static void status_print_contents(const json_t *c)
{
    const json_t *s;
    size_t i;

    json_array_foreach(json_object_get(c, "surfaces"), i, s)
    {
        printf("    %-6s %-14s %lld commits, certified to %lld by %lld members%s\n",
               shown_at(s, "kind"), shown_at(s, "name"), number_of(s, "index"),
               number_of(s, "certified_index"), number_of(s, "signatures"),
               flag_at(s, "closed") ? "; closed" : "");
        status_print_retention(s);
    }
    owners_print_trust("    ", c);
    status_print_caps(c);
}

static void status_print_journal(const json_t *c)
{
    const struct mk_reported_journal j = mk_reported_journal_of(json_object_get(c, "journal"));

    if (!status_is_brief || j.problem != NULL || j.gaps > 0)
        journal_print("    journal: ", j);
}

static bool status_is_at_work(const json_t *c)
{
    return text_at(c, "why")[0] == '\0' && (strcmp(text_at(c, "state"), "leading") == 0 ||
                                            strcmp(text_at(c, "state"), "following") == 0);
}

static void status_print_component(const json_t *c, const json_t *all)
{
    char name[STATUS_NAME_MAX], heading[STATUS_NAME_MAX + 4];

    (void)status_name_among(c, all, name);
    if (flag_at(c, "summary")) {
        print_named("  %-16s retired; its details do not fit in the status\n", name);
        return;
    }
    (void)snprintf(heading, sizeof heading, "  %s\n", name);
    if (status_is_brief && status_is_at_work(c))
        terminal_set_heading(heading);
    else
        status_print_role(c, name);
    if (!status_is_brief)
        status_print_contents(c);
    if (!json_is_object(json_object_get(c, "retired")))
        status_print_revisions(c);
    if (!status_is_brief) {
        status_print_driver(json_object_get(c, "driver"));
        status_print_health("    ", c, "FILE");
    }
    if (json_is_object(json_object_get(c, "retired")))
        printf("    retired: it takes no more commands\n");
    if (json_is_string(json_object_get(c, "refuses_growth")))
        print_named("    %s\n", shown_at(c, "refuses_growth"));
    if (json_object_get(json_object_get(c, "driver"), "waiting_bytes") != NULL)
        printf("    timers or sources wait for room: delete data, or raise the limit that the log "
               "names\n");
    if (json_is_string(json_object_get(c, "writes_blocked")))
        print_named("    writes are blocked: %s\n", shown_at(c, "writes_blocked"));
    if (json_is_string(json_object_get(c, "warning")))
        print_named("    warning: %s\n", json_string_value(json_object_get(c, "warning")));
    if (json_is_string(json_object_get(c, "unpinned")))
        printf("    warning: acl: %s\n", shown_at(c, "unpinned"));
    status_print_skips(c);
    status_print_files(c);
    status_print_journal(c);
    status_print_damage(c);
    status_print_erasure(c);
    if (!status_is_brief) {
        status_print_bonds(c);
        status_print_paths(c);
    }
    terminal_set_heading(NULL);
}

static void status_print_producer(const json_t *p)
{
    const json_t *s;
    size_t i;

    if (status_is_brief)
        return;
    printf("  produces %.16s: %lld items, %lld subscribers%s, %lld retained\n",
           shown_at(p, "surface"), number_of(p, "sent"), number_of(p, "subscribed"),
           flag_at(p, "online") ? "" : " (offline)", number_of(p, "retained_items"));
    json_array_foreach(json_object_get(p, "subscribers"), i, s)
    {
        if (number_of(s, "lag_items") > 0)
            printf("    subscriber %.16s is %lld items behind (%lld ms)%s\n", shown_at(s, "peer"),
                   number_of(s, "lag_items"), number_of(s, "lag_ms"),
                   flag_at(s, "stalled") ? ", and does not read" : "");
    }
    if (number_of(p, "dropped") + number_of(p, "closed_slow") > 0)
        printf("    slow subscribers: %lld items dropped, %lld closed\n", number_of(p, "dropped"),
               number_of(p, "closed_slow"));
    status_print_refused(json_object_get(p, "refused"));
}

static void status_print_consumer(const json_t *c)
{
    if (status_is_brief && flag_at(c, "subscribed"))
        return;
    printf("  consumes %.16s of %.16s: ", shown_at(c, "surface"), shown_at(c, "producer"));
    if (flag_at(c, "subscribed"))
        printf("%lld items, %lld behind, %lld lost\n", number_of(c, "items"),
               number_of(c, "lag_items"), number_of(c, "lost"));
    else
        printf("not subscribed: %s\n", shown_at(c, "why"));
}

static void status_print_bond(const json_t *b)
{
    if (status_is_brief && text_at(b, "why")[0] == '\0')
        return;
    printf("  bound to %-12s %s, %lld of %lld members linked", shown_at(b, "component"),
           shown_at(b, "state"), number_of(b, "linked"), number_of(b, "members"));
    if (json_is_integer(json_object_get(b, "lag_ms")))
        printf(", newest certificate read is %.1f s old", (double)number_of(b, "lag_ms") / 1000);
    print_named("%s%s\n", status_why_separator(b), shown_at(b, "why"));
}

static void status_print_replica(const json_t *r, const json_t *all)
{
    char name[STATUS_NAME_MAX];

    printf("  replica of %-9s ", status_name_among(r, all, name));
    if (json_is_integer(json_object_get(r, "age_ms")))
        printf("what it serves is %.1f s old", (double)number_of(r, "age_ms") / 1000);
    else
        printf("nothing certified yet");
    printf(", %lld readers", number_of(r, "readers"));
    if (number_of(r, "refused") > 0)
        printf(", %lld refused (%s)", number_of(r, "refused"), shown_at(r, "reason"));
    print_named("%s%s\n", status_why_separator(r), shown_at(r, "why"));
    status_print_caps(r);
    status_print_driver(json_object_get(r, "driver"));
    status_print_health("    ", r, "FILE");
}

static void status_print_streams(const json_t *node)
{
    const json_t *o;
    size_t i;

    json_array_foreach(json_object_get(node, "replicas"), i, o)
        status_print_replica(o, json_object_get(node, "replicas"));
    json_array_foreach(json_object_get(node, "bonds"), i, o) status_print_bond(o);
    json_array_foreach(json_object_get(node, "producers"), i, o) status_print_producer(o);
    json_array_foreach(json_object_get(node, "consumers"), i, o) status_print_consumer(o);
    if (number_of(node, "not_shown") > 0)
        printf("  and %lld more\n", number_of(node, "not_shown"));
}

/** In the largest unit that it has two of. */
static void status_print_left(const char *jti, long long s)
{
    long long n = s >= 7200 ? s / 3600 : s >= 120 ? s / 60 : s;

    printf("  ticket %s expires in %lld %s%s\n", jti, n,
           s >= 7200  ? "hour"
           : s >= 120 ? "minute"
                      : "second",
           n == 1 ? "" : "s");
}

/** What will refuse somebody soon, or does not refuse whom it should. */
static void status_print_admission(const json_t *node)
{
    const json_t *o;
    size_t i;

    json_array_foreach(json_object_get(node, "issuers"), i, o)
    {
        const char *storage = text_at(o, "storage"); /* none: the node drops a stale list */

        if (strcmp(storage, "unsaved") == 0)
            printf("  issuer %.16s: its revocation list cannot be stored; check the disk\n",
                   shown_at(o, "root"));
        if (strcmp(storage, "damaged") == 0)
            printf("  issuer %.16s: its stored revocation list is unreadable, so its tickets are "
                   "refused; restore revocations/, or run `coalition tickets revoke --list`\n",
                   shown_at(o, "root"));
        else if (status_is_brief)
            continue;
        else if (flag_at(o, "fresh") || (storage[0] != '\0' && number_of(o, "revoked") > 0))
            printf("  issuer %.16s: tickets revoked: %lld\n", shown_at(o, "root"),
                   number_of(o, "revoked"));
        else
            printf("  issuer %.16s: no fresh revocation list, so each ticket counts until it "
                   "expires\n",
                   shown_at(o, "root"));
    }
    json_array_foreach(json_object_get(node, "tickets"), i, o)
    {
        long long left = number_of(o, "expires_ms") - number_of(node, "unix_ms");

        if (number_of(o, "expires_ms") > 0 && left <= 0)
            printf("  ticket %s has expired\n", shown_at(o, "jti"));
        else if (number_of(o, "expires_ms") > 0 && left < NEAR_MS)
            status_print_left(shown_at(o, "jti"), left / 1000);
    }
}

/* What an emulator proves is nothing, and nobody shall overlook that it is on. */
static void status_print_attestation(const json_t *a)
{
    const json_t *p;
    size_t i;

    if (!json_is_object(a))
        return;
    if (flag_at(a, "emulated"))
        printf(
            "  !!! TDX IS EMULATED OR UNDER A ROOT THAT IS NOT INTEL'S: QUOTES HERE PROVE NOTHING "
            "!!!\n");
    printf("  quotes           source %s, root %s%s%s\n", shown_at(a, "source"),
           shown_at(a, "root"), shown_at(a, "fault")[0] != '\0' ? "; " : "", shown_at(a, "fault"));
    if (json_is_string(json_object_get(a, "unpinned")))
        printf("    warning: published: %s\n", shown_at(a, "unpinned"));
    json_array_foreach(json_object_get(a, "peers"), i, p)
    {
        print_named("    %.16s %s%s%s\n", shown_at(p, "peer"), shown_at(p, "quote"),
                    shown_at(p, "reason")[0] != '\0' ? ": " : "", shown_at(p, "reason"));
    }
}

static void status_print_roster(const json_t *c)
{
    const json_t *m;
    size_t i;

    printf("    stable id  %s\n    deployment %s\n", text_at(c, "stable_id"),
           text_at(c, "deployment"));
    json_array_foreach(json_object_get(c, "members"), i, m)
    {
        const char *name = host_name_of(text_at(m, "peer"));

        printf("    member     %s  %s, %s%s%s\n", text_at(m, "peer"), text_at(m, "place"),
               flag_at(m, "linked") ? "linked" : "away", name != NULL ? ", " : "",
               name != NULL ? name : "");
    }
}

static bool status_has_ended(const json_t *c, const struct present *own)
{
    struct mk_id stable_id, deployment;

    return (json_is_object(json_object_get(c, "retired")) ||
            present_is_predecessor(own, text_at(c, "deployment"))) &&
           mk_id_unhex(&stable_id, mk_str_of(text_at(c, "stable_id"))) == 0 &&
           mk_id_unhex(&deployment, mk_str_of(text_at(c, "deployment"))) == 0 &&
           present_has_ended(own, &stable_id, &deployment);
}

static void status_print_code(const json_t *entry, bool verbose)
{
    if (json_is_integer(json_object_get(entry, "revision")))
        printf("    runs the WebAssembly module %.*s, of revision %lld\n", verbose ? 64 : 16,
               shown_at(entry, "module"), number_of(entry, "revision"));
}

static void status_print_waiting(const json_t *node)
{
    const json_t *entry;
    size_t i;

    json_array_foreach(json_object_get(node, "wasm"), i, entry)
    {
        const struct mk_code_problem *problem = mk_code_problem_of(entry);

        if (problem == NULL && text_at(entry, "why")[0] != '\0')
            print_named("  %-16s warning: %s\n", shown_at(entry, "component"),
                        shown_at(entry, "why"));
        if (problem == NULL)
            continue;
        printf("  %-16s %sthe node %s; %s\n", shown_at(entry, "component"),
               problem->has_member ? "" : "not started: ", problem->text, problem->advice);
        if (text_at(entry, "why")[0] != '\0')
            print_named("    %s\n", shown_at(entry, "why"));
    }
}

static void status_print_components(const json_t *node, bool verbose, const struct present *own)
{
    json_t *shown = json_array(), *c;
    size_t i;

    json_array_foreach(json_object_get(node, "components"), i, c)
    {
        if (verbose || !status_has_ended(c, own))
            json_array_append(shown, c);
    }
    json_array_foreach(shown, i, c)
    {
        status_print_component(c, shown);
        if (!status_is_brief)
            status_print_code(mk_code_entry_of(node, text_at(c, "deployment")), verbose);
        if (verbose)
            status_print_roster(c);
    }
    json_decref(shown);
}

static void status_print_route(const json_t *o)
{
    if (json_is_string(json_object_get(o, "through")))
        print_named("  reached through %.16s\n", shown_at(o, "through"));
    if (strchr(shown_at(o, "answered_at"), '@') != NULL)
        printf("  answered at %s\n", strchr(shown_at(o, "answered_at"), '@') + 1);
    if (json_is_string(json_object_get(o, "build")))
        printf("  build %s\n", shown_at(o, "build"));
}

void status_print_node(const json_t *o, enum status_detail detail, const struct present *own)
{
    const char *name = text_at(o, "host_name");
    const bool verbose = detail == STATUS_VERBOSE;

    status_is_brief = detail == STATUS_BRIEF;
    printf(name[0] != '\0' ? "node %s (%.*s)" : "node %s%.*s", name, verbose ? 64 : 16,
           shown_at(o, "peer"));
    printf(" at %s%s%s",
           strchr(shown_at(o, "address"), '@') != NULL ? strchr(shown_at(o, "address"), '@') + 1
                                                       : "an unknown address",
           json_object_get(o, "error") != NULL ? ": " : "",
           json_object_get(o, "error") != NULL ? shown_at(o, "error") : "");
    if (status_is_brief && json_is_string(json_object_get(o, "build")))
        printf(", build %s", shown_at(o, "build"));
    putchar('\n');
    if (!status_is_brief)
        status_print_route(o);
    if (json_is_string(json_object_get(o, "damaged")))
        printf("  a log was put away: %s\n", shown_at(o, "damaged"));
    status_print_attestation(json_object_get(o, "attestation"));
    status_print_components(o, verbose, own);
    status_print_waiting(o);
    status_print_streams(o);
    status_print_admission(o);
}
