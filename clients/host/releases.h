/* releases.h - the folders of `coalition rotate` that a host has put into its node's `releases`.
 *
 * Copying one there is the host's consent to run the deployments that name its key. Each takes the
 * settings of the component that it replaces. What the node file lists itself stays as listed. */
#ifndef HOST_RELEASES_H
#define HOST_RELEASES_H

#include "host/components.h"

struct releases;
struct rotation_release;

/** All borrowed. peer NULL: deployments count whoever their members are. Given. */
struct releases *releases_new(struct host_io *io, const char *config,
                              const struct coa_node_file *file, const struct mk_peer *peer);
/** After its components have closed. NULL is fine. */
void releases_free(struct releases *r);

/** Reads the releases that are new or have changed. A broken one is reported once and skipped. */
void releases_scan(struct releases *r);
/** The same, without reports. */
void releases_scan_quietly(struct releases *r);
/** The manifest of the i-th release that can be used, oldest first, and its folder as seen from the
 * node file; both lent. NULL past the last. */
const struct rotation_release *releases_get(const struct releases *r, const char **ret_folder,
                                            size_t i);
/** Points io->tickets at the node's own tickets and those of the releases; lent until the next
 * call. Returns whether the list has changed. */
bool releases_tickets(struct releases *r, struct coa_node_file *io);
/** From now on, a deployment for which may_start is false waits until releases_resume(). */
void releases_set_gate(struct releases *r,
                       bool (*may_start)(void *arg, const struct coa_node_component *c), void *arg);
/** The next releases_start() asks again for those that wait. */
void releases_resume(struct releases *r);
/** each_component() for the deployments that were not started yet. It tries all of them, and
 * returns the last error. */
int releases_start(struct releases *r, struct component_use use, struct mk_fault *reterr);
/** each_component() for one deployment that has been started, by the node file or by a release.
 * MK_ENOTFOUND. */
int releases_use_again(struct releases *r, const struct mk_id *deployment, struct component_use use,
                       struct mk_fault *reterr);
/** Within `use` of those two: the deployment whose state the component takes over. r may be NULL.
 */
struct mk_opt_id releases_predecessor(const struct releases *r);
/** Reports the cards of each replaced Atlas to its successor (atlas/earlier.h). */
void releases_carry_cards(struct releases *r, struct mk_node *node);
/** Frees the retired copies whose data is kept elsewhere (internal/freed.h). */
void releases_free_retired(struct releases *r, struct mk_node *node);
/** Was a component started from a release that permits founding, and is it not marked yet? */
bool releases_may_found(const struct releases *r);
/** Call it when all components are founded. No later start founds them again, even if the copy
 * that withdraws the permission never arrives. */
void releases_mark_founded(struct releases *r);

#endif
