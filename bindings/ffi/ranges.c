/* ranges.c - pages of ordered maps, and their proofs (ffi.h). */
#include "ffi/private.h"
#include "organism/encoded.h"

#include <coalition/signers.h>
#include <coalition/bind.h>
#include <mosaik/read_transaction.h>

static void ranges_put_page(struct mk_buf *out, const struct mk_range_page *page)
{
    mk_encode(out, &mk_range_entries_type, &page->entries);
    mk_buf_put_u8(out, page->more);
    mk_put_varint(out, page->version);
    mk_put_varint(out, page->time_ms);
    mkf_put_sized(out, page->proof);
}

/* What a page is read through. Exactly one of the first three is set. */
struct ranges_source {
    struct mk_bond *bond;
    struct mk_read_transaction *transaction;
    struct mk_scan *scan;
    const struct mk_surface_spec *spec;
};

static void ranges_put_result(struct mk_buf *out, const struct ranges_source *from,
                              const struct mk_range_page *page)
{
    ranges_put_page(out, page);
    if (from->scan != NULL) {
        const struct mk_fault *why = mk_scan_why_not_held(from->scan);

        mkf_put_sized(out, mk_str_bytes(mk_str_of(why != NULL ? why->text : "")));
    }
}

static int ranges_wait(struct mkf_agent *a, struct ranges_source from, struct mk_bytes query,
                       struct mk_range_request request, struct mkf_bytes *ret, char *err)
{
    struct mk_fault *fault = mkf_fault(err);
    struct mk_arena arena = {0};
    struct mk_buf out = {0};
    struct mk_range_page page;
    int rv = organism_range_parse(&request.range, from.spec, query, &arena, fault);

    if (rv == 0 && from.scan != NULL)
        rv = mk_scan_read_wait(from.scan, &page, &request, &arena, fault);
    else if (rv == 0 && from.transaction != NULL)
        rv = mk_read_range_wait(from.transaction, &page, from.spec, &request, &arena, fault);
    else if (rv == 0)
        rv = mk_range_read_wait(from.bond, &page, from.spec, &request, &arena, fault);
    if (rv == 0) {
        ranges_put_result(&out, &from, &page);
        mkf_lend(a, mk_buf_bytes(&out), ret);
    }
    mk_buf_done(&out);
    mk_arena_done(&arena);
    return rv;
}

struct ranges_request {
    struct mk_range_reading reading;
    struct ranges_source from;
    mkf_done *done;
    void *arg;
};

static void ranges_read_cb(struct mk_range_reading *reading, int status,
                           const struct mk_range_page *page, const struct mk_fault *fault)
{
    struct ranges_request *r = mk_container_of(reading, struct ranges_request, reading);
    struct mk_buf result = {0};

    if (status == 0)
        ranges_put_result(&result, &r->from, page);
    mkf_finish(r->done, r->arg, status, &result, fault);
    mk_free(r);
}

static int ranges_send(struct ranges_request *r, const struct mk_range_request *request, char *err)
{
    const struct ranges_source *from = &r->from;
    int rv;

    if (from->transaction != NULL)
        return mk_read_range(from->transaction, &r->reading, from->spec, request, mkf_fault(err));
    if (from->scan == NULL)
        return mkf_begun(mk_range_read(from->bond, &r->reading, from->spec, request), err);
    rv = mk_scan_read(from->scan, &r->reading, request);
    return mkf_begun(rv == MK_EEXISTS ? MK_EFULL : rv, err);
}

static int ranges_begin(struct ranges_source from, struct mk_bytes query,
                        struct mk_range_request request, mkf_done *done, void *arg, char *err)
{
    struct ranges_request *r = mk_alloc(sizeof *r);
    struct mk_arena arena = {0};
    int rv = organism_range_parse(&request.range, from.spec, query, &arena, mkf_fault(err));

    *r = (struct ranges_request){{ranges_read_cb}, from, done, arg};
    if (rv == 0)
        rv = ranges_send(r, &request, err);
    if (rv != 0)
        mk_free(r);
    mk_arena_done(&arena);
    return rv;
}

int mkf_range_read(struct mkf_agent *a, struct mk_bond *b, const struct mkf_surface *s,
                   const uint8_t *query, size_t n, bool with_proof, uint64_t max_age_ms,
                   uint32_t timeout_ms, struct mkf_bytes *ret, char *err)
{
    const struct ranges_source from = {.bond = b, .spec = mkf_spec(s)};
    const struct mk_range_request request = {
        .max_age_ms = max_age_ms, .timeout_ms = timeout_ms, .with_proof = with_proof};

    return ranges_wait(a, from, MK_BYTES(query, n), request, ret, err);
}

int mkf_range_begin(struct mk_bond *b, const struct mkf_surface *s, const uint8_t *query, size_t n,
                    bool with_proof, uint32_t timeout_ms, mkf_done *done, void *arg, char *err)
{
    const struct ranges_source from = {.bond = b, .spec = mkf_spec(s)};
    const struct mk_range_request request = {.timeout_ms = timeout_ms, .with_proof = with_proof};

    return ranges_begin(from, MK_BYTES(query, n), request, done, arg, err);
}

int mkf_read_range(struct mkf_agent *a, struct mkf_read *r, const struct mkf_surface *s,
                   const uint8_t *query, size_t n, bool with_proof, uint32_t timeout_ms,
                   struct mkf_bytes *ret, char *err)
{
    const struct ranges_source from = {.transaction = mkf_read_transaction(r), .spec = mkf_spec(s)};
    const struct mk_range_request request = {.timeout_ms = timeout_ms, .with_proof = with_proof};

    return ranges_wait(a, from, MK_BYTES(query, n), request, ret, err);
}

int mkf_read_range_begin(struct mkf_read *r, const struct mkf_surface *s, const uint8_t *query,
                         size_t n, bool with_proof, uint32_t timeout_ms, mkf_done *done, void *arg,
                         char *err)
{
    const struct ranges_source from = {.transaction = mkf_read_transaction(r), .spec = mkf_spec(s)};
    const struct mk_range_request request = {.timeout_ms = timeout_ms, .with_proof = with_proof};

    return ranges_begin(from, MK_BYTES(query, n), request, done, arg, err);
}

/* --- scans ------------------------------------------------------------------------------------ */

struct mkf_scan {
    struct ranges_source from;
};

struct mkf_scan *mkf_scan_new(struct mk_bond *b, const struct mkf_surface *s)
{
    struct mkf_scan *scan = mk_alloc(sizeof *scan);

    scan->from.spec = mkf_spec(s);
    mk_scan_open(b, &scan->from.scan, scan->from.spec);
    return scan;
}

void mkf_scan_close(struct mkf_scan *s)
{
    mk_scan_close(s->from.scan);
    mk_free(s);
}

int mkf_scan_read(struct mkf_agent *a, struct mkf_scan *s, const uint8_t *query, size_t n,
                  uint64_t max_age_ms, uint32_t timeout_ms, struct mkf_bytes *ret, char *err)
{
    const struct mk_range_request request = {.max_age_ms = max_age_ms, .timeout_ms = timeout_ms};

    return ranges_wait(a, s->from, MK_BYTES(query, n), request, ret, err);
}

int mkf_scan_begin(struct mkf_scan *s, const uint8_t *query, size_t n, uint32_t timeout_ms,
                   mkf_done *done, void *arg, char *err)
{
    const struct mk_range_request request = {.timeout_ms = timeout_ms};

    return ranges_begin(s->from, MK_BYTES(query, n), request, done, arg, err);
}

/* --- proofs ----------------------------------------------------------------------------------- */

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
