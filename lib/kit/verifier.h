/* verifier.h - verifies TDX quotes inside a machine, by collateral that came through its log.
 *
 * Root, collateral and time are all replicated, so every member reaches the same verdict, in the
 * same words. The machine's snapshots must hold `batches`. */
#ifndef ORGANISMS_VERIFIER_H
#define ORGANISMS_VERIFIER_H

#include "table.h"

#include <coalition/service.h>
#include <mosaik/attest.h>
#include <mosaik/machine.h>

#define COA_VERIFIER_DOCS_MAX 64u    /* of one command */
#define COA_VERIFIER_BATCHES_MAX 64u /* commands that are kept */

/** Documents of collateral, with their issuer chains. */
MK_SEQ_DECLARE(coa_docs, mk_blob)
#define COA_BATCH_TABLE(F, S)                                                                   \
    F(S, mk_id, seen) /* the hash of all issue dates known with it, which no other batch has */ \
    F(S, mk_u64, expires_s)                                                                     \
    F(S, coa_docs, docs)
MK_STRUCT_DECLARE(coa_batch, COA_BATCH_TABLE)

struct coa_verifier {
    struct mk_quote_root *root;
    uint32_t statuses;                /* of struct mk_quote_policy */
    struct coa_table batches;         /* of struct coa_batch */
    struct mk_collateral *collateral; /* follows from the batches */
};

/** Begins without collateral. root is a certificate in DER or PEM; empty: Intel's. MK_EMALFORMED.
 */
int coa_verifier_init(struct coa_verifier *ret, struct mk_bytes root, uint32_t statuses,
                      struct mk_fault *reterr);
void coa_verifier_done(struct coa_verifier *v);
/** Call it after `batches` were restored. */
void coa_verifier_rebuild(struct coa_verifier *v);

/** Takes the documents of a command, if they are signed, current, and no older than the known
 * ones. With `prune`, the batches that they replace go. Returns 0 or the result of mk_refuse(). */
int coa_verifier_learn(struct coa_verifier *v, struct mk_apply *a, struct coa_docs docs,
                       uint64_t now_ms, bool prune);
/** Parses a quote, which must be a TD's. Lent from bytes. MK_EMALFORMED.
 * extended: body type 4 counts too, which a released state machine allows only by a revision. */
[[nodiscard]] int coa_verifier_parse(struct mk_quote *ret, struct mk_bytes bytes, bool extended,
                                     struct mk_fault *reterr);
/** Verifies all but the report data and the measurements, which are the caller's to compare. It
 * lowers *io_until_ms to the end of the collateral. MK_EREFUSED. */
int coa_verifier_judge(const struct coa_verifier *v, uint64_t *io_until_ms,
                       const struct mk_quote *q, uint64_t now_ms, struct mk_fault *reterr);

/** For a command's `--docs FILE...`: reads the files, lent from the tool. Returns an exit status.
 */
int coa_tool_docs(struct coa_tool *t, struct coa_docs *ret);
#define COA_DOCS_HELP "--docs: A file of collateral; together they include their issuer chains"

#endif /* ORGANISMS_VERIFIER_H */
