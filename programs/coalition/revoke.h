/* revoke.h - `coalition tickets revoke`. */
#ifndef PROGRAMS_REVOKE_H
#define PROGRAMS_REVOKE_H

#include <mosaik/ticket.h>

#define REVOKE_MAX 256u /* --jti of one command */

struct revoke {
    const char *file, *out, *list;
    const char *const *keys;
    unsigned n_keys;
    struct mk_b16 jti[REVOKE_MAX];
    unsigned n_jti;
    unsigned n_verified; /* the first so many are known to be ids of real tickets */
    uint32_t timeout_ms;
    bool offline, replace, json;
};
/** A status. */
int revoke_run(const struct revoke *r);
/** Gives a list that running signers have signed to the members, and waits until those that answer
 * have stored it. A status. */
int revoke_deliver(const struct revoke *r, struct mk_bytes list, uint64_t deadline);

struct mk_issued_list;
/** Prints the result, and warns of each id that may be no ticket's. having: nodes that are known to
 * have the list. records: those of the running signers; NULL: there are none to compare with. */
void revoke_report(const struct revoke *r, uint64_t version, size_t revoked, unsigned having,
                   const struct mk_issued_list *records);

#endif
