/* slot.c - when a slot is due, and how far it has come (lattice.h). */
#include "lattice/lattice.h"

#include <mosaik/keepalive.h>

#define SLOT_MIN_MS 100u
#define KEEPALIVES_A_SLOT 4u /* silence, a ping and a new link must fit into one */

uint64_t lattice_time_ms(const struct lattice_clock *c, uint64_t slot, uint32_t before_ms)
{
    mk_i128_d at = (mk_i128_d)slot * c->slot_ms + c->genesis_ms - before_ms;

    return at < 0 ? 0 : at > UINT64_MAX ? UINT64_MAX : (uint64_t)at;
}

uint64_t lattice_slot_at(const struct lattice_clock *c, uint64_t now_ms, uint32_t before_ms)
{
    return mk_sub_sat(now_ms + before_ms, c->genesis_ms) / c->slot_ms;
}

void lattice_keepalive(struct mk_network *n, const struct lattice_clock *c)
{
    mk_network_keepalive(n, c->slot_ms / KEEPALIVES_A_SLOT);
}

int lattice_times_check(const struct lattice_clock *c, const uint32_t *before_ms, size_t n,
                        const char *names, struct mk_fault *reterr)
{
    if (c->slot_ms < SLOT_MIN_MS)
        return mk_fault(reterr, MK_EMALFORMED, "clock.slot_ms: a slot has at least %u ms",
                        SLOT_MIN_MS);
    for (size_t i = 0; i < n; i++) {
        if (i == 0 ? before_ms[i] > c->slot_ms : before_ms[i] >= before_ms[i - 1])
            return mk_fault(
                reterr, MK_EMALFORMED,
                "times count back from the end of a slot, so they must fall: slot_ms, %s", names);
    }
    return 0;
}

int lattice_range_check(const char *key, unsigned value, unsigned least, unsigned most,
                        struct mk_fault *reterr)
{
    if (value < least || value > most)
        return mk_fault(reterr, MK_EMALFORMED, "%s: it must be %u to %u", key, least, most);
    return 0;
}

const char *lattice_cause_name(uint32_t tag)
{
    return lattice_cause_type.fields[tag].name;
}

int lattice_report_wait(struct mk_bond *b, struct lattice_report *ret, uint64_t slot,
                        uint32_t timeout_ms, struct mk_arena *a, struct mk_fault *reterr)
{
    struct mk_buf query = {0};
    struct mk_outcome outcome;
    int rv;

    mk_buf_put_u64le(&query, slot);
    rv = mk_query_wait(b, &outcome, mk_buf_bytes(&query), MK_READ_LINEAR, timeout_ms, a, reterr);
    mk_buf_done(&query);
    return rv != 0 ? rv : mk_decode(ret, &lattice_report_type, outcome.answer, a, reterr);
}
