/* host_state.c - the imports that read and change an organism's state (host.h). */
#include "wasm/host.h"

#include "organism/encoded.h"

#include <string.h>

/* Each change of a timer moves a sorted table, after the run and so without a time limit. */
#define STATE_SET_TIMERS_MAX (2 * ORGANISM_TIMERS_MAX)

static uint64_t state_context(struct wasm_host *h, const struct wasm_argument *a)
{
    const struct coa_context *c = &h->run->context;
    struct wasm_context out = {.time_ms = c->time_ms,
                               .n_input = (uint32_t)h->slots[WASM_SLOT_INPUT].n,
                               .n_content = (uint32_t)h->slots[WASM_SLOT_CONTENT].n,
                               .revision = c->revision,
                               .from_member = c->from_member,
                               .from_operator = c->from_operator};

    if (c->sender != NULL || c->source != NULL)
        memcpy(out.sender, c->sender != NULL ? c->sender->b : c->source->b, sizeof out.sender);
    memcpy(out.deployment, c->deployment->b, sizeof out.deployment);
    memcpy(a[0].p, &out, sizeof out);
    return 0;
}

static uint64_t state_caller(struct wasm_host *h, const struct wasm_argument *a)
{
    memcpy(a[0].p, coa_caller(&h->run->context), sizeof(struct mk_peer));
    return 0;
}

/* Nothing so large can be stored, and examining it could take a thousand times its size. */
static bool state_admits(struct wasm_host *h, struct wasm_argument a)
{
    if (a.n > WASM_ARGUMENT_MAX)
        organism_refuse(h->run, MK_CAUSE_TOO_LARGE, "size: a value has over %u bytes",
                        MK_VALUE_MAX);
    return a.n <= WASM_ARGUMENT_MAX;
}

/* --- reading ---------------------------------------------------------------------------------- */

static uint64_t state_get(struct wasm_host *h, const struct wasm_argument *a)
{
    struct mk_bytes value;

    if (!state_admits(h, a[1]) || !organism_encoded_get(h->run, a[0].n, wasm_bytes(a[1]), &value))
        return 0;
    h->slots[WASM_SLOT_VALUE] = value;
    return 1;
}

/* As with time (organism/run.c), only as many entries as are stored earn anything. */
static uint64_t state_scanned(struct wasm_host *h, struct mk_bytes key, struct mk_bytes value)
{
    const uint64_t fuel = WASM_SCAN_FUEL + WASM_SCAN_FUEL_PER_BYTE * (key.n + value.n);

    h->slots[WASM_SLOT_KEY] = key;
    h->slots[WASM_SLOT_VALUE] = value;
    if (!h->fixed_fuel && h->run->scanned <= h->run->stored) {
        h->earned += fuel;
        h->fuel = mk_add_sat(h->fuel, fuel * h->factor);
    }
    return 1;
}

static uint64_t state_next(struct wasm_host *h, const struct wasm_argument *a)
{
    struct mk_bytes key, value;
    struct mk_id cursor;
    bool found;

    memcpy(cursor.b, a[1].p, sizeof cursor.b);
    found = organism_encoded_next(h->run, a[0].n, &cursor, &key, &value);
    if (!found)
        return 0;
    memcpy(a[1].p, cursor.b, sizeof cursor.b);
    return state_scanned(h, key, value);
}

static bool state_range_step_in(struct organism_run *r, unsigned map, struct mk_bytes encoded,
                                struct mk_range_cursor *cursor, struct mk_bytes *ret_key,
                                struct mk_bytes *ret_value)
{
    struct mk_range range;

    if (organism_run_surface(r, map, MK_SURFACE_ORDERED) == NULL)
        return false;
    if (mk_decode(&range, &mk_range_type, encoded, NULL, NULL) == 0)
        return organism_run_range_next(r, map, &range, cursor, ret_key, ret_value);
    coa_fail(&r->context, "a range is malformed");
    return false;
}

static uint64_t state_range(struct wasm_host *h, const struct wasm_argument *a, bool is_query)
{
    struct wasm_range_cursor theirs;
    struct mk_range_cursor cursor;
    struct mk_bytes key, value;

    memcpy(&theirs, a[2].p, sizeof theirs);
    if (theirs.n_last > sizeof theirs.last || theirs.count >= INT64_MAX) {
        coa_fail(&h->run->context, "the cursor of a range is malformed");
        return 0;
    }
    cursor = (struct mk_range_cursor){theirs.count, {theirs.n_last}};
    memcpy(cursor.last.b, theirs.last, theirs.n_last);
    if (!state_admits(h, a[1]) || !(is_query ? organism_encoded_range_next : state_range_step_in)(
                                      h->run, a[0].n, wasm_bytes(a[1]), &cursor, &key, &value))
        return 0;
    /* The rest of the host's cursor is uninitialised, and must not reach the guest. */
    theirs = (struct wasm_range_cursor){cursor.count, cursor.last.n};
    memcpy(theirs.last, cursor.last.b, cursor.last.n);
    memcpy(a[2].p, &theirs, sizeof theirs);
    return state_scanned(h, key, value);
}

static uint64_t state_range_next(struct wasm_host *h, const struct wasm_argument *a)
{
    return state_range(h, a, /* is_query= */ true);
}

static uint64_t state_range_step(struct wasm_host *h, const struct wasm_argument *a)
{
    return state_range(h, a, /* is_query= */ false);
}

static uint64_t state_sort_key(struct wasm_host *h, const struct wasm_argument *a)
{
    const struct mk_surface_spec *s = organism_run_surface(h->run, a[0].n, MK_SURFACE_ORDERED);
    struct mk_sort_key key;
    int rv;

    if (s == NULL || !state_admits(h, a[2]))
        return UINT32_MAX;
    rv = mk_sort_key_prefix(&key, s->key, wasm_bytes(a[2]), a[3].n != 0, NULL);
    if (rv == 0) {
        memcpy(a[1].p, key.b, key.n);
        return key.n;
    }
    if (rv == MK_ELIMIT)
        organism_run_refuse_long_key(h->run);
    else
        coa_fail(&h->run->context, "a range's bound does not have the type of the key");
    return UINT32_MAX;
}

static uint64_t state_count(struct wasm_host *h, const struct wasm_argument *a)
{
    return coa_count(&h->run->context, a[0].n);
}

/* --- writing ---------------------------------------------------------------------------------- */

/* A native rule may go on writing after this refusal, but a stranger's must not fill our memory. */
static uint64_t state_written(struct wasm_host *h)
{
    if (h->run->written_bytes > ORGANISM_WRITTEN_MAX || h->run->need > 0)
        h->stop = WASM_STOP_DECIDED;
    wasm_host_charge(h, h->run->decoded_bytes);
    h->run->decoded_bytes = 0;
    return 0;
}

static uint64_t state_set(struct wasm_host *h, const struct wasm_argument *a)
{
    if (state_admits(h, a[1]) && state_admits(h, a[2]))
        organism_encoded_set(h->run, a[0].n, wasm_bytes(a[1]), wasm_bytes(a[2]));
    return state_written(h);
}

static uint64_t state_delete(struct wasm_host *h, const struct wasm_argument *a)
{
    if (state_admits(h, a[1]))
        organism_encoded_delete(h->run, a[0].n, wasm_bytes(a[1]));
    return state_written(h);
}

static uint64_t state_append(struct wasm_host *h, const struct wasm_argument *a)
{
    if (state_admits(h, a[1]))
        organism_encoded_append(h->run, a[0].n, wasm_bytes(a[1]));
    return state_written(h);
}

/* One buffer holds the answer, however often it is replaced. */
static uint64_t state_answer(struct wasm_host *h, const struct wasm_argument *a)
{
    if (state_admits(h, a[0]) && organism_encoded_is_answer(h->run, wasm_bytes(a[0]))) {
        mk_buf_clear(&h->answer);
        mk_buf_put(&h->answer, a[0].p, a[0].n);
        organism_run_answer(h->run, mk_buf_bytes(&h->answer));
    }
    return state_written(h);
}

static uint64_t state_set_timer(struct wasm_host *h, const struct wasm_argument *a)
{
    if (++h->run->n_set_timers > STATE_SET_TIMERS_MAX) {
        organism_refuse(h->run, MK_CAUSE_TOO_LARGE, "size: a rule may set timers %u times",
                        STATE_SET_TIMERS_MAX);
        h->stop = WASM_STOP_DECIDED;
    } else if (state_admits(h, a[0])) {
        coa_set_timer(&h->run->context, wasm_text(a[0]), a[1].n);
    }
    return state_written(h);
}

const struct wasm_import wasm_state_imports[] = {
    {"context", "c", 0, WASM_IN_RULE, 100, 0, state_context},
    {"caller", "h", 0, WASM_IN_RULE, 100, 0, state_caller},
    {"get", "ib", WASM_I32, WASM_IN_RULE, 500, 2, state_get},
    {"next", "ih", WASM_I32, WASM_IN_RULE, 500, 0, state_next},
    {"range_next", "ibr", WASM_I32, WASM_IN_RULE, 500, 10, state_range_next},
    {"range_step", "ibr", WASM_I32, WASM_IN_RULE, 500, 1, state_range_step},
    {"sort_key", "ikbi", WASM_I32, WASM_IN_RULE, 200, 10, state_sort_key},
    {"count", "i", WASM_I64, WASM_IN_RULE, 200, 0, state_count},
    {"set", "ibb", 0, WASM_IN_RULE, 1000, 2, state_set},
    {"delete", "ib", 0, WASM_IN_RULE, 1000, 2, state_delete},
    {"append", "ib", 0, WASM_IN_RULE, 1000, 2, state_append},
    {"answer", "b", 0, WASM_IN_RULE, 200, 2, state_answer},
    {"set_timer", "bI", 0, WASM_IN_RULE, 1000, 2, state_set_timer},
    {0},
};
