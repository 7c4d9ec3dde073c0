/* fabric.c - claiming a fabric's card (ffi.h). */
#include "ffi/private.h"

#include "fabric/fabric.h"

#include <mosaik/attest.h>
#include <mosaik/emulator.h>
#include <mosaik/quoting.h>

static int fabric_emulate(const uint8_t *seed, const char *measured, const uint8_t data[64],
                          struct mk_buf *out, struct mk_fault *reterr)
{
    struct mk_emulator *emulator = NULL;
    struct mk_published *published;
    struct mk_arena arena = {0};
    size_t n;
    int rv = mk_published_parse(&published, &n, &arena, MK_BYTES(measured, mk_str_of(measured).n),
                                reterr);

    if (rv == 0 && n != 1)
        rv = mk_fault(reterr, MK_EMALFORMED, "the emulator's measured.json must describe one TD");
    if (rv == 0)
        rv = mk_emulator_new(&emulator, seed, &published->pins, reterr);
    if (rv == 0)
        rv = mk_emulator_quote(emulator, data, out, reterr);
    mk_emulator_free(emulator);
    mk_arena_done(&arena);
    return rv;
}

int mkf_fabric_claim(struct mkf_agent *a, struct mk_bond *b, const uint8_t *seed,
                     const char *measured, uint32_t timeout_ms, struct mkf_bytes *ret, char *err)
{
    struct mk_buf quote = {0};
    struct mk_score card;
    struct fabric_data data;
    int rv = fabric_challenge_wait(b, &data, mk_network_peer(a->net), timeout_ms, mkf_fault(err));

    if (rv == 0)
        rv = seed != NULL ? fabric_emulate(seed, measured, data.b, &quote, mkf_fault(err))
                          : mk_bond_quote_wait(b, data.b, &quote, timeout_ms, mkf_fault(err));
    if (rv == 0)
        rv = fabric_claim_wait(b, &card, mk_buf_bytes(&quote), timeout_ms, mkf_fault(err));
    if (rv == 0)
        mkf_lend_encoded(a, &mk_score_type, &card, ret);
    mk_buf_done(&quote);
    return rv;
}
