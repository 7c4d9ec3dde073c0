/* report.c - which ticks go to EVM chains, and what members sign for them. */
#include "price-oracle/price_oracle.h"

#include "evm/evm.h"

#include <mosaik/crypto.h>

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
