/* content.h - what the readers of an organism's [content] share. */
#ifndef COALITION_CONTENT_H
#define COALITION_CONTENT_H

#include "coalition/form.h"

/* read_organism.c */
/** Reads the keys of a table into a value of the service's content, and into its bytes. Both are
 * lent from the reader's arena. */
[[nodiscard]] int coa_content_read(struct reader *r, const void **ret, struct mk_bytes *ret_bytes,
                                   struct coa_tree *table, const struct coa_service *service,
                                   const struct coa_organism_config *config);
/** Lists the surfaces that follow from the content, at most MK_SURFACES_MAX. */
size_t coa_content_surfaces(struct coa_surface *ret, const struct coa_organism_file *f,
                            struct mk_arena *a);

/* code_key.c */
/** Reads a [content] that names a WebAssembly module. table lacks the key `type`, which is in
 * f->content_type. native is the loader's service of that type, or NULL. MK_ENOTFOUND without a
 * message: it names no module, and f is unchanged. */
int coa_code_take(struct reader *r, struct coa_organism_file *f, struct coa_tree *table,
                  const struct coa_service *native);
/** For the message about an unknown type: a hint if `code` was meant to name a module, or "". */
const char *coa_code_hint(const struct coa_tree *table);

#endif
