/* acts.h - actions: the mandate, consent, the journal and idempotency keys. */
#ifndef DOOR_CALLS_ACTS_H
#define DOOR_CALLS_ACTS_H

#include "gateway/calls/surfaces.h"

int door_acts_open(struct door *d, struct mk_fault *reterr);
/** Fails a call of a tool with scopes that names something which does not exist. That is a slip,
 * and no matter for the mandate, so the error lists what the mandate allows. Returns false. */
bool door_act_fail_slip(struct door_call *c, const json_t *mandate, const char *what);
/** Around the step of a tool that acts. */
bool door_act_admit(struct door_call *c);
void door_act_end(struct door_call *c);
/** Call it before anything is sent. It applies the mandate, and makes the act's record durable with
 * the members of note (taken), from which a later call can tell what became of it. about is a ref
 * for the person who is asked, or NULL. */
bool door_act_begin(struct door_call *c, json_t *note, const struct door_found *about);
/** Applies the mandate and asks for consent as that does, but records nothing. */
[[nodiscard]] bool door_act_may_begin(struct door_call *c, const struct door_found *about);
/** For a change that is queued instead of sent: applies the mandate and sets c->record, which
 * reaches the journal when the call ends. door_act_drop() takes that back before. */
bool door_act_open(struct door_call *c);
void door_act_drop(struct door_call *c);
/** Replaces the outcome of a queued change, whose record was `act`. Both are borrowed. */
void door_act_conclude(struct door *d, json_t *act, json_t *outcome);
/** Would door_act_begin() need a person's confirmation? */
bool door_act_needs_consent(struct door_call *c);
/** The act is proven to have had no effect, and its commands can have none later. The call goes on
 * as if it had not begun: it does not count against the mandate, and its `once` stays unused. */
void door_act_withdraw(struct door_call *c);
/** A resumed call has found that no earlier call had an effect, so an error of this step is final.
 * False: that cannot be said yet, since an earlier call's command is still in flight. */
bool door_act_found_unapplied(struct door_call *c);
/** Of a call that ends before it has taken up the record of its `once`: may an earlier call with
 * that `once` have acted? */
bool door_act_may_precede(const struct door_call *c);
/** Did the state machine itself refuse the command that the call has sent? For a command that it
 * accepts again once it has applied it, this shows that it was never applied. */
bool door_act_was_rejected(const struct door_call *c);
/** For nonces and salts: unguessable, yet the same whenever that `once` and number come again. */
struct mk_id door_act_secret(const struct door *d, const json_t *with_once, uint64_t number);

/* --- `once` (once.c) -------------------------------------------------------------------------- */

/** A word that was never used; given. */
json_t *door_word_new(struct mk_env *loop);
/** Gives the arguments of an act a `once` if they have none, and its `caller` unless that is the
 * HOME's owner. */
void door_once_scope(struct door_call *c);
/** The key in home.acts of an act's arguments, or of its record. */
const char *door_once_key(char out[MK_ID_HEX], const char *tool, const json_t *with_once);
/** What a record keeps of its arguments; given. `kept` names one that counts even if it is empty.
 */
json_t *door_once_digest(json_t *arguments, const char *kept);
/** The digest of the call's arguments in their normal form; given. NULL: they have none. */
json_t *door_once_normal_digest(struct door_call *c);
bool door_once_is_same(const json_t *record, struct door_call *c);
/** Fails a call whose `once` was used for other arguments. Returns false. */
bool door_once_refuse(struct door_call *c);
/** {repeated, first_at_ms, first_ago_s} for a repeat of that record; given. */
json_t *door_once_mark_repeated(const struct door *d, const json_t *record);
/** Ends a call with the outcome of c->repeated, and with what has become of that since. */
void door_once_repeat(struct door_call *c);

#endif
