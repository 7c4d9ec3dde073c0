/* rollback.c - see rollback.h. */
#include "wasm/rollback.h"

#include "wasm/loaded.h"

#include <string.h>

#define ROLLBACK_SECTION "coalition.rollback"
/* A custom section of 21 bytes, whose name has 18. The revision follows. */
#define ROLLBACK_HEAD "\0\25\22" ROLLBACK_SECTION
#define ROLLBACK_HEAD_BYTES (sizeof ROLLBACK_HEAD - 1)
#define ROLLBACK_BYTES (ROLLBACK_HEAD_BYTES + sizeof(uint16_t))

bool wasm_is_rollback(const struct wasm_module *m)
{
    return wasm_loaded_of(m)->built_revision != m->manifest.definition.revision;
}

struct wasm_origin wasm_origin_of(const struct wasm_module *m)
{
    const struct wasm_loaded *loaded = wasm_loaded_of(m);

    return (struct wasm_origin){wasm_is_rollback(m) ? mk_hash(loaded->outline.file) : m->id.hash,
                                loaded->built_revision};
}

int wasm_rollback_new(struct wasm_module **ret, const struct wasm_module *earlier,
                      const struct wasm_module *present, struct mk_fault *reterr)
{
    const struct mk_bytes built = wasm_loaded_of(earlier)->outline.file;
    const unsigned revision = present->manifest.definition.revision + 1u;
    struct mk_buf file = {0};
    int rv;

    if (revision > UINT16_MAX)
        return mk_fault(reterr, MK_ELIMIT, "the module in force has the highest possible revision");
    mk_buf_put(&file, built.p, built.n);
    mk_buf_put(&file, ROLLBACK_HEAD, ROLLBACK_HEAD_BYTES);
    mk_buf_put_u8(&file, (uint8_t)revision);
    mk_buf_put_u8(&file, (uint8_t)(revision >> 8));
    rv = wasm_module_read(ret, mk_buf_bytes(&file), reterr);
    mk_buf_done(&file);
    return rv;
}

/* A manifest may end with the same bytes, so they must follow it. */
uint16_t wasm_rollback_strip(struct mk_bytes *io_file)
{
    struct mk_bytes manifest;
    const uint8_t *rest;
    uint16_t revision;

    if (!wasm_custom_section(&manifest, *io_file, WASM_MANIFEST_SECTION) || manifest.n == 0)
        return 0;
    rest = manifest.p + manifest.n;
    if ((size_t)(io_file->p + io_file->n - rest) != ROLLBACK_BYTES ||
        memcmp(rest, ROLLBACK_HEAD, ROLLBACK_HEAD_BYTES) != 0)
        return 0;
    revision = (uint16_t)(rest[ROLLBACK_HEAD_BYTES] | rest[ROLLBACK_HEAD_BYTES + 1] << 8);
    if (revision > 0)
        io_file->n -= ROLLBACK_BYTES;
    return revision;
}
