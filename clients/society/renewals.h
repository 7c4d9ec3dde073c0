/* renewals.h - which members know the present hosts.
 *
 * A member that has not renewed since the hosts changed would believe the former ones. Each host
 * records the epoch at which a member last renewed with it. The record is only advice for owners,
 * so a missing or damaged one names too many members and stops nothing. */
#ifndef SOCIETY_RENEWALS_H
#define SOCIETY_RENEWALS_H

#include "records.h"

#define SOCIETY_RENEWALS "members.renewed"

struct coa_tool;
struct society_node;

/** A running host's record. All zero is an empty one. */
struct society_renewals {
    uint64_t epoch;
    struct mk_buf peers; /* of struct mk_peer: those that have renewed in that epoch */
    bool unsaved;
};
void society_renewals_open(struct society_renewals *ret, const struct membership *m);
void society_renewals_note(struct society_node *s, const struct mk_peer *member, uint64_t epoch);
/** Writes the record if it has changed. */
void society_renewals_save(struct society_node *s);

/** For a host's directory: notes the members that are behind, and the line to send them. */
void society_renewals_print(struct coa_tool *t, const struct membership *m);

#endif
