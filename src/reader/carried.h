/* carried.h - the protocol "carried": a reader asks any node where a deployment's state came from,
 * and where it went. The opening is the question, and one message is the answer. All of it is
 * signed by quorums, so the node need not be trusted. */
#ifndef READER_CARRIED_H
#define READER_CARRIED_H

#include "state/carry.h"

#define MK_CARRIED_PROTO "carried"
#define MK_CARRIED_CHANGES_MAX 32u /* of one answer; the reader asks again for more */

#define MK_CARRIED_QUESTION_TABLE(F, S) \
    F(S, mk_id, deployment)             \
    F(S, mk_u64, epoch) /* the newest that the reader knows */
MK_STRUCT_DECLARE(mk_carried_question, MK_CARRIED_QUESTION_TABLE)

#define MK_CARRIED_ANSWER_TABLE(F, S)                                \
    F(S, mk_opt_carried, origin)    /* that founded it */            \
    F(S, mk_carry_changes, changes) /* of its roster, after epoch */ \
    F(S, mk_opt_carried, next)      /* that founded its successor */
MK_STRUCT_DECLARE(mk_carried_answer, MK_CARRIED_ANSWER_TABLE)

#endif
