/* commands.c - the table of `coalition compute`, and the commands that request and look. */
#include "compute/commands.h"
#include "credentials/credentials.h"
#include "verifier.h"

#include <coalition/amount.h>
#include <mosaik/files.h>
#include <mosaik/map.h>
#include <mosaik/pins.h>
#include <mosaik/text.h>
#include <mosaik/world.h>

#include <inttypes.h>
#include <string.h>

#define COMMANDS_WAIT_MS 30000u
#define COMMANDS_WAIT_MS_MAX 86400000u

int compute_tool_client(struct coa_tool *t, struct compute_client *ret, struct mk_key *spare)
{
    int status = 0;

    ret->loop = t->loop;
    ret->key = spare;
    if (coa_tool_has(t, "--key"))
        status = coa_tool_key(t, 0, &ret->key);
    else if (spare != NULL)
        credentials_key_draw(ret->loop, spare);
    return status != 0 ? status
                       : coa_tool_bond(t, coa_tool_word(t, "COALITION", 0), "compute", &ret->bond);
}

/* A workload is an organism file whose content has the type "workload". No node runs one. */
int compute_workload_read(struct compute_ask *io, const char *path, struct mk_bytes bytes,
                          struct mk_arena *a, struct mk_fault *reterr)
{
    const struct coa_service workload = {.type = "workload", .content = compute_content_form};
    const struct coa_service *const services[] = {&workload, NULL};
    struct coa_service_loader loader = COA_SERVICE_LOADER(NULL, services);
    struct coa_organism_file file;
    int rv = coa_organism_file_read(&file, path, bytes, &loader.loader, reterr);

    if (rv == 0) {
        bytes = file.config.content;
        bytes.p = mk_arena_copy(a, bytes.p, bytes.n);
        io->stable_id = coa_organism_stable_id(&file.config);
        io->acl_fp = coa_acl_fp(&file.config.acl);
        if (compute_content_decode(&io->workload, &io->registers, bytes, NULL) != 0)
            rv = mk_fault(reterr, MK_EMALFORMED,
                          "%s: a [content] of the type \"workload\" is expected", path);
    }
    coa_organism_file_done(&file);
    return rv;
}

static int commands_read_workload(struct coa_tool *t, struct compute_ask *io, const char *path)
{
    struct mk_fault fault;
    struct mk_bytes bytes;
    int status = coa_tool_read(t, path, false, &bytes);

    if (status == 0)
        status =
            coa_tool_fail(t, compute_workload_read(io, path, bytes, &t->arena, &fault), &fault);
    /* Whoever names a grant has made the choice when requesting it. */
    if (status == 0 && compute_asks_tdx(&io->workload) && !io->registers.some &&
        !coa_tool_has(t, "--trust-provider") && !coa_tool_has(t, "--grant"))
        return coa_tool_misuse(
            t,
            "%s: the TDX pins do not cover the program"
            ", so the provider chooses what runs and can log in; pin mr_td, "
            "rtmr1 and rtmr2 of `coalition image measure`, or add --trust-provider",
            path);
    return status;
}

int compute_tool_ask(struct coa_tool *t, struct compute_ask *ret)
{
    uint64_t duration_ms = 1000, wait_ms = COMMANDS_WAIT_MS;
    const struct coa_tool_option options[] = {{"--for", &coa_ms_type, &duration_ms},
                                              {"--wait", &coa_ms_type, &wait_ms},
                                              {"--settlement", &mk_id_type, &ret->settlement},
                                              {0}};
    int status = coa_tool_values(t, options);

    if (status != 0)
        return status;
    if (duration_ms < 1000 || duration_ms > COMPUTE_DURATION_MAX * 1000ull)
        return coa_tool_misuse(t, "--for is from 1s to 194d");
    if (wait_ms < 1000 || wait_ms > COMMANDS_WAIT_MS_MAX)
        return coa_tool_misuse(t, "--wait is from 1s to 1d");
    ret->duration_sec = (uint32_t)compute_units(duration_ms, 1000);
    ret->patience_ms = (uint32_t)wait_ms;
    return commands_read_workload(t, ret, coa_tool_word(t, "--workload", 0));
}

int compute_tool_texts(struct coa_tool *t, const char *name, unsigned most,
                       struct compute_texts *io)
{
    struct mk_str *v = mk_arena_take(&t->arena, most * sizeof *v);
    int status = 0;

    for (unsigned i = 0; status == 0 && coa_tool_word(t, name, i) != NULL; i++) {
        if (i == most)
            return coa_tool_misuse(t, "%s may be given %u times at most", name, i);
        status = coa_tool_value(t, name, i, &compute_text_type, &v[i]);
        *io = (struct compute_texts){v, i + 1};
    }
    return status;
}

int compute_tool_provider(struct coa_tool *t, const char *name, unsigned i, struct mk_bytes *ret)
{
    int status = coa_tool_value(t, name, i, &compute_id_prefix_type, ret);

    if (status == 0 && ret->n < COMPUTE_AVOID_PREFIX_MIN)
        return coa_tool_misuse(
            t, "%s takes a provider's id, or its first %u digits as `compute list` shows them",
            name, 2 * COMPUTE_AVOID_PREFIX_MIN);
    return status;
}

static int commands_need(struct coa_tool *t, struct compute_rent *io, struct compute_schemes usable)
{
    struct mk_bytes *avoid = mk_arena_take(&t->arena, COMPUTE_AVOID_MAX * sizeof *avoid);
    struct compute_needs needs = {.avoid.v = avoid,
                                  .avoid_unserved = !coa_tool_has(t, "--any-record")};
    struct compute_texts schemes = {usable.v, usable.n};
    struct mk_fault fault = {{0}};
    int status = compute_tool_texts(t, "--scheme", COMPUTE_SCHEMES_MAX, &schemes);

    needs.schemes = (struct compute_schemes){schemes.v, schemes.n};
    for (unsigned i = 0; status == 0 && coa_tool_word(t, "--avoid", i) != NULL; i++) {
        if (i == COMPUTE_AVOID_MAX)
            return coa_tool_misuse(t, "--avoid may be given %u times at most", i);
        status = compute_tool_provider(t, "--avoid", i, &avoid[needs.avoid.n++]);
    }
    if (status != 0)
        return status;
    io->needs = needs;
    io->needs_required = coa_tool_has(t, "--scheme") || needs.avoid.n > 0;
    return coa_tool_fail(t, mk_validate(&compute_needs_type, &needs, &fault), &fault);
}

static bool commands_is_file(struct coa_tool *t, const char *word)
{
    const char *suffix = strrchr(word, '.');

    return (suffix != NULL && strcmp(suffix, ".toml") == 0) ||
           (strchr(word, ' ') == NULL && mk_files_exists(t->loop, word, 0));
}

int compute_tool_terms(struct coa_tool *t, struct compute_rent *io, struct compute_schemes usable)
{
    struct compute_limits *limits = &io->limits;
    int status = commands_need(t, io, usable);

    if (status == 0)
        status =
            compute_tool_dollars(t, "--max-price", &coa_small_amount_type, &limits->max_price.v);
    if (status == 0)
        status = coa_tool_value(t, "--on-rail", 0, &compute_text_type, &limits->rail);
    if (status == 0 && coa_tool_has(t, "--on-rail") && coa_tool_has(t, "--rail"))
        status = coa_tool_misuse(t, "--rail names the rail already; leave out --on-rail");
    if (status == 0 && coa_tool_has(t, "--on-rail") && limits->rail.n == 0)
        status =
            coa_tool_misuse(t, "--on-rail takes a name like \"rail.evm.v1 CHAIN_ID CONTRACT\"");
    if (status == 0 && limits->rail.n > 0 && commands_is_file(t, coa_tool_word(t, "--on-rail", 0)))
        status = coa_tool_misuse(t, "--on-rail takes a name like \"rail.evm.v1 CHAIN_ID "
                                    "CONTRACT\"; a rail file goes with --rail");
    limits->max_price.some = coa_tool_has(t, "--max-price");
    io->limits_required = compute_is_limited(limits);
    return status;
}

int compute_tool_rent(struct coa_tool *t, struct compute_rental *ret,
                      const struct compute_client *c, const struct compute_ask *ask,
                      struct compute_schemes usable, struct mk_key *spare)
{
    /* After a login, stderr is that of the remote command. */
    struct compute_rent rent = {c, *ask, .tool = t, .quiet = usable.n > 0};
    struct mk_fault fault;
    int rv, status = compute_tool_terms(t, &rent, usable);

    if (status != 0)
        return status;
    rent.hint = mk_arena_printf(
        &t->arena, "`compute list COALITION providers` shows what is offered%s",
        usable.n > 0 ? ". Only a card with a way to log in can win; for a bridge, the "
                       "coalition file needs the `config` of that and of its zipnet"
                     : "");
    if (coa_tool_has(t, "--rail"))
        return compute_tool_rent_paid(t, ret, &rent, spare);
    if (coa_tool_has(t, "--pay"))
        return coa_tool_misuse(t, "--pay needs --rail FILE");
    coa_tool_catch_interrupt(t);
    rv = compute_rent_wait(&rent, ret, NULL, &fault);
    return rv != 0 && t->interrupted ? COMPUTE_TOOL_INTERRUPTED : coa_tool_fail(t, rv, &fault);
}

static int commands_request(struct coa_tool *t)
{
    struct compute_client client;
    struct compute_ask ask = {0};
    struct compute_rental r = {0};
    struct mk_key spare;
    int status = compute_tool_ask(t, &ask);

    if (status == 0)
        status = compute_tool_client(t, &client, &spare);
    if (status == 0)
        status = compute_tool_rent(t, &r, &client, &ask, (struct compute_schemes){0}, &spare);
    mk_key_done(&spare);
    if (status != 0)
        return status;
    if (!t->json && !coa_tool_has(t, "--key"))
        coa_tool_note(t, "warning: without --key the grant belongs to a key that is not kept");
    if (t->json)
        coa_tool_say(t, &compute_rental_type, &r);
    else
        coa_tool_print(t, "grant %s: %u s at provider %.16s for $%" PRIu64 ".%06" PRIu64,
                       MK_HEX(&r.grant.request_id), ask.duration_sec, MK_HEX(&r.grant.provider),
                       r.cost_microusd / 1000000, r.cost_microusd % 1000000);
    return 0;
}

static int commands_show(struct coa_tool *t)
{
    struct compute_client client;
    struct compute_query query = {.request.some = true};
    struct compute_report report;
    struct mk_fault fault;
    int status = coa_tool_value(t, "ID", 0, &mk_id_type, &query.request.v);

    if (status == 0)
        status = compute_tool_client(t, &client, NULL);
    if (status == 0)
        status = coa_tool_fail(
            t,
            compute_report_wait(&client, &report, &query, coa_tool_left_ms(t), &t->arena, &fault),
            &fault);
    if (status != 0)
        return status;
    if (report.jobs.n == 0)
        return coa_tool_error(t, MK_ENOTFOUND, "the module knows no request of that id");
    compute_tool_say(t, &compute_job_type, report.jobs.v);
    return 0;
}

int compute_tool_each(struct coa_tool *t, struct mk_bond *bond, enum compute_surface surface,
                      void (*each)(void *arg, const struct mk_type *type, const void *value),
                      void *arg)
{
    const struct mk_surface_spec *spec = &compute_surfaces[surface];
    void *decoded = mk_arena_take(&t->arena, spec->value->size);
    struct mk_fault fault = {{0}};
    struct mk_id cursor = {{0}};
    struct mk_map *map = NULL;
    struct mk_bytes key, value;
    int rv = mk_map_open(bond, &map, spec, NULL, NULL);

    if (rv == 0)
        rv = mk_map_wait(map, t->max_age_ms, coa_tool_left_ms(t), &fault);
    while (rv == 0 && mk_map_each(map, &cursor, &key, &value)) {
        rv = mk_decode(decoded, spec->value, value, &t->arena, &fault);
        if (rv == 0)
            each(arg, spec->value, decoded);
    }
    mk_map_close(map);
    return coa_tool_fail(t, rv, &fault);
}

struct commands_listing {
    struct coa_tool *tool;
    struct compute_client client;
    struct mk_map *attestations; /* opened for the first card that offers TDX */
};

/* A module at revision 0 has no such map, so the wait is short and may fail. */
static const struct compute_attestation *commands_attestation(struct commands_listing *l,
                                                              struct compute_attestation *ret,
                                                              const struct compute_card *card)
{
    if (l->tool->json || !card->capabilities.tdx_capable)
        return NULL;
    if (l->attestations == NULL &&
        mk_map_open(l->client.bond, &l->attestations, &compute_all_surfaces[COMPUTE_ATTESTATIONS],
                    NULL, NULL) == 0)
        mk_map_wait(l->attestations, l->tool->max_age_ms, coa_tool_left_ms(l->tool) / 2, NULL);
    return l->attestations != NULL &&
                   compute_map_read(l->attestations, ret, &compute_attestation_type,
                                    &card->provider_id)
               ? ret
               : NULL;
}

/* A request lacks its id, which `compute show` and `compute withdraw` take. */
static void commands_say(void *arg, const struct mk_type *type, const void *value)
{
    struct commands_listing *l = arg;
    const struct mk_id module_id = compute_module_id(&l->client);
    struct compute_attestation attestation;

    if (type == &compute_request_type)
        compute_tool_say_request(l->tool, value, &module_id);
    else if (type == &compute_card_type)
        compute_tool_say_card(l->tool, value, commands_attestation(l, &attestation, value));
    else
        compute_tool_say(l->tool, type, value);
}

static int commands_list(struct coa_tool *t)
{
    struct commands_listing l = {t};

    for (unsigned i = 0; i <= COMPUTE_PROVIDERS; i++) {
        if (strcmp(coa_tool_word(t, "MAP", 0), compute_surfaces[i].name) == 0) {
            int status = compute_tool_client(t, &l.client, NULL);

            if (status == 0)
                status = compute_tool_each(t, l.client.bond, i, commands_say, &l);
            mk_map_close(l.attestations);
            return status;
        }
    }
    return coa_tool_misuse(
        t, "MAP is providers, requests or grants; `get --stream` shows logs and clearings");
}

#define COMMANDS_CARD_USAGE                                                               \
    "COALITION --key FILE --cpu MILLICORES --ram MIB [--core-hour USD] [--gib-hour USD] " \
    "[--region NAME...] [--max-duration DURATION]"
#define COMMANDS_CARD_HELP                                                             \
    "--cpu: Millicores for all grants together", "--ram: MiB for all grants together", \
        "--core-hour: Dollars per core-hour, such as 0.02 (default: 0)",               \
        "--gib-hour: Dollars per GiB-hour (default: 0)",                               \
        "--region: A region that the offer covers",                                    \
        "--max-duration: Do not match requests that last longer than this (default: no limit)"

#define COMMANDS_RAIL_HELP "--rail: The rail file, with the chain, the contract and your account"
#define COMMANDS_REFERENCE_HELP \
    "--reference: What the payment is for: an id, or a text that is hashed"

const struct coa_command compute_commands[] = {
    {"compute request",
     "COALITION --workload TOML --for DURATION [--wait DURATION] [--settlement "
     "HEX]" COMPUTE_NEEDS_USAGE,
     "Request a machine and wait for the grant.\nTo log in later, give --key here and to `compute "
     "shell --grant`. Ctrl-C withdraws the request.",
     "grant, cost_microusd", commands_request, (const char *const[]){COMPUTE_ASK_HELP, NULL}},
    {"compute withdraw", "COALITION [ID...] --key FILE [--all] [--requester PEER]",
     "Withdraw open requests, as their requester or as the operator.\n"
     "Requests that were already granted are not affected.",
     "withdrawn, expired, granted, unknown", compute_tool_withdraw,
     (const char *const[]){"--all: Withdraw all requests of your --key",
                           "--requester: Withdraw all requests of this peer", NULL}},
    {"compute rail", "--rpc URL --account ACCOUNT --units N [--token ADDRESS]",
     "Deploy a payment rail on an EVM chain, and print its rail file.",
     "url, chain_id, contract, account", compute_tool_rail,
     (const char *const[]){
         "--rpc: The URL of a node of the chain", "--account: The account file that pays the fee",
         "--units: How many of the currency's smallest units make one micro-dollar",
         "--token: The ERC-20 token to pay with (default: the chain's native coin)", NULL},
     .offline = true},
    {"compute pay", "USD --rail FILE [--wait DURATION] [--once KEY]",
     "Lock a payment for one request, and print its settlement id.\n"
     "Pass that id as --settlement, with --rail, to `compute request` or `compute shell`.",
     "settlement, microusd", compute_tool_pay,
     (const char *const[]){
         COMMANDS_RAIL_HELP,
         "--wait: How long the payment stays locked without a grant (default: 1h)",
         "--once: With the same idempotency key and options, print the first payment instead of "
         "locking "
         "another",
         NULL},
     .offline = true},
    {"compute award", "COALITION ID --rail FILE",
     "Assign a payment to its grant, so that the provider starts.\n"
     "A request with --rail does this automatically.",
     "settlement, microusd", compute_tool_award, (const char *const[]){COMMANDS_RAIL_HELP, NULL}},
    {"compute refund", "[SETTLEMENT] --rail FILE",
     "Reclaim the unspent part of one payment, or of all.\n"
     "This is possible after the provider's claim or the deadline.",
     "settlement, microusd", compute_tool_refund, (const char *const[]){COMMANDS_RAIL_HELP, NULL},
     .offline = true},
    {"compute send", "USD --to ADDRESS --reference TEXT --rail FILE [--unique]",
     "Pay an account on the rail for something other than a grant.\n"
     "The payee has seven days to claim. Repeating the command does not pay twice.",
     "settlement, microusd", compute_tool_send,
     (const char *const[]){
         "--to: The payee's address", COMMANDS_REFERENCE_HELP, COMMANDS_RAIL_HELP,
         "--unique: Share one payment with `market pay`, and refuse a repeat with another --to",
         NULL},
     .offline = true},
    {"compute incoming", "--rail FILE [--from BLOCK]",
     "List recent payments to your account, claimed or not.",
     "awards: [{settlement, reference, microusd}], next", compute_tool_incoming,
     (const char *const[]){
         COMMANDS_RAIL_HELP,
         "--from: The `next` of an earlier run (default: at least seven days back)", NULL},
     .offline = true},
    {"compute claim", "SETTLEMENT USD --reference TEXT --rail FILE",
     "Verify a payment to your account, and claim it.\n"
     "It also succeeds if you claimed it before, so give each sale its own reference.",
     "settlement, microusd, confirmed", compute_tool_claim,
     (const char *const[]){COMMANDS_REFERENCE_HELP, COMMANDS_RAIL_HELP, NULL}, .offline = true},
    {"compute payment", "SETTLEMENT --rail FILE",
     "Show a payment as the contract has it.\nAll fields are zero if there is none.",
     "payer, payee, reference, price_microusd, held_microusd, deadline (unix seconds), claimed, "
     "expired",
     compute_tool_payment, (const char *const[]){COMMANDS_RAIL_HELP, NULL}, .offline = true},
    {"compute show", "COALITION ID", "Show a request's grant, cost and usage.",
     "id, phase (0 to 4: open, expired, granted, ended, closed), millicores, ram_mib, deadline, "
     "provider_key, cost_microusd, valid_from, valid_to, "
     "logged_to, used",
     commands_show},
    {"compute list", "COALITION MAP [--max-age S]",
     "List the certified providers, requests or grants.\n"
     "MAP is providers, requests or grants.",
     "the fields of each entry, and a request's id", commands_list},
    {"compute provide",
     COMMANDS_CARD_USAGE
     " [--images STORE...] [--listen IP] [--address HOST] [--port N] [--deny RANGE...] "
     "[--log-every DURATION] [--patience DURATION] [--runner COMMAND] [--dir DIR] [--rail FILE]",
     "Rent out this machine: run workloads and sign their usage.\n"
     "Ctrl-C withdraws your offer. Running workloads continue until they end, and the next start "
     "logs their usage.",
     "event, grant, text", compute_tool_provide,
     (const char *const[]){
         COMMANDS_CARD_HELP, "--images: A directory or a URL with images under their hashes",
         "--listen: The IPv4 address to listen on (default: 127.0.0.1)",
         "--address: The address to advertise to requesters (default: that of --listen)",
         "--port: The port for access requests; logins use the next 256 (default: any free ports)",
         "--deny: An address range that workloads cannot reach (default: the link-local and "
         "private ranges, and Azure's platform address)",
         "--log-every: The period that each usage log covers (default: 10m)",
         "--patience: Close a grant that nobody claims within this time (default: 10m)",
         "--runner: The sandbox program (default: coalition-run)",
         "--dir: The runner's state (" COMPUTE_RUN_DIR ")",
         "--rail: A rail file; only paid grants start, and its account claims them", NULL}},
    {"compute register", COMMANDS_CARD_USAGE " [--tdx] [--scheme TEXT...]",
     "Publish an offer for a provider that runs workloads by other means.",
     "the fields of the card", compute_tool_register,
     (const char *const[]){
         COMMANDS_CARD_HELP, "--tdx: Offer TDX workloads; this also runs `compute attest`",
         "--scheme: An access scheme: a name, optionally followed by a space and an address",
         NULL}},
    {"compute attest", "COALITION --key FILE",
     "Submit a fresh quote, which validates a TDX offer for a day.", NULL, compute_tool_attest},
    {"compute collateral", "COALITION --docs FILE...",
     "Upload the collateral with which Compute verifies quotes.", "documents",
     compute_tool_collateral, (const char *const[]){COA_DOCS_HELP, NULL}},
    {"compute trust", "COALITION --key FILE [--root FILE] [--tcb STATUS...]",
     "Set the root and the TCB statuses that Compute accepts in quotes.\n"
     "This needs the operator's key.",
     NULL, compute_tool_trust,
     (const char *const[]){
         "--root: A root certificate, such as an emulator's (default: Intel's)",
         "--tcb: A TCB status that is accepted (default: those of [attest] without `tcb`)", NULL}},
    {"compute deregister", "COALITION --key FILE [--provider ID]",
     "Withdraw a provider's offer; its grants stay valid.", NULL, compute_tool_deregister,
     (const char *const[]){
         "--provider: As the operator: another provider's id, or its first 16 digits", NULL}},
    {0},
};
