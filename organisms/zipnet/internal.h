/* internal.h - what the files of zipnet share. */
#ifndef ORGANISMS_ZIPNET_INTERNAL_H
#define ORGANISMS_ZIPNET_INTERNAL_H

#include "lattice/driver.h"
#include "zipnet/round.h"

/** The aggregate of the present slot, with the partials so far added to its sum. */
#define ZIPNET_SET_TABLE(F, S) \
    F(S, mk_id, aggregate)     \
    F(S, mk_blob, present)     \
    F(S, mk_blob, sum)         \
    F(S, mk_u16, answered) /* bit i: server i, from 1 */
MK_STRUCT_DECLARE(zipnet_set, ZIPNET_SET_TABLE)

#define ZIPNET_MOVES_SEATS 2u /* the revision from which another host may have a server's seat */

#define ZIPNET_SETTINGS_TABLE(F, S)                  \
    F(S, mk_text, seat)  /* its path; empty: none */ \
    F(S, mk_bool, cover) /* this member is also a client that never has a message */
MK_STRUCT_DECLARE(zipnet_settings, ZIPNET_SETTINGS_TABLE)

struct zipnet {
    struct lattice_machine base;
    struct zipnet_content content;
    struct coa_table joins; /* each peer's last Join, so that none is replayed */
    struct coa_table set;   /* at most one zipnet_set */
    uint64_t present, lost; /* for metrics: of the last round, and in total */
    /* For reports, and not part of the state: */
    uint16_t missing;                        /* the servers that the last aggregate waited for */
    struct mk_peer heard[MK_ROSTER_MAX + 1]; /* by seat: who sent its last partial; or zero */
};

/** The cell `round`, lent from a; slot 0 if there is none. s may be NULL. */
struct zipnet_round zipnet_round_of(const struct mk_surfaces *s, struct mk_arena *a);
/** Iterates over the map `clients`; *cursor is zero at first. */
bool zipnet_clients_next(const struct mk_surfaces *s, struct mk_id *cursor,
                         struct mk_peer *ret_peer, struct zipnet_joined *ret);
/** False if the peer is no client. */
bool zipnet_clients_get(const struct mk_surfaces *s, const struct mk_peer *peer,
                        struct zipnet_joined *ret);
/** A server's number, from 1; 0 if the peer is none. */
unsigned zipnet_server_number(const struct zipnet_content *c, const struct mk_peer *peer);
/** The member that has a seat, as far as this node knows; lent from m, or NULL. */
const struct mk_peer *zipnet_seat_holder(const struct zipnet *m, const struct mk_roster *roster,
                                         unsigned seat);
bool zipnet_is_aggregator(const struct zipnet_content *c, const struct mk_peer *peer);

int zipnet_machine_new(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr);
/** The drivers: of a member, and of a replica in either role. */
struct mk_driver *zipnet_server_new(const struct coa_start *s);
struct mk_driver *zipnet_aggregator_new(const struct coa_start *s);
struct mk_driver *zipnet_cover_new(const struct coa_start *s);
extern const struct mk_metric zipnet_metrics[];

#endif /* ORGANISMS_ZIPNET_INTERNAL_H */
