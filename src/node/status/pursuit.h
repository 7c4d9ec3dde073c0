/* pursuit.h - what has become of a surveyed committee's deployment (internal/following.h). A second
 * bond follows its state, and asks for its tombstone. */
#ifndef NODE_STATUS_PURSUIT_H
#define NODE_STATUS_PURSUIT_H

#include "node/network.h"

/** All zero pursues nothing. */
struct mk_pursuit {
    struct mk_bond *bond;
    struct mk_id asked; /* the deployment whose members were asked */
    unsigned n_asked;
};

void mk_pursuit_open(struct mk_pursuit *ret, struct mk_network *n, const struct mk_reference *r);
/** Asks the members that have been linked since. Returns whether no answer is outstanding. */
bool mk_pursuit_poll(struct mk_pursuit *p);
/** As mk_survey_leads_to(). */
bool mk_pursuit_leads_to(const struct mk_pursuit *p, const struct mk_reference *r);
/** The i-th peer that may have later files: linked peers, then strangers. */
bool mk_pursuit_source(const struct mk_pursuit *p, struct mk_opt_peer *ret, size_t i);
/** As mk_survey_handshake(). */
int mk_pursuit_handshake(const struct mk_pursuit *p, struct mk_buf *out, const struct mk_peer *from,
                         uint32_t timeout_ms);

#endif
