/* lineage.h - what leads from a reader's anchor to every roster that has signed a journal. Pure. */
#ifndef NODE_JOURNAL_LINEAGE_H
#define NODE_JOURNAL_LINEAGE_H

#include "journal/page.h"
#include "node/proof/ancestry.h"

#define MK_LINEAGE_FILE "lineage" /* in the folder of its deployment */

/* As an Ancestry, but it may have no step. */
MK_SEQ_DECLARE(mk_lineage_steps, mk_carry_step)
#define MK_LINEAGE_ANCESTORS_TABLE(F, S) \
    F(S, mk_ancestry_first, first)       \
    F(S, mk_lineage_steps, steps)
MK_STRUCT_DECLARE(mk_lineage_ancestors, MK_LINEAGE_ANCESTORS_TABLE)

#define MK_JOURNAL_LINEAGE_TABLE(F, S)    \
    F(S, mk_id, deployment)               \
    F(S, mk_lineage_ancestors, ancestors) \
    F(S, mk_carry_changes, changes) /* of that deployment */
MK_STRUCT_DECLARE(mk_journal_lineage, MK_JOURNAL_LINEAGE_TABLE)

/** The ith of its deployments, oldest first; the last has the index ancestors.steps.n. */
const struct mk_id *mk_lineage_deployment(const struct mk_journal_lineage *l, size_t i);
/** That index; SIZE_MAX: it is none of them. */
size_t mk_lineage_find(const struct mk_journal_lineage *l, const struct mk_id *deployment);
/** Verifies it from the anchor in both directions. Earlier deployments are left out for an anchor
 * that pins its content or relies on quotes. Lent from l and the arena. MK_EREFUSED,
 * MK_ESIGNATURE. */
[[nodiscard]] int mk_lineage_verify(struct mk_committees *ret, const struct mk_journal_lineage *l,
                                    const struct mk_reference *anchor, struct mk_arena *arena,
                                    struct mk_fault *reterr);

#endif
