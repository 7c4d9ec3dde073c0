/* backlog.c - cuts a burst into the commands that prove it (driver.h, runs.c).
 *
 * Each Run follows from the state and the burst alone, so any peer can send the next. */
#include "span/driver.h"

#include <internal/carry.h>

#define RUN_BYTES (128u << 10)  /* of payloads, unless there is only one */
#define ITEM_BYTES (160u << 10) /* only a map's CompareSet of two large values has more */

static const struct mk_burst_commit *backlog_at(const struct mk_burst *b, uint64_t index)
{
    return &b->v[index - b->first];
}

static uint64_t backlog_last(const struct mk_burst *b)
{
    return b->first + b->n - 1;
}

static const struct mk_id *backlog_hash(const struct mk_burst *b, uint64_t index)
{
    return index < b->first ? &b->before : &backlog_at(b, index)->hash;
}

/* It is never sent: the successor has another commit at that index (carry.c). */
static bool backlog_carries(const struct mk_burst_commit *c)
{
    return c->marker && !c->omitted && mk_marker_carries(c->payload);
}

bool span_burst_exhibit(const struct mk_burst *b, struct mk_exhibit *ret, uint64_t index,
                        const struct mk_evidence_surface *cited)
{
    const struct mk_burst_commit *c = backlog_at(b, index);

    *ret = b->shared;
    ret->pointer.commit = c->hash;
    ret->index = index;
    ret->before = *backlog_hash(b, index - 1);
    ret->marker = c->marker;
    ret->payload = c->payload;
    return !c->omitted && !c->erased && !backlog_carries(c) &&
           c->payload.n <= MK_EVIDENCE_PAYLOAD_MAX &&
           mk_evidence_clock(cited, index, c->marker, c->payload, &ret->pointer.clock) == 0;
}

uint64_t span_burst_next(const struct mk_burst *b, uint64_t index)
{
    while (index <= backlog_last(b) &&
           (backlog_at(b, index)->payload.n > ITEM_BYTES || backlog_at(b, index)->erased ||
            backlog_carries(backlog_at(b, index))))
        index++;
    return index;
}

static struct span_items backlog_items(const struct mk_burst *b, uint64_t first, size_t most,
                                       struct mk_arena *arena)
{
    struct mk_bytes *v = mk_arena_take(arena, most * sizeof *v);
    size_t n = 0, bytes = 0;

    for (; n < most && first + n <= backlog_last(b); n++) {
        const struct mk_burst_commit *c = backlog_at(b, first + n);

        bytes += c->payload.n;
        if (c->omitted || c->erased || backlog_carries(c) || (n > 0 && bytes > RUN_BYTES))
            break;
        v[n] = c->payload;
    }
    return (struct span_items){v, n};
}

static uint64_t backlog_round_up(uint64_t index)
{
    return (index + SPAN_CHECKPOINT_STEP - 1) / SPAN_CHECKPOINT_STEP * SPAN_CHECKPOINT_STEP;
}

/* The first index from `from` on that is proven: a checkpoint of this history, or else the head. */
static uint64_t backlog_proven(const struct span_source *src, const struct span_waiting *w,
                               uint64_t from)
{
    const struct span *s = src->driver->span;

    for (uint64_t i = from; i < backlog_last(w->burst); i += SPAN_CHECKPOINT_STEP) {
        const struct span_checkpoint *c =
            span_checkpoint_at(s, &s->seats[src->seat], w->surface, i);

        if (c != NULL && mk_id_eq(&c->commit, backlog_hash(w->burst, i)))
            return i;
    }
    return backlog_last(w->burst);
}

struct span_run span_burst_run(const struct span_source *src, const struct span_waiting *w,
                               size_t most, struct mk_arena *arena)
{
    const struct mk_burst *b = w->burst;
    struct span_run run = {b->shared.pointer.member, (uint8_t)w->surface, src->deployment,
                           w->exhibit.index - 1,
                           .items = backlog_items(b, w->exhibit.index, most, arena)};
    const uint64_t needed = backlog_round_up(run.after + run.items.n);
    const uint64_t end = backlog_proven(src, w, needed);
    struct mk_id *links;

    if (end > needed) {
        run.items.n = 0;
        run.after = mk_max(needed, backlog_round_up(mk_sub_sat(end, SPAN_RUN_LINKS_MAX)));
    }
    run.before = *backlog_hash(b, run.after);
    run.links.n = (size_t)(end - run.after) - run.items.n;
    run.links.v = links = mk_arena_take(arena, (run.links.n + 1) * sizeof *links);
    for (size_t i = 0; i < run.links.n; i++)
        links[i] = backlog_at(b, run.after + run.items.n + 1 + i)->link.payload;
    run.marker = backlog_at(b, end)->marker;
    run.head =
        (struct span_opt_head){end == backlog_last(b), {b->shared.chain, b->shared.certificate}};
    return run;
}
