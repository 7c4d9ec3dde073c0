/* pin.h - values that pin a coalition with its keys. Not installed.
 *
 * A coalition's own fingerprint covers no keys, so anybody can run a committee with the same one.
 * The trust fingerprint adds the keys. The client fingerprint also adds the published calls, since
 * false ones would make a client sign another command than it means. The full fingerprint adds the
 * calls' defaults. Users have stored all three. A handshake's `pin` is the full fingerprint, to
 * which it adds the keys of any ticket issuers. Nothing here does I/O. */
#ifndef INTERNAL_PIN_H
#define INTERNAL_PIN_H

#include <mosaik/network.h>

struct coa_coalition_file;
struct coa_component;

#define COA_TRUST_DOMAIN "coalition.trust.v1"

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
    struct mk_id client; /* the same as `full` if no call has defaults */
    struct mk_id full;   /* a handshake's `pin`, if the file was read from it */
};

/** For a file of coa_file_open(). False: the file states no keys, or two different sets of keys
 * for one component. */
bool coa_file_pins(const struct coa_coalition_file *f, struct coa_pins *ret);
/** Is that the file's trust, client or full fingerprint? */
bool coa_file_has_pin(const struct coa_coalition_file *f, const struct mk_id *pin);

/** Which of a file's fingerprints a client expects. Each covers all that the one before does. */
enum coa_pin {
    COA_PIN_NONE,
    COA_PIN_TRUST,
    COA_PIN_CLIENT /* or full */
};
/** Every client checks its pin with this. After a client fingerprint, which covers the calls but
 * not their defaults, the file's calls refuse to send a default. */
enum coa_pin coa_file_take_pin(const struct coa_coalition_file *f, const struct mk_id *pin);
/** Says why coa_file_take_pin() gave COA_PIN_NONE, and returns MK_EIDENTITY. `name` is the file's
 * in the message. */
int coa_file_refuse_pin(const struct coa_coalition_file *f, const struct mk_id *pin,
                        const char *name, struct mk_fault *reterr);
/** Both for a text. MK_EINVALID: it is not 64 hex digits. */
[[nodiscard]] int coa_file_expect(const struct coa_coalition_file *f, struct mk_str expect,
                                  const char *name, struct mk_fault *reterr);

/** May a client believe the file's ticket issuers? It may if `expect`, a pin in hex, covers them,
 * or is NULL. */
bool coa_file_pins_issuers(const struct coa_coalition_file *f, const char *expect);

/* A pin covers the keys of each component's reference. A client that takes keys from elsewhere in
 * the file calls one of these first. MK_EIDENTITY: those keys could be forged. */

/** The committee, operator and trust rule that the component's own file states. */
[[nodiscard]] int coa_pin_check_config(const struct coa_component *c, struct mk_fault *reterr);
/** The coalition's operator, as the signer of a Chronicle's Deployment. */
[[nodiscard]] int coa_pin_check_chronicle_record(const struct coa_coalition_file *f,
                                                 struct mk_fault *reterr);

#endif
