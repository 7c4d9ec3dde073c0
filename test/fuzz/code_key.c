/* code_key.c - the bytes of a content that names a WebAssembly module, which come from others. */
#include "targets.h"

#include <internal/code_key.h>

/* Two encodings of one content would give one organism two fingerprints. */
bool fuzz_code_key(const uint8_t *p, size_t n)
{
    struct mk_buf again = {0};
    struct coa_code c;

    if (!coa_code_of(&c, MK_BYTES(p, n)))
        return false;
    coa_code_encode(&again, &c);
    FUZZ_CHECK(mk_bytes_eq(mk_buf_bytes(&again), MK_BYTES(p, n)));
    mk_buf_done(&again);
    return true;
}

void fuzz_make_code_key(struct fuzz_random *r, struct mk_buf *out)
{
    const struct coa_code c = {{.size = fuzz_below(r, MK_FILE_MAX)},
                               {"poll-of-polls", 1 + fuzz_below(r, 13)},
                               MK_BYTES("\2\1a", fuzz_below(r, 4))};

    coa_code_encode(out, &c);
}
