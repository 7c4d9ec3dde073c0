/* compute.c - a client of the Compute module (ffi.h). */
#include "compute/client.h"
#include "ffi/private.h"

int mkf_compute_layout(struct mkf_agent *a, const char *name, struct mkf_bytes *ret, char *err)
{
    static const struct mk_type *const types[] = {
        &compute_ask_type,    &compute_rental_type, &compute_command_type, &compute_query_type,
        &compute_report_type, &compute_needs_type,  &compute_limits_type};

    mk_buf_clear(&a->lent);
    for (size_t i = 0; i < MK_COUNT(types); i++)
        if (mk_str_is(mk_str_of(name), types[i]->name))
            mk_layout(&a->lent, types[i]);
    *ret = mkf_bytes(mk_buf_bytes(&a->lent));
    return ret->n > 0 ? 0 : mk_fault(mkf_fault(err), MK_ENOTFOUND, "Compute has no type %s", name);
}

int mkf_compute_send(struct mkf_agent *a, struct mk_bond *b, const uint8_t *command, size_t n,
                     uint32_t timeout_ms, char *err)
{
    const struct compute_client client = {a->loop, b, &a->key};
    struct compute_command decoded;
    struct mk_arena arena = {0};
    int rv =
        mk_decode(&decoded, &compute_command_type, MK_BYTES(command, n), &arena, mkf_fault(err));

    if (rv == 0)
        rv = compute_send_wait(&client, &decoded, timeout_ms, mkf_fault(err));
    mk_arena_done(&arena);
    return rv;
}

int mkf_renter_open(struct mkf_agent *a, struct mk_bond *b, struct compute_renter **ret,
                    const uint8_t *ask, size_t n, uint32_t renew_ms, char *err)
{
    const struct compute_client client = {a->loop, b, &a->key};
    struct compute_ask decoded;
    int rv = mk_decode(&decoded, &compute_ask_type, MK_BYTES(ask, n), NULL, mkf_fault(err));

    if (rv == 0)
        *ret = compute_renter_open(&client, &decoded, &(struct compute_renter_options){renew_ms});
    return rv;
}

int mkf_renter_wait(struct mkf_agent *a, struct compute_renter *r, uint32_t timeout_ms,
                    struct mkf_bytes *ret, char *err)
{
    struct compute_rental rental;
    int rv = compute_renter_wait(r, &rental, timeout_ms, mkf_fault(err));

    if (rv == 0)
        mkf_lend_encoded(a, &compute_rental_type, &rental, ret);
    return rv;
}

int mkf_renter_need(struct compute_renter *r, const uint8_t *needs, size_t n, char *err)
{
    struct compute_needs decoded;
    struct mk_arena arena = {0};
    int rv = mk_decode(&decoded, &compute_needs_type, MK_BYTES(needs, n), &arena, mkf_fault(err));

    if (rv == 0)
        rv = compute_renter_need(r, &decoded, decoded.schemes.n > 0 || decoded.avoid.n > 0,
                                 mkf_fault(err));
    mk_arena_done(&arena);
    return rv;
}

int mkf_renter_limit(struct compute_renter *r, const uint8_t *limits, size_t n, char *err)
{
    struct compute_limits decoded;
    int rv = mk_decode(&decoded, &compute_limits_type, MK_BYTES(limits, n), NULL, mkf_fault(err));

    return rv != 0 ? rv : compute_renter_limit(r, &decoded, true, mkf_fault(err));
}

int mkf_renter_withdraw(struct compute_renter *r, uint32_t timeout_ms, char *err)
{
    return compute_renter_withdraw_wait(r, timeout_ms, mkf_fault(err));
}

void mkf_renter_close(struct compute_renter *r)
{
    compute_renter_close(r);
}

void mkf_workload_ids(struct mkf_agent *a, const char *name, struct mkf_bytes *ret)
{
    const struct mk_id ids[] = {coa_stable_id(mk_str_of(name), &MK_UNIVERSE),
                                coa_acl_fp(&(struct mk_acl_composition){{0}})};

    mk_buf_clear(&a->lent);
    mk_buf_put(&a->lent, ids, sizeof ids);
    *ret = mkf_bytes(mk_buf_bytes(&a->lent));
}
