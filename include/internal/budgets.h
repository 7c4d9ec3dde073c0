/* budgets.h - the key `budgets` of a node file: how large the owner lets each state grow. */
#ifndef INTERNAL_BUDGETS_H
#define INTERNAL_BUDGETS_H

#include <mosaik/node.h>

#define COA_BUDGET_MIB_MAX (1U << 24)

struct coa_budget {
    struct mk_str name; /* of a component; p NULL: for each one that has no budget of its own */
    uint32_t mib;
};
struct coa_budgets {
    struct coa_budget *v;
    size_t n;
};

/** Lent from a. Empty if the text is no node file. */
struct coa_budgets coa_budgets_read(struct mk_bytes text, struct mk_arena *a);
/** In MiB; 0: it has none. */
uint32_t coa_budget_of(struct coa_budgets all, struct mk_str name);
/** An unknown deployment is ignored. */
void mk_hosted_set_budget(struct mk_node *n, const struct mk_id *deployment, uint32_t mib);

#endif
