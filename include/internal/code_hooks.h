/* code_hooks.h - a state machine whose code is a file that its state names (docs/spec/code.md).
 *
 * Such a machine sets its own revision, and Revise entries for it are refused. No release before
 * protocol 6 can run it, so its committee begins at that protocol. */
#ifndef INTERNAL_CODE_HOOKS_H
#define INTERNAL_CODE_HOOKS_H

#include <internal/cause.h>
#include <internal/filestore.h>

#define MK_CODE_SURFACE 0u /* the map that names the code */

/** Returns MK_ENOTSUP with MK_CAUSE_LACKS_CODE: "SUBJECT needs the WebAssembly module HASH, REST".
 */
int mk_fault_lacks_code(struct mk_fault *ret, const char *subject, const struct mk_id *module,
                        const char *rest);
/** The module of such a fault; zero for any other. */
struct mk_id mk_fault_lacked_module(const struct mk_fault *f);

/** mk_file_hooks.code. */
struct mk_code_hooks {
    /** Appends which code is in force. A snapshot has this before everything else. */
    void (*save)(const struct mk_machine *m, struct mk_buf *out);
    /** Reads that, and puts the code in force if `take` is set. MK_EMALFORMED; MK_ENOTSUP: the
     * machine lacks it. */
    int (*load)(struct mk_machine *m, struct mk_bytes saved, bool take, struct mk_fault *reterr);
    /** Begins its next code without approvals. It is called only in a test or a trial. */
    void (*try_next)(struct mk_machine *m, struct mk_apply *a);
    /** m takes over the state of `native`, whose surfaces have so many commits each. It calls
     * `put` for each entry of its first code map. */
    void (*adopt)(const struct mk_machine *m, const struct mk_machine *native,
                  const uint64_t *commits,
                  void (*put)(void *arg, struct mk_bytes key, struct mk_bytes value), void *arg);
    /** Is it a vote on the next code? Such a command runs no rule, whoever sends it. */
    bool (*is_approval)(struct mk_bytes command);
    /** Have so many of the roster approved one next code? It then begins when machine time moves.
     */
    bool (*is_approved)(const struct mk_surfaces *s, const struct mk_roster *roster, size_t quorum);
};

/** Those of the innermost machine; NULL: its code is part of the program. */
const struct mk_code_hooks *mk_machine_code_hooks(const struct mk_machine *m);

/** Sets the revision of the innermost machine. Lowering it needs the later surfaces to be empty. */
void mk_apply_set_revision(struct mk_apply *a, uint16_t revision);
/** Takes the place of an upgrade's run on a member that lacks the new code. True: it counts as
 * skipped, for now or for good. False: the code has begun, and the member must stop. */
bool mk_run_pass_upgrade(struct mk_apply *a, const struct mk_fault *why);

#endif
