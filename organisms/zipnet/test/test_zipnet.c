/* test_zipnet.c - zipnet's rules, the cheats against them, and a game that tries to find a sender.
 */
#include "lattice/test/rules.h"
#include "zipnet/internal.h"

#define CLIENTS 7u
#define EVERYBODY 0x7fu
#define SERVERS LATTICE_PLAN_MEMBERS
#define PAYLOAD 320u
#define GAMES 200u

/* The round that a test plays; its clients are sorted by key. */
struct play {
    struct rules *r;
    struct player {
        struct mk_b32 dh;
        struct zipnet_keyring keyring;
    } clients[CLIENTS];
    struct zipnet_keyring servers[SERVERS];
    struct mk_b32 keys[CLIENTS];
    struct zipnet_round round;
    struct zipnet_frame frame;
    unsigned sender;
    uint8_t message[PAYLOAD];
};

static const char *play_join(struct play *p, unsigned peer, uint64_t slot, struct mk_b32 dh)
{
    return rules_sign(p->r, rules_key(p->r, peer),
                      &(struct zipnet_command){zipnet_command_Join, .u.join = {slot, dh}});
}

static void play_slot(struct play *p, uint64_t slot)
{
    p->round = (struct zipnet_round){slot, {p->keys, CLIENTS}};
    p->frame = zipnet_frame_of(&p->r->plan->zipnet, &p->r->deployment, &p->round);
    mk_entropy(p->r->bed->loop, p->message, PAYLOAD);
}

/* Only a member may answer, so the servers get the keys that twins have. */
static void play_seat_members(struct rules *r)
{
    struct zipnet_server *servers =
        mk_arena_copy(&r->bed->arena, r->plan->zipnet.servers.v, SERVERS * sizeof *servers);

    rules_open(r, LATTICE_ZIPNET);
    for (unsigned i = 0; i < SERVERS; i++) {
        r->plan->members[i] = r->twins->members[i];
        servers[i].peer = r->plan->peers[i] = r->twins->members[i].peer;
    }
    r->plan->zipnet.servers.v = servers;
    assert_true(twins_close(r->twins));
}

static int play_setup(void **state)
{
    struct play *p = mk_alloc(sizeof *p);

    rules_setup(state);
    p->r = *state;
    *state = p;
    p->r->plan->zipnet.max_clients = CLIENTS + 1;
    play_seat_members(p->r);
    rules_open(p->r, LATTICE_ZIPNET);
    for (unsigned i = 0; i < CLIENTS; i++) {
        mk_entropy(p->r->bed->loop, p->clients[i].keyring.secret, 32);
        mk_x25519(p->clients[i].dh.b, p->clients[i].keyring.secret, NULL);
    }
    qsort(p->clients, CLIENTS, sizeof p->clients[0], zipnet_key_order);
    for (unsigned i = 0; i < SERVERS; i++)
        memcpy(p->servers[i].secret, p->r->plan->seats[LATTICE_ZIPNET][i].secret, 32);
    rules_turn(p->r, SLOT - 1, 0);
    for (unsigned i = 0; i < CLIENTS; i++)
        assert_taken(play_join(p, i, SLOT - 1, p->keys[i] = p->clients[i].dh));
    rules_turn(p->r, SLOT, 0);
    play_slot(p, SLOT);
    return 0;
}

static int play_teardown(void **state)
{
    struct play *p = *state;

    for (unsigned i = 0; i < CLIENTS; i++)
        zipnet_keyring_done(&p->clients[i].keyring);
    for (unsigned i = 0; i < SERVERS; i++)
        zipnet_keyring_done(&p->servers[i]);
    *state = p->r;
    mk_free(p);
    return rules_teardown(state);
}

static uint8_t *play_blank(struct play *p)
{
    return mk_arena_take(&p->r->bed->arena, zipnet_sum_len(p->frame.content));
}

static struct mk_bytes play_envelope(struct play *p, unsigned client)
{
    struct mk_buf b = {0};

    zipnet_envelope_put(&b, &p->frame, &p->clients[client].keyring,
                        client == p->sender ? p->message : NULL);
    return rules_keep(p->r, &b);
}

static struct mk_bytes play_pads(struct play *p, unsigned server, unsigned present)
{
    struct mk_buf b = {0};

    zipnet_partial_put(&b, &p->frame, &p->servers[server], p->round.clients,
                       MK_BYTES(&(uint8_t){(uint8_t)present}, 1));
    return rules_keep(p->r, &b);
}

static struct zipnet_command play_aggregate(struct play *p, uint8_t present)
{
    uint8_t *sum = play_blank(p);

    for (unsigned i = 0; i < CLIENTS; i++) {
        if (present >> i & 1)
            zipnet_xor(sum, play_envelope(p, i));
    }
    return (struct zipnet_command){
        zipnet_command_Aggregate,
        .u.aggregate = {p->round.slot,
                        p->frame.round,
                        {mk_arena_copy(&p->r->bed->arena, &present, 1), 1},
                        {sum, zipnet_sum_len(p->frame.content)},
                        p->r->plan->aggregator.peer}};
}

static const char *play_fold(struct play *p, struct zipnet_command c)
{
    return rules_sign(p->r, &p->r->plan->aggregator, &c);
}

static struct zipnet_command play_unsigned_partial(struct play *p, unsigned server,
                                                   struct zipnet_command of)
{
    return (struct zipnet_command){
        zipnet_command_Partial,
        .u.partial = {
            p->round.slot,
            lattice_record_id("zipnet", &p->r->deployment, &zipnet_aggregate_type, &of.u.aggregate),
            play_pads(p, server % SERVERS, of.u.aggregate.present.p[0])}};
}

static const char *play_partial(struct play *p, unsigned server, struct zipnet_command of)
{
    struct zipnet_command c = play_unsigned_partial(p, server, of);

    return rules_sign(p->r,
                      server < SERVERS ? &p->r->plan->members[server] : &p->r->twins->stranger, &c);
}

static const struct zipnet_broadcast *play_broadcast(struct play *p, uint64_t slot)
{
    return rules_item(p->r, ZIPNET_BROADCASTS, slot);
}

static struct zipnet_broadcast play_read(struct play *p, uint8_t *sum)
{
    struct zipnet_broadcast b;

    zipnet_read(&p->frame, &b, sum, &p->r->bed->arena);
    return b;
}

/* --- cheats ----------------------------------------------------------------------------------- */

static void cheats_1_to_6_of_an_aggregator(void **state)
{
    struct play *p = *state;
    struct zipnet_command c = play_aggregate(p, EVERYBODY);

    assert_string_equal(play_fold(p, play_aggregate(p, 0x01)), "present: 1 client, 3 are needed");
    assert_string_equal(play_fold(p, play_aggregate(p, 0x07)), "present: fewer than half");
    assert_string_equal(play_fold(p, play_aggregate(p, 0xff)), "present: not of this round");
    assert_string_equal(rules_send(p->r, &c, NULL, 0), "signature: not this peer's");
    assert_string_equal(rules_sign(p->r, rules_key(p->r, 0), &c), "peer: no aggregator");
    c.u.aggregate.sum.n--;
    assert_string_equal(play_fold(p, c), "sum: 2687 bytes, 2688 are due");
    c.u.aggregate.round.b[0] ^= 1;
    assert_string_equal(play_fold(p, c), "aggregate: of another round");
    c.u.aggregate.slot = SLOT - 1;
    assert_string_equal(play_fold(p, c), "slot: 1233 is over");
    assert_int_equal(p->r->twins->outcome.status, -MK_ESTALE);
    assert_taken(play_fold(p, play_aggregate(p, 0x0f)));
    assert_string_equal(play_fold(p, play_aggregate(p, 0x1f)), "aggregate: the slot has one");
    rules_turn(p->r, SLOT, 1);
    assert_int_equal(play_broadcast(p, SLOT)->cause.tag, lattice_cause_Late);
}

static void cheats_7_and_8_of_a_server(void **state)
{
    struct play *p = *state;
    const struct zipnet_command set = play_aggregate(p, 0x3f);
    struct zipnet_command forged = play_unsigned_partial(p, 0, set);

    assert_string_equal(play_partial(p, 0, set), "partial: there is no aggregate");
    assert_taken(play_fold(p, set));
    forged.u.partial.peer = p->r->plan->members[0].peer;
    assert_string_equal(rules_send(p->r, &forged, NULL, 0), "signature: not this peer's");
    assert_string_equal(play_partial(p, 0, play_aggregate(p, 0x3e)),
                        "partial: of another aggregate");
    assert_string_equal(play_partial(p, SERVERS, set), "peer: no server");
    assert_taken(play_partial(p, 0, set));
    assert_string_equal(play_partial(p, 0, set), "partial: this server has spoken");
    assert_taken(play_partial(p, 2, set));
    assert_null(play_broadcast(p, SLOT));
    assert_taken(play_partial(p, 1, set));
    assert_true(zipnet_broadcast_has(play_broadcast(p, SLOT), MK_BYTES(p->message, PAYLOAD)));
    assert_int_equal(play_broadcast(p, SLOT)->lost, 0);
}

static const char *play_moved(struct play *p, const struct mk_key *by, unsigned seat,
                              struct zipnet_command of)
{
    const struct zipnet_partial x = play_unsigned_partial(p, seat + SERVERS - 1, of).u.partial;

    return rules_sign(
        p->r, by,
        &(struct zipnet_command){zipnet_command_Moved,
                                 .u.moved = {x.slot, x.aggregate, (uint8_t)seat, x.sum}});
}

static void cheat_44_only_a_new_member_answers_for_a_server_that_has_left(void **state)
{
    struct play *p = *state;
    const struct mk_key *newcomer = &p->r->twins->stranger;
    const struct zipnet_command set = play_aggregate(p, EVERYBODY);

    assert_taken(play_fold(p, set));
    assert_string_equal(play_moved(p, newcomer, SERVERS, set), "peer: no server");
    twins_remove(p->r->twins);
    assert_string_equal(play_partial(p, SERVERS - 1, set), "peer: no server");
    assert_string_equal(play_moved(p, rules_key(p->r, 0), SERVERS, set), "peer: no server");
    assert_string_equal(play_moved(p, &p->r->plan->members[0], SERVERS, set), "peer: no server");
    assert_string_equal(play_moved(p, newcomer, 0, set), "peer: no server");
    assert_string_equal(play_moved(p, newcomer, 1, set), "peer: no server");
    assert_string_equal(play_moved(p, newcomer, SERVERS + 1, set), "peer: no server");
    assert_taken(play_moved(p, newcomer, SERVERS, set));
    assert_string_equal(play_moved(p, newcomer, SERVERS, set), "partial: this server has spoken");
    assert_taken(play_partial(p, 0, set));
    assert_taken(play_partial(p, 1, set));
    assert_true(zipnet_broadcast_has(play_broadcast(p, SLOT), MK_BYTES(p->message, PAYLOAD)));
}

static void cheat_10_a_round_of_its_own_gives_noise(void **state)
{
    struct play *p = *state;
    struct zipnet_command set = play_aggregate(p, EVERYBODY);
    const struct zipnet_frame real = p->frame;
    uint8_t *sum = play_blank(p);

    zipnet_xor(sum, play_aggregate(p, EVERYBODY - 1).u.aggregate.sum);
    p->frame =
        zipnet_frame_of(real.content, &real.deployment, &(struct zipnet_round){SLOT, {p->keys, 3}});
    zipnet_xor(sum, play_envelope(p, 0));
    p->frame = real;
    set.u.aggregate.sum.p = sum;
    assert_taken(play_fold(p, set));
    for (unsigned i = 0; i < SERVERS; i++)
        assert_taken(play_partial(p, i, set));
    assert_int_equal(play_broadcast(p, SLOT)->items.n, 0);
    assert_int_equal(play_broadcast(p, SLOT)->lost, real.content->places);
}

static void cheats_12_and_13_of_joining(void **state)
{
    struct play *p = *state;
    struct zipnet_command leave = {zipnet_command_Leave, .u.leave = {p->keys[0]}};

    assert_string_equal(play_join(p, 8, SLOT, (struct mk_b32){{1}}), "dh: of small order");
    assert_string_equal(play_join(p, 8, SLOT, p->keys[0]), "dh: another client has it");
    assert_string_equal(play_join(p, 8, SLOT + 1, (struct mk_b32){{9}}),
                        "slot: 1235 has not begun");
    assert_string_equal(play_join(p, 8, 1, (struct mk_b32){{9}}), "slot: 1 is over");
    assert_taken(play_join(p, 8, SLOT, (struct mk_b32){{9}}));
    assert_taken(rules_sign(p->r, rules_key(p->r, 1), &leave)); /* not its key: nobody leaves */
    assert_string_equal(play_join(p, 9, SLOT, (struct mk_b32){{10}}),
                        "dh: all 8 places for clients are taken");
    assert_taken(rules_sign(p->r, rules_key(p->r, 0), &leave));
    assert_string_equal(play_join(p, 0, SLOT - 1, p->keys[0]),
                        "slot: this peer has joined in 1233");
    assert_taken(play_join(p, 9, SLOT, (struct mk_b32){{10}}));

    rules_turn(p->r, SLOT + ZIPNET_JOIN_SLOTS, 0);
    assert_int_equal(play_broadcast(p, SLOT)->cause.tag, lattice_cause_Overtaken);
    assert_int_equal(play_broadcast(p, SLOT + ZIPNET_JOIN_SLOTS)->cause.tag, lattice_cause_TooFew);
    assert_int_equal(mk_map_count(twins_surfaces(p->r->twins), ZIPNET_CLIENTS), 2);
}

static void play_put(struct play *p, uint8_t *sum, unsigned place, const uint8_t *message)
{
    const struct mk_b16 tag = zipnet_tag(&p->frame, message);

    sum += place * (PAYLOAD + ZIPNET_TAG_LEN);
    zipnet_xor(sum, MK_BYTES(message, PAYLOAD));
    zipnet_xor(sum + PAYLOAD, MK_ID_BYTES(&tag));
}

static void cheat_14_a_message_without_its_copies_spoils_one_place(void **state)
{
    struct play *p = *state;

    for (unsigned game = 0; game < GAMES; game++) {
        unsigned honest[ZIPNET_COPIES_MAX], lying[ZIPNET_COPIES_MAX];
        const unsigned copies = zipnet_places(&p->frame, honest, p->message);
        uint8_t *sum = play_blank(p), lie[PAYLOAD] = {(uint8_t)game};
        struct zipnet_broadcast b;

        for (unsigned i = 0; i < copies; i++)
            play_put(p, sum, honest[i], p->message);
        zipnet_places(&p->frame, lying, lie);
        play_put(p, sum, lying[0], lie);
        b = play_read(p, sum);
        assert_int_equal(zipnet_broadcast_has(&b, MK_BYTES(p->message, PAYLOAD)),
                         copies > 1 || honest[0] != lying[0]);
        play_slot(p, SLOT + game);
    }
}

static void cheat_15_one_member_turns_nothing(void **state)
{
    struct play *p = *state;
    const struct twins *t = p->r->twins;

    assert_taken(rules_turn_by(p->r, &t->members[2], UINT64_MAX, 1));
    assert_string_equal(rules_turn_by(p->r, &t->stranger, UINT64_MAX, 1), "peer: no member");
    assert_null(play_broadcast(p, SLOT));
    assert_taken(rules_turn_by(p->r, &t->members[0], SLOT, 1));
    assert_int_equal(play_broadcast(p, SLOT)->cause.tag, lattice_cause_NoInput);
    assert_null(play_broadcast(p, UINT64_MAX));
}

/* --- anonymity -------------------------------------------------------------------------------- */

/* Client 0 or client 1 sends. The adversary has the aggregator, the other five clients, servers 0
 * and 1, every envelope, the honest server's partial, the message, and the round before. */

enum help { HELP_NONE, HELP_THIRD_KEY, HELP_SECOND_SET };

/** A suspect's envelope without every pad that the adversary can compute. */
static uint8_t *game_strip(struct play *p, unsigned suspect, enum help help)
{
    uint8_t *rest = play_blank(p);

    zipnet_xor(rest, play_envelope(p, suspect));
    for (unsigned server = 0; server < (help == HELP_THIRD_KEY ? 3u : 2u); server++)
        zipnet_xor(rest, play_pads(p, server, 1u << suspect));
    if (help == HELP_SECOND_SET) {
        zipnet_xor(rest, play_pads(p, 2, EVERYBODY));
        zipnet_xor(rest, play_pads(p, 2, EVERYBODY & ~(1u << suspect)));
    }
    return rest;
}

enum { BY_READING, BY_LIKENESS, BY_WEIGHT, BY_LAST_ROUND, BY_PARTIAL, BY_NEXT_PLACE, STRATEGIES };

static size_t game_likeness(const uint8_t *cell, const uint8_t *mask, const uint8_t *message)
{
    size_t same = 0;

    for (size_t i = 0; i < PAYLOAD; i++)
        same += (size_t)__builtin_popcount((uint8_t)~(cell[i] ^ mask[i] ^ message[i]));
    return same;
}

/** How much the suspect looks like the sender, by each strategy. */
static void game_score(struct play *p, size_t ret[STRATEGIES], uint8_t *rest, const uint8_t *before)
{
    const size_t len = zipnet_sum_len(p->frame.content), cell = PAYLOAD + ZIPNET_TAG_LEN;
    unsigned places[ZIPNET_COPIES_MAX];
    size_t at;

    zipnet_places(&p->frame, places, p->message);
    at = places[0] * cell;
    ret[BY_LIKENESS] = game_likeness(rest + at, play_blank(p), p->message);
    ret[BY_WEIGHT] = lattice_bit_count(MK_BYTES(rest, len));
    ret[BY_LAST_ROUND] = game_likeness(rest + at, before + at, p->message);
    /* The partial less the corrupt clients' pads is the sum of the two suspects' pads. */
    ret[BY_PARTIAL] = game_likeness(rest + at, play_pads(p, 2, 0x03).p + at, p->message);
    ret[BY_NEXT_PLACE] = game_likeness(rest + at, rest + (at + cell) % len, p->message);
    ret[BY_READING] = play_read(p, rest).items.n;
}

static void game_play(struct play *p, unsigned wins[STRATEGIES], unsigned games, enum help help)
{
    const uint8_t *before[2] = {play_blank(p), play_blank(p)};

    memset(wins, 0, STRATEGIES * sizeof *wins);
    for (unsigned game = 0; game < games; game++) {
        size_t scores[2][STRATEGIES];

        play_slot(p, SLOT + game);
        p->sender = (unsigned)world_workload(p->r->bed->w, 2);
        for (unsigned suspect = 0; suspect < 2; suspect++) {
            uint8_t *rest = game_strip(p, suspect, help);

            game_score(p, scores[suspect], rest, before[suspect]);
            before[suspect] = rest;
        }
        for (unsigned s = 0; s < STRATEGIES; s++)
            wins[s] += (scores[1][s] > scores[0][s]) == p->sender;
    }
}

static void two_corrupt_servers_do_not_find_the_sender(void **state)
{
    const unsigned margin = 28, control_games = 20; /* four standard deviations of GAMES coins */
    unsigned wins[STRATEGIES];

    game_play(*state, wins, GAMES, HELP_NONE);
    for (unsigned s = 0; s < STRATEGIES; s++)
        assert_in_range(wins[s], GAMES / 2 - margin, GAMES / 2 + margin);
    for (enum help help = HELP_THIRD_KEY; help <= HELP_SECOND_SET; help++) {
        game_play(*state, wins, control_games, help);
        for (unsigned s = BY_READING; s <= BY_WEIGHT; s++)
            assert_int_equal(wins[s], control_games);
    }
}

#define play_test(f) cmocka_unit_test_setup_teardown(f, play_setup, play_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        play_test(cheats_1_to_6_of_an_aggregator),
        play_test(cheats_7_and_8_of_a_server),
        play_test(cheat_10_a_round_of_its_own_gives_noise),
        play_test(cheats_12_and_13_of_joining),
        play_test(cheat_14_a_message_without_its_copies_spoils_one_place),
        play_test(cheat_15_one_member_turns_nothing),
        play_test(cheat_44_only_a_new_member_answers_for_a_server_that_has_left),
        play_test(two_corrupt_servers_do_not_find_the_sender),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
