/* ranges.c - pages of ordered maps, and their proofs (ffi.h). */
#include "ffi/private.h"
#include "organism/encoded.h"

#include <coalition/signers.h>
#include <coalition/bind.h>
#include <mosaik/range_read.h>

static void ranges_put_page(struct mk_buf *out, const struct mk_range_page *page)
{
    mk_encode(out, &mk_range_entries_type, &page->entries);
    mk_buf_put_u8(out, page->more);
    mk_put_varint(out, page->version);
    mk_put_varint(out, page->time_ms);
    mk_put_varint(out, page->proof.n);
    mk_buf_put(out, page->proof.p, page->proof.n);
}

int mkf_range_read(struct mkf_agent *a, struct mk_bond *b, const struct mkf_surface *s,
                   const uint8_t *query, size_t n, bool with_proof, uint64_t max_age_ms,
                   uint32_t timeout_ms, struct mkf_bytes *ret, char *err)
{
    struct mk_range_request request = {
        .max_age_ms = max_age_ms, .timeout_ms = timeout_ms, .with_proof = with_proof};
    struct mk_arena arena = {0};
    struct mk_buf out = {0};
    struct mk_range_page page;
    int rv = organism_range_parse(&request.range, mkf_spec(s), MK_BYTES(query, n), &arena,
                                  mkf_fault(err));

    if (rv == 0)
        rv = mk_range_read_wait(b, &page, mkf_spec(s), &request, &arena, mkf_fault(err));
    if (rv == 0) {
        ranges_put_page(&out, &page);
        mkf_lend(a, mk_buf_bytes(&out), ret);
    }
    mk_buf_done(&out);
    mk_arena_done(&arena);
    return rv;
}

struct ranges_request {
    struct mk_range_reading reading;
    mkf_done *done;
    void *arg;
};

static void ranges_read_cb(struct mk_range_reading *reading, int status,
                           const struct mk_range_page *page, const struct mk_fault *fault)
{
    struct ranges_request *r = mk_container_of(reading, struct ranges_request, reading);
    struct mk_buf result = {0};
    struct mk_fault room;

    if (status == 0)
        ranges_put_page(&result, page);
    r->done(r->arg, status,
            mkf_bytes(status == 0 ? mk_buf_bytes(&result) : mkf_error_line(&room, status, fault)));
    mk_buf_done(&result);
    mk_free(r);
}

int mkf_range_begin(struct mk_bond *b, const struct mkf_surface *s, const uint8_t *query, size_t n,
                    bool with_proof, uint32_t timeout_ms, mkf_done *done, void *arg, char *err)
{
    struct mk_range_request request = {.timeout_ms = timeout_ms, .with_proof = with_proof};
    struct ranges_request *r = mk_alloc(sizeof *r);
    struct mk_arena arena = {0};
    int rv = organism_range_parse(&request.range, mkf_spec(s), MK_BYTES(query, n), &arena,
                                  mkf_fault(err));

    *r = (struct ranges_request){{ranges_read_cb}, done, arg};
    if (rv == 0 && (rv = mk_range_read(b, &r->reading, mkf_spec(s), &request)) != 0)
        mk_fault(mkf_fault(err), rv, "not sent: %s", mk_strerror(rv));
    if (rv != 0)
        mk_free(r);
    mk_arena_done(&arena);
    return rv;
}

static struct mkf_bytes ranges_proven(const struct mk_proven_page *p)
{
    const struct mk_id surface = mk_surface_id(&p->surface, &p->stable_id);
    const struct mk_str name = mk_str_of(p->surface.name);
    struct mk_buf out = {0};

    mk_encode(&out, &mk_id_type, &p->stable_id);
    mk_encode(&out, &mk_id_type, &surface);
    mk_encode(&out, &mk_id_type, &p->deployment);
    mk_encode(&out, &mk_text_type, &name);
    mk_encode(&out, &mk_text_type, &p->layout);
    mk_put_varint(&out, p->epoch);
    mk_encode(&out, &mk_opt_blob_type, &p->lower);
    mk_encode(&out, &mk_opt_blob_type, &p->higher);
    ranges_put_page(&out, &p->page);
    return mkf_bytes(mk_buf_bytes(&out));
}

int mkf_file_check_range(const struct mkf_file *f, const uint8_t *proof, size_t n,
                         const char *component, const uint8_t *query, size_t n_query,
                         uint64_t max_age_ms, uint64_t now_ms, struct mkf_bytes *ret, char *err)
{
    const struct mk_page_rules rules = {.max_age_ms = max_age_ms, .now_ms = now_ms};
    struct mk_arena arena = {0};
    struct mk_proven_page p;
    struct mk_range range;
    int rv = coa_page_proof_check(&p, MK_BYTES(proof, n), mkf_parsed(f), component, &rules, &arena,
                                  mkf_fault(err));

    if (rv == 0)
        rv = coa_proof_check_signers(NULL, MK_BYTES(proof, n), mkf_parsed(f), mkf_fault(err));
    if (rv == 0 && query != NULL)
        rv = organism_range_parse(&range, &p.surface, MK_BYTES(query, n_query), &arena,
                                  mkf_fault(err));
    if (rv == 0 && query != NULL)
        rv = mk_page_answers(&p, &range, mkf_fault(err));
    if (rv == 0)
        *ret = ranges_proven(&p);
    mk_arena_done(&arena);
    return rv;
}
