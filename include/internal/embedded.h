/* embedded.h - the defaults of a member that a library's user runs, who has no node file. It is not
 * installed. */
#ifndef INTERNAL_EMBEDDED_H
#define INTERNAL_EMBEDDED_H

#include <mosaik/node.h>

struct coa_chooser;

/** mk_node_add(), unless that would found a committee whose chooser omits a choice (MK_EINVALID).
 * listen is the node's. With `journal`, it is mk_node_add_with_journal(). */
[[nodiscard]] int coa_node_add_chosen(struct mk_node *n, const struct mk_component_options *o,
                                      const struct coa_chooser *c, const char *listen, bool journal,
                                      struct mk_fault *reterr);

/** mk_node_add(). The member keeps a journal if it has had one, or if it is new and its machine has
 * rules or a stream. */
[[nodiscard]] int mk_node_add_with_journal(struct mk_node *n, const struct mk_component_options *o,
                                           struct mk_fault *reterr);

/** Is it from mk_collections_machine_new()? */
bool mk_machine_is_collections(const struct mk_machine *m);

#endif
