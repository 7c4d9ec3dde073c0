/* command_new.c - `searcher new` and `searcher candidate`: the directory of a bot. */
#include "searcher/calls.h"
#include "searcher/commands.h"
#include "searcher/os.h"
#include "sources/child.h"
#include "sources/ratio.h"
#include "web/json.h"
#include "toml_out.h"

#include <mosaik/files.h>
#include <mosaik/http_guard.h>
#include <mosaik/text.h>

#include <string.h>

#define MAKER_TRIAL_PART 4u /* fills are rarer than bids, so a maker's verdict needs fewer */

struct draft {
    struct searcher_folder folder;
    const char *name, *lattice_path;
    struct mk_str lattice_name;
    struct searcher_content content;
    struct searcher_settings settings;
    const struct searcher_home *first; /* the bot whose node will run this one too; or NULL */
};

/* --- writing ---------------------------------------------------------------------------------- */

static void new_save_coalition(struct draft *d, const struct mk_key *operator_)
{
    const struct mk_id stable_id = coa_stable_id(mk_str_of(d->name), &MK_UNIVERSE);
    struct searcher_folder *f = &d->folder;

    coa_toml_head(&f->out.text, NULL, mk_str_of(d->name), NULL);
    coa_toml_put(&f->out.text,
                 "\n[[lattice]]\nname = \"%.*s\"\nstable_id = \"%s\"\nconfig = \"%s\"\n",
                 (int)d->lattice_name.n, d->lattice_name.p, MK_HEX(&d->content.lattice),
                 searcher_os_absolute(&f->tool->arena, d->lattice_path));
    coa_toml_organism(&f->out.text, "organism", MK_STR("searcher"), &stable_id, NULL,
                      "searcher.toml");
    coa_toml_put(&f->out.text, "operator = \"%s\"\n", MK_HEX(&operator_->peer));
    coa_disk_save(&f->out, 0, "coalition.toml");
}

static const char *new_absolute(struct coa_tool *t, const char *beside, struct mk_str path)
{
    return searcher_os_absolute(&t->arena, mk_files_beside(&t->arena, beside, path));
}

/** Adds the new searcher to the first one's node file. */
static void new_save_beside(struct draft *d, const char *node)
{
    static const char *const keys[][2] = {{"file", "searcher.toml"},
                                          {"deployment", SEARCHER_RECORD_FILE},
                                          {"settings", "searcher.settings.toml"},
                                          {"coalition", "coalition.toml"}};
    struct searcher_folder *f = &d->folder;
    struct coa_tool *t = f->tool;
    struct coa_node_file check = {0};
    struct mk_buf text = {0};

    if (f->out.error == 0)
        f->out.error = mk_files_read(t->loop, &text, d->first->path, 0, COA_FILE_MAX, &f->fault);
    mk_buf_put_str(&text, "\n[[components]]\n");
    for (size_t i = 0; i < MK_COUNT(keys); i++)
        coa_toml_text(&text, keys[i][0], mk_str_of(new_absolute(t, node, mk_str_of(keys[i][1]))));
    if (f->out.error == 0)
        f->out.error = coa_node_file_parse(&check, d->first->path, mk_buf_bytes(&text), &f->fault);
    if (f->out.error == 0)
        f->out.error = mk_files_write(t->loop, d->first->path, MK_FILES_SECRET, mk_buf_bytes(&text),
                                      &f->fault);
    coa_node_file_done(&check);
    mk_buf_done(&text);
}

static int new_save(struct draft *d, const struct mk_key *operator_, const char *advice)
{
    struct searcher_folder *f = &d->folder;
    struct coa_tool *t = f->tool;
    const char *node = searcher_folder_path(f, "node.toml");
    struct mk_key renter;

    searcher_folder_organism(f, "searcher", d->name, &searcher_service, &d->content, operator_);
    searcher_folder_key(f, &renter, "renter.key");
    mk_key_done(&renter);
    new_save_coalition(d, operator_);
    coa_print_toml(&f->out.text, &searcher_service.settings, &d->settings);
    coa_disk_save(&f->out, MK_FILES_SECRET, "searcher.settings.toml"); /* URLs hold tokens */
    coa_toml_text(&f->out.text, "listen", mk_str_of(f->listen));
    coa_toml_text(&f->out.text, "key",
                  mk_str_of(d->first != NULL ? new_absolute(t, d->first->path, d->first->node.key)
                                             : "node.key"));
    coa_toml_text(
        &f->out.text, "dir",
        mk_str_of(d->first != NULL ? new_absolute(t, d->first->path, d->first->node.dir) : "data"));
    mk_buf_put_str(&f->out.text, "coalition = \"coalition.toml\"\n\n"
                                 "[[components]]\n"
                                 "file = \"searcher.toml\"\n"
                                 "deployment = \"" SEARCHER_RECORD_FILE "\"\n"
                                 "settings = \"searcher.settings.toml\"\n");
    coa_disk_save(&f->out, 0, "node.toml");
    if (d->first != NULL)
        new_save_beside(d, node);
    if (f->out.error != 0)
        return coa_tool_fail(t, f->out.error, &f->fault);
    if (t->json)
        web_print(t, json_pack("{ssss%}", "node", node, "contract", d->settings.contract.p,
                               d->settings.contract.n));
    else
        coa_tool_print(t, "Wrote %s. %s Run it with\n\n  coalition searcher run %s", f->out.folder,
                       advice, d->first != NULL ? d->first->path : node);
    return 0;
}

/* --- options ---------------------------------------------------------------------------------- */

static void new_take_text(struct coa_tool *t, struct mk_str *io, const char *option)
{
    if (coa_tool_has(t, option))
        *io = mk_str_of(coa_tool_word(t, option, 0));
}

static void new_make_absolute(struct coa_tool *t, struct mk_str *io, const char *folder)
{
    if (io->n > 0)
        *io = mk_str_of(searcher_os_absolute(&t->arena, mk_files_join(&t->arena, folder, *io)));
}

static int new_take_pools(struct coa_tool *t, struct searcher_listing *ret)
{
    struct searcher_listed *v = mk_arena_take(&t->arena, SEARCHER_POOLS_MAX * sizeof *v);
    const char *word;

    for (ret->v = v; (word = coa_tool_word(t, "--pool", (unsigned)ret->n)) != NULL; ret->n++) {
        const size_t length = strcspn(word, ":");
        uint64_t fee_bps = SEARCHER_UNISWAP_FEE_BPS;

        if (ret->n == SEARCHER_POOLS_MAX)
            return coa_tool_misuse(t, "--pool: a bot has at most %u", SEARCHER_POOLS_MAX);
        if (word[length] == ':' &&
            (mk_str_u64(&fee_bps, mk_str_of(word + length + 1), UINT64_MAX) != 0 ||
             fee_bps >= SEARCHER_BPS))
            return coa_tool_misuse(t, "--pool: expected ADDRESS or ADDRESS:FEE_BPS, as 0x...:25");
        v[ret->n] = (struct searcher_listed){{word, length}, (uint16_t)fee_bps};
    }
    return 0;
}

int searcher_tool_share(struct coa_tool *t, uint16_t *io)
{
    const unsigned bps_decimals = 4;
    const char *word = coa_tool_word(t, "--share", 0);
    mk_i128_d bps = *io;

    if (word != NULL &&
        (sources_decimal_exact(&bps, mk_str_of(word), bps_decimals) != NULL || bps > SEARCHER_BPS))
        return coa_tool_misuse(t, "--share: expected a number from 0 to 1, such as 0.9");
    *io = (uint16_t)bps;
    return 0;
}

/** Reads what both commands take, and checks all, before any gas is spent or file is written. */
static int new_complete(struct draft *d)
{
    static const char *const written[] = {
        "node.toml",      "node.key",      "operator.key",          "renter.key",
        "coalition.toml", "searcher.toml", "searcher.settings.toml"};
    struct searcher_folder *f = &d->folder;
    struct coa_tool *t = f->tool;
    struct mk_str name = mk_str_of(d->name);
    int status = coa_tool_value(t, "--name", 0, &mk_name_type, &name);

    d->name = mk_arena_str(&t->arena, name).p;
    new_take_text(t, &d->settings.policy, "--policy");
    d->content.model.weights = mk_id_of_text(d->settings.policy);
    if (status == 0)
        status = searcher_tool_share(t, &d->settings.share_bps);
    if (status == 0 && f->out.error == 0 && f->open == COA_PUBLIC_UNSTATED &&
        !mk_http_is_loopback(mk_str_of(f->listen)))
        status = coa_tool_misuse(t,
                                 "at %s, anybody could read the bot's bids and accounts; listen on "
                                 "loopback, or make the bot with `searcher new --public`",
                                 f->listen);
    if (f->out.error == 0)
        f->out.error = mk_validate(&searcher_settings_type, &d->settings, &f->fault);
    if (f->out.error == 0)
        f->out.error = searcher_service.settings.check(&d->settings, &f->fault);
    for (size_t i = 0; f->out.error == 0 && i < MK_COUNT(written); i++) {
        if (searcher_folder_has(f, written[i]))
            f->out.error = mk_fault(&f->fault, MK_EEXISTS, "%s exists; choose another directory",
                                    searcher_folder_path(f, written[i]));
    }
    return status != 0 ? status : coa_tool_fail(t, f->out.error, &f->fault);
}

/* --- new -------------------------------------------------------------------------------------- */

static int new_take_lattice(struct coa_tool *t, struct draft *d)
{
    const struct coa_lattice_file *l;
    const int status = searcher_tool_lattice(t, &l);

    if (status != 0)
        return status;
    d->lattice_path = coa_tool_word(t, "FILE", 0);
    d->lattice_name = l->config.name;
    d->content.lattice = coa_lattice_stable_id(&l->config);
    d->content.chain_id = l->config.chain_id;
    d->content.unseal = searcher_source_of(l->organisms[LATTICE_UNSEAL]);
    d->content.offer = searcher_source_of(l->organisms[LATTICE_OFFER]);
    d->content.tally = searcher_source_of(l->organisms[LATTICE_TALLY]);
    return 0;
}

static int new_take_options(struct coa_tool *t, struct draft *d)
{
    struct searcher_settings *s = &d->settings;
    const char *mission = coa_tool_word(t, "--mission", 0);
    int status = new_take_pools(t, &s->pools);

    new_take_text(t, &s->rpc_url, "--rpc");
    new_take_text(t, &s->account, "--account");
    new_make_absolute(t, &s->account, NULL);
    new_take_text(t, &s->wrapped, "--wrapped");
    s->contract = s->wrapped; /* any address does for the checks */
    new_take_text(t, &s->contract, "--contract");
    new_take_text(t, &s->token, "--maker");
    new_take_text(t, &s->pair, "--pair");
    if (coa_tool_has(t, "--oracle"))
        s->oracle_file =
            mk_str_of(searcher_os_absolute(&t->arena, coa_tool_word(t, "--oracle", 0)));
    if (status == 0 && s->token.n > 0 && !coa_tool_has(t, "--pair"))
        return coa_tool_misuse(t, "--maker needs --pair, the oracle's price of the coin in that "
                                  "token, such as ETH/USDC");
    if (s->token.n > 0) {
        d->content.kind.tag = searcher_kind_MarketMaker;
        d->content.least /= MAKER_TRIAL_PART;
    }
    if (mission == NULL)
        mission = s->token.n > 0 ? "Quote both sides of an oracle's price."
                                 : "Level pools behind the orders of a lattice.";
    d->content.mission = mk_id_of_text(mk_str_of(mission));
    if (status == 0)
        status = coa_tool_value(t, "--loss", 0, &mk_u128_type, &d->content.loss);
    return status != 0 ? status
                       : coa_tool_value(t, "--successor", 0, &searcher_successor_type,
                                        &d->content.successor);
}

/** Also shows that the address is a token's. */
static int new_ask_decimals(struct draft *d, uint8_t *ret, struct mk_str token)
{
    const struct evm_address address = searcher_setting_address(token);
    struct coa_tool *t = d->folder.tool;
    mk_u128_d decimals = UINT16_MAX;
    json_t *result = NULL;

    evm_rpc_wait(t->loop, &result, d->settings.rpc_url.p, "eth_call",
                 evm_json_call(&address, "decimals()", NULL, 0), coa_tool_left_ms(t), NULL);
    searcher_get_number(&decimals, result, 0);
    json_decref(result);
    if (decimals > UINT8_MAX)
        return coa_tool_error(
            t, MK_EINVALID, "%s does not answer decimals(); is it a token on this chain?", token.p);
    *ret = (uint8_t)decimals;
    return 0;
}

static int new_prepare_chain(struct coa_tool *t, struct draft *d, struct evm_txmgr *sender)
{
    struct searcher_settings *s = &d->settings;
    const struct evm_address wrapped = searcher_setting_address(s->wrapped);
    struct mk_buf data = {0};
    int status = searcher_tool_check_node(t, s->rpc_url.p, &d->content);

    if (status == 0)
        status = new_ask_decimals(d, &s->decimals, s->wrapped);
    if (status == 0 && s->token.n > 0)
        status = new_ask_decimals(d, &s->decimals, s->token);
    if (status != 0 || coa_tool_has(t, "--contract"))
        return status;
    coa_tool_note(t, "deploying the contract; this takes a block");
    searcher_put_creation(&data, s->token.n > 0, &wrapped);
    status = searcher_tool_send(
        sender, (struct evm_send_options){s->rpc_url.p, .chain_id = d->content.chain_id},
        s->account.p, &data);
    s->contract = mk_str_of(
        evm_address_text(&sender->receipt.contract, mk_arena_take(&t->arena, EVM_ADDRESS_TEXT)));
    if (status == 0)
        coa_tool_note(t, "the contract is %s", s->contract.p);
    return status;
}

/** Takes the key and the address of the first bot's node, and a name that differs from its own. */
static int new_take_node(struct coa_tool *t, struct draft *d)
{
    const struct searcher_home *first = d->first;
    const char *name = coa_tool_word(t, "--name", 0);
    int status = 0;

    if (coa_tool_has(t, "--listen") || first->organism.notes.committee.n != 1)
        return coa_tool_misuse(
            t, "--beside takes a bot of one member, and its address; leave out --listen");
    d->folder.node = (struct mk_opt_peer){true, first->organism.notes.committee.v[0].peer};
    d->folder.listen =
        strchr(mk_arena_str(&t->arena, first->organism.notes.committee.v[0].address).p, '@') + 1;
    d->name = mk_arena_printf(&t->arena, "%.*s.%.*s", (int)d->lattice_name.n, d->lattice_name.p,
                              (int)first->organism.config.name.n, first->organism.config.name.p);
    for (size_t i = 0; status == 0 && i < first->node.n_components; i++) {
        struct searcher_home h;
        struct mk_fault fault;

        status =
            coa_tool_fail(t, searcher_home_read_at(t->loop, &h, first->path, i, &fault), &fault);
        /* An auction takes one bid of a key. */
        if (status == 0 && mk_id_eq(&h.content->lattice, &d->content.lattice))
            status = coa_tool_misuse(t, "%s has this lattice already", first->path);
        if (status == 0 && mk_str_is(h.organism.config.name, name != NULL ? name : d->name))
            status = coa_tool_misuse(
                t, "%s has a searcher of this name; choose another with --name", first->path);
        searcher_home_done(&h);
    }
    return status;
}

static int new_searcher(struct coa_tool *t, struct evm_txmgr *sender,
                        const struct searcher_home *first)
{
    struct draft d = {
        .first = first,
        .name = "searcher-alpha.searcher",
        .content = *(const struct searcher_content *)searcher_service.content.defaults,
        .settings = *(const struct searcher_settings *)searcher_service.settings.defaults};
    struct mk_key operator_;
    int status;

    searcher_folder_open(&d.folder, t, coa_tool_word(t, "-o", 0));
    d.folder.open = coa_tool_has(t, "--public") ? COA_PUBLIC_READ : COA_PUBLIC_UNSTATED;
    status = new_take_lattice(t, &d);
    if (status == 0 && first != NULL)
        status = new_take_node(t, &d);
    if (status == 0)
        status = new_take_options(t, &d);
    if (status == 0)
        status = new_complete(&d);
    if (status == 0)
        status = new_prepare_chain(t, &d, sender);
    if (status != 0)
        return status;
    if (d.content.successor.tag == searcher_successor_Adopted)
        d.settings.operator_key = MK_STR("operator.key");
    searcher_folder_key(&d.folder, &operator_, "operator.key");
    status =
        new_save(&d, &operator_,
                 d.settings.token.n > 0 ? "Send its inventory to the contract."
                                        : "Its pools and policy are in searcher.settings.toml.");
    mk_key_done(&operator_);
    return status;
}

int searcher_command_new(struct coa_tool *t)
{
    const char *beside = coa_tool_word(t, "--beside", 0);
    struct searcher_home first = {0};
    struct evm_txmgr sender = {.tool = t};
    struct mk_fault fault;
    int status = 0;

    if (beside != NULL)
        status = coa_tool_fail(t, searcher_home_read(t->loop, &first, beside, &fault), &fault);
    if (status == 0)
        status = new_searcher(t, &sender, beside != NULL ? &first : NULL);
    searcher_home_done(&first);
    return evm_txmgr_end_command(&sender, status);
}

/* --- candidate -------------------------------------------------------------------------------- */

static int new_inherit_lattice(struct coa_tool *t, struct draft *d, const struct searcher_home *h)
{
    const struct coa_notes *notes = h->coalition.lattices;
    const struct coa_lattice_file *l;
    struct mk_fault fault;
    const int rv = searcher_find_lattice(&l, &h->coalition, h->content, &fault);

    if (rv != 0)
        return coa_tool_fail(t, rv, &fault);
    while (notes->lattice != l)
        notes++;
    d->lattice_name = l->config.name;
    d->lattice_path = mk_files_beside(&t->arena, h->coalition_path, notes->config);
    return 0;
}

static int new_candidate(struct coa_tool *t, struct searcher_home *h)
{
    struct draft d = {.content = *h->content, .settings = h->settings};
    struct mk_str *paths[] = {&d.settings.account,      &d.settings.operator_key,
                              &d.settings.oracle_file,  &d.settings.workload,
                              &d.settings.compute_file, &d.settings.life_file};
    const char *dir = coa_tool_word(t, "-o", 0);
    struct mk_key operator_ = {0};
    uint32_t seed;
    int status = new_inherit_lattice(t, &d, h);

    searcher_folder_open(&d.folder, t, dir);
    d.folder.open = h->organism.notes.choices.open; /* a successor needs the same ACL */
    for (size_t i = 0; i < MK_COUNT(paths); i++)
        new_make_absolute(t, paths[i], h->folder);
    d.settings.shadow = true;
    d.settings.candidate = MK_STR("");
    /* A successor needs a content that no earlier deployment had. */
    mk_entropy(t->loop, &seed, sizeof seed);
    d.content.model.seed = seed;
    d.name = mk_arena_printf(&t->arena, "candidate-%08x.searcher", seed);
    if (status == 0)
        status = new_complete(&d);
    if (status == 0)
        status = searcher_tool_operator(t, &operator_, h);
    if (status == 0)
        status = new_save(
            &d, &operator_,
            mk_arena_printf(&t->arena,
                            "Set candidate = \"%s\" in the settings of %s, and restart that.",
                            searcher_os_absolute(&t->arena, dir), h->folder));
    mk_key_done(&operator_);
    return status;
}

int searcher_command_candidate(struct coa_tool *t)
{
    return searcher_tool_at_home(t, new_candidate);
}
