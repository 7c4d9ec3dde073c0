/* senders.h - real clients that send jobs, and pass each answer to the checker (outcomes.h). */
#ifndef SIM_SKIPS_SENDERS_H
#define SIM_SKIPS_SENDERS_H

#include "cluster.h"

#define SENDERS 2u
#define SENDERS_NODE 12u /* of the first */

struct senders;

struct senders *senders_new(struct cluster *c, uint32_t timeout_ms);
void senders_free(struct senders *s); /* before the cluster */

/** Jobs that one sender gets in one moment share an entry, where a minority may lie. Under the
 * default trust, the first answer is taken unless `certified`. */
void senders_send(struct senders *s, unsigned sender, uint32_t job, bool certified);
/** Only under the default trust, where the answer counts as acknowledged. Returns a job's number.
 */
uint32_t senders_query(struct senders *s, unsigned sender);
/** Has that job's call ended, in whichever way? */
bool senders_has_ended(const struct senders *s, uint32_t job);
bool senders_was_answered(const struct senders *s, uint32_t job);
/** Why that job's call failed or was refused; "": it was not. */
const char *senders_fault(const struct senders *s, uint32_t job);
const char *senders_last_fault(const struct senders *s);

#endif
