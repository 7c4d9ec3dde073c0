/* mirror.c - the ticks of another Randomness module, for an `external` source.
 *
 * That module may be far ahead. Only a window of rounds is kept; when it has been used up, the feed
 * is opened again behind the last commit that fitted. */
#include "randomness/internal.h"
#include "follower.h"

#define MIRROR_WINDOW 256u
#define MIRROR_PAUSE_NS (2 * MK_S)

struct mirror_slot {
    struct randomness_commit commit;
    struct mk_buf exhibit;
};

struct randomness_mirror {
    struct mk_reference reference;
    struct mk_arena arena;
    struct mk_bond *bond;
    struct coa_follower follower;
    uint64_t wanted;     /* the window's first round */
    uint64_t left_out;   /* the first round that did not fit; 0: none */
    uint64_t last_index; /* of the commit before that */
    struct mk_id last_commit;
    struct mirror_slot slots[MIRROR_WINDOW];
};

static void mirror_evidence(struct coa_follower *f, const struct mk_exhibit *e)
{
    struct randomness_mirror *m = mk_container_of(f, struct randomness_mirror, follower);
    struct mk_exhibit anchored = *e;
    struct randomness_tick tick;
    struct mirror_slot *slot;

    if (m->left_out != 0 || e->marker ||
        mk_decode(&tick, &randomness_tick_type, e->payload, NULL, NULL) != 0)
        return;
    if (tick.round >= m->wanted + MIRROR_WINDOW) {
        m->left_out = tick.round;
        return;
    }
    m->last_index = e->index;
    m->last_commit = e->pointer.commit;
    slot = &m->slots[tick.round % MIRROR_WINDOW];
    anchored.record.some = false; /* the content has the roster */
    mk_buf_clear(&slot->exhibit);
    mk_encode(&slot->exhibit, &mk_exhibit_type, &anchored);
    slot->commit = (struct randomness_commit){tick.round, tick.value, mk_buf_bytes(&slot->exhibit)};
}

/* A failure is not logged here: the supplier reports the round that has no value. */
static const struct coa_follower_ops mirror_ops = {.evidence = mirror_evidence,
                                                   .pause_ns = MIRROR_PAUSE_NS};

bool randomness_mirror_get(struct randomness_mirror *m, struct randomness_commit *ret,
                           uint64_t round)
{
    m->wanted = round;
    if (m->left_out != 0)
        coa_follower_stop(&m->follower);
    if (round >= m->left_out) {
        m->left_out = 0;
        coa_follower_start(&m->follower, m->bond, &randomness_cited, m->last_index,
                           &m->last_commit);
    }
    *ret = m->slots[round % MIRROR_WINDOW].commit;
    return ret->round == round && ret->proof.n > 0;
}

struct randomness_mirror *randomness_mirror_new(const struct randomness_external *params,
                                                const struct randomness_supply *supply)
{
    struct randomness_mirror *m = mk_alloc(sizeof *m);
    struct mk_str *peers = mk_arena_take(&m->arena, (supply->peers.n + 1) * sizeof *peers);

    for (size_t i = 0; i < supply->peers.n; i++)
        peers[i] = mk_arena_str(&m->arena, supply->peers.v[i]);
    m->reference = (struct mk_reference){.label = MK_STR("external randomness"),
                                         .stable_id = supply->stable_id.v,
                                         .has_version0 = true,
                                         .deployment = params->module,
                                         .roster = params->roster,
                                         .addresses = peers,
                                         .n_addresses = supply->peers.n};
    return m;
}

int randomness_mirror_start(struct randomness_mirror *m, struct mk_host *h, struct mk_fault *reterr)
{
    m->follower = (struct coa_follower){&mirror_ops, h};
    return mk_bond_open(mk_host_network(h), &m->bond, &m->reference, reterr);
}

void randomness_mirror_free(struct randomness_mirror *m)
{
    if (m == NULL)
        return;
    coa_follower_stop(&m->follower);
    mk_bond_close(m->bond);
    for (unsigned i = 0; i < MIRROR_WINDOW; i++)
        mk_buf_done(&m->slots[i].exhibit);
    mk_arena_done(&m->arena);
    mk_free(m);
}
