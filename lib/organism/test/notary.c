/* notary.c - logs the result of each function of coalition/crypto.h. notary.py and the Rust example
 * of that name are the same organism. */
#include <coalition/crypto.h>
#include <coalition/main.h>

#define CONTENT(F, S) F(S, mk_blob, anchor)
COA_STRUCT(content, "Content", CONTENT)
#define HASH(F, S) F(S, mk_blob, data)
COA_STRUCT(hash, "Hash", HASH)
#define CHECK(F, S)        \
    F(S, mk_blob, signer)  \
    F(S, mk_blob, message) \
    F(S, mk_blob, signature)
COA_STRUCT(check, "Check", CHECK)

#define ONCE(F, S) F(S, mk_u64, nonce)
COA_STRUCT(once, "Once", ONCE)
#define USES(F, S)                   \
    F(S, Always, 0, mk_unit, always) \
    F(S, Once, 1, once, once)
MK_ENUM_DECLARE(uses, USES)
MK_ENUM_DEFINE(uses, "Uses", USES)
MK_OPTION_DECLARE(opt_text, mk_text)
MK_OPTION_DEFINE(opt_text, mk_text)
MK_SEQ_DECLARE(amounts, mk_i128)
MK_SEQ_DEFINE(amounts, mk_i128, MK_COMMAND_MAX, 0)
#define PERMIT(F, S)       \
    F(S, mk_peer, owner)   \
    F(S, amounts, amounts) \
    F(S, uses, uses)       \
    F(S, opt_text, memo)
COA_STRUCT(permit, "Permit", PERMIT)
#define PRESENT(F, S)    \
    F(S, permit, permit) \
    F(S, mk_blob, signature)
COA_STRUCT(present, "Present", PRESENT)
#define RECEIPT(F, S) F(S, mk_peer, owner) F(S, opt_text, memo, .since = 1)
COA_STRUCT(receipt, "Receipt", RECEIPT)

#define PROVE(F, S)    \
    F(S, mk_text, key) \
    F(S, mk_blob, proof)
COA_STRUCT(prove, "Prove", PROVE)
#define FACT(F, S)        \
    F(S, opt_text, value) \
    F(S, mk_u64, version) \
    F(S, mk_u64, time_ms) \
    F(S, mk_u64, epoch)   \
    F(S, mk_id, deployment)
COA_STRUCT(fact, "Fact", FACT)

enum { HASHES, VERDICTS, FACTS, REASONS };
static const struct mk_surface_spec surfaces[] = {
    {MK_SURFACE_STREAM, "hashes", NULL, &mk_b32_type},
    {MK_SURFACE_STREAM, "verdicts", NULL, &mk_bool_type},
    {MK_SURFACE_MAP, "facts", &mk_text_type, &fact_type},
    {MK_SURFACE_STREAM, "reasons", NULL, &mk_text_type}};

static int notary_hash(struct coa_context *c, const void *input)
{
    const struct hash *h = input;
    const struct mk_id hashes[] = {coa_blake3(h->data), coa_sha256(h->data),
                                   coa_keccak256(h->data)};

    for (size_t i = 0; i < MK_COUNT(hashes); i++)
        coa_append(c, HASHES, &hashes[i]);
    return 0;
}

static int notary_check(struct coa_context *c, const void *input)
{
    const struct check *k = input;

    coa_append(c, VERDICTS, &(bool){coa_verify_ed25519(k->signer, k->message, k->signature)});
    coa_append(c, VERDICTS, &(bool){coa_verify_secp256k1(k->signer, k->message, k->signature)});
    return 0;
}

static int notary_present(struct coa_context *c, const void *input)
{
    const struct present *p = input;
    const struct mk_id digest = coa_digest(&permit_type, &p->permit);
    const struct mk_id receipt =
        coa_digest(&receipt_type, &(struct receipt){p->permit.owner, p->permit.memo});
    const bool valid =
        coa_verify(&p->permit.owner, c->deployment, &permit_type, &p->permit, p->signature);

    coa_append(c, HASHES, &digest);
    coa_append(c, HASHES, &receipt);
    coa_append(c, VERDICTS, &valid);
    return 0;
}

static int notary_prove(struct coa_context *c, const void *input)
{
    static const struct mk_surface_spec notes = {MK_SURFACE_MAP, "notes", &mk_text_type,
                                                 &mk_text_type};
    const struct content *content = c->content;
    const struct prove *p = input;
    struct mk_str value = {0};
    struct coa_proven proven;
    struct mk_fault why;

    if (coa_verify_proof(c, &proven, &value, p->proof, content->anchor, &notes, &p->key, &why) != 0)
        coa_append(c, REASONS, &(struct mk_str[]){mk_str_of(why.text)});
    else
        coa_set(c, FACTS, &p->key,
                &(struct fact){{proven.present, value},
                               proven.version,
                               proven.time_ms,
                               proven.epoch,
                               proven.deployment});
    return 0;
}

static const struct coa_handler commands[] = {{"Hash", &hash_type, NULL, notary_hash},
                                              {"Check", &check_type, NULL, notary_check},
                                              {"Present", &present_type, NULL, notary_present},
                                              {"Prove", &prove_type, NULL, notary_prove}};

int main(int argc, char **argv)
{
    static const struct coa_organism notary = {.type = "notary",
                                               .content = {&content_type},
                                               COA_SURFACES(surfaces),
                                               COA_COMMANDS(commands)};
    static const struct coa_service *services[2];

    if (coa_organism_define(&services[0], &notary, NULL) != 0)
        return 2;
    return coa_main(argc, argv, services, NULL);
}
