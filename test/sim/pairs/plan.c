/* plan.c - draws a seed's coalition and its two changes (pairs.h). */
#include "pairs.h"

#define PLAN_RECOVERS_FROM 400u /* lower seeds have shown bugs, and must stay as they are */

const char *const committee_names[COMMITTEES] = {"atlas", "notes"};

static unsigned plan_below(unsigned n)
{
    return (unsigned)world_workload(scene.w, n);
}

static void plan_draw_key(struct mk_key *ret)
{
    uint8_t seed[32];

    for (size_t i = 0; i < sizeof seed; i++)
        seed[i] = (uint8_t)plan_below(256);
    mk_key_from_seed(ret, seed);
}

unsigned plan_count(enum change_kind kind)
{
    return (scene.changes[0].kind == kind) + (scene.changes[1].kind == kind);
}

bool plan_is_rotation(const struct planned *c)
{
    return c->edit == ADD_ORGANISM || c->edit == CHANGE_SETTING ||
           ((c->edit == ADMIT || c->edit == EXCLUDE) && !scene.is_listed);
}

unsigned plan_lasting_hosts(void)
{
    return (BIT(scene.n_first) - 1) & ~BIT(scene.changes[0].leaves) & ~BIT(scene.changes[1].leaves);
}

unsigned plan_last_hosts(void)
{
    return (plan_lasting_hosts() | BIT(scene.changes[0].joins) | BIT(scene.changes[1].joins)) &
           ~BIT(NOBODY);
}

/* Three of five owners are a majority, but not two thirds, and two of four are neither. */
static bool plan_has_quorum(void)
{
    return scene.absent == scene.down || (scene.n_first == FIRST_HOSTS_MAX &&
                                          plan_count(RAISE_QUORUM) + plan_count(REMOVE_HOST) == 0);
}

/* A committee enters a new protocol level only when it has heard from every member. */
bool plan_needs_all(void)
{
    return plan_count(RAISE_QUORUM) + plan_count(NEW_PROGRAM) > 0 ||
           (plan_count(NEW_OPERATOR) > 0 && !scene.is_listed);
}

/* A new Atlas is founded by a majority of the proposed hosts, and one that has left may not help.
 */
static bool plan_may_lack_founders(void)
{
    return (scene.changes[0].edit == ADD_ORGANISM || scene.changes[1].edit == ADD_ORGANISM) &&
           2 * (unsigned)__builtin_popcount(plan_lasting_hosts() & ~BIT(scene.down)) <=
               scene.n_first;
}

bool plan_spares_down_host(void)
{
    return plan_has_quorum() && !plan_needs_all() && !plan_may_lack_founders();
}

static void plan_draw_change(struct planned *c, unsigned index, bool has_engine)
{
    const enum change_kind withdrawn[] = {ADD_ORGANISM, CHANGE_SETTING, ADMIT};

    *c = (struct planned){.index = index, .joins = NOBODY, .leaves = NOBODY};
    c->kind = plan_below(has_engine ? CHANGE_KINDS : UPGRADE);
    c->edit = c->kind == WITHDRAW ? withdrawn[plan_below(scene.is_listed ? 2 : 3)] : c->kind;
    c->delay_ms = plan_below(2) == 0 ? 0 : plan_below(6000);
    c->window_ms = plan_below(2) == 0 ? 0 : 8000;
    c->detaches = plan_below(2) == 0 && c->kind != WITHDRAW;
    plan_draw_key(&c->key);
}

static void plan_draw_hosts(void)
{
    const unsigned least = (plan_count(RAISE_QUORUM) > 0 ? 4 : 3) + plan_count(REMOVE_HOST);
    unsigned next, leaver;

    next = scene.n_first = least + plan_below(FIRST_HOSTS_MAX + 1 - least);
    scene.down = 1 + plan_below(scene.n_first - 1);
    scene.absent = 1 + plan_below(scene.n_first - 1);
    leaver = plan_below(2) == 0 ? scene.down : 1 + plan_below(scene.n_first - 1);
    for (struct planned *c = scene.changes; c < scene.changes + CHANGES; c++) {
        if (c->kind == ADD_HOST || c->kind == REPLACE_HOST)
            c->joins = next++;
        if (c->kind != REMOVE_HOST && c->kind != REPLACE_HOST)
            continue;
        c->leaves = leaver;
        scene.is_lost |= leaver == scene.down;
        leaver = 1 + leaver % (scene.n_first - 1);
    }
    if (scene.is_lost && !plan_has_quorum())
        scene.absent = scene.down;
}

void plan_draw(uint64_t seed, bool has_engine)
{
    scene.w = world_new(seed);
    scene.is_listed = plan_below(2) == 0;
    scene.has_faults = plan_below(2) == 0;
    for (unsigned k = 0; k < CHANGES; k++)
        plan_draw_change(&scene.changes[k], k, has_engine);
    programs_draw(seed);
    if (seed >= PLAN_RECOVERS_FROM && seed % 4 == 0) {
        scene.changes[1].kind = scene.changes[1].edit = RECOVER;
        scene.changes[1].is_done = true;
    }
    scene.is_wasm = plan_count(UPGRADE) > 0;
    plan_draw_hosts();
    for (unsigned i = 0; i < HOSTS_MAX; i++)
        plan_draw_key(&scene.hosts[i]);
    for (unsigned i = 0; i < COMMITTEES; i++)
        plan_draw_key(&scene.operators[i]);
    plan_draw_key(&scene.writer);
}

static const char *plan_change_text(const struct planned *c)
{
    static const char *const names[CHANGE_KINDS] = {
        "add host", "replace",      "remove",  "raise", "admit",  "exclude",
        "operator", "add organism", "setting", "",      "upgrade"};

    if (c->kind == RECOVER)
        return c->delay_ms == 0 ? "recovery meanwhile" : "recovery afterwards";
    return TEXT("%s%s%s%s", c->kind == WITHDRAW ? "withdrawn " : "",
                c->detaches && plan_is_rotation(c) ? "detached " : "",
                c->edit == NEW_PROGRAM ? "program" : names[c->edit],
                c->leaves != NOBODY ? TEXT(" n%u", c->leaves) : "");
}

const char *plan_text(void)
{
    return TEXT("%s + %s (%u hosts, n%u absent, n%u %s%s%s)", plan_change_text(&scene.changes[0]),
                plan_change_text(&scene.changes[1]), scene.n_first, scene.absent, scene.down,
                scene.is_lost ? "lost" : "down", scene.is_listed ? ", listed" : "",
                scene.has_faults ? ", faults" : "");
}
