/* ask.h - the group's side of mosaik/ask.h; query.c implements it. */
#ifndef GROUP_ASK_H
#define GROUP_ASK_H

#include <mosaik/ask.h>

#define MK_FORWARD_ASK 255u /* as a Forward's `query`: the receiver answers from its own state */

struct mk_group;
/** As mk_host_ask(). */
int mk_group_ask(struct mk_group *g, struct mk_ask *x, const struct mk_peer *member,
                 struct mk_bytes query);
/** As mk_host_query(). */
int mk_group_query(struct mk_group *g, struct mk_ask *x, struct mk_bytes query);

#endif
