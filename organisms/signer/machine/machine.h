/* machine.h - the state of a signer's machine, which its driver reads too.
 *
 *   machine.c    commands, time, queries        speakers.c  members: words, boots, faults
 *   ceremony.c   keys and new shares            jobs.c      requests, from acceptance to outcome
 *   binding.c    who signs, with which nonces   batches.c   ECDSA presignatures
 *   market.c     providers and their levels     signing.c   one job's arithmetic, in any scheme
 *   validators.c the table's keys and guards    pages.c     their shares
 *   notices.c    members' reports on jobs
 *
 * A function that returns a text returns NULL, or the rule by which it refused and changed nothing.
 */
#ifndef ORGANISMS_SIGNER_MACHINE_H
#define ORGANISMS_SIGNER_MACHINE_H

#include "signer/wire.h"
#include "span/publish.h"
#include "threshold/ecdsa.h"

#include <mosaik/cap.h>
#include <mosaik/distrust.h>

#define SIGNER_REVISION_DISTRUST 2u /* from which no rule rests on one member's word */
#define SIGNER_NONCES_WORD_MAX 128u
#define SIGNER_NONCES_STOCK_MAX 1024u
#define SIGNER_PROOF_MS (10000u + SIGNER_HEARTBEAT_MS) /* for a Reveal or a Prove */

/* --- rows; each begins with its key ----------------------------------------------------------- */

#define SIGNER_SPEAKER_TABLE(F, S)                    \
    F(S, mk_peer, peer)                               \
    F(S, mk_u64, number) /* of its last word */       \
    F(S, signer_boot, boot)                           \
    F(S, mk_bool, booted)                             \
    F(S, mk_bool, absent)                             \
    F(S, mk_bool, faulty)                             \
    F(S, mk_u64, offered) /* nonces since its Boot */ \
    F(S, mk_u64, used)
MK_STRUCT_DECLARE(signer_speaker, SIGNER_SPEAKER_TABLE)

#define SIGNER_PAIR_TABLE(F, S) \
    F(S, mk_peer, peer)         \
    F(S, mk_u64, number)        \
    F(S, signer_value, pair)
MK_STRUCT_DECLARE(signer_pair, SIGNER_PAIR_TABLE)

#define SIGNER_DEALT_TABLE(F, S) \
    F(S, mk_u8, dealer)          \
    F(S, threshold_deal, deal)
MK_STRUCT_DECLARE(signer_dealt, SIGNER_DEALT_TABLE)

enum signer_role { SIGNER_CURRENT, SIGNER_DRAFT, SIGNER_SOURCE };
#define SIGNER_KEPT_RECORD_TABLE(F, S) \
    F(S, mk_u8, role)                  \
    F(S, mk_id, deployment)            \
    F(S, signer_record, record)
MK_STRUCT_DECLARE(signer_kept_record, SIGNER_KEPT_RECORD_TABLE)

/** An open request. */
#define SIGNER_JOB_TABLE(F, S)                                                                 \
    F(S, mk_id, id)                                                                            \
    F(S, mk_u64, seq) /* its place in the order of requests */                                 \
    F(S, signer_request, request)                                                              \
    F(S, mk_u16, bound)            /* who is to sign. Empty: it waits for holders or nonces */ \
    F(S, mk_id, binding)           /* what partials, Prove, Absent and Decline name */         \
    F(S, mk_u32, bindings)         /* so far */                                                \
    F(S, threshold_blob, material) /* the bound holders' pairs, or a threshold_presignature */ \
    F(S, mk_u16, declined)                                                                     \
    F(S, mk_text, rule)             /* of the first Decline */                                 \
    F(S, signer_partials, disputed) /* ECDSA partials that gave no signature */                \
    F(S, mk_u16, proved)                                                                       \
    F(S, mk_u64, prove_by_ms)
MK_STRUCT_DECLARE(signer_job, SIGNER_JOB_TABLE)

/** Of an open request that was signed with others, so that each holder can verify it. */
#define SIGNER_JOB_PATH_TABLE(F, S) \
    F(S, mk_id, id)                 \
    F(S, signer_path, path)
MK_STRUCT_DECLARE(signer_job_path, SIGNER_JOB_PATH_TABLE)

#define SIGNER_FINISHED_TABLE(F, S) \
    F(S, mk_id, id)                 \
    F(S, mk_u64, at_ms)             \
    F(S, signer_opt_kex, reply)     \
    F(S, signer_value, signature) /* empty: it was not signed */
MK_STRUCT_DECLARE(signer_finished, SIGNER_FINISHED_TABLE)

#define SIGNER_SIGNED_ROUND_TABLE(F, S) \
    F(S, mk_u64, round)                 \
    F(S, signer_value, signature)
MK_STRUCT_DECLARE(signer_signed_round, SIGNER_SIGNED_ROUND_TABLE)

enum { SIGNER_BATCH_READY = THRESHOLD_PRESIGN_STEPS + 1, SIGNER_BATCH_SPOILT };
#define SIGNER_BATCH_TABLE(F, S)                           \
    F(S, mk_id, context)                                   \
    F(S, mk_u64, number)                                   \
    F(S, mk_u16, signers)                                  \
    F(S, mk_u8, step)    /* 1 to 3, or one of the above */ \
    F(S, mk_u16, spoken) /* who has, in this step */       \
    F(S, mk_u8, used)    /* items */                       \
    F(S, mk_u8, complainer)                                \
    F(S, mk_u64, reveal_by_ms)                             \
    F(S, threshold_blob, nonces)
MK_STRUCT_DECLARE(signer_batch, SIGNER_BATCH_TABLE)

#define SIGNER_SAID_TABLE(F, S)                                     \
    F(S, mk_id, context)                                            \
    F(S, mk_u8, step) /* SIGNER_BATCH_SPOILT: the data is a seed */ \
    F(S, mk_u8, holder)                                             \
    F(S, signer_data, data)
MK_STRUCT_DECLARE(signer_said, SIGNER_SAID_TABLE)

#define SIGNER_NOTICE_TABLE(F, S)                                     \
    F(S, mk_id, subject) /* a job's id, or a batch's context */       \
    F(S, mk_peer, peer)                                               \
    F(S, mk_u32, round)                                               \
    F(S, mk_u16, absent)    /* the holders whom the peer has named */ \
    F(S, mk_bool, rebooted) /* during a dispute, so it cannot prove its partial */
MK_STRUCT_DECLARE(signer_notice, SIGNER_NOTICE_TABLE)

#define SIGNER_LISTING_TABLE(F, S) \
    F(S, mk_id, id)                \
    F(S, signer_provider, provider)
MK_STRUCT_DECLARE(signer_listing, SIGNER_LISTING_TABLE)

#define SIGNER_VOUCHER_TABLE(F, S) \
    F(S, mk_id, provider)          \
    F(S, mk_peer, judge)           \
    F(S, mk_u8, level)             \
    F(S, mk_u64, until_ms)
MK_STRUCT_DECLARE(signer_voucher, SIGNER_VOUCHER_TABLE)

#define SIGNER_TALLY_TABLE(F, S) \
    F(S, mk_id, key)             \
    F(S, mk_name, rule)          \
    F(S, mk_u64, faults)
MK_STRUCT_DECLARE(signer_tally, SIGNER_TALLY_TABLE)

/** The one row of what Chain and Free orders have set. */
#define SIGNER_ORDERED_TABLE(F, S) \
    F(S, mk_u8, zero)              \
    F(S, signer_opt_chain, chain)  \
    F(S, signer_opt_freed, freed)
MK_STRUCT_DECLARE(signer_ordered, SIGNER_ORDERED_TABLE)

/** A key of the table. */
#define SIGNER_VALIDATOR_TABLE(F, S)                                                      \
    F(S, mk_b48, key)                                                                     \
    F(S, mk_u16, page)                                                                    \
    F(S, mk_u8, index)                                                                    \
    F(S, mk_bool, guarded) /* these three as the state has them for the file's key */     \
    F(S, signer_guard, guard)                                                             \
    F(S, signer_guard, imported)                                                          \
    F(S, mk_u64, order) /* its last import is no earlier than the order of this number */ \
    F(S, signer_opt_freed, freed)
MK_STRUCT_DECLARE(signer_validator, SIGNER_VALIDATOR_TABLE)

#define SIGNER_STATE_TABLE(F, S)                               \
    F(S, mk_u64, time_ms)                                      \
    F(S, mk_u64, roster_epoch)                                 \
    F(S, mk_u64, orders)                                       \
    F(S, mk_bool, ordered) /* the operator wants a ceremony */ \
    F(S, signer_attempt, attempt)                              \
    F(S, mk_u64, created_ms)   /* of the first shares here */  \
    F(S, mk_u64, refreshed_ms) /* of the present ones */       \
    F(S, mk_u64, requests)     /* ever accepted */             \
    F(S, mk_u64, successes)                                    \
    F(S, mk_u64, timeouts)                                     \
    F(S, mk_u64, failures)                                     \
    F(S, mk_u8, turn)     /* the holder who was picked last */ \
    F(S, mk_u64, batches) /* ever opened */                    \
    F(S, mk_u64, round)   /* the last that a beacon opened */  \
    F(S, signer_guard, guard)                                  \
    F(S, signer_guard, imported) /* of Guard orders alone */   \
    F(S, mk_bool, guarded)       /* the guard knows the key's whole past */
MK_STRUCT_DECLARE(signer_state, SIGNER_STATE_TABLE)

struct signer_machine {
    struct society_machine base;
    struct signer_key key;
    struct mk_id twin; /* its deployment */
    struct signer_state state;
    struct coa_table speakers, pairs, records, seats, deals, jobs, finished, rounds, batches, said,
        listings, vouchers, tallies;
    struct coa_table ordered, validators, pages, paths; /* from revision 1, as is the next */
    struct signer_paging paging;
    struct coa_table notices; /* from revision 2 */
    uint64_t guard_refusals;  /* for a metric; no part of the state */
    uint64_t last_import;     /* the number of the last Guard order that this process applied */
    const struct mk_type *first_command; /* as revision 0 has it; made when it is first needed */
    /* While a command is applied. */
    struct mk_apply *apply;
    const struct signer_word *word;
    bool unsettled; /* who can sign may have changed */
};
#define SIGNER_MACHINE_OF(m) mk_container_of(m, struct signer_machine, base.machine)

struct mk_machine *signer_machine_new(const struct signer_key *k);
/** NULL: there is none. */
const struct signer_record *signer_record_of(const struct signer_machine *m, enum signer_role role);
/** What a validator's duty is judged by at machine time; lent from m. */
struct signer_context signer_context_of(const struct signer_machine *m);
/** Lent from m and a. */
struct signer_view signer_view_of(const struct signer_machine *m, struct mk_arena *a);
/** Do the rules against a lying member apply to this entry? */
bool signer_distrusts_members(const struct signer_machine *m);
bool signer_is_sender(const struct signer_machine *m, const struct mk_peer *peer);
void signer_publish_event(struct signer_machine *m, struct signer_event event);
void signer_snapshot(const struct mk_machine *base, struct mk_buf *out);
/** For mk_machine_ops.restore: do the rows fit each other as the code relies on (snapshot.c)? */
int signer_restore(struct mk_machine *base, struct mk_bytes snapshot, struct mk_fault *reterr);

/* --- speakers.c ------------------------------------------------------------------------------- */

/** The holders of the present shares. */
struct signer_holders {
    uint16_t faulty;
    uint16_t sound; /* on the roster and not at fault */
    uint16_t awake; /* sound, booted and not absent */
    uint8_t levels[THRESHOLD_SLOTS];
    struct signer_speaker *speakers[THRESHOLD_SLOTS]; /* may be NULL unless awake */
};
struct signer_holders signer_holders_of(const struct signer_machine *m, struct mk_peers roster);
/** A peer's number among them, or 0. */
unsigned signer_holder_number(const struct signer_machine *m, const struct mk_peer *peer);
struct mk_peers signer_roster(const struct signer_machine *m);
/** Are too few holders left on this roster to deal the key without those who left? */
bool signer_needs_leavers(const struct signer_record *r, struct mk_peers roster);
bool signer_is_faulty(const struct signer_machine *m, const struct mk_peer *peer);
/** With `spend`, an authentic word uses up its number even if it is refused. */
const char *signer_apply_word(struct signer_machine *m, const struct signer_signed_word *w,
                              bool spend);
/** Commits a Fault, and ends a ceremony. */
void signer_blame(struct signer_machine *m, struct mk_peer peer, const char *rule);
void signer_blame_holders(struct signer_machine *m, uint16_t holders, const char *rule);
void signer_follow_roster(struct signer_machine *m);

/* --- ceremony.c ------------------------------------------------------------------------------- */

/** Should this roster begin one, and of which kind? */
bool signer_ceremony_due(const struct signer_machine *m, enum threshold_kind *ret,
                         struct mk_peers roster);
/** The number under which a peer deals in the present one, or 0. */
unsigned signer_dealer_number(const struct signer_machine *m, const struct mk_peer *peer);
/** The deals so far, by dealer. */
void signer_ceremony_deals(const struct signer_machine *m, struct threshold_deal *ret);
const char *signer_ceremony_join(struct signer_machine *m, const struct signer_signed_word *w);
const char *signer_ceremony_deal(struct signer_machine *m, const struct mk_peer *peer,
                                 const struct signer_deal *w);
const char *signer_ceremony_good(struct signer_machine *m, const struct mk_peer *peer,
                                 const struct signer_good *w);
const char *signer_ceremony_complain(struct signer_machine *m,
                                     const struct signer_signed_word *said);
const char *signer_ceremony_open(struct signer_machine *m, const struct mk_peer *peer,
                                 const struct signer_open *w);
const char *signer_ceremony_import(struct signer_machine *m, const struct threshold_deal *deal);
const char *signer_ceremony_adopt(struct signer_machine *m, const struct signer_adopt *adopt);
const char *signer_ceremony_page_deal(struct signer_machine *m, const struct mk_peer *peer,
                                      const struct signer_page_deal *w);
const char *signer_ceremony_page_keep(struct signer_machine *m, const struct mk_peer *peer,
                                      const struct signer_page_keep *w);
const char *signer_ceremony_page_open(struct signer_machine *m, const struct mk_peer *peer,
                                      const struct signer_page_open *w);
const char *signer_ceremony_page_import(struct signer_machine *m, const struct signer_page_deal *o);
/** Ends a carry without pages, so that the key can be imported instead. */
void signer_ceremony_forget_source(struct signer_machine *m);
void signer_ceremony_end(struct signer_machine *m);
void signer_ceremony_advance(struct signer_machine *m);

/* --- validators.c ----------------------------------------------------------------------------- */

/** Is it a validator's signer, at a revision that has the table? */
bool signer_has_table(const struct signer_machine *m);
/** A copy of a key's row; of the file's own key too, with page 0. False: there is no such key. */
bool signer_validator_of(const struct signer_machine *m, struct signer_validator *ret,
                         const struct mk_b48 *key);
/** Gives a copy of the key's row as it would be after the duty. */
const char *signer_validator_judge(const struct signer_machine *m, struct signer_validator *ret,
                                   const struct signer_key_duty *d);
const char *signer_validators_commit(struct signer_machine *m, struct signer_key_duties duties);
const char *signer_validators_raise(struct signer_machine *m, struct signer_maxima_list list);
const char *signer_validators_free(struct signer_machine *m, const struct signer_key_history *h);
/** Are a page's keys distinct, and none of them held already? */
bool signer_validators_are_new(const struct signer_machine *m, struct mk_bytes commitments,
                               size_t count);
void signer_validators_add(struct signer_machine *m, const struct signer_page_row *page,
                           const struct signer_left_guard *guards);
struct mk_cap signer_validators_cap(const struct signer_machine *m);

/* --- pages.c ---------------------------------------------------------------------------------- */

/** NULL: there is none. */
const struct signer_page_row *signer_page_of(const struct signer_machine *m,
                                             enum signer_page_role role, unsigned number);
void signer_pages_publish(struct signer_machine *m, uint16_t number);
struct mk_id signer_pages_digest(const struct signer_machine *m);
/** The deals so far of key i of the present page, by dealer. */
void signer_pages_deals(const struct signer_machine *m, struct threshold_deal *ret, size_t i);
/** Is the present ceremony, or the last, one that adds keys to the table? */
bool signer_ceremony_adds(const struct signer_machine *m);
/** Begins the next page; after the last, a ceremony that adds keys ends. */
void signer_pages_next(struct signer_machine *m);
/** Drops what an ending ceremony has drafted; _install first puts all of that in force. */
void signer_pages_abandon(struct signer_machine *m);
void signer_pages_install(struct signer_machine *m);
void signer_pages_clear(struct signer_machine *m);
/** Takes a dealer's deals, and drafts the page with the `needed`-th. Returns the rule they break.
 */
const char *signer_pages_take(struct signer_machine *m, const struct threshold_ceremony *c,
                              unsigned dealer, struct signer_deals deals, size_t needed);
bool signer_pages_would_repeat(const struct signer_machine *m, struct signer_deals deals);
const char *signer_pages_keep(struct signer_machine *m, unsigned holder,
                              const struct signer_page_keep *w);
/** Were all of the accused dealer's shares of the page right for the complainer? */
bool signer_pages_audit(const struct signer_machine *m, const struct threshold_ceremony *c,
                        const struct mk_id *secrets);
const char *signer_pages_grow(struct signer_machine *m, const struct signer_grow *o);
const char *signer_pages_source(struct signer_machine *m, const struct signer_left_page *o);
/** Of a snapshot: do the rows fit each other? */
bool signer_pages_fit(const struct signer_machine *m);

/* --- jobs.c ----------------------------------------------------------------------------------- */

extern const char signer_rule_card_not_newer[];
extern const char signer_rule_too_early[]; /* a later machine time may lift it */
/** All jobs in the order of their requests, then NULL; given. */
struct signer_job **signer_jobs_in_order(const struct signer_machine *m);
const char *signer_jobs_request(struct signer_machine *m, const struct signer_request *r,
                                struct signer_path path);
/** Of its request's signature; lent from m. */
struct signer_path signer_job_path(const struct signer_machine *m, const struct signer_job *job);
const char *signer_jobs_combined(struct signer_machine *m, const struct signer_leaf_combined *said);
/** Each counts alone. It refuses only if it refuses all. */
const char *signer_jobs_combined_many(struct signer_machine *m, struct signer_combined_list list);
const char *signer_jobs_prove(struct signer_machine *m, unsigned holder,
                              const struct signer_prove *w);
/** The holder has lost the secrets for this bound job. */
void signer_job_rebooted(struct signer_machine *m, struct signer_job *job,
                         const struct mk_peer *peer);
const char *signer_jobs_decline(struct signer_machine *m, unsigned holder,
                                const struct signer_decline *w);
const char *signer_jobs_reopen(struct signer_machine *m, uint64_t round);
void signer_job_fail(struct signer_machine *m, struct signer_job *job, struct mk_str rule,
                     uint16_t at_fault);
void signer_jobs_advance(struct signer_machine *m);
void signer_jobs_caps(const struct signer_machine *m, struct mk_caps *io);

/* --- binding.c -------------------------------------------------------------------------------- */

const char *signer_offer_nonces(struct signer_machine *m, struct signer_speaker *s,
                                const struct signer_nonces *w);
const char *signer_name_absent(struct signer_machine *m, const struct mk_peer *witness,
                               const struct signer_absent *w);
/** The next `threshold` of these holders in turn; 0: they are too few. */
uint16_t signer_pick(struct signer_machine *m, uint16_t among);
/** Binds a job anew where it must be, or fails it. The job's row may move. */
void signer_bind(struct signer_machine *m, struct signer_job *job, const struct signer_holders *h);
/** The job with this binding, or NULL. */
struct signer_job *signer_job_bound_as(const struct signer_machine *m, const struct mk_id *binding);
void signer_unbind(struct signer_job *job);
/** Drops every binding and batch that one of these holders is part of. */
void signer_release(struct signer_machine *m, uint16_t holders);
/** The same after a Boot, which a dispute may outlast. */
void signer_release_booted(struct signer_machine *m, const struct mk_peer *peer);
/** If `unsettled` is set, binds the open requests again and restocks presignatures. */
void signer_settle(struct signer_machine *m);

/* --- notices.c -------------------------------------------------------------------------------- */

/** A job in its present binding, or a batch in its present step. */
struct signer_topic {
    const struct mk_id *subject; /* lent from that row */
    uint32_t round;
};
#define SIGNER_JOB_TOPIC(job) ((struct signer_topic){&(job)->id, (job)->bindings})
#define SIGNER_BATCH_TOPIC(b) ((struct signer_topic){&(b)->context, (b)->step})
/** A copy, which is blank if the peer has reported nothing. */
struct signer_notice signer_notice_of(const struct signer_machine *m, struct signer_topic topic,
                                      const struct mk_peer *peer);
/** Notes that a member misses these holders. Returns those whom an honest member misses too. */
uint16_t signer_notices_absent(struct signer_machine *m, struct signer_topic topic,
                               const struct mk_peer *witness, uint16_t holders);
void signer_notices_boot(struct signer_machine *m, const struct signer_job *job,
                         const struct mk_peer *peer);
/** The bound holders who have booted during the job's dispute. */
uint16_t signer_notices_rebooted(const struct signer_machine *m, const struct signer_job *job);
void signer_notices_drop(struct signer_machine *m, const struct mk_id *subject);

/* --- batches.c -------------------------------------------------------------------------------- */

/** A batch as ecdsa.h takes it; lent from m. */
void signer_batch_view(const struct signer_machine *m, struct threshold_batch *ret,
                       const struct signer_batch *b);
const char *signer_batches_presign(struct signer_machine *m, unsigned holder,
                                   const struct signer_presign *w);
const char *signer_batches_reveal(struct signer_machine *m, unsigned holder,
                                  const struct signer_reveal *w);
/** Appends a presignature of holders among these and returns them; 0: one is being made. */
uint16_t signer_batches_take(struct signer_machine *m, struct mk_buf *out, uint16_t among);
unsigned signer_batches_stock(const struct signer_machine *m);
void signer_batches_restock(struct signer_machine *m, uint16_t awake);
void signer_batches_drop(struct signer_machine *m, uint16_t holders);
void signer_batches_advance(struct signer_machine *m);

/* --- market.c --------------------------------------------------------------------------------- */

/** The highest level that a majority of the roster without the peer vouches for, and until when. */
uint8_t signer_attested(const struct signer_machine *m, uint64_t *ret_until_ms,
                        struct mk_peers roster, const struct mk_peer *peer);
const char *signer_market_card(struct signer_machine *m, const struct signer_card *card);
/** shown may be NULL. */
const char *signer_market_judge(struct signer_machine *m, const struct mk_peer *judge,
                                const struct signer_judge *w, const struct signer_shown *shown);
void signer_market_revised(struct signer_machine *m);
void signer_market_elect(struct signer_machine *m, uint64_t round);
void signer_market_advance(struct signer_machine *m);
struct mk_cap signer_market_cap(const struct signer_machine *m);
/** Ranks eligible providers, the successors first, fills in the seats, and returns how many there
 * are. */
size_t signer_elect(const struct signer_key *k, struct mk_id ret[MK_ROSTER_MAX],
                    const struct signer_listing *eligible, size_t n, uint64_t round,
                    struct mk_ids successors);

/* --- signing.c -------------------------------------------------------------------------------- */

struct signer_signing {
    const struct signer_key *key;
    struct mk_buf message;
    uint16_t garbled; /* holders whose pair does not decode; then nothing can be signed */
    struct threshold_pair pairs[THRESHOLD_SLOTS];
    struct threshold_session session;
    struct threshold_presignature presignature;
};
/** Of a bound job; given. */
struct signer_signing *signer_signing_new(const struct signer_key *k, const struct signer_job *job);
/** The same for a bound holder with FROST, who has its nonce. It cannot tell culprits. */
struct signer_signing *signer_signing_new_own(const struct signer_key *k,
                                              const struct signer_job *job, unsigned holder,
                                              const struct threshold_nonce *nonce);
/** With FROST, from the R that the bound holders state. It can only combine. */
struct signer_signing *signer_signing_new_stated(const struct signer_key *k,
                                                 const struct signer_job *job,
                                                 const uint8_t *commitment);
void signer_signing_free(struct signer_signing *s);
/** Appends what partials of distinct holders combine to, or nothing if one does not decode. */
void signer_signing_combine(const struct signer_signing *s, struct mk_buf *out,
                            struct signer_partials partials);
/** The holders of wrong partials. An ECDSA partial is only known to be wrong if it is no scalar. */
uint16_t signer_signing_culprits(const struct signer_signing *s, const struct signer_record *r,
                                 struct signer_partials partials);
struct threshold_claim signer_signing_claim(const struct signer_signing *s,
                                            const struct signer_record *r, unsigned holder,
                                            struct mk_bytes partial);

#endif
