/* read.c - the tools `read` and `verify`. They answer from the archives, or for an ordered map from
 * single proven pages. */
#include "gateway/calls/names.h"
#include "gateway/calls/scans.h"
#include "gateway/data/bounds.h"
#include "gateway/data/route.h"
#include "gateway/tools/notes.h"
#include "gateway/tools/private.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/archived.h"

#include <mosaik/clock.h>
#include <internal/logical.h>

#define LIMIT_MAX 50u  /* as in tools.json */
#define CITED_MS 1000u /* that a page waits for a surface which it cites */

struct read_state {
    bool waits; /* for a cited surface */
    uint64_t until_ms;
};
DOOR_CALL_STATE(read_state, NULL)

/* --- read ------------------------------------------------------------------------------------- */

/* The ref of a stream's item, by its clock, which ascends; or NULL. Most clocks are the index. */
static json_t *read_find_cited(const struct door_surface *s, const struct mk_evidence_pointer *p)
{
    uint64_t low = mk_archive_status(s->archive)->first, high = mk_archive_status(s->archive)->last;
    struct mk_id commit;

    if (mk_archive_item(s->archive, p->clock, NULL, &commit) && mk_id_eq(&commit, &p->commit))
        return door_ref_at(s, p->clock);
    while (low < high) {
        uint64_t middle = low + (high - low) / 2;

        if (mk_archive_pointer(s->archive, middle).clock < p->clock)
            low = middle + 1;
        else
            high = middle;
    }
    return mk_archive_item(s->archive, low, NULL, &commit) && mk_id_eq(&commit, &p->commit)
               ? door_ref_at(s, low)
               : NULL;
}

/* Follows as much of a surface as shows whether it has the cited commit. Only the partial streams'
 * clocks are known to be their indexes. */
static const struct mk_archive_status *read_follow_cited(struct door *d, struct door_surface *s,
                                                         const struct mk_evidence_pointer *p)
{
    return door_follow_part(d, s, mk_surface_keyed(s->spec.kind) ? DOOR_HEAD : p->clock);
}

static bool read_is_coming(const struct door_surface *s, const struct mk_evidence_pointer *p)
{
    const struct mk_archive_status *held =
        s != NULL && s->archive != NULL ? mk_archive_status(s->archive) : NULL;

    return held != NULL && held->error == 0 &&
           (held->newest == NULL || p->clock >= held->newest->head.index ||
            (!mk_surface_keyed(s->spec.kind) && !door_has_part(s, p->clock)));
}

struct naming {
    struct door_legend legend;
    struct door_call *call;
    struct door_board board; /* once a trace has needed it */
    bool has_peers, has_board;
    bool coming; /* a cited item is still on its way */
};

/* A stranger keeps its whole id. */
static json_t *read_name(struct naming *n, const char *hex)
{
    const struct door_component *k = door_legend_member(&n->call->door->catalog, hex);
    struct mk_peer peer, named;
    json_t *name;

    if (mk_peer_unhex(&peer, mk_str_of(hex)) != 0)
        return k != NULL ? json_string(k->name) : NULL;
    n->has_peers = true;
    name = door_name_of(n->call->door, &peer);
    if (door_peer_named(n->call->door, &named, web_str(name)) && mk_peer_eq(&named, &peer))
        return name;
    json_decref(name);
    return NULL;
}

/* Only the card knows how long a short id is. A door without `tasks` has no use for one. */
static json_t *read_task(struct naming *n, struct mk_str hex)
{
    const struct board_card *card;
    struct mk_id id;
    int rv;

    if (!door_tasks.offered(n->call->door) || mk_id_unhex(&id, hex) != 0)
        return NULL;
    n->has_board = n->has_board || door_board_light_peek(&n->board, n->call);
    rv = n->has_board ? door_board_card_by_id(&n->board, &card, &id) : MK_ESTALE;
    n->coming |= rv == MK_ESTALE;
    return rv == 0 ? door_task_name(card) : NULL;
}

static json_t *read_word(struct door_legend *l, const char *hex,
                         const struct mk_evidence_pointer *p)
{
    struct naming *n = mk_container_of(l, struct naming, legend);
    struct door_surface *s =
        p != NULL ? door_surface_of(&n->call->door->catalog, &p->surface) : NULL;
    const struct mk_archive_status *held;
    struct mk_str task = mk_str_of(hex);
    json_t *ref;

    if (mk_str_skip(&task, DOOR_LEGEND_TASK))
        return read_task(n, task);
    if (s == NULL)
        return p == NULL ? read_name(n, hex) : NULL;
    if (mk_surface_keyed(s->spec.kind))
        return p->clock < DOOR_INDEX_END ? door_ref(s->name, p->clock, &p->commit) : NULL;
    held = read_follow_cited(n->call->door, s, p);
    ref = held != NULL ? read_find_cited(s, p) : NULL;
    n->coming |= ref == NULL && read_is_coming(s, p);
    return ref;
}

/* Puts names and refs into the items, and sets the call's legend. False: it must wait. */
static bool read_put_names(struct door_call *c, json_t *io_items)
{
    struct naming n = {{read_word, json_object()}, c};

    door_legend_apply(&n.legend, io_items);
    json_decref(c->legend);
    c->legend = n.legend.used;
    if (n.coming && !read_state(c)->waits)
        *read_state(c) = (struct read_state){true, mk_min(c->elapsed_ms + CITED_MS, c->limit_ms)};
    return (!n.coming || !door_before(c, read_state(c)->until_ms)) &&
           (!n.has_peers || door_need_names(c));
}

/* Answers with as many of the items (taken) as fit, and with their proof. Returns how many; 0 also
 * where the call must wait. */
static size_t read_answer(struct door_call *c, const struct door_surface *s,
                          struct mk_answer_proof *p, json_t *items)
{
    const struct door_layout layout = {c->tool == &door_verify,
                                       web_get_number(c->arguments, "offset")};
    size_t n = json_array_size(items);

    if (c->raw) {
        c->result =
            json_pack("{s:o,s:O?,s:b,s:s%,s:o}", "items", items, "next",
                      json_object_get(json_array_get(items, n - 1), "ref"), "more", false, "layout",
                      s->layout.p, s->layout.n, "deployment",
                      web_json_hex(MK_ID_BYTES(&mk_answer_certificate(p)->head.deployment)));
        if (json_is_true(door_extra(c, "proof")))
            json_object_set_new(c->result, "proof",
                                door_base64url(mk_encode_in(&c->arena, &mk_answer_proof_type, p)));
        return n;
    }
    if (read_put_names(c, items))
        c->result = door_page_in(items, n, &layout);
    json_decref(items);
    if (c->result == NULL)
        return 0;
    n = json_array_size(json_object_get(c->result, "items"));
    if (p->tag == mk_answer_proof_Items)
        p->u.items.payloads.n = n - 1;
    else if (p->tag == mk_answer_proof_Range)
        p->u.range.count = (uint32_t)mk_min(p->u.range.count, n);
    else if (p->u.entries.entries.n > n)
        p->u.entries.entries.n = n;
    c->proof = door_base64url(mk_encode_in(&c->arena, &mk_answer_proof_type, p));
    return n;
}

static uint64_t read_wait_ms(const struct door_call *c)
{
    return 1000 * web_get_number(c->arguments, "wait_s");
}

/* There is no news. After wait_s the answer is an empty page, whose `next` is the head. */
static void read_nothing(struct door_call *c, struct door_surface *s)
{
    const struct mk_archive_status *status = mk_archive_status(s->archive);
    const struct mk_head *head = &status->newest->head;
    struct mk_answer_proof proof;

    if (status->error != 0) {
        door_fail_by(c, s->component, status->error, &status->fault);
    } else if (!door_before(c, read_wait_ms(c)) && door_need_current_part(c, s, DOOR_HEAD)) {
        mk_archive_prove_entries(s->archive, door_present(s), &proof, NULL, 0, &c->arena);
        read_answer(c, s, &proof, json_array());
        json_object_set_new(c->result, "next", door_ref(s->name, head->index, &head->commit));
    }
}

/* A page's proof has consecutive items, so the page ends before an erased one. */
static void read_avoid_erased(const struct door_surface *s, uint64_t first, uint64_t *io_last)
{
    for (uint64_t i = first; i <= *io_last; i++) {
        if (mk_archive_is_erased(s->archive, i))
            *io_last = i - 1;
    }
}

static void read_stream(struct door_call *c, struct door_surface *s, const struct door_ref *after)
{
    const struct mk_archive_status *held = mk_archive_status(s->archive);
    uint64_t limit = web_get_number(c->arguments, "limit"), first, last = held->last;
    const bool from_start = after != NULL && after->index == 0;
    struct mk_answer_proof proof;
    struct door_found found;

    if (!door_need_part(c, s, after != NULL ? after->index : mk_sub_sat(last + 1, limit)))
        return;
    first = held->first;
    if (after != NULL && !from_start) {
        if (!door_find(c, &found, "after", json_object_get(c->arguments, "after")))
            return;
        first = after->index + 1;
    }
    if (after == NULL && first <= last && last - first >= limit)
        first = last - limit + 1;
    while (first <= last && mk_archive_is_erased(s->archive, first))
        first++;
    if (first > last) {
        read_nothing(c, s);
        return;
    }
    if (last - first >= limit)
        last = first + limit - 1;
    read_avoid_erased(s, first, &last);
    mk_archive_prove_items(s->archive, &proof, first, last, &c->arena);
    first += read_answer(c, s, &proof, door_items(s, &proof, c->raw));
    json_object_set_new(c->result, "more", json_boolean(first <= held->last));
    c->lost = from_start && web_has(c->result, "items") ? mk_sub_sat(held->first, 1) : 0;
    if (c->raw && c->lost > 0) /* verifiers refuse a further key in any other page */
        web_set_number(c->result, "lost", c->lost);
}

/* A ref that is no key as it stands means the hash of its commit, under which `label` files an
 * input. Finding a ref of s itself could displace the state that is being read. */
static bool read_key(struct door_call *c, struct mk_bytes *ret, const struct door_surface *s)
{
    json_t *key = json_object_get(c->arguments, "key");
    struct door_found f;

    if (door_key_parse(ret, s, web_str(key), &c->arena))
        return true;
    if (door_ref_parse(&f.ref, web_str(key)) && !mk_str_is(f.ref.surface, s->name)) {
        if (!door_find(c, &f, "key", key))
            return false;
        if (door_key_parse(ret, s, mk_str_of(MK_HEX(&f.pointer.commit)), &c->arena))
            return true;
    }
    return door_fail(c, "argument", "key: give it as an item of %s shows it", s->name);
}

/* A partial state can still prove a key while it is the present one. */
static bool read_prove_at(struct door_call *c, struct mk_answer_proof *ret,
                          const struct door_surface *s, struct mk_archive_state *state,
                          struct mk_bytes key)
{
    const uint64_t index = mk_archive_head(state)->index;

    if (mk_archive_prove_key_at(s->archive, state, ret, key, &c->arena))
        return true;
    if (index < mk_archive_status(s->archive)->newest->head.index)
        return door_fail(c, "stale", "ref: %s has changed since, and that state is not kept",
                         s->name);
    mk_archive_prove_key(s->archive, ret, key, index, &c->arena);
    return false;
}

/* Proves the entry that the argument `key` names, at that state or, with NULL, at the present. An
 * absent one is waited for during wait_s. */
static bool read_prove_key(struct door_call *c, struct mk_answer_proof *ret, struct door_surface *s,
                           struct mk_archive_state *state)
{
    struct mk_bytes key;

    if (!mk_surface_keyed(s->spec.kind))
        return door_fail(c, "argument", "key: a stream has none");
    if (!read_key(c, &key, s))
        return false;
    if (key.n > MK_KEY_MAX)
        return door_fail(c, "not_found", "key: %s has no such entry", s->name);
    if (state == NULL ? !door_lookup_proof(c, s, ret, key) : !read_prove_at(c, ret, s, state, key))
        return false;
    if (!ret->u.entries.entries.v[0].value.some && !door_before(c, read_wait_ms(c)))
        return door_archived_confirm_absence(c, s, key) &&
               door_fail(c, "not_found", "key: %s has no such entry", s->name);
    return ret->u.entries.entries.v[0].value.some;
}

/* Later pages come from the state of the first one while that is held, else from the present. */
static void read_entries(struct door_call *c, struct door_surface *s, const struct door_ref *after)
{
    struct mk_id cursor = after != NULL ? after->cursor : MK_ZERO_ID;
    struct mk_archive_state *state =
        after == NULL || mk_id_is_zero(&cursor) ? NULL : mk_archive_state(s->archive, after->index);
    size_t limit = web_get_number(c->arguments, "limit"), n = 0, shown;
    struct mk_str prefix = web_get_str(c->arguments, "prefix");
    struct mk_bytes keys[LIMIT_MAX + 1], value;
    struct mk_answer_proof proof;

    state = state != NULL && !mk_archive_state_is_partial(state) ? state : door_present(s);
    c->changed = !mk_id_is_zero(&cursor) && mk_archive_head(state)->index != after->index;
    while (n <= limit && mk_archive_each(state, &cursor, &keys[n], &value))
        n += prefix.n == 0 || door_key_begins(s, keys[n], prefix);
    if (n == 0) {
        read_nothing(c, s);
        return;
    }
    mk_archive_prove_entries(s->archive, state, &proof, keys, n < limit ? n : limit, &c->arena);
    shown = read_answer(c, s, &proof, door_items(s, &proof, c->raw));
    if (shown > 0 && shown < n) {
        cursor = mk_hash(keys[shown - 1]);
        json_object_set_new(
            c->result, "next",
            json_sprintf("%s@%s", web_get_text(c->result, "next"), MK_HEX(&cursor)));
        json_object_set_new(c->result, "more", json_true());
    }
}

static void read_first_entries(struct door_call *c, struct door_surface *s)
{
    uint64_t archived = 0;

    /* A program that takes the copy as it is must not wait. */
    if (door_extra(c, "held") == NULL && !door_archived_count_left(c, &archived, s))
        return;
    read_entries(c, s, NULL);
    if (archived > 0 && web_has(c->result, "items"))
        json_object_update_new(
            c->result, json_pack("{s:I,s:s}", "archived", (json_int_t)archived, "note",
                                 "The archived tasks are not here. coalition_tasks lists them."));
}

static void read_surface(struct door_call *c, struct door_surface *s, const struct door_ref *after)
{
    const struct mk_head *head = &mk_archive_status(s->archive)->newest->head;
    struct mk_id followed = web_get_id(json_object_get(c->arguments, "extra"), "deployment");
    const struct door_ref oldest = {0};
    struct mk_answer_proof proof;

    if (!mk_id_is_zero(&followed) && !mk_id_eq(&followed, &head->deployment))
        after = &oldest; /* a follower goes over to the next deployment */
    if (after != NULL && after->index == head->index && mk_id_is_zero(&after->cursor) &&
        door_ref_names(after, &head->commit)) {
        read_nothing(c, s);
    } else if (json_object_get(c->arguments, "key") != NULL) {
        if (read_prove_key(c, &proof, s, NULL))
            read_answer(c, s, &proof, door_items(s, &proof, c->raw));
    } else if (mk_surface_keyed(s->spec.kind) && after == NULL) {
        read_first_entries(c, s);
    } else if (mk_surface_keyed(s->spec.kind)) {
        read_entries(c, s, after);
    } else {
        read_stream(c, s, after);
    }
}

/* --- ordered maps ----------------------------------------------------------------------------- */

static bool read_need_page(struct door_call *c, struct door_range *ret, struct door_surface *s,
                           const struct door_ref *after, const struct door_cursor *cursor)
{
    struct mk_range range;
    struct mk_bytes key;
    const char *wrong;

    if (web_has(c->arguments, "key"))
        return read_key(c, &key, s) && door_need_range_entry(c, ret, s, key, 0);
    wrong = door_bounds_parse(&range, s, c->arguments, after, &c->arena);
    if (wrong == NULL)
        return door_scan_need_page(c, ret, s, &range, cursor);
    return door_fail(c, "argument", "%s: it does not fit the keys of %s; %s", wrong, s->name,
                     mk_is_plain_struct(s->spec.key)
                         ? "give a JSON object of their leading fields"
                         : "give `from` and `to` as its items show them");
}

static struct door_cursor read_cursor_of(const struct door_ref *after)
{
    struct door_cursor cursor = {0};

    if (after != NULL && door_place_parse(&cursor.place, after->place))
        cursor.version = after->index;
    return cursor;
}

/* Only the answer tells whether the page was cut, so it is dropped if a transaction must begin. */
static void read_advance(struct door_call *c, struct door_surface *s,
                         const struct door_cursor *after, const struct door_range *page,
                         size_t shown)
{
    const struct mk_answer_range *p = &page->proof.u.range;
    const bool more = shown > 0 && (page->more || shown < p->page.entries.n);
    const struct door_cursor next = {
        p->certificate.head.index,
        more ? door_place_of(&s->spec, p->page.entries.v[shown - 1].key) : (struct mk_sort_key){0}};

    if (!door_scan_advance(c, s, after, more ? &next : NULL)) {
        json_decref(c->result);
        json_decref(c->proof);
        c->result = c->proof = NULL;
        return;
    }
    c->changed = after->place.n > 0 && after->version != next.version;
    if (!more)
        return;
    json_object_set_new(c->result, "next",
                        json_sprintf("%s@k%s", web_get_text(c->result, "next"),
                                     mk_arena_hex(&c->arena, next.place.b, next.place.n)));
    json_object_set_new(c->result, "more", json_true());
}

static void read_ordered(struct door_call *c, struct door_surface *s, const struct door_ref *after)
{
    struct door_range page;
    struct mk_answer_range *p = &page.proof.u.range;
    const struct mk_head *head = &p->certificate.head;
    const struct door_cursor cursor = read_cursor_of(after);
    bool has_seen;
    size_t shown;

    if (!read_need_page(c, &page, s, after, &cursor))
        return;
    has_seen = after != NULL && after->place.n == 0 && after->index == head->index &&
               door_ref_names(after, &head->commit);
    if (has_seen)
        p->count = 0;
    if (p->count == 0 && door_before(c, read_wait_ms(c))) {
        door_scan_poll(c, s, &cursor);
        return;
    }
    if (p->count == 0 && !has_seen && web_has(c->arguments, "key")) {
        door_fail(c, "not_found", "key: %s has no such entry", s->name);
        return;
    }
    shown = read_answer(c, s, &page.proof, door_items(s, &page.proof, c->raw));
    if (p->count == 0)
        json_object_set_new(c->result, "next", door_ref(s->name, head->index, &head->commit));
    if (c->result != NULL && !web_has(c->result, "error"))
        read_advance(c, s, &cursor, &page, shown);
}

static bool read_asks_for_order(const json_t *arguments)
{
    return web_get_str(arguments, "from").n > 0 || web_get_str(arguments, "to").n > 0 ||
           json_is_true(json_object_get(arguments, "reverse"));
}

void door_read_extend(struct door *d)
{
    json_t *tool = json_object_get(json_object_get(d->schema, "tools"), door_read.name);

    for (const struct door_surface *s = d->catalog.surfaces; s != NULL; s = s->next) {
        if (s->spec.kind == MK_SURFACE_ORDERED)
            json_object_update_recursive(tool, json_object_get(d->schema, "ordered_read"));
    }
}

/* A program that follows a stream goes on to read it with `held`, which never waits. */
static uint64_t read_part(const struct door_call *c, const struct door_surface *s)
{
    if (door_extra(c, "held") != NULL)
        return DOOR_WHOLE;
    return web_has(c->arguments, "key") || (!mk_surface_keyed(s->spec.kind) && !c->raw)
               ? DOOR_HEAD
               : DOOR_WHOLE;
}

static void read_step(struct door_call *c)
{
    struct door_surface *s =
        door_surface_named(&c->door->catalog, web_get_str(c->arguments, "surface"));
    json_t *text = json_object_get(c->arguments, "after");
    struct door_ref after;

    c->limit_ms = mk_max(c->limit_ms, read_wait_ms(c));
    if (s == NULL)
        door_fail(c, "not_found", "surface: the coalition has none of that name");
    else if (json_is_true(json_object_get(c->arguments, "history")))
        door_notes_history(c, s);
    else if (web_has(c->arguments, "prefix") && !mk_surface_keyed(s->spec.kind))
        door_fail(c, "argument", "prefix: a stream has no keys");
    else if (text != NULL &&
             (!door_ref_parse(&after, web_str(text)) || !mk_str_is(after.surface, s->name)))
        door_fail(c, "argument", "after: a ref of %s", s->name);
    else if (door_wants_changes(c, s))
        door_read_changes(c, s);
    else if (s->spec.kind == MK_SURFACE_ORDERED)
        read_ordered(c, s, text != NULL ? &after : NULL);
    else if (read_asks_for_order(c->arguments))
        door_fail(c, "argument", "from, to, reverse: %s is not an ordered map", s->name);
    else if (text != NULL
                 ? door_need_part(c, s, read_part(c, s))
                 : door_need_current_part(c, s, read_part(c, s)) && door_board_has_caught_up(c, s))
        read_surface(c, s, text != NULL ? &after : NULL);
    if (c->raw && c->changed && web_has(c->result, "items")) /* as for `lost` */
        json_object_set_new(c->result, "changed", json_true());
    if (c->raw && json_object_get(c->result, "items") != NULL && s != NULL)
        json_object_set_new(c->result, "clock_ahead_ms",
                            json_integer(mk_bond_time(s->component->bond).ahead_ms));
}

/* --- verify ----------------------------------------------------------------------------------- */

/* The ref of a cited commit; NULL: it is not held. */
static json_t *read_resolve(const struct door_surface *s, const struct mk_evidence_pointer *p)
{
    json_t *ref = read_find_cited(s, p);
    struct mk_archive_state *state;
    struct mk_id commit;

    if (ref != NULL)
        return ref;
    for (uint64_t i = mk_archive_status(s->archive)->last;
         mk_archive_item(s->archive, i, NULL, &commit); i--) {
        if (mk_id_eq(&commit, &p->commit))
            return door_ref_at(s, i);
    }
    state = mk_archive_state(s->archive, p->clock);
    return state != NULL && mk_id_eq(&mk_archive_head(state)->commit, &p->commit)
               ? door_ref(s->name, p->clock, &p->commit)
               : NULL;
}

/* NULL while a cited surface is still on its way. */
static json_t *read_cites(struct door_call *c, const struct door_pointers *pointers)
{
    json_t *refs = json_array();
    bool coming = false;

    for (const struct mk_evidence_pointer *p = pointers->v; p < pointers->v + pointers->n; p++) {
        struct door_surface *s = door_surface_of(&c->door->catalog, &p->surface);
        const bool is_ordered = s != NULL && s->spec.kind == MK_SURFACE_ORDERED;
        const struct mk_archive_status *held =
            s != NULL && !is_ordered ? read_follow_cited(c->door, s, p) : NULL;
        json_t *ref = held != NULL ? read_resolve(s, p) : NULL;

        if (is_ordered && door_range_was_read(s, p->clock, &p->commit))
            ref = door_ref(s->name, p->clock, &p->commit);
        if (ref != NULL)
            json_array_append_new(refs, ref);
        else
            coming |= read_is_coming(s, p);
    }
    if (!coming || !door_before(c, c->limit_ms))
        return refs;
    json_decref(refs);
    return NULL;
}

static bool read_prove_found(struct door_call *c, struct mk_answer_proof *ret,
                             const struct door_found *f)
{
    if (json_object_get(c->arguments, "key") != NULL)
        return read_prove_key(c, ret, f->surface, f->state);
    if (f->state == NULL && mk_archive_is_erased(f->surface->archive, f->ref.index))
        return door_fail(c, "not_found", "ref: that item was erased");
    if (f->state != NULL)
        mk_archive_prove_entries(f->surface->archive, f->state, ret, NULL, 0, &c->arena);
    else
        mk_archive_prove_items(f->surface->archive, ret, f->ref.index, f->ref.index, &c->arena);
    return true;
}

/* The item that `verify` shows, in a list. Takes cites. */
static json_t *read_certified(const struct door_call *c, const struct door_surface *s,
                              const struct mk_answer_proof *proof, unsigned members, json_t *cites)
{
    json_t *items = door_items_certified(s, proof, c->raw, members);
    struct door_pointers pointers;

    door_pointers_of(&pointers, s, proof);
    web_set_number(json_array_get(items, 0), "age_ms",
                   mk_sub_sat(door_time_ms(s), mk_answer_certificate(proof)->head.time_ms));
    door_put_cites(json_array_get(items, 0), cites, &pointers);
    return items;
}

static void read_verify_ordered(struct door_call *c, struct door_surface *s,
                                const struct door_ref *ref)
{
    const bool has_key = web_has(c->arguments, "key");
    struct door_pointers pointers;
    struct door_range page;
    struct mk_bytes key;
    json_t *cites;

    if ((has_key && !read_key(c, &key, s)) ||
        !door_find_range(c, &page, s, ref, "ref", has_key ? &key : NULL))
        return;
    if (has_key && door_entry_count(&page.proof) == 0) {
        door_fail(c, "not_found", "key: %s has no such entry", s->name);
        return;
    }
    door_pointers_of(&pointers, s, &page.proof);
    cites = read_cites(c, &pointers);
    if (cites != NULL)
        read_answer(c, s, &page.proof, read_certified(c, s, &page.proof, page.members, cites));
}

static void read_verify_copied(struct door_call *c)
{
    struct mk_answer_proof proof;
    struct door_pointers pointers;
    struct door_found f;
    json_t *items, *cites;
    bool decrypted;

    if (!door_find(c, &f, "ref", json_object_get(c->arguments, "ref")) ||
        !read_prove_found(c, &proof, &f))
        return;
    door_pointers_of(&pointers, f.surface, &proof);
    cites = read_cites(c, &pointers);
    /* Resolving may have displaced the state that the proof was lent from. */
    if (cites == NULL || !door_find(c, &f, "ref", json_object_get(c->arguments, "ref")) ||
        !read_prove_found(c, &proof, &f)) {
        json_decref(cites);
        return;
    }
    items = read_certified(c, f.surface, &proof,
                           mk_archive_members(f.surface->archive, mk_answer_certificate(&proof)),
                           cites);
    decrypted = door_private_reveal(c, json_array_get(items, 0), &f);
    read_answer(c, f.surface, &proof, items);
    if (decrypted) { /* the hosts certified the ciphertext */
        json_decref(c->proof);
        c->proof = NULL;
    }
}

static void read_verify(struct door_call *c)
{
    struct door_ref ref;
    struct door_surface *s = door_ref_parse(&ref, web_get_str(c->arguments, "ref"))
                                 ? door_surface_named(&c->door->catalog, ref.surface)
                                 : NULL;

    if (s != NULL && s->spec.kind == MK_SURFACE_ORDERED)
        read_verify_ordered(c, s, &ref);
    else
        read_verify_copied(c);
}

const struct door_tool door_read = {"read", read_step};
const struct door_tool door_verify = {"verify", read_verify};
