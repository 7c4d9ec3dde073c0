/* signatures.c - see signatures.h. */
#include "tally/signatures.h"

_Static_assert(MK_ROSTER_MAX <= 64, "each signer has a bit of a u64");

uint64_t tally_signer_bit(struct tally_signers signers, const struct evm_address *who)
{
    for (size_t i = 0; i < signers.n; i++) {
        if (evm_address_eq(&signers.v[i], who))
            return 1ull << i;
    }
    return 0;
}

uint64_t tally_signature_bit(struct tally_signers signers, const struct evm_word *digest,
                             const struct lattice_ecdsa *signature)
{
    struct evm_address signer;

    return mk_evm_recover(signer.b, digest->b, signature->b) == 0
               ? tally_signer_bit(signers, &signer)
               : 0;
}

int tally_signature_check(struct mk_apply *a, uint64_t signed_bits, uint64_t bit)
{
    if (bit == 0)
        return mk_refuse(a, "attest: by no signer");
    return (signed_bits & bit) != 0 ? mk_refuse(a, "attest: this signer has signed") : 0;
}

struct tally_signatures tally_signatures_with(struct tally_signatures list, uint64_t signed_bits,
                                              uint64_t bit, const struct lattice_ecdsa *signature,
                                              struct mk_arena *a)
{
    struct lattice_ecdsa *v = mk_arena_take(a, (list.n + 1) * sizeof *v);
    const size_t rank = (size_t)__builtin_popcountll(signed_bits & (bit - 1));

    for (size_t i = 0, old = 0; i <= list.n; i++)
        v[i] = i == rank || old == list.n ? *signature : list.v[old++];
    return (struct tally_signatures){v, list.n + 1};
}
