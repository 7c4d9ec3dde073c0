/* bind.h - from a coalition file to references that a network handle can bind
 * (spec/committees.md, "Binding a reference"). */
#ifndef COALITION_BIND_H
#define COALITION_BIND_H

#include <coalition/file.h>
#include <mosaik/network.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Reads the path that a user gave for binding: a coalition file; an organism file, as a coalition
 * of that one member under its own name; a lattice file, as a coalition of its six organisms; or a
 * directory of `coalition up`, as its local.toml. For a society's files it also reads the
 * roster.json beside them, if there is one, so that references name the hosts last verified. Fails
 * as the loader and coa_coalition_file_parse() do. End with coa_coalition_file_done(). */
int coa_file_open(struct coa_coalition_file *ret, const char *path, struct coa_loader *loader,
                  struct mk_fault *reterr);
/** Checks that a handshake has this pin (64 hex digits), which covers its calls and the keys of its
 * hosts, operators and ticket issuers. A trust fingerprint works too, and covers neither calls nor
 * issuers. Call it right after coa_file_open(). MK_EINVALID: it is no pin. MK_EIDENTITY: it is
 * another file's, or the coalition's fingerprint, which covers no keys. */
MK_NODISCARD int coa_file_check_pin(const struct coa_coalition_file *f, const char *pin,
                                    struct mk_fault *reterr);
/** If f is an organism file that states neither a committee nor an operator, replaces it with the
 * file that `coalition up` made from it in the working directory, which is then trusted. Any other
 * f is left unchanged. MK_EINVALID: there is no such directory; f is unchanged. path is used in the
 * message. */
int coa_file_locate(struct coa_coalition_file *f, const char *path, struct coa_loader *loader,
                    struct mk_fault *reterr);
#define COA_UP_DIRECTORY_MAX (MK_NAME_MAX + 16u)
/** The default directory of `coalition up` for a file of that name. Returns out. */
const char *coa_up_directory(struct mk_str name, char out[COA_UP_DIRECTORY_MAX]);

/** What a file knows of one of its components. */
struct coa_component {
    struct mk_reference reference;
    struct coa_surfaces surfaces;
    bool is_module;
    enum coa_module_kind kind;                /* of a module */
    const struct coa_organism_file *organism; /* of an organism whose file is at hand */
    struct coa_choices choices;               /* of a module, or of such an organism */
};
/** Lists the shipped modules, organisms, then the organisms of lattices whose files are at hand;
 * returns how many. Lent from f and arena. */
size_t coa_file_components(const struct coa_coalition_file *f, const struct coa_coalition_ids *ids,
                           struct coa_component **ret, struct mk_arena *arena);
/** Finds a component by module kind, role, name or stable id in hex; a NULL name selects the file's
 * only component. Lent as above. MK_ENOTFOUND: reterr lists the components that exist. */
int coa_file_component(struct coa_component *ret, const struct coa_coalition_file *f,
                       const char *name, struct mk_arena *arena, struct mk_fault *reterr);

struct mk_proof_rules;
struct mk_proven;
/** mk_proof_check() of <mosaik/proof.h> with the anchor that f has for a component. component NULL:
 * the component that the proof names. MK_ENOTFOUND: f has none of that name. */
MK_NODISCARD int coa_proof_check(struct mk_proven *ret, struct mk_bytes proof,
                                 const struct coa_coalition_file *f, const char *component,
                                 const struct mk_proof_rules *rules, struct mk_arena *arena,
                                 struct mk_fault *reterr);
struct mk_page_rules;
struct mk_proven_page;
/** The same for mk_page_proof_check() of <mosaik/range_read.h>. */
MK_NODISCARD int coa_page_proof_check(struct mk_proven_page *ret, struct mk_bytes proof,
                                      const struct coa_coalition_file *f, const char *component,
                                      const struct mk_page_rules *rules, struct mk_arena *arena,
                                      struct mk_fault *reterr);
struct mk_query_rules;
struct mk_proven_answer;
/** The same for mk_query_proof_check() of <mosaik/query.h>. */
MK_NODISCARD int coa_query_proof_check(struct mk_proven_answer *ret, struct mk_bytes proof,
                                       const struct coa_coalition_file *f, const char *component,
                                       const struct mk_query_rules *rules, struct mk_arena *arena,
                                       struct mk_fault *reterr);
struct mk_receipt_rules;
struct mk_proven_receipt;
/** The same for mk_receipt_proof_check() of <mosaik/receipt.h>. */
MK_NODISCARD int coa_receipt_proof_check(struct mk_proven_receipt *ret, struct mk_bytes proof,
                                         const struct coa_coalition_file *f, const char *component,
                                         const struct mk_receipt_rules *rules,
                                         struct mk_arena *arena, struct mk_fault *reterr);

/** The reference to a module that the file ships: version 0 when the file states its committee,
 * else by the file's operator. Lent from f and arena. MK_ENOTFOUND: not shipped. */
int coa_module_reference(const struct coa_coalition_file *f, const struct coa_coalition_ids *ids,
                         enum coa_module_kind kind, struct mk_reference *ret,
                         struct mk_arena *arena);
/** The reference to the i-th organism: version 0 when its organism file is at hand and a committee
 * is stated there or beside the reference; by its operator, when one is stated. */
void coa_organism_binding(const struct coa_coalition_file *f, size_t i, struct mk_reference *ret,
                          struct mk_arena *arena);

/** Adds the file's issuers to the book: the coalition's own with its first roster, and those that
 * clauses name with a committee or an operator beside them. For mk_network_issuers(), before the
 * loop runs. 0; MK_ECONFLICT, MK_ELIMIT, MK_EINVALID as mk_issuer_book_add. */
int coa_know_issuers(const struct coa_coalition_file *f, const struct coa_coalition_ids *ids,
                     struct mk_issuer_book *book, struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif
