/* chronicle.c - the Chronicle's workload: entries are appended, and a checkpoint covers them. */
#include "workload.h"

#include "chronicle/member.h"
#include "node/node.h"

#include <inttypes.h>
#include <limits.h>
#include <string.h>

#define NOTE_BYTES 200u
#define HISTORY "history/" /* the folder of all entries */

static const struct chronicle_machine *chronicle_machine_of(struct run *r)
{
    return mk_container_of(sim_committee_host(r->c, 0)->machine, struct chronicle_machine, machine);
}

static int chronicle_append_of(struct run *r, const struct mk_key *author, size_t bytes)
{
    struct chronicle_command c = {
        chronicle_command_Append,
        .u.append = {.kind = {chronicle_kind_Other, .u.other = {MK_STR("note")}},
                     .payload = run_filler(r, bytes),
                     .author_nonce = run_serial(r)}};
    const struct chronicle_log *l = &chronicle_machine_of(r)->log;
    const char *size = mk_arena_printf(&r->scratch, "%" PRIu64, l->size);

    chronicle_draft_sign(&c.u.append, run_deployment(r), author);
    if (l->size >= (uint64_t)l->nonces.span * (CHRONICLE_GENERATIONS - 1))
        c = chronicle_fresh_command(&c.u.append, MK_BYTES(size, strlen(size)), &l->module, author);
    return run_send(r, author, &c);
}

static int chronicle_append_largest(struct run *r, const struct mk_key *author)
{
    return chronicle_append_of(r, author, CHRONICLE_PAYLOAD_MAX);
}

static bool chronicle_is_published(void *run)
{
    return chronicle_machine_of(run)->pending.epoch == 0;
}

static void chronicle_use(struct run *r, unsigned n)
{
    for (unsigned i = 0; i < n; i++)
        run_must(r, chronicle_append_of(r, run_writer(r, i), NOTE_BYTES));
    sim_committee_recover(r->c);
    run_expect(r, world_run_until(r->w, chronicle_is_published, r, SIM_PATIENCE_MS),
               "no checkpoint covers the last entry");
}

static void chronicle_careless(struct run *r)
{
    const struct mk_key *author = run_stranger(r);

    for (unsigned i = 0; i < 256; i++)
        chronicle_append_largest(r, author);
}

/* --- to the caps ------------------------------------------------------------------------------ */

static int chronicle_small(struct mk_machine **ret, const struct coa_start *s,
                           struct mk_fault *reterr)
{
    static const struct chronicle_limits limits = {16u << 10, 8u << 20, 128};

    return chronicle_machine_new_within(ret, s, &limits, reterr);
}

/* Entries stay in memory only while no majority can write its history. */
static int chronicle_add_unstored(struct run *r, const struct mk_key *author)
{
    for (unsigned i = 0; i < r->c->members; i++)
        world_disk_fail(r->w, i, HISTORY, MK_ENOSPACE, author == &r->c->operator_ ? 0 : UINT_MAX);
    return chronicle_append_largest(r, author);
}

static int chronicle_add_change(struct run *r, const struct mk_key *writer)
{
    (void)writer;
    sim_committee_replace(r->c, 1);
    return 0;
}

static const struct fill fills[] = {
    {"unstored_bytes", chronicle_add_unstored, .reserve = true},
    /* The simulator's disks are memory, and four million entries on six of them do not fit. */
    {"nonces", .always_small = true},
    {"roster_changes", chronicle_add_change, .slow = true},
    {0},
};

const struct workload chronicle_workload = {"chronicle",
                                            chronicle_use,
                                            chronicle_careless,
                                            fills,
                                            .small = chronicle_small,
                                            .archives = {HISTORY, "chronicle/"},
                                            .grows = "it keeps 65 bytes of each 256 entries"};
