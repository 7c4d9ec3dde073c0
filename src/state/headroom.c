/* headroom.c - see headroom.h.
 *
 * The votes are kept as a snapshot has them: a peer and one byte each, in the order of the roster
 * at the last vote. Members with enough room are left out. */
#include "state/headroom.h"

#include "base/protocol.h"
#include "state/state_int.h"

#include <internal/apply.h>
#include <internal/code.h>
#include <internal/reserved_commands.h>

#include <stdio.h>
#include <string.h>

#define VOTE_PREFIX_N (sizeof MK_HEADROOM_PREFIX - 1)
#define VOTE_BYTES (sizeof(struct mk_peer) + 1)

void mk_headroom_vote_put(struct mk_buf *out, enum mk_headroom_vote vote)
{
    mk_buf_put(out, MK_HEADROOM_PREFIX, VOTE_PREFIX_N);
    mk_buf_put_u8(out, (uint8_t)vote);
}

bool mk_headroom_has_votes(const struct mk_state *s)
{
    return s->room_votes.n > 0;
}

enum mk_headroom_vote mk_headroom_vote_of(const struct mk_state *s, const struct mk_peer *member)
{
    for (size_t at = 0; at < s->room_votes.n; at += VOTE_BYTES)
        if (memcmp(s->room_votes.p + at, member->b, sizeof member->b) == 0)
            return (enum mk_headroom_vote)s->room_votes.p[at + sizeof member->b];
    return MK_HEADROOM_ENOUGH;
}

bool mk_headroom_take_vote(struct mk_state *s, const struct mk_peer *sender,
                           struct mk_bytes command)
{
    struct mk_buf votes = {0};

    if (command.n != VOTE_PREFIX_N + 1 ||
        memcmp(command.p, MK_HEADROOM_PREFIX, VOTE_PREFIX_N) != 0 ||
        command.p[VOTE_PREFIX_N] > MK_HEADROOM_AGREES || s->level < MK_PROTOCOL_ROOM ||
        !mk_roster_has(&s->roster, sender))
        return false;
    for (size_t i = 0; i < s->roster.peers.n; i++) {
        const struct mk_peer *member = &s->roster.peers.v[i];
        const uint8_t vote = mk_peer_eq(member, sender) ? command.p[VOTE_PREFIX_N]
                                                        : (uint8_t)mk_headroom_vote_of(s, member);

        if (vote == MK_HEADROOM_ENOUGH)
            continue;
        mk_buf_put(&votes, member->b, sizeof member->b);
        mk_buf_put_u8(&votes, vote);
    }
    mk_buf_done(&s->room_votes);
    s->room_votes = votes;
    return true;
}

/* The first member that is short of something itself; NULL while growth goes on. */
static const struct mk_peer *headroom_cause(const struct mk_state *s)
{
    const struct mk_peer *cause = NULL;
    size_t content = 0;

    if (!mk_headroom_has_votes(s))
        return NULL;
    for (size_t i = 0; i < s->roster.peers.n; i++) {
        const enum mk_headroom_vote vote = mk_headroom_vote_of(s, &s->roster.peers.v[i]);

        content += vote == MK_HEADROOM_ENOUGH;
        if (cause == NULL && vote != MK_HEADROOM_ENOUGH && vote != MK_HEADROOM_AGREES)
            cause = &s->roster.peers.v[i];
    }
    return content < mk_trust_quorum(&s->trust, &s->roster) ? cause : NULL;
}

bool mk_headroom_stops_growth(const struct mk_state *s)
{
    return headroom_cause(s) != NULL;
}

void mk_headroom_put_shortage(char out[MK_RULE_MAX], const struct mk_peer *member, bool of_disk)
{
    (void)snprintf(out, MK_RULE_MAX,
                   "full: member %.16s is short of %s, " MK_PHRASE_LACKS_ROOM
                   "; delete data, or ask its owner for more",
                   MK_HEX(member), of_disk ? "disk space" : "memory");
}

bool mk_headroom_refusal(const struct mk_state *s, char out[MK_RULE_MAX])
{
    const struct mk_peer *cause = headroom_cause(s);

    if (cause != NULL)
        mk_headroom_put_shortage(out, cause,
                                 mk_headroom_vote_of(s, cause) == MK_HEADROOM_SHORT_OF_DISK);
    return cause != NULL;
}

bool mk_headroom_restore(struct mk_state *s, struct mk_bytes votes)
{
    mk_buf_clear(&s->room_votes);
    if (votes.n == 0)
        return true;
    if (votes.n % VOTE_BYTES != 0 || votes.n / VOTE_BYTES > MK_ROSTER_MAX ||
        s->level < MK_PROTOCOL_ROOM)
        return false;
    for (size_t at = VOTE_BYTES - 1; at < votes.n; at += VOTE_BYTES)
        if (votes.p[at] == MK_HEADROOM_ENOUGH || votes.p[at] > MK_HEADROOM_AGREES)
            return false;
    mk_buf_put(&s->room_votes, votes.p, votes.n);
    return true;
}

void mk_apply_save_memory(struct mk_apply *a)
{
    mk_surfaces_make_lean(&a->s->surfaces, &a->s->retain, &a->s->time_ms);
}
