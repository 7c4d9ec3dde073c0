/* signer.c - asking signers from other languages (ffi.h). */
#include "ffi/private.h"

#include "signer/client.h"

#include <coalition/bind.h>

int mkf_signer_open(struct mkf_agent *a, struct signer_client **ret, const char *path,
                    const char *component, const char *expect, struct mkf_bytes *ret_key, char *err)
{
    struct coa_coalition_file file = {0};
    struct coa_component c;
    int rv = mkf_file_open(&file, path, expect, err);

    if (rv == 0)
        rv = coa_file_component(&c, &file, component, &file.arena, mkf_fault(err));
    if (rv == 0 && c.organism != NULL && expect != NULL)
        rv = coa_pin_check_config(&c, mkf_fault(err));
    if (rv == 0)
        rv = signer_client_open(ret, a->loop, a->net, c.organism, mkf_fault(err));
    if (rv == 0)
        *ret_key = mkf_bytes(signer_client_key(*ret)->content.key);
    coa_coalition_file_done(&file);
    return rv;
}

void mkf_signer_close(struct signer_client *c)
{
    signer_client_close(c);
}

void mkf_signer_key_digest(const struct signer_client *c, struct mk_id *ret)
{
    *ret = signer_client_key(c)->digest;
}

bool mkf_signer_verify(struct signer_client *c, const uint8_t *body, size_t n,
                       const uint8_t *signature, size_t signature_len)
{
    return signer_verify(signer_client_key(c), MK_BYTES(body, n),
                         MK_BYTES(signature, signature_len)) == 0;
}

void mkf_signer_answer_put(struct mk_buf *out, const struct signer_call *c)
{
    mk_encode(out, &mk_blob_type, &MK_BYTES(c->signature, c->signature_len));
    mk_encode(out, &mk_id_type, &c->request);
    mk_encode(out, &mk_u8_type, &c->level);
    mk_encode(out, &mk_u64_type, &c->epoch);
}

int mkf_signer_request(struct mkf_agent *a, struct signer_client *const *signers, size_t n_signers,
                       size_t needed, const uint8_t *body, size_t n, uint8_t floor,
                       uint32_t timeout_ms, struct mkf_bytes *ret, char *err)
{
    struct signer_call *calls = mk_alloc((n_signers + 1) * sizeof *calls);
    int rv;

    for (size_t i = 0; i < n_signers; i++)
        calls[i] = (struct signer_call){signers[i], {body, n}, floor, timeout_ms};
    rv = signer_request_any(calls, n_signers, needed);
    mk_buf_clear(&a->lent);
    mk_put_varint(&a->lent, n_signers);
    for (const struct signer_call *c = calls; c < calls + n_signers; c++) {
        mkf_signer_answer_put(&a->lent, c);
        if (rv != 0 && c->status == rv)
            *mkf_fault(err) = c->fault;
    }
    *ret = mkf_bytes(mk_buf_bytes(&a->lent));
    mk_free(calls);
    return rv;
}
