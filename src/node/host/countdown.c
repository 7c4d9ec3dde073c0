/* countdown.c - see countdown.h.
 *
 * The Almanac is bound only between the marker and its tick. A file then records that the tick has
 * come, since the Almanac may be gone by the next start. */
#include "node/host/countdown.h"

#include "node/node.h"

#include <internal/assert.h>
#include <mosaik/feed.h>

#include <inttypes.h>
#include <stdio.h>

#define TICK_LAYOUT "AlmanacTick{seq:u64,observed_at:*{peer:peer,unix_ms:u64,signature:[64]u8}}"
#define RETRY_NS (30 * MK_S)
#define PATH_BYTES (sizeof "retired-" + MK_ID_HEX)

struct mk_countdown {
    struct mk_host *host;
    struct mk_group_watch watch;
    struct mk_reference *almanac; /* NULL: none is known */
    bool marked, finished;
    uint64_t tick;
    struct mk_surface_spec ticks;
    struct mk_bond *bond;
    struct mk_feed *feed;
    struct mk_timer timer;
    struct mk_arena arena;
};

static const char *countdown_path(const struct mk_countdown *c, char out[PATH_BYTES])
{
    snprintf(out, PATH_BYTES, "retired-%s", MK_HEX(&c->host->deployment));
    return out;
}

static void countdown_unbind(struct mk_countdown *c)
{
    if (c->feed != NULL)
        mk_feed_close(c->feed);
    mk_bond_close(c->bond);
    c->feed = NULL;
    c->bond = NULL;
}

static void countdown_item_cb(struct mk_feed *f, uint64_t index, struct mk_bytes item)
{
    struct mk_countdown *c = mk_feed_owner(f);
    struct mk_env *e = mk_host_loop(c->host);
    struct mk_reader seq = {item.p, item.n};
    char path[PATH_BYTES];

    (void)index;
    if (c->finished || mk_read_varint(&seq) < c->tick)
        return;
    c->finished = true;
    /* If this fails, the next start asks again. */
    (void)mk_file_store(e, countdown_path(c, path), item);
    mk_group_tick_reached(c->host->group);
    mk_node_log(c->host->of, c->host, "state", /* warning= */ false,
                "tick %" PRIu64 " has come, so the retirement is in effect", c->tick);
    mk_timer_start(e, &c->timer, 0);
}

static void countdown_warn(struct mk_countdown *c, const char *why)
{
    mk_node_log(c->host->of, c->host, "state", /* warning= */ true,
                "it retires at tick %" PRIu64 ", but cannot follow that Almanac: %s", c->tick, why);
}

static void countdown_ended_cb(struct mk_feed *f, int status, const struct mk_fault *fault)
{
    struct mk_countdown *c = mk_feed_owner(f);
    struct mk_env *e = mk_host_loop(c->host);

    if (c->finished)
        return;
    countdown_warn(c, fault != NULL ? fault->text : mk_strerror(status));
    c->finished = status == MK_ERETIRED;
    mk_timer_start(e, &c->timer, mk_now(e) + RETRY_NS);
}

/* From the oldest tick on: an Almanac that has since stopped may have reached ours. */
static void countdown_timer_cb(struct mk_timer *t)
{
    static const struct mk_feed_cbs cbs = {.item = countdown_item_cb, .ended = countdown_ended_cb};
    struct mk_countdown *c = mk_container_of(t, struct mk_countdown, timer);
    struct mk_fault fault = {{0}};

    countdown_unbind(c);
    if (c->finished)
        return;
    if (mk_bond_open(mk_host_network(c->host), &c->bond, c->almanac, &fault) != 0 ||
        mk_feed_open(c->bond, &c->feed, &c->ticks, NULL, &cbs, c) != 0)
        countdown_warn(c, fault.text);
}

static void countdown_begin(struct mk_countdown *c, const struct mk_at_tick *at)
{
    struct mk_env *e = mk_host_loop(c->host);
    struct mk_buf stored = {0};
    char path[PATH_BYTES];

    c->tick = at->tick;
    if (mk_file_load(e, countdown_path(c, path), MK_VALUE_MAX, &stored) == 0) {
        mk_group_tick_reached(c->host->group);
    } else if (c->almanac == NULL || !mk_id_eq(&c->almanac->deployment, &at->almanac)) {
        countdown_warn(c, "set `coalition` in the node file to the file that ships it");
    } else {
        c->ticks = (struct mk_surface_spec){.kind = MK_SURFACE_STREAM, .name = "ticks"};
        MK_MUST(mk_type_of_layout(NULL, &c->ticks.value, MK_STR(TICK_LAYOUT), &c->arena, NULL));
        mk_timer_start(e, &c->timer, 0);
    }
    mk_buf_done(&stored);
}

static void countdown_changed_cb(struct mk_group_watch *w)
{
    struct mk_countdown *c = mk_container_of(w, struct mk_countdown, watch);
    struct mk_retirement_marker m;
    bool over;
    struct mk_bytes marker = mk_group_marker(c->host->group, &over);

    if (c->marked || marker.n == 0)
        return;
    c->marked = true;
    if (mk_decode(&m, &mk_retirement_marker_type, marker, &c->arena, NULL) == 0 &&
        m.effective_at.tag == mk_retirement_instant_AtTick)
        countdown_begin(c, &m.effective_at.u.at_tick);
}

struct mk_countdown *mk_countdown_open(struct mk_host *h, const struct mk_reference *almanac)
{
    struct mk_countdown *c = mk_alloc(sizeof *c);

    c->host = h;
    if (almanac != NULL) {
        c->almanac = mk_arena_take(&c->arena, sizeof *c->almanac);
        mk_reference_copy(c->almanac, almanac, &c->arena);
    }
    c->timer.cb = countdown_timer_cb;
    c->watch.changed = countdown_changed_cb;
    mk_group_watch(h->group, &c->watch);
    countdown_changed_cb(&c->watch);
    return c;
}

void mk_countdown_close(struct mk_countdown *c)
{
    countdown_unbind(c);
    mk_timer_stop(&c->timer);
    mk_group_unwatch(&c->watch);
    mk_arena_done(&c->arena);
    mk_free(c);
}
