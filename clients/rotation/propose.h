/* propose.h - the operator's own proposal, as propose*.c and withdraw.c share it. */
#ifndef ROTATION_PROPOSE_H
#define ROTATION_PROPOSE_H

#include "rotation/internal.h"

#define ROTATION_PROPOSAL_REQUEST_MS 10000u

struct rotation_proposal {
    struct mk_proposal_record record;
    struct mk_id hash;
    struct rotation_terms terms;
    struct mk_bytes content, update; /* that the record names */
    bool has_no_folder;              /* it was fetched from the members */
};

/** Signs a new r->proposal, and writes it to the folder. MK_ELIMIT: it is too large. */
int rotation_create_proposal(struct rotation *r);
/** Plans again if the terms keep or drop state and the operator has not chosen. */
int rotation_plan_as_proposed(struct rotation *r, const struct rotation_terms *terms);
bool rotation_proposal_is_cancelled(const struct mk_proposal_record *record);
/** Signs the next update of r->proposal, and waits until a member takes it. */
int rotation_send_update(struct rotation *r, struct mk_bytes update, bool cancels);

#endif
