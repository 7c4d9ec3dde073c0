/* capacity.c - see capacity.h.
 *
 * The statements are kept as a snapshot has them: each after its peer, in the order of the roster
 * at the last statement. */
#include "state/capacity.h"

#include "base/protocol.h"
#include "state/state_int.h"

#include <internal/reserved_commands.h>

#include <string.h>

#define CAPACITY_PREFIX_N (sizeof MK_CAPACITY_PREFIX - 1)
#define CAPACITY_BYTES (2 * sizeof(uint64_t) + 1)
#define CAPACITY_ROW (sizeof(struct mk_peer) + CAPACITY_BYTES)

static void capacity_encode(struct mk_buf *out, const struct mk_capacity *c)
{
    mk_buf_put_u64le(out, c->holds);
    mk_buf_put_u64le(out, c->accepts);
    mk_buf_put_u8(out, (uint8_t)c->bound);
}

static bool capacity_decode(struct mk_capacity *ret, const uint8_t *bytes)
{
    struct mk_reader in = {bytes, CAPACITY_BYTES};
    const uint64_t holds = mk_read_u64le(&in), accepts = mk_read_u64le(&in);
    const uint8_t bound = mk_read_u8(&in);

    if (accepts > holds || bound > MK_BOUND_BUDGET)
        return false;
    *ret = (struct mk_capacity){holds, accepts, (enum mk_capacity_bound)bound};
    return true;
}

void mk_capacity_put(struct mk_buf *out, const struct mk_capacity *c)
{
    mk_buf_put(out, MK_CAPACITY_PREFIX, CAPACITY_PREFIX_N);
    capacity_encode(out, c);
}

bool mk_capacity_of(const struct mk_state *s, struct mk_capacity *ret, const struct mk_peer *member)
{
    for (size_t at = 0; at < s->capacities.n; at += CAPACITY_ROW)
        if (memcmp(s->capacities.p + at, member->b, sizeof member->b) == 0)
            return capacity_decode(ret, s->capacities.p + at + sizeof member->b);
    return false;
}

bool mk_capacity_take(struct mk_state *s, const struct mk_peer *sender, struct mk_bytes command)
{
    struct mk_capacity stated;
    struct mk_buf rows = {0};

    if (command.n != CAPACITY_PREFIX_N + CAPACITY_BYTES ||
        memcmp(command.p, MK_CAPACITY_PREFIX, CAPACITY_PREFIX_N) != 0 ||
        !capacity_decode(&stated, command.p + CAPACITY_PREFIX_N) ||
        s->level < MK_PROTOCOL_CAPACITY || !mk_roster_has(&s->roster, sender))
        return false;
    for (size_t i = 0; i < s->roster.peers.n; i++) {
        const struct mk_peer *member = &s->roster.peers.v[i];
        struct mk_capacity c = stated;

        if (!mk_peer_eq(member, sender) && !mk_capacity_of(s, &c, member))
            continue;
        mk_buf_put(&rows, member->b, sizeof member->b);
        capacity_encode(&rows, &c);
    }
    mk_buf_done(&s->capacities);
    s->capacities = rows;
    return true;
}

uint64_t mk_capacity_of_quorum(const struct mk_state *s, const uint64_t *v, size_t n)
{
    const size_t quorum = mk_trust_quorum(&s->trust, &s->roster);
    uint64_t best = 0;

    if (n < quorum)
        return UINT64_MAX;
    for (size_t i = 0; i < n; i++) {
        size_t reach = 0;

        for (size_t k = 0; k < n; k++)
            reach += v[k] >= v[i];
        if (reach >= quorum)
            best = mk_max(best, v[i]);
    }
    return best;
}

/* A state that is already larger must not be refused while its members' statements are under way.
 */
uint64_t mk_capacity_limit(const struct mk_state *s, uint64_t size)
{
    const uint64_t unstated = size <= MK_CAPACITY_UNSTATED ? MK_CAPACITY_UNSTATED : UINT64_MAX;
    uint64_t v[MK_ROSTER_MAX];
    struct mk_capacity c;

    if (s->level < MK_PROTOCOL_CAPACITY)
        return UINT64_MAX;
    if (s->capacities.n == 0 || s->roster.peers.n == 0)
        return unstated;
    for (size_t i = 0; i < s->roster.peers.n; i++)
        v[i] = mk_capacity_of(s, &c, &s->roster.peers.v[i]) ? c.accepts : unstated;
    return mk_capacity_of_quorum(s, v, s->roster.peers.n);
}

const struct mk_peer *mk_capacity_cause(const struct mk_state *s, enum mk_capacity_bound *ret,
                                        uint64_t limit)
{
    const struct mk_peer *cause = NULL;
    struct mk_capacity c;
    uint64_t most = 0;

    for (size_t i = 0; i < s->roster.peers.n; i++) {
        if (!mk_capacity_of(s, &c, &s->roster.peers.v[i]) || c.holds > limit || c.holds < most)
            continue;
        cause = &s->roster.peers.v[i];
        most = c.holds;
        *ret = c.bound;
    }
    return cause;
}

bool mk_capacity_restore(struct mk_state *s, struct mk_bytes rows)
{
    struct mk_capacity c;

    mk_buf_clear(&s->capacities);
    if (rows.n == 0)
        return true;
    if (rows.n % CAPACITY_ROW != 0 || rows.n / CAPACITY_ROW > MK_ROSTER_MAX ||
        s->level < MK_PROTOCOL_CAPACITY)
        return false;
    for (size_t at = sizeof(struct mk_peer); at < rows.n; at += CAPACITY_ROW)
        if (!capacity_decode(&c, rows.p + at))
            return false;
    mk_buf_put(&s->capacities, rows.p, rows.n);
    return true;
}
