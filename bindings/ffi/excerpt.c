/* excerpt.c - a stream's items with their proof: fetched from a bond, judged by a file (ffi.h). */
#include "ffi/private.h"

#include <coalition/signers.h>
#include <coalition/bind.h>
#include <coalition/service.h>
#include <mosaik/excerpt.h>

struct fetch {
    struct mk_excerpt_fetch request;
    mkf_done *done;
    void *arg;
};

static void excerpt_fetched(struct mk_excerpt_fetch *request, int status,
                            const struct mk_excerpt *excerpt, const struct mk_fault *fault)
{
    struct fetch *f = mk_container_of(request, struct fetch, request);
    struct mk_buf result = {0};

    if (status == 0)
        mk_encode(&result, &mk_excerpt_type, excerpt);
    else
        mk_buf_put_str(&result, fault->text);
    f->done(f->arg, status, mkf_bytes(mk_buf_bytes(&result)));
    mk_buf_done(&result);
    mk_free(f);
}

int mkf_excerpt_begin(struct mk_bond *b, const struct mkf_surface *s,
                      const struct mk_id *deployment, uint64_t first, uint32_t timeout_ms,
                      mkf_done *done, void *arg, char *err)
{
    struct fetch *f;
    int rv;

    if (first == 0)
        return mk_fault(mkf_fault(err), MK_EINVALID, "the first item of a stream has the index 1");
    f = mk_alloc(sizeof *f);
    *f = (struct fetch){.request.cb = excerpt_fetched, .done = done, .arg = arg};
    rv = mk_excerpt_fetch(b, &f->request, mkf_spec(s), deployment, first, timeout_ms);
    if (rv == 0)
        return 0;
    mk_free(f);
    return mk_fault(mkf_fault(err), rv, "not asked: %s", mk_strerror(rv));
}

static int excerpt_stream(struct mk_surface_spec *ret, struct coa_surfaces declared,
                          const char *name, struct mk_arena *arena, struct mk_fault *reterr)
{
    for (size_t i = 0; i < declared.n; i++)
        if (mk_str_is(declared.v[i].kind, "stream") && mk_str_is(declared.v[i].name, name))
            return coa_surface_spec(ret, &declared.v[i], arena, reterr);
    return mk_fault(reterr, MK_ENOTFOUND, "the file declares no stream \"%s\" there", name);
}

int mkf_file_check_excerpt(const struct mkf_file *f, const char *component, const char *stream,
                           const uint8_t *excerpt, size_t n, char *err)
{
    struct mk_arena arena = {0};
    struct mk_surface_spec spec;
    struct coa_component c;
    struct mk_excerpt e;
    int rv = coa_file_component(&c, mkf_parsed(f), component, &arena, mkf_fault(err));

    if (rv == 0)
        rv = excerpt_stream(&spec, c.surfaces, stream, &arena, mkf_fault(err));
    if (rv == 0)
        rv = mk_decode(&e, &mk_excerpt_type, MK_BYTES(excerpt, n), &arena, mkf_fault(err));
    if (rv == 0)
        rv = mk_excerpt_check(&e, &spec, &c.reference, mkf_fault(err));
    if (rv == 0)
        rv = coa_excerpt_check_signers(NULL, &e, mkf_parsed(f), &c.reference.stable_id,
                                       mkf_fault(err));
    mk_arena_done(&arena);
    return rv;
}
