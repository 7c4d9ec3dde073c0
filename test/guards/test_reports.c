/* test_reports.c - an Atlas counts one report for each present member of its committee,
 * and a reader checks the reported cards itself. */
#include "signers.h"

#include "atlas/earlier.h"
#include "atlas/internal.h"
#include "node/node.h"
#include "sim_committee.h"

extern const struct coa_service atlas_service;

/* Sends the report of this member. True if the Atlas then states it as a fact. */
static bool reports_send(struct sim_committee *c, unsigned member)
{
    const struct coa_atlas_content *content = c->example.start.content;
    const struct atlas_report report = {content->members.v[0].stable_id, .version = 1};
    const struct mk_member_id key = mk_member_id_of(&report.member);
    struct atlas_command command = {atlas_command_Report,
                                    .u.report = {report, c->keys[member].peer}};
    struct atlas_observed observed;
    struct mk_buf message = {0};
    struct mk_bytes stored;

    mk_buf_put_str(&message, ATLAS_REPORT_TAG);
    mk_encode(&message, &mk_id_type, &c->reference.deployment);
    mk_encode(&message, &atlas_report_type, &report);
    mk_sign(&c->keys[member], mk_buf_bytes(&message), &command.u.report.signature);
    mk_buf_done(&message);
    assert_int_equal(sim_committee_send(c, &atlas_command_type, &command), 0);
    world_run(c->w, 1000);
    assert_int_equal(
        mk_map_get(sim_committee_surfaces(c), ATLAS_OBSERVED, MK_BYTES(&key, sizeof key), &stored),
        0);
    assert_int_equal(mk_decode(&observed, &atlas_observed_type, stored, &signers_arena, NULL), 0);
    return observed.report.some;
}

static bool reports_is_next_epoch(void *group)
{
    return mk_group_roster(group)->epoch == 2;
}

static void reports_remove_last_member(struct sim_committee *c)
{
    struct mk_group *g = sim_committee_host(c, sim_committee_leader(c))->group;
    struct mk_proposal p = {signers_next(mk_group_roster(g))};
    struct mk_buf message = {0};

    p.roster.peers.n--;
    mk_proposal_message(&message, &p.roster);
    p.signatures = signers_sign(c->keys, 0x7, mk_buf_bytes(&message));
    mk_buf_done(&message);
    assert_int_equal(mk_group_propose(g, &p, NULL), 0);
    assert_true(world_run_until(c->w, reports_is_next_epoch, sim_committee_host(c, 0)->group,
                                SIM_PATIENCE_MS));
}

static void test_neither_a_repeated_report_nor_a_former_member_counts(void **state)
{
    struct world *w = world_new(1);
    struct sim_committee *c =
        sim_committee_open(w, &(struct sim_committee_options){&atlas_service, .members = 4,
                                                              .trust = MK_TRUST_MAJORITY});

    (void)state;
    world_run(w, 5000);
    assert_false(reports_send(c, 3));
    assert_false(reports_send(c, 3));
    reports_remove_last_member(c);
    assert_false(reports_send(c, 0));
    assert_true(reports_send(c, 1));
    world_free(w);
    sim_committee_free(c);
}

/* Has this member report a genuine card of an earlier Atlas. True if the Atlas then shows one. */
static bool reports_carry(struct sim_committee *c, unsigned member, uint64_t version)
{
    const struct coa_atlas_content *content = c->example.start.content;
    const struct coa_atlas_member *m = &content->members.v[0];
    struct atlas_earlier_card e = {
        {mk_member_id_of(&m->stable_id), m->stable_id, m->kind, m->role, .version = version},
        .rotations = 1};
    struct atlas_command command = {atlas_command_Carry};
    struct atlas_earlier earlier;
    struct mk_buf message = {0};
    struct mk_bytes stored;

    atlas_card_sign(&e.card, &e.atlas, &c->operator_);
    command.u.carry = (struct atlas_carried_card){e, c->keys[member].peer};
    mk_buf_put_str(&message, ATLAS_CARRY_TAG);
    mk_encode(&message, &mk_id_type, &c->reference.deployment);
    mk_encode(&message, &atlas_earlier_card_type, &e);
    mk_sign(&c->keys[member], mk_buf_bytes(&message), &command.u.carry.signature);
    mk_buf_done(&message);
    assert_int_equal(sim_committee_send(c, &atlas_command_type, &command), 0);
    world_run(c->w, 1000);
    assert_int_equal(mk_map_get(sim_committee_surfaces(c), ATLAS_EARLIER,
                                MK_ID_BYTES(&e.card.member_id), &stored),
                     0);
    assert_int_equal(mk_decode(&earlier, &atlas_earlier_type, stored, &signers_arena, NULL), 0);
    return earlier.card.some;
}

static void test_one_member_cannot_bring_back_an_old_card(void **state)
{
    struct world *w = world_new(2);
    struct sim_committee *c =
        sim_committee_open(w, &(struct sim_committee_options){&atlas_service, .members = 4,
                                                              .trust = MK_TRUST_MAJORITY});

    (void)state;
    world_run(w, 5000);
    assert_false(reports_carry(c, 3, 1));
    assert_false(reports_carry(c, 3, 1));
    assert_false(reports_carry(c, 0, 2));
    assert_true(reports_carry(c, 1, 2));
    world_free(w);
    sim_committee_free(c);
}

/* A dishonest committee's rule: it stores a carried card without any check. */
static int reports_store_unchecked(struct mk_machine *m, struct mk_apply *a, struct mk_bytes bytes)
{
    const struct atlas_command *c = mk_decode_in(mk_apply_arena(a), &atlas_command_type, bytes);

    (void)m;
    assert_non_null(c);
    if (c->tag != atlas_command_Carry)
        return 0;
    return mk_apply_set(a, ATLAS_EARLIER, &c->u.carry.earlier.card.member_id,
                        &(struct atlas_earlier){{true, c->u.carry.earlier}});
}

static void test_a_reader_refuses_an_earlier_card_that_the_committee_altered(void **state)
{
    struct world *w = world_new(3);
    struct sim_committee *c =
        sim_committee_open(w, &(struct sim_committee_options){&atlas_service, .members = 1});
    struct mk_machine_ops dishonest = *sim_committee_host(c, 0)->machine->ops;
    struct atlas_command command = {atlas_command_Carry, .u.carry.earlier.rotations = 1};
    struct atlas_card *card = &command.u.carry.earlier.card;
    struct mk_bytes stored;
    struct mk_map *map;

    (void)state;
    world_run(w, 5000);
    dishonest.apply = reports_store_unchecked;
    sim_committee_host(c, 0)->machine->ops = &dishonest;
    assert_int_equal(atlas_read_earlier(c->bond, &map, NULL, NULL), 0);
    card->role = MK_STR("oracle");
    atlas_card_sign(card, &command.u.carry.earlier.atlas, &c->operator_);
    for (unsigned altered = 0; altered <= 1; altered++) {
        card->version += altered;
        assert_int_equal(sim_committee_send(c, &atlas_command_type, &command), 0);
        world_run(w, 1000);
        assert_int_equal(mk_map_read(map, MK_ID_BYTES(&card->member_id), &stored), 0);
        assert_int_equal(atlas_earlier_of(map, &card->member_id, &signers_arena).some, !altered);
    }
    mk_map_close(map);
    world_free(w);
    sim_committee_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_neither_a_repeated_report_nor_a_former_member_counts),
        cmocka_unit_test(test_one_member_cannot_bring_back_an_old_card),
        cmocka_unit_test(test_a_reader_refuses_an_earlier_card_that_the_committee_altered),
    };

    return cmocka_run_group_tests(tests, signers_set_up, signers_tear_down);
}
