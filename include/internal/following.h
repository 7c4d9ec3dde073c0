/* following.h - from an old handshake to what runs now (spec/committees.md, "Following a
 * handshake"). It is not installed. */
#ifndef INTERNAL_FOLLOWING_H
#define INTERNAL_FOLLOWING_H

#include <mosaik/survey.h>

#define MK_ADVICE_FOLLOW "get the present handshake with `coalition handshake FILE --follow -o DIR`"

/** Does no member serve the bond, and is it proven that its deployment has retired? Its status
 * then names the successor. */
bool mk_bond_has_ended(const struct mk_bond *b);
/** The deployment that its own marker names, if that is proven in the same way. */
struct mk_opt_id mk_bond_ended_for(const struct mk_bond *b);

/* --- surveys; results are lent until the loop runs again -------------------------------------- */

enum mk_following {
    MK_FOLLOW_NEVER,
    MK_FOLLOW_IF_GONE, /* once no member that answers runs the reference's deployment */
    MK_FOLLOW_ALWAYS,
};
/** Committees that are added from now on give way to the successor that has their state. One that
 * has retired otherwise is left without members, and its health says why. */
void mk_survey_follow(struct mk_survey *s, enum mk_following when);
/** Begins at a roster that the caller trusts, such as that of its own node. */
void mk_survey_know_roster(struct mk_survey *s, size_t committee, const struct mk_roster *roster);
/** Has it given way? Then *io gets the successor's deployment, first roster and trust. */
bool mk_survey_moved(const struct mk_survey *s, size_t committee, struct mk_reference *io);
/** What has become of one that has retired otherwise; else NULL. */
const char *mk_survey_ended(const struct mk_survey *s, size_t committee);
/** For a caller that runs the loop itself, instead of mk_survey_ask(). The first asks the members
 * for later rosters and successors. The second gives the newest roster that the signed chain
 * proves, whatever members report, and its deployment; NULL: none is known. Neither blocks. */
void mk_survey_doubt(struct mk_survey *s);
const struct mk_roster *mk_survey_certified(struct mk_survey *s, struct mk_id *ret_deployment,
                                            size_t committee);
/** Does the signed chain end at that deployment and first roster, with no higher trust? */
bool mk_survey_leads_to(const struct mk_survey *s, size_t committee, const struct mk_reference *r);
/** Asks the i-th source for the handshake of the deployment at which the chain ends, and appends
 * it unverified. The members come first, in their order. Blocks. MK_ENOTFOUND: past the last
 * source. MK_EUNREACHABLE: it gives none. */
int mk_survey_handshake(struct mk_survey *s, struct mk_buf *out, size_t committee, size_t i,
                        uint32_t timeout_ms);

/* --- nodes ------------------------------------------------------------------------------------ */

/** Has somebody asked for the handshake of a deployment that runs here? */
bool mk_node_wants_handshake(struct mk_node *n, struct mk_id *ret_deployment);
/** Answers that; text is copied. Empty: it is not given out. */
void mk_node_offer_handshake(struct mk_node *n, struct mk_bytes text);
/** The node's files have changed. */
void mk_node_drop_handshakes(struct mk_node *n);

#endif
