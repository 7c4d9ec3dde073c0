/* modules.c - the workloads of Atlas, Almanac and Randomness. The last two work by themselves. */
#include "workload.h"

#include "almanac/almanac.h"
#include "atlas/atlas.h"
#include "randomness/randomness.h"

/* --- Atlas ------------------------------------------------------------------------------------ */

struct catalogue {
    struct mk_key operator_; /* of its one member */
    uint64_t operators, version;
};

static const struct coa_atlas_member *atlas_member(const struct run *r)
{
    return &((const struct coa_atlas_content *)r->c->example.start.content)->members.v[0];
}

static int atlas_publish(struct run *r, const struct mk_key *by, uint64_t version)
{
    const struct coa_atlas_member *m = atlas_member(r);
    const struct mk_str hint = mk_bytes_str(run_filler(r, 100));
    struct atlas_command c = {atlas_command_Publish,
                              .u.publish = {mk_member_id_of(&m->stable_id), m->stable_id, m->kind,
                                            m->role, .endpoint_hints = {&hint, 1},
                                            .version = version}};

    atlas_card_sign(&c.u.publish, run_deployment(r), by);
    return run_send(r, by, &c);
}

static void atlas_begin(struct run *r)
{
    r->own = mk_arena_copy(&r->c->example.arena, &(struct catalogue){r->c->operator_},
                           sizeof(struct catalogue));
}

static void atlas_use(struct run *r, unsigned n)
{
    struct catalogue *own = r->own;
    const uint64_t cards = run_commits(r, 0);

    for (unsigned i = 0; i < n; i++)
        run_must(r, atlas_publish(r, &own->operator_, ++own->version));
    run_await(r, 0, cards + n, "a card was not stored");
}

static void atlas_daily(struct run *r)
{
    struct catalogue *own = r->own;
    const struct mk_key *next = run_stranger(r);
    struct atlas_command c = {
        atlas_command_SetOperator,
        .u.set_operator = {atlas_member(r)->stable_id, next->peer, ++own->operators}};

    atlas_set_operator_sign(&c.u.set_operator, run_deployment(r), &own->operator_);
    run_must(r, run_send(r, &own->operator_, &c));
    own->operator_ = *next;
}

/* A stranger publishes, and the operator takes its clock for a version. */
static void atlas_careless(struct run *r)
{
    struct catalogue *own = r->own;

    for (unsigned i = 0; i < 100; i++) {
        atlas_publish(r, run_stranger(r), own->version + 1);
        atlas_publish(r, &own->operator_, run_wrong_ms(r));
    }
}

const struct workload atlas_workload = {"atlas", atlas_use, atlas_careless, .begin = atlas_begin,
                                        .daily = atlas_daily};

/* --- Almanac and Randomness ------------------------------------------------------------------- */

static void modules_use(struct run *r, unsigned n)
{
    for (unsigned i = 0; i < n; i++)
        run_await(r, 0, run_commits(r, 0) + 1, "it ticks no more");
}

static void almanac_careless(struct run *r)
{
    const struct mk_key *key = run_stranger(r);

    for (unsigned i = 0; i < 100; i++) {
        const struct almanac_observation seen = {key->peer, run_wrong_ms(r)};

        run_send(r, key,
                 &(struct almanac_command){almanac_command_Tick,
                                           .u.tick = {run_commits(r, 0) + i % 2, {&seen, 1}}});
    }
}

static void randomness_careless(struct run *r)
{
    const struct mk_key *key = run_stranger(r);

    for (unsigned i = 0; i < 100; i++)
        run_send(r, key,
                 &(struct randomness_command){randomness_command_CommitBeacon,
                                              .u.commit.round = run_commits(r, 0) + i % 4});
}

static const struct fill almanac_fills[] = {{"retained_ticks", .slow = true}, {0}};

const struct workload almanac_workload = {"almanac", modules_use, almanac_careless, almanac_fills};
const struct workload randomness_workload = {"randomness", modules_use, randomness_careless};
