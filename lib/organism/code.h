/* code.h - the code map of an organism whose rules are a WebAssembly module (docs/spec/code.md).
 *
 * Nothing here needs the engine: a module is only a file id, a revision and a state limit.
 *
 * An upgrade:
 *   1. A node reopens its member with the longer chain, and commits organism_code_put_approval().
 *   2. At the first step of machine time at which a quorum of the roster approves one module, every
 *      member runs its `upgrade` rule for each revision that it adds. These take effect together or
 *      not at all. No Revise entry is involved, so the leader has no part in it.
 *   3. Either way all approvals are cleared. After a failure the old module stays in force, and
 *      `failure` names the new one; a node should not approve it again without its owner.
 *   4. A member whose chain lacks the module that began stops, with MK_CAUSE_LACKS_CODE. It goes
 *      on once it is reopened with the chain of the code map, which the other members serve.
 *
 * The map is an ordinary certified surface, so clients read it with organism_code_spec. */
#ifndef ORGANISM_CODE_H
#define ORGANISM_CODE_H

#include <coalition/organism.h>
#include <internal/code_hooks.h>
#include <internal/filestore.h>
#include <mosaik/collection.h>

#define CODE_MAP_NAME "coalition.code"
#define CODE_MODULES_MAX 1000u /* that have been in force in one organism */

/* --- the map ---------------------------------------------------------------------------------- */

#define CODE_FILE_TABLE(F, S) \
    F(S, mk_id, hash)         \
    F(S, mk_u64, size)
MK_STRUCT_DECLARE(coa_code_file, CODE_FILE_TABLE)
MK_OPTION_DECLARE(coa_code_opt_file, coa_code_file)

/** What a member approves. All fields follow from the module's file. */
#define CODE_MODULE_TABLE(F, S)                    \
    F(S, mk_u16, revision) /* of its definition */ \
    F(S, coa_code_file, file)                      \
    F(S, coa_code_opt_file, interpreter)           \
    F(S, mk_u64, state_limit) /* bytes; see docs/spec/code.md */
MK_STRUCT_DECLARE(coa_code_module, CODE_MODULE_TABLE)
MK_OPTION_DECLARE(coa_code_opt_module, coa_code_module)

/** How many commits a surface had. Surfaces without any are left out. */
#define CODE_POSITION_TABLE(F, S) \
    F(S, mk_text, surface)        \
    F(S, mk_u64, commits)
MK_STRUCT_DECLARE(coa_code_position, CODE_POSITION_TABLE)
MK_SEQ_DECLARE(coa_code_positions, coa_code_position)

#define CODE_BOUNDARY_TABLE(F, S)            \
    F(S, mk_u64, time_ms) /* machine time */ \
    F(S, coa_code_positions, positions)
MK_STRUCT_DECLARE(coa_code_boundary, CODE_BOUNDARY_TABLE)
MK_OPTION_DECLARE(coa_code_opt_boundary, coa_code_boundary)

/** A module's time in force. It made the commits after `began`, up to and including `ended`. */
#define CODE_PERIOD_TABLE(F, S)                      \
    F(S, mk_u32, number) /* the first module is 0 */ \
    F(S, coa_code_module, module)                    \
    F(S, coa_code_boundary, began)                   \
    F(S, coa_code_opt_boundary, ended)
MK_STRUCT_DECLARE(coa_code_period, CODE_PERIOD_TABLE)

#define CODE_APPROVAL_TABLE(F, S) \
    F(S, mk_peer, member)         \
    F(S, coa_code_module, module)
MK_STRUCT_DECLARE(coa_code_approval, CODE_APPROVAL_TABLE)
MK_SEQ_DECLARE(coa_code_approvals, coa_code_approval) /* in the order of the roster */
#define CODE_PENDING_TABLE(F, S) F(S, coa_code_approvals, approvals)
MK_STRUCT_DECLARE(coa_code_pending, CODE_PENDING_TABLE)

#define CODE_FAILURE_TABLE(F, S)  \
    F(S, coa_code_module, module) \
    F(S, mk_u64, time_ms)
MK_STRUCT_DECLARE(coa_code_failure, CODE_FAILURE_TABLE)
MK_OPTION_DECLARE(coa_code_opt_failure, coa_code_failure)

/* The keys are texts. The map is empty until the organism has started. */
#define CODE_KEY_CURRENT "current"          /* Period: a copy of the last "module/N" */
#define CODE_KEY_MODULE "module/"           /* and its number: Period */
#define CODE_KEY_INTERPRETER "interpreter/" /* and its hash in hex: Interpreter */
#define CODE_KEY_APPROVALS "approvals"      /* Pending; absent if there are none */
#define CODE_KEY_FAILURE "failure"          /* Failure: the last one, until another module begins */
#define CODE_ENTRY_TABLE(F, S)                       \
    F(S, Period, 0, coa_code_period, period)         \
    F(S, Interpreter, 1, coa_code_file, interpreter) \
    F(S, Pending, 2, coa_code_pending, pending)      \
    F(S, Failure, 3, coa_code_failure, failure)
MK_ENUM_DECLARE(coa_code_entry, CODE_ENTRY_TABLE)

/** It is the LAST of the service's `specs`, and the FIRST of the machine's surfaces. Rules number
 * the author's surfaces from 0, as natively. */
extern const struct mk_surface_spec organism_code_spec;

bool coa_code_module_eq(const struct coa_code_module *a, const struct coa_code_module *b);

/* --- the service ------------------------------------------------------------------------------ */

/** As coa_organism_define(), with a code map and the state limit. `author` is the definition of the
 * newest module, and is borrowed. `chain` is copied: the modules that have been in force, oldest
 * first, and at most one that has not. A module whose upgrade failed does not belong in the middle.
 *
 * A rule must run in the first module of the chain whose revision is at least c->revision. The
 * machine makes sure that this is the module of the code map. It begins at chain[0].revision, with
 * `start` and each `upgrade` up to there. Until a module begins, `author` must behave exactly as
 * the definition of the one before, since other members have only that one.
 *
 * MK_EINVALID: the revisions do not rise, the last is not author->revision, the chain is too long,
 * or a surface is named CODE_MAP_NAME. */
int organism_code_define(const struct coa_service **ret, const struct coa_organism *author,
                         const struct coa_code_module *chain, size_t n, struct mk_fault *reterr);

/** The chain with which a machine was opened, lent; 0: it has no code map. m may be a wrapper. */
size_t organism_code_chain(const struct mk_machine *m, const struct coa_code_module **ret);

/* --- reading it ------------------------------------------------------------------------------- */

/** The whole map. All zero is an empty one. */
struct code_map {
    const struct coa_code_period *periods; /* oldest first; the last one is in force */
    size_t n_periods;
    struct coa_code_approvals approvals;
    struct coa_code_opt_failure failure;
};

/** From a member's or a replay's state (mk_hosted_state()); lent from a. False: the machine has no
 * code map. */
[[nodiscard]] bool organism_code_read(struct code_map *ret, const struct mk_machine *m,
                                      const struct mk_surfaces *s, struct mk_arena *a);
/** The same from a committee, certified and at most max_age_ms old (0: any age). It blocks, and
 * returns the errors of a look-up. */
int organism_code_fetch(struct mk_bond *b, struct code_map *ret, uint64_t max_age_ms,
                        uint32_t timeout_ms, struct mk_arena *a, struct mk_fault *reterr);

/** The same from any copy of the map. False: it is invalid. */
bool coa_code_map_of(struct code_map *ret, const struct mk_view *v, struct mk_arena *a);

/** Encoded keys, and the entry at one if it has that variant, or NULL. All are lent from a. */
struct mk_bytes coa_code_key(const char *text, struct mk_arena *a);
struct mk_bytes coa_code_period_key(uint32_t number, struct mk_arena *a);
const struct coa_code_entry *coa_code_entry_at(const struct mk_view *v, struct mk_bytes key,
                                               enum coa_code_entry_tag tag, struct mk_arena *a);

/** What that member approves now; NULL: nothing. */
const struct coa_code_module *coa_code_map_approval(const struct code_map *map,
                                                    const struct mk_peer *member);

/* --- upgrades --------------------------------------------------------------------------------- */

/** Appends the command by which a member approves a module, in place of its earlier approval. NULL
 * withdraws that. Commit it with mk_hosted_submit(). Approving the module in force does nothing.
 * It is refused for a sender outside the roster, a revision that is not above the one in force,
 * and after CODE_MODULES_MAX modules. */
void organism_code_put_approval(struct mk_buf *out, const struct coa_code_module *module);

#endif
