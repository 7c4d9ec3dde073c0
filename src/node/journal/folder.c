/* folder.c - a journal's reader whose source is a folder (mosaik/journal.h). */
#include "node/journal/reader.h"

#include <mosaik/values.h>

#include <string.h>

static int folder_read(struct mk_journal_reader *r, const struct mk_journal_question *q)
{
    const struct mk_id lineage = mk_hash(r->folder_lineage);
    struct mk_page_plan *plan = mk_page_plan_new(r->env, r->folder, q);
    struct mk_journal_answer known = {0};
    size_t n;
    const struct mk_segment *v = mk_journal_segments(r->folder.v[r->folder.n - 1], &n);

    if (plan == NULL)
        return MK_ENOTFOUND;
    if (!mk_id_eq(&lineage, &q->lineage))
        known.lineage = r->folder_lineage;
    if (n > 0)
        known.present = v[n - 1].end.point;
    /* Damage must not pass for the end, so it counts as a record that cannot be reached. */
    known.present.count += mk_journal_unreadable(r->folder.v[r->folder.n - 1]) > 0;
    mk_page_plan_read(plan, &r->incoming, &known);
    mk_page_plan_free(plan);
    return 0;
}

static void folder_close(struct mk_journal_reader *r)
{
    for (size_t i = 0; i < r->folder.n; i++)
        mk_journal_free(r->folder.v[i]);
}

/* The longest that has the anchor's deployment. A copy from before a rotation has none, and the
 * anchor's own ancestry then leads to it. */
static struct mk_journal_lineage folder_find_lineage(struct mk_journal_reader *r,
                                                     const struct mk_reference *anchor)
{
    struct mk_journal_lineage best = {anchor->roster.deployment};
    struct mk_buf names = {0}, file = {0};

    /* A malformed ancestry counts as none. */
    if (anchor->ancestry.n > 0)
        (void)mk_decode(&best.ancestors, &mk_lineage_ancestors_type, anchor->ancestry, &r->arena,
                        NULL);
    mk_journal_list_folders(r->env, &names);
    for (size_t i = 0; i < names.n / sizeof(struct mk_id); i++) {
        const struct mk_journal_path folder =
            mk_journal_folder((const struct mk_id *)(const void *)names.p + i);
        const struct mk_journal_lineage *l;

        if (mk_journal_load_file(r->env, &folder, MK_LINEAGE_FILE, &file) != 0)
            continue;
        l = mk_decode_in(&r->arena, &mk_journal_lineage_type,
                         mk_arena_bytes(&r->arena, mk_buf_bytes(&file)));
        if (l != NULL && mk_lineage_find(l, &anchor->roster.deployment) != SIZE_MAX &&
            l->ancestors.steps.n >= best.ancestors.steps.n)
            best = *l;
    }
    mk_buf_done(&names);
    mk_buf_done(&file);
    return best;
}

static int folder_load(struct mk_journal_reader *r, const struct mk_journal_lineage *l,
                       struct mk_fault *reterr)
{
    const size_t n = l->ancestors.steps.n + 1;
    size_t segments = 0;

    r->folder.deployments = mk_arena_take(&r->arena, n * sizeof(struct mk_id));
    r->folder.v = mk_arena_take(&r->arena, n * sizeof(struct mk_journal *));
    for (; r->folder.n < n; r->folder.n++) {
        const struct mk_id *deployment = mk_lineage_deployment(l, r->folder.n);
        const struct mk_journal_path path = mk_journal_folder(deployment);
        const int rv = mk_journal_load(r->env, &r->folder.v[r->folder.n], &path, true);
        size_t more;

        if (rv != 0)
            return mk_fault(reterr, rv, "%s cannot be read", path.text);
        r->folder.deployments[r->folder.n] = *deployment;
        (void)mk_journal_segments(r->folder.v[r->folder.n], &more);
        segments += more;
        if (mk_journal_unreadable(r->folder.v[r->folder.n]) > 0)
            (void)mk_fault(&r->warning, MK_ECORRUPT,
                           "a segment in %s is damaged, or was copied while it was written; get "
                           "another copy",
                           path.text);
    }
    if (segments == 0)
        return mk_fault(reterr, MK_ENOTFOUND,
                        "it has no journal of this component, or one that is damaged, or that a "
                        "store key encrypts");
    return 0;
}

int mk_journal_open_folder(struct mk_env *loop, struct mk_journal_reader **ret,
                           const struct mk_reference *anchor,
                           const struct mk_journal_request *request, struct mk_fault *reterr)
{
    struct mk_journal_reader *r = NULL;
    struct mk_journal_lineage l;
    int rv;

    if (!anchor->has_version0)
        return mk_fault(reterr, MK_EINVALID, "the file states no committee; use its handshake");
    rv = mk_reader_of_journal(loop, &r, &anchor->stable_id, request, reterr);
    if (r == NULL)
        return rv;
    l = folder_find_lineage(r, anchor);
    r->read_folder = folder_read;
    r->close_folder = folder_close;
    r->folder_lineage = mk_encode_in(&r->arena, &mk_journal_lineage_type, &l);
    r->anchor = *anchor;
    r->anchor.deployment = l.deployment;
    r->n_hosts = 1;
    rv = folder_load(r, &l, reterr);
    if (rv != 0)
        mk_journal_close(r);
    else
        *ret = r;
    return rv;
}
