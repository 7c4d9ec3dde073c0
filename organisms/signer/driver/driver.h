/* driver.h - what a member of a signer does beside its machine.
 *
 * The driver remembers nothing of what it has said. Whenever its last command has been applied, it
 * reads from the machine's state what is expected of it, and says all of that in one command. So a
 * restart needs no special path, and concurrent requests share commits.
 *
 *   driver.c    that loop, Boot, the twin's hand-over   vault.c     the share file
 *   dealer.c    its part in ceremonies                  carrier.c   dealing after it has left
 *   tasks.c     judging and signing requests            stock.c     nonces and presignatures
 *   exchange.c  partials between members                offer.c     cards, and vouching for others
 *   relay.c     a beacon's rounds to Randomness         report.c    status and metrics
 *   notes.c     epochs to the Chronicle                 duties.c    calls for validators' partials
 *   guards.c    its own guards of the table             page_shares.c  its shares of the table
 *   image_holder.c  calls for partials of image keys
 *   hosts.c     changes of hosts, and health */
#ifndef ORGANISMS_SIGNER_DRIVER_H
#define ORGANISMS_SIGNER_DRIVER_H

#include "hosting.h"
#include "signer/machine/machine.h"
#include "threshold/share_file.h"

#include <internal/findings.h>
#include <mosaik/call.h>
#include <mosaik/distrust.h>
#include <mosaik/distance.h>
#include <mosaik/member.h>
#include <mosaik/process.h>
#include <mosaik/stream.h>

#define SIGNER_WAIT_MS 1000u  /* for a bound holder's partial, and for the leader's Signed */
#define SIGNER_WAIT_TRIPS 4u  /* and so many round trips at least */
#define SIGNER_RETRY_MS 5000u /* after trouble with a file */
#define SIGNER_SECRET_FILE_MAX 4096u
#define SIGNER_KEY_FILE_MIN 16u
#define SIGNER_VAULT_LABEL "signer.share" /* of the node's secret that locks a share by default */

/* --- settings --------------------------------------------------------------------------------- */

MK_OPTION_DECLARE(signer_opt_text, mk_text)
#define SIGNER_CONSENT_TABLE(F, S) \
    F(S, Exit, 0)                  \
    F(S, Deposit, 1)
MK_CHOICE_DECLARE(signer_consent, SIGNER_CONSENT_TABLE)
MK_SEQ_DECLARE(signer_consents, signer_consent)
#define SIGNER_TERMS_TABLE(F, S) \
    F(S, mk_u128, fee_wei)       \
    F(S, mk_u32, capacity)       \
    F(S, signer_level, level)    \
    F(S, mk_address, address)    \
    F(S, mk_text, operator_key)  \
    F(S, mk_bool, retired)       \
    F(S, mk_opt_peer, successor)
MK_STRUCT_DECLARE(signer_terms, SIGNER_TERMS_TABLE)
MK_OPTION_DECLARE(signer_opt_terms, signer_terms)
#define SIGNER_SETTINGS_TABLE(F, S)         \
    F(S, signer_opt_text, share)            \
    F(S, signer_opt_text, key_file)         \
    F(S, signer_opt_text, password_command) \
    F(S, signer_consents, allow)            \
    F(S, signer_opt_terms, card)            \
    F(S, signer_opt_text, successor)        \
    F(S, mk_bool, chronicle)
MK_STRUCT_DECLARE(signer_settings, SIGNER_SETTINGS_TABLE)

/* --- state ------------------------------------------------------------------------------------ */

struct signer_vault {
    enum { SIGNER_VAULT_CLOSED, SIGNER_VAULT_OPENING, SIGNER_VAULT_OPEN } state;
    const char *path;
    unsigned flags;
    struct threshold_lock lock;
    struct threshold_shares shares;
    bool dirty, writing;
    uint64_t retry_ms;
    struct mk_id selected; /* the transcript of the record for which `holder` was determined */
    struct mk_process password;
    /* A worker thread uses these while it unlocks or writes the file. */
    struct mk_work work;
    struct mk_env *loop;
    struct mk_buf text, secret;
    int status;
    struct mk_fault fault;
};

/** A nonce that was offered; all zero once it is used. */
struct signer_nonce {
    bool unused;
    uint8_t pair[2 * THRESHOLD_SEC1_LEN];
    struct threshold_nonce secret;
};
#define SIGNER_NONCE_SLOTS (SIGNER_NONCES_STOCK_MAX + SIGNER_OPEN_MAX)

/** This member's side of a batch. */
struct signer_presigning {
    struct mk_list node;
    struct mk_id context;
    struct mk_b32 seed;
    unsigned step;     /* the batch's step in the machine */
    uint64_t since_ms; /* when that step began */
    uint16_t signers;
    bool opened;   /* it has done step 2 */
    bool complete; /* it has done step 3, with these nonces: */
    struct threshold_ecdsa_nonce nonces[THRESHOLD_BATCH_MAX];
    struct threshold_presecret secrets[THRESHOLD_BATCH_MAX];
    unsigned used; /* a bit for each item */
    bool revealed;
};

/** The secret for one partial. It leaves the stock for good when a job is bound to it. */
struct signer_once {
    struct threshold_nonce nonce;
    struct threshold_presecret presecret;
    struct mk_b32 seed;
};

/** Keyed by the sender and the binding. */
#define SIGNER_RECEIVED_TABLE(F, S) \
    F(S, mk_peer, from)             \
    F(S, signer_partial, partial)   \
    F(S, signer_path, path)         \
    F(S, signer_value, commitment)
MK_STRUCT_DECLARE(signer_received, SIGNER_RECEIVED_TABLE)

struct signer_exchange {
    struct mk_id surface;
    uint64_t roster_epoch;
    struct mk_stream_rule rule;
    struct mk_producer *producer;
    struct mk_consumer *consumers[MK_ROSTER_MAX]; /* in the roster's order */
    struct mk_b16 processes[MK_ROSTER_MAX];
    struct coa_table received;
    /* This member's partials of the present step, which are not signed yet; lent from the tasks. */
    struct signer_partial unsent[SIGNER_LEAVES_MAX];
    struct mk_bytes commitments[SIGNER_LEAVES_MAX];
    size_t n_unsent;
};

#define SIGNER_OWN_GUARD_TABLE(F, S) \
    F(S, mk_b48, key)                \
    F(S, signer_guard, guard)
MK_STRUCT_DECLARE(signer_own_guard, SIGNER_OWN_GUARD_TABLE)

struct signer_own_guards {
    struct coa_table all, recent;
    uint64_t generation;
    uint64_t version, writing, durable; /* counts of their changes */
    uint64_t retry_ms;
    /* A worker thread uses these while it writes a file. */
    struct mk_work work;
    struct mk_env *loop;
    const char *all_path, *recent_path;
    bool whole;
    struct mk_buf text;
    int status;
    struct mk_fault fault;
};

struct signer_offer {
    struct mk_key operator_;
    struct signer_card card;
    struct mk_quoting quoting;
    struct mk_exec exec;
    uint64_t due_ms;
    uint64_t revised_ms; /* when it first vouched at revision 1, with quotes; 0: not yet */
};

struct signer_driver {
    struct mk_driver base;
    struct mk_host *host;
    const struct signer_machine *m;
    const struct signer_key *key;
    struct signer_settings settings; /* its texts are terminated, its paths resolved */
    struct mk_arena arena;
    uint64_t now_ms; /* this and `leads` are set as each step begins */
    bool leads;
    struct mk_sighting record; /* of the key's record */
    struct mk_task step;
    struct mk_timer timer;
    uint64_t wake_ms;
    uint64_t seated_ms; /* when it started, or last served on the roster */
    struct mk_fault trouble;
    bool trouble_is_hold; /* it says that the member waits for its table */

    /* This process. */
    struct signer_boot boot;
    struct mk_b32 kex_secret;
    bool booted;
    int64_t clock_gap_ms; /* wall clock less monotonic clock */

    /* Speaking. */
    struct mk_buf words;
    unsigned n_words;
    uint64_t number;  /* of the last word signed */
    uint64_t awaited; /* the word that must be applied before it speaks again */
    uint64_t quiet_until_ms, backoff_ms, vouch_ms;
    struct mk_exec exec;
    bool sending;
    struct mk_buf adoption; /* the command, where a twin started this driver */
    bool handed_over;
    struct coa_successor successor; /* of a twin that has made its key; else zero */

    /* Signing. */
    struct signer_vault vault;
    unsigned holder; /* 0: it has no share of the present epoch */
    struct mk_scalar share;
    struct signer_nonce *nonces;
    struct mk_list presignings, tasks;
    struct signer_exchange exchange;
    struct signer_guard guard;
    struct mk_note guard_note;
    uint64_t guard_version, guard_writing, guard_durable; /* counts of its changes */
    bool held;                                            /* it came from a backup (hold.c) */
    struct signer_opt_u64 old_orders;                     /* those before this process booted */

    /* Calls for partials: of validators' duties, or of image keys. */
    struct mk_callee callee;
    struct mk_list served, guests;
    unsigned n_served;
    bool signs;   /* this step has found the member able to */
    bool signing; /* a worker has a batch */
    struct signer_own_guards guards;

    struct signer_offer offer;
    struct signer_carrier *carrier;
    struct signer_relay *relay;
    struct signer_notes *notes; /* NULL without the setting `chronicle` */

    struct mk_took took;
    uint64_t given, declined, forged, guard_refusals;
};
#define SIGNER_DRIVER_OF(d) mk_container_of(d, struct signer_driver, base)

/* --- driver.c --------------------------------------------------------------------------------- */

int signer_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr);
/** Asks for a step at the end of this turn. */
void signer_wake(struct signer_driver *d);
/** Returns whether that time has come, and otherwise schedules a step for it. */
bool signer_is_due(struct signer_driver *d, uint64_t unix_ms);
/** The same for the end of a wait. Followers wait twice as long, so that the leader acts first. */
bool signer_is_overdue(struct signer_driver *d, uint64_t since_ms, uint64_t wait_ms);
struct signer_signed_word signer_sign_word(struct signer_driver *d, const struct mk_id *deployment,
                                           struct signer_word word);
bool signer_has_room(const struct signer_driver *d);
/** Adds a word to this step's command, if that has room. */
void signer_say(struct signer_driver *d, struct signer_word word);
/** Names those of the holders whom it has not named in this topic yet. */
void signer_say_absent(struct signer_driver *d, struct signer_topic topic, const struct mk_id *from,
                       uint16_t holders);
/** Signs a record whose last field is its signature or signatures. */
struct mk_signature signer_host_sign(struct signer_driver *d, const char *tag,
                                     const struct mk_type *type, const void *record);
/** Shows a message in the status, and logs it unless it repeats the last one. */
void signer_warn(struct signer_driver *d, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* --- the parts: _step is called in each step, _speak only when the driver may speak ----------- */

/** The first line of a text, without a byte order mark. */
struct mk_bytes signer_password_of(struct mk_bytes text);
void signer_vault_start(struct signer_driver *d);
/** Opens and writes the file as needed, and sets `holder` and `share`. */
void signer_vault_step(struct signer_driver *d);
/** Sets them to the share that fits a record, and erases the shares that this replaces. */
void signer_vault_select(struct signer_driver *d, const struct signer_record *r);
/** Is all that it holds on the disk? */
bool signer_vault_durable(const struct signer_vault *v);
/** Adds a share, unless it is there. */
void signer_vault_keep(struct signer_driver *d, uint64_t epoch, unsigned holder,
                       const struct mk_scalar *share);
void signer_vault_erase(struct signer_driver *d, uint64_t through_epoch);
void signer_vault_close(struct signer_driver *d);

void signer_dealer_speak(struct signer_driver *d);

void signer_carrier_step(struct signer_driver *d, enum threshold_kind kind);
void signer_carrier_stop(struct signer_driver *d);

void signer_hold_start(struct signer_driver *d);
void signer_hold_step(struct signer_driver *d);
/** The highest target that this member has voted for. */
uint64_t signer_hold_epoch(const struct signer_driver *d);

int signer_tasks_start(struct signer_driver *d, struct mk_fault *reterr);
void signer_tasks_step(struct signer_driver *d);
void signer_tasks_speak(struct signer_driver *d);
void signer_tasks_clear(struct signer_driver *d);
void signer_tasks_save_guard(struct signer_driver *d);
/** Judges a duty by this member's settings, clock and own guard of that key, and records it there.
 */
const char *signer_member_judge(struct signer_driver *d, struct signer_guard *own,
                                const struct signer_validator *v, const struct signer_duty *duty);

int signer_duties_start(struct signer_driver *d, struct mk_fault *reterr);
void signer_duties_step(struct signer_driver *d);
void signer_duties_stop(struct signer_driver *d);

int signer_holder_start(struct signer_driver *d, struct mk_fault *reterr);
void signer_holder_step(struct signer_driver *d);
void signer_holder_stop(struct signer_driver *d);

int signer_guards_start(struct signer_driver *d, struct mk_fault *reterr);
struct signer_guard signer_guards_get(const struct signer_driver *d, const struct mk_b48 *key);
/** Returns the version from which it is on the disk. */
uint64_t signer_guards_put(struct signer_driver *d, const struct mk_b48 *key,
                           const struct signer_guard *guard);
void signer_guards_save(struct signer_driver *d);
void signer_guards_stop(struct signer_driver *d);

/** A secret that needs this node's key and a share of the file's key. Wipe it. */
struct mk_id signer_page_secret(const struct signer_driver *d, const struct mk_scalar *share,
                                const char *tag, const struct mk_id *of);
/** Appends this holder's shares of a page, sealed by its share of the same epoch. */
void signer_page_seal(const struct signer_driver *d, struct mk_buf *out,
                      const struct mk_scalar *share, const struct signer_page_row *page,
                      const struct mk_scalar *shares);
/** Opens them by `d->share`; ret has room for SIGNER_PAGE_KEYS. */
[[nodiscard]] bool signer_page_unseal(const struct signer_driver *d, struct mk_scalar *ret,
                                      const struct signer_page_row *page);
/** A dealer's part in the present page. */
struct signer_page_turn {
    const struct threshold_ceremony *ceremony;
    const struct signer_attempt *attempt;
    const struct signer_paging *paging;
    const struct signer_page_row *origin; /* NULL: the keys are new */
    unsigned dealer;
    const uint8_t *seed, *page_seed; /* of its deal of the file's key, and of this page */
};
/** Its PageDeal, or after a complaint its PageOpen; lent from a. */
int signer_page_word(const struct signer_driver *d, struct signer_word *ret,
                     const struct signer_page_turn *turn, struct mk_arena *a);

/** False: this process does not have the job's nonce or presignature, or not any more. */
bool signer_stock_take(struct signer_driver *d, struct signer_once *ret,
                       const struct signer_job *job);
void signer_stock_speak(struct signer_driver *d);
void signer_stock_clear(struct signer_driver *d);

int signer_exchange_start(struct signer_driver *d, struct mk_fault *reterr);
void signer_exchange_step(struct signer_driver *d);
/** Signs and sends a partial, at the latest in signer_exchange_flush(); borrowed until then. */
void signer_exchange_send(struct signer_driver *d, const struct signer_partial *p,
                          struct mk_bytes commitment);
void signer_exchange_flush(struct signer_driver *d);
/** Who of the bound holders has sent a partial for the job. */
uint16_t signer_exchange_senders(struct signer_driver *d, const struct signer_job *job);
/** Fills in `threshold` partials whose signatures hold, lent for this step, or returns false. */
bool signer_exchange_collect(struct signer_driver *d, struct signer_received *ret,
                             const struct signer_job *job);
void signer_exchange_stop(struct signer_driver *d);

/** An unsigned card, lent from its arguments. */
struct signer_card signer_card_of(const struct signer_key *k, const struct signer_terms *terms,
                                  const struct mk_peer *peer, uint64_t refreshed_ms);
int signer_offer_start(struct signer_driver *d, struct mk_fault *reterr);
void signer_offer_step(struct signer_driver *d);
void signer_offer_vouch(struct signer_driver *d);

/** NULL unless the coalition's Randomness has this beacon as a source. */
struct signer_relay *signer_relay_new(struct signer_driver *d,
                                      const struct coa_coalition_file *coalition);
int signer_relay_start(struct signer_relay *r, struct mk_fault *reterr);
void signer_relay_speak(struct signer_relay *r);
void signer_relay_free(struct signer_relay *r);

/** Set `notes`, if the settings ask for them; a signer has those of its twin. */
int signer_notes_new(struct signer_driver *d, const struct coa_coalition_file *coalition,
                     struct mk_fault *reterr);
void signer_notes_inherit(struct signer_driver *d, const struct signer_driver *twin);
int signer_notes_start(struct signer_notes *n, struct mk_fault *reterr);
void signer_notes_step(struct signer_notes *n);
void signer_notes_free(struct signer_notes *n);

extern const struct coa_hosting signer_hosting;
mk_driver_health signer_report_health;

extern const struct mk_metric signer_metrics[];
void signer_report_status(const struct mk_driver *base, struct mk_buf *json);
void signer_report_metrics(const struct mk_driver *base, struct mk_metrics *out);

#endif
