/* test_world.c - Atlas in the simulated world: under every fault, and with a dishonest majority. */
#include "unit.h"

#include "atlas/earlier.h"
#include "atlas/internal.h"
#include "node/node.h"
#include "sim_committee.h"
#include "twins.h"

#include <coalition/retirement.h>
#include <mosaik/redeploy.h>
#include <mosaik/text.h>

extern const struct coa_service atlas_service;

static struct atlas_command card_by(const struct sim_committee *c, const struct mk_key *key,
                                    uint64_t version)
{
    const struct coa_atlas_content *content = c->example.start.content;
    const struct coa_atlas_member *m = &content->members.v[0];
    struct atlas_command command = {.u.publish = {mk_member_id_of(&m->stable_id), m->stable_id,
                                                  m->kind, m->role, .version = version}};

    atlas_card_sign(&command.u.publish, &c->reference.deployment, key);
    return command;
}

/** Downloads the leader's directory, and checks it as one who knows only the operator. */
static int download(struct sim_committee *c, struct atlas_directory *ret)
{
    const struct mk_reference anchor = {.stable_id = c->reference.stable_id,
                                        .operator_ = c->reference.operator_};
    struct mk_driver *d;
    struct mk_buf page = {0};

    world_run(c->w, 2000);
    d = sim_committee_host(c, sim_committee_leader(c))->driver;
    assert_true(d->ops->page(d, MK_STR(".json?x"), &page));
    assert_int_equal(coa_read_json(ret, &atlas_directory_type, "page",
                                   (struct mk_str){(char *)page.p, page.n}, &c->example.arena,
                                   NULL),
                     0);
    mk_buf_done(&page);
    return atlas_directory_check(ret, &anchor, &c->fault);
}

static void test_no_card_is_lost_or_committed_twice(void **state)
{
    struct world *w = world_new(1);
    struct sim_committee *c =
        sim_committee_open(w, &(struct sim_committee_options){&atlas_service});
    struct atlas_directory d;

    (void)state;
    for (unsigned fault = 0; fault < SIM_FAULTS; fault++) {
        const struct atlas_command card = card_by(c, &c->operator_, fault + 1);
        int status;

        sim_committee_post(c, &atlas_command_type, &card, &status);
        world_run(w, world_chaos(w, 3));
        sim_committee_strike(c, fault);
        world_run(w, 3000);
        sim_committee_recover(c);
        assert_int_equal(status, 0);
        assert_int_equal(download(c, &d), 0);
        assert_int_equal(d.cards.v[0].version, fault + 1);
        assert_int_equal(d.proof.certificate.head.index, fault + 1);
    }
    /* After a quiet hour, one request has the time renewed for the next. */
    world_run(w, 3600000);
    download(c, &d);
    download(c, &d);
    assert_in_range(mk_wall_ms(world_node(w, 0)) - d.proof.certificate.head.time_ms, 0, 5000);
    world_free(w);
    sim_committee_free(c);
}

static void test_gated_cards_are_not_on_a_page(void **state)
{
    struct world *w = world_new(2);
    struct sim_committee *c = sim_committee_open(
        w, &(struct sim_committee_options){
               &atlas_service,
               "schema_version = 1\ninstance_name = \"t\"\n[ticket_issuer]\nname = \"t\"\nacl = "
               "[]\n[atlas]\ninstance = \"a\"\n"
               "acl = [{ require = \"own-issuer\" }, { require = \"readers\" }]\n",
               .members = 1});
    struct mk_buf page = {0};

    (void)state;
    world_run(w, 2000);
    assert_null(mk_drivers_page(world_state(w, 0), MK_STR("/atlas.json"), &page));
    world_free(w);
    sim_committee_free(c);
}

static void test_a_retired_atlas_stops_watching_the_members(void **state)
{
    const struct mk_retirement_marker marker = coa_retired(coa_at_sequence(0));
    const struct mk_key operator_ = sim_committee_operator();
    struct mk_arena a = {0};
    const char *text = mk_arena_printf(
        &a,
        "schema_version = 1\ninstance_name = \"t\"\n[atlas]\ninstance = \"a\"\nacl = []\n"
        "[[organism]]\nrole = \"book\"\nstable_id = \"%064d\"\noperator = \"%s\"\n",
        1, MK_HEX(&operator_.peer));
    struct world *w = world_new(4);
    struct sim_committee *c =
        sim_committee_open(w, &(struct sim_committee_options){&atlas_service, text});
    struct mk_host *leader;

    (void)state;
    world_run(w, 5000);
    leader = sim_committee_host(c, sim_committee_leader(c));
    assert_false(mk_list_empty(&mk_host_network(leader)->bonds));
    assert_int_equal(mk_host_retire(leader, &marker, &c->operator_, NULL), 0);
    for (unsigned restarts = 0; restarts < 2; restarts++) {
        world_run(w, 10000);
        for (unsigned i = 0; i < c->members; i++)
            assert_true(mk_list_empty(&mk_host_network(sim_committee_host(c, i))->bonds));
        sim_committee_strike(c, SIM_KILL_ALL);
        sim_committee_recover(c);
    }
    world_free(w);
    sim_committee_free(c);
    mk_arena_done(&a);
}

/** Stores any card. A command is its tag, then the card, which begins with the member id. */
static int lawless_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    bool changed;

    (void)m;
    return mk_map_insert(a, ATLAS_CARDS, MK_BYTES(command.p + 1, sizeof(struct mk_member_id)),
                         MK_BYTES(command.p + 1, command.n - 1), &changed);
}

static void test_a_dishonest_majority_misleads_but_cannot_sign_as_an_operator(void **state)
{
    struct world *w = world_new(3);
    struct sim_committee *c =
        sim_committee_open(w, &(struct sim_committee_options){&atlas_service});
    struct mk_machine_ops lawless = *sim_committee_host(c, 0)->machine->ops;
    struct atlas_command card = card_by(c, &c->keys[0], 1);
    struct atlas_directory d;

    (void)state;
    assert_int_equal(sim_committee_send(c, &atlas_command_type, &card), MK_EREFUSED);
    sim_committee_recover(c);
    lawless.apply = lawless_apply;
    for (unsigned i = 0; i < c->members; i++)
        sim_committee_host(c, i)->machine->ops = &lawless;
    assert_int_equal(sim_committee_send(c, &atlas_command_type, &card), 0);
    assert_int_equal(download(c, &d), 0);
    assert_false(mk_peer_eq(&d.cards.v[0].operator, &c->operator_.peer));

    card.u.publish.operator = c->operator_.peer;
    assert_int_equal(sim_committee_send(c, &atlas_command_type, &card), 0);
    assert_int_equal(download(c, &d), MK_ESIGNATURE);
    assert_non_null(strstr(c->fault.text, "operator did not sign"));
    world_free(w);
    sim_committee_free(c);
}

static struct atlas_observed observed_of(struct twins *t, const struct mk_id *member)
{
    const struct mk_member_id key = mk_member_id_of(member);
    struct atlas_observed o;
    struct mk_bytes value;

    assert_int_equal(mk_map_get(twins_surfaces(t), ATLAS_OBSERVED, MK_ID_BYTES(&key), &value), 0);
    assert_int_equal(mk_decode(&o, &atlas_observed_type, value, &t->example.arena, NULL), 0);
    return o;
}

static int report_by(struct twins *t, const struct mk_key *key, const struct atlas_report *r)
{
    struct atlas_command c = {atlas_command_Report, .u.report = {*r, key->peer}};
    struct mk_buf message = {0};

    mk_buf_put_str(&message, ATLAS_REPORT_TAG);
    mk_buf_put(&message, &t->example.start.deployment, sizeof(struct mk_id));
    mk_encode(&message, &atlas_report_type, r);
    assert_int_equal(twins_send(t, key, &atlas_command_type, &c), MK_EREFUSED); /* unsigned */
    mk_sign(key, mk_buf_bytes(&message), &c.u.report.signature);
    mk_buf_done(&message);
    return twins_send(t, &t->stranger, &atlas_command_type, &c);
}

static void test_reports_are_the_rosters_and_never_go_back(void **state)
{
    struct twins *t = twins_open_unrevised(&atlas_service, NULL);
    const struct coa_atlas_content *content = t->example.start.content;
    struct atlas_report *r =
        &(struct atlas_report){content->members.v[0].stable_id, {{1}}, .version = 2};

    (void)state;
    assert_int_equal(report_by(t, &t->members[0], r), MK_EREFUSED);
    twins_revise(t);
    assert_int_equal(report_by(t, &t->operator_, r), MK_EREFUSED);
    assert_int_equal(report_by(t, &t->members[0], r), 0);
    r->retired.some = true;
    r->version = 0; /* a member that binds by the file alone */
    assert_int_equal(report_by(t, &t->members[1], r), 0);
    r->retired.some = false;
    r->version = 3;
    assert_int_equal(report_by(t, &t->members[0], r), 0);
    assert_true(observed_of(t, &r->member).report.v.retired.some);
    r->deployment.b[0] = 2;
    r->version = 1;
    assert_int_equal(report_by(t, &t->members[0], r), 0);
    assert_true(observed_of(t, &r->member).report.v.retired.some);
    r->version = 3;
    assert_int_equal(report_by(t, &t->members[0], r), 0);
    assert_false(observed_of(t, &r->member).report.v.retired.some);
    r->member.b[0] ^= 1;
    assert_int_equal(report_by(t, &t->members[0], r), MK_EREFUSED);
    assert_true(twins_close(t));
}

static void test_versions_count_anew_after_a_hand_over(void **state)
{
    struct twins *t = twins_open_unrevised(&atlas_service, NULL);
    const struct coa_atlas_content *content = t->example.start.content;
    const struct atlas_report old = {
        content->members.v[0].stable_id, {{1}}, .version = 9, .signer = {true, t->operator_.peer}};
    struct atlas_report next = {
        old.member, {{2}}, .version = 1, .signer = {true, t->stranger.peer}};

    (void)state;
    twins_revise(t);
    assert_int_equal(report_by(t, &t->members[0], &old), 0);
    for (; next.version < 3; next.version++) {
        assert_int_equal(report_by(t, &t->members[0], &next), 0);
        assert_int_equal(report_by(t, &t->members[1], &old), 0); /* it has not heard yet */
        assert_int_equal(observed_of(t, &old.member).report.v.version, next.version);
    }
    assert_true(twins_close(t));
}

static struct atlas_earlier_card earlier_by(struct twins *t, const struct mk_key *key,
                                            uint64_t version, uint32_t rotations)
{
    const struct coa_atlas_content *content = t->example.start.content;
    const struct coa_atlas_member *m = &content->members.v[0];
    struct atlas_earlier_card e = {
        {mk_member_id_of(&m->stable_id), m->stable_id, m->kind, m->role, .version = version},
        {{(uint8_t)rotations}},
        rotations};

    atlas_card_sign(&e.card, &e.atlas, key);
    return e;
}

static int carry_by(struct twins *t, const struct mk_key *key, struct atlas_earlier_card e)
{
    struct atlas_command c = {atlas_command_Carry, .u.carry = {e, key->peer}};
    struct mk_buf message = {0};

    mk_buf_put_str(&message, ATLAS_CARRY_TAG);
    mk_buf_put(&message, &t->example.start.deployment, sizeof(struct mk_id));
    mk_encode(&message, &atlas_earlier_card_type, &e);
    assert_int_equal(twins_send(t, key, &atlas_command_type, &c), MK_EREFUSED); /* unsigned */
    mk_sign(key, mk_buf_bytes(&message), &c.u.carry.signature);
    mk_buf_done(&message);
    return twins_send(t, &t->stranger, &atlas_command_type, &c);
}

/** 0: there is none. */
static uint64_t earlier_version(struct twins *t)
{
    struct mk_id cursor = {{0}};
    struct mk_bytes key, value;
    struct atlas_earlier e;

    if (!mk_map_next(twins_surfaces(t), ATLAS_EARLIER, &cursor, &key, &value))
        return 0;
    assert_int_equal(mk_decode(&e, &atlas_earlier_type, value, &t->example.arena, NULL), 0);
    return e.card.some ? e.card.v.card.version : 0;
}

static void test_an_earlier_card_is_its_operators_and_never_goes_back(void **state)
{
    struct twins *t = twins_open_unrevised(&atlas_service, NULL);
    const struct mk_key *member = &t->members[0];
    const struct atlas_earlier_card fifth = earlier_by(t, &t->operator_, 5, 2);
    struct atlas_earlier_card edited = fifth;
    struct atlas_command own = {.u.publish = fifth.card};

    (void)state;
    assert_int_equal(carry_by(t, member, fifth), MK_EREFUSED);
    twins_revise(t);
    assert_int_equal(carry_by(t, &t->operator_, fifth), MK_EREFUSED);
    assert_int_equal(carry_by(t, member, earlier_by(t, member, 5, 2)), MK_EREFUSED);
    edited.card.version++;
    assert_int_equal(carry_by(t, member, edited), MK_EREFUSED);
    assert_int_equal(earlier_version(t), 0);

    assert_int_equal(carry_by(t, member, fifth), 0);
    assert_int_equal(carry_by(t, member, earlier_by(t, &t->operator_, 4, 2)), 0);
    assert_int_equal(carry_by(t, member, earlier_by(t, &t->operator_, 9, 3)), 0);
    assert_int_equal(earlier_version(t), 5);
    assert_int_equal(carry_by(t, member, earlier_by(t, &t->operator_, 1, 1)), 0);
    assert_int_equal(earlier_version(t), 1);

    atlas_card_sign(&own.u.publish, &t->example.start.deployment, &t->operator_);
    assert_int_equal(twins_send(t, &t->stranger, &atlas_command_type, &own), 0);
    assert_int_equal(carry_by(t, member, earlier_by(t, &t->operator_, 2, 1)), 0);
    assert_int_equal(earlier_version(t), 0);
    assert_true(twins_close(t));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_no_card_is_lost_or_committed_twice),
        cmocka_unit_test(test_reports_are_the_rosters_and_never_go_back),
        cmocka_unit_test(test_versions_count_anew_after_a_hand_over),
        cmocka_unit_test(test_an_earlier_card_is_its_operators_and_never_goes_back),
        cmocka_unit_test(test_gated_cards_are_not_on_a_page),
        cmocka_unit_test(test_a_retired_atlas_stops_watching_the_members),
        cmocka_unit_test(test_a_dishonest_majority_misleads_but_cannot_sign_as_an_operator),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
