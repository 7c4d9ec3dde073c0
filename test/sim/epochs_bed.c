/* epochs_bed.c - see epochs_bed.h. */
#include "epochs_bed.h"

#include "group/certificates/conflicts.h"
#include "group/group_int.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define PATIENCE_MS 60000u
#define LOOK_MS 20u
#define FIRST_BACKUP_NODE (CLUSTER_MEMBERS_MAX + CLUSTER_CLIENTS_MAX)

struct epochs_head {
    unsigned surface;
    struct mk_head head;
    unsigned signers; /* bits */
};

/* --- after every event ------------------------------------------------------------------------ */

size_t epochs_quorum(const struct epochs *t, unsigned epoch)
{
    return (size_t)__builtin_popcount(t->rosters[epoch]) / 2 + 1;
}

static struct epochs_head *epochs_heads(const struct epochs *t, size_t *ret_n)
{
    *ret_n = t->heads.n / sizeof(struct epochs_head);
    return (struct epochs_head *)(void *)t->heads.p;
}

static bool epochs_is_certified(const struct epochs *t, const struct epochs_head *x)
{
    const unsigned epoch = (unsigned)x->head.epoch;

    return (size_t)__builtin_popcount(x->signers & t->rosters[epoch]) >= epochs_quorum(t, epoch);
}

static void epochs_compare(const struct epochs *t, const struct epochs_head *x)
{
    size_t n;
    const struct epochs_head *v = epochs_heads(t, &n);

    for (const struct epochs_head *y = v; y < v + n; y++)
        if (y->surface == x->surface && y->head.index == x->head.index &&
            epochs_is_certified(t, y) &&
            (!mk_id_eq(&y->head.commit, &x->head.commit) ||
             !mk_id_eq(&y->head.state, &x->head.state)))
            cluster_violation("certificates of epochs %" PRIu64 " and %" PRIu64
                              " differ at index %" PRIu64 " of surface %u",
                              y->head.epoch, x->head.epoch, x->head.index, x->surface);
}

static void epochs_note(struct epochs *t, unsigned member, unsigned surface,
                        const struct mk_head *h)
{
    size_t n, at;
    struct epochs_head *v = epochs_heads(t, &n);

    for (at = n; at > 0 && !mk_head_eq(&v[at - 1].head, h);)
        at--;
    if (at == 0) {
        mk_buf_put(&t->heads, &(struct epochs_head){surface, *h}, sizeof *v);
        v = epochs_heads(t, &at);
    }
    if ((v[at - 1].signers & MEMBER(member)) != 0)
        return;
    v[at - 1].signers |= MEMBER(member);
    if (!t->may_fork && epochs_is_certified(t, &v[at - 1]))
        epochs_compare(t, &v[at - 1]);
}

static void epochs_note_signatures(struct epochs *t, unsigned member, const struct mk_group *g)
{
    if (g->heads.n_signed == t->signatures[member])
        return;
    t->signatures[member] = g->heads.n_signed;
    for (unsigned s = 0; s < mk_state_n_signed(g->st); s++) {
        const struct mk_kept_signature *kept = g->heads.surfaces[s].kept;
        const size_t own = (size_t)g->members.self * g->heads.surfaces[s].room;

        for (size_t k = own; kept != NULL && k < own + g->heads.surfaces[s].room; k++)
            if (kept[k].have)
                epochs_note(t, member, s, &kept[k].head);
    }
}

/* On Simplex, a disk that has gone back can vote twice in a view, and the others can prove that. */
static bool epochs_has_unexpected_conflict(const struct epochs *t, const struct mk_group *g)
{
    const struct mk_conflict *c;

    for (unsigned k = 0; (c = mk_group_conflict_at(g, k, NULL)) != NULL; k++) {
        if (strstr(c->what, "a vote to") == NULL)
            return true;
        for (unsigned i = 0; i < t->c->n; i++)
            if ((t->restored & MEMBER(i)) == 0 && mk_conflict_blame(c, &t->c->peers[i]) != 0)
                return true;
    }
    return false;
}

static void epochs_check_step(void *arg)
{
    struct epochs *t = arg;

    for (unsigned i = 0; i < t->c->n; i++) {
        const struct process *p = cluster_process(t->c, i);

        if (p == NULL) {
            t->signatures[i] = 0;
            continue;
        }
        if (p->group == NULL)
            cluster_violation("member %u does not open: %s", i, p->failed);
        if (p->group->life.state == MK_GROUP_FAILED && !t->may_fail)
            cluster_violation("member %u failed: %s", i, p->group->life.failure);
        if (p->group->heads.conflicted || epochs_has_unexpected_conflict(t, p->group))
            cluster_violation("member %u reports a conflict: %s", i,
                              mk_group_conflict_at(p->group, 0, NULL) != NULL
                                  ? mk_group_conflict_at(p->group, 0, NULL)->what
                                  : "of heads");
        epochs_note_signatures(t, i, p->group);
    }
}

size_t epochs_check_history(struct epochs *t)
{
    const int leader = cluster_leader(t->c);
    size_t n, certified = 0;
    const struct epochs_head *v = epochs_heads(t, &n);

    if (leader < 0)
        cluster_violation("there is no leader in the end");
    for (const struct epochs_head *x = v; x < v + n; x++) {
        const struct mk_surface *s =
            mk_state_surface(cluster_group(t->c, (unsigned)leader)->st, x->surface);
        struct mk_id commit;

        if (!epochs_is_certified(t, x))
            continue;
        certified++;
        if (x->head.index > s->index || (mk_surface_hash_at(s, x->head.index, &commit) == 0 &&
                                         !mk_id_eq(&commit, &x->head.commit)))
            cluster_violation("commit %" PRIu64 " of surface %u was certified in epoch %" PRIu64
                              ", and is lost",
                              x->head.index, x->surface, x->head.epoch);
    }
    return certified;
}

/* --- waiting ---------------------------------------------------------------------------------- */

static bool epochs_is_informed(struct epochs *t, unsigned i)
{
    return mk_rosters_epoch(cluster_group(t->c, i)) == t->epoch;
}

static bool epochs_has_recovered(struct epochs *t, unsigned i)
{
    const struct mk_group *g = cluster_group(t->c, i);
    struct mk_group_status s;

    mk_group_glance(g, &s);
    if ((t->rosters[t->epoch] & MEMBER(i)) != 0)
        return s.epoch == t->epoch && s.has_leader && mk_group_settled(g) && !g->rejoin.sign_wait &&
               (s.state == MK_GROUP_FOLLOWING || s.state == MK_GROUP_LEADING);
    mk_group_why(g, s.why);
    return s.state == MK_GROUP_OUTSIDE && strstr(s.why, "not on the roster") != NULL;
}

static void epochs_describe(struct epochs *t, unsigned i)
{
    const struct mk_group *g = cluster_group(t->c, i);
    char text[MK_REASON_MAX];
    struct mk_group_status s;
    struct mk_peer peer;
    uint64_t match;
    bool linked;

    if (g == NULL)
        return;
    mk_group_status(g, &s);
    (void)fprintf(stderr, "member %u: %s, epoch %" PRIu64 ", applied %" PRIu64 ": %s\n", i,
                  mk_group_state_name(s.state), s.epoch, s.applied, s.why);
    if (mk_group_warning(g, text))
        (void)fprintf(stderr, "  warning: %s\n", text);
    for (unsigned k = 0; mk_group_member(g, k, &peer, &linked, &match, text); k++)
        if (text[0] != '\0')
            (void)fprintf(stderr, "  %.16s: %s\n", MK_HEX(&peer), text);
}

static void epochs_until(struct epochs *t, unsigned members,
                         bool (*is_done)(struct epochs *t, unsigned i), const char *what)
{
    const uint64_t end = world_time(t->c->w) + PATIENCE_MS;
    unsigned late;

    do {
        late = 0;
        world_run(t->c->w, LOOK_MS);
        EACH_MEMBER (i, members)
            late |= is_done(t, i) ? 0 : MEMBER(i);
    } while (late != 0 && world_time(t->c->w) < end);
    if (late == 0)
        return;
    for (unsigned i = 0; i < t->c->n; i++)
        epochs_describe(t, i);
    cluster_violation("members %#x have not %s in epoch %u of %#x", late, what, t->epoch,
                      t->rosters[t->epoch]);
}

void epochs_until_recovered(struct epochs *t, unsigned members)
{
    epochs_until(t, members, epochs_has_recovered, "recovered");
}

void epochs_until_informed(struct epochs *t, unsigned members)
{
    epochs_until(t, members, epochs_is_informed, "learned that they are");
}

/* --- epochs and backups ----------------------------------------------------------------------- */

static unsigned epochs_backup_node(unsigned i, unsigned epoch)
{
    return FIRST_BACKUP_NODE + (epoch - 1) * CLUSTER_MEMBERS_MAX + i;
}

static void epochs_back_up(struct epochs *t)
{
    unsigned up = 0;

    EACH_MEMBER (i, t->rosters[t->epoch])
        up |= world_is_up(t->c->w, i) ? MEMBER(i) : 0;
    epochs_until_recovered(t, up);
    EACH_MEMBER (i, up) {
        world_run(t->c->w, world_chaos(t->c->w, 200));
        world_disk_copy(t->c->w, epochs_backup_node(i, t->epoch), i, NULL);
    }
}

void epochs_restore(struct epochs *t, unsigned i, unsigned epoch, bool marked)
{
    t->restored |= MEMBER(i);
    cluster_restore(t->c, i, epochs_backup_node(i, epoch), t->rosters[epoch], marked);
}

void epochs_change(struct epochs *t, unsigned roster, enum mk_trust_rule takes)
{
    const uint64_t end = world_time(t->c->w) + PATIENCE_MS;
    int leader;

    t->rosters[++t->epoch] = roster;
    if (takes != MK_TRUST_ALL)
        t->trust_since = t->epoch;
    while ((leader = cluster_leader(t->c)) < 0 ||
           mk_group_roster(cluster_group(t->c, (unsigned)leader))->epoch < t->epoch) {
        const int rv = cluster_propose_taking(t->c, roster, takes);

        if (world_time(t->c->w) > end)
            cluster_violation("the change to %#x was not made: %s", roster, mk_strerror(rv));
        world_run(t->c->w, 200);
    }
    epochs_back_up(t);
}

uint64_t epochs_set_aside(struct epochs *t, unsigned i)
{
    return world_disk_used(t->c->w, i, "diverged/");
}

static void epochs_applied(void *process, uint64_t index)
{
    (void)process;
    (void)index;
}

void epochs_open(struct epochs *t, struct cluster_options o)
{
    o.applied = epochs_applied;
    *t = (struct epochs){cluster_new(&o), 1, {0, MEMBER(o.n) - 1}, o.trust != MK_TRUST_ALL};
    world_hash_bytes(t->c->w, false);
    world_on_step(t->c->w, epochs_check_step, t);
    if (!cluster_until_ready(t->c, PATIENCE_MS))
        cluster_violation("the committee was not founded");
    if (o.clients > 0)
        cluster_workload(t->c, 2, 900);
    epochs_back_up(t);
}

void epochs_close(struct epochs *t)
{
    cluster_free(t->c);
    mk_buf_done(&t->heads);
}
