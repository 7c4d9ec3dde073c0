/* waits.c - see waits.h. */
#include "organism/waits.h"

#include <coalition/organism.h>

#include <inttypes.h>

#define WAITS_PAUSE_MAX_MS (UINT64_C(60) * COA_MINUTE_MS)

#define WAIT_TABLE(F, S)                                                  \
    F(S, mk_id, id)    /* of a source, or the hash of a timer's name */   \
    F(S, mk_u64, need) /* bytes */                                        \
    F(S, mk_u64, since_ms)                                                \
    F(S, mk_u64, retry_ms)                                                \
    F(S, mk_bool, released) /* a source whose commit may be sent again */ \
    F(S, mk_text, name)
COA_STRUCT(organism_wait, "Wait", WAIT_TABLE)

void organism_waits_init(struct organism_waits *w)
{
    w->timers = w->sources =
        (struct coa_table){&organism_wait_type, COA_KEY_SIZE(organism_wait, id)};
}

void organism_waits_clear(struct organism_waits *w)
{
    coa_table_clear(&w->timers);
    coa_table_clear(&w->sources);
}

static uint64_t waits_add(struct coa_table *t, const struct organism_wait *fresh)
{
    struct organism_wait *x = coa_table_ensure(t, fresh);
    const uint64_t now_ms = fresh->since_ms, waited_ms = mk_sub_sat(now_ms, x->since_ms);

    x->need = fresh->need;
    x->released = false;
    x->retry_ms = mk_add_sat(now_ms, mk_min(mk_max(waited_ms, COA_MINUTE_MS), WAITS_PAUSE_MAX_MS));
    return x->retry_ms;
}

uint64_t organism_waits_add_timer(struct organism_waits *w, struct mk_bytes name, uint64_t need,
                                  uint64_t now_ms)
{
    return waits_add(&w->timers, &(struct organism_wait){mk_hash(name), need, now_ms,
                                                         .name = mk_bytes_str(name)});
}

void organism_waits_end_timer(struct organism_waits *w, struct mk_bytes name)
{
    if (w->timers.n > 0) {
        const struct mk_id hash = mk_hash(name);

        coa_table_remove(&w->timers, &hash);
    }
}

bool organism_waits_next_timer(const struct organism_waits *w, struct mk_buf *ret_name,
                               uint64_t room)
{
    const struct organism_wait *x = coa_table_oldest(&w->timers);

    if (x == NULL || x->need > room)
        return false;
    mk_buf_put(ret_name, x->name.p, x->name.n);
    return true;
}

void organism_waits_add_source(struct organism_waits *w, const struct mk_id *source, uint64_t need,
                               uint64_t now_ms)
{
    (void)waits_add(&w->sources,
                    &(struct organism_wait){*source, need, now_ms, .name = MK_STR("")});
}

void organism_waits_end_source(struct organism_waits *w, const struct mk_id *source)
{
    coa_table_remove(&w->sources, source);
}

bool organism_waits_hold_source(const struct organism_waits *w, const struct mk_id *source)
{
    const struct organism_wait *x = coa_table_find(&w->sources, source);

    return x != NULL && !x->released;
}

/* A released source that sends nothing may have been dismissed, so it is forgotten. */
void organism_waits_release_sources(struct organism_waits *w, uint64_t room, uint64_t now_ms)
{
    for (size_t i = w->sources.n; i-- > 0;) {
        struct organism_wait *x = coa_table_at(&w->sources, i);

        if (x->released && now_ms >= x->retry_ms) {
            coa_table_remove(&w->sources, x);
        } else if (!x->released && (x->need <= room || now_ms >= x->retry_ms)) {
            x->released = true;
            x->retry_ms = mk_add_sat(now_ms, COA_MINUTE_MS);
        }
    }
}

bool organism_waits_are_empty(const struct organism_waits *w)
{
    return w->timers.n == 0 && w->sources.n == 0;
}

/* Anybody may ask for the status, and a timer's name may be private. */
void organism_waits_put_status(const struct organism_waits *w, struct mk_buf *json)
{
    const struct organism_wait *first =
        coa_table_oldest(w->timers.n > 0 ? &w->timers : &w->sources);

    mk_buf_printf(json, "\"waiting_timers\":%zu,\"waiting_sources\":%zu,\"waiting_bytes\":%" PRIu64,
                  w->timers.n, w->sources.n, first->need);
}

void organism_waits_save(const struct organism_waits *w, struct mk_buf *out)
{
    coa_table_save(&w->timers, out);
    coa_table_save(&w->sources, out);
}

void organism_waits_load(struct organism_waits *w, struct mk_reader *in)
{
    coa_table_load(&w->timers, in);
    coa_table_load(&w->sources, in);
    in->failed |= organism_waits_are_empty(w);
    for (size_t i = 0; i < w->timers.n; i++) {
        const struct organism_wait *x = coa_table_at(&w->timers, i);
        const struct mk_id hash = mk_hash(mk_str_bytes(x->name));

        in->failed |= x->name.n > MK_KEY_MAX || !mk_id_eq(&hash, &x->id);
    }
}
