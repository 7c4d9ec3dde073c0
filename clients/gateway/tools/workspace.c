/* workspace.c - what the tools of workspace.h have in common. */
#include "gateway/tools/workspace.h"

#include <mosaik/values.h>

#define PATIENCE_MS 2000u
#define NEVER_MS ((uint64_t)50 * 365 * COA_DAY_MS)

struct door_surface *door_workspace(const struct door *d, unsigned surface)
{
    return door_surface_like(&d->catalog, NULL, &workspace_surfaces[surface]);
}

const struct mk_archive_status *door_peek(struct door *d, struct door_surface *s, bool *io_coming)
{
    return door_peek_part(d, s, DOOR_WHOLE, io_coming);
}

const struct mk_archive_status *door_peek_part(struct door *d, struct door_surface *s,
                                               uint64_t from, bool *io_coming)
{
    const struct mk_archive_status *status =
        s != NULL && s->component->rollback == NULL ? door_follow_part(d, s, from) : NULL;

    if (status == NULL || door_has_part(s, from))
        return status;
    *io_coming |= status->error == 0;
    return NULL;
}

bool door_workspace_shows(struct door_call *c, struct door_surface *s, uint64_t *ret_index)
{
    if (!c->sent)
        return false;
    /* The workspace accepts each command again that it has applied. */
    if (c->resumed && door_act_was_rejected(c))
        door_act_found_unapplied(c);
    if (c->status != 0)
        return door_fail_by(c, s->component, c->status, &c->fault);
    if (mk_decode(ret_index, &mk_u64_type, mk_buf_bytes(&c->answer), NULL, NULL) != 0)
        return door_fail(c, "unreachable", "%s: a member's answer is malformed", s->name);
    return door_need_part(
               c, s, s == door_workspace(c->door, WORKSPACE_ARTIFACTS) ? DOOR_HEAD : *ret_index) &&
           mk_archive_status(s->archive)->newest->head.index >= *ret_index;
}

void door_act_settle(struct door_call *c)
{
    c->status = MK_EREFUSED;
    c->resumed = false;
}

bool door_patience_ended(struct door_call *c)
{
    return c->hosts_away || !door_before(c, mk_min(PATIENCE_MS, c->door->timeout_ms / 2));
}

json_t *door_time_left(uint64_t ms, uint64_t unit_ms)
{
    return ms > NEVER_MS ? json_null() : json_integer((json_int_t)((ms + unit_ms / 2) / unit_ms));
}

uint64_t door_minutes_until(const struct door_surface *s, uint64_t until_ms)
{
    return (mk_sub_sat(until_ms, door_time_ms(s)) + DOOR_MINUTE_MS / 2) / DOOR_MINUTE_MS;
}
