/* bed.c - see bed.h. A block's number and hash are its slot. */
#include "bed.h"

#include "node/node.h"

#include <mosaik/files.h>
#include <mosaik/text.h>

#define BOT_NODE 8u /* after four committees of one, each with its client */
#define CHAIN_NODE 10u
#define WRAPPED "0x1111111111111111111111111111111111111111"
#define SETTINGS                                                                     \
    "rpc_url = 'http://n10:80'\naccount = '/bot/account'\nwrapped = '" WRAPPED "'\n" \
    "contract = '0x2222222222222222222222222222222222222222'\n"                      \
    "token = '0x3333333333333333333333333333333333333333'\nskew_bps = 0\n"           \
    "oracle_file = '/bot/oracle.toml'\n"

struct bed bed;
static struct mk_fault fault;
#define bed_must(call)                  \
    do {                                \
        if ((call) != 0)                \
            fail_msg("%s", fault.text); \
    } while (0)

static uint64_t bed_now_ms(void)
{
    return mk_wall_ms(world_node(bed.w, CHAIN_NODE));
}

uint64_t bed_slot(void)
{
    return lattice_slot_at(&bed.plan.offer.clock, bed_now_ms(), BED_SLOT_MS);
}

static uint64_t bed_block_time(uint64_t slot)
{
    return lattice_time_ms(&bed.plan.offer.clock, slot, 0) / 1000;
}

void bed_run(unsigned slots)
{
    const uint64_t end_ms =
        lattice_time_ms(&bed.plan.offer.clock, bed_slot() + slots, BED_SLOT_MS / 2);

    while (bed_now_ms() < end_ms) {
        const struct price_tick tick = {bed_now_ms(), {MK_STR("ETH"), MK_STR("USDC")}, {bed.price}};

        if (bed.price != 0)
            assert_int_equal(sim_committee_send(bed.oracle, &price_tick_type, &tick), 0);
        world_run(bed.w, mk_min(BED_SLOT_MS / 2, mk_sub_sat(end_ms, bed_now_ms())));
    }
}

/* --- the desk --------------------------------------------------------------------------------- */

static evm_wei bed_given(uint64_t nonce)
{
    evm_wei given = 0;

    for (size_t i = 0; i < bed.n_fills; i++)
        given += bed.fills[i].nonce == nonce ? bed.fills[i].gave : 0;
    return given;
}

static evm_wei bed_rest(const struct searcher_quote *q)
{
    const bool valid = q->nonce >= bed.least && q->until >= bed_block_time(bed_slot());

    return valid && q->most > bed_given(q->nonce) ? q->most - bed_given(q->nonce) : 0;
}

static void bed_record(struct searcher_quote q, evm_wei units)
{
    assert_true(bed.n_fills < BED_FILLS_MAX && units <= bed_rest(&q));
    bed.fills[bed.n_fills++] =
        (struct searcher_fill){q.nonce, units, searcher_quote_cost(&q, units), bed_slot()};
}

void bed_fill(struct searcher_quote q, evm_wei units)
{
    bed_record(q, units);
    bed.held[SEARCHER_GIVES_COIN] -= units;
    bed.held[SEARCHER_GIVES_TOKEN] += searcher_quote_cost(&q, units);
}

/** Finds the newest ask at or before *io_seq. */
static bool bed_find_ask(struct searcher_quote *ret, const struct searcher_bot *b, uint64_t *io_seq)
{
    struct mk_bytes item;

    while (*io_seq > 0) {
        bed_must(
            mk_stream_get(mk_host_surfaces(b->base.host), SEARCHER_QUOTES, (*io_seq)--, &item));
        bed_must(mk_decode(ret, &searcher_quote_type, item, NULL, &fault));
        if (evm_address_eq(&ret->gives, &b->terms.wrapped))
            return true;
    }
    return false;
}

struct searcher_quote bed_ask(void)
{
    struct searcher_quote q = {0};

    bed_find_ask(&q, bed_bot(), &(uint64_t){bed_bot()->machine->last.quote.seq});
    return q;
}

evm_wei bed_on_offer(void)
{
    const size_t real_fills = bed.n_fills;
    struct searcher_quote q;
    evm_wei sum = 0;

    for (const struct searcher_bot *b = bed_bot(); b != NULL; b = b->successor) {
        for (uint64_t seq = b->machine->last.quote.seq; bed_find_ask(&q, b, &seq);) {
            sum += bed_rest(&q);
            if (bed_rest(&q) > 0)
                bed_record(q, bed_rest(&q));
        }
    }
    bed.n_fills = real_fills;
    return sum;
}

/* --- the chain's node ------------------------------------------------------------------------- */

static json_t *bed_word(evm_wei number)
{
    const struct evm_word w = evm_word_of(number);

    return evm_json_data(MK_ID_BYTES(&w));
}

static bool bed_calls(struct mk_bytes data, const char *signature)
{
    struct evm_word hash;

    mk_keccak256(hash.b, MK_BYTES(signature, strlen(signature)));
    return memcmp(data.p, hash.b, 4) == 0;
}

static uint64_t bed_argument(struct mk_bytes data)
{
    struct evm_word word;
    evm_wei number;

    bed_must(evm_abi_get(&word, MK_BYTES(data.p + 4, data.n - 4), 0));
    bed_must(evm_word_number(&number, &word));
    return (uint64_t)number;
}

static struct mk_bytes bed_data(const json_t *hex)
{
    struct mk_buf data = {0};

    bed_must(evm_json_get_data(&data, hex));
    return mk_arena_keep_bytes(&bed.arena, &data);
}

static evm_wei bed_call(const json_t *call)
{
    const struct mk_bytes data = bed_data(json_object_get(call, "data"));

    if (bed_calls(data, "balanceOf(address)"))
        return bed.held[strcmp(json_string_value(json_object_get(call, "to")), WRAPPED) != 0];
    if (bed_calls(data, "given(uint64)"))
        return bed_given(bed_argument(data));
    if (bed_calls(data, "least()"))
        return bed.least;
    assert_true(bed_calls(data, "decimals()"));
    return 18;
}

static json_t *bed_logs(const json_t *filter)
{
    json_t *logs = json_array();
    uint64_t from, to;

    bed_must(evm_json_get_u64(&from, json_object_get(filter, "fromBlock")));
    bed_must(evm_json_get_u64(&to, json_object_get(filter, "toBlock")));
    for (size_t i = 0; i < bed.n_fills; i++) {
        const struct searcher_fill *f = &bed.fills[i];
        const struct evm_word data[] = {evm_word_of(f->gave), evm_word_of(f->took)};

        if (from <= f->number && f->number <= to)
            json_array_append_new(logs,
                                  json_pack("{s[no]sosososs}", "topics", bed_word(f->nonce), "data",
                                            evm_json_data(MK_BYTES(data, sizeof data)),
                                            "blockNumber", evm_json_quantity(f->number),
                                            "transactionHash", bed_word(i), "logIndex", "0x0"));
    }
    return logs;
}

static void bed_transact(const json_t *raw)
{
    struct evm_address sender;
    struct evm_tx tx;

    bed_must(evm_tx_decode(&tx, &sender, bed_data(raw), &fault));
    assert_true(bed_calls(tx.data, "cancel(uint64)"));
    bed.least = mk_max(bed.least, bed_argument(tx.data));
    bed.transactions = mk_max(bed.transactions, tx.nonce);
}

static json_t *bed_result(struct mk_str method, const json_t *first)
{
    const uint64_t head = bed_slot() - 1;

    if (mk_str_is(method, "eth_getBlockByNumber"))
        return json_pack("{sososososs}", "hash", bed_word(head), "parentHash", bed_word(head - 1),
                         "number", evm_json_quantity(head), "timestamp",
                         evm_json_quantity(bed_block_time(head)), "gasLimit", "0x1000000");
    if (mk_str_is(method, "eth_call"))
        return bed_word(bed_call(first));
    if (mk_str_is(method, "eth_getLogs"))
        return bed.hides_logs ? NULL : bed_logs(first);
    if (mk_str_is(method, "eth_getTransactionReceipt"))
        return json_pack("{sssososs}", "status", "0x1", "blockNumber", evm_json_quantity(head),
                         "blockHash", bed_word(head), "gasUsed", "0x1");
    if (mk_str_is(method, "eth_getTransactionCount"))
        return evm_json_quantity(1 + bed.transactions);
    if (mk_str_is(method, "eth_sendRawTransaction"))
        bed_transact(first);
    return evm_json_quantity(1); /* the chain's id, and any balance or amount of gas */
}

static json_t *bed_answer(const json_t *request)
{
    json_t *j;

    if (json_is_array(request)) {
        j = json_array();
        for (size_t i = 0; i < json_array_size(request); i++)
            json_array_append_new(j, bed_answer(json_array_get(request, i)));
        return j;
    }
    j = bed_result(mk_str_of(json_string_value(json_object_get(request, "method"))),
                   json_array_get(json_object_get(request, "params"), 0));
    return j != NULL ? json_pack("{sOso}", "id", json_object_get(request, "id"), "result", j)
                     : json_pack("{s{ss}}", "error", "message", "internal error");
}

static void bed_asked(struct mk_http_server *s, struct mk_http_asked *a,
                      const struct mk_http_message *m)
{
    json_t *request = json_loadb((const char *)m->body.p, m->body.n, 0, NULL);
    struct mk_buf body = {0};

    (void)s;
    evm_json_put(&body, bed_answer(request));
    mk_http_answer(a, &(struct mk_http_message){200, .body = mk_buf_bytes(&body)}, false);
    mk_buf_done(&body);
    json_decref(request);
}

/* --- committees that publish whatever they are sent ------------------------------------------- */

static const struct mk_surface_spec *echoed; /* by the one that is being opened */

static int bed_echo_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    (void)m;
    mk_stream_append(a, 0, command);
    return 0;
}

static int bed_echo_new(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    const struct mk_machine_ops ops = {.name = "echo",
                                       .version = 1,
                                       .surfaces = echoed,
                                       .n_surfaces = 1,
                                       .apply = bed_echo_apply,
                                       .snapshot = society_machine_snapshot,
                                       .restore = society_machine_restore,
                                       .free = society_machine_free};
    struct society_machine *m = mk_alloc(sizeof *m);

    (void)s;
    (void)reterr;
    m->machine.ops = mk_arena_copy(&bed.arena, &ops, sizeof ops);
    *ret = &m->machine;
    return 0;
}

static struct coa_service *bed_service(const char *type)
{
    return mk_arena_copy(&bed.arena, coa_service_of(coa_services, mk_str_of(type)),
                         sizeof(struct coa_service));
}

static struct sim_committee *bed_committee(const struct coa_service *service, const char *path,
                                           const struct sim_committee *after)
{
    struct sim_committee_options o = {service, .members = 1, .after = after};
    struct mk_buf file = {0};

    bed_must(mk_files_read(world_node(bed.w, BOT_NODE), &file, path, 0, COA_FILE_MAX, &fault));
    o.text = mk_arena_str(&bed.arena, mk_buf_str(&file)).p;
    mk_buf_done(&file);
    if (after != NULL && after == bed.module)
        bed_kill(); /* so far its node was only a disk */
    return sim_committee_open(bed.w, &o);
}

static struct sim_committee *bed_echo(const char *type, const char *path,
                                      struct mk_surface_spec stream,
                                      const struct sim_committee *after)
{
    struct coa_service *service = bed_service(type);

    service->machine = bed_echo_new;
    service->driver = NULL;
    service->settings.type = NULL;
    echoed = mk_arena_copy(&bed.arena, &stream, sizeof stream);
    return bed_committee(service, path, after);
}

/* --- the bot ---------------------------------------------------------------------------------- */

#define bed_write(path, ...)                                                                   \
    bed_must(mk_files_write(world_node(bed.w, BOT_NODE), path, MK_FILES_SECRET,                \
                            mk_str_bytes(mk_str_of(mk_arena_printf(&bed.arena, __VA_ARGS__))), \
                            &fault))

static void bed_write_organism(const char *path, const char *type, const char *content)
{
    bed_write(path,
              "schema_version = 1\nkind = 'organism'\nname = '%s'\noperator = '%s'\n"
              "[content]\ntype = '%s'\n%s",
              type, MK_HEX(&bed.plan.operator_.peer), type, content);
}

static void bed_write_content(const char *path, const struct searcher_content *c)
{
    struct mk_buf text = {0};

    coa_print_toml(&text, &searcher_service.content, c);
    bed_write_organism(path, "searcher", mk_buf_text(&text));
    mk_buf_done(&text);
}

static void bed_write_files(struct mk_env *disk, enum searcher_kind_tag kind)
{
    struct searcher_content c = *(const struct searcher_content *)searcher_service.content.defaults;
    struct coa_coalition_file f;
    struct mk_buf key = {0};

    bed_must(lattice_plan_write(&bed.plan, disk, "/bot", &fault));
    bed_must(searcher_file_open(disk, &f, "/bot/lattice.toml", &fault));
    c.kind.tag = kind;
    c.chain_id = 1;
    c.mission = c.model.weights = MK_UNIVERSE;
    c.lattice = coa_lattice_stable_id(&f.lattice->config);
    c.unseal = searcher_source_of(f.lattice->organisms[LATTICE_UNSEAL]);
    c.offer = searcher_source_of(f.lattice->organisms[LATTICE_OFFER]);
    c.tally = searcher_source_of(f.lattice->organisms[LATTICE_TALLY]);
    coa_coalition_file_done(&f);
    bed_write_content("/bot/searcher.toml", &c);
    c.model.seed++;
    bed_write_content("/trial/searcher.toml", &c);
    bed_write("/trial/node.toml",
              "listen = 'n9:1'\nkey = 'key'\ndir = 'data'\ncoalition = '/bot/coalition.toml'\n"
              "[[components]]\nfile = 'searcher.toml'\nsettings = 'settings.toml'\n");
    bed_write("/trial/settings.toml", SETTINGS);
    bed_write("/bot/coalition.toml",
              "schema_version = 1\ninstance_name = 'c'\n"
              "[[lattice]]\nname = 'sim'\nstable_id = '%s'\nconfig = 'lattice.toml'\n",
              MK_HEX(&c.lattice));
    bed_write("/bot/compute.toml",
              "schema_version = 1\ninstance_name = 'm'\noperator = '%s'\n"
              "[[organism]]\nrole = 'any'\nstable_id = '%s'\n[compute]\ninstance = 'default'\nacl "
              "= []\ncard_max_age = 120000\n",
              MK_HEX(&bed.plan.operator_.peer), MK_HEX(&MK_UNIVERSE));
    bed_write_organism("/bot/oracle.toml", "price-feed",
                       "pairs = [{ base = 'ETH', quote = 'USDC', scale = 0 }]");
    bed_write_organism("/bot/workload.toml", "workload",
                       mk_arena_printf(&bed.arena,
                                       "image = '%s'\nmin_cpu_millicores = 1000\nmin_ram_mib = 256",
                                       MK_HEX(&MK_UNIVERSE)));
    bed_write("/bot/account", "%064d", 1);
    mk_key_format(&bed.plan.aggregator, &key);
    bed_write("/bot/renter.key", "%s", mk_buf_text(&key));
    mk_buf_done(&key);
}

static int bed_driver(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    struct coa_start start = *s;

    start.coalition = &bed.coalition;
    start.settings = &bed.settings;
    start.folder = "/bot";
    return searcher_driver_new(ret, &start, reterr);
}

static void bed_plan(struct mk_env *e)
{
    static const struct evm_address anybody = {{1}};
    struct lattice_plan *p = &bed.plan;

    lattice_plan_init(p, e, "sim", COA_LATTICE_ORGANISMS, lattice_preset_L2, BED_SLOT_MS);
    mk_key_from_seed(&p->operator_, (const uint8_t[32]){'o'}); /* as of every sim_committee */
    p->zipnet.clock.genesis_ms -= 100 * BED_SLOT_MS;
    p->atelier.chain_id = 1;
    p->atelier.settlement = anybody;
    p->relay.proposers = (struct relay_proposers){&anybody, 1};
    p->tally.confirmations = BED_CONFIRMATIONS;
    bed_must(lattice_plan_link(p, &fault));
}

void bed_open(enum searcher_kind_tag kind)
{
    struct coa_service *searcher;
    struct mk_env *disk;

    bed = (struct bed){world_new(1), .price = 4000, .held = {100 * BED_COIN, 400000 * BED_COIN},
                       .chain.asked = bed_asked};
    disk = world_node(bed.w, BOT_NODE);
    bed_plan(disk);
    bed_write_files(disk, kind);
    bed_must(searcher_file_open(disk, &bed.coalition, "/bot/coalition.toml", &fault));
    bed_must(coa_read(&bed.settings, &searcher_service.settings, "settings", MK_STR(SETTINGS),
                      &bed.arena, &fault));
    bed_must(mk_http_listen(world_node(bed.w, CHAIN_NODE), &bed.chain, "n10:80", &fault));
    bed.oracle = bed_echo("price-feed", "/bot/oracle.toml", price_feed_surface("ETH/USDC"), NULL);
    bed.offer = bed_echo("offer", "/bot/offer.toml", *offer_evidence.spec, bed.oracle);
    bed.tally = bed_echo("tally", "/bot/tally.toml", *tally_evidence.spec, bed.offer);
    bed.module = bed_committee(bed_service("compute"), "/bot/compute.toml", bed.tally);
    searcher = bed_service("searcher");
    searcher->driver = bed_driver;
    bed.bot = bed_committee(searcher, "/bot/searcher.toml", bed.module);
}

int bed_close(void **state)
{
    struct sim_committee *const all[] = {bed.oracle, bed.offer, bed.tally, bed.module, bed.bot};

    (void)state;
    mk_http_close(&bed.chain);
    world_free(bed.w);
    for (size_t i = 0; i < MK_COUNT(all); i++)
        sim_committee_free(all[i]);
    coa_coalition_file_done(&bed.coalition);
    lattice_plan_done(&bed.plan);
    mk_arena_done(&bed.arena);
    return 0;
}

struct searcher_bot *bed_bot(void)
{
    struct searcher_bot *b =
        mk_container_of(sim_committee_host(bed.bot, 0)->driver, struct searcher_bot, base.driver);

    return b->predecessor != NULL ? b->predecessor : b;
}

void bed_kill(void)
{
    if (world_is_up(bed.w, BOT_NODE))
        world_kill(bed.w, BOT_NODE);
}

void bed_restart(void)
{
    bed_kill();
    world_restart(bed.w, BOT_NODE);
    sim_committee_leader(bed.bot);
}

void bed_promote(void)
{
    struct mk_env *disk = world_node(bed.w, BOT_NODE);
    const struct mk_key *key = &bed.plan.operator_;
    struct searcher_home candidate;
    struct mk_deployment d;

    bed_must(
        mk_decode(&d, &mk_deployment_type, mk_buf_bytes(&bed.bot->record), &bed.arena, &fault));
    bed_must(searcher_record_write(disk, &d, key, "/bot/" SEARCHER_RECORD_FILE, &fault));
    bed_must(searcher_home_read(disk, &candidate, "/trial", &fault));
    searcher_record_advance(&d, bed_bot()->name, &candidate);
    searcher_home_done(&candidate);
    bed_must(searcher_record_write(disk, &d, key, "/bot/" SEARCHER_PROMOTION_FILE, &fault));
    bed.settings.candidate = MK_STR("/trial");
    bed_restart();
}
