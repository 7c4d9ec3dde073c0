/* slots.c - see slots.h. */
#include "slots.h"

#include "lattice/machine.h"
#include "span/test/bed.h"

#include <mosaik/deployment.h>

/* What r->own points to. */
struct slots {
    uint64_t slot;
    struct bed_member sources[COA_LATTICE_ORGANISMS];
};

/* --- the plan --------------------------------------------------------------------------------- */

struct evm_account slots_account(uint64_t number)
{
    const struct mk_id secret = mk_hash(MK_BYTES(&number, sizeof number));
    struct evm_account a;

    memcpy(a.key, secret.b, sizeof a.key);
    assert_int_equal(mk_evm_address(a.address.b, a.key), 0);
    return a;
}

const struct lattice_plan *slots_plan(void)
{
    static struct lattice_plan plan;
    static struct evm_address proposer;
    struct world *w;

    if (plan.name != NULL)
        return &plan;
    w = world_new(1);
    lattice_plan_init(&plan, world_node(w, 0), "year", COA_LATTICE_ORGANISMS, lattice_preset_L2, 0);
    world_free(w);
    proposer = slots_account(SLOTS_PROPOSER).address;
    plan.zipnet.places = 8;
    plan.zipnet.payload = 320;
    plan.offer.bundle_bytes = 512;
    plan.atelier.chain_id = 1;
    plan.atelier.settlement.b[0] = 0x5e;
    plan.relay.proposers = (struct relay_proposers){&proposer, 1};
    assert_int_equal(lattice_plan_link(&plan, NULL), 0);
    return &plan;
}

void slots_file(struct mk_buf *text, enum lattice_organism o)
{
    mk_buf_clear(text);
    lattice_plan_print(slots_plan(), text, o);
}

/* --- time ------------------------------------------------------------------------------------- */

static struct slots *slots_of(struct run *r)
{
    if (r->own == NULL)
        r->own = mk_arena_take(&r->c->example.arena, sizeof(struct slots));
    return r->own;
}

static uint64_t slots_at(uint64_t ms)
{
    return lattice_slot_at(&slots_plan()->zipnet.clock, ms, 0);
}

uint64_t slots_next(struct run *r)
{
    struct slots *s = slots_of(r);

    return s->slot = mk_max(
               s->slot + 1,
               slots_at(mk_wall_ms(world_node(r->w, r->c->members > 1 ? r->c->members : 0))));
}

uint64_t slots_wrong(struct run *r)
{
    return slots_at(run_wrong_ms(r));
}

void slots_turn(struct run *r, unsigned stage)
{
    const struct mk_type *type = r->service.command;

    for (unsigned i = 0; i < r->c->members; i++) {
        const uint64_t own = slots_at(mk_wall_ms(world_node(r->w, i)));
        const struct lattice_turn turn = {
            mk_sub_sat(slots_of(r)->slot + own, slots_at(run_now_ms(r))), (uint8_t)stage};
        char *command = mk_arena_take(&r->scratch, type->size);

        memcpy(command + type->fields[0].offset, &turn, sizeof turn);
        if (lattice_needs_turn(lattice_machine_of(run_machine(r)), &r->c->keys[i].peer, turn.slot,
                               stage))
            run_must(r, slots_sign(r, &r->c->keys[i], command));
    }
}

/* --- commands --------------------------------------------------------------------------------- */

static struct bed_member *slots_source(struct run *r, const struct lattice_source *source,
                                       const struct mk_evidence_surface *surface)
{
    struct bed_member *m = slots_of(r)->sources;

    while (m->surface.spec != NULL && !mk_id_eq(&m->stable_id, &source->stable_id))
        m++;
    if (m->surface.spec == NULL) {
        const struct mk_id id = mk_surface_id(surface->spec, &source->stable_id);

        *m = (struct bed_member){.stable_id = source->stable_id,
                                 .deployment = source->deployment,
                                 .commit = mk_commit_first(&id, &source->deployment),
                                 .surface = *surface};
        mk_key_from_seed(&m->key, id.b);
    }
    return m;
}

struct mk_exhibit slots_commit(struct run *r, const struct lattice_source *source,
                               const struct mk_evidence_surface *surface, const void *value)
{
    struct bed_member *m = slots_source(r, source, surface);
    struct bed bed = {0};
    struct mk_exhibit e = bed_commit(&bed, m, value), kept;

    e.record =
        (struct mk_opt_deployment){true,
                                   {m->stable_id, m->deployment, .version = 1,
                                    .roster = {m->deployment, 1, .peers = {&m->key.peer, 1}}}};
    mk_deployment_sign(&e.record.v, &slots_plan()->operator_);
    mk_datum_copy(&kept, &mk_exhibit_type, &e, &r->scratch);
    mk_arena_done(&bed.arena);
    return kept;
}

int slots_send(struct run *r, const struct mk_key *sender, const void *command,
               const struct mk_exhibit *evidence, size_t n)
{
    struct mk_buf bytes = {0};
    int rv;

    if (!r->service.evidenced)
        return run_send(r, sender, command);
    mk_evidenced_put(&bytes, mk_encode_in(&r->scratch, r->service.command, command), evidence, n);
    rv = run_send_bytes(r, sender, mk_buf_bytes(&bytes));
    mk_buf_done(&bytes);
    return rv;
}

int slots_sign(struct run *r, const struct mk_key *by, void *command)
{
    const struct mk_field *variant = &r->service.command->fields[*(uint32_t *)command];

    lattice_record_sign((struct lattice_signer){by}, r->service.type, run_deployment(r),
                        variant->type, (char *)command + variant->offset);
    return slots_send(r, by, command, NULL, 0);
}

const void *slots_item(struct run *r, unsigned surface)
{
    const struct mk_type *type = r->service.specs[surface].value;
    struct mk_bytes item;

    if (!run_expect(r,
                    lattice_find(sim_committee_surfaces(r->c), surface, slots_of(r)->slot, &item),
                    "a slot has no result"))
        return mk_arena_take(&r->scratch, type->size);
    return mk_decode_in(&r->scratch, type, mk_arena_bytes(&r->scratch, item));
}
