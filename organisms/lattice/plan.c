/* plan.c - the keys and contents of plan.h. */
#include "lattice/plan.h"
#include "lattice/ceremony.h"
#include "lattice/owners.h"
#include "credentials/credentials.h"

#include <internal/choices.h>
#include <internal/libc.h>
#include <mosaik/text.h>
#include <mosaik/world.h>

#include <stdlib.h>
#include <string.h>

#define MAJORITY (LATTICE_PLAN_MEMBERS / 2 + 1)
#define PORT_FIRST 20000u /* below the ports that Linux hands out to clients */
#define PORTS 10000u

MK_CHOICE_DEFINE(lattice_preset, LATTICE_PRESET_TABLE)

const struct mk_type *const lattice_content_types[COA_LATTICE_ORGANISMS] = {
    &zipnet_content_type,  &unseal_content_type, &offer_content_type,
    &atelier_content_type, &relay_content_type,  &tally_content_type};

struct coa_form lattice_content_form(enum lattice_organism o)
{
    static const unsigned added[COA_LATTICE_ORGANISMS] = {[LATTICE_OFFER] = OFFER_CONTENT_ADDED,
                                                          [LATTICE_ATELIER] = ATELIER_CONTENT_ADDED,
                                                          [LATTICE_TALLY] = TALLY_CONTENT_ADDED};

    return (struct coa_form){lattice_content_types[o], .n_added = added[o]};
}

static void plan_set_times(struct lattice_plan *p, enum lattice_preset_number preset,
                           uint32_t slot_ms)
{
    static const uint16_t confirmations[] = {64, 12, 1};
    const struct {
        uint32_t *time, by_preset[3];
    } times[] = {
        {&p->zipnet.clock.slot_ms, {12000, 2000, 8000}}, {&p->zipnet.open_ms, {12000, 2000, 8000}},
        {&p->zipnet.fold_ms, {6000, 1300, 5500}},        {&p->zipnet.done_ms, {5200, 1100, 4800}},
        {&p->unseal.done_ms, {4400, 900, 4000}},         {&p->offer.open_ms, {12000, 2000, 8000}},
        {&p->offer.close_ms, {2000, 500, 2000}},         {&p->offer.done_ms, {1400, 350, 1400}},
        {&p->atelier.inputs_ms, {1300, 330, 1300}},      {&p->atelier.done_ms, {500, 120, 400}},
    };
    const uint64_t usual_ms = times[0].by_preset[preset];

    for (size_t i = 0; i < MK_COUNT(times); i++)
        *times[i].time =
            (uint32_t)(times[i].by_preset[preset] * (slot_ms != 0 ? slot_ms : usual_ms) / usual_ms);
    p->tally.confirmations = confirmations[preset];
}

/* --- keys ------------------------------------------------------------------------------------- */

static void plan_draw_keys(struct mk_env *e, struct mk_key *ret, size_t n)
{
    for (size_t i = 0; i < n; i++)
        credentials_key_draw(e, &ret[i]);
}

static int plan_member_order(const void *a, const void *b)
{
    return mk_peer_cmp(&((const struct mk_key *)a)->peer, &((const struct mk_key *)b)->peer);
}

size_t lattice_seat_draw(struct mk_env *e, struct lattice_seat *io, uint8_t *ret_public,
                         enum lattice_organism o)
{
    mk_entropy(e, io->secret, sizeof io->secret);
    if (o == LATTICE_ZIPNET) {
        mk_x25519(ret_public, io->secret, NULL);
        return sizeof(struct mk_b32);
    }
    while (mk_evm_address(ret_public, io->secret) != 0)
        mk_entropy(e, io->secret, sizeof io->secret);
    return sizeof(struct evm_address);
}

static void plan_seat_servers(struct lattice_plan *p, struct mk_env *e)
{
    struct zipnet_server *servers =
        mk_arena_take(&p->arena, LATTICE_PLAN_MEMBERS * sizeof *servers);

    for (unsigned i = 0; i < LATTICE_PLAN_MEMBERS; i++) {
        p->seats[LATTICE_ZIPNET][i].number = i + 1;
        servers[i].peer = p->peers[i];
        lattice_seat_draw(e, &p->seats[LATTICE_ZIPNET][i], servers[i].dh.b, LATTICE_ZIPNET);
    }
    p->zipnet.servers = (struct zipnet_servers){servers, LATTICE_PLAN_MEMBERS};
    p->zipnet.aggregators = (struct zipnet_aggregators){&p->aggregator.peer, 1};
}

static void plan_hold_ceremony(struct lattice_plan *p, struct mk_env *e, enum lattice_organism o,
                               struct lattice_key *ret)
{
    const struct lattice_ceremony c = {COA_LATTICE_ORGANISM_NAMES[o],
                                       coa_organism_stable_id(&p->configs[o]),
                                       {p->peers, LATTICE_PLAN_MEMBERS},
                                       MAJORITY,
                                       1};
    struct lattice_deal deals[LATTICE_PLAN_MEMBERS];
    uint8_t seed[32];

    for (unsigned i = 0; i < LATTICE_PLAN_MEMBERS; i++) {
        mk_entropy(e, seed, sizeof seed);
        lattice_deal_make(&c, &deals[i], &p->members[i], seed, &p->arena, NULL);
    }
    mk_wipe(seed, sizeof seed);
    for (unsigned i = 0; i < LATTICE_PLAN_MEMBERS; i++)
        lattice_deals_join(&c, ret, &p->seats[o][i], &p->members[i], deals, LATTICE_PLAN_MEMBERS,
                           &p->arena, NULL);
}

static void plan_seat_signers(struct lattice_plan *p, struct mk_env *e)
{
    struct evm_address drawn[LATTICE_PLAN_MEMBERS],
        *sorted = mk_arena_take(&p->arena, sizeof drawn);
    struct lattice_seat *seats = p->seats[LATTICE_TALLY];

    for (unsigned i = 0; i < LATTICE_PLAN_MEMBERS; i++)
        lattice_seat_draw(e, &seats[i], drawn[i].b, LATTICE_TALLY);
    /* A seat's number is the rank of its address. */
    for (unsigned i = 0; i < LATTICE_PLAN_MEMBERS; i++) {
        for (unsigned k = 0; k < LATTICE_PLAN_MEMBERS; k++)
            seats[i].number += memcmp(&drawn[k], &drawn[i], sizeof drawn[i]) <= 0;
        sorted[seats[i].number - 1] = drawn[i];
    }
    p->tally.signers = (struct tally_signers){sorted, LATTICE_PLAN_MEMBERS};
    p->tally.threshold = MAJORITY;
}

void lattice_plan_init(struct lattice_plan *p, struct mk_env *e, const char *name, unsigned n,
                       enum lattice_preset_number preset, uint32_t slot_ms)
{
    *p = (struct lattice_plan){
        name,
        n,
        .zipnet = zipnet_defaults,
        .offer = offer_defaults,
        .atelier = atelier_defaults,
        .contents = {&p->zipnet, &p->unseal, &p->offer, &p->atelier, &p->relay, &p->tally}};
    for (unsigned o = 0; o < COA_LATTICE_ORGANISMS; o++)
        p->configs[o].name =
            mk_str_of(mk_arena_printf(&p->arena, "%s.%s", name, COA_LATTICE_ORGANISM_NAMES[o]));
    plan_set_times(p, preset, slot_ms);
    p->zipnet.clock.genesis_ms = mk_wall_ms(e) / 1000 * 1000;
    mk_entropy(e, &p->port, sizeof p->port);
    p->port = (uint16_t)(PORT_FIRST + p->port % PORTS);

    plan_draw_keys(e, &p->operator_, 1);
    plan_draw_keys(e, &p->aggregator, 1);
    plan_draw_keys(e, p->covers, LATTICE_PLAN_COVERS);
    plan_draw_keys(e, p->members, LATTICE_PLAN_MEMBERS);
    mk_sort(p->members, LATTICE_PLAN_MEMBERS, sizeof p->members[0], plan_member_order);
    for (unsigned i = 0; i < LATTICE_PLAN_MEMBERS; i++)
        p->peers[i] = p->members[i].peer;
    plan_seat_servers(p, e);
    plan_hold_ceremony(p, e, LATTICE_UNSEAL, &p->unseal.key);
    plan_hold_ceremony(p, e, LATTICE_OFFER, &p->offer.key);
    plan_seat_signers(p, e);
}

void lattice_plan_boost(struct lattice_plan *p, struct mk_env *e, struct relay_fork genesis_fork)
{
    do
        mk_entropy(e, p->payer.key, sizeof p->payer.key);
    while (mk_evm_address(p->payer.address.b, p->payer.key) != 0);
    p->atelier.payer = true;
    p->atelier.fee_recipient = p->payer.address;
    p->relay.policy = (struct relay_policy){relay_policy_MevBoost, .u.mev_boost = {genesis_fork}};
}

/* --- trust and access ------------------------------------------------------------------------- */

static struct mk_acl_composition plan_acl(struct lattice_plan *p, struct mk_acl_clause first,
                                          bool gates_readers)
{
    const struct mk_acl_clause v[] = {first, {mk_acl_clause_GateReaders}};

    return (struct mk_acl_composition){{mk_arena_copy(&p->arena, v, sizeof v), 1u + gates_readers}};
}

void lattice_plan_choose(struct lattice_plan *p)
{
    const struct mk_acl_clause operator_ = {mk_acl_clause_PeerList,
                                            .u.peer_list = {{&p->operator_.peer, 1}}};

    p->trust = coa_choices_new_trust(&p->stated,
                                     p->owners != NULL ? p->owners->hosts.n : LATTICE_PLAN_MEMBERS);
    for (unsigned o = 0; o < COA_LATTICE_ORGANISMS; o++) {
        /* Wallets and searchers come with keys that nobody knows. */
        const bool has_clients = o == LATTICE_ZIPNET || o == LATTICE_OFFER;

        p->open[o] = has_clients ? COA_PUBLIC_WRITE : COA_PUBLIC_READ;
        if (!has_clients)
            p->configs[o].acl = plan_acl(p, operator_, false);
    }
    if (!p->has_public_pool)
        p->open[LATTICE_UNSEAL] = COA_PUBLIC_UNSTATED;
    if (p->pool_readers.n > 0)
        p->configs[LATTICE_UNSEAL].acl = plan_acl(
            p, (struct mk_acl_clause){mk_acl_clause_Listed, .u.listed = {p->pool_readers}}, true);
}

/* --- contents --------------------------------------------------------------------------------- */

/** Derives the ids of an organism whose content is complete. */
static struct lattice_source plan_derive(struct lattice_plan *p, enum lattice_organism o)
{
    const struct coa_form form = lattice_content_form(o);
    struct mk_buf content = {0};

    coa_form_encode(&content, &form, p->contents[o]);
    p->configs[o].content = mk_str_bytes(mk_arena_keep(&p->arena, &content));
    coa_organism_derive(&p->configs[o], &p->ids[o], NULL);
    return (struct lattice_source){p->ids[o].stable_id, p->ids[o].organism_id, p->operator_.peer};
}

int lattice_plan_link(struct lattice_plan *p, struct mk_fault *reterr)
{
    int rv = 0;

    if (p->zipnet.places * (unsigned)p->zipnet.payload > ZIPNET_BYTES_MAX &&
        p->zipnet.payload <= ZIPNET_PAYLOAD_MAX)
        p->zipnet.places = (uint16_t)(ZIPNET_BYTES_MAX / p->zipnet.payload);
    p->unseal.payload = p->zipnet.payload;
    p->unseal.clock = p->offer.clock = p->atelier.clock = p->zipnet.clock;
    p->relay.clock = p->tally.clock = p->zipnet.clock;
    p->relay.chain_id = p->tally.chain_id = p->atelier.chain_id;
    p->tally.settlement = p->atelier.settlement;
    p->tally.escrow = p->atelier.escrow;
    p->atelier.routed = p->offer.routers.n > 0;
    if (!p->atelier.payer)
        p->atelier.fee_recipient = p->atelier.settlement;

    p->unseal.zipnet = plan_derive(p, LATTICE_ZIPNET);
    p->atelier.unseal = plan_derive(p, LATTICE_UNSEAL);
    if (p->offer.unseal.some)
        p->offer.unseal.v = p->atelier.unseal;
    p->atelier.offer = plan_derive(p, LATTICE_OFFER);
    p->relay.atelier = p->tally.atelier = plan_derive(p, LATTICE_ATELIER);
    p->tally.relay = plan_derive(p, LATTICE_RELAY);
    plan_derive(p, LATTICE_TALLY);
    for (unsigned o = 0; rv == 0 && o < p->n; o++) {
        const struct coa_service *s =
            coa_service_of(coa_services, mk_str_of(COA_LATTICE_ORGANISM_NAMES[o]));

        rv = coa_organism_check(&p->configs[o], reterr);
        if (rv == 0 && s != NULL && s->content.check != NULL)
            rv = s->content.check(p->contents[o], reterr);
    }
    return rv;
}

void lattice_plan_done(struct lattice_plan *p)
{
    mk_arena_done(&p->arena);
    mk_wipe(p, sizeof *p);
}
