/* ancestors.c - see ancestors.h. A member can withhold steps but cannot invent any, so each one is
 * asked until an answer is complete, and the longest counts. */
#include "node/client/ancestors.h"

#include "node/client/history.h"

#include <mosaik/distance.h>

#define ANCESTORS_PATIENCE_MS 2000u
#define ANCESTORS_TRIPS 8u
#define ANCESTORS_LOOKUP_MS 200u
#define ANCESTORS_AGAIN_NS (50 * MK_MS)

struct ancestors_source {
    struct mk_history_download download;
    struct mk_bond *bond;
    struct mk_peer peer;
    bool has_answered;
    uint64_t due_ns;
};

struct mk_bond_ancestors {
    struct ancestors_source sources[MK_ROSTER_MAX];
    uint64_t until_ns; /* proofs wait no longer; 0: nobody was asked yet */
    bool is_complete;
    struct mk_bytes pc;
    size_t rank;
    struct mk_proof_chain entries;
    struct mk_arena arena;
};

static void ancestors_take(struct mk_bond *b, struct mk_bytes answer)
{
    struct mk_bond_ancestors *x = b->ancestors;
    struct mk_arena arena = {0};
    const struct mk_bytes pc = mk_arena_bytes(&arena, answer);
    struct mk_ancestors a;

    if (mk_ancestry_read(&a, pc, &b->component.roster, &b->component.trust, &arena, NULL) != 0 ||
        2 * a.steps.n + a.first.some <= x->rank) {
        mk_arena_done(&arena);
        return;
    }
    mk_arena_done(&x->arena);
    x->pc = pc;
    x->rank = 2 * a.steps.n + a.first.some;
    x->entries = mk_ancestry_pack(a.steps, &arena);
    x->is_complete = a.steps.v[0].carried.v.carry.earlier.n == 0 &&
                     (a.first.some || a.steps.v[0].changes.n == 0);
    x->arena = arena;
}

static void ancestors_on_answer(struct mk_history_download *d, int status, struct mk_bytes answer)
{
    struct ancestors_source *s = mk_container_of(d, struct ancestors_source, download);

    s->has_answered = status != MK_EREFUSED;
    s->due_ns = mk_now(s->bond->network->env) + ANCESTORS_AGAIN_NS;
    if (status == 0 && answer.n > 0 && !s->bond->ancestors->is_complete)
        ancestors_take(s->bond, answer);
}

static void ancestors_ask_member(struct mk_bond *b, size_t i)
{
    struct mk_bond_ancestors *x = b->ancestors;
    struct ancestors_source *s = &x->sources[i];
    const uint64_t now = mk_now(b->network->env);

    if (!mk_peer_eq(&s->peer, &b->members[i])) {
        mk_history_cancel(&s->download);
        *s = (struct ancestors_source){{.cb = ancestors_on_answer}, b, b->members[i]};
    }
    if (!s->has_answered && s->download.conv == NULL && now >= s->due_ns &&
        mk_history_download(&s->download, mk_net_link(b->network->net, &s->peer),
                            MK_HISTORY_ANCESTRY, &b->component.deployment) == 0 &&
        s->due_ns == 0)
        x->until_ns = now + mk_bond_patience_ms(b, ANCESTORS_PATIENCE_MS, ANCESTORS_TRIPS) * MK_MS;
}

/* Returns whether fewer than `enough` have answered, and the others still may. */
static bool ancestors_await(struct mk_bond *b, size_t enough)
{
    size_t n = 0;

    if (!b->bound || b->omits_ancestry)
        return false;
    if (b->ancestors == NULL) {
        b->ancestors = mk_alloc(sizeof *b->ancestors);
        if (b->reference.ancestry.n > 0)
            ancestors_take(b, b->reference.ancestry);
    }
    if (b->ancestors->is_complete)
        return false;
    for (size_t i = 0; i < b->n_members; i++) {
        ancestors_ask_member(b, i);
        n += b->ancestors->sources[i].has_answered;
    }
    return n < enough && mk_now(b->network->env) < b->ancestors->until_ns;
}

bool mk_ancestors_ask(struct mk_bond *b)
{
    return ancestors_await(b, (mk_bond_linked(b) + 1) / 2);
}

uint32_t mk_ancestors_again_ms(struct mk_bond *b, uint64_t deadline_ns)
{
    const uint64_t left_ms = mk_sub_sat(deadline_ns, mk_now(b->network->env)) / MK_MS;

    return mk_ancestors_ask(b) && left_ms > mk_bond_patience_ms(b, ANCESTORS_LOOKUP_MS, 2)
               ? (uint32_t)left_ms
               : 0;
}

static bool ancestors_has_majority(void *bond)
{
    struct mk_bond *b = bond;

    return !ancestors_await(b, b->n_members / 2 + 1);
}

int mk_bond_ancestry_wait(struct mk_bond *b, struct mk_bytes *ret, uint32_t timeout_ms,
                          struct mk_fault *reterr)
{
    const int rv = mk_bond_wait(b, timeout_ms, reterr);

    if (rv != 0)
        return rv;
    while (!ancestors_has_majority(b))
        mk_loop_run_until(b->network->env, ancestors_has_majority, b, ANCESTORS_AGAIN_NS / MK_MS);
    *ret = b->ancestors != NULL ? b->ancestors->pc : MK_BYTES(NULL, 0);
    return 0;
}

void mk_bond_omit_ancestry(struct mk_bond *b)
{
    b->omits_ancestry = true;
}

/* A proof has the hand-overs first, and the newest roster last. */
struct mk_proof_chain mk_ancestors_add(const struct mk_bond *b, struct mk_proof_chain chain,
                                       struct mk_arena *arena)
{
    const struct mk_proof_chain *own = b->ancestors != NULL ? &b->ancestors->entries : NULL;
    struct mk_roster_change *v;
    size_t i = 0, n = 0;

    if (own == NULL || own->n == 0 || chain.n + own->n > MK_PROOF_CHAIN_MAX)
        return chain;
    v = mk_arena_take(arena, (chain.n + own->n) * sizeof *v);
    while (i < chain.n && chain.v[i].roster.epoch == 0)
        v[n++] = chain.v[i++];
    for (size_t k = 0; k < own->n; k++)
        v[n++] = own->v[k];
    while (i < chain.n)
        v[n++] = chain.v[i++];
    return (struct mk_proof_chain){v, n};
}

void mk_ancestors_close(struct mk_bond *b)
{
    if (b->ancestors == NULL)
        return;
    for (size_t i = 0; i < MK_ROSTER_MAX; i++)
        mk_history_cancel(&b->ancestors->sources[i].download);
    mk_arena_done(&b->ancestors->arena);
    mk_free(b->ancestors);
    b->ancestors = NULL;
}
