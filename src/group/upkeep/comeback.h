/* comeback.h - how a member that has left for lack of memory or budget (headroom.h) learns that the
 * state fits again.
 *
 * Its own copy no longer changes, so it asks the others, in a conversation "room". It must not
 * replay the log, which leads through the size that it could not hold. So the others first take a
 * snapshot and drop the entries below it, and only then tell it to come back. */
#ifndef GROUP_COMEBACK_H
#define GROUP_COMEBACK_H

#include "group/core/wire.h"
#include "group/parts/parts.h"

void mk_comeback_turn(struct mk_group *g, uint64_t size);
uint64_t mk_comeback_deadline(const struct mk_group *g);
/** Is it catching up with a smaller state? It does not leave again meanwhile. */
bool mk_comeback_is_under_way(const struct mk_group *g);
/** Answers another member's question, and ends the conversation. As mk_service.accept. */
unsigned mk_comeback_accept(struct mk_group *g, struct mk_conv *c,
                            const struct mk_room_question *question, char detail[MK_REASON_MAX]);
void mk_comeback_close(struct mk_group *g);

#endif
