/* relay_rosters.h - the hosts that a relay allows because a handshake's committees have them.
 *
 * Only the signed chain of rosters counts, and only of committees in which one member cannot forge
 * it. Of a coalition with modules, those alone count: a member organism may be one owner's, who
 * could then add any key. The newest rosters are stored, so a restart brings no former host back.
 */
#ifndef PROGRAMS_RELAY_ROSTERS_H
#define PROGRAMS_RELAY_ROSTERS_H

#include "program.h"

/** Stores the handshake of a file or folder in the relay's directory, or deletes it there. */
int relay_rosters_allow(const char *dir, const char *path, struct mk_fault *reterr);
int relay_rosters_deny(const char *dir, const char *path, struct mk_fault *reterr);
size_t relay_rosters_count(const char *dir);

struct relay_rosters {
    const char *dir;
    struct mk_env *loop;
    struct mk_network *net; /* the relay's own, to which the hosts are linked */
    struct mk_buf followed; /* pointers to struct relay_followed */
};

/** Call it once a second. It appends the present hosts to `allowed`, as struct mk_peer. After a
 * rotation it runs the loop while it fetches the new handshake. */
void relay_rosters_work(struct relay_rosters *r, struct mk_buf *allowed);
void relay_rosters_done(struct relay_rosters *r);

#endif
