/* eth2.c - signing roots as Ethereum's consensus specification has them, and the minimal slashing
 * protection of EIP-3076. */
#include "signer/eth2.h"

#include <string.h>

struct mk_id signer_ssz_vote(const struct signer_vote *v)
{
    struct mk_id source = SIGNER_SSZ_CONTAINER(signer_ssz_number(v->source), v->source_root);
    struct mk_id target = SIGNER_SSZ_CONTAINER(signer_ssz_number(v->target), v->target_root);

    return SIGNER_SSZ_CONTAINER(signer_ssz_number(v->slot), signer_ssz_number(v->index), v->block,
                                source, target);
}

uint32_t signer_duty_domain(const struct signer_duty *d)
{
    if (d->duty.tag == signer_object_Other)
        return mk_read_u32le(
            &(struct mk_reader){d->duty.u.other.domain.b, sizeof(struct signer_b4), false});
    return d->duty.tag == signer_object_Block ? SIGNER_DOMAIN_BLOCK : SIGNER_DOMAIN_VOTE;
}

const char *signer_duty_check(const struct signer_duty *d, const struct mk_id *chain)
{
    uint32_t domain = signer_duty_domain(d);
    bool chainless = domain == SIGNER_DOMAIN_DEPOSIT || domain == SIGNER_DOMAIN_BUILDER;

    if (d->duty.tag == signer_object_Other && domain != SIGNER_DOMAIN_BUILDER &&
        (domain < SIGNER_DOMAIN_RANDAO || domain > SIGNER_DOMAIN_CONTRIBUTION))
        return "domain: a bare root is signed only under a known domain that cannot be slashed";
    return mk_id_eq(&d->chain, chainless ? &MK_ZERO_ID : chain)
               ? NULL
               : "chain: the duty is for another chain";
}

static struct mk_id eth2_object_root(const struct signer_object *o)
{
    const struct signer_block *b = &o->u.block;

    if (o->tag == signer_object_Block)
        return SIGNER_SSZ_CONTAINER(signer_ssz_number(b->slot), signer_ssz_number(b->proposer),
                                    b->parent, b->state, b->body);
    return o->tag == signer_object_Vote ? signer_ssz_vote(&o->u.vote) : o->u.other.root;
}

struct mk_id signer_duty_root(const struct signer_duty *d)
{
    struct mk_id fork =
        SIGNER_SSZ_CONTAINER(signer_ssz_merkleize(MK_ID_BYTES(&d->version), 0), d->chain);
    struct mk_id domain = signer_ssz_number(signer_duty_domain(d));

    memcpy(domain.b + sizeof(struct signer_b4), fork.b, sizeof domain - sizeof(struct signer_b4));
    return SIGNER_SSZ_CONTAINER(eth2_object_root(&d->duty), domain);
}

/* --- the guard -------------------------------------------------------------------------------- */

static bool eth2_is_above(uint64_t value, struct signer_opt_u64 highest)
{
    return !highest.some || value > highest.v;
}

static bool eth2_raise(struct signer_opt_u64 *highest, struct signer_opt_u64 to)
{
    if (!to.some || !eth2_is_above(to.v, *highest))
        return false;
    *highest = to;
    return true;
}

void signer_guard_raise(struct signer_guard *g, const struct signer_maxima *to)
{
    if (eth2_raise(&g->highest.slot, to->slot))
        g->block_root = MK_ZERO_ID;
    if (eth2_raise(&g->highest.source, to->source))
        g->vote_root = MK_ZERO_ID;
    if (eth2_raise(&g->highest.target, to->target))
        g->vote_root = MK_ZERO_ID;
}

const char *signer_guard_pass(struct signer_guard *g, const struct signer_duty *d)
{
    const struct signer_vote *vote = &d->duty.u.vote;
    struct mk_id root = signer_duty_root(d);

    if (d->duty.tag == signer_object_Other || mk_id_eq(&root, &g->block_root) ||
        mk_id_eq(&root, &g->vote_root))
        return NULL;
    if (d->duty.tag == signer_object_Block) {
        if (!eth2_raise(&g->highest.slot, (struct signer_opt_u64){true, d->duty.u.block.slot}))
            return "guard: a block's slot must be above the last one signed";
        g->block_root = root;
        return NULL;
    }
    if (vote->source > vote->target ||
        (g->highest.source.some && vote->source < g->highest.source.v))
        return "guard: a vote's source must be from the last one signed up to its own target";
    if (!eth2_is_above(vote->target, g->highest.target))
        return "guard: a vote's target must be above the last one signed";
    signer_guard_raise(
        g, &(struct signer_maxima){.source = {true, vote->source}, .target = {true, vote->target}});
    g->vote_root = root;
    return NULL;
}
