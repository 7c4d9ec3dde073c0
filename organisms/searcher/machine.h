/* machine.h - a searcher's books, as its driver reads them. */
#ifndef ORGANISMS_SEARCHER_MACHINE_H
#define ORGANISMS_SEARCHER_MACHINE_H

#include "lattice/machine.h"
#include "searcher/searcher.h"
#include "span/map.h"

#define SEARCHER_STAKES_MAX 8192u  /* more than a day of bids, at 12 s */
#define SEARCHER_REORG_SLOTS 128u  /* for so long a final report can still become Reorged */
#define SEARCHER_REFUND_SLOTS 256u /* after so many, tally has refunded a slot or given it up */

/** A bid whose report may still change. */
#define SEARCHER_STAKE_TABLE(F, S) \
    F(S, mk_u64, slot)             \
    F(S, mk_id, bid)               \
    F(S, mk_bool, landed)          \
    F(S, mk_bool, final)
MK_STRUCT_DECLARE(searcher_stake, SEARCHER_STAKE_TABLE)

struct searcher_machine {
    struct lattice_machine base;
    struct searcher_content content;
    struct searcher_summary last;
    struct mk_opt_peer observer;    /* of the last slot; from revision 2, under majority trust */
    struct coa_table stakes, gains; /* by slot */
    struct society_map outcomes, fills;
};

int searcher_machine_new(struct mk_machine **ret, const struct coa_start *s,
                         struct mk_fault *reterr);
/** Has a member that is no longer on the roster left the books far ahead of this slot? Observing
 * the slot then takes them back to it. roster may be NULL. */
bool searcher_rewinds(const struct searcher_machine *m, const struct mk_roster *roster,
                      uint64_t slot);
/** Would the machine take it? A slot is observed again on another parent, or once its pool came. */
bool searcher_observation_is_new(const struct searcher_machine *m, const struct mk_roster *roster,
                                 const struct searcher_observation *o);
/** Have the slots before this one lost more than the content allows? */
bool searcher_loss_reached(const struct searcher_machine *m, uint64_t slot);
/** Did that slot's trade go through the shuffle? It then lands in the slot after. */
bool searcher_is_shuffled(const struct searcher_machine *m, const struct mk_surfaces *s,
                          uint64_t slot);
/** Appends a slot's key in `outcomes`. */
void searcher_put_outcome_key(struct mk_buf *out, const struct searcher_machine *m, uint64_t slot);
/** False: the slot has no report. */
bool searcher_report_find(struct searcher_report *ret, const struct searcher_machine *m,
                          const struct mk_surfaces *s, uint64_t slot);

#endif /* ORGANISMS_SEARCHER_MACHINE_H */
