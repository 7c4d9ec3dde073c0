/* room.c - the log waits while the disk is full.
 *
 * A refused slot is deleted and made again. A refused frame is written again, whole and in the same
 * place, which also replaces whatever a failed sync left in the kernel's cache. Nothing of it was
 * reported durable, and later frames wait behind it. Slots are preallocated, so only a
 * copy-on-write file system refuses a frame. */
#include "base/assert.h"
#include "store/store_int.h"

#define AGAIN_NS MK_S

static void room_timer_cb(struct mk_timer *t)
{
    struct mk_store *s = mk_container_of(t, struct mk_store, room.timer);
    struct mk_write_sync *w = s->room.refused;

    s->room.refused = NULL;
    if (w != NULL)
        mk_write_sync(w->file, w, w->p, w->n, w->off);
    if (s->room.lacks_slot)
        mk_slot_prepare(s, s->prep_size);
    mk_append_wake(s);
}

static void room_wait(struct mk_store *s)
{
    s->room.timer.cb = room_timer_cb;
    if (!s->room.timer.armed)
        mk_timer_start(s->env, &s->room.timer, mk_now(s->env) + AGAIN_NS);
}

void mk_room_await_slot(struct mk_store *s)
{
    s->room.lacks_slot = true;
    room_wait(s);
}

bool mk_room_repeats(struct mk_store *s, struct mk_write_sync *w, int status)
{
    MK_ASSERT(s->writing && s->room.refused == NULL);
    s->room.repeats = status == MK_ENOSPACE && s->status == 0 && !s->closing;
    if (s->room.repeats) {
        s->room.refused = w;
        room_wait(s);
    }
    return s->room.repeats;
}

void mk_room_close(struct mk_store *s)
{
    mk_timer_stop(&s->room.timer);
    if (s->room.refused != NULL)
        s->writing = false;
    s->room.refused = NULL;
}

bool mk_store_is_full(const struct mk_store *s)
{
    return s->status == 0 && (s->room.repeats || s->room.lacks_slot);
}

bool mk_store_is_blocked(const struct mk_store *s)
{
    return s->status == 0 && (s->room.repeats || (s->room.lacks_slot && s->room.needs_slot));
}
