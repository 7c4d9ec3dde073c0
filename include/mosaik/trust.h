/* trust.h - how far the members of a committee must trust each other (docs/explanation/trust.md).
 *
 * By default every member must be honest. Under trust = "majority" a minority may lie: it can stop
 * the committee, but it gets nothing false certified. The trust enters no id. Everything here is
 * pure, so machines may call it. */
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

/** All zero is the default. Epochs before `since` are under MK_TRUST_ALL. */
#define MK_TRUST_TABLE(F, S)                     \
    F(S, mk_u8, rule)   /* enum mk_trust_rule */ \
    F(S, mk_u64, since) /* 1: from the founding; 0 with MK_TRUST_ALL */
MK_STRUCT_DECLARE(mk_trust, MK_TRUST_TABLE)

/** Whether a minority may lie in that epoch. t may be NULL here and below: the default. */
bool mk_trust_tolerates_liars(const struct mk_trust *t, uint64_t epoch);
/** How many members of r sign a certificate or a roster change. */
size_t mk_trust_quorum(const struct mk_trust *t, const struct mk_roster *r);
/** How many members of r must lie to get something certified that the machine's rules and the
 * writers' commands do not give. So among that many, one is honest. */
size_t mk_trust_to_forge(const struct mk_trust *t, const struct mk_roster *r);
/** How many must lie, run twice or forget their disk to get two lawful histories certified. */
size_t mk_trust_to_fork(const struct mk_trust *t, const struct mk_roster *r);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_TRUST_H */
