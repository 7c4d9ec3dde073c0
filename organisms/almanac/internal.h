/* internal.h - what the files of Almanac share and nobody else needs. */
#ifndef ORGANISMS_ALMANAC_INTERNAL_H
#define ORGANISMS_ALMANAC_INTERNAL_H

#include "almanac/almanac.h"

#include <coalition/service.h>
#include <mosaik/driver.h>

/** The round of the next tick. It is open once it has an observation. */
struct almanac_round {
    uint64_t seq;
    uint64_t due_ms; /* of the last round that was opened; 0: none was */
    struct almanac_observation seen[MK_ROSTER_MAX]; /* sorted by peer */
    size_t n_seen;
};
const struct almanac_round *almanac_round_of(const struct mk_machine *m);
bool almanac_round_has(const struct almanac_round *r, const struct mk_peer *peer);

int almanac_machine_new(struct mk_machine **ret, const struct coa_start *s,
                        struct mk_fault *reterr);
int almanac_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr);
/** Appends a tick as a line for people. */
void almanac_tick_print(struct mk_buf *out, const struct almanac_tick *t);

extern const struct coa_service almanac_service;
extern const struct coa_command almanac_commands[];
extern const struct mk_metric almanac_metrics[];

#endif
