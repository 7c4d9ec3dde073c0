/* bond_hosts.h - readers and the rosters that succeed a file's (docs/spec/committees.md, "Rosters
 * in time"). Not installed. */
#ifndef INTERNAL_BOND_HOSTS_H
#define INTERNAL_BOND_HOSTS_H

#include <mosaik/network.h>

struct coa_coalition_file;
struct coa_loader;
struct coa_organism_file;
struct mk_proof;

#define COA_HOSTS_FILE "roster.json"

/** If io, which was read from path, is a society or one of its organisms, this sets `hosts` in its
 * organisms' notes from the roster.json beside it. A damaged one only adds a warning. */
void coa_hosts_load(struct coa_coalition_file *io, const char *path, struct coa_loader *loader);
/** The hosts that must have confirmed the chain of a society's organism, given the newest verified
 * roster of its workspace. None while the founder may sign alone. Lent from workspace. */
struct mk_peers coa_later_hosts(const struct coa_organism_file *f,
                                const struct mk_roster *workspace);

/** Replaces the reference's `hosts` (copied) in each open bond to that deployment. A bond forgets
 * what they have not confirmed, and its copies of surfaces start again. */
void mk_network_require_hosts(struct mk_network *n, const struct mk_id *deployment,
                              struct mk_peers hosts);

/** What to do if its later roster may be why nobody serves the bond, followed by "; "; or empty. */
struct mk_fault mk_bond_advice(const struct mk_bond *b);
/** Empty, unless an open or closed bond was served by a roster that this user has seen end, but
 * only through a file in another folder. */
struct mk_fault mk_network_roster_warning(struct mk_network *n);

/** Deletes the changes of that first roster which this user has stored for the folder of `file`.
 * e is a loop without a directory. */
void mk_rosters_forget(struct mk_env *e, struct mk_str file, const struct mk_roster *first);

/** Moves a reference's roster and trust to the newest ones that are stored for this user, and drops
 * its operator if they change. Lent from a. MK_ESTALE: its `hosts` have not confirmed those. */
int mk_reference_advance(struct mk_env *e, struct mk_reference *io, struct mk_arena *a);
/** Compares a proof that mk_proof_check() has accepted with the roster changes that are stored for
 * this user. MK_ESIGNATURE: they show that its signers were no longer the committee. ret_warning
 * is written if only those of a file in another folder show that. */
[[nodiscard]] int mk_proof_check_stored(struct mk_env *e, struct mk_fault *ret_warning,
                                        const struct mk_proof *p, const struct mk_reference *anchor,
                                        struct mk_fault *reterr);

#endif
