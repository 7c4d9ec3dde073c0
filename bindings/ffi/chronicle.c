/* chronicle.c - a coalition's Chronicle for other languages (ffi.h). */
#include "ffi/private.h"

#include "chronicle/audit.h"
#include "chronicle/batch.h"

struct mkf_chronicle {
    struct mkf_agent *agent;
    struct coa_coalition_file file;
    struct chronicle_trust trust;
    struct mk_buf out; /* what is being answered */
};

int mkf_chronicle_open(struct mkf_agent *a, struct mkf_chronicle **ret, const char *path,
                       const char *expect, const uint8_t *record, size_t n, char *err)
{
    struct mkf_chronicle *c = mk_alloc(sizeof *c);
    struct mk_arena *arena = &c->file.arena;
    int rv = mkf_file_open(&c->file, path, expect, err);

    c->agent = a;
    if (rv == 0 && n > 0 && expect != NULL)
        rv = coa_pin_check_chronicle_record(&c->file, mkf_fault(err));
    if (rv == 0)
        rv = chronicle_trust_open(&c->trust, &c->file, MK_BYTES(mk_arena_copy(arena, record, n), n),
                                  arena, mkf_fault(err));
    if (rv == 0)
        *ret = c;
    else
        mkf_chronicle_close(c);
    return rv;
}

void mkf_chronicle_close(struct mkf_chronicle *c)
{
    coa_coalition_file_done(&c->file);
    mk_free(c);
}

static struct chronicle_source chronicle_source_of(const struct mkf_chronicle *c, struct mk_bond *b,
                                                   const char *location, uint32_t timeout_ms)
{
    return location != NULL ? chronicle_source_at(c->agent->loop, location, timeout_ms)
                            : chronicle_source_live(c->agent->loop, b, timeout_ms);
}

static int chronicle_answer(struct mkf_chronicle *c, struct mkf_bytes *ret, int status)
{
    if (status == 0)
        mkf_lend(c->agent, mk_buf_bytes(&c->out), ret);
    mk_buf_done(&c->out);
    return status;
}

static void chronicle_put_entry(void *chronicle, const struct chronicle_entry *e)
{
    struct mkf_chronicle *c = chronicle;

    chronicle_entry_print_unbatched(&c->out, e, &c->trust.module, &c->file, true);
    mk_buf_put_u8(&c->out, '\n');
}

static int chronicle_check_key(const struct mkf_chronicle *c, char *err)
{
    if (!mk_peer_eq(&c->agent->key.peer, mk_network_peer(c->agent->net)))
        return mk_fault(mkf_fault(err), MK_EINVALID, "an author needs a key: Agent(key=...)");
    return 0;
}

int mkf_chronicle_append(struct mkf_chronicle *c, struct mk_bond *b, const char *kind,
                         const uint8_t *payload, size_t n, uint64_t nonce, uint32_t timeout_ms,
                         uint64_t *ret_seq, char *err)
{
    struct chronicle_draft d = {.author_nonce = nonce};
    struct mk_arena a = {0};
    int rv = chronicle_check_key(c, err);

    if (rv == 0)
        rv = chronicle_draft_parse(&d, &c->trust.coalition, kind, MK_BYTES(payload, n), &a,
                                   mkf_fault(err));
    if (rv == 0) {
        chronicle_draft_sign(&d, &c->trust.module, &c->agent->key);
        rv = chronicle_append_wait(b, ret_seq, &d, timeout_ms, mkf_fault(err));
    }
    mk_arena_done(&a);
    return rv;
}

int mkf_chronicle_append_batch(struct mkf_chronicle *c, struct mk_bond *b, const char *kind,
                               const struct mkf_bytes *payloads, size_t n, uint64_t nonce,
                               uint32_t timeout_ms, uint64_t *ret_seq, char *err)
{
    struct mk_arena a = {0};
    struct chronicle_item *items = mk_arena_take(&a, (n + 1) * sizeof *items);
    struct chronicle_kind parsed = {0};
    int rv = chronicle_check_key(c, err);

    if (rv == 0)
        rv = chronicle_kind_parse(&parsed, kind, mkf_fault(err));
    for (size_t i = 0; i < n; i++)
        items[i] = (struct chronicle_item){parsed, c->trust.coalition,
                                           .payload = MK_BYTES(payloads[i].p, payloads[i].n),
                                           .author_nonce = nonce + i};
    if (rv == 0)
        rv = chronicle_append_batch_wait(b, ret_seq, items, n, &c->trust.module, &c->agent->key,
                                         timeout_ms, mkf_fault(err));
    mk_arena_done(&a);
    return rv;
}

int mkf_chronicle_entries(struct mkf_chronicle *c, struct mk_bond *b, const char *location,
                          uint32_t timeout_ms, struct mkf_bytes *ret, char *err)
{
    struct chronicle_source s = chronicle_source_of(c, b, location, timeout_ms);

    return chronicle_answer(c, ret,
                            chronicle_each(&c->trust, &s, chronicle_put_entry, c, mkf_fault(err)));
}

int mkf_chronicle_archive(struct mkf_chronicle *c, struct mk_bond *b, const char *location,
                          uint32_t timeout_ms, const char *folder, uint64_t *ret_size, char *err)
{
    struct chronicle_source s = chronicle_source_of(c, b, location, timeout_ms);

    return chronicle_copy_to(&c->trust, &s, ret_size, folder, mkf_fault(err));
}

int mkf_chronicle_prove(struct mkf_chronicle *c, struct mk_bond *b, const char *location,
                        uint32_t timeout_ms, uint64_t seq, struct mkf_bytes *ret, char *err)
{
    struct chronicle_source s = chronicle_source_of(c, b, location, timeout_ms);

    return chronicle_answer(c, ret, chronicle_prove(&c->trust, &s, &c->out, seq, mkf_fault(err)));
}

int mkf_chronicle_check(struct mkf_chronicle *c, const uint8_t *proof, size_t n,
                        struct mkf_bytes *ret, char *err)
{
    struct chronicle_proven proven;
    struct mk_arena a = {0};
    int rv = chronicle_proof_check(&c->trust, &proven, MK_BYTES(proof, n), &a, mkf_fault(err));

    if (rv == 0)
        chronicle_put_entry(c, &proven.entry);
    mk_arena_done(&a);
    return chronicle_answer(c, ret, rv);
}

int mkf_chronicle_verify(struct mkf_chronicle *c, struct mk_bond *b, const char *location,
                         uint32_t timeout_ms, const uint8_t *kinds, const char *const *locations,
                         size_t n, struct mkf_bytes *ret, char *err)
{
    struct chronicle_source s = chronicle_source_of(c, b, location, timeout_ms);
    struct mk_arena a = {0};
    struct chronicle_witness *v = mk_arena_take(&a, (n + 1) * sizeof *v);
    struct chronicle_report report;
    int rv;

    for (size_t i = 0; i < n; i++)
        v[i] = (struct chronicle_witness){kinds[i],
                                          chronicle_source_of(c, b, locations[i], timeout_ms)};
    rv = chronicle_verify(&c->trust, &s, &report, v, n, &a, mkf_fault(err));
    if (rv == 0)
        mk_print_json(&c->out, &chronicle_report_type, &report);
    mk_arena_done(&a);
    return chronicle_answer(c, ret, rv);
}
