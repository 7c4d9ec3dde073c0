/* eth2_request.c - the bodies of Ethereum's remote signing API.
 *
 * A body's fork_info and `version` are claims, which the chain's schedule checks. Where nothing
 * settles a root, as on a chain that nobody has described, the reading is noted as a guess, and
 * only the caller's own signingRoot can confirm it. */
#include "signer/ethereum/eth2.h"
#include "signer/ethereum/schema.h"

#include <string.h>
#include <strings.h>

#define REQUEST_COMMITTEE_BITS 2048u /* MAX_VALIDATORS_PER_COMMITTEE */
#define REQUEST_SIGNATURE_LEN 96u
/* The two ends of the presets, for a chain that is not described. */
#define REQUEST_MAINNET_SLOTS 32u
#define REQUEST_MINIMAL_SLOTS 8u
#define REQUEST_MAINNET_COMMITTEES 64u
#define REQUEST_MINIMAL_COMMITTEES 4u
#define REQUEST_DESCRIBE "; describe the chain by `coalition signer chain`"

struct request {
    struct web_reader json;
    const struct request_type *type;
    const struct signer_context *context;
    const struct signer_chain *chain; /* NULL: not described, or the body names another */
    const struct signer_b4 *genesis_fork;
    struct signer_duty duty;
    struct signer_b4 other_version; /* of fork_info's two */
    const char *guess;
};

struct request_type {
    const char *name, *field;
    enum signer_domain domain;
    const char *time[3]; /* the way to the slot or `epoch` that chooses the fork */
    const struct signer_schema *fields;
    bool progressive;
};

static const struct request_type request_types[] = {
    {"BLOCK_V2", "beacon_block", SIGNER_DOMAIN_BLOCK, {"block_header", "slot"}},
    {"ATTESTATION", "attestation", SIGNER_DOMAIN_VOTE, {"target", "epoch"}},
    {"RANDAO_REVEAL",
     "randao_reveal",
     SIGNER_DOMAIN_RANDAO,
     {"epoch"},
     (const struct signer_schema[]){{"epoch", SCHEMA_U64}, {0}}},
    {"DEPOSIT", "deposit", SIGNER_DOMAIN_DEPOSIT, {0}, signer_schema_deposit},
    {"VOLUNTARY_EXIT", "voluntary_exit", SIGNER_DOMAIN_EXIT, {"epoch"}, signer_schema_exit},
    {"AGGREGATION_SLOT",
     "aggregation_slot",
     SIGNER_DOMAIN_SELECTION,
     {"slot"},
     (const struct signer_schema[]){{"slot", SCHEMA_U64}, {0}}},
    {"AGGREGATE_AND_PROOF",
     "aggregate_and_proof",
     SIGNER_DOMAIN_AGGREGATE,
     {"aggregate", "data", "slot"}},
    {"AGGREGATE_AND_PROOF_V2",
     "aggregate_and_proof",
     SIGNER_DOMAIN_AGGREGATE,
     {"aggregate", "data", "slot"}},
    {"SYNC_COMMITTEE_MESSAGE",
     "sync_committee_message",
     SIGNER_DOMAIN_SYNC,
     {"slot"},
     (const struct signer_schema[]){{"beacon_block_root", SCHEMA_BYTES, 32}, {0}}},
    {"SYNC_COMMITTEE_SELECTION_PROOF",
     "sync_aggregator_selection_data",
     SIGNER_DOMAIN_SYNC_SELECTION,
     {"slot"},
     signer_schema_sync_selection},
    {"SYNC_COMMITTEE_CONTRIBUTION_AND_PROOF",
     "contribution_and_proof",
     SIGNER_DOMAIN_CONTRIBUTION,
     {"contribution", "slot"},
     signer_schema_contribution},
    {"VALIDATOR_REGISTRATION",
     "validator_registration",
     SIGNER_DOMAIN_BUILDER,
     {0},
     signer_schema_registration},
    {"EXECUTION_PAYLOAD_BID",
     "execution_payload_bid",
     SIGNER_DOMAIN_BEACON_BUILDER,
     {"slot"},
     signer_schema_bid,
     true},
    {"EXECUTION_PAYLOAD_ENVELOPE",
     "execution_payload_envelope",
     SIGNER_DOMAIN_BEACON_BUILDER,
     {"payload", "slot_number"},
     signer_schema_envelope,
     true},
    {"PAYLOAD_ATTESTATION_MESSAGE",
     "payload_attestation_message",
     SIGNER_DOMAIN_PAYLOAD_VOTE,
     {"slot"},
     signer_schema_payload_vote},
    {"PROPOSER_PREFERENCES",
     "proposer_preferences",
     SIGNER_DOMAIN_PREFERENCES,
     {"proposal_slot"},
     signer_schema_preferences},
    {"BUILDER_REQUEST_AUTH",
     "builder_request_auth",
     SIGNER_DOMAIN_BUILDER_AUTH,
     {0},
     signer_schema_builder_auth},
    {0},
};

static struct mk_id request_root(struct request *r, const json_t *o, const char *key)
{
    struct mk_id root = {{0}};

    web_read_fixed(&r->json, &root, sizeof root, o, key);
    return root;
}

static struct signer_b4 request_version(struct request *r, const json_t *o, const char *key)
{
    struct signer_b4 version = {{0}};

    web_read_fixed(&r->json, &version, sizeof version, o, key);
    return version;
}

/* --- the fork's version ----------------------------------------------------------------------- */

/* What belongs to no fork is signed under the chain's first version, with no root. */
static void request_genesis(struct request *r, const json_t *o)
{
    const struct signer_fork *first = signer_fork_named(r->chain, MK_STR("phase0"));

    if (r->type->domain == SIGNER_DOMAIN_DEPOSIT) {
        r->duty.version = request_version(r, o, "genesis_fork_version");
        if (first != NULL && signer_fork_of(r->chain, r->duty.version) != first)
            web_reader_fail(&r->json, "genesis_fork_version", "it is another chain's");
    } else if (first != NULL || r->genesis_fork != NULL) {
        r->duty.version = first != NULL ? first->version : *r->genesis_fork;
    } else {
        r->guess = "the version of phase0 is not known; give --genesis-fork, or list it for "
                   "`coalition signer chain`";
    }
}

/* EIP-7044: from Deneb on, an exit of any epoch has Capella's version. False: that does not apply,
 * or cannot be told. */
static bool request_exit(struct request *r)
{
    const struct signer_fork *capella = signer_fork_named(r->chain, MK_STR("capella"));
    const struct signer_fork *present =
        r->chain != NULL
            ? signer_fork_at(r->chain, signer_chain_now(r->chain, r->context->now_ms).epoch)
            : NULL;

    if (present != NULL && signer_form_named(present->name) < SIGNER_FORM_DENEB)
        return false;
    if (present == NULL || capella == NULL) {
        r->guess = "an exit needs the version of capella, which is not known" REQUEST_DESCRIBE;
        return false;
    }
    r->duty.version = capella->version;
    return true;
}

static uint64_t request_epoch(struct request *r, const json_t *o, uint64_t fork_epoch)
{
    const char *const *way = r->type->time;
    size_t i = 0;
    uint64_t n;

    for (; i + 1 < sizeof r->type->time / sizeof *way && way[i + 1] != NULL; i++)
        o = web_read_object(&r->json, o, way[i]);
    n = web_read_number(&r->json, o, way[i]);
    if (strcmp(way[i], "epoch") == 0)
        return n;
    if (r->chain != NULL)
        return n / r->chain->slots_per_epoch;
    if (n / REQUEST_MAINNET_SLOTS < fork_epoch && n / REQUEST_MINIMAL_SLOTS >= fork_epoch)
        r->guess = "the slot's fork depends on the length of an epoch" REQUEST_DESCRIBE;
    return n / REQUEST_MAINNET_SLOTS;
}

static void request_fork(struct request *r, const json_t *o)
{
    const json_t *info = web_read_object(&r->json, r->json.root, "fork_info");
    const json_t *fork = web_read_object(&r->json, info, "fork");
    struct signer_b4 previous =
        request_version(r, fork, web_reader_either(fork, "previousVersion", "previous_version"));
    struct signer_b4 current =
        request_version(r, fork, web_reader_either(fork, "currentVersion", "current_version"));
    uint64_t since = web_read_number(&r->json, fork, "epoch"), epoch;

    r->duty.chain = request_root(r, info, "genesis_validators_root");
    if (!mk_id_eq(&r->duty.chain, r->context->root))
        r->chain = NULL; /* the committee refuses it */
    if (memcmp(&previous, &current, sizeof current) == 0)
        since = 0;
    epoch = request_epoch(r, o, since);
    r->duty.version = epoch < since ? previous : current;
    r->other_version = epoch < since ? current : previous;
    if (r->type->domain == SIGNER_DOMAIN_EXIT && request_exit(r))
        return;
    if (!signer_version_fits(r->chain, r->duty.version, epoch))
        web_reader_fail(&r->json, "fork_info", SIGNER_FORK_RULE);
}

/* --- objects ---------------------------------------------------------------------------------- */

static struct signer_block request_block(struct request *r, const json_t *o)
{
    const json_t *header = web_read_object(&r->json, o, "block_header");

    return (struct signer_block){
        web_read_number(&r->json, header, "slot"),
        web_read_number(&r->json, header, "proposer_index"), request_root(r, header, "parent_root"),
        request_root(r, header, "state_root"), request_root(r, header, "body_root")};
}

static struct signer_vote request_vote(struct request *r, const json_t *o)
{
    const json_t *source = web_read_object(&r->json, o, "source");
    const json_t *target = web_read_object(&r->json, o, "target");

    return (struct signer_vote){
        web_read_number(&r->json, o, "slot"),    web_read_number(&r->json, o, "index"),
        request_root(r, o, "beacon_block_root"), web_read_number(&r->json, source, "epoch"),
        request_root(r, source, "root"),         web_read_number(&r->json, target, "epoch"),
        request_root(r, target, "root")};
}

/* Aggregates have had three forms. This is the first fork with the form that another has. */
static enum signer_form request_aggregate_form(enum signer_form of)
{
    if (of < SIGNER_FORM_ELECTRA)
        return SIGNER_FORM_PHASE0;
    return of < SIGNER_FORM_GLOAS ? SIGNER_FORM_ELECTRA : SIGNER_FORM_GLOAS;
}

static struct mk_id request_aggregate(struct request *r, const json_t *o, enum signer_form form)
{
    const json_t *a = web_read_object(&r->json, o, "aggregate");
    struct signer_schema attestation[] = {
        {"aggregation_bits", SCHEMA_BIT_LIST, REQUEST_COMMITTEE_BITS},
        {"data", SCHEMA_CONTAINER, .of = signer_schema_vote},
        {"signature", SCHEMA_BYTES, REQUEST_SIGNATURE_LEN},
        {0},
        {0}};
    const struct signer_schema proof[] = {
        {"aggregator_index", SCHEMA_U64},
        {"aggregate", form == SIGNER_FORM_GLOAS ? SCHEMA_PROGRESSIVE_CONTAINER : SCHEMA_CONTAINER,
         .of = attestation},
        {"selection_proof", SCHEMA_BYTES, REQUEST_SIGNATURE_LEN},
        {0}};

    if (form != SIGNER_FORM_PHASE0) {
        size_t committees = web_read_hex(&r->json, a, "committee_bits").n == 1
                                ? REQUEST_MINIMAL_COMMITTEES
                                : REQUEST_MAINNET_COMMITTEES;

        if (r->chain != NULL)
            committees = r->chain->committees;
        attestation[0].size =
            form == SIGNER_FORM_GLOAS ? SCHEMA_PROGRESSIVE : REQUEST_COMMITTEE_BITS * committees;
        attestation[3] =
            (struct signer_schema){"committee_bits", SCHEMA_BYTES, (committees + 7) / 8};
    } else if (web_has(a, "committee_bits")) {
        web_reader_fail(&r->json, "committee_bits", "no aggregate before Electra has them");
    }
    return signer_schema_container(&r->json, proof, false, o);
}

/* The fork whose form an object has: by its `version`, else by the schedule, else `otherwise`. */
static enum signer_form request_form(struct request *r, const json_t *wrapper,
                                     enum signer_form otherwise)
{
    const struct signer_fork *fork =
        r->type->time[0] != NULL ? signer_fork_of(r->chain, r->duty.version) : NULL;
    enum signer_form due = fork != NULL ? signer_form_named(fork->name) : otherwise, form = due;

    if (web_has(wrapper, "version")) {
        struct mk_str name = web_read_text(&r->json, wrapper, "version");

        form = signer_form_named(name);
        if (form == SIGNER_FORM_UNKNOWN && signer_fork_named(r->chain, name) == NULL)
            web_reader_fail(&r->json, "version",
                            "that fork is not known; add it by `coalition signer chain`");
    }
    if (r->type->domain == SIGNER_DOMAIN_BLOCK) /* a header is the same in every fork */
        return form;
    if (fork != NULL && fork->epoch != SIGNER_UNDATED &&
        request_aggregate_form(form) != request_aggregate_form(due))
        web_reader_fail(&r->json, "version", "the chain has another fork at that slot");
    if (form == SIGNER_FORM_UNKNOWN || due == SIGNER_FORM_UNKNOWN)
        r->guess = "this build knows the object's form only up to Gloas; upgrade `signer http`";
    return form;
}

static struct mk_id request_other(struct request *r, const json_t *wrapper, const json_t *o)
{
    if (r->type->domain == SIGNER_DOMAIN_AGGREGATE) {
        bool spans = web_has(json_object_get(o, "aggregate"), "committee_bits");
        enum signer_form form =
            request_form(r, wrapper, spans ? SIGNER_FORM_ELECTRA : SIGNER_FORM_PHASE0);

        return request_aggregate(r, o, request_aggregate_form(form));
    }
    if (signer_duty_is_gloas(&r->duty) &&
        request_form(r, wrapper, SIGNER_FORM_GLOAS) < SIGNER_FORM_GLOAS)
        web_reader_fail(&r->json, "version", "this duty exists from Gloas on");
    return signer_schema_container(&r->json, r->type->fields, r->type->progressive, o);
}

/* --- the whole body --------------------------------------------------------------------------- */

static bool request_gives(const struct request *r, const struct mk_id *root)
{
    struct mk_id computed = signer_duty_root(&r->duty);

    return mk_id_eq(&computed, root);
}

static void request_confirm(struct request *r, const char *key)
{
    struct mk_id stated = request_root(r, r->json.root, key);
    const char *why = r->guess;

    if (why == NULL && r->type->domain >= SIGNER_DOMAIN_BUILDER)
        why = "is --genesis-fork right?";
    if (r->guess != NULL && r->chain == NULL && !request_gives(r, &stated))
        r->duty.version = r->other_version;
    if (!request_gives(r, &stated))
        web_reader_fail(&r->json, key,
                        mk_arena_printf(r->json.arena, "it is not this object's%s%s",
                                        why != NULL ? ": " : "", why != NULL ? why : ""));
    r->guess = NULL;
}

static void request_read(struct request *r)
{
    const json_t *wrapper = web_read_object(&r->json, r->json.root, r->type->field);
    const json_t *data = json_object_get(wrapper, "data"),
                 *o = json_is_object(data) ? data : wrapper;
    const char *stated_key = web_reader_either(r->json.root, "signingRoot", "signing_root");
    struct signer_object *object = &r->duty.duty;

    if (r->type->time[0] != NULL)
        request_fork(r, o);
    else
        request_genesis(r, o);
    if (r->type->domain == SIGNER_DOMAIN_BLOCK) {
        request_form(r, wrapper, SIGNER_FORM_PHASE0);
        *object = (struct signer_object){signer_object_Block, .u.block = request_block(r, o)};
    } else if (r->type->domain == SIGNER_DOMAIN_VOTE) {
        *object = (struct signer_object){signer_object_Vote, .u.vote = request_vote(r, o)};
    } else {
        *object = (struct signer_object){signer_object_Other,
                                         .u.other = {signer_domain_bytes(r->type->domain)}};
        object->u.other.root = request_other(r, wrapper, o);
    }
    if (web_has(r->json.root, stated_key))
        request_confirm(r, stated_key);
}

int signer_duty_parse(struct signer_duty *ret, const char **ret_guess, struct mk_bytes json,
                      const struct signer_context *c, const struct signer_b4 *genesis_fork,
                      struct mk_fault *reterr)
{
    struct request r = {
        .type = request_types, .context = c, .chain = c->chain, .genesis_fork = genesis_fork};
    struct mk_arena arena = {0};
    struct mk_str name;

    web_reader_open(&r.json, json, &arena);
    name = web_read_text(&r.json, r.json.root, "type");
    while (r.type->name != NULL && strcasecmp(r.type->name, name.p) != 0)
        r.type++;
    if (r.type->name != NULL)
        request_read(&r);
    else
        web_reader_fail(&r.json, "type", "it is no duty of the forks from Bellatrix to Gloas");
    *ret = r.duty;
    *ret_guess = r.guess;
    mk_arena_done(&arena);
    return web_reader_close(&r.json, reterr);
}
