/* keep_workspace.c - what a host does so that no attachment or message is lost (keep.h). */
#include "internal.h"
#include "surplus.h"

#define ARTIFACTS_NS (60 * MK_S)

int society_archive_artifact(const struct society_local *l, const struct workspace_copy *copy,
                             struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    const struct workspace_artifact *about =
        society_local_get(&l->workspace, WORKSPACE_ARTIFACTS, copy, &a);
    const char *name = mk_arena_printf(&a, "artifacts/%s", MK_HEX(&copy->artifact));
    const struct mk_bytes *chunk;
    struct mk_buf content = {0};
    struct mk_id hash;
    int rv;

    for (struct workspace_place place = {*copy};
         (chunk = society_local_get(&l->workspace, WORKSPACE_CHUNKS, &place, &a)) != NULL;
         place.index++)
        mk_buf_put(&content, chunk->p, chunk->n);
    hash = mk_hash(mk_buf_bytes(&content));
    if (about == NULL || !mk_id_eq(&hash, &copy->artifact))
        rv = mk_fault(reterr, MK_ENOTFOUND, "%s: the workspace does not have all of it", name);
    else if ((rv = society_archive_write(l, name, &content, reterr)) == 0)
        rv = society_archive_write_json(
            l, mk_arena_printf(&a, "%s.json", name),
            json_pack("{s:o,s:o,s:o,s:I}", "artifact", json_sprintf("blake3:%s", MK_HEX(&hash)),
                      "name", json_text(about->name), "by", society_archive_name(l, &copy->owner),
                      "bytes", (json_int_t)about->bytes),
            reterr);
    mk_buf_done(&content);
    mk_arena_done(&a);
    return rv;
}

static int keep_move_artifacts(struct society_node *s, struct mk_arena *a, struct mk_fault *reterr)
{
    struct society_batch *last = &s->keeper.artifacts;
    struct society_surplus surplus;
    struct society_local l;
    struct mk_id batch;
    int rv = society_keep_look(s, &l, reterr);

    if (rv != 0)
        return rv;
    surplus = society_surplus_artifacts(&l, &s->keeper.terms);
    batch = mk_hash(MK_BYTES(surplus.v, surplus.n * sizeof *surplus.v));
    for (size_t i = 0; rv == 0 && !mk_id_eq(&batch, &last->digest) && i < surplus.n; i++) {
        mk_loop_turn(s->o.loop, 0); /* they may be large */
        rv = society_keep_look(s, &l, reterr);
        if (rv == 0)
            rv = society_archive_artifact(&l, &surplus.v[i].copy, reterr);
    }
    for (size_t i = 0; rv == 0 && i < surplus.n && society_keep_may_forget(s, last, &batch, a); i++)
        rv = society_send_duty(
            s, SOCIETY_ROLE_WORKSPACE, &workspace_command_type,
            &(struct workspace_command){workspace_command_Forget, .u.forget = surplus.v[i]},
            reterr);
    return rv;
}

static struct society_surplus keep_examine_artifacts(struct society_keeper *k,
                                                     const struct society_local *l)
{
    const uint64_t index = mk_surface_index(l->workspace.surfaces, WORKSPACE_ARTIFACTS);

    /* A board that is partly replayed lacks tasks, so their attachments would seem unused. */
    if (l->board.replaying || l->workspace.replaying)
        return (struct society_surplus){0};
    if (index == k->artifacts_index && mk_now(l->loop) < k->artifacts_due_ns)
        return (struct society_surplus){0};
    k->artifacts_index = index;
    k->artifacts_due_ns = mk_now(l->loop) + ARTIFACTS_NS;
    return society_surplus_artifacts(l, &k->terms);
}

int society_keep_workspace(struct society_node *s, struct mk_fault *reterr)
{
    struct society_surplus artifacts = {0};
    struct mk_arena a = {0};
    struct society_local l;
    int rv;

    if (society_keep_look(s, &l, NULL) != 0)
        return 0;
    rv = society_archive_mail(&l, &s->keeper.mail, reterr);
    if (society_workspace_retains(&l, &a))
        artifacts = keep_examine_artifacts(&s->keeper, &l);
    if (rv == 0 && artifacts.half_full)
        rv = society_keep_warn(s, SOCIETY_WARN_ARTIFACTS, &a, reterr);
    if (rv == 0 && s->keeper.mail.written > 0)
        rv = society_keep_warn(s, SOCIETY_WARN_MAIL, &a, reterr);
    if (rv == 0 && artifacts.n > 0)
        rv = keep_move_artifacts(s, &a, reterr);
    if (rv != 0 || artifacts.n > 0)
        s->keeper.artifacts_due_ns = 0;
    mk_arena_done(&a);
    return rv;
}
