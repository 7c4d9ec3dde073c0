/* internal.h - what the files of atelier share. */
#ifndef ORGANISMS_ATELIER_INTERNAL_H
#define ORGANISMS_ATELIER_INTERNAL_H

#include "atelier/list.h"
#include "lattice/backlog.h"
#include "lattice/driver.h"

struct atelier {
    struct lattice_machine base;
    struct atelier_content content;
    struct coa_table list; /* one row, while a slot is under way */
    struct coa_table votes;
    uint64_t invalid, disagreed; /* for metrics */
    struct coa_table routed;     /* one row, once the slot's legs are taken */
};
/** Of the present slot; empty before its first input. */
struct atelier_list atelier_list_of(const struct atelier *m);
/** Does it take offer's `routed`, and lack that of the present slot? */
bool atelier_wants_legs(const struct atelier *m);

int atelier_machine_new(struct mk_machine **ret, const struct coa_start *s,
                        struct mk_fault *reterr);
int atelier_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr);
extern const struct mk_metric atelier_metrics[];
int atelier_command_bid(struct coa_tool *t);

#endif /* ORGANISMS_ATELIER_INTERNAL_H */
