/* journaling.h - a host's side of mosaik/journal.h. It is not installed. */
#ifndef INTERNAL_JOURNALING_H
#define INTERNAL_JOURNALING_H

#include <mosaik/node.h>

#define MK_JOURNAL_READERS_MAX 4096u

/** Who may read a journal, besides the members and, unless data is closed, the operator. */
struct mk_journal_readers {
    bool is_public;
    const struct mk_peer *v;
    size_t n;
};

/* --- what a node file says ---------------------------------------------------------------------
 */

enum coa_journal_choice { COA_JOURNAL_UNSTATED, COA_JOURNAL_ON, COA_JOURNAL_OFF };

/** An entry of `journals`. */
struct coa_journal {
    struct mk_str name; /* of the organism */
    enum coa_journal_choice keep;
    struct mk_journal_readers readers;
};

struct coa_journal_settings {
    enum coa_journal_choice
        keep; /* `journal`: for the organisms that have no choice of their own */
    struct coa_journal *v;
    size_t n;
    struct mk_journal_readers wide_readers; /* `journal_readers`, which release 0.7.0 wrote */
};
/** From the file's text, in a; nothing of a key that is invalid. */
struct coa_journal_settings coa_journal_settings_read(struct mk_bytes text, struct mk_arena *a);
/** That organism's entry, or an empty one. Lent from s. */
struct coa_journal coa_journal_of(const struct coa_journal_settings *s, struct mk_str name);
/** The same for a change: it adds a missing entry, in a. Lent until the next call. */
struct coa_journal *coa_journal_edit(struct coa_journal_settings *io, struct mk_str name,
                                     struct mk_arena *a);
/** Adds a reader that is not among them; the list is lent from a. */
void coa_journal_add_reader(struct mk_journal_readers *io, const struct mk_peer *peer,
                            struct mk_arena *a);

/* --- a running node ----------------------------------------------------------------------------
 */

struct mk_journal_options {
    struct mk_journal_readers readers; /* copied */
    /** The owner asked for it, so only the owner deletes it. Otherwise the node does so as soon as
     * the member's machine erases something. */
    bool is_chosen;
};
/** Keeps a journal of a member. Call it in the turn of mk_node_add(), or entries are missed.
 * MK_ENOTFOUND: no such member runs; MK_EIO. */
[[nodiscard]] int mk_node_keep_journal(struct mk_node *n, const struct mk_id *deployment,
                                       const struct mk_journal_options *o, struct mk_fault *reterr);

/** Replaces the readers of one journal, and ends the reads of those who are none any more. Copied.
 */
void mk_node_set_journal_readers(struct mk_node *n, const struct mk_id *deployment,
                                 const struct mk_journal_readers *readers);

/** Does the node's log have a part for that deployment, or with NULL for any? */
bool mk_node_has_stored(struct mk_node *n, const struct mk_id *deployment);

#define MK_JOURNAL_DROPPED_TABLE(F, S) \
    F(S, mk_u64, segments)             \
    F(S, mk_u64, bytes)
MK_STRUCT_DECLARE(mk_journal_dropped, MK_JOURNAL_DROPPED_TABLE)
/** Has the node at "<peer hex>@host:port" delete the oldest segments of an organism's journal, as
 * far as they end before that time. `organism` is its name, or NULL for all journals. owner is the
 * node's own key, which only signs. Blocks. MK_ETIMEDOUT; MK_EUNREACHABLE, also if the node
 * refuses. */
int mk_node_drop_journal(struct mk_network *n, struct mk_journal_dropped *ret,
                         const struct mk_key *owner, struct mk_str address, const char *organism,
                         uint64_t before_ms, uint32_t timeout_ms, struct mk_fault *reterr);

#endif
