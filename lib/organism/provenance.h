/* provenance.h - proves which WebAssembly module wrote a map's value or a stream's item
 * (docs/spec/code.md, "Proofs"). Trust begins at the anchor, with the limits of mosaik/proof.h. */
#ifndef ORGANISM_PROVENANCE_H
#define ORGANISM_PROVENANCE_H

#include "organism/code.h"

#include <coalition/bind.h>
#include <mosaik/excerpt.h>

#define CODE_PROOF_MAGIC "coalition.code-proof.v1\n" /* then pc(CodeProof) */
/** What to tell a reader who asks this of another organism. */
#define CODE_NATIVE_TEXT "no id covers its code: it is a native program, which each host installs"

MK_BLOB_DECLARE(coa_code_lookup) /* the bytes of a proof of mosaik/proof.h */
MK_OPTION_DECLARE(coa_code_opt_lookup, coa_code_lookup)
MK_OPTION_DECLARE(coa_code_opt_commit, mk_excerpt)
#define CODE_PROOF_TABLE(F, S)                                                        \
    F(S, mk_name, surface)                                                            \
    F(S, coa_code_opt_lookup, value)  /* of a map: that the key has the value */      \
    F(S, coa_code_opt_commit, commit) /* the one commit that wrote it, or the item */ \
    F(S, coa_code_lookup, period)     /* of the code map */
MK_STRUCT_DECLARE(coa_code_proof, CODE_PROOF_TABLE)

/** What a valid proof says. */
struct code_origin {
    struct mk_id stable_id, deployment;
    struct mk_surface_spec surface;
    struct mk_bytes key, value; /* a stream's item has no key */
    uint64_t version;           /* of the surface, at which it held; of an item, its index */
    uint64_t written;           /* the commit that wrote it; 0: the proof does not show that */
    uint64_t time_ms;           /* of the result's certificate */
    struct coa_code_period period;
    /** False: that module or an earlier one wrote it. Members retain only the recent commits. */
    bool exact;
};

/** Does its file name a module? Only then does a map named CODE_MAP_NAME mean anything. */
bool organism_is_coded(const struct coa_organism_file *f);

/** What is to be proven. */
struct code_result {
    const struct mk_surface_spec *surface;
    struct mk_bytes lookup; /* of a map: the proof of a present key (mk_collection_prove_wait()) */
    uint64_t item;          /* of a stream: its index, from 1 */
};
/** Appends a proof, and says what it proves; that is lent from a. It blocks, and runs the bond's
 * loop. After an upgrade it downloads a map's retained commits to find the write. MK_ENOTFOUND: the
 * key is absent, or the item is not retained; MK_ETIMEDOUT; the errors of a look-up. */
int organism_code_prove(struct mk_env *loop, struct mk_bond *b, struct mk_buf *out,
                        struct code_origin *ret, const struct code_result *subject,
                        uint32_t timeout_ms, struct mk_arena *a, struct mk_fault *reterr);

/** Do these bytes, or these hex digits, begin as such a proof? */
bool organism_is_code_proof(struct mk_bytes proof);
/** Nothing is verified; lent from proof and a. MK_EMALFORMED, MK_ELIMIT. */
[[nodiscard]] int organism_code_proof_decode(struct coa_code_proof *ret, struct mk_bytes proof,
                                             struct mk_arena *a, struct mk_fault *reterr);
/** Verifies one offline for a surface; lent from p and a. Of `rules`, only the age counts, and it
 * may be NULL. The errors are those of mk_proof_check(). MK_ESTALE also if the code map was read
 * before the result, and MK_EREFUSED if the module was not in force at that commit. */
[[nodiscard]] int organism_code_proof_verify(struct code_origin *ret,
                                             const struct coa_code_proof *p,
                                             const struct mk_surface_spec *surface,
                                             const struct mk_reference *anchor,
                                             const struct mk_proof_rules *rules, struct mk_arena *a,
                                             struct mk_fault *reterr);
/** Both, with the anchor and the surface that a file has, as coa_proof_check(). MK_EREFUSED also if
 * the file names no module. */
[[nodiscard]] int organism_code_proof_check(struct code_origin *ret, struct mk_bytes proof,
                                            const struct coa_coalition_file *f,
                                            const char *component,
                                            const struct mk_proof_rules *rules, struct mk_arena *a,
                                            struct mk_fault *reterr);

/* For provenance_fetch.c. */
uint64_t coa_code_boundary_commits(const struct coa_code_boundary *b, const char *surface);
/** False: an earlier module or a native program may have written to that surface. */
bool coa_code_period_is_first(const struct coa_code_period *p, const char *surface);
/** The commit that sets a key; lent from a. */
struct mk_bytes coa_code_insertion(struct mk_bytes key, struct mk_bytes value, struct mk_arena *a);

#endif
