/* read_transactions.c - read transactions and their look-ups (ffi.h). ranges.c has their pages. */
#include "ffi/private.h"

#include <internal/cause.h>
#include <mosaik/read_transaction.h>

/* The caller owns it before the transaction has begun, so an abandoned wait leaks nothing. */
struct mkf_read {
    struct mk_bond *bond;
    struct mk_read_transaction *transaction;
    struct mk_read_beginning beginning;
    mkf_done *done;
    void *arg;
};

struct mkf_read *mkf_read_new(struct mk_bond *b)
{
    struct mkf_read *r = mk_alloc(sizeof *r);

    r->bond = b;
    return r;
}

void mkf_read_close(struct mkf_read *r)
{
    mk_read_end(r->transaction);
    mk_free(r);
}

struct mk_read_transaction *mkf_read_transaction(const struct mkf_read *r)
{
    return r->transaction;
}

static void reading_put_moment(struct mk_buf *out, const struct mk_read_transaction *t)
{
    const struct mk_read_moment *m = mk_read_moment(t);

    mk_put_varint(out, m->entry);
    mk_put_varint(out, m->time_ms);
    mkf_put_sized(out, m->proof);
    mk_encode(out, &mk_read_versions_type, &m->versions);
}

int mkf_read_wait(struct mkf_agent *a, struct mkf_read *r, bool with_proof, uint32_t timeout_ms,
                  struct mkf_bytes *ret, char *err)
{
    struct mk_buf out = {0};
    const int rv =
        mk_read_begin_wait(r->bond, &r->transaction,
                           &(struct mk_read_request){timeout_ms, with_proof}, mkf_fault(err));

    if (rv != 0)
        return rv;
    reading_put_moment(&out, r->transaction);
    mkf_lend(a, mk_buf_bytes(&out), ret);
    mk_buf_done(&out);
    return 0;
}

static void reading_begun(struct mk_read_beginning *x, int status, struct mk_read_transaction *t,
                          const struct mk_fault *fault)
{
    struct mkf_read *r = mk_container_of(x, struct mkf_read, beginning);
    struct mk_buf out = {0};

    r->transaction = t;
    if (status == 0)
        reading_put_moment(&out, t);
    mkf_finish(r->done, r->arg, status, &out, fault);
}

int mkf_read_begin(struct mkf_read *r, bool with_proof, uint32_t timeout_ms, mkf_done *done,
                   void *arg, char *err)
{
    int rv;

    r->beginning.cb = reading_begun;
    r->done = done;
    r->arg = arg;
    rv = mk_read_begin(r->bond, &r->beginning, &(struct mk_read_request){timeout_ms, with_proof});
    if (rv == MK_ENOTSUP)
        return mk_fault_for(mkf_fault(err), rv, MK_CAUSE_NOT_CERTIFIED,
                            "replicas hold no read transactions; connect to the members");
    return mkf_begun(rv, err);
}

int mkf_read_version(const struct mkf_read *r, const struct mkf_surface *s, uint64_t *ret,
                     char *err)
{
    const struct mk_surface_spec *spec = mkf_spec(s);
    const int rv = mk_read_version_of(r->transaction, ret, spec);

    if (rv == MK_ESTALE)
        return mk_fault_for(mkf_fault(err), rv, MK_CAUSE_TRANSACTION_ENDED,
                            "the read transaction has ended with its connection; begin another");
    if (rv != 0)
        return mk_fault_for(
            mkf_fault(err), MK_EREFUSED, MK_CAUSE_NO_SURFACE,
            "this component has no collection \"%s\" with these types, or it is closed",
            spec->name);
    return 0;
}

/* --- keys ------------------------------------------------------------------------------------- */

static void reading_put_entry(struct mk_buf *out, const struct mk_read_entry *e)
{
    mkf_put_sized(out, e->proof);
    mk_encode(out, &mk_opt_blob_type, &(struct mk_opt_blob){e->present, e->value});
}

int mkf_read_lookup(struct mkf_agent *a, struct mkf_read *r, const struct mkf_surface *s,
                    const uint8_t *key, size_t n, bool with_proof, uint32_t timeout_ms,
                    struct mkf_bytes *ret, char *err)
{
    const struct mk_key_request request = {MK_BYTES(key, n), timeout_ms, with_proof};
    struct mk_arena arena = {0};
    struct mk_buf out = {0};
    struct mk_read_entry entry;
    const int rv =
        mk_read_lookup_wait(r->transaction, &entry, mkf_spec(s), &request, &arena, mkf_fault(err));

    if (rv == 0) {
        reading_put_entry(&out, &entry);
        mkf_lend(a, mk_buf_bytes(&out), ret);
    }
    mk_buf_done(&out);
    mk_arena_done(&arena);
    return rv;
}

struct reading_key {
    struct mk_key_reading reading;
    mkf_done *done;
    void *arg;
};

static void reading_key_cb(struct mk_key_reading *reading, int status,
                           const struct mk_read_entry *entry, const struct mk_fault *fault)
{
    struct reading_key *k = mk_container_of(reading, struct reading_key, reading);
    struct mk_buf out = {0};

    if (status == 0)
        reading_put_entry(&out, entry);
    mkf_finish(k->done, k->arg, status, &out, fault);
    mk_free(k);
}

int mkf_read_lookup_begin(struct mkf_read *r, const struct mkf_surface *s, const uint8_t *key,
                          size_t n, bool with_proof, uint32_t timeout_ms, mkf_done *done, void *arg,
                          char *err)
{
    const struct mk_key_request request = {MK_BYTES(key, n), timeout_ms, with_proof};
    struct reading_key *k = mk_alloc(sizeof *k);
    int rv;

    *k = (struct reading_key){{reading_key_cb}, done, arg};
    rv = mk_read_lookup(r->transaction, &k->reading, mkf_spec(s), &request, mkf_fault(err));
    if (rv != 0)
        mk_free(k);
    return rv;
}
