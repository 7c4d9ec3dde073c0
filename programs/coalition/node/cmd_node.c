/* cmd_node.c - `coalition node CONFIG`: one node in the foreground. */
#include "attest.h"
#include "components.h"
#include "host.h"
#include "node_code.h"
#include "node_founding.h"
#include "node_guard.h"
#include "node_log.h"
#include "node_keys.h"
#include "node_outline.h"
#include "node_proposals.h"
#include "node_tickets.h"
#include "program.h"
#include "releases.h"
#include "upgrade/upgrade_member.h"

#include "signer/images/image_node.h"
#include "society/society.h"
#include "target.h"
#include "wasm/module.h"

#include <internal/guard.h>
#include <internal/local_network.h>
#include <internal/os.h>
#include <internal/reopen.h>
#include <mosaik/gitignore.h>
#include <mosaik/handover.h>
#include <mosaik/reach.h>
#include <mosaik/loop.h>
#include <mosaik/member.h>
#include <mosaik/node.h>
#include <mosaik/text.h>
#include <mosaik/wallet.h>
#include <mosaik/encryption.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define NODE_ROUND_MS 2000u /* at most, between two looks at its files */
#define LOG_RETRY_MS 50u
#define YIELD_MS 2000u /* to hand over leadership before it stops */

struct running {
    struct coa_node_file file;
    const char *config, *http; /* http: of --http, or NULL */
    struct mk_arena arena;
    struct mk_key key;
    struct mk_env *loop;
    struct mk_node *node;
    struct credentials_attest attest; /* empty without [attest] */
    struct signer_node_keys *sealing; /* NULL without [sealing] */
    bool found, join, set_aside, renew_tickets, log_json;
    struct mk_fault failed; /* why the node ended by itself */
    struct component_use use;
    struct releases *releases;
    struct upgrade_members *upgrades;
    struct mk_id outline; /* see node_outline_refresh() */
    struct node_proposals *proposals;
    struct node_code *code;
    size_t n_unread; /* entries of the node file that were left out for a missing module */
    struct node_tickets tickets;
    struct node_founding founding;
    struct mk_issuer_signer *signers[MK_ISSUER_ROOTS_MAX];
    unsigned n_signers;
    struct society_replica *replica;
    struct society_node *society; /* NULL: the folder is no society's */
    const char *found_mark;       /* see host_found_mark(); NULL: there is none */
    uint64_t no_route_ns;         /* when it may next warn of the local network */
    bool stop;
};

static void node_say(struct running *r, const char *event, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

static void node_say(struct running *r, const char *event, const char *fmt, ...)
{
    struct mk_log_line line = {.event = event};
    char text[512];
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    line.text = text;
    node_log_line(r, &line);
}

static void node_stop_cb(void *arg, int signo)
{
    struct running *r = arg;

    (void)signo;
    r->stop = true;
}

static void node_failed_cb(void *arg, const char *why)
{
    struct running *r = arg;

    snprintf(r->failed.text, sizeof r->failed.text, "%s", why);
    r->stop = true;
}

static bool node_is_wanted(void *arg)
{
    const struct running *r = arg;

    return r->stop || society_node_is_due(r->society) || node_proposals_are_due(r->proposals) ||
           node_code_is_due(r->code) || node_founding_is_due(&r->founding, r->node);
}

/* --- while it runs ---------------------------------------------------------------------------- */

static int node_start_entry(struct running *r, const struct coa_node_component *c,
                            struct mk_fault *fault)
{
    struct coa_node_file only = r->file;

    only.components = c;
    only.n_components = 1;
    return each_component(r->config, &only, r->use, &r->arena, fault);
}

static bool node_may_start_released(void *arg, const struct coa_node_component *c)
{
    const struct running *r = arg;

    return node_code_is_ready(r->code, c, /* of_release= */ true);
}

static bool node_backs_proposer(void *arg, const struct mk_id *deployment,
                                const struct mk_peer *peer)
{
    const struct running *r = arg;

    return node_proposals_back(r->proposals, deployment, peer);
}

/** Starts the organisms whose code has become ready. */
static void node_take_code(struct running *r)
{
    const struct coa_node_component *c;
    struct mk_fault fault;

    if (node_code_work(r->code))
        releases_resume(r->releases);
    while ((c = node_code_next_ready(r->code)) != NULL) {
        if (node_start_entry(r, c, &fault) != 0)
            node_code_fail(r->code, c, &fault);
    }
    if (node_code_is_hopeless(r->code, r->file.n_components, &fault))
        node_failed_cb(r, fault.text);
}

/** A release that cannot start leaves the node's other components running. */
static void node_take_releases(struct running *r)
{
    struct mk_fault fault;
    bool changed;

    releases_scan(r->releases);
    changed = node_outline_refresh(&r->outline, r->node, r->config, r->releases);
    if (releases_tickets(r->releases, &r->file))
        node_tickets_reload(&r->tickets, mk_node_network(r->node));
    if (releases_start(r->releases, r->use, &fault) != 0)
        node_log_warn("release", "a deployment was not started; fix it and restart", fault.text);
    if (changed)
        node_outline_note_ended(r->node, r->config);
    releases_carry_cards(r->releases, r->node);
    releases_free_carried(r->releases, r->node);
}

static void node_serve_society(struct running *r)
{
    struct mk_buf news = {0};

    society_node_work(r->society, &news);
    if (news.n > 0 && fputs(mk_buf_text(&news), stdout) >= 0)
        fflush(stdout); /* the node goes on if nobody reads it */
    clearerr(stdout);
    mk_buf_done(&news);
}

static void node_warn_of_local_network(struct running *r)
{
    if (!mk_loop_lacked_local_route(r->loop) || mk_now(r->loop) < r->no_route_ns)
        return;
    r->no_route_ns = mk_now(r->loop) + MK_LOCAL_NETWORK_LOG_S * MK_S;
    node_log_warn("network", "there is no route to a host in the local network",
                  "if that machine is on, see " MK_LOCAL_NETWORK_SETTING);
}

static void node_run_until_stopped(struct running *r)
{
    r->releases = releases_new(r->loop, r->config, &r->file, &r->key.peer);
    releases_set_gate(r->releases, node_may_start_released, r);
    node_take_releases(r);
    r->proposals = node_proposals_open(r->loop, r->node, r->config, &r->key, r->upgrades, r->code);
    for (;;) {
        mk_loop_run_until(r->loop, node_is_wanted, r,
                          node_log_flush() ? NODE_ROUND_MS : LOG_RETRY_MS);
        node_founding_work(&r->founding, r->node, r->config, &r->file);
        if (r->stop)
            return;
        node_proposals_work(r->proposals);
        node_take_code(r);
        node_take_releases(r);
        node_warn_of_local_network(r);
        if (r->renew_tickets)
            node_tickets_request(&r->tickets, mk_node_network(r->node), &r->stop);
        if (node_tickets_have_changed(&r->tickets))
            node_tickets_reload(&r->tickets, mk_node_network(r->node));
        if (r->found_mark != NULL && r->n_unread == 0 && mk_node_ready(r->node, NULL) &&
            unlink(r->found_mark) == 0)
            r->found_mark = NULL;
        if (releases_may_found(r->releases) && mk_node_ready(r->node, NULL))
            releases_mark_founded(r->releases);
        node_serve_society(r);
    }
}

/* --- the node --------------------------------------------------------------------------------- */

static bool node_lacks_ticket(const struct running *r, const struct mk_component_options *o)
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
static void node_warn_of_mismatches(struct running *r, const struct mk_component_options *o)
{
    struct mk_log_line line = {"mismatch", o->label, .warning = true};
    struct mk_deployment record;

    if (o->record.n > 0 &&
        mk_decode(&record, &mk_deployment_type, o->record, &r->arena, NULL) == 0 &&
        !mk_id_eq(&record.deployment, &o->deployment) &&
        mk_handover_next(&record, &o->stable_id) == NULL) {
        line.text = "its `deployment` was signed for another deployment than its file describes; "
                    "restore the file if it was edited, or sign a new one with `coalition deploy`";
        node_log_line(r, &line);
    }
    if (node_lacks_ticket(r, o)) {
        line.text =
            "none of the node's `tickets` is for this component, so the other members will refuse "
            "it; restore the file if it was edited, or get one with `coalition tickets issue`";
        node_log_line(r, &line);
    }
}

static int node_open_guard(struct running *r, struct mk_fault *fault)
{
    return node_guard_open(&r->file.rules, mk_files_beside(&r->arena, r->config, r->file.dir),
                           fault);
}

static int node_add_component(void *arg, struct mk_component_options *o, struct mk_fault *fault)
{
    /* A driver that never started cannot be stopped. The process ends after such a refusal, and
     * this reference tells leak checkers that the driver is not lost. */
    static struct mk_driver *volatile unstarted __attribute__((used, unused));
    struct running *r = arg;
    int rv;

    upgrade_members_note(r->upgrades, o);
    node_warn_of_mismatches(r, o);
    o->found |= r->found;
    o->join = r->join;
    node_founding_note(&r->founding, o);
    rv = code_is_type(o->type) ? node_open_guard(r, fault) : 0;
    if (rv == 0)
        rv = mk_node_add(r->node, o, fault);
    if (rv != 0)
        unstarted = o->driver;
    return rv;
}

/* Its new machine exists before the old member closes. */
static int node_replace_component(void *arg, struct mk_component_options *o, struct mk_fault *fault)
{
    struct running *r = arg;
    const int rv = mk_node_remove_member(r->node, &o->deployment, fault);

    if (rv != 0)
        o->machine->ops->free(o->machine);
    return rv != 0 ? rv : node_add_component(r, o, fault);
}

static int node_reopen_member(void *arg, const struct mk_id *deployment, struct mk_fault *fault)
{
    struct running *r = arg;
    struct component_use use = r->use;

    use.use = node_replace_component;
    use.unopened = NULL;
    return releases_use_again(r->releases, deployment, use, fault);
}

static void node_log_signer(void *arg, bool warning, const char *text)
{
    node_log_line(arg, &(struct mk_log_line){"tickets", MK_STR("ticket_issuer"), warning, text});
}

/* A network knows at most MK_ISSUER_ROOTS_MAX roots, and has one signer for each. */
static int node_add_signer(void *arg, struct mk_issuer_options *o, struct mk_fault *fault)
{
    struct running *r = arg;
    int rv;

    o->log = node_log_signer;
    o->log_arg = r;
    rv = mk_issuer_signer_open(mk_node_network(r->node), r->signers + r->n_signers, o, fault);
    r->n_signers += rv == 0;
    return rv;
}

static int node_set_reach(struct running *r, struct mk_fault *fault)
{
    const struct coa_node_file *f = &r->file;
    int rv = f->proxy.p != NULL ? mk_loop_set_proxy(r->loop, f->proxy.p, fault) : 0;

    if (rv == 0 && f->n_addresses > 1)
        rv = mk_network_advertise(mk_node_network(r->node), f->addresses, f->n_addresses, fault);
    if (rv == 0 && f->relay != NULL)
        rv = mk_node_relay(r->node, f->relay, fault);
    return rv;
}

static void node_tell_of_sealing(void *r, const char *text)
{
    node_log_line(r, &(struct mk_log_line){.event = "sealing", .warning = true, .text = text});
}

static int node_open_loop(struct running *r, struct mk_fault *fault)
{
    struct mk_key key = {0};
    int rv = mk_loop_open(&r->loop, mk_files_beside(&r->arena, r->config, r->file.dir), fault);

    if (rv == 0 && r->sealing != NULL)
        mk_loop_set_unsealer(r->loop, signer_node_keys_unsealer(r->sealing));
    if (rv != 0 || r->file.store_key.p == NULL)
        return rv;
    rv = node_key_read(r->loop, &key, r->sealing, r->config, r->file.store_key, fault);
    if (rv == 0)
        mk_encrypt_files(r->loop, key.secret);
    mk_key_done(&key);
    return rv;
}

/* A sealed key opens only on the loop. Any other is read first, so that a mistake leaves no folder.
 */
static int node_open_key_and_loop(struct running *r, struct mk_fault *fault)
{
    const char *path = mk_files_beside(&r->arena, r->config, r->file.key);
    int rv = r->sealing == NULL ? load_key(&r->key, path, fault) : 0;

    mk_gitignore_existing(mk_files_beside(&r->arena, r->config, MK_STR(".")));
    mk_gitignore_existing(mk_files_beside(&r->arena, path, MK_STR(".")));
    if (rv == 0)
        rv = node_open_loop(r, fault);
    if (rv != 0 || r->sealing == NULL)
        return rv;
    return node_key_read(r->loop, &r->key, r->sealing, r->config, r->file.key, fault);
}

static int node_open(struct running *r, struct mk_fault *fault)
{
    const struct mk_bytes *tickets = NULL;
    struct mk_str *hints = mk_arena_take(&r->arena, (r->file.peers.n + 1) * sizeof *hints);
    struct mk_node_options o = {.key = &r->key,
                                .listen = r->file.listen.p,
                                .advertise = r->file.advertise.p,
                                .hints = hints,
                                .n_hints = r->file.peers.n,
                                .lan = r->file.lan.p,
                                .tags = r->file.tags,
                                .n_tags = r->file.n_tags,
                                .n_tickets = r->file.n_tickets,
                                .http = r->file.http.p,
                                .log = node_log_line,
                                .log_arg = r,
                                .failed = node_failed_cb,
                                .failed_arg = r};
    int rv;

    for (size_t i = 0; i < r->file.peers.n; i++)
        hints[i] = r->file.peers.v[i].address;
    r->tickets = (struct node_tickets){r->config, &r->file};
    rv = node_tickets_read(&r->tickets, &tickets, &r->arena, fault);
    if (rv != 0)
        return rv;
    o.tickets = tickets;
    rv = node_open_key_and_loop(r, fault);
    if (rv == 0 && r->file.attest != NULL) {
        rv = credentials_attest_read(&r->attest, r->loop, r->config, /* of_node= */ true, fault);
        o.witness = &r->attest.options;
        print_warnings(&r->attest.warnings);
    }
    if (rv == 0)
        rv = mk_node_open(r->loop, &r->node, &o, fault);
    if (rv == MK_EINUSE) { /* the store knows no name of its directory */
        struct mk_fault why = *fault;

        mk_fault(fault, rv, "%s: %s", mk_files_beside(&r->arena, r->config, r->file.dir), why.text);
    }
    return rv == 0 ? node_set_reach(r, fault) : rv;
}

static void node_close_all(struct running *r)
{
    while (r->n_signers > 0)
        mk_issuer_signer_close(r->signers[--r->n_signers]);
    node_founding_done(&r->founding);
    node_code_close(r->code);
    r->code = NULL;
    node_proposals_close(r->proposals);
    r->proposals = NULL;
    upgrade_members_free(r->upgrades);
    r->upgrades = NULL;
    society_node_close(r->society);
    r->society = NULL;
    society_replica_close(r->replica);
    r->replica = NULL;
    mk_node_close(r->node);
    if (r->loop != NULL)
        mk_loop_turn(r->loop, 0); /* what closing left for the end of a turn */
    mk_loop_free(r->loop);
    credentials_attest_done(&r->attest);
    mk_key_done(&r->key);
    r->node = NULL;
    r->loop = NULL;
}

static const char *node_folder_of(struct running *r, const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash != NULL ? mk_arena_printf(&r->arena, "%.*s", (int)(slash - path), path) : ".";
}

static bool node_has_beside(struct running *r, const char *name)
{
    return path_exists(mk_files_beside(&r->arena, r->config, mk_str_of(name)));
}

static int node_open_society(struct running *r, struct mk_fault *fault)
{
    const bool is_host = node_has_beside(r, "node.key") && node_has_beside(r, "membership.json");
    struct society_node_options o = {.loop = r->loop,
                                     .node = r->node,
                                     .key = &r->key,
                                     .signer = r->n_signers > 0 ? r->signers[0] : NULL,
                                     .listen = r->file.listen.p,
                                     .log = node_log_line,
                                     .log_arg = r};

    for (size_t i = 0; !is_host && i < r->file.n_components; i++) {
        const struct coa_node_component *c = &r->file.components[i];
        int rv;

        o.folder = node_folder_of(r, mk_files_beside(&r->arena, r->config, c->file));
        rv = c->replica ? society_replica_open(&r->replica, &o, fault) : 0;
        if (rv != 0 || r->replica != NULL)
            return rv;
    }
    o.folder = node_folder_of(r, r->config);
    return society_node_open(&r->society, &o, fault);
}

/* A hand-written file cannot be read without its module. The other components still run. */
static int node_start_entries(struct running *r, struct mk_fault *fault)
{
    int rv = 0;

    r->n_unread = 0;
    for (size_t i = 0; rv == 0 && i < r->file.n_components; i++) {
        if (node_code_is_ready(r->code, &r->file.components[i], /* of_release= */ false))
            rv = node_start_entry(r, &r->file.components[i], fault);
        if (rv != 0 && strstr(fault->text, COA_CODE_PHRASE_UNREAD) != NULL &&
            ++r->n_unread < r->file.n_components) {
            node_log_warn("code", "an organism does not run until you fix this and restart",
                          fault->text);
            *fault = (struct mk_fault){{0}};
            rv = 0;
        }
    }
    return rv;
}

static int node_open_all(struct running *r, struct mk_fault *fault)
{
    struct component_use use = {
        .use = node_add_component, .sign = node_add_signer, .arg = r, .drives = true};
    int rv = node_open(r, fault);

    if (rv == 0)
        rv = node_open_guard(r, fault);
    if (rv != 0)
        return rv;
    wasm_engine_set_fallback_cache(mk_files_beside(&r->arena, r->config, r->file.dir));
    use.loop = r->loop;
    use.net = mk_node_network(r->node);
    use.node = r->node;
    r->upgrades = upgrade_members_new(
        &(struct upgrade_node){r->config, node_reopen_member, node_failed_cb, r});
    r->use = use;
    r->code = node_code_open(
        &(struct node_code_options){r->loop, r->node, r->config, node_backs_proposer, r});
    rv = node_start_entries(r, fault);
    if (rv == 0 && node_code_is_hopeless(r->code, r->file.n_components, fault))
        rv = MK_ENOTSUP;
    return rv != 0 ? rv : node_open_society(r, fault);
}

/* The log or a snapshot is damaged, and we are told to begin anew in that case. */
static int node_reopen(struct running *r, struct mk_fault *fault)
{
    struct mk_fault why = *fault;
    int rv;

    node_close_all(r);
    rv = node_open_loop(r, fault);
    if (rv == 0)
        rv = mk_node_set_aside(r->loop, why.text, fault);
    mk_loop_free(r->loop);
    r->loop = NULL;
    return rv == 0 ? node_open_all(r, fault) : rv;
}

static int node_run(struct running *r)
{
    struct mk_fault fault = {{0}};
    char hex[MK_ID_HEX];
    int rv = 0;

    if (r->file.sealing != NULL)
        rv = signer_node_keys_fetch(&r->sealing, r->config, &r->file, node_tell_of_sealing, r,
                                    &fault);
    if (rv == 0)
        rv = node_open_all(r, &fault);
    if (rv == MK_ECORRUPT && r->set_aside)
        rv = node_reopen(r, &fault);
    if (rv == 0) {
        mk_loop_on_signal(r->loop, node_stop_cb, r);
        mk_guard_respect_stop_signals();
        node_say(r, "listening", "node %s listens on %.*s:%u", mk_peer_hex(&r->key.peer, hex),
                 (int)(strrchr(r->file.listen.p, ':') - r->file.listen.p), r->file.listen.p,
                 mk_node_port(r->node));
        if (r->file.http.p != NULL)
            node_say(r, "http", "operators' HTTP on port %u", mk_node_http_port(r->node));
        node_run_until_stopped(r);
        node_say(r, "stopping", "node %s stops", hex);
        if (r->failed.text[0] == '\0')
            mk_node_yield(r->node, YIELD_MS);
    }
    node_guard_close();
    node_close_all(r);
    if (rv == 0 && r->failed.text[0] != '\0')
        return complain(STATUS_CHECK, "%s", r->failed.text);
    if (rv == 0)
        return STATUS_DONE;
    if (rv == MK_ECORRUPT && !r->set_aside)
        return complain(status_of(rv),
                        "%s\nif the other members are a healthy majority, start this one once with "
                        "--set-aside, which moves its log to %s/damaged; they will refill it",
                        fault.text, mk_files_beside(&r->arena, r->config, r->file.dir));
    return fault.text[0] != '\0' ? complain_of(rv, &fault) : (int)status_of(rv);
}

static void node_parse(struct running *r, int argc, char **argv)
{
    const char *format = "text";
    const struct cli_option options[] = {
        {"found", 'f', NULL, "Start new committees; use this once, on every initial member",
         .given = &r->found},
        {"join", 'j', NULL, "Run a member that is not in the first roster and will be added later",
         .given = &r->join},
        {"http", 'H', "[HOST:]PORT", "Serve metrics and pages here, overriding the file's `http`",
         .text = &r->http},
        {"log", 'l', "FORMAT", "Log as text (default) or as json, one object per line",
         .text = &format},
        {"set-aside", 'a', NULL,
         "If the log is damaged, move it away and refill it from the other members; safe only "
         "while a majority of each committee is healthy",
         .given = &r->set_aside},
        {"renew-tickets", 0, NULL,
         "Replace each ticket file with a new ticket from its running issuer, after two thirds of "
         "its lifetime",
         .given = &r->renew_tickets},
        {0},
    };
    const struct syntax syntax = {
        .usage = "CONFIG",
        .options = options,
        .least = 1,
        .most = 1,
    };
    struct words w;

    parse_command(&w, &syntax, argc, argv);
    r->config = file_in_folder(w.v[0], "node.toml");
    if (target_kind_of(r->config) == TARGET_UNKNOWN)
        wrong_usage("%s has no node.toml; `coalition host configure` writes one", r->config);
    r->log_json = strcmp(format, "json") == 0;
    if (!r->log_json && strcmp(format, "text") != 0)
        wrong_usage("--log is \"%s\"; it must be text or json", format);
}

static void node_read_found_mark(struct running *r)
{
    const char *path =
        host_found_mark(&r->arena, mk_files_beside(&r->arena, r->config, r->file.dir));

    if (!path_exists(path))
        return;
    r->found_mark = path;
    r->found = true;
}

int cmd_node(int argc, char **argv)
{
    struct running r = {0};
    struct mk_fault fault = {{0}};
    int rv;

    node_parse(&r, argc, argv);
    node_log_open(r.log_json);
    mk_os_raise_file_limit(); /* a shell's usual 1,024 are fewer than MK_NET_LINKS_MAX */
    if (load_node(&r.file, r.config, &fault) != 0)
        return complain(STATUS_USAGE, "%s", fault.text);
    print_warnings(&r.file.warnings);
    node_guard_override(&r.file.rules);
    if (r.http != NULL)
        r.file.http = mk_str_of(r.http);
    node_read_found_mark(&r);
    r.join |= node_has_beside(&r, HOST_JOIN_FILE);
    rv = node_run(&r);
    releases_free(r.releases);
    signer_node_keys_free(r.sealing);
    coa_node_file_done(&r.file);
    mk_arena_done(&r.arena);
    return rv;
}
