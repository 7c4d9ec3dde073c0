/* machine.c - checks and numbers what members commit. */
#include "feed/internal.h"

#include "sources/venue.h"

#include <mosaik/crypto.h>
#include <mosaik/distrust.h>
#include <mosaik/roster.h>

#include <string.h>

struct feed_machine {
    struct mk_machine machine;
    struct mk_machine_ops ops;
    struct mk_surface_spec stream;
    struct feed_content content;
    struct mk_opt_peer reporter; /* of the last block; from revision 1, under majority trust */
    struct mk_arena arena;
};
#define MACHINE_OF(m) mk_container_of(m, struct feed_machine, machine)

static bool machine_repeats_last(const struct mk_surfaces *s, const struct feed_record *r)
{
    struct feed_record last;
    struct mk_bytes item;

    return mk_stream_get(s, 0, mk_surface_index(s, 0), &item) == 0 &&
           mk_decode(&last, &feed_record_type, item, NULL, NULL) == 0 && last.status == r->status &&
           mk_id_eq(&last.evidence, &r->evidence);
}

static int machine_record(const struct feed_machine *m, struct mk_apply *a, struct feed_record *r)
{
    struct mk_id hash = r->body.some ? mk_hash(r->body.v) : r->evidence;

    if (r->body.some && !m->content.datum.u.record.keep_body)
        return mk_refuse(a, "body: this feed keeps none");
    if (!mk_id_eq(&hash, &r->evidence))
        return mk_refuse(a, "evidence: not the hash of the body");
    if (machine_repeats_last(mk_apply_surfaces(a), r)) {
        mk_refuse(a, "record: unchanged");
        return MK_ESTALE;
    }
    r->seq = mk_surface_index(mk_apply_surfaces(a), 0) + 1;
    mk_apply_append(a, 0, r);
    return 0;
}

static int machine_depth(const struct feed_machine *m, struct mk_apply *a, struct feed_depth *d)
{
    const char *rule = feed_depth_rule(d, &m->content.datum.u.depth);

    if (rule != NULL)
        return mk_refuse(a, "%s", rule);
    if (!mk_str_is(d->venue, sources_venue_name(m->content.from.u.cex.venue.tag)))
        return mk_refuse(a, "venue: not this feed's");
    d->seq = mk_surface_index(mk_apply_surfaces(a), 0) + 1;
    mk_apply_append(a, 0, d);
    return 0;
}

static int machine_pending(struct mk_apply *a, struct feed_pending *p)
{
    struct mk_b32 hash;

    mk_keccak256(hash.b, p->raw);
    if (memcmp(&hash, &p->hash, sizeof hash) != 0)
        return mk_refuse(a, "hash: not that of the transaction");
    p->seq = mk_surface_index(mk_apply_surfaces(a), 0) + 1;
    mk_apply_append(a, 0, p);
    return 0;
}

/** Reads an item of `logs` without its logs. False: it is not retained. */
static bool machine_block_at(struct feed_block *ret, struct mk_apply *a, uint64_t seq)
{
    struct mk_arena arena = {0};
    struct mk_bytes item;
    const bool found = seq != 0 && mk_stream_get(mk_apply_surfaces(a), 0, seq, &item) == 0 &&
                       mk_decode(ret, &feed_block_type, item, &arena, NULL) == 0;

    ret->logs = (struct feed_logs){0};
    mk_arena_done(&arena);
    return found;
}

/* Retracts the blocks of the items that stand from `top` down to `kept`, which stays. */
static void machine_retract(struct mk_apply *a, uint64_t top, uint64_t kept, uint64_t timestamp_ms)
{
    struct feed_block item, *gone = NULL;
    struct mk_buf all = {0};

    for (; top != kept && machine_block_at(&item, a, top); top = item.previous) {
        if (gone == NULL || gone->number != item.number) {
            const struct feed_block block = {timestamp_ms, item.number, item.hash, .removed = true};

            mk_buf_put(&all, &block, sizeof block);
            gone = (void *)(all.p + all.n - sizeof block);
        }
        gone->previous = item.previous;
    }
    for (size_t at = 0; at < all.n; at += sizeof *gone) { /* only now: appending drops old items */
        gone = (void *)(all.p + at);
        gone->seq = mk_surface_index(mk_apply_surfaces(a), 0) + 1;
        mk_apply_append(a, 0, gone);
    }
    mk_buf_done(&all);
}

/* The items that stand form a stack, linked by `previous` and ordered by number and part. A block
 * that it lacks goes on top, after all that would stand above it is retracted. The depth is limited
 * against a node that lags, except below the blocks of a removed member, which may be invented. */
static int machine_logs(struct feed_machine *m, struct mk_apply *a, struct feed_block *b)
{
    const bool limited = !m->reporter.some || mk_roster_has(mk_apply_roster(a), &m->reporter.v);
    uint64_t top = mk_surface_index(mk_apply_surfaces(a), 0), kept, number = 0, depth = 0;
    struct feed_block item = {0};
    bool replaces = false;

    if (b->removed || mk_encoded_len(&feed_block_type, b) > MK_VALUE_MAX - 2 * sizeof(mk_u128_d))
        return mk_refuse(a,
                         "logs: a block is told in parts that fit an item, and never as removed");
    if (machine_block_at(&item, a, top) && item.removed)
        top = item.previous;
    for (kept = top; machine_block_at(&item, a, kept) && item.number >= b->number;
         kept = item.previous) {
        if (memcmp(&item.hash, &b->hash, sizeof b->hash) == 0) {
            if (item.part < b->part)
                break;
            mk_refuse(a, "block: known");
            return MK_ESTALE;
        }
        replaces |= item.number == b->number;
        depth += depth == 0 || item.number != number;
        number = item.number;
        if (limited && depth > FEED_DEPTH_BLOCKS)
            return mk_refuse(a, "block: more than %u back", FEED_DEPTH_BLOCKS);
    }
    if (b->logs.n == 0 && !replaces) {
        mk_refuse(a, "block: it changes nothing");
        return MK_ESTALE;
    }
    machine_retract(a, top, kept, b->timestamp_ms);
    b->previous = kept;
    b->seq = mk_surface_index(mk_apply_surfaces(a), 0) + 1;
    if (b->logs.n > 0)
        mk_apply_append(a, 0, b);
    if (m->machine.revision >= 1 && mk_apply_tolerates_liars(a))
        m->reporter = (struct mk_opt_peer){true, *mk_apply_sender(a)};
    return 0;
}

static int machine_apply(struct mk_machine *base, struct mk_apply *a, struct mk_bytes command)
{
    struct feed_machine *m = MACHINE_OF(base);
    const struct mk_peer *sender = mk_apply_sender(a);
    struct feed_command *c;

    if (sender == NULL || !mk_roster_has(mk_apply_roster(a), sender))
        return mk_refuse(a, "sender: not a member of the committee");
    c = mk_decode_in(mk_apply_arena(a), &feed_command_type, command);
    if (c == NULL || c->tag != m->content.datum.tag)
        return mk_refuse(a, "command: not a %s", m->stream.value->name);
    if (c->tag == feed_command_Logs)
        return machine_logs(m, a, &c->u.logs);
    if (c->tag == feed_command_Pending)
        return machine_pending(a, &c->u.pending);
    return c->tag == feed_command_Record ? machine_record(m, a, &c->u.record)
                                         : machine_depth(m, a, &c->u.depth);
}

/* Every query is answered with the stream's length, as a u64. */
static int machine_query(struct mk_machine *m, const struct mk_surfaces *s, struct mk_bytes query,
                         struct mk_buf *answer, struct mk_fault *reterr)
{
    (void)m, (void)query, (void)reterr;
    mk_put_varint(answer, mk_surface_index(s, 0));
    return 0;
}

static void machine_snapshot(const struct mk_machine *m, struct mk_buf *out)
{
    if (MACHINE_OF(m)->reporter.some)
        mk_encode(out, &mk_peer_type, &MACHINE_OF(m)->reporter.v);
}

static int machine_restore(struct mk_machine *m, struct mk_bytes snapshot, struct mk_fault *reterr)
{
    struct mk_opt_peer *reporter = &MACHINE_OF(m)->reporter;

    reporter->some = snapshot.n > 0;
    return reporter->some ? mk_decode(&reporter->v, &mk_peer_type, snapshot, NULL, reterr) : 0;
}

static void machine_free(struct mk_machine *m)
{
    mk_arena_done(&MACHINE_OF(m)->arena);
    mk_free(MACHINE_OF(m));
}

int feed_machine_new(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    struct feed_machine *m = mk_alloc(sizeof *m);

    (void)reterr;
    mk_datum_copy(&m->content, &feed_content_type, s->content, &m->arena);
    m->stream = feed_surface(&m->content.datum, &m->arena);
    m->ops = (struct mk_machine_ops){.name = "feed",
                                     .version = 1,
                                     .surfaces = &m->stream,
                                     .n_surfaces = 1,
                                     .apply = machine_apply,
                                     .query = machine_query,
                                     .snapshot = machine_snapshot,
                                     .restore = machine_restore,
                                     .free = machine_free,
                                     .revision = 1,
                                     .baseline = 1};
    m->machine.ops = &m->ops;
    *ret = &m->machine;
    return 0;
}
