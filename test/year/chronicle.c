/* chronicle.c - the Chronicle's workload: entries are appended, and a checkpoint covers them. */
#include "workload.h"

#include "chronicle/member.h"
#include "node/node.h"

#define NOTE_BYTES 200u

static int chronicle_append_of(struct run *r, const struct mk_key *author, size_t bytes)
{
    struct chronicle_command c = {
        chronicle_command_Append,
        .u.append = {.kind = {chronicle_kind_Other, .u.other = {MK_STR("note")}},
                     .payload = run_filler(r, bytes),
                     .author_nonce = run_serial(r)}};

    chronicle_draft_sign(&c.u.append, run_deployment(r), author);
    return run_send(r, author, &c);
}

static int chronicle_append_largest(struct run *r, const struct mk_key *author)
{
    return chronicle_append_of(r, author, CHRONICLE_PAYLOAD_MAX);
}

static bool chronicle_is_published(void *run)
{
    const struct chronicle_machine *m = mk_container_of(
        sim_committee_host(((struct run *)run)->c, 0)->machine, struct chronicle_machine, machine);

    return m->pending.epoch == 0;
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

const struct workload chronicle_workload = {"chronicle", chronicle_use, chronicle_careless};
