/* tool.h - how a `coalition lattice` command finds the organisms of its FILE. Functions that
 * return int give an exit status, as in coalition/tool.h. */
#ifndef ORGANISMS_LATTICE_TOOL_H
#define ORGANISMS_LATTICE_TOOL_H

#include "lattice/lattice.h"

#include <coalition/service.h>
#include <coalition/tool.h>

/** In the order of COA_LATTICE_ORGANISM_NAMES. */
enum lattice_organism {
    LATTICE_ZIPNET,
    LATTICE_UNSEAL,
    LATTICE_OFFER,
    LATTICE_ATELIER,
    LATTICE_RELAY,
    LATTICE_TALLY
};

/** The organisms that a file names, by enum lattice_organism; NULL where it has none. Lent until
 * the command ends. */
struct lattice_files {
    const struct coa_organism_file *organisms[COA_LATTICE_ORGANISMS];
    struct coa_organism_ids ids[COA_LATTICE_ORGANISMS];
    const struct lattice_clock *clock;
    struct mk_env *loop; /* the command's */
    const char *file;    /* FILE without a lattice's name */
};
/** Reads the word FILE: a lattice file, a coalition file or a directory of `up` with one lattice or
 * some of its organisms, or the file of one organism. */
int lattice_tool_open(struct coa_tool *t, struct lattice_files *ret);
/** The same for the lattice of that name in a coalition file. name NULL: the word may be FILE:NAME.
 */
int lattice_tool_open_named(struct coa_tool *t, const char *name, struct lattice_files *ret);
/** Says so if the file lacks this organism. */
int lattice_tool_need(struct coa_tool *t, const struct lattice_files *f, enum lattice_organism o);
/** What is left of --timeout; without that option, so many slots more. */
uint32_t lattice_tool_patience_ms(const struct coa_tool *t, const struct lattice_clock *c,
                                  unsigned slots);
/** Binds one of them, or says that the file lacks it. */
int lattice_tool_bond(struct coa_tool *t, const struct lattice_files *f, enum lattice_organism o,
                      struct mk_bond **ret);
/** Reads an option that is an address; *io keeps its value where it was not given. */
int lattice_tool_address(struct coa_tool *t, const char *option, struct evm_address *io);

#endif /* ORGANISMS_LATTICE_TOOL_H */
