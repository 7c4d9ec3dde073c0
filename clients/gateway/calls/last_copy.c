/* last_copy.c - running a step on the last verified copies (outage.h).
 *
 * A stored copy takes the place of a surface's archive for that one step. So the tools need no
 * second way to read, and no other call can take old data for current. */
#include "gateway/calls/outage.h"
#include "gateway/calls/surfaces.h"

#include <string.h>

struct door_copy_reading {
    uint64_t oldest_ms;
    bool forbidden;
};

static void last_swap(struct door_surface *s)
{
    struct mk_archive *other = s->stored;

    s->stored = s->archive;
    s->archive = other;
    s->shows_stored = !s->shows_stored;
}

/* A whole map is worth more than newer parts of it. Of a stream, the newer items count. */
static bool last_has_more(const struct door_surface *s)
{
    const struct mk_certificate *stored = mk_archive_status(s->stored)->newest;
    const struct mk_certificate *live = mk_archive_status(s->archive)->newest;

    return stored != NULL && (live == NULL || mk_surface_keyed(s->spec.kind) ||
                              stored->head.index >= live->head.index);
}

void door_copy_select(struct door *d, struct door_surface *s)
{
    if (s->shows_stored || s->component->hosted != NULL || d->home.path == NULL ||
        door_has_part(s, DOOR_WHOLE))
        return;
    if (s->stored == NULL)
        s->stored = mk_archive_open_stored(s->component->bond, &s->spec);
    if (s->stored != NULL && last_has_more(s))
        last_swap(s);
}

bool door_copy_use(struct door *d, struct door_surface *s, uint64_t from)
{
    struct door_copy_reading *r = d->copy_reading;

    r->forbidden |= door_copies_are_forbidden(d, s);
    if (r->forbidden || door_follow_part(d, s, from) == NULL || !door_has_part(s, from))
        return false;
    s->is_used = true;
    r->oldest_ms =
        mk_min(r->oldest_ms, mk_max(mk_archive_status(s->archive)->newest->head.time_ms, 1));
    return true;
}

uint64_t door_read_copies(struct door_call *c, void (*step)(struct door_call *scratch, void *arg),
                          void *arg)
{
    struct door *d = c->door;
    struct door_copy_reading reading = {UINT64_MAX};
    struct door_call *scratch = door_call_new(d, c->tool);

    scratch->offline = true;
    scratch->request = c->request;
    scratch->arguments = json_incref(c->arguments);
    memcpy(scratch->worker, c->worker, sizeof c->worker);
    scratch->worker_named = c->worker_named;
    scratch->raw = c->raw;
    d->copy_reading = &reading;
    step(scratch, arg);
    d->copy_reading = NULL;
    for (struct door_surface *s = d->catalog.surfaces; s != NULL; s = s->next) {
        if (s->shows_stored)
            last_swap(s);
        s->is_used = false;
    }
    scratch->request = NULL;
    mk_arena_done(&scratch->arena);
    door_call_free(scratch);
    return reading.forbidden || reading.oldest_ms == UINT64_MAX ? 0 : reading.oldest_ms;
}

void door_copies_release(struct door *d, bool all)
{
    for (struct door_surface *s = d->catalog.surfaces; s != NULL; s = s->next) {
        if (s->stored != NULL && (all || !door_hosts_are_away(d, s))) {
            mk_archive_close(s->stored);
            s->stored = NULL;
        }
    }
}
