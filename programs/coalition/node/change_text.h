/* change_text.h - what a change of hosts means, for the commands that show one. */
#ifndef PROGRAMS_NODE_CHANGE_TEXT_H
#define PROGRAMS_NODE_CHANGE_TEXT_H

#include "host/host_change.h"
#include "proposal_texts.h"

#include <internal/tolerance.h>

/** What a committee tolerates after c, which adds a host to it, removes one, or both. */
struct mk_tolerance host_change_tolerance(const struct host_change *c, struct coa_choices choices,
                                          const struct mk_tolerance *now, bool adds, bool removes);
/** The same for the i-th committee of h, by s->status. False: h does not change it. */
bool host_change_effect(const struct proposal_site *s, struct mk_tolerance *ret_now,
                        struct mk_tolerance *ret_next, const struct mk_proposal_header *h,
                        size_t i);
/** Appends that for all its committees, as lines. */
void host_change_put_effects(const struct proposal_site *s, struct mk_buf *out,
                             const struct mk_proposal_header *h);

/** Finds a host by its name, or its peer id or the start of that. A status, after a complaint. */
int host_change_find(struct mk_peer *ret, const char *word, struct coa_contacts names,
                     struct mk_peers members);
/** Does the word have the form of a key's first digits? */
bool host_change_may_be_key(const char *word);
/** Appends what the services of h's committees will do besides. MK_EREFUSED: one cannot follow. */
int host_change_put_services(const struct proposal_site *s, struct mk_buf *out,
                             const struct mk_proposal_header *h, struct mk_fault *reterr);

#endif
