/* provenance.c - which WebAssembly module runs an organism, and which wrote a result (ffi.h). */
#include "ffi/private.h"
#include "organism/provenance.h"

#include <coalition/signers.h>
#include <inttypes.h>

static void provenance_put_origin(struct mk_buf *out, const struct code_origin *o)
{
    const struct mk_str name = mk_str_of(o->surface.name);

    mk_buf_printf(out, "{\"version\":%" PRIu64 ",\"written\":%" PRIu64 ",\"time_ms\":%" PRIu64,
                  o->version, o->written, o->time_ms);
    mkf_put_field(out, "exact", &mk_bool_type, &o->exact);
    mkf_put_field(out, "stable_id", &mk_id_type, &o->stable_id);
    mkf_put_field(out, "deployment", &mk_id_type, &o->deployment);
    mkf_put_field(out, "surface", &mk_text_type, &name);
    mkf_put_field(out, "key", &mk_blob_type, &o->key);
    mkf_put_field(out, "value", &mk_blob_type, &o->value);
    mkf_put_field(out, "period", &coa_code_period_type, &o->period);
}

bool mkf_bound_has_code(const struct mkf_agent *a)
{
    return a->bound_has_code;
}

int mkf_code_history(struct mkf_agent *a, struct mk_bond *b, uint64_t max_age_ms,
                     uint32_t timeout_ms, struct mkf_bytes *ret, char *err)
{
    struct mk_arena arena = {0};
    struct mk_buf out = {0};
    struct code_map map;
    const int rv = organism_code_fetch(b, &map, max_age_ms, timeout_ms, &arena, mkf_fault(err));

    if (rv == 0) {
        mk_buf_put_str(&out, "{\"periods\":[");
        for (size_t i = 0; i < map.n_periods; i++) {
            mk_buf_put_str(&out, i > 0 ? "," : "");
            mk_print_json(&out, &coa_code_period_type, &map.periods[i]);
        }
        mk_buf_put_u8(&out, ']');
        mkf_put_field(&out, "approvals", &coa_code_approvals_type, &map.approvals);
        mkf_put_field(&out, "failure", &coa_code_opt_failure_type, &map.failure);
        mk_buf_put_u8(&out, '}');
        mkf_lend(a, mk_buf_bytes(&out), ret);
    }
    mk_buf_done(&out);
    mk_arena_done(&arena);
    return rv;
}

int mkf_code_prove(struct mkf_agent *a, struct mk_bond *b, const struct mkf_surface *s,
                   const uint8_t *lookup, size_t n, uint64_t item, uint32_t timeout_ms,
                   struct mkf_bytes *ret, char *err)
{
    const struct code_result subject = {mkf_spec(s), MK_BYTES(lookup, n), item};
    struct mk_buf proof = {0}, out = {0};
    struct mk_arena arena = {0};
    struct code_origin origin;
    const int rv = organism_code_prove(a->loop, b, &proof, &origin, &subject, timeout_ms, &arena,
                                       mkf_fault(err));

    if (rv == 0) {
        const struct mk_bytes bytes = mk_buf_bytes(&proof);

        provenance_put_origin(&out, &origin);
        mkf_put_field(&out, "proof", &mk_blob_type, &bytes);
        mk_buf_put_u8(&out, '}');
        mkf_lend(a, mk_buf_bytes(&out), ret);
    }
    mk_buf_done(&out);
    mk_buf_done(&proof);
    mk_arena_done(&arena);
    return rv;
}

static struct mkf_bytes provenance_checked(const struct code_origin *o,
                                           const struct coa_coalition_file *f,
                                           struct mk_arena *arena)
{
    struct coa_component c = {0};
    struct mk_buf out = {0};

    provenance_put_origin(&out, o);
    (void)coa_file_component(&c, f, MK_HEX(&o->stable_id), arena, NULL);
    for (const struct coa_surface *s = c.surfaces.v; s < c.surfaces.v + c.surfaces.n; s++) {
        if (!mk_str_is(s->name, o->surface.name))
            continue;
        mkf_put_field(&out, "kind", &mk_text_type, &s->kind);
        mkf_put_field(&out, "layout", &mk_text_type, &s->layout);
        mkf_put_field(&out, "grown", &mk_text_type, &s->grown);
    }
    mk_buf_put_u8(&out, '}');
    return mkf_bytes(mk_buf_bytes(&out));
}

int mkf_code_proof_check(const uint8_t *proof, size_t n, const char *path, const char *component,
                         uint64_t max_age_ms, uint64_t now_ms, struct mkf_bytes *ret, char *err)
{
    const struct mk_proof_rules rules = {.max_age_ms = max_age_ms, .now_ms = now_ms};
    struct mk_arena arena = {0};
    struct coa_coalition_file f;
    struct code_origin origin;
    int rv = mkf_open_file(&f, path, err);

    if (rv == 0)
        rv = organism_code_proof_check(&origin, MK_BYTES(proof, n), &f, component, &rules, &arena,
                                       mkf_fault(err));
    if (rv == 0)
        rv = coa_proof_check_signers(NULL, MK_BYTES(proof, n), &f, mkf_fault(err));
    if (rv == 0)
        *ret = provenance_checked(&origin, &f, &arena);
    coa_coalition_file_done(&f);
    mk_arena_done(&arena);
    return rv;
}
