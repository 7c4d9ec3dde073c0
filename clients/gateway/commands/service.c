/* service.c - the door's commands: `mcp`, and its verbs of `agent` and `check`. */
#include "atlas/atlas.h"
#include "gateway/calls/rollback.h"
#include "gateway/commands/approvals.h"
#include "gateway/commands/commands.h"
#include "gateway/commands/keys.h"
#include "gateway/commands/queue.h"
#include "gateway/commands/serve.h"
#include "gateway/commands/watch.h"
#include "gateway/daemon/share.h"
#include "gateway/data/folder.h"
#include "gateway/directory/client_settings.h"
#include "gateway/directory/home.h"
#include "gateway/protocols/card.h"
#include "web/http.h"
#include "web/retry.h"

#include <string.h>

#define GATEWAY_TIMEOUT_MS 10000u
#define CARD_BYTES_MAX (256u << 10)

#define MADE_TABLE(F, S)   \
    F(S, mk_name, name)    \
    F(S, mk_id, stable_id) \
    F(S, mk_peer, peer)
MK_STRUCT_DECLARE(door_made, MADE_TABLE)
MK_STRUCT_DEFINE(door_made, "Made", MADE_TABLE)

/* All values of an option, ending with NULL. */
static const char **service_words(struct coa_tool *t, const char *name)
{
    unsigned n = coa_tool_count(t, name);
    const char **words = mk_arena_take(&t->arena, (n + 1) * sizeof *words);

    while (n-- > 0)
        words[n] = coa_tool_word(t, name, n);
    return words;
}

static int service_options(struct coa_tool *t, struct door_options *io)
{
    uint16_t seconds = DOOR_TIMEOUT_MS / 1000;
    int status = io->offline ? 0 : coa_tool_value(t, "--timeout", 0, &mk_u16_type, &seconds);

    io->timeout_ms = 1000u * seconds;
    io->expect = coa_tool_word(t, "--expect", 0);
    io->worker = coa_tool_word(t, "--worker", 0);
    io->with = service_words(t, "--with");
    io->tickets = service_words(t, "--ticket");
    if (!io->offline) {
        io->through = service_words(t, "--through");
        io->key = coa_tool_word(t, "--key", 0);
        io->attest = coa_tool_word(t, "--attest", 0);
    }
    return status;
}

static int service_open(struct coa_tool *t, struct door **ret, struct door_options o)
{
    int status = service_options(t, &o);
    struct mk_fault fault;

    *ret = NULL;
    if (status == 0)
        status = coa_tool_fail(t, door_open(ret, &o, &fault), &fault);
    if (status == 0)
        door_warn(*ret, t);
    return status;
}

static int service_mcp(struct coa_tool *t)
{
    static const char *const of_http[] = {
        "--token", "--issuer", "--auth-server", "--audience", "--url", "--origin", NULL};
    struct door_options o = {coa_tool_word(t, "COALITION", 0), coa_tool_word(t, "--home", 0)};
    bool http = coa_tool_has(t, "--listen");
    int status = 0;
    struct door *d = NULL;
    struct mk_fault fault;

    for (const char *const *option = of_http; status == 0 && !http && *option != NULL; option++) {
        if (coa_tool_has(t, *option))
            status = coa_tool_misuse(t, "%s goes with --listen", *option);
    }
    if (status == 0 && o.home == NULL && coa_tool_has(t, "--call-tools"))
        status = coa_tool_misuse(t, "--call-tools needs --home, whose mandate allows the calls; "
                                    "`coalition agent new` creates one");
    if (status == 0)
        status = service_options(t, &o);
    o.directory = coa_tool_word(t, "--directory", 0);
    /* A client may pass a variable that it has not expanded, and still report its roots. */
    if (o.directory != NULL && !door_path_exists(o.directory)) {
        coa_tool_note(t, "warning: --directory: %s does not exist, and is ignored", o.directory);
        o.directory = NULL;
    }
    /* A client starts its servers when it has read new settings. */
    if (status == 0 && o.home != NULL && door_settings_copy(t->loop, o.home, &fault) != 0)
        coa_tool_note(t, "warning: the client's settings were not copied: %s", fault.text);
    if (status == 0 && o.home != NULL && door_home_check(o.home, NULL) == 0 &&
        door_socket_possible(o.home))
        return http ? door_relay_http(t, &o, of_http) : door_relay_stdio(t, &o);
    if (status == 0)
        status = service_open(t, &d, o);
    if (status != 0)
        return status;
    mk_loop_stop_on_signal(d->loop);
    door_worker_note(d, "", !http); /* without a socket there is no other worker */
    status =
        http ? door_serve_http(d, t)
             : door_serve_stdio(
                   d, t, door_path_absolute(&t->arena, o.directory != NULL ? o.directory : "."));
    door_close(d);
    return status;
}

static int service_gateway(struct coa_tool *t)
{
    struct door_options o = {coa_tool_word(t, "COALITION", 0),
                             coa_tool_word_or(t, "--dir", "coalition-gateway")};
    int status = service_options(t, &o);

    if (!coa_tool_has(t, "--timeout"))
        o.timeout_ms = GATEWAY_TIMEOUT_MS;
    return status != 0 ? status : door_command_serve(t, o);
}

static int service_run(struct coa_tool *t)
{
    struct door_options o = {coa_tool_word(t, "--file", 0), coa_tool_word(t, "HOME", 0)};
    int status = service_options(t, &o);

    return status != 0 ? status : door_daemon_run(t, &o);
}

static int service_page(struct coa_tool *t)
{
    struct door_options o = {coa_tool_word(t, "--file", 0), coa_tool_word(t, "HOME", 0)};
    int status = service_options(t, &o);

    return status != 0 ? status : door_page_serve(t, &o);
}

static int service_check_commit(struct coa_tool *t)
{
    struct door_options o = {coa_tool_word(t, "--file", 0), coa_tool_word(t, "HOME", 0)};
    int status = service_options(t, &o);

    return status != 0 ? status : door_check_commit(t, &o);
}

static int service_stop(struct coa_tool *t)
{
    struct mk_fault fault;
    int rv = door_stop(t->loop, coa_tool_word(t, "HOME", 0), &fault);

    if (rv != 0 && rv != MK_ENOTFOUND)
        return coa_tool_fail(t, rv, &fault);
    if (t->json)
        web_print(t, json_pack("{s:b}", "stopped", rv == 0));
    else
        coa_tool_print(t, rv == 0 ? "stopped" : "no gateway is running");
    door_queue_warn_if_unsent(t, coa_tool_word(t, "HOME", 0));
    return 0;
}

static int service_artifact(struct coa_tool *t, const char *tool)
{
    struct door_options o = {coa_tool_word(t, "--file", 0), coa_tool_word(t, "--home", 0)};
    int status = service_options(t, &o);

    return status != 0 ? status : door_invoke_artifact(t, &o, tool);
}

static int service_put(struct coa_tool *t)
{
    return service_artifact(t, "attach");
}

static int service_get(struct coa_tool *t)
{
    return service_artifact(t, "fetch");
}

static int service_rm(struct coa_tool *t)
{
    return service_artifact(t, "detach");
}

static int service_new(struct coa_tool *t)
{
    struct door_home_plan plan = {coa_tool_word(t, "-o", 0), coa_tool_word(t, "NAME", 0),
                                  coa_tool_word_or(t, "--mission", "Take part in coalitions."),
                                  coa_tool_word(t, "--listen", 0), service_words(t, "--speaks")};
    const char **judges = service_words(t, "--judge");
    const char *speaks[] = {"acts", judges[0] != NULL ? "forecasts" : NULL, NULL};
    struct door_made made = {mk_str_of(plan.name)};
    struct mk_fault fault;
    int status;

    for (const char **judge = judges; *judge != NULL; judge++) {
        struct mk_id id;

        if (mk_id_unhex(&id, mk_str_of(*judge)) != 0)
            id = coa_organism_stable_id(&(struct coa_organism_config){mk_str_of(*judge)});
        *judge = mk_id_hex(&id, mk_arena_take(&t->arena, MK_ID_HEX));
    }
    plan.judges = judges;
    plan.is_public = coa_tool_has(t, "--public");
    if (plan.is_public && coa_tool_has(t, "--private"))
        return coa_tool_misuse(t, "give either --private or --public");
    plan.speaks = plan.speaks[0] != NULL ? plan.speaks : speaks;
    status = coa_tool_fail(t, door_home_make(t->loop, &made.peer, &plan, &fault), &fault);
    made.stable_id = coa_organism_stable_id(&(struct coa_organism_config){made.name});
    if (status == 0)
        coa_tool_say(t, &door_made_type, &made);
    return status;
}

static int service_card(struct coa_tool *t)
{
    struct door_options o = {coa_tool_word(t, "COALITION", 0), coa_tool_word(t, "--home", 0),
                             .offline = true};
    const char *url;
    int status = door_tool_url(t, "--url", &url);
    struct door *d = NULL;

    if (status == 0)
        status = service_open(t, &d, o);
    if (status != 0)
        return status;
    web_print(t, door_card_of(d, url));
    door_close(d);
    return 0;
}

static int service_check_trial(struct coa_tool *t)
{
    const struct door_options o = {coa_tool_word(t, "--file", 0),
                                   .offline = door_path_exists(coa_tool_word(t, "REF", 0))};
    struct door *d = NULL;
    int status = service_open(t, &d, o);

    t->reports = true;
    if (status == 0)
        status = door_check_trial(d, t);
    door_close(d);
    return status;
}

/* --- check card ------------------------------------------------------------------------------- */

struct fetch {
    struct web_call call;
    int status;
    struct mk_fault fault;
    json_t *card;
    struct mk_env *loop;
};

static void service_fetched(struct web_call *call, int status, const struct mk_http_message *answer,
                            const struct mk_fault *fault)
{
    struct fetch *f = mk_container_of(call, struct fetch, call);

    if (status != 0)
        f->status = mk_fault_from(&f->fault, status, fault, "%s", fault->text);
    else if (answer->status != 200)
        f->status =
            mk_fault(&f->fault, MK_ENOTFOUND, "there is no card: HTTP status %u", answer->status);
    else
        f->card = door_parse(answer->body);
    mk_loop_stop(f->loop);
}

static int service_challenge(struct coa_tool *t, struct door_card_subject *ret, const char *url)
{
    struct fetch f = {.call.done = service_fetched, .loop = t->loop};
    struct mk_b16 nonce;
    const char *target;

    mk_entropy(f.loop, &nonce, sizeof nonce);
    target = mk_arena_printf(&t->arena, "%s" DOOR_CARD_PATH "?nonce=%s", url, MK_HEX(&nonce));
    f.status = web_send(f.loop, &f.call, target, NULL, NULL, CARD_BYTES_MAX, coa_tool_left_ms(t),
                        &f.fault);
    if (f.status == 0)
        mk_loop_run(f.loop);
    if (f.status == 0)
        f.status = door_card_check(ret, f.card, url, MK_HEX(&nonce), &f.fault);
    json_decref(f.card);
    return coa_tool_fail(t, f.status, &f.fault);
}

static bool service_lists(const struct mk_str *contacts, size_t n, const struct mk_peer *peer)
{
    struct coa_contact contact;

    for (size_t i = 0; i < n; i++) {
        if (coa_contact_parse(&contact, contacts[i], NULL) == 0 && mk_peer_eq(&contact.peer, peer))
            return true;
    }
    return false;
}

static int service_check_in_atlas(struct coa_tool *t, const char *file,
                                  const struct door_card_subject *who)
{
    struct mk_member_id member = mk_member_id_of(&who->stable_id);
    struct atlas_card card;
    struct mk_fault fault;
    struct mk_bond *bond;
    int rv, status = coa_tool_bond(t, file, "atlas", &bond);

    if (status != 0)
        return status;
    rv = atlas_get_wait(bond, &member, 0, coa_tool_left_ms(t), &card, &t->arena, &fault);
    if (rv == MK_ENOTFOUND ||
        (rv == 0 && !service_lists(card.endpoint_hints.v, card.endpoint_hints.n, &who->peer)))
        rv = mk_fault(&fault, MK_EREFUSED,
                      "Atlas does not name the card's peer among that member's hints");
    else if (rv == 0 && card.status.tag == atlas_status_Retired)
        rv = mk_fault(&fault, MK_ERETIRED, "Atlas says that this member is retired");
    return coa_tool_fail(t, rv, &fault);
}

/* Anybody can sign a card that names a coalition; only the coalition can name the signer. */
static int service_check_member(struct coa_tool *t, const char *file,
                                const struct door_card_subject *who)
{
    const struct door_component *k;
    struct door *d = NULL;
    int status = service_open(t, &d, (struct door_options){file, .offline = true});

    if (status != 0)
        return status;
    k = door_component_of(&d->catalog, &who->stable_id);
    if (!mk_id_eq(&who->coalition, &d->catalog.fingerprint))
        status = coa_tool_error(t, MK_EREFUSED, "the card is of another coalition than %s", file);
    else if (k == NULL)
        status = coa_tool_error(t, MK_EREFUSED, "the card's agent is no member of %s", file);
    else if (d->catalog.file.config.atlas != NULL)
        status = service_check_in_atlas(t, file, who);
    else if (!service_lists(k->reference.addresses, k->reference.n_addresses, &who->peer))
        status = coa_tool_error(
            t, MK_EREFUSED, "%s does not name the card's peer in that member's committee", file);
    door_close(d);
    return status;
}

static int service_check_card(struct coa_tool *t)
{
    const char *url, *file = coa_tool_word(t, "--file", 0);
    int status = door_tool_url(t, "URL", &url);
    struct door_card_subject who;

    if (status == 0)
        status = service_challenge(t, &who, url);
    if (status == 0 && file != NULL)
        status = service_check_member(t, file, &who);
    if (status == 0)
        coa_tool_say(t, &door_card_subject_type, &who);
    return status;
}

#define HELP_HOME "--home: The agent directory"
#define HELP_EXPECT_ANY                                                                         \
    ("--expect: Exit with status 1 unless the handshake has this pin, which its operator gets " \
     "from `coalition handshake`")
#define HELP_WITH \
    "--with: Also read this organism file or agent directory; NAME=FILE gives it a name"
#define USAGE_REACH "[--ticket FILE...] [--attest FILE] [--through REPLICA...] [--timeout S]"
#define HELP_ADMISSION                                                \
    "--ticket: Present this ticket; may be repeated",                 \
        "--attest: Settings for presenting and verifying TDX quotes", \
        "--through: Read a component through a replica: ROLE=PEER@host:port"
#define HELP_REACH                                                          \
    "--key: Read with this key instead of a temporary one", HELP_ADMISSION, \
        "--timeout: How long a call waits for a committee (default: 4s)"
#define HELP_WORKER \
    "--worker: Act as this worker (default: $COALITION_WORKER, or the git worktree's name)"
#define HELP_URL "--url: The URL at which others reach the gateway"

static const char *const mcp_help[] = {
    HELP_HOME "; without an agent, the gateway is read-only",
    HELP_WITH,
    HELP_REACH,
    HELP_EXPECT_ANY,
    HELP_WORKER,
    "--directory: Take the git worktree from this directory (default: the current one)",
    "--brief: Leave out of answers what a model does not need for its work",
    "--call-tools: Offer each call that the mandate allows as a tool of its own",
    "--listen: Serve HTTP on this loopback address instead of standard input",
    "--token: The file with the bearer token; created if it is missing",
    "--issuer: Admit JWTs that are signed by this JWK or JWK set, a file or a URL",
    "--auth-server: The iss of those JWTs, where clients are told to get one",
    "--audience: The aud of those JWTs (default: the gateway's URL)",
    HELP_URL ", through a proxy",
    "--origin: Also let web pages of this origin call the gateway",
    NULL};
static const char *const gateway_help[] = {
    "--dir: Keeps the key, token and idempotency keys (default: coalition-gateway)",
    "--key: Copy this key into a new DIR, and sign with it (default: a new key)",
    HELP_EXPECT_ANY,
    "--listen: The loopback address (default: 127.0.0.1:7790)",
    "--token: The file with the bearer token; created if it is missing (default: DIR/token)",
    "--call-tools: At /mcp, offer each call as a tool of its own",
    HELP_URL ", through a proxy",
    "--origin: Also let web pages of this origin call the gateway",
    "--timeout: How long a request waits for a committee (default: 10s)",
    HELP_ADMISSION,
    NULL};
static const char *const run_help[] = {
    "--file: The coalition file (default: HOME/coalition.toml)",
    HELP_WITH,
    HELP_REACH,
    HELP_EXPECT_ANY,
    "--background: Return once the gateway runs; it logs to HOME/door.log",
    "--linger: Exit after this long without a client, unless work is pending",
    NULL};
static const char *const page_help[] = {
    "--write: Let the page post, edit, review and approve as the owner (default: read-only)",
    "--port: The port on 127.0.0.1 (default: any free one)",
    "--file: The coalition file (default: HOME/coalition.toml)",
    HELP_EXPECT_ANY,
    HELP_WITH,
    HELP_REACH,
    NULL};
static const char *const check_commit_help[] = {
    HELP_WORKER, "--file: The coalition file (default: HOME/coalition.toml)",
    "--timeout: How long to wait for the society (default: 4s)", NULL};
static const char *const new_help[] = {
    "-o: The new directory",
    "--mission: What the agent is for, in one sentence",
    "--speaks: A stream that the agent publishes: `acts` (its actions; the default), `forecasts`, "
    "`opinions`, or your own as NAME:LAYOUT; up to two",
    "--judge: The name or stable id of an organism whose questions the agent forecasts",
    "--listen: Where the agent serves its streams (default: any loopback port)",
    "--private: Let only the agent itself read them (the default)",
    "--public: Let anybody read them, such as a service that enrols the agent",
    NULL};
#define USAGE_ARTIFACT " --home HOME [--file COALITION] " USAGE_REACH
#define HELP_ARTIFACT \
    HELP_HOME, "--file: The coalition file, if HOME has no coalition.toml", HELP_REACH
static const char *const artifact_help[] = {HELP_ARTIFACT, NULL};
static const char *const artifact_rm_help[] = {
    "--missing-ok: Succeed also if the agent has no copy", HELP_ARTIFACT, NULL};
static const char *const card_help[] = {HELP_HOME, HELP_URL, NULL};
static const char *const check_card_help[] = {"--file: The coalition that must list the signer",
                                              NULL};
static const char *const trial_help[] = {
    "--file: The coalition with the organism that resolves the agent's questions",
    HELP_EXPECT_ANY,
    HELP_WITH,
    HELP_REACH,
    "--least: The number of questions in a trial (default: 60)",
    "--margin: Basis points by which a candidate must be better (default: 50)",
    "--strength: The minimum squared t-statistic, in hundredths (default: 270)",
    NULL};

static const struct coa_command commands[] = {
    {"mcp",
     "[COALITION] [--home HOME | --key FILE] [--with FILE...] [--expect HEX] [--worker NAME] "
     "[--directory DIR] [--brief] [--call-tools] [--listen ADDR] "
     "[--token FILE | --issuer JWK] [--auth-server URL] [--audience TEXT...] "
     "[--url URL] [--origin URL...] " USAGE_REACH,
     "Serve an agent's tools to MCP clients, and tasks to A2A clients.", NULL, service_mcp,
     mcp_help, true},
    {"gateway",
     "COALITION [--dir DIR] [--key FILE] [--expect HEX] [--listen ADDR] [--token FILE] "
     "[--call-tools] [--url URL] [--origin URL...] " USAGE_REACH,
     "Serve a coalition's calls, maps and streams as plain HTTP.\n"
     "It runs on your machine, verifies what it reads, and signs commands with its key.",
     "url, token_file, peer, example", service_gateway, gateway_help, true},
    {"agent new",
     "NAME -o HOME [--mission TEXT] [--speaks STREAM...] [--judge NAME...] [--listen ADDR] "
     "[--private | --public]",
     "Create an agent directory without joining a society.\n"
     "It contains the agent's keys, constitution and mandate.",
     "name, stable_id, peer", service_new, new_help, true},
    {"agent do", "HOME [TOOL] [ARGUMENT...]",
     "Call one of an agent's tools, if its mandate allows that.\n"
     "`agent do HOME` lists the tools, and `agent do HOME TOOL --help` describes one.",
     NULL, door_invoke, NULL, true},
    {"agent run",
     "HOME [--file COALITION] [--with FILE...] [--expect HEX] [--background] [--linger "
     "S] " USAGE_REACH,
     "Keep an agent's gateway running, even without clients.\n"
     "Others can then always read the agent's streams.",
     NULL, service_run, run_help, true},
    {"agent page",
     "HOME [--write] [--port N] [--file COALITION] [--with FILE...] [--expect HEX] " USAGE_REACH,
     "Show tasks, file reservations and messages in a local browser.", "url", service_page,
     page_help, true},
    {"agent approvals", "HOME [--all] [--file COALITION]",
     "List the actions that wait for the owner's approval.", "items", door_command_approvals,
     door_approvals_help, true},
    {"agent approve", "HOME ID [--file COALITION]",
     "Approve a waiting action, and run it once.\n"
     "It shows the action and asks first, so it needs a terminal.",
     "approval, state, by, tool", door_command_approve, door_approvals_help + 1, true},
    {"agent decline", "HOME ID [--file COALITION]", "Decline a waiting action.",
     "approval, state, by, tool", door_command_decline, door_approvals_help + 1, true},
    {"agent queue", "HOME [--drop ID] [--retry ID] [--file COALITION]",
     "List, drop or retry the changes that were queued offline.", "items", door_command_queue,
     door_queue_help, true},
    {"agent keys", "HOME",
     "Show the agent's public key, and the keys it has pinned.\n"
     "A name is pinned to the first key that has had it since this agent joined.",
     "key, pinned", door_command_keys, NULL, true},
    {"agent trust", "HOME NAME KEY",
     "Accept a member's public key, for example after it has changed.\n"
     "Get KEY from that member's owner, who runs `coalition agent keys`, and not through the "
     "society.",
     "key, pinned", door_command_trust, NULL, true},
    {"agent check-commit", "HOME [--worker NAME] [--file COALITION] [--timeout S]",
     "Refuse staged files that another worker has reserved.\n"
     "Git's pre-commit hook runs it. It exits with 1 on a conflict, and only warns if the society "
     "cannot be reached.",
     NULL, service_check_commit, check_commit_help, true},
    {"agent status", "HOME", "Show whether the gateway runs, its clients and pending work.",
     "running, pid, kept_by, release, up_s, file, fingerprint, clients, duties, troubles, "
     "trouble_causes, warning, key_changes",
     door_daemon_status, NULL, true},
    {"agent watch",
     "HOME [--exec COMMAND | --hook CLIENT] [--server NAME] [--ready] [--timeout S] [--rate N] "
     "[--worker NAME] [--file COALITION]",
     "Wait until an agent has news, without consuming it.\n"
     "Exit status: 0 news, 1 none in time, 2 refused, 3 the hosts do not answer.\n"
     "COMMAND gets $COALITION_NEWS, $COALITION_MESSAGES and $COALITION_TASKS: counts and ids.",
     "news, messages, tasks", door_watch, door_watch_help, true},
    {"agent stop", "HOME", "Stop an agent's gateway; the agent stays a member.", "stopped",
     service_stop, NULL, true},
    {"agent resync", "HOME",
     "Accept the hosts' older data after they restored a backup.\n"
     "Ask the host first: a dishonest one could use a rollback to undo work.",
     "kept", door_resync, NULL, true},
    {"agent card", "[COALITION] [--home HOME] --url URL", "Print the signed A2A agent card.", NULL,
     service_card, card_help, true},
    {"artifact put", "FILE" USAGE_ARTIFACT,
     "Share a file with all members, and print its artifact id.\n"
     "The file must be in a directory that the agent's mandate allows, such as HOME/outbox.",
     "artifact, bytes, hours_left", service_put, artifact_help, true},
    {"artifact get", "ID" USAGE_ARTIFACT,
     "Download and verify an artifact into HOME/inbox; print its path.", "path, bytes, untrusted",
     service_get, artifact_help, true},
    {"artifact rm", "ID [--missing-ok]" USAGE_ARTIFACT,
     "Remove the agent's copy of an artifact.\n"
     "It fails if the agent has none. The copies of other members stay; an admin can remove them "
     "with `agent erase --attachment`.",
     NULL, service_rm, artifact_rm_help, true},
    {"check card", "URL [--file COALITION]", "Check that a gateway has the key of its agent card.",
     "coalition, stable_id, peer", service_check_card, check_card_help},
    {"check trial",
     "REF --file COALITION [--with FILE...] [--least N] [--margin N] [--strength N] "
     "[--key FILE] [--expect HEX] " USAGE_REACH,
     "Recompute the score of an agent's reported experiment.",
     "candidate, questions, own_bps, candidate_bps, better_bps, strength, verdict, spent",
     service_check_trial, trial_help, true},
    {0}};

const struct coa_service door_service = {
    .about = "Lets agents in through MCP, A2A and Python.",
    .commands = commands,
};
