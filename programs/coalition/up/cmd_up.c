/* cmd_up.c - `coalition up FILE`: every committee that the file ships, on this machine.
 *
 * A new directory is laid out first, whole (up_lay_out.c); then every member is started as a
 * process of its own (supervise.c), the committees found themselves, and a card is published for
 * each catalogue entry. A directory that is there already is started as it is. */
#include "code.h"
#include "up.h"
#include "web.h"
#include "organism/definition.h"

#include "atlas/atlas.h"
#include "cli/commands.h"
#include "compose_trial.h"
#include "health.h"
#include "json_values.h"
#include "project.h"
#include "starting.h"
#include "target.h"

#include <internal/cause.h>
#include <internal/code.h>
#include <mosaik/embed.h>

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define START_MS 20000u
#define START_MS_A_PART 2000u /* all nodes start at once, and share this machine's processors */
#define SLICE_MS 200u
#define ASK_AGAIN_MS 10u
#define UP_CANNOT_OPEN \
    "this program cannot open the data in %s; undo your change, or start afresh in another --dir"

static volatile sig_atomic_t stopping;

static void up_on_signal(int signo)
{
    (void)signo;
    stopping = 1;
}

/** Called while a write blocks, which may take as long as the start of all committees. */
static bool up_on_wait(void *arg)
{
    up_tend(arg);
    return stopping;
}

static int up_check_start(const struct up *u, struct mk_fault *reterr)
{
    const char *why = up_start_failure(u);

    return why == NULL ? 0
                       : mk_fault(reterr, MK_EREFUSED,
                                  "%.240s; fix that rule, or change the file's [content] and use "
                                  "another --dir",
                                  why);
}

/* --- cards ----------------------------------------------------------------------------------- */

static struct atlas_card up_card_of(struct up *u, const struct coa_atlas_member *m)
{
    const struct part *p = up_part_of(u, &m->stable_id);
    struct atlas_card c = {.member_id = mk_member_id_of(&m->stable_id),
                           .stable_id = m->stable_id,
                           .kind = m->kind,
                           .role = m->role,
                           .status = {.tag = atlas_status_Active},
                           .version = 1};

    if (p != NULL) {
        c.content_hash = (struct mk_opt_id){true, p->ids.content_hash};
        c.endpoint_hints = (struct atlas_hints){p->list, p->n};
    }
    atlas_card_sign(&c, &u->ids.modules[COA_ATLAS].module_id,
                    p != NULL ? &p->operator_ : &u->operator_);
    return c;
}

static unsigned up_patience_ms(const struct up *u)
{
    return START_MS + START_MS_A_PART * (u->n_parts - 1);
}

/** Waits in slices, so that meanwhile members are tended and Ctrl-C is heard. 0: ready, or told to
 * stop. */
static int up_wait_bond(struct up *u, struct mk_bond *bond, struct mk_fault *reterr)
{
    unsigned patience_ms = up_patience_ms(u);
    uint64_t deadline = deadline_in(patience_ms);
    struct mk_fault slice = {{0}};
    struct mk_fault why;
    int rv;

    do {
        rv = mk_bond_wait(bond, SLICE_MS, &slice);
        up_tend(u);
        if (up_data_is_incompatible(u))
            return mk_fault(reterr, MK_ENOTSUP, UP_CANNOT_OPEN, u->dir);
        if (up_check_start(u, reterr) != 0)
            return MK_EREFUSED;
    } while (rv == MK_EUNREACHABLE && left_until(deadline) > 1 && !stopping);
    if (stopping || rv == 0)
        return 0;
    why = slice;
    if (rv == MK_EUNREACHABLE) /* the slice's text names its own short timeout */
        mk_bond_fault(bond, &why);
    return mk_fault_from(reterr, rv, &why, "not ready within %u s: %s", patience_ms / 1000,
                         why.text);
}

/** One card for each catalogue entry; a newer one that is there already stays. */
static int up_publish_cards(struct up *u, struct agent *a)
{
    struct coa_atlas_members m =
        coa_atlas_catalogue(&u->file.config.lattices, &u->file.config.organisms, &u->arena);
    struct component atlas;
    struct mk_bond *bond;
    struct mk_fault fault = {{0}};
    int rv;

    if (u->file.config.atlas == NULL || (!u->fresh && m.n > 0))
        return 0;
    rv = agent_find(a, "atlas", &atlas);
    if (rv == 0 && mk_bond_open(a->net, &bond, &atlas.reference, &fault) != 0)
        rv = complain_from(STATUS_CHECK, &fault, "%s", fault.text);
    if (rv == 0 && up_wait_bond(u, bond, &fault) != 0)
        rv = complain_from(STATUS_TIMEOUT, &fault, "atlas: %s", fault.text);
    for (size_t i = 0; rv == 0 && i < m.n && !stopping; i++) {
        struct atlas_card c = up_card_of(u, &m.v[i]);
        int err = atlas_publish_wait(bond, &c, up_patience_ms(u), &fault);

        up_tend(u);
        if (err != 0 && !stopping)
            rv = complain_for(err, &fault, "card of %.*s: %s", (int)m.v[i].role.n, m.v[i].role.p,
                              fault.text);
        if (i == 0)
            u->first_card_ms = monotonic_ms() - u->started_ms;
    }
    return rv;
}

/* --- running --------------------------------------------------------------------------------- */

/** An organism may run beside a coalition that does not name it, so its own ids bind it. */
static struct mk_reference up_reference_of(const struct part *p)
{
    return (struct mk_reference){
        .label = mk_str_of(p->name),
        .stable_id = p->ids.stable_id,
        .has_version0 = true,
        .deployment = p->ids.organism_id,
        .deployed_content = p->ids.content_hash,
        .roster = {.deployment = p->ids.organism_id, .epoch = 1, .peers = {p->peers, p->n}},
        .addresses = p->list,
        .n_addresses = p->n,
        .acl = &p->organism->config.acl,
        .trust = p->trust};
}

/** Asks by an empty command, which changes nothing: members that have just started learn of a
 * retirement only once they have a leader. */
static bool up_is_retired(struct up *u, const struct part *p, struct mk_bond *bond)
{
    struct mk_fault ignored = {{0}};
    struct mk_outcome outcome;

    return !u->fresh && !stopping && p->organism != NULL &&
           strcmp(p->organism->service->type, "collections") == 0 &&
           mk_execute_wait(bond, &outcome, MK_BYTES(NULL, 0), MK_STEP_COMMITTED, PROBE_MS,
                           &u->arena, &ignored) == MK_ERETIRED;
}

static bool up_has_newest_rules(const struct health_member *m)
{
    return m->status == NULL || m->said->is_marked ||
           (m->said->protocol >= m->status->newest_protocol && !m->said->awaits_revision);
}

static bool up_has_lost_member(const struct up *u)
{
    for (unsigned i = 0; i < u->children.n; i++) {
        if (u->children.v[i].reason[0] != '\0')
            return true;
    }
    return false;
}

/** A bond is ready once a majority answers. A new committee may then still wait for its founder,
 * and it refuses commands of later protocols and revisions until its last member is linked. An
 * author's organism also refuses them until it has a machine time. */
static void up_wait_newest_rules(struct up *u, struct agent *a, const struct mk_reference *r,
                                 bool needs_time, uint64_t deadline)
{
    struct mk_survey *survey = mk_survey_new(a->net);
    struct health h;
    bool newest;

    mk_survey_add(survey, r);
    for (;;) {
        mk_survey_ask(survey, SLICE_MS);
        health_read(&h, survey, 0, r, /* any_deployment= */ true);
        newest = h.best != NULL && up_has_newest_rules(h.best) &&
                 (!needs_time || h.best->said->time_ms > 0);
        health_done(&h);
        up_tend(u);
        if (newest || stopping || up_has_lost_member(u) || left_until(deadline) <= 1)
            break;
        agent_pause(a, ASK_AGAIN_MS);
    }
    if (!newest && !stopping && up_start_failure(u) == NULL)
        complain(STATUS_DONE,
                 "warning: %.*s may refuse commands until all of its members are linked; "
                 "see `coalition status %s`",
                 (int)r->label.n, r->label.p, u->dir);
    mk_survey_free(survey);
}

/** A restored member is linked while it listens for a later roster, but it serves nothing. */
static void up_wait_restored(struct up *u, struct agent *a, const struct mk_reference *r,
                             uint64_t deadline)
{
    struct mk_survey *survey = mk_survey_new(a->net);
    bool listens = true;

    mk_survey_add(survey, r);
    while (listens && !stopping && up_start_failure(u) == NULL && left_until(deadline) > 1) {
        struct health h;

        mk_survey_ask(survey, SLICE_MS);
        health_read(&h, survey, 0, r, /* any_deployment= */ true);
        listens = h.best == NULL || h.best->said->why.cause == MK_WHY_RESTORED;
        health_done(&h);
        if (listens)
            agent_pause(a, SLICE_MS);
        up_tend(u);
    }
    mk_survey_free(survey);
}

/** An author's rules may have been edited since the last run, which only the replay shows. */
static int up_wait_replayed(struct up *u, struct agent *a, const struct mk_reference *r,
                            uint64_t deadline)
{
    struct mk_survey *survey = mk_survey_new(a->net);
    bool replayed = false;

    mk_survey_add(survey, r);
    while (!replayed && !stopping && up_start_failure(u) == NULL && !up_data_is_incompatible(u) &&
           left_until(deadline) > 1) {
        struct health h;

        mk_survey_ask(survey, SLICE_MS);
        health_read(&h, survey, 0, r, /* any_deployment= */ true);
        replayed = h.best != NULL && h.verdict.members[h.verdict.best].leads &&
                   h.best->said->applied == h.best->said->last;
        health_done(&h);
        agent_pause(a, ASK_AGAIN_MS);
        up_tend(u);
    }
    mk_survey_free(survey);
    return up_data_is_incompatible(u) ? complain(STATUS_TIMEOUT, UP_CANNOT_OPEN, u->dir) : 0;
}

/** Waits until the committee of each part answers: by a bond that is ready. */
static int up_wait_ready(struct up *u, struct agent *a)
{
    const uint64_t deadline = deadline_in(up_patience_ms(u));
    int rv = 0;

    for (unsigned i = 0; i < u->n_parts && !stopping && rv == 0; i++) {
        struct component c;
        struct mk_bond *bond;
        struct mk_fault fault = {{0}};

        if (u->parts[i].organism != NULL)
            c.reference = up_reference_of(&u->parts[i]);
        else if (agent_find(a, u->parts[i].name, &c) != 0)
            return STATUS_CHECK;
        if (mk_bond_open(a->net, &bond, &c.reference, &fault) != 0 ||
            up_wait_bond(u, bond, &fault) != 0)
            return complain_from(up_start_failure(u) != NULL ? STATUS_CHECK : STATUS_TIMEOUT,
                                 &fault, "%s: %s", u->parts[i].name, fault.text);
        u->parts[i].retired = up_is_retired(u, &u->parts[i], bond);
        if (u->fresh)
            up_wait_newest_rules(u, a, &c.reference, organism_of(u->parts[i].service) != NULL,
                                 deadline);
        else
            up_wait_restored(u, a, &c.reference, deadline);
        mk_bond_close(bond);
        if (!u->fresh && organism_of(u->parts[i].service) != NULL)
            rv = up_wait_replayed(u, a, &c.reference, deadline);
    }
    return rv;
}

static int up_run(struct up *u)
{
    struct agent a;
    struct mk_fault fault = {{0}};
    struct reach r = {0};
    char attest[PATH_MAX + 16];
    int rv;

    snprintf(attest, sizeof attest, "%s/attest.toml", u->emulator);
    r.attest = u->emulator[0] != '\0' ? attest : NULL;
    r.key = u->issues ? up_below(u, "operator.key") : NULL;
    for (unsigned i = 0; i < u->n_parts && r.n_tickets < MK_TICKETS_MAX; i++) {
        if (up_needs_ticket(u, &u->parts[i]))
            r.tickets[r.n_tickets++] = up_operator_ticket(u, &u->parts[i]);
    }
    u->started_ms = monotonic_ms();
    rv = up_start_members(u);
    if (rv == 0)
        rv = agent_open(&a, up_below(u, "local.toml"), &r);
    if (rv == 0) {
        mk_network_on_wait(a.net, up_on_wait, u);
        rv = up_publish_cards(u, &a);
        if (rv == 0)
            rv = up_wait_ready(u, &a);
        if (rv != 0)
            up_complain_ends(u);
        mk_network_close(a.net); /* it would displace a command that has the operator's key */
        a.net = NULL;
        starting_end();
        if (rv == 0 && !stopping && up_start_failure(u) == NULL) {
            if (u->web != NULL)
                web_announce(u->web);
            up_say_ready(u);
        }
        while (rv == 0 && !stopping) {
            mk_loop_turn(a.loop, u->web != NULL ? 0 : SLICE_MS);
            if (u->web != NULL)
                web_turn(u->web, SLICE_MS);
            up_tend(u);
            if (up_check_start(u, &fault) != 0)
                rv = complain_from(STATUS_CHECK, &fault, "%s", fault.text);
        }
        agent_close(&a);
    }
    children_stop(&u->children, 10000);
    if (stopping)
        up_say(u, up_event("stopped"), "stopped");
    return stopping ? STATUS_DONE : rv;
}

/* --- the command ----------------------------------------------------------------------------- */

static void up_parse(struct up_input *in, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"with", 'w', "FILE", "Also run this organism file; may be repeated", .text = in->with,
         .count = &in->n_with, .max = WITH_MAX},
        {"peers", 0, "FILE",
         "The handshake of an organism that runs elsewhere and is observed here; may be repeated",
         .text = in->peers, .count = &in->n_peers, .max = WITH_MAX},
        {"source", 's', "NAME=SOURCE",
         "The input of the organism NAME: - (standard input), file:PATH or exec:COMMAND",
         .text = in->sources, .count = &in->n_sources, .max = WITH_MAX},
        {"dir", 'd', "DIR",
         "Where to keep keys, data and logs (default: coalition-<instance name>)",
         .text = &in->dir},
        {"tdx-emulator", 0, "DIR",
         "For development: members present emulated TDX quotes, which prove nothing; DIR is "
         "created if needed",
         .text = &in->emulator},
        {"ticket-seconds", 0, "S",
         "The lifetime of the tickets that are issued and renewed (default: 90d)",
         .number = &in->ticket_s, .min = 3, .max = TICKET_LIFE_S, .unit_ms = SECOND_MS},
        ORIGIN_OPTION(&in->origins, "Let"),
        JOURNAL_OPTIONS(&in->journal),
        {"http", 0, NULL, "Each node serves its metrics and pages on a loopback port",
         .given = &in->http},
        {"web", 0, NULL, "Serve a web page on loopback with each organism's calls and live data",
         .given = &in->web},
        {"site", 0, "DIR", "Also serve your own web pages from this folder; implies --web",
         .text = &in->site, .given = &in->web},
        {"web-port", 0, "PORT",
         "The port for those pages, or 0 for any; implies --web (default: 8400)",
         .number = &in->web_port, .max = UINT16_MAX, .given = &in->web},
        {0},
    };
    const struct syntax syntax = {
        .usage = "FILE",
        .options = options,
        .json = "Print one JSON object per event",
        .least = 1,
        .most = 1,
    };
    struct words w;

    parse_options(&w, &syntax, argc, argv);
    journal_check_words(in->journal);
    if (commands_purpose() == PURPOSE_CHECK)
        exit(STATUS_DONE);
    starting_announce_launch(in->dir); /* first, since an organism's program is slow to start */
    project_switch("up", &w);
    in->file = w.v[0];
    in->json = w.json;
    for (unsigned i = 0; i < in->n_sources; i++)
        if (strchr(in->sources[i], '=') == NULL || strchr(in->sources[i], '\'') != NULL)
            wrong_usage("--source: expected NAME=SOURCE, without single quotes");
}

static int up_choose_dir(struct up *u)
{
    char name[COA_UP_DIRECTORY_MAX];

    coa_up_directory(u->file.config.instance_name, name);
    if (snprintf(u->dir, sizeof u->dir, "%s", u->in.dir != NULL ? u->in.dir : name) >=
        PATH_MAX - 300)
        return complain(STATUS_USAGE, "--dir: the path is too long");
    return 0;
}

/* The files of a society or a node describe committees that already run elsewhere. */
static int up_load(struct up *u)
{
    const enum target_kind kind = target_kind_of(u->in.file);
    const bool is_program = project_is_program(u->in.file);
    int status = 0;

    if (kind != TARGET_PROJECT && target_openable(u->in.file) != u->in.file)
        return target_refuse(u->in.file, "a coalition file");
    if (is_program || code_is_module_path(u->in.file))
        u->in.program = u->in.file;
    if (is_program)
        status = compose_trial(&u->in.file, u->in.program);
    else
        u->in.file = code_given_file(target_openable(u->in.file));
    return status != 0 ? status : load_bindable(&u->file, u->in.file);
}

int cmd_up(int argc, char **argv)
{
    struct sigaction sa = {.sa_handler = up_on_signal};
    struct up *u = mk_alloc(sizeof *u);
    char hex[MK_ID_HEX];
    json_t *e;
    int rv;

    u->dir_fd = -1;
    u->in.ticket_s = TICKET_LIFE_S;
    u->in.web_port = WEB_PORT;
    up_parse(&u->in, argc, argv);
    sigaction(SIGINT, &sa, NULL);
    sigaction(SIGTERM, &sa, NULL);
    rv = up_load(u);
    if (rv == 0) {
        coa_coalition_derive(&u->file.config, &u->ids, NULL);
        rv = up_choose_dir(u);
    }
    code_view_node(up_below(u, "local.toml")); /* the directory has copies of the modules */
    if (rv == 0)
        rv = up_collect_parts(u);
    if (rv == 0)
        rv = up_collect_peers(u);
    if (rv == 0 && u->in.web)
        rv = web_open(u);
    if (rv == 0)
        rv = up_open_directory(u);
    if (rv == 0) {
        up_check_peers(u);
        e = up_event("coalition");
        json_object_set_new(e, "coalition_id", json_string(mk_id_hex(&u->ids.coalition_id, hex)));
        json_object_set_new(e, "dir", json_string(u->dir));
        up_say(u, e, "coalition  %s  %.*s\ndirectory  %s", hex, (int)u->file.config.instance_name.n,
               u->file.config.instance_name.p, u->dir);
        rv = up_run(u);
    }
    for (unsigned i = 0; i < u->n_parts; i++) {
        if (u->parts[i].organism != NULL)
            coa_organism_file_done(u->parts[i].organism);
        mk_key_done(&u->parts[i].operator_);
    }
    web_close(u->web);
    json_decref(u->outside_peers);
    children_free(&u->children);
    if (u->dir_fd >= 0)
        close(u->dir_fd);
    coa_coalition_file_done(&u->file);
    mk_key_done(&u->operator_);
    mk_arena_done(&u->arena);
    mk_free(u);
    return rv;
}
