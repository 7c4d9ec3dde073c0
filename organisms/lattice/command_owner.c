/* command_owner.c - `coalition lattice prepare` and `install`, which each owner runs before and
 * after `lattice new --hosts`. */
#include "lattice/commands.h"
#include "disk.h"
#include "evm/block.h"
#include "lattice/owners.h"
#include "tally/contract.h"
#include "toml_out.h"
#include "web/json.h"

#include <mosaik/text.h>

#include <string.h>

#define OWNER_RPC_MS 10000u

static int owner_key(struct coa_tool *t, const struct mk_key **ret)
{
    return t->ops->key(
        t, mk_files_join(&t->arena, coa_tool_word(t, "--dir", 0), MK_STR("node.key")), ret);
}

int lattice_command_prepare(struct coa_tool *t)
{
    const char *out = coa_tool_word(t, "-o", 0);
    const struct mk_key *key = NULL;
    struct lattice_contribution deal;
    struct coa_contacts hosts = {0};
    struct mk_buf text = {0};
    struct mk_fault fault;
    int status = lattice_contacts_read(t, &hosts, "--hosts");

    if (status == 0)
        status = owner_key(t, &key);
    if (status == 0)
        status = coa_tool_fail(t,
                               lattice_contribute(t->loop, &deal, coa_tool_word(t, "NAME", 0),
                                                  hosts, key, &t->arena, &fault),
                               &fault);
    if (status != 0)
        return status;
    coa_print_toml(&text, &(struct coa_form){&lattice_contribution_type}, &deal);
    status = coa_tool_write(t, out, false, mk_buf_bytes(&text));
    mk_buf_done(&text);
    if (status == 0 && t->json)
        web_print(t, json_pack("{s:s}", "file", out));
    else if (status == 0)
        coa_tool_print(t, "Wrote %s. It is not secret. Send it to whoever runs `lattice new`.",
                       out);
    return status;
}

/* --- install ---------------------------------------------------------------------------------- */

struct owner_install {
    struct coa_tool *tool;
    struct lattice_files files;
    const char *name; /* of the lattice */
    struct lattice_owners owners;
    struct lattice_seat seats[COA_LATTICE_ORGANISMS];
    const char *settings[COA_LATTICE_ORGANISMS];
};

static bool owner_same(struct mk_arena *a, const struct mk_type *type, const void *x, const void *y)
{
    return mk_bytes_eq(mk_encode_in(a, type, x), mk_encode_in(a, type, y));
}

/** The key of the organism's file that is not as the owners have dealt it, or NULL. */
static const char *owner_find_difference(struct owner_install *x, enum lattice_organism o)
{
    const struct coa_organism_file *f = x->files.organisms[o];
    const struct lattice_owners *all = &x->owners;
    const struct zipnet_content *zipnet = f->content;
    const struct unseal_content *unseal = f->content;
    const struct offer_content *offer = f->content;
    const struct tally_content *tally = f->content;
    struct mk_arena *a = &x->tool->arena;
    bool same_hosts = f->notes.committee.n == all->hosts.n;

    for (size_t i = 0; same_hosts && i < all->hosts.n; i++)
        same_hosts = mk_peer_eq(&f->notes.committee.v[i].peer, &all->hosts.v[i].peer);
    if (!same_hosts)
        return "committee";
    if (f->notes.trust.rule == MK_TRUST_ALL || f->notes.trust.since > 1)
        return "trust";
    if (o == LATTICE_ZIPNET &&
        !owner_same(a, &zipnet_servers_type, &zipnet->servers, &all->servers))
        return "servers";
    if (o == LATTICE_UNSEAL && !owner_same(a, &lattice_key_type, &unseal->key, &all->unseal))
        return "key";
    if (o == LATTICE_OFFER && !owner_same(a, &lattice_key_type, &offer->key, &all->offer))
        return "key";
    if (o == LATTICE_TALLY && !owner_same(a, &tally_signers_type, &tally->signers, &all->signers))
        return "signers";
    return o == LATTICE_TALLY && tally->threshold < all->threshold ? "threshold" : NULL;
}

static int owner_ask_chain(struct coa_tool *t, json_t **ret, const char *method,
                           const struct evm_word *hash, struct mk_fault *reterr)
{
    return evm_rpc_wait(t->loop, ret, coa_tool_word(t, "--rpc", 0), method,
                        json_pack("[o]", evm_json_data(MK_ID_BYTES(hash))), OWNER_RPC_MS, reterr);
}

/* A contract cannot list its signers, so only its creation shows that it has no others. */
static int owner_verify_contract(struct coa_tool *t, const struct tally_content *tally,
                                 const struct evm_word *creation, struct mk_fault *reterr)
{
    json_t *tx = NULL, *receipt = NULL;
    struct mk_buf due = {0}, input = {0};
    struct evm_address created;
    int rv = owner_ask_chain(t, &tx, "eth_getTransactionByHash", creation, reterr);

    if (rv == 0)
        rv = owner_ask_chain(t, &receipt, "eth_getTransactionReceipt", creation, reterr);
    tally_contract_create(&due, tally);
    if (rv == 0 && !json_is_object(receipt))
        rv = mk_fault(reterr, MK_EREFUSED,
                      "tally: the node of --rpc lacks the transaction that deployed `settlement`; "
                      "check that it is of this chain, and has caught up");
    if (rv == 0 && (!evm_json_succeeded(receipt) ||
                    evm_json_get_exact(&created, sizeof created,
                                       json_object_get(receipt, "contractAddress")) != 0 ||
                    !evm_address_eq(&created, &tally->settlement) ||
                    evm_json_get_data(&input, json_object_get(tx, "input")) != 0 ||
                    !mk_bytes_eq(mk_buf_bytes(&input), mk_buf_bytes(&due))))
        rv =
            mk_fault(reterr, MK_EREFUSED,
                     "tally: `settlement` is not this release's contract with the owners' signers; "
                     "do not start this lattice");
    json_decref(tx);
    json_decref(receipt);
    mk_buf_done(&due);
    mk_buf_done(&input);
    return rv;
}

/* Another owner wrote the files, and could have put keys of its own into them. */
static int owner_verify(struct owner_install *x)
{
    struct coa_tool *t = x->tool;
    const char *path = mk_files_beside(&t->arena, x->files.file, MK_STR(LATTICE_OWNERS_FILE));
    struct lattice_all_deals all = {0};
    struct mk_fault fault;
    int rv;

    if (!mk_files_exists(t->loop, path, 0))
        return coa_tool_error(
            t, MK_EINVALID, "%s is missing; get the whole folder that `lattice new --hosts` wrote",
            path);
    rv = coa_disk_read_form(t->loop, &all, &(struct coa_form){&lattice_all_deals_type}, path,
                            &t->arena, &fault);
    if (rv == 0)
        rv = lattice_owners_combine(&x->owners, x->name, all.deals, &t->arena, &fault);
    for (unsigned o = 0; rv == 0 && o < COA_LATTICE_ORGANISMS; o++) {
        const char *key = x->files.organisms[o] != NULL ? owner_find_difference(x, o) : NULL;

        if (key != NULL)
            rv = mk_fault(&fault, MK_EREFUSED,
                          "%s: `%s` is not what the owners' deals give; do not start this lattice",
                          COA_LATTICE_ORGANISM_NAMES[o], key);
    }
    if (rv == 0 && x->files.organisms[LATTICE_TALLY] != NULL)
        rv = owner_verify_contract(t, x->files.organisms[LATTICE_TALLY]->content, &all.creation.v,
                                   &fault);
    return rv != 0 ? coa_tool_fail(t, rv, &fault) : lattice_files_check(t, &x->files);
}

/* A file that is there already may be a seat of a lattice that runs, so none is replaced. */
static void owner_save(struct coa_disk_writer *w, const char *name, struct mk_arena *a)
{
    const char *path = mk_files_join(a, w->folder, mk_str_of(name));
    struct mk_buf old = {0};
    const bool exists =
        mk_files_read(w->loop, &old, path, MK_FILES_SECRET, COA_FILE_MAX, NULL) == 0;

    if (w->error == 0 && exists && !mk_bytes_eq(mk_buf_bytes(&old), mk_buf_bytes(&w->text)))
        w->error = mk_fault(w->fault, MK_EEXISTS,
                            "%s exists and differs; remove it if no lattice needs it", path);
    if (exists)
        mk_buf_wipe(&w->text);
    else
        coa_disk_save(w, MK_FILES_SECRET, name);
    mk_buf_wipe(&old);
}

static void owner_save_all(struct owner_install *x, struct coa_disk_writer *w)
{
    struct mk_arena *a = &x->tool->arena;

    for (unsigned o = 0; o < COA_LATTICE_ORGANISMS; o++) {
        const char *type = COA_LATTICE_ORGANISM_NAMES[o];

        if (x->files.organisms[o] == NULL)
            continue;
        if (x->seats[o].number != 0) {
            lattice_seat_format(&w->text, &x->seats[o], type);
            owner_save(w, mk_arena_printf(a, "%s.%s.seat", x->name, type), a);
            coa_toml_put(&w->text, "seat = \"%s.%s.seat\"\n", x->name, type);
        }
        if (x->settings[o] != NULL)
            mk_buf_put_str(&w->text, x->settings[o]);
        owner_save(w, mk_arena_printf(a, "%s.%s.settings.toml", x->name, type), a);
    }
}

static int owner_write(struct owner_install *x)
{
    struct mk_fault fault;
    struct coa_disk_writer w = {x->tool->loop, .fault = &fault};

    for (unsigned pass = 0; pass < 2; pass++) {
        w.dry_run = pass == 0;
        w.folder = coa_tool_word(x->tool, "-o", 0);
        owner_save_all(x, &w);
        w.folder = coa_tool_word(x->tool, "--dir", 0);
        owner_save_all(x, &w);
    }
    return coa_tool_fail(x->tool, w.error, &fault);
}

static int owner_open(struct owner_install *x)
{
    struct coa_tool *t = x->tool;
    const struct coa_organism_file *atelier;
    int status = lattice_tool_open(t, &x->files);

    if (status == 0)
        status = lattice_tool_need(t, &x->files, LATTICE_ZIPNET);
    if (status != 0)
        return status;
    x->name = lattice_name_of(x->files.organisms[LATTICE_ZIPNET]->config.name, &t->arena);
    if (strchr(x->name, '/') != NULL)
        return coa_tool_error(t, MK_EINVALID, "the lattice's name must have no slash");
    x->settings[LATTICE_ZIPNET] = "cover = true\n";
    atelier = x->files.organisms[LATTICE_ATELIER];
    if ((atelier != NULL || x->files.organisms[LATTICE_TALLY] != NULL) && !coa_tool_has(t, "--rpc"))
        return coa_tool_misuse(t, "--rpc is missing: this host needs a node of the chain");
    if (atelier != NULL)
        lattice_chain_settings(t, x->settings, atelier->content);
    return 0;
}

int lattice_command_install(struct coa_tool *t)
{
    const char *dir = coa_tool_word(t, "--dir", 0), *copy = coa_tool_word(t, "-o", 0);
    struct owner_install x = {t};
    const struct mk_key *key = NULL;
    struct mk_fault fault;
    int status = owner_open(&x);

    if (status == 0)
        status = owner_key(t, &key);
    if (status == 0)
        status = owner_verify(&x);
    if (status == 0)
        status = coa_tool_fail(
            t, lattice_owners_seats(&x.owners, x.seats, x.name, key, &t->arena, &fault), &fault);
    if (status == 0)
        status = owner_write(&x);
    mk_wipe(x.seats, sizeof x.seats);
    if (status == 0 && t->json)
        web_print(t, json_pack("{s:s}", "seats", copy));
    else if (status == 0)
        coa_tool_print(t,
                       "The files have the keys that the owners dealt. Your seats are in %s, and a "
                       "copy is in %s.\nMove that copy to a safe place off this machine: without "
                       "it, a lost host cannot be replaced.\nStart the host with\n\n"
                       "  coalition host start %s --dir %s",
                       dir, copy, x.files.file, dir);
    return status;
}
