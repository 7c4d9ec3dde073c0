/* pin.h - values that pin a coalition with its keys. Not installed.
 *
 * A coalition's own fingerprint covers no keys, so anybody can run a committee with the same one.
 * The trust fingerprint adds the keys. The client fingerprint also adds the published calls, since
 * false ones would make a client sign another command than it means. The full fingerprint
 * adds the calls' defaults, which came later.
 * Nothing here does I/O. */
#ifndef INTERNAL_PIN_H
#define INTERNAL_PIN_H

#include <mosaik/network.h>

struct coa_coalition_file;
struct coa_component;

#define COA_TRUST_DOMAIN "coalition.trust.v1"
/* Ends the refusal of a file whose fingerprint is not the expected one. */
#define COA_PIN_ADVICE                                                                         \
    "check that you expect the client fingerprint that the operator gave you; if you do, ask " \
    "the operator for the handshake again"

/* It does not show the file's own client fingerprint, since a forger would have chosen that. */
#define COA_PIN_WARNING                                                                        \
    "the expected fingerprint covers no keys, so a file with other hosts or operators has it " \
    "too; ask the operator for the client fingerprint, which `coalition handshake` prints, "   \
    "and expect that"

#define COA_TRUST_FOUNDING_TABLE(F, S) \
    F(S, mk_id, content_hash)          \
    F(S, mk_roster, roster)
MK_STRUCT_DECLARE(coa_trust_founding, COA_TRUST_FOUNDING_TABLE)
MK_OPTION_DECLARE(coa_trust_opt_founding, coa_trust_founding)

/* The part of a struct mk_reference that decides whether a proof is valid. */
#define COA_TRUST_ANCHOR_TABLE(F, S)                          \
    F(S, mk_text, role) /* ROLE/2 for the second of a role */ \
    F(S, mk_id, stable_id)                                    \
    F(S, mk_opt_id, pinned_content)                           \
    F(S, coa_trust_opt_founding, founding)                    \
    F(S, mk_opt_peer, operator_key)                           \
    F(S, mk_trust, trust)
MK_STRUCT_DECLARE(coa_trust_anchor, COA_TRUST_ANCHOR_TABLE)
MK_SEQ_DECLARE(coa_trust_anchors, coa_trust_anchor)

/** The name of the second or a later component of a role, as "ROLE/2"; lent from a. */
const char *coa_role_numbered(struct mk_str role, unsigned number, struct mk_arena *a);
/** *ret borrows from role and r. False: r states neither a committee nor an operator. */
bool coa_trust_anchor_of(struct coa_trust_anchor *ret, struct mk_str role,
                         const struct mk_reference *r);
struct mk_id coa_trust_fingerprint(struct mk_str name, const struct mk_id *coalition_id,
                                   struct coa_trust_anchors anchors);

/** The coalition's id, or that of an organism which stands alone. */
struct mk_id coa_file_fingerprint(const struct coa_coalition_file *f);

struct coa_pins {
    struct mk_id trust;  /* what `coalition trust export` prints */
    struct mk_id client; /* a handshake's `client_fingerprint`, if the file was read from it */
    struct mk_id full;   /* its `full_fingerprint`; the same as `client` if no call has defaults */
};

/** For a file of coa_file_open(). False: the file states no keys, or two different sets of keys
 * for one component. */
bool coa_file_pins(const struct coa_coalition_file *f, struct coa_pins *ret);
/** Is that the file's trust, client or full fingerprint? */
bool coa_file_has_pin(const struct coa_coalition_file *f, const struct mk_id *pin);

/** Which of a file's fingerprints a client expects. Each covers all that the one before does. */
enum coa_pin {
    COA_PIN_NONE,
    COA_PIN_PLAIN, /* coa_file_fingerprint(), which covers no keys */
    COA_PIN_TRUST,
    COA_PIN_CLIENT /* or full */
};
/** Every client checks its pin with this. After a client fingerprint, which covers the calls but
 * not their defaults, the file's calls refuse to send a default. */
enum coa_pin coa_file_take_pin(const struct coa_coalition_file *f, const struct mk_id *pin);
/** The same for a text. path is for the message. MK_EINVALID: it is not 64 hex digits.
 * MK_EIDENTITY: it is none of the file's fingerprints. */
int coa_file_expect(const struct coa_coalition_file *f, struct mk_str expect, const char *path,
                    struct mk_fault *reterr);
/** After coa_file_expect(): is `expect` one that covers keys? Keys that it does not cover must not
 * be believed then. NULL: nothing is expected. */
bool coa_file_pins_keys(const struct coa_coalition_file *f, const char *expect);
/** COA_PIN_WARNING if `expect` is the file's plain fingerprint, else NULL. expect may be NULL. */
const char *coa_file_pin_warning(const struct coa_coalition_file *f, const char *expect);

/* A pin covers the keys of each component's reference. A client that takes keys from elsewhere in
 * the file calls one of these first. MK_EIDENTITY: those keys could be forged. */

/** The committee, operator and trust rule that the component's own file states. */
[[nodiscard]] int coa_pin_check_config(const struct coa_component *c, struct mk_fault *reterr);
/** The coalition's operator, as the signer of a Chronicle's Deployment. */
[[nodiscard]] int coa_pin_check_chronicle_record(const struct coa_coalition_file *f,
                                                 struct mk_fault *reterr);

#endif
