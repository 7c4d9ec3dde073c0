/* survey.h - asking the present members of committees for their status.
 *
 * A file names a committee's first roster, whose members may all have been replaced. A survey
 * starts there and follows later rosters: those that the signed chain proves, and those that a
 * member of an earlier roster names. What any other peer claims is ignored.
 *
 * A member that cannot be dialed, as behind NAT, is asked over a relayed link. Failing that, one
 * that is linked to it passes the question on. Such an answer has only the components that the two
 * share, and names the other one in "through". */
#ifndef MOSAIK_SURVEY_H
#define MOSAIK_SURVEY_H

#include <mosaik/node.h>

#ifdef __cplusplus
extern "C" {
#endif

struct mk_survey;

/** An empty survey; given. n is borrowed. */
struct mk_survey *mk_survey_new(struct mk_network *n);
void mk_survey_free(struct mk_survey *s); /* NULL is fine */
/** Adds the committee of a component; r is copied. Committees are numbered from 0. */
void mk_survey_add(struct mk_survey *s, const struct mk_reference *r);

/** Asks all members at once. Blocks until every member of each newest roster has answered, or
 * timeout_ms have passed; it does not wait for former members. May be called again. */
void mk_survey_ask(struct mk_survey *s, uint32_t timeout_ms);
/** The answer of the i-th member of a committee's newest roster; NULL past the last. Lent until the
 * next mk_survey_ask(). Its address is the peer id alone when no host is known. */
const struct mk_status_answer *mk_survey_member(const struct mk_survey *s, size_t committee,
                                                size_t i);
/** Where to send a request for the i-th member's committee: the address at which it answered, or
 * that of the member through which it did. Lent like the answer; empty past the last. */
struct mk_str mk_survey_route(const struct mk_survey *s, size_t committee, size_t i);
/** The first `max` addresses ("host:port") of a peer's signed entry, and their number; 0 if no
 * entry is known. Lent until the loop is entered again. */
size_t mk_survey_advertised(const struct mk_survey *s, struct mk_str *ret, size_t max,
                            const struct mk_peer *peer);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_SURVEY_H */
