/* shape.c - the shapes, as writes to one keyed store.
 *
 * An operation is done step by step on a stage (stage.h). So a shape is written as if nothing could
 * go wrong: an operation that finds midway that it is refused, or that its commit is too large, is
 * undone, and nobody has seen it. Deterministic: the commit depends on the state and the operation
 * alone. */
#include "collections/shape.h"

#include "collections/label.h"

/* --- map, set, cell, once --------------------------------------------------------------------- */

static int shape_put(struct mk_stage *st, struct mk_bytes key, struct mk_bytes value)
{
    struct mk_fault why;

    if (mk_surface_check_key(st->s, key, &why) != 0)
        return mk_stage_refuse(st, why.text);
    mk_stage_put(st, key, value);
    return 0;
}

static int shape_extend(struct mk_stage *st, const struct mk_op_entries *e)
{
    int rv = 0;

    for (size_t i = 0; i < e->n && rv == 0; i++)
        rv = shape_put(st, e->v[i].key, e->v[i].value);
    return rv;
}

static int shape_remove(struct mk_stage *st, const struct mk_op_keys *keys)
{
    struct mk_id id;

    for (size_t i = 0; i < keys->n; i++)
        mk_stage_remove(st, st->s->spec->kind == MK_SURFACE_SET ? mk_element_key(&id, keys->v[i])
                                                                : keys->v[i]);
    return 0;
}

static int shape_add(struct mk_stage *st, const struct mk_op_values *items)
{
    struct mk_id id;

    for (size_t i = 0; i < items->n; i++)
        mk_stage_put(st, mk_element_key(&id, items->v[i]), items->v[i]);
    return 0;
}

static int shape_write(struct mk_stage *st, struct mk_bytes value)
{
    if (st->s->spec->kind == MK_SURFACE_CELL || st->s->map.count == 0)
        mk_stage_put(st, MK_BYTES(NULL, 0), value);
    return 0; /* a once that is set stays */
}

static int shape_put_ranked(struct mk_stage *st, uint64_t priority, struct mk_bytes key,
                            struct mk_bytes value)
{
    struct mk_buf stored = {0};
    int rv = 0;

    mk_ranked_put(&stored, priority, value);
    if (stored.n > MK_VALUE_MAX)
        rv = mk_stage_refuse(st, "the value is over the limit");
    else
        mk_stage_put(st, key, mk_buf_bytes(&stored));
    mk_buf_done(&stored);
    return rv;
}

static int shape_exchange(struct mk_stage *st, const struct mk_op_exchange *x)
{
    struct mk_bytes now = {0};
    uint64_t priority = 0;
    bool is = mk_view_get(&st->s->view, x->key, &now) == 0;

    if (st->s->spec->kind == MK_SURFACE_CELL && x->key.n > 0)
        return mk_stage_refuse(st, "a cell has no keys");
    if (is != x->expected.some || (is && !mk_bytes_eq(now, x->expected.v)))
        return mk_stage_refuse(st, is ? "another value is there than was expected"
                                      : "a value was expected and none is there");
    if (!x->replacement.some) {
        mk_stage_remove(st, x->key);
        return 0;
    }
    if (st->s->spec->kind != MK_SURFACE_QUEUE)
        return shape_put(st, x->key, x->replacement.v);
    if (!is)
        return mk_stage_refuse(st, "a queue's exchange needs an entry that is there");
    mk_queue_priority(&st->s->view, x->key, &priority);
    return shape_put_ranked(st, priority, x->key, x->replacement.v);
}

/* --- queue ----------------------------------------------------------------------------------- */

static void shape_evict(struct mk_stage *st)
{
    uint64_t capacity = st->s->spec->capacity;
    struct mk_bytes lowest;

    while (capacity > 0 && st->s->map.count > capacity &&
           mk_queue_at(&st->s->view, 0, NULL, &lowest, NULL) == 0)
        mk_stage_remove(st, lowest);
}

static int shape_enqueue(struct mk_stage *st, const struct mk_op_ranked_list *e)
{
    for (size_t i = 0; i < e->n; i++) {
        int rv = shape_put_ranked(st, e->v[i].priority, e->v[i].key, e->v[i].value);

        if (rv != 0)
            return rv;
        shape_evict(st);
    }
    return 0;
}

static int shape_reprioritise(struct mk_stage *st, const struct mk_op_priority *p)
{
    struct mk_bytes value;

    if (mk_view_get(&st->s->view, p->key, &value) != 0)
        return 0;
    return shape_put_ranked(st, p->priority, p->key, mk_stage_keep(st, value));
}

static int shape_update(struct mk_stage *st, const struct mk_op_entry *e)
{
    uint64_t priority;

    if (mk_queue_priority(&st->s->view, e->key, &priority) != 0)
        return 0;
    return shape_put_ranked(st, priority, e->key, e->value);
}

static bool shape_below_end(const struct mk_op_bound *end, uint64_t priority)
{
    switch ((enum mk_op_bound_tag)end->tag) {
    case mk_op_bound_Included:
        return priority <= end->u.included.priority;
    case mk_op_bound_Excluded:
        return priority < end->u.excluded.priority;
    case mk_op_bound_Unbounded:
        return true;
    }
    return false;
}

/* The rank of the first entry that is not below the start. */
static uint64_t shape_rank_of(const struct mk_view *v, const struct mk_op_bound *start)
{
    uint64_t least;
    uint8_t place[8];

    if (start->tag == mk_op_bound_Unbounded)
        return 0;
    least = start->u.included.priority;
    if (start->tag == mk_op_bound_Excluded) {
        if (least == UINT64_MAX)
            return mk_view_count(v);
        least++;
    }
    for (unsigned i = 0; i < 8; i++)
        place[i] = (uint8_t)(least >> 8 * (7 - i));
    return mk_order_rank(&v->places, MK_BYTES(place, sizeof place));
}

static int shape_remove_range(struct mk_stage *st, const struct mk_op_range *r)
{
    uint64_t rank = shape_rank_of(&st->s->view, &r->start), priority;
    struct mk_bytes key;

    while (mk_queue_at(&st->s->view, rank, &priority, &key, NULL) == 0 &&
           shape_below_end(&r->end, priority)) {
        if (st->n > MK_MAP_CHANGES_MAX)
            break; /* the commit refuses it */
        mk_stage_remove(st, key);
    }
    return 0;
}

/* --- vec ------------------------------------------------------------------------------------- */

#define RELABEL_MAX 1024u /* elements, to either side */

static size_t shape_length(const struct mk_stage *st)
{
    return mk_order_count(&st->s->view.places);
}

static struct mk_bytes shape_label_at(struct mk_stage *st, size_t i)
{
    return mk_stage_keep(st, mk_order_at(&st->s->view.places, i));
}

/* The room between the elements before `from` and at `to`; before, after hold their labels. */
static struct mk_label_room shape_room_between(struct mk_stage *st, size_t from, size_t to,
                                               struct mk_bytes *before, struct mk_bytes *after)
{
    struct mk_label_room room = {
        .n = 1 + to - from, .least = 1, .deeper = true, .limit = MK_LABEL_EASY};

    if (from > 0) {
        *before = shape_label_at(st, from - 1);
        room.before = before;
    }
    if (to < shape_length(st)) {
        *after = shape_label_at(st, to);
        room.after = after;
    }
    return room;
}

/* What a commit of new labels for these elements has at most. */
static size_t shape_bytes_between(const struct mk_stage *st, size_t from, size_t to)
{
    const size_t framing = 8;
    size_t n = 0;

    for (size_t i = from; i < to; i++) {
        struct mk_bytes label = mk_order_at(&st->s->view.places, i), value = {0};

        mk_trie_get(&st->s->map, label, &value);
        n += label.n + MK_LABEL_RELABELED + value.n + 2 * framing;
    }
    return n;
}

/* Elements from `from` on, up to `to`, are spread over their room, with a hole before `at`. */
static void shape_relabel(struct mk_stage *st, const struct mk_label_room *room, size_t from,
                          size_t to, size_t at)
{
    struct mk_bytes *values = mk_arena_take(&st->arena, (to - from + 1) * sizeof *values);
    struct mk_label label;

    for (size_t i = from; i < to; i++) {
        mk_vec_at(&st->s->view, i, &values[i - from]);
        values[i - from] = mk_stage_keep(st, values[i - from]);
    }
    for (size_t i = from; i < to; i++)
        mk_stage_remove(st, shape_label_at(st, from));
    for (size_t i = from; i < to; i++)
        if (mk_label_at(&label, room, i - from + (i >= at)))
            mk_stage_put(st, MK_BYTES(label.b, label.n), values[i - from]);
}

/* Relabels the elements up to `w` places away. */
static bool shape_make_room_within(struct mk_stage *st, struct mk_label *ret, size_t at, size_t w,
                                   bool deeper)
{
    size_t from = at > w ? at - w : 0, to = shape_length(st) - at > w ? at + w : shape_length(st);
    struct mk_bytes before, after;
    struct mk_label_room room = shape_room_between(st, from, to, &before, &after);

    room.limit = MK_LABEL_RELABELED;
    room.least = (uint64_t)w << 8;
    room.deeper = deeper;
    if (!mk_label_at(ret, &room, at - from))
        return false;
    shape_relabel(st, &room, from, to, at);
    return true;
}

/* Makes room at `at` by giving its neighbourhood new labels: as few as have room enough together,
 * where a wider one must have more of it for each, or else all that one commit takes would shrink
 * into less and less; or as many as one commit takes, on a level of their own. */
static bool shape_make_room(struct mk_stage *st, struct mk_label *ret, size_t at, size_t bytes_max)
{
    size_t widest = 0;

    for (size_t w = 32; w <= RELABEL_MAX; w *= 2) {
        size_t from = at > w ? at - w : 0,
               to = shape_length(st) - at > w ? at + w : shape_length(st);

        if (shape_bytes_between(st, from, to) > bytes_max)
            break;
        if (shape_make_room_within(st, ret, at, w, /* deeper= */ false))
            return true;
        widest = w;
    }
    return widest > 0 && shape_make_room_within(st, ret, at, widest, /* deeper= */ true);
}

static int shape_insert_element(struct mk_stage *st, size_t at, struct mk_bytes item)
{
    struct mk_bytes before, after;
    struct mk_label_room room = shape_room_between(st, at, at, &before, &after);
    struct mk_label label;

    if (!mk_label_at(&label, &room, 0) &&
        !shape_make_room(st, &label, at, MK_PAYLOAD_MAX - MK_LABEL_MAX - item.n)) {
        room.limit = MK_LABEL_MAX;
        if (!mk_label_at(&label, &room, 0))
            return mk_stage_refuse(st, "no more elements fit between these two");
    }
    mk_stage_put(st, MK_BYTES(label.b, label.n), item);
    return 0;
}

static int shape_push(struct mk_stage *st, const struct mk_op_values *items, bool front)
{
    int rv = 0;

    for (size_t i = 0; i < items->n && rv == 0; i++)
        rv = shape_insert_element(st, front ? 0 : shape_length(st), items->v[i]);
    return rv;
}

static int shape_insert_at(struct mk_stage *st, const struct mk_op_insert_at *i)
{
    if (i->index > shape_length(st))
        return mk_stage_refuse(st, "the index is past the end");
    return shape_insert_element(st, (size_t)i->index, i->item);
}

static int shape_set_at(struct mk_stage *st, const struct mk_op_insert_at *i)
{
    if (i->index < shape_length(st))
        mk_stage_put(st, shape_label_at(st, (size_t)i->index), i->item);
    return 0;
}

static int shape_remove_at(struct mk_stage *st, uint64_t index)
{
    if (index < shape_length(st))
        mk_stage_remove(st, shape_label_at(st, (size_t)index));
    return 0;
}

static int shape_swap(struct mk_stage *st, uint64_t a, uint64_t b)
{
    struct mk_bytes va, vb;

    if (mk_vec_at(&st->s->view, a, &va) != 0 || mk_vec_at(&st->s->view, b, &vb) != 0)
        return 0;
    va = mk_stage_keep(st, va);
    vb = mk_stage_keep(st, vb);
    mk_stage_put(st, shape_label_at(st, (size_t)a), vb);
    mk_stage_put(st, shape_label_at(st, (size_t)b), va);
    return 0;
}

static int shape_truncate(struct mk_stage *st, uint64_t n)
{
    while (shape_length(st) > n && st->n <= MK_MAP_CHANGES_MAX)
        mk_stage_remove(st, shape_label_at(st, shape_length(st) - 1));
    return 0;
}

/* --- all ------------------------------------------------------------------------------------- */

bool mk_op_fits(enum mk_surface_kind kind, const struct mk_op *op)
{
    switch ((enum mk_op_tag)op->tag) {
    case mk_op_Clear:
        return mk_surface_keyed(kind) && kind != MK_SURFACE_ONCE;
    case mk_op_Extend:
        return mk_surface_is_map(kind);
    case mk_op_Remove:
        return mk_surface_is_map(kind) || kind == MK_SURFACE_SET || kind == MK_SURFACE_QUEUE;
    case mk_op_Exchange:
        return mk_surface_is_map(kind) || kind == MK_SURFACE_CELL || kind == MK_SURFACE_QUEUE;
    case mk_op_Add:
        return kind == MK_SURFACE_SET;
    case mk_op_Write:
        return kind == MK_SURFACE_CELL || kind == MK_SURFACE_ONCE;
    case mk_op_PushBack:
    case mk_op_PushFront:
    case mk_op_InsertAt:
    case mk_op_PopBack:
    case mk_op_PopFront:
    case mk_op_RemoveAt:
    case mk_op_Swap:
    case mk_op_Truncate:
    case mk_op_SetAt:
        return kind == MK_SURFACE_VEC;
    case mk_op_Enqueue:
    case mk_op_Reprioritise:
    case mk_op_Update:
    case mk_op_RemoveRange:
        return kind == MK_SURFACE_QUEUE;
    case mk_op_Append:
        return kind == MK_SURFACE_STREAM;
    }
    return false;
}

static int shape_do(struct mk_stage *st, const struct mk_op *op)
{
    switch ((enum mk_op_tag)op->tag) {
    case mk_op_Clear:
    case mk_op_Append:
        return 0; /* mk_shape_stage */
    case mk_op_Extend:
        return shape_extend(st, &op->u.extend.entries);
    case mk_op_Remove:
        return shape_remove(st, &op->u.remove.keys);
    case mk_op_Exchange:
        return shape_exchange(st, &op->u.exchange);
    case mk_op_Add:
        return shape_add(st, &op->u.add.items);
    case mk_op_Write:
        return shape_write(st, op->u.write.value);
    case mk_op_PushBack:
        return shape_push(st, &op->u.push_back.items, /* front= */ false);
    case mk_op_PushFront:
        return shape_push(st, &op->u.push_front.items, /* front= */ true);
    case mk_op_InsertAt:
        return shape_insert_at(st, &op->u.insert_at);
    case mk_op_PopBack:
        return shape_length(st) > 0 ? shape_remove_at(st, shape_length(st) - 1) : 0;
    case mk_op_PopFront:
        return shape_remove_at(st, 0);
    case mk_op_RemoveAt:
        return shape_remove_at(st, op->u.remove_at.index);
    case mk_op_Swap:
        return shape_swap(st, op->u.swap.a, op->u.swap.b);
    case mk_op_Truncate:
        return shape_truncate(st, op->u.truncate.index);
    case mk_op_Enqueue:
        return shape_enqueue(st, &op->u.enqueue.entries);
    case mk_op_Reprioritise:
        return shape_reprioritise(st, &op->u.reprioritise);
    case mk_op_Update:
        return shape_update(st, &op->u.update);
    case mk_op_RemoveRange:
        return shape_remove_range(st, &op->u.remove_range);
    case mk_op_SetAt:
        return shape_set_at(st, &op->u.set_at);
    }
    return 0;
}

/* Does it empty the surface? Then it is a Clear. */
static bool shape_empties(const struct mk_op *op)
{
    return op->tag == mk_op_Clear || (op->tag == mk_op_Truncate && op->u.truncate.index == 0) ||
           (op->tag == mk_op_RemoveRange && op->u.remove_range.start.tag == mk_op_bound_Unbounded &&
            op->u.remove_range.end.tag == mk_op_bound_Unbounded);
}

int mk_shape_check(const struct mk_surface *s, const struct mk_op *op, struct mk_fault *reterr)
{
    if (s->retired)
        return mk_fault(reterr, MK_ERETIRED, "%s is retired", s->spec->name);
    if (!mk_op_fits(s->spec->kind, op))
        return mk_fault(reterr, MK_EREFUSED, "%s: a %s has no such operation", s->spec->name,
                        mk_surface_kind_name(s->spec->kind));
    return 0;
}

int mk_shape_stage(struct mk_stage *st, const struct mk_op *op)
{
    if (op->tag == mk_op_Append)
        return mk_stage_append(st, &op->u.append.items);
    if (!shape_empties(op))
        return shape_do(st, op);
    mk_stage_clear(st);
    return 0;
}

int mk_shape_commit(struct mk_stage *st, const struct mk_op *op)
{
    struct mk_fault why;
    int rv = mk_shape_check(st->s, op, st->fault);

    if (rv == 0 && mk_validate(&mk_op_type, op, &why) != 0)
        rv = mk_stage_refuse(st, why.text);
    if (rv == 0)
        rv = mk_shape_stage(st, op);
    if (rv == 0)
        rv = mk_stage_prepare(st);
    if (rv == 0)
        mk_stage_commit(st);
    else
        mk_stage_undo(st);
    return rv;
}

int mk_shape_apply(struct mk_surface *s, const struct mk_op *op, bool *ret_changed,
                   struct mk_fault *reterr)
{
    struct mk_stage st = {.s = s, .fault = reterr};
    int rv = mk_shape_commit(&st, op);

    if (rv == 0)
        *ret_changed = mk_stage_commits(&st) > 0;
    mk_stage_done(&st);
    return rv;
}
