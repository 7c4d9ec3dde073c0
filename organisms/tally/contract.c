/* contract.c - the encodings of contract.h, and the digests that the contracts verify. */
#include "tally/contract.h"
#include "tally/escrow.inc"
#include "tally/settlement.inc"

#include <internal/assert.h>

#include <string.h>

#define PAYMENT_TYPE "Payment(address to,uint256 amount)"
#define REFUND_TYPE "Refund(uint64 slot,uint64 number,bytes32 blockHash,Payment[] payments)"
#define CREDIT_TYPE \
    "Credit(bytes32 intent,address origin,uint64 originSlot,address to,uint256 amount)"
#define RELEASE_TYPE "Release(uint64 slot,bytes32 refund,Credit[] credits)"

static struct evm_abi contract_signers(struct evm_abi room[MK_ROSTER_MAX],
                                       struct tally_signers signers)
{
    for (size_t i = 0; i < signers.n; i++)
        room[i] = evm_abi_address(&signers.v[i]);
    return evm_abi_array(room, signers.n);
}

static struct evm_abi contract_signatures(struct tally_signatures signatures, struct mk_arena *a)
{
    struct evm_abi *v = mk_arena_take(a, signatures.n * sizeof *v);

    for (size_t i = 0; i < signatures.n; i++)
        v[i] = evm_abi_bytes(MK_ID_BYTES(&signatures.v[i]));
    return evm_abi_array(v, signatures.n);
}

/** An array of structs, as EIP-712 encodes it. */
static struct evm_abi contract_array_hash(const char *type, struct evm_abi array,
                                          struct mk_arena *a)
{
    struct evm_word all, *hashes = mk_arena_take(a, array.n_items * sizeof *hashes);

    for (size_t i = 0; i < array.n_items; i++)
        hashes[i] = evm_typed_hash(type, array.items[i].items, array.items[i].n_items);
    mk_keccak256(all.b, MK_BYTES(hashes, array.n_items * sizeof *hashes));
    return evm_abi_word(all.b);
}

/* --- the settlement --------------------------------------------------------------------------- */

void tally_contract_create(struct mk_buf *out, const struct tally_content *c)
{
    struct evm_abi signers[MK_ROSTER_MAX] = {0};
    const struct evm_abi args[] = {contract_signers(signers, c->signers),
                                   evm_abi_uint(c->threshold)};

    MK_MUST(evm_unhex(out, MK_STR(LATTICE_SETTLEMENT_BYTECODE)));
    evm_abi_encode(out, args, MK_COUNT(args));
}

static struct evm_abi contract_payments(struct tally_payments payments, struct mk_arena *a)
{
    struct evm_abi *v = mk_arena_take(a, payments.n * sizeof *v);

    for (size_t i = 0; i < payments.n; i++) {
        const struct evm_abi fields[] = {evm_abi_address(&payments.v[i].to),
                                         evm_abi_uint(payments.v[i].amount)};

        v[i] = evm_abi_tuple(mk_arena_copy(a, fields, sizeof fields), MK_COUNT(fields));
    }
    return evm_abi_array(v, payments.n);
}

void tally_contract_settle(struct mk_buf *out, const struct tally_refund *r,
                           struct tally_signatures signatures)
{
    struct mk_arena arena = {0};
    const struct evm_abi args[] = {evm_abi_uint(r->slot), evm_abi_uint(r->number),
                                   evm_abi_word(r->block.b), contract_payments(r->payments, &arena),
                                   contract_signatures(signatures, &arena)};

    evm_abi_call(out, "settle(uint64,uint64,bytes32,(address,uint256)[],bytes[])", args,
                 MK_COUNT(args));
    mk_arena_done(&arena);
}

struct evm_word tally_refund_digest(const struct tally_content *c, const struct tally_refund *r)
{
    struct mk_arena arena = {0};
    const struct evm_abi fields[] = {
        evm_abi_uint(r->slot), evm_abi_uint(r->number), evm_abi_word(r->block.b),
        contract_array_hash(PAYMENT_TYPE, contract_payments(r->payments, &arena), &arena)};

    mk_arena_done(&arena);
    return evm_typed_digest("Lattice", "1", c->chain_id, &c->settlement,
                            evm_typed_hash(REFUND_TYPE PAYMENT_TYPE, fields, MK_COUNT(fields)));
}

/* --- the escrow ------------------------------------------------------------------------------- */

void tally_escrow_create(struct mk_buf *out, const struct tally_content *c,
                         struct tally_signers ledger, unsigned threshold)
{
    struct evm_abi signers[MK_ROSTER_MAX] = {0};
    const struct evm_abi args[] = {evm_abi_address(&c->settlement),
                                   contract_signers(signers, ledger), evm_abi_uint(threshold)};

    MK_MUST(evm_unhex(out, MK_STR(LATTICE_ESCROW_BYTECODE)));
    evm_abi_encode(out, args, MK_COUNT(args));
}

static struct evm_abi contract_member(const struct mk_member_id *member)
{
    struct evm_address address;

    memcpy(address.b, member->b, sizeof address.b);
    return evm_abi_address(&address);
}

static struct evm_abi contract_credits(struct tally_credits credits, struct mk_arena *a)
{
    struct evm_abi *v = mk_arena_take(a, credits.n * sizeof *v);

    for (size_t i = 0; i < credits.n; i++) {
        const struct lattice_origin *o = &credits.v[i].origin;
        const struct evm_abi fields[] = {evm_abi_word(o->intent.b), contract_member(&o->member),
                                         evm_abi_uint(o->slot), evm_abi_address(&o->user),
                                         evm_abi_uint(credits.v[i].amount)};

        v[i] = evm_abi_tuple(mk_arena_copy(a, fields, sizeof fields), MK_COUNT(fields));
    }
    return evm_abi_array(v, credits.n);
}

void tally_escrow_release(struct mk_buf *out, const struct tally_release *r,
                          struct tally_signatures ledger)
{
    struct mk_arena arena = {0};
    const struct evm_abi args[] = {evm_abi_uint(r->slot), contract_credits(r->credits, &arena),
                                   contract_signatures(r->signatures, &arena),
                                   contract_signatures(ledger, &arena)};

    evm_abi_call(out, "release(uint64,(bytes32,address,uint64,address,uint256)[],bytes[],bytes[])",
                 args, MK_COUNT(args));
    mk_arena_done(&arena);
}

struct evm_word tally_release_digest(const struct tally_release *r)
{
    struct mk_arena arena = {0};
    const struct evm_abi fields[] = {
        evm_abi_uint(r->slot), evm_abi_word(r->refund.b),
        contract_array_hash(CREDIT_TYPE, contract_credits(r->credits, &arena), &arena)};

    mk_arena_done(&arena);
    return evm_typed_digest("Escrow", "1", r->chain_id, &r->escrow,
                            evm_typed_hash(RELEASE_TYPE CREDIT_TYPE, fields, MK_COUNT(fields)));
}
