/* collateral.c - the collateral that the fabric's members have agreed on.
 *
 * The state is the accepted commands' documents, in batches. The parsed collateral is rebuilt from
 * them whenever they change, so that a member restored from a snapshot holds exactly the same. */
#include "fabric/internal.h"

#define BATCH_TABLE(F, S)                                                                       \
    F(S, mk_id, seen) /* the hash of all issue dates known with it, which no other batch has */ \
    F(S, mk_u64, expires_s)                                                                     \
    F(S, fabric_docs, docs)
MK_STRUCT_DECLARE(fabric_batch, BATCH_TABLE)
MK_STRUCT_DEFINE(fabric_batch, "FabricBatch", BATCH_TABLE)

void fabric_collateral_open(struct fabric_machine *f)
{
    society_machine_table(&f->base, &f->batches, &fabric_batch_type, sizeof(struct mk_id));
    fabric_collateral_rebuild(f);
}

void fabric_collateral_rebuild(struct fabric_machine *f)
{
    mk_collateral_free(f->collateral);
    f->collateral = mk_collateral_new(f->root);
    for (size_t i = 0; i < f->batches.n; i++) {
        const struct fabric_batch *b = coa_table_at(&f->batches, i);

        mk_collateral_add(f->collateral, b->docs.v, b->docs.n, NULL); /* the newest of each wins */
    }
}

/* Verifies the documents apart from the state, and fills in the rest of *io. MK_EEXISTS: no news.
 */
static int collateral_try(const struct fabric_machine *f, struct fabric_batch *io,
                          struct mk_fault *reterr)
{
    struct mk_collateral *trial = mk_collateral_new(f->root);
    struct mk_buf before = {0}, after = {0};
    int rv;

    mk_collateral_seen(f->collateral, &before);
    rv = mk_collateral_recall(trial, mk_buf_bytes(&before), reterr);
    if (rv == 0)
        rv = mk_collateral_add(trial, io->docs.v, io->docs.n, reterr);
    mk_collateral_seen(trial, &after);
    if (rv == 0 && mk_bytes_eq(mk_buf_bytes(&before), mk_buf_bytes(&after)))
        rv = MK_EEXISTS;
    io->seen = mk_hash(mk_buf_bytes(&after));
    io->expires_s = mk_collateral_expires_s(trial);
    mk_buf_done(&before);
    mk_buf_done(&after);
    mk_collateral_free(trial);
    return rv;
}

/* Appends the issue dates that are known from `docs` alone, after `older` if that is not NULL. */
static void collateral_dates(const struct fabric_machine *f, struct mk_buf *out,
                             const struct fabric_docs *older, const struct fabric_docs *docs)
{
    struct mk_collateral *c = mk_collateral_new(f->root);

    if (older != NULL)
        mk_collateral_add(c, older->v, older->n, NULL);
    mk_collateral_add(c, docs->v, docs->n, NULL);
    mk_collateral_seen(c, out);
    mk_collateral_free(c);
}

/* Each batch is verified again at every change and restore, so those that add nothing must go. */
static void collateral_drop_replaced(struct fabric_machine *f, const struct fabric_docs *docs)
{
    struct mk_buf alone = {0}, both = {0};

    collateral_dates(f, &alone, NULL, docs);
    for (size_t i = f->batches.n; i-- > 0;) {
        const struct fabric_batch *b = coa_table_at(&f->batches, i);

        mk_buf_clear(&both);
        collateral_dates(f, &both, &b->docs, docs);
        if (mk_bytes_eq(mk_buf_bytes(&alone), mk_buf_bytes(&both)))
            coa_table_remove(&f->batches, b);
    }
    mk_buf_done(&alone);
    mk_buf_done(&both);
}

int fabric_collateral_apply(struct fabric_machine *f, struct mk_apply *a,
                            const struct fabric_docs *docs)
{
    struct fabric_batch batch = {.docs = *docs};
    struct mk_fault why;
    int rv = collateral_try(f, &batch, &why);

    if (rv == MK_EEXISTS)
        return 0;
    if (rv != 0)
        return mk_refuse(a, "docs: %.150s", why.text);
    if (batch.expires_s <= f->now_ms / 1000)
        return mk_refuse(a, "docs: this collateral has expired; fetch the present one");
    if (f->base.machine.revision >= 1)
        collateral_drop_replaced(f, docs);
    coa_table_put(&f->batches, &batch);
    coa_table_trim(&f->batches, FABRIC_BATCHES_MAX);
    fabric_collateral_rebuild(f);
    return 0;
}
