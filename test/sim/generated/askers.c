/* askers.c - see askers.h.
 *
 * Each command is one commit of both maps, and adds one to the total. So the total names a moment,
 * and an answer is linearizable if it lies between what anybody knew when the query began and what
 * the honest members have when it ends. */
#include "askers.h"

#include "base/assert.h"
#include "collections/surface.h"
#include "counter.h"
#include "group/group_int.h"
#include "net/net_int.h"
#include "reader/poll.h"
#include "users.h"

#include <mosaik/read_versions.h>
#include <mosaik/values.h>

#include <inttypes.h>

#define ASKERS_PAUSE_MS 300u     /* at most, between two calls */
#define ASKERS_PATIENCE_MS 5000u /* beyond the bound of a write */
#define ASKERS_READS 4u          /* of one transaction */

enum asking { ASKING_NOTHING, ASKING_TOTAL, ASKING_NONSENSE, ASKING_BEGIN, ASKING_LOOKUP };
static const char *const asking_names[] = {"pause", "query", "refused query", "transaction",
                                           "look-up in a transaction"};

struct asker {
    unsigned i;
    struct prng random;
    struct user_line line;
    struct mk_timer timer;
    struct mk_polling polling;
    struct mk_get get;
    enum asking asking;
    bool with_proof;
    struct mk_buf query;
    uint64_t began_ms;
    uint64_t least; /* total that was known then */
    unsigned reads_left;
    uint64_t serial, serial_version; /* of the command that it looks up; 0: it reads the total */
};

static struct {
    struct asker v[ASKERS];
    uint64_t until_ms;
    uint64_t known; /* the highest total that any client was told */
    uint64_t serial, serial_version;
    struct mk_buf totals; /* after each entry, plus one; 0: no honest member has shown it */
    uint64_t highest_entry, highest_total, highest_time_ms;
} askers;

void askers_note_write(uint64_t serial, uint64_t version)
{
    askers.serial = serial;
    askers.serial_version = version;
    askers.known = mk_max(askers.known, version);
}

void askers_note_entry(const struct mk_group *g, uint64_t entry)
{
    const uint64_t total = counter_total(mk_group_surfaces(g));

    while (askers.totals.n <= entry * sizeof total)
        mk_buf_put_u64le(&askers.totals, 0);
    ((uint64_t *)(void *)askers.totals.p)[entry] = total + 1;
    askers.highest_entry = mk_max(askers.highest_entry, entry);
    askers.highest_total = mk_max(askers.highest_total, total);
    askers.highest_time_ms = mk_max(askers.highest_time_ms, mk_state_time_ms(g->st));
}

/* --- answers ---------------------------------------------------------------------------------- */

static void asker_pause(struct asker *a)
{
    struct mk_env *e = a->line.env;

    mk_timer_start(e, &a->timer, mk_now(e) + prng_below(&a->random, ASKERS_PAUSE_MS) * MK_MS);
}

static void asker_end(struct asker *a)
{
    if (a->asking == ASKING_LOOKUP)
        mk_client_release(a->line.client, &a->get.held.id);
    a->asking = ASKING_NOTHING;
    asker_pause(a);
}

/* False: it has failed while an honest host was absent, when a liar is one fault too many. */
static bool asker_demand(struct asker *a, int status, int expected, const struct mk_fault *fault)
{
    run_note("asker %u: the %s%s ends after %" PRIu64 " ms: %s", a->i, asking_names[a->asking],
             a->with_proof ? " with a proof" : "", world_time(run.c->w) - a->began_ms,
             mk_strerror(status));
    if (status == expected) {
        run.outcome->answers++;
        return true;
    }
    if (status == 0 || (status == MK_EREFUSED && a->asking != ASKING_LOOKUP))
        run_fail(FAILURE_untrue, "the %s of asker %u ends with \"%s\"", asking_names[a->asking],
                 a->i, mk_strerror(status));
    if (a->began_ms >= run.whole_ms)
        run_fail(status == MK_ENOTSUP ? FAILURE_fallback : FAILURE_error,
                 "the %s of asker %u ends with \"%s\": %s", asking_names[a->asking], a->i,
                 mk_strerror(status), fault->text);
    asker_end(a);
    return false;
}

static void asker_check_total(const struct asker *a, const struct mk_poll_result *r, uint64_t total)
{
    const uint64_t *totals = (const void *)askers.totals.p;

    if (total < a->least || total > askers.highest_total)
        run_fail(FAILURE_untrue,
                 "the %s of asker %u gives %" PRIu64 " instead of %" PRIu64 " to %" PRIu64,
                 asking_names[a->asking], a->i, total, a->least, askers.highest_total);
    if (a->with_proof && totals[r->entry] != total + 1)
        run_fail(FAILURE_untrue, "a proof says %" PRIu64 " at entry %" PRIu64, total, r->entry);
    askers.known = mk_max(askers.known, total);
}

static void asker_check_proof(const struct asker *a, const struct mk_poll_result *r)
{
    struct mk_arena arena = {0};
    const struct mk_vouch_subject subject = {
        run.c->deployment, a->line.key.peer, mk_hash(mk_buf_bytes(&a->query)),
        mk_hash(mk_encode_in(&arena, &mk_outcome_type, r->outcome))};
    const struct mk_head head = mk_vouch_head(&subject, run.c->roster.epoch, r->entry, r->time_ms);
    const struct mk_peer_signatures *all = &r->certificate->signatures;
    const struct mk_trust trust = cluster_trust(run.c);
    size_t n = 0;

    for (size_t i = 0; i < all->n; i++)
        n += (i == 0 || mk_peer_cmp(&all->v[i - 1].peer, &all->v[i].peer) < 0) &&
             mk_head_verify(&head, &all->v[i].peer, &all->v[i].signature) == 0;
    if (!mk_head_eq(&head, &r->certificate->head) || n < all->n ||
        n < mk_trust_quorum(&trust, &run.c->roster))
        run_fail(FAILURE_unproven, "a proof has %zu valid signatures of %zu", n, all->n);
    mk_arena_done(&arena);
}

static void asker_check_vouching(const struct asker *a, const struct mk_poll_result *r)
{
    if (r->vouched != MK_VOUCHED_CERTIFIED)
        run_fail(FAILURE_fallback, "asker %u takes one member's answer: %s", a->i,
                 mk_vouched_name(r->vouched));
    if (r->entry > askers.highest_entry || r->time_ms > askers.highest_time_ms)
        run_fail(FAILURE_untrue, "the %s of asker %u is dated in the future, at entry %" PRIu64,
                 asking_names[a->asking], a->i, r->entry);
    if (a->with_proof)
        asker_check_proof(a, r);
}

static void asker_take_transaction(struct asker *a, const struct mk_poll_result *r)
{
    struct mk_arena arena = {0};
    const struct mk_read_versions *maps =
        mk_decode_in(&arena, &mk_read_versions_type, r->outcome->answer);

    if (maps == NULL || maps->n != 2 || maps->v[0].version != maps->v[1].version)
        run_fail(FAILURE_untrue, "the versions of asker %u are not of one moment", a->i);
    asker_check_total(a, r, maps->v[0].version);
    a->get.held = r->held;
    a->get.held.version = maps->v[0].version;
    a->reads_left = ASKERS_READS;
    a->asking = ASKING_LOOKUP;
    asker_pause(a);
    mk_arena_done(&arena);
}

static void asker_answered(struct mk_polling *p, int status, const struct mk_poll_result *r,
                           const struct mk_fault *fault)
{
    struct asker *a = mk_container_of(p, struct asker, polling);

    if (r != NULL)
        asker_check_vouching(a, r);
    if (!asker_demand(a, status, a->asking == ASKING_NONSENSE ? MK_EMALFORMED : 0, fault))
        return;
    if (r == NULL)
        run_fail(FAILURE_untrue, "nobody vouches for the refusal of asker %u", a->i);
    if (a->asking == ASKING_TOTAL)
        asker_check_total(a, r, counter_total_of(r->outcome->answer));
    if (a->asking == ASKING_BEGIN)
        asker_take_transaction(a, r);
    else
        asker_end(a);
}

static void asker_found(struct mk_get *g, int status, struct mk_bytes value,
                        const struct mk_certificate *c, const struct mk_fault *fault)
{
    struct asker *a = mk_container_of(g, struct asker, get);
    const uint64_t version = g->held.version;

    if (!asker_demand(a, c != NULL ? 0 : status, 0, fault))
        return;
    if (a->serial == 0 ? counter_total_of(value) != version
                       : (status == 0) != (a->serial_version <= version))
        run_fail(FAILURE_moment, "asker %u reads another moment than %" PRIu64, a->i, version);
    if (--a->reads_left > 0)
        asker_pause(a);
    else
        asker_end(a);
}

/* --- calls ------------------------------------------------------------------------------------ */

/* Each liar can take half of the time that is left, by saying that it runs the query. */
static uint32_t askers_timeout_ms(void)
{
    return (uint32_t)((run.bound_ms + ASKERS_PATIENCE_MS) << plan_liars(run.plan));
}

/* The newest command may be later than the transaction, and must then be absent. */
static void asker_look_up(struct asker *a)
{
    const bool of_total = prng_one_in(&a->random, 2);
    const struct mk_id map =
        mk_surface_id(of_total ? &counter_total_surface : &counter_surface, &run.c->stable_id);
    struct mk_arena arena = {0};

    a->serial = of_total ? 0 : askers.serial;
    a->serial_version = askers.serial_version;
    MK_ASSERT(mk_client_get(a->line.client, &a->get, &map,
                            mk_encode_in(&arena, &mk_u64_type, &a->serial), 0,
                            askers_timeout_ms()) == 0);
    mk_arena_done(&arena);
}

static void asker_poll(struct asker *a)
{
    static const enum asking mix[] = {ASKING_TOTAL, ASKING_TOTAL,    ASKING_TOTAL,
                                      ASKING_TOTAL, ASKING_NONSENSE, ASKING_BEGIN};
    struct mk_poll_options o = {.timeout_ms = askers_timeout_ms()};
    const struct mk_read_version known = {mk_surface_id(&counter_surface, &run.c->stable_id),
                                          askers.known};
    const struct mk_read_change change = {{&known, 1}, .wait_ms = ASKERS_PAUSE_MS};

    a->asking = mix[prng_below(&a->random, MK_COUNT(mix))];
    o.with_proof = a->with_proof = prng_one_in(&a->random, 3);
    o.begins_read = a->asking == ASKING_BEGIN;
    if (o.begins_read && !o.with_proof && askers.known % 2 == 1)
        o.change = &change;
    a->began_ms = world_time(run.c->w);
    a->least = askers.known;
    mk_buf_clear(&a->query);
    mk_buf_put_str(&a->query, o.begins_read               ? MK_QUERY_READ
                              : a->asking == ASKING_TOTAL ? COUNTER_TOTAL
                                                          : "?");
    MK_ASSERT(mk_client_poll(a->line.client, &a->polling, mk_buf_bytes(&a->query), &o) == 0);
}

static void asker_wake(struct mk_timer *t)
{
    struct asker *a = mk_container_of(t, struct asker, timer);

    if (a->asking == ASKING_LOOKUP) {
        asker_look_up(a);
    } else if (world_time(run.c->w) < askers.until_ms) {
        if (prng_one_in(&a->random, 2)) /* a client soon stops asking a liar */
            user_line_reopen(&a->line);
        asker_poll(a);
    }
}

void askers_work(uint64_t ms)
{
    askers.until_ms = world_time(run.c->w) + ms;
    for (unsigned i = 0; i < ASKERS && run.plan->has_askers; i++) {
        struct asker *a = &askers.v[i];

        if (a->line.net == NULL) {
            *a = (struct asker){i, prng_of(plan_prng(run.plan, "askers").s, i),
                                .timer.cb = asker_wake, .polling.cb = asker_answered,
                                .get.cb = asker_found};
            user_line_open(&a->line, USERS + i);
        }
        if (a->asking == ASKING_NOTHING)
            asker_pause(a);
    }
}

bool askers_are_idle(void)
{
    for (unsigned i = 0; i < ASKERS; i++)
        if (askers.v[i].asking != ASKING_NOTHING)
            return false;
    return true;
}
