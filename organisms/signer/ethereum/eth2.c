/* eth2.c - signing roots as Ethereum's consensus specification has them, and the minimal slashing
 * protection of EIP-3076. */
#include "signer/ethereum/eth2.h"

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

bool signer_duty_is_gloas(const struct signer_duty *d)
{
    uint32_t domain = signer_duty_domain(d);

    return domain == SIGNER_DOMAIN_BUILDER_AUTH ||
           (domain >= SIGNER_DOMAIN_BEACON_BUILDER && domain <= SIGNER_DOMAIN_PREFERENCES);
}

const char *signer_duty_check(const struct signer_duty *d, const struct mk_id *chain)
{
    uint32_t domain = signer_duty_domain(d);
    bool chainless = domain == SIGNER_DOMAIN_DEPOSIT || domain >= SIGNER_DOMAIN_BUILDER;

    if (d->duty.tag == signer_object_Other && domain != SIGNER_DOMAIN_BUILDER &&
        (domain < SIGNER_DOMAIN_RANDAO || domain > SIGNER_DOMAIN_CONTRIBUTION) &&
        !signer_duty_is_gloas(d))
        return SIGNER_DOMAIN_RULE;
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

/* --- freeing it ------------------------------------------------------------------------------- */

static void eth2_add_far(struct signer_freed *io, const struct signer_maxima *far,
                         struct signer_moment first)
{
    eth2_raise(&io->far.slot, far->slot);
    eth2_raise(&io->far.source, far->source);
    eth2_raise(&io->far.target, far->target);
    io->first.slot = mk_min(io->first.slot, first.slot);
    io->first.epoch = mk_min(io->first.epoch, first.epoch);
}

/* A block conflicts only with one of its own slot. A vote that ends before a far one's source
 * neither surrounds that nor is surrounded; any other with a later source is. */
const char *signer_guard_free(struct signer_opt_freed *io, const struct signer_guard *g,
                              const struct signer_history *h, const struct signer_chain *c,
                              uint64_t now_ms)
{
    struct signer_moment horizon = signer_chain_horizon(c, now_ms), now;
    struct signer_freed f = {.first = {UINT64_MAX, UINT64_MAX}};
    struct signer_guard floor = {h->near}, locked = *g;
    const struct signer_maxima *m = &g->highest;

    if (c == NULL)
        return "chain: its time is not known; describe it by `coalition signer chain` first";
    if (signer_maxima_beyond(&h->near, horizon))
        return "history: it was divided at a later time; run the command again";
    if (io->some)
        eth2_add_far(&f, &io->v.far, io->v.first);
    eth2_add_far(&f, &h->far, h->first);
    /* A root shows that the committee itself accepted the duty, whatever the history says. */
    if (m->slot.v > horizon.slot && !mk_id_eq(&g->block_root, &MK_ZERO_ID))
        eth2_add_far(&f, &(struct signer_maxima){m->slot},
                     (struct signer_moment){m->slot.v, UINT64_MAX});
    if (m->target.v > horizon.epoch && !mk_id_eq(&g->vote_root, &MK_ZERO_ID))
        eth2_add_far(&f, &(struct signer_maxima){.source = m->source, .target = m->target},
                     (struct signer_moment){UINT64_MAX, m->source.v});
    if (f.first.epoch <= horizon.epoch && m->slot.v <= horizon.slot &&
        f.far.target.v > horizon.epoch)
        return SIGNER_SURROUND_RULE;
    now = signer_chain_now(c, now_ms);
    signer_guard_raise(
        &floor, &(struct signer_maxima){{true, now.slot}, {true, now.epoch}, {true, now.epoch}});
    if (io->some)
        signer_guard_raise(&locked, &io->v.locked);
    f.locked = locked.highest;
    f.floor = floor.highest;
    *io = (struct signer_opt_freed){true, f};
    return NULL;
}

static bool eth2_lower(struct signer_opt_u64 *highest, struct signer_opt_u64 locked,
                       struct signer_opt_u64 floor, uint64_t horizon)
{
    if (highest->v <= horizon || highest->v > locked.v)
        return false;
    *highest = floor;
    return true;
}

void signer_guard_lower(struct signer_guard *g, const struct signer_freed *f,
                        struct signer_moment horizon)
{
    if (eth2_lower(&g->highest.slot, f->locked.slot, f->floor.slot, horizon.slot))
        g->block_root = MK_ZERO_ID;
    if (eth2_lower(&g->highest.source, f->locked.source, f->floor.source, horizon.epoch))
        g->vote_root = MK_ZERO_ID;
    if (eth2_lower(&g->highest.target, f->locked.target, f->floor.target, horizon.epoch))
        g->vote_root = MK_ZERO_ID;
}

/* --- judging a duty --------------------------------------------------------------------------- */

static bool eth2_reaches(const struct signer_object *o, struct signer_moment first)
{
    return o->tag == signer_object_Block
               ? o->u.block.slot >= first.slot
               : o->tag == signer_object_Vote && o->u.vote.target >= first.epoch;
}

const char *signer_duty_judge(struct mk_id *ret_root, struct signer_guard *g,
                              const struct signer_duty *d, const struct signer_context *c)
{
    const char *rule = signer_duty_check(d, c->root);

    if (rule == NULL)
        rule = signer_chain_judge(c->chain, d, c->now_ms);
    if (rule == NULL && c->freed != NULL && eth2_reaches(&d->duty, c->freed->first) &&
        signer_guard_pass(&(struct signer_guard){c->freed->far}, d) != NULL)
        rule = "guard: the duty could conflict with one that was signed for the far future";
    if (rule == NULL)
        rule = signer_guard_pass(g, d);
    if (rule == NULL && ret_root != NULL)
        *ret_root = signer_duty_root(d);
    return rule;
}
