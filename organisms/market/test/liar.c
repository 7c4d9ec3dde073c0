/* liar.c - linked into the program with --wrap, it makes committee members that agree with each
 * other and break the rules: they overcharge for lots of two units, and alter every card. */
#include "market/market.h"

__typeof__(market_clear) __real_market_clear, __wrap_market_clear;
__typeof__(mk_map_insert) __real_mk_map_insert, __wrap_mk_map_insert;

void __wrap_market_clear(struct market_record *r, struct mk_arena *arena)
{
    struct market_record raised = *r;

    raised.posted.reserve += r->posted.units == 2;
    __real_market_clear(&raised, arena);
    r->cleared = raised.cleared;
}

int __wrap_mk_map_insert(struct mk_apply *a, unsigned surface, struct mk_bytes key,
                         struct mk_bytes value, bool *ret_changed)
{
    uint8_t *altered = mk_memdup(value.p, value.n);
    int rv;

    altered[0] ^= surface == MARKET_SETTLEMENTS;
    rv = __real_mk_map_insert(a, surface, key, MK_BYTES(altered, value.n), ret_changed);
    mk_free(altered);
    return rv;
}
