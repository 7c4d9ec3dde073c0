/* questions.h - judges' questions and voices' forecasts, as reputation and swarm both keep them.
 *
 * Members are observed independently, so a forecast or an answer can arrive before its question.
 * Such a statement waits, and is judged by the time at which it arrived. Each member has its own
 * room for those, so none can crowd out another. */
#ifndef ORGANISMS_SOCIETY_QUESTIONS_H
#define ORGANISMS_SOCIETY_QUESTIONS_H

#include "span/publish.h"
#include "span/span.h"

#define SOCIETY_QUESTIONS_MAX 4096u /* open at once; then the oldest is dropped */
#define SOCIETY_WAITING_MAX 4096u   /* statements of one member that wait for something else */
#define SOCIETY_VOID UINT8_MAX      /* the outcome of a question that was withdrawn */

#define SOCIETY_QUESTION_TABLE(F, S) \
    F(S, mk_id, id)                  \
    F(S, mk_u8, outcomes)            \
    F(S, mk_u64, closes_ms)          \
    F(S, mk_b32, voices) /* a bit for the number of each voice that was enrolled then */
MK_STRUCT_DECLARE(society_question, SOCIETY_QUESTION_TABLE)

/** A voice's forecast or a judge's answer. Its key is the question and the pointer's member. */
#define SOCIETY_STATEMENT_TABLE(F, S)                         \
    F(S, mk_id, question)                                     \
    F(S, mk_evidence_pointer, pointer)                        \
    F(S, mk_u64, observed_ms)                                 \
    F(S, voice_probabilities, p) /* empty: it is an answer */ \
    F(S, mk_u8, outcome)
MK_STRUCT_DECLARE(society_statement, SOCIETY_STATEMENT_TABLE)

struct society_questions {
    struct coa_table open;       /* of society_question */
    struct coa_table statements; /* of society_statement */
    struct coa_table waiting, over, heard;
};
void society_questions_init(struct society_machine *m, struct society_questions *q);

/** Takes a commit of `questions` or `forecasts`. 0: it concerned the open question *ret, which is
 * lent; MK_ESTALE: it came too late; MK_ENOTFOUND: it waits, or is passed over. */
int society_questions_hear(struct society_questions *q, const struct society_question **ret,
                           struct span *s, const struct mk_apply *a, const struct span_datum *d);
/** What a member said of a question, or NULL. */
const struct society_statement *society_questions_said(const struct society_questions *q,
                                                       const struct mk_id *question,
                                                       const struct span_member *member);
/** Was the member of this number a voice when the question was asked? */
bool society_question_asked(const struct society_question *question, size_t number);
/** The outcome that more than half of the judges gave. False: there is none yet. */
bool society_questions_decided(const struct society_questions *q, uint8_t *ret,
                               const struct span *s, const struct mk_id *question);
/** Forgets all of a question except that it is over. */
void society_questions_end(struct society_questions *q, const struct mk_id *question);
/** For span_rules.forget_member. */
void society_questions_forget(struct society_questions *q, size_t number,
                              const struct mk_member_id *member);
void society_questions_caps(const struct society_questions *q, struct mk_caps *io);

/** Drops the oldest statements that wait, of this member and of all. Keys begin with the member. */
void society_trim_waiting(struct coa_table *waiting, const struct span *s,
                          const struct mk_member_id *member);

#endif /* ORGANISMS_SOCIETY_QUESTIONS_H */
