/* internal.h - what the files of the price oracle share. */
#ifndef ORGANISMS_PRICE_ORACLE_INTERNAL_H
#define ORGANISMS_PRICE_ORACLE_INTERNAL_H

#include "price-oracle/price_oracle.h"
#include "sources/child.h"
#include "table.h"

#define PRICE_ORACLE_EVM_KEY_LABEL "evm-key"
#define PRICE_ORACLE_DEFAULT_K 3
#define PRICE_ORACLE_DEFAULT_FLOOR_BPS 10

extern const struct coa_service price_oracle_service;

/* --- content.c --- */

int price_oracle_shorten(struct coa_tree *table, struct mk_fault *reterr);
[[nodiscard]] int price_oracle_check(const void *content, struct mk_fault *reterr);
const char *price_oracle_warning(const void *content);
unsigned price_oracle_surfaces(const void *content, struct mk_surface_spec *ret,
                               struct mk_arena *a);
/** NULL, or the rule that the pair's filter or weights break. */
const char *price_oracle_policy_rule(const struct price_oracle_pair *pair);

/** The sources of all pairs, by their number. */
struct price_oracle_catalog {
    struct price_oracle_entry {
        const struct price_oracle_pair *pair;
        const struct price_oracle_source *source;
    } *v;
    size_t n;
};
struct price_oracle_catalog price_oracle_catalog_of(const struct price_oracle_content *c,
                                                    struct mk_arena *a);
/** A source in the state "connecting". */
struct sources_source price_oracle_source_of(const struct price_oracle_entry *e,
                                             struct sources_reader *r);

/* --- policy.c --- */

struct price_oracle_result {
    mk_i128_d price, confidence;
    unsigned sources; /* a bit for each that counted */
    bool stale;
    unsigned quoted; /* those and the outliers */
};
/** The median of what n members saw of one source; 0 if they are too few. It sorts `seen`. */
mk_i128_d price_oracle_agree(mk_i128_d *seen, size_t n, unsigned seen_by, size_t roster_size);
/** values has one for each weight of the pair, 0 where the source is not available. False: no tick.
 */
bool price_oracle_aggregate(struct price_oracle_result *ret, const struct price_oracle_pair *pair,
                            const mk_i128_d *values);
/** ids are those of the pair's sources. The tick lacks its time and seq. */
struct price_tick price_oracle_tick_of(const struct price_oracle_pair *pair,
                                       const struct mk_id *ids,
                                       const struct price_oracle_result *r);

/* --- machine.c --- */

#define PRICE_ORACLE_SEAT_TABLE(F, S) \
    F(S, mk_peer, peer)               \
    F(S, price_oracle_observation, observation)
MK_STRUCT_DECLARE(price_oracle_seat, PRICE_ORACLE_SEAT_TABLE)
MK_SEQ_DECLARE(price_oracle_seats, price_oracle_seat)
/** `closed` is the last closed round; the others count rounds and ticks for the metrics. */
#define PRICE_ORACLE_PROGRESS_TABLE(F, S) \
    F(S, mk_u64, closed)                  \
    F(S, mk_u64, by_all)                  \
    F(S, mk_u64, by_majority)             \
    F(S, mk_u64, missed)                  \
    F(S, mk_u64, stale)                   \
    F(S, mk_u64, skipped)
MK_STRUCT_DECLARE(price_oracle_progress, PRICE_ORACLE_PROGRESS_TABLE)
#define PRICE_ORACLE_STATE_TABLE(F, S)    \
    F(S, price_oracle_progress, progress) \
    F(S, price_oracle_seats, seats)
MK_STRUCT_DECLARE(price_oracle_state, PRICE_ORACLE_STATE_TABLE)

/** The query "quoted PAIR SEQ", with the pair's number, answers a u32 with a bit for each source
 * that had a quote for that tick. MK_ENOTFOUND: this process does not remember the tick. */
#define PRICE_ORACLE_QUOTED "quoted "
#define PRICE_ORACLE_REMEMBERED 1024u /* ticks of each pair */
struct price_oracle_quoted {
    uint64_t seq;
    uint32_t sources;
};

struct price_oracle_machine {
    struct mk_machine machine;
    struct mk_machine_ops ops;
    struct mk_arena arena;
    struct price_oracle_content content;
    struct price_oracle_catalog catalog;
    struct mk_id stable_id, *source_ids;

    struct price_oracle_progress progress;
    struct price_oracle_seat seats[MK_ROSTER_MAX]; /* each member's last observation */
    struct mk_buf quotes[MK_ROSTER_MAX];           /* the memory of their quotes */
    size_t n_seats;
    struct coa_table
        earlier; /* of price_oracle_seat: the one before, if its round was still open */
    struct price_oracle_quoted (*quoted)[PRICE_ORACLE_REMEMBERED]; /* no part of the state */
};
int price_oracle_machine_new(struct mk_machine **ret, const struct coa_start *s,
                             struct mk_fault *reterr);
/** How many members of the roster have observed this open round. */
size_t price_oracle_observers(const struct price_oracle_machine *m, const struct mk_roster *roster,
                              uint64_t round);
/** Appends what a member signs, after the tag and the deployment. */
void price_oracle_put_unsigned(struct mk_buf *out, const struct price_oracle_observation *o);

/* --- report.c --- */

/** False: the pair has no report. Lent from the surface and the arena. */
bool price_oracle_report_get(struct price_oracle_report *ret, const struct price_oracle_machine *m,
                             const struct mk_surfaces *s, unsigned pair, struct mk_arena *arena);
bool price_oracle_has_vouched(const struct price_oracle_report *r, const struct mk_peer *peer);
/** Replaces the pair's report if the tick is due. */
void price_oracle_report_tick(const struct price_oracle_machine *m, struct mk_apply *a,
                              unsigned pair, const struct price_tick *t);
int price_oracle_apply_vouch(const struct price_oracle_machine *m, struct mk_apply *a,
                             const struct price_oracle_vouch *v);

/* --- driver.c, and the commands --- */

/** Does a guest's mr_config_id name a content, and not this one? */
bool price_oracle_launched_for_other(const struct mk_id *content_fp, const uint8_t config_id[48]);
extern const struct mk_metric price_oracle_metrics[];
int price_oracle_driver_new(struct mk_driver **ret, const struct coa_start *s,
                            struct mk_fault *reterr);

[[nodiscard]] int price_oracle_read(struct coa_tool *t);
int price_oracle_serve(struct coa_tool *t);
int price_oracle_explain(struct coa_tool *t);
[[nodiscard]] int price_oracle_check_frames(struct coa_tool *t);
[[nodiscard]] int price_oracle_check_ticks(struct coa_tool *t);
/** Gives the tick of a case of `check ticks`, or JSON's null. Returns NULL, or what is wrong with
 * the case. */
const char *price_oracle_case_tick(json_t **ret, const json_t *c);
json_t *price_oracle_result_json(const struct price_oracle_result *r);
/** {price, conf, expo}, with digits cut off until they fit 64 bits. Given. */
json_t *price_oracle_hermes_price(mk_i128_d price, mk_i128_d confidence, unsigned scale);

#endif /* ORGANISMS_PRICE_ORACLE_INTERNAL_H */
