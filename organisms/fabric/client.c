/* client.c - how a peer gets its card (fabric.h). */
#include "fabric/fabric.h"
#include "typed.h"

#include <mosaik/attest.h>
#include <string.h>

struct fabric_data fabric_report_data(const struct mk_id *deployment, const struct mk_peer *peer,
                                      const struct mk_id *nonce)
{
    struct fabric_data data = {{0}};
    struct mk_hasher h;
    struct mk_id hash;

    mk_hasher_init(&h);
    mk_hasher_put_str(&h, "attested|");
    mk_hasher_put(&h, deployment, sizeof *deployment);
    mk_hasher_put(&h, peer, sizeof *peer);
    mk_hasher_put(&h, nonce, sizeof *nonce);
    hash = mk_hasher_end(&h);
    memcpy(data.b, hash.b, sizeof hash.b);
    return data;
}

void fabric_answer_message(struct mk_buf *out, const struct mk_id *deployment,
                           const struct mk_peer *peer)
{
    mk_buf_put_str(out, "fabric.answer.v1");
    mk_buf_put(out, deployment, sizeof *deployment);
    mk_buf_put(out, peer, sizeof *peer);
}

int fabric_challenge_wait(struct mk_bond *b, struct fabric_data *ret, const struct mk_peer *self,
                          uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct mk_bond_status status;
    struct mk_id nonce;
    const struct fabric_command challenge = {fabric_command_Challenge};
    const struct typed_call call = {&fabric_command_type, &challenge, &mk_id_type, &nonce};
    int rv = coa_typed_execute(b, call, timeout_ms, reterr);

    if (rv != 0)
        return rv;
    mk_bond_status(b, &status);
    *ret = fabric_report_data(&status.deployment, self, &nonce);
    return 0;
}

int fabric_claim_wait(struct mk_bond *b, struct mk_score *ret, struct mk_bytes quote,
                      uint32_t timeout_ms, struct mk_fault *reterr)
{
    const struct fabric_command claim = {fabric_command_Claim, .u.claim = {quote}};
    const struct typed_call call = {&fabric_command_type, &claim, &mk_score_type, ret};

    if (quote.n > MK_QUOTE_MAX)
        return mk_fault(reterr, MK_ELIMIT, "a quote has at most %u bytes", MK_QUOTE_MAX);
    return coa_typed_execute(b, call, timeout_ms, reterr);
}
