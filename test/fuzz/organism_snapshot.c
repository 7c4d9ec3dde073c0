/* organism_snapshot.c - snapshots of an author's organism. An accepted one replaces the whole
 * state, can be saved and restored again, and fires each of its timers once. */
#include "targets.h"

#include "organism/machine.h"

#include <inttypes.h>

static int snapshot_restore(struct organism_machine *m, struct mk_bytes snapshot,
                            struct mk_buf *out_saved)
{
    struct mk_fault fault = {{0}};
    const int rv = m->base.ops->restore(&m->base, snapshot, &fault);

    FUZZ_CHECK(rv == 0 || (rv == MK_EMALFORMED && fault.text[0] != '\0'));
    if (rv == 0)
        m->base.ops->snapshot(&m->base, out_saved);
    return rv;
}

static void snapshot_check_timers(struct organism_timers *t)
{
    struct mk_buf name = {0};

    FUZZ_CHECK(t->by_name.n <= ORGANISM_TIMERS_MAX);
    for (size_t left = t->by_name.n; left > 0; left--) {
        FUZZ_CHECK(organism_timers_take(t, COA_NEVER - 1, &name, &(uint8_t){0}));
        FUZZ_CHECK(name.n <= MK_KEY_MAX && mk_utf8_valid(name.p, name.n));
        FUZZ_CHECK(!organism_timers_has(t, mk_buf_bytes(&name)));
        mk_buf_clear(&name);
    }
    FUZZ_CHECK(t->by_name.n == 0 && t->by_time.n == 0);
    mk_buf_done(&name);
}

bool fuzz_organism_snapshot(const uint8_t *p, size_t n)
{
    static const struct coa_organism author = {.type = "fuzzed"};
    const struct organism o = {.author = &author, .ops = organism_machine_ops(&author)};
    struct organism_machine *m = organism_machine_new(&o, NULL);
    struct mk_buf saved = {0}, again = {0};
    const bool accepted = snapshot_restore(m, MK_BYTES(p, n), &saved) == 0;

    if (accepted) {
        FUZZ_CHECK(saved.n == n); /* only the order of the timers may differ */
        organism_timers_set(&m->timers, MK_BYTES("stale", 5), 1);
        FUZZ_CHECK(snapshot_restore(m, mk_buf_bytes(&saved), &again) == 0);
        FUZZ_CHECK(mk_bytes_eq(mk_buf_bytes(&saved), mk_buf_bytes(&again)));
        snapshot_check_timers(&m->timers);
    }
    mk_buf_done(&saved);
    mk_buf_done(&again);
    o.ops.free(&m->base);
    return accepted;
}

void fuzz_make_organism_snapshot(struct fuzz_random *r, struct mk_buf *out)
{
    const uint64_t timers = fuzz_below(r, 12);

    mk_buf_put_u8(out, (uint8_t)fuzz_below(r, 2)); /* started */
    mk_put_varint(out, fuzz_odd_number(r));        /* the time */
    mk_put_varint(out, fuzz_odd_number(r));        /* the failures, and their hash */
    fuzz_make_datum(&mk_id_type, r, out);
    mk_put_varint(out, timers);
    for (uint64_t i = 0; i < timers; i++) {
        mk_put_varint(out, fuzz_odd_number(r) % COA_NEVER);
        mk_put_varint(out, 2);
        mk_buf_printf(out, "%02" PRIu64, i);
    }
}
