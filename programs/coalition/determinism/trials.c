/* trials.c - the steps with which `check organism` tries large, deep and empty values.
 *
 * A random input with an extreme in it would rarely pass a rule's first conditions. So each rule
 * gets a base: an input that it accepted in the first phase, and the state that it met there.
 *
 *   1. Each variant of a base has one extreme value, and runs on that state.
 *   2. Each variant that was accepted runs again, followed by the other rules, the timers and the
 *      upgrades. This finds the rules that fail on stored data.
 *   3. Each base runs many times with different keys, followed by the upgrades and the queries. */
#include "checker.h"
#include "extremes.h"

#include <mosaik/text.h>
#include <mosaik/values.h>

#include <inttypes.h>
#include <string.h>

/* A step costs 1, and 1 more for each of these. That bounds the time and the memory of a round. */
#define COST_BYTES 2048u
#define COST_PER_COUNT 20u /* of a round, for each generated input */
#define COST_MAX 60000u
#define COST_LIMIT 200000u /* with all that is added to the variants */
#define RANKS_ALWAYS 3u
#define CROWD_MAX 10000u /* inputs of one rule */
#define CROWDS 4u        /* more rules than this share as many inputs */
#define ROUND_CPU_MS 20000u
#define NO_STEP SIZE_MAX

struct trials_base {
    struct organism_step step;
    const struct mk_type *type;
    unsigned revision, score;
    size_t at; /* among the first phase's steps; NO_STEP: the input is a plain value */
};

struct trials_variant {
    struct organism_step step;
    const struct trials_base *base;
    unsigned rank;
    size_t at; /* among the steps */
};

struct trials {
    struct checker *checker;
    struct mk_buf *steps;
    struct mk_arena *arena;
    struct trials_base *bases; /* in the order of their revisions */
    size_t n_bases;
    struct trials_variant *variants; /* in the order of their ranks */
    size_t n_variants;
    uint64_t cost, cost_max;
    bool rewinds; /* the next step */
    bool partial; /* something was left out */
};

static uint64_t trials_cost(const struct organism_step *step)
{
    return 1 + (step->key.n + step->value.n) / COST_BYTES;
}

static void trials_add(struct trials *t, struct organism_step step)
{
    step.rewinds = t->rewinds;
    t->rewinds = false;
    t->cost += trials_cost(&step);
    organism_steps_add(t->steps, step);
}

/* The states that the bases met cost steps too, and the author's samples in them may be large. */
static bool trials_has_room(struct trials *t)
{
    t->partial |= t->cost >= COST_LIMIT;
    return t->cost < COST_LIMIT;
}

static bool trials_was_accepted(const struct trials *t, size_t step)
{
    return checker_expected(t->checker)[step].status == 0;
}

/* --- bases ------------------------------------------------------------------------------------ */

/* The revisions in a source's type are those of the observed organism. */
static struct extremes trials_extremes(const struct trials_base *b, struct mk_arena *a)
{
    return (struct extremes){b->step.kind == ORGANISM_SOURCE ? MK_REVISION_ANY : b->revision, a};
}

/* The earliest is the best, since it has the least state. A zero can hide what other values do. */
static void trials_choose_base(struct trials *t, struct trials_base *b)
{
    const struct organism_step *steps = organism_steps(t->steps);
    unsigned revision = 0;

    for (size_t i = 0; i < t->checker->n_generated; i++) {
        const struct organism_step *s = &steps[i];
        unsigned score;

        if (s->kind == ORGANISM_START || s->kind == ORGANISM_UPGRADE)
            revision = s->index;
        if (s->kind != b->step.kind || s->index != b->step.index || revision != b->revision ||
            !trials_was_accepted(t, i))
            continue;
        score = s->value.n > 0 && memchr(s->value.p, 0, s->value.n) != NULL ? 1 : 2;
        if (score > b->score)
            *b = (struct trials_base){*s, b->type, revision, score, i};
    }
}

static void trials_add_base(struct trials *t, enum organism_kind kind, unsigned index,
                            unsigned revision)
{
    struct trials_base b = {{kind, index, "operator"}, .revision = revision, .at = NO_STEP};
    const struct extremes e = trials_extremes(&b, t->arena);
    void *plain;

    b.type = organism_step_type(t->checker->organism, &b.step, t->arena);
    plain = mk_arena_take(t->arena, b.type->size);
    extremes_fill_plain(&e, b.type, plain);
    organism_step_set_input(&b.step, b.type, plain, t->arena);
    trials_choose_base(t, &b);
    t->bases = mk_realloc(t->bases, (t->n_bases + 1) * sizeof b);
    t->bases[t->n_bases++] = b;
}

static void trials_find_bases(struct trials *t)
{
    const struct coa_organism *o = t->checker->organism->author;

    for (unsigned revision = 0; revision <= o->revision; revision++) {
        for (unsigned i = 0; i < o->n_commands; i++)
            if (o->commands[i].since <= revision)
                trials_add_base(t, ORGANISM_COMMAND, i, revision);
        for (unsigned i = 0; i < o->n_sources && o->sources[i].since <= revision; i++) {
            trials_add_base(t, ORGANISM_SOURCE, i, revision);
            if (o->gap != NULL)
                trials_add_base(t, ORGANISM_GAP, i, revision);
        }
        for (unsigned i = 0; i < o->n_queries; i++)
            if (o->queries[i].since <= revision)
                trials_add_base(t, ORGANISM_QUERY, i, revision);
    }
}

static void trials_add_upgrades(struct trials *t, unsigned from, unsigned to)
{
    while (from < to)
        trials_add(t, (struct organism_step){ORGANISM_UPGRADE, ++from});
}

/* Starts a committee, and saves the state that a base met. Returns how often its rule has run. */
static unsigned trials_add_prefix(struct trials *t, const struct trials_base *b)
{
    size_t first = b->at;
    unsigned runs = 0;

    t->rewinds = false;
    trials_add(t, ORGANISM_STEP_START);
    if (b->at == NO_STEP)
        trials_add_upgrades(t, 0, b->revision);
    while (b->at != NO_STEP && organism_steps(t->steps)[first].kind != ORGANISM_START)
        first--;
    for (size_t i = first + 1; b->at != NO_STEP && i < b->at; i++) {
        const struct organism_step step = organism_steps(t->steps)[i];

        if (step.kind == ORGANISM_QUERY || !trials_was_accepted(t, i))
            continue;
        trials_add(t, step);
        runs += step.kind == b->step.kind && step.index == b->step.index;
    }
    organism_steps(t->steps)[organism_steps_count(t->steps) - 1].saves = true;
    return runs;
}

/* --- round 1: variants ------------------------------------------------------------------------ */

static void trials_keep_variant(struct trials *t, const struct trials_base *b, const void *input,
                                unsigned rank)
{
    struct trials_variant v = {b->step, b, rank, NO_STEP};

    if (mk_validate(b->type, input, NULL) != 0 || mk_encoded_len(b->type, input) > MK_COMMAND_MAX)
        return;
    organism_step_set_input(&v.step, b->type, input, t->arena);
    t->cost += trials_cost(&v.step);
    t->variants = mk_realloc(t->variants, (t->n_variants + 1) * sizeof v);
    t->variants[t->n_variants++] = v;
}

/* The first ranks also meet a value of ones, and each other: a large amount in steps of 1. */
static void trials_make_variants(struct trials *t, const struct trials_base *b, unsigned rank)
{
    struct mk_arena scratch = {0};
    const struct extremes e = trials_extremes(b, &scratch);
    const size_t n_sites = extremes_count_sites(&e, b->type);
    const bool combines = rank < 2 && n_sites > 2;

    for (size_t site = 0; site < n_sites && t->cost < COST_MAX; site++) {
        void *input = organism_step_input(b->type, &b->step, &scratch);

        if (input != NULL && extremes_set(&e, b->type, input, site, rank))
            trials_keep_variant(t, b, input, rank);
        if (combines) {
            input = mk_arena_take(&scratch, b->type->size);
            extremes_fill(&e, b->type, input, site == 0 ? rank : EXTREMES_RANKS);
            if (site == 0 || extremes_set(&e, b->type, input, site, rank))
                trials_keep_variant(t, b, input, rank);
        }
        mk_arena_done(&scratch);
    }
}

static void trials_add_variants(struct trials *t)
{
    const unsigned newest = t->checker->organism->author->revision;

    for (unsigned rank = 0; rank < EXTREMES_RANKS; rank++) {
        if (rank >= RANKS_ALWAYS && t->cost >= t->cost_max) {
            t->partial = true;
            break;
        }
        /* What matters of an earlier revision is the data that it leaves behind. */
        for (const struct trials_base *b = t->bases + t->n_bases; b-- > t->bases;)
            if (b->revision == newest || b->step.kind != ORGANISM_QUERY)
                trials_make_variants(t, b, rank);
    }
    for (const struct trials_base *b = t->bases + t->n_bases;
         b-- > t->bases && trials_has_room(t);) {
        bool begun = false;

        for (struct trials_variant *v = t->variants; v < t->variants + t->n_variants; v++) {
            if (v->base != b)
                continue;
            if (!begun)
                trials_add_prefix(t, b);
            t->rewinds = begun && b->step.kind != ORGANISM_QUERY;
            begun = true;
            v->at = organism_steps_count(t->steps);
            trials_add(t, v->step);
        }
    }
}

/* --- round 2: what follows an accepted variant ------------------------------------------------ */

static bool trials_is_key(const struct mk_type *type)
{
    return type->kind >= MK_KIND_STR && type->kind <= MK_KIND_ARRAY;
}

/* The field of a variant that a later input must repeat to reach the same entry; else NULL. */
static const struct mk_field *trials_match(const struct mk_type *from, const struct mk_field *to)
{
    const struct mk_id layout = mk_schema_digest(to->type);
    const struct mk_field *found = NULL;

    for (const struct mk_field *f = from->fields; f < from->fields + from->n_fields; f++) {
        const struct mk_id other = mk_schema_digest(f->type);

        if (mk_id_eq(&layout, &other) &&
            (strcmp(f->name, to->name) == 0 || (found == NULL && trials_is_key(f->type))))
            found = f;
    }
    return found;
}

/* Adds a base with the keys of a variant. Its other numbers may name what the variant has created,
 * so they are set to `number`. Returns whether it has any. */
static bool trials_add_follower(struct trials *t, const struct trials_variant *v,
                                const struct trials_base *b, unsigned number)
{
    struct mk_arena scratch = {0};
    const struct extremes e = trials_extremes(b, &scratch);
    const char *from = organism_step_input(v->base->type, &v->step, &scratch);
    char *input = organism_step_input(b->type, &b->step, &scratch);
    struct organism_step step = b->step;
    bool numbered = false;

    for (size_t i = 0; from != NULL && input != NULL && i < b->type->n_fields; i++) {
        const struct mk_field *to = &b->type->fields[i], *f = trials_match(v->base->type, to);

        /* A field of another type keeps its value. */
        if (f != NULL && mk_encoded_len(f->type, from + f->offset) <= MK_KEY_MAX)
            (void)mk_decode(input + to->offset, to->type,
                            mk_encode_in(&scratch, f->type, from + f->offset), &scratch, NULL);
        else if (f == NULL && !numbered && to->type->kind <= MK_KIND_I128)
            numbered = extremes_number(&e, to->type, input + to->offset, number);
    }
    if (input != NULL && mk_validate(b->type, input, NULL) == 0)
        organism_step_set_input(&step, b->type, input, t->arena);
    if (strcmp(step.sender, "operator") != 0 && strcmp(step.sender, "member") != 0)
        step.sender = v->step.sender;
    trials_add(t, step);
    mk_arena_done(&scratch);
    return numbered;
}

/* Numbering starts at 0 or at 1. */
static void trials_add_followers(struct trials *t, const struct trials_variant *v,
                                 unsigned revision, bool queries, unsigned runs)
{
    for (const struct trials_base *b = t->bases; b < t->bases + t->n_bases; b++)
        if (b->revision == revision && (b->step.kind == ORGANISM_QUERY) == queries &&
            trials_add_follower(t, v, b, runs))
            trials_add_follower(t, v, b, runs + 1);
}

/* Timers and commands may delete the entry, so each gets a state of its own. */
static void trials_add_sequel(struct trials *t, const struct trials_variant *v, unsigned runs)
{
    const struct coa_organism *o = t->checker->organism->author;

    for (unsigned with_timers = 0; with_timers <= (o->timer != NULL); with_timers++) {
        t->rewinds = true;
        trials_add(t, v->step);
        if (!with_timers && trials_cost(&v->step) == 1)
            trials_add(t, v->step); /* a sum of two may overflow */
        trials_add_upgrades(t, v->base->revision, o->revision);
        if (with_timers) {
            trials_add(t, (struct organism_step){ORGANISM_TIMER, .ms = COA_DAY_MS});
            trials_add(t, (struct organism_step){ORGANISM_TIMER, .ms = 4000 * COA_DAY_MS});
        } else {
            trials_add_followers(t, v, o->revision, /* queries= */ true, runs);
            trials_add_followers(t, v, o->revision, /* queries= */ false, runs);
        }
    }
}

static bool trials_has_sequel(const struct trials *t, const struct trials_variant *v)
{
    return v->step.kind != ORGANISM_QUERY && trials_was_accepted(t, v->at);
}

/* The first round may have run out of time. */
static void trials_drop_untried(struct trials *t)
{
    size_t kept = 0;

    for (size_t i = 0; i < t->n_variants; i++)
        if (t->variants[i].at < organism_steps_count(t->steps))
            t->variants[kept++] = t->variants[i];
    t->n_variants = kept;
}

static void trials_add_sequels(struct trials *t)
{
    const struct coa_organism *o = t->checker->organism->author;
    const uint64_t followers = o->n_commands + o->n_queries + o->n_sources;
    uint64_t cost = 0;
    size_t n = 0;

    trials_drop_untried(t);
    for (; n < t->n_variants; n++) {
        const struct trials_variant *v = &t->variants[n];

        if (cost >= (v->rank < RANKS_ALWAYS ? COST_MAX : t->cost_max))
            break;
        if (trials_has_sequel(t, v))
            cost += 2 * trials_cost(&v->step) + 2 * followers;
    }
    t->partial |= n < t->n_variants;
    for (const struct trials_base *b = t->bases + t->n_bases;
         b-- > t->bases && trials_has_room(t);) {
        bool begun = false;
        unsigned runs = 0;

        for (const struct trials_variant *v = t->variants; v < t->variants + n; v++) {
            if (v->base != b || !trials_has_sequel(t, v))
                continue;
            if (!begun)
                runs = trials_add_prefix(t, b);
            begun = true;
            trials_add_sequel(t, v, runs);
        }
    }
}

/* --- round 3: many entries -------------------------------------------------------------------- */

/* The revision before the newest, so that the last upgrade meets the entries. */
static bool trials_has_crowd(const struct trials *t, const struct trials_base *b)
{
    const struct coa_organism *o = t->checker->organism->author;
    const struct coa_handler *h =
        organism_handler(t->checker->organism, b->step.kind, b->step.index);

    return (b->step.kind == ORGANISM_COMMAND || b->step.kind == ORGANISM_SOURCE) &&
           b->at != NO_STEP &&
           b->revision == mk_max(mk_sub_sat(o->revision, 1),
                                 h != NULL ? h->since : o->sources[b->step.index].since);
}

static void trials_add_crowd(struct trials *t, const struct trials_base *b, uint32_t n)
{
    const unsigned newest = t->checker->organism->author->revision;
    const struct extremes e = trials_extremes(b, t->arena);
    void *input = organism_step_input(b->type, &b->step, t->arena);

    if (input == NULL || trials_cost(&b->step) > 1 || !trials_has_room(t))
        return;
    trials_add_prefix(t, b);
    for (uint32_t i = 0; i < n; i++) {
        struct organism_step step = b->step;

        if (extremes_number(&e, b->type, input, i) && mk_validate(b->type, input, NULL) == 0)
            organism_step_set_input(&step, b->type, input, t->arena);
        if (i % 2 == 1) /* the sender may be the key, or may need the base's rights */
            step.sender = mk_arena_printf(t->arena, "user%" PRIu32, i);
        trials_add(t, step);
    }
    trials_add_upgrades(t, b->revision, newest);
    for (const struct trials_base *q = t->bases; q < t->bases + t->n_bases; q++)
        if (q->revision == newest && q->step.kind == ORGANISM_QUERY)
            trials_add(t, q->step);
}

static void trials_add_crowds(struct trials *t)
{
    const uint64_t each = mk_min(t->checker->count, CROWD_MAX);
    uint64_t n = 0;

    for (size_t i = 0; i < t->n_bases; i++)
        n += trials_has_crowd(t, &t->bases[i]);
    for (size_t i = 0; i < t->n_bases; i++)
        if (trials_has_crowd(t, &t->bases[i]))
            trials_add_crowd(t, &t->bases[i], (uint32_t)(each * CROWDS / mk_max(n, CROWDS)));
}

/* --- all rounds ------------------------------------------------------------------------------- */

static int trials_run_round(struct trials *t, void (*add)(struct trials *t))
{
    const size_t first = organism_steps_count(t->steps);
    struct checker_run run = {.cpu_ms_max = ROUND_CPU_MS * mk_max(t->checker->count / 1000, 1)};
    int status;

    t->cost = 0;
    add(t);
    if (organism_steps_count(t->steps) == first)
        return STATUS_DONE;
    status = compare_run(t->checker, &run, first);
    if (status == STATUS_DONE && first + run.n_done < organism_steps_count(t->steps)) {
        t->partial = true;
        t->steps->n = (first + run.n_done) * sizeof(struct organism_step);
        t->checker->expected.n = (first + run.n_done) * sizeof(struct replica_record);
    }
    return status;
}

int trials_run(struct checker *c, size_t *ret_inputs, bool *ret_partial)
{
    struct trials t = {c, &c->script.steps, &c->script.arena,
                       .cost_max = mk_min(COST_PER_COUNT * c->count, COST_MAX)};
    int status;

    trials_find_bases(&t);
    status = trials_run_round(&t, trials_add_variants);
    if (status == STATUS_DONE)
        status = trials_run_round(&t, trials_add_sequels);
    if (status == STATUS_DONE)
        status = trials_run_round(&t, trials_add_crowds);
    *ret_inputs = t.n_variants;
    *ret_partial = t.partial;
    mk_free(t.variants);
    mk_free(t.bases);
    return status;
}
