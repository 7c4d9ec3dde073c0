/* report.h - the node's uses of what its program reports about code (internal/code_status.h). */
#ifndef NODE_CODE_REPORT_H
#define NODE_CODE_REPORT_H

#include <internal/code_status.h>

/** Adds `wasm` to a node's status, or to the data of its page, unless that list is empty. */
void mk_code_put_status(json_t *io, struct mk_node *n);
void mk_code_put_page(json_t *io, struct mk_node *n);
/** Appends a line for each organism that waits for its code. */
bool mk_code_is_ready(struct mk_node *n, struct mk_buf *why);
/** Are that deployment's rules a module? */
bool mk_code_is_reported(struct mk_node *n, const struct mk_id *deployment);

#endif
