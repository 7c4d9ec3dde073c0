/* machine.c - checks and numbers what members commit. Its only state is the stream. */
#include "feed/internal.h"

#include "sources/venue.h"

#include <mosaik/crypto.h>
#include <mosaik/roster.h>

#include <string.h>

struct feed_machine {
    struct mk_machine machine;
    struct mk_machine_ops ops;
    struct mk_surface_spec stream;
    struct feed_content content;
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

/* The items that stand form a stack, linked by `previous` and ordered by number and part. A block
 * that it lacks goes on top, after all that would stand above it is retracted. */
static int machine_logs(struct mk_apply *a, struct feed_block *b)
{
    struct feed_block item = {0}, gone[FEED_DEPTH_BLOCKS];
    uint64_t length = mk_surface_index(mk_apply_surfaces(a), 0), top = length;
    bool replaces = false;
    size_t n = 0;

    if (b->removed || mk_encoded_len(&feed_block_type, b) > MK_VALUE_MAX - 2 * sizeof(mk_u128_d))
        return mk_refuse(a,
                         "logs: a block is told in parts that fit an item, and never as removed");
    if (machine_block_at(&item, a, top) && item.removed)
        top = item.previous;
    for (; machine_block_at(&item, a, top) && item.number >= b->number; top = item.previous) {
        if (memcmp(&item.hash, &b->hash, sizeof b->hash) == 0) {
            if (item.part < b->part)
                break;
            mk_refuse(a, "block: known");
            return MK_ESTALE;
        }
        replaces |= item.number == b->number;
        if (n == 0 || gone[n - 1].number != item.number) {
            if (n == MK_COUNT(gone))
                return mk_refuse(a, "block: more than %u back", FEED_DEPTH_BLOCKS);
            gone[n++] =
                (struct feed_block){b->timestamp_ms, item.number, item.hash, .removed = true};
        }
        gone[n - 1].previous = item.previous;
    }
    if (b->logs.n == 0 && !replaces) {
        mk_refuse(a, "block: it changes nothing");
        return MK_ESTALE;
    }
    for (size_t i = 0; i < n; i++) {
        gone[i].seq = ++length;
        mk_apply_append(a, 0, &gone[i]);
    }
    b->previous = top;
    b->seq = length + 1;
    if (b->logs.n > 0)
        mk_apply_append(a, 0, b);
    return 0;
}

static int machine_apply(struct mk_machine *base, struct mk_apply *a, struct mk_bytes command)
{
    const struct feed_machine *m = MACHINE_OF(base);
    const struct mk_peer *sender = mk_apply_sender(a);
    struct feed_command *c;

    if (sender == NULL || !mk_roster_has(mk_apply_roster(a), sender))
        return mk_refuse(a, "sender: not a member of the committee");
    c = mk_decode_in(mk_apply_arena(a), &feed_command_type, command);
    if (c == NULL || c->tag != m->content.datum.tag)
        return mk_refuse(a, "command: not a %s", m->stream.value->name);
    if (c->tag == feed_command_Logs)
        return machine_logs(a, &c->u.logs);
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
                                     .free = machine_free};
    m->machine.ops = &m->ops;
    *ret = &m->machine;
    return 0;
}
