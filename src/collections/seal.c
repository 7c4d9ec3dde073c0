/* seal.c - see seal.h. */
#include "collections/seal.h"

#include "base/assert.h"

#include <inttypes.h>
#include <string.h>

#define SEAL_TAG "mosaik.seal.v1"
#define SEAL_LOG_TAG "mosaik.log.v1"

MK_STRUCT_DEFINE(mk_log_point, "LogPoint", MK_LOG_POINT_TABLE)
MK_STRUCT_DEFINE(mk_log_seal, "Seal", MK_LOG_SEAL_TABLE)
MK_STRUCT_DEFINE(mk_sealed, "Sealed", MK_SEALED_TABLE)

void mk_sealed_copy(struct mk_sealed_copy *ret, const struct mk_sealed *s)
{
    MK_ASSERT(s->signatures.n <= MK_ROSTER_MAX); /* the type's limit */
    ret->point = s->point;
    ret->n = s->signatures.n;
    for (size_t i = 0; i < ret->n; i++)
        ret->v[i] = s->signatures.v[i];
}

struct mk_sealed mk_sealed_of(const struct mk_sealed_copy *c)
{
    return (struct mk_sealed){c->point, {c->v, c->n}};
}

struct mk_id mk_log_hash(const struct mk_id *previous, uint64_t index, const struct mk_id *entry)
{
    struct mk_hasher h;

    mk_hasher_init(&h);
    mk_hasher_put(&h, SEAL_LOG_TAG, sizeof SEAL_LOG_TAG - 1);
    mk_hasher_put(&h, previous->b, sizeof previous->b);
    mk_hasher_put_u64le(&h, index);
    mk_hasher_put(&h, entry->b, sizeof entry->b);
    return mk_hasher_end(&h);
}

bool mk_log_point_eq(const struct mk_log_point *a, const struct mk_log_point *b)
{
    return a->index == b->index && a->epoch == b->epoch && mk_id_eq(&a->log, &b->log) &&
           mk_id_eq(&a->state, &b->state) && mk_id_eq(&a->deployment, &b->deployment);
}

static void seal_message(struct mk_buf *out, const struct mk_log_point *p)
{
    mk_buf_put_str(out, SEAL_TAG);
    mk_encode(out, &mk_log_point_type, p);
}

void mk_log_point_sign(const struct mk_key *key, const struct mk_log_point *p,
                       struct mk_signature *ret)
{
    struct mk_buf m = {0};

    seal_message(&m, p);
    mk_sign(key, mk_buf_bytes(&m), ret);
    mk_buf_done(&m);
}

int mk_log_point_verify(const struct mk_log_point *p, const struct mk_peer *peer,
                        const struct mk_signature *s)
{
    struct mk_buf m = {0};
    int rv;

    seal_message(&m, p);
    rv = mk_verify(peer, mk_buf_bytes(&m), s);
    mk_buf_done(&m);
    return rv;
}

int mk_sealed_check(const struct mk_sealed *s, const struct mk_roster *roster,
                    const struct mk_trust *trust, struct mk_fault *reterr)
{
    const struct mk_peer_signature *v = s->signatures.v;
    size_t quorum = mk_trust_quorum(trust, roster);

    if (!mk_id_eq(&s->point.deployment, &roster->deployment) || s->point.epoch != roster->epoch)
        return mk_fault(reterr, MK_ESIGNATURE, "seals: not of epoch %" PRIu64 " of this deployment",
                        roster->epoch);
    if (s->signatures.n < quorum)
        return mk_fault(reterr, MK_ESIGNATURE, "seals: %zu of the %zu that are needed",
                        s->signatures.n, quorum);
    for (size_t i = 0; i < s->signatures.n; i++)
        if ((i > 0 && mk_peer_cmp(&v[i - 1].peer, &v[i].peer) >= 0) ||
            !mk_roster_has(roster, &v[i].peer) ||
            mk_log_point_verify(&s->point, &v[i].peer, &v[i].signature) != 0)
            return mk_fault(reterr, MK_ESIGNATURE, "seals: that of %.16s does not count",
                            MK_HEX(&v[i].peer));
    return 0;
}

struct mk_id mk_log_surface(void)
{
    return mk_hash(MK_BYTES(SEAL_LOG_TAG, sizeof SEAL_LOG_TAG - 1));
}

const struct mk_head *mk_change_end_head(const struct mk_roster_change *c)
{
    struct mk_id surface = mk_log_surface();

    for (size_t i = 0; i < c->heads.n; i++)
        if (mk_id_eq(&c->heads.v[i].surface, &surface))
            return &c->heads.v[i];
    return NULL;
}

bool mk_change_end(const struct mk_roster_change *c, struct mk_log_point *ret)
{
    const struct mk_head *h = mk_change_end_head(c);

    if (h != NULL)
        *ret = (struct mk_log_point){h->deployment, h->epoch, h->index, h->commit, h->state};
    return h != NULL;
}
