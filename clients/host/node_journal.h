/* node_journal.h - which members of a node keep a journal, and who may read each.
 *
 * The node file decides. Where it says nothing, an organism has a journal unless its service is
 * included, and so documents its own limits, or its file declares only collections, which lose
 * nothing. A society promises that erased texts leave its disks, so its own organisms have none.
 *
 * Release 0.7.0 had no such default, and one list of readers for the whole node. So a node's first
 * start under a later release stores the names of the *earlier* organisms, which already have data
 * there, or of all if its file has that list. They get no journal by default, and that list applies
 * only to them. The node file stays as it is, since a node may be unable to write it, and may go
 * back to 0.7.0. */
#ifndef HOST_NODE_JOURNAL_H
#define HOST_NODE_JOURNAL_H

#include "host/present.h"

#include <internal/journaling.h>
#include <internal/vec.h>

#define NODE_JOURNAL_EARLIER_FILE                                   \
    "earlier-organisms" /* in the node's `dir`; a name on each line \
                         */

/* --- what a node's directory says --------------------------------------------------------------
 */

struct node_journals {
    /** The node-wide readers have been moved to the earlier organisms. */
    struct coa_journal_settings stated;
    struct coa_names earlier;
    bool is_society;
    /** Why the node-wide readers may have organisms that `stated` lacks; NULL: they have none. A
     * node file that was written from `stated` would then lose them. */
    const char *unconverted;
};

/** Of the node file `config`, which may be missing. The node need not run. Lent from a. */
struct node_journals node_journals_load(struct host_io *io, const char *config, struct mk_arena *a);
/** Does that node keep a journal of the component, from its next start on? */
bool node_journals_cover(const struct node_journals *j, const struct present_component *c);
/** What the node of p keeps of one of its components: whether it has a journal, and each stream's
 * retention. The sentence is like that of coa_choices_put_kept(). Lent from a. */
const char *node_journals_describe(const struct present *p, const struct present_component *c,
                                   struct mk_arena *a);

/* --- a running node ----------------------------------------------------------------------------
 */

struct node_journal_member {
    struct mk_id deployment;
    struct mk_str name;
    bool is_chosen; /* as in mk_journal_options */
};

/** All zero is a node that has not been opened. */
struct node_journal {
    struct host_io *io;
    const char *config;
    struct node_journals at_start;
    struct coa_journal_settings now; /* for the readers */
    struct mk_id text;               /* the hash of the file that `now` is from */
    bool has_wide_readers;
    MK_VEC(struct node_journal_member) members; /* that keep one */
    struct mk_arena arena, now_arena;
};

/** Call it before any member is added. text is that of the node file `config`, and dir is its
 * `dir`. io and config are borrowed. */
void node_journal_open(struct node_journal *ret, struct host_io *io, struct mk_node *node,
                       const char *config, const char *dir, struct mk_bytes text);
/** Call it in the turn in which o was added. It logs why a journal cannot be kept. */
void node_journal_keep(struct node_journal *j, struct mk_node *node,
                       const struct mk_component_options *o);
/** Applies the readers that the node file has now, and its wish for a journal that was a default.
 */
void node_journal_follow(struct node_journal *j, struct mk_node *node);
void node_journal_done(struct node_journal *j);

#endif
