/* machine.c - the correlator's rules for the frame: a bin is a case (correlate.h).
 *
 * Whether a bin is over follows from the time alone. Each open case keeps pc(rows), and a table
 * has the outcomes of its slots. */
#include "correlate/correlate.h"

#include "offer/offer.h"
#include "price-feed/price_feed.h"
#include "span/observer.h"

#include <mosaik/text.h>
#include <string.h>

MK_STRUCT_DEFINE(correlate_row, "Row", CORRELATE_ROW_TABLE)
MK_SEQ_DEFINE(correlate_rows, correlate_row, SPAN_DEPLOYMENTS_MAX, 0)
MK_STRUCT_DEFINE(correlate_joined, "Joined", CORRELATE_JOINED_TABLE)
MK_STRUCT_DEFINE(correlate_late, "Late", CORRELATE_LATE_TABLE)
MK_STRUCT_DEFINE(correlate_paired, "Paired", CORRELATE_PAIRED_TABLE)

#define HEARD_TABLE(F, S)                               \
    F(S, mk_u64, slot)                                  \
    F(S, mk_u8, lattice) /* its place in the content */ \
    F(S, mk_evidence_pointer, outcome)                  \
    F(S, mk_u128, price)
MK_STRUCT_DECLARE(correlate_heard, HEARD_TABLE)
MK_STRUCT_DEFINE(correlate_heard, "CorrelateHeard", HEARD_TABLE)

/* Machine time lags the wall clock, so an honest tick is usually a little ahead of it. */
#define AHEAD_MS 5000u

#define FIRST_SURFACES                                                              \
    {.kind = MK_SURFACE_STREAM, .name = "joined", .value = &correlate_joined_type}, \
    {                                                                               \
        .kind = MK_SURFACE_STREAM, .name = "late", .value = &correlate_late_type    \
    }
const struct mk_surface_spec correlate_surfaces[CORRELATE_SURFACES] = {FIRST_SURFACES};
const struct mk_surface_spec correlate_all_surfaces[CORRELATE_ALL_SURFACES] = {
    FIRST_SURFACES,
    {.kind = MK_SURFACE_STREAM, .name = "paired", .value = &correlate_paired_type, .since = 1},
};

const struct mk_metric correlate_metrics[] = {
    {"correlate_late_total", "", "Ticks whose bin was over or lay ahead.", true},
    SPAN_METRICS,
    {0},
};

struct correlator {
    struct society_machine base;
    struct span_rules rules;
    struct mk_surface_spec ticks;
    uint64_t window;
    unsigned quorum, scale;
    struct correlate_lattices lattices;
    struct coa_table heard;
};

/* Reads a tick at our scale. False: it is no price, or it cannot be stated exactly. */
static bool machine_read(const struct correlator *c, const struct span_datum *d,
                         struct price_tick *ret)
{
    struct price_decimal *p = &ret->price;

    if (d->value == NULL)
        return false;
    *ret = *(const struct price_tick *)d->value;
    for (; p->scale > c->scale && p->mantissa % 10 == 0; p->scale--)
        p->mantissa /= 10;
    for (; p->scale < c->scale && (mk_u128_d)p->mantissa <= ~(mk_u128_d)0 / 20; p->scale++)
        p->mantissa *= 10;
    return p->mantissa > 0 && p->scale == c->scale;
}

/* Opens the bin of a time that is at most ahead_ms away. MK_ESTALE: the commit is late. */
static int machine_open_bin(const struct correlator *c, struct span *s, struct mk_apply *a,
                            const struct span_datum *d, uint64_t time_ms, uint64_t ahead_ms)
{
    const uint64_t bin = time_ms / c->window;
    struct mk_buf key = {0};
    bool opened;

    if (bin > (span_now(s) + ahead_ms) / c->window || bin + 2 <= span_now(s) / c->window) {
        struct correlate_late late = {.bin = bin, .evidence = d->commit->pointer};

        society_publish(a, CORRELATE_LATE, &late);
        return MK_ESTALE;
    }
    mk_buf_put_u64le(&key, bin);
    opened = span_open(s, mk_buf_bytes(&key), (bin + 2) * c->window);
    mk_buf_done(&key);
    return opened ? 0 : MK_ELIMIT;
}

static struct lattice_clock machine_clock(const struct correlator *c, size_t lattice)
{
    return (struct lattice_clock){c->lattices.v[lattice].genesis_ms,
                                  c->lattices.v[lattice].slot_ms};
}

/* An auction ends up to a slot before its block is due. */
static int machine_hear(struct correlator *c, struct span *s, struct mk_apply *a,
                        const struct span_datum *d)
{
    const struct offer_outcome *o = d->value;
    struct lattice_clock clock;
    uint8_t i = 0;
    int rv;

    while (i < c->lattices.n && !mk_id_eq(&c->lattices.v[i].offer, &d->commit->stable_id))
        i++;
    if (o == NULL || o->slot == 0 || i == c->lattices.n || c->base.machine.revision == 0)
        return MK_ENOTFOUND;
    clock = machine_clock(c, i);
    rv = machine_open_bin(c, s, a, d, lattice_time_ms(&clock, o->slot, 0),
                          (uint64_t)AHEAD_MS + clock.slot_ms);
    if (rv != 0)
        return rv;
    coa_table_ensure(&c->heard, &(struct correlate_heard){o->slot, i, d->commit->pointer,
                                                          o->winner.some ? o->winner.v.price : 0});
    return MK_ENOTFOUND;
}

static int machine_key(struct mk_machine *m, struct span *s, struct mk_apply *a,
                       const struct span_datum *d, struct mk_buf *ret_key)
{
    struct correlator *c = SOCIETY_OF(m, correlator);
    struct price_tick tick;

    if (d->role == SPAN_MARKET)
        return machine_hear(c, s, a, d);
    if (!machine_read(c, d, &tick))
        return MK_ENOTFOUND;
    if (machine_open_bin(c, s, a, d, tick.timestamp_ms, AHEAD_MS) == MK_ESTALE)
        return MK_ESTALE;
    mk_buf_put_u64le(ret_key, tick.timestamp_ms / c->window);
    return 0;
}

/* The rows that a case has kept, with room for one more. */
static struct correlate_row *machine_rows(const struct span_case *bin, size_t *ret_n,
                                          struct mk_arena *arena)
{
    struct correlate_rows kept;
    struct correlate_row *rows;

    if (mk_decode(&kept, &correlate_rows_type, mk_buf_bytes(bin->kept), arena, NULL) != 0)
        kept.n = 0; /* a new case has no bytes */
    rows = mk_arena_take(arena, (kept.n + 1) * sizeof *rows);
    *ret_n = 0;
    for (size_t i = 0; i < kept.n; i++)
        if (kept.v[i].mantissa > 0) /* a snapshot can hold anything */
            rows[(*ret_n)++] = kept.v[i];
    return rows;
}

static void machine_fold(struct mk_machine *m, struct span_case *bin, const struct span_datum *d)
{
    const struct mk_member_id *member = &d->commit->pointer.member;
    struct mk_arena arena = {0};
    struct price_tick tick;
    size_t n, at = 0;
    struct correlate_row *rows = machine_rows(bin, &n, &arena);

    machine_read(SOCIETY_OF(m, correlator), d, &tick);
    while (at < n && memcmp(&rows[at].tick.member, member, sizeof *member) < 0)
        at++;
    if (at == n || memcmp(&rows[at].tick.member, member, sizeof *member) != 0)
        memmove(rows + at + 1, rows + at, (n++ - at) * sizeof *rows);
    n = mk_min(n, SPAN_DEPLOYMENTS_MAX); /* seats may change hands within a bin */
    rows[at] = (struct correlate_row){d->commit->pointer, tick.price.mantissa};
    mk_buf_clear(bin->kept);
    mk_encode(bin->kept, &correlate_rows_type, &(struct correlate_rows){rows, n});
    mk_arena_done(&arena);
}

static void machine_pair(struct correlator *c, struct mk_apply *a, const struct correlate_joined *j,
                         uint8_t lattice)
{
    const struct lattice_clock clock = machine_clock(c, lattice);
    const uint64_t from_ms = j->bin * c->window;
    const uint64_t last = lattice_slot_at(&clock, from_ms + c->window - 1, 0);
    struct correlate_paired row = {0, j->bin, mk_member_id_of(&c->lattices.v[lattice].offer),
                                   from_ms > 0 ? lattice_slot_at(&clock, from_ms - 1, 0) : 0,
                                   .mantissa = j->median};

    for (size_t i = 0; i < j->rows.n && !row.tick.some; i++) {
        if (j->rows.v[i].mantissa == j->median)
            row.tick = (struct mk_opt_evidence_pointer){true, j->rows.v[i].tick};
    }
    while (row.slot < last) {
        const struct correlate_heard key = {++row.slot, lattice};
        const struct correlate_heard *found = coa_table_find(&c->heard, &key);
        const struct correlate_heard *heard = found != NULL ? found : &key;

        row.outcome = (struct mk_opt_evidence_pointer){found != NULL, heard->outcome};
        row.price = heard->price;
        society_publish(a, CORRELATE_PAIRED, &row);
        coa_table_remove(&c->heard, &key);
    }
}

static void machine_seal(struct mk_machine *m, struct span *s, struct mk_apply *a,
                         struct span_case *bin)
{
    struct correlator *c = SOCIETY_OF(m, correlator);
    struct mk_reader key = {bin->key.p, bin->key.n};
    struct correlate_joined joined = {.bin = mk_read_u64le(&key)};
    struct mk_arena arena = {0};
    size_t n;
    struct correlate_row *rows = machine_rows(bin, &n, &arena);

    (void)s;
    if (n >= c->quorum)
        correlate_join(&joined, rows, n);
    if (n > 0)
        society_publish(a, CORRELATE_JOINED, &joined);
    for (uint8_t i = 0; m->revision > 0 && i < c->lattices.n; i++)
        machine_pair(c, a, &joined, i);
    mk_arena_done(&arena);
}

static void machine_metrics(const struct mk_machine *m, const struct mk_surfaces *s,
                            struct mk_metrics *out)
{
    (void)m;
    mk_metric_put(out, &correlate_metrics[0], NULL, mk_surface_index(s, CORRELATE_LATE));
}

int correlate_machine_new(struct mk_machine **ret, const struct correlate *content,
                          struct mk_fault *reterr)
{
    static const struct mk_machine_ops ops = {SOCIETY_OPS("correlate", correlate_all_surfaces),
                                              .revision = 1, .baseline = 1};
    struct correlator *c;
    int rv = correlate_check(content, reterr);

    if (rv != 0)
        return rv;
    c = mk_alloc(sizeof *c);
    c->base.machine.ops = &ops;
    c->window = content->frame.window;
    c->quorum = content->frame.quorum;
    c->scale = content->scale;
    c->ticks = price_feed_surface(mk_arena_printf(&c->base.arena, "%.*s/%.*s", (int)content->base.n,
                                                  content->base.p, (int)content->quote.n,
                                                  content->quote.p));
    c->rules = (struct span_rules){.cited[SPAN_VOICE] = {{&c->ticks, "seq"}},
                                   .key = machine_key,
                                   .fold = machine_fold,
                                   .seal = machine_seal,
                                   .metrics = machine_metrics,
                                   .unpaced = true,
                                   .recent_only = {[SPAN_VOICE] = true, [SPAN_MARKET] = true}};
    if (content->lattices.n > 0)
        c->rules.cited[SPAN_MARKET][0] = offer_evidence;
    mk_datum_copy(&c->lattices, &correlate_lattices_type, &content->lattices, &c->base.arena);
    society_machine_since(&c->base, 1, NULL, NULL);
    society_machine_table(&c->base, &c->heard, &correlate_heard_type,
                          COA_KEY_SIZE(correlate_heard, lattice));
    return society_observe(ret, &c->base, &c->rules, &content->frame, reterr);
}
