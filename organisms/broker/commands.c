/* commands.c - the table of `coalition broker ...`, what its commands share, and `wages`. */
#include "broker/commands.h"
#include "trouble.h"

#include <inttypes.h>
#include <string.h>

#define TURN_MS 100u
#define REACH_MS 10000u
#define MICRO 1000000u

void broker_tool_extend(struct broker_tool *b, unsigned patience_s)
{
    bool given = coa_tool_has(b->tool, "--timeout");

    if (!given || b->deadline_ns == 0)
        b->deadline_ns =
            mk_now(b->loop) + (given ? coa_tool_left_ms(b->tool) * MK_MS : patience_s * MK_S);
}

int broker_tool_run(struct coa_tool *t, unsigned patience_s,
                    int (*run)(struct broker_tool *b, void *arg), void *arg)
{
    struct broker_tool *b = mk_arena_take(&t->arena, sizeof *b);
    int status = coa_tool_coalition(t, coa_tool_word(t, "FILE", 0));

    b->tool = t;
    b->loop = t->loop;
    if (status == 0)
        status = coa_tool_fail(
            t, broker_parts_find(&b->parts, t->coalition, NULL, &t->arena, &b->fault), &b->fault);
    if (status != 0)
        return status;
    b->wallet =
        (struct broker_wallet){b->loop, coa_tool_word(t, "--wallet", 0), &b->parts.content->mint};
    broker_tool_extend(b, patience_s);
    coa_tool_catch_interrupt(t);
    return coa_tool_fail(t, run(b, arg), &b->fault);
}

int broker_tool_wait(struct broker_tool *b, const char *why)
{
    if (b->tool->interrupted)
        return mk_fault(&b->fault, MK_ECANCELED, "interrupted (%s)", why);
    if (mk_now(b->loop) >= b->deadline_ns)
        return mk_fault(&b->fault, MK_ETIMEDOUT,
                        "timed out (%s); see the dashboard, or raise --timeout", why);
    if (coa_trouble_note(&b->noted, why) && !b->tool->json)
        coa_tool_note(b->tool, "%s", why);
    mk_loop_turn(b->loop, TURN_MS);
    return 0;
}

int broker_tool_bond(struct broker_tool *b, struct mk_bond **ret, struct mk_network *n,
                     const struct coa_component *c)
{
    const bool given = coa_tool_has(b->tool, "--timeout");
    const uint64_t reach_ns = given ? b->deadline_ns : mk_now(b->loop) + REACH_MS * MK_MS;
    struct mk_bond_status s = {MK_BOND_CONNECTING};
    int rv = mk_bond_open(n, ret, &c->reference, &b->fault);

    while (rv == 0 && s.state != MK_BOND_READY) {
        mk_loop_turn(b->loop, TURN_MS);
        mk_bond_status(*ret, &s);
        if (s.state == MK_BOND_FAILED || b->tool->interrupted || mk_now(b->loop) >= reach_ns)
            rv = mk_fault(&b->fault, MK_EUNREACHABLE, "%.*s is not reachable: %s",
                          (int)c->reference.label.n, c->reference.label.p, s.text);
    }
    return rv;
}

int broker_tool_next(struct broker_tool *b, void *ret, struct mk_feed *feed,
                     const struct mk_type *type, const char *why)
{
    struct mk_bytes item;
    uint64_t index;
    int rv;

    while ((rv = mk_feed_next_wait(feed, &item, &index, TURN_MS, &b->tool->arena, &b->fault)) !=
           0) {
        if (rv == MK_ETIMEDOUT || rv == MK_EUNREACHABLE || rv == MK_ENOMAJORITY)
            rv = broker_tool_wait(b, why);
        if (rv != 0)
            return rv;
    }
    return mk_decode(ret, type, item, &b->tool->arena, &b->fault);
}

/* --- wages ------------------------------------------------------------------------------------ */

static void command_print_books(const struct broker_tool *b, const struct broker_books *books)
{
    const struct broker_totals *sum = &books->totals;

    coa_tool_print(b->tool, "worker   agreed  dissent   missed        dollars");
    for (size_t i = 0; i < books->accounts.n; i++) {
        const struct broker_account *a = &books->accounts.v[i];

        coa_tool_print(
            b->tool, "%6u %8" PRIu64 " %8" PRIu64 " %8" PRIu64 " %7" PRIu64 ".%06" PRIu64,
            a->worker, a->agreed, a->dissent, a->missed, a->microusd / MICRO, a->microusd % MICRO);
    }
    coa_tool_print(b->tool,
                   "%" PRIu64 " of %" PRIu64 " coupons are used; $%" PRIu64 ".%06" PRIu64
                   " is prepaid, and $%" PRIu64 ".%06" PRIu64 " went to no worker",
                   sum->used, sum->sold, sum->prepaid_microusd / MICRO,
                   sum->prepaid_microusd % MICRO, sum->kept_microusd / MICRO,
                   sum->kept_microusd % MICRO);
}

/* Decodes a stream's last item, whose first field is its seq. An empty one leaves *io as it is. */
static int command_read_last(struct broker_tool *b, void *io, struct mk_bond *bond,
                             unsigned surface)
{
    const struct mk_surface_spec *spec = &broker_all_surfaces[surface];
    struct mk_feed *feed = NULL;
    struct mk_outcome length;
    uint64_t last = 0;
    int rv = mk_query_wait(bond, &length, MK_BYTES(spec->name, strlen(spec->name)), MK_READ_LINEAR,
                           REACH_MS, &b->tool->arena, &b->fault);

    if (rv == 0)
        rv = mk_decode(&last, &mk_u64_type, length.answer, NULL, &b->fault);
    if (rv == 0)
        rv = mk_feed_open(bond, &feed, spec, NULL, NULL, NULL);
    while (rv == 0 && *(const uint64_t *)io < last)
        rv = broker_tool_next(b, io, feed, spec->value, "reading the accounts");
    mk_feed_close(feed);
    return rv;
}

static int command_print_shares(struct broker_tool *b, struct mk_bond *bond)
{
    struct broker_shares shares = {0};
    struct mk_buf line = {0};
    int rv = command_read_last(b, &shares, bond, BROKER_SHARES);

    if (rv != 0 || shares.seq == 0)
        return rv;
    mk_buf_printf(&line, "of that the operator takes $%" PRIu64 ".%06" PRIu64 "; weights:",
                  shares.taken_microusd / MICRO, shares.taken_microusd % MICRO);
    for (size_t i = 0; i < shares.weights.n; i++)
        mk_buf_printf(&line, " %u", shares.weights.v[i]);
    coa_tool_print(b->tool, "%s", mk_buf_text(&line));
    mk_buf_done(&line);
    return 0;
}

static int command_read_books(struct broker_tool *b, void *unused)
{
    struct broker_books books = {0};
    struct mk_bond *bond;
    int rv = broker_tool_bond(b, &bond, b->tool->network, b->parts.broker);

    (void)unused;
    if (rv == 0)
        rv = command_read_last(b, &books, bond, BROKER_BOOKS);
    if (rv != 0)
        return rv;
    if (b->tool->json) {
        coa_tool_say(b->tool, &broker_books_type, &books);
        return 0;
    }
    command_print_books(b, &books);
    return broker_has_shares(b->parts.content) ? command_print_shares(b, bond) : 0;
}

static int command_wages(struct coa_tool *t)
{
    return broker_tool_run(t, REACH_MS / 1000, command_read_books, NULL);
}

static const char *const new_options[] = {
    "-o: Where to write",
    "--model: openai:MODEL@URL, exec:COMMAND, apertium or toy.v1 (default: apertium if it is "
    "installed, else toy.v1)",
    "--name: The name and version of an exec: or openai: model (default: MODEL)",
    "--api-key: A file of mode 0600 with the key of an openai: model",
    "--file: A file that determines the model's answers, such as its weights; may be repeated",
    "--payload: Bytes of a zipnet message; 386 fewer are left for the text (default: 1024)",
    "--slot: How long a round takes (default: 2s)",
    "--window: How long the workers have for a slot's prompts (default: 10s; 2m for openai:)",
    "--take-bps: The operator's share of each coupon, in basis points (default: 0)",
    "--forget-bps: How far each agreed answer moves a worker's weight (default: 0, equal weights)",
    "--hosts: The owners' files from `lattice prepare`; their hosts run it, with majority trust",
    "--aggregator: With --hosts: the contact of a further host, from `host init`; up to four",
    "--workers: With --hosts: the contacts of three further hosts, which run the model",
    "--key: With --hosts: the operator's key; it is created if the file does not exist",
    "--quorum: With --hosts: `majority` survives more failures, and fewer dishonest hosts "
    "(default: "
    "`two-thirds`, from four hosts on)",
    "--port: The first of six loopback ports (default: random)",
    NULL};
static const char *const options[] = {
    "--count: How many coupons, up to 64 (default: 64 to sell, 1 to buy)",
    "--price: Dollars for one coupon: the seller's lowest, or the buyer's highest",
    "--for: How long the lot takes bids (default: 30s)",
    "--lot: The lot (default: the open one that closes first)",
    "--rail: A rail file, with the chain, the contract and your account",
    "--to: The operator's address, which is paid on --rail",
    "--wallet: The directory of coupons; an agent's is HOME/coupons",
    "--cover: Stay for this many more rounds, and ask in a random one (default: 0)",
    "--receipt: Write the receipt for `fabric claim` to this new file; the broker sees who fetches "
    "it",
    "--requests: The total number of prompts (default: 1000)",
    "--clients: Clients, each with a fresh key and one prompt at a time (default: 25)",
    "--model: openai:MODEL@URL, or exec:COMMAND run in FILE's folder, gives the expected answers; "
    "toy.v1 needs none",
    "--api-key: A file of mode 0600 with the key of an openai: model",
    "--no-timing: Check only the answers, not latency, slots and retries",
    "--timeout: Give up after this long",
    NULL};

const struct coa_command broker_commands[] = {
    {"broker new",
     "NAME -o DIR [--model MODEL] [--name TEXT] [--api-key FILE] [--file PATH...] [--payload "
     "BYTES] [--slot "
     "DURATION] [--window DURATION] [--take-bps N] [--forget-bps N] [--port N] [--hosts DEAL...] "
     "[--aggregator CONTACT...] [--workers CONTACT...] [--key FILE] [--quorum Q]",
     "Create a broker with three workers, a market, zipnet and unseal.",
     "file, model, prompt_bytes", broker_command_new, new_options, .offline = true},
    {"broker seat", "KIND -o FILE",
     "Create a worker's or the mint's secret, and print its public key.\n"
     "KIND is worker or mint.",
     "public", broker_command_seat, new_options, .offline = true},
    {"broker sell",
     "FILE --price DOLLARS [--count N] [--for DURATION] [--rail FILE] --key FILE [--timeout S]",
     "Offer a lot of coupons, with the operator's key.\n"
     "With --rail it then collects the payments, as `coalition market collect` does. Otherwise "
     "confirm each with `coalition market settle`.",
     "lot", broker_command_sell, options},
    {"broker buy",
     "FILE --wallet DIR [--price DOLLARS] [--count N] [--lot ID] [--rail FILE] [--to ADDRESS] "
     "--key FILE [--timeout S]",
     "Bid for coupons, and collect them once they are paid.\n"
     "With --lot and without --price, this resumes after an earlier bid. It waits for up to a day.",
     "lot, coupons, microusd", broker_command_buy, options},
    {"broker ask", "FILE [TEXT] --wallet DIR [--cover N] [--receipt FILE] [--timeout S]",
     "Send a prompt, and pay for the answer with one coupon.\n"
     "Without TEXT it reads standard input, which other users of the machine cannot see. It waits "
     "for up to two minutes. The exit status is 1 unless the workers agree.",
     "text, texts, result", broker_command_ask, options},
    {"broker smoke",
     "FILE [--requests N] [--clients N] [--model MODEL] [--api-key FILE] [--wallet DIR] "
     "[--no-timing] [--timeout S]",
     "Send many prompts, and check each answer and the latency.\n"
     "Without --wallet it sells itself free coupons, with --key or else seats/operator-1.key "
     "beside FILE. The exit status is 1 if a check fails.",
     "requests, answered, wrong, repeated, slots, sealed_again, p50_ms, p99_ms",
     broker_command_smoke, options},
    {"broker wages", "FILE [--timeout S]", "Print what each worker has earned.",
     "seq, totals, accounts", command_wages},
    {0},
};
