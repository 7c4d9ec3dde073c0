/* withheld.c - heads that may not be signed yet (spec/trust.md, "Seals").
 *
 * A head is computed at its mark, but heads.c gets it only when the results up to that mark are
 * agreed and recorded. Where a minority may lie, the log must also be sealed up to there, with the
 * seals durable. Where too many wait, the older half keeps only the last head of each surface,
 * which certifies the commits of those before it. */
#include "base/planted.h"
#include "group/certificates/heads.h"
#include "group/certificates/results.h"
#include "group/certificates/seals.h"
#include "group/certificates/signers.h"

#define WITHHELD_MAX 4096u

struct withheld {
    uint64_t index; /* of its mark */
    unsigned surface;
    struct mk_head head;
};

static struct withheld *withheld_all(const struct mk_group *g, size_t *ret_n)
{
    *ret_n = g->withheld.heads.n / sizeof(struct withheld);
    return (struct withheld *)(void *)g->withheld.heads.p;
}

static void withheld_thin_out(struct mk_group *g)
{
    size_t n, kept = WITHHELD_MAX / 2;
    struct withheld *v = withheld_all(g, &n);
    uint64_t seen = 0;

    for (size_t i = WITHHELD_MAX / 2; i > 0; i--) {
        if ((seen >> v[i - 1].surface & 1) != 0)
            continue;
        seen |= 1ull << v[i - 1].surface;
        v[--kept] = v[i - 1];
    }
    mk_buf_drop_front(&g->withheld.heads, kept * sizeof *v);
}

void mk_withheld_add(struct mk_group *g, unsigned surface, const struct mk_head *h)
{
    struct withheld w = {mk_state_index(g->st), surface, *h};

    if (g->withheld.heads.n == WITHHELD_MAX * sizeof w)
        withheld_thin_out(g);
    mk_buf_put(&g->withheld.heads, &w, sizeof w);
}

static bool withheld_is_covered(const struct mk_group *g, uint64_t index)
{
    if (!mk_state_tolerates_liars(g->st))
        return mk_results_cover(g, index);
    return mk_seals_cover(g, index) && (mk_results_cover(g, index) || MK_PLANTED(UNSEALED_HEADS));
}

void mk_withheld_turn(struct mk_group *g)
{
    const struct withheld *v;
    size_t n, i = 0;

    if (mk_state_draft(g->st) != NULL)
        return;
    if (withheld_is_covered(g, mk_state_index(g->st)))
        mk_heads_settle(g);
    v = withheld_all(g, &n);
    for (; i < n && withheld_is_covered(g, v[i].index); i++) {
        mk_signers_expect_head(g, v[i].surface, &v[i].head, v[i].index);
        mk_heads_release(g, v[i].surface, &v[i].head, v[i].index);
    }
    if (i == n && n > MK_SURFACES_MAX) /* a replay's room is not needed again */
        mk_withheld_clear(g);
    else if (i > 0)
        mk_buf_drop_front(&g->withheld.heads, i * sizeof *v);
}

void mk_withheld_clear(struct mk_group *g)
{
    mk_buf_done(&g->withheld.heads);
}
