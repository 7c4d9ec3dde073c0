/* trust.h - how far the members of a committee must trust each other (docs/explanation/trust.md).
 *
 * Under trust = "majority" a minority may lie, and gets nothing false certified. Under
 * trust = "all" every member must be honest. That page says how many liars can fork or stop a
 * committee. The trust enters no id. Everything here is pure, so machines may call it. */
#ifndef MOSAIK_TRUST_H
#define MOSAIK_TRUST_H

#include <mosaik/roster.h>

#ifdef __cplusplus
extern "C" {
#endif

enum mk_trust_rule {
    MK_TRUST_ALL = 0,        /* every member is honest; a majority signs */
    MK_TRUST_MAJORITY = 1,   /* a minority may lie; a majority signs */
    MK_TRUST_TWO_THIRDS = 2, /* the same, and two thirds sign */
};

#define MK_TRUST_MEMBERS_MIN 3u /* of a roster under any rule but MK_TRUST_ALL */

/** All zero is MK_TRUST_ALL. Epochs before `since` are under MK_TRUST_ALL. */
#define MK_TRUST_TABLE(F, S)                     \
    F(S, mk_u8, rule)   /* enum mk_trust_rule */ \
    F(S, mk_u64, since) /* 1: from the founding; 0 with MK_TRUST_ALL */
MK_STRUCT_DECLARE(mk_trust, MK_TRUST_TABLE)

/** Whether a minority may lie in that epoch. t may be NULL here and below: MK_TRUST_ALL. */
bool mk_trust_tolerates_liars(const struct mk_trust *t, uint64_t epoch);
/** How many members of r sign a certificate or a roster change. */
size_t mk_trust_quorum(const struct mk_trust *t, const struct mk_roster *r);
/** How many members of r must lie to get something certified that the machine's rules and the
 * writers' commands do not give. So among that many, one is honest. */
size_t mk_trust_to_forge(const struct mk_trust *t, const struct mk_roster *r);
/** How many must lie, run twice or forget their disk to get two lawful histories certified. */
size_t mk_trust_to_fork(const struct mk_trust *t, const struct mk_roster *r);

/** Would somebody who knows `known` lose anything by `offered`: a lower rule, or a later epoch? */
bool mk_trust_lowers(const struct mk_trust *known, const struct mk_trust *offered);
/** The higher rule, from the earlier epoch: it lowers neither. */
struct mk_trust mk_trust_join(const struct mk_trust *a, const struct mk_trust *b);
/** "all", "majority" or "two-thirds". */
const char *mk_trust_name(const struct mk_trust *t);
/** Appends the lines that state t in a file, beside `committee`; none for MK_TRUST_ALL. */
void mk_trust_put_toml(struct mk_buf *out, const struct mk_trust *t);

/** mk_roster_change_check(), where each of the two rosters signs with the quorum of its own epoch.
 * The change by which a committee takes the trust says so, and raises *io. */
MK_NODISCARD int mk_trust_check_change(struct mk_trust *io, const struct mk_roster_change *change,
                                       const struct mk_roster *old, struct mk_fault *reterr);

/** What the owners sign to recover a committee (node.h). A member that loses its disk draws another
 * Raft id, so their signatures are of no use after a later loss. */
#define MK_RECOVERY_TABLE(F, S)                                 \
    F(S, mk_id, deployment)                                     \
    F(S, mk_peer, survivor)     /* whose log it goes on from */ \
    F(S, mk_raft_ids, raft_ids) /* of the members' present disks, in roster order */
MK_STRUCT_DECLARE(mk_recovery, MK_RECOVERY_TABLE)
/** Appends "mosaik.recover.v1" || pc(Recovery). */
void mk_recovery_message(struct mk_buf *out, const struct mk_recovery *r);
/** Appends what is signed to propose a roster and to take the rule with it:
 * "mosaik.roster.trust.v1" || u8 rule || pc(Roster). With MK_TRUST_ALL, mk_proposal_message(). */
void mk_trust_proposal_message(struct mk_buf *out, const struct mk_roster *next,
                               enum mk_trust_rule rule);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_TRUST_H */
