/* fees.c - fee limits and offers (fees.h). */
#include "evm/fees.h"

#include <coalition/service.h>
#include <mosaik/files.h>
#include <mosaik/text.h>

#define FEES_FILE_MAX 65536u
#define FEES_REPLACE_MIN_MS 100u
#define FEES_TIP_FACTOR 3u /* beyond this many usual tips, the tip is not what holds it back */
#define FEES_GAS_PRICE_GWEI 100u
#define FEES_FEE_GWEI 50000000u
#define FEES_UNSET (UINT64_MAX - 1)

MK_STRUCT_DEFINE(evm_settings, "AccountSettings", EVM_SETTINGS_TABLE)

static int fees_check_settings(const void *value, struct mk_fault *reterr)
{
    const struct evm_settings *s = value;

    if (s->max_gas_price_gwei == 0 || s->max_fee_gwei == 0)
        return mk_fault(reterr, MK_EMALFORMED, "%s: it must be at least 1",
                        s->max_fee_gwei == 0 ? "max_fee_gwei" : "max_gas_price_gwei");
    if (s->replace_after_ms < FEES_REPLACE_MIN_MS)
        return mk_fault(reterr, MK_EMALFORMED, "replace_after: it must be at least \"100ms\"");
    if (mk_str_starts(s->journal, "~/"))
        return mk_fault(reterr, MK_EMALFORMED, "journal: ~ is not expanded; write the full path");
    return 0;
}

int evm_settings_load(struct mk_env *e, struct evm_settings *ret, const char *account_file,
                      struct mk_arena *a, struct mk_fault *reterr)
{
    static const struct evm_settings defaults = {
        .max_gas_price_gwei = FEES_UNSET, .max_fee_gwei = FEES_UNSET, .replace_after_ms = 36000};
    static const struct coa_form form = {&evm_settings_type, &defaults,
                                         .check = fees_check_settings};
    const char *path = account_file != NULL ? mk_arena_printf(a, "%s.toml", account_file) : NULL;
    struct evm_settings found = defaults;
    struct mk_buf text = {0};
    int rv = 0;

    if (path != NULL && mk_files_exists(e, path, 0)) {
        rv = mk_files_read(e, &text, path, 0, FEES_FILE_MAX, reterr) != 0 ? MK_EINVALID : 0;
        if (rv == 0)
            rv = coa_read(&found, &form, path, mk_buf_str(&text), a, reterr);
    }
    *ret = rv == 0 ? found : defaults;
    mk_buf_done(&text);
    return rv;
}

bool evm_coin_is_ether(uint64_t chain_id)
{
    /* clang-format off */
    static const uint64_t ids[] = {
        1, 5, 17000, 560048, 11155111, /* Ethereum, Goerli, Holesky, Hoodi, Sepolia */
        1337, 31337,                   /* development nodes */
        10, 11155420, 8453, 84532,     /* OP Mainnet and Base, with their test networks */
        42161, 42170, 421614,          /* Arbitrum One, Nova and Sepolia */
        130, 324, 480, 1101,           /* Unichain, ZKsync Era, World Chain, Polygon zkEVM */
        57073, 59144, 81457,           /* Ink, Linea, Blast */
        167000, 534352, 7777777,       /* Taiko, Scroll, Zora */
    };
    /* clang-format on */

    for (size_t i = 0; i < MK_COUNT(ids); i++) {
        if (ids[i] == chain_id)
            return true;
    }
    return false;
}

bool evm_settings_complete(struct evm_settings *io, uint64_t chain_id)
{
    const bool limited = evm_coin_is_ether(chain_id) || io->max_gas_price_gwei != FEES_UNSET ||
                         io->max_fee_gwei != FEES_UNSET;

    if (io->max_gas_price_gwei == FEES_UNSET)
        io->max_gas_price_gwei = FEES_GAS_PRICE_GWEI;
    if (io->max_fee_gwei == FEES_UNSET)
        io->max_fee_gwei = FEES_FEE_GWEI;
    return limited;
}

static evm_wei fees_min(evm_wei a, evm_wei b)
{
    return a < b ? a : b;
}

evm_wei evm_fees_ceiling(const struct evm_settings *s, evm_wei max_fee, uint64_t gas)
{
    evm_wei total = (evm_wei)s->max_fee_gwei * EVM_GWEI;

    if (max_fee != 0)
        total = fees_min(total, max_fee);
    return fees_min((evm_wei)s->max_gas_price_gwei * EVM_GWEI, total / (gas > 0 ? gas : 1));
}

static evm_wei fees_raise(evm_wei old, evm_wei usual)
{
    const evm_wei raised = old + old / 4 + 1;

    return raised > usual ? raised : usual;
}

bool evm_fees_offer(struct evm_tx *io, const struct evm_tx *old, const struct evm_prices *p,
                    evm_wei ceiling)
{
    const evm_wei base = p->dynamic ? fees_min(p->base, ceiling) : 0;
    const evm_wei total = fees_min(p->total, ceiling);
    const evm_wei tip = total > base ? total - base : (evm_wei)p->dynamic;
    const evm_wei cap = 2 * base + tip; /* outlasts five full blocks */

    io->type = p->dynamic ? EVM_TX_DYNAMIC_FEE : EVM_TX_LEGACY;
    io->max_fee = fees_min(old != NULL ? fees_raise(old->max_fee, cap) : cap, ceiling);
    io->max_priority_fee =
        fees_min(old != NULL ? fees_raise(old->max_priority_fee, tip) : tip, io->max_fee);
    if (p->total > ceiling)
        return false;
    if (old == NULL)
        return true;
    if (old->max_priority_fee >= FEES_TIP_FACTOR * tip && old->max_fee >= total)
        return false;
    /* Nodes accept a replacement only if both fees rise by a tenth. */
    return io->max_fee > old->max_fee + old->max_fee / 10 &&
           io->max_priority_fee > old->max_priority_fee + old->max_priority_fee / 10;
}
