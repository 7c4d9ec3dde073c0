/* ancestry_chain.c - the steps of an ancestry as entries of a proof's chain (ancestry.h).
 *
 * Released verifiers refuse any added field, but skip an entry of epoch 0. So pc(CarrySteps) is cut
 * into pieces that fill the ids of such entries' heads. */
#include "node/proof/ancestry.h"

#include <mosaik/text.h>

#include <string.h>

#define CHAIN_PIECE (4 * sizeof(struct mk_id) - 1) /* the first byte keeps the heads sorted */

static const struct mk_id chain_tag = {"mosaik.ancestry.v1"};

static struct mk_head chain_head(size_t place, struct mk_bytes piece)
{
    struct mk_id ids[4] = {{{(uint8_t)place}}};

    memcpy((uint8_t *)ids + 1, piece.p, piece.n);
    return (struct mk_head){.deployment = ids[0],
                            .surface = ids[1],
                            .commit = ids[2],
                            .state = ids[3],
                            .index = piece.n};
}

struct mk_proof_chain mk_ancestry_pack(struct mk_carry_steps steps, struct mk_arena *arena)
{
    const struct mk_bytes pc = mk_encode_in(arena, &mk_carry_steps_type, &steps);
    const size_t n_heads = (pc.n + CHAIN_PIECE - 1) / CHAIN_PIECE;
    const size_t n = (n_heads + MK_HEADS_MAX - 1) / MK_HEADS_MAX;
    const struct mk_peers anybody = {steps.v[0].carried.v.carry.founding.roster.peers.v, 1};
    struct mk_head *heads = mk_arena_take(arena, n_heads * sizeof *heads);
    struct mk_roster_change *v = mk_arena_take(arena, n * sizeof *v);

    for (size_t i = 0, at = 0; i < n_heads; i++, at += CHAIN_PIECE)
        heads[i] =
            chain_head(i % MK_HEADS_MAX, MK_BYTES(pc.p + at, mk_min(pc.n - at, CHAIN_PIECE)));
    for (size_t i = 0, at = 0; i < n; i++, at += MK_HEADS_MAX)
        v[i] = (struct mk_roster_change){.roster = {chain_tag, .peers = anybody},
                                         .heads = {heads + at, mk_min(n_heads - at, MK_HEADS_MAX)}};
    return (struct mk_proof_chain){v, n};
}

struct mk_carry_steps mk_ancestry_unpack(struct mk_proof_chain chain, struct mk_arena *arena)
{
    struct mk_carry_steps steps;
    struct mk_buf pc = {0};

    for (size_t i = 0; i < chain.n; i++) {
        const struct mk_roster_change *entry = &chain.v[i];

        if (entry->roster.epoch != 0 || !mk_id_eq(&entry->roster.deployment, &chain_tag))
            continue;
        for (size_t k = 0; k < entry->heads.n; k++) {
            const struct mk_head *h = &entry->heads.v[k];
            const struct mk_id ids[] = {h->deployment, h->surface, h->commit, h->state};

            mk_buf_put(&pc, (const uint8_t *)ids + 1, (size_t)mk_min(h->index, CHAIN_PIECE));
        }
    }
    if (mk_decode(&steps, &mk_carry_steps_type, mk_arena_keep_bytes(arena, &pc), arena, NULL) != 0)
        return (struct mk_carry_steps){0};
    return steps;
}
