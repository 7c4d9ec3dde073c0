/* sessions.h - the last answer of each (peer, session), so that a retry after an
 * unknown outcome gets the first answer and makes no second commit
 * (spec/committees.md, "Two steps of execute").
 *
 *   a session not known      number 0 or 1 begins it; anything else: unknown
 *   number above the last    a new command
 *   number the last          the first answer again
 *   number below the last    unknown: only the last answer is kept
 *
 * Decided from the log alone: kept in the order of last use, which is also the order
 * of machine time, so the same sessions are forgotten on every member.
 *
 * Machine time stands still while nobody reads. What was used since it last moved may have been
 * used just now, so it ages from when time goes on.
 *
 * A retry of number 1 after its session was forgotten would be a new command. So a session is
 * kept an hour, and one peer's flood of sessions forgets that peer's: above the limits the
 * writer loses its own oldest while it has more than its share of them. From protocol 7, a
 * session that is evicted while its first command may still be retried moves to a second table,
 * without its answer. That retry is then unknown. While that table is full, new sessions wait.
 *
 * A forgotten session leaves a tombstone with its last number. A later number of it has never been
 * applied and never will be, however often it was sent, so its writer may use a new session.
 * Tombstones are in no snapshot and no hash: they change what a member can say, not what it does.
 *
 * A signed command has an end, and anybody may log it again until then (writes.h). So its session
 * is kept until its latest end, and a full table refuses new ones instead of forgetting it.
 */
#ifndef STATE_SESSIONS_H
#define STATE_SESSIONS_H

#include "state/table.h"
#include <mosaik/datum.h>
#include <mosaik/world.h>

#define MK_TOMBSTONES_MAX 4096u
/** The rule of an MK_EUNKNOWN that is no such thing. Writers of earlier releases take it for one.
 */
#define MK_SESSION_NEVER_APPLIED "not applied: its session had ended"

#define MK_SESSIONS_FULL                                                                       \
    "full: too many sessions have written in the last minutes; try again later, and keep one " \
    "client open for many commands"

#define MK_SESSIONS_MAX 65536u      /* a group remembers */
#define MK_SESSION_LIFE_MS 3600000u /* of machine time */
/* A writer gives up a session that was idle this long, well before the group forgets it. */
#define MK_SESSION_IDLE_NS (MK_SESSION_LIFE_MS / 6 * MK_MS)
/* A writer retries for MK_SESSION_IDLE_NS, and its last retry needs time to reach the log. */
#define MK_SESSION_RETRIED_MS (MK_SESSION_LIFE_MS / 5)
#define MK_SESSIONS_BYTES_MAX                                           \
    (64u << 20) /* of kept answers; above it the least recently used go \
                 */

struct mk_session {
    struct mk_table_node node;
    struct mk_list order;
    struct mk_session_peer *owner;
    struct mk_list of_peer;
    struct mk_peer peer;
    uint64_t id;
    uint64_t number;      /* of the last command */
    uint64_t used_ms;     /* machine time of it */
    uint64_t end_ms;      /* the latest of its signed commands; 0: it has had none */
    struct mk_id command; /* the hash of the last of those */
    uint32_t n, cap;
    uint8_t *outcome; /* pc(Outcome) */
};

/** All sessions of one peer. */
struct mk_session_peer {
    struct mk_table_node node;
    struct mk_peer peer;
    struct mk_list order; /* least recently used first */
    size_t n, bytes;
};

struct mk_sessions {
    struct mk_table table, peers;
    struct mk_list order; /* least recently used first */
    size_t bytes;
    struct mk_buf tombstones; /* a ring of the sessions that were forgotten last */
    uint64_t n_forgotten;
    uint64_t forgotten_end_ms;   /* the latest end of any forgotten session */
    struct mk_sessions *evicted; /* the second table; NULL until it is needed */
};

enum mk_session_verdict { MK_SESSION_NEW, MK_SESSION_REPEATED, MK_SESSION_UNKNOWN };

void mk_sessions_init(struct mk_sessions *s, uint64_t seed);
void mk_sessions_done(struct mk_sessions *s);
/** What (peer, session, number) is; *ret_outcome (lent) when repeated. */
enum mk_session_verdict mk_sessions_look(const struct mk_sessions *s, const struct mk_peer *peer,
                                         uint64_t session, uint64_t number,
                                         struct mk_bytes *ret_outcome);
/** Of an UNKNOWN command: does a tombstone prove that it was never applied? */
bool mk_sessions_never_applied(const struct mk_sessions *s, const struct mk_peer *peer,
                               uint64_t session, uint64_t number);
/** Keeps the answer of a NEW command. Copied. */
struct mk_session *mk_sessions_keep(struct mk_sessions *s, const struct mk_peer *peer,
                                    uint64_t session, uint64_t number, uint64_t now_ms,
                                    struct mk_bytes outcome);
/** Every kept answer that contains the needle becomes `outcome`. */
void mk_sessions_replace(struct mk_sessions *s, struct mk_bytes needle, struct mk_bytes outcome);
/** NULL: it is not kept. */
struct mk_session *mk_sessions_find(const struct mk_sessions *s, const struct mk_peer *peer,
                                    uint64_t session);
/** Its last command was signed, with that end. */
void mk_session_bind(struct mk_session *x, uint64_t end_ms, const struct mk_id *command);
/** For a signed command, instead of trimming: forgets the least recently used while their ends have
 * passed, until the peer is within its share (mosaik/cap.h). A member may also use the reserve,
 * which is divided into `parts`: 0 for other peers, and 1 if one member may fill the whole table.
 * false: there is no room. */
bool mk_sessions_make_room(struct mk_sessions *s, const struct mk_peer *peer, uint64_t session,
                           uint64_t now_ms, size_t parts);
/** Forgets the peer's least recently used while their ends have passed, until it has fewer than
 * `most`. It leaves no tombstone, so the peer must be no writer. false: it still has so many. */
bool mk_sessions_limit_peer(struct mk_sessions *s, const struct mk_peer *peer, size_t most,
                            uint64_t now_ms);
/** Forgets the least recently used above the limits, never the one just kept, by the rules of that
 * protocol level. */
void mk_sessions_trim(struct mk_sessions *s, unsigned level);
/** For an unsigned command. false: it would begin a session, and the peer has used up its share of
 * the evicted ones. */
bool mk_sessions_accepts(const struct mk_sessions *s, const struct mk_peer *peer, uint64_t session);
/** The next machine time that evicted sessions need in order to expire; UINT64_MAX: none. */
uint64_t mk_sessions_waits_for(const struct mk_sessions *s, uint64_t now_ms);
/** Machine time is no longer was_ms: those used while it was are as if used at used_ms. If that
 * is below the present time, the next call does not take them for used since. */
void mk_sessions_age(struct mk_sessions *s, uint64_t was_ms, uint64_t used_ms);
/** Forgets those not used since an hour of machine time. */
void mk_sessions_expire(struct mk_sessions *s, uint64_t now_ms);

void mk_sessions_snapshot(const struct mk_sessions *s, struct mk_buf *out);
/** Into an empty one. False when the bytes are malformed. */
[[nodiscard]] bool mk_sessions_restore(struct mk_sessions *s, struct mk_reader *in);
/** What signed commands add to those bytes, and back into the restored sessions. */
void mk_sessions_snapshot_ends(const struct mk_sessions *s, struct mk_buf *out);
bool mk_sessions_restore_ends(struct mk_sessions *s, struct mk_reader *in);

#endif
