/* ordering.h - what one member sees of the protocol that orders its log, and of the others' part in
 * it. The status, the metrics and the page all take it from here. */
#ifndef NODE_STATUS_ORDERING_H
#define NODE_STATUS_ORDERING_H

#include "group/group.h"

#include <internal/json.h>
#include <mosaik/trust.h>

struct mk_ordering_member {
    struct mk_peer peer;
    uint64_t turns, missed, recent, recent_missed;     /* as in struct mk_order_turns */
    uint64_t leads_view, is_failing, has_conflict;     /* 0 or 1, as metrics need them */
    uint64_t is_slow, is_silent, is_unsigning, floods; /* likewise */
    bool is_linked;
    struct mk_member_health health;
};

struct mk_ordering {
    bool is_simplex;
    bool awaits_switch; /* it has the trust, and is still on Raft */
    const char *probe;  /* "none", "reading" or "signatures"; NULL: the committee has no probes */
    uint64_t view;      /* 0: there is none */
    struct mk_ordering_member members[MK_ROSTER_MAX];
    size_t n;
};

void mk_ordering_of(struct mk_group *g, struct mk_ordering *ret);
/** Adds `ordering`, and those of `view`, `view_leader`, `turns`, `conduct` and `probe` that apply.
 */
void mk_ordering_put_status(json_t *io, const struct mk_ordering *o);

#endif
