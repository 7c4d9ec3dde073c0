/* commands.c - `coalition randomness ...`. */
#include "randomness/internal.h"

#include <inttypes.h>
#include <string.h>

static int command_bind(struct coa_tool *t, struct mk_bond **ret)
{
    return coa_tool_bond(t, coa_tool_word(t, "COALITION", 0), "randomness", ret);
}

static struct mk_id command_module(const struct mk_bond *bond)
{
    struct mk_bond_status bound;

    mk_bond_status(bond, &bound);
    return bound.deployment;
}

static int command_position(struct coa_tool *t, struct mk_bond *bond,
                            struct randomness_position *ret)
{
    struct mk_fault fault;

    return coa_tool_fail(t, randomness_position_wait(bond, ret, coa_tool_left_ms(t), &fault),
                         &fault);
}

static int command_status(struct coa_tool *t)
{
    struct randomness_position at;
    struct mk_bond *bond;
    int status = command_bind(t, &bond);

    if (status == 0)
        status = command_position(t, bond, &at);
    if (status == 0)
        coa_tool_say(t, &randomness_position_type, &at);
    return status;
}

static void command_say_tick(struct coa_tool *t, const struct randomness_tick *tick)
{
    if (t->json)
        coa_tool_say(t, &randomness_tick_type, tick);
    else
        coa_tool_print(t, "round %" PRIu64 ", value %s, provider %s", tick->round,
                       MK_HEX(&tick->value), MK_HEX(&tick->provider));
}

static int command_show_tick(struct coa_tool *t, const void *arg, uint64_t index, const void *tick,
                             struct mk_fault *reterr)
{
    (void)arg;
    (void)index;
    (void)reterr;
    command_say_tick(t, tick);
    return 0;
}

static int command_tail(struct coa_tool *t)
{
    struct coa_tool_tail tail = {&randomness_surfaces[RANDOMNESS_BEACON], command_show_tick};
    struct mk_bond *bond = NULL;
    int status = coa_tool_value(t, "--count", 0, &mk_u64_type, &tail.count);

    if (tail.count == 0)
        tail.count = UINT64_MAX;
    if (status == 0)
        status = command_bind(t, &bond);
    return status != 0 ? status : coa_tool_tail(t, bond, &tail);
}

/* The tick of the round that this argument names, else of the open round. */
static int command_tick(struct coa_tool *t, struct randomness_tick *ret, struct mk_id *ret_module,
                        const char *argument)
{
    struct randomness_position at = {0};
    struct mk_fault fault;
    struct mk_bond *bond;
    int status = coa_tool_value(t, argument, 0, &mk_u64_type, &at.round);

    if (status == 0)
        status = command_bind(t, &bond);
    if (status == 0 && !coa_tool_has(t, argument))
        status = command_position(t, bond, &at);
    if (status != 0)
        return status;
    *ret_module = command_module(bond);
    return coa_tool_fail(
        t, randomness_tick_wait(bond, ret, at.round, coa_tool_left_ms(t), &t->arena, &fault),
        &fault);
}

static int command_get(struct coa_tool *t)
{
    struct randomness_tick tick;
    struct mk_id module;
    int status = command_tick(t, &tick, &module, "ROUND");

    if (status == 0)
        command_say_tick(t, &tick);
    return status;
}

MK_OPTION_DECLARE(randomness_opt_number, mk_u64)
MK_OPTION_DEFINE(randomness_opt_number, mk_u64)
#define COMMAND_DRAW_TABLE(F, S) \
    F(S, mk_u64, round)          \
    F(S, mk_id, draw)            \
    F(S, randomness_opt_number, number)
MK_STRUCT_DECLARE(randomness_drawn, COMMAND_DRAW_TABLE)
MK_STRUCT_DEFINE(randomness_drawn, "BeaconDraw", COMMAND_DRAW_TABLE)

static int command_draw(struct coa_tool *t)
{
    struct randomness_drawn drawn = {.number.some = coa_tool_has(t, "--below")};
    struct randomness_tick tick;
    struct mk_id module;
    uint64_t bound = 1;
    int status = coa_tool_value(t, "--below", 0, &mk_u64_type, &bound);

    if (status == 0 && bound == 0)
        return coa_tool_misuse(t, "--below is at least 1");
    if (status == 0)
        status = command_tick(t, &tick, &module, "--round");
    if (status != 0)
        return status;
    drawn.round = tick.round;
    drawn.draw =
        coa_draw(tick.value.b, &module, tick.round, mk_str_of(coa_tool_word(t, "LABEL", 0)));
    drawn.number.v = randomness_below(&drawn.draw, bound);
    coa_tool_say(t, &randomness_drawn_type, &drawn);
    return 0;
}

static int command_commit(struct coa_tool *t)
{
    struct randomness_command c = {.tag = randomness_command_CommitBeacon};
    struct mk_bond *bond;
    int status = coa_tool_value(t, "ROUND", 0, &mk_u64_type, &c.u.commit.round);

    if (status == 0)
        status = coa_tool_value(t, "--value", 0, &mk_b32_type, &c.u.commit.value);
    if (status == 0)
        status = coa_tool_value(t, "--proof", 0, &randomness_proof_type, &c.u.commit.proof);
    if (status == 0)
        status = command_bind(t, &bond);
    return status != 0 ? status : coa_tool_execute(t, bond, &randomness_command_type, &c, NULL);
}

/* The schemes of a provider's sources, for its card. */
static struct compute_texts command_schemes(struct coa_tool *t, const struct mk_peer *provider)
{
    struct mk_str *schemes = mk_arena_take(&t->arena, COMPUTE_LIST_MAX * sizeof *schemes);
    struct mk_member_id id = compute_party_id(provider);
    struct coa_sources sources = {0};
    struct coa_start start = {0};
    size_t n = 0;

    if (coa_module_start(&start, &t->coalition->config, COA_RANDOMNESS, &t->arena, NULL) == 0)
        sources = ((const struct coa_randomness_content *)start.content)->sources;
    for (size_t i = 0; i < sources.n && n < COMPUTE_LIST_MAX; i++)
        if (memcmp(&sources.v[i].provider, &id, sizeof id) == 0)
            schemes[n++] = sources.v[i].scheme;
    return (struct compute_texts){schemes, n};
}

static int command_register(struct coa_tool *t)
{
    struct randomness_command c = {.tag = randomness_command_RegisterProvider};
    struct randomness_position at;
    const struct mk_key *key;
    struct mk_bond *bond;
    struct mk_id module;
    int status = coa_tool_key(t, 0, &key);

    if (status == 0)
        status = command_bind(t, &bond);
    if (status == 0)
        status = command_position(t, bond, &at);
    if (status != 0)
        return status;
    c.u.card.refreshed_at = at.time_ms;
    c.u.card.schemes = command_schemes(t, &key->peer);
    mk_x25519_of_peer(c.u.card.reply.b, &key->peer);
    module = command_module(bond);
    compute_card_sign(&c.u.card, &module, key);
    status = coa_tool_execute(t, bond, &randomness_command_type, &c, NULL);
    if (status == 0)
        coa_tool_say(t, &compute_card_type, &c.u.card);
    return status;
}

#define COMMAND_HELP(...) ((const char *const[]){__VA_ARGS__, NULL})
#define COMMAND_TICK_KEYS "round, provider, value, proof, committed_at"

const struct coa_command randomness_commands[] = {
    {"randomness status", "COALITION", "Show which round is open.",
     "round, previous, skipped, time_ms, skip_at_ms", command_status},
    {"randomness tail", "COALITION [-n/--count N] [--oldest]",
     "Print the rounds as they are certified.", COMMAND_TICK_KEYS, command_tail,
     COMMAND_HELP("--count: Stop after N rounds",
                  "--oldest: Begin with the oldest retained round")},
    {"randomness get", "COALITION ROUND", "Print a round's value, and wait if it is still to come.",
     COMMAND_TICK_KEYS, command_get},
    {"randomness verify", "COALITION ROUND", "Check the sources' proofs up to a round.",
     "round, value, verified, skipped", randomness_command_verify},
    {"randomness draw", "COALITION LABEL [--round N] [--below N]",
     "Derive a draw for one purpose from a round's value.\nAnnounce the round and the label before "
     "the value exists.",
     "round, draw, number", command_draw,
     COMMAND_HELP("--round: The round (default: the open one)",
                  "--below: Also give a number from 0 to N - 1")},
    {"randomness commit", "COALITION ROUND --value HEX --proof HEX",
     "Submit the open round's value.", NULL, command_commit,
     COMMAND_HELP("--value: The value's 32 bytes",
                  "--proof: The proof, in the format of the source's scheme")},
    {"randomness register", "COALITION --key FILE", "Register the provider of a source.",
     "provider_id, operator, capabilities, declared_rates, quote, reply, refreshed_at, schemes, "
     "signature",
     command_register},
    {"randomness source",
     "--key FILE [--chain INFO | --mr-td HEX | --module COALITION] [--first N] [--root PEM] "
     "[--rtmr1 HEX] [--rtmr2 HEX]",
     "Print a [[randomness.sources]] table for a coalition file.\nWith --key alone it is a vrf "
     "source.",
     "scheme, provider, params", randomness_print_source,
     COMMAND_HELP("--key: The provider's key",
                  "--chain: threshold-bls: drand's /info as a file, or `default` or `quicknet`",
                  "--mr-td: tdx-attested: the measurement of the image's firmware",
                  "--rtmr1: With --mr-td: the measurement of the kernel",
                  "--rtmr2: With --mr-td: the measurement of the command line and initrd, and thus "
                  "of the program",
                  "--module: external: a coalition that ships Randomness",
                  "--first: With --chain: its round that stands for first_round",
                  "--root: With --mr-td: a root certificate other than Intel's"),
     true},
    {"check drand", "ROUNDS... --chain INFO", "Verify drand rounds, in the JSON of its HTTP API.",
     "round, verdict, randomness, reason", randomness_check_drand,
     COMMAND_HELP("--chain: drand's /info as a file, or `default` or `quicknet`"), true},
    {"check vrf", "PROOF --key HEX --alpha HEX",
     "Verify an ECVRF-EDWARDS25519-SHA512-TAI proof (RFC 9381).\nPROOF is hex, or a file with the "
     "proof.",
     "verdict, beta, reason", randomness_check_vrf,
     COMMAND_HELP("--key: The public key", "--alpha: The input; it may be empty"), true},
    {0},
};
