/* recovery_text.h - what the members of a stopped committee still have, and what a recovery from
 * one of them would keep and lose. */
#ifndef PROGRAMS_NODE_RECOVERY_TEXT_H
#define PROGRAMS_NODE_RECOVERY_TEXT_H

#include "health.h"
#include "host/recovery_kind.h"
#include "proposal_texts.h"

/** The committees of a node, as their members report them. All zero is valid. */
struct recovery_survey {
    struct mk_network *network;
    struct mk_survey *survey;
    struct mk_id deployments[MK_PROPOSAL_COMMITTEES_MAX];
    size_t n;
};

/** Asks the members of those of the committees that the node runs. It blocks, and may be repeated
 * with the same committees. Always end with recovery_survey_done(). */
int recovery_survey_ask(struct recovery_survey *io, const struct proposal_site *s,
                        struct mk_proposal_committees committees, struct mk_fault *reterr);
/** *ret is given: health_done(). It has no members if the node does not run that committee. */
void recovery_survey_read(const struct recovery_survey *r, struct health *ret,
                          const struct proposal_site *s, const struct mk_id *deployment);
void recovery_survey_done(struct recovery_survey *r);

/** Appends whole lines on what h keeps and loses. MK_ESTALE: it cannot be made as it is. */
int recovery_put_text(const struct recovery_survey *r, struct mk_buf *lines,
                      const struct proposal_site *s, const struct mk_proposal_header *h,
                      struct mk_fault *reterr);

#endif
