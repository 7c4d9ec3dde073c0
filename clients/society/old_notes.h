/* old_notes.h - the hosts move former members' replaced and deleted notes to the archive.
 *
 * Only its author's writes remove such a version early, so without this a former member or many
 * finished jobs could fill the notes for 90 days. Each host archives a batch and then reports it.
 * The committee drops what a quorum has reported (docs/spec/notes.md). */
#ifndef SOCIETY_OLD_NOTES_H
#define SOCIETY_OLD_NOTES_H

#include "archive.h"

struct society_node;

struct society_notes_batch {
    const struct mk_authored_version *v[MK_AUTHORED_ARCHIVED_MAX]; /* lent from the versions */
    size_t n;
};
/** The next versions to archive, oldest first: those of members whose removal asked for it, and
 * while the notes are over two thirds full, those of any key that is not a member. */
void society_old_notes_choose(struct society_notes_batch *ret, const struct mk_authored *versions,
                              const struct membership_list *l, uint64_t now_s);

/** A host's progress. It starts as all zero. */
struct society_old_notes {
    struct mk_id archived[MK_AUTHORED_ARCHIVED_MAX]; /* the hashes of the last batch's versions */
    size_t n;
    uint64_t report_ns;            /* when that batch is next reported */
    uint64_t map, list, search_ns; /* with no batch, it looks again once one of these has passed */
    struct mk_hosted_watch *watch;
};
void society_old_notes_open(struct society_node *s);
void society_old_notes_close(struct society_node *s);
/** Takes the step that is due. It blocks. */
int society_old_notes_work(struct society_node *s, struct mk_fault *reterr);

#endif
