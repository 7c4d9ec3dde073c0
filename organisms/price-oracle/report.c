/* report.c - which ticks go to EVM chains, and what members sign for them. */
#include "price-oracle/internal.h"

#include "evm/evm.h"

#include <mosaik/crypto.h>
#include <mosaik/roster.h>
#include <string.h>

const struct mk_surface_spec price_oracle_reports_spec = {.kind = MK_SURFACE_MAP,
                                                          .name = "reports",
                                                          .key = &mk_text_type,
                                                          .value = &price_oracle_report_type};

static void report_put_big_endian(struct mk_buf *out, mk_u128_d number, size_t bytes)
{
    struct evm_word word = evm_word_of(number);

    mk_buf_put(out, word.b + sizeof word.b - bytes, bytes);
}

void price_oracle_evm_digest(uint8_t ret[32], const struct mk_id *surface,
                             const struct mk_id *deployment, const struct price_tick *t)
{
    struct mk_buf message = {0};

    mk_buf_put_str(&message, "mosaik.tick.evm.v1");
    mk_buf_put(&message, surface->b, sizeof surface->b);
    mk_buf_put(&message, deployment->b, sizeof deployment->b);
    report_put_big_endian(&message, t->seq, sizeof t->seq);
    report_put_big_endian(&message, t->timestamp_ms, sizeof t->timestamp_ms);
    report_put_big_endian(&message, (mk_u128_d)t->price.mantissa, sizeof(struct evm_word));
    mk_buf_put_u8(&message, t->price.scale);
    mk_keccak256(ret, mk_buf_bytes(&message));
    mk_buf_done(&message);
}

bool price_oracle_report_due(const struct price_oracle_evm *rule, const struct price_tick *t,
                             const struct price_tick *last)
{
    mk_i128_d moved;

    if (t->stale || last == NULL)
        return !t->stale;
    moved = t->price.mantissa - last->price.mantissa;
    return (moved < 0 ? -moved : moved) * PRICE_ORACLE_BPS >=
               rule->deviation_bps * last->price.mantissa ||
           t->timestamp_ms - last->timestamp_ms >= rule->heartbeat_ms;
}

bool price_oracle_report_get(struct price_oracle_report *ret, const struct price_oracle_machine *m,
                             const struct mk_surfaces *s, unsigned pair, struct mk_arena *arena)
{
    unsigned n_pairs = (unsigned)m->content.pairs.n;
    struct mk_bytes value;
    struct mk_str name;

    if (!m->content.evm.some || pair >= n_pairs)
        return false;
    name = mk_str_of(m->ops.surfaces[pair].name);
    return mk_map_get(s, n_pairs, mk_encode_in(arena, &mk_text_type, &name), &value) == 0 &&
           mk_decode(ret, &price_oracle_report_type, value, arena, NULL) == 0;
}

static void report_put(const struct price_oracle_machine *m, struct mk_apply *a, unsigned pair,
                       const struct price_oracle_report *r)
{
    struct mk_str name = mk_str_of(m->ops.surfaces[pair].name);

    mk_apply_set(a, (unsigned)m->content.pairs.n, &name, r);
}

void price_oracle_report_tick(const struct price_oracle_machine *m, struct mk_apply *a,
                              unsigned pair, const struct price_tick *t)
{
    struct price_oracle_report last;
    bool has_last =
        price_oracle_report_get(&last, m, mk_apply_surfaces(a), pair, mk_apply_arena(a));

    if (m->content.evm.some &&
        price_oracle_report_due(&m->content.evm.v, t, has_last ? &last.tick : NULL))
        report_put(m, a, pair, &(struct price_oracle_report){.tick = *t});
}

bool price_oracle_has_vouched(const struct price_oracle_report *r, const struct mk_peer *peer)
{
    for (size_t i = 0; i < r->vouchers.n; i++)
        if (mk_peer_eq(&r->vouchers.v[i].peer, peer))
            return true;
    return false;
}

/* Only the contract knows the members' addresses, so the machine checks that there is one. */
static bool report_recovers(const struct price_oracle_machine *m, struct mk_apply *a,
                            const struct price_oracle_vouch *v, const struct price_tick *t)
{
    struct mk_id surface = mk_surface_id(&m->ops.surfaces[v->pair], &m->stable_id);
    uint8_t digest[32], signature[sizeof v->signature + 1];
    struct evm_address address;

    price_oracle_evm_digest(digest, &surface, mk_apply_deployment(a), t);
    memcpy(signature, &v->signature, sizeof v->signature);
    signature[sizeof v->signature] = v->v;
    return (v->v == 27 || v->v == 28) && mk_evm_recover(address.b, digest, signature) == 0;
}

int price_oracle_apply_vouch(const struct price_oracle_machine *m, struct mk_apply *a,
                             const struct price_oracle_vouch *v)
{
    struct price_oracle_voucher vouchers[MK_ROSTER_MAX];
    struct price_oracle_report r;
    size_t n = 0;

    if (!price_oracle_report_get(&r, m, mk_apply_surfaces(a), v->pair, mk_apply_arena(a)))
        return mk_refuse(a, "pair: it has no report");
    if (v->seq != r.tick.seq || price_oracle_has_vouched(&r, mk_apply_sender(a))) {
        mk_refuse(a, "seq: no such report waits for the sender's voucher");
        return MK_ESTALE;
    }
    if (!report_recovers(m, a, v, &r.tick))
        return mk_refuse(a, "signature: it recovers no address");
    for (size_t i = 0; i < r.vouchers.n; i++)
        if (mk_roster_has(mk_apply_roster(a), &r.vouchers.v[i].peer))
            vouchers[n++] = r.vouchers.v[i];
    vouchers[n++] = (struct price_oracle_voucher){*mk_apply_sender(a), v->signature, v->v};
    r.vouchers = (struct price_oracle_vouchers){vouchers, n};
    report_put(m, a, v->pair, &r);
    return 0;
}
