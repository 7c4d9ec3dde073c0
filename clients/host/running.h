/* running.h - what a node does besides its committees' work: it starts the components of its file
 * and of its releases, gets their code, and carries out proposals.
 *
 *     running_open(), running_begin()
 *     repeat: run the loop until running_is_due(), for at most RUNNING_ROUND_MS; running_work()
 *     running_close(), mk_node_close(), running_done()
 *
 * Call none of them from the loop, since they may run it. */
#ifndef HOST_RUNNING_H
#define HOST_RUNNING_H

#include "host/components.h"
#include "host/node_journal.h"
#include "host/node_proposals.h"
#include "host/node_tickets.h"
#include "host/program/program.h"
#include "host/successors.h"

#include <internal/budgets.h>

#define RUNNING_ROUND_MS 2000u

/** Set the fields up to `program`, which are borrowed, and zero the rest. */
struct running {
    struct host_io *io;
    struct mk_env *loop;
    struct mk_node *node;
    const char *config;
    struct coa_node_file *file; /* releases change its `tickets` */
    const struct mk_key *key;
    struct node_tickets *tickets;
    bool found, join; /* as in mk_component_options; files in the node's directory also set them */
    /** `coalition host agree` for this node: in the log, and with an absolute path for its page. */
    const char *agree_command, *page_agree_command;
    /** Sees each component before it is added, and may refuse it. May be NULL. */
    int (*adding)(void *arg, const struct mk_component_options *o, struct mk_fault *reterr);
    /** The node must end. */
    void (*failed)(void *arg, const char *why);
    void *arg;
    struct program_node program; /* set its `command`, and watch its `must_restart` */

    struct component_use use;
    struct releases *releases;
    struct upgrade_members *upgrades;
    struct mk_id outline; /* see node_outline_refresh() */
    struct node_proposals *proposals;
    struct node_code *code;
    struct successors successors;
    size_t n_unread; /* entries of the node file that were left out for a missing module */
    struct mk_issuer_signer *signers[MK_ISSUER_ROOTS_MAX];
    unsigned n_signers;
    const char *found_mark; /* NULL: there is none */
    struct mk_arena arena;
    struct coa_budgets budgets;
    struct node_journal journal;
};

/** Starts the components of the node file. Fails as each_component() and mk_node_add() do; close it
 * in that case too. */
int running_open(struct running *r, struct mk_fault *reterr);
/** Starts those of the releases, and accepts proposals from now on. */
void running_begin(struct running *r);
bool running_is_due(const struct running *r);
void running_work(struct running *r);
/** Both are safe if r is all zero, as it is afterwards. */
void running_close(struct running *r);
void running_done(struct running *r);

/** The path of a file in a node's `dir` that stands for --found until the node is first ready. It
 * lies with the data, so a node that has lost its disk never founds a committee again. */
const char *host_found_mark(struct mk_arena *arena, const char *dir);

#endif
