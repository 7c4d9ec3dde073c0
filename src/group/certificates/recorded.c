/* recorded.c - the results that a replay of this member's log must give again (results.h).
 *
 * The newest signed result is enough for safety, because each commit's hash covers those before it.
 * A trail of earlier results, spread over the log since the last snapshot, narrows a difference
 * down to the entry that the author has to look at.
 *
 * A member that a quorum has outvoted stores that quorum's result too. Otherwise an operator could
 * wipe the members one at a time, give each the edited code, and in the end have a quorum for it.
 */
#include "group/certificates/record.h"
#include "group/certificates/results.h"
#include "group/core/code.h"
#include "group/core/core.h"
#include "group/core/restraints.h"
#include "state/runs.h"
#include "state/slices.h"

#include <internal/code.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define FACT_OUTVOTED "result-quorum" /* pc(RecordedResult) */
#define FACT_TRAIL "result-trail"     /* pc(Seq(ResultSample)), by index */

MK_STRUCT_DEFINE(mk_recorded_result, "RecordedResult", MK_RECORDED_RESULT_TABLE)
MK_STRUCT_DEFINE(mk_result_sample, "ResultSample", MK_RESULT_SAMPLE_TABLE)
MK_SEQ_DEFINE(mk_result_trail, mk_result_sample, MK_TRAIL_MAX, 0)

/* --- results ---------------------------------------------------------------------------------- */

/* Empty surfaces are left out, because a later build may declare more of them. */
static void recorded_put_surface(struct mk_hasher *h, uint64_t index, const uint8_t *commit)
{
    if (index > 0)
        mk_hasher_put(h, commit, sizeof(struct mk_id));
}

static struct mk_id recorded_hash(struct mk_state *s, bool with_receipts)
{
    const unsigned n = with_receipts ? mk_state_n_signed(s) : mk_state_surfaces(s)->n;
    struct mk_hasher h;

    MK_ASSERT(!mk_state_is_partial(s));
    mk_hasher_init(&h);
    for (unsigned i = 0; i < n; i++)
        recorded_put_surface(&h, mk_state_surface(s, i)->index, mk_state_surface(s, i)->commit.b);
    return mk_hasher_end(&h);
}

struct mk_id mk_result_of(struct mk_state *s)
{
    return recorded_hash(s, /* with_receipts= */ true);
}

static uint64_t recorded_prefix(const struct mk_id *result)
{
    return mk_read_u64le(&(struct mk_reader){result->b, sizeof result->b, false});
}

void mk_result_place(char ret[MK_PLACE_TEXT], const struct mk_activity *equal,
                     const struct mk_activity *differs)
{
    const bool exact = differs->n_entries == equal->n_entries + 1;
    const bool named = differs->n_entries > equal->n_entries && differs->rule[0] != '\0';
    int n = exact ? snprintf(ret, MK_PLACE_TEXT, "entry %" PRIu64, differs->entry)
                  : snprintf(ret, MK_PLACE_TEXT, "an entry from %" PRIu64 " to %" PRIu64,
                             mk_min(equal->index + 1, differs->index), differs->index);

    if (named)
        (void)snprintf(ret + n, MK_PLACE_TEXT - (size_t)n, " (%srule %s)", exact ? "" : "last ",
                       differs->rule);
}

/* --- what is stored --------------------------------------------------------------------------- */

static uint64_t recorded_store(struct mk_group *g, const char *fact, const struct mk_expected *x,
                               struct mk_bytes tips)
{
    const struct mk_recorded_result r = {x->index, x->result, x->with_receipts,
                                         mk_code_to_wire(&x->code), tips};

    return mk_fact_put(g, fact, &mk_recorded_result_type, &r);
}

static bool recorded_read(const struct mk_group *g, struct mk_recorded_result *ret,
                          const char *fact)
{
    struct mk_arena none = {0};
    struct mk_bytes pc;

    return mk_store_get(g->disk, &pc, fact) == 0 &&
           mk_decode(ret, &mk_recorded_result_type, pc, &none, NULL) == 0;
}

struct mk_bytes mk_recorded_tips(const struct mk_group *g)
{
    struct mk_recorded_result r;

    return recorded_read(g, &r, FACT_SIGNED) ? r.tips : MK_BYTES(NULL, 0);
}

static bool recorded_load(const struct mk_group *g, struct mk_expected *ret, const char *fact)
{
    struct mk_recorded_result r;

    if (!recorded_read(g, &r, fact))
        return false;
    *ret = (struct mk_expected){r.index, r.result, r.with_receipts, mk_code_from_wire(&r.code)};
    return true;
}

static void recorded_load_trail(struct mk_group *g)
{
    struct mk_arena arena = {0};
    struct mk_result_trail trail;
    struct mk_bytes pc;

    if (mk_store_get(g->disk, &pc, FACT_TRAIL) == 0 &&
        mk_decode(&trail, &mk_result_trail_type, pc, &arena, NULL) == 0)
        mk_buf_put(&g->recorded.trail, trail.v, trail.n * sizeof *trail.v);
    mk_arena_done(&arena);
}

static struct mk_result_sample *recorded_trail(const struct mk_group *g, size_t *ret_n)
{
    *ret_n = g->recorded.trail.n / sizeof(struct mk_result_sample);
    return (struct mk_result_sample *)(void *)g->recorded.trail.p;
}

/* A release before 0.5 has recorded no result, but the tips that it stored serve as one. */
static void recorded_adopt(struct mk_group *g, struct mk_bytes tips)
{
    struct mk_reader in = {tips.p, tips.n, false};
    struct mk_hasher h;

    if (tips.n == 0)
        return;
    g->recorded.own.index = mk_read_u64le(&in);
    mk_hasher_init(&h);
    while (in.n > 0) {
        const uint64_t index = mk_read_u64le(&in);

        recorded_put_surface(&h, index, mk_read_bytes(&in, sizeof(struct mk_id)).p);
    }
    g->recorded.own.result = mk_hasher_end(&h);
    recorded_store(g, FACT_SIGNED, &g->recorded.own, tips);
}

void mk_recorded_open(struct mk_group *g)
{
    struct mk_recorded_part *r = &g->recorded;

    (void)recorded_load(g, &r->outvoted, FACT_OUTVOTED);
    recorded_load_trail(g);
    if (!recorded_load(g, &r->own, FACT_SIGNED))
        recorded_adopt(g, mk_recorded_released_tips(g));
    mk_recorded_rewind(g);
}

void mk_recorded_rewind(struct mk_group *g)
{
    g->recorded.until = mk_max(g->recorded.own.index, g->recorded.outvoted.index);
    g->recorded.equal = (struct mk_activity){0};
}

/* Every result is sampled at first. Later samples keep the average distance, and a full trail loses
 * every other one, so it is rewritten ever more rarely. */
static void recorded_sample(struct mk_group *g, uint64_t index, const struct mk_id *result)
{
    const struct mk_result_sample sample = {index, recorded_prefix(result)};
    size_t n, kept = 0;
    struct mk_result_sample *v = recorded_trail(g, &n);

    for (size_t i = 0; i < n; i++)
        if (v[i].index > g->snap_take.index && (n < MK_TRAIL_MAX || i % 2 != 0))
            v[kept++] = v[i];
    g->recorded.trail.n = kept * sizeof *v;
    if (kept >= MK_TRAIL_MAX / 2 &&
        index - v[kept - 1].index < (v[kept - 1].index - v[0].index) / kept)
        return;
    mk_buf_put(&g->recorded.trail, &sample, sizeof sample);
    v = recorded_trail(g, &n);
    mk_fact_put(g, FACT_TRAIL, &mk_result_trail_type, &(struct mk_result_trail){v, n});
}

uint64_t mk_recorded_put(struct mk_group *g, uint64_t index, const struct mk_id *result,
                         struct mk_bytes tips)
{
    MK_ASSERT(!mk_group_is(g, MK_RESTRAINT_REPLAYING) && index > g->recorded.own.index);
    g->recorded.own = (struct mk_expected){index, *result, true, g->code};
    recorded_sample(g, index, result);
    return recorded_store(g, FACT_SIGNED, &g->recorded.own, tips);
}

void mk_recorded_erase(struct mk_group *g)
{
    mk_store_set(g->disk, NULL, FACT_SIGNED, MK_BYTES(NULL, 0));
    mk_store_set(g->disk, NULL, FACT_OUTVOTED, MK_BYTES(NULL, 0));
    mk_store_set(g->disk, NULL, FACT_TRAIL, MK_BYTES(NULL, 0));
}

void mk_recorded_close(struct mk_group *g)
{
    mk_store_wait_cancel(&g->recorded.wait);
    mk_buf_done(&g->recorded.trail);
    memset(&g->recorded, 0, sizeof g->recorded);
}

/* --- replaying -------------------------------------------------------------------------------- */

enum recorded_finding { RECORDED_NOTHING, RECORDED_SAME, RECORDED_OTHER };

bool mk_recorded_result_differs(const struct mk_recorded_result *r, struct mk_state *s)
{
    struct mk_id now;

    if (r->index != mk_state_index(s))
        return false;
    now = recorded_hash(s, r->with_receipts);
    return !mk_id_eq(&now, &r->result);
}

static bool recorded_differs(const struct mk_group *g, const struct mk_expected *x)
{
    return mk_recorded_result_differs(
        &(struct mk_recorded_result){x->index, x->result, x->with_receipts}, g->st);
}

static enum recorded_finding recorded_compare(const struct mk_group *g)
{
    const uint64_t index = mk_state_index(g->st);
    size_t n;
    const struct mk_result_sample *v = recorded_trail(g, &n);

    if (index > g->recorded.until || mk_state_in_doubt(g->st))
        return RECORDED_NOTHING;
    if (recorded_differs(g, &g->recorded.own) || recorded_differs(g, &g->recorded.outvoted))
        return RECORDED_OTHER;
    for (size_t i = 0; i < n; i++) {
        if (v[i].index == index) {
            const struct mk_id now = mk_result_of(g->st);

            return recorded_prefix(&now) == v[i].prefix ? RECORDED_SAME : RECORDED_OTHER;
        }
    }
    return index == g->recorded.own.index ? RECORDED_SAME : RECORDED_NOTHING;
}

bool mk_recorded_contradicts(const struct mk_group *g)
{
    return recorded_compare(g) == RECORDED_OTHER;
}

static void recorded_stop_for(struct mk_group *g, const char *place, const struct mk_expected *x)
{
    const bool own = x == &g->recorded.own;
    const char *other = own ? MK_PHRASE_SIGNED_OTHER : "here than on most members";
    char why[sizeof g->life.failure], code[MK_CODE_TEXT];

    if (x->code.hash[0] != '\0' && mk_code_eq(&x->code, &g->code))
        (void)snprintf(why, sizeof why,
                       "%s " MK_PHRASE_OTHER_RESULT
                       " %s, although the code is the same: a rule depends "
                       "on more than its input; see the runbook",
                       place, other);
    else
        (void)snprintf(
            why, sizeof why, "%s " MK_PHRASE_OTHER_RESULT " %s: start the program %s (%s)%s", place,
            other, own ? "that ran before" : "that they run", mk_code_text(code, &x->code),
            own ? ", and change a rule only under a new revision" : "");
    mk_life_stop(g, why);
    mk_life_set_cause(g, own ? MK_CAUSE_CHANGED_RESULT : MK_CAUSE_OTHER_RESULT);
}

bool mk_recorded_verify(struct mk_group *g, const struct mk_activity *now)
{
    struct mk_recorded_part *r = &g->recorded;
    char place[MK_PLACE_TEXT];

    switch (recorded_compare(g)) {
    case RECORDED_NOTHING:
        return true;
    case RECORDED_SAME:
        r->equal = *now;
        return true;
    case RECORDED_OTHER:
        break;
    }
    r->equal.index = mk_max(r->equal.index, g->snap_take.index);
    r->stops = true;
    mk_result_place(place, &r->equal, now);
    recorded_stop_for(g, place, recorded_differs(g, &r->outvoted) ? &r->outvoted : &r->own);
    return false;
}

static void recorded_outvoted_stored(struct mk_store_wait *w, int status)
{
    struct mk_group *g = mk_container_of(w, struct mk_group, recorded.wait);

    (void)status; /* it stops either way */
    recorded_stop_for(g, g->recorded.place, &g->recorded.outvoted);
}

void mk_recorded_outvoted(struct mk_group *g, const struct mk_expected *theirs, const char *place,
                          bool binds)
{
    struct mk_recorded_part *r = &g->recorded;

    MK_ASSERT(!r->stops);
    r->stops = true;
    r->outvoted = *theirs;
    (void)snprintf(r->place, sizeof r->place, "%s", place);
    r->wait.cb = recorded_outvoted_stored;
    mk_store_wait(g->store, &r->wait,
                  binds ? recorded_store(g, FACT_OUTVOTED, theirs, MK_BYTES(NULL, 0)) : 0);
}

void mk_recorded_put_tips(const struct mk_group *g, struct mk_buf *out)
{
    const struct mk_surfaces *s = mk_state_surfaces(g->st);

    mk_buf_put_u64le(out, mk_state_index(g->st));
    for (unsigned i = 0; i < s->n; i++) {
        mk_buf_put_u64le(out, s->v[i].index);
        mk_buf_put(out, s->v[i].commit.b, sizeof s->v[i].commit.b);
    }
}

struct mk_bytes mk_recorded_released_tips(const struct mk_group *g)
{
    struct mk_bytes v = {0}, tips;
    struct mk_reader r;
    uint64_t committed, applied;

    (void)mk_store_get(g->disk, &v, FACT_COMMITTED); /* there may be none */
    r = (struct mk_reader){v.p, v.n, false};
    committed = mk_read_u64le(&r);
    tips = MK_BYTES(r.p, r.n);
    applied = mk_read_u64le(&r);
    return !r.failed && r.n % TIP_BYTES == 0 && applied != 0 && applied <= committed
               ? tips
               : MK_BYTES(NULL, 0);
}
