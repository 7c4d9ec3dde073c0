/* owners.h - a lattice whose hosts have different owners.
 *
 * Each owner publishes one Contribution: the public halves of its keys for zipnet and tally, and
 * its deals for unseal and offer. Anybody can compute the contents' keys from all of them, and only
 * an owner can compute its own seats. So whoever writes the files sees no secret. */
#ifndef ORGANISMS_LATTICE_OWNERS_H
#define ORGANISMS_LATTICE_OWNERS_H

#include "lattice/ceremony.h"
#include "lattice/plan.h"

#define LATTICE_OWNERS_MIN 3u
#define LATTICE_OWNERS_FILE "deals.toml" /* beside the lattice's files */

#define LATTICE_CONTRIBUTION_TABLE(F, S)                                \
    F(S, mk_text, contact)                                              \
    F(S, mk_b32, salt) /* with the node's key, it gives both secrets */ \
    F(S, mk_b32, server)                                                \
    F(S, lattice_address, signer)                                       \
    F(S, lattice_deal, unseal)                                          \
    F(S, lattice_deal, offer)                                           \
    LATTICE_SIGNED(F, S)
MK_STRUCT_DECLARE(lattice_contribution, LATTICE_CONTRIBUTION_TABLE)
MK_SEQ_DECLARE(lattice_contributions, lattice_contribution)
#define LATTICE_ALL_DEALS_TABLE(F, S)                                \
    F(S, lattice_opt_hash, creation) /* as in struct lattice_plan */ \
    F(S, lattice_contributions, deals)
MK_STRUCT_DECLARE(lattice_all_deals, LATTICE_ALL_DEALS_TABLE)

/** What the contributions add up to. */
struct lattice_owners {
    struct lattice_contributions deals; /* sorted by peer, as are the hosts */
    struct coa_contacts hosts;
    struct zipnet_servers servers;
    struct lattice_key unseal, offer;
    struct tally_signers signers;
    uint8_t threshold;
};

/** Reads the contacts that an option gives, as lines or as files; sorted by peer. A status. */
[[nodiscard]] int lattice_contacts_read(struct coa_tool *t, struct coa_contacts *ret,
                                        const char *option);

/** Makes the contribution of the host with that key to the lattice of that name; lent from a.
 * MK_EINVALID: the hosts are too few, or lack that key. */
int lattice_contribute(struct mk_env *e, struct lattice_contribution *ret, const char *name,
                       struct coa_contacts hosts, const struct mk_key *host, struct mk_arena *a,
                       struct mk_fault *reterr);
/** Verifies the contributions, in any order, and adds them up; lent from them and from a.
 * MK_EREFUSED names the one that is wrong. MK_EINVALID: they are too few. */
int lattice_owners_combine(struct lattice_owners *ret, const char *name,
                           struct lattice_contributions deals, struct mk_arena *a,
                           struct mk_fault *reterr);
/** The seats of the host with that key, by organism; the caller wipes them. MK_EINVALID: it is not
 * among the owners. MK_EREFUSED names the owner that has dealt it a wrong share. */
int lattice_owners_seats(const struct lattice_owners *o,
                         struct lattice_seat ret[COA_LATTICE_ORGANISMS], const char *name,
                         const struct mk_key *host, struct mk_arena *a, struct mk_fault *reterr);

/** The peer ids that an option gives and those of `own`, sorted and each once. *ret_all: the option
 * says `all` instead. A status. */
int lattice_peers_read(struct coa_tool *t, struct mk_peer_list *ret, bool *ret_all,
                       const char *option, struct mk_peers own);

/** If the command has --hosts, puts those owners in the place of the plan's own members. It also
 * reads --aggregator, --quorum and --key, which it creates if need be. Call it before
 * lattice_plan_choose(). The plan then borrows from the tool. A status. */
int lattice_plan_take_hosts(struct coa_tool *t, struct lattice_plan *p);

#endif /* ORGANISMS_LATTICE_OWNERS_H */
