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

/** What travels beside an error's text: its cause, and whether it is carried. */
#define MK_CAUSE_TAG_LEN 2u
struct mk_cause_tag {
    uint8_t b[MK_CAUSE_TAG_LEN];
};
struct mk_cause_tag mk_cause_tag_of(const struct mk_fault *f);

/** Where a text without a tag comes from, which decides the forms that it can have. */
enum mk_older_source {
    MK_OLDER_OUTCOME, /* of a command or query: a refusal of no known form is a rule's */
    MK_OLDER_RUNTIME, /* any other text of a peer */
};
/** Makes a fault of the text of a release before 0.7.0, or of a committee below protocol 8, and
 * returns err. No other function may search an error's text (tools/check-messages). */
int mk_fault_from_older(struct mk_fault *ret, int err, enum mk_older_source source,
                        struct mk_str text);
/** Makes a fault of what a peer has sent, and returns err. Without a tag, mk_fault_from_older()
 * decides. A cause of a later release counts as none. */
int mk_fault_received(struct mk_fault *ret, int err, enum mk_older_source source,
                      struct mk_str text, struct mk_bytes tag);

#endif
