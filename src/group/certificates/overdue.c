/* How long the oldest commit of a surface has waited for its certificate, for alarms.
 * The receipts count as a surface, since every signed write and fresh read needs theirs.
 *
 *   commits applied here --> noted when, by our own monotonic clock
 *   somebody asks --> what can be assembled is --> all covered: nothing waits
 *                                              --> else the time of the oldest that is not
 *
 * Machine time is not used, because it stops while a committee rests, and a commit that ends hours
 * of rest would be hours old at once. What an earlier run or a snapshot brought is not noted.
 *
 * Without readers a head may be lost for good: an epoch begins, and heads of the one before that
 * nobody had assembled count no more, nor are due again while machine time is stopped. It costs
 * nobody anything until a reader comes, whose Advance makes them due. Asking how long commits wait
 * triggers the same Advance; so what stays overdue is what cannot be certified. */
#include "group/certificates/certificates.h"
#include "group/certificates/heads.h"
#include "group/core/clocks.h"
#include "group/core/distance.h"

#define PATIENCE_MS 1000u /* a mark and its signatures come well within */

/** Commits of a surface that no certificate covers. */
struct mk_waiting {
    uint64_t seen;              /* the newest commit that was noted */
    uint64_t oldest, oldest_ns; /* the oldest without a certificate, when it came; 0: none */
    uint64_t newest, newest_ns; /* the first of the last turn's, when they came */
    uint64_t wanted, wanted_ns; /* the newest when somebody began to wait, and when that was */
};

void mk_overdue_open(struct mk_group *g)
{
    g->overdue.surfaces = mk_alloc((mk_state_surfaces(g->st)->n + 1) * sizeof(struct mk_waiting));
}

void mk_overdue_close(struct mk_group *g)
{
    mk_free(g->overdue.surfaces);
}

void mk_overdue_forget(struct mk_group *g)
{
    for (unsigned i = 0; i <= mk_state_surfaces(g->st)->n; i++)
        g->overdue.surfaces[i] = (struct mk_waiting){.seen = mk_state_surface(g->st, i)->index};
    g->overdue.unmarked_ns = g->overdue.mark_epoch = 0;
}

/* The oldest that waited is covered: when the next one came is known of the newest only; of one
 * between them it counts from when somebody asks. */
static void overdue_covered_to(struct mk_waiting *w, uint64_t index, uint64_t now)
{
    if (w->oldest == 0 || index < w->oldest)
        return;
    if (index >= w->seen) {
        w->oldest = 0;
        return;
    }
    w->oldest = index + 1;
    w->oldest_ns = w->oldest >= w->newest ? w->newest_ns : now;
}

static void overdue_want(struct mk_waiting *w, uint64_t now)
{
    if (w->wanted >= w->oldest)
        return;
    w->wanted = w->seen;
    w->wanted_ns = now;
}

void mk_overdue_applied(struct mk_group *g)
{
    uint64_t now = mk_now(g->env);

    for (unsigned i = 0; i < mk_state_n_signed(g->st); i++) {
        const uint64_t index = mk_state_surface(g->st, i)->index;
        const struct mk_surface_heads *known = &g->heads.surfaces[i];
        struct mk_waiting *w = &g->overdue.surfaces[i];

        if (index <= w->seen)
            continue;
        if (known->has_certificate)
            overdue_covered_to(w, known->certificate.head.index, now);
        w->newest = w->seen + 1;
        w->newest_ns = now;
        w->seen = index;
        if (w->oldest == 0) {
            w->oldest = w->newest;
            w->oldest_ns = now;
        }
        if (known->interest > 0)
            overdue_want(w, now);
    }
}

uint64_t mk_group_uncertified_ms(struct mk_group *g, unsigned surface)
{
    const struct mk_surface_heads *known = &g->heads.surfaces[surface];
    struct mk_waiting *w = &g->overdue.surfaces[surface];
    uint64_t now = mk_now(g->env);

    mk_heads_assemble(g, surface);
    if (known->has_certificate)
        overdue_covered_to(w, known->certificate.head.index, now);
    if (w->oldest == 0)
        return 0;
    if (now >= w->oldest_ns + mk_members_patience_ns(g, PATIENCE_MS, 3))
        mk_time_want(g);
    return (now - w->oldest_ns) / MK_MS;
}

uint64_t mk_overdue_awaited_ms(struct mk_group *g, uint64_t *ret_commit, unsigned surface)
{
    struct mk_waiting *w = &g->overdue.surfaces[surface];

    (void)mk_group_uncertified_ms(g, surface);
    *ret_commit = w->oldest;
    if (w->oldest == 0)
        return 0;
    overdue_want(w, mk_now(g->env));
    return (mk_now(g->env) - w->wanted_ns) / MK_MS;
}
