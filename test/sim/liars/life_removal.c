/* life_removal.c - runs in which the owners remove the liars. */
#include "life_int.h"

/* A member that came with an empty disk counts as down, and needs a quorum of the others. */
static bool too_few_sign(struct life *x)
{
    return (liars_have_wiped(x->liars) || x->replacing) &&
           (unsigned)__builtin_popcount(life_signers(x)) < audit_quorum(x->audit);
}

/* Owners begin one after the other and hesitate to confirm. Some give up for a while, and their
 * members crash. The liars' owners stay out, join in, or ask for the removal of an honest member.
 * It ends with the epoch; false: it cannot. */
static bool ask_for_removal(struct life *x, unsigned spare)
{
    const uint64_t epoch = audit_epoch(x->audit), began = world_time(x->c->w);
    const uint64_t unrest_ms = life_draw(x, 2) * life_draw(x, 1000), liars_ask = life_draw(x, 3);
    const unsigned members = life_honest(x), victim = 1u << life_draw_member(x, members);
    /* The audit counts a change once the liars could complete it. Until they do, the owner of a
     * member that it replaces is still needed. */
    const unsigned owners = members | (((1u << x->mode->n) - 1) & ~x->liar_bits);
    struct cluster_owner v[CLUSTER_MEMBERS_MAX];
    uint64_t from_ms[CLUSTER_MEMBERS_MAX] = {0}, sure_ms[CLUSTER_MEMBERS_MAX] = {0};

    audit_allow_roster(x->audit, members | spare);
    for (unsigned i = 0; i < x->c->n; i++) {
        bool rival = life_has(x->liar_bits, i) && liars_ask == 2;

        v[i] = (struct cluster_owner){i, rival ? victim : x->liar_bits, spare, .epoch = epoch};
        from_ms[i] = life_draw(x, unrest_ms / 2 + 1);
        sure_ms[i] = life_draw(x, unrest_ms + 1);
    }
    tally.events[EVENT_RIVAL] += liars_ask == 2;
    for (uint64_t ms = 0; audit_epoch(x->audit) == epoch; ms = world_time(x->c->w) - began) {
        for (unsigned i = 0; i < x->c->n; i++) {
            v[i].declines = ms < sure_ms[i];
            if (ms >= from_ms[i] &&
                (life_has(owners, i) || (life_has(x->liar_bits, i) && liars_ask > 0)))
                (void)cluster_owner_ask(x->c, &v[i], MK_REMOVAL_ASK);
        }
        world_run(x->c->w, ms < unrest_ms ? life_draw(x, 20) : 40);
        if (ms < unrest_ms && life_draw(x, 10) == 0) {
            unsigned i = life_draw_member(x, members);

            (void)cluster_owner_ask(x->c, &v[i], MK_REMOVAL_WITHDRAW);
            world_run(x->c->w, life_draw(x, 3));
            life_crash(x, i);
            life_heal(x);
            from_ms[i] = ms + life_draw(x, 300);
        }
        liars_write(x->liars);
        if (ms >= GIVE_UP_MS && too_few_sign(x))
            return false;
        for (unsigned i = 0; i < x->c->n && ms >= PATIENCE_MS; i++)
            if (life_has(members, i))
                fprintf(stderr, "  owner %u is told: %s\n", i, v[i].note.text);
        life_demand(x, ms < PATIENCE_MS, "the removal");
    }
    return true;
}

void life_remove_liars(struct life *x)
{
    /* NOLINTNEXTLINE(clang-analyzer-core.UndefinedBinaryOperatorResult): n is at most 7 */
    const unsigned spare = 1u << x->mode->n;
    bool apart = liars_have_split(x->liars);

    life_heal(x);
    life_restore_links(x);
    life_start(x, spare);
    while ((audit_roster(x->audit) & x->liar_bits) != 0) {
        if (!ask_for_removal(x, spare)) {
            tally.events[liars_have_wiped(x->liars) ? EVENT_NO_QUORUM : EVENT_NEWCOMER]++;
            return;
        }
    }
    life_demand_writes(x, "certified writes after the removal");
    world_run(x->c->w, 50);
    audit_check_kept(x->audit);
    tally.events[EVENT_REMOVAL]++;
    tally.events[EVENT_REMOVAL_APART] += apart;
    tally.events[EVENT_REPLACEMENT] += audit_epoch(x->audit) > 2;
}

void live_with_liars(struct life *x)
{
    life_storm(x, true);
    tally.events[EVENT_WIPE] += liars_have_wiped(x->liars);
    life_remove_liars(x);
}
