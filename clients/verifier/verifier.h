/* verifier.h - checks a proof with a trust file and its fingerprint alone (README.md).
 *
 * A coalition's own fingerprint covers names and no keys, so anybody can run a committee that has
 * the same one. A trust file adds the keys, and the trust fingerprint covers both. */
#ifndef VERIFIER_H
#define VERIFIER_H

#include "gateway/data/catalog.h"

#include <internal/pin.h>

#define VERIFIER_TRUST_HEADER COA_TRUST_DOMAIN /* followed by the hex of pc(TrustFile) */

#define VERIFIER_SURFACE_TABLE(F, S)                   \
    F(S, mk_u32, anchor) /* an index into `anchors` */ \
    F(S, mk_name, kind)                                \
    F(S, mk_name, name)                                \
    F(S, mk_text, layout)
MK_STRUCT_DECLARE(verifier_surface, VERIFIER_SURFACE_TABLE)
MK_SEQ_DECLARE(verifier_surfaces, verifier_surface)

#define VERIFIER_TRUST_TABLE(F, S)   \
    F(S, mk_text, name)              \
    F(S, mk_id, coalition_id)        \
    F(S, coa_trust_anchors, anchors) \
    F(S, verifier_surfaces, surfaces)
MK_STRUCT_DECLARE(verifier_trust, VERIFIER_TRUST_TABLE)

/** The components of a catalog that state a committee or an operator. Lent from c and a. */
struct verifier_trust verifier_trust_of(const struct door_catalog *c, struct mk_arena *a);
/** Adds the components' ancestries, which lead back to earlier deployments. Lent from a. False:
 * none has one. */
bool verifier_trust_add_ancestries(struct verifier_trust *io, const struct door_catalog *c,
                                   struct mk_arena *a);
/** How a catalog decodes the values of a surface that may have grown. */
enum verifier_layouts {
    VERIFIER_FIRST_STRICT, /* by the first layout, which is the only one that is certified */
    VERIFIER_FIRST_OPEN,   /* the same, but added fields are skipped */
    VERIFIER_GROWN,        /* with the additions that the trust file lists */
};
/** The reverse of verifier_trust_of(), into a zeroed catalog, which borrows from t. Afterwards,
 * free only its arena. */
void verifier_trust_catalog(const struct verifier_trust *t, struct door_catalog *ret,
                            enum verifier_layouts layouts);
struct mk_id verifier_trust_fingerprint(const struct verifier_trust *t);
/** Appends the text of a trust file. */
void verifier_trust_write(struct mk_buf *out, const struct verifier_trust *t);
/** Does it begin as a trust file does? */
bool verifier_is_trust_file(struct mk_bytes text);
/** Ignores white space and a byte order mark. *ret is lent from a. MK_EMALFORMED. */
[[nodiscard]] int verifier_trust_read(struct verifier_trust *ret, struct mk_bytes text,
                                      struct mk_arena *a, struct mk_fault *reterr);

/** Checks the proof of a look-up, a range or an answer (mosaik/proof.h, range_read.h, query.h), or
 * a saved result of the gateway. Does no I/O. Returns the verdict of docs/how-to/verify-proofs.md,
 * given. */
[[nodiscard]] json_t *verifier_check(struct mk_bytes proof, struct mk_bytes trust_file,
                                     struct mk_str fingerprint);

#endif
