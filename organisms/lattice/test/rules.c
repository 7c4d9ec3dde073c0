/* rules.c - see rules.h. */
#include "rules.h"

#include "span/test/bed.h"

#include <mosaik/deployment.h>

int rules_setup(void **state)
{
    struct rules *r = *state = mk_alloc(sizeof *r);

    r->bed = lattice_bed_new(1, LATTICE_OFFER + 1, 0);
    r->plan = &r->bed->plan;
    return lattice_plan_link(r->plan, NULL);
}

int rules_teardown(void **state)
{
    struct rules *r = *state;
    const bool alike = r->twins == NULL || twins_close(r->twins);

    lattice_bed_free(r->bed);
    mk_free(r);
    return !alike;
}

struct mk_bytes rules_keep(struct rules *r, struct mk_buf *b)
{
    const struct mk_bytes kept = {mk_arena_copy(&r->bed->arena, b->p, b->n), b->n};

    mk_buf_done(b);
    return kept;
}

void rules_open(struct rules *r, enum lattice_organism o)
{
    struct mk_buf text = {0};

    assert_int_equal(lattice_plan_link(r->plan, NULL), 0);
    lattice_plan_print(r->plan, &text, o);
    mk_buf_put_u8(&text, 0);
    r->service = coa_service_of(coa_services, mk_str_of(COA_LATTICE_ORGANISM_NAMES[o]));
    r->twins = twins_open(r->service, (const char *)rules_keep(r, &text).p);
    r->deployment = r->plan->ids[o].organism_id;
}

const char *rules_send(struct rules *r, const void *command, const struct mk_exhibit *evidence,
                       size_t n)
{
    struct mk_buf b = {0};

    mk_encode(&b, r->service->command, command);
    if (r->service->evidenced)
        mk_evidenced_put(&b, rules_keep(r, &b), evidence, n);
    twins_execute(r->twins, &r->twins->stranger, rules_keep(r, &b));
    return mk_arena_str(&r->bed->arena, r->twins->outcome.rule).p;
}

const char *rules_sign(struct rules *r, const struct mk_key *by, void *command)
{
    const struct mk_field *variant = &r->service->command->fields[*(uint32_t *)command];

    lattice_record_sign((struct lattice_signer){by}, r->service->type, &r->deployment,
                        variant->type, (char *)command + variant->offset);
    return rules_send(r, command, NULL, 0);
}

const char *rules_turn_by(struct rules *r, const struct mk_key *by, uint64_t slot, unsigned stage)
{
    const struct lattice_turn turn = {slot, (uint8_t)stage};
    char *command = mk_arena_take(&r->bed->arena, r->service->command->size);

    memcpy(command + r->service->command->fields[0].offset, &turn, sizeof turn);
    return rules_sign(r, by, command);
}

void rules_turn(struct rules *r, uint64_t slot, unsigned stage)
{
    assert_taken(rules_turn_by(r, &r->twins->members[0], slot, stage));
    assert_taken(rules_turn_by(r, &r->twins->members[1], slot, stage));
}

const void *rules_item(struct rules *r, unsigned surface, uint64_t slot)
{
    const struct mk_surface_spec *specs = r->service->specs;
    struct mk_arena *a = &r->bed->arena;
    struct mk_bytes item;
    void *value;

    if (lattice_find(twins_surfaces(r->twins), surface, slot, &item) == 0)
        return NULL;
    value = mk_arena_take(a, specs[surface].value->size);
    item.p = mk_arena_copy(a, item.p, item.n);
    assert_int_equal(mk_decode(value, specs[surface].value, item, a, NULL), 0);
    return value;
}

const struct mk_key *rules_key(struct rules *r, unsigned number)
{
    struct mk_key *key = mk_arena_take(&r->bed->arena, sizeof *key);

    mk_key_from_seed(key, (const uint8_t[32]){'k', (uint8_t)number});
    return key;
}

struct mk_exhibit rules_commit(struct rules *r, const struct lattice_source *s,
                               const struct mk_evidence_surface *surface, uint64_t index,
                               const void *value)
{
    struct bed_member m = bed_member(0, *surface);
    struct bed scratch = {0};
    struct mk_exhibit e, kept;

    m.stable_id = s->stable_id;
    m.deployment = s->deployment;
    m.index = 2 * index; /* with gaps, so that the commits need not continue each other */
    e = bed_commit(&scratch, &m, value);
    e.record =
        (struct mk_opt_deployment){true,
                                   {.stable_id = s->stable_id,
                                    .deployment = s->deployment,
                                    .version = 1,
                                    .roster = {s->deployment, 1, .peers = {&m.key.peer, 1}}}};
    mk_deployment_sign(&e.record.v, &r->plan->operator_);
    mk_datum_copy(&kept, &mk_exhibit_type, &e, &r->bed->arena);
    mk_arena_done(&scratch.arena);
    return kept;
}
