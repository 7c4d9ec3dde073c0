/* shell.c - `compute shell`: rents a machine, trades a letter for a receipt, and runs the stock
 * ssh. */
#include "compute/shell.h"

#include <coalition/service.h>

#include <string.h>

#define SHELL_SSH_FAILED 255
#define SHELL_JOIN_MS 30000u
#define SHELL_PROGRESS_MS 30000u

struct shell {
    struct coa_tool *tool;
    struct compute_client client;
    struct compute_courier *courier;
    struct compute_ask ask;
    struct mk_id grant;
    struct mk_key spare;
    const struct compute_remote *login;
    bool answered;
    int status;
};

static void shell_answered(void *owner, int status, const struct compute_remote *login,
                           const struct mk_fault *fault)
{
    struct shell *s = owner;

    s->answered = true;
    s->login = login;
    s->status = coa_tool_fail(s->tool, status, fault);
    if (status == MK_EREFUSED && coa_tool_has(s->tool, "--grant") &&
        !coa_tool_has(s->tool, "--key"))
        coa_tool_note(s->tool, "--grant needs the --key with which the grant was requested");
}

static bool shell_is_answered(void *arg)
{
    const struct shell *s = arg;

    return s->answered || s->tool->interrupted;
}

static int shell_claim(struct shell *s, const char *from)
{
    char hex[MK_ID_HEX];

    mk_id_hex(&s->grant, hex);
    if (!coa_tool_has(s->tool, "--command")) /* a command's output stays its own */
        coa_tool_print(s->tool, "grant %s: waiting for the machine", hex);
    compute_courier_claim(s->courier,
                          &(struct compute_claim){s->grant, &s->ask, from, shell_answered, s});
    while (!mk_loop_run_until(s->client.loop, shell_is_answered, s, SHELL_PROGRESS_MS))
        coa_tool_note(s->tool, "grant %s: still waiting for the machine", hex);
    if (s->answered && s->status == 0 && s->ask.registers.some &&
        !coa_tool_has(s->tool, "--command"))
        coa_tool_print(
            s->tool, "grant %s: the guest's quote has the workload's mr_td, rtmr1 and rtmr2", hex);
    if (s->answered)
        return s->status;
    coa_tool_note(s->tool, "grant %s runs on; --grant with the same --key returns to it", hex);
    return COMPUTE_TOOL_INTERRUPTED;
}

void compute_login_files(struct coa_tool_file ret[COMPUTE_LOGIN_FILES],
                         const struct compute_remote *r, struct mk_arena *a)
{
    struct mk_buf config = {0}, hosts = {0};

    mk_buf_printf(
        &config,
        "HostName %.*s\nPort %u\nUser %.*s\nIdentityFile key\nIdentitiesOnly yes\nIdentityAgent "
        "none\n"
        "HostKeyAlias grant\nUserKnownHostsFile known_hosts\nGlobalKnownHostsFile none\n"
        "StrictHostKeyChecking yes\nBatchMode yes\nServerAliveInterval 30\nLogLevel ERROR\n",
        (int)r->host.n, r->host.p, r->port, (int)r->user.n, r->user.p);
    mk_buf_put_str(&hosts, "grant ");
    mk_buf_put(&hosts, r->host_key.p, r->host_key.n);
    ret[0] = (struct coa_tool_file){"config", mk_arena_keep_bytes(a, &config)};
    ret[1] = (struct coa_tool_file){"known_hosts", mk_arena_keep_bytes(a, &hosts)};
    ret[2] = (struct coa_tool_file){"key", r->key};
    ret[3] = (struct coa_tool_file){"key-cert.pub", r->certificate};
}

static int shell_log_in(struct shell *s)
{
    const char *argv[] = {
        "ssh", "-F", "config", "--", "grant", coa_tool_word(s->tool, "--command", 0), NULL};
    struct coa_tool_file files[COMPUTE_LOGIN_FILES];
    int status;

    compute_login_files(files, s->login, &s->tool->arena);
    status = coa_tool_spawn(s->tool, argv, files, MK_COUNT(files));
    /* At our log level, ssh prints nothing when the server drops a login. */
    if (status == SHELL_SSH_FAILED)
        coa_tool_note(s->tool,
                      "ssh ended with status %d; if the connection was lost, log in again with "
                      "--grant %s and the same --key",
                      status, MK_HEX(&s->grant));
    return status;
}

int compute_tool_ask_from(struct coa_tool *t, struct compute_ask *ret)
{
    const char *from = coa_tool_word(t, "--from", 0);
    int status = compute_tool_ask(t, ret);

    if (status == 0 && from != NULL &&
        (!compute_is_url(mk_str_of(from)) || strlen(from) > COMPUTE_TEXT_MAX))
        status =
            coa_tool_misuse(t, "--from takes an http(s) URL of up to %u bytes", COMPUTE_TEXT_MAX);
    return status;
}

static int shell_get_grant(struct shell *s)
{
    struct coa_tool *t = s->tool;
    struct compute_rental rental;
    int status;

    if (coa_tool_has(t, "--grant") && (coa_tool_has(t, "--rail") || coa_tool_has(t, "--pay")))
        return coa_tool_misuse(t,
                               "--grant makes no payment; `compute award` pays an earlier grant");
    if (coa_tool_has(t, "--grant"))
        return coa_tool_value(t, "--grant", 0, &mk_id_type, &s->grant);
    compute_courier_join_wait(s->courier, SHELL_JOIN_MS);
    status = compute_tool_rent(t, &rental, &s->client, &s->ask, compute_courier_schemes(s->courier),
                               &s->spare);
    if (status == 0)
        s->grant = rental.grant.request_id;
    return status;
}

static int shell_run(struct coa_tool *t)
{
    const char *from = coa_tool_word(t, "--from", 0);
    struct shell s = {t};
    struct mk_fault fault = {{0}};
    int status = compute_tool_ask_from(t, &s.ask);

    if (status == 0)
        status = compute_tool_client(t, &s.client, &s.spare);
    if (status == 0 && compute_asks_tdx(&s.ask.workload) && mk_network_witness(t->network) == NULL)
        status =
            coa_tool_misuse(t, "a TDX workload needs --attest FILE, to verify its machine's quote");
    if (status == 0)
        status = coa_tool_fail(t, compute_courier_open(&s.courier, &s.client, t->coalition, &fault),
                               &fault);
    if (status == 0)
        status = shell_get_grant(&s);
    if (status == 0)
        status = shell_claim(&s, from);
    if (s.courier != NULL)
        compute_courier_leave_wait(s.courier, COMPUTE_LEAVE_MS);
    if (status == 0)
        status = shell_log_in(&s);
    compute_courier_close(s.courier);
    mk_wipe(&s, sizeof s);
    return status;
}

#define SHELL_FROM_HELP "--from: A store that serves the image at URL/HASH"

static const struct coa_command commands[] = {
    {"compute shell",
     "COALITION --workload TOML (--for DURATION | --grant ID) [-c/--command TEXT] [--from URL] "
     "[--wait DURATION] [--settlement HEX]" COMPUTE_NEEDS_USAGE,
     "Rent a machine and log in with ssh.\nThe exit status is that of the shell. `kill 1` inside "
     "ends the grant early.",
     NULL, shell_run,
     (const char *const[]){
         COMPUTE_ASK_HELP, "--grant: Log in to an earlier grant, with the --key of its request",
         "--command: Run this instead of an interactive shell", SHELL_FROM_HELP, NULL}},
    {"compute shuffle",
     "COALITION [--stay DURATION] [--workload TOML] [--for DURATION] [-o DIR] [--within DURATION] "
     "[--from URL] [--wait DURATION] [--settlement HEX] [--max-price USD] [--on-rail NAME] "
     "[--avoid PROVIDER...] [--trust-provider]",
     "Rent a machine anonymously, or give cover to those who do.\n"
     "It joins the module's zipnet. With --workload it rents through that, under a new key, and "
     "writes the files for ssh. Logging in and paying can still identify you.",
     NULL, compute_tool_shuffle,
     (const char *const[]){COMPUTE_TERMS_HELP, SHELL_FROM_HELP,
                           "--stay: How long to stay joined (default: until Ctrl-C)",
                           "-o: A new directory for the login and the request's key",
                           "--within: Send the request at a random time within this (default: 1m)",
                           NULL}},
    {0}};

const struct coa_service compute_shell_service = {
    .about = "Logs in to a machine that is rented from a Compute module.",
    .commands = commands,
};
