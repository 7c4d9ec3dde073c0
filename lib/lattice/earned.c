/* earned.c - see earned.h. */
#include "lattice/earned.h"

json_t *tally_contract_earned(const struct evm_address *settlement)
{
    json_t *params = evm_json_call(settlement, "earned()", NULL, 0);
    json_t *call = json_incref(json_array_get(params, 0));

    json_decref(params);
    return call;
}
