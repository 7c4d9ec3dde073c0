/* upgrade.h - what the files of an upgrade to another WebAssembly module share
 * (docs/spec/proposals.md, "Upgrades").
 *
 *   upgrade_kind.c    the proposal
 *   upgrade_member.c  in the node: makes each member run what its owner has agreed to, with
 *                     upgrade_offers.c, upgrade_chain.c and upgrade_suspend.c
 *   upgrade_history.c the node's note of which modules have been in force
 *   upgrade_files.c   proposed modules on the disk */
#ifndef HOST_UPGRADE_UPGRADE_H
#define HOST_UPGRADE_UPGRADE_H

#include "host/code/code.h"
#include "organism/code.h"
#include "host/proposal_kinds.h"
#include "wasm/module.h"

/* --- the proposal (upgrade_kind.c) ------------------------------------------------------------ */

#define UPGRADE_DAYS 30u /* until a proposal expires */
/** Begins the note of MK_PROPOSAL_LACKS_MODULE. */
#define UPGRADE_NOTE_LACKS "the module has not arrived: "

#define UPGRADE_TERMS_TABLE(F, S)                   \
    F(S, mk_id, replaces) /* the module in force */ \
    F(S, mk_id, module)                             \
    F(S, mk_u64, retries_ms) /* the time of the module's earlier failure, or 0 */
MK_STRUCT_DECLARE(upgrade_terms, UPGRADE_TERMS_TABLE)

extern const struct proposal_kind upgrade_kind;

/** MK_EMALFORMED unless it is a proposal of this kind. */
[[nodiscard]] int upgrade_terms_read(struct upgrade_terms *ret, const struct mk_proposal_header *h,
                                     struct mk_fault *reterr);

/* --- the history (upgrade_history.c) ---------------------------------------------------------- */

/** What the commands of a node's owner need of the code map. The node writes it from its member's
 * state or from a proof, since only the node's key may be able to read the map. It allows nothing.
 */
struct upgrade_history {
    struct mk_ids modules; /* oldest first; the last one is in force */
    struct mk_id failed;   /* zero: no upgrade has failed since */
    uint64_t failed_ms;
};
struct upgrade_history upgrade_history_of(const struct code_map *map, struct mk_arena *a);
/** Lent from a. It is empty if the node has not written one, or if that is damaged. */
struct upgrade_history upgrade_history_read(struct host_io *io, const char *config,
                                            const struct mk_id *deployment, struct mk_arena *a);
[[nodiscard]] int upgrade_history_write(struct host_io *io, const char *config,
                                        const struct mk_id *deployment,
                                        const struct upgrade_history *h, struct mk_fault *reterr);
bool upgrade_history_eq(const struct upgrade_history *a, const struct upgrade_history *b);
/** How many ids at the start of both lists are the same. */
size_t upgrade_common(struct mk_ids a, struct mk_ids b);

/* --- files (upgrade_files.c) ------------------------------------------------------------------ */

/** Reads a module, and with `linked` also its interpreter. It runs nothing. The result is given,
 * because code_load() would keep every proposed module in memory until the process ends.
 * MK_ENOTFOUND, or the errors of wasm_module_read(). */
[[nodiscard]] int upgrade_load(struct wasm_module **ret, const struct code_places *at,
                               const struct mk_id *hash, bool linked, struct mk_fault *reterr);
/** code_keep(), with a mark if the file is new. Empty bytes are skipped. */
[[nodiscard]] int upgrade_keep_proposed(struct host_io *io, const char *config,
                                        struct mk_bytes file, struct mk_fault *reterr);
/** The modules that the node's open members need. */
struct upgrade_needs {
    struct mk_ids in_force, wanted;
    bool is_complete; /* false: other modules may be needed too */
};
/** Deletes each marked file that is certainly not needed, itself or as an interpreter. The files of
 * `in_force` lose their marks. */
void upgrade_sweep(struct host_io *io, const char *config, const struct upgrade_needs *needs);
/** wasm_module_follows(), with advice for a revision that is taken. A rollback must have the rules
 * of a module of `history`, since its owners are told so. */
[[nodiscard]] int upgrade_check_fit(const struct wasm_module *older,
                                    const struct wasm_module *newer, struct mk_ids history,
                                    struct mk_fault *reterr);

#endif
