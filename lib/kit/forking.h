/* forking.h - continues a stored log as a new committee of one. `coalition fork` and `society fork`
 * both use it (docs/how-to/fork.md). The calls block. */
#ifndef KIT_FORKING_H
#define KIT_FORKING_H

#include <coalition/service.h>
#include <internal/stored_files.h>
#include <mosaik/replay.h>

/** One host's copy of a component, replayed to the end of its log. */
struct coa_copy {
    struct mk_replay *replay;
    struct mk_machine *machine;   /* lent from the replay */
    struct mk_stored_files files; /* that coa_copy_continue() has taken along, or missed */
};

/** Replays a component's log below the directory of `from`, and changes nothing there. The host may
 * be running. It applies all entries, also those that the host did not know to be committed, since
 * the lost members may have acknowledged them. Errors as mk_replay_open(). */
int coa_copy_open(struct mk_env *from, struct coa_copy *ret, const struct coa_service *service,
                  const struct coa_start *start, const struct mk_roster *first,
                  const struct mk_trust *trust, struct mk_fault *reterr);
/** The same for the organism of a file, which must state a committee and have a service. */
int coa_copy_open_organism(struct mk_env *from, struct coa_copy *ret,
                           const struct coa_organism_file *file, struct mk_fault *reterr);
/** A zeroed one is fine. */
void coa_copy_close(struct coa_copy *c);

/** Stores the copy below the directory of `to`, as the first state of the organism `next`. That has
 * the same content, and a committee of one. Bit i of `emptied` makes surface i start empty.
 * Afterwards the copy can only be closed. Errors as mk_replay_fork(). */
int coa_copy_continue(struct coa_copy *c, struct mk_env *to, const struct coa_organism_file *next,
                      uint64_t emptied, struct mk_fault *reterr);

#endif
