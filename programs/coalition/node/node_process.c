/* node_process.c - see node_process.h. */
#include "node_process.h"
#include "attest.h"
#include "host.h"
#include "native.h"
#include "node_founding.h"
#include "node_guard.h"
#include "node_log.h"
#include "node_keys.h"
#include "notices.h"
#include "program.h"
#include "project.h"
#include "rule_output.h"
#include "issuer_remote.h"

#include "signer/images/image_node.h"
#include "society/society.h"
#include "target.h"
#include "wasm/module.h"

#include <internal/cause.h>
#include <internal/guard.h>
#include <internal/local_network.h>
#include <internal/lost_files.h>
#include <internal/os.h>
#include <mosaik/gitignore.h>
#include <mosaik/reach.h>
#include <mosaik/loop.h>
#include <mosaik/member.h>
#include <mosaik/node.h>
#include <mosaik/text.h>
#include <mosaik/wallet.h>
#include <mosaik/encryption.h>

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NODE_AGREE "coalition host agree @"
#define LOG_RETRY_MS 50u
#define YIELD_MS 2000u /* to hand over leadership before it stops */

struct node_process {
    struct coa_node_file file;
    struct node_process_options options;
    const char *config;
    struct mk_arena arena;
    struct mk_key key;
    struct mk_env *loop;
    struct mk_node *node;
    struct credentials_attest attest; /* empty without [attest] */
    struct signer_node_keys *sealing; /* NULL without [sealing] */
    struct mk_fault failed;           /* why the node ended by itself */
    struct mk_fault stopped;          /* why a member failed last */
    const char *notices;              /* the path of that file, in a member of `up`; else NULL */
    struct running run;
    struct node_tickets tickets;
    uint64_t renew_s[MK_WALLET_MAX]; /* when to ask the issuer of each ticket again */
    struct node_founding founding;
    struct society_replica *replica;
    struct society_node *society; /* NULL: the folder is no society's */
    uint64_t no_route_ns;         /* when it may next warn of the local network */
    bool stop, switches;          /* the latter: to another program */
};

static void node_say(struct node_process *r, const char *event, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

static void node_say(struct node_process *r, const char *event, const char *fmt, ...)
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

static void node_notice_cb(void *arg, const struct mk_notice *notice)
{
    struct node_process *r = arg;

    if (notice->kind == MK_NOTICE_STOPPED)
        mk_fault_for(&r->stopped, 0, notice->cause, "%s", notice->text);
    if (r->notices != NULL)
        notices_append(r->notices, notice);
}

static void node_stop_cb(void *arg, int signo)
{
    struct node_process *r = arg;

    (void)signo;
    r->stop = true;
}

static void node_failed_cb(void *arg, const char *why)
{
    struct node_process *r = arg;

    mk_fault_from(&r->failed, 0, &r->stopped, "%s", why);
    r->stop = true;
}

static bool node_is_wanted(void *arg)
{
    const struct node_process *r = arg;

    return r->stop || society_node_is_due(r->society) || running_is_due(&r->run) ||
           node_founding_is_due(&r->founding, r->node);
}

/* --- while it runs ---------------------------------------------------------------------------- */

static void node_serve_society(struct node_process *r)
{
    struct mk_buf news = {0};

    society_node_work(r->society, &news);
    if (news.n > 0 && fputs(mk_buf_text(&news), stdout) >= 0)
        fflush(stdout); /* the node goes on if nobody reads it */
    clearerr(stdout);
    mk_buf_done(&news);
}

static void node_warn_of_local_network(struct node_process *r)
{
    struct mk_arena arena = {0};

    if (!mk_loop_lacked_local_route(r->loop) || mk_now(r->loop) < r->no_route_ns)
        return;
    r->no_route_ns = mk_now(r->loop) + MK_LOCAL_NETWORK_LOG_S * MK_S;
    io_log_warning(program_io(), "network", "there is no route to a host in the local network",
                   "if that machine is on, see " MK_LOCAL_NETWORK_SETTING);
    /* The log has the warning too. */
    (void)write_file(mk_files_beside(&arena, r->config, MK_STR(NOTICES_NO_ROUTE_FILE)),
                     MK_BYTES("", 0), 0600, NULL);
    mk_arena_done(&arena);
}

static void node_renew_tickets(struct node_process *r)
{
    struct mk_network *net = mk_node_network(r->node);
    struct mk_arena arena = {0};
    struct mk_fault fault = {{0}};

    for (size_t i = 0; i < r->file.n_tickets && !r->stop; i++) {
        if (remote_renew(net, mk_files_beside(&arena, r->config, r->file.tickets[i]),
                         &r->renew_s[i], &fault) != 0)
            io_log_warning(program_io(), "tickets", "a ticket is due and was not renewed",
                           fault.text);
    }
    mk_arena_done(&arena);
    node_tickets_follow(&r->tickets, net);
}

static void node_run_until_stopped(struct node_process *r)
{
    running_begin(&r->run);
    for (;;) {
        mk_loop_run_until(r->loop, node_is_wanted, r,
                          node_log_flush() ? RUNNING_ROUND_MS : LOG_RETRY_MS);
        node_founding_work(&r->founding, r->node, r->config, &r->file);
        if (r->stop)
            return;
        running_work(&r->run);
        r->switches = r->run.program.must_restart;
        if (r->switches)
            return;
        node_warn_of_local_network(r);
        if (r->options.renew_tickets)
            node_renew_tickets(r);
        node_serve_society(r);
    }
}

/* --- the node --------------------------------------------------------------------------------- */

static int node_open_guard(struct node_process *r, struct mk_fault *fault)
{
    return node_guard_open(&r->file.rules, mk_files_beside(&r->arena, r->config, r->file.dir),
                           fault);
}

static int node_adding_cb(void *arg, const struct mk_component_options *o, struct mk_fault *fault)
{
    struct node_process *r = arg;

    node_founding_note(&r->founding, o);
    return code_is_type(o->type) ? node_open_guard(r, fault) : 0;
}

static int node_set_reach(struct node_process *r, struct mk_fault *fault)
{
    const struct coa_node_file *f = &r->file;
    int rv = f->proxy.p != NULL ? mk_loop_set_proxy(r->loop, f->proxy.p, fault) : 0;

    mk_network_allow_origins(mk_node_network(r->node),
                             origins_load(r->config, &r->options.origins, &r->arena));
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

static int node_open_loop(struct node_process *r, struct mk_fault *fault)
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
static int node_open_key_and_loop(struct node_process *r, struct mk_fault *fault)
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

static int node_open(struct node_process *r, struct mk_fault *fault)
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
    r->tickets = (struct node_tickets){program_io(), r->config, &r->file};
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
    if (rv == 0)
        mk_node_on_notice(r->node, node_notice_cb, r);
    if (rv == MK_EINUSE) { /* the store knows no name of its directory */
        struct mk_fault why = *fault;

        mk_fault_from(fault, rv, &why, "%s: %s", mk_files_beside(&r->arena, r->config, r->file.dir),
                      why.text);
    }
    if (rv == MK_EEXISTS) {
        struct mk_fault why = *fault;

        mk_fault_from(fault, rv, &why,
                      "%s; stop the program that uses it, or change that key in %s. Hosts on one "
                      "machine each need an address or a port of their own",
                      why.text, r->config);
    }
    return rv == 0 ? node_set_reach(r, fault) : rv;
}

static void node_close_all(struct node_process *r)
{
    running_close(&r->run);
    node_founding_done(&r->founding);
    society_node_close(r->society);
    r->society = NULL;
    society_replica_close(r->replica);
    r->replica = NULL;
    mk_node_close(r->node);
    if (r->loop != NULL)
        mk_loop_turn(r->loop, 0); /* what closing left for the end of a turn */
    mk_loop_free(r->loop);
    running_done(&r->run);
    credentials_attest_done(&r->attest);
    mk_key_done(&r->key);
    r->node = NULL;
    r->loop = NULL;
}

static const char *node_folder_of(struct node_process *r, const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash != NULL ? mk_arena_printf(&r->arena, "%.*s", (int)(slash - path), path) : ".";
}

static bool node_has_beside(struct node_process *r, const char *name)
{
    return path_exists(mk_files_beside(&r->arena, r->config, mk_str_of(name)));
}

static int node_open_society(struct node_process *r, struct mk_fault *fault)
{
    const bool is_host = node_has_beside(r, "node.key") && node_has_beside(r, "membership.json");
    struct society_node_options o = {.loop = r->loop,
                                     .node = r->node,
                                     .key = &r->key,
                                     .signer = r->run.n_signers > 0 ? r->run.signers[0] : NULL,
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

static int node_open_all(struct node_process *r, struct mk_fault *fault)
{
    const char *dir = target_directory(r->config);
    char absolute[PATH_MAX];
    int rv = node_open(r, fault);

    if (rv == 0)
        rv = node_open_guard(r, fault);
    if (rv != 0)
        return rv;
    wasm_engine_set_fallback_cache(mk_files_beside(&r->arena, r->config, r->file.dir));
    r->run = (struct running){.io = program_io(),
                              .loop = r->loop,
                              .node = r->node,
                              .config = r->config,
                              .file = &r->file,
                              .key = &r->key,
                              .tickets = &r->tickets,
                              .found = r->options.found,
                              .join = true,
                              .agree_command = target_fill(NODE_AGREE, dir),
                              .page_agree_command = target_fill(
                                  NODE_AGREE, realpath(dir, absolute) != NULL ? absolute : dir),
                              .adding = node_adding_cb,
                              .failed = node_failed_cb,
                              .arg = r,
                              .program = {native_own_words(&r->arena)}};
    rv = running_open(&r->run, fault);
    return rv != 0 ? rv : node_open_society(r, fault);
}

/* The log or a snapshot is damaged, and we are told to begin anew in that case. */
static int node_reopen(struct node_process *r, struct mk_fault *fault)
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

/* A start that others can refill removes the note. */
static bool node_has_lost_only_copy(struct node_process *r)
{
    return target_has(mk_files_beside(&r->arena, r->config, r->file.dir), MK_LOST_NOTE);
}

static void node_notice_end(struct node_process *r, const struct mk_fault *why)
{
    node_notice_cb(r, &(struct mk_notice){MK_NOTICE_ENDED, mk_fault_cause(why), why->text});
}

static int node_run(struct node_process *r)
{
    struct mk_fault fault = {{0}};
    char hex[MK_ID_HEX];
    int rv = 0;

    if (r->file.sealing != NULL)
        rv = signer_node_keys_fetch(&r->sealing, r->config, &r->file, node_tell_of_sealing, r,
                                    &fault);
    if (rv == 0)
        rv = node_open_all(r, &fault);
    if (rv == MK_ECORRUPT && r->options.set_aside)
        rv = node_reopen(r, &fault);
    if (rv == 0) {
        project_prune(r->config);
        mk_loop_on_signal(r->loop, node_stop_cb, r);
        mk_guard_respect_stop_signals();
        node_say(r, "listening", "node %s listens on %.*s:%u", mk_peer_hex(&r->key.peer, hex),
                 (int)(strrchr(r->file.listen.p, ':') - r->file.listen.p), r->file.listen.p,
                 mk_node_port(r->node));
        node_notice_cb(r, &(struct mk_notice){MK_NOTICE_LISTENING, MK_CAUSE_NONE, ""});
        if (r->file.http.p != NULL)
            node_say(r, "http", "operators' HTTP on port %u", mk_node_http_port(r->node));
        node_run_until_stopped(r);
        node_say(r, "stopping", "node %s stops%s", hex,
                 r->switches ? ", to change its program" : "");
        if (r->failed.text[0] == '\0')
            mk_node_yield(r->node, YIELD_MS);
    }
    node_guard_close();
    node_close_all(r);
    if (rv != 0 || r->failed.text[0] != '\0')
        node_notice_end(r, rv != 0 ? &fault : &r->stopped);
    if (rv == 0 && r->failed.text[0] != '\0')
        return complain_from(STATUS_CHECK, &r->failed, "%s", r->failed.text);
    if (rv == 0)
        return STATUS_DONE;
    if (rv == MK_ECORRUPT && !r->options.set_aside && !node_has_lost_only_copy(r))
        return complain_for(
            rv, &fault,
            "%s\nif the other members are a healthy majority, start this one once with "
            "`coalition host start %s --unsupervised --set-aside`, which moves its log to "
            "%s/damaged; they "
            "will refill it",
            fault.text, r->config, mk_files_beside(&r->arena, r->config, r->file.dir));
    return fault.text[0] != '\0' ? complain_of(rv, &fault) : (int)status_of(rv);
}

int node_process_run(const struct node_process_options *o)
{
    struct node_process r = {.options = *o, .config = o->config};
    struct mk_fault fault = {{0}};
    int rv;

    if (o->under_up) {
        rule_output_log();
        r.notices = mk_files_beside(&r.arena, r.config, MK_STR(NOTICES_FILE));
    }
    mk_os_raise_file_limit(); /* a shell's usual 1,024 are fewer than MK_NET_LINKS_MAX */
    if (load_node(&r.file, r.config, &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "%s", fault.text);
    print_warnings(&r.file.warnings);
    node_guard_override(&r.file.rules);
    if (o->http != NULL)
        r.file.http = mk_str_of(o->http);
    rv = node_run(&r);
    signer_node_keys_free(r.sealing);
    if (r.switches && !r.stop && rv == STATUS_DONE)
        rv = native_relaunch(r.config);
    coa_node_file_done(&r.file);
    mk_arena_done(&r.arena);
    return rv;
}
