/* feeds.c - the workloads of services that publish what their own members bring: feeds, an agent,
 * and the oracles over feeds. The test plays their drivers' part. */
#include "workload.h"

#include "agent/agent.h"
#include "best-bid/best_bid.h"
#include "feed/feed.h"
#include "oracle/oracle.h"
#include "price-feed/price_feed.h"
#include "price-oracle/price_oracle.h"
#include "span/test/bed.h"
#include "voice/voice.h"

/** Calls put() n times by a true clock, after which the surface must have n more commits. */
static void feeds_use(struct run *r, unsigned n, unsigned surface,
                      int (*put)(struct run *r, uint64_t now_ms))
{
    const uint64_t before = run_commits(r, surface);

    for (unsigned i = 0; i < n; i++) {
        world_run(r->w, 1); /* no two have one time */
        run_must(r, put(r, run_now_ms(r)));
    }
    run_await(r, surface, before + n, "an item was not published");
}

static void feeds_careless(struct run *r, int (*put)(struct run *r, uint64_t now_ms))
{
    for (unsigned i = 0; i < 300; i++)
        put(r, run_wrong_ms(r));
}

/** Defines NAME_workload from NAME_put(). */
#define FEEDS_WORKLOAD(name, type, surface, ...)                                \
    static void name##_use(struct run *r, unsigned n)                           \
    {                                                                           \
        feeds_use(r, n, surface, name##_put);                                   \
    }                                                                           \
    static void name##_careless(struct run *r)                                  \
    {                                                                           \
        feeds_careless(r, name##_put);                                          \
    }                                                                           \
    const struct workload name##_workload = {type, name##_use, name##_careless, \
                                             .sourceless = true, __VA_ARGS__};

/* --- feed, price-feed, agent ------------------------------------------------------------------ */

static int feed_put(struct run *r, uint64_t now_ms)
{
    const struct mk_id body = run_fresh_id(r);
    const struct feed_record record = {
        now_ms, 200, mk_hash(MK_ID_BYTES(&body)), {true, MK_ID_BYTES(&body)}};

    return run_send(r, run_member(r),
                    &(struct feed_command){feed_command_Record, .u.record = record});
}

static int price_feed_put(struct run *r, uint64_t now_ms)
{
    const struct price_quote quote = {0, 108000, now_ms};

    return run_send(r, run_member(r),
                    &(struct price_command){price_command_Quotes, .u.quotes = {&quote, 1}});
}

#define AGENT_ACTS 1u /* its place in the example's `speaks` */

static int agent_put(struct run *r, uint64_t now_ms)
{
    const struct voice_act act = {run_commits(r, AGENT_ACTS) + 1, run_fresh_id(r),
                                  .body = MK_BYTES(&now_ms, sizeof now_ms)};
    struct agent_speak speak = {AGENT_ACTS, mk_encode_in(&r->scratch, &voice_act_type, &act)};
    int rv = 0;

    for (unsigned i = 0; rv == 0 && i <= r->c->members / 2; i++) {
        agent_speak_sign(&speak, run_deployment(r), &r->c->keys[i]);
        rv = run_send(r, &r->c->keys[i], &speak);
    }
    return rv;
}

FEEDS_WORKLOAD(feed, "feed", 0, )
FEEDS_WORKLOAD(price_feed, "price-feed", 0, )
FEEDS_WORKLOAD(agent, "agent", AGENT_ACTS, )

/* --- price-oracle ----------------------------------------------------------------------------- */

static int price_oracle_observe(struct run *r, const struct mk_key *member, uint64_t round)
{
    static const struct price_oracle_quote quotes[] = {{0, 200010}, {1, 200030}, {2, 200020}};
    struct price_oracle_command c = {price_oracle_command_Observe,
                                     .u.observe = {{round, .quotes = {quotes, MK_COUNT(quotes)}}}};

    mk_sign_value(&price_oracle_observation_type, &c.u.observe.observation,
                  PRICE_ORACLE_OBSERVATION_TAG, run_deployment(r), member);
    return run_send(r, member, &c);
}

/* The example has a round a second. */
static void price_oracle_use(struct run *r, unsigned n)
{
    const uint64_t ticks = run_commits(r, 0);

    for (unsigned i = 0; i < n; i++) {
        const uint64_t round = run_now_ms(r) / COA_SECOND_MS;

        for (unsigned member = 0; member < r->c->members; member++)
            run_must(r, price_oracle_observe(r, &r->c->keys[member], round));
        world_run(r->w, COA_SECOND_MS);
    }
    run_await(r, 0, ticks + n, "a round gave no tick");
}

static void price_oracle_careless(struct run *r)
{
    for (unsigned i = 0; i < 100; i++)
        price_oracle_observe(r, &r->c->keys[0], run_wrong_ms(r) / COA_SECOND_MS);
}

const struct workload price_oracle_workload = {"price-oracle", price_oracle_use,
                                               price_oracle_careless, .sourceless = true};

/* --- oracle, fleet, best-bid: r->own is their one source -------------------------------------- */

static void source_begin(struct run *r, const struct mk_id *stable_id, struct mk_surface_spec spec)
{
    struct mk_arena *a = &r->c->example.arena;
    struct bed_member *m = r->own = mk_arena_take(a, sizeof *m);

    *m = (struct bed_member){*run_stranger(r), r->c->operator_, *stable_id,
                             .surface = {mk_arena_copy(a, &spec, sizeof spec), "seq"}};
    bed_redeploy(m);
}

static int source_say(struct run *r, const void *item)
{
    struct bed bed = {.index = 0};
    struct mk_exhibit e = bed_commit(&bed, r->own, item);
    const struct oracle_command c = {oracle_command_Observe, .u.observe = {{&e.pointer, 1}}};
    struct mk_buf command = {0};
    int rv;

    e.record = (struct mk_opt_deployment){true, bed_enrolment(r->own, SPAN_VOICE).u.enrol.record};
    mk_evidenced_put(&command, mk_encode_in(&r->scratch, &oracle_command_type, &c), &e, 1);
    rv = run_send_bytes(r, run_member(r), mk_buf_bytes(&command));
    mk_buf_done(&command);
    mk_arena_done(&bed.arena);
    return rv;
}

/* A fleet's content begins as an oracle's does. */
static void oracle_begin(struct run *r)
{
    const struct coa_oracle_content *c = r->c->example.start.content;

    source_begin(r, &c->sources.v[0].stable_id,
                 price_feed_surface(oracle_names(&c->pairs, &r->c->example.arena)[0]));
}

static int oracle_put(struct run *r, uint64_t now_ms)
{
    const struct coa_pair *pair =
        ((const struct coa_oracle_content *)r->c->example.start.content)->pairs.v;

    return source_say(r, &(struct price_tick){now_ms,
                                              {pair->base, pair->quote},
                                              {108000, pair->scale},
                                              .seq = ((struct bed_member *)r->own)->index + 1});
}

static int fleet_put(struct run *r, uint64_t now_ms)
{
    return oracle_put(r, now_ms);
}

static void best_bid_begin(struct run *r)
{
    const struct best_bid_content *c = r->c->example.start.content;
    const struct feed_datum book = {feed_datum_Depth, .u.depth = {c->base, c->quote}};

    source_begin(r, &c->feeds.v[0].stable_id, feed_surface(&book, &r->c->example.arena));
}

static int best_bid_put(struct run *r, uint64_t now_ms)
{
    const struct best_bid_content *c = r->c->example.start.content;
    const uint64_t seq = ((struct bed_member *)r->own)->index + 1;
    const struct feed_level bid = {200000, seq}, ask = {200100, seq};

    return source_say(r, &(struct feed_depth){now_ms,
                                              MK_STR("venue"),
                                              {c->base, c->quote},
                                              c->scale,
                                              c->size_scale,
                                              {&bid, 1},
                                              {&ask, 1},
                                              .seq = seq});
}

FEEDS_WORKLOAD(oracle, "oracle", 0, .begin = oracle_begin)
FEEDS_WORKLOAD(fleet, "fleet", 0, .begin = oracle_begin)
FEEDS_WORKLOAD(best_bid, "best-bid", 0, .begin = best_bid_begin)
