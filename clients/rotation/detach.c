/* detach.c - the operator's part in a rotation that the nodes carry out alone.
 *
 * The command takes the steps up to `tickets` before the owners have agreed, since the new ids
 * depend on the seal. It signs no marker, and no Deployment of a stable id that has readers. */
#include "rotation/propose.h"

#include <internal/hosted.h>

#define DETACH_SENT "mandate.sent" /* in the operator's folder, once a member has the mandate */

bool rotation_was_detached(struct rotation *r)
{
    struct mk_bytes unused;

    return rotation_read(r->o->loop, &unused, rotation_path(r, DETACH_SENT), &r->arena, NULL) == 0;
}

static int detach_check_members(struct rotation *r, const struct rotation_view *v, void *unused)
{
    (void)unused;
    return rotation_need_answers(r, v);
}

static const char *detach_obstacle(struct rotation *r)
{
    if (rotation_starts_signers(r))
        return "the new ticket signers must run before you can ask them for tickets";
    if (r->renames && rotation_ships(r->old_home, COA_CHRONICLE))
        return "the Chronicle would report the end of the name before the owners have agreed";
    for (const struct rotation_move *m = r->moves; m < r->moves_end; m++) {
        if (m->starts && !m->carries && !m->change.after->component.is_module)
            return mk_arena_printf(
                &r->arena, "%s starts empty, so only your signature can lead its readers there",
                m->change.after->ref.role.p);
    }
    return NULL;
}

int rotation_check_detach(struct rotation *r)
{
    const char *obstacle = detach_obstacle(r);
    int rv = 0;

    if (obstacle != NULL)
        return mk_fault(r->fault, MK_EINVALID, "leave out --detach: %s", obstacle);
    for (const struct rotation_move *m = r->moves; rv == 0 && m < r->moves_end; m++) {
        if (m->ends && !r->o->dry_run)
            rv = rotation_await(r, &m->change.before->component.reference, detach_check_members,
                                NULL);
    }
    return rv;
}

static int detach_sign_entries(struct rotation *r, struct rotation_blobs *ret)
{
    struct mk_buf list = {0};
    int rv;

    r->presigned = &list;
    rv = r->republishes && r->after.path != NULL ? rotation_tell_publication(r) : 0;
    r->presigned = NULL;
    ret->n = list.n / sizeof *ret->v;
    ret->v = (const void *)mk_arena_keep_bytes(&r->arena, &list).p;
    return rv;
}

int rotation_detach(struct rotation *r)
{
    struct rotation_mandate m = {0};
    int rv = r->starts ? rotation_deliver(r, rotation_stage_Founding) : 0;

    if (rv == 0)
        rv = rotation_read_stage(r, &m.update);
    if (rv == 0)
        rv = detach_sign_entries(r, &m.entries);
    if (rv == 0)
        rv = rotation_send_update(r, mk_encode_in(&r->arena, &rotation_mandate_type, &m),
                                  /* cancels= */ false);
    return rv != 0 ? rv : rotation_write(r, DETACH_SENT, MK_BYTES("", 0));
}
