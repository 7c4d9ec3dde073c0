/* rotate_draft.h - the new file that `rotate --add`, `--remove`, `--admit` and `--exclude` write.
 *
 * The old files are copied to DIR/old, and the new ones go to DIR/new. A later run uses those, so
 * it does not matter that OLD has changed by then. Functions return an exit status. */
#ifndef PROGRAMS_ROTATE_DRAFT_H
#define PROGRAMS_ROTATE_DRAFT_H

#include "rotation/rotation.h"
#include "rotation/texts.h"

#define DRAFT_REPEATS_MAX 256u

struct draft_words {
    const char *v[DRAFT_REPEATS_MAX + 1];
    unsigned n;
};

struct rotate_draft {
    struct draft_words add, remove, admit, exclude;
    const char *component;
    bool listed;     /* the list of peers moves into the log */
    const char *map; /* likewise, and the ACL gains the clause `map` with this name; or NULL */
    /* private */
    struct mk_str given; /* an organism file as NEW, if the draft starts from that; else empty */
    struct mk_opt_peer former_operator; /* in the old file of that organism */
    struct rotation_bundle files;       /* not saved yet */
    struct mk_str request;
    struct mk_arena arena;
};

/** Do the options ask for a new file? Ends the program if they do not fit together. */
bool draft_is_wanted(const struct rotate_draft *d);
/** Is the change `--admit all` alone? Even a listed organism needs a rotation for that. */
bool draft_admits_all(const struct rotate_draft *d);
/** Does the rotation use DIR/new? Valid after draft_open(). */
bool draft_writes_new(const struct rotate_draft *d);
/** A peer id, a contact, or the name of a known host. MK_EINVALID. */
[[nodiscard]] int draft_read_peer(struct mk_peer *ret, struct coa_contacts known, const char *word,
                                  struct mk_fault *reterr);
/** Reads the old files into d->files, and makes the new ones if they are wanted. It writes nothing.
 */
int draft_make(struct rotate_draft *d, const struct rotation_options *o);

/* --- draft_folder.c --------------------------------------------------------------------------- */

/** It is for a proposal, and where OLD is a node, unless an earlier release began the rotation. */
bool draft_is_used(struct rotate_draft *d, const struct rotation_options *o);
/** Points io at the files of an earlier run, or else at a new draft in memory. A hand-written NEW
 * is copied only if it needs a draft. It asks the committees for their members, and writes nothing.
 */
int draft_open(struct rotate_draft *d, struct rotation_options *io);
/** Writes a new draft into the folder, and points io at that. */
[[nodiscard]] int draft_save(struct rotate_draft *d, struct rotation_options *io);
void draft_done(struct rotate_draft *d);

#endif
