/* proven_answer.h - what `coalition check proof` says of a query's answer, a command's receipt or
 * a read transaction.
 *
 * The members sign bytes. Only the calls in the trusted file give those their names and types. */
#ifndef PROGRAMS_AUDIT_PROVEN_ANSWER_H
#define PROGRAMS_AUDIT_PROVEN_ANSWER_H

#include <coalition/bind.h>
#include <internal/calls.h>
#include <mosaik/query.h>
#include <mosaik/receipt.h>

struct proven_answer {
    struct mk_proven_answer said; /* of a receipt, `query` is the command and `caller` its sender */
    bool is_receipt;
    uint64_t session, number; /* of a receipt */
    struct mk_certificate certificate;
    struct coa_component component;
    struct coa_calls calls; /* empty if they are not trusted */
    bool is_named;          /* the call is one of them, so that the next two are set */
    struct coa_call call;
    struct mk_str arguments;
};

/** What the options ask for; NULL: anything. */
struct answer_wanted {
    const char *query, *command, *arguments;
};

/** coa_query_proof_check() or coa_receipt_proof_check(). *ret is lent from proof, f and arena. */
[[nodiscard]] int proven_answer_check(struct proven_answer *ret, struct mk_bytes proof,
                                      const struct coa_coalition_file *f, const char *component,
                                      const struct mk_query_rules *rules, struct mk_arena *arena,
                                      struct mk_fault *reterr);
/** Trusts the calls of the file that verified it. */
void proven_answer_name(struct proven_answer *io, struct mk_arena *arena);
/** MK_EREFUSED; MK_EINVALID after a complaint. */
int proven_answer_is_wanted(const struct proven_answer *p, const struct answer_wanted *wanted,
                            struct mk_arena *arena, struct mk_fault *reterr);
void proven_answer_print(const struct proven_answer *p, bool json, struct mk_arena *arena);

#endif
