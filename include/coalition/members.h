/* members.h - the members of a coalition file: their names, and the configs of those that it names
 * only by stable id and operator.
 *
 *     coa_file_open(&file, "site", &loader, &fault);
 *     coa_file_fetch(&file, "oracle", &(struct coa_fetch){loop, net, coa_services, 10000}, &fault);
 *     coa_file_component(&c, &file, "oracle", &arena, &fault);     // with its surfaces
 */
#ifndef COALITION_MEMBERS_H
#define COALITION_MEMBERS_H

#include <coalition/bind.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Something that a file has a name for. Lent from the file and the arena. */
struct coa_named {
    struct mk_str name; /* a lattice's name, an organism's role, a module's kind */
    struct mk_id stable_id;
};
/** Lists the lattices and the organisms, in the order of Atlas's catalogue; then the modules, the
 * lattices' organisms ("NAME.unseal"), and what the organisms span. Returns how many. */
size_t coa_file_names(const struct coa_coalition_file *f, struct coa_named **ret,
                      struct mk_arena *arena);
/** The first of them whose stable id begins with these 20 or 32 bytes; NULL: none. */
const struct coa_named *coa_named_by_id(const struct coa_named *v, size_t n, struct mk_bytes id);
/** The one that a word means: a name, a member's own name, a stable id or a member id. NULL: none,
 * or several have that name. */
const struct coa_named *coa_named_by_word(const struct coa_named *v, size_t n, struct mk_str word);

/** The reference to the k-th organism of the i-th lattice. Without the lattice's file it is by the
 * name "LATTICE.TYPE" and the lattice's operator. Lent from f and arena. */
void coa_lattice_binding(const struct coa_coalition_file *f, size_t i, unsigned k,
                         struct mk_reference *ret, struct mk_arena *arena);

/** Reads the config that a member of b gave (mosaik/describe.h), and checks that it derives the
 * bound deployment. What enters no id, such as a committee or a trust, is dropped. services: as in
 * service.h; NULL: those of a plain loader. End with coa_organism_file_done(). MK_EMALFORMED,
 * MK_EIDENTITY. */
MK_NODISCARD int coa_config_check(struct coa_organism_file *ret, const struct mk_bond *b,
                                  struct mk_bytes text, const struct coa_service *const *services,
                                  struct mk_fault *reterr);

struct coa_fetch {
    struct mk_env *loop;
    struct mk_network *network; /* with the file's `peers` as hints */
    const struct coa_service *const *services;
    uint32_t timeout_ms;
};
/** Fetches the config of a member that f names with an operator and without `config`. f is then as
 * if it had named that file and the Deployment's committee. name is as for coa_file_component(); a
 * lattice, or one of its organisms, gets all six. NULL: every such organism, of which those that
 * fail stay as they are. Blocks. 0 also if there is nothing to fetch. Fails as mk_bond_wait();
 * MK_ENOTFOUND: it runs, but no member gave a config that fits. */
int coa_file_fetch(struct coa_coalition_file *f, const char *name, const struct coa_fetch *how,
                   struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* COALITION_MEMBERS_H */
