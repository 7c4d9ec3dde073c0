/* internal.h - what the files of Almanac share and nobody else needs. */
#ifndef ORGANISMS_ALMANAC_INTERNAL_H
#define ORGANISMS_ALMANAC_INTERNAL_H

#include "almanac/almanac.h"

#include <coalition/service.h>
#include <mosaik/driver.h>

/** The rounds from `next` to before `end` are open. */
struct almanac_rounds {
    uint64_t next, end;
    uint64_t due_ms; /* of the last round that was opened; 0: none was */
    struct almanac_round {
        struct almanac_observation seen[MK_ROSTER_MAX]; /* sorted by peer */
        size_t n;
    } open[ALMANAC_OPEN_MAX]; /* by seq, modulo that; the others are empty */
};
const struct almanac_rounds *almanac_rounds_of(const struct mk_machine *m);
bool almanac_has_observed(const struct almanac_rounds *r, uint64_t seq, const struct mk_peer *peer);

int almanac_machine_new(struct mk_machine **ret, const struct coa_start *s,
                        struct mk_fault *reterr);
int almanac_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr);
/** Appends a tick as a line for people. */
void almanac_tick_print(struct mk_buf *out, const struct almanac_tick *t);

extern const struct coa_service almanac_service;
extern const struct coa_command almanac_commands[];
extern const struct mk_metric almanac_metrics[];

#endif
