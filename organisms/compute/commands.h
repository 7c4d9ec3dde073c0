/* commands.h - what the commands of `coalition compute` share. Functions return an exit status. */
#ifndef ORGANISMS_COMPUTE_COMMANDS_H
#define ORGANISMS_COMPUTE_COMMANDS_H

#include "compute/provider.h"

extern const struct coa_command compute_commands[];

/** Binds the module of COALITION. Without --key the client has `spare`, filled with a new key
 * unless it is NULL. */
int compute_tool_client(struct coa_tool *t, struct compute_client *ret, struct mk_key *spare);
/** Reads --workload, --for, --wait and --settlement. */
int compute_tool_ask(struct coa_tool *t, struct compute_ask *ret);
int compute_tool_rent(struct coa_tool *t, struct compute_rental *ret,
                      const struct compute_client *c, const struct compute_ask *ask);
/** coa_tool_say(), with a shorter line for a card, a grant or a job. */
void compute_tool_say(struct coa_tool *t, const struct mk_type *type, const void *value);

int compute_tool_shell(struct coa_tool *t);
int compute_tool_provide(struct coa_tool *t);
int compute_tool_register(struct coa_tool *t);
int compute_tool_deregister(struct coa_tool *t);

#endif /* ORGANISMS_COMPUTE_COMMANDS_H */
