/* solo.h - the replicated state of a committee of one, without consensus, network or disk. */
#ifndef INTERNAL_SOLO_H
#define INTERNAL_SOLO_H

#include <mosaik/key.h>
#include <mosaik/machine.h>

struct mk_solo;

/** Founds it, with a fixed id. The machine is taken, and the keys are copied. */
struct mk_solo *mk_solo_new(struct mk_machine *m, const struct mk_key *member,
                            const struct mk_peer *operator_);
void mk_solo_free(struct mk_solo *s); /* NULL is fine */

/** Returns the outcome's status. The answer is lent until the next call. */
int mk_solo_execute(struct mk_solo *s, struct mk_bytes *ret_answer, const struct mk_peer *sender,
                    struct mk_bytes command, struct mk_fault *reterr);
/** Moves machine time forward by ms. */
void mk_solo_advance(struct mk_solo *s, uint64_t ms);
/** Puts the next revision in force; the machine must know it. */
void mk_solo_revise(struct mk_solo *s);
/** Raises its protocol level to that one. */
void mk_solo_enter_level(struct mk_solo *s, unsigned protocol);

/** The hash of the last commit and the root of each surface from `first` on. */
struct mk_id mk_solo_surfaces_hash(struct mk_solo *s, unsigned first);

/** As the functions of state/state.h with these names. */
const struct mk_surfaces *mk_solo_surfaces(struct mk_solo *s);
struct mk_id mk_solo_hash(struct mk_solo *s);
void mk_solo_snapshot(struct mk_solo *s, struct mk_buf *out);
[[nodiscard]] int mk_solo_restore(struct mk_solo *s, struct mk_bytes snapshot,
                                  struct mk_fault *reterr);

#endif
