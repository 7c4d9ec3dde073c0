/* tool.h - for the commands that deploy an escrow. */
#ifndef ORGANISMS_LEDGER_TOOL_H
#define ORGANISMS_LEDGER_TOOL_H

#include "ledger/ledger.h"

/** Reads the file of a ledger with signers, which must span this lattice unless that is NULL. ret
 * is lent until the command ends. Returns an exit status. */
int ledger_tool_content(struct coa_tool *t, struct ledger_content *ret, const char *path,
                        const struct mk_id *lattice);

#endif /* ORGANISMS_LEDGER_TOOL_H */
