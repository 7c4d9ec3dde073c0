/* contract.c - the encodings of contract.h, and the digest that the contract verifies. */
#include "tally/contract.h"
#include "tally/settlement.inc"

#define PAYMENT_TYPE "Payment(address to,uint256 amount)"
#define REFUND_TYPE "Refund(uint64 slot,uint64 number,bytes32 blockHash,Payment[] payments)"

void tally_contract_create(struct mk_buf *out, const struct tally_content *c)
{
    struct evm_abi signers[MK_ROSTER_MAX] = {0};
    const struct evm_abi args[] = {evm_abi_array(signers, c->signers.n),
                                   evm_abi_uint(c->threshold)};

    for (size_t i = 0; i < c->signers.n; i++)
        signers[i] = evm_abi_address(&c->signers.v[i]);
    evm_unhex(out, MK_STR(LATTICE_SETTLEMENT_BYTECODE));
    evm_abi_encode(out, args, MK_COUNT(args));
}

static struct evm_abi contract_payment(const struct tally_payment *p, struct mk_arena *a)
{
    const struct evm_abi fields[] = {evm_abi_address(&p->to), evm_abi_uint(p->amount)};

    return evm_abi_tuple(mk_arena_copy(a, fields, sizeof fields), MK_COUNT(fields));
}

void tally_contract_settle(struct mk_buf *out, const struct tally_refund *r,
                           struct tally_signatures signatures)
{
    struct mk_arena arena = {0};
    struct evm_abi *payments = mk_arena_take(&arena, r->payments.n * sizeof *payments);
    struct evm_abi *signed_by = mk_arena_take(&arena, signatures.n * sizeof *signed_by);
    const struct evm_abi args[] = {evm_abi_uint(r->slot), evm_abi_uint(r->number),
                                   evm_abi_word(r->block.b), evm_abi_array(payments, r->payments.n),
                                   evm_abi_array(signed_by, signatures.n)};

    for (size_t i = 0; i < r->payments.n; i++)
        payments[i] = contract_payment(&r->payments.v[i], &arena);
    for (size_t i = 0; i < signatures.n; i++)
        signed_by[i] = evm_abi_bytes(MK_ID_BYTES(&signatures.v[i]));
    evm_abi_call(out, "settle(uint64,uint64,bytes32,(address,uint256)[],bytes[])", args,
                 MK_COUNT(args));
    mk_arena_done(&arena);
}

static struct evm_abi contract_payments_hash(struct tally_payments payments)
{
    struct mk_arena arena = {0};
    struct evm_word all, *hashes = mk_arena_take(&arena, payments.n * sizeof *hashes);

    for (size_t i = 0; i < payments.n; i++) {
        const struct evm_abi p = contract_payment(&payments.v[i], &arena);

        hashes[i] = evm_typed_hash(PAYMENT_TYPE, p.items, p.n_items);
    }
    mk_keccak256(all.b, MK_BYTES(hashes, payments.n * sizeof *hashes));
    mk_arena_done(&arena);
    return evm_abi_word(all.b);
}

struct evm_word tally_refund_digest(const struct tally_content *c, const struct tally_refund *r)
{
    const struct evm_abi fields[] = {evm_abi_uint(r->slot), evm_abi_uint(r->number),
                                     evm_abi_word(r->block.b), contract_payments_hash(r->payments)};

    return evm_typed_digest("Lattice", "1", c->chain_id, &c->settlement,
                            evm_typed_hash(REFUND_TYPE PAYMENT_TYPE, fields, MK_COUNT(fields)));
}
