/* screen.c - leaves out what is plainly invalid, which saves the search for it at the node, and
 * what a node's simulation lets pass (executor.h). */
#include "atelier/executor.h"

/* What a transaction may declare. geth's simulation does not check the upper bound. */
#define OSAKA_GAS_MIN 21000u
#define OSAKA_GAS_MAX (1u << 24)     /* EIP-7825 */
#define AMSTERDAM_GAS_MIN 12000u     /* EIP-2780 */
#define AMSTERDAM_GAS_MAX UINT32_MAX /* EIP-8037 */

MK_CHOICE_DEFINE(atelier_why, ATELIER_WHY_TABLE)
MK_STRUCT_DEFINE(atelier_account, "AtelierAccount", ATELIER_ACCOUNT_TABLE)

void atelier_leave_out(struct atelier_run *r, size_t i, enum atelier_why_number why)
{
    const bool order = i < r->list.orders.n;
    const size_t end = order ? i + 1 : atelier_list_len(&r->list);

    for (i = order ? i : r->list.orders.n; i < end; i++) {
        r->left_out[why] += lattice_bit(r->built.kept, i);
        r->kept[i / 8] &= (uint8_t)~(1u << (i % 8));
    }
}

/** An authorization uses up its signer's nonce, as a transaction does. */
static void screen_authorize(struct atelier_executor *x, const struct evm_tx *tx)
{
    struct mk_reader list = {tx->authorizations.p, tx->authorizations.n};

    while (list.n > 0) {
        const struct evm_authorization a = evm_authorization_next(&list);
        struct atelier_account *account = NULL;
        struct evm_address signer;

        if (evm_authorization_signer(&signer, &a, tx->chain_id) == 0)
            account = coa_table_find(&x->accounts, &signer);
        if (account != NULL && account->next == a.nonce)
            account->next++;
    }
}

static enum atelier_why_number screen_charge(struct atelier_executor *x, size_t i)
{
    struct atelier_account *from =
        coa_table_find(&x->accounts, &atelier_list_at(&x->run.list, i)->sender);
    const struct evm_tx *tx = &x->run.txs[i];
    /* A bundle may pass on what it has just won, so its values are left to the simulation. */
    const evm_wei value = i < x->run.list.orders.n ? tx->value : 0;

    if (tx->nonce != from->next ||
        (x->content->payer && evm_address_eq(&from->address, &x->payer.address)))
        return atelier_why_nonce;
    if (tx->max_fee < x->run.base_fee || tx->max_fee < tx->max_priority_fee)
        return atelier_why_fee;
    if (value > from->left || tx->max_fee > (from->left - value) / tx->gas)
        return atelier_why_balance;
    from->left -= value + tx->max_fee * tx->gas;
    from->next++;
    screen_authorize(x, tx);
    return atelier_why_kept;
}

static bool screen_is_in_bounds(const struct atelier_run *r, uint64_t gas)
{
    return r->amsterdam ? gas >= AMSTERDAM_GAS_MIN && gas <= AMSTERDAM_GAS_MAX
                        : gas >= OSAKA_GAS_MIN && gas <= OSAKA_GAS_MAX;
}

static bool screen_has_room(const struct atelier_content *c, bool order, uint64_t used,
                            uint64_t gas)
{
    const mk_u128_d total = (mk_u128_d)used + gas;

    if (order)
        return gas <= c->gas_limit / 8 && total <= c->gas_limit / 4 * 3;
    return total + (c->payer ? ATELIER_TAIL * ATELIER_TRANSFER_GAS : 0) <= c->gas_limit;
}

void atelier_screen(struct atelier_executor *x)
{
    struct atelier_run *r = &x->run;
    uint64_t used = 0;

    for (size_t i = 0; i < x->accounts.n; i++) {
        struct atelier_account *a = coa_table_at(&x->accounts, i);

        a->next = a->nonce;
        a->left = a->balance;
    }
    for (size_t i = 0; i < r->tried; i++) {
        enum atelier_why_number why = atelier_why_kept;
        const uint64_t gas = r->txs[i].gas;

        if (!lattice_bit(r->built.kept, i))
            continue;
        if (!screen_is_in_bounds(r, gas) ||
            !screen_has_room(x->content, i < r->list.orders.n, used, gas))
            why = atelier_why_gas;
        else if (x->rpc_url != NULL)
            why = screen_charge(x, i);
        if (why == atelier_why_kept)
            used += gas;
        else
            atelier_leave_out(r, i, why);
    }
    if (!atelier_list_satisfies(&r->list, r->built.kept))
        atelier_leave_out(r, r->list.orders.n, atelier_why_depends_on);
}
