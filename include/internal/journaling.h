/* journaling.h - a host's side of mosaik/journal.h. It is not installed. */
#ifndef INTERNAL_JOURNALING_H
#define INTERNAL_JOURNALING_H

#include <mosaik/node.h>

#define MK_JOURNAL_READERS_MAX 4096u

/** Who may read a node's journals, besides the members and, unless data is closed, the operator. */
struct mk_journal_readers {
    bool is_public;
    const struct mk_peer *v;
    size_t n;
};

/** What a node file says of journals. */
struct coa_journal_settings {
    bool is_kept;
    struct mk_journal_readers readers;
};
/** From the file's text, in a; nothing of a key that is invalid. */
struct coa_journal_settings coa_journal_settings_read(struct mk_bytes text, struct mk_arena *a);

/** Keeps a journal of a member. Call it in the turn of mk_node_add(), or entries are missed.
 * readers is copied, and holds for the whole node. MK_ENOTFOUND: no such member runs; MK_EIO. */
[[nodiscard]] int mk_node_keep_journal(struct mk_node *n, const struct mk_id *deployment,
                                       const struct mk_journal_readers *readers,
                                       struct mk_fault *reterr);

/** Replaces the readers, and ends the reads of those who are none any more. Copied. */
void mk_node_set_journal_readers(struct mk_node *n, const struct mk_journal_readers *readers);

#define MK_JOURNAL_DROPPED_TABLE(F, S) \
    F(S, mk_u64, segments)             \
    F(S, mk_u64, bytes)
MK_STRUCT_DECLARE(mk_journal_dropped, MK_JOURNAL_DROPPED_TABLE)
/** Has the node at "<peer hex>@host:port" delete the oldest segments of its journals, as far as
 * they end before that time. owner is the node's own key, which only signs. Blocks. MK_ETIMEDOUT;
 * MK_EUNREACHABLE, also if the node refuses. */
int mk_node_drop_journal(struct mk_network *n, struct mk_journal_dropped *ret,
                         const struct mk_key *owner, struct mk_str address, uint64_t before_ms,
                         uint32_t timeout_ms, struct mk_fault *reterr);

#endif
