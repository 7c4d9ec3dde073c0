/* verifier.c - see verifier.h.
 *
 * The state is the accepted commands' documents, in batches. The parsed collateral is rebuilt from
 * them whenever they change, so that a member restored from a snapshot holds exactly the same. */
#include "verifier.h"

#include <string.h>

MK_SEQ_DEFINE(coa_docs, mk_blob, COA_VERIFIER_DOCS_MAX, MK_SEQ_NONEMPTY)
MK_STRUCT_DEFINE(coa_batch, "FabricBatch", COA_BATCH_TABLE)

int coa_verifier_init(struct coa_verifier *ret, struct mk_bytes root, uint32_t statuses,
                      struct mk_fault *reterr)
{
    struct mk_quote_root *parsed = root.n == 0 ? mk_quote_root_intel() : NULL;

    if (root.n > 0 && mk_quote_root_new(&parsed, root, reterr) != 0)
        return MK_EMALFORMED;
    *ret = (struct coa_verifier){parsed, statuses, {&coa_batch_type, sizeof(struct mk_id)}};
    coa_verifier_rebuild(ret);
    return 0;
}

void coa_verifier_done(struct coa_verifier *v)
{
    coa_table_clear(&v->batches);
    mk_collateral_free(v->collateral);
    mk_quote_root_free(v->root);
}

void coa_verifier_rebuild(struct coa_verifier *v)
{
    mk_collateral_free(v->collateral);
    v->collateral = mk_collateral_new(v->root);
    for (size_t i = 0; i < v->batches.n; i++) {
        const struct coa_batch *b = coa_table_at(&v->batches, i);

        mk_collateral_add(v->collateral, b->docs.v, b->docs.n, NULL); /* the newest of each wins */
    }
}

/* Verifies the documents apart from the state, and fills in the rest of *io. MK_EEXISTS: no news.
 */
static int verifier_try(const struct coa_verifier *v, struct coa_batch *io, struct mk_fault *reterr)
{
    struct mk_collateral *trial = mk_collateral_new(v->root);
    struct mk_buf before = {0}, after = {0};
    int rv;

    mk_collateral_seen(v->collateral, &before);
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
static void verifier_dates(const struct coa_verifier *v, struct mk_buf *out,
                           const struct coa_docs *older, const struct coa_docs *docs)
{
    struct mk_collateral *c = mk_collateral_new(v->root);

    if (older != NULL)
        mk_collateral_add(c, older->v, older->n, NULL);
    mk_collateral_add(c, docs->v, docs->n, NULL);
    mk_collateral_seen(c, out);
    mk_collateral_free(c);
}

/* Each batch is verified again at every change and restore, so those that add nothing must go. */
static void verifier_drop_replaced(struct coa_verifier *v, const struct coa_docs *docs)
{
    struct mk_buf alone = {0}, both = {0};

    verifier_dates(v, &alone, NULL, docs);
    for (size_t i = v->batches.n; i-- > 0;) {
        const struct coa_batch *b = coa_table_at(&v->batches, i);

        mk_buf_clear(&both);
        verifier_dates(v, &both, &b->docs, docs);
        if (mk_bytes_eq(mk_buf_bytes(&alone), mk_buf_bytes(&both)))
            coa_table_remove(&v->batches, b);
    }
    mk_buf_done(&alone);
    mk_buf_done(&both);
}

int coa_verifier_learn(struct coa_verifier *v, struct mk_apply *a, struct coa_docs docs,
                       uint64_t now_ms, bool prune)
{
    struct coa_batch batch = {.docs = docs};
    struct mk_fault why;
    int rv = verifier_try(v, &batch, &why);

    if (rv == MK_EEXISTS)
        return 0;
    if (rv != 0)
        return mk_refuse(a, "docs: %.150s", why.text);
    if (batch.expires_s <= now_ms / 1000)
        return mk_refuse(a, "docs: this collateral has expired; fetch the present one");
    if (prune)
        verifier_drop_replaced(v, &docs);
    coa_table_put(&v->batches, &batch);
    coa_table_trim(&v->batches, COA_VERIFIER_BATCHES_MAX);
    coa_verifier_rebuild(v);
    return 0;
}

/* The body type that a valid header of version 5 announces; without one, a known type. */
static unsigned verifier_body_type(struct mk_bytes b)
{
    const size_t at = sizeof(struct mk_quote_header);
    const uint8_t sgx[8] = {5, 0, 2, 0, MK_TEE_SGX}, tdx[8] = {5, 0, 2, 0, MK_TEE_TDX};

    if (b.n < at + sizeof(struct mk_quote_body_head) || b.n > MK_QUOTE_MAX ||
        (memcmp(b.p, sgx, sizeof sgx) != 0 && memcmp(b.p, tdx, sizeof tdx) != 0))
        return MK_BODY_TDX10;
    return b.p[at] | (unsigned)b.p[at + 1] << 8;
}

int coa_verifier_parse(struct mk_quote *ret, struct mk_bytes bytes, bool extended,
                       struct mk_fault *reterr)
{
    const unsigned type = verifier_body_type(bytes);

    /* Refusals are hashed, so this is the text of the builds that knew three types. */
    if (!extended && (type < MK_BODY_SGX || type > MK_BODY_TDX15))
        return mk_fault(reterr, MK_EMALFORMED, "quote: body type %u; types 1 to 3 are known", type);
    if (mk_quote_parse(ret, bytes, reterr) != 0)
        return MK_EMALFORMED;
    if (ret->tee != MK_TEE_TDX)
        return mk_fault(reterr, MK_EMALFORMED, "it is of an SGX enclave, not of a TD");
    return 0;
}

int coa_verifier_judge(const struct coa_verifier *v, uint64_t *io_until_ms,
                       const struct mk_quote *q, uint64_t now_ms, struct mk_fault *reterr)
{
    struct mk_quote_verdict verdict;

    mk_quote_verify(v->root, v->collateral, q, &(struct mk_quote_policy){.statuses = v->statuses},
                    now_ms / 1000, &verdict);
    if (!verdict.ok || !verdict.has_status)
        return mk_fault(reterr, MK_EREFUSED, "%s",
                        verdict.ok ? "no collateral covers its platform" : verdict.reason);
    if (verdict.expires_s <= *io_until_ms / 1000)
        *io_until_ms = verdict.expires_s * 1000;
    return 0;
}

int coa_tool_docs(struct coa_tool *t, struct coa_docs *ret)
{
    struct mk_bytes *docs = mk_arena_take(&t->arena, COA_VERIFIER_DOCS_MAX * sizeof *docs);
    const char *path;
    unsigned n = 0;
    int status = 0;

    if (coa_tool_word(t, "--docs", COA_VERIFIER_DOCS_MAX) != NULL)
        return coa_tool_misuse(t, "at most %u files go in one command", COA_VERIFIER_DOCS_MAX);
    for (; status == 0 && (path = coa_tool_word(t, "--docs", n)) != NULL; n++)
        status = coa_tool_read(t, path, /* secret= */ false, &docs[n]);
    *ret = (struct coa_docs){docs, n};
    return status;
}
