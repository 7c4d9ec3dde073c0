/* pending.c - the files that the workspace names, and how a pending one becomes stored.
 *
 * Each member reports in the log that it has a file durably, and has checked its hash. A quorum
 * includes an honest member, from which the others fetch the file, and needs no dishonest one. */
#include "workspace/state.h"

#include <mosaik/distrust.h>

void workspace_add_pending(struct workspace_machine *w, struct mk_apply *a,
                           const struct workspace_copy *copy, uint32_t bytes,
                           struct workspace_source source)
{
    if (mk_apply_get(a, WORKSPACE_PENDING, copy) == NULL)
        mk_apply_set(a, WORKSPACE_PENDING, copy,
                     &(struct workspace_pending){bytes, ++w->storage.serial, source});
}

size_t workspace_count_holders(const struct workspace_pending *p, const struct mk_roster *roster)
{
    size_t n = 0;

    for (size_t i = 0; i < p->holders.n; i++)
        n += mk_roster_has(roster, &p->holders.v[i]);
    return n;
}

static void pending_commit(struct workspace_machine *w, struct mk_apply *a,
                           const struct workspace_copy *copy, const struct workspace_pending *p)
{
    const struct workspace_file *file = mk_apply_get(a, WORKSPACE_FILES, &copy->artifact);
    struct workspace_artifact *artifact = mk_apply_get(a, WORKSPACE_ARTIFACTS, copy);

    if (p->source.tag == workspace_source_Mail) {
        workspace_segment_stored(w, a, p->source.u.mail.first);
        mk_apply_set(a, WORKSPACE_PENDING, copy, NULL);
        return;
    }
    if (p->source.tag == workspace_source_Rewrite) {
        workspace_segment_replace(a, p->source.u.rewrite, &copy->artifact, p->bytes);
        mk_apply_set(a, WORKSPACE_PENDING, copy, NULL);
        return;
    }
    MK_ASSERT(artifact != NULL);
    if (file != NULL && file->bytes != p->bytes) /* only false reports can lead here */
        return;
    if (!artifact->whole) {
        artifact->whole = true;
        workspace_renew(w, a, artifact);
    }
    workspace_set_copy(w, a, copy, artifact, WORKSPACE_IN_FILE);
}

static void pending_report(struct workspace_machine *w, struct mk_apply *a,
                           const struct workspace_report *r)
{
    const struct mk_roster *roster = mk_apply_roster(a);
    struct workspace_pending *p = mk_apply_get(a, WORKSPACE_PENDING, &r->copy);
    struct mk_peer *holders = mk_arena_take(mk_apply_arena(a), roster->peers.n * sizeof *holders);
    size_t n = 0;

    if (p == NULL || p->serial != r->serial)
        return;
    for (const struct mk_peer *m = roster->peers.v; m < roster->peers.v + roster->peers.n; m++) {
        if (mk_peer_eq(m, mk_apply_sender(a)) || mk_peer_among(m, p->holders.v, p->holders.n))
            holders[n++] = *m;
    }
    p->holders = (struct workspace_holders){holders, n};
    if (n >= mk_trust_quorum(mk_apply_trust(a), roster))
        pending_commit(w, a, &r->copy, p);
    else
        mk_apply_set(a, WORKSPACE_PENDING, &r->copy, p);
}

int workspace_have(struct workspace_machine *w, struct mk_apply *a, const struct workspace_have *c)
{
    if (!society_sent_by_member(a))
        return mk_refuse(a, "sender: only a member of the committee reports its files");
    for (size_t i = 0; i < c->reports.n; i++)
        pending_report(w, a, &c->reports.v[i]);
    return 0;
}

/* --- for the file store ----------------------------------------------------------------------- */

static bool pending_name_file(struct mk_named_file *ret, unsigned surface, struct mk_bytes key,
                              struct mk_bytes value)
{
    struct mk_arena arena = {0};
    const void *k = mk_decode_in(&arena, workspace_surfaces[surface].key, key);
    const void *v = mk_decode_in(&arena, workspace_surfaces[surface].value, value);
    bool named = k != NULL && v != NULL;

    if (named && surface == WORKSPACE_FILES) {
        const struct workspace_file *file = v;

        *ret = (struct mk_named_file){{*(const struct mk_id *)k, file->bytes}, true, file->owner};
    } else if (named && surface == WORKSPACE_PENDING) {
        const struct workspace_copy *copy = k;
        const struct workspace_pending *p = v;

        *ret = (struct mk_named_file){{copy->artifact, p->bytes}, false, copy->owner};
    } else if (named && surface == WORKSPACE_HOST_ARCHIVES) {
        const struct workspace_archive *x = v;

        *ret = (struct mk_named_file){{x->file, x->bytes}, x->stored};
    } else if (named) {
        const struct workspace_segment *segment = v;

        *ret = (struct mk_named_file){{segment->file, segment->bytes}, segment->stored};
    }
    mk_arena_done(&arena);
    return named;
}

static void pending_set_store(struct mk_machine *m, struct mk_filestore *s)
{
    workspace_machine_of(m)->store = s;
}

const struct mk_file_hooks workspace_file_hooks = {1U << WORKSPACE_FILES | 1U << WORKSPACE_PENDING |
                                                       1U << WORKSPACE_MAIL_ARCHIVE |
                                                       1U << WORKSPACE_HOST_ARCHIVES,
                                                   pending_name_file, pending_set_store};
