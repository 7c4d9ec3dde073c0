/* transactions.c - transactions, leases and locks, for other languages (ffi.h). */
#include "ffi/private.h"

static void transactions_lend(struct mkf_agent *a, const struct mk_type *t, const void *value,
                              struct mkf_bytes *ret)
{
    mk_buf_clear(&a->lent);
    mk_print_json(&a->lent, t, value);
    *ret = mkf_bytes(mk_buf_bytes(&a->lent));
}

struct mk_txn *mkf_txn_new(void)
{
    return mk_txn_new();
}

void mkf_txn_free(struct mk_txn *t)
{
    mk_txn_free(t);
}

void mkf_txn_if(struct mk_txn *t, const struct mkf_surface *s, const uint8_t *key, size_t n,
                unsigned target, unsigned relation, uint64_t number)
{
    mk_txn_if(t, mkf_spec(s), MK_BYTES(key, n), target, relation, number);
}

void mkf_txn_if_value(struct mk_txn *t, const struct mkf_surface *s, const uint8_t *key, size_t n,
                      bool equal, const uint8_t *value, size_t n_value)
{
    mk_txn_if_value(t, mkf_spec(s), MK_BYTES(key, n), equal, MK_BYTES(value, n_value));
}

int mkf_txn_write(struct mk_txn *t, unsigned branch, const struct mkf_surface *s, const uint8_t *op,
                  size_t n, uint64_t lease, char *err)
{
    struct mk_arena arena = {0};
    struct mk_op decoded;
    int rv = mk_decode(&decoded, &mk_op_type, MK_BYTES(op, n), &arena, mkf_fault(err));

    if (rv == 0)
        mk_txn_write(t, branch, mkf_spec(s), &decoded, lease);
    mk_arena_done(&arena);
    return rv;
}

void mkf_txn_get(struct mk_txn *t, unsigned branch, const struct mkf_surface *s, const uint8_t *key,
                 size_t n, bool with_value)
{
    mk_txn_get(t, branch, mkf_spec(s), MK_BYTES(key, n), with_value);
}

int mkf_txn_commit(struct mkf_agent *a, struct mk_bond *b, const struct mk_txn *t, bool certified,
                   uint32_t timeout_ms, struct mkf_bytes *ret, char *err)
{
    struct mk_arena arena = {0};
    struct mk_txn_result result;
    int rv = mk_txn_commit_wait(b, t, certified ? MK_STEP_CERTIFIED : MK_STEP_COMMITTED, timeout_ms,
                                &result, &arena, mkf_fault(err));

    if (rv == 0)
        transactions_lend(a, &mk_txn_result_type, &result, ret);
    mk_arena_done(&arena);
    return rv;
}

struct mk_lease *mkf_lease_open(struct mk_bond *b, uint32_t ttl_ms, uint64_t id)
{
    return mk_lease_open(b, &(struct mk_lease_options){.ttl_ms = ttl_ms, .id = id});
}

void mkf_lease_close(struct mk_lease *l)
{
    mk_lease_close(l);
}

bool mkf_lease_held(const struct mk_lease *l)
{
    return mk_lease_state(l) == MK_LEASE_HELD;
}

int mkf_lease_wait(struct mk_lease *l, uint32_t timeout_ms, uint64_t *ret_id, char *err)
{
    int rv = mk_lease_wait(l, timeout_ms, mkf_fault(err));

    if (rv == 0)
        *ret_id = mk_lease_id(l);
    return rv;
}

int mkf_lease_ttl(struct mkf_agent *a, struct mk_bond *b, uint64_t id, uint32_t timeout_ms,
                  struct mkf_bytes *ret, char *err)
{
    struct mk_lease_info info;
    int rv = mk_lease_ttl_wait(b, id, timeout_ms, &info, mkf_fault(err));

    if (rv == 0)
        transactions_lend(a, &mk_lease_info_type, &info, ret);
    return rv;
}

int mkf_lease_revoke(struct mk_bond *b, uint64_t id, uint32_t timeout_ms, char *err)
{
    return mk_lease_revoke_wait(b, id, timeout_ms, mkf_fault(err));
}

int mkf_lock(struct mk_lease *l, const struct mkf_surface *s, const uint8_t *key, size_t n,
             const uint8_t *value, size_t n_value, uint64_t *ret_token, char *err)
{
    return mk_lock_wait(l, mkf_spec(s), MK_BYTES(key, n), MK_BYTES(value, n_value), 0, ret_token,
                        mkf_fault(err));
}

int mkf_unlock(struct mk_lease *l, const struct mkf_surface *s, const uint8_t *key, size_t n,
               uint32_t timeout_ms, char *err)
{
    return mk_unlock_wait(l, mkf_spec(s), MK_BYTES(key, n), timeout_ms, mkf_fault(err));
}
