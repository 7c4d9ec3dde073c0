/* headroom.h - members' votes to refuse writes that add data (spec/committees.md, "Headroom").
 *
 * A vote is a command of a member that the state takes for itself, from protocol 6 on. Growth stops
 * while the members without a vote are no quorum, so a minority alone cannot stop it. Votes do not
 * expire: those of absent members are too few for that, as long as the committee works. */
#ifndef STATE_HEADROOM_H
#define STATE_HEADROOM_H

#include "state/state.h"

enum mk_headroom_vote {
    MK_HEADROOM_ENOUGH,
    MK_HEADROOM_SHORT_OF_MEMORY,
    MK_HEADROOM_SHORT_OF_DISK,
    MK_HEADROOM_AGREES, /* it has room, but those that have are no quorum */
};

/** Appends the command. */
void mk_headroom_vote_put(struct mk_buf *out, enum mk_headroom_vote vote);
/** Applies the command if it is a member's vote. */
bool mk_headroom_take_vote(struct mk_state *s, const struct mk_peer *sender,
                           struct mk_bytes command);

bool mk_headroom_has_votes(const struct mk_state *s);
enum mk_headroom_vote mk_headroom_vote_of(const struct mk_state *s, const struct mk_peer *member);
bool mk_headroom_stops_growth(const struct mk_state *s);
/** The same; out is then the refusal of a write that adds data. */
bool mk_headroom_refusal(const struct mk_state *s, char out[MK_RULE_MAX]);
/** The text of that refusal. */
void mk_headroom_put_shortage(char out[MK_RULE_MAX], const struct mk_peer *member, bool of_disk);

/** From the bytes of mk_state.room_votes. False: they are malformed. */
[[nodiscard]] bool mk_headroom_restore(struct mk_state *s, struct mk_bytes votes);

#endif
