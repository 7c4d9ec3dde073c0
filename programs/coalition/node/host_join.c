/* host_join.c - `coalition host join`: makes the directory of a host that proposes itself to
 * running committees.
 *
 * The node file is written last, so a directory that has one is complete. */
#include "host.h"
#include "change_text.h"
#include "host_code.h"
#include "host_relays.h"
#include "join_survey.h"
#include "host/later_hosts.h"
#include "host/service_hooks.h"
#include "operate/owners.h"
#include "project.h"
#include "target.h"

#include <internal/reach.h>
#include <mosaik/text.h>
#include <mosaik/world.h>

#include <stdio.h>
#include <string.h>

struct joining {
    struct words words;
    struct join_wish wish;
    struct host_plan plan;
    const char *at, *name, *seats;
    struct relay_words via;
    bool keep_trust, force;
    struct join_survey survey;
    struct host_change change;
    struct mk_proposal_record proposal;
    const char *file;   /* the copy of the handshake's first file */
    json_t *names;      /* of the components that the node runs */
    struct mk_buf text; /* of the node file */
    struct host_consent consent;
    struct mk_buf code_files; /* see struct host_plan */
    struct mk_buf services;   /* what they will do besides, in lines */
    struct mk_arena arena;
};

static const char *join_path(struct joining *j, const char *name)
{
    return host_path(&j->arena, j->plan.dir, name);
}

static int join_make_identity(struct joining *j)
{
    struct mk_fault why = {{0}};
    struct mk_peer peer;
    const char *contact;
    int status = host_create_directory(j->plan.dir);

    if (status == 0)
        status = host_become_owner(j->plan.dir);
    if (status == 0 && !j->force && path_exists(join_path(j, HOST_CONFIG)) &&
        !path_exists(join_path(j, HOST_JOIN_FILE)))
        status = complain(STATUS_CHECK,
                          "%s is another node's directory; name a new one with --dir, or replace "
                          "its " HOST_CONFIG " with --force",
                          j->plan.dir);
    if (status == 0)
        status = host_load_peer(&peer, join_path(j, j->plan.key), /* create= */ true);
    if (status != 0)
        return status;
    contact = mk_arena_printf(&j->arena, "%s=%s@%s", j->name, MK_HEX(&peer), j->plan.address);
    if (coa_contact_parse(&j->wish.self, mk_str_of(contact), &why) != 0)
        return complain_from(STATUS_USAGE, &why, "--at %s: %s", j->at, why.text);
    return 0;
}

static int join_ask_services(struct joining *j)
{
    const struct join_survey *s = &j->survey;
    const char *duty =
        service_issuer_duty(&s->examined.agents->file, s->leaves.some ? &s->leaves.v : NULL);

    if (duty != NULL)
        mk_buf_printf(&j->services, "%s.\n", duty);
    for (const struct join_committee *c = s->v; c < s->v + s->n; c++) {
        const struct service_change change = {
            c->name,
            &s->examined.agents->file,
            c->component.organism,
            c->roster,
            service_one_peer(&j->wish.self.peer),
            service_one_peer(s->leaves.some ? &s->leaves.v : NULL)};
        const char *settings =
            join_path(j, mk_arena_printf(&j->arena, "%s.settings.toml", c->name));
        struct mk_fault why = {{0}};

        if (c->chosen && !c->seated &&
            (service_before_change(&j->services, &change, &why) != 0 ||
             service_check_newcomer(s->examined.agents->loop, settings, &change, &why) != 0))
            return complain_from(STATUS_CHECK, &why, "%s", why.text);
    }
    return 0;
}

static int join_copy_files(struct joining *j)
{
    struct host_public copies = {0};
    int status = host_public_read(&copies, j->wish.handshake, host_absolute(&j->arena, j->plan.dir),
                                  &j->arena);

    if (status == 0)
        status = host_public_write(&copies, &j->arena);
    j->file = copies.first;
    json_decref(copies.files);
    return status;
}

static int join_draft_node_file(struct joining *j)
{
    struct mk_buf old = {0};
    bool differs;
    int status;

    for (const struct join_committee *c = j->survey.v; c < j->survey.v + j->survey.n; c++) {
        if (c->chosen && j->plan.n_joins == HOST_LIST_MAX)
            return complain(STATUS_USAGE,
                            "a host joins at most %u committees at once; choose them "
                            "with --component",
                            HOST_LIST_MAX);
        if (c->chosen)
            j->plan.joins[j->plan.n_joins++] = c->name;
    }
    j->plan.files = &j->file;
    j->plan.n_files = 1;
    j->plan.code_files = &j->code_files;
    status = host_node_file(&j->plan, &j->wish.self.peer, &j->text, j->names);
    differs = read_file(join_path(j, HOST_CONFIG), &old, NULL) != MK_ENOTFOUND &&
              project_replaces_settings(mk_buf_bytes(&old), mk_buf_bytes(&j->text));
    mk_buf_done(&old);
    if (status == 0 && differs && !j->force)
        return complain(STATUS_CHECK,
                        "%s exists and differs; replace it with --force, then restart the node",
                        join_path(j, HOST_CONFIG));
    return status;
}

static int join_ask_consent(struct joining *j)
{
    j->consent.config = join_path(j, HOST_CONFIG);
    j->consent.key = join_path(j, j->plan.key);
    j->consent.source = j->wish.handshake;
    j->consent.json = j->words.json;
    j->consent.timeout_ms = j->wish.timeout_ms;
    j->consent.joins = true;
    j->consent.budgets = &j->plan.budgets;
    j->consent.hosts = j->survey.members;
    return host_consent_to_files(&j->consent, mk_buf_bytes(&j->code_files));
}

/* Running the command again keeps the hash that the owners were given, while that is useful. */
static bool join_keeps_proposal(struct joining *j, uint64_t now_ms)
{
    const struct mk_proposal_header *next = &j->proposal.header;
    struct mk_proposal_record old;
    struct mk_proposal_header same;
    struct mk_bytes file;
    struct mk_id a, b;

    if (load_kept(&j->arena, join_path(j, HOST_JOIN_FILE), &file, NULL) != 0 ||
        mk_decode(&old, &mk_proposal_record_type, file, &j->arena, NULL) != 0 ||
        old.header.expires_ms < now_ms + MK_PROPOSAL_DAY_MS || j->force)
        return false;
    same = *next;
    same.expires_ms = old.header.expires_ms;
    a = mk_proposal_hash(&same);
    b = mk_proposal_hash(&old.header);
    if (mk_id_eq(&a, &b))
        j->proposal = old;
    return mk_id_eq(&a, &b);
}

static int join_write_proposal(struct joining *j)
{
    const struct join_survey *s = &j->survey;
    const uint64_t now_ms = mk_wall_ms(s->examined.agents->loop);
    struct mk_proposal_committee *v = mk_arena_take(&j->arena, s->n * sizeof *v);
    struct host_change change = {mk_str_of(coa_contact_text(&j->wish.self, &j->arena)), s->leaves};
    struct mk_fault why = {{0}};
    struct mk_key key;
    size_t n = 0;
    const int rv = load_key(&key, join_path(j, j->plan.key), &why);

    if (rv != 0)
        return complain_of(rv, &why);
    for (const struct join_committee *c = s->v; c < s->v + s->n; c++) {
        if (!c->chosen || c->seated)
            continue;
        v[n++] = (struct mk_proposal_committee){c->component.reference.deployment, c->epoch};
        change.takes_trust |= !j->keep_trust && !s->leaves.some && c->trust.rule == MK_TRUST_ALL &&
                              c->roster.n < MK_TRUST_MEMBERS_MIN &&
                              !c->component.choices.trusts_all;
    }
    j->change = change;
    j->proposal = host_change_propose(&change, (struct mk_proposal_committees){v, n}, &key, now_ms,
                                      &j->arena);
    mk_key_done(&key);
    if (join_keeps_proposal(j, now_ms))
        return 0;
    return save_file(join_path(j, HOST_JOIN_FILE),
                     mk_encode_in(&j->arena, &mk_proposal_record_type, &j->proposal), 0644);
}

static int join_write(struct joining *j)
{
    struct mk_fault why = {{0}};
    const struct coa_contacts routes =
        coa_routes_list(&(struct coa_routes){j->survey.members, j->survey.relays}, &j->arena);
    int rv = 0, status;

    for (size_t i = 0; rv == 0 && i < routes.n; i++)
        rv = later_hosts_put(program_io(), j->plan.dir, &routes.v[i], &why);
    if (rv == 0)
        rv = later_hosts_put(program_io(), j->plan.dir, &j->wish.self, &why);
    status = complain_of(rv, &why);
    if (status == 0 && j->plan.relays.n > 0)
        status = host_relays_save(j->plan.dir, j->plan.relays, &j->arena);
    if (status == 0)
        status = host_make_folder(join_path(j, HOST_RELEASES));
    if (status == 0)
        status = join_write_proposal(j);
    return status != 0 ? status : host_save_config(j->plan.dir, mk_buf_bytes(&j->text));
}

static void join_print_effects(const struct joining *j)
{
    const struct join_survey *s = &j->survey;
    struct owners_effects all = {0};
    struct mk_buf text = {0};

    for (const struct join_committee *c = s->v; c < s->v + s->n; c++) {
        const struct mk_tolerance now = mk_tolerance_of(c->trust.rule, c->roster.n);
        const struct mk_tolerance next = host_change_tolerance(
            &j->change, c->component.choices, &now, /* adds= */ true,
            s->leaves.some && mk_peer_among(&s->leaves.v, c->roster.v, c->roster.n));

        if (!c->chosen || c->seated)
            continue;
        owners_effects_add(&all, c->name, &now, &next);
        all.spares_none |= service_needs_every_host(c->component.organism);
    }
    owners_effects_finish(&all, &text);
    printf("%s", mk_buf_text(&text));
    mk_buf_done(&text);
}

static void join_report(struct joining *j)
{
    const struct mk_id hash = mk_proposal_hash(&j->proposal.header);
    const char *separator = "";

    if (j->words.json) {
        print_json(json_pack("{s:s, s:s, s:o, s:O, s:o}", "peer", MK_HEX(&j->wish.self.peer),
                             "contact", coa_contact_text(&j->wish.self, &j->arena), "hash",
                             json_id(&hash), "components", j->names, "file",
                             json_text(mk_str_of(join_path(j, HOST_CONFIG)))));
        return;
    }
    printf("%s will propose to ", j->name);
    if (j->survey.leaves.some)
        printf("replace %s (key %.16s) in ", j->wish.replaces, MK_HEX(&j->survey.leaves.v));
    else
        printf("join ");
    for (const struct join_committee *c = j->survey.v; c < j->survey.v + j->survey.n; c++) {
        if (c->chosen && !c->seated) {
            printf("%s%s", separator, c->name);
            separator = ", ";
        }
    }
    puts(".");
    join_print_effects(j);
    printf("%s", mk_buf_text(&j->services));
    printf("Start this host:\n  %s\nThen send the owners this command. A quorum of them must run "
           "it within %u days:\n  coalition host agree NODE %s\n",
           host_start_command(j->plan.dir), HOST_CHANGE_DAYS, MK_HEX(&hash));
}

static void join_parse(struct joining *j, int argc, char **argv)
{
    struct host_plan *p = &j->plan;
    struct join_wish *w = &j->wish;
    const struct cli_option options[] = {
        {"at", 'a', "HOST[:PORT]",
         "Where the others reach this host (default port: " HOST_PEER_PORT ")", .text = &j->at},
        HOST_OPTION_VIA(&j->via, "A relay through which the others reach this host"),
        {"name", 'n', "NAME", "This host's name", .text = &j->name, .required = true},
        {"replaces", 'r', "HOST",
         "The member that leaves: its name, or its peer id or 8 digits of it",
         .text = &w->replaces},
        {"seats", 0, "DIR",
         "Take over the seats of a lattice's host, from the copy that `lattice install` wrote",
         .text = &j->seats},
        {"component", 'c', "C", "Join only this committee; may be repeated", .text = w->components,
         .count = &w->n_components, .max = HOST_LIST_MAX},
        HOST_OPTION_DIR(&p->dir),
        HOST_OPTION_KEY(&p->key),
        {"keep-trust", 0, NULL,
         "Do not switch a committee to trust = \"majority\" when this is its third member",
         .given = &j->keep_trust},
        {"source", 0, "NAME=SOURCE", "A feed's input, file:PATH or exec:COMMAND",
         .text = p->sources, .count = &p->n_sources, .max = HOST_LIST_MAX},
        {"listen", 0, "HOST:PORT",
         "Listen here (default: at the address of --at, or at its port on all addresses)",
         .text = &p->listen},
        {"http", 0, "[HOST:]PORT",
         "Serve the web page and metrics here (default: a free port on loopback)",
         .text = &p->http},
        HOST_OPTION_ACCEPT_CODE(&j->consent, "Run"),
        ORIGIN_OPTION(&p->origins, "Let"),
        JOURNAL_OPTIONS(&p->journal),
        BUDGET_OPTION(&j->plan.budgets, "Limit"),
        {"force", 0, NULL, "Replace the directory's node file and proposal", .given = &j->force},
        {"timeout", 't', "S", "How long to wait for the members (default: 10s)",
         .ms = &w->timeout_ms},
        {0},
    };
    const struct syntax syntax = {
        .usage = "HANDSHAKE --at HOST[:PORT] --name NAME\nHANDSHAKE --via RELAY --name NAME",
        .options = options,
        .json = JSON_ONE,
        .least = 1,
        .most = 1};
    struct mk_fault why;

    parse_command(&j->words, &syntax, argc, argv);
    journal_check_words(p->journal);
    p->relays = host_relays_parse(&j->via, &j->arena);
    if (j->at == NULL && p->relays.n == 0)
        wrong_usage("--at is missing: where do others reach this host? Without an open port, name "
                    "a relay with --via");
    if (j->at == NULL)
        j->at = MK_ADDRESS_RELAYED;
    if (coa_host_name_check(mk_str_of(j->name), &why) != 0)
        wrong_usage("--name %s: %s", j->name, why.text);
    host_check_sources(p);
    w->handshake = target_file(j->words.v[0]);
    p->address = host_address(&j->arena, j->at);
    p->key = p->key != NULL ? host_absolute(&j->arena, p->key) : HOST_KEY;
}

static int join_run(struct joining *j)
{
    int status = join_survey(&j->survey, &j->wish);

    if (status == 0)
        status = join_ask_services(j);
    if (status == 0)
        status = join_check_acls(&j->survey, &j->wish.self.peer, j->plan.dir);
    if (status == 0)
        status = join_copy_files(j);
    if (status == 0)
        status = join_draft_node_file(j);
    if (status == 0)
        status = join_ask_consent(j);
    if (status == 0)
        status = join_write(j);
    if (status == 0)
        join_report(j);
    if (status == 0)
        host_relays_advise(j->plan.relays, "the handshake");
    join_survey_done(&j->survey);
    return status;
}

int cmd_host_join(int argc, char **argv)
{
    struct joining j = {.plan = {.dir = HOST_DIR, .self_contained = true},
                        .wish = {.timeout_ms = TIMEOUT_MS_DEFAULT}};
    struct mk_buf seats = {0};
    int status;

    join_parse(&j, argc, argv);
    j.names = json_array();
    status = target_need_file(j.wish.handshake);
    if (status == 0)
        status = join_make_identity(&j);
    if (status == 0 && j.seats != NULL)
        status = host_copy_seats(&seats, j.seats, j.plan.dir, &j.arena);
    if (status == 0)
        status = join_run(&j);
    if (status != 0) /* they may be another owner's secrets, and would block the next attempt */
        host_remove_seats(&seats);
    mk_buf_done(&seats);
    json_decref(j.names);
    mk_buf_done(&j.text);
    mk_buf_done(&j.services);
    mk_buf_done(&j.code_files);
    mk_arena_done(&j.arena);
    return status;
}
