/* command_slot.c - `coalition lattice slot`: asks each organism in turn, up to the first that still
 * works on the slot. */
#include "lattice/commands.h"

#include <coalition/clock.h>
#include <mosaik/world.h>

#include <inttypes.h>
#include <string.h>

#define STATION_TABLE(F, S)                                 \
    F(S, mk_text, organism)                                 \
    F(S, mk_text, state) /* done, empty, waits or closed */ \
    F(S, lattice_opt_cause, cause)                          \
    F(S, mk_text, text)                                     \
    F(S, mk_text, surface)                                  \
    F(S, mk_u64, index)
MK_STRUCT_DECLARE(lattice_station, STATION_TABLE)
MK_SEQ_DECLARE(lattice_stations, lattice_station)
MK_OPTION_DECLARE(lattice_opt_text, mk_text)
#define WALK_TABLE(F, S)              \
    F(S, mk_u64, slot)                \
    F(S, lattice_opt_text, stands_at) \
    F(S, lattice_stations, organisms)
MK_STRUCT_DECLARE(lattice_walk, WALK_TABLE)
MK_STRUCT_DEFINE(lattice_station, "LatticeStation", STATION_TABLE)
MK_SEQ_DEFINE(lattice_stations, lattice_station, COA_LATTICE_ORGANISMS, 0)
MK_OPTION_DEFINE(lattice_opt_text, mk_text)
MK_STRUCT_DEFINE(lattice_walk, "LatticeWalk", WALK_TABLE)

static int slot_ask(struct coa_tool *t, const struct lattice_files *f, enum lattice_organism o,
                    uint64_t slot, struct lattice_station *ret)
{
    static const char *const surfaces[] = {"broadcasts", "pool",     "outcomes",
                                           "candidates", "accepted", "attestations"};
    struct lattice_report r = {.text =
                                   MK_STR("it admits only some readers; try --key and --ticket")};
    const char *state = "closed";
    struct mk_fault fault;
    struct mk_bond *bond;
    int rv, status = lattice_tool_bond(t, f, o, &bond);

    if (status != 0)
        return status;
    rv = lattice_report_wait(bond, &r, slot, coa_tool_left_ms(t), &t->arena, &fault);
    if (rv == 0)
        state = !r.cause.some ? "waits" : r.cause.v.tag == lattice_cause_Done ? "done" : "empty";
    else if (rv != MK_EREFUSED)
        return coa_tool_fail(t, rv, &fault);
    *ret = (struct lattice_station){mk_str_of(COA_LATTICE_ORGANISM_NAMES[o]),
                                    mk_str_of(state),
                                    r.cause,
                                    r.text,
                                    mk_str_of(surfaces[o]),
                                    r.index};
    return 0;
}

static void slot_print(struct coa_tool *t, const struct lattice_station *s)
{
    const bool empty = mk_str_is(s->state, "empty");
    struct mk_fault text, commit = {{0}};

    /* The text is a member's, and mk_fault() replaces its control characters. */
    mk_fault(&text, 0, "%s%s%.*s", empty ? lattice_cause_name(s->cause.v.tag) : "",
             empty ? ": " : "", (int)s->text.n, s->text.p);
    if (s->index != 0)
        mk_fault(&commit, 0, " (%s %" PRIu64 ")", s->surface.p, s->index);
    coa_tool_print(t, "%-8s %-6s %s%s", s->organism.p, s->state.p, text.text, commit.text);
}

/* By the time of the first organism's committee, whose members' clocks begin the slots. */
static int slot_present(struct coa_tool *t, const struct lattice_files *f, uint64_t *ret)
{
    static const struct mk_surface_spec *const surfaces[] = {zipnet_surfaces, unseal_surfaces,
                                                             offer_surfaces,  atelier_surfaces,
                                                             relay_surfaces,  tally_surfaces};
    enum lattice_organism o = LATTICE_ZIPNET;
    struct mk_bond *bond;
    uint64_t now_ms;
    int status;

    while (o < LATTICE_TALLY && f->organisms[o] == NULL)
        o++;
    status = lattice_tool_bond(t, f, o, &bond);
    if (status == 0)
        status = coa_tool_time(t, bond, surfaces[o], &now_ms);
    if (status == 0)
        *ret = lattice_slot_at(f->clock, now_ms, f->clock->slot_ms);
    return status;
}

int lattice_command_slot(struct coa_tool *t)
{
    struct lattice_station stations[COA_LATTICE_ORGANISMS] = {0};
    struct lattice_walk walk = {.organisms.v = stations};
    struct lattice_files f;
    const char *name = coa_tool_word(t, "LATTICE", 0);
    /* A number alone after FILE is the slot. */
    const bool unnamed =
        name != NULL && !coa_tool_has(t, "SLOT") && name[strspn(name, "-0123456789")] == '\0';
    const char *slot = unnamed ? "LATTICE" : "SLOT";
    int status = lattice_tool_open_named(t, unnamed ? NULL : name, &f);

    if (status != 0)
        return status;
    status = coa_tool_has(t, slot) ? coa_tool_value(t, slot, 0, &mk_u64_type, &walk.slot)
                                   : slot_present(t, &f, &walk.slot);
    if (status == 0 && !t->json)
        coa_tool_print(t, "slot %" PRIu64, walk.slot);
    for (unsigned o = 0; status == 0 && o < COA_LATTICE_ORGANISMS && !walk.stands_at.some; o++) {
        struct lattice_station *s = &stations[walk.organisms.n];

        if (f.organisms[o] == NULL)
            continue;
        status = slot_ask(t, &f, o, walk.slot, s);
        if (status == 0 && !t->json)
            slot_print(t, s);
        walk.organisms.n++;
        /* Without a candidate there is nothing for relay and tally to do. */
        walk.stands_at = (struct lattice_opt_text){
            mk_str_is(s->state, "waits") || (o >= LATTICE_ATELIER && mk_str_is(s->state, "empty")),
            s->organism};
    }
    if (status == 0 && t->json)
        coa_tool_say(t, &lattice_walk_type, &walk);
    return status;
}
