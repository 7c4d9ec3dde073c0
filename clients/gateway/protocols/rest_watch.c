/* rest_watch.c - a map or a stream as server-sent events.
 *
 * An event's id says all that its watcher has received (door_position), so the gateway stores
 * nothing, and any gateway can resume. Changes come from the members' history through a feed, which
 * is paused while the watcher is slow.
 *
 * A map's first entries come from the gateway's copy, in the order of their places. If the state
 * that was being listed is no longer held, the feed first brings the listed keys up to a state that
 * is, and the listing continues there.
 *
 * A command may make many commits on one surface, and a commit does not name its command. So the
 * event `boundary` is sent at certified heads, which never lie within a command. */
#include "gateway/calls/rollback.h"
#include "gateway/calls/surfaces.h"
#include "gateway/data/exact.h"
#include "gateway/protocols/rest.h"
#include "web/http.h"

#include <internal/changes.h>

#include <inttypes.h>
#include <string.h>

#define WATCHER_UNSENT_MAX (64u << 10)
#define WATCHER_POLL_MS 10u /* while it waits for room, or for the feed to be current */
#define WATCHER_RETRY_MS 2000u
#define WATCHER_ENTRIES_PER_STEP 4096u
/* After skipping so much it sends an id, or a quiet selection would fall out of the history. */
#define WATCHER_SKIPPED_COMMITS 1024u
#define WATCHER_SKIPPED_BYTES (1u << 20)
/* Flips this bit of an id's checksum once the boundary at its position has been sent. */
#define WATCHER_MARKED 1u

struct watcher {
    struct door_rest *rest;
    struct door_call *call;
    struct door_position at; /* its `listed` takes the place from the next member */
    struct mk_sort_key listed;
    uint64_t target; /* the index of a state in which the listing can continue */
    struct mk_feed *feed;
    int ended; /* the feed's status */
    struct mk_fault why;
    struct mk_buf commit; /* a map's next commit, until all its changes are sent */
    struct mk_feed_cursor after_commit;
    struct mk_buf data; /* the members of the next event */
    uint64_t lost;      /* a stream's items that are gone before the next one */
    uint64_t skipped_commits, skipped_bytes;
    uint64_t served_ms, retry_ms; /* ages of the call */
    bool synced;
    bool is_marked; /* nothing has changed since the last boundary */
    /* Of the next boundary. It is kept, or a slow watcher would never reach the newest head. */
    uint64_t boundary_index;
    json_t *outage; /* the code of the last event, if that was `unavailable` */
};

static void watcher_close_feed(struct watcher *w)
{
    mk_feed_close(w->feed);
    w->feed = NULL;
    w->ended = 0;
    w->boundary_index = 0;
    mk_buf_done(&w->commit);
}

static void watcher_done(void *state)
{
    struct watcher *w = state;

    watcher_close_feed(w);
    mk_buf_done(&w->data);
    json_decref(w->outage);
}

DOOR_CALL_STATE(watcher, watcher_done)

static bool watcher_is_placed(const struct watcher *w)
{
    return !mk_id_is_zero(&w->at.deployment);
}

static bool watcher_is_of_map(const struct watcher *w)
{
    return w->rest->route.kind == DOOR_ROUTE_WATCH_MAP;
}

static void watcher_move(struct watcher *w, const struct mk_feed_cursor *to)
{
    w->at.deployment = to->deployment;
    w->at.index = to->index;
    w->at.commit = to->commit;
    w->at.changes = 0;
}

/* --- events ----------------------------------------------------------------------------------- */

static bool watcher_has_room(const struct watcher *w)
{
    return mk_http_unsent(w->rest->reply.asked) < WATCHER_UNSENT_MAX;
}

static void watcher_send(struct watcher *w, const char *kind)
{
    struct door_reply *r = &w->rest->reply;
    struct mk_buf event = {0};
    struct door_position id = w->at;

    if (!r->goes_on) {
        r->goes_on = true;
        door_reply_field(r, "X-Accel-Buffering", "no");
        door_reply_send(r, 200, WEB_EVENTS, (struct mk_bytes){0});
    }
    id.listed.v = MK_BYTES(w->listed.b, w->listed.n);
    id.watch ^= w->is_marked ? WATCHER_MARKED : 0;
    mk_buf_printf(&event, "event: %s\ndata: {%s}\nid: ", kind, mk_buf_text(&w->data));
    door_position_put(&event, &id);
    mk_buf_put_str(&event, "\n\n");
    mk_http_part(r->asked, mk_buf_bytes(&event));
    mk_buf_done(&event);
    mk_buf_done(&w->data);
    w->skipped_commits = w->skipped_bytes = 0;
    json_decref(w->outage);
    w->outage = NULL;
}

static void watcher_send_reset(struct watcher *w, const char *reason)
{
    mk_buf_printf(&w->data, "\"reason\":\"%s\"", reason);
    w->is_marked = false;
    watcher_send(w, "reset");
    w->synced = false;
}

static void watcher_forget(struct watcher *w)
{
    if (!watcher_is_placed(w))
        return;
    w->at = (struct door_position){w->at.watch};
    w->target = 0;
    watcher_send_reset(w, "history_gone");
}

static void watcher_send_outage(struct watcher *w, const char *code, const char *message)
{
    if (mk_str_is(web_str(w->outage), code))
        return;
    mk_buf_printf(&w->data, "\"code\":\"%s\",\"message\":", code);
    mk_print_json_str(&w->data, mk_str_of(message));
    watcher_send(w, "unavailable");
    w->outage = json_string(code);
    w->synced = false;
}

/* The caller knows that index is a head's, and that the feed has delivered up to it. */
static void watcher_send_boundary(struct watcher *w, uint64_t index)
{
    if (!w->rest->route.boundaries || w->is_marked || w->at.listed.some || w->at.changes > 0 ||
        w->commit.n > 0)
        return;
    mk_buf_printf(&w->data, "\"index\":\"%" PRIu64 "\"", index);
    w->is_marked = true;
    watcher_send(w, "boundary");
}

static void watcher_end_commit(struct watcher *w)
{
    if (w->at.index == w->boundary_index)
        watcher_send_boundary(w, w->at.index);
}

/* --- a map's changes -------------------------------------------------------------------------- */

/* value is NULL for a removal. */
static void watcher_send_change(struct watcher *w, struct mk_bytes key,
                                const struct mk_bytes *value)
{
    const struct door_surface *s = w->rest->surface;

    if (!door_selection_has(&w->rest->selection, &s->spec, key))
        return;
    if (w->at.listed.some) {
        const struct mk_sort_key place = door_place_of(&s->spec, key);

        if (mk_bytes_cmp(MK_BYTES(place.b, place.n), MK_BYTES(w->listed.b, w->listed.n)) > 0)
            return;
    }
    door_exact_entry(&w->data, s, key, value);
    watcher_send(w, value != NULL ? "put" : "remove");
}

static void watcher_send_part(struct watcher *w, const struct mk_map_op *op, size_t i)
{
    switch ((enum mk_map_op_tag)op->tag) {
    case mk_map_op_Insert:
        watcher_send_change(w, op->u.insert.key, &op->u.insert.value);
        return;
    case mk_map_op_Remove:
        watcher_send_change(w, op->u.remove.key, NULL);
        return;
    case mk_map_op_CompareSet:
        watcher_send_change(w, op->u.compare_set.key, &op->u.compare_set.value);
        return;
    case mk_map_op_Many: {
        const struct mk_map_change *change = &op->u.many.changes.v[i];

        watcher_send_change(w, change->key, change->value.some ? &change->value.v : NULL);
        return;
    }
    case mk_map_op_Clear:
        watcher_send_reset(w, "cleared");
        return;
    }
}

/* Sends as much of the waiting commit as there is room for. */
static void watcher_send_commit(struct watcher *w)
{
    struct mk_arena arena = {0};
    struct mk_map_op op;

    if (w->commit.n == 0 || w->ended != 0)
        return;
    w->ended = mk_decode(&op, &mk_map_op_type, mk_buf_bytes(&w->commit), &arena, &w->why);
    while (w->ended == 0 && w->commit.n > 0 && watcher_has_room(w)) {
        const size_t n = op.tag == mk_map_op_Many ? op.u.many.changes.n : 1, i = w->at.changes++;

        if (i + 1 >= n)
            watcher_move(w, &w->after_commit);
        if (i < n)
            watcher_send_part(w, &op, i);
        if (i + 1 >= n)
            mk_buf_done(&w->commit);
    }
    if (w->ended == 0)
        watcher_end_commit(w);
    mk_arena_done(&arena);
}

/* --- the feed --------------------------------------------------------------------------------- */

static bool watcher_must_pause(const struct watcher *w)
{
    return w->commit.n > 0 || !watcher_has_room(w) ||
           (w->at.listed.some && w->at.index >= w->target);
}

static void watcher_on_commit(struct mk_feed *f, uint64_t index, struct mk_bytes payload)
{
    struct watcher *w = mk_feed_owner(f);
    const struct mk_feed_standing standing = mk_feed_standing(f, &w->at.deployment);

    mk_feed_cursor(f, &w->after_commit);
    w->is_marked = false;
    if (index > w->boundary_index || !mk_id_eq(&w->after_commit.deployment, &w->at.deployment))
        w->boundary_index = standing.head;
    if (watcher_is_of_map(w)) {
        w->skipped_commits++;
        w->skipped_bytes += payload.n;
        mk_buf_put(&w->commit, payload.p, payload.n);
        watcher_send_commit(w);
    } else {
        if (!standing.continues)
            watcher_forget(w);
        watcher_move(w, &w->after_commit);
        door_exact_item(&w->data, w->rest->surface, index, payload);
        if (w->lost > 0)
            mk_buf_printf(&w->data, ",\"lost\":\"%" PRIu64 "\"", w->lost);
        w->lost = 0;
        watcher_send(w, "item");
        watcher_end_commit(w);
    }
    w->served_ms = w->call->elapsed_ms;
    if (watcher_must_pause(w))
        mk_feed_pause(f, true);
    mk_later(w->call->door->loop, &w->call->task);
}

/* An erased item is reported as a gap too, but it has come. */
static void watcher_on_gap(struct mk_feed *f, uint64_t first, uint64_t last)
{
    struct watcher *w = mk_feed_owner(f);

    if (mk_feed_standing(f, &w->at.deployment).reached == last)
        return;
    watcher_forget(w);
    if (watcher_is_of_map(w))
        watcher_close_feed(w);
    else
        w->lost += last - first + 1;
}

static void watcher_on_end(struct mk_feed *f, int status, const struct mk_fault *fault)
{
    struct watcher *w = mk_feed_owner(f);

    w->ended = mk_fault_from(&w->why, status, fault, "%s",
                             fault != NULL ? fault->text : mk_strerror(status));
    mk_later(w->call->door->loop, &w->call->task);
}

static void watcher_run_feed(struct watcher *w)
{
    static const struct mk_feed_cbs cbs = {watcher_on_commit, watcher_on_gap, watcher_on_end};
    const struct door_surface *s = w->rest->surface;
    const struct mk_feed_options o = {watcher_is_placed(w) ? MK_FEED_AFTER : MK_FEED_OLDEST,
                                      {s->id, w->at.deployment, w->at.index, w->at.commit}};

    if (w->feed == NULL && !watcher_is_placed(w))
        w->lost = 0; /* the new feed reports all that is gone */
    if (w->feed == NULL && watcher_is_of_map(w))
        mk_feed_open_changes(s->component->bond, &w->feed, &s->spec, &o.after, &cbs, w);
    else if (w->feed == NULL)
        mk_feed_open(s->component->bond, &w->feed, &s->spec, &o, &cbs, w);
    mk_feed_ask_all(w->feed);
    mk_feed_pause(w->feed, watcher_must_pause(w));
}

/* --- the steps -------------------------------------------------------------------------------- */

static void watcher_restart(struct watcher *w)
{
    watcher_close_feed(w);
    watcher_forget(w);
    w->served_ms = w->call->elapsed_ms;
}

static void watcher_send_entries(struct watcher *w, const struct mk_archive_state *state)
{
    struct mk_bytes key, value;

    watcher_close_feed(w);
    w->served_ms = w->call->elapsed_ms;
    for (unsigned n = 0; n < WATCHER_ENTRIES_PER_STEP && watcher_has_room(w); n++) {
        if (!mk_archive_entry_after(state, &w->listed, &key, &value)) {
            w->at.listed.some = false;
            return;
        }
        watcher_send_change(w, key, &value);
    }
}

static const struct mk_archive_state *watcher_held_state(const struct watcher *w, uint64_t index)
{
    const struct mk_archive_state *state = mk_archive_state(w->rest->surface->archive, index);

    return state != NULL && !mk_archive_state_is_partial(state) ? state : NULL;
}

static void watcher_list(struct watcher *w)
{
    struct door_surface *s = w->rest->surface;
    const struct mk_archive_state *state;

    if (!door_need_current(w->call, s))
        return;
    if (!watcher_is_placed(w)) {
        const struct mk_head *head = mk_archive_head(door_present(s));

        w->at = (struct door_position){w->at.watch, head->deployment, head->index, head->commit,
                                       .listed.some = true};
        w->listed.n = 0;
    }
    state = w->at.changes == 0 ? watcher_held_state(w, w->at.index) : NULL;
    if (state != NULL && mk_id_eq(&mk_archive_head(state)->commit, &w->at.commit)) {
        watcher_send_entries(w, state);
    } else if (state != NULL) {
        watcher_restart(w);
    } else {
        if (w->target <= w->at.index)
            w->target = mk_archive_head(door_present(s))->index;
        watcher_run_feed(w);
    }
}

/* A feed that begins after the retirement marker would never report it. */
static bool watcher_may_open_feed(struct watcher *w)
{
    struct door_surface *s = w->rest->surface;
    const struct mk_archive_status *copy;

    /* A current head shows that the bond has found the present deployment. */
    if (!door_need_current_part(w->call, s, DOOR_HEAD))
        return false;
    copy = mk_archive_status(s->archive);
    return copy->error != MK_ERETIRED || !mk_id_eq(&copy->newest->head.commit, &w->at.commit) ||
           door_fail_by(w->call, s->component, copy->error, &copy->fault);
}

static void watcher_follow(struct watcher *w)
{
    struct mk_feed_standing standing;
    struct mk_feed_cursor start;

    if (w->feed == NULL && !watcher_may_open_feed(w))
        return;
    watcher_run_feed(w);
    standing = mk_feed_standing(w->feed, &w->at.deployment);
    if (!standing.current)
        return;
    if (watcher_is_placed(w) && !standing.continues) {
        watcher_restart(w);
        return;
    }
    if (!watcher_is_placed(w) && mk_feed_cursor(w->feed, &start))
        watcher_move(w, &start);
    w->served_ms = w->call->elapsed_ms;
    watcher_send_boundary(w, standing.head);
    if (!w->synced || w->skipped_commits >= WATCHER_SKIPPED_COMMITS ||
        w->skipped_bytes >= WATCHER_SKIPPED_BYTES) {
        mk_buf_printf(&w->data, "\"index\":\"%" PRIu64 "\"", w->at.index);
        watcher_send(w, "synced");
        w->synced = true;
    }
}

/* No member serves a position that lies beyond the head, as after a restored backup. */
static void watcher_explain_silence(struct watcher *w)
{
    struct door_surface *s = w->rest->surface;
    const struct mk_archive_status *copy = door_follow_part(w->call->door, s, DOOR_HEAD);

    if (copy != NULL && copy->newest != NULL && copy->newest->head.index < w->at.index &&
        copy->heard_ns > w->call->began_ns + (w->served_ms + w->call->timeout_ms) * MK_MS)
        watcher_restart(w);
    else if (w->outage == NULL)
        watcher_send_outage(w, "unreachable", "no member serves this; the gateway keeps trying");
}

static void watcher_advance(struct watcher *w)
{
    struct door_component *k = w->rest->surface->component;

    watcher_send_commit(w);
    if (watcher_is_placed(w) && (w->ended == MK_ENOTFOUND || w->ended == MK_ECONFLICT))
        watcher_restart(w);
    else if (w->ended != 0)
        door_fail_by(w->call, k, w->ended, &w->why);
    else if (!door_rollback_check(w->call, k))
        return;
    else if (watcher_is_of_map(w) && (!watcher_is_placed(w) || w->at.listed.some))
        watcher_list(w);
    else
        watcher_follow(w);
}

/* Clients of event streams give up on a status, so only a refusal at the start gets one. */
static void watcher_report_error(struct watcher *w)
{
    struct door_call *c = w->call;
    json_t *error = json_object_get(c->result, "error"), *shown;

    watcher_close_feed(w);
    if (!w->rest->reply.goes_on && web_is(error, "code", "refused")) {
        w->rest->watcher = NULL; /* the call ends with this step */
        door_rest_fail(w->rest, error);
        return;
    }
    shown = door_rest_error(error);
    watcher_send_outage(w, web_get_text(shown, "code"), web_get_text(shown, "message"));
    json_decref(shown);
    json_decref(c->result);
    c->result = NULL;
    w->retry_ms = c->elapsed_ms + WATCHER_RETRY_MS;
}

static void watcher_step(struct door_call *c)
{
    struct watcher *w = watcher(c);

    if (door_before(c, w->retry_ms))
        return;
    if (watcher_has_room(w))
        watcher_advance(w);
    else
        w->served_ms = c->elapsed_ms;
    if (c->result != NULL)
        watcher_report_error(w);
    else if (c->elapsed_ms > w->served_ms + c->timeout_ms)
        watcher_explain_silence(w);
    else if (!w->synced || watcher_must_pause(w))
        door_before(c, c->elapsed_ms + WATCHER_POLL_MS);
}

static uint32_t watcher_checksum(const struct door_rest *x)
{
    const struct mk_bytes parts[] = {MK_ID_BYTES(&x->surface->id), mk_str_bytes(x->route.prefix),
                                     mk_str_bytes(x->route.from), mk_str_bytes(x->route.to)};
    struct mk_id hashes[MK_COUNT(parts)], all;

    for (size_t i = 0; i < MK_COUNT(parts); i++)
        hashes[i] = mk_hash(parts[i]);
    all = mk_hash(MK_BYTES(hashes, sizeof hashes));
    return (uint32_t)all.b[0] << 24 | (uint32_t)all.b[1] << 16 | (uint32_t)all.b[2] << 8 | all.b[3];
}

bool door_rest_watch(struct door *d, struct door_rest *x, struct mk_str last_event_id)
{
    static const struct door_tool tool = {"watch", watcher_step};
    struct door_position at = {watcher_checksum(x)};
    struct watcher *w;
    bool is_marked;

    if (last_event_id.n > 0 && !door_position_parse(&at, last_event_id, &x->reply.arena))
        return false;
    is_marked = x->route.boundaries && at.watch == (watcher_checksum(x) ^ WATCHER_MARKED);
    at.watch ^= is_marked ? WATCHER_MARKED : 0;
    if (at.watch != watcher_checksum(x) ||
        (at.listed.some && x->route.kind != DOOR_ROUTE_WATCH_MAP))
        return false;
    x->watcher = door_call_new(d, &tool);
    x->watcher->timeout_ms = *x->request.timeout_ms;
    x->watcher->limit_ms = UINT64_MAX;
    w = watcher(x->watcher);
    *w = (struct watcher){x, x->watcher, at, .listed.n = at.listed.some ? at.listed.v.n : 0};
    w->is_marked = is_marked;
    if (w->listed.n > 0)
        memcpy(w->listed.b, at.listed.v.p, w->listed.n);
    return true;
}
