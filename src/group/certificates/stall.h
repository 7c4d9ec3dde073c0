/* stall.h - whether writes wait too long for their certificates, as one member sees it, and whom
 * they wait for. Nothing here is signed, so mosaik/health.h compares the reports of all members. */
#ifndef GROUP_STALL_H
#define GROUP_STALL_H

#include "group/group.h"
#include "group/parts/parts.h"

#define MK_STALL_MS 10000u /* the least wait that counts; long round trips extend it */

struct mk_stall {
    uint64_t waited_ms;
    bool by_leader; /* it sets no marks, or is among those who do not sign */
    struct mk_peer leader;
    struct mk_peer unsigning[MK_ROSTER_MAX]; /* members whose signatures are missing */
    size_t n_unsigning;
};

/** The longest wait that is no stall. */
uint64_t mk_stall_limit_ms(const struct mk_group *g);
/** What this member has seen of a peer of the roster. */
struct mk_member_health mk_stall_judge(struct mk_group *g, const struct mk_peer *peer);
/** False if nothing waits too long, or nobody orders. It may ask for a clock reading. */
bool mk_group_stall(struct mk_group *g, struct mk_stall *ret);
/** Appends a clause that names the cause. */
void mk_stall_put_cause(struct mk_buf *out, const struct mk_stall *s);
/** Has the present roster shown that it certifies writes, and does it still? */
bool mk_group_certifies(struct mk_group *g);

/** An entry with these bytes was applied. */
void mk_stall_applied(struct mk_group *g, struct mk_bytes entry, bool marked);

#endif
