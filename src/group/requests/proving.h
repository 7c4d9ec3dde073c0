/* proving.h - answers that wait for their certificates.
 *
 * A client's command is answered in two steps: step one once it is applied, and step two once its
 * result is certified. */
#ifndef GROUP_REQUESTS_PROVING_H
#define GROUP_REQUESTS_PROVING_H

#include "group/parts/parts.h"
#include "group/requests/pending.h"

/** Takes w, whose outcome is o, and answers step two once that is certified. */
void mk_proving_start(struct mk_group *g, struct mk_waiter *w, const struct mk_outcome *o,
                      struct mk_bytes outcome);
void mk_proving_stop(struct mk_group *g, struct mk_waiter *w);   /* it waits no more */
void mk_proving_certified(struct mk_group *g, unsigned surface); /* a newer certificate is there */
void mk_proving_say(struct mk_group *g); /* tells clients that they wait; part of the turn */
uint64_t mk_proving_deadline(const struct mk_group *g);
void mk_proving_init(struct mk_group *g);

#endif
