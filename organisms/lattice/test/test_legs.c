/* test_legs.c - how offer, atelier and tally treat routed legs. */
#include "chain.h"
#include "rules.h"

#include "tally/signatures.h"

#include <mosaik/deployment.h>
#include <mosaik/text.h>

#define TX(account, ...) chain_sign(r->bed, account, (struct evm_tx){__VA_ARGS__})
#define MEMBER(i) (&r->twins->members[i])
enum { OPEN, CLOSE };

static const struct mk_id lattice = {{0xb1}};
static const struct evm_address escrow = {{0xe5}};
static struct offer_router routers[2];

static void plan_routers(struct rules *r, unsigned n)
{
    chain_plan(r->plan);
    for (unsigned i = 0; i < n; i++)
        routers[i] = (struct offer_router){{{0xc0, (uint8_t)i}}, r->plan->operator_.peer};
    r->plan->offer.routers = (struct offer_routers){routers, n};
    r->plan->offer.lattice = (struct mk_opt_id){true, lattice};
    r->plan->atelier.escrow = (struct lattice_opt_address){true, escrow};
}

static struct lattice_leg leg(unsigned user, struct mk_bytes tx)
{
    return (struct lattice_leg){
        tx, UINT64_MAX, {{{(uint8_t)user}}, chain_account(user).address, {{0xa1}}, 77, 2}};
}

/* --- offer ------------------------------------------------------------------------------------ */

static struct mk_exhibit route(struct rules *r, unsigned router, uint64_t index,
                               struct lattice_route x)
{
    const struct lattice_source source = {{{0xc0, (uint8_t)router}}, {{0xd0, (uint8_t)router}}};

    if (x.target.b[0] == 0)
        x.target = mk_member_id_of(&lattice);
    return rules_commit(r, &source, &lattice_route_evidence, index, &x);
}

static const char *take_route(struct rules *r, struct mk_exhibit e)
{
    return rules_send(r, &(struct offer_command){offer_command_Route, .u.route = {e}}, NULL, 0);
}

static void assert_begins(const char *text, const char *start)
{
    if (strncmp(text, start, strlen(start)) != 0)
        fail_msg("wanted \"%s\", got \"%s\"", start, text);
}

static void a_forged_route_is_refused(void **state)
{
    struct rules *r = *state;
    struct lattice_leg legs[] = {leg(2, TX(2, .nonce = 0)), leg(3, TX(3, .nonce = 0))};
    const struct lattice_route honest = {SLOT, .legs = {legs, 2}};
    const struct offer_routed *routed;
    struct mk_exhibit e;

    plan_routers(r, 1);
    legs[1].fill_deadline = lattice_time_ms(&r->plan->zipnet.clock, SLOT, 1);
    rules_open(r, LATTICE_OFFER);
    assert_string_equal(take_route(r, route(r, 0, 1, honest)), "slot: 1234 has not begun");
    rules_turn(r, SLOT, OPEN);
    assert_string_equal(take_route(r, route(r, 1, 1, honest)), "route: by none of `routers`");
    e = route(r, 0, 1, honest);
    mk_deployment_sign(&e.record.v, rules_key(r, 1));
    assert_begins(take_route(r, e), "route: it is not resolved");
    e = route(r, 0, 1, honest);
    e.payload = route(r, 0, 1, (struct lattice_route){SLOT, .legs = {legs, 1}}).payload;
    assert_begins(take_route(r, e), "route: it is not resolved");
    e = route(r, 0, 1, (struct lattice_route){SLOT - 1});
    e.pointer.clock = SLOT;
    assert_begins(take_route(r, e), "route: it is not resolved");
    assert_string_equal(take_route(r, route(r, 0, 2, (struct lattice_route){SLOT, {{0xb2}}})),
                        "route: not to this lattice");
    assert_null(rules_item(r, OFFER_ROUTED, SLOT));

    e = route(r, 0, 3, honest);
    assert_taken(take_route(r, e));
    routed = rules_item(r, OFFER_ROUTED, SLOT);
    assert_true(routed->legs.n == 1 && mk_bytes_eq(routed->legs.v[0].tx, legs[0].tx));
    assert_true(routed->routes.n == 1 && mk_id_eq(&routed->routes.v[0].commit, &e.pointer.commit));
    assert_string_equal(take_route(r, e), "route: slot 1234 takes no more of this router");
    rules_turn(r, SLOT, CLOSE);
    assert_int_equal(mk_surface_index(twins_surfaces(r->twins), OFFER_ROUTED), 1);
}

static void the_auction_waits_for_no_router_and_routers_share_the_room(void **state)
{
    static const uint8_t bulk[LATTICE_LEGS_BYTES_MAX / 4];
    struct rules *r = *state;
    const struct lattice_leg big = leg(2, MK_BYTES(bulk, sizeof bulk)),
                             legs[] = {big, big, big, big};
    const struct lattice_leg small = leg(3, MK_BYTES("x", 1));
    const struct offer_routed *routed;

    plan_routers(r, 2);
    rules_open(r, LATTICE_OFFER);
    rules_turn(r, SLOT, OPEN);
    assert_taken(take_route(r, route(r, 0, 1, (struct lattice_route){SLOT, .legs = {legs, 4}})));
    assert_null(rules_item(r, OFFER_ROUTED, SLOT));
    rules_turn(r, SLOT, CLOSE);
    routed = rules_item(r, OFFER_ROUTED, SLOT);
    assert_true(routed->routes.n == 1 && routed->legs.n == 4);
    assert_non_null(rules_item(r, OFFER_OUTCOMES, SLOT));
    assert_string_equal(take_route(r, route(r, 1, 1, (struct lattice_route){SLOT})),
                        "slot: 1234 is over");

    rules_turn(r, SLOT + 1, OPEN);
    assert_taken(
        take_route(r, route(r, 0, 2, (struct lattice_route){SLOT + 1, .legs = {legs, 4}})));
    assert_taken(
        take_route(r, route(r, 1, 2, (struct lattice_route){SLOT + 1, .legs = {&small, 1}})));
    routed = rules_item(r, OFFER_ROUTED, SLOT + 1);
    assert_true(routed->legs.n == 4 && routed->legs.v[1].tx.n == 1);
}

static void without_routers_and_before_revision_1_nothing_changes(void **state)
{
    struct rules *r = *state;
    struct mk_type released = offer_content_type;
    struct mk_buf text = {0};

    released.n_fields -= OFFER_CONTENT_ADDED;
    assert_true(mk_bytes_eq(r->plan->configs[LATTICE_OFFER].content,
                            mk_encode_in(&r->bed->arena, &released, &r->plan->offer)));
    plan_routers(r, 1);
    rules_open(r, LATTICE_OFFER);
    assert_true(twins_close(r->twins));
    lattice_plan_print(r->plan, &text, LATTICE_OFFER);
    r->twins = twins_open_unrevised(r->service, mk_arena_keep(&r->bed->arena, &text).p);
    rules_turn(r, SLOT, OPEN);
    assert_non_null(
        strstr(take_route(r, route(r, 0, 1, (struct lattice_route){SLOT})), "unknown variant"));
    twins_revise(r->twins);
    assert_taken(take_route(r, route(r, 0, 1, (struct lattice_route){SLOT})));
}

/* --- atelier ---------------------------------------------------------------------------------- */

static const char *take_input(struct rules *r, const struct lattice_source *s,
                              const struct mk_evidence_surface *surface, const void *value)
{
    const struct mk_exhibit e = rules_commit(r, s, surface, *(const uint64_t *)value, value);

    return rules_send(r, &(struct atelier_command){atelier_command_Take, .u.take = {e.pointer}}, &e,
                      1);
}

static const char *built(struct rules *r, unsigned member, uint64_t slot, uint8_t kept)
{
    return rules_sign(
        r, MEMBER(member),
        &(struct atelier_command){atelier_command_Built, .u.built = {slot, .kept = {&kept, 1}}});
}

static void legs_are_orders_whose_refund_nobody_can_redirect(void **state)
{
    struct rules *r = *state;
    const struct atelier_content *content = &r->plan->atelier;
    const struct lattice_opt_address thief = {true, {{0x66}}};
    const struct lattice_leg legs[] = {leg(2, TX(2, .max_priority_fee = 3)),
                                       leg(3, TX(3, .max_priority_fee = 1)),
                                       leg(9, TX(4, .nonce = 0)), leg(5, TX(5, .chain_id = 2))};
    const struct unseal_order orders[] = {{legs[0].tx, thief},
                                          {TX(6, .max_priority_fee = 2), {true, escrow}}};
    const struct evm_address sixth = chain_account(6).address;
    const struct atelier_included *included;
    const struct atelier_candidate *c;

    plan_routers(r, 1);
    rules_open(r, LATTICE_ATELIER);
    assert_taken(take_input(r, &content->unseal, &unseal_evidence,
                            &(struct unseal_pool){SLOT, .orders = {orders, 2}}));
    assert_taken(take_input(r, &content->offer, &offer_evidence, &(struct offer_outcome){SLOT}));
    assert_string_equal(built(r, 0, SLOT, 0x3), "built: the list is not fixed");
    assert_taken(take_input(r, &content->offer, &offer_routed_evidence,
                            &(struct offer_routed){SLOT, .legs = {legs, 4}}));
    assert_string_equal(built(r, 0, SLOT, 0xf), "kept: not of a list of 3");
    assert_taken(built(r, 0, SLOT, 0x3));
    assert_taken(built(r, 1, SLOT, 0x3));
    c = rules_item(r, ATELIER_CANDIDATES, SLOT);
    assert_true(c->orders.n == 2 && evm_address_eq(&c->orders.v[0].refund, &escrow) &&
                evm_address_eq(&c->orders.v[1].refund, &sixth));
    included = rules_item(r, ATELIER_LEGS, SLOT);
    assert_true(included->legs.n == 1 && evm_word_eq(&included->legs.v[0].tx, &c->orders.v[0].tx));
    assert_int_equal(included->legs.v[0].origin.slot, 77);

    /* Legs that have not come by inputs_ms hold up no block. */
    assert_taken(take_input(r, &content->unseal, &unseal_evidence,
                            &(struct unseal_pool){SLOT + 1, .orders = {orders, 1}}));
    rules_turn(r, SLOT + 1, 0);
    assert_string_equal(
        take_input(r, &content->offer, &offer_routed_evidence, &(struct offer_routed){SLOT + 1}),
        "input: the list is fixed");
    assert_taken(built(r, 0, SLOT + 1, 0x1));
    assert_taken(built(r, 1, SLOT + 1, 0x1));
    assert_non_null(rules_item(r, ATELIER_BLOCKS, SLOT + 1));
    assert_null(rules_item(r, ATELIER_LEGS, SLOT + 1));
}

/* --- tally ------------------------------------------------------------------------------------ */

static const char *attest(struct rules *r, unsigned seat, struct evm_word refund,
                          unsigned release_seat, struct evm_word release)
{
    const struct lattice_seat *seats = r->plan->seats[LATTICE_TALLY];
    struct tally_command c = {tally_command_AttestLegs, .u.attest_legs = {SLOT}};

    mk_evm_sign(c.u.attest_legs.signature.b, seats[seat].secret, refund.b);
    mk_evm_sign(c.u.attest_legs.release.b, seats[release_seat].secret, release.b);
    return rules_send(r, &c, NULL, 0);
}

static void take_with_legs(struct rules *r, const struct atelier_candidate *c,
                           struct atelier_legs legs)
{
    const struct tally_content *content = &r->plan->tally;
    struct mk_exhibit e[3] = {rules_commit(r, &content->atelier, &atelier_evidence, 1, c)};
    struct tally_command take = {tally_command_TakeLegs};

    e[1] = rules_commit(r, &content->relay, &relay_evidence, 1,
                        &(struct relay_accepted){SLOT, e[0].pointer});
    assert_begins(rules_send(r,
                             &(struct tally_command){tally_command_Take,
                                                     .u.take = {e[0].pointer, e[1].pointer}},
                             e, 2),
                  "candidate: one that pays the escrow");
    for (uint64_t slot = SLOT - 1; slot <= SLOT; slot++) {
        e[2] = rules_commit(r, &content->atelier, &atelier_legs_evidence, slot,
                            &(struct atelier_included){slot, legs});
        take.u.take_legs = (struct tally_take_legs){e[0].pointer, e[1].pointer, e[2].pointer};
        assert_string_equal(rules_send(r, &take, e, 3),
                            slot == SLOT ? "" : "legs: not of this candidate");
    }
}

static void the_refunds_of_legs_go_to_the_escrow_and_name_their_origin(void **state)
{
    struct rules *r = *state;
    const struct atelier_order orders[] = {{{{1}}, escrow}, {{{2}}, {{0x22}}}, {{{3}}, escrow}};
    const struct atelier_leg legs[] = {{{{1}}, leg(2, MK_BYTES("", 0)).origin},
                                       {{{3}}, leg(3, MK_BYTES("", 0)).origin}};
    const struct tally_credit credits[] = {{{{1}}, 10, legs[0].origin},
                                           {{{3}}, 30, legs[1].origin}};
    const evm_wei fees[] = {1, 2, 3};
    struct tally_release due = {SLOT, 1, escrow, .credits = {credits, 2}};
    const struct tally_release *release;
    const struct tally_refund *refund;
    struct tally_command plain = {tally_command_Attest, .u.attest = {SLOT}};
    struct evm_word digest;

    plan_routers(r, 1);
    rules_open(r, LATTICE_TALLY);
    take_with_legs(
        r, &(struct atelier_candidate){SLOT, .orders = {orders, 3}, .flow = 60, .earned = 60},
        (struct atelier_legs){legs, 2});
    for (unsigned i = 0; i < 2; i++)
        assert_taken(
            rules_sign(r, MEMBER(i),
                       &(struct tally_command){tally_command_Seen,
                                               .u.seen = {SLOT, .earned = 60, .fees = {fees, 3}}}));
    refund = rules_item(r, TALLY_REFUNDS, SLOT);
    assert_true(refund->payments.n == 2 && refund->payments.v[0].amount == 20 &&
                !tally_pays_escrow(&refund->payments.v[0]));
    assert_true(refund->payments.v[1].amount == 40 && tally_pays_escrow(&refund->payments.v[1]) &&
                evm_address_eq(&refund->payments.v[1].to, &escrow));

    due.refund = tally_refund_digest(&r->plan->tally, refund);
    digest = tally_release_digest(&due);
    mk_evm_sign(plain.u.attest.signature.b, r->plan->seats[LATTICE_TALLY][0].secret, due.refund.b);
    assert_begins(rules_send(r, &plain, NULL, 0), "attest: a slot with legs");
    assert_begins(attest(r, 0, due.refund, 1, digest), "release: not signed");
    assert_begins(attest(r, 0, due.refund, 0, due.refund), "release: not signed");
    assert_taken(attest(r, 2, due.refund, 2, digest));
    assert_null(rules_item(r, TALLY_CREDITS, SLOT));
    assert_taken(attest(r, 0, due.refund, 0, digest));
    assert_non_null(rules_item(r, TALLY_ATTESTATIONS, SLOT));
    release = rules_item(r, TALLY_CREDITS, SLOT);
    assert_true(release->credits.v[1].amount == 30 &&
                release->credits.v[1].origin.member.b[0] == 0xa1 && release->signatures.n == 2);
    assert_true(0 <
                tally_signature_bit(r->plan->tally.signers, &digest, &release->signatures.v[0]));
    assert_true(tally_signature_bit(r->plan->tally.signers, &digest, &release->signatures.v[0]) <
                tally_signature_bit(r->plan->tally.signers, &digest, &release->signatures.v[1]));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        rules_test(a_forged_route_is_refused),
        rules_test(the_auction_waits_for_no_router_and_routers_share_the_room),
        rules_test(without_routers_and_before_revision_1_nothing_changes),
        rules_test(legs_are_orders_whose_refund_nobody_can_redirect),
        rules_test(the_refunds_of_legs_go_to_the_escrow_and_name_their_origin),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
