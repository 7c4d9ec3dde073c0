/* audit.h - the checkers of a committee with liars (docs/development/simulation.md, "Liars").
 *
 * The audit sees every signature that an honest member makes, whether it is delivered or not, and
 * assumes that the liars sign everything. It counts quorums itself, and calls none of the product's
 * verifiers. A violation ends the process. */
#ifndef SIM_LIARS_AUDIT_H
#define SIM_LIARS_AUDIT_H

#include "cluster.h"

struct audit;

/** liars: bits of members. may_fork: they are enough to fork, so forks are only counted. */
struct audit *audit_new(struct cluster *c, unsigned liars, bool may_fork);
void audit_free(struct audit *a);

/** A command that `sender` is about to sign: returns its serial number. It may be applied once in
 * a history, before end_ms. With an end of 0 it never may, as that of a stranger. */
uint64_t audit_command(struct audit *a, const struct mk_peer *sender, uint64_t end_ms);
/** The member crashes while it stores a step of a removal. A confirmation leaves only after that.
 */
void audit_lose_confirmation(struct audit *a, unsigned member);
/** The owners want the roster of these bits. */
void audit_allow_roster(struct audit *a, unsigned members);

/** A member has applied an entry. */
void audit_applied(struct audit *a, const struct process *p);
/** A client was told that its command is certified. */
void audit_acknowledged(struct audit *a, uint64_t serial);
/** No honest member has erased its log. On Simplex none has stopped either. */
void audit_check_disks(const struct audit *a);
/** Every acknowledged command is in the history that is certified last. */
void audit_check_kept(const struct audit *a);

/** Could the liars show certificates of two histories? */
bool audit_forked(const struct audit *a);
/** How many heads have, with the liars' signatures, a quorum. */
uint64_t audit_certificates(const struct audit *a);
/** The bits of the newest roster that has its quorums. */
unsigned audit_roster(const struct audit *a);
unsigned audit_quorum(const struct audit *a); /* of that roster */
uint64_t audit_epoch(const struct audit *a);

/** What an honest member has signed, which the liars are assumed to learn. */
struct audit_news {
    unsigned member;
    bool is_head;
    struct mk_head head;
    struct mk_log_point point;
};
/** The oldest that was not taken yet; false: there is none. */
bool audit_take_news(struct audit *a, struct audit_news *ret);

#endif
