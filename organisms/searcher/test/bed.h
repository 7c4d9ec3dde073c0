/* bed.h - a whole bot in the simulated world, beside a real Compute module. The test speaks for the
 * lattice, the oracle and a chain with a Desk; the live tests have the real ones. */
#ifndef SEARCHER_TEST_BED_H
#define SEARCHER_TEST_BED_H

#include "sim_committee.h"
#include "unit.h"

#include "searcher/bot.h"

#define BED_SLOT_MS 2000u
#define BED_CONFIRMATIONS 4u
#define BED_COIN ((evm_wei)1000000000000000000)
#define BED_FILLS_MAX 64u

extern struct bed {
    struct world *w;
    struct sim_committee *oracle, *offer, *tally, *module, *bot;
    struct searcher_settings settings; /* for the bot's next start */
    unsigned price;                    /* tokens for a coin; 0: the oracle is silent */

    /* The desk. Its token has 18 decimals too. */
    evm_wei held[SEARCHER_SIDES];
    uint64_t least, transactions;
    struct searcher_fill fills[BED_FILLS_MAX];
    size_t n_fills;
    bool hides_logs; /* the node refuses eth_getLogs */

    struct lattice_plan plan;
    struct coa_coalition_file coalition;
    struct mk_http_server chain;
    struct mk_arena arena;
} bed;

/** Runs whole slots until the condition holds. */
#define BED_UNTIL(condition)                            \
    for (unsigned waited = 0; !(condition); waited++) { \
        assert_true(waited < 20);                       \
        bed_run(1);                                     \
    }

/** The desk has 100 coins and 400,000 tokens, and the price is 4000. */
void bed_open(enum searcher_kind_tag kind);
int bed_close(void **state);
/** Runs to the middle of a later slot. */
void bed_run(unsigned slots);
uint64_t bed_slot(void);

struct searcher_bot *bed_bot(void);
void bed_kill(void);
/** Kills the bot if it runs, and starts it. */
void bed_restart(void);
/** Names a candidate, orders its promotion, and restarts the bot. */
void bed_promote(void);

/** The bot's newest quote that sells coins. */
struct searcher_quote bed_ask(void);
/** Has the next block fill so much of a quote. */
void bed_fill(struct searcher_quote q, evm_wei units);
/** The coins that takers could buy with all quotes of the bot and its successor together. */
evm_wei bed_on_offer(void);

#endif
