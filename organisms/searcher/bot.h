/* bot.h - the searcher's driver, and what its files share.
 *
 *     head.c -> view.c -> decider.c -> round.c -> bidder.c -> reporter.c        a searcher
 *               view.c -> gateway.c ------------> bidder.c -> reporter.c        a gateway
 *                         round.c or gateway.c -> shuffle.c -> reporter.c        through zipnet
 *     head.c -> maker.c -> decider.c -> maker.c -> standing.c, fills.c          a market maker
 *
 * Beside them run archive.c, life.c, price.c, rental.c, trial.c and succession.c. As in
 * lattice/driver.h, each has a step that compares what is with what should be. Only the machine's
 * state outlasts a restart. */
#ifndef ORGANISMS_SEARCHER_BOT_H
#define ORGANISMS_SEARCHER_BOT_H

#include "atelier/executor.h"
#include "evm/block.h"
#include "searcher/calls.h"
#include "searcher/exact.h"
#include "searcher/home.h"
#include "searcher/lines.h"
#include "searcher/machine.h"
#include "lattice/driver.h"
#include "zipnet/zipnet.h"

#include <mosaik/process.h>

#define SEARCHER_TROUBLES_MAX 16u /* that are logged in one slot */
#define SEARCHER_NONCES_A_MS (SEARCHER_QUOTES_MAX * SEARCHER_SIDES)

struct searcher_bot;

/** How a slot ended. */
enum searcher_end {
    SEARCHER_NO_VIEW,
    SEARCHER_LATE,
    SEARCHER_NO_TRADE,
    SEARCHER_SIMULATION,
    SEARCHER_REFUSED,
    SEARCHER_BID,
    SEARCHER_ENDS
};

/** The present slot. */
struct searcher_round {
    uint64_t slot;
    bool skipped; /* an earlier run has observed it */
    enum searcher_end end;
    bool viewing, viewed; /* a view was begun; it is complete */
    struct searcher_observation observation;
    struct searcher_view view;
    struct mk_buf line;
    bool asking;
    uint64_t asked_ms;
    struct searcher_answer answer;
    bool repeated;                 /* the answer is that of an earlier slot */
    struct atelier_entries orders; /* that the block will have */
    uint64_t nonce;                /* the account's next one, behind them */
    evm_wei held;                  /* by the contract, behind them */
    struct mk_arena arena;
};

/** The last answer that was bid with, which stands for `ahead` more slots. */
struct searcher_kept {
    uint64_t slot;  /* 0: none */
    uint64_t nonce; /* of its first call */
    struct searcher_answer answer;
    struct mk_arena arena;
};

/** The chain's newest block, and what the bot has there. */
struct searcher_head {
    uint64_t slot; /* in which it was read; 0: it must be read again */
    struct evm_block block;
    uint64_t nonce;
    evm_wei balance;
    struct evm_rpc rpc;
    bool reading;
    uint64_t again_ms;
};

/** A pool of the settings. */
struct searcher_watched {
    struct searcher_pool pool;
    bool known;      /* its token has been read */
    bool coin_first; /* the wrapped coin is its token0 */
    bool asked;      /* the running simulation reads it */
    unsigned strikes;
    uint64_t aside_until_ms;
};

/** Who is asked for decisions: a process, or a socket. */
struct searcher_decider {
    struct searcher_bot *bot;
    char *command; /* given; NULL: it has no process */
    struct mk_process process;
    bool running, busy;
    uint64_t question; /* the last that it was asked */
    uint64_t asked_ms, start_ms;
    unsigned hangs; /* in a row */
    uint64_t answers;
};

/** The last 256 decisions, for the number of machines. */
struct searcher_load {
    uint32_t slow;  /* a bit for each of the last 32 */
    unsigned quick; /* in a row */
    unsigned machines;
};

/** A shadow's bid, until the auction says what would have become of it. */
struct searcher_shadow {
    uint64_t slot; /* 0: none */
    evm_wei pay;
    mk_i128_d gain;
};

/** The nonces of a desk's quotes. */
struct searcher_standing {
    struct searcher_nonce *v; /* given */
    size_t n;
    uint64_t least, revoked; /* those below are cancelled; are to be cancelled */
};

struct searcher_bot {
    struct lattice_driver base;
    struct mk_driver_ops ops;
    const struct searcher_machine *machine;

    /* From its files. */
    struct mk_str name;
    struct mk_id stable_id, acl_fp, content_hash;
    struct searcher_settings settings;
    const char *folder, *program, *rpc_url;
    struct zipnet_content zipnet;
    struct lattice_source zipnet_source;
    struct mk_addresses zipnet_contacts;
    struct unseal_content unseal;
    struct offer_content offer;
    struct atelier_content atelier;
    struct tally_content tally;
    uint32_t pool_ms; /* before the end of a slot, when unseal gives up */
    struct mk_addresses contacts;
    struct evm_account account;
    struct searcher_terms terms;
    struct searcher_desk desk;
    struct searcher_watched *watched; /* as settings.pools */

    struct lattice_input *pools;
    struct lattice_input *routed; /* offer's legs; NULL in a lattice without routers */
    struct searcher_head head;
    struct searcher_round round;
    struct searcher_kept kept;
    struct lattice_proposal observe, report;
    uint64_t reporting; /* the slot of the report that is on its way */
    struct atelier_executor executor;
    void (*simulated)(struct searcher_bot *b, const struct atelier_run *run);
    struct searcher_shadow shadow;
    struct searcher_standing standing;

    uint64_t question; /* counts the views */
    struct searcher_decider local, remote[SEARCHER_MACHINES_MAX];
    int policy_fd; /* -1: the policy is behind no socket */
    struct mk_input policy_input;
    struct mk_buf policy_unsent;
    struct mk_buf news; /* of struct searcher_report, for the next view */
    struct searcher_load load;

    /* NULL where this bot has none. */
    struct searcher_archive *archive;
    struct searcher_bidder *bidder;
    struct searcher_shuffle *shuffle;
    struct searcher_life *life;
    struct searcher_reporter *reporter;
    struct searcher_gateway *gateway;
    struct searcher_price *price;
    struct searcher_maker *maker;
    struct searcher_fills *fills;
    struct searcher_rental *rental;
    struct searcher_trial *trial;
    struct searcher_succession *succession;
    struct searcher_home candidate;
    struct mk_deployment record; /* its own; version 0 until it is needed */
    struct searcher_bot *predecessor, *successor;
    bool stood_down;

    /* For the log, status and metrics. */
    struct mk_fault trouble;
    uint64_t trouble_slot;
    struct mk_id logged[SEARCHER_TROUBLES_MAX];
    unsigned n_logged;
    int64_t skew_ms;
    uint64_t ends[SEARCHER_ENDS], results[SEARCHER_RESULTS];
    evm_wei gained;
    struct mk_took decided;
};

/* --- driver.c and status.c -------------------------------------------------------------------- */

/** The driver for these files, not yet started. */
int searcher_bot_new(struct searcher_bot **ret, const struct coa_start *s, struct mk_fault *reterr);
int searcher_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr);
uint64_t searcher_now_ms(const struct searcher_bot *b);
/** The unix time in seconds of a slot's block. */
uint64_t searcher_block_time(const struct searcher_bot *b, uint64_t slot);
/** A path of the settings; lent until the driver stops. */
const char *searcher_path(struct searcher_bot *b, struct mk_str path);
/** Proposes a report, unless one is on its way. outcome and refund may be NULL. */
void searcher_send_report(struct searcher_bot *b, struct searcher_report r,
                          const struct lattice_item *outcome, const struct lattice_item *refund);
/** Logs the refusal of a proposal's last command, once. */
void searcher_log_refusal(struct searcher_bot *b, struct lattice_proposal *p, const char *command);
/** Shows a text in the status, and logs it once a slot. Returns false. */
bool searcher_trouble(struct searcher_bot *b, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
void searcher_status(const struct mk_driver *d, struct mk_buf *json);
void searcher_put_metrics(const struct mk_driver *d, struct mk_metrics *m);
extern const struct mk_metric searcher_metrics[];

/* --- a slot: head.c, view.c, round.c, decider.c ----------------------------------------------- */

/** Keeps reading the head. True if it is the parent of the present slot's block. */
bool searcher_head_step(struct searcher_bot *b);

/** Simulates the pool's orders and the routed legs (each may be NULL), and completes round.view. */
void searcher_view_begin(struct searcher_bot *b, const struct lattice_item *pool,
                         const struct lattice_item *routed);
/** A list of a bundle's valid transactions alone; lent from it and from a. */
struct atelier_list searcher_bundle_list(const struct searcher_bot *b,
                                         const struct offer_bundle *bundle, struct mk_arena *a);
/** Simulates valid transactions behind the view's orders. If the head has moved or the node fails,
 * a new view is made instead of the call of `done`. */
void searcher_simulate(struct searcher_bot *b, const struct offer_bundle *bundle,
                       void (*done)(struct searcher_bot *b, const struct atelier_run *run));
/** Did that bundle run? If not, *ret says why. */
bool searcher_bundle_ran(struct searcher_revert *ret, const struct atelier_run *run);
/** The contract's wrapped coins after a simulation. */
evm_wei searcher_held_after(const struct atelier_run *run);
void searcher_set_aside(struct searcher_bot *b, struct searcher_watched *w, const char *why);

/** Makes the slot the present one. */
void searcher_round_enter(struct searcher_bot *b, uint64_t slot);
/** Makes the line of round.view, and asks the policy, which has until that time. */
void searcher_round_ask(struct searcher_bot *b, uint64_t until_ms);
/** Commits the view's observation. True once the machine has it. */
bool searcher_round_observe(struct searcher_bot *b);
/** These are called when the view is complete, and when round.answer is. */
void searcher_round_viewed(struct searcher_bot *b);
void searcher_round_answered(struct searcher_bot *b);
void searcher_round_step(struct searcher_bot *b);
/** MK_ELIMIT: it is too long for the auction, or for the shuffle. */
[[nodiscard]] int searcher_bundle_check(const struct searcher_bot *b,
                                        const struct offer_bundle *bundle, struct mk_fault *reterr);

int searcher_deciders_open(struct searcher_bot *b, struct mk_fault *reterr);
/** Gives a decider another command, which is copied; NULL ends it. */
void searcher_decider_run(struct searcher_bot *b, struct searcher_decider *d, const char *command);
void searcher_deciders_step(struct searcher_bot *b);
/** May a rented machine give this answer? Its provider must not be able to empty the bot's purse.
 */
bool searcher_answer_is_modest(const struct searcher_answer *answer, const struct searcher_view *v);
/** Counts a decision, and moves l->machines between the two bounds. */
void searcher_load_note(struct searcher_load *l, bool slow, unsigned least, unsigned most);

/* --- standing.c ------------------------------------------------------------------------------- */

/** Adds calls about the standing quotes to the end of a batch, and reads their results. */
void searcher_standing_ask(struct searcher_bot *b, json_t *batch);
void searcher_standing_hear(struct searcher_standing *s, const json_t *results, size_t first);
/** Moves `revoked` past all quotes, also a predecessor's. False: none of them stands. */
bool searcher_standing_revoke(struct searcher_bot *b);
/** Makes a quote a renewal if it can be one, and shrinks it until its side offers no more than
 * `room` in all, or than before. False: nothing is left of it. */
bool searcher_standing_fit(struct searcher_bot *b, struct searcher_quote *io, mk_u128_d room);

/* --- the other parts, a file each. _open sets the part's pointer, also if it fails ----------- */

void searcher_archive_open(struct searcher_bot *b);
void searcher_archive_close(struct searcher_archive *a);
/** Keeps the round's line for a week. */
void searcher_archive_add(struct searcher_archive *a);

int searcher_bidder_open(struct searcher_bot *b, struct mk_fault *reterr);
void searcher_bidder_step(struct searcher_bidder *d);
void searcher_bidder_close(struct searcher_bidder *d);
/** Bids in the present slot, in place of any earlier bid. bundle is copied; NULL withdraws. */
void searcher_bidder_offer(struct searcher_bidder *d, evm_wei pay,
                           const struct offer_bundle *bundle);
/** Are the slot's intents complete? */
bool searcher_bidder_settled(const struct searcher_bidder *d, uint64_t slot);

int searcher_shuffle_open(struct searcher_bot *b, struct mk_fault *reterr);
void searcher_shuffle_step(struct searcher_shuffle *s);
void searcher_shuffle_close(struct searcher_shuffle *s);
/** MK_ELIMIT: no order can carry it. */
[[nodiscard]] int searcher_shuffle_check(struct searcher_shuffle *s,
                                         const struct offer_bundle *bundle,
                                         struct mk_fault *reterr);
/** As searcher_bidder_offer(), of a bundle that was checked. */
void searcher_shuffle_offer(struct searcher_shuffle *s, evm_wei pay,
                            const struct offer_bundle *bundle);
/** Is that the id which this bot's shuffled bid has in that slot's auction? */
bool searcher_shuffle_owns(const struct searcher_bot *b, uint64_t slot, const struct mk_id *bid);

int searcher_life_open(struct searcher_bot *b, struct mk_fault *reterr);
void searcher_life_step(struct searcher_life *l);
void searcher_life_close(struct searcher_life *l);
/** May the bot bid or quote? False, with a trouble, while it is under its floor. */
bool searcher_life_allows(struct searcher_bot *b);

int searcher_reporter_open(struct searcher_bot *b, struct mk_fault *reterr);
void searcher_reporter_step(struct searcher_reporter *p);
void searcher_reporter_close(struct searcher_reporter *p);

int searcher_gateway_open(struct searcher_bot *b, struct mk_fault *reterr);
void searcher_gateway_step(struct searcher_gateway *g);
void searcher_gateway_close(struct searcher_gateway *g);

int searcher_price_open(struct searcher_bot *b, struct mk_fault *reterr);
void searcher_price_step(struct searcher_price *p);
void searcher_price_close(struct searcher_price *p);
/** The oracle's price. False, with a trouble, if it is stale or older than that. */
bool searcher_price_get(struct searcher_price *p, struct price_decimal *ret, uint64_t max_age_ms);

void searcher_maker_open(struct searcher_bot *b);
void searcher_maker_step(struct searcher_maker *k);
void searcher_maker_close(struct searcher_maker *k);
/** Publishes the quotes of round.answer. */
void searcher_maker_answered(struct searcher_maker *k);

void searcher_fills_open(struct searcher_bot *b);
void searcher_fills_step(struct searcher_fills *f);
void searcher_fills_close(struct searcher_fills *f);
bool searcher_fills_are_readable(const struct searcher_fills *f);
/** Remembers the round's price and quotes, by which fills of its block are valued. */
void searcher_fills_mark(struct searcher_fills *f, const struct searcher_quote *quotes, size_t n);

int searcher_rental_open(struct searcher_bot *b, struct mk_fault *reterr);
void searcher_rental_step(struct searcher_rental *r);
void searcher_rental_close(struct searcher_rental *r);

int searcher_trial_open(struct searcher_bot *b, struct mk_fault *reterr);
void searcher_trial_step(struct searcher_trial *t);
void searcher_trial_close(struct searcher_trial *t);

int searcher_succession_open(struct searcher_bot *b, struct mk_fault *reterr);
void searcher_succession_step(struct searcher_succession *s);
void searcher_succession_close(struct searcher_succession *s);
/** Ends all that a successor takes over: decisions, bids, quotes, machines and the gateway. */
void searcher_stand_down(struct searcher_bot *b);

#endif /* ORGANISMS_SEARCHER_BOT_H */
