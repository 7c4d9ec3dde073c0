/* check.c - `coalition check light-client`: runs stored light client data and storage proofs
 * through the reader's code. README.md describes the three layouts. Functions return exit statuses.
 */
#include "chains/chains.h"

#include "chains/beacon.h"
#include "chains/proof.h"

#include <coalition/tool.h>
#include <mosaik/files.h>
#include <string.h>

#define CHECK_HEADS_TABLE(F, S)   \
    F(S, mk_text, verdict)        \
    F(S, mk_u32, updates)         \
    F(S, mk_u64, finalized_slot)  \
    F(S, mk_b32, finalized_root)  \
    F(S, mk_u64, optimistic_slot) \
    F(S, mk_b32, optimistic_root) \
    F(S, mk_u64, block_number)    \
    F(S, mk_b32, state_root)
MK_STRUCT_DECLARE(chains_heads, CHECK_HEADS_TABLE)
MK_STRUCT_DEFINE(chains_heads, "LightClientHeads", CHECK_HEADS_TABLE)

struct check {
    struct coa_tool *tool;
    const char *folder, *path; /* of the case, and of the file that was read last */
    struct mk_bytes file;
    struct chains_network network;
    struct evm_word checkpoint;
    uint64_t current_slot;
    uint32_t updates;
    struct chains_update message;
    struct chains_store store;
    struct mk_fault fault;
};

static int check_status(struct check *c, int rv)
{
    if (rv == 0)
        return 0;
    return coa_tool_error_from(c->tool, rv == MK_EMALFORMED ? rv : MK_EREFUSED, &c->fault, "%s: %s",
                               c->path, c->fault.text);
}

static int check_lacks(struct check *c, const char *key)
{
    return coa_tool_error(c->tool, MK_EMALFORMED, "case.json: `%s` is missing or malformed", key);
}

static int check_read(struct check *c, const char *name)
{
    c->path = mk_files_join(&c->tool->arena, c->folder, mk_str_of(name));
    return coa_tool_read(c->tool, c->path, false, &c->file);
}

static int check_read_json(struct check *c, json_t **ret, const char *name)
{
    int status = check_read(c, name);

    if (status == 0 && (*ret = web_parse(c->file, &c->fault)) == NULL)
        return check_status(c, MK_EMALFORMED);
    return status;
}

static bool check_states(const json_t *object, const char *key, const struct evm_word *root)
{
    struct evm_word stated;

    return evm_json_get_exact(&stated, sizeof stated, json_object_get(object, key)) == 0 &&
           memcmp(&stated, root, sizeof stated) == 0;
}

/* Gives the store a message: this JSON, or without it the SSZ file that was read last. */
static int check_process(struct check *c, enum chains_message kind, const json_t *json)
{
    struct chains_update *m = &c->message;
    int rv = json != NULL ? chains_message_of_json(m, &c->network, kind, json, &c->fault)
                          : chains_message_of_ssz(m, &c->network, kind, c->file, &c->fault);

    if (rv == 0 && kind == CHAINS_BOOTSTRAP)
        rv = chains_store_init(&c->store, &c->network, &c->checkpoint, m, &c->fault);
    else if (rv == 0)
        rv = chains_store_update(&c->store, m, c->current_slot, &c->fault);
    c->updates += kind == CHAINS_UPDATE;
    return check_status(c, rv);
}

static int check_differs(struct check *c, const char *header, const char *key)
{
    return coa_tool_error(c->tool, MK_EREFUSED, "after %s: %s.%s is not what case.json states",
                          c->path, header, key);
}

/* --- a case of the consensus specifications --- */

static int check_ssz(struct check *c, enum chains_message kind, const char *stem)
{
    int status;

    if (stem == NULL)
        return check_lacks(c, "update");
    status = check_read(c, mk_arena_printf(&c->tool->arena, "%s.ssz", stem));
    return status != 0 ? status : check_process(c, kind, NULL);
}

static int check_header(struct check *c, const json_t *step, const char *name,
                        const struct chains_header *h)
{
    const json_t *stated = json_object_get(json_object_get(step, "checks"), name);
    uint64_t slot;

    if (!web_get_u64(&slot, stated, "slot") || slot != h->slot)
        return check_differs(c, name, "slot");
    if (!check_states(stated, "beacon_root", &h->root))
        return check_differs(c, name, "beacon_root");
    if (!check_states(stated, "execution_root", &h->block.payload_root))
        return check_differs(c, name, "execution_root");
    return 0;
}

static int check_steps(struct check *c, const json_t *steps)
{
    int status = check_ssz(c, CHAINS_BOOTSTRAP, "bootstrap");

    for (size_t i = 0; status == 0 && i < json_array_size(steps); i++) {
        const json_t *item = json_array_get(steps, i);
        const json_t *forced = json_object_get(item, "force_update");
        const json_t *step = forced != NULL ? forced : json_object_get(item, "process_update");

        if (!web_get_u64(&c->current_slot, step, "current_slot"))
            return check_lacks(c, step != NULL ? "current_slot" : "process_update");
        if (forced != NULL)
            chains_store_force(&c->store, c->current_slot);
        else
            status =
                check_ssz(c, CHAINS_UPDATE, json_string_value(json_object_get(step, "update")));
        if (status == 0)
            status = check_header(c, step, "finalized_header", &c->store.finalized);
        if (status == 0)
            status = check_header(c, step, "optimistic_header", &c->store.optimistic);
    }
    return status;
}

/* --- a recording of the beacon API --- */

/* A file of one message, or of a list of updates. */
static int check_answer(struct check *c, enum chains_message kind, const char *name)
{
    json_t *j = NULL;
    int status = check_read_json(c, &j, name);

    if (status == 0 && (kind == CHAINS_BOOTSTRAP || !json_is_array(j)))
        status = check_process(c, kind, j);
    for (size_t i = 0; status == 0 && i < json_array_size(j); i++)
        status = check_process(c, kind, json_array_get(j, i));
    json_decref(j);
    return status;
}

/* A verified root that stands under another one's key is a slip in the description. It says nothing
 * against the chain, so it gets a warning. */
static int check_root(struct check *c, const json_t *stated, const char *name, const char *key,
                      const struct evm_word *root)
{
    const struct chains_store *s = &c->store;

    if (json_object_get(stated, key) == NULL || check_states(stated, key, root))
        return 0;
    if (!check_states(stated, key, &s->finalized.root) &&
        !check_states(stated, key, &s->optimistic.root) &&
        !check_states(stated, key, &s->optimistic.block.state_root))
        return check_differs(c, name, key);
    coa_tool_note(c->tool, "warning: case.json: after.%s.%s holds another key's root", name, key);
    return 0;
}

static int check_after(struct check *c, const json_t *meta, const char *name,
                       const struct chains_header *h)
{
    const json_t *stated = json_object_get(json_object_get(meta, "after"), name);
    uint64_t number;
    int status;

    if (stated != NULL && (!web_get_u64(&number, stated, "slot") || number != h->slot))
        return check_differs(c, name, "slot");
    if (web_get_u64(&number, stated, "block_number") && number != h->block.number)
        return check_differs(c, name, "block_number");
    status = check_root(c, stated, name, "beacon_root", &h->root);
    return status != 0 ? status : check_root(c, stated, name, "state_root", &h->block.state_root);
}

static int check_recording(struct check *c, const json_t *meta)
{
    static const char *const updates[] = {"updates.json", "finality.json", "optimistic.json", NULL};
    int status;

    if (!web_get_u64(&c->current_slot, meta, "current_slot"))
        return check_lacks(c, "current_slot");
    status = check_answer(c, CHAINS_BOOTSTRAP, "bootstrap.json");
    for (size_t i = 0; status == 0 && updates[i] != NULL; i++)
        status = check_answer(c, CHAINS_UPDATE, updates[i]);
    if (status == 0)
        status = check_after(c, meta, "finalized", &c->store.finalized);
    return status != 0 ? status : check_after(c, meta, "optimistic", &c->store.optimistic);
}

static void check_say(struct check *c)
{
    const struct chains_header *finalized = &c->store.finalized, *head = &c->store.optimistic;
    struct chains_heads heads = {MK_STR("accepted"), c->updates, .finalized_slot = finalized->slot,
                                 .optimistic_slot = head->slot, .block_number = head->block.number};

    memcpy(&heads.finalized_root, &finalized->root, sizeof heads.finalized_root);
    memcpy(&heads.optimistic_root, &head->root, sizeof heads.optimistic_root);
    memcpy(&heads.state_root, &head->block.state_root, sizeof heads.state_root);
    coa_tool_say(c->tool, &chains_heads_type, &heads);
}

static int check_case(struct check *c, const json_t *meta)
{
    const json_t *steps = json_object_get(meta, "steps");
    int status = check_status(c, chains_network_parse(&c->network, c->file, &c->fault));

    if (status != 0)
        return status;
    if (evm_json_get_exact(&c->checkpoint, sizeof c->checkpoint,
                           json_object_get(meta, "trusted_block_root")) != 0)
        return check_lacks(c, "trusted_block_root");
    status =
        json_is_object(json_array_get(steps, 0)) ? check_steps(c, steps) : check_recording(c, meta);
    if (status == 0)
        check_say(c);
    return status;
}

/* --- storage proofs --- */

static const char *check_account(size_t *slots, const struct evm_word *state_root,
                                 const json_t *result)
{
    const json_t *items = json_object_get(result, "storageProof");
    struct evm_word root, key, stated, proven;
    struct evm_address account;
    const char *rule;

    if (evm_json_get_exact(&account, sizeof account, json_object_get(result, "address")) != 0)
        return "`address` must be 40 hex digits";
    rule = chains_proof_account(&root, state_root, &account, result);
    for (size_t i = 0; rule == NULL && i < json_array_size(items); i++, ++*slots) {
        const json_t *item = json_array_get(items, i);

        if (evm_json_get_word(&key, json_object_get(item, "key")) != 0 ||
            evm_json_get_word(&stated, json_object_get(item, "value")) != 0)
            return "`key` and `value` must be 0x and up to 64 hex digits";
        rule = chains_proof_slot(&proven, &root, &key, item);
        if (rule == NULL && memcmp(&proven, &stated, sizeof stated) != 0)
            rule = "proof: it proves another value";
    }
    return rule;
}

static int check_proofs(struct check *c, json_t *file)
{
    json_t *stated = json_object_get(json_object_get(file, "block"), "stateRoot"), *result;
    struct evm_word state_root;
    const char *name, *rule;
    size_t slots = 0;

    if (evm_json_get_exact(&state_root, sizeof state_root, stated) != 0)
        return coa_tool_error(
            c->tool, MK_EMALFORMED,
            "%s has no `block.stateRoot`; for a light client case, name its folder", c->path);
    json_object_foreach(file, name, result)
    {
        if (json_object_get(result, "storageProof") == NULL)
            continue;
        rule = check_account(&slots, &state_root, result);
        if (rule != NULL)
            return coa_tool_error(c->tool, MK_EREFUSED, "%s: `%s`: %s", c->path, name, rule);
    }
    if (slots == 0)
        return coa_tool_error(c->tool, MK_EMALFORMED, "%s has no storage proof", c->path);
    coa_tool_print(c->tool,
                   c->tool->json ? "{\"verdict\":\"accepted\",\"slots\":%zu}"
                                 : "verdict accepted, slots %zu",
                   slots);
    return 0;
}

int chains_command_check(struct coa_tool *t)
{
    const char *path = coa_tool_word(t, "DIR", 0), *suffix = strrchr(path, '.');
    bool proofs = suffix != NULL && strcasecmp(suffix, ".json") == 0;
    struct check *c = mk_arena_take(&t->arena, sizeof *c);
    json_t *file = NULL;
    int status;

    t->reports = true;
    c->tool = t;
    c->folder = proofs ? NULL : path;
    status = check_read_json(c, &file, proofs ? path : "case.json");
    if (status == 0)
        status = proofs ? check_proofs(c, file) : check_case(c, file);
    json_decref(file);
    return status;
}
