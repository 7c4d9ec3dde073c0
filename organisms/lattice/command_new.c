/* command_new.c - `coalition lattice new`. */
#include "lattice/commands.h"
#include "lattice/owners.h"
#include "ledger/tool.h"
#include "relay/wire.h"
#include "tally/contract.h"
#include "toml_out.h"
#include "web/json.h"

#include <internal/libc.h>
#include <mosaik/text.h>
#include <mosaik/url.h>

#include <stdlib.h>
#include <string.h>

#define ENDPOINT_DEFAULT "http://" RELAY_LISTEN_DEFAULT
#define BEACON_TIMEOUT_MS 10000u

/** What --beacon says of its chain. */
struct new_beacon {
    uint64_t genesis_s, slot_ms;
    struct relay_fork fork;
};

static int new_ask_beacon(struct coa_tool *t, struct new_beacon *ret)
{
    const char *url = coa_tool_word(t, "--beacon", 0);
    json_t *genesis = NULL, *spec = NULL;
    struct mk_fault fault;
    uint64_t seconds = 0;
    int rv =
        relay_get_wait(t->loop, &genesis, url, RELAY_BEACON_GENESIS, BEACON_TIMEOUT_MS, &fault);

    if (rv == 0)
        rv = relay_get_wait(t->loop, &spec, url, RELAY_BEACON_SPEC, BEACON_TIMEOUT_MS, &fault);
    if (web_get_u64(&seconds, spec, "SECONDS_PER_SLOT"))
        ret->slot_ms = 1000 * mk_min(seconds, UINT32_MAX);
    /* Older nodes state only the seconds. */
    (void)web_get_u64(&ret->slot_ms, spec, "SLOT_DURATION_MS");
    if (rv == 0 &&
        (ret->slot_ms == 0 || !web_get_u64(&ret->genesis_s, genesis, "genesis_time") ||
         ret->genesis_s > UINT32_MAX || !EVM_BOOST_READ(&ret->fork, spec, "GENESIS_FORK_VERSION")))
        rv = mk_fault(&fault, MK_EPROTOCOL,
                      "--beacon: it names no genesis, slot length or fork version");
    json_decref(genesis);
    json_decref(spec);
    return coa_tool_fail(t, rv, &fault);
}

/** Under MEV-Boost a block pays its proposer itself. */
static bool new_pays(struct coa_tool *t)
{
    return coa_tool_has(t, "--listen") || coa_tool_has(t, "--relay");
}

/** How many organisms are asked for. */
static int new_count(struct coa_tool *t, unsigned *ret)
{
    static const char *const of_chain[] = {"--rpc", "--proposer"};
    const char *only = coa_tool_word(t, "--only", 0), *relay = coa_tool_word(t, "--relay", 0), *why;

    for (size_t i = 0; i < MK_COUNT(of_chain); i++) {
        if ((!coa_tool_has(t, of_chain[i])) == (only == NULL))
            return coa_tool_misuse(t, only == NULL ? "--chain needs %s" : "--only takes no %s",
                                   of_chain[i]);
    }
    if ((only == NULL) != (coa_tool_has(t, "--account") || coa_tool_has(t, "--settlement")))
        return coa_tool_misuse(t, only == NULL ? "--chain needs --account, to deploy the contract"
                                               : "--only has no contract");
    if (only != NULL && coa_tool_has(t, "--router"))
        return coa_tool_misuse(t, "--only has no auction for --router");
    if (only != NULL && coa_tool_has(t, "--shuffled-bids"))
        return coa_tool_misuse(t, "--only has no auction for --shuffled-bids");
    if (coa_tool_has(t, "--ledger") &&
        !(coa_tool_has(t, "--router") && coa_tool_has(t, "--account")))
        return coa_tool_misuse(t, "--ledger needs --router, and --account to deploy the escrow");
    if (coa_tool_has(t, "--beacon") &&
        (only != NULL || coa_tool_has(t, "--slot") || coa_tool_has(t, "--genesis")))
        return coa_tool_misuse(t, "--beacon takes no --only, --slot or --genesis");
    if (new_pays(t) && !coa_tool_has(t, "--beacon"))
        return coa_tool_misuse(t, "--listen and --relay need --beacon");
    if (coa_tool_has(t, "--hosts") && coa_tool_has(t, "--settlement"))
        return coa_tool_misuse(t, "--hosts needs --account, since the owners verify the "
                                  "transaction that deploys the contract");
    if (coa_tool_has(t, "--hosts") && new_pays(t))
        return coa_tool_misuse(t, "--hosts takes no --listen or --relay: under MEV-Boost, each "
                                  "owner would hold the key of the account that pays");
    if (coa_tool_has(t, "--hosts") && (coa_tool_has(t, "--endpoint") || coa_tool_has(t, "--port")))
        return coa_tool_misuse(t, "--hosts takes no --port or --endpoint; each owner gives its "
                                  "endpoint to `coalition lattice install`");
    if (only != NULL && strcmp(only, "zipnet") == 0) {
        if (coa_tool_has(t, "--pool-readers"))
            return coa_tool_misuse(t, "--only zipnet has no pool for --pool-readers");
    } else if (coa_tool_has(t, "--hosts") && !coa_tool_has(t, "--pool-readers")) {
        return coa_tool_misuse(t, "--hosts needs --pool-readers, since whoever reads the decrypted "
                                  "orders can use them elsewhere; give the peer ids of the "
                                  "searchers and of routers' hosts, or `all`");
    }
    if (relay != NULL &&
        (why = mk_url_refusal(relay_without_key(mk_str_of(relay), &t->arena))) != NULL)
        return coa_tool_misuse(t, "--relay: %s", why);
    if (only == NULL)
        *ret = COA_LATTICE_ORGANISMS;
    else if (strcmp(only, "zipnet") == 0)
        *ret = LATTICE_ZIPNET + 1;
    else if (strcmp(only, "zipnet,unseal") == 0)
        *ret = LATTICE_UNSEAL + 1;
    else
        return coa_tool_misuse(t, "--only: expected zipnet or zipnet,unseal");
    return 0;
}

static int new_begin(struct coa_tool *t, struct lattice_plan *ret)
{
    lattice_preset_d preset = coa_tool_has(t, "--only") ? lattice_preset_L2 : lattice_preset_Trials;
    coa_ms_d slot_ms = 0;
    uint32_t genesis_s = 0;
    const struct coa_tool_option options[] = {{"--preset", &lattice_preset_type, &preset},
                                              {"--slot", &coa_ms_type, &slot_ms},
                                              {"--genesis", &mk_u32_type, &genesis_s},
                                              {0}};
    struct new_beacon beacon = {0};
    unsigned n = 0;
    int status = new_count(t, &n);

    if (status == 0)
        status = coa_tool_values(t, options);
    if (status == 0 && coa_tool_has(t, "--beacon")) {
        status = new_ask_beacon(t, &beacon);
        slot_ms = beacon.slot_ms;
        genesis_s = (uint32_t)beacon.genesis_s;
    }
    if (status == 0 && (slot_ms > UINT32_MAX || preset > lattice_preset_Trials))
        status = coa_tool_misuse(t, "--slot or --preset is out of range");
    if (status != 0)
        return status;
    lattice_plan_init(ret, t->loop, coa_tool_word(t, "NAME", 0), n, preset, (uint32_t)slot_ms);
    if (coa_tool_has(t, "--genesis") || coa_tool_has(t, "--beacon"))
        ret->zipnet.clock.genesis_ms = 1000ull * genesis_s;
    if (new_pays(t))
        lattice_plan_boost(ret, t->loop, beacon.fork);
    status = coa_tool_value(t, "--port", 0, &mk_u16_type, &ret->port);
    if (status == 0 && (ret->port == 0 || ret->port > UINT16_MAX - LATTICE_PLAN_MEMBERS))
        status = coa_tool_misuse(t, "--port: it and the next two must be ports");
    return status != 0 ? status
                       : coa_tool_value(t, "--payload", 0, &mk_u16_type, &ret->zipnet.payload);
}

static int new_choose(struct coa_tool *t, struct lattice_plan *p)
{
    struct mk_peer_list readers = {0};
    const int status = lattice_peers_read(t, &readers, &p->has_public_pool, "--pool-readers",
                                          (struct mk_peers){&p->operator_.peer, 1});

    if (coa_tool_has(t, "--pool-readers") && !p->has_public_pool)
        p->pool_readers = readers;
    lattice_plan_choose(p);
    return status;
}

static int new_router_order(const void *a, const void *b)
{
    return mk_id_cmp(&((const struct offer_router *)a)->stable_id,
                     &((const struct offer_router *)b)->stable_id);
}

static int new_router(struct coa_tool *t, struct offer_router *ret, const char *path,
                      const struct mk_id *lattice)
{
    struct coa_organism_file f;
    int status = society_read_spanning(t, &f, path, "intents", lattice);

    if (status != 0)
        return status;
    ret->stable_id = coa_organism_stable_id(&f.config);
    ret->operator = f.notes.operator.v;
    if (!f.notes.operator.some)
        status = coa_tool_error(t, MK_EINVALID, "%s: state the router's `operator` in it", path);
    coa_organism_file_done(&f);
    return status;
}

/** *ret_ledger stays without signers where there is none. */
static int new_routers(struct coa_tool *t, struct lattice_plan *p,
                       struct ledger_content *ret_ledger)
{
    const struct mk_id lattice =
        coa_lattice_stable_id(&(struct coa_lattice_config){.name = mk_str_of(p->name)});
    const unsigned n = coa_tool_count(t, "--router");
    struct offer_router *v = mk_arena_take(&p->arena, (n + 1) * sizeof *v);
    int status = 0;

    for (unsigned i = 0; status == 0 && i < n; i++)
        status = new_router(t, &v[i], coa_tool_word(t, "--router", i), &lattice);
    mk_sort(v, n, sizeof *v, new_router_order);
    p->offer.routers = (struct offer_routers){v, n};
    p->offer.lattice = (struct mk_opt_id){n > 0, lattice};
    if (status == 0 && mk_validate(&offer_routers_type, &p->offer.routers, NULL) != 0)
        status = coa_tool_misuse(t, "--router: give up to %u, each once", OFFER_ROUTERS_MAX);
    if (status == 0 && coa_tool_has(t, "--ledger"))
        status = ledger_tool_content(t, ret_ledger, coa_tool_word(t, "--ledger", 0), &lattice);
    return status;
}

/** A lattice of a beacon chain may fill that chain's blocks. */
static int new_gas_limit(struct coa_tool *t, struct lattice_plan *p)
{
    struct evm_block head = {0};
    struct mk_fault fault;
    json_t *j = NULL;
    int rv = evm_rpc_wait(t->loop, &j, coa_tool_word(t, "--rpc", 0), "eth_getBlockByNumber",
                          json_pack("[sb]", "latest", false), BEACON_TIMEOUT_MS, &fault);

    if (rv == 0)
        rv = evm_block_read(&head, j, &fault);
    p->atelier.gas_limit = head.gas_limit;
    json_decref(j);
    return coa_tool_fail(t, rv, &fault);
}

void lattice_chain_settings(struct coa_tool *t, const char *io[COA_LATTICE_ORGANISMS],
                            const struct atelier_content *atelier)
{
    const char *beacon = coa_tool_word(t, "--beacon", 0), *relay = coa_tool_word(t, "--relay", 0);
    const char *listen = coa_tool_word(t, "--listen", 0), *rpc_url = coa_tool_word(t, "--rpc", 0);
    struct mk_buf text = {0};

    coa_toml_put(&text, "rpc_url = \"%s\"\n", rpc_url);
    if (beacon != NULL)
        coa_toml_put(&text, "beacon_url = \"%s\"\n", beacon);
    if (new_pays(t))
        coa_toml_put(&text, "account = \"" LATTICE_PLAN_PAYER "\"\nrelay_url = \"%s%s\"\n",
                     relay != NULL ? "" : "http://", relay != NULL ? relay : listen);
    io[LATTICE_ATELIER] = mk_arena_keep(&t->arena, &text).p;
    if (listen != NULL)
        coa_toml_put(&text, "beacon_url = \"%s\"\n", beacon);
    else if (relay != NULL)
        coa_toml_put(&text, "endpoints = [\"%s\"]\n", relay);
    else
        coa_toml_put(&text, "endpoints = [\"%s\"]\nfee_recipient = \"%s\"\n",
                     coa_tool_word_or(t, "--endpoint", ENDPOINT_DEFAULT),
                     MK_HEX(&atelier->settlement));
    io[LATTICE_RELAY] = mk_arena_keep(&t->arena, &text).p;
    coa_toml_put(&text, "rpc_url = \"%s\"\nbuilder = \"%s\"\n", rpc_url, MK_HEX(&atelier->builder));
    io[LATTICE_TALLY] = mk_arena_keep(&t->arena, &text).p;
}

static int new_chain(struct coa_tool *t, struct lattice_plan *p)
{
    struct evm_txmgr sender = {.tool = t};
    struct evm_address *proposer = mk_arena_take(&p->arena, sizeof *proposer);
    struct ledger_content ledger = {0};
    struct mk_fault fault;
    int status = coa_tool_value(t, "--chain", 0, &mk_u64_type, &p->atelier.chain_id);

    if (status == 0)
        status = lattice_tool_address(t, "--proposer", proposer);
    p->relay.proposers = (struct relay_proposers){proposer, 1};
    p->atelier.builder = *proposer;
    p->offer.unseal.some = coa_tool_has(t, "--shuffled-bids");
    if (status == 0)
        status = lattice_tool_address(t, "--builder", &p->atelier.builder);
    if (status == 0)
        status = lattice_tool_address(t, "--settlement", &p->atelier.settlement);
    if (status == 0)
        status = new_routers(t, p, &ledger);
    if (status == 0 && coa_tool_has(t, "--beacon"))
        status = new_gas_limit(t, p);
    /* A plan that breaks a rule should cost no gas. */
    if (status == 0)
        status = coa_tool_fail(t, lattice_plan_link(p, &fault), &fault);
    if (status == 0 && coa_tool_has(t, "--account"))
        status = tally_contract_deploy(&sender, &p->atelier.settlement, &p->tally);
    p->creation = (struct lattice_opt_hash){coa_tool_has(t, "--account"), sender.receipt.hash};
    evm_txmgr_acknowledge(&sender); /* another run has other signers, so it cannot resume this */
    p->tally.settlement = p->atelier.settlement;
    p->atelier.escrow.some = ledger.signers.n > 0;
    if (status == 0 && p->atelier.escrow.some)
        status = tally_escrow_deploy(&sender, &p->atelier.escrow.v, &p->tally,
                                     ledger_signers_of(&ledger), ledger.threshold);
    p->listen = coa_tool_word(t, "--listen", 0);
    lattice_chain_settings(t, p->settings, &p->atelier);
    return evm_txmgr_end_command(&sender, status);
}

static void new_report(struct coa_tool *t, struct lattice_plan *p, const char *dir)
{
    const bool whole = p->n == COA_LATTICE_ORGANISMS;
    const char *file =
        mk_arena_printf(&p->arena, "%s/%s.toml", dir, whole ? "lattice" : "coalition");
    const char *with = "";

    for (unsigned o = 0; !whole && o < p->n; o++)
        with = mk_arena_printf(&p->arena, "%s --with %s/%s.toml", with, dir,
                               COA_LATTICE_ORGANISM_NAMES[o]);
    if (t->json)
        web_print(t, json_pack("{s:s}", "file", file));
    else if (p->owners != NULL)
        coa_tool_print(t,
                       "Wrote %s. The folder has no secrets; send it to every host. Each owner "
                       "runs\n\n  coalition lattice install %s --dir NODE%s -o SEATS\n\nThen they "
                       "and the aggregators run\n\n  coalition host start %s --dir NODE",
                       file, file, whole ? " --rpc URL" : "", file);
    else
        coa_tool_print(t,
                       "Wrote %s. Its secrets are in %s/seats. Run it with\n\n  coalition up %s%s",
                       file, dir, file, with);
}

int lattice_command_new(struct coa_tool *t)
{
    const char *dir = coa_tool_word(t, "-o", 0);
    struct lattice_plan plan = {0};
    struct mk_fault fault;
    int status = new_begin(t, &plan);

    if (status == 0)
        status = coa_tool_fail(t, lattice_plan_check_dir(t->loop, dir, &fault), &fault);
    if (status == 0)
        status = lattice_plan_take_hosts(t, &plan);
    if (status == 0)
        status = new_choose(t, &plan);
    if (status == 0 && plan.n == COA_LATTICE_ORGANISMS)
        status = new_chain(t, &plan);
    if (status == 0)
        status = coa_tool_fail(t, lattice_plan_link(&plan, &fault), &fault);
    if (status == 0)
        status = coa_tool_fail(t, lattice_plan_write(&plan, t->loop, dir, &fault), &fault);
    if (status == 0)
        new_report(t, &plan, dir);
    lattice_plan_done(&plan);
    return status;
}
