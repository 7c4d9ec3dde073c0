/* hidden.h - the part of a courier (courier.h) that rents without speaking to the module. Requests
 * leave through a zipnet, and all answers are read from surfaces that are followed whole. */
#ifndef CLIENTS_COMPUTE_HIDDEN_H
#define CLIENTS_COMPUTE_HIDDEN_H

#include "compute/courier.h"
#include "zipnet/client.h"

struct compute_hidden;

/** All borrowed, except the clock. maps: the module's first three surfaces. */
struct compute_hidden *compute_hidden_open(const struct compute_client *client,
                                           struct mk_map *const *maps,
                                           struct zipnet_client *shuffle,
                                           const struct lattice_clock *clock);
/** NULL is fine. */
void compute_hidden_close(struct compute_hidden *h);
/** As compute_courier_request(). */
int compute_hidden_send(struct compute_hidden *h, const struct compute_hidden_request *r,
                        struct mk_fault *reterr);
/** A grant's phase and provider, in place of a query. False: the maps have not arrived yet. */
bool compute_hidden_job(const struct compute_hidden *h, struct compute_job *ret,
                        const struct mk_id *grant);

#endif
