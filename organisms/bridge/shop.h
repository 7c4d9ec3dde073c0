/* shop.h - the state of a bridge's driver, which sells while its member leads.
 *
 *     module --report--> seller (one a stall: card, logs) --grant--> job <--letter-- inbox
 *                           |                                         | pays from the purse
 *                         depot (one a site: room, sweeps) -- place <-+ and calls the backend
 *
 * Every event only changes state and wakes the shop. One turn then lets each part do what is due,
 * so a restart needs no path of its own. Times are monotonic unless they are the module's. */
#ifndef ORGANISMS_BRIDGE_SHOP_H
#define ORGANISMS_BRIDGE_SHOP_H

#include "bridge/budget.h"
#include "bridge/fleet.h"
#include "chronicle/writer.h"
#include "compute/payee.h"
#include "kit/numbers.h"

#include <mosaik/cap.h>
#include <mosaik/driver.h>
#include <mosaik/feed.h>
#include <mosaik/map.h>

#define BRIDGE_RULES_MAX 24u
#define BRIDGE_MAPS (COMPUTE_PROVIDERS + 1)

struct bridge_purse {
    struct bridge_spent spent;
    struct bridge_purchase purchases[BRIDGE_MACHINES_MAX];
    struct bridge_budget budget;        /* follows from the two */
    uint64_t version, writing, durable; /* counts of changes; writing 0: no write is under way */
    bool current; /* this leader's last Spend was taken, so it has missed nobody else's */
    struct mk_exec exec;
};

/** How far a stall with TDX is in answering the module's challenge. */
struct bridge_attestor {
    struct mk_id nonce;
    struct mk_buf quote; /* of that nonce; empty: none yet */
    bool probed;         /* it is an encoded compute_probe */
    struct mk_buf order;
    struct bridge_caller caller;
    size_t next_site; /* its hosts are asked in turn */
    bool busy;        /* one is being made */
    struct mk_quoting quoting;
    struct compute_call call;
    uint64_t not_before_ms, renew_ms;
    struct mk_fault trouble; /* the last that was logged */
};

struct bridge_seller {
    struct bridge_shop *shop;
    const struct bridge_stall *stall;
    struct bridge_keys keys;
    struct compute_client client;
    struct compute_call call;
    struct compute_command sent;
    bool reported, registered;
    uint64_t ask_ms, idle_ms;
    struct bridge_size granted;
    size_t n_jobs;
    struct mk_id card;    /* the hash of the last one sent, without its date */
    uint64_t dated, seen; /* refreshed_at of the last card sent, and of the module's */
    bool inherited;       /* there was a card before the shop opened */
    bool lost;            /* another provider won a round in this window */
    bool quoted;
    struct mk_buf quote;
    struct bridge_attestor attestor;
    uint64_t beat_ms;   /* when its next heartbeat is due */
    uint64_t beat_from; /* the end of the last one's window, by the module's clock */
};

struct bridge_depot {
    struct bridge_seller *seller;
    struct bridge_sweep sweep;   /* has the site */
    uint64_t sweep_ms, swept_ms; /* when the next one begins, and the last one began */
    bool tried, reached;         /* a list has been asked for; the last one has come */
    struct bridge_size used;
    unsigned machines;
    struct mk_took boots;
};

/** A host, or one type of a cloud. */
struct bridge_place {
    struct bridge_depot *depot;
    const struct bridge_type *type; /* NULL for a host */
    struct compute_rate rate;
    unsigned machines;
    uint64_t rest_until_ms;
    struct mk_fault refusal; /* why it rests */
};

enum bridge_phase {
    BRIDGE_JOB_WAITING, /* for its letter, or for a place */
    BRIDGE_JOB_PAYING,
    BRIDGE_JOB_PROVISIONING,
    BRIDGE_JOB_BOOTING,
    BRIDGE_JOB_RUNNING,
    BRIDGE_JOB_ENDING,
    BRIDGE_JOB_DONE,
    BRIDGE_JOB_PHASES
};
extern const char *const bridge_phase_names[BRIDGE_JOB_PHASES];

/** One grant. */
struct bridge_job {
    struct mk_list node;
    struct bridge_seller *seller;
    struct compute_job grant; /* as the module last reported it */
    bool listed;              /* it still does */
    bool inherited;           /* it is older than the shop, so it may have a machine already */
    enum bridge_phase phase;
    uint64_t since_ms; /* when the phase began; booting counts from provisioning */
    bool final;        /* it gets no further machine */

    /* From its letters. */
    bool ordered, addressed, answered;
    struct compute_order order;
    struct mk_opt_b48 mrtd;
    struct mk_bytes assignment; /* encoded; empty: it wants no measured guest */
    struct mk_b32 login, reply;
    struct mk_buf logins; /* every key so far, so that a copied letter brings no old one back */
    struct mk_arena arena;

    struct bridge_place *place; /* reserved from the start; NULL: none fits */
    struct bridge_purchase purchase;
    uint64_t paid; /* the purse's version with that purchase */
    size_t refusals;
    struct bridge_machine machine;
    struct bridge_caller caller;
    enum bridge_workload workload;
    struct compute_guest guest; /* as its runner reports it */
    bool resumed, must_watch, silent, last_probe;
    uint64_t probe_ms, heard_ms, seen_ms;
    struct compute_meter meter; /* of all its machines */
    uint64_t metered_to;        /* by the module's clock */
};

struct bridge_inbox {
    struct mk_bond *shuffle;
    struct mk_feed *broadcasts;
    uint64_t round_ms;    /* when the shuffle last had a round; 0: its last slot had none */
    uint64_t read;        /* of `letters` */
    struct mk_list early; /* letters that came before their grant */
    size_t n_early;
    struct mk_exec exec;
    bool executing;
    struct mk_id answering;               /* the grant of that command; zero for a Drop */
    uint64_t send_ms, drop_ms, follow_ms; /* not before then */
    struct {
        struct mk_fault rule;
        uint64_t count;
    } refused[BRIDGE_RULES_MAX];
};

struct bridge_standing {
    struct mk_bond *reputation; /* NULL: not wanted */
    struct mk_map *scores;
    uint64_t follow_ms; /* not before then */
    struct chronicle_writer writer;
    struct bridge_seller *beating;     /* whose heartbeat is under way */
    uint64_t beat_to;                  /* the end of its window */
    struct mk_fault unread, unwritten; /* the last troubles that were logged */
};

struct bridge_shop {
    struct mk_driver driver;
    struct coa_start start; /* its pointers, but for `machine`, hold only until the driver starts */
    struct mk_host *host;
    struct bridge_content content;
    struct bridge_fleet fleet;
    struct mk_arena arena;
    struct mk_timer timer;
    bool open;
    uint64_t opened_ms;
    uint64_t turn_ms, price_ms, reload_ms; /* when each is next due */
    uint64_t twin_until_ms;                /* it stands back for another bridge with its secret */

    struct mk_bond *module;
    bool module_retired;
    int module_error;        /* of the last call */
    struct mk_fault trouble; /* the last that was logged */
    uint64_t card_max_age;
    struct mk_map *maps[BRIDGE_MAPS];
    struct mk_map *attestations; /* followed only for a stall with TDX */
    struct mk_feed *clearings;
    uint64_t module_ms, module_at_ms; /* its clock, and when that was read */
    struct mk_quoting quoting;
    struct bridge_seller *quoted; /* for whom a quote is being made */

    struct bridge_seller *sellers; /* as content.stalls */
    struct bridge_depot *depots;   /* as fleet.sites */
    struct bridge_place *places;
    size_t n_places;
    struct mk_list jobs;
    struct bridge_purse purse;
    struct bridge_inbox inbox;
    struct compute_payee *payee; /* NULL: it has no rail */
    struct bridge_standing standing;
    struct bridge_dashboard *dashboard;
    uint64_t orphans;
    struct compute_usage used;
};

/* driver.c */
int bridge_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr);
uint64_t bridge_ms(const struct bridge_shop *s);
/** The module's clock now, also where this machine's is wrong. */
uint64_t bridge_module_ms(const struct bridge_shop *s);
void bridge_wake(struct bridge_shop *s, uint64_t in_ms);
bool bridge_retiring(const struct bridge_shop *s);
bool bridge_stands_back(const struct bridge_shop *s);
/** An event for the page and the node's log. Its text names no requester, key, address, image or
 * grant; the log also gets the job's grant. job may be NULL. */
void bridge_event(struct bridge_shop *s, const char *kind, const struct bridge_job *job,
                  const char *fmt, ...) __attribute__((format(printf, 4, 5)));

/* purse.c */
void bridge_purse_turn(struct bridge_shop *s);
/** How long a machine at that place may run from now on, within the caps. */
uint64_t bridge_purse_longest_ms(const struct bridge_shop *s, const struct bridge_place *p);
/** Puts the purchase, and counts what its machine costs today. Returns as bridge_purse_put(). */
uint64_t bridge_purse_spend(struct bridge_shop *s, const struct bridge_purchase *p);
/** Its machine was never made; has ended. Both give back what was counted and not used. */
void bridge_purse_refund(struct bridge_shop *s, struct bridge_purchase *io);
void bridge_purse_settle(struct bridge_shop *s, struct bridge_purchase *io);
struct bridge_purchase *bridge_purse_find(struct bridge_shop *s, const struct mk_id *grant);
/** Returns the version that must be durable for it; UINT64_MAX if the purse is full. `cost` and
 * `day` are the purse's own, and stay. */
uint64_t bridge_purse_put(struct bridge_shop *s, const struct bridge_purchase *p);
void bridge_purse_forget(struct bridge_shop *s, const struct mk_id *grant);

/* places.c */
void bridge_places_open(struct bridge_shop *s);
void bridge_places_turn(struct bridge_shop *s);
/** Why nothing is sold there now, as a static text; NULL: it is for sale. */
const char *bridge_place_obstacle(const struct bridge_place *p);
/** What the stall's card offers. False: nothing. */
bool bridge_places_offer(const struct bridge_seller *seller, struct bridge_offer *ret);
uint64_t bridge_places_busy_bps(const struct bridge_seller *seller);
/** The longest grant that the offer's place can pay for; UINT64_MAX: any. */
uint64_t bridge_places_longest_ms(const struct bridge_seller *seller);
/** Does a cloud of the stall give no list at present, without being closed? */
bool bridge_places_interrupted(const struct bridge_seller *seller);
/** Have all of the stall's sites been searched for machines once? */
bool bridge_places_searched(const struct bridge_seller *seller);
/** Moves the job's reservation: to p or nowhere; to the best place that fits it, or nowhere. */
void bridge_place_take(struct bridge_job *j, struct bridge_place *p);
void bridge_place_choose(struct bridge_job *j);
/** The place of a purchase; NULL: its site is not in the settings. */
struct bridge_place *bridge_place_find(struct bridge_shop *s, uint32_t site, unsigned type);

/* seller.c */
void bridge_seller_turn(struct bridge_seller *seller);
/** 1 and the number of fresh cards that ask less for the same region and posture. */
unsigned bridge_seller_rank(const struct bridge_seller *seller, uint64_t price);

/* attest.c */
void bridge_attest_turn(struct bridge_seller *seller);
void bridge_attest_done(struct bridge_attestor *x);

/* job.c */
struct bridge_job *bridge_job_of(struct bridge_shop *s, const struct mk_id *grant);
struct bridge_job *bridge_job_new(struct bridge_seller *seller, const struct compute_job *grant);
void bridge_job_turn(struct bridge_job *j);
/** Takes up a machine that a list has shown. */
void bridge_job_adopt(struct bridge_job *j, struct bridge_place *p, const struct bridge_machine *m);
/** Ends its machine and lets its final log follow. */
void bridge_job_finish(struct bridge_job *j, const char *why);
/** Leaves its machine as it is. */
void bridge_job_free(struct bridge_job *j);

/* inbox.c */
void bridge_inbox_turn(struct bridge_shop *s);
void bridge_inbox_close(struct bridge_shop *s);
/** No letter can arrive now, because the shuffle has no round. */
bool bridge_inbox_stalled(const struct bridge_shop *s);

/* standing.c */
int bridge_standing_open(struct bridge_shop *s, struct mk_fault *reterr);
void bridge_standing_turn(struct bridge_shop *s);
void bridge_standing_close(struct bridge_shop *s);
/** False: the stall has no valid score, or none is known. */
bool bridge_standing_score(const struct bridge_seller *seller, uint16_t *ret_bps);

/* report.c */
extern const struct mk_metric bridge_metrics[];
void bridge_report_metrics(const struct mk_driver *d, struct mk_metrics *m);
void bridge_report_caps(const struct mk_driver *d, struct mk_caps *io);
/** What `status` and the page show; given. */
json_t *bridge_report(const struct bridge_shop *s);

/* dashboard.c. Without a dashboard the last two do nothing. */
int bridge_dashboard_open(struct bridge_shop *s, struct mk_fault *reterr);
void bridge_dashboard_send(struct bridge_shop *s, const char *kind, const char *text);
void bridge_dashboard_close(struct bridge_shop *s);

#endif
