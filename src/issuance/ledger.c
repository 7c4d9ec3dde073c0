/* ledger.c - see ledger.h. */
#include "issuance/ledger.h"

#include <stdio.h>
#include <string.h>

#define SHARD_MAX (MK_ISSUED_MAX / MK_LEDGER_SHARDS)
_Static_assert(SHARD_MAX * sizeof(struct mk_issued) < MK_NOTE_MAX, "a shard fits a note");

static const char *ledger_name(unsigned shard, char out[MK_NOTE_NAME_MAX])
{
    snprintf(out, MK_NOTE_NAME_MAX, "issued-%u", shard);
    return out;
}

unsigned mk_ledger_shard_of(const struct mk_peer *bearer)
{
    return bearer->b[0] % MK_LEDGER_SHARDS;
}

static int ledger_load(struct mk_ledger *l, unsigned shard)
{
    struct mk_ledger_shard *s = &l->shards[shard];
    struct mk_issued_list stored = {0};
    char name[MK_NOTE_NAME_MAX];
    struct mk_arena arena = {0};
    struct mk_buf bytes = {0};
    int rv = mk_notes_get(l->notes, ledger_name(shard, name), &bytes);

    if (rv == 0)
        rv = mk_decode(&stored, &mk_issued_list_type, mk_buf_bytes(&bytes), &arena, NULL);
    if (rv == 0 || rv == MK_ENOTFOUND) {
        s->v = mk_alloc((stored.n + 1) * sizeof *s->v);
        for (; s->n < stored.n; s->n++)
            s->v[s->n] = stored.v[s->n];
        rv = 0;
    }
    mk_buf_done(&bytes);
    mk_arena_done(&arena);
    return rv;
}

int mk_ledger_read(struct mk_ledger *l, struct mk_issued_list *ret, unsigned shard, uint64_t now_s,
                   struct mk_fault *reterr)
{
    struct mk_ledger_shard *s = &l->shards[shard];
    int rv = s->v == NULL ? ledger_load(l, shard) : 0;
    size_t kept = 0;

    if (rv != 0)
        return mk_fault(reterr, rv, "it cannot read its records: %s", mk_strerror(rv));
    /* The expired ones only move to the end, since the clock may be wrong. They go with the next
     * ticket, whose asker has confirmed the time. */
    for (size_t i = 0; i < s->n; i++) {
        const struct mk_issued record = s->v[i];

        if (record.exp > now_s) {
            s->v[i] = s->v[kept];
            s->v[kept++] = record;
        }
    }
    *ret = (struct mk_issued_list){s->v, kept};
    return 0;
}

static int ledger_insert(struct mk_ledger_shard *s, const struct mk_issued *t,
                         struct mk_fault *reterr)
{
    size_t of_bearer = 0;

    for (const struct mk_issued *r = s->v; r < s->v + s->n; r++) {
        of_bearer += mk_peer_eq(&r->sub, &t->sub);
        if (memcmp(&r->jti, &t->jti, sizeof r->jti) != 0)
            continue;
        if (mk_id_eq(&r->aud, &t->aud) && r->read == t->read && r->write == t->write &&
            r->exp == t->exp)
            return 0;
        return mk_fault(reterr, MK_EREFUSED, "jti: another ticket has it");
    }
    if (of_bearer >= MK_ISSUED_BEARER_MAX)
        return mk_fault(reterr, MK_EREFUSED,
                        "this peer has %u unexpired tickets already; use one of those",
                        MK_ISSUED_BEARER_MAX);
    if (s->n >= SHARD_MAX)
        return mk_fault(reterr, MK_EREFUSED, "its records are full until some tickets expire");
    s->v = mk_realloc(s->v, (s->n + 1) * sizeof *s->v);
    s->v[s->n++] = *t;
    return 0;
}

int mk_ledger_add(struct mk_ledger *l, struct mk_note *note, const struct mk_issued *tickets,
                  size_t n, uint64_t now_s, struct mk_fault *reterr)
{
    const unsigned shard = mk_ledger_shard_of(&tickets->sub);
    struct mk_ledger_shard *s = &l->shards[shard];
    char name[MK_NOTE_NAME_MAX];
    struct mk_issued_list list;
    struct mk_buf bytes = {0};
    int rv = mk_ledger_read(l, &list, shard, now_s, reterr);

    if (rv != 0)
        return rv;
    s->n = list.n;
    for (size_t i = 0; rv == 0 && i < n; i++)
        rv = ledger_insert(s, &tickets[i], reterr);
    if (rv != 0)
        return rv;
    mk_encode(&bytes, &mk_issued_list_type, &(struct mk_issued_list){s->v, s->n});
    mk_notes_put(l->notes, note, ledger_name(shard, name), mk_buf_bytes(&bytes));
    mk_buf_done(&bytes);
    return 0;
}

struct mk_cap mk_ledger_cap(struct mk_ledger *l, uint64_t now_s)
{
    struct mk_cap cap = {"tickets_in_fullest_shard", 0, SHARD_MAX,
                         .remedy = "issue tickets with shorter lives, or tighten the issuer's acl"};
    struct mk_issued_list list;

    for (unsigned i = 0; i < MK_LEDGER_SHARDS; i++) {
        if (mk_ledger_read(l, &list, i, now_s, NULL) == 0)
            cap.used = mk_max(cap.used, list.n);
    }
    return cap;
}

void mk_ledger_done(struct mk_ledger *l)
{
    mk_notes_close(l->notes);
    for (unsigned i = 0; i < MK_LEDGER_SHARDS; i++)
        mk_free(l->shards[i].v);
}
