/* embedded.h - runs an organism's member inside your own program (docs/tutorials/embedding.md). */
#ifndef COALITION_EMBEDDED_H
#define COALITION_EMBEDDED_H

#include <coalition/file.h>
#include <mosaik/node.h>

#ifdef __cplusplus
extern "C" {
#endif

struct coa_member_options {
    const char *listen;         /* as the node was opened with; required */
    struct mk_machine *machine; /* this and the next three are as for mk_node_add() */
    struct mk_driver *driver;
    bool found, join;
    bool no_journal; /* streams then lose their oldest items for good */
};

/** Runs a member of the organism that f describes, with that file's ids, first roster, operator,
 * trust and ACL; they are copied. As `host start` does, it founds no committee from a file that
 * omits a choice (docs/reference/files.md), and a new member keeps a journal unless its machine has
 * only collections without a stream.
 *
 * MK_EINVALID: the file states no committee, or omits a choice; reterr says what to state.
 * Otherwise it fails as mk_node_add(). */
MK_NODISCARD int coa_node_add_organism(struct mk_node *n, const struct coa_organism_file *f,
                                       const struct coa_member_options *o, struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif
