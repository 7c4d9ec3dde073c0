/* protocol.h - which protocols this build speaks, and how builds of different age live together.
 *
 *   links      each side names its newest protocol in the HELLO. A build speaks its own and that of
 *              the last release. It refuses an older peer, and tells it to upgrade.
 *   groups     a group works at one protocol, its level, which its log says (MK_LOGGED Level): 1
 *              from the founding on. The leader raises it, an entry a step, once every peer of the
 *              roster has named a newest protocol that is high enough; it never goes back. What
 *              is replicated (entries, snapshots) is of the level, not of the build that runs.
 *   snapshots  are of the level's form; a build reads those of all levels that it knows.
 *
 * So a committee is rolled from one build to the next member by member: as long as one is of the
 * old build the group stays at its level, and upgrading the last one lets it advance. A member that
 * knows less than its group's level is refused, and stops by itself, saying both numbers.
 * MK_PROTOCOL_OLDEST limits links only: stored data opens from level MK_PROTOCOL_FIRST on.
 *
 * <internal/levels.h> names the levels. */
#ifndef BASE_PROTOCOL_H
#define BASE_PROTOCOL_H

#include <internal/levels.h>

#include <stdbool.h>
#include <stdint.h>

struct mk_protocols {
    uint16_t oldest, newest;
};
/** Of this build. In a file of its own, so that a test links a program of another age. */
extern const struct mk_protocols mk_protocols;

static inline bool mk_protocols_meet(struct mk_protocols a, struct mk_protocols b)
{
    return a.oldest <= b.newest && b.oldest <= a.newest;
}

#endif
