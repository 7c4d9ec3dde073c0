/* writers.h - honest clients that write to the ledger and wait for certified answers. */
#ifndef SIM_LIARS_WRITERS_H
#define SIM_LIARS_WRITERS_H

#include "audit.h"

#define WRITERS 2u
#define WRITERS_NODE 30u /* of the first */

struct writers;

void writers_key(struct mk_key *ret, unsigned nth);
/** They write from now on, one command at a time each. */
struct writers *writers_new(struct cluster *c, struct audit *a);
void writers_free(struct writers *w);
/** The committee has taken a trust, and their files say so. */
void writers_trust(struct writers *w, const struct mk_trust *trust);
void writers_rest(struct writers *w, bool rest);
/** Runs until each has had new commands certified, on both surfaces; false after ms. */
bool writers_until_certified(struct writers *w, uint64_t ms);
uint64_t writers_certified(const struct writers *w); /* commands, so far */
const char *writers_last_fault(const struct writers *w);

#endif
