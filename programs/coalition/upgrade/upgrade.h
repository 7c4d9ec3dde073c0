/* upgrade.h - the commands' side of host/upgrade/upgrade.h.
 *
 *   cmd_upgrade.c       the command, which hands a proposal to the members
 *   upgrade_target.c    which organism the command means, and in whose name it acts
 *   upgrade_describe.c  what `host agree` shows of a proposal
 *   upgrade_finish.c    --finish: going on without the hosts that hold an upgrade back
 *   upgrade_missed.c    in `host agree`: consent to modules that came into force without this host
 *   upgrade_withdraw.c  in `host agree`: withdraws consent from a module, and gives it again
 *   upgrade_rollback.c  the module that returns to earlier rules
 *   upgrade_text.c      how two modules differ */
#ifndef PROGRAMS_UPGRADE_UPGRADE_H
#define PROGRAMS_UPGRADE_UPGRADE_H

#include "code.h"
#include "host/upgrade/upgrade.h"
#include "proposal_texts.h"

/** component may be NULL. A status, after a complaint. */
int upgrade_finish(const char *dir, const char *component, bool yes, bool json);

/* --- text (upgrade_text.c) -------------------------------------------------------------------- */

/** Appends lines with both hashes, the limits, the interpreter and what `newer` adds. */
void upgrade_put_difference(struct mk_buf *out, const struct wasm_module *older,
                            const struct wasm_module *newer);
bool upgrade_adds_layouts(const struct wasm_module *older, const struct wasm_module *newer);
/** Appends lines on what consent means, how to compare the module with its source, and whether the
 * engine of the node with this file lacks security fixes. */
void upgrade_put_caution(struct mk_buf *out, const char *config);

/* --- missed upgrades (upgrade_missed.c) ------------------------------------------------------- */

struct host_owner;

/** What `host agree` was asked. */
struct upgrade_missed_options {
    const char *digits; /* of HASH; NULL: none was given */
    bool is_whole, yes, refuse, list, json;
};
struct upgrade_missed {
    size_t n;      /* organisms that wait for consent, and that HASH matches */
    bool decided;  /* the command has done its job */
    json_t *json;  /* an array; given */
    bool deferred; /* a proposal to replace such a module must be decided first */
};
/** Shows the modules in force that the node's owner has not allowed, and stores a consent. A
 * status, after a complaint. */
int upgrade_missed_agree(struct upgrade_missed *ret, struct host_owner *owner,
                         const struct upgrade_missed_options *o);
/** After the owner has agreed to v: if that replaces a missed module, shows what the node still
 * needs, and asks on a terminal. *ret_lacks: it cannot continue. A status, after a complaint. */
int upgrade_missed_follow_up(struct host_owner *owner, bool *ret_lacks,
                             const struct mk_proposal_view *v,
                             const struct upgrade_missed_options *o);

/* --- withdrawing consent (upgrade_withdraw.c) ------------------------------------------------- */

/** If HASH names a module that the node runs, withdraws consent from it or gives that again.
 * Without HASH it shows the withdrawals. A status, after a complaint. */
int upgrade_withdraw(struct upgrade_missed *ret, struct host_owner *owner,
                     const struct upgrade_missed_options *o, uint32_t timeout_ms);
/** Appends what agreeing to replace that module means, if consent to it is withdrawn. */
void upgrade_put_withdrawal(struct mk_buf *out, const char *config, const struct mk_id *module);
/** Appends a warning if `newer` has the rules of a module of `history` that is withdrawn. */
void upgrade_put_withdrawn_rules(struct mk_buf *out, const char *config, struct mk_ids history,
                                 const struct wasm_module *newer);

#endif
