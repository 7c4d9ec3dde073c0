/* snapshot.c - all surfaces as bytes, in pieces, and back.
 *
 * A snapshot holds, per surface: index, the commit hash before the oldest retained
 * commit, the retained commits, the map in the order of H(key); where the surfaces are
 * versioned, each value is followed by its version. On the way back the
 * retained hashes are computed again from that first one and must end at the surface's
 * own, and a map must come in order: so damaged bytes are noticed here, and there is
 * one snapshot only for one state.
 *
 * Taking one must not stop the writer, and a map may hold gigabytes. So what changes is
 * frozen first: a fork of each trie (one reference), a copy of each ring of retained
 * commits (not of what is in them). Bytes are then made of the frozen ones a slice at a
 * time, on another thread if the owner likes; the surfaces go on meanwhile, and copy
 * what they change where it is still shared.
 *
 * Filling is a parser that is given pieces: it eats whole items (a surface's numbers, a
 * key and its value, a commit) and carries what is left over to the next piece. An item
 * has a largest size, so what is carried is bounded. */
#include "collections/surface.h"

#include "base/assert.h"
#include "collections/frozen.h"
#include "collections/history.h"
#include "collections/outline.h"
#include "collections/versions.h"

#include <string.h>

#define SNAPSHOT_ITEM_MAX (MK_PAYLOAD_MAX + MK_KEY_MAX + 256u) /* no item has more bytes */
#define CARRY_STEP 4096u
#define SNAPSHOT_ERASED 2u /* in the place of a commit's marker byte; its size and hash follow */

/* --- freezing -------------------------------------------------------------------------- */

struct frozen {
    const struct mk_surface_spec *spec;
    struct mk_id id, commit;
    uint64_t index, head_index, head_time_ms, versions_from;
    struct mk_closed closed;
    struct mk_trie map;
    struct mk_history_copy history;
};

enum frozen_stage { FROZEN_NUMBERS, FROZEN_MAP, FROZEN_HISTORY };

struct mk_surfaces_frozen {
    unsigned n;
    struct frozen *v;
    bool versioned;
    struct mk_surfaces own; /* of mk_surfaces_frozen_prepend() */
    /* where reading is */
    bool begun;
    unsigned i;
    enum frozen_stage stage;
    struct mk_trie_walk walk;
    size_t past;
};

struct mk_surfaces_frozen *mk_surfaces_freeze(struct mk_surfaces *s)
{
    struct mk_surfaces_frozen *f = mk_alloc(sizeof *f);

    f->n = mk_surfaces_live(s);
    f->versioned = s->versioned;
    f->v = mk_alloc(f->n * sizeof *f->v);
    for (unsigned i = 0; i < f->n; i++) {
        struct mk_surface *v = &s->v[i];
        struct frozen *z = &f->v[i];

        z->spec = v->spec;
        z->id = v->id;
        z->commit = v->commit;
        z->closed = v->closed;
        z->index = v->index;
        z->head_index = v->head_index;
        z->head_time_ms = v->head_time_ms;
        z->versions_from = v->versions_from;
        mk_trie_fork(&z->map, &v->map);
        mk_history_freeze(v->history, &z->history);
    }
    return f;
}

struct mk_surfaces_frozen *mk_surfaces_freeze_unmarked(struct mk_surfaces *s)
{
    struct mk_surfaces_frozen *f = mk_surfaces_freeze(s);

    for (unsigned i = 0; i < f->n; i++) {
        struct frozen *z = &f->v[i];
        struct mk_history_copy *h = &z->history;

        z->head_index = z->head_time_ms = 0;
        if (!s->v[i].retired)
            continue;
        MK_ASSERT(h->n > 0 && h->v[h->n - 1].marker);
        h->n--;
        z->index--;
        z->commit = h->n > 0 ? h->v[h->n - 1].hash : h->before;
    }
    return f;
}

void mk_surfaces_frozen_prepend(struct mk_surfaces_frozen *f, struct mk_surfaces first)
{
    struct mk_surfaces_frozen *front = mk_surfaces_freeze(&first);

    MK_ASSERT(!f->begun && f->own.n == 0);
    f->own = first;
    f->v = mk_realloc(f->v, (front->n + f->n) * sizeof *f->v);
    memmove(f->v + front->n, f->v, f->n * sizeof *f->v);
    memcpy(f->v, front->v, front->n * sizeof *f->v);
    f->n += front->n;
    mk_free(front->v);
    mk_free(front);
}

void mk_surfaces_thaw(struct mk_surfaces_frozen *f)
{
    if (f == NULL)
        return;
    for (unsigned i = 0; i < f->n; i++) {
        mk_trie_done(&f->v[i].map);
        mk_history_thaw(&f->v[i].history);
    }
    mk_surfaces_done(&f->own);
    mk_free(f->v);
    mk_free(f);
}

static void snapshot_put_slice(struct mk_buf *out, struct mk_bytes b)
{
    mk_put_varint(out, b.n);
    mk_buf_put(out, b.p, b.n);
}

/* In the place of a closed surface's id. Its last open commit and its digest follow. */
static struct mk_id snapshot_closed_id(const struct mk_id *surface)
{
    return mk_derive(surface, MK_STR("closed"));
}

static void snapshot_put_numbers(const struct frozen *z, struct mk_buf *out)
{
    const struct mk_id id = z->closed.is ? snapshot_closed_id(&z->id) : z->id;

    mk_buf_put(out, id.b, sizeof id.b);
    if (z->closed.is) {
        mk_put_varint(out, z->closed.after);
        mk_buf_put(out, z->closed.digest.b, sizeof z->closed.digest.b);
    }
    mk_put_varint(out, z->index);
    mk_buf_put(out, z->commit.b, sizeof z->commit.b);
    mk_put_varint(out, z->head_index);
    mk_put_varint(out, z->head_time_ms);
    mk_put_varint(out, z->map.count);
}

static void snapshot_put_commit(struct mk_buf *out, const struct mk_past *p)
{
    mk_buf_put_u8(out, p->erased ? SNAPSHOT_ERASED : p->marker);
    mk_put_varint(out, p->n_payload);
    mk_buf_put(out, p->payload, p->erased ? sizeof(struct mk_id) : p->n_payload);
}

/* The next item of the surface; false: it has no more. */
static bool snapshot_read_one(struct mk_surfaces_frozen *f, struct frozen *z, struct mk_buf *out)
{
    struct mk_bytes key, value;

    switch (f->stage) {
    case FROZEN_NUMBERS:
        snapshot_put_numbers(z, out);
        mk_trie_walk_begin(&f->walk, &z->map);
        f->stage = FROZEN_MAP;
        return true;
    case FROZEN_MAP:
        if (mk_trie_walk_next(&f->walk, &key, &value)) {
            snapshot_put_slice(out, key);
            snapshot_put_slice(out, value);
            if (f->versioned)
                mk_put_varint(out, mk_key_version(f->walk.version, z->versions_from));
            return true;
        }
        mk_buf_put(out, z->history.before.b, sizeof z->history.before.b);
        mk_put_varint(out, z->history.n);
        f->stage = FROZEN_HISTORY;
        f->past = 0;
        return true;
    case FROZEN_HISTORY:
        if (f->past == z->history.n)
            return false;
        snapshot_put_commit(out, &z->history.v[f->past++]);
        return true;
    }
    return false;
}

bool mk_surfaces_frozen_read(struct mk_surfaces_frozen *f, struct mk_buf *out, size_t full)
{
    if (!f->begun)
        mk_put_varint(out, f->n);
    f->begun = true;
    while (f->i < f->n) {
        if (out->n >= full)
            return true;
        if (snapshot_read_one(f, &f->v[f->i], out))
            continue;
        f->i++;
        f->stage = FROZEN_NUMBERS;
    }
    return false;
}

void mk_surfaces_snapshot(struct mk_surfaces *s, struct mk_buf *out)
{
    struct mk_surfaces_frozen *f = mk_surfaces_freeze(s);

    while (mk_surfaces_frozen_read(f, out, SIZE_MAX))
        ;
    mk_surfaces_thaw(f);
}

/* --- filling --------------------------------------------------------------------------- */

enum fill_stage { FILL_COUNT, FILL_NUMBERS, FILL_MAP, FILL_PAST, FILL_COMMITS, FILL_DONE };

struct mk_surfaces_filler {
    struct mk_surfaces *s;
    struct mk_buf carried;
    enum fill_stage stage;
    unsigned i;
    uint64_t left, n;  /* items of this stage still to come; commits retained */
    struct mk_id hash; /* of the last commit */
    struct mk_trie_edge edge;
    struct mk_id first; /* commit hash before the surface's first commit */
    bool retired;
    bool outline;
    struct mk_hasher versions; /* of this surface's keys so far */
    uint64_t memory;
    uint64_t trimmable; /* the part of it for commits that need not be kept */
};

struct mk_surfaces_filler *mk_surfaces_fill(struct mk_surfaces *s)
{
    struct mk_surfaces_filler *f = mk_alloc(sizeof *f);

    f->s = s;
    return f;
}

static struct mk_bytes snapshot_read_slice(struct mk_reader *r, size_t limit, bool *ret_over)
{
    uint64_t n = mk_read_varint(r);

    if (!r->failed && n > limit)
        *ret_over = true;
    if (r->failed || n > limit || n > r->n) {
        r->failed = true;
        return MK_BYTES(NULL, 0);
    }
    return mk_read_bytes(r, (size_t)n);
}

static struct mk_id snapshot_read_id(struct mk_reader *r)
{
    struct mk_bytes b = mk_read_bytes(r, sizeof(struct mk_id));
    struct mk_id id = MK_ZERO_ID;

    if (!r->failed)
        memcpy(id.b, b.p, sizeof id.b);
    return id;
}

/* Each eats one item, or leaves r->failed when it is not whole yet; a rule when it is broken. */

static const char *snapshot_fill_count(struct mk_surfaces_filler *f, struct mk_reader *r)
{
    uint64_t n = mk_read_varint(r);

    if (r->failed)
        return NULL;
    if (n > f->s->n || (n < f->s->n && f->s->v[n].spec->since == 0))
        return "another number of surfaces";
    f->s->dormant = f->s->n - (unsigned)n;
    f->stage = n > 0 ? FILL_NUMBERS : FILL_DONE;
    return NULL;
}

static const char *snapshot_fill_numbers(struct mk_surfaces_filler *f, struct mk_surface *s,
                                         struct mk_reader *r)
{
    const struct mk_id id = snapshot_read_id(r), closed_id = snapshot_closed_id(&s->id);
    struct mk_closed closed = {mk_id_eq(&id, &closed_id)};
    uint64_t index, head_index, head_time_ms, count;
    struct mk_id commit;

    if (closed.is) {
        closed.after = mk_read_varint(r);
        closed.digest = snapshot_read_id(r);
    }
    index = mk_read_varint(r);
    commit = snapshot_read_id(r);
    head_index = mk_read_varint(r);
    head_time_ms = mk_read_varint(r);
    count = mk_read_varint(r);
    if (r->failed)
        return NULL;
    if (!closed.is && !mk_id_eq(&id, &s->id))
        return "another surface stands here";
    if (closed.after > index)
        return "it is closed beyond the last commit";
    if (head_index > index)
        return "the last head is beyond the last commit";
    if (count > 0 && !mk_surface_keyed(s->spec->kind))
        return "a stream has keyed state";
    f->first = s->commit;
    s->index = index;
    s->commit = commit;
    s->closed = closed;
    s->head_index = head_index;
    s->head_time_ms = head_time_ms;
    f->left = count;
    f->edge = (struct mk_trie_edge){.n = 0};
    mk_hasher_init(&f->versions);
    f->stage = count > 0 ? FILL_MAP : FILL_PAST;
    return NULL;
}

static const char *snapshot_fill_map(struct mk_surfaces_filler *f, struct mk_surface *s,
                                     struct mk_reader *r)
{
    bool over = false;
    struct mk_bytes key = snapshot_read_slice(r, MK_KEY_MAX, &over);
    struct mk_bytes value = snapshot_read_slice(r, MK_VALUE_MAX, &over);
    uint64_t version = f->s->versioned ? mk_read_varint(r) : 0;
    struct mk_id path;

    if (over)
        return "a key or value is over its limit";
    if (r->failed)
        return NULL;
    if (f->s->versioned && (version == 0 || version > s->index))
        return "a key's version is none of its surface";
    path = mk_hash(key);
    if (!mk_trie_append(&s->map, &f->edge, &path, key, value))
        return s->map.order != NULL ? "a key is malformed or out of order"
                                    : "keys are not in the order of their hashes";
    mk_trie_edge_version(&f->edge, version);
    mk_hasher_put_u64le(&f->versions, version);
    f->memory += mk_surface_entry_overhead(s) + mk_surface_view_overhead(s, key);
    if (!f->outline)
        mk_view_put(&s->view, key, value);
    if (--f->left == 0)
        f->stage = FILL_PAST;
    return NULL;
}

static const char *snapshot_surface_ends(struct mk_surfaces_filler *f, struct mk_surface *s)
{
    const struct mk_id versions = mk_hasher_end(&f->versions);

    if (!mk_id_eq(&f->hash, &s->commit))
        return "the retained commits do not end at the commit hash";
    if (f->s->versioned)
        mk_versions_set(s, &versions);
    s->retired = f->retired;
    s->history->filling = false;
    f->stage = ++f->i < mk_surfaces_live(f->s) ? FILL_NUMBERS : FILL_DONE;
    return NULL;
}

static const char *snapshot_fill_past(struct mk_surfaces_filler *f, struct mk_surface *s,
                                      struct mk_reader *r)
{
    struct mk_id hash = snapshot_read_id(r);
    uint64_t n = mk_read_varint(r);

    if (r->failed)
        return NULL;
    if (n > s->index || n > MK_RETAIN_COMMITS_MAX)
        return "more commits are retained than there can be";
    if ((n == 0) != (s->index == 0))
        return "the last commit is not retained";
    if (n == s->index && !f->s->carried && !mk_id_eq(&hash, &f->first))
        return "the first commit hash is another one";
    mk_history_reset(s->history, &hash);
    s->history->filling = true; /* a member that promises more made it; ours goes with time */
    f->hash = hash;
    f->left = f->n = n;
    f->memory += n * mk_surface_commit_overhead();
    f->retired = false;
    f->stage = FILL_COMMITS;
    return n == 0 ? snapshot_surface_ends(f, s) : NULL;
}

static const char *snapshot_fill_erased(struct mk_surfaces_filler *f, struct mk_surface *s,
                                        struct mk_reader *r)
{
    const uint8_t kind = mk_read_u8(r);
    const uint64_t size = mk_read_varint(r);
    const struct mk_id payload_hash = snapshot_read_id(r);

    MK_ASSERT(kind == SNAPSHOT_ERASED);
    if (r->failed)
        return NULL;
    if (size > MK_PAYLOAD_MAX || f->retired)
        return "an erased commit is over its limit, or follows a marker";
    f->hash = mk_commit_hash(&f->hash, s->index - f->left + 1, &s->schema, &payload_hash);
    mk_history_push_erased(s->history, &f->hash, &payload_hash, (size_t)size);
    return --f->left == 0 ? snapshot_surface_ends(f, s) : NULL;
}

static const char *snapshot_fill_commit(struct mk_surfaces_filler *f, struct mk_surface *s,
                                        struct mk_reader *r)
{
    uint8_t is_marker = mk_read_u8(r);
    bool over = false;
    struct mk_bytes payload = snapshot_read_slice(r, MK_PAYLOAD_MAX, &over);
    struct mk_id digest, payload_hash;

    if (over || (is_marker > 1 && !r->failed) || (f->retired && !r->failed))
        return "a retained commit is over its limit, or none";
    if (r->failed)
        return NULL;
    f->retired = is_marker == 1;
    digest = f->retired ? mk_marker_digest() : *mk_surface_digest_at(s, s->index - f->left + 1);
    payload_hash = mk_hash(payload);
    f->hash = mk_commit_hash(&f->hash, s->index - f->left + 1, &digest, &payload_hash);
    mk_history_push(s->history, &f->hash, payload, f->retired);
    if (s->history->hidden && f->left > 1)
        f->trimmable += payload.n + mk_surface_commit_overhead();
    return --f->left == 0 ? snapshot_surface_ends(f, s) : NULL;
}

static const char *snapshot_fill_item(struct mk_surfaces_filler *f, struct mk_reader *r)
{
    switch (f->stage) {
    case FILL_COUNT:
        return snapshot_fill_count(f, r);
    case FILL_NUMBERS:
        return snapshot_fill_numbers(f, &f->s->v[f->i], r);
    case FILL_MAP:
        return snapshot_fill_map(f, &f->s->v[f->i], r);
    case FILL_PAST:
        return snapshot_fill_past(f, &f->s->v[f->i], r);
    case FILL_COMMITS:
        return r->p[0] == SNAPSHOT_ERASED ? snapshot_fill_erased(f, &f->s->v[f->i], r)
                                          : snapshot_fill_commit(f, &f->s->v[f->i], r);
    case FILL_DONE:
        return "bytes after its end";
    }
    return NULL;
}

static int snapshot_broken(const struct mk_surfaces_filler *f, const char *rule,
                           struct mk_fault *reterr)
{
    if (f->i < mk_surfaces_live(f->s) && f->stage != FILL_COUNT)
        return mk_fault(reterr, MK_EMALFORMED, "snapshot, surface %s: %s", f->s->v[f->i].spec->name,
                        rule);
    return mk_fault(reterr, MK_EMALFORMED, "snapshot: %s", rule);
}

/* Eats whole items off the front of b. */
static int snapshot_fill_items(struct mk_surfaces_filler *f, struct mk_bytes *b,
                               struct mk_fault *reterr)
{
    while (b->n > 0) {
        struct mk_reader r = {.p = b->p, .n = b->n};
        const char *rule = snapshot_fill_item(f, &r);

        if (rule == NULL && r.failed && b->n >= SNAPSHOT_ITEM_MAX)
            rule = "an item that is none";
        if (rule != NULL)
            return snapshot_broken(f, rule, reterr);
        if (r.failed)
            return 0;
        *b = MK_BYTES(r.p, r.n);
    }
    return 0;
}

/* Completes the item that is carried from the front of the piece, so that the rest of the piece
 * need not be copied. Afterwards nothing is carried, or nothing is left of the piece. */
static int snapshot_fill_carried(struct mk_surfaces_filler *f, struct mk_bytes *piece,
                                 struct mk_fault *reterr)
{
    while (f->carried.n > 0 && piece->n > 0) {
        size_t more = mk_min(piece->n, f->carried.n + CARRY_STEP);
        struct mk_bytes rest;
        int rv;

        mk_buf_put(&f->carried, piece->p, more);
        rest = mk_buf_bytes(&f->carried);
        rv = snapshot_fill_items(f, &rest, reterr);
        if (rv != 0)
            return rv;
        if (rest.n <= more) { /* all that is left lies in the piece too */
            more -= rest.n;
            rest.n = 0;
        }
        mk_buf_drop_front(&f->carried, f->carried.n - rest.n);
        *piece = MK_BYTES(piece->p + more, piece->n - more);
    }
    return 0;
}

void mk_surfaces_fill_outline(struct mk_surfaces_filler *f)
{
    f->outline = true;
    for (struct mk_surface *s = f->s->v; s < f->s->v + f->s->n; s++) {
        mk_trie_prune(&s->map);
        mk_view_clear(&s->view);
        mk_history_outline(s->history);
    }
}

uint64_t mk_surfaces_fill_memory(const struct mk_surfaces_filler *f)
{
    return f->outline ? mk_sub_sat(f->memory, f->trimmable) : f->memory;
}

int mk_surfaces_fill_put(struct mk_surfaces_filler *f, struct mk_bytes piece,
                         struct mk_fault *reterr)
{
    const unsigned from = f->i;
    int rv;

    f->memory += piece.n;
    rv = snapshot_fill_carried(f, &piece, reterr);
    if (rv == 0)
        rv = snapshot_fill_items(f, &piece, reterr);
    mk_buf_put(&f->carried, piece.p, piece.n);
    if (f->stage == FILL_MAP) /* else the whole map would be hashed at once, at the end */
        mk_trie_edge_hash(&f->edge);
    for (unsigned i = from; f->outline && i <= f->i && i < f->s->n; i++)
        mk_trie_prune(&f->s->v[i].map);
    return rv;
}

bool mk_surfaces_fill_is_whole(const struct mk_surfaces_filler *f)
{
    return f->stage == FILL_DONE && f->carried.n == 0;
}

int mk_surfaces_fill_end(struct mk_surfaces_filler *f, struct mk_fault *reterr)
{
    int rv = mk_surfaces_fill_is_whole(f) ? 0 : snapshot_broken(f, "it is cut off", reterr);

    mk_surfaces_fill_free(f);
    return rv;
}

void mk_surfaces_fill_free(struct mk_surfaces_filler *f)
{
    if (f == NULL)
        return;
    mk_buf_done(&f->carried);
    mk_free(f);
}

int mk_surfaces_restore(struct mk_surfaces *s, struct mk_bytes snapshot, struct mk_fault *reterr)
{
    struct mk_surfaces_filler *f = mk_surfaces_fill(s);
    int rv = mk_surfaces_fill_put(f, snapshot, reterr);

    if (rv == 0)
        return mk_surfaces_fill_end(f, reterr);
    mk_surfaces_fill_free(f);
    return rv;
}
