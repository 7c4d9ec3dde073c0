/* bed.h - a Compute module and a bridge with two metal hosts in the simulated world. A function
 * stands for ssh and the hosts; the live tests have the real ones. */
#ifndef BRIDGE_TEST_BED_H
#define BRIDGE_TEST_BED_H

#include "sim_committee.h"
#include "unit.h"

#include "bridge/shop.h"

#define BED_HOSTS 2u
#define BED_WORKLOADS 8u

struct bed_host {
    const char *trouble; /* all that ssh prints while it fails; NULL: the host works */
    bool slow;           /* workloads stay "starting" */
    unsigned starts, n;
    struct compute_status workloads[BED_WORKLOADS];
    uint64_t began_ms[BED_WORKLOADS]; /* each uses half a core from then on */
};

extern struct bed {
    struct world *w;
    struct sim_committee *module, *bridge, *all[4];
    unsigned n_committees;
    struct bed_host hosts[BED_HOSTS];
    struct bridge_keys stall;
    struct mk_key requester;
    struct compute_ask ask;
    const char *settings; /* of the next bridge; NULL: it has the two hosts */
    struct mk_arena arena;
} bed;

/** Runs the world until the condition holds. */
#define BED_UNTIL(condition)                                       \
    for (unsigned waited_ms = 0; !(condition); waited_ms += 100) { \
        assert_true(waited_ms < 5 * SIM_PATIENCE_MS);              \
        world_run(bed.w, 100);                                     \
    }

/** With 0 members the test opens bed.bridge itself. */
void bed_open(uint64_t seed, unsigned members);
int bed_close(void **state);
/** The parts of those two for a test that has its own world, and opens both committees itself. */
void bed_init(struct world *w);
void bed_done(void);
/** One more committee: a module with that card_max_age; a bridge with more lines of content. */
struct sim_committee *bed_module(const struct sim_committee *after, unsigned card_max_age);
struct sim_committee *bed_bridge(const struct sim_committee *after, const char *name,
                                 unsigned members, const char *content);
struct bridge_shop *bed_shop(struct sim_committee *c);
bool bed_state_is(struct sim_committee *c, const char *state);
uint64_t bed_refused(const char *rule);

/** Requests bed.ask; returns the letter that would claim it, once the request is no longer open. */
struct compute_letter bed_rent(uint32_t seconds);
/** Signs, seals and posts it. */
void bed_post(struct compute_letter l, const struct mk_key *signer);
const struct compute_job *bed_job(const struct compute_letter *l);
/** Checked; all zero while there is none. */
struct compute_receipt bed_receipt(const struct compute_letter *l);
struct compute_card bed_card(void);
/** Posts a card in the requester's name that asks nothing. */
void bed_rival(const char *scheme);

#endif
