/* record.c - the signed records of lattice.h. */
#include "lattice/lattice.h"

#include <mosaik/driver.h>

#include <stdio.h>

#define TAG_MAX 64u

struct record_tail {
    struct mk_peer peer;
    struct mk_signature signature;
};

static struct record_tail *record_tail(const struct mk_type *t, const void *record)
{
    return (struct record_tail *)((uintptr_t)record + t->fields[t->n_fields - 2].offset);
}

static const char *record_tag(char out[TAG_MAX], const char *organism, const struct mk_type *t)
{
    snprintf(out, TAG_MAX, "%s.%c%s.v1", organism, t->name[0] - 'A' + 'a', t->name + 1);
    return out;
}

const struct mk_peer *lattice_record_peer(const struct mk_type *t, const void *record)
{
    return &record_tail(t, record)->peer;
}

void lattice_record_message(struct mk_buf *out, const char *organism,
                            const struct mk_id *deployment, const struct mk_type *t,
                            const void *record)
{
    char tag[TAG_MAX];

    mk_signed_message(out, t, record, record_tag(tag, organism, t), deployment);
}

void lattice_record_sign(struct lattice_signer by, const char *organism,
                         const struct mk_id *deployment, const struct mk_type *t, void *record)
{
    struct record_tail *tail = record_tail(t, record);
    struct mk_buf b = {0};
    char tag[TAG_MAX];

    if (by.key != NULL) {
        tail->peer = by.key->peer;
        mk_sign_value(t, record, record_tag(tag, organism, t), deployment, by.key);
    } else {
        tail->peer = *mk_network_peer(by.network);
        mk_encode(&b, t, record);
        b.n -= sizeof tail->signature;
        mk_network_sign(by.network, record_tag(tag, organism, t), deployment, mk_buf_bytes(&b),
                        &tail->signature);
    }
    mk_buf_done(&b);
}

struct mk_id lattice_record_id(const char *organism, const struct mk_id *deployment,
                               const struct mk_type *t, const void *record)
{
    struct mk_buf b = {0};
    struct mk_id id;

    lattice_record_message(&b, organism, deployment, t, record);
    id = mk_hash(mk_buf_bytes(&b));
    mk_buf_done(&b);
    return id;
}

int lattice_record_verify(const char *organism, const struct mk_id *deployment,
                          const struct mk_type *t, const void *record)
{
    char tag[TAG_MAX];

    return mk_verify_value(t, record, record_tag(tag, organism, t), deployment,
                           lattice_record_peer(t, record));
}
