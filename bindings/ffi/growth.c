/* growth.c - layouts that revisions have added to, for bindings that encode values themselves. */
#include "private.h"

#include <coalition/bind.h>
#include <internal/growth.h>

int mkf_value_convert(const char *layout, uint32_t conversion, const uint8_t *p, size_t n,
                      struct mkf_bytes *ret, char *err)
{
    const struct mk_type *t = NULL;
    struct mk_arena arena = {0};
    struct mk_buf out = {0};
    int rv = mk_type_of_grown_layout(NULL, &t, mk_str_of(layout), &arena, mkf_fault(err));
    void *value = rv == 0 ? mk_arena_take(&arena, t->size) : NULL;

    if (rv == 0 && conversion == MKF_FROM_FLAT)
        rv = mk_decode_flat(value, t, MK_BYTES(p, n), &arena, mkf_fault(err));
    else if (rv == 0)
        rv = mk_decode_at(value, t, MK_BYTES(p, n), MK_REVISION_ANY,
                          conversion == MKF_KNOWN_TO_FLAT, &arena, mkf_fault(err));
    if (rv == 0) {
        (conversion == MKF_FROM_FLAT ? mk_encode : mk_encode_flat)(&out, t, value);
        *ret = mkf_bytes(mk_buf_bytes(&out));
    }
    mk_arena_done(&arena);
    return rv;
}

void mkf_put_grown(struct mk_buf *out, struct coa_surfaces surfaces)
{
    for (const struct coa_surface *s = surfaces.v; s < surfaces.v + surfaces.n; s++) {
        if (s->grown.n > 0)
            mk_buf_printf(out, "%.*s|%.*s\n", (int)s->name.n, s->name.p, (int)s->grown.n,
                          s->grown.p);
    }
}

void mkf_bound_grown(const struct mkf_agent *a, struct mkf_bytes *ret)
{
    *ret = mkf_bytes(mk_buf_bytes(&a->grown));
}

void mkf_file_grown(const struct mkf_file *f, const char *component, struct mkf_bytes *ret)
{
    struct mk_arena arena = {0};
    struct mk_buf out = {0};
    struct coa_component c;

    if (coa_file_component(&c, mkf_parsed(f), component, &arena, NULL) == 0)
        mkf_put_grown(&out, c.surfaces);
    mk_arena_done(&arena);
    *ret = mkf_bytes(mk_buf_bytes(&out));
}
