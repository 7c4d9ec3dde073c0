/* budgets.h - an owner's budgets on the command line and in the node file
 * (docs/reference/size.md). An int is a status, after a complaint. */
#ifndef PROGRAMS_BUDGETS_H
#define PROGRAMS_BUDGETS_H

#include "program.h"

#include <internal/budgets.h>

#define BUDGET_WORDS_MAX 16U

/** Each is "[NAME=]MIB" or "[NAME=]none"; borrowed. */
struct budget_words {
    const char *v[BUDGET_WORDS_MAX];
    unsigned n;
};

/* clang-format off */
#define BUDGET_OPTION(words, limit) \
    {"budget", 0, "[NAME=]MIB", limit " this component's data on your node, or each one's; may be repeated", \
     .text = (words)->v, .count = &(words)->n, .max = BUDGET_WORDS_MAX}
/* clang-format on */

/** Those of a node file, which need not exist, as the words would change them; lent from a. words
 * may be NULL. wrong_usage() for a malformed word. */
struct coa_budgets budgets_load(const char *config, const struct budget_words *words,
                                struct mk_arena *a);
/** Does each new budget name one of these components? */
[[nodiscard]] int budgets_check_names(const struct budget_words *words, const json_t *names);
/** Sets them in the text of a node file. */
int budgets_put(struct mk_buf *io, struct coa_budgets all);
/** Changes the node file, and restarts the node if that makes a difference. */
int budgets_change(const char *config, const struct budget_words *words);
/** Appends a line for an owner who is asked to run that organism's module. */
void budgets_explain(struct mk_buf *out, const char *config, const struct budget_words *words,
                     const char *name);

#endif
