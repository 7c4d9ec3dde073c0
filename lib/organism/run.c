/* run.c - the functions that a rule calls (coalition/organism.h, run.h). The limits and the texts
 * of refusals here are part of every organism's replicated behaviour, and must never change. */
#include "organism/state_limit.h"
#include "organism/run.h"

#include "organism/growth.h"

#include <internal/surfaces.h>

#include <stdio.h>
#include <string.h>

#define CHANGE_BYTES 64u /* what a change counts besides its key and value */
#define GUEST_SCAN_NS \
    1000000u /* in place of ORGANISM_SCAN_NS, since an interpreter is slower there */

void organism_run_begin(struct organism_run *r, struct organism_machine *m,
                        const struct mk_surfaces *s, enum organism_kind kind)
{
    *r = (struct organism_run){
        .context = {.content = m->content, .time_ms = m->time_ms, .revision = m->base.revision},
        .machine = m,
        .kind = kind,
        .changes = {s, &r->arena, m->organism->author->specs, m->organism->first_surface}};
    r->context.deployment = mk_surfaces_deployment(s);
}

/* Limits were checked, and no rule runs after retirement, so nothing here can fail. */
void organism_run_commit(const struct organism_run *r, struct mk_apply *a)
{
    for (const struct organism_change *c = r->changes.first; c != NULL; c = c->next) {
        const unsigned surface = r->changes.first_surface + c->surface;

        switch (c->kind) {
        case ORGANISM_SET:
            (void)mk_map_insert(a, surface, c->key, c->value, NULL);
            break;
        case ORGANISM_DELETE:
            (void)mk_map_remove(a, surface, c->key, NULL);
            break;
        case ORGANISM_APPEND:
            mk_stream_append(a, surface, c->value);
            break;
        case ORGANISM_SET_TIMER:
            organism_timers_set(&r->machine->timers, c->key, c->at_ms);
            organism_waits_end_timer(&r->machine->waits, c->key);
            break;
        }
    }
}

/* --- results ---------------------------------------------------------------------------------- */

static int run_end(struct coa_context *c, enum organism_result result, const char *why)
{
    ORGANISM_HOLD();
    struct organism_run *r = organism_run_of(c);
    struct mk_str text = {why, strnlen(why, MK_FAULT_MAX - 1)};

    if (r->result != ORGANISM_OK && result != ORGANISM_HALTED)
        return MK_EREFUSED;
    while (!mk_utf8_valid(text.p, text.n))
        text.n--;
    r->result = result;
    r->why = mk_arena_str(&r->arena, text).p;
    return MK_EREFUSED;
}

__attribute__((format(printf, 3, 0))) static void
run_refuse(struct organism_run *r, enum mk_cause cause, const char *fmt, va_list ap)
{
    char text[MK_RULE_MAX];

    vsnprintf(text, sizeof text, fmt, ap);
    if (r->result == ORGANISM_OK)
        r->refused_for = cause;
    run_end(&r->context, ORGANISM_REFUSED, text);
}

int coa_refuse(struct coa_context *c, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    run_refuse(organism_run_of(c), MK_CAUSE_RULE, fmt, ap);
    va_end(ap);
    return MK_EREFUSED;
}

int organism_refuse(struct organism_run *r, enum mk_cause cause, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    run_refuse(r, cause, fmt, ap);
    va_end(ap);
    return MK_EREFUSED;
}

enum mk_cause organism_run_cause(const struct organism_run *r)
{
    return r->result == ORGANISM_REFUSED ? r->refused_for : MK_CAUSE_RULE_FAILED;
}

int coa_fail(struct coa_context *c, const char *why)
{
    return run_end(c, ORGANISM_FAILED, why);
}

int coa_halt(struct coa_context *c, const char *why)
{
    organism_run_of(c)->halt_cause = MK_RUN_HALT;
    return run_end(c, ORGANISM_HALTED, why);
}

/* --- encoded values --------------------------------------------------------------------------- */

const struct mk_surface_spec *organism_run_surface(struct organism_run *r, unsigned surface,
                                                   enum mk_surface_kind kind)
{
    const struct coa_organism *o = r->machine->organism->author;
    struct mk_fault why;

    if (surface >= o->n_specs ||
        (kind == MK_SURFACE_MAP ? !mk_surface_is_map(o->specs[surface].kind)
                                : o->specs[surface].kind != kind))
        mk_fault(&why, 0, "surface %u is not %s %s", surface,
                 kind == MK_SURFACE_ORDERED ? "an ordered" : "a",
                 kind == MK_SURFACE_STREAM ? "stream" : "map");
    else if (o->specs[surface].since > r->context.revision)
        mk_fault(&why, 0, "%s is used at revision %u, before it exists", o->specs[surface].name,
                 r->context.revision);
    else
        return &o->specs[surface];
    coa_fail(&r->context, why.text);
    return NULL;
}

const struct mk_type *organism_run_answer_type(struct organism_run *r)
{
    const struct coa_handler *h = organism_handler(r->machine->organism, r->kind, r->index);

    if (h != NULL && h->answer != NULL)
        return h->answer;
    coa_fail(&r->context, "it answers, but declares no type of answer");
    return NULL;
}

static uint64_t run_count_stored(const struct organism_run *r)
{
    const struct coa_organism *o = r->machine->organism->author;
    uint64_t n = 0;

    for (unsigned i = 0; i < o->n_specs; i++)
        if (mk_surface_is_map(o->specs[i].kind) && o->specs[i].since <= r->context.revision)
            n += mk_map_count(r->changes.surfaces, r->changes.first_surface + i);
    return n;
}

bool organism_run_get(struct organism_run *r, unsigned map, struct mk_bytes key,
                      struct mk_bytes *ret_value)
{
    if (!organism_changes_get(&r->changes, map, key, ret_value))
        return false;
    if (r->kind == ORGANISM_UPGRADE)
        organism_reads_found(r, map, key);
    return true;
}

/* A stranger's module could fill its maps and then hold the node for minutes in every run. So it
 * earns time only in an upgrade, which the owners have agreed to. */
static uint64_t run_scan_ns(const struct organism_run *r)
{
    if (r->machine->organism->guest == NULL)
        return ORGANISM_SCAN_NS;
    return r->kind == ORGANISM_UPGRADE && !r->machine->starting ? GUEST_SCAN_NS : 0;
}

uint64_t organism_run_earned_ns(const struct organism_run *r)
{
    return mk_min(r->scanned, r->stored) * run_scan_ns(r);
}

/* The allowance is earned entry by entry, so a large state does not prolong other endless loops. */
static bool run_scanned(struct organism_run *r, unsigned map, bool found,
                        const struct mk_bytes *key, const struct mk_bytes *value)
{
    if (r->kind == ORGANISM_UPGRADE)
        organism_reads_iterated(r, map, found ? key : NULL);
    if (!found)
        return false;
    if (r->scanned++ == 0 && r->kind != ORGANISM_QUERY)
        r->stored = run_count_stored(r);
    if (r->scanned <= r->stored)
        mk_guard_extend(run_scan_ns(r),
                        ORGANISM_SCAN_BYTES + ORGANISM_SCAN_COPIES * (key->n + value->n));
    return true;
}

bool organism_run_next(struct organism_run *r, unsigned map, struct mk_id *cursor,
                       struct mk_bytes *ret_key, struct mk_bytes *ret_value)
{
    if (r->changes.specs[map].kind == MK_SURFACE_ORDERED) {
        coa_fail(&r->context, "an ordered map is iterated with coa_range_next()");
        return false;
    }
    return mk_guard_expired() == MK_GUARD_FINISHED &&
           run_scanned(r, map, organism_changes_next(&r->changes, map, cursor, ret_key, ret_value),
                       ret_key, ret_value);
}

bool organism_run_range_next(struct organism_run *r, unsigned map, const struct mk_range *range,
                             struct mk_range_cursor *cursor, struct mk_bytes *ret_key,
                             struct mk_bytes *ret_value)
{
    return mk_guard_expired() == MK_GUARD_FINISHED &&
           run_scanned(
               r, map,
               organism_changes_range_next(&r->changes, map, range, cursor, ret_key, ret_value),
               ret_key, ret_value);
}

void organism_run_refuse_long_key(struct organism_run *r)
{
    organism_refuse(r, MK_CAUSE_TOO_LARGE, "size: a key of an ordered map has over %u bytes",
                    MK_SORT_KEY_MAX);
}

static bool run_can_store(const struct organism_run *r, const struct organism_change *change)
{
    const struct mk_surface_spec *s = &r->changes.specs[change->surface];
    struct mk_sort_key sort;

    return change->kind != ORGANISM_SET || s->kind != MK_SURFACE_ORDERED ||
           mk_sort_key_of(&sort, s->key, change->key, NULL) == 0;
}

/* Changes are still recorded after a refusal, so that a loop that empties a map comes to an end. */
void organism_run_write(struct organism_run *r, struct organism_change change)
{
    if (mk_guard_expired() != MK_GUARD_FINISHED)
        return;
    r->written_bytes += CHANGE_BYTES + change.key.n + change.value.n;
    if (r->kind == ORGANISM_QUERY)
        coa_fail(&r->context, "a query cannot change the state");
    else if (!run_can_store(r, &change))
        organism_run_refuse_long_key(r);
    else if (change.key.n > MK_KEY_MAX)
        organism_refuse(r, MK_CAUSE_TOO_LARGE, "size: a key has over %u bytes", MK_KEY_MAX);
    else if (change.value.n > MK_VALUE_MAX)
        organism_refuse(r, MK_CAUSE_TOO_LARGE, "size: a value has over %u bytes", MK_VALUE_MAX);
    else if (r->written_bytes > ORGANISM_WRITTEN_MAX)
        organism_refuse(r, MK_CAUSE_TOO_LARGE, "size: the changes have over %u bytes",
                        ORGANISM_WRITTEN_MAX);
    organism_changes_add(&r->changes, change);
    organism_state_count(r, &change);
}

void organism_run_answer(struct organism_run *r, struct mk_bytes answer)
{
    if (answer.n > MK_ANSWER_MAX)
        organism_refuse(r, MK_CAUSE_TOO_LARGE, "size: the answer has over %u bytes", MK_ANSWER_MAX);
    r->answer = answer;
}

uint64_t coa_count(struct coa_context *c, unsigned surface)
{
    ORGANISM_HOLD();
    struct organism_run *r = organism_run_of(c);
    const struct coa_organism *o = r->machine->organism->author;
    const bool is_map = surface >= o->n_specs || mk_surface_is_map(o->specs[surface].kind);

    if (organism_run_surface(r, surface, is_map ? MK_SURFACE_MAP : MK_SURFACE_STREAM) == NULL)
        return 0;
    return organism_changes_count(&r->changes, surface, is_map);
}

void coa_set_timer(struct coa_context *c, struct mk_str name, uint64_t at_ms)
{
    ORGANISM_HOLD();
    struct organism_run *r = organism_run_of(c);
    const struct organism_timers *timers = &r->machine->timers;
    struct mk_bytes key;

    if (mk_guard_expired() != MK_GUARD_FINISHED)
        return;
    key = mk_arena_bytes(&r->arena, mk_str_bytes(name));
    if (r->machine->organism->author->timer == NULL)
        coa_fail(c, "it sets a timer, but the organism has no rule for timers");
    if (!mk_utf8_valid(name.p, name.n))
        coa_fail(c, "the name of a timer is not UTF-8");
    if (at_ms != COA_NEVER && !organism_timers_has(timers, key) &&
        timers->by_name.n + ++r->new_timers > ORGANISM_TIMERS_MAX)
        organism_refuse(organism_run_of(c), MK_CAUSE_FULL, "full: %u timers are set",
                        ORGANISM_TIMERS_MAX);
    /* A timer that sets itself into the past must not run again in the same step. */
    at_ms = mk_max(at_ms, mk_add_sat(c->time_ms, 1));
    organism_run_write(r, (struct organism_change){ORGANISM_SET_TIMER, .key = key, .at_ms = at_ms});
}

/* --- typed values ----------------------------------------------------------------------------- */

static bool run_encode(struct organism_run *r, struct mk_bytes *ret, const struct mk_type *t,
                       const void *value)
{
    struct mk_fault why;

    if (mk_validate(t, value, &why) != 0) {
        coa_fail(&r->context, why.text);
        return false;
    }
    mk_buf_clear(&r->machine->scratch);
    mk_encode(&r->machine->scratch, t, value);
    *ret = mk_arena_bytes(&r->arena, mk_buf_bytes(&r->machine->scratch));
    organism_changes_check_memory(&r->changes);
    return true;
}

/* For what is stored or answered. Looking up a key of a later revision is harmless. */
static bool run_encode_output(struct organism_run *r, struct mk_bytes *ret, const struct mk_type *t,
                              const void *value)
{
    return run_encode(r, ret, t, value) && organism_run_may_use(r, t, value);
}

/* Stored bytes fail to decode if a later build has lowered a limit of the type. */
static bool run_decode(struct organism_run *r, void *ret, const struct mk_type *t,
                       struct mk_bytes stored)
{
    struct mk_fault why;

    organism_changes_check_memory(&r->changes);
    if (ret == NULL || mk_decode(ret, t, stored, &r->arena, &why) == 0)
        return true;
    coa_fail(&r->context, why.text);
    return false;
}

bool coa_get(struct coa_context *c, unsigned map, const void *key, void *ret_value)
{
    ORGANISM_HOLD();
    struct organism_run *r = organism_run_of(c);
    const struct mk_surface_spec *s = organism_run_surface(r, map, MK_SURFACE_MAP);
    struct mk_bytes encoded, value;

    return s != NULL && run_encode(r, &encoded, s->key, key) &&
           organism_run_get(r, map, encoded, &value) && run_decode(r, ret_value, s->value, value);
}

bool coa_next(struct coa_context *c, unsigned map, struct mk_id *cursor, void *ret_key,
              void *ret_value)
{
    ORGANISM_HOLD();
    struct organism_run *r = organism_run_of(c);
    const struct mk_surface_spec *s = organism_run_surface(r, map, MK_SURFACE_MAP);
    struct mk_bytes key, value;

    return s != NULL && organism_run_next(r, map, cursor, &key, &value) &&
           run_decode(r, ret_key, s->key, key) && run_decode(r, ret_value, s->value, value);
}

static void run_narrow(struct coa_context *c, unsigned map, struct mk_range *io,
                       enum mk_range_cut cut, const void *key, unsigned fields, bool partial)
{
    ORGANISM_HOLD();
    struct organism_run *r = organism_run_of(c);
    const struct mk_surface_spec *s = organism_run_surface(r, map, MK_SURFACE_ORDERED);
    struct mk_sort_key bound;
    struct mk_bytes encoded;
    struct mk_type leading;

    if (s == NULL)
        return;
    leading = *s->key;
    if (fields > 0 && (leading.kind != MK_KIND_STRUCT || fields > leading.n_fields)) {
        coa_fail(c, "a range names more fields than the key has");
        return;
    }
    if (fields > 0)
        leading.n_fields = fields;
    if (!run_encode(r, &encoded, &leading, key))
        return;
    if (mk_sort_key_prefix(&bound, s->key, encoded, partial, NULL) == 0)
        mk_range_narrow(io, cut, &bound, &r->arena);
    else
        organism_run_refuse_long_key(r);
}

void coa_range_narrow(struct coa_context *c, unsigned map, struct mk_range *io,
                      enum mk_range_cut cut, const void *key, unsigned fields)
{
    run_narrow(c, map, io, cut, key, fields, /* partial= */ false);
}

void coa_range_starts_with(struct coa_context *c, unsigned map, struct mk_range *io,
                           const void *key, unsigned fields)
{
    run_narrow(c, map, io, MK_RANGE_PREFIX, key, fields, /* partial= */ true);
}

bool coa_range_next(struct coa_context *c, unsigned map, const struct mk_range *range,
                    struct mk_range_cursor *cursor, void *ret_key, void *ret_value)
{
    ORGANISM_HOLD();
    struct organism_run *r = organism_run_of(c);
    const struct mk_surface_spec *s = organism_run_surface(r, map, MK_SURFACE_ORDERED);
    struct mk_bytes key, value;

    return s != NULL && organism_run_range_next(r, map, range, cursor, &key, &value) &&
           run_decode(r, ret_key, s->key, key) && run_decode(r, ret_value, s->value, value);
}

/* Texts and bytes are lent from the state itself, and a scan earns memory for the rest. */
void coa_release_reads(struct coa_context *c)
{
    (void)c;
}

void coa_set(struct coa_context *c, unsigned map, const void *key, const void *value)
{
    ORGANISM_HOLD();
    struct organism_run *r = organism_run_of(c);
    const struct mk_surface_spec *s = organism_run_surface(r, map, MK_SURFACE_MAP);
    struct organism_change change = {ORGANISM_SET, map};

    if (s != NULL && run_encode_output(r, &change.key, s->key, key) &&
        (organism_state_reuse_value(r, &change) ||
         run_encode_output(r, &change.value, s->value, value)))
        organism_run_write(r, change);
}

void coa_delete(struct coa_context *c, unsigned map, const void *key)
{
    ORGANISM_HOLD();
    struct organism_run *r = organism_run_of(c);
    const struct mk_surface_spec *s = organism_run_surface(r, map, MK_SURFACE_MAP);
    struct organism_change change = {ORGANISM_DELETE, map};

    if (s != NULL && run_encode_output(r, &change.key, s->key, key))
        organism_run_write(r, change);
}

void coa_append(struct coa_context *c, unsigned stream, const void *item)
{
    ORGANISM_HOLD();
    struct organism_run *r = organism_run_of(c);
    const struct mk_surface_spec *s = organism_run_surface(r, stream, MK_SURFACE_STREAM);
    struct organism_change change = {ORGANISM_APPEND, stream};

    if (s != NULL && (organism_state_reuse_value(r, &change) ||
                      run_encode_output(r, &change.value, s->value, item)))
        organism_run_write(r, change);
}

int coa_answer(struct coa_context *c, const void *value)
{
    ORGANISM_HOLD();
    struct organism_run *r = organism_run_of(c);
    const struct mk_type *t = organism_run_answer_type(r);
    struct mk_bytes answer;

    if (t != NULL && run_encode_output(r, &answer, t, value))
        organism_run_answer(r, answer);
    return 0;
}
