/* seal.h - points of a log, members' seals on them, and sealed points (spec/trust.md, "Seals").
 * Pure. */
#ifndef COLLECTIONS_SEAL_H
#define COLLECTIONS_SEAL_H

#include <mosaik/key.h>
#include <mosaik/trust.h>

/** A log up to an entry. `state` is the state hash at a Check or a Propose, and otherwise ZERO. */
#define MK_LOG_POINT_TABLE(F, S) \
    F(S, mk_id, deployment)      \
    F(S, mk_u64, epoch)          \
    F(S, mk_u64, index)          \
    F(S, mk_id, log)             \
    F(S, mk_id, state)
MK_STRUCT_DECLARE(mk_log_point, MK_LOG_POINT_TABLE)

/** One member's seal. */
#define MK_LOG_SEAL_TABLE(F, S) \
    F(S, mk_log_point, point)   \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(mk_log_seal, MK_LOG_SEAL_TABLE)

/** A point with the seals of a quorum, sorted by peer. */
#define MK_SEALED_TABLE(F, S) \
    F(S, mk_log_point, point) \
    F(S, mk_peer_signatures, signatures)
MK_STRUCT_DECLARE(mk_sealed, MK_SEALED_TABLE)

/** The same by value. point.index 0: there is none. */
struct mk_sealed_copy {
    struct mk_log_point point;
    struct mk_peer_signature v[MK_ROSTER_MAX];
    size_t n;
};
void mk_sealed_copy(struct mk_sealed_copy *ret, const struct mk_sealed *s);
struct mk_sealed mk_sealed_of(const struct mk_sealed_copy *c); /* borrows c */

/** The log hash after the entry at index. entry: the hash of its bytes, or ZERO for one of
 * consensus' own. */
struct mk_id mk_log_hash(const struct mk_id *previous, uint64_t index, const struct mk_id *entry);

bool mk_log_point_eq(const struct mk_log_point *a, const struct mk_log_point *b);
/** Signs "mosaik.seal.v1" || pc(LogPoint). */
void mk_log_point_sign(const struct mk_key *key, const struct mk_log_point *p,
                       struct mk_signature *ret);
[[nodiscard]] int mk_log_point_verify(const struct mk_log_point *p, const struct mk_peer *peer,
                                      const struct mk_signature *s);
/** Of that roster's deployment and epoch, with good seals by a quorum of its peers and by nobody
 * else. trust may be NULL. MK_ESIGNATURE with what is wrong. */
[[nodiscard]] int mk_sealed_check(const struct mk_sealed *s, const struct mk_roster *roster,
                                  const struct mk_trust *trust, struct mk_fault *reterr);

/** The surface id under which a roster change lists the last point of the epoch that it ends. */
struct mk_id mk_log_surface(void);
/** That head, lent; NULL: the change has none, since neither epoch tolerates liars. */
const struct mk_head *mk_change_end_head(const struct mk_roster_change *c);
/** The same as a point; false: there is none. */
bool mk_change_end(const struct mk_roster_change *c, struct mk_log_point *ret);

#endif
