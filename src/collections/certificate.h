/* certificate.h - heads, signatures, certificates, chains of epochs, and what a
 * reader remembers (spec/committees.md, "Heads and certificates", "Rosters in
 * time", "Byzantine members", "Readers"). Pure. */
#ifndef COLLECTIONS_CERTIFICATE_H
#define COLLECTIONS_CERTIFICATE_H

#include <mosaik/key.h>
#include <mosaik/trust.h>

#define MK_FUTURE_MS 5000u /* a head further in the reader's future is not fresh */

bool mk_head_eq(const struct mk_head *a, const struct mk_head *b);
/** Signs "mosaik.head.v1" || pc(Head). */
void mk_head_sign(const struct mk_key *key, const struct mk_head *head, struct mk_signature *ret);
[[nodiscard]] int mk_head_verify(const struct mk_head *head, const struct mk_peer *peer,
                                 const struct mk_signature *sig);

/** Distinct, sorted peers of the roster, at least a majority, all signatures good, deployment and
 * epoch those of the roster. MK_ESIGNATURE with what is wrong. */
[[nodiscard]] int mk_certificate_check(const struct mk_certificate *c,
                                       const struct mk_roster *roster, struct mk_fault *reterr);

/** What both majorities sign: "mosaik.roster.v1" || H(pc of the change with both lists empty). */
void mk_roster_change_message(struct mk_buf *out, const struct mk_roster_change *change);

/* --- under a trust (trust.c) ---------------------------------------------------------- */

/** mk_certificate_check() with the quorum of the roster's epoch. */
[[nodiscard]] int mk_trust_check_certificate(const struct mk_trust *t,
                                             const struct mk_certificate *c,
                                             const struct mk_roster *roster,
                                             struct mk_fault *reterr);
/** Are so many signatures, which are verified already, a quorum of r? MK_ESIGNATURE. */
[[nodiscard]] int mk_trust_check_count(const struct mk_trust *t, const struct mk_roster *r,
                                       size_t signatures, const char *what,
                                       struct mk_fault *reterr);
/** What mk_trust_check_change() adds to mk_roster_change_check(). */
int mk_trust_count_change(struct mk_trust *io, const struct mk_roster_change *change,
                          const struct mk_roster *old, struct mk_fault *reterr);
/** The head of no surface by which a change says that its roster takes the rule. Both rosters sign
 * it, and whoever follows the chain learns the trust from it. */
struct mk_head mk_trust_head(const struct mk_roster *old, enum mk_trust_rule rule);
/** The trust that a change takes; MK_TRUST_ALL for any other change. */
struct mk_trust mk_change_trust(const struct mk_roster_change *change);
/** The same for a change that raises the quorum to two thirds (spec/trust.md, "Raising the
 * quorum"). Only members act on it. */
struct mk_head mk_raise_head(const struct mk_roster *old);
bool mk_change_raises(const struct mk_roster_change *change);
/** The trust that files state: t, without the raise of that epoch. 0: there was none. */
struct mk_trust mk_trust_stated(const struct mk_trust *t, uint64_t raised);

/* --- proof of conflict -------------------------------------------------------------- */

/** One (deployment, epoch, surface, index), different commit or state. Signatures apart. */
bool mk_heads_conflict(const struct mk_head *a, const struct mk_head *b);
/** The peers whose signatures are in both, sorted, lent from arena. */
void mk_signed_both(const struct mk_certificate *a, const struct mk_certificate *b,
                    struct mk_peers *ret, struct mk_arena *arena);

/** Two certified heads of one (deployment, epoch, surface, index) with different commit or state.
 * When both are valid certificates: MK_ECONFLICT, and the peers that signed both, sorted, in
 * *ret (lent from arena). 0 when there is no conflict. */
[[nodiscard]] int mk_conflict_check(const struct mk_certificate *a, const struct mk_certificate *b,
                                    const struct mk_roster *roster, struct mk_peers *ret_guilty,
                                    struct mk_arena *arena);

/* --- a reader's memory ----------------------------------------------------------------- */

/** What a reader knows of one deployment: the first roster, the chain from it, and the highest
 * certified point of each surface. Owns what it holds. Survives restarts through
 * encode/decode: the owner stores it durably before it shows a new head to anyone. */
struct mk_reader_memory;

struct mk_reader_memory *mk_reader_memory_new(const struct mk_roster *first);
void mk_reader_memory_free(struct mk_reader_memory *m);
/** From here on it judges by t, by the trust that it knew, and by one that a roster change takes.
 * Without this call a majority is enough, as in machines of revision 0. False: it holds something
 * that too few have signed, and is unchanged; begin with a new one. */
bool mk_reader_raise_trust(struct mk_reader_memory *m, const struct mk_trust *t);
const struct mk_trust *mk_reader_trust(const struct mk_reader_memory *m);
/** A further epoch; checked. Idempotent for known ones; MK_ECONFLICT for a fork of the chain,
 * MK_ENOTFOUND when an epoch between is not known yet. */
int mk_reader_learn(struct mk_reader_memory *m, const struct mk_roster_change *change,
                    struct mk_fault *reterr);
struct mk_watch;
/** w is notified of each further epoch (base/signal.h). */
void mk_reader_watch(struct mk_reader_memory *m, struct mk_watch *w);
const struct mk_roster *mk_reader_roster(const struct mk_reader_memory *m,
                                         uint64_t epoch); /* NULL: unknown */
uint64_t mk_reader_epoch(const struct mk_reader_memory *m);
/** The change that led to an epoch, lent; NULL: not known here, or the first. */
const struct mk_roster_change *mk_reader_change(const struct mk_reader_memory *m, uint64_t epoch);

#define MK_READER_SURFACES_MAX 4096u /* remembered for one deployment */
#define MK_READER_EPOCHS_MAX 65536u

/** Takes a certificate, its signatures checked against its epoch's roster.
 *   0             accepted; it is the newest of its surface now.
 *   MK_ESTALE     it proves what it covers, but a higher one (index, then time) is known.
 *   MK_ECONFLICT  it is valid and so is another one that says otherwise. Both are kept, see
 *                 mk_reader_conflict(); from then on nothing is accepted any more.
 *   MK_ENOTFOUND  of an epoch beyond the chain that is known here.
 *   MK_ESIGNATURE not valid: signatures, roster, deployment, or of an old epoch and beyond the head
 *                 that this epoch ended with.
 *   MK_ELIMIT     too many surfaces. */
int mk_reader_accept(struct mk_reader_memory *m, const struct mk_certificate *c,
                     struct mk_fault *reterr);
/** As mk_reader_accept(), without checking the signatures of a certificate that is the newest
 * already, signatures included; a lower one that is valid is 0 too. */
int mk_reader_believes(struct mk_reader_memory *memory, const struct mk_certificate *c,
                       struct mk_fault *reterr);
/** The newest certificate of a surface; lent. MK_ENOTFOUND. */
int mk_reader_newest(const struct mk_reader_memory *m, const struct mk_id *surface,
                     const struct mk_certificate **ret);
/** The highest time_ms of any certificate accepted; 0 for none. */
uint64_t mk_reader_newest_ms(const struct mk_reader_memory *m);
/** Is it fresh at now_ms (the reader's wall clock) within max_age_ms? 0, or MK_ESTALE with the age.
 */
int mk_reader_fresh(const struct mk_certificate *c, uint64_t now_ms, uint64_t max_age_ms,
                    struct mk_fault *reterr);
/** The stored proof of misbehaviour, if any: both certificates (lent) and the guilty peers. */
bool mk_reader_conflict(const struct mk_reader_memory *m, const struct mk_certificate **a,
                        const struct mk_certificate **b, struct mk_peers *ret_guilty);

void mk_reader_memory_encode(const struct mk_reader_memory *m, struct mk_buf *out);
[[nodiscard]] int mk_reader_memory_decode(struct mk_reader_memory **ret, struct mk_bytes in,
                                          struct mk_fault *reterr);

#endif
