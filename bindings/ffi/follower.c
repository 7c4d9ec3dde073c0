/* follower.c - a committee's stream or map, followed through one callback (ffi.h). */
#include "ffi/private.h"

#include <mosaik/consistency.h>
#include <mosaik/map.h>

#include <string.h>

#define NOTHING ((struct mk_bytes){0})

struct mkf_follower {
    struct mk_bond *bond;
    const struct mk_surface_spec *spec;
    struct mk_feed *feed;
    struct mk_map *map; /* NULL while it is paused */
    struct mk_buf cursor;
    bool ended;
    mkf_event *event;
    void *arg;
};

static bool follower_tell(const struct mkf_follower *f, int kind, uint64_t number,
                          struct mk_bytes key, struct mk_bytes value)
{
    return f->event(f->arg, kind, number, mkf_bytes(key), mkf_bytes(value));
}

static void follower_end(struct mkf_follower *f, int status, const struct mk_fault *fault)
{
    struct mk_fault room;

    f->ended = true;
    follower_tell(f, status, 0, NOTHING, mkf_error_line(&room, status, fault));
}

/* --- streams ---------------------------------------------------------------------------------- */

static void follower_item(struct mk_feed *feed, uint64_t index, struct mk_bytes item)
{
    struct mkf_follower *f = mk_feed_owner(feed);

    mk_buf_clear(&f->cursor);
    mkf_feed_cursor_put(&f->cursor, feed);
    if (!follower_tell(f, MKF_ITEM, index, mk_buf_bytes(&f->cursor), item))
        mk_feed_pause(feed, true);
}

static void follower_gap(struct mk_feed *feed, uint64_t first, uint64_t last)
{
    follower_tell(mk_feed_owner(feed), MKF_LOST, last - first + 1, NOTHING, NOTHING);
}

static void follower_feed_ended(struct mk_feed *feed, int status, const struct mk_fault *fault)
{
    follower_end(mk_feed_owner(feed), status, fault);
}

static const struct mk_feed_cbs feed_cbs = {follower_item, follower_gap, follower_feed_ended};

/* --- maps ------------------------------------------------------------------------------------- */

static void follower_synced(struct mk_map *map)
{
    const struct mkf_follower *f = mk_map_owner(map);
    struct mk_id at = MK_ZERO_ID;
    struct mk_bytes key, value;

    while (mk_map_each(map, &at, &key, &value))
        follower_tell(f, MKF_ENTRY, 0, key, value);
    follower_tell(f, MKF_SNAPSHOT, mk_map_version(map), NOTHING, NOTHING);
}

/* A map cannot be paused. It is closed instead, which also bounds what a slow reader must read. */
static void follower_changed(struct mk_map *map, struct mk_bytes key, struct mk_bytes value,
                             uint64_t version)
{
    struct mkf_follower *f = mk_map_owner(map);

    if (follower_tell(f, value.p != NULL ? MKF_INSERT : MKF_REMOVE, version, key, value))
        return;
    mk_map_close(map);
    f->map = NULL;
}

static void follower_map_ended(struct mk_map *map, int status, const struct mk_fault *fault)
{
    follower_end(mk_map_owner(map), status, fault);
}

static const struct mk_map_cbs map_cbs = {follower_synced, follower_changed, follower_map_ended};

/* --- both ------------------------------------------------------------------------------------- */

int mkf_follower_open(struct mk_bond *b, struct mkf_follower **ret, const struct mkf_surface *s,
                      int from, const char *after, mkf_event *event, void *arg, char *err)
{
    struct mkf_follower *f = mk_alloc(sizeof *f);
    int rv;

    *f = (struct mkf_follower){.bond = b, .spec = mkf_spec(s), .event = event, .arg = arg};
    if (mk_surface_is_map(f->spec->kind))
        rv = mk_map_open(b, &f->map, f->spec, &map_cbs, f);
    else
        rv = mkf_feed_follow(b, &f->feed, s, from, after, &feed_cbs, f, err);
    if (rv == 0)
        *ret = f;
    else
        mk_free(f);
    return rv;
}

bool mkf_follower_placed(const struct mkf_follower *f)
{
    struct mk_feed_cursor cursor;

    return f->ended || (f->feed != NULL && mk_feed_cursor(f->feed, &cursor));
}

bool mkf_follower_current(struct mkf_follower *f)
{
    return f->map != NULL && mk_map_current(f->map);
}

void mkf_follower_resume(struct mkf_follower *f)
{
    int rv = 0;

    if (f->feed != NULL)
        mk_feed_pause(f->feed, false);
    else if (f->map == NULL && !f->ended)
        rv = mk_map_open(f->bond, &f->map, f->spec, &map_cbs, f);
    if (rv != 0)
        follower_end(f, rv, NULL);
}

void mkf_follower_close(struct mkf_follower *f)
{
    if (f->map != NULL)
        mk_map_close(f->map);
    mk_feed_close(f->feed);
    mk_buf_done(&f->cursor);
    mk_free(f);
}
