/* sources.h - the content of a Randomness module, decoded for use: whose round it is, and whether a
 * proof holds. */
#ifndef ORGANISMS_RANDOMNESS_SOURCES_H
#define ORGANISMS_RANDOMNESS_SOURCES_H

#include "randomness/randomness.h"

#include <mosaik/evidence.h>

#define RANDOMNESS_VRF_PROOF_LEN 80u

enum randomness_scheme { RANDOMNESS_BLS, RANDOMNESS_VRF, RANDOMNESS_TDX, RANDOMNESS_EXTERNAL };

struct randomness_source {
    enum randomness_scheme scheme;
    struct mk_member_id provider;
    union {
        struct randomness_chain chain;
        struct mk_b32 vrf_key;
        struct randomness_enclave enclave;
        struct randomness_external external;
    } params;
    struct randomness_drand drand;
    struct mk_quote_root *root;
};

struct randomness_sources {
    struct mk_id module;
    uint32_t period_ms;
    uint64_t first_round;
    struct randomness_source *v;
    size_t n;
    struct mk_arena arena;
};

/** `beacon`, as another module cites it. */
extern const struct mk_evidence_surface randomness_cited;

/** MK_EMALFORMED or MK_ENOTSUP, naming the source. End it with _done in any case. */
int randomness_sources_init(struct randomness_sources *ret, const struct coa_start *s,
                            struct mk_fault *reterr);
void randomness_sources_done(struct randomness_sources *s);
/** The source of a round; there must be one. */
const struct randomness_source *randomness_source_of(const struct randomness_sources *s,
                                                     uint64_t round);
/** For a round of a `threshold-bls` source: the chain's round. */
uint64_t randomness_chain_round(const struct randomness_sources *s, uint64_t round);
/** When its chain makes that round, in unix ms; 0 for the other schemes. */
uint64_t randomness_due_ms(const struct randomness_sources *s, uint64_t round);
/** Verifies a value for the open round. The book learns the rosters of external sources. */
[[nodiscard]] int randomness_verify(const struct randomness_sources *s,
                                    const struct randomness_position *at,
                                    const struct randomness_commit *c,
                                    struct mk_evidence_book *book, struct mk_fault *reterr);

/** The VRF key that belongs to a provider's key. RFC 9381 and Ed25519 derive their nonces alike,
 * so one key must not serve both. */
void randomness_vrf_key(struct mk_key *ret, const struct mk_key *provider);
/** The value of the open round under a VRF key; ret->proof points into `proof`. */
void randomness_vrf_commit(struct randomness_commit *ret, uint8_t proof[RANDOMNESS_VRF_PROOF_LEN],
                           const struct mk_key *vrf, const struct mk_id *module,
                           const struct randomness_position *at);
/** What a `tdx-attested` source quotes. */
void randomness_report_data(uint8_t ret[64], const struct mk_id *module,
                            const struct randomness_position *at, const struct mk_b32 *value);

#endif
