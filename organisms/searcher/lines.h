/* lines.h - views and answers as the lines of JSON that pass between a bot and its policy. Lines
 * are appended without their end. What is parsed is lent from the arena; errors are MK_EMALFORMED.
 */
#ifndef ORGANISMS_SEARCHER_LINES_H
#define ORGANISMS_SEARCHER_LINES_H

#include "searcher/policy.h"
#include "web/reader.h"

#define SEARCHER_LINE_MAX (1u << 20)
#define SEARCHER_DEFAULT_GAS 200000u
#define SEARCHER_DEFAULT_SHARE_BPS 9000u
/** An amount as decimal text. Like MK_HEX(), it is only for arguments. */
#define SEARCHER_WEI(amount) evm_wei_text(amount, (char[EVM_AMOUNT_TEXT]){0})

/** A member that is decimal text or a whole number. */
mk_u128_d searcher_json_amount(struct web_reader *j, const json_t *o, const char *key);

void searcher_view_put(struct mk_buf *out, const struct searcher_view *v);
[[nodiscard]] int searcher_view_parse(struct searcher_view *ret, struct mk_str line,
                                      struct mk_arena *a, struct mk_fault *reterr);
void searcher_answer_put(struct mk_buf *out, uint64_t slot, const struct searcher_answer *answer);
/** Besides: MK_ESTALE if it is for another slot. */
[[nodiscard]] int searcher_answer_parse(struct searcher_answer *ret, uint64_t slot,
                                        struct mk_str line, struct mk_arena *a,
                                        struct mk_fault *reterr);
/** Tells a policy the view's reports, asks it, and appends its answer. */
void searcher_policy_ask(struct searcher_policy *p, struct mk_buf *out,
                         const struct searcher_view *v);

#endif /* ORGANISMS_SEARCHER_LINES_H */
