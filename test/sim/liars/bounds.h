/* bounds.h - what Simplex promises an honest member beside liars, once delays are bounded. */
#ifndef SIM_LIARS_BOUNDS_H
#define SIM_LIARS_BOUNDS_H

#include "audit.h"

#define BOUNDS_SNAPSHOT_ENTRIES 128u /* the setting that the bounds assume, at most */

/** The most that was seen. Exceeding a bound is a violation. */
struct peaks {
    uint64_t views_to_certify, ms_to_certify;
    uint64_t views, block_bytes, entries, disk_bytes; /* that one member keeps */
    uint64_t bound_by_time; /* inputs that needed more views, but a snapshot too */
};

/** The member submits a command, and must hold its certificate within 2n views, or within
 * promised_ms if one of the `honest` members (as bits) installs a snapshot meanwhile. false: it
 * has none after ms. */
bool bounds_check_input(struct cluster *c, struct audit *a, unsigned honest, unsigned member,
                        uint64_t promised_ms, uint64_t ms, struct peaks *io);
void bounds_check_space(struct cluster *c, unsigned member, struct peaks *io);

#endif
