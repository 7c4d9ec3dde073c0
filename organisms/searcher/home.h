/* home.h - a bot's settings, and its files as its node file names them. */
#ifndef ORGANISMS_SEARCHER_HOME_H
#define ORGANISMS_SEARCHER_HOME_H

#include "disk.h"
#include "lattice/plan.h"
#include "searcher/policy.h"

#include <coalition/bind.h>

#define SEARCHER_MACHINES_MAX 8u
#define SEARCHER_REFERENCE "two-pools"
#define SEARCHER_EXEC "exec:"
#define SEARCHER_FD "fd:"
#define SEARCHER_RECORD_FILE "searcher.deployment"
#define SEARCHER_PROMOTION_FILE "successor.deployment"

/* Addresses are texts, so that they can be pasted with their 0x and checksum. */
#define SEARCHER_LISTED_TABLE(F, S) \
    F(S, mk_text, address)          \
    F(S, mk_u16, fee_bps)
MK_STRUCT_DECLARE(searcher_listed, SEARCHER_LISTED_TABLE)
MK_SEQ_DECLARE(searcher_listing, searcher_listed)
MK_SEQ_DECLARE(searcher_signers, mk_text)
/** README.md explains each. An empty text means none. */
#define SEARCHER_SETTINGS_TABLE(F, S) \
    F(S, mk_text, rpc_url)            \
    F(S, mk_text, account)            \
    F(S, mk_text, contract)           \
    F(S, mk_text, wrapped)            \
    F(S, searcher_listing, pools)     \
    F(S, mk_u16, share_bps)           \
    F(S, mk_u128, least)              \
    F(S, mk_u32, gas)                 \
    F(S, mk_text, policy)             \
    F(S, mk_bool, shadow)             \
    F(S, mk_text, candidate)          \
    F(S, mk_u32, trial_slots)         \
    F(S, mk_u32, probation_slots)     \
    F(S, mk_text, operator_key)       \
    F(S, mk_text, gateway)            \
    F(S, searcher_signers, signers)   \
    F(S, mk_text, oracle_file)        \
    F(S, mk_text, oracle)             \
    F(S, mk_text, pair)               \
    F(S, mk_text, token)              \
    F(S, mk_u8, decimals)             \
    F(S, mk_u16, half_bps)            \
    F(S, mk_u16, skew_bps)            \
    F(S, mk_u16, size_bps)            \
    F(S, mk_text, workload)           \
    F(S, mk_text, compute_file)       \
    F(S, mk_text, renter_key)         \
    F(S, mk_text, rail)               \
    F(S, mk_u32, rent_s)              \
    F(S, mk_u32, rent_patience_ms)    \
    F(S, mk_bool, rent_as_experiment) \
    F(S, mk_u8, min_machines)         \
    F(S, mk_u8, max_machines)         \
    F(S, mk_text, remote)             \
    F(S, mk_u8, ahead)                \
    F(S, mk_bool, shuffle)            \
    F(S, mk_text, life_file)          \
    F(S, mk_text, reputation)         \
    F(S, mk_u16, floor_bps)           \
    F(S, mk_u32, beat_s)
MK_STRUCT_DECLARE(searcher_settings, SEARCHER_SETTINGS_TABLE)

/** An address of settings that were checked; zero for an empty text. */
struct evm_address searcher_setting_address(struct mk_str text);

/** End it with _done(), also after a failure. */
struct searcher_home {
    const char *path;   /* of the node file */
    const char *folder; /* where the paths of the settings begin */
    const char *coalition_path;
    struct coa_node_file node;
    const struct coa_node_component *component; /* of `node` */
    struct coa_organism_file organism;
    struct coa_coalition_file coalition;
    struct coa_organism_ids ids;
    const struct searcher_content *content;
    struct searcher_settings settings;
    struct mk_arena arena;
};
/** path: a node file whose first component is a searcher, or the folder of its node.toml. */
[[nodiscard]] int searcher_home_read(struct mk_env *e, struct searcher_home *ret, const char *path,
                                     struct mk_fault *reterr);
/** The same of the node file's i-th component, which must exist. */
[[nodiscard]] int searcher_home_read_at(struct mk_env *e, struct searcher_home *ret,
                                        const char *path, size_t i, struct mk_fault *reterr);
void searcher_home_done(struct searcher_home *h);

/** coa_file_open() and mk_key_parse() of a path. */
int searcher_file_open(struct mk_env *e, struct coa_coalition_file *ret, const char *path,
                       struct mk_fault *reterr);
[[nodiscard]] int searcher_key_read(struct mk_env *e, struct mk_key *ret, const char *path,
                                    struct mk_fault *reterr);
/** Binds a component of a coalition file, or the organism of an organism file, without waiting. */
int searcher_file_bond(struct mk_env *e, struct mk_network *n, struct mk_bond **ret,
                       const char *path, const char *component, struct mk_fault *reterr);
/** An organism as others' contents name it. */
struct lattice_source searcher_source_of(const struct coa_organism_file *f);
/** Does each of the six files state its content? l may be NULL. */
bool searcher_lattice_is_whole(const struct coa_lattice_file *l);
/** The lattice that the content names, lent from f (which may be NULL). MK_EINVALID: f lacks it. */
int searcher_find_lattice(const struct coa_lattice_file **ret, const struct coa_coalition_file *f,
                          const struct searcher_content *c, struct mk_fault *reterr);

/** An organism's first Deployment, unsigned; lent from f and a. */
struct mk_deployment searcher_record_of(const struct coa_organism_file *f, struct mk_arena *a);
/** A Deployment's file, with its signature checked; lent from a. MK_ENOTFOUND, MK_EMALFORMED. */
[[nodiscard]] int searcher_record_read(struct mk_env *e, struct mk_deployment *ret,
                                       const char *path, struct mk_arena *a,
                                       struct mk_fault *reterr);
/** Signs and writes it. MK_EINVALID: the key is not that of the operator that it names. */
[[nodiscard]] int searcher_record_write(struct mk_env *e, struct mk_deployment *io,
                                        const struct mk_key *key, const char *path,
                                        struct mk_fault *reterr);
/** The Deployment after *io, unsigned: the candidate's content and ACL under this name. */
void searcher_record_advance(struct mk_deployment *io, struct mk_str name,
                             const struct searcher_home *candidate);
/** The marker that points to it. */
struct mk_retirement_marker searcher_record_rotation(const struct mk_deployment *next);

#endif /* ORGANISMS_SEARCHER_HOME_H */
