/* test_caps.c - what was written can be read: each service is filled to each cap that its machine
 * declares, and is then restarted whole, refilled and restored
 * (docs/development/testing.md, "Full services").
 *
 *     test_caps [SERVICE...]      YEAR_LONG=1 for the documented sizes, and the slow caps;
 *                                 YEAR_CAP=NAME for that cap alone */
#include "cases.h"
#include "meter.h"
#include "probe.h"
#include "script.h"

#include "group/group_int.h"
#include "node/node.h"

#include <inttypes.h>

#define CAPS_BACKUPS 32u     /* the first of the nodes whose disks hold them */
#define CAPS_USES 64u        /* at a time, where ordinary use fills a cap */
#define CAPS_IDLE_MAX 64u    /* turns in a row that add nothing */
#define CAPS_RELIEF_DAYS 60u /* after which all that was open has ended */

void fuzz_broken(const char *what, const char *file, int line)
{
    fail_msg("%s:%d: %s", file, line, what);
    abort();
}

/* --- restart, refill, restore ----------------------------------------------------------------- */

/** From now on, each member that goes on from the present entry must have the present state. */
static void caps_watch(struct run *r)
{
    struct mk_state *s;

    sim_committee_recover(r->c);
    s = sim_committee_host(r->c, 0)->group->st;
    meter.watched_index = mk_state_index(s);
    meter.watched_hash = mk_state_hash(s);
    meter.alike = meter.unlike = 0;
}

static void caps_expect_watched(struct run *r, unsigned members, const char *trouble)
{
    run_expect(r, meter.alike >= members && meter.unlike == 0,
               mk_arena_printf(&r->scratch, "%s (%u alike, %u unlike)", trouble, meter.alike,
                               meter.unlike));
    meter.watched_index = 0;
}

static void caps_restart(struct run *r, const char *trouble)
{
    caps_watch(r);
    sim_committee_strike(r->c, SIM_POWER_CUT);
    sim_committee_recover(r->c);
    caps_expect_watched(r, r->c->members, trouble);
}

static void caps_refill(struct run *r)
{
    unsigned wiped = (sim_committee_leader(r->c) + 1) % r->c->members;
    struct mk_group_snap_stats stats;

    caps_watch(r);
    sim_committee_wipe(r->c, wiped);
    caps_expect_watched(r, r->c->members, "a wiped member got another state");
    mk_group_snap_stats(sim_committee_host(r->c, wiped)->group, &stats);
    run_expect(r, stats.installed > 0, "a wiped member was not filled from a snapshot");
}

static void caps_restore(struct run *r)
{
    caps_watch(r);
    for (unsigned i = 0; i < r->c->members; i++)
        world_disk_copy(r->w, CAPS_BACKUPS + i, i, NULL);
    sim_committee_restore(r->c, CAPS_BACKUPS);
    /* The others may be filled from a later snapshot. They then equal the one that had the log. */
    caps_expect_watched(r, 1, "a backup gave another state");
}

static void caps_survive(struct run *r)
{
    caps_restart(r, "the logs gave another state");
    sim_committee_compact(r->c);
    caps_restart(r, "the snapshots gave another state");
    if (r->c->members > 1)
        caps_refill(r);
    caps_restore(r);
    run_pass(r, 0);
}

/* --- filling ---------------------------------------------------------------------------------- */

/** Which word of the list the name is, from 1; 0: none. */
static unsigned caps_place_in(const char *list, const char *name)
{
    for (unsigned place = 1; *list != '\0'; place++) {
        size_t n = strcspn(list, " ");

        if (mk_str_is((struct mk_str){list, n}, name))
            return place;
        list += n + (list[n] == ' ');
    }
    return 0;
}

/* The last piece of a cap in bytes may be too small for an entry. */
static bool caps_is_full(const struct mk_cap *cap)
{
    return cap->used >= cap->allowed - (strstr(cap->name, "bytes") != NULL ? cap->allowed / 32 : 0);
}

static struct mk_cap caps_first_of(struct run *r, const struct fill *f)
{
    const struct mk_caps caps = run_caps(r);

    for (unsigned i = 0; i < caps.n; i++) {
        if (caps_place_in(f->caps, caps.v[i].name) == 1)
            return caps.v[i];
    }
    run_expect(r, false, mk_arena_printf(&r->scratch, "the machine has no cap %s", f->caps));
    return (struct mk_cap){""};
}

/** Adds once. A writer that is refused has had its share, and makes way for another. Use stops at
 * the `room` that is left, since a cap that forgets a generation at a time is full for one entry.
 */
static void caps_add(struct run *r, const struct fill *f, struct mk_key *writer, uint64_t room)
{
    if (f->add == NULL)
        r->workload->use(r, (unsigned)mk_min(room, CAPS_USES));
    else if (f->add(r, writer) != 0)
        *writer = *run_stranger(r);
    run_tidy(r);
}

/** Returns how often it added. */
static uint64_t caps_fill(struct run *r, const struct fill *f)
{
    uint64_t turns = 0;
    struct mk_key writer = *run_stranger(r);
    struct mk_cap cap = caps_first_of(r, f);
    struct mk_caps caps;

    for (uint64_t most = 0, idle = 0; run_is_well(r) && !caps_is_full(&cap);) {
        caps_add(r, f, &writer, cap.allowed - cap.used);
        turns++;
        cap = caps_first_of(r, f);
        idle = cap.used > most ? 0 : idle + 1;
        most = mk_max(most, cap.used);
        if (idle == CAPS_IDLE_MAX)
            break;
    }
    caps = run_caps(r);
    for (const struct mk_cap *c = caps.v; c < caps.v + caps.n; c++) {
        if (caps_place_in(f->caps, c->name) == 0)
            continue;
        printf("# %s: %s is at %" PRIu64 " of %" PRIu64 "\n", r->workload->type, c->name, c->used,
               c->allowed);
        run_expect(r, caps_is_full(c),
                   mk_arena_printf(&r->scratch, "%s did not fill; %s", c->name, r->c->fault.text));
    }
    return turns;
}

/** The bytes of the machine's own state and of its maps. */
static uint64_t caps_weigh(struct run *r)
{
    const struct mk_machine *m = run_machine(r);
    struct mk_buf own = {0};
    struct mk_bytes key, value;
    uint64_t bytes;

    if (m->ops->snapshot != NULL)
        m->ops->snapshot(m, &own);
    bytes = own.n;
    mk_buf_done(&own);
    for (unsigned i = 0; i < m->ops->n_surfaces; i++) {
        for (struct mk_id at = {{0}};
             mk_surface_keyed(m->ops->surfaces[i].kind) &&
             mk_map_next(sim_committee_surfaces(r->c), i, &at, &key, &value);)
            bytes += key.n + value.n;
    }
    return bytes;
}

/* A year leaves the largest tables far from full, and lets them grow. Here they must stop: an
 * eighth more of the same use may add a tenth of what it added before. */
static void caps_expect_level(struct run *r, uint64_t turns)
{
    const uint64_t full = caps_weigh(r);
    uint64_t later;

    for (uint64_t i = 0; i < turns / 8; i++) {
        r->workload->use(r, CAPS_USES);
        run_tidy(r);
    }
    later = caps_weigh(r);
    printf("# %s: the state went from %" PRIu64 " to %" PRIu64 " KiB beyond that\n",
           r->workload->type, full >> 10, later >> 10);
    run_expect(r, later <= full + full / 80, "the state grows beyond its caps");
}

/* --- the cases -------------------------------------------------------------------------------- */

static void caps_close(struct run *r)
{
    struct mk_fault trouble = r->trouble;

    run_close(r);
    meter_reset();
    if (trouble.text[0] != '\0')
        fail_msg("%s", trouble.text);
}

static void caps_try_full(const struct coa_service *s, const struct workload *w,
                          const struct fill *f)
{
    const bool small = !cases_are_long() || f->always_small;
    struct run *r = run_open(s, w, small ? f->small : f->large, small);
    struct mk_key writer = *run_stranger(r);
    uint64_t turns;

    r->c->hurried = true;
    turns = caps_fill(r, f);
    if (f->add == NULL)
        caps_expect_level(r, turns);
    r->c->hurried = false;
    caps_survive(r);
    if (f->reserve)
        run_must(r, f->add(r, &r->c->operator_));
    if (!caps_first_of(r, f).rolls) {
        r->c->hurried = true;
        for (unsigned day = 0; day < CAPS_RELIEF_DAYS; day++)
            run_pass(r, COA_DAY_MS);
        r->c->hurried = false;
    } else if (f->add != NULL) {
        run_must(r, f->add(r, &writer));
    }
    w->use(r, 2);
    sim_committee_recover(r->c);
    caps_close(r);
}

static void caps_use_at_random(struct run *r, unsigned n)
{
    struct fuzz_random random = {run_serial(r)};

    for (unsigned i = 0; i < 50 * n; i++) {
        struct mk_buf command = {0};

        script_command(&r->service, &r->c->example, &random, &command);
        run_send_bytes(r, run_member(r), mk_buf_bytes(&command));
        mk_buf_done(&command);
    }
}

/** Why a cap that refuses is not filled; NULL: there is no reason. */
static const char *caps_excuse(const struct coa_service *s, const char *cap)
{
    static const struct {
        const char *type, *cap, *reason;
    } excuses[] = {
        {"broker", "spent_coupons", "a million answered prompts take an hour"},
        {"signer", "finished_requests", "half a million signatures take an hour"},
        {"correlate intents reputation watchdog", "cases", "it has a few at a time"},
    };

    for (size_t i = 0; i < MK_COUNT(excuses); i++) {
        if (caps_place_in(excuses[i].type, s->type) != 0 && strcmp(excuses[i].cap, cap) == 0)
            return excuses[i].reason;
    }
    return NULL;
}

/** It is trouble if a cap refuses, and nothing fills it. */
static void caps_expect_fills(struct run *r)
{
    const struct mk_caps caps = run_caps(r);

    for (const struct mk_cap *cap = caps.v; cap < caps.v + caps.n; cap++) {
        const char *excuse = caps_excuse(&r->service, cap->name);
        const struct fill *f = r->workload->fills;

        while (f != NULL && f->caps != NULL && caps_place_in(f->caps, cap->name) == 0)
            f++;
        if (f != NULL && f->caps != NULL)
            continue;
        printf("# %s: %s is not filled: %s\n", r->service.type, cap->name,
               excuse != NULL ? excuse
               : cap->rolls   ? "it rolls"
                              : "why?");
        run_expect(r, excuse != NULL || cap->rolls,
                   mk_arena_printf(&r->scratch, "nothing fills %s: add a fill to its workload",
                                   cap->name));
    }
}

static void test_full(void **state)
{
    const struct coa_service *s = *state;
    const struct workload at_random = {s->type, caps_use_at_random, .sourceless = true};
    const struct workload *w = workload_of(s) != NULL ? workload_of(s) : &at_random;
    const char *only = getenv("YEAR_CAP");
    struct run *r = run_open(s, w, NULL, /* small= */ false);

    w->use(r, 2);
    caps_survive(r);
    w->use(r, 2);
    caps_expect_fills(r);
    caps_close(r);
    for (const struct fill *f = w->fills; f != NULL && f->caps != NULL; f++) {
        if (only != NULL ? caps_place_in(f->caps, only) != 0 : !f->slow || cases_are_long())
            caps_try_full(s, w, f);
    }
}

/* --- that it can fail ------------------------------------------------------------------------- */

static void test_a_forgetful_snapshot_is_found(void **state)
{
    static const struct workload w = {"probe", .sourceless = true};
    struct coa_service s = *coa_service_of(coa_services, MK_STR("price-feed"));
    struct run *r;

    (void)state;
    s.machine = probe_service.machine;
    r = run_open(&s, &w, NULL, /* small= */ false);
    run_send_bytes(r, run_member(r), MK_BYTES("a", 1));
    sim_committee_compact(r->c);
    run_send_bytes(r, run_member(r), MK_BYTES("a", 1));
    caps_restart(r, "another state");
    assert_non_null(strstr(r->trouble.text, "another state"));
    run_close(r);
    meter_reset();
}

int main(int argc, char **argv)
{
    const struct CMUnitTest controls[] = {cmocka_unit_test(test_a_forgetful_snapshot_is_found)};

    return cases_run(argc, argv, test_full, /* all= */ true, controls, MK_COUNT(controls));
}
