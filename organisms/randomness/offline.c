/* offline.c - `check drand`, `check vrf` and `randomness source`. */
#include "randomness/internal.h"
#include "web/text.h"

#include <inttypes.h>

static int offline_chain(struct coa_tool *t, struct randomness_chain *ret,
                         struct randomness_drand *ret_drand)
{
    const char *name = coa_tool_word(t, "--chain", 0);
    struct mk_fault fault;
    struct mk_bytes json;
    int rv = randomness_chain_known(ret, name, &t->arena);

    if (rv != 0) {
        int status = coa_tool_read(t, name, false, &json);

        if (status != 0)
            return status;
        rv = randomness_chain_parse(ret, json, &t->arena, &fault);
    }
    if (rv == 0)
        rv = randomness_drand_init(ret_drand, ret, &fault);
    return rv == 0 ? 0 : coa_tool_error_from(t, MK_EINVALID, &fault, "%s: %s", name, fault.text);
}

/* Prints a verdict behind `head`, and returns the exit status.  */
static int offline_verdict(struct coa_tool *t, const char *head, const char *key,
                           struct mk_bytes value, const char *reason)
{
    struct mk_buf quoted = {0};

    mk_print_json_str(&quoted, mk_str_of(reason));
    if (reason == NULL)
        coa_tool_print(
            t, t->json ? "{%s\"verdict\":\"ok\",\"%s\":\"%s\",\"reason\":null}" : "%sok, %s %s",
            head, key, web_hex(value, &t->arena));
    else if (t->json)
        coa_tool_print(t, "{%s\"verdict\":\"refused\",\"%s\":null,\"reason\":%s}", head, key,
                       mk_buf_text(&quoted));
    else
        coa_tool_print(t, "%srefused: %s", head, reason);
    mk_buf_done(&quoted);
    return reason != NULL;
}

static int offline_round(struct coa_tool *t, const struct randomness_drand *drand,
                         struct randomness_round r)
{
    struct mk_fault fault, head;
    struct mk_b32 value = {{0}};
    int rv;

    if (!drand->chained)
        r.proof.previous.n = 0; /* some relays send it all the same */
    rv = randomness_drand_verify(drand, &value, r.round, &r.proof, &fault);
    if (rv == 0 && r.randomness.n > 0 && !mk_bytes_eq(r.randomness, MK_ID_BYTES(&value)))
        rv = mk_fault(&fault, MK_EREFUSED, "randomness is not the SHA-256 of the signature");
    mk_fault(&head, 0, t->json ? "\"round\":%" PRIu64 "," : "round %" PRIu64 ": ", r.round);
    return offline_verdict(t, head.text, "randomness", MK_ID_BYTES(&value),
                           rv == 0 ? NULL : fault.text);
}

int randomness_check_drand(struct coa_tool *t)
{
    struct randomness_chain chain;
    struct randomness_drand drand;
    const char *path;
    int refused = 0, status = offline_chain(t, &chain, &drand);

    t->reports = true;
    for (unsigned i = 0; status == 0 && (path = coa_tool_word(t, "ROUNDS", i)) != NULL; i++) {
        const struct randomness_round *rounds = NULL;
        struct mk_fault fault;
        struct mk_bytes json;
        size_t n = 0;

        status = coa_tool_read(t, path, false, &json);
        if (status == 0 && randomness_rounds_parse(&rounds, &n, json, &t->arena, &fault) != 0)
            return coa_tool_error_from(t, MK_EMALFORMED, &fault, "%s: %s", path, fault.text);
        for (size_t k = 0; k < n; k++)
            refused |= offline_round(t, &drand, rounds[k]);
    }
    return status != 0 ? status : refused;
}

static int offline_proof(struct coa_tool *t, struct mk_bytes *ret)
{
    const char *word = coa_tool_word(t, "PROOF", 0);
    int status;

    if (web_unhex(ret, mk_str_of(word), &t->arena) == 0)
        return 0;
    status = coa_tool_read(t, word, false, ret);
    if (status == 0 && ret->n != RANDOMNESS_VRF_PROOF_LEN &&
        web_unhex(ret, web_trim(*ret), &t->arena) != 0)
        return coa_tool_error(t, MK_EMALFORMED, "%s: it holds neither 80 bytes nor a line of hex",
                              word);
    return status;
}

int randomness_check_vrf(struct coa_tool *t)
{
    struct mk_bytes key, alpha, proof;
    const char *reason = NULL;
    uint8_t beta[64] = {0};
    int status;

    t->reports = true;
    if (web_unhex(&key, mk_str_of(coa_tool_word(t, "--key", 0)), &t->arena) != 0 ||
        key.n != sizeof(struct mk_peer))
        return coa_tool_misuse(t, "--key takes 64 hex digits");
    if (web_unhex(&alpha, mk_str_of(coa_tool_word(t, "--alpha", 0)), &t->arena) != 0)
        return coa_tool_misuse(t, "--alpha takes hex");
    status = offline_proof(t, &proof);
    if (status != 0)
        return status;
    if (proof.n != RANDOMNESS_VRF_PROOF_LEN)
        reason = "a proof has 80 bytes";
    else if (mk_vrf_verify(beta, key.p, alpha, proof.p) != 0)
        reason = "it is no proof for this key and alpha";
    return offline_verdict(t, "", "beta", MK_BYTES(beta, sizeof beta), reason);
}

/* --- a source's params ------------------------------------------------------------------------ */

static int offline_chain_params(struct coa_tool *t, struct mk_buf *out)
{
    struct randomness_chain chain;
    struct randomness_drand drand;
    int status = offline_chain(t, &chain, &drand);

    chain.first = 0;
    if (status == 0)
        status = coa_tool_value(t, "--first", 0, &mk_u64_type, &chain.first);
    if (status == 0 && chain.first == 0)
        return coa_tool_misuse(
            t, "--chain needs --first N, from 1: the chain's round with which the module begins");
    if (status == 0)
        mk_encode(out, &randomness_chain_type, &chain);
    return status;
}

static int offline_enclave_params(struct coa_tool *t, struct mk_buf *out)
{
    const char *root = coa_tool_word(t, "--root", 0);
    struct randomness_enclave enclave = {0};
    int status = coa_tool_value(t, "--mr-td", 0, &mk_b48_type, &enclave.measurements.mr_td);

    if (status == 0)
        status = coa_tool_value(t, "--rtmr1", 0, &mk_opt_b48_type, &enclave.measurements.rtmr1);
    if (status == 0)
        status = coa_tool_value(t, "--rtmr2", 0, &mk_opt_b48_type, &enclave.measurements.rtmr2);
    if (status == 0 && root != NULL)
        status = coa_tool_read(t, root, false, &enclave.root);
    if (status == 0)
        mk_encode(out, &randomness_enclave_type, &enclave);
    return status;
}

static int offline_module_params(struct coa_tool *t, struct mk_buf *out)
{
    const char *path = coa_tool_word(t, "--module", 0);
    struct randomness_external external;
    struct coa_coalition_ids ids;
    int status = coa_tool_coalition(t, path);

    if (status != 0)
        return status;
    coa_coalition_derive(&t->coalition->config, &ids, NULL);
    if (!coa_first_roster(t->coalition, &ids, COA_RANDOMNESS, &external.roster, &t->arena))
        return coa_tool_error(t, MK_EINVALID, "%s: it states no committee for [randomness]", path);
    external.module = external.roster.deployment;
    mk_encode(out, &randomness_external_type, &external);
    return 0;
}

static int offline_params(struct coa_tool *t, struct mk_buf *out, struct mk_str *ret_scheme,
                          const struct mk_key *key)
{
    static const struct {
        const char *option, *scheme;
        int (*params)(struct coa_tool *t, struct mk_buf *out);
    } kinds[] = {{"--chain", "threshold-bls", offline_chain_params},
                 {"--mr-td", "tdx-attested", offline_enclave_params},
                 {"--module", "external", offline_module_params}};
    struct mk_key vrf;

    for (size_t i = 0; i < MK_COUNT(kinds); i++) {
        *ret_scheme = mk_str_of(kinds[i].scheme);
        if (coa_tool_has(t, kinds[i].option))
            return kinds[i].params(t, out);
    }
    *ret_scheme = MK_STR("vrf");
    randomness_vrf_key(&vrf, key);
    mk_encode(out, &mk_peer_type, &vrf.peer);
    mk_key_done(&vrf);
    return 0;
}

int randomness_print_source(struct coa_tool *t)
{
    struct mk_buf params = {0};
    struct coa_source source;
    const struct mk_key *key;
    int status = coa_tool_key(t, 0, &key);

    if (status == 0)
        status = offline_params(t, &params, &source.scheme, key);
    if (status != 0)
        return status;
    source.provider = compute_party_id(&key->peer);
    source.params = mk_buf_bytes(&params);
    if (t->json)
        coa_tool_say(t, &coa_source_type, &source);
    else
        coa_tool_print(
            t, "[[randomness.sources]]\nscheme   = \"%s\"\nprovider = \"%s\"\nparams   = \"%s\"",
            source.scheme.p, MK_HEX(&source.provider), web_hex(source.params, &t->arena));
    mk_buf_done(&params);
    return 0;
}
