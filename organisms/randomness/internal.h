/* internal.h - what the files of the Randomness module share. */
#ifndef ORGANISMS_RANDOMNESS_INTERNAL_H
#define ORGANISMS_RANDOMNESS_INTERNAL_H

#include "randomness/supplier.h"

MK_OPTION_DECLARE(randomness_opt_text, mk_text)
MK_SEQ_DECLARE(randomness_urls, mk_text)

/** How this node gets the values of one source. */
#define RANDOMNESS_SUPPLY_TABLE(F, S)                                                   \
    F(S, mk_u8, source)            /* its place in the content, from 0 */               \
    F(S, randomness_opt_text, key) /* vrf: the provider's key file */                   \
    F(S, randomness_urls, urls)    /* threshold-bls: drand's HTTP API, tried in turn */ \
    F(S, mk_opt_id, stable_id)     /* external: of that module */                       \
    F(S, mk_addresses, peers)      /* external: its members */
MK_STRUCT_DECLARE(randomness_supply, RANDOMNESS_SUPPLY_TABLE)
MK_SEQ_DECLARE(randomness_supplies, randomness_supply)
#define RANDOMNESS_SETTINGS_TABLE(F, S) F(S, randomness_supplies, supply)
MK_STRUCT_DECLARE(randomness_settings, RANDOMNESS_SETTINGS_TABLE)

/** MK_EINVALID if a source of the content has a key that the driver supplies unasked (driver.c). */
[[nodiscard]] int randomness_refuse_example_keys(const void *content, struct mk_fault *reterr);

/** Follows another module and keeps its next few ticks as exhibits (mirror.c). */
struct randomness_mirror;
struct randomness_mirror *randomness_mirror_new(const struct randomness_external *params,
                                                const struct randomness_supply *supply);
int randomness_mirror_start(struct randomness_mirror *m, struct mk_host *h,
                            struct mk_fault *reterr);
/** The round's value, lent until the loop is entered again; false: it has not come. */
bool randomness_mirror_get(struct randomness_mirror *m, struct randomness_commit *ret,
                           uint64_t round);
void randomness_mirror_free(struct randomness_mirror *m);

int randomness_machine_new(struct mk_machine **ret, const struct coa_start *s,
                           struct mk_fault *reterr);
const struct randomness_position *randomness_machine_position(const struct mk_machine *m);
int randomness_driver_new(struct mk_driver **ret, const struct coa_start *s,
                          struct mk_fault *reterr);
extern const struct mk_metric randomness_metrics[];

/** A reader's own check of the beacon (verify.c). Zero it, and set `sources`. */
struct randomness_audit {
    struct randomness_sources sources;
    struct mk_evidence_book book;
    uint64_t index, round; /* these three, and `proven`, are of the last tick */
    struct mk_b32 value;
    bool proven;
    uint64_t verified, skipped; /* rounds so far */
};
/** Takes the tick at this index of the stream. MK_ESIGNATURE: its source did not make it. */
int randomness_audit_tick(struct randomness_audit *a, const struct randomness_tick *tick,
                          uint64_t index, struct mk_fault *reterr);
int randomness_command_verify(struct coa_tool *t);

/* The commands that need no network (offline.c). */
[[nodiscard]] int randomness_check_drand(struct coa_tool *t);
[[nodiscard]] int randomness_check_vrf(struct coa_tool *t);
int randomness_print_source(struct coa_tool *t);
extern const struct coa_command randomness_commands[];

#endif
