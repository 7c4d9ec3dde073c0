/* wasm.c - the functions that web/verify.mjs calls. It makes an instance for each proof and then
 * drops it, so nothing is freed here. */
#include "verifier/verifier.h"

void *verifier_wasm_alloc(size_t n);
/** Returns the verdict as terminated JSON. */
const char *verifier_wasm_check(const uint8_t *proof, size_t n_proof, const uint8_t *trust,
                                size_t n_trust, const char *fingerprint, size_t n_fingerprint);

void *verifier_wasm_alloc(size_t n)
{
    return mk_alloc(n + 1);
}

const char *verifier_wasm_check(const uint8_t *proof, size_t n_proof, const uint8_t *trust,
                                size_t n_trust, const char *fingerprint, size_t n_fingerprint)
{
    return json_dumps(verifier_check(MK_BYTES(proof, n_proof), MK_BYTES(trust, n_trust),
                                     (struct mk_str){fingerprint, n_fingerprint}),
                      JSON_COMPACT);
}
