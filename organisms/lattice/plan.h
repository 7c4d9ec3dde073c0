/* plan.h - a new lattice: its keys, seats and six contents that fit. All members are one
 * operator's, unless owners.h replaces them.
 *
 *     lattice_plan_init(&plan, loop, "dev", 2, lattice_preset_L2, 0);      zipnet and unseal alone
 *     plan.zipnet.payload = 4096;                                          any other parameters
 *     lattice_plan_choose(&plan);
 *     lattice_plan_link(&plan, &fault);
 *     lattice_plan_write(&plan, loop, "dev", &fault);
 *     lattice_plan_done(&plan); */
#ifndef ORGANISMS_LATTICE_PLAN_H
#define ORGANISMS_LATTICE_PLAN_H

#include "atelier/atelier.h"
#include "lattice/tool.h"
#include "offer/offer.h"
#include "relay/relay.h"
#include "tally/tally.h"
#include "unseal/unseal.h"
#include "zipnet/zipnet.h"

#include <coalition/service.h>

#define LATTICE_PLAN_MEMBERS 3u
#define LATTICE_PLAN_COVERS 3u
#define LATTICE_PLAN_PAYER "payer.account" /* in seats/ */

/** By enum lattice_organism. */
extern const struct mk_type *const lattice_content_types[COA_LATTICE_ORGANISMS];
/** How that content is printed, and encoded for its ids. */
struct coa_form lattice_content_form(enum lattice_organism o);

/** Times for slots of 12, 2 and 8 seconds. */
#define LATTICE_PRESET_TABLE(F, S) \
    F(S, L1, 0)                    \
    F(S, L2, 1)                    \
    F(S, Trials, 2)
MK_CHOICE_DECLARE(lattice_preset, LATTICE_PRESET_TABLE)

struct coa_disk_writer;
struct lattice_owners;

struct lattice_plan {
    const char *name; /* borrowed */
    unsigned n;       /* it has the first n organisms */
    struct mk_key operator_, aggregator, covers[LATTICE_PLAN_COVERS];
    struct mk_key members[LATTICE_PLAN_MEMBERS]; /* sorted; each is in every committee */
    struct mk_peer peers[LATTICE_PLAN_MEMBERS];
    struct lattice_seat seats[COA_LATTICE_ORGANISMS][LATTICE_PLAN_MEMBERS]; /* number 0: none */
    uint16_t port;                               /* on loopback, of the first member */
    const char *settings[COA_LATTICE_ORGANISMS]; /* TOML besides the seat; borrowed, or NULL */
    const char *listen;       /* where the first member serves the builder API; borrowed, or NULL */
    struct evm_account payer; /* with atelier's `payer` */
    const struct lattice_owners *owners; /* who replace the members; borrowed, or NULL */
    struct lattice_opt_hash creation;    /* the transaction that deployed the settlement contract */
    struct coa_notes stated;             /* the trust that an option asks for */
    bool has_public_pool;                /* anybody may read unseal */
    struct mk_peer_list pool_readers;    /* else only these, sorted; n 0: nobody has chosen */

    struct zipnet_content zipnet;
    struct unseal_content unseal;
    struct offer_content offer;
    struct atelier_content atelier;
    struct relay_content relay;
    struct tally_content tally;

    /* Set by lattice_plan_choose(). */
    struct mk_trust trust;
    enum coa_public open[COA_LATTICE_ORGANISMS];

    /* Set by lattice_plan_link(). */
    const void *contents[COA_LATTICE_ORGANISMS];
    struct coa_organism_config configs[COA_LATTICE_ORGANISMS];
    struct coa_organism_ids ids[COA_LATTICE_ORGANISMS];
    struct mk_arena arena;
};

/** Draws the secret of a zipnet server or of a tally signer. Writes the public half, an X25519 key
 * or an address, and returns its length. */
size_t lattice_seat_draw(struct mk_env *e, struct lattice_seat *io, uint8_t *ret_public,
                         enum lattice_organism o);

/** Draws all keys and holds both ceremonies. The clock begins in this second. A slot_ms other than
 * 0 scales the preset's times. The plan must not be moved afterwards. */
void lattice_plan_init(struct lattice_plan *ret, struct mk_env *e, const char *name, unsigned n,
                       enum lattice_preset_number preset, uint32_t slot_ms);
/** Sets relay's policy MevBoost, and atelier's `payer` with a new account. */
void lattice_plan_boost(struct lattice_plan *p, struct mk_env *e, struct relay_fork genesis_fork);
/** Settles the trust, and who reads and writes each organism. Call it once the operator and the
 * hosts are known. Without it the files state none of that, as a simulation needs them. */
void lattice_plan_choose(struct lattice_plan *p);
/** Makes the contents fit, and derives the ids. The clock and the payload come from zipnet's, the
 * chain and the contracts from atelier's, `routed` from offer's. MK_EMALFORMED: a name or a content
 * breaks a rule. */
int lattice_plan_link(struct lattice_plan *p, struct mk_fault *reterr);
/** Appends the lines of an organism's file that state its committee and trust. */
void lattice_plan_print_committee(const struct lattice_plan *p, struct mk_buf *out);
/** Appends an organism's file. */
void lattice_plan_print(const struct lattice_plan *p, struct mk_buf *out, enum lattice_organism o);
/** Writes NAME.deployment, by which the organisms that read this one find it. hosts are sorted; if
 * they are enough, it states the owners' trust. */
void lattice_plan_save_deployment(struct lattice_plan *p, struct coa_disk_writer *w,
                                  struct mk_str name, const struct coa_organism_ids *ids,
                                  struct coa_contacts hosts);
/** MK_EEXISTS if writing there would replace another lattice's files. */
[[nodiscard]] int lattice_plan_check_dir(struct mk_env *e, const char *dir,
                                         struct mk_fault *reterr);
/** Writes ORGANISM.toml, seats/ and lattice.toml; for fewer than six, coalition.toml instead. With
 * owners, their deals and the Deployments take the place of seats/. */
[[nodiscard]] int lattice_plan_write(struct lattice_plan *p, struct mk_env *e, const char *dir,
                                     struct mk_fault *reterr);
/** Wipes it. */
void lattice_plan_done(struct lattice_plan *p);

#endif /* ORGANISMS_LATTICE_PLAN_H */
