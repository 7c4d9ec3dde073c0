/* failures.c - see failures.h. */
#include "organism/failures.h"
#include "organism/definition.h"

#include <internal/apply.h>
#include <mosaik/roster.h>

#include <string.h>

void organism_failures_add(struct organism_failures *f, const struct mk_apply *a,
                           struct mk_bytes input)
{
    struct mk_hasher h;

    mk_hasher_init(&h);
    mk_hasher_put(&h, f->hash.b, sizeof f->hash.b);
    mk_hasher_put_u64le(&h, mk_apply_index(a));
    mk_hasher_put(&h, input.p, input.n);
    f->hash = mk_hasher_end(&h);
    f->count++;
    f->last_ms = mk_apply_time_ms(a);
}

static bool failures_awaits(const struct organism_poll *p, const struct mk_peer *member)
{
    for (unsigned i = 0; i < p->n_reporters; i++)
        if (mk_peer_eq(&p->reporters[i], member))
            return false;
    return p->index != 0 && p->n_reporters < MK_ROSTER_MAX;
}

static void failures_count_report(struct organism_failures *f, struct mk_apply *a,
                                  struct mk_bytes hash)
{
    const size_t half = mk_apply_roster(a)->peers.n / 2;
    struct organism_poll *p = &f->poll;

    p->reporters[p->n_reporters++] = *mk_apply_sender(a);
    p->n_agreeing += mk_bytes_eq(hash, MK_BYTES(p->hash.b, sizeof p->hash.b));
    if (p->n_reporters - p->n_agreeing > half) {
        mk_apply_halt(a, "other rules failed here than on most members; restart with the code "
                         "that they ran at the time");
    } else if (p->n_agreeing > half && !mk_id_eq(&f->settled, &p->hash)) {
        f->settled = p->hash;
        mk_apply_compact(a);
    }
}

/* The outcome must not depend on the poll, which a restored member does not know. */
int organism_failures_apply(struct organism_failures *f, struct mk_apply *a, uint64_t tag,
                            struct mk_reader in)
{
    if (!mk_roster_has(mk_apply_roster(a), mk_apply_sender(a)))
        return mk_refuse(a, "sender: only members compare their failures");
    if (tag == ORGANISM_TAG_POLL)
        f->poll = (struct organism_poll){mk_apply_index(a), mk_apply_time_ms(a), f->hash};
    else if (mk_read_varint(&in) == f->poll.index && failures_awaits(&f->poll, mk_apply_sender(a)))
        failures_count_report(f, a, MK_BYTES(in.p, in.n));
    return 0;
}

void organism_failures_next(const struct organism_failures *f, struct mk_buf *out,
                            const struct mk_peer *self, uint64_t polled_before_ms)
{
    if (failures_awaits(&f->poll, self)) {
        mk_put_varint(out, ORGANISM_TAG_REPORT);
        mk_put_varint(out, f->poll.index);
        mk_buf_put(out, f->poll.hash.b, sizeof f->poll.hash.b);
    } else if (!mk_id_eq(&f->hash, &f->settled) && f->poll.time_ms < polled_before_ms) {
        mk_put_varint(out, ORGANISM_TAG_POLL);
    }
}

void organism_failures_save(const struct organism_failures *f, struct mk_buf *out)
{
    mk_put_varint(out, f->count);
    mk_buf_put(out, f->hash.b, sizeof f->hash.b);
}

void organism_failures_load(struct organism_failures *f, struct mk_reader *in)
{
    struct mk_bytes hash;

    *f = (struct organism_failures){.count = mk_read_varint(in)};
    hash = mk_read_bytes(in, sizeof f->hash.b);
    if (!in->failed)
        memcpy(f->hash.b, hash.p, hash.n);
    f->settled = f->hash;
}
