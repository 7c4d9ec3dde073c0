/* cause.h - what only the runtime does with a fault's cause (mosaik/cause.h). Not installed. */
#ifndef INTERNAL_CAUSE_H
#define INTERNAL_CAUSE_H

#include <mosaik/cause.h>

/** The fault's own cause; MK_CAUSE_NONE if it has none, or f is NULL. */
enum mk_cause mk_fault_cause(const struct mk_fault *f);

/* These keep the text, except that they may cut its last ten bytes. f may be NULL. */
void mk_fault_set_cause(struct mk_fault *f, enum mk_cause cause);
/** For a caller that knows better than the cause's usual effect. */
void mk_fault_set_effect(struct mk_fault *f, enum mk_effect effect);
/** Records that the deployment which refused has a successor with the same state. */
void mk_fault_set_carried(struct mk_fault *f);
bool mk_fault_is_carried(const struct mk_fault *f);

/** Records that a member's ACL refused. That comes before the session is asked, so unlike a
 * refusal by the state it says nothing about an earlier copy of the command. */
void mk_fault_set_gated(struct mk_fault *f);
bool mk_fault_is_gated(const struct mk_fault *f);
/** Did an ACL refuse this read or write? False for a refusal by the state's list of writers. */
bool mk_is_acl_refusal(int err, const struct mk_fault *f);

/** Appends a short text that must not be lost. If necessary the text before it is cut. */
void mk_fault_add_suffix(struct mk_fault *io, const char *suffix);
/** Marks a part of the text, which mk_fault_from() keeps track of. io must have a cause. For
 * MK_CAUSE_LACKS_CODE it is the module's hash, and otherwise the count of the members who refused.
 */
void mk_fault_mark(struct mk_fault *io, size_t at, size_t n);
/** Empty if no part is marked. Lent from f. */
struct mk_str mk_fault_marked(const struct mk_fault *f);
/** Replaces such a count, if there is one, by "access denied: member ". */
void mk_fault_reword_denial(struct mk_fault *io);

/** What travels beside an error's text: its cause, and whether it is carried or gated. */
#define MK_CAUSE_TAG_LEN 2u
struct mk_cause_tag {
    uint8_t b[MK_CAUSE_TAG_LEN];
};
#define MK_TAG_OF(cause) ((struct mk_cause_tag){{MK_CAUSE_##cause}})
struct mk_cause_tag mk_cause_tag_of(const struct mk_fault *f);
/** Joins a text and a tag that were kept apart in this process. */
struct mk_fault mk_fault_tagged(const char *text, struct mk_cause_tag tag);

/** Where a text without a tag comes from, which decides the forms that it can have. */
enum mk_older_source {
    MK_OLDER_OUTCOME, /* of a command or query: a refusal of no known form is a rule's */
    MK_OLDER_RUNTIME, /* any other text of a peer */
    /* These texts are fields of layouts, which have none for a cause. */
    MK_OLDER_SOCIETY, /* a host's refusal of a request about the members */
    MK_OLDER_GATEWAY, /* `what` in the error of a gateway's tool */
    MK_OLDER_IMPORT,  /* a board's reason against an import, or one of its items */
    MK_OLDER_RUNNER,  /* why a workload has ended; no cause: its runner failed or was stopped */
};
/** Makes a fault of a text without a tag, such as a refusal of a committee below protocol 8, and
 * returns err. No other function may search an error's text (tools/check-messages). */
int mk_fault_from_older(struct mk_fault *ret, int err, enum mk_older_source source,
                        struct mk_str text);
/** What follows "needs the WebAssembly module " in a stored note of a run,
 * whose format has no cause. NULL if the reason lacks it, or quotes a rule, which can say anything.
 */
const char *mk_code_lacked_in(const char *why);
/** The cause that mk_fault_from_older() gives a refusal with that text; MK_CAUSE_NONE if none. */
enum mk_cause mk_cause_of_older(enum mk_older_source source, struct mk_str text);
/** Makes a fault of what a peer has sent, and returns err. Without a tag, mk_fault_from_older()
 * decides. A cause of a later release counts as none, and so does one that the source cannot have.
 */
int mk_fault_received(struct mk_fault *ret, int err, enum mk_older_source source,
                      struct mk_str text, struct mk_bytes tag);

/* --- public structs that have no room for a fault --------------------------------------------- */

struct mk_verdict;
/** Makes the verdict's reason the text of `why`, and keeps its cause. */
void mk_verdict_set_reason(struct mk_verdict *io, const struct mk_fault *why);
/** The reason of a verdict that refuses, with its cause. Returns MK_EREFUSED. */
int mk_verdict_fault(const struct mk_verdict *v, struct mk_fault *ret);
struct mk_cause_tag mk_verdict_tag(const struct mk_verdict *v);

struct mk_consumer;
/** mk_consumer_why(), with its cause. */
void mk_consumer_fault(const struct mk_consumer *c, struct mk_fault *ret);

struct mk_network;
struct mk_peer;
/** The cause of mk_network_why_not(), such as a refused certificate; mostly MK_CAUSE_NONE. */
enum mk_cause mk_network_cause(struct mk_network *n, const struct mk_peer *peer);

struct mk_bond;
/** The text of mk_bond_status(), with its cause. It is empty while the bond is ready. */
void mk_bond_fault(const struct mk_bond *b, struct mk_fault *ret);

#endif
