/* command_deal.c - `coalition lattice deal`, `join` and `seat`, which make seats. A deal's file is
 * TOML, so it survives mail and chat. */
#include "lattice/ceremony.h"
#include "lattice/commands.h"

#include <mosaik/world.h>

#include <string.h>

#define JOINED_TABLE(F, S) F(S, lattice_key, key)
MK_STRUCT_DECLARE(lattice_joined, JOINED_TABLE)
MK_STRUCT_DEFINE(lattice_joined, "LatticeJoined", JOINED_TABLE)

#define DEALT_TABLE(F, S) \
    F(S, mk_id, ceremony) \
    F(S, mk_u8, seat)
MK_STRUCT_DECLARE(lattice_dealt, DEALT_TABLE)
MK_STRUCT_DEFINE(lattice_dealt, "LatticeDealt", DEALT_TABLE)

static const struct coa_form deal_form = {&lattice_deal_type};

/** zipnet needs no ceremony, since each server draws its own key. */
static int deal_ceremony(struct coa_tool *t, struct lattice_ceremony *ret,
                         const struct mk_key **ret_key)
{
    const char *name = coa_tool_word(t, "ORGANISM", 0);
    const enum lattice_organism o = strcmp(name, "offer") == 0 ? LATTICE_OFFER : LATTICE_UNSEAL;
    struct lattice_files f;
    struct mk_roster roster;
    uint8_t threshold;
    int status = lattice_tool_open(t, &f);

    if (status != 0)
        return status;
    if (strcmp(name, COA_LATTICE_ORGANISM_NAMES[o]) != 0)
        return coa_tool_misuse(
            t, "ORGANISM: only unseal and offer have a ceremony; see `coalition lattice seat`");
    if (f.organisms[o] == NULL ||
        !coa_organism_first_roster(f.organisms[o], &f.ids[o].organism_id, &roster, &t->arena))
        return coa_tool_error(t, MK_EINVALID, "the file of %s must state its committee", name);
    threshold = (uint8_t)(roster.peers.n / 2 + 1);
    status = coa_tool_value(t, "--threshold", 0, &mk_u8_type, &threshold);
    *ret = (struct lattice_ceremony){name, f.ids[o].stable_id, roster.peers, threshold, 1};
    if (status == 0)
        status = coa_tool_value(t, "--attempt", 0, &mk_u32_type, &ret->attempt);
    return status != 0 ? status : coa_tool_key(t, 0, ret_key);
}

int lattice_command_deal(struct coa_tool *t)
{
    const struct mk_key *key = NULL;
    struct lattice_ceremony c;
    struct lattice_deal deal;
    struct mk_buf text = {0};
    struct mk_fault fault;
    uint8_t seed[32];
    int status = deal_ceremony(t, &c, &key);

    if (status != 0)
        return status;
    mk_entropy(t->loop, seed, sizeof seed);
    status = coa_tool_fail(t, lattice_deal_make(&c, &deal, key, seed, &t->arena, &fault), &fault);
    mk_wipe(seed, sizeof seed);
    if (status != 0)
        return status;
    coa_print_toml(&text, &deal_form, &deal);
    status = coa_tool_write(t, coa_tool_word(t, "-o", 0), false, mk_buf_bytes(&text));
    mk_buf_done(&text);
    if (status == 0)
        coa_tool_say(t, &lattice_dealt_type, &(struct lattice_dealt){deal.ceremony, deal.seat});
    return status;
}

static int deal_read(struct coa_tool *t, const char *path, struct lattice_deal *ret)
{
    struct mk_fault fault;
    struct mk_bytes text;
    int status = coa_tool_read(t, path, false, &text);

    if (status != 0)
        return status;
    return coa_tool_fail(t, coa_read(ret, &deal_form, path, mk_bytes_str(text), &t->arena, &fault),
                         &fault);
}

/** Writes the seat to -o, and wipes it. */
static int deal_save_seat(struct coa_tool *t, struct lattice_seat *seat)
{
    struct mk_buf text = {0};
    int status;

    lattice_seat_format(&text, seat, coa_tool_word(t, "ORGANISM", 0));
    status = coa_tool_write(t, coa_tool_word(t, "-o", 0), true, mk_buf_bytes(&text));
    mk_buf_wipe(&text);
    mk_wipe(seat, sizeof *seat);
    return status;
}

int lattice_command_join(struct coa_tool *t)
{
    struct lattice_deal deals[THRESHOLD_HOLDERS_MAX + 1]; /* one too many is refused by name */
    const struct mk_key *key = NULL;
    struct lattice_joined joined;
    struct lattice_ceremony c;
    struct lattice_seat seat;
    struct mk_buf text = {0};
    struct mk_fault fault;
    unsigned n = 0;
    int status = deal_ceremony(t, &c, &key);

    for (; status == 0 && n <= THRESHOLD_HOLDERS_MAX && coa_tool_word(t, "DEAL", n) != NULL; n++)
        status = deal_read(t, coa_tool_word(t, "DEAL", n), &deals[n]);
    if (status == 0)
        status = coa_tool_fail(
            t, lattice_deals_join(&c, &joined.key, &seat, key, deals, n, &t->arena, &fault),
            &fault);
    if (status == 0)
        status = deal_save_seat(t, &seat);
    if (status != 0)
        return status;
    if (t->json)
        mk_print_json(&text, &lattice_joined_type, &joined);
    else
        coa_print_toml(&text, &(struct coa_form){&lattice_joined_type}, &joined);
    coa_tool_print_buf(t, &text);
    return 0;
}

int lattice_command_seat(struct coa_tool *t)
{
    const char *name = coa_tool_word(t, "ORGANISM", 0);
    const bool server = strcmp(name, "zipnet") == 0;
    struct lattice_seat seat = {0};
    struct mk_b32 public;
    char hex[MK_ID_HEX];
    uint8_t number = 0;
    int status = coa_tool_value(t, "NUMBER", 0, &mk_u8_type, &number);

    if (status == 0 && ((!server && strcmp(name, "tally") != 0 && strcmp(name, "ledger") != 0) ||
                        number == 0 || number > MK_ROSTER_MAX))
        status = coa_tool_misuse(t, "expected zipnet, tally or ledger, and a number from 1 to %u",
                                 MK_ROSTER_MAX);
    if (status != 0)
        return status;
    mk_hex(hex, public.b,
           lattice_seat_draw(t->loop, &seat, public.b, server ? LATTICE_ZIPNET : LATTICE_TALLY));
    seat.number = number;
    status = deal_save_seat(t, &seat);
    if (status == 0)
        coa_tool_print(t, t->json ? "{\"public\":\"%s\"}" : "%s", hex);
    return status;
}
