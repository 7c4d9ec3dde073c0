/* life.c - see life.h. */
#include "life_int.h"

#include "ledger.h"

#include <stdlib.h>
#include <string.h>

struct tally tally;
static struct life *living;

#define BIT(event) (1u << EVENT_##event)
#define WITH_LIARS (BIT(CRASH) | BIT(PARTITION) | BIT(WIPE) | BIT(REMOVAL) | BIT(REMOVAL_APART))

static const struct mode modes[] = {
    {"four", 4, 1, MK_TRUST_MAJORITY, live_with_liars, 200, 10000, WITH_LIARS},
    {"seven", 7, 2, MK_TRUST_TWO_THIRDS, live_with_liars, 60, 1000, WITH_LIARS},
    {"three", 3, 1, MK_TRUST_MAJORITY, live_with_forks, 100, 2000, BIT(FORK) | BIT(CONVICTION)},
    {"switch", 4, 1, MK_TRUST_MAJORITY, live_through_switch, 100, 5000,
     BIT(UPGRADE) | BIT(REMOVAL)},
    {"honest", 4, 0, MK_TRUST_MAJORITY, live_honestly, 40, 1000,
     BIT(WIPE) | BIT(SNAPSHOT) | BIT(REPLACEMENT) | BIT(UPGRADE) | BIT(REST)},
};

#define BESIDE_LIARS (BIT(CRASH) | BIT(PARTITION) | BIT(SERVED))

static const struct mode simplex_modes[] = {
    {"four", 4, 1, MK_TRUST_MAJORITY, live_beside_liars, 100, 5000,
     BESIDE_LIARS | BIT(WIPE) | BIT(REPLACEMENT)},
    {"seven", 7, 2, MK_TRUST_TWO_THIRDS, live_beside_liars, 40, 1000, BESIDE_LIARS},
    {"three", 3, 1, MK_TRUST_MAJORITY, live_with_forks, 100, 2000, BIT(FORK) | BIT(CONVICTION)},
    {"honest", 4, 0, MK_TRUST_MAJORITY, live_honestly, 40, 1000,
     BIT(WIPE) | BIT(SNAPSHOT) | BIT(REPLACEMENT) | BIT(REST)},
};

static void applied(void *arg, uint64_t index)
{
    struct process *p = arg;

    if (p->group == NULL || living->audit == NULL)
        return;
    audit_applied(living->audit, p);
    if (living->liars != NULL)
        liars_applied(living->liars, p, index);
}

static int peer_cmp(const void *a, const void *b)
{
    return mk_peer_cmp(a, b);
}

/* Only members and the honest writers are admitted. */
static void list_peers(struct life *x, unsigned n_members)
{
    struct mk_key key;

    for (unsigned i = 0; i < n_members + WRITERS; i++) {
        if (i < n_members)
            cluster_key(&key, i);
        else
            writers_key(&key, i - n_members);
        x->listed[i] = key.peer;
    }
    qsort(x->listed, n_members + WRITERS, sizeof x->listed[0], peer_cmp);
    x->clause = (struct mk_acl_clause){mk_acl_clause_PeerList,
                                       .u.peer_list.peers = {x->listed, n_members + WRITERS}};
    x->acl.clauses.v = &x->clause;
    x->acl.clauses.n = 1;
}

static void found(struct life *x, uint64_t seed, bool print)
{
    const struct mode *m = x->mode;
    bool upgrades = m->n_liars == 0 && seed % 4 == 0;
    struct cluster_options o = {.seed = seed,
                                .n = m->n,
                                .spares = m->n == 4 ? 2 : 1,
                                .snapshot_entries = seed % 3 == 0 ? 16 : 0,
                                .old = upgrades ? (1u << m->n) - 1 : 0,
                                .trust = upgrades ? MK_TRUST_ALL : m->trust,
                                .acl = &x->acl,
                                .machine = ledger_new,
                                .applied = applied};

    if (m->live == live_beside_liars && o.snapshot_entries == 0)
        o.snapshot_entries = BOUNDS_SNAPSHOT_ENTRIES;
    list_peers(x, o.n + o.spares);
    x->c = cluster_new(&o);
    world_hash_bytes(x->c->w, false); /* their lengths tell two runs apart */
    if (print)
        world_print(x->c->w, stdout);
    while ((unsigned)__builtin_popcount(x->liar_bits) < m->n_liars)
        x->liar_bits |= 1u << life_draw(x, m->n);
    x->audit = audit_new(x->c, x->liar_bits, m->live == live_with_forks);
    for (unsigned i = m->n; i < x->c->n; i++)
        world_kill(x->c->w, i);
    x->writers = writers_new(x->c, x->audit);
    life_demand_writes(x, "the first certified writes");
}

const struct mode *life_mode(const char *name)
{
    const struct mode *v = world_uses_simplex() ? simplex_modes : modes;
    const size_t n = world_uses_simplex() ? MK_COUNT(simplex_modes) : MK_COUNT(modes);

    for (size_t i = 0; i < n; i++)
        if (strcmp(name, v[i].name) == 0)
            return &v[i];
    return NULL;
}

uint64_t life_run(const struct mode *mode, uint64_t seed, bool print)
{
    struct life x = {mode};
    uint64_t hash;

    living = &x;
    found(&x, seed, print);
    mode->live(&x);
    audit_check_disks(x.audit);
    tally.writes += writers_certified(x.writers);
    tally.certificates += audit_certificates(x.audit);
    hash = world_hash(x.c->w);
    writers_free(x.writers);
    cluster_free(x.c);
    if (x.liars != NULL)
        liars_free(x.liars);
    audit_free(x.audit);
    living = NULL;
    return hash;
}
