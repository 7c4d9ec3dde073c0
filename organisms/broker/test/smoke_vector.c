/* smoke_vector.c - `broker.smoke` of agents.json: how many slots the smoke test's prompts take.
 *
 * The file's dice choose each message's places, while zipnet derives them from the message. So
 * messages with those places are searched for, and zipnet's own reader says which get through. */
#include "span/test/observers/vectors.h"

#include "../../../test/sim/prng.h"
#include "zipnet/round.h"

enum { REQUESTS = 1000, CLIENTS = 25, PLACES = 60, COPIES = 3, SEED = 46, RUNS = 100 };
enum {
    CELL = sizeof(uint32_t) + ZIPNET_TAG_LEN,
    ALIKE_MAX = 2 /* messages of one set of places */
};

static const struct zipnet_content content = {
    .places = PLACES, .payload = sizeof(uint32_t), .copies = COPIES};
static const struct zipnet_frame frame = {&content};

struct run {
    unsigned slots, sealed_again;
    unsigned waits[REQUESTS], n_waits; /* in slots, ascending */
};

/* Where the messages are kept whose places are the bits of that mask. */
static uint32_t *smoke_shelf(uint64_t mask)
{
    static uint32_t shelves[(PLACES + 1) * (PLACES + 1) * (PLACES + 1)][ALIKE_MAX];
    size_t at = 0;

    for (; mask != 0; mask &= mask - 1)
        at = at * (PLACES + 1) + (size_t)__builtin_ctzll(mask) + 1;
    return shelves[at];
}

static uint32_t smoke_find_message(uint64_t wanted, unsigned which)
{
    static uint32_t tried;

    while (smoke_shelf(wanted)[which] == 0) {
        unsigned places[ZIPNET_COPIES_MAX];
        uint64_t mask = 0;
        uint32_t *shelf;

        tried++;
        for (unsigned i = zipnet_places(&frame, places, (const uint8_t *)&tried); i-- > 0;)
            mask |= 1ull << places[i];
        shelf = smoke_shelf(mask);
        shelf[shelf[0] != 0] = tried;
    }
    return smoke_shelf(wanted)[which];
}

/* Adds a message to the sum, other than those that were sent. */
static uint32_t smoke_send(uint8_t *sum, struct prng *dice, const uint32_t sent[CLIENTS])
{
    struct mk_b16 tag;
    uint64_t mask = 0;
    uint32_t message;

    for (unsigned i = 0; i < COPIES; i++)
        mask |= 1ull << (unsigned)((mk_u128_d)prng_next(dice) * PLACES >> 64);
    message = smoke_find_message(mask, 0);
    for (unsigned i = 0; i < CLIENTS; i++)
        if (sent[i] == message)
            message = smoke_find_message(mask, 1);
    tag = zipnet_tag(&frame, (const uint8_t *)&message);
    for (; mask != 0; mask &= mask - 1) {
        uint8_t *cell = sum + __builtin_ctzll(mask) * CELL;

        zipnet_xor(cell, MK_BYTES(&message, sizeof message));
        zipnet_xor(cell + sizeof message, MK_BYTES(tag.b, sizeof tag.b));
    }
    return message;
}

static void smoke_note_wait(struct run *r, unsigned wait)
{
    unsigned at = r->n_waits++;

    for (; at > 0 && r->waits[at - 1] > wait; at--)
        r->waits[at] = r->waits[at - 1];
    r->waits[at] = wait;
}

static struct run smoke_run(struct prng dice, struct mk_arena *arena)
{
    unsigned answered[CLIENTS] = {0}, since[CLIENTS] = {0};
    struct run r = {0};

    while (r.n_waits < REQUESTS && r.slots++ < REQUESTS) {
        uint8_t sum[PLACES * CELL] = {0};
        uint32_t sent[CLIENTS] = {0};
        struct zipnet_broadcast heard;

        for (unsigned i = 0; i < CLIENTS; i++)
            if (answered[i] < REQUESTS / CLIENTS)
                sent[i] = smoke_send(sum, &dice, sent);
        zipnet_read(&frame, &heard, sum, arena);
        for (unsigned i = 0; i < CLIENTS; i++) {
            if (zipnet_broadcast_has(&heard, MK_BYTES(&sent[i], sizeof sent[i]))) {
                smoke_note_wait(&r, r.slots - since[i]);
                since[i] = r.slots;
                answered[i]++;
            } else if (sent[i] != 0) {
                r.sealed_again++;
            }
        }
    }
    return r;
}

static void smoke_vector(struct judge *j, json_t *c)
{
    struct run r = smoke_run((struct prng){SEED}, judge_arena(j));
    const unsigned waits[] = {r.waits[REQUESTS / 2], r.waits[REQUESTS * 99 / 100],
                              r.waits[REQUESTS - 1]};
    json_t *hundred = judge_at(j, c, "a hundred runs");
    unsigned slots[] = {REQUESTS, 0}, sealed_again = 0;

    judge_same_integer(j, c, "slots", r.slots);
    judge_same_integer(j, c, "sealed_again", r.sealed_again);
    vectors_same(j, c, "waits_p50_p99_max", waits, sizeof waits / sizeof waits[0]);
    for (unsigned seed = 0; seed < RUNS; seed++) {
        r = smoke_run((struct prng){seed}, judge_arena(j));
        slots[0] = r.slots < slots[0] ? r.slots : slots[0];
        slots[1] = r.slots > slots[1] ? r.slots : slots[1];
        sealed_again = r.sealed_again > sealed_again ? r.sealed_again : sealed_again;
    }
    vectors_same(j, hundred, "slots", slots, sizeof slots / sizeof slots[0]);
    judge_same_integer(j, hundred, "sealed_again", sealed_again);
}
JUDGE_SECTION("broker.smoke", NULL, smoke_vector)
