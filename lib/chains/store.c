/* store.c - validating and applying light client updates. The functions follow those of the
 * consensus specifications' sync protocol, whose names the comments give. */
#include "chains/beacon.h"

#include <inttypes.h>
#include <mosaik/crypto.h>
#include <string.h>

#define DOMAIN_SYNC_COMMITTEE 7u
#define DOMAIN_TYPE_LEN 4u
#define IS_ZERO(x) chains_is_zero(&(x), sizeof(x))

uint64_t chains_store_period(const struct chains_store *s, uint64_t slot)
{
    return slot / s->network.slots_per_period;
}

uint64_t chains_store_time_s(const struct chains_store *s, uint64_t slot)
{
    return s->network.genesis_time + slot * s->network.seconds_per_slot;
}

static bool store_same_period(const struct chains_store *s, uint64_t a, uint64_t b)
{
    return chains_store_period(s, a) == chains_store_period(s, b);
}

static uint64_t store_signers(const struct chains_update *u)
{
    uint64_t n = 0;

    for (size_t i = 0; i < sizeof u->bits; i++)
        n += (uint64_t)__builtin_popcount(u->bits[i]);
    return n;
}

static bool store_has_supermajority(const struct chains_store *s, const struct chains_update *u)
{
    return 3 * store_signers(u) >= 2 * s->network.committee_size;
}

static bool store_has_committee(const struct chains_update *u)
{
    return !IS_ZERO(u->committee_branch);
}

static bool store_has_finality(const struct chains_update *u)
{
    return !IS_ZERO(u->finality_branch);
}

static bool store_finalizes_committee(const struct chains_store *s, const struct chains_update *u)
{
    return store_has_finality(u) && store_same_period(s, u->finalized.slot, u->attested.slot);
}

static bool store_committee_holds(const struct chains_network *n, const struct chains_update *u,
                                  unsigned gindex)
{
    struct evm_word keys[CHAINS_COMMITTEE_MAX] = {{{0}}}, root;

    for (size_t i = 0; i < n->committee_size; i++)
        keys[i] = chains_merkleize(u->committee.keys[i], CHAINS_KEY_LEN);
    root = chains_hash_pair(chains_merkleize(keys, n->committee_size * sizeof keys[0]),
                            chains_merkleize(u->committee.aggregate, CHAINS_KEY_LEN));
    return chains_branch_holds(&u->committee_branch, root, gindex, u->attested.state_root);
}

static int store_check_fork(const struct chains_network *n, uint64_t slot, struct mk_fault *reterr)
{
    if (chains_fork_at(n, slot) != CHAINS_FORK_UNKNOWN)
        return 0;
    return mk_fault(reterr, MK_ENOTSUP, "fork not known, from epoch %" PRIu64 " on",
                    n->forks[CHAINS_FORK_UNKNOWN].epoch);
}

int chains_store_init(struct chains_store *ret, const struct chains_network *n,
                      const struct evm_word *checkpoint, const struct chains_update *bootstrap,
                      struct mk_fault *reterr)
{
    const struct chains_header *h = &bootstrap->attested;
    uint64_t genesis_time =
        h->block.hash_only ? n->genesis_time : h->block.time_s - h->slot * n->seconds_per_slot;
    struct chains_gindices at = chains_gindices_of(chains_fork_at(n, h->slot));

    if (store_check_fork(n, h->slot, reterr) != 0)
        return MK_ENOTSUP;
    if (memcmp(&h->root, checkpoint, sizeof h->root) != 0)
        return mk_fault(reterr, MK_EREFUSED, "not the trusted block");
    if (h->block.hash_only && genesis_time == 0)
        return mk_fault(reterr, MK_EREFUSED,
                        "Gloas' headers state no time; give `genesis_time` in the chain file");
    if (n->genesis_time != 0 && n->genesis_time != genesis_time)
        return mk_fault(reterr, MK_EREFUSED,
                        "the checkpoint is of another chain: the genesis times differ");
    if (!h->payload_proven)
        return mk_fault(reterr, MK_EREFUSED, "wrong execution branch");
    if (!store_committee_holds(n, bootstrap, at.committee))
        return mk_fault(reterr, MK_EREFUSED, "wrong current sync committee branch");
    memset(ret, 0, sizeof *ret);
    ret->network = *n;
    ret->network.genesis_time = genesis_time;
    ret->finalized = ret->optimistic = ret->supermajority = *h;
    ret->current = bootstrap->committee;
    return 0;
}

/* --- validate_light_client_update --- */

static int store_check_slots(const struct chains_store *s, const struct chains_update *u,
                             uint64_t current_slot, struct mk_fault *reterr)
{
    uint64_t ours = chains_store_period(s, s->finalized.slot);
    uint64_t theirs = chains_store_period(s, u->signature_slot);
    bool brings_committee = !s->knows_next && store_has_committee(u) &&
                            store_same_period(s, u->attested.slot, s->finalized.slot);

    if (u->signature_slot > current_slot)
        return mk_fault(reterr, MK_EREFUSED,
                        "wrong order of slots: it is signed in the future by this clock");
    if (u->attested.slot >= u->signature_slot || u->finalized.slot > u->attested.slot)
        return mk_fault(reterr, MK_EREFUSED, "wrong order of slots");
    if (theirs != ours && !(s->knows_next && theirs == ours + 1))
        return mk_fault(reterr, theirs < ours ? MK_ESTALE : MK_EREFUSED,
                        "signature period %" PRIu64 " of a store in %" PRIu64, theirs, ours);
    if (u->attested.slot <= s->finalized.slot && !brings_committee)
        return mk_fault(reterr, MK_ESTALE, "not newer than the finalized header");
    return store_check_fork(&s->network, u->signature_slot - 1, reterr);
}

/* NULL, or the branch that is wrong. */
static const char *store_check_branches(const struct chains_store *s, const struct chains_update *u)
{
    struct chains_gindices at = chains_gindices_of(chains_fork_at(&s->network, u->attested.slot));
    /* The default header stands for genesis, and for no finality. */
    bool names_finalized = store_has_finality(u) && u->finalized.slot != 0;

    if (!u->attested.payload_proven || (names_finalized && !u->finalized.payload_proven))
        return "execution";
    if (!names_finalized && !IS_ZERO(u->finalized.root))
        return "finality";
    if (store_has_finality(u) && !chains_branch_holds(&u->finality_branch, u->finalized.root,
                                                      at.finality, u->attested.state_root))
        return "finality";
    if (!store_has_committee(u))
        return IS_ZERO(u->committee) ? NULL : "next sync committee";
    if (s->knows_next && store_same_period(s, u->attested.slot, s->finalized.slot) &&
        memcmp(&u->committee, &s->next, sizeof s->next) != 0)
        return "next sync committee";
    return store_committee_holds(&s->network, u, at.next_committee) ? NULL : "next sync committee";
}

struct evm_word chains_signing_root(const struct chains_network *n, const struct chains_update *u)
{
    const struct chains_activation *fork = &n->forks[chains_fork_at(n, u->signature_slot - 1)];
    struct evm_word version = chains_merkleize(fork->version, sizeof fork->version);
    struct evm_word fork_data = chains_hash_pair(version, n->genesis_validators_root);
    struct evm_word domain = {{DOMAIN_SYNC_COMMITTEE}};

    memcpy(domain.b + DOMAIN_TYPE_LEN, fork_data.b, sizeof domain.b - DOMAIN_TYPE_LEN);
    return chains_hash_pair(u->attested.root, domain);
}

/* The sum of the signers' keys. The state root proves the committee's aggregate key as it proves
 * the others, so only the few absent members' keys need to be decompressed, and subtracted. */
static bool store_sum_keys(struct mk_point *sum, const struct chains_committee *c, size_t size,
                           const uint8_t *bits)
{
    struct mk_point key, identity = {{0}};

    if (mk_point_decode(&mk_bls_g1, sum, c->aggregate) != 0)
        return false;
    for (size_t i = 0; i < size; i++) {
        if (bits[i / 8] >> i % 8 & 1)
            continue;
        if (mk_point_decode(&mk_bls_g1, &key, c->keys[i]) != 0)
            return false;
        mk_point_negate(&mk_bls_g1, &key, &key);
        mk_point_add(&mk_bls_g1, sum, sum, &key);
    }
    return !mk_point_eq(&mk_bls_g1, sum, &identity);
}

static bool store_signature_holds(const struct chains_store *s, const struct chains_update *u)
{
    const struct chains_committee *committee =
        store_same_period(s, u->signature_slot, s->finalized.slot) ? &s->current : &s->next;
    struct evm_word root = chains_signing_root(&s->network, u);
    struct mk_point key, message, signature;

    return store_signers(u) > 0 && mk_point_decode(&mk_bls_g2, &signature, u->signature) == 0 &&
           store_sum_keys(&key, committee, s->network.committee_size, u->bits) &&
           mk_point_of_hash(&mk_bls_g2, &message, MK_ID_BYTES(&root), CHAINS_SIGNATURE_DST) == 0 &&
           mk_pairings_equal(&key, &message, NULL, &signature);
}

/* --- processing --- */

#define RANK_CRITERIA 7u

/* The criteria of is_better_update, the weightiest first; more is better. */
struct store_rank {
    uint64_t v[RANK_CRITERIA];
};

static struct store_rank store_rank(const struct chains_store *s, const struct chains_update *u)
{
    return (struct store_rank){{
        store_has_supermajority(s, u) ? UINT64_MAX : store_signers(u),
        store_has_committee(u) && store_same_period(s, u->attested.slot, u->signature_slot),
        store_has_finality(u),
        store_finalizes_committee(s, u),
        store_signers(u),
        UINT64_MAX - u->attested.slot,
        UINT64_MAX - u->signature_slot,
    }};
}

static bool store_is_better(const struct chains_store *s, const struct chains_update *u)
{
    struct store_rank offered = store_rank(s, u), kept = store_rank(s, &s->best);

    for (size_t i = 0; i < RANK_CRITERIA; i++)
        if (offered.v[i] != kept.v[i])
            return offered.v[i] > kept.v[i];
    return false;
}

static void store_advance(struct chains_header *kept, const struct chains_header *h)
{
    if (h->slot > kept->slot)
        *kept = *h;
}

/* apply_light_client_update */
static void store_apply(struct chains_store *s, const struct chains_update *u)
{
    uint64_t ours = chains_store_period(s, s->finalized.slot);
    uint64_t theirs = chains_store_period(s, u->finalized.slot);

    if (s->knows_next ? theirs == ours + 1 : theirs == ours) {
        if (s->knows_next) {
            s->current = s->next;
            s->previous_max_signers = s->current_max_signers;
            s->current_max_signers = 0;
        }
        s->next = u->committee;
        s->knows_next = store_has_committee(u);
    }
    store_advance(&s->finalized, &u->finalized);
    store_advance(&s->optimistic, &s->finalized);
    s->has_best = false;
}

int chains_store_update(struct chains_store *s, const struct chains_update *u,
                        uint64_t current_slot, struct mk_fault *reterr)
{
    uint64_t signers = store_signers(u);
    int rv = store_check_slots(s, u, current_slot, reterr);
    const char *branch;

    if (rv != 0)
        return rv;
    branch = store_check_branches(s, u);
    if (branch != NULL)
        return mk_fault(reterr, MK_EREFUSED, "wrong %s branch", branch);
    if (!store_signature_holds(s, u))
        return mk_fault(reterr, MK_ESIGNATURE, "wrong signature: altered, or of another chain");

    if (!s->has_best || store_is_better(s, u))
        s->best = *u;
    s->has_best = true;
    if (signers > s->current_max_signers)
        s->current_max_signers = signers;
    if (signers > s->previous_max_signers / 2 && signers > s->current_max_signers / 2)
        store_advance(&s->optimistic, &u->attested);
    if (!store_has_supermajority(s, u))
        return 0;
    store_advance(&s->supermajority, &u->attested);
    if (u->finalized.slot > s->finalized.slot ||
        (!s->knows_next && store_has_committee(u) && store_finalizes_committee(s, u)))
        store_apply(s, u);
    return 0;
}

void chains_store_force(struct chains_store *s, uint64_t current_slot)
{
    if (!s->has_best || current_slot <= s->finalized.slot + s->network.slots_per_period)
        return;
    if (s->best.finalized.slot <= s->finalized.slot)
        s->best.finalized = s->best.attested;
    store_apply(s, &s->best);
}
