/* field_options.h - for commands of the form `COALITION ROLE --FIELD VALUE...` (coalition/tool.h).
 *
 * Each function returns an exit status. */
#ifndef ORGANISMS_SOCIETY_OPTIONS_H
#define ORGANISMS_SOCIETY_OPTIONS_H

#include <coalition/bind.h>
#include <coalition/service.h>

/** Reads each field of a struct from the option of its name, where that is given. Bytes are the
 * option's text, or the content of --file. A list is JSON, a bool is a flag, and a `nonce` that is
 * left out is random. `except` names the fields that the caller reads itself, "a b", or is NULL. */
[[nodiscard]] int society_read_options(struct coa_tool *t, const struct mk_type *type, void *io,
                                       const char *except);
/** Binds ROLE of COALITION, or the organism of an organism file, which must be of this type. */
int society_bind(struct coa_tool *t, const char *type, struct mk_bond **ret);
/** Finds that organism and binds nothing. Without ROLE, a coalition's is the one whose role is the
 * type. ret is lent until the command ends. */
int society_find(struct coa_tool *t, const char *type, struct coa_component *ret);
/** Binds what society_find() finds. */
int society_bind_found(struct coa_tool *t, const char *type, struct mk_bond **ret);

#endif /* ORGANISMS_SOCIETY_OPTIONS_H */
