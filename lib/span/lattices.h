/* lattices.h - what `intents` and `ledger` share: each voice speaks for one lattice.
 *
 * An organism's id does not reveal its lattice, so the content pairs them: lattices[i] belongs to
 * the i-th voice of `members`. */
#ifndef ORGANISMS_SOCIETY_LATTICES_H
#define ORGANISMS_SOCIETY_LATTICES_H

#include "span/span.h"

#ifdef __cplusplus
extern "C" {
#endif

#define SOCIETY_LATTICES_MAX 16u

/** A struct mk_ids of up to that many. */
typedef struct mk_ids society_lattice_ids_d;
extern const struct mk_type society_lattice_ids_type;

/** The first fields of both contents. */
#define SOCIETY_LATTICES_TABLE(F, S) \
    F(S, span_frame, frame)          \
    F(S, society_lattice_ids, lattices) /* stable ids */
MK_STRUCT_DECLARE(society_lattices, SOCIETY_LATTICES_TABLE)

/** A slot of a lattice. */
#define SOCIETY_AT_TABLE(F, S) \
    F(S, mk_member_id, member) \
    F(S, mk_u64, slot)
MK_STRUCT_DECLARE(society_at, SOCIETY_AT_TABLE)

/** For the form and the service of such a content. Reading a file sorts `members`, so completing
 * puts `lattices` into the same order. A span may name a voice's lattice instead of the voice. */
void society_lattices_complete(void *content, struct coa_tree *table);
MK_NODISCARD int society_lattices_check(const void *content, struct mk_fault *reterr);
/** The same where members may also have the roles of this mask. */
MK_NODISCARD int society_lattices_check_roles(const void *content, unsigned roles,
                                              struct mk_fault *reterr);
MK_NODISCARD int society_lattices_check_span(const void *content,
                                             const struct coa_organism_config *config,
                                             struct mk_fault *reterr);
/** The stable id of a voice's lattice; NULL if the member is no voice of this content. */
const struct mk_id *society_lattice_of(const void *content, const struct mk_member_id *voice);

/** For commands: reads the file of such an organism, of this type. It must span the lattice, unless
 * that is NULL. ret is given. Returns an exit status. */
MK_NODISCARD int society_read_spanning(struct coa_tool *t, struct coa_organism_file *ret,
                                       const char *path, const char *type,
                                       const struct mk_id *lattice);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_SOCIETY_LATTICES_H */
